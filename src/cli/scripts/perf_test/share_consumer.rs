//! `kafka-share-consumer-perf-test.sh` (Kafka: `ShareConsumerPerformance`).

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use chrono::{DateTime, Local};
use parking_lot::Mutex;
use tokio::sync::mpsc;

use super::recorder::Recorder;
use super::stats::java_fixed;
use super::{recorder, summary};
use crate::args::key_values;
use crate::connect::{Access, Choice, ConnectionOptions, log_invalid_topic};
use crate::dispatch::tool::{Line, Purpose, Tool};
use crate::process::shutdown::{self, ShutdownSignal};
use crate::{CliError, CliResult, Invocation, Opt, Parsed, Ui, runs};
use kt_client::props::Properties;
use kt_client::share::{AcknowledgeType, ShareBatch, ShareConsumer, ShareSettings};
use kt_client::{ApiError, ConnectConfig, topic_name};
use kt_formats::wire::ErrorCode;
use kt_java::date_format::JavaDateFormat;

pub static TOOL: Tool = Tool {
    script: "kafka-share-consumer-perf-test",
    names: &["perf-test share-consumer", "share-consumer-perf-test"],
    about: "This tool is used to verify the share consumer performance.",
    opts: opt::TABLE,
    help_after_error: true,
    run: runs!(run),
    summary: "Measure how fast a share group reads",
    purpose: Purpose::Performance,
    shapes: summary::SHAPES,
    ..Tool::DEFAULT
};

