//! [`BrokerFetcher`] is the consumer's task that sends Fetch requests to one broker, and delivers the records.
//!
//! A *cursor* is the fetch state of one partition, mainly its next offset. The routing task in [`super::reading`] looks
//! up each partition's leader, and sends the cursor to that broker's fetcher. The fetcher then repeats three steps:
//!
//! 1. It sends one Fetch request for all its cursors.
//! 2. It classifies each partition's response as an [`Outcome`], and moves the cursor accordingly.
//! 3. It delivers the records. A cursor that cannot continue at this broker goes back to the routing task.
//!
//! The fetcher does not share its connection, because a long poll would delay any other request on it.
//!
//! Before Kafka 3.1, a fetch names its topic without an id, so it also succeeds if the topic was deleted and created
//! again. On those clusters the fetcher stores a *fingerprint* of a recent record (offset, timestamp and checksum) in
//! the *catalog*, the consumer's state of its topics. After any pause in fetching, a cursor's log is *unverified* until
//! `check_logs` has fetched that record again and compared it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::fetch_request::FetchPartition;
use kt_formats::wire::messages::fetch_response::PartitionData;
use kt_formats::wire::messages::{FetchRequest, FetchResponse};
use kt_formats::wire::protocol::{StrBytes, VersionRange};
use tokio::sync::mpsc;

use super::cursor::{Cursor, LogIdentity, PreferredReplica, Reset};
use super::data::{Aborted, Fetched, NO_EPOCH, OffsetAndEpoch, complete_batches};
use super::evidence::Fingerprint;
use super::position;
use super::reading::Context;
use super::request::{FIRST_WITH_FETCHED_EPOCH, FIRST_WITH_IDS, FIRST_WITH_RACK, FetchTopics, PartitionResponses};
use super::size::FetchSize;
use super::{FetchSettings, corrupt, validation};
use crate::admin::IsolationLevel;
use crate::diagnostics::pending_calls::Wait;
use crate::error::ApiError;
use crate::net::conn::{ApiRange, Conn};
use crate::net::metadata::refusal;
use crate::net::router::Reuse;

/// How long to read from a preferred replica before the leader chooses again (`metadata.max.age.ms` by default).
const REPLICA_LEASE: Duration = Duration::from_secs(300);
/// The longest pause between two fetches after which the logs need no check. In a longer pause, a topic may be deleted
/// and created again, and no fetch would get an error for the missing topic.
const MAX_PAUSE_WITHOUT_CHECK: Duration = Duration::from_millis(200);

pub(super) struct BrokerFetcher {
    pub context: Arc<Context>,
    conn: Option<Arc<Conn>>,
    /// The size limits of the next request, which grow if the broker is distant.
    size: FetchSize,
    /// The version of Fetch in use.
    pub version: i16,
    pub cursors: Vec<Cursor>,
    /// The shortest response time so far, among the requests that did not allow the broker to wait.
    fastest_round_trip: Option<Duration>,
    /// Warns the user about a quota for as long as the broker throttles the fetches.
    throttle_warning: Option<Arc<Wait>>,
}

/// The result for one partition in a response.
enum Outcome {
    Records {
        fetched: Fetched,
        /// The leader epoch of the last record.
        last_epoch: i32,
    },
    NoRecords,
    /// The response reports a truncation or an invalid offset, but the topic may have been created again instead.
    NeedsLogCheck,
    /// Records already read were truncated. The log diverges from this offset on.
    Truncated(OffsetAndEpoch),
    /// The leader has to be looked up again.
    NeedsLookup,
    /// A retriable error. The leader is looked up again, and the user is told if the error lasts.
    Failed(ErrorCode),
    /// The offset is out of range.
    Reset(Reset),
    /// The leader has named a preferred read replica (KIP-392).
    Redirected(i32),
}

/// The cursors of one fetch, grouped by what happens to them next.
#[derive(Default)]
struct CursorsByOutcome {
    /// These received no records, and stay with this broker.
    idle: Vec<Cursor>,
    /// These received records, and stay with this broker.
    served: Vec<Cursor>,
    needs_lookup: Vec<Cursor>,
    /// These received a retriable error, by its code.
    failed: BTreeMap<i16, Vec<Cursor>>,
}

