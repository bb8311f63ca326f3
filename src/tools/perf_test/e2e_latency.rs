//! `kt perf-test e2e-latency`
//!
//! Sends one record at a time and reads it back (Kafka: `EndToEndLatency`).
//!
//! Two internals differ. The fetch waits at the broker for the record, where Java's consumer polls in a loop
//! (`fetch.max.wait.ms=0`). And the position is not committed at the end: Java commits it for a group that is never
//! used again.

use std::time::{Duration, Instant};

use clap::ArgGroup;
use kt_changes::writes::Admission;
use kt_client::admin::{Admin, NewTopic};
use kt_client::diagnostics::dependencies;
use kt_client::produce::max_block;
use kt_client::props::Properties;
use kt_client::{Bootstrap, ConnectConfig, librdkafka};
use kt_formats::wire::ErrorCode;
use kt_frame::args::tool::Purpose;
use kt_frame::args::{byte_size, names};
use kt_frame::cluster::{Access, Choice, ConnectionOptions, Session, Target};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::process::shutdown;
use kt_frame::{CliError, CliResult, Ui};
use kt_java::number::java_double;
use kt_perf::display;
use kt_perf::library::Library;
use kt_perf::payloads::Payload;
use kt_perf::recorder::Recorder;
use kt_perf::result::TestResult;
use kt_perf::round_trip::{self, Clients, Test};
use kt_perf::setup::Setup;
use kt_perf::summary::Latency;
use kt_perf::threshold::Scope;

use super::client::CODECS;
use super::host::Live;
use super::live_data::{admit, record_mark};
use super::verdict::{Judging, VerdictArgs};
use super::{
    DEFAULT_RECORD_BYTES, Defaults, Tuning, check_record_size, construction_error, prints_kafkas_lines,
    producer_properties, summary, test_failed, values, warn_of_debug_build, warn_of_no_effect,
};

pub(super) static COMMAND: Command = Command {
    name: "perf-test e2e-latency",
    is_listed_alone: true,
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

        run(ui, session, session.choose_with(ui, given)?, request.test).await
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
            mark: None,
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

/// The values of `acks` with which a producer gets a response.
pub(crate) const ACKS: [&str; 2] = ["1", "all"];

const STATUS_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub(crate) struct LatencyTest {
    pub test: Test,
    /// One of [`ACKS`].
    pub acks: String,
    pub compression: Option<String>,
    pub judging: Judging,
}

pub(crate) async fn run(ui: &mut Ui, session: &Session, cluster: Choice, mut request: LatencyTest) -> CliResult {
    let typed = cluster.overrides().clone();
    let target = cluster.limiting_all_waits().open(ui, session, Access::Change)?;

    let mut props = producer_properties(ui, &target);
    let tuning = Tuning {
        acks: None,
        compression: request.compression.clone(),
    };
    tuning.apply(ui, &typed, &mut props)?;

    let (consumer_props, producer_props) = client_props(&props, &request.acks);
    target.typed.report_overridden(ui, &consumer_props)?;
    target.typed.report_overridden(ui, &producer_props)?;

    check_record_size(record_bytes(&request.test), &producer_props)?;
    let has_keys = request.test.key > 0;
    let (admission, _) = admit(ui, &props, &request.test.topic, has_keys).await?;
    request.test.mark = record_mark(ui, &Payload::Random(request.test.value));

    let run_once = async |ui: &mut Ui| measure(ui, &admission, &target, &props, &request).await;
    request.judging.run(ui, run_once).await
}

/// The memory that one record takes.
fn record_bytes(test: &Test) -> usize {
    let header = size_of::<(String, Vec<u8>)>() + test.header_key + test.header_value.unwrap_or(0);

    test.headers
        .saturating_mul(header)
        .saturating_add(test.key + test.value)
}

async fn measure(
    ui: &mut Ui,
    admission: &Admission,
    target: &Target,
    props: &Properties,
    request: &LatencyTest,
) -> CliResult<TestResult> {
    let test = &request.test;
    let (consumer_props, producer_props) = client_props(props, &request.acks);

    // Only for its errors: Java creates the consumer before the producer, so bad properties show up here first.
    librdkafka::consumer(&consumer_props).map_err(|e| construction_error("consumer", e))?;
    let (producer, reports) = admission
        .start_acked(&producer_props)
        .map_err(|e| construction_error("producer", e))?;

    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(target.bootstrap_servers().to_owned()),
        props: consumer_props,
    };
    let admin = Admin::connect(&connect.inside_client()).await?;
    create_topic_if_missing(ui, &admin, &test.topic).await?;
    let starts = round_trip::starts(&admin, &test.topic, max_block(&producer_props))
        .await
        .map_err(test_failed)?;

    let topics = std::slice::from_ref(&test.topic);
    let mut setup = Setup::find(request.judging.needs_setup(ui), Library::Librdkafka, props, topics).await;
    add_settings(&mut setup, test, &request.acks);

    dependencies::add_writes(&producer_props, &test.topic);
    let live = Live::start(ui, prints_kafkas_lines(ui) && ui.out_is_terminal());
    let mut clients =
        Clients::new((producer, reports), producer_props, &connect, starts, live.host.clone()).map_err(test_failed)?;

    let mut recorder = Recorder::new("e2e-latency");
    let mut shown_at = Instant::now();
    for n in 0..test.records {
        shutdown::report_progress(move || format!("{n} records have made the round trip"));
        let elapsed = clients.measure(test).await.map_err(test_failed)?;
        recorder.add_latency(elapsed.as_micros() as u64, (test.value + test.key) as u64);

        let elapsed_ms = elapsed.as_nanos() as f64 / 1000.0 / 1000.0;
        if n % 1000 == 0 && prints_kafkas_lines(ui) {
            writeln!(ui.out(), "{n}\t{}", java_double(elapsed_ms))?;
            ui.flush()?;
        }
        if shown_at.elapsed() >= STATUS_INTERVAL {
            live.host.show(format!(
                "{} read back, the last after {}",
                display::records(n.into()),
                display::millis(elapsed_ms)
            ));
            shown_at = Instant::now();
        }
    }

    let mut result = TestResult::new(recorder.finish(1, 0));
    result.setup = setup;
    drop(live);

    if let Some(latency) = &result.summary.latency
        && prints_kafkas_lines(ui)
    {
        print_results(ui, latency)?;
    }
    Ok(result)
}

