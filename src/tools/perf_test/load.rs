//! The options of `kt perf-test producer` that Kafka's script lacks, and the keys of a test.

use std::sync::Arc;
use std::time::Duration;

use kt_frame::args::kind::OptionKind;
use kt_frame::args::time::parse_duration;
use kt_frame::{CliError, CliResult};
use kt_perf::keys::Keys;
use kt_perf::library::Library;
use kt_perf::producer::Options;
use kt_perf::records::KeyChoice;

use super::values;

#[derive(Debug, clap::Args)]
pub(crate) struct LoadArgs {
    /// The time to send for, such as 30s, or until --num-records.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = parse_duration)]
    pub duration: Option<Duration>,
    /// Number of concurrent producers, in parallel threads. They share the records and the rate.
    #[arg(long, alias = "producers", value_name = "N", value_parser = values::clients)]
    clients: Option<u16>,
    #[command(flatten)]
    keys: KeyArgs,
    /// Count latency from 'send', or from when it was due: 'intended'.
    #[arg(
        long,
        value_name = "WHEN",
        ignore_case = true,
        hide_possible_values = true,
        help_heading = "Measurement"
    )]
    latency_from: Option<LatencyFrom>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum LatencyFrom {
    Send,
    Intended,
}

impl LoadArgs {
    /// Whether any option is given that Kafka's tool does not have.
    pub fn goes_beyond_kafka(&self) -> bool {
        self.clients.is_some()
            || self.duration.is_some()
            || self.latency_from.is_some()
            || matches!(self.keys.key_distribution, Some(KeyDistribution::Drawn(_)))
    }

    pub fn options(&self, library: Library, seed: Option<i64>) -> CliResult<Options> {
        let keys = self.keys.choice()?.unwrap_or(KeyChoice::None);

        Ok(Options {
            library,
            clients: self.clients.unwrap_or(1).into(),
            duration: self.duration,
            warmup: Duration::ZERO,
            // Kafka's kinds of keys come with Kafka's values.
            seed: seed.or(keys.kafkas_range().map(|_| 0)),
            keys,
            stages: Vec::new(),
            headers: Vec::new(),
            counts_from_due: self.latency_from == Some(LatencyFrom::Intended),
        })
    }
}

#[derive(Debug, clap::Args)]
pub(super) struct KeyArgs {
    /// Keys: none, uniform:N, zipf:N, range (in turn) or random.
    #[arg(long, value_name = "KEYS", value_parser = KeyDistribution::parse, help_heading = "Records")]
    key_distribution: Option<KeyDistribution>,
    /// Number of keys of --key-distribution range or random.
    #[arg(long, value_name = "N", value_parser = values::count::<i32>, help_heading = "Records")]
    record_key_range: Option<i32>,
}

#[derive(Clone, Debug)]
enum KeyDistribution {
    /// Kafka's keys below `--record-key-range`, one after the other.
    Range,
    /// Kafka's keys below `--record-key-range`, at random.
    Random,
    Drawn(Arc<Keys>),
}

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct InvalidDistribution(String);

impl KeyDistribution {
    fn parse(text: &str) -> Result<Self, InvalidDistribution> {
        Ok(match text {
            "range" => Self::Range,
            "random" => Self::Random,
            _ => Self::Drawn(Arc::new(Keys::parse(text).map_err(InvalidDistribution)?)),
        })
    }
}

impl KeyArgs {
    /// `None` if neither option is given.
    pub fn choice(&self) -> CliResult<Option<KeyChoice>> {
        let range = self.record_key_range.map(i32::unsigned_abs);

        Ok(Some(match (&self.key_distribution, range) {
            (None, None) => return Ok(None),
            (Some(KeyDistribution::Range), Some(range)) => KeyChoice::Range(range),
            (Some(KeyDistribution::Random), Some(range)) => KeyChoice::Random(range),
            (Some(KeyDistribution::Drawn(keys)), None) if matches!(**keys, Keys::None) => KeyChoice::None,
            (Some(KeyDistribution::Drawn(keys)), None) => KeyChoice::Drawn(keys.clone()),
            (Some(KeyDistribution::Range | KeyDistribution::Random), None) => {
                return Err(CliError::usage(
                    "--key-distribution range and random need --record-key-range",
                ));
            }
            (_, Some(_)) => {
                return Err(CliError::usage(
                    "--record-key-range needs --key-distribution range or random",
                ));
            }
        }))
    }
}
