//! `kt acls`
//!
//! Lists ACLs, and runs and prints their addition and removal.

mod add;
mod list;
pub(crate) mod principals;
mod remove;
pub(crate) mod render;
mod selection;

use std::collections::BTreeSet;

use indexmap::IndexSet;
pub(crate) use kt_changes::acls::rules;
use kt_changes::acls::{self, AddRules, Removal, RemoveRules, describe, entry_in_words, resource_in_words};
use kt_changes::plan;
use kt_client::admin::{AclBinding, Admin, Items, Principal, ResourcePattern};
use kt_client::wording::brief;
use kt_formats::boxed;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::Noun;
use kt_frame::ui::{Format, count};
use kt_frame::{CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::Older;
use render::{Changed, entry_lines};
use rules::{Entries, Rules};

use crate::front::{attend, print_warning};

pub(crate) static NOUN: Noun = Noun {
    name: "acls",
    about: "List, add and remove access control lists",
    purpose: Purpose::Security,
    aliases: &[],
    verbs: &[&add::COMMAND, &list::COMMAND, &remove::COMMAND],
};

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

pub(crate) async fn list(ui: &mut Ui, admin: &Admin, request: ListAcls) -> CliResult {
    let no_resources = BTreeSet::new();
    let with_inherited = if ui.takes_notes() {
        &request.resources
    } else {
        &no_resources
    };
    let (named, inherited) = tokio::join!(
        describe(admin, &request.resources),
        acls::inherited(admin, with_inherited)
    );

    let mut named = named?;
    if !request.users.is_empty() {
        if let Some(warning) = acls::of_everyone(&named) {
            print_warning(ui, &warning, false)?;
        }
        named.retain(|acl| request.names_user_of(acl));
    }
    let found = rules::group_by_resource(named);

    // These are only advice, so it does not matter if they cannot be read.
    let mut inherited = inherited.unwrap_or_default();
    inherited.retain(|acl| request.concerns(acl));

    // Kafka prints the principals in the order of Java's sets.
    let distinct: IndexSet<Principal> = request.principals.into_iter().collect();
    let principals = hash_map_order(distinct.into_iter().collect::<Vec<_>>(), |principal| principal);
    let names: Vec<_> = principals.iter().map(ToString::to_string).collect();

    render::print_list(ui, &found, &names)?;
    note_inherited(ui, &inherited)
}

impl ListAcls {
    fn names_user_of(&self, acl: &AclBinding) -> bool {
        self.users.iter().any(|user| principals::names_user(acl, user))
    }

    /// Whether an ACL applies to the principals or users that the list is about.
    fn concerns(&self, acl: &AclBinding) -> bool {
        let is_about_all = self.users.is_empty() && self.principals.is_empty();
        let is_named = self
            .principals
            .iter()
            .any(|named| named.to_string() == acl.entry.principal);

        is_about_all || is_named || self.names_user_of(acl) || acl.entry.principal == "User:*"
    }
}

fn note_inherited(ui: &mut Ui, acls: &BTreeSet<AclBinding>) -> CliResult {
    if acls.is_empty() {
        return Ok(());
    }

    let in_words = |acl: &AclBinding| format!("{} on {}", entry_in_words(&acl.entry), resource_in_words(&acl.pattern));
    ui.note(&format!(
        "note: {} through a prefix or a wildcard: {}; to list all that apply, add --resource-pattern-type match",
        count(acls.len(), "more ACL"),
        brief(&acls.iter().map(in_words).collect::<Vec<_>>())
    ))
}

#[boxed(?Send)]
pub(crate) async fn add(ui: &mut Ui, session: &Session, admin: &Admin, rules: Rules) -> CliResult {
    let is_text = ui.format() == Format::Kafka;
    let request = AddRules {
        rules,
        skips_existing: !(is_text && Older::AddsExistingAcls.applies()),
    };

    let mut changes = Vec::new();
    for addition in attend(ui, admin, async |front| request.plan(admin, front).await).await? {
        let new = &addition.change;
        if is_text {
            for acl in &addition.existing {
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
        let added = addition.execute(admin).await?;
        changes.extend(checked(ui, session, new, added)?);
    }

    render::print_changes(ui, &changes)?;
    if changes.is_empty() {
        ui.note("nothing had to be changed, because the ACLs exist already")?;
    }
    Ok(())
}

/// Kafka's script asks its `question` before each resource, between its requests.
#[boxed(?Send)]
pub(crate) async fn remove(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    rules: Rules,
    question: Option<Question>,
) -> CliResult {
    let request = RemoveRules {
        rules,
        names_operations: true,
    };
    let removals = plan_removal(ui, admin, &request).await?;

    let mut changes = Vec::new();
    for ((pattern, entries), removal) in request.rules.iter().zip(removals) {
        if let Some(ask) = question
            && !ask(ui, pattern, entries)?
        {
            continue;
        }
        changes.extend(execute_removal(ui, session, admin, &removal).await?);
    }

    render::print_changes(ui, &changes)
}

async fn plan_removal(ui: &mut Ui, admin: &Admin, request: &RemoveRules) -> CliResult<Vec<Removal>> {
    attend(ui, admin, async |front| request.plan(admin, front).await).await
}

async fn execute_removal(ui: &mut Ui, session: &Session, admin: &Admin, removal: &Removal) -> CliResult<Vec<Changed>> {
    let removed = attend(ui, admin, async |front| Ok(removal.execute(admin, front).await?)).await?;

    checked(ui, session, &removal.change, removed)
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
