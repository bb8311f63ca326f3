//! Lists, adds and removes ACLs.

pub(crate) mod principals;
pub(crate) mod render;
pub(crate) mod rules;

use std::collections::BTreeSet;

use indexmap::IndexSet;
use kt_client::admin::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclOperation, Admin, Items, Principal, ResourcePattern,
};
use kt_client::wording::brief;
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::{CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::Older;
use kt_ops::plan;
use kt_ops::plan::acls::{AddAcls, RemoveAcls};

use crate::shared::nouns::DETAILS_TIMEOUT;
use render::{Changed, entry_in_words, entry_lines, resource_in_words};
use rules::{Entries, Rules};

/// Asks whether to remove these entries from a resource. No entries mean all.
pub(crate) type Question = fn(&mut Ui, &ResourcePattern, &Entries) -> CliResult<bool>;

#[derive(Debug)]
pub(crate) struct ListAcls {
    /// Empty means all.
    pub resources: BTreeSet<ResourcePattern>,
    /// Empty means all.
    pub principals: Vec<Principal>,
    /// Only the ACLs that name one of these users, as their principal or as their resource. Empty means all.
    pub users: Vec<String>,
}

#[derive(Debug)]
pub(crate) struct RemoveRules {
    pub rules: Rules,
    /// Kafka's script asks before each resource, between its requests.
    pub question: Option<Question>,
}

/// The ACLs of these resources, or all if there are none.
async fn describe(admin: &Admin, resources: &BTreeSet<ResourcePattern>) -> CliResult<BTreeSet<AclBinding>> {
    let mut filters: Vec<_> = resources.iter().map(|resource| filter(resource, None)).collect();
    if filters.is_empty() {
        filters.push(AclBindingFilter::default());
    }

    let mut found = BTreeSet::new();
    for filter in &filters {
        found.extend(admin.describe_acls(filter).await?);
    }
    Ok(found)
}

pub(crate) async fn list(ui: &mut Ui, admin: &Admin, request: ListAcls) -> CliResult {
    let acls = describe(admin, &request.resources).await?;
    if !request.users.is_empty() {
        principals::note_wildcard(ui, &acls)?;
    }

    let mut found = Rules::new();
    for acl in acls {
        if request.users.is_empty() || request.users.iter().any(|user| principals::names_user(&acl, user)) {
            found.entry(acl.pattern).or_default().insert(acl.entry);
        }
    }

    // Kafka prints the principals in the order of Java's sets.
    let distinct: IndexSet<Principal> = request.principals.into_iter().collect();
    let principals = hash_map_order(distinct.into_iter().collect::<Vec<_>>(), |principal| principal);
    let names: Vec<_> = principals.iter().map(ToString::to_string).collect();

    render::print_list(ui, &found, &names)
}

#[boxed]
pub(crate) async fn add(ui: &mut Ui, session: &Session, admin: &Admin, rules: Rules) -> CliResult {
    let mut changes = Vec::new();

    for (pattern, entries) in rules {
        let entries = entries.into_iter().collect();
        let all = AddAcls { pattern, entries };

        let is_text = ui.format() == Format::Kafka;
        let (existing, new) = if is_text && Older::AddsExistingAcls.applies() {
            (Vec::new(), all)
        } else {
            all.without_existing(admin).await?
        };
        if is_text {
            for acl in existing {
                writeln!(ui.out(), "Acl {acl} already exists.")?;
            }
        }
        if new.entries.is_empty() {
            continue;
        }

        if is_text {
            let lines = entry_lines(&new.entries);
            let space = if Older::SpacesAroundAcls.applies() { " " } else { "" };
            writeln!(
                ui.out(),
                "Adding ACLs for resource `{}`: \n {lines}{space}\n",
                new.pattern
            )?;
        }
        let added = plan::apply(admin, new.clone()).await?;
        changes.extend(checked(ui, session, &new, added)?);
    }

    render::print_changes(ui, &changes)?;
    if changes.is_empty() {
        ui.note("nothing had to be changed, because the ACLs exist already")?;
    }
    Ok(())
}

#[boxed(?Send)]
pub(crate) async fn remove(ui: &mut Ui, session: &Session, admin: &Admin, request: RemoveRules) -> CliResult {
    if ui.dialect().has_safeguards() {
        principals::refuse_user_as_resource(ui, admin, &request.rules).await?;
    }

    let mut changes = Vec::new();
    for (pattern, entries) in &request.rules {
        if let Some(ask) = request.question
            && !ask(ui, pattern, entries)?
        {
            continue;
        }

        let mut filters: Vec<_> = entries.iter().map(|entry| filter(pattern, Some(entry))).collect();
        if filters.is_empty() {
            filters.push(filter(pattern, None));
        }

        let removed = apply_removal(ui, session, admin, RemoveAcls(filters)).await?;
        if ui.takes_notes() {
            note_what_remains(ui, admin, pattern, entries, removed.is_empty()).await?;
        }
        changes.extend(removed);
    }

    render::print_changes(ui, &changes)
}

async fn apply_removal(ui: &Ui, session: &Session, admin: &Admin, change: RemoveAcls) -> CliResult<Vec<Changed>> {
    let mut removed = Vec::new();

    for matches in plan::apply(admin, change.clone()).await? {
        removed.extend(matches?);
    }
    checked(ui, session, &change, removed)
}

/// Kafka removes only exact matches, and `All` is an operation like any other. So a command that was meant to revoke
/// all access of a principal can succeed without doing that.
async fn note_what_remains(
    ui: &mut Ui,
    admin: &Admin,
    pattern: &ResourcePattern,
    entries: &Entries,
    has_no_match: bool,
) -> CliResult {
    let resource = resource_in_words(pattern);
    if has_no_match {
        ui.note(&format!("nothing was removed, because no ACL of {resource} matches"))?;
    }

    let names_all = entries.iter().any(|entry| entry.operation == AclOperation::All);
    if entries.is_empty() || !(has_no_match || names_all) {
        return Ok(());
    }

    // This is only advice, so it does not matter if it cannot be read.
    let admin = admin.with_timeout(DETAILS_TIMEOUT);
    let found = admin.describe_acls(&filter(pattern, None)).await.unwrap_or_default();

    let mut remaining = BTreeSet::new();
    for AclBinding { entry, .. } in &found {
        if !entries.contains(entry) && entries.iter().any(|named| named.principal == entry.principal) {
            remaining.insert(entry_in_words(entry));
        }
    }
    if remaining.is_empty() {
        return Ok(());
    }

    ui.note(&format!(
        "these ACLs of {resource} remain: {}; to remove one, name its --operation, and its host if it has one",
        brief(&remaining.iter().collect::<Vec<_>>())
    ))
}

fn filter(pattern: &ResourcePattern, entry: Option<&AccessControlEntry>) -> AclBindingFilter {
    AclBindingFilter {
        pattern: Some(pattern.clone()),
        entry: entry.cloned(),
    }
}

/// Fails on the first error, as Kafka's tool does. Tables contain all errors instead.
fn checked(
    ui: &Ui,
    session: &Session,
    change: &impl plan::Change,
    items: Items<AclBinding, ()>,
) -> CliResult<Vec<Changed>> {
    let receipt = session.changes().receipt_of(change);
    let mut changes = Vec::new();

    for (acl, outcome) in items {
        if ui.format() == Format::Kafka {
            outcome.clone()?;
        }
        changes.push(Changed { acl, outcome, receipt });
    }
    Ok(changes)
}
