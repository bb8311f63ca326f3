//! The requests of a producer to brokers.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kt_formats::wire::messages::produce_response::PartitionProduceResponse;
use kt_formats::wire::messages::{InitProducerIdRequest, ProduceRequest, TopicName, TransactionalId};
use kt_formats::wire::protocol::StrBytes;
use uuid::Uuid;

use super::Written;
use crate::ApiError;
use crate::admin::Admin;
use crate::net::router::{Target, Verdict};

/// The first Produce version that identifies topics by id instead of name.
const FIRST_VERSION_WITH_TOPIC_IDS: i16 = 13;
/// Later ones promise the transactions of that proposal, see [`crate::admin::Transactor`].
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
        let results = produce(self, transactional_id, leader, batches).await.into_iter();
        results.map(|result| result.map(|written| written.offset)).collect()
    }
}

fn request(version: i16, batches: &[Delivery]) -> ProduceRequest {
    let mut topics = BTreeMap::<&str, TopicProduceData>::new();
    for (partition, id, batch) in batches {
        let name = || TopicName(StrBytes::from_string(partition.topic.to_string()));
        let new = || match version >= FIRST_VERSION_WITH_TOPIC_IDS {
            true => TopicProduceData::default().with_topic_id(*id),
            false => TopicProduceData::default().with_name(name()),
        };
        let data = PartitionProduceData::default()
            .with_index(partition.partition)
            .with_records(Some(batch.clone()));
        topics
            .entry(&partition.topic)
            .or_insert_with(new)
            .partition_data
            .push(data);
    }
    ProduceRequest::default()
        .with_acks(-1)
        .with_topic_data(topics.into_values().collect())
}

fn written(response: &PartitionProduceResponse) -> Result<Written, ApiError> {
    ApiError::check(response.error_code, response.error_message.as_deref())?;
    Ok(Written {
        offset: response.base_offset,
        log_append_time_ms: Some(response.log_append_time_ms).filter(|ms| *ms >= 0),
    })
}

/// Sends one request, and returns a result for each batch.
pub(super) async fn produce(
    admin: &Admin,
    transactional_id: Option<&str>,
    leader: i32,
    batches: &[Delivery],
) -> Vec<Result<Written, ApiError>> {
    let make = |version| {
        let id = transactional_id.map(|id| TransactionalId(StrBytes::from_string(id.to_owned())));
        let request = request(version, batches).with_transactional_id(id);
        request.with_timeout_ms(admin.timeout_ms())
    };
    let mut spec = admin.spec("produce", Target::Node(leader));
    if transactional_id.is_some() {
        spec.versions.max = LAST_VERSION_BEFORE_KIP_890;
    }
    let response = match admin.router.call(spec, make, |_| Verdict::Done).await {
        Ok(response) => response,
        Err(e) => return vec![Err(e); batches.len()],
    };
    // A response names its topics as the request did.
    let (mut by_name, mut by_id) = (HashMap::new(), HashMap::new());
    for topic in &response.responses {
        for partition in &topic.partition_responses {
            match topic.name.is_empty() {
                true => by_id.insert((topic.topic_id, partition.index), partition),
                false => by_name.insert((topic.name.as_str(), partition.index), partition),
            };
        }
    }
    let result = |(partition, id, _): &Delivery| {
        let named = by_name.get(&(&*partition.topic, partition.partition));
        let found = named.or_else(|| by_id.get(&(*id, partition.partition)));
        written(found.ok_or_else(|| ApiError::kafka("The broker's response has no result for the batch"))?)
    };
    batches.iter().map(result).collect()
}
