//! Sends the records of lines, and reports those that fail.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use kt_changes::writes::{Admission, TopicState, WriteGate};
use kt_client::ApiError;
use kt_client::produce::OutgoingRecord;
use kt_client::producer::record::{FailedRecord, Failure, Receipt};
use kt_client::props::Properties;
use kt_formats::wire::ErrorCode;

use super::engine::Engine;
use super::failures::Failures;
use super::feed::LineFeed;
use super::parser::Records;
use super::{Blocks, Error, Interrupt, Rereadable, Result};
use crate::json_record::ByteHeaders;

/// For how long a failed lookup of the topic also fails later records. Otherwise each would wait for `max.block.ms`.
const LOOKUP_FAILURE_TIME: Duration = Duration::from_secs(10);

/// Tells the user about records while the input is still being sent.
pub trait Reporter {
    /// A line about the input or the topic.
    fn note(&mut self, line: &str) -> io::Result<()>;

    /// `is_new_cause` is false if an earlier record has failed for the same reason.
    fn failed(&mut self, record: &FailedRecord, is_new_cause: bool) -> io::Result<()>;

    /// Only called if the engine keeps receipts.
    fn written(&mut self, receipts: &[Receipt]) -> io::Result<()>;
}

/// Where and how records are sent.
#[derive(Clone, Debug)]
pub struct Settings {
    pub topic: String,
    /// The partition of all records, if the user has chosen one.
    pub partition: Option<i32>,
    /// Whether each record is acknowledged before the next is sent. The first failure then ends the run.
    pub is_sync: bool,
    /// Whether no record may be written after an earlier one that has failed.
    pub holds_back: bool,
    /// Whether a failed lookup of the topic also fails the records that follow. Java's producer waits for each again.
    pub remembers_failed_lookup: bool,
    pub interrupt: Interrupt,
}

#[derive(Debug)]
#[non_exhaustive]
pub struct Sender {
    pub producer: Engine,
    pub failures: Failures,
    /// How many records were sent.
    pub sent: Arc<AtomicU64>,
    /// The line of the last one.
    pub last_sent_line: u64,
    /// Why no more records can be written, after an error that another attempt would not cure.
    pub fatal_error: Option<ApiError>,
    /// The input, if it can be read a second time.
    pub file: Option<Rereadable>,
    /// `None` for Kafka's script, which does not check its topic.
    gate: Option<WriteGate>,
    props: Properties,
    settings: Settings,
    topic_is_known: bool,
    lookup_failure: Option<(Instant, ApiError)>,
    in_transaction: bool,
}

impl Sender {
    pub fn new(producer: Engine, gate: Option<WriteGate>, props: &Properties, settings: Settings) -> Self {
        Self {
            producer,
            failures: Failures::default(),
            sent: Arc::default(),
            last_sent_line: 0,
            fatal_error: None,
            file: None,
            gate,
            props: props.clone(),
            settings,
            topic_is_known: false,
            lookup_failure: None,
            in_transaction: false,
        }
    }

    /// Puts all further records into one transaction. The caller ends it through the engine.
    pub fn begin_transaction(&mut self) {
        self.in_transaction = true;
    }

    pub(super) fn topic_state(&self) -> TopicState {
        if self.producer.is_topic_new() {
            TopicState::Created
        } else if self.topic_is_known {
            TopicState::Found
        } else {
            TopicState::Unknown
        }
    }

    fn is_interrupted(&self) -> bool {
        self.settings.interrupt.is_requested()
    }

    /// Whether no more records are to be sent.
    fn is_over(&self) -> bool {
        self.is_interrupted() || self.producer.is_doomed()
    }

    /// Sends a block, unless the gate refuses it. The gate may read ahead in `blocks`. The run has to end if this is
    /// cancelled.
    pub async fn send_records(
        &mut self,
        reporter: &mut dyn Reporter,
        blocks: &mut Blocks,
        mut records: Records,
    ) -> Result {
        let admission = self.admit(reporter, blocks, &mut records).await?;

        let warnings = blocks.parser().writer.take_new_warnings();
        for warning in warnings.iter().chain(&records.warnings) {
            reporter.note(warning)?;
        }

        let sent = self.send_admitted(reporter, &admission, &records).await;
        let state = self.topic_state();
        if let Some(gate) = &mut self.gate {
            gate.after_sending(records.block, state);
        }

        self.report_notes(reporter)?;
        sent
    }

