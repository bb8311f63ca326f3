//! Protects a topic before the mirror creates its copy, by the rules in [`crate::cluster::exposure`] and
//! [`crate::hazards::exclusions`].

use std::collections::BTreeSet;

use kt_changes::acls::changes::covers;
use kt_client::admin::{AclBinding, AclOperation, AclPermission, AclResourceType, PatternType};
use kt_common::harm::{Harm, HarmId};

use super::survey::{TopicPair, TopicSurvey};
use crate::cluster::acls::{self, Acls, EVERYBODY, brokers_checksum};
use crate::cluster::exposure::{Exposure, NewCopy, Placeholders, Protection, TargetRules};
use crate::error::Result;
use crate::hazards::exclusions;
use crate::inventory::{Access, Topic, TopicDetails};

/// What the target needs before the copies are created.
#[derive(Default)]
pub(super) struct Protections {
    pub acls: Vec<AclBinding>,
    pub placeholders: Placeholders,
}

impl TopicSurvey<'_> {
    /// Removes the topics that were meant to be excluded, or whose copy would be more open than they are, and records
    /// them as problems. A mirror that has not copied anything yet is refused instead.
    pub async fn plan_protections(&mut self, pairs: &mut Vec<TopicPair>) -> Result<Protections> {
        let flow = self.flow;

        // Heartbeats have no content to protect.
        let with_data = pairs.iter().filter(|pair| !flow.names.is_heartbeats(&pair.source.name));
        let (missing, copied): (Vec<_>, Vec<_>) = with_data.partition(|pair| pair.remote.is_none());
        let is_first_start = self.is_first && copied.is_empty();

        let mut topics = Vec::new();
        let mut skipped = BTreeSet::new();
        for pair in missing {
            let name = pair.source.name.clone();
            let mut patterns = flow.names.exclusions.iter();

            if let Some(harm) = patterns.find_map(|pattern| exclusions::missed_by_glob(pattern, &name))
                && !self.permits(harm, &name, is_first_start)?
            {
                skipped.insert(name);
            } else {
                topics.push(Topic {
                    name,
                    ..Topic::default()
                });
            }
        }
        pairs.retain(|pair| !skipped.contains(&pair.source.name));

        if topics.is_empty() || !flow.consent.checks(HarmId::OPEN_TOPIC) {
            return Ok(Protections::default());
        }

        let in_target = Acls::read(self.target).await?;
        if matches!(in_target, Acls::NoAuthorizer(_)) {
            return Ok(Protections::default());
        }

        let mut details = vec![TopicDetails::default(); topics.len()];
        let are_required = false;
        let (in_source, rules, checksum) = tokio::try_join!(
            acls::read(self.source, &mut topics, &mut details, are_required),
            TargetRules::read(self.target, &in_target),
            brokers_checksum(self.target)
        )?;

        let mut synced = Vec::new();
        if flow.copies_acls && rules.may_add_acls {
            let in_source = in_source.into_known().unwrap_or_default();
            synced = self.acls_for_copies(&in_source);
        }

        let mut protections = Protections::default();
        let mut to_close = Vec::new();
        for (topic, details) in topics.into_iter().zip(details) {
            let name = flow.names.remote(&topic.name);
            let acls: Vec<_> = synced.iter().filter(|acl| acl.pattern.name == name).cloned().collect();
            let added: Vec<_> = acls.iter().map(|acl| acl.entry.clone()).collect();

            let exposure = rules.judge(&NewCopy {
                name: &name,
                source: &Protection::new(topic.acls, details.access, Access::BrokersDefault(checksum)),
                added: &added,
                exists: false,
                is_in_use: false,
                has_same_users: false,
            });
            let harm = match exposure {
                Exposure::Nobody => {
                    protections.acls.extend(acls);
                    continue;
                }
                Exposure::NeedsPlaceholder => {
                    to_close.push(name);
                    continue;
                }
                Exposure::Everybody => rules.open_topics(&[name], None),
                Exposure::Reader(harm) => harm,
            };

            if !self.permits(harm, &topic.name, is_first_start)? {
                skipped.insert(topic.name);
            }
        }
        pairs.retain(|pair| !skipped.contains(&pair.source.name));

        let warn = |line: &str| tracing::warn!("{flow}: {line}");
        protections.placeholders = Placeholders::plan(self.target, to_close, &warn).await;
        Ok(protections)
    }

    /// Translates the source's ACLs into those of the copies, with the Deny entries first.
    ///
    /// MirrorMaker 2 syncs only literal ACLs. An Allow then arrives without the prefixed or wildcard Deny that limits it
    /// in the source, so the copy also gets that Deny.
    pub fn acls_for_copies(&self, in_source: &BTreeSet<AclBinding>) -> Vec<AclBinding> {
        let adds_denies = self.flow.consent.checks(HarmId::OPEN_TOPIC);
        let broad_denies: Vec<_> = in_source
            .iter()
            .filter(|acl| adds_denies && is_broad_deny(acl))
            .collect();

        let mut acls = BTreeSet::new();
        for acl in in_source {
            let Some(synced) = self.acl_for_copy(acl.clone()) else {
                continue;
            };

            for deny in &broad_denies {
                if synced.pattern.name == "*" {
                    // A flow that keeps the topics' names also syncs the wildcard, which every prefix limits.
                    acls.extend(limits_of(&synced, deny).map(|limit| AclBinding {
                        pattern: deny.pattern.clone(),
                        ..limit
                    }));
                } else if covers(&deny.pattern, AclResourceType::Topic, &acl.pattern.name) {
                    acls.extend(limits_of(&synced, deny));
                }
            }
            acls.insert(synced);
        }

        let mut acls = Vec::from_iter(acls);
        acls.sort_by_key(|acl| acl.entry.permission != AclPermission::Deny);
        acls
    }

    /// Whether the topic is copied despite the harm.
    fn permits(&mut self, harm: Harm, topic: &str, is_first_start: bool) -> Result<bool> {
        let Err(refusal) = self.flow.consent.permit(harm) else {
            return Ok(true);
        };
        if is_first_start {
            return Err(refusal.into());
        }

        let reason = refusal.reason().replace('\n', ". ");
        self.problems.push(format!("topic {topic} is {reason}"));
        Ok(false)
    }
}

fn is_broad_deny(acl: &AclBinding) -> bool {
    let is_broad = acl.pattern.pattern_type == PatternType::Prefixed || acl.pattern.name == "*";

    is_broad && acl.pattern.resource_type == AclResourceType::Topic && acl.entry.permission == AclPermission::Deny
}

/// The parts of `deny` that take back what `allow` grants, for the resource of `allow`. The rest is skipped, because a
/// Deny for Write could lock the mirror out of the copy.
fn limits_of(allow: &AclBinding, deny: &AclBinding) -> impl Iterator<Item = AclBinding> {
    let principals = [allow.entry.principal.as_str(), deny.entry.principal.as_str()];
    let has_common_user = principals[0] == principals[1] || principals.contains(&EVERYBODY);
    let applies = has_common_user && allow.entry.permission == AclPermission::Allow;

    // Most operations imply Describe.
    let granted = [allow.entry.operation, AclOperation::Describe].into_iter();
    granted
        .filter(move |&operation| applies && [operation, AclOperation::All].contains(&deny.entry.operation))
        .map(|operation| {
            let mut limit = deny.clone();
            limit.pattern = allow.pattern.clone();
            limit.entry.operation = operation;
            limit
        })
}
