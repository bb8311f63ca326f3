//! Decides what `kt apply` must not delete or reset, even though the files lack it.
//!
//! - A resource may only seem to be missing, because a file was not understood or the path was wrong.
//! - Pruning the credentials or ACLs with which `kt` connects would lock it out.
//!
//! The *scope* of `--prune` is a regular expression for each kind of resource, such as `--topics 'orders-.*'`. A user
//! overrides most guards by *spelling out* a resource's exact name in it, as in `--topics 'orders-eu|orders-us'`.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::plan::{ConnectorPart, Edit, Resource, State};
use kt_client::admin::{AclBinding, AclOperation, AclPermission, AclResourceType};
use kt_client::props::Properties;
use kt_client::security::{Credentials, Security};
use kt_client::wording::brief;
use kt_common::Names;

use super::desired_state::{DesiredState, Kind};
use super::{Fault, user_name};

#[derive(Default)]
pub struct Guards {
    /// The names that the scopes of `--prune` spell out.
    exact_names: BTreeSet<(Kind, String)>,
    /// Selects the topic configs that are never changed (`--keep-config`).
    pub kept_configs: Option<Names>,
    /// The user as whom `kt` authenticates, if the client's properties reveal it.
    pub login: Option<String>,
}

impl std::fmt::Debug for Guards {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Guards").finish_non_exhaustive()
    }
}

/// Returns the user as whom a client with these properties authenticates. Returns `None` for a certificate, a Kerberos
/// ticket or a token, because only the brokers know which user they map to.
pub fn login_of(props: &Properties) -> Option<String> {
    let security = Security::from_props(props).ok()?;
    match security.credentials {
        Some(
            Credentials::Plain { username, .. }
            | Credentials::Scram {
                username,
                token_auth: false,
                ..
            },
        ) => Some(username),
        None if security.tls.is_none() => Some("ANONYMOUS".to_owned()),
        _ => None,
    }
}

/// Returns the name by which a prune scope selects a resource. `None` for a part of something that stays, like a
/// config.
fn pruned_name(resource: &Resource) -> Option<&str> {
    match resource {
        Resource::Topic { topic } => Some(topic),
        Resource::Acl { acl } => Some(user_of(acl)),
        Resource::Quota { entity, .. } => entity.name("user").flatten(),
        Resource::Credential { user, .. } => Some(user),
        Resource::Connector {
            connector,
            part: ConnectorPart::Whole,
            ..
        } => Some(connector),
        Resource::Other { name, .. } => Some(name),
        _ => None,
    }
}

/// Returns the resources that these edits delete or reset.
fn removed_by_kind(edits: &[Edit]) -> BTreeMap<Kind, Vec<&Resource>> {
    let mut removed: BTreeMap<Kind, Vec<&Resource>> = BTreeMap::new();
    let is_removal = |edit: &&Edit| edit.after == State::Absent && edit.is_change();

    for Edit { thing: resource, .. } in edits.iter().filter(is_removal) {
        // The deletion of a topic has a second edit for its records, which would list the topic twice.
        if !matches!(resource, Resource::Records { .. }) {
            removed.entry(Kind::of(resource)).or_default().push(resource);
        }
    }
    removed
}

pub(super) fn user_of(acl: &AclBinding) -> &str {
    user_name(&acl.entry.principal)
}

impl Guards {
    /// Records the exact names that a scope's regular expression spells out: two in `a|b\.c`, and none in `a.*`.
    pub fn add_scope(&mut self, kind: Kind, regex: &str) {
        let regex = regex.trim_start_matches('^').trim_end_matches('$');

        // One group around the whole expression, as in `(a|b)` or `(?:a|b)`, is removed.
        let inner = regex.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
        let regex = inner.map_or(regex, |inner| inner.trim_start_matches("?:"));

        // Alternatives with wildcards are recorded too. That is harmless: they match only a name with the same text.
        let unescape = |part: &str| part.replace("[.]", ".").replace('\\', "");
        self.exact_names
            .extend(regex.split('|').map(|part| (kind, unescape(part))));
    }

