//! Keeps librdkafka's idempotent producer from losing or doubling a batch, and corrects its delivery reports.
//!
//! A batch is *in doubt* once a request with it has failed in a way that does not prove that the broker has not stored
//! it. Left alone, librdkafka goes wrong in three ways:
//!
//! - It sends a partition's next batch before the response, and counts a failed batch as written if the next one is.
//!   But a broker that does not know a producer accepts any sequence number (KAFKA-14312). So kt pauses a partition
//!   while it has a batch in flight. A connection still carries the requests of five partitions at once.
//! - It retries a batch in doubt even if the broker cannot recognize the retry. After a permanent error in one
//!   partition, librdkafka takes a new epoch for all of them, and a broker forgets a producer whose records have old
//!   timestamps. In both cases, kt pauses the partition and searches its log. A batch that is not there is retried.
//!   Otherwise the partition stays paused, and a new producer takes over its later records.
//! - It reports a record as not persisted after `NOT_LEADER_OR_FOLLOWER`, which a leader also returns if it moves
//!   after it has stored the record.
//!
//! `log` reads the attempts from librdkafka's debug log, `partition` keeps their state, and `inquiries` is the thread
//! that searches the logs.

mod inquiries;
mod log;
mod partition;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{CStr, c_char, c_int};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};

use parking_lot::Mutex;
use rdkafka::TopicPartitionList;
use rdkafka::client::Client;
use rdkafka::config::RDKafkaLogLevel;
use rdkafka::message::{BorrowedMessage, Message};
use rdkafka_sys::rd_kafka_t;

use self::log::{Event, FailedAttempt, Line};
use self::partition::{Attempt, Doubt, PartitionState, Retry};
use super::Tunnelled;
use crate::error::ApiError;
use crate::producer::is_too_old_for_producer_state;

/// What is known about the partitions of a producer that writes to one topic.
#[derive(Debug)]
pub(super) struct Doubts {
    topic: OnceLock<String>,
    state: Mutex<State>,
    /// `None` once the producer is closing. This is locked before `state`, and held while librdkafka pauses a partition.
    pauses: Mutex<Option<Pauses>>,
    /// A transaction needs none: a permanent error aborts it, and a broker does not forget its producer.
    makes_inquiries: bool,
    /// No record of the producer has an earlier timestamp.
    oldest_timestamp_ms: AtomicI64,
    has_old_records: AtomicBool,
}

#[derive(Debug, Default)]
struct State {
    partitions: BTreeMap<i32, PartitionState>,
    /// The latest epoch in which a permanent error has occurred.
    ended_epoch: Option<i16>,
    /// Whether all partitions pause, because a new producer is about to take over.
    is_stopped: bool,
}

#[derive(Debug)]
struct Pauses {
    client: NativeClient,
    paused: BTreeSet<i32>,
}

#[derive(Debug)]
struct NativeClient(*mut rd_kafka_t);

// SAFETY: any thread may use a client of librdkafka.
unsafe impl Send for NativeClient {}

/// What is known about a record that librdkafka reports as failed.
pub(super) enum Verdict {
    /// No attempt can have stored it, unless librdkafka says so.
    NotInDoubt,
    /// The error says why an inquiry has failed, if there was one.
    InDoubt(Option<ApiError>),
    /// An inquiry has found it at this offset.
    Written(i64),
}

impl Doubts {
    /// Also makes librdkafka log its attempts. That is a few lines for each batch.
    pub fn new(config: &mut rdkafka::ClientConfig) -> Self {
        config.set("debug", "msg").set_log_level(RDKafkaLogLevel::Debug);

        Self {
            topic: OnceLock::new(),
            state: Mutex::default(),
            pauses: Mutex::default(),
            makes_inquiries: config.get("transactional.id").is_none(),
            oldest_timestamp_ms: AtomicI64::new(kt_java::lang::now_ms()),
            has_old_records: AtomicBool::new(false),
        }
    }

    /// Starts to watch the client whose context has these doubts. To be called before its first record.
    /// [`Self::detach`] must follow before the client is destroyed.
    pub fn attach<C: Tunnelled>(&self, client: &Client<C>) {
        let native = client.native_ptr();
        *self.pauses.lock() = Some(Pauses {
            client: NativeClient(native),
            paused: BTreeSet::new(),
        });

        // rdkafka sends the log through a queue, but a partition has to pause before the thread that logs goes on.
        // SAFETY: the client is alive. `rd_kafka_conf` returns its own configuration, in which this sets a pointer and
        // then a flag. A thread that logs meanwhile works with either value of each.
        unsafe {
            let conf = rdkafka_sys::rd_kafka_conf(native).cast_mut();
            rdkafka_sys::rd_kafka_conf_set_log_cb(conf, Some(on_log::<C>));
            rdkafka_sys::rd_kafka_conf_set(conf, c"log.queue".as_ptr(), c"false".as_ptr(), std::ptr::null_mut(), 0);
        }
    }

