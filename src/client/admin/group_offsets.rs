//! Lists, alters and deletes the committed offsets of groups (KIP-88, KIP-396, KIP-496, KIP-709).
//!
//! Each group belongs to one coordinator. `drive_groups` finds the coordinators, calls a closure once for each of them
//! with its groups, and retries according to the `Outcome` that the closure returns for each group. `drive_group` does
//! the same for a single group.
//! `CallNames` name the call in error messages and wait reports.

use futures_util::FutureExt;
use indexmap::{IndexMap, IndexSet};
use kt_formats::boxed;
use kt_formats::wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kt_formats::wire::messages::offset_delete_request::{OffsetDeleteRequestPartition, OffsetDeleteRequestTopic};
use kt_formats::wire::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};
use kt_formats::wire::messages::{
    GroupId, OffsetCommitRequest, OffsetCommitResponse, OffsetDeleteRequest, OffsetFetchRequest, OffsetFetchResponse,
};
use kt_formats::wire::protocol::VersionRange;

use super::driver::{CallNames, NodeOutcomes, Outcome, failed_request_outcome};
use super::*;
use kt_formats::TopicPartition;

/// Kafka: `OffsetAndMetadata`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OffsetAndMetadata {
    pub offset: i64,
    pub leader_epoch: Option<i32>,
    pub metadata: String,
}

impl OffsetAndMetadata {
    pub fn new(offset: i64) -> Self {
        Self {
            offset,
            ..Self::default()
        }
    }
}

/// A group's committed offsets, sorted by partition. `None` marks a requested partition without a commit.
pub type GroupOffsets = Vec<(TopicPartition, Option<OffsetAndMetadata>)>;

/// A group, and the partitions whose offsets to list. `None` lists all partitions that have a committed offset.
type GroupQuery = (String, Option<Vec<TopicPartition>>);

/// A group, and the offsets to commit for it.
type GroupCommit = (String, Vec<(TopicPartition, OffsetAndMetadata)>);

