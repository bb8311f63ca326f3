//! Finds the entries whose reassignments still run.
//!
//! The journal records that the cluster has accepted a move. Only the cluster knows whether that move has ended.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::boxed;

use super::{Entry, Status};
use crate::plan::{Edit, Resource, State};
use crate::reassign::control;
use crate::reassign::planner::Move;

/// The partitions that a cluster is moving. The default has none.
#[derive(Debug, Default)]
pub struct RunningMoves {
    cluster_id: Option<String>,
    new_replicas: HashMap<Resource, State>,
}

impl RunningMoves {
    /// # Errors
    /// No broker responds, or the principal is not authorized to list reassignments.
    #[boxed]
    pub async fn read(admin: &Admin) -> Result<Self, ApiError> {
        let moves = control::running(admin).await?;
        let edits = moves.iter().map(Move::edit);

        Ok(Self {
            new_replicas: edits.map(|edit| (edit.thing, edit.after)).collect(),
            cluster_id: admin.cluster().await?.cluster_id.clone(),
        })
    }

    /// Whether the entry has started one of these moves.
    pub fn include(&self, entry: &Entry) -> bool {
        let is_running = |edit: &Edit| self.new_replicas.get(&edit.thing) == Some(&edit.after);

        entry.may_be_running() && entry.origin.cluster_id == self.cluster_id && entry.edits.iter().any(is_running)
    }

    /// The status of an entry, as users see it.
    pub fn status_of(&self, entry: &Entry) -> &'static str {
        if self.include(entry) {
            "running"
        } else {
            entry.status.name()
        }
    }
}

impl Entry {
    /// Whether its status depends on the [`RunningMoves`] of its cluster.
    pub fn may_be_running(&self) -> bool {
        let is_move = |edit: &Edit| matches!(edit.thing, Resource::Replicas { .. });

        self.status == Status::Done && self.edits.iter().any(is_move)
    }
}
