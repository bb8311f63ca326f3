//! `kt topics create`
//!
//! Runs the creation of topics, and prints them.

use indexmap::IndexSet;
use kt_changes::plan::all_or_none::is_not_attempted;
use kt_changes::topics::CreateTopics;
use kt_changes::topics::changes::is_being_deleted;
use kt_client::ApiError;
use kt_client::admin::{Admin, CreatedTopic, Items, NewTopic, format_topic_id};
use kt_formats::boxed;
use kt_frame::args::configs::pairs;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::output::Older;
use serde_json::{Value, json};

use super::assignment::{self, Assignment};
use super::names::TopicNames;
use super::{Request, all_ok, error_cell};
use crate::front::attend;

pub(super) static COMMAND: Command = Command {
    name: "topics create",
    has_long_flag: true,
    about: "Create topics",
    examples: &[
        ("kt topics create returns -p 3", "Create a topic"),
        (
            "kt topics create audit retention.ms=7d --if-not-exists",
            "With a config, unless it exists",
        ),
    ],
    shapes: &[&CREATED],
    ignores: &["delete-config", "partition-size-limit-per-response", "topic-id"],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(mut_group("topics", |topics| topics.required(true)))]
#[command(mut_arg("words", |words| words.help("Names, and configs as KEY=VALUE")))]
struct Args {
    #[command(flatten)]
    topics: TopicNames,
    /// Number of partitions (default: the broker's num.partitions)
    #[arg(short, long, value_name = "N")]
    partitions: Option<i32>,
    /// Replicas of each partition (default: the broker's default.replication.factor)
    #[arg(short, long, value_name = "N")]
    replication_factor: Option<i32>,
    /// A config, such as retention.ms=7d or cleanup.policy=compact. Repeatable
    #[arg(short, long, value_name = "KEY=VALUE")]
    config: Vec<String>,
    /// Copy the partition count, replication factor and configs of this topic
    #[arg(long, value_name = "TOPIC", value_parser = kt_frame::args::names::parse)]
    like: Option<String>,
    /// Skip topics that already exist, and report how they differ
    #[arg(long)]
    if_not_exists: bool,
    /// Only validate, and preview what would change
    #[arg(long)]
    dry_run: bool,
    /// The brokers of each partition, such as 1:2,2:3
    #[arg(long, value_name = "BROKERS", value_parser = assignment::parse)]
    #[arg(conflicts_with_all = ["partitions", "replication_factor"])]
    replica_assignment: Option<Assignment>,
}

impl Verb for Args {
    type Request = Request;

    fn request(mut self, ui: &Ui) -> CliResult<Request> {
        let configs = [self.config, self.topics.take_configs()?].concat();
        let names = IndexSet::<String>::from_iter(self.topics.arguments());

        Ok(Request::Create(CreateTopics {
            names: names.into_iter().collect(),
            partitions: self.partitions,
            replication_factor: self.replication_factor,
            assignment: self.replica_assignment.unwrap_or_default(),
            configs: pairs::parse(ui, &configs)?,
            allows_existing: self.if_not_exists,
            template: self.like,
            compares_existing: true,
            is_dry_run: self.dry_run,
        }))
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        super::connect_and_run(ui, session, request).await
    }
}

pub(crate) static CREATED: Shape = Shape {
    action: "--create",
    columns: &[
        table::text("topic", "name of the topic"),
        table::text("topic_id", "id of the topic").headed("ID"),
        table::number("partition_count", "number of partitions").headed("PARTITIONS"),
        table::number("replication_factor", "replicas of each partition").headed("REPLICATION"),
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

#[boxed(?Send)]
pub(super) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, mut request: CreateTopics) -> CliResult {
    request.is_dry_run |= session.is_dry_run();

    if ui.format() == Format::Kafka && request.names.iter().any(|name| name.contains(['.', '_'])) {
        ui.print_notice(
            "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could \
             collide. To avoid issues it is best to use either, but not both.",
        )?;
    }

    let created = attend(ui, admin, async |front| {
        let plan = request.plan(admin, front).await?;
        Ok(request.execute(admin, &plan, front).await)
    })
    .await?;

    if ui.format() == Format::Kafka {
        let is_silent = Older::SilentCreation.applies() && !ui.prints_as_with_zookeeper();

        for (topic, _) in created.iter().filter(|(_, result)| result.is_ok() && !is_silent) {
            writeln!(ui.out(), "Created topic {}.", topic.name)?;
        }
        return conclude(created, &request);
    }

    let mut sheet = Sheet::new(&CREATED);
    for (topic, result) in &created {
        sheet.push_change(row(&topic.name, result), session.changes().receipt_of(topic));
    }
    sheet.print_and_end(ui, conclude(created, &request))
}

fn conclude(created: Items<NewTopic, CreatedTopic>, request: &CreateTopics) -> CliResult {
    let is_held_back = created
        .iter()
        .any(|(_, result)| result.as_ref().is_err_and(is_not_attempted));

    match all_ok(created) {
        Err(CliError::Request(e)) if is_held_back => {
            Err(ApiError::with_text(e.code, format!("{}\nno topic was created", e.text())).into())
        }
        // Kafka's script takes such a topic for one that exists.
        Err(CliError::Request(e)) if request.allows_existing && is_being_deleted(&e) => {
            Err(CliError::failed_with_exit_zero(format!(
                "{} It was not created. The deletion finishes only when all brokers with its replicas are up; \
                 run this command again then.",
                e.text()
            )))
        }
        end => end,
    }
}

fn row(name: &str, result: &Result<CreatedTopic, ApiError>) -> Vec<Value> {
    let topic = result.as_ref().ok();

    vec![
        json!(name),
        json!(topic.and_then(|topic| topic.topic_id).map(|id| format_topic_id(&id))),
        json!(topic.and_then(|topic| topic.partitions)),
        json!(topic.and_then(|topic| topic.replication_factor)),
        error_cell(result),
    ]
}
