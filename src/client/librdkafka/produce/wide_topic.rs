//! Makes the batches of a topic with thousands of partitions larger: the producer buffers more records, and lets a full
//! buffer drain before it adds to it.
//!
//! librdkafka sends a request for each partition, and scans all partitions of the broker for each request. With only a
//! few records in each batch, those scans are nearly all that it does. The limit in bytes stays below Java's default,
//! so that a slow link still empties the buffer within the delivery timeout.

use std::time::{Duration, Instant};

use rdkafka::client::{Client, ClientContext};

use super::{Destination, QUEUE_RECORDS_KEY, buffer_records};
use crate::librdkafka::record_size::Limits;
use crate::props::Properties;

const RECORDS_PER_PARTITION: usize = 50;
/// With these limits, a producer for 10,000 partitions stays within about 150 MiB.
const MAX_RECORDS: usize = 250_000;
const MIN_BUFFER_BYTES: usize = 24 << 20;

const MIN_WIDE_PARTITIONS: usize = 2_000;
const DRAIN_STEP_MS: i32 = 50;

pub(super) fn is_wide(destination: Destination) -> bool {
    destination.partitions() >= MIN_WIDE_PARTITIONS
}

/// Sends the buffered records until none is left, none is acknowledged for a moment, or `limit` has passed. If each
/// free place were filled at once, the partitions that have just been served would get batches of a record or two.
pub(super) fn drain<C: ClientContext>(client: &Client<C>, limit: Duration) {
    let started = Instant::now();
    // SAFETY: the client is alive.
    let buffered = || unsafe { rdkafka_sys::rd_kafka_outq_len(client.native_ptr()) };

    loop {
        let before = buffered();
        // SAFETY: the client is alive.
        unsafe { rdkafka_sys::rd_kafka_flush(client.native_ptr(), DRAIN_STEP_MS) };

        let after = buffered();
        if after == 0 || after >= before || started.elapsed() > limit {
            return;
        }
    }
}

/// Raises the limits of the buffer, if the topic needs a larger one and the properties set no number of records.
pub fn widen_buffer(props: &mut Properties, destination: Destination) {
    let records = (destination.partitions() * RECORDS_PER_PARTITION).min(MAX_RECORDS);

    if records > buffer_records(props) && !props.contains_key(QUEUE_RECORDS_KEY) {
        props.set(QUEUE_RECORDS_KEY, records.to_string());

        let bytes = Limits::new(props).buffer_memory().max(MIN_BUFFER_BYTES);
        props.set("buffer.memory", bytes.to_string());
    }
}
