//! `kt` extensions of `perf-test producer`: parallel producers, a duration instead of a record count, keys, latencies
//! from the time a record was due, and a result that can be saved.
//!
//! Latencies are measured in microseconds here. With a rate limit, each record is due at a fixed time, whether the
//! cluster keeps up or not. `--latency-from intended` measures from that time, so a stall shows in all records that
//! it delayed, not only in those in flight (no coordinated omission).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rand::rngs::SmallRng;

use super::construction_error;
use super::keys::Keys;
use super::producer::{CallSize, PayloadBatch, Payloads, bulk_options};
use super::producer_options::{Payload, Plan, opt};
use super::recorder::{Recorder, kafka_text};
use super::setup::Setup;
use super::stats::java_fixed;
use super::summary::Summary;
use crate::args::extensions::take_value;
use crate::args::time::parse_duration;
use crate::process::shutdown::{self, ShutdownSignal};
use crate::{CliError, CliResult, Opt, Ui};
use kt_client::acked::AckedProducer;
use kt_client::bulk::{self, BulkProducer, Completions};
use kt_client::produce::{Destination, OutgoingRecord};
use kt_client::{ApiError, record_size};

pub const CLIENTS_OPT: Opt = Opt::value("clients", "COUNT")
    .extension()
    .help("Number of parallel producers, which share the records and the rate.");
pub const DURATION_OPT: Opt = Opt::value("duration", "TIME")
    .extension()
    .help("Send for this long (30s, 5m), or until --num-records if that is given.");
pub const KEYS_OPT: Opt = Opt::value("key-distribution", "none|uniform:N|zipf:N")
    .extension()
    .help("Record keys: none, or N keys, evenly distributed or by Zipf's law.");
pub const LATENCY_OPT: Opt = Opt::value("latency-from", "send|intended")
    .extension()
    .help("Measure latency from when a record is sent or, with --throughput, from when it was due.");

/// The number of records if only a duration is given.
const UNLIMITED: u64 = i64::MAX.unsigned_abs();

/// The parsed options of this file.
#[derive(Debug)]
pub struct ExtensionOptions {
    clients: u64,
    duration: Option<Duration>,
    keys: Keys,
    /// The text of `keys`.
    distribution: Option<String>,
    intended: bool,
    report: Option<String>,
}

/// Removes the `kt` extensions from `words`, so that argparse4j's grammar can parse the rest. Returns `None` if there
/// are none.
///
/// # Errors
/// A value is missing or invalid.
pub fn take(ui: &mut Ui, words: &mut Vec<String>) -> CliResult<Option<ExtensionOptions>> {
    if !ui.rules().has_extensions {
        return Ok(None);
    }
    let mut option = |names: &[&str]| take_value(words, names);
    let output = option(&["--output", "-o"])?;
    let clients = option(&["--clients"])?;
    let duration = option(&["--duration"])?;
    let keys = option(&["--key-distribution"])?;
    let from = option(&["--latency-from"])?;
    let report = option(&["--report"])?;
    if let Some(format) = &output {
        ui.set_format(format)?;
    }
    if clients.is_none() && duration.is_none() && keys.is_none() && from.is_none() && report.is_none() && kafka_text(ui)
    {
        return Ok(None);
    }
    let refuse = |what: &str, value: &str, why: String| CliError::usage(format!("--{what} {value}: {why}"));
    let clients = match &clients {
        None => 1,
        Some(n) => (n.parse().ok().filter(|&n: &u64| (1..=1000).contains(&n)))
            .ok_or_else(|| refuse("clients", n, "must be a number from 1 to 1000".to_owned()))?,
    };
    let duration = match &duration {
        None => None,
        Some(text) => Some(parse_duration(text).map_err(|e| refuse("duration", text, e))?),
    };
    let distribution = keys.filter(|text| text != "none");
    let keys = match &distribution {
        None => Keys::None,
        Some(text) => Keys::parse(text).map_err(|why| refuse("key-distribution", text, why))?,
    };
    let intended = match from.as_deref() {
        None | Some("send") => false,
        Some("intended") => true,
        Some(other) => return Err(refuse("latency-from", other, "must be send or intended".to_owned())),
    };
    let counted = words.iter().any(|w| w.starts_with("--num-r"));
    if duration.is_some() && !counted {
        words.insert(0, format!("--num-records={UNLIMITED}"));
    }
    Ok(Some(ExtensionOptions {
        clients,
        duration,
        keys,
        distribution,
        intended,
        report,
    }))
}