crate::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to")
        .help("Brokers to connect to: HOST:PORT, separated by commas."),
    COMMAND_CONFIG = Opt::value("command-config", "String: config file")
        .help("File with share consumer properties. --command-property overrides it."),
    COMMAND_PROPERTY = Opt::value("command-property", "String: prop1=val1").help("Share consumer property, key=value. May be repeated."),
    CONSUMER_CONFIG = Opt::value("consumer.config", "String: config file")
        .deprecated()
        .help("Same as --command-config, which replaces it."),
    DATE_FORMAT = Opt::value("date-format", "String: date format")
        .default("yyyy-MM-dd HH:mm:ss:SSS")
        .help("Format of printed times (Java's SimpleDateFormat)."),
    FETCH_SIZE = Opt::value("fetch-size", "Integer: size")
        .default("1048576")
        .help("Maximum bytes in one fetch."),
    GROUP = Opt::value("group", "String: gid")
        .default("perf-share-consumer")
        .help("Share group."),
    HELP = Opt::flag("help").help("Print this help."),
    HIDE_HEADER = Opt::flag("hide-header").help("Do not print the column names."),
    MESSAGES = Opt::value("messages", "Long: count")
        .deprecated()
        .help("Same as --num-records, which replaces it."),
    NUM_RECORDS = Opt::value("num-records", "Long: count").help("Number of records to read."),
    PRINT_METRICS = Opt::flag("print-metrics").help("Print metrics at the end."),
    REPORT = recorder::REPORT_OPT,
    REPORTING_INTERVAL = Opt::value("reporting-interval", "Long: interval_ms")
        .default("5000")
        .help("Time between the lines of --show-detailed-stats in ms."),
    SHOW_CONSUMER_STATS = Opt::flag("show-consumer-stats").help("Print one line per share consumer at the end."),
    SHOW_DETAILED_STATS = Opt::flag("show-detailed-stats").help("Print one line per interval and share consumer."),
    SOCKET_BUFFER_SIZE = Opt::value("socket-buffer-size", "Integer: size")
        .default("2097152")
        .help("Size of the socket's receive buffer in bytes (ignored: the system chooses it)."),
    THREADS = Opt::value("threads", "Integer: count")
        .default("1")
        .help("Number of parallel share consumers."),
    TIMEOUT = Opt::optional("timeout", "Long: milliseconds")
        .default("10000")
        .help("Stop after this many ms without a record."),
    TOPIC = Opt::value("topic", "String: topic").help("Topic to read."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

/// How long Java's loop waits for records before it checks the time.
const POLL: Duration = Duration::from_millis(100);

async fn run(ui: &mut Ui, line: Line) -> CliResult {
    let opts = &line.options;
    check(ui, opts)?;
    let kafka_text = recorder::kafka_text(ui);
    if !opts.has(opt::HIDE_HEADER) && kafka_text {
        writeln!(
            ui.out(),
            "start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms"
        )?;
    }
    let threads = opts.parsed::<i32>(opt::THREADS)?.unwrap_or(1);
    let props = props(ui, opts)?;
    let test = Arc::new(test(ui, opts, &props, threads)?);
    check_names(ui, &props, &test.topic)?;
    let consumers = usize::try_from(threads).unwrap_or(0);
    let (start, started) = (Local::now(), Instant::now());
    let each = read_all(ui, &test, &props, consumers).await?;
    let (end, elapsed) = (Local::now(), started.elapsed());
    if !kafka_text {
        return conclude(ui, opts, &test, consumers);
    }
    let times = |format: &JavaDateFormat| format!("{}, {}", format.format(&start), format.format(&end));
    if opts.has(opt::SHOW_CONSUMER_STATS) {
        for (index, read) in each.iter().enumerate() {
            let client = client_id(&props, consumers, index);
            let figures = figures(read.bytes, read.records, elapsed);
            writeln!(
                ui.out(),
                "Share consumer {} having client id {client} consumption metrics- {}, {figures}",
                index + 1,
                times(&test.format)
            )?;
        }
    }
    let (records, bytes) = test.totals();
    if records < test.wanted() {
        writeln!(
            ui.out(),
            "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) exceeded. \
             You can use the --timeout option to increase the timeout.",
            test.timeout_ms
        )?;
    }
    let figures = figures(bytes, records, elapsed);
    writeln!(ui.out(), "{}, {figures}", times(&test.format))?;
    if opts.has(opt::PRINT_METRICS) {
        for (index, read) in each.iter().enumerate() {
            let client = client_id(&props, consumers, index);
            let name =
                format!("consumer-share-fetch-manager-metrics:acknowledgements-send-total:{{client-id={client}}}");
            let acknowledged = java_fixed(recorder::float(read.records), 3);
            writeln!(ui.out(), "\n{:width$}   Value", "Metric Name", width = name.len())?;
            writeln!(ui.out(), "{name} : {acknowledged}")?;
        }
    }
    conclude(ui, opts, &test, consumers)
}

/// Prints the summary. Fails if too few records were read.
fn conclude(ui: &mut Ui, opts: &Parsed, test: &Test, consumers: usize) -> CliResult {
    let recorder = std::mem::replace(&mut *test.recorder.lock(), Recorder::new("share-consumer"));
    let summary = recorder.finish(u64::try_from(consumers).unwrap_or(0), 0);
    summary.write_output(ui, opts.value(opt::REPORT)?)?;
    if test.totals().0 < test.wanted() {
        Err(CliError::reported_with_exit_zero())
    } else {
        Ok(())
    }
}

fn check(ui: &mut Ui, opts: &Parsed) -> CliResult {
    if ui.invocation == Invocation::Script {
        opts.require(&[opt::BOOTSTRAP_SERVER])?;
    }
    opts.require(&[opt::TOPIC])?;
    if opts.has(opt::MESSAGES) == opts.has(opt::NUM_RECORDS) {
        return Err(CliError::usage_with_help(
            "Exactly one of the following arguments is required: [messages], [num-records]",
        ));
    }
    opts.forbid(opt::CONSUMER_CONFIG, &[opt::COMMAND_CONFIG])?;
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
    let target = Choice::new(ui, given)?.open(ui, Access::Change)?;
    let mut props = target.connect.props.clone();
    props.set("bootstrap.servers", target.bootstrap_servers());
    props.set("group.id", opts.value(opt::GROUP)?.unwrap_or_default());
    let number =
        |option: &Opt| -> CliResult<String> { Ok(opts.parsed::<i32>(option)?.unwrap_or_default().to_string()) };
    props.set("receive.buffer.bytes", number(opt::SOCKET_BUFFER_SIZE)?);
    props.set("fetch.max.bytes", number(opt::FETCH_SIZE)?);
    props.set("check.crcs", "false");
    props.set_default("client.id", "perf-share-consumer-client");
    Ok(props)
}

fn connect_config(props: &Properties) -> ConnectConfig {
    ConnectConfig {
        props: props.clone(),
        ..ConnectConfig::default()
    }
}

/// Returns the errors of Java's share consumer when it is created and when it requests the topic's metadata.
fn check_names(ui: &mut Ui, props: &Properties, topic: &str) -> CliResult {
    ShareSettings::new(&connect_config(props)).map_err(CliError::Exception)?;
    if !topic_name::is_legal(topic) {
        log_invalid_topic(ui, props, topic)?;
        let e = ApiError::with_text(ErrorCode::INVALID_TOPIC_EXCEPTION, format!("Invalid topics: [{topic}]"));
        return Err(CliError::failed(e.to_string()));
    }
    Ok(())
}

/// State shared by all consumers.
struct Test {
    topic: String,
    records: i64,
    timeout_ms: i64,
    /// `None` if the given interval is invalid, which Java only notices at the first record.
    interval: Option<Duration>,
    detailed: bool,
    format: JavaDateFormat,
    read: AtomicU64,
    bytes: AtomicU64,
    recorder: Mutex<Recorder>,
}

fn test(ui: &Ui, opts: &Parsed, props: &Properties, threads: i32) -> CliResult<Test> {
    let records = opts.parsed::<i64>(opt::NUM_RECORDS)?.or(opts.parsed(opt::MESSAGES)?);
    let interval_ms: i64 = opts.parsed(opt::REPORTING_INTERVAL)?.unwrap_or(5000);
    let detailed = opts.has(opt::SHOW_DETAILED_STATS) && recorder::kafka_text(ui);
    if threads <= 0 {
        // The error of Java's thread pool, which has no message.
        return Err(CliError::failed("null"));
    }
    debug_assert!(props.contains_key("group.id"));
    Ok(Test {
        topic: opts.value(opt::TOPIC)?.unwrap_or_default().to_owned(),
        records: records.unwrap_or(0),
        timeout_ms: opts.parsed(opt::TIMEOUT)?.unwrap_or(10_000),
        interval: u64::try_from(interval_ms)
            .ok()
            .filter(|&ms| ms > 0)
            .map(Duration::from_millis),
        detailed,
        format: JavaDateFormat::new(opts.value(opt::DATE_FORMAT)?.unwrap_or_default()).map_err(CliError::failed)?,
        read: AtomicU64::new(0),
        bytes: AtomicU64::new(0),
        recorder: Mutex::new(Recorder::new("share-consumer")),
    })
}

impl Test {
    fn wanted(&self) -> u64 {
        u64::try_from(self.records).unwrap_or(0)
    }

    fn totals(&self) -> (u64, u64) {
        (self.read.load(Ordering::Relaxed), self.bytes.load(Ordering::Relaxed))
    }
}

fn client_id(props: &Properties, consumers: usize, index: usize) -> String {
    let id = props.get("client.id").unwrap_or_default();
    if consumers == 1 {
        id.to_owned()
    } else {
        format!("{id}-{}", index + 1)
    }
}

/// Runs the consumers on a separate runtime and prints their lines as they arrive.
async fn read_all(ui: &mut Ui, test: &Arc<Test>, props: &Properties, consumers: usize) -> CliResult<Vec<Read>> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(consumers.min(std::thread::available_parallelism().map_or(1, usize::from)))
        .enable_all()
        .build()?;
    let (lines, mut printed) = mpsc::unbounded_channel();
    // A signal ends Kafka's script without a result.
    let stop = (ui.invocation == Invocation::Kt)
        .then(ShutdownSignal::listen)
        .transpose()?;
    let counted = test.clone();
    shutdown::report_progress(move || format!("{} records were read", counted.totals().0));
    let reads: Vec<_> = (0..consumers)
        .map(|index| {
            let mut props = props.clone();
            props.set("client.id", client_id(&props, consumers, index));
            let reading = Reading {
                test: test.clone(),
                index,
                lines: lines.clone(),
                stop: stop.clone(),
                read: Read::default(),
                reported: (Local::now(), Instant::now(), Read::default()),
            };
            runtime.spawn(reading.run(props))
        })
        .collect();
    drop(lines);
    while let Some(line) = printed.recv().await {
        writeln!(ui.out(), "{line}")?;
        ui.flush()?;
    }
    let mut all = Vec::new();
    let mut failed = None;
    for read in reads {
        match read.await {
            Ok(Ok(read)) => all.push(read),
            Ok(Err(e)) => failed = failed.or(Some(CliError::failed(e.to_string()))),
            Err(e) => failed = failed.or(Some(CliError::failed(e.to_string()))),
        }
    }
    runtime.shutdown_background();
    failed.map_or(Ok(all), Err)
}

