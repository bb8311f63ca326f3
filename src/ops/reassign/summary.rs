//! What moves mean for each broker, and how long they take.

use std::collections::BTreeMap;
use std::time::Duration;

use super::mover::Pace;
use super::phases;
use super::planner::Move;
use super::snapshot::Snapshot;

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
    fn add(&mut self, place: usize, size_bytes: i64, times: i64) {
        self.replicas += times;
        self.leaders += times * i64::from(place == 0);
        self.bytes += times * size_bytes;
    }
}

/// All brokers by their ids, including those that are down.
pub fn brokers(snapshot: &Snapshot, moves: &[Move]) -> BTreeMap<i32, BrokerChange> {
    let mut all: BTreeMap<i32, BrokerChange> = BTreeMap::new();
    snapshot
        .brokers
        .iter()
        .for_each(|broker| all.entry(broker.id).or_default().rack.clone_from(&broker.rack));
    for p in &snapshot.partitions {
        for (place, id) in p.replicas.iter().enumerate() {
            all.entry(*id).or_default().before.add(place, p.size_bytes, 1);
        }
    }
    all.values_mut().for_each(|broker| broker.after = broker.before);
    for m in moves {
        for (replicas, times) in [(&m.from, -1), (&m.to, 1)] {
            for (place, id) in replicas.iter().enumerate() {
                all.entry(*id).or_default().after.add(place, m.size_bytes, times);
            }
        }
        m.gaining()
            .for_each(|id| all.entry(id).or_default().incoming_bytes += m.size_bytes);
    }
    all
}

/// The least time at a throttle. In each phase, the broker that sends or receives the most decides.
pub fn duration(moves: &[Move], pace: &Pace, bytes_per_second: i64) -> Duration {
    let busiest = |phase: Vec<Move>| phases::traffic(&phase).into_values().max().unwrap_or(0) as f64;
    let bytes: f64 = phases::split(moves.to_vec(), pace).into_iter().map(busiest).sum();
    Duration::try_from_secs_f64(bytes / bytes_per_second.max(1) as f64).unwrap_or(Duration::MAX)
}
