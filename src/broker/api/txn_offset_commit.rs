//! TxnOffsetCommit (28), v0-6. Commits a group's offsets as part of a transaction. The producer can identify itself as
//! a group member (KIP-447). Since v5 the group's partition is added to the transaction here (KIP-890).
//! v6 uses topic ids, and has the errors of OffsetCommit (KIP-1319).

use kt_formats::wire::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use kt_formats::wire::messages::{TxnOffsetCommitRequest, TxnOffsetCommitResponse};

use super::commit_filter::{CommitFilter, RequestedOffset};
use super::shared::resolve_topic;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::group::offsets::{OffsetCommit, TOPIC_IDS_IN_TXN_COMMITS};
use crate::metadata::names;
use crate::replica::TxnProducer;
use crate::txn::state::ProducerIdAndEpoch;
use crate::txn::{Verification, begin_verification};
use kt_formats::TopicPartition;
use kt_formats::record::NO_SEQUENCE;
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: TxnOffsetCommitRequest) -> TxnOffsetCommitResponse {
    let allowed = cx
        .authorize(Operation::Write, Resource::TransactionalId(&req.transactional_id))
        .and_then(|()| cx.authorize(Operation::Read, Resource::Group(&req.group_id)));
    let filter = match allowed {
        Ok(()) => filter(cx, &req),
        Err(denied) => CommitFilter::reject(cx, req.topics.iter().map(|t| t.partitions.len()).sum(), denied.code),
    };
    let results = match filter.commit.partitions.is_empty() {
        true => Ok(Vec::new()),
        false => commit_offsets(cx, &req, &filter.commit).await,
    };
    response(req, filter.codes(results))
}

async fn commit_offsets(
    cx: &RequestContext,
    req: &TxnOffsetCommitRequest,
    commit: &OffsetCommit,
) -> Result<Vec<Result<(), ErrorCode>>, ErrorCode> {
    let groups = cx.node.groups();
    let producer = ProducerIdAndEpoch {
        id: req.producer_id.0,
        epoch: req.producer_epoch,
    };
    let partition = TopicPartition::new(names::GROUP_METADATA, groups.partition_for(&req.group_id));
    let batches = [(partition, NO_SEQUENCE)];
    let kind = Verification::of_txn_offset_commit(cx.api_version);
    let verified = begin_verification(&cx.node, &req.transactional_id, producer, &batches, kind).await;
    let guard = verified
        .into_values()
        .next()
        .unwrap_or(Ok(None))
        .map_err(client_error)?;
    let producer = TxnProducer {
        producer_id: producer.id,
        producer_epoch: producer.epoch,
        guard,
    };
    groups
        .commit_transactional_offsets(&req.group_id, producer, commit)
        .await
}

/// Converts partition errors to the coordinator errors that clients expect.
fn client_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::KAFKA_STORAGE_ERROR => ErrorCode::NOT_COORDINATOR,
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => ErrorCode::COORDINATOR_NOT_AVAILABLE,
        // The transaction coordinator did not answer. Older clients expect no network errors in responses.
        ErrorCode::NETWORK_EXCEPTION => ErrorCode::COORDINATOR_LOAD_IN_PROGRESS,
        error => error,
    }
}

fn filter(cx: &RequestContext, req: &TxnOffsetCommitRequest) -> CommitFilter {
    let mut filter = CommitFilter::of(
        cx,
        OffsetCommit {
            member_id: req.member_id.to_string(),
            instance_id: req.group_instance_id.as_ref().map(ToString::to_string),
            generation_id: req.generation_id,
            api_version: cx.api_version,
            ..OffsetCommit::default()
        },
    );
    for topic in &req.topics {
        let offsets = topic.partitions.iter().map(|partition| RequestedOffset {
            partition: partition.partition_index,
            offset: partition.committed_offset,
            leader_epoch: partition.committed_leader_epoch,
            metadata: partition.committed_metadata.as_deref(),
        });
        let by_id = cx.api_version >= TOPIC_IDS_IN_TXN_COMMITS;
        match resolve_topic(&filter.image, by_id, &topic.name, topic.topic_id) {
            Ok(name) => filter.topic(cx, &name, offsets),
            Err(unknown) => filter.reject_topic(topic.partitions.len(), unknown),
        }
    }
    filter
}

fn response(req: TxnOffsetCommitRequest, mut codes: impl Iterator<Item = i16>) -> TxnOffsetCommitResponse {
    let topics = req.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            TxnOffsetCommitResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(codes.next().unwrap_or_default())
        });
        let partitions = partitions.collect();
        TxnOffsetCommitResponseTopic::default()
            .with_name(topic.name)
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions)
    });
    let topics = topics.collect();
    TxnOffsetCommitResponse::default().with_topics(topics)
}
