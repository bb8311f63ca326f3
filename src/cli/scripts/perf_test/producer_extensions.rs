//! `kt` extensions of `perf-test producer`: parallel producers, a duration instead of a record count, keys, latencies
//! from the time a record was due, and a result that can be saved.

use kt_client::produce::Destination;
use kt_perf::keys::Keys;
use kt_perf::parallel::{self, Load, Measured};
use kt_perf::setup::Setup;
use kt_perf::stats::java_fixed;
use kt_perf::summary::Summary;

use super::producer_options::{Payload, Plan, opt};
use super::recorder::kafka_text;
use super::{Process, find_setup, stop_at, summary};
use crate::args::extensions::take_value;
use crate::args::time::parse_duration;
use crate::process::shutdown::ShutdownSignal;
use crate::{CliError, CliResult, Opt, Ui};
use kt_perf::records::{KafkaKeys, Seeded};

pub const CLIENTS_OPT: Opt = Opt::value("clients", "COUNT")
    .extension()
    .help("Number of parallel producers, which share the records and the rate.");
pub const DURATION_OPT: Opt = Opt::value("duration", "TIME")
    .extension()
    .help("Send for this long (30s, 5m), or until --num-records if that is given.");
pub const KEYS_OPT: Opt = Opt::value("key-distribution", "KEY-DISTRIBUTION").default("none").help(
    "Record keys: none, or with --record-key-range: range (in turn) or random. kt perf-test also has uniform:N and zipf:N.",
);
pub const LATENCY_OPT: Opt = Opt::value("latency-from", "send|intended")
    .extension()
    .help("Measure latency from when a record is sent or, with --throughput, from when it was due.");

/// The number of records if only a duration is given.
const UNLIMITED: u64 = i64::MAX.unsigned_abs();

/// The parsed options of this file.
#[derive(Debug)]
pub struct ExtensionOptions {
    load: Load,
    /// The text of its keys.
    distribution: Option<String>,
    report: Option<String>,
}

impl ExtensionOptions {
    pub(super) fn with_seed(mut self, seeded: Option<Seeded>) -> Self {
        self.load.seeded = seeded;
        self
    }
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
    let mut keys = option(&["--key-distribution"])?;
    let from = option(&["--latency-from"])?;
    let report = option(&["--report"])?;
    if let Some(kafkas) = keys.take_if(|text| matches!(text.as_str(), "range" | "random")) {
        words.insert(0, format!("--key-distribution={kafkas}"));
    }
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
        load: Load {
            clients,
            duration,
            keys,
            seeded: None,
            intended,
        },
        distribution,
        report,
    }))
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
    if plan.transaction_ms.is_some() && extensions.distribution.is_some() {
        return Err(CliError::usage("--key-distribution cannot be used with transactions"));
    }
    let stop = stop_at(Some(ShutdownSignal::listen()?));
    let measured = parallel::run(plan, extensions.load, destination, stop, &Process).await?;
    print_result(ui, &measured, &setup, extensions.report.as_deref())
}

async fn setup(ui: &Ui, plan: &Plan, extensions: &ExtensionOptions) -> Setup {
    let topics = std::slice::from_ref(&plan.topic);
    let mut setup = find_setup(ui, extensions.report.as_deref(), &plan.props, topics).await;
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
    setup.set_option(opt::DURATION, extensions.load.duration.map(humantime::format_duration));
    setup.set_option(opt::THROUGHPUT, Some(plan.throughput));
    setup.set_option(opt::WARMUP_RECORDS, Some(plan.warmup).filter(|&n| n > 0));
    setup.set_option(opt::TRANSACTION_DURATION_MS, plan.transaction_ms);
    setup.set_option(opt::KEYS, extensions.distribution.as_ref());
    if let Some(Seeded { seed, keys }) = extensions.load.seeded {
        setup.set_option(opt::RANDOM_SEED, Some(seed));
        let (name, range) = match keys {
            KafkaKeys::None => return setup,
            KafkaKeys::Range(range) => ("range", range),
            KafkaKeys::Random(range) => ("random", range),
        };
        setup.set_option(opt::KEYS, Some(name));
        setup.set_option(opt::RECORD_KEY_RANGE, Some(range));
    }
    setup
}

fn print_result(ui: &mut Ui, measured: &Measured, setup: &Setup, page: Option<&str>) -> CliResult {
    let Measured { summary, first_error } = measured;
    if let Some(e) = first_error {
        ui.print_err(&format!("Failed records: {}. First error: {e}", summary.failed))?;
    }
    if kafka_text(ui) {
        for line in lines(summary) {
            writeln!(ui.out(), "{line}")?;
        }
    }
    summary::write(ui, summary, setup, page)?;
    match summary.failed {
        0 => Ok(()),
        _ => Err(CliError::reported_with_exit_zero()),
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
