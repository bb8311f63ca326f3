//! A producer that takes records one at a time and writes them to one topic, for `kt produce`. It encodes each record
//! directly into its batch, so a record costs no allocation.
//!
//! A stream has the same settings and errors as the producer on librdkafka. It only makes progress while one of its
//! futures is polled, and all of those futures are cancel safe.
//!
//! The caller passes a *line* with each record: a number, usually the record's line in the input, by which failures and
//! receipts refer to the record.
//!
//! - `batches` collects the records of each partition, and compresses the closed batches.
//! - `outcomes` passes those batches to the [`Producer`], and turns its outcomes into a result for each record.
//! - `holds` knows which records must not be sent after a failure.
//! - `settings` reads the properties.
//! - `transaction` commits or aborts all records together, if there is a `transactional.id`.

mod batches;
mod holds;
mod outcomes;
mod settings;
mod transaction;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use kt_formats::TopicPartition;
use kt_java::lang::now_ms;
use tokio::sync::Notify;
use tokio::time::Instant;

use self::batches::Batches;
use self::holds::Holds;
pub use self::settings::Settings;
use super::backlog::Backlog;
use super::record::{self, Failure, KAFKAS_BATCH_BYTES, KeyAndValue, OutgoingRecord, Receipt};
use super::request::Acks;
use super::topic_wait::find_or_create;
use super::{Destination, Identity, Options, Outcome, Producer, Progress, batch_limit, record_size};
use crate::ConnectConfig;
use crate::admin::Admin;
use crate::diagnostics::dependencies;
use crate::error::ApiError;
use crate::net::metadata::{Prefetch, Topic, is_other_topic};

type Header = (Vec<u8>, Option<Vec<u8>>);

/// What other threads see of a stream.
#[derive(Debug, Default)]
struct Shared {
    acknowledged: AtomicU64,
    /// The number of records without an outcome.
    pending: AtomicU64,
    /// Tells the stream to fail all those records.
    discard: Notify,
}

/// The part of a stream that exists once [`Stream::connect`] has found the topic.
struct Connected {
    producer: Producer,
    destination: Destination,
    /// Refreshes the metadata even while no record comes, so that the next key is not hashed with an outdated partition
    /// count.
    metadata_refresh: BoxFuture<'static, ()>,
    /// As in Java, keyless records *stick* to one partition for about a batch. This is how many more bytes of them go
    /// to the current partition.
    sticky_bytes_left: usize,
    /// The topic as of the last [`Connected::refresh`], so that the next one notices a recreated topic. It cannot
    /// use `destination.topic`, because a switch of the sticky partition also updates that.
    topic_at_last_refresh: Arc<Topic>,
    /// The records up to this line were partitioned for a deleted topic that had another number of partitions.
    last_mispartitioned_line: Option<u64>,
    was_recreated: bool,
    /// The number of partitions when the stream connected. With another number, keys hash to other partitions.
    first_partition_count: usize,
}

pub struct Stream {
    settings: Settings,
    topic: Arc<str>,
    connected: Option<Connected>,
    batches: Batches,
    /// When the open batches have lingered enough.
    linger_deadline: Option<Instant>,
    shared: Arc<Shared>,
    /// The producer's outcomes that have not been processed yet. Processing stops at each failure until the caller has
    /// taken it, because the failures of a whole buffer would take much memory.
    outcomes: VecDeque<Outcome>,
    /// The partitions and keys that have failed. `None` unless [`Stream::hold_back_after_failures`] was called.
    holds: Option<Holds>,
    is_topic_new: bool,
    /// Batches, with their partitions, that have to be checked against `holds` before the producer gets them.
    unchecked: VecDeque<(i32, Bytes)>,
    failed: Vec<Failure>,
    /// Whether the caller has ever taken a failure.
    has_reported_failure: bool,
    /// `None` unless [`Stream::keep_receipts`] was called.
    receipts: Option<Vec<Receipt>>,
    failed_partitions: BTreeSet<TopicPartition>,
}

impl std::fmt::Debug for Stream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Stream")
            .field("topic", &self.topic)
            .finish_non_exhaustive()
    }
}

impl Connected {
    /// Moves on to the next partition for keyless records, using the latest cached metadata.
    fn switch_sticky_partition(&mut self, sticky_bytes_left: usize) {
        let destinations = &self.producer.destinations;
        let name = &self.destination.name;
        let topic = destinations
            .cached(name)
            .unwrap_or_else(|| self.destination.topic.clone());

        self.destination = destinations.destination(name.clone(), topic);
        self.sticky_bytes_left = sticky_bytes_left;
    }

