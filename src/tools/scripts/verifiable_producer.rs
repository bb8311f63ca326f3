//! `kafka-verifiable-producer.sh` (Kafka: `VerifiableProducer`): sends increasing numbers and prints each result.

use std::time::{Duration, Instant};

use kt_changes::writes::Admission;
use kt_client::acked::{AckedProducer, Report, Reports};
use kt_client::produce::{Destination, OutgoingRecord, TopicIdentity};
use kt_client::props::Properties;
use kt_client::{ApiError, record_size};
use kt_frame::args::argparse::{Namespace, Number, Spec};
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::{Access, ConnectionOptions, Session};
use kt_frame::process::shutdown::{self, ShutdownSignal};
use kt_frame::{CliError, CliResult, Opt, Ui, runs};
use serde_json::json;

use super::verifiable_events as events;
use crate::perf_test::construction_error;

pub static TOOL: Tool = Tool {
    script: "kafka-verifiable-producer",
    names: &["verifiable-producer"],
    about: "This tool produces increasing integers to the specified topic and prints JSON metadata to stdout on each \"send\" request, making externally visible which messages have been acked and which have not.",
    opts: opt::TABLE,
    grammar: Grammar::Own,
    run: runs!(run),
    summary: "Write numbers and report each one as JSON, for system tests",
    purpose: Purpose::Performance,
    subjects: &[opt::TOPIC],
    ..Tool::DEFAULT
};

kt_frame::options! {
    TOPIC = Opt::value("topic", "TOPIC").help("Topic to produce to."),
    MAX_MESSAGES = Opt::value("max-messages", "MAX-MESSAGES")
        .default("-1")
        .help("Number of records to send. -1: until interrupted."),
    THROUGHPUT = Opt::value("throughput", "THROUGHPUT")
        .default("-1")
        .help("Approximate limit in records per second. -1: no limit."),
    ACKS = Opt::value("acks", "ACKS")
        .default("-1")
        .help("Acknowledgements to wait for: 0, 1 or -1 (all)."),
    PRODUCER_CONFIG = Opt::value("producer.config", "CONFIG-FILE")
        .deprecated()
        .help("Use --command-config instead."),
    MESSAGE_CREATE_TIME = Opt::value("message-create-time", "CREATE-TIME")
        .default("-1")
        .help("Timestamp of the first record, in ms since 1970. Later timestamps grow with the elapsed time."),
    VALUE_PREFIX = Opt::value("value-prefix", "VALUE-PREFIX").help("Number to put before each value, separated by a dot."),
    REPEATING_KEYS = Opt::value("repeating-keys", "REPEATING-KEYS").help("Add keys that count up from 0 and start over at this number."),
    COMMAND_CONFIG = Opt::value("command-config", "CONFIG-FILE").help("Producer properties file. It overrides the options."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "HOST1:PORT1[,HOST2:PORT2[...]]").help("Brokers to connect to."),
}

const SPEC: Spec = Spec {
    prog: "verifiable-producer",
    usage: &[
        "verifiable-producer [-h] --topic TOPIC [--max-messages MAX-MESSAGES]",
        "                    [--throughput THROUGHPUT] [--acks ACKS]",
        "                    [--producer.config CONFIG-FILE]",
        "                    [--message-create-time CREATE-TIME]",
        "                    [--value-prefix VALUE-PREFIX]",
        "                    [--repeating-keys REPEATING-KEYS]",
        "                    [--command-config CONFIG-FILE]",
        "                    --bootstrap-server HOST1:PORT1[,HOST2:PORT2[...]]",
    ],
    opts: opt::TABLE,
    numbers: &[
        (opt::MAX_MESSAGES, Number::Integer),
        (opt::THROUGHPUT, Number::Integer),
        (opt::ACKS, Number::Integer),
        (opt::MESSAGE_CREATE_TIME, Number::Long),
        (opt::VALUE_PREFIX, Number::Integer),
        (opt::REPEATING_KEYS, Number::Integer),
    ],
    required: &[opt::TOPIC],
    ..Spec::DEFAULT
};

