//! One interface to librdkafka's producer and to kt's own.
//!
//! The console producers begin on librdkafka, if their topic suits it. Its delivery reports prove what has happened to
//! each record only for as long as no batch fails. So kt's own producer takes over for good at the first failure, and
//! before a record that the topic may reject.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, OnceLock};

use kt_changes::writes::Admission;
use kt_client::ApiError;
use kt_client::backlog::Backlog;
use kt_client::produce::{self, Carried, Destination, KeyAndValue, OutgoingRecord, Producer, TopicIdentity};
use kt_client::producer::record::{Failure, Receipt};
use kt_client::producer::stream::{Settings, Stream};
use kt_client::props::Properties;
use kt_formats::TopicPartition;

use super::sender;

type Headers = [(Vec<u8>, Option<Vec<u8>>)];

#[derive(Clone, Copy, Debug)]
pub struct LibrdkafkaOptions {
    /// Whether batches are only larger than Java's to make up for librdkafka's requests, which have one partition each.
    pub batches_like_java: bool,
    pub spreads_keyless: bool,
    /// Whether a topic with many partitions may get a buffer for more records.
    pub may_widen_buffer: bool,
}

/// What other threads see of librdkafka's producer.
struct Handles {
    backlog: Backlog,
    acknowledged: Box<dyn Fn() -> u64 + Send + Sync>,
}

pub struct Engine {
    props: Properties,
    topic: String,
    /// kt's own producer.
    stream: Stream,
    /// `None` if kt's own producer writes all records.
    options: Option<LibrdkafkaOptions>,
    /// The topic, if it was looked up for librdkafka.
    found: Option<(Destination, TopicIdentity)>,
    librdkafka: Option<Producer>,
    /// That of librdkafka's records, with which the own producer takes them over.
    admission: Option<Admission>,
    handles: Arc<OnceLock<Handles>>,
    has_handed_over: bool,
    keeps_receipts: bool,
    /// The records that librdkafka has left, and that the own producer does not have yet.
    carried: VecDeque<Carried>,
    /// Those of them that it could not take.
    failures: Vec<Failure>,
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine").finish_non_exhaustive()
    }
}

impl Engine {
    /// `given` are the properties that the user has set.
    pub fn new(props: &Properties, given: &Properties, settings: &sender::Settings) -> Result<Self, ApiError> {
        // Both producers reject the same settings.
        let effective = kt_client::librdkafka::producer(props)?.props;

        let mut stream = Stream::new(Settings::new(&effective, given)?, &settings.topic);
        if settings.holds_back {
            stream.hold_back_after_failures();
        }

        Ok(Self {
            props: props.clone(),
            topic: settings.topic.clone(),
            stream,
            options: None,
            found: None,
            librdkafka: None,
            admission: None,
            handles: Arc::default(),
            has_handed_over: false,
            keeps_receipts: false,
            carried: VecDeque::new(),
            failures: Vec::new(),
        })
    }

    pub fn prefer_librdkafka(&mut self, options: LibrdkafkaOptions) {
        self.options = Some(options);
    }

    pub fn prefers_librdkafka(&self) -> bool {
        self.options.is_some()
    }

    /// librdkafka's producer, while it gets the records.
    fn active(&self) -> Option<&Producer> {
        if self.has_handed_over {
            None
        } else {
            self.librdkafka.as_ref()
        }
    }

    /// Starts the producer that suits the topic, and returns the number of its partitions.
    pub(super) async fn find(&mut self, admission: &Admission) -> Result<usize, ApiError> {
        if let Some(options) = self.options
            && self.found.is_none()
        {
            let (destination, identity) = Destination::find_with_identity(&self.props, &self.topic).await?;

            let mut fitted = destination;
            if options.batches_like_java && destination.partitions() == 1 {
                fitted = destination.with_default_batch_size();
                self.stream.batch_like_java();
            }

            if destination.suits_librdkafka() {
                self.start_librdkafka(admission, fitted, options)?;
            }
            self.found = Some((destination, identity));

            if self.librdkafka.is_some() {
                return Ok(destination.partitions());
            }
        }

        admission.connect_stream(&mut self.stream).await
    }

    fn start_librdkafka(
        &mut self,
        admission: &Admission,
        destination: Destination,
        options: LibrdkafkaOptions,
    ) -> Result<(), ApiError> {
        let mut props = self.props.clone();
        if options.may_widen_buffer {
            produce::widen_buffer(&mut props, destination);
        }

        let producer = admission.start_librdkafka(&props, destination)?;
        if options.spreads_keyless {
            producer.spread_keyless();
        }
        if self.keeps_receipts {
            producer.keep_receipts();
        }

        self.handles.get_or_init(|| Handles {
            backlog: producer.backlog(),
            acknowledged: Box::new(producer.acknowledged()),
        });
        self.librdkafka = Some(producer);
        self.admission = Some(admission.clone());
        Ok(())
    }

    /// Whether the record can be sent without [`Self::hand_over`].
    pub(super) fn takes(&self, record: &OutgoingRecord<'_>, headers: &Headers) -> bool {
        !self.needs_handover() && self.suits_producer(record, headers)
    }

    fn suits_producer(&self, record: &OutgoingRecord<'_>, headers: &Headers) -> bool {
        match (self.active(), &self.found) {
            // librdkafka gives the name of a header back as a C string.
            (Some(_), _) if headers.iter().any(|(name, _)| name.contains(&0)) => false,
            (Some(_), Some((destination, _))) => !destination.may_reject(record, headers),
            _ => true,
        }
    }

