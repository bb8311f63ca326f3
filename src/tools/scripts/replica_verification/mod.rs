//! `kafka-replica-verification.sh`: checks that the replicas of partitions have the same records (Kafka:
//! `ReplicaVerificationTool`).
//!
//! Runs until it is interrupted, and reports the largest lag from time to time. As `kt replica-verification`, it can also
//! check everything up to the current end of the partitions and exit.
//!
//! `start` finds the partitions and their offsets, `verification` fetches from every replica in rounds, and `partition`
//! compares what they return.

mod error;
mod partition;
mod start;
mod verification;

use std::time::Duration;

use kt_changes::topics::TopicFilter;
use kt_client::admin::{Admin, OffsetSpec, TopicDescription};
use kt_client::fetch::replica::ReplicaFetchLimits;
use kt_client::props::Properties;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::time::time_as_meant;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Access, ConnectionOptions, Session};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Parsed, Tool, Ui};
use kt_java::regex::JavaRegex;
use serde_json::json;
use tokio::time::Instant;

use self::error::Error;
use self::partition::{Difference, Partition};
use self::start::{Replicas, Start};
use self::verification::{Options, Verification};
use crate::console_producer::script::options::validate_bootstrap;

pub static TOOL: Tool = Tool {
    script: "kafka-replica-verification",
    names: &["replica-verification"],
    about: "Validate that all replicas for a set of topics have the same data.",
    opts: opt::TABLE,
    run: kt_frame::runs!(run),
    summary: "Check that replicas have the same records",
    purpose: Purpose::Cluster,
    subjects: &[opt::TOPICS_INCLUDE],
    examples: &[
        (
            "kt replica-verification --topics-include orders --stop-at-end",
            "Compare all records of a topic and exit",
        ),
        (
            "kt replica-verification --stop-at-end -o json",
            "Compare all records of the cluster, and print a result for each partition",
        ),
    ],
    shapes: &[&PARTITIONS],
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "HOST:PORT").extension().help("The same as --broker-list."),
    BROKER_LIST = Opt::value("broker-list", "String: hostname:port,...,hostname:port").help("REQUIRED: Brokers to connect to."),
    COMMAND_CONFIG = Opt::value("command-config", "FILE").extension().help("Client properties file."),
    FETCH_SIZE = Opt::value("fetch-size", "Integer: bytes").default("1048576").help("Bytes to fetch per partition and request."),
    HELP = Opt::flag("help").help("Print this help."),
    MAX_WAIT_MS = Opt::value("max-wait-ms", "Integer: ms")
        .default("1000")
        .help("How long brokers wait for new records."),
    REPORT_INTERVAL_MS = Opt::value("report-interval-ms", "Long: ms").default("30000").help("Time between two reports."),
    STOP_AT_END = Opt::flag("stop-at-end").extension().help(
        "Exit once all records up to the current end are compared: with 1 if replicas differ. Starts at the earliest \
         records unless --time is given.",
    ),
    TIME = Opt::value("time", "Long: timestamp/-1(latest)/-2(earliest)")
        .kind(OptionKind::Time)
        .default("-1")
        .help("Where to start: the first records at or after this time, in ms since 1970."),
    TOPICS_INCLUDE = Opt::value("topics-include", "String: Java regex (String)").kind(OptionKind::List("|")).default(".*").help("Topics to verify."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

static PARTITIONS: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::list("replicas", "brokers with a replica"),
        table::number("verified_offset", "end of the records that are compared"),
        table::number("high_watermark", "end of the records that consumers can read"),
        table::number("lag", "records between the two"),
        table::text("error", "how the replicas differ, or why one cannot be read"),
    ],
};

const CLASS: &str = "org.apache.kafka.tools.ReplicaVerificationTool";

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let p = &line.options;
    ui.as_in_kafka(|ui| {
        let text = "This tool is deprecated and may be removed in a future major release.";
        ui.log("WARN", text, CLASS)?;
        p.require(&[opt::BROKER_LIST])?;
        validate_bootstrap(p.value(opt::BROKER_LIST)?).map_err(CliError::usage_with_help)
    })?;
    let end = verify(ui, session, p).await;
    ui.end_as_in_kafka(end, |_, e| match e {
        CliError::Request(e) => Err(e.in_execution_exception().into()),
        other => Err(other),
    })
}

async fn verify(ui: &mut Ui, session: &Session, p: &Parsed) -> CliResult {
    let given = ConnectionOptions {
        servers: p.value(opt::BROKER_LIST)?.or(p.value(opt::BOOTSTRAP_SERVER)?),
        controllers: None,
        config_file: p.value(opt::COMMAND_CONFIG)?,
        overrides: Properties::new(),
    };
    let admin = session
        .choose_with(ui, given)?
        .open(ui, session, Access::Read)?
        .admin(ui)
        .await?;
    let topics = topics(ui, &admin, p).await?;

    let start = Start {
        offset: start_offset(ui, p)?,
        needs_record: ui.dialect().keeps_quirks(),
    };
    let replicas = Replicas::find(&admin, &topics, start)
        .await
        .map_err(|e| cli_error(ui, e))?;

    let options = Options {
        limits: ReplicaFetchLimits {
            partition_bytes: p.parsed(opt::FETCH_SIZE)?.unwrap_or(1 << 20),
            max_wait_ms: p.parsed(opt::MAX_WAIT_MS)?.unwrap_or(1000),
        },
        stop_at_end: p.has(opt::STOP_AT_END),
    };
    let interval_ms = p.parsed::<i64>(opt::REPORT_INTERVAL_MS)?.unwrap_or(30_000);
    let interval = Duration::from_millis(u64::try_from(interval_ms).unwrap_or(0));

    let verification = Verification::new(admin, replicas, options);
    print_rounds(ui, verification, options.stop_at_end, interval).await
}

