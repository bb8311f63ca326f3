//! Produces a single record as an [`Action`], so that the write is journaled and honors a dry run.

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::producer::{KeyPlacement, OnRefusal, Options, Outgoing, Producer};
use kt_formats::TopicPartition;
use kt_formats::boxed;

use kt_formats::wire::ErrorCode;

use crate::plan::Resource;
use crate::plan::actions::Action;

/// A record to produce. Its timestamp is the time at which it is sent.
#[derive(Clone, Debug)]
pub struct SendRecord {
    pub partition: TopicPartition,
    pub key: Option<Vec<u8>>,
    pub value: Option<Vec<u8>>,
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

/// Returns the `requested` partition. Without one, hashes the key with the client's `partitioner`, or picks a random partition.
///
/// # Errors
/// The topic or the partition does not exist.
#[boxed]
pub async fn choose_partition(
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
            .headers
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_deref()))
            .collect();
        let record = Outgoing {
            partition: Some(self.partition.partition),
            headers: &headers,
            ..Outgoing::new(self.key.as_deref(), self.value.as_deref())
        };

        let mut producer = Producer::start(admin.clone(), Options::default()).await?;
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
