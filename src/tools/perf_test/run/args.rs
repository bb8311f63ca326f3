//! The options of `kt perf-test run`. Each overrides the workload's file and the driver's.

use std::time::Duration;

use kt_frame::args::kind::OptionKind;
use kt_frame::args::{byte_size, names};

use crate::perf_test::load::KeyArgs;
use crate::perf_test::sending::{SendingArgs, pair};
use crate::perf_test::values;
use crate::perf_test::verdict::VerdictArgs;

#[derive(Debug, clap::Args)]
#[command(mut_arg("rate", |rate| rate.alias("throughput")))]
pub(super) struct Args {
    /// A workload file of OpenMessaging Benchmark.
    #[arg(value_name = "WORKLOAD", value_parser = names::parse)]
    pub file: Option<String>,
    #[command(flatten)]
    pub sending: SendingArgs,
    /// How long to measure (30s by default, or 10s for each step of --find-max).
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = values::positive_duration)]
    pub duration: Option<Duration>,
    /// How long to send before that (5s by default, 2s for each step, and none with -n).
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = values::duration)]
    pub warmup: Option<Duration>,
    /// Find the highest rate that is sustained, and meets --require.
    #[arg(long, conflicts_with_all = ["stage", "backlog", "num_records"])]
    pub find_max: bool,
    /// First pause the consumers until they are this far behind, such as 1GB.
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<u64>, conflicts_with = "stage")]
    pub backlog: Option<u64>,
    /// A driver file of OpenMessaging Benchmark, with client and topic settings.
    #[arg(long, value_name = "FILE", value_parser = names::parse)]
    pub driver: Option<String>,

    /// Write to this existing topic, which keeps the test's records.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse, help_heading = "Topics")]
    #[arg(conflicts_with_all = ["topics", "partitions", "replication_factor", "topic_config"])]
    pub topic: Option<String>,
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
    #[arg(long, alias = "clients", value_name = "N", value_parser = values::count::<usize>, help_heading = "Client")]
    pub producers: Option<usize>,
    /// Consumer groups of each topic (1 by default).
    #[arg(long, value_name = "N", help_heading = "Client")]
    pub groups: Option<usize>,
    /// Consumers in each group (1 by default).
    #[arg(long, value_name = "N", value_parser = values::count::<usize>, help_heading = "Client")]
    pub consumers: Option<usize>,
    #[command(flatten)]
    pub keys: KeyArgs,

    #[command(flatten)]
    pub verdict: VerdictArgs,
    /// Write the result in the format of OpenMessaging Benchmark.
    #[arg(long, value_name = "FILE", value_parser = names::parse, help_heading = "Verdict", add = OptionKind::Output)]
    pub omb_result: Option<String>,
}
