//! The parts of a cluster that its producers and consumers depend on.
//!
//! Those clients retry without a word, and librdkafka does not tell what it waits for. So [`keep_checking`] makes Admin
//! calls that need the same leaders and coordinators, and whose waits show up in [`super::pending_calls`].

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use kt_formats::TopicPartition;
use tokio::time::{Instant, sleep};

use crate::admin::{
    Admin, ConfigResource, DescribeConfigsOptions, IsolationLevel, OffsetSpec, ResourceType, TopicDescription,
};
use crate::diagnostics::pending_calls::Wait;
use crate::net::probe::Servers;
use crate::net::reach::Observer;
use crate::props::Properties;
use crate::wording;

/// How long after a new need it is checked. Most commands end sooner.
pub(crate) const DELAY: Duration = Duration::from_secs(1);
/// The pause between two checks of the same needs.
const INTERVAL: Duration = Duration::from_secs(5);
/// How long a call of a check waits. The listener reports it before that.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    /// The leader of a partition.
    Partition(TopicPartition),
    /// The leaders of a topic.
    Topic(String),
    /// The in-sync replicas of a topic, for `acks=all`.
    Replicas(String),
    /// The coordinator of a group.
    Group(String),
    /// The coordinator of a transactional id.
    Transaction(String),
}

impl Observer {
    /// Notes what a client needs from now on, if there is a listener.
    pub fn need(&self, needs: impl IntoIterator<Item = Need>) {
        if self.has_listener() {
            self.0.needs.lock().extend(needs);
        }
    }
}

/// Notes what a producer with these properties needs to write to a topic.
pub fn add_writes(props: &Properties, topic: &str) {
    let awaits_replicas = !matches!(props.get("acks").map(str::trim), Some("0" | "1"));
    let observer = props.observer();
    observer.need([Need::Topic(topic.to_owned())]);
    observer.need(awaits_replicas.then(|| Need::Replicas(topic.to_owned())));
}

/// Checks the needs again and again. Connects only once there are some.
pub async fn keep_checking(observer: &Observer, servers: &Servers) {
    let Ok(admin) = Admin::of_servers(servers, observer) else {
        return;
    };
    let admin = admin.read_only();
    let (mut checked, mut checked_at) = (BTreeSet::new(), Instant::now());
    loop {
        sleep(DELAY).await;
        let needs = observer.0.needs.lock().clone();
        if !needs.is_empty() && (needs != checked || checked_at.elapsed() >= INTERVAL) {
            check(&admin.with_timeout(CALL_TIMEOUT + observer.time_to_connect()), &needs).await;
            (checked, checked_at) = (needs, Instant::now());
        }
    }
}

/// The results do not matter: a call either ends at once, or says what it waits for.
async fn check(admin: &Admin, needs: &BTreeSet<Need>) {
    let (mut partitions, mut topics, mut groups, mut transactions) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for need in needs.iter().cloned() {
        match need {
            Need::Partition(partition) => partitions.push(partition),
            Need::Topic(topic) => topics.push(topic),
            Need::Replicas(_) => {}
            Need::Group(group) => groups.push((group, Some(Vec::new()))),
            Need::Transaction(id) => transactions.push(id),
        }
    }
    let mut brokers = BTreeSet::new();
    if partitions.is_empty() && !(groups.is_empty() && transactions.is_empty()) {
        // A coordinator waits for the replicas of its own topic, which few users may describe.
        admin.invalidate_metadata();
        brokers.extend(admin.cluster().await.iter().flat_map(|view| view.nodes.keys()));
    }
    let mut replicated = Vec::new();
    let described = match topics.is_empty() {
        true => Vec::new(),
        false => admin.describe_topics(&topics, false).await,
    };
    for topic in described.into_iter().filter_map(|(_, topic)| topic.ok()) {
        let numbers = topic.partitions.iter().map(|p| p.partition);
        partitions.extend(numbers.map(|n| TopicPartition::new(topic.name.as_str(), n)));
        if needs.contains(&Need::Replicas(topic.name.clone())) {
            let led = topic.partitions.iter().filter(|p| p.leader.is_some());
            brokers.extend(led.flat_map(|p| &p.isr).map(|node| node.id));
            replicated.push(topic);
        }
    }
    let ends: Vec<_> = partitions.into_iter().map(|p| (p, OffsetSpec::Latest)).collect();
    tokio::join!(
        admin.list_offsets(&ends, IsolationLevel::ReadUncommitted),
        admin.list_group_offsets(&groups, false),
        admin.describe_transactions(&transactions),
        join_all(brokers.into_iter().map(|id| admin.ping(id))),
        join_all(replicated.iter().map(|topic| check_min_isr(admin, topic))),
    );
}

/// Waits like a call if partitions refuse records because too few of their replicas are in sync.
async fn check_min_isr(admin: &Admin, topic: &TopicDescription) {
    let led = topic.partitions.iter().filter(|p| p.leader.is_some());
    let shrunk: Vec<_> = led.filter(|p| p.isr.len() < p.replicas.len()).collect();
    if shrunk.is_empty() {
        return;
    }
    let resource = [ConfigResource::new(ResourceType::Topic, topic.name.as_str())];
    let described = admin
        .describe_configs(&resource, DescribeConfigsOptions::default())
        .await;
    let mut entries = described.into_iter().filter_map(|(_, entries)| entries.ok()).flatten();
    let entry = entries.find(|entry| entry.name == "min.insync.replicas");
    let min: usize = entry.and_then(|entry| entry.value?.parse().ok()).unwrap_or(1);
    let refusing = shrunk.iter().filter(|p| p.isr.len() < min);
    let refusing: Vec<String> = refusing.map(|p| format!("{}-{}", topic.name, p.partition)).collect();
    if !refusing.is_empty() {
        let wait = Wait::begin(admin.observer());
        let why = || format!("fewer than {min} replicas are in sync (min.insync.replicas)");
        wait.set(|| wording::list("partition", &refusing), why);
        sleep(admin.timeout()).await;
    }
}
