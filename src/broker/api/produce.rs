//! Produce (0), v3-13. Appends batches to the partitions this broker leads. v13 uses topic ids (KIP-516). With acks=0
//! there is no response, and an error closes the connection. Since v12 Produce adds partitions to the transaction; with
//! earlier versions it verifies that they were added (KIP-890).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kt_formats::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kt_formats::wire::messages::produce_response::{
    BatchIndexAndErrorMessage, PartitionProduceResponse, TopicProduceResponse,
};
use kt_formats::wire::messages::{ProduceRequest, ProduceResponse};

use tokio::time::Instant;

use super::shared::{resolve_topic, text};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::names;
use crate::quota::Kind;
use crate::replica::Partition;
use crate::replica::partition::AppendError;
use crate::txn::state::ProducerIdAndEpoch;
use crate::txn::{Verification, begin_verification};
use kt_formats::TopicPartition;
use kt_formats::log::{AppendInfo, AppendOptions, AppendOrigin, VerificationGuard};
use kt_formats::record::{Batch, BatchHeader};
use kt_formats::wire::ErrorCode;

/// A partition's index, and either the partition with the records to append or an error.
type Validated = (i32, Result<(Arc<Partition>, Bytes), Refusal>);

/// A partition's index, and either the partition with the records it got or an error.
type Appended = (i32, Result<(Arc<Partition>, AppendInfo), Refusal>);

/// The value of `acks` with which all in-sync replicas must have the records.
const ALL: i16 = -1;

/// Why a partition's batch was rejected.
struct Refusal {
    error: AppendError,
    /// Whether the response includes the error message.
    has_message: bool,
}

impl<E: Into<AppendError>> From<E> for Refusal {
    fn from(error: E) -> Self {
        let error = error.into();
        // As in Kafka, only errors of individual records have a message. For others the code is enough.
        let has_message = !error.batch_errors.is_empty();
        Self { error, has_message }
    }
}

pub async fn handle(cx: &RequestContext, req: ProduceRequest) -> ProduceResponse {
    let acks = req.acks;
    let mut topics: Vec<(TopicProduceData, Vec<Validated>)> = req
        .topic_data
        .into_iter()
        .map(|topic| validate_topic(cx, topic, acks))
        .collect();
    let transactional_id = req.transactional_id.as_ref().map(|id| id.as_str());
    let guards = begin_transaction(cx, transactional_id, &mut topics).await;
    let mut appended: Vec<(TopicProduceData, Vec<Appended>)> = topics
        .into_iter()
        .map(|(topic, partitions)| {
            let append_one = |(index, validated): Validated| (index, append(cx, validated, &guards, acks));
            (topic, partitions.into_iter().map(append_one).collect())
        })
        .collect();
    if acks == ALL {
        let timeout = Duration::from_millis(u64::try_from(req.timeout_ms).unwrap_or(0));
        wait_for_replicas(cx, timeout, &mut appended).await;
    }
    let responses: Vec<_> = appended
        .into_iter()
        .map(|(topic, partitions)| {
            let answer = |(index, result): Appended| respond(index, result.map(|(_, info)| info));
            TopicProduceResponse::default()
                .with_name(topic.name)
                .with_topic_id(topic.topic_id)
                .with_partition_responses(partitions.into_iter().map(answer).collect())
        })
        .collect();
    let bytes = cx.body_bytes as f64;
    let quotas = cx.node.quotas();
    cx.throttle(quotas.record(&cx.image(), Kind::Produce, cx.quota_client(), bytes, cx.node.now_ms()));
    if acks == 0 {
        cx.suppress_response();
        if responses
            .iter()
            .flat_map(|t| &t.partition_responses)
            .any(|p| p.error_code != 0)
        {
            cx.close_connection();
        }
    }
    ProduceResponse::default().with_responses(responses)
}

