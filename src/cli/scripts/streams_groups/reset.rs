//! `--reset-offsets`: plans new offsets group by group, and commits them with `--execute`.

use super::options::opt;
use super::{consumed_topics, internal_topics, print, source_topics};
use crate::shared::group_tools::partitions::{check_partitions, partitions_to_reset};
use crate::shared::group_tools::reset::{NewOffsets, finish, old_offsets, print_all};
use crate::shared::group_tools::scenario::{self, Scope};
use crate::shared::group_tools::undo::UndoFile;
use crate::shared::group_tools::{Service, future_failed, print_error};
use crate::{CliError, CliResult, Ui};
use kt_client::AdminError;
use kt_client::admin::{GroupState, StreamsGroupDescription};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_java::hash::hash_map_order;

/// A group's description, or `GROUP_ID_NOT_FOUND`.
type Described = Result<StreamsGroupDescription, AdminError>;

pub(super) async fn run(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let p = service.options;
    let groups = service.groups().await?;
    let mut undo = UndoFile::of(p)?;
    service.wait_until_inactive(ui, &groups).await?;
    let described = service.admin.describe_streams_groups(&groups).await;
    let mut all = Vec::new();
    let mut failed = false;
    for (group, described) in hash_map_order(described, |(g, _)| g) {
        let mut new = NewOffsets {
            group,
            ..NewOffsets::default()
        };
        match &described {
            Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => return Err(future_failed(e)),
            Ok(d) if !matches!(d.state, GroupState::Empty | GroupState::Dead) => {
                failed = true;
                let text = format!(
                    "Assignments can only be reset if the group '{}' is inactive, but the current state is {}.",
                    d.group_id, d.state
                );
                print_error(ui, &text)?;
                ui.advise(&ErrorCode::NON_EMPTY_GROUP.into())?;
            }
            _ => {
                match plan(ui, service, &new.group, &described).await? {
                    Some(offsets) => new.offsets = offsets,
                    None => failed = true,
                }
                if described.is_err() {
                    failed |= service.report_missing(ui, &new)?;
                }
                finish(ui, service, &mut new, undo.as_mut()).await?;
                if let Ok(d) = &described
                    && p.has(opt::EXECUTE)
                {
                    failed |= !delete_internal_topics(ui, service, d).await?;
                }
            }
        }
        all.push(new);
    }
    print_all(ui, service, &hash_map_order(all, |n| &n.group), print::new_offsets)?;
    match failed {
        true => Err(CliError::reported_with_exit_zero()),
        false => Ok(()),
    }
}

/// Kafka's `resetOffsetsForInactiveGroup` without the commit. `None` if there is nothing to reset; the reason is printed.
async fn plan(
    ui: &mut Ui,
    service: &Service<'_>,
    group: &str,
    described: &Described,
) -> CliResult<Option<Vec<(TopicPartition, i64)>>> {
    let p = service.options;
    let partitions = if p.has(opt::ALL_INPUT_TOPICS) {
        let described = described.as_ref().map_err(future_failed)?;
        committed_inputs(service, described).await?
    } else if p.has(opt::INPUT_TOPIC) {
        let partitions = partitions_to_reset(ui, &service.admin, p.values(opt::INPUT_TOPIC)).await?;
        check_partitions(&service.admin, &partitions).await?;
        let committed = old_offsets(service, group).await?;
        if !partitions.iter().all(|tp| committed.contains_key(tp)) {
            print_error(ui, &format!("One or more topics are not part of the group '{group}'."))?;
            Vec::new()
        } else {
            partitions
        }
    } else if p.has(opt::FROM_FILE) {
        Vec::new()
    } else {
        return Err(CliError::usage_with_help(
            "One of the reset scopes should be defined: --all-input-topics, --input-topic.",
        ));
    };
    let is_empty = partitions.is_empty() && !p.has(opt::FROM_FILE);
    let topics = match described {
        Ok(d) => consumed_topics(d),
        // These two scenarios start from the committed offsets, for which Kafka describes the group again.
        Err(e) if p.has(opt::SHIFT_BY) || p.has(opt::TO_CURRENT) => return Err(future_failed(e)),
        Err(_) => Vec::new(),
    };
    let scope = Scope {
        group,
        partitions,
        topics: Some(topics),
    };
    let offsets = scenario::new_offsets(ui, service, scope).await?;
    if offsets.is_none() {
        print_error(ui, &scenario::no_plan(group))?;
    }
    Ok(offsets.filter(|_| !is_empty))
}

/// The partitions of input topics for which the group has committed offsets (Kafka: `getInputTopicOffsets`).
pub(super) async fn committed_inputs(
    service: &Service<'_>,
    g: &StreamsGroupDescription,
) -> CliResult<Vec<TopicPartition>> {
    let sources = source_topics(g);
    let committed = old_offsets(service, &g.group_id).await?.into_keys();
    let inputs = committed.filter(|tp| sources.iter().any(|t| **t == *tp.topic));
    let mut inputs: Vec<TopicPartition> = inputs.collect();
    inputs.sort();
    Ok(hash_map_order(inputs, |tp| tp))
}

/// Deletes the internal topics that the options select. Returns false after printing an error.
async fn delete_internal_topics(ui: &mut Ui, service: &Service<'_>, g: &StreamsGroupDescription) -> CliResult<bool> {
    let p = service.options;
    let topics = if p.has(opt::DELETE_ALL_INTERNAL_TOPICS) {
        internal_topics::internal_topics(ui, g)?
    } else {
        p.values(opt::DELETE_INTERNAL_TOPIC).map(String::from).collect()
    };
    if topics.is_empty() {
        return Ok(true);
    }
    let failed = internal_topics::delete_topics(&service.admin, &topics).await;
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
