//! The fastest producer, with a callback for each record. Made for performance tests. Feature `librdkafka`.

use std::ffi::CStr;
use std::ptr::NonNull;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use rdkafka::ClientContext as _;
use rdkafka::error::KafkaError;
use rdkafka::producer::{BaseProducer, DeliveryResult, Producer as _, ProducerContext};
use rdkafka::types::RDKafkaRespErr;

use crate::error::ApiError;
use crate::librdkafka::backlog::Backlog;
use crate::librdkafka::produce::OutgoingRecord;
use crate::librdkafka::produce::{Destination, ProducerCallbacks, Sending, to_api_error};
use crate::librdkafka::record_size;
use crate::librdkafka::statistics::{self, Statistics};
use crate::librdkafka::topic::{self, ANY_PARTITION, NativeTopic};
use crate::librdkafka::{self, partitioner::Partitioner};
use crate::props::Properties;

/// Receives delivery reports, on the producer's event thread.
pub trait Completions: Send + Sync + 'static {
    /// Handles a batch of delivery reports: the tag of each record, and its size in bytes or the error.
    fn completed(&self, reports: &mut dyn Iterator<Item = (usize, Result<usize, ApiError>)>);
}

type Context = ProducerCallbacks<()>;
type NativeProducer = BaseProducer<Context, Partitioner>;

impl ProducerContext<Partitioner> for Context {
    type DeliveryOpaque = ();

    fn get_custom_partitioner(&self) -> Option<&Partitioner> {
        Some(&self.own.0.partitioner)
    }

    /// Only called for records that are purged on close. [`Events`] polls all other reports.
    fn delivery(&self, _: &DeliveryResult<'_>, (): ()) {}
}

/// A producer for a single topic.
pub struct BulkProducer {
    // These two must be dropped before `inner`, the producer they belong to.
    _events: Events,
    topic: NativeTopic,
    inner: Arc<NativeProducer>,
    topic_name: String,
    budget: Arc<Budget>,
    latest: Option<Arc<Latest>>,
}

/// Options of a [`BulkProducer`].
#[derive(Clone, Copy, Debug)]
pub struct BulkOptions {
    /// Limit on unacknowledged payload bytes. A single call may exceed it. `buffer.memory` applies as well.
    pub max_unacked_bytes: usize,
    /// Whether to collect statistics for [`BulkProducer::statistics`].
    pub statistics: bool,
}

/// The latest statistics from librdkafka.
#[derive(Default)]
struct Latest {
    statistics: Mutex<Statistics>,
    changed: Condvar,
}

/// Limits the unacknowledged bytes. A blocked sender resumes only when a quarter of the limit is free: threads that
/// wake each other for every record would do little else.
struct Budget {
    used: Mutex<Used>,
    max_bytes: usize,
    freed: Condvar,
}

/// Records sent but not yet completed.
#[derive(Default)]
struct Used {
    bytes: usize,
    records: usize,
}

impl Budget {
    fn new(max_bytes: usize) -> Self {
        Budget {
            used: Mutex::new(Used::default()),
            max_bytes: max_bytes.max(1),
            freed: Condvar::new(),
        }
    }

    fn acquire(&self, records: usize, bytes: usize) {
        let mut used = self.used.lock();
        if used.bytes >= self.max_bytes {
            self.freed
                .wait_while(&mut used, |used| used.bytes > self.max_bytes / 4 * 3);
        }
        used.bytes += bytes;
        used.records += records;
    }

    fn release(&self, records: usize, bytes: usize) {
        let mut used = self.used.lock();
        used.bytes = used.bytes.saturating_sub(bytes);
        used.records = used.records.saturating_sub(records);
        if used.bytes <= self.max_bytes / 4 * 3 {
            self.freed.notify_one();
        }
    }

