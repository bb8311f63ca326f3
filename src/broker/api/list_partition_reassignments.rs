//! ListPartitionReassignments (46), v0. Lists ongoing reassignments (KIP-455).

use std::collections::HashSet;

use kt_formats::wire::messages::list_partition_reassignments_response::{
    OngoingPartitionReassignment, OngoingTopicReassignment,
};
use kt_formats::wire::messages::{ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse};

use super::shared::{broker_ids, text, topic_name};
use crate::api::request::{Operation, RequestContext, Resource};

pub async fn handle(cx: &RequestContext, req: ListPartitionReassignmentsRequest) -> ListPartitionReassignmentsResponse {
    let answer = ListPartitionReassignmentsResponse::default().with_error_message(None);
    if let Err(e) = cx.authorize(Operation::Describe, Resource::Cluster) {
        let partition = |index: &i32| OngoingPartitionReassignment::default().with_partition_index(*index);
        let requested = req.topics.iter().flatten().map(|t| {
            OngoingTopicReassignment::default()
                .with_name(t.name.clone())
                .with_partitions(t.partition_indexes.iter().map(partition).collect())
        });
        return answer
            .with_topics(requested.collect())
            .with_error_code(e.code.code())
            .with_error_message(Some(text(&e.text())));
    }
    let named = req.topics.iter().flatten();
    let named: HashSet<_> = named
        .flat_map(|t| t.partition_indexes.iter().map(|p| (t.name.as_str(), *p)))
        .collect();
    let is_wanted = |topic: &str, partition: i32| req.topics.is_none() || named.contains(&(topic, partition));
    let image = cx.image();
    let ongoing = image.topics.values().filter_map(|topic| {
        let moves: Vec<_> = (0..)
            .zip(&topic.partitions)
            .filter(|(index, p)| p.is_reassigning() && is_wanted(&topic.name, *index))
            .map(|(index, p)| {
                OngoingPartitionReassignment::default()
                    .with_partition_index(index)
                    .with_replicas(broker_ids(&p.replicas))
                    .with_adding_replicas(broker_ids(&p.adding_replicas))
                    .with_removing_replicas(broker_ids(&p.removing_replicas))
            })
            .collect();
        let row = OngoingTopicReassignment::default().with_name(topic_name(&topic.name));
        (!moves.is_empty()).then(|| row.with_partitions(moves))
    });
    answer.with_topics(ongoing.collect())
}
