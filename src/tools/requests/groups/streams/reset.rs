//! Resets the offsets of streams groups, and deletes their internal topics.

use kt_client::AdminError;
use kt_client::admin::{GroupState, StreamsGroupDescription};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;

use super::{consumed_topics, internal_topics, print, source_topics};
use crate::requests::groups::partitions::{check_partitions, partitions_to_reset};
use crate::requests::groups::reset::{NewOffsets, Resetter};
use crate::requests::groups::scenario::{self, Scope};
use crate::requests::groups::undo::UndoFile;
use crate::requests::groups::{InternalTopics, Scenario, Service, Topics, coverage, future_failed, print_error};

/// A group's description, or `GROUP_ID_NOT_FOUND`.
type Described = Result<StreamsGroupDescription, AdminError>;

/// A group without members, and its new offsets.
struct Planned {
    new: NewOffsets,
    /// `None` if the group does not exist.
    description: Option<StreamsGroupDescription>,
}

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, resetter: &Resetter) -> CliResult {
    let Resetter { service, request, .. } = resetter;
    let groups = service.groups(&request.groups).await?;
    let mut undo = UndoFile::of(request)?;
    service.wait_until_inactive(ui, &groups, request.wait_inactive).await?;
    let described = service.admin.describe_streams_groups(&groups).await;

    let mut all = Vec::new();
    let mut pending = Vec::new();
    let mut failed = false;
    let mut has_wrong_name = false;
    for (group, described) in hash_map_order(described, |(g, _)| g) {
        let mut new = NewOffsets {
            group,
            ..NewOffsets::default()
        };
        if !check_inactive(ui, resetter, &described)? {
            failed = true;
            all.push(new);
            continue;
        }

        match plan(ui, resetter, &new.group, &described).await? {
            Some(offsets) => new.offsets = offsets,
            None => failed = true,
        }
        if described.is_err() {
            has_wrong_name |= resetter.report_missing(ui, &new)?;
        }

        let mut planned = Planned {
            new,
            description: described.ok(),
        };
        if request.checks_first {
            pending.push(planned);
        } else {
            failed |= !finish(ui, resetter, &mut planned, undo.as_mut()).await?;
            all.push(planned.new);
        }
    }

    if has_wrong_name {
        resetter.refuse_partial_reset(pending.iter().map(|planned| &planned.new))?;
    }
    for mut planned in pending {
        failed |= !finish(ui, resetter, &mut planned, undo.as_mut()).await?;
        all.push(planned.new);
    }

    let all = hash_map_order(all, |new| &new.group);
    resetter.print(ui, &all, print::new_offsets)?;
    if failed || has_wrong_name {
        return Err(CliError::reported_with_exit_zero());
    }
    coverage::check(ui, resetter, &all).await
}

/// Returns false after printing that the group has members.
fn check_inactive(ui: &mut Ui, resetter: &Resetter, described: &Described) -> CliResult<bool> {
    match described {
        Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => Err(future_failed(e)),
        Ok(group)
            if !matches!(group.state, GroupState::Empty | GroupState::Dead)
                && !resetter.previews_active(ui, &group.group_id)? =>
        {
            let text = format!(
                "Assignments can only be reset if the group '{}' is inactive, but the current state is {}.",
                group.group_id, group.state
            );
            print_error(ui, &text)?;
            ui.advise(&ErrorCode::NON_EMPTY_GROUP.into());
            Ok(false)
        }
        _ => Ok(true),
    }
}

/// Commits the offsets and deletes internal topics, if the request says so. Returns false after printing an error.
async fn finish(
    ui: &mut Ui,
    resetter: &Resetter,
    planned: &mut Planned,
    undo: Option<&mut UndoFile>,
) -> CliResult<bool> {
    resetter.finish(ui, &mut planned.new, undo).await?;

    match &planned.description {
        Some(group) if resetter.request.executes => delete_internal_topics(ui, resetter, group).await,
        _ => Ok(true),
    }
}

/// Kafka's `resetOffsetsForInactiveGroup` without the commit. `None` if there is nothing to reset; the reason is printed.
async fn plan(
    ui: &mut Ui,
    resetter: &Resetter,
    group: &str,
    described: &Described,
) -> CliResult<Option<Vec<(TopicPartition, i64)>>> {
    let Resetter { service, request, .. } = resetter;
    let partitions = match &request.topics {
        Topics::All => committed_inputs(service, described.as_ref().map_err(future_failed)?).await?,
        Topics::Named(topics) => {
            let partitions = partitions_to_reset(ui, &service.admin, topics).await?;
            check_partitions(&service.admin, &partitions).await?;

            let committed = service.committed(group).await?;
            if partitions.iter().all(|tp| committed.contains_key(tp)) {
                partitions
            } else {
                print_error(ui, &format!("One or more topics are not part of the group '{group}'."))?;
                Vec::new()
            }
        }
        Topics::Unspecified if request.scenario.names_partitions() => Vec::new(),
        Topics::Unspecified => {
            return Err(CliError::usage_with_help(
                "One of the reset scopes should be defined: --all-input-topics, --input-topic.",
            ));
        }
    };

    let is_empty = partitions.is_empty() && !request.scenario.names_partitions();
    let topics = match described {
        Ok(d) => consumed_topics(d),
        // These two scenarios start from the committed offsets, for which Kafka describes the group again.
        Err(e) if matches!(request.scenario, Scenario::ShiftBy(_) | Scenario::Current) => return Err(future_failed(e)),
        Err(_) => Vec::new(),
    };
    let scope = Scope {
        group,
        partitions,
        topics: Some(topics),
    };
    let offsets = scenario::new_offsets(ui, resetter, scope).await?;
    if offsets.is_none() {
        print_error(ui, &scenario::no_plan(group))?;
    }
    Ok(offsets.filter(|_| !is_empty))
}

/// The partitions of input topics for which the group has committed offsets (Kafka: `getInputTopicOffsets`).
pub(crate) async fn committed_inputs(service: &Service, g: &StreamsGroupDescription) -> CliResult<Vec<TopicPartition>> {
    let sources = source_topics(g);
    let committed = service.committed(&g.group_id).await?.into_keys();
    let inputs = committed.filter(|tp| sources.iter().any(|t| **t == *tp.topic));
    let mut inputs: Vec<TopicPartition> = inputs.collect();
    inputs.sort();
    Ok(hash_map_order(inputs, |tp| tp))
}

/// Deletes the internal topics that the request selects. Returns false after printing an error.
async fn delete_internal_topics(ui: &mut Ui, resetter: &Resetter, g: &StreamsGroupDescription) -> CliResult<bool> {
    let topics = match &resetter.request.internal_topics {
        InternalTopics::All => internal_topics::internal_topics(ui, g)?,
        InternalTopics::Named(topics) => topics.clone(),
    };
    if topics.is_empty() {
        return Ok(true);
    }
    let failed = internal_topics::delete_topics(&resetter.service.admin, &topics).await;
    let Some((_, e)) = failed.first() else {
        return Ok(true);
    };
    let why = match e.code {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => "because the topics do not exist.".to_string(),
        _ => format!("due to {e}"),
    };
    let text = format!("Deleting internal topics for group '{}' failed {why}", g.group_id);
    print_error(ui, &text)?;
    Ok(false)
}
