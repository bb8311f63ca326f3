//! The APIs of Kafka, in the same versions. Each API has a row in [`TABLE`], which is what ApiVersions
//! advertises, and a module with its handler.
//!
//! A handler is called by a connection, or by the node itself if it is the active controller. `faults` can make any API
//! fail: the handler then sees a client without permissions, and reports the injected error instead.

pub(crate) mod fault_rule;
pub mod faults;
pub mod request;
pub(crate) mod traffic;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use bytes::Bytes;
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::protocol::{Encodable, Request, VersionRange};
use kt_formats::wire::{ErrorCode, messages};

use super::metadata::RequestError;
use super::node::Node;
use crate::api::fault_rule::{Action, Barrier, HoldEnd, Phase};
use crate::api::faults::Effect;
use crate::api::request::{ConnectionInfo, RequestContext};
use crate::net::response::Response;
use crate::node::forwarding::{forward, is_for_controller, must_forward};
use kt_formats::wire::frame::{
    FrameError, decode, decode_request_header, decode_response, encode_request, encode_response,
};

mod add_offsets_to_txn;
mod add_partitions_to_txn;
mod add_raft_voter;
mod allocate_producer_ids;
mod alter_client_quotas;
mod alter_configs;
mod alter_partition;
mod alter_partition_reassignments;
mod alter_replica_log_dirs;
mod alter_share_group_offsets;
mod alter_user_scram_credentials;
mod api_versions;
mod assign_replicas_to_dirs;
mod begin_quorum_epoch;
mod broker_heartbeat;
mod broker_registration;
mod commit_filter;
mod consumer_group_describe;
mod consumer_group_heartbeat;
mod controller_registration;
mod create_acls;
mod create_delegation_token;
mod create_partitions;
mod create_topics;
mod delete_acls;
mod delete_groups;
mod delete_records;
mod delete_share_group_offsets;
mod delete_share_group_state;
mod delete_topics;
mod describe_acls;
mod describe_client_quotas;
mod describe_cluster;
mod describe_configs;
mod describe_delegation_token;
mod describe_groups;
mod describe_log_dirs;
mod describe_producers;
mod describe_quorum;
mod describe_share_group_offsets;
mod describe_topic_partitions;
mod describe_transactions;
mod describe_user_scram_credentials;
mod elect_leaders;
mod end_quorum_epoch;
mod end_txn;
mod envelope;
mod expire_delegation_token;
mod fetch;
mod fetch_metadata;
mod fetch_reply;
mod fetch_snapshot;
mod find_coordinator;
mod heartbeat;
mod incremental_alter_configs;
mod init_producer_id;
mod initialize_share_group_state;
mod join_group;
mod leave_group;
mod list_config_resources;
mod list_groups;
mod list_offsets;
mod list_partition_reassignments;
mod list_transactions;
mod metadata;
mod offset_commit;
mod offset_delete;
mod offset_fetch;
mod offset_for_leader_epoch;
mod produce;
mod quorum;
mod raft_voters;
mod read_share_group_state;
mod read_share_group_state_summary;
mod remove_raft_voter;
mod renew_delegation_token;
mod sasl_authenticate;
mod sasl_handshake;
mod share_acknowledge;
mod share_fetch;
mod share_group_describe;
mod share_group_heartbeat;
mod share_state;
pub mod shared;
mod streams_group_describe;
mod streams_group_heartbeat;
mod streams_group_topology_description_update;
mod sync_group;
mod txn_offset_commit;
mod unregister_broker;
mod unregister_controller;
mod update_features;
mod update_raft_voter;
mod vote;
mod write_share_group_state;
mod write_txn_markers;

type ResponseFuture<'a> = Pin<Box<dyn Future<Output = Result<Response, FrameError>> + Send + 'a>>;

/// A row of [`TABLE`].
pub struct Api {
    pub key: ApiKey,
    pub versions: VersionRange,
    handle: for<'a> fn(&'a RequestContext, Bytes) -> ResponseFuture<'a>,
}

