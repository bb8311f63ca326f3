//! `kt ui`: the web console, for the contexts or for one cluster.

mod inspect;

use std::sync::Arc;

use futures_util::future::BoxFuture;
use kt_apply::connect::Workers;
use kt_broker::control::Controls;
use kt_changes::journal::Journal;
use kt_client::props::Properties;
use kt_client::{Bootstrap, ConnectConfig};
use kt_common::origin::Origin;
use kt_console::{Cluster, Config, Console, Host, Nodes, Options};
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::cluster::contexts_file::Contexts;
use kt_frame::cluster::{Choice, ConnectionOptions, Source, changes, protection, workers};
use kt_frame::definition::{Command, Effect, Runtime, Verb};
use kt_frame::process::system;
use kt_frame::server::{LogArgs, StopCondition};
use kt_frame::{CliError, CliResult, Dialect, Ui};

pub(crate) static COMMAND: Command = Command {
    name: "ui",
    about: "Open a web console for the contexts, or for one cluster\n\n\
        It prints an address with a token, and serves until Ctrl-C. Every change is shown as a plan first, and \
        is recorded in the journal. Protected contexts accept changes only with --yes. A context can name a \
        schema registry with schema.registry.url, and Connect workers with connect.url.",
    purpose: Purpose::Cluster,
    examples: &[
        ("kt ui --port PORT", "Open a console for all contexts"),
        ("kt ui --context NAME --read-only", "Open one cluster read-only"),
    ],
    effect: Effect::Exclusive,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const HAS_FORMATS: bool = false;
    const RUNTIME: Runtime = Runtime::AllThreads;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

pub const DEFAULT_PORT: u16 = 8080;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// The port to listen on, or 0 for any free port.
    #[arg(long, default_value_t = DEFAULT_PORT)]
    port: u16,
    /// The address to listen on. To share the console, use --config.
    #[arg(long, default_value = "127.0.0.1")]
    host: String,
    /// Run as a service for a team. This TOML file has the address, TLS, clusters, authentication, roles and an audit
    /// log.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["port", "host", "bootstrap_server", "command_config", "context", "via", "map"])]
    config: Option<std::path::PathBuf>,
    #[command(flatten)]
    inspect: inspect::InspectArgs,
    /// Refuse all changes.
    #[arg(long, conflicts_with = "yes")]
    read_only: bool,
    /// Do not open a browser. Without a terminal, none is opened anyway.
    #[arg(long)]
    no_open: bool,
    #[command(flatten)]
    log: LogArgs,
}

/// Protects and decodes as the commands do.
#[derive(Debug)]
struct AsCommands {
    has_yes: bool,
}

impl Host for AsCommands {
    fn check_protection(&self, brokers: Option<&ConnectConfig>, workers: Option<&Workers>) -> Result<(), String> {
        if self.has_yes {
            return Ok(());
        }

        if let Some(connect) = brokers
            && let Some(name) = protection::protector(connect).map_err(|e| e.plain_text())?
        {
            return Err(format!(
                "context '{name}' is protected and uses this cluster, so nothing was changed; start kt ui with --yes to \
                 allow changes"
            ));
        }

        if let Some(workers) = workers
            && let Some(name) = workers::protector(workers).map_err(|e| e.plain_text())?
        {
            return Err(format!(
                "context '{name}' is protected, and these are its Connect workers, so nothing was changed; start kt ui \
                 with --yes to allow changes"
            ));
        }
        Ok(())
    }
}

#[derive(Debug)]
struct Embedded(Controls);

impl Nodes for Embedded {
    fn run<'a>(&'a self, command: &'a str) -> BoxFuture<'a, Result<serde_json::Value, String>> {
        Box::pin(async move {
            self.0
                .run(command)
                .await
                .map(|answer| answer.to_json())
                .map_err(|e| e.to_string())
        })
    }
}

pub(crate) async fn start_embedded(
    cluster: &kt_broker::Cluster,
    props: Properties,
    host: &str,
    port: u16,
    journal: Option<std::path::PathBuf>,
) -> CliResult<Console> {
    let cluster = Cluster {
        name: "embedded".to_owned(),
        connect: ConnectConfig {
            bootstrap: Bootstrap::FromProps,
            props,
        },
        origin: Origin {
            servers: cluster.bootstrap_servers().to_owned(),
            ..Origin::default()
        },
        is_protected: false,
        host: Arc::new(AsCommands { has_yes: false }),
        nodes: Some(Arc::new(Embedded(cluster.controls()))),
    };
    // A broker in a container may have no home for a journal.
    let journal = journal
        .map(kt_changes::journal::Journal::at)
        .or_else(|| changes::journal().ok().flatten());
    let options = Options {
        host: host.to_owned(),
        port,
        clusters: vec![cluster],
        is_read_only: false,
        journal,
    };
    Console::start(options)
        .await
        .map_err(|e| CliError::failed(format!("--ui: {e}; choose another port with --ui=PORT")))
}

/// # Errors
/// The client's properties are invalid. That must not look like a cluster that is away.
fn cluster(choice: &Choice, contexts: &Contexts, has_yes: bool) -> CliResult<Cluster> {
    choice.servers()?;
    let origin = choice.origin();
    let context = origin
        .context
        .as_ref()
        .filter(|_| matches!(choice.source(), Source::Context(_)));
    let free_name = || {
        (1..)
            .map(|n| format!("cluster{}", if n == 1 { String::new() } else { n.to_string() }))
            .find(|name| !contexts.contexts.contains_key(name))
    };
    Ok(Cluster {
        name: context.cloned().or_else(free_name).unwrap_or_default(),
        connect: choice.clone().observing().following_address().connect_config().clone(),
        is_protected: !has_yes
            && context
                .and_then(|name| contexts.contexts.get(name))
                .is_some_and(|c| c.protected),
        origin,
        host: Arc::new(AsCommands { has_yes }),
        nodes: None,
    })
}

