//! Refuses a batch before its first line if a later line is known to do harm.
//!
//! Each change gets a silent dry run. That shows the cluster as it is before the batch, so the harm of a line counts
//! only if no earlier line touches the same names. Any other harm is refused when its line runs.
//!
//! An ACL that a removal leaves is no harm if a later line removes it.

use std::collections::BTreeSet;

use kt_client::admin::{AclBinding, ResourceType};
use kt_ops::harm::{Found, Harm, HarmId};
use kt_ops::plan::{Resource, State};

use super::{Numbered, line, manages_cluster, target};
use crate::args::opts;
use crate::cluster::Session;
use crate::{CliResult, Ui};

/// The ACLs that the lines remove, each with the options that choose its cluster.
#[derive(Default)]
pub(super) struct AclRemovals(Vec<Numbered<(String, AclBinding)>>);

impl AclRemovals {
    pub fn of(ui: &Ui, session: &Session, commands: &[Numbered<Vec<String>>]) -> Self {
        let lines: Vec<_> = commands.iter().filter(|(_, words)| removes_acls(words)).collect();
        let mut removals = Self::default();
        if lines.len() < 2 {
            return removals;
        }

        for (number, words) in lines {
            let preview = Preview::of(ui, session, words, Vec::new());

            if !preview.has_failed {
                removals
                    .0
                    .extend(preview.removed_acls.into_iter().map(|acl| (*number, acl)));
            }
        }
        removals
    }

    pub fn after(&self, line: usize) -> Vec<(String, AclBinding)> {
        let later = self.0.iter().filter(|(number, _)| *number > line);

        later.map(|(_, acl)| acl.clone()).collect()
    }
}

fn removes_acls(words: &[String]) -> bool {
    let is_acls = target(words).is_some_and(|target| target.name().starts_with("acls"));
    let has_verb = words.iter().any(|word| word.trim_start_matches('-') == "remove");
    let is_removal = target(words).is_some_and(|target| target.name() == "acls remove") || (is_acls && has_verb);

    is_removal && is_predictable(words) && line::may_be_change(words)
}

pub(super) fn check(
    ui: &Ui,
    session: &Session,
    commands: &[Numbered<Vec<String>>],
    removals: &AclRemovals,
) -> Result<(), Numbered<String>> {
    let changes: Vec<_> = commands
        .iter()
        .take_while(|(_, words)| is_predictable(words))
        .filter(|(_, words)| line::may_be_change(words))
        .collect();
    if changes.len() < 2 {
        return Ok(());
    }

    // The advice of each harm has the connection of its own line already.
    let consent = ui.consent().with_connection(String::new());
    let mut touched = BTreeSet::new();

    for (number, words) in changes {
        let preview = Preview::of(ui, session, words, removals.after(*number));
        let named = names_in(words);
        let is_independent = touched.is_disjoint(&named) && touched.is_disjoint(&preview.changed);

        for harm in preview.harms {
            // The defaults of brokers apply to topics that the line does not name.
            let depends_on_topics = preview.changes_brokers && harm.id() == HarmId::UNNAMED_RETENTION;

            if touched.is_empty() || (is_independent && !depends_on_topics) {
                consent.permit(harm).map_err(|refused| (*number, refused.to_string()))?;
            }
        }

        // A line that fails by itself ends the batch, and a broker's config may matter to any later line.
        if (preview.has_failed && is_independent) || preview.changes_brokers {
            break;
        }

        touched.extend(preview.changed);
        if preview.has_failed {
            touched.extend(named);
        }
    }
    Ok(())
}

/// Whether a dry run shows all that a line does to later lines, without waiting or using up the input.
fn is_predictable(words: &[String]) -> bool {
    let is_obstacle = |word: &String| {
        word.starts_with("--undo-file") || word.starts_with("--wait-inactive") || word.ends_with("/dev/stdin")
    };

    manages_cluster(words) && !words.iter().any(is_obstacle)
}

/// The words of a line that may be names. ACLs do not depend on their resources, so only their principals count.
fn names_in(words: &[String]) -> BTreeSet<String> {
    let parts = words.iter().flat_map(|word| word.split([',', '=', '|']));

    if target(words).is_some_and(|target| target.name().starts_with("acls")) {
        return parts.filter(|part| part.contains(':')).map(str::to_owned).collect();
    }
    parts.flat_map(|part| part.split(':')).map(str::to_owned).collect()
}

/// What the dry run of a line has shown.
#[derive(Default)]
struct Preview {
    harms: Vec<Harm>,
    /// The names of the topics, groups and principals that it changes.
    changed: BTreeSet<String>,
    removed_acls: Vec<(String, AclBinding)>,
    changes_brokers: bool,
    has_failed: bool,
}

impl Preview {
    fn of(ui: &Ui, session: &Session, words: &[String], removed_later: Vec<(String, AclBinding)>) -> Self {
        let found = Found::default();
        let mut silent = ui.for_preview(found.clone());
        silent.acls_removed_by_batch = removed_later;
        session.options().hand_down(words, &mut silent.common);

        session.begin_dry_run(&mut silent);
        let end = accept_harms(&mut silent, ui).and_then(|()| line::run_silently(&mut silent, session, words).result);
        let outcomes = session.dry_run_gate().map(|gate| gate.take_dry_run_outcomes());

        let mut preview = Self {
            harms: std::mem::take(&mut found.lock()),
            has_failed: session.end_dry_run(&mut silent, end).is_err(),
            ..Self::default()
        };
        for outcome in outcomes.unwrap_or_default() {
            if let Resource::Acl { acl } = &outcome.edit.thing
                && outcome.edit.after == State::Absent
                && outcome.error.is_none()
            {
                preview.removed_acls.push(silent.acl_on_cluster(acl.clone()));
            }
            preview.add(outcome.edit.thing);
        }
        preview
    }

    fn add(&mut self, changed: Resource) {
        match changed {
            Resource::Config { resource, .. } if resource.resource_type == ResourceType::Broker => {
                self.changes_brokers = true;
            }
            Resource::Config { resource, .. } => self.changed.extend([resource.name]),
            Resource::Offset { group, topic, .. } => self.changed.extend([group, topic]),
            Resource::Acl { acl } => self
                .changed
                .extend(acl.entry.principal.split([',', '=']).map(str::to_owned)),
            Resource::Topic { topic: name }
            | Resource::Partitions { topic: name }
            | Resource::Records { topic: name, .. }
            | Resource::Replicas { topic: name, .. }
            | Resource::Credential { user: name, .. }
            | Resource::Connector { connector: name, .. }
            | Resource::Other { name, .. } => self.changed.extend([name]),
            Resource::Quota { .. } => {}
        }
    }
}

fn accept_harms(silent: &mut Ui, of_batch: &Ui) -> CliResult {
    // A consumer may have stopped by the time that its line runs.
    silent.accept(HarmId::RUNNING_CONSUMER.name())?;

    of_batch
        .common
        .values(opts::ACCEPT)
        .try_for_each(|id| silent.accept(id))
}