impl BrokerFetcher {
    /// Fetches the partitions that arrive in `assigned`, until a fatal error occurs or the reading is dropped.
    pub async fn run(
        context: Arc<Context>,
        broker: i32,
        mut assigned: mpsc::UnboundedReceiver<Vec<Cursor>>,
    ) -> Result<(), ApiError> {
        let mut fetcher = Self {
            size: FetchSize::new(&context.shared.settings),
            context,
            conn: None,
            version: 0,
            cursors: Vec::new(),
            fastest_round_trip: None,
            throttle_warning: None,
        };

        while let Some(cursors) = assigned.recv().await {
            fetcher.add_cursors(broker, cursors).await?;

            while !fetcher.cursors.is_empty() {
                if fetcher.fetches_by_name() {
                    fetcher.check_logs().await?;
                }
                fetcher.fetch().await?;
                fetcher.release_if_idle();

                while let Ok(cursors) = assigned.try_recv() {
                    fetcher.add_cursors(broker, cursors).await?;
                }
            }
        }

        Ok(())
    }

    /// Takes over cursors: validates or looks up their offsets, connects if needed, and chooses the version of Fetch.
    async fn add_cursors(&mut self, broker: i32, cursors: Vec<Cursor>) -> Result<(), ApiError> {
        let cursors = validation::validate(&self.context, cursors).await?;
        let mut cursors = position::resolve(&self.context, cursors).await?;
        if cursors.is_empty() {
            return Ok(());
        }

        let connected = match self.conn.take() {
            Some(conn) => Ok(conn),
            None => self.context.admin.exclusive_connection(broker, Reuse::Pooled).await,
        };
        let conn = match connected {
            Ok(conn) => self.conn.insert(conn),
            Err(e) => {
                // Stop warning about the last failed fetch. The diagnostics report the unreachable broker instead.
                cursors.iter_mut().for_each(|cursor| cursor.failure_warning = None);
                return retry_or_fail(&self.context, cursors, e);
            }
        };

        self.cursors.append(&mut cursors);

        // Newer versions identify topics only by id, so they can be used only if every topic has one.
        let all_have_ids = self.cursors.iter().all(|cursor| !cursor.topic_id.is_nil());
        let max = if all_have_ids { i16::MAX } else { FIRST_WITH_IDS - 1 };
        let usable_versions = ApiRange::of::<FetchRequest>().within(VersionRange { min: 0, max });
        self.version = conn.newest_version(usable_versions)?;
        Ok(())
    }

    /// Returns the connection to the pool if there is nothing left to fetch.
    fn release_if_idle(&mut self) {
        if self.cursors.is_empty() {
            self.conn = None;
            self.throttle_warning = None;
        }
    }

    fn settings(&self) -> &FetchSettings {
        &self.context.shared.settings.fetch
    }

    fn fetches_by_name(&self) -> bool {
        self.version < FIRST_WITH_IDS
    }

    /// Sends a Fetch request. After a retriable failure, hands all cursors back for a new lookup and returns `None`.
    pub async fn send_fetch(&mut self, request: FetchRequest) -> Result<Option<PartitionResponses>, ApiError> {
        let admin = &self.context.admin;

        // The connection may have been closed, or have been idle for so long that a gateway has dropped it.
        let Some(conn) = self.conn.as_ref().filter(|conn| admin.is_usable(conn)) else {
            let cursors = std::mem::take(&mut self.cursors);
            self.context.retry_later(clear_preferred_replicas(cursors), None);
            return Ok(None);
        };

        let request = request.with_max_bytes(self.size.response_bytes());
        let max_wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
        let timeout = admin.fetch_timeout(max_wait);

        let sent_at = Instant::now();
        let response = conn.call(&request, self.version, timeout).await;
        if max_wait.is_zero() {
            let fastest_so_far = self.fastest_round_trip.unwrap_or(Duration::MAX);
            self.fastest_round_trip = Some(sent_at.elapsed().min(fastest_so_far));
        }

        let checked = response.and_then(|response| {
            self.update_statistics(&response, sent_at.elapsed());
            self.note_throttling(&response);
            ApiError::check(response.error_code, None).map(|()| response)
        });
        match checked {
            Ok(response) => Ok(Some(PartitionResponses::new(response, self.version))),
            Err(e) => {
                self.context.note_failure(&mut self.cursors, sent_at, &e);
                retry_or_fail(&self.context, std::mem::take(&mut self.cursors), e)?;
                Ok(None)
            }
        }
    }

    /// Starts or continues the warning about a quota if the response was throttled. Otherwise the warning ends.
    fn note_throttling(&mut self, response: &FetchResponse) {
        self.context
            .admin
            .observer()
            .note_throttled_response(response.throttle_time_ms);
        let earlier = self.throttle_warning.take();

        if response.throttle_time_ms > 0 {
            let cause =
                ApiError::kafka("the broker throttles this client; check its consumer_byte_rate and request quotas");
            let partitions = self.cursors.iter().map(|cursor| &cursor.partition).collect();
            self.throttle_warning = Some(Wait::for_partitions(
                earlier,
                self.context.admin.observer(),
                partitions,
                &cause,
            ));
        }
    }

