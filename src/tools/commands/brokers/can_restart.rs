//! `kt brokers can-restart`

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use clap::ArgGroup;
use kt_client::admin::Admin;
use kt_client::wording::list;
use kt_formats::check::Truth;
use kt_formats::{Backoff, TopicPartition};
use kt_frame::args::names::matching as names;
use kt_frame::cluster::{Access, Session, connect_deadline};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::changes;
use kt_frame::ui::edits;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_health::restart::{self, Assessment, Obstacle, Outage};
use serde_json::{Value, json};

use super::ids::{BrokerArgs, IDS};

pub(super) static COMMAND: Command = Command {
    name: "brokers can-restart",
    is_listed_alone: true,
    about: "Check that brokers can stop without an outage\n\n\
            Controllers can be checked too. Several nodes are checked as if they stopped together.",
    examples: &[(
        "kt brokers can-restart 1 || echo not safe",
        "Exit with 1 if stopping broker 1 would cause an outage",
    )],
    shapes: &[&OBSTACLES],
    exit_codes: [
        "It is safe to restart the nodes.",
        "It is not safe, that is not known, or the command line is invalid.",
    ],
    ..Command::of::<Args>()
};

const WAIT_HELP: &str = "Wait up to this long until the restart is safe and the other replicas are in sync, e.g. 10m. \
                         By default, kt checks once";

#[derive(clap::Args)]
#[command(group = ArgGroup::new(IDS).required(true).multiple(true))]
#[command(mut_arg("wait", |wait| wait.help(WAIT_HELP)))]
struct Args {
    #[command(flatten)]
    brokers: BrokerArgs,
    #[command(flatten)]
    ignored: IgnoredArgs,
}

#[derive(clap::Args)]
pub(super) struct IgnoredArgs {
    /// Accept an outage of the topics whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    ignore_topics: Option<String>,
    /// Accept an outage of the controller quorum, as in a cluster with one controller.
    #[arg(long)]
    ignore_quorum: bool,
    /// Do not wait for the replicas on other brokers, as long as min.insync.replicas is met.
    #[arg(long)]
    allow_under_replicated: bool,
}

impl IgnoredArgs {
    pub fn read(&self) -> CliResult<restart::Ignored> {
        Ok(restart::Ignored {
            topics: names("ignore-topics", self.ignore_topics.as_deref())?,
            quorum: self.ignore_quorum,
            under_replication: self.allow_under_replicated,
        })
    }

    /// The options again, for a command line.
    pub fn words(&self) -> Vec<String> {
        let mut words: Vec<String> = self
            .ignore_topics
            .iter()
            .map(|topics| format!("--ignore-topics={topics}"))
            .collect();
        if self.ignore_quorum {
            words.push("--ignore-quorum".to_owned());
        }
        if self.allow_under_replicated {
            words.push("--allow-under-replicated".to_owned());
        }
        words
    }
}

struct Request {
    stopping: BTreeSet<i32>,
    ignored: restart::Ignored,
    /// How long to wait until the restart is safe.
    limit: Duration,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let limit = connect_deadline::given(&ui.common)?.unwrap_or_default();

        // A single check answers only whether there would be an outage. Who waits is in a rolling restart.
        let mut ignored = self.ignored.read()?;
        ignored.under_replication |= limit.is_zero();

