//! `kafka-verifiable-consumer.sh` (Kafka: `VerifiableConsumer`): consumes a topic in a group and prints each event.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::consumer::{Chunk, Consumer, Event, GroupSettings, Settings, Topics};
use kt_client::props::Properties;
use kt_client::{ApiError, topic_name};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_frame::args::argparse::{Namespace, Number, Spec};
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::{Access, ConnectionOptions, Session};
use kt_frame::process::shutdown::{self, ShutdownSignal};
use kt_frame::{CliError, CliResult, Opt, Ui, runs};
use serde_json::json;

use super::verifiable_events as events;
use super::verifiable_producer::config_file;
use crate::perf_test::construction_error;

pub static TOOL: Tool = Tool {
    script: "kafka-verifiable-consumer",
    names: &["verifiable-consumer"],
    about: "This tool consumes messages from a specific topic and emits consumer events (e.g. group rebalances, received messages, and offsets committed) as JSON objects to STDOUT.",
    opts: opt::TABLE,
    grammar: Grammar::Own,
    run: runs!(run),
    summary: "Read records and report each step as JSON, for system tests",
    purpose: Purpose::Performance,
    subjects: &[opt::TOPIC],
    ..Tool::DEFAULT
};

kt_frame::options! {
    TOPIC = Opt::value("topic", "TOPIC").help("Topic to consume."),
    GROUP_PROTOCOL = Opt::value("group-protocol", "GROUP-PROTOCOL")
        .default("classic")
        .help("Group protocol: classic or consumer (KIP-848)."),
    GROUP_REMOTE_ASSIGNOR = Opt::value("group-remote-assignor", "GROUP-REMOTE-ASSIGNOR")
        .help("Server-side assignor, only for --group-protocol consumer."),
    GROUP_ID = Opt::value("group-id", "GROUP-ID").help("Group to join."),
    GROUP_INSTANCE_ID = Opt::value("group-instance-id", "GROUP-INSTANCE-ID").help("Instance id, for static membership."),
    MAX_MESSAGES = Opt::value("max-messages", "MAX-MESSAGES")
        .default("-1")
        .help("Number of records to consume. -1: until interrupted."),
    SESSION_TIMEOUT = Opt::value("session-timeout", "TIMEOUT-MS").help("Session timeout in ms, only for --group-protocol classic."),
    VERBOSE = Opt::flag("verbose").help("Also print an event for each record."),
    ENABLE_AUTOCOMMIT = Opt::flag("enable-autocommit").help("Use the consumer's auto-commit instead of committing after each poll."),
    RESET_POLICY = Opt::value("reset-policy", "RESET-POLICY")
        .default("earliest")
        .help("Where to start without a committed offset: earliest, latest or none (fail)."),
    ASSIGNMENT_STRATEGY = Opt::value("assignment-strategy", "ASSIGNMENT-STRATEGY")
        .default(RANGE)
        .help("Assignor class, only for --group-protocol classic."),
    CONSUMER_CONFIG = Opt::value("consumer.config", "CONFIG-FILE")
        .deprecated()
        .help("Use --command-config instead."),
    COMMAND_CONFIG = Opt::value("command-config", "CONFIG-FILE").help("Consumer properties file. The options override it."),
    CLOSE_TIMEOUT = Opt::value("close-timeout", "CLOSE-TIMEOUT-MS").default("30000").help("How long to wait for the last commit and for leaving the group."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "HOST1:PORT1[,HOST2:PORT2[...]]").help("Brokers to connect to."),
}

const RANGE: &str = "org.apache.kafka.clients.consumer.RangeAssignor";

