//! Enforces `delivery.timeout.ms` in place of librdkafka, so that a timeout never writes a record twice.
//!
//! When librdkafka expires a record, it bumps the producer epoch and gives all other records new sequence numbers.
//! Records that the broker has already stored are then written again. So kt disables librdkafka's timeout, and a thread
//! tracks the age of the records. Once the oldest is overdue, the healthy partitions get a moment to finish, and the
//! caller continues with a new producer, the *successor*. The remaining records fail if they are overdue or may have
//! been written. The others are *carried* over to the successor, in their order and with their age.
//!
//! A successor also takes over if librdkafka must not retry a batch in doubt, because it cannot skip one, and
//! after a fatal sequence error.
//!
//! Records are identified by their *line number*, an ascending number that the caller gives each of them. Their age
//! is not tracked for each record, but for each [`TimeBucket`]. For example, if lines 1 to 500 are sent within 100 ms,
//! they share a bucket. That bucket is overdue if any of the 500 is still pending after `delivery.timeout.ms`.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rdkafka::error::KafkaError;
use rdkafka::message::{Message, OwnedMessage};
use rdkafka::producer::{Producer as _, ThreadedProducer};

use super::fatal::{is_out_of_sequence, was_out_of_sequence};
use super::in_order::assigned_partition;
use super::reports::{Reports, Tag};
use super::{Context, OutgoingRecord, Producer, flush_until, thread_error, to_api_error};
use crate::error::ApiError;
use crate::librdkafka;
use crate::librdkafka::backlog::Backlog;
use crate::librdkafka::doubts::{Doubts, Verdict};
use crate::librdkafka::partitioner::Partitioner;
use crate::producer::record::expired;
use crate::props::Properties;

/// How often the deadline is checked. Records that are sent within this time share one [`TimeBucket`].
const PRECISION: Duration = Duration::from_millis(100);
/// How long the healthy partitions may take to finish after a record has expired.
const DRAIN_LIMIT: Duration = Duration::from_millis(1500);

/// Records with consecutive line numbers that were sent at about the same time.
struct TimeBucket {
    sent_at: Instant,
    last_line: u64,
    /// How many of the records have neither been acknowledged nor failed.
    pending: usize,
}

/// A record that has certainly not been written, and waits for the successor.
struct Carried {
    message: OwnedMessage,
    tag: Tag,
    sent_at: Instant,
}

/// A record that librdkafka has given back, and that waits for [`report_purged`].
pub(super) struct Purged {
    pub message: OwnedMessage,
    pub tag: Tag,
    pub error: KafkaError,
    pub is_possibly_persisted: bool,
}

/// Tracks the age of the pending records. A producer and its successors share one `Deadline`.
pub(super) struct Deadline {
    /// Oldest first.
    buckets: Mutex<VecDeque<TimeBucket>>,
    timeout: Duration,
    has_expired: AtomicBool,
    purged: Mutex<Vec<Purged>>,
    carried: Mutex<Vec<Carried>>,
    /// Whether the caller has discarded the backlog, so that nothing is carried over any more.
    is_abandoned: Arc<AtomicBool>,
    /// A handle that counts or discards the undelivered records of the current producer.
    backlog: Arc<Mutex<Backlog>>,
}

impl Deadline {
    pub fn has_expired(&self) -> bool {
        self.has_expired.load(Ordering::Acquire)
    }

    /// Returns a handle that always refers to the current producer, even after a successor has replaced this one.
    pub fn backlog(&self) -> Backlog {
        let counted = self.backlog.clone();
        let discarded = self.backlog.clone();
        let is_abandoned = self.is_abandoned.clone();

        let discard = move || {
            is_abandoned.store(true, Ordering::Release);
            discarded.lock().discard();
        };
        Backlog::new(move || counted.lock().records(), discard)
    }

    pub fn add_purged(&self, record: Purged) {
        self.purged.lock().push(record);
    }

