//! A controller's place among the voters of a dynamic quorum (KIP-853, KIP-1186): the leader adds and removes voters, and
//! every controller tells the leader where it listens.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::features::KRAFT_VERSION;
use kt_formats::wire::messages::{ApiVersionsRequest, ApiVersionsResponse};
use kt_formats::wire::protocol::StrBytes;

use super::messages;
use super::node::{Commit, RaftNode};
use super::state::ReplicaKey;
use crate::link::{LinkError, Peer};
use crate::metadata::RequestError;
use crate::metadata::quorum::Voter;
use crate::node::Node;
use kt_formats::wire::ErrorCode;

/// Adds a voter: asks it what it supports, and checks that it has copied the log.
///
/// # Errors
/// See [`RaftNode::begin_adding`] and [`RaftNode::add_voter`]; the new voter does not answer; or, if `wait` is set, the
/// change is not committed in time.
pub(crate) async fn add(node: &Node, mut voter: Voter, wait: bool) -> Result<(), RequestError> {
    let quorum = node.quorum();
    let committed = quorum.begin_adding(voter.key())?;
    voter.versions = versions_of(node, &voter).await?;
    quorum.add_voter(voter)?;
    match wait {
        true => wait_until_committed(node, committed).await,
        false => Ok(()),
    }
}

/// Removes a voter, and waits until the remaining voters have committed the change.
///
/// # Errors
/// See [`RaftNode::remove_voter`]; or the change is not committed in time.
pub(crate) async fn remove(node: &Node, key: ReplicaKey) -> Result<(), RequestError> {
    wait_until_committed(node, node.quorum().remove_voter(key)?).await
}

/// Makes a static quorum dynamic.
///
/// # Errors
/// See [`RaftNode::upgrade`]; or the change is not committed in time.
pub(crate) async fn upgrade(node: &Node, level: i16) -> Result<(), RequestError> {
    wait_until_committed(node, node.quorum().upgrade(level)?).await
}

async fn wait_until_committed(node: &Node, committed: Commit) -> Result<(), RequestError> {
    match tokio::time::timeout(node.quorum_timeout(), committed).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(_)) => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER.into()),
        Err(_) => Err(ErrorCode::REQUEST_TIMED_OUT.into()),
    }
}

/// Asks a new voter which levels of `kraft.version` it supports.
async fn versions_of(node: &Node, voter: &Voter) -> Result<(i16, i16), RequestError> {
    let key = voter.key();
    let listener = node.controller_listener().unwrap_or_default();
    let endpoint = voter.endpoint(&listener).ok_or(ErrorCode::INVALID_REQUEST)?;
    let address = (endpoint.host.clone(), endpoint.port);
    let to = Peer::controller(&node.config(), voter.id, address);
    let request = ApiVersionsRequest::default()
        .with_client_software_name(StrBytes::from_static_str("kt"))
        .with_client_software_version(StrBytes::from_static_str(env!("CARGO_PKG_VERSION")));
    let failed = |code: ErrorCode| {
        let why = format!(
            "Aborted add voter operation for since API_VERSIONS returned an error {}",
            code.name()
        );
        RequestError::new(ErrorCode::REQUEST_TIMED_OUT, why)
    };
    let answer: Result<ApiVersionsResponse, _> = node.link().call(&to, &request, node.quorum_timeout()).await;
    let answer = answer.map_err(|_| failed(ErrorCode::BROKER_NOT_AVAILABLE))?;
    ErrorCode::from(answer.error_code).into_result().map_err(failed)?;
    let supported = answer
        .supported_features
        .iter()
        .find(|f| f.name.as_str() == KRAFT_VERSION);
    let (min, max) = supported.map_or((0, 0), |f| (f.min_version, f.max_version));
    let level = node.quorum().kraft_version();
    if !(min..=max).contains(&level) {
        let why = format!(
            "Aborted add voter operation for {key} since the {KRAFT_VERSION} range (min: {min}, max: {max} doesn't \
             support the finalized version {level}"
        );
        return Err(RequestError::new(ErrorCode::INVALID_REQUEST, why));
    }
    Ok((min, max))
}

/// What a follower wants the leader to change about the voters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum MembershipRequest {
    /// To know where this voter listens.
    Update,
    /// To make this node a voter.
    Join,
    /// To remove a voter with this node's id, whose directory is lost.
    Forget(ReplicaKey),
}

/// Tells each leader what it should know about this controller, until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    let mut shutdown = node.shutdown_signal();
    tokio::select! {
        () = report_to_leaders(&node) => {}
        () = shutdown.begun() => {}
    }
}

async fn report_to_leaders(node: &Node) {
    let quorum = node.quorum();
    let mut status = quorum.watch();
    // In a static quorum, the last epoch whose leader was told about this voter.
    let mut known_in = None;
    loop {
        let now = *status.borrow_and_update();
        let leader = now.leader_id.filter(|id| *id != node.id() && now.has_caught_up());
        let leader = leader.and_then(|id| node.controller_peer(id));
        let membership_request = quorum
            .membership_request(node.joins_quorum())
            .filter(|_| known_in != Some(now.epoch));
        let (Some(leader), Some(membership_request)) = (leader, membership_request) else {
            if status.changed().await.is_err() {
                return;
            }
            continue;
        };
        match send_request(node, &leader, &membership_request).await {
            // Older releases of Kafka cannot make a static quorum dynamic.
            Ok(()) | Err(LinkError::Unsupported(_)) if quorum.kraft_version() == 0 => known_in = Some(now.epoch),
            Ok(()) => {}
            Err(e) => node.debug(|| format!("controller {} does not grant {membership_request:?}: {e}", leader.id)),
        }
        // The log will show whether that worked.
        let next = status.wait_for(|s| s.epoch != now.epoch);
        let period = Duration::from_millis(u64::try_from(quorum.timeouts().fetch_ms).unwrap_or(0));
        let _ = tokio::time::timeout(period, next).await;
    }
}

async fn send_request(node: &Node, leader: &Peer, membership_request: &MembershipRequest) -> Result<(), LinkError> {
    let (quorum, link, timeout) = (node.quorum(), node.link(), node.quorum_timeout());
    let code = match membership_request {
        MembershipRequest::Update => {
            let request = messages::update_voter(quorum);
            link.call(leader, &request, timeout).await?.error_code
        }
        MembershipRequest::Join => {
            let request = messages::add_voter(quorum, timeout);
            link.call(leader, &request, timeout).await?.error_code
        }
        MembershipRequest::Forget(key) => {
            let request = messages::remove_voter(quorum, *key);
            link.call(leader, &request, timeout).await?.error_code
        }
    };
    match ErrorCode::from(code) {
        ErrorCode::NONE => Ok(()),
        code => Err(io::Error::other(code.message()).into()),
    }
}

impl RaftNode {
    /// What this node wants from the leader. `joins` is `controller.quorum.auto.join.enable`.
    fn membership_request(&self, joins: bool) -> Option<MembershipRequest> {
        let me = self.me();
        let Some(voters) = self.dynamic_voters().filter(|_| self.kraft_version() > 0) else {
            return self.is_voter().then_some(MembershipRequest::Update);
        };
        match voters.iter().find(|v| v.id == me.id) {
            Some(known) if known.key() == me => (known != self.local_voter()).then_some(MembershipRequest::Update),
            Some(lost) if joins => Some(MembershipRequest::Forget(lost.key())),
            None if joins => Some(MembershipRequest::Join),
            _ => None,
        }
    }
}