    pub fn detach(&self) {
        *self.pauses.lock() = None;
    }

    pub fn is_detached(&self) -> bool {
        self.pauses.lock().is_none()
    }

    pub fn has_fatal_error(&self) -> bool {
        let pauses = self.pauses.lock();
        let Some(pauses) = pauses.as_ref() else { return false };
        let mut reason: [c_char; 1] = [0];

        // SAFETY: the client is alive until `detach`, which needs the lock that is held here. The call writes no more
        // than the length of `reason`.
        let code = unsafe { rdkafka_sys::rd_kafka_fatal_error(pauses.client.0, reason.as_mut_ptr(), reason.len()) };
        code != rdkafka_sys::rd_kafka_resp_err_t::RD_KAFKA_RESP_ERR_NO_ERROR
    }

    /// To be called before librdkafka gets a record with a timestamp of its own.
    pub fn note_timestamp(&self, timestamp_ms: i64) {
        let oldest_ms = self.oldest_timestamp_ms.fetch_min(timestamp_ms, Ordering::AcqRel);

        if timestamp_ms < oldest_ms && is_too_old_for_producer_state(timestamp_ms) {
            self.has_old_records.store(true, Ordering::Release);
        }
    }

    fn note_line(&self, line: &Line<'_>) {
        self.topic.get_or_init(|| line.topic.to_owned());
        let mut state = self.state.lock();
        let partition = state.partitions.entry(line.partition).or_default();

        match line.event {
            Event::Sending(sequence) => partition.note_sending(Attempt {
                ids: line.ids,
                sequence,
            }),
            Event::Delivered => partition.note_delivered(line.ids),
            Event::Failed(failure) => self.note_failed_attempt(&mut state, line.partition, failure),
        }
        drop(state);

        match line.event {
            // The batch is not back in its queue yet, so the new leader's thread would send the next one first. The
            // thread of inquiries resumes the partition later.
            Event::Failed(failure) if failure.has_moved => self.pause_all_that_must(),
            Event::Failed(_) => {
                self.pause_all_that_must();
                self.update_pause(line.partition);
            }
            Event::Sending(_) | Event::Delivered => self.update_pause(line.partition),
        }
    }

    fn note_failed_attempt(&self, state: &mut State, number: i32, failure: FailedAttempt) {
        let partition = state.partitions.entry(number).or_default();
        let Some(attempt) = partition.last_attempt else { return };
        let epoch = Some(attempt.sequence.producer.epoch);

        partition.is_in_flight = false;
        if failure.may_be_written {
            partition.last_in_doubt = attempt.ids.last();
            partition.doubt = Some(Doubt {
                attempt,
                retry: Retry::Allowed,
            });
        }
        if !self.makes_inquiries {
            return;
        }

        let may_be_forgotten = self.has_old_records.load(Ordering::Acquire);
        if failure.may_be_written && (may_be_forgotten || epoch <= state.ended_epoch) {
            partition.require_inquiry();
        }

        if failure.ends_epoch {
            state.ended_epoch = state.ended_epoch.max(epoch);
            state.partitions.values_mut().for_each(PartitionState::require_inquiry);
        }
    }

    /// Lists the partitions that have had an attempt, and meet a condition.
    fn partitions_with(&self, condition: impl Fn(&PartitionState) -> bool) -> Vec<i32> {
        let state = self.state.lock();
        let matching = state.partitions.iter().filter(|(_, partition)| condition(partition));

        matching.map(|(number, _)| *number).collect()
    }

    fn pause_all_that_must(&self) {
        for number in self.partitions_with(PartitionState::must_pause) {
            self.update_pause(number);
        }
    }

    /// Pauses or resumes a partition, as its state demands.
    fn update_pause(&self, number: i32) {
        let mut pauses = self.pauses.lock();
        let Some(Pauses { client, paused }) = pauses.as_mut() else {
            return;
        };
        let Some(topic) = self.topic.get() else { return };

        let state = self.state.lock();
        let must_pause = state.is_stopped || state.partitions.get(&number).is_some_and(PartitionState::must_pause);
        drop(state);
        if must_pause == paused.contains(&number) {
            return;
        }

        let mut list = TopicPartitionList::new();
        list.add_partition(topic, number);

        // Both calls wait for librdkafka's main thread. That is safe in a broker's thread, which holds no lock while it
        // logs an attempt. The main thread waits for it only when the client is destroyed, which is after `detach`.
        if must_pause {
            paused.insert(number);
            // SAFETY: the client is alive until `detach`, which needs the lock that is held here.
            unsafe { rdkafka_sys::rd_kafka_pause_partitions(client.0, list.ptr()) };
        } else {
            paused.remove(&number);
            // SAFETY: as above.
            unsafe { rdkafka_sys::rd_kafka_resume_partitions(client.0, list.ptr()) };
        }
    }

