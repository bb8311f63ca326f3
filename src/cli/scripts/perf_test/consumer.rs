//! `kafka-consumer-perf-test.sh` (Kafka: `ConsumerPerformance`).

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use chrono::Local;

use super::consumer_extensions::{self, CLIENTS_OPT, DURATION_OPT, ExtensionOptions};
use super::metrics::{self, Consumed, Fetches, Metrics};
use super::recorder::{self, Recorder, float as count, megabytes};
use super::stats::java_fixed;
use super::{construction_error, summary};
use crate::args::key_values;
use crate::connect::{Access, Choice, ConnectionOptions};
use crate::dispatch::tool::{Line, Purpose, Tool};
use crate::process::shutdown::{self, ShutdownSignal};
use crate::{CliError, CliResult, Invocation, Opt, Parsed, Ui, runs};
use kt_client::admin::Admin;
use kt_client::fetch::membership::{Change, Member};
use kt_client::fetch::{FetchSettings, Fetched, Fetcher};
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig, topic_name};
use kt_formats::TopicPartition;
use kt_formats::record::RecordError;
use kt_java::date_format::JavaDateFormat;
use kt_java::regex::JavaRegex;
use kt_ops::records::Pattern;

pub static TOOL: Tool = Tool {
    script: "kafka-consumer-perf-test",
    names: &["perf-test consumer", "consumer-perf-test"],
    about: "This tool is used to verify the consumer performance.",
    opts: opt::TABLE,
    help_after_error: true,
    run: runs!(run),
    summary: "Measure how fast records can be read",
    purpose: Purpose::Performance,
    shapes: summary::SHAPES,
    examples: &[(
        "kt perf-test consumer --topic orders --num-records 1",
        "Measure how fast records can be read",
    )],
    ..Tool::DEFAULT
};

