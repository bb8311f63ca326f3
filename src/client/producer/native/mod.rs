//! A producer for load tests. It batches and pipelines as Java's `KafkaProducer` does, so that a test predicts the
//! performance of a Java application.
//!
//! As in Java, the application's thread appends records to the `accumulator`, and a `sender` thread drains it. The
//! sender passes the batches to a [`Producer`], which handles sequence numbers, retries and transactions. `settings`
//! reads Java's producer properties.

mod accumulator;
mod sender;
mod settings;

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::future::join_all;
use kt_formats::record::{Compression, RecordBatchBuilder};
use kt_java::lang::now_ms;
use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::sync::{Notify, mpsc, oneshot};

use self::accumulator::Accumulator;
use self::sender::{Command, Sender, count_records};
use self::settings::Settings;
use super::backlog::Backlog;
use super::burst::{Burst, BurstProducer, Label, Record, Reports, Run};
use super::settings::Pacing;
use super::statistics::{Obstacles, Statistics};
use super::topic_wait::await_topic;
use super::{Identity, Options, Producer, record, record_size};
use crate::admin::Admin;
use crate::diagnostics::dependencies;
use crate::error::ApiError;
use crate::net::metadata::Topic;
use crate::net::thread::RuntimeThread;
use crate::props::Properties;
use crate::{ConnectConfig, allocator, config_def};

/// What a record takes in a batch besides its key, value and headers: its length, attributes, time and offset.
const TYPICAL_RECORD_OVERHEAD: usize = 6;
/// How long the producer waits for its initial connection to a leader. After that, the first batch for the leader
/// connects.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// What the application's thread and the sender share.
struct Shared {
    settings: Arc<Settings>,
    accumulator: Mutex<Accumulator>,
    /// Wakes the application when records have got their outcomes.
    records_finished: Condvar,
    /// Wakes the sender.
    has_work: Notify,
    obstacles: Mutex<Obstacles>,
    reports: Arc<dyn Reports>,
}

impl Shared {
    /// Encodes and compresses a batch. The caller must not hold the accumulator's lock.
    fn build(&self, builder: RecordBatchBuilder) -> Bytes {
        let uncompressed_bytes = builder.estimated_size();
        let bytes = builder.build_without_checksum();

        if self.is_compressing() {
            self.accumulator
                .lock()
                .note_compression(uncompressed_bytes, bytes.len());
        }
        bytes
    }

    fn is_compressing(&self) -> bool {
        self.settings.batch_options.compression != Compression::None
    }

    /// Frees the buffer space of finished records. Report them first, because this call can end a flush.
    fn release(&self, records: usize, reserved_bytes: usize) {
        let mut accumulator = self.accumulator.lock();
        accumulator.pending_records -= records;
        accumulator.reserved_bytes -= reserved_bytes;

        self.records_finished.notify_one();
    }
}

pub struct NativeProducer {
    shared: Arc<Shared>,
    commands: mpsc::UnboundedSender<Command>,
    _sender_thread: RuntimeThread,
}

impl std::fmt::Debug for NativeProducer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NativeProducer").finish_non_exhaustive()
    }
}