fn start_offset(ui: &Ui, p: &Parsed) -> CliResult<OffsetSpec> {
    let time = match p.value(opt::TIME)? {
        Some(text) if !text.starts_with('-') => time_as_meant(ui.dialect(), text, chrono::Utc::now())?,
        _ => None,
    };
    let time = match time {
        Some(ms) => ms,
        None => p.parsed(opt::TIME)?.unwrap_or(-1),
    };

    Ok(match time {
        -1 if p.has(opt::STOP_AT_END) && !p.has(opt::TIME) => OffsetSpec::Earliest,
        -1 => OffsetSpec::Latest,
        -2 => OffsetSpec::Earliest,
        ms => OffsetSpec::Timestamp(ms),
    })
}

fn cli_error(ui: &Ui, error: Error) -> CliError {
    match error {
        Error::Request(e) => e.into(),
        Error::NegativeTime { ms, .. } => CliError::illegal_argument(ui.worded(
            error.to_string(),
            format!("--time cannot be {ms}; use -1 (latest), -2 (earliest) or ms since 1970"),
        )),
        // Kafka's tool does not expect a partition without a record at or after --time.
        Error::NoRecordAtTime => CliError::exception(
            "java.lang.NullPointerException",
            "Cannot invoke \"org.apache.kafka.clients.consumer.OffsetAndTimestamp.offset()\" because the return \
             value of \"java.util.Map$Entry.getValue()\" is null",
        ),
        Error::BrokerDown(_) => CliError::failed(error.to_string()),
    }
}

/// The topics that `--topics-include` selects, including internal ones.
async fn topics(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult<Vec<TopicDescription>> {
    let mut names: Vec<String> = admin.list_topics(true).await?.into_iter().map(|t| t.name).collect();
    let regex = p.value(opt::TOPICS_INCLUDE)?.unwrap_or(".*");
    if !names.is_empty() {
        let invalid = |_| CliError::exception("java.lang.RuntimeException", format!("{regex} is an invalid regex"));
        JavaRegex::new(regex).map_err(invalid)?;
        let filter = TopicFilter::include(regex).map_err(CliError::failed)?;
        names = filter.select(names, false).map_err(CliError::failed)?;
    }
    if !names.is_empty() {
        let described = admin.describe_topics(&names, false).await.into_iter();
        return Ok(described.map(|(_, topic)| topic).collect::<Result<_, _>>()?);
    }
    let text =
        "No topics found. [topics-include] if specified, is either filtering out all topics or there is no topic.";
    ui.report(&format!("no topic matches --topics-include {regex}"), |ui| {
        ui.log("ERROR", text, CLASS)
    })?;
    Err(CliError::reported())
}

/// Prints each difference at once, and a report after each `interval` and at the end.
async fn print_rounds(ui: &mut Ui, mut verification: Verification, stop_at_end: bool, interval: Duration) -> CliResult {
    if !stop_at_end {
        ui.stop_at_closed_pipe();
    }

    // Without an end, rows of all partitions would fill a terminal.
    let prints_lines = match ui.format() {
        Format::Kafka => true,
        Format::Table => !stop_at_end,
        _ => false,
    };
    if prints_lines {
        print_line(ui, "verification process is started")?;
    }

    let mut reported = Instant::now();
    while let Some(differences) = verification.next_round().await {
        for difference in &differences {
            if prints_lines {
                print_line(ui, &difference.to_string())?;
            } else {
                ui.print_err(&difference.to_string())?;
            }
        }

        // Kafka's tool stops if the offsets differ, because nothing after them can match.
        if !stop_at_end && differences.iter().any(|d| matches!(d, Difference::Offset { .. })) {
            return Err(CliError::reported());
        }

        if reported.elapsed() > interval {
            reported = Instant::now();
            if prints_lines {
                print_max_lag(ui, &verification)?;
            } else if !stop_at_end {
                print_rows(ui, verification.partitions())?;
            }
        }
    }

    if prints_lines {
        print_max_lag(ui, &verification)?;
    } else {
        print_rows(ui, verification.partitions())?;
    }

    if verification
        .partitions()
        .iter()
        .any(|partition| partition.error.is_some())
    {
        return Err(CliError::reported());
    }
    Ok(())
}

fn print_max_lag(ui: &mut Ui, verification: &Verification) -> CliResult {
    let report = verification.most_lagging().map(|worst| {
        format!(
            "max lag is {} for partition {} at offset {} among {} partitions",
            worst.lag(),
            worst.position.partition,
            worst.position.offset,
            verification.partitions().len()
        )
    });
    print_line(ui, &report.unwrap_or_default())
}

fn print_rows(ui: &mut Ui, partitions: &[Partition]) -> CliResult {
    let mut sorted: Vec<&Partition> = partitions.iter().collect();
    sorted.sort_by(|a, b| a.position.partition.cmp(&b.position.partition));

    let mut sheet = Sheet::new(&PARTITIONS);
    for p in sorted {
        sheet.push(vec![
            json!(&*p.position.partition.topic),
            json!(p.position.partition.partition),
            json!(p.replicas),
            json!(p.position.offset),
            json!(p.high_watermark),
            json!(p.lag()),
            json!(p.error),
        ]);
    }
    sheet.print(ui)?;
    ui.flush()
}

/// Prints a line with the time, immediately: the tool may run for days.
fn print_line(ui: &mut Ui, text: &str) -> CliResult {
    let time = chrono::Local::now().format("%Y-%m-%d %H:%M:%S,%3f");
    writeln!(ui.out(), "{time}: {text}")?;
    ui.flush()
}
