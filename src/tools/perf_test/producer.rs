//! `kt perf-test producer`
//!
//! The test of producers (Kafka: `ProducerPerformance`).

use std::io::{self, Write};
use std::time::Duration;

use clap::ArgGroup;
use kt_client::props::Properties;
use kt_formats::boxed;
use kt_frame::args::names;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Choice, ConnectionOptions, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::library::Library;
use kt_perf::payloads::Payload;
use kt_perf::producer::{MAX_ERRORS_KEPT, Options, Outcome, Plan, ProducerTest, UNLIMITED};
use kt_perf::rate::Rate;
use kt_perf::records::KeyChoice;
use kt_perf::result::{EarlyEnd, Step};
use kt_perf::setup::Setup;
use kt_perf::summary::Summary;
use kt_perf::threshold::Scope;
use kt_perf::workload::describe_rates;

use super::host::Live;
use super::live_data::{admit, record_mark};
use super::load::LoadArgs;
use super::new_topic::MissingTopic;
use super::sending::SendingArgs;
use super::values::{self, Speed, Warmup};
use super::verdict::{Judging, VerdictArgs};
use super::{
    DEFAULT_RECORD_BYTES, DEFAULT_RECORDS, Defaults, OnSignal, Tuning, check_record_size, extra_output, kafka_text,
    prints_kafkas_lines, producer_properties, summary, test_failed, warn_of_debug_build, warn_of_deprecated,
};

