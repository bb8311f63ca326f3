//! What a [`Gate`] does for the journal: it reads the state before a plan, and records the plan with its outcome.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::obstacle;
use kt_common::harm::{Harm, HarmId, Refused};
use kt_common::identity::Identity;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use parking_lot::Mutex;

use super::{Gate, Mode, Notice};
use crate::journal::{Draft, Unwritten};
use crate::plan::all_or_none::is_outage;
use crate::plan::{Change, Each, Edit, Outcome, Plan, Resource, State, wording};

impl Gate {
    /// Tells the journal which cluster the entry is for. Plans do that by themselves.
    #[boxed]
    pub async fn identify(&self, admin: &Admin) {
        self.record_identity(admin, None, &[]).await;
    }

    /// Records the cluster's identity in the journal. `known` saves a request if the plan has read it already.
    async fn record_identity(&self, admin: &Admin, known: Option<Identity>, edits: &[Edit]) {
        let Mode::Journal(draft, _) = &self.mode else { return };

        let identity = match known {
            Some(identity) => Ok(identity),
            None => Identity::read(admin, BTreeSet::new()).await,
        };
        let Ok(mut identity) = identity else {
            // The change is made anyway, so the journal gets at least the cluster id if that can be read.
            if let Ok(cluster) = admin.cluster().await {
                draft.lock().set_cluster_id(cluster.cluster_id.as_deref());
            }
            return;
        };

        // Landmarks are other topics whose ids identify the cluster. Finding them lists all topics, so they are
        // skipped if the identity already has a topic that will still exist after the change.
        let deletes_topic = edits
            .iter()
            .any(|edit| matches!((&edit.thing, &edit.after), (Resource::Topic { .. }, State::Absent)));
        let needs_landmarks = deletes_topic || (identity.topics.is_empty() && !draft.lock().is_identified());
        if needs_landmarks {
            identity = identity.with_landmarks(admin).await;
        }
        draft.lock().set_identity(identity);
    }

    /// Reads "the present", the current state of the plan's resources. A dry run prints it, and the journal stores it.
    pub(super) async fn with_present<'a, C: Change>(
        &self,
        admin: &Admin,
        plan: &'a Plan<C>,
    ) -> Result<Cow<'a, Plan<C>>, Refused> {
        if matches!(self.mode, Mode::WithoutJournal | Mode::Script) {
            return Ok(Cow::Borrowed(plan));
        }

        let consent = self.review.reviewer.lock().consent.clone();
        let is_for_undo = consent.checks(HarmId::NO_UNDO) && plan.edits().iter().any(can_be_undone);

        let mut plan = Cow::Borrowed(plan);
        if plan.present.is_empty() {
            let client = if is_for_undo || self.is_dry_run() {
                admin.clone()
            } else {
                Self::impatient(admin)
            };
            plan = Cow::Owned(plan.into_owned().with_present(&client).await);
        }

        // A user who may change a resource but not describe it has no way to wait for. A dry run reports the error itself.
        let unread = plan.present.iter().enumerate().find_map(|(index, present)| {
            let error = present.as_ref().err().filter(|e| is_fault_of_cluster(e))?;
            Some((plan.edits_of(index).into_iter().find(can_be_undone)?, error))
        });
        if let Some((edit, error)) = unread
            && !self.is_dry_run()
        {
            consent.permit(Harm::new(
                HarmId::NO_UNDO,
                format!(
                    "kt undo could not restore {}, which cannot be read: {}",
                    edit.thing,
                    obstacle(error)
                ),
                "try again when the cluster responds",
            ))?;
        }
        Ok(plan)
    }

    /// Journals the edits, sends the plan, and then journals which edits the cluster has rejected.
    /// `reader` is `admin` with a shorter timeout.
    pub(super) async fn send_with_journal<C: Change>(
        &self,
        admin: &Admin,
        reader: &Admin,
        plan: &Plan<C>,
        draft: &Mutex<Draft>,
    ) -> Result<Each<C::Done>, Refused> {
        let edits: Vec<Edit> = plan.edits().into_iter().filter(Edit::is_change).collect();
        self.record_identity(reader, plan.identity.clone(), &edits).await;
        self.begin_journal_step(&edits)?;

        let answered_before = admin.changes().answered();
        let unanswered_before = admin.changes().unanswered();
        let mut responses = plan.send(admin).await;

        let has_lost_response = admin.changes().unanswered() > unanswered_before;
        let has_sent_anything = has_lost_response || admin.changes().answered() > answered_before;
        if has_lost_response {
            plan.credit_lost_requests(&mut responses);
        }

        journal_created_topics(reader, plan, &responses, draft).await;

        let mut outcomes = plan.outcomes(&responses);
        outcomes.retain(|outcome| outcome.edit.is_change());

        let is_refused: Vec<bool> = outcomes
            .iter()
            .map(|outcome| match &outcome.error {
                // After any other timeout, the change may have been made.
                Some(e) if e.found_no_node() && !has_sent_anything => true,
                // An error that may only be the rejection of a retry is no proof of failure.
                Some(_) if has_lost_response && may_be_rejected_retry(outcome) => false,
                _ => outcome.is_refused(),
            })
            .collect();
        self.end_journal_step(&is_refused);

        Ok(responses)
    }

    /// Refuses if there is a journal, but it cannot be written. It is for callers of [`Gate::around`], whose errors
    /// cannot say that.
    pub fn check_journal(&self) -> Result<(), Refused> {
        match &self.mode {
            Mode::Journal(draft, _) => {
                let probed = draft.lock().probe();
                self.permit_unwritten(probed)
            }
            Mode::DryRun(_) | Mode::WithoutJournal | Mode::Script => Ok(()),
        }
    }

    /// Goes on without the journal if there is no place for one, or if the user accepts that.
    fn permit_unwritten(&self, written: Result<(), Unwritten>) -> Result<(), Refused> {
        let Mode::Journal(draft, notify) = &self.mode else {
            return Ok(());
        };
        let Err(unwritten) = written else {
            return Ok(());
        };

        match unwritten.harm() {
            None => notify(Notice::JournalFailed(unwritten.to_string())),
            Some(harm) => {
                let consent = self.review.reviewer.lock().consent.clone();
                consent.permit(harm)?;
            }
        }
        draft.lock().stop();
        Ok(())
    }

    pub(super) fn begin_step_anyway(&self, edits: &[Edit]) {
        if let Err(refused) = self.begin_journal_step(edits)
            && let Mode::Journal(draft, notify) = &self.mode
        {
            notify(Notice::JournalFailed(refused.effect().to_owned()));
            draft.lock().stop();
        }
    }

    /// Writes the edits to the journal before they are sent, and says what they destroy.
    fn begin_journal_step(&self, edits: &[Edit]) -> Result<(), Refused> {
        let Mode::Journal(draft, notify) = &self.mode else {
            return Ok(());
        };

        let written = draft.lock().begin_step(edits);
        self.permit_unwritten(written)?;

        let destroyed = wording::destroyed(edits);
        if !destroyed.is_empty() {
            self.has_destroyed.store(true, Ordering::Relaxed);

            // `kt undo` has already shown its plan, so it needs no warning.
            let is_known = self.is_loss_known.swap(false, Ordering::Relaxed) || draft.lock().is_undo();
            if !is_known {
                notify(Notice::CannotUndo(destroyed));
            }
        }
        Ok(())
    }

    /// Writes to the journal which edits the cluster has rejected. `is_refused` has one entry for each edit of the
    /// step.
    pub(super) fn end_journal_step(&self, is_refused: &[bool]) {
        if let Mode::Journal(draft, notify) = &self.mode
            && let Err(e) = draft.lock().end_step(is_refused)
        {
            notify(Notice::JournalFailed(e.to_string()));
        }
    }
}

