//! Compares the topics of a cluster with the files of `kt apply`, and adds the differences to the `Finder`'s `drift`.
//!
//! Most differences become changes in `drift.plans`. A different replication factor needs a reassignment instead, so it
//! goes into `drift.rising` or `drift.falling`. Messages go into `drift.faults` if they stop the apply, into
//! `drift.remains` if the cluster will still differ afterwards, and otherwise into `drift.notes`.
//!
//! This file also finds the problems that the cluster's own validation would miss, such as colliding names, or a
//! replication factor below `min.insync.replicas`.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use kt_changes::configs::changes::{AlterConfigs, mean_the_same};
use kt_changes::configs::managed;
use kt_changes::reassign::survey::{MIN_ISR, too_few_replicas};
use kt_changes::reassign::throttles;
use kt_changes::topics::changes::{AddPartitions, Definition, visible_definitions, without_doubtful_replicas};
use kt_client::ApiError;
use kt_client::admin::{ConfigResource, DescribeConfigsOptions, NewPartitions, ResourceType};
use kt_client::wording::{brief, list};

use super::Finder;
use crate::desired_state::Kind;
use crate::{Place, state_topics};

/// A topic that may end up with fewer replicas than its `min.insync.replicas`.
struct MinIsrCheck {
    /// The replication factor that the topic will have.
    factor: usize,
    change: AlterConfigs,
}

