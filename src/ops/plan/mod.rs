//! Changes to a cluster as plans: what is there, what will be, and how to go back.
//!
//! ```no_run
//! # use kt_client::admin::{Admin, ConfigResource, ResourceType};
//! # use kt_ops::plan::{Plan, configs::AlterConfigs, undo::Undo};
//! # async fn demo(admin: &Admin) -> Result<(), kt_client::ApiError> {
//! let topic = ConfigResource::new(ResourceType::Topic, "orders");
//! let change = AlterConfigs::new(topic).set("retention.ms", "86400000");
//! let plan = Plan::of([change]).with_present(admin).await; // only reads
//! plan.apply_all(admin).await?;
//! Undo::plan(admin, plan.edits()).await.plans.apply(admin).await;
//! # Ok(()) }
//! ```
//!
//! Looking at the present is a step of its own. It takes permissions that the change may not need, and Kafka's scripts
//! do without it. A client that has a [`Gate`] looks anyway, for the journal or for a dry run. A plan that has looked is
//! sent only if the cluster, its topics and the values that it replaces are still the same.

pub mod acls;
pub mod actions;
mod config_validation;
pub mod configs;
mod confirmation;
mod creation;
mod edit;
pub mod features;
mod gate;
pub mod groups;
pub mod leaders;
#[doc(hidden)]
pub mod losses;
pub(crate) mod managed_configs;
mod mixed;
mod permissions;
mod propagation;
pub mod quotas;
pub mod records;
pub mod replicas;
mod review;
pub mod scram;
pub mod send;
pub mod stages;
#[doc(hidden)]
pub mod stale;
pub mod throttles;
pub mod topics;
pub mod undo;
pub(crate) mod ways;
pub mod wording;

use std::fmt::Debug;

use kt_client::ApiError;
use kt_client::admin::{Admin, Items};
use kt_formats::wire::ErrorCode;
use uuid::Uuid;

use crate::identity::Identity;

/// The name that releases had for [`Resource`].
#[doc(hidden)]
pub use edit::Resource as Thing;
pub use edit::{ConnectorPart, Edit, Outcome, Resource, State};
pub use gate::Gate;
#[doc(hidden)]
pub use gate::Notice;
pub use mixed::Plans;

/// One result for each change, in their order.
pub type Each<T> = Vec<Result<T, ApiError>>;

/// From this many changes on, one request for all things of their kind is faster than a request for each.
const MANY: usize = 8;
/// KRaft's controller refuses a request that takes more than 10,000 records.
const MAX_RECORDS: usize = 5_000;
/// A broker handles the requests of a connection one at a time, so the last of more could time out while it waits.
const MAX_IN_FLIGHT: usize = 2_000;

/// What will be, for one thing in a cluster. Changes of one kind are read and sent together.
pub trait Change: Clone + Debug + Send + Sync {
    /// What is there, as far as the change touches it.
    type Present: Clone + Debug + Send + Sync;
    /// What the cluster answers.
    type Done: Send + Sync;

    fn read(admin: &Admin, changes: &[Self]) -> impl Future<Output = Each<Self::Present>> + Send;

    fn send(admin: &Admin, changes: &[Self]) -> impl Future<Output = Each<Self::Done>> + Send;

    /// What [`Change::send`] would answer, as far as that can be known. Changes nothing.
    fn dry_run(
        admin: &Admin,
        changes: &[Self],
        present: &[Result<Self::Present, ApiError>],
    ) -> impl Future<Output = Each<Self::Done>> + Send {
        Self::rehearse(admin, changes, present)
    }

    /// The name that releases had for [`Change::dry_run`]. Implement one of the two.
    #[doc(hidden)]
    fn rehearse(
        admin: &Admin,
        changes: &[Self],
        present: &[Result<Self::Present, ApiError>],
    ) -> impl Future<Output = Each<Self::Done>> + Send {
        Self::dry_run(admin, changes, present)
    }

    /// Each thing that it touches, before and after. `present` is `None` if it could not be read.
    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit>;

    /// The things that the cluster has refused within its answer.
    fn refusals(&self, _done: &Self::Done) -> Vec<(Resource, ApiError)> {
        Vec::new()
    }

