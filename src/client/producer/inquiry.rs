//! Finds out from the cluster whether batches were written after their responses were lost. Such batches are *in
//! doubt*, and the check is an *inquiry*. The module `doubt` acts on the result.
//!
//! An inquiry has two steps:
//!
//! - DescribeProducers (KIP-664) shows whether the leader remembers the producer, and its last sequence number.
//! - If that does not decide the matter, a consumer searches the partition's log for the batches.
//!
//! Both steps need the Read permission. Listing offsets does not, so even without that permission the producer can
//! prove that the batches are absent if the log has not grown since the last acknowledged batch.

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

/// How long a broker can be trusted to remember a producer. It expires a producer whose last batch has timestamps older
/// than `producer.id.expiration.ms`. That is one day by default, and this leaves an hour for retries and clock skew.
const PRODUCER_STATE_LIFETIME: Duration = Duration::from_secs(23 * 60 * 60);

/// How far a broker's clock may be behind the client's. This matters for topics with `LogAppendTime`.
const CLOCK_SKEW_MS: i64 = 60 * 60 * 1000;

/// Whether a broker may have forgotten a producer whose last batch has this timestamp.
pub(super) fn is_too_old_for_producer_state(timestamp_ms: i64) -> bool {
    let age_ms = now_ms().saturating_sub(timestamp_ms);
    u128::try_from(age_ms).is_ok_and(|age_ms| age_ms > PRODUCER_STATE_LIFETIME.as_millis())
}

/// Proof that a partition has none of the batches in doubt.
#[derive(Debug)]
pub(crate) struct ProofOfAbsence(());

impl ProofOfAbsence {
    /// The batches were sent to a partition that no longer exists.
    pub fn of_replaced_partition() -> Self {
        Self(())
    }
}

/// The batches in doubt of one partition.
#[derive(Debug)]
pub(crate) struct Query {
    pub partition: TopicPartition,
    /// The sequence of the first batch in doubt.
    pub first_sequence: Sequence,
    /// The sequence of the last batch in doubt. The search ends when it finds this batch.
    pub last_sequence: Sequence,
    /// The number of records in the first batch.
    pub first_record_count: i32,
    /// The lowest of the batches' maximum timestamps.
    pub timestamp_ms: i64,
    /// The offset after the last record that was acknowledged, if one was.
    pub acknowledged_end: Option<i64>,
    /// Whether a retry would resolve the doubt, provided that the leader remembers the producer.
    pub can_retry: bool,
}

/// A batch of this producer that was found in the log.
#[derive(Debug)]
pub(crate) struct StoredBatch {
    pub base_sequence: i32,
    pub record_count: i32,
    pub written: Written,
}

/// The result of an inquiry for one partition.
#[derive(Debug)]
pub(crate) enum Finding {
    /// The leader remembers the producer, so it does not append a batch twice.
    RetryIsSafe,
    /// All in-sync replicas have these batches of the producer. There is at least one.
    Stored(Vec<StoredBatch>),
    /// The partition has none of the batches.
    Absent(ProofOfAbsence),
    /// The leader has failed or moved. Another inquiry may succeed.
    RetriableError(ApiError),
    /// The log could not show whether the batches were written, for this reason.
    Inconclusive(ApiError),
    /// The leader has expired the producer's state, so it would append a retry as a new batch. The error says why the
    /// log could not show whether the batches were written.
    ProducerExpired(ApiError),
}

impl Finding {
    fn of_error(cause: ApiError) -> Self {
        if cause.is_retriable() {
            Self::RetriableError(cause)
        } else {
            Self::Inconclusive(cause)
        }
    }
}

impl Query {
    /// Whether the batches' timestamps are so old that the broker may have expired the producer's state.
    pub fn producer_may_be_expired(&self) -> bool {
        is_too_old_for_producer_state(self.timestamp_ms)
    }

    fn is_same_producer(&self, producer_id: i64, epoch: i32) -> bool {
        let producer = self.first_sequence.producer;
        producer.id == producer_id && i32::from(producer.epoch) == epoch
    }