impl Api {
    /// The versions to support: fewer, or none, if the broker pretends to be an older release. It does not pretend
    /// to other nodes, whose requests have fields of the latest versions.
    fn versions_of(&self, cx: &RequestContext) -> Option<VersionRange> {
        let is_client = || !cx.connection.is_controller && !cx.client_id().starts_with(crate::link::NODE_CLIENT_ID);
        match cx.node.as_version().filter(|_| is_client()) {
            None => Some(self.versions),
            Some(release) => release.versions(self.key, self.versions),
        }
    }
}

impl std::fmt::Debug for Api {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?} {}", self.key, self.versions)
    }
}

/// Builds the table from rows of the form `key, min..=max version, handler, request;`.
macro_rules! apis {
    ($($key:ident, $min:literal..=$max:literal, $handler:ident, $request:ident;)*) => {
        &[$(Api {
            key: ApiKey::$key,
            versions: VersionRange { min: $min, max: $max },
            handle: |cx, body| Box::pin(run::<messages::$request, _>(cx, body, $handler::handle)),
        }),*]
    };
}

/// The APIs for clients and other brokers, sorted by key.
#[rustfmt::skip]
pub static TABLE: &[Api] = apis! {
    Produce,                       3..=13, produce,                        ProduceRequest;
    Fetch,                         4..=18, fetch,                          FetchRequest;
    ListOffsets,                   1..=11, list_offsets,                   ListOffsetsRequest;
    Metadata,                      0..=13, metadata,                       MetadataRequest;
    OffsetCommit,                  2..=10, offset_commit,                  OffsetCommitRequest;
    OffsetFetch,                   1..=10, offset_fetch,                   OffsetFetchRequest;
    FindCoordinator,               0..=6,  find_coordinator,               FindCoordinatorRequest;
    JoinGroup,                     0..=9,  join_group,                     JoinGroupRequest;
    Heartbeat,                     0..=4,  heartbeat,                      HeartbeatRequest;
    LeaveGroup,                    0..=5,  leave_group,                    LeaveGroupRequest;
    SyncGroup,                     0..=5,  sync_group,                     SyncGroupRequest;
    DescribeGroups,                0..=6,  describe_groups,                DescribeGroupsRequest;
    ListGroups,                    0..=5,  list_groups,                    ListGroupsRequest;
    SaslHandshake,                 0..=1,  sasl_handshake,                 SaslHandshakeRequest;
    ApiVersions,                   0..=5,  api_versions,                   ApiVersionsRequest;
    CreateTopics,                  2..=7,  create_topics,                  CreateTopicsRequest;
    DeleteTopics,                  1..=6,  delete_topics,                  DeleteTopicsRequest;
    DeleteRecords,                 0..=2,  delete_records,                 DeleteRecordsRequest;
    InitProducerId,                0..=5,  init_producer_id,               InitProducerIdRequest;
    OffsetForLeaderEpoch,          2..=4,  offset_for_leader_epoch,        OffsetForLeaderEpochRequest;
    AddPartitionsToTxn,            0..=5,  add_partitions_to_txn,          AddPartitionsToTxnRequest;
    AddOffsetsToTxn,               0..=4,  add_offsets_to_txn,             AddOffsetsToTxnRequest;
    EndTxn,                        0..=5,  end_txn,                        EndTxnRequest;
    WriteTxnMarkers,               1..=2,  write_txn_markers,              WriteTxnMarkersRequest;
    TxnOffsetCommit,               0..=6,  txn_offset_commit,              TxnOffsetCommitRequest;
    DescribeAcls,                  1..=3,  describe_acls,                  DescribeAclsRequest;
    CreateAcls,                    1..=3,  create_acls,                    CreateAclsRequest;
    DeleteAcls,                    1..=3,  delete_acls,                    DeleteAclsRequest;
    DescribeConfigs,               1..=4,  describe_configs,               DescribeConfigsRequest;
    AlterConfigs,                  0..=2,  alter_configs,                  AlterConfigsRequest;
    AlterReplicaLogDirs,           1..=2,  alter_replica_log_dirs,         AlterReplicaLogDirsRequest;
    DescribeLogDirs,               1..=5,  describe_log_dirs,              DescribeLogDirsRequest;
    SaslAuthenticate,              0..=2,  sasl_authenticate,              SaslAuthenticateRequest;
    CreatePartitions,              0..=3,  create_partitions,              CreatePartitionsRequest;
    CreateDelegationToken,         1..=3,  create_delegation_token,        CreateDelegationTokenRequest;
    RenewDelegationToken,          1..=2,  renew_delegation_token,         RenewDelegationTokenRequest;
    ExpireDelegationToken,         1..=2,  expire_delegation_token,        ExpireDelegationTokenRequest;
    DescribeDelegationToken,       1..=3,  describe_delegation_token,      DescribeDelegationTokenRequest;
    DeleteGroups,                  0..=3,  delete_groups,                  DeleteGroupsRequest;
    ElectLeaders,                  0..=2,  elect_leaders,                  ElectLeadersRequest;
    IncrementalAlterConfigs,       0..=1,  incremental_alter_configs,      IncrementalAlterConfigsRequest;
    AlterPartitionReassignments,   0..=1,  alter_partition_reassignments,  AlterPartitionReassignmentsRequest;
    ListPartitionReassignments,    0..=0,  list_partition_reassignments,   ListPartitionReassignmentsRequest;
    OffsetDelete,                  0..=0,  offset_delete,                  OffsetDeleteRequest;
    DescribeClientQuotas,          0..=1,  describe_client_quotas,         DescribeClientQuotasRequest;
    AlterClientQuotas,             0..=1,  alter_client_quotas,            AlterClientQuotasRequest;
    DescribeUserScramCredentials,  0..=0,  describe_user_scram_credentials,DescribeUserScramCredentialsRequest;
    AlterUserScramCredentials,     0..=0,  alter_user_scram_credentials,   AlterUserScramCredentialsRequest;
    DescribeQuorum,                0..=2,  describe_quorum,                DescribeQuorumRequest;
    UpdateFeatures,                0..=2,  update_features,                UpdateFeaturesRequest;
    DescribeCluster,               0..=2,  describe_cluster,               DescribeClusterRequest;
    DescribeProducers,             0..=0,  describe_producers,             DescribeProducersRequest;
    UnregisterBroker,              0..=0,  unregister_broker,              UnregisterBrokerRequest;
    DescribeTransactions,          0..=0,  describe_transactions,          DescribeTransactionsRequest;
    ListTransactions,              0..=2,  list_transactions,              ListTransactionsRequest;
    ConsumerGroupHeartbeat,        0..=1,  consumer_group_heartbeat,       ConsumerGroupHeartbeatRequest;
    ConsumerGroupDescribe,         0..=1,  consumer_group_describe,        ConsumerGroupDescribeRequest;
    ListConfigResources,           0..=1,  list_config_resources,          ListConfigResourcesRequest;
    DescribeTopicPartitions,       0..=0,  describe_topic_partitions,      DescribeTopicPartitionsRequest;
    ShareGroupHeartbeat,           1..=1,  share_group_heartbeat,          ShareGroupHeartbeatRequest;
    ShareGroupDescribe,            1..=1,  share_group_describe,           ShareGroupDescribeRequest;
    ShareFetch,                    1..=2,  share_fetch,                    ShareFetchRequest;
    ShareAcknowledge,              1..=2,  share_acknowledge,              ShareAcknowledgeRequest;
    AddRaftVoter,                  0..=1,  add_raft_voter,                 AddRaftVoterRequest;
    RemoveRaftVoter,               0..=0,  remove_raft_voter,              RemoveRaftVoterRequest;
    InitializeShareGroupState,     0..=0,  initialize_share_group_state,   InitializeShareGroupStateRequest;
    ReadShareGroupState,           0..=0,  read_share_group_state,         ReadShareGroupStateRequest;
    WriteShareGroupState,          0..=1,  write_share_group_state,        WriteShareGroupStateRequest;
    DeleteShareGroupState,         0..=0,  delete_share_group_state,       DeleteShareGroupStateRequest;
    ReadShareGroupStateSummary,    0..=1,  read_share_group_state_summary, ReadShareGroupStateSummaryRequest;
    StreamsGroupHeartbeat,         0..=1,  streams_group_heartbeat,        StreamsGroupHeartbeatRequest;
    StreamsGroupDescribe,          0..=1,  streams_group_describe,         StreamsGroupDescribeRequest;
    DescribeShareGroupOffsets,     0..=1,  describe_share_group_offsets,   DescribeShareGroupOffsetsRequest;
    AlterShareGroupOffsets,        0..=0,  alter_share_group_offsets,      AlterShareGroupOffsetsRequest;
    DeleteShareGroupOffsets,       0..=0,  delete_share_group_offsets,     DeleteShareGroupOffsetsRequest;
    StreamsGroupTopologyDescriptionUpdate, 0..=0, streams_group_topology_description_update, StreamsGroupTopologyDescriptionUpdateRequest;
    UnregisterController,          0..=0,  unregister_controller,          UnregisterControllerRequest;
};

