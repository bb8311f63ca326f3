//! `kt reassign-partitions plan`

use std::collections::BTreeSet;
use std::num::NonZeroUsize;

use clap::{ArgGroup, ValueEnum};
use kt_changes::reassign::mover::Pace;
use kt_changes::reassign::objective::Objective;
use kt_changes::reassign::planner::Goal;
use kt_changes::reassign::planner::direct::Replacement;
use kt_changes::topics::TopicFilter;
use kt_frame::args::kind::OptionKind;
use kt_frame::cluster::{Access, ServerArgs, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::{CliError, CliResult, Ui};

use super::args::{ADVANCED, Waiting, parse_broker_ids};
use super::moving::parse_rate;
use super::plan_moves::{self, Execution, PlanMoves};

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions plan",
    is_listed_alone: true,
    about: "Drain, add, replace or balance brokers with few moves\n\n\
            With --execute and --wait without a value, it moves in phases, waits for the end, and restores the throttles.",
    examples: &[
        (
            "kt reassign-partitions plan --balance size",
            "Show how the bytes could be balanced",
        ),
        (
            "kt reassign-partitions plan --drain BROKER --throttle 50MB --execute --wait",
            "Empty a broker",
        ),
        (
            "kt reassign-partitions plan --add BROKER --snapshot FILE -o json",
            "Plan without the cluster",
        ),
    ],
    shapes: &[&plan_moves::MOVES],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(mut_arg("wait", ServerArgs::allow_bare_wait))]
#[command(group = ArgGroup::new("task")
    .args(["drain", "add", "replace", "demote", "replication_factor", "balance", "save_snapshot"])
    .multiple(true)
    .required(true))]
struct Args {
    /// Move all replicas off these brokers, comma-separated. They may be down.
    #[arg(long, value_name = "IDS", group = "goal", value_parser = parse_broker_ids)]
    drain: Option<BTreeSet<i32>>,
    /// Give these brokers their share of bytes, replicas and leaders.
    #[arg(long, value_name = "IDS", group = "goal", value_parser = parse_broker_ids)]
    add: Option<BTreeSet<i32>>,
    /// Move all replicas of one broker, which may be down, to another.
    #[arg(long, value_name = "OLD:NEW", group = "goal", value_parser = parse_replacement)]
    replace: Option<Replacement>,
    /// Move only the leaders off these brokers.
    #[arg(long, value_name = "IDS", group = "goal", value_parser = parse_broker_ids)]
    demote: Option<BTreeSet<i32>>,
    /// Give every partition this many replicas. Only topics that --topics names may lose any.
    #[arg(long, value_name = "N", group = "goal")]
    replication_factor: Option<usize>,
    /// Even out the brokers.
    #[arg(long, value_name = "WHAT", group = "goal", ignore_case = true)]
    balance: Option<Balance>,
    /// Only these topics. --add and --balance then balance them by themselves.
    #[arg(long, value_name = "REGEX")]
    topics: Option<String>,
    /// Give these brokers no new replicas.
    #[arg(long, value_name = "IDS", requires = "goal", conflicts_with = "demote", value_parser = parse_broker_ids)]
    exclude_brokers: Option<BTreeSet<i32>>,
    /// Execute the plan. Without --wait, all moves start at once.
    #[arg(long, requires = "goal")]
    execute: bool,
    #[command(flatten)]
    waiting: Waiting,
    /// Only show the plan, also with --execute.
    #[arg(long)]
    dry_run: bool,
    /// The bytes per second that each broker may send and receive, such as 50MB.
    #[arg(long, value_name = "RATE", value_parser = parse_rate)]
    throttle: Option<i64>,
    /// How many partitions a broker sends or receives at once (20).
    #[arg(long, value_name = "N", help_heading = ADVANCED)]
    phase_size: Option<NonZeroUsize>,
    /// Ignore racks.
    #[arg(long, help_heading = ADVANCED)]
    disable_rack_aware: bool,
    /// Plan from this file, without a cluster.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["execute", "save_snapshot"], help_heading = ADVANCED)]
    snapshot: Option<String>,
    /// Write the cluster's brokers and partitions to this file.
    #[arg(long, value_name = "FILE", help_heading = ADVANCED, add = OptionKind::Output)]
    save_snapshot: Option<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("give the ids of two brokers, the old and the new one, such as 3:4")]
