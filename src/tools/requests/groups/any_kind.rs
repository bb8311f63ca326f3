//! Finds the kind of each group, for requests that do not say it.

use std::collections::HashMap;

use kt_client::admin::{Admin, GroupListing, GroupState, GroupType, ListGroupsOptions};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::{CliError, CliResult, Ui};

use super::{DEFAULT_TIMEOUT, DescribeGroups, Groups, Kind, Service};
use crate::shared::nouns::report_failure;

const KINDS: [Kind; 3] = [Kind::Consumer, Kind::Share, Kind::Streams];

/// Groups that one request can handle.
struct Batch {
    kind: Kind,
    groups: Groups,
}

/// Describes the groups kind by kind. A group that cannot be described does not hide those of other batches.
#[boxed]
pub(crate) async fn describe(ui: &mut Ui, session: &Session, admin: &Admin, request: &DescribeGroups) -> CliResult {
    let batches = find_batches(admin, &request.groups).await?;

    // Each kind has its own columns.
    if ui.format() == Format::Csv {
        only_kind(ui, &batches)?;
    }
    if let [batch] = &batches[..] {
        return Service::new(session, admin, batch.kind, DEFAULT_TIMEOUT)
            .describe(ui, request)
            .await;
    }

    let mut overall = Ok(());
    ui.hold_sheets();
    for Batch { kind, groups } in batches {
        let part = DescribeGroups { groups, ..*request };
        let result = match Service::new(session, admin, kind, DEFAULT_TIMEOUT)
            .describe(ui, &part)
            .await
        {
            Err(CliError::Exception(e)) => Err(CliError::Request(e)),
            result => result,
        };
        if let Err(CliError::Request(cause)) = &result {
            ui.advise(cause);
        }

        report_failure(ui, result, &mut overall)?;
    }
    ui.print_held_sheets()?;
    overall
}

/// The service that can change these groups. They must be of one kind, because each kind has its own plan.
pub(crate) async fn service_for(ui: &Ui, session: &Session, admin: &Admin, groups: &Groups) -> CliResult<Service> {
    let kind = common_kind(ui, admin, groups).await?;

    Ok(Service::new(session, admin, kind, DEFAULT_TIMEOUT))
}

/// Fails if the groups are of different kinds.
pub(crate) async fn common_kind(ui: &Ui, admin: &Admin, groups: &Groups) -> CliResult<Kind> {
    only_kind(ui, &find_batches(admin, groups).await?)
}

fn only_kind(ui: &Ui, batches: &[Batch]) -> CliResult<Kind> {
    let kind = batches.first().map_or(Kind::Consumer, |batch| batch.kind);
    if batches.iter().all(|batch| batch.kind == kind) {
        return Ok(kind);
    }

    Err(CliError::usage(format!(
        "these groups have different types, or one does not exist, as '{}' shows; \
         name those of one type, or describe them with --json",
        ui.suggestion("groups list")
    )))
}

/// `None` for a group without offsets, such as that of Connect workers.
pub(super) fn kind_of(group: &GroupListing) -> Option<Kind> {
    match (group.group_type, group.protocol.as_str()) {
        (Some(GroupType::Share), _) => Some(Kind::Share),
        (Some(GroupType::Streams), _) => Some(Kind::Streams),
        (_, "" | "consumer") => Some(Kind::Consumer),
        _ => None,
    }
}

/// Groups of no known kind come last, in a batch of their own, because a description stops at a missing group.
async fn find_batches(admin: &Admin, wanted: &Groups) -> CliResult<Vec<Batch>> {
    let mut batches = Vec::new();

    let Groups::Named(names) = wanted else {
        let all = admin.list_groups(&ListGroupsOptions::default()).await?.all()?;
        for kind in KINDS {
            if all.iter().any(|group| kind_of(group) == Some(kind)) {
                batches.push(Batch {
                    kind,
                    groups: Groups::All,
                });
            }
        }
        if batches.is_empty() {
            batches.push(Batch {
                kind: Kind::Consumer,
                groups: Groups::All,
            });
        }
        return Ok(batches);
    };

    let kinds = find_kinds(&admin.with_timeout(admin.timeout().min(DEFAULT_TIMEOUT)), names).await?;
    for kind in KINDS.map(Some).into_iter().chain([None]) {
        let of_kind: Vec<String> = names
            .iter()
            .filter(|name| kinds.get(*name).copied() == kind)
            .cloned()
            .collect();
        if !of_kind.is_empty() {
            // The request for a consumer group reports whether it is missing, forbidden or of another type.
            batches.push(Batch {
                kind: kind.unwrap_or(Kind::Consumer),
                groups: Groups::Named(of_kind),
            });
        }
    }
    Ok(batches)
}

/// Asks only the groups' coordinators. Omits the groups that are missing or forbidden, or that have no offsets by their type.
async fn find_kinds(admin: &Admin, names: &[String]) -> CliResult<HashMap<String, Kind>> {
    let mut kinds = HashMap::new();
    let mut open = names.to_vec();
    open.sort();
    open.dedup();

    for kind in KINDS {
        for (name, state) in kt_ops::groups::state_of_each(admin, kind, &std::mem::take(&mut open)).await {
            match state {
                Ok(GroupState::Dead) => open.push(name),
                Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND || admin.tolerates(&e) => open.push(name),
                Err(e) if e.is_retriable() => {
                    return Err(e.about(format!("cannot find the type of group '{name}'")).into());
                }
                // A streams group cannot be described before it has a topology, but it has offsets.
                Err(e) if kind != Kind::Streams || e.is_authorization() || e.is_not_offered() => {}
                Ok(_) | Err(_) => drop(kinds.insert(name, kind)),
            }
        }
    }
    Ok(kinds)
}
