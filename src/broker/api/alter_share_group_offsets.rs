//! AlterShareGroupOffsets (91), v0. Sets the start offsets of a share group without members and discards its in-flight
//! records. Creates the group if it does not exist, as Kafka 4.3 does.

use std::collections::BTreeSet;

use kt_formats::wire::messages::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponsePartition as WirePartition, AlterShareGroupOffsetsResponseTopic as WireTopic,
};
use kt_formats::wire::messages::{AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse};
use uuid::Uuid;

use super::shared::text;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::group::share::NamedAssignment;
use crate::metadata::RequestError;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: AlterShareGroupOffsetsRequest) -> AlterShareGroupOffsetsResponse {
    match alter(cx, &req).await {
        Ok(topics) => AlterShareGroupOffsetsResponse::default().with_responses(topics),
        Err(error) => AlterShareGroupOffsetsResponse::default()
            .with_error_code(error.code.code())
            .with_error_message(Some(text(&error.text()))),
    }
}

async fn alter(cx: &RequestContext, req: &AlterShareGroupOffsetsRequest) -> Result<Vec<WireTopic>, RequestError> {
    let group_id = req.group_id.as_str();
    cx.authorize(Operation::Read, Resource::Group(group_id))?;
    if group_id.is_empty() {
        return Err(ErrorCode::INVALID_GROUP_ID.into());
    }
    let image = cx.image();
    let mut altered = NamedAssignment::new();
    let mut topics = Vec::with_capacity(req.topics.len());
    for topic in &req.topics {
        let name = topic.topic_name.as_str();
        let denied = cx.authorize(Operation::Read, Resource::Topic(name)).err();
        let found = image.topic(name).filter(|_| denied.is_none());
        let check = |partition: i32| match &denied {
            Some(denied) => Err(denied.code),
            None if image.partition(name, partition).is_none() => Err(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
            None => Ok(()),
        };
        let topic_id = found.map_or(Uuid::nil(), |topic| topic.id);
        let mut requested = Vec::with_capacity(topic.partitions.len());
        for partition in &topic.partitions {
            let checked = check(partition.partition_index);
            if checked.is_ok() {
                let entry = altered
                    .entry(topic_id)
                    .or_insert_with(|| (name.to_owned(), BTreeSet::new()));
                entry.1.insert(partition.partition_index);
            }
            requested.push((partition.partition_index, partition.start_offset, checked));
        }
        topics.push((topic.topic_name.clone(), topic_id, requested));
    }
    let epoch = cx.node.groups().alter_share_group_offsets(group_id, &altered).await?;
    let _ = cx.node.shares().ensure_state_topic().await;
    let valid = topics.iter().flat_map(|(_, topic_id, requested)| {
        let valid = requested.iter().filter(|(.., checked)| checked.is_ok());
        valid.map(|(partition, start_offset, _)| ((*topic_id, *partition), *start_offset))
    });
    let valid = valid.collect();
    let reset = cx.node.shares().reset_states(group_id, epoch, valid).await;
    let answered = topics.into_iter().map(|(name, topic_id, requested)| {
        let partitions = requested.into_iter().map(|(partition, _, checked)| {
            let unknown = Err(ErrorCode::UNKNOWN_SERVER_ERROR);
            let done = checked.and_then(|()| reset.get(&(topic_id, partition)).copied().unwrap_or(unknown));
            let answer = WirePartition::default().with_partition_index(partition);
            match done {
                Ok(()) => answer,
                Err(code) => answer
                    .with_error_code(code.code())
                    .with_error_message(Some(text(code.message()))),
            }
        });
        WireTopic::default()
            .with_topic_name(name)
            .with_topic_id(topic_id)
            .with_partitions(partitions.collect())
    });
    Ok(answered.collect())
}