impl Admin {
    /// Kafka: `listConsumerGroupOffsets`. Each group comes with the partitions to list, or with `None` for all
    /// partitions that have a committed offset. Groups with the same coordinator share a request, except at brokers
    /// before 3.0.
    #[boxed]
    pub async fn list_group_offsets(
        &self,
        groups: &[(String, Option<Vec<TopicPartition>>)],
        require_stable: bool,
    ) -> Items<String, GroupOffsets> {
        let keys: Vec<String> = groups.iter().map(|(group, _)| group.clone()).collect();
        let names = CallNames {
            lookup: "offsetFetch(api=FIND_COORDINATOR)",
            request: "offsetFetch(api=OFFSET_FETCH)",
        };
        self.drive_groups(names, &keys, |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move { admin.fetch_offsets_at(spec, groups, &keys, require_stable).await }.boxed()
        })
        .await
    }

    /// Fetches offsets from one coordinator, for those of the `queries` that are about its `group_ids`.
    async fn fetch_offsets_at(
        &self,
        spec: CallSpec,
        queries: &[GroupQuery],
        group_ids: &[String],
        require_stable: bool,
    ) -> NodeOutcomes<String, GroupOffsets> {
        let group_ids: IndexSet<&String> = group_ids.iter().collect();
        let queries: Vec<&GroupQuery> = queries.iter().filter(|(group, _)| group_ids.contains(group)).collect();

        // Version 8 is the first with several groups, and versions after 9 identify topics only by id.
        let batched = CallSpec {
            versions: VersionRange { min: 8, max: 9 },
            ..spec
        };
        let make = |_| batched_fetch(&queries, require_stable);
        match self.router.call(batched, make, |_| Verdict::Done).await {
            Ok(response) => Ok(batched_outcomes(&response)),
            // `tolerates` accepts only `UNSUPPORTED_VERSION`, which means that the broker is too old for version 8.
            Err(e) if self.tolerates(&e) => self.fetch_one_by_one(spec, &queries, require_stable).await,
            Err(e) => Err(e),
        }
    }

    /// Sends one OffsetFetch request per group, for brokers that cannot batch groups.
    async fn fetch_one_by_one(
        &self,
        spec: CallSpec,
        groups: &[&GroupQuery],
        require_stable: bool,
    ) -> NodeOutcomes<String, GroupOffsets> {
        let spec = CallSpec {
            versions: VersionRange { min: 1, max: 7 },
            ..spec
        };
        let requests = groups.iter().map(|(group, partitions)| async move {
            let make = |version: i16| single_group_fetch(group, partitions.as_deref(), require_stable, version);
            let response = self.router.call(spec, make, |_| Verdict::Done).await?;

            Ok((group.clone(), single_group_outcome(&response)))
        });
        join_all(requests).await.into_iter().collect()
    }

    /// Kafka: `alterConsumerGroupOffsets`.
    ///
    /// # Errors
    /// The group's error. Partition errors are in the items.
    #[boxed]
    pub async fn alter_group_offsets(
        &self,
        group: &str,
        offsets: &[(TopicPartition, OffsetAndMetadata)],
    ) -> Result<Items<TopicPartition, ()>, AdminError> {
        let commits = [(group.to_owned(), offsets.to_vec())];

        only_result(self.alter_offsets_of_groups(&commits).await)
    }

    /// Like [`Self::alter_group_offsets`] for each of these distinct groups. A commit is a request of its own, but the
    /// groups share the lookup of their coordinators.
    #[doc(hidden)]
    #[boxed]
    pub async fn alter_offsets_of_groups(&self, commits: &[GroupCommit]) -> Items<String, Items<TopicPartition, ()>> {
        let names = CallNames {
            lookup: "offsetCommit(api=FIND_COORDINATOR)",
            request: "offsetCommit(api=OFFSET_COMMIT)",
        };
        let by_group: IndexMap<_, _> = commits.iter().map(|(group, offsets)| (group, offsets)).collect();
        let by_group = &by_group;
        let groups: Vec<String> = commits.iter().map(|(group, _)| group.clone()).collect();

        let send = |admin: Admin, spec: CallSpec, groups: Vec<String>| {
            async move {
                let requests = groups.iter().map(|group| admin.commit_at(spec, group, by_group[group]));
                let outcomes = join_all(requests).await;

                Ok(groups.iter().cloned().zip(outcomes).collect())
            }
            .boxed()
        };

        let mut results = self.drive_groups(names, &groups, send).await;
        for ((_, result), (_, offsets)) in results.iter_mut().zip(commits) {
            if let Ok(items) = result {
                let mut by_partition = ResultsByKey::new(std::mem::take(items));
                *items = offsets.iter().map(|(tp, _)| by_partition.take(tp)).collect();
            }
        }
        results
    }

    /// Sends one group's commit to its coordinator.
    async fn commit_at(
        &self,
        spec: CallSpec,
        group: &str,
        offsets: &[(TopicPartition, OffsetAndMetadata)],
    ) -> Outcome<Items<TopicPartition, ()>> {
        // Newer versions identify topics only by id.
        let spec = CallSpec {
            versions: VersionRange { min: 2, max: 9 },
            ..spec
        };
        let make = |version| commit_request(group, offsets, version);

        match self.router.call(spec, make, |_| Verdict::Done).await {
            Ok(response) => commit_outcome(&response),
            Err(e) => failed_request_outcome(&e),
        }
    }

    /// Kafka: `deleteConsumerGroupOffsets`.
    ///
    /// # Errors
    /// The group's error. Partition errors, such as `GROUP_SUBSCRIBED_TO_TOPIC`, are in the items.
    #[boxed]
    pub async fn delete_group_offsets(
        &self,
        group: &str,
        partitions: &[TopicPartition],
    ) -> Result<Items<TopicPartition, ()>, AdminError> {
        let names = CallNames {
            lookup: "offsetDelete(api=FIND_COORDINATOR)",
            request: "offsetDelete(api=OFFSET_DELETE)",
        };
        let delete = |admin: Admin, spec: CallSpec| {
            async move {
                let make = |_| delete_request(group, partitions);
                let response = admin.router.call(spec, make, |_| Verdict::Done).await?;

                let mut items = Items::new();
                for topic in &response.topics {
                    for partition in &topic.partitions {
                        let tp = TopicPartition::new(topic.name.as_str(), partition.partition_index);
                        items.push((tp, ApiError::check(partition.error_code, None)));
                    }
                }
                Ok(Outcome::from_coordinator_code(response.error_code, None, || items))
            }
            .boxed()
        };

        let items = self.drive_group(names, group, delete).await?;

        let mut items = ResultsByKey::new(items);
        Ok(partitions.iter().map(|tp| items.take(tp)).collect())
    }
}

