//! What every plan of a client passes: the journal, or a dry run.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::wording::brief;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use parking_lot::Mutex;

use super::confirmation::{self, ConfirmationLog};
use super::losses::{self, Loss};
use super::propagation;
use super::review::Review;
use super::{Change, Each, Edit, Outcome, Plan, Resource, State};
use crate::identity::Identity;
use crate::journal::Draft;

/// How long the journal waits for the state before. The change is made without it, too.
const READ_LIMIT: Duration = Duration::from_secs(5);

type Tell = Box<dyn Fn(Notice) + Send + Sync>;

/// What a gate with a journal has to tell the user.
#[doc(hidden)]
#[derive(Debug)]
#[non_exhaustive]
pub enum Notice {
    /// A plan is about to destroy these things.
    CannotUndo(Vec<String>),
    /// The journal cannot be written for this reason. The change is made anyway.
    JournalFailed(String),
}

impl std::fmt::Display for Notice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::CannotUndo(destroyed) => write!(f, "kt undo cannot restore {}", brief(destroyed)),
            Self::JournalFailed(reason) => write!(f, "warning: {reason}"),
        }
    }
}

pub struct Gate {
    mode: Mode,
    review: Review,
    confirmations: Mutex<ConfirmationLog>,
}

enum Mode {
    DryRun(Mutex<Rehearsed>),
    Journal(Box<Mutex<Draft>>, Tell),
    WithoutJournal,
    /// A change that does not hold is only a warning, because Kafka's scripts report what the cluster has responded.
    Script,
}

#[derive(Default)]
struct Rehearsed {
    outcomes: Vec<Outcome>,
    losses: Vec<Loss>,
}

impl std::fmt::Debug for Gate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Gate").finish_non_exhaustive()
    }
}

impl Gate {
    /// Plans get the answers that they would get, and change nothing.
    pub fn dry_run() -> Arc<Self> {
        Self::new(Mode::DryRun(Mutex::default()))
    }

    /// Plans are noted before they are sent. `tell` gets what they destroy, and problems of the journal.
    pub fn journal(draft: Draft, tell: impl Fn(&str) + Send + Sync + 'static) -> Arc<Self> {
        Self::journal_with_notices(draft, move |notice| tell(&notice.to_string()))
    }

    /// Like [`Self::journal`], for a caller that treats the kinds of notices differently.
    #[doc(hidden)]
    pub fn journal_with_notices(draft: Draft, tell: impl Fn(Notice) + Send + Sync + 'static) -> Arc<Self> {
        Self::new(Mode::Journal(Box::new(Mutex::new(draft)), Box::new(tell)))
    }

    /// Plans are only reviewed.
    #[doc(hidden)]
    pub fn without_journal() -> Arc<Self> {
        Self::new(Mode::WithoutJournal)
    }

    /// Plans are sent as Kafka's scripts send them, and then read back for [`Self::take_warnings`].
    #[doc(hidden)]
    pub fn for_script() -> Arc<Self> {
        Self::new(Mode::Script)
    }

    fn new(mode: Mode) -> Arc<Self> {
        Arc::new(Self {
            mode,
            review: Review::default(),
            confirmations: Mutex::default(),
        })
    }

    /// From now on, a plan that destroys records as a side effect is sent only if `reviewer` returns true.
    #[doc(hidden)]
    pub fn set_reviewer(&self, reviewer: impl Fn(&[Loss]) -> bool + Send + Sync + 'static) {
        *self.review.reviewer.lock() = Some(Arc::new(reviewer));
    }

    /// Exempts edits from the review, because the caller has shown their losses.
    #[doc(hidden)]
    pub fn accept(admin: &Admin, edits: Vec<Edit>) {
        if let Some(gate) = admin.attachment::<Self>() {
            *gate.review.accepted.lock() = edits.into_iter().map(|edit| edit.thing).collect();
        }
    }

    /// Keeps a group's new offsets from counting as confirmed, because a consumer is still committing.
    #[doc(hidden)]
    pub fn contest_offsets(admin: &Admin, group: &str) {
        if let Some(gate) = admin.attachment::<Self>() {
            gate.confirmations.lock().contested_groups.insert(group.to_owned());
        }
    }

    /// Returns the same client, but its plans pass this gate.
    pub fn guard(self: &Arc<Self>, admin: &Admin) -> Admin {
        admin.with_attachment(Some(self.clone()))
    }

    /// Returns the same client without its gate, for changes that the caller takes back itself.
    pub fn bypass(admin: &Admin) -> Admin {
        admin.with_attachment(None)
    }

    pub fn is_dry_run(&self) -> bool {
        matches!(self.mode, Mode::DryRun(_))
    }

    /// What the plans of a dry run would have done.
    pub fn take_dry_run_outcomes(&self) -> Vec<Outcome> {
        match &self.mode {
            Mode::DryRun(seen) => std::mem::take(&mut seen.lock().outcomes),
            Mode::Journal(..) | Mode::WithoutJournal | Mode::Script => Vec::new(),
        }
    }