    fn update_statistics(&self, response: &FetchResponse, took: Duration) {
        let mut statistics = self.context.shared.statistics.lock();
        statistics.latency_ms.add(took.as_secs_f64() * 1000.0);
        statistics.throttle_ms.add(f64::from(response.throttle_time_ms));
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let bytes: usize = partitions
            .filter_map(|data| data.records.as_ref())
            .map(Bytes::len)
            .sum();
        if bytes > 0 {
            #[allow(clippy::cast_precision_loss)] // a response is smaller than 2^31
            statistics.response_bytes.add(bytes as f64);
        }
    }

    fn build_request(&self) -> FetchRequest {
        let settings = self.settings();
        let mut topics = FetchTopics::new(self.version);
        for cursor in &self.cursors {
            // The last fetched epoch goes only to the leader. A follower that merely lags would report a diverging log.
            let sends_epoch = self.version >= FIRST_WITH_FETCHED_EPOCH && cursor.preferred_replica.is_none();
            let partition = FetchPartition::default()
                .with_fetch_offset(cursor.offset)
                .with_last_fetched_epoch(if sends_epoch {
                    cursor.last_fetched_epoch
                } else {
                    NO_EPOCH
                })
                .with_partition_max_bytes(self.size.partition_bytes());
            topics.add(cursor, partition);
        }

        let rack = match self.context.admin.property("client.rack") {
            Some(rack) if self.version >= FIRST_WITH_RACK => rack,
            _ => "",
        };
        FetchRequest::default()
            .with_max_wait_ms(settings.max_wait_ms)
            .with_min_bytes(settings.min_bytes)
            .with_isolation_level(i8::from(settings.isolation == IsolationLevel::ReadCommitted))
            .with_rack_id(StrBytes::from_string(rack.trim().to_owned()))
            .with_topics(topics.topics)
    }

    /// Fetches once, moves the cursors, and delivers the records.
    async fn fetch(&mut self) -> Result<(), ApiError> {
        // `check_logs` may have handed all cursors back.
        if self.cursors.is_empty() {
            return Ok(());
        }

        let sent_at = Instant::now();
        let Some(mut responses) = self.send_fetch(self.build_request()).await? else {
            return Ok(());
        };

        let broker_idle_since = self.estimate_response_time(sent_at);

        let mut by_outcome = CursorsByOutcome::default();
        let mut received = Vec::new();
        for cursor in std::mem::take(&mut self.cursors) {
            let outcome = match responses.take(&cursor) {
                Some(data) => self.classify(data, &cursor),
                None => Ok(Outcome::NoRecords),
            };
            match outcome {
                Ok(outcome) => self.apply_outcome(outcome, cursor, &mut by_outcome, &mut received),
                Err(e) => {
                    self.deliver(received).await;
                    return Err(e);
                }
            }
        }
        self.requeue(by_outcome);

        let is_broker_distant = self.conn.as_ref().is_some_and(|conn| conn.is_far());
        if is_broker_distant {
            let broker_count = self.context.broker_count.load(Ordering::Relaxed);
            self.size.adapt(&received, sent_at.elapsed(), broker_count);
        }

        // The caller may need the connection as soon as it has the last records.
        self.release_if_idle();
        self.deliver(received).await;

        // Delivery waits while the consumer's buffer is full. The topic may have been created again in that time.
        if broker_idle_since.elapsed() > MAX_PAUSE_WITHOUT_CHECK {
            for cursor in &mut self.cursors {
                cursor.log_identity = LogIdentity::Unverified;
            }
        }
        Ok(())
    }

    /// Estimates when the broker sent the response that has just been read.
    ///
    /// That is usually now. But a broker responds within `fetch.max.wait.ms` and a round trip. If a response with a
    /// wait of 500 ms is read after a minute, this process was suspended, and the broker had no request meanwhile.
    fn estimate_response_time(&self, sent_at: Instant) -> Instant {
        let max_wait = Duration::from_millis(u64::try_from(self.settings().max_wait_ms).unwrap_or(0));
        let latest_possible = sent_at + max_wait + self.fastest_round_trip.unwrap_or_default();

        Instant::now().min(latest_possible)
    }

