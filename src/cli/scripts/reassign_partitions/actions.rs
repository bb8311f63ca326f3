//! The actions `--generate` and `--list`, and what all actions need.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::generate::{Broker, place_replicas};
use super::options::{Action, opt};
use super::plan::{self, Plan, ReplicaKey, joined};
use super::{cancel, execute, operation_failed, verify};
use crate::shared::json_layouts::{Partitions, Reassignment, TopicsToMove};
use crate::shared::{moving, plan_file};
use crate::ui::Format;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Opt, Parsed, Ui};
use kt_client::admin::{Admin, DescribeClusterOptions};
use kt_formats::TopicPartition;
use kt_java::hash::hash_map_order;
use kt_ops::plan::replicas;

pub(super) static REASSIGNMENTS: Shape = Shape {
    action: "--list",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::list("replicas", "all replicas during the move"),
        table::list("adding", "replicas that are being added"),
        table::list("removing", "replicas that are being removed"),
        moving::BYTES_LEFT,
        moving::PERCENT,
    ],
};

pub(super) static GENERATED: Shape = Shape {
    action: "--generate",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::list("replicas", "brokers that have a replica"),
        table::list("log_dirs", "log directories of these replicas, any if unknown"),
        table::list("new_replicas", "proposed brokers"),
    ],
};

pub async fn run(ui: &mut Ui, opts: &Parsed, action: Action, admin: &Admin) -> CliResult {
    match action {
        Action::List => list(ui, admin).await,
        Action::Generate => generate(ui, opts, admin).await,
        Action::Execute => execute::run(ui, opts, admin).await,
        Action::Verify => {
            let plan = read_plan(ui, opts)?;
            verify::run(ui, &plan, opts.has(opt::PRESERVE_THROTTLES), admin).await
        }
        Action::Cancel => cancel::run(ui, opts, admin).await,
    }
}

fn read_file<Layout: DeserializeOwned>(ui: &Ui, opts: &Parsed, option: &Opt) -> CliResult<String> {
    let path = opts.value(option)?.unwrap_or_default();
    plan_file::read_json::<Layout>(ui.rules(), path, |e| CliError::exception("java.io.IOException", e))
}

pub(super) fn read_plan(ui: &Ui, opts: &Parsed) -> CliResult<Plan> {
    let text = read_file::<Partitions<Reassignment>>(ui, opts, opt::REASSIGNMENT_JSON_FILE)?;
    Plan::parse(&text)
}

async fn list(ui: &mut Ui, admin: &Admin) -> CliResult {
    let mut current = admin.list_partition_reassignments(None).await?;
    current.sort_by(|a, b| a.0.cmp(&b.0));
    let copied = moving::copied(ui, admin, &current).await?;
    if ui.format() != Format::Kafka {
        let rows = current
            .iter()
            .map(|(tp, r)| kt_ops::rows::reassignment(tp, r, copied.get(tp)));
        return Sheet::of(&REASSIGNMENTS, rows).print(ui);
    }
    if current.is_empty() {
        writeln!(ui.out(), "No partition reassignments found.")?;
        return Ok(());
    }
    writeln!(ui.out(), "Current partition reassignments:")?;
    for (tp, r) in &current {
        let part = |name: &str, ids: &[i32]| match ids {
            [] => String::new(),
            _ => format!(" {name}: {}.", joined(ids, ",")),
        };
        let (adding, removing) = (
            part("adding", &r.adding_replicas),
            part("removing", &r.removing_replicas),
        );
        writeln!(
            ui.out(),
            "{tp}: replicas: {}.{adding}{removing}",
            joined(&r.replicas, ",")
        )?;
    }
    Ok(())
}

/// The first columns of a row: a partition, its replicas and their log directories.
pub(super) fn assignment(tp: &TopicPartition, replicas: &[i32], dirs: &BTreeMap<ReplicaKey, String>) -> Vec<Value> {
    let dir = |broker: &i32| dirs.get(&(*broker, tp.clone())).map_or(plan::ANY, String::as_str);
    let dirs: Vec<&str> = replicas.iter().map(dir).collect();
    vec![json!(&*tp.topic), json!(tp.partition), json!(replicas), json!(dirs)]
}

/// Proposes a plan. Prints Kafka's text even on a terminal, because it contains the plan as a file for `--execute`.
async fn generate(ui: &mut Ui, opts: &Parsed, admin: &Admin) -> CliResult {
    let text = read_file::<TopicsToMove>(ui, opts, opt::TOPICS_TO_MOVE_JSON_FILE)?;
    let brokers: BTreeSet<i32> = plan::parse_brokers(opts.value(opt::BROKER_LIST)?.unwrap_or_default())?
        .into_iter()
        .collect();
    let topics = plan::parse_topics(&text)?;
    let current = replicas::assignment(admin, &topics).await?;
    let with_racks = !opts.has(opt::DISABLE_RACK_AWARE);
    let nodes = admin.describe_cluster(DescribeClusterOptions::default()).await?.nodes;
    let live = nodes.iter().map(|n| n.id).collect();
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
        plan::format(&current, &dirs)
    )?;
    let proposal = plan::format(&proposed, &BTreeMap::new());
    writeln!(ui.out(), "Proposed partition reassignment configuration\n{proposal}")?;
    Ok(())
}