fn validate_topic(cx: &RequestContext, mut topic: TopicProduceData, acks: i16) -> (TopicProduceData, Vec<Validated>) {
    let name = resolve_topic(&cx.image(), cx.api_version >= 13, &topic.name, topic.topic_id);
    let data = std::mem::take(&mut topic.partition_data);
    let validate_one = |data: PartitionProduceData| {
        let index = data.index;
        let result = match &name {
            Ok(name) => validate(cx, name, data, acks),
            Err(error) => Err(Refusal::from(*error)),
        };
        (index, result)
    };
    (topic, data.into_iter().map(validate_one).collect())
}

fn validate(
    cx: &RequestContext,
    topic: &str,
    data: PartitionProduceData,
    acks: i16,
) -> Result<(Arc<Partition>, Bytes), Refusal> {
    cx.authorize(Operation::Write, Resource::Topic(topic))
        .map_err(|e| AppendError::from(e.code))?;
    if !(-1..=1).contains(&acks) {
        return Err(ErrorCode::INVALID_REQUIRED_ACKS.into());
    }
    if names::is_internal(topic) && cx.client_id() != "__admin_client" {
        let message = format!("Cannot append to internal topic {topic}");
        return Err(Refusal::from(AppendError {
            code: ErrorCode::INVALID_TOPIC_EXCEPTION,
            message,
            batch_errors: Vec::new(),
        }));
    }
    let partition = cx.leader(topic, data.index)?;
    let records = data
        .records
        .filter(|r| !r.is_empty())
        .ok_or(ErrorCode::INVALID_RECORD)?;
    Ok((partition, records))
}

/// Returns the guards for batches that start a transaction in their partition. Batches that fail verification become
/// errors in `topics`.
async fn begin_transaction(
    cx: &RequestContext,
    transactional_id: Option<&str>,
    topics: &mut [(TopicProduceData, Vec<Validated>)],
) -> HashMap<TopicPartition, VerificationGuard> {
    let mut guards = HashMap::new();
    let mut batches = Vec::new();
    let mut producers: Vec<ProducerIdAndEpoch> = Vec::new();
    for (partition, records) in valid_batches(topics) {
        let Some(header) = transactional_header(records) else {
            continue;
        };
        let producer = ProducerIdAndEpoch {
            id: header.producer_id,
            epoch: header.producer_epoch,
        };
        if !producers.contains(&producer) {
            producers.push(producer);
        }
        batches.push((partition.tp.clone(), header.base_sequence));
    }
    let Some(producer) = producers.first().copied() else {
        return guards;
    };
    let allowed = transactional_id.filter(|id| cx.may(Operation::Write, Resource::TransactionalId(id)));
    let refusal = match allowed {
        None => Some(ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED),
        Some(_) if producers.len() > 1 => Some(ErrorCode::INVALID_PRODUCER_ID_MAPPING),
        Some(_) => None,
    };
    if let Some(code) = refusal {
        let all = topics.iter_mut().flat_map(|(_, partitions)| partitions);
        all.for_each(|(_, validated)| *validated = Err(code.into()));
        return guards;
    }
    let kind = Verification::of_produce(cx.api_version);
    let mut verified = begin_verification(&cx.node, allowed.unwrap_or_default(), producer, &batches, kind).await;
    for (_, validated) in topics.iter_mut().flat_map(|(_, partitions)| partitions) {
        let Ok((partition, _)) = validated else { continue };
        match verified.remove(&partition.tp) {
            Some(Ok(Some(guard))) => {
                guards.insert(partition.tp.clone(), guard);
            }
            Some(Err(code)) => *validated = Err(verification_error(code, kind)),
            Some(Ok(None)) | None => {}
        }
    }
    guards
}

fn valid_batches(topics: &[(TopicProduceData, Vec<Validated>)]) -> impl Iterator<Item = &(Arc<Partition>, Bytes)> {
    let partitions = topics.iter().flat_map(|(_, partitions)| partitions);
    partitions.filter_map(|(_, validated)| validated.as_ref().ok())
}

