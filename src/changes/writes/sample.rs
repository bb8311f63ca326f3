//! Reads a few records of a topic, which show how its producers write.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_common::time::short_duration;
use kt_formats::check::Truth;
use kt_formats::record::Record;
use kt_formats::wire::ErrorCode;
use kt_records::last::{self, Wanted};
use kt_records::{Cause, Event, Gap, LeaderTimeouts, OwnedRecord, Partitions, Reader, Selection, Times};

use super::key_homes::KeyHomes;
use super::topic::{Facts, TargetTopic};

const SAMPLED_RECORDS: usize = 10;
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(10);
/// The sample of a compacted topic also has to show where its keys are, and a write is refused without it.
const SAMPLED_KEYS: usize = 64;
const KEYS_TIMEOUT: Duration = Duration::from_secs(30);

const MAX_PARTITIONS: usize = 16;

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

/// What the topic's name and last records say about its cleanup policy, for a user who may not read its configs.
pub(crate) async fn looks_compacted(admin: &Admin, topic: &str) -> Truth<()> {
    // Kafka Streams compacts the changelogs of its stores.
    let is_changelog = topic.ends_with("-changelog");
    let mut topic = TargetTopic::new(admin, topic);
    let records = topic.last_records().await.unwrap_or_default();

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

/// Visits each record of a range with its partition.
///
/// # Errors
/// A part of the range cannot be read. What retention has deleted meanwhile does not count.
pub(super) async fn visit_all(
    mut reader: Reader,
    mut visit: impl FnMut(i32, &Record<'_>),
    progress: impl Fn(u64),
) -> Result<(), ApiError> {
    let mut visited = 0;

    loop {
        match reader.next().await? {
            Event::Records(chunk) => {
                let partition = chunk.partition().partition;

                chunk.visit_raw(&mut |record| {
                    visit(partition, record);
                    visited += 1;
                    ControlFlow::Continue(())
                })?;
                progress(visited);
            }
            Event::Missing(Gap::Offsets {
                cause: Cause::Deleted, ..
            }) => {}
            Event::Missing(gap) => return Err(ApiError::kafka(gap.to_string())),
            Event::End => return Ok(()),
        }
    }
}

impl TargetTopic {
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
        let (mut spans, mut gaps) = kt_records::Range::ALL.spans(&mut partitions).await?;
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