/// The APIs of a controller's listener, sorted by key.
#[rustfmt::skip]
pub static CONTROLLER_TABLE: &[Api] = apis! {
    Fetch,                         4..=18, fetch_metadata,                 FetchRequest;
    SaslHandshake,                 0..=1,  sasl_handshake,                 SaslHandshakeRequest;
    ApiVersions,                   0..=5,  api_versions,                   ApiVersionsRequest;
    CreateTopics,                  2..=7,  create_topics,                  CreateTopicsRequest;
    DeleteTopics,                  1..=6,  delete_topics,                  DeleteTopicsRequest;
    DescribeAcls,                  1..=3,  describe_acls,                  DescribeAclsRequest;
    CreateAcls,                    1..=3,  create_acls,                    CreateAclsRequest;
    DeleteAcls,                    1..=3,  delete_acls,                    DeleteAclsRequest;
    DescribeConfigs,               1..=4,  describe_configs,               DescribeConfigsRequest;
    AlterConfigs,                  0..=2,  alter_configs,                  AlterConfigsRequest;
    SaslAuthenticate,              0..=2,  sasl_authenticate,              SaslAuthenticateRequest;
    CreatePartitions,              0..=3,  create_partitions,              CreatePartitionsRequest;
    CreateDelegationToken,         1..=3,  create_delegation_token,        CreateDelegationTokenRequest;
    RenewDelegationToken,          1..=2,  renew_delegation_token,         RenewDelegationTokenRequest;
    ExpireDelegationToken,         1..=2,  expire_delegation_token,        ExpireDelegationTokenRequest;
    DescribeDelegationToken,       1..=3,  describe_delegation_token,      DescribeDelegationTokenRequest;
    ElectLeaders,                  0..=2,  elect_leaders,                  ElectLeadersRequest;
    IncrementalAlterConfigs,       0..=1,  incremental_alter_configs,      IncrementalAlterConfigsRequest;
    AlterPartitionReassignments,   0..=1,  alter_partition_reassignments,  AlterPartitionReassignmentsRequest;
    ListPartitionReassignments,    0..=0,  list_partition_reassignments,   ListPartitionReassignmentsRequest;
    AlterClientQuotas,             0..=1,  alter_client_quotas,            AlterClientQuotasRequest;
    DescribeUserScramCredentials,  0..=0,  describe_user_scram_credentials,DescribeUserScramCredentialsRequest;
    AlterUserScramCredentials,     0..=0,  alter_user_scram_credentials,   AlterUserScramCredentialsRequest;
    Vote,                          0..=2,  vote,                           VoteRequest;
    BeginQuorumEpoch,              0..=1,  begin_quorum_epoch,             BeginQuorumEpochRequest;
    EndQuorumEpoch,                0..=1,  end_quorum_epoch,               EndQuorumEpochRequest;
    DescribeQuorum,                0..=2,  describe_quorum,                DescribeQuorumRequest;
    AlterPartition,                2..=3,  alter_partition,                AlterPartitionRequest;
    UpdateFeatures,                0..=2,  update_features,                UpdateFeaturesRequest;
    Envelope,                      0..=0,  envelope,                       EnvelopeRequest;
    FetchSnapshot,                 0..=1,  fetch_snapshot,                 FetchSnapshotRequest;
    DescribeCluster,               0..=2,  describe_cluster,               DescribeClusterRequest;
    BrokerRegistration,            0..=4,  broker_registration,            BrokerRegistrationRequest;
    BrokerHeartbeat,               0..=2,  broker_heartbeat,               BrokerHeartbeatRequest;
    UnregisterBroker,              0..=0,  unregister_broker,              UnregisterBrokerRequest;
    AllocateProducerIds,           0..=0,  allocate_producer_ids,          AllocateProducerIdsRequest;
    ControllerRegistration,        0..=0,  controller_registration,        ControllerRegistrationRequest;
    AssignReplicasToDirs,          0..=0,  assign_replicas_to_dirs,        AssignReplicasToDirsRequest;
    AddRaftVoter,                  0..=1,  add_raft_voter,                 AddRaftVoterRequest;
    RemoveRaftVoter,               0..=0,  remove_raft_voter,              RemoveRaftVoterRequest;
    UpdateRaftVoter,               0..=0,  update_raft_voter,              UpdateRaftVoterRequest;
    UnregisterController,          0..=0,  unregister_controller,          UnregisterControllerRequest;
};

