//! What `kt apply` must not delete or reset, however the cluster differs from the files.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::admin::{AclBinding, AclOperation, AclPermission, AclResourceType};
use kt_client::props::Properties;
use kt_client::security::{Credentials, Security};
use kt_client::wording::brief;

use super::desired_state::{DesiredState, Kind};
use super::{Fault, user_name};
use crate::Names;
use crate::plan::{ConnectorPart, Edit, Resource, State};

#[derive(Default)]
pub struct Guards {
    /// The names that the scopes of `--prune` spell out.
    named: BTreeSet<(Kind, String)>,
    /// The configs of topics that are never changed.
    pub kept_configs: Option<Names>,
    /// The user that `kt` is to the cluster, if the client's properties tell.
    pub login: Option<String>,
}

impl std::fmt::Debug for Guards {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Guards").finish_non_exhaustive()
    }
}

/// The user that a client with these properties is. Only the brokers know that of a certificate, a ticket or a token.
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

/// The name by which a scope would choose a thing that is deleted whole. `None` for a part of something that stays.
fn pruned_name(thing: &Resource) -> Option<&str> {
    match thing {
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

pub(super) fn user_of(acl: &AclBinding) -> &str {
    user_name(&acl.entry.principal)
}

impl Guards {
    /// Notes the alternatives of a regular expression that are plain names: both in `a|b\.c`, and none in `a.*`.
    pub fn add_scope(&mut self, kind: Kind, regex: &str) {
        let regex = regex.trim_start_matches('^').trim_end_matches('$');
        let inner = regex.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
        let regex = inner.map_or(regex, |inner| inner.trim_start_matches("?:"));
        // A name that is no plain one equals none in a cluster, or is spelled out all the same.
        let plain = |part: &str| part.replace("[.]", ".").replace('\\', "");
        self.named.extend(regex.split('|').map(|part| (kind, plain(part))));
    }

    pub(super) fn names(&self, kind: Kind, name: &str) -> bool {
        self.named.contains(&(kind, name.to_owned()))
    }

    pub(super) fn keeps_config(&self, key: &str) -> bool {
        self.kept_configs.as_ref().is_some_and(|keeps| keeps(key))
    }

    /// Whether `kt` has logged in as this user, who is not named.
    pub(super) fn spares_user(&self, user: &str) -> bool {
        self.login.as_deref() == Some(user) && !self.names(Kind::Users, user)
    }

    /// Whether an ACL may be the one that lets `kt` change ACLs, and so take a mistake back.
    pub(super) fn spares_acl(&self, acl: &AclBinding) -> bool {
        let (entry, user) = (&acl.entry, user_of(acl));
        let lets_alter = acl.pattern.resource_type == AclResourceType::Cluster
            && entry.permission == AclPermission::Allow
            && matches!(entry.operation, AclOperation::Alter | AclOperation::All);
        let may_be_own = user == "*" || self.login.is_none() || !entry.principal.starts_with("User:");
        lets_alter && may_be_own && !self.names(Kind::Users, user)
    }

    /// Refuses to delete or reset what may be missing only because a file was not understood, or is not there.
    pub fn objections(&self, wanted: &DesiredState, edits: &[Edit]) -> Vec<Fault> {
        let mut removed: BTreeMap<Kind, Vec<&Resource>> = BTreeMap::new();
        let is_removal = |edit: &&Edit| edit.after == State::Absent && edit.is_change();
        for Edit { thing, .. } in edits.iter().filter(is_removal) {
            if !matches!(thing, Resource::Records { .. }) {
                removed.entry(Kind::of(thing)).or_default().push(thing);
            }
        }
        let mut faults = Vec::new();
        for (kind, things) in removed {
            let doubts = wanted.reach.doubts.iter().filter(|doubt| doubt.kinds.contains(&kind));
            let files = BTreeSet::from_iter(doubts.map(|doubt| doubt.place.file.display().to_string()));
            let mut unnamed = things.clone();
            unnamed.retain(|thing| pruned_name(thing).is_some_and(|name| !self.names(kind, name)));
            let option = kind.name();
            if !files.is_empty() {
                faults.push(Fault(format!(
                    "kt deletes and resets no {option} while it does not understand {}, and this would remove {}",
                    brief(&Vec::from_iter(files)),
                    brief(&things)
                )));
            } else if !wanted.speaks_of(kind) && !unnamed.is_empty() {
                faults.push(Fault(format!(
                    "the files define no {option}, so --prune would delete all in its scope: {}; check the path, or \
                     spell out their names, as in --{option} 'a|b'",
                    brief(&unnamed)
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
            guards.names(Kind::Topics, name) && !guards.names(Kind::Users, name)
        };
        for regex in ["a.b", r"a\.b", "a[.]b", "x-.*|a.b", "^(?:a.b|c)$"] {
            assert!(named(regex, "a.b"), "{regex}");
        }
        for regex in [".*", "a.*", "a..", "a.b.*"] {
            assert!(!named(regex, "a.b"), "{regex}");
        }
    }
}