    /// Keeps an unwritten record for the successor. Returns false if its own time is up.
    pub fn carry(&self, message: &OwnedMessage, tag: Tag) -> bool {
        let buckets = self.buckets.lock();
        let index = buckets.partition_point(|bucket| bucket.last_line < tag.line);
        let Some(&TimeBucket { sent_at, .. }) = buckets.get(index) else {
            return false;
        };
        if sent_at.elapsed() > self.timeout || self.is_abandoned.load(Ordering::Acquire) {
            return false;
        }

        let message = message.clone();
        self.carried.lock().push(Carried { message, tag, sent_at });
        true
    }

    /// Starts the timeout of these lines, which are about to be sent.
    fn add(&self, lines: &[u64], sent_at: Instant) {
        let Some(&last_line) = lines.last() else { return };

        let mut buckets = self.buckets.lock();
        match buckets
            .back_mut()
            .filter(|last| sent_at.duration_since(last.sent_at) < PRECISION)
        {
            Some(last) => {
                last.last_line = last_line;
                last.pending += lines.len();
            }
            None => buckets.push_back(TimeBucket {
                sent_at,
                last_line,
                pending: lines.len(),
            }),
        }
    }

    /// Takes back these lines, which are the tail of the latest [`Deadline::add`] and were not sent after all.
    fn remove_unsent(&self, lines: &[u64]) {
        let Some(first_unsent) = lines.first() else { return };

        if let Some(bucket) = self.buckets.lock().back_mut() {
            bucket.last_line = first_unsent.saturating_sub(1);
            bucket.pending = bucket.pending.saturating_sub(lines.len());
        }
    }

    /// Notes that a record has been acknowledged or has failed.
    pub fn note_completed(&self, line: u64) {
        let mut buckets = self.buckets.lock();

        let index = buckets.partition_point(|bucket| bucket.last_line < line);
        if let Some(bucket) = buckets.get_mut(index) {
            bucket.pending = bucket.pending.saturating_sub(1);
        }
    }

    /// Drops the oldest buckets if they are complete, and returns whether a pending record has timed out.
    fn is_overdue(&self) -> bool {
        let mut buckets = self.buckets.lock();
        while buckets.front().is_some_and(|oldest| oldest.pending == 0) {
            buckets.pop_front();
        }

        buckets
            .front()
            .is_some_and(|oldest| oldest.sent_at.elapsed() > self.timeout)
    }
}

impl Producer {
    /// Creates a producer for one topic, which writes no record twice after a timeout, and reports no outcome that it
    /// cannot prove. Records must be sent inside [`Producer::timed`].
    /// Once [`Producer::has_expired`] is true, the caller must switch to the [`Producer::successor`].
    #[doc(hidden)]
    pub fn with_own_deadline(props: &Properties) -> Result<Self, ApiError> {
        Self::with_deadline_thread(props, Arc::default())
    }

