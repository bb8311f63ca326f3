//! Divides the work of a MirrorMaker 2 connector among its Kafka Connect tasks.
//!
//! The *items* of work are the source's partitions for the source connector, and its groups for the checkpoint
//! connector. The worker calls [`watch_work`] to learn the items, and gives each task a comma-separated list of them,
//! such as `orders-0,orders-2`. A [`Share`] is that list, as the task uses it. It has nothing to do with share groups.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_formats::{TopicPartition, boxed};
use kt_java::hash::{hash_map_order, hash_map_order_with_capacity};

use super::due::Due;
use super::survey::TopicSurvey;
use super::trouble::{self, Warnings};
use super::{Flow, Host, Role, checkpoints};
use crate::error::{Result, refused};

/// How often the partitions of the known topics are counted again.
const RECOUNT_INTERVAL: Duration = Duration::from_secs(5);

/// The work of one task.
#[derive(Clone, Debug)]
pub struct Share {
    /// Only the first task syncs the ACLs, which is done once for the whole connector.
    pub(super) is_first: bool,
    /// The items as one string, with a comma before and after each. See [`Self::has_group`].
    list: String,
    /// Partitions as `TOPIC-NUMBER`, or group ids.
    items: BTreeSet<String>,
    /// The items of all tasks when the connector started, if they are known. Any other item has appeared since.
    at_start: Option<Arc<BTreeSet<String>>>,
}

impl Share {
    /// `task` is the number of the task, and `list` has its items, separated by commas.
    pub fn new(task: usize, list: &str, at_start: Option<Arc<BTreeSet<String>>>) -> Self {
        Self {
            is_first: task == 0,
            list: format!(",{list},"),
            items: list.split(',').map(str::to_owned).collect(),
            at_start,
        }
    }

    /// Whether this task has exactly the items that the whole connector had when it started.
    pub(super) fn is_whole(&self) -> bool {
        self.at_start.as_deref() == Some(&self.items)
    }

    pub(super) fn topics(&self) -> BTreeSet<&str> {
        let partitions = self.items.iter().filter_map(|item| item.rsplit_once('-'));
        partitions.map(|(topic, _number)| topic).collect()
    }

    pub(super) fn has_partition(&self, partition: &TopicPartition) -> bool {
        self.items.contains(&partition.to_string())
    }

    /// Whether the partition has appeared since the connector started.
    pub(super) fn is_new(&self, partition: &TopicPartition) -> bool {
        self.at_start
            .as_ref()
            .is_some_and(|items| !items.contains(&partition.to_string()))
    }

    /// A group id that contains commas is split into several items, so it is looked up in the unsplit list.
    pub(super) fn has_group(&self, name: &str) -> bool {
        self.items.contains(name) || (name.contains(',') && self.list.contains(&format!(",{name},")))
    }
}

/// Calls `found` periodically with the items to divide among the tasks, in the same order as Kafka's connector.
///
/// # Errors
/// The config is invalid, or the first poll fails with an error that is not retriable.
#[boxed(?Send)]
pub async fn watch_work<'a>(
    role: Role,
    config: &'a Properties,
    host: Host,
    found: &'a dyn Fn(Vec<String>),
) -> super::Result<!> {
    let flow = &Flow::of_connector(role, config, host)?;
    if !flow.is_enabled {
        found(Vec::new());
        return std::future::pending().await;
    }

    let source = flow.source.admin().await?;
    let target = flow.target.admin().await?;
    let monitoring = async {
        trouble::log_outages(flow, &flow.source.alias, &source).await;
        std::future::pending().await
    };
    tokio::select! {
        Err(e) = poll_items(role, flow, &source, &target, found) => Err(e.into()),
        never = monitoring => never,
    }
}

