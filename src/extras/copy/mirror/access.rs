//! Protects a topic before the mirror creates its copy, by the rules in [`crate::cluster::exposure`] and
//! [`crate::hazards::exclusions`].

use std::collections::BTreeSet;

use kt_client::admin::AclBinding;
use kt_ops::harm::{Harm, HarmId};

use super::survey::{TopicPair, TopicSurvey};
use crate::cluster::acls::{self, Acls, brokers_checksum};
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
            synced.extend(in_source.into_iter().filter_map(|acl| self.acl_for_copy(acl)));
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
