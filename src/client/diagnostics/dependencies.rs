//! Finds out what producers and consumers are waiting for.
//!
//! Those clients retry silently, and librdkafka does not say why. So each client registers the leaders and coordinators
//! that it depends on as [`Need`]s, and [`keep_checking`] makes admin calls that need the same nodes. If such a call
//! has to wait, the reason shows up in [`super::pending_calls`].
//!
//! For example, a consumer of `orders-3` registers that partition. If its leader is down, the check's ListOffsets call
//! for it has to wait, and the user learns which partition or broker the consumer is waiting for.
//!
//! The needs are stored in the [`Observer`], to which all clients of a cluster report. Its *listener* is the command
//! that shows the reports to the user. Without a listener, no need is registered.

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

/// The time before a new need is checked. Most commands finish sooner, and so cause no checks.
pub(crate) const DELAY: Duration = Duration::from_secs(1);
/// The pause between two checks of the same needs.
const INTERVAL: Duration = Duration::from_secs(5);
/// The timeout of each admin call in a check. It is long enough for the observer's listener to report the wait.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// A part of the cluster that a producer or consumer cannot work without.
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
    if awaits_replicas {
        observer.need([Need::Replicas(topic.to_owned())]);
    }
}

/// Checks the registered needs periodically, until the future is dropped. It connects only once a need is registered.
pub async fn keep_checking(observer: &Observer, servers: &Servers) {
    let Ok(admin) = Admin::of_servers(servers, observer) else {
        return;
    };
    let admin = admin.read_only();
    let mut checked = BTreeSet::new();
    let mut checked_at = Instant::now();

    loop {
        sleep(DELAY).await;
        let needs = observer.0.needs.lock().clone();
        if needs.is_empty() {
            continue;
        }

        let have_changed = needs != checked;
        if have_changed || checked_at.elapsed() >= INTERVAL {
            let timeout = CALL_TIMEOUT + observer.time_to_connect();
            check(&admin.with_timeout(timeout), &needs).await;
            checked = needs;
            checked_at = Instant::now();
        }
    }
}

/// Returns the failed authentication of a leader or a coordinator that is needed, or of all bootstrap servers.
#[cfg(feature = "librdkafka")]
pub(crate) async fn find_refusal(
    observer: &Observer,
    servers: &Servers,
    needs: &BTreeSet<Need>,
) -> Option<crate::ApiError> {
    let admin = Admin::of_servers(servers, observer)
        .ok()?
        .read_only()
        .with_timeout(CALL_TIMEOUT);
    if let Err(e) = admin.cluster().await {
        return e.is_authentication().then_some(e);
    }

    let targets = Targets::find(&admin, needs).await;
    let ends = targets.ends();
    let groups = targets.groups_without_partitions();
    let require_stable = false;

    let (ends, groups) = tokio::join!(
        admin.list_offsets(&ends, IsolationLevel::ReadUncommitted),
        admin.list_group_offsets(&groups, require_stable),
    );

    let of_leaders = ends.into_iter().filter_map(|(_, end)| end.err());
    let of_coordinators = groups.into_iter().filter_map(|(_, offsets)| offsets.err());
    of_leaders
        .chain(of_coordinators)
        .find(crate::ApiError::is_authentication)
}

/// The arguments of the admin calls in one check.
#[derive(Debug, Default)]
struct Targets {
    partitions: Vec<TopicPartition>,
    groups: Vec<String>,
    transactional_ids: Vec<String>,
    brokers_to_ping: BTreeSet<i32>,
    /// The topics that a producer writes to with `acks=all`.
    acks_all_topics: Vec<TopicDescription>,
}

impl Targets {
    async fn find(admin: &Admin, needs: &BTreeSet<Need>) -> Self {
        let mut targets = Self::default();
        let mut topics = Vec::new();
        for need in needs.iter().cloned() {
            match need {
                Need::Partition(partition) => targets.partitions.push(partition),
                Need::Topic(topic) => topics.push(topic),
                // This need comes with a `Need::Topic`, and is handled with that topic below.
                Need::Replicas(_) => {}
                Need::Group(group) => targets.groups.push(group),
                Need::Transaction(id) => targets.transactional_ids.push(id),
            }
        }

        let needs_coordinator = !targets.groups.is_empty() || !targets.transactional_ids.is_empty();
        if targets.partitions.is_empty() && needs_coordinator {
            // A coordinator also waits for the replicas of its internal topic. Few users have the permission to
            // describe that topic, so all brokers are pinged.
            admin.invalidate_metadata();
            if let Ok(cluster) = admin.cluster().await {
                targets.brokers_to_ping.extend(cluster.nodes.keys());
            }
        }

        if !topics.is_empty() {
            let with_authorized_operations = false;
            for (_, described) in admin.describe_topics(&topics, with_authorized_operations).await {
                let Ok(topic) = described else { continue };
                let needs_replicas = needs.contains(&Need::Replicas(topic.name.clone()));
                targets.add_topic(topic, needs_replicas);
            }
        }
        targets
    }

