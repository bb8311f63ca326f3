//! `kt reassign-partitions verify`
//!
//! `--verify`: reports the progress of a plan.

use std::collections::{BTreeMap, HashMap};

use kt_changes::reassign::survey::Copied;
use kt_client::ApiError;
use kt_client::admin::{Admin, PartitionReassignment, TopicDescription};
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use kt_java::output::Older;
use serde_json::{Value, json};

use super::args::{PlanFile, connect};
use super::plan_format::{Plan, ReplicaKey, joined};
use super::{moving, throttle};

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions verify",
    has_long_flag: true,
    about: "Show the status and progress of a plan, and remove the throttles once it is complete",
    examples: &[(
        "kt reassign-partitions verify --reassignment-json-file FILE",
        "Show which partitions have arrived",
    )],
    shapes: &[&VERIFIED],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    #[command(flatten)]
    plan: PlanFile,
    /// Do not remove the throttles.
    #[arg(long)]
    preserve_throttles: bool,
    /// Show which throttles would be removed, and change nothing.
    #[arg(long)]
    dry_run: bool,
}

struct Request {
    verify: VerifyPlan,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        let verify = VerifyPlan {
            plan: self.plan.read()?,
            preserves_throttles: self.preserve_throttles,
        };

        Ok(Request {
            verify,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        session.changes().continue_earlier_change();

        // Removing the throttles is the only change that this verb makes.
        let access = if request.verify.preserves_throttles {
            Access::Read
        } else {
            session.begin_change(ui, request.is_dry_run)
        };
        let admin = connect(ui, session, access).await?;

        run(ui, session, &admin, &request.verify).await
    }
}

pub(crate) static VERIFIED: Shape = Shape {
    action: "--verify",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::text(
            "state",
            "completed, in_progress, or inactive if nothing moves it to its target; for log directories also elsewhere, \
             missing or offline",
        ),
        table::list("replicas", "brokers that have a replica"),
        table::list("target_replicas", "brokers that the plan chooses").headed("TARGET"),
        table::number(
            "broker",
            "broker whose replica moves between log directories, null for the other rows",
        ),
        table::text("log_dir", "log directory of that replica"),
        table::text("target_log_dir", "log directory that the plan chooses"),
        moving::BYTES_LEFT,
        moving::PERCENT,
    ],
};

#[derive(Debug)]
pub(crate) struct VerifyPlan {
    pub plan: Plan,
    pub preserves_throttles: bool,
}

/// Kafka: `PartitionReassignmentState`.
struct State {
    current: Vec<i32>,
    target: Vec<i32>,
    done: bool,
}

/// Kafka: `LogDirMoveState`.
#[derive(Debug)]
pub enum DirState {
    /// The broker has the replica in none of its directories.
    MissingReplica,
    MissingDir,
    Active {
        current: String,
        target: String,
        future: String,
    },
    Cancelled {
        current: String,
        target: String,
    },
    Completed,
}

/// Reports the state of each partition, then of each replica whose directory the plan sets. Removes throttles if no
/// reassignment or directory move is in progress.
#[boxed]
pub(crate) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, request: &VerifyPlan) -> CliResult {
    let plan = &request.plan;
    let current = admin.list_partition_reassignments(None).await?;
    let ongoing = !current.is_empty();
    let states = partition_states(admin, plan, &current).await?;
    let planned = Vec::from_iter(current.into_iter().filter(|(tp, _)| states.contains_key(tp)));
    let copied = moving::copied(ui, admin, &planned).await?;
    let as_text = ui.format() == Format::Kafka;
    if as_text {
        print_states(ui, &states)?;
    }
    let dirs = dir_states(admin, plan).await?;
    if as_text {
        let lines: Vec<String> = dirs.iter().map(|((broker, tp), s)| dir_line(*broker, tp, s)).collect();

        // Without directories, Kafka prints an empty line.
        if !lines.is_empty() || !ui.prints_as_with_zookeeper() {
            writeln!(ui.out(), "{}", lines.join("\n"))?;
        }
    } else {
        sheet(plan, &states, &dirs, &copied).print(ui)?;
    }
    let moving = dirs.values().any(|s| matches!(s, DirState::Active { .. }));
    if ongoing || moving || request.preserves_throttles {
        return Ok(());
    }

    // Those releases did not list the throttles.
    if as_text && Older::FirstReassignmentWording.applies() && !session.is_dry_run() {
        ui.mute();
        let cleared = throttle::clear(ui, admin, plan, throttle::Brokers::All, &[]).await;
        ui.unmute();
        return cleared;
    }
    throttle::clear(ui, admin, plan, throttle::Brokers::All, &[]).await
}

fn print_states(ui: &mut Ui, states: &BTreeMap<TopicPartition, State>) -> CliResult {
    let is_first_wording = Older::FirstReassignmentWording.applies();
    let completed = if is_first_wording {
        "completed successfully"
    } else if Older::ReassignmentIsComplete.applies() {
        "is complete."
    } else {
        "is completed."
    };

    let space = if is_first_wording { " " } else { "" };
    writeln!(ui.out(), "Status of partition reassignment:{space}")?;

    for (tp, s) in states {
        let line = match (s.done, s.current == s.target) {
            (false, _) if is_first_wording => format!("Reassignment of partition {tp} is still in progress"),
            (false, _) => format!("Reassignment of partition {tp} is still in progress."),
            (true, true) => format!("Reassignment of partition {tp} {completed}"),
            (true, false) if is_first_wording => format!("Reassignment of partition {tp} failed"),
            (true, false) => format!(
                "There is no active reassignment of partition {tp}, but replica set is {} rather than {}.",
                joined(&s.current, ","),
                joined(&s.target, ",")
            ),
        };
        writeln!(ui.out(), "{line}")?;
    }
    Ok(())
}

