//! `kt perf-test share-consumer`
//!
//! The test of a share group (Kafka: `ShareConsumerPerformance`).

use std::time::Duration;

use clap::ArgGroup;
use kt_client::props::Properties;
use kt_client::share::ShareSettings;
use kt_client::{ApiError, ConnectConfig, topic_name};
use kt_formats::wire::ErrorCode;
use kt_frame::args::names;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Choice, Session, log_invalid_topic};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::{CliError, CliResult, Ui};
use kt_perf::library::Library;
use kt_perf::reading::{Job, Outcome, Read, client_id};
use kt_perf::recorder::{float, megabytes};
use kt_perf::result::TestResult;
use kt_perf::setup::Setup;
use kt_perf::share_reader::Reader;
use kt_perf::stats::java_fixed;

use super::host::Live;
use super::live_data::{Checks, mark_member};
use super::reading::{Reading, ReadingArgs, Request};
use super::{
    DEFAULT_RECORDS, Defaults, OnSignal, extra_output, kafka_text, prints_kafkas_lines, summary, test_failed, values,
    warn_of_debug_build, warn_of_no_effect,
};

pub(super) static COMMAND: Command = Command {
    name: "perf-test share-consumer",
    is_listed_alone: true,
    about: "Measure how fast a share group reads\n\n\
            By default, the test reads 1000000 records.",
    purpose: Purpose::Performance,
    examples: &[(
        "kt perf-test share-consumer TOPIC --num-records 100000 --threads 4",
        "Read 100,000 records with four members of a share group",
    )],
    shapes: summary::SHAPES,
    exit_codes: super::EXIT_CODES,
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("source").required(true).args(["name", "topic"])))]
struct Args {
    /// Topic to read.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Option<String>,
    /// Share group.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse, default_value = DEFAULT_GROUP)]
    group: String,
    /// Number of parallel share consumers.
    #[arg(long, value_name = "N", value_parser = values::count::<usize>, default_value = "1")]
    threads: usize,
    #[command(flatten)]
    reading: ReadingArgs,
    /// Print a line for each share consumer at the end.
    #[arg(long, help_heading = "Measurement")]
    show_consumer_stats: bool,
}

impl Verb for Args {
    type Request = Request<ShareConsumerTest>;

    fn request(self, ui: &Ui) -> CliResult<Self::Request> {
        warn_of_debug_build(ui)?;
        if self.show_consumer_stats && !kafka_text(ui) {
            warn_of_no_effect(ui, "show-consumer-stats", "with JSON or CSV")?;
        }

        let mut reading = self.reading.reading(ui, self.threads)?;
        let mut defaults = Defaults::default();
        reading.test.records = Some(defaults.fill("num-records", reading.test.records, DEFAULT_RECORDS));
        defaults.print(ui)?;

        Ok(self.reading.into_request(ShareConsumerTest {
            topic: self.name.or(self.topic).unwrap_or_default(),
            group: self.group,
            prints_each_consumer: self.show_consumer_stats,
            numbers_every_id: false,
            on_signal: OnSignal::PrintResult,
            reading,
        }))
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Self::Request) -> CliResult {
        request.test.reading.judging.prepare()?;

        if request.prints_header && (request.test.reading.has_columns(ui) || request.test.prints_each_consumer) {
            print_header(ui)?;
        }

        let cluster = request.choose_cluster(ui, session)?;
        if let Some(group) = cluster
            .overrides()
            .get("group.id")
            .filter(|_| request.test.group == DEFAULT_GROUP)
        {
            request.test.group = group.to_owned();
        }

        run(ui, session, cluster, request.test).await
    }
}

pub(crate) const DEFAULT_GROUP: &str = "perf-share-consumer";

const HEADER: &str =
    "start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms";

#[derive(Debug)]
pub(crate) struct ShareConsumerTest {
    pub topic: String,
    pub group: String,
    pub prints_each_consumer: bool,
    /// Whether even the user's own `client.id` gets each consumer's number, as with Kafka's script.
    pub numbers_every_id: bool,
    pub on_signal: OnSignal,
    pub reading: Reading,
}

/// Prints the names of the columns. Kafka does so before it reads the properties, so this is not a part of [`run`].
pub(crate) fn print_header(ui: &mut Ui) -> CliResult {
    if kafka_text(ui) {
        writeln!(ui.out(), "{HEADER}")?;
    }
    Ok(())
}