const SPEC: Spec = Spec {
    prog: "verifiable-consumer",
    usage: &[
        "verifiable-consumer [-h] --topic TOPIC",
        "                    [--group-protocol GROUP-PROTOCOL]",
        "                    [--group-remote-assignor GROUP-REMOTE-ASSIGNOR]",
        "                    --group-id GROUP-ID",
        "                    [--group-instance-id GROUP-INSTANCE-ID]",
        "                    [--max-messages MAX-MESSAGES]",
        "                    [--session-timeout TIMEOUT-MS] [--verbose]",
        "                    [--enable-autocommit]",
        "                    [--reset-policy RESET-POLICY]",
        "                    [--assignment-strategy ASSIGNMENT-STRATEGY]",
        "                    [--consumer.config CONFIG-FILE]",
        "                    [--command-config CONFIG-FILE]",
        "                    [--close-timeout CLOSE-TIMEOUT-MS]",
        "                    --bootstrap-server HOST1:PORT1[,HOST2:PORT2[...]]",
    ],
    opts: opt::TABLE,
    numbers: &[
        (opt::MAX_MESSAGES, Number::Integer),
        (opt::SESSION_TIMEOUT, Number::Integer),
        (opt::CLOSE_TIMEOUT, Number::Integer),
    ],
    required: &[opt::GROUP_ID, opt::TOPIC],
    ..Spec::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    ui.stop_at_closed_pipe();

    let ns = SPEC.read(ui, line.tool, &line.words)?;
    let props = props(ui, session, &ns)?;
    let limit = u64::try_from(ns.number(opt::MAX_MESSAGES).unwrap_or(-1_i32)).ok();
    let close_timeout = u64::try_from(ns.number(opt::CLOSE_TIMEOUT).unwrap_or(30_000_i32)).map(Duration::from_millis);
    let close_timeout = close_timeout.map_err(|_| CliError::illegal_argument("The timeout cannot be negative."))?;
    if props.get("group.id").is_some_and(|group| group.trim().is_empty()) {
        let why = "The configured group.id should not be an empty string or whitespace.";
        return Err(CliError::failed(format!(
            "org.apache.kafka.common.KafkaException: Failed to construct kafka consumer\n\
             Caused by: org.apache.kafka.common.errors.InvalidGroupIdException: {why}"
        )));
    }
    let topic = ns.value(opt::TOPIC).unwrap_or_default();
    let settings = Settings::new(&props).with_policy(ui.dialect().reading_policy());
    let mut stop = ShutdownSignal::listen()?;
    // Kafka's consumer joins on its first poll. Without anything to consume, it is never polled.
    let joins = limit != Some(0) && legal_name(topic);
    let member =
        joins.then(|| Consumer::in_group(settings, &[Topics::Named(topic.to_owned())], GroupSettings::default()));
    let member = member.transpose().map_err(|e| construction_error("consumer", e))?;
    let mut consumer = VerifiableConsumer {
        member,
        assigned: Vec::new(),
        joined: false,
        buffered: VecDeque::new(),
        limit,
        consumed: 0,
        poll_records: number_of(&props, "max.poll.records", 500),
        commits_after_poll: !ns.has(opt::ENABLE_AUTOCOMMIT),
        verbose: ns.has(opt::VERBOSE),
    };
    events::print_bare(ui, "startup_complete")?;
    let ended = if legal_name(topic) {
        consumer.run(ui, &mut stop).await
    } else {
        let text = format!("Invalid topics: [{topic}]");
        Err(CliError::Request(ApiError::with_text(
            ErrorCode::INVALID_TOPIC_EXCEPTION,
            text,
        )))
    };
    finish(ui, consumer, ended, close_timeout).await
}

