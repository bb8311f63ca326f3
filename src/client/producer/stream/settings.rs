//! Reads the settings of a *stream*, which is kt's own producer for `kt produce`, from the producer properties. It also
//! decides whether a stream can honour those properties, or the caller has to use librdkafka.

use std::time::Duration;

use kt_formats::record::Compression;

use crate::config;
use crate::producer::record::KAFKAS_BATCH_BYTES;
use crate::producer::record_size::Limits;
use crate::producer::request::Acks;
use crate::producer::topic_wait::max_block;
use crate::props::Properties;

/// If the user sets any of these keys, librdkafka writes the records. The exception is a caller that needs something
/// which only a stream can do, such as stopping a partition after a failure for `--failed-lines`.
const LIBRDKAFKA_KEYS: [&str; 10] = [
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
/// The keys among [`LIBRDKAFKA_KEYS`] that a stream honours too.
const ALSO_SUPPORTED_KEYS: [&str; 2] = ["max.in.flight.requests.per.connection", "retries"];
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
    pub(super) compression: Compression,
    pub(super) batch_bytes: usize,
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

/// A stream reports the outcome of each record, so it needs at least the leader's response. It treats `acks=0` as
/// `acks=1`.
fn acks(props: &Properties) -> Acks {
    match props.get("acks").map(str::trim) {
        None | Some("all" | "-1") => Acks::InSyncReplicas,
        Some(_) => Acks::Leader,
    }
}

impl Settings {
    /// Whether a stream is the usual choice for these properties: they have `acks=all`, and leave nothing to
    /// librdkafka. `props` are all properties including kt's defaults, and `given` are those that the user has set.
    pub fn are_supported(props: &Properties, given: &Properties) -> bool {
        acks(props) == Acks::InSyncReplicas && !LIBRDKAFKA_KEYS.iter().any(|key| given.contains_key(key))
    }

    /// Whether a stream writes the same records to the same partitions, even if it ignores some tuning. This is a
    /// weaker test than `are_supported`, for a caller that has a reason to prefer a stream.
    #[doc(hidden)]
    pub fn can_replace_librdkafka(props: &Properties, given: &Properties) -> bool {
        let needs_librdkafka = given.contains_key("partitioner.class") || given.contains_key("transactional.id");

        acks(props) == Acks::InSyncReplicas && !needs_librdkafka
    }

    /// The properties that the user has set and a stream does not obey.
    #[doc(hidden)]
    pub fn ignored(given: &Properties) -> Vec<&'static str> {
        let is_ignored = |key: &&str| given.contains_key(key) && !ALSO_SUPPORTED_KEYS.contains(key);
        let mut ignored: Vec<_> = LIBRDKAFKA_KEYS.into_iter().filter(is_ignored).collect();

        if given.get("acks").map(str::trim) == Some("0") {
            ignored.push("acks=0");
        }
        ignored
    }

    /// Reads the settings. `props` are all producer properties, already resolved and validated, and `given` are those
    /// that the user has set.
    pub fn new(props: &Properties, given: &Properties) -> Self {
        let mut props = props.clone();
        let linger = config::millis(&props, "linger.ms", 5);
        let request_timeout = config::millis(&props, "request.timeout.ms", 30_000);
        let delivery_timeout = config::millis(&props, "delivery.timeout.ms", 120_000).max(linger + request_timeout);

        if !props.contains_key("metadata.max.age.ms") {
            // Java's default.
            props.set("metadata.max.age.ms", "300000");
        }

        // As in Java, `acks=1` and `retries=0` each turn idempotence off.
        let acks = acks(&props);
        let max_retries = config::int(given, "retries").map_or(u32::MAX, |count| count.try_into().unwrap_or(0));
        if acks == Acks::Leader || max_retries == 0 {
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
        let compression = props.get("compression.type").and_then(Compression::from_name);

        let buffer_memory = limits.buffer_memory();
        let buffer_bytes = USUAL_BUFFER_BYTES.clamp(buffer_memory / 3, buffer_memory);

        Self {
            max_buffer_wait,
            acks,
            max_retries,
            is_idempotent,
            limits,
            compression: compression.unwrap_or_default(),
            batch_bytes: batch_bytes.min(limits.max_request_size()),
            buffer_bytes: buffer_bytes.max(1),
            linger,
            max_block: max_block(&props),
            delivery_timeout,
            props,
        }
    }
}