    /// Waits until every record has completed. librdkafka's own count is too early: it drops a record as soon as its
    /// event is polled, before the event has been handled.
    fn wait_until_empty(&self) {
        let mut used = self.used.lock();
        self.freed.wait_while(&mut used, |used| used.records > 0);
    }
}

/// The thread that polls librdkafka's events.
struct Events {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// How often the event thread checks whether to stop.
const POLL_TIMEOUT_MS: i32 = 100;

impl Events {
    fn start<C: Completions>(
        producer: Arc<NativeProducer>,
        completions: Arc<C>,
        (budget, latest): (Arc<Budget>, Arc<Latest>),
    ) -> std::io::Result<Self> {
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = stop.clone();
        let thread = std::thread::Builder::new().name("deliveries".into()).spawn(move || {
            let queue = NativeQueue::main(&producer);
            while !stopped.load(Ordering::Relaxed) {
                if let Some(event) = queue.poll(POLL_TIMEOUT_MS) {
                    event.handle(&producer, &*completions, (&budget, &latest));
                }
            }
        })?;
        Ok(Events {
            stop,
            thread: Some(thread),
        })
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // Panics only if `completed` did. That panic has already been printed.
            let _ = thread.join();
        }
    }
}

struct NativeQueue(NonNull<rdkafka_sys::rd_kafka_queue_t>);

impl NativeQueue {
    fn main(producer: &NativeProducer) -> Self {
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
    fn handle<C: Completions>(&self, producer: &NativeProducer, completions: &C, (budget, latest): (&Budget, &Latest)) {
        // SAFETY: the event lives as long as `self`.
        match unsafe { rdkafka_sys::rd_kafka_event_type(self.0.as_ptr()) } {
            rdkafka_sys::RD_KAFKA_EVENT_DR => self.deliveries(completions, budget),
            rdkafka_sys::RD_KAFKA_EVENT_ERROR => self.error(producer),
            rdkafka_sys::RD_KAFKA_EVENT_STATS => self.statistics(latest),
            _ => (),
        }
    }

    fn deliveries<C: Completions>(&self, completions: &C, budget: &Budget) {
        let (mut freed, mut records) = (0, 0);
        let mut reports = std::iter::from_fn(|| {
            // SAFETY: the event lives as long as `self`, and its messages as long as the event. The payload is unused.
            let message = unsafe { rdkafka_sys::rd_kafka_event_message_next(self.0.as_ptr()).as_ref()? };
            freed += message.len;
            records += 1;
            let result = match message.err {
                RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR => Ok(message.len),
                e => Err(to_api_error(&KafkaError::MessageProduction(e.into()))),
            };
            Some((message._private.addr(), result))
        });
        completions.completed(&mut reports);
        reports.for_each(drop);
        budget.release(records, freed);
    }

    fn statistics(&self, latest: &Latest) {
        // SAFETY: the event lives as long as `self`, and its text as long as the event.
        let json = unsafe { text(rdkafka_sys::rd_kafka_event_stats(self.0.as_ptr())) };
        // Skip what does not parse: a later librdkafka may change the format.
        if let Some(Ok(now)) = json.map(|json| serde_json::from_str(&json)) {
            latest.statistics.lock().update(&now);
            latest.changed.notify_all();
        }
    }

    fn error(&self, producer: &NativeProducer) {
        // SAFETY: the event lives as long as `self`, and its text as long as the event.
        let (code, reason) = unsafe {
            let code = rdkafka_sys::rd_kafka_event_error(self.0.as_ptr());
            (code, text(rdkafka_sys::rd_kafka_event_error_string(self.0.as_ptr())))
        };
        let reason = reason.unwrap_or_default();
        producer.context().error(KafkaError::Global(code.into()), reason.trim());
    }
}

/// # Safety
/// `text` is null or null-terminated.
unsafe fn text(text: *const std::ffi::c_char) -> Option<String> {
    // SAFETY: guaranteed by the caller.
    (!text.is_null()).then(|| unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned())
}

/// Payloads to send, and how long their memory stays valid.
#[derive(Clone, Copy, Debug)]
pub enum Payloads<'a> {
    /// Valid during the call, which copies them.
    Copied(&'a [&'a [u8]]),
    /// Valid forever, and read in place until acknowledged.
    Static(&'a [&'static [u8]]),
}

