//! The ACLs of groups and transactional ids, which the clients of a topic need besides those of the topic.

use std::collections::BTreeSet;

use kt_changes::acls::changes::covers;
use kt_client::admin::{
    AccessControlEntry, AclBinding, AclPermission, AclResourceType, Admin, ListGroupsOptions, ListTransactionsOptions,
    PatternType, ResourcePattern,
};
use kt_client::wording;

use super::acls::EVERYBODY;
use crate::error::Result;
use crate::inventory::{Topic, TopicDetails};

/// The users and the groups of some topics.
#[derive(Debug, Default)]
pub(crate) struct Clients {
    principals: BTreeSet<String>,
    groups: BTreeSet<String>,
}

impl Clients {
    /// `entries` are the ACLs of a topic.
    pub fn add_users(&mut self, entries: &[AccessControlEntry]) {
        let allowed = entries.iter().filter(|entry| entry.permission == AclPermission::Allow);

        self.principals.extend(allowed.map(|entry| entry.principal.clone()));
    }

    pub fn add_groups(&mut self, topic: &Topic, details: &TopicDetails) {
        let all = topic.groups.iter().chain([&details.share_groups]);

        self.groups.extend(all.flat_map(|groups| groups.keys().cloned()));
    }

    /// Returns the ACLs of groups and transactional ids that concern these clients.
    pub fn select(&self, acls: &BTreeSet<AclBinding>) -> Vec<AclBinding> {
        let types = [AclResourceType::Group, AclResourceType::TransactionalId];
        let candidates = acls.iter().filter(|acl| types.contains(&acl.pattern.resource_type));

        let is_user = |principal: &str| {
            let is_for_all = principal == EVERYBODY && !self.principals.is_empty();
            is_for_all || self.principals.contains(principal) || self.principals.contains(EVERYBODY)
        };
        let (mut selected, others): (Vec<_>, Vec<_>) = candidates
            .cloned()
            .partition(|acl| is_user(&acl.entry.principal) || self.groups_under(&acl.pattern).next().is_some());

        // An Allow must not come without the Deny that limits it.
        let allows: Vec<_> = selected.iter().filter(|acl| !is_deny(acl)).cloned().collect();
        let is_limit = |deny: &AclBinding| is_deny(deny) && allows.iter().any(|allow| limits(deny, allow));
        selected.extend(others.into_iter().filter(is_limit));
        selected
    }

    fn groups_under<'a>(&'a self, pattern: &'a ResourcePattern) -> impl Iterator<Item = &'a String> {
        let is_covered = |group: &&String| covers(pattern, AclResourceType::Group, group);

        self.groups.iter().filter(is_covered)
    }
}

fn is_deny(acl: &AclBinding) -> bool {
    acl.entry.permission == AclPermission::Deny
}

fn limits(deny: &AclBinding, allow: &AclBinding) -> bool {
    let includes = |outer: &ResourcePattern, inner: &ResourcePattern| covers(outer, inner.resource_type, &inner.name);
    let principals = [&deny.entry.principal, &allow.entry.principal];

    let shares_user = principals[0] == principals[1] || principals.iter().any(|name| *name == EVERYBODY);
    shares_user && (includes(&deny.pattern, &allow.pattern) || includes(&allow.pattern, &deny.pattern))
}

/// Returns those of the `wanted` ACLs that change nothing for the target's own applications.
///
/// An ACL for a name that is in use could let a stranger in, or lock its clients out. A prefix or the wildcard that
/// covers such a name is narrowed to the restored groups. A pattern for which the target has ACLs of its own gets only
/// those that deny, because the others may have been revoked.
pub(super) async fn fit_to_target(
    admin: &Admin,
    existing: &BTreeSet<AclBinding>,
    clients: &Clients,
    mut wanted: Vec<AclBinding>,
    notify: &dyn Fn(&str),
) -> Result<Vec<AclBinding>> {
    let managed: BTreeSet<_> = existing.iter().map(|acl| &acl.pattern).collect();
    wanted.retain(|acl| is_deny(acl) || acl.pattern.name == "*" || !managed.contains(&acl.pattern));
    if wanted.is_empty() {
        return Ok(wanted);
    }

    let in_use = names_in_use(admin).await?;
    let is_free = |pattern: &ResourcePattern| !in_use.iter().any(|(kind, name)| covers(pattern, *kind, name));

    let mut fitting = BTreeSet::new();
    let mut skipped = BTreeSet::new();
    for acl in wanted {
        if is_free(&acl.pattern) {
            fitting.insert(acl);
            continue;
        }

        for group in clients.groups_under(&acl.pattern) {
            let pattern = ResourcePattern {
                resource_type: AclResourceType::Group,
                name: group.clone(),
                pattern_type: PatternType::Literal,
            };
            if is_free(&pattern) {
                let entry = acl.entry.clone();
                fitting.insert(AclBinding { pattern, entry });
            }
        }
        skipped.insert(acl.pattern.name);
    }

    if !skipped.is_empty() {
        notify(&format!(
            "skipping the ACLs of {}, which cover groups or transactional ids that the target uses; '--with acls' \
             adds them",
            wording::list("pattern", &Vec::from_iter(skipped))
        ));
    }
    Ok(fitting.into_iter().collect())
}

async fn names_in_use(admin: &Admin) -> Result<Vec<(AclResourceType, String)>> {
    let mut names = Vec::new();

    for group in admin.list_groups(&ListGroupsOptions::default()).await?.all()? {
        names.push((AclResourceType::Group, group.group_id));
    }

    // Brokers before Kafka 3.0 do not list transactional ids.
    let by_broker = admin.list_transactions(&ListTransactionsOptions::default()).await?;
    for (_, listed) in by_broker {
        let listed = match listed {
            Err(e) if !e.is_retriable() => continue,
            listed => listed?,
        };

        let ids = listed.into_iter().map(|listing| listing.transactional_id);
        names.extend(ids.map(|id| (AclResourceType::TransactionalId, id)));
    }
    Ok(names)
}
