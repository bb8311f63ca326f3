//! A [`Gate`] intercepts every plan of an Admin client, to journal it or to turn it into a dry run. Start at
//! `Gate::pass`.
//!
//! A [`Plan`] is a batch of changes to a cluster. Its [`Edit`]s list each resource (`thing`) with the state before and
//! after. The *journal* is the local record of edits that `kt undo` reads, and a [`Draft`] is the journal entry of the
//! running command. Each plan is one *step* of that entry.
//!
//! The gate is attached to the client with [`Gate::guard`], so commands need no code of their own for the journal or
//! for dry runs. The gate also *reviews* and *confirms* each plan. The review comes before the plan is sent: it refuses
//! harms, and asks before a loss. To confirm the plan, the gate reads the changes back afterwards.
//! A change that provably has not taken effect becomes an error (except for Kafka's scripts), and a change that cannot
//! be confirmed becomes a warning.

mod journaling;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::brief;
use parking_lot::Mutex;

use super::confirmation::{self, ConfirmationLog};
use super::losses::{self, Loss};
use super::propagation;
use super::review::{Passed, Review, Reviewer};
use super::{Change, Each, Edit, Outcome, Plan, Resource, stale};
use crate::journal::Draft;
use crate::operations::Error;

/// The timeout for the reads that a change can do without.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

type Notify = Box<dyn Fn(Notice) + Send + Sync>;

/// A message for the user from a gate with a journal.
#[derive(Debug)]
#[non_exhaustive]
pub enum Notice {
    /// A plan is about to destroy data that cannot be restored. Each string describes one loss.
    CannotUndo(Vec<String>),
    /// There is no place for a journal, or it has failed after a change was sent.
    JournalFailed(String),
}

impl std::fmt::Display for Notice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::CannotUndo(destroyed) => write!(f, "kt undo cannot restore {}", brief(destroyed)),
            Self::JournalFailed(reason) => write!(f, "note: {reason}"),
        }
    }
}

/// Journals, reviews and confirms the plans of a client, or turns them into dry runs.
pub struct Gate {
    mode: Mode,
    pub(super) review: Review,
    /// What reading the changes back has shown.
    confirmations: Mutex<ConfirmationLog>,
    /// Whether the user has answered a question that says that the change cannot be undone.
    is_loss_known: AtomicBool,
    has_destroyed: AtomicBool,
}

enum Mode {
    DryRun(Mutex<DryRunResults>),
    Journal(Box<Mutex<Draft>>, Notify),
    WithoutJournal,
    /// For Kafka's scripts, which report only the cluster's response. A change that has not taken effect is a warning.
    Script,
}

#[derive(Default)]
struct DryRunResults {
    outcomes: Vec<Outcome>,
    losses: Vec<Loss>,
    /// Whether a plan would be applied in part.
    is_partial: bool,
}

impl std::fmt::Debug for Gate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Gate").finish_non_exhaustive()
    }
}

impl Gate {
    /// Creates a gate that changes nothing. Plans return the responses that the cluster is expected to give.
    pub fn dry_run() -> Arc<Self> {
        Self::new(Mode::DryRun(Mutex::default()))
    }

    /// Creates a gate that journals plans before they are sent. `notify` receives warnings about irreversible changes
    /// and about a journal that cannot be written.
    pub fn journal(draft: Draft, notify: impl Fn(&str) + Send + Sync + 'static) -> Arc<Self> {
        Self::journal_with_notices(draft, move |notice| notify(&notice.to_string()))
    }

    /// Like [`Self::journal`], for a caller that treats the kinds of notices differently.
    pub fn journal_with_notices(draft: Draft, notify: impl Fn(Notice) + Send + Sync + 'static) -> Arc<Self> {
        Self::new(Mode::Journal(Box::new(Mutex::new(draft)), Box::new(notify)))
    }

    /// Creates a gate that reviews and confirms plans, but does not journal them.
    pub fn without_journal() -> Arc<Self> {
        Self::new(Mode::WithoutJournal)
    }

    /// Creates a gate that reads nothing beforehand, like Kafka's scripts. Changes are still read back afterwards, for
    /// [`Self::take_warnings`].
    pub fn for_script() -> Arc<Self> {
        Self::new(Mode::Script)
    }

    fn new(mode: Mode) -> Arc<Self> {
        Arc::new(Self {
            mode,
            review: Review::default(),
            confirmations: Mutex::default(),
            is_loss_known: AtomicBool::new(false),
            has_destroyed: AtomicBool::new(false),
        })
    }

    pub fn set_reviewer(&self, reviewer: Reviewer) {
        *self.review.reviewer.lock() = reviewer;
    }

