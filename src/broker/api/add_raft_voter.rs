//! AddRaftVoter (80), v0-1. Adds a controller to the voters of a dynamic quorum (KIP-853, KIP-1186).

use kt_formats::wire::messages::add_raft_voter_request::Listener;

use super::raft_voters::{Voter, check, check_listener};
use super::shared::error_fields;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::RequestError;
use crate::metadata::quorum::{self, VoterEndpoint};
use crate::raft::membership;
use kt_formats::wire::messages::{AddRaftVoterRequest, AddRaftVoterResponse};

pub async fn handle(cx: &RequestContext, req: AddRaftVoterRequest) -> AddRaftVoterResponse {
    let added = add(cx, &req).await;
    let (error_code, error_message) = error_fields(added.err().as_ref());
    AddRaftVoterResponse {
        error_code,
        error_message,
        ..AddRaftVoterResponse::default()
    }
}

async fn add(cx: &RequestContext, req: &AddRaftVoterRequest) -> Result<(), RequestError> {
    cx.authorize(Operation::Alter, Resource::Cluster)?;
    let voter = Voter {
        cluster_id: req.cluster_id.as_deref(),
        id: req.voter_id,
        directory: req.voter_directory_id,
    };
    let key = check(cx, &voter, "Add")?;
    let endpoint = |l: &Listener| VoterEndpoint::new(&l.name, l.host.as_str(), l.port);
    let endpoints: Vec<_> = req.listeners.iter().map(endpoint).collect();
    check_listener(cx, &endpoints, "Add")?;
    let voter = quorum::Voter::new(key.id, key.directory_id, endpoints);
    membership::add(&cx.node, voter, req.ack_when_committed).await
}
