//! Keeps the ACLs in a manifest current, so that a restore does not give back one that was revoked.

use std::collections::BTreeSet;

use kt_changes::acls::changes::covers;
use kt_client::admin::{AclBinding, AclPermission, AclResourceType};

use super::manifest::Manifest;
use crate::cluster::client_acls::Clients;
use crate::inventory::{Access, Topic, TopicDetails};

impl Manifest {
    /// Updates the topics that a run does not read, such as deleted ones. `acls` are all that the source cluster has.
    pub(super) fn update_acls_of_others(&mut self, acls: &BTreeSet<AclBinding>, names_of_run: &[String]) {
        let names_of_run: BTreeSet<_> = names_of_run.iter().collect();

        for (name, stored) in &mut self.topics {
            let topic = &mut stored.source;
            let Some(entries) = &mut topic.acls else { continue };
            if names_of_run.contains(name) {
                continue;
            }

            // A Deny that was cleaned up with its topic still protects the records.
            let denies = entries.iter().filter(|entry| entry.permission == AclPermission::Deny);
            let mut current: BTreeSet<_> = denies.cloned().collect();

            let applies = |acl: &&AclBinding| covers(&acl.pattern, AclResourceType::Topic, &topic.name);
            current.extend(acls.iter().filter(applies).map(|acl| acl.entry.clone()));

            // For the same reason, a topic that has lost all its ACLs does not become open.
            if !entries.is_empty() || !current.is_empty() {
                stored.details.access = Some(Access::Restricted);
            }
            *entries = current.into_iter().collect();
        }
    }

    /// Keeps those of the source's `acls` that concern the clients of the backup's topics. The `topics` of the run may
    /// have groups that are not stored yet.
    pub(super) fn set_client_acls(&mut self, acls: &BTreeSet<AclBinding>, topics: &[Topic], details: &[TopicDetails]) {
        let stored = self.topics.values().map(|stored| (&stored.source, &stored.details));

        let mut clients = Clients::default();
        for (topic, details) in stored.chain(topics.iter().zip(details)) {
            clients.add_users(topic.acls.as_deref().unwrap_or_default());
            clients.add_groups(topic, details);
        }
        self.client_acls = clients.select(acls).into_iter().collect();
    }
}