impl NativeProducer {
    /// Waits for the topic, gets a producer id, and connects to the leaders. `props` have been validated as a
    /// producer's.
    ///
    /// # Errors
    /// The topic does not appear within `max.block.ms`, access is denied, or the cluster gives no producer id.
    #[kt_formats::boxed]
    pub async fn connect(props: &Properties, topic: &str, reports: Arc<dyn Reports>) -> Result<Self, ApiError> {
        allocator::keep_freed_memory();

        let mut props = config_def::effective(props)?;
        let settings = Arc::new(Settings::new(&props));

        // The `Producer` reads these properties itself, and its defaults are not Java's.
        props.set("enable.idempotence", settings.is_idempotent.to_string());
        props.set("max.request.size", settings.limits.max_request_size().to_string());
        props.set("metadata.max.age.ms", settings.metadata_max_age.as_millis().to_string());
        props.set_default("transaction.timeout.ms", "60000");
        dependencies::add_writes(&props, topic);

        let admin = Admin::connect(&ConnectConfig::of_client(&props)).await?;
        await_topic(&admin.with_timeout(settings.max_block), topic).await?;

        let name = Arc::from(topic);
        let producer = start_producer(admin, &settings).await?;
        let destination = producer.destination(&name, None).await.map_err(|e| e.to_java_error())?;
        connect_to_leaders(&producer.admin, &destination.topic).await;

        let shared = Arc::new(Shared {
            accumulator: Mutex::new(Accumulator::new(settings.clone(), destination.topic)),
            settings,
            records_finished: Condvar::new(),
            has_work: Notify::new(),
            obstacles: Mutex::default(),
            reports,
        });

        let (commands, received) = mpsc::unbounded_channel();
        let thread = RuntimeThread::start("sender")?;
        thread
            .handle
            .spawn(Sender::new(producer, shared.clone(), name).run(received));

        Ok(Self {
            shared,
            commands,
            _sender_thread: thread,
        })
    }

    /// Chooses a record's partition, and makes sure that its open batch has room for the record. `size` is Java's upper
    /// bound for a batch of only this record. Sets `wake_sender` if it closes or adds a batch.
    #[inline]
    fn reserve_space(
        &self,
        accumulator: &mut MutexGuard<'_, Accumulator>,
        record: &Record<'_>,
        size: usize,
        wake_sender: &mut bool,
    ) -> Result<usize, ApiError> {
        // The bound includes a batch header and the largest possible overhead of a record. In an open batch, the record
        // needs only the typical overhead.
        let record_bytes = size - record_size::OVERHEAD + TYPICAL_RECORD_OVERHEAD;

        loop {
            let partition = accumulator.choose_partition(record);
            if accumulator.fits(partition, record_bytes) {
                return Ok(partition);
            }
            *wake_sender = true;

            // If the partition has no open batch, start one.
            let Some(full) = accumulator.begin_closing(partition) else {
                let reserved_bytes = size.max(self.shared.settings.batch_bytes);
                self.wait_for_memory(accumulator, reserved_bytes)?;
                accumulator.add_batch(partition, reserved_bytes);
                return Ok(partition);
            };

            // The open batch is full. Closing it may switch the sticky partition, so the loop then chooses again.
            let bytes = if self.shared.is_compressing() {
                // Compression is slow, so the sender may use the accumulator meanwhile.
                MutexGuard::unlocked(accumulator, || self.shared.build(full))
            } else {
                full.build_without_checksum()
            };
            accumulator.finish_closing(partition, bytes);
        }
    }

    /// Blocks for up to `max.block.ms` until `buffer.memory` has room for `bytes`.
    fn wait_for_memory(&self, accumulator: &mut MutexGuard<'_, Accumulator>, bytes: usize) -> Result<(), ApiError> {
        let settings = &self.shared.settings;
        let is_full =
            |accumulator: &mut Accumulator| accumulator.reserved_bytes + bytes > settings.limits.buffer_memory();
        if !is_full(accumulator) {
            return Ok(());
        }

        let since = Instant::now();
        accumulator.skips_linger = true;
        self.shared.has_work.notify_one();
        self.shared
            .records_finished
            .wait_while_for(accumulator, is_full, settings.max_block);
        accumulator.skips_linger = false;
        self.shared.obstacles.lock().buffer_wait += since.elapsed();

        if is_full(accumulator) {
            return Err(record::buffer_exhausted(bytes, settings.max_block));
        }
        Ok(())
    }

    /// Sends a command to the sender thread, and blocks until it replies. Returns `None` if the thread has ended.
    fn send_command<T>(&self, command: fn(oneshot::Sender<T>) -> Command) -> Option<T> {
        let (reply, replied) = oneshot::channel();
        self.commands.send(command(reply)).ok()?;

        replied.blocking_recv().ok()
    }
}

