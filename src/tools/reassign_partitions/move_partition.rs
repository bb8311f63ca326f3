//! `kt reassign-partitions move`

use kt_formats::TopicPartition;
use kt_frame::args::names;
use kt_frame::cluster::{ServerArgs, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliError, CliResult, Ui};

use super::args::{Waiting, connect};
use super::execute::{self, DEFAULT_TIMEOUT, ExecutePlan};
use super::moving::parse_rate;
use super::plan_format::Plan;

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions move",
    about: "Move one partition, and wait until it has arrived",
    examples: &[(
        "kt reassign-partitions move orders -p 0 --replicas BROKER",
        "Give partition 0 these replicas",
    )],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(mut_arg("wait", ServerArgs::allow_bare_wait))]
struct Args {
    /// The topic, or TOPIC:PARTITION.
    #[arg(value_name = "TOPIC", value_parser = names::parse, required_unless_present = "of_topic")]
    topic: Option<String>,
    /// The same as TOPIC.
    #[arg(long = "topic", alias = "topics", value_name = "TOPIC", hide = true)]
    #[arg(value_parser = names::parse, conflicts_with = "topic")]
    of_topic: Option<String>,
    /// The partition.
    #[arg(short, long, value_name = "N")]
    partition: Option<i32>,
    /// All its brokers after the move, comma-separated. The first is the preferred leader.
    #[arg(long, alias = "to", value_name = "IDS", value_delimiter = ',', required = true)]
    replicas: Vec<i32>,
    /// Accept more or fewer replicas than it has.
    #[arg(long)]
    allow_replication_factor_change: bool,
    /// The bytes per second for the copy, such as 50MB.
    #[arg(long, value_name = "RATE", value_parser = parse_rate)]
    throttle: Option<i64>,
    #[command(flatten)]
    waiting: Waiting,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
}

struct Request {
    execute: ExecutePlan,
    waiting: Waiting,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

fn partition_of(word: &str, number: Option<i32>) -> CliResult<TopicPartition> {
    match (word.split_once(':'), number) {
        (None, Some(number)) => Ok(TopicPartition::new(word, number)),
        (Some((topic, number)), None) => match number.parse() {
            Ok(number) => Ok(TopicPartition::new(topic, number)),
            Err(_) => Err(CliError::usage(format!(
                "'{number}' is not the number of one partition"
            ))),
        },
        (None, None) => Err(CliError::usage("--partition is missing")),
        (Some(_), Some(_)) => Err(CliError::usage("TOPIC:PARTITION cannot be used with --partition")),
    }
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        let partition = partition_of(&self.topic.or(self.of_topic).unwrap_or_default(), self.partition)?;
        let execute = ExecutePlan {
            plan: Plan {
                partitions: vec![(partition, self.replicas)],
                ..Plan::default()
            },
            is_additional: true,
            may_change_replication_factor: self.allow_replication_factor_change,
            throttle: self.throttle,
            log_dirs_throttle: None,
            timeout: DEFAULT_TIMEOUT,
            checks_first: true,
        };

        Ok(Request {
            execute,
            waiting: self.waiting,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let access = session.begin_change(ui, request.is_dry_run);
        let admin = connect(ui, session, access).await?;

        execute::run_in_phases(ui, session, &admin, &request.execute, request.waiting.wait_timeout).await
    }
}
