//! The thread that handles the events of a `BulkProducer`: delivery reports, statistics and errors.
//!
//! It polls librdkafka's main queue through the C API, and passes the events on to the [`EventSinks`]. Delivery reports
//! are passed on as *runs*: consecutive records that have the same tag and size are counted instead of listed.

use std::ffi::CStr;
use std::ptr::NonNull;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use rdkafka::ClientContext as _;
use rdkafka::error::KafkaError;
use rdkafka::producer::Producer as _;
use rdkafka::types::RDKafkaRespErr;

use super::buffer::Buffer;
use super::{Client, label_of};
use crate::error::ApiError;
use crate::librdkafka::produce::{check_acknowledged, to_api_error};
use crate::librdkafka::statistics::{self, Statistics};
use crate::producer::burst::{Reports, Run, extend_runs};
use crate::producer::statistics::Obstacles;

/// The receivers of the events, shared by the producer and the event thread.
pub(super) struct EventSinks {
    pub buffer: Buffer,
    /// Receives the delivery reports.
    pub reports: Arc<dyn Reports>,
    /// Whether the caller has asked to take back the unsent records. Records that librdkafka purges are then reported
    /// as withdrawn. Otherwise a purge means that the process got a signal, and the records are reported as failed.
    is_withdrawing: AtomicBool,
    latest: Mutex<LatestStatistics>,
    statistics_arrived: Condvar,
}

#[derive(Default)]
struct LatestStatistics {
    statistics: Statistics,
    /// The highest estimate so far, because a single estimate is too low while records wait in the queue.
    retried_records: u64,
}

impl EventSinks {
    pub fn new(buffer: Buffer, reports: Arc<dyn Reports>) -> Self {
        Self {
            buffer,
            reports,
            is_withdrawing: AtomicBool::new(false),
            latest: Mutex::default(),
            statistics_arrived: Condvar::new(),
        }
    }

    pub fn expect_withdrawal(&self) {
        self.is_withdrawing.store(true, Ordering::Release);
    }

    /// Waits for librdkafka's next statistics. After `timeout`, returns the last ones.
    pub fn next_statistics(&self, timeout: Duration) -> Statistics {
        let mut latest = self.latest.lock();
        let updates_before = latest.statistics.reports;

        let is_old = |latest: &mut LatestStatistics| latest.statistics.reports == updates_before;
        self.statistics_arrived.wait_while_for(&mut latest, is_old, timeout);
        latest.statistics.clone()
    }

    pub fn obstacles(&self) -> Obstacles {
        let latest = self.latest.lock();

        Obstacles {
            buffer_wait: self.buffer.total_wait(),
            retried_records: latest.retried_records,
            throttle_ms: latest.statistics.all_nodes().throttle_ms.sum,
        }
    }

    /// Reports records that share a result, and frees their space in the buffer.
    fn report(&self, runs: &[Run], code: RDKafkaRespErr) {
        match code {
            RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR => self.reports.acknowledged(runs),
            RDKafkaRespErr::RD_KAFKA_RESP_ERR__PURGE_QUEUE if self.is_withdrawing.load(Ordering::Acquire) => {
                self.reports.withdrawn(runs);
            }
            RDKafkaRespErr::RD_KAFKA_RESP_ERR__PURGE_QUEUE | RDKafkaRespErr::RD_KAFKA_RESP_ERR__PURGE_INFLIGHT => {
                let error = ApiError::timeout("The record was given up before it was acknowledged.");
                self.reports.failed(runs, &error);
            }
            _ => self
                .reports
                .failed(runs, &to_api_error(&KafkaError::MessageProduction(code.into()))),
        }

        self.release(runs);
    }

    fn release(&self, runs: &[Run]) {
        let records = runs.iter().map(|run| run.records).sum();
        let bytes = runs.iter().map(|run| run.records * run.label.value_bytes).sum();
        self.buffer.release(records, bytes);
    }
}

/// The thread that polls librdkafka's events.
pub(super) struct EventThread {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// How often the event thread checks whether to stop.
const POLL_TIMEOUT_MS: i32 = 100;

impl EventThread {
    pub fn start(producer: Arc<Client>, sinks: Arc<EventSinks>) -> std::io::Result<Self> {
        let stop = Arc::new(AtomicBool::new(false));
        let should_stop = stop.clone();
        let thread = std::thread::Builder::new().name("deliveries".into()).spawn(move || {
            let queue = NativeQueue::main(&producer);
            while !should_stop.load(Ordering::Relaxed) {
                if let Some(event) = queue.poll(POLL_TIMEOUT_MS) {
                    event.handle(&producer, &sinks);
                }
            }
        })?;
        Ok(EventThread {
            stop,
            thread: Some(thread),
        })
    }
}

impl Drop for EventThread {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // The thread panics only if the receiver of the reports does. That panic has already been printed.
            let _ = thread.join();
        }
    }
}

