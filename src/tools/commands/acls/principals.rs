//! Runs the removal of all ACLs of a principal.

pub(crate) use kt_changes::acls::RemoveOfPrincipals;
use kt_client::admin::{AclBinding, AclResourceType, Admin};
use kt_frame::cluster::Session;
use kt_frame::ui::{Format, count};
use kt_frame::{CliResult, Ui};

use super::{execute_removal, render};
use crate::front::attend;

/// Removes only the ACLs that the review has listed.
pub(super) async fn remove(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    request: &RemoveOfPrincipals,
    is_forced: bool,
) -> CliResult {
    let removals = attend(ui, admin, async |front| request.plan(admin, front).await).await?;
    super::remove::review(ui, session, admin, &removals, is_forced).await?;

    let mut removed = Vec::new();
    for removal in &removals {
        removed.extend(execute_removal(ui, session, admin, removal).await?);
    }
    if ui.format() == Format::Kafka {
        ui.note(&format!("removed {}", count(removed.len(), "ACL")))?;
    }
    render::print_changes(ui, &removed)
}

pub(super) fn names_user(acl: &AclBinding, user: &str) -> bool {
    let is_resource =
        acl.pattern.resource_type == AclResourceType::User && acl.pattern.name.trim_start_matches("User:") == user;

    is_resource || acl.entry.principal.strip_prefix("User:") == Some(user)
}
