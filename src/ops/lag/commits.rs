//! Reads commits from `__consumer_offsets`.

use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, HashMap};
use std::ops::{ControlFlow, Range};

use kt_client::admin::{Admin, IsolationLevel, decode_subscription};
use kt_client::consumer::{Assignment, Chunk, Consumer, Event, KnownTopic, Settings, Start};
use kt_client::fetch::FetchSettings;
use kt_client::{ApiError, ConnectConfig};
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

use super::generations::MemberChange;
use super::{Generation, Topic};

pub const TOPIC: &str = "__consumer_offsets";
/// How many records before the end reading starts: in all, and at least in a partition. The topic may have gigabytes.
const TAIL_RECORDS: i64 = 2_000_000;
const MIN_TAIL_RECORDS: i64 = 50_000;

/// A service keeps its responses small, to save memory.
const RESPONSE_BYTES: i32 = 2 << 20;
/// A quick check reads about 30 MB at most, and does so in two round trips from three brokers.
const BRIEF_RESPONSE_BYTES: i32 = 8 << 20;

/// The partition of the topic in which Kafka has a group's commits.
pub(crate) fn partition_of(group: &str, partitions: usize) -> i32 {
    group.java_hash().checked_abs().unwrap_or(0) % i32::try_from(partitions).unwrap_or(1).max(1)
}

/// What has happened to the offset of a group in a partition.
#[derive(Debug)]
pub struct Logged {
    pub group: StrBytes,
    pub topic: StrBytes,
    pub partition: i32,
    pub happening: Happening,
}

#[derive(Clone, Debug)]
pub enum Happening {
    Commit {
        offset: i64,
        time_ms: i64,
    },
    /// A commit in a transaction that was aborted.
    Abort,
    Deletion,
    /// It concerns the whole group. With the subscription of its first member.
    Rebalance(Generation, Vec<String>),
    /// So does this.
    Member(MemberChange),
}

/// The topic as a round has found it, and the client that has found it.
#[derive(Clone, Copy)]
pub struct LogSource<'a> {
    pub admin: &'a Admin,
    pub connect: &'a ConnectConfig,
    pub topic: &'a Topic,
    /// Nil before Kafka 2.8.
    pub topic_id: Uuid,
}

#[derive(Debug, Default)]
pub struct CommitLog {
    consumer: Option<Consumer>,
    has_read: bool,
    positions: HashMap<i32, Read>,
    /// Whether the cluster places groups in another way than Kafka, as Redpanda does.
    pub is_placed_otherwise: bool,
    /// Whether a tenth of the usual tail is enough.
    pub is_brief: bool,
    /// How many records of each partition are enough, for a caller that only needs the latest commits.
    pub max_tail: Option<i64>,
}

/// What has been read of a partition.
#[derive(Debug, Default)]
struct Read {
    next: i64,
    /// The time of the first record.
    first_ms: Option<i64>,
    is_from_start: bool,
    /// The commits of open transactions, by producer. Reading only committed records would stop at the first of them.
    open: HashMap<i64, Vec<Logged>>,
}

impl Read {
    fn take(&mut self, chunk: &Chunk, each: &mut impl FnMut(Logged)) -> Result<(), ApiError> {
        let mut parts = chunk.transaction_parts().into_iter().peekable();
        let Self { first_ms, open, .. } = self;
        self.next = chunk.visit_raw(&mut |record| {
            first_ms.get_or_insert(record.timestamp);
            while let Some(part) = parts.next_if(|part| part.offsets.end <= record.offset) {
                end_transaction(open, part.producer_id, part.commits, each);
            }
            let transaction = parts.peek().filter(|part| part.offsets.contains(&record.offset));
            match (decode(record.key, record.value, record.timestamp), transaction) {
                (Some(logged), Some(part)) => open.entry(part.producer_id).or_default().push(logged),
                (Some(logged), None) => each(logged),
                (None, _) => {}
            }
            ControlFlow::Continue(())
        })?;
        parts.for_each(|part| end_transaction(&mut self.open, part.producer_id, part.commits, each));
        Ok(())
    }
}

/// `commits` is `None` for a batch that is no marker.
fn end_transaction(
    open: &mut HashMap<i64, Vec<Logged>>,
    producer: i64,
    commits: Option<bool>,
    each: &mut impl FnMut(Logged),
) {
    let Some(commits) = commits else { return };
    for mut logged in open.remove(&producer).unwrap_or_default() {
        if !commits {
            logged.happening = Happening::Abort;
        }
        each(logged);
    }
}

