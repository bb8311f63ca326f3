//! `kafka-producer-perf-test.sh` (Kafka: `ProducerPerformance`).

use std::io::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use kt_java::lang::now_ms;
use parking_lot::Mutex;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use super::metrics::{self, Metrics, Sent};
use super::producer_options::{Payload, Plan, parse, plan};
use super::recorder::float;
use super::stats::Stats;
use super::{construction_error, producer_extensions, summary};
use crate::args::help;
use crate::dispatch::tool::{Grammar, Line, Purpose, Tool};
use crate::process::shutdown::{self, ShutdownSignal};
use crate::{CliError, CliResult, Ui, runs};
use kt_client::bulk::{self, BulkOptions, BulkProducer, Completions};
use kt_client::librdkafka::statistics::Statistics;
use kt_client::produce::Destination;
use kt_client::props::Properties;
use kt_client::samples::Samples;
use kt_client::{ApiError, record_size};

pub static TOOL: Tool = Tool {
    script: "kafka-producer-perf-test",
    names: &["perf-test producer", "producer-perf-test"],
    about: "This tool is used to verify the producer performance.",
    opts: super::producer_options::opt::TABLE,
    grammar: Grammar::Own,
    run: runs!(run),
    summary: "Measure how fast records can be written",
    purpose: Purpose::Performance,
    shapes: summary::SHAPES,
    subject: Some(super::producer_options::opt::TOPIC),
    examples: &[(
        "kt perf-test producer orders --num-records 1000",
        "Write 1,000 records of 100 bytes as fast as possible; without the option, a million",
    )],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, line: Line) -> CliResult {
    if line.words.is_empty() && !ui.rules().has_defaults {
        return help::print(ui, line.tool);
    }
    let mut words = line.words;
    let extensions = producer_extensions::take(ui, &mut words)?;
    let Some(ns) = parse(ui, &words)? else {
        return Err(help::answer(ui, line.tool)?);
    };
    let plan = plan(ui, &ns)?;
    if let Some(extensions) = extensions {
        return producer_extensions::run(ui, plan, extensions).await;
    }
    let java = |e: ApiError| CliError::failed(e.to_string());
    let outcome = Arc::new(Outcome::new(&plan));
    let options = BulkOptions {
        statistics: plan.print_metrics,
        ..bulk_options(&plan.props)
    };
    let created = Instant::now();
    let producer = BulkProducer::new(&plan.props, &plan.topic, options, outcome.clone())
        .map_err(|e| construction_error("producer", e))?;
    let counted = outcome.clone();
    shutdown::report_progress(move || acknowledged(counted.stats.lock().0.records()));
    shutdown::watch_backlog(producer.backlog());
    if plan.transaction_ms.is_some() {
        producer.init_transactions().map_err(java)?;
    }
    *outcome.stats.lock() = Outcome::stats(&plan);
    if plan.warmup > 0 {
        let text = "records. Steady state results will print after the complete test summary.";
        writeln!(ui.out(), "Warmup first {} {text}", plan.warmup)?;
    }
    match Destination::find(&plan.props, &plan.topic).await {
        Err(e) => {
            outcome.failed.fetch_add(plan.records, Ordering::Relaxed);
            ui.print_err(&e.to_string())?;
        }
        Ok(destination) => {
            producer.fit_batches(destination);
            send_all(ui, &plan, &producer, &outcome).await?;
        }
    }
    producer.flush();
    let statistics = plan.print_metrics.then(|| (producer.statistics(), created.elapsed()));
    report(ui, &plan, &outcome, statistics)
}

/// The progress of a producer, for [`shutdown::report_progress`].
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

