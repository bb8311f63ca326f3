//! UpdateRaftVoter (82), v0. A voter tells the leader where it listens and what it supports (KIP-853).

use kt_formats::wire::messages::update_raft_voter_request::Listener;
use kt_formats::wire::messages::update_raft_voter_response::CurrentLeader;
use kt_formats::wire::messages::{BrokerId, UpdateRaftVoterRequest, UpdateRaftVoterResponse};

use super::raft_voters::{Voter, check, check_listener};
use super::shared::text;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::RequestError;
use crate::metadata::quorum::{self, VoterEndpoint};
use kt_formats::wire::ErrorCode;

pub async fn handle(cx: &RequestContext, req: UpdateRaftVoterRequest) -> UpdateRaftVoterResponse {
    let code = update(cx, &req).err().map_or(ErrorCode::NONE, |e| e.code);
    let status = cx.node.quorum().status();
    let endpoint = match status.leader_id {
        Some(id) if id == cx.node.id() => cx.node.controller_endpoint().map(|e| (e.host, e.port)),
        Some(id) => cx.node.controller_peer(id).map(|peer| (peer.host, peer.port)),
        None => None,
    };
    let (host, port) = endpoint.unwrap_or_default();
    let leader = CurrentLeader::default()
        .with_leader_id(BrokerId(status.leader_id.unwrap_or(-1)))
        .with_leader_epoch(status.epoch)
        .with_host(text(&host))
        .with_port(i32::from(port));
    UpdateRaftVoterResponse::default()
        .with_error_code(code.code())
        .with_current_leader(leader)
}

fn update(cx: &RequestContext, req: &UpdateRaftVoterRequest) -> Result<(), RequestError> {
    cx.authorize(Operation::ClusterAction, Resource::Cluster)?;
    let voter = Voter {
        cluster_id: req.cluster_id.as_deref(),
        id: req.voter_id,
        directory: req.voter_directory_id,
    };
    let key = check(cx, &voter, "Update")?;
    let quorum = cx.node.quorum();
    quorum.check_epoch(req.current_leader_epoch)?;
    let endpoint = |l: &Listener| VoterEndpoint::new(&l.name, l.host.as_str(), l.port);
    let endpoints: Vec<_> = req.listeners.iter().map(endpoint).collect();
    check_listener(cx, &endpoints, "Update")?;
    let supported = &req.k_raft_version_feature;
    let versions = (supported.min_supported_version, supported.max_supported_version);
    if versions.0 < 0 || versions.1 < versions.0 {
        return Err(ErrorCode::INVALID_REQUEST.into());
    }
    quorum.update_voter(quorum::Voter {
        versions,
        ..quorum::Voter::new(key.id, key.directory_id, endpoints)
    })
}
