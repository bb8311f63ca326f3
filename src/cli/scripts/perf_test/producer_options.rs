//! The options of `kafka-producer-perf-test.sh` (argparse4j), checked like Kafka's `ConfigPostProcessor`.

use super::producer_extensions::{CLIENTS_OPT, DURATION_OPT, KEYS_OPT, LATENCY_OPT};
use super::recorder::REPORT_OPT;
use super::{DEFAULT_RECORD_SIZE, DEFAULT_RECORDS, tell_defaults};
use crate::args::argparse::{Namespace, Number, Spec};
use crate::cluster::{Access, Choice, ConnectionOptions};
use crate::{CliError, CliResult, Opt, Ui};
use kt_client::props::Properties;
use kt_formats::text;
pub use kt_perf::payloads::Payload;
pub use kt_perf::producer::Plan;
use kt_perf::records::{KafkaKeys, Seeded};

crate::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "BOOTSTRAP-SERVER").help("Brokers to connect to. Overrides bootstrap.servers."),
    TOPIC = Opt::value("topic", "TOPIC").help("Topic to write to."),
    NUM_RECORDS = Opt::value("num-records", "NUM-RECORDS").help("Number of records to send."),
    PAYLOAD_DELIMITER = Opt::value("payload-delimiter", "PAYLOAD-DELIMITER")
        .default("\\n")
        .help("Regular expression that separates the payloads in --payload-file."),
    THROUGHPUT = Opt::value("throughput", "THROUGHPUT").help("Approximate limit in records per second; -1 for no limit."),
    PRODUCER_PROPS = Opt::value("producer-props", "PROP-NAME=PROP-VALUE")
        .deprecated()
        .help("Same as --command-property, which replaces it."),
    COMMAND_PROPERTY = Opt::value("command-property", "PROP-NAME=PROP-VALUE").help("One or more producer properties."),
    PRODUCER_CONFIG = Opt::value("producer.config", "CONFIG-FILE")
        .deprecated()
        .help("Same as --command-config, which replaces it."),
    COMMAND_CONFIG = Opt::value("command-config", "CONFIG-FILE").help("File with producer properties."),
    PRINT_METRICS = Opt::flag("print-metrics").help("Print the producer's metrics at the end."),
    TRANSACTIONAL_ID = Opt::value("transactional-id", "TRANSACTIONAL-ID").help("Send in transactions with this id."),
    TRANSACTION_DURATION_MS = Opt::value("transaction-duration-ms", "TRANSACTION-DURATION")
        .help("Duration of a transaction in ms (3000 by default)."),
    WARMUP_RECORDS = Opt::value("warmup-records", "WARMUP-RECORDS")
        .default("0")
        .help("Number of records at the start to leave out of the steady-state results."),
    REPORTING_INTERVAL = Opt::value("reporting-interval", "INTERVAL-MS")
        .default("5000")
        .help("Time between progress lines in ms."),
    RECORD_KEY_RANGE = Opt::value("record-key-range", "KEY-RANGE").help("Number of keys, which are the numbers from 0."),
    KEYS = KEYS_OPT,
    RANDOM_SEED = Opt::value("random-seed", "RANDOM-SEED").default("0").help("Seed of random keys and payloads."),
    RECORD_SIZE = Opt::value("record-size", "RECORD-SIZE").help("Send random records of this size in bytes."),
    PAYLOAD_FILE = Opt::value("payload-file", "PAYLOAD-FILE").help("Send records chosen at random from this file."),
    PAYLOAD_MONOTONIC = Opt::flag("payload-monotonic").help("Send the numbers from 0 as records."),
    CLIENTS = CLIENTS_OPT,
    DURATION = DURATION_OPT,
    LATENCY = LATENCY_OPT,
    REPORT = REPORT_OPT,
}

