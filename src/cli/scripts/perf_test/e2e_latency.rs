//! `kafka-e2e-latency.sh` (Kafka: `EndToEndLatency`): sends one record at a time and reads it back.
//!
//! Two internals differ. The fetch waits at the broker for the record, where Java's consumer polls in a loop
//! (`fetch.max.wait.ms=0`). And the position is not committed at the end: Java commits it for a group that is never
//! used again.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use rand::RngExt;

use super::recorder::Recorder;
use super::setup::Setup;
use super::{DEFAULT_RECORD_SIZE, add_defaults, construction_error, recorder, summary};
use crate::connect::{Access, Target};
use crate::dispatch::tool::{Grammar, Line, Purpose, Tool};
use crate::process::shutdown;
use crate::ui::progress::tell;
use crate::{CliError, CliResult, Opt, Parsed, Ui, runs};
use kt_client::acked::{AckedProducer, Reports};
use kt_client::admin::{Admin, IsolationLevel, NewTopic, OffsetInfo, OffsetSpec};
use kt_client::consumer::{Assignment, Event, Follower, Policy, Scope, Settings, Start};
use kt_client::produce::{OutgoingRecord, max_block};
use kt_client::props::Properties;
use kt_client::{ApiError, Bootstrap, ConnectConfig, librdkafka, needs, record_size};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_java::number::java_double;

pub static TOOL: Tool = Tool {
    script: "kafka-e2e-latency",
    names: &["perf-test e2e-latency", "e2e-latency"],
    about: "This tool measures end-to-end latency in Kafka by sending messages and timing their reception.",
    opts: opt::TABLE,
    help_after_error: true,
    grammar: Grammar::JoptSimpleRewritten(convert_legacy_args),
    run: runs!(run),
    summary: "Measure the time from producer to consumer",
    purpose: Purpose::Performance,
    shapes: summary::SHAPES,
    subject: Some(opt::TOPIC),
    examples: &[(
        "kt perf-test e2e-latency latency --num-records 10",
        "Measure the latency of 10 records of 100 bytes",
    )],
    ..Tool::DEFAULT
};

crate::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: bootstrap-server")
        .help("Brokers to connect to: HOST:PORT, separated by commas."),
    COMMAND_CONFIG = Opt::optional("command-config", "String: config-file")
        .help("File with properties for the producer, consumer and admin client."),
    HELP = Opt::flag("help").help("Print this help."),
    NUM_HEADERS = Opt::optional("num-headers", "Integer: count")
        .default("0")
        .help("Number of headers per record."),
    NUM_RECORDS = Opt::value("num-records", "Integer: count").help("Number of records to send, one after the other."),
    PRODUCER_ACKS = Opt::value("producer-acks", "String: producer-acks").help("Required acknowledgements: 1 (the leader) or all."),
    RECORD_HEADER_KEY_SIZE = Opt::optional("record-header-key-size", "Integer: bytes")
        .default("0")
        .help("Size of each header's key in bytes."),
    RECORD_HEADER_SIZE = Opt::optional("record-header-size", "Integer: bytes")
        .default("0")
        .help("Size of each header's value in bytes; -1 for null."),
    RECORD_KEY_SIZE = Opt::optional("record-key-size", "Integer: bytes")
        .default("0")
        .help("Size of each record's key in bytes; 0 for no key."),
    RECORD_SIZE = Opt::value("record-size", "Integer: bytes").help("Size of each record's value in bytes."),
    TOPIC = Opt::value("topic", "String: topic-name").help("Topic to write to and read from. Created if it does not exist."),
    REPORT = recorder::REPORT_OPT,
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

const DEFAULTS: [(&Opt, &str); 3] = [
    (opt::NUM_RECORDS, "10000"),
    (opt::RECORD_SIZE, DEFAULT_RECORD_SIZE),
    (opt::PRODUCER_ACKS, "all"),
];

/// Without any of these options, arguments are positional.
const NAMES: [&str; 5] = [
    "--bootstrap-server",
    "--topic",
    "--num-records",
    "--producer-acks",
    "--record-size",
];

