//! Keeps topics of one cluster in another, with the configuration, the topics and the formats of MirrorMaker 2.
//!
//! A flow leads from one cluster to another. Its state is on the clusters, where MirrorMaker 2 keeps it, so either can
//! continue the other's work.
//!
//! The position of each source partition is stored under a key in the target's offsets topic. The partition of that
//! topic which the key hashes to is its *slot*. All processes of a flow join a consumer group on the offsets topic, and
//! each copies the source partitions of the slots that it is assigned. A slot has its own transactional id, so its new
//! owner fences the old one, and nobody else.

mod checkpoints;
mod config;
mod due;
mod flow;
mod formats;
mod heartbeats;
mod hosted;
mod internal;
mod names;
mod positions;
mod rewritten;
mod search;
mod share;
mod shift;
mod survey;
mod trail;
mod trouble;
mod writer;

use std::time::Duration;

use futures_util::future::join_all;
use kt_formats::boxed;
use tokio::sync::watch;

pub use config::{Config, Flow};
pub use hosted::{Hooks, Host, Role, run_connector};
pub use rewritten::Rewritten;
pub use survey::Listed;
#[doc(hidden)]
pub use {
    hosted::run_task,
    share::{Share, watch_work},
};

use crate::Result;

/// How long the flows wait for the first heartbeats, whose topics they mirror.
const HEAD_START: Duration = Duration::from_secs(2);

/// Runs all flows until `stop` or until one fails. Then all write what they have read, and store their positions.
///
/// A cluster or a leader that is away is waited for, however long it takes.
///
/// # Errors
/// What does not go away by itself, such as a missing permission or a record that the target refuses.
pub async fn run(config: &Config, stop: impl Future<Output = ()>) -> Result {
    let (stopping, stopped) = watch::channel(false);
    let (mut hearts, mut first_beats) = (Vec::new(), Vec::new());
    for flow in &config.flows {
        let (beats, first_beat) = heartbeats::beat(flow);
        hearts.push(beats);
        first_beats.push(first_beat);
    }
    let flows = async {
        let _ = tokio::time::timeout(HEAD_START, join_all(first_beats)).await;
        let ends = config.flows.iter().filter(|flow| flow.is_enabled).map(async |flow| {
            let end = flow::run(flow, stopped.clone()).await;
            stopping.send_replace(true);
            end.map_err(|e| flow.blame(&e))
        });
        let ends = join_all(ends).await;
        flow::stopped(stopped.clone()).await;
        ends.into_iter().collect()
    };
    let signal = async {
        stop.await;
        stopping.send_replace(true);
    };
    let beside = async {
        tokio::join!(signal, join_all(hearts));
        std::future::pending().await
    };
    tokio::select! {
        end = flows => end,
        never = beside => never,
    }
}

/// What a flow would copy. Changes nothing.
///
/// # Errors
/// A cluster does not answer, or refuses.
#[boxed(?Send)]
pub async fn dry_run(flow: &Flow) -> Result<Vec<Listed>> {
    survey::list(flow).await.map_err(|e| flow.blame(&e))
}

/// The name that releases had for [`dry_run`].
#[doc(hidden)]
pub use dry_run as rehearse;