pub(crate) async fn run(ui: &mut Ui, session: &Session, cluster: Choice, request: ShareConsumerTest) -> CliResult {
    let target = cluster.limiting_all_waits().open(ui, session, Access::Change)?;
    let mut props = request.reading.properties(&target, Library::Native, "fetch.max.bytes");
    props.set("group.id", &request.group);
    props.set_default("client.id", kt_java::perf_clients::SHARE_CONSUMER);
    target.typed.report_overridden(ui, &props)?;
    mark_member(ui, &mut props);
    check_names(ui, &props, &request.topic)?;

    if let Some(checks) = Checks::connect(ui, &props).await? {
        let topics = std::slice::from_ref(&request.topic);
        let acknowledges = true;

        checks.before_reading(&request.topic).await?;
        checks.before_joining(&request.group, topics, acknowledges).await?;
    }

    let run_once = async |ui: &mut Ui| read(ui, &props, &request).await;
    request.reading.judging.run(ui, run_once).await
}

fn client_ids(props: &Properties, request: &ShareConsumerTest) -> Vec<String> {
    let clients = request.reading.clients;
    let id_of = |index| match props.get("client.id") {
        Some(id) if clients > 1 && request.numbers_every_id => format!("{id}-{}", index + 1),
        _ => client_id(props, clients, index),
    };

    (0..clients).map(id_of).collect()
}

async fn read(ui: &mut Ui, props: &Properties, request: &ShareConsumerTest) -> CliResult<TestResult> {
    let reading = &request.reading;
    let topics = [request.topic.clone()];
    let mut setup = Setup::find(reading.judging.needs_setup(ui), Library::Native, props, &topics).await;
    setup.set_option("num-records", reading.test.records);

    let live = Live::start(ui, reading.prints_lines(ui));
    let job = Job {
        tool: "share-consumer",
        test: reading.test.clone(),
        props,
        clients: reading.clients,
        host: live.host.clone(),
    };

    let is_wanted = reading.test.records != Some(0);
    let client_ids = client_ids(props, request);
    let mut unused_ids = client_ids.iter();
    let join = |mut props: Properties| {
        props.set("client.id", unused_ids.next().expect("each client has an id"));
        Reader::join(props, topics.clone(), is_wanted)
    };

    let mut outcome = job
        .run(ui.out(), request.on_signal.stop(), join)
        .await
        .map_err(test_failed)?;
    outcome.result.setup = setup;
    drop(live);

    if request.prints_each_consumer && kafka_text(ui) {
        print_each_consumer(ui, &outcome, &client_ids)?;
    }

    reading.warn_of_timeout(ui, &outcome)?;
    if prints_kafkas_lines(ui) {
        writeln!(
            ui.out(),
            "{}, {}",
            outcome.times,
            figures(outcome.total(), outcome.elapsed)
        )?;
    }
    if reading.prints_metrics {
        print_metrics(ui, &outcome, &client_ids)?;
    }

    Ok(outcome.result)
}

fn print_each_consumer(ui: &mut Ui, outcome: &Outcome<()>, client_ids: &[String]) -> CliResult {
    for (number, ((read, ()), client)) in (1..).zip(outcome.clients.iter().zip(client_ids)) {
        let figures = figures(*read, outcome.elapsed);
        writeln!(
            ui.out(),
            "Share consumer {number} having client id {client} consumption metrics- {}, {figures}",
            outcome.times
        )?;
    }
    Ok(())
}

fn print_metrics(ui: &mut Ui, outcome: &Outcome<()>, client_ids: &[String]) -> CliResult {
    for ((read, ()), client) in outcome.clients.iter().zip(client_ids) {
        let name = format!("consumer-share-fetch-manager-metrics:acknowledgements-send-total:{{client-id={client}}}");
        writeln!(
            extra_output(ui),
            "\n{:width$}   Value",
            "Metric Name",
            width = name.len()
        )?;
        writeln!(extra_output(ui), "{name} : {}", java_fixed(float(read.records), 3))?;
    }
    Ok(())
}

/// Returns the errors of Java's share consumer when it is created and when it requests the topic's metadata.
fn check_names(ui: &mut Ui, props: &Properties, topic: &str) -> CliResult {
    ShareSettings::new(&ConnectConfig {
        props: props.clone(),
        ..ConnectConfig::default()
    })
    .map_err(CliError::Exception)?;
    if !topic_name::is_legal(topic) {
        log_invalid_topic(ui, props, topic)?;
        let e = ApiError::with_text(ErrorCode::INVALID_TOPIC_EXCEPTION, format!("Invalid topics: [{topic}]"));
        return Err(CliError::failed(e.to_string()));
    }
    Ok(())
}

/// The columns after the times.
fn figures(Read { records, bytes }: Read, elapsed: Duration) -> String {
    let mb = megabytes(bytes);
    let seconds = elapsed.as_secs_f64();

    format!(
        "{}, {}, {}, {records}, {}",
        java_fixed(mb, 4),
        java_fixed(mb / seconds, 4),
        java_fixed(float(records) / seconds, 4),
        elapsed.as_millis()
    )
}
