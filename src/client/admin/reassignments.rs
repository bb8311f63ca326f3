//! Starts, cancels and lists partition reassignments, and triggers leader elections (KIP-455, KIP-460).

use indexmap::IndexMap;
use kt_formats::boxed;
use kt_formats::wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use kt_formats::wire::messages::elect_leaders_request::TopicPartitions;
use kt_formats::wire::messages::list_partition_reassignments_request::ListPartitionReassignmentsTopics;
use kt_formats::wire::messages::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, ElectLeadersRequest, ElectLeadersResponse,
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse,
};

use super::versions::RewordTooOld;
use super::*;
use kt_formats::TopicPartition;

/// A reassignment in progress (Kafka: `PartitionReassignment`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionReassignment {
    /// All replicas, including those being added or removed.
    pub replicas: Vec<i32>,
    pub adding_replicas: Vec<i32>,
    pub removing_replicas: Vec<i32>,
}

/// Kafka: `ElectionType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum ElectionType {
    /// Makes the first replica the leader.
    Preferred = 0,
    /// Makes a replica outside the ISR the leader if no other can be, which may lose records.
    Unclean = 1,
}

impl ElectionType {
    /// The name in Kafka's enum.
    pub fn name(self) -> &'static str {
        match self {
            Self::Preferred => "PREFERRED",
            Self::Unclean => "UNCLEAN",
        }
    }
}

impl Admin {
    /// Kafka: `alterPartitionReassignments`. Sets new replicas; `None` cancels a reassignment in progress.
    #[boxed]
    pub async fn alter_partition_reassignments(
        &self,
        targets: &[(TopicPartition, Option<Vec<i32>>)],
    ) -> Result<Items<TopicPartition, ()>, AdminError> {
        let allow_factor_change = true;
        self.alter_partition_reassignments_with(targets, allow_factor_change)
            .await
    }

    /// Like [`Admin::alter_partition_reassignments`]. Without `allow_factor_change`, the controller refuses to change
    /// the replication factor (KIP-860).
    #[boxed]
    pub async fn alter_partition_reassignments_with(
        &self,
        targets: &[(TopicPartition, Option<Vec<i32>>)],
        allow_factor_change: bool,
    ) -> Result<Items<TopicPartition, ()>, AdminError> {
        let make = |_| {
            let mut topics: IndexMap<&str, Vec<ReassignablePartition>> = IndexMap::new();
            for (tp, replicas) in targets {
                let partition = ReassignablePartition::default()
                    .with_partition_index(tp.partition)
                    .with_replicas(replicas.as_deref().map(broker_ids));
                topics.entry(&tp.topic).or_default().push(partition);
            }
            let topic = |(name, partitions)| {
                ReassignableTopic::default()
                    .with_name(topic_name(name))
                    .with_partitions(partitions)
            };
            AlterPartitionReassignmentsRequest::default()
                .with_topics(topics.into_iter().map(topic).collect())
                .with_timeout_ms(self.timeout_ms())
                .with_allow_replication_factor_change(allow_factor_change)
        };
        let judge = |response: &AlterPartitionReassignmentsResponse| retry_if_not_controller([response.error_code]);

        // Version 0 always allows the factor to change. A request that forbids it fails at such a broker, with this
        // message of Kafka's client.
        let too_old_message = |_| {
            "The broker does not support the AllowReplicationFactorChange option for the AlterPartitionReassignments \
             API. Consider re-sending the request without the option or updating the server version"
                .to_owned()
        };
        let response = self.request("alterPartitionReassignments", Target::Controller, make, judge);
        let response = response.await.reword_if_too_old(too_old_message)?;
        ApiError::check(response.error_code, response.error_message.as_deref())?;

        let mut items = Items::new();
        for topic in &response.responses {
            for partition in &topic.partitions {
                let tp = TopicPartition::new(topic.name.as_str(), partition.partition_index);
                items.push((
                    tp,
                    ApiError::check(partition.error_code, partition.error_message.as_deref()),
                ));
            }
        }

        // The results are returned in the order of `targets`.
        let mut by_partition = ResultsByKey::new(items);
        Ok(targets.iter().map(|(tp, _)| by_partition.take(tp)).collect())
    }

