//! Writes record batches as they are, for callers that number them themselves.

use std::collections::BTreeMap;

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kt_formats::wire::messages::{InitProducerIdRequest, ProduceRequest, TopicName, TransactionalId};
use kt_formats::wire::protocol::StrBytes;
use uuid::Uuid;

use super::Admin;
use crate::ApiError;
use crate::net::router::{Target, Verdict};

/// The first Produce version that identifies topics by id instead of name.
const FIRST_VERSION_WITH_TOPIC_IDS: i16 = 13;
/// Later ones promise the transactions of that proposal, see [`super::Transactor`].
const LAST_VERSION_BEFORE_KIP_890: i16 = 11;

/// A batch for a partition, with the id of its topic.
pub type Delivery = (TopicPartition, Uuid, Bytes);

impl Admin {
    /// Gets the id and the epoch of a new idempotent producer.
    ///
    /// # Errors
    /// The cluster refuses, or does not answer.
    pub async fn new_producer(&self) -> Result<(i64, i16), ApiError> {
        let request = InitProducerIdRequest::default()
            .with_transactional_id(None)
            .with_transaction_timeout_ms(i32::MAX);
        let judge =
            |response: &kt_formats::wire::messages::InitProducerIdResponse| Verdict::of_code(response.error_code);
        let response = self
            .request("initProducerId", Target::Any, |_| request.clone(), judge)
            .await?;
        ApiError::check(response.error_code, None)?;
        Ok((response.producer_id.0, response.producer_epoch))
    }

    /// Sends a batch to each of some partitions of a leader. Returns the offset of each once all in-sync replicas have
    /// it. After an error, the batch may have been written.
    pub async fn produce(&self, leader: i32, batches: &[Delivery]) -> Vec<Result<i64, ApiError>> {
        self.produce_as(None, leader, batches).await
    }

    /// Like [`Admin::produce`]. With a transactional id, the partitions must have been added to its transaction.
    pub async fn produce_as(
        &self,
        transactional_id: Option<&str>,
        leader: i32,
        batches: &[Delivery],
    ) -> Vec<Result<i64, ApiError>> {
        let timeout_ms = i32::try_from(self.timeout().min(self.request_timeout()).as_millis()).unwrap_or(i32::MAX);
        let make = |version| {
            let mut topics = BTreeMap::<&str, TopicProduceData>::new();
            for (partition, id, batch) in batches {
                let topic =
                    topics
                        .entry(&partition.topic)
                        .or_insert_with(|| match version >= FIRST_VERSION_WITH_TOPIC_IDS {
                            true => TopicProduceData::default().with_topic_id(*id),
                            false => TopicProduceData::default()
                                .with_name(TopicName(StrBytes::from_string(partition.topic.to_string()))),
                        });
                let data = PartitionProduceData::default().with_index(partition.partition);
                topic.partition_data.push(data.with_records(Some(batch.clone())));
            }
            let request = ProduceRequest::default().with_acks(-1).with_timeout_ms(timeout_ms);
            let request = request.with_transactional_id(transactional_id.map(|id| TransactionalId(super::text(id))));
            request.with_topic_data(topics.into_values().collect())
        };
        let mut spec = self.spec("produce", Target::Node(leader));
        if transactional_id.is_some() {
            spec.versions.max = LAST_VERSION_BEFORE_KIP_890;
        }
        let response = self.router.call(spec, make, |_| Verdict::Done).await;
        let offset = |(partition, id, _): &Delivery| {
            let topics = response.as_ref().map_err(Clone::clone)?.responses.iter();
            let written = topics
                .filter(|topic| topic.name.as_str() == &*partition.topic || (!id.is_nil() && topic.topic_id == *id))
                .flat_map(|topic| &topic.partition_responses)
                .find(|written| written.index == partition.partition)
                .ok_or_else(|| ApiError::kafka("The broker's response has no result for the batch"))?;
            ApiError::check(written.error_code, written.error_message.as_deref())?;
            Ok(written.base_offset)
        };
        batches.iter().map(offset).collect()
    }
}