    fn ends(&self) -> Vec<(TopicPartition, OffsetSpec)> {
        let partitions = self.partitions.iter().cloned();
        partitions.map(|partition| (partition, OffsetSpec::Latest)).collect()
    }

    /// Listing the offsets of no partitions is enough to reach a group's coordinator.
    fn groups_without_partitions(&self) -> Vec<(String, Option<Vec<TopicPartition>>)> {
        self.groups
            .iter()
            .map(|group| (group.clone(), Some(Vec::new())))
            .collect()
    }

    /// Adds the partitions of a topic and, with `needs_replicas`, the brokers that have their in-sync replicas.
    fn add_topic(&mut self, topic: TopicDescription, needs_replicas: bool) {
        for info in &topic.partitions {
            self.partitions
                .push(TopicPartition::new(topic.name.as_str(), info.partition));

            if needs_replicas && info.leader.is_some() {
                self.brokers_to_ping.extend(info.isr.iter().map(|node| node.id));
            }
        }

        if needs_replicas {
            self.acks_all_topics.push(topic);
        }
    }
}

/// Makes an admin call for each need. The results are ignored: a call either finishes at once, or records what it is
/// waiting for.
async fn check(admin: &Admin, needs: &BTreeSet<Need>) {
    let targets = Targets::find(admin, needs).await;

    let ends = targets.ends();
    let groups = targets.groups_without_partitions();
    let require_stable = false;

    tokio::join!(
        admin.list_offsets(&ends, IsolationLevel::ReadUncommitted),
        admin.list_group_offsets(&groups, require_stable),
        admin.describe_transactions(&targets.transactional_ids),
        join_all(targets.brokers_to_ping.into_iter().map(|id| admin.ping(id))),
        join_all(targets.acks_all_topics.iter().map(|topic| check_min_isr(admin, topic))),
    );
}

/// Reports the partitions that reject writes because too few replicas are in sync. No admin call would wait for that,
/// so this function records a wait and sleeps for the timeout.
async fn check_min_isr(admin: &Admin, topic: &TopicDescription) {
    let with_leader = topic.partitions.iter().filter(|partition| partition.leader.is_some());
    let under_replicated: Vec<_> = with_leader
        .filter(|partition| partition.isr.len() < partition.replicas.len())
        .collect();
    if under_replicated.is_empty() {
        return;
    }

    let min = min_insync_replicas(admin, &topic.name).await;
    let below_min_isr = under_replicated.iter().filter(|partition| partition.isr.len() < min);
    let below_min_isr: Vec<String> = below_min_isr
        .map(|partition| format!("{}-{}", topic.name, partition.partition))
        .collect();
    if !below_min_isr.is_empty() {
        let wait = Wait::begin(admin.observer());
        let why = || format!("fewer than {min} replicas are in sync (min.insync.replicas)");
        wait.set(|| wording::list("partition", &below_min_isr), why);
        sleep(admin.timeout()).await;
    }
}

/// Returns a topic's `min.insync.replicas`, or Kafka's default of 1 if its configs cannot be read.
async fn min_insync_replicas(admin: &Admin, topic: &str) -> usize {
    let resource = [ConfigResource::new(ResourceType::Topic, topic)];
    let described = admin
        .describe_configs(&resource, DescribeConfigsOptions::default())
        .await;

    let mut entries = described.into_iter().filter_map(|(_, entries)| entries.ok()).flatten();
    let entry = entries.find(|entry| entry.name == "min.insync.replicas");
    entry.and_then(|entry| entry.value?.parse().ok()).unwrap_or(1)
}

/// Returns the error that the observer's clients get if no bootstrap server leads to their cluster any more.
pub async fn find_other_cluster(observer: &Observer, servers: &Servers) -> Option<crate::ApiError> {
    let admin = Admin::of_servers(servers, observer).ok()?.with_timeout(CALL_TIMEOUT);

    admin.cluster().await.err().filter(crate::ApiError::is_other_cluster)
}