/// State shared by all producers.
struct Shared {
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

/// Runs the test and prints its result.
///
/// # Errors
/// A producer cannot be created, the coordinator rejects its transactions, or records failed.
pub async fn run(ui: &mut Ui, plan: Plan, extensions: ExtensionOptions) -> CliResult {
    let destination = Destination::find(&plan.props, &plan.topic)
        .await
        .map_err(|e| CliError::failed(e.to_string()))?;
    let setup = setup(ui, &plan, &extensions).await;
    let shared = Arc::new(Shared {
        destination,
        recorder: Mutex::new(Recorder::with_latencies("producer")),
        failed: AtomicU64::new(0),
        first_error: Mutex::new(None),
        warmup: AtomicU64::new(plan.warmup),
        started: Instant::now(),
        stop: AtomicBool::new(false),
    });
    let (plan, extensions) = (Arc::new(plan), Arc::new(extensions));
    let clients: Vec<_> = (0..extensions.clients)
        .map(|index| {
            let one = Client {
                plan: plan.clone(),
                extensions: extensions.clone(),
                shared: shared.clone(),
                index,
            };
            tokio::task::spawn_blocking(move || one.run())
        })
        .collect();
    let counted = shared.clone();
    shutdown::report_progress(move || super::producer::acknowledged(counted.recorder.lock().records()));
    let mut stop = ShutdownSignal::listen()?;
    let mut all = futures_util::future::join_all(clients);
    let ended = tokio::select! {
        ended = &mut all => ended,
        _ = stop.requested() => {
            shared.stop.store(true, Ordering::Relaxed);
            all.await
        }
    };
    for end in ended {
        end.map_err(|e| CliError::failed(e.to_string()))??;
    }
    print_result(ui, &shared, &extensions, &setup)
}

async fn setup(ui: &Ui, plan: &Plan, extensions: &ExtensionOptions) -> Setup {
    let topics = std::slice::from_ref(&plan.topic);
    let mut setup = Setup::find(ui, extensions.report.as_deref(), &plan.props, topics).await;
    let (payload, value) = match &plan.payload {
        Payload::Random(size) => (opt::RECORD_SIZE, size.to_string()),
        Payload::Chosen(all) => {
            let bytes: usize = all.iter().map(Vec::len).sum();
            (
                opt::PAYLOAD_FILE,
                format!("{} payloads of {bytes} bytes in all", all.len()),
            )
        }
        Payload::Monotonic => (opt::PAYLOAD_MONOTONIC, true.to_string()),
    };
    setup.set_option(payload, Some(value));
    setup.set_option(opt::NUM_RECORDS, Some(plan.records).filter(|&n| n != UNLIMITED));
    setup.set_option(opt::DURATION, extensions.duration.map(humantime::format_duration));
    setup.set_option(opt::THROUGHPUT, Some(plan.throughput));
    setup.set_option(opt::WARMUP_RECORDS, Some(plan.warmup).filter(|&n| n > 0));
    setup.set_option(opt::TRANSACTION_DURATION_MS, plan.transaction_ms);
    setup.set_option(opt::KEYS, extensions.distribution.as_ref());
    setup
}

fn print_result(ui: &mut Ui, shared: &Shared, extensions: &ExtensionOptions, setup: &Setup) -> CliResult {
    let failed = shared.failed.load(Ordering::Relaxed);
    if let Some(e) = shared.first_error.lock().as_ref() {
        ui.print_err(&format!("Failed records: {failed}. First error: {e}"))?;
    }
    let recorder = std::mem::replace(&mut *shared.recorder.lock(), Recorder::new("producer"));
    let mut summary = recorder.finish(extensions.clients, failed);
    summary.latency_from = Some(if extensions.intended { "intended" } else { "send" }.to_owned());
    if kafka_text(ui) {
        for line in lines(&summary) {
            writeln!(ui.out(), "{line}")?;
        }
    }
    summary.write_report(ui, setup, extensions.report.as_deref())?;
    if failed > 0 {
        Err(CliError::reported_with_exit_zero())
    } else {
        Ok(())
    }
}

/// Returns Kafka's last line, and one with percentiles to the microsecond.
fn lines(s: &Summary) -> Vec<String> {
    let Some(l) = &s.latency else {
        return vec![format!("{} records sent", s.records)];
    };
    let whole = |ms: f64| format!("{ms:.0}");
    let first = format!(
        "{} records sent, {} records/sec ({} MB/sec), {} ms avg latency, {} ms max latency, {} ms 50th, {} ms 95th, {} ms 99th, {} ms 99.9th.",
        s.records,
        java_fixed(s.records_per_sec, 6),
        java_fixed(s.mb_per_sec, 2),
        java_fixed(l.mean_ms, 2),
        java_fixed(l.max_ms, 2),
        whole(l.p50_ms),
        whole(l.p95_ms),
        whole(l.p99_ms),
        whole(l.p999_ms)
    );
    let from = s.latency_from.as_deref().unwrap_or("send");
    let second = format!(
        "Clients: {}. Latency from {from}: {:.3} ms 50th, {:.3} ms 90th, {:.3} ms 99th, {:.3} ms 99.9th, {:.3} ms 99.99th, {:.3} ms max.",
        s.clients, l.p50_ms, l.p90_ms, l.p99_ms, l.p999_ms, l.p9999_ms, l.max_ms
    );
    vec![first, second]
}

/// One producer, which runs on a separate thread.
struct Client {
    plan: Arc<Plan>,
    extensions: Arc<ExtensionOptions>,
    shared: Arc<Shared>,
    index: u64,
}

/// How long after its due time a record may be sent, so that several can go in one call.
const MAX_DELAY: Duration = Duration::from_micros(100);
/// The longest sleep, so that a stop is noticed soon.
const MAX_SLEEP: Duration = Duration::from_millis(100);

impl Client {
    fn run(self) -> CliResult {
        let mut props = self.plan.props.clone();
        if self.extensions.clients > 1 {
            for key in ["client.id", "transactional.id"] {
                if let Some(id) = props.get(key).map(str::to_owned) {
                    props.set(key, format!("{id}-{}", self.index + 1));
                }
            }
        }
        match &self.extensions.keys {
            Keys::None => self.run_bulk(&props),
            keys => self.run_keyed(&props, keys),
        }
    }

