//! The requests of a producer to brokers.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kt_formats::wire::messages::produce_response::PartitionProduceResponse;
use kt_formats::wire::messages::{InitProducerIdResponse, ProduceRequest, TopicName, TransactionalId};
use kt_formats::wire::protocol::StrBytes;
use parking_lot::Mutex;
use uuid::Uuid;

use super::link::Turn;
use super::{InvalidRecord, Written};
use crate::ApiError;
use crate::admin::Admin;
use crate::net::router::{Target, Verdict, producer_id_request};

/// The first Produce version that identifies topics by id instead of name.
const FIRST_VERSION_WITH_TOPIC_IDS: i16 = 13;
/// Later ones promise the transactions of that proposal, see [`crate::admin::Transactor`].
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

/// What a response says.
pub(super) struct Results {
    /// One for each batch of the request.
    pub batches: Vec<Result<Written, Rejection>>,
    pub throttle_time_ms: i32,
}

impl Admin {
    /// Gets the id and the epoch of a new idempotent producer.
    ///
    /// # Errors
    /// The cluster refuses, or does not answer.
    pub async fn new_producer(&self) -> Result<(i64, i16), ApiError> {
        let prefetched = self.router.take_prefetched_producer_id();
        let response = match prefetched.filter(|response| response.error_code == ErrorCode::NONE.code()) {
            Some(response) => response,
            None => {
                let judge = |response: &InitProducerIdResponse| Verdict::of_code(response.error_code);
                self.request("initProducerId", Target::Any, |_| producer_id_request(), judge)
                    .await?
            }
        };

        ApiError::check(response.error_code, None)?;
        Ok((response.producer_id.0, response.producer_epoch))
    }

    /// Sends a batch to each of some partitions of a leader. Returns the offset of each once all in-sync replicas have
    /// it. After an error, the batch may have been written.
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

        match produce(self, header, leader, batches, &|| {}).await {
            Ok(results) => results.batches.into_iter().map(offset).collect(),
            Err(e) => vec![Err(e); batches.len()],
        }
    }
}

fn request(version: i16, batches: &[Delivery]) -> ProduceRequest {
    let mut topics = BTreeMap::<&str, TopicProduceData>::new();
    for (partition, id, batch) in batches {
        let name = || TopicName(StrBytes::from_string(partition.topic.to_string()));
        let new = || match version >= FIRST_VERSION_WITH_TOPIC_IDS {
            true => TopicProduceData::default().with_topic_id(*id),
            false => TopicProduceData::default().with_name(name()),
        };
        let data = PartitionProduceData::default()
            .with_index(partition.partition)
            .with_records(Some(batch.clone()));
        topics
            .entry(&partition.topic)
            .or_insert_with(new)
            .partition_data
            .push(data);
    }
    ProduceRequest::default().with_topic_data(topics.into_values().collect())
}

fn written(response: &PartitionProduceResponse) -> Result<Written, Rejection> {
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

/// Sends a request after the previous one of its connection. If that one could not be sent, this one fails, too.
pub(super) async fn produce_in_turn(
    admin: &Admin,
    header: Header<'_>,
    leader: i32,
    batches: &[Delivery],
    turn: Turn,
) -> Result<Results, Rejection> {
    // Returns whether the turn was still this request's.
    let sent = Mutex::new(Some(turn.sent));
    let pass_turn = |result| sent.lock().take().map(|sent| sent.send(result)).is_some();

    let previous = match turn.previous {
        Some(previous) => previous.await.unwrap_or(Ok(())),
        None => Ok(()),
    };
    let on_send = || {
        pass_turn(Ok(()));
    };
    let results = match previous {
        Ok(()) => produce(admin, header, leader, batches, &on_send).await,
        Err(e) => Err(e),
    };

    results.map_err(|cause| Rejection {
        was_sent: !pass_turn(Err(cause.clone())),
        ..cause.into()
    })
}

/// Calls `on_send` when the request takes its place on the connection.
async fn produce(
    admin: &Admin,
    header: Header<'_>,
    leader: i32,
    batches: &[Delivery],
    on_send: &(dyn Fn() + Sync),
) -> Result<Results, ApiError> {
    let make = |version| {
        on_send();
        let id = header
            .transactional_id
            .map(|id| TransactionalId(StrBytes::from_string(id.to_owned())));

        request(version, batches)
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
        conn.send(&make(version), version, admin.request_timeout()).await?;

        return Ok(Results {
            batches: vec![Ok(Written::AT_UNKNOWN_OFFSET); batches.len()],
            throttle_time_ms: 0,
        });
    }

    let response = admin.router.call(spec, make, |_| Verdict::Done).await?;

    // A response names its topics as the request did.
    let (mut by_name, mut by_id) = (HashMap::new(), HashMap::new());
    for topic in &response.responses {
        for partition in &topic.partition_responses {
            match topic.name.is_empty() {
                true => by_id.insert((topic.topic_id, partition.index), partition),
                false => by_name.insert((topic.name.as_str(), partition.index), partition),
            };
        }
    }
    let result = |(partition, id, _): &Delivery| {
        let named = by_name.get(&(&*partition.topic, partition.partition));
        let found = named.or_else(|| by_id.get(&(*id, partition.partition)));
        written(found.ok_or_else(|| ApiError::kafka("The broker's response has no result for the batch"))?)
    };
    Ok(Results {
        batches: batches.iter().map(result).collect(),
        throttle_time_ms: response.throttle_time_ms,
    })
}
