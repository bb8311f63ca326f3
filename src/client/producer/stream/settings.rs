//! What a stream makes of a producer's properties.

use std::time::Duration;

use kt_formats::record::Compression;

use crate::error::ApiError;
use crate::librdkafka::batch_size::KAFKAS_BATCH_BYTES;
use crate::librdkafka::record_size::Limits;
use crate::librdkafka::{self, destination};
use crate::props::Properties;

/// Only librdkafka obeys these.
const OF_LIBRDKAFKA: [&str; 10] = [
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.zstd.level",
    "enable.metrics.push",
    "max.in.flight.requests.per.connection",
    "partitioner.class",
    "receive.buffer.bytes",
    "retries",
    "send.buffer.bytes",
    "transactional.id",
];
/// Java's default. A request may wait behind others with a whole buffer of records, so the console producer's is too short.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// A batch takes up to three times its size: it grows by doubling, and leaves gaps in the heap. So a stream fills only a
/// third of a large `buffer.memory`, and this much of a usual one.
const USUAL_BUFFER_BYTES: usize = 12 << 20;

#[derive(Debug)]
pub struct Settings {
    pub(super) props: Properties,
    pub(super) limits: Limits,
    pub(super) compression: Compression,
    pub(super) batch_bytes: usize,
    /// Of all records without an outcome, before compression.
    pub(super) buffer_bytes: usize,
    pub(super) linger: Duration,
    pub(super) max_block: Duration,
    pub(super) delivery_timeout: Duration,
}

impl Settings {
    /// `given` are those of `props` that the user has set. Returns `None` if they need librdkafka.
    ///
    /// # Errors
    /// The same as for a producer on librdkafka.
    pub fn new(props: &Properties, given: &Properties) -> Result<Option<Self>, ApiError> {
        let awaits_replicas = props.get("acks").is_none_or(|acks| matches!(acks.trim(), "all" | "-1"));
        if !awaits_replicas || OF_LIBRDKAFKA.iter().any(|key| given.contains_key(key)) {
            return Ok(None);
        }
        let config = librdkafka::producer(props)?;
        let number = |key| config.rdkafka.get(key).and_then(|text| text.parse::<u32>().ok());
        let millis = |key| Duration::from_millis(number(key).unwrap_or(0).into());
        let (mut props, delivery_timeout) = (config.props.clone(), millis("delivery.timeout.ms"));
        if !given.contains_key("request.timeout.ms") {
            props.set(
                "request.timeout.ms",
                REQUEST_TIMEOUT.min(delivery_timeout).as_millis().to_string(),
            );
        }
        if !props.contains_key("metadata.max.age.ms") {
            // Java's default.
            props.set("metadata.max.age.ms", "300000");
        }
        let limits = Limits::new(&props);
        let batch_bytes = number("batch.size").map_or(KAFKAS_BATCH_BYTES, |bytes| bytes as usize);
        Ok(Some(Self {
            limits,
            compression: props
                .get("compression.type")
                .and_then(Compression::from_name)
                .unwrap_or_default(),
            batch_bytes: batch_bytes.min(limits.max_request_size()),
            buffer_bytes: USUAL_BUFFER_BYTES
                .clamp(limits.buffer_memory() / 3, limits.buffer_memory())
                .max(1),
            linger: millis("linger.ms"),
            max_block: destination::max_block(&props),
            delivery_timeout,
            props,
        }))
    }
}