    /// What stands for the answer if an error only says that the change is made already. A request is sent again if its
    /// answer is lost, as it is when the controller changes, and the cluster then refuses it.
    #[doc(hidden)]
    fn made_already(&self, _admin: &Admin, _error: &ApiError) -> impl Future<Output = Option<Self::Done>> + Send {
        async { None }
    }

    /// Adds to the answer of a repeated request what the first one has done, judging by what was there before both.
    #[doc(hidden)]
    fn credit_lost_request(&self, _present: &Self::Present, _answer: &mut Result<Self::Done, ApiError>) {}

    /// The name and id of the topic that it has created.
    #[doc(hidden)]
    fn created_topic(&self, _done: &Self::Done) -> Option<(&str, Uuid)> {
        None
    }
}

/// Changes of one kind.
#[derive(Clone, Debug)]
pub struct Plan<C: Change> {
    changes: Vec<C>,
    /// Empty until the present has been read.
    present: Each<C::Present>,
    /// The cluster and the topics that the present is of.
    identity: Option<Identity>,
    /// Whether only the resulting state counts, and not who has brought it about.
    is_declared: bool,
}

impl<C: Change> Plan<C> {
    pub fn of(changes: impl IntoIterator<Item = C>) -> Self {
        Self {
            changes: changes.into_iter().collect(),
            present: Vec::new(),
            identity: None,
            is_declared: false,
        }
    }

    /// Reads what is there. Changes nothing.
    pub async fn with_present(mut self, admin: &Admin) -> Self {
        self.look(admin).await;
        self
    }

    async fn look(&mut self, admin: &Admin) {
        if self.changes.is_empty() {
            return;
        }
        self.present = C::read(admin, &self.changes).await;
        // A cluster that has not answered would take as long again.
        let has_answered = |present: &Result<_, ApiError>| !present.as_ref().is_err_and(is_silence);
        if self.identity.is_none() && self.present.iter().any(has_answered) {
            self.identity = Identity::read(admin, stale::topics_of(&self.edits())).await.ok();
        }
    }

    pub fn changes(&self) -> &[C] {
        &self.changes
    }

    /// What is there for each change, or why that cannot be read. Empty before [`Plan::with_present`].
    pub fn present(&self) -> &[Result<C::Present, ApiError>] {
        &self.present
    }

    /// Each thing that it touches, before and after. That includes those that stay as they are.
    pub fn edits(&self) -> Vec<Edit> {
        (0..self.changes.len()).flat_map(|n| self.edits_of(n)).collect()
    }

    fn edits_of(&self, n: usize) -> Vec<Edit> {
        self.changes[n].edits(self.present.get(n).and_then(|present| present.as_ref().ok()))
    }

    /// What becomes of each of [`Plan::edits`], by the cluster's answers.
    fn outcomes(&self, done: &[Result<C::Done, ApiError>]) -> Vec<Outcome> {
        let mut all = Vec::new();
        for (n, (change, done)) in self.changes.iter().zip(done).enumerate() {
            let refusals = done.iter().flat_map(|done| change.refusals(done));
            let mut refusals: std::collections::HashMap<_, _> = refusals.collect();
            all.extend(self.edits_of(n).into_iter().map(|edit| Outcome {
                error: done.as_ref().err().cloned().or_else(|| refusals.remove(&edit.thing)),
                edit,
            }));
        }
        all
    }

    async fn answers(&self, admin: &Admin) -> Each<C::Done> {
        if self.changes.is_empty() {
            return Vec::new();
        }
        let differences = self.differences(admin).await;
        if !differences.is_empty() {
            let error = stale::error(&differences);
            return self.changes.iter().map(|_| Err(error.clone())).collect();
        }
        match admin.attachment::<Gate>() {
            Some(gate) => gate.pass(admin, self).await,
            None => self.send_and_settle(admin).await,
        }
    }

    async fn send_and_settle(&self, admin: &Admin) -> Each<C::Done> {
        let mut answers = self.send(admin).await;

        let confirmations = propagation::confirm(admin, self, &answers).await;
        confirmation::fail_mismatches(&mut answers, &confirmations);
        answers
    }

