//! `--describe`: prints offsets and lag, members with their tasks, or state.

use std::collections::{BTreeMap, HashMap, HashSet};

use kt_changes::groups::internal_topics::consumed_topics;
use kt_client::admin::{GroupState, IsolationLevel, OffsetSpec, StreamsGroupDescription, StreamsGroupDetails, TaskIds};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use serde_json::{Value, json};

use super::print;
use crate::consumer_groups::lag::{Position, time_lags};
use crate::consumer_groups::skipped::Skipped;
use crate::consumer_groups::{
    DescribeGroups, Service, View, committed_offsets, first_error, future_failed, offsets_screen, print_error,
};

pub(crate) static OFFSETS: Shape = Shape {
    action: "--describe",
    columns: &[
        table::text("group", "id of the group"),
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("leader_epoch", "leader epoch of the committed offset"),
        table::number("current_offset", "committed offset"),
        table::number("log_end_offset", "end of the partition"),
        table::number("lag", "records that are not read yet"),
        table::duration("lag_ms", "how far behind the group is, in ms"),
        table::text("member_id", "member whose task reads the partition"),
    ],
};

pub(crate) static MEMBERS: Shape = Shape {
    action: "--describe --members",
    columns: &[
        table::text("group", "id of the group"),
        table::text("member_id", "member id"),
        table::text("client_id", "its client id"),
        table::text("host", "host of the member"),
        table::text("process_id", "application instance that it belongs to"),
        table::text("protocol", "streams or classic"),
        table::number("member_epoch", "member epoch"),
        table::number("target_assignment_epoch", "epoch of the target assignment"),
        table::list("active_tasks", "tasks it runs: 0_1 is partition 1 of subtopology 0"),
        table::list("standby_tasks", "tasks whose state it copies"),
        table::list("warmup_tasks", "tasks whose state it copies to take them over"),
        table::list("target_active_tasks", "tasks it will run"),
        table::list("target_standby_tasks", "tasks whose state it will copy"),
        table::list("target_warmup_tasks", "tasks it will prepare to take over"),
    ],
};

pub(crate) static STATES: Shape = Shape {
    action: "--describe --state",
    columns: &[
        table::text("group", "id of the group"),
        table::number("coordinator_id", "broker that coordinates the group"),
        table::text("coordinator", "its address"),
        table::text("state", "state of the group"),
        table::number("group_epoch", "epoch of the group"),
        table::number("target_assignment_epoch", "epoch of the target assignment"),
        table::number("topology_epoch", "epoch of the topology"),
        table::number("members", "number of members"),
        table::text("assignor", "what assigns the tasks; null before Kafka 4.4"),
    ],
};

/// A partition that the application reads (Kafka: `OffsetsInfo`).
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub tp: TopicPartition,
    pub offset: Option<i64>,
    pub leader_epoch: Option<i32>,
    pub log_end: i64,
    /// Counts from the start of the log if nothing is committed.
    pub lag: i64,
    member_id: Option<String>,
}

#[boxed]
pub(in crate::consumer_groups) async fn run(
    ui: &mut Ui,
    service: &Service,
    request: &DescribeGroups,
    names: &[String],
    skipped: &mut Skipped,
) -> CliResult {
    let mut sheet = Sheet::new(match request.view {
        View::Offsets => &OFFSETS,
        View::Members => &MEMBERS,
        View::State => &STATES,
    });

    // Kafka's script prints the groups before the one that fails.
    let items = service.admin.streams_group_details(names, false).await;
    let all: Vec<_> = if request.skips_failures {
        skipped.groups(items)?.into_iter().map(Ok).collect()
    } else {
        items.into_iter().map(|(_, described)| described).collect()
    };

    for described in all {
        let StreamsGroupDetails { group, assignor, .. } = described.map_err(|e| e.in_execution_exception())?;
        match request.view {
            View::Offsets => offsets(ui, service, &group, request, skipped, &mut sheet).await?,
            View::Members => members(ui, &group, request.is_verbose, &mut sheet)?,
            View::State => state(ui, &group, assignor.as_deref(), request.is_verbose, &mut sheet)?,
        }
    }

    match ui.format() {
        Format::Kafka => Ok(()),
        _ if request.view == View::Offsets => offsets_screen::print(ui, sheet, request.is_verbose),
        _ => sheet.print(ui),
    }
}