/// A row for each partition, then one for each replica whose log directory the plan sets.
fn sheet(
    plan: &Plan,
    states: &BTreeMap<TopicPartition, State>,
    dirs: &BTreeMap<ReplicaKey, DirState>,
    copied: &HashMap<TopicPartition, Copied>,
) -> Sheet {
    let mut sheet = Sheet::new(&VERIFIED);
    let null = Value::Null;
    for (tp, s) in states {
        let state = match (s.done, s.current == s.target) {
            (false, _) => "in_progress",
            (true, true) => "completed",
            (true, false) => "inactive",
        };
        let replicas = [json!(s.current), json!(s.target)];
        let dirs = [null.clone(), null.clone(), null.clone()];
        let start = [json!(&*tp.topic), json!(tp.partition), json!(state)];
        sheet.push(
            start
                .into_iter()
                .chain(replicas)
                .chain(dirs)
                .chain(moving::cells(copied.get(tp)))
                .collect(),
        );
    }
    for (key @ (broker, tp), s) in dirs {
        let target = plan.log_dirs.get(key);
        let (state, current) = match s {
            DirState::MissingReplica => ("missing", None),
            DirState::MissingDir => ("offline", None),
            DirState::Active { current, future, .. } if Some(future) == target => ("in_progress", Some(current)),
            DirState::Active { current, .. } => ("elsewhere", Some(current)),
            DirState::Cancelled { current, .. } => ("inactive", Some(current)),
            DirState::Completed => ("completed", target),
        };
        let replicas = [null.clone(), null.clone()];
        let dirs = [json!(broker), json!(current), json!(target)];
        let start = [json!(&*tp.topic), json!(tp.partition), json!(state)];
        sheet.push(
            start
                .into_iter()
                .chain(replicas)
                .chain(dirs)
                .chain(moving::cells(None))
                .collect(),
        );
    }
    sheet
}

async fn partition_states(
    admin: &Admin,
    plan: &Plan,
    current: &[(TopicPartition, PartitionReassignment)],
) -> CliResult<BTreeMap<TopicPartition, State>> {
    let current: BTreeMap<_, _> = current.iter().cloned().collect();
    let inactive = plan.partitions.iter().filter(|(tp, _)| !current.contains_key(tp));
    let mut topics: Vec<String> = inactive.map(|(tp, _)| tp.topic.to_string()).collect();
    topics.sort();
    topics.dedup();
    let described: BTreeMap<String, Result<TopicDescription, ApiError>> =
        admin.describe_topics(&topics, false).await.into_iter().collect();
    let mut states = BTreeMap::new();
    for (tp, target) in &plan.partitions {
        let state = match current.get(tp) {
            Some(r) => State {
                current: r.replicas.clone(),
                target: target.clone(),
                done: false,
            },
            None => State {
                current: replicas_now(&described, tp)?,
                target: target.clone(),
                done: true,
            },
        };
        states.insert(tp.clone(), state);
    }
    Ok(states)
}

/// The partition's current replicas. Empty if the partition does not exist.
fn replicas_now(
    described: &BTreeMap<String, Result<TopicDescription, ApiError>>,
    tp: &TopicPartition,
) -> CliResult<Vec<i32>> {
    match described.get(&*tp.topic) {
        Some(Ok(t)) => {
            let is_it = |partition: i32| partition == tp.partition;
            let in_place = usize::try_from(tp.partition).ok().and_then(|at| t.partitions.get(at));
            let found = in_place
                .filter(|p| is_it(p.partition))
                .or_else(|| t.partitions.iter().find(|p| is_it(p.partition)));
            Ok(found
                .map(|p| p.replicas.iter().map(|n| n.id).collect())
                .unwrap_or_default())
        }
        Some(Err(e)) if e.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Err(e.clone().into()),
        _ => Ok(Vec::new()),
    }
}

/// Kafka: `findLogDirMoveStates`.
pub async fn dir_states(admin: &Admin, plan: &Plan) -> CliResult<BTreeMap<ReplicaKey, DirState>> {
    let replicas: Vec<_> = plan.replicas().into_iter().map(|(r, _)| r).collect();
    let mut states = BTreeMap::new();
    for (r, info) in admin.describe_replica_log_dirs(&replicas).await {
        let info = info?;
        let key = (r.broker_id, r.partition);
        let target = plan.log_dirs.get(&key).cloned().unwrap_or_default();
        let state = match (info.current_log_dir, info.future_log_dir) {
            (None, None) => DirState::MissingReplica,
            (None, Some(_)) => DirState::MissingDir,
            (Some(current), Some(future)) => DirState::Active {
                current,
                target,
                future,
            },
            (Some(current), None) if current == target => DirState::Completed,
            (Some(current), None) => DirState::Cancelled { current, target },
        };
        states.insert(key, state);
    }
    Ok(states)
}

pub(super) fn dir_line(broker: i32, tp: &TopicPartition, state: &DirState) -> String {
    match state {
        DirState::MissingDir => format!(
            "Partition {tp} is not found in any live log dir on broker {broker}. There is likely an offline log directory on the broker."
        ),
        DirState::MissingReplica => {
            format!("Partition {tp} cannot be found in any live log directory on broker {broker}.")
        }
        DirState::Active { target, future, .. } if target == future => {
            format!("Reassignment of replica {tp}-{broker} is still in progress.")
        }
        DirState::Active { target, future, .. } => {
            format!("Partition {tp} on broker {broker} is being moved to log dir {future} instead of {target}.")
        }
        DirState::Cancelled { current, target } => {
            format!("Partition {tp} on broker {broker} is not being moved from log dir {current} to {target}.")
        }
        DirState::Completed => format!("Reassignment of replica {tp}-{broker} completed successfully."),
    }
}
