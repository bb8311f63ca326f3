//! Writes records to one topic as they come. It builds their batches in place, so a record costs no allocation.
//!
//! To a user it is like the producer on librdkafka, with the same settings and errors. It only works while one of its
//! futures is polled, and all of these are cancel safe.

mod batches;
mod holds;
mod outcomes;
mod settings;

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
use super::topic_wait::await_topic;
use super::{Destination, Options, Outcome, Producer, Progress, record_size};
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
    /// The records without an outcome.
    pending: AtomicU64,
    discard: Notify,
}

/// What there is once the topic is found.
struct Link {
    producer: Producer,
    to: Destination,
    /// Finds new partitions while no record comes, so that the next key does not go by an old count.
    renewal: BoxFuture<'static, ()>,
    /// What the current partition still gets of the records that may go anywhere.
    sticky_bytes: usize,
    /// The topic as of the last refresh.
    last_seen: Arc<Topic>,
    /// The records up to this line were partitioned for a deleted topic that had another number of partitions.
    misplaced_until: Option<u64>,
    was_recreated: bool,
    first_partition_count: usize,
}

pub struct Stream {
    settings: Settings,
    topic: Arc<str>,
    link: Option<Link>,
    batches: Batches,
    /// When the open batches have lingered enough.
    due: Option<Instant>,
    shared: Arc<Shared>,
    /// They are concluded one at a time, because the failures of a whole buffer would take much memory.
    outcomes: VecDeque<Outcome>,
    /// What has failed, if the records that depend on it are held back.
    holds: Option<Holds>,
    /// Batches that have to be checked for such records before the producer gets them, with their partitions.
    unchecked: VecDeque<(i32, Bytes)>,
    failed: Vec<Failure>,
    /// `None` unless the caller takes them.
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

impl Link {
    /// Takes what the producer has learned about the topic, and the next partition for records that may go anywhere.
    fn turn(&mut self, sticky_bytes: usize) {
        let (known, name) = (&self.producer.destinations, &self.to.name);
        self.to = known.destination(
            name.clone(),
            known.cached(name).unwrap_or_else(|| self.to.topic.clone()),
        );
        self.sticky_bytes = sticky_bytes;
    }

    fn refresh(&mut self, batches: &Batches) {
        if let Some(topic) = self.producer.destinations.cached(&self.to.name) {
            let before = std::mem::replace(&mut self.last_seen, topic.clone());
            if is_other_topic(before.id, topic.id) {
                self.was_recreated = true;
                if before.partitions() != topic.partitions() {
                    self.misplaced_until = batches.last_line();
                }
            }

            self.to.topic = topic;
            if self.to.any >= self.to.topic.partitions() || self.to.topic.leader(self.to.any).is_none() {
                self.sticky_bytes = 0;
            }
        }
    }
}

impl Stream {
    /// Does not connect yet.
    pub fn new(settings: Settings, topic: &str) -> Self {
        Self {
            batches: Batches::new(settings.compression, settings.batch_bytes),
            settings,
            topic: topic.into(),
            link: None,
            due: None,
            shared: Arc::default(),
            outcomes: VecDeque::new(),
            holds: None,
            unchecked: VecDeque::new(),
            failed: Vec::new(),
            receipts: None,
            failed_partitions: BTreeSet::new(),
        }
    }

    /// Makes a failure final for the records that must not overtake it, so that all failed records can be sent again
    /// later without changing the order of any key.
    #[doc(hidden)]
    pub fn hold_back_after_failures(&mut self) {
        self.holds = Some(Holds::default());
    }

