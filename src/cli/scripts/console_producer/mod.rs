//! `kafka-console-producer.sh` (Kafka: `ConsoleProducer`): sends lines from standard input as records.
//!
//! Options that the script lacks: `--file` with a progress bar, `--input-format jsonl`, which reads the output of
//! `kt console-consumer -o jsonl` without loss, and those of [`record_format`].

mod input;
pub mod lines;
pub mod options;
pub mod reader;

use std::io::IsTerminal;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use self::input::Input;
use self::reader::LineReader;
use crate::connect::log_producer_error;
use crate::dispatch::tool::{Line, Purpose, Tool};
use crate::process::shutdown::{self, ShutdownSignal};
use crate::records::json_record::{self, JsonRecord};
use crate::records::record_format::{self, Writer};
use crate::ui::progress::Work;
use crate::{CliError, CliResult, Invocation, Parsed, Ui, runs};
use kt_client::produce::{Destination, FailedRecord, OutgoingRecord, Producer};
use kt_client::props::Properties;
use kt_client::{ApiError, java_class, waits};
use options::opt;

pub static TOOL: Tool = Tool {
    script: "kafka-console-producer",
    names: &["console-producer"],
    about: "This tool helps to read data from standard input and publish it to Kafka.",
    opts: opt::TABLE,
    help_after_error: true,
    run: runs!(run),
    summary: "Write records",
    purpose: Purpose::Records,
    subject: Some(opt::TOPIC),
    examples: &[
        ("echo hello | kt console-producer orders", "Write a record"),
        (
            "echo k:v | kt console-producer orders --reader-property parse.key=true --reader-property key.separator=:",
            "Write a record with a key",
        ),
    ],
    ..Tool::DEFAULT
};

