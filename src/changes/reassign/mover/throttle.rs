//! Sets the replication throttles for a move, and afterwards restores their previous values.
//!
//! The [`Mover`] runs the reassignments (*moves*) of one command in batches, called *phases*. It calls `set_throttles`
//! before each phase, and `restore_throttles` after each phase and at the end.
//!
//! A throttle has two parts: a *rate* on each broker, and *marks*, which are each topic's lists of throttled replicas.
//! Every previous value is saved in `memo.throttles`, and so in a file, before it is changed.
//!
//! Each broker gets its rate only once, so that a rate that the user changes from another terminal stays in effect.
//! Only the marks change from phase to phase.
//!
//! The user can also throttle a running move with `kt reassign-partitions throttle`. The mover notices that by reading
//! the configs before and after each phase. It then *adopts* that throttle: it marks the replicas of later phases too,
//! and restores the previous values at the end.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use indexmap::IndexMap;
use kt_client::ApiError;
use kt_client::admin::{Admin, AlterConfigOp, ConfigResource, ResourceType};
use kt_common::liveness::answer_limit;
use kt_formats::wire::ErrorCode;

use super::{Mover, REQUEST_TIMEOUT, Stop};
use crate::configs::changes::{AlterConfigs, Found, Setting};
use crate::plan::{Change, Outcome, Plan, Resource};
use crate::reassign::control::merge_throttled_replicas;
use crate::reassign::memo::SavedThrottle;
use crate::reassign::planner::Move;
use crate::reassign::state::{ClusterState, Liveness, silent_among};
use crate::reassign::survey::live_brokers;
use crate::reassign::throttles;

/// Some configs of one broker or topic, as they were at one time.
struct ConfigSnapshot {
    /// Names the resource and its configs. This change is only used for reading, and is never sent.
    keys: AlterConfigs,
    values: Vec<Found>,
}

#[derive(Default)]
pub(super) struct Throttling {
    /// The brokers on which this mover has set the rate.
    brokers_with_rate: BTreeSet<i32>,
    /// Throttles that this mover does not set, as they were before the phase. `control::throttle` may change them.
    watched: Vec<ConfigSnapshot>,
    /// Whether another command has throttled this move. The mover then marks the replicas of later phases too.
    is_adopted: bool,
}

