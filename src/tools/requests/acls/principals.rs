//! Finds and removes all ACLs of a principal. Kafka's tool removes only those whose resource and operation it is given.

use std::collections::BTreeSet;

use kt_client::admin::{AclBinding, AclPermission, AclResourceType, Admin, ResourcePattern};
use kt_frame::cluster::Session;
use kt_frame::ui::{Format, count};
use kt_frame::{CliError, CliResult, Ui};
use kt_ops::plan::acls::RemoveAcls;
use kt_ops::words::shell_word;

use super::rules::Rules;
use super::{apply_removal, describe, render};

const EVERYONE: &str = "User:*";

pub(crate) struct RemoveOfPrincipals {
    pub principals: Vec<String>,
    /// Empty means all.
    pub resources: BTreeSet<ResourcePattern>,
}

/// `confirm` gets the ACLs first, and only those are removed.
pub(crate) async fn remove(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    request: &RemoveOfPrincipals,
    confirm: impl FnOnce(&mut Ui, &Rules) -> CliResult,
) -> CliResult {
    let acls = describe(admin, &request.resources).await?.into_iter();
    let (theirs, others): (BTreeSet<_>, BTreeSet<_>) =
        acls.partition(|acl| request.principals.contains(&acl.entry.principal));

    for principal in &request.principals {
        if theirs.iter().all(|acl| acl.entry.principal != *principal) {
            ui.print_err(&format!("warning: no ACL of {principal} matches"))?;
        }
    }
    if theirs.iter().any(|acl| acl.entry.permission == AclPermission::Deny) {
        ui.print_err("warning: this also removes Deny rules, which can widen access")?;
    }
    note_wildcard(ui, &others)?;

    let mut rules = Rules::new();
    for acl in theirs.iter().cloned() {
        rules.entry(acl.pattern).or_default().insert(acl.entry);
    }
    if !rules.is_empty() {
        confirm(ui, &rules)?;
    }

    let mut removed = Vec::new();
    for change in RemoveAcls::exactly(theirs) {
        removed.extend(apply_removal(ui, session, admin, change).await?);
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

pub(super) fn note_wildcard(ui: &mut Ui, acls: &BTreeSet<AclBinding>) -> CliResult {
    match acls.iter().filter(|acl| acl.entry.principal == EVERYONE).count() {
        0 => Ok(()),
        found => ui.note(&format!(
            "note: every user also has the {} of {EVERYONE}",
            count(found, "ACL")
        )),
    }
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
