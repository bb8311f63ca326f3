//! `kt perf-test`

mod client;
pub mod compare;
mod consumer;
mod e2e_latency;
pub(crate) mod load;
mod producer;
mod reading;
mod run;
mod sending;
mod share_consumer;
pub(crate) mod values;
pub(crate) mod verdict;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;
use kt_frame::{CliResult, Ui};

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
