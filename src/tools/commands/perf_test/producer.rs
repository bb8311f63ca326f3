//! `kt perf-test producer`

use std::time::Duration;

use clap::ArgGroup;
use kt_client::props::Properties;
use kt_frame::args::names;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{ConnectionOptions, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::library::Library;
use kt_perf::payloads::Payload;
use kt_perf::producer::{Options, UNLIMITED};
use kt_perf::rate::Rate;
use kt_perf::threshold::Scope;

use super::load::LoadArgs;
use super::sending::SendingArgs;
use super::values::{Speed, Warmup};
use super::verdict::VerdictArgs;
use super::{DEFAULT_RECORD_BYTES, DEFAULT_RECORDS, Defaults, values, warn_of_deprecated};
use crate::requests::perf_test::producer::{self, Conduct, DEFAULT_REPORTING_INTERVAL_MS, Workload};
use crate::requests::perf_test::{OnSignal, Tuning, summary, warn_of_debug_build};

pub(super) static COMMAND: Command = Command {
    name: "perf-test producer",
    about: "Measure how fast records can be written",
    purpose: Purpose::Performance,
    examples: &[
        (
            "kt perf-test producer orders --num-records 1000",
            "Write 1,000 records of 100 bytes as fast as possible",
        ),
        (
            "kt perf-test producer TOPIC --duration 1m --rate 5MB/s --record-size 1KB --require 'p99<50ms'",
            "Fail if the latency at a fixed rate is too high",
        ),
    ],
    shapes: summary::SHAPES,
    exit_codes: super::EXIT_CODES,
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("destination").required(true).args(["name", "topic"])))]
struct Args {
    /// Topic to write to.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Option<String>,
    #[command(flatten)]
    sending: SendingArgs,
    /// Kafka's form of --rate: records per second, or -1 for no limit.
    #[arg(long, value_name = "RATE", allow_negative_numbers = true, conflicts_with_all = ["rate", "stage"])]
    throughput: Option<f64>,
    #[command(flatten)]
    load: LoadArgs,

    /// Send the numbers from 0 as records.
    #[arg(long, group = "payload", conflicts_with = "stage", help_heading = "Records")]
    payload_monotonic: bool,
    /// Send in transactions with this id.
    #[arg(long, value_name = "ID", value_parser = names::parse, help_heading = "Records")]
    transactional_id: Option<String>,
    /// Send in transactions that last this long (3000 by default).
    #[arg(long, value_name = "MS", value_parser = values::positive_millis, help_heading = "Records")]
    transaction_duration_ms: Option<i64>,

    /// Leave the first records out of the results, or a time such as 5s. Also --warmup.
    #[arg(long = "warmup-records", alias = "warmup", value_name = "N|DURATION", value_parser = values::warmup)]
    #[arg(allow_negative_numbers = true, help_heading = "Measurement")]
    warmup: Option<Warmup>,
    /// Time between progress lines (5s by default).
    #[arg(long, value_name = "MS", value_parser = values::positive_millis, help_heading = "Measurement")]
    reporting_interval: Option<i64>,
    /// Print the producer's metrics at the end.
    #[arg(long, help_heading = "Measurement")]
    print_metrics: bool,
    #[command(flatten)]
    verdict: VerdictArgs,

    /// The deprecated name of --command-property.
    #[arg(long, value_name = "KEY=VALUE", hide = true)]
    producer_props: Vec<String>,
    /// The deprecated name of --command-config.
    #[arg(
        long = "producer.config",
        value_name = "FILE",
        hide = true,
        conflicts_with = "command_config"
    )]
    producer_config: Option<String>,
}

