//! `kt` extensions of `perf-test consumer`: parallel members of the group, and a duration instead of a record count.

use super::consumer::{Event, Read, Reader, Test, columns, opt};
use crate::process::shutdown::{self, ShutdownSignal};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use chrono::Local;
use parking_lot::Mutex;

use super::construction_error;
use super::recorder::{Recorder, kafka_text};
use crate::args::time::parse_duration;
use crate::{CliError, CliResult, Opt, Parsed, Ui};
use kt_client::props::Properties;
use kt_formats::TopicPartition;

pub const CLIENTS_OPT: Opt = Opt::value("clients", "Integer: count")
    .extension()
    .help("Number of parallel consumers in the group. The results are totals.");
pub const DURATION_OPT: Opt = Opt::value("duration", "String: time")
    .extension()
    .help("Read for this long (30s, 5m), or until --num-records if that is given.");

/// The parsed options of this file.
#[derive(Clone, Copy, Debug)]
pub struct ExtensionOptions {
    clients: u64,
    duration: Option<Duration>,
}

impl ExtensionOptions {
    /// Returns `None` if none of the options is given.
    ///
    /// # Errors
    /// A value is invalid.
    pub fn of(opts: &Parsed) -> CliResult<Option<Self>> {
        let clients = opts.parsed::<u64>(opt::CLIENTS)?;
        let duration = opts.value(opt::DURATION)?;
        if clients.is_none() && duration.is_none() {
            return Ok(None);
        }
        let clients = clients.unwrap_or(1);
        if !(1..=1000).contains(&clients) {
            return Err(CliError::usage(format!(
                "--clients {clients}: must be a number from 1 to 1000"
            )));
        }
        let parse = |text: &str| parse_duration(text).map_err(|e| CliError::usage(format!("--duration: {e}")));
        let duration = duration.map(parse).transpose()?;
        Ok(Some(Self { clients, duration }))
    }
}

/// State shared by all consumers.
struct Shared {
    recorder: Mutex<Recorder>,
    records: AtomicU64,
    counted: Mutex<Counted>,
    /// Reading stops at this number of records.
    wanted: u64,
    idle: Duration,
    started: Instant,
    duration: Option<Duration>,
    stop: AtomicBool,
}

impl Shared {
    fn should_continue(&self) -> bool {
        let in_time = self.duration.is_none_or(|d| self.started.elapsed() < d);
        in_time && !self.stop.load(Ordering::Relaxed) && self.records.load(Ordering::Relaxed) < self.wanted
    }
}

/// The end of what has been counted in each partition. After a rebalance, uncommitted records are read again.
#[derive(Default)]
struct Counted(BTreeMap<TopicPartition, i64>);

impl Counted {
    /// Counts the records from `from` to `next`. Returns the first offset that was not counted before.
    fn claim(&mut self, partition: &TopicPartition, from: i64, next: i64) -> i64 {
        let end = self.0.entry(partition.clone()).or_default();
        let first = from.max(*end);
        *end = next.max(*end);
        first
    }
}

#[test]
fn records_that_are_read_again_count_once() {
    let (mut counted, partition) = (Counted::default(), TopicPartition::new("t", 0));
    let fetches = [(0, 500), (0, 300), (300, 700), (700, 800)];
    let claimed = fetches.map(|(from, next)| counted.claim(&partition, from, next));
    assert_eq!(claimed, [0, 500, 500, 700]);
}

/// How often a consumer without records checks whether to stop.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The parameters of [`run`].
pub(super) struct Job<'a> {
    pub opts: &'a Parsed,
    pub test: &'a Test,
    pub props: &'a Properties,
    pub topics: &'a [String],
    pub extensions: ExtensionOptions,
}

