//! Caches the metadata that the clients of a cluster have received (Kafka: `Metadata`).
//!
//! The cache is only used to route requests, where a stale entry is harmless because the broker responds with an error.
//! Cached leaders route only a first attempt. Retries and the results that a command prints use fresh metadata.
//!
//! It has four parts: the *view*, which is the cluster's id and list of nodes; the topics with their leaders; the
//! coordinators of groups; and a *prefetched* response, which came with the first view and has the topics that the
//! command will ask for first.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_formats::wire::ErrorCode;
use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::{DescribeConfigsResponse, FindCoordinatorResponse, MetadataResponse};
use parking_lot::Mutex;

use super::metadata::{self, Answer, Prefetch, Topic};
use super::view::{NodeInfo, View};

/// How long cached metadata is used by default. The time is short because a request to a vanished leader costs a whole
/// timeout, while a new lookup costs only a round trip.
pub(crate) const RECENT: Duration = Duration::from_secs(2);
/// Topics are evicted after the default of Java's `metadata.max.idle.ms`.
const MAX_IDLE: Duration = Duration::from_secs(300);

#[derive(Debug)]
struct Received<T> {
    value: T,
    at: Instant,
}

impl<T> Received<T> {
    fn now(value: T) -> Self {
        Self {
            value,
            at: Instant::now(),
        }
    }

    fn is_within(&self, max_age: Duration) -> bool {
        self.at.elapsed() < max_age
    }
}

#[derive(Debug, Default)]
struct State {
    /// The view that requests are routed by. `None` if it has to be fetched.
    view: Option<Received<Arc<View>>>,
    /// The latest view, which is kept when `view` is invalidated. The client can fetch metadata from its brokers if the
    /// bootstrap servers are gone.
    last_view: Option<Arc<View>>,
    topics: HashMap<Arc<str>, Received<Arc<Topic>>>,
    /// By group id.
    coordinators: HashMap<String, Received<i32>>,
    prefetched: Option<(Prefetch, Received<MetadataResponse>)>,
    prefetched_configs: Option<Received<DescribeConfigsResponse>>,
}

#[derive(Debug, Default)]
pub(crate) struct MetadataCache(Mutex<State>);

impl MetadataCache {
    pub fn view(&self) -> Option<Arc<View>> {
        self.0.lock().view.as_ref().map(|view| view.value.clone())
    }

    pub fn last_view(&self) -> Option<Arc<View>> {
        self.0.lock().last_view.clone()
    }

    pub fn cluster_id(&self) -> Option<String> {
        self.last_view()?.cluster_id.clone()
    }

    pub fn set_view(&self, view: &Arc<View>) {
        let mut state = self.0.lock();
        state.view = Some(Received::now(view.clone()));

        // If the addresses now lead to another cluster, the cached topics are those of the old cluster.
        let previous = state.last_view.replace(view.clone());
        if previous.is_some_and(|previous| previous.cluster_id != view.cluster_id) {
            state.topics.clear();
            state.coordinators.clear();
        }
    }

    pub fn invalidate_view(&self) {
        self.0.lock().view = None;
    }

    /// Drops the view unless it is recent, so that a new client does not report brokers that an earlier client saw long
    /// ago.
    pub fn invalidate_old_view(&self) {
        self.0.lock().view.take_if(|view| !view.is_within(RECENT));
    }

    pub fn topic(&self, name: &str, max_age: Duration) -> Option<Arc<Topic>> {
        let state = self.0.lock();
        let topic = state.topics.get(name).filter(|topic| topic.is_within(max_age))?;
        Some(topic.value.clone())
    }

    pub fn set_topic(&self, name: &str, topic: Topic) {
        let topics = &mut self.0.lock().topics;

        // Old topics are evicted only when the map would otherwise have to grow.
        if topics.len() == topics.capacity() && !topics.contains_key(name) {
            topics.retain(|_, topic| topic.is_within(MAX_IDLE));
        }

        topics.insert(name.into(), Received::now(Arc::new(topic)));
    }

