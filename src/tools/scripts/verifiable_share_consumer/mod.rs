//! `kafka-verifiable-share-consumer.sh` (Kafka: `VerifiableShareConsumer`): consumes a topic as a member of a share group
//! and prints each event.

mod pattern;

use std::collections::{BTreeMap, VecDeque};
use std::ops::ControlFlow;
use std::sync::Arc;

use kt_client::admin::{Admin, AlterConfigOp, ConfigResource, ResourceType};
use kt_client::props::Properties;
use kt_client::share::{AcknowledgeType, Acknowledged, ShareBatch, ShareConsumer, ShareSettings};
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_frame::args::argparse::{Namespace, Number, Spec};
use kt_frame::args::time::java_duration_ms;
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::{Access, ConnectionOptions, Session, log_invalid_topic};
use kt_frame::process::shutdown::ShutdownSignal;
use kt_frame::{CliError, CliResult, Opt, Ui, runs};
use kt_java::output::Output;
use serde_json::json;
use tokio::sync::mpsc;

use super::verifiable_events as events;
use pattern::{Answer, Pattern};

pub static TOOL: Tool = Tool {
    script: "kafka-verifiable-share-consumer",
    names: &["verifiable-share-consumer"],
    about: "This tool creates a share group and consumes messages from a specific topic and emits share consumer events (e.g. share consumer startup, received messages, and offsets acknowledged) as JSON objects to STDOUT.",
    opts: opt::TABLE,
    grammar: Grammar::Own,
    run: runs!(run),
    summary: "Read records in a share group and report each step as JSON, for system tests",
    purpose: Purpose::Performance,
    subjects: &[opt::TOPIC],
    examples: &[(
        "kt verifiable-share-consumer --topic orders --group-id checks --offset-reset-strategy earliest --max-messages 1",
        "Read a topic until a record is acknowledged",
    )],
    ..Tool::DEFAULT
};

kt_frame::options! {
    TOPIC = Opt::value("topic", "TOPIC").help("Topic to consume."),
    GROUP_ID = Opt::value("group-id", "GROUP-ID").help("Share group to join."),
    MAX_MESSAGES = Opt::value("max-messages", "MAX-MESSAGES")
        .default("-1")
        .help("Number of records to acknowledge. -1: until interrupted."),
    VERBOSE = Opt::flag("verbose").help("Also print an event for each record."),
    ACKNOWLEDGEMENT_MODE = Opt::value("acknowledgement-mode", "ACKNOWLEDGEMENT-MODE")
        .default("auto")
        .help("When to send acknowledgements: with the next fetch (auto), or immediately (async, sync)."),
    OFFSET_RESET_STRATEGY = Opt::value("offset-reset-strategy", "OFFSET-RESET-STRATEGY")
        .default("")
        .help("Set where the group starts to read a topic: earliest or latest."),
    COMMAND_CONFIG = Opt::value("command-config", "CONFIG-FILE").help("Client properties file. The options override it."),
    ACK_PATTERN = Opt::value("ack-pattern", "ACK-PATTERN")
        .default("")
        .help("A comma-separated cycle of accept, release, reject and renew, in which a record's offset chooses its acknowledgement."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "HOST1:PORT1[,HOST2:PORT2[...]]").help("Brokers to connect to."),
}

const SPEC: Spec = Spec {
    prog: "verifiable-share-consumer",
    usage: &[
        "verifiable-share-consumer",
        "[-h] --topic TOPIC --group-id GROUP-ID",
        "[--max-messages MAX-MESSAGES] [--verbose]",
        "[--acknowledgement-mode ACKNOWLEDGEMENT-MODE]",
        "[--offset-reset-strategy OFFSET-RESET-STRATEGY]",
        "[--command-config CONFIG-FILE] [--ack-pattern ACK-PATTERN]",
        "--bootstrap-server HOST1:PORT1[,HOST2:PORT2[...]]",
    ],
    opts: opt::TABLE,
    numbers: &[(opt::MAX_MESSAGES, Number::Integer)],
    required: &[opt::GROUP_ID, opt::TOPIC],
    ..Spec::DEFAULT
};

const CLASS: &str = "org.apache.kafka.tools.VerifiableShareConsumer";

