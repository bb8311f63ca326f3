//! A test of several producers, with keys, or for a time.
//!
//! Latencies are measured in microseconds here. With a rate limit, each record is due at a fixed time, whether the
//! cluster keeps up or not. `--latency-from intended` measures from that time, so a stall shows in all records that
//! it delayed, not only in those in flight (no coordinated omission).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use kt_client::acked::AckedProducer;
use kt_client::bulk::{BulkProducer, Completions};
use kt_client::produce::{Destination, OutgoingRecord};
use kt_client::{ApiError, record_size};
use kt_formats::boxed;
use parking_lot::Mutex;
use rand::rngs::SmallRng;

use super::keys::Keys;
use super::payloads::{PayloadBatch, Payloads};
use super::producer::{CallSize, Plan, acknowledged, bulk_options, not_constructed};
use super::recorder::Recorder;
use super::records::{Records, Seeded};
use super::summary::Summary;
use crate::{Error, Host, Result, Stop};

#[derive(Debug)]
pub struct Load {
    pub clients: u64,
    pub duration: Option<Duration>,
    /// Records with keys are never in transactions.
    pub keys: Keys,
    /// Each further client has the next seed.
    pub seeded: Option<Seeded>,
    /// Whether latencies count from when a record was due.
    pub intended: bool,
}

#[derive(Debug)]
pub struct Measured {
    pub summary: Summary,
    pub first_error: Option<ApiError>,
}

/// State shared by all producers.
struct Shared {
    host: &'static dyn Host,
    destination: Destination,
    recorder: Mutex<Recorder>,
    failed: AtomicU64,
    first_error: Mutex<Option<ApiError>>,
    /// Warm-up records that are still outstanding.
    warmup: AtomicU64,
    started: Instant,
    stop: AtomicBool,
}

/// Bits of a tag that hold the record's size. The others hold the microseconds since the start.
const SIZE_BITS: u32 = 20;

impl Shared {
    fn micros(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    fn count_failure(&self, e: ApiError) {
        self.failed.fetch_add(1, Ordering::Relaxed);
        self.first_error.lock().get_or_insert(e);
    }

    /// Whether the record is part of the warm-up. The last warm-up record restarts the measurement.
    fn consume_warmup(&self, recorder: &mut Recorder) -> bool {
        let left = self.warmup.load(Ordering::Relaxed);
        if left == 0 {
            return false;
        }
        // The caller holds the recorder's lock, so no other thread changes the counter.
        self.warmup.store(left - 1, Ordering::Relaxed);
        if left == 1 {
            *recorder = Recorder::with_latencies("producer");
        }
        true
    }
}

impl Completions for Shared {
    fn completed(&self, reports: &mut dyn Iterator<Item = (usize, Result<usize, ApiError>)>) {
        let now = self.micros();
        let mut recorder = self.recorder.lock();
        for (tag, result) in reports {
            match result {
                Ok(_) if self.consume_warmup(&mut recorder) => {}
                Ok(bytes) => recorder.add_latency(now.saturating_sub(tag as u64), bytes as u64),
                Err(e) => self.count_failure(e),
            }
        }
    }
}

/// # Errors
/// A producer cannot be created, or the coordinator rejects its transactions.
#[boxed]
pub async fn run(
    plan: Plan,
    load: Load,
    destination: Destination,
    stop: Stop,
    host: &'static dyn Host,
) -> Result<Measured> {
    let shared = Arc::new(Shared {
        host,
        destination,
        recorder: Mutex::new(Recorder::with_latencies("producer")),
        failed: AtomicU64::new(0),
        first_error: Mutex::new(None),
        warmup: AtomicU64::new(plan.warmup),
        started: Instant::now(),
        stop: AtomicBool::new(false),
    });
    let (plan, load) = (Arc::new(plan), Arc::new(load));
    let start = |index| {
        let one = Client {
            plan: plan.clone(),
            load: load.clone(),
            shared: shared.clone(),
            index,
        };
        tokio::task::spawn_blocking(move || one.run())
    };
    let mut all = futures_util::future::join_all((0..load.clients).map(start));
    let counted = shared.clone();
    host.report_progress(Box::new(move || acknowledged(counted.recorder.lock().records())));
    let ended = tokio::select! {
        ended = &mut all => ended,
        () = stop => {
            shared.stop.store(true, Ordering::Relaxed);
            all.await
        }
    };
    for end in ended {
        end.map_err(|e| Error::failed(e.to_string()))??;
    }
    let recorder = std::mem::replace(&mut *shared.recorder.lock(), Recorder::new("producer"));
    let mut summary = recorder.finish(load.clients, shared.failed.load(Ordering::Relaxed));
    summary.latency_from = Some(if load.intended { "intended" } else { "send" }.to_owned());
    let first_error = shared.first_error.lock().take();
    Ok(Measured { summary, first_error })
}

/// One producer, which runs on a separate thread.
struct Client {
    plan: Arc<Plan>,
    load: Arc<Load>,
    shared: Arc<Shared>,
    index: u64,
}

/// How long after its due time a record may be sent, so that several can go in one call.
const MAX_DELAY: Duration = Duration::from_micros(100);
/// The longest sleep, so that a stop is noticed soon.
const MAX_SLEEP: Duration = Duration::from_millis(100);

impl Client {
    fn run(self) -> Result {
        let mut props = self.plan.props.clone();
        if self.load.clients > 1 {
            for key in ["client.id", "transactional.id"] {
                if let Some(id) = props.get(key).map(str::to_owned) {
                    props.set(key, format!("{id}-{}", self.index + 1));
                }
            }
        }
        match &self.load.keys {
            Keys::None => self.run_bulk(&props),
            keys => self.run_keyed(&props, keys),
        }
    }

