//! `kt topics describe`
//!
//! Prints topics with their configurations, and partitions with their leader and replicas.

use std::io::{self, Write};

use kt_changes::rows;
use kt_changes::topics::description::{ByTopic, Topic, visible_reassignments};
use kt_changes::topics::{Selection, details};
use kt_client::ApiError;
use kt_client::admin::{
    Admin, ConfigResource, DescribeClusterOptions, DescribeConfigsOptions, NodeInfo, PartitionReassignment,
    ResourceType, TopicDescription, TopicPartitionInfo, format_topic_id,
};
use kt_common::visible::Visible;
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Column, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::{hash_map_order, hash_map_order_with_capacity};
use kt_java::lang::parse_int;
use kt_java::output::Older;
use serde_json::Value;
use uuid::Uuid;

use super::Request;
use super::names::TopicNames;
use crate::front::Terminal;

pub(super) static COMMAND: Command = Command {
    name: "topics describe",
    has_long_flag: true,
    about: "Show topics with their configs and partitions",
    examples: &[
        ("kt topics describe orders", "Show the partitions of a topic"),
        (
            "kt topics describe --under-replicated-partitions",
            "Find replicas that lag",
        ),
    ],
    shapes: &[&PARTITIONS, &OVERRIDES],
    ignores: &["delete-config", "dry-run"],
    flags_of_kafka_form: &["--kafka-order"],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("state").multiple(true)))]
struct Args {
    #[command(flatten)]
    topics: TopicNames,
    /// Only unhealthy partitions, with replicas that are out of sync
    #[arg(long, group = "state")]
    under_replicated_partitions: bool,
    /// Only offline partitions, without a live leader
    #[arg(long, group = "state")]
    unavailable_partitions: bool,
    /// Only partitions with fewer in-sync replicas than min.insync.replicas
    #[arg(long, group = "state")]
    under_min_isr_partitions: bool,
    /// Only partitions with exactly min.insync.replicas in sync
    #[arg(long, group = "state")]
    at_min_isr_partitions: bool,
    /// Only topics with configs of their own, without their partitions
    #[arg(long, conflicts_with = "state")]
    topics_with_overrides: bool,
    /// Skip Kafka's internal topics
    #[arg(long)]
    exclude_internal: bool,
    /// Ignore missing topics: skip those that do not exist
    #[arg(long)]
    if_exists: bool,
    /// Describe the topic with this id
    #[arg(long, value_name = "ID", allow_hyphen_values = true, value_parser = parse_topic_id)]
    topic_id: Option<Uuid>,
    /// The most partitions in one response of a broker
    #[arg(long, value_name = "N", hide = true, default_value_t = PARTITIONS_PER_RESPONSE)]
    partition_size_limit_per_response: i32,
    #[arg(long, hide = true)]
    kafka_order: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        if self.topic_id.is_some_and(|id| !id.is_nil()) && !self.topics.arguments().is_empty() {
            ui.warn("warning: with --topic-id, the names of topics have no effect")?;
        }

        Ok(Request::Describe(DescribeTopics {
            selection: Selection {
                topics: self.topics.to_describe()?,
                excludes_internal: self.exclude_internal,
                allows_missing: self.if_exists,
            },
            topic_id: self.topic_id,
            view: View {
                under_replicated: self.under_replicated_partitions,
                unavailable: self.unavailable_partitions,
                under_min_isr: self.under_min_isr_partitions,
                at_min_isr: self.at_min_isr_partitions,
                with_overrides: self.topics_with_overrides,
                caps_min_isr: true,
            },
            partitions_per_response: self.partition_size_limit_per_response,
            has_kafkas_order: self.kafka_order && ui.format() == Format::Kafka,
        }))
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        super::connect_and_run(ui, session, request).await
    }
}

fn parse_topic_id(text: &str) -> Result<Uuid, &'static str> {
    kt_java::lang::parse_uuid(text).map_err(|_| "the id of a topic has 22 characters, as 'kt topics describe' shows it")
}

/// The default of `--partition-size-limit-per-response`.
pub(crate) const PARTITIONS_PER_RESPONSE: i32 = 2000;

const NAME: Column = table::text("topic", "name of the topic").above();
const ID: Column = table::text("topic_id", "id of the topic").headed("ID").above();
const PARTITION_COUNT: Column = table::number("partition_count", "number of partitions")
    .headed("PARTITIONS")
    .above();
const REPLICATION_FACTOR: Column = table::number("replication_factor", "replicas of each partition")
    .headed("REPLICATION")
    .above();