/// When acknowledgements are sent (Kafka: `AcknowledgementMode`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    /// With the next fetch.
    Auto,
    /// After each poll.
    Async,
    /// After each poll, waiting for the result.
    Sync,
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    ui.stop_at_closed_pipe();

    let ns = SPEC.read(ui, line.tool, &line.words)?;
    if ns.lacks(opt::BOOTSTRAP_SERVER) {
        return Err(SPEC.error("argument --bootstrap-server is required"));
    }
    let mode = mode(&ns)?;
    let pattern = read_pattern(&ns, mode)?;
    let connect = connect_config(ui, session, &ns)?;
    let (out, results) = mpsc::unbounded_channel();
    let settings = ShareSettings {
        results: Some(out),
        ..ShareSettings::new(&connect).map_err(CliError::Exception)?
    };
    let topic = ns.value(opt::TOPIC).unwrap_or_default();
    let mut stop = ShutdownSignal::listen()?;
    let mut consumer = VerifiableShareConsumer {
        poll_records: usize::try_from(settings.max_records).unwrap_or(0).max(1),
        results,
        mode,
        pattern,
        verbose: ns.has(opt::VERBOSE),
        limit: u64::try_from(ns.number(opt::MAX_MESSAGES).unwrap_or(-1_i32)).ok(),
        acknowledged: 0,
        was_stopped: false,
        unacknowledged: BTreeMap::new(),
        fetched: VecDeque::new(),
        not_renewed: Vec::new(),
    };
    events::print_bare(ui, "startup_complete")?;
    let ended = async {
        if let Some(strategy) = ns.value(opt::OFFSET_RESET_STRATEGY).filter(|s| !s.is_empty()) {
            set_offset_reset(ui, &connect, strategy).await?;
        }
        log_invalid_topic(ui, &connect.props, topic)?;
        let member = ShareConsumer::join(&connect, settings, &[topic.to_owned()]).await?;
        consumer.run(ui, &mut stop, member).await
    }
    .await;
    let failed = match ended {
        Err(CliError::Request(e) | CliError::Exception(e)) => {
            let text = "Error during processing, terminating share consumer process: ";
            ui.log_exception(text, &e, CLASS)?;
            Err(CliError::reported_with_exit_zero())
        }
        other => other,
    };
    events::print_bare(ui, "shutdown_complete")?;
    // Java's shutdown hook prints this even if nothing has asked. It takes the place of the last line.
    if !consumer.was_stopped && Output::Kafka4_4.applies() {
        events::print_bare(ui, "shutdown_requested")?;
    }
    failed
}

fn mode(ns: &Namespace) -> CliResult<Mode> {
    let name = ns.value(opt::ACKNOWLEDGEMENT_MODE).unwrap_or("auto").to_uppercase();
    match name.as_str() {
        "AUTO" => Ok(Mode::Auto),
        "ASYNC" => Ok(Mode::Async),
        "SYNC" => Ok(Mode::Sync),
        _ => Err(CliError::failed(format!(
            "java.lang.IllegalArgumentException: No enum constant {CLASS}.AcknowledgementMode.{name}"
        ))),
    }
}

fn read_pattern(ns: &Namespace, mode: Mode) -> CliResult<Pattern> {
    let pattern = Pattern::parse(ns.value(opt::ACK_PATTERN).unwrap_or_default())?;
    if pattern.is_given() && mode == Mode::Auto {
        return Err(SPEC.error("--ack-pattern requires --acknowledgement-mode to be 'sync' or 'async', not 'auto'"));
    }
    if pattern.only_renews() {
        return Err(SPEC.error(
            "--ack-pattern must contain at least one non-RENEW type; a pattern of only 'renew' would re-deliver every \
             record indefinitely without ever resolving it",
        ));
    }
    Ok(pattern)
}

fn connect_config(ui: &Ui, session: &Session, ns: &Namespace) -> CliResult<ConnectConfig> {
    let config = match ns.value(opt::COMMAND_CONFIG) {
        Some(file) => kt_frame::cluster::properties_file::read(ui.dialect(), file).map_err(|e| SPEC.error(e.text()))?,
        None => Properties::new(),
    };
    let given = ConnectionOptions {
        servers: ns.value(opt::BOOTSTRAP_SERVER),
        controllers: None,
        config_file: ns.value(opt::COMMAND_CONFIG),
        overrides: config,
    };
    let mut connect = session
        .choose_with(ui, given)?
        .open(ui, session, Access::Change)?
        .connect;
    connect
        .props
        .set("group.id", ns.value(opt::GROUP_ID).unwrap_or_default());
    Ok(connect)
}

