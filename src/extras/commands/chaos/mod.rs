//! `kt chaos`: runs an application under faults, and compares its output with that of runs without them.
//!
//! `kt_chaos` makes the runs. `host` gives it the clusters of `kt dev`, and `report` prints the outcomes.

mod host;
mod options;
mod report;
mod schemas;

use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Runtime, Verb};
use kt_frame::process::system;
use kt_frame::{CliError, CliResult, Ui};

use self::host::CommandHost;
pub use self::options::Args;
use self::report::Report;
pub use self::report::SCENARIOS;

pub(crate) static COMMAND: Command = Command {
    name: "chaos",
    about: "Find an application's delivery bugs by crashing it at the worst moments\n\n\
        Runs the application without faults, and then once for each scenario on a fresh cluster. Reports records \
        that are lost, duplicated, reordered or unexpected, and an application that gets stuck.",
    purpose: Purpose::Broker,
    examples: &[(
        "kt chaos --topic orders:3 --topic invoices:3 --input orders=orders.jsonl --observe invoices -- APPLICATION",
        "Check that no crash loses an invoice",
    )],
    shapes: &[&SCENARIOS],
    exit_codes: [
        "Every scenario that applies has fired, and the guarantee held.",
        "There is a finding, or a scenario could not be evaluated.",
    ],
    effect: Effect::Exclusive,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;
    const RUNTIME: Runtime = Runtime::AllThreads;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        let words = ui.command_line.clone();
        run(ui, args, &words).await
    }
}

pub async fn run(ui: &mut Ui, args: Args, words: &[String]) -> CliResult {
    let mut interrupt = system::interrupt()?;
    let mut terminate = system::terminate()?;
    let mut hangup = system::Hangup::catch()?;

    // Dropping a run kills its processes and deletes its files.
    tokio::select! {
        result = run_all(ui, args, words) => result,
        _ = interrupt.recv() => Err(CliError::Exit(130)),
        _ = terminate.recv() => Err(CliError::Exit(143)),
        () = hangup.recv() => Err(CliError::Exit(129)),
    }
}

async fn run_all(ui: &mut Ui, mut args: Args, words: &[String]) -> CliResult {
    let seed = args.seed.unwrap_or_else(rand::random);
    let mut report = Report::begin(args.junit.clone(), words, seed, args.seeds)?;

    args.validate()?;
    args.broker.install_log()?;
    let options = args.options(seed);
    if options
        .input
        .iter()
        .any(|input| schemas::needs_registry(&input.encoding))
    {
        args.broker.add_schema_registry();
    }

    let mut host = CommandHost::new(ui, &args.broker, &mut report, options.scenarios.len());
    kt_chaos::run(options, &mut host).await.map_err(cli_error)?;

    // This takes the progress bar off the screen.
    drop(host);
    report.finish(ui)
}

fn cli_error(error: kt_chaos::Error) -> CliError {
    match error {
        kt_chaos::Error::Host(error) => match error.downcast::<CliError>() {
            Ok(error) => *error,
            Err(other) => CliError::failed(other.to_string()),
        },
        kt_chaos::Error::Connect(error) => error.into(),
        kt_chaos::Error::UnknownInputTopic(_) => CliError::usage(error.to_string()),
        _ => CliError::failed(error.to_string()),
    }
}
