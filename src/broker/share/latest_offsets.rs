//! Asks the leaders of partitions where they end (Kafka: `NetworkPartitionMetadataClient`).

use std::collections::HashMap;

use futures_util::future::join_all;
use kt_formats::TopicPartition;
use kt_formats::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kt_formats::wire::messages::{BrokerId, ListOffsetsRequest, TopicName};
use kt_formats::wire::protocol::StrBytes;

use crate::link::leaders::by_topic;
use crate::node::Node;
use kt_formats::wire::ErrorCode;

/// The timestamp that stands for the end.
const LATEST: i64 = -1;

/// Returns the high watermarks of partitions. Those whose leader does not answer are left out.
pub async fn latest_offsets(node: &Node, partitions: Vec<TopicPartition>) -> HashMap<TopicPartition, i64> {
    let mut found = HashMap::with_capacity(partitions.len());
    let mut calls = Vec::new();
    for (leader, partitions) in node.by_leader(partitions) {
        match leader {
            Some(id) if id == node.id() => {
                let end = |tp: TopicPartition| {
                    let offset = node.replicas().leader(&tp).ok()?.log().ok()?.high_watermark();
                    Some((tp, offset))
                };
                found.extend(partitions.into_iter().filter_map(end));
            }
            Some(id) => calls.push(ask_leader(node, id, partitions)),
            None => {}
        }
    }
    found.extend(join_all(calls).await.into_iter().flatten().flatten());
    found
}

async fn ask_leader(
    node: &Node,
    leader: i32,
    partitions: Vec<TopicPartition>,
) -> Result<Vec<(TopicPartition, i64)>, ErrorCode> {
    let partition = |index| {
        ListOffsetsPartition::default()
            .with_partition_index(index)
            .with_timestamp(LATEST)
    };
    let topic = |(name, indexes): (&str, Vec<i32>)| {
        ListOffsetsTopic::default()
            .with_name(TopicName(StrBytes::from_string(name.to_owned())))
            .with_partitions(indexes.into_iter().map(partition).collect())
    };
    let request = ListOffsetsRequest::default()
        // As a consumer, which sees only what is replicated.
        .with_replica_id(BrokerId(-1))
        .with_topics(by_topic(&partitions).into_iter().map(topic).collect());
    let response = node.call_broker(leader, &request).await?;
    let found = response.topics.iter().flat_map(|topic| {
        let found = topic.partitions.iter().filter(|p| p.error_code == 0);
        found.map(|p| (TopicPartition::new(topic.name.as_str(), p.partition_index), p.offset))
    });
    Ok(found.collect())
}
