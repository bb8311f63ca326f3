//! Produces a single record as an [`Action`], so that the write is journaled and honors a dry run.

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::producer::{KeyPlacement, OnRefusal, Options, Outgoing};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::{Admission, Block, Details, Error, Note, WriteGate};
use crate::plan::Resource;
use crate::plan::actions::Action;

/// A record to produce. Its timestamp is the time at which it is sent.
#[derive(Clone, Debug, Default)]
pub struct NewRecord {
    /// By default, the client's `partitioner` hashes the key.
    pub partition: Option<i32>,
    pub key: Option<Vec<u8>>,
    pub value: Option<Vec<u8>>,
    pub headers: Vec<(String, Option<Vec<u8>>)>,
    /// The offset at which the partition has this record already.
    pub repeated_offset: Option<i64>,
}

/// A record that has passed the gate.
#[derive(Clone, Debug)]
pub struct SendRecord {
    pub partition: TopicPartition,
    record: NewRecord,
    admission: Admission,
}

impl WriteGate {
    /// Admits one record for a preview. The notes then say if the brokers would reject it.
    ///
    /// # Errors
    /// The record would do harm, or the topic or the partition does not exist.
    #[boxed]
    pub async fn admit_record(&mut self, record: NewRecord) -> Result<SendRecord, Error> {
        let admin = self.topic.admin().await?;
        let partition = choose_partition(&admin, &self.topic.topic, record.partition, record.key.as_deref()).await?;

        let mut block = Block::default();
        let details = Details {
            partition: record.partition,
            ..Details::default()
        };
        block.push(record.key.as_deref(), record.value.as_deref(), details);
        block.fixed_partition = record.partition;
        block.repeated_offset = record.repeated_offset;

        let admission = self.admit(&mut block).await?;
        self.foresee_rejection(&block).await;

        Ok(SendRecord {
            partition,
            record,
            admission,
        })
    }

    async fn foresee_rejection(&mut self, block: &Block) {
        let Some(facts) = self.topic.facts().await else { return };
        let topic = self.topic.topic.clone();

        if facts.limits.is_compacted && !block.has_keys() {
            self.topic.report(Note::WithoutKey { topic: topic.clone() });
        }
        if let Some(limit) = facts.limits.max_message_bytes
            && block.bytes.len() > limit
        {
            self.topic.report(Note::TooLarge { topic, limit });
        }
    }
}

/// Returns the `requested` partition. Without one, hashes the key with the client's `partitioner`, or picks a random partition.
async fn choose_partition(
    admin: &Admin,
    topic: &str,
    requested: Option<i32>,
    key: Option<&[u8]>,
) -> Result<TopicPartition, ApiError> {
    let names = [topic.to_owned()];
    let (_, description) = admin.describe_topics(&names, false).await.remove(0);
    let count = description?.partitions.len().max(1);

    let by_key = KeyPlacement::of(&admin.connect_config().props)?.partition(key, count);
    let default_partition = by_key.unwrap_or_else(|| rand::random_range(0..count));
    let partition = requested.unwrap_or(default_partition as i32);
    if usize::try_from(partition).is_ok_and(|index| index < count) {
        return Ok(TopicPartition::new(topic, partition));
    }

    let text = format!(
        "topic {topic} has no partition {partition}; its last one is {}",
        count - 1
    );
    Err(ApiError::with_text(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, text))
}

impl Action for SendRecord {
    /// The offset of the written record.
    type Answer = i64;

    async fn act(&self, admin: &Admin) -> Result<i64, ApiError> {
        let headers: Vec<_> = self
            .record
            .headers
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_deref()))
            .collect();
        let record = Outgoing {
            partition: Some(self.partition.partition),
            headers: &headers,
            ..Outgoing::new(self.record.key.as_deref(), self.record.value.as_deref())
        };

        let mut producer = self.admission.start_producer(admin, Options::default()).await?;
        let destination = producer.destination(&self.partition.topic, record.partition).await?;
        let mut outbox = producer.outbox();
        outbox.add(&destination, &record)?;

        let receipt = producer.write(outbox, OnRefusal::Stop, None).await.remove(0);
        Ok(receipt.result?.offset)
    }

    fn placeholder() -> i64 {
        -1
    }

    fn effect(&self) -> (Resource, &'static str) {
        (Resource::other("record in", &self.partition), "written")
    }
}