fn members(ui: &mut Ui, g: &StreamsGroupDescription, verbose: bool, sheet: &mut Sheet) -> CliResult {
    if ui.format() == Format::Kafka && !g.members.is_empty() {
        print::members(ui.out(), g, verbose)?;
    }
    for m in &g.members {
        sheet.push(vec![
            json!(g.group_id),
            json!(m.member_id),
            json!(m.client_id),
            json!(m.host),
            json!(m.process_id),
            json!(print::protocol(m)),
            json!(m.member_epoch),
            json!(g.target_assignment_epoch),
            task_ids(&m.tasks.active),
            task_ids(&m.tasks.standby),
            task_ids(&m.tasks.warmup),
            task_ids(&m.target_tasks.active),
            task_ids(&m.target_tasks.standby),
            task_ids(&m.target_tasks.warmup),
        ]);
    }
    Ok(())
}

/// Task ids as Kafka Streams writes them: `0_1`.
fn task_ids(tasks: &[TaskIds]) -> Value {
    let ids = |t: &TaskIds| -> Vec<String> {
        let id = |partition| format!("{}_{partition}", t.subtopology_id);
        t.partitions.iter().map(id).collect()
    };
    json!(tasks.iter().flat_map(ids).collect::<Vec<_>>())
}

fn state(
    ui: &mut Ui,
    g: &StreamsGroupDescription,
    assignor: Option<&str>,
    verbose: bool,
    sheet: &mut Sheet,
) -> CliResult {
    if ui.format() == Format::Kafka {
        match g.state {
            GroupState::Dead => print_error(ui, &format!("Streams group '{}' does not exist.", g.group_id))?,
            GroupState::Empty => print_error(ui, &format!("Streams group '{}' has no active members.", g.group_id))?,
            _ => {}
        }
        print::state(ui.out(), g, assignor.unwrap_or_default(), verbose)?;
    }
    sheet.push(vec![
        json!(g.group_id),
        json!(g.coordinator.id),
        json!(format!("{}:{}", g.coordinator.host, g.coordinator.port)),
        json!(g.state.name()),
        json!(g.group_epoch),
        json!(g.target_assignment_epoch),
        json!(g.topology_epoch),
        json!(g.members.len()),
        json!(assignor),
    ]);
    Ok(())
}

async fn offsets(
    ui: &mut Ui,
    service: &Service,
    g: &StreamsGroupDescription,
    request: &DescribeGroups,
    skipped: &mut Skipped,
    sheet: &mut Sheet,
) -> CliResult {
    let is_text = ui.format() == Format::Kafka;

    // Kafka's script prints nothing about a stopped application, whose lag is the most worth knowing.
    let is_kt = request.skips_failures;
    let with_committed = !is_text || (is_kt && g.members.is_empty());
    let mut rows = rows(service, g, assigned(g)?, with_committed, is_kt.then_some(skipped)).await?;
    rows.retain(|row| request.filter.allows(&row.tp.topic, Some(row.lag)));

    if is_text {
        if rows.is_empty() && (g.members.is_empty() || request.filter.is_narrowing()) {
            return Ok(());
        }
        let rows = hash_map_order(rows, |r| &r.tp);
        return Ok(print::offsets(ui.out(), g, &rows, request.is_verbose)?);
    }

    let position = |r: &Row| {
        r.offset.map(|offset| Position {
            tp: r.tp.clone(),
            offset,
            lag: r.lag,
        })
    };
    let lags = time_lags(&service.admin, rows.iter().filter_map(position)).await;
    for r in rows {
        let lag_ms = r.offset.and_then(|offset| lags.get(&(r.tp.clone(), offset)));
        sheet.push(vec![
            json!(g.group_id),
            json!(&*r.tp.topic),
            json!(r.tp.partition),
            json!(r.leader_epoch),
            json!(r.offset),
            json!(r.log_end),
            json!(r.lag),
            json!(lag_ms),
            json!(r.member_id),
        ]);
    }
    Ok(())
}

