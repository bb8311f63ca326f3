//! Runs one of MirrorMaker 2's three connectors inside a Kafka Connect worker.
//!
//! A *flow* mirrors one source cluster to one target cluster. On its own, it copies records, writes checkpoints and
//! emits heartbeats. As a connector, it does only one of those, which is its [`Role`], and the worker is its [`Host`].
//!
//! The worker provides the target's clients and the offsets topic. It also assigns the tasks, so a hosted flow joins no
//! consumer group.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::rc::Rc;

use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::record::Record;
use kt_records::storage::Topic;
use tokio::sync::watch;

use super::checkpoints::Checkpoints;
use super::share::Share;
use super::shift::AssignedPartition;
use super::survey::TopicSurvey;
use super::trouble::Warnings;
use super::{Flow, Rewritten, flow, heartbeats};
use crate::Error;
use crate::mirror::Result;

/// Which of MirrorMaker 2's three connectors to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Source,
    Checkpoint,
    Heartbeat,
}

/// The callbacks through which a connector uses its worker.
pub trait Hooks: Debug {
    /// Whether the worker's converters or transforms may change records.
    fn rewrites(&self) -> bool;

    /// Transforms a record that is bound for partition `to`. Appends one record to `out`, or none to drop it.
    ///
    /// # Errors
    /// The record cannot be transformed. The connector then fails.
    fn rewrite(&self, to: &TopicPartition, record: &Record<'_>, out: &mut Rewritten) -> Result;

    /// How to create a topic that a transform has chosen, if the connector's config says so.
    ///
    /// # Errors
    /// Any error makes the connector fail.
    fn new_topic(&self, name: &str) -> Result<Option<Topic>>;

    /// Reports that the connector writes to this topic.
    fn uses(&self, topic: &str);

    /// Reports that the connector has written a heartbeat or a checkpoint. Kafka's worker then stores offset 0 for this
    /// Connect source partition.
    fn has_written(&self, _partition: serde_json::Value) {}
}

/// The worker that runs a connector. The worker's cluster is the target of the flow.
#[derive(Debug)]
pub struct Host {
    pub connector: String,
    pub producer: Properties,
    pub consumer: Properties,
    pub admin: Properties,
    /// The worker's topic for positions. If it is `None`, the flow uses MirrorMaker 2's offsets topic.
    pub offsets_topic: Option<String>,
    /// Set if the connector runs with exactly-once.
    pub transactional_id: Option<String>,
    pub hooks: Rc<dyn Hooks>,
}

/// Runs a connector until `stop`.
///
/// # Errors
/// The config is invalid, or the flow fails as described for [`super::run`].
pub async fn run_connector(role: Role, config: &Properties, host: Host, stop: impl Future<Output = ()>) -> Result {
    run_task(role, config, host, None, stop).await
}

/// Like [`run_connector`], but does only one task's share of the work, if a share is given.
pub async fn run_task(
    role: Role,
    config: &Properties,
    host: Host,
    share: Option<Share>,
    stop: impl Future<Output = ()>,
) -> Result {
    let mut flow = Flow::of_connector(role, config, host)?;

    // The ACLs are synced once for the whole connector, by its first task.
    if share.as_ref().is_some_and(|share| !share.is_first) {
        flow.sync_acls = None;
    }
    match role {
        Role::Source => flow.task_partitions = share,
        Role::Checkpoint => flow.task_groups = share,
        Role::Heartbeat => {}
    }

    // A disabled connector has nothing to do.
    let flow = &flow;
    if !flow.is_enabled {
        return Ok(());
    }

    let (stop_sender, stop_receiver) = watch::channel(false);
    let work = async {
        match role {
            Role::Source => flow::run(flow, stop_receiver).await,
            Role::Checkpoint => flow::unless_stopped(&stop_receiver, run_checkpoints(flow))
                .await
                .unwrap_or(Ok(())),
            Role::Heartbeat => {
                flow.report_topic_use(&flow.heartbeats.name);
                let (heartbeat_loop, _) = heartbeats::beat(flow);
                flow::unless_stopped(&stop_receiver, heartbeat_loop).await;
                Ok(())
            }
        }
    };
    let forward_stop = async {
        stop.await;
        stop_sender.send_replace(true);
        std::future::pending().await
    };
    tokio::select! {
        result = work => result.map_err(Error::into),
        never = forward_stop => never,
    }
}

/// Writes the checkpoints of the topics that have a copy, and starts over whenever those topics change.
#[boxed(?Send)]
async fn run_checkpoints(flow: &Flow) -> crate::error::Result {
    let source = flow.source.admin().await?;
    let target = flow.target.admin().await?;
    let interval = flow.checkpoint_interval();
    flow.report_topic_use(&flow.checkpoints.name);

    // The first pass of the loop has no topics. It only waits until the survey has found some.
    let mut topics = Vec::new();
    let mut warnings = Warnings::default();
    loop {
        // Standalone processes divide the partitions into slots. This connector needs all, so it uses a single slot.
        let slot_count = 1;
        let assigned = AssignedPartition::in_slots(flow, &topics, &BTreeSet::from([0]), slot_count);

        let topics_changed = async {
            loop {
                let mut survey = TopicSurvey::new(flow, &source, &target);
                match survey.already_copied().await {
                    Ok(current) if current != topics => return Ok(current),
                    Ok(_) => {}
                    Err(e) if e.is_retriable() => survey.problems.push(e.to_string()),
                    Err(e) => return Err(e),
                }
                warnings.set(flow, survey.problems);
                tokio::time::sleep(interval).await;
            }
        };
        topics = tokio::select! {
            current = topics_changed => current?,
            never = Checkpoints::new(flow, &source, &target, &assigned).run() => match never {},
        };
    }
}
