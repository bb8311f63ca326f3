//! Requests to the share coordinators (Kafka: `DefaultStatePersister`, `PersisterStateManager`). The state of a share
//! partition is on the broker that leads its partition of `__share_group_state`. Requests go there, or directly to the
//! coordinator if it is on this node.

use std::collections::{BTreeMap, HashMap};
use std::sync::Weak;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::Instant;
use uuid::Uuid;

use super::coordinator::wire::{
    DeletePartition, DeleteShareGroupStateRequest, InitializePartition, InitializeShareGroupStateRequest,
    ReadPartition, ReadShareGroupStateRequest, ReadShareGroupStateSummaryRequest, SummaryPartition, WritePartition,
    WriteShareGroupStateRequest,
};
use super::coordinator::{ByTopic, ShareCoordinator, ShareKey, ShareState, StateRequest, StateWrite};
use super::session::IdPartition;
use crate::metadata::names;
use crate::node::Node;
use kt_formats::wire::ErrorCode;

/// How long to look for the coordinator of a state.
const TIMEOUT: Duration = Duration::from_secs(5);

/// How long to wait before another attempt, unless the metadata changes earlier.
const RETRY: Duration = Duration::from_millis(50);

/// The result for each share partition.
pub type Outcomes<T> = HashMap<IdPartition, Result<T, ErrorCode>>;

/// Reads and changes the states of share partitions.
#[derive(Debug)]
pub struct Persister {
    node: Weak<Node>,
    coordinator: ShareCoordinator,
}

impl Persister {
    pub fn new(node: Weak<Node>, coordinator: ShareCoordinator) -> Self {
        Self { node, coordinator }
    }

    /// The coordinator on this node.
    pub fn coordinator(&self) -> &ShareCoordinator {
        &self.coordinator
    }

    /// Creates or resets states, each with its start offset. With -1, the first reader sets it.
    pub async fn initialize(
        &self,
        group_id: &str,
        state_epoch: i32,
        partitions: Vec<(IdPartition, i64)>,
    ) -> Outcomes<()> {
        let ask = |((topic_id, partition), start_offset)| {
            let asked = InitializePartition {
                partition,
                state_epoch,
                start_offset,
            };
            (topic_id, asked)
        };
        let asked = partitions.into_iter().map(ask).collect();
        without_content(self.send::<InitializeShareGroupStateRequest>(group_id, asked).await)
    }

    /// Returns the state to the leader of the partition.
    ///
    /// # Errors
    /// See [`ShareCoordinator::read`].
    pub async fn read(&self, key: &ShareKey, leader_epoch: i32) -> Result<ShareState, ErrorCode> {
        let asked = ReadPartition {
            partition: key.partition,
            leader_epoch,
        };
        let answer = self.send_one::<ReadShareGroupStateRequest>(key, asked).await?;
        Ok(ShareState {
            state_epoch: answer.state_epoch,
            leader_epoch,
            start_offset: answer.start_offset,
            delivery_complete_count: -1,
            batches: answer.state_batches.into_iter().map(Into::into).collect(),
        })
    }

    /// Changes the state.
    ///
    /// # Errors
    /// See [`ShareCoordinator::write`].
    pub async fn write(&self, key: &ShareKey, write: &StateWrite) -> Result<(), ErrorCode> {
        let asked = WritePartition {
            partition: key.partition,
            state_epoch: write.state_epoch,
            leader_epoch: write.leader_epoch,
            start_offset: write.start_offset,
            delivery_complete_count: write.delivery_complete_count,
            state_batches: write.batches.iter().copied().map(Into::into).collect(),
        };
        self.send_one::<WriteShareGroupStateRequest>(key, asked).await.map(drop)
    }

    /// Deletes states.
    pub async fn delete(&self, group_id: &str, partitions: Vec<IdPartition>) -> Outcomes<()> {
        let ask = |(topic_id, partition)| (topic_id, DeletePartition { partition });
        let asked = partitions.into_iter().map(ask).collect();
        without_content(self.send::<DeleteShareGroupStateRequest>(group_id, asked).await)
    }

    /// Returns the offsets and epochs of states. The start offset is -1 if there is no state.
    pub async fn summaries(&self, group_id: &str, partitions: Vec<IdPartition>) -> Outcomes<ShareState> {
        let ask = |(topic_id, partition)| {
            let asked = SummaryPartition {
                partition,
                leader_epoch: -1,
            };
            (topic_id, asked)
        };
        let asked = partitions.into_iter().map(ask).collect();
        let answers = self.send::<ReadShareGroupStateSummaryRequest>(group_id, asked).await;
        let summaries = answers.into_iter().map(|(id, answer)| {
            let summary = answer.map(|answer| ShareState {
                state_epoch: answer.state_epoch,
                leader_epoch: answer.leader_epoch,
                start_offset: answer.start_offset,
                delivery_complete_count: answer.delivery_complete_count,
                batches: Vec::new(),
            });
            (id, summary)
        });
        summaries.collect()
    }

