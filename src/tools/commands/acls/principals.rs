//! Runs the removal of all ACLs of a principal, and catches a command line that only looks like it.

use std::collections::BTreeSet;

use kt_client::admin::{AclBinding, AclResourceType, Admin};
use kt_frame::cluster::Session;
use kt_frame::ui::{Format, count};
use kt_frame::{CliError, CliResult, Ui};
pub(crate) use kt_ops::acls::RemoveOfPrincipals;
use kt_ops::words::shell_word;

use super::rules::Rules;
use super::{describe, execute_removal, render};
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

/// `remove --user alice --topic t` reads like revoking her access. But it names a resource for tokens, and no principal,
/// so it would remove everybody's ACLs of the topic.
pub(super) async fn refuse_user_as_resource(ui: &Ui, admin: &Admin, rules: &Rules) -> CliResult {
    let is_abbreviated = ui
        .typed_line
        .iter()
        .any(|word| word.split('=').next() == Some("--user"));
    let named = rules
        .iter()
        .find(|(resource, entries)| resource.resource_type == AclResourceType::User && entries.is_empty());
    let Some((resource, _)) = named.filter(|_| is_abbreviated) else {
        return Ok(());
    };

    let principal = format!("User:{}", resource.name.trim_start_matches("User:"));
    let acls = describe(admin, &BTreeSet::new()).await?;
    let is_meant = acls.iter().any(|acl| acl.pattern == *resource);
    let is_harmless = rules.len() == 1 && acls.iter().all(|acl| acl.entry.principal != principal);
    if is_meant || is_harmless {
        return Ok(());
    }

    Err(CliError::failed(format!(
        "nothing was removed, because --user names a resource for delegation tokens here; replace it with --principal {}",
        shell_word(&principal)
    )))
}