/// Sets the group's `share.auto.offset.reset`.
async fn set_offset_reset(ui: &mut Ui, connect: &ConnectConfig, strategy: &str) -> CliResult {
    let strategy = strategy.to_lowercase();
    // Kafka passes on only the type of a strategy, so the broker refuses `by_duration`.
    let kind = match strategy.split_once(':') {
        Some(("by_duration", duration)) if java_duration_ms(duration).is_ok_and(|ms| ms >= 0) => "by_duration",
        Some(("by_duration", _)) => {
            let text = "Unable to parse duration string in by_duration offset reset strategy.";
            return Err(CliError::illegal_argument(text));
        }
        None if ["earliest", "latest"].contains(&strategy.as_str()) => &strategy,
        None if strategy == "none" => {
            return Err(CliError::illegal_argument("Unsupported strategy for ShareGroup: none"));
        }
        None if strategy == "by_duration" => {
            let text = "<:duration> part is missing in by_duration auto offset reset strategy.";
            return Err(CliError::illegal_argument(text));
        }
        _ => {
            let text = format!("Unknown auto offset reset strategy: {strategy}");
            return Err(CliError::illegal_argument(text));
        }
    };
    let group = connect.props.get("group.id").unwrap_or_default();
    let resource = ConfigResource::new(ResourceType::Group, group);
    let change = (resource, vec![AlterConfigOp::set("share.auto.offset.reset", kind)]);
    let admin = Admin::connect(connect).await?;
    let results = admin.incremental_alter_configs(&[change], false).await;
    if let Some(e) = results.iter().find_map(|(_, r)| r.as_ref().err()) {
        return Err(e.in_execution_exception().into());
    }
    events::print(ui, "offset_reset_strategy_set", json!({"offsetResetStrategy": kind}))
}

/// A record to report.
struct ConsumedRecord {
    offset: i64,
    key: Option<String>,
    value: Option<String>,
    renewals: u64,
}

/// A fetched batch that has not been reported yet.
struct Fetched {
    batch: Arc<ShareBatch>,
    records: Vec<ConsumedRecord>,
}

/// A record that has been answered.
struct Answered {
    answer: Answer,
    batch: Arc<ShareBatch>,
    record: ConsumedRecord,
}

struct VerifiableShareConsumer {
    results: mpsc::UnboundedReceiver<Acknowledged>,
    mode: Mode,
    pattern: Pattern,
    verbose: bool,
    limit: Option<u64>,
    acknowledged: u64,
    was_stopped: bool,
    /// Offsets whose acknowledgement has no result yet.
    unacknowledged: BTreeMap<TopicPartition, BTreeMap<i64, Answered>>,
    fetched: VecDeque<Fetched>,
    /// To be released.
    not_renewed: Vec<Answered>,
    /// `max.poll.records`
    poll_records: usize,
}

impl VerifiableShareConsumer {
    async fn run(&mut self, ui: &mut Ui, stop: &mut ShutdownSignal, mut member: ShareConsumer) -> CliResult {
        let ended = self.consume(ui, stop, &mut member).await;
        member.close().await;
        while let Ok(result) = self.results.try_recv() {
            self.report_result(ui, &result)?;
        }
        ended
    }

