//! `kt connect`: looks at and changes the connectors of any Kafka Connect cluster.

mod changes;
mod file;
mod show;
mod trial;

use std::path::PathBuf;

use kt_apply::connect::TargetState;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::opts;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::cluster::route::RouteArgs;
use kt_frame::cluster::workers::{Connect, Running};
use kt_frame::cluster::{Choice, ConnectionOptions};
use kt_frame::definition::{self, Effect, Subcommand, Verb};
use kt_frame::process::shutdown;
use kt_frame::{CliError, CliResult, Ui};

use self::changes::Chosen;
use self::file::ConnectorArgs;
pub use self::show::{CONNECTOR, CONNECTORS, MISTAKES, OFFSETS, PLUGINS, SETTINGS};

pub(crate) static COMMAND: definition::Command = definition::Command {
    name: "connect",
    aliases: &["connectors"],
    about: "Inspect and manage the connectors of any Kafka Connect cluster\n\n\
        A context can hold the workers' URLs and credentials: connect.url, \
        connect.basic.auth.user.info=NAME:PASSWORD, and connect.ssl.truststore.location and related settings. \
        Secrets in configs and stack traces are hidden.",
    purpose: Purpose::Records,
    examples: &[
        (
            "kt connect list --connect-url URL",
            "List connectors and their failure causes",
        ),
        ("kt connect describe NAME --trace", "Show one with its stack traces"),
        (
            "kt connect create FILE --wait-running",
            "Create a connector, and fail if it does not run",
        ),
        (
            "kt connect create FILE --replace --config tasks.max=4",
            "Change its config",
        ),
        ("kt connect validate FILE", "Check a config"),
        (
            "kt connect try FILE < RECORDS",
            "See what its converters and transforms do with the output of 'kt consume -o jsonl'",
        ),
        ("kt connect pause NAME", "Pause a connector"),
        (
            "kt connect resume NAME --wait-running=5m",
            "Resume it, and wait for its tasks",
        ),
        (
            "kt connect restart --all --failed --context NAME",
            "Restart whatever has failed",
        ),
        ("kt connect stop NAME", "Stop a connector"),
        (
            "kt connect offsets NAME --reset",
            "Reset the offsets of a stopped connector",
        ),
        ("kt connect delete NAME", "Delete a connector"),
        ("kt connect plugins CLASS", "Show the settings of a plugin"),
    ],
    subcommands: &[
        Subcommand::printing("connect create", &[&kt_frame::ui::edits::EDITS]),
        Subcommand::printing("connect delete", &[&kt_frame::ui::edits::EDITS]),
        Subcommand::printing("connect describe", &[&CONNECTOR]),
        Subcommand::printing("connect list", &[&CONNECTORS]),
        Subcommand::printing("connect offsets", &[&OFFSETS]),
        Subcommand::printing("connect pause", &[&kt_frame::ui::edits::EDITS]),
        Subcommand::printing("connect plugins", &[&PLUGINS, &SETTINGS]),
        Subcommand::printing("connect restart", &[&kt_frame::ui::edits::EDITS]),
        Subcommand::printing("connect resume", &[&kt_frame::ui::edits::EDITS]),
        Subcommand::printing("connect stop", &[&kt_frame::ui::edits::EDITS]),
        Subcommand {
            exit_codes: ["No record failed.", "A record failed, or the config is invalid."],
            ..Subcommand::printing("connect try", &[&trial::TRIED])
        },
        Subcommand {
            exit_codes: ["The config is valid.", "It is not, or the workers cannot validate it."],
            ..Subcommand::printing("connect validate", &[&MISTAKES])
        },
    ],
    effect: Effect::Other,
    ..definition::Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;

    fn default_format(&self) -> Option<&'static str> {
        matches!(self.command, Command::Try(_)).then_some("jsonl")
    }

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(subcommand)]
    command: Command,
    /// The workers' URLs, comma-separated. The default is connect.url in the properties file or the context, then
    /// `KAFKA_CONNECT_URL`, then port 8083 of this machine.
    #[arg(long, value_name = "URL", global = true)]
    connect_url: Option<String>,
    /// Client properties file, for connect.basic.auth.user.info and connect.ssl.*.
    #[arg(long, value_name = "FILE", global = true, value_hint = clap::ValueHint::FilePath)]
    command_config: Option<String>,
    /// Context to use.
    #[arg(long, value_name = "NAME", global = true)]
    context: Option<String>,
    /// Allow changes to the connectors of a protected context.
    #[arg(long, global = true)]
    yes: bool,
    /// How long to wait for workers that rebalance or do not respond, e.g. 60s or 5m.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, global = true)]
    wait: Option<String>,
    #[command(flatten)]
    route: RouteArgs,
    /// Only validate, and preview what would change.
    #[arg(long, global = true)]
    dry_run: bool,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List connectors and their failure causes
    List {
        /// Only those that have failed, or have a task that has.
        #[arg(long)]
        failed: bool,
    },
    /// Show a connector's tasks, topics and config
    Describe {
        /// Name of the connector.
        name: String,
        /// Also print the stack traces of failures.
        #[arg(long)]
        trace: bool,
        /// Show the secrets in the config.
        #[arg(long)]
        show_secrets: bool,
        #[command(flatten)]
        running: Running,
    },
    /// Create a connector, or replace its config
    Create {
        #[command(flatten)]
        connector: ConnectorArgs,
        /// If the connector exists, replace its config.
        #[arg(long)]
        replace: bool,
        /// The desired state of the connector.
        #[arg(long, value_parser = ["running", "paused", "stopped"], ignore_case = true)]
        state: Option<String>,
        #[command(flatten)]
        running: Running,
    },
    /// Delete connectors, but not their offsets
    Delete {
        /// Names of the connectors.
        #[arg(required = true, value_name = "NAME")]
        names: Vec<String>,
    },
    /// Pause connectors, which keep their tasks
    Pause(Chosen),
    /// Resume connectors that are paused or stopped
    Resume {
        #[command(flatten)]
        chosen: Chosen,
        #[command(flatten)]
        running: Running,
    },
    /// Stop connectors and end their tasks, so that their offsets can be changed
    Stop(Chosen),
    /// Restart connectors with their tasks, or only what has failed
    Restart {
        #[command(flatten)]
        chosen: Chosen,
        /// Only the connectors and tasks that have failed.
        #[arg(long)]
        failed: bool,
        /// Only this task.
        #[arg(long, value_name = "NUMBER", conflicts_with_all = ["failed", "all"])]
        task: Option<u32>,
        #[command(flatten)]
        running: Running,
    },
    /// Show the offsets of a connector, or change those of a stopped one
    Offsets {
        /// Name of the connector.
        name: String,
        /// Set the offsets in this file, which is like the output of -o json. '-' is standard input.
        #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
        set: Option<PathBuf>,
        /// Remove all offsets, so that the connector starts from scratch.
        #[arg(long, conflicts_with = "set")]
        reset: bool,
    },
    /// List the workers' plugins, or the settings of one
    Plugins {
        /// Show the settings of this plugin.
        class: Option<String>,
        /// Also converters, transformations and predicates.
        #[arg(long, conflicts_with = "class")]
        all: bool,
    },
    /// Validate a config on the workers (exit code 0 or 1)
    Validate(ConnectorArgs),
    /// Run records through a config's converters and transforms, without a cluster
    ///
    /// Reads records from standard input, as 'kt consume -o jsonl' prints them. Prints a JSON line for each: its topic,
    /// key, value and headers, or the step that dropped or failed it. The connector itself does not run.
    Try(trial::Args),
}