impl Finder<'_> {
    /// Adds the plans that create topics, change their configs and add partitions.
    pub(super) async fn compare_topics(&mut self, existing: &BTreeSet<String>) -> Result<(), ApiError> {
        let desired_topics = &self.desired.topics;
        let names: Vec<_> = desired_topics
            .keys()
            .filter(|name| existing.contains(*name))
            .cloned()
            .collect();
        let mut in_cluster: HashMap<_, _> = names
            .iter()
            .zip(visible_definitions(self.admin, &names).await)
            .collect();

        let mut new_topics = Vec::new();
        let mut new_partitions = Vec::new();
        let mut config_changes = Vec::new();
        let mut min_isr_checks = BTreeMap::new();

        for (name, (place, desired)) in desired_topics {
            // A topic is new if the cluster did not list it, or if it has been deleted since.
            let current = match in_cluster.remove(name) {
                Some(described) => described?.map(without_doubtful_replicas),
                None => None,
            };
            let Some(current) = current else {
                new_topics.push(desired.new_topic(name));
                self.check_new_topic(name, place, desired);
                continue;
            };

            new_partitions.extend(self.compare_partitions(name, place, desired, &current));
            let factor = self.compare_factor(name, desired, &current);
            let change = self.config_changes(name, desired, &current);

            // A topic can only drop below its `min.insync.replicas` if that is set, or if the topic loses replicas.
            let sets_min_isr = change.ops.iter().any(|op| op.name == MIN_ISR && op.value.is_some());
            if let Some(factor) = factor
                && (sets_min_isr || self.drift.falling.contains_key(name))
            {
                min_isr_checks.insert(
                    name.clone(),
                    MinIsrCheck {
                        factor,
                        change: change.clone(),
                    },
                );
            }
            if !change.ops.is_empty() {
                config_changes.push(change);
            }
        }

        self.check_collisions(new_topics.iter().map(|topic| &topic.name));
        self.check_min_isr(min_isr_checks).await?;
        self.skip_managed_configs(&mut config_changes).await;

        // New partitions get as many replicas as the existing ones. So if a topic's replication factor falls, its
        // partitions are added only after the moves that remove replicas. `growth` holds those later changes.
        let loses_replicas = |change: &AddPartitions| self.drift.falling.contains_key(&change.topic);
        let (after_moves, before_moves): (Vec<_>, Vec<_>) = new_partitions.into_iter().partition(loses_replicas);
        self.drift.plans.push(new_topics);
        self.drift.plans.push(config_changes);
        self.drift.plans.push(before_moves);
        self.drift.growth.push(after_moves);
        Ok(())
    }

    /// Returns the change that adds missing partitions. Records a fault if the files have fewer than the topic.
    fn compare_partitions(
        &mut self,
        name: &str,
        place: &Place,
        desired: &Definition,
        current: &Definition,
    ) -> Option<AddPartitions> {
        let count = i32::try_from(current.partition_count()).unwrap_or(i32::MAX);

        match desired.partitions? {
            fewer if fewer < count => {
                self.drift.faults.push(place.fault(format!(
                    "topic {name} has {count} partitions, and Kafka cannot reduce them to {fewer}; \
                     write {count}, or use a new topic"
                )));
                None
            }
            total_count if total_count > count => Some(AddPartitions {
                topic: name.to_owned(),
                partitions: NewPartitions {
                    total_count,
                    assignments: None,
                },
            }),
            _ => None,
        }
    }

    /// Removes the configs that a managed cluster does not let its users set, and reports them.
    async fn skip_managed_configs(&mut self, changes: &mut Vec<AlterConfigs>) {
        let managed = managed::remove_from_changes(self.admin, changes).await;

        for (key, topics) in managed.dropped {
            self.drift.remains.push(format!(
                "this cluster does not offer {key}, so it is not set on {}; \
                 remove it from the files, or add --keep-config {key}",
                list("topic", &topics.iter().collect::<Vec<_>>())
            ));
        }

        for (key, topics) in managed.fixed {
            self.drift.notes.push(format!(
                "this cluster lets nobody change {key}, so it stays on {}",
                list("topic", &topics.iter().collect::<Vec<_>>())
            ));
        }
    }

    /// Records a replication factor that rises or falls. Returns the lowest factor that any partition will have, or
    /// `None` if the cluster does not report replicas.
    fn compare_factor(&mut self, name: &str, desired: &Definition, current: &Definition) -> Option<usize> {
        let lowest_factor = current.replicas.iter().map(Vec::len).min();
        let Some(factor) = desired
            .replication_factor
            .and_then(|factor| usize::try_from(factor).ok())
        else {
            // The file sets no replication factor, so the topic keeps its replicas.
            return lowest_factor;
        };

        let Some(lowest_factor) = lowest_factor else {
            let note = "the cluster does not report the replicas of topics, so their number is not compared".to_owned();
            if !self.drift.notes.contains(&note) {
                self.drift.notes.push(note);
            }
            return None;
        };

        if lowest_factor < factor {
            self.drift.rising.insert(name.to_owned(), factor);
        } else if current.replicas.iter().any(|replicas| replicas.len() > factor) {
            self.drift.falling.insert(name.to_owned(), factor);
        }
        Some(factor)
    }

    /// Returns the change that makes a topic's configs match its file. A config that the file lacks is reset to its
    /// default, except for replication throttles, which belong to whoever is moving partitions. A topic from a topicctl
    /// file keeps such configs, and gets a note instead.
    fn config_changes(&mut self, name: &str, desired: &Definition, current: &Definition) -> AlterConfigs {
        let mut change = AlterConfigs::new(ConfigResource::new(ResourceType::Topic, name));
        for (key, value) in &desired.configs {
            if self.guards.keeps_config(key) {
                continue;
            }

            let current_value = current.configs.get(key);
            let is_up_to_date = current_value.is_some_and(|current_value| mean_the_same(current_value, value));
            if !is_up_to_date {
                change = change.set(key, value);
            }
        }

        let mut unlisted = Vec::new();
        for key in current.configs.keys() {
            let is_throttle = throttles::is_mark(key);
            if !desired.configs.contains_key(key) && !is_throttle && !self.guards.keeps_config(key) {
                unlisted.push(key);
            }
        }

        let keeps_unlisted = self.desired.reach.topics_with_partial_configs.contains(name);
        if !keeps_unlisted {
            for key in unlisted {
                change = change.delete(key);
            }
        } else if !unlisted.is_empty() {
            let keys = list("config", &unlisted);
            self.drift.notes.push(format!(
                "topic {name} keeps the configs that its file omits, as with topicctl: {keys}"
            ));
        }
        change
    }

    /// Warns if a new topic has fewer replicas than its `min.insync.replicas`. That is not a fault, because Kafka
    /// allows it, and an export may contain such a topic.
    fn check_new_topic(&mut self, name: &str, place: &Place, desired: &Definition) {
        let min_isr = desired
            .configs
            .get(MIN_ISR)
            .and_then(|value| value.trim().parse::<i16>().ok());
        if let (Some(factor), Some(min_isr)) = (desired.replication_factor, min_isr)
            && factor < min_isr
        {
            self.drift.notes.push(format!(
                "warning: {place}: topic {name} gets a replication factor of {factor}, \
                 which is below its {MIN_ISR} of {min_isr}"
            ));
        }
    }

    /// Finds new topics whose names collide. The cluster misses this, because it validates each new topic separately.
    fn check_collisions<'n>(&mut self, new: impl Iterator<Item = &'n String>) {
        let mut seen: HashMap<String, &String> = HashMap::new();
        for name in new {
            if let Some(other) = seen.insert(name.replace('.', "_"), name) {
                let (place, _) = &self.desired.topics[name];
                let (elsewhere, _) = &self.desired.topics[other];
                self.drift.faults.push(place.fault(format!(
                    "topic {name} collides with {other} in {elsewhere}, \
                     because Kafka treats '.' and '_' as the same; rename one"
                )));
            }
        }
    }

    /// Records a fault for each topic that would have fewer replicas than its `min.insync.replicas`.
    async fn check_min_isr(&mut self, checks: BTreeMap<String, MinIsrCheck>) -> Result<(), ApiError> {
        if checks.is_empty() {
            return Ok(());
        }

        let resources: Vec<_> = checks.values().map(|check| check.change.resource.clone()).collect();
        let options = DescribeConfigsOptions {
            include_synonyms: true,
            ..DescribeConfigsOptions::default()
        };
        for (resource, entries) in self.admin.describe_configs(&resources, options).await {
            let name = &resource.name;
            let MinIsrCheck { factor, change } = &checks[name];
            let entry = entries?.into_iter().find(|entry| entry.name == MIN_ISR);
            let min_isr = match change.ops.iter().find(|op| op.name == MIN_ISR) {
                Some(op) if op.value.is_some() => op.value.clone(),
                // The override is being deleted. It is the first synonym, so the second one takes effect.
                Some(_) => entry.and_then(|entry| entry.synonyms.into_iter().nth(1)?.value),
                None => entry.and_then(|entry| entry.value),
            };

            let min_isr = min_isr.and_then(|value| value.trim().parse::<usize>().ok());
            if let Some(min_isr) = min_isr
                && min_isr > *factor
            {
                let (place, _) = &self.desired.topics[name];
                self.drift
                    .faults
                    .push(place.fault(too_few_replicas(name, *factor, min_isr)));
            }
        }
        Ok(())
    }

    /// Returns the topics that `--prune` deletes: those that `--topics` selects, and that the files lack. The state
    /// topics of Kafka Connect and Kafka Streams are spared, unless `--topics` has their exact names.
    pub(super) async fn pruned_topics(&mut self, existing: &BTreeSet<String>) -> Result<BTreeSet<String>, ApiError> {
        let desired = self.desired;
        let is_lacking =
            |name: &&String| !desired.topics.contains_key(*name) && !desired.unmanaged_topics.contains(*name);
        let in_scope = existing.iter().filter(|name| self.options.prune.has_topic(name));
        let mut pruned: BTreeSet<String> = in_scope.filter(is_lacking).cloned().collect();

        let selected_by_pattern: Vec<_> = pruned
            .iter()
            .filter(|name| !self.guards.is_spelled_out(Kind::Topics, name))
            .cloned()
            .collect();
        let mut by_owner: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for (name, owner) in state_topics::among(self.admin, &selected_by_pattern).await? {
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