pub const SPEC: Spec = Spec {
    prog: "kafka-producer-perf-test",
    usage: &[
        "kafka-producer-perf-test",
        "[-h] [--bootstrap-server BOOTSTRAP-SERVER] --topic TOPIC",
        "--num-records NUM-RECORDS [--payload-delimiter PAYLOAD-DELIMITER]",
        "--throughput THROUGHPUT",
        "[--producer-props PROP-NAME=PROP-VALUE [PROP-NAME=PROP-VALUE ...]]",
        "[--command-property PROP-NAME=PROP-VALUE [PROP-NAME=PROP-VALUE ...]]",
        "[--producer.config CONFIG-FILE] [--command-config CONFIG-FILE]",
        "[--print-metrics] [--transactional-id TRANSACTIONAL-ID]",
        "[--transaction-duration-ms TRANSACTION-DURATION]",
        "[--warmup-records WARMUP-RECORDS] [--reporting-interval INTERVAL-MS]",
        "[--record-key-range KEY-RANGE]",
        "[--key-distribution KEY-DISTRIBUTION] [--random-seed RANDOM-SEED]",
        "(--record-size RECORD-SIZE | --payload-file PAYLOAD-FILE |",
        "--payload-monotonic)",
    ],
    opts: opt::TABLE,
    many: &[opt::PRODUCER_PROPS, opt::COMMAND_PROPERTY],
    required: &[opt::THROUGHPUT, opt::NUM_RECORDS, opt::TOPIC],
    one_of: &[opt::RECORD_SIZE, opt::PAYLOAD_FILE, opt::PAYLOAD_MONOTONIC],
    numbers: &[
        (opt::NUM_RECORDS, Number::Long),
        (opt::RECORD_SIZE, Number::Integer),
        (opt::THROUGHPUT, Number::Double),
        (opt::TRANSACTION_DURATION_MS, Number::Long),
        (opt::WARMUP_RECORDS, Number::Long),
        (opt::REPORTING_INTERVAL, Number::Long),
        (opt::RECORD_KEY_RANGE, Number::Integer),
        (opt::RANDOM_SEED, Number::Long),
    ],
    ..Spec::DEFAULT
};

/// As `kt TOOL`, the topic may be a word, and the rest has defaults.
const KT_SPEC: Spec = Spec {
    required: &[],
    one_of: &[],
    at_most_one: SPEC.one_of,
    words: Some("TOPIC"),
    ..SPEC
};

/// Parses a command line without extensions. Returns `None` for `--help`.
pub(super) fn parse(ui: &mut Ui, words: &[String]) -> CliResult<Option<Namespace>> {
    if !ui.rules().has_defaults {
        return SPEC.parse(words);
    }
    let Some(given) = KT_SPEC.parse(words)? else {
        return Ok(None);
    };
    let topic = match (given.value(opt::TOPIC), given.words.as_slice()) {
        (Some(topic), []) => topic,
        (None, [topic]) => topic,
        (None, []) => return Err(CliError::usage("the topic is missing: kt perf-test producer TOPIC")),
        (_, [.., word]) => return Err(CliError::usage(format!("unexpected argument '{word}'"))),
    };
    let has_payload = SPEC.one_of.iter().any(|option| given.has(option));
    let mut defaults = vec![
        (opt::NUM_RECORDS, DEFAULT_RECORDS),
        (opt::RECORD_SIZE, DEFAULT_RECORD_SIZE),
        (opt::THROUGHPUT, "-1"),
    ];
    defaults.retain(|&(option, _)| !(given.has(option) || (option == opt::RECORD_SIZE && has_payload)));
    tell_defaults(ui, &defaults)?;
    let added = defaults.into_iter().chain([(opt::TOPIC, topic)]);
    let added = added.map(|(option, value)| format!("--{option}={value}"));
    KT_SPEC.parse(&added.chain(words.iter().cloned()).collect::<Vec<_>>())
}

const DEFAULT_TRANSACTION_MS: i64 = 3000;

