//! `kt dev -- COMMAND`: starts a broker, runs a command against it, and returns the command's exit code.

use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Runtime, Verb};
use kt_frame::process::system;
use kt_frame::server::advice;
use kt_frame::server::sandbox::Sandbox;
use kt_frame::{CliError, CliResult, Ui};

use crate::broker;

pub(crate) static COMMAND: Command = Command {
    name: "dev",
    about: "Run a command against its own temporary broker",
    purpose: Purpose::Broker,
    examples: &[(
        "kt dev --topic orders:3 -- printenv KT_BOOTSTRAP_SERVER",
        "Run a command against its own temporary broker",
    )],
    exit_codes: [
        "The command succeeded. Any other exit code of it is passed on, too.",
        "The broker could not start.",
    ],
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
    #[command(flatten)]
    broker: broker::Args,
    /// Command to run, with its arguments. KT_BOOTSTRAP_SERVER and BOOTSTRAP_SERVERS contain the broker's address,
    /// KT_CLIENT_CONFIG the path of a properties file with which clients can connect, and KT_CONTROL the address of
    /// --control. SCHEMA_REGISTRY_URL contains that of --schema-registry, REST_PROXY_URL that of --rest-proxy,
    /// KAFKA_CONNECT_URL that of --connect, and KT_UI_URL that of --ui. Spring, Quarkus and Micronaut get their own
    /// variables.
    #[arg(last = true, required = true)]
    command: Vec<String>,
}

/// Starts the broker, runs the command, ends what that has left running, and stops the broker.
///
/// # Errors
/// The broker or the command cannot be started. If the command fails, [`CliError::Exit`] with its exit code (128 + N if
/// signal N killed it).
pub async fn run(ui: &mut Ui, args: Args) -> CliResult {
    let (mut interrupt, mut terminate) = (system::interrupt()?, system::terminate()?);
    let unpacked = tokio::select! {
        unpacked = args.broker.backup.unpack(ui) => unpacked?,
        _ = interrupt.recv() => return Err(CliError::Exit(130)),
        _ = terminate.recv() => return Err(CliError::Exit(143)),
    };
    args.broker.install_log()?;
    let sandbox = tokio::select! {
        started = Sandbox::start(&args.broker, 0, unpacked.as_ref(), |builder| builder) => started?,
        _ = interrupt.recv() => return Err(CliError::Exit(130)),
        _ = terminate.recv() => return Err(CliError::Exit(143)),
    };
    sandbox.log_advice(&args.broker);
    if let Some(url) = &sandbox.started.ui {
        ui.print_err(&format!("ui.url={url}"))?;
    }

    let (program, rest) = args
        .command
        .split_first()
        .ok_or_else(|| CliError::usage("no command given after --"))?;
    let mut command = sandbox.command(system::find_program(program));
    command.args(rest);
    if system::is_run_by_script() {
        // As the leader of a process group, a `kt` would believe that a person has started it.
        command.env("KT_PAGER", "");
    }
    let ended = system::run_job(&mut command).await;
    advice::log_instant_topics(&sandbox.cluster);
    sandbox.stop().await;

    match ended {
        Ok(status) => match system::exit_code(status) {
            0 => Ok(()),
            code => Err(CliError::Exit(code)),
        },
        Err(e) => {
            ui.print_err(&format!("{program}: {e}"))?;
            Err(CliError::Exit(127))
        }
    }
}
