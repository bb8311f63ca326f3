//! `kt broker`: runs the embedded cluster.

mod background;
pub mod container;
pub mod ctl;
mod detached;
pub mod dev;
mod env_file;
mod leases;
mod lifetime;
mod shared;
pub mod tour;
mod watch;

use std::path::{Path, PathBuf};

use kt_broker::ClusterBuilder;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{self, Command, Effect, Runtime, Verb, option_ids};
use kt_frame::process::{runtime, system};
pub use kt_frame::server::client_config::ClientConfigFile;
use kt_frame::server::environment::Environment;
pub use kt_frame::server::options::{Args, ClusterArgs, serve_control, start};
use kt_frame::server::security::SecurityArgs;
use kt_frame::server::services::{self, Kind, RequestedServices, ServiceArgs};
use kt_frame::server::{self, advice};
pub use kt_frame::server::{LogArgs, STARTED, StopCondition};
use kt_frame::{CliError, CliResult, Ui};

use self::leases::Leases;
use self::lifetime::Lifetime;

const DEFAULT_PORT: u16 = 9092;
const DEFAULT_METRICS_PORT: u16 = 9308;

pub(crate) static COMMAND: Command = Command {
    name: "broker",
    about: "Start a broker",
    purpose: Purpose::Broker,
    examples: &[
        ("kt broker --port 9092 --topic orders:3", "Start a broker with a topic"),
        (
            "kt broker --nodes 3 --topic orders:3:3 --watch",
            "Watch three nodes and a topic with three replicas",
        ),
    ],
    shapes: &[&STARTED],
    exit_codes: definition::SERVER_EXIT_CODES,
    effect: Effect::Exclusive,
    ..Command::of::<CommandLine>()
};

#[derive(Debug, clap::Args)]
struct CommandLine {
    #[command(flatten)]
    args: Args,
    #[command(flatten)]
    how: RunArgs,
}

impl Verb for CommandLine {
    type Request = Self;

    const CONNECTS: bool = false;
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        run(ui, &args.args, &args.how)
    }
}

/// How `kt broker` runs, and when it ends.
#[derive(Debug, Default, clap::Args)]
pub struct RunArgs {
    /// Show nodes, leaders, in-sync replicas, groups and their lag until you press q.
    #[arg(long, conflicts_with_all = ["until_eof", "shared"])]
    watch: bool,
    /// Serve the metrics of 'kt monitor' for this cluster. By default on port 9308.
    #[arg(long, value_name = "PORT", num_args = 0..=1, require_equals = true)]
    metrics: Option<Option<u16>>,
    /// Also stop when standard input ends. If a program starts the broker with a pipe, the broker cannot outlive it.
    #[arg(long)]
    until_eof: bool,
    /// Share a broker with every process that passes the same name and options, until standard input ends. The first
    /// one starts it, and it stops soon after the last one has left.
    #[arg(long, value_name = "NAME")]
    shared: Option<String>,
    /// The session file of a shared broker, which this process is to run.
    #[arg(long, value_name = "FILE", hide = true, value_parser = kt_frame::args::output::path())]
    leases: Option<PathBuf>,
    /// The shared broker ignores the developer's preferences.
    #[arg(long, hide = true)]
    for_kit: bool,
    /// Run in the background, and return when the cluster is ready. If a default port is taken, use free ports.
    #[arg(long, group = "background", requires = "env_file", conflicts_with_all = ["watch", "until_eof", "shared"])]
    detach: bool,
    #[command(flatten)]
    lifetime: Lifetime,
    /// Stop the broker of --env-file or KT_ENV_FILE, print its warnings, and delete that file, its log and its temporary
    /// data.
    #[arg(long, group = "background")]
    #[arg(conflicts_with_all = ["watch", "until_eof", "shared", "metrics", "port", "host", "advertise"])]
    #[arg(conflicts_with_all = option_ids::<ClusterArgs>(), conflicts_with_all = option_ids::<SecurityArgs>())]
    #[arg(conflicts_with_all = option_ids::<ServiceArgs>(), conflicts_with_all = option_ids::<Lifetime>())]
    stop: bool,
    /// The file in which --detach writes the variables of 'kt dev', as NAME=VALUE. The log is FILE.kt.log. With
    /// the npm package, call it --dotenv, because Node takes --env-file for itself.
    #[arg(long, visible_alias = "dotenv", value_name = "FILE", requires = "background")]
    #[arg(value_parser = kt_frame::args::output::path())]
    env_file: Option<PathBuf>,
    /// This is the process that --detach has started.
    #[arg(long, requires = "detach", hide = true)]
    in_background: bool,
}

