//! `kafka-transactions.sh` (Kafka: `TransactionsCommand`): shows transactions, and ends those that hang.

mod end;
mod hanging;
mod options;
mod show;

use kt_client::ApiError;
use kt_formats::TopicPartition;
use kt_frame::args::argparse::Namespace;
use kt_frame::args::tool::{Grammar, Line, Purpose};
use kt_frame::cluster::{Session, Target, log_client_error};
use kt_frame::{CliError, CliResult, Tool, Ui};

use options::{COMMANDS, PROGRAM, command, opt};

pub static TOOL: Tool = Tool {
    script: "kafka-transactions",
    names: &["transactions"],
    about: "This tool is used to analyze the transactional state of producers in the cluster. It can be used to detect and recover from hanging transactions.",
    opts: opt::TABLE,
    commands: COMMANDS,
    grammar: Grammar::Own,
    run: kt_frame::runs!(run),
    summary: "Show transactions, and end those that hang",
    purpose: Purpose::Records,
    subjects: &[options::command::opt::TRANSACTIONAL_ID, options::command::opt::TOPIC],
    examples: &[
        ("kt transactions list", "List all transactional ids and their states"),
        (
            "kt transactions describe-producers --topic orders --partition 0",
            "Show who writes to a partition",
        ),
        (
            "kt transactions find-hanging --topic orders",
            "Find transactions that no producer will end",
        ),
    ],
    shapes: &[
        &show::TRANSACTIONS,
        &show::TRANSACTION,
        &show::PRODUCERS,
        &hanging::HANGING,
        &end::ABORTED,
        &end::TERMINATED,
    ],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let invoked = PROGRAM.read(ui, &line)?;
    let access = session.begin_action(
        ui,
        matches!(invoked.command, "abort" | "forceTerminateTransaction"),
        invoked.options.has(kt_frame::args::opts::DRY_RUN),
    );
    let target = Target::open(ui, session, &invoked.connection, access).map_err(|e| match e {
        CliError::Request(e) => report(ui, &because("Failed to load admin client properties")(e)),
        other => other,
    })?;
    let admin = target.admin(ui).await?;
    let options = &invoked.options;
    let end = match invoked.command {
        "list" => show::list(ui, &admin, options).await,
        "describe" => show::describe(ui, &admin, options).await,
        "describe-producers" => show::producers(ui, &admin, options).await,
        "abort" => end::abort(ui, &admin, options).await,
        "find-hanging" => hanging::find(ui, &admin, options).await,
        _ => end::terminate(ui, &admin, options).await,
    };
    match end {
        Err(CliError::Request(e)) => {
            if let Some(cause) = e.cause() {
                log_client_error(ui, &target.connect, cause)?;
            }
            Err(report(ui, &e))
        }
        other => other,
    }
}

/// Adds what failed to the error of a request.
fn because(what: impl std::fmt::Display) -> impl FnOnce(ApiError) -> ApiError {
    move |e| ApiError::kafka(format!("{what}: {}", e.text())).caused_by(e)
}

/// Kafka's script recommends its debug log, which `kt` does not have.
fn report(ui: &Ui, e: &ApiError) -> CliError {
    CliError::failed(ui.worded(
        format!("{}. Enable debug logging for additional detail.", e.text()),
        e.text().to_owned(),
    ))
}

/// The partition that `--topic` and `--partition` name, both of which are required.
fn partition_of(options: &Namespace) -> TopicPartition {
    let topic = options.value(command::opt::TOPIC).unwrap_or_default();
    TopicPartition::new(topic, options.number(command::opt::PARTITION).unwrap_or_default())
}