    async fn send(&self, admin: &Admin) -> Each<C::Done> {
        let mut answers = C::send(admin, &self.changes).await;
        if self.is_declared {
            for (change, answer) in self.changes.iter().zip(&mut answers) {
                if let Err(e) = answer
                    && let Some(done) = change.made_already(admin, e).await
                {
                    *answer = Ok(done);
                }
            }
        }
        answers
    }

    /// Makes the changes, through the client's [`Gate`] if it has one. One that fails does not stop the others.
    ///
    /// It then reads topics, configs, ACLs, quotas, credentials and offsets back, for about four seconds at most. A change
    /// that provably does not hold is an error. The gate collects those that are not confirmed.
    pub async fn apply(&self, admin: &Admin) -> Items<C, C::Done> {
        let done = self.answers(admin).await;
        self.changes.iter().cloned().zip(done).collect()
    }

    /// Like [`Plan::apply`].
    ///
    /// # Errors
    /// That of the first change that failed.
    pub async fn apply_all(&self, admin: &Admin) -> Result<Vec<C::Done>, ApiError> {
        self.answers(admin).await.into_iter().collect()
    }
}

/// Makes one change, like [`Plan::apply`].
///
/// # Errors
/// The cluster refuses it, or does not answer.
pub async fn apply<C: Change>(admin: &Admin, change: C) -> Result<C::Done, ApiError> {
    let done = Plan::of([change]).answers(admin).await.pop();
    done.unwrap_or_else(|| Err(ApiError::kafka("The response had no result")))
}

/// Whether an error is no answer at all.
fn is_silence(error: &ApiError) -> bool {
    error.code == ErrorCode::REQUEST_TIMED_OUT || error.is_disconnect()
}

fn results<K, V>(items: Items<K, V>) -> Each<V> {
    items.into_iter().map(|(_, result)| result).collect()
}

/// The failure of a whole request is that of each of its `count` changes.
fn results_of_request<K, V>(answer: Result<Items<K, V>, ApiError>, count: usize) -> Each<V> {
    match answer {
        Ok(items) => results(items),
        Err(e) => (0..count).map(|_| Err(e.clone())).collect(),
    }
}

/// A result for each change, from an answer about all of them.
fn from_all<C, A, T>(changes: &[C], all: &Result<A, ApiError>, pick: impl Fn(&C, &A) -> T) -> Each<T> {
    let one = |change| all.as_ref().map(|all| pick(change, all)).map_err(Clone::clone);
    changes.iter().map(one).collect()
}

/// A rehearsal that needs only the present.
fn by_present<C, P, D>(
    changes: &[C],
    present: &[Result<P, ApiError>],
    expect: impl Fn(&C, &P) -> Result<D, ApiError>,
) -> Each<D> {
    let both = changes.iter().zip(present);
    both.map(|(change, present)| expect(change, present.as_ref().map_err(Clone::clone)?))
        .collect()
}

/// For changes that take a request each, and whose order may matter.
async fn one_by_one<'a, C, F: Future>(changes: &'a [C], call: impl Fn(&'a C) -> F) -> Vec<F::Output> {
    let mut all = Vec::with_capacity(changes.len());
    for change in changes {
        all.push(call(change).await);
    }
    all
}

/// For changes that take a request each and do not depend on each other. The requests are pipelined, so the number of
/// round trips does not grow with them.
async fn side_by_side<'a, C, F>(changes: &'a [C], call: impl Fn(&'a C) -> F) -> Vec<F::Output>
where
    F: Future<Output: Send + 'a> + Send + 'a,
{
    let mut all = Vec::with_capacity(changes.len());
    for some in changes.chunks(MAX_IN_FLIGHT) {
        let calls: Vec<F> = some.iter().map(&call).collect();
        all.extend(kt_formats::join_all(calls).await);
    }
    all
}

/// Splits changes into requests that the controller accepts, by the number of records that each takes.
fn in_requests<C>(mut changes: &[C], records: impl Fn(&C) -> usize) -> Vec<&[C]> {
    let mut requests = Vec::new();
    while !changes.is_empty() {
        let mut sum = 0;
        let fitting = changes.iter().take_while(|change| {
            sum += records(change);
            sum <= MAX_RECORDS
        });
        let (request, rest) = changes.split_at(fitting.count().max(1));
        requests.push(request);
        changes = rest;
    }
    requests
}
