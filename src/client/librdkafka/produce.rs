//! A producer built on librdkafka, with the errors of Java's producer. Feature `librdkafka`.
//!
//! Sending only queues a record. librdkafka's thread reports the outcome later, and the caller collects the failures
//! with [`Producer::take_failures`]. The caller gives each record a *line number*, usually its line of input, by which
//! the reports identify it.
//!
//! This file has the [`Producer`]. The other files add to it:
//!
//! - `rules` has what all producers on librdkafka share.
//! - `reports` decides what a delivery report proves.
//! - `many` queues many records in one call.
//! - `handover` stops the producer at its first failure, and `ages` tells it when a record is overdue.
//! - `wide_topic` makes the batches of a topic with many partitions larger.

mod ages;
mod handover;
mod many;
mod reports;
mod rules;
mod wide_topic;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kt_formats::TopicPartition;
use parking_lot::Mutex;
use rdkafka::error::KafkaError;
use rdkafka::message::{DeliveryResult, OwnedHeaders, OwnedMessage, Timestamp};
use rdkafka::producer::{Producer as _, ProducerContext, ThreadedProducer};
use rdkafka::types::RDKafkaErrorCode;

use crate::error::ApiError;
use crate::librdkafka::backlog::Backlog;
use crate::librdkafka::partitioner::Partitioner;
use crate::librdkafka::producer::{MAX_IN_FLIGHT, send_one_request_at_a_time};
use crate::librdkafka::{self, DataConfig, record_size};
use crate::producer::KeyPlacement;
use crate::producer::record::{Failure, KAFKAS_BATCH_BYTES, Receipt, checked_size, expired, record_limit};
use crate::props::Properties;

pub use self::handover::Carried;
use self::handover::{BatchSize, Handover, Persistence, Returned};
pub(super) use self::reports::check_acknowledged;
use self::reports::{Reports, is_possibly_persisted};
pub use self::rules::to_api_error;
pub(crate) use self::rules::{ProducerCallbacks, SendRules, enqueue, flush};
use self::rules::{ended_early, flush_until, native_headers};
pub use self::wide_topic::widen_buffer;
#[doc(hidden)]
pub use crate::librdkafka::destination::TopicIdentity;
pub use crate::librdkafka::destination::{Destination, max_block, wait_on_metadata};
#[doc(inline)]
pub use crate::producer::record::{FailedRecord, KeyAndValue, OutgoingRecord};

/// The default of librdkafka's `batch.num.messages`.
const BATCH_RECORDS: usize = 10_000;

const QUEUE_RECORDS_KEY: &str = "queue.buffering.max.messages";

type Context = ProducerCallbacks<Arc<Reports>>;
type Client = ThreadedProducer<Context, Partitioner>;

impl ProducerContext<Partitioner> for Context {
    /// The record's line number.
    type DeliveryOpaque = usize;

    fn get_custom_partitioner(&self) -> Option<&Partitioner> {
        Some(&self.rules().partitioner)
    }

    fn delivery(&self, result: &DeliveryResult<'_>, line: usize) {
        use RDKafkaErrorCode::{OutOfOrderSequenceNumber, PurgeInflight, PurgeQueue};

        let reports = self.extra();
        let line = line as u64;

        match (result, &reports.handover) {
            (Ok(message), _) => reports.note_success(message, line),
            (Err((KafkaError::MessageProduction(PurgeQueue | PurgeInflight), message)), Some(handover)) => {
                let persistence = if is_possibly_persisted(message) {
                    Persistence::Possible
                } else {
                    Persistence::Unproven
                };
                handover.add_returned(Returned {
                    message: message.detach(),
                    line,
                    persistence,
                });
            }
            // A leader that had the batch would have recognized the retry, because it was the producer's last one.
            (Err((KafkaError::MessageProduction(OutOfOrderSequenceNumber), message)), Some(handover)) => {
                handover.add_returned(Returned {
                    message: message.detach(),
                    line,
                    persistence: Persistence::Rejected,
                });
            }
            (Err((error, message)), _) => {
                let error = self.explain(error, is_possibly_persisted(message));
                reports.note_failure(message, line, error);
            }
        }
    }
}

impl Context {
    /// Converts the error of a delivery report. librdkafka has the same error for a record whose delivery timeout has
    /// passed, and for one whose last retry has timed out.
    fn explain(&self, error: &KafkaError, may_be_written: bool) -> ApiError {
        const NO_RETRY_LEFT: &str = "No response within request.timeout.ms, and no retries are left";

        if error.rdkafka_error_code() != Some(RDKafkaErrorCode::MessageTimedOut) {
            return to_api_error(error);
        }

        if self.extra().handover.is_some() {
            // librdkafka's delivery timeout is off.
            ApiError::timeout(format!("{NO_RETRY_LEFT}; raise it with --request-timeout-ms"))
        } else if may_be_written {
            ApiError::timeout(format!(
                "{NO_RETRY_LEFT}, or delivery.timeout.ms has passed; raise the former with --request-timeout-ms"
            ))
        } else {
            expired()
        }
    }
}

