//! [`Plans`] holds plans with different kinds of changes, and applies them in order.
//!
//! A [`Plan`] is a batch of changes of one kind, such as topic creations. It can first read "the present", which is the
//! current state of its resources, and it is refused if that has changed by the time it is applied. `kt apply` and `kt
//! undo` need several kinds at once.
//!
//! A change whose resource is already in the requested state is skipped.

use std::fmt::Debug;

use futures_util::future::{BoxFuture, FutureExt, join_all};
use indexmap::IndexSet;
use kt_client::admin::Admin;
use kt_common::identity::Identity;
use kt_formats::boxed;

use super::{Change, Edit, Outcome, Plan, has_failed, stale};

#[derive(Debug, Default)]
pub struct Plans(Vec<Box<dyn AnyPlan>>);

/// A [`Plan`] without its type parameter, so that plans of different kinds fit into one list.
trait AnyPlan: Debug + Send + Sync {
    fn read<'a>(&'a mut self, admin: &'a Admin) -> BoxFuture<'a, ()>;
    fn all_edits(&self) -> Vec<Edit>;
    fn identity(&self) -> Option<&Identity>;
    fn differences<'a>(&'a self, admin: &'a Admin) -> BoxFuture<'a, Vec<String>>;
    fn run<'a>(&'a self, admin: &'a Admin, is_dry_run: bool) -> BoxFuture<'a, Vec<Outcome>>;
}

impl<C: Change> AnyPlan for Plan<C> {
    fn read<'a>(&'a mut self, admin: &'a Admin) -> BoxFuture<'a, ()> {
        // `read_present` keeps an identity that it already has, so the old one is dropped to have it read again.
        // The identity of an operation's plan stays, because its changes are based on it.
        if self.is_declarative {
            self.identity = None;
        }
        self.read_present(admin).boxed()
    }

    fn all_edits(&self) -> Vec<Edit> {
        self.edits()
    }

    fn identity(&self) -> Option<&Identity> {
        self.identity.as_ref()
    }

    fn differences<'a>(&'a self, admin: &'a Admin) -> BoxFuture<'a, Vec<String>> {
        async move {
            let plan = self.without_no_ops();
            if plan.changes.is_empty() {
                return Vec::new();
            }
            plan.differences(admin).await
        }
        .boxed()
    }

    fn run<'a>(&'a self, admin: &'a Admin, is_dry_run: bool) -> BoxFuture<'a, Vec<Outcome>> {
        async move {
            let plan = self.without_no_ops();
            let responses = if is_dry_run && !plan.changes.is_empty() {
                plan.predict(admin).await
            } else {
                plan.execute(admin).await
            };

            let mut outcomes = plan.outcomes(&responses);
            outcomes.retain(|outcome| outcome.edit.is_change());
            outcomes
        }
        .boxed()
    }
}

impl<C: Change> Plan<C> {
    /// Drops the changes that would change nothing. The cluster would reject some, such as deleting a missing topic.
    pub(crate) fn without_no_ops(&self) -> Self {
        let effective: Vec<usize> = (0..self.changes.len())
            .filter(|index| self.edits_of(*index).iter().any(Edit::is_change))
            .collect();
        Self {
            changes: effective.iter().map(|index| self.changes[*index].clone()).collect(),
            present: effective
                .iter()
                .filter_map(|index| self.present.get(*index).cloned())
                .collect(),
            identity: self.identity.clone(),
            is_declarative: self.is_declarative,
            is_present_fresh: self.is_present_fresh,
            all_or_none: self.all_or_none,
        }
    }
}

impl<C: Change + 'static> From<Plan<C>> for Plans {
    fn from(plan: Plan<C>) -> Self {
        let mut plans = Self::default();
        plans.add(plan);
        plans
    }
}

impl Plans {
    /// Adds changes of which only the resulting state matters.
    pub fn push<C: Change + 'static>(&mut self, changes: impl IntoIterator<Item = C>) {
        self.add(Plan {
            is_declarative: true,
            ..Plan::of(changes)
        });
    }

    /// Adds the plan of an operation, which succeeds and fails just as it would by itself.
    pub(crate) fn add<C: Change + 'static>(&mut self, plan: Plan<C>) {
        if !plan.changes.is_empty() {
            self.0.push(Box::new(plan));
        }
    }

    pub fn append(&mut self, later: Self) {
        self.0.extend(later.0);
    }

    /// Reads the current state of the resources. Changes nothing.
    #[boxed]
    pub async fn read(&mut self, admin: &Admin) {
        join_all(self.0.iter_mut().map(|plan| plan.read(admin))).await;
    }

    /// See [`Plan::edits`].
    pub fn edits(&self) -> Vec<Edit> {
        self.0.iter().flat_map(|plan| plan.all_edits()).collect()
    }

    /// What would change, and what the cluster would refuse. Call [`Plans::read`] first.
    #[boxed]
    pub async fn dry_run(&self, admin: &Admin) -> Vec<Outcome> {
        let is_dry_run = true;
        let per_plan = join_all(self.0.iter().map(|plan| plan.run(admin, is_dry_run))).await;
        per_plan.into_iter().flatten().collect()
    }

    /// The cluster id and the topic ids that [`Plans::read`] has found.
    pub fn identity(&self) -> Option<Identity> {
        let mut identities = self.0.iter().filter_map(|plan| plan.identity().cloned());
        let mut merged = identities.next()?;
        for identity in identities {
            merged.update(identity);
        }
        Some(merged)
    }

    /// What has changed since [`Plans::read`], in a sentence each.
    #[boxed]
    pub async fn differences(&self, admin: &Admin) -> Vec<String> {
        let per_plan = join_all(self.0.iter().map(|plan| plan.differences(admin))).await;
        let distinct: IndexSet<_> = per_plan.into_iter().flatten().collect();
        distinct.into_iter().collect()
    }

    /// Applies the plans in order, or none if any is out of date. After a plan with a failure, the later plans are
    /// skipped, because they may depend on it.
    #[boxed]
    pub async fn apply(&self, admin: &Admin) -> Vec<Outcome> {
        // Each plan checks itself when its turn comes, but by then the earlier plans have been applied.
        if self.0.len() > 1 {
            let differences = self.differences(admin).await;
            if !differences.is_empty() {
                return stale::refused(self.edits(), &differences);
            }
        }

        let mut outcomes = Vec::new();
        let is_dry_run = false;
        for plan in &self.0 {
            outcomes.extend(plan.run(admin, is_dry_run).await);
            if has_failed(&outcomes) {
                break;
            }
        }
        outcomes
    }
}
