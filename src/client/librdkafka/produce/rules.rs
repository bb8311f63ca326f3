//! What all producers on librdkafka share: the rules of Java's producer, its errors, and how a record is queued.

use std::time::{Duration, Instant};

use kt_formats::wire::ErrorCode;
use rdkafka::IntoOpaque;
use rdkafka::client::{Client, ClientContext};
use rdkafka::error::KafkaError;
use rdkafka::message::{Header, OwnedHeaders};
use rdkafka::producer::{BaseRecord, Producer as _, ProducerContext, ThreadedProducer};
use rdkafka::types::RDKafkaErrorCode;

use super::{OutgoingRecord, max_block, wide_topic};
use crate::error::ApiError;
use crate::librdkafka::partitioner::Partitioner;
use crate::librdkafka::{Callbacks, DataConfig, DataContext, record_size};
use crate::producer::record::{buffer_exhausted, checked_size, expired};

/// The rules of Java's producer that kt applies before it hands a record to librdkafka: partitioning, size limits, and
/// how long to block.
#[derive(Debug)]
pub(crate) struct SendRules {
    pub partitioner: Partitioner,
    pub limits: record_size::Limits,
    /// False with `acks=0`.
    pub expects_acks: bool,
    /// `max.block.ms`
    max_block: Duration,
    /// Whether the topic has thousands of partitions.
    pub is_topic_wide: bool,
}

impl SendRules {
    /// Also changes `config`, so that librdkafka asks kt's partitioner about every record.
    pub fn new(config: &mut DataConfig) -> Self {
        Self {
            expects_acks: config.props.get("acks").map(str::trim) != Some("0"),
            partitioner: Partitioner::new(config),
            limits: record_size::Limits::new(&config.props),
            max_block: max_block(&config.props),
            is_topic_wide: false,
        }
    }

    /// Waits briefly for room in the buffer. Fails if the buffer has been full for longer than `max.block.ms`.
    pub(super) fn wait_for_room<C: ClientContext>(
        &self,
        client: &Client<C>,
        full_since: Instant,
        size: usize,
    ) -> Result<(), ApiError> {
        if full_since.elapsed() > self.max_block {
            return Err(buffer_exhausted(size, self.max_block));
        }
        if self.is_topic_wide {
            wide_topic::drain(client, self.max_block);
            return Ok(());
        }

        // As in Java, batches stop lingering while the buffer is full.
        // SAFETY: the client is alive.
        unsafe { rdkafka_sys::rd_kafka_flush(client.native_ptr(), 1) };
        Ok(())
    }

    /// The timeout of each transaction call. librdkafka pauses between the steps of a call, so it needs longer than
    /// Java.
    pub fn transaction_timeout(&self) -> Duration {
        let longest = Duration::from_millis(i32::MAX.unsigned_abs().into());
        self.max_block.clamp(Duration::from_secs(10), longest)
    }
}

/// The state of a producer that librdkafka's callbacks can reach.
#[derive(Debug)]
pub(crate) struct ProducerState<T> {
    rules: SendRules,
    /// What only one kind of producer needs, such as the place where it collects its delivery reports.
    extra: T,
}

/// The context of a producer, on which librdkafka calls the partitioner and the delivery callback.
pub(crate) type ProducerCallbacks<T> = Callbacks<ProducerState<T>>;

impl<T> ProducerCallbacks<T> {
    pub(crate) fn new(data: DataContext, rules: SendRules, extra: T) -> Self {
        Self {
            data,
            own: ProducerState { rules, extra },
        }
    }

    pub(crate) fn rules(&self) -> &SendRules {
        &self.own.rules
    }

    pub(crate) fn extra(&self) -> &T {
        &self.own.extra
    }
}

/// Converts a librdkafka error to the corresponding Java exception.
pub fn to_api_error(e: &KafkaError) -> ApiError {
    match e.rdkafka_error_code() {
        Some(RDKafkaErrorCode::MessageTimedOut) => expired(),
        Some(RDKafkaErrorCode::UnknownPartition) => crate::producer::record::unknown_partition(),
        Some(RDKafkaErrorCode::PurgeQueue | RDKafkaErrorCode::PurgeInflight) => ended_early(),
        Some(code) => match i16::try_from(code as i32) {
            // Positive codes are the broker's. Negative codes are librdkafka's own.
            Ok(broker_code) if broker_code > 0 => ApiError::new(broker_code, None),
            _ => ApiError::with_text(ErrorCode::NETWORK_EXCEPTION, code.to_string()),
        },
        None => ApiError::kafka(e.to_string()),
    }
}