    pub(super) fn needs_handover(&self) -> bool {
        !self.carried.is_empty() || self.active().is_some_and(Producer::has_stopped)
    }

    /// Waits for librdkafka's records, and gives those that are left to the own producer. Cancel safe.
    ///
    /// # Errors
    /// The own producer cannot connect. The records that were left have failed.
    pub(super) async fn hand_over(&mut self) -> Result<(), ApiError> {
        if let Some(producer) = self.active()
            && let Some(admission) = &self.admission
        {
            let carried = producer.flush();
            self.carried.extend(carried);

            let connected = admission.connect_stream(&mut self.stream).await;
            self.has_handed_over = true;

            if let Err(e) = connected {
                for carried in self.carried.drain(..) {
                    let OutgoingRecord { key, value, .. } = carried.record();
                    let failure = Failure::not_written(&self.topic, (key, value), carried.line, e.clone());
                    self.failures.push(failure);
                }
                return Err(e);
            }
        }

        while let Some(carried) = self.carried.front() {
            self.stream
                .send(carried.record(), &carried.headers(), carried.line)
                .await;
            self.carried.pop_front();
        }
        Ok(())
    }

    /// Whether the broker has created the topic for this producer.
    pub fn is_topic_new(&self) -> bool {
        self.stream.is_topic_new() || self.found.as_ref().is_some_and(|(found, _)| found.is_new())
    }

    pub fn keep_receipts(&mut self) {
        self.keeps_receipts = true;
        self.stream.keep_receipts();
    }

    pub fn take_receipts(&mut self) -> Vec<Receipt> {
        let earlier = self.librdkafka.iter().flat_map(Producer::take_receipts);

        earlier.chain(self.stream.take_receipts()).collect()
    }

    /// Whether a record of a transaction has failed.
    pub fn is_doomed(&self) -> bool {
        self.stream.is_doomed()
    }

    /// Commits or aborts the transaction, after a flush.
    pub async fn end_transaction(&mut self, commits: bool) -> Result<(), ApiError> {
        self.stream.end_transaction(commits).await
    }

    pub(super) async fn send(&mut self, record: OutgoingRecord<'_>, headers: &Headers, line: u64) {
        match self.active() {
            Some(producer) => producer.send(record, headers, line),
            None => self.stream.send(record, headers, line).await,
        }
    }

    /// Returns how many it has taken.
    pub(super) async fn send_some(
        &mut self,
        partition: Option<i32>,
        records: &[KeyAndValue<'_>],
        lines: &[u64],
        is_stopped: &dyn Fn() -> bool,
    ) -> usize {
        let Some(producer) = self.active() else {
            return self.stream.send_some(partition, records, lines).await;
        };

        let is_suited = |&&(key, value): &&KeyAndValue<'_>| {
            let record = OutgoingRecord {
                key,
                value,
                ..OutgoingRecord::default()
            };
            self.suits_producer(&record, &[])
        };
        let count = records.iter().take_while(is_suited).count();

        producer.send_all(&self.topic, partition, &records[..count], &lines[..count], is_stopped)
    }

    /// Returns false if there are failures to take or records to hand over before it can finish.
    pub(super) async fn flush(&mut self) -> bool {
        let Some(producer) = self.active() else {
            return self.carried.is_empty() && self.stream.flush().await;
        };

        let carried = producer.flush();
        self.carried.extend(carried);
        self.carried.is_empty()
    }

    /// kt's own producer works while this waits. Cancel safe.
    pub async fn wait_for_failure(&mut self) {
        match self.active() {
            Some(producer) => producer.wait_for_failure().await,
            None => self.stream.wait_for_failure().await,
        }
    }

    pub(super) fn take_failures(&mut self) -> Vec<Failure> {
        let mut failures: Vec<_> = self.librdkafka.iter().flat_map(Producer::take_failures).collect();

        failures.append(&mut self.failures);
        failures.extend(self.stream.take_failures());
        failures
    }

    pub fn failed_partitions(&self) -> Vec<TopicPartition> {
        let mut partitions = self.stream.failed_partitions();
        partitions.extend(self.librdkafka.iter().flat_map(Producer::failed_partitions));

        partitions.sort();
        partitions.dedup();
        partitions
    }

    /// After records on librdkafka, this takes a request.
    pub async fn was_topic_recreated(&self) -> bool {
        match (&self.librdkafka, &self.found) {
            (Some(_), Some((_, identity))) => identity.was_recreated().await,
            _ => self.stream.was_topic_recreated(),
        }
    }

    pub fn backlog(&self) -> Backlog {
        let counted = (self.stream.backlog(), self.handles.clone());
        let discarded = (self.stream.backlog(), self.handles.clone());

        let count = move || {
            let (of_stream, handles) = &counted;
            of_stream.records() + handles.get().map_or(0, |handles| handles.backlog.records())
        };
        let discard = move || {
            let (of_stream, handles) = &discarded;
            of_stream.discard();

            if let Some(handles) = handles.get() {
                handles.backlog.discard();
            }
        };
        Backlog::new(count, discard)
    }

    pub fn acknowledged(&self) -> Box<dyn Fn() -> u64 + Send + Sync> {
        let of_stream = self.stream.acknowledged();
        let handles = self.handles.clone();

        Box::new(move || of_stream() + handles.get().map_or(0, |handles| (handles.acknowledged)()))
    }

    /// For a process that is about to exit.
    pub fn close(self) -> Result<(), ApiError> {
        self.librdkafka.map_or(Ok(()), Producer::close)
    }
}