    /// Adopts the latest cached metadata, and notes whether the topic was created again.
    fn refresh(&mut self, batches: &Batches) {
        let Some(topic) = self.producer.destinations.cached(&self.destination.name) else {
            return;
        };

        let before = std::mem::replace(&mut self.topic_at_last_refresh, topic.clone());
        if is_other_topic(before.id, topic.id) {
            self.was_recreated = true;
            if before.partitions() != topic.partitions() {
                self.last_mispartitioned_line = batches.last_line();
            }
        }

        // If the sticky partition is gone or has no leader, the next keyless record switches to another.
        let sticky_partition = self.destination.keyless_partition;
        if sticky_partition >= topic.partitions() || topic.leader(sticky_partition).is_none() {
            self.sticky_bytes_left = 0;
        }

        self.destination.topic = topic;
    }
}

impl Stream {
    /// Creates a stream. It does not connect yet.
    pub fn new(settings: Settings, topic: &str) -> Self {
        Self {
            batches: Batches::new(
                settings.batch_options.clone(),
                settings.batch_bytes,
                settings.batch_records,
            ),
            settings,
            topic: topic.into(),
            connected: None,
            linger_deadline: None,
            shared: Arc::default(),
            outcomes: VecDeque::new(),
            holds: None,
            is_topic_new: false,
            unchecked: VecDeque::new(),
            failed: Vec::new(),
            has_reported_failure: false,
            receipts: None,
            failed_partitions: BTreeSet::new(),
        }
    }

    /// After a record has failed, also fails the later records that must not overtake it. All failed records can then
    /// be sent again later without changing the order of any key.
    #[doc(hidden)]
    pub fn hold_back_after_failures(&mut self) {
        self.holds = Some(Holds::default());

        // Only a response can show that a record has failed.
        if self.settings.acks == Acks::None {
            self.settings.acks = Acks::Leader;
        }
    }

    /// Limits batches to the default of `batch.size` in Java's producer.
    #[doc(hidden)]
    pub fn batch_like_java(&mut self) {
        self.batches.batch_bytes = self.batches.batch_bytes.min(KAFKAS_BATCH_BYTES);
    }

    /// Waits for the topic, and returns the number of its partitions. It has to succeed before the first record.
    ///
    /// # Errors
    /// The topic does not appear within `max.block.ms`, access is denied, or the cluster gives no producer id.
    #[expect(clippy::disallowed_methods, reason = "it is a part of the producer")]
    pub async fn connect(&mut self) -> Result<usize, ApiError> {
        let Settings {
            props,
            max_block,
            delivery_timeout,
            ..
        } = &self.settings;
        dependencies::add_writes(props, &self.topic);
        props.observer().prefetch(Prefetch::Producer {
            topic: self.topic.clone(),
            is_idempotent: self.settings.is_idempotent && !self.is_transactional(),
        });

        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
        let is_unacknowledged = self.settings.acks == Acks::None;

        if is_unacknowledged || admin.cached_topic(&self.topic).is_none() {
            let (found, is_new) = find_or_create(&admin.with_timeout(*max_block), &self.topic).await?;
            self.is_topic_new = is_new;

            // Without a response, the producer would not learn that a batch is too large.
            if is_unacknowledged {
                let configs = batch_limit::configs_of(&admin, &self.topic, found.topic_authorized_operations).await;
                let limit = batch_limit::limit_in(&configs);
                self.batches.batch_bytes = self.batches.batch_bytes.min(limit.unwrap_or(KAFKAS_BATCH_BYTES));
            }
        }

        let transactional_id = self.settings.transactional_id.clone();
        let options = Options {
            identity: transactional_id.map_or(Identity::Own, Identity::Transactional),
            timeout: Some(*delivery_timeout),
            creates_topics: Some(*max_block),
            ..Options::default()
        };
        let mut producer = Producer::start(admin, options).await?;
        // Without responses, nothing shows that one connection has delivered a batch before the other gets the next.
        if !is_unacknowledged {
            producer.allow_second_connections();
        }
        producer.settings.returns_invalid_batches = true;
        producer.settings.acks = self.settings.acks;
        producer.settings.max_retries = self.settings.max_retries;

        let destination = producer.destination(&self.topic, None).await?;
        let partitions = destination.partitions();
        let metadata_refresh = producer.destinations.refresh_when_stale(&self.topic);

        self.connected = Some(Connected {
            producer,
            topic_at_last_refresh: destination.topic.clone(),
            last_mispartitioned_line: None,
            was_recreated: false,
            first_partition_count: partitions,
            destination,
            metadata_refresh,
            sticky_bytes_left: 0,
        });
        Ok(partitions)
    }

    /// Whether the broker has created the topic for this producer.
    pub fn is_topic_new(&self) -> bool {
        self.is_topic_new
    }