async fn send_all(ui: &mut Ui, plan: &Plan, producer: &BulkProducer, outcome: &Outcome) -> CliResult {
    let java = |e: ApiError| CliError::failed(e.to_string());
    let mut payloads = Payloads::new(&plan.payload);
    let start = now_ms();
    let mut transaction: Option<i64> = None;
    let mut sent = 0;
    let mut call_size = CallSize::new(plan);
    let mut stop = ShutdownSignal::listen_for_result(ui)?;
    while sent < plan.records && !stop.as_ref().is_some_and(ShutdownSignal::is_requested) {
        let count = call_size.count.min(plan.records - sent);
        let begun = Instant::now();
        let now = now_ms();
        if plan.transaction_ms.is_some() && transaction.is_none() {
            producer.begin_transaction().map_err(java)?;
            transaction = Some(now);
        }
        let tag = usize::try_from(now).unwrap_or(0);
        let failed = |e| outcome.count_failure(e);
        match payloads.next(sent, count) {
            PayloadBatch::Static(records) => producer.send(None, bulk::Payloads::Static(&records), tag, failed),
            PayloadBatch::Borrowed(records) => producer.send(None, bulk::Payloads::Copied(&records), tag, failed),
        }
        sent += count;
        if let (Some(limit), Some(since)) = (plan.transaction_ms, transaction)
            && limit <= now - since
        {
            producer.commit_transaction().map_err(java)?;
            transaction = None;
        }
        print_progress(ui, plan, outcome, now)?;
        let pause = throttle(plan.throughput, sent - 1, start);
        match &mut stop {
            Some(stop) => tokio::select! {
                biased;
                () = pause => {}
                _ = stop.requested() => {}
            },
            None => pause.await,
        }
        call_size.adjust(begun.elapsed());
    }
    if transaction.is_some() {
        producer.commit_transaction().map_err(java)?;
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

/// Payloads that are valid forever (`Static`), or until the next call (`Borrowed`).
pub(super) enum PayloadBatch<'a> {
    Static(Vec<&'static [u8]>),
    Borrowed(Vec<&'a [u8]>),
}

/// A source of payloads that does not allocate each one.
pub(super) struct Payloads<'a> {
    kind: &'a Payload,
    random: SmallRng,
    /// Random letters. Each payload is a slice of them.
    letters: &'static [u8],
    /// Numbers as text.
    numbers: Vec<u8>,
    at: usize,
    /// How many times all letters have been used. Each pass starts one letter later.
    passes: usize,
}

/// How many letters to generate in advance: more than any codec looks back within a batch.
const LETTERS: usize = 8 << 20;
/// Letters skipped between two payloads.
const SHIFT: usize = 7;

impl<'a> Payloads<'a> {
    pub(super) fn new(kind: &'a Payload) -> Self {
        let mut random = SmallRng::seed_from_u64(0);
        let mut letters = Vec::new();
        if let Payload::Random(size) = kind {
            letters = vec![0; LETTERS.max(size.saturating_mul(2).saturating_add(SHIFT))];
            fill_letters(&mut random, &mut letters);
        }
        Payloads {
            kind,
            random,
            // librdkafka reads them in place, possibly until the process ends.
            letters: letters.leak(),
            numbers: Vec::new(),
            at: 0,
            passes: 0,
        }
    }

    /// Returns the payloads of `count` records, starting with record number `first`.
    pub(super) fn next(&mut self, first: u64, count: u64) -> PayloadBatch<'_> {
        match self.kind {
            Payload::Random(size) => {
                let mut made = Vec::with_capacity(usize::try_from(count).unwrap_or(0));
                for _ in 0..count {
                    if self.at + size > self.letters.len() {
                        self.passes = (self.passes + 1) % (size.min(&LETTERS) + SHIFT);
                        self.at = self.passes;
                    }
                    made.push(&self.letters[self.at..self.at + size]);
                    self.at += size + SHIFT;
                }
                PayloadBatch::Static(made)
            }
            Payload::Chosen(all) => PayloadBatch::Borrowed(
                (0..count)
                    .map(|_| all[self.random.random_range(0..all.len())].as_slice())
                    .collect(),
            ),
            Payload::Monotonic => {
                self.numbers.clear();
                let mut ends = Vec::new();
                for n in first..first + count {
                    // Writing to a `Vec` cannot fail.
                    let _ = write!(self.numbers, "{n}");
                    ends.push(self.numbers.len());
                }
                let starts = std::iter::once(0).chain(ends.iter().copied());
                let ranges = starts.zip(ends.iter().copied());
                PayloadBatch::Borrowed(ranges.map(|(from, to)| &self.numbers[from..to]).collect())
            }
        }
    }
}

fn print_progress(ui: &mut Ui, plan: &Plan, outcome: &Outcome, now: i64) -> CliResult {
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
        writeln!(ui.out(), "{line}")?;
        ui.flush()?;
    }
    Ok(())
}

/// Fills the buffer with capital letters, like Kafka. One random number gives eight letters.
fn fill_letters(random: &mut SmallRng, buffer: &mut [u8]) {
    for chunk in buffer.chunks_mut(8) {
        let bits = random.random::<u64>().to_le_bytes();
        for (to, from) in chunk.iter_mut().zip(bits) {
            *to = b'A' + from % 26;
        }
    }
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
fn report(ui: &mut Ui, plan: &Plan, outcome: &Outcome, statistics: Option<(Statistics, Duration)>) -> CliResult {
    for e in outcome.errors.lock().iter() {
        ui.print_err(&e.to_string())?;
    }
    let failed = outcome.failed.load(Ordering::Relaxed);
    if failed > MAX_ERRORS_PRINTED as u64 {
        ui.print_err(&format!("{failed} records failed"))?;
    }
    let now = now_ms();
    let mut stats = outcome.stats.lock();
    let (all, steady) = &mut *stats;
    writeln!(ui.out(), "{}", all.total_line(now))?;
    if let Some(s) = steady {
        writeln!(ui.out(), "{}", s.total_line(now))?;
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
        table.print(ui.out())?;
    }
    if failed > 0 {
        Err(CliError::reported_with_exit_zero())
    } else {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn slices(payloads: PayloadBatch<'_>) -> Vec<&[u8]> {
        match payloads {
            PayloadBatch::Static(payloads) => payloads,
            PayloadBatch::Borrowed(payloads) => payloads,
        }
    }

    #[test]
    fn random_payloads_have_the_given_size_and_differ() {
        for size in [1, 100, 5 << 20] {
            let kind = Payload::Random(size);
            let mut payloads = Payloads::new(&kind);
            let mut seen = std::collections::HashSet::new();
            let total = if size == 100 { 200_000 } else { 6 };
            for first in (0..total).step_by(3) {
                for payload in slices(payloads.next(first, 3)) {
                    assert_eq!(payload.len(), size);
                    assert!(payload.iter().all(u8::is_ascii_uppercase));
                    seen.insert(payload.to_vec());
                }
            }
            assert!(size != 100 || seen.len() > 190_000, "{} differ", seen.len());
        }
    }

    #[test]
    fn monotonic_payloads_count_up() {
        let mut payloads = Payloads::new(&Payload::Monotonic);
        assert_eq!(slices(payloads.next(0, 2)), [b"0", b"1"]);
        assert_eq!(slices(payloads.next(9, 3)), [&b"9"[..], b"10", b"11"]);
    }
}
