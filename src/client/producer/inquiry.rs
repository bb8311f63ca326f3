//! Asks the cluster what has become of batches whose responses were lost.
//!
//! DescribeProducers (KIP-664) shows whether a leader remembers the producer, and its last sequence number. The log shows
//! the batches themselves. Both need the Read permission. The end of the log does not, and if nothing has been appended
//! since the last acknowledged batch, that settles it, too.

use std::collections::HashMap;
use std::ops::Range;
use std::time::Duration;

use kt_formats::TopicPartition;
use kt_formats::record::batch::decrement_sequence;
use kt_formats::record::{BatchHeader, TimestampType};
use kt_java::lang::now_ms;

use super::{Sequence, Written};
use crate::admin::{Admin, IsolationLevel, OffsetSpec, ProducerState};
use crate::consumer::{self, Assignment, Consumer, Event, Start};
use crate::error::ApiError;

/// A broker forgets a producer whose last batch has older timestamps than `producer.id.expiration.ms`. That is one day by
/// default, from which this leaves an hour for retries and for clocks that differ.
const REMEMBERED_FOR: Duration = Duration::from_secs(23 * 60 * 60);

/// How far a broker's clock may be behind this one's, for a topic that takes its timestamps from the broker.
const CLOCK_SKEW_MS: i64 = 60 * 60 * 1000;

/// Proof that a partition has none of the batches in doubt.
#[derive(Debug)]
pub(super) struct Absence(());

impl Absence {
    /// The batches were sent to another cluster, or to a partition that no longer exists.
    pub fn of_replaced_partition() -> Self {
        Self(())
    }
}

/// The batches in doubt of one partition.
#[derive(Debug)]
pub(super) struct Question {
    pub partition: TopicPartition,
    /// That of the first batch.
    pub first: Sequence,
    /// That of the last batch. Once it is found, the search ends.
    pub last: Sequence,
    /// The records of the first batch.
    pub first_record_count: i32,
    /// The lowest of the batches' maximum timestamps.
    pub timestamp_ms: i64,
    /// The offset after the last record that was acknowledged, if one was.
    pub acknowledged_end: Option<i64>,
    /// Whether a retry would settle the doubt, provided that the leader remembers the producer.
    pub can_retry: bool,
}

#[derive(Debug)]
pub(super) struct StoredBatch {
    pub base_sequence: i32,
    pub record_count: i32,
    pub written: Written,
}

#[derive(Debug)]
pub(super) enum Finding {
    /// The leader remembers the producer, so it does not append a batch twice.
    Remembered,
    /// All in-sync replicas have these batches of the producer. There is at least one.
    Stored(Vec<StoredBatch>),
    Absent(Absence),
    /// The leader has failed or moved. Asking again may help.
    Unanswered(ApiError),
    Inconclusive(ApiError),
    /// The leader once knew the producer and no longer does, so it would append a retry. The log does not help, for this
    /// reason.
    Forgotten(ApiError),
}

impl Finding {
    fn of_error(cause: ApiError) -> Self {
        if cause.is_retriable() {
            Self::Unanswered(cause)
        } else {
            Self::Inconclusive(cause)
        }
    }
}

impl Question {
    pub fn may_be_forgotten(&self) -> bool {
        let age_ms = now_ms().saturating_sub(self.timestamp_ms);
        u128::try_from(age_ms).is_ok_and(|age_ms| age_ms > REMEMBERED_FOR.as_millis())
    }

    fn is_about(&self, producer_id: i64, epoch: i32) -> bool {
        let producer = self.first.producer;
        producer.id == producer_id && i32::from(producer.epoch) == epoch
    }

    /// Sequence numbers wrap around, so "later" means less than half of their range ahead.
    fn has_begun_by(&self, sequence_number: i32) -> bool {
        decrement_sequence(sequence_number, self.first.number) < i32::MAX / 2
    }
}

/// What the leader has said about the producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Memory {
    /// It has at least the first batch, but its consumers may not.
    HasSome,
    DoesNotKnowProducer,
    NotAvailable,
}

/// Returns a finding for each question.
pub(super) async fn ask(admin: &Admin, questions: &[Question]) -> HashMap<TopicPartition, Finding> {
    // If a leader is gone, the producer has to look it up again.
    let admin = &admin.once();
    let partitions: Vec<_> = questions.iter().map(|question| question.partition.clone()).collect();
    let described = admin.describe_producers(&partitions, None).await;

    let mut findings = HashMap::new();
    let mut open = Vec::new();
    for (question, (partition, producers)) in questions.iter().zip(described) {
        match judge_memory(admin, question, producers) {
            Ok(finding) => drop(findings.insert(partition, finding)),
            Err(memory) => open.push((question, memory)),
        }
    }

    if !open.is_empty() {
        findings.extend(search_logs(admin, &open).await);
    }
    findings
}

