//! `kt reassign-partitions throttle`
//!
//! Changes the throttle of running moves, and removes those that no move needs any more.

use indexmap::IndexSet;
use kt_changes::plan::Gate;
use kt_changes::reassign::{control, throttles};
use kt_client::admin::{Admin, DescribeClusterOptions};
use kt_formats::{TopicPartition, boxed};
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::count;
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;

use super::args::connect;
use super::execute::plural;
use super::moving::{parse_rate, size};
use super::plan_format::{Plan, joined};

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions throttle",
    about: "Change the throttle of the running moves",
    examples: &[(
        "kt reassign-partitions throttle RATE",
        "Speed up or slow down a reassignment",
    )],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    /// The bytes per second that each broker may send and receive, such as 50MB.
    #[arg(value_name = "RATE", value_parser = parse_rate)]
    rate: i64,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
}

struct Request {
    rate: i64,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        Ok(Request {
            rate: self.rate,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        session.changes().continue_earlier_change();

        let access = session.begin_change(ui, request.is_dry_run);
        let admin = connect(ui, session, access).await?;

        change(ui, session, &admin, request.rate).await
    }
}

pub(crate) async fn change(ui: &mut Ui, session: &Session, admin: &Admin, rate: i64) -> CliResult {
    // The throttle ends with its move. An undo from the journal would bring the previous one back for good.
    let admin = if session.is_dry_run() {
        admin.clone()
    } else {
        Gate::bypass(admin)
    };

    match control::throttle(&admin, rate).await? {
        0 => Err(CliError::failed(
            "no partition is moving between brokers, so there is nothing to throttle",
        )),
        moves => ui.print_notice(&format!(
            "Throttled {} to {}/s per broker.",
            count(moves, "running move"),
            size(rate)
        )),
    }
}

/// Whose rates are removed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Brokers {
    /// A file does not name the brokers that its partitions come from.
    All,
    OfPlan,
}

/// Kafka: `clearAllThrottles`. The partitions in `still_moving` keep theirs.
#[boxed]
pub(super) async fn clear(
    ui: &mut Ui,
    admin: &Admin,
    plan: &Plan,
    brokers: Brokers,
    still_moving: &[TopicPartition],
) -> CliResult {
    if still_moving.is_empty() {
        clear_brokers(ui, admin, plan, brokers).await?;
    } else {
        ui.print_err(&format!(
            "any throttles stay for {}",
            count(still_moving.len(), "running move")
        ))?;
    }

    let mut topics = plan.topics();
    topics.retain(|topic| still_moving.iter().all(|partition| *partition.topic != **topic));
    if topics.is_empty() && !still_moving.is_empty() {
        return Ok(());
    }

    let (s, names) = (plural(topics.len()), joined(&topics, ","));
    ui.print_notice(&format!("Clearing topic-level throttles on topic{s} {names}"))?;
    throttles::off_topics(topics).apply_all(admin).await?;
    Ok(())
}

async fn clear_brokers(ui: &mut Ui, admin: &Admin, plan: &Plan, brokers: Brokers) -> CliResult {
    let nodes = admin.describe_cluster(DescribeClusterOptions::default()).await?.nodes;
    let mut ids: IndexSet<i32> = nodes.iter().map(|n| n.id).collect();

    if brokers == Brokers::OfPlan {
        let involved = plan.brokers();
        ids.retain(|id| involved.contains(id));
    }

    // Kafka's tool also tries the brokers that are down, times out, and so never gets to the topics.
    if !ui.dialect().has_safeguards() || admin.uses_controllers() {
        ids.extend(plan.partitions.iter().flat_map(|(_, r)| r.iter().copied()));
    }

    let ids = hash_map_order(ids.into_iter().collect(), |id: &i32| id);
    let (s, names) = (plural(ids.len()), joined(&ids, ","));
    ui.print_notice(&format!("Clearing broker-level throttles on broker{s} {names}"))?;
    throttles::off_brokers(&ids).apply_all(admin).await?;
    Ok(())
}
