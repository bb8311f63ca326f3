//! Chooses partitions as Java's producer does (Kafka: `BuiltInPartitioner`, `RoundRobinPartitioner`).
//!
//! librdkafka's own partitioners differ for records without a key. If they draw a partition without a leader, they draw
//! only once more, and take that partition in any case. They also switch partitions by time, not when a batch is full.
//!
//! To know when a batch is full, the partitioner needs record sizes, which librdkafka's callback does not pass. So the
//! sender first *announces* the number and size of the records, and the callback charges each one the average.
//!
//! For a group of records, the sender may announce only the first. The others then *follow* it: the sender names the
//! first record's partition for them, so librdkafka does not call the partitioner again.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rdkafka::client::{Client, ClientContext};

use super::DataConfig;
use crate::java_class::ROUND_ROBIN_PARTITIONER;
use crate::producer::KeyPlacement;
use crate::producer::record::KAFKAS_BATCH_BYTES;
use crate::props::Properties;

/// The way of partitioning that the properties select.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Strategy {
    /// By the key's hash. Records without a key are `Sticky`.
    ByKey,
    /// A random partition until its batch is full.
    Sticky,
    RoundRobin,
}

impl Strategy {
    pub fn of(props: &Properties) -> Self {
        match (props.get("partitioner.class"), props.get("partitioner.ignore.keys")) {
            (Some(ROUND_ROBIN_PARTITIONER), _) => Self::RoundRobin,
            (_, Some(ignores)) if ignores.eq_ignore_ascii_case("true") => Self::Sticky,
            _ => Self::ByKey,
        }
    }
}

/// What a batch needs for a small record besides its key and value, in bytes.
const RECORD_OVERHEAD: usize = 7;

/// How long the first record of a topic waits for its metadata.
pub(super) const METADATA_TIMEOUT: Duration = Duration::from_secs(5);

/// How long librdkafka may take from learning of a leader until it calls the partition available: the thread of that
/// broker has to take it over first.
const LEADER_HANDOVER: Duration = Duration::from_secs(2);

/// The partitioner of one producer.
#[derive(Debug)]
pub struct Partitioner {
    strategy: Strategy,
    pub(super) key_placement: KeyPlacement,
    /// How many bytes of keyless records go to one partition before another is chosen.
    sticky_bytes: AtomicUsize,
    topics: Mutex<HashMap<String, TopicState>>,
    /// How many partitions each topic had when a key was last hashed for it.
    partition_counts: Mutex<HashMap<String, i32>>,
}

/// The partitions that had a leader before the first record. They count as available for [`LEADER_HANDOVER`], because
/// librdkafka may still report them as unavailable during that time.
#[derive(Debug)]
struct InitialLeaders {
    partitions: Vec<i32>,
    valid_until: Instant,
}

/// What the partitioner remembers about a topic, for the records that are not partitioned by their key.
#[derive(Debug, Default)]
struct TopicState {
    initial_leaders: Option<InitialLeaders>,
    /// The records that were announced, but for which librdkafka has not called the partitioner yet.
    announced_records: usize,
    announced_bytes: usize,
    /// The partition that was chosen last.
    current: Option<i32>,
    /// How many more bytes the current partition gets.
    bytes_until_switch: usize,
}

impl TopicState {
    fn add_announced(&mut self, records: usize, bytes: usize) {
        self.announced_records += records;
        self.announced_bytes += bytes + records * RECORD_OVERHEAD;
    }

    /// Removes one of the announced records, and returns its size. That is assumed to be their average size.
    fn take_announced(&mut self) -> usize {
        let average_bytes = self.announced_bytes / self.announced_records.max(1);

        self.announced_bytes -= average_bytes;
        self.announced_records = self.announced_records.saturating_sub(1);
        average_bytes
    }
}

impl Partitioner {
    /// Also changes `config`, so that librdkafka asks this partitioner about every record.
    pub fn new(config: &mut DataConfig) -> Self {
        config.rdkafka.set("sticky.partitioning.linger.ms", "0");
        let batch_bytes = config.props.get("batch.size").and_then(|v| v.parse().ok());
        Self {
            strategy: Strategy::of(&config.props),
            key_placement: KeyPlacement::default(),
            sticky_bytes: AtomicUsize::new(batch_bytes.unwrap_or(KAFKAS_BATCH_BYTES)),
            topics: Mutex::default(),
            partition_counts: Mutex::default(),
        }
    }