/// Returns what the leader remembers if that does not answer the question.
fn judge_memory(
    admin: &Admin,
    question: &Question,
    producers: Result<Vec<ProducerState>, ApiError>,
) -> Result<Finding, Memory> {
    let producers = match producers {
        Ok(producers) => producers,
        Err(cause) if !admin.tolerates(&cause) && cause.is_retriable() => return Ok(Finding::Unanswered(cause)),
        // Every Kafka producer relies on this.
        Err(_) if question.can_retry && !question.may_be_forgotten() => return Ok(Finding::Remembered),
        Err(_) => return Err(Memory::NotAvailable),
    };

    let own = producers
        .iter()
        .find(|state| question.is_about(state.producer_id, state.producer_epoch) && state.last_sequence >= 0);

    match own {
        None => Err(Memory::DoesNotKnowProducer),
        Some(_) if question.can_retry => Ok(Finding::Remembered),
        Some(state) if question.has_begun_by(state.last_sequence) => Err(Memory::HasSome),
        Some(_) => Ok(Finding::Absent(Absence(()))),
    }
}

/// The search in one partition's log.
struct Search<'a> {
    question: &'a Question,
    memory: Memory,
    stored: Vec<StoredBatch>,
    /// The offsets that have not been read yet.
    left: Range<i64>,
    /// Why some offsets could not be read.
    obstacle: Option<ApiError>,
}

impl Search<'_> {
    fn is_over(&self) -> bool {
        let has_last = |batch: &StoredBatch| batch.base_sequence == self.question.last.number;
        self.left.is_empty() || self.stored.last().is_some_and(has_last)
    }

    /// Moves past offsets that have no batch of records.
    fn skip_to(&mut self, offset: i64) {
        // Transaction markers also leave holes, but of one offset each.
        let could_hold_first_batch = offset - self.left.start >= i64::from(self.question.first_record_count);
        if could_hold_first_batch && self.stored.is_empty() && self.memory != Memory::HasSome {
            self.obstacle
                .get_or_insert_with(|| ApiError::kafka("compaction may have removed them since"));
        }

        self.left.start = self.left.start.max(offset);
    }

    fn note_batch(&mut self, header: &BatchHeader) {
        self.skip_to(header.base_offset);
        self.left.start = self
            .left
            .start
            .max(header.base_offset + i64::from(header.last_offset_delta) + 1);

        let is_own = self.question.is_about(header.producer_id, header.producer_epoch.into());
        if !is_own || header.base_sequence < 0 || !self.question.has_begun_by(header.base_sequence) {
            return;
        }

        let has_brokers_time = header.timestamp_type() == TimestampType::LogAppendTime;
        self.stored.push(StoredBatch {
            base_sequence: header.base_sequence,
            // Compaction removes records, but keeps the offset of the last.
            record_count: header.last_offset_delta.saturating_add(1),
            written: Written {
                offset: header.base_offset,
                log_append_time_ms: has_brokers_time.then_some(header.max_timestamp),
            },
        });
    }

    fn finish(self) -> Finding {
        let is_forgotten = self.memory == Memory::DoesNotKnowProducer && self.question.first.number > 0;
        let has_first = |batch: &StoredBatch| batch.base_sequence == self.question.first.number;

        let obstacle = match self.obstacle {
            _ if self.stored.first().is_some_and(has_first) => return Finding::Stored(self.stored),
            Some(cause) if cause.is_retriable() => return Finding::Unanswered(cause),
            Some(cause) => cause,
            None if !self.stored.is_empty() => ApiError::kafka("its log has only the later ones"),
            None if !self.left.is_empty() => ApiError::kafka("the search in its log took too long"),
            None if self.memory == Memory::HasSome => {
                ApiError::kafka("the leader has records that consumers cannot read yet")
            }
            None => return Finding::Absent(Absence(())),
        };

        if is_forgotten {
            Finding::Forgotten(obstacle)
        } else {
            Finding::Inconclusive(obstacle)
        }
    }
}