    /// Whether `sequence_number` is that of the first batch in doubt, or a later one. Sequence numbers wrap around, so
    /// "later" means less than half of their range ahead.
    fn is_first_in_doubt_or_later(&self, sequence_number: i32) -> bool {
        decrement_sequence(sequence_number, self.first_sequence.number) < i32::MAX / 2
    }
}

/// What DescribeProducers has shown, in the cases where the log still has to be searched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LeaderState {
    /// The leader has stored at least the first batch, although consumers may not see it yet.
    HasFirstBatch,
    DoesNotKnowProducer,
    /// The request has failed, for example for lack of permission.
    NotAvailable,
}

/// What follows from the response to DescribeProducers.
enum ProducerCheck {
    Decided(Finding),
    NeedsSearch(LeaderState),
}

/// Returns a finding for each query.
pub(crate) async fn investigate(admin: &Admin, queries: &[Query]) -> HashMap<TopicPartition, Finding> {
    // Each request is tried only once, because after a failure the producer has to look up the leader again.
    let admin = &admin.once();
    let partitions: Vec<_> = queries.iter().map(|query| query.partition.clone()).collect();
    let described = admin.describe_producers(&partitions, None).await;

    let mut findings = HashMap::new();
    let mut undecided = Vec::new();
    for (query, (partition, producers)) in queries.iter().zip(described) {
        match decide_by_producer_state(admin, query, producers) {
            ProducerCheck::Decided(finding) => {
                findings.insert(partition, finding);
            }
            ProducerCheck::NeedsSearch(leader_state) => undecided.push((query, leader_state)),
        }
    }

    if !undecided.is_empty() {
        findings.extend(search_logs(admin, &undecided).await);
    }
    findings
}

/// Returns a finding if the response to DescribeProducers is enough for one. Otherwise the log has to be searched.
fn decide_by_producer_state(
    admin: &Admin,
    query: &Query,
    producers: Result<Vec<ProducerState>, ApiError>,
) -> ProducerCheck {
    let producers = match producers {
        Ok(producers) => producers,
        Err(cause) => return decide_without_producer_state(admin, query, cause),
    };

    // A last sequence of -1 means that the leader knows the producer, but none of its sequence numbers.
    let our_state = producers
        .iter()
        .find(|state| query.is_same_producer(state.producer_id, state.producer_epoch) && state.last_sequence >= 0);
    let Some(our_state) = our_state else {
        return ProducerCheck::NeedsSearch(LeaderState::DoesNotKnowProducer);
    };

    if query.can_retry {
        ProducerCheck::Decided(Finding::RetryIsSafe)
    } else if query.is_first_in_doubt_or_later(our_state.last_sequence) {
        ProducerCheck::NeedsSearch(LeaderState::HasFirstBatch)
    } else {
        // The last record that the leader has from this producer comes before the first batch in doubt.
        ProducerCheck::Decided(Finding::Absent(ProofOfAbsence(())))
    }
}

/// Decides what to do after DescribeProducers has failed with `cause`.
fn decide_without_producer_state(admin: &Admin, query: &Query, cause: ApiError) -> ProducerCheck {
    let is_broker_too_old = admin.tolerates(&cause);
    if !is_broker_too_old && cause.is_retriable() {
        return ProducerCheck::Decided(Finding::RetriableError(cause));
    }

    // Without evidence, assume that the leader still remembers a recent producer, as every Kafka producer does.
    if query.can_retry && !query.producer_may_be_expired() {
        return ProducerCheck::Decided(Finding::RetryIsSafe);
    }
    ProducerCheck::NeedsSearch(LeaderState::NotAvailable)
}

/// The search in one partition's log.
struct Search<'a> {
    query: &'a Query,
    leader_state: LeaderState,
    /// The producer's batches that have been found so far, starting at the first sequence number in doubt.
    stored: Vec<StoredBatch>,
    /// The offsets that have not been read yet.
    unread: Range<i64>,
    /// Why some offsets could not be read.
    read_error: Option<ApiError>,
}

