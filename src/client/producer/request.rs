//! Builds and sends the Produce and InitProducerId requests, and parses their responses.
//!
//! The producer calls [`produce_in_order`] for each of its Produce requests. The methods on [`Admin`] are for callers
//! that manage their sequence numbers themselves.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kt_formats::wire::messages::produce_response::PartitionProduceResponse;
use kt_formats::wire::messages::{InitProducerIdResponse, ProduceRequest, ProduceResponse, TopicName, TransactionalId};
use kt_formats::wire::protocol::StrBytes;
use parking_lot::Mutex;
use tokio::sync::oneshot;
use uuid::Uuid;

use super::link::SendOrder;
use super::{InvalidRecord, Written};
use crate::ApiError;
use crate::admin::Admin;
use crate::net::router::{Target, Verdict, producer_id_request};

/// The first Produce version that identifies topics by id instead of name.
const FIRST_VERSION_WITH_TOPIC_IDS: i16 = 13;
/// Later Produce versions tell the broker that the client uses the transaction protocol of KIP-890, which kt does not.
/// See [`crate::admin::Transactor`].
const LAST_VERSION_BEFORE_KIP_890: i16 = 11;

/// A batch for a partition, with the id of its topic.
pub type Delivery = (TopicPartition, Uuid, Bytes);

/// Which replicas must have a batch before the leader responds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Acks {
    InSyncReplicas = -1,
    Leader = 1,
    /// The leader does not respond. A batch counts as written once the socket has taken it.
    None = 0,
}

/// The fields of a request that apply to all its batches.
#[derive(Clone, Copy, Debug)]
pub(super) struct Header<'a> {
    pub transactional_id: Option<&'a str>,
    pub acks: Acks,
}

/// Why a batch has not been acknowledged.
#[derive(Clone, Debug)]
pub(super) struct Rejection {
    pub cause: ApiError,
    /// False if the request never left the client.
    pub was_sent: bool,
    pub record_errors: Vec<InvalidRecord>,
}

impl From<ApiError> for Rejection {
    fn from(cause: ApiError) -> Self {
        Self {
            cause,
            was_sent: true,
            record_errors: Vec::new(),
        }
    }
}

/// The content of a Produce response.
pub(super) struct Results {
    /// One result for each batch, in the order of the request.
    pub batches: Vec<Result<Written, Rejection>>,
    pub throttle_time_ms: i32,
}

impl Admin {
    /// Gets the id and the epoch of a new idempotent producer.
    ///
    /// # Errors
    /// The cluster refuses the request, or does not respond.
    pub async fn new_producer(&self) -> Result<(i64, i16), ApiError> {
        // The client may have requested an id along with its first metadata, to save a round trip.
        let prefetched = self.router.take_prefetched_producer_id();
        let response = match prefetched.filter(|response| response.error_code == ErrorCode::NONE.code()) {
            Some(response) => response,
            None => {
                let verdict_of = |response: &InitProducerIdResponse| Verdict::of_code(response.error_code);
                self.request("initProducerId", Target::Any, |_| producer_id_request(), verdict_of)
                    .await?
            }
        };

        ApiError::check(response.error_code, None)?;
        Ok((response.producer_id.0, response.producer_epoch))
    }

    /// Sends one batch to each of several partitions of a leader, with `acks=all`. Returns the base offset of each
    /// batch. After an error, the batch may still have been written.
    pub async fn produce(&self, leader: i32, batches: &[Delivery]) -> Vec<Result<i64, ApiError>> {
        self.produce_as(None, leader, batches).await
    }

    /// Like [`Admin::produce`]. With a transactional id, the partitions must have been added to its transaction.
    pub async fn produce_as(
        &self,
        transactional_id: Option<&str>,
        leader: i32,
        batches: &[Delivery],
    ) -> Vec<Result<i64, ApiError>> {
        let offset = |result: Result<Written, Rejection>| Ok(result.map_err(|rejection| rejection.cause)?.offset);
        let header = Header {
            transactional_id,
            acks: Acks::InSyncReplicas,
        };

        let on_send = || {};
        match produce(self, header, leader, batches, &on_send).await {
            Ok(results) => results.batches.into_iter().map(offset).collect(),
            Err(e) => vec![Err(e); batches.len()],
        }
    }
}

/// Builds a request with the batches, grouped by topic. The caller adds the fields of the [`Header`].
fn request_with_batches(version: i16, batches: &[Delivery]) -> ProduceRequest {
    let mut topics = BTreeMap::<&str, TopicProduceData>::new();
    for (partition, id, batch) in batches {
        let data = PartitionProduceData::default()
            .with_index(partition.partition)
            .with_records(Some(batch.clone()));

        let topic = topics
            .entry(&partition.topic)
            .or_insert_with(|| empty_topic_data(version, &partition.topic, *id));
        topic.partition_data.push(data);
    }

    ProduceRequest::default().with_topic_data(topics.into_values().collect())
}

