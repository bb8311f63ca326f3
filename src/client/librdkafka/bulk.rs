//! A producer on librdkafka for load tests. It takes many records in one call, and reports the outcome of each. Feature
//! `librdkafka`.
//!
//! It is a `BurstProducer`, like kt's native producer, so one load test engine drives both. The records of one call
//! are a *burst*, and share a *tag*: a number of the caller's choice, which comes back in their reports. One report
//! covers a *run* of consecutive records with the same tag and size, which keeps measuring cheap.
//!
//! `events` is the thread that receives the delivery reports. `buffer` blocks the sender while too many records are
//! unreported.

mod buffer;
mod events;

use std::sync::Arc;
use std::time::Duration;

use rdkafka::error::KafkaError;
use rdkafka::message::{Header, OwnedHeaders};
use rdkafka::producer::{BaseProducer, BaseRecord, DeliveryResult, Producer as _, ProducerContext, PurgeConfig};
use rdkafka::types::RDKafkaRespErr;
use rdkafka_sys::rd_kafka_message_t;

use self::buffer::Buffer;
use self::events::{EventSinks, EventThread};
use crate::error::ApiError;
use crate::librdkafka::backlog::Backlog;
use crate::librdkafka::partitioner::{METADATA_TIMEOUT, Partitioner, Strategy};
use crate::librdkafka::produce::{Destination, ProducerCallbacks, SendRules, to_api_error};
use crate::librdkafka::statistics::{self, Statistics};
use crate::librdkafka::topic::{self, ANY_PARTITION, NativeTopic};
use crate::librdkafka::{DataConfig, own_defaults, record_size};
use crate::producer::burst::{Burst, BurstProducer, Label, Payloads, Record, Reports, Run};
use crate::producer::statistics::Obstacles;
use crate::props::Properties;

/// The defaults of `queue.buffering.max.messages` and `queue.buffering.max.kbytes`.
const DEFAULT_QUEUE_RECORDS: usize = 100_000;
const DEFAULT_QUEUE_KBYTES: usize = 1 << 20;
/// The longest interval between librdkafka's statistics reports, however many partitions the topic has.
const MAX_STATISTICS_INTERVAL_MS: usize = 5000;

/// Which partitioner a producer uses: kt's port of Java's, or librdkafka's own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Partitioning {
    Java,
    Librdkafka,
}

type Context = ProducerCallbacks<Partitioning>;
type Client = BaseProducer<Context, Partitioner>;

impl ProducerContext<Partitioner> for Context {
    /// The record's tag.
    type DeliveryOpaque = usize;

    fn get_custom_partitioner(&self) -> Option<&Partitioner> {
        match self.extra() {
            Partitioning::Java => Some(&self.rules().partitioner),
            Partitioning::Librdkafka => None,
        }
    }

    /// Only called for records that are purged on close. [`EventThread`] polls all other reports.
    fn delivery(&self, _: &DeliveryResult<'_>, _: usize) {}
}

/// A producer for a single topic.
pub struct BulkProducer {
    // These two must be dropped before `inner`, the producer they belong to.
    _event_thread: EventThread,
    topic: NativeTopic,
    inner: Arc<Client>,
    topic_name: String,
    /// What the event thread updates: the buffer, the caller's receiver of reports, and the statistics.
    sinks: Arc<EventSinks>,
}

impl std::fmt::Debug for BulkProducer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BulkProducer").finish_non_exhaustive()
    }
}

impl BulkProducer {
    /// Creates a producer with librdkafka's own defaults, and blocks until it is connected.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, librdkafka's error for a setting, or the coordinator refuses the transactional id.
    pub fn new(
        props: &Properties,
        topic: &str,
        destination: Destination,
        reports: Arc<dyn Reports>,
    ) -> Result<Self, ApiError> {
        let mut config = own_defaults::producer(props)?;

        // Only kt's partitioner can obey Java's `partitioner.class` and `partitioner.ignore.keys`.
        let partitioning = match Strategy::of(&config.props) {
            Strategy::ByKey => Partitioning::Librdkafka,
            Strategy::Sticky | Strategy::RoundRobin => Partitioning::Java,
        };
        let rules = SendRules::new(&mut config);

        // `config` still has Java's defaults, and `restore` goes back to librdkafka's. It must follow `SendRules::new`,
        // which changes `config` for kt's partitioner: if that partitioner is not used, those changes are undone too.
        own_defaults::restore(&mut config);
        destination.fit_batches(&mut config);
        let buffer = replace_queue_limits(&mut config)?;

        // A statistics report has a section for each partition. The interval is therefore 2 ms for each partition, so
        // that making the reports does not distort the measurement.
        let interval_ms =
            (destination.partitions() * 2).clamp(statistics::INTERVAL_MS as usize, MAX_STATISTICS_INTERVAL_MS);
        config.rdkafka.set("statistics.interval.ms", interval_ms.to_string());

        // Otherwise librdkafka connects to a leader only for the first record, whose latency would include that.
        config.rdkafka.set("enable.sparse.connections", "false");
        // `destination` shows that the topic exists. If it is deleted later, this producer must not create it again.
        config.rdkafka.set("allow.auto.create.topics", "false");

        let producer = Self::create(&config, rules, partitioning, topic, EventSinks::new(buffer, reports))?;
        producer.wait_for_connections();

        if props.contains_key("transactional.id") {
            producer.init_transactions()?;
        }
        Ok(producer)
    }