struct Request {
    workload: Workload,
    conduct: Conduct,
    tuning: Tuning,
    /// The values of the deprecated options.
    properties: Properties,
    config_file: Option<String>,
    /// What Kafka's tool prints about the payload file.
    notices: Vec<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(mut self, ui: &Ui) -> CliResult<Request> {
        warn_of_debug_build(ui)?;
        self.warn(ui)?;

        if !self.sending.stage.is_empty() {
            self.load.duration = Some(self.sending.stage.iter().map(|stage| stage.duration).sum());
        }

        let mut defaults = Defaults::default();
        let mut notices = Vec::new();
        let workload = self.workload(ui, &mut defaults, &mut notices)?;
        let library = defaults.fill("library", self.sending.library.map(Library::from), Library::Librdkafka);

        let conduct = Conduct {
            options: Options {
                stages: self.sending.stages(workload.payload.mean_bytes().unwrap_or_default()),
                headers: self.sending.headers(),
                warmup: match self.warmup {
                    Some(Warmup::Time(time)) => time,
                    Some(Warmup::Records(_)) | None => Duration::ZERO,
                },
                ..self.load.options(library, self.sending.random_seed)?
            },
            judging: self.verdict.judging(Scope::Producers)?,
            on_signal: OnSignal::PrintResult,
            wants_progress: self.reporting_interval.is_some(),
            prints_exact_latencies: self.load.goes_beyond_kafka() || self.verdict.report.is_some(),
        };
        let properties = self.properties()?;
        defaults.print(ui)?;

        Ok(Request {
            workload,
            conduct,
            tuning: self.sending.tuning.into(),
            properties,
            config_file: self.producer_config,
            notices,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        request.notices.iter().try_for_each(|notice| ui.print_notice(notice))?;
        request.conduct.judging.prepare()?;

        let given = session.options().given();
        let given = ConnectionOptions {
            servers: given.servers.or(request.properties.get("bootstrap.servers")),
            config_file: given.config_file.or(request.config_file.as_deref()),
            overrides: request.properties.clone(),
            ..given
        };
        let library = request.conduct.options.library;
        let cluster = session
            .choose_with(ui, given)?
            .also_reading(|key| library.has_own_property(key));
        let typed = cluster.overrides().clone();

        let mut plan = request.workload.into_plan(ui, session, cluster)?;
        request.tuning.apply(ui, &typed, &mut plan.props)?;

        producer::run(ui, plan, request.conduct).await
    }
}

impl Args {
    fn warn(&self, ui: &Ui) -> CliResult {
        if !self.producer_props.is_empty() {
            warn_of_deprecated(ui, "producer-props", "command-property")?;
        }
        if self.producer_config.is_some() {
            warn_of_deprecated(ui, "producer.config", "command-config")?;
        }
        Ok(())
    }

    fn workload(&self, ui: &Ui, defaults: &mut Defaults, notices: &mut Vec<String>) -> CliResult<Workload> {
        let records = match self.load.duration {
            Some(_) => self.sending.num_records.unwrap_or(UNLIMITED),
            None => defaults.fill("num-records", self.sending.num_records, DEFAULT_RECORDS),
        };

        let warmup_records = match self.warmup {
            Some(Warmup::Records(records)) => records,
            Some(Warmup::Time(_)) | None => 0,
        };
        if warmup_records >= records {
            return Err(CliError::usage(format!(
                "--warmup-records must be less than --num-records, which is {records}"
            )));
        }

        let payload = match self.sending.users_values(ui, notices)? {
            Some(payload) => payload,
            None if self.sending.record_size == Some(0) => {
                return Err(CliError::usage("--record-size must be greater than zero"));
            }
            None if self.payload_monotonic => Payload::Monotonic,
            None => Payload::Random(defaults.fill("record-size", self.sending.record_size, DEFAULT_RECORD_BYTES)),
        };
        let throughput = match (self.sending.rate, payload.mean_bytes()) {
            (None, _) if !self.sending.stage.is_empty() => -1.0,
            (None, _) => defaults.fill("throughput", self.throughput, -1.0),
            (Some(Speed::Unlimited), _) => -1.0,
            (Some(Speed::Limited(Rate::Bytes(_))), None) => {
                return Err(CliError::usage("with --payload-monotonic, --rate must count records"));
            }
            (Some(Speed::Limited(rate)), bytes) => rate.records_per_second(bytes.unwrap_or_default()),
        };

        Ok(Workload {
            topic: self.name.clone().or(self.topic.clone()).unwrap_or_default(),
            records,
            throughput,
            warmup_records,
            reporting_interval_ms: self.reporting_interval.unwrap_or(DEFAULT_REPORTING_INTERVAL_MS),
            payload,
            transactional_id: self.transactional_id.clone(),
            transaction_ms: self.transaction_duration_ms,
            prints_metrics: self.print_metrics,
        })
    }

    fn properties(&self) -> CliResult<Properties> {
        let mut properties = Properties::new();

        for pair in &self.producer_props {
            // The text may be a password, so the error does not quote it.
            let (key, value) = pair
                .split_once('=')
                .ok_or_else(|| CliError::usage("--producer-props needs KEY=VALUE"))?;
            properties.set(key, value);
        }
        Ok(properties)
    }
}