const CONFIGS: Column = table::object("configs", "configurations that differ from the defaults").above();

pub(crate) static PARTITIONS: Shape = Shape {
    action: "--describe",
    columns: &[
        NAME,
        ID,
        PARTITION_COUNT,
        REPLICATION_FACTOR,
        CONFIGS,
        table::number("partition", "number of the partition"),
        table::number("leader", "id of the leader, null if there is none"),
        table::list("replicas", "ids of the brokers with a replica"),
        table::list("isr", "those that are in sync"),
        table::list(
            "elr",
            "eligible leader replicas, null if the broker does not report them",
        ),
        table::list("last_known_elr", "last known eligible leader replicas"),
        table::list("adding_replicas", "replicas that a reassignment adds").headed("ADDING"),
        table::list("removing_replicas", "replicas that it removes").headed("REMOVING"),
        table::number(
            "start_offset",
            "its first offset; this and the next fields are null if an option selects partitions by state",
        ),
        table::number(
            "end_offset",
            "the offset after its last record, null if it cannot be read",
        ),
        table::number("topic_records", "end offsets minus start offsets in the whole topic")
            .headed("RECORDS")
            .above(),
        table::time(
            "topic_last_write_ms",
            "largest timestamp of the topic's records, null if it is empty or that is unknown",
        )
        .headed("LAST-WRITE")
        .above(),
        table::list("groups", "groups with an offset or an assignment in the topic").above(),
        table::boolean("has_all_groups", "false if that list may be incomplete"),
    ],
};

pub(crate) static OVERRIDES: Shape = Shape {
    action: "--describe --topics-with-overrides",
    columns: &[NAME, ID, PARTITION_COUNT, REPLICATION_FACTOR, CONFIGS],
};

pub(crate) struct DescribeTopics {
    pub selection: Selection,
    /// Takes the place of the selection's names.
    pub topic_id: Option<Uuid>,
    pub view: View,
    pub partitions_per_response: i32,
    /// Whether the topics are in the order of Kafka's `HashMap`, and not sorted.
    pub has_kafkas_order: bool,
}

/// Selects what to show of a topic and its partitions (Kafka: `DescribeOptions`).
#[derive(Clone, Debug, Default)]
pub(crate) struct View {
    pub under_replicated: bool,
    pub unavailable: bool,
    pub under_min_isr: bool,
    pub at_min_isr: bool,
    pub with_overrides: bool,
    /// Brokers never require more in-sync replicas than a partition has. The script of Kafka 4.4 ignores that
    /// (KAFKA-21377).
    pub caps_min_isr: bool,
}

impl View {
    /// Says that none of the topics or partitions is in the selected state.
    fn no_match(&self) -> String {
        if self.with_overrides {
            return "No topic has overrides.".to_owned();
        }

        let states = [
            (self.under_replicated, "under-replicated"),
            (self.unavailable, "unavailable"),
            (self.under_min_isr, "below its min.insync.replicas"),
            (self.at_min_isr, "at its min.insync.replicas"),
        ];
        let selected = states.into_iter().filter(|(is_selected, _)| *is_selected);
        let names: Vec<_> = selected.map(|(_, state)| state).collect();

        format!("No partition is {}.", names.join(" or "))
    }

    /// Whether to show topics and all of their partitions, because no option selects partitions by state.
    fn shows_topics(&self) -> bool {
        !(self.under_replicated || self.unavailable || self.under_min_isr || self.at_min_isr)
    }
}

