//! The options of `kt perf-test run`. Each overrides the workload's file and the driver's.

use std::time::Duration;

use clap::ArgGroup;
use kt_perf::rate::Rate;

use crate::args::{byte_size, names};
use crate::commands::perf_test::client::{LibraryName, TuningArgs};
use crate::commands::perf_test::load::KeyArgs;
use crate::commands::perf_test::values::{self, InvalidValue, Speed};
use crate::commands::perf_test::verdict::VerdictArgs;

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("payload")))]
pub(super) struct Args {
    /// A workload file of OpenMessaging Benchmark.
    #[arg(value_name = "WORKLOAD", value_parser = names::parse)]
    pub file: Option<String>,
    /// Records or bytes per second, such as 20k, 50MB/s or max (10000 by default).
    #[arg(long, alias = "throughput", value_name = "RATE", value_parser = values::speed, allow_negative_numbers = true)]
    pub rate: Option<Speed>,
    /// How long to measure (30s by default, or 10s for each step of --find-max).
    #[arg(long, value_name = "DURATION", value_parser = values::positive_duration)]
    pub duration: Option<Duration>,
    /// How long to send before that (5s by default, or 2s for each step).
    #[arg(long, value_name = "DURATION", value_parser = values::duration)]
    pub warmup: Option<Duration>,
    /// A rate and its time, such as 5k:30s, or a ramp: 0..20k:1m. Repeatable.
    #[arg(long, value_name = "RATE:TIME", value_parser = StageArg::parse, conflicts_with_all = ["rate", "duration", "backlog"])]
    pub stage: Vec<StageArg>,
    /// Find the highest rate that is sustained, and meets --require.
    #[arg(long, conflicts_with_all = ["stage", "backlog"])]
    pub find_max: bool,
    /// First pause the consumers until they are this far behind, such as 1GB.
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<u64>)]
    pub backlog: Option<u64>,
    /// A driver file of OpenMessaging Benchmark, with client and topic settings.
    #[arg(long, value_name = "FILE", value_parser = names::parse)]
    pub driver: Option<String>,

    /// Number of topics (1 by default).
    #[arg(long, value_name = "N", value_parser = values::count::<usize>, help_heading = "Topics")]
    pub topics: Option<usize>,
    /// Partitions of each topic (6 by default).
    #[arg(short, long, value_name = "N", value_parser = values::count::<usize>, help_heading = "Topics")]
    pub partitions: Option<usize>,
    /// Replicas of each partition (the brokers' default).
    #[arg(short, long, value_name = "N", value_parser = values::count::<i16>, help_heading = "Topics")]
    pub replication_factor: Option<i16>,
    /// A config of the topics. Repeatable.
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair, help_heading = "Topics")]
    pub topic_config: Vec<(String, String)>,
    /// How the names of the topics and groups begin.
    #[arg(long, value_name = "TEXT", value_parser = names::parse, default_value = "kt-perf", help_heading = "Topics")]
    pub prefix: String,

    /// Producers of each topic (1 by default).
    #[arg(long, value_name = "N", value_parser = values::count::<usize>, help_heading = "Client")]
    pub producers: Option<usize>,
    /// Consumer groups of each topic (1 by default).
    #[arg(long, value_name = "N", help_heading = "Client")]
    pub groups: Option<usize>,
    /// Consumers in each group (1 by default).
    #[arg(long, value_name = "N", value_parser = values::count::<usize>, help_heading = "Client")]
    pub consumers: Option<usize>,
    /// native (the default), which behaves like Java's clients, or librdkafka.
    #[arg(long, value_name = "NAME", hide_possible_values = true, help_heading = "Client")]
    pub library: Option<LibraryName>,
    #[command(flatten)]
    pub tuning: TuningArgs,

    /// Size of each value, such as 1KB (100 bytes by default).
    #[arg(long, value_name = "SIZE", value_parser = values::size, group = "payload", help_heading = "Records")]
    pub record_size: Option<usize>,
    /// Send lines of this file, chosen at random.
    #[arg(long, value_name = "FILE", value_parser = names::parse, group = "payload", help_heading = "Records")]
    pub payload_file: Option<String>,
    /// Send values that resemble this JSON or file, as 'kt datagen' generates them.
    #[cfg(feature = "schemas")]
    #[arg(long, value_name = "JSON|FILE", value_parser = names::parse, group = "payload", help_heading = "Records")]
    pub sample: Option<String>,
    /// A header of every record. Repeatable.
    #[arg(short = 'H', long, value_name = "NAME=VALUE", value_parser = pair, help_heading = "Records")]
    pub header: Vec<(String, String)>,
    #[command(flatten)]
    pub keys: KeyArgs,

    #[command(flatten)]
    pub verdict: VerdictArgs,
    /// Write the result in the format of OpenMessaging Benchmark.
    #[arg(long, value_name = "FILE", value_parser = names::parse, help_heading = "Verdict")]
    pub omb_result: Option<String>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum InvalidArgument {
    #[error("it needs a rate and a time, as in 5k:30s or 0..20k:1m")]
    Stage,
    #[error("it needs a name, an equals sign and a value")]
    Pair,
    #[error(transparent)]
    Value(#[from] InvalidValue),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct StageArg {
    pub from: Rate,
    pub to: Rate,
    pub duration: Duration,
}

impl StageArg {
    fn parse(text: &str) -> Result<Self, InvalidArgument> {
        let (rates, time) = text.split_once(':').ok_or(InvalidArgument::Stage)?;
        let (from, to) = rates.split_once("..").unwrap_or((rates, rates));

        Ok(Self {
            from: from.parse().map_err(InvalidValue::from)?,
            to: to.parse().map_err(InvalidValue::from)?,
            duration: values::positive_duration(time)?,
        })
    }
}

fn pair(text: &str) -> Result<(String, String), InvalidArgument> {
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.to_owned(), value.to_owned())),
        _ => Err(InvalidArgument::Pair),
    }
}