fn add_settings(setup: &mut Setup, test: &Test, acks: &str) {
    let header_size = test
        .header_value
        .map_or_else(|| "-1".to_owned(), |size| size.to_string());

    setup.set_option("num-records", Some(test.records));
    setup.set_option("producer-acks", Some(acks));
    setup.set_option("record-size", Some(test.value));
    setup.set_option("record-key-size", Some(test.key));
    setup.set_option("num-headers", Some(test.headers));
    setup.set_option("record-header-key-size", Some(test.header_key));
    setup.set_option("record-header-size", Some(header_size));
}

/// Returns the consumer's properties and the producer's.
fn client_props(given: &Properties, acks: &str) -> (Properties, Properties) {
    let mut consumer = given.clone();
    let group = format!("test-group-{}", chrono::Utc::now().timestamp_millis());
    for (key, value) in [
        ("group.id", group.as_str()),
        ("enable.auto.commit", "false"),
        ("auto.offset.reset", "latest"),
        ("fetch.max.wait.ms", "0"),
    ] {
        consumer.set(key, value);
    }
    let mut producer = given.clone();
    for (key, value) in [
        ("linger.ms", "0"),
        ("max.block.ms", "9223372036854775807"),
        ("acks", acks),
    ] {
        producer.set(key, value);
    }
    (consumer, producer)
}

async fn create_topic_if_missing(ui: &mut Ui, admin: &Admin, topic: &str) -> CliResult {
    let topics = admin.list_topics(true).await.map_err(|e| {
        CliError::failed(match e.code {
            ErrorCode::REQUEST_TIMED_OUT => "Timeout expired while fetching topic metadata".to_owned(),
            _ => e.text().to_owned(),
        })
    })?;
    if topics.iter().any(|listed| listed.name == topic) {
        return Ok(());
    }

    ui.print_notice(&format!(
        "Topic \"{topic}\" does not exist. Will create topic with 1 partition(s) and replication factor = 1"
    ))?;
    let new = NewTopic {
        name: topic.to_owned(),
        partitions: Some(1),
        replication_factor: Some(1),
        ..NewTopic::default()
    };
    for (_, created) in admin.create_topics(&[new], false).await {
        if let Err(e) = created {
            ui.print_notice(&format!("Creation of topic {topic} failed"))?;
            return Err(CliError::failed(e.in_execution_exception().to_string()));
        }
    }
    Ok(())
}

/// Prints Kafka's last two lines.
fn print_results(ui: &mut Ui, latency: &Latency) -> CliResult {
    let [p50, p99, p999] = [latency.p50_ms, latency.p99_ms, latency.p999_ms].map(f64::floor);

    writeln!(ui.out(), "Avg latency: {:.4} ms", latency.mean_ms)?;
    writeln!(ui.out(), "Percentiles: 50th = {p50}, 99th = {p99}, 99.9th = {p999}")?;
    Ok(())
}
