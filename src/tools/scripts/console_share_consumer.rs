//! `kafka-console-share-consumer.sh` (Kafka: `ConsoleShareConsumer`): prints records as a member of a share group.
//!
//! Each record is acknowledged once it has been written to stdout. Records that were fetched but not printed go back to
//! the group.

use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::share::{AcknowledgeType, ShareBatch, ShareConsumer, ShareSettings};
use kt_client::{ApiError, ConnectConfig};
use kt_frame::args::tool::{Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::process::shutdown::{self, ShutdownSignal};
use kt_frame::{CliError, CliResult, Opt, Parsed, Ui, runs};
use kt_records::Record;
use tokio::time::Instant;

use crate::console_consumer::printer::{PrintError, Printer, Printing};
use crate::console_consumer::script::options::{DEFAULT_FORMATTER, given_props};
use crate::console_consumer::script::printing;

pub static TOOL: Tool = Tool {
    script: "kafka-console-share-consumer",
    names: &["console-share-consumer"],
    about: "This tool helps to read data from Kafka topics using share groups and outputs it to standard output.",
    opts: opt::TABLE,
    help_after_error: true,
    run: runs!(run),
    summary: "Read records as a member of a share group",
    purpose: Purpose::Records,
    subjects: &[opt::TOPIC],
    examples: &[
        (
            "kt console-share-consumer orders --group packing --timeout-ms 2000",
            "Read the records that are left for a group",
        ),
        (
            "kt console-share-consumer orders --group packing --release --timeout-ms 2000",
            "Read records, but release them to other members of the group",
        ),
    ],
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to").help("REQUIRED: Brokers to connect to: HOST:PORT, separated by commas."),
    COMMAND_CONFIG = Opt::value("command-config", "String: config file").help("File with consumer properties. --command-property overrides it."),
    COMMAND_PROPERTY = Opt::value("command-property", "String: consumer_prop").help("Consumer property, key=value. May be repeated."),
    CONSUMER_CONFIG = Opt::value("consumer-config", "String: config file").deprecated().help("Same as --command-config, which replaces it."),
    CONSUMER_PROPERTY = Opt::value("consumer-property", "String: consumer_prop").deprecated().help("Same as --command-property, which replaces it."),
    ENABLE_SYSTEST_EVENTS = Opt::flag("enable-systest-events").help("Also print the consumer's lifecycle events."),
    FORMATTER = Opt::value("formatter", "String: class").default(DEFAULT_FORMATTER).help("Class that formats records."),
    FORMATTER_CONFIG = Opt::value("formatter-config", "String: config file").help("File with formatter properties. --formatter-property overrides it."),
    FORMATTER_PROPERTY = Opt::value("formatter-property", "String: prop").help(
        "How to print records, key=value: print.timestamp, print.key, print.offset, print.delivery, print.epoch, \
         print.partition, print.headers, print.value (true or false), key.separator, line.separator, headers.separator, \
         null.literal, key.deserializer, value.deserializer, headers.deserializer. May be repeated.",
    ),
    GROUP = Opt::value("group", "String: share group id").help("Share group to join. The default is console-share-consumer."),
    HELP = Opt::flag("help").help("Print this help."),
    KEY_DESERIALIZER = Opt::value("key-deserializer", "String: deserializer for keys").help("Class that deserializes keys."),
    MAX_MESSAGES = Opt::value("max-messages", "Integer: num_messages").help("Exit after this many records."),
    PROPERTY = Opt::value("property", "String: prop").deprecated().help("Same as --formatter-property, which replaces it."),
    REJECT = Opt::flag("reject").help("Reject the records: the group does not deliver them again."),
    REJECT_MESSAGE_ON_ERROR = Opt::flag("reject-message-on-error").help("Reject records that cannot be printed, and continue."),
    RELEASE = Opt::flag("release").help("Release the records: the group delivers them again."),
    TIMEOUT_MS = Opt::value("timeout-ms", "Integer: timeout_ms").help("Exit if no record arrives for this long, in ms."),
    TOPIC = Opt::value("topic", "String: topic").help("Topic to read."),
    VALUE_DESERIALIZER = Opt::value("value-deserializer", "String: deserializer for values").help("Class that deserializes values."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

const CLASS: &str = "org.apache.kafka.tools.consumer.ConsoleShareConsumer";

/// Why the consumer stopped. Determines the exit code.
enum End {
    /// All requested records were read.
    Done,
    TimedOut,
    /// An error that Kafka logs before it exits with 0.
    Failed(ApiError),
    /// An error for which Kafka exits with 1.
    Fatal(CliError),
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    ui.stop_at_closed_pipe();

    let opts = &line.options;
    check(opts)?;
    let connect = connect_config(ui, session, opts)?;
    let printing = Printing {
        deserializes_like_kafka: ui.dialect().keeps_quirks(),
        suggests_registry: ui.dialect().has_extensions(),
        ..printing(ui, opts, None)?
    };
    let mut reading = Reading {
        printer: Printer::new(ui, printing, &connect.props)?,
        kind: match (opts.has(opt::REJECT), opts.has(opt::RELEASE)) {
            (true, _) => AcknowledgeType::Reject,
            (_, true) => AcknowledgeType::Release,
            _ => AcknowledgeType::Accept,
        },
        rejects_errors: opts.has(opt::REJECT_MESSAGE_ON_ERROR),
        read: 0,
        max: None,
    };
    let timeout_ms = match opts.parsed::<i32>(opt::TIMEOUT_MS) {
        Ok(ms) => ms.unwrap_or(-1),
        Err(e) => return unknown_error(ui, &ApiError::with_class(e.exception(), e.to_string())),
    };
    let timeout = u64::try_from(timeout_ms).ok().map(Duration::from_millis);
    let topic = opts.value(opt::TOPIC)?.unwrap_or_default();
    let mut signal = ShutdownSignal::listen()?;
    kt_frame::cluster::log_invalid_topic(ui, &connect.props, topic)?;
    let consumer = match join(&connect, topic).await {
        Ok(consumer) => consumer,
        Err(e) => return unknown_error(ui, &e),
    };
    let end = match opts.parsed::<i32>(opt::MAX_MESSAGES) {
        Ok(max) => {
            reading.max = max.filter(|n| *n != -1).map(|n| u64::try_from(n).unwrap_or(0));
            reading.receive(ui, consumer, &mut signal, timeout).await
        }
        Err(e) => {
            consumer.close().await;
            End::Fatal(e.into())
        }
    };
    conclude(ui, opts, reading, end)
}

fn conclude(ui: &mut Ui, opts: &Parsed, mut reading: Reading, end: End) -> CliResult {
    reading.printer.finish(ui)?;
    let closed_pipe = matches!(&end, End::Fatal(CliError::Io(e)) if e.kind() == std::io::ErrorKind::BrokenPipe);
    if closed_pipe {
        ui.err()
            .write_all(b"Unable to write to standard out, closing consumer.\n")?;
    } else {
        ui.flush()?;
    }
    let text = "Error processing message, terminating consumer process: ";
    match &end {
        End::TimedOut => {
            ui.log_again(text, CLASS)?;
            let exception = "org.apache.kafka.common.errors.TimeoutException: null";
            ui.print_err(ui.worded(exception, "no more records within --timeout-ms"))?;
        }
        End::Failed(e) => ui.log_exception(text, e, CLASS)?,
        End::Done | End::Fatal(_) => {}
    }
    writeln!(ui.err(), "Processed a total of {} messages", reading.read)?;
    let result = match end {
        End::Done => Ok(()),
        End::TimedOut if reading.max.is_none() => Ok(()),
        End::TimedOut | End::Failed(_) => Err(CliError::reported_with_exit_zero()),
        End::Fatal(CliError::Exception(e)) => unknown_error(ui, &e),
        End::Fatal(e) => Err(e),
    };
    if opts.has(opt::ENABLE_SYSTEST_EVENTS) && !closed_pipe {
        writeln!(ui.out(), "shutdown_complete")?;
    }
    result
}

/// Logs an error like Kafka, which then exits with 1.
fn unknown_error(ui: &mut Ui, e: &ApiError) -> CliResult {
    ui.log_exception("Unknown error when running consumer: ", e, CLASS)?;
    Err(CliError::reported())
}

fn check(opts: &Parsed) -> CliResult {
    let refuse = |text: &str| Err(CliError::usage_with_help(text));
    if !opts.has(opt::TOPIC) {
        return refuse("--topic is a required argument");
    }
    opts.require(&[opt::BOOTSTRAP_SERVER])?;
    if opts.has(opt::REJECT) && opts.has(opt::RELEASE) {
        return refuse("At most one of --reject and --release may be specified.");
    }
    Ok(())
}

fn connect_config(ui: &mut Ui, session: &Session, opts: &Parsed) -> CliResult<ConnectConfig> {
    const NAME: &str = "console-share-consumer";
    let (target, group) = given_props(ui, session, opts, opt::CONSUMER_CONFIG)?;
    let mut connect = target.connect;
    connect.props.set_default("client.id", NAME);
    connect.props.set("group.id", group.as_deref().unwrap_or(NAME));
    Ok(connect)
}

async fn join(connect: &ConnectConfig, topic: &str) -> Result<ShareConsumer, ApiError> {
    ShareConsumer::join(connect, ShareSettings::new(connect)?, &[topic.to_owned()]).await
}

struct Reading {
    printer: Printer,
    kind: AcknowledgeType,
    rejects_errors: bool,
    read: u64,
    max: Option<u64>,
}

impl Reading {
    /// Kafka: `ConsoleShareConsumer.process`.
    async fn receive(
        &mut self,
        ui: &mut Ui,
        mut consumer: ShareConsumer,
        signal: &mut ShutdownSignal,
        timeout: Option<Duration>,
    ) -> End {
        let mut last = Instant::now();
        let end = loop {
            if self.is_complete() {
                break End::Done;
            }
            let silence = async {
                match timeout {
                    Some(timeout) => tokio::time::sleep_until(last + timeout).await,
                    None => std::future::pending().await,
                }
            };
            let batch = tokio::select! {
                biased;
                signal = signal.requested() => break End::Fatal(signal),
                batch = consumer.next() => batch,
                () = silence => break End::TimedOut,
            };
            let batch = match batch {
                Ok(batch) => batch,
                Err(e) => break End::Failed(e),
            };
            let before = self.read;
            if let Err(end) = self.show(ui, &consumer, &batch) {
                break end;
            }
            if self.read > before {
                last = Instant::now();
            }
        };
        let read = self.read;
        shutdown::report_progress(move || format!("{read} records were read, but some may not be acknowledged"));
        consumer.close().await;
        end
    }

    fn is_complete(&self) -> bool {
        self.max.is_some_and(|max| self.read >= max)
    }

    /// Prints the records of a batch up to the limit, and acknowledges them.
    fn show(&mut self, ui: &mut Ui, consumer: &ShareConsumer, batch: &ShareBatch) -> Result<(), End> {
        let mut rejected = Vec::new();
        // The last offset to acknowledge.
        let mut last = i64::MIN;
        let mut failed = None;
        let visited = batch.visit(|record, delivery_count| {
            self.read += 1;
            let printed = Record::of(batch.partition(), record, |mut record| {
                record.received.delivery_count = Some(delivery_count);
                self.print(ui, &record)
            });
            match printed {
                Ok(true) => {}
                Ok(false) => rejected.push(record.offset),
                Err(end) => {
                    failed = Some(end);
                    return ControlFlow::Break(());
                }
            }
            last = record.offset;
            match self.is_complete() {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(()),
            }
        });
        // Flushed first, so that no record is acknowledged before it has been written.
        ui.flush().map_err(End::Fatal)?;
        if visited.is_ok() && failed.is_none() && !self.is_complete() {
            // Also acknowledges offsets without a record, such as those of transaction markers.
            last = i64::MAX;
        }
        let mut first = i64::MIN;
        for offset in rejected {
            consumer.acknowledge_range(batch, &(first..=offset.saturating_sub(1)), self.kind);
            consumer.acknowledge_range(batch, &(offset..=offset), AcknowledgeType::Reject);
            first = offset.saturating_add(1);
        }
        consumer.acknowledge_range(batch, &(first..=last), self.kind);
        visited.map_err(|e| End::Failed(e.into()))?;
        failed.map_or(Ok(()), Err)
    }

    /// Prints a record. Returns false if that fails and the record is to be rejected.
    fn print(&mut self, ui: &mut Ui, record: &Record<'_>) -> Result<bool, End> {
        match self.printer.print(ui, record) {
            Ok(_) => Ok(true),
            Err(PrintError::Fatal(e)) => Err(End::Fatal(e)),
            Err(PrintError::Query(text)) => Err(End::Fatal(CliError::failed(text))),
            Err(PrintError::Data(text)) => {
                const EXCEPTION: &str = "org.apache.kafka.common.errors.SerializationException";
                let e = ApiError::with_class(EXCEPTION, text);
                if !self.rejects_errors {
                    return Err(End::Fatal(CliError::Exception(e)));
                }
                ui.log_exception("Error processing message, rejecting this message: ", &e, CLASS)
                    .map_err(End::Fatal)?;
                Ok(false)
            }
        }
    }
}
