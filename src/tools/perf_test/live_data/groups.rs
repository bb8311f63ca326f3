//! Finds the groups of applications among those that read a topic.
//!
//! A group is that of a test if its name says so, if its members are tests, or if a test has made its last commits.
//! A group that a reset has only just put at the start of its topics is nobody's yet.

use std::collections::BTreeSet;

use kt_client::admin::{Admin, GroupOffsets, OffsetAndMetadata};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_frame::Ui;
use kt_ops::groups::TEST_MARK;
use kt_ops::harm::{Harm, HarmId};
use kt_ops::lag::{self, Group, Member, PartitionLag, Report};
use kt_ops::writes::Extents;

use super::sample::Sample;
use super::{Checks, TEST_CLIENT_IDS};

/// The `client.rack` of a test's members. No broker has it, so it changes neither assignments nor fetches.
const MEMBER_MARK: &str = "kt-perf-test";

/// Lets other tests recognize a member that has the user's `client.id`. That id stays, because quotas go by it.
pub(in crate::perf_test) fn mark_member(ui: &Ui, props: &mut Properties) {
    if ui.dialect().has_safeguards() && !props.get("client.id").is_some_and(is_id_of_test) {
        props.set_default("client.rack", MEMBER_MARK);
    }
}

/// The groups of applications, and the offsets of the topics.
pub(super) struct Applications {
    pub groups: Vec<Group>,
    report: Report,
}

/// Looks among all groups, or `only` at one. Returns `None` if the groups cannot be listed.
pub(super) async fn find(admin: &Admin, topics: &[String], only: Option<&str>) -> Option<Applications> {
    let mut report = lag::of_topics(admin, BTreeSet::from_iter(topics.iter().cloned()))
        .await
        .ok()?;

    let mut groups = std::mem::take(&mut report.groups);
    groups.retain(|group| only.is_none_or(|name| group.name == name));
    groups.retain(|group| !group.partitions.is_empty() && !is_named_like_a_test(&group.name));
    groups.retain(|group| group.members.is_empty() || has_foreign_members(group));

    let stopped = groups.iter().filter(|group| group.members.is_empty());
    let queries: Vec<_> = stopped.map(|group| (group.name.clone(), None)).collect();
    for (name, offsets) in admin.list_group_offsets(&queries, false).await {
        let commits = commits_in(topics, offsets.unwrap_or_default());

        if !commits.is_empty() && commits.iter().all(|(_, commit)| commit.metadata == TEST_MARK) {
            groups.retain(|group| group.name != name);
        }
    }

    Some(Applications { groups, report })
}

pub(super) fn is_named_like_a_test(group: &str) -> bool {
    group.split(['-', '_', '.']).any(|word| word == "perf") || group.starts_with("console-consumer-")
}

fn is_id_of_test(client_id: &str) -> bool {
    TEST_CLIENT_IDS.iter().any(|id| client_id.starts_with(id))
}

fn has_foreign_members(group: &Group) -> bool {
    let is_test = |member: &Member| is_id_of_test(&member.client_id) || member.rack.as_deref() == Some(MEMBER_MARK);

    !group.members.iter().all(is_test)
}

/// Whether no consumer has ever joined the group, and none has committed progress without joining.
fn is_unused(group: &Group, report: &Report) -> bool {
    let is_at_start =
        |row: &PartitionLag| report.partition(&row.partition).and_then(|found| found.start) == Some(row.offset);

    group.protocol_type.is_empty() && group.members.is_empty() && group.partitions.iter().all(is_at_start)
}

fn commits_in(topics: &[String], offsets: GroupOffsets) -> Vec<(TopicPartition, OffsetAndMetadata)> {
    let commits = offsets.into_iter().filter_map(|(tp, commit)| Some((tp, commit?)));

    commits
        .filter(|(tp, _)| topics.iter().any(|topic| **topic == *tp.topic))
        .collect()
}

impl Applications {
    /// The first group that has consumed anything, or has had a member.
    pub fn first_used(&self) -> Option<&Group> {
        self.groups.iter().find(|group| !is_unused(group, &self.report))
    }

    /// What a test would do as a member of the first group.
    pub async fn harm_of_joining(&self, checks: &Checks, commits: bool) -> Option<Harm> {
        let group = self.first_used()?;
        let name = &group.name;

        let effect = if !group.members.is_empty() {
            format!("group {name} has running consumers, from which the test would take records")
        } else if commits && self.has_unread_foreign_records(checks, group).await {
            format!("the test would commit for group {name}, whose application would then never get those records")
        } else {
            return None;
        };

        let safe_way = "omit --group, and the test uses a group of its own";
        Some(Harm::new(HarmId::TEST_ON_LIVE_DATA, effect, safe_way))
    }

    async fn has_unread_foreign_records(&self, checks: &Checks, group: &Group) -> bool {
        let unread = group.partitions.iter().filter_map(|row| {
            let partition = self.report.partition(&row.partition)?;
            let offsets = partition.start?.max(row.offset)..partition.end?;

            (!offsets.is_empty()).then(|| (row.partition.clone(), offsets))
        });

        let unread = Extents::from_iter(unread);
        Sample::read(&checks.props, &unread, None).await.has_foreign_records
    }
}

/// A consumer group that the user has named, and that only tests have used.
pub(in crate::perf_test) struct NewGroup {
    admin: Admin,
    name: String,
    topics: Vec<String>,
}

impl NewGroup {
    pub(super) fn new(admin: &Admin, name: &str, topics: &[String]) -> Self {
        Self {
            admin: admin.clone(),
            name: name.to_owned(),
            topics: topics.to_vec(),
        }
    }

    /// Marks the test's commits, so that the next test recognizes the group.
    pub async fn mark(self) {
        let listed = self.admin.list_group_offsets(&[(self.name.clone(), None)], false).await;
        let offsets = listed.into_iter().flat_map(|(_, offsets)| offsets.unwrap_or_default());

        let mut commits = commits_in(&self.topics, offsets.collect());
        for (_, commit) in &mut commits {
            TEST_MARK.clone_into(&mut commit.metadata);
        }

        // The coordinator refuses this while the group has members. If those are tests, the last one marks it.
        if !commits.is_empty() {
            let _ = self.admin.alter_group_offsets(&self.name, &commits).await;
        }
    }
}