impl Mover<'_> {
    /// Throttles a phase, if the run has a throttle or has adopted one. Also reads the throttle configs that it does
    /// not set, so that `adopt_throttles` can tell whether they have changed during the phase.
    pub(super) async fn set_throttles(&mut self, phase: &[Move]) -> Result<(), Stop> {
        let live: BTreeSet<i32> = live_brokers(self.admin).await?.into_keys().collect();
        let marks = marks_of(phase, &live);
        if marks.is_empty() {
            // The phase copies no replica, so there is nothing to throttle.
            return Ok(());
        }

        let mut to_set = Vec::new();
        let mut brokers_with_rate = self.throttling.brokers_with_rate.clone();
        if let Some(rate) = self.options.pace.throttle {
            // The brokers of later phases get their rate now, too.
            for planned in self.task.pending.iter().flatten().chain(phase) {
                let brokers = planned.from.iter().chain(&planned.to);
                brokers_with_rate.extend(brokers.filter(|id| live.contains(id)));
            }

            let new_brokers = &brokers_with_rate - &self.throttling.brokers_with_rate;
            to_set.extend_from_slice(throttles::rates(&new_brokers, rate).changes());
        }

        // The configs that this mover does not set are watched for changes. They are only read, so any rate will do.
        let brokers_without_rate = &live - &brokers_with_rate;
        let placeholder_rate = 0;
        let mut to_watch = throttles::rates(&brokers_without_rate, placeholder_rate)
            .changes()
            .to_vec();

        if self.is_throttled() {
            to_set.extend(marks);
        } else {
            to_watch.extend(marks);
        }

        self.throttling.watched = self.read_if_possible(to_watch).await;
        self.save_and_set(to_set).await?;
        self.throttling.brokers_with_rate = brokers_with_rate;
        Ok(())
    }

    /// Whether the run was started with a throttle, or has adopted one.
    fn is_throttled(&self) -> bool {
        self.options.pace.throttle.is_some() || self.throttling.is_adopted
    }

    /// Reads configs, and omits any that cannot be read: a move without a throttle must work without permissions on
    /// configs.
    async fn read_if_possible(&self, configs: Vec<AlterConfigs>) -> Vec<ConfigSnapshot> {
        if configs.is_empty() {
            return Vec::new();
        }

        let quick_admin = self.admin.with_timeout(answer_limit(self.admin)).once();
        let found = AlterConfigs::read(&quick_admin, &configs).await;

        let mut snapshots = Vec::new();
        for (keys, values) in configs.into_iter().zip(found) {
            if let Ok(values) = values {
                snapshots.push(ConfigSnapshot { keys, values });
            }
        }
        snapshots
    }

    fn saved_values(&self) -> HashMap<(ConfigResource, String), Option<String>> {
        let saved = self.memo.throttles.iter().cloned();

        saved.map(|saved| ((saved.resource, saved.key), saved.value)).collect()
    }

    /// Saves the current values of these configs in the file, and then sets the desired ones.
    async fn save_and_set(&mut self, desired: Vec<AlterConfigs>) -> Result<(), Stop> {
        if desired.is_empty() {
            return Ok(());
        }

        let admin = self.admin.with_timeout(REQUEST_TIMEOUT);
        let saved = self.saved_values();
        let mut changes = Vec::new();

        for (AlterConfigs { resource, ops }, found) in desired.iter().zip(AlterConfigs::read(&admin, &desired).await) {
            let mut change = AlterConfigs::new(resource.clone());

            for (op, found) in ops.iter().zip(found.map_err(|e| throttle_error(resource, &e))?) {
                // Only the first value is saved. A later one may be this mover's own.
                if !saved.contains_key(&(resource.clone(), op.name.clone())) {
                    let Some(before) = to_saved(resource, &found) else {
                        self.tell_user(format!(
                            "warning: broker {} keeps its own {}, whose value it does not show",
                            resource.name, op.name
                        ));
                        continue;
                    };
                    self.memo.throttles.push(before);
                }

                // New marks are added to the topic's existing ones. A rate replaces the old rate.
                let value = op.value.as_deref().unwrap_or_default();
                change = match found.setting.value() {
                    Some(marks) if throttles::is_mark(&op.name) => {
                        change.set(&op.name, merge_throttled_replicas(marks, value))
                    }
                    _ => change.set(&op.name, value),
                };
            }
            if !change.ops.is_empty() {
                changes.push(change);
            }
        }
        self.save_memo();

        let mut result = Ok(());
        for outcome in apply(&admin, changes).await {
            let Some(e) = outcome.error else { continue };
            let Resource::Config { resource, key } = outcome.edit.thing else {
                continue;
            };
            if result.is_ok() {
                result = Err(throttle_error(&resource, &e));
            }

            // A throttle that was never set must not be restored, because that would be denied too.
            let was_saved_earlier = saved.contains_key(&(resource.clone(), key.clone()));
            if e.is_authorization() && !was_saved_earlier {
                self.memo
                    .throttles
                    .retain(|throttle| throttle.resource != resource || throttle.key != key);
            }
        }
        result
    }

    /// Takes over the throttles that `control::throttle` has set during the phase, so that they apply to later phases
    /// and are restored at the end.
    async fn adopt_throttles(&mut self) {
        let watched = std::mem::take(&mut self.throttling.watched);
        let keys: Vec<_> = watched.iter().map(|before| before.keys.clone()).collect();
        let snapshots = self.read_if_possible(keys).await;
        let current: HashMap<_, _> = snapshots
            .into_iter()
            .map(|now| (now.keys.resource, now.values))
            .collect();

        // These are the earlier values of the configs that somebody else has changed.
        let mut changed = Vec::new();
        for before in &watched {
            let resource = &before.keys.resource;
            if current.get(resource).is_some_and(|values| *values != before.values) {
                changed.extend(before.values.iter().filter_map(|found| to_saved(resource, found)));
            }
        }

        // A rate without throttled replicas was not meant for this move.
        self.throttling.is_adopted |= changed.iter().any(|saved| throttles::is_mark(&saved.key));
        if self.is_throttled() {
            let known = self.saved_values();
            changed.retain(|saved| !known.contains_key(&(saved.resource.clone(), saved.key.clone())));
            self.memo.throttles.append(&mut changed);
        }
    }

    /// Forgets the saved marks of deleted topics, so that they are not restored on a new topic of the same name.
    pub(super) fn forget_throttles(&mut self, topics: &BTreeSet<String>) {
        let is_kept = |resource: &ConfigResource| {
            resource.resource_type != ResourceType::Topic || !topics.contains(&resource.name)
        };

        self.memo.throttles.retain(|saved| is_kept(&saved.resource));
        self.throttling
            .watched
            .retain(|snapshot| is_kept(&snapshot.keys.resource));
    }

    /// Restores the chosen throttles, except any that a running move needs. Returns a sentence for each broker or topic
    /// on which that fails.
    pub(super) async fn restore_throttles(&mut self, is_chosen: impl Fn(&SavedThrottle) -> bool) -> BTreeSet<String> {
        self.adopt_throttles().await;
        let others = self.topics_of_others().await;
        let topics: BTreeSet<&String> = self
            .unfinished_moves()
            .map(|planned| &planned.topic)
            .chain(&others)
            .collect();
        let brokers: BTreeSet<i32> = self
            .unfinished_moves()
            .flat_map(|planned| planned.from.iter().chain(&planned.to))
            .copied()
            .collect();

        let mut chosen = self.memo.throttles.clone();
        chosen.retain(|saved| {
            // Another client's later phases may use any broker, so its moves need all rates.
            let is_needed = if throttles::is_mark(&saved.key) {
                topics.contains(&saved.resource.name)
            } else {
                !others.is_empty() || throttles::broker_id(&saved.resource).is_some_and(|id| brokers.contains(&id))
            };
            is_chosen(saved) && !is_needed
        });

        let failures = if chosen.is_empty() {
            BTreeSet::new()
        } else {
            self.restore(chosen).await
        };
        self.save_memo();
        failures
    }

    /// The moves of this run, and of an earlier one, that may still be copying.
    fn unfinished_moves(&self) -> impl Iterator<Item = &Move> {
        self.task.phase.iter().chain(&self.blocked_moves)
    }

    /// The topics whose replicas other clients' moves are copying, if there are throttles to restore. Such moves may rely
    /// on the same rates. Tells the user if a run that is stopping leaves its throttles behind only for them.
    async fn topics_of_others(&self) -> BTreeSet<String> {
        if self.memo.throttles.is_empty() {
            return BTreeSet::new();
        }

        let admin = self.admin.with_timeout(REQUEST_TIMEOUT);
        // The running moves are always read for the whole cluster, so no topic needs to be named.
        let state = ClusterState::read(&admin, Some(&BTreeSet::new()), Liveness::ByMetadata)
            .await
            .unwrap_or_default();

        let unfinished: BTreeSet<_> = self.unfinished_moves().map(Move::topic_partition).collect();
        let copied = state.moving.iter().filter(|(partition, running)| {
            !unfinished.contains(partition) && !running.adding_replicas.is_empty() && !state.is_blocked(partition)
        });
        let topics: BTreeSet<_> = copied.map(|(partition, _)| partition.topic.to_string()).collect();

        if self.task.is_stopping && unfinished.is_empty() && !topics.is_empty() {
            self.tell_user(
                "the throttles stay for another client's move; the next move that kt waits for restores them"
                    .to_owned(),
            );
        }
        topics
    }

    /// Sets these configs back, and removes them from the memo. Returns a sentence for each failure.
    async fn restore(&mut self, mut chosen: Vec<SavedThrottle>) -> BTreeSet<String> {
        let admin = self.admin.with_timeout(REQUEST_TIMEOUT);
        let mut live: BTreeSet<i32> = match live_brokers(&admin).await {
            Ok(brokers) => brokers.into_keys().collect(),
            Err(e) => return [format!("the throttles remain: {}", e.text())].into(),
        };

        // The end of a run does not wait for a silent broker, because after Ctrl-C the others would keep their throttles.
        if self.task.is_stopping {
            let throttled = chosen.iter().filter_map(|saved| throttles::broker_id(&saved.resource));
            let silent = silent_among(&admin, throttled.filter(|id| live.contains(id)).collect()).await;
            live = &live - &silent;
        }

        // The rate of a broker that is down cannot be restored. That is no failure, because a rate has no effect
        // without throttled replicas, and the broker may be gone for good.
        let dead_brokers: BTreeSet<String> = chosen
            .extract_if(.., |saved| saved.is_of_dead_broker(&live))
            .map(|saved| saved.resource.name)
            .collect();
        for broker in dead_brokers {
            let has_rate_of_this_run = broker
                .parse()
                .is_ok_and(|id| self.throttling.brokers_with_rate.contains(&id));
            if has_rate_of_this_run {
                self.tell_user(format!(
                    "broker {broker} keeps an unused throttle rate; the first move after its return removes it"
                ));
            }
        }

        let mut failures = BTreeSet::new();
        let mut restored = BTreeSet::new();
        for outcome in apply(&admin, changes_that_restore(chosen)).await {
            let owner = outcome.edit.thing.owner();
            let Resource::Config { resource, key } = outcome.edit.thing else {
                continue;
            };

            // A deleted topic has no throttle any more, so it counts as restored.
            let error = outcome
                .error
                .filter(|e| e.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
            match error {
                None => restored.insert((resource, key)),
                Some(e) if e.is_retriable() => {
                    failures.insert(format!("{owner} does not respond, and keeps its throttle"))
                }
                Some(e) => failures.insert(format!("{owner} keeps its throttle: {}", e.text())),
            };
        }

        self.memo
            .throttles
            .retain(|saved| !restored.contains(&(saved.resource.clone(), saved.key.clone())));
        failures
    }
}

