//! RemoveRaftVoter (81), v0. Removes a controller from the voters of a dynamic quorum (KIP-853).

use kt_formats::wire::messages::{RemoveRaftVoterRequest, RemoveRaftVoterResponse};

use super::raft_voters::{Voter, check};
use super::shared::error_fields;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::raft::membership;

pub async fn handle(cx: &RequestContext, req: RemoveRaftVoterRequest) -> RemoveRaftVoterResponse {
    let removed = async {
        cx.authorize(Operation::Alter, Resource::Cluster)?;
        let voter = Voter {
            cluster_id: req.cluster_id.as_deref(),
            id: req.voter_id,
            directory: req.voter_directory_id,
        };
        membership::remove(&cx.node, check(cx, &voter, "Remove")?).await
    };
    let (code, message) = error_fields(removed.await.err().as_ref());
    RemoveRaftVoterResponse::default()
        .with_error_code(code)
        .with_error_message(message)
}