    /// Omits the next [`Notice::CannotUndo`], because a question has just said the same.
    pub(super) fn set_loss_known(&self, is_known: bool) {
        self.is_loss_known.store(is_known, Ordering::Relaxed);
    }

    pub(super) fn is_of_script(&self) -> bool {
        matches!(self.mode, Mode::Script)
    }

    /// A client for the reads that must not hold up a change for long.
    pub(crate) fn impatient(admin: &Admin) -> Admin {
        admin.with_timeout(admin.timeout().min(READ_TIMEOUT))
    }

    /// Whether the journal's entry has an edit that no undo can revert.
    pub fn has_destroyed(&self) -> bool {
        self.has_destroyed.load(Ordering::Relaxed)
    }

    /// Returns the same client, but its plans pass this gate.
    pub fn guard(self: &Arc<Self>, admin: &Admin) -> Admin {
        admin.on_current_cluster().with_attachment(Some(self.clone()))
    }

    /// Returns the same client without its gate, for changes that the caller reverts itself. It only reads if the
    /// user declines to change a protected cluster.
    pub fn bypass(admin: &Admin) -> Admin {
        let unguarded = admin.with_attachment(None);

        if Self::is_declined(admin) {
            return unguarded.read_only();
        }
        unguarded
    }

    fn is_declined(admin: &Admin) -> bool {
        admin.attachment::<Self>().is_some_and(|gate| !gate.may_change())
    }

    pub fn is_dry_run(&self) -> bool {
        matches!(self.mode, Mode::DryRun(_))
    }

    /// What the plans of a dry run would have done.
    pub fn take_dry_run_outcomes(&self) -> Vec<Outcome> {
        match &self.mode {
            Mode::DryRun(results) => std::mem::take(&mut results.lock().outcomes),
            Mode::Journal(..) | Mode::WithoutJournal | Mode::Script => Vec::new(),
        }
    }

    /// The records that the plans of a dry run would have deleted.
    pub fn take_losses(&self) -> Vec<Loss> {
        match &self.mode {
            Mode::DryRun(results) => std::mem::take(&mut results.lock().losses),
            Mode::Journal(..) | Mode::WithoutJournal | Mode::Script => Vec::new(),
        }
    }

    /// Whether the real run would make some changes of a plan, although the cluster refuses others.
    pub fn predicts_partial_change(&self) -> bool {
        matches!(&self.mode, Mode::DryRun(results) if results.lock().is_partial)
    }

    /// Whether the last change of a resource was confirmed. `None` if no such change was read back.
    pub fn is_confirmed(&self, resource: &Resource) -> Option<bool> {
        self.confirmations.lock().holds(resource)
    }

