//! `--reset-offsets`: plans new offsets group by group, and commits them with `--execute`.

use super::options::opt;
use super::{Service, print};
use crate::shared::group_tools::future_failed;
use crate::shared::group_tools::partitions::{check_partitions, partitions_to_reset};
use crate::shared::group_tools::reset::{NewOffsets, finish, old_offsets, print_all};
use crate::shared::group_tools::scenario::{self, Scope};
use crate::shared::group_tools::undo::UndoFile;
use crate::ui::Format;
use crate::ui::progress::Work;
use crate::{CliError, CliResult, Ui};
use kt_client::admin::GroupState;
use kt_formats::wire::ErrorCode;
use kt_java::hash::hash_map_order;

pub(super) async fn run(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let p = service.options;
    let groups = service.groups().await?;
    let mut undo = UndoFile::of(p)?;
    service.wait_until_inactive(ui, &groups).await?;
    let described = service.admin.describe_consumer_groups(&groups).await;
    let mut all = Vec::new();
    let mut any_missing = false;
    // Kafka's text has warnings on stdout.
    let is_quiet = ui.format() != Format::Kafka || !ui.out_is_terminal();
    let progress = ui.progress_if(is_quiet, Work::Items("groups", Some(groups.len() as u64)));
    for (group, description) in hash_map_order(described, |(g, _)| g) {
        progress.advance(1);
        let state = match &description {
            Ok(d) => d.state,
            Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => GroupState::Dead,
            Err(e) => return Err(future_failed(e)),
        };
        if !matches!(state, GroupState::Empty | GroupState::Dead) {
            let text = format!(
                "Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}."
            );
            all.push(NewOffsets::refused(ui, p, group, text)?);
            ui.advise(&ErrorCode::NON_EMPTY_GROUP.into())?;
            continue;
        }
        let mut new = plan(ui, service, group).await?;
        if state == GroupState::Dead {
            any_missing |= service.report_missing(ui, &new)?;
        }
        finish(ui, service, &mut new, undo.as_mut()).await?;
        all.push(new);
    }
    drop(progress);
    let all = hash_map_order(all, |n| &n.group);
    print_all(ui, service, &all, print::new_offsets)?;
    match any_missing || all.iter().any(|new| new.error.is_some()) {
        true => Err(CliError::reported_with_exit_zero()),
        false => Ok(()),
    }
}

/// Kafka's `resetOffsetsForInactiveGroup` without the commit.
async fn plan(ui: &mut Ui, service: &Service<'_>, group: String) -> CliResult<NewOffsets> {
    let p = service.options;
    let partitions = if p.has(opt::ALL_TOPICS) {
        let keys = old_offsets(service, &group).await?.into_keys().collect();
        hash_map_order(keys, |tp| tp)
    } else if p.has(opt::TOPIC) {
        partitions_to_reset(ui, &service.admin, p.values(opt::TOPIC)).await?
    } else if p.has(opt::FROM_FILE) {
        Vec::new()
    } else {
        return Err(CliError::usage_with_help(
            "One of the reset scopes should be defined: --all-topics, --topic.".to_string(),
        ));
    };
    check_partitions(&service.admin, &partitions).await?;
    let scope = Scope {
        group: &group,
        partitions,
        topics: None,
    };
    match scenario::new_offsets(ui, service, scope).await? {
        Some(offsets) => Ok(NewOffsets {
            group,
            offsets,
            ..NewOffsets::default()
        }),
        None => {
            let text = scenario::no_plan(&group);
            NewOffsets::refused(ui, p, group, text)
        }
    }
}
