//! Looks up topics and offsets for many groups that are planned concurrently, without a request for each group.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, Items, OffsetSpec, TopicDescription};
use kt_formats::{TopicPartition, boxed};

/// It never looks anything up twice, so it must not outlive the plan that it serves.
#[derive(Debug)]
pub struct Lookups<'a> {
    admin: &'a Admin,
    topics: Shared<String, Arc<TopicDescription>>,
    offsets: Shared<(TopicPartition, OffsetSpec), i64>,
}

impl<'a> Lookups<'a> {
    pub fn new(admin: &'a Admin) -> Self {
        Self {
            admin,
            topics: Shared::new(),
            offsets: Shared::new(),
        }
    }

    /// In the order of `names`. Fails with the error of the first topic that has one.
    #[boxed]
    pub(super) async fn topics(&self, names: &[String]) -> Result<Vec<Arc<TopicDescription>>, ApiError> {
        self.topics.get(names, |missing| describe(self.admin, missing)).await
    }

    /// In the order of `partitions`. Fails with the error of the first partition that has one.
    #[boxed]
    pub(super) async fn offsets(&self, partitions: &[TopicPartition], spec: OffsetSpec) -> Result<Vec<i64>, ApiError> {
        let keys: Vec<_> = partitions.iter().map(|partition| (partition.clone(), spec)).collect();

        self.offsets
            .get(&keys, |missing| list_offsets(self.admin, missing))
            .await
    }
}

async fn describe(admin: &Admin, names: Vec<String>) -> Items<String, Arc<TopicDescription>> {
    let described = admin.describe_topics(&names, false).await.into_iter();

    described.map(|(name, topic)| (name, topic.map(Arc::new))).collect()
}

async fn list_offsets(
    admin: &Admin,
    keys: Vec<(TopicPartition, OffsetSpec)>,
) -> Items<(TopicPartition, OffsetSpec), i64> {
    // A request can have a partition only once.
    let mut by_spec = IndexMap::<_, Vec<_>>::new();
    for (partition, spec) in keys {
        by_spec.entry(spec).or_default().push((partition, spec));
    }

    let mut offsets = Vec::new();
    for (spec, requested) in by_spec {
        for (partition, found) in admin.list_offsets(&requested, IsolationLevel::ReadUncommitted).await {
            offsets.push(((partition, spec), found.map(|found| found.offset)));
        }
    }
    offsets
}

/// Values that concurrent callers fetch together. While one caller fetches, the others add their keys to `wanted`, and
/// the next of them fetches all of those.
#[derive(Debug)]
struct Shared<K, V> {
    wanted: parking_lot::Mutex<IndexSet<K>>,
    found: tokio::sync::Mutex<HashMap<K, Result<V, ApiError>>>,
}

impl<K: Clone + Eq + Hash, V: Clone> Shared<K, V> {
    fn new() -> Self {
        Self {
            wanted: parking_lot::Mutex::default(),
            found: tokio::sync::Mutex::default(),
        }
    }

    /// `fetch` must return a result for each key that it gets.
    async fn get<F>(&self, keys: &[K], fetch: impl FnOnce(Vec<K>) -> F) -> Result<Vec<V>, ApiError>
    where
        F: Future<Output = Items<K, V>>,
    {
        self.wanted.lock().extend(keys.iter().cloned());
        let mut found = self.found.lock().await;

        if !keys.iter().all(|key| found.contains_key(key)) {
            let mut missing = std::mem::take(&mut *self.wanted.lock());
            missing.extend(keys.iter().cloned());
            missing.retain(|key| !found.contains_key(key));

            let fetched = fetch(missing.into_iter().collect()).await;
            found.extend(fetched);
        }
        keys.iter().map(|key| found[key].clone()).collect()
    }
}
