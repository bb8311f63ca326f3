//! Summarizes planned moves for the user: what each broker holds before and after, and how long the moves take.

use std::collections::BTreeMap;
use std::time::Duration;

use super::mover::Pace;
use super::phases;
use super::planner::Move;
use super::snapshot::Snapshot;

/// What one broker stores. `leaders` counts the partitions of which it is the preferred leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Holdings {
    pub replicas: i64,
    pub leaders: i64,
    pub bytes: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokerChange {
    pub rack: Option<String>,
    pub before: Holdings,
    pub after: Holdings,
    pub incoming_bytes: i64,
}

impl Holdings {
    /// Adds a replica. `position` is its index in the replica list, whose first entry is the preferred leader.
    fn add(&mut self, position: usize, size_bytes: i64) {
        self.replicas += 1;
        self.leaders += i64::from(position == 0);
        self.bytes += size_bytes;
    }

    /// The opposite of [`Self::add`].
    fn remove(&mut self, position: usize, size_bytes: i64) {
        self.replicas -= 1;
        self.leaders -= i64::from(position == 0);
        self.bytes -= size_bytes;
    }
}

/// The change on each broker, by broker id. Brokers that are down are included.
pub fn brokers(snapshot: &Snapshot, moves: &[Move]) -> BTreeMap<i32, BrokerChange> {
    let mut changes: BTreeMap<i32, BrokerChange> = BTreeMap::new();
    for broker in &snapshot.brokers {
        changes.entry(broker.id).or_default().rack.clone_from(&broker.rack);
    }

    for partition in &snapshot.partitions {
        for (position, id) in partition.replicas.iter().enumerate() {
            changes
                .entry(*id)
                .or_default()
                .before
                .add(position, partition.size_bytes);
        }
    }
    for change in changes.values_mut() {
        change.after = change.before;
    }

    for planned in moves {
        for (position, id) in planned.from.iter().enumerate() {
            let change = changes.entry(*id).or_default();
            change.after.remove(position, planned.size_bytes);
        }
        for (position, id) in planned.to.iter().enumerate() {
            let change = changes.entry(*id).or_default();
            change.after.add(position, planned.size_bytes);
        }
        for id in planned.gaining() {
            changes.entry(id).or_default().incoming_bytes += planned.size_bytes;
        }
    }
    changes
}

/// The minimum time that the moves take at a throttle rate. Each phase lasts as long as its busiest broker needs.
pub fn duration(moves: &[Move], pace: &Pace, bytes_per_second: i64) -> Duration {
    let busiest = |phase: Vec<Move>| phases::traffic(&phase).into_values().max().unwrap_or(0) as f64;
    let bytes: f64 = phases::split(moves.to_vec(), pace).into_iter().map(busiest).sum();
    Duration::try_from_secs_f64(bytes / bytes_per_second.max(1) as f64).unwrap_or(Duration::MAX)
}