    /// Moves a cursor according to its outcome, and adds it to `by_outcome`. Any records are added to `received`.
    fn apply_outcome(
        &self,
        outcome: Outcome,
        mut cursor: Cursor,
        by_outcome: &mut CursorsByOutcome,
        received: &mut Vec<Fetched>,
    ) {
        // A check of the log holds only for the fetch directly after it. From here on, the log is merely assumed to
        // stay the same, for as long as the fetches do not pause.
        cursor.log_identity = LogIdentity::Assumed;

        match outcome {
            Outcome::Records { fetched, last_epoch } => {
                cursor.offset = fetched.next_offset;
                cursor.last_fetched_epoch = last_epoch;
                cursor.start_epoch = None;
                self.note_success(&mut cursor, &fetched.records);

                received.push(fetched);
                if !cursor.is_finished() {
                    by_outcome.served.push(cursor);
                }
            }
            Outcome::NoRecords if self.has_newer_leader(&cursor) => {
                cursor.preferred_replica = None;
                by_outcome.needs_lookup.push(cursor);
            }
            Outcome::NoRecords => {
                self.note_success(&mut cursor, &[]);
                by_outcome.idle.push(cursor);
            }
            Outcome::NeedsLogCheck => {
                cursor.log_identity = LogIdentity::Unverified;
                by_outcome.idle.push(cursor);
            }
            Outcome::Truncated(end) => {
                cursor.offset = end.offset;
                cursor.last_fetched_epoch = end.leader_epoch;
                self.context.report_position(&cursor);
                by_outcome.idle.push(cursor);
            }
            Outcome::NeedsLookup => {
                cursor.preferred_replica = None;
                by_outcome.needs_lookup.push(cursor);
            }
            Outcome::Failed(code) => by_outcome.failed.entry(code.code()).or_default().push(cursor),
            Outcome::Reset(reset) => {
                cursor.reset_to(reset);
                by_outcome.needs_lookup.push(cursor);
            }
            Outcome::Redirected(broker) => {
                let since = Instant::now();
                cursor.preferred_replica = Some(PreferredReplica { broker, since });
                by_outcome.needs_lookup.push(cursor);
            }
        }
    }

    /// Keeps the cursors that stay with this broker for the next fetch, and hands the others back for a new lookup.
    fn requeue(&mut self, mut by_outcome: CursorsByOutcome) {
        for (code, mut cursors) in by_outcome.failed {
            self.context
                .note_failure(&mut cursors, Instant::now(), &ErrorCode::from(code).into());
            by_outcome.needs_lookup.extend(clear_preferred_replicas(cursors));
        }
        self.context.retry_later(by_outcome.needs_lookup, None);

        // The broker fills a response in the order of the request. Partitions that were served move to the end, so
        // that they cannot starve the others.
        self.cursors = by_outcome.idle;
        self.cursors.append(&mut by_outcome.served);
    }

    async fn deliver(&self, received: Vec<Fetched>) {
        for fetched in received {
            self.context.deliver(fetched).await;
        }
    }

    /// Whether the catalog knows a newer leader. A leader that is cut off from the controller does not know that it has
    /// been replaced. Its responses have neither records nor errors, so only the metadata of other brokers shows the
    /// change.
    fn has_newer_leader(&self, cursor: &Cursor) -> bool {
        let leader = self.context.shared.catalog().leader(&cursor.partition);
        leader.is_some_and(|leader| leader.epoch > cursor.leader_epoch)
    }

    /// Ends the cursor's back-off and its warning, and records the fetch and any new fingerprint in the catalog.
    fn note_success(&self, cursor: &mut Cursor, records: &[u8]) {
        cursor.backoff.reset();
        cursor.failure_warning = None;
        cursor.stall = None;

        let fingerprint = if self.fetches_by_name() {
            Fingerprint::of(records, cursor.offset, cursor.leader_epoch)
        } else {
            None
        };

        let is_first_success = !cursor.is_noted_in_catalog;
        cursor.is_noted_in_catalog = true;
        if is_first_success || fingerprint.is_some() {
            let mut catalog = self.context.shared.catalog();
            catalog.note_fetch(&cursor.partition, cursor.incarnation, fingerprint);
        }
    }