impl Args {
    fn choice(&self, ui: &mut Ui, session: &Session) -> CliResult<Choice> {
        if self.wait.is_some() {
            ui.common.remove(opts::WAIT);
            ui.common.set(opts::WAIT, self.wait.clone());
        }
        if self.yes {
            ui.common.set(opts::YES, None);
        }
        let given = ConnectionOptions {
            config_file: self.command_config.as_deref(),
            overrides: self.route.properties()?,
            ..ConnectionOptions::default()
        };
        let choice = Choice::in_context(ui, session, self.context.as_deref(), given)?;
        choice.require_cluster_of_context(ui)?;
        Ok(choice)
    }

    fn connect(&self, ui: &mut Ui, session: &Session) -> CliResult<Connect> {
        let choice = self.choice(ui, session)?;
        let is_given = self.context.is_some() || self.command_config.is_some();
        Connect::choose(ui, &choice, self.connect_url.as_deref(), is_given)
    }
}

/// # Errors
/// The workers do not answer or refuse, a config is invalid, or a connector does not get to run.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    if let Command::Try(trial) = &args.command {
        let choice = args.choice(ui, session)?;
        return trial::run(ui, trial, choice.props());
    }

    let connect = &args.connect(ui, session)?;
    let workers = &connect.workers;
    let is_change = match &args.command {
        Command::List { .. } | Command::Describe { .. } | Command::Plugins { .. } | Command::Validate(_) => false,
        Command::Offsets { set, reset, .. } => set.is_some() || *reset,
        _ => true,
    };
    session.begin_action(ui, is_change, args.dry_run);
    shutdown::report_progress(|| "nothing was changed".to_owned());
    shutdown::catch_if_interruptible()?;
    if is_change {
        connect.check_protection(ui, session)?;
    }
    match args.command {
        Command::List { failed } => show::list(ui, workers, failed),
        Command::Describe {
            name,
            trace,
            show_secrets,
            running,
        } => {
            let end = running.wait(ui, session, workers, std::slice::from_ref(&name));
            show::describe(ui, workers, &name, trace, show_secrets).and(end)
        }
        Command::Create {
            connector,
            replace,
            state,
            running,
        } => {
            let (name, mut spec) = connector.read()?;
            let name = name.ok_or_else(|| CliError::usage("the connector has no name; add --name"))?;
            if let Some(target) = state.as_deref().and_then(TargetState::named) {
                (spec.definition.target, spec.sets_target) = (target, true);
            }
            changes::create(ui, session, connect, &name, &spec, replace)?;
            running.wait(ui, session, workers, &[name])
        }
        Command::Delete { names } => changes::delete(ui, session, connect, names),
        Command::Pause(chosen) => changes::aim(ui, session, connect, chosen, TargetState::Paused).map(drop),
        Command::Stop(chosen) => changes::aim(ui, session, connect, chosen, TargetState::Stopped).map(drop),
        Command::Resume { chosen, running } => {
            let names = changes::aim(ui, session, connect, chosen, TargetState::Running)?;
            running.wait(ui, session, workers, &names)
        }
        Command::Restart {
            chosen,
            failed,
            task,
            running,
        } => {
            let names = changes::restart(ui, session, connect, chosen, failed, task)?;
            running.wait(ui, session, workers, &names)
        }
        Command::Offsets { name, .. } if !is_change => show::offsets(ui, workers, &name),
        Command::Offsets { name, set, .. } => changes::offsets(
            ui,
            session,
            connect,
            &name,
            set.as_deref().map(file::offsets).transpose()?,
        ),
        Command::Plugins { class: Some(class), .. } => show::settings(ui, workers, &class),
        Command::Plugins { class: None, all } => show::plugins(ui, workers, all),
        Command::Try(_) => unreachable!("it needs no workers"),
        Command::Validate(connector) => {
            let (name, spec) = connector.read()?;
            // Workers judge no config without a name.
            show::mistakes(
                ui,
                &workers.validate(name.as_deref().unwrap_or("unnamed"), &spec.definition.config)?,
            )
        }
    }
}
