//! Writes records to one topic as they come. It builds their batches in place, so a record costs no allocation.
//!
//! To a user it is like [`crate::produce::Producer`], with the same settings and errors. It only works while one of its
//! futures is polled, and all of these are cancel safe.

mod batches;
mod settings;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use futures_util::future::BoxFuture;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_java::lang::now_ms;
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use tokio::sync::Notify;
use tokio::time::Instant;

use self::batches::Batches;
pub use self::settings::Settings;
use super::{Destination, Error, Options, Outcome, Producer, Progress, queue};
use crate::admin::Admin;
use crate::backlog::Backlog;
use crate::error::ApiError;
use crate::librdkafka::batch_size::KAFKAS_BATCH_BYTES;
use crate::librdkafka::destination::await_topic;
use crate::net::metadata;
use crate::produce::{self, FailedRecord, KeyAndValue, OutgoingRecord};
use crate::{ConnectConfig, needs};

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
}

pub struct Stream {
    settings: Settings,
    topic: Arc<str>,
    link: Option<Link>,
    /// Why it may not have a producer id. It does not ask again for each record.
    refusal: Option<ApiError>,
    batches: Batches,
    /// When the open batches have lingered enough.
    due: Option<Instant>,
    shared: Arc<Shared>,
    failed: Vec<FailedRecord>,
    failed_partitions: BTreeSet<TopicPartition>,
}

impl std::fmt::Debug for Stream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Stream")
            .field("topic", &self.topic)
            .finish_non_exhaustive()
    }
}

