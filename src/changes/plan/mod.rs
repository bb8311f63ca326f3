//! Describes changes to a cluster as plans, so that they can be previewed, journaled, confirmed and undone.
//!
//! ```no_run
//! # use kt_client::admin::{Admin, ConfigResource, ResourceType};
//! # use kt_changes::configs::changes::AlterConfigs;
//! # use kt_changes::plan::{Plan, undo::Undo};
//! # async fn demo(admin: &Admin) -> Result<(), kt_client::ApiError> {
//! let topic = ConfigResource::new(ResourceType::Topic, "orders");
//! let change = AlterConfigs::new(topic).set("retention.ms", "86400000");
//! let plan = Plan::of([change]).with_present(admin).await; // only reads
//! plan.apply_all(admin).await?;
//! Undo::plan(admin, plan.edits()).await.plans.apply(admin).await;
//! # Ok(()) }
//! ```
//!
//! A [`Change`] knows how to read, send and dry-run one kind of change. It describes its effect as [`Edit`]s: each is a
//! [`Resource`] with its state before and after. A [`Plan`] holds changes of one kind, and [`Plans`] holds several
//! plans.
//!
//! "The present" is the current state of the resources that a plan touches. Reading it is a separate step, because it
//! needs permissions that the change may not need, and Kafka's scripts do without it. If the client has a [`Gate`] with
//! a journal or for a dry run, the gate reads the present anyway.
//!
//! Applying a plan takes these steps, each in its own module. Read `edit` first, and then these in order:
//!
//! 1. `stale`: a plan that has read the present is refused if the cluster id, a topic id or an old value has changed.
//! 2. `gate`: a dry run ends here. So does a plan that the same checks refuse, if it is `all_or_none`.
//! 3. `losses`, `harms` and `review`: the gate refuses a harm, and says which records would be deleted.
//! 4. `gate` again: it writes the edits to the journal, and then sends the changes.
//! 5. `propagation` and `confirmation`: each change is read back until the brokers show it.
//!
//! [`undo`] turns edits back into plans. The module `changes` of each subject, such as [`crate::topics::changes`],
//! implements [`Change`] for its kind of resource. A subject with only that has its module here, such as [`quotas`].

pub mod actions;
pub mod all_or_none;
pub mod change_set;
mod confirmation;
mod edit;
pub mod features;
mod gate;
pub mod harms;
pub mod leaders;
pub mod losses;
mod mixed;
pub(crate) mod permissions;
pub(crate) mod propagation;
pub mod quotas;
mod review;
pub mod scram;
pub mod stale;
pub mod undo;
pub mod wording;

use std::collections::HashMap;
use std::fmt::Debug;

pub use edit::{ConnectorPart, Edit, Outcome, Resource, State};
pub use gate::Gate;
pub use gate::Notice;
use kt_client::ApiError;
use kt_client::admin::{Admin, Items};
use kt_common::identity::Identity;
use kt_formats::wire::ErrorCode;
pub use mixed::Plans;
pub use review::{Occasion, Reviewer};
use uuid::Uuid;

/// One result for each change, in their order.
pub type Each<T> = Vec<Result<T, ApiError>>;

/// From this many changes on, one request that lists all resources of a kind is faster than one request per change.
pub(crate) const MANY: usize = 8;
/// The most metadata records that one request may cause. The KRaft controller rejects more than 10,000.
pub(crate) const MAX_RECORDS: usize = 5_000;
/// A broker handles a connection's requests one at a time. With more in flight, the last could time out in the queue.
const MAX_IN_FLIGHT: usize = 2_000;

/// One requested change to a cluster. Changes of the same type are read and sent in batches.
pub trait Change: Clone + Debug + Send + Sync {
    /// The current state of the resources that the change touches.
    type Present: Clone + Debug + Send + Sync;
    /// The cluster's response to the change.
    type Done: Send + Sync;

    /// Reads the present of each change. Changes nothing.
    fn read(admin: &Admin, changes: &[Self]) -> impl Future<Output = Each<Self::Present>> + Send;

    /// Sends the changes to the cluster, without any of the checks of [`Plan::apply`].
    fn send(admin: &Admin, changes: &[Self]) -> impl Future<Output = Each<Self::Done>> + Send;

