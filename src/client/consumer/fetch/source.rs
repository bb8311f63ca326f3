//! Fetches from one broker, on a connection that it holds while it has partitions.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::fetch_request::FetchPartition;
use kt_formats::wire::messages::fetch_response::{AbortedTransaction, PartitionData};
use kt_formats::wire::messages::{FetchRequest, FetchResponse};
use kt_formats::wire::protocol::{StrBytes, VersionRange};
use tokio::sync::mpsc;

use super::cursor::{Cursor, PreferredReplica, Reset, Trust};
use super::data::{Aborted, End, Fetched, NO_EPOCH, end_of};
use super::evidence::Mark;
use super::position;
use super::reading::Context;
use super::request::{Answers, FIRST_WITH_FETCHED_EPOCH, FIRST_WITH_IDS, FIRST_WITH_RACK, FetchTopics};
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
/// With no request at the broker for so long, a topic may have been deleted and created again unseen.
const INTERRUPTION: Duration = Duration::from_millis(200);

pub(super) struct Source {
    pub context: Arc<Context>,
    conn: Option<Arc<Conn>>,
    size: FetchSize,
    pub version: i16,
    pub cursors: Vec<Cursor>,
    /// The shortest time that an answer has taken, apart from those that the broker held back.
    round_trip: Option<Duration>,
    /// Reports a quota for as long as it keeps the responses empty.
    throttled: Option<Arc<Wait>>,
}

/// The result for one partition in a response.
enum Outcome {
    /// Records, and the leader epoch of the last one.
    Data(Fetched, i32),
    Nothing,
    /// The answer may be about another log.
    Doubtful,
    /// Records already read were truncated. The log diverges from this offset on.
    Truncated(End),
    /// The leader has to be looked up again.
    Lost,
    /// A retriable error. The leader is looked up again, and the user is told if the error lasts.
    Failed(ErrorCode),
    /// The offset is out of range.
    Reset(Reset),
    /// The leader has a replica in our rack.
    Redirected(i32),
}

impl Source {
    /// Fetches the partitions that arrive in `assigned`. Only ends with an error, or together with its reading.
    pub async fn run(
        context: Arc<Context>,
        broker: i32,
        mut assigned: mpsc::UnboundedReceiver<Vec<Cursor>>,
    ) -> Result<(), ApiError> {
        let mut source = Self {
            size: FetchSize::new(&context.shared.settings),
            context,
            conn: None,
            version: 0,
            cursors: Vec::new(),
            round_trip: None,
            throttled: None,
        };

        while let Some(cursors) = assigned.recv().await {
            source.add(broker, cursors).await?;

            while !source.cursors.is_empty() {
                if source.is_by_name() {
                    source.check_logs().await?;
                }
                source.fetch().await?;
                source.release_if_idle();

                while let Ok(cursors) = assigned.try_recv() {
                    source.add(broker, cursors).await?;
                }
            }
        }

        Ok(())
    }

