//! `--delete`, `--reset-offsets` and `--delete-offsets`.

use kt_client::admin::GroupState;
use kt_client::{AdminError, ApiError};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::Output;
use kt_ops::plan::{self, groups::DeleteShareOffsets};
use serde_json::json;

use super::print;
use crate::requests::groups::consumer::print::new_offsets;
use crate::requests::groups::delete_groups::{self, Deleted};
use crate::requests::groups::delete_offsets::{has_no_offsets, note_no_offsets};
use crate::requests::groups::partitions::{check_partitions, partitions_to_reset};
use crate::requests::groups::reset::{NewOffsets, Resetter};
use crate::requests::groups::scenario::{self, Scope};
use crate::requests::groups::{
    DeleteGroups, DeleteOffsets, Groups, Kind, Service, Topics, coverage, first_error, print_error,
};

pub(crate) static DELETED_OFFSETS: Shape = Shape {
    action: "--delete-offsets",
    columns: &[
        table::text("group", "id of the group"),
        table::text("topic", "name of the topic"),
        table::ERROR,
    ],
};

/// Deletes groups. If one cannot be deleted, still deletes the others.
#[boxed]
pub(crate) async fn delete_groups(ui: &mut Ui, service: &Service, request: &DeleteGroups) -> CliResult {
    // The list comes after the wait, because the checks below go by the states in it.
    if request.wait_inactive.is_some() {
        let groups = service.groups(&request.groups).await?;
        service.wait_until_inactive(ui, &groups, request.wait_inactive).await?;
    }

    let known = delete_groups::listings(service, request).await?;
    let wanted = match &request.groups {
        Groups::All => known.iter().map(|g| g.group_id.clone()).collect(),
        named => named.names(),
    };

    let (passed, refused) = delete_groups::check(Kind::Share, wanted, &known);
    let done = delete_groups::delete(service, passed).await.into_iter();
    let (deleted, failed): (Deleted, Deleted) = refused.into_iter().chain(done).partition(|(_, r)| r.is_ok());
    let items = [hash_map_order(deleted, |(g, _)| g), hash_map_order(failed, |(g, _)| g)];
    delete_groups::print(ui, &service.session, Kind::Share, &items.concat())
}

/// Shows or sets new start offsets of a group without members. Creates the group if it does not exist.
#[boxed(?Send)]
pub(crate) async fn reset(ui: &mut Ui, resetter: &Resetter) -> CliResult {
    let Resetter { service, request, .. } = resetter;
    let Some(group) = request.groups.single().map(str::to_owned) else {
        return Err(CliError::usage("share groups are reset one at a time; name one group"));
    };

    let groups = [group.clone()];
    service.wait_until_inactive(ui, &groups, request.wait_inactive).await?;
    let exists = match service.admin.describe_share_groups(&groups).await.remove(0).1 {
        Ok(g) if matches!(g.state, GroupState::Empty | GroupState::Dead) => true,
        Ok(_) if resetter.previews_active(ui, &group)? => true,
        Ok(_) => return Err(CliError::failed(format!("Share group '{group}' is not empty."))),
        Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => false,
        Err(e) => return Err(CliError::failed(e.text())),
    };

    let mut old = Vec::new();
    if resetter.needs_old_offsets(ui) || !matches!(request.topics, Topics::Named(_)) {
        old = start_offsets(service, &group).await?;
    }
    let partitions = match &request.topics {
        Topics::Named(topics) => partitions_to_reset(ui, &service.admin, topics).await?,
        Topics::All | Topics::Unspecified => hash_map_order(old.iter().map(|(tp, _)| tp.clone()).collect(), |tp| tp),
    };
    check_partitions(&service.admin, &partitions).await?;

    let scope = Scope {
        group: &group,
        partitions,
        topics: None,
    };
    let Some(offsets) = scenario::new_offsets(ui, resetter, scope).await? else {
        let why = scenario::no_plan(&group);
        let refused = NewOffsets::refusal(ui, request.exports, group, why)?;
        resetter.print(ui, &[refused], print_new_offsets)?;
        return Err(CliError::reported_with_exit_zero());
    };
    let new = NewOffsets {
        group,
        offsets,
        old: old.into_iter().filter_map(|(tp, offset)| Some((tp, offset?))).collect(),
        error: None,
    };

    let is_in_vain = !exists && resetter.report_missing(ui, &new)?;
    if request.executes && !is_in_vain {
        resetter.commit(&new).await?;
    }

    let all = [new];
    resetter.print(ui, &all, print_new_offsets)?;
    if is_in_vain {
        return Err(CliError::reported());
    }
    coverage::check(ui, resetter, &all).await
}

