//! What the planner knows of a cluster. As JSON, it is the file of `--snapshot`.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};

/// So that sums of sizes cannot overflow: 256 PiB.
const MAX_TOTAL_BYTES: i128 = 1 << 58;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Snapshot {
    /// 1, which is also what a file without a version has.
    #[serde(default)]
    pub version: Option<u32>,
    /// Those that are running.
    pub brokers: Vec<Broker>,
    pub partitions: Vec<Partition>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Broker {
    pub id: i32,
    #[serde(default)]
    pub rack: Option<String>,
    /// What its replicas may take up: what they take up now, and the free space.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capacity_bytes: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Partition {
    pub topic: String,
    pub partition: i32,
    /// The preferred leader first.
    pub replicas: Vec<i32>,
    pub size_bytes: i64,
}

impl Snapshot {
    /// # Errors
    /// Says what no cluster can be like.
    pub fn check(&self) -> Result<(), String> {
        if let Some(version) = self.version.filter(|version| *version != 1) {
            return Err(format!("it has version {version}, and this kt reads version 1"));
        }
        let mut ids = HashSet::new();
        if let Some(broker) = self.brokers.iter().find(|broker| !ids.insert(broker.id)) {
            return Err(format!("broker {} is listed twice", broker.id));
        }
        let (mut seen, mut total) = (HashSet::with_capacity(self.partitions.len()), 0);
        for p in &self.partitions {
            total += i128::from(p.size_bytes) * p.replicas.len() as i128;
            let fault = if !seen.insert((&p.topic, p.partition)) {
                "is listed twice"
            } else if p.replicas.is_empty() {
                "has no replicas"
            } else if (1..p.replicas.len()).any(|n| p.replicas[..n].contains(&p.replicas[n])) {
                "has two replicas on one broker"
            } else if p.size_bytes < 0 || total > MAX_TOTAL_BYTES {
                "has a size_bytes that is negative or too large"
            } else {
                continue;
            };
            return Err(format!("partition {}-{} {fault}", p.topic, p.partition));
        }
        Ok(())
    }
}
