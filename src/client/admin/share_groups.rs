//! Describes share groups, and lists, alters and deletes their offsets (KIP-932, KIP-1226).
//!
//! Each group belongs to one coordinator. `drive_groups` finds the coordinators, calls a closure once for each of them
//! with its groups, and retries according to the `Outcome` that the closure returns for each group. `drive_group` does
//! the same for a single group.
//! `CallNames` name the call in error messages and wait reports.

use futures_util::FutureExt;
use indexmap::IndexMap;
use kt_formats::boxed;
use kt_formats::wire::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use kt_formats::wire::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic;
use kt_formats::wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use kt_formats::wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as DescribedOffsets,
    DescribeShareGroupOffsetsResponsePartition as DescribedPartition,
};
use kt_formats::wire::messages::share_group_describe_response::{DescribedGroup, Member};
use kt_formats::wire::messages::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsRequest,
    DescribeShareGroupOffsetsRequest, GroupId, ShareGroupDescribeRequest,
};

use super::driver::{CallNames, Outcome};
use super::groups::{parse, partitions_of};
use super::*;
use kt_formats::TopicPartition;

/// Where a share group starts to read a partition (Kafka: `SharePartitionOffsetInfo`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareOffset {
    pub start_offset: i64,
    pub leader_epoch: Option<i32>,
    /// Number of records still to be delivered. `None` from brokers before 4.2.
    pub lag: Option<i64>,
}

/// The partitions that a share group reads, sorted. `None` marks a partition that it has not read from yet.
pub type ShareOffsets = Vec<(TopicPartition, Option<ShareOffset>)>;