    /// Creates a producer, and starts the thread that enforces its deadline. Where that thread would be of no use, the
    /// producer keeps librdkafka's own timeout.
    fn with_deadline_thread(props: &Properties, reports: Arc<Reports>) -> Result<Self, ApiError> {
        const TIMEOUT: &str = "delivery.timeout.ms";

        let mut config = librdkafka::producer(props)?;
        let is_idempotent = config.rdkafka.get("enable.idempotence") == Some("true");
        let doubts = is_idempotent.then(|| Arc::new(Doubts::new(&mut config.rdkafka)));

        // Only an idempotent producer without transactions benefits. A timeout aborts a transaction, and without
        // idempotence any retry can write a record twice anyway.
        let is_transactional = props.contains_key("transactional.id");
        if !is_idempotent || is_transactional {
            return Self::create(config, reports, doubts);
        }

        let Some(timeout_ms) = config.rdkafka.get(TIMEOUT).and_then(|ms| ms.parse::<u64>().ok()) else {
            return Self::create(config, reports, doubts);
        };
        let timeout = Duration::from_millis(timeout_ms);

        // For librdkafka, 0 means no timeout.
        config.rdkafka.set(TIMEOUT, "0");
        let producer = Self::create(config, reports.clone(), doubts)?;

        let deadline = reports.deadline.get_or_init(|| Deadline {
            buckets: Mutex::default(),
            timeout,
            has_expired: AtomicBool::new(false),
            purged: Mutex::default(),
            carried: Mutex::default(),
            is_abandoned: Arc::default(),
            backlog: Arc::new(Mutex::new(Backlog::of(&producer.inner))),
        });
        // A successor inherits the deadline of the expired producer, and has to reset it.
        *deadline.backlog.lock() = Backlog::of(&producer.inner);
        deadline.buckets.lock().clear();
        deadline.has_expired.store(false, Ordering::Release);

        let inner = Arc::downgrade(&producer.inner);
        let thread = std::thread::Builder::new().name("kt-deadline".to_owned());
        thread
            .spawn(move || enforce_deadline(&inner, &reports))
            .map_err(|e| thread_error(&e))?;
        Ok(producer)
    }

    /// Starts the delivery timeout of these line numbers, which must ascend, and calls `send`. `send` returns how many
    /// of the records it has queued, counted from the first, and this method returns the same number.
    #[doc(hidden)]
    pub fn timed(&self, lines: &[u64], send: impl FnOnce() -> usize) -> usize {
        let Some(deadline) = self.reports.deadline.get() else {
            return send();
        };

        deadline.add(lines, Instant::now());
        let queued = send();
        deadline.remove_unsent(&lines[queued..]);
        queued
    }

    #[doc(hidden)]
    pub fn has_expired(&self) -> bool {
        self.reports.has_expired() || self.awaits_successor()
    }

    /// After a fatal sequence error, waits until the deadline's thread lets the purged records be carried over.
    pub(super) fn wait_for_handover(&self) {
        while self.awaits_successor() && !self.reports.has_expired() {
            std::thread::sleep(PRECISION / 10);
        }
    }

    /// Waits until all records have completed. Returns a producer with a new producer id that shares these reports.
    #[doc(hidden)]
    pub fn successor(&self, props: &Properties) -> Result<Self, ApiError> {
        self.flush();
        if let Some(doubts) = self.doubts() {
            doubts.detach();
        }

        Self::with_deadline_thread(props, self.reports.clone())
    }

    /// Whether records wait for the [`Producer::successor`].
    #[doc(hidden)]
    pub fn has_carried_records(&self) -> bool {
        let deadline = self.reports.deadline.get();

        deadline.is_some_and(|deadline| !deadline.carried.lock().is_empty())
    }

    /// Sends the records that the expired producer has left. A successor must do this before it sends others.
    #[doc(hidden)]
    pub fn send_carried_records(&self) {
        let Some(deadline) = self.reports.deadline.get() else {
            return;
        };

        let mut carried = std::mem::take(&mut *deadline.carried.lock());
        carried.sort_unstable_by_key(|record| record.tag.line);

        for Carried { message, tag, sent_at } in &carried {
            deadline.add(&[tag.line], *sent_at);
            if deadline.is_abandoned.load(Ordering::Acquire) {
                let may_be_written = false;
                self.reports.fail(message, *tag, expired(), may_be_written);
                continue;
            }

            let record = OutgoingRecord {
                topic: message.topic(),
                partition: assigned_partition(message),
                key: message.key(),
                value: message.payload(),
                ..OutgoingRecord::default()
            };
            self.add_to_round(&record, tag.header_bytes);
            self.queue_again(message, *tag);
        }
        self.send_held();
    }
}

