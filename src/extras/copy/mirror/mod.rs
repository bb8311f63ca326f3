//! Mirrors topics from one cluster to another, with MirrorMaker 2's configuration, internal topics and formats.
//!
//! A *flow* copies from one source cluster to one target cluster. Its state is stored on the clusters, where
//! MirrorMaker 2 keeps it, so kt and MirrorMaker 2 can each continue the other's work.
//!
//! The *position* of a source partition says how far the partition has been copied. It is stored under a key in the
//! target's offsets topic, and the partition of that topic to which the key hashes is its *slot*. All processes of a
//! flow join a consumer group on the offsets topic, and each process copies the source partitions of the slots that it
//! is assigned. Each slot has its own transactional id, so a slot's new owner fences only the previous owner.
//!
//! Read the modules in this order:
//!
//! 1. `config` parses the properties file into flows, and `names` selects and names their topics.
//! 2. `flow` runs one flow. It calls `survey` to create the topics in the target, and starts a `shift`, which copies a
//!    fixed set of partitions until the assignment or the topics change.
//! 3. `positions` and `recreation` find where a shift resumes. `writer` produces the records and stores the positions.
//! 4. `trail` maps source offsets to target offsets. `checkpoints` and `search` use it to translate group offsets.
//! 5. `hosted`, `share` and `rewritten` run a flow as a connector in a Kafka Connect worker.
//!
//! The others are helpers: `access` for the ACLs of new topics, `formats` and `internal` for the internal topics,
//! `heartbeats`, `trouble` for warnings, and `due` for timers.

mod access;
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
mod recreation;
mod rewritten;
mod search;
mod share;
mod shift;
mod survey;
pub(crate) mod traces;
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
pub use {
    hosted::run_task,
    share::{Share, watch_work},
};

/// The errors that leave this module have become text, with the name of their flow.
type Result<T = ()> = std::result::Result<T, kt_client::ApiError>;

/// How long the flows wait for the first heartbeats. Those create the heartbeats topics, which the flows mirror.
const FIRST_HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs all flows until `stop` completes or a flow fails. Every flow then writes the records that it has read, and
/// stores its positions.
///
/// A flow waits without a timeout for a cluster or a leader that is unavailable.
///
/// # Errors
/// A flow has hit an error that is not retriable, such as a missing permission or a record that the target rejects.
pub async fn run(config: &Config, stop: impl Future<Output = ()>) -> Result {
    let (stop_sender, stop_receiver) = watch::channel(false);

    let mut heartbeat_loops = Vec::new();
    let mut first_heartbeats = Vec::new();
    for flow in &config.flows {
        let (heartbeat_loop, first_heartbeat) = heartbeats::beat(flow);
        heartbeat_loops.push(heartbeat_loop);
        first_heartbeats.push(first_heartbeat);
    }

    let flows = async {
        let _ = tokio::time::timeout(FIRST_HEARTBEAT_TIMEOUT, join_all(first_heartbeats)).await;

        let runs = config.flows.iter().filter(|flow| flow.is_enabled).map(async |flow| {
            let result = flow::run(flow, stop_receiver.clone()).await;
            // The first flow that ends stops the others.
            stop_sender.send_replace(true);
            result.map_err(|e| flow.with_name(&e))
        });
        let results = join_all(runs).await;

        // If no flow is enabled, the heartbeats still run until the stop.
        flow::stopped(stop_receiver.clone()).await;
        results.into_iter().collect()
    };
    let forward_stop = async {
        stop.await;
        stop_sender.send_replace(true);
    };
    // This future never completes, so only the end of the flows ends the `select!` below.
    let background = async {
        tokio::join!(forward_stop, join_all(heartbeat_loops));
        std::future::pending().await
    };

    tokio::select! {
        result = flows => result,
        never = background => never,
    }
}

/// Lists the topics that a flow would copy, without changing anything.
///
/// # Errors
/// A cluster does not respond, or rejects a request.
#[boxed(?Send)]
pub async fn dry_run(flow: &Flow) -> Result<Vec<Listed>> {
    survey::list(flow).await.map_err(|e| flow.with_name(&e))
}