    /// Gives librdkafka the time to connect to the brokers, by waiting for two Metadata responses. The first response
    /// names the brokers, and the second request takes about as long as connecting to them.
    fn wait_for_connections(&self) {
        let client = self.inner.client();

        for _ in 0..2 {
            // An error is not returned, because the records will fail with the same cause.
            if client
                .fetch_metadata(Some(self.topic_name.as_str()), METADATA_TIMEOUT)
                .is_err()
            {
                break;
            }
        }
    }

    fn create(
        config: &DataConfig,
        rules: SendRules,
        partitioning: Partitioning,
        topic: &str,
        sinks: EventSinks,
    ) -> Result<Self, ApiError> {
        crate::allocator::keep_freed_memory();

        let context = Context::new(config.context()?, rules, partitioning);
        let inner = Arc::new(config.create(context, |producer: &Client| producer.client())?);
        let handle = NativeTopic::new(inner.client(), topic)?;

        let sinks = Arc::new(sinks);
        let event_thread = EventThread::start(inner.clone(), sinks.clone())
            .map_err(|e| ApiError::kafka(format!("Cannot start the thread for delivery reports: {e}")))?;

        Ok(Self {
            _event_thread: event_thread,
            topic: handle,
            inner,
            topic_name: topic.to_owned(),
            sinks,
        })
    }

    /// Rejects the records that are too large, and converts the others to librdkafka's messages. Blocks until the
    /// buffer has room for those, and counts them in it.
    fn admit_messages(&self, burst: &Burst<'_>, rejected: &mut dyn FnMut(&[Run], ApiError)) -> Vec<rd_kafka_message_t> {
        let mut messages = Vec::with_capacity(burst.values.as_slice().len());

        for record in burst.records() {
            match self.size_error(&record) {
                Some(error) => rejected(&[run_of_one(Label::of(burst.tag, &record))], error),
                None => messages.push(topic::message(record.key, Some(record.value), burst.tag as usize)),
            }
        }

        self.sinks.buffer.acquire(messages.len(), value_bytes(&messages));
        messages
    }

    fn size_error(&self, record: &Record<'_>) -> Option<ApiError> {
        let size = record_size::of_parts(record.key, record.value, record.headers);
        self.rules().limits.error(size)
    }

    /// Queues a single record. librdkafka's call for many records does not support headers.
    fn send_with_headers(&self, record: &Record<'_>, tag: u64) -> Result<(), ApiError> {
        if let Some(error) = self.size_error(record) {
            return Err(error);
        }

        let mut headers = OwnedHeaders::new_with_capacity(record.headers.len());
        for &(key, value) in record.headers {
            headers = headers.insert(Header { key, value });
        }
        let mut message = BaseRecord::<[u8], [u8], usize>::with_opaque_to(&self.topic_name, tag as usize)
            .payload(record.value)
            .headers(headers);
        message.key = record.key;

        let buffer = &self.sinks.buffer;
        buffer.acquire(1, record.value.len());
        self.inner.send(message).map_err(|(e, _)| {
            buffer.release(1, record.value.len());
            to_api_error(&e)
        })
    }

    fn rules(&self) -> &SendRules {
        self.inner.context().rules()
    }

    /// Queues messages in one call. The buffer must have counted them already.
    fn produce(
        &self,
        partition: i32,
        messages: &mut [rd_kafka_message_t],
        copy_flag: i32,
        rejected: &mut dyn FnMut(&[Run], ApiError),
    ) {
        let mut flags = rdkafka_sys::RD_KAFKA_MSG_F_BLOCK | copy_flag;
        if partition != ANY_PARTITION {
            // Set the partition in each message. If only the call had it, librdkafka would hold the topic lock while it
            // waits for buffer space, and deadlock with its threads, which need that lock to free the space.
            flags |= rdkafka_sys::RD_KAFKA_MSG_F_PARTITION;
            messages.iter_mut().for_each(|message| message.partition = partition);
        }

        // SAFETY: the payloads outlive the call, which copies them (F_COPY), or are `'static`.
        let all_queued = unsafe { self.topic.produce(partition, flags, messages) };
        if all_queued {
            return;
        }

        for message in messages {
            if message.err != RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR {
                self.sinks.buffer.release(1, message.len);

                let error = to_api_error(&KafkaError::MessageProduction(message.err.into()));
                rejected(&[run_of_one(label_of(message))], error);
            }
        }
    }

    /// # Errors
    /// The coordinator refuses the transactional id, or has fenced this producer.
    fn init_transactions(&self) -> Result<(), ApiError> {
        self.inner
            .init_transactions(self.rules().transaction_timeout())
            .map_err(|e| to_api_error(&e))
    }
}

