//! Whether what a plan saw still holds. No plan that has looked is sent without this check.

use std::collections::{BTreeSet, HashMap};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::{brief, obstacle};

use super::{Change, Edit, Outcome, Plan, Resource, State};
use crate::identity::Identity;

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

/// Says of each thing in `now` that is not as it was in `then` what has become of it. That includes one that somebody
/// else has brought to where it is going: the journal would claim that change, and an undo take it back.
pub fn differences(then: &[Edit], now: &[Edit]) -> Vec<String> {
    let seen: HashMap<&Resource, &State> = then.iter().map(|edit| (&edit.thing, &edit.before)).collect();
    let mut all = Vec::new();
    for Edit { thing, before, .. } in now {
        match seen.get(thing) {
            // Retention moves the start of a log all the time.
            _ if matches!(thing, Resource::Records { .. }) => {}
            Some(State::Unknown) => {}
            Some(seen) if *seen == before || seen.equals(before) => {}
            Some(_) if *before == State::Unknown => all.push(format!("{thing} cannot be read, or is gone")),
            Some(seen) => all.push(format!("{thing} was {seen}, but is {before} now")),
            None => all.push(format!("{thing} would change, too")),
        }
    }
    all
}

impl<C: Change> Plan<C> {
    /// Says which cluster and topics the caller has seen when it made up the changes.
    #[doc(hidden)]
    #[must_use]
    pub fn as_seen(mut self, identity: Option<&Identity>) -> Self {
        if let Some(identity) = identity {
            self.identity = Some(identity.narrowed(&topics_of(&self.edits())));
        }
        self
    }

    /// What has changed since the plan looked, in a sentence each.
    pub(super) async fn differences(&self, admin: &Admin) -> Vec<String> {
        let then = self.edits();
        let mut all = Vec::new();
        if let Some(seen) = &self.identity {
            match seen.read_again(admin).await {
                Ok(now) => all = seen.differences(&now, &topics_of(&then)),
                Err(e) => all.push(format!(
                    "the cluster does not report its current state: {}",
                    obstacle(&e)
                )),
            }
        }
        // What could not be read then may take long again, and shows no difference.
        let was_read = |n: &usize| self.present.get(*n).is_some_and(Result::is_ok);
        let mut again = Plan::of(
            (0..self.changes.len())
                .filter(was_read)
                .map(|n| self.changes[n].clone()),
        );
        if all.is_empty() && !again.changes.is_empty() {
            again.present = C::read(admin, &again.changes).await;
            all = differences(&then, &again.edits());
        }
        all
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
