//! Lets the admin clients, consumers and producers of a cluster share one connection pool and one metadata cache.
//!
//! Clients share them only if they have the same [`Observer`](super::reach::Observer), and connect and authenticate in
//! the same way.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use kt_formats::wire::messages::InitProducerIdResponse;
use parking_lot::Mutex;

use super::cache::MetadataCache;
use super::node_check::Mismatches;
use super::pool::Pool;
use super::readings::Readings;
use crate::config_def;
use crate::props::Properties;

/// The state that the clients of one cluster share.
#[derive(Debug, Default)]
pub(crate) struct Cluster {
    pub(super) pool: Pool,
    pub(super) cache: MetadataCache,
    pub(super) readings: Readings,
    /// Whether each advertised address has led to the expected broker.
    pub(super) mismatches: Mismatches,
    /// The producer id that was requested together with the first metadata, until a producer takes it.
    pub(super) prefetched_producer_id: Mutex<Option<InitProducerIdResponse>>,
}

/// The properties in which clients must agree to share connections.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SharingKey(BTreeMap<String, String>);

impl SharingKey {
    fn of(props: &Properties) -> Self {
        let entries = props.iter().filter(|(key, _)| config_def::is_for_connecting(key));

        Self(entries.map(|(key, value)| (key.to_owned(), value.to_owned())).collect())
    }
}

/// Omits the properties, which include passwords.
impl std::fmt::Debug for SharingKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SharingKey").finish_non_exhaustive()
    }
}

/// The clusters of the clients that have the same [`super::reach::Observer`].
#[derive(Debug, Default)]
pub(crate) struct Clusters {
    in_use: BTreeMap<SharingKey, Weak<Cluster>>,
    /// Keeps the last cluster alive, so that the next client of a command can reuse its connections.
    latest: Option<Arc<Cluster>>,
}

impl Clusters {
    /// Returns the shared state for a client with these properties, and creates it for the first such client.
    pub fn join(&mut self, props: &Properties) -> Arc<Cluster> {
        self.in_use.retain(|_, cluster| cluster.strong_count() > 0);

        let entry = self.in_use.entry(SharingKey::of(props)).or_default();
        let cluster = entry.upgrade().unwrap_or_default();
        *entry = Arc::downgrade(&cluster);

        // The new client must not report brokers that an earlier client saw long ago.
        cluster.cache.invalidate_old_view();
        self.latest.insert(cluster).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_share_connections_only_if_they_authenticate_alike() {
        let mut clusters = Clusters::default();
        let plain = clusters.join(&Properties::new());
        let mut shares = |key| Arc::ptr_eq(&plain, &clusters.join(&[(key, "x")].into_iter().collect()));

        for key in ["auto.offset.reset", "group.id", "request.timeout.ms"] {
            assert!(shares(key), "{key}");
        }
        for key in [
            "bootstrap.servers",
            "client.id",
            "sasl.jaas.config",
            "ssl.keystore.location",
            "kt.via",
            "azure.credential.client-id",
        ] {
            assert!(!shares(key), "{key}");
        }
    }
}