#[derive(Clone, Copy, Default)]
struct Read {
    records: u64,
    bytes: u64,
}

/// A running share consumer.
struct Reading {
    test: Arc<Test>,
    index: usize,
    lines: mpsc::UnboundedSender<String>,
    stop: Option<ShutdownSignal>,
    read: Read,
    /// When the last line was printed, and the counts at that time.
    reported: (DateTime<Local>, Instant, Read),
}

impl Reading {
    async fn run(mut self, props: Properties) -> Result<Read, ApiError> {
        if self.test.wanted() == 0 {
            return Ok(self.read);
        }
        let connect = connect_config(&props);
        let settings = ShareSettings {
            fetch_ahead: true,
            ..ShareSettings::new(&connect)?
        };
        let topics = [self.test.topic.clone()];
        let mut consumer = ShareConsumer::join(&connect, settings, &topics).await?;
        let timeout = Duration::from_millis(u64::try_from(self.test.timeout_ms).unwrap_or(0));
        let mut last = Instant::now();
        while self.test.totals().0 < self.test.wanted() && last.elapsed() <= timeout {
            if self.stop.as_ref().is_some_and(ShutdownSignal::is_requested) {
                break;
            }
            let Ok(next) = tokio::time::timeout(POLL, consumer.next()).await else {
                continue;
            };
            let batch = next?;
            if self.count(&batch)? > 0 {
                last = Instant::now();
            }
            consumer.acknowledge(&batch, AcknowledgeType::Accept);
        }
        consumer.close().await;
        Ok(self.read)
    }

