//! AlterPartition (56), v2-3. The leader of a partition changes its ISR (KIP-497, KIP-903).

use std::collections::BTreeMap;

use kt_formats::wire::messages::alter_partition_response::{PartitionData, TopicData};
use kt_formats::wire::messages::{AlterPartitionRequest, AlterPartitionResponse, BrokerId};
use uuid::Uuid;

use super::shared::broker_ids;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::controller::isr::ProposedIsr;
use crate::metadata::PartitionImage;
use kt_formats::wire::ErrorCode;

/// First version with the epochs of the replicas.
const EPOCHS: i16 = 3;

pub async fn handle(cx: &RequestContext, req: AlterPartitionRequest) -> AlterPartitionResponse {
    let mut proposals = Vec::new();
    for topic in &req.topics {
        for p in &topic.partitions {
            let isr = match cx.api_version >= EPOCHS {
                true => p
                    .new_isr_with_epochs
                    .iter()
                    .map(|b| (b.broker_id.0, b.broker_epoch))
                    .collect(),
                false => p.new_isr.iter().map(|id| (id.0, -1)).collect(),
            };
            proposals.push(ProposedIsr {
                topic_id: topic.topic_id,
                partition: p.partition_index,
                leader_epoch: p.leader_epoch,
                partition_epoch: p.partition_epoch,
                isr,
                leader_recovery_state: p.leader_recovery_state,
            });
        }
    }
    let altered = async {
        cx.authorize(Operation::ClusterAction, Resource::Cluster)?;
        let leader = (req.broker_id.0, req.broker_epoch);
        cx.node.controller().alter_partition(leader, &proposals).await
    };
    let results = match altered.await {
        Ok(results) => results,
        Err(e) => return AlterPartitionResponse::default().with_error_code(e.code.code()),
    };
    let mut topics: BTreeMap<Uuid, Vec<PartitionData>> = BTreeMap::new();
    for (proposal, result) in proposals.iter().zip(results) {
        let row = respond(proposal.partition, result);
        topics.entry(proposal.topic_id).or_default().push(row);
    }
    let topic = |(id, partitions)| TopicData::default().with_topic_id(id).with_partitions(partitions);
    AlterPartitionResponse::default().with_topics(topics.into_iter().map(topic).collect())
}

fn respond(index: i32, result: Result<PartitionImage, ErrorCode>) -> PartitionData {
    let answer = PartitionData::default().with_partition_index(index);
    match result {
        Ok(p) => answer
            .with_leader_id(BrokerId(p.leader))
            .with_leader_epoch(p.leader_epoch)
            .with_isr(broker_ids(&p.isr))
            .with_leader_recovery_state(p.leader_recovery_state)
            .with_partition_epoch(p.partition_epoch),
        Err(code) => answer.with_error_code(code.code()),
    }
}