/// Whether a read may succeed later. One that is not authorized, not offered or about a missing resource will not.
fn is_fault_of_cluster(error: &ApiError) -> bool {
    let is_server_error = error.code == ErrorCode::UNKNOWN_SERVER_ERROR && error.is_refusal();

    is_outage(error) || (is_server_error && !error.is_not_offered())
}

/// Whether an undo could revert an edit, given the state before it.
fn can_be_undone(edit: &Edit) -> bool {
    match &edit.thing {
        Resource::Records { .. } | Resource::Partitions { .. } => false,
        // These stand in for the offsets and the ACLs that only the present names.
        Resource::Other { what, .. } => matches!(what.as_str(), "offsets of group" | "acl"),
        _ => true,
    }
}

/// Records the ids of the topics that a plan has created, so that an undo deletes only these very topics.
async fn journal_created_topics<C: Change>(
    admin: &Admin,
    plan: &Plan<C>,
    responses: &Each<C::Done>,
    draft: &Mutex<Draft>,
) {
    let mut created_topics = Vec::new();
    for (change, response) in plan.changes.iter().zip(responses) {
        if let Ok(done) = response {
            created_topics.extend(change.created_topic(done));
        }
    }

    // If the cluster's metadata has no topic ids, an undo could not find these ids again, and would conclude that the
    // topics are gone.
    if created_topics.is_empty() || admin.lacks_topic_ids().await {
        return;
    }

    for (name, id) in created_topics {
        draft.lock().add_created_topic(name, id);
    }
}

/// Whether the outcome's error is what a retry would get after a successful first attempt.
fn may_be_rejected_retry(outcome: &Outcome) -> bool {
    const CODES: [ErrorCode; 7] = [
        ErrorCode::TOPIC_ALREADY_EXISTS,
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        ErrorCode::INVALID_PARTITIONS,
        ErrorCode::GROUP_ID_NOT_FOUND,
        ErrorCode::RESOURCE_NOT_FOUND,
        ErrorCode::NO_REASSIGNMENT_IN_PROGRESS,
        ErrorCode::ELECTION_NOT_NEEDED,
    ];

    !outcome.edit.is_bound_to_fail() && outcome.error.as_ref().is_some_and(|e| CODES.contains(&e.code))
}

impl<C: Change> Plan<C> {
    /// Completes the responses to a retry. For example, a second deletion does not list the ACLs that the first has deleted.
    fn credit_lost_requests(&self, responses: &mut Each<C::Done>) {
        for (index, response) in responses.iter_mut().enumerate() {
            if let Some(present) = self.present_of(index) {
                self.changes[index].credit_lost_request(present, response);
            }
        }
    }
}