struct Plan {
    topic: String,
    /// Negative: until a signal arrives.
    records: i32,
    /// Records per second. Negative: no limit.
    throughput: i32,
    create_time: Option<i64>,
    value_prefix: Option<i32>,
    repeating_keys: Option<i32>,
    props: Properties,
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let ns = SPEC.read(ui, line.tool, &line.words)?;
    let plan = plan(ui, session, &ns)?;
    let mut stop = ShutdownSignal::listen()?;
    let (producer, reports) = Admission::of_script()
        .start_acked(&plan.props)
        .map_err(|e| construction_error("producer", e))?;
    shutdown::watch_backlog(producer.backlog());
    let started = Instant::now();
    let mut counts = Counts::default();
    events::print_bare(ui, "startup_complete")?;
    let mut sender = Sender {
        plan: &plan,
        producer,
        reports,
        identity: None,
        create_time: plan.create_time,
        started,
    };
    let end = sender.run(ui, &mut stop, &mut counts).await;
    if let Err(e @ CliError::Io(_)) = end {
        return Err(e);
    }
    events::print_bare(ui, "shutdown_complete")?;
    #[allow(clippy::cast_precision_loss)] // counts far below 2^52
    let average = 1000.0 * (counts.acked as f64 / started.elapsed().as_millis().max(1) as f64);
    let data = json!({
        "sent": counts.sent,
        "acked": counts.acked,
        "target_throughput": plan.throughput,
        "avg_throughput": average,
    });
    events::print(ui, "tool_data", data)?;
    end?;
    if counts.acked == counts.sent {
        Ok(())
    } else {
        Err(CliError::reported_with_exit_zero())
    }
}

fn plan(ui: &mut Ui, session: &Session, ns: &Namespace) -> CliResult<Plan> {
    let refuse = |text: String| SPEC.error(&text);
    let number = |option: &Opt| ns.number::<i32>(option);
    let records = number(opt::MAX_MESSAGES).unwrap_or(-1);
    let throughput = number(opt::THROUGHPUT).unwrap_or(-1);
    let acks = number(opt::ACKS).unwrap_or(-1);
    if ![0, 1, -1].contains(&acks) {
        return Err(refuse(format!(
            "argument --acks: invalid choice: '{acks}' (choose from {{0,1,-1}})"
        )));
    }
    let create_time = ns.number::<i64>(opt::MESSAGE_CREATE_TIME);
    let (value_prefix, repeating_keys) = (number(opt::VALUE_PREFIX), number(opt::REPEATING_KEYS));
    if ns.lacks(opt::BOOTSTRAP_SERVER) {
        let text = "one of the arguments --bootstrap-server is required";
        return Err(refuse(text.to_owned()));
    }
    let config = config_file(ui, &SPEC, ns, opt::PRODUCER_CONFIG)?;
    let given = ConnectionOptions {
        // As in Kafka, the file wins.
        servers: config.get("bootstrap.servers").or(ns.value(opt::BOOTSTRAP_SERVER)),
        controllers: None,
        config_file: ns.value(opt::COMMAND_CONFIG).or(ns.value(opt::PRODUCER_CONFIG)),
        overrides: config.clone(),
    };
    let target = session.choose_with(ui, given)?.open(ui, session, Access::Change)?;
    let mut props = target.connect.props.clone();
    props.set("bootstrap.servers", target.bootstrap_servers());
    props.set("acks", acks.to_string());
    props.set("retries", "0");
    props.override_with(&config);
    let props = kt_frame::cluster::properties_file::effective(props);
    Ok(Plan {
        topic: ns.value(opt::TOPIC).unwrap_or_default().to_owned(),
        records,
        throughput,
        create_time: create_time.filter(|&ms| ms != -1),
        value_prefix,
        repeating_keys,
        props,
    })
}

/// Reads the properties file of `--command-config`, or of the deprecated option `old`.
pub(super) fn config_file(ui: &mut Ui, spec: &Spec, ns: &Namespace, old: &Opt) -> CliResult<Properties> {
    if ns.has(old) && ns.has(opt::COMMAND_CONFIG) {
        let text = format!("Options --{old} and --command-config are mutually exclusive.");
        return Err(spec.error(&text));
    }
    if ns.has(old) {
        writeln!(
            ui.out(),
            "Option --{old} has been deprecated and will be removed in a future version. Use --command-config instead."
        )?;
    }
    match ns.value(opt::COMMAND_CONFIG).or(ns.value(old)) {
        Some(file) => kt_frame::cluster::properties_file::read(ui.dialect(), file).map_err(|e| spec.error(e.text())),
        None => Ok(Properties::new()),
    }
}

#[derive(Debug, Default)]
struct Counts {
    sent: u64,
    acked: u64,
    /// Acknowledged or failed.
    completed: u64,
}

struct Sender<'a> {
    plan: &'a Plan,
    producer: AckedProducer,
    reports: Reports,
    /// `None` until the topic's metadata has been fetched.
    identity: Option<TopicIdentity>,
    /// The timestamp of the next record.
    create_time: Option<i64>,
    started: Instant,
}

