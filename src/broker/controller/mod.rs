//! The active controller: the only writer of the cluster's metadata (Kafka: `QuorumController`). Every controller has
//! one of these, and the leader of the quorum is active.
//!
//! - [`brokers`]: registration, heartbeats, fencing, controlled shutdown
//! - `partition_change`: a partition's next leader, ISR and replicas
//! - [`isr`], [`elections`], [`reassign`], [`directories`]: what brokers and administrators ask for
//!
//! Every change goes through `change(|image| ...)`, which plans records against the latest image and returns once they
//! are committed.

pub mod brokers;
pub mod directories;
pub mod elections;
pub mod isr;
mod partition_change;
pub(crate) mod periodic;
pub mod reassign;
mod sessions;
#[cfg(test)]
mod tests;

use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::watch;

use crate::config::{BrokerConfig, SharedConfig, key};
use crate::metadata::{MetadataImage, MetadataRecord, RequestError};
use crate::raft::RaftNode;
use crate::tasks::clock::Clock;
use kt_formats::wire::ErrorCode;
use sessions::Sessions;

pub struct Controller {
    quorum: Arc<RaftNode>,
    config: SharedConfig,
    /// Has the records that a new cluster starts with.
    log_dir: PathBuf,
    sessions: Mutex<Sessions>,
    clock: Clock,
    /// The last epoch in which this controller has begun to accept changes.
    term: watch::Sender<i32>,
}

impl std::fmt::Debug for Controller {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Controller").finish_non_exhaustive()
    }
}

impl Controller {
    pub fn new(quorum: Arc<RaftNode>, config: SharedConfig, log_dir: PathBuf, clock: Clock) -> Self {
        Self {
            quorum,
            config,
            log_dir,
            sessions: Mutex::default(),
            clock,
            term: watch::Sender::new(-1),
        }
    }

    pub fn quorum(&self) -> &Arc<RaftNode> {
        &self.quorum
    }

    fn config(&self) -> Arc<BrokerConfig> {
        self.config.read().clone()
    }

    /// The time for the brokers' sessions.
    fn now_ms(&self) -> i64 {
        self.clock.steady_ms()
    }

    /// Changes the metadata. `plan` gets the latest image and returns the records to append and the result of this
    /// call. An empty list changes nothing. No other change runs at the same time. When this returns, the change is
    /// committed and in this node's image.
    ///
    /// # Errors
    /// See [`RaftNode::change`].
    pub async fn change<T>(
        &self,
        plan: impl FnOnce(&MetadataImage) -> Result<(Vec<MetadataRecord>, T), RequestError>,
    ) -> Result<T, RequestError> {
        self.change_at(|image, _| plan(image)).await
    }

    /// Like [`Self::change`]. `plan` also gets the offset of the first new record.
    ///
    /// # Errors
    /// See [`RaftNode::change`].
    pub async fn change_at<T>(
        &self,
        plan: impl FnOnce(&MetadataImage, i64) -> Result<(Vec<MetadataRecord>, T), RequestError>,
    ) -> Result<T, RequestError> {
        self.ensure_active().await?;
        self.quorum.change(plan).await
    }

    /// Waits until this controller accepts changes, if it was elected.
    async fn ensure_active(&self) -> Result<(), ErrorCode> {
        let epoch = self.quorum.status().epoch;
        if *self.term.borrow() == epoch && self.quorum.is_active() {
            return Ok(());
        }
        let (mut term, mut status) = (self.term.subscribe(), self.quorum.watch());
        let me = Some(self.quorum.me().id);
        tokio::select! {
            begun = term.wait_for(|term| *term >= epoch) => begun.is_ok(),
            _ = status.wait_for(|s| s.leader_id != me || s.epoch != epoch) => false,
        }
        .then_some(())
        .ok_or(ErrorCode::NOT_CONTROLLER)
    }

    /// Begins to accept changes after an election. Brokers have three quarters of the session timeout to send their
    /// next heartbeat. `own_epoch` is the epoch of the broker in this process, if there is one: an earlier run of it
    /// cannot be alive.
    ///
    /// # Errors
    /// The first records cannot be read or written.
    pub async fn begin_term(&self, own_epoch: i64) -> Result<(), RequestError> {
        let (image, me) = (self.quorum.image(), self.quorum.me().id);
        let possibly_alive = image.brokers.values().filter(|b| b.id != me || b.epoch == own_epoch);
        let config = self.config();
        let quarter_ms = config.i64(key!("broker.session.timeout.ms")) / 4;
        self.sessions
            .lock()
            .restart(possibly_alive.map(|b| b.id), self.now_ms() - quarter_ms);
        let epoch = self.quorum.status().epoch;
        let min_isr = config.i64(key!("min.insync.replicas"));
        self.quorum
            .prepare_metadata_as(config.releases().starts_as, &self.log_dir, min_isr)
            .await?;
        self.term.send_replace(epoch);
        Ok(())
    }
}
