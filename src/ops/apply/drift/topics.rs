//! How topics differ from the files, and what can be known to go wrong.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::{ConfigResource, DescribeConfigsOptions, NewPartitions, ResourceType};
use kt_client::wording::{brief, list};

use super::Finder;
use crate::apply::desired_state::Kind;
use crate::apply::{Place, state_topics};
use crate::plan::configs::{AlterConfigs, mean_the_same};
use crate::plan::topics::{AddPartitions, Definition, definitions};
use crate::plan::{managed_configs, throttles};
use crate::reassign::survey::{MIN_ISR, too_few_replicas};

impl Finder<'_> {
    pub(super) async fn topics(&mut self, existing: &BTreeSet<String>) -> Result<(), ApiError> {
        let wanted = self.wanted;
        let names = Vec::from_iter(wanted.topics.keys().filter(|name| existing.contains(*name)).cloned());
        let mut present: HashMap<_, _> = names.iter().zip(definitions(self.admin, &names).await).collect();
        let (mut new, mut grown, mut configs) = (Vec::new(), Vec::new(), Vec::new());
        let mut factors = BTreeMap::new();
        for (name, (place, wanted)) in &wanted.topics {
            let Some(now) = present.remove(name).transpose()?.flatten() else {
                new.push(wanted.new_topic(name));
                self.check_new_topic(name, place, wanted);
                continue;
            };
            let count = i32::try_from(now.partition_count()).unwrap_or(i32::MAX);
            match wanted.partitions {
                Some(fewer) if fewer < count => self.drift.faults.push(place.fault(format!(
                    "topic {name} has {count} partitions, and Kafka cannot reduce them to {fewer}; write {count}, or use a new topic"
                ))),
                Some(total_count) if total_count > count => grown.push(AddPartitions {
                    topic: name.clone(),
                    partitions: NewPartitions { total_count, assignments: None },
                }),
                _ => {}
            }
            let factor = self.factor(name, wanted, &now);
            let change = self.config_changes(name, wanted, &now);
            let sets_min_isr = change.ops.iter().any(|op| op.name == MIN_ISR && op.value.is_some());
            if let Some(factor) = factor.filter(|_| sets_min_isr || self.drift.falling.contains_key(name)) {
                factors.insert(name.clone(), (factor, change.clone()));
            }
            configs.extend((!change.ops.is_empty()).then_some(change));
        }
        self.check_collisions(new.iter().map(|topic| &topic.name));
        self.check_min_isr(factors).await?;
        self.skip_managed_configs(&mut configs).await;
        self.drift.plans.push(new);
        self.drift.plans.push(configs);
        let falls = |change: &AddPartitions| self.drift.falling.contains_key(&change.topic);
        let (later, grown): (Vec<_>, Vec<_>) = grown.into_iter().partition(falls);
        self.drift.plans.push(grown);
        self.drift.growth.push(later);
        Ok(())
    }

    async fn skip_managed_configs(&mut self, changes: &mut Vec<AlterConfigs>) {
        let managed = managed_configs::remove_from_changes(self.admin, changes).await;

        for (key, topics) in managed.dropped {
            self.drift.remains.push(format!(
                "this cluster does not offer {key}, so it is not set on {}; remove it from the files, or add --keep-config {key}",
                list("topic", &Vec::from_iter(topics))
            ));
        }

        for (key, topics) in managed.fixed {
            self.drift.notes.push(format!(
                "this cluster lets nobody change {key}, so it stays on {}",
                list("topic", &Vec::from_iter(topics))
            ));
        }
    }

    /// Notes a new replication factor. Returns the least that a partition will have, if the cluster tells.
    fn factor(&mut self, name: &str, wanted: &Definition, now: &Definition) -> Option<usize> {
        let least = now.replicas.iter().map(Vec::len).min();
        let Some(factor) = wanted
            .replication_factor
            .and_then(|factor| usize::try_from(factor).ok())
        else {
            return least;
        };
        if least.is_none() {
            let note = "the cluster does not report the replicas of topics, so their number is not compared".to_owned();
            self.drift
                .notes
                .extend((!self.drift.notes.contains(&note)).then_some(note));
            return None;
        } else if least < Some(factor) {
            self.drift.rising.insert(name.to_owned(), factor);
        } else if now.replicas.iter().any(|replicas| replicas.len() > factor) {
            self.drift.falling.insert(name.to_owned(), factor);
        }
        Some(factor)
    }

    /// A config that the file lacks goes back to its default. Throttles belong to whoever is moving partitions.
    fn config_changes(&mut self, name: &str, wanted: &Definition, now: &Definition) -> AlterConfigs {
        let mut change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, name));
        for (key, value) in wanted.configs.iter().filter(|(key, _)| !self.guards.keeps_config(key)) {
            if !now.configs.get(key).is_some_and(|now| mean_the_same(now, value)) {
                change = change.set(key, value);
            }
        }
        let is_unlisted = |key: &&String| {
            !wanted.configs.contains_key(*key) && !throttles::is_mark(key) && !self.guards.keeps_config(key)
        };
        let unlisted = Vec::from_iter(now.configs.keys().filter(is_unlisted));
        if !self.wanted.reach.partial_topics.contains(name) {
            return unlisted.into_iter().fold(change, |change, key| change.delete(key));
        }
        if !unlisted.is_empty() {
            let keys = list("config", &unlisted);
            self.drift.notes.push(format!(
                "topic {name} keeps the configs that its file omits, as with topicctl: {keys}"
            ));
        }
        change
    }

    /// Kafka creates such a topic, and an export may have one.
    fn check_new_topic(&mut self, name: &str, place: &Place, wanted: &Definition) {
        let min_isr = wanted
            .configs
            .get(MIN_ISR)
            .and_then(|value| value.trim().parse::<i16>().ok());
        if let Some((factor, min_isr)) = wanted
            .replication_factor
            .zip(min_isr)
            .filter(|(factor, least)| factor < least)
        {
            self.drift.notes.push(format!(
                "warning: {place}: topic {name} gets a replication factor of {factor}, which is below its {MIN_ISR} of {min_isr}"
            ));
        }
    }

    /// The cluster validates each new topic by itself, and so misses that two of them collide.
    fn check_collisions<'n>(&mut self, new: impl Iterator<Item = &'n String>) {
        let mut seen: HashMap<String, &String> = HashMap::new();
        for name in new {
            if let Some(other) = seen.insert(name.replace('.', "_"), name) {
                let [place, elsewhere] = [name, other].map(|topic| &self.wanted.topics[topic].0);
                self.drift.faults.push(place.fault(format!(
                    "topic {name} collides with {other} in {elsewhere}, \
                     because Kafka treats '.' and '_' as the same; rename one"
                )));
            }
        }
    }

    /// Refuses to leave a topic with fewer replicas than must be in sync. `changed` has what each will have.
    async fn check_min_isr(&mut self, changed: BTreeMap<String, (usize, AlterConfigs)>) -> Result<(), ApiError> {
        if changed.is_empty() {
            return Ok(());
        }
        let resources = Vec::from_iter(changed.values().map(|(_, change)| change.resource.clone()));
        let options = DescribeConfigsOptions {
            include_synonyms: true,
            ..DescribeConfigsOptions::default()
        };
        for (resource, entries) in self.admin.describe_configs(&resources, options).await {
            let (name, (factor, change)) = (&resource.name, &changed[&resource.name]);
            let entry = entries?.into_iter().find(|entry| entry.name == MIN_ISR);
            let min_isr = match change.ops.iter().find(|op| op.name == MIN_ISR) {
                Some(op) if op.value.is_some() => op.value.clone(),
                // The topic's own value is the first synonym, and the next one takes its place.
                Some(_) => entry.and_then(|entry| entry.synonyms.into_iter().nth(1)?.value),
                None => entry.and_then(|entry| entry.value),
            };
            let min_isr = min_isr.and_then(|value| value.trim().parse::<usize>().ok());
            if let Some(min_isr) = min_isr.filter(|min_isr| min_isr > factor) {
                let place = &self.wanted.topics[name].0;
                self.drift
                    .faults
                    .push(place.fault(too_few_replicas(name, *factor, min_isr)));
            }
        }
        Ok(())
    }

    /// Those in the scope that the files lack, without those that hold the state of Kafka Connect or Kafka Streams.
    pub(super) async fn pruned_topics(&mut self, existing: &BTreeSet<String>) -> Result<BTreeSet<String>, ApiError> {
        let wanted = self.wanted;
        let is_lacking =
            |name: &&String| !wanted.topics.contains_key(*name) && !wanted.unmanaged_topics.contains(*name);
        let in_scope = existing.iter().filter(|name| self.options.prune.has_topic(name));
        let mut pruned: BTreeSet<String> = in_scope.filter(is_lacking).cloned().collect();
        let unnamed = Vec::from_iter(
            pruned
                .iter()
                .filter(|name| !self.guards.names(Kind::Topics, name))
                .cloned(),
        );
        let mut by_owner: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for (name, owner) in state_topics::among(self.admin, &unnamed).await? {
            pruned.remove(&name);
            by_owner.entry(owner).or_default().push(name);
        }
        for (owner, names) in by_owner {
            self.drift.notes.push(format!(
                "not pruned, as the state of {owner}: {}; --topics deletes such a topic only by its exact name",
                brief(&names)
            ));
        }
        Ok(pruned)
    }
}
