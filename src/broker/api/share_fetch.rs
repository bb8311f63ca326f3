//! ShareFetch (78), v1-2. Acquires records for a share group member, and processes acknowledgements of earlier ones
//! (KIP-932). v2 can renew locks (KIP-1222) and strictly limit the number of records (KIP-1206).

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use kt_formats::wire::messages::share_acknowledge_request::{AcknowledgeTopic, AcknowledgementBatch};
use kt_formats::wire::messages::share_fetch_response::{
    AcquiredRecords, LeaderIdAndEpoch, PartitionData, ShareFetchableTopicResponse,
};
use kt_formats::wire::messages::{ShareFetchRequest, ShareFetchResponse};

use super::shared::text;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::config::key;
use crate::share::GroupSettings;
use crate::share::fetch::{ShareFetch, ShareFetched};
use crate::share::partition::{AckBatch, AckError};
use crate::share::session::{FINAL_EPOCH, FetchSession, INITIAL_EPOCH, IdPartition, SessionKey};
use kt_formats::features::SHARE_VERSION;
use kt_formats::wire::ErrorCode;

/// The `share_acquire_mode` that never acquires more records than `max_records`.
const RECORD_LIMIT: i8 = 1;

/// Acknowledged batches by partition.
pub type Acknowledgements = Vec<(IdPartition, Vec<AckBatch>)>;

pub async fn handle(cx: &RequestContext, req: ShareFetchRequest) -> ShareFetchResponse {
    let refused = |code: ErrorCode| {
        ShareFetchResponse::default()
            .with_error_code(code.code())
            .with_error_message(Some(text(code.message())))
    };
    fetch(cx, &req).await.unwrap_or_else(refused)
}

async fn fetch(cx: &RequestContext, req: &ShareFetchRequest) -> Result<ShareFetchResponse, ErrorCode> {
    let session = session_key(cx, req.group_id.as_ref().map(|g| g.as_str()), req.member_id.as_deref())?;
    let acknowledged = req.topics.iter().cloned().map(AcknowledgeTopic::from);
    let acknowledgements: Acknowledgements = acknowledgements(acknowledged)
        .filter(|(_, batches)| !batches.is_empty())
        .collect();
    let settings = GroupSettings::of(&cx.node, &session.group_id);
    let shares = cx.node.shares();
    let _ = shares.ensure_state_topic().await;
    let opened = shares.sessions().open(&FetchSession {
        key: session.clone(),
        epoch: req.share_session_epoch,
        added: added(req),
        forgotten: forgotten(req),
        has_acknowledgements: !acknowledgements.is_empty(),
        connection: cx.connection.id,
    })?;
    shares.release(&session, &opened.ended).await;
    let settings = settings.with_renewal(req.is_renew_ack);
    let acknowledged = acknowledge_all(cx, &session, &settings, acknowledgements).await;
    if req.share_session_epoch == FINAL_EPOCH {
        shares.close_session(&session).await;
        return Ok(response(&settings, Vec::new(), acknowledged, false));
    }
    // A client that renews locks has enough records already.
    let partitions = if req.is_renew_ack { &[][..] } else { &opened.wanted };
    let (allowed, denied) = split(cx, partitions);
    let limit = usize::try_from(cx.node.config().i64(key!("fetch.max.bytes"))).unwrap_or(0);
    let params = ShareFetch {
        session,
        settings,
        // As in Kafka, acknowledgements do not shorten the wait: the response is sent with records or on timeout.
        max_wait: Duration::from_millis(u64::try_from(req.max_wait_ms).unwrap_or(0)),
        min_bytes: usize::try_from(req.min_bytes).unwrap_or(0),
        max_bytes: usize::try_from(req.max_bytes).unwrap_or(0).min(limit),
        max_records: req.max_records,
        batch_size: req.batch_size,
        is_strict: req.share_acquire_mode == RECORD_LIMIT,
    };
    let fetched = shares.fetch(&params, &allowed).await;
    let mut results: Vec<(IdPartition, Result<ShareFetched, ErrorCode>)> = Vec::new();
    for (partition, fetched) in allowed.into_iter().zip(fetched) {
        let result = match fetched.error {
            ErrorCode::NONE => Ok(fetched),
            error => Err(error),
        };
        results.push((partition, result));
    }
    results.extend(denied.into_iter().map(|(partition, error)| (partition, Err(error))));
    let is_full = req.share_session_epoch == INITIAL_EPOCH;
    Ok(response(&settings, results, acknowledged, is_full))
}

/// Checks that the client may read with the group, and returns the key of its session.
pub fn session_key(cx: &RequestContext, group: Option<&str>, member: Option<&str>) -> Result<SessionKey, ErrorCode> {
    cx.check_feature(SHARE_VERSION)?;
    let (Some(group_id), Some(member_id)) = (group, member) else {
        return Err(ErrorCode::INVALID_REQUEST);
    };
    if group_id.is_empty() || member_id.is_empty() {
        return Err(ErrorCode::INVALID_REQUEST);
    }
    cx.authorize(Operation::Read, Resource::Group(group_id))
        .map_err(|denied| denied.code)?;
    Ok(SessionKey {
        group_id: group_id.to_owned(),
        member_id: member_id.to_owned(),
    })
}

fn added(req: &ShareFetchRequest) -> Vec<IdPartition> {
    let each = req.topics.iter();
    each.flat_map(|t| t.partitions.iter().map(|p| (t.topic_id, p.partition_index)))
        .collect()
}