/// # Errors
/// See [`CliError`].
pub(super) async fn run(ui: &mut Ui, line: Line) -> CliResult {
    let opts = &line.options;
    options::check(ui, opts)?;
    let class = opts.value(opt::LINE_READER)?.unwrap_or_default();
    if class != options::LINE_READER && record_format::options::format_of_line_reader(class).is_none() {
        let advice = "Split lines with --reader-property, or convert them for --input-format jsonl.";
        return Err(CliError::failed(ui.worded(
            format!("java.lang.ClassNotFoundException: {class}"),
            java_class::cannot_run(class, advice),
        )));
    }
    let topic = opts.value(opt::TOPIC)?.unwrap_or_default().to_string();
    let json = input_is_json(opts)?;
    let reader_props = options::reader_props_as(ui.invocation, opts)?;
    let mut reader = LineReader::new(&reader_props)
        .map_err(|e| CliError::failed(format!("org.apache.kafka.common.KafkaException: {e}")))?;
    let (mut props, _) = options::producer_props(ui, opts)?;
    let atomic = opts.has(opt::ATOMIC);
    if atomic {
        props.set_default(
            "transactional.id",
            format!("kt-console-producer-{}", uuid::Uuid::new_v4()),
        );
    }
    let writer = Writer::new(
        opts,
        record_format::Target {
            topic: &topic,
            client: &props,
            own: &reader_props,
            class,
        },
    )?;
    writer.warnings().iter().try_for_each(|line| ui.print_err(line))?;
    let mut sender = Sender::new(&props, topic, opts.has(opt::SYNC))?;
    let is_kt = ui.invocation == Invocation::Kt;
    sender.reports_line_numbers = json || (is_kt && record_format::options::has_format(opts));
    sender.report_progress(atomic);
    if atomic {
        sender.producer.begin_transaction()?;
        sender.in_transaction = true;
    }
    let input = Input::open(ui.invocation, opts, &props)?;
    let prompt = std::io::stdin().is_terminal() && ui.out_is_terminal() && !opts.has(opt::FILE);
    let progress = ui.progress_if(
        opts.has(opt::FILE) || !std::io::stdin().is_terminal(),
        Work::Bytes(input.total_bytes),
    );
    let ignore_partitions = opts.has(opt::IGNORE_PARTITIONS);
    let mut read = |line: &str| -> Result<Option<JsonRecord>, String> {
        let mut parsed = match json {
            true => match json_record::parse_line(line, writer.takes_json())? {
                Some(parsed) => parsed,
                None => return Ok(None),
            },
            false => reader.read(line)?.into(),
        };
        if ignore_partitions {
            parsed.record.partition = None;
        }
        match writer.write(&mut parsed.record) {
            // With a schema, the lines are JSON.
            Err(_) if is_kt && line.trim().is_empty() => Ok(None),
            written => written.map(|()| Some(parsed)),
        }
    };
    let mut batches = input.spawn();
    let mut stop = ShutdownSignal::listen()?;
    sender.stop = Some(stop.clone());
    if prompt {
        write!(ui.out(), ">")?;
        ui.flush()?;
    }
    let mut input_failed = false;
    let end = loop {
        let lines = tokio::select! {
            biased;
            signal = stop.requested() => break Err(signal),
            () = sender.producer.wait_for_failure() => {
                sender.report_failures(ui)?;
                continue;
            }
            lines = batches.recv() => lines,
        };
        let Some(lines) = lines else { break Ok(()) };
        let done = match lines {
            Ok(lines) => {
                progress.advance(lines.iter().map(|l| l.len() as u64 + 1).sum());
                tokio::select! {
                    biased;
                    done = sender.send_lines(ui, &lines, &mut read) => done,
                    signal = stop.requested() => Err(signal),
                }
            }
            Err(e) => {
                input_failed = true;
                Err(e)
            }
        };
        if done.is_err() {
            break done;
        }
        if prompt {
            write!(ui.out(), ">")?;
            ui.flush()?;
        }
    };
    drop(progress);
    sender.finish(ui)?;
    if atomic {
        let commit = end.is_ok() && !sender.any_failed && !stop.is_requested();
        if commit {
            shutdown::report_progress(|| "the transaction may or may not be committed".to_owned());
        }
        sender.producer.end_transaction(commit)?;
        if commit {
            shutdown::report_progress(|| "the transaction was committed".to_owned());
        }
    }
    let any_failed = sender.any_failed;
    if stop.is_requested() && (is_kt || any_failed) {
        ui.print_err(&shutdown::summary())?;
    } else if let failed @ [_, ..] = &sender.producer.failed_partitions()[..] {
        ui.note(&format!("records are missing in {}", waits::list("partition", failed)))?;
    }
    if let reordered @ [_, ..] = &sender.producer.reordered_partitions()[..] {
        ui.print_err(&format!(
            "records in {} are out of order: their batches were too large for the topic and had to be sent again; set \
             batch.size below the topic's max.message.bytes",
            waits::list("partition", reordered)
        ))?;
    }
    let sent = sender.sent.load(Ordering::Relaxed);
    sender.producer.abandon();
    end.map_err(|e| match e {
        CliError::Failed { message, script_exit } if json || atomic || input_failed => CliError::Failed {
            message: match (atomic, sent) {
                (true, _) | (false, 0) => format!("{message}; no record was sent"),
                (false, 1) => format!("{message}; the record before it was sent"),
                (false, _) => format!("{message}; the {sent} records before it were sent"),
            },
            script_exit,
        },
        other => other,
    })?;
    if any_failed {
        Err(CliError::reported_with_exit_zero())
    } else {
        Ok(())
    }
}

fn input_is_json(opts: &Parsed) -> CliResult<bool> {
    match opts.value(opt::INPUT_FORMAT)? {
        Some("jsonl" | "json") => Ok(true),
        Some("lines") | None => Ok(false),
        Some(other) => Err(CliError::usage(format!(
            "unknown input format '{other}': expected lines or jsonl"
        ))),
    }
}

struct Sender {
    producer: Producer,
    props: Properties,
    topic: String,
    sync: bool,
    topic_is_known: bool,
    any_failed: bool,
    in_transaction: bool,
    /// How many lines were read.
    lines: u64,
    /// How many records were sent.
    sent: Arc<AtomicU64>,
    stop: Option<ShutdownSignal>,
    /// Whether an error names the line in plain words. Otherwise it is an exception, like Kafka's.
    reports_line_numbers: bool,
}

impl Sender {
    fn new(props: &Properties, topic: String, sync: bool) -> CliResult<Self> {
        let java = |e: ApiError| CliError::failed(e.to_string());
        Ok(Self {
            producer: Producer::new(props).map_err(java)?,
            props: props.clone(),
            topic,
            sync,
            topic_is_known: false,
            any_failed: false,
            in_transaction: false,
            lines: 0,
            sent: Arc::default(),
            stop: None,
            reports_line_numbers: false,
        })
    }

