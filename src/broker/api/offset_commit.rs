//! OffsetCommit (8), v2-10. Commits a group's offsets. Partitions that do not exist fail individually. v10 uses topic
//! ids (KIP-848).

use kt_formats::wire::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use kt_formats::wire::messages::{OffsetCommitRequest, OffsetCommitResponse};

use super::commit_filter::{CommitFilter, RequestedOffset};
use super::shared::{TOPIC_IDS_IN_OFFSETS, resolve_topic};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::group::offsets::OffsetCommit;

/// Earlier versions can set how long to keep the offsets; -1 leaves that to the broker.
const NO_RETENTION_TIME: i16 = 5;

pub async fn handle(cx: &RequestContext, req: OffsetCommitRequest) -> OffsetCommitResponse {
    let filter = match cx.authorize(Operation::Read, Resource::Group(&req.group_id)) {
        Ok(()) => filter(cx, &req),
        Err(denied) => CommitFilter::reject(cx, req.topics.iter().map(|t| t.partitions.len()).sum(), denied.code),
    };
    let results = match filter.commit.partitions.is_empty() {
        true => Ok(Vec::new()),
        false => cx.node.groups().commit_offsets(&req.group_id, &filter.commit).await,
    };
    response(req, filter.codes(results))
}

fn filter(cx: &RequestContext, req: &OffsetCommitRequest) -> CommitFilter {
    let mut filter = CommitFilter::of(
        cx,
        OffsetCommit {
            member_id: req.member_id.to_string(),
            instance_id: req.group_instance_id.as_ref().map(ToString::to_string),
            generation_id: req.generation_id_or_member_epoch,
            api_version: cx.api_version,
            retention_ms: Some(req.retention_time_ms).filter(|ms| cx.api_version < NO_RETENTION_TIME && *ms != -1),
            partitions: Vec::new(),
        },
    );
    for topic in &req.topics {
        let offsets = topic.partitions.iter().map(|partition| RequestedOffset {
            partition: partition.partition_index,
            offset: partition.committed_offset,
            leader_epoch: partition.committed_leader_epoch,
            metadata: partition.committed_metadata.as_deref(),
        });
        let by_id = cx.api_version >= TOPIC_IDS_IN_OFFSETS;
        match resolve_topic(&filter.image, by_id, &topic.name, topic.topic_id) {
            Ok(name) => filter.topic(cx, &name, offsets),
            Err(unknown) => filter.reject_topic(topic.partitions.len(), unknown),
        }
    }
    filter
}

fn response(req: OffsetCommitRequest, mut codes: impl Iterator<Item = i16>) -> OffsetCommitResponse {
    let topics = req.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            OffsetCommitResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(codes.next().unwrap_or_default())
        });
        let partitions = partitions.collect();
        OffsetCommitResponseTopic::default()
            .with_name(topic.name)
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions)
    });
    OffsetCommitResponse::default().with_topics(topics.collect())
}
