//! `kt reassign-partitions generate`
//!
//! Proposes a plan that moves topics to some brokers, as Kafka does: at random, wherever the replicas are now.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::reassign::cordons::Cordons;
use kt_changes::reassign::replicas;
use kt_client::admin::{Admin, DescribeClusterOptions};
use kt_formats::{TopicPartition, boxed};
use kt_frame::args::json_layouts::TopicsToMove;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use kt_java::hash::hash_map_order;
use serde_json::{Value, json};

use super::args::{connect, parse_broker_ids, read_json};
use super::operation_failed;
use super::placement::{Broker, place_replicas};
use super::plan_format::{self, ReplicaKey, parse_topics};

pub(super) static COMMAND: Command = Command {
    name: "reassign-partitions generate",
    has_long_flag: true,
    about: "Propose a plan that moves topics to some brokers, as Kafka does\n\n\
            It ignores where the replicas are now. 'kt reassign-partitions plan' moves less data.",
    examples: &[(
        "kt reassign-partitions generate --topics-to-move-json-file FILE --broker-list 2,3",
        "Print the current assignment and a new one",
    )],
    shapes: &[&GENERATED],
    ignores: &["dry-run"],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    /// The topics: {"topics": [{"topic": "orders"}], "version": 1}.
    #[arg(long, value_name = "FILE")]
    topics_to_move_json_file: String,
    /// The brokers to move to, comma-separated.
    #[arg(long, value_name = "IDS", value_parser = parse_broker_ids)]
    broker_list: BTreeSet<i32>,
    /// Ignore racks.
    #[arg(long)]
    disable_rack_aware: bool,
}

impl Verb for Args {
    type Request = GeneratePlan;

    fn request(self, _: &Ui) -> CliResult<GeneratePlan> {
        let text = read_json::<TopicsToMove>(&self.topics_to_move_json_file)?;

        Ok(GeneratePlan {
            topics: parse_topics(&text)?,
            brokers: self.broker_list,
            is_rack_aware: !self.disable_rack_aware,
            skips_cordoned: true,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: GeneratePlan) -> CliResult {
        let admin = connect(ui, session, Access::Read).await?;

        run(ui, &admin, &request).await
    }
}

pub(crate) static GENERATED: Shape = Shape {
    action: "--generate",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::list("replicas", "brokers that have a replica"),
        table::list("log_dirs", "log directories of these replicas, any if unknown"),
        table::list("new_replicas", "proposed brokers"),
    ],
};

#[derive(Debug)]
pub(crate) struct GeneratePlan {
    pub topics: Vec<String>,
    pub brokers: BTreeSet<i32>,
    pub is_rack_aware: bool,
    pub skips_cordoned: bool,
}

/// The first columns of a row: a partition, its replicas and their log directories.
pub(super) fn assignment(tp: &TopicPartition, replicas: &[i32], dirs: &BTreeMap<ReplicaKey, String>) -> Vec<Value> {
    let dir = |broker: &i32| {
        dirs.get(&(*broker, tp.clone()))
            .map_or(plan_format::ANY, String::as_str)
    };
    let dirs: Vec<&str> = replicas.iter().map(dir).collect();
    vec![json!(&*tp.topic), json!(tp.partition), json!(replicas), json!(dirs)]
}

/// Proposes a plan. Prints Kafka's text even on a terminal, because it contains the plan as a file for `--execute`.
#[boxed]
pub(crate) async fn run(ui: &mut Ui, admin: &Admin, request: &GeneratePlan) -> CliResult {
    let mut brokers = request.brokers.clone();
    let with_racks = request.is_rack_aware;
    let current = replicas::assignment(admin, &request.topics).await?;

    let nodes = admin.describe_cluster(DescribeClusterOptions::default()).await?.nodes;
    let live: BTreeSet<i32> = nodes.iter().map(|n| n.id).collect();
    for id in brokers.difference(&live) {
        ui.note(&format!(
            "warning: broker {id} is down or does not exist, so the plan does not use it"
        ))?;
    }

    if request.skips_cordoned {
        for id in Cordons::read(admin).await?.brokers.intersection(&request.brokers) {
            ui.print_err(&format!(
                "warning: broker {id} is cordoned, so the plan does not use it"
            ))?;
            brokers.remove(id);
        }
    }

    let targets: Vec<Broker> = nodes
        .into_iter()
        .filter(|n| brokers.contains(&n.id))
        .map(|n| Broker {
            id: n.id,
            rack: n.rack.filter(|_| with_racks),
        })
        .collect();
    let without = targets.iter().filter(|b| b.rack.is_none()).count();
    if with_racks && without != 0 && without != targets.len() {
        return Err(operation_failed(
            "Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment \
             without rack information.",
        ));
    }

    let mut by_topic: BTreeMap<&str, Vec<&TopicPartition>> = BTreeMap::new();
    for tp in current.keys() {
        by_topic.entry(&tp.topic).or_default().push(tp);
    }
    let mut proposed = BTreeMap::new();
    // If the partitions of a topic differ in their number of replicas, the first in Kafka's map decides.
    let in_map_order = hash_map_order(current.iter().collect(), |(tp, _)| *tp);
    let factors: BTreeMap<&str, usize> = in_map_order.iter().rev().map(|(tp, r)| (&*tp.topic, r.len())).collect();
    for (topic, partitions) in &by_topic {
        let factor = factors[topic];
        let placed = place_replicas(&targets, partitions.len(), factor, &mut rand::rng())?;
        proposed.extend(partitions.iter().zip(placed).map(|(tp, r)| ((*tp).clone(), r)));
    }

    let dirs = replicas::log_dirs(admin, &live, &current).await;
    if ui.wants_data() {
        let mut sheet = Sheet::new(&GENERATED);
        for (tp, replicas) in &current {
            let mut row = assignment(tp, replicas, &dirs);
            row.push(json!(proposed.get(tp)));
            sheet.push(row);
        }
        return sheet.print(ui);
    }

    writeln!(
        ui.out(),
        "Current partition replica assignment\n{}\n",
        plan_format::format(&current, &dirs)
    )?;
    let proposal = plan_format::format(&proposed, &BTreeMap::new());
    writeln!(ui.out(), "Proposed partition reassignment configuration\n{proposal}")?;
    Ok(())
}