impl Admin {
    /// Kafka: `describeShareGroups`.
    #[boxed]
    pub async fn describe_share_groups(&self, groups: &[String]) -> Items<String, GroupDescription> {
        let names = CallNames {
            lookup: "describeShareGroups(api=FIND_COORDINATOR)",
            request: "describeShareGroups(api=SHARE_GROUP_DESCRIBE)",
        };
        self.drive_groups(names, groups, |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move {
                let coordinator = admin.coordinator_node(&spec).await?;
                let make = |_| {
                    ShareGroupDescribeRequest::default()
                        .with_group_ids(keys.iter().map(|group| GroupId(text(group))).collect())
                };
                let response = admin.router.call(spec, make, |_| Verdict::Done).await?;

                let mut outcomes = Vec::new();
                for group in &response.groups {
                    let describe = || description(group, coordinator.clone());
                    let message = group.error_message.as_deref();
                    let outcome = Outcome::from_coordinator_code(group.error_code, message, describe);
                    outcomes.push((group.group_id.to_string(), outcome));
                }
                Ok(outcomes)
            }
            .boxed()
        })
        .await
    }

    /// Kafka: `deleteShareGroups`.
    #[boxed]
    pub async fn delete_share_groups(&self, groups: &[String]) -> Items<String, ()> {
        let names = CallNames {
            lookup: "deleteShareGroups(api=FIND_COORDINATOR)",
            request: "deleteShareGroups(api=DELETE_GROUPS)",
        };
        self.delete_groups_as(names, groups).await
    }

    /// Kafka: `listShareGroupOffsets`, for all partitions. A group that does not exist has none.
    #[boxed]
    pub async fn list_share_group_offsets(&self, groups: &[String]) -> Items<String, ShareOffsets> {
        let names = CallNames {
            lookup: "describeShareGroupOffsets(api=FIND_COORDINATOR)",
            request: "describeShareGroupOffsets(api=DESCRIBE_SHARE_GROUP_OFFSETS)",
        };
        self.drive_groups(names, groups, |admin: Admin, spec: CallSpec, keys: Vec<String>| {
            async move {
                let group = |group: &String| {
                    DescribeShareGroupOffsetsRequestGroup::default()
                        .with_group_id(GroupId(text(group)))
                        .with_topics(None)
                };
                let make = |_| {
                    let groups = keys.iter().map(group).collect();
                    DescribeShareGroupOffsetsRequest::default().with_groups(groups)
                };
                let response = admin.router.call(spec, make, |_| Verdict::Done).await?;

                let mut outcomes = Vec::new();
                for group in &response.groups {
                    let message = group.error_message.as_deref();
                    let outcome = Outcome::from_coordinator_code(group.error_code, message, || offsets(group));
                    outcomes.push((group.group_id.to_string(), outcome));
                }
                Ok(outcomes)
            }
            .boxed()
        })
        .await
    }

    /// Kafka: `alterShareGroupOffsets`. Creates the group if it does not exist.
    ///
    /// # Errors
    /// The coordinator cannot be reached. An error of the group is in every item, as in Kafka.
    #[boxed]
    pub async fn alter_share_group_offsets(
        &self,
        group: &str,
        offsets: &[(TopicPartition, i64)],
    ) -> Result<Items<TopicPartition, ()>, AdminError> {
        let names = CallNames {
            lookup: "alterShareGroupOffsets(api=FIND_COORDINATOR)",
            request: "alterShareGroupOffsets(api=ALTER_SHARE_GROUP_OFFSETS)",
        };
        let alter = |admin: Admin, spec: CallSpec| {
            async move {
                let response = admin
                    .router
                    .call(spec, |_| alter_request(group, offsets), |_| Verdict::Done)
                    .await?;
                Ok(alter_outcome(&response, offsets))
            }
            .boxed()
        };

        let items = self.drive_group(names, group, alter).await?;

        let mut items = ResultsByKey::new(items);
        Ok(offsets.iter().map(|(tp, _)| items.take(tp)).collect())
    }

    /// Kafka: `deleteShareGroupOffsets`, for whole topics.
    ///
    /// # Errors
    /// The group's error. Topic errors are in the items.
    #[boxed]
    pub async fn delete_share_group_offsets(
        &self,
        group: &str,
        topics: &[String],
    ) -> Result<Items<String, ()>, AdminError> {
        let names = CallNames {
            lookup: "deleteShareGroupOffsets(api=FIND_COORDINATOR)",
            request: "deleteShareGroupOffsets(api=DELETE_SHARE_GROUP_OFFSETS)",
        };
        let delete = |admin: Admin, spec: CallSpec| {
            async move {
                let topic =
                    |topic: &String| DeleteShareGroupOffsetsRequestTopic::default().with_topic_name(topic_name(topic));
                let make = |_| {
                    DeleteShareGroupOffsetsRequest::default()
                        .with_group_id(GroupId(text(group)))
                        .with_topics(topics.iter().map(topic).collect())
                };
                let response = admin.router.call(spec, make, |_| Verdict::Done).await?;

                let mut items = Items::new();
                for topic in &response.responses {
                    let result = ApiError::check(topic.error_code, topic.error_message.as_deref());
                    items.push((topic.topic_name.to_string(), result));
                }
                Ok(Outcome::from_coordinator_code(
                    response.error_code,
                    response.error_message.as_deref(),
                    || items,
                ))
            }
            .boxed()
        };

        let items = self.drive_group(names, group, delete).await?;

        let mut items = ResultsByKey::new(items);
        Ok(topics.iter().map(|topic| items.take(topic)).collect())
    }
}

fn description(group: &DescribedGroup, coordinator: NodeInfo) -> GroupDescription {
    let member = |member: &Member| {
        let topics = member.assignment.topic_partitions.iter();
        MemberDescription {
            member_id: member.member_id.to_string(),
            group_instance_id: None,
            client_id: member.client_id.to_string(),
            host: member.client_host.to_string(),
            assignment: partitions_of(topics.map(|topic| (topic.topic_name.as_str(), topic.partitions.as_slice()))),
            target_assignment: None,
            member_epoch: Some(member.member_epoch),
            upgraded: None,
            rack_id: member.rack_id.as_ref().map(|rack| rack.to_string()),
        }
    };
    GroupDescription {
        group_id: group.group_id.to_string(),
        group_type: GroupType::Share,
        protocol: "share".into(),
        state: parse(&group.group_state),
        partition_assignor: group.assignor_name.to_string(),
        members: group.members.iter().map(member).collect(),
        coordinator,
        authorized_operations: group.authorized_operations,
        group_epoch: Some(group.group_epoch),
        target_assignment_epoch: Some(group.assignment_epoch),
    }
}

