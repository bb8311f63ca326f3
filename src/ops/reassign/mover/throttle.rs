//! Sets the throttles of a phase, and puts back those that were there before.

use std::collections::{BTreeSet, HashMap};

use indexmap::IndexMap;
use kt_client::admin::{AlterConfigOp, ConfigResource, ResourceType};
use kt_formats::wire::ErrorCode;

use super::waiting::CALL_LIMIT;
use super::{Mover, Stop};
use crate::health::ANSWER_LIMIT;
use crate::plan::configs::{AlterConfigs, Setting};
use crate::plan::{Plan, Thing, throttles};
use crate::reassign::memo::Saved;
use crate::reassign::planner::Move;
use crate::reassign::survey::live_brokers;

impl Mover<'_> {
    pub(super) async fn set_throttles(&mut self, phase: &[Move]) -> Result<(), Stop> {
        let Some(rate) = self.pace.throttle else { return Ok(()) };
        let live = live_brokers(self.admin).await?;
        let copies = phase.iter().filter(|m| m.gaining().next().is_some()).map(|m| {
            let sources = m.from.iter().copied().filter(|id| live.contains_key(id)).collect();
            (
                m.topic_partition(),
                throttles::Move {
                    sources,
                    destinations: m.gaining().collect(),
                },
            )
        });
        let copies = copies.collect();
        let both = [throttles::on_brokers(&copies, rate), throttles::on_topics(&copies)];
        let admin = self.admin.with_timeout(CALL_LIMIT);
        let wanted = Plan::of(both.iter().flat_map(Plan::changes).cloned())
            .with_present(&admin)
            .await;
        let saved = self
            .memo
            .throttles
            .iter()
            .map(|s| ((s.resource.clone(), s.key.clone()), s.value.clone()));
        let saved: HashMap<_, _> = saved.collect();
        let mut changes = Vec::new();
        for (wanted, found) in wanted.changes().iter().zip(wanted.present()) {
            let mut change = AlterConfigs::new(wanted.resource.clone());
            for (op, found) in wanted
                .ops
                .iter()
                .zip(found.as_ref().map_err(|e| unset(&wanted.resource, e))?)
            {
                let (resource, key) = (wanted.resource.clone(), op.name.clone());
                let before = match (saved.get(&(resource.clone(), key.clone())), &found.setting) {
                    (Some(before), _) => before.clone(),
                    // Some releases hide a rate that is set. It could not be put back, so it stays in force.
                    (None, Setting::Secret) => continue,
                    (None, setting) => {
                        let value = setting
                            .value()
                            .filter(|_| matches!(setting, Setting::Own(_)))
                            .map(str::to_owned);
                        self.memo.throttles.push(Saved {
                            resource,
                            key,
                            value: value.clone(),
                        });
                        value
                    }
                };
                let value = op.value.as_deref().unwrap_or_default();
                change = match before.filter(|_| throttles::is_mark(&op.name)) {
                    Some(marks) => change.set(&op.name, with_marks(&marks, value)),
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
            if let (Thing::Config { resource, .. }, Some(e)) = (&outcome.edit.thing, &outcome.error) {
                return Err(unset(resource, e));
            }
        }
        Ok(())
    }

    /// Puts back the chosen throttles. Returns a sentence for each broker or topic on which that fails.
    pub(super) async fn restore_throttles(&mut self, is_chosen: impl Fn(&Saved) -> bool) -> BTreeSet<String> {
        let mut changes: IndexMap<ConfigResource, Vec<AlterConfigOp>> = IndexMap::new();
        for Saved { resource, key, value } in self.memo.throttles.iter().filter(|saved| is_chosen(saved)) {
            let op = value
                .as_ref()
                .map_or_else(|| AlterConfigOp::delete(key), |value| AlterConfigOp::set(key, value));
            changes.entry(resource.clone()).or_default().push(op);
        }
        if changes.is_empty() {
            self.save();
            return BTreeSet::new();
        }

        let changes = changes
            .into_iter()
            .map(|(resource, ops)| AlterConfigs { resource, ops });

        // Only a broker itself can change its rates. One that is down must not hold up the others, but one that is merely
        // busy or far away gets its time.
        let patient = self.admin.with_timeout(CALL_LIMIT);
        let brief = self.admin.with_timeout(ANSWER_LIMIT / 2).once();
        let live = live_brokers(&patient).await.unwrap_or_default();
        let (reachable, down): (Vec<_>, Vec<_>) = changes.partition(|change| {
            change.resource.resource_type == ResourceType::Topic
                || change.resource.name.parse().is_ok_and(|id| live.contains_key(&id))
        });

        let mut failures = BTreeSet::new();
        for (changes, admin) in [(reachable, patient), (down, brief)] {
            let mut restored = BTreeSet::new();
            for outcome in Plan::of(changes)
                .with_present(&admin)
                .await
                .apply_and_settle(&admin)
                .await
            {
                let owner = outcome.edit.thing.owner();
                let Thing::Config { resource, key } = outcome.edit.thing else {
                    continue;
                };
                let Some(e) = outcome
                    .error
                    .filter(|e| e.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
                else {
                    restored.insert((resource, key));
                    continue;
                };
                failures.insert(match e.is_retriable() {
                    true => format!("{owner} does not respond, and keeps its throttle"),
                    false => format!("{owner} keeps its throttle: {}", e.text()),
                });
            }
            self.memo
                .throttles
                .retain(|saved| !restored.contains(&(saved.resource.clone(), saved.key.clone())));
        }
        self.save();
        failures
    }
}

fn unset(resource: &ConfigResource, e: &kt_client::ApiError) -> Stop {
    let id = resource
        .name
        .parse()
        .ok()
        .filter(|_| resource.resource_type == ResourceType::Broker);
    match id.filter(|_| e.is_retriable()) {
        Some(id) => Stop::BrokersDown([id].into()),
        None => Stop::Failed(format!("the throttle of {} cannot be set: {}", resource.name, e.text())),
    }
}

/// The replicas that were marked as throttled before, and those of the phase.
fn with_marks(before: &str, ours: &str) -> String {
    let all = before
        .split(',')
        .chain(ours.split(','))
        .map(str::trim)
        .filter(|mark| !mark.is_empty());
    match BTreeSet::from_iter(all) {
        all if all.contains("*") => "*".to_owned(),
        all => Vec::from_iter(all).join(","),
    }
}