    async fn send_one<R: StateRequest>(&self, key: &ShareKey, asked: R::Partition) -> Result<R::Answer, ErrorCode> {
        let mut outcomes = self.send::<R>(&key.group_id, vec![(key.topic_id, asked)]).await;
        let outcome = outcomes.remove(&(key.topic_id, key.partition));
        outcome.unwrap_or(Err(ErrorCode::UNKNOWN_SERVER_ERROR))
    }

    /// Sends one request to each broker that coordinates some of the partitions. Repeats what failed because a
    /// coordinator has moved or does not answer.
    async fn send<R: StateRequest>(&self, group_id: &str, asked: Vec<(Uuid, R::Partition)>) -> Outcomes<R::Answer> {
        let mut outcomes = Outcomes::with_capacity(asked.len());
        let Some(node) = self.node.upgrade() else {
            return outcomes;
        };
        let (mut changes, mut shutdown) = (node.quorum().watch(), node.shutdown_signal());
        let deadline = Instant::now() + TIMEOUT;
        let mut open = asked;
        while !open.is_empty() {
            changes.borrow_and_update();
            let may_retry = Instant::now() < deadline && !shutdown.has_begun() && has_topic(&node);
            let mut by_coordinator: BTreeMap<Option<i32>, Vec<(Uuid, R::Partition)>> = BTreeMap::new();
            for (topic_id, asked) in std::mem::take(&mut open) {
                let key = ShareKey {
                    group_id: group_id.to_owned(),
                    topic_id,
                    partition: R::index(&asked),
                };
                let coordinator = node.leader_of(names::SHARE_GROUP_STATE, self.coordinator.partition_for(&key));
                by_coordinator.entry(coordinator).or_default().push((topic_id, asked));
            }
            let mut calls = Vec::with_capacity(by_coordinator.len());
            for (coordinator, asked) in by_coordinator {
                calls.push(self.call::<R>(&node, coordinator, group_id, asked));
            }
            for (asked, mut answers) in join_all(calls).await {
                for (topic_id, asked) in asked {
                    let id = (topic_id, R::index(&asked));
                    match answers.remove(&id).unwrap_or(Err(ErrorCode::UNKNOWN_SERVER_ERROR)) {
                        Err(code) if may_retry && is_transient(code) => open.push((topic_id, asked)),
                        outcome => {
                            outcomes.insert(id, outcome);
                        }
                    }
                }
            }
            if !open.is_empty() {
                tokio::select! {
                    () = tokio::time::sleep(RETRY) => {}
                    _ = changes.changed() => {}
                    () = shutdown.begun() => {}
                }
            }
        }
        outcomes
    }

    /// Sends a request to one coordinator. Returns what was asked and the answers.
    async fn call<R: StateRequest>(
        &self,
        node: &Node,
        coordinator: Option<i32>,
        group_id: &str,
        asked: Vec<(Uuid, R::Partition)>,
    ) -> (Vec<(Uuid, R::Partition)>, Outcomes<R::Answer>) {
        let mut topics: ByTopic<R::Partition> = Vec::new();
        for (topic_id, asked) in &asked {
            match topics.last_mut().filter(|(id, _)| id == topic_id) {
                Some((_, partitions)) => partitions.push(asked.clone()),
                None => topics.push((*topic_id, vec![asked.clone()])),
            }
        }
        let request = R::new(group_id, topics);
        let response = match coordinator {
            Some(id) if id == node.id() => Ok(self.coordinator.handle(request).await),
            Some(id) => node.call_broker(id, &request).await,
            None => Err(ErrorCode::COORDINATOR_NOT_AVAILABLE),
        };
        let answers = match response {
            Ok(response) => {
                let results = R::results(response).into_iter();
                let outcomes = results.flat_map(|(topic_id, answers)| {
                    let outcomes = answers.into_iter().map(R::outcome);
                    outcomes.map(move |(partition, outcome)| ((topic_id, partition), outcome))
                });
                outcomes.collect()
            }
            Err(code) => {
                let failed = |(topic_id, asked): &(Uuid, R::Partition)| ((*topic_id, R::index(asked)), Err(code));
                asked.iter().map(failed).collect()
            }
        };
        (asked, answers)
    }
}

fn has_topic(node: &Node) -> bool {
    node.image().topic(names::SHARE_GROUP_STATE).is_some()
}

/// Whether another attempt may succeed, perhaps at another broker.
fn is_transient(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::NOT_COORDINATOR
            | ErrorCode::COORDINATOR_NOT_AVAILABLE
            | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
            | ErrorCode::NETWORK_EXCEPTION
    )
}

fn without_content<T>(answers: Outcomes<T>) -> Outcomes<()> {
    let outcomes = answers.into_iter();
    outcomes.map(|(id, outcome)| (id, outcome.map(drop))).collect()
}