    async fn admit(
        &mut self,
        reporter: &mut dyn Reporter,
        blocks: &mut Blocks,
        records: &mut Records,
    ) -> Result<Admission> {
        // The gate's feed borrows the sender.
        let Some(mut gate) = self.gate.take() else {
            return Ok(Admission::of_script());
        };

        let parser = blocks.parser();
        records.block.harms.extend(parser.writer.harms());
        let mut feed = LineFeed {
            sender: self,
            blocks,
            parser,
        };
        let admitted = gate.admit_from(&mut feed, &mut records.block).await;

        self.gate = Some(gate);
        self.report_notes(reporter)?;
        Ok(admitted?)
    }

    /// Call this when the whole input has been written. It reports what the gate can tell only then.
    pub async fn finish_checks(&mut self, reporter: &mut dyn Reporter) -> Result {
        if let Some(gate) = &mut self.gate {
            gate.finish().await;
        }
        self.report_notes(reporter)
    }

    fn report_notes(&mut self, reporter: &mut dyn Reporter) -> Result {
        for note in self.gate.iter_mut().flat_map(WriteGate::take_notes) {
            reporter.note(&note.line())?;
        }
        Ok(())
    }

    async fn send_admitted(&mut self, reporter: &mut dyn Reporter, admission: &Admission, records: &Records) -> Result {
        if records.block.details.is_empty() {
            self.send_pairs(reporter, admission, records).await?;
        } else {
            self.send_with_details(reporter, admission, records).await?;
        }

        match records.wrong.as_ref().filter(|_| !self.is_over()) {
            Some((number, why)) => Err(Error::BadLine {
                number: *number,
                why: why.clone(),
            }),
            None => self.report_failures(reporter),
        }
    }

    async fn send_with_details(
        &mut self,
        reporter: &mut dyn Reporter,
        admission: &Admission,
        records: &Records,
    ) -> Result {
        let pairs = records.block.pairs().into_iter();

        for (((key, value), details), line) in pairs.zip(&records.block.details).zip(&records.lines) {
            if self.is_over() {
                break;
            }

            let outgoing = OutgoingRecord {
                partition: details.partition,
                key,
                value,
                timestamp: details.timestamp,
                ..OutgoingRecord::default()
            };
            self.send(reporter, admission, outgoing, &details.headers, *line)
                .await?;
            self.sent.fetch_add(1, Ordering::Relaxed);
            self.last_sent_line = *line;
        }
        Ok(())
    }

    async fn send_pairs(&mut self, reporter: &mut dyn Reporter, admission: &Admission, records: &Records) -> Result {
        let pairs = records.block.pairs();
        let partition = self.settings.partition;
        let mut done = 0;
        while let Some(&(key, value)) = pairs.get(done).filter(|_| !self.is_over()) {
            let record = OutgoingRecord {
                partition,
                key,
                value,
                ..OutgoingRecord::default()
            };

            // A single record finds the topic, or makes the engine change its producer.
            let sent = if self.topic_is_known && !self.settings.is_sync && self.producer.takes(&record, &[]) {
                let is_stopped = || self.settings.interrupt.is_requested();
                self.producer
                    .send_some(partition, &pairs[done..], &records.lines[done..], &is_stopped)
                    .await
            } else {
                self.send(reporter, admission, record, &Vec::new(), records.lines[done])
                    .await?;
                1
            };
            self.sent.fetch_add(sent as u64, Ordering::Relaxed);
            done += sent;
            self.last_sent_line = records.lines[..done].last().copied().unwrap_or(self.last_sent_line);
        }
        Ok(())
    }

    async fn send(
        &mut self,
        reporter: &mut dyn Reporter,
        admission: &Admission,
        record: OutgoingRecord<'_>,
        headers: &ByteHeaders,
        line: u64,
    ) -> Result {
        if !self.topic_is_known && self.lacks_transaction() {
            if !self.producer.prefers_librdkafka() {
                return Err(ApiError::kafka("transactional.id names a transaction, so it needs --atomic").into());
            }

            // Like Kafka's tool, which never begins a transaction.
            return Err(Error::NoTransaction {
                topic: self.settings.topic.clone(),
                partition: record.partition.unwrap_or(0),
            });
        }

        if self.topic_is_known && !self.producer.takes(&record, headers) {
            self.hand_over().await;
        }
        if !self.topic_is_known {
            let partitions = self.find_topic(admission).await;
            if let (Some(partition), Ok(count)) = (self.settings.partition, &partitions)
                && usize::try_from(partition).is_ok_and(|n| n >= *count)
            {
                return Err(Error::NoPartition {
                    topic: self.settings.topic.clone(),
                    partition,
                    last: count.saturating_sub(1),
                });
            }
            if let Err(error) = partitions {
                let failure = Failure::not_written(&self.settings.topic, (record.key, record.value), line, error);
                return self.report(reporter, &failure);
            }
            self.topic_is_known = true;
        }

        // The topic's first record may not suit librdkafka either.
        if !self.producer.takes(&record, headers) {
            return Box::pin(self.send(reporter, admission, record, headers, line)).await;
        }

        let topic = &self.settings.topic;
        self.producer
            .send(OutgoingRecord { topic, ..record }, headers, line)
            .await;
        if self.settings.is_sync {
            self.flush(reporter).await?;
        }
        Ok(())
    }

