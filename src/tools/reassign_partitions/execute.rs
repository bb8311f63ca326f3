//! `kt reassign-partitions execute`
//!
//! `--execute`: starts the moves of a plan.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use kt_changes::reassign::cordons::Cordons;
use kt_changes::reassign::mover::{Options, Pace};
use kt_changes::reassign::planner::Move;
use kt_changes::reassign::replicas::{self, Assignment, Placement, Reassign};
use kt_changes::reassign::{control, harms, survey, throttles};
use kt_client::ApiError;
use kt_client::admin::{Admin, DescribeClusterOptions, PartitionReassignment};
use kt_client::net::metadata::Named;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use kt_frame::args::time::parse_duration;
use kt_frame::cluster::{ServerArgs, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::edits;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::Older;
use serde_json::json;

use super::args::{ADVANCED, PlanFile, Waiting, check_wait_limit, connect};
use super::generate::assignment;
use super::moving::{self, parse_rate};
use super::plan_format::{self, Plan, joined};
use super::{command_failed, log_dirs, terse};

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions execute",
    has_long_flag: true,
    about: "Start the moves of a plan\n\n\
            With --wait and no value, it moves in phases, waits for the end, and restores the throttles.",
    examples: &[(
        "kt reassign-partitions execute --reassignment-json-file FILE --throttle 50MB --wait",
        "Make the moves in a file, in phases",
    )],
    shapes: &[&EXECUTED],
    ..Command::of::<Args>()
};

/// As in Kafka's tool.
pub(super) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
#[command(mut_arg("wait", ServerArgs::allow_bare_wait))]
struct Args {
    #[command(flatten)]
    plan: PlanFile,
    /// Limit the bandwidth of moves between brokers, in bytes per second, such as 50MB.
    #[arg(long, value_name = "RATE", allow_negative_numbers = true, value_parser = parse_throttle)]
    throttle: Option<i64>,
    #[command(flatten)]
    waiting: Waiting,
    /// Start although other partitions are moving, or change their throttle.
    #[arg(long)]
    additional: bool,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
    /// Refuse to change a partition's replication factor.
    #[arg(long, help_heading = ADVANCED)]
    disallow_replication_factor_change: bool,
    /// The bytes per second for moves between log directories.
    #[arg(long, value_name = "RATE", allow_negative_numbers = true, value_parser = parse_throttle, help_heading = ADVANCED)]
    replica_alter_log_dirs_throttle: Option<i64>,
    /// How long to wait for moves between log directories to start (10s).
    #[arg(long, value_name = "MS", value_parser = parse_duration, help_heading = ADVANCED)]
    timeout: Option<Duration>,
}

/// Besides a rate with a unit, this takes any number that Kafka's tool takes. A negative one means no throttle.
fn parse_throttle(text: &str) -> CliResult<i64> {
    text.parse().or_else(|_| parse_rate(text).map_err(CliError::usage))
}

struct Request {
    execute: ExecutePlan,
    waiting: Waiting,
    /// The options that were given, but have no effect on moves in phases.
    unused_in_phases: Vec<&'static str>,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        let unused_in_phases = [
            self.additional.then_some("--additional"),
            self.replica_alter_log_dirs_throttle
                .map(|_| "--replica-alter-log-dirs-throttle"),
            self.timeout.map(|_| "--timeout"),
        ];
        let execute = ExecutePlan {
            plan: self.plan.read()?,
            is_additional: self.additional,
            may_change_replication_factor: !self.disallow_replication_factor_change,
            throttle: self.throttle.filter(|rate| *rate >= 0),
            log_dirs_throttle: self.replica_alter_log_dirs_throttle.filter(|rate| *rate >= 0),
            timeout: self.timeout.unwrap_or(DEFAULT_TIMEOUT),
            checks_first: true,
        };

        Ok(Request {
            execute,
            waiting: self.waiting,
            unused_in_phases: unused_in_phases.into_iter().flatten().collect(),
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let access = session.begin_change(ui, request.is_dry_run);

        if !request.waiting.is_requested(session) {
            let partitions = request.execute.plan.partitions.iter();
            let session = &session.reading_once(Named::topics(partitions.map(|(partition, _)| &partition.topic)));

            let admin = connect(ui, session, access).await?;
            return run(ui, session, &admin, &request.execute).await;
        }

        let admin = connect(ui, session, access).await?;
        for option in request.unused_in_phases {
            ui.print_err(&format!("warning: {option} has no effect with --wait"))?;
        }
        run_in_phases(ui, session, &admin, &request.execute, request.waiting.wait_timeout).await
    }
}

