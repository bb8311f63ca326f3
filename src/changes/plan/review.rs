//! The one place that refuses the harms of a change, says what it destroys, and asks the user before it is sent.
//!
//! The [`Gate`] reviews each plan. A command with several plans calls [`Gate::review`] with all of their edits first, so
//! that it stops before its first change, and asks only once.

use std::collections::HashSet;

use kt_client::admin::Admin;
use kt_common::harm::{Ask, Consent};
use kt_common::identity::Identity;
use kt_formats::boxed;
use parking_lot::Mutex;

use super::losses::{self, Cause, Loss};
use super::{Edit, Gate, Plans, Resource, State, harms, stale, wording};
use crate::operations::Error;

/// Who reviews the changes. By default nobody is there, and no harm is accepted.
#[derive(Clone, Default)]
pub struct Reviewer {
    pub consent: Consent,
    pub ask: Option<Ask>,
    /// Shows a loss if there is nobody to ask.
    pub tell: Option<fn(&str)>,
    /// The question that must be answered with yes before the cluster of a protected context is changed.
    pub protection: Option<String>,
}

impl Reviewer {
    /// A reviewer that refuses harms, but neither asks about losses nor shows them.
    pub fn unattended(consent: Consent) -> Self {
        Self {
            consent,
            ..Self::default()
        }
    }
}

impl Reviewer {
    /// Reviews losses that were asked for, and that no [`Edit`] describes, such as the files that pruning deletes.
    pub fn confirm_losses(&self, losses: &[String]) -> Result<(), Error> {
        let Some(ask) = &self.ask else {
            if let Some(tell) = self.tell {
                losses.iter().for_each(|loss| tell(&format!("warning: {loss}")));
            }
            return Ok(());
        };

        if losses.is_empty() || ask(&format!("{}\nThis cannot be undone. Continue?", losses.join("\n"))) {
            return Ok(());
        }
        Err(Error::Declined)
    }
}

impl std::fmt::Debug for Reviewer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Reviewer").finish_non_exhaustive()
    }
}

/// What the user knows about the changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    /// The command names what it changes, so it asks only if records are lost.
    Named,
    /// It always lists the changes and asks, as when a pattern may match more than the user expects.
    Listed,
    /// An undo has shown its plan. It always asks, and names no retention.
    Undo,
    /// Files declare the result, and the command has shown its plan. It asks only if topics or records are lost.
    Declared,
}

impl Occasion {
    fn has_shown_losses(self) -> bool {
        matches!(self, Self::Undo | Self::Declared)
    }
}

/// Whether a person has agreed, and so may have taken a long time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Passed {
    Unasked,
    Agreed,
}

#[derive(Default)]
pub(super) struct Review {
    pub reviewer: Mutex<Reviewer>,
    /// The resources whose next change needs no review, because it was reviewed as part of a larger plan.
    pub reviewed: Mutex<HashSet<Resource>>,
}

impl Gate {
    /// Reviews changes before any of them is made. It does nothing for a script, or for a client without a gate.
    #[boxed]
    pub async fn review(admin: &Admin, edits: &[Edit], occasion: Occasion) -> Result<(), Error> {
        Self::review_edits(admin, edits, occasion).await.map(drop)
    }

    /// Like [`Self::review`], and an answer counts only for the state that these plans would have replaced at the time of
    /// the question. So a filter removes no ACL that was added meanwhile.
    #[boxed]
    pub async fn review_plans(
        admin: &Admin,
        edits: &[Edit],
        mut plans: Plans,
        occasion: Occasion,
    ) -> Result<(), Error> {
        if Self::asks(admin) {
            plans.read(&Self::impatient(admin)).await;
        }

        if Self::review_edits(admin, edits, occasion).await? == Passed::Agreed {
            let differences = plans.differences(admin).await;
            if !differences.is_empty() {
                return Err(Error::ChangedSinceQuestion(differences));
            }
        }
        Ok(())
    }

    async fn review_edits(admin: &Admin, edits: &[Edit], occasion: Occasion) -> Result<Passed, Error> {
        let Some(gate) = Self::reviewing(admin) else {
            return Ok(Passed::Unasked);
        };

        // The new value of a list is known only once its plan has read the old one.
        let is_known = |edit: &&Edit| !matches!((&edit.thing, &edit.after), (Resource::Config { .. }, State::Unknown));
        let edits: Vec<Edit> = edits.iter().filter(is_known).cloned().collect();

        let passed = gate.check(admin, &edits, occasion).await?;
        Self::accept(admin, edits);
        Ok(passed)
    }

    /// The gate of this client, if [`Gate::review`] does anything for it.
    pub(crate) fn reviewing(admin: &Admin) -> Option<&Self> {
        admin.attachment::<Self>().filter(|gate| !gate.is_of_script())
    }

