//! The options of `kafka-producer-perf-test.sh` (argparse4j), checked like Kafka's `ConfigPostProcessor`.

use kt_client::props::Properties;
use kt_frame::args::argparse::{Namespace, Number, Spec};
use kt_frame::cluster::{Choice, ConnectionOptions, Session};
use kt_frame::{CliError, CliResult, Opt, Ui};
use kt_perf::library::Library;
pub use kt_perf::payloads::Payload;
use kt_perf::producer::Options;
pub use kt_perf::producer::Plan;
use kt_perf::records::KeyChoice;

use crate::perf_test::payload_file::{DEFAULT_DELIMITER, PayloadFile};
use crate::perf_test::producer::{DEFAULT_REPORTING_INTERVAL_MS, Workload};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "BOOTSTRAP-SERVER").help("Brokers to connect to. Overrides bootstrap.servers."),
    TOPIC = Opt::value("topic", "TOPIC").help("Topic to write to."),
    NUM_RECORDS = Opt::value("num-records", "NUM-RECORDS").help("Number of records to send."),
    PAYLOAD_DELIMITER = Opt::value("payload-delimiter", "PAYLOAD-DELIMITER")
        .default(DEFAULT_DELIMITER)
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
    KEYS = Opt::value("key-distribution", "KEY-DISTRIBUTION")
        .default("none")
        .help("Record keys: none, or with --record-key-range: range (in turn) or random."),
    RANDOM_SEED = Opt::value("random-seed", "RANDOM-SEED").default("0").help("Seed of random keys and payloads."),
    RECORD_SIZE = Opt::value("record-size", "RECORD-SIZE").help("Send random records of this size in bytes."),
    PAYLOAD_FILE = Opt::value("payload-file", "PAYLOAD-FILE").help("Send records chosen at random from this file."),
    PAYLOAD_MONOTONIC = Opt::flag("payload-monotonic").help("Send the numbers from 0 as records."),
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

/// Each deprecated option, and its replacement.
const REPLACED: [(&Opt, &Opt); 2] = [
    (opt::PRODUCER_PROPS, opt::COMMAND_PROPERTY),
    (opt::PRODUCER_CONFIG, opt::COMMAND_CONFIG),
];

/// Checks the values in Kafka's order and reads the files.
///
/// # Errors
/// A value is invalid (with argparse4j's or Kafka's text), a property is not `key=value`, or a file cannot be read.
pub fn plan(ui: &mut Ui, session: &Session, ns: &Namespace) -> CliResult<Plan> {
    check(ns)?;
    let payload = payload(ui, ns)?;

    for (old, new) in REPLACED {
        if ns.has(old) {
            ui.print_deprecation(&format!(
                "Option --{old} has been deprecated and will be removed in a future version. Use --{new} instead."
            ))?;
        }
    }

    let workload = Workload {
        topic: ns.value(opt::TOPIC).unwrap_or_default().to_owned(),
        records: ns.number(opt::NUM_RECORDS).unwrap_or_default(),
        throughput: ns.number(opt::THROUGHPUT).unwrap_or(-1.0),
        warmup_records: ns.number(opt::WARMUP_RECORDS).unwrap_or(0),
        reporting_interval_ms: ns
            .number(opt::REPORTING_INTERVAL)
            .unwrap_or(DEFAULT_REPORTING_INTERVAL_MS),
        payload,
        transactional_id: ns.value(opt::TRANSACTIONAL_ID).map(str::to_owned),
        transaction_ms: ns.number(opt::TRANSACTION_DURATION_MS),
        prints_metrics: ns.has(opt::PRINT_METRICS),
    };
    workload.into_plan(ui, session, choose_cluster(ui, session, ns)?)
}

fn check(ns: &Namespace) -> CliResult {
    require_positive(ns, opt::NUM_RECORDS)?;

    let records = ns.number::<i64>(opt::NUM_RECORDS).unwrap_or_default();
    if ns.number::<i64>(opt::WARMUP_RECORDS).unwrap_or(0) >= records {
        return Err(SPEC.error(
            "The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.",
        ));
    }
    require_positive(ns, opt::RECORD_SIZE)?;

    let sources = [
        opt::BOOTSTRAP_SERVER,
        opt::COMMAND_PROPERTY,
        opt::PRODUCER_PROPS,
        opt::PRODUCER_CONFIG,
        opt::COMMAND_CONFIG,
    ];
    if !sources.iter().any(|source| ns.has(source)) {
        return Err(SPEC.error(
            "At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must be specified.",
        ));
    }

    for (old, new) in REPLACED {
        if ns.has(old) && ns.has(new) {
            return Err(SPEC.error(&format!("--{new} and --{old} cannot be specified together.")));
        }
    }

    require_positive(ns, opt::TRANSACTION_DURATION_MS)?;
    require_positive(ns, opt::REPORTING_INTERVAL)
}

fn require_positive(ns: &Namespace, option: &Opt) -> CliResult {
    match ns.number::<i64>(option) {
        Some(..=0) => Err(SPEC.error(&format!("--{option} should be greater than zero."))),
        _ => Ok(()),
    }
}

fn payload(ui: &mut Ui, ns: &Namespace) -> CliResult<Payload> {
    let Some(path) = ns.value(opt::PAYLOAD_FILE) else {
        return Ok(ns.number(opt::RECORD_SIZE).map_or(Payload::Monotonic, Payload::Random));
    };

    let file = PayloadFile {
        path,
        delimiter: ns.value(opt::PAYLOAD_DELIMITER).unwrap_or(DEFAULT_DELIMITER),
        reads_like_java: true,
    };
    file.read(ui)
}

/// One producer that behaves like Java's, and the keys and the seed of its records.
pub(super) fn options(ns: &Namespace) -> CliResult<Options> {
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
        ("none", None) => KeyChoice::None,
        (_, None) => return refuse("--record-key-range is required when --key-distribution is 'range' or 'random'."),
        ("range", Some(count)) => KeyChoice::Range(count.unsigned_abs()),
        (_, Some(count)) => KeyChoice::Random(count.unsigned_abs()),
    };

    // Drawing Kafka's very records is slower, and only matters to a user who names keys or a seed.
    let is_seeded = keys.kafkas_range().is_some() || ns.has(opt::RANDOM_SEED);

    Ok(Options {
        stages: Vec::new(),
        headers: Vec::new(),
        library: Library::Native,
        clients: 1,
        duration: None,
        warmup: std::time::Duration::ZERO,
        keys,
        seed: is_seeded.then(|| ns.number(opt::RANDOM_SEED).unwrap_or(0)),
        counts_from_due: false,
    })
}

fn choose_cluster(ui: &Ui, session: &Session, ns: &Namespace) -> CliResult<Choice> {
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
    session.choose_with(ui, given)
}