/// Lists the items again and again, and passes each list to `found`. Only the first poll can fail. Later errors become
/// warnings.
async fn poll_items(role: Role, flow: &Flow, source: &Admin, target: &Admin, found: &dyn Fn(Vec<String>)) -> Result<!> {
    // The source connector has two rhythms. Every poll counts the partitions of the known topics, but the names of the
    // topics are listed again only when `refresh_timer` is due.
    let poll_interval = match role {
        Role::Source => flow.refresh_topics.map(|interval| interval.min(RECOUNT_INTERVAL)),
        _ => Some(flow.checkpoint_interval()),
    };
    let mut refresh_timer = Due::new(flow.refresh_topics);
    let mut cached_topic_names = None;
    let mut warnings = Warnings::default();
    let mut backoff = source.backoff();
    let mut is_first_poll = true;

    loop {
        if refresh_timer.take() {
            cached_topic_names = None;
        }

        let mut survey = TopicSurvey::new(flow, source, target);
        let result = match role {
            Role::Source => list_partitions(&mut survey, &mut cached_topic_names).await,
            _ => list_groups(flow, source).await,
        };
        let items = match result {
            // If problems leave nothing to mirror from the start, the connector fails instead of idling.
            Ok(items) if is_first_poll && items.is_empty() && !survey.problems.is_empty() => {
                return Err(refused(survey.problems.remove(0)));
            }
            Ok(items) => items,
            Err(e) if is_first_poll && !e.is_retriable() => return Err(e),
            Err(e) => {
                warnings.set(flow, [format!("cannot determine the tasks' partitions: {e}")]);
                backoff.wait().await;
                continue;
            }
        };

        if items.is_empty() && role == Role::Source {
            survey.note_no_match();
        }
        found(items.clone());
        warnings.set(flow, survey.problems);
        backoff.reset();
        is_first_poll = false;

        match poll_interval {
            Some(interval) => tokio::time::sleep(interval).await,
            // Refreshing is disabled. The same items are still repeated, in case the worker has failed to act on them.
            None => loop {
                tokio::time::sleep(RECOUNT_INTERVAL).await;
                found(items.clone());
            },
        }
    }
}

/// Lists the partitions of the mirrored topics. If `cached_topic_names` is `None`, it first lists the
/// topics, and caches their names.
async fn list_partitions(
    survey: &mut TopicSurvey<'_>,
    cached_topic_names: &mut Option<Vec<String>>,
) -> Result<Vec<String>> {
    let names = match cached_topic_names {
        Some(names) => names,
        None => cached_topic_names.insert(survey.list_names().await?),
    };

    // Kafka's connector has the topics in the iteration order of Java's hash maps. The two sorts imitate a map of the
    // default size, and then one that is sized for its contents. The first sort decides the order of the topics that
    // share a bucket in the second.
    let pairs = survey.describe_pairs(names).await?;
    let pairs = hash_map_order(pairs, |pair| pair.source.name.as_str());
    let pairs = hash_map_order_with_capacity(pairs.len(), pairs, |pair| pair.source.name.as_str());

    let mut items = Vec::new();
    for pair in pairs {
        let topic = pair.source;
        items.extend((0..topic.partitions.len()).map(|number| format!("{}-{number}", topic.name)));
    }
    Ok(items)
}

/// Lists the selected groups that have an offset in a mirrored topic, and those whose offsets cannot be read.
async fn list_groups(flow: &Flow, source: &Admin) -> Result<Vec<String>> {
    let groups = checkpoints::selected_groups(flow, source).await?;

    // `None` requests a group's offsets in all partitions.
    let requests: Vec<_> = groups.into_iter().map(|name| (name, None)).collect();
    let require_stable = false;

    let mut names = Vec::new();
    for (group, result) in source.list_group_offsets(&requests, require_stable).await {
        let may_read_mirrored_topic = match result {
            Ok(offsets) => offsets
                .into_iter()
                .any(|(partition, _)| flow.names.copies(&partition.topic)),
            Err(_) => true,
        };
        if may_read_mirrored_topic {
            names.push(group);
        }
    }

    names.sort();
    Ok(hash_map_order(names, String::as_str))
}
