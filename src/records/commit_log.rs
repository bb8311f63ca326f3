//! Reads the history of offset commits and rebalances from `__consumer_offsets`, which this module calls the log.
//!
//! OffsetFetch returns only a group's latest offsets. The log also has the earlier commits and their times, so a single
//! round can tell whether a group advances. [`CommitLog`] starts near the end of the log, and resumes in each round.

use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, HashMap};
use std::ops::{ControlFlow, Range};

use kt_client::admin::{Admin, IsolationLevel, decode_subscription};
use kt_client::consumer::{Assignment, Chunk, Consumer, Event, KnownTopic, Settings, Start};
use kt_client::fetch::FetchSettings;
use kt_client::{ApiError, ConnectConfig};
use kt_common::survey::Topic;
use kt_formats::TopicPartition;
use kt_formats::internal_topic::keyed::{read_key, read_value, split_version};
use kt_formats::internal_topic::record::group::{
    ConsumerGroupMemberMetadataKey, ConsumerGroupMemberMetadataValue, GroupMetadataKey, GroupMetadataValue,
    OffsetCommitKey, OffsetCommitValue,
};
use kt_formats::wire::protocol::StrBytes;
use kt_java::hash::JavaHash;
use tokio::time::Instant;
use uuid::Uuid;

pub const TOPIC: &str = "__consumer_offsets";
/// How many records before the end reading starts, summed over the partitions. The whole topic may hold gigabytes.
const TAIL_RECORDS: i64 = 2_000_000;
/// The lower bound for one partition's share of [`TAIL_RECORDS`].
const MIN_TAIL_RECORDS: i64 = 50_000;

/// The usual limit on a Fetch response. It is small, to save memory in a long-running monitor.
const RESPONSE_BYTES: i32 = 2 << 20;
/// The limit with `is_brief`. It is larger, because a quick health check should finish in few round trips: its 30 MB at
/// most take two from three brokers.
const BRIEF_RESPONSE_BYTES: i32 = 8 << 20;

/// The partition of `__consumer_offsets` in which Kafka stores a group's commits.
pub fn partition_of(group: &str, partitions: usize) -> i32 {
    group.java_hash().checked_abs().unwrap_or(0) % i32::try_from(partitions).unwrap_or(1).max(1)
}

/// A decoded record of the log. For an event that concerns the whole group, `topic` is empty and `partition` is -1.
#[derive(Debug)]
pub struct LogEntry {
    pub group: StrBytes,
    pub topic: StrBytes,
    pub partition: i32,
    pub event: GroupEvent,
}

#[derive(Clone, Debug)]
pub enum GroupEvent {
    Commit {
        offset: i64,
        time_ms: i64,
    },
    /// A commit in a transaction that was aborted.
    Abort,
    Deletion,
    /// A rebalance of a classic group, with the topics that its first member subscribes to.
    Rebalance(Generation, Vec<String>),
    /// A member has joined, changed or left in the consumer protocol (KIP-848).
    Member(MemberChange),
}

/// The outcome of a rebalance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Generation {
    pub time_ms: i64,
    pub members: usize,
    /// The largest `max.poll.interval.ms` among the members.
    pub max_poll_interval_ms: Option<i64>,
    /// Whether the group is known to have had no members before.
    pub is_first: bool,
}

/// A record about one member in the consumer protocol (KIP-848), which has no generations of its own.
#[derive(Clone, Debug)]
pub struct MemberChange {
    pub time_ms: i64,
    pub member_id: String,
    pub topics: Vec<String>,
    /// `None` if the member has left.
    pub max_poll_interval_ms: Option<i64>,
}

/// The metadata of `__consumer_offsets` in this round, and the client with which to read the topic.
#[derive(Clone, Copy, Debug)]
pub struct LogSource<'a> {
    pub admin: &'a Admin,
    pub connect: &'a ConnectConfig,
    pub topic: &'a Topic,
    /// Nil before Kafka 2.8.
    pub topic_id: Uuid,
}

/// An incremental reader of the log.
#[derive(Debug, Default)]
pub struct CommitLog {
    consumer: Option<Consumer>,
    /// Whether `catch_up` has been called before.
    has_read: bool,
    /// How far each partition of the log has been read, by partition number.
    progress: HashMap<i32, PartitionProgress>,
    /// Whether the cluster maps groups to partitions differently from Kafka, as Redpanda does. All partitions are then
    /// read.
    pub has_unknown_placement: bool,
    /// Whether to read only a tenth of the usual number of past records, as a quick health check does.
    pub is_brief: bool,
    /// How many records of each partition are enough, for a caller that only needs the latest commits.
    pub max_tail: Option<i64>,
}

