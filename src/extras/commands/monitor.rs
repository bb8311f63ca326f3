//! `kt monitor`: watches the lag of clusters, for Prometheus and for Burrow's clients.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use kt_common::lag_policy;
use kt_frame::args::http::HttpArgs;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::lag::PolicyArgs;
use kt_frame::args::lag::parse_interval;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::route::RouteArgs;
use kt_frame::cluster::{Choice, ConnectionOptions, Session, Source};
use kt_frame::definition::{self, Command, Effect, Runtime, Verb};
use kt_frame::server::{LogArgs, StopCondition};
use kt_frame::{CliError, CliResult, Dialect, Ui};
use kt_health::lag;
use kt_monitor::{Cluster, Monitor, Protection, Receivers, Webhook, burrow_config};

pub(crate) static COMMAND: Command = Command {
    name: "monitor",
    about: "Serve the lag of clusters to Prometheus, and with Burrow's API",
    purpose: Purpose::Groups,
    examples: &[
        (
            "kt monitor --context prod,staging --alert-webhook URL",
            "Watch two clusters, and post each change of a verdict",
        ),
        ("kt monitor --config FILE", "Replace Burrow"),
    ],
    exit_codes: definition::SERVER_EXIT_CODES,
    effect: Effect::Exclusive,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;
    const HAS_FORMATS: bool = false;
    const RUNTIME: Runtime = Runtime::AllThreads;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        run(ui, args).await
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Context to watch. Repeatable, or comma-separated.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    context: Vec<String>,
    /// Brokers to connect to, HOST:PORT, comma-separated. The cluster's name is then 'local'.
    #[arg(long, value_name = "SERVERS", conflicts_with = "context")]
    bootstrap_server: Option<String>,
    /// Client properties file.
    #[arg(long, value_name = "FILE", conflicts_with = "context", value_hint = clap::ValueHint::FilePath)]
    command_config: Option<String>,
    /// Take clusters, rules and the address from a burrow.toml.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["context", "bootstrap_server", "command_config"])]
    config: Option<PathBuf>,
    /// The port to listen on, or 0 for any free port. By default 9308.
    #[arg(long)]
    port: Option<u16>,
    /// The address to listen on. By default 127.0.0.1.
    #[arg(long)]
    host: Option<String>,
    #[command(flatten)]
    http: HttpArgs,
    /// The time between polls. By default 10s.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = parse_interval)]
    interval: Option<Duration>,
    /// Post each change of a verdict to this URL, as JSON.
    #[arg(long, value_name = "URL")]
    alert_webhook: Option<String>,
    /// Post each change as a message to this incoming webhook of Slack.
    #[arg(long, value_name = "URL")]
    alert_slack: Option<String>,
    /// Keep an alert for each group that is not OK in this Alertmanager, such as `http://localhost:9093`.
    #[arg(long, value_name = "URL")]
    alertmanager: Option<String>,
    #[command(flatten)]
    route: RouteArgs,
    #[command(flatten)]
    policy: PolicyArgs,
    #[command(flatten)]
    log: LogArgs,
}

/// # Errors
/// The client's properties are invalid. That must not look like a cluster that is away.
fn cluster(name: Option<&str>, choice: &Choice) -> CliResult<Cluster> {
    choice.servers()?;
    let name = match (name, choice.source()) {
        (Some(name), _) => name,
        (None, Source::Context(name)) => name,
        (None, _) => "local",
    };
    Ok(Cluster {
        name: name.to_owned(),
        connect: choice.clone().observing().following_address().connect_config().clone(),
        interval: kt_monitor::DEFAULT_INTERVAL,
        lag: lag::Options::default(),
    })
}

fn receivers(args: &Args) -> CliResult<Receivers> {
    let webhook = |option: &str, url: Option<&str>| {
        let webhook = url.map(Webhook::new).transpose();
        webhook.map_err(|why| CliError::usage(format!("--{option}: {why}")))
    };
    const ALERTS: &str = "/api/v2/alerts";
    let base = args
        .alertmanager
        .as_deref()
        .map(|url| url.trim_end_matches('/').trim_end_matches(ALERTS));
    Ok(Receivers {
        webhook: webhook("alert-webhook", args.alert_webhook.as_deref())?,
        slack: webhook("alert-slack", args.alert_slack.as_deref())?,
        alertmanager: webhook("alertmanager", base.map(|base| format!("{base}{ALERTS}")).as_deref())?,
    })
}

/// Runs until SIGINT or SIGTERM.
///
/// # Errors
/// An option or the file is invalid, or the address is taken.
pub async fn run(ui: &mut Ui, mut args: Args) -> CliResult {
    args.log.install()?;
    let mut stop_condition = StopCondition::new(false)?;
    let (mut clusters, mut address) = (Vec::new(), None);
    let route = args.route.properties()?;
    let choose = |context, mut given: ConnectionOptions<'_>| {
        given.overrides.override_with(&route);
        Choice::find(Dialect::Kt, context, given)
    };
    if let Some(path) = &args.config {
        let config = burrow_config::read(path).map_err(CliError::failed)?;
        if !config.ignored.is_empty() {
            ui.print_err(&format!(
                "{}: these keys have no effect: {}",
                path.display(),
                config.ignored.join(", ")
            ))?;
        }
        for configured in config.clusters {
            let given = ConnectionOptions {
                servers: Some(&configured.servers),
                overrides: configured.props,
                ..ConnectionOptions::default()
            };
            let choice = choose(None, given)?;
            clusters.push(Cluster {
                interval: configured.interval,
                lag: configured.lag,
                ..cluster(Some(&configured.name), &choice)?
            });
        }
        address = config.address;
    } else if args.context.is_empty() {
        let (servers, config_file) = (args.bootstrap_server.as_deref(), args.command_config.as_deref());
        clusters.push(cluster(
            None,
            &choose(
                None,
                ConnectionOptions {
                    servers,
                    config_file,
                    ..ConnectionOptions::default()
                },
            )?,
        )?);
    } else {
        args.context.sort();
        args.context.dedup();
        for name in &args.context {
            clusters.push(cluster(Some(name), &choose(Some(name), ConnectionOptions::default())?)?);
        }
    }
    clusters
        .iter_mut()
        .for_each(|cluster| cluster.interval = args.interval.unwrap_or(cluster.interval));
    let (policy, receivers) = (args.policy.policy()?, receivers(&args)?);
    let (host, port) = address.unwrap_or_else(|| ("127.0.0.1".to_owned(), kt_monitor::DEFAULT_PORT));
    let protection = args.http.protection()?;
    let scheme = if protection.tls.is_some() { "https" } else { "http" };
    let monitor = start(
        args.host.as_deref().unwrap_or(&host),
        args.port.unwrap_or(port),
        clusters,
        policy,
        receivers,
        protection,
    )
    .await?;
    writeln!(ui.out(), "metrics={scheme}://{}/metrics", monitor.address())?;
    ui.flush()?;
    stop_condition.wait().await;
    Ok(())
}

pub(super) async fn start(
    host: &str,
    port: u16,
    clusters: Vec<Cluster>,
    policy: Arc<lag_policy::Policy>,
    receivers: Receivers,
    protection: Protection,
) -> CliResult<Monitor> {
    let started = Monitor::start_with(host, port, clusters, policy, receivers, protection).await;
    started.map_err(|e| {
        CliError::failed(format!(
            "cannot serve metrics on {host}:{port}: {e}; choose another port"
        ))
    })
}

pub(super) fn metrics_url(monitor: &Monitor) -> String {
    format!("http://{}/metrics", monitor.address())
}