pub(super) fn ended_early() -> ApiError {
    let text = "The producer has ended before the record was acknowledged";

    ApiError::with_text(ErrorCode::NETWORK_EXCEPTION, text)
}

/// Checks a record's size, converts it and these headers to librdkafka's types, and passes it to [`queue`], which
/// blocks while the buffer is full.
///
/// # Errors
/// The record is too large, the buffer stays full for `max.block.ms` or until `should_stop`, or librdkafka
/// rejects the record.
pub(crate) fn enqueue<T, O: IntoOpaque>(
    producer: &ThreadedProducer<ProducerCallbacks<T>, Partitioner>,
    record: &OutgoingRecord<'_>,
    headers: &[(impl AsRef<[u8]>, Option<Vec<u8>>)],
    opaque: O,
    should_stop: &dyn Fn() -> bool,
) -> Result<(), ApiError>
where
    ProducerCallbacks<T>: ProducerContext<Partitioner, DeliveryOpaque = O> + 'static,
{
    let rules = producer.context().rules();
    let size = checked_size(&rules.limits, record, headers)?;

    // The partitioner switches partitions when a batch is full, but librdkafka does not tell it the record's size.
    if record.partition.is_none() && rules.partitioner.may_use_any_partition(record.key) {
        let bytes = [record.key, record.value].iter().flatten().map(|b| b.len()).sum();
        rules.partitioner.announce(producer.client(), record.topic, 1, bytes);
    }

    let mut native_record: BaseRecord<'_, [u8], [u8], O> = BaseRecord::with_opaque_to(record.topic, opaque);
    native_record.partition = record.partition;
    native_record.key = record.key;
    native_record.payload = record.value;
    native_record.timestamp = record.timestamp;
    native_record.headers = native_headers(headers);

    queue(producer, native_record, size, should_stop)
}

pub(super) fn native_headers(headers: &[(impl AsRef<[u8]>, Option<Vec<u8>>)]) -> Option<OwnedHeaders> {
    if headers.is_empty() {
        return None;
    }

    let mut native = OwnedHeaders::new_with_capacity(headers.len());
    for (name, value) in headers {
        native = native.insert(Header {
            // SAFETY: `insert` only passes the address and the length to librdkafka, which takes any bytes.
            key: unsafe { std::str::from_utf8_unchecked(name.as_ref()) },
            value: value.as_deref(),
        });
    }
    Some(native)
}

/// Hands a record of `size` bytes to librdkafka, blocking while the buffer is full. The record is already checked and
/// converted: a new one goes through [`enqueue`] first.
fn queue<T, O: IntoOpaque>(
    producer: &ThreadedProducer<ProducerCallbacks<T>, Partitioner>,
    mut native_record: BaseRecord<'_, [u8], [u8], O>,
    size: usize,
    should_stop: &dyn Fn() -> bool,
) -> Result<(), ApiError>
where
    ProducerCallbacks<T>: ProducerContext<Partitioner, DeliveryOpaque = O> + 'static,
{
    let rules = producer.context().rules();
    let mut full_since = None;
    while let Err((e, returned)) = producer.send(native_record) {
        if e.rdkafka_error_code() != Some(RDKafkaErrorCode::QueueFull) {
            return Err(to_api_error(&e));
        }

        let since = *full_since.get_or_insert_with(Instant::now);
        rules.wait_for_room(producer.client(), since, size)?;
        if should_stop() {
            return Err(ended_early());
        }
        native_record = returned;
    }
    Ok(())
}

/// Waits until every queued record is acknowledged or has failed.
pub(crate) fn flush<C: ProducerContext<Partitioner> + 'static>(producer: &ThreadedProducer<C, Partitioner>) {
    flush_until(producer, || false);
}

pub(super) fn flush_until<C: ProducerContext<Partitioner> + 'static>(
    producer: &ThreadedProducer<C, Partitioner>,
    should_stop: impl Fn() -> bool,
) {
    while producer.in_flight_count() > 0 && !should_stop() {
        // librdkafka ignores `linger.ms` only while `rd_kafka_flush` runs. rust-rdkafka's own flush calls it with a
        // timeout of 0, so batches would keep lingering.
        // SAFETY: the client lives as long as `producer`.
        unsafe { rdkafka_sys::rd_kafka_flush(producer.client().native_ptr(), 100) };
    }
}