/// Prints the final events. After a signal, `shutdown_requested` comes first, as in Java's shutdown hook.
async fn finish(ui: &mut Ui, mut consumer: VerifiableConsumer, ended: CliResult, close_timeout: Duration) -> CliResult {
    let consumed = consumer.consumed;
    shutdown::report_progress(move || format!("{consumed} records were read"));
    match &ended {
        Err(CliError::Exit(_)) => events::print_bare(ui, "shutdown_requested")?,
        Err(CliError::Request(e)) => {
            let class = "org.apache.kafka.tools.VerifiableConsumer";
            ui.log_again("Error during processing, terminating consumer process: ", class)?;
            ui.print_err(&e.to_string())?;
        }
        _ => {}
    }

    if !consumer.assigned.is_empty() {
        let fields = json!({"partitions": events::partitions(&consumer.assigned)});
        events::print(ui, "partitions_revoked", fields)?;
    }
    if let Some(member) = consumer.member.take() {
        let (closed, is_closed) = tokio::sync::oneshot::channel();
        // Not one of the runtime's threads, for which the process would wait.
        std::thread::spawn(move || drop(closed.send(member.close())));
        // If the commit on close fails, Java's consumer at most logs it.
        let _ = tokio::time::timeout(close_timeout, is_closed).await;
    }
    events::print_bare(ui, "shutdown_complete")?;
    match ended {
        Err(CliError::Request(_)) => {
            events::print_bare(ui, "shutdown_requested")?;
            Err(CliError::reported_with_exit_zero())
        }
        Err(other) => Err(other),
        Ok(()) => events::print_bare(ui, "shutdown_requested"),
    }
}

/// Whether `topic` is a legal topic name.
fn legal_name(topic: &str) -> bool {
    !topic.is_empty() && topic_name::is_legal(topic)
}

fn number_of(props: &Properties, key: &str, default: usize) -> usize {
    props.get(key).and_then(|v| v.trim().parse().ok()).unwrap_or(default)
}

fn props(ui: &mut Ui, session: &Session, ns: &Namespace) -> CliResult<Properties> {
    let session_ms = ns.number::<i32>(opt::SESSION_TIMEOUT);
    if ns.lacks(opt::BOOTSTRAP_SERVER) {
        return Err(SPEC.error("one of the arguments --bootstrap-server is required"));
    }
    let config = config_file(ui, &SPEC, ns, opt::CONSUMER_CONFIG)?;
    let given = ConnectionOptions {
        servers: ns.value(opt::BOOTSTRAP_SERVER),
        controllers: None,
        config_file: ns.value(opt::COMMAND_CONFIG).or(ns.value(opt::CONSUMER_CONFIG)),
        overrides: config,
    };
    let target = session.choose_with(ui, given)?.open(ui, session, Access::Change)?;
    let mut props = target.connect.props.clone();
    props.set("bootstrap.servers", target.bootstrap_servers());
    let protocol = ns.value(opt::GROUP_PROTOCOL).unwrap_or("classic");
    if protocol.eq_ignore_ascii_case("consumer") {
        if session_ms.is_some() {
            return Err(CliError::failed(
                "org.apache.kafka.common.config.ConfigException: session.timeout.ms cannot be set when group.protocol=CONSUMER",
            ));
        }
        props.set("group.protocol", protocol.to_ascii_lowercase());
        if let Some(assignor) = ns.value(opt::GROUP_REMOTE_ASSIGNOR) {
            props.set("group.remote.assignor", assignor);
        }
    } else if protocol.eq_ignore_ascii_case("classic") {
        let strategy = ns.value(opt::ASSIGNMENT_STRATEGY).unwrap_or(RANGE);
        props.set("partition.assignment.strategy", strategy);
        let heartbeat = number_of(&props, "heartbeat.interval.ms", 3000);
        if let Some(ms) = session_ms {
            if usize::try_from(ms).is_ok_and(|ms| ms <= heartbeat) {
                return Err(CliError::failed(
                    "org.apache.kafka.common.KafkaException: Failed to construct kafka consumer\n\
                     Caused by: java.lang.IllegalArgumentException: Heartbeat must be set lower than the session timeout",
                ));
            }
            props.set("session.timeout.ms", ms.to_string());
        }
    } else {
        return Err(CliError::failed(format!(
            "java.lang.IllegalArgumentException: No enum constant org.apache.kafka.clients.consumer.GroupProtocol.{}",
            protocol.to_uppercase()
        )));
    }
    for (key, option) in [
        ("group.id", opt::GROUP_ID),
        ("group.instance.id", opt::GROUP_INSTANCE_ID),
    ] {
        if let Some(value) = ns.value(option) {
            props.set(key, value);
        }
    }
    props.set("enable.auto.commit", ns.has(opt::ENABLE_AUTOCOMMIT).to_string());
    props.set("auto.offset.reset", ns.value(opt::RESET_POLICY).unwrap_or("earliest"));

    target.typed.report_overridden(ui, &props)?;
    Ok(props)
}

