//! The result of reading a change back after the cluster has accepted it.
//!
//! An [`Edit`] is the effect of a change on one resource (its `thing`), with the state `before` and `after`.
//!
//! A change "holds" if the cluster shows the requested state. If it provably does not hold, it becomes an error. If
//! neither can be proved, it is "not confirmed", which becomes a warning. [`super::propagation`] does the reading.

use std::collections::HashMap;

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

/// One entry for each change of a plan. It is `None` if the change was rejected, or has no state that can be read back.
pub(super) type Confirmations = Vec<Option<Confirmation>>;

/// The edits that would still be needed: each leads from what the cluster shows to what was requested.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{}", brief(&.0.iter().map(describe).collect::<Vec<_>>()))]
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

/// Downgrades a mismatch to a warning if a topic lacks only configs that the cluster does not offer at all. This lets
/// `kt apply` and `kt undo` continue.
pub(super) fn tolerate_dropped_configs(confirmations: &mut Confirmations) {
    for confirmation in confirmations.iter_mut().flatten() {
        let Confirmation::DoesNotHold(Mismatch(edits)) = confirmation else {
            continue;
        };

        // This is `Some` only if every edit is a dropped config.
        let dropped_keys: Option<Vec<String>> = edits.iter().map(dropped_config).collect();
        if let Some(keys) = dropped_keys {
            *confirmation = Confirmation::NotConfirmed(Doubt::ConfigsNotOffered(keys));
        }
    }
}

/// Returns the key of a topic config that the cluster has dropped. A config that it offers would show at least a
/// default.
fn dropped_config(edit: &Edit) -> Option<String> {
    match (&edit.thing, &edit.before) {
        (Resource::Config { key, .. }, State::Absent) if edit.thing.within_topic().is_some() => Some(key.clone()),
        _ => None,
    }
}

/// Turns the result of each change that does not hold into an error.
pub(super) fn fail_mismatches<T>(responses: &mut [Result<T, ApiError>], confirmations: &[Option<Confirmation>]) {
    for (response, confirmation) in responses.iter_mut().zip(confirmations) {
        if let Some(Confirmation::DoesNotHold(mismatch)) = confirmation {
            *response = Err(mismatch.to_error());
        }
    }
}

/// The confirmations of all plans of a command, for its output.
#[derive(Default)]
pub(super) struct ConfirmationLog {
    /// Whether the last change of each resource holds.
    holds: HashMap<Resource, bool>,
    /// The changes that were returned as successes although they are not confirmed, each under its first resource.
    needs_warning: IndexMap<Resource, Confirmation>,
}

impl ConfirmationLog {
    /// Records the confirmations of one plan. `responses` and `confirmations` have one entry for each of its changes.
    pub fn add<C: Change>(&mut self, plan: &Plan<C>, responses: &Each<C::Done>, confirmations: Confirmations) {
        for (index, confirmation) in confirmations.into_iter().enumerate() {
            let Some(confirmation) = confirmation else { continue };
            let holds = matches!(confirmation, Confirmation::Holds);
            let mut edits = plan.edits_of(index);

            if !holds
                && responses[index].is_ok()
                && let Some(first) = edits.first()
            {
                self.needs_warning.insert(first.thing.clone(), confirmation);
            }

            // Callers may ask about a whole ACL filter or group instead of its individual ACLs or offsets. Without an
            // old state, `edits` returns the one resource that stands for the whole, so that is recorded too.
            edits.extend(plan.changes[index].edits(None));
            self.holds.extend(edits.into_iter().map(|edit| (edit.thing, holds)));
        }
    }

    pub fn holds(&self, thing: &Resource) -> Option<bool> {
        self.holds.get(thing).copied()
    }

    /// Returns the warnings for the user. Unconfirmed changes with the same reason share one warning.
    pub fn into_warnings(self) -> Vec<String> {
        let mut warnings = Vec::new();
        let mut by_reason = IndexMap::<String, Vec<Resource>>::new();

        for (thing, confirmation) in self.needs_warning {
            match confirmation {
                Confirmation::Holds => {}
                Confirmation::DoesNotHold(mismatch) => warnings.push(mismatch.to_error().text().to_owned()),
                Confirmation::NotConfirmed(doubt) => by_reason.entry(doubt.to_string()).or_default().push(thing),
            }
        }

        for (reason, resources) in by_reason {
            warnings.push(format!(
                "the change to {} was accepted, but is not confirmed: {reason}",
                brief(&resources)
            ));
        }
        warnings
    }
}
