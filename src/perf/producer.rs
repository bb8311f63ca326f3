//! Kafka's test of one producer, with its lines and its latencies in milliseconds.

use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use kt_client::bulk::{BulkOptions, BulkProducer, Completions};
use kt_client::librdkafka::statistics::Statistics;
use kt_client::produce::Destination;
use kt_client::props::Properties;
use kt_client::samples::Samples;
use kt_client::{ApiError, record_size};
use kt_formats::boxed;
use kt_java::lang::now_ms;
use parking_lot::Mutex;

use super::metrics::{self, Metrics, Sent};
use super::payloads::Payload;
use super::recorder::float;
use super::records::{Records, Seeded};
use super::stats::Stats;
use crate::{Error, Host, Result, Stop};

/// A test to run.
#[derive(Debug)]
pub struct Plan {
    pub topic: String,
    pub records: u64,
    /// Records per second. Negative for no limit.
    pub throughput: f64,
    pub warmup: u64,
    pub reporting_interval_ms: i64,
    pub payload: Payload,
    pub props: Properties,
    /// How long a transaction lasts, if records are sent in transactions.
    pub transaction_ms: Option<i64>,
    pub print_metrics: bool,
}

/// Runs the test, and prints its lines. Returns how many records have failed.
///
/// # Errors
/// The producer cannot be created, or the coordinator rejects its transactions.
#[boxed(?Send)]
pub async fn run(plan: &Plan, seeded: Option<Seeded>, out: &mut dyn Write, stop: Stop, host: &dyn Host) -> Result<u64> {
    let outcome = Arc::new(Outcome::new(plan));
    let options = BulkOptions {
        statistics: plan.print_metrics,
        ..bulk_options(&plan.props)
    };
    let created = Instant::now();
    let producer = BulkProducer::new(&plan.props, &plan.topic, options, outcome.clone()).map_err(not_constructed)?;
    let counted = outcome.clone();
    host.report_progress(Box::new(move || acknowledged(counted.stats.lock().0.records())));
    host.watch_backlog(producer.backlog());
    if plan.transaction_ms.is_some() {
        producer.init_transactions()?;
    }
    *outcome.stats.lock() = Outcome::stats(plan);
    if plan.warmup > 0 {
        let text = "records. Steady state results will print after the complete test summary.";
        writeln!(out, "Warmup first {} {text}", plan.warmup)?;
    }
    match Destination::find(&plan.props, &plan.topic).await {
        Err(e) => {
            outcome.failed.fetch_add(plan.records, Ordering::Relaxed);
            out.flush()?;
            host.tell(&e.to_string());
        }
        Ok(destination) => {
            producer.fit_batches(destination);
            send_all(out, plan, seeded, &producer, &outcome, stop).await?;
        }
    }
    producer.flush();
    let statistics = plan.print_metrics.then(|| (producer.statistics(), created.elapsed()));
    report(out, host, plan, &outcome, statistics)
}

pub(super) fn not_constructed(cause: ApiError) -> Error {
    Error::Construction {
        client: "producer",
        cause,
    }
}

/// The progress of a producer, for [`Host::report_progress`].
pub(super) fn acknowledged(records: u64) -> String {
    format!("the cluster has acknowledged {records} records")
}

/// Returns options that limit the bytes in flight: more would only wait in the queue and drop out of the CPU caches.
/// There is room for several batches for many partitions, so that full batches are ready whatever `linger.ms` is.
pub(super) fn bulk_options(props: &Properties) -> BulkOptions {
    const MIN_BYTES: usize = 8 << 20;
    const BATCHES: usize = 32;
    BulkOptions {
        max_unacked_bytes: BATCHES.saturating_mul(batch_size(props)).max(MIN_BYTES),
        statistics: false,
    }
}

fn batch_size(props: &Properties) -> usize {
    const DEFAULT: usize = 16_384;
    props
        .get("batch.size")
        .and_then(|v| v.trim().parse().ok())
        .unwrap_or(DEFAULT)
}