    async fn consume(&mut self, ui: &mut Ui, stop: &mut ShutdownSignal, member: &mut ShareConsumer) -> CliResult {
        while self.limit.is_none_or(|limit| self.acknowledged < limit) {
            for Answered { batch, record, .. } in self.not_renewed.drain(..) {
                member.acknowledge_range(&batch, &(record.offset..=record.offset), AcknowledgeType::Release);
            }
            let waits = self.mode == Mode::Sync && !self.unacknowledged.is_empty();
            if !waits && !self.fetched.is_empty() {
                self.poll(ui, member)?;
                continue;
            }
            tokio::select! {
                biased;
                signal = stop.requested() => {
                    self.was_stopped = true;
                    events::print_bare(ui, "shutdown_requested")?;
                    return Err(signal);
                }
                Some(result) = self.results.recv() => self.report_result(ui, &result)?,
                batch = member.next(), if !waits => {
                    self.fetch(batch?)?;
                    while let Some(batch) = member.try_next() {
                        self.fetch(batch?)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn fetch(&mut self, batch: ShareBatch) -> CliResult {
        let text = |bytes: Option<&[u8]>| bytes.map(|b| String::from_utf8_lossy(b).into_owned());
        let mut records = Vec::new();
        let visited = batch.visit(|record, _| {
            records.push(ConsumedRecord {
                offset: record.offset,
                key: text(record.key),
                value: text(record.value),
                renewals: 0,
            });
            ControlFlow::Continue(())
        });
        visited.map_err(ApiError::from)?;
        self.fetched.push_back(Fetched {
            batch: Arc::new(batch),
            records,
        });
        Ok(())
    }

    /// Reports and acknowledges fetched records. Like Java's consumer, exceeds `max.poll.records` to finish a batch.
    fn poll(&mut self, ui: &mut Ui, member: &ShareConsumer) -> CliResult {
        let mut total = 0;
        let mut summaries = Vec::new();
        while total < self.poll_records
            && let Some(Fetched { batch, records }) = self.fetched.pop_front()
        {
            self.answer(member, &batch, &records);
            if records.is_empty() {
                continue;
            }
            let partition = batch.partition().clone();
            if self.verbose {
                print_records(ui, &partition, &records)?;
            }
            let offsets: Vec<i64> = records.iter().map(|r| r.offset).collect();
            total += offsets.len();
            summaries.push(json!({
                "topic": *partition.topic,
                "partition": partition.partition,
                "count": offsets.len(),
                "offsets": offsets,
            }));
            let waiting = self.unacknowledged.entry(partition).or_default();
            for record in records {
                let (answer, batch) = (self.pattern.answer(record.offset, record.renewals), batch.clone());
                waiting.insert(record.offset, Answered { answer, batch, record });
            }
        }
        if self.mode != Mode::Auto {
            member.commit();
        }
        if summaries.is_empty() {
            return Ok(());
        }
        let fields = json!({"count": total, "partitions": summaries});
        events::print(ui, "records_consumed", fields)
    }

    fn answer(&self, member: &ShareConsumer, batch: &ShareBatch, records: &[ConsumedRecord]) {
        if !self.pattern.is_given() || records.is_empty() {
            return member.acknowledge(batch, AcknowledgeType::Accept);
        }
        for (at, record) in records.iter().enumerate() {
            let mut offsets = record.offset..=record.offset;
            // The first time, offsets without records are answered with their neighbours.
            if record.renewals == 0 {
                let first = if at == 0 { i64::MIN } else { record.offset };
                offsets = first..=records.get(at + 1).map_or(i64::MAX, |next| next.offset - 1);
            }
            self.pattern
                .answer(record.offset, record.renewals)
                .send(member, batch, &offsets);
        }
    }

    /// Lets the next poll return a record whose lock was renewed.
    fn consume_again(&mut self, Answered { batch, mut record, .. }: Answered) {
        record.renewals += 1;
        match self.fetched.back_mut().filter(|last| Arc::ptr_eq(&last.batch, &batch)) {
            Some(last) => last.records.push(record),
            None => self.fetched.push_back(Fetched {
                batch,
                records: vec![record],
            }),
        }
    }

    fn report_result(&mut self, ui: &mut Ui, result: &Acknowledged) -> CliResult {
        let Some(waiting) = self.unacknowledged.get_mut(&result.partition) else {
            return Ok(());
        };
        let ranges = result.ranges.iter().filter(|(first, last)| first <= last);
        let offsets: Vec<i64> = ranges
            .flat_map(|(first, last)| waiting.range(first..=last))
            .map(|(offset, _)| *offset)
            .collect();
        let answered = Vec::from_iter(offsets.iter().filter_map(|offset| waiting.remove(offset)));
        if waiting.is_empty() {
            self.unacknowledged.remove(&result.partition);
        }
        if offsets.is_empty() {
            return Ok(());
        }
        let count = offsets.len();
        let partition = json!({
            "topic": *result.partition.topic,
            "partition": result.partition.partition,
            "count": count,
            "offsets": offsets,
        });
        let mut fields = json!({"count": count, "partitions": [partition], "success": result.result.is_ok()});
        match &result.result {
            Ok(()) => self.acknowledged += count as u64,
            Err(e) => fields["error"] = json!(e.text()),
        }
        if result.result.is_ok() && self.pattern.is_given() {
            fields["ackTypeCounts"] = pattern::counts(&Vec::from_iter(answered.iter().map(|one| one.answer)));
        }
        for renewed in answered.into_iter().filter(|one| one.answer == Answer::Renew) {
            match result.result {
                Ok(()) => self.consume_again(renewed),
                // Or the member would wait for an answer to it, and fetch nothing more.
                Err(_) => self.not_renewed.push(renewed),
            }
        }
        events::print(ui, "offsets_acknowledged", fields)
    }
}

fn print_records(ui: &mut Ui, partition: &TopicPartition, records: &[ConsumedRecord]) -> CliResult {
    for read in records {
        let fields = json!({
            "key": read.key,
            "value": read.value,
            "topic": *partition.topic,
            "partition": partition.partition,
            "offset": read.offset,
        });
        events::print(ui, "record_data", fields)?;
    }
    Ok(())
}