    /// The records that the plans of a dry run would have deleted.
    #[doc(hidden)]
    pub fn take_losses(&self) -> Vec<Loss> {
        match &self.mode {
            Mode::DryRun(seen) => std::mem::take(&mut seen.lock().losses),
            Mode::Journal(..) | Mode::WithoutJournal | Mode::Script => Vec::new(),
        }
    }

    /// Whether the cluster was seen to have the last change of a thing. `None` if no such change was read back.
    #[doc(hidden)]
    pub fn is_confirmed(&self, thing: &Resource) -> Option<bool> {
        self.confirmations.lock().holds(thing)
    }

    /// Describes the changes that were returned as successes, but not seen to hold. Call it once a command has ended.
    #[doc(hidden)]
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut *self.confirmations.lock()).into_warnings()
    }

    /// The number of the journal's entry, once anything was changed.
    #[doc(hidden)]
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

    /// Tells the journal which cluster the entry is for. Plans do that by themselves.
    #[boxed]
    pub async fn identify(&self, admin: &Admin) {
        self.note_identity(admin, None, &[]).await;
    }

    async fn note_identity(&self, admin: &Admin, seen: Option<Identity>, edits: &[Edit]) {
        let Mode::Journal(draft, _) = &self.mode else { return };
        let seen = match seen {
            Some(seen) => Ok(seen),
            None => Identity::read(admin, BTreeSet::new()).await,
        };
        let Ok(mut seen) = seen else {
            if let Ok(cluster) = admin.cluster().await {
                draft.lock().set_cluster_id(cluster.cluster_id.as_deref());
            }
            return;
        };

        // Finding landmarks reads all topics. A topic that outlasts the change identifies the cluster as well.
        let deletes_topic = edits
            .iter()
            .any(|edit| matches!((&edit.thing, &edit.after), (Resource::Topic { .. }, State::Absent)));
        if deletes_topic || (seen.topics.is_empty() && !draft.lock().is_identified()) {
            seen = seen.with_landmarks(admin).await;
        }
        draft.lock().set_identity(seen);
    }

    /// Lets a change pass that is no plan, such as one of a schema registry. `None` in a dry run.
    ///
    /// # Errors
    /// Those of `make`. The change then counts as not made.
    pub fn around<T, E>(&self, edits: Vec<Edit>, make: impl FnOnce() -> Result<T, E>) -> Result<Option<T>, E> {
        self.around_unsure(edits, make, |_| false)
    }

    /// Like [`Gate::around`], for a change that may have been made in spite of some errors.
    ///
    /// # Errors
    /// Those of `make`.
    pub fn around_unsure<T, E>(
        &self,
        edits: Vec<Edit>,
        make: impl FnOnce() -> Result<T, E>,
        may_be_made: impl Fn(&E) -> bool,
    ) -> Result<Option<T>, E> {
        let edits: Vec<Edit> = edits.into_iter().filter(Edit::is_change).collect();
        if let Mode::DryRun(seen) = &self.mode {
            seen.lock()
                .outcomes
                .extend(edits.into_iter().map(|edit| Outcome { edit, error: None }));
            return Ok(None);
        }
        self.announce(&edits);
        let made = make();
        if !made.as_ref().is_err_and(may_be_made) {
            self.conclude(&vec![made.is_err(); edits.len()]);
        }
        made.map(Some)
    }

    /// Like [`Gate::around`], for one edit that takes a while.
    ///
    /// # Errors
    /// Those of `make`.
    pub async fn around_async<T, E>(
        &self,
        edit: Edit,
        make: impl Future<Output = Result<T, E>>,
    ) -> Result<Option<T>, E> {
        if let Mode::DryRun(seen) = &self.mode {
            seen.lock().outcomes.push(Outcome { edit, error: None });
            return Ok(None);
        }
        self.announce(&[edit]);
        let made = make.await;
        self.conclude(&[made.is_err()]);
        made.map(Some)
    }

    pub(super) async fn pass<C: Change>(&self, admin: &Admin, plan: &Plan<C>) -> Each<C::Done> {
        let reader = admin.with_timeout(admin.timeout().min(READ_LIMIT));
        let needs_present = !matches!(self.mode, Mode::WithoutJournal | Mode::Script);
        let plan = match needs_present && plan.present.is_empty() {
            true => Cow::Owned(
                plan.clone()
                    .with_present(if self.is_dry_run() { admin } else { &reader })
                    .await,
            ),
            false => Cow::Borrowed(plan),
        };
        if let Mode::DryRun(seen) = &self.mode {
            let mut done = C::dry_run(admin, &plan.changes, &plan.present).await;
            super::permissions::refuse_forbidden(&reader, &plan, &mut done).await;

            let mut outcomes = plan.outcomes(&done);
            outcomes.retain(|o| o.error.is_some() || o.edit.is_change());
            let possible = Vec::from_iter(outcomes.iter().filter(|o| o.error.is_none()).map(|o| o.edit.clone()));
            let losses = losses::of(&reader, &possible).await;
            let mut seen = seen.lock();
            seen.outcomes.extend(outcomes);
            seen.losses.extend(losses);
            return done;
        }

        if let Err(e) = self.review.check(&reader, &plan).await {
            return plan.changes.iter().map(|_| Err(e.clone())).collect();
        }
        if matches!(self.mode, Mode::WithoutJournal | Mode::Script) {
            let done = plan.send(admin).await;
            return self.confirm(admin, &plan, done).await;
        }

        let edits: Vec<Edit> = plan.edits().into_iter().filter(Edit::is_change).collect();
        self.note_identity(&reader, plan.identity.clone(), &edits).await;
        self.announce(&edits);

        let unanswered_before = admin.changes().unanswered();
        let mut done = plan.send(admin).await;

        // A request whose response is lost is sent again, and the cluster may refuse it because the first one has worked.
        let has_lost_response = admin.changes().unanswered() > unanswered_before;
        if has_lost_response {
            plan.recognize_repeats(admin, &mut done).await;
        }

        let mut created = Vec::new();
        for (change, done) in plan.changes.iter().zip(&done) {
            created.extend(done.as_ref().ok().and_then(|done| change.created_topic(done)));
        }

        // An id that an undo cannot read again would look like that of a topic which is gone.
        if let Mode::Journal(draft, _) = &self.mode
            && !created.is_empty()
            && !reader.lacks_topic_ids().await
        {
            for (name, id) in created {
                draft.lock().add_created_topic(name, id);
            }
        }

        let mut outcomes = plan.outcomes(&done);
        outcomes.retain(|outcome| outcome.edit.is_change());
        let is_refused: Vec<bool> = outcomes
            .iter()
            .map(|outcome| outcome.is_refused() && !(has_lost_response && may_be_repeat(outcome)))
            .collect();
        self.conclude(&is_refused);

        self.confirm(admin, &plan, done).await
    }

    async fn confirm<C: Change>(&self, admin: &Admin, plan: &Plan<C>, mut done: Each<C::Done>) -> Each<C::Done> {
        let mut confirmations = propagation::confirm(admin, plan, &done).await;
        if plan.is_declared {
            confirmation::tolerate_dropped_configs(&mut confirmations);
        }
        if !matches!(self.mode, Mode::Script) {
            confirmation::fail_mismatches(&mut done, &confirmations);
        }

        self.confirmations.lock().add(plan, &done, confirmations);
        done
    }

    fn announce(&self, edits: &[Edit]) {
        let Mode::Journal(draft, tell) = &self.mode else { return };
        let destroyed: Vec<String> = edits.iter().filter_map(Edit::destroys).collect();
        // An undo has shown its own plan.
        if !destroyed.is_empty() && !draft.lock().is_undo() {
            tell(Notice::CannotUndo(destroyed));
        }
        if let Err(e) = draft.lock().begin_step(edits) {
            tell(Notice::JournalFailed(e.to_string()));
        }
    }

    fn conclude(&self, is_refused: &[bool]) {
        if let Mode::Journal(draft, tell) = &self.mode
            && let Err(e) = draft.lock().end_step(is_refused)
        {
            tell(Notice::JournalFailed(e.to_string()));
        }
    }
}

