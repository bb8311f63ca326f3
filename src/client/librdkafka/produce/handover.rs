//! Stops an idempotent producer at its first failure, so that kt's own producer can take its records over.
//!
//! After a failure or a timeout, librdkafka takes a new producer epoch and numbers all records anew. Those that a broker
//! has already stored are then written again. So kt turns off librdkafka's delivery timeout, and lets a rejected batch
//! be a fatal error (`enable.gapless.guarantee`). Once a batch has failed, the producer takes no more
//! records. Those that it has are purged after a fatal error, or a moment after the first is overdue.
//!
//! With one request in flight, only the first batch of each partition can have been sent. Its records are unknown. The
//! later ones are *carried* over, unless they are overdue.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rdkafka::message::{Headers, Message, OwnedMessage};
use rdkafka::producer::Producer as _;
use rdkafka::types::RDKafkaErrorCode;

use super::ages::{Ages, PRECISION};
use super::{Client, OutgoingRecord, flush_until};
use crate::error::ApiError;
use crate::librdkafka::backlog::Backlog;
use crate::producer::record::expired;

/// How long the healthy partitions may take to finish.
const DRAIN_LIMIT: Duration = Duration::from_millis(1500);
/// The fewest bytes that a record takes in a batch besides its key, value and headers.
const RECORD_OVERHEAD: usize = 7;

/// A record that has certainly not been written.
#[derive(Debug)]
pub struct Carried {
    message: OwnedMessage,
    pub line: u64,
}

impl Carried {
    pub fn record(&self) -> OutgoingRecord<'_> {
        let partition = self.message.partition();

        OutgoingRecord {
            topic: self.message.topic(),
            partition: (partition >= 0).then_some(partition),
            key: self.message.key(),
            value: self.message.payload(),
            ..OutgoingRecord::default()
        }
    }

    pub fn headers(&self) -> Vec<(Vec<u8>, Option<Vec<u8>>)> {
        let headers = self.message.headers().into_iter().flat_map(Headers::iter);

        headers
            .map(|header| (header.key.into(), header.value.map(<[u8]>::to_vec)))
            .collect()
    }
}

/// A record that librdkafka has given back, or has refused after a fatal error.
pub(super) struct Returned {
    pub message: OwnedMessage,
    pub line: u64,
    pub persistence: Persistence,
}

/// Whether a broker can have stored a returned record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Persistence {
    NeverQueued,
    /// The leader lacks the batch. That is a fatal error, so no later one of its partition was sent.
    Rejected,
    /// librdkafka knows of no attempt that was stored.
    Unproven,
    Possible,
}

/// The size of a batch, or the limits for one.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct BatchSize {
    pub records: usize,
    pub bytes: usize,
}

impl BatchSize {
    /// Adds a partition's next record, and returns whether that can be in the same batch as all earlier ones.
    fn add(&mut self, message: &OwnedMessage, limit: Self) -> bool {
        let data = [message.key(), message.payload()];

        self.records += 1;
        self.bytes += RECORD_OVERHEAD + data.iter().flatten().map(|bytes| bytes.len()).sum::<usize>();

        self.records == 1 || (self.records <= limit.records && self.bytes <= limit.bytes)
    }
}

pub(super) struct Handover {
    pub ages: Ages,
    pub batch_limit: BatchSize,
    has_stopped: AtomicBool,
    /// Whether the caller has discarded the backlog, so that nothing is carried over.
    pub is_abandoned: AtomicBool,
    returned: Mutex<Vec<Returned>>,
}

impl Handover {
    pub fn new(delivery_timeout: Duration, batch_limit: BatchSize) -> Self {
        Self {
            ages: Ages::new(delivery_timeout),
            batch_limit,
            has_stopped: AtomicBool::new(false),
            is_abandoned: AtomicBool::new(false),
            returned: Mutex::default(),
        }
    }

    /// `has_failed_batch` is what the delivery reports say. A producer that has stopped stays so.
    pub fn has_stopped(&self, has_failed_batch: bool) -> bool {
        if has_failed_batch || self.ages.is_any_overdue() {
            self.has_stopped.store(true, Ordering::Release);
        }

        self.has_stopped.load(Ordering::Acquire)
    }

    pub fn add_returned(&self, record: Returned) {
        self.returned.lock().push(record);
        self.has_stopped.store(true, Ordering::Release);
    }

    /// Takes all records from a producer that has stopped. Only the thread that sends may do this, or a later record
    /// could overtake them.
    pub fn drain(&self, client: &Arc<Client>) -> Vec<Carried> {
        // A batch that has run out of retries does not keep the others from being delivered.
        let is_over = || client.client().fatal_error().is_some() || !self.returned.lock().is_empty();
        flush_until(client, || is_over() || self.ages.is_any_overdue());

        // The healthy partitions may finish. After a fatal error, librdkafka only waits for its responses.
        let since = Instant::now();
        flush_until(client, || since.elapsed() > DRAIN_LIMIT);

        // A batch that librdkafka puts back for a retry escapes a single purge.
        while client.in_flight_count() > 0 {
            Backlog::of(client).discard();

            let since = Instant::now();
            flush_until(client, || since.elapsed() > PRECISION);
        }

        self.settle(client)
    }

    /// Fails the returned records, or carries them over.
    fn settle(&self, client: &Client) -> Vec<Carried> {
        let reports = client.context().extra();
        let fatal = client.client().fatal_error();
        let has_no_producer_id = matches!(fatal, Some((RDKafkaErrorCode::ClusterAuthorizationFailed, _)));
        let is_abandoned = self.is_abandoned.load(Ordering::Acquire);

        // librdkafka purges a batch that waits for its retry after later records.
        let mut returned = std::mem::take(&mut *self.returned.lock());
        returned.sort_by_key(|record| record.line);

        let rejected = returned
            .iter()
            .filter(|record| record.persistence == Persistence::Rejected);
        let rejecting_partitions: HashSet<i32> = rejected.map(|record| record.message.partition()).collect();

        let mut first_batches: HashMap<i32, BatchSize> = HashMap::new();
        let mut carried = Vec::new();
        for record in returned {
            let Returned { message, line, .. } = record;

            let first_batch = first_batches.entry(message.partition()).or_default();
            let is_in_first_batch = message.partition() >= 0 && first_batch.add(&message, self.batch_limit);
            let may_be_written = match record.persistence {
                Persistence::NeverQueued | Persistence::Rejected => false,
                Persistence::Unproven if rejecting_partitions.contains(&message.partition()) => false,
                Persistence::Unproven => is_in_first_batch && !has_no_producer_id,
                Persistence::Possible => true,
            };

            if self.ages.is_overdue(line) {
                reports.fail(&message, line, expired(), may_be_written);
            } else if is_abandoned {
                reports.fail(&message, line, super::ended_early(), may_be_written);
            } else if may_be_written {
                let cause = "The producer has stopped after a failure, before the record was acknowledged";
                reports.fail(&message, line, ApiError::kafka(cause), may_be_written);
            } else {
                carried.push(Carried { message, line });
            }
        }
        carried
    }
}