/// How far one partition of the log has been read.
#[derive(Debug, Default)]
struct PartitionProgress {
    /// The next offset to read.
    next: i64,
    /// The time of the first record that was read. Every commit since then has been seen.
    first_record_ms: Option<i64>,
    /// Whether reading began at the log start offset, so that no retained record was skipped.
    began_at_log_start: bool,
    /// The commits of open transactions, by producer id. The log is read with `read_uncommitted`, because
    /// `read_committed` would stop at the first open transaction.
    open_transactions: HashMap<i64, Vec<LogEntry>>,
}

impl PartitionProgress {
    /// Passes the entries of a chunk to `on_entry`. Transactional commits are held back until their marker is read.
    fn read_chunk(&mut self, chunk: &Chunk, on_entry: &mut impl FnMut(LogEntry)) -> Result<(), ApiError> {
        // A part is a range of offsets that belongs to one producer's transaction: either its records or its marker.
        // `part.commits` has nothing to do with offset commits: it says whether a marker commits the transaction.
        let mut parts = chunk.transaction_parts().into_iter().peekable();
        let Self {
            first_record_ms,
            open_transactions,
            ..
        } = self;

        self.next = chunk.visit_raw(&mut |record| {
            first_record_ms.get_or_insert(record.timestamp);

            // Markers are not visited as records, so those before this record are handled here.
            while let Some(part) = parts.next_if(|part| part.offsets.end <= record.offset) {
                end_transaction(open_transactions, part.producer_id, part.commits, on_entry);
            }

            let transaction = parts.peek().filter(|part| part.offsets.contains(&record.offset));
            match (decode(record.key, record.value, record.timestamp), transaction) {
                (Some(entry), Some(part)) => open_transactions.entry(part.producer_id).or_default().push(entry),
                (Some(entry), None) => on_entry(entry),
                (None, _) => {}
            }
            ControlFlow::Continue(())
        })?;

        // These parts end after the last record of the chunk.
        for part in parts {
            end_transaction(&mut self.open_transactions, part.producer_id, part.commits, on_entry);
        }
        Ok(())
    }
}

/// Passes on the offset commits of a producer's open transaction when its marker is read. `is_committed` says whether
/// the marker commits or aborts. It is `None` for a batch that is not a marker, which ends nothing.
fn end_transaction(
    open_transactions: &mut HashMap<i64, Vec<LogEntry>>,
    producer_id: i64,
    is_committed: Option<bool>,
    on_entry: &mut impl FnMut(LogEntry),
) {
    let Some(is_committed) = is_committed else { return };

    for mut entry in open_transactions.remove(&producer_id).unwrap_or_default() {
        if !is_committed {
            entry.event = GroupEvent::Abort;
        }
        on_entry(entry);
    }
}

/// The log start offset and the end offset of a partition of the log in this round, if both are known.
fn offset_range(topic: &Topic, number: i32) -> Option<Range<i64>> {
    let partition = topic.partitions.get(usize::try_from(number).ok()?)?;
    Some(partition.start?..partition.end?)
}

/// The end offset of a partition of the log in this round, if it is known.
fn end_offset(topic: &Topic, number: i32) -> Option<i64> {
    topic.partitions.get(usize::try_from(number).ok()?)?.end
}

