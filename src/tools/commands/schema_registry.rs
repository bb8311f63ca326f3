//! `kt schema-registry`: a schema registry in front of any Kafka cluster.

use kt_frame::args::opts::WAIT;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{self, Command, Effect, Runtime, Verb};
use kt_frame::server::{LogArgs, StopCondition};
use kt_frame::{CliError, CliResult, Ui};
use kt_schemas::registry::{Level, Registry, RegistryOptions};

pub(crate) static COMMAND: Command = Command {
    name: "schema-registry",
    about: "Keep schemas in a Kafka cluster, with the REST API of Confluent's Schema Registry\n\n\
        The schemas are in the topic _schemas, where Confluent's registry finds them, too. Several registries \
        can serve one cluster: one writes, and the others forward changes to it.\n\n\
        The file of --command-config can also have schema.registry.ssl.keystore.location and related settings \
        for HTTPS, and schema.registry.basic.auth.user.info=NAME:PASSWORD,... to allow only these users.",
    purpose: Purpose::Broker,
    examples: &[("kt schema-registry --port 8081", "Serve the schemas of a cluster")],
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

/// The port of schema registries.
pub const DEFAULT_PORT: u16 = kt_frame::server::options::DEFAULT_REGISTRY_PORT;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// The port to listen on, or 0 for any free port.
    #[arg(long, default_value_t = DEFAULT_PORT)]
    port: u16,
    /// The address to listen on. Other registries of the cluster reach this one there.
    #[arg(long, default_value = "127.0.0.1")]
    host: String,
    /// The compatibility level of subjects that have no other: NONE, BACKWARD, FORWARD, FULL, or one of the last three with
    /// _TRANSITIVE.
    #[arg(long, value_name = "LEVEL", default_value = "BACKWARD")]
    level: Level,
    #[command(flatten)]
    log: LogArgs,
}

/// Runs the registry until SIGINT or SIGTERM.
///
/// # Errors
/// The address is taken, the cluster does not answer, or its topic would lose schemas.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    args.log.install()?;
    let mut stop_condition = StopCondition::new(false)?;
    let mut choice = session.choose(ui)?;
    if !ui.common.has(WAIT) {
        choice = choice.waiting_by_itself();
    }
    let target = choice.open(ui, session, Access::Change)?;
    let options = RegistryOptions {
        host: args.host,
        port: args.port,
        level: args.level,
        ..RegistryOptions::new(target.connect)?
    };
    let registry = tokio::select! {
        started = Registry::start(options) => started.map_err(|e| CliError::failed(e.to_string()))?,
        () = stop_condition.wait() => return Ok(()),
    };
    writeln!(ui.out(), "schema.registry.url={}", registry.url())?;
    ui.flush()?;
    stop_condition.wait().await;
    Ok(())
}