/// The cluster that any command would use comes first. Unless the command line has named it, the other contexts follow.
fn clusters(ui: &mut Ui, session: &Session) -> CliResult<Vec<Cluster>> {
    let server = session.options();
    let choice = session.choose(ui)?.also_reading(|key| key == "partitioner");
    let contexts = Contexts::load()?;
    let mut first = cluster(&choice, &contexts, server.has_yes())?;
    // The environment names only one registry and one set of workers.
    if let Some(url) = workers::known_url(&choice) {
        first.connect.props.set(kt_apply::connect::URL, url);
    }
    #[cfg(feature = "schemas")]
    if let Some(url) = kt_frame::records::registry::known_url(choice.props()) {
        first.connect.props.set(kt_frame::records::registry::URL, url);
    }
    let is_wanted = *choice.source() != Source::Default || server.is_given() || contexts.contexts.is_empty();
    let mut all = Vec::from_iter(is_wanted.then_some(first));
    for name in contexts.contexts.keys().filter(|_| !server.is_given()) {
        let choice = Choice::find(Dialect::Kt, Some(name), ConnectionOptions::default());
        match choice.and_then(|choice| cluster(&choice, &contexts, server.has_yes())) {
            Ok(other) if all.iter().any(|known| known.name == other.name) => {}
            Ok(other) => all.push(other),
            Err(e) => ui.print_err(&format!("skipping context '{name}': {}", e.plain_text()))?,
        }
    }
    match all.is_empty() {
        true => Err(CliError::failed(
            "no context can be used; name a cluster with --bootstrap-server",
        )),
        false => Ok(all),
    }
}

async fn start_for_one(ui: &mut Ui, session: &Session, args: &Args) -> CliResult<Console> {
    let clusters = clusters(ui, session)?;
    let journal = changes::journal_of(clusters.iter().map(|cluster| cluster.origin.servers.as_str()));

    let options = Options {
        host: args.host.clone(),
        port: args.port,
        clusters,
        is_read_only: args.read_only,
        journal: journal.or_else(|e| ui.print_err(&format!("warning: {e}")).map(|()| None))?,
    };
    let started = Console::start(options).await;
    started.map_err(|e| CliError::failed(format!("{e}; choose another port with --port")))
}

/// Only the file names clusters: the environment and the current context do not count.
fn team_clusters(config: &Config, has_yes: bool) -> CliResult<Vec<Cluster>> {
    let contexts = Contexts::load()?;

    let mut clusters = Vec::new();
    for named in &config.clusters {
        let given = ConnectionOptions {
            servers: named.servers.as_deref(),
            config_file: named.command_config.as_deref(),
            ..ConnectionOptions::default()
        };
        let found =
            Choice::find(Dialect::Kt, named.context.as_deref(), given).and_then(|choice| match choice.source() {
                Source::CommandLine | Source::Context(_) => cluster(&choice, &contexts, has_yes),
                Source::Variable(_) | Source::Default => Err(CliError::failed("the cluster needs bootstrap_servers")),
            });
        clusters.push(Cluster {
            name: named.name.clone(),
            ..found.map_err(|e| CliError::failed(named.line.error(e.plain_text()).to_string()))?
        });
    }
    Ok(clusters)
}

async fn start_for_team(ui: &mut Ui, session: &Session, args: &Args, path: &std::path::Path) -> CliResult<Console> {
    let config = Config::read(path).map_err(|e| CliError::failed(e.to_string()))?;
    let clusters = team_clusters(&config, session.options().has_yes())?;

    let options = Options {
        host: config.host.clone(),
        port: config.port,
        clusters,
        is_read_only: args.read_only,
        journal: Some(Journal::at(config.state_dir.join("journal"))),
    };
    let console = Console::start_with(options, config)
        .await
        .map_err(|e| CliError::failed(e.to_string()))?;
    writeln!(ui.out(), "ui.port={}", console.port())?;
    Ok(console)
}

/// Runs the console until SIGINT or SIGTERM.
///
/// # Errors
/// The address is taken, or the settings of the chosen cluster are invalid.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    system::raise_open_files_limit();
    args.log.install()?;

    if args.inspect.is_requested() {
        // clap drops the requirement if an option that conflicts with --config is present.
        let path = args
            .config
            .as_ref()
            .ok_or_else(|| CliError::failed("--check and --user need --config"))?;
        return inspect::run(ui, &args.inspect, path).await;
    }

    let mut stop_condition = StopCondition::new(false)?;
    let console = match &args.config {
        Some(path) => start_for_team(ui, session, &args, path).await?,
        None => start_for_one(ui, session, &args).await?,
    };
    writeln!(ui.out(), "ui.url={}", console.url())?;
    ui.flush()?;
    if !args.no_open
        && args.config.is_none()
        && ui.out_is_terminal()
        && open::that_detached(console.url_for_one_visit()).is_err()
    {
        ui.print_err("no browser could be opened; open the address yourself")?;
    }
    stop_condition.wait().await;
    // A second signal does not wait for a reassignment to clean up.
    tokio::select! {
            troubles = console.stop() => match troubles.is_empty() {
     true => Ok(()),
     false => Err(CliError::failed(troubles.join("\n") + "\nplan the same reassignment again to continue")),
    },
            () = stop_condition.wait() => kt_frame::process::ending::end(kt_frame::process::ending::End::Signal(libc::SIGINT)),
        }
}