impl<'a> Search<'a> {
    /// Plans a search from the earliest offset at which the first batch can be, to the end of the log.
    /// `timestamp_offset` is the offset that was listed for [`spec_of_first_record`].
    fn new(query: &'a Query, leader_state: LeaderState, log: Range<i64>, timestamp_offset: i64) -> Self {
        // The offset is -1 if no record has so late a timestamp.
        let timestamp_offset = if timestamp_offset < 0 {
            log.end
        } else {
            timestamp_offset
        };

        // The batches come after the last acknowledged record. If no record was acknowledged, the search starts at the
        // batches' timestamp, provided that the log has an older record. If the log has none, retention may have
        // deleted the batches, so all offsets from 0 on would have to be searched.
        let start = match query.acknowledged_end {
            Some(offset) => offset,
            None if timestamp_offset > log.start => timestamp_offset,
            None => 0,
        };
        let is_truncated = start < log.start;

        Self {
            query,
            leader_state,
            stored: Vec::new(),
            unread: start.max(log.start)..log.end,
            read_error: is_truncated.then(|| ApiError::kafka(format!("its records before {} were deleted", log.start))),
        }
    }

    fn is_done(&self) -> bool {
        let has_last = |batch: &StoredBatch| batch.base_sequence == self.query.last_sequence.number;
        self.unread.is_empty() || self.stored.last().is_some_and(has_last)
    }

    /// Advances the search to `offset`, past offsets that hold no batch of records. Sets `read_error` if the first
    /// batch in doubt may once have been at those offsets.
    fn skip_to(&mut self, offset: i64) {
        // A hole that is as large as the first batch may be that batch, removed by compaction. Transaction markers also
        // leave holes, but only of one offset each.
        let could_hold_first_batch = offset - self.unread.start >= i64::from(self.query.first_record_count);
        if could_hold_first_batch && self.stored.is_empty() && self.leader_state != LeaderState::HasFirstBatch {
            self.read_error
                .get_or_insert_with(|| ApiError::kafka("compaction may have removed them since"));
        }

        self.unread.start = self.unread.start.max(offset);
    }

    /// Advances the search past a batch of the log, and remembers that batch if it is one of those in doubt or follows
    /// them.
    fn note_batch(&mut self, header: &BatchHeader) {
        self.skip_to(header.base_offset);
        let next_offset = header.base_offset + i64::from(header.last_offset_delta) + 1;
        self.unread.start = self.unread.start.max(next_offset);

        let is_ours = self
            .query
            .is_same_producer(header.producer_id, header.producer_epoch.into());
        let is_in_doubt_or_later =
            header.base_sequence >= 0 && self.query.is_first_in_doubt_or_later(header.base_sequence);
        if !is_ours || !is_in_doubt_or_later {
            return;
        }

        let is_log_append_time = header.timestamp_type() == TimestampType::LogAppendTime;
        self.stored.push(StoredBatch {
            base_sequence: header.base_sequence,
            // Compaction removes records, but keeps the offset of the last.
            record_count: header.last_offset_delta.saturating_add(1),
            written: Written {
                offset: header.base_offset,
                log_append_time_ms: is_log_append_time.then_some(header.max_timestamp),
            },
        });
    }

    /// Turns the search into a finding. The batches count as absent only if the whole range was read without a problem.
    fn finish(self) -> Finding {
        // A sequence number above 0 means that the partition has had earlier batches of this producer.
        let is_expired = self.leader_state == LeaderState::DoesNotKnowProducer && self.query.first_sequence.number > 0;
        let has_first = |batch: &StoredBatch| batch.base_sequence == self.query.first_sequence.number;

        if self.stored.first().is_some_and(has_first) {
            return Finding::Stored(self.stored);
        }

        let reason = match self.read_error {
            Some(cause) if cause.is_retriable() => return Finding::RetriableError(cause),
            Some(cause) => cause,
            None if !self.stored.is_empty() => ApiError::kafka("its log has only the later ones"),
            None if !self.unread.is_empty() => ApiError::kafka("the search in its log took too long"),
            None if self.leader_state == LeaderState::HasFirstBatch => {
                ApiError::kafka("the leader has records that consumers cannot read yet")
            }
            None => return Finding::Absent(ProofOfAbsence(())),
        };

        if is_expired {
            Finding::ProducerExpired(reason)
        } else {
            Finding::Inconclusive(reason)
        }
    }
}

