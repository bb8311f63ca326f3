//! Finds the partitions that groups read.

use std::collections::HashSet;

use kt_client::admin::{Admin, GroupDescription, GroupListing, GroupState, Items, ListGroupsOptions};
use kt_formats::{TopicPartition, boxed};

use super::kinds::kind_of;
use crate::groups::Kind;

/// The consumer groups whose members are assigned a part of these topics, as far as the cluster tells.
#[boxed]
pub(crate) async fn active(admin: &Admin, topics: &[String]) -> Vec<String> {
    let mut groups = admin
        .list_groups(&ListGroupsOptions::default())
        .await
        .unwrap_or_default()
        .groups;
    groups.retain(|group| group.state != Some(GroupState::Empty));

    let topics: HashSet<_> = topics.iter().map(String::as_str).collect();
    let mut readers = Vec::new();
    for (group, description) in admin.describe_consumer_groups(&ids_of(&groups, Kind::Consumer)).await {
        if description
            .into_iter()
            .flat_map(assigned)
            .any(|partition| topics.contains(&*partition.topic))
        {
            readers.push(group);
        }
    }
    readers
}

/// A group can occur twice: with its offsets, and with its members' assignments.
#[boxed]
pub async fn partitions_of(admin: &Admin, groups: &[GroupListing]) -> Items<String, Vec<TopicPartition>> {
    let consumers = ids_of(groups, Kind::Consumer);
    let shares = ids_of(groups, Kind::Share);
    let committers = [consumers.clone(), ids_of(groups, Kind::Streams)].concat();
    let committers: Vec<_> = committers.into_iter().map(|group| (group, None)).collect();

    let (committed, share_offsets, described) = tokio::join!(
        admin.list_group_offsets(&committers, false),
        admin.list_share_group_offsets(&shares),
        admin.describe_consumer_groups(&consumers),
    );

    let mut all = Items::new();
    all.extend(
        committed
            .into_iter()
            .map(|(group, offsets)| (group, offsets.map(without_offsets))),
    );
    all.extend(
        share_offsets
            .into_iter()
            .map(|(group, offsets)| (group, offsets.map(without_offsets))),
    );
    all.extend(
        described
            .into_iter()
            .map(|(group, description)| (group, description.map(assigned))),
    );
    all
}

fn ids_of(groups: &[GroupListing], kind: Kind) -> Vec<String> {
    let of_kind = groups.iter().filter(|group| kind_of(group) == Some(kind));

    of_kind.map(|group| group.group_id.clone()).collect()
}

fn without_offsets<T>(offsets: Vec<(TopicPartition, T)>) -> Vec<TopicPartition> {
    offsets.into_iter().map(|(partition, _)| partition).collect()
}

fn assigned(group: GroupDescription) -> Vec<TopicPartition> {
    group.members.into_iter().flat_map(|member| member.assignment).collect()
}
