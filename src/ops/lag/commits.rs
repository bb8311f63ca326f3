//! Reads commits from `__consumer_offsets`.

use std::collections::{BTreeSet, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::consumer::{Assignment, Event, Follower, Scope, Settings, Start};
use kt_client::fetch::FetchSettings;
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::internal_topic::keyed::{read_key, read_value, split_version};
use kt_formats::internal_topic::record::group::{OffsetCommitKey, OffsetCommitValue};
use kt_java::hash::JavaHash;
use tokio::time::Instant;

use super::Topic;

pub const TOPIC: &str = "__consumer_offsets";
/// How many records before the end reading starts: in all, and at least in a partition. The topic may have gigabytes.
const TAIL_RECORDS: i64 = 2_000_000;
const MIN_TAIL_RECORDS: i64 = 50_000;

/// The partition of the topic that has a group's commits.
pub fn partition_of(group: &str, topic: &Topic) -> i32 {
    group.java_hash().checked_abs().unwrap_or(0) % i32::try_from(topic.partitions.len()).unwrap_or(1).max(1)
}

/// A commit of a group, or without one, the deletion of its offset.
#[derive(Debug)]
pub struct Logged<'a> {
    pub group: &'a str,
    pub topic: &'a str,
    pub partition: i32,
    /// The offset, and the time in milliseconds.
    pub commit: Option<(i64, i64)>,
}

#[derive(Debug, Default)]
pub struct CommitLog {
    follower: Option<Follower>,
    positions: HashMap<i32, Read>,
}

/// What has been read of a partition.
#[derive(Debug, Default)]
struct Read {
    next: i64,
    /// The time of the first record.
    first_ms: Option<i64>,
}

impl CommitLog {
    /// Reads these partitions up to their ends, or until the deadline.
    ///
    /// # Errors
    /// Above all, the lack of the right to read the topic.
    pub async fn catch_up(
        &mut self,
        (admin, connect): (&Admin, &ConnectConfig),
        (topic, wanted): (&Topic, &BTreeSet<i32>),
        deadline: Instant,
        mut each: impl FnMut(Logged<'_>),
    ) -> Result<(), ApiError> {
        let end = |number: i32| topic.partitions.get(usize::try_from(number).ok()?)?.end;
        let tp = |number: i32| TopicPartition::new(topic.name.clone(), number);
        let new = wanted
            .iter()
            .copied()
            .filter(|n| !self.positions.contains_key(n) && end(*n).is_some());
        let lookups = Vec::from_iter(new.map(|n| (tp(n), OffsetSpec::Earliest)));
        let tail = (TAIL_RECORDS / wanted.len().max(1) as i64).max(MIN_TAIL_RECORDS);
        for (tp, start) in admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await {
            if let Some((start, end)) = start.ok().zip(end(tp.partition)) {
                let next = start.offset.max(end - tail);
                self.positions.insert(tp.partition, Read { next, first_ms: None });
                self.follower = None;
            }
        }
        while self
            .positions
            .iter()
            .any(|(n, read)| end(*n).is_some_and(|end| read.next < end))
        {
            let mut follower = match self.follower.take() {
                Some(follower) => follower,
                None => self.follow(connect, &topic.name)?,
            };
            let event = tokio::time::timeout_at(deadline, follower.next()).await;
            self.follower = Some(follower);
            let Ok(event) = event else { break };
            match event? {
                Event::Records(chunk) => {
                    let read = self.positions.entry(chunk.partition().partition).or_default();
                    read.next = chunk.visit_raw(&mut |record| {
                        read.first_ms.get_or_insert(record.timestamp);
                        decode(record.key, record.value, &mut each);
                        ControlFlow::Continue(())
                    })?;
                }
                // Commits may be missing, so only those from here on are known.
                Event::Gap(gap) => {
                    for partition in gap.partitions() {
                        self.positions.entry(partition.partition).or_default().first_ms = None;
                    }
                }
                Event::Recreated(_) | Event::Deleted(_) => *self = Self::default(),
                Event::NewPartition(_) | Event::NewTopic(_) | Event::Assigned(_) | Event::End => {}
            }
        }
        Ok(())
    }

    fn follow(&self, connect: &ConnectConfig, topic: &Arc<str>) -> Result<Follower, ApiError> {
        let start = |(number, read): (&i32, &Read)| {
            Assignment::new(TopicPartition::new(topic.clone(), *number), Start::Offset(read.next))
        };
        let settings = Settings {
            fetch: FetchSettings {
                response_bytes: 2 << 20,
                buffer_bytes: 2 << 20,
                ..FetchSettings::default()
            },
            ..Settings::of(connect)
        };
        Follower::assigned(
            settings,
            self.positions.iter().map(start).collect(),
            Scope::Assigned,
            &[],
        )
    }

    /// From when on all commits in a partition are known. `None` if it has not been read to its end.
    pub fn known_since_ms(&self, topic: &Topic, number: i32) -> Option<i64> {
        let read = self.positions.get(&number)?;
        let end = topic.partitions.get(usize::try_from(number).ok()?)?.end?;
        read.first_ms.filter(|_| read.next >= end)
    }
}

/// The topic has other records, too, and later releases may add kinds.
fn decode(key: Option<&[u8]>, value: Option<&[u8]>, each: &mut impl FnMut(Logged<'_>)) -> Option<()> {
    let key = key.filter(|key| matches!(split_version(key), Ok((0 | 1, _))))?;
    let key: OffsetCommitKey = read_key(key).ok()?;
    let value: Option<OffsetCommitValue> = value.map(read_value).transpose().ok()?;
    let commit = value.map(|value| (value.offset, value.commit_timestamp));
    each(Logged {
        group: &key.group,
        topic: &key.topic,
        partition: key.partition,
        commit,
    });
    Some(())
}