    /// Predicts what [`Change::send`] would return, as far as that can be known. Changes nothing.
    fn dry_run(
        admin: &Admin,
        changes: &[Self],
        present: &[Result<Self::Present, ApiError>],
    ) -> impl Future<Output = Each<Self::Done>> + Send;

    /// Lists the resources that the change touches, before and after. `present` is `None` if it could not be read.
    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit>;

    /// Lists the resources that the cluster has rejected individually, in an otherwise successful response.
    fn refusals(&self, _done: &Self::Done) -> Vec<(Resource, ApiError)> {
        Vec::new()
    }

    /// Like [`Self::refusals`], for a change whose resources are known only from `present`, such as the ACLs that match
    /// a filter. The resources are those of [`Self::edits`] for the same `present`.
    fn refusals_of_edits(&self, _present: Option<&Self::Present>, done: &Self::Done) -> Vec<(Resource, ApiError)> {
        self.refusals(done)
    }

    /// Returns a substitute response if the error only means that the change has been made already.
    ///
    /// The client retries a request whose response was lost, as happens when the controller changes. The cluster then
    /// rejects the retry, for example because the topic exists.
    fn made_already(&self, _admin: &Admin, _error: &ApiError) -> impl Future<Output = Option<Self::Done>> + Send {
        async { None }
    }

    /// Adds the effect of the first attempt to the response of a retry. `present` was read before both attempts.
    fn credit_lost_request(&self, _present: &Self::Present, _response: &mut Result<Self::Done, ApiError>) {}

    /// Returns the name and id of the topic that the change has created, if any.
    fn created_topic(&self, _done: &Self::Done) -> Option<(&str, Uuid)> {
        None
    }
}

/// A batch of changes of one kind, optionally with the state that they replace.
#[derive(Clone, Debug)]
pub struct Plan<C: Change> {
    changes: Vec<C>,
    /// Empty until the present has been read.
    present: Each<C::Present>,
    /// The cluster id and the topic ids at the time when the present was read.
    identity: Option<Identity>,
    /// Whether only the resulting state matters, as in `kt apply` and `kt undo`. If so, a change that has been made
    /// already counts as a success.
    is_declarative: bool,
    /// Whether the operation has read the present a moment ago, so that reading it again would show nothing new.
    is_present_fresh: bool,
    /// `None` if a change that the cluster refuses does not stop the others.
    all_or_none: Option<all_or_none::IsExpected>,
}

impl<C: Change> Plan<C> {
    pub fn of(changes: impl IntoIterator<Item = C>) -> Self {
        Self {
            changes: changes.into_iter().collect(),
            present: Vec::new(),
            identity: None,
            is_declarative: false,
            is_present_fresh: false,
            all_or_none: None,
        }
    }

    /// Reads the current state of the resources. Changes nothing.
    pub async fn with_present(mut self, admin: &Admin) -> Self {
        self.read_present(admin).await;
        self
    }

    /// Sets the state that the operation has read itself, one for each change. The journal then stores that.
    pub(crate) fn with_known_present(mut self, present: Each<C::Present>) -> Self {
        self.present = present;
        self
    }

    /// Says that the plan is executed right after its present was read, so that it is not read again.
    pub(crate) fn executed_at_once(mut self) -> Self {
        self.is_present_fresh = true;
        self
    }

    async fn read_present(&mut self, admin: &Admin) {
        self.is_present_fresh = false;
        if self.changes.is_empty() {
            return;
        }
        self.present = C::read(admin, &self.changes).await;

        // If the cluster has not responded at all, reading its identity would only wait for another timeout.
        let has_responded = self.present.iter().any(|present| match present {
            Ok(_) => true,
            Err(e) => !is_timeout_or_disconnect(e),
        });
        if self.identity.is_none() && has_responded {
            self.identity = Identity::read(admin, stale::topics_of(&self.edits())).await.ok();
        }
    }

    pub fn changes(&self) -> &[C] {
        &self.changes
    }

    /// The current state for each change, or the error from reading it. Empty before [`Plan::with_present`].
    pub fn present(&self) -> &[Result<C::Present, ApiError>] {
        &self.present
    }