impl Sender<'_> {
    /// Sends until all records are sent or a signal arrives, then waits for the remaining reports.
    async fn run(&mut self, ui: &mut Ui, stop: &mut ShutdownSignal, counts: &mut Counts) -> CliResult {
        let total = u64::try_from(self.plan.records).unwrap_or(u64::MAX);
        let mut end = Ok(());
        while end.is_ok() || counts.completed < counts.sent {
            let more = end.is_ok() && counts.sent < total;
            if !more && counts.completed == counts.sent {
                break;
            }
            let due = self.due(counts.sent);
            tokio::select! {
                biased;
                signal = stop.requested(), if end.is_ok() => end = Err(signal),
                Some(report) = self.reports.recv() => self.print_report(ui, &report, counts)?,
                () = tokio::time::sleep_until(due), if more => self.send(ui, stop, counts).await?,
                // Java's producer does not linger while it closes.
                () = tokio::time::sleep(Duration::from_millis(10)), if !more => self.producer.hurry(),
            }
        }

        if let Some(identity) = &self.identity
            && ui.takes_notes()
            && identity.was_recreated().await
        {
            ui.note(kt_client::wording::RECREATED_WHILE_WRITING)?;
        }
        end
    }

    /// When the next record may be sent (Kafka: `ThroughputThrottler`).
    fn due(&self, sent: u64) -> tokio::time::Instant {
        let start = tokio::time::Instant::from_std(self.started);
        match (self.plan.throughput, sent) {
            (..0, _) | (_, 0) => start,
            // At rate 0, Kafka's throttler blocks forever after the first record.
            (0, _) => start + Duration::from_secs(u64::from(u32::MAX)),
            #[allow(clippy::cast_precision_loss)] // counts far below 2^52
            (rate, sent) => start + Duration::from_secs_f64((sent - 1) as f64 / f64::from(rate)),
        }
    }

    fn value(&self, n: u64) -> String {
        match self.plan.value_prefix {
            Some(prefix) => format!("{prefix}.{n}"),
            None => n.to_string(),
        }
    }

    fn key(&self, n: u64) -> Option<String> {
        let repeat = self.plan.repeating_keys?;
        let repeat = u64::try_from(repeat).ok().filter(|&r| r > 0);
        Some(repeat.map_or(n, |r| n % r).to_string())
    }

    async fn send(&mut self, ui: &mut Ui, stop: &ShutdownSignal, counts: &mut Counts) -> CliResult {
        let n = counts.sent;
        let (key, value) = (self.key(n), self.value(n));
        let timestamp = self.create_time();
        let record = OutgoingRecord {
            topic: &self.plan.topic,
            key: key.as_deref().map(str::as_bytes),
            value: Some(value.as_bytes()),
            timestamp,
            ..OutgoingRecord::default()
        };
        counts.sent += 1;
        let mut stop = stop.clone();
        let refusal = tokio::select! {
            biased;
            refusal = self.queue_error(&record) => refusal,
            _ = stop.requested() => Some(ApiError::kafka("Producer closed while send in progress")),
        };
        let failed = match refusal {
            None => {
                self.producer.send(record, usize::try_from(n).unwrap_or(usize::MAX));
                return Ok(());
            }
            Some(e) => e,
        };
        let tag = usize::try_from(n).unwrap_or(usize::MAX);
        let result = Err(failed);
        self.print_report(ui, &Report { tag, result }, counts)
    }

    /// Returns the next timestamp. Like Kafka, adds the total elapsed time to the previous one each time.
    fn create_time(&mut self) -> Option<i64> {
        let passed = i64::try_from(self.started.elapsed().as_millis()).unwrap_or(i64::MAX);
        let now = self.create_time;
        self.create_time = now.map(|ms| ms.saturating_add(passed));
        now
    }

    /// The error with which Java's producer would refuse to queue the record, if any.
    async fn queue_error(&mut self, record: &OutgoingRecord<'_>) -> Option<ApiError> {
        if self.identity.is_none() {
            match Destination::find_with_identity(&self.plan.props, &self.plan.topic).await {
                Ok((destination, identity)) => {
                    if let Err(e) = self.producer.fit_batches(&self.plan.props, destination) {
                        return Some(e);
                    }
                    shutdown::watch_backlog(self.producer.backlog());
                    self.identity = Some(identity);
                }
                Err(e) => return Some(e),
            }
        }
        record_size::Limits::new(&self.plan.props).error(record_size::upper_bound(record))
    }

    fn print_report(&self, ui: &mut Ui, report: &Report, counts: &mut Counts) -> CliResult {
        let n = report.tag as u64;
        let (key, value) = (self.key(n), self.value(n));
        let topic = &self.plan.topic;
        counts.completed += 1;
        match &report.result {
            Ok((partition, offset)) => {
                counts.acked += 1;
                let offset = (*offset).max(-1);
                let fields =
                    json!({"key": key, "value": value, "offset": offset, "topic": topic, "partition": partition});
                events::print(ui, "producer_send_success", fields)
            }
            Err(e) => {
                let exception = format!("class {}", e.exception_class());
                let fields =
                    json!({"topic": topic, "key": key, "value": value, "exception": exception, "message": e.text()});
                events::print(ui, "producer_send_error", fields)
            }
        }
    }
}
