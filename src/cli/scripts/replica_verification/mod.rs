//! `kafka-replica-verification.sh`: checks that the replicas of partitions have the same records (Kafka:
//! `ReplicaVerificationTool`).
//!
//! Runs until it is interrupted, and reports the largest lag from time to time. As `kt replica-verification`, it can also
//! check everything up to the current end of the partitions and exit.

mod verifier;

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use tokio::time::Instant;

use super::console_producer::options::validate_bootstrap;
use crate::args::time::time_as_meant;
use crate::cluster::{Access, Choice, ConnectionOptions};
use crate::dispatch::tool::{Line, Purpose};
use crate::shared::topic_filter::TopicFilter;
use crate::ui::Format;
use crate::ui::table::{self, Shape, Sheet};
use crate::{CliError, CliResult, Opt, Parsed, Tool, Ui};
use kt_client::ApiError;
use kt_client::admin::{Admin, DescribeClusterOptions, IsolationLevel, Items, OffsetSpec, TopicDescription};
use kt_client::fetch::replica::{ReplicaBatches, ReplicaFetchLimits, ReplicaPosition, fetch_from_replica};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_java::hash::hash_map_order;
use kt_java::regex::JavaRegex;
use verifier::{Difference, Fetched, Partition};

pub static TOOL: Tool = Tool {
    script: "kafka-replica-verification",
    names: &["replica-verification"],
    about: "Validate that all replicas for a set of topics have the same data.",
    opts: opt::TABLE,
    run: crate::runs!(run),
    summary: "Check that replicas have the same records",
    purpose: Purpose::Cluster,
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

crate::options! {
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
        .default("-1")
        .help("Where to start: the first records at or after this time, in ms since 1970."),
    TOPICS_INCLUDE = Opt::value("topics-include", "String: Java regex (String)").default(".*").help("Topics to verify."),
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

async fn run(ui: &mut Ui, line: Line) -> CliResult {
    let p = &line.options;
    ui.as_in_kafka(|ui| {
        let text = "This tool is deprecated and may be removed in a future major release.";
        ui.log("WARN", text, CLASS)?;
        p.require(&[opt::BROKER_LIST])?;
        validate_bootstrap(p.value(opt::BROKER_LIST)?).map_err(CliError::usage_with_help)
    })?;
    let end = verify(ui, p).await;
    ui.end_as_in_kafka(end, |_, e| match e {
        CliError::Request(e) => Err(e.in_execution_exception().into()),
        other => Err(other),
    })
}

async fn verify(ui: &mut Ui, p: &Parsed) -> CliResult {
    let given = ConnectionOptions {
        servers: p.value(opt::BROKER_LIST)?.or(p.value(opt::BOOTSTRAP_SERVER)?),
        controllers: None,
        config_file: p.value(opt::COMMAND_CONFIG)?,
        overrides: Properties::new(),
    };
    let admin = Choice::new(ui, given)?.open(ui, Access::Read)?.admin(ui).await?;
    let topics = topics(ui, &admin, p).await?;
    let stop_at_end = p.has(opt::STOP_AT_END);
    let time = match p.value(opt::TIME)? {
        Some(text) if !text.starts_with('-') => time_as_meant(ui.rules(), text, chrono::Utc::now())?,
        _ => None,
    };
    let time = match time {
        Some(ms) => ms,
        None => p.parsed(opt::TIME)?.unwrap_or(-1),
    };
    let start = match time {
        -1 if stop_at_end && !p.has(opt::TIME) => OffsetSpec::Earliest,
        -1 => OffsetSpec::Latest,
        -2 => OffsetSpec::Earliest,
        ms => OffsetSpec::Timestamp(ms),
    };
    let partitions = partitions(ui, &admin, &topics, start).await?;
    let mut verification = Verification {
        brokers: brokers(&admin, &partitions).await?,
        admin,
        partitions,
        limits: ReplicaFetchLimits {
            partition_bytes: p.parsed(opt::FETCH_SIZE)?.unwrap_or(1 << 20),
            max_wait_ms: p.parsed(opt::MAX_WAIT_MS)?.unwrap_or(1000),
        },
        stop_at_end,
    };
    let interval_ms = p.parsed::<i64>(opt::REPORT_INTERVAL_MS)?.unwrap_or(30_000);
    let interval = Duration::from_millis(u64::try_from(interval_ms).unwrap_or(0));
    verification.run(ui, interval).await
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

/// All partitions with their start offsets, in the order of Kafka's `HashMap`.
async fn partitions(
    ui: &Ui,
    admin: &Admin,
    topics: &[TopicDescription],
    start: OffsetSpec,
) -> CliResult<Vec<Partition>> {
    let mut all = Vec::new();
    for topic in topics {
        for p in &topic.partitions {
            let mut replicas: Vec<i32> = p.replicas.iter().map(|node| node.id).collect();
            replicas.sort_unstable();
            all.push((
                TopicPartition::new(topic.name.as_str(), p.partition),
                topic.topic_id,
                replicas,
            ));
        }
    }
    if let (OffsetSpec::Timestamp(ms @ ..0), Some((partition, ..))) =
        (start, hash_map_order(all.clone(), |p| &p.0).first())
    {
        return Err(CliError::illegal_argument(ui.worded(
            format!("The target time for partition {partition} is {ms}. The target time cannot be negative."),
            format!("--time cannot be {ms}; use -1 (latest), -2 (earliest) or ms since 1970"),
        )));
    }
    let look_up = async |spec| -> CliResult<Vec<i64>> {
        let lookups: Vec<_> = all.iter().map(|(tp, _, _)| (tp.clone(), spec)).collect();
        let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
        found.into_iter().map(|(_, info)| Ok(info?.offset)).collect()
    };
    let (starts, ends) = (look_up(start).await?, look_up(OffsetSpec::Latest).await?);
    if ui.rules().keeps_faults && starts.iter().any(|offset| *offset < 0) {
        // Kafka's tool does not expect a partition without a record at or after --time.
        let text = "Cannot invoke \"org.apache.kafka.clients.consumer.OffsetAndTimestamp.offset()\" because the return \
                    value of \"java.util.Map$Entry.getValue()\" is null";
        return Err(CliError::exception("java.lang.NullPointerException", text));
    }
    let offsets = starts.into_iter().zip(ends);
    let partition = |((partition, topic_id, replicas), (start, end)): ((TopicPartition, _, _), (i64, i64))| Partition {
        position: ReplicaPosition {
            partition,
            topic_id,
            // -1: there is no record at or after --time.
            offset: if start < 0 { end } else { start },
        },
        replicas,
        high_watermark: end,
        end,
        error: None,
        is_broken: false,
    };
    let partitions = all.into_iter().zip(offsets).map(partition).collect();
    Ok(hash_map_order(partitions, |p| &p.position.partition))
}

/// The brokers with replicas. All of them must be up at the start.
async fn brokers(admin: &Admin, partitions: &[Partition]) -> CliResult<Vec<i32>> {
    let brokers: BTreeSet<i32> = partitions.iter().flat_map(|p| p.replicas.iter().copied()).collect();
    let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
    match brokers
        .iter()
        .find(|id| !cluster.nodes.iter().any(|node| node.id == **id))
    {
        Some(down) => Err(CliError::failed(format!(
            "broker {down} has replicas but is not running; start it first"
        ))),
        None => Ok(brokers.into_iter().collect()),
    }
}

struct Verification {
    admin: Admin,
    brokers: Vec<i32>,
    partitions: Vec<Partition>,
    limits: ReplicaFetchLimits,
    stop_at_end: bool,
}

impl Verification {
    async fn run(&mut self, ui: &mut Ui, interval: Duration) -> CliResult {
        // Without an end, rows of all partitions would fill a terminal.
        let prints_lines = match ui.format() {
            Format::Kafka => true,
            Format::Table => !self.stop_at_end,
            _ => false,
        };
        if prints_lines {
            print_line(ui, "verification process is started")?;
        }
        let mut reported = Instant::now();
        while !(self.stop_at_end && self.partitions.iter().all(Partition::is_done)) {
            let started = Instant::now();
            let (differences, progress) = self.round().await;
            for difference in &differences {
                match prints_lines {
                    true => print_line(ui, &difference.to_string())?,
                    false => ui.print_err(&difference.to_string())?,
                }
            }
            // Like Kafka, stops if the offsets differ, because nothing after them can match.
            if !self.stop_at_end && differences.iter().any(|d| matches!(d, Difference::Offset { .. })) {
                return Err(CliError::reported());
            }
            if reported.elapsed() > interval {
                reported = Instant::now();
                match prints_lines {
                    true => print_line(ui, &self.report())?,
                    false if self.stop_at_end => {}
                    false => self.print_rows(ui)?,
                }
            }
            if !progress {
                // A fetch that fails does not wait for new records.
                let wait = Duration::from_millis(u64::try_from(self.limits.max_wait_ms).unwrap_or(0));
                tokio::time::sleep_until(started + wait).await;
            }
        }
        match prints_lines {
            true => print_line(ui, &self.report())?,
            false => self.print_rows(ui)?,
        }
        match self.partitions.iter().any(|p| p.error.is_some()) {
            true => Err(CliError::reported()),
            false => Ok(()),
        }
    }

    /// Fetches once from every broker and compares. Returns the differences, and whether any partition advanced.
    async fn round(&mut self) -> (Vec<Difference>, bool) {
        let stop_at_end = self.stop_at_end;
        let is_open = |p: &Partition| !(stop_at_end && p.is_done());
        let (admin, limits) = (&self.admin, self.limits);
        let fetches = self.brokers.iter().map(|broker| {
            let here = self
                .partitions
                .iter()
                .filter(|p| is_open(p) && p.replicas.contains(broker));
            let mut positions: Vec<ReplicaPosition> = here.map(|p| p.position.clone()).collect();
            // One topic's partitions share an entry in the request.
            positions.sort_by(|a, b| a.partition.cmp(&b.partition));
            async move {
                if positions.is_empty() {
                    return (*broker, Ok(Vec::new()));
                }
                (*broker, fetch_from_replica(admin, *broker, &positions, limits).await)
            }
        });
        let answers = futures_util::future::join_all(fetches).await;
        let mut differences = Vec::new();
        let mut progress = false;
        for p in self.partitions.iter_mut().filter(|p| is_open(p)) {
            let from_broker =
                |(broker, answer): &(i32, Result<Items<TopicPartition, ReplicaBatches>, ApiError>)| -> Option<Fetched> {
                    if !p.replicas.contains(broker) {
                        return None;
                    }
                    let found = match answer {
                        Ok(items) => items.iter().find(|(tp, _)| *tp == p.position.partition)?.1.clone(),
                        // The broker may come back.
                        Err(_) => Ok(ReplicaBatches::default()),
                    };
                    Some((*broker, found))
                };
            let fetched: Vec<Fetched> = answers.iter().filter_map(from_broker).collect();
            let before = p.position.offset;
            differences.extend(p.compare(&fetched));
            progress |= p.position.offset > before;
        }
        (differences, progress)
    }

    fn report(&self) -> String {
        let mut worst: Option<&Partition> = None;
        for p in &self.partitions {
            if worst.is_none_or(|w| p.lag() > w.lag()) {
                worst = Some(p);
            }
        }
        let count = self.partitions.len();
        worst.map_or_else(String::new, |p| {
            let (lag, partition, offset) = (p.lag(), &p.position.partition, p.position.offset);
            format!("max lag is {lag} for partition {partition} at offset {offset} among {count} partitions")
        })
    }

    fn print_rows(&self, ui: &mut Ui) -> CliResult {
        let mut sheet = Sheet::new(&PARTITIONS);
        let mut partitions: Vec<&Partition> = self.partitions.iter().collect();
        partitions.sort_by(|a, b| a.position.partition.cmp(&b.position.partition));
        for p in partitions {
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
}

/// Prints a line with the time, immediately: the tool may run for days.
fn print_line(ui: &mut Ui, text: &str) -> CliResult {
    let time = chrono::Local::now().format("%Y-%m-%d %H:%M:%S,%3f");
    writeln!(ui.out(), "{time}: {text}")?;
    ui.flush()
}
