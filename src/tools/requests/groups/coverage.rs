//! Reports what a reset leaves out: partitions without a commit, and what ACLs hide.

use std::collections::{BTreeSet, HashMap, HashSet};

use kt_client::wording::list;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::check::Truth;
use kt_frame::{CliError, CliResult, Ui};
use kt_ops::lag::Visibility;

use super::partitions::partitions_to_reset;
use super::reset::{NewOffsets, Resetter};
use super::{Groups, Scenario, Topics};

/// Fails if the reset had nothing to do, and ACLs may be the reason.
#[boxed(?Send)]
pub(super) async fn check(ui: &mut Ui, resetter: &Resetter, all: &[NewOffsets]) -> CliResult {
    let Resetter { service, request, .. } = resetter;

    if all.is_empty() && matches!(Visibility::lists_all_groups(&service.admin).await, Truth::No) {
        return Err(CliError::failed_with_exit_zero(
            "nothing was reset, because this user is not authorized to describe any group; see 'kt help permissions'",
        ));
    }

    let follows_commits = matches!(request.topics, Topics::All) || matches!(request.scenario, Scenario::Group(_));
    if !follows_commits || request.scenario.is_file() {
        return Ok(());
    }

    refuse_hidden(resetter, all).await?;
    if request.checks_first {
        report_left_out(ui, resetter, all).await?;
    }
    Ok(())
}

/// Brokers omit the offsets in topics that the user may not describe, without an error.
async fn refuse_hidden(resetter: &Resetter, all: &[NewOffsets]) -> CliResult {
    let empty: Vec<_> = all
        .iter()
        .filter(|new| new.offsets.is_empty())
        .map(|new| &new.group)
        .collect();
    let has_reset_others = matches!(resetter.request.groups, Groups::All) && empty.len() < all.len();
    if empty.is_empty() || has_reset_others {
        return Ok(());
    }

    match Visibility::why_offsets_may_be_hidden(&resetter.service.admin).await? {
        None => Ok(()),
        Some(reason) => Err(CliError::failed_with_exit_zero(format!(
            "nothing was reset for {}: no offsets are visible, and {reason}. A reset needs the Read permission on the topics",
            list("group", &empty)
        ))),
    }
}

async fn report_left_out(ui: &mut Ui, resetter: &Resetter, all: &[NewOffsets]) -> CliResult {
    let Resetter { service, request, .. } = resetter;
    let named = match &request.topics {
        Topics::Named(topics) => Some(topics),
        Topics::All | Topics::Unspecified => None,
    };

    let reset_topics: BTreeSet<String> = all.iter().flat_map(topics_of).collect();
    let topics = named.cloned().unwrap_or_else(|| reset_topics.into_iter().collect());
    let mut partitions = HashMap::<String, Vec<TopicPartition>>::new();
    for partition in partitions_to_reset(ui, &service.admin, &topics).await? {
        partitions
            .entry(partition.topic.to_string())
            .or_default()
            .push(partition);
    }

    for new in all {
        let topics = if named.is_some() {
            partitions.keys().cloned().collect()
        } else {
            topics_of(new)
        };
        let reset: HashSet<_> = new.offsets.iter().map(|(partition, _)| partition).collect();

        let candidates = topics.iter().filter_map(|topic| partitions.get(topic)).flatten();
        let left_out: Vec<_> = candidates.filter(|partition| !reset.contains(partition)).collect();
        if !left_out.is_empty() {
            ui.print_err(&describe_left_out(&request.scenario, &new.group, &left_out))?;
        }
    }

    if named.is_none()
        && Visibility::of(&service.admin)
            .await
            .is_ok_and(|visibility| visibility.lacks_topics)
    {
        ui.print_err("note: the reset covers only the topics that this user is authorized to describe")?;
    }
    Ok(())
}

fn topics_of(new: &NewOffsets) -> BTreeSet<String> {
    new.offsets
        .iter()
        .map(|(partition, _)| partition.topic.to_string())
        .collect()
}

fn describe_left_out(scenario: &Scenario, group: &str, left_out: &[&TopicPartition]) -> String {
    let start = format!(
        "warning: the reset of group '{group}' leaves out {}",
        list("partition", left_out)
    );
    let options: BTreeSet<_> = left_out
        .iter()
        .map(|partition| format!("--topic {}", partition.topic))
        .collect();

    match scenario {
        Scenario::Group(source) => format!("{start}, where group '{source}' has no committed offset"),
        // With `--topic`, a shift would fail, and `--to-current` would skip to the end.
        Scenario::ShiftBy(_) | Scenario::Current => format!("{start}, where it has no committed offset"),
        _ => format!(
            "{start}, where it has no committed offset; to cover all partitions, also reset with {}",
            Vec::from_iter(options).join(" ")
        ),
    }
}