/// The error that librdkafka has for the same cause.
fn as_in_librdkafka(e: &Error) -> ApiError {
    let own = |code| produce::to_api_error(&KafkaError::MessageProduction(code));
    match e {
        Error::TimedOut { .. } => own(RDKafkaErrorCode::MessageTimedOut),
        Error::NoPartition(_) => own(RDKafkaErrorCode::UnknownPartition),
        Error::NoTopic(_) => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into(),
        Error::Record { cause, .. } => cause.code.into(),
        other => other.cause().cloned().unwrap_or_else(|| other.clone().into()),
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

    fn refresh(&mut self) {
        if let Some(topic) = self.producer.destinations.cached(&self.to.name) {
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
            refusal: None,
            due: None,
            shared: Arc::default(),
            failed: Vec::new(),
            failed_partitions: BTreeSet::new(),
        }
    }

    /// Waits for the topic, and returns the number of its partitions. It has to succeed before the first record.
    ///
    /// # Errors
    /// Those of [`produce::wait_on_metadata`], or the cluster gives no producer id.
    pub async fn connect(&mut self) -> Result<usize, ApiError> {
        if let Some(refusal) = &self.refusal {
            return Err(refusal.clone());
        }
        let Settings {
            props,
            max_block,
            delivery_timeout,
            ..
        } = &self.settings;
        needs::add_writes(props, &self.topic);
        let (admin, found) = Admin::connect_to_topic(&ConnectConfig::of_client(props), &self.topic).await?;
        let found = match found {
            Some(found) => found,
            None => await_topic(&admin.with_timeout(*max_block), &self.topic).await?,
        };
        let options = Options {
            timeout: Some(*delivery_timeout),
            creates_topics: Some(*max_block),
            ..Options::default()
        };
        let started = Producer::start(admin, options).await.map_err(ApiError::from);
        self.refusal = started
            .as_ref()
            .err()
            .filter(|e| e.code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
            .cloned();
        let mut producer = started?;
        producer.allow_second_connections();
        producer
            .destinations
            .remember(&self.topic, metadata::answer(&self.topic, &found));
        let to = producer.destination(&self.topic, None).await?;
        let (partitions, renewal) = (to.partitions(), producer.destinations.renew(&self.topic));
        self.link = Some(Link {
            producer,
            to,
            renewal,
            sticky_bytes: 0,
        });
        Ok(partitions)
    }

    /// Queues a record. While the buffer is full, it waits, for `max.block.ms` at most.
    pub async fn send(&mut self, record: OutgoingRecord<'_>, headers: &[Header]) {
        if self.has_room() || self.make_room(&record, headers).await {
            let is_added = self.add(&record, headers, now_ms());
            self.shared.pending.fetch_add(is_added.into(), Relaxed);
        }
    }

    /// The same for as many as there is room for, and at least one. Returns their number.
    pub async fn send_some(&mut self, partition: Option<i32>, records: &[KeyAndValue<'_>]) -> usize {
        let mut records = records
            .iter()
            .map(|&(key, value)| OutgoingRecord {
                partition,
                key,
                value,
                ..OutgoingRecord::default()
            })
            .peekable();
        if let Some(first) = records.peek()
            && !self.make_room(first, &[]).await
        {
            return 1;
        }
        let (now, mut taken, mut added) = (now_ms(), 0, 0);
        while self.has_room()
            && let Some(record) = records.next()
        {
            added += u64::from(self.add(&record, &[], now));
            taken += 1;
        }
        self.shared.pending.fetch_add(added, Relaxed);
        taken
    }

    fn has_room(&self) -> bool {
        self.batches.open_bytes + self.batches.closed_bytes < self.settings.buffer_bytes
    }

    /// Returns false if the record has failed for lack of it.
    async fn make_room(&mut self, record: &OutgoingRecord<'_>, headers: &[Header]) -> bool {
        let limit = self.settings.max_block;
        let room = async {
            while !self.has_room() {
                self.step().await;
            }
        };
        let has_room = tokio::time::timeout(limit, room).await.is_ok();
        if !has_room {
            let size = crate::record_size::with_headers(record, headers);
            self.fail((record.key, record.value), produce::buffer_exhausted(size, limit));
        }
        has_room
    }

    /// Returns false if the record has failed at once.
    #[inline(always)]
    fn add(&mut self, record: &OutgoingRecord<'_>, headers: &[Header], now: i64) -> bool {
        self.try_add(record, headers, now)
            .map_err(|e| self.fail((record.key, record.value), e))
            .is_ok()
    }

    #[inline(always)]
    fn try_add(&mut self, record: &OutgoingRecord<'_>, headers: &[Header], now: i64) -> Result<(), ApiError> {
        let link = self.link.as_mut().expect("the topic is known");
        let goes_anywhere = record.partition.is_none() && (record.key.is_none() || link.to.ignores_keys);
        if goes_anywhere && link.sticky_bytes == 0 {
            link.turn(self.settings.batch_bytes.min(KAFKAS_BATCH_BYTES));
        }
        let size = produce::checked_size(&self.settings.limits, record, headers)?;
        let partition = link
            .to
            .choose(record.partition, record.key)
            .map_err(|e| as_in_librdkafka(&e))?;
        let timestamp = record.timestamp.unwrap_or(now);
        let bytes = self.batches.append(partition, size, |batch| match headers {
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
    fn fail(&mut self, (key, value): KeyAndValue<'_>, error: ApiError) {
        let (key_len, value_len) = (key.map(<[u8]>::len), value.map(<[u8]>::len));
        self.failed.push(FailedRecord {
            topic: self.topic.to_string(),
            key_len,
            value_len,
            error,
        });
    }

    /// Waits until something has happened, and acts on it.
    async fn step(&mut self) {
        let (Some(link), batches) = (&mut self.link, &mut self.batches) else {
            return std::future::pending().await;
        };
        // The other half is filled while this one is under way.
        if batches.open_bytes > self.settings.buffer_bytes / 2 {
            batches.close_idle();
        }
        self.due = (batches.open_bytes > 0).then(|| self.due.unwrap_or_else(|| Instant::now() + self.settings.linger));
        tokio::select! {
            biased;
            built = batches.built(), if batches.has_closed() => {
                for (partition, bytes) in built {
                    link.producer.push(&TopicPartition::new(self.topic.clone(), partition), bytes);
                }
            }
            () = self.shared.discard.notified() => {
                link.producer.time_out();
                batches.close_all();
            }
            progress = link.producer.next(), if !link.producer.is_idle() => {
                link.refresh();
                if let Progress::Done(outcomes) = progress {
                    outcomes.into_iter().for_each(|outcome| self.conclude(outcome));
                }
            }
            () = &mut link.renewal => {
                link.refresh();
                link.renewal = link.producer.destinations.renew(&self.topic);
            }
            () = tokio::time::sleep_until(self.due.unwrap_or_else(Instant::now)), if self.due.is_some() => {
                batches.close_idle();
                self.due = None;
            }
        }
    }

    fn conclude(&mut self, Outcome { part, result }: Outcome) {
        let count = part.records.len();
        match (result, &mut self.link) {
            (Ok(_), _) => {
                self.shared.acknowledged.fetch_add(count as u64, Relaxed);
            }
            // All batches of the partition come back together, so they keep their order.
            (Err(Error::TopicRecreated(_)), Some(link)) => {
                link.producer.push(&part.partition, part.bytes);
                return;
            }
            (Err(e), _) => {
                let mut records = queue::parse(&part.bytes)
                    .and_then(|batch| batch.records())
                    .expect("a batch that was built here");
                while let Some(Ok(record)) = records.next() {
                    self.fail((record.key, record.value), as_in_librdkafka(&e));
                }
                self.failed_partitions.insert(part.partition.clone());
            }
        }
        self.batches.release(part.partition.partition, count);
        self.shared.pending.fetch_sub(count as u64, Relaxed);
    }

    /// Waits until every record has its outcome.
    pub async fn flush(&mut self) {
        self.batches.close_all();
        while self.shared.pending.load(Relaxed) > 0 {
            self.step().await;
        }
    }

    /// Works until [`Stream::take_failed`] has something to return.
    pub async fn wait_for_failure(&mut self) {
        while self.failed.is_empty() {
            self.step().await;
        }
    }

    pub fn take_failed(&mut self) -> Vec<FailedRecord> {
        std::mem::take(&mut self.failed)
    }

    /// The partitions that have not taken a record.
    pub fn failed_partitions(&self) -> Vec<TopicPartition> {
        self.failed_partitions.iter().cloned().collect()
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