/// The offsets in a response. Skips partitions that have an error, as Kafka does.
fn offsets(group: &DescribedOffsets) -> ShareOffsets {
    let offset = |partition: &DescribedPartition| {
        (partition.start_offset >= 0).then(|| ShareOffset {
            start_offset: partition.start_offset,
            leader_epoch: Some(partition.leader_epoch).filter(|&epoch| epoch >= 0),
            lag: Some(partition.lag).filter(|&lag| lag >= 0),
        })
    };
    let mut offsets = ShareOffsets::new();
    for topic in &group.topics {
        let found = topic.partitions.iter().filter(|partition| partition.error_code == 0);
        offsets.extend(found.map(|partition| {
            let tp = TopicPartition::new(topic.topic_name.as_str(), partition.partition_index);
            (tp, offset(partition))
        }));
    }
    offsets.sort_by(|a, b| a.0.cmp(&b.0));
    offsets
}

fn alter_request(group: &str, offsets: &[(TopicPartition, i64)]) -> AlterShareGroupOffsetsRequest {
    let mut topics: IndexMap<&str, Vec<AlterShareGroupOffsetsRequestPartition>> = IndexMap::new();
    for (tp, offset) in offsets {
        let partition = AlterShareGroupOffsetsRequestPartition::default()
            .with_partition_index(tp.partition)
            .with_start_offset(*offset);
        topics.entry(&tp.topic).or_default().push(partition);
    }
    let topic = |(name, partitions)| {
        AlterShareGroupOffsetsRequestTopic::default()
            .with_topic_name(topic_name(name))
            .with_partitions(partitions)
    };
    AlterShareGroupOffsetsRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_topics(topics.into_iter().map(topic).collect())
}

/// Interprets an AlterShareGroupOffsets response. A final error of the group becomes the error of every partition.
fn alter_outcome(
    response: &AlterShareGroupOffsetsResponse,
    offsets: &[(TopicPartition, i64)],
) -> Outcome<Items<TopicPartition, ()>> {
    match ErrorCode::from(response.error_code) {
        ErrorCode::NONE => {}
        code @ (ErrorCode::COORDINATOR_LOAD_IN_PROGRESS | ErrorCode::REBALANCE_IN_PROGRESS) => {
            return Outcome::Retry(code.into());
        }
        code @ (ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR) => {
            return Outcome::Relocate(code.into());
        }
        code => {
            let e = ApiError::new(code, response.error_message.as_ref().map(ToString::to_string));
            let items = offsets.iter().map(|(tp, _)| (tp.clone(), Err(e.clone())));
            return Outcome::Done(Ok(items.collect()));
        }
    }

    let mut items = Items::new();
    for topic in &response.responses {
        for partition in &topic.partitions {
            let tp = TopicPartition::new(topic.topic_name.as_str(), partition.partition_index);
            let result = ApiError::check(partition.error_code, partition.error_message.as_deref());
            items.push((tp, result));
        }
    }
    Outcome::Done(Ok(items))
}

#[cfg(test)]
mod tests {
    use super::*;
    use kt_formats::wire::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseTopic as DescribedTopic;

    #[test]
    fn partitions_without_a_start_offset_are_listed_but_failed_ones_are_not() {
        let partition = |partition_index, start_offset, error_code| DescribedPartition {
            partition_index,
            start_offset,
            error_code,
            ..DescribedPartition::default()
        };
        let topic = DescribedTopic {
            topic_name: topic_name("t"),
            partitions: vec![partition(2, -1, 0), partition(1, 5, 0), partition(0, 5, 3)],
            ..DescribedTopic::default()
        };
        let group = DescribedOffsets {
            topics: vec![topic],
            ..DescribedOffsets::default()
        };
        let known = ShareOffset {
            start_offset: 5,
            leader_epoch: Some(0),
            lag: None,
        };
        let listed = [
            (TopicPartition::new("t", 1), Some(known)),
            (TopicPartition::new("t", 2), None),
        ];
        assert_eq!(offsets(&group), listed);
    }

    #[test]
    fn an_error_of_the_group_fails_every_partition() {
        let offsets = [(TopicPartition::new("t", 0), 1), (TopicPartition::new("t", 1), 2)];
        let answer = AlterShareGroupOffsetsResponse::default().with_error_code(ErrorCode::NON_EMPTY_GROUP.code());
        let Outcome::Done(Ok(items)) = alter_outcome(&answer, &offsets) else {
            panic!("not retriable")
        };
        assert!(items.len() == 2 && items.iter().all(|(_, r)| r == &Err(ErrorCode::NON_EMPTY_GROUP.into())));
    }
}