    /// Whether a partition stays paused for good, so that only a new producer can send its later records.
    pub fn needs_new_producer(&self) -> bool {
        !self.partitions_with(is_concluded).is_empty()
    }

    /// Whether a retry or an inquiry may still resolve a doubt.
    pub fn has_open_doubts(&self) -> bool {
        let is_open = |partition: &PartitionState| partition.doubt.is_some() && !is_concluded(partition);

        !self.partitions_with(is_open).is_empty()
    }

    /// Whether an inquiry may still find a batch in its log.
    pub fn awaits_inquiry(&self) -> bool {
        let state = self.state.lock();
        let mut doubts = state
            .partitions
            .values()
            .filter_map(|partition| partition.doubt.as_ref());

        doubts.any(|doubt| matches!(doubt.retry, Retry::AwaitsInquiry))
    }

    /// Pauses all partitions for good.
    pub fn stop(&self) {
        self.state.lock().is_stopped = true;

        for number in self.partitions_with(|_| true) {
            self.update_pause(number);
        }
    }

    /// Counts the report of a failure. The reports of a partition must come in the order of its records.
    pub fn note_failure(&self, message: &impl Message) -> Verdict {
        let mut state = self.state.lock();
        let is_stopped = state.is_stopped;
        let partition = state.partitions.entry(message.partition()).or_default();

        partition.reported += 1;
        let id = partition.reported;
        if id > partition.last_in_doubt {
            return Verdict::NotInDoubt;
        }

        let Some(doubt) = partition.doubt.as_ref().filter(|doubt| id >= doubt.attempt.ids.first) else {
            return Verdict::InDoubt(None);
        };
        let verdict = match &doubt.retry {
            Retry::Needless(offset) => Verdict::Written(offset + (id - doubt.attempt.ids.first).cast_signed()),
            Retry::Unsafe(cause) => Verdict::InDoubt(Some(cause.clone())),
            Retry::Allowed | Retry::AwaitsInquiry => Verdict::InDoubt(None),
        };

        // librdkafka has given the batch up, so there is no retry to hold back any more.
        if id == partition.last_in_doubt && !is_stopped {
            partition.doubt = None;
        }
        verdict
    }

    /// Counts the report of a success.
    ///
    /// # Errors
    /// Nothing proves that the record is in its partition exactly once.
    pub fn check_success(&self, message: &BorrowedMessage<'_>) -> Result<(), ApiError> {
        let mut state = self.state.lock();
        let partition = state.partitions.entry(message.partition()).or_default();
        partition.reported += 1;

        // SAFETY: the message is alive, and is that of a delivery report.
        unsafe { check_acknowledged(message.ptr()) }?;

        // The lost request may have reached the broker after the inquiry. Its copy would lie between the last
        // acknowledged record and this one.
        if partition.reported <= partition.last_renumbered && message.offset() > partition.end_offset {
            return Err(ApiError::kafka(
                "records may have been written twice: their response was lost, and the broker could not recognize \
                 their retry",
            ));
        }

        // The offset is negative if the broker has only confirmed a duplicate.
        if message.offset() >= 0 {
            partition.end_offset = message.offset() + 1;
        }
        Ok(())
    }
}

fn is_concluded(partition: &PartitionState) -> bool {
    let retry = partition.doubt.as_ref().map(|doubt| &doubt.retry);

    matches!(retry, Some(Retry::Needless(_) | Retry::Unsafe(_)))
}

/// Checks a record that librdkafka reports as written.
///
/// # Errors
/// No broker has acknowledged it. librdkafka has only inferred its success from that of a later batch.
///
/// # Safety
/// `message` is that of a delivery report, and is alive.
pub(super) unsafe fn check_acknowledged(message: *const rdkafka_sys::rd_kafka_message_t) -> Result<(), ApiError> {
    // SAFETY: guaranteed by the caller.
    let broker_id = unsafe { rdkafka_sys::rd_kafka_message_broker_id(message) };

    if broker_id < 0 {
        return Err(ApiError::kafka(
            "records may be missing: their request has failed, and the broker has only acknowledged later ones",
        ));
    }
    Ok(())
}

/// librdkafka's log callback. It runs on the thread that logs.
unsafe extern "C" fn on_log<C: Tunnelled>(client: *const rd_kafka_t, _: c_int, _: *const c_char, text: *const c_char) {
    if client.is_null() {
        return;
    }

    // SAFETY: librdkafka passes a C string. rdkafka has made the context the client's opaque pointer, and keeps it
    // alive longer than the client.
    let (text, context) = unsafe { (CStr::from_ptr(text), &*rdkafka_sys::rd_kafka_opaque(client).cast::<C>()) };

    if let Some(doubts) = &context.data().doubts
        && let Some(line) = Line::parse(&text.to_string_lossy())
    {
        doubts.note_line(&line);
    }
}
