//! A producer built on librdkafka, with the errors of Java's producer. Feature `librdkafka`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::backlog::Backlog;
use super::needs;
use kt_formats::TopicPartition;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::{MetadataRequest, TopicName};
use kt_formats::wire::protocol::StrBytes;
use parking_lot::Mutex;
use rdkafka::IntoOpaque;
use rdkafka::error::KafkaError;
use rdkafka::message::{DeliveryResult, Header, Message, OwnedHeaders};
use rdkafka::producer::{BaseRecord, Producer as _, ProducerContext, ThreadedProducer};
use rdkafka::types::RDKafkaErrorCode;
use tokio::sync::Notify;

use super::admin::Admin;
use super::error::ApiError;
use super::librdkafka::partitioner::Partitioner;
use super::librdkafka::{self, Callbacks, DataConfig};
use super::props::Properties;
use super::router::{Target, Verdict};
use super::{ConnectConfig, config_def, record_size};
use kt_formats::wire::ErrorCode;

/// A record that could not be delivered.
#[derive(Clone, Debug)]
pub struct FailedRecord {
    pub topic: String,
    /// In bytes; `None` for a null key.
    pub key_len: Option<usize>,
    pub value_len: Option<usize>,
    pub error: ApiError,
}

/// A record to send.
#[derive(Clone, Copy, Debug, Default)]
pub struct OutgoingRecord<'a> {
    pub topic: &'a str,
    /// `None` chooses one by the key's murmur2 hash, as in Java.
    pub partition: Option<i32>,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: &'a [(String, Option<Vec<u8>>)],
    /// Milliseconds since 1970; `None` means now.
    pub timestamp: Option<i64>,
}

#[derive(Default)]
struct Reports {
    failed: Mutex<Vec<FailedRecord>>,
    new_failure: Notify,
    acknowledged: AtomicU64,
    failed_partitions: Mutex<BTreeSet<TopicPartition>>,
}

impl Reports {
    fn push(&self, failed: FailedRecord) {
        self.failed.lock().push(failed);
        self.new_failure.notify_one();
    }
}

/// What every producer does with a record before librdkafka gets it, as Java's settings say.
#[derive(Debug)]
pub(super) struct Sending {
    pub partitioner: Partitioner,
    pub limits: record_size::Limits,
    /// `max.block.ms`
    max_block: Duration,
}

impl Sending {
    /// Also makes `config` leave all records to the partitioner.
    pub fn new(config: &mut DataConfig) -> Self {
        Self {
            partitioner: Partitioner::new(config),
            limits: record_size::Limits::new(&config.props),
            max_block: max_block(&config.props),
        }
    }

    /// The timeout of each transaction call. librdkafka pauses between their steps, so it needs longer than Java.
    pub fn transaction_timeout(&self) -> Duration {
        let longest = Duration::from_millis(i32::MAX.unsigned_abs().into());
        self.max_block.clamp(Duration::from_secs(10), longest)
    }
}

/// The callbacks of a producer that reports to `T`.
pub(super) type ProducerCallbacks<T> = Callbacks<(Sending, T)>;

type Context = ProducerCallbacks<Arc<Reports>>;

impl ProducerContext<Partitioner> for Context {
    type DeliveryOpaque = ();

    fn get_custom_partitioner(&self) -> Option<&Partitioner> {
        Some(&self.own.0.partitioner)
    }

    fn delivery(&self, result: &DeliveryResult<'_>, (): ()) {
        if let Err((e, m)) = result {
            let partition = (m.partition() >= 0).then(|| TopicPartition::new(m.topic(), m.partition()));
            self.own.1.failed_partitions.lock().extend(partition);
            self.own.1.push(FailedRecord {
                topic: m.topic().to_string(),
                key_len: m.key().map(<[u8]>::len),
                value_len: m.payload().map(<[u8]>::len),
                error: to_api_error(e),
            });
        } else {
            self.own.1.acknowledged.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// Converts a librdkafka error to the corresponding Java exception.
pub fn to_api_error(e: &KafkaError) -> ApiError {
    match e.rdkafka_error_code() {
        Some(RDKafkaErrorCode::MessageTimedOut) => {
            ApiError::timeout("Expiring record(s): not acknowledged within delivery.timeout.ms")
        }
        Some(code) => match i16::try_from(code as i32) {
            Ok(n) if n > 0 => ApiError::new(n, None),
            _ => ApiError::with_text(ErrorCode::NETWORK_EXCEPTION, code.to_string()),
        },
        None => ApiError::kafka(e.to_string()),
    }
}

/// A producer that preserves the order of its records.
pub struct Producer {
    inner: Arc<ThreadedProducer<Context, Partitioner>>,
    reports: Arc<Reports>,
}

impl std::fmt::Debug for Producer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Producer").finish_non_exhaustive()
    }
}

impl Producer {
    /// Creates a producer from Java's producer properties, including `bootstrap.servers`. Does not connect yet.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, or librdkafka's error for a setting.
    pub fn new(props: &Properties) -> Result<Self, ApiError> {
        let mut config = librdkafka::producer(props)?;
        let reports = Arc::new(Reports::default());
        let context = Context {
            data: config.context()?,
            own: (Sending::new(&mut config), reports.clone()),
        };
        let inner = config.create(context, |p: &ThreadedProducer<Context, Partitioner>| p.client())?;
        Ok(Self {
            inner: Arc::new(inner),
            reports,
        })
    }