#[boxed]
pub(super) async fn run(ui: &mut Ui, admin: &Admin, request: DescribeTopics) -> CliResult {
    let (descriptions, early_reassignments) = match request.topic_id.filter(|id| !id.is_nil()) {
        Some(id) => (describe_by_id(ui, admin, id, &request.selection).await?, None),
        None => describe_by_name(ui, admin, &request).await?,
    };

    let view = request.view;
    let resources: Vec<ConfigResource> = descriptions
        .iter()
        .map(|t| ConfigResource::new(ResourceType::Topic, &t.name))
        .collect();
    let reassignments = async {
        match early_reassignments {
            Some(listed) => listed,
            None => visible_reassignments(admin, &descriptions).await,
        }
    };
    let (configs, live_brokers, reassignments) = tokio::join!(
        admin.describe_configs(&resources, DescribeConfigsOptions::default()),
        live_brokers(admin, view.unavailable),
        reassignments,
    );
    let live_brokers = live_brokers?;
    let mut reassignments = match reassignments.map_err(|e| e.in_execution_exception().in_runtime_exception())? {
        Visible::All(reassignments) => reassignments,
        Visible::Part(reassignments, reason) => {
            ui.note(&format!("note: {reason}"))?;
            reassignments
        }
    };

    let if_empty = if descriptions.is_empty() {
        "There is no topic to describe.".to_owned()
    } else {
        view.no_match()
    };

    let mut rows = Vec::new();
    for (description, (_, configs)) in descriptions.into_iter().zip(configs) {
        let configs = configs.map_err(|e| {
            ui.worded(
                e.clone(),
                e.about(format!("DescribeConfigs on topic {}", description.name)),
            )
        });
        let topic = Topic {
            configs: hash_map_order(configs?, |c| c.name.as_str()),
            reassignments: reassignments.remove(&description.name).unwrap_or_default(),
            description,
        };

        let partitions = shown_partitions(&topic, &view, &live_brokers)?;
        match ui.format() {
            Format::Kafka => print_topic(ui.out(), &topic, &view, &partitions)?,
            _ => add_rows(&mut rows, &topic, &view, &partitions),
        }
    }

    if ui.format() == Format::Kafka {
        return Ok(());
    }

    let mut sheet = if view.with_overrides {
        Sheet::of(&OVERRIDES, rows)
    } else {
        // A search for unhealthy partitions must not wait for the brokers that have made them so.
        if view.shows_topics() {
            details::add_to_partitions(admin, &mut rows).await;
        }
        sheet_of_partitions(ui, rows)
    };

    sheet.say_if_empty(if_empty);
    sheet.print(ui)
}

/// The fields that a row lacks are null.
fn sheet_of_partitions(ui: &Ui, rows: Vec<Value>) -> Sheet {
    let is_table = ui.format() == Format::Table;
    let mut sheet = Sheet::new(&PARTITIONS);

    for mut row in rows {
        let may_lack_groups = row["has_all_groups"] == false;
        if is_table
            && may_lack_groups
            && let Some(groups) = row["groups"].as_array_mut()
        {
            groups.push("(the list may be incomplete)".into());
        }

        sheet.push(
            PARTITIONS
                .columns
                .iter()
                .map(|column| row[column.name].take())
                .collect(),
        );
    }

    if is_table {
        sheet.remove_column("has_all_groups");
    }
    sheet
}

async fn describe_by_id(
    ui: &mut Ui,
    admin: &Admin,
    id: Uuid,
    selection: &Selection,
) -> CliResult<Vec<TopicDescription>> {
    let known = admin.list_topics(!selection.excludes_internal).await?;

    if known.iter().any(|topic| topic.topic_id == id) {
        let described = admin.describe_topics_by_id(&[id], false).await;
        return Ok(described
            .into_iter()
            .map(|(_, topic)| topic)
            .collect::<Result<_, _>>()?);
    }

    let id = format_topic_id(&id);
    if !selection.allows_missing {
        let ending = ui.worded(" as expected", "");
        return Err(CliError::illegal_argument(format!(
            "TopicId '{id}' does not exist{ending}"
        )));
    }

    ui.note(&format!("no topic that you are authorized to describe has the id {id}"))?;
    Ok(Vec::new())
}

type Reassignments = Result<Visible<ByTopic>, ApiError>;

/// Also lists the reassignments, if the partitions are known early enough for that to share the round trip.
async fn describe_by_name(
    ui: &mut Ui,
    admin: &Admin,
    request: &DescribeTopics,
) -> CliResult<(Vec<TopicDescription>, Option<Reassignments>)> {
    let mut terminal = Terminal::new(ui);
    let names = request.selection.existing(admin, &mut terminal).await;
    let names = terminal.finish(admin, names).await?;

    let reassignments = async {
        let known = admin.known_topics(&names).await?.into_iter();
        let topics: Vec<_> = known.map(|(_, topic)| topic.ok()).collect::<Option<_>>()?;

        Some(visible_reassignments(admin, &topics).await)
    };
    let (described, reassignments) = tokio::join!(
        admin.describe_topics_limited(&names, false, request.partitions_per_response),
        reassignments
    );

    let described = described.into_iter().map(|(_, topic)| topic);
    let mut topics: Vec<TopicDescription> = described.collect::<Result<_, _>>()?;
    if request.has_kafkas_order {
        topics = hash_map_order_with_capacity(topics.len(), topics, |topic| topic.name.as_str());
    }
    Ok((topics, reassignments))
}

async fn live_brokers(admin: &Admin, needed: bool) -> CliResult<Vec<i32>> {
    if !needed {
        return Ok(Vec::new());
    }
    let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
    Ok(cluster.nodes.iter().map(|n| n.id).collect())
}

