//! `kt context`: lists, selects and changes contexts (named clusters).

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use kt_client::config_def;
use kt_client::net::route::Route;
use kt_client::probe::Finding;
use kt_common::harm::{Harm, HarmId};
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::contexts_file::{self, Contexts};
use kt_frame::cluster::provenance::without_secrets;
use kt_frame::cluster::route::RouteArgs;
use kt_frame::cluster::{BOOTSTRAP_VARIABLE, CONFIG_VARIABLE, CONTEXT_VARIABLE, Session};
use kt_frame::cluster::{Choice, ConnectionOptions, Source};
use kt_frame::definition::{self, Effect, Runtime, Subcommand, Verb};
use kt_frame::process::runtime;
use kt_frame::server::environment;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::json;
use toml_edit::Table;

pub(crate) static COMMAND: definition::Command = definition::Command {
    name: "context",
    aliases: &["contexts", "ctx"],
    about: "Manage named cluster connections\n\n\
        A context holds the servers of a cluster and the client properties for it. After 'kt context use NAME', \
        commands without --bootstrap-server connect to it. 'kt TOOL --context NAME' chooses it for one command, and \
        KT_CONTEXT=NAME for one shell.\n\n\
        If a context is protected, commands change its cluster only with --yes, even if they address it in \
        another way. The cluster is recognized by its addresses and by its id.\n\n\
        The contexts are in $KT_CONFIG, or else in kt/config.toml in $XDG_CONFIG_HOME or ~/.config.",
    purpose: Purpose::Cluster,
    examples: &[
        (
            "kt context add staging --bootstrap-server 127.0.0.1:19092",
            "Save a cluster as a context",
        ),
        (
            "kt context edit staging --property client.id=ops",
            "Set a client property",
        ),
        ("kt context use staging", "Connect to it from now on"),
        ("kt context list", "List the contexts"),
        ("kt context show staging", "Show one, without its passwords"),
        ("kt context remove staging", "Remove it"),
    ],
    subcommands: &[
        Subcommand::printing("context add", &[&CHANGED]),
        Subcommand::printing("context edit", &[&CHANGED]),
        Subcommand::printing("context list", &[&CONTEXTS]),
        Subcommand::printing("context remove", &[&CHANGED]),
        Subcommand::printing("context show", &[&CONTEXT]),
        Subcommand::printing("context use", &[&CHANGED]),
    ],
    effect: Effect::Other,
    ..definition::Command::of::<CommandLine>()
};

#[derive(Debug, clap::Args)]
struct CommandLine {
    #[command(subcommand)]
    command: Command,
}

impl Verb for CommandLine {
    type Request = Self;

    const CONNECTS: bool = false;
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        run(ui, args.command)
    }
}

/// How long to look for the id of a protected cluster.
const IDENTIFY_LIMIT: Duration = Duration::from_secs(2);
/// The same, if a tunnel has to be opened first.
const TUNNEL_LIMIT: Duration = Duration::from_secs(30);

#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// List the contexts and mark the one in use
    List,
    /// Switch to a context
    Use {
        /// Name of the context.
        name: String,
    },
    /// Show a context, by default the current one
    Show {
        /// Name of the context.
        name: Option<String>,
    },
    /// Add a context
    Add {
        /// Name of the context.
        name: String,
        #[command(flatten)]
        settings: Settings,
    },
    /// Change settings of a context
    Edit {
        /// Name of the context.
        name: String,
        #[command(flatten)]
        settings: Settings,
    },
    /// Remove a context
    Remove {
        /// Name of the context.
        name: String,
    },
}

#[derive(Debug, clap::Args)]
pub struct Settings {
    /// Brokers to connect to, HOST:PORT, comma-separated.
    #[arg(long, value_name = "SERVERS")]
    bootstrap_server: Option<String>,
    /// Client properties file.
    #[arg(long, value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// Client property, overriding the file. KEY= removes it. Repeatable.
    #[arg(long = "property", value_name = "KEY=VALUE")]
    properties: Vec<String>,
    /// Refuse changes to this cluster without --yes, even if it is not addressed by the context. --protected=false
    /// allows them again.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    protected: Option<bool>,
    #[command(flatten)]
    route: RouteArgs,
}

pub static CONTEXTS: Shape = Shape {
    action: "",
    columns: &[
        table::text(
            "current",
            "* for the context that commands use; none if a variable names the cluster",
        ),
        table::text("name", "name of the context"),
        table::text("bootstrap_server", "its brokers"),
        table::boolean("protected", "whether changes need --yes"),
        table::text("cluster_id", "id of the cluster, if protected"),
    ],
};

pub static CONTEXT: Shape = Shape {
    action: "",
    columns: &[
        table::text("name", "name of the context"),
        table::text("bootstrap_server", "its brokers"),
        table::text("command_config", "file with client properties"),
        table::boolean("protected", "whether changes need --yes"),
        table::object("properties", "client properties, without passwords"),
    ],
};

pub static CHANGED: Shape = Shape {
    action: "",
    columns: &[table::text("name", "name of the context"), table::ERROR],
};