impl CommitLog {
    /// Reads these partitions up to their ends, or until the deadline.
    ///
    /// # Errors
    /// Above all, the lack of the right to read the topic.
    pub async fn catch_up(
        &mut self,
        source: LogSource<'_>,
        wanted: &BTreeSet<i32>,
        deadline: Instant,
        mut each: impl FnMut(Logged),
    ) -> Result<(), ApiError> {
        let partition = |number: i32| source.topic.partitions.get(usize::try_from(number).ok()?);
        let end = |number: i32| partition(number)?.end;
        let tail = (TAIL_RECORDS / wanted.len().max(1) as i64).max(MIN_TAIL_RECORDS);
        let tail = if self.is_brief { tail / 10 } else { tail };
        let tail = self.max_tail.map_or(tail, |max| tail.min(max));

        for &number in wanted {
            if let Entry::Vacant(entry) = self.positions.entry(number)
                && let Some((start, end)) = partition(number).and_then(|partition| partition.start.zip(partition.end))
            {
                let next = start.max(end - tail);
                entry.insert(Read {
                    next,
                    is_from_start: next == start,
                    ..Read::default()
                });
                self.consumer = None;
            }
        }

        // A command often has only one round. A long poll would keep its connection from the requests that follow.
        let is_first_round = !std::mem::replace(&mut self.has_read, true);

        while self
            .positions
            .iter()
            .any(|(n, read)| end(*n).is_some_and(|end| read.next < end))
        {
            let mut consumer = match self.consumer.take() {
                Some(consumer) => consumer,
                None if is_first_round => self.follow(source, end)?,
                None => {
                    // This one stays. A timeout of its lookups must not close the connections of later rounds.
                    let admin = &source.admin.with_separate_connections();
                    self.follow(LogSource { admin, ..source }, |_| None)?
                }
            };
            let event = tokio::time::timeout_at(deadline, consumer.next()).await;
            self.consumer = Some(consumer);
            let Ok(event) = event else { break };
            match event.inspect_err(|_| self.consumer = None)? {
                Event::Records(chunk) => {
                    let read = self.positions.entry(chunk.partition().partition).or_default();
                    read.take(&chunk, &mut each)?;
                }
                // Commits may be missing, so only those from here on are known.
                Event::Gap(gap) => {
                    for partition in gap.partitions() {
                        let read = self.positions.entry(partition.partition).or_default();
                        (read.first_ms, read.is_from_start) = (None, false);
                    }
                }
                Event::Recreated(_) | Event::Deleted(_) => *self = Self::default(),
                Event::NewPartition(_) | Event::NewTopic(_) | Event::Assigned(_) | Event::End => {}
            }
        }

        if is_first_round {
            self.consumer = None;
        }
        Ok(())
    }

    fn follow(&self, source: LogSource<'_>, end: impl Fn(i32) -> Option<i64>) -> Result<Consumer, ApiError> {
        let start = |(number, read): (&i32, &Read)| Assignment {
            partition: TopicPartition::new(source.topic.name.clone(), *number),
            start: Start::Offset(read.next),
            end: end(*number),
        };
        let assignments = self.positions.iter().map(start).collect();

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
        match self.is_placed_otherwise {
            true => 0..i32::try_from(topic.partitions.len()).unwrap_or(0),
            false => {
                let partition = partition_of(group, topic.partitions.len());
                partition..partition + 1
            }
        }
    }

    /// What has been read of the partitions of a group. `None` unless each was read to its end.
    fn reads(&self, group: &str, topic: &Topic) -> Option<Vec<&Read>> {
        let read = |number: i32| {
            let end = topic.partitions.get(usize::try_from(number).ok()?)?.end?;
            self.positions.get(&number).filter(|read| read.next >= end)
        };
        self.partitions_of(group, topic).map(read).collect()
    }

    /// Whether reading has stopped before the end of a group's partitions.
    pub fn is_cut_short(&self, group: &str, topic: &Topic) -> bool {
        self.has_read && self.reads(group, topic).is_none()
    }

    /// From when on all commits of a group are known.
    pub fn known_since_ms(&self, group: &str, topic: &Topic) -> Option<i64> {
        self.reads(group, topic)?.iter().filter_map(|read| read.first_ms).max()
    }

    /// Whether every commit of a group that the cluster has kept must have been seen.
    pub fn is_whole(&self, group: &str, topic: &Topic) -> bool {
        let reads = self.reads(group, topic);
        reads.is_some_and(|reads| reads.iter().all(|read| read.is_from_start))
    }
}

/// The topic has other records, too, and later releases may add kinds.
fn decode(key: Option<&[u8]>, value: Option<&[u8]>, time_ms: i64) -> Option<Logged> {
    match split_version(key?).ok()? {
        (0 | 1, _) => decode_commit(key?, value),
        (2, _) => decode_generation(key?, value?, time_ms),
        (5, _) => decode_member(key?, value, time_ms),
        _ => None,
    }
}

fn decode_generation(key: &[u8], value: &[u8], time_ms: i64) -> Option<Logged> {
    let key: GroupMetadataKey = read_key(key).ok()?;
    let value: GroupMetadataValue = read_value(value).ok()?;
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

    Some(Logged {
        group: key.group,
        topic: StrBytes::default(),
        partition: -1,
        happening: Happening::Rebalance(generation, topics.unwrap_or_default()),
    })
}

fn decode_member(key: &[u8], value: Option<&[u8]>, time_ms: i64) -> Option<Logged> {
    let key: ConsumerGroupMemberMetadataKey = read_key(key).ok()?;
    let value: Option<ConsumerGroupMemberMetadataValue> = value.map(read_value).transpose().ok()?;
    let topics = value.iter().flat_map(|member| &member.subscribed_topic_names);

    Some(Logged {
        group: key.group_id,
        topic: StrBytes::default(),
        partition: -1,
        happening: Happening::Member(MemberChange {
            time_ms,
            member_id: key.member_id.to_string(),
            topics: topics.map(ToString::to_string).collect(),
            max_poll_interval_ms: value.map(|member| member.rebalance_timeout_ms.into()),
        }),
    })
}

fn decode_commit(key: &[u8], value: Option<&[u8]>) -> Option<Logged> {
    let key: OffsetCommitKey = read_key(key).ok()?;
    let value: Option<OffsetCommitValue> = value.map(read_value).transpose().ok()?;
    Some(Logged {
        group: key.group,
        topic: key.topic,
        partition: key.partition,
        happening: value.map_or(Happening::Deletion, |value| Happening::Commit {
            offset: value.offset,
            time_ms: value.commit_timestamp,
        }),
    })
}
