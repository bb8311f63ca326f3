//! Changes to a cluster as plans: what is there, what will be, and how to go back.
//!
//! ```no_run
//! # use kt_client::admin::{Admin, ConfigResource, ResourceType};
//! # use kt_ops::plan::{Plan, configs::AlterConfigs};
//! # async fn demo(admin: &Admin) -> Result<(), kt_client::ApiError> {
//! let topic = ConfigResource::new(ResourceType::Topic, "orders");
//! let change = AlterConfigs::new(topic).set("retention.ms", "86400000");
//! let plan = Plan::of([change]).with_present(admin).await; // only reads
//! plan.apply_all(admin).await?;
//! plan.back().plan.apply_all(admin).await?;
//! # Ok(()) }
//! ```
//!
//! Looking at the present is a step of its own. It takes permissions that the change may not need, and Kafka's scripts
//! do without it.

pub mod acls;
pub mod configs;
pub mod groups;
pub mod quotas;
pub mod records;
pub mod replicas;
pub mod scram;
pub mod throttles;
pub mod topics;

use std::fmt::Debug;

use kt_client::ApiError;
use kt_client::admin::{Admin, Items};

/// One result for each change, in their order.
pub type Each<T> = Vec<Result<T, ApiError>>;

/// What will be, for one thing in a cluster. Changes of one kind are read and sent together.
pub trait Change: Clone + Debug + Send + Sync {
    /// What is there, as far as the change touches it.
    type Present: Clone + Debug + Send + Sync;
    /// What the cluster answers.
    type Done: Send;
    /// The kind of change that takes it back.
    type Back: Change;

    /// `topic orders`
    fn subject(&self) -> String;

    fn read(admin: &Admin, changes: &[Self]) -> impl Future<Output = Each<Self::Present>> + Send;

    fn send(admin: &Admin, changes: &[Self]) -> impl Future<Output = Each<Self::Done>> + Send;

    /// Adds the changes that restore `present`, and what they cannot restore.
    fn add_way_back(&self, present: &Self::Present, back: &mut WayBack<Self::Back>);
}

/// Changes of one kind.
#[derive(Clone, Debug)]
pub struct Plan<C: Change> {
    changes: Vec<C>,
    /// Empty until the present has been read.
    present: Each<C::Present>,
}

/// How to take a plan back.
#[derive(Debug)]
pub struct WayBack<C: Change> {
    pub plan: Plan<C>,
    /// What does not come back: `the records of topic orders`.
    pub lost: Vec<String>,
}

impl<C: Change> WayBack<C> {
    fn add(&mut self, change: C) {
        self.plan.changes.push(change);
    }
}

impl<C: Change> Plan<C> {
    pub fn of(changes: impl IntoIterator<Item = C>) -> Self {
        Self {
            changes: changes.into_iter().collect(),
            present: Vec::new(),
        }
    }

    /// Reads what is there. Changes nothing.
    pub async fn with_present(mut self, admin: &Admin) -> Self {
        if !self.changes.is_empty() {
            self.present = C::read(admin, &self.changes).await;
        }
        self
    }

    pub fn changes(&self) -> &[C] {
        &self.changes
    }

    /// What is there for each change, or why that cannot be read. Empty before [`Plan::with_present`].
    pub fn present(&self) -> &[Result<C::Present, ApiError>] {
        &self.present
    }

    /// Makes the changes. One that fails does not stop the others.
    pub async fn apply(&self, admin: &Admin) -> Items<C, C::Done> {
        if self.changes.is_empty() {
            return Vec::new();
        }
        let done = C::send(admin, &self.changes).await;
        self.changes.iter().cloned().zip(done).collect()
    }

    /// Like [`Plan::apply`].
    ///
    /// # Errors
    /// That of the first change that failed.
    pub async fn apply_all(&self, admin: &Admin) -> Result<Vec<C::Done>, ApiError> {
        self.apply(admin).await.into_iter().map(|(_, done)| done).collect()
    }

    /// The way back to what [`Plan::with_present`] has read.
    pub fn back(&self) -> WayBack<C::Back> {
        let mut back = WayBack {
            plan: Plan::of([]),
            lost: Vec::new(),
        };
        for (n, change) in self.changes.iter().enumerate() {
            match self.present.get(n) {
                Some(Ok(present)) => change.add_way_back(present, &mut back),
                _ => back.lost.push(format!("{}, which was not read", change.subject())),
            }
        }
        back
    }
}

/// Makes one change without looking at the present.
///
/// # Errors
/// The cluster refuses it, or does not answer.
pub async fn apply<C: Change>(admin: &Admin, change: C) -> Result<C::Done, ApiError> {
    let missing = || ApiError::kafka(format!("The response had no result for {}", change.subject()));
    let done = C::send(admin, std::slice::from_ref(&change)).await.pop();
    done.unwrap_or_else(|| Err(missing()))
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

/// For changes that take a request each.
async fn one_by_one<'a, C, F: Future>(changes: &'a [C], call: impl Fn(&'a C) -> F) -> Vec<F::Output> {
    let mut all = Vec::with_capacity(changes.len());
    for change in changes {
        all.push(call(change).await);
    }
    all
}