pub(crate) static EXECUTED: Shape = Shape {
    action: "--execute",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::list("replicas", "brokers with a replica before the move"),
        table::list("log_dirs", "log directories of these replicas, any if unknown"),
        table::list("new_replicas", "brokers that the plan chooses"),
        table::ERROR,
    ],
};

const NOTHING_MOVES: &str = "every partition already has the replicas in the plan, so nothing moves";

const EXISTING: &str = "Cannot execute because there is an existing partition assignment.  Use --additional to override this and \
                        create a new partition assignment in addition to the existing one. The --additional flag can also be used \
                        to change the throttle by resubmitting the current reassignment.";

#[derive(Debug)]
pub(crate) struct ExecutePlan {
    pub plan: Plan,
    /// Starts although other partitions are moving.
    pub is_additional: bool,
    pub may_change_replication_factor: bool,
    /// Bytes per second between brokers.
    pub throttle: Option<i64>,
    /// Bytes per second between the log directories of a broker.
    pub log_dirs_throttle: Option<i64>,
    /// How long to wait for moves between log directories to start.
    pub timeout: Duration,
    /// Starts nothing if a destination is cordoned or missing, or if a partition could lose its last copy.
    pub checks_first: bool,
}

const BEFORE_ROLLBACK: &str = "Current partition replica assignment";
const AFTER_ROLLBACK: &str = "Save this to use as the --reassignment-json-file option during rollback";

/// Finds the rollback plan in what one [`run`] has printed.
pub(crate) fn rollback_plan_in(output: &str) -> Option<&str> {
    let (_, rest) = output.split_once(BEFORE_ROLLBACK)?;
    let (plan, _) = rest.rsplit_once(AFTER_ROLLBACK)?;

    Some(plan)
}

/// Starts the moves. Like `--generate`, prints Kafka's text even on a terminal, because it contains a rollback plan.
#[boxed]
pub(crate) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, request: &ExecutePlan) -> CliResult {
    let plan = &request.plan;
    plan.check()?;

    let current = admin.list_partition_reassignments(None).await?;
    if !request.is_additional && !current.is_empty() {
        return Err(terse(EXISTING));
    }
    let known = live_brokers(admin).await?;
    check_brokers(plan.brokers(), &known)?;
    let now = current_replicas(admin, plan).await?;
    if request.checks_first {
        check_destinations(admin, plan, &now).await?;
        log_dirs::check(admin, plan).await?;
    }

    // A partition that is moving lists its old and its new replicas, but will keep only the new ones.
    let mut settled = now.clone();
    for (partition, running) in &current {
        settled.insert(partition.clone(), Placement::during(running).target);
    }
    let moves = moves_from(&settled, plan);
    harms::check_min_isr(admin, &moves, ui.consent()).await?;
    harms::check_racks(admin, &moves, ui.consent()).await?;

    let has_replicas = |(partition, replicas): &(TopicPartition, Vec<i32>)| now.get(partition) == Some(replicas);
    let is_in_place = plan.partitions.iter().all(has_replicas) && plan.log_dirs.is_empty();
    if !is_in_place {
        check_wait_limit(ui, session)?;
    }

    let dirs = replicas::log_dirs(admin, &known, &now).await;
    if !ui.wants_data() {
        writeln!(
            ui.out(),
            "{BEFORE_ROLLBACK}\n\n{}\n\n{AFTER_ROLLBACK}",
            plan_format::format(&now, &dirs)
        )?;
    }

    set_throttles(ui, admin, request, &current, &now).await?;
    let failed = start(admin, plan, request.may_change_replication_factor).await;
    let mut end = announce(ui, plan, &failed);
    if end.is_ok() && !plan.log_dirs.is_empty() {
        end = log_dirs::start(ui, admin, plan.replicas(), request.timeout).await;
    }

    if end.is_ok() && is_in_place && current.is_empty() {
        ui.note(NOTHING_MOVES)?;
    }

    if !ui.wants_data() {
        return end;
    }
    let mut sheet = Sheet::new(&EXECUTED);
    for (tp, new) in &plan.partitions {
        let replicas = now.get(tp).map(Vec::as_slice).unwrap_or_default();
        let mut row = assignment(tp, replicas, &dirs);
        row.extend([json!(new), json!(failed.get(tp).map(ApiError::text))]);
        sheet.push(row);
    }
    sheet.print_and_end(ui, end)
}