    /// Prepares for a signal.
    fn report_progress(&self, atomic: bool) {
        let (sent, acknowledged) = (self.sent.clone(), self.producer.acknowledged());
        shutdown::watch_backlog(self.producer.backlog());
        shutdown::report_progress(move || {
            let (acknowledged, sent) = (acknowledged(), sent.load(Ordering::Relaxed));
            match atomic {
                true => format!("the transaction with {acknowledged} records was not committed"),
                false => format!(
                    "the cluster has acknowledged {acknowledged} of {} records",
                    sent.max(acknowledged)
                ),
            }
        });
    }

    fn is_interrupted(&self) -> bool {
        self.stop.as_ref().is_some_and(ShutdownSignal::is_requested)
    }

    async fn send_lines(
        &mut self,
        ui: &mut Ui,
        lines: &[String],
        read: &mut impl FnMut(&str) -> Result<Option<JsonRecord>, String>,
    ) -> CliResult {
        for line in lines {
            if self.is_interrupted() {
                break;
            }
            self.lines += 1;
            let record = read(line).map_err(|e| {
                CliError::failed(match self.reports_line_numbers {
                    true => format!("line {}: {}", self.lines, e.replace("line 1 column", "column")),
                    false => format!("org.apache.kafka.common.KafkaException: {e}"),
                })
            })?;
            if let Some(record) = record {
                self.send(ui, &record).await?;
                self.sent.fetch_add(1, Ordering::Relaxed);
            }
        }
        self.report_failures(ui)
    }

    async fn send(&mut self, ui: &mut Ui, JsonRecord { record, headers }: &JsonRecord) -> CliResult {
        if !self.in_transaction && self.props.contains_key("transactional.id") {
            // Like Kafka's tool, which never begins a transaction.
            return Err(CliError::failed(format!(
                "java.lang.IllegalStateException: Cannot add partition {}-{} to transaction before completing a call to \
                 initTransactions",
                self.topic,
                record.partition.unwrap_or(0)
            )));
        }
        if !self.topic_is_known {
            let destination = Destination::find(&self.props, &self.topic).await;
            if let Err(error) = destination.map(|found| self.producer.fit_batches(found)) {
                let failed = FailedRecord {
                    topic: self.topic.clone(),
                    key_len: record.key.as_ref().map(Vec::len),
                    value_len: record.value.as_ref().map(Vec::len),
                    error,
                };
                return self.report(ui, &failed);
            }
            self.topic_is_known = true;
        }
        let outgoing = OutgoingRecord {
            topic: &self.topic,
            partition: record.partition,
            key: record.key.as_deref(),
            value: record.value.as_deref(),
            headers: &[],
            timestamp: record.timestamp,
        };
        self.producer.send_with_headers(outgoing, headers);
        if self.sync {
            self.producer.flush();
            self.report_failures(ui)?;
        }
        Ok(())
    }

    fn report_failures(&mut self, ui: &mut Ui) -> CliResult {
        for failed in self.producer.take_failed() {
            self.report(ui, &failed)?;
        }
        Ok(())
    }

    /// Reports a failed record. With `--sync` it ends the command, otherwise it is only logged.
    fn report(&mut self, ui: &mut Ui, failed: &FailedRecord) -> CliResult {
        self.any_failed = true;
        if self.is_interrupted() {
            // The summary counts them.
            return Ok(());
        }
        if self.sync {
            log_producer_error(ui, &self.props, &failed.topic, &failed.error)?;
            return Err(CliError::failed(format!(
                "java.util.concurrent.ExecutionException: {}",
                failed.error
            )));
        }
        let size = |n: Option<usize>| n.map_or("null".to_string(), |n| format!("{n} bytes"));
        let text = format!(
            "Error when sending message to topic {} with key: {}, value: {} with error:",
            failed.topic,
            size(failed.key_len),
            size(failed.value_len)
        );
        ui.log_again(
            &text,
            "org.apache.kafka.clients.producer.internals.ErrorLoggingCallback",
        )?;
        ui.print_err(&ui.worded(
            failed.error.to_string(),
            format!("a record was not sent: {}", failed.error.text()),
        ))
    }

    /// Sends all buffered records and logs those that fail.
    fn finish(&mut self, ui: &mut Ui) -> CliResult {
        self.producer.flush();
        let sync = std::mem::replace(&mut self.sync, false);
        let result = self.report_failures(ui);
        self.sync = sync;
        result
    }
}
