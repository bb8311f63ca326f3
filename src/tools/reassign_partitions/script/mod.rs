//! `kafka-reassign-partitions.sh` (Kafka: `ReassignPartitionsCommand`): moves partitions and replicas.

pub mod options;
pub(crate) mod requests;

use kt_client::admin::Admin;
use kt_client::net::metadata::Named;
use kt_frame::args::tool::{Line, Purpose, Tool};
use kt_frame::cluster::{Access, Session, Target, log_client_error};
use kt_frame::{CliError, CliResult, Parsed, Ui, runs};
use kt_java::output::Older;

use self::options::{Action, opt};
use super::TERSE_EXCEPTION;
use crate::reassign_partitions as tool;

pub static TOOL: Tool = Tool {
    script: "kafka-reassign-partitions",
    names: &["reassign-partitions"],
    about: "This tool helps to move topic partitions between replicas.",
    opts: opt::TABLE,
    run: runs!(run),
    summary: "Move partitions to other brokers or disks",
    purpose: Purpose::Cluster,
    verbs: &[opt::GENERATE, opt::EXECUTE, opt::VERIFY, opt::CANCEL, opt::LIST],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let opts = &line.options;
    let action = options::action(ui, opts)?;
    if ui.prints_as_with_zookeeper() && Older::ReassignmentWarnsOfZooKeeper.applies() {
        warn_of_zookeeper(ui, action)?;
    }

    let end = connect_and_act(ui, session, opts, action).await;
    ui.end_as_in_kafka(end, |ui, e| match e {
        CliError::Exception(e) if e.exception_class() == TERSE_EXCEPTION => {
            ui.print_problem(e.text()).and(Err(CliError::reported()))
        }
        CliError::Exception(e) => ui.print_trace("Error", &e),
        CliError::Request(e) => ui.print_trace("Error", &e.in_execution_exception()),
        other => Err(other),
    })
}

fn warn_of_zookeeper(ui: &mut Ui, action: Action) -> CliResult {
    ui.print_notice("Warning: --zookeeper is deprecated, and will be removed in a future version of Kafka.")?;

    if matches!(action, Action::Verify) {
        ui.print_notice(
            "Warning: because you are using the deprecated --zookeeper option, the results may be incomplete.  \
             Use --bootstrap-server instead for more accurate results.",
        )?;
    }
    Ok(())
}

async fn connect_and_act(ui: &mut Ui, session: &Session, opts: &Parsed, action: Action) -> CliResult {
    let makes_changes = match action {
        Action::Execute | Action::Cancel => true,
        // It removes throttles.
        Action::Verify => !opts.has(opt::PRESERVE_THROTTLES),
        Action::Generate | Action::List => false,
    };
    let session = &match action {
        Action::Execute | Action::Generate => session.reading_once(Named::default()),
        Action::Cancel | Action::List | Action::Verify => session.clone(),
    };
    let mut target =
        Target::open(ui, session, opts, Access::change_if(makes_changes)).map_err(CliError::into_exception)?;
    let admin = tool::connect(ui, &mut target).await.map_err(CliError::into_exception)?;

    let end = act(ui, session, &admin, opts, action).await;
    if let Err(CliError::Request(e) | CliError::Exception(e)) = &end {
        log_client_error(ui, &target.connect, e)?;
    }
    end
}

async fn act(ui: &mut Ui, session: &Session, admin: &Admin, opts: &Parsed, action: Action) -> CliResult {
    match action {
        Action::Generate => tool::generate::run(ui, admin, &requests::generate(opts)?).await,
        Action::Execute => tool::execute::run(ui, session, admin, &requests::execute(opts)?).await,
        Action::Verify => tool::verify::run(ui, session, admin, &requests::verify(opts)?).await,
        Action::Cancel => tool::cancel::run(ui, session, admin, &requests::cancel(opts)?).await,
        Action::List => tool::list::run(ui, admin).await,
    }
}