/// # Errors
/// The contexts file cannot be read or written, the context does not exist, or a setting is invalid.
pub fn run(ui: &mut Ui, command: Command) -> CliResult {
    let changed = match &command {
        Command::List | Command::Show { .. } => None,
        Command::Use { name } | Command::Add { name, .. } | Command::Edit { name, .. } | Command::Remove { name } => {
            Some(name.clone())
        }
    };
    act(ui, command)?;
    if let Some(name) = changed.filter(|_| ui.wants_data()) {
        let mut sheet = Sheet::new(&CHANGED);
        sheet.push(vec![json!(name), json!(null)]);
        sheet.print(ui)?;
    }
    Ok(())
}

/// A job that switches from its test broker to a real cluster would otherwise stay on the test broker unawares.
fn check_variables(ui: &Ui, name: &str) -> CliResult {
    let mut variables: Vec<_> = [BOOTSTRAP_VARIABLE, CONFIG_VARIABLE, CONTEXT_VARIABLE]
        .into_iter()
        .filter(|variable| environment::is_inherited(variable))
        .collect();
    if std::env::var(CONTEXT_VARIABLE).is_ok_and(|of_shell| of_shell == name) {
        variables.retain(|variable| *variable != CONTEXT_VARIABLE);
    }
    if variables.is_empty() {
        return Ok(());
    }

    let variables = variables.join(" ");
    let choose = |name| Choice::find(ui.dialect(), name, ConnectionOptions::default());
    let of_context = choose(Some(name))?;

    let effect = match choose(None) {
        Ok(in_use) if in_use.shares_a_server_with(&of_context) => {
            return ui.warn(&format!(
                "note: the environment names the same servers; the context's properties apply after 'unset {variables}'"
            ));
        }
        Ok(in_use) => format!(
            "the environment overrides the current context, so commands would still connect to {}",
            in_use.bootstrap_servers()
        ),
        Err(_) => "the environment overrides the current context".to_owned(),
    };

    let word = kt_frame::ui::terminal::shell_word(name);
    let safe_way = format!("run 'unset {variables}' first, or pass --context {word} to each command");
    Ok(ui
        .consent()
        .permit(Harm::new(HarmId::OTHER_CLUSTER, effect, safe_way))?)
}

fn act(ui: &mut Ui, command: Command) -> CliResult {
    match command {
        Command::List => list(ui),
        Command::Use { name } => {
            check_variables(ui, &name)?;

            contexts_file::edit(|all, file| {
                all.pick(Some(&name))?;
                contexts_file::set(file, "current", &name);
                Ok(())
            })
        }
        Command::Show { name } => show(ui, name.as_deref()),
        Command::Add { name, settings } => {
            contexts_file::edit(|all, file| {
                if all.contexts.contains_key(&name) {
                    let word = kt_frame::ui::terminal::shell_word(&name);
                    let text = format!("context '{name}' already exists; change it with 'kt context edit {word}'");
                    return Err(CliError::failed(text));
                }
                settings.apply(contexts_file::table(contexts_file::contexts_table(file), &name))?;
                settings.require_servers()
            })?;
            identify(ui, &name)
        }
        Command::Edit { name, settings } => {
            contexts_file::edit(|all, file| {
                all.pick(Some(&name))?;
                settings.apply(contexts_file::table(contexts_file::contexts_table(file), &name))
            })?;
            identify(ui, &name)
        }
        Command::Remove { name } => contexts_file::edit(|all, file| {
            all.pick(Some(&name))?;
            contexts_file::contexts_table(file).remove(&name);
            if all.current.as_ref() == Some(&name) {
                file.remove("current");
            }
            Ok(())
        }),
    }
}

impl Settings {
    fn require_servers(&self) -> CliResult {
        let in_property = self
            .properties
            .iter()
            .any(|p| p.starts_with("bootstrap.servers=") || p.starts_with("connect.url="));
        if self.bootstrap_server.is_some() || self.command_config.is_some() || in_property {
            return Ok(());
        }
        Err(CliError::usage(
            "a context needs --bootstrap-server, or --command-config with bootstrap.servers",
        ))
    }

    /// Writes the given settings to a context's table.
    fn apply(&self, context: &mut Table) -> CliResult {
        if let Some(servers) = &self.bootstrap_server {
            kt_client::config::parse_addresses(&config_def::list(servers)).map_err(|_| {
                CliError::usage(format!(
                    "--bootstrap-server {servers}: expected HOST:PORT, comma-separated"
                ))
            })?;
            contexts_file::set(context, "bootstrap-server", servers);
            // It may be another cluster.
            context.remove("cluster-id");
        }
        if let Some(file) = &self.command_config {
            let full = file.canonicalize().with_context(|| file.display().to_string())?;
            contexts_file::set(context, "command-config", full.to_string_lossy().into_owned());
        }
        if let Some(protected) = self.protected {
            contexts_file::set(context, "protected", protected);
        }
        let route = self.route.properties()?;
        let leads_elsewhere = |property: &String| {
            ["kt.via=", "kt.map=", "bootstrap.servers="]
                .iter()
                .any(|key| property.starts_with(key))
        };
        let has_new_servers = self.command_config.is_some() && !context.contains_key("bootstrap-server");
        if !route.is_empty() || has_new_servers || self.properties.iter().any(leads_elsewhere) {
            context.remove("cluster-id");
        }
        let route = Vec::from_iter(route.iter().map(|(key, value)| format!("{key}={value}")));
        for property in self.properties.iter().chain(&route) {
            let expected = || CliError::usage(format!("--property {property}: expected KEY=VALUE"));
            let (key, value) = property.split_once('=').ok_or_else(expected)?;
            let properties = contexts_file::table(context, "properties");
            match value {
                "" => drop(properties.remove(key)),
                _ => contexts_file::set(properties, key, value),
            }
            if properties.is_empty() {
                context.remove("properties");
            }
        }
        Ok(())
    }
}

