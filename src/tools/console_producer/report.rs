//! Tells the user about records that have failed, or were written.

use std::io;

use kt_client::producer::record::{FailedRecord, Receipt};
use kt_client::props::Properties;
use kt_client::{ApiError, wording};
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::producer::{Reporter, Sender};

use super::Behavior;
use super::receipts::Receipts;

/// What is reported while the input is still being sent.
pub(super) struct Feedback {
    pub behavior: Behavior,
    /// Whether a person types the lines, and gets a response to each.
    pub is_interactive: bool,
    pub receipts: Receipts,
}

pub(super) struct Log<'a> {
    ui: &'a mut Ui,
    feedback: &'a mut Feedback,
}

impl Feedback {
    pub fn to<'a>(&'a mut self, ui: &'a mut Ui) -> Log<'a> {
        Log { ui, feedback: self }
    }
}

impl Reporter for Log<'_> {
    fn note(&mut self, line: &str) -> io::Result<()> {
        self.ui.print_err(line).map_err(CliError::into_io)
    }

    fn written(&mut self, receipts: &[Receipt]) -> io::Result<()> {
        self.feedback
            .receipts
            .print(self.ui, receipts)
            .map_err(CliError::into_io)
    }

    fn failed(&mut self, record: &FailedRecord, is_new_cause: bool) -> io::Result<()> {
        if !self.feedback.behavior.accounts_for_records {
            return log_like_kafka(self.ui, record).map_err(CliError::into_io);
        }

        // The input may never end, so each cause is reported at once. If stderr is closed, the exit code remains.
        if is_new_cause || self.feedback.is_interactive {
            let line = format!("writing to {} failed: {}", record.topic, record.error.full_text());
            let _ = self.ui.print_err(&line);
        }
        Ok(())
    }
}

fn log_like_kafka(ui: &mut Ui, record: &FailedRecord) -> CliResult {
    let size = |bytes: Option<usize>| bytes.map_or("null".to_string(), |n| format!("{n} bytes"));
    let text = format!(
        "Error when sending message to topic {} with key: {}, value: {} with error:",
        record.topic,
        size(record.key_len),
        size(record.value_len)
    );

    ui.log_again(
        &text,
        "org.apache.kafka.clients.producer.internals.ErrorLoggingCallback",
    )?;
    ui.print_err(&record.error.to_string())
}

/// An error that Kafka's script prints with the class of its exception.
pub(super) fn exception(ui: &Ui, class: &str, message: String) -> CliError {
    CliError::failed(ui.worded(format!("{class}: {message}"), message))
}

pub(super) fn print_summary(ui: &mut Ui, sender: &Sender) -> CliResult {
    let acknowledged = sender.producer.acknowledged();
    for line in sender.failures.summary(acknowledged()) {
        ui.print_err(&line)?;
    }

    let partitions = sender.producer.failed_partitions();
    if partitions.is_empty() {
        return Ok(());
    }

    let verb = if sender.failures.has_unknown() { "may be" } else { "are" };
    ui.note(&format!(
        "records {verb} missing in {}",
        wording::list("partition", &partitions)
    ))
}

/// The coordinator aborts a transaction that takes too long by fencing its producer, and gives no other reason.
pub(super) fn explain_fencing(ui: &mut Ui, props: &Properties, error: &ApiError) -> CliResult {
    // librdkafka has a local error of its own for this, without a code in Kafka's protocol.
    let is_fenced = kt_client::producer::is_about_the_producer(error) || error.text().starts_with("Fenced");
    if !is_fenced {
        return Ok(());
    }

    let limit_ms = props.get("transaction.timeout.ms").unwrap_or("60000");
    ui.print_err(&format!(
        "the broker has ended the transaction, probably because it took longer than transaction.timeout.ms \
         ({limit_ms}); raise that with --command-property, up to the broker's transaction.max.timeout.ms"
    ))
}