/// Checks the values in Kafka's order and reads the files.
///
/// # Errors
/// A value is invalid (with argparse4j's or Kafka's text), a property is not `key=value`, or a file cannot be read.
pub fn plan(ui: &mut Ui, ns: &Namespace) -> CliResult<Plan> {
    let refuse = |text: &str| Err(SPEC.error(text));
    let number = |option: &Opt| ns.number::<i64>(option);
    let records = number(opt::NUM_RECORDS).unwrap_or_default();
    let throughput = ns.number::<f64>(opt::THROUGHPUT).unwrap_or(-1.0);
    let record_size = ns.number::<i32>(opt::RECORD_SIZE);
    let transaction_ms = number(opt::TRANSACTION_DURATION_MS);
    let warmup = number(opt::WARMUP_RECORDS).unwrap_or(0);
    let reporting_interval_ms = number(opt::REPORTING_INTERVAL).unwrap_or(5000);
    if records <= 0 {
        return refuse("--num-records should be greater than zero.");
    }
    if warmup >= records {
        return refuse(
            "The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.",
        );
    }
    if record_size.is_some_and(|s| s <= 0) {
        return refuse("--record-size should be greater than zero.");
    }
    let sources = [
        opt::BOOTSTRAP_SERVER,
        opt::COMMAND_PROPERTY,
        opt::PRODUCER_PROPS,
        opt::PRODUCER_CONFIG,
        opt::COMMAND_CONFIG,
    ];
    if !ui.rules().finds_cluster && !sources.iter().any(|s| ns.has(s)) {
        return refuse(
            "At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must be specified.",
        );
    }
    for (old, new) in [
        (opt::PRODUCER_PROPS, opt::COMMAND_PROPERTY),
        (opt::PRODUCER_CONFIG, opt::COMMAND_CONFIG),
    ] {
        if ns.has(old) && ns.has(new) {
            return refuse(&format!("--{new} and --{old} cannot be specified together."));
        }
    }
    if transaction_ms.is_some_and(|ms| ms <= 0) {
        return refuse("--transaction-duration-ms should be greater than zero.");
    }
    if reporting_interval_ms <= 0 {
        return refuse("--reporting-interval should be greater than zero.");
    }
    let payload = match (ns.value(opt::PAYLOAD_FILE), record_size) {
        (Some(file), _) => Payload::Chosen(read_payloads(
            ui,
            file,
            ns.value(opt::PAYLOAD_DELIMITER).unwrap_or("\\n"),
        )?),
        (None, Some(size)) => Payload::Random(usize::try_from(size).unwrap_or(0)),
        (None, None) => Payload::Monotonic,
    };
    for (old, new) in [
        (opt::PRODUCER_PROPS, opt::COMMAND_PROPERTY),
        (opt::PRODUCER_CONFIG, opt::COMMAND_CONFIG),
    ] {
        if ns.has(old) {
            ui.print_notice(&format!(
                "Option --{old} has been deprecated and will be removed in a future version. Use --{new} instead."
            ))?;
        }
    }
    let mut props = producer_props(ui, ns)?;
    let transaction_ms = transactions(&mut props, ns, transaction_ms);
    Ok(Plan {
        topic: ns.value(opt::TOPIC).unwrap_or_default().to_string(),
        records: records.unsigned_abs(),
        throughput,
        warmup: u64::try_from(warmup).unwrap_or(0),
        reporting_interval_ms,
        payload,
        props,
        transaction_ms,
        print_metrics: ns.has(opt::PRINT_METRICS),
    })
}

/// `None` if neither Kafka's keys nor a seed are asked for.
pub(super) fn seeded(ns: &Namespace) -> CliResult<Option<Seeded>> {
    let refuse = |text: &str| Err(SPEC.error(text));
    let distribution = ns.value(opt::KEYS).unwrap_or("none");
    if !["none", "range", "random"].contains(&distribution) {
        return refuse(&format!(
            "argument --key-distribution: invalid choice: '{distribution}' (choose from {{none,range,random}})"
        ));
    }
    let keys = match (distribution, ns.number::<i32>(opt::RECORD_KEY_RANGE)) {
        (_, Some(..=0)) => return refuse("--record-key-range should be greater than zero."),
        ("none", Some(_)) => {
            return refuse("--key-distribution must be 'range' or 'random' when --record-key-range is specified.");
        }
        ("none", None) if !ns.has(opt::RANDOM_SEED) => return Ok(None),
        ("none", None) => KafkaKeys::None,
        (_, None) => return refuse("--record-key-range is required when --key-distribution is 'range' or 'random'."),
        ("range", Some(count)) => KafkaKeys::Range(count.unsigned_abs()),
        (_, Some(count)) => KafkaKeys::Random(count.unsigned_abs()),
    };
    let seed = ns.number(opt::RANDOM_SEED).unwrap_or(0);
    Ok(Some(Seeded { seed, keys }))
}