impl CommitLog {
    /// Reads these partitions up to their ends, or until the deadline, and passes each decoded record to `on_entry`.
    ///
    /// # Errors
    /// The topic cannot be read, usually because the user lacks the permission.
    pub async fn catch_up(
        &mut self,
        source: LogSource<'_>,
        partitions: &BTreeSet<i32>,
        deadline: Instant,
        mut on_entry: impl FnMut(LogEntry),
    ) -> Result<(), ApiError> {
        self.add_partitions(source.topic, partitions);

        // A command often has only one round, so the first consumer stops at the end offsets, and is then dropped.
        // Otherwise its long poll would block the connection for the requests that follow.
        let is_first_round = !self.has_read;
        self.has_read = true;

        while self.has_unread_records(source.topic) {
            let mut consumer = match self.consumer.take() {
                Some(consumer) => consumer,
                None if is_first_round => self.new_consumer(source, |number| end_offset(source.topic, number))?,
                None => {
                    // This consumer has no end offsets, and is kept between rounds. It gets separate connections, so
                    // that a timeout of its lookups does not close the connections that later rounds use.
                    let admin = &source.admin.with_separate_connections();
                    self.new_consumer(LogSource { admin, ..source }, |_| None)?
                }
            };

            let before_deadline = tokio::time::timeout_at(deadline, consumer.next()).await;
            self.consumer = Some(consumer);
            let Ok(event) = before_deadline else { break };

            // The next round replaces a consumer that has failed.
            if event.is_err() {
                self.consumer = None;
            }

            match event? {
                Event::Records(chunk) => {
                    let progress = self.progress.entry(chunk.partition().partition).or_default();
                    progress.read_chunk(&chunk, &mut on_entry)?;
                }
                // Commits may be missing, so only those from here on are known.
                Event::Gap(gap) => {
                    for partition in gap.partitions() {
                        let progress = self.progress.entry(partition.partition).or_default();
                        progress.first_record_ms = None;
                        progress.began_at_log_start = false;
                    }
                }
                // The progress belongs to a topic that is gone, so the next round starts over.
                Event::Recreated(_) | Event::Deleted(_) => *self = Self::default(),
                Event::NewPartition(_) | Event::NewTopic(_) | Event::Assigned(_) | Event::End => {}
            }
        }

        if is_first_round {
            self.consumer = None;
        }
        Ok(())
    }

    /// How many records before its end the reading of a partition starts, if `partition_count` partitions are read.
    fn tail_records(&self, partition_count: usize) -> i64 {
        let mut records = (TAIL_RECORDS / partition_count.max(1) as i64).max(MIN_TAIL_RECORDS);
        if self.is_brief {
            records /= 10;
        }

        match self.max_tail {
            Some(max) => records.min(max),
            None => records,
        }
    }

    /// Chooses the offset at which reading starts, for each of these partitions that has not been read yet.
    fn add_partitions(&mut self, topic: &Topic, partitions: &BTreeSet<i32>) {
        let tail_records = self.tail_records(partitions.len());

        for &number in partitions {
            if let Entry::Vacant(entry) = self.progress.entry(number)
                && let Some(Range { start, end }) = offset_range(topic, number)
            {
                let next = start.max(end - tail_records);
                entry.insert(PartitionProgress {
                    next,
                    began_at_log_start: next == start,
                    ..PartitionProgress::default()
                });

                // Dropping the consumer makes `catch_up` create one that includes this partition.
                self.consumer = None;
            }
        }
    }

    fn has_unread_records(&self, topic: &Topic) -> bool {
        self.progress
            .iter()
            .any(|(number, progress)| end_offset(topic, *number).is_some_and(|end| progress.next < end))
    }

    /// Creates a consumer that resumes in each partition. `end` returns the offset at which it stops there, if any.
    fn new_consumer(&self, source: LogSource<'_>, end: impl Fn(i32) -> Option<i64>) -> Result<Consumer, ApiError> {
        let start = |(number, progress): (&i32, &PartitionProgress)| Assignment {
            partition: TopicPartition::new(source.topic.name.clone(), *number),
            start: Start::Offset(progress.next),
            end: end(*number),
        };
        let assignments = self.progress.iter().map(start).collect();

        let known = KnownTopic {
            name: source.topic.name.clone(),
            id: source.topic_id,
            partitions: i32::try_from(source.topic.partitions.len()).unwrap_or(i32::MAX),
        };
        let settings = Settings {
            fetch: self.fetch_settings(),
            ..Settings::of(source.connect)
        };

        Consumer::with_admin(source.admin, settings, assignments, &[known])
    }

    fn fetch_settings(&self) -> FetchSettings {
        let mut settings = FetchSettings {
            response_bytes: RESPONSE_BYTES,
            isolation: IsolationLevel::ReadUncommitted,
            ..FetchSettings::default()
        };
        if self.is_brief {
            settings.response_bytes = BRIEF_RESPONSE_BYTES;
            settings.partition_bytes = BRIEF_RESPONSE_BYTES;
        }

        settings.buffer_bytes = settings.response_bytes as usize;
        settings
    }

