//! Decides which ACLs the target of a copy gets.
//!
//! A backup notes who can use each topic. A restore gives a new topic the ACLs of its source, where it can, and gives
//! its users their [other ACLs](super::client_acls). [`super::exposure`] judges what the topic is open to then.

use std::collections::BTreeSet;

use kt_client::admin::{AccessControlEntry, AclBinding, AclPermission, AclResourceType, Admin};
use kt_common::harm::HarmId;
use uuid::Uuid;

use super::acls::{self, Acls, brokers_checksum, literal_acl};
use super::client_acls::{self, Clients};
use super::exposure::{Exposure, NewCopy, Placeholders, Protection, TargetRules, is_placeholder};
use super::history::History;
use crate::error::Result;
use crate::inventory::{Access, Snapshot, Topic};
use crate::options::Options;
use crate::transfer::source::{Kind, Source};

#[derive(Debug, Default)]
pub(super) struct NewAcls {
    pub from_source: Vec<AclBinding>,
    pub placeholders: Placeholders,
}

/// The ACLs of a target cluster, and what it takes to judge them.
pub(super) struct TargetAccess<'a> {
    pub admin: &'a Admin,
    pub acls: Acls,
    pub source: &'a Source,
    pub history: &'a History,
    pub options: &'a Options,
}

