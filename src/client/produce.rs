//! A producer built on librdkafka, with the errors of Java's producer. Feature `librdkafka`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::backlog::Backlog;
use super::needs;
use kt_formats::TopicPartition;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::{MetadataRequest, TopicName};
use kt_formats::wire::protocol::StrBytes;
use parking_lot::Mutex;
use rdkafka::error::KafkaError;
use rdkafka::message::{DeliveryResult, Header, Message, OwnedHeaders};
use rdkafka::producer::{BaseRecord, Producer as _, ProducerContext, ThreadedProducer};
use rdkafka::types::RDKafkaErrorCode;
use rdkafka::util::Timeout;
use tokio::sync::Notify;

use super::admin::Admin;
use super::error::ApiError;
use super::librdkafka::{self, Callbacks};
use super::props::Properties;
use super::router::{Target, Verdict};
use super::{Bootstrap, ConnectConfig, record_size};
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

type Context = Callbacks<Arc<Reports>>;

impl ProducerContext for Context {
    type DeliveryOpaque = ();

    fn delivery(&self, result: &DeliveryResult<'_>, (): ()) {
        if let Err((e, m)) = result {
            let partition = (m.partition() >= 0).then(|| TopicPartition::new(m.topic(), m.partition()));
            self.own.failed_partitions.lock().extend(partition);
            self.own.push(FailedRecord {
                topic: m.topic().to_string(),
                key_len: m.key().map(<[u8]>::len),
                value_len: m.payload().map(<[u8]>::len),
                error: to_api_error(e),
            });
        } else {
            self.own.acknowledged.fetch_add(1, Ordering::Relaxed);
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

/// Timeout of each transaction call.
pub(super) const TXN_CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// A producer that preserves the order of its records.
pub struct Producer {
    inner: Arc<ThreadedProducer<Context>>,
    reports: Arc<Reports>,
    max_request_size: usize,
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
        let config = librdkafka::producer(props)?;
        let reports = Arc::new(Reports::default());
        let context = Context {
            data: config.context()?,
            own: reports.clone(),
        };
        let inner = config.create(context, |p: &ThreadedProducer<Context>| p.client())?;
        Ok(Self {
            inner: Arc::new(inner),
            reports,
            max_request_size: record_size::max_request_size(props),
        })
    }

    /// Queues a record, blocking while the buffer is full. [`Producer::take_failed`] returns failures.
    pub fn send(&self, record: OutgoingRecord<'_>) {
        let failed = |error| FailedRecord {
            topic: record.topic.to_string(),
            key_len: record.key.map(<[u8]>::len),
            value_len: record.value.map(<[u8]>::len),
            error,
        };
        if let Err(e) = enqueue(&self.inner, &record, ()) {
            self.reports.push(failed(match e.rdkafka_error_code() {
                Some(RDKafkaErrorCode::MessageSizeTooLarge) => {
                    record_size::too_large(record_size::upper_bound(&record), self.max_request_size)
                }
                _ => to_api_error(&e),
            }));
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
        let begun = self.inner.init_transactions(TXN_CALL_TIMEOUT);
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
            self.inner.commit_transaction(TXN_CALL_TIMEOUT)
        } else {
            self.inner.abort_transaction(TXN_CALL_TIMEOUT)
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
/// librdkafka rejects the record.
pub(super) fn enqueue<C: ProducerContext + 'static>(
    producer: &ThreadedProducer<C>,
    record: &OutgoingRecord<'_>,
    opaque: C::DeliveryOpaque,
) -> Result<(), KafkaError> {
    let mut base: BaseRecord<'_, [u8], [u8], C::DeliveryOpaque> = BaseRecord::with_opaque_to(record.topic, opaque);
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
    while let Err((e, back)) = producer.send(base) {
        if e.rdkafka_error_code() != Some(RDKafkaErrorCode::QueueFull) {
            return Err(e);
        }
        producer.poll(Timeout::After(Duration::from_millis(1)));
        base = back;
    }
    Ok(())
}

/// Waits until every queued record is acknowledged or has failed.
pub(super) fn flush<C: ProducerContext + 'static>(producer: &ThreadedProducer<C>) {
    while producer.in_flight_count() > 0 {
        // librdkafka ignores `linger.ms` only during this call, which rust-rdkafka's own flush makes with a timeout
        // of 0.
        // SAFETY: the client lives as long as `producer`.
        unsafe { rdkafka_sys::rd_kafka_flush(producer.client().native_ptr(), 1000) };
    }
}

/// Returns `max.block.ms`: how long a send may wait for the topic's metadata. One minute by default.
pub fn max_block(props: &Properties) -> Duration {
    let given = props.get("max.block.ms").and_then(|v| v.trim().parse().ok());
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
    let bootstrap = Bootstrap::Servers(props.get("bootstrap.servers").unwrap_or_default().to_string());
    let mut props = props.clone();
    // A producer's `retries` applies to its records, not to this request.
    props.remove("retries");
    let admin = Admin::connect(&ConnectConfig { bootstrap, props })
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