    /// The number of records that this client sends.
    fn record_count(&self) -> u64 {
        let (all, clients) = (self.plan.records, self.extensions.clients);
        all / clients + u64::from(self.index < all % clients)
    }

    /// Returns when the next records are due and how many of them, or how long to wait. Times are in microseconds since
    /// the start of the test. `begun` is when this client started.
    fn due(&self, begun: u64, sent: u64) -> Result<(u64, u64), Duration> {
        #[allow(clippy::cast_precision_loss)] // far below 2^52
        let rate = self.plan.throughput / self.extensions.clients as f64;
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
        Ok((if self.extensions.intended { due } else { now }, late.min(together)))
    }

    fn should_continue(&self, sent: u64) -> bool {
        let in_time = self
            .extensions
            .duration
            .is_none_or(|d| self.shared.started.elapsed() < d);
        sent < self.record_count() && in_time && !self.shared.stop.load(Ordering::Relaxed)
    }

    fn run_bulk(&self, props: &kt_client::props::Properties) -> CliResult {
        let java = |e: ApiError| CliError::failed(e.to_string());
        let plan = &*self.plan;
        let producer = BulkProducer::new(props, &plan.topic, bulk_options(props), self.shared.clone())
            .map_err(|e| construction_error("producer", e))?;
        producer.fit_batches(self.shared.destination);
        shutdown::watch_backlog(producer.backlog());
        if plan.transaction_ms.is_some() {
            producer.init_transactions().map_err(java)?;
        }
        let mut payloads = Payloads::new(&plan.payload);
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
                producer.begin_transaction().map_err(java)?;
                transaction = Some(begun);
            }
            let count = call_size.count().min(most).min(self.record_count() - sent);
            let tag = usize::try_from(due).unwrap_or(usize::MAX);
            let failed = |e| self.shared.count_failure(e);
            match payloads.next(sent, count) {
                PayloadBatch::Static(records) => producer.send(None, bulk::Payloads::Static(&records), tag, failed),
                PayloadBatch::Borrowed(records) => producer.send(None, bulk::Payloads::Copied(&records), tag, failed),
            }
            sent += count;
            let is_over = |since: Instant| {
                plan.transaction_ms
                    .is_some_and(|ms| since.elapsed().as_millis() >= u128::from(ms.unsigned_abs()))
            };
            if transaction.is_some_and(is_over) {
                producer.commit_transaction().map_err(java)?;
                transaction = None;
            }
            call_size.adjust(begun.elapsed());
        }
        if transaction.is_some() {
            producer.commit_transaction().map_err(java)?;
        }
        producer.flush();
        Ok(())
    }

    /// Sends records one by one, as each key chooses its partition.
    fn run_keyed(&self, props: &kt_client::props::Properties, keys: &Keys) -> CliResult {
        let plan = &*self.plan;
        if plan.transaction_ms.is_some() {
            return Err(CliError::usage("--key-distribution cannot be used with transactions"));
        }
        let (producer, mut reports) = AckedProducer::new(props).map_err(|e| construction_error("producer", e))?;
        producer.fit_batches(self.shared.destination);
        shutdown::watch_backlog(producer.backlog());
        let shared = self.shared.clone();
        let counting = std::thread::spawn(move || {
            while let Some(report) = reports.blocking_recv() {
                let (micros, bytes) = (report.tag >> SIZE_BITS, report.tag & ((1 << SIZE_BITS) - 1));
                let result = report.result.map(|_| bytes);
                shared.completed(&mut std::iter::once((micros, result)));
            }
        });
        let mut payloads = Payloads::new(&plan.payload);
        let mut random = rand::make_rng::<SmallRng>();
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
