//! DeleteRecords (21), v0-2. Advances the log start offset; -1 stands for the high watermark (KIP-107).

use std::sync::Arc;
use std::time::Duration;

use kt_formats::wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use kt_formats::wire::messages::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use kt_formats::wire::messages::{DeleteRecordsRequest, DeleteRecordsResponse};
use tokio::time::Instant;

use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::{RequestError, names};
use crate::replica::Partition;
use kt_formats::wire::ErrorCode;

/// The offset with which a request deletes all committed records.
const HIGH_WATERMARK: i64 = -1;

pub async fn handle(cx: &RequestContext, req: DeleteRecordsRequest) -> DeleteRecordsResponse {
    let delete_all = |topic: &DeleteRecordsTopic| {
        let partitions = topic.partitions.iter();
        partitions.map(|p| delete(cx, &topic.name, p)).collect()
    };
    let deleted: Vec<Vec<_>> = req.topics.iter().map(delete_all).collect();
    if deleted.iter().flatten().any(Result::is_ok) {
        let node = cx.node.clone();
        let _ = tokio::task::spawn_blocking(move || node.checkpoint_log_starts()).await;
    }
    let deadline = Instant::now() + Duration::from_millis(u64::try_from(req.timeout_ms).unwrap_or(0));
    let mut topics = Vec::with_capacity(req.topics.len());
    for (topic, deleted) in req.topics.iter().zip(deleted) {
        let mut partitions = Vec::with_capacity(deleted.len());
        for (p, deleted) in topic.partitions.iter().zip(deleted) {
            let (low_watermark, code) = match wait_for_replicas(cx, deadline, deleted).await {
                Ok(low_watermark) => (low_watermark, ErrorCode::NONE),
                Err(e) => (-1, e.code),
            };
            partitions.push(
                DeleteRecordsPartitionResult::default()
                    .with_partition_index(p.partition_index)
                    .with_low_watermark(low_watermark)
                    .with_error_code(code.code()),
            );
        }
        topics.push(
            DeleteRecordsTopicResult::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions),
        );
    }
    DeleteRecordsResponse::default().with_topics(topics)
}

/// Waits until no other replica can bring the deleted records back. Returns the lowest start of their logs.
async fn wait_for_replicas(
    cx: &RequestContext,
    deadline: Instant,
    deleted: Result<(Arc<Partition>, i64), RequestError>,
) -> Result<i64, RequestError> {
    let (partition, offset) = deleted?;
    let mut shutdown = cx.node.shutdown_signal();
    let low_watermark = tokio::select! {
        low_watermark = tokio::time::timeout_at(deadline, partition.deleted(offset)) => {
            low_watermark.unwrap_or(Err(ErrorCode::REQUEST_TIMED_OUT))
        }
        () = shutdown.begun() => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER),
    };
    Ok(low_watermark?)
}

/// Deletes records from this replica. Returns the offset before which the others must delete them.
fn delete(cx: &RequestContext, topic: &str, p: &DeleteRecordsPartition) -> Result<(Arc<Partition>, i64), RequestError> {
    cx.authorize(Operation::Delete, Resource::Topic(topic))?;
    let partition = cx.leader(topic, p.partition_index)?;
    if names::is_internal(topic) {
        return Err(ErrorCode::INVALID_TOPIC_EXCEPTION.into());
    }
    let offset = {
        let mut log = partition.log()?;
        let config = log.config();
        if config.compact && !config.delete {
            return Err(ErrorCode::POLICY_VIOLATION.into());
        }
        let offset = if p.offset == HIGH_WATERMARK {
            log.high_watermark()
        } else {
            p.offset
        };
        if offset < 0 {
            return Err(ErrorCode::OFFSET_OUT_OF_RANGE.into());
        }
        log.advance_log_start(offset)?;
        offset
    };
    partition.wake();
    Ok((partition, offset))
}