pub(super) static COMMAND: Command = Command {
    name: "perf-test producer",
    is_listed_alone: true,
    about: "Measure how fast records can be written",
    purpose: Purpose::Performance,
    examples: &[
        (
            "kt perf-test producer load-test --num-records 1000",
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
#[command(mut_arg("command_property", |arg| arg.num_args(1..)))]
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
    #[arg(long, value_name = "KEY=VALUE", num_args = 1.., hide = true)]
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
    defaults: Defaults,
    has_default_library: bool,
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

        Ok(Request {
            workload,
            conduct,
            tuning: self.sending.tuning.into(),
            properties,
            config_file: self.producer_config,
            notices,
            defaults,
            has_default_library: self.sending.library.is_none(),
        })
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Request) -> CliResult {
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

        if request.has_default_library && !plan.props.contains_key(MAX_IN_FLIGHT) {
            let limit = format!("-X {MAX_IN_FLIGHT}={DEFAULT_MAX_IN_FLIGHT}");
            request.defaults.options.push(limit);
            plan.props.set(MAX_IN_FLIGHT, DEFAULT_MAX_IN_FLIGHT);
        }
        request.defaults.print(ui)?;

        run(ui, plan, request.conduct).await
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

pub(crate) const DEFAULT_REPORTING_INTERVAL_MS: i64 = 5000;
const DEFAULT_TRANSACTION_MS: i64 = 3000;

const MAX_IN_FLIGHT: &str = "max.in.flight.requests.per.connection";
/// Java's limit. librdkafka has practically none, and sends a request for each partition after every `linger.ms`. A
/// broker handles a connection's requests one by one, so if it is busy, they queue up and the test measures that queue.
/// With a limit, the batches grow instead.
const DEFAULT_MAX_IN_FLIGHT: &str = "5";

/// What a producer test sends.
#[derive(Debug)]
pub(crate) struct Workload {
    pub topic: String,
    pub records: u64,
    /// Records per second. Negative for no limit.
    pub throughput: f64,
    pub warmup_records: u64,
    pub reporting_interval_ms: i64,
    pub payload: Payload,
    pub transactional_id: Option<String>,
    pub transaction_ms: Option<i64>,
    pub prints_metrics: bool,
}

impl Workload {
    /// Opens the cluster, and adds the producer's properties.
    pub fn into_plan(self, ui: &Ui, session: &Session, cluster: Choice) -> CliResult<Plan> {
        let target = cluster.limiting_all_waits().open(ui, session, Access::Change)?;
        let mut props = producer_properties(ui, &target);
        props.set_default("client.id", kt_java::perf_clients::PRODUCER);

        // An id, also one among the properties, or a duration is enough to turn transactions on.
        if let Some(id) = self.transactional_id {
            props.set("transactional.id", id);
        } else if self.transaction_ms.is_some() && !props.contains_key("transactional.id") {
            props.set(
                "transactional.id",
                format!("performance-producer-{}", uuid::Uuid::new_v4()),
            );
        }
        target.typed.report_overridden(ui, &props)?;
        let has_transactions = props.contains_key("transactional.id");

        Ok(Plan {
            topic: self.topic,
            records: self.records,
            throughput: self.throughput,
            warmup: self.warmup_records,
            reporting_interval_ms: self.reporting_interval_ms,
            payload: self.payload,
            props,
            transaction_ms: has_transactions.then(|| self.transaction_ms.unwrap_or(DEFAULT_TRANSACTION_MS)),
            print_metrics: self.prints_metrics,
        })
    }
}

/// How a test is run and shown, besides its [`Plan`].
#[derive(Debug)]
pub(crate) struct Conduct {
    pub options: Options,
    pub judging: Judging,
    pub on_signal: OnSignal,
    /// Whether progress lines were asked for. Kafka's text has them anyway.
    pub wants_progress: bool,
    /// Whether Kafka's text gets a line with latencies to the microsecond, which options that Kafka lacks have added.
    pub prints_exact_latencies: bool,
}

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, plan: Plan, conduct: Conduct) -> CliResult {
    let library = conduct.options.library;
    let settings = settings(&plan, &conduct.options);
    let props = plan.props.clone();
    let topics = [plan.topic.clone()];
    if let Payload::Random(size) = plan.payload {
        check_record_size(size, &props)?;
    }

    // Invalid properties are reported without a cluster.
    library.check_producer(&props).map_err(test_failed)?;
    let has_keys = conduct.options.keys.count().is_some();
    let (admission, missing) = admit(ui, &props, &plan.topic, has_keys).await?;

    let mut options = conduct.options.clone();
    options.headers.extend(record_mark(ui, &plan.payload));

    let test = ProducerTest::new(admission, plan, options).map_err(test_failed)?;
    let stop = conduct.on_signal.stop();

    let run_once = async |ui: &mut Ui| {
        let has_progress = conduct.wants_progress || prints_kafkas_lines(ui);
        let live = Live::start(ui, has_progress && (ui.out_is_terminal() || !kafka_text(ui)));

        let mut nowhere = io::sink();
        let progress: &mut dyn Write = if has_progress { extra_output(ui) } else { &mut nowhere };
        let mut outcome = test
            .run(progress, stop.clone(), &live.host)
            .await
            .map_err(test_failed)?;
        drop(live);

        if let Some(shortfall) = &outcome.shortfall {
            // Kafka's tool does not look for the records, and succeeds.
            ui.print_err(&ui.worded(format!("warning: {shortfall}"), shortfall.to_string()))?;
            if ui.dialect().has_safeguards() {
                outcome.result.details.early_end.get_or_insert(EarlyEnd::RecordsMissing);
            }
        }

        // A cluster that has taken no record may not answer either.
        let asks_cluster = conduct.judging.needs_setup(ui) && outcome.result.summary.records > 0;
        outcome.result.setup = Setup::find(asks_cluster, library, &props, &topics).await;
        outcome.result.setup.settings.extend(settings.settings.clone());

        print_outcome(ui, &mut outcome, &conduct)?;
        Ok(outcome.result)
    };
    let end = conduct.judging.run(ui, run_once).await;

    end.and(MissingTopic::report_if_created(missing, ui).await)
}

/// The options that shape the load.
fn settings(plan: &Plan, options: &Options) -> Setup {
    let (payload, value) = match &plan.payload {
        Payload::Random(size) => ("record-size", size.to_string()),
        Payload::Chosen(all) => {
            let bytes: usize = all.iter().map(Vec::len).sum();
            (
                "payload-file",
                format!("{} payloads of {bytes} bytes in all", all.len()),
            )
        }
        Payload::Monotonic => ("payload-monotonic", true.to_string()),
    };
    let has_keys = !matches!(options.keys, KeyChoice::None);

    let mut setup = Setup::default();
    setup.set_option(payload, Some(value));
    setup.set_option("num-records", (plan.records != UNLIMITED).then_some(plan.records));
    setup.set_option("duration", options.duration.map(humantime::format_duration));
    setup.set_option("throughput", Some(plan.throughput));
    setup.set_option("warmup-records", (plan.warmup > 0).then_some(plan.warmup));
    setup.set_option(
        "warmup",
        (!options.warmup.is_zero()).then(|| humantime::format_duration(options.warmup)),
    );
    setup.set_option("transaction-duration-ms", plan.transaction_ms);
    setup.set_option("key-distribution", has_keys.then_some(&options.keys));
    setup.set_option("record-key-range", options.keys.kafkas_range());
    setup.set_option(
        "headers",
        (!options.headers.is_empty()).then_some(options.headers.len()),
    );
    setup.set_option(
        "rate",
        (!options.stages.is_empty()).then(|| describe_rates(&options.stages)),
    );
    setup.set_option("random-seed", options.seed);
    setup
}

fn print_outcome(ui: &mut Ui, outcome: &mut Outcome, conduct: &Conduct) -> CliResult {
    let summary = &outcome.result.summary;
    let mut errors: Vec<_> = outcome.errors.iter().map(ToString::to_string).collect();

    // Kafka's tool prints an error for every record. Under `kt`, the verdict has their number.
    if ui.takes_notes() {
        errors.dedup();
    } else if summary.failed > MAX_ERRORS_KEPT as u64 {
        errors.push(format!("{} records failed", summary.failed));
    }
    errors.iter().try_for_each(|error| ui.print_err(error))?;

    if prints_kafkas_lines(ui) {
        if conduct.prints_exact_latencies {
            outcome.lines.extend(exact_latencies(summary));
        }
        outcome
            .lines
            .extend((1..).zip(&outcome.result.details.steps).map(stage_line));
        outcome.lines.iter().try_for_each(|line| writeln!(ui.out(), "{line}"))?;
    }

    for table in outcome.metrics.drain(..) {
        table.print(extra_output(ui))?;
    }
    Ok(())
}

fn stage_line((number, step): (usize, &Step)) -> String {
    let mut line = format!(
        "Stage {number}: {:.1} of {:.1} records/sec for {} ms",
        step.records_per_sec, step.target_rate, step.duration_ms
    );

    if let (Some(p50), Some(p99)) = (step.p50_ms, step.p99_ms) {
        line += &format!(", {p50:.3} ms 50th, {p99:.3} ms 99th");
    }
    line + "."
}

fn exact_latencies(summary: &Summary) -> Option<String> {
    let latency = summary.latency.as_ref()?;

    Some(format!(
        "Clients: {}. Latency from {}: {:.3} ms 50th, {:.3} ms 90th, {:.3} ms 99th, {:.3} ms 99.9th, {:.3} ms 99.99th, {:.3} ms max.",
        summary.clients,
        summary.latency_from.as_deref()?,
        latency.p50_ms,
        latency.p90_ms,
        latency.p99_ms,
        latency.p999_ms,
        latency.p9999_ms,
        latency.max_ms
    ))
}