/// A producer for one topic, which preserves the order of its records. It has no transactions.
///
/// If it is idempotent, it reports no outcome that it cannot prove. Once it [has stopped](Self::has_stopped), the caller
/// must send the records of [`Self::flush`] and all later ones in another way.
pub struct Producer {
    inner: Arc<Client>,
    reports: Arc<Reports>,
    batch_bytes: usize,
}

impl std::fmt::Debug for Producer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Producer").finish_non_exhaustive()
    }
}

impl Producer {
    /// Creates a producer from Java's producer properties, including `bootstrap.servers`.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, or librdkafka's error for a setting.
    pub fn new(props: &Properties, destination: Destination) -> Result<Self, ApiError> {
        let mut config = librdkafka::producer(props)?;
        let batch_bytes = destination.fit_batches(&mut config);

        set_record_limit(&mut config, QUEUE_RECORDS_KEY, buffer_records(props))?;
        let batch_limit = BatchSize {
            records: set_record_limit(&mut config, "batch.num.messages", BATCH_RECORDS)?,
            bytes: batch_bytes,
        };

        let is_idempotent = config.rdkafka.get("enable.idempotence") == Some("true");
        let mut reports = Reports::default();
        if is_idempotent {
            reports.handover = Some(Handover::new(prepare_handover(&mut config), batch_limit));
        }
        let reports = Arc::new(reports);

        let mut rules = SendRules::new(&mut config);
        rules.partitioner.key_placement = KeyPlacement::of(&config.props)?;
        rules.is_topic_wide = wide_topic::is_wide(destination);

        let context = Context::new(config.context()?, rules, reports.clone());
        let inner = Arc::new(config.create(context, |producer: &Client| producer.client())?);

        Ok(Self {
            inner,
            reports,
            batch_bytes,
        })
    }

    /// Queues a record with these headers instead of its own. Blocks while the buffer is full, at most `max.block.ms`.
    pub fn send<N: AsRef<[u8]>>(&self, record: OutgoingRecord<'_>, headers: &[(N, Option<Vec<u8>>)], line: u64) {
        if let Some(handover) = &self.reports.handover {
            handover.ages.add(&[line]);
        }
        let Err(e) = enqueue(&self.inner, &record, headers, line as usize, &|| self.has_stopped()) else {
            return;
        };

        let is_stopped = self.has_stopped() || self.has_fatal_error();
        if is_stopped && checked_size(&self.rules().limits, &record, headers).is_ok() {
            self.return_refused(&record, native_headers(headers), line);
        } else {
            let failure = Failure::not_written(record.topic, (record.key, record.value), line, e);
            self.reports.push_failure(failure);
        }
    }

    /// Keeps a record that librdkafka has not taken because the producer has stopped, for the handover.
    fn return_refused(&self, record: &OutgoingRecord<'_>, headers: Option<OwnedHeaders>, line: u64) {
        if let Some(handover) = &self.reports.handover {
            handover.add_returned(Returned {
                message: to_owned_message(record, headers),
                line,
                persistence: Persistence::NeverQueued,
            });
        }
    }

    /// Only an idempotent producer has such errors.
    fn has_fatal_error(&self) -> bool {
        self.reports.handover.is_some() && self.inner.client().fatal_error().is_some()
    }

    /// Whether the producer takes no more records.
    pub fn has_stopped(&self) -> bool {
        let handover = self.reports.handover.as_ref();

        handover.is_some_and(|handover| handover.has_stopped(self.reports.has_failed_batch()))
    }

    /// Waits until librdkafka has no records left, at most `delivery.timeout.ms`. Returns those that have no outcome,
    /// because the producer has stopped before it could send them.
    #[must_use]
    pub fn flush(&self) -> Vec<Carried> {
        flush_until(&self.inner, || self.has_stopped());

        match &self.reports.handover {
            Some(handover) if self.has_stopped() => handover.drain(&self.inner),
            _ => Vec::new(),
        }
    }

    /// Makes records without a key switch partitions as often as with Kafka's default `batch.size`, even if batches are
    /// larger.
    pub fn spread_keyless(&self) {
        self.rules().partitioner.limit_sticky_bytes(KAFKAS_BATCH_BYTES);
    }

    fn rules(&self) -> &SendRules {
        self.inner.context().rules()
    }

