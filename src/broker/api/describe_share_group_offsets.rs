//! DescribeShareGroupOffsets (90), v0-1. Returns the start offsets of share groups and, since v1, their lag (KIP-1226).

use std::collections::BTreeSet;
use std::sync::Arc;

use kt_formats::wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup as Group;
use kt_formats::wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as DescribedGroup,
    DescribeShareGroupOffsetsResponsePartition as DescribedPartition,
    DescribeShareGroupOffsetsResponseTopic as DescribedTopic,
};
use kt_formats::wire::messages::{DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse};
use uuid::Uuid;

use super::shared::{text, topic_name};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::group::share::NamedAssignment;
use crate::metadata::RequestError;
use crate::share::coordinator::ShareState;
use crate::share::latest_offsets;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: DescribeShareGroupOffsetsRequest) -> DescribeShareGroupOffsetsResponse {
    let mut groups = Vec::with_capacity(req.groups.len());
    for group in &req.groups {
        let (topics, error) = match describe(cx, group).await {
            Ok(topics) => (topics, None),
            Err(error) => (Vec::new(), Some(error)),
        };
        groups.push(DescribedGroup {
            group_id: group.group_id.clone(),
            topics,
            error_code: error.as_ref().map_or(0, |e| e.code.code()),
            error_message: error.map(|e| text(&e.text())),
        });
    }
    DescribeShareGroupOffsetsResponse {
        groups,
        ..DescribeShareGroupOffsetsResponse::default()
    }
}

async fn describe(cx: &RequestContext, group: &Group) -> Result<Vec<DescribedTopic>, RequestError> {
    let group_id = group.group_id.as_str();
    cx.authorize(Operation::Describe, Resource::Group(group_id))?;
    let may_see = |topic: &str| cx.authorize(Operation::Describe, Resource::Topic(topic)).is_ok();
    let mut topics: Vec<DescribedTopic> = match &group.topics {
        Some(topics) => {
            let image = cx.image();
            let requested = topics.iter().map(|topic| {
                let name = topic.topic_name.as_str();
                let partitions: BTreeSet<i32> = topic.partitions.iter().copied().collect();
                let visible = may_see(name);
                let id = image
                    .topic(name)
                    .filter(|_| visible)
                    .map_or(Uuid::nil(), |topic| topic.id);
                let row = if visible { without_offset } else { unauthorized };
                described_topic(name, id, partitions.into_iter().map(row).collect())
            });
            requested.collect()
        }
        None => {
            // As in Kafka, groups that do not exist or are of another type have no offsets, which is not an error.
            let known = cx.node.groups().describe_group(group_id, |group| match group {
                Some(crate::group::shard::Group::Share(group)) => group.initialized_partitions().clone(),
                _ => NamedAssignment::new(),
            })?;
            let seen = known.into_iter().filter(|(_, (name, _))| may_see(name));
            let topic = |(id, (name, partitions)): (Uuid, (String, BTreeSet<i32>))| {
                described_topic(&name, id, partitions.into_iter().map(without_offset).collect())
            };
            seen.map(topic).collect()
        }
    };
    add_offsets(cx, group_id, &mut topics).await;
    Ok(topics)
}

fn described_topic(name: &str, topic_id: Uuid, partitions: Vec<DescribedPartition>) -> DescribedTopic {
    DescribedTopic {
        topic_name: topic_name(name),
        topic_id,
        partitions,
    }
}

fn unauthorized(partition_index: i32) -> DescribedPartition {
    let code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    DescribedPartition {
        error_code: code.code(),
        error_message: Some(text(code.message())),
        ..without_offset(partition_index)
    }
}

/// A partition that the group has not read from, or that does not exist.
fn without_offset(partition_index: i32) -> DescribedPartition {
    DescribedPartition {
        partition_index,
        start_offset: -1,
        ..DescribedPartition::default()
    }
}

/// Adds the group's offsets and its lag. As in Kafka, a partition whose state cannot be read has no offset, which is
/// not an error.
async fn add_offsets(cx: &RequestContext, group_id: &str, topics: &mut [DescribedTopic]) {
    let existing = topics.iter().filter(|topic| !topic.topic_id.is_nil());
    let wanted = existing.flat_map(|topic| topic.partitions.iter().map(|p| (topic.topic_id, p.partition_index)));
    let wanted = wanted.collect();
    let states = cx.node.shares().persister().summaries(group_id, wanted).await;
    let is_started = |state: &ShareState| state.start_offset >= 0 && state.delivery_complete_count >= 0;
    let mut started = Vec::new();
    for topic in topics.iter_mut() {
        let name: Arc<str> = topic.topic_name.as_str().into();
        for partition in &mut topic.partitions {
            let Some(Ok(state)) = states.get(&(topic.topic_id, partition.partition_index)) else {
                continue;
            };
            partition.start_offset = state.start_offset;
            partition.leader_epoch = state.leader_epoch;
            if is_started(state) {
                let tp = TopicPartition::new(name.clone(), partition.partition_index);
                let done = state.start_offset + i64::from(state.delivery_complete_count);
                started.push((tp, done, partition));
            }
        }
    }
    let wanted = started.iter().map(|(tp, ..)| tp.clone()).collect();
    let ends = latest_offsets(&cx.node, wanted).await;
    for (tp, done, partition) in started {
        if let Some(end) = ends.get(&tp) {
            partition.lag = (end - done).max(0);
        }
    }
}