/// A record to report.
struct ConsumedRecord {
    partition: TopicPartition,
    offset: i64,
    key: Option<String>,
    value: Option<String>,
}

/// The next offset of each partition.
type Offsets = [(TopicPartition, i64)];

/// The offset after the last record of each partition. `polled` is grouped by partition.
fn ends(polled: &[ConsumedRecord]) -> Vec<(TopicPartition, i64)> {
    let parts = polled.chunk_by(|a, b| a.partition == b.partition);
    let end = |part: &[ConsumedRecord]| part.last().map(|last| (last.partition.clone(), last.offset + 1));
    parts.filter_map(end).collect()
}

struct VerifiableConsumer {
    member: Option<Consumer>,
    assigned: Vec<TopicPartition>,
    /// Whether an assignment has been reported.
    joined: bool,
    /// Records that are fetched but not reported yet.
    buffered: VecDeque<ConsumedRecord>,
    limit: Option<u64>,
    consumed: u64,
    /// `max.poll.records`
    poll_records: usize,
    commits_after_poll: bool,
    verbose: bool,
}

impl VerifiableConsumer {
    async fn run(&mut self, ui: &mut Ui, stop: &mut ShutdownSignal) -> CliResult {
        while self.limit.is_none_or(|limit| self.consumed < limit) {
            if self.buffered.is_empty() {
                self.wait(ui, stop).await?;
                continue;
            }
            // Java's poll returns everything fetched so far, up to `max.poll.records`.
            while self.buffered.len() < self.poll_records
                && let Some(event) = self.member.as_mut().and_then(Consumer::try_next)
            {
                self.take(ui, event?)?;
            }
            if self.buffered.is_empty() {
                continue;
            }
            let count = self.buffered.len().min(self.poll_records);
            let mut polled: Vec<ConsumedRecord> = self.buffered.drain(..count).collect();
            polled.sort_by(|a, b| a.partition.cmp(&b.partition));
            let ends = ends(&polled);
            let offsets = self.report_records(ui, &polled)?;
            // Java's auto-commit covers all polled records, even those above the limit.
            self.commit(ui, &offsets, if self.commits_after_poll { &offsets } else { &ends })?;
        }
        Ok(())
    }

    /// Waits for a signal, a group change or fetched records, whichever comes first.
    async fn wait(&mut self, ui: &mut Ui, stop: &mut ShutdownSignal) -> CliResult {
        let Some(member) = self.member.as_mut() else {
            return Err(stop.requested().await);
        };
        let event = tokio::select! {
            biased;
            signal = stop.requested() => return Err(signal),
            event = member.next() => event?,
        };
        self.take(ui, event)
    }

    fn take(&mut self, ui: &mut Ui, event: Event) -> CliResult {
        match event {
            Event::Records(chunk) => self.buffer(&chunk),
            Event::Assigned(all) => self.assign(ui, all.into_iter().map(|assigned| assigned.partition).collect()),
            Event::Recreated(change) => {
                // Their offsets must not be committed for the new topic.
                self.buffered.clear();
                ui.print_err(&change.to_string())
            }
            Event::NewPartition(change) | Event::NewTopic(change) | Event::Deleted(change) => {
                ui.print_err(&change.to_string())
            }
            Event::Gap(gap) => ui.print_err(&gap.to_string()),
            Event::End => Ok(()),
        }
    }