    /// Counts a batch's records and returns their number.
    fn count(&mut self, batch: &ShareBatch) -> Result<u64, ApiError> {
        let before = self.read;
        let mut now = before;
        let Some(interval) = self.test.interval else {
            let text = "Reporting interval must be greater than 0.";
            return Err(ApiError::with_class("java.lang.IllegalArgumentException", text));
        };
        let mut due = self.test.detailed && self.reported.1.elapsed() >= interval;
        let mut first = None;
        batch.visit(|record, _| {
            now.records += 1;
            now.bytes += (record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len)) as u64;
            if std::mem::take(&mut due) {
                // Java prints at the first record after the interval, before it counts the rest of the poll.
                first = Some(now);
            }
            ControlFlow::Continue(())
        })?;
        if let Some(read) = first {
            self.print_progress(read);
        }
        self.read = now;
        let (records, bytes) = (now.records - before.records, now.bytes - before.bytes);
        self.test.read.fetch_add(records, Ordering::Relaxed);
        self.test.bytes.fetch_add(bytes, Ordering::Relaxed);
        self.test.recorder.lock().add(records, bytes);
        Ok(records)
    }

    fn print_progress(&mut self, read: Read) {
        let (time, instant) = (Local::now(), Instant::now());
        let (since, started, last) = &self.reported;
        let elapsed = instant.duration_since(*started);
        let seconds = elapsed.as_millis().max(1);
        #[allow(clippy::cast_precision_loss)] // far below 2^52
        let rate = |x: f64| x * 1000.0 / seconds as f64;
        let line = format!(
            "{}, {}, {}, {}, {}, {}, {} for share consumer {}",
            self.test.format.format(since),
            self.test.format.format(&time),
            java_fixed(recorder::megabytes(read.bytes), 4),
            java_fixed(rate(recorder::megabytes(read.bytes - last.bytes)), 4),
            java_fixed(rate(recorder::float(read.records - last.records)), 4),
            read.records,
            elapsed.as_millis(),
            self.index + 1
        );
        self.reported = (time, instant, read);
        // The receiver is gone only when the tool is ending.
        let _ = self.lines.send(line);
    }
}

/// The columns after the times.
fn figures(bytes: u64, records: u64, elapsed: Duration) -> String {
    let seconds = elapsed.as_secs_f64();
    let mb = recorder::megabytes(bytes);
    format!(
        "{}, {}, {}, {records}, {}",
        java_fixed(mb, 4),
        java_fixed(mb / seconds, 4),
        java_fixed(recorder::float(records) / seconds, 4),
        elapsed.as_millis()
    )
}