/// Searches the logs of the partitions that DescribeProducers has left undecided, for at most `request.timeout.ms`.
async fn search_logs(admin: &Admin, undecided: &[(&Query, LeaderState)]) -> Vec<(TopicPartition, Finding)> {
    let list = async |spec: fn(&Query) -> OffsetSpec| {
        let specs: Vec<_> = undecided
            .iter()
            .map(|(query, _)| (query.partition.clone(), spec(query)))
            .collect();
        admin.list_offsets(&specs, IsolationLevel::ReadUncommitted).await
    };
    let (starts, ends, offsets_by_time) = tokio::join!(
        list(|_| OffsetSpec::Earliest),
        list(|_| OffsetSpec::Latest),
        list(spec_of_first_record)
    );

    // Each list has one `(partition, result)` for each undecided partition, in the same order.
    let offsets = starts.into_iter().zip(ends).zip(offsets_by_time);

    let mut findings = Vec::new();
    let mut searches = HashMap::new();
    for (&(query, leader_state), listed) in undecided.iter().zip(offsets) {
        let (((partition, start), (_, end)), (_, timestamp_offset)) = listed;

        match (start, end, timestamp_offset) {
            (Ok(start), Ok(end), Ok(timestamp_offset)) => {
                let search = Search::new(query, leader_state, start.offset..end.offset, timestamp_offset.offset);
                searches.insert(partition, search);
            }
            (Err(cause), ..) | (_, Err(cause), _) | (.., Err(cause)) => {
                findings.push((partition, Finding::of_error(cause)));
            }
        }
    }

    // A timeout needs no handling here. It leaves unread offsets, which `Search::finish` reports.
    let read = tokio::time::timeout(admin.request_timeout(), read_logs(admin, &mut searches)).await;
    if let Ok(Err(cause)) = read {
        for search in searches.values_mut().filter(|search| !search.is_done()) {
            search.read_error.get_or_insert_with(|| cause.clone());
        }
    }

    for (partition, search) in searches {
        findings.push((partition, search.finish()));
    }
    findings
}

/// Returns a ListOffsets query for an offset that is not after the first batch in doubt.
fn spec_of_first_record(query: &Query) -> OffsetSpec {
    if query.timestamp_ms < 0 {
        // A batch without a timestamp cannot be looked up by time.
        OffsetSpec::Earliest
    } else if query.timestamp_ms > now_ms() {
        // The batch's timestamp is in the future. With LogAppendTime, the broker has replaced it with an earlier one.
        OffsetSpec::Timestamp(now_ms() - CLOCK_SKEW_MS)
    } else {
        OffsetSpec::Timestamp(query.timestamp_ms)
    }
}

/// Reads the unread ranges with one consumer, and passes each batch header to its partition's search.
async fn read_logs(admin: &Admin, searches: &mut HashMap<TopicPartition, Search<'_>>) -> Result<(), ApiError> {
    let assignments: Vec<_> = searches
        .iter()
        .filter(|(_, search)| !search.is_done())
        .map(|(partition, search)| Assignment {
            partition: partition.clone(),
            start: Start::Offset(search.unread.start),
            end: Some(search.unread.end),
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
                let Some(search) = searches.get_mut(chunk.partition()) else {
                    continue;
                };
                if search.is_done() {
                    continue;
                }

                for bytes in chunk.batches()? {
                    if let Some(header) = bytes.first_chunk() {
                        search.note_batch(&BatchHeader::parse(header));
                    }
                }
                search.skip_to(chunk.offsets().end.min(search.unread.end));
                if search.is_done() {
                    unfinished -= 1;
                }
            }
            Event::Gap(gap) => {
                for partition in gap.partitions() {
                    if let Some(search) = searches.get_mut(partition) {
                        search.read_error = Some(ApiError::kafka(gap.to_string()));
                    }
                }
            }
            // The consumer also reports the offsets that these events make unreadable as gaps.
            Event::Recreated(_) | Event::Deleted(_) => {}
            Event::NewPartition(_) | Event::NewTopic(_) | Event::Assigned(_) => {}
            Event::End => break,
        }
    }
    Ok(())
}
