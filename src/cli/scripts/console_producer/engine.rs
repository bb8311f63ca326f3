//! The two producers behind one face.

use kt_client::ApiError;
use kt_client::backlog::Backlog;
use kt_client::produce::{Destination, FailedRecord, KeyAndValue, OutgoingRecord, Producer};
use kt_client::producer::stream::{Settings, Stream};
use kt_client::props::Properties;
use kt_formats::TopicPartition;

use crate::records::json_record::ByteHeaders;

pub(super) enum Engine {
    /// It obeys all of Java's settings, and has transactions.
    Librdkafka(Box<Producer>),
    Own(Box<Stream>),
}

impl Engine {
    /// With `given`, the properties that the user has set, it takes kt's own producer if that obeys them.
    pub fn new(props: &Properties, topic: &str, given: Option<&Properties>) -> Result<Self, ApiError> {
        Ok(
            match given.map(|given| Settings::new(props, given)).transpose()?.flatten() {
                Some(settings) => Self::Own(Box::new(Stream::new(settings, topic))),
                None => Self::Librdkafka(Box::new(Producer::new(props)?)),
            },
        )
    }

    /// For what only that one has, or needs.
    pub fn librdkafka(&self) -> Option<&Producer> {
        match self {
            Self::Librdkafka(producer) => Some(producer),
            Self::Own(_) => None,
        }
    }

    pub fn is_doomed(&self) -> bool {
        self.librdkafka().is_some_and(Producer::is_doomed)
    }

    /// Returns the number of the topic's partitions.
    pub async fn find(&mut self, props: &Properties, topic: &str) -> Result<usize, ApiError> {
        match self {
            Self::Librdkafka(producer) => {
                let found = Destination::find(props, topic).await?;
                producer.keep_order(topic, found);
                Ok(found.partitions())
            }
            Self::Own(stream) => stream.connect().await,
        }
    }

    pub async fn send(&mut self, record: OutgoingRecord<'_>, headers: &ByteHeaders) {
        match self {
            Self::Librdkafka(producer) => producer.send_with_headers(record, headers),
            Self::Own(stream) => stream.send(record, headers).await,
        }
    }

    /// Returns how many it has taken.
    pub async fn send_some(
        &mut self,
        topic: &str,
        partition: Option<i32>,
        records: &[KeyAndValue<'_>],
        is_stopped: &dyn Fn() -> bool,
    ) -> usize {
        match self {
            Self::Librdkafka(producer) => {
                producer.send_all(topic, partition, records, &|| is_stopped() || producer.is_doomed())
            }
            Self::Own(stream) => stream.send_some(partition, records).await,
        }
    }

    pub async fn flush(&mut self) {
        match self {
            Self::Librdkafka(producer) => producer.flush(),
            Self::Own(stream) => stream.flush().await,
        }
    }

    /// kt's own producer works while this waits. Cancel safe.
    pub async fn wait_for_failure(&mut self) {
        match self {
            Self::Librdkafka(producer) => producer.wait_for_failure().await,
            Self::Own(stream) => stream.wait_for_failure().await,
        }
    }

    pub fn take_failed(&mut self) -> Vec<FailedRecord> {
        match self {
            Self::Librdkafka(producer) => producer.take_failed(),
            Self::Own(stream) => stream.take_failed(),
        }
    }

    pub fn failed_partitions(&self) -> Vec<TopicPartition> {
        match self {
            Self::Librdkafka(producer) => producer.failed_partitions(),
            Self::Own(stream) => stream.failed_partitions(),
        }
    }

    pub fn backlog(&self) -> Backlog {
        match self {
            Self::Librdkafka(producer) => producer.backlog(),
            Self::Own(stream) => stream.backlog(),
        }
    }

    pub fn acknowledged(&self) -> Box<dyn Fn() -> u64 + Send + Sync> {
        match self {
            Self::Librdkafka(producer) => Box::new(producer.acknowledged()),
            Self::Own(stream) => Box::new(stream.acknowledged()),
        }
    }

    /// For a process that is about to exit.
    pub fn abandon(self) {
        if let Self::Librdkafka(producer) = self {
            producer.abandon();
        }
    }
}
