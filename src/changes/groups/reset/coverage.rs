//! Reports what a reset leaves out: partitions without a commit, and what ACLs hide.

use std::collections::{BTreeSet, HashMap, HashSet};

use kt_client::admin::Admin;
use kt_common::visibility::Visibility;
use kt_formats::TopicPartition;
use kt_formats::check::Truth;

use super::{GroupReset, ResetOffsets, Scenario};
use crate::groups::{Groups, Topics, partitions};
use crate::operations::{Error, Front, Warning};

/// Why a reset leaves partitions out.
#[derive(Clone, Debug, thiserror::Error)]
pub enum NoCommit {
    /// There is nothing to shift or to save.
    #[error("it has no committed offset")]
    ToStartFrom,
    #[error("group '{0}' has no committed offset")]
    InSource(String),
}

/// Whether a group's commits decide which partitions are reset.
fn follows_commits(request: &ResetOffsets) -> bool {
    match request.scenario {
        Scenario::Group(_) => true,
        Scenario::File { .. } => false,
        _ => matches!(request.topics, Topics::All),
    }
}

/// Fails if the reset has nothing to do for a group, and ACLs may be the reason. Brokers omit the offsets in topics
/// that the user may not describe, without an error.
pub(super) async fn refuse_hidden(admin: &Admin, request: &ResetOffsets, all: &[GroupReset]) -> Result<(), Error> {
    if all.is_empty() && matches!(Visibility::lists_all_groups(admin).await, Truth::No) {
        return Err(Error::NoVisibleGroup);
    }

    let empty = all.iter().filter(|reset| reset.offsets.is_empty());
    let groups: Vec<_> = empty.map(|reset| reset.group.clone()).collect();
    let resets_others = !matches!(request.groups, Groups::Named(_)) && groups.len() < all.len();
    if !follows_commits(request) || groups.is_empty() || resets_others {
        return Ok(());
    }

    match Visibility::why_offsets_may_be_hidden(admin).await? {
        None => Ok(()),
        Some(reason) => Err(Error::HiddenOffsets { groups, reason }),
    }
}

pub(super) async fn warn_of_left_out(
    admin: &Admin,
    request: &ResetOffsets,
    all: &[GroupReset],
    front: &mut dyn Front,
) -> Result<(), Error> {
    if !follows_commits(request) {
        return Ok(());
    }

    if !request.covers_whole_topics() {
        warn_of_partitions(admin, request, all, front).await?;
    }
    if !matches!(request.topics, Topics::Named(_)) && may_hide_topics(admin, request).await {
        front.warn(Warning::OnlyVisibleTopics);
    }
    Ok(())
}

/// Names the partitions for which there is no commit to shift, to save or to copy.
async fn warn_of_partitions(
    admin: &Admin,
    request: &ResetOffsets,
    all: &[GroupReset],
    front: &mut dyn Front,
) -> Result<(), Error> {
    let has_named_topics = matches!(request.topics, Topics::Named(_));
    let arguments = match &request.topics {
        Topics::Named(arguments) => arguments.clone(),
        Topics::All | Topics::Unspecified => {
            let reset_topics: BTreeSet<String> = all.iter().flat_map(topics_of).collect();
            reset_topics.into_iter().collect()
        }
    };

    let mut by_topic = HashMap::<String, Vec<TopicPartition>>::new();
    for partition in partitions::expand(admin, &arguments).await? {
        by_topic.entry(partition.topic.to_string()).or_default().push(partition);
    }

    for reset in all {
        let topics = if has_named_topics {
            by_topic.keys().cloned().collect()
        } else {
            topics_of(reset)
        };
        let covered: HashSet<_> = reset.offsets.iter().map(|(partition, _)| partition).collect();

        let candidates = topics.iter().filter_map(|topic| by_topic.get(topic)).flatten();
        let left_out: Vec<_> = candidates
            .filter(|partition| !covered.contains(partition))
            .cloned()
            .collect();
        if !left_out.is_empty() {
            front.warn(Warning::LeftOut {
                group: reset.group.clone(),
                partitions: left_out,
                reason: reason(&request.scenario),
            });
        }
    }
    Ok(())
}

/// A backup or a copy is worth the closer look that also finds a Deny for a single topic.
async fn may_hide_topics(admin: &Admin, request: &ResetOffsets) -> bool {
    if matches!(request.scenario, Scenario::Current | Scenario::Group(_)) {
        return matches!(Visibility::why_topics_may_be_hidden(admin).await, Ok(Some(_)));
    }

    let visibility = Visibility::of(admin).await;
    visibility.is_ok_and(|visibility| visibility.lacks_topics)
}

fn topics_of(reset: &GroupReset) -> BTreeSet<String> {
    reset
        .offsets
        .iter()
        .map(|(partition, _)| partition.topic.to_string())
        .collect()
}

fn reason(scenario: &Scenario) -> NoCommit {
    match scenario {
        Scenario::Group(source) => NoCommit::InSource(source.clone()),
        _ => NoCommit::ToStartFrom,
    }
}