/// Changes configs, and waits until the brokers show them. The mover reverts its throttles itself, so they are kept out
/// of the journal that `kt undo` reads.
async fn apply(admin: &Admin, changes: Vec<AlterConfigs>) -> Vec<Outcome> {
    let plan = Plan::of(changes).with_present(admin).await;
    plan.apply_without_gate(admin).await
}

/// Returns one change for each broker or topic, which sets its saved values again.
fn changes_that_restore(saved: Vec<SavedThrottle>) -> Vec<AlterConfigs> {
    let mut ops_by_resource: IndexMap<ConfigResource, Vec<AlterConfigOp>> = IndexMap::new();
    for SavedThrottle { resource, key, value } in saved {
        let op = match value {
            Some(value) => AlterConfigOp::set(key, value),
            None => AlterConfigOp::delete(key),
        };
        ops_by_resource.entry(resource).or_default().push(op);
    }

    ops_by_resource
        .into_iter()
        .map(|(resource, ops)| AlterConfigs { resource, ops })
        .collect()
}

/// The lists of throttled replicas for each topic that is copied.
fn marks_of(phase: &[Move], live: &BTreeSet<i32>) -> Vec<AlterConfigs> {
    let mut copies = BTreeMap::new();

    for planned in phase.iter().filter(|planned| planned.gaining().next().is_some()) {
        let copy = throttles::Move {
            sources: planned.from.iter().copied().filter(|id| live.contains(id)).collect(),
            destinations: planned.gaining().collect(),
        };
        copies.insert(planned.topic_partition(), copy);
    }
    throttles::on_topics(&copies).changes().to_vec()
}

/// The previous value of a throttle config. `None` if it could not be restored, because this Kafka release hides the
/// value of a rate that is set.
fn to_saved(resource: &ConfigResource, found: &Found) -> Option<SavedThrottle> {
    let value = match &found.setting {
        Setting::Own(value) => Some(value.clone()),
        Setting::Inherited(_) => None,
        Setting::Secret => return None,
    };

    Some(SavedThrottle {
        resource: resource.clone(),
        key: found.name.clone(),
        value,
    })
}

/// Explains why the throttle of a broker or a topic could not be set.
fn throttle_error(resource: &ConfigResource, e: &ApiError) -> Stop {
    let broker = throttles::broker_id(resource);
    if let Some(id) = broker
        && e.is_retriable()
    {
        return Stop::BrokersDown([id].into());
    }

    let kind = if broker.is_some() { "broker" } else { "topic" };
    let advice = if e.is_authorization() {
        " A throttle takes DescribeConfigs and AlterConfigs on the cluster and the topics."
    } else {
        ""
    };
    Stop::Failed(format!(
        "the throttle of {kind} {} cannot be set: {}{advice}",
        resource.name,
        e.text()
    ))
}
