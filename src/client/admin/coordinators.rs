//! Lists groups and transactions. Each broker lists only those that it coordinates.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{FutureExt, join, join_all, try_join};
use kt_formats::topic_name::{GROUP_METADATA, TRANSACTION_STATE};
use parking_lot::Mutex;

use super::{Admin, Items, NodeInfo};
use crate::error::ApiError;
use crate::gaps;
use crate::net::router::{CallSpec, View};

/// Kafka's `CoordinatorType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[repr(i8)]
pub(super) enum CoordinatorType {
    Group = 0,
    Transaction = 1,
}

/// The broker that had each group or transactional id in the latest list.
#[derive(Debug, Default)]
pub(super) struct Listed(Mutex<HashMap<CoordinatorType, HashMap<String, i32>>>);

/// Why the lists of the cached brokers do not count.
enum Unconfirmed {
    Changed(Arc<View>),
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

    /// Returns `None` unless the latest list had all these keys.
    pub(super) fn coordinators_as_listed(&self, kind: CoordinatorType, keys: &[String]) -> Option<Vec<i32>> {
        // A retry accepts no cached node.
        if self.leader_max_age.is_zero() {
            return None;
        }

        let listed = self.listed_coordinators.as_ref()?.0.lock();
        let brokers = listed.get(&kind)?;
        keys.iter().map(|key| brokers.get(key).copied()).collect()
    }

    /// Asks each broker for its list. If one leaves the cluster meanwhile, others take over from it, so all that are left
    /// are asked again. Kafka's client waits for it until the deadline.
    ///
    /// # Errors
    /// No broker can be found.
    pub(super) async fn ask_coordinators<V: Send, F>(
        &self,
        spec: &CallSpec,
        kind: CoordinatorType,
        ask: impl Fn(i32) -> F,
        key: fn(&V) -> &str,
    ) -> Result<Items<NodeInfo, Vec<V>>, ApiError>
    where
        F: Future<Output = Result<Vec<V>, ApiError>> + Send,
    {
        let (topic, what) = match kind {
            CoordinatorType::Group => (GROUP_METADATA, "groups"),
            CoordinatorType::Transaction => (TRANSACTION_STATE, "transactions"),
        };

        // The cached brokers are usually still right, so they are asked while fresh metadata is in flight.
        let mut is_cached = self.router.cache().view().is_some();
        let mut view = self.router.view(spec).await?;

        let (lists, offline) = loop {
            let confirmation = async {
                if is_cached {
                    self.confirm_brokers(spec, &view).await?;
                }
                Ok(())
            };
            let listing = join_all(view.nodes.keys().map(|&id| ask(id)));
            let listing = join(listing, gaps::offline_partitions(self, topic));

            view = tokio::select! {
                biased;
                confirmed = try_join(confirmation, listing.map(Ok)) => match confirmed {
                    Ok(((), both)) => break both,
                    Err(Unconfirmed::Changed(fresh)) => fresh,
                    Err(Unconfirmed::Failed(e)) => return Err(e),
                },
                smaller = self.wait_for_departure(spec, &view) => smaller,
            };
            is_cached = false;
        };

        // A broker's error already tells the user that the list is incomplete.
        if lists.iter().all(Result::is_ok) {
            self.observer().note_gap(&offline, what);
        }

        if let Some(listed) = &self.listed_coordinators {
            let mut brokers = HashMap::new();
            for (id, list) in view.nodes.keys().zip(&lists) {
                brokers.extend(list.iter().flatten().map(|item| (key(item).to_owned(), *id)));
            }
            listed.0.lock().insert(kind, brokers);
        }

        Ok(view.nodes.values().cloned().zip(lists).collect())
    }

    async fn confirm_brokers(&self, spec: &CallSpec, cached: &View) -> Result<(), Unconfirmed> {
        let fresh = self.router.fresh_view(spec).await.map_err(Unconfirmed::Failed)?;

        if fresh.nodes == cached.nodes && fresh.cluster_id == cached.cluster_id {
            Ok(())
        } else {
            Err(Unconfirmed::Changed(fresh))
        }
    }

    /// Returns the metadata once it lacks a broker of `before`.
    async fn wait_for_departure(&self, spec: &CallSpec, before: &View) -> Arc<View> {
        /// Also gives the other brokers the time to learn what they have taken over.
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