    /// Lists the resources that the plan touches, before and after, including those that stay as they are.
    pub fn edits(&self) -> Vec<Edit> {
        (0..self.changes.len()).flat_map(|index| self.edits_of(index)).collect()
    }

    fn edits_of(&self, index: usize) -> Vec<Edit> {
        self.changes[index].edits(self.present_of(index))
    }

    fn refusals_of(&self, index: usize, done: &C::Done) -> Vec<(Resource, ApiError)> {
        self.changes[index].refusals_of_edits(self.present_of(index), done)
    }

    fn present_of(&self, index: usize) -> Option<&C::Present> {
        self.present.get(index)?.as_ref().ok()
    }

    /// Pairs each of [`Plan::edits`] with the error that the cluster has returned for it, if any.
    pub(crate) fn outcomes(&self, responses: &[Result<C::Done, ApiError>]) -> Vec<Outcome> {
        let mut outcomes = Vec::new();

        for (index, response) in responses.iter().enumerate() {
            let mut refusals: HashMap<_, _> = response.iter().flat_map(|done| self.refusals_of(index, done)).collect();

            for edit in self.edits_of(index) {
                let error = match response {
                    Ok(_) => refusals.remove(&edit.thing),
                    Err(e) => Some(e.clone()),
                };
                outcomes.push(Outcome { edit, error });
            }
        }
        outcomes
    }

    /// Predicts the response to each change, also from the user's permissions. The plan must have read the present.
    pub async fn predict(&self, admin: &Admin) -> Each<C::Done> {
        let (responses, refusals) = tokio::join!(
            C::dry_run(admin, &self.changes, &self.present),
            permissions::refusals(admin, &self.changes)
        );

        let paired = responses.into_iter().zip(refusals);
        let predicted = paired.map(|(response, refusal)| refusal.map_or(response, Err));
        self.hold_back(predicted.collect())
    }

    /// Like [`Self::predict`], for each resource that would change.
    pub async fn predicted_outcomes(&self, admin: &Admin) -> Vec<Outcome> {
        let mut outcomes = self.outcomes(&self.predict(admin).await);

        outcomes.retain(|outcome| outcome.edit.is_change());
        outcomes
    }

    /// Refuses the plan if it is out of date. Otherwise sends it, through the client's gate if there is one.
    async fn execute(&self, admin: &Admin) -> Each<C::Done> {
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
            None => match self.check_first(admin).await {
                Some(refused) => refused,
                None => self.send_and_confirm(admin).await,
            },
        }
    }

    async fn send_and_confirm(&self, admin: &Admin) -> Each<C::Done> {
        let mut responses = self.send(admin).await;

        let confirmations = propagation::confirm(admin, self, &responses).await;
        confirmation::fail_mismatches(&mut responses, &confirmations);
        responses
    }

    async fn send(&self, admin: &Admin) -> Each<C::Done> {
        let mut responses = C::send(admin, &self.changes).await;

        for (index, response) in responses.iter_mut().enumerate() {
            if let Err(e) = response
                && (self.is_declarative || self.was_missing(index))
                && let Some(done) = self.changes[index].made_already(admin, e).await
            {
                *response = Ok(done);
            }
        }
        responses
    }

    /// Whether the present shows that the change had not been made before it was sent.
    ///
    /// The controller rejects a request whose first attempt has succeeded. The client cannot always see that there were
    /// two: when the controller changes, the broker that forwards the request sends it again.
    fn was_missing(&self, index: usize) -> bool {
        let is_needed = |edit: &Edit| edit.before != State::Unknown && !edit.is_bound_to_fail();

        self.edits_of(index).iter().all(is_needed)
    }

    /// Makes the changes, through the client's [`Gate`] if it has one. One that fails does not stop the others.
    ///
    /// Topics, configs, ACLs, quotas, credentials and offsets are then read back, for about four seconds at most. A
    /// change that provably has not taken effect becomes an error. The gate collects warnings about changes that could
    /// not be confirmed.
    pub async fn apply(&self, admin: &Admin) -> Items<C, C::Done> {
        let done = self.execute(admin).await;
        self.changes.iter().cloned().zip(done).collect()
    }

    /// Like [`Plan::apply`].
    ///
    /// # Errors
    /// Returns the error of the first change that failed.
    pub async fn apply_all(&self, admin: &Admin) -> Result<Vec<C::Done>, ApiError> {
        self.execute(admin).await.into_iter().collect()
    }
}

