//! `kt perf-test`
//!
//! Runs the load tests of `kt_perf`, and prints their results.

mod cleanup;
mod client;
pub mod compare;
pub(crate) mod consumer;
pub(crate) mod e2e_latency;
mod host;
mod live_data;
pub(crate) mod load;
mod new_topic;
pub(crate) mod payload_file;
pub(crate) mod producer;
pub(crate) mod reading;
mod run;
pub mod script;
mod sending;
pub(crate) mod share_consumer;
pub(crate) mod summary;
pub(crate) mod values;
pub(crate) mod verdict;
pub(crate) mod workload;

use futures_util::FutureExt;
use kt_client::props::Properties;
use kt_client::{ApiError, record_size};
use kt_formats::wire::ErrorCode;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Target;
use kt_frame::definition::Noun;
use kt_frame::process::shutdown::ShutdownSignal;
use kt_frame::ui::Format;
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::Stop;

pub(crate) static NOUN: Noun = Noun {
    name: "perf-test",
    about: "Measure throughput and latency",
    purpose: Purpose::Performance,
    aliases: &[],
    verbs: &[
        &producer::COMMAND,
        &consumer::COMMAND,
        &run::COMMAND,
        &share_consumer::COMMAND,
        &e2e_latency::COMMAND,
        &compare::COMMAND,
    ],
};

const EXIT_CODES: [&str; 2] = [
    "The test ran to its end, and met its thresholds.",
    "It missed a threshold, measured nothing or ended early, or records failed or were lost.",
];

/// How many records a producer sends, and a share group reads, by default.
const DEFAULT_RECORDS: u64 = 1_000_000;
const DEFAULT_RECORD_BYTES: usize = 100;
/// Brokers take no larger request by default.
const MAX_RECORD_BYTES: usize = 100 << 20;

/// The values that `kt` has chosen where Kafka's scripts require one. A result means little without them.
#[derive(Debug, Default)]
struct Defaults {
    options: Vec<String>,
}

impl Defaults {
    /// Returns the given value, or else notes and returns the default.
    fn fill<T: std::fmt::Display>(&mut self, option: &str, given: Option<T>, default: T) -> T {
        given.unwrap_or_else(|| {
            self.options.push(format!("--{option} {default}"));
            default
        })
    }

    /// Prints them as the options that change them.
    fn print(&self, ui: &Ui) -> CliResult {
        if self.options.is_empty() {
            return Ok(());
        }

        ui.warn(&format!("using {}", self.options.join(" ")))
    }
}

fn warn_of_deprecated(ui: &Ui, old: &str, new: &str) -> CliResult {
    ui.warn(&format!("warning: --{old} is deprecated; use --{new} instead"))
}

/// `circumstance` completes the sentence, such as "without --payload-file".
fn warn_of_no_effect(ui: &Ui, option: &str, circumstance: &str) -> CliResult {
    ui.warn(&format!("warning: --{option} has no effect {circumstance}"))
}

/// What a test says before it runs without optimization.
pub const DEBUG_BUILD: &str =
    "warning: this is a debug build of kt, which is much slower; measure with a release build";

/// What Ctrl-C does to a test that has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnSignal {
    /// The process ends at once, as Kafka's tool does.
    Exit,
    PrintResult,
}

/// Both fronts call this before they print anything else.
pub(crate) fn warn_of_debug_build(ui: &Ui) -> CliResult {
    if cfg!(debug_assertions) {
        ui.warn(DEBUG_BUILD)?;
    }
    Ok(())
}

/// Whether stdout has text. With `-o json`, `jsonl` and `csv`, it has one result instead.
pub fn kafka_text(ui: &Ui) -> bool {
    matches!(ui.format(), Format::Kafka | Format::Table)
}

/// Whether a test ends with Kafka's own lines. A terminal gets a table instead.
pub(crate) fn prints_kafkas_lines(ui: &Ui) -> bool {
    match ui.format() {
        Format::Kafka => true,
        Format::Table => !ui.out_is_for_people(),
        Format::Json | Format::Jsonl | Format::Csv => false,
    }
}

/// Where the lines go that an option has asked for besides the result, such as metrics.
fn extra_output(ui: &mut Ui) -> &mut (dyn std::io::Write + Send) {
    if kafka_text(ui) { ui.out() } else { ui.err() }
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

pub(crate) fn test_failed(e: kt_perf::Error) -> CliError {
    match e {
        kt_perf::Error::Output(e) => CliError::Io(e),
        kt_perf::Error::Construction { client, cause } => construction_error(client, cause),
        kt_perf::Error::Interrupted => CliError::reported(),
        kt_perf::Error::CreateTopics(ref cause) if cause.code == ErrorCode::INVALID_REPLICATION_FACTOR => {
            CliError::failed(format!("{e}\nChoose another with --replication-factor."))
        }
        other => CliError::failed(other.to_string()),
    }
}

/// The properties of a client of `target`, with its servers among them.
fn client_properties(target: &Target) -> Properties {
    let mut props = target.connect.props.clone();
    props.set("bootstrap.servers", target.bootstrap_servers());
    props
}

/// Like [`client_properties`], for a test that writes. The `transactional.id` of a file is that of an application, which
/// the test would fence. Kafka's scripts use it.
fn producer_properties(ui: &Ui, target: &Target) -> Properties {
    let mut props = client_properties(target);

    if ui.dialect().has_safeguards() && target.typed.get("transactional.id").is_none() {
        props.remove("transactional.id");
    }
    props
}

/// Refuses records that cannot be sent before they are generated, which could take all memory.
fn check_record_size(bytes: usize, props: &Properties) -> CliResult {
    let limit = record_size::max_request_size(props);

    if bytes > limit.max(MAX_RECORD_BYTES) {
        return Err(CliError::failed(format!(
            "records of {bytes} bytes are larger than max.request.size, which is {limit}"
        )));
    }

    // A failed allocation would abort the test. The pool of values has a record twice, and a producer copies it into
    // its queue, its batch, the compressed batch and the request.
    const COPIES: usize = 6;
    let mut memory = Vec::<u8>::new();
    if bytes > MAX_RECORD_BYTES && memory.try_reserve_exact(bytes.saturating_mul(COPIES)).is_err() {
        return Err(CliError::failed(format!(
            "there is not enough memory for records of {bytes} bytes; choose a smaller size"
        )));
    }
    std::hint::black_box(memory);

    Ok(())
}

impl OnSignal {
    /// The engine polls the result once it has something to finish. Until then, a signal simply ends the command.
    fn stop(self) -> Stop {
        let signalled = async move {
            let signal = match self {
                Self::Exit => None,
                Self::PrintResult => ShutdownSignal::listen().ok(),
            };

            match signal {
                Some(mut signal) => drop(signal.requested().await),
                None => std::future::pending().await,
            }
        };

        signalled.boxed().shared()
    }
}

/// The properties that have options of their own.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tuning {
    pub acks: Option<String>,
    pub compression: Option<String>,
}

impl Tuning {
    /// `typed` are the properties of the command line.
    pub fn apply(&self, ui: &mut Ui, typed: &Properties, props: &mut Properties) -> CliResult {
        for (option, key, value) in [
            ("acks", "acks", &self.acks),
            ("compression", "compression.type", &self.compression),
        ] {
            let Some(value) = value else { continue };

            if let Some(other) = typed.get(key).filter(|other| other != value) {
                ui.print_err(&format!(
                    "warning: {key}={other} has no effect beside --{option} {value}"
                ))?;
            }
            props.set(key, value);
        }
        Ok(())
    }
}