    /// Interprets the response for one partition. An error is fatal to the consumer.
    fn classify(&self, data: PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        let has_lease_expired = cursor
            .preferred_replica
            .is_some_and(|replica| replica.since.elapsed() > REPLICA_LEASE);
        if has_lease_expired {
            return Ok(Outcome::NeedsLookup);
        }

        // In a fetch by name, a diverging log or an offset out of range may really be a recreated topic. So they only
        // count if the log was checked just before this fetch.
        let may_be_recreated = self.fetches_by_name() && cursor.log_identity != LogIdentity::Verified;
        let diverges = data.diverging_epoch.end_offset >= 0;
        let preferred_replica = data.preferred_read_replica.0;

        match ErrorCode::from(data.error_code) {
            ErrorCode::NONE if preferred_replica >= 0 => Ok(Outcome::Redirected(preferred_replica)),
            ErrorCode::NONE if diverges && may_be_recreated => Ok(Outcome::NeedsLogCheck),
            ErrorCode::NONE if diverges => self.divergence_outcome(&data, cursor),
            ErrorCode::NONE => self.records_outcome(data, cursor),
            // Only the leader knows whether the offset is really out of range.
            ErrorCode::OFFSET_OUT_OF_RANGE if cursor.preferred_replica.is_some() => Ok(Outcome::NeedsLookup),
            ErrorCode::OFFSET_OUT_OF_RANGE if may_be_recreated => Ok(Outcome::NeedsLogCheck),
            ErrorCode::OFFSET_OUT_OF_RANGE => self.context.out_of_range_reset(cursor).map(Outcome::Reset),
            ErrorCode::CORRUPT_MESSAGE => Err(corrupt(
                &cursor.partition,
                cursor.offset,
                "the broker reports it as corrupt",
            )),
            // Java's consumer retries this error for ever, but a read up to an end offset must finish or fail.
            code @ ErrorCode::UNKNOWN_SERVER_ERROR if cursor.end.is_some() && cursor.backoff.is_persistent() => {
                let offset = cursor.offset;
                let partition = &cursor.partition;
                let text = format!("The broker cannot read {partition} at offset {offset}. See its log.");
                Err(ApiError::with_text(code, text))
            }
            code @ (ErrorCode::UNKNOWN_SERVER_ERROR | ErrorCode::INCONSISTENT_TOPIC_ID) => Ok(Outcome::Failed(code)),
            code if code.is_retriable() => Ok(Outcome::Failed(code)),
            code => Err(refusal(code, &cursor.partition.topic)),
        }
    }

    /// Like `FetchCollector`, continues where the logs diverge, or fails if `auto.offset.reset` is `none`.
    fn divergence_outcome(&self, data: &PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        let end = OffsetAndEpoch {
            offset: data.diverging_epoch.end_offset.min(cursor.offset),
            leader_epoch: data.diverging_epoch.epoch,
        };
        if self.settings().reset.is_some() {
            return Ok(Outcome::Truncated(end));
        }
        Err(validation::log_truncation(&cursor.partition, &end))
    }

    /// Wraps the complete batches of a successful response, without reading their records.
    fn records_outcome(&self, data: PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        let records: Bytes = data.records.unwrap_or_default();
        if records.is_empty() {
            return Ok(Outcome::NoRecords);
        }

        let damaged = |why: String| corrupt(&cursor.partition, cursor.offset, why);
        let Some(batches) = complete_batches(&records).map_err(|e| damaged(e.to_string()))? else {
            return Err(damaged(format!("no complete batch in {} bytes", records.len())));
        };
        let end = batches.end;

        // A response must start with the batch that contains the offset. Otherwise the cursor would not advance, and
        // the same request would repeat for ever.
        if end.offset <= cursor.offset {
            return Err(damaged(format!("its batches end before offset {}", end.offset)));
        }

        let aborted = data
            .aborted_transactions
            .into_iter()
            .flatten()
            .map(|transaction| Aborted {
                producer_id: transaction.producer_id.0,
                first_offset: transaction.first_offset,
            });
        let reads_committed = self.settings().isolation == IsolationLevel::ReadCommitted;
        let fetched = Fetched {
            partition: cursor.partition.clone(),
            from: cursor.offset,
            next_offset: end.offset,
            high_watermark: data.high_watermark,
            topic_id: cursor.topic_id,
            records: records.slice(..batches.size_in_bytes),
            aborted: reads_committed.then(|| aborted.collect()),
            check_crcs: self.settings().check_crcs,
            decompressed: Vec::new(),
            _buffer_permit: None,
        };
        Ok(Outcome::Records {
            fetched,
            last_epoch: end.leader_epoch,
        })
    }
}

/// Hands cursors back for a new lookup if the error is retriable. Otherwise returns the error.
fn retry_or_fail(context: &Context, cursors: Vec<Cursor>, error: ApiError) -> Result<(), ApiError> {
    if !error.is_retriable() {
        return Err(error);
    }
    context.admin.invalidate_metadata();
    context.retry_later(clear_preferred_replicas(cursors), Some(&error));
    Ok(())
}

/// Makes the next fetch of these cursors go to their leaders.
pub(super) fn clear_preferred_replicas(mut cursors: Vec<Cursor>) -> Vec<Cursor> {
    cursors.iter_mut().for_each(|cursor| cursor.preferred_replica = None);
    cursors
}