/// The partitions that active tasks read, with the members that run these tasks (Kafka: `getTopicPartitions`).
fn assigned(g: &StreamsGroupDescription) -> CliResult<BTreeMap<TopicPartition, Option<String>>> {
    let mut all = BTreeMap::new();
    for m in &g.members {
        for task in &m.tasks.active {
            let Some(subtopology) = g.subtopologies.iter().find(|s| s.id == task.subtopology_id) else {
                return Err(CliError::illegal_argument(format!(
                    "Subtopology {} not found in group description!",
                    task.subtopology_id
                )));
            };
            for topic in subtopology.source_topics.iter().chain(&subtopology.repartition_topics) {
                for partition in &task.partitions {
                    let tp = TopicPartition::new(topic.as_str(), *partition);
                    all.insert(tp, Some(m.member_id.clone()));
                }
            }
        }
    }
    Ok(all)
}

/// Looks up offsets, sorted by partition. `with_committed` adds partitions that no task reads, such as those of a stopped
/// application.
async fn rows(
    service: &Service,
    g: &StreamsGroupDescription,
    mut partitions: BTreeMap<TopicPartition, Option<String>>,
    with_committed: bool,
    skipped: Option<&mut Skipped>,
) -> CliResult<Vec<Row>> {
    let group = std::slice::from_ref(&g.group_id);
    let committed = committed_offsets(&service.admin, group).await;
    let mut committed = committed.map_err(|e| future_failed(&e))?;
    let topics = consumed_topics(g);
    let committed: HashMap<TopicPartition, _> = committed
        .remove(&g.group_id)
        .unwrap_or_default()
        .into_iter()
        .filter(|(tp, _)| topics.iter().any(|t| **t == *tp.topic))
        .filter_map(|(tp, offset)| Some((tp, offset?)))
        .collect();
    if with_committed {
        for tp in committed.keys() {
            partitions.entry(tp.clone()).or_default();
        }
    }
    if let Some(skipped) = skipped {
        let all: Vec<_> = partitions.keys().cloned().collect();
        let usable: HashSet<_> = skipped.with_leader(&service.admin, &all).await?.into_iter().collect();
        partitions.retain(|partition, _| usable.contains(partition));
    }

    let starts = log_offsets(service, partitions.keys(), OffsetSpec::Earliest).await?;
    let ends = log_offsets(service, partitions.keys(), OffsetSpec::Latest).await?;
    let row = |(tp, member_id): (TopicPartition, Option<String>)| {
        let (start, end) = (starts.get(&tp)?, *ends.get(&tp)?);
        let offset = committed.get(&tp);
        Some(Row {
            offset: offset.map(|o| o.offset),
            leader_epoch: offset.and_then(|o| o.leader_epoch),
            log_end: end,
            lag: end - offset.map_or(*start, |o| o.offset),
            tp,
            member_id,
        })
    };
    Ok(partitions.into_iter().filter_map(row).collect())
}

async fn log_offsets(
    service: &Service,
    partitions: impl Iterator<Item = &TopicPartition>,
    spec: OffsetSpec,
) -> CliResult<HashMap<TopicPartition, i64>> {
    let lookups: Vec<_> = partitions.map(|tp| (tp.clone(), spec)).collect();
    let items = service
        .admin
        .list_offsets(&lookups, IsolationLevel::ReadUncommitted)
        .await;
    if let Some(e) = first_error(&items) {
        return Err(e.in_execution_exception().into());
    }
    let offsets = items.into_iter().filter_map(|(tp, info)| Some((tp, info.ok()?.offset)));
    Ok(offsets.collect())
}
