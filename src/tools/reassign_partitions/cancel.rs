//! `kt reassign-partitions cancel`
//!
//! `--cancel`: stops running moves.

use std::collections::BTreeSet;
use std::time::Duration;

use kt_changes::reassign::mover::Pace;
use kt_changes::reassign::replicas::{self, Assignment};
use kt_changes::reassign::{control, survey};
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::{TopicPartition, boxed};
use kt_frame::args::names;
use kt_frame::args::time::parse_duration;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use serde_json::{Value, json};

use super::args::{ADVANCED, Controllers, read_plan};
use super::execute::{alter, current_replicas, lines, plural};
use super::plan_format::{self, Plan, joined};
use super::{connect, log_dirs, moving, terse, throttle, verify};

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions cancel",
    has_long_flag: true,
    about: "Stop running moves, and remove their throttles",
    examples: &[(
        "kt reassign-partitions cancel --all",
        "Leave the partitions that are still moving where they were",
    )],
    shapes: &[&CANCELLED],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("moves").required(true))]
struct Args {
    /// Cancel the moves of these topics.
    #[arg(value_name = "TOPIC", group = "moves", value_delimiter = ',', value_parser = names::parse)]
    topics: Vec<String>,
    /// The same as TOPIC.
    #[arg(long = "topic", alias = "topics", value_name = "TOPIC", hide = true)]
    #[arg(group = "moves", value_delimiter = ',', value_parser = names::parse)]
    of_topic: Vec<String>,
    /// Cancel all moves.
    #[arg(long, group = "moves")]
    all: bool,
    /// Cancel the moves of this plan.
    #[arg(long, value_name = "FILE", group = "moves")]
    reassignment_json_file: Option<String>,
    /// Do not remove the throttles.
    #[arg(long)]
    preserve_throttles: bool,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
    /// How long to wait for replicas to turn back to their log directories.
    #[arg(long, value_name = "MS", default_value = "10s", value_parser = parse_duration, help_heading = ADVANCED)]
    timeout: Duration,
    #[command(flatten)]
    controllers: Controllers,
}

struct Request {
    cancel: CancelPlan,
    controllers: Controllers,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        let moves = match &self.reassignment_json_file {
            Some(path) => Selection::Plan(read_plan(path)?),
            None if self.all => Selection::All,
            None => Selection::Topics([self.topics, self.of_topic].concat()),
        };
        let cancel = CancelPlan {
            moves,
            preserves_throttles: self.preserve_throttles,
            timeout: self.timeout,
            checks_first: true,
        };

        Ok(Request {
            cancel,
            controllers: self.controllers,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Request) -> CliResult {
        let access = session.begin_change(ui, request.is_dry_run);
        let mut target = request.controllers.open(ui, session, access)?;
        let admin = connect(ui, &mut target).await?;

        if admin.uses_controllers() {
            let Selection::Plan(plan) = &request.cancel.moves else {
                return Err(CliError::usage(
                    "controllers do not describe topics; connect to brokers, or give --reassignment-json-file",
                ));
            };

            let planned: Vec<_> = plan.partitions.iter().map(|(partition, _)| partition.clone()).collect();
            control::check_cancel_over_controllers(&admin, &planned).await?;
            request.cancel.checks_first = false;
        }
        run(ui, session, &admin, &request.cancel).await
    }
}

pub(crate) static CANCELLED: Shape = Shape {
    action: "--cancel",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number(
            "broker",
            "broker on which it moved between log directories, null for moves between brokers",
        ),
        table::ERROR,
    ],
};

#[derive(Debug)]
pub(crate) enum Selection {
    Plan(Plan),
    Topics(Vec<String>),
    All,
}

#[derive(Debug)]
pub(crate) struct CancelPlan {
    pub moves: Selection,
    pub preserves_throttles: bool,
    /// How long to wait for replicas to turn back to their log directories.
    pub timeout: Duration,
    /// Unlike Kafka's script, refuses partitions that do not exist, and keeps a partition's last copy and the throttles
    /// of other moves.
    pub checks_first: bool,
}

#[boxed]
pub(crate) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, request: &CancelPlan) -> CliResult {
    let plan = match &request.moves {
        Selection::Plan(plan) => {
            if request.checks_first {
                current_replicas(admin, plan).await?;
            }
            plan
        }
        Selection::Topics(topics) => {
            replicas::assignment(admin, topics).await?;
            &running(admin, |partition| {
                topics.iter().any(|topic| **topic == *partition.topic)
            })
            .await?
        }
        Selection::All => &running(admin, |_| true).await?,
    };

    let mut sheet = Sheet::new(&CANCELLED);
    let mut end = if plan.partitions.is_empty() && !matches!(request.moves, Selection::Plan(_)) {
        ui.print_notice("There is no running move to cancel.")
    } else {
        cancel(ui, admin, request, plan, &mut sheet).await
    };

    if end.is_ok() && request.checks_first && !request.preserves_throttles {
        end = clean_up_after_kill(ui, session, admin).await;
    }

    match (ui.format(), end) {
        (Format::Kafka, end) => end,
        (_, Ok(())) => sheet.print_changes(ui),
        (_, end) => sheet.print_and_end(ui, end),
    }
}

