//! Turns the groups of a survey into those of a report.
//!
//! A *row* is a [`PartitionLag`]: one partition of one group. This file creates the rows with their offsets, and the
//! tracker computes their lag later.

use std::collections::BTreeSet;

use kt_client::admin::Admin;
use kt_common::lag_policy::Policy;
use kt_common::survey::groups::committed_offsets;
use kt_common::survey::{GroupOffset, NOT_COMMITTED, SurveyedGroup};
use kt_formats::TopicPartition;

use super::{Cause, Group, PartitionLag, Report, VerdictDetails};

impl From<SurveyedGroup> for Group {
    fn from(group: SurveyedGroup) -> Self {
        let hidden = group.hidden_partitions.into_iter();

        Self {
            name: group.name,
            state: group.state,
            protocol_type: group.protocol_type,
            assignor: group.assignor,
            coordinator: group.coordinator,
            members: group.members,
            commits: 0,
            partitions: group.partitions.into_iter().map(PartitionLag::from).collect(),
            findings: VerdictDetails {
                subscribed: group.subscribed,
                missing_topics: group.missing_topics,
                of_group: group.failure.map(Cause::NotDescribed),
                causes: hidden.map(|partition| (partition, Cause::HiddenTopic)).collect(),
                ..VerdictDetails::default()
            },
        }
    }
}

impl From<GroupOffset> for PartitionLag {
    fn from(found: GroupOffset) -> Self {
        Self {
            lag: found.share_lag,
            member: found.member,
            ..Self::unknown(found.partition, found.offset)
        }
    }
}

/// Fetches committed offsets again if they are below the log start offset. Kafka Streams deletes records as soon as it
/// has committed them, so the log start can overtake an offset that was fetched a moment earlier.
pub(super) async fn refetch_offsets_below_log_start(admin: &Admin, report: &mut Report) {
    let mut groups = std::mem::take(&mut report.groups);
    let is_below_log_start = |row: &PartitionLag| {
        let start = report.partition(&row.partition).and_then(|partition| partition.start);
        row.committed().is_some_and(|offset| Some(offset) < start)
    };

    let running = groups
        .iter()
        .filter(|group| !group.is_share() && !group.members.is_empty());
    let suspects = running.filter(|group| group.partitions.iter().any(is_below_log_start));
    let names: Vec<String> = suspects.map(|group| group.name.clone()).collect();

    if !names.is_empty() {
        let latest = committed_offsets(admin, &names).await;
        for group in &mut groups {
            let Some(Ok(positions)) = latest.get(&group.name) else {
                continue;
            };

            for row in group.partitions.iter_mut().filter(|row| is_below_log_start(row)) {
                let end = report.partition(&row.partition).and_then(|partition| partition.end);
                if let Some((position, end)) = positions.get(&row.partition).zip(end) {
                    // The end was read before this offset, so the offset may have passed it meanwhile.
                    row.offset = position.offset.min(end);
                }
            }
        }
    }
    report.groups = groups;
}

/// Adds rows for the other partitions of a group's topics, in which it has neither a commit nor a member.
pub(super) fn add_rows_of_remaining_partitions(report: &mut Report, policy: &Policy) {
    let mut groups = std::mem::take(&mut report.groups);

    for group in &mut groups {
        // A group's topics are those that its members subscribe to, because its offsets in other topics are leftovers.
        // Without a subscription, they are the topics of its rows.
        let mut topics: BTreeSet<&str> = group.findings.subscribed.iter().map(String::as_str).collect();
        if topics.is_empty() {
            topics.extend(group.partitions.iter().map(|row| &*row.partition.topic));
        }
        topics.retain(|name| policy.has_topic(name));

        let new_rows: Vec<_> = topics
            .into_iter()
            .filter_map(|name| report.topic(name))
            .flat_map(|topic| topic.topic_partitions())
            .filter(|partition| !has_row(group, partition))
            .map(|partition| PartitionLag::unknown(partition, NOT_COMMITTED))
            .collect();

        group.partitions.extend(new_rows);
        group.partitions.sort_by(|a, b| a.partition.cmp(&b.partition));
    }

    report.groups = groups;
}

/// Whether a group has a row for a partition. Its rows are sorted by partition.
fn has_row(group: &Group, partition: &TopicPartition) -> bool {
    group
        .partitions
        .binary_search_by(|row| row.partition.cmp(partition))
        .is_ok()
}