fn empty_topic_data(version: i16, name: &str, id: Uuid) -> TopicProduceData {
    if version >= FIRST_VERSION_WITH_TOPIC_IDS {
        TopicProduceData::default().with_topic_id(id)
    } else {
        TopicProduceData::default().with_name(TopicName(StrBytes::from_string(name.to_owned())))
    }
}

fn parse_result(response: &PartitionProduceResponse) -> Result<Written, Rejection> {
    if let Err(cause) = ApiError::check(response.error_code, response.error_message.as_deref()) {
        let record_errors = response.record_errors.iter().filter_map(|error| {
            Some(InvalidRecord {
                index: usize::try_from(error.batch_index).ok()?,
                message: error.batch_index_error_message.as_ref().map(ToString::to_string),
            })
        });
        return Err(Rejection {
            record_errors: record_errors.collect(),
            ..cause.into()
        });
    }

    Ok(Written {
        offset: response.base_offset,
        log_append_time_ms: Some(response.log_append_time_ms).filter(|ms| *ms >= 0),
    })
}

/// Sends a request after the previous request of its connection. If the previous request could not be sent, this
/// request fails with the same error.
pub(super) async fn produce_in_order(
    admin: &Admin,
    header: Header<'_>,
    leader: i32,
    batches: &[Delivery],
    send_order: SendOrder,
) -> Result<Results, Rejection> {
    let next_request = SignalOnce(Mutex::new(Some(send_order.sent)));

    // If the previous request was dropped without a signal, this request goes ahead.
    let previous = match send_order.previous {
        Some(previous) => previous.await.unwrap_or(Ok(())),
        None => Ok(()),
    };

    let on_send = || next_request.signal(Ok(()));
    let results = match previous {
        Ok(()) => produce(admin, header, leader, batches, &on_send).await,
        Err(e) => Err(e),
    };

    results.map_err(|cause| {
        // Only `on_send` can have signalled so far.
        let was_sent = next_request.has_signalled();

        // A request that never left the client passes its error on to the next request. Otherwise this does nothing.
        next_request.signal(Err(cause.clone()));

        Rejection {
            was_sent,
            ..cause.into()
        }
    })
}

/// Tells the next request of a connection whether this request was sent. Only the first signal counts.
struct SignalOnce(Mutex<Option<oneshot::Sender<Result<(), ApiError>>>>);

impl SignalOnce {
    fn signal(&self, result: Result<(), ApiError>) {
        let sender = self.0.lock().take();
        if let Some(sender) = sender {
            // This fails if no request is waiting, which is fine.
            let _ = sender.send(result);
        }
    }

    fn has_signalled(&self) -> bool {
        self.0.lock().is_none()
    }
}

/// Sends one Produce request. Calls `on_send` when the request takes its place on the connection.
async fn produce(
    admin: &Admin,
    header: Header<'_>,
    leader: i32,
    batches: &[Delivery],
    on_send: &(dyn Fn() + Sync),
) -> Result<Results, ApiError> {
    let build_request = |version| {
        on_send();
        let id = header
            .transactional_id
            .map(|id| TransactionalId(StrBytes::from_string(id.to_owned())));

        request_with_batches(version, batches)
            .with_transactional_id(id)
            .with_acks(header.acks as i16)
            .with_timeout_ms(admin.timeout_ms())
    };
    let mut spec = admin.spec("produce", Target::Node(leader));
    if header.transactional_id.is_some() {
        spec.versions.max = LAST_VERSION_BEFORE_KIP_890;
    }

    if header.acks == Acks::None {
        let conn = admin.router.connection_to(&spec).await?;
        let version = conn.version_of::<ProduceRequest>()?;
        conn.send(&build_request(version), version, admin.request_timeout())
            .await?;

        return Ok(Results {
            batches: vec![Ok(Written::AT_UNKNOWN_OFFSET); batches.len()],
            throttle_time_ms: 0,
        });
    }

    // The router does not retry after any response, because the caller handles the error of each partition.
    let response = admin.router.call(spec, build_request, |_| Verdict::Done).await?;

    Ok(match_results(&response, batches))
}

/// Finds the result for each batch of a request in its response.
fn match_results(response: &ProduceResponse, batches: &[Delivery]) -> Results {
    // A response identifies its topics as the request did: by name, or by id.
    let mut by_name = HashMap::new();
    let mut by_id = HashMap::new();
    for topic in &response.responses {
        for partition in &topic.partition_responses {
            if topic.name.is_empty() {
                by_id.insert((topic.topic_id, partition.index), partition);
            } else {
                by_name.insert((topic.name.as_str(), partition.index), partition);
            }
        }
    }

    let result = |(partition, id, _): &Delivery| {
        let named = by_name.get(&(&*partition.topic, partition.partition));
        let found = named.or_else(|| by_id.get(&(*id, partition.partition)));
        parse_result(found.ok_or_else(|| ApiError::kafka("The broker's response has no result for the batch"))?)
    };
    Results {
        batches: batches.iter().map(result).collect(),
        throttle_time_ms: response.throttle_time_ms,
    }
}
