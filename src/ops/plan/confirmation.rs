//! How a change ends after the cluster has accepted it: it holds, it does not hold, or it is not confirmed.

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;
use kt_client::ApiError;
use kt_client::wording::{brief, obstacle};

use super::{Change, Each, Edit, Plan, Resource, State};

/// What reading a change back has shown.
#[derive(Clone, Debug)]
pub(super) enum Confirmation {
    Holds,
    DoesNotHold(Mismatch),
    NotConfirmed(Doubt),
}

/// One for each change of a plan. `None` if it was refused, or has no state that could be read.
pub(super) type Confirmations = Vec<Option<Confirmation>>;

/// The edits that would still be needed: each leads from what the cluster shows to what was requested.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{}", brief(&Vec::from_iter(.0.iter().map(describe))))]
pub(super) struct Mismatch(pub Vec<Edit>);

/// Why a change is not confirmed.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum Doubt {
    #[error("broker {0} does not show it yet")]
    BrokerBehind(i32),
    #[error("broker {0} did not respond")]
    BrokerSilent(i32),
    #[error("the cluster did not respond in time")]
    Timeout,
    #[error("this user is not authorized to read it back")]
    NotAuthorized,
    #[error("it cannot be read back: {}", obstacle(.0))]
    Unreadable(ApiError),
    #[error("{0}; the brokers may be behind the controller")]
    NotShown(Mismatch),
    #[error("not all new partitions have a leader yet")]
    NoLeaders,
    #[error("this cluster does not offer {}", brief(.0))]
    ConfigsNotOffered(Vec<String>),
}

impl From<ApiError> for Doubt {
    fn from(error: ApiError) -> Self {
        if error.is_authorization() {
            Self::NotAuthorized
        } else {
            Self::Unreadable(error)
        }
    }
}

fn describe(edit: &Edit) -> String {
    let Edit {
        thing,
        before: shown,
        after: requested,
    } = edit;

    match (thing, requested) {
        (Resource::Topic { .. }, State::Absent) => format!("{thing} exists (a client may have created it again)"),
        (Resource::Offset { .. }, _) => {
            format!("{thing} is {shown}, not {requested} (a consumer may still be committing)")
        }
        _ if *shown == State::Absent => format!("{thing} is absent"),
        _ => format!("{thing} is {shown}, not {requested}"),
    }
}

impl Mismatch {
    fn to_error(&self) -> ApiError {
        ApiError::kafka(format!("the cluster accepted the change, but it does not hold: {self}"))
    }
}

/// Lets `kt apply` and `kt undo` go on with a warning if a topic lacks only configs that the cluster does not have at all.
pub(super) fn tolerate_dropped_configs(confirmations: &mut Confirmations) {
    for confirmation in confirmations.iter_mut().flatten() {
        if let Confirmation::DoesNotHold(Mismatch(edits)) = confirmation
            && let Some(keys) = edits.iter().map(dropped_config).collect()
        {
            *confirmation = Confirmation::NotConfirmed(Doubt::ConfigsNotOffered(keys));
        }
    }
}

/// A config that the cluster has would show at least its default.
fn dropped_config(edit: &Edit) -> Option<String> {
    match (&edit.thing, &edit.before) {
        (Resource::Config { key, .. }, State::Absent) if edit.thing.within_topic().is_some() => Some(key.clone()),
        _ => None,
    }
}

/// Turns the result of each change that does not hold into an error.
pub(super) fn fail_mismatches<T>(answers: &mut [Result<T, ApiError>], confirmations: &[Option<Confirmation>]) {
    for (answer, confirmation) in answers.iter_mut().zip(confirmations) {
        if let Some(Confirmation::DoesNotHold(mismatch)) = confirmation {
            *answer = Err(mismatch.to_error());
        }
    }
}

/// The confirmations of all plans of a command, for its output.
#[derive(Default)]
pub(super) struct ConfirmationLog {
    holds: HashMap<Resource, bool>,
    /// Of the changes that the caller has got as successes.
    unreported: IndexMap<Resource, Confirmation>,
    /// A consumer may overwrite their offsets at any time.
    pub contested_groups: HashSet<String>,
}

impl ConfirmationLog {
    pub fn add<C: Change>(&mut self, plan: &Plan<C>, answers: &Each<C::Done>, confirmations: Confirmations) {
        for (index, confirmation) in confirmations.into_iter().enumerate() {
            let Some(confirmation) = confirmation else { continue };
            let holds = matches!(confirmation, Confirmation::Holds);
            let mut edits = plan.edits_of(index);

            if !holds
                && answers[index].is_ok()
                && let Some(first) = edits.first()
            {
                self.unreported.insert(first.thing.clone(), confirmation);
            }

            // A caller that has not read the cluster knows a filter or a group only as a whole.
            edits.extend(plan.changes[index].edits(None));
            self.holds.extend(edits.into_iter().map(|edit| (edit.thing, holds)));
        }
    }

    pub fn holds(&self, thing: &Resource) -> Option<bool> {
        let is_contested = matches!(thing, Resource::Offset { group, .. } if self.contested_groups.contains(group));

        self.holds.get(thing).map(|holds| *holds && !is_contested)
    }

    /// Changes with the same reason share a warning.
    pub fn into_warnings(self) -> Vec<String> {
        let mut warnings = Vec::new();
        let mut by_reason = IndexMap::<String, Vec<Resource>>::new();

        for (thing, confirmation) in self.unreported {
            match confirmation {
                Confirmation::Holds => {}
                Confirmation::DoesNotHold(mismatch) => warnings.push(mismatch.to_error().text().to_owned()),
                Confirmation::NotConfirmed(doubt) => by_reason.entry(doubt.to_string()).or_default().push(thing),
            }
        }

        for (reason, things) in by_reason {
            warnings.push(format!(
                "the change to {} was accepted, but is not confirmed: {reason}",
                brief(&things)
            ));
        }
        warnings
    }
}
