//! Reads a few records of a topic, which show how its producers write.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::consumer::{Assignment, Consumer, Event, Settings, Start};
use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::record::Record;
use kt_formats::wire::ErrorCode;

use super::key_homes::KeyHomes;
use super::{Facts, Target};
use crate::records::last::{self, Wanted};
use crate::records::{self, LeaderTimeouts, OwnedRecord, Partitions, Selection, Times};
use crate::time::short_duration;

const SAMPLED_RECORDS: usize = 10;
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(10);
/// The sample of a compacted topic also has to show where its keys are, and a write is refused without it.
const SAMPLED_KEYS: usize = 64;
const KEYS_TIMEOUT: Duration = Duration::from_secs(30);

const MAX_PARTITIONS: usize = 16;
/// At each end of a partition. The markers of transactions take offsets too.
const OFFSETS_AT_END: i64 = 8;
/// A broker sends the first batch even if it is larger.
const FETCH_BYTES: &str = "65536";

/// The offsets that each partition has.
pub type Extents = BTreeMap<TopicPartition, Range<i64>>;

/// What reading the topic's last records has brought.
#[derive(Debug)]
pub(super) enum Sampled {
    Records {
        /// The oldest comes first.
        records: Vec<OwnedRecord>,
        /// Whether the topic has no others.
        is_complete: bool,
    },
    /// This user may not read the topic, or cannot describe it.
    Denied,
    /// With the reason.
    Failed(String),
}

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

    /// The oldest comes first. `None` if they cannot be read.
    pub(super) async fn last_records(&mut self) -> Option<&[OwnedRecord]> {
        match self.sample().await {
            Sampled::Records { records, .. } => Some(&records[records.len().saturating_sub(SAMPLED_RECORDS)..]),
            Sampled::Denied | Sampled::Failed(_) => None,
        }
    }

    /// Only the first call asks the cluster.
    pub(super) async fn sample(&mut self) -> &Sampled {
        let sample = match self.sample.take() {
            Some(sample) => sample,
            None => self.read_sample().await,
        };

        self.sample.insert(sample)
    }

    async fn read_sample(&mut self) -> Sampled {
        // A denied request would show up in the cluster's audit log.
        let Some(facts) = self.facts().await.filter(|facts| facts.may_read) else {
            return Sampled::Denied;
        };

        let limit = if facts.can_split_keys() {
            KEYS_TIMEOUT
        } else {
            SAMPLE_TIMEOUT
        };
        let sample = match tokio::time::timeout(limit, self.find_last(facts)).await {
            Ok(Ok(sample)) => sample,
            Ok(Err(e)) if e.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED => Sampled::Denied,
            Ok(Err(e)) => Sampled::Failed(e.text().to_string()),
            Err(_) => Sampled::Failed(format!(
                "no response within {}",
                short_duration(limit.as_millis() as i64)
            )),
        };

        if let Sampled::Records { records, is_complete } = &sample
            && facts.can_split_keys()
        {
            self.key_homes = KeyHomes::of(records, *is_complete, facts.partitions);
        }
        sample
    }

    async fn find_last(&mut self, facts: Facts) -> Result<Sampled, ApiError> {
        let mut partitions = self.partitions().await?;
        let (mut spans, mut gaps) = records::Range::ALL.spans(&mut partitions).await?;
        spans.retain(|span| span.end > Some(span.start));

        // Any partition shows the format of the records, but each has other keys.
        let mut count = SAMPLED_KEYS;
        let mut is_complete = gaps.is_empty();
        if !facts.can_split_keys() {
            count = SAMPLED_RECORDS;
            is_complete &= spans.len() <= MAX_PARTITIONS;
            spans.truncate(MAX_PARTITIONS);
        }

        let numbers = BTreeSet::from_iter(spans.iter().map(|span| span.partition.partition));
        partitions.retain(|number| numbers.contains(&number));

        let selection = Selection::default();
        let mut found = last::find_in(partitions, spans, Wanted::InTotal(count), Times::ALL, &selection).await?;
        is_complete &= found.gaps.is_empty() && found.records.len() < count;

        gaps.append(&mut found.gaps);
        if let (Some(gap), []) = (gaps.first(), &found.records[..]) {
            return Ok(Sampled::Failed(gap.to_string()));
        }
        Ok(Sampled::Records {
            records: found.records,
            is_complete,
        })
    }

    /// The reader sees what is on the brokers' disks, also behind an open transaction.
    pub(super) async fn partitions(&mut self) -> Result<Partitions, ApiError> {
        let mut props = self.props.clone();
        props.set("isolation.level", "read_uncommitted");

        match &self.admin {
            Some(admin) => Partitions::with(admin, &props, &self.topic, LeaderTimeouts::default()).await,
            None => Partitions::of_topics(&props, std::slice::from_ref(&self.topic), LeaderTimeouts::default()).await,
        }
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
