//! Turns the request of an operation into a proposal, and shows its warnings and errors as far as a visitor's roles allow.

use kt_changes::operations::{self, Error, Operation, Preview, Warning};
use kt_common::command::Command;
use kt_common::harm::{Consent, HarmId};
use kt_common::words::capitalized;

use super::{Proposal, Work};
use crate::page::Failure;
use crate::team::rights::Right;
use crate::visit::Visit;

/// Stands in for a reason that may name topics outside the visitor's roles.
const HIDDEN_TOPICS: &str = "ACLs may hide topics from the console's Kafka principal";

impl Proposal {
    /// Plans a request. The caller adds the title and the links.
    pub(super) async fn of(visit: &Visit, request: &impl Operation) -> Result<Self, Failure> {
        let admin = visit.cluster.admin().await?;
        let Preview { plans, warnings } = operations::preview(&admin, request, visit.consent())
            .await
            .map_err(|e| failure(visit, e))?;

        let mut command = Command::default();
        for next in request.commands() {
            command = command.then("&&", &visit.here(next));
        }

        Ok(Self {
            command,
            warnings: warnings
                .into_iter()
                .filter_map(|warning| within_roles(visit, warning))
                .collect(),
            work: Work {
                plans: Some(plans),
                ..Work::default()
            },
            ..Self::default()
        })
    }
}

fn within_roles(visit: &Visit, warning: Warning) -> Option<Warning> {
    match warning {
        // A form names one topic, and has no patterns.
        Warning::Lookalikes { .. } => None,
        Warning::RunningConsumers(mut groups) => {
            groups.retain(|group| visit.rights.allow(Right::Look, group));
            (!groups.is_empty()).then_some(Warning::RunningConsumers(groups))
        }
        Warning::HiddenOffsets(_) if !visit.rights.allow_everywhere(Right::Look) => {
            Some(Warning::HiddenOffsets(HIDDEN_TOPICS.to_owned()))
        }
        other => Some(other),
    }
}

/// Whether a warning of a plan still matters once the change is made.
pub(super) fn outlasts_change(warning: &Warning) -> bool {
    matches!(
        warning,
        Warning::ConsumersNotChecked(_)
            | Warning::LeftOut { .. }
            | Warning::OnlyVisibleTopics
            | Warning::HiddenOffsets(_)
            | Warning::RunningConsumers(_)
    )
}

pub(super) fn failure(visit: &Visit, error: Error) -> Failure {
    match error {
        Error::Request(cause)
        | Error::Lookup(cause)
        | Error::Invalid(cause)
        | Error::Listing { cause, .. }
        | Error::Topic { cause, .. }
        | Error::Group { cause, .. } => cause.into(),
        Error::Harm(refused) => refused.into(),
        Error::MissingTopics(_) => Failure::missing(capitalized(&error.to_string())),
        Error::HiddenOffsets { groups, .. } if !visit.rights.allow_everywhere(Right::Look) => {
            let reason = HIDDEN_TOPICS.to_owned();
            Failure::invalid(capitalized(&Error::HiddenOffsets { groups, reason }.to_string()))
        }
        other => Failure::invalid(capitalized(&other.to_string())),
    }
}

impl Visit {
    /// The harms whose boxes the visitor has ticked.
    pub(super) fn consent(&self) -> Consent {
        Consent::to(self.params.all("accept").filter_map(HarmId::named)).at(&self.cluster.given.origin)
    }
}