    /// Ends without waiting for librdkafka's threads, which would take up to 100 ms. For a process that is about to
    /// exit, after [`Producer::flush`].
    ///
    /// # Errors
    /// Records with `acks=0` have not left kt's TLS relay or tunnel.
    pub fn close(self) -> Result<(), ApiError> {
        let data = &self.inner.context().data;
        // Only with `acks=0` can the tunnel still hold records after a flush. Otherwise there is nothing to wait for.
        if self.rules().expects_acks || data.tunnel.is_none() {
            // Dropping the producer would wait for librdkafka's threads.
            std::mem::forget(self);
            return Ok(());
        }

        // Dropping the producer waits until the tunnel has sent its last bytes.
        let errors = data.callback_errors.clone();
        drop(self);

        let drain_error = errors.lock().drain_error.take();
        match drain_error {
            Some(e) => Err(e.about("records may not have reached the broker")),
            None => Ok(()),
        }
    }

    /// A handle to the records that are not acknowledged yet.
    pub fn backlog(&self) -> Backlog {
        let counted = Backlog::of(&self.inner);
        let discarded = Backlog::of(&self.inner);
        let reports = self.reports.clone();

        let discard = move || {
            if let Some(handover) = &reports.handover {
                handover.is_abandoned.store(true, Ordering::Release);
            }
            discarded.discard();
        };
        Backlog::new(move || counted.records(), discard)
    }

    /// Starts to keep a receipt for each acknowledged record. A new receipt also ends [`Producer::wait_for_failure`].
    pub fn keep_receipts(&self) {
        self.reports.receipts.get_or_init(Mutex::default);
    }

    /// Returns the receipts since the last call. There are none unless [`Producer::keep_receipts`] was called.
    pub fn take_receipts(&self) -> Vec<Receipt> {
        match self.reports.receipts.get() {
            Some(receipts) => std::mem::take(&mut *receipts.lock()),
            None => Vec::new(),
        }
    }

    /// Returns a function that tells any thread how many records have been acknowledged.
    pub fn acknowledged(&self) -> impl Fn() -> u64 + Send + Sync + use<> {
        let reports = self.reports.clone();
        move || reports.acknowledged.load(Ordering::Relaxed)
    }

    /// Waits until [`Producer::take_failures`] has something to return, or the producer has stopped.
    pub async fn wait_for_failure(&self) {
        while !self.has_stopped() {
            let woken = tokio::time::timeout(ages::PRECISION, self.reports.wakeup.notified());

            if woken.await.is_ok() {
                return;
            }
        }
    }

    /// The partitions in which a record has failed.
    pub fn failed_partitions(&self) -> Vec<TopicPartition> {
        self.reports.failed_partitions.lock().iter().cloned().collect()
    }

    /// Returns the records that failed since the last call, in order of failure.
    pub fn take_failures(&self) -> Vec<Failure> {
        std::mem::take(&mut *self.reports.failed.lock())
    }
}

/// Changes the settings that `handover` relies on, and returns the delivery timeout that it enforces.
fn prepare_handover(config: &mut DataConfig) -> Duration {
    const TIMEOUT: &str = "delivery.timeout.ms";

    config.props.remove(MAX_IN_FLIGHT);
    send_one_request_at_a_time(config);
    config.rdkafka.set("enable.gapless.guarantee", "true");

    let timeout_ms = config.rdkafka.get(TIMEOUT).and_then(|ms| ms.parse().ok());
    // For librdkafka, 0 means no timeout.
    config.rdkafka.set(TIMEOUT, "0");

    timeout_ms.map_or(Duration::MAX, Duration::from_millis)
}

/// How many records librdkafka's buffer holds by default. It counts only the values against `buffer.memory`, although
/// each record takes more than 200 bytes besides. One record for every 256 bytes keeps the memory near that setting.
fn buffer_records(props: &Properties) -> usize {
    let by_memory = record_size::Limits::new(props).buffer_memory() / 256;

    by_memory.clamp(1000, 10_000_000)
}

/// Passes one of librdkafka's limits on a number of records on to it, and returns that limit.
fn set_record_limit(config: &mut DataConfig, key: &str, default: usize) -> Result<usize, ApiError> {
    let records = record_limit(&config.props, key)?.unwrap_or(default);

    config.rdkafka.set(key, records.to_string());
    Ok(records)
}

/// Copies a record into the form in which librdkafka gives records back.
fn to_owned_message(record: &OutgoingRecord<'_>, headers: Option<OwnedHeaders>) -> OwnedMessage {
    let no_offset = -1;

    OwnedMessage::new(
        record.value.map(<[u8]>::to_vec),
        record.key.map(<[u8]>::to_vec),
        record.topic.to_owned(),
        record.timestamp.map_or(Timestamp::NotAvailable, Timestamp::CreateTime),
        record.partition.unwrap_or(librdkafka::topic::ANY_PARTITION),
        no_offset,
        headers,
    )
}