/// Whether the error is one that the same change gets a second time.
fn may_be_repeat(outcome: &Outcome) -> bool {
    const CODES: [ErrorCode; 7] = [
        ErrorCode::TOPIC_ALREADY_EXISTS,
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        ErrorCode::INVALID_PARTITIONS,
        ErrorCode::GROUP_ID_NOT_FOUND,
        ErrorCode::RESOURCE_NOT_FOUND,
        ErrorCode::NO_REASSIGNMENT_IN_PROGRESS,
        ErrorCode::ELECTION_NOT_NEEDED,
    ];

    !was_bound_to_fail(&outcome.edit) && outcome.error.as_ref().is_some_and(|e| CODES.contains(&e.code))
}

fn was_bound_to_fail(edit: &Edit) -> bool {
    let creates_existing_topic = matches!(
        edit,
        Edit {
            thing: Resource::Topic { .. },
            before: State::Is(_),
            after: State::Is(_)
        }
    );
    creates_existing_topic || !edit.is_change()
}

impl<C: Change> Plan<C> {
    /// Turns errors into successes where the change was missing before, and is there now.
    async fn recognize_repeats(&self, admin: &Admin, answers: &mut Each<C::Done>) {
        for (index, answer) in answers.iter_mut().enumerate() {
            let was_missing = |edit: &Edit| edit.before != State::Unknown && !was_bound_to_fail(edit);

            if let Err(e) = answer
                && self.edits_of(index).iter().all(was_missing)
                && let Some(done) = self.changes[index].made_already(admin, e).await
            {
                *answer = Ok(done);
            }
            if let Some(Ok(present)) = self.present.get(index) {
                self.changes[index].credit_lost_request(present, answer);
            }
        }
    }

    /// Makes the changes past any gate, and waits until they show. The present must just have been read.
    pub(crate) async fn apply_and_settle(&self, admin: &Admin) -> Vec<Outcome> {
        if self.changes.is_empty() {
            return Vec::new();
        }
        self.outcomes(&self.send_and_settle(admin).await)
    }
}