/// The outcome of a request.
#[derive(Debug)]
pub enum Dispatch {
    Response(Response),
    /// The client expects no response, or the connection is about to close without one.
    NoResponse,
    /// The API or its version is not supported. The connection must be closed.
    Unsupported,
}

/// The APIs of the listener that the client is connected to.
fn table(cx: &RequestContext) -> &'static [Api] {
    match cx.connection.is_controller {
        true => CONTROLLER_TABLE,
        false => TABLE,
    }
}

/// Sends a request to this node itself, as if it came from another one.
///
/// # Errors
/// The request cannot be answered.
pub(crate) async fn call_locally<R: Request>(node: &Arc<Node>, request: &R) -> Result<R::Response, RequestError> {
    let malformed = |e: FrameError| RequestError::new(ErrorCode::UNKNOWN_SERVER_ERROR, e.to_string());
    let version = R::VERSIONS.max;
    let mut frame = encode_request(request, version, 0, None)
        .map_err(malformed)?
        .freeze()
        .slice(4..);
    let (api_key, header) = decode_request_header(&mut frame).map_err(malformed)?;
    let mut connection = ConnectionInfo::internal();
    if !CONTROLLER_TABLE.iter().any(|api| api.key == api_key) {
        Arc::make_mut(&mut connection).is_controller = false;
    }
    let cx = RequestContext::new(node.clone(), connection, api_key, &header);
    let Dispatch::Response(response) = Box::pin(dispatch(&cx, frame)).await.map_err(malformed)? else {
        return Err(ErrorCode::UNSUPPORTED_VERSION.into());
    };
    decode_response::<R>(response.into_bytes()?.slice(4..), version).map_err(malformed)
}

