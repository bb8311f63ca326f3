//! Reads a few records of a topic, which show how its producers write.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use kt_client::consumer::{Assignment, Consumer, Event, Settings, Start};
use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::record::Record;

use super::Target;
use crate::records::{LeaderTimeouts, OwnedRecord, Partitions, Selection, last};

const SAMPLED_RECORDS: usize = 10;
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(10);
/// The bit of `AclOperation.READ` in a topic's authorized operations.
const READ: i32 = 1 << 3;

const MAX_PARTITIONS: usize = 16;
/// At each end of a partition. The markers of transactions take offsets too.
const OFFSETS_AT_END: i64 = 8;
/// A broker sends the first batch even if it is larger.
const FETCH_BYTES: &str = "65536";

/// The offsets that each partition has.
pub type Extents = BTreeMap<TopicPartition, Range<i64>>;

impl Target {
    /// What the topic's name and last records say about its cleanup policy, for a user who may not read its configs.
    pub(crate) async fn looks_compacted(&mut self) -> Truth<()> {
        // Kafka Streams compacts the changelogs of its stores.
        let is_changelog = self.topic.ends_with("-changelog");
        let records = self.last_records().await.unwrap_or_default();

        let lacks_key = |record: &OwnedRecord| record.with(|record| record.received.key.is_none());
        let is_tombstone = |record: &OwnedRecord| record.with(|record| record.received.value.is_none());

        // A compacted topic rejects records without a key.
        if records.iter().any(lacks_key) {
            Truth::No
        } else if is_changelog || records.iter().any(is_tombstone) {
            Truth::Yes
        } else {
            Truth::Unknown(())
        }
    }

    /// Whether one of the topic's last records is known to have a key.
    pub(crate) async fn shows_keys(&mut self) -> bool {
        let records = self.last_records().await.unwrap_or_default();

        records
            .iter()
            .any(|record| record.with(|record| record.received.key.is_some()))
    }

    /// Reads the oldest and the newest records of the partitions, and returns what `inspect` makes of those that have
    /// arrived within `limit`. Unlike the last records alone, they also show what other writes have buried.
    pub async fn sample_ends<T>(
        &self,
        extents: &Extents,
        limit: Duration,
        inspect: impl Fn(&Record<'_>) -> T,
    ) -> Vec<T> {
        let at_start = |offsets: &Range<i64>| offsets.start..offsets.end.min(offsets.start + OFFSETS_AT_END);
        let at_end = |offsets: &Range<i64>| offsets.start.max(offsets.end - OFFSETS_AT_END)..offsets.end;
        let mut oldest = Vec::new();
        let mut newest = Vec::new();

        let both = async {
            tokio::join!(
                self.fetch(assignments(extents, at_start), limit, |record| oldest
                    .push(inspect(record))),
                self.fetch(assignments(extents, at_end), limit, |record| newest
                    .push(inspect(record)))
            )
        };
        let _ = tokio::time::timeout(limit, both).await;

        oldest.append(&mut newest);
        oldest
    }

    async fn fetch(&self, assignments: Vec<Assignment>, limit: Duration, mut visit: impl FnMut(&Record<'_>)) {
        let mut props = self.props.clone();
        props.set("isolation.level", "read_uncommitted");
        props.set("auto.offset.reset", "earliest");
        props.set("fetch.min.bytes", "1");
        props.set("max.partition.fetch.bytes", FETCH_BYTES);

        let Ok(mut consumer) = Consumer::of_range(Settings::new(&props), assignments, &[], limit) else {
            return;
        };
        while let Ok(event) = consumer.next().await {
            match event {
                // The records before a corrupt batch have been visited.
                Event::Records(chunk) => {
                    let _ = chunk.visit_raw(&mut |record| {
                        visit(record);
                        ControlFlow::Continue(())
                    });
                }
                Event::Gap(_) | Event::Assigned(_) | Event::NewPartition(_) | Event::NewTopic(_) => {}
                Event::End | Event::Recreated(_) | Event::Deleted(_) => return,
            }
        }
    }

    /// `None` if they cannot be read. Only the first call asks the cluster.
    pub(super) async fn last_records(&mut self) -> Option<&[OwnedRecord]> {
        if !self.is_sampled {
            self.is_sampled = true;
            self.sample = self.read_last(SAMPLED_RECORDS).await;
        }

        self.sample.as_deref()
    }

    /// The oldest comes first. `None` if they cannot be read in time.
    pub(super) async fn read_last(&mut self, count: usize) -> Option<Vec<OwnedRecord>> {
        tokio::time::timeout(SAMPLE_TIMEOUT, self.find_last(count)).await.ok()?
    }

    async fn find_last(&mut self, count: usize) -> Option<Vec<OwnedRecord>> {
        let admin = self.admin().await?;
        let with_operations = true;
        let topics = [self.topic.clone()];
        let (_, described) = admin.describe_topics(&topics, with_operations).await.pop()?;

        // A denied request would show up in the cluster's audit log.
        let operations = described.ok()?.authorized_operations;
        if operations != i32::MIN && operations & READ == 0 {
            return None;
        }

        let partitions = Partitions::with(&admin, &self.props, &self.topic, LeaderTimeouts::default()).await;
        let selection = Selection::default();
        let found = last::find(partitions.ok()?, count, &selection).await;

        Some(found.ok()?.records)
    }
}

fn assignments(extents: &Extents, part: impl Fn(&Range<i64>) -> Range<i64>) -> Vec<Assignment> {
    let assignments = extents.iter().take(MAX_PARTITIONS).map(|(partition, offsets)| {
        let offsets = part(offsets);

        let mut assignment = Assignment::new(partition.clone(), Start::Offset(offsets.start));
        assignment.end = Some(offsets.end);
        assignment
    });

    assignments.collect()
}
