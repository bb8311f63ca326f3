//! Sends the records of lines, and reports those that fail.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use kt_client::produce::{FailedRecord, OutgoingRecord};
use kt_client::props::Properties;
use kt_formats::wire::ErrorCode;

use super::engine::Engine;
use super::parser::Records;
use crate::cluster::log_producer_error;
use crate::process::shutdown::{self, ShutdownSignal};
use crate::records::json_record::{ByteHeaders, JsonRecord};
use crate::{CliError, CliResult, Ui};

pub(super) struct Sender {
    pub producer: Engine,
    props: Properties,
    topic: String,
    /// The one for all records, if an option names it.
    pub partition: Option<i32>,
    sync: bool,
    topic_is_known: bool,
    pub any_failed: bool,
    pub in_transaction: bool,
    /// How many records were sent.
    pub sent: Arc<AtomicU64>,
    pub stop: Option<ShutdownSignal>,
    /// Whether an error names the line in plain words. Otherwise it is an exception, like Kafka's.
    pub reports_line_numbers: bool,
}

impl Sender {
    pub fn new(producer: Engine, props: &Properties, topic: String, sync: bool) -> Self {
        Self {
            producer,
            props: props.clone(),
            topic,
            partition: None,
            sync,
            topic_is_known: false,
            any_failed: false,
            in_transaction: false,
            sent: Arc::default(),
            stop: None,
            reports_line_numbers: false,
        }
    }

    /// Prepares for a signal.
    pub fn report_progress(&self, atomic: bool) {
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

    /// Whether no more records are to be sent.
    fn is_over(&self) -> bool {
        self.is_interrupted() || self.producer.is_doomed()
    }

    pub async fn send_records(&mut self, ui: &mut Ui, records: &Records) -> CliResult {
        for JsonRecord { record, headers } in &records.whole {
            if self.is_over() {
                break;
            }
            let outgoing = OutgoingRecord {
                partition: record.partition,
                key: record.key.as_deref(),
                value: record.value.as_deref(),
                timestamp: record.timestamp,
                ..OutgoingRecord::default()
            };
            self.send(ui, outgoing, headers).await?;
            self.sent.fetch_add(1, Ordering::Relaxed);
        }
        let (pairs, partition, mut done) = (records.pairs(), self.partition, 0);
        while let Some(&(key, value)) = pairs.get(done).filter(|_| !self.is_over()) {
            // The first record finds the topic.
            let sent = if self.topic_is_known && !self.sync {
                let is_stopped = || self.stop.as_ref().is_some_and(ShutdownSignal::is_requested);
                self.producer
                    .send_some(&self.topic, partition, &pairs[done..], &is_stopped)
                    .await
            } else {
                let record = OutgoingRecord {
                    partition,
                    key,
                    value,
                    ..OutgoingRecord::default()
                };
                self.send(ui, record, &Vec::new()).await?;
                1
            };
            self.sent.fetch_add(sent as u64, Ordering::Relaxed);
            done += sent;
        }
        match records.wrong.as_ref().filter(|_| !self.is_over()) {
            Some((number, why)) => Err(self.bad_line(*number, why)),
            None => self.report_failures(ui),
        }
    }

    fn bad_line(&self, number: u64, why: &str) -> CliError {
        CliError::failed(match self.reports_line_numbers {
            true => format!("line {number}: {}", why.replace("line 1 column", "column")),
            false => format!("org.apache.kafka.common.KafkaException: {why}"),
        })
    }

    async fn send(&mut self, ui: &mut Ui, record: OutgoingRecord<'_>, headers: &ByteHeaders) -> CliResult {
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
            let partitions = self.producer.find(&self.props, &self.topic).await;
            if let (Some(partition), Ok(count)) = (self.partition, &partitions)
                && usize::try_from(partition).is_ok_and(|n| n >= *count)
            {
                let (topic, last) = (&self.topic, count.saturating_sub(1));
                return Err(CliError::failed(format!(
                    "there is no partition {partition} in topic '{topic}'; the last one is {last}"
                )));
            }
            if let Err(error) = partitions {
                let failed = FailedRecord {
                    topic: self.topic.clone(),
                    key_len: record.key.map(<[u8]>::len),
                    value_len: record.value.map(<[u8]>::len),
                    error,
                };
                return self.report(ui, &failed);
            }
            self.topic_is_known = true;
        }
        let topic = &self.topic;
        self.producer.send(OutgoingRecord { topic, ..record }, headers).await;
        if self.sync {
            self.producer.flush().await;
            self.report_failures(ui)?;
        }
        Ok(())
    }

    pub fn report_failures(&mut self, ui: &mut Ui) -> CliResult {
        // One failure takes all others of its transaction along, so `report_abort` looks for their cause.
        if self.in_transaction {
            return Ok(());
        }
        for failed in self.producer.take_failed() {
            self.report(ui, &failed)?;
        }
        Ok(())
    }

    /// Commits if the input `is_whole` and all of it has arrived, and aborts otherwise.
    pub fn end_transaction(&mut self, ui: &mut Ui, is_whole: bool) -> CliResult {
        let Some(producer) = self.producer.librdkafka() else {
            return Ok(());
        };
        producer.flush();
        let is_doomed = self.producer.is_doomed();
        if is_whole && !is_doomed && !self.any_failed && !self.is_interrupted() {
            shutdown::report_progress(|| "the transaction may or may not be committed".to_owned());
            producer.end_transaction(true)?;
            shutdown::report_progress(|| "the transaction was committed".to_owned());
            return Ok(());
        }
        let aborted = producer.end_transaction(false);
        if is_doomed {
            self.report_abort(ui)?;
        }
        Ok(aborted?)
    }

    /// Tells which failure has doomed the transaction.
    fn report_abort(&mut self, ui: &mut Ui) -> CliResult {
        let failed = self.producer.take_failed();
        // These are librdkafka's own.
        let is_consequence = |failed: &&FailedRecord| failed.error.code == ErrorCode::NETWORK_EXCEPTION;
        let Some(cause) = failed.iter().find(|failed| !is_consequence(failed)).or(failed.first()) else {
            return Ok(());
        };
        self.report(ui, cause)?;
        if cause.error.code == ErrorCode::MESSAGE_TOO_LARGE && !self.is_interrupted() {
            ui.print_err(
                "raise the topic's max.message.bytes; if no single record exceeds it, a batch.size below it will do",
            )?;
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
    pub async fn finish(&mut self, ui: &mut Ui) -> CliResult {
        self.producer.flush().await;
        let sync = std::mem::replace(&mut self.sync, false);
        let result = self.report_failures(ui);
        self.sync = sync;
        result
    }
}
