//! Resets the offsets of consumer groups.

use std::collections::HashMap;

use kt_client::admin::GroupState;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, join_all};
use kt_frame::cluster::nearest;
use kt_frame::ui::Format;
use kt_frame::ui::progress::{Progress, Work};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_ops::groups::reset::NewOffset;
use tokio::time::Instant;

use super::print;
use crate::requests::groups::partitions::{check_partitions, partitions_to_reset};
use crate::requests::groups::reset::{NewOffsets, Resetter};
use crate::requests::groups::scenario::{self, Scope};
use crate::requests::groups::undo::UndoFile;
use crate::requests::groups::{Topics, coverage, future_failed, members};

/// How many groups have their requests in flight together.
const GROUPS_AT_ONCE: usize = 200;

/// The new offsets, by group.
type LookedUp = HashMap<String, CliResult<Vec<NewOffset>>>;

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, resetter: &Resetter) -> CliResult {
    let Resetter { service, request, .. } = resetter;
    let groups = service.groups(&request.groups).await?;
    if groups.is_empty() {
        ui.note("there are no consumer groups that you may describe")?;
    }

    let mut undo = UndoFile::of(request)?;
    let deadline = request.wait_inactive.map(|limit| Instant::now() + limit);
    service.wait_until_inactive(ui, &groups, request.wait_inactive).await?;

    let described = service.admin.describe_consumer_groups(&groups).await;
    if request.checks_first && (request.executes || deadline.is_some()) {
        let existing: Vec<_> = described.iter().filter_map(|(_, group)| group.as_ref().ok()).collect();
        service.check_standalone_consumers(ui, &existing, deadline).await?;
    }

    // Kafka's script resets one group after the other, and stops at the first failure.
    let is_concurrent = request.checks_first && groups.len() > 1;
    let mut looked_up = LookedUp::new();
    if is_concurrent && !request.scenario.names_partitions() {
        looked_up = look_up_together(ui, resetter, &groups).await?;
    }

    let mut all = Vec::new();
    let mut has_wrong_name = false;
    let planning = progress(ui, groups.len());
    for (group, description) in hash_map_order(described, |(group, _)| group) {
        planning.advance(1);
        let state = match &description {
            Ok(description) => description.state,
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => GroupState::Dead,
            Err(e) => return Err(future_failed(e)),
        };
        if !matches!(state, GroupState::Empty | GroupState::Dead) && !resetter.previews_active(ui, &group)? {
            let text = format!(
                "Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}."
            );
            all.push(NewOffsets::refusal(ui, request.exports, group, text)?);
            ui.advise(&ErrorCode::NON_EMPTY_GROUP.into());
            description
                .iter()
                .try_for_each(|group| members::advise_on_static(ui, group))?;
            continue;
        }

        let mut new = match looked_up.remove(&group) {
            Some(offsets) => NewOffsets {
                group,
                offsets: scenario::with_warnings(ui, resetter, offsets?)?,
                ..NewOffsets::default()
            },
            None => plan(ui, resetter, group).await?,
        };
        if state == GroupState::Dead {
            has_wrong_name |= resetter.report_missing(ui, &new)?;
            name_nearest_group(ui, resetter, &new.group).await?;
        }
        if !request.checks_first {
            resetter.finish(ui, &mut new, undo.as_mut()).await?;
        }
        all.push(new);
    }
    drop(planning);

    if has_wrong_name {
        resetter.refuse_partial_reset(&all)?;
    }
    if request.checks_first {
        let committing = progress(ui, all.len());
        let mut planned: Vec<_> = all.iter_mut().filter(|new| new.error.is_none()).collect();

        for some in planned.chunks_mut(GROUPS_AT_ONCE) {
            match some {
                [new] if !is_concurrent => resetter.finish(ui, new, undo.as_mut()).await?,
                _ => resetter.finish_together(ui, some, undo.as_mut()).await?,
            }
            committing.advance(some.len() as u64);
        }
    }

    let all = hash_map_order(all, |new| &new.group);
    resetter.print(ui, &all, print::new_offsets)?;
    if has_wrong_name || all.iter().any(|new| new.error.is_some()) {
        return Err(CliError::reported_with_exit_zero());
    }
    coverage::check(ui, resetter, &all).await
}

/// A reset creates a misspelled group and succeeds, so a person gets this hint even without an error.
async fn name_nearest_group(ui: &mut Ui, resetter: &Resetter, group: &str) -> CliResult {
    if ui.out_is_for_people() {
        nearest::hint_at_groups(ui, &resetter.service.admin, &[group]).await;
    }

    ui.take_hints().iter().try_for_each(|hint| ui.print_hint(hint))
}

fn progress(ui: &Ui, groups: usize) -> Progress {
    // Kafka's text has warnings on stdout, which would garble a bar on the same terminal.
    let is_quiet = ui.format() != Format::Kafka || !ui.out_is_terminal();

    ui.progress_if(is_quiet, Work::Items("groups", Some(groups as u64)))
}

async fn look_up_together(ui: &mut Ui, resetter: &Resetter, groups: &[String]) -> CliResult<LookedUp> {
    let named = named_partitions(ui, resetter).await?;
    let named = named.as_deref();
    scenario::check_distinct(ui, named.unwrap_or_default(), &resetter.request.scenario)?;
    let position = scenario::position(ui, resetter)?;

    let mut looked_up = LookedUp::new();
    for some in groups.chunks(GROUPS_AT_ONCE) {
        let lookups = some.iter().map(|group| async move {
            let scope = scope_of(resetter, group, named).await?;
            scenario::look_up(&resetter.service, &scope, position).await
        });
        looked_up.extend(some.iter().cloned().zip(join_all(lookups).await));
    }
    Ok(looked_up)
}

/// `None` if each group's commits decide.
async fn named_partitions(ui: &Ui, resetter: &Resetter) -> CliResult<Option<Vec<TopicPartition>>> {
    let Resetter { service, request, .. } = resetter;

    match &request.topics {
        Topics::All => Ok(None),
        Topics::Named(topics) => {
            let partitions = partitions_to_reset(ui, &service.admin, topics).await?;
            check_partitions(&service.admin, &partitions).await?;
            Ok(Some(partitions))
        }
        Topics::Unspecified if request.scenario.names_partitions() => Ok(Some(Vec::new())),
        Topics::Unspecified => Err(CliError::usage_with_help(
            "One of the reset scopes should be defined: --all-topics, --topic.",
        )),
    }
}

async fn scope_of<'a>(resetter: &Resetter, group: &'a str, named: Option<&[TopicPartition]>) -> CliResult<Scope<'a>> {
    let service = &resetter.service;
    let partitions = match named {
        Some(named) => named.to_vec(),
        None => {
            let committed = hash_map_order(service.committed(group).await?.into_keys().collect(), |tp| tp);
            check_partitions(&service.admin, &committed).await?;
            committed
        }
    };

    Ok(Scope {
        group,
        partitions,
        topics: None,
    })
}

/// Kafka's `resetOffsetsForInactiveGroup` without the commit.
async fn plan(ui: &mut Ui, resetter: &Resetter, group: String) -> CliResult<NewOffsets> {
    let named = named_partitions(ui, resetter).await?;
    let scope = scope_of(resetter, &group, named.as_deref()).await?;

    let Some(offsets) = scenario::new_offsets(ui, resetter, scope).await? else {
        let why = scenario::no_plan(&group);
        return NewOffsets::refusal(ui, resetter.request.exports, group, why);
    };

    Ok(NewOffsets {
        group,
        offsets,
        ..NewOffsets::default()
    })
}