/// Makes the moves in phases, waits for their end, and restores the throttles.
#[boxed]
pub(crate) async fn run_in_phases(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    request: &ExecutePlan,
    time_limit: Option<Duration>,
) -> CliResult {
    let deadline = time_limit.and_then(|limit| Instant::now().checked_add(limit));
    let plan = &request.plan;
    plan.check()?;
    if !plan.log_dirs.is_empty() && request.log_dirs_throttle.is_some() {
        return Err(CliError::usage(
            "--wait cannot throttle moves between log directories; omit it, and use verify",
        ));
    }

    // A broker that only keeps its replicas may be down.
    let mut known = live_brokers(admin).await?;
    check_brokers(plan.log_dirs.keys().map(|(broker, _)| *broker), &known)?;
    known.extend(current_replicas(admin, plan).await?.into_values().flatten());
    check_brokers(plan.brokers(), &known)?;
    log_dirs::check(admin, plan).await?;

    let moves = survey::moves_to(admin, &plan.partitions.iter().cloned().collect()).await?;
    if !request.may_change_replication_factor
        && let Some(resized) = moves.iter().find(|m| m.from.len() != m.to.len())
    {
        let partition = resized.topic_partition();
        return Err(terse(format!(
            "the plan changes the replication factor of {partition} from {} to {}; its replicas are {}. 'move' does that \
             with --allow-replication-factor-change",
            resized.from.len(),
            resized.to.len(),
            joined(&resized.from, ",")
        )));
    }

    harms::check_min_isr(admin, &moves, ui.consent()).await?;
    harms::check_racks(admin, &moves, ui.consent()).await?;

    let planned = edits::planned(moves.iter().map(Move::edit));
    ui.announce(|ui| session.print_edits(ui, &planned))?;
    if moves.is_empty() && plan.log_dirs.is_empty() && survey::moving(admin).await?.is_empty() {
        ui.note(NOTHING_MOVES)?;
    }

    let mut options = Options::at(Pace {
        throttle: request.throttle,
        ..Pace::default()
    });
    options.expected = plan.partitions.iter().cloned().collect();
    options.time_limit = time_limit;
    moving::reach(ui, session, admin, moves, &options).await?;

    if plan.log_dirs.is_empty() {
        return Ok(());
    }
    log_dirs::reach(ui, session, admin, plan, request.timeout, deadline).await
}

pub(super) async fn live_brokers(admin: &Admin) -> CliResult<BTreeSet<i32>> {
    let nodes = admin.describe_cluster(DescribeClusterOptions::default()).await?.nodes;

    Ok(nodes.iter().map(|node| node.id).collect())
}

fn check_brokers(wanted: impl IntoIterator<Item = i32>, known: &BTreeSet<i32>) -> CliResult {
    match wanted.into_iter().find(|id| !known.contains(id)) {
        Some(unknown) => Err(command_failed(format!("Unknown broker id {unknown}"))),
        None => Ok(()),
    }
}

fn moves_from(now: &Assignment, plan: &Plan) -> Vec<Move> {
    plan.partitions
        .iter()
        .map(|(partition, replicas)| Move {
            topic: partition.topic.to_string(),
            partition: partition.partition,
            from: now[partition].clone(),
            to: replicas.clone(),
            size_bytes: 0,
        })
        .collect()
}

async fn check_destinations(admin: &Admin, plan: &Plan, now: &Assignment) -> CliResult {
    let moves = moves_from(now, plan);
    Cordons::read(admin).await?.check(&moves).map_err(ApiError::from)?;

    let endangered = control::endangered(admin, &plan.partitions.iter().cloned().collect()).await?;
    if endangered.is_empty() {
        return Ok(());
    }
    Err(control::refusal(&endangered).into())
}