    async fn add(&mut self, broker: i32, cursors: Vec<Cursor>) -> Result<(), ApiError> {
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
                // `needs` reports a broker that cannot be reached.
                cursors.iter_mut().for_each(|cursor| cursor.wait = None);
                return lose(&self.context, cursors, e);
            }
        };

        self.cursors.append(&mut cursors);

        let has_ids = self.cursors.iter().all(|cursor| !cursor.topic_id.is_nil());
        let max = if has_ids { i16::MAX } else { FIRST_WITH_IDS - 1 };
        self.version = conn.newest_version(ApiRange::of::<FetchRequest>().within(VersionRange { min: 0, max }))?;
        Ok(())
    }

    /// Returns the connection to the pool if there is nothing left to fetch.
    fn release_if_idle(&mut self) {
        if self.cursors.is_empty() {
            self.conn = None;
            self.throttled = None;
        }
    }

    fn settings(&self) -> &FetchSettings {
        &self.context.shared.settings.fetch
    }

    fn is_by_name(&self) -> bool {
        self.version < FIRST_WITH_IDS
    }

    /// Returns `None` if all partitions had to be given up.
    pub async fn call(&mut self, request: FetchRequest) -> Result<Option<Answers>, ApiError> {
        let admin = &self.context.admin;
        let Some(conn) = self.conn.as_ref().filter(|conn| admin.is_usable(conn)) else {
            self.context
                .give_up(without_replicas(std::mem::take(&mut self.cursors)), None);
            return Ok(None);
        };

        let request = request.with_max_bytes(self.size.response_bytes());
        let wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
        let sent_at = Instant::now();
        let response = conn.call(&request, self.version, admin.request_timeout() + wait).await;
        if wait.is_zero() {
            self.round_trip = Some(sent_at.elapsed().min(self.round_trip.unwrap_or(Duration::MAX)));
        }
        let checked = response.and_then(|response| {
            self.count(&response, sent_at.elapsed());
            self.note_throttling(&response);
            ApiError::check(response.error_code, None).map(|()| response)
        });
        match checked {
            Ok(response) => Ok(Some(Answers::new(response, self.version))),
            Err(e) => {
                self.context.note_failure(&mut self.cursors, &e);
                lose(&self.context, std::mem::take(&mut self.cursors), e).map(|()| None)
            }
        }
    }

    fn note_throttling(&mut self, response: &FetchResponse) {
        let earlier = self.throttled.take();

        if response.throttle_time_ms > 0 {
            let cause =
                ApiError::kafka("the broker throttles this client; check its consumer_byte_rate and request quotas");
            let partitions = self.cursors.iter().map(|cursor| &cursor.partition).collect();
            self.throttled = Some(Wait::for_partitions(
                earlier,
                self.context.admin.observer(),
                partitions,
                &cause,
            ));
        }
    }

    fn count(&self, response: &FetchResponse, took: Duration) {
        let mut statistics = self.context.shared.statistics.lock();
        statistics.latency_ms.add(took.as_secs_f64() * 1000.0);
        statistics.throttle_ms.add(f64::from(response.throttle_time_ms));
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let bytes: usize = partitions.filter_map(|p| p.records.as_ref()).map(Bytes::len).sum();
        if bytes > 0 {
            #[allow(clippy::cast_precision_loss)] // a response is smaller than 2^31
            statistics.response_bytes.add(bytes as f64);
        }
    }

    fn request(&self) -> FetchRequest {
        let settings = self.settings();
        let mut topics = FetchTopics::new(self.version);
        for cursor in &self.cursors {
            // A replica that is merely behind would report that the logs diverge.
            let is_compared = self.version >= FIRST_WITH_FETCHED_EPOCH && cursor.replica.is_none();
            let partition = FetchPartition::default()
                .with_fetch_offset(cursor.offset)
                .with_last_fetched_epoch(if is_compared { cursor.fetched_epoch } else { NO_EPOCH })
                .with_partition_max_bytes(self.size.partition_bytes());
            topics.add(cursor, partition);
        }
        let rack = self.context.admin.property("client.rack");
        let rack = rack.filter(|_| self.version >= FIRST_WITH_RACK).unwrap_or_default();
        FetchRequest::default()
            .with_max_wait_ms(settings.max_wait_ms)
            .with_min_bytes(settings.min_bytes)
            .with_isolation_level(i8::from(settings.isolation == IsolationLevel::ReadCommitted))
            .with_rack_id(StrBytes::from_string(rack.trim().to_owned()))
            .with_topics(topics.topics)
    }

    /// Fetches once, passes the records on, and moves the cursors.
    async fn fetch(&mut self) -> Result<(), ApiError> {
        if self.cursors.is_empty() {
            return Ok(());
        }
        let sent_at = Instant::now();
        let Some(mut answers) = self.call(self.request()).await? else {
            return Ok(());
        };
        let longest_wait = Duration::from_millis(u64::try_from(self.settings().max_wait_ms).unwrap_or(0));
        // Later than that, the answer has waited for this process.
        let answered_at = Instant::now().min(sent_at + longest_wait + self.round_trip.unwrap_or_default());

        let (mut idle, mut served, mut lost) = (Vec::new(), Vec::new(), Vec::new());
        let mut failed = BTreeMap::<i16, Vec<Cursor>>::new();
        let mut received = Vec::new();
        for mut cursor in std::mem::take(&mut self.cursors) {
            let outcome = match answers.take(&cursor) {
                Some(data) => self.classify(data, &cursor),
                None => Ok(Outcome::Nothing),
            };
            let outcome = match outcome {
                Ok(outcome) => outcome,
                Err(e) => {
                    self.deliver(received).await;
                    return Err(e);
                }
            };

            cursor.trust = Trust::Trusted;
            match outcome {
                Outcome::Data(fetched, epoch) => {
                    (cursor.offset, cursor.fetched_epoch) = (fetched.next_offset, epoch);
                    cursor.start_epoch = None;
                    self.note_success(&mut cursor, &fetched.records);
                    received.push(fetched);
                    served.extend((!cursor.is_finished()).then_some(cursor));
                }
                Outcome::Nothing if self.is_deposed(&cursor) => {
                    cursor.replica = None;
                    lost.push(cursor);
                }
                Outcome::Nothing => {
                    self.note_success(&mut cursor, &[]);
                    idle.push(cursor);
                }
                Outcome::Doubtful => {
                    cursor.trust = Trust::Doubted;
                    idle.push(cursor);
                }
                Outcome::Truncated(end) => {
                    (cursor.offset, cursor.fetched_epoch) = (end.offset, end.leader_epoch);
                    self.context.tell_position(&cursor);
                    idle.push(cursor);
                }
                Outcome::Lost => {
                    cursor.replica = None;
                    lost.push(cursor);
                }
                Outcome::Failed(code) => failed.entry(code.code()).or_default().push(cursor),
                Outcome::Reset(reset) => {
                    cursor.reset_to(reset);
                    lost.push(cursor);
                }
                Outcome::Redirected(broker) => {
                    let since = Instant::now();
                    cursor.replica = Some(PreferredReplica { broker, since });
                    lost.push(cursor);
                }
            }
        }

        for (code, mut cursors) in failed {
            self.context.note_failure(&mut cursors, &ErrorCode::from(code).into());
            lost.extend(without_replicas(cursors));
        }
        self.context.give_up(lost, None);

        // Partitions with data move to the end, so that the others come first next time.
        idle.append(&mut served);
        self.cursors = idle;

        if self.conn.as_ref().is_some_and(|conn| conn.is_far()) {
            let brokers = self.context.brokers.load(Ordering::Relaxed);
            self.size.adapt(&received, sent_at.elapsed(), brokers);
        }

        // The caller may need the connection as soon as it has the last records.
        self.release_if_idle();
        self.deliver(received).await;

        if answered_at.elapsed() > INTERRUPTION {
            self.cursors.iter_mut().for_each(|cursor| cursor.trust = Trust::Doubted);
        }
        Ok(())
    }

    async fn deliver(&self, received: Vec<Fetched>) {
        for fetched in received {
            self.context.deliver(fetched).await;
        }
    }

    /// A leader that is cut off from the controller does not know that it has been replaced. Its responses have neither
    /// records nor errors, so only the metadata of other brokers shows it.
    fn is_deposed(&self, cursor: &Cursor) -> bool {
        let leader = self.context.shared.catalog().leader(&cursor.partition);
        leader.is_some_and(|leader| leader.epoch > cursor.leader_epoch)
    }

    fn note_success(&self, cursor: &mut Cursor, records: &[u8]) {
        cursor.backoff.reset();
        cursor.wait = None;
        let mark = match self.is_by_name() {
            true => Mark::of(records, cursor.offset, cursor.leader_epoch),
            false => None,
        };
        if !std::mem::replace(&mut cursor.is_noted, true) || mark.is_some() {
            let mut catalog = self.context.shared.catalog();
            catalog.note_fetch(&cursor.partition, cursor.incarnation, mark);
        }
    }

    fn classify(&self, data: PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        if cursor
            .replica
            .is_some_and(|replica| replica.since.elapsed() > REPLICA_LEASE)
        {
            return Ok(Outcome::Lost);
        }
        let is_unchecked = self.is_by_name() && cursor.trust != Trust::Checked;
        let diverges = data.diverging_epoch.end_offset >= 0;
        match ErrorCode::from(data.error_code) {
            ErrorCode::NONE if data.preferred_read_replica.0 >= 0 => {
                Ok(Outcome::Redirected(data.preferred_read_replica.0))
            }
            ErrorCode::NONE if diverges && is_unchecked => Ok(Outcome::Doubtful),
            ErrorCode::NONE if diverges => self.truncated(&data, cursor),
            ErrorCode::NONE => self.records(data, cursor),
            // Only the leader knows whether the offset is really out of range.
            ErrorCode::OFFSET_OUT_OF_RANGE if cursor.replica.is_some() => Ok(Outcome::Lost),
            ErrorCode::OFFSET_OUT_OF_RANGE if is_unchecked => Ok(Outcome::Doubtful),
            ErrorCode::OFFSET_OUT_OF_RANGE => self.context.reset_of(cursor).map(Outcome::Reset),
            ErrorCode::CORRUPT_MESSAGE => Err(corrupt(
                &cursor.partition,
                cursor.offset,
                "the broker reports it as corrupt",
            )),
            // Java's consumer asks again and again. A range has to reach its end or fail.
            code @ ErrorCode::UNKNOWN_SERVER_ERROR if cursor.end.is_some() && cursor.backoff.is_persistent() => {
                let (offset, partition) = (cursor.offset, &cursor.partition);
                let text = format!("The broker cannot read {partition} at offset {offset}. See its log.");
                Err(ApiError::with_text(code, text))
            }
            code @ (ErrorCode::UNKNOWN_SERVER_ERROR | ErrorCode::INCONSISTENT_TOPIC_ID) => Ok(Outcome::Failed(code)),
            code if code.is_retriable() => Ok(Outcome::Failed(code)),
            code => Err(refusal(code, &cursor.partition.topic)),
        }
    }

    /// Like `FetchCollector`, continues where the logs diverge, or fails if `auto.offset.reset` is `none`.
    fn truncated(&self, data: &PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        let end = End {
            offset: data.diverging_epoch.end_offset.min(cursor.offset),
            leader_epoch: data.diverging_epoch.epoch,
        };
        if self.settings().reset.is_some() {
            return Ok(Outcome::Truncated(end));
        }
        Err(validation::log_truncation(&cursor.partition, &end))
    }

    fn records(&self, data: PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        let records: Bytes = data.records.unwrap_or_default();
        if records.is_empty() {
            return Ok(Outcome::Nothing);
        }
        let damaged = |why: String| corrupt(&cursor.partition, cursor.offset, why);
        let found = end_of(&records).map_err(|e| damaged(e.to_string()))?;
        let (end, size) = found.ok_or_else(|| damaged(format!("no complete batch in {} bytes", records.len())))?;
        // A fetch starts with the batch that contains the offset. The same request would get the same answer for ever.
        if end.offset <= cursor.offset {
            return Err(damaged(format!("its batches end before offset {}", end.offset)));
        }
        let aborted = |transaction: AbortedTransaction| Aborted {
            producer_id: transaction.producer_id.0,
            first_offset: transaction.first_offset,
        };
        let aborted = data.aborted_transactions.into_iter().flatten().map(aborted);
        let is_committed = self.settings().isolation == IsolationLevel::ReadCommitted;
        let fetched = Fetched {
            partition: cursor.partition.clone(),
            from: cursor.offset,
            next_offset: end.offset,
            high_watermark: data.high_watermark,
            topic_id: cursor.topic_id,
            records: records.slice(..size),
            aborted: is_committed.then(|| aborted.collect()),
            check_crcs: self.settings().check_crcs,
            inflated: Vec::new(),
            _buffer_permit: None,
        };
        Ok(Outcome::Data(fetched, end.leader_epoch))
    }
}

/// Gives up partitions because of an error, or returns the error if another attempt cannot help.
fn lose(context: &Context, cursors: Vec<Cursor>, error: ApiError) -> Result<(), ApiError> {
    if !error.is_retriable() {
        return Err(error);
    }
    context.admin.invalidate_metadata();
    context.give_up(without_replicas(cursors), Some(&error));
    Ok(())
}

/// Sends cursors back to their leaders.
pub(super) fn without_replicas(mut cursors: Vec<Cursor>) -> Vec<Cursor> {
    cursors.iter_mut().for_each(|cursor| cursor.replica = None);
    cursors
}