    /// Lets kt's own producer take over from librdkafka. If it cannot connect, the next record tries again.
    async fn hand_over(&mut self) {
        if let Err(e) = self.producer.hand_over().await {
            if !e.is_retriable() {
                self.fatal_error = Some(e.clone());
            }
            self.topic_is_known = false;
            self.lookup_failure = Some((Instant::now(), e));
        }
    }

    /// To be called after [`Engine::wait_for_failure`], so that no record waits for the next line of input.
    pub async fn resume(&mut self) {
        if self.producer.needs_handover() {
            self.hand_over().await;
        }
    }

    /// Does what the first record would do, which may create the topic. That record reports a failure.
    pub(super) async fn prepare_topic(&mut self, admission: &Admission) {
        if !self.topic_is_known && !self.lacks_transaction() {
            self.topic_is_known = self.find_topic(admission).await.is_ok();
        }
    }

    fn lacks_transaction(&self) -> bool {
        !self.in_transaction && self.props.contains_key("transactional.id")
    }

    /// Returns the number of its partitions.
    async fn find_topic(&mut self, admission: &Admission) -> Result<usize, ApiError> {
        if let Some((at, error)) = &self.lookup_failure
            && (self.settings.holds_back || at.elapsed() < LOOKUP_FAILURE_TIME)
            && self.settings.remembers_failed_lookup
        {
            return Err(error.clone());
        }

        let found = self.producer.find(admission).await;
        found.inspect_err(|e| self.lookup_failure = Some((Instant::now(), e.clone())))
    }

    /// Waits until each record has its outcome, or the transaction is doomed.
    pub async fn flush(&mut self, reporter: &mut dyn Reporter) -> Result {
        while !self.producer.flush().await && !self.producer.is_doomed() {
            self.resume().await;
            self.report_failures(reporter)?;
        }
        self.report_failures(reporter)
    }

    pub fn report_failures(&mut self, reporter: &mut dyn Reporter) -> Result {
        // One failure takes all others of its transaction along, so `report_abort` looks for their cause.
        if self.in_transaction {
            return Ok(());
        }

        self.report_receipts(reporter)?;
        for failed in self.producer.take_failures() {
            self.report(reporter, &failed)?;
        }
        Ok(())
    }

    /// For a transaction, the caller does this after its commit.
    pub fn report_receipts(&mut self, reporter: &mut dyn Reporter) -> Result {
        match &self.producer.take_receipts()[..] {
            [] => Ok(()),
            receipts => Ok(reporter.written(receipts)?),
        }
    }

    /// Reports the failure that has doomed the transaction, and returns its error code.
    pub fn report_abort(&mut self, reporter: &mut dyn Reporter) -> Result<Option<ErrorCode>> {
        let failed = self.producer.take_failures();

        // The other records of the transaction fail with a network error.
        let is_consequence = |failed: &&Failure| failed.record.error.code == ErrorCode::NETWORK_EXCEPTION;
        let Some(cause) = failed.iter().find(|failed| !is_consequence(failed)).or(failed.first()) else {
            return Ok(None);
        };

        self.report(reporter, cause)?;
        Ok(Some(cause.record.error.code))
    }

    fn report(&mut self, reporter: &mut dyn Reporter, failure: &Failure) -> Result {
        let is_new_cause = self.failures.add(failure);

        // After a signal, the summary counts the failures.
        if self.is_interrupted() {
            return Ok(());
        }
        if self.settings.is_sync {
            return Err(Error::Record(Box::new(failure.record.clone())));
        }

        Ok(reporter.failed(&failure.record, is_new_cause)?)
    }

    /// Sends all buffered records and reports those that fail.
    pub async fn finish(&mut self, reporter: &mut dyn Reporter) -> Result {
        // All of the remaining failures are reported, and not only the first.
        self.settings.is_sync = false;

        self.flush(reporter).await
    }
}