    fn assign(&mut self, ui: &mut Ui, now: Vec<TopicPartition>) -> CliResult {
        let revoked: Vec<_> = self.assigned.iter().filter(|tp| !now.contains(tp)).collect();
        if !revoked.is_empty() {
            let fields = json!({"partitions": events::partitions(revoked.iter().copied())});
            events::print(ui, "partitions_revoked", fields)?;
        }
        let mut added: Vec<_> = now.iter().filter(|tp| !self.assigned.contains(tp)).collect();
        added.sort();
        if !added.is_empty() || (revoked.is_empty() && !self.joined) {
            let fields = json!({"partitions": events::partitions(added)});
            events::print(ui, "partitions_assigned", fields)?;
            self.joined = true;
        }

        self.assigned = now;
        self.assigned.sort();
        // Buffered records of partitions that stay assigned are fetched again from their position.
        self.buffered.clear();
        Ok(())
    }

    fn buffer(&mut self, chunk: &Chunk) -> CliResult {
        let text = |bytes: Option<&[u8]>| bytes.map(|b| String::from_utf8_lossy(b).into_owned());
        let buffered = &mut self.buffered;
        let visited = chunk.visit_raw(&mut |record| {
            buffered.push_back(ConsumedRecord {
                partition: chunk.partition().clone(),
                offset: record.offset,
                key: text(record.key),
                value: text(record.value),
            });
            ControlFlow::Continue(())
        });
        visited?;
        Ok(())
    }

    /// Reports the polled records, up to the limit. Returns the offsets to commit.
    fn report_records(&mut self, ui: &mut Ui, polled: &[ConsumedRecord]) -> CliResult<Vec<(TopicPartition, i64)>> {
        let mut summaries = Vec::new();
        let mut offsets = Vec::new();
        for records in polled.chunk_by(|a, b| a.partition == b.partition) {
            let left = self.limit.map_or(u64::MAX, |limit| limit - self.consumed);
            let count = records.len().min(usize::try_from(left).unwrap_or(usize::MAX));
            let records = &records[..count];
            let (Some(first), Some(last)) = (records.first(), records.last()) else {
                break;
            };
            let (topic, partition) = (&*first.partition.topic, first.partition.partition);
            offsets.push((first.partition.clone(), last.offset + 1));
            summaries.push(json!({
                "topic": topic,
                "partition": partition,
                "count": count,
                "minOffset": first.offset,
                "maxOffset": last.offset,
            }));
            for read in records.iter().filter(|_| self.verbose) {
                let (key, value, offset) = (&read.key, &read.value, read.offset);
                let fields =
                    json!({"key": key, "value": value, "topic": topic, "partition": partition, "offset": offset});
                events::print(ui, "record_data", fields)?;
            }
            self.consumed += count as u64;
        }
        let fields = json!({"count": polled.len(), "partitions": summaries});
        events::print(ui, "records_consumed", fields)?;
        Ok(offsets)
    }

    fn commit(&mut self, ui: &mut Ui, offsets: &Offsets, positions: &Offsets) -> CliResult {
        let Some(member) = &self.member else { return Ok(()) };
        if let Some(turn) = member.turn() {
            for (partition, offset) in positions {
                turn.set_position(partition, *offset);
            }
        }
        if !self.commits_after_poll {
            return Ok(());
        }
        let committed = member.commit(offsets);
        if let Err(e) = &committed
            && e.code == ErrorCode::FENCED_INSTANCE_ID
        {
            return Err(e.clone().into());
        }
        let one = |(tp, offset): &(TopicPartition, i64)| json!({"topic": *tp.topic, "partition": tp.partition, "offset": offset});
        let list: Vec<_> = offsets.iter().map(one).collect();
        let fields = match committed {
            Ok(()) => json!({"offsets": list, "success": true}),
            Err(e) => json!({"offsets": list, "error": e.text(), "success": false}),
        };
        events::print(ui, "offsets_committed", fields)
    }
}
