//! `kt perf-test`: the options and the output of the tests in `kt_perf`.

pub mod compare;
pub mod consumer;
pub mod consumer_extensions;
mod consumer_options;
pub mod e2e_latency;
pub mod producer;
pub mod producer_extensions;
pub mod producer_options;
pub mod recorder;
mod released;
pub mod share_consumer;
pub mod summary;

#[doc(hidden)]
pub mod report {
    pub use super::released::page;
}

use futures_util::FutureExt;
use kt_client::ApiError;
use kt_client::backlog::Backlog;
use kt_client::props::Properties;
use kt_perf::reading::Outcome;
use kt_perf::setup::Setup;
use kt_perf::{Host, Stop};
#[doc(hidden)]
pub use kt_perf::{keys, stats};

use crate::process::shutdown::{self, ShutdownSignal};
use crate::ui::progress;
use crate::{CliError, CliResult, Opt, Parsed, Ui};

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

impl From<kt_perf::Error> for CliError {
    fn from(e: kt_perf::Error) -> Self {
        match e {
            kt_perf::Error::Output(e) => Self::Io(e),
            kt_perf::Error::Construction { client, cause } => construction_error(client, cause),
            other => Self::failed(other.to_string()),
        }
    }
}

#[derive(Debug)]
struct Process;

impl Host for Process {
    fn tell(&self, line: &str) {
        progress::tell(line);
    }

    fn report_progress(&self, progress: Box<dyn Fn() -> String + Send>) {
        shutdown::report_progress(progress);
    }

    fn watch_backlog(&self, backlog: Backlog) {
        shutdown::watch_backlog(backlog);
    }
}

fn stop_at(signal: Option<ShutdownSignal>) -> Stop {
    match signal {
        Some(mut signal) => async move { drop(signal.requested().await) }.boxed(),
        None => std::future::pending().boxed(),
    }
}

/// `page` is the file of `--report`.
async fn find_setup(ui: &Ui, page: Option<&str>, props: &Properties, topics: &[String]) -> Setup {
    Setup::find(page.is_some() || !recorder::kafka_text(ui), props, topics).await
}

fn warn_of_timeout<Closed>(ui: &mut Ui, outcome: &Outcome<Closed>) -> CliResult {
    if let Some(ms) = outcome.exceeded_timeout_ms() {
        writeln!(
            if recorder::kafka_text(ui) { ui.out() } else { ui.err() },
            "WARNING: Exiting before consuming the expected number of records: timeout ({ms} ms) exceeded. \
             You can use the --timeout option to increase the timeout."
        )?;
    }
    Ok(())
}

/// Writes the report of a consumer's test. Fails if too few records were read.
fn conclude<Closed>(ui: &mut Ui, outcome: &Outcome<Closed>, setup: &Setup, page: Option<&str>) -> CliResult {
    summary::write(ui, &outcome.summary, setup, page)?;
    match outcome.is_short() {
        true => Err(CliError::reported_with_exit_zero()),
        false => Ok(()),
    }
}