/// Reads with several consumers or for a fixed time, and prints the result.
///
/// # Errors
/// A consumer cannot be created or fails, or too few records were read.
pub(super) async fn run(ui: &mut Ui, job: Job<'_>) -> CliResult {
    let Job {
        opts,
        test,
        props,
        topics,
        extensions,
    } = job;
    let wanted = match (opts.has(opt::NUM_RECORDS) || opts.has(opt::MESSAGES), test.wanted()) {
        (false, _) => u64::MAX,
        (true, wanted) => wanted,
    };
    let (start, started) = (Local::now(), Instant::now());
    let shared = Arc::new(Shared {
        recorder: Mutex::new(Recorder::new("consumer")),
        records: AtomicU64::new(0),
        counted: Mutex::default(),
        wanted,
        idle: Duration::from_millis(u64::try_from(test.timeout_ms).unwrap_or(0)),
        started,
        duration: extensions.duration,
        stop: AtomicBool::new(false),
    });
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let mut reads = Vec::new();
    for index in 0..extensions.clients {
        let mut props = props.clone();
        if let (Some(id), true) = (props.get("client.id").map(str::to_owned), extensions.clients > 1) {
            props.set("client.id", format!("{id}-{}", index + 1));
        }
        let reader = Reader::join(&props, topics).map_err(|e| construction_error("consumer", e))?;
        reads.push(runtime.spawn(read(shared.clone(), reader)));
    }
    let counted = shared.clone();
    shutdown::report_progress(move || format!("{} records were read", counted.records.load(Ordering::Relaxed)));
    let mut stop = ShutdownSignal::listen()?;
    let mut all = futures_util::future::join_all(reads);
    let ended = tokio::select! {
        ended = &mut all => ended,
        _ = stop.requested() => {
            shared.stop.store(true, Ordering::Relaxed);
            all.await
        }
    };
    let (end, elapsed) = (Local::now(), started.elapsed());
    let recorder = std::mem::replace(&mut *shared.recorder.lock(), Recorder::new("consumer"));
    runtime.shutdown_background();
    let mut total = Read::default();
    for one in ended {
        let one = one.map_err(|e| CliError::failed(e.to_string()))??;
        total.records += one.records;
        total.bytes += one.bytes;
        total.join = total.join.max(one.join);
    }
    if kafka_text(ui) {
        let times = format!("{}, {}", test.format.format(&start), test.format.format(&end));
        let fetch = elapsed.saturating_sub(total.join);
        writeln!(ui.out(), "{times}, {}", columns(&total, elapsed, total.join, fetch))?;
    }
    let mut summary = recorder.finish(extensions.clients, 0);
    summary.rebalance_ms = u64::try_from(total.join.as_millis()).ok();
    summary.write_output(ui, opts.value(opt::REPORT)?)?;
    if total.records < wanted && extensions.duration.is_none() {
        Err(CliError::reported_with_exit_zero())
    } else {
        Ok(())
    }
}

/// Runs one consumer. Returns what it read and how long the partition assignment took.
async fn read(shared: Arc<Shared>, mut reader: Reader) -> CliResult<Read> {
    let mut read = Read::default();
    let mut last = Instant::now();
    while shared.should_continue() && last.elapsed() <= shared.idle {
        let Ok(event) = tokio::time::timeout(CHECK_INTERVAL, reader.next()).await else {
            continue;
        };
        match event? {
            Event::Assigned if read.join.is_zero() => read.join = shared.started.elapsed(),
            Event::Assigned => {}
            Event::Fetched(mut fetched) => {
                let (from, next) = (fetched.from, fetched.next_offset);
                fetched.from = shared.counted.lock().claim(&fetched.partition, from, next);
                let before = read;
                let next = read
                    .take(&fetched, u64::MAX)
                    .map_err(|e| CliError::failed(e.to_string()))?;
                reader.set_position(&fetched.partition, next);
                let records = read.records - before.records;
                shared.records.fetch_add(records, Ordering::Relaxed);
                shared.recorder.lock().add(records, read.bytes - before.bytes);
                last = Instant::now();
            }
        }
    }
    // Closing commits and leaves the group, which blocks the calling thread.
    let closed = tokio::task::spawn_blocking(move || reader.close()).await;
    closed.map_err(|e| CliError::failed(e.to_string()))?;
    Ok(read)
}