/// Since Kafka 4.4, a table without rows has no heading either.
fn print_new_offsets(out: &mut dyn std::io::Write, all: &[NewOffsets]) -> std::io::Result<()> {
    let is_blank = |new: &NewOffsets| new.error.is_some() || (new.offsets.is_empty() && Output::Kafka4_4.applies());
    new_offsets(out, if all.iter().all(is_blank) { &[] } else { all })
}

/// The partitions that the group reads, with their start offsets.
async fn start_offsets(service: &Service, group: &str) -> CliResult<Vec<(TopicPartition, Option<i64>)>> {
    let groups = [group.to_string()];
    let offsets = service.admin.list_share_group_offsets(&groups).await.remove(0).1?;
    Ok(offsets
        .into_iter()
        .map(|(tp, o)| (tp, o.map(|o| o.start_offset)))
        .collect())
}

/// Deletes a group's offsets for whole topics.
#[boxed(?Send)]
pub(crate) async fn delete_offsets(ui: &mut Ui, service: &Service, request: &DeleteOffsets) -> CliResult {
    let group = &request.group;
    let mut topics = match &request.topics {
        Topics::Named(topics) => topics.clone(),
        Topics::All | Topics::Unspecified => Vec::new(),
    };
    topics.sort();
    topics.dedup();
    let is_in_vain = has_no_offsets(ui, service, group, |tp| topics.iter().any(|topic| **topic == *tp.topic)).await;

    let change = DeleteShareOffsets {
        group: group.clone(),
        topics: topics.clone(),
    };
    let (rows, top_level): (Deleted, Option<AdminError>) = match plan::apply(&service.admin, change).await {
        Ok(items) => {
            let first = first_error(&items).cloned();
            (items, first)
        }
        Err(e) => (topics.into_iter().map(|t| (t, Err(e.clone()))).collect(), Some(e)),
    };
    let failed = top_level.is_some();
    if let Some(e) = top_level {
        print_top_level(ui, &e)?;
    }
    if ui.format() == Format::Kafka {
        let texts = rows.into_iter().map(|(t, r)| (t, r.err().map(|e| e.text().to_owned())));
        print::deleted_offsets(ui.out(), &texts.collect::<Vec<_>>())?;
    } else {
        let mut sheet = Sheet::new(&DELETED_OFFSETS);
        for (topic, result) in &rows {
            sheet.push(vec![
                json!(group),
                json!(topic),
                json!(result.as_ref().err().map(ApiError::text)),
            ]);
        }
        sheet.print(ui)?;
    }

    if failed {
        return Err(CliError::reported_with_exit_zero());
    }
    if is_in_vain {
        note_no_offsets(ui, group)?;
    }
    Ok(())
}

/// Prints the group's error. The table shows errors of topics.
fn print_top_level(ui: &mut Ui, e: &AdminError) -> CliResult {
    match e.code {
        ErrorCode::INVALID_GROUP_ID
        | ErrorCode::GROUP_ID_NOT_FOUND
        | ErrorCode::GROUP_AUTHORIZATION_FAILED
        | ErrorCode::NON_EMPTY_GROUP => print_error(ui, e.text()),
        ErrorCode::TOPIC_AUTHORIZATION_FAILED | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Ok(()),
        _ => print_error(ui, &format!("Encounter some unknown error: {e}")),
    }
}
