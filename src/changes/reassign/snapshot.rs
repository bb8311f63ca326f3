//! Everything that the planner knows about a cluster. Its JSON form is the file format of `--snapshot`.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};

use super::cordons::Cordons;

/// Version 2 has added the cordons.
pub(super) const VERSION: u32 = 2;

/// The largest total size that is accepted, 256 PiB, so that sums of sizes cannot overflow.
const MAX_TOTAL_BYTES: i128 = 1 << 58;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Snapshot {
    /// The format version, which may be omitted.
    #[serde(default)]
    pub version: Option<u32>,
    /// The brokers that are running.
    pub brokers: Vec<Broker>,
    #[serde(default)]
    pub cordons: Cordons,
    pub partitions: Vec<Partition>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Broker {
    pub id: i32,
    #[serde(default)]
    pub rack: Option<String>,
    /// The disk space for replicas: what they take up now, plus the free space.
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
    /// The snapshot has an unknown version, or describes an impossible cluster.
    pub fn check(&self) -> Result<(), String> {
        if let Some(version) = self.version.filter(|version| !(1..=VERSION).contains(version)) {
            return Err(format!(
                "it has version {version}, and this kt reads versions 1 to {VERSION}"
            ));
        }

        let mut ids = HashSet::new();
        if let Some(broker) = self.brokers.iter().find(|broker| !ids.insert(broker.id)) {
            return Err(format!("broker {} is listed twice", broker.id));
        }

        let mut seen = HashSet::with_capacity(self.partitions.len());
        let mut total = 0;
        for partition in &self.partitions {
            total += i128::from(partition.size_bytes) * partition.replicas.len() as i128;
            let fault = if !seen.insert((&partition.topic, partition.partition)) {
                "is listed twice"
            } else if partition.replicas.is_empty() {
                "has no replicas"
            } else if has_duplicate(&partition.replicas) {
                "has two replicas on one broker"
            } else if partition.size_bytes < 0 || total > MAX_TOTAL_BYTES {
                "has a size_bytes that is negative or too large"
            } else {
                continue;
            };
            return Err(format!("partition {}-{} {fault}", partition.topic, partition.partition));
        }
        Ok(())
    }
}

fn has_duplicate(brokers: &[i32]) -> bool {
    (1..brokers.len()).any(|index| brokers[..index].contains(&brokers[index]))
}