/// Decodes a request, runs its handler and encodes the response. Tests can make it fail.
///
/// # Errors
/// The request is malformed. The connection must be closed.
pub async fn dispatch(cx: &RequestContext, body: Bytes) -> Result<Dispatch, FrameError> {
    tracing::trace!(
        broker = cx.node.id(),
        peer = %cx.connection.peer,
        client_id = cx.client_id(),
        "{:?} v{}",
        cx.api_key,
        cx.api_version
    );
    cx.node.api_faults().recorder.record(cx, &body);
    let fault = cx.node.api_faults().trigger(faults::Call {
        api: cx.api_key,
        client_id: cx.client_id(),
        is_to_controller: cx.connection.is_controller,
        has_topic: &|wanted| {
            traffic::topics(cx, &body).is_some_and(|topics| topics.iter().any(|topic| topic == wanted))
        },
    });
    let disconnect = || {
        cx.close_connection();
        Ok(Dispatch::NoResponse)
    };

    match &fault {
        Some((Action::Effect(Effect::Fail(error)), _)) => cx.refuse_with(*error),
        Some((Action::Hold(Phase::Request), barrier)) if hold(cx, barrier).await == HoldEnd::Discard => {
            return disconnect();
        }
        _ => {}
    }
    let dispatched = answer(cx, body).await?;

    match &fault {
        Some((Action::Effect(Effect::Drop), _)) => disconnect(),
        Some((Action::Hold(Phase::Response), barrier)) if hold(cx, barrier).await == HoldEnd::Discard => disconnect(),
        Some((Action::Effect(Effect::Delay(delay)), _)) => {
            let mut shutdown = cx.node.shutdown_signal();
            let _ = tokio::time::timeout(*delay, shutdown.begun()).await;
            Ok(dispatched)
        }
        _ => Ok(dispatched),
    }
}