    /// Queues a record, blocking while the buffer is full, at most `max.block.ms`. [`Producer::take_failed`] returns
    /// failures.
    pub fn send(&self, record: OutgoingRecord<'_>) {
        let failed = |error| FailedRecord {
            topic: record.topic.to_string(),
            key_len: record.key.map(<[u8]>::len),
            value_len: record.value.map(<[u8]>::len),
            error,
        };
        if let Err(e) = enqueue(&self.inner, &record, ()) {
            self.reports.push(failed(e));
        }
    }

    /// Waits until every queued record is acknowledged or has failed, at most `delivery.timeout.ms`.
    pub fn flush(&self) {
        flush(&self.inner);
    }

    /// Ends without waiting for librdkafka's threads, which would take up to 100 ms. For a process that is about to
    /// exit, after [`Producer::flush`].
    pub fn abandon(self) {
        std::mem::forget(self);
    }

    /// Begins a transaction. Needs `transactional.id`.
    ///
    /// # Errors
    /// The coordinator refuses the transactional id.
    pub fn begin_transaction(&self) -> Result<(), ApiError> {
        let begun = self.inner.init_transactions(self.transaction_timeout());
        begun
            .and_then(|()| self.inner.begin_transaction())
            .map_err(|e| to_api_error(&e))
    }

    /// Ends the transaction. Nothing becomes visible unless it commits.
    ///
    /// # Errors
    /// The transaction did not end.
    pub fn end_transaction(&self, commit: bool) -> Result<(), ApiError> {
        if commit {
            self.flush();
            self.inner.commit_transaction(self.transaction_timeout())
        } else {
            self.inner.abort_transaction(self.transaction_timeout())
        }
        .map_err(|e| to_api_error(&e))
    }

    /// A handle to the records that are not acknowledged yet.
    pub fn backlog(&self) -> Backlog {
        Backlog::of(&self.inner)
    }

    /// Returns a function that tells any thread how many records have been acknowledged.
    pub fn acknowledged(&self) -> impl Fn() -> u64 + Send + Sync + use<> {
        let reports = self.reports.clone();
        move || reports.acknowledged.load(Ordering::Relaxed)
    }

    fn transaction_timeout(&self) -> Duration {
        self.inner.context().own.0.transaction_timeout()
    }

    /// The number of records not yet acknowledged.
    pub fn in_flight(&self) -> usize {
        usize::try_from(self.inner.in_flight_count()).unwrap_or(0)
    }

    /// Waits until [`Producer::take_failed`] has something to return.
    pub async fn wait_for_failure(&self) {
        self.reports.new_failure.notified().await;
    }

    /// The partitions that have not taken a record.
    pub fn failed_partitions(&self) -> Vec<TopicPartition> {
        self.reports.failed_partitions.lock().iter().cloned().collect()
    }