impl TargetAccess<'_> {
    /// Returns the ACLs that the target needs, and refuses a topic that would be more open than its source.
    pub async fn plan(&self, snapshot: &Snapshot, notify: &dyn Fn(&str)) -> Result<NewAcls> {
        let with = self.options.with;
        let topics = &snapshot.inventory.topics;

        // The first run decides. What the target's administrators change afterwards stays.
        let is_pending = |index: &usize| with.acls || !self.history.is_resumed(*index);
        let pending: Vec<_> = (0..topics.len()).filter(is_pending).collect();

        let has_acls = |index: &usize| topics[*index].acls.as_ref().is_some_and(|acls| !acls.is_empty());
        if with.acls && pending.iter().any(has_acls) {
            self.acls.require()?;
        }
        if matches!(self.acls, Acls::NoAuthorizer(_)) || pending.is_empty() {
            if pending.iter().any(has_acls) {
                notify("skipping the ACLs, because the target has no authorizer");
            }
            return Ok(NewAcls::default());
        }

        let ((protections, is_source_itself), rules) =
            tokio::try_join!(self.protections(snapshot), TargetRules::read(self.admin, &self.acls))?;

        let may_add = with.all && rules.may_add_acls;
        if with.all && !with.acls && !may_add && pending.iter().any(has_acls) {
            notify("skipping the ACLs, because you lack Alter on the target cluster");
        }

        let mut new_acls = Vec::new();
        let mut clients = Clients::default();
        let mut to_close = Vec::new();
        let mut open_topics = Vec::new();
        let mut do_open_topics_have_acls = matches!(self.acls, Acls::Known(_));

        for index in pending {
            let name = &self.options.names[index];
            let protection = &protections[index];

            let added = if with.acls {
                topics[index].acls.clone().unwrap_or_default()
            } else if may_add {
                self.entries_to_restore(index, protection)
            } else {
                Vec::new()
            };

            let copy = NewCopy {
                name,
                source: protection,
                added: &added,
                exists: self.history.exists(index),
                is_in_use: !self.history.target_topics[index].is_unused(),
                // Another live cluster has other users. A restore is meant to bring back what the source had.
                has_same_users: self.history.is_origin || self.source.admin().is_none(),
            };
            if !self.history.is_resumed(index) && self.options.checks(HarmId::OPEN_TOPIC) {
                match rules.judge(&copy) {
                    Exposure::Nobody => {}
                    Exposure::NeedsPlaceholder => to_close.push(name.clone()),
                    Exposure::Everybody => {
                        open_topics.push(name.clone());
                        do_open_topics_have_acls &= has_acls(&index);
                    }
                    Exposure::Reader(harm) => self.options.permit(harm)?,
                }
            }

            // A renamed topic is not the one that the source's applications use, unless it is to have their groups.
            if topics[index].groups.is_some() && (with.acls || !copy.is_in_use) {
                clients.add_users(&added);
                if with.acls || !self.may_have_revoked_group_acls() {
                    clients.add_groups(&topics[index], &snapshot.details[index]);
                }
            }
            new_acls.extend(added.into_iter().map(|entry| literal_acl(name, entry)));
        }

        if !open_topics.is_empty() {
            let other_way = do_open_topics_have_acls.then_some("add '--with acls'");
            self.options.permit(rules.open_topics(&open_topics, other_way))?;
        }

        if let Acls::Known(existing) = &self.acls {
            let mut wanted = snapshot
                .acls
                .as_ref()
                .map(|acls| clients.select(acls))
                .unwrap_or_default();
            wanted.retain(|acl| !existing.contains(acl));

            if with.acls {
                new_acls.extend(wanted);
            } else if may_add && !is_source_itself {
                new_acls.extend(client_acls::fit_to_target(self.admin, existing, &clients, wanted, notify).await?);
            }
            new_acls.retain(|acl| !existing.contains(acl));
        }

        Ok(NewAcls {
            from_source: new_acls,
            placeholders: Placeholders::plan(self.admin, to_close, notify).await,
        })
    }

    /// A target with the source's cluster id is a rebuilt cluster only if it has lost the ACLs of groups, too.
    fn may_have_revoked_group_acls(&self) -> bool {
        let Acls::Known(acls) = &self.acls else { return true };

        self.history.is_origin
            && acls
                .iter()
                .any(|acl| acl.pattern.resource_type == AclResourceType::Group)
    }

    /// Returns one for each topic, and whether the target has one of the source's very topics.
    async fn protections(&self, snapshot: &Snapshot) -> Result<(Vec<Protection>, bool)> {
        let mut topics = snapshot.inventory.topics.clone();
        let mut details = snapshot.details.clone();

        match &self.source.0 {
            Kind::Cluster(source) if details.iter().any(|details| details.access.is_none()) => {
                let are_required = false;
                acls::read(&source.admin, &mut topics, &mut details, are_required).await?;
            }
            Kind::Cluster(_) => {}
            Kind::Backup(backup) => {
                for topic in &mut topics {
                    topic.acls = backup.topic(&topic.name)?.acls;
                    if let Some(original) = backup.original_name(&topic.name) {
                        original.clone_into(&mut topic.name);
                    }
                }
            }
        }

        let target_default = Access::BrokersDefault(brokers_checksum(self.admin).await?);
        let ids_in_target = self.ids_in_target(&topics).await;
        let is_source_itself = topics.iter().any(|topic| ids_in_target.contains(&topic.id));

        let mut protections = Vec::new();
        for (topic, details) in topics.into_iter().zip(details) {
            let current = self.acls.entries(&topic.name);
            let had_acls = topic.acls.as_ref().is_some_and(|acls| !acls.is_empty());

            let (entries, access) = if !ids_in_target.contains(&topic.id) {
                (self.without_revoked(&topic.name, topic.acls), details.access)
            } else if !current.is_empty() {
                // The topic itself is in the target, so its present ACLs count, whatever a backup has stored.
                (Some(current), Some(Access::Restricted))
            } else if had_acls || details.access == Some(Access::Open) {
                (topic.acls, details.access)
            } else {
                (Some(current), Some(target_default))
            };
            protections.push(Protection::new(entries, access, target_default));
        }
        Ok((protections, is_source_itself))
    }

    /// The ids that topics of these names have in the target, if that may be the source and shows its ACLs.
    async fn ids_in_target(&self, topics: &[Topic]) -> BTreeSet<Uuid> {
        if !self.history.is_origin || !matches!(self.acls, Acls::Known(_)) {
            return BTreeSet::new();
        }

        let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
        let described = self.admin.describe_topics(&names, false).await;

        let ids = described
            .into_iter()
            .filter_map(|(_, topic)| Some(topic.ok()?.topic_id));
        ids.filter(|id| !id.is_nil()).collect()
    }

    /// A target with the source's cluster id may be the source, where the topic was deleted, or a rebuilt cluster. If it
    /// has ACLs for the topic's name, an Allow that it lacks may have been revoked. A Deny stays in either case.
    fn without_revoked(&self, name: &str, stored: Option<Vec<AccessControlEntry>>) -> Option<Vec<AccessControlEntry>> {
        let current = self.acls.of_topic(name);
        if !self.history.is_origin || current.iter().all(|acl| acl.pattern.name == "*") {
            return stored;
        }

        // If the stored ACLs are unknown, the present ones are the only evidence.
        let Some(stored) = stored else {
            return Some(self.acls.entries(name));
        };

        let mut entries = BTreeSet::new();
        for acl in current {
            if acl.pattern.name == name || stored.contains(&acl.entry) {
                entries.insert(acl.entry.clone());
            }
        }
        entries.extend(
            stored
                .into_iter()
                .filter(|entry| entry.permission == AclPermission::Deny),
        );
        Some(entries.into_iter().collect())
    }

    /// A topic that is in use gets no ACLs, because they could lock out its clients. A name for which the target has
    /// ACLs of its own gets only those that deny.
    fn entries_to_restore(&self, index: usize, protection: &Protection) -> Vec<AccessControlEntry> {
        if !self.history.target_topics[index].is_unused() {
            return Vec::new();
        }

        let existing = self.acls.of_topic(&self.options.names[index]);
        let is_managed = existing
            .iter()
            .any(|acl| acl.pattern.name != "*" && !is_placeholder(&acl.entry));

        let mut entries = protection.entries.clone().unwrap_or_default();
        entries.retain(|entry| existing.iter().all(|acl| acl.entry != *entry));
        entries.retain(|entry| !is_managed || entry.permission == AclPermission::Deny);
        entries
    }
}