/// If the context is protected, asks the cluster for its id. Without it, only the addresses could be recognized.
fn identify(ui: &mut Ui, name: &str) -> CliResult {
    let Some((_, context)) = Contexts::load()?.pick(Some(name))? else {
        return Ok(());
    };
    if !context.protected || context.cluster_id.is_some() {
        return Ok(());
    }
    let choice = Choice::find(ui.dialect(), Some(name), ConnectionOptions::default())?;
    // It may name only Connect workers.
    if !matches!(choice.source(), Source::Context(_)) {
        return Ok(());
    }
    let servers = choice.servers()?;
    let route = Route::of(choice.props())?;
    let limit = if route.is_direct() {
        IDENTIFY_LIMIT
    } else {
        TUNNEL_LIMIT
    };
    let finding = runtime::block_on(async { servers.survey_by(&route, tokio::time::Instant::now() + limit).await })?;
    let why = match finding {
        Finding::Up(view) | Finding::BrokersUnreachable { view, .. } => match view.cluster_id {
            Some(id) => return contexts_file::set_cluster_id(name, &id),
            None => "the cluster has no id".to_owned(),
        },
        Finding::Down(_) => finding.lines().join("; "),
    };
    ui.print_err(&format!(
        "saved, but cannot identify the cluster ({why}); until the first connection with --context {name}, only its \
         addresses are protected"
    ))
}

fn list(ui: &mut Ui) -> CliResult {
    let all = Contexts::load()?;
    if all.contexts.is_empty() && matches!(ui.format(), Format::Kafka | Format::Table) {
        let file = Contexts::path().map_or("the contexts file".into(), |p| p.display().to_string());
        return ui.print_err(&format!("no contexts in {file}; add one with 'kt context add'"));
    }
    let choose = |name| Choice::find(ui.dialect(), name, ConnectionOptions::default()).ok();
    let in_use = Choice::find(ui.dialect(), None, ConnectionOptions::default());
    let by_variable = in_use
        .as_ref()
        .ok()
        .filter(|choice| matches!(choice.source(), Source::Variable(_)));
    let default_name = all.default_name();

    let mut sheet = Sheet::new(&CONTEXTS);
    for (name, c) in &all.contexts {
        let current = default_name.as_ref() == Some(name) && by_variable.is_none();
        let chosen = choose(Some(name)).filter(|choice| matches!(choice.source(), Source::Context(_)));
        let servers = chosen.as_ref().map(Choice::bootstrap_servers);
        sheet.push(vec![
            json!(if current { "*" } else { "" }),
            json!(name),
            json!(servers.or(c.bootstrap_server.as_deref())),
            json!(c.protected),
            json!(c.cluster_id),
        ]);
    }
    sheet.print(ui)?;

    if environment::is_inherited(CONTEXT_VARIABLE) {
        return match &in_use {
            Ok(_) => ui.print_err(&format!("{CONTEXT_VARIABLE} chooses the context of this shell")),
            Err(e) => ui.print_err(&format!("warning: {}", e.plain_text())),
        };
    }
    match by_variable {
        Some(choice) => ui.print_err(&format!(
            "{} is set, so commands without --context connect to {}",
            choice.source(),
            choice.bootstrap_servers()
        )),
        None => Ok(()),
    }
}

fn show(ui: &mut Ui, name: Option<&str>) -> CliResult {
    let Some((name, mut context)) = Contexts::load()?.pick(name)? else {
        return Err(CliError::failed("no current context; choose one with 'kt context use'"));
    };
    for (key, value) in &mut context.properties {
        *value = without_secrets(key, value);
    }
    if ui.wants_data() {
        let mut sheet = Sheet::new(&CONTEXT);
        sheet.push(vec![
            json!(name),
            json!(context.bootstrap_server),
            json!(context.command_config),
            json!(context.protected),
            json!(context.properties),
        ]);
        return sheet.print(ui);
    }
    let one = Contexts {
        current: None,
        contexts: BTreeMap::from([(name, context)]),
    };
    let text = toml_edit::ser::to_string_pretty(&one).map_err(|e| CliError::failed(e.to_string()))?;
    write!(ui.out(), "{text}")?;
    Ok(())
}