    /// Kafka: `listPartitionReassignments`, for the given partitions or all. Sorted by partition.
    #[boxed]
    pub async fn list_partition_reassignments(
        &self,
        partitions: Option<&[TopicPartition]>,
    ) -> Result<Vec<(TopicPartition, PartitionReassignment)>, AdminError> {
        let make = |_| {
            let topic = |(name, indexes)| {
                ListPartitionReassignmentsTopics::default()
                    .with_name(topic_name(name))
                    .with_partition_indexes(indexes)
            };
            ListPartitionReassignmentsRequest::default()
                .with_topics(partitions.map(|partitions| by_topic(partitions).into_iter().map(topic).collect()))
                .with_timeout_ms(self.timeout_ms())
        };
        let judge = |response: &ListPartitionReassignmentsResponse| retry_if_not_controller([response.error_code]);
        let response = self
            .request("listPartitionReassignments", Target::Controller, make, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())?;

        let mut reassignments = Vec::new();
        for topic in &response.topics {
            for partition in &topic.partitions {
                let reassignment = PartitionReassignment {
                    replicas: ids(&partition.replicas),
                    adding_replicas: ids(&partition.adding_replicas),
                    removing_replicas: ids(&partition.removing_replicas),
                };
                reassignments.push((
                    TopicPartition::new(topic.name.as_str(), partition.partition_index),
                    reassignment,
                ));
            }
        }
        reassignments.sort_by(|a, b| a.0.cmp(&b.0));
        Ok(reassignments)
    }

    /// Kafka: `electLeaders`, for the given partitions, or for all with `None`.
    ///
    /// A given partition that needs no election fails with `ELECTION_NOT_NEEDED`. With `None`, the result contains only
    /// the partitions that had an election. Results stay in response order, which callers need to reproduce the order
    /// of Java's maps.
    #[boxed]
    pub async fn elect_leaders(
        &self,
        election: ElectionType,
        partitions: Option<&[TopicPartition]>,
    ) -> Result<Items<TopicPartition, ()>, AdminError> {
        let make = |_| {
            let topic = |(name, indexes)| {
                TopicPartitions::default()
                    .with_topic(topic_name(name))
                    .with_partitions(indexes)
            };
            ElectLeadersRequest::default()
                .with_topic_partitions(
                    partitions.map(|partitions| by_topic(partitions).into_iter().map(topic).collect()),
                )
                .with_timeout_ms(self.timeout_ms())
                .with_election_type(election as i8)
        };
        let judge = |response: &ElectLeadersResponse| retry_if_not_controller([response.error_code]);

        // An older request has no election type, and always elects the preferred leader.
        const FIRST_WITH_ELECTION_TYPE: i16 = 1;
        let spec = self.spec("electLeaders", Target::Controller);
        let spec = spec.require_version_if(FIRST_WITH_ELECTION_TYPE, election != ElectionType::Preferred);

        // Kafka's client words the error of an older broker in one way before 4.4, and in another since then.
        let too_old_message = |_| "API Version 0 only supports PREFERRED election type".to_owned();
        let response = self
            .router
            .call(spec, make, judge)
            .await
            .reword_if_too_old(too_old_message);
        let response = response.reword_for_kafka_4_4(|_| ("UNCLEAN".to_owned(), FIRST_WITH_ELECTION_TYPE))?;
        ApiError::check(response.error_code, None)?;

        let mut items = Items::new();
        for topic in &response.replica_election_results {
            for partition in &topic.partition_result {
                let tp = TopicPartition::new(topic.topic.as_str(), partition.partition_id);
                items.push((
                    tp,
                    ApiError::check(partition.error_code, partition.error_message.as_deref()),
                ));
            }
        }
        Ok(items)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_unknown_partition_cannot_be_reassigned_or_elected() {
        let Some(admin) = live::admin().await else { return };
        let missing = TopicPartition::new("client-no-such-topic", 0);
        let items = admin
            .alter_partition_reassignments(&[(missing.clone(), None)])
            .await
            .unwrap();
        assert_eq!(
            items[0].1.as_ref().unwrap_err().code,
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        );
        assert_eq!(
            admin
                .list_partition_reassignments(Some(std::slice::from_ref(&missing)))
                .await
                .unwrap(),
            []
        );
        let items = admin
            .elect_leaders(ElectionType::Preferred, Some(&[missing]))
            .await
            .unwrap();
        assert_eq!(
            items[0].1.as_ref().unwrap_err().code,
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        );
    }
}