/// The results of sending, recorded by the producer's thread.
struct Outcome {
    stats: Mutex<(Stats, Option<Stats>)>,
    warmup: u64,
    failed: AtomicU64,
    /// The first errors, to be printed. The rest are only counted.
    errors: Mutex<Vec<ApiError>>,
    /// Record sizes as Java's producer calculates them, if metrics are to be printed.
    record_bytes: Option<Mutex<Samples>>,
}

const MAX_ERRORS_PRINTED: usize = 10;

impl Outcome {
    /// Creates statistics that start now.
    fn stats(plan: &Plan) -> (Stats, Option<Stats>) {
        let now = now_ms();
        let steady = (plan.warmup > 0).then(|| Stats::new(plan.records - plan.warmup, now, true));
        (Stats::new(plan.records, now, false), steady)
    }

    fn new(plan: &Plan) -> Self {
        Self {
            stats: Mutex::new(Self::stats(plan)),
            warmup: plan.warmup,
            failed: AtomicU64::new(0),
            errors: Mutex::new(Vec::new()),
            record_bytes: plan.print_metrics.then(Mutex::default),
        }
    }

    fn count_failure(&self, e: ApiError) {
        self.failed.fetch_add(1, Ordering::Relaxed);
        let mut errors = self.errors.lock();
        if errors.len() < MAX_ERRORS_PRINTED {
            errors.push(e);
        }
    }
}

impl Completions for Outcome {
    fn completed(&self, reports: &mut dyn Iterator<Item = (usize, Result<usize, ApiError>)>) {
        let now = now_ms();
        let mut stats = self.stats.lock();
        let (all, steady) = &mut *stats;
        let mut record_bytes = self.record_bytes.as_ref().map(Mutex::lock);
        for (sent_at, result) in reports {
            let bytes = match result {
                Ok(bytes) => bytes,
                Err(e) => {
                    self.count_failure(e);
                    continue;
                }
            };
            if let Some(samples) = &mut record_bytes {
                samples.add(float(record_size::of_value(bytes) as u64));
            }
            let bytes = bytes as u64;
            let sent_ms = i64::try_from(sent_at).unwrap_or(now);
            let latency = u32::try_from(now - sent_ms).unwrap_or(0);
            if all.records() == self.warmup && self.warmup > 0 {
                // The steady state begins with the first record after the warm-up.
                *steady = steady.take().map(|_| Stats::new(1_000_000, now, true));
            }
            if let Some(s) = steady.as_mut().filter(|_| all.records() >= self.warmup) {
                s.record(latency, bytes);
            }
            all.record(latency, bytes);
        }
    }
}

async fn send_all(
    out: &mut dyn Write,
    plan: &Plan,
    seeded: Option<Seeded>,
    producer: &BulkProducer,
    outcome: &Outcome,
    mut stop: Stop,
) -> Result {
    let mut records = Records::new(&plan.payload, seeded);
    let start = now_ms();
    let mut transaction: Option<i64> = None;
    let mut sent = 0;
    let mut call_size = CallSize::new(plan);

    while sent < plan.records && (&mut stop).now_or_never().is_none() {
        let count = call_size.count.min(plan.records - sent);
        let begun = Instant::now();
        let now = now_ms();
        if plan.transaction_ms.is_some() && transaction.is_none() {
            producer.begin_transaction()?;
            transaction = Some(now);
        }
        let tag = usize::try_from(now).unwrap_or(0);
        let failed = |e| outcome.count_failure(e);
        records.send(producer, sent, count, tag, failed);
        sent += count;
        if let (Some(limit), Some(since)) = (plan.transaction_ms, transaction)
            && limit <= now - since
        {
            producer.commit_transaction()?;
            transaction = None;
        }
        print_progress(out, plan, outcome, now)?;
        tokio::select! {
            biased;
            () = throttle(plan.throughput, sent - 1, start) => {}
            () = &mut stop => break,
        }
        call_size.adjust(begun.elapsed());
    }
    if transaction.is_some() {
        producer.commit_transaction()?;
    }
    Ok(())
}

/// How many records to pass to the producer in one call. They share one timestamp, so the call must be short.
pub(super) struct CallSize {
    count: u64,
    most: u64,
}