async fn hold(cx: &RequestContext, barrier: &Barrier) -> HoldEnd {
    let mut shutdown = cx.node.shutdown_signal();
    let mut waiting = barrier.subscribe();

    tokio::select! {
        _ = waiting.wait_for(Option::is_some) => {}
        () = shutdown.begun() => {}
    }
    barrier.borrow().unwrap_or(HoldEnd::Discard)
}

async fn answer(cx: &RequestContext, body: Bytes) -> Result<Dispatch, FrameError> {
    let Some(api) = table(cx).iter().find(|api| api.key == cx.api_key) else {
        return Ok(Dispatch::Unsupported);
    };
    let includes = |versions: VersionRange| (versions.min..=versions.max).contains(&cx.api_version);
    if !api.versions_of(cx).is_some_and(includes) {
        // KIP-511: a client newer than the broker gets the supported versions in a version 0 response.
        if cx.api_key == ApiKey::ApiVersions {
            let response = api_versions::unsupported_version(cx);
            return Ok(Dispatch::Response(response.encode(0, 0, cx.correlation_id)?));
        }
        return Ok(Dispatch::Unsupported);
    }
    if is_for_controller(cx.api_key) && must_forward(cx) {
        return forward(cx, body).await;
    }
    let response = (api.handle)(cx, body).await?;
    if cx.is_response_suppressed() || cx.is_closing() {
        return Ok(Dispatch::NoResponse);
    }
    Ok(Dispatch::Response(response))
}

/// The response of a handler.
trait Reply {
    /// Encodes the whole frame: length, header, body.
    fn encode(self, version: i16, header_version: i16, correlation_id: i32) -> Result<Response, FrameError>;
}

impl<T: Encodable> Reply for T {
    fn encode(self, version: i16, header_version: i16, correlation_id: i32) -> Result<Response, FrameError> {
        let bytes = encode_response(&self, version, header_version, correlation_id)?;
        Ok(Response::from(bytes.freeze()))
    }
}

/// A request handler: an async function of the context and the request.
trait Handler<'a, R> {
    type Reply: Reply;
    type Output: Future<Output = Self::Reply> + Send + 'a;
    fn call(self, cx: &'a RequestContext, request: R) -> Self::Output;
}

impl<'a, R, F, Fut> Handler<'a, R> for F
where
    F: FnOnce(&'a RequestContext, R) -> Fut,
    Fut: Future + Send + 'a,
    Fut::Output: Reply,
{
    type Reply = Fut::Output;
    type Output = Fut;

    fn call(self, cx: &'a RequestContext, request: R) -> Fut {
        self(cx, request)
    }
}

async fn run<'a, R, H>(cx: &'a RequestContext, mut body: Bytes, handler: H) -> Result<Response, FrameError>
where
    R: Request,
    H: Handler<'a, R>,
{
    let request = decode::<R>(&mut body, cx.api_version, "request")?;
    drop(body);
    // Produce appends straight from the request's buffer. Other handlers keep little memory, however long they wait.
    if cx.api_key != ApiKey::Produce {
        cx.release_memory();
    }
    let response = handler.call(cx, request).await;
    if cx.is_response_suppressed() || cx.is_closing() {
        return Ok(Response::default());
    }
    let header_version = cx.api_key.response_header_version(cx.api_version);
    response.encode(cx.api_version, header_version, cx.correlation_id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_sorted_and_all_its_versions_can_be_decoded() {
        for table in [TABLE, CONTROLLER_TABLE] {
            assert!(table.is_sorted_by_key(|api| api.key as i16));
        }
        for api in TABLE {
            let known = api.key.versions();
            assert!(
                known.min <= api.versions.min && api.versions.max <= known.max,
                "{api:?}"
            );
        }
    }
}
