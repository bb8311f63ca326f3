//! Finds the groups of applications among those that read a topic.
//!
//! A group is that of a test if its name says so, if its members are tests, or if a test has made its last commits.
//! A group that a reset has only just put at the start of its topics is nobody's yet.

use std::collections::BTreeSet;

use kt_client::admin::{Admin, GroupOffsets, OffsetAndMetadata};
use kt_common::survey::{self, GroupOffset, Member, Survey, SurveyedGroup};
use kt_formats::{TopicPartition, boxed};
use kt_java::perf_clients;
use kt_records::ends::Extents;

use super::TEST_MARK;

/// The `client.rack` of a test's members. No broker has it, so it changes neither assignments nor fetches.
pub const MEMBER_MARK: &str = "kt-perf-test";

/// The groups of applications, and the offsets of the topics.
#[derive(Debug)]
pub struct Applications {
    pub groups: Vec<SurveyedGroup>,
    /// The name of a group that reads the topics, even if it looks like a test's.
    pub any_reader: Option<String>,
    survey: Survey,
}

impl Applications {
    /// Looks among all groups, or `only` at one. Returns `None` if the groups cannot be listed.
    #[boxed]
    pub async fn find(admin: &Admin, topics: &[String], only: Option<&str>) -> Option<Self> {
        let mut survey = survey::of_topics(admin, BTreeSet::from_iter(topics.iter().cloned()))
            .await
            .ok()?;

        let mut groups = std::mem::take(&mut survey.groups);
        groups.retain(|group| only.is_none_or(|name| group.name == name));
        groups.retain(|group| !group.partitions.is_empty());
        let any_reader = groups.first().map(|group| group.name.clone());

        groups.retain(|group| !is_named_like_a_test(&group.name));
        groups.retain(|group| group.members.is_empty() || has_foreign_members(group));

        let stopped = groups.iter().filter(|group| group.members.is_empty());
        let queries: Vec<_> = stopped.map(|group| (group.name.clone(), None)).collect();
        for (name, offsets) in admin.list_group_offsets(&queries, false).await {
            let commits = commits_in(topics, offsets.unwrap_or_default());

            if !commits.is_empty() && commits.iter().all(|(_, commit)| commit.metadata == TEST_MARK) {
                groups.retain(|group| group.name != name);
            }
        }

        Some(Self {
            groups,
            any_reader,
            survey,
        })
    }

    /// The first group that has consumed anything, or has had a member.
    pub fn first_used(&self) -> Option<&SurveyedGroup> {
        self.groups.iter().find(|group| !is_unused(group, &self.survey))
    }

    /// Whether no request of the survey has failed. Otherwise groups may be missing.
    pub fn has_all_brokers_answered(&self) -> bool {
        self.survey.failure.is_none()
    }

    /// The offsets that a group has not read yet.
    pub fn unread(&self, group: &SurveyedGroup) -> Extents {
        let unread = group.partitions.iter().filter_map(|row| {
            let partition = self.survey.partition(&row.partition)?;
            let offsets = partition.start?.max(row.offset)..partition.end?;

            (!offsets.is_empty()).then(|| (row.partition.clone(), offsets))
        });

        unread.collect()
    }
}

pub fn is_named_like_a_test(group: &str) -> bool {
    group.split(['-', '_', '.']).any(|word| word == "perf") || group.starts_with("console-consumer-")
}

pub fn is_id_of_test(client_id: &str) -> bool {
    perf_clients::ALL.iter().any(|id| client_id.starts_with(id))
}

fn has_foreign_members(group: &SurveyedGroup) -> bool {
    let is_test = |member: &Member| is_id_of_test(&member.client_id) || member.rack.as_deref() == Some(MEMBER_MARK);

    !group.members.iter().all(is_test)
}

/// Whether no consumer has ever joined the group, and none has committed progress without joining.
fn is_unused(group: &SurveyedGroup, survey: &Survey) -> bool {
    let is_at_start =
        |row: &GroupOffset| survey.partition(&row.partition).and_then(|found| found.start) == Some(row.offset);

    group.protocol_type.is_empty() && group.members.is_empty() && group.partitions.iter().all(is_at_start)
}

pub fn commits_in(topics: &[String], offsets: GroupOffsets) -> Vec<(TopicPartition, OffsetAndMetadata)> {
    let commits = offsets.into_iter().filter_map(|(tp, commit)| Some((tp, commit?)));

    commits
        .filter(|(tp, _)| topics.iter().any(|topic| **topic == *tp.topic))
        .collect()
}
