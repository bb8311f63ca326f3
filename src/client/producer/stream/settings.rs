//! Reads the settings of a *stream*, which is kt's own producer for `kt produce`, from the producer properties.

use std::time::Duration;

use kt_formats::record::BatchOptions;

use crate::config;
use crate::error::ApiError;
use crate::net::socket_buffers::SocketBuffers;
use crate::producer::KeyPlacement;
use crate::producer::record::{KAFKAS_BATCH_BYTES, record_limit};
use crate::producer::record_size::Limits;
use crate::producer::request::Acks;
use crate::producer::settings::batch_options;
use crate::producer::topic_wait::max_block;
use crate::props::Properties;

/// How many bytes of records a stream usually buffers. It depends on `buffer.memory`:
///
/// - Below 12 MiB, the stream buffers all of `buffer.memory`.
/// - From 12 to 36 MiB, which includes the default of 32 MiB, it buffers this amount.
/// - Above 36 MiB, it buffers a third, because a batch takes up to three times its size in memory: it grows by
///   doubling, and leaves gaps in the heap.
const USUAL_BUFFER_BYTES: usize = 12 << 20;

#[derive(Debug)]
pub struct Settings {
    pub(super) props: Properties,
    pub(super) limits: Limits,
    pub(super) batch_options: BatchOptions,
    pub(super) transactional_id: Option<String>,
    pub(super) key_placement: KeyPlacement,
    pub(super) batch_bytes: usize,
    /// librdkafka's `batch.num.messages`.
    pub(super) batch_records: usize,
    /// librdkafka's `queue.buffering.max.messages`: the limit on the number of records without an outcome.
    pub(super) buffer_records: usize,
    /// The limit on the bytes of all records without an outcome, before compression.
    pub(super) buffer_bytes: usize,
    pub(super) linger: Duration,
    /// How long to wait for the topic's metadata.
    pub(super) max_block: Duration,
    /// How long a record waits for room in the buffer.
    pub(super) max_buffer_wait: Duration,
    pub(super) is_idempotent: bool,
    pub(super) acks: Acks,
    pub(super) max_retries: u32,
    pub(super) delivery_timeout: Duration,
}

fn acks(props: &Properties) -> Acks {
    match props.get("acks").map(str::trim) {
        Some("0") => Acks::None,
        Some("1") => Acks::Leader,
        _ => Acks::InSyncReplicas,
    }
}

impl Settings {
    /// Reads the settings. `props` are all producer properties, already resolved and validated, and `given` are those
    /// that the user has set.
    ///
    /// # Errors
    /// One of librdkafka's properties has an invalid value.
    pub fn new(props: &Properties, given: &Properties) -> Result<Self, ApiError> {
        let mut props = props.clone();
        let linger = config::millis(&props, "linger.ms", 5);
        let request_timeout = config::millis(&props, "request.timeout.ms", 30_000);
        let delivery_timeout = config::millis(&props, "delivery.timeout.ms", 120_000).max(linger + request_timeout);

        // These are Java's defaults.
        props.set_default("metadata.max.age.ms", "300000");
        props.set_default("transaction.timeout.ms", "60000");
        SocketBuffers::request(&mut props, given);

        // With `acks=0`, no response tells that a leader has moved.
        let acks = acks(&props);
        if acks == Acks::None && !given.contains_key("metadata.max.age.ms") {
            props.set("metadata.max.age.ms", "1000");
        }

        // As in Java, `acks=0`, `acks=1` and `retries=0` each turn idempotence off.
        let max_retries = config::int(given, "retries").map_or(u32::MAX, |count| count.try_into().unwrap_or(0));
        if acks != Acks::InSyncReplicas || max_retries == 0 {
            props.set("enable.idempotence", "false");
        }

        let limits = Limits::new(&props);
        let batch_bytes = config::int(&props, "batch.size").map_or(KAFKAS_BATCH_BYTES, |bytes| bytes.max(1) as usize);

        // Unless the user sets a limit, a record waits for room forever. Java's default would drop the record after a
        // minute, while the records before it are still being retried.
        let max_buffer_wait = if given.contains_key("max.block.ms") {
            max_block(&props)
        } else {
            Duration::MAX
        };

        let is_idempotent = props
            .get("enable.idempotence")
            .is_none_or(|value| value.eq_ignore_ascii_case("true"));

        let buffer_memory = limits.buffer_memory();
        let buffer_bytes = USUAL_BUFFER_BYTES.clamp(buffer_memory / 3, buffer_memory);

        Ok(Self {
            key_placement: KeyPlacement::of(&props)?,
            batch_records: record_limit(&props, "batch.num.messages")?.unwrap_or(usize::MAX),
            buffer_records: record_limit(&props, "queue.buffering.max.messages")?.unwrap_or(usize::MAX),
            max_buffer_wait,
            acks,
            max_retries,
            is_idempotent,
            limits,
            batch_options: batch_options(&props),
            transactional_id: props.get("transactional.id").map(str::to_owned),
            batch_bytes: batch_bytes.min(limits.max_request_size()),
            buffer_bytes: buffer_bytes.max(1),
            linger,
            max_block: max_block(&props),
            delivery_timeout,
            props,
        })
    }
}
