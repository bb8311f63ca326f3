//! Asks the controller to change the ISR of the partitions that this broker leads (Kafka: `AlterPartitionManager`,
//! `ReplicaManager.maybeShrinkIsr`; KIP-497).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexMap;
use kt_formats::wire::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};
use kt_formats::wire::messages::{AlterPartitionRequest, BrokerId};
use uuid::Uuid;

use super::Partition;
use super::partition::Leadership;
use super::replication::{IsrOutcome, IsrState};
use crate::config::key;
use crate::node::Node;
use kt_formats::wire::ErrorCode;

/// How long to wait before another attempt after the controller did not answer.
const BACKOFF: Duration = Duration::from_millis(50);

type Proposal = (Arc<Partition>, Leadership, Vec<(i32, i64)>);

/// Runs until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    let mut shutdown = node.shutdown_signal();
    loop {
        let max_lag_ms = u64::try_from(node.config().i64(key!("replica.lag.time.max.ms"))).unwrap_or(0);
        let candidates = tokio::select! {
            isr_candidates = node.replicas().next_isr_candidates() => isr_candidates,
            () = tokio::time::sleep(Duration::from_millis((max_lag_ms / 2).max(1))) => node.replicas().partitions(),
            () = shutdown.begun() => return,
        };
        let now_ms = node.clock().steady_ms();
        let propose = |partition: Arc<Partition>| {
            let (leadership, isr) = partition.propose_isr(now_ms)?;
            Some((partition, leadership, isr))
        };
        let proposals: Vec<Proposal> = candidates.into_iter().filter_map(propose).collect();
        if !proposals.is_empty() && !submit(&node, &proposals).await {
            // A follower becomes a candidate again with its next fetch.
            tokio::time::sleep(BACKOFF).await;
        }
    }
}

/// Returns whether the controller has answered.
async fn submit(node: &Arc<Node>, proposals: &[Proposal]) -> bool {
    let mut topics: IndexMap<Uuid, Vec<PartitionData>> = IndexMap::new();
    for (partition, leadership, isr) in proposals {
        let member = |(id, epoch): &(i32, i64)| {
            // The leader knows its own epoch best.
            let epoch = match *id == node.id() {
                true => node.registration().epoch(),
                false => *epoch,
            };
            BrokerState::default()
                .with_broker_id(BrokerId(*id))
                .with_broker_epoch(epoch)
        };
        let data = PartitionData::default()
            .with_partition_index(partition.tp.partition)
            .with_leader_epoch(leadership.leader_epoch)
            .with_new_isr_with_epochs(isr.iter().map(member).collect())
            .with_partition_epoch(leadership.partition_epoch);
        topics.entry(partition.topic_id).or_default().push(data);
    }
    let topic = |(id, partitions)| TopicData::default().with_topic_id(id).with_partitions(partitions);
    let request = AlterPartitionRequest::default()
        .with_broker_id(BrokerId(node.id()))
        .with_broker_epoch(node.registration().epoch())
        .with_topics(topics.into_iter().map(topic).collect());
    let response = node.call_controller(&request).await;
    let mut answers: HashMap<(Uuid, i32), IsrOutcome> = HashMap::new();
    let is_answered = match response {
        Ok(response) => {
            for topic in &response.topics {
                for p in &topic.partitions {
                    let answer = match ErrorCode::from(p.error_code) {
                        ErrorCode::NONE => IsrOutcome::Accepted(IsrState {
                            leader_epoch: p.leader_epoch,
                            partition_epoch: p.partition_epoch,
                            isr: p.isr.iter().map(|id| id.0).collect(),
                        }),
                        error => {
                            node.debug(|| format!("ISR of {}-{}: {}", topic.topic_id, p.partition_index, error.name()));
                            error.into()
                        }
                    };
                    answers.insert((topic.topic_id, p.partition_index), answer);
                }
            }
            response.error_code == 0
        }
        Err(e) => {
            node.debug(|| format!("cannot change in-sync replicas: {}", e.text()));
            false
        }
    };
    for (partition, ..) in proposals {
        let answer = answers.remove(&(partition.topic_id, partition.tp.partition));
        partition.on_isr_outcome(answer.unwrap_or(IsrOutcome::Unknown), node.clock().steady_ms());
    }
    is_answered
}
