//! Plans of several kinds, one after the other.

use std::fmt::Debug;

use futures_util::future::{BoxFuture, FutureExt, join_all};
use indexmap::IndexSet;
use kt_client::admin::Admin;
use kt_formats::boxed;

use super::{Change, Edit, Outcome, Plan, stale};
use crate::identity::Identity;

#[derive(Debug, Default)]
pub struct Plans(Vec<Box<dyn AnyPlan>>);

trait AnyPlan: Debug + Send + Sync {
    fn read<'a>(&'a mut self, admin: &'a Admin) -> BoxFuture<'a, ()>;
    fn all_edits(&self) -> Vec<Edit>;
    fn identity(&self) -> Option<&Identity>;
    fn differences<'a>(&'a self, admin: &'a Admin) -> BoxFuture<'a, Vec<String>>;
    fn run<'a>(&'a self, admin: &'a Admin, is_rehearsal: bool) -> BoxFuture<'a, Vec<Outcome>>;
}

impl<C: Change> AnyPlan for Plan<C> {
    fn read<'a>(&'a mut self, admin: &'a Admin) -> BoxFuture<'a, ()> {
        self.identity = None;
        self.look(admin).boxed()
    }

    fn all_edits(&self) -> Vec<Edit> {
        self.edits()
    }

    fn identity(&self) -> Option<&Identity> {
        self.identity.as_ref()
    }

    fn differences<'a>(&'a self, admin: &'a Admin) -> BoxFuture<'a, Vec<String>> {
        async move {
            let plan = self.without_idle_changes();
            match plan.changes.is_empty() {
                true => Vec::new(),
                false => plan.differences(admin).await,
            }
        }
        .boxed()
    }

    fn run<'a>(&'a self, admin: &'a Admin, is_rehearsal: bool) -> BoxFuture<'a, Vec<Outcome>> {
        async move {
            let plan = self.without_idle_changes();
            let done = match is_rehearsal && !plan.changes.is_empty() {
                true => C::dry_run(admin, &plan.changes, &plan.present).await,
                false => plan.answers(admin).await,
            };
            let mut outcomes = plan.outcomes(&done);
            outcomes.retain(|outcome| outcome.edit.is_change());
            outcomes
        }
        .boxed()
    }
}

impl<C: Change> Plan<C> {
    /// Leaves out what is so already. A cluster refuses to delete what it does not have.
    fn without_idle_changes(&self) -> Self {
        let busy = Vec::from_iter((0..self.changes.len()).filter(|n| self.edits_of(*n).iter().any(Edit::is_change)));
        Self {
            changes: busy.iter().map(|n| self.changes[*n].clone()).collect(),
            present: busy.iter().filter_map(|n| self.present.get(*n).cloned()).collect(),
            identity: self.identity.clone(),
            is_declared: true,
        }
    }
}

impl Plans {
    pub fn push<C: Change + 'static>(&mut self, changes: impl IntoIterator<Item = C>) {
        let plan = Plan::of(changes);
        if !plan.changes.is_empty() {
            self.0.push(Box::new(plan));
        }
    }

    pub(crate) fn append(&mut self, later: Self) {
        self.0.extend(later.0);
    }

    /// Reads what is there. Changes nothing.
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
        let all = join_all(self.0.iter().map(|plan| plan.run(admin, true))).await;
        all.into_iter().flatten().collect()
    }

    /// The cluster and the topics as [`Plans::read`] has seen them.
    pub(crate) fn identity(&self) -> Option<Identity> {
        let mut all = self.0.iter().filter_map(|plan| plan.identity().cloned());
        let mut whole = all.next()?;
        all.for_each(|part| whole.update(part));
        Some(whole)
    }

    /// What has changed since [`Plans::read`], in a sentence each.
    #[doc(hidden)]
    #[boxed]
    pub async fn differences(&self, admin: &Admin) -> Vec<String> {
        let all = join_all(self.0.iter().map(|plan| plan.differences(admin))).await;
        all.into_iter().flatten().collect::<IndexSet<_>>().into_iter().collect()
    }

    /// Makes the changes, or none if any is out of date. After a plan with a failure, the later ones are left out: they may
    /// depend on it.
    #[boxed]
    pub async fn apply(&self, admin: &Admin) -> Vec<Outcome> {
        // Each plan checks itself when its turn comes, but by then the first would be made.
        let differences = match self.0.len() {
            0 | 1 => Vec::new(),
            _ => self.differences(admin).await,
        };
        if !differences.is_empty() {
            return stale::refused(self.edits(), &differences);
        }
        let mut all = Vec::new();
        for plan in &self.0 {
            all.extend(plan.run(admin, false).await);
            if all.iter().any(|outcome: &Outcome| outcome.error.is_some()) {
                break;
            }
        }
        all
    }
}
