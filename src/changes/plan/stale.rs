//! Refuses a plan if the cluster has changed since the plan read "the present", which is the state of the resources
//! that it is going to change. An [`Edit`] is the effect of a change on one resource (its `thing`), with the state
//! `before` and `after`.
//!
//! A name does not identify a cluster or a topic, because either can be created again. So a plan records the cluster
//! id, the topic ids and the old values, and reads them again just before it is sent. A command that has asked no
//! question has only just read them, and its client repeats those responses. Kafka has no compare-and-set, so
//! another client can still make a change between this check and the update.

use std::collections::{BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::{brief, obstacle};
use kt_common::identity::Identity;

use super::{Change, Edit, Gate, Outcome, Plan, Resource, State};

/// The error of a plan that is out of date. Each of `differences` is a sentence.
pub fn error(differences: &[String]) -> ApiError {
    let text = format!("not changed, because the plan is out of date: {}", brief(differences));
    ApiError::kafka(text)
}

/// The outcomes of edits whose plan is out of date.
pub fn refused(edits: Vec<Edit>, differences: &[String]) -> Vec<Outcome> {
    let error = Some(error(differences));
    let changes = edits.into_iter().filter(Edit::is_change);
    changes
        .map(|edit| Outcome {
            edit,
            error: error.clone(),
        })
        .collect()
}

/// The topics that edits are about.
pub fn topics_of<'a>(edits: impl IntoIterator<Item = &'a Edit>) -> BTreeSet<String> {
    let topic = |edit: &'a Edit| match &edit.thing {
        Resource::Topic { topic } => Some(topic.as_str()),
        thing => thing.within_topic(),
    };
    let names: BTreeSet<&str> = edits.into_iter().filter_map(topic).collect();
    names.into_iter().map(str::to_owned).collect()
}

/// Returns a sentence for each resource whose `before` state in `now` differs from that in `then`. `then` has the edits
/// as they were planned, and `now` has the edits of the same changes after the cluster was read again.
///
/// It is a difference even if somebody else has already made the planned change. Otherwise the journal would claim that
/// change, and an undo would revert it.
pub fn differences(then: &[Edit], now: &[Edit]) -> Vec<String> {
    let old_states: HashMap<&Resource, &State> = then.iter().map(|edit| (&edit.thing, &edit.before)).collect();
    let mut differences = Vec::new();

    for edit in now {
        let thing = &edit.thing;
        let new_state = &edit.before;

        // Retention advances the log start offset all the time, so that is not a difference.
        if matches!(thing, Resource::Records { .. }) {
            continue;
        }
        let Some(&old_state) = old_states.get(thing) else {
            differences.push(format!("{thing} would change, too"));
            continue;
        };

        // `equals` accepts two spellings of the same value, but never two secrets. `==` accepts those.
        let is_unchanged = old_state == new_state || old_state.equals(new_state);
        let was_unknown = *old_state == State::Unknown;
        if is_unchanged || was_unknown {
            continue;
        }

        if *new_state == State::Unknown {
            differences.push(format!("{thing} cannot be read, or is gone"));
        } else {
            differences.push(format!("{thing} was {old_state}, but is {new_state} now"));
        }
    }
    differences
}

impl<C: Change> Plan<C> {
    /// Sets the cluster id and the topic ids on which the caller has based the changes.
    #[must_use]
    pub fn as_seen(mut self, identity: Option<&Identity>) -> Self {
        if let Some(identity) = identity {
            self.identity = Some(identity.narrowed(&topics_of(&self.edits())));
        }
        self
    }

    /// Returns a sentence for each change in the cluster since the plan read the present.
    pub(super) async fn differences(&self, admin: &Admin) -> Vec<String> {
        let planned_edits = self.edits();

        // A question may have been open for long.
        let may_have_paused = Gate::asks(admin);
        if may_have_paused {
            admin.forget_readings();
        }

        if let Some(identity) = &self.identity {
            let identity_differences = match identity.read_again(admin).await {
                Ok(now) => identity.differences(&now, &topics_of(&planned_edits)),
                Err(e) => vec![format!(
                    "the cluster does not report its current state: {}",
                    obstacle(&e)
                )],
            };
            if !identity_differences.is_empty() {
                return identity_differences;
            }
        }

        if self.is_present_fresh && !may_have_paused {
            return Vec::new();
        }

        // A change whose present could not be read is skipped: there is nothing to compare with, and reading it
        // again may wait for another timeout.
        let readable = self
            .changes
            .iter()
            .zip(&self.present)
            .filter(|(_, present)| present.is_ok());
        let mut reread = Plan::of(readable.map(|(change, _)| change.clone()));
        if reread.changes.is_empty() {
            return Vec::new();
        }

        reread.present = C::read(admin, &reread.changes).await;
        differences(&planned_edits, &reread.edits())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edit(name: &str, before: Option<i64>) -> Edit {
        let before = before.map(|value| State::Is(value.into()));
        Edit::new(Resource::other("feature", name), before, State::Is(9.into()))
    }

    #[test]
    fn a_plan_is_out_of_date_if_it_would_replace_something_else() {
        let then = [edit("a", Some(1)), edit("b", None)];
        let found = |name, before| differences(&then, &[edit(name, before)]).concat();
        assert_eq!(found("a", Some(1)), "");
        assert_eq!(found("a", Some(9)), "feature a was 1, but is 9 now");
        assert_eq!(found("b", Some(2)), "");
        assert_eq!(found("a", Some(2)), "feature a was 1, but is 2 now");
        assert_eq!(found("a", None), "feature a cannot be read, or is gone");
        assert_eq!(found("c", Some(1)), "feature c would change, too");
    }
}
