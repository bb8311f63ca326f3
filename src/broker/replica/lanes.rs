//! Divides the partitions that a follower copies from one leader between two concurrent fetches, its *lanes*.
//!
//! A fetch lists all of its partitions, and ends as soon as one of them has a record. With one fetch, each record would
//! cost time for thousands of idle partitions. So the partitions that get records move to a lane of their own, and the
//! main lane's fetch rarely ends early.
//!
//! A lane gives a partition up only once the other one fetches it, so no record waits for the end of a long poll. For
//! that moment both fetch it, which is harmless: a follower ignores a response for an offset that it has passed.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use kt_formats::TopicPartition;
use tokio::time::Instant;

/// A fetch of fewer partitions costs too little to be worth a second connection.
const MIN_PARTITIONS: usize = 64;
/// A partition returns to the main lane after so long without a record.
const IDLE_TIME: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    Main,
    Busy,
}

#[derive(Debug, Default)]
pub(super) struct Lanes {
    /// When each partition that belongs in the busy lane has last had records.
    last_records: HashMap<TopicPartition, Instant>,
    /// The partitions in each lane's current fetch.
    in_main: HashSet<TopicPartition>,
    in_busy: HashSet<TopicPartition>,
}

impl Lanes {
    /// Returns whether the busy lane has got a new partition.
    pub fn note_records(&mut self, partition: &TopicPartition, now: Instant) -> bool {
        let belongs_in_busy = self.in_main.len() >= MIN_PARTITIONS || self.in_busy.contains(partition);

        belongs_in_busy && self.last_records.insert(partition.clone(), now).is_none()
    }

    /// Whether the main lane's next fetch must have the partition.
    pub fn is_for_main(&self, partition: &TopicPartition) -> bool {
        !(self.last_records.contains_key(partition) && self.in_busy.contains(partition))
    }

    /// The partitions for the busy lane's next fetch.
    pub fn for_busy(&mut self, now: Instant) -> Vec<TopicPartition> {
        self.last_records.retain(|_, last| now - *last < IDLE_TIME);

        let is_on_its_way_back = |partition: &&TopicPartition| {
            !self.last_records.contains_key(*partition) && !self.in_main.contains(*partition)
        };
        let returning = self.in_busy.iter().filter(is_on_its_way_back);
        self.last_records.keys().chain(returning).cloned().collect()
    }

    /// Notes the partitions of a lane's next fetch.
    pub fn begin_fetch(&mut self, lane: Lane, partitions: HashSet<TopicPartition>) {
        match lane {
            Lane::Main => self.in_main = partitions,
            Lane::Busy => self.in_busy = partitions,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partitions(count: usize) -> Vec<TopicPartition> {
        (0..).take(count).map(|index| TopicPartition::new("t", index)).collect()
    }

    fn fetch_main(lanes: &mut Lanes, all: &[TopicPartition]) -> usize {
        let wanted = all.iter().filter(|partition| lanes.is_for_main(partition));
        lanes.begin_fetch(Lane::Main, wanted.cloned().collect());
        lanes.in_main.len()
    }

    fn fetch_busy(lanes: &mut Lanes, now: Instant) -> usize {
        let wanted = lanes.for_busy(now);
        lanes.begin_fetch(Lane::Busy, wanted.into_iter().collect());
        lanes.in_busy.len()
    }

    #[test]
    fn a_partition_leaves_a_lane_only_once_the_other_one_fetches_it() {
        let all = partitions(100);
        let start = Instant::now();
        let mut lanes = Lanes::default();
        assert_eq!(fetch_main(&mut lanes, &all), 100);

        assert!(lanes.note_records(&all[7], start));
        assert_eq!(fetch_main(&mut lanes, &all), 100);
        assert_eq!(fetch_busy(&mut lanes, start), 1);
        assert_eq!(fetch_main(&mut lanes, &all), 99);

        let later = start + IDLE_TIME;
        assert_eq!(fetch_busy(&mut lanes, later), 1);
        assert_eq!(fetch_main(&mut lanes, &all), 100);
        assert_eq!(fetch_busy(&mut lanes, later), 0);
    }

    #[test]
    fn few_partitions_share_one_lane() {
        let all = partitions(MIN_PARTITIONS - 1);
        let mut lanes = Lanes::default();
        fetch_main(&mut lanes, &all);

        assert!(!lanes.note_records(&all[0], Instant::now()));
        assert_eq!(fetch_busy(&mut lanes, Instant::now()), 0);
    }
}