/// Makes one change, like [`Plan::apply`].
///
/// # Errors
/// The cluster rejects the change, or does not respond.
pub async fn apply<C: Change>(admin: &Admin, change: C) -> Result<C::Done, ApiError> {
    let done = Plan::of([change]).execute(admin).await.pop();
    done.unwrap_or_else(|| Err(ApiError::kafka("The response had no result")))
}

pub fn has_failed(outcomes: &[Outcome]) -> bool {
    outcomes.iter().any(|outcome| outcome.error.is_some())
}

/// Whether the error is a timeout or a disconnect, rather than a response.
fn is_timeout_or_disconnect(error: &ApiError) -> bool {
    error.code == ErrorCode::REQUEST_TIMED_OUT || error.is_disconnect()
}

/// Drops the keys of per-item results.
pub(crate) fn results<K, V>(items: Items<K, V>) -> Each<V> {
    items.into_iter().map(|(_, result)| result).collect()
}

/// Like [`results`]. If the whole request has failed, each of its `count` changes gets that error.
pub(crate) fn results_of_request<K, V>(response: Result<Items<K, V>, ApiError>, count: usize) -> Each<V> {
    match response {
        Ok(items) => results(items),
        Err(e) => (0..count).map(|_| Err(e.clone())).collect(),
    }
}

/// Picks each change's result from one listing of all resources. If the listing has failed, each change gets its error.
pub(crate) fn pick_from_listing<C, A, T>(
    changes: &[C],
    listing: &Result<A, ApiError>,
    pick: impl Fn(&C, &A) -> T,
) -> Each<T> {
    changes
        .iter()
        .map(|change| match listing {
            Ok(listing) => Ok(pick(change, listing)),
            Err(e) => Err(e.clone()),
        })
        .collect()
}

/// Implements a dry run without a request: `predict` derives each result from the present.
pub(crate) fn predict_from_present<C, P, D>(
    changes: &[C],
    present: &[Result<P, ApiError>],
    predict: impl Fn(&C, &P) -> Result<D, ApiError>,
) -> Each<D> {
    changes
        .iter()
        .zip(present)
        .map(|(change, present)| predict(change, present.as_ref().map_err(Clone::clone)?))
        .collect()
}

/// Sends one request per change, sequentially. Use it where the order may matter.
pub(crate) async fn one_by_one<'a, C, F: Future>(changes: &'a [C], call: impl Fn(&'a C) -> F) -> Vec<F::Output> {
    let mut outputs = Vec::with_capacity(changes.len());
    for change in changes {
        outputs.push(call(change).await);
    }
    outputs
}

/// Sends one request per change, concurrently. Use it for changes that do not depend on each other. The requests are
/// pipelined, so more changes do not cost more round trips.
pub(crate) async fn concurrently<'a, C, F>(changes: &'a [C], call: impl Fn(&'a C) -> F) -> Vec<F::Output>
where
    F: Future<Output: Send + 'a> + Send + 'a,
{
    let mut outputs = Vec::with_capacity(changes.len());
    for chunk in changes.chunks(MAX_IN_FLIGHT) {
        let calls: Vec<F> = chunk.iter().map(&call).collect();
        outputs.extend(futures_util::future::join_all(calls).await);
    }
    outputs
}

/// Splits changes into batches of at most [`MAX_RECORDS`] metadata records. `records` estimates those of one change.
pub(crate) fn split_into_requests<C>(mut changes: &[C], records: impl Fn(&C) -> usize) -> Vec<&[C]> {
    let mut requests = Vec::new();
    while !changes.is_empty() {
        let mut sum = 0;
        let fitting = changes.iter().take_while(|change| {
            sum += records(change);
            sum <= MAX_RECORDS
        });

        // A change that exceeds the limit by itself gets a request of its own.
        let (request, rest) = changes.split_at(fitting.count().max(1));
        requests.push(request);
        changes = rest;
    }
    requests
}