    /// The partitions that may have the commits of a group.
    pub fn partitions_of(&self, group: &str, topic: &Topic) -> Range<i32> {
        if self.has_unknown_placement {
            0..i32::try_from(topic.partitions.len()).unwrap_or(0)
        } else {
            let partition = partition_of(group, topic.partitions.len());
            partition..partition + 1
        }
    }

    /// The progress in the partitions that may hold a group's commits. `None` unless each was read to its end.
    fn finished_partitions(&self, group: &str, topic: &Topic) -> Option<Vec<&PartitionProgress>> {
        let if_finished = |number: i32| {
            let end = end_offset(topic, number)?;
            self.progress.get(&number).filter(|progress| progress.next >= end)
        };
        self.partitions_of(group, topic).map(if_finished).collect()
    }

    /// Whether reading has stopped before the end of a group's partitions.
    pub fn is_cut_short(&self, group: &str, topic: &Topic) -> bool {
        self.has_read && self.finished_partitions(group, topic).is_none()
    }

    /// The time since which every commit of a group has been read.
    pub fn known_since_ms(&self, group: &str, topic: &Topic) -> Option<i64> {
        self.finished_partitions(group, topic)?
            .iter()
            .filter_map(|progress| progress.first_record_ms)
            .max()
    }

    /// Whether every commit of a group that the cluster has kept must have been seen.
    pub fn is_fully_read(&self, group: &str, topic: &Topic) -> bool {
        self.finished_partitions(group, topic)
            .is_some_and(|finished| finished.iter().all(|progress| progress.began_at_log_start))
    }
}

/// Decodes a record by the version of its key: 0 and 1 are offset commits, 2 is the metadata of a classic group, and 5
/// is a member in the consumer protocol. Other kinds of records are skipped, as are any that later releases add.
fn decode(key: Option<&[u8]>, value: Option<&[u8]>, time_ms: i64) -> Option<LogEntry> {
    match split_version(key?).ok()? {
        (0 | 1, _) => decode_commit(key?, value),
        (2, _) => decode_generation(key?, value?, time_ms),
        (5, _) => decode_member(key?, value, time_ms),
        _ => None,
    }
}

fn decode_generation(key: &[u8], value: &[u8], time_ms: i64) -> Option<LogEntry> {
    let key: GroupMetadataKey = read_key(key).ok()?;
    let value: GroupMetadataValue = read_value(value).ok()?;
    // A consumer sends its `max.poll.interval.ms` as its rebalance timeout.
    let intervals_ms = value.members.iter().map(|member| i64::from(member.rebalance_timeout));

    let generation = Generation {
        time_ms,
        members: value.members.len(),
        max_poll_interval_ms: intervals_ms.max().filter(|ms| *ms > 0),
        is_first: value.generation == 1,
    };
    let topics = value
        .members
        .first()
        .and_then(|member| decode_subscription(&member.subscription));

    Some(LogEntry {
        group: key.group,
        topic: StrBytes::default(),
        partition: -1,
        event: GroupEvent::Rebalance(generation, topics.unwrap_or_default()),
    })
}

fn decode_member(key: &[u8], value: Option<&[u8]>, time_ms: i64) -> Option<LogEntry> {
    let key: ConsumerGroupMemberMetadataKey = read_key(key).ok()?;
    let value: Option<ConsumerGroupMemberMetadataValue> = value.map(read_value).transpose().ok()?;
    let topics = value.iter().flat_map(|member| &member.subscribed_topic_names);

    Some(LogEntry {
        group: key.group_id,
        topic: StrBytes::default(),
        partition: -1,
        event: GroupEvent::Member(MemberChange {
            time_ms,
            member_id: key.member_id.to_string(),
            topics: topics.map(ToString::to_string).collect(),
            max_poll_interval_ms: value.map(|member| member.rebalance_timeout_ms.into()),
        }),
    })
}

fn decode_commit(key: &[u8], value: Option<&[u8]>) -> Option<LogEntry> {
    let key: OffsetCommitKey = read_key(key).ok()?;
    let value: Option<OffsetCommitValue> = value.map(read_value).transpose().ok()?;
    Some(LogEntry {
        group: key.group,
        topic: key.topic,
        partition: key.partition,
        event: value.map_or(GroupEvent::Deletion, |value| GroupEvent::Commit {
            offset: value.offset,
            time_ms: value.commit_timestamp,
        }),
    })
}