/// The replicas that the plan's partitions have now. Fails if one of them does not exist.
pub(super) async fn current_replicas(admin: &Admin, plan: &Plan) -> CliResult<BTreeMap<TopicPartition, Vec<i32>>> {
    let topics: Vec<String> = plan.topics().into_iter().map(str::to_string).collect();
    let mut now = replicas::assignment(admin, &topics).await?;
    let planned: BTreeSet<&TopicPartition> = plan.partitions.iter().map(|(tp, _)| tp).collect();
    now.retain(|tp, _| planned.contains(tp));
    let missing: Vec<_> = planned.into_iter().filter(|tp| !now.contains_key(tp)).collect();
    let missing = hash_map_order(missing, |tp| *tp);
    if missing.is_empty() {
        return Ok(now);
    }
    let text = format!("Unable to find partition: {}", joined(missing, ", "));
    Err(ApiError::with_text(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, text).into())
}

async fn set_throttles(
    ui: &mut Ui,
    admin: &Admin,
    request: &ExecutePlan,
    current: &[(TopicPartition, PartitionReassignment)],
    now: &BTreeMap<TopicPartition, Vec<i32>>,
) -> CliResult {
    let plan = &request.plan;
    if request.throttle.is_none() && request.log_dirs_throttle.is_none() {
        return Ok(());
    }

    let text = "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.";
    ui.print_notice(text)?;

    if let Some(between_brokers) = request.throttle {
        let moves = throttles::moves(current, &plan.partitions, now);
        throttles::on_topics(&moves).apply_all(admin).await?;
        throttles::on_brokers(&moves, between_brokers).apply_all(admin).await?;
        ui.print_notice(&format!(
            "The inter-broker throttle limit was set to {between_brokers} B/s"
        ))?;
    }

    if let Some(between_dirs) = request.log_dirs_throttle {
        let brokers: BTreeSet<i32> = plan.log_dirs.keys().map(|(b, _)| *b).collect();
        throttles::on_dirs(&brokers, between_dirs).apply_all(admin).await?;
        ui.print_notice(&format!(
            "The replica-alter-dir throttle limit was set to {between_dirs} B/s"
        ))?;
    }
    Ok(())
}

pub(super) fn plural(n: usize) -> &'static str {
    if n == 1 { "" } else { "s" }
}

/// Why partitions cannot be moved.
pub(super) type Failures = BTreeMap<TopicPartition, ApiError>;

async fn start(admin: &Admin, plan: &Plan, allow_factor_change: bool) -> Failures {
    let targets: Vec<_> = plan
        .partitions
        .iter()
        .map(|(tp, r)| (tp.clone(), Some(r.clone())))
        .collect();
    alter(admin, &targets, allow_factor_change).await
}

/// Starts or cancels moves. As in Kafka, the failure of the whole request is that of each partition.
pub(super) async fn alter(
    admin: &Admin,
    targets: &[(TopicPartition, Option<Vec<i32>>)],
    allow_factor_change: bool,
) -> Failures {
    let changes = targets.iter().cloned().map(|(partition, replicas)| Reassign {
        partition,
        replicas,
        may_change_factor: allow_factor_change,
    });
    let done = kt_changes::plan::Plan::of(changes).apply(admin).await.into_iter();
    done.filter_map(|(change, result)| Some((change.partition, result.err()?)))
        .collect()
}

fn announce(ui: &mut Ui, plan: &Plan, failed: &Failures) -> CliResult {
    if !failed.is_empty() {
        let failed = lines(failed);
        return Err(terse(format!("Error reassigning partition(s):\n{failed}")));
    }
    if Older::FirstReassignmentWording.applies() {
        return ui.print_notice("Successfully started reassignment of partitions.");
    }

    let all: BTreeSet<&TopicPartition> = plan.partitions.iter().map(|(tp, _)| tp).collect();
    ui.print_notice(&format!(
        "Successfully started partition reassignment{} for {}",
        plural(all.len()),
        joined(all, ",")
    ))
}

/// `partition: message` for each failure.
pub(super) fn lines(failed: &Failures) -> String {
    joined(failed.iter().map(|(tp, e)| format!("{tp}: {}", e.text())), "\n")
}