/// Converts five or six positional arguments to options.
fn convert_legacy_args(ui: &mut Ui, words: Vec<String>) -> CliResult<Vec<String>> {
    let named = words.iter().any(|word| NAMES.contains(&word.as_str()));
    // `kt TOOL` takes the topic as a word.
    let is_kts = ui.rules().has_extensions && (words.len() == 1 || words.iter().any(|word| word.starts_with('-')));
    if words.is_empty() || named || is_kts {
        return Ok(words);
    }
    if !matches!(words.len(), 5 | 6) {
        return Err(CliError::failed(format!(
            "Invalid number of arguments. Expected 5 or 6 positional arguments, but got {}. Usage: bootstrap-server topic \
             num-records producer-acks record-size [optional] command-config",
            words.len()
        )));
    }
    let listed = NAMES.join(", ");
    writeln!(
        ui.out(),
        "WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. Please use named \
         arguments instead: {listed}, --command-config"
    )?;
    let names = NAMES.into_iter().chain(["--command-config"]);
    Ok(names
        .zip(words)
        .flat_map(|(name, word)| [name.to_string(), word])
        .collect())
}

/// What to send.
struct Test {
    topic: String,
    records: u32,
    value: usize,
    /// 0: no key.
    key: usize,
    headers: usize,
    header_key: usize,
    /// `None`: null.
    header_value: Option<usize>,
}

async fn run(ui: &mut Ui, mut line: Line) -> CliResult {
    add_defaults(ui, &mut line.options, &DEFAULTS)?;
    let opts = &line.options;
    let test = check(opts)?;
    let target = Target::open(ui, opts, Access::Change)?;
    let mut props = target.connect.props.clone();
    props.set("bootstrap.servers", target.bootstrap_servers());
    let (consumer_props, producer_props) = client_props(&props, opts.value(opt::PRODUCER_ACKS)?.unwrap_or("all"));
    // Only for its errors: Java creates the consumer before the producer, so bad properties show up here first.
    librdkafka::consumer(&consumer_props).map_err(|e| construction_error("consumer", e))?;
    let (producer, reports) = AckedProducer::new(&producer_props).map_err(|e| construction_error("producer", e))?;
    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(target.bootstrap_servers().to_owned()),
        props: consumer_props,
    };
    let admin = Admin::connect(&connect.inside_client()).await?;
    let topics = admin.list_topics(true).await.map_err(|e| {
        CliError::failed(match e.code {
            ErrorCode::REQUEST_TIMED_OUT => "Timeout expired while fetching topic metadata".to_owned(),
            _ => e.text().to_owned(),
        })
    })?;
    if !topics.iter().any(|t| t.name == test.topic) {
        create_topic(ui, &admin, &test.topic).await?;
    }
    let deadline = Instant::now() + max_block(&producer_props);
    let mut backoff = admin.backoff().for_polling();
    let end_offsets = loop {
        match end_offsets(&admin, &test.topic).await {
            // The controller answers before the brokers know a new topic.
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION && Instant::now() < deadline => {
                backoff.wait().await;
            }
            found => break found.map_err(|e| CliError::failed(e.text()))?,
        }
    };
    let page = opts.value(opt::REPORT)?;
    let mut setup = Setup::find(ui, page, &props, std::slice::from_ref(&test.topic)).await;
    for option in [
        opt::NUM_RECORDS,
        opt::PRODUCER_ACKS,
        opt::RECORD_SIZE,
        opt::RECORD_KEY_SIZE,
        opt::NUM_HEADERS,
        opt::RECORD_HEADER_KEY_SIZE,
        opt::RECORD_HEADER_SIZE,
    ] {
        setup.set_option(option, opts.value(option)?);
    }
    let mut settings = Settings::of(&connect).with_policy(Policy::AsKafka);
    settings.fetch.min_bytes = 1;
    settings.fetch.max_wait_ms = 500;
    let starts = end_offsets
        .into_iter()
        .map(|(partition, start)| Assignment::new(partition, start));
    let follower = Follower::assigned(settings, starts.collect(), Scope::Assigned, &[]);
    let mut clients = Clients {
        producer,
        reports,
        follower: follower.map_err(|e| CliError::failed(e.text()))?,
        props: producer_props,
    };
    let mut latencies = Vec::with_capacity(test.records as usize);
    let mut recorder = Recorder::with_latencies("e2e-latency");
    let kafka_text = recorder::kafka_text(ui);
    needs::add_writes(&clients.props, &test.topic);
    for n in 0..test.records {
        shutdown::report_progress(move || format!("{n} records have made the round trip"));
        let sample = Sample::new(&test);
        let begin = Instant::now();
        let got = clients.round_trip(&test.topic, &sample).await?;
        let elapsed = begin.elapsed();
        sample.validate(&got).map_err(CliError::failed)?;
        let micros = u64::try_from(elapsed.as_micros()).unwrap_or(u64::MAX);
        recorder.add_latency(micros, (test.value + test.key) as u64);
        if n % 1000 == 0 && kafka_text {
            writeln!(ui.out(), "{n}\t{}", java_double(nanos(elapsed) / 1000.0 / 1000.0))?;
            ui.flush()?;
        }
        latencies.push(elapsed);
    }
    if kafka_text {
        print_results(ui, &mut latencies)?;
    }
    recorder.finish(1, 0).write_report(ui, &setup, page)
}

