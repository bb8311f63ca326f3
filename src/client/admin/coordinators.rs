//! Collects the list of groups or transactions from all brokers. Each broker lists only the groups and transactions
//! that it coordinates, so a list is complete only if every current broker has contributed.
//!
//! `list_groups` and `list_transactions` call [`Admin::list_at_all_brokers`]. A `View` is the cluster's id and list of
//! brokers, from one Metadata response. The listing starts with the cached view, and starts over if that was outdated.
//!
//! A listing also shows which broker coordinates each item. A client can keep that in a [`CoordinatorCache`], to save
//! the FindCoordinator requests of a later call.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{FutureExt, join, join_all, try_join};
use kt_formats::topic_name::{GROUP_METADATA, TRANSACTION_STATE};
use parking_lot::Mutex;

use super::{Admin, Items, NodeInfo};
use crate::diagnostics::incomplete_listings;
use crate::error::ApiError;
use crate::net::router::{CallSpec, View};

/// Kafka's `CoordinatorType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[repr(i8)]
pub(super) enum CoordinatorType {
    Group = 0,
    Transaction = 1,
}

/// The broker id of the coordinator of each group and transactional id, as of the latest listing.
#[derive(Debug, Default)]
pub(super) struct CoordinatorCache {
    by_type: Mutex<HashMap<CoordinatorType, HashMap<String, i32>>>,
}

impl CoordinatorCache {
    /// Replaces the coordinators of one type. `lists` has one entry per broker of `view`, in the same order.
    fn store<V>(&self, kind: CoordinatorType, view: &View, lists: &[Result<Vec<V>, ApiError>], key: fn(&V) -> &str) {
        let mut coordinators = HashMap::new();
        for (broker, list) in view.nodes.keys().zip(lists) {
            let Ok(items) = list else { continue };
            for item in items {
                coordinators.insert(key(item).to_owned(), *broker);
            }
        }

        self.by_type.lock().insert(kind, coordinators);
    }
}

/// Why a listing that was based on the cached brokers must be discarded.
enum Unconfirmed {
    /// The fresh metadata has other brokers.
    Changed(Arc<View>),
    /// The fresh metadata could not be fetched.
    Failed(ApiError),
}

impl Admin {
    /// Returns the same client, but it skips FindCoordinator for the groups and transactions that it has listed.
    ///
    /// Kafka's scripts cannot use it, because they print the authorization errors of FindCoordinator.
    #[doc(hidden)]
    #[must_use]
    pub fn remembering_coordinators(&self) -> Admin {
        Admin {
            listed_coordinators: Some(Arc::default()),
            ..self.clone()
        }
    }

    /// Returns the coordinator of each key, or `None` unless a recent lookup or the latest listing had all the keys.
    pub(super) fn cached_coordinators(&self, kind: CoordinatorType, keys: &[String]) -> Option<Vec<i32>> {
        // `Admin::drive` sets `leader_max_age` to zero for a retry, which must use no cached node: neither a
        // partition's leader nor a coordinator.
        if self.leader_max_age.is_zero() {
            return None;
        }

        let recent = |group: &String| self.router.cache().coordinator(group, self.leader_max_age);
        if kind == CoordinatorType::Group
            && let Some(brokers) = keys.iter().map(recent).collect()
        {
            return Some(brokers);
        }

        let listed = self.listed_coordinators.as_ref()?.by_type.lock();
        let brokers = listed.get(&kind)?;
        keys.iter().map(|key| brokers.get(key).copied()).collect()
    }

    /// Calls `list_at` for every broker concurrently. `key` returns the group id or transactional id of a listed item.
    ///
    /// If a broker leaves the cluster meanwhile, the other brokers take over its groups and transactions, so the
    /// listing starts over with the remaining brokers. Kafka's client would wait for the missing broker until the
    /// deadline.
    ///
    /// # Errors
    /// No broker can be found.
    pub(super) async fn list_at_all_brokers<V: Send, F>(
        &self,
        spec: &CallSpec,
        kind: CoordinatorType,
        list_at: impl Fn(i32) -> F,
        key: fn(&V) -> &str,
    ) -> Result<Items<NodeInfo, Vec<V>>, ApiError>
    where
        F: Future<Output = Result<Vec<V>, ApiError>> + Send,
    {
        let (internal_topic, noun) = match kind {
            CoordinatorType::Group => (GROUP_METADATA, "groups"),
            CoordinatorType::Transaction => (TRANSACTION_STATE, "transactions"),
        };

        // The cached brokers are usually still right, so the listing starts at once, and fresh metadata confirms them
        // concurrently.
        let mut needs_confirmation = self.router.cache().view().is_some();
        let mut view = self.router.view(spec).await?;

        let (lists, offline_partitions) = loop {
            let confirmation = async {
                if needs_confirmation {
                    self.confirm_brokers(spec, &view).await?;
                }
                Ok(())
            };
            let listing = join_all(view.nodes.keys().map(|&id| list_at(id)));
            // No broker lists the entries of an offline partition of the internal topic, so the user is warned below.
            let listing = join(listing, incomplete_listings::offline_partitions(self, internal_topic));

            // The loop ends once every broker has responded and the list of brokers is confirmed. It starts over with a
            // newer list if the cached one was wrong, or if a broker leaves before the listing is complete.
            view = tokio::select! {
                biased;
                confirmed = try_join(confirmation, listing.map(Ok)) => match confirmed {
                    Ok(((), lists_and_offline)) => break lists_and_offline,
                    Err(Unconfirmed::Changed(fresh)) => fresh,
                    Err(Unconfirmed::Failed(e)) => return Err(e),
                },
                remaining = self.wait_for_departure(spec, &view) => remaining,
            };

            // Either way, the new view comes from a fresh Metadata response.
            needs_confirmation = false;
        };

        // Warn that offline partitions make the list incomplete, unless a broker's error already says so.
        if lists.iter().all(Result::is_ok) {
            self.observer().note_gap(&offline_partitions, noun);
        }

        if let Some(cache) = &self.listed_coordinators {
            cache.store(kind, &view, &lists, key);
        }

        Ok(view.nodes.values().cloned().zip(lists).collect())
    }

    /// Checks with a new Metadata request that the cached brokers are still those of the cluster.
    async fn confirm_brokers(&self, spec: &CallSpec, cached: &View) -> Result<(), Unconfirmed> {
        let fresh = self.router.fresh_view(spec).await.map_err(Unconfirmed::Failed)?;

        if fresh.nodes == cached.nodes && fresh.cluster_id == cached.cluster_id {
            Ok(())
        } else {
            Err(Unconfirmed::Changed(fresh))
        }
    }

    /// Polls the metadata until a broker of `before` is missing from it, and returns the new metadata.
    async fn wait_for_departure(&self, spec: &CallSpec, before: &View) -> Arc<View> {
        /// The time between polls. The same pause follows a departure, so that the other brokers can take over.
        const INTERVAL: Duration = Duration::from_secs(1);

        loop {
            tokio::time::sleep(INTERVAL).await;

            if let Ok(now) = self.router.fresh_view(spec).await
                && before.nodes.keys().any(|id| !now.nodes.contains_key(id))
            {
                tokio::time::sleep(INTERVAL).await;
                return now;
            }
        }
    }
}