fn forgotten(req: &ShareFetchRequest) -> Vec<IdPartition> {
    let each = req.forgotten_topics_data.iter();
    each.flat_map(|t| t.partitions.iter().map(|p| (t.topic_id, *p)))
        .collect()
}

/// Returns the acknowledged batches of every partition, including those without any.
pub fn acknowledgements(
    topics: impl IntoIterator<Item = AcknowledgeTopic>,
) -> impl Iterator<Item = (IdPartition, Vec<AckBatch>)> {
    let batch = |batch: AcknowledgementBatch| AckBatch {
        first: batch.first_offset,
        last: batch.last_offset,
        types: batch.acknowledge_types,
    };
    topics.into_iter().flat_map(move |topic| {
        topic.partitions.into_iter().map(move |partition| {
            let batches = partition.acknowledgement_batches.into_iter().map(batch).collect();
            ((topic.topic_id, partition.partition_index), batches)
        })
    })
}

/// Applies the acknowledgements of a request. Partitions fail individually.
pub async fn acknowledge_all(
    cx: &RequestContext,
    session: &SessionKey,
    settings: &GroupSettings,
    acknowledgements: Acknowledgements,
) -> Vec<(IdPartition, Result<(), AckError>)> {
    let (allowed, denied) = split(cx, &acknowledgements.iter().map(|(p, _)| *p).collect::<Vec<_>>());
    let mut calls = Vec::with_capacity(acknowledgements.len());
    for (partition, batches) in acknowledgements.iter().filter(|(p, _)| allowed.contains(p)) {
        calls.push(cx.node.shares().acknowledge(session, *partition, batches, settings));
    }
    let mut results: Vec<_> = allowed.into_iter().zip(join_all(calls).await).collect();
    let refused = |code: ErrorCode| AckError {
        code,
        message: code.message(),
    };
    results.extend(
        denied
            .into_iter()
            .map(|(partition, code)| (partition, Err(refused(code)))),
    );
    results
}

/// Returns the partitions that exist and may be read, and the others with their errors.
fn split(cx: &RequestContext, partitions: &[IdPartition]) -> (Vec<IdPartition>, Vec<(IdPartition, ErrorCode)>) {
    let image = cx.image();
    let (mut allowed, mut denied) = (Vec::new(), Vec::new());
    for (topic_id, partition) in partitions {
        let check = || -> Result<(), ErrorCode> {
            let topic = image.topic_by_id(*topic_id).ok_or(ErrorCode::UNKNOWN_TOPIC_ID)?;
            cx.authorize(Operation::Read, Resource::Topic(&topic.name))
                .map_err(|denied| denied.code)?;
            let found = image.partition(&topic.name, *partition);
            found.map(drop).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
        };
        match check() {
            Ok(()) => allowed.push((*topic_id, *partition)),
            Err(code) => denied.push(((*topic_id, *partition), code)),
        }
    }
    (allowed, denied)
}

/// Builds the response. After a session's first fetch, partitions with nothing new are left out.
fn response(
    settings: &GroupSettings,
    fetched: Vec<(IdPartition, Result<ShareFetched, ErrorCode>)>,
    acknowledged: Vec<(IdPartition, Result<(), AckError>)>,
    is_full: bool,
) -> ShareFetchResponse {
    let mut partitions: BTreeMap<IdPartition, PartitionData> = BTreeMap::new();
    for (partition, result) in fetched {
        match result {
            Ok(fetched) if is_full || !fetched.acquired.is_empty() => {
                partitions.insert(partition, with_records(partition.1, fetched));
            }
            Ok(_) => {}
            Err(code) => {
                let data = empty(partition.1)
                    .with_error_code(code.code())
                    .with_error_message(Some(text(code.message())));
                partitions.insert(partition, data);
            }
        }
    }
    for (partition, result) in acknowledged {
        let data = partitions.entry(partition).or_insert_with(|| empty(partition.1));
        if let Err(error) = result {
            data.acknowledge_error_code = error.code.code();
            data.acknowledge_error_message = Some(text(error.message));
        }
    }
    let mut topics: Vec<ShareFetchableTopicResponse> = Vec::new();
    for ((topic_id, _), data) in partitions {
        match topics.last_mut() {
            Some(topic) if topic.topic_id == topic_id => topic.partitions.push(data),
            _ => topics.push(
                ShareFetchableTopicResponse::default()
                    .with_topic_id(topic_id)
                    .with_partitions(vec![data]),
            ),
        }
    }
    ShareFetchResponse::default()
        .with_acquisition_lock_timeout_ms(settings.limits.lock_duration_ms)
        .with_responses(topics)
}

fn empty(partition: i32) -> PartitionData {
    PartitionData::default()
        .with_partition_index(partition)
        .with_current_leader(LeaderIdAndEpoch::default())
        .with_records(Some(bytes::Bytes::new()))
}

fn with_records(partition: i32, fetched: ShareFetched) -> PartitionData {
    let acquired = fetched.acquired.iter().map(|acquired| {
        AcquiredRecords::default()
            .with_first_offset(acquired.first)
            .with_last_offset(acquired.last)
            .with_delivery_count(acquired.delivery_count)
    });
    empty(partition)
        .with_acquired_records(acquired.collect())
        .with_records(Some(fetched.records))
}
