//! Checks whether a topic was created again, on clusters that fetch by topic name.
//!
//! On those clusters, a fetch from a recreated topic succeeds, and returns other records at the same offsets. So the
//! consumer keeps a [`Fingerprint`] of each partition: the offset, timestamp and checksum of a recent record.
//!
//! A cursor is the fetch state of one partition. Its log is unverified at the start and after each interruption. The
//! fetcher then requests the fingerprint's offset again, and compares the record.

use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::FetchRequest;
use kt_formats::wire::messages::fetch_request::FetchPartition;
use kt_formats::wire::messages::fetch_response::PartitionData;

use super::cursor::{Cursor, LogIdentity};
use super::data::{NO_EPOCH, end_of};
use super::evidence::{Fingerprint, Verdict};
use super::request::{FIRST_WITH_FETCHED_EPOCH, FetchTopics};
use super::source::{BrokerFetcher, clear_preferred_replicas};
use crate::admin::{IsolationLevel, OffsetSpec};
use crate::error::ApiError;

/// How much to fetch from each partition, unless the fingerprint's batch is larger. The broker exceeds this limit only
/// for the first batch of a response.
const CHECK_BYTES: usize = 64 << 10;

/// What the response says about one partition.
enum CheckResult {
    Verdict(Verdict),
    /// The response has nothing for this partition, usually because others have filled it. If the partition is still
    /// unverified, the next request includes it again.
    NoRoom,
    /// The leader has to be looked up again.
    NeedsLookup,
}

impl BrokerFetcher {
    fn fingerprint(&self, cursor: &Cursor) -> Option<Fingerprint> {
        self.context.shared.catalog().fingerprint(&cursor.partition)
    }

    /// Checks all unverified cursors. Those whose logs were replaced are handed back for a new lookup.
    pub async fn check_logs(&mut self) -> Result<(), ApiError> {
        let mut previously_requested = usize::MAX;
        loop {
            let request = self.check_request();
            let requested: usize = request.topics.iter().map(|topic| topic.partitions.len()).sum();
            // Stop when all cursors are checked, or when the last response made no progress. A log that cannot be
            // checked counts as unchanged, so that fetching continues.
            if requested == 0 || requested == previously_requested {
                for cursor in &mut self.cursors {
                    if cursor.log_identity == LogIdentity::Unverified {
                        cursor.log_identity = LogIdentity::Verified;
                    }
                }
                return Ok(());
            }
            previously_requested = requested;

            // `None` is a retriable failure, after which `call` has handed all cursors back for a new lookup.
            let Some(mut responses) = self.call(request).await? else {
                return Ok(());
            };

            let mut needs_lookup = Vec::new();
            for mut cursor in std::mem::take(&mut self.cursors) {
                let result = match responses.take(&cursor) {
                    Some(data) => self.examine(&cursor, data).await,
                    None => CheckResult::NoRoom,
                };
                match result {
                    CheckResult::Verdict(Verdict::Same | Verdict::Unknown) => {
                        cursor.log_identity = LogIdentity::Verified;
                    }
                    CheckResult::Verdict(Verdict::Other) => cursor.log_identity = self.identity_after_mismatch(&cursor),
                    CheckResult::NoRoom | CheckResult::NeedsLookup => {}
                }

                let is_replaced = matches!(cursor.log_identity, LogIdentity::Replaced { .. });
                if is_replaced || matches!(result, CheckResult::NeedsLookup) {
                    needs_lookup.push(cursor);
                } else {
                    self.cursors.push(cursor);
                }
            }
            self.context.retry_later(clear_preferred_replicas(needs_lookup), None);
        }
    }

