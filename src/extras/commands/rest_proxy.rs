//! `kt rest-proxy`: a REST proxy in front of any Kafka cluster.

use kt_frame::args::http::HttpArgs;
use kt_frame::args::opts::WAIT;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{self, Command, Effect, Runtime, Verb};
use kt_frame::process::system;
#[cfg(feature = "schemas")]
use kt_frame::records::registry;
use kt_frame::server::{LogArgs, StopCondition};
use kt_frame::{CliError, CliResult, Ui};
use kt_rest::{ProxyOptions, RestProxy};

pub(crate) static COMMAND: Command = Command {
    name: "rest-proxy",
    about: "Produce and consume over HTTP, with the API of Confluent's REST Proxy\n\n\
        It supports the v2 API and the produce endpoint of v3. All of its clients access Kafka with the proxy's \
        credentials.",
    purpose: Purpose::Broker,
    examples: &[("kt rest-proxy --port PORT", "Serve a cluster over HTTP")],
    exit_codes: definition::SERVER_EXIT_CODES,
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

/// The port of REST proxies.
pub const DEFAULT_PORT: u16 = 8082;

pub const SETTINGS_HELP: &str = "\
Settings in the file of --command-config, or in the context, each after 'rest.proxy.':
  ssl.keystore.location          HTTPS, with this key store and related settings
  basic.auth.user.info           NAME:PASSWORD,... allows only these users
  advertised.listeners           the URL in the base_uri of consumer instances
  request.max.bytes              the size of a request [16777216]
  consumer.instances.max         consumer instances at a time [100]
  consumer.instance.timeout.ms   when an idle instance expires [300000]
  consumer.request.timeout.ms    how long a request waits for records [1000]
  consumer.request.max.bytes     keys and values in a response [8388608]
  producer.KEY, consumer.KEY     a setting for only that kind of client";

#[derive(Debug, clap::Args)]
#[command(after_help = SETTINGS_HELP)]
pub struct Args {
    /// The port to listen on, or 0 for any free port.
    #[arg(long, default_value_t = DEFAULT_PORT)]
    port: u16,
    /// The address to listen on.
    #[arg(long, default_value = "127.0.0.1")]
    host: String,
    /// The registry for Avro, Protobuf and JSON Schema. The default is schema.registry.url in the properties file or the
    /// context, then `SCHEMA_REGISTRY_URL`.
    #[cfg(feature = "schemas")]
    #[arg(long, value_name = "URL")]
    schema_registry: Option<String>,
    #[command(flatten)]
    http: HttpArgs,
    #[command(flatten)]
    log: LogArgs,
}

/// Runs the proxy until SIGINT or SIGTERM.
///
/// # Errors
/// The address is taken, a setting is invalid, or the cluster does not answer.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    system::raise_open_files_limit();
    args.log.install()?;
    let mut stop_condition = StopCondition::new(false)?;
    let mut choice = session.choose(ui)?;
    if !ui.common.has(WAIT) {
        choice = choice.waiting_by_itself();
    }
    let mut options = ProxyOptions::new(choice.open(ui, session, Access::Change)?.connect)?;
    (options.host, options.port) = (args.host, args.port);
    let protection = args.http.protection()?;
    options.tls = protection.tls.or(options.tls);
    options.users.extend(protection.users);
    #[cfg(feature = "schemas")]
    if let Some(url) = args
        .schema_registry
        .or_else(|| registry::known_url(&options.connect.props))
    {
        options.connect.props.set(registry::URL, url);

        // Clients register schemas through the proxy.
        if !ui.has_yes() {
            registry::check_protection(&options.connect.props)?;
        }
    }
    let proxy = tokio::select! {
        started = RestProxy::start(options) => started.map_err(|e| CliError::failed(e.text()))?,
        () = stop_condition.wait() => return Ok(()),
    };
    writeln!(ui.out(), "rest.proxy.url={}", proxy.url())?;
    ui.flush()?;
    stop_condition.wait().await;
    proxy.stop().await;
    Ok(())
}