fn delete_request(group: &str, partitions: &[TopicPartition]) -> OffsetDeleteRequest {
    let partition = |index| OffsetDeleteRequestPartition::default().with_partition_index(index);
    let topic = |(name, indexes): (&str, Vec<i32>)| {
        OffsetDeleteRequestTopic::default()
            .with_name(topic_name(name))
            .with_partitions(indexes.into_iter().map(partition).collect())
    };

    OffsetDeleteRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_topics(by_topic(partitions).into_iter().map(topic).collect())
}

/// Builds an OffsetFetch request of a version before 8.
fn single_group_fetch(
    group: &str,
    partitions: Option<&[TopicPartition]>,
    require_stable: bool,
    version: i16,
) -> OffsetFetchRequest {
    let topic = |(name, indexes): (&str, Vec<i32>)| {
        OffsetFetchRequestTopic::default()
            .with_name(topic_name(name))
            .with_partition_indexes(indexes)
    };
    let topics = partitions.map(|partitions| by_topic(partitions).into_iter().map(topic).collect());

    OffsetFetchRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_topics(topics)
        .with_require_stable(require_stable && version >= 7)
}

/// Converts a response of a version before 8. Skips partitions that have an error, as Kafka does.
fn single_group_outcome(response: &OffsetFetchResponse) -> Outcome<GroupOffsets> {
    let mut offsets = GroupOffsets::new();
    for topic in &response.topics {
        for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
            let tp = TopicPartition::new(topic.name.as_str(), partition.partition_index);
            let offset = committed(
                partition.committed_offset,
                partition.committed_leader_epoch,
                partition.metadata.as_deref(),
            );
            offsets.push((tp, offset));
        }
    }
    offsets.sort_by(|a, b| a.0.cmp(&b.0));

    Outcome::from_coordinator_code(response.error_code, None, || offsets)
}

/// Builds an OffsetFetch request for several groups.
fn batched_fetch(groups: &[&GroupQuery], require_stable: bool) -> OffsetFetchRequest {
    let topics = |partitions: &Vec<TopicPartition>| {
        let topic = |(name, partitions): (&str, Vec<i32>)| {
            OffsetFetchRequestTopics::default()
                .with_name(topic_name(name))
                .with_partition_indexes(partitions)
        };
        by_topic(partitions).into_iter().map(topic).collect()
    };
    let group = |(group, partitions): &&GroupQuery| {
        OffsetFetchRequestGroup::default()
            .with_group_id(GroupId(text(group)))
            .with_topics(partitions.as_ref().map(topics))
    };
    OffsetFetchRequest::default()
        .with_groups(groups.iter().map(group).collect())
        .with_require_stable(require_stable)
}

/// Converts a response for several groups. Skips partitions that have an error, as Kafka does.
fn batched_outcomes(response: &OffsetFetchResponse) -> Vec<(String, Outcome<GroupOffsets>)> {
    let mut outcomes = Vec::new();
    for group in &response.groups {
        let mut offsets = GroupOffsets::new();
        for topic in &group.topics {
            for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                let tp = TopicPartition::new(topic.name.as_str(), partition.partition_index);
                let offset = committed(
                    partition.committed_offset,
                    partition.committed_leader_epoch,
                    partition.metadata.as_deref(),
                );
                offsets.push((tp, offset));
            }
        }
        offsets.sort_by(|a, b| a.0.cmp(&b.0));
        outcomes.push((
            group.group_id.to_string(),
            Outcome::from_coordinator_code(group.error_code, None, || offsets),
        ));
    }
    outcomes
}

/// Returns `None` for the negative offset with which brokers mark a partition without a commit.
fn committed(offset: i64, leader_epoch: i32, metadata: Option<&str>) -> Option<OffsetAndMetadata> {
    (offset >= 0).then(|| OffsetAndMetadata {
        offset,
        leader_epoch: Some(leader_epoch).filter(|&epoch| epoch >= 0),
        metadata: metadata.unwrap_or_default().to_string(),
    })
}