/// Runs the broker until SIGINT or SIGTERM, or as long as `how` says.
pub fn run(ui: &mut Ui, args: &Args, how: &RunArgs) -> CliResult {
    if let Some(name) = &how.shared {
        return shared::run(ui, name, how.for_kit);
    }
    if how.stop {
        return detached::stop(ui, how.env_file.as_deref());
    }
    if let Some(file) = &how.env_file
        && !how.in_background
    {
        return detached::start(ui, file, &how.lifetime);
    }

    // They stay open until the cluster has started, because `--config <(...)` names one of them.
    let is_in_background = how.in_background || how.leases.is_some();
    let inherited = if is_in_background {
        system::inherited_files()
    } else {
        Vec::new()
    };

    if how.watch && !ui.out_is_terminal() {
        return Err(CliError::usage(
            "--watch needs a terminal; 'kt broker-ctl show' prints the same",
        ));
    }
    if how.metrics.is_some() {
        Kind::Metrics.check_available()?;
    }

    let mut unpacked = None;
    if args.backup.is_given() {
        unpacked = runtime::block_on_all(async {
            let mut stop_condition = StopCondition::new(false)?;
            tokio::select! {
                unpacked = args.backup.unpack(ui) => unpacked,
                () = stop_condition.wait() => Err(CliError::Exit(130)),
            }
        })??;
    }
    if let Some(file) = &how.env_file {
        return runtime::block_on_all(detached::serve(ui, args, how, unpacked.as_ref(), file, inherited))?;
    }

    let (builder, mut client_config) = args.prepare_with(DEFAULT_PORT, unpacked.as_ref())?;
    drop(inherited);

    let environment = how.leases.is_some().then(|| Environment::new(false)).transpose()?;
    let shared_config = environment.as_ref().map(Environment::client_config);
    client_config.path = client_config.path.or(shared_config.as_deref());
    let service = Service {
        client_config,
        control: args.control(),
        metrics: how
            .metrics
            .map(|port| (args.host(), port.unwrap_or(DEFAULT_METRICS_PORT))),
        others: args.services.on(args.host(), false),
        is_watched: how.watch,
        until_eof: how.until_eof,
        leases: how.leases.as_deref(),
        environment: environment.as_ref(),
        is_kafka_server: false,
        log: args.log,
        args: Some(args),
    };
    serve(ui, builder, &service)
}

/// What `kt broker` does for its users besides running the cluster.
#[derive(Debug, Default)]
pub struct Service<'a> {
    client_config: ClientConfigFile<'a>,
    /// The address of the HTTP endpoint.
    control: Option<&'a str>,
    /// The host and port for the metrics.
    metrics: Option<(&'a str, u16)>,
    others: RequestedServices<'a>,
    is_watched: bool,
    until_eof: bool,
    /// The session file, if the broker is shared.
    leases: Option<&'a Path>,
    /// Only a shared broker has one.
    environment: Option<&'a Environment>,
    /// Whether to run as `kafka-server-start.sh` does, which has none of the other services.
    is_kafka_server: bool,
    log: LogArgs,
    /// `None` without a command line.
    args: Option<&'a Args>,
}

impl Service<'_> {}

/// Starts the cluster, prints its address, and shuts it down cleanly on SIGINT or SIGTERM.
pub fn serve(ui: &mut Ui, builder: ClusterBuilder, service: &Service<'_>) -> CliResult {
    if service.is_kafka_server {
        return server::serve_as_kafka(ui, builder);
    }

    system::raise_open_files_limit();
    service.log.install()?;

    runtime::block_on_all(async {
        let mut stop_condition = StopCondition::new(service.until_eof)?;
        let Some(cluster) = server::start_unless_stopped(builder, &mut stop_condition).await? else {
            return Ok(());
        };
        advice::log(&cluster, service.args.map_or(&[], Args::topics));
        if let Some(args) = service.args {
            advice::log_wildcard_host(args);
        }

        let control = serve_control(&cluster, service.control).await?;
        let journal = service.environment.and_then(Environment::journal);
        let others = tokio::select! {
            started = service.others.start(&cluster, &service.client_config, journal) => started?,
            () = stop_condition.wait_during_start() => {
                cluster.stop().await;
                return Ok(());
            }
        };
        let mut started = service.client_config.started(&cluster, control, &others)?;
        let monitor = match service.metrics {
            Some(address) => Some(services::start_metrics(&cluster, &service.client_config, address).await?),
            None => None,
        };
        started.metrics = monitor.as_ref().and_then(|monitor| monitor.url());
        let leases = match service.leases {
            Some(file) => Some(Leases::open(file).await?),
            None => None,
        };
        if let Some(leases) = &leases
            && let Some(environment) = service.environment
        {
            started.log = Some(leases.log().display().to_string());
            environment.write_client_config(&service.client_config.text(&cluster))?;
            leases.publish(&started, environment)?;
        }
        started.print(ui)?;
        // All at once: whoever waits for the first line may close the pipe after it.
        ui.flush()?;
        let ended = match (service.is_watched, &leases) {
            (true, _) => watch::run(ui, &cluster, stop_condition.wait()).await,
            (false, Some(leases)) => {
                tokio::select! {
                    () = stop_condition.wait() => {}
                    () = leases.wait_until_unused() => {}
                }
                Ok(())
            }
            (false, None) => {
                stop_condition.wait().await;
                Ok(())
            }
        };
        if let Some(path) = service.client_config.path {
            // Nobody can connect with it any more. It may be gone already.
            let _ = std::fs::remove_file(path);
        }
        drop(monitor);
        others.stop().await;
        cluster.stop().await;
        ended
    })?
}