/// A killed run has saved the throttles from before it. They come back once nothing is moving.
async fn clean_up_after_kill(ui: &mut Ui, session: &Session, admin: &Admin) -> CliResult {
    if session.is_dry_run() || !moving::has_left_overs(admin).await? || !survey::moving(admin).await?.is_empty() {
        return Ok(());
    }

    ui.print_err("restoring the throttles from before a run that was killed")?;
    moving::run(ui, session, admin, Vec::new(), Pace::default()).await
}

/// The plan that the chosen running moves follow.
async fn running(admin: &Admin, is_chosen: impl Fn(&TopicPartition) -> bool) -> CliResult<Plan> {
    let mut log_dirs = log_dirs::running(admin).await?;
    log_dirs.retain(|(_, partition), _| is_chosen(partition));

    let mut partitions: Assignment = log_dirs
        .keys()
        .map(|(broker, partition)| (partition.clone(), vec![*broker]))
        .collect();
    for (partition, moving) in survey::moving(admin).await? {
        if is_chosen(&partition) {
            partitions.insert(partition, moving.replicas);
        }
    }
    Ok(Plan {
        partitions: partitions.into_iter().collect(),
        log_dirs,
    })
}

async fn cancel(ui: &mut Ui, admin: &Admin, request: &CancelPlan, plan: &Plan, sheet: &mut Sheet) -> CliResult {
    let planned: Vec<TopicPartition> = plan.partitions.iter().map(|(tp, _)| tp.clone()).collect();
    let current = admin.list_partition_reassignments(Some(&planned)).await?;

    // With ZooKeeper, a new order of replicas is a move too. Kafka's script cannot cancel it.
    let mut active: BTreeSet<TopicPartition> = current
        .into_iter()
        .filter(|(_, r)| request.checks_first || !r.adding_replicas.is_empty() || !r.removing_replicas.is_empty())
        .map(|(tp, _)| tp)
        .collect();

    let mut endangered = Vec::new();
    if active.is_empty() {
        ui.print_notice("None of the specified partition reassignments are active.")?;
    } else if request.checks_first {
        endangered = control::endangered(admin, &active.iter().map(|tp| (tp.clone(), Vec::new())).collect()).await?;
    }
    for partition in &endangered {
        active.remove(partition);
        sheet.push(row(partition, None, Some(control::LAST_COPY)));
    }

    between_brokers(ui, admin, &active, sheet).await?;
    if !plan.log_dirs.is_empty() || matches!(request.moves, Selection::Plan(_)) {
        between_dirs(ui, admin, plan, request.timeout, sheet).await?;
    }

    if !request.preserves_throttles {
        let others = if request.checks_first {
            other_moves(admin, plan, &active).await?
        } else {
            Vec::new()
        };
        let brokers = match request.moves {
            Selection::Plan(_) => throttle::Brokers::All,
            Selection::Topics(_) | Selection::All => throttle::Brokers::OfPlan,
        };
        throttle::clear(ui, admin, plan, brokers, &others).await?;
    }

    if endangered.is_empty() {
        return Ok(());
    }
    Err(control::refusal(&endangered).into())
}

async fn other_moves(
    admin: &Admin,
    plan: &Plan,
    cancelled: &BTreeSet<TopicPartition>,
) -> CliResult<Vec<TopicPartition>> {
    let mut others: Vec<_> = survey::moving(admin)
        .await?
        .into_iter()
        .map(|(partition, _)| partition)
        .collect();
    others.retain(|partition| !cancelled.contains(partition));

    let between_dirs = log_dirs::running(admin).await?.into_keys();
    others.extend(
        between_dirs
            .filter(|key| !plan.log_dirs.contains_key(key))
            .map(|(_, partition)| partition),
    );
    Ok(others)
}

fn row(partition: &TopicPartition, broker: Option<i32>, error: Option<&str>) -> Vec<Value> {
    vec![
        json!(&*partition.topic),
        json!(partition.partition),
        json!(broker),
        json!(error),
    ]
}

async fn between_brokers(
    ui: &mut Ui,
    admin: &Admin,
    active: &BTreeSet<TopicPartition>,
    sheet: &mut Sheet,
) -> CliResult {
    if active.is_empty() {
        return Ok(());
    }

    let targets: Vec<_> = active.iter().map(|tp| (tp.clone(), None)).collect();
    let failed = alter(admin, &targets, true).await;
    for partition in active {
        sheet.push(row(partition, None, failed.get(partition).map(ApiError::text)));
    }

    if !failed.is_empty() {
        let s = plural(failed.len());
        return Err(terse(format!(
            "Error cancelling partition reassignment{s} for:\n{}",
            lines(&failed)
        )));
    }

    let s = plural(active.len());
    ui.print_notice(&format!(
        "Successfully cancelled partition reassignment{s} for: {}",
        joined(active, ",")
    ))
}

async fn between_dirs(ui: &mut Ui, admin: &Admin, plan: &Plan, timeout: Duration, sheet: &mut Sheet) -> CliResult {
    let mut moving = Vec::new();
    for ((broker, partition), state) in verify::dir_states(admin, plan).await? {
        if let verify::DirState::Active { current, .. } = state {
            sheet.push(row(&partition, Some(broker), None));
            moving.push((plan_format::replica(broker, &partition), current));
        }
    }
    if !moving.is_empty() {
        return log_dirs::start(ui, admin, moving, timeout).await;
    }

    let text = "None of the specified partition moves are active.";
    match ui.format() {
        // Kafka prints no newline here.
        Format::Kafka => Ok(write!(ui.out(), "{text}")?),
        _ => ui.print_err(text),
    }
}