    /// Returns the records that failed since the last call, in order of failure.
    pub fn take_failed(&self) -> Vec<FailedRecord> {
        std::mem::take(&mut *self.reports.failed.lock())
    }
}

/// Queues a record, blocking while the buffer is full.
///
/// # Errors
/// The record is too large, the buffer stays full for `max.block.ms`, or librdkafka rejects the record.
pub(super) fn enqueue<T, O: IntoOpaque>(
    producer: &ThreadedProducer<ProducerCallbacks<T>, Partitioner>,
    record: &OutgoingRecord<'_>,
    opaque: O,
) -> Result<(), ApiError>
where
    ProducerCallbacks<T>: ProducerContext<Partitioner, DeliveryOpaque = O> + 'static,
{
    let sending = &producer.context().own.0;
    let size = record_size::upper_bound(record);
    if let Some(e) = sending.limits.error(size) {
        return Err(e);
    }
    if record.partition.is_none() && sending.partitioner.chooses(record.key) {
        let bytes = [record.key, record.value].iter().flatten().map(|b| b.len()).sum();
        sending.partitioner.announce(producer.client(), record.topic, 1, bytes);
    }
    let mut base: BaseRecord<'_, [u8], [u8], O> = BaseRecord::with_opaque_to(record.topic, opaque);
    base.partition = record.partition;
    base.key = record.key;
    base.payload = record.value;
    base.timestamp = record.timestamp;
    if !record.headers.is_empty() {
        let headers = OwnedHeaders::new_with_capacity(record.headers.len());
        let all = record.headers.iter().map(|(key, value)| Header {
            key,
            value: value.as_deref(),
        });
        base.headers = Some(all.fold(headers, OwnedHeaders::insert));
    }
    let mut full_since = None;
    while let Err((e, back)) = producer.send(base) {
        if e.rdkafka_error_code() != Some(RDKafkaErrorCode::QueueFull) {
            return Err(to_api_error(&e));
        }
        if full_since.get_or_insert_with(Instant::now).elapsed() > sending.max_block {
            let ms = sending.max_block.as_millis();
            return Err(ApiError::with_class(
                "org.apache.kafka.clients.producer.BufferExhaustedException",
                format!("Failed to allocate {size} bytes within the configured max blocking time {ms} ms."),
            ));
        }
        // As in Java, batches stop lingering while the buffer is full.
        // SAFETY: the client lives as long as `producer`.
        unsafe { rdkafka_sys::rd_kafka_flush(producer.client().native_ptr(), 1) };
        base = back;
    }
    Ok(())
}

/// Waits until every queued record is acknowledged or has failed.
pub(super) fn flush<C: ProducerContext<Partitioner> + 'static>(producer: &ThreadedProducer<C, Partitioner>) {
    while producer.in_flight_count() > 0 {
        // librdkafka ignores `linger.ms` only during this call, which rust-rdkafka's own flush makes with a timeout
        // of 0.
        // SAFETY: the client lives as long as `producer`.
        unsafe { rdkafka_sys::rd_kafka_flush(producer.client().native_ptr(), 1000) };
    }
}

/// Returns `max.block.ms`: how long a send may wait for the topic's metadata. One minute by default.
pub fn max_block(props: &Properties) -> Duration {
    let props = config_def::effective(props).unwrap_or_default();
    let given = props.get("max.block.ms").and_then(|v| v.parse().ok());
    Duration::from_millis(given.unwrap_or(60_000))
}

/// Waits up to `max_block` until the cluster knows the topic, which a broker may create. Returns the partitions that
/// have a leader (Kafka: `KafkaProducer.waitOnMetadata`).
///
/// # Errors
/// Java's `TimeoutException: Topic T not present in metadata after N ms.`, an authorization or authentication error, or
/// an invalid name.
pub async fn wait_on_metadata(props: &Properties, topic: &str, max_block: Duration) -> Result<Vec<i32>, ApiError> {
    needs::add_writes(props, topic);
    let admin = Admin::connect(&ConnectConfig::of_client(props))
        .await?
        .with_timeout(max_block);
    let make = |_| {
        let name = TopicName(StrBytes::from_string(topic.to_string()));
        let requested = MetadataRequestTopic::default().with_name(Some(name));
        MetadataRequest::default()
            .with_topics(Some(vec![requested]))
            .with_allow_auto_topic_creation(true)
    };
    let judge = |r: &kt_formats::wire::messages::MetadataResponse| match r
        .topics
        .first()
        .map(|t| ErrorCode::from(t.error_code))
    {
        Some(code) if code.is_retriable() => Verdict::Retry(ApiError::new(code, None)),
        _ => Verdict::Done,
    };
    let missing = || {
        ApiError::timeout(format!(
            "Topic {topic} not present in metadata after {} ms.",
            max_block.as_millis()
        ))
    };
    let answer = match admin.request("metadata", Target::Any, make, judge).await {
        Ok(a) => a,
        Err(e) if e.code == ErrorCode::REQUEST_TIMED_OUT => {
            let unknown = e.chain().any(|c| c.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
            let cause = ApiError::new(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None);
            return Err(if unknown { missing().caused_by(cause) } else { missing() });
        }
        Err(e) => return Err(e),
    };
    let found = answer.topics.first().ok_or_else(missing)?;
    match ErrorCode::from(found.error_code) {
        ErrorCode::NONE => {
            let with_leader = found.partitions.iter().filter(|p| p.leader_id.0 >= 0);
            Ok(with_leader.map(|p| p.partition_index).collect())
        }
        code @ ErrorCode::TOPIC_AUTHORIZATION_FAILED => Err(ApiError::with_text(
            code,
            format!("Not authorized to access topics: [{topic}]"),
        )),
        code @ ErrorCode::INVALID_TOPIC_EXCEPTION => {
            Err(ApiError::with_text(code, format!("Invalid topics: [{topic}]")))
        }
        code => Err(ApiError::new(code, None)),
    }
}
