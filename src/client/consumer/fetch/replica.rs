//! Reads partitions from any replica, not just the leader, to compare them (Kafka: `ReplicaVerificationTool`).

use bytes::Bytes;
use kt_formats::boxed;
use kt_formats::wire::messages::fetch_request::{FetchPartition, FetchTopic, ReplicaState};
use kt_formats::wire::messages::{BrokerId, FetchRequest, FetchResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;
use uuid::Uuid;

use super::data::{is_legacy, next_batch, parse};
use super::request::FIRST_WITH_IDS;
use crate::admin::{Admin, Items};
use crate::error::ApiError;
use crate::net::router::{Target, Verdict};
use kt_formats::TopicPartition;
use kt_formats::record::RecordError;
use kt_formats::record::legacy::LegacyBatch;

/// Kafka's `FetchRequest.DEBUGGING_CONSUMER_ID`. Followers also serve fetches with this replica id.
const DEBUGGING_CONSUMER: BrokerId = BrokerId(-2);
/// The first Fetch version whose replica id is in `replica_state` (KIP-903).
const FIRST_WITH_STATE: i16 = 15;

/// Where to read a partition.
#[derive(Clone, Debug)]
pub struct ReplicaPosition {
    pub partition: TopicPartition,
    pub topic_id: Uuid,
    pub offset: i64,
}

/// Limits of one fetch.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaFetchLimits {
    /// Bytes per partition. The first batch is returned even if it is larger.
    pub partition_bytes: i32,
    /// How long the broker waits for new records.
    pub max_wait_ms: i32,
}

/// What a replica has from the requested offset on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaBatches {
    pub high_watermark: i64,
    pub batches: Vec<BatchSummary>,
}

/// Identifies the contents of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchSummary {
    pub last_offset: i64,
    pub checksum: u32,
}

/// Fetches once from the replicas on one broker.
///
/// # Errors
/// The broker cannot be reached. Errors of partitions are in the items.
#[boxed]
pub async fn fetch_from_replica(
    admin: &Admin,
    broker: i32,
    positions: &[ReplicaPosition],
    limits: ReplicaFetchLimits,
) -> Result<Items<TopicPartition, ReplicaBatches>, ApiError> {
    let make_request = |version| request(version, positions, limits);
    let judge = |_: &FetchResponse| Verdict::Done;
    let response = admin
        .request("replicaFetch(api=FETCH)", Target::Node(broker), make_request, judge)
        .await?;
    ApiError::check(response.error_code, None)?;

    let mut items = Vec::with_capacity(positions.len());
    for topic in &response.responses {
        for data in &topic.partitions {
            let is_requested = |position: &&ReplicaPosition| {
                // The response has either the topic's name or its id, depending on the version.
                let same_name = *position.partition.topic == **topic.topic;
                let same_id = position.topic_id == topic.topic_id && !position.topic_id.is_nil();
                (same_name || same_id) && position.partition.partition == data.partition_index
            };
            let Some(requested) = positions.iter().find(is_requested) else {
                continue;
            };

            let found = ApiError::check(data.error_code, None).and_then(|()| {
                Ok(ReplicaBatches {
                    high_watermark: data.high_watermark,
                    batches: summaries(data.records.as_ref().unwrap_or(&Bytes::new()))?,
                })
            });
            items.push((requested.partition.clone(), found));
        }
    }
    Ok(items)
}

fn request(version: i16, positions: &[ReplicaPosition], limits: ReplicaFetchLimits) -> FetchRequest {
    let mut topics: Vec<FetchTopic> = Vec::new();
    for group in positions.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
        let partitions = group.iter().map(|position| {
            FetchPartition::default()
                .with_partition(position.partition.partition)
                .with_fetch_offset(position.offset)
                .with_partition_max_bytes(limits.partition_bytes)
        });
        let topic = FetchTopic::default().with_partitions(partitions.collect());
        topics.push(if version >= FIRST_WITH_IDS {
            topic.with_topic_id(group[0].topic_id)
        } else {
            topic.with_topic(TopicName(StrBytes::from_string(group[0].partition.topic.to_string())))
        });
    }

    let request = FetchRequest::default()
        .with_max_wait_ms(limits.max_wait_ms)
        .with_min_bytes(1)
        .with_max_bytes(i32::MAX)
        .with_topics(topics);
    if version >= FIRST_WITH_STATE {
        let state = ReplicaState::default()
            .with_replica_id(DEBUGGING_CONSUMER)
            .with_replica_epoch(-1);
        request.with_replica_state(state)
    } else {
        request.with_replica_id(DEBUGGING_CONSUMER)
    }
}

fn summaries(records: &[u8]) -> Result<Vec<BatchSummary>, RecordError> {
    let mut rest = records;
    let mut summaries = Vec::new();
    while let Some(bytes) = next_batch(&mut rest)? {
        summaries.push(if is_legacy(bytes) {
            let batch = LegacyBatch::new(bytes);
            BatchSummary {
                last_offset: batch.last_offset(),
                checksum: batch.crc(),
            }
        } else {
            let header = parse(bytes)?.header;
            BatchSummary {
                last_offset: header.last_offset(),
                checksum: header.crc,
            }
        });
    }
    Ok(summaries)
}