        Ok(Request {
            stopping: self.brokers.into_ids(),
            ignored,
            limit,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        check(ui, session, request).await
    }
}

static OBSTACLES: Shape = Shape {
    action: "",
    columns: &[
        table::text(
            "outage",
            "offline, below-min-isr, quorum, or with --wait under-replicated; unknown for what could not be checked",
        ),
        table::text("topic", "the topic, null for the controller quorum"),
        table::number("partition", "the partition, null if the topic is null"),
        table::list("remaining", "the replicas or controllers that would stay in sync"),
        table::number("needed", "min.insync.replicas, or the majority of the controllers"),
        table::text("advice", "what would make the restart safe, or why that is not known").below_if_narrow(),
    ],
};

/// Each check reads the metadata of the whole cluster.
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

async fn check(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
    let Request {
        stopping,
        ignored,
        limit,
    } = request;

    let started = Instant::now();
    let admin = session.admin(ui, Access::Read).await?;
    admin.cluster().await?;
    let admin = admin.with_timeout(changes::DETAILS_TIMEOUT);

    let time_left = limit.saturating_sub(started.elapsed());
    let assessment = await_safety(ui, &admin, &stopping, &ignored, time_left).await?;
    conclude(ui, &stopping, assessment)
}

/// Returns the first assessment that is safe, or the last one.
pub(super) async fn await_safety(
    ui: &mut Ui,
    admin: &Admin,
    stopping: &BTreeSet<i32>,
    ignored: &restart::Ignored,
    limit: Duration,
) -> CliResult<Assessment> {
    let started = Instant::now();
    let mut backoff = Backoff::new(Duration::from_millis(200), LONGEST_PAUSE);
    let mut reported = String::new();
    loop {
        let outcome = restart::assess(admin, stopping, ignored).await;
        let time_left = limit.saturating_sub(started.elapsed());

        let reason = match outcome {
            Ok(assessment) => match assessment.is_safe() {
                Truth::No if !time_left.is_zero() => describe(&assessment.obstacles[0]),
                Truth::Unknown(why) if !time_left.is_zero() => why,
                _ => return Ok(assessment),
            },
            Err(restart::Error::Request(e)) if e.is_retriable() && !time_left.is_zero() => {
                kt_client::wording::obstacle(&e)
            }
            Err(restart::Error::Request(e)) => return Err(e.into()),
            Err(other) => return Err(CliError::failed(other.to_string())),
        };

        if reason != reported {
            ui.print_err(&format!("not safe yet: {reason}"))?;
            reported = reason;
        }
        tokio::time::sleep(backoff.take_jittered().min(time_left)).await;
    }
}

pub(super) fn describe(obstacle: &Obstacle) -> String {
    match &obstacle.outage {
        Outage::Offline(partition) => format!("{partition} would go offline; {obstacle}"),
        Outage::BelowMinIsr(partition) => format!("{partition} would go below min.insync.replicas; {obstacle}"),
        Outage::UnderReplicated(partition) => format!("{partition} lacks a replica already; {obstacle}"),
        Outage::Quorum => format!("the controller quorum would be lost; {obstacle}"),
    }
}

fn row(obstacle: &Obstacle) -> Value {
    let (outage, partition): (_, Option<&TopicPartition>) = match &obstacle.outage {
        Outage::Offline(partition) => ("offline", Some(partition)),
        Outage::BelowMinIsr(partition) => ("below-min-isr", Some(partition)),
        Outage::UnderReplicated(partition) => ("under-replicated", Some(partition)),
        Outage::Quorum => ("quorum", None),
    };

    json!({
        "outage": outage,
        "topic": partition.map(|partition| &*partition.topic),
        "partition": partition.map(|partition| partition.partition),
        "remaining": obstacle.remaining,
        "needed": obstacle.needed,
        "advice": obstacle.to_string(),
    })
}

fn conclude(ui: &mut Ui, stopping: &BTreeSet<i32>, assessment: Assessment) -> CliResult {
    let ids: Vec<_> = stopping.iter().collect();
    let nodes = list("node", &ids);
    let verdict = assessment.is_safe();

    let mut rows: Vec<_> = assessment.obstacles.iter().map(row).collect();
    if ui.wants_data() {
        // An empty list must mean that the restart is safe.
        for why in &assessment.unknown {
            rows.push(json!({"outage": "unknown", "topic": null, "partition": null, "remaining": null, "needed": null, "advice": why}));
        }
    }
    if ui.wants_data() || !rows.is_empty() {
        ui.announce(|ui| Sheet::of(&OBSTACLES, rows).print(ui))?;
    }

    let mut reasons: Vec<_> = assessment.unknown.into_iter().collect();
    match verdict {
        Truth::Yes if ui.wants_data() => Ok(()),
        Truth::Yes => Ok(writeln!(ui.out(), "it is safe to restart {nodes}")?),
        Truth::No => {
            reasons.insert(0, describe(&assessment.obstacles[0]));
            edits::fail_with(reasons, &format!("it is not safe to restart {nodes}"))
        }
        Truth::Unknown(_) => edits::fail_with(reasons, &format!("it is not known whether {nodes} can restart")),
    }
}
