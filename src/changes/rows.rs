//! Builds the JSON objects that `-o json` prints and the web console serves. docs/output.md explains their fields.

use kt_client::admin::{AclBinding, NodeInfo, PartitionReassignment, TopicPartitionInfo, format_topic_id};
use kt_formats::TopicPartition;
use serde_json::{Map, Value, json};

use crate::journal::{Recorded, RunningMoves};
use crate::plan::{Outcome, State, wording};
use crate::reassign::planner::Move;
use crate::reassign::survey::Copied;
use crate::topics::description::Topic;

pub fn topic(topic: &Topic) -> Value {
    let description = &topic.description;
    let configs: Map<_, _> = topic
        .overrides()
        .map(|entry| (entry.name.clone(), entry.value.clone().into()))
        .collect();
    json!({
        "topic": description.name,
        "topic_id": format_topic_id(&description.topic_id),
        "partition_count": description.partitions.len(),
        "replication_factor": description.partitions.first().map_or(0, |first| topic.replication_factor(first)),
        "configs": configs,
    })
}

/// The row of a partition, which also has the fields of its topic.
pub fn partition(of: &Topic, partition: &TopicPartitionInfo) -> Value {
    let ids = |nodes: &[NodeInfo]| nodes.iter().map(|node| node.id).collect::<Vec<_>>();
    let moving = of.reassignments.get(&partition.partition);

    let mut row = topic(of);
    row["partition"] = json!(partition.partition);
    row["leader"] = json!(partition.leader.as_ref().map(|node| node.id));
    row["replicas"] = json!(ids(&partition.replicas));
    row["isr"] = json!(ids(&partition.isr));
    row["elr"] = json!(partition.elr.as_deref().map(ids));
    row["last_known_elr"] = json!(partition.last_known_elr.as_deref().map(ids));
    row["adding_replicas"] = json!(moving.map(|reassignment| &reassignment.adding_replicas));
    row["removing_replicas"] = json!(moving.map(|reassignment| &reassignment.removing_replicas));
    row
}

pub fn outcome(Outcome { edit, error }: &Outcome) -> Value {
    json!({
        "action": wording::action(edit).0,
        "kind": edit.thing.kind(),
        "name": edit.thing.owner(),
        "key": edit.thing.key(),
        "before": value(&edit.before),
        "after": value(&edit.after),
        "error": error.as_ref().map(|e| e.text()),
    })
}

fn value(state: &State) -> Value {
    match state {
        State::Absent => Value::Null,
        State::Is(value) => value.clone(),
        _ => state.to_string().into(),
    }
}

/// The row of a journal entry. `running` are the moves of its cluster.
pub fn recorded(recorded: &Recorded, running: &RunningMoves) -> Value {
    let entry = &recorded.entry;
    let origin = &entry.origin;
    json!({
        "id": entry.id,
        "time": entry.local_time(),
        "cluster": origin.context.as_ref().unwrap_or(&origin.servers),
        "cluster_id": origin.cluster_id,
        "command": entry.command(),
        "status": running.status_of(entry),
        "changes": entry.edits.len(),
        "summary": entry.edits.first().map(wording::line),
        "user": recorded.user,
    })
}

pub fn acl(AclBinding { pattern, entry }: &AclBinding) -> Value {
    json!({
        "resource_type": pattern.resource_type.name(),
        "resource_name": pattern.name,
        "pattern_type": pattern.pattern_type.name(),
        "principal": entry.principal,
        "host": entry.host,
        "operation": entry.operation.name(),
        "permission": entry.permission.name(),
    })
}

pub fn reassignment(
    partition: &TopicPartition,
    reassignment: &PartitionReassignment,
    copied: Option<&Copied>,
) -> Value {
    json!({
        "topic": &*partition.topic,
        "partition": partition.partition,
        "replicas": reassignment.replicas,
        "adding": reassignment.adding_replicas,
        "removing": reassignment.removing_replicas,
        "bytes_left": copied.map(|copied| copied.bytes_left),
        "percent": copied.map(Copied::percent),
    })
}

/// The file of `kafka-reassign-partitions.sh`.
pub fn plan_file(moves: &[Move]) -> Value {
    let partitions: Vec<_> = moves
        .iter()
        .map(|planned| json!({"topic": planned.topic, "partition": planned.partition, "replicas": planned.to}))
        .collect();

    json!({"version": 1, "partitions": partitions})
}