crate::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to")
        .help("Brokers to connect to: HOST:PORT, separated by commas."),
    COMMAND_CONFIG = Opt::value("command-config", "String: config file")
        .help("File with consumer properties. --command-property overrides it."),
    COMMAND_PROPERTY = Opt::value("command-property", "String: prop1=val1").help("Consumer property, key=value. May be repeated."),
    CONSUMER_CONFIG = Opt::value("consumer.config", "String: config file")
        .deprecated()
        .help("Same as --command-config, which replaces it."),
    DATE_FORMAT = Opt::value("date-format", "String: date format")
        .default("yyyy-MM-dd HH:mm:ss:SSS")
        .help("Format of printed times (Java's SimpleDateFormat)."),
    FETCH_SIZE = Opt::value("fetch-size", "Integer: size")
        .default("1048576")
        .help("Maximum bytes per partition in one fetch."),
    CLIENTS = CLIENTS_OPT,
    DURATION = DURATION_OPT,
    FROM_LATEST = Opt::flag("from-latest").help("Without a committed offset, start after the latest record, not at the earliest."),
    GROUP = Opt::value("group", "String: gid").help("Consumer group (perf-consumer-N by default)."),
    HELP = Opt::flag("help").help("Print this help."),
    HIDE_HEADER = Opt::flag("hide-header").help("Do not print the column names."),
    INCLUDE = Opt::value("include", "String: Java regex (String)").help("Regular expression for the topics to read."),
    MESSAGES = Opt::value("messages", "Long: count")
        .deprecated()
        .help("Same as --num-records, which replaces it."),
    NUM_RECORDS = Opt::value("num-records", "Long: count").help("Number of records to read."),
    PRINT_METRICS = Opt::flag("print-metrics").help("Print the consumer's metrics at the end."),
    REPORT = recorder::REPORT_OPT,
    REPORTING_INTERVAL = Opt::value("reporting-interval", "Long: interval_ms")
        .default("5000")
        .help("Time between the lines of --show-detailed-stats in ms."),
    SHOW_DETAILED_STATS = Opt::flag("show-detailed-stats").help("Print one line per interval instead of one at the end."),
    SOCKET_BUFFER_SIZE = Opt::value("socket-buffer-size", "Integer: size")
        .default("2097152")
        .help("Size of the socket's receive buffer in bytes."),
    TIMEOUT = Opt::optional("timeout", "Long: milliseconds")
        .default("10000")
        .help("Stop after this many ms without a record."),
    TOPIC = Opt::value("topic", "String: topic").help("Topic to read."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

const EXTENDED: &str = "rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec";

async fn run(ui: &mut Ui, line: Line) -> CliResult {
    let opts = &line.options;
    let extensions = match ui.invocation {
        Invocation::Kt => ExtensionOptions::of(opts)?,
        Invocation::Script => None,
    };
    check(ui, opts)?;
    let kafka_text = recorder::kafka_text(ui);
    if !opts.has(opt::HIDE_HEADER) && kafka_text {
        let first = if opts.has(opt::SHOW_DETAILED_STATS) {
            "time, threadId"
        } else {
            "start.time, end.time"
        };
        writeln!(
            ui.out(),
            "{first}, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, {EXTENDED}"
        )?;
    }
    let props = props(ui, opts)?;
    let test = Test {
        records: opts
            .parsed::<i64>(opt::NUM_RECORDS)?
            .or(opts.parsed(opt::MESSAGES)?)
            .unwrap_or(0),
        timeout_ms: opts.parsed(opt::TIMEOUT)?.unwrap_or(10_000),
        interval_ms: opts.parsed(opt::REPORTING_INTERVAL)?.unwrap_or(5000),
        detailed: opts.has(opt::SHOW_DETAILED_STATS) && kafka_text,
        format: JavaDateFormat::new(opts.value(opt::DATE_FORMAT)?.unwrap_or_default()).map_err(CliError::failed)?,
    };
    if test.interval_ms <= 0 {
        return Err(CliError::failed("Reporting interval must be greater than 0."));
    }
    let topics = match (opts.value(opt::TOPIC)?, opts.value(opt::INCLUDE)?) {
        (Some(topic), _) => vec![topic.to_owned()],
        (None, pattern) => matching_topics(&props, pattern.unwrap_or_default()).await?,
    };
    check_names(&props, opts.value(opt::TOPIC)?)?;
    if let Some(extensions) = extensions {
        let (test, props, topics) = (&test, &props, topics.as_slice());
        return consumer_extensions::run(
            ui,
            consumer_extensions::Job {
                opts,
                test,
                props,
                topics,
                extensions,
            },
        )
        .await;
    }
    let (start, started) = (Local::now(), Instant::now());
    let mut reader = Reader::join(&props, &topics).map_err(|e| construction_error("consumer", e))?;
    let mut recorder = Recorder::new("consumer");
    let read = test.consume(ui, &mut reader, &mut recorder).await?;
    let (end, elapsed) = (Local::now(), started.elapsed());
    let mut summary = recorder.finish(1, 0);
    summary.rebalance_ms = u64::try_from(read.join.as_millis()).ok();
    shutdown::report_progress(move || format!("{} records were read", read.records));
    let fetches = reader.close();
    if !opts.has(opt::SHOW_DETAILED_STATS) && kafka_text {
        let fetch = elapsed.saturating_sub(read.join);
        let times = format!("{}, {}", test.format.format(&start), test.format.format(&end));
        writeln!(ui.out(), "{times}, {}", columns(&read, elapsed, read.join, fetch))?;
    }
    summary.write_output(ui, opts.value(opt::REPORT)?)?;
    if opts.has(opt::PRINT_METRICS) && kafka_text {
        let mut table = Metrics::new(props.get("client.id").unwrap_or_default(), elapsed);
        metrics::consumer(&mut table, &fetches);
        table.print(ui.out())?;
    }
    if read.records < test.wanted() {
        Err(CliError::reported_with_exit_zero())
    } else {
        Ok(())
    }
}

fn check(ui: &mut Ui, opts: &Parsed) -> CliResult {
    let one_of = |a: &Opt, b: &Opt| match opts.has(a) == opts.has(b) {
        true => Err(CliError::usage_with_help(format!(
            "Exactly one of the following arguments is required: [{a}], [{b}]"
        ))),
        false => Ok(()),
    };
    if ui.invocation == Invocation::Script {
        opts.require(&[opt::BOOTSTRAP_SERVER])?;
    }
    one_of(opt::TOPIC, opt::INCLUDE)?;
    if !opts.has(opt::DURATION) || opts.has(opt::MESSAGES) {
        one_of(opt::MESSAGES, opt::NUM_RECORDS)?;
    }
    if opts.has(opt::CONSUMER_CONFIG) && opts.has(opt::COMMAND_CONFIG) {
        return Err(CliError::usage_with_help(
            "Option \"[consumer.config]\" can't be used with option \"[command-config]\"",
        ));
    }
    for (old, new) in [
        (opt::MESSAGES, opt::NUM_RECORDS),
        (opt::CONSUMER_CONFIG, opt::COMMAND_CONFIG),
    ] {
        if opts.has(old) {
            ui.print_notice(&format!("Warning: --{old} is deprecated. Use --{new} instead."))?;
        }
    }
    Ok(())
}

/// The topics that match `--include` when the test begins.
async fn matching_topics(props: &Properties, pattern: &str) -> CliResult<Vec<String>> {
    let invalid = |why| CliError::failed(format!("--include '{pattern}' is not a regular expression: {why}"));
    let regex = JavaRegex::new(pattern).map_err(invalid)?;
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
    Ok(Pattern::new(move |name| regex.try_matches(name))
        .find(&admin, props)
        .await?)
}

/// Returns the errors of Java's consumer for an empty group id and for illegal topic names.
fn check_names(props: &Properties, topic: Option<&str>) -> CliResult {
    if props.get("group.id").is_some_and(|group| group.trim().is_empty()) {
        let why = "The configured group.id should not be an empty string or whitespace.";
        return Err(CliError::failed(format!(
            "Failed to construct kafka consumer\nCaused by: org.apache.kafka.common.errors.InvalidGroupIdException: {why}"
        )));
    }
    match topic {
        Some(topic) if topic.trim().is_empty() => Err(CliError::failed(
            "Topic collection to subscribe to cannot contain null or empty topic",
        )),
        Some(topic) if !topic_name::is_legal(topic) => Err(CliError::failed(format!("Invalid topics: [{topic}]"))),
        _ => Ok(()),
    }
}

fn props(ui: &Ui, opts: &Parsed) -> CliResult<Properties> {
    let config_file = match opts.value(opt::COMMAND_CONFIG)? {
        Some(f) => Some(f),
        None => opts.value(opt::CONSUMER_CONFIG)?,
    };
    let given = ConnectionOptions {
        servers: opts.value(opt::BOOTSTRAP_SERVER)?,
        controllers: None,
        config_file,
        overrides: key_values::parse(opts.values(opt::COMMAND_PROPERTY)),
    };
    let choice = Choice::new(ui, given)?;
    let access = Access::of_consumer(choice.props());
    let target = choice.open(ui, access)?;
    let mut props = target.connect.props.clone();
    props.set("bootstrap.servers", target.bootstrap_servers());
    let group = opts.value(opt::GROUP)?.map(str::to_string);
    props.set(
        "group.id",
        group.unwrap_or_else(|| format!("perf-consumer-{}", rand::random_range(0..100_000))),
    );
    props.set(
        "receive.buffer.bytes",
        opts.parsed::<i32>(opt::SOCKET_BUFFER_SIZE)?
            .unwrap_or_default()
            .to_string(),
    );
    props.set(
        "max.partition.fetch.bytes",
        opts.parsed::<i32>(opt::FETCH_SIZE)?.unwrap_or_default().to_string(),
    );
    props.set(
        "auto.offset.reset",
        if opts.has(opt::FROM_LATEST) {
            "latest"
        } else {
            "earliest"
        },
    );
    props.set("check.crcs", "false");
    props.set_default("client.id", "perf-consumer-client");
    Ok(props)
}

/// A group member and the fetcher that reads its partitions.
pub(super) struct Reader {
    member: Member,
    fetcher: Option<Fetcher>,
    fetches: Fetches,
    joining: Instant,
}

/// An event of a [`Reader`].
pub(super) enum Event {
    /// The assigned partitions changed.
    Assigned,
    Fetched(Fetched),
}

impl Reader {
    /// Joins the group in `props` and subscribes to topics.
    pub(super) fn join(props: &Properties, topics: &[String]) -> Result<Self, ApiError> {
        let topics: Vec<&str> = topics.iter().map(String::as_str).collect();
        let settings = FetchSettings::from_props(props);
        Ok(Self {
            member: Member::join(props, &topics, settings.reset)?,
            fetcher: None,
            fetches: Fetches::default(),
            joining: Instant::now(),
        })
    }

    /// Updates the statistics with records read from a partition.
    pub(super) fn note(&mut self, fetched: &Fetched, next: i64, read: Consumed) {
        let topic = &*fetched.partition.topic;
        let fetches = &mut self.fetches;
        match fetches.by_topic.get_mut(topic) {
            Some(before) => {
                before.records += read.records;
                before.bytes += read.bytes;
            }
            None => drop(fetches.by_topic.insert(topic.to_owned(), read)),
        }
        let lag = u64::try_from(fetched.high_watermark.saturating_sub(next)).unwrap_or(0);
        let (now, most) = fetches
            .lag
            .entry((topic.to_owned(), fetched.partition.partition))
            .or_default();
        (*now, *most) = (lag, lag.max(*most));
    }

    fn take_statistics(&mut self) {
        if let Some(fetcher) = self.fetcher.take() {
            self.fetches.statistics.merge(&fetcher.statistics());
        }
    }

    /// Sets the offset at which the next consumer continues with a partition.
    pub(super) fn set_position(&self, partition: &TopicPartition, next: i64) {
        self.member.set_position(partition, next);
    }

    /// Commits and leaves the group. Returns the fetch statistics.
    pub(super) fn close(mut self) -> Fetches {
        self.take_statistics();
        // As in Java, a commit that fails on close is at most logged.
        let _ = self.member.close();
        self.fetches
    }

    pub(super) async fn next(&mut self) -> CliResult<Event> {
        let java = |e: ApiError| CliError::failed(e.text());
        let Reader { member, fetcher, .. } = self;
        let fetched = async {
            match fetcher {
                Some(fetcher) => fetcher.next().await,
                None => std::future::pending().await,
            }
        };
        let change = tokio::select! {
            biased;
            change = member.changed() => change,
            fetched = fetched => {
                let ended = || Err(ApiError::kafka("the fetcher stopped unexpectedly"));
                return fetched.unwrap_or_else(ended).map(Event::Fetched).map_err(java);
            }
        };
        match change {
            Some(Change::Assigned(starts)) => {
                self.take_statistics();
                self.fetches.assigned = starts.len();
                self.fetches
                    .rebalances
                    .add(self.joining.elapsed().as_secs_f64() * 1000.0);
                self.fetcher = self.member.fetch(starts).map_err(java)?;
                Ok(Event::Assigned)
            }
            Some(Change::Failed(e)) => Err(java(e)),
            None => Err(CliError::failed("the group's thread stopped unexpectedly")),
        }
    }
}

pub(super) struct Test {
    records: i64,
    pub timeout_ms: i64,
    interval_ms: i64,
    detailed: bool,
    pub format: JavaDateFormat,
}

#[derive(Clone, Copy, Default)]
pub(super) struct Read {
    pub records: u64,
    pub bytes: u64,
    /// From the start to the first assignment of partitions.
    pub join: Duration,
}

impl Read {
    /// Counts records up to `wanted`. Returns the offset to continue from.
    pub(super) fn take(&mut self, fetched: &Fetched, wanted: u64) -> Result<i64, RecordError> {
        let (mut records, mut bytes) = (self.records, self.bytes);
        let next = fetched.visit(|record| {
            records += 1;
            bytes += (record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len)) as u64;
            if records < wanted {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        });
        (self.records, self.bytes) = (records, bytes);
        next
    }
}

impl Test {
    pub(super) fn wanted(&self) -> u64 {
        u64::try_from(self.records).unwrap_or(0)
    }

    async fn consume(&self, ui: &mut Ui, reader: &mut Reader, recorder: &mut Recorder) -> CliResult<Read> {
        let idle = Duration::from_millis(u64::try_from(self.timeout_ms).unwrap_or(0));
        let mut stop = ShutdownSignal::listen()?;
        let mut read = Read::default();
        let started = Instant::now();
        let mut reported = (started, Read::default());
        let mut last_record = tokio::time::Instant::now();
        while read.records < self.wanted() {
            let event = tokio::select! {
                biased;
                _ = stop.requested() => break,
                event = reader.next() => event?,
                () = tokio::time::sleep_until(last_record + idle) => {
                    writeln!(
                        if recorder::kafka_text(ui) { ui.out() } else { ui.err() },
                        "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) exceeded. \
                         You can use the --timeout option to increase the timeout.",
                        self.timeout_ms
                    )?;
                    break;
                }
            };
            match event {
                Event::Assigned if read.join.is_zero() => read.join = started.elapsed(),
                Event::Assigned => {}
                Event::Fetched(fetched) => {
                    let (before, before_bytes) = (read.records, read.bytes);
                    let next = read
                        .take(&fetched, self.wanted())
                        .map_err(|e| CliError::failed(e.to_string()))?;
                    reader.set_position(&fetched.partition, next);
                    let got = Consumed {
                        records: read.records - before,
                        bytes: read.bytes - before_bytes,
                    };
                    reader.note(&fetched, next, got);
                    recorder.add(got.records, got.bytes);
                    if read.records > before {
                        last_record = tokio::time::Instant::now();
                    }
                    self.print_progress(ui, &read, &mut reported)?;
                }
            }
        }
        Ok(read)
    }

    fn print_progress(&self, ui: &mut Ui, read: &Read, reported: &mut (Instant, Read)) -> CliResult {
        let elapsed = reported.0.elapsed();
        if elapsed.as_millis() < u128::try_from(self.interval_ms).unwrap_or(0) {
            return Ok(());
        }
        if self.detailed {
            let join = if reported.1.records == 0 {
                read.join
            } else {
                Duration::ZERO
            };
            let part = Read {
                records: read.records - reported.1.records,
                bytes: read.bytes - reported.1.bytes,
                join,
            };
            let fetch = elapsed.saturating_sub(join);
            let seconds = elapsed.as_secs_f64();
            let rate = |x: f64| if fetch.is_zero() { 0.0 } else { x / fetch.as_secs_f64() };
            writeln!(
                ui.out(),
                "{}, 0, {}, {}, {}, {}, {}, {}, {}, {}",
                self.format.format(&Local::now()),
                java_fixed(megabytes(read.bytes), 4),
                java_fixed(megabytes(part.bytes) / seconds, 4),
                read.records,
                java_fixed(count(part.records) / seconds, 4),
                join.as_millis(),
                fetch.as_millis(),
                java_fixed(rate(megabytes(part.bytes)), 4),
                java_fixed(rate(count(part.records)), 4)
            )?;
            ui.flush()?;
        }
        *reported = (Instant::now(), *read);
        Ok(())
    }
}

/// The columns after the times.
pub(super) fn columns(read: &Read, elapsed: Duration, join: Duration, fetch: Duration) -> String {
    let (mb, n) = (megabytes(read.bytes), count(read.records));
    format!(
        "{}, {}, {}, {}, {}, {}, {}, {}",
        java_fixed(mb, 4),
        java_fixed(mb / elapsed.as_secs_f64(), 4),
        read.records,
        java_fixed(n / elapsed.as_secs_f64(), 4),
        join.as_millis(),
        fetch.as_millis(),
        java_fixed(mb / fetch.as_secs_f64(), 4),
        java_fixed(n / fetch.as_secs_f64(), 4)
    )
}