    pub fn invalidate_topic(&self, name: &str) {
        self.0.lock().topics.remove(name);
    }

    pub fn coordinator(&self, group: &str, max_age: Duration) -> Option<i32> {
        let state = self.0.lock();
        let found = state.coordinators.get(group)?;

        found.is_within(max_age).then_some(found.value)
    }

    /// Caches the groups that have a coordinator in the response, and drops the others.
    pub fn update_coordinators(&self, response: &FindCoordinatorResponse) {
        let coordinators = &mut self.0.lock().coordinators;
        if coordinators.len() + response.coordinators.len() > coordinators.capacity() {
            coordinators.retain(|_, found| found.is_within(RECENT));
        }

        for found in &response.coordinators {
            if found.error_code == ErrorCode::NONE.code() {
                coordinators.insert(found.key.to_string(), Received::now(found.node_id.0));
            } else {
                coordinators.remove(found.key.as_str());
            }
        }
    }

    /// Drops the topics if a request of this API may have changed them.
    pub fn invalidate_after(&self, api_key: i16) {
        use ApiKey::{AlterPartitionReassignments, CreatePartitions, CreateTopics, DeleteTopics, ElectLeaders};

        if let Ok(AlterPartitionReassignments | CreatePartitions | CreateTopics | DeleteTopics | ElectLeaders) =
            ApiKey::try_from(api_key)
        {
            let mut state = self.0.lock();
            state.topics.clear();
            state.prefetched = None;
        }
    }

    /// Caches the topics of a response, and drops the view if the response has a new or moved broker.
    pub fn update(&self, response: &MetadataResponse) {
        for topic in &response.topics {
            let Some(name) = &topic.name else { continue };
            match metadata::answer(name, topic) {
                Answer::Exists(topic) => self.set_topic(name, topic),
                Answer::Absent | Answer::Pending | Answer::Refused(_) => self.invalidate_topic(name),
            }
        }

        // The client cannot rely on a failed connection to notice that a broker has moved, because another broker may
        // listen at the old address.
        let Some(view) = self.view() else { return };
        let is_known = |broker: NodeInfo| view.nodes.get(&broker.id).map(NodeInfo::address) == Some(broker.address());
        if !response.brokers.iter().map(NodeInfo::from_metadata).all(is_known) {
            self.invalidate_view();
        }
    }

    pub fn set_prefetched(&self, prefetch: Prefetch, response: MetadataResponse) {
        self.update(&response);
        self.0.lock().prefetched = Some((prefetch, Received::now(response)));
    }

    /// Removes and returns the prefetched response, if it is recent and its request `suits`. It saves one request.
    pub fn take_prefetched(&self, suits: impl FnOnce(&Prefetch) -> bool) -> Option<MetadataResponse> {
        let (_, response) = self.0.lock().prefetched.take_if(|(prefetch, _)| suits(prefetch))?;
        response.is_within(RECENT).then_some(response.value)
    }

    /// Like [`Self::take_prefetched`], but leaves the response for one more caller.
    pub fn prefetched(&self, suits: impl FnOnce(&Prefetch) -> bool) -> Option<MetadataResponse> {
        let state = self.0.lock();
        let (prefetch, response) = state.prefetched.as_ref()?;

        (suits(prefetch) && response.is_within(RECENT)).then(|| response.value.clone())
    }

    pub fn set_prefetched_configs(&self, response: DescribeConfigsResponse) {
        self.0.lock().prefetched_configs = Some(Received::now(response));
    }

    /// Removes and returns the prefetched configs, if they are recent.
    pub fn take_prefetched_configs(&self) -> Option<DescribeConfigsResponse> {
        let response = self.0.lock().prefetched_configs.take()?;
        response.is_within(RECENT).then_some(response.value)
    }
}
