//! Sets the throttles of a move, and puts back those that were there before.
//!
//! Each broker gets its rate only once, so that a change from another terminal lasts. Only the lists of throttled replicas
//! change from phase to phase.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use indexmap::IndexMap;
use kt_client::ApiError;
use kt_client::admin::{AlterConfigOp, ConfigResource, ResourceType};
use kt_formats::wire::ErrorCode;

use super::{CALL_LIMIT, Mover, Stop};
use crate::health::answer_limit;
use crate::plan::configs::{AlterConfigs, Found, Setting};
use crate::plan::{Change, Plan, Resource, throttles};
use crate::reassign::control::with_marks;
use crate::reassign::memo::Saved;
use crate::reassign::planner::Move;
use crate::reassign::state::{ClusterState, Liveness};
use crate::reassign::survey::live_brokers;

#[derive(Default)]
pub(super) struct Throttling {
    /// The brokers that have got their rate.
    rated: BTreeSet<i32>,
    /// Throttles that this mover does not set, as they were before the phase. `control::throttle` may change them.
    watched: Vec<(AlterConfigs, Vec<Found>)>,
    /// Whether the move was throttled from outside.
    is_adopted: bool,
}

impl Mover<'_> {
    pub(super) async fn set_throttles(&mut self, phase: &[Move]) -> Result<(), Stop> {
        let live: BTreeSet<i32> = live_brokers(self.admin).await?.into_keys().collect();
        let mut marks = marks_of(phase, &live);
        if marks.is_empty() {
            return Ok(());
        }

        let mut wanted = Vec::new();
        let mut rated = self.throttling.rated.clone();
        if let Some(rate) = self.options.pace.throttle {
            let moves = self.task.pending.iter().flatten().chain(phase);
            rated.extend(
                moves
                    .flat_map(|m| m.from.iter().chain(&m.to))
                    .filter(|id| live.contains(id)),
            );
            wanted.extend_from_slice(throttles::rates(&(&rated - &self.throttling.rated), rate).changes());
        }
        if self.options.pace.throttle.is_some() || self.throttling.is_adopted {
            wanted.append(&mut marks);
        }

        // Only the keys of these matter.
        let others = [throttles::rates(&(&live - &rated), 0).changes(), &marks].concat();
        self.throttling.watched = self.read_if_possible(others).await;

        self.save_and_set(wanted).await?;
        self.throttling.rated = rated;
        Ok(())
    }

    /// A move without a throttle needs no permission for configs.
    async fn read_if_possible(&self, configs: Vec<AlterConfigs>) -> Vec<(AlterConfigs, Vec<Found>)> {
        if configs.is_empty() {
            return Vec::new();
        }

        let prompt = self.admin.with_timeout(answer_limit(self.admin)).once();
        let found = AlterConfigs::read(&prompt, &configs).await;
        configs
            .into_iter()
            .zip(found)
            .filter_map(|(keys, found)| Some((keys, found.ok()?)))
            .collect()
    }

    fn saved_values(&self) -> HashMap<(ConfigResource, String), Option<String>> {
        let saved = self.memo.throttles.iter().cloned();

        saved.map(|saved| ((saved.resource, saved.key), saved.value)).collect()
    }

    async fn save_and_set(&mut self, wanted: Vec<AlterConfigs>) -> Result<(), Stop> {
        if wanted.is_empty() {
            return Ok(());
        }

        let admin = self.admin.with_timeout(CALL_LIMIT);
        let saved = self.saved_values();
        let mut changes = Vec::new();

        for (AlterConfigs { resource, ops }, found) in wanted.iter().zip(AlterConfigs::read(&admin, &wanted).await) {
            let mut change = AlterConfigs::new(resource.clone());

            for (op, found) in ops.iter().zip(found.map_err(|e| unset(resource, &e))?) {
                if !saved.contains_key(&(resource.clone(), op.name.clone())) {
                    let Some(before) = to_saved(resource, &found) else {
                        self.note(format!(
                            "warning: broker {} keeps its own {}, whose value it does not show",
                            resource.name, op.name
                        ));
                        continue;
                    };
                    self.memo.throttles.push(before);
                }

                let value = op.value.as_deref().unwrap_or_default();
                change = match found.setting.value().filter(|_| throttles::is_mark(&op.name)) {
                    Some(marks) => change.set(&op.name, with_marks(marks, value)),
                    None => change.set(&op.name, value),
                };
            }
            changes.extend((!change.ops.is_empty()).then_some(change));
        }
        self.save();

        for outcome in Plan::of(changes)
            .with_present(&admin)
            .await
            .apply_and_settle(&admin)
            .await
        {
            if let (Resource::Config { resource, .. }, Some(e)) = (&outcome.edit.thing, &outcome.error) {
                return Err(unset(resource, e));
            }
        }
        Ok(())
    }

    /// Takes over what `control::throttle` has set during the phase, to continue it and to clean it up.
    async fn adopt_throttles(&mut self) {
        let watched = std::mem::take(&mut self.throttling.watched);
        let now = self
            .read_if_possible(watched.iter().map(|(keys, _)| keys.clone()).collect())
            .await;
        let now: HashMap<_, _> = now.into_iter().map(|(keys, found)| (keys.resource, found)).collect();

        let mut changed = Vec::new();
        for (AlterConfigs { resource, .. }, before) in &watched {
            if now.get(resource).is_some_and(|found| found != before) {
                changed.extend(before.iter().filter_map(|found| to_saved(resource, found)));
            }
        }

        // A rate without throttled replicas was not meant for this move.
        self.throttling.is_adopted |= changed.iter().any(|saved| throttles::is_mark(&saved.key));
        if self.throttling.is_adopted || self.options.pace.throttle.is_some() {
            let known = self.saved_values();
            changed.retain(|saved| !known.contains_key(&(saved.resource.clone(), saved.key.clone())));
            self.memo.throttles.append(&mut changed);
        }
    }

    /// The throttled replicas of a topic that is gone must not be put on a new one of that name.
    pub(super) fn forget_throttles(&mut self, topics: &BTreeSet<String>) {
        let is_kept = |resource: &ConfigResource| {
            resource.resource_type != ResourceType::Topic || !topics.contains(&resource.name)
        };

        self.memo.throttles.retain(|saved| is_kept(&saved.resource));
        self.throttling.watched.retain(|(keys, _)| is_kept(&keys.resource));
    }

    /// Puts back the chosen throttles, except those that a running move needs. Returns a sentence for each broker or topic
    /// on which that fails.
    pub(super) async fn restore_throttles(&mut self, is_chosen: impl Fn(&Saved) -> bool) -> BTreeSet<String> {
        self.adopt_throttles().await;

        let mut moving: BTreeSet<_> = self
            .task
            .phase
            .iter()
            .chain(&self.parked)
            .map(|m| m.topic.clone())
            .collect();
        if !self.memo.throttles.is_empty() {
            let others = self.topics_being_copied().await;
            if self.task.is_stopping && moving.is_empty() && !others.is_empty() {
                self.note(
                    "the throttles stay for another client's move; the next move that kt waits for restores them"
                        .to_owned(),
                );
            }
            moving.extend(others);
        }

        let mut chosen = self.memo.throttles.clone();
        chosen.retain(|saved| {
            let is_needed = if throttles::is_mark(&saved.key) {
                moving.contains(&saved.resource.name)
            } else {
                !moving.is_empty()
            };
            is_chosen(saved) && !is_needed
        });

        let failures = if chosen.is_empty() {
            BTreeSet::new()
        } else {
            self.restore(chosen).await
        };
        self.save();
        failures
    }

    /// Whoever has started these moves may rely on the same rates.
    async fn topics_being_copied(&self) -> BTreeSet<String> {
        let admin = self.admin.with_timeout(CALL_LIMIT);
        let state = ClusterState::read(&admin, Some(&BTreeSet::new()), Liveness::ByMetadata)
            .await
            .unwrap_or_default();

        let copied = state
            .moving
            .iter()
            .filter(|(partition, running)| !running.adding_replicas.is_empty() && !state.is_blocked(partition));
        copied.map(|(partition, _)| partition.topic.to_string()).collect()
    }

    async fn restore(&mut self, mut chosen: Vec<Saved>) -> BTreeSet<String> {
        let admin = self.admin.with_timeout(CALL_LIMIT);
        let live = match live_brokers(&admin).await {
            Ok(brokers) => brokers.into_keys().collect(),
            Err(e) => return [format!("the throttles remain: {}", e.text())].into(),
        };

        // A rate has no effect without throttled replicas, and its broker may be gone for good. So this is no failure.
        let down = chosen.extract_if(.., |saved| saved.is_out_of_reach(&live));
        for broker in down.map(|saved| saved.resource.name).collect::<BTreeSet<_>>() {
            if broker.parse().is_ok_and(|id| self.throttling.rated.contains(&id)) {
                self.note(format!(
                    "broker {broker} keeps an unused throttle rate; the first move after its return removes it"
                ));
            }
        }

        let mut changes: IndexMap<ConfigResource, Vec<AlterConfigOp>> = IndexMap::new();
        for Saved { resource, key, value } in chosen {
            changes.entry(resource).or_default().push(match value {
                Some(value) => AlterConfigOp::set(key, value),
                None => AlterConfigOp::delete(key),
            });
        }
        let changes = changes
            .into_iter()
            .map(|(resource, ops)| AlterConfigs { resource, ops });

        let mut failures = BTreeSet::new();
        let mut restored = BTreeSet::new();
        for outcome in Plan::of(changes)
            .with_present(&admin)
            .await
            .apply_and_settle(&admin)
            .await
        {
            let owner = outcome.edit.thing.owner();
            let Resource::Config { resource, key } = outcome.edit.thing else {
                continue;
            };

            match outcome
                .error
                .filter(|e| e.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
            {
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

/// The lists of throttled replicas for each topic that is copied.
fn marks_of(phase: &[Move], live: &BTreeSet<i32>) -> Vec<AlterConfigs> {
    let mut copies = BTreeMap::new();

    for m in phase.iter().filter(|m| m.gaining().next().is_some()) {
        let copy = throttles::Move {
            sources: m.from.iter().copied().filter(|id| live.contains(id)).collect(),
            destinations: m.gaining().collect(),
        };
        copies.insert(m.topic_partition(), copy);
    }
    throttles::on_topics(&copies).changes().to_vec()
}

/// `None` if it could not be put back, because this release hides a rate that is set.
fn to_saved(resource: &ConfigResource, found: &Found) -> Option<Saved> {
    let value = match &found.setting {
        Setting::Own(value) => Some(value.clone()),
        Setting::Inherited(_) => None,
        Setting::Secret => return None,
    };

    Some(Saved {
        resource: resource.clone(),
        key: found.name.clone(),
        value,
    })
}

fn unset(resource: &ConfigResource, e: &ApiError) -> Stop {
    match throttles::broker_id(resource).filter(|_| e.is_retriable()) {
        Some(id) => Stop::BrokersDown([id].into()),
        None => {
            let kind = throttles::broker_id(resource).map_or("topic", |_| "broker");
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
    }
}
