//! `kafka-e2e-latency.sh` (Kafka: `EndToEndLatency`).

use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::{ConnectionOptions, Session};
use kt_frame::{CliError, CliResult, Opt, Parsed, Ui, runs};
use kt_perf::round_trip::Test;
use kt_perf::threshold::Scope;

use crate::perf_test::e2e_latency::{self, ACKS, LatencyTest};
use crate::perf_test::verdict::Judging;
use crate::perf_test::warn_of_debug_build;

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
    ..Tool::DEFAULT
};

kt_frame::options! {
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
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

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
    if words.is_empty() || named {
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
    ui.print_deprecation(&format!(
        "WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. Please use named \
         arguments instead: {listed}, --command-config"
    ))?;
    let names = NAMES.into_iter().chain(["--command-config"]);
    Ok(names
        .zip(words)
        .flat_map(|(name, word)| [name.to_string(), word])
        .collect())
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    warn_of_debug_build(ui)?;

    let request = request(&line.options)?;
    let cluster = session.choose_with(ui, ConnectionOptions::of(&line.options)?)?;

    e2e_latency::run(ui, session, cluster, request).await
}

fn request(opts: &Parsed) -> CliResult<LatencyTest> {
    opts.require(&[
        opt::BOOTSTRAP_SERVER,
        opt::TOPIC,
        opt::NUM_RECORDS,
        opt::PRODUCER_ACKS,
        opt::RECORD_SIZE,
    ])?;

    let acks = opts.value(opt::PRODUCER_ACKS)?.unwrap_or_default();
    if !ACKS.contains(&acks) {
        return Err(CliError::usage_with_help(
            "Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or \
             'all'.",
        ));
    }

    // The fields are in the order of Kafka's checks.
    let null = "a non-negative integer or -1 for null header value";
    let test = Test {
        records: at_least(opts, opt::NUM_RECORDS, 1, "a positive integer")?.unsigned_abs(),
        value: non_negative(opts, opt::RECORD_SIZE)?,
        key: non_negative(opts, opt::RECORD_KEY_SIZE)?,
        header_key: non_negative(opts, opt::RECORD_HEADER_KEY_SIZE)?,
        header_value: usize::try_from(at_least(opts, opt::RECORD_HEADER_SIZE, -1, null)?).ok(),
        headers: non_negative(opts, opt::NUM_HEADERS)?,
        topic: opts.value(opt::TOPIC)?.unwrap_or_default().to_owned(),
        mark: None,
    };

    Ok(LatencyTest {
        test,
        acks: acks.to_owned(),
        compression: None,
        judging: Judging::plain(Scope::RoundTrips),
    })
}

fn non_negative(opts: &Parsed, option: &Opt) -> CliResult<usize> {
    let value = at_least(opts, option, 0, "a non-negative integer")?;

    Ok(usize::try_from(value).unwrap_or(0))
}

/// `expected` describes the valid values in Kafka's words.
fn at_least(opts: &Parsed, option: &Opt, least: i32, expected: &str) -> CliResult<i32> {
    let value = opts.parsed::<i32>(option)?.unwrap_or(0);
    if value < least {
        return Err(CliError::usage_with_help(format!(
            "Value for --{option} must be {expected}."
        )));
    }

    Ok(value)
}
