//! One interface to librdkafka's producer and to kt's own.

use std::fmt;

use kt_client::ApiError;
use kt_client::backlog::Backlog;
use kt_client::produce::{Destination, KeyAndValue, OutgoingRecord, Producer, TopicIdentity};
use kt_client::producer::record::{Failure, Receipt};
use kt_client::producer::stream::{Settings, Stream};
use kt_client::props::Properties;
use kt_formats::TopicPartition;

use super::sender;
use crate::json_record::ByteHeaders;

pub enum Engine {
    /// For the console producers.
    Librdkafka(Box<Renewable>),
    Own(Box<Stream>),
}

/// A producer, and what its successor needs after a delivery timeout or a batch that must not be retried.
#[derive(Debug)]
pub struct Renewable {
    current: Producer,
    props: Properties,
    spreads_keyless: bool,
    destination: Option<(String, Destination)>,
    identity: Option<TopicIdentity>,
}

impl Renewable {
    fn prepare(&self) {
        if self.spreads_keyless {
            self.current.spread_keyless();
        }
        if let Some((topic, found)) = &self.destination {
            self.current.keep_order(topic, *found);
        }
    }
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine").finish_non_exhaustive()
    }
}

impl Engine {
    pub fn on_librdkafka(props: &Properties, spreads_keyless: bool) -> Result<Self, ApiError> {
        Ok(Self::Librdkafka(Box::new(Renewable {
            current: Producer::with_own_deadline(props)?,
            props: props.clone(),
            spreads_keyless,
            destination: None,
            identity: None,
        })))
    }

    /// To be called before records are sent.
    pub(super) fn renew_if_expired(&mut self) -> Result<(), ApiError> {
        if let Self::Librdkafka(producer) = self
            && producer.current.has_expired()
        {
            producer.current = producer.current.successor(&producer.props)?;
            producer.prepare();
            producer.current.send_carried_records();
        }
        Ok(())
    }

    /// Whether records wait for [`Self::renew_if_expired`].
    pub(super) fn has_carried_records(&self) -> bool {
        self.librdkafka().is_some_and(Producer::has_carried_records)
    }

    /// Whether the broker has created the topic for this producer.
    pub fn is_topic_new(&self) -> bool {
        match self {
            Self::Librdkafka(producer) => producer.destination.as_ref().is_some_and(|(_, found)| found.is_new()),
            Self::Own(stream) => stream.is_topic_new(),
        }
    }

    pub fn keep_receipts(&mut self) {
        match self {
            Self::Librdkafka(producer) => producer.current.keep_receipts(),
            Self::Own(stream) => stream.keep_receipts(),
        }
    }

    pub fn take_receipts(&mut self) -> Vec<Receipt> {
        match self {
            Self::Librdkafka(producer) => producer.current.take_receipts(),
            Self::Own(stream) => stream.take_receipts(),
        }
    }

    /// `given` are the properties that the user has set.
    pub fn own(props: &Properties, given: &Properties, topic: &str, holds_back: bool) -> Result<Self, ApiError> {
        // Both producers reject the same settings.
        let props = kt_client::librdkafka::producer(props)?.props;

        let mut stream = Stream::new(Settings::new(&props, given)?, topic);
        if holds_back {
            stream.hold_back_after_failures();
        }
        Ok(Self::Own(Box::new(stream)))
    }

    /// For what only that one has, or needs.
    pub fn librdkafka(&self) -> Option<&Producer> {
        match self {
            Self::Librdkafka(producer) => Some(&producer.current),
            Self::Own(_) => None,
        }
    }

    /// Whether a record of a transaction has failed.
    pub fn is_doomed(&self) -> bool {
        match self {
            Self::Librdkafka(producer) => producer.current.is_doomed(),
            Self::Own(stream) => stream.is_doomed(),
        }
    }

    /// Commits or aborts the transaction, after a flush.
    pub async fn end_transaction(&mut self, commits: bool) -> Result<(), ApiError> {
        match self {
            Self::Librdkafka(producer) => producer.current.end_transaction(commits),
            Self::Own(stream) => stream.end_transaction(commits).await,
        }
    }