    /// Whether a scope spells out this exact name.
    pub(super) fn is_spelled_out(&self, kind: Kind, name: &str) -> bool {
        self.exact_names.contains(&(kind, name.to_owned()))
    }

    pub(super) fn keeps_config(&self, key: &str) -> bool {
        self.kept_configs.as_ref().is_some_and(|keeps| keeps(key))
    }

    /// Whether a user must not be pruned, because `kt` authenticates as that user and no scope spells out the name.
    pub(super) fn spares_user(&self, user: &str) -> bool {
        self.login.as_deref() == Some(user) && !self.is_spelled_out(Kind::Users, user)
    }

    /// Whether an ACL must not be pruned, because `kt` may need it to change ACLs, and so to undo a mistake.
    pub(super) fn spares_acl(&self, acl: &AclBinding) -> bool {
        let entry = &acl.entry;
        let user = user_of(acl);
        let lets_alter = acl.pattern.resource_type == AclResourceType::Cluster
            && entry.permission == AclPermission::Allow
            && matches!(entry.operation, AclOperation::Alter | AclOperation::All);

        // `spares_user` covers the user that `kt` is known to be. An ACL may also apply to `kt` if it is for all users,
        // if `kt` does not know its own user, or if it names something other than a user, such as a group.
        let may_apply_to_kt = user == "*" || self.login.is_none() || !entry.principal.starts_with("User:");
        lets_alter && may_apply_to_kt && !self.is_spelled_out(Kind::Users, user)
    }

    /// Returns faults for removals that may only be due to a file that was not understood, or to a wrong path. `edits`
    /// are the planned changes, each with the state of a resource before and after.
    pub fn objections(&self, desired: &DesiredState, edits: &[Edit]) -> Vec<Fault> {
        let mut faults = Vec::new();
        for (kind, resources) in removed_by_kind(edits) {
            // These files were not understood, and may define resources of this kind.
            let unread_inputs = desired
                .reach
                .unread_inputs
                .iter()
                .filter(|input| input.kinds.contains(&kind));
            let files: BTreeSet<_> = unread_inputs
                .map(|input| input.place.file.display().to_string())
                .collect();
            let files: Vec<_> = files.into_iter().collect();

            // These are the resources that a scope selects only by a pattern, and not by their exact names.
            let mut selected_by_pattern = resources.clone();
            selected_by_pattern
                .retain(|resource| pruned_name(resource).is_some_and(|name| !self.is_spelled_out(kind, name)));

            let option = kind.name();
            if !files.is_empty() {
                faults.push(Fault(format!(
                    "kt deletes and resets no {option} while it does not understand {}, and this would remove {}",
                    brief(&files),
                    brief(&resources)
                )));
            } else if !desired.has_documents_for(kind) && !selected_by_pattern.is_empty() {
                faults.push(Fault(format!(
                    "the files define no {option}, so --prune would delete all in its scope: {}; check the path, or \
                     spell out their names, as in --{option} 'a|b'",
                    brief(&selected_by_pattern)
                )));
            }
        }
        faults
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_name_that_is_spelled_out_is_named() {
        let named = |regex: &str, name: &str| {
            let mut guards = Guards::default();
            guards.add_scope(Kind::Topics, regex);
            guards.is_spelled_out(Kind::Topics, name) && !guards.is_spelled_out(Kind::Users, name)
        };
        for regex in ["a.b", r"a\.b", "a[.]b", "x-.*|a.b", "^(?:a.b|c)$"] {
            assert!(named(regex, "a.b"), "{regex}");
        }
        for regex in [".*", "a.*", "a..", "a.b.*"] {
            assert!(!named(regex, "a.b"), "{regex}");
        }
    }
}
