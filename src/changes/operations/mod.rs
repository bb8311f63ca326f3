//! What all changes that users ask for have in common. Each is in the module of its subject, such as [`crate::topics`],
//! with all of its rules. Kafka's scripts, `kt` and the web console only build a request and show the result.
//!
//! ```text
//! request.plan(admin, front) -> a plan -> plan.execute(admin) -> an outcome for each group, topic or partition
//! ```
//!
//! Planning changes nothing. Where a script acts differently from `kt`, a field of the request says so, most often
//! `checks_first`.
//!
//! Warnings reach the [`Front`] as they arise, because they must come before a question or a failure that they
//! explain, and because a script prints them between its requests. [`preview`] collects them for a front that shows a
//! whole plan at once.

mod error;
mod warning;

use kt_client::admin::Admin;
use kt_common::command::Command;
use kt_common::harm::Consent;

pub use self::error::Error;
pub use self::warning::Warning;
use crate::groups::ActiveGroup;
use crate::plan::Plans;

/// What an operation needs from whoever has asked for it.
pub trait Front: Send {
    fn warn(&mut self, warning: Warning);

    /// The harms that the user accepts.
    fn consent(&self) -> Consent;

    fn progress(&mut self, _progress: Progress<'_>) {}
}

/// What an operation is doing.
#[derive(Clone, Copy, Debug)]
pub enum Progress<'a> {
    /// These groups still have members.
    WaitingForMembers(&'a [ActiveGroup]),
    /// Consumers that commit without being members get time to show themselves, or to stop.
    WaitingForCommits,
    /// The cluster does not list this broker.
    WaitingForBroker(i32),
    /// The time of a reset, in milliseconds since 1970.
    ResolvedTime {
        time_ms: i64,
        is_age: bool,
    },
    Groups {
        done: usize,
        total: usize,
    },
    /// The topics that a pattern or several names have selected.
    DeletingTopics(&'a [String]),
}

/// A front that keeps the warnings for later.
#[derive(Debug)]
pub struct Unattended {
    consent: Consent,
    pub warnings: Vec<Warning>,
}

impl Unattended {
    pub fn with(consent: Consent) -> Self {
        Self {
            consent,
            warnings: Vec::new(),
        }
    }
}

impl Front for Unattended {
    fn warn(&mut self, warning: Warning) {
        self.warnings.push(warning);
    }

    fn consent(&self) -> Consent {
        self.consent.clone()
    }
}

/// A request, for a front that treats all requests alike.
pub trait Operation {
    /// Plans the request. It fails if any part of it is refused.
    fn changes(&self, admin: &Admin, front: &mut dyn Front) -> impl Future<Output = Result<Plans, Error>>;

    /// The `kt` commands that make the same request.
    fn commands(&self) -> Vec<Command>;
}

/// The changes of an operation, and what the user should know before they are applied.
#[derive(Debug)]
pub struct Preview {
    pub plans: Plans,
    pub warnings: Vec<Warning>,
}

pub async fn preview(admin: &Admin, operation: &impl Operation, consent: Consent) -> Result<Preview, Error> {
    let mut front = Unattended::with(consent);
    let plans = operation.changes(admin, &mut front).await?;

    Ok(Preview {
        plans,
        warnings: front.warnings,
    })
}