fn check(opts: &Parsed) -> CliResult<Test> {
    opts.require(&[opt::TOPIC, opt::NUM_RECORDS, opt::PRODUCER_ACKS, opt::RECORD_SIZE])?;
    let acks = opts.value(opt::PRODUCER_ACKS)?.unwrap_or_default();
    if !["1", "all"].contains(&acks) {
        return Err(CliError::usage_with_help(
            "Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or \
             'all'.",
        ));
    }
    let number = |option: &Opt, least: i32, what: &str| -> CliResult<i32> {
        let value = opts.parsed::<i32>(option)?.unwrap_or(0);
        if value < least {
            return Err(CliError::usage_with_help(format!(
                "Value for --{option} must be {what}."
            )));
        }
        Ok(value)
    };
    let size = |n: i32| usize::try_from(n).unwrap_or(0);
    let records = number(opt::NUM_RECORDS, 1, "a positive integer")?;
    let value = number(opt::RECORD_SIZE, 0, "a non-negative integer")?;
    let key = number(opt::RECORD_KEY_SIZE, 0, "a non-negative integer")?;
    let header_key = number(opt::RECORD_HEADER_KEY_SIZE, 0, "a non-negative integer")?;
    let null = "a non-negative integer or -1 for null header value";
    let header_value = number(opt::RECORD_HEADER_SIZE, -1, null)?;
    let headers = number(opt::NUM_HEADERS, 0, "a non-negative integer")?;
    Ok(Test {
        topic: opts.value(opt::TOPIC)?.unwrap_or_default().to_owned(),
        records: records.unsigned_abs(),
        value: size(value),
        key: size(key),
        headers: size(headers),
        header_key: size(header_key),
        header_value: usize::try_from(header_value).ok(),
    })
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

async fn create_topic(ui: &mut Ui, admin: &Admin, topic: &str) -> CliResult {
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

/// Returns the end offset of each partition of the topic. Waits until each has a leader.
async fn end_offsets(admin: &Admin, topic: &str) -> Result<Vec<(TopicPartition, Start)>, ApiError> {
    let mut partitions = Vec::new();
    for (_, described) in admin.describe_topics(&[topic.to_owned()], false).await {
        for p in described?.partitions {
            let topic = topic.into();
            let partition = p.partition;
            partitions.push((TopicPartition { topic, partition }, OffsetSpec::Latest));
        }
    }
    let found = admin.list_offsets(&partitions, IsolationLevel::ReadUncommitted).await;
    let start = |(tp, end): (_, Result<OffsetInfo, ApiError>)| end.map(|end| (tp, Start::Offset(end.offset)));
    found.into_iter().map(start).collect()
}

/// How long to wait until a record is read back.
const POLL_TIMEOUT_MS: u64 = 60_000;

/// A record that was read back.
#[derive(Debug, PartialEq, Eq)]
struct Received {
    key: Option<Vec<u8>>,
    value: Vec<u8>,
    headers: Vec<(String, Option<Vec<u8>>)>,
}

/// The producer, and the follower that reads its records back.
struct Clients {
    producer: AckedProducer,
    reports: Reports,
    follower: Follower,
    /// The producer's properties.
    props: Properties,
}

impl Clients {
    /// Sends a record, waits for the acknowledgement, then reads the topic until records arrive.
    async fn round_trip(&mut self, topic: &str, sample: &Sample) -> CliResult<Vec<Received>> {
        let failed = |e: &ApiError| CliError::failed(e.to_string());
        let record = OutgoingRecord {
            topic,
            key: sample.key.as_deref(),
            value: Some(&sample.value),
            headers: &sample.headers,
            ..OutgoingRecord::default()
        };
        if let Some(e) = record_size::size_error(
            record_size::upper_bound(&record),
            record_size::max_request_size(&self.props),
        ) {
            return Err(failed(&e));
        }
        self.producer.send(record, 0);
        match self.reports.recv().await {
            Some(report) => report.result.map_err(|e| failed(&e))?,
            None => return Err(CliError::failed("the producer stopped unexpectedly")),
        };
        let deadline = tokio::time::Instant::now() + Duration::from_millis(POLL_TIMEOUT_MS);
        let mut got = Vec::new();
        while got.is_empty() {
            let Ok(next) = tokio::time::timeout_at(deadline, self.follower.next()).await else {
                break;
            };
            let chunk = match next.map_err(|e| CliError::failed(e.text()))? {
                Event::Records(chunk) => chunk,
                Event::NewPartition(change)
                | Event::NewTopic(change)
                | Event::Recreated(change)
                | Event::Deleted(change) => {
                    tell(&change.to_string());
                    continue;
                }
                Event::Gap(gap) => {
                    tell(&gap.to_string());
                    continue;
                }
                Event::Assigned(_) | Event::End => continue,
            };
            let mut each = |record: &kt_formats::record::Record<'_>| {
                got.push(Received {
                    key: record.key.map(<[u8]>::to_vec),
                    value: record.value.unwrap_or_default().to_vec(),
                    headers: (record.headers)
                        .map(|h| (String::from_utf8_lossy(h.key).into_owned(), h.value.map(<[u8]>::to_vec)))
                        .collect(),
                });
                ControlFlow::Continue(())
            };
            chunk
                .visit_raw(&mut each)
                .map_err(|e| CliError::failed(e.to_string()))?;
        }
        Ok(got)
    }
}

/// A record to send.
struct Sample {
    key: Option<Vec<u8>>,
    value: Vec<u8>,
    headers: Vec<(String, Option<Vec<u8>>)>,
}

impl Sample {
    /// Fills each part with one repeated letter, like Kafka.
    fn new(test: &Test) -> Self {
        let mut random = rand::rng();
        let mut bytes = |size: usize| vec![b'A' + random.random_range(0..26u8); size];
        let key = (test.key > 0).then(|| bytes(test.key));
        let value = bytes(test.value);
        let mut header = || {
            let name = String::from_utf8_lossy(&bytes(test.header_key)).into_owned();
            (name, test.header_value.map(&mut bytes))
        };
        let headers = (0..test.headers).map(|_| header()).collect();
        Self { key, value, headers }
    }

    /// Checks that this record was read back, and no other.
    fn validate(&self, got: &[Received]) -> Result<(), String> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let Some(first) = got.first() else {
            return Err(format!(
                "poll() timed out before finding a result (timeout:[{POLL_TIMEOUT_MS}ms])"
            ));
        };
        if first.value != self.value {
            return Err(format!(
                "The message value read [{}] did not match the message value sent [{}]",
                text(&first.value),
                text(&self.value)
            ));
        }
        match (&self.key, &first.key) {
            (Some(_), None) => return Err("Expected message key but received null".to_owned()),
            (Some(sent), Some(read)) if sent != read => {
                return Err(format!(
                    "The message key read [{}] did not match the message key sent [{}]",
                    text(read),
                    text(sent)
                ));
            }
            (None, Some(read)) => return Err(format!("Expected null message key but received [{}]", text(read))),
            _ => {}
        }
        if !self.headers.is_empty() {
            if first.headers.is_empty() {
                return Err("Expected message headers but received none".to_owned());
            }
            for (sent, read) in self.headers.iter().zip(&first.headers) {
                if sent != read {
                    return Err(format!(
                        "The message header read [{}:{}] did not match the message header sent [{}:{}]",
                        read.0,
                        java_bytes(read.1.as_deref()),
                        sent.0,
                        java_bytes(sent.1.as_deref())
                    ));
                }
            }
            if self.headers.len() != first.headers.len() {
                return Err("Header count mismatch between sent and received messages".to_owned());
            }
        }
        if got.len() != 1 {
            return Err(format!(
                "Only one result was expected during this test. We found [{}]",
                got.len()
            ));
        }
        Ok(())
    }
}