    /// Fits the batches and the buffer to the topic, and returns the number of its partitions.
    pub(super) async fn find(&mut self, props: &Properties, settings: &sender::Settings) -> Result<usize, ApiError> {
        let topic = &settings.topic;

        match self {
            Self::Librdkafka(producer) => {
                let (mut found, identity) = Destination::find_with_identity(props, topic).await?;
                if settings.may_batch_like_java && found.partitions() == 1 {
                    found = found.with_default_batch_size();
                }
                if settings.may_widen_buffer {
                    producer.current.widen_buffer(&mut producer.props, found)?;
                }

                producer.destination = Some((topic.clone(), found));
                producer.identity = Some(identity);
                producer.prepare();
                Ok(found.partitions())
            }
            Self::Own(stream) => stream.connect().await,
        }
    }

    pub(super) async fn send(&mut self, record: OutgoingRecord<'_>, headers: &ByteHeaders, line: u64) {
        match self {
            Self::Librdkafka(producer) => {
                producer.current.timed(&[line], || {
                    producer.current.send_line(record, headers, line);
                    1
                });
            }
            Self::Own(stream) => stream.send(record, headers, line).await,
        }
    }

    /// Returns how many it has taken.
    pub(super) async fn send_some(
        &mut self,
        topic: &str,
        partition: Option<i32>,
        records: &[KeyAndValue<'_>],
        lines: &[u64],
        is_stopped: &dyn Fn() -> bool,
    ) -> usize {
        match self {
            Self::Librdkafka(producer) => {
                let producer = &producer.current;
                let is_over = || is_stopped() || producer.is_doomed() || producer.has_expired();

                producer.timed(lines, || {
                    producer.send_lines(topic, partition, records, lines, &is_over)
                })
            }
            Self::Own(stream) => stream.send_some(partition, records, lines).await,
        }
    }

    /// Returns false if there are failures to take or records to carry over before it can finish.
    pub(super) async fn flush(&mut self) -> bool {
        match self {
            Self::Librdkafka(producer) => {
                producer.current.flush();
                !producer.current.has_carried_records()
            }
            Self::Own(stream) => stream.flush().await,
        }
    }

    /// kt's own producer works while this waits. Cancel safe.
    pub async fn wait_for_failure(&mut self) {
        match self {
            Self::Librdkafka(producer) => producer.current.wait_for_failure().await,
            Self::Own(stream) => stream.wait_for_failure().await,
        }
    }

    pub(super) fn take_failures(&mut self) -> Vec<Failure> {
        match self {
            Self::Librdkafka(producer) => producer.current.take_failures(),
            Self::Own(stream) => stream.take_failures(),
        }
    }

    pub fn failed_partitions(&self) -> Vec<TopicPartition> {
        match self {
            Self::Librdkafka(producer) => producer.current.failed_partitions(),
            Self::Own(stream) => stream.failed_partitions(),
        }
    }

    /// On librdkafka, this takes a request.
    pub async fn was_topic_recreated(&self) -> bool {
        match self {
            Self::Librdkafka(producer) => match &producer.identity {
                Some(identity) => identity.was_recreated().await,
                None => false,
            },
            Self::Own(stream) => stream.was_topic_recreated(),
        }
    }

    pub fn backlog(&self) -> Backlog {
        match self {
            Self::Librdkafka(producer) => producer.current.backlog(),
            Self::Own(stream) => stream.backlog(),
        }
    }

    pub fn acknowledged(&self) -> Box<dyn Fn() -> u64 + Send + Sync> {
        match self {
            Self::Librdkafka(producer) => Box::new(producer.current.acknowledged()),
            Self::Own(stream) => Box::new(stream.acknowledged()),
        }
    }

    /// For a process that is about to exit.
    pub fn close(self) -> Result<(), ApiError> {
        match self {
            Self::Librdkafka(producer) => producer.current.close(),
            Self::Own(_) => Ok(()),
        }
    }
}
