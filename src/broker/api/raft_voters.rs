//! What AddRaftVoter, RemoveRaftVoter and UpdateRaftVoter have in common (KIP-853). The checks run in Kafka's order
//! (`KafkaRaftClient`).

use uuid::Uuid;

use crate::api::request::RequestContext;
use crate::metadata::RequestError;
use crate::metadata::quorum::VoterEndpoint;
use crate::raft::ReplicaKey;
use kt_formats::wire::ErrorCode;

/// The voter in a request.
pub struct Voter<'a> {
    pub cluster_id: Option<&'a str>,
    pub id: i32,
    pub directory: Uuid,
}

/// Checks that the request is for this cluster and its leader, and names a voter. `what` is the name of the request in
/// error messages.
pub fn check(cx: &RequestContext, voter: &Voter<'_>, what: &str) -> Result<ReplicaKey, RequestError> {
    let quorum = cx.node.quorum();
    if let Some(given) = voter.cluster_id.filter(|id| *id != quorum.cluster_id()) {
        let why = format!(
            "The given id \"{given}\" doesn't match the cluster id \"{}\"",
            quorum.cluster_id()
        );
        return Err(RequestError::new(ErrorCode::INCONSISTENT_CLUSTER_ID, why));
    }
    if !quorum.is_active() {
        return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER.into());
    }
    if voter.id < 0 || voter.directory.is_nil() {
        let why = format!("{what} voter request didn't include a valid voter");
        return Err(RequestError::new(ErrorCode::INVALID_REQUEST, why));
    }
    Ok(ReplicaKey {
        id: voter.id,
        directory_id: voter.directory,
    })
}

/// Checks that the request has the voter's endpoint for the listener that all controllers use.
pub fn check_listener(cx: &RequestContext, given: &[VoterEndpoint], what: &str) -> Result<(), RequestError> {
    let Some(default_listener) = cx.node.controller_listener() else {
        return Ok(());
    };
    if given.iter().any(|e| e.listener == default_listener) {
        return Ok(());
    }
    let rows = given
        .iter()
        .map(|e| format!("ListenerName({})={}/<unresolved>:{}", e.listener, e.host, e.port));
    let why = format!(
        "{what} voter request didn't include the endpoint (Endpoints(endpoints={{{}}})) for the default listener \
         ListenerName({default_listener})",
        rows.collect::<Vec<_>>().join(", ")
    );
    Err(RequestError::new(ErrorCode::INVALID_REQUEST, why))
}