struct NotAReplacement;

fn parse_replacement(text: &str) -> Result<Replacement, NotAReplacement> {
    let (old, new) = text.split_once([':', '=']).ok_or(NotAReplacement)?;

    match (old.trim().parse(), new.trim().parse()) {
        (Ok(old), Ok(new)) if old != new => Ok(Replacement { old, new }),
        _ => Err(NotAReplacement),
    }
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Balance {
    Count,
    Size,
    Leaders,
}

impl From<Balance> for Goal {
    fn from(balance: Balance) -> Self {
        match balance {
            Balance::Count => Self::BalanceCount,
            Balance::Size => Self::BalanceSize,
            Balance::Leaders => Self::BalanceLeaders,
        }
    }
}

struct Request {
    plan: PlanMoves,
    snapshot: Option<String>,
    executes: bool,
    waiting: Waiting,
    is_dry_run: bool,
    /// Whether the throttle or the size of phases was given.
    has_pace: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let goals = [
            self.drain.map(Goal::Drain),
            self.add.map(Goal::Add),
            self.replication_factor.map(Goal::ReplicationFactor),
            self.balance.map(Goal::from),
        ];
        let goal = goals.into_iter().flatten().next().map(Objective::Search);
        let goal = goal
            .or(self.replace.map(Objective::Replace))
            .or(self.demote.map(Objective::Demote));

        let has_pace = self.throttle.is_some() || self.phase_size.is_some();
        if goal.is_none() && (has_pace || self.topics.is_some() || self.disable_rack_aware) {
            ui.warn("warning: the options for a plan have no effect on a snapshot, which has the whole cluster")?;
        }

        let topics = self.topics.as_deref().map(TopicFilter::include).transpose();
        let plan = PlanMoves {
            goal,
            excluded: self.exclude_brokers.unwrap_or_default(),
            time_limit: self.waiting.wait_timeout,
            topics: topics.map_err(CliError::usage)?,
            is_rack_aware: !self.disable_rack_aware,
            save_snapshot: self.save_snapshot,
            pace: Pace {
                throttle: self.throttle,
                phase_size: self.phase_size.map_or(Pace::default().phase_size, usize::from),
            },
        };

        Ok(Request {
            plan,
            snapshot: self.snapshot,
            executes: self.execute,
            waiting: self.waiting,
            is_dry_run: self.dry_run,
            has_pace,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let execution = request.execution(request.waiting.is_requested(session))?;

        if let Some(path) = &request.snapshot {
            let snapshot = plan_moves::read_snapshot(path)?;
            return plan_moves::propose(ui, snapshot, &request.plan);
        }

        let admin = session
            .admin(ui, Access::change_if(request.executes && !request.is_dry_run))
            .await?;
        plan_moves::run(ui, session, &admin, &request.plan, execution, request.is_dry_run).await
    }
}

impl Request {
    fn execution(&self, waits: bool) -> CliResult<Execution> {
        if self.waiting.wait_timeout.is_some() && !self.executes {
            return Err(CliError::usage("--wait-timeout needs --execute"));
        }
        if waits && !self.executes {
            return Err(CliError::usage("--wait needs a value, except with --execute"));
        }
        if self.executes && self.has_pace && !waits {
            return Err(CliError::usage(
                "add --wait: without it, there are no phases, and a throttle would never be removed",
            ));
        }

        let needs_elections = self.plan.goal.as_ref().is_some_and(Objective::is_about_leaders);

        Ok(if !self.executes {
            Execution::None
        } else if waits || needs_elections {
            Execution::InPhases
        } else {
            Execution::AtOnce
        })
    }
}
