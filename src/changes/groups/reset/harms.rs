//! Finds the harms of a planned reset: a misspelled group, offsets that do not fit the logs, and an ambiguous time.

use std::collections::BTreeSet;
use std::time::Duration;

use chrono::{Local, Utc};
use kt_client::admin::{Admin, ListGroupsOptions};
use kt_client::wording::brief;
use kt_common::harm::{Consent, Harm, HarmId};
use kt_common::spelling::slip_of;
use kt_common::time::Readings;
use kt_formats::boxed;
use tokio::time::timeout;

use super::{Creation, GroupReset, ResetOffsets, Scenario};
use crate::groups::Groups;
use crate::operations::{Error, Warning};

/// Listing the groups needs every broker. One that is down must not hold up a reset.
const LIST_LIMIT: Duration = Duration::from_secs(2);

/// `warnings` are those of planning `groups`.
#[boxed]
pub(super) async fn find(
    admin: &Admin,
    request: &ResetOffsets,
    groups: &[GroupReset],
    warnings: &[Warning],
    consent: &Consent,
) -> Result<Vec<Harm>, Error> {
    // Another error is reported, and then there is no reset.
    if request.executes && groups.iter().any(GroupReset::is_refused) {
        return Ok(Vec::new());
    }

    let (misspelled, ambiguous) = tokio::join!(
        misspelled_group(admin, request, warnings, consent),
        ambiguous_time(admin, request, groups, consent)
    );

    let harms = [misspelled, ambiguous?, offsets_beyond_end(request, warnings)];
    Ok(harms.into_iter().flatten().collect())
}

async fn misspelled_group(
    admin: &Admin,
    request: &ResetOffsets,
    warnings: &[Warning],
    consent: &Consent,
) -> Option<Harm> {
    let created: Vec<&String> = warnings.iter().filter_map(created_group).collect();

    // The groups that a backup restores were not typed.
    let are_typed = matches!(request.groups, Groups::Named(_));
    if created.is_empty() || !are_typed || !consent.checks(HarmId::MISSPELLED_NAME) {
        return None;
    }

    // A user who names both groups knows that they differ, as when one is renamed to the other.
    let mut known = request.groups.names();
    if let Scenario::Group(source) = &request.scenario {
        known.push(source.clone());
    }
    let mut existing = existing_groups(admin).await;
    existing.retain(|group| !known.contains(group));

    created.into_iter().find_map(|group| {
        let meant = slip_of(group, existing.iter().map(String::as_str))?;

        Some(Harm::new(
            HarmId::MISSPELLED_NAME,
            format!("the reset would create the group '{group}' beside '{meant}'"),
            format!("If you mean '{meant}', correct the name"),
        ))
    })
}

fn created_group(warning: &Warning) -> Option<&String> {
    match warning {
        Warning::MissingGroup {
            group,
            creation: Creation::Planned | Creation::Yes,
            ..
        } => Some(group),
        _ => None,
    }
}

/// The groups that the cluster lists in time, sorted.
async fn existing_groups(admin: &Admin) -> Vec<String> {
    let limit = LIST_LIMIT + admin.time_to_connect();
    let listed = timeout(limit, admin.list_groups(&ListGroupsOptions::default())).await;

    // A broker that is missing from this list is no failure of the reset.
    admin.observer().take_gaps();

    let Ok(Ok(listed)) = listed else {
        return Vec::new();
    };
    let mut names: Vec<_> = listed.groups.into_iter().map(|group| group.group_id).collect();
    names.sort();
    names
}

async fn ambiguous_time(
    admin: &Admin,
    request: &ResetOffsets,
    groups: &[GroupReset],
    consent: &Consent,
) -> Result<Option<Harm>, Error> {
    let Scenario::DateTime(text) = &request.scenario else {
        return Ok(None);
    };
    let Some(readings) = Readings::of(text, &Local::now()) else {
        return Ok(None);
    };

    // Nobody means a time in the future, so that one was read off a local clock, whatever its format.
    let is_utc = request.implies_utc && readings.utc <= Utc::now();
    if is_utc || !consent.checks(HarmId::AMBIGUOUS_TIME) {
        return Ok(None);
    }

    let offsets = groups.iter().flat_map(|reset| &reset.offsets);
    let partitions: BTreeSet<_> = offsets.map(|(partition, _)| partition.clone()).collect();
    let partitions: Vec<_> = partitions.into_iter().collect();

    readings.harm(admin, &partitions).await.map_err(Error::Lookup)
}

/// Saved offsets beyond the end belong to another log, such as that of a topic that was since recreated. With
/// `--to-offset` or `--shift-by`, the user has asked to skip everything before them.
fn offsets_beyond_end(request: &ResetOffsets, warnings: &[Warning]) -> Option<Harm> {
    let source = match &request.scenario {
        Scenario::File { .. } => "the file".to_owned(),
        Scenario::Group(source) => format!("group '{source}'"),
        _ => return None,
    };

    let mut beyond = BTreeSet::new();
    for warning in warnings {
        if let Warning::OffsetOutOfRange {
            partition,
            requested,
            used: end,
        } = warning
            && requested > end
        {
            beyond.insert(format!("{requested} in {partition}, which ends at {end}"));
        }
    }
    if beyond.is_empty() {
        return None;
    }
    let beyond: Vec<_> = beyond.into_iter().collect();

    Some(Harm::new(
        HarmId::OFFSET_BEYOND_END,
        format!(
            "the reset would skip to the end where {source} has an offset beyond it: {}",
            brief(&beyond)
        ),
        "The offsets may belong to another cluster, or to a topic that was recreated. Reset to a time instead",
    ))
}
