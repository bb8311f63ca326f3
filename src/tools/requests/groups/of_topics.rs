//! Finds the groups that read some topics.

use std::collections::HashSet;

use kt_client::admin::{Admin, GroupDescription, GroupListing, GroupState, Items, ListGroupsOptions};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::ui::edits;
use kt_frame::{CliResult, Ui};

use super::Kind;
use super::any_kind::kind_of;
use super::partitions::partitions_to_reset;

/// Prints the groups that have an offset or an assignment in one of the topics, or all groups if there are no topics.
/// Fails afterwards if that is unknown for some groups.
pub(crate) async fn print_readers(
    ui: &mut Ui,
    admin: &Admin,
    topics: &[String],
    mut groups: Vec<GroupListing>,
    print: impl FnOnce(&mut Ui, Vec<GroupListing>) -> CliResult,
) -> CliResult {
    if topics.is_empty() {
        return print(ui, groups);
    }

    let wanted: HashSet<_> = partitions_to_reset(ui, admin, topics).await?.into_iter().collect();
    let mut readers = HashSet::new();
    let mut failures = std::collections::BTreeSet::new();
    for (group, partitions) in partitions_of(admin, &groups).await {
        match partitions {
            Ok(partitions) if partitions.iter().any(|partition| wanted.contains(partition)) => {
                readers.insert(group);
            }
            Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => {
                failures.insert(format!("group '{group}': {}", e.text()));
            }
            Ok(_) | Err(_) => {}
        }
    }

    groups.retain(|group| readers.contains(&group.group_id));
    print(ui, groups)?;
    edits::fail_with(failures.into_iter().collect(), "the list may lack these groups")
}

/// The consumer groups whose members are assigned a part of these topics, as far as the cluster tells.
#[boxed]
pub(crate) async fn active_readers(admin: &Admin, topics: &[String]) -> Vec<String> {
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
async fn partitions_of(admin: &Admin, groups: &[GroupListing]) -> Items<String, Vec<TopicPartition>> {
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
