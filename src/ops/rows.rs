//! The objects that `-o json` prints and the web console serves. docs/output.md explains their fields.

use kt_client::admin::{AclBinding, NodeInfo, PartitionReassignment, TopicPartitionInfo, format_topic_id};
use kt_formats::TopicPartition;
#[cfg(feature = "schemas")]
use kt_schemas::client::{SchemaText, Version};
use serde_json::{Map, Value, json};

use crate::connect::Config;
use crate::connect::status::{self, Connector, Instance};
use crate::journal::Entry;
use crate::lag::Group;
use crate::plan::{Outcome, State, wording};
use crate::reassign::planner::Move;
use crate::reassign::survey::Copied;
use crate::topics::Topic;

pub fn topic(topic: &Topic) -> Value {
    let t = &topic.description;
    let configs: Map<_, _> = topic
        .overrides()
        .map(|c| (c.name.clone(), c.value.clone().into()))
        .collect();
    json!({
        "topic": t.name,
        "topic_id": format_topic_id(&t.topic_id),
        "partition_count": t.partitions.len(),
        "replication_factor": t.partitions.first().map_or(0, |first| topic.replication_factor(first)),
        "configs": configs,
    })
}

/// With the fields of its topic.
pub fn partition(of: &Topic, p: &TopicPartitionInfo) -> Value {
    let ids = |nodes: &[NodeInfo]| Vec::from_iter(nodes.iter().map(|node| node.id));
    let (mut row, moving) = (topic(of), of.reassignments.get(&p.partition));
    row["partition"] = json!(p.partition);
    row["leader"] = json!(p.leader.as_ref().map(|node| node.id));
    row["replicas"] = json!(ids(&p.replicas));
    row["isr"] = json!(ids(&p.isr));
    row["elr"] = json!(p.elr.as_deref().map(ids));
    row["last_known_elr"] = json!(p.last_known_elr.as_deref().map(ids));
    row["adding_replicas"] = json!(moving.map(|r| &r.adding_replicas));
    row["removing_replicas"] = json!(moving.map(|r| &r.removing_replicas));
    row
}

fn rounded(rate: Option<f64>) -> Option<f64> {
    rate.map(|rate| (rate * 10.0).round() / 10.0)
}

pub fn group_lag(group: &Group, now_ms: i64) -> Value {
    json!({
        "group": group.name,
        "verdict": group.verdict().name(),
        "members": group.state.map(|_| group.members.len()),
        "lag": group.lag(),
        "lag_ms": group.lag_ms(),
        "rate": rounded(group.rate(now_ms)),
        "catch_up_ms": group.catch_up_ms(now_ms),
        "reason": group.reason(),
    "lost": group.lost(),
    "type": group.kind(),
    })
}

pub fn partition_lags(group: &Group, now_ms: i64) -> impl Iterator<Item = Value> {
    group.partitions.iter().map(move |p| {
        json!({
            "group": group.name,
            "topic": &*p.partition.topic,
            "partition": p.partition.partition,
            "verdict": p.verdict.name(),
            "offset": p.committed(),
            "lag": p.lag,
            "lag_ms": p.lag_ms,
            "rate": rounded(p.rate(now_ms)),
            "catch_up_ms": p.catch_up_ms(now_ms),
        "lost": group.lost_in(p),
        "reason": group.reason_in(p),
        })
    })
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

pub fn entry(entry: &Entry) -> Value {
    let origin = &entry.origin;
    json!({
        "id": entry.id,
        "time": entry.local_time(),
        "cluster": origin.context.as_ref().unwrap_or(&origin.servers),
        "cluster_id": origin.cluster_id,
        "command": entry.command(),
        "status": entry.status.name(),
        "changes": entry.edits.len(),
        "summary": entry.edits.first().map(wording::line),
    })
}

/// An entry, and who has made it.
#[doc(hidden)]
pub fn recorded(recorded: &crate::journal::Recorded) -> Value {
    let mut row = entry(&recorded.entry);
    row["user"] = json!(recorded.user);
    row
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

pub fn reassignment(tp: &TopicPartition, r: &PartitionReassignment, copied: Option<&Copied>) -> Value {
    json!({
        "topic": &*tp.topic,
        "partition": tp.partition,
        "replicas": r.replicas,
        "adding": r.adding_replicas,
        "removing": r.removing_replicas,
        "bytes_left": copied.map(|c| c.bytes_left),
        "percent": copied.map(Copied::percent),
    })
}

/// The file of `kafka-reassign-partitions.sh`.
pub fn plan_file(moves: &[Move]) -> Value {
    let one = |m: &Move| json!({"topic": m.topic, "partition": m.partition, "replicas": m.to});
    json!({"version": 1, "partitions": Vec::from_iter(moves.iter().map(one))})
}

pub fn connector(one: &Connector) -> Value {
    let (status, failure) = (&one.status, one.status.failure());
    let state = if failure.is_some() {
        &status::State::Failed
    } else {
        &status.connector.state
    };
    json!({
        "name": one.name,
        "type": one.kind,
        "state": state.to_string(),
        "tasks": one.task_count,
        "running": status.tasks.iter().filter(|task| task.state == status::State::Running).count(),
        "cause": failure,
    })
}

/// `config` is shown as it is: the caller hides its secrets.
pub fn described_connector(one: &Connector, topics: Option<&[String]>, config: &Config) -> Value {
    let own = &one.status.connector;
    let task = |t: &Instance| json!({"task": t.task, "state": t.state.to_string(), "worker": t.worker, "cause": t.cause(), "trace": t.trace});
    json!({
        "name": one.name,
        "type": one.kind,
        "state": own.state.to_string(),
        "worker": own.worker,
        "cause": own.cause(),
        "trace": own.trace,
        "tasks": Vec::from_iter(one.status.tasks.iter().map(task)),
        "topics": topics,
        "config": config,
    })
}

#[cfg(feature = "schemas")]
pub fn subject(latest: &Version) -> Value {
    json!({"subject": latest.subject, "version": latest.version, "id": latest.id, "type": latest.schema.kind.to_string()})
}

/// `version` is `None` if the schema was asked for by its id.
#[cfg(feature = "schemas")]
pub fn schema(version: Option<&Version>, id: u32, schema: &SchemaText) -> Value {
    let references = schema.references.iter();
    let references = references.map(|r| json!({"name": r.name, "subject": r.subject, "version": r.version}));
    json!({
        "subject": version.map(|found| &found.subject),
        "version": version.map(|found| found.version),
        "id": id,
        "type": schema.kind.to_string(),
        "schema": schema.text,
        "references": Vec::from_iter(references),
    })
}
