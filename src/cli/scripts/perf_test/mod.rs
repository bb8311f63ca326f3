//! `kt perf-test`: measures throughput and latency (Kafka: `ProducerPerformance`, `ConsumerPerformance`,
//! `EndToEndLatency`).

pub mod compare;
pub mod consumer;
pub mod consumer_extensions;
mod consumer_options;
pub mod e2e_latency;
mod group_reader;
pub mod keys;
mod metrics;
pub mod producer;
pub mod producer_extensions;
pub mod producer_options;
mod reading;
pub mod recorder;
pub mod report;
mod setup;
pub mod share_consumer;
pub mod stats;
pub mod summary;

use crate::{CliError, CliResult, Opt, Parsed, Ui};
use kt_client::ApiError;

/// What a test says before it runs without optimization.
pub const DEBUG_BUILD: &str =
    "warning: this is a debug build of kt, which is much slower; measure with a release build";

/// How many records `kt` sends, and a share group reads, unless it is told.
const DEFAULT_RECORDS: &str = "1000000";
/// The bytes in each of them.
const DEFAULT_RECORD_SIZE: &str = "100";

/// Gives options that Kafka's scripts require a value, as `kt TOOL`. A script needs its servers, too.
fn add_defaults(ui: &mut Ui, opts: &mut Parsed, defaults: &[(&'static Opt, &str)]) -> CliResult {
    if !ui.rules().has_defaults {
        return opts.require(&[crate::args::opts::BOOTSTRAP_SERVER]);
    }
    let missing: Vec<_> = defaults
        .iter()
        .copied()
        .filter(|(option, _)| !opts.has(option))
        .collect();
    for (option, value) in &missing {
        opts.set(option, Some((*value).to_owned()));
    }
    match opts.has(consumer_options::opt::TOPIC) {
        true => tell_defaults(ui, &missing),
        false => Ok(()),
    }
}

/// Says which values `kt` has chosen, as the options that change them.
fn tell_defaults(ui: &mut Ui, chosen: &[(&Opt, &str)]) -> CliResult {
    let words: String = chosen
        .iter()
        .flat_map(|(option, value)| [" --", option.name, " ", value])
        .collect();
    match chosen {
        [] => Ok(()),
        _ => ui.print_err(&format!("using{words}")),
    }
}

/// The error of Java's `KafkaProducer` or `KafkaConsumer` constructor. Java checks the bootstrap servers late, and
/// wraps an error there as the cause of another.
pub fn construction_error(what: &str, e: ApiError) -> CliError {
    const WRAPPED: [&str; 3] = ["Invalid url in", "Invalid port in", "No resolvable bootstrap urls"];
    if WRAPPED.iter().any(|text| e.text().starts_with(text)) {
        return CliError::failed(format!("Failed to construct kafka {what}\nCaused by: {e}"));
    }
    match what {
        "consumer" => CliError::failed(e.text()),
        _ => CliError::failed(e.to_string()),
    }
}