    /// Queues a record, and waits while the buffer is full. A failure names the record by `line`.
    pub async fn send(&mut self, record: OutgoingRecord<'_>, headers: &[Header], line: u64) {
        if self.has_room() || self.make_room(&record, headers, line).await {
            let now = record.timestamp.unwrap_or_else(now_ms);
            let is_added = self.add(&record, headers, line, now);
            self.shared.pending.fetch_add(is_added.into(), Relaxed);
        }
    }

    /// Like [`Stream::send`], for as many records as there is room for, and at least one. `lines` has the line of each
    /// record. Returns how many records it has taken.
    pub async fn send_some<'a>(&mut self, partition: Option<i32>, records: &[KeyAndValue<'a>], lines: &[u64]) -> usize {
        let outgoing = |(key, value): KeyAndValue<'a>| OutgoingRecord {
            partition,
            key,
            value,
            ..OutgoingRecord::default()
        };

        // Only the first record waits for room. If that wait times out, the record has failed, and counts as taken.
        if let (Some(first), Some(line)) = (records.first(), lines.first()) {
            let has_room = self.make_room(&outgoing(*first), &[], *line).await;
            if !has_room {
                return 1;
            }
        }

        let now = now_ms();
        // An invalid record is taken, but it fails at once and is not added to a batch.
        let mut taken = 0;
        let mut added = 0;
        for (record, line) in records.iter().zip(lines).take(self.room_in_records()) {
            if !self.has_room() {
                break;
            }
            added += u64::from(self.add(&outgoing(*record), &[], *line, now));
            taken += 1;
        }

        self.shared.pending.fetch_add(added, Relaxed);
        taken
    }

    fn has_room(&self) -> bool {
        let buffered_bytes = self.batches.open_bytes + self.batches.closed_bytes;

        buffered_bytes < self.settings.buffer_bytes && self.room_in_records() > 0
    }

    fn room_in_records(&self) -> usize {
        let pending = self.shared.pending.load(Relaxed) as usize;

        self.settings.buffer_records.saturating_sub(pending)
    }

    /// Waits until the buffer has room. If the wait times out, fails the record and returns false.
    async fn make_room(&mut self, record: &OutgoingRecord<'_>, headers: &[Header], line: u64) -> bool {
        let limit = self.settings.max_buffer_wait;
        let room = async {
            while !self.has_room() && !self.is_doomed() {
                self.step().await;
            }
        };
        let has_room = tokio::time::timeout(limit, room).await.is_ok();

        // The record needs no failure of its own, because none of its transaction will be committed.
        if self.is_doomed() {
            return false;
        }

        if !has_room {
            let size = record_size::with_headers(record, headers);
            self.fail(record, line, record::buffer_exhausted(size, limit));

            if let Some(holds) = &mut self.holds {
                holds.stop_all(line);
            }
        }
        has_room
    }

    /// Appends a record to its partition's batch. If the record is invalid, fails it and returns false.
    #[inline(always)]
    fn add(&mut self, record: &OutgoingRecord<'_>, headers: &[Header], line: u64, now: i64) -> bool {
        match self.try_add(record, headers, line, now) {
            Ok(()) => true,
            Err(e) => {
                self.fail(record, line, e);
                false
            }
        }
    }

    #[inline(always)]
    fn try_add(
        &mut self,
        record: &OutgoingRecord<'_>,
        headers: &[Header],
        line: u64,
        now: i64,
    ) -> Result<(), ApiError> {
        let connected = self.connected.as_mut().expect("the topic is known");

        let mut requested = record.partition;
        if requested.is_none() && !connected.destination.ignores_keys {
            let count = connected.destination.partitions();
            let by_key = self.settings.key_placement.partition(record.key, count);
            requested = by_key.map(|partition| partition as i32);
        }

        let is_sticky = requested.is_none();
        if is_sticky && connected.sticky_bytes_left == 0 {
            connected.switch_sticky_partition(self.settings.batch_bytes.min(KAFKAS_BATCH_BYTES));
        }

        let size = record::checked_size(&self.settings.limits, record, headers)?;
        let partition = connected
            .destination
            .choose(requested, None)
            .map_err(|_| record::unknown_partition())?;

        let timestamp = record.timestamp.unwrap_or(now);
        let bytes = self.batches.append(partition, line, size, |batch| match headers {
            [] => batch.append(timestamp, record.key, record.value),
            _ => batch.append_with_any_headers(
                timestamp,
                record.key,
                record.value,
                headers.iter().map(|(name, value)| (&name[..], value.as_deref())),
            ),
        });

        if is_sticky {
            connected.sticky_bytes_left = connected.sticky_bytes_left.saturating_sub(bytes);
        }
        Ok(())
    }

    #[cold]
    fn fail(&mut self, record: &OutgoingRecord<'_>, line: u64, error: ApiError) {
        let failure = Failure::not_written(&self.topic, (record.key, record.value), line, error);
        self.failed.push(failure);

        if let Some(holds) = &mut self.holds {
            holds.stop_key(record.key, line);
        }
    }

    /// Does one unit of work: processes pending outcomes or batches, or else waits for the next event and handles it.
    async fn step(&mut self) {
        if !self.outcomes.is_empty() {
            return self.process_outcomes();
        }
        if !self.unchecked.is_empty() {
            return self.push_unchecked();
        }

        let is_out_of_room = self.room_in_records() == 0;

        // Before `connect`, no event can ever come.
        let Some(connected) = &mut self.connected else {
            return std::future::pending().await;
        };
        let batches = &mut self.batches;

        // Close the batches when they fill half of the buffer, so that the other half can fill while they are in
        // flight.
        if batches.open_bytes > self.settings.buffer_bytes / 2 || is_out_of_room {
            batches.close_sendable();
        }

        if batches.open_bytes == 0 {
            self.linger_deadline = None;
        } else if self.linger_deadline.is_none() {
            self.linger_deadline = Some(Instant::now() + self.settings.linger);
        }

        let deadline = self.linger_deadline;
        tokio::select! {
            biased;
            // Closed batches have been encoded and compressed.
            built = batches.built(), if batches.has_closed() => {
                self.unchecked.extend(built);
                self.push_unchecked();
            }
            // Another thread has asked to fail all records, through `Backlog::discard`.
            () = self.shared.discard.notified() => {
                connected.producer.time_out();
                batches.close_all();
            }
            // The producer has made progress, and may have outcomes of batches or newer metadata.
            progress = connected.producer.next(), if !connected.producer.is_idle() => {
                connected.refresh(batches);
                if let Progress::Done(outcomes) = progress {
                    self.outcomes.extend(outcomes);
                    self.process_outcomes();
                }
            }
            () = &mut connected.metadata_refresh => {
                connected.refresh(batches);
                connected.metadata_refresh = connected.producer.destinations.refresh_when_stale(&self.topic);
            }
            // The open batches have waited for `linger.ms`.
            () = tokio::time::sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => {
                batches.close_sendable();
                self.linger_deadline = None;
            }
        }
    }

    /// Waits until every record has its outcome. Returns false if there are failures or receipts to take first. The
    /// caller then takes them, and flushes again.
    pub async fn flush(&mut self) -> bool {
        self.batches.close_all();

        while self.shared.pending.load(Relaxed) > 0 {
            if self.has_results() {
                return false;
            }
            self.step().await;
        }

        if let Some(connected) = &mut self.connected {
            connected.producer.wait_until_leaders_have_read().await;
        }
        true
    }

    /// Keeps the stream running until [`Stream::take_failures`] has something to return, or there is a receipt to take.
    pub async fn wait_for_failure(&mut self) {
        while !self.has_results() {
            self.step().await;
        }
    }

    /// Whether there are failures or receipts for the caller to take.
    fn has_results(&self) -> bool {
        let has_receipts = self.receipts.as_ref().is_some_and(|receipts| !receipts.is_empty());

        // The receipts of a transaction wait for its commit.
        !self.failed.is_empty() || (has_receipts && !self.is_transactional())
    }

    /// Starts collecting a receipt for each written record. The methods that return early for a failure then also
    /// return for a receipt.
    #[doc(hidden)]
    pub fn keep_receipts(&mut self) {
        self.receipts = Some(Vec::new());
    }

    #[doc(hidden)]
    pub fn take_receipts(&mut self) -> Vec<Receipt> {
        self.receipts.as_mut().map(std::mem::take).unwrap_or_default()
    }

    pub fn take_failures(&mut self) -> Vec<Failure> {
        self.has_reported_failure |= !self.failed.is_empty();
        std::mem::take(&mut self.failed)
    }

    /// The partitions in which a queued record has failed.
    pub fn failed_partitions(&self) -> Vec<TopicPartition> {
        self.failed_partitions.iter().cloned().collect()
    }

    /// Whether the topic was deleted and created again since the stream has connected.
    #[doc(hidden)]
    pub fn was_topic_recreated(&self) -> bool {
        self.connected.as_ref().is_some_and(|connected| connected.was_recreated)
    }

    pub fn backlog(&self) -> Backlog {
        let for_counting = self.shared.clone();
        let for_discarding = self.shared.clone();

        Backlog::new(
            move || for_counting.pending.load(Relaxed) as usize,
            move || for_discarding.discard.notify_one(),
        )
    }

    /// Returns a function that tells any thread how many records have been acknowledged.
    pub fn acknowledged(&self) -> impl Fn() -> u64 + Send + Sync + use<> {
        let shared = self.shared.clone();
        move || shared.acknowledged.load(Relaxed)
    }
}
