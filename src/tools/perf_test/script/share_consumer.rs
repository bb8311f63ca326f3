//! `kafka-share-consumer-perf-test.sh` (Kafka: `ShareConsumerPerformance`).

use kt_frame::args::tool::{Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::{CliError, CliResult, Opt, Ui, runs};

use super::consumer_options::{self, opt as common};
use crate::perf_test::reading::Reading;
use crate::perf_test::share_consumer::{self, ShareConsumerTest};
use crate::perf_test::{OnSignal, warn_of_debug_build};

pub static TOOL: Tool = Tool {
    script: "kafka-share-consumer-perf-test",
    names: &["perf-test share-consumer", "share-consumer-perf-test"],
    about: "This tool is used to verify the share consumer performance.",
    opts: opt::TABLE,
    help_after_error: true,
    run: runs!(run),
    summary: "Measure how fast a share group reads",
    purpose: Purpose::Performance,
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = *common::BOOTSTRAP_SERVER,
    COMMAND_CONFIG = common::COMMAND_CONFIG.help("File with share consumer properties. --command-property overrides it."),
    COMMAND_PROPERTY = common::COMMAND_PROPERTY.help("Share consumer property, key=value. May be repeated."),
    CONSUMER_CONFIG = *common::CONSUMER_CONFIG,
    DATE_FORMAT = *common::DATE_FORMAT,
    FETCH_SIZE = common::FETCH_SIZE.help("Maximum bytes in one fetch."),
    GROUP = Opt::value("group", "String: gid")
        .default(share_consumer::DEFAULT_GROUP)
        .help("Share group."),
    HELP = *common::HELP,
    HIDE_HEADER = *common::HIDE_HEADER,
    MESSAGES = *common::MESSAGES,
    NUM_RECORDS = *common::NUM_RECORDS,
    PRINT_METRICS = common::PRINT_METRICS.help("Print metrics at the end."),
    REPORTING_INTERVAL = *common::REPORTING_INTERVAL,
    SHOW_CONSUMER_STATS = Opt::flag("show-consumer-stats").help("Print one line per share consumer at the end."),
    SHOW_DETAILED_STATS = common::SHOW_DETAILED_STATS.help("Print one line per interval and share consumer."),
    SOCKET_BUFFER_SIZE = common::SOCKET_BUFFER_SIZE.help("Size of the socket's receive buffer in bytes (ignored: the system chooses it)."),
    THREADS = Opt::value("threads", "Integer: count")
        .default("1")
        .help("Number of parallel share consumers."),
    TIMEOUT = *common::TIMEOUT,
    TOPIC = *common::TOPIC,
    VERSION = *common::VERSION,
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    warn_of_debug_build(ui)?;

    let opts = &line.options;
    opts.require(&[opt::BOOTSTRAP_SERVER, opt::TOPIC])?;
    consumer_options::check(ui, opts)?;

    if !opts.has(opt::HIDE_HEADER) {
        share_consumer::print_header(ui)?;
    }

    let threads = opts.parsed::<i32>(opt::THREADS)?.unwrap_or(1);
    let cluster = consumer_options::choose_cluster(ui, session, opts)?;
    let group = opts.value(opt::GROUP)?.unwrap_or_default().to_owned();
    let reading = consumer_options::reading(opts)?;
    let Ok(clients @ 1..) = usize::try_from(threads) else {
        // The error of Java's thread pool, which has no message.
        return Err(CliError::failed("null"));
    };

    let request = ShareConsumerTest {
        topic: opts.value(opt::TOPIC)?.unwrap_or_default().to_owned(),
        group,
        prints_each_consumer: opts.has(opt::SHOW_CONSUMER_STATS),
        numbers_every_id: true,
        on_signal: OnSignal::Exit,
        reading: Reading { clients, ..reading },
    };

    share_consumer::run(ui, session, cluster, request).await
}