struct NativeQueue(NonNull<rdkafka_sys::rd_kafka_queue_t>);

impl NativeQueue {
    fn main(producer: &Client) -> Self {
        // SAFETY: the client is alive and has had a main queue since its creation. `drop` releases the reference.
        let queue = unsafe { rdkafka_sys::rd_kafka_queue_get_main(producer.client().native_ptr()) };
        NativeQueue(NonNull::new(queue).expect("a client has a main queue"))
    }

    fn poll(&self, timeout_ms: i32) -> Option<NativeEvent> {
        // SAFETY: `self` holds the queue. The event belongs to the caller, and `NativeEvent` destroys it.
        NonNull::new(unsafe { rdkafka_sys::rd_kafka_queue_poll(self.0.as_ptr(), timeout_ms) }).map(NativeEvent)
    }
}

impl Drop for NativeQueue {
    fn drop(&mut self) {
        // SAFETY: this releases the reference that `main` took.
        unsafe { rdkafka_sys::rd_kafka_queue_destroy(self.0.as_ptr()) }
    }
}

struct NativeEvent(NonNull<rdkafka_sys::rd_kafka_event_t>);

impl Drop for NativeEvent {
    fn drop(&mut self) {
        // SAFETY: the event came from the queue and is destroyed once.
        unsafe { rdkafka_sys::rd_kafka_event_destroy(self.0.as_ptr()) }
    }
}

impl NativeEvent {
    fn handle(&self, producer: &Client, sinks: &EventSinks) {
        // SAFETY: the event lives as long as `self`.
        match unsafe { rdkafka_sys::rd_kafka_event_type(self.0.as_ptr()) } {
            rdkafka_sys::RD_KAFKA_EVENT_DR => self.handle_deliveries(sinks),
            rdkafka_sys::RD_KAFKA_EVENT_ERROR => self.handle_error(producer),
            rdkafka_sys::RD_KAFKA_EVENT_STATS => self.handle_statistics(sinks),
            _ => (),
        }
    }

    /// Groups consecutive messages with the same result into runs, and reports them.
    fn handle_deliveries(&self, sinks: &EventSinks) {
        let mut runs = Vec::new();
        let mut code = RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR;
        let mut acknowledged = Ok(());

        // SAFETY: the event lives as long as `self`, and its messages as long as the event. The payload is unused.
        while let Some(message) = unsafe { rdkafka_sys::rd_kafka_event_message_next(self.0.as_ptr()).as_ref() } {
            if message.err != code && !runs.is_empty() {
                sinks.report(&std::mem::take(&mut runs), code);
            }

            // An event has either one batch, or the records that librdkafka only assumes to be written.
            if runs.is_empty() && message.err == RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR {
                // SAFETY: the message is alive, and is that of a delivery report.
                acknowledged = unsafe { check_acknowledged(message) };
            }

            code = message.err;
            extend_runs(&mut runs, label_of(message));
        }

        if let Err(unproven) = acknowledged {
            sinks.reports.failed(&runs, &unproven);
            sinks.release(&runs);
        } else {
            sinks.report(&runs, code);
        }
    }

    fn handle_statistics(&self, sinks: &EventSinks) {
        // SAFETY: the event lives as long as `self`, and its text as long as the event.
        let json = unsafe { copy_c_string(rdkafka_sys::rd_kafka_event_stats(self.0.as_ptr())) };
        let Some(json) = json else { return };
        // A report that does not parse is skipped, because a later librdkafka may change the format.
        let Ok(report) = serde_json::from_str::<serde_json::Value>(&json) else {
            return;
        };

        let mut latest = sinks.latest.lock();
        latest.statistics.update(&report);
        latest.retried_records = latest.retried_records.max(statistics::retried_records(&report));
        sinks.statistics_arrived.notify_all();
    }

    fn handle_error(&self, producer: &Client) {
        // SAFETY: the event lives as long as `self`, and its text as long as the event.
        let (code, reason) = unsafe {
            let code = rdkafka_sys::rd_kafka_event_error(self.0.as_ptr());
            (
                code,
                copy_c_string(rdkafka_sys::rd_kafka_event_error_string(self.0.as_ptr())),
            )
        };
        let reason = reason.unwrap_or_default();
        producer.context().error(KafkaError::Global(code.into()), reason.trim());
    }
}

/// # Safety
/// `text` is null or null-terminated.
unsafe fn copy_c_string(text: *const std::ffi::c_char) -> Option<String> {
    // SAFETY: guaranteed by the caller.
    (!text.is_null()).then(|| unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned())
}