    fn check_request(&self) -> FetchRequest {
        let mut topics = FetchTopics::new(self.version);
        for cursor in &self.cursors {
            if cursor.log_identity != LogIdentity::Unverified {
                continue;
            }
            let (offset, bytes) = match self.fingerprint(cursor) {
                Some(fingerprint) => (fingerprint.offset, fingerprint.batch_bytes.max(CHECK_BYTES)),
                // A consumer may wait a long time for its first record, so it fingerprints the record before its start.
                None if cursor.end.is_none() && cursor.offset > 0 => (cursor.offset - 1, CHECK_BYTES),
                None => continue,
            };
            let partition = FetchPartition::default()
                .with_fetch_offset(offset)
                .with_partition_max_bytes(i32::try_from(bytes).unwrap_or(i32::MAX));
            topics.add(cursor, partition);
        }
        FetchRequest::default().with_topics(topics.topics)
    }

    /// Compares a partition's response with its fingerprint, or takes the first fingerprint if there is none yet.
    async fn examine(&self, cursor: &Cursor, data: PartitionData) -> CheckResult {
        let fingerprint = self.fingerprint(cursor);
        let records = data.records.unwrap_or_default();
        let has_batch = matches!(end_of(&records), Ok(Some(_)));

        match (ErrorCode::from(data.error_code), fingerprint) {
            (ErrorCode::NONE, Some(fingerprint)) if has_batch => CheckResult::Verdict(fingerprint.compare(&records)),
            (ErrorCode::NONE, None) if has_batch => {
                let first = Fingerprint::of(&records, cursor.offset, cursor.leader_epoch);
                let mut catalog = self.context.shared.catalog();
                catalog.note_fetch(&cursor.partition, cursor.incarnation, first);
                CheckResult::Verdict(Verdict::Unknown)
            }
            // No batch has arrived. Either the offset is not readable, or other partitions have filled the response.
            (ErrorCode::NONE, Some(fingerprint)) if data.high_watermark <= fingerprint.offset => {
                self.compare_with_log_end(cursor, fingerprint).await
            }
            (ErrorCode::NONE, _) => CheckResult::NoRoom,
            (ErrorCode::OFFSET_OUT_OF_RANGE, Some(fingerprint)) => self.compare_with_log_end(cursor, fingerprint).await,
            (code, _) if code.is_retriable() && code != ErrorCode::CORRUPT_MESSAGE => CheckResult::NeedsLookup,
            // The next fetch gets the same error if it matters.
            _ => CheckResult::Verdict(Verdict::Unknown),
        }
    }

    /// Finds out why the fingerprint's offset cannot be fetched. Either retention has deleted the record, or the log
    /// now ends before it and is therefore another log.
    async fn compare_with_log_end(&self, cursor: &Cursor, fingerprint: Fingerprint) -> CheckResult {
        let admin = self.context.admin.once();
        let specs = [(cursor.partition.clone(), OffsetSpec::Latest)];

        match admin.list_offsets(&specs, IsolationLevel::ReadUncommitted).await.pop() {
            Some((_, Ok(end))) if end.offset <= fingerprint.offset => CheckResult::Verdict(Verdict::Other),
            Some((_, Err(e))) if e.is_retriable() => CheckResult::NeedsLookup,
            _ => CheckResult::Verdict(Verdict::Unknown),
        }
    }

    /// Decides how to continue when the log no longer has the fingerprinted record.
    fn identity_after_mismatch(&self, cursor: &Cursor) -> LogIdentity {
        let has_later_leader = self
            .fingerprint(cursor)
            .is_some_and(|fingerprint| cursor.leader_epoch > fingerprint.leader_epoch);

        // A later leader may have truncated the log. If the next fetch carries the last fetched epoch, that leader
        // reports exactly where its log diverges, so the cursor can stay.
        if has_later_leader && self.version >= FIRST_WITH_FETCHED_EPOCH && cursor.fetched_epoch != NO_EPOCH {
            self.context.shared.catalog().forget_fingerprint(&cursor.partition);
            return LogIdentity::Verified;
        }
        LogIdentity::Replaced { has_later_leader }
    }
}