    /// The consent of the user of this client. Without a gate, no harm is accepted.
    pub fn consent(admin: &Admin) -> Consent {
        match admin.attachment::<Self>() {
            Some(gate) => gate.review.reviewer.lock().consent.clone(),
            None => Consent::default(),
        }
    }

    /// Whether a review would ask somebody, so that it is worth reading more for the question.
    pub fn asks(admin: &Admin) -> bool {
        admin
            .attachment::<Self>()
            .is_some_and(|gate| gate.review.reviewer.lock().ask.is_some())
    }

    /// Exempts edits from the review, because the caller has shown their losses.
    pub fn accept(admin: &Admin, edits: Vec<Edit>) {
        if let Some(gate) = admin.attachment::<Self>() {
            *gate.review.reviewed.lock() = edits.into_iter().map(|edit| edit.thing).collect();
        }
    }

    /// Reviews those edits of a plan that were not reviewed before.
    pub(super) async fn check_plan(&self, admin: &Admin, mut edits: Vec<Edit>) -> Result<Passed, Error> {
        edits.retain(|edit| !self.review.reviewed.lock().remove(&edit.thing));

        self.check(admin, &edits, Occasion::Named).await
    }

    async fn check(&self, admin: &Admin, edits: &[Edit], occasion: Occasion) -> Result<Passed, Error> {
        let reviewer = self.review.reviewer.lock().clone();
        let edits: Vec<Edit> = edits.iter().filter(|edit| edit.is_change()).cloned().collect();
        if edits.is_empty() {
            return Ok(Passed::Unasked);
        }

        // Counting the records of a deletion costs requests, which only a question is worth.
        let mut lossy_edits = edits.clone();
        lossy_edits.retain(|edit| reviewer.ask.is_some() || losses::may_destroy_indirectly(edit));
        let mut losses = losses::of(&Self::impatient(admin), &lossy_edits).await;

        for harm in harms::of(&edits, &losses, occasion) {
            reviewer.consent.permit(harm)?;
        }
        // These were harms, and have been accepted.
        losses.retain(|loss| loss.cause != Cause::MovedKeys && !loss.cause.may_be_moved_keys());

        let Some(ask) = &reviewer.ask else {
            if let Some(tell) = reviewer.tell
                && !occasion.has_shown_losses()
            {
                losses.iter().for_each(|loss| tell(&format!("warning: {loss}")));
            }
            return Ok(Passed::Unasked);
        };

        let loses_records = losses.iter().any(|loss| loss.records != Some(0));
        let needs_answer = match occasion {
            Occasion::Named => loses_records,
            // No file names a pruned topic, so even an empty one is worth a question.
            Occasion::Declared => !losses.is_empty(),
            Occasion::Listed | Occasion::Undo => true,
        };
        if !needs_answer && reviewer.protection.is_none() {
            return Ok(Passed::Unasked);
        }

        // The ids are read before the question, so that its answer counts only for these very topics.
        let topics = stale::topics_of(&edits);
        let seen = Identity::read(admin, topics.clone()).await?;

        let is_final = loses_records || edits.iter().any(|edit| edit.destroys().is_some());
        if !ask(&question(&edits, &losses, occasion, is_final, reviewer.protection)) {
            return Err(Error::Declined);
        }
        self.review.reviewer.lock().protection = None;
        self.set_loss_known(is_final);

        admin.forget_readings();
        let mut differences = seen.differences(&seen.read_again(admin).await?, &topics);
        if differences.is_empty() {
            differences = losses::grown_since(admin, &lossy_edits, &losses).await;
        }
        if !differences.is_empty() {
            return Err(Error::ChangedSinceQuestion(differences));
        }
        Ok(Passed::Agreed)
    }

    /// Asks about a protected cluster, for a change that has no edits to review.
    pub(super) fn may_change(&self) -> bool {
        let reviewer = self.review.reviewer.lock().clone();
        let Some(question) = reviewer.protection else {
            return true;
        };

        let agrees = reviewer.ask.is_some_and(|ask| ask(&question));
        if agrees {
            self.review.reviewer.lock().protection = None;
        }
        agrees
    }
}

fn question(edits: &[Edit], losses: &[Loss], occasion: Occasion, is_final: bool, protection: Option<String>) -> String {
    let mut lines = Vec::new();

    if occasion == Occasion::Listed || (occasion == Occasion::Named && protection.is_some()) {
        // The loss of a deleted topic says more than the edit of its records.
        let listed = edits
            .iter()
            .filter(|edit| !matches!(edit.thing, Resource::Records { partition: None, .. }));
        lines.extend(listed.map(wording::line));
    }
    if !occasion.has_shown_losses() {
        lines.extend(losses.iter().map(Loss::to_string));
    }

    let caution = if is_final { "This cannot be undone. " } else { "" };
    let usual = if occasion == Occasion::Undo {
        "Undo it?"
    } else {
        "Continue?"
    };
    lines.push(format!("{caution}{}", protection.as_deref().unwrap_or(usual)));

    lines.join("\n")
}
