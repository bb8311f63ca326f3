//! OffsetDelete (47), v0. Deletes committed offsets, except for topics that the group's members subscribe to (KIP-496).

use kt_formats::wire::messages::offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
use kt_formats::wire::messages::{OffsetDeleteRequest, OffsetDeleteResponse};

use crate::api::request::{Operation, RequestContext, Resource};
use kt_formats::wire::error::ErrorCode;

pub async fn handle(cx: &RequestContext, req: OffsetDeleteRequest) -> OffsetDeleteResponse {
    let error = |code: ErrorCode| OffsetDeleteResponse::default().with_error_code(code.code());
    if let Err(denied) = cx.authorize(Operation::Delete, Resource::Group(&req.group_id)) {
        return error(denied.code);
    }
    let (mut codes, partitions) = validate(cx, &req);
    // Needed even if no partitions are left: an error of the group takes precedence over unknown topics.
    let mut results = match cx.node.groups().delete_offsets(&req.group_id, &partitions).await {
        Ok(results) => results.into_iter(),
        Err(code) => return error(code),
    };
    for code in codes.iter_mut().filter(|code| code.is_none()) {
        *code = results.next().and_then(Result::err);
    }
    let mut codes = codes.into_iter().map(|code| code.unwrap_or(ErrorCode::NONE).code());
    let topics = req.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            OffsetDeleteResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(codes.next().unwrap_or_default())
        });
        let partitions = partitions.collect();
        OffsetDeleteResponseTopic::default()
            .with_name(topic.name)
            .with_partitions(partitions)
    });
    OffsetDeleteResponse::default().with_topics(topics.collect())
}

/// Returns an error or `None` for each partition in request order, and the partitions without an error.
fn validate(cx: &RequestContext, req: &OffsetDeleteRequest) -> (Vec<Option<ErrorCode>>, Vec<(String, i32)>) {
    let image = cx.image();
    let (mut codes, mut partitions) = (Vec::new(), Vec::new());
    for topic in &req.topics {
        let denied = cx.authorize(Operation::Read, Resource::Topic(&topic.name)).err();
        for partition in &topic.partitions {
            codes.push(match &denied {
                Some(denied) => Some(denied.code),
                None if image.partition(&topic.name, partition.partition_index).is_none() => {
                    Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
                }
                None => {
                    partitions.push((topic.name.to_string(), partition.partition_index));
                    None
                }
            });
        }
    }
    (codes, partitions)
}