impl BurstProducer for NativeProducer {
    fn send_burst(&self, burst: &Burst<'_>) {
        let limits = self.shared.settings.limits;
        let timestamp_ms = now_ms();
        let mut wake_sender = false;
        let mut accumulator = self.shared.accumulator.lock();

        for record in burst.records() {
            let size = record_size::of_parts(record.key, record.value, record.headers);
            let placed = match limits.error(size) {
                Some(too_large) => Err(too_large),
                None => self.reserve_space(&mut accumulator, &record, size, &mut wake_sender),
            };

            match placed {
                Ok(partition) => accumulator.append(partition, &record, burst.tag, timestamp_ms),
                Err(e) => {
                    let label = Label::of(burst.tag, &record);
                    self.shared.reports.failed(&[Run { label, records: 1 }], &e);
                }
            }
        }
        drop(accumulator);

        // Records that only join an open batch change nothing for the sender.
        if wake_sender {
            self.shared.has_work.notify_one();
        }
    }

    fn flush(&self) {
        let mut accumulator = self.shared.accumulator.lock();
        accumulator.skips_linger = true;
        self.shared.has_work.notify_one();

        let is_pending = |accumulator: &mut Accumulator| accumulator.pending_records > 0;
        self.shared.records_finished.wait_while(&mut accumulator, is_pending);
        accumulator.skips_linger = false;
    }

    /// Does nothing, because the first batch begins the transaction.
    fn begin_transaction(&self) -> Result<(), ApiError> {
        Ok(())
    }

    fn commit_transaction(&self) -> Result<(), ApiError> {
        self.flush();

        let committed = self.send_command(Command::Commit);
        committed.unwrap_or_else(|| Err(ApiError::kafka("The producer's thread has stopped.")))
    }

    fn withdraw_unsent(&self) {
        let batches = self.shared.accumulator.lock().take_if(|_| true);

        for batch in batches {
            self.shared.reports.withdrawn(&batch.runs);
            self.shared.release(count_records(&batch.runs), batch.reserved_bytes);
        }
    }

    fn obstacles(&self) -> Obstacles {
        *self.shared.obstacles.lock()
    }

    fn statistics(&self) -> Statistics {
        self.send_command(Command::Statistics).unwrap_or_default()
    }

    fn backlog(&self) -> Backlog {
        let shared = Arc::downgrade(&self.shared);
        let commands = self.commands.clone();

        Backlog::new(
            move || {
                shared
                    .upgrade()
                    .map_or(0, |shared| shared.accumulator.lock().pending_records)
            },
            // A sender that has ended has no records.
            move || drop(commands.send(Command::Discard)),
        )
    }
}

#[expect(clippy::disallowed_methods, reason = "it is a part of the producer")]
async fn start_producer(admin: Admin, settings: &Settings) -> Result<Producer, ApiError> {
    let identity = settings.transactional_id.clone();
    let options = Options {
        identity: identity.map_or(Identity::Own, Identity::Transactional),
        timeout: Some(settings.delivery_timeout),
        ..Options::default()
    };

    let mut producer = Producer::start(admin, options).await.map_err(|e| e.to_java_error())?;
    producer.settings.acks = settings.acks;
    producer.settings.max_retries = settings.max_retries;
    producer.settings.max_in_flight = settings.max_in_flight;
    producer.settings.pacing = Pacing::ByRequests;
    Ok(producer)
}

/// Connects to all leaders in advance, so that the handshakes do not count in the latency of the first records.
async fn connect_to_leaders(admin: &Admin, topic: &Topic) {
    let mut leaders: Vec<_> = topic.leaders.iter().flatten().map(|leader| leader.broker).collect();
    leaders.sort_unstable();
    leaders.dedup();

    let admin = admin.once().with_timeout(CONNECT_TIMEOUT);
    join_all(leaders.into_iter().map(|leader| admin.ping(leader))).await;
}
