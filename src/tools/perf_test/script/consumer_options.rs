//! The options that the tests of consumers and of share consumers have in common.

use std::time::Duration;

use kt_frame::args::key_values;
use kt_frame::cluster::{Choice, ConnectionOptions, Session};
use kt_frame::{CliError, CliResult, Opt, Parsed, Ui};
use kt_java::date_format::JavaDateFormat;
use kt_perf::reading::Test;
use kt_perf::threshold::Scope;

use crate::perf_test::reading::Reading;
use crate::perf_test::verdict::Judging;

kt_frame::options! {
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
    HELP = Opt::flag("help").help("Print this help."),
    HIDE_HEADER = Opt::flag("hide-header").help("Do not print the column names."),
    MESSAGES = Opt::value("messages", "Long: count")
        .deprecated()
        .help("Same as --num-records, which replaces it."),
    NUM_RECORDS = Opt::value("num-records", "Long: count").help("Number of records to read."),
    PRINT_METRICS = Opt::flag("print-metrics"),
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

/// Kafka's `CommandLineUtils.checkOneOfArgs`.
pub fn require_one(opts: &Parsed, a: &Opt, b: &Opt) -> CliResult {
    if opts.has(a) == opts.has(b) {
        return Err(CliError::usage_with_help(format!(
            "Exactly one of the following arguments is required: [{a}], [{b}]"
        )));
    }
    Ok(())
}

/// Requires a number of records. Refuses a deprecated option together with its replacement, and warns of it alone.
pub fn check(ui: &mut Ui, opts: &Parsed) -> CliResult {
    require_one(opts, opt::MESSAGES, opt::NUM_RECORDS)?;
    opts.forbid(opt::CONSUMER_CONFIG, &[opt::COMMAND_CONFIG])?;

    for (old, new) in [
        (opt::MESSAGES, opt::NUM_RECORDS),
        (opt::CONSUMER_CONFIG, opt::COMMAND_CONFIG),
    ] {
        if opts.has(old) {
            ui.print_deprecation(&format!("Warning: --{old} is deprecated. Use --{new} instead."))?;
        }
    }
    Ok(())
}

pub fn choose_cluster(ui: &Ui, session: &Session, opts: &Parsed) -> CliResult<Choice> {
    let given = ConnectionOptions {
        servers: opts.value(opt::BOOTSTRAP_SERVER)?,
        controllers: None,
        config_file: opts.value(opt::COMMAND_CONFIG)?.or(opts.value(opt::CONSUMER_CONFIG)?),
        overrides: key_values::parse(opts.values(opt::COMMAND_PROPERTY)),
    };

    session.choose_with(ui, given)
}

/// A test with one client. The values are converted in Kafka's order, so that the first error is the same.
pub fn reading(opts: &Parsed) -> CliResult<Reading> {
    Ok(Reading {
        socket_buffer_bytes: opts.parsed(opt::SOCKET_BUFFER_SIZE)?,
        fetch_bytes: opts.parsed(opt::FETCH_SIZE)?,
        test: test(opts)?,
        clients: 1,
        prints_metrics: opts.has(opt::PRINT_METRICS),
        judging: Judging::plain(Scope::Consumers),
    })
}

fn test(opts: &Parsed) -> CliResult<Test> {
    let records = opts.parsed::<i64>(opt::NUM_RECORDS)?.or(opts.parsed(opt::MESSAGES)?);
    let timeout_ms = opts.parsed(opt::TIMEOUT)?.unwrap_or_default();
    let interval_ms: i64 = opts.parsed(opt::REPORTING_INTERVAL)?.unwrap_or_default();
    let format = opts.value(opt::DATE_FORMAT)?.unwrap_or_default();

    Ok(Test {
        records: records.map(|n| n.max(0).unsigned_abs()),
        duration: None,
        timeout_ms,
        interval: (interval_ms > 0).then(|| Duration::from_millis(interval_ms.unsigned_abs())),
        is_detailed: opts.has(opt::SHOW_DETAILED_STATS),
        format: JavaDateFormat::new(format).map_err(CliError::failed)?,
    })
}