    /// Waits for the topic, and returns the number of its partitions. It has to succeed before the first record.
    ///
    /// # Errors
    /// The topic does not appear within `max.block.ms`, access is denied, or the cluster gives no producer id.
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
            is_idempotent: self.settings.is_idempotent,
        });

        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
        if admin.cached_topic(&self.topic).is_none() {
            await_topic(&admin.with_timeout(*max_block), &self.topic).await?;
        }

        let options = Options {
            timeout: Some(*delivery_timeout),
            creates_topics: Some(*max_block),
            ..Options::default()
        };
        let mut producer = Producer::start(admin, options).await?;
        producer.allow_second_connections();
        producer.settings.returns_invalid_batches = true;
        producer.settings.acks = self.settings.acks;
        producer.settings.max_retries = self.settings.max_retries;

        let to = producer.destination(&self.topic, None).await?;
        let (partitions, renewal) = (to.partitions(), producer.destinations.renew(&self.topic));
        self.link = Some(Link {
            producer,
            last_seen: to.topic.clone(),
            misplaced_until: None,
            was_recreated: false,
            first_partition_count: partitions,
            to,
            renewal,
            sticky_bytes: 0,
        });
        Ok(partitions)
    }

    /// Queues a record, and waits while the buffer is full. A failure names the record by `line`.
    pub async fn send(&mut self, record: OutgoingRecord<'_>, headers: &[Header], line: u64) {
        if self.has_room() || self.make_room(&record, headers, line).await {
            let is_added = self.add(&record, headers, line, now_ms());
            self.shared.pending.fetch_add(is_added.into(), Relaxed);
        }
    }

    /// The same for as many as there is room for, and at least one. Returns their number.
    pub async fn send_some<'a>(&mut self, partition: Option<i32>, records: &[KeyAndValue<'a>], lines: &[u64]) -> usize {
        let outgoing = |(key, value): KeyAndValue<'a>| OutgoingRecord {
            partition,
            key,
            value,
            ..OutgoingRecord::default()
        };

        if let Some((first, line)) = records.first().zip(lines.first())
            && !self.make_room(&outgoing(*first), &[], *line).await
        {
            return 1;
        }

        let now = now_ms();
        let mut taken = 0;
        let mut added = 0;
        for (record, line) in records.iter().zip(lines) {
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
        self.batches.open_bytes + self.batches.closed_bytes < self.settings.buffer_bytes
    }

    /// Returns false if the record has failed for lack of it.
    async fn make_room(&mut self, record: &OutgoingRecord<'_>, headers: &[Header], line: u64) -> bool {
        let limit = self.settings.max_buffer_wait;
        let room = async {
            while !self.has_room() {
                self.step().await;
            }
        };
        let has_room = tokio::time::timeout(limit, room).await.is_ok();
        if !has_room {
            let size = record_size::with_headers(record, headers);
            self.fail(record, line, record::buffer_exhausted(size, limit));

            if let Some(holds) = &mut self.holds {
                holds.stop_all(line);
            }
        }
        has_room
    }

    /// Returns false if the record has failed at once.
    #[inline(always)]
    fn add(&mut self, record: &OutgoingRecord<'_>, headers: &[Header], line: u64, now: i64) -> bool {
        self.try_add(record, headers, line, now)
            .map_err(|e| self.fail(record, line, e))
            .is_ok()
    }

    #[inline(always)]
    fn try_add(
        &mut self,
        record: &OutgoingRecord<'_>,
        headers: &[Header],
        line: u64,
        now: i64,
    ) -> Result<(), ApiError> {
        let link = self.link.as_mut().expect("the topic is known");
        let goes_anywhere = record.partition.is_none() && (record.key.is_none() || link.to.ignores_keys);
        if goes_anywhere && link.sticky_bytes == 0 {
            link.turn(self.settings.batch_bytes.min(KAFKAS_BATCH_BYTES));
        }
        let size = record::checked_size(&self.settings.limits, record, headers)?;
        let partition = link
            .to
            .choose(record.partition, record.key)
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
        if goes_anywhere {
            link.sticky_bytes = link.sticky_bytes.saturating_sub(bytes);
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

    /// Waits until something has happened, and acts on it.
    async fn step(&mut self) {
        if !self.outcomes.is_empty() {
            return self.conclude_until_failure();
        }
        if !self.unchecked.is_empty() {
            return self.push_until_failure();
        }

        let (Some(link), batches) = (&mut self.link, &mut self.batches) else {
            return std::future::pending().await;
        };
        // The other half is filled while this one is in flight.
        if batches.open_bytes > self.settings.buffer_bytes / 2 {
            batches.close_idle();
        }
        self.due = (batches.open_bytes > 0).then(|| self.due.unwrap_or_else(|| Instant::now() + self.settings.linger));
        tokio::select! {
            biased;
            built = batches.built(), if batches.has_closed() => {
                self.unchecked.extend(built);
                self.push_until_failure();
            }
            () = self.shared.discard.notified() => {
                link.producer.time_out();
                batches.close_all();
            }
            progress = link.producer.next(), if !link.producer.is_idle() => {
                link.refresh(batches);
                if let Progress::Done(outcomes) = progress {
                    self.outcomes.extend(outcomes);
                    self.conclude_until_failure();
                }
            }
            () = &mut link.renewal => {
                link.refresh(batches);
                link.renewal = link.producer.destinations.renew(&self.topic);
            }
            () = tokio::time::sleep_until(self.due.unwrap_or_else(Instant::now)), if self.due.is_some() => {
                batches.close_idle();
                self.due = None;
            }
        }
    }

    /// Waits until every record has its outcome. Returns false if there are failures to take first.
    pub async fn flush(&mut self) -> bool {
        self.batches.close_all();

        while self.shared.pending.load(Relaxed) > 0 {
            if self.has_news() {
                return false;
            }
            self.step().await;
        }
        true
    }

    /// Works until [`Stream::take_failures`] has something to return.
    pub async fn wait_for_failure(&mut self) {
        while !self.has_news() {
            self.step().await;
        }
    }

    fn has_news(&self) -> bool {
        !self.failed.is_empty() || self.receipts.as_ref().is_some_and(|receipts| !receipts.is_empty())
    }

    /// From now on, whatever waits for failures also returns for receipts.
    #[doc(hidden)]
    pub fn keep_receipts(&mut self) {
        self.receipts = Some(Vec::new());
    }

    #[doc(hidden)]
    pub fn take_receipts(&mut self) -> Vec<Receipt> {
        self.receipts.as_mut().map(std::mem::take).unwrap_or_default()
    }

    pub fn take_failures(&mut self) -> Vec<Failure> {
        std::mem::take(&mut self.failed)
    }

    /// The partitions that have not taken a record.
    pub fn failed_partitions(&self) -> Vec<TopicPartition> {
        self.failed_partitions.iter().cloned().collect()
    }

    /// Whether the topic was deleted and created again since the stream has connected.
    #[doc(hidden)]
    pub fn was_topic_recreated(&self) -> bool {
        self.link.as_ref().is_some_and(|link| link.was_recreated)
    }

    pub fn backlog(&self) -> Backlog {
        let (counted, told) = (self.shared.clone(), self.shared.clone());
        Backlog::new(
            move || counted.pending.load(Relaxed) as usize,
            move || told.discard.notify_one(),
        )
    }

    /// Returns a function that tells any thread how many records have been acknowledged.
    pub fn acknowledged(&self) -> impl Fn() -> u64 + Send + Sync + use<> {
        let shared = self.shared.clone();
        move || shared.acknowledged.load(Relaxed)
    }
}
