//! `kafka-consumer-perf-test.sh` (Kafka: `ConsumerPerformance`).

use kt_frame::args::tool::{Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::{CliError, CliResult, Opt, Ui, runs};
use kt_java::output::Older;
use kt_perf::library::Library;
use kt_perf::reading::INVALID_INTERVAL;

use super::consumer_options::{self, opt as common, require_one};
use crate::perf_test::consumer::{self, ConsumerTest, Topics};
use crate::perf_test::warn_of_debug_build;

pub static TOOL: Tool = Tool {
    script: "kafka-consumer-perf-test",
    names: &["perf-test consumer", "consumer-perf-test"],
    about: "This tool is used to verify the consumer performance.",
    opts: opt::TABLE,
    help_after_error: true,
    run: runs!(run),
    summary: "Measure how fast records can be read",
    purpose: Purpose::Performance,
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = *common::BOOTSTRAP_SERVER,
    COMMAND_CONFIG = *common::COMMAND_CONFIG,
    COMMAND_PROPERTY = *common::COMMAND_PROPERTY,
    CONSUMER_CONFIG = *common::CONSUMER_CONFIG,
    DATE_FORMAT = *common::DATE_FORMAT,
    FETCH_SIZE = *common::FETCH_SIZE,
    FROM_LATEST = Opt::flag("from-latest").help("Without a committed offset, start after the latest record, not at the earliest."),
    GROUP = Opt::value("group", "String: gid").help("Consumer group (perf-consumer-N by default)."),
    HELP = *common::HELP,
    HIDE_HEADER = *common::HIDE_HEADER,
    INCLUDE = Opt::value("include", "String: Java regex (String)").help("Regular expression for the topics to read."),
    MESSAGES = *common::MESSAGES,
    NUM_RECORDS = *common::NUM_RECORDS,
    PRINT_METRICS = common::PRINT_METRICS.help("Print the consumer's metrics at the end."),
    REPORTING_INTERVAL = *common::REPORTING_INTERVAL,
    SHOW_DETAILED_STATS = *common::SHOW_DETAILED_STATS,
    SOCKET_BUFFER_SIZE = *common::SOCKET_BUFFER_SIZE,
    TIMEOUT = *common::TIMEOUT,
    TOPIC = *common::TOPIC,
    VERSION = *common::VERSION,
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    warn_of_debug_build(ui)?;

    let opts = &line.options;
    opts.require(&[opt::BOOTSTRAP_SERVER])?;
    require_one(opts, opt::TOPIC, opt::INCLUDE)?;
    consumer_options::check(ui, opts)?;

    let names_threads = ui.has_removed_option("threads") || ui.has_removed_option("num-fetch-threads");
    if names_threads && Older::WarnsOfThreads.applies() {
        ui.print_notice(
            "WARNING: option [threads] and [num-fetch-threads] have been deprecated and will be ignored by the test",
        )?;
    }

    if !opts.has(opt::HIDE_HEADER) {
        consumer::print_header(ui, opts.has(opt::SHOW_DETAILED_STATS))?;
    }

    let cluster = consumer_options::choose_cluster(ui, session, opts)?;
    let group = opts.value(opt::GROUP)?.map(str::to_owned);
    let reading = consumer_options::reading(opts)?;
    if reading.test.interval.is_none() {
        return Err(CliError::failed(INVALID_INTERVAL));
    }

    let topics = match opts.value(opt::TOPIC)? {
        Some(topic) => Topics::One(topic.to_owned()),
        None => Topics::Matching(opts.value(opt::INCLUDE)?.unwrap_or_default().to_owned()),
    };
    let request = ConsumerTest {
        topics,
        group,
        is_from_latest: opts.has(opt::FROM_LATEST),
        library: Library::Native,
        reading,
    };

    consumer::run(ui, session, cluster, request).await
}