/// Interprets an OffsetCommit response. It has only per-partition errors, so a retriable coordinator error in any
/// partition retries the whole commit.
fn commit_outcome(response: &OffsetCommitResponse) -> Outcome<Items<TopicPartition, ()>> {
    let mut items = Vec::new();
    let mut retry = None;

    for topic in &response.topics {
        for partition in &topic.partitions {
            match ErrorCode::from(partition.error_code) {
                code @ (ErrorCode::COORDINATOR_LOAD_IN_PROGRESS | ErrorCode::REBALANCE_IN_PROGRESS) => {
                    retry = Some(Outcome::Retry(code.into()));
                }
                code @ (ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR) => {
                    retry = Some(Outcome::Relocate(code.into()));
                }
                _ => {}
            }

            let tp = TopicPartition::new(topic.name.as_str(), partition.partition_index);
            items.push((tp, ApiError::check(partition.error_code, None)));
        }
    }

    retry.unwrap_or(Outcome::Done(Ok(items)))
}

fn commit_request(group: &str, offsets: &[(TopicPartition, OffsetAndMetadata)], version: i16) -> OffsetCommitRequest {
    let mut topics: IndexMap<&str, Vec<OffsetCommitRequestPartition>> = IndexMap::new();
    for (tp, committed) in offsets {
        let partition = OffsetCommitRequestPartition::default()
            .with_partition_index(tp.partition)
            .with_committed_offset(committed.offset)
            .with_committed_leader_epoch(if version >= 6 {
                committed.leader_epoch.unwrap_or(-1)
            } else {
                -1
            })
            .with_committed_metadata(Some(text(&committed.metadata)));
        topics.entry(&tp.topic).or_default().push(partition);
    }
    let topic = |(name, partitions)| {
        OffsetCommitRequestTopic::default()
            .with_name(topic_name(name))
            .with_partitions(partitions)
    };
    // Generation -1 marks a commit from outside the group, which the coordinator accepts while the group is empty.
    OffsetCommitRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_generation_id_or_member_epoch(-1)
        .with_topics(topics.into_iter().map(topic).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn offsets_can_be_committed_listed_and_deleted() {
        let Some(admin) = live::admin().await else { return };
        let name = format!("client-{}", uuid::Uuid::new_v4());
        let topic = NewTopic {
            name: name.clone(),
            partitions: Some(2),
            ..NewTopic::default()
        };
        admin.create_topics(&[topic], false).await.remove(0).1.unwrap();
        let (p0, p1) = (
            TopicPartition::new(name.as_str(), 0),
            TopicPartition::new(name.as_str(), 1),
        );
        let mark = OffsetAndMetadata {
            offset: 0,
            leader_epoch: None,
            metadata: "note".into(),
        };
        let offsets = [(p0.clone(), mark.clone())];
        live::eventually(async || {
            let items = admin.alter_group_offsets(&name, &offsets).await.unwrap();
            (items == [(p0.clone(), Ok(()))]).then_some(())
        })
        .await;

        let asked = [
            (name.clone(), Some(vec![p0.clone(), p1.clone()])),
            ("client-no-such-group".to_string(), None),
        ];
        let listed = admin.list_group_offsets(&asked, false).await;
        assert_eq!(listed[0].1.as_ref().unwrap(), &[(p0.clone(), Some(mark)), (p1, None)]);
        assert_eq!(listed[1].1.as_ref().unwrap(), &[]);

        let described = admin
            .describe_consumer_groups(std::slice::from_ref(&name))
            .await
            .remove(0)
            .1
            .unwrap();
        assert_eq!((described.state, described.members.len()), (GroupState::Empty, 0));
        assert_eq!(
            admin
                .delete_group_offsets(&name, std::slice::from_ref(&p0))
                .await
                .unwrap(),
            [(p0, Ok(()))]
        );
        admin.delete_groups(std::slice::from_ref(&name)).await;
        admin
            .delete_topics(std::slice::from_ref(&name))
            .await
            .remove(0)
            .1
            .unwrap();
    }

    #[test]
    fn admin_calls_can_be_spawned() {
        fn check<T: Send>(_: T) {}
        fn all(admin: &Admin) {
            check(admin.list_group_offsets(&[], false));
            check(admin.list_topics(true));
            check(admin.list_offsets(&[], IsolationLevel::ReadCommitted));
        }
        let _ = all;
    }
}