    pub(crate) fn sticky_bytes(&self) -> usize {
        self.sticky_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn limit_sticky_bytes(&self, bytes: usize) {
        self.sticky_bytes.fetch_min(bytes, Ordering::Relaxed);
    }

    /// Whether a record with this key may go to any partition.
    pub fn may_use_any_partition(&self, key: Option<&[u8]>) -> bool {
        self.strategy != Strategy::ByKey || !self.key_placement.hashes(key)
    }

    /// Returns one of `count` partitions, or `None` if a record with this key may go to any.
    pub(crate) fn partition_by_key(&self, key: Option<&[u8]>, count: i32) -> Option<i32> {
        if self.strategy != Strategy::ByKey {
            return None;
        }

        let partition = self.key_placement.partition(key, count as usize)?;
        Some(partition as i32)
    }

    /// To be called before librdkafka gets records that may go to any partition. The first call for a topic waits for
    /// its metadata.
    pub fn announce<C: ClientContext>(&self, client: &Client<C>, topic: &str, records: usize, bytes: usize) {
        if let Some(state) = self.topics.lock().get_mut(topic) {
            state.add_announced(records, bytes);
            return;
        }

        // The lock is not held during this wait, so that it does not block the records of other topics.
        let initial_leaders = fetch_initial_leaders(client, topic);
        let mut topics = self.topics.lock();
        let state = topics.entry(topic.to_owned()).or_default();
        state.initial_leaders = initial_leaders;
        state.add_announced(records, bytes);
    }

    /// Returns the partition of the last announced record, so that more records can join its batch, and counts those
    /// records against that batch. Returns `None` with round robin, or if librdkafka has not called the partitioner for
    /// the announced record yet.
    pub fn follow(&self, topic: &str, records: usize, bytes: usize) -> Option<i32> {
        let mut topics = self.topics.lock();
        let state = topics.get_mut(topic)?;
        if self.strategy == Strategy::RoundRobin || state.announced_records > 0 {
            return None;
        }
        state.bytes_until_switch = state
            .bytes_until_switch
            .saturating_sub(bytes + records * RECORD_OVERHEAD);
        state.current
    }

    /// Returns the partition for the rest of a group of records, whose first record librdkafka has just got. If they
    /// cannot [follow](Partitioner::follow) that record, this announces them and returns `ANY_PARTITION`.
    pub(crate) fn partition_for_rest<C: ClientContext>(
        &self,
        client: &Client<C>,
        topic: &str,
        records: usize,
        bytes: usize,
    ) -> i32 {
        self.follow(topic, records, bytes).unwrap_or_else(|| {
            self.announce(client, topic, records, bytes);
            super::topic::ANY_PARTITION
        })
    }

    /// How many partitions librdkafka knew when it last asked about a key.
    pub(crate) fn partition_count(&self, topic: &str) -> Option<i32> {
        self.partition_counts.lock().get(topic).copied()
    }

    /// Chooses one of `count` partitions for a record that is not partitioned by its key.
    fn choose(&self, state: &mut TopicState, count: i32, is_available: impl Fn(i32) -> bool) -> i32 {
        let record_bytes = state.take_announced();

        // After the handover time, only librdkafka's `is_available` says which partitions have a leader.
        state
            .initial_leaders
            .take_if(|leaders| leaders.valid_until < Instant::now());
        let initially_led: &[i32] = match &state.initial_leaders {
            Some(leaders) => &leaders.partitions,
            None => &[],
        };
        let has_leader =
            |partition: &i32| *partition < count && (is_available(*partition) || initially_led.contains(partition));

        let partition = if self.strategy == Strategy::RoundRobin {
            // This takes the next partition that has a leader, and wraps around after the last.
            let next = state.current.map_or(0, |current| (current + 1) % count);
            (next..count).chain(0..next).find(has_leader).unwrap_or(next)
        } else if let Some(current) = state.current
            && state.bytes_until_switch > 0
            && has_leader(&current)
        {
            // The sticky partition still has a leader, and its batch is not full.
            current
        } else {
            state.bytes_until_switch = self.sticky_bytes();
            random_partition(count, has_leader)
        };

        state.current = Some(partition);
        state.bytes_until_switch = state.bytes_until_switch.saturating_sub(record_bytes);
        partition
    }
}

/// Draws one of `count` partitions, if possible one with a leader.
fn random_partition(count: i32, has_leader: impl Fn(&i32) -> bool) -> i32 {
    let candidates: Vec<i32> = (0..count).filter(has_leader).collect();

    if candidates.is_empty() {
        // As in Java, the record then waits for a leader.
        rand::random_range(0..count)
    } else {
        candidates[rand::random_range(0..candidates.len())]
    }
}

/// Returns the partitions that have a leader, and until when to rely on that. Without a response, the partitioner
/// relies only on what librdkafka reports later.
fn fetch_initial_leaders<C: ClientContext>(client: &Client<C>, topic: &str) -> Option<InitialLeaders> {
    // The metadata is requested twice, to get the producer id sooner. librdkafka requests that id right after a
    // Metadata response if a broker is connected, and otherwise half a second later. No broker is connected after the
    // first response, because librdkafka then closes the connection to the bootstrap server.
    client.fetch_metadata(Some(topic), METADATA_TIMEOUT).ok()?;
    let metadata = client.fetch_metadata(Some(topic), METADATA_TIMEOUT).ok()?;

    let partitions = metadata.topics().iter().flat_map(|topic| topic.partitions());
    let with_leader = partitions
        .filter(|partition| partition.leader() >= 0)
        .map(|partition| partition.id());
    Some(InitialLeaders {
        partitions: with_leader.collect(),
        valid_until: Instant::now() + LEADER_HANDOVER,
    })
}

impl rdkafka::producer::Partitioner for Partitioner {
    /// librdkafka asks only if the topic has partitions.
    fn partition(&self, topic: &str, key: Option<&[u8]>, count: i32, is_available: impl Fn(i32) -> bool) -> i32 {
        if let Some(partition) = self.partition_by_key(key, count) {
            let mut partition_counts = self.partition_counts.lock();
            if partition_counts.get(topic) != Some(&count) {
                partition_counts.insert(topic.to_owned(), count);
            }
            return partition;
        }

        match self.topics.lock().get_mut(topic) {
            Some(state) => self.choose(state, count, is_available),
            // No record was announced for this topic, so there is no batch to fill.
            None => self.choose(&mut TopicState::default(), count, is_available),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The partitions, of eight, for records of 10 bytes in batches of 30.
    fn chosen(strategy: Strategy, state: &mut TopicState, records: usize, available: &[i32]) -> Vec<i32> {
        let partitioner = Partitioner {
            strategy,
            key_placement: KeyPlacement::default(),
            sticky_bytes: 30.into(),
            topics: Mutex::default(),
            partition_counts: Mutex::default(),
        };
        (state.announced_records, state.announced_bytes) = (records, records * 10);
        let choose = |_| partitioner.choose(state, 8, |p| available.contains(&p));
        (0..records).map(choose).collect()
    }

    #[test]
    fn a_partition_with_a_leader_is_kept_until_its_batch_is_full() {
        let mut all = chosen(Strategy::Sticky, &mut TopicState::default(), 300, &[2, 5]);
        assert!(all.chunks(3).all(|batch| batch == [batch[0]; 3]), "{all:?}");
        all.sort_unstable();
        all.dedup();
        assert_eq!(all, [2, 5]);
    }

    #[test]
    fn a_partition_that_loses_its_leader_is_left_at_once() {
        let mut state = TopicState::default();
        assert_eq!(chosen(Strategy::Sticky, &mut state, 1, &[2]), [2]);
        assert_eq!(chosen(Strategy::Sticky, &mut state, 1, &[5]), [5]);
    }

    #[test]
    fn round_robin_skips_partitions_without_a_leader() {
        let all = chosen(Strategy::RoundRobin, &mut TopicState::default(), 5, &[1, 2, 7]);
        assert_eq!(all, [1, 2, 7, 1, 2]);
    }

    #[test]
    fn the_first_metadata_counts_only_during_the_handover() {
        let mut state = TopicState {
            initial_leaders: Some(InitialLeaders {
                partitions: vec![3],
                valid_until: Instant::now() + Duration::from_secs(3600),
            }),
            ..TopicState::default()
        };
        assert_eq!(chosen(Strategy::RoundRobin, &mut state, 2, &[]), [3, 3]);
        state.initial_leaders = Some(InitialLeaders {
            partitions: vec![3],
            valid_until: Instant::now() - LEADER_HANDOVER,
        });
        assert_eq!(chosen(Strategy::RoundRobin, &mut state, 2, &[4]), [4, 4]);
    }
}