/// Formats bytes like Java's `Arrays.toString`, where they are signed.
fn java_bytes(bytes: Option<&[u8]>) -> String {
    match bytes {
        None => "null".to_owned(),
        Some(bytes) => {
            let all: Vec<String> = bytes.iter().map(|b| b.cast_signed().to_string()).collect();
            format!("[{}]", all.join(", "))
        }
    }
}

#[allow(clippy::cast_precision_loss)] // below 2^52
fn nanos(duration: Duration) -> f64 {
    duration.as_nanos() as f64
}

/// Prints the last two lines. There is at least one latency.
fn print_results(ui: &mut Ui, latencies: &mut [Duration]) -> CliResult {
    latencies.sort_unstable();
    let total: f64 = latencies.iter().copied().map(nanos).sum();
    #[allow(clippy::cast_precision_loss)] // an i32
    let average = total / latencies.len() as f64 / 1000.0 / 1000.0;
    let at = |thousandths: usize| {
        latencies
            .get(latencies.len() * thousandths / 1000)
            .map_or(0, Duration::as_millis)
    };
    writeln!(ui.out(), "Avg latency: {average:.4} ms")?;
    writeln!(
        ui.out(),
        "Percentiles: 50th = {}, 99th = {}, 99.9th = {}",
        at(500),
        at(990),
        at(999)
    )?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample() -> (Sample, Received) {
        let headers = vec![("H".to_owned(), Some(vec![200]))];
        let sample = Sample {
            key: Some(b"K".to_vec()),
            value: b"V".to_vec(),
            headers: headers.clone(),
        };
        let got = Received {
            key: Some(b"K".to_vec()),
            value: b"V".to_vec(),
            headers,
        };
        (sample, got)
    }

    #[test]
    fn a_changed_record_is_an_error() {
        let error = |change: fn(&mut Received)| {
            let (sample, mut got) = sample();
            change(&mut got);
            sample.validate(&[got]).unwrap_err()
        };
        assert!(error(|g| g.value = vec![]).starts_with("The message value read [] did not match"));
        assert_eq!(error(|g| g.key = None), "Expected message key but received null");
        assert_eq!(
            error(|g| g.headers.clear()),
            "Expected message headers but received none"
        );
        assert_eq!(
            error(|g| g.headers[0].1 = None),
            "The message header read [H:null] did not match the message header sent [H:[-56]]"
        );
        let (sample, got) = sample();
        assert_eq!(
            sample.validate(&[]).unwrap_err(),
            "poll() timed out before finding a result (timeout:[60000ms])"
        );
        assert_eq!(sample.validate(&[got]), Ok(()));
    }
}