impl std::fmt::Debug for BulkProducer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BulkProducer").finish_non_exhaustive()
    }
}

impl BulkProducer {
    /// Creates a producer from Java's producer properties.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, or librdkafka's error for a setting.
    pub fn new<C: Completions>(
        props: &Properties,
        topic: &str,
        options: BulkOptions,
        completions: Arc<C>,
    ) -> Result<Self, ApiError> {
        crate::allocator::keep_freed_memory();
        let mut config = librdkafka::producer(props)?;
        if options.statistics {
            let interval = statistics::INTERVAL_MS.to_string();
            config.rdkafka.set("statistics.interval.ms", interval);
        }
        let context = Context {
            data: config.context()?,
            own: (Sending::new(&mut config), ()),
        };
        let inner = config.create(context, |p: &NativeProducer| p.client())?;
        let inner = Arc::new(inner);
        let topic_name = topic.to_owned();
        let topic = NativeTopic::new(inner.client(), topic)?;
        let (budget, latest) = (
            Arc::new(Budget::new(options.max_unacked_bytes)),
            Arc::new(Latest::default()),
        );
        let events = Events::start(inner.clone(), completions, (budget.clone(), latest.clone()))
            .map_err(|e| ApiError::kafka(format!("Cannot start the thread for delivery reports: {e}")))?;
        Ok(Self {
            _events: events,
            topic,
            inner,
            topic_name,
            budget,
            latest: options.statistics.then_some(latest),
        })
    }

    /// Keeps batches within the limit of a topic. To be called before the first record.
    pub fn fit_batches(&self, destination: Destination) {
        self.sending().fit_batches(self.inner.client(), destination);
    }

    /// Queues records, blocking while the buffer is full. Without a `partition`, the partitioner chooses. Calls
    /// `rejected` for each record that is too large or that librdkafka refuses. Those never complete.
    pub fn send(&self, partition: Option<i32>, payloads: Payloads<'_>, tag: usize, mut rejected: impl FnMut(ApiError)) {
        let message = |payload: &[u8]| topic::message(None, Some(payload), tag);
        let (mut messages, copy_flag): (Vec<_>, _) = match payloads {
            Payloads::Copied(payloads) => (
                payloads.iter().map(|p| message(p)).collect(),
                rdkafka_sys::RD_KAFKA_MSG_F_COPY,
            ),
            Payloads::Static(payloads) => (payloads.iter().map(|p| message(p)).collect(), 0),
        };
        let sending = self.sending();
        messages.retain(|m| {
            let error = sending.limits.error(record_size::of_value(m.len));
            error.map(&mut rejected).is_none()
        });
        let bytes = |messages: &[rdkafka_sys::rd_kafka_message_t]| messages.iter().map(|m| m.len).sum();
        self.budget.acquire(messages.len(), bytes(&messages));
        if let Some(partition) = partition {
            return self.produce(partition, &mut messages, copy_flag, &mut rejected);
        }
        // librdkafka tells which partitions have a leader only while it asks the partitioner, and that is too slow
        // for every record. So the others follow the first one.
        let (partitioner, client, topic) = (&sending.partitioner, self.inner.client(), &self.topic_name);
        let Some((first, rest)) = messages.split_at_mut_checked(1) else {
            return;
        };
        partitioner.announce(client, topic, 1, bytes(first));
        self.produce(ANY_PARTITION, first, copy_flag, &mut rejected);
        if !rest.is_empty() {
            let partition = partitioner.place(client, topic, rest.len(), bytes(rest));
            self.produce(partition, rest, copy_flag, &mut rejected);
        }
    }

