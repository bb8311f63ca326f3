//! `kt perf-test e2e-latency`

use clap::ArgGroup;
use kt_frame::args::byte_size;
use kt_frame::args::names;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{ConnectionOptions, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::round_trip::Test;
use kt_perf::threshold::Scope;

use super::client::CODECS;
use super::verdict::VerdictArgs;
use super::{DEFAULT_RECORD_BYTES, Defaults, values, warn_of_no_effect};
use crate::requests::perf_test::e2e_latency::{self, ACKS, LatencyTest};
use crate::requests::perf_test::{summary, warn_of_debug_build};

pub(super) static COMMAND: Command = Command {
    name: "perf-test e2e-latency",
    about: "Measure the time from producer to consumer\n\n\
            The test sends one record at a time and reads it back.",
    purpose: Purpose::Performance,
    examples: &[(
        "kt perf-test e2e-latency latency --num-records 10",
        "Measure the latency of 10 records of 100 bytes",
    )],
    shapes: summary::SHAPES,
    exit_codes: super::EXIT_CODES,
    effect: Effect::Other,
    ..Command::of::<Args>()
};

const DEFAULT_RECORDS: u32 = 10_000;

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("destination").required(true).args(["name", "topic"])))]
// Kafka's tool takes `--command-config` without a value.
#[command(mut_arg("command_config", |option| option.num_args(0..=1)))]
struct Args {
    /// Topic to write to and read from. It is created if it does not exist.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Option<String>,
    /// Number of records to send (10000 by default).
    #[arg(short, long, value_name = "N", value_parser = values::count::<u32>)]
    num_records: Option<u32>,
    /// Size of each value, such as 1KiB (100 bytes by default).
    #[arg(long, value_name = "SIZE", value_parser = values::size)]
    record_size: Option<usize>,
    /// Wait for the leader (1), or for all replicas (the default).
    #[arg(long, value_name = "ACKS", visible_alias = "acks", value_parser = ACKS, hide_possible_values = true)]
    producer_acks: Option<String>,
    /// none, gzip, snappy, lz4 or zstd.
    #[arg(long, value_name = "CODEC", value_parser = CODECS, hide_possible_values = true)]
    compression: Option<String>,

    /// Size of each key. By default, records have none.
    #[arg(long, value_name = "SIZE", value_parser = values::size, num_args = 0..=1, help_heading = "Records")]
    record_key_size: Option<usize>,
    /// Number of headers of each record.
    #[arg(long, value_name = "N", num_args = 0..=1, help_heading = "Records")]
    num_headers: Option<usize>,
    /// Size of each header's key.
    #[arg(long, value_name = "SIZE", value_parser = values::size, num_args = 0..=1, help_heading = "Records")]
    record_header_key_size: Option<usize>,
    /// Size of each header's value, or -1 for null.
    #[arg(long, value_name = "SIZE", value_parser = byte_size::parse::<i32>, num_args = 0..=1, help_heading = "Records")]
    #[arg(allow_negative_numbers = true)]
    record_header_size: Option<i32>,
    #[command(flatten)]
    verdict: VerdictArgs,

    /// The rest of Kafka's deprecated form, whose first word is the servers: TOPIC RECORDS ACKS SIZE, and perhaps FILE.
    #[arg(hide = true, conflicts_with_all = ["bootstrap_server", "num_records", "record_size", "producer_acks"])]
    deprecated_words: Vec<String>,
}

struct Request {
    test: LatencyTest,
    /// The servers and the properties file of Kafka's deprecated form.
    servers: Option<String>,
    config_file: Option<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(mut self, ui: &Ui) -> CliResult<Request> {
        warn_of_debug_build(ui)?;

        let mut servers = None;
        if !self.deprecated_words.is_empty() {
            servers = self.name.take();
            self.read_deprecated_words()?;
            ui.warn(
                "warning: positional arguments are deprecated; use --bootstrap-server, --topic, --num-records, \
                 --producer-acks, --record-size and --command-config instead",
            )?;
        }

        Ok(Request {
            servers,
            config_file: self.deprecated_words.get(4).cloned(),
            test: self.into_test(ui)?,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        request.test.judging.prepare()?;

        let given = session.options().given();
        let given = ConnectionOptions {
            servers: given.servers.or(request.servers.as_deref()),
            config_file: given.config_file.or(request.config_file.as_deref()),
            ..given
        };

        e2e_latency::run(ui, session, session.choose_with(ui, given)?, request.test).await
    }
}

impl Args {
    fn read_deprecated_words(&mut self) -> CliResult {
        let ([topic, records, acks, size] | [topic, records, acks, size, _]) = &self.deprecated_words[..] else {
            return Err(CliError::usage(format!(
                "unexpected argument '{}'",
                self.deprecated_words[0]
            )));
        };
        if !ACKS.contains(&acks.as_str()) {
            return Err(invalid_word(acks, "the acks must be 1 or all"));
        }

        self.topic = Some(names::parse(topic).map_err(|e| invalid_word(topic, e))?);
        self.num_records = Some(values::count(records).map_err(|e| invalid_word(records, e))?);
        self.producer_acks = Some(acks.clone());
        self.record_size = Some(values::size(size).map_err(|e| invalid_word(size, e))?);
        Ok(())
    }

    fn into_test(self, ui: &Ui) -> CliResult<LatencyTest> {
        let headers = self.num_headers.unwrap_or(0);
        if headers == 0 && self.record_header_key_size.is_some() {
            warn_of_no_effect(ui, "record-header-key-size", "without --num-headers")?;
        }
        if headers == 0 && self.record_header_size.is_some() {
            warn_of_no_effect(ui, "record-header-size", "without --num-headers")?;
        }
        if self.record_header_size.is_some_and(|size| size < -1) {
            return Err(CliError::usage("--record-header-size must be a size, or -1 for null"));
        }

        let mut defaults = Defaults::default();
        let test = Test {
            topic: self.name.or(self.topic).unwrap_or_default(),
            records: defaults.fill("num-records", self.num_records, DEFAULT_RECORDS),
            value: defaults.fill("record-size", self.record_size, DEFAULT_RECORD_BYTES),
            key: self.record_key_size.unwrap_or(0),
            headers,
            header_key: self.record_header_key_size.unwrap_or(0),
            header_value: usize::try_from(self.record_header_size.unwrap_or(0)).ok(),
        };
        let acks = defaults.fill("producer-acks", self.producer_acks, "all".to_owned());
        defaults.print(ui)?;

        Ok(LatencyTest {
            test,
            acks,
            compression: self.compression,
            judging: self.verdict.judging(Scope::RoundTrips)?,
        })
    }
}

fn invalid_word(word: &str, why: impl std::fmt::Display) -> CliError {
    CliError::usage(format!("invalid argument '{word}': {why}"))
}