    fn seeded(&self) -> Option<Seeded> {
        let first = self.load.seeded?;
        Some(Seeded {
            seed: first.seed.wrapping_add_unsigned(self.index),
            ..first
        })
    }

    /// The number of records that this client sends.
    fn record_count(&self) -> u64 {
        let (all, clients) = (self.plan.records, self.load.clients);
        all / clients + u64::from(self.index < all % clients)
    }

    /// Returns when the next records are due and how many of them, or how long to wait. Times are in microseconds since
    /// the start of the test. `begun` is when this client started.
    fn due(&self, begun: u64, sent: u64) -> Result<(u64, u64), Duration> {
        #[allow(clippy::cast_precision_loss)] // far below 2^52
        let rate = self.plan.throughput / self.load.clients as f64;
        let now = self.shared.micros();
        if rate < 0.0 {
            return Ok((now, u64::MAX));
        }
        if rate == 0.0 && sent > 0 {
            return Err(MAX_SLEEP);
        }
        #[allow(
            clippy::cast_precision_loss,
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss
        )] // far below 2^52
        let (due, together) = (
            begun
                + if sent == 0 {
                    0
                } else {
                    (sent as f64 / rate * 1e6) as u64
                },
            ((rate * MAX_DELAY.as_secs_f64()) as u64).max(1),
        );
        if due > now {
            return Err(Duration::from_micros(due - now).min(MAX_SLEEP));
        }
        #[allow(
            clippy::cast_precision_loss,
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss
        )]
        let late = ((now - due) as f64 / 1e6 * rate) as u64 + 1;
        Ok((if self.load.intended { due } else { now }, late.min(together)))
    }

    fn should_continue(&self, sent: u64) -> bool {
        let in_time = self.load.duration.is_none_or(|d| self.shared.started.elapsed() < d);
        sent < self.record_count() && in_time && !self.shared.stop.load(Ordering::Relaxed)
    }

    fn run_bulk(&self, props: &kt_client::props::Properties) -> Result {
        let plan = &*self.plan;
        let producer =
            BulkProducer::new(props, &plan.topic, bulk_options(props), self.shared.clone()).map_err(not_constructed)?;
        producer.fit_batches(self.shared.destination);
        self.shared.host.watch_backlog(producer.backlog());
        if plan.transaction_ms.is_some() {
            producer.init_transactions()?;
        }
        let mut records = Records::new(&plan.payload, self.seeded());
        let mut call_size = CallSize::unlimited();
        let begun_at = self.shared.micros();
        let mut transaction: Option<Instant> = None;
        let mut sent = 0;
        while self.should_continue(sent) {
            let (due, most) = match self.due(begun_at, sent) {
                Ok(due) => due,
                Err(wait) => {
                    std::thread::sleep(wait);
                    continue;
                }
            };
            let begun = Instant::now();
            if plan.transaction_ms.is_some() && transaction.is_none() {
                producer.begin_transaction()?;
                transaction = Some(begun);
            }
            let count = call_size.count().min(most).min(self.record_count() - sent);
            let tag = usize::try_from(due).unwrap_or(usize::MAX);
            let failed = |e| self.shared.count_failure(e);
            records.send(&producer, sent, count, tag, failed);
            sent += count;
            let is_over = |since: Instant| {
                plan.transaction_ms
                    .is_some_and(|ms| since.elapsed().as_millis() >= u128::from(ms.unsigned_abs()))
            };
            if transaction.is_some_and(is_over) {
                producer.commit_transaction()?;
                transaction = None;
            }
            call_size.adjust(begun.elapsed());
        }
        if transaction.is_some() {
            producer.commit_transaction()?;
        }
        producer.flush();
        Ok(())
    }

    /// Sends records one by one, as each key chooses its partition.
    fn run_keyed(&self, props: &kt_client::props::Properties, keys: &Keys) -> Result {
        let plan = &*self.plan;

        let (producer, mut reports) = AckedProducer::new(props).map_err(not_constructed)?;
        producer.fit_batches(self.shared.destination);
        self.shared.host.watch_backlog(producer.backlog());
        let shared = self.shared.clone();
        let counting = std::thread::spawn(move || {
            while let Some(report) = reports.blocking_recv() {
                let (micros, bytes) = (report.tag >> SIZE_BITS, report.tag & ((1 << SIZE_BITS) - 1));
                let result = report.result.map(|_| bytes);
                shared.completed(&mut std::iter::once((micros, result)));
            }
        });
        let seed = self.seeded().map(|seeded| seeded.seed.cast_unsigned());
        let mut payloads = Payloads::new(&plan.payload, seed.unwrap_or(0));
        let mut random: SmallRng = seed.map_or_else(rand::make_rng, rand::SeedableRng::seed_from_u64);
        let begun_at = self.shared.micros();
        let mut sent = 0;
        while self.should_continue(sent) {
            let (due, most) = match self.due(begun_at, sent) {
                Ok(due) => due,
                Err(wait) => {
                    std::thread::sleep(wait);
                    continue;
                }
            };
            let count = most.min(64).min(self.record_count() - sent);
            let made = payloads.next(sent, count);
            let all: &[&[u8]] = match &made {
                PayloadBatch::Static(all) => all,
                PayloadBatch::Borrowed(all) => all,
            };
            for payload in all {
                let key = keys.next(&mut random).to_string();
                let record = OutgoingRecord {
                    topic: &plan.topic,
                    key: Some(key.as_bytes()),
                    value: Some(payload),
                    ..OutgoingRecord::default()
                };
                if let Some(e) =
                    record_size::size_error(record_size::upper_bound(&record), record_size::max_request_size(props))
                {
                    self.shared.count_failure(e);
                    continue;
                }
                let size = (payload.len() + key.len()).min((1 << SIZE_BITS) - 1);
                let micros = usize::try_from(due).unwrap_or(0);
                producer.send(record, micros << SIZE_BITS | size);
            }
            sent += count;
        }
        producer.flush();
        // This ends the reports, and with them the thread.
        drop(producer);
        // If the thread panicked, it has printed that already.
        let _ = counting.join();
        Ok(())
    }
}