impl BurstProducer for BulkProducer {
    fn send_burst(&self, burst: &Burst<'_>) {
        let mut rejected = |runs: &[Run], error: ApiError| self.sinks.reports.failed(runs, &error);

        // kt's partitioner switches partitions when a batch is full, so it has to be told the sizes of the records.
        if let Some(partitioner) = self.inner.context().get_custom_partitioner() {
            let values = burst.values.as_slice();
            let bytes = values.iter().map(|value| value.len()).sum();
            partitioner.announce(self.inner.client(), &self.topic_name, values.len(), bytes);
        }

        if burst.headers.is_empty() {
            let mut messages = self.admit_messages(burst, &mut rejected);
            return self.produce(ANY_PARTITION, &mut messages, copy_flag(burst.values), &mut rejected);
        }

        for record in burst.records() {
            if let Err(e) = self.send_with_headers(&record, burst.tag) {
                rejected(&[run_of_one(Label::of(burst.tag, &record))], e);
            }
        }
    }

    fn flush(&self) {
        const STEP_MS: i32 = 1000;
        while self.inner.in_flight_count() > 0 {
            // SAFETY: the client is alive. An error only means that this step timed out. The event thread polls.
            unsafe { rdkafka_sys::rd_kafka_flush(self.inner.client().native_ptr(), STEP_MS) };
        }
        self.sinks.buffer.wait_until_empty();
    }

    fn begin_transaction(&self) -> Result<(), ApiError> {
        self.inner.begin_transaction().map_err(|e| to_api_error(&e))
    }

    fn commit_transaction(&self) -> Result<(), ApiError> {
        // Flush first: rdkafka's commit would swallow the delivery reports of records still in flight.
        self.flush();
        self.inner
            .commit_transaction(self.rules().transaction_timeout())
            .map_err(|e| to_api_error(&e))
    }

    fn withdraw_unsent(&self) {
        self.sinks.expect_withdrawal();
        self.inner.purge(PurgeConfig::default().queue().non_blocking());
    }

    fn obstacles(&self) -> Obstacles {
        self.sinks.obstacles()
    }

    fn statistics(&self) -> Statistics {
        // The next report covers everything that has completed by now.
        let limit = 2 * Duration::from_millis(MAX_STATISTICS_INTERVAL_MS as u64);
        let mut statistics = self.sinks.next_statistics(limit);
        statistics.buffer_bytes = self.sinks.buffer.max_bytes as u64;
        statistics
    }

    fn backlog(&self) -> Backlog {
        Backlog::of(&self.inner)
    }
}

/// Moves the limits of librdkafka's queue to a [`Buffer`], which costs less and knows how long it was full.
fn replace_queue_limits(config: &mut DataConfig) -> Result<Buffer, ApiError> {
    // librdkafka writes "no limit" differently for the two settings.
    const UNLIMITED_RECORDS: i32 = 0;
    const UNLIMITED_KBYTES: i32 = i32::MAX;

    let records = take_limit(
        config,
        "queue.buffering.max.messages",
        DEFAULT_QUEUE_RECORDS,
        UNLIMITED_RECORDS,
    )?;
    let kbytes = take_limit(
        config,
        "queue.buffering.max.kbytes",
        DEFAULT_QUEUE_KBYTES,
        UNLIMITED_KBYTES,
    )?;

    Ok(Buffer::new(records, kbytes.saturating_mul(1024)))
}

/// Returns a limit of librdkafka's queue, and lifts it in `config` by setting it to `unlimited`. A configured limit of
/// 0 means no limit, and is returned as `usize::MAX`.
fn take_limit(config: &mut DataConfig, key: &str, default: usize, unlimited: i32) -> Result<usize, ApiError> {
    let limit = match config.rdkafka.get(key) {
        Some(text) => text
            .parse()
            .map_err(|_| ApiError::config(format!("{key} must be a number, not {text}")))?,
        None => default,
    };

    config.rdkafka.set(key, unlimited.to_string());
    Ok(if limit == 0 { usize::MAX } else { limit })
}

/// The flag that makes librdkafka copy the payloads, unless they live for ever.
fn copy_flag(payloads: Payloads<'_>) -> i32 {
    match payloads {
        Payloads::Copied(_) => rdkafka_sys::RD_KAFKA_MSG_F_COPY,
        Payloads::Static(_) => 0,
    }
}

fn value_bytes(messages: &[rd_kafka_message_t]) -> usize {
    messages.iter().map(|message| message.len).sum()
}

fn label_of(message: &rd_kafka_message_t) -> Label {
    Label {
        // `_private` is librdkafka's opaque pointer, in which `topic::message` has stored the tag.
        tag: message._private.addr() as u64,
        key_bytes: message.key_len,
        value_bytes: message.len,
    }
}

fn run_of_one(label: Label) -> Run {
    Run { label, records: 1 }
}