fn producer_props(ui: &Ui, ns: &Namespace) -> CliResult<Properties> {
    let mut overrides = Properties::new();
    for word in ns
        .values(opt::COMMAND_PROPERTY)
        .or(ns.values(opt::PRODUCER_PROPS))
        .unwrap_or_default()
    {
        match word.split('=').collect::<Vec<_>>().as_slice() {
            [key, value] if !value.is_empty() => overrides.set(*key, *value),
            _ => {
                return Err(CliError::failed(format!(
                    "java.lang.IllegalArgumentException: Invalid property: {word}"
                )));
            }
        }
    }
    let given = ConnectionOptions {
        servers: ns.value(opt::BOOTSTRAP_SERVER).or(overrides.get("bootstrap.servers")),
        controllers: None,
        config_file: ns.value(opt::COMMAND_CONFIG).or(ns.value(opt::PRODUCER_CONFIG)),
        overrides: overrides.clone(),
    };
    let target = Choice::new(ui, given)?.open(ui, Access::Change)?;
    let mut props = target.connect.props.clone();
    props.set("bootstrap.servers", target.bootstrap_servers());
    props.set_default("client.id", "perf-producer-client");
    Ok(props)
}

/// Sets the transactional id. Returns how long a transaction lasts, or `None` without transactions.
fn transactions(props: &mut Properties, ns: &Namespace, duration_ms: Option<i64>) -> Option<i64> {
    if let Some(id) = ns.value(opt::TRANSACTIONAL_ID) {
        props.set("transactional.id", id);
    }
    match (props.contains_key("transactional.id"), duration_ms) {
        (false, None) => None,
        (false, Some(ms)) => {
            props.set(
                "transactional.id",
                format!("performance-producer-{}", uuid::Uuid::new_v4()),
            );
            Some(ms)
        }
        (true, ms) => Some(ms.unwrap_or(DEFAULT_TRANSACTION_MS)),
    }
}

fn read_payloads(ui: &mut Ui, file: &str, delimiter: &str) -> CliResult<Vec<Vec<u8>>> {
    let here = std::env::current_dir()?;
    let path = if file.is_empty() { here } else { here.join(file) };
    ui.print_notice(&format!("Reading payloads from: {}", path.display()))?;
    if path.is_dir() {
        // Java's `Scanner` reads a directory as an empty file.
        ui.print_notice("Number of records read: 0")?;
        let text =
            "java.lang.IllegalArgumentException: No payload file, record size or payload-monotonic option provided.";
        return Err(CliError::failed(text));
    }
    let like_java = ui.rules().reads_like_java;
    let refused = |e: text::Problem| CliError::from(e.in_file(&path));
    let bytes = match text::read_bytes(&path, text::MAX_PAYLOAD_BYTES) {
        Err(e) if !like_java || e.kind() == std::io::ErrorKind::FileTooLarge => {
            return Err(refused(e.into()));
        }
        read => read.unwrap_or_default(),
    };
    if bytes.is_empty() {
        let text = "java.lang.IllegalArgumentException: File does not exist or empty file provided.";
        return Err(CliError::failed(text));
    }
    let delimiter = if delimiter == "\\n" { "\n" } else { delimiter };
    let split = kt_java::regex::JavaSplit::new(delimiter).map_err(CliError::failed)?;
    let text = match like_java {
        true => String::from_utf8_lossy(&bytes),
        // A delimiter of the user's own may have line ends in it.
        false if delimiter != "\n" => text::decode_keeping_line_ends(&bytes).map_err(refused)?.into(),
        false => text::decode(&bytes).map_err(refused)?.into(),
    };
    let payloads = split.try_scan(&text).map_err(CliError::failed)?;
    let payloads: Vec<Vec<u8>> = payloads.into_iter().map(|p| p.as_bytes().to_vec()).collect();
    ui.print_notice(&format!("Number of records read: {}", payloads.len()))?;
    if payloads.is_empty() {
        return Err(CliError::failed(format!(
            "{}: no payloads between the delimiters",
            path.display()
        )));
    }
    Ok(payloads)
}