    /// Describes the changes that were reported as successful, but not confirmed. Call it when a command has ended.
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut *self.confirmations.lock()).into_warnings()
    }

    /// The number of the journal's entry, once anything was changed.
    pub fn entry_id(&self) -> Option<u64> {
        let Mode::Journal(draft, _) = &self.mode else {
            return None;
        };

        draft.lock().id()
    }

    /// Ends the journal's entry, and returns its number if anything was changed.
    pub fn close(&self) -> Option<u64> {
        match &self.mode {
            Mode::DryRun(_) | Mode::WithoutJournal | Mode::Script => None,
            Mode::Journal(draft, _) => draft.lock().close(),
        }
    }

    /// Journals a change that is not a plan, such as a request to a schema registry. In a dry run, `make` is not called
    /// and the result is `None`.
    ///
    /// # Errors
    /// Returns the error of `make`. The journal then records the change as not made.
    pub fn around<T, E>(&self, edits: Vec<Edit>, make: impl FnOnce() -> Result<T, E>) -> Result<Option<T>, E> {
        self.around_unsure(edits, make, |_| false)
    }

    /// Like [`Gate::around`], but if `may_be_made` is true for the error, the journal leaves the outcome open.
    ///
    /// # Errors
    /// Returns the error of `make`.
    pub fn around_unsure<T, E>(
        &self,
        edits: Vec<Edit>,
        make: impl FnOnce() -> Result<T, E>,
        may_be_made: impl Fn(&E) -> bool,
    ) -> Result<Option<T>, E> {
        let edits: Vec<Edit> = edits.into_iter().filter(Edit::is_change).collect();
        if let Mode::DryRun(results) = &self.mode {
            results
                .lock()
                .outcomes
                .extend(edits.into_iter().map(|edit| Outcome { edit, error: None }));
            return Ok(None);
        }

        self.begin_step_anyway(&edits);
        let made = make();
        let is_outcome_unknown = made.as_ref().is_err_and(may_be_made);
        if !is_outcome_unknown {
            self.end_journal_step(&vec![made.is_err(); edits.len()]);
        }
        made.map(Some)
    }

    /// Like [`Gate::around`], for a single edit that is made asynchronously.
    ///
    /// # Errors
    /// Returns the error of `make`.
    pub async fn around_async<T, E>(
        &self,
        edit: Edit,
        make: impl Future<Output = Result<T, E>>,
    ) -> Result<Option<T>, E> {
        if let Mode::DryRun(results) = &self.mode {
            results.lock().outcomes.push(Outcome { edit, error: None });
            return Ok(None);
        }

        self.begin_step_anyway(&[edit]);
        let made = make.await;
        self.end_journal_step(&[made.is_err()]);
        made.map(Some)
    }

    /// Executes a plan as the gate's mode requires, and returns the response to each change.
    pub(super) async fn pass<C: Change>(&self, admin: &Admin, plan: &Plan<C>) -> Each<C::Done> {
        match self.try_to_pass(admin, plan).await {
            Ok(responses) => responses,
            Err(error) => plan.fail(&error),
        }
    }

    /// An error means that nothing was sent.
    async fn try_to_pass<C: Change>(&self, admin: &Admin, plan: &Plan<C>) -> Result<Each<C::Done>, Error> {
        let reader = Self::impatient(admin);
        let plan = self.with_present(admin, plan).await?;

        if let Mode::DryRun(results) = &self.mode {
            self.check_plan(admin, plan.edits()).await?;
            return Ok(dry_run_plan(admin, &reader, &plan, results).await);
        }

        if let Some(refused) = plan.check_first(&reader).await {
            return Ok(refused);
        }
        if !self.is_of_script() && self.check_plan(admin, plan.edits()).await? == Passed::Agreed {
            let differences = plan.differences(admin).await;
            if !differences.is_empty() {
                return Err(stale::error(&differences).into());
            }
        }
        if !self.may_change() {
            return Err(Error::Declined);
        }

        let responses = match &self.mode {
            Mode::Journal(draft, _) => self.send_with_journal(admin, &reader, &plan, draft).await?,
            _ => plan.send(admin).await,
        };
        Ok(self.confirm(admin, &plan, responses).await)
    }

    /// Reads the changes back, and keeps the confirmations for the command's output.
    async fn confirm<C: Change>(&self, admin: &Admin, plan: &Plan<C>, mut done: Each<C::Done>) -> Each<C::Done> {
        let mut confirmations = propagation::confirm(admin, plan, &done).await;
        // In a declarative plan, such as those of `kt apply` and `kt undo`, only the resulting state matters.
        if plan.is_declarative {
            confirmation::tolerate_dropped_configs(&mut confirmations);
        }
        if !matches!(self.mode, Mode::Script) {
            confirmation::fail_mismatches(&mut done, &confirmations);
        }

        self.confirmations.lock().add(plan, &done, confirmations);
        done
    }
}

/// Predicts the responses to a plan, and adds its outcomes and losses to `results`.
/// `reader` is `admin` with a shorter timeout.
async fn dry_run_plan<C: Change>(
    admin: &Admin,
    reader: &Admin,
    plan: &Plan<C>,
    results: &Mutex<DryRunResults>,
) -> Each<C::Done> {
    let responses = plan.predict(admin).await;

    let mut outcomes = plan.outcomes(&responses);
    outcomes.retain(|outcome| outcome.error.is_some() || outcome.edit.is_change());

    let accepted_edits: Vec<Edit> = outcomes
        .iter()
        .filter(|outcome| outcome.error.is_none())
        .map(|outcome| outcome.edit.clone())
        .collect();
    let losses = losses::of(reader, &accepted_edits).await;

    let mut results = results.lock();
    results.is_partial |= !accepted_edits.is_empty() && accepted_edits.len() < outcomes.len();
    results.outcomes.extend(outcomes);
    results.losses.extend(losses);
    responses
}

impl<C: Change> Plan<C> {
    /// The responses of a plan that was not sent.
    fn fail(&self, error: &Error) -> Each<C::Done> {
        let error = match error {
            Error::Request(cause) => cause.clone(),
            other => ApiError::kafka(other.to_string()),
        };

        self.changes.iter().map(|_| Err(error.clone())).collect()
    }

    /// Sends the changes without the gate or the staleness check, and waits until the brokers show them. The caller
    /// must have read the present just before.
    pub(crate) async fn apply_without_gate(&self, admin: &Admin) -> Vec<Outcome> {
        if self.changes.is_empty() {
            return Vec::new();
        }
        if Gate::is_declined(admin) {
            return self.outcomes(&self.fail(&Error::Declined));
        }
        self.outcomes(&self.send_and_confirm(admin).await)
    }
}