/// Returns the header of a transactional batch. Malformed batches are rejected later.
fn transactional_header(records: &Bytes) -> Option<BatchHeader> {
    let header = Batch::parse(records).ok()??.header;
    (header.has_producer_id() && header.is_transactional()).then_some(header)
}

/// Converts a verification error. Producers before KIP-890 do not expect coordinator errors from Produce and get a
/// retriable one instead.
fn verification_error(code: ErrorCode, kind: Verification) -> Refusal {
    let (code, message) = match code {
        ErrorCode::INVALID_TXN_STATE => (code, "Partition was not added to the transaction".to_owned()),
        ErrorCode::NETWORK_EXCEPTION
        | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
        | ErrorCode::COORDINATOR_NOT_AVAILABLE
        | ErrorCode::NOT_COORDINATOR => retriable_error(code),
        ErrorCode::CONCURRENT_TRANSACTIONS if !kind.supports_epoch_bump() => retriable_error(code),
        code => return code.into(),
    };
    let error = AppendError {
        code,
        message,
        batch_errors: Vec::new(),
    };
    Refusal {
        error,
        has_message: true,
    }
}

fn retriable_error(why: ErrorCode) -> (ErrorCode, String) {
    let message = format!(
        "Unable to verify the partition has been added to the transaction. Underlying error: {}",
        why.name()
    );
    (ErrorCode::NOT_ENOUGH_REPLICAS, message)
}

/// Waits until all in-sync replicas have the records, and `min.insync.replicas` are in sync.
async fn wait_for_replicas(cx: &RequestContext, timeout: Duration, appended: &mut [(TopicProduceData, Vec<Appended>)]) {
    let deadline = Instant::now() + timeout;
    let mut shutdown = cx.node.shutdown_signal();
    for (_, result) in appended.iter_mut().flat_map(|(_, partitions)| partitions) {
        let Ok((partition, info)) = result else { continue };
        if !partition.is_replicated() {
            continue;
        }
        let committed = tokio::select! {
            committed = tokio::time::timeout_at(deadline, partition.committed(info.last_offset)) => {
                committed.unwrap_or(Err(ErrorCode::REQUEST_TIMED_OUT))
            }
            () = shutdown.begun() => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER),
        };
        let check_replicas = || {
            partition
                .check_isr()
                .map_err(|_| ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND)
        };
        if let Err(code) = committed.and_then(|()| check_replicas()) {
            *result = Err(code.into());
        }
    }
}

fn append(
    cx: &RequestContext,
    validated: Result<(Arc<Partition>, Bytes), Refusal>,
    guards: &HashMap<TopicPartition, VerificationGuard>,
    acks: i16,
) -> Result<(Arc<Partition>, AppendInfo), Refusal> {
    let (partition, records) = validated?;
    if acks == ALL {
        partition.check_isr()?;
    }
    let options = AppendOptions {
        guard: guards.get(&partition.tp).copied(),
        ..AppendOrigin::Client.into()
    };
    let info = partition.append(records, options, cx.node.now_ms())?;
    Ok((partition, info))
}

fn respond(index: i32, result: Result<AppendInfo, Refusal>) -> PartitionProduceResponse {
    let answer = PartitionProduceResponse::default().with_index(index);
    match result {
        Ok(info) => answer
            .with_base_offset(info.first_offset)
            .with_log_append_time_ms(info.log_append_time_ms)
            .with_log_start_offset(info.log_start_offset),
        Err(Refusal { error: e, has_message }) => {
            let errors = e.batch_errors.iter().map(|(at, why)| {
                BatchIndexAndErrorMessage::default()
                    .with_batch_index(*at)
                    .with_batch_index_error_message(Some(text(why)))
            });
            let message = has_message.then(|| text(&e.message));
            answer
                .with_error_code(e.code.code())
                .with_base_offset(-1)
                .with_log_append_time_ms(-1)
                .with_log_start_offset(-1)
                .with_record_errors(errors.collect())
                .with_error_message(message)
        }
    }
}