    /// Like [`BulkProducer::send`], for pairs of key and value, which are copied. Keys choose the partitions.
    #[doc(hidden)]
    pub fn send_keyed(&self, records: &[(&[u8], &[u8])], tag: usize, mut rejected: impl FnMut(ApiError)) {
        let sending = self.sending();
        let mut messages = Vec::with_capacity(records.len());
        for &(key, value) in records {
            let record = OutgoingRecord {
                key: Some(key),
                value: Some(value),
                ..OutgoingRecord::default()
            };
            match sending.limits.error(record_size::upper_bound(&record)) {
                Some(error) => rejected(error),
                None => messages.push(topic::message(record.key, record.value, tag)),
            }
        }
        let bytes = messages.iter().map(|message| message.len).sum();
        self.budget.acquire(messages.len(), bytes);
        let (count, bytes) = match sending.partitioner.chooses(Some(&[])) {
            true => (messages.len(), bytes),
            false => (0, 0),
        };
        sending
            .partitioner
            .announce(self.inner.client(), &self.topic_name, count, bytes);
        self.produce(
            ANY_PARTITION,
            &mut messages,
            rdkafka_sys::RD_KAFKA_MSG_F_COPY,
            &mut rejected,
        );
    }

    fn sending(&self) -> &Sending {
        &self.inner.context().own.0
    }

    /// Queues the messages of [`BulkProducer::send`] in one call.
    fn produce(
        &self,
        partition: i32,
        messages: &mut [rdkafka_sys::rd_kafka_message_t],
        copy_flag: i32,
        rejected: &mut dyn FnMut(ApiError),
    ) {
        let mut flags = rdkafka_sys::RD_KAFKA_MSG_F_BLOCK | copy_flag;
        if partition != ANY_PARTITION {
            // Set the partition in each message. If only the call had it, librdkafka would hold the topic lock while it
            // waits for buffer space, and deadlock with its threads, which need that lock to free the space.
            flags |= rdkafka_sys::RD_KAFKA_MSG_F_PARTITION;
            messages.iter_mut().for_each(|message| message.partition = partition);
        }
        // SAFETY: the payloads outlive the call, which copies them (F_COPY), or are `'static`.
        if !unsafe { self.topic.produce(partition, flags, messages) } {
            for message in messages {
                if message.err != RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR {
                    self.budget.release(1, message.len);
                    rejected(to_api_error(&KafkaError::MessageProduction(message.err.into())));
                }
            }
        }
    }

    /// A handle to the records that are not acknowledged yet.
    pub fn backlog(&self) -> Backlog {
        Backlog::of(&self.inner)
    }

    /// Waits until every record has completed.
    pub fn flush(&self) {
        const STEP_MS: i32 = 1000;
        while self.inner.in_flight_count() > 0 {
            // SAFETY: the client is alive. An error only means that this step timed out. The event thread polls.
            unsafe { rdkafka_sys::rd_kafka_flush(self.inner.client().native_ptr(), STEP_MS) };
        }
        self.budget.wait_until_empty();
    }

    /// Waits for librdkafka's next statistics and returns the totals, which then cover everything completed before the
    /// call. Empty unless [`BulkOptions::statistics`] is set.
    pub fn statistics(&self) -> Statistics {
        /// Longer than librdkafka ever delays its statistics.
        const TIMEOUT: Duration = Duration::from_secs(2);
        let Some(latest) = &self.latest else {
            return Statistics::default();
        };
        let mut statistics = latest.statistics.lock();
        let before = statistics.reports;
        let unchanged = |statistics: &mut Statistics| statistics.reports == before;
        latest.changed.wait_while_for(&mut statistics, unchanged, TIMEOUT);
        statistics.clone()
    }

    /// # Errors
    /// The coordinator refuses the transactional id, or has fenced this producer.
    pub fn init_transactions(&self) -> Result<(), ApiError> {
        self.inner
            .init_transactions(self.sending().transaction_timeout())
            .map_err(|e| to_api_error(&e))
    }

    /// # Errors
    /// A transaction is already open, or the producer is fenced.
    pub fn begin_transaction(&self) -> Result<(), ApiError> {
        self.inner.begin_transaction().map_err(|e| to_api_error(&e))
    }

    /// # Errors
    /// The transaction did not commit.
    pub fn commit_transaction(&self) -> Result<(), ApiError> {
        // Flush first: rdkafka's commit would swallow the delivery reports of records still in flight.
        self.flush();
        self.inner
            .commit_transaction(self.sending().transaction_timeout())
            .map_err(|e| to_api_error(&e))
    }
}
