//! What commands return.

use serde_json::{Value, json};

use crate::node::maintenance::MaintenanceResult;

#[derive(Debug, Clone, PartialEq)]
pub enum Answer {
    Done,
    Nodes(Vec<NodeState>),
    Partitions(Vec<PartitionState>),
    Groups(Vec<GroupState>),
    /// The faults that have not ended, as the commands that set them.
    Faults(Vec<String>),
    /// What compaction or retention did to the logs.
    Logs(Vec<MaintenanceResult>),
}

/// Everything that the `show` commands show.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ClusterState {
    pub nodes: Vec<NodeState>,
    pub partitions: Vec<PartitionState>,
    pub groups: Vec<GroupState>,
    /// The faults that have not ended, as the commands that set them.
    pub faults: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeState {
    pub node: i32,
    pub is_running: bool,
    /// Whether it is the active controller.
    pub is_controller: bool,
    /// The number of partitions that it leads.
    pub leaders: usize,
    /// Where clients reach it, `HOST:PORT`.
    pub address: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionState {
    pub topic: String,
    pub partition: i32,
    pub leader: Option<i32>,
    pub leader_epoch: i32,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// Like the high watermark, `None` if the leader does not run in this process.
    pub log_start_offset: Option<i64>,
    pub high_watermark: Option<i64>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupState {
    pub group: String,
    /// `classic`, `consumer`, `share` or `streams`.
    pub kind: &'static str,
    pub state: &'static str,
    /// The node that coordinates it.
    pub coordinator: i32,
    pub members: usize,
    /// The number of records between the committed offsets and the high watermarks. `None` without offsets.
    pub lag: Option<i64>,
}

impl Answer {
    /// An object with one field named after what it lists, such as `nodes`, or an empty object.
    pub fn to_json(&self) -> Value {
        match self {
            Self::Done => json!({}),
            Self::Nodes(all) => json!({"nodes": all.iter().map(NodeState::to_json).collect::<Vec<_>>()}),
            Self::Partitions(all) => json!({"partitions": all.iter().map(PartitionState::to_json).collect::<Vec<_>>()}),
            Self::Groups(all) => json!({"groups": all.iter().map(GroupState::to_json).collect::<Vec<_>>()}),
            Self::Faults(all) => json!({"faults": all.iter().map(|f| json!({"command": f})).collect::<Vec<_>>()}),
            Self::Logs(all) => json!({"logs": all.iter().map(log_to_json).collect::<Vec<_>>()}),
        }
    }
}

impl NodeState {
    fn to_json(&self) -> Value {
        json!({"node": self.node, "running": self.is_running, "controller": self.is_controller,
            "leaders": self.leaders, "address": self.address})
    }
}

impl PartitionState {
    fn to_json(&self) -> Value {
        json!({"topic": self.topic, "partition": self.partition, "leader": self.leader,
            "leader_epoch": self.leader_epoch, "replicas": self.replicas, "isr": self.isr,
            "log_start_offset": self.log_start_offset, "high_watermark": self.high_watermark})
    }
}

impl GroupState {
    fn to_json(&self) -> Value {
        json!({"group": self.group, "type": self.kind, "state": self.state, "coordinator": self.coordinator,
            "members": self.members, "lag": self.lag})
    }
}

fn log_to_json(log: &MaintenanceResult) -> Value {
    json!({"topic": log.topic, "partition": log.partition, "node": log.node, "bytes_before": log.bytes_before,
        "bytes_after": log.bytes_after, "segments_before": log.segments_before,
        "segments_after": log.segments_after, "log_start_offset": log.log_start_offset})
}