fn is_topic_shown(topic: &Topic, view: &View) -> bool {
    view.shows_topics() && (!view.with_overrides || topic.overrides().next().is_some())
}

fn min_isr(topic: &Topic) -> CliResult<usize> {
    let config = topic.configs.iter().find(|config| config.name == "min.insync.replicas");
    let value = config.and_then(|config| config.value.as_deref()).unwrap_or("null");
    let number = parse_int(value).map_err(|e| CliError::exception("java.lang.NumberFormatException", e))?;

    Ok(usize::try_from(number).unwrap_or(0))
}

fn shown_partitions<'a>(topic: &'a Topic, view: &View, live_brokers: &[i32]) -> CliResult<Vec<&'a TopicPartitionInfo>> {
    if view.with_overrides {
        return Ok(Vec::new());
    }

    let mut partitions = Vec::from_iter(&topic.description.partitions);
    if view.shows_topics() {
        return Ok(partitions);
    }

    let min_isr = if view.under_min_isr || view.at_min_isr {
        min_isr(topic)?
    } else {
        0
    };
    partitions.retain(|partition| {
        let in_sync = partition.isr.len();
        let leader = partition.leader.as_ref();
        let has_live_leader = leader.is_some_and(|leader| live_brokers.contains(&leader.id));
        let min_isr = if view.caps_min_isr {
            min_isr.min(topic.replication_factor(partition))
        } else {
            min_isr
        };

        (view.under_replicated && topic.replication_factor(partition) > in_sync)
            || (view.unavailable && !has_live_leader)
            || (view.under_min_isr && (leader.is_none() || in_sync < min_isr))
            || (view.at_min_isr && in_sync == min_isr)
    });
    Ok(partitions)
}

fn print_topic(out: &mut dyn Write, topic: &Topic, view: &View, partitions: &[&TopicPartitionInfo]) -> CliResult {
    let t = &topic.description;
    if is_topic_shown(topic, view) {
        write!(out, "Topic: {}", t.name)?;
        if !t.topic_id.is_nil() && !Older::NoTopicId.applies() {
            write!(out, "\tTopicId: {}", format_topic_id(&t.topic_id))?;
        }
        let factor = t.partitions.first().map_or(0, |first| topic.replication_factor(first));
        let configs: Vec<String> = topic
            .overrides()
            .map(|c| format!("{}={}", c.name, c.value.as_deref().unwrap_or("null")))
            .collect();
        writeln!(
            out,
            "\tPartitionCount: {}\tReplicationFactor: {factor}\tConfigs: {}",
            t.partitions.len(),
            configs.join(",")
        )?;
    }

    for p in partitions {
        print_partition(out, &t.name, p, topic.reassignments.get(&p.partition))?;
    }
    Ok(())
}

fn print_partition(
    out: &mut dyn Write,
    topic: &str,
    p: &TopicPartitionInfo,
    reassignment: Option<&PartitionReassignment>,
) -> io::Result<()> {
    let leader = p.leader.as_ref().map_or("none".to_string(), |n| n.id.to_string());
    write!(
        out,
        "\tTopic: {topic}\tPartition: {}\tLeader: {leader}\tReplicas: {}\tIsr: {}",
        p.partition,
        node_ids(&p.replicas),
        node_ids(&p.isr)
    )?;
    if let Some(r) = reassignment {
        let (adding, removing) = (joined(&r.adding_replicas), joined(&r.removing_replicas));
        write!(out, "\tAdding Replicas: {adding}\tRemoving Replicas: {removing}")?;
    }
    if Older::NoEligibleLeaders.applies() {
        return writeln!(out);
    }

    let eligible = |nodes: &Option<Vec<NodeInfo>>| nodes.as_deref().map_or("N/A".to_string(), node_ids);
    writeln!(
        out,
        "\tElr: {}\tLastKnownElr: {}",
        eligible(&p.elr),
        eligible(&p.last_known_elr)
    )
}

fn node_ids(nodes: &[NodeInfo]) -> String {
    joined(&nodes.iter().map(|n| n.id).collect::<Vec<_>>())
}

fn joined(ids: &[i32]) -> String {
    ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",")
}

fn add_rows(all: &mut Vec<Value>, topic: &Topic, view: &View, partitions: &[&TopicPartitionInfo]) {
    if view.with_overrides && is_topic_shown(topic, view) {
        all.push(rows::topic(topic));
    }

    for partition in partitions {
        all.push(rows::partition(topic, partition));
    }
}
