//! Reads commits from `__consumer_offsets`.

use std::collections::{BTreeSet, HashMap};
use std::ops::ControlFlow;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::fetch::{FetchSettings, Fetcher, Start};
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
    fetcher: Option<Fetcher>,
    /// By partition: the next offset, and the time of the first record that was read.
    positions: HashMap<i32, (i64, Option<i64>)>,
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
                self.positions
                    .insert(tp.partition, (start.offset.max(end - tail), None));
                self.fetcher = None;
            }
        }
        while self
            .positions
            .iter()
            .any(|(n, (next, _))| end(*n).is_some_and(|end| *next < end))
        {
            let mut fetcher = match self.fetcher.take() {
                Some(fetcher) => fetcher,
                None => {
                    let starts = self
                        .positions
                        .iter()
                        .map(|(n, (next, _))| (tp(*n), Start::Offset(*next)));
                    let settings = FetchSettings {
                        response_bytes: 2 << 20,
                        buffer_bytes: 2 << 20,
                        ..FetchSettings::default()
                    };
                    Fetcher::start(connect, settings, starts.collect())?
                }
            };
            let Ok(step) = tokio::time::timeout_at(deadline, fetcher.next_step()).await else {
                self.fetcher = Some(fetcher);
                break;
            };
            let fetched = step.unwrap_or_else(|| Err(ApiError::kafka("The fetch thread has stopped.")))?;
            let (next, first_ms) = self.positions.entry(fetched.partition.partition).or_default();
            fetched.visit(|record| {
                first_ms.get_or_insert(record.timestamp);
                decode(record.key, record.value, &mut each);
                ControlFlow::Continue(())
            })?;
            (*next, self.fetcher) = (fetched.next_offset, Some(fetcher));
        }
        Ok(())
    }

    /// From when on all commits in a partition are known. `None` if it has not been read to its end.
    pub fn known_since_ms(&self, topic: &Topic, number: i32) -> Option<i64> {
        let ((next, first_ms), end) = (
            self.positions.get(&number)?,
            topic.partitions.get(usize::try_from(number).ok()?)?.end?,
        );
        first_ms.filter(|_| *next >= end)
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