/// Purges all pending records once the oldest is overdue, or a doubt calls for a successor. Runs until the producer is dropped.
fn enforce_deadline(producer: &Weak<ThreadedProducer<Context, Partitioner>>, reports: &Reports) {
    let Some(deadline) = reports.deadline.get() else { return };

    // This thread keeps its own flag, because a successor resets the shared one while this producer may still exist.
    let mut has_expired = false;
    let mut stuck_since = None;

    loop {
        std::thread::sleep(PRECISION);
        let Some(producer) = producer.upgrade() else { return };

        let Some(doubts) = &producer.context().data.doubts else {
            return;
        };

        // The other partitions get time to resolve their doubts, but the stuck one keeps half of its timeout.
        let mut hands_over = false;
        let has_sequence_error = is_out_of_sequence(&producer);
        if has_sequence_error || doubts.needs_new_producer() {
            // After a fatal error, librdkafka retries nothing, so only an inquiry can resolve a doubt.
            let may_resolve_doubts = if has_sequence_error {
                doubts.awaits_inquiry() && !deadline.is_abandoned.load(Ordering::Acquire)
            } else {
                doubts.has_open_doubts()
            };

            let waited = stuck_since.get_or_insert_with(Instant::now).elapsed();
            hands_over = !may_resolve_doubts || waited > deadline.timeout / 2;
        }

        if !has_expired && (hands_over || deadline.is_overdue()) {
            has_expired = true;
            deadline.has_expired.store(true, Ordering::Release);

            // No record is overdue, so the successor can send all those that are not in flight yet.
            if hands_over {
                doubts.stop();
            }

            let since = Instant::now();
            flush_until(&producer, || since.elapsed() > DRAIN_LIMIT);
            doubts.stop();
        }

        // The backlog is discarded again and again, because a sender that was blocked on the full buffer adds more
        // records. After a fatal error, a batch that librdkafka has put back for a retry would stay there.
        let is_dead = doubts.has_fatal_error() && !is_out_of_sequence(&producer);
        if has_expired || is_dead {
            Backlog::of(&producer).discard();
        }
        report_purged(&producer);
    }
}

/// Reports or carries over the purged records, once librdkafka has given all of them back.
///
/// [`Doubts`] knows a record only by its place in its partition. But librdkafka purges a batch that waits for its retry
/// after later records, so they have to be sorted first.
pub(super) fn report_purged(producer: &ThreadedProducer<Context, Partitioner>) {
    let context = producer.context();
    let reports = context.extra();
    let (Some(deadline), Some(doubts)) = (reports.deadline.get(), &context.data.doubts) else {
        return;
    };

    // The lock is held to the end, so that a flush does not return while another thread is still reporting.
    let mut purged = deadline.purged.lock();
    if purged.is_empty() || producer.in_flight_count() > 0 {
        return;
    }

    // Once a successor has taken over, the purged records are its own.
    let is_before_handover = is_out_of_sequence(producer) && !deadline.has_expired();
    if is_before_handover || doubts.is_detached() {
        return;
    }
    purged.sort_by_key(|record| record.tag.line);

    for record in purged.drain(..) {
        let Purged { message, tag, .. } = &record;

        let may_be_written = match doubts.note_failure(message) {
            Verdict::Written(offset) => {
                reports.acknowledge(message, *tag, offset);
                continue;
            }
            Verdict::InDoubt(Some(cause)) => {
                reports.fail(message, *tag, cause, true);
                continue;
            }
            Verdict::InDoubt(None) => true,
            Verdict::NotInDoubt => record.is_possibly_persisted,
        };

        if !deadline.has_expired() {
            reports.fail(message, *tag, to_api_error(&record.error), may_be_written);
        } else if may_be_written || !deadline.carry(message, *tag) {
            let is_rejected = was_out_of_sequence(&record.error);
            let cause = if is_rejected {
                to_api_error(&record.error)
            } else {
                expired()
            };
            reports.fail(message, *tag, cause, may_be_written);
        }
    }
    reports.wakeup.notify_one();
}