async fn search_logs(admin: &Admin, open: &[(&Question, Memory)]) -> Vec<(TopicPartition, Finding)> {
    let list = async |spec: fn(&Question) -> OffsetSpec| {
        let specs: Vec<_> = open
            .iter()
            .map(|(question, _)| (question.partition.clone(), spec(question)))
            .collect();
        admin.list_offsets(&specs, IsolationLevel::ReadUncommitted).await
    };
    let (starts, ends, offsets_by_time) = tokio::join!(
        list(|_| OffsetSpec::Earliest),
        list(|_| OffsetSpec::Latest),
        list(spec_of_first_record)
    );
    let offsets = starts.into_iter().zip(ends).zip(offsets_by_time);

    let mut findings = Vec::new();
    let mut searches = HashMap::new();
    for (&(question, memory), (((partition, log_start), (_, end)), (_, by_time))) in open.iter().zip(offsets) {
        let (log_start, end, by_time) = match (log_start, end, by_time) {
            (Ok(log_start), Ok(end), Ok(by_time)) => (log_start.offset, end.offset, by_time.offset),
            (Err(cause), ..) | (_, Err(cause), _) | (.., Err(cause)) => {
                findings.push((partition, Finding::of_error(cause)));
                continue;
            }
        };

        // The offset is -1 if no record has so late a timestamp.
        let by_time = if by_time < 0 { end } else { by_time };

        // Without an acknowledged offset, only an earlier record shows that the log still reaches back far enough.
        let start = match question.acknowledged_end {
            Some(offset) => offset,
            None if by_time > log_start => by_time,
            None => 0,
        };
        let is_truncated = start < log_start;

        let search = Search {
            question,
            memory,
            stored: Vec::new(),
            left: start.max(log_start)..end,
            obstacle: is_truncated.then(|| ApiError::kafka(format!("its records before {log_start} were deleted"))),
        };
        searches.insert(partition, search);
    }

    let read = tokio::time::timeout(admin.request_timeout(), read_logs(admin, &mut searches)).await;
    if let Ok(Err(cause)) = read {
        for search in searches.values_mut().filter(|search| !search.is_over()) {
            search.obstacle.get_or_insert_with(|| cause.clone());
        }
    }

    findings.extend(
        searches
            .into_iter()
            .map(|(partition, search)| (partition, search.finish())),
    );
    findings
}

/// Finds an offset that is not after the first batch in doubt.
fn spec_of_first_record(question: &Question) -> OffsetSpec {
    if question.timestamp_ms < 0 {
        OffsetSpec::Earliest
    } else if question.timestamp_ms > now_ms() {
        // With LogAppendTime, the batch has got an earlier timestamp than its own.
        OffsetSpec::Timestamp(now_ms() - CLOCK_SKEW_MS)
    } else {
        OffsetSpec::Timestamp(question.timestamp_ms)
    }
}

async fn read_logs(admin: &Admin, searches: &mut HashMap<TopicPartition, Search<'_>>) -> Result<(), ApiError> {
    let assignments: Vec<_> = searches
        .iter()
        .filter(|(_, search)| !search.is_over())
        .map(|(partition, search)| Assignment {
            partition: partition.clone(),
            start: Start::Offset(search.left.start),
            end: Some(search.left.end),
        })
        .collect();
    let mut unfinished = assignments.len();
    if unfinished == 0 {
        return Ok(());
    }

    let mut settings = consumer::Settings::of(&admin.connect_config());
    settings.fetch.isolation = IsolationLevel::ReadUncommitted;
    let mut consumer = Consumer::of_range(settings, assignments, &[], admin.request_timeout())?;

    while unfinished > 0 {
        match consumer.next().await? {
            Event::Records(chunk) => {
                let Some(search) = searches.get_mut(chunk.partition()).filter(|search| !search.is_over()) else {
                    continue;
                };

                for bytes in chunk.batches()? {
                    if let Some(header) = bytes.first_chunk() {
                        search.note_batch(&BatchHeader::parse(header));
                    }
                }
                search.skip_to(chunk.offsets().end.min(search.left.end));
                unfinished -= usize::from(search.is_over());
            }
            Event::Gap(gap) => {
                for partition in gap.partitions() {
                    if let Some(search) = searches.get_mut(partition) {
                        search.obstacle = Some(ApiError::kafka(gap.to_string()));
                    }
                }
            }
            // A range reports what these take from it as gaps.
            Event::Recreated(_) | Event::Deleted(_) => {}
            Event::NewPartition(_) | Event::NewTopic(_) | Event::Assigned(_) => {}
            Event::End => break,
        }
    }
    Ok(())
}