/// Latencies are reported in milliseconds, so half a millisecond per call is precise enough.
const MAX_CALL_TIME: Duration = Duration::from_micros(500);
const MAX_RECORDS_PER_CALL: u64 = 512;

impl CallSize {
    fn new(plan: &Plan) -> Self {
        // With a rate limit, each record has its own time.
        let most = if plan.throughput < 0.0 { MAX_RECORDS_PER_CALL } else { 1 };
        CallSize { count: 1, most }
    }

    /// Without a rate limit: as many records per call as the time allows.
    pub(super) fn unlimited() -> Self {
        CallSize {
            count: 1,
            most: MAX_RECORDS_PER_CALL,
        }
    }

    pub(super) fn count(&self) -> u64 {
        self.count
    }

    pub(super) fn adjust(&mut self, took: Duration) {
        self.count = if took <= MAX_CALL_TIME {
            (self.count * 2).min(self.most)
        } else {
            (self.count / 2).max(1)
        };
    }
}

fn print_progress(out: &mut dyn Write, plan: &Plan, outcome: &Outcome, now: i64) -> Result {
    // librdkafka's thread holds the lock only briefly, so the line can wait for the next record.
    let Some(mut stats) = outcome.stats.try_lock() else {
        return Ok(());
    };
    let (all, steady) = &mut *stats;
    // After the warm-up, print only the steady state.
    let warm = plan.warmup > 0 && all.records() > plan.warmup;
    let lines = [
        all.window_line(now, plan.reporting_interval_ms).filter(|_| !warm),
        steady
            .as_mut()
            .and_then(|s| s.window_line(now, plan.reporting_interval_ms)),
    ];
    drop(stats);
    for line in lines.into_iter().flatten() {
        writeln!(out, "{line}")?;
        out.flush()?;
    }
    Ok(())
}

/// Waits if more records were sent than the rate allows. As in Kafka, `sent` does not include the last record.
async fn throttle(per_second: f64, sent: u64, start_ms: i64) {
    if per_second < 0.0 || sent == 0 {
        return;
    }
    if per_second == 0.0 {
        // Kafka's throttler waits forever at a rate of 0.
        std::future::pending::<()>().await;
    }
    #[allow(clippy::cast_precision_loss)] // counts far below 2^52
    let due_ms = sent as f64 / per_second * 1000.0;
    #[allow(clippy::cast_precision_loss)]
    let ahead_ms = due_ms - (now_ms() - start_ms) as f64;
    if ahead_ms >= 1.0 {
        tokio::time::sleep(Duration::from_secs_f64(ahead_ms / 1000.0)).await;
    }
}

/// Prints the result. `statistics` holds librdkafka's statistics and the producer's age, if metrics are to be printed.
fn report(
    out: &mut dyn Write,
    host: &dyn Host,
    plan: &Plan,
    outcome: &Outcome,
    statistics: Option<(Statistics, Duration)>,
) -> Result<u64> {
    out.flush()?;
    for e in outcome.errors.lock().iter() {
        host.tell(&e.to_string());
    }
    let failed = outcome.failed.load(Ordering::Relaxed);
    if failed > MAX_ERRORS_PRINTED as u64 {
        host.tell(&format!("{failed} records failed"));
    }
    let now = now_ms();
    let mut stats = outcome.stats.lock();
    let (all, steady) = &mut *stats;
    writeln!(out, "{}", all.total_line(now))?;
    if let Some(s) = steady {
        writeln!(out, "{}", s.total_line(now))?;
    }
    if let Some((statistics, age)) = statistics {
        let mut table = Metrics::new(plan.props.get("client.id").unwrap_or_default(), age);
        let sent = Sent {
            topic: &plan.topic,
            records: all.records(),
            failed,
            record_bytes: outcome
                .record_bytes
                .as_ref()
                .map(|bytes| *bytes.lock())
                .unwrap_or_default(),
        };
        metrics::producer(&mut table, &statistics, &sent);
        table.print(out)?;
    }
    Ok(failed)
}
