//! What the tasks of a connector divide among them: the source's partitions, or its groups.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_formats::{TopicPartition, boxed};
use kt_java::hash::{hash_map_order, hash_map_order_with_capacity};

use super::due::Due;
use super::survey::Survey;
use super::trouble::{self, Warnings};
use super::{Flow, Host, Role, checkpoints};
use crate::error::{Result, refused};

/// How often the partitions of known topics are counted.
const RECOUNT: Duration = Duration::from_secs(5);

/// The work of one task.
#[derive(Clone, Debug)]
pub struct Share {
    /// The first task also does what is done once for the whole connector.
    pub(super) is_first: bool,
    /// Partitions as `TOPIC-NUMBER`, or groups, with commas between them.
    list: String,
    items: BTreeSet<String>,
    /// The items of all tasks when the connector started, if they are known. Any other has come about since.
    at_start: Option<Arc<BTreeSet<String>>>,
}

impl Share {
    pub fn new(task: usize, list: &str, at_start: Option<Arc<BTreeSet<String>>>) -> Self {
        Self {
            is_first: task == 0,
            list: format!(",{list},"),
            items: list.split(',').map(str::to_owned).collect(),
            at_start,
        }
    }

    /// Whether it is all that the connector has started with.
    pub(super) fn is_whole(&self) -> bool {
        self.at_start.as_deref() == Some(&self.items)
    }

    pub(super) fn topics(&self) -> BTreeSet<&str> {
        self.items
            .iter()
            .filter_map(|item| Some(item.rsplit_once('-')?.0))
            .collect()
    }

    pub(super) fn has_partition(&self, partition: &TopicPartition) -> bool {
        self.items.contains(&partition.to_string())
    }

    pub(super) fn is_new(&self, partition: &TopicPartition) -> bool {
        self.at_start
            .as_ref()
            .is_some_and(|old| !old.contains(&partition.to_string()))
    }

    /// The name of a group may have commas itself.
    pub(super) fn has_group(&self, name: &str) -> bool {
        self.items.contains(name) || (name.contains(',') && self.list.contains(&format!(",{name},")))
    }
}

/// Tells `found` again and again what there is to divide, in the order that Kafka's connector has.
///
/// # Errors
/// The config is invalid, or the first look fails in a way that does not go away.
#[boxed(?Send)]
pub async fn watch_work<'a>(
    role: Role,
    config: &'a Properties,
    host: Host,
    found: &'a dyn Fn(Vec<String>),
) -> crate::Result<Infallible> {
    let flow = &Flow::of_connector(role, config, host)?;
    if !flow.is_enabled {
        found(Vec::new());
        return std::future::pending().await;
    }
    let (source, target) = (flow.source.admin().await?, flow.target.admin().await?);
    let pulse = async {
        trouble::watch(flow, &flow.source.alias, &source).await;
        std::future::pending().await
    };
    tokio::select! {
        end = keep_looking(role, flow, (&source, &target), found) => Ok(end?),
        never = pulse => never,
    }
}

async fn keep_looking(
    role: Role,
    flow: &Flow,
    (source, target): (&Admin, &Admin),
    found: &dyn Fn(Vec<String>),
) -> Result<Infallible> {
    let interval = match role {
        Role::Source => flow.refresh_topics.map(|every| every.min(RECOUNT)),
        _ => Some(flow.checkpoint_interval()),
    };
    let (mut refresh, mut names) = (Due::new(flow.refresh_topics), None);
    let (mut warnings, mut backoff, mut is_first) = (Warnings::default(), source.backoff(), true);
    loop {
        if refresh.take() {
            names = None;
        }
        let mut survey = Survey::new(flow, source, target);
        let items = match role {
            Role::Source => partitions(&mut survey, &mut names).await,
            _ => groups(flow, source).await,
        };
        let items = match items {
            Ok(items) if is_first && items.is_empty() && !survey.problems.is_empty() => {
                return Err(refused(survey.problems.remove(0)));
            }
            Ok(items) => items,
            Err(e) if is_first && !e.is_retriable() => return Err(e),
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
        is_first = false;
        match interval {
            Some(interval) => tokio::time::sleep(interval).await,
            // The worker may have failed to act on it.
            None => loop {
                tokio::time::sleep(RECOUNT).await;
                found(items.clone());
            },
        }
    }
}

/// Lists the topics first, unless their `names` are known.
async fn partitions(survey: &mut Survey<'_>, names: &mut Option<Vec<String>>) -> Result<Vec<String>> {
    let names = match names {
        Some(names) => names,
        None => names.insert(survey.names().await?),
    };
    let mut items = Vec::new();
    let listed = hash_map_order(survey.pairs(names).await?, |(topic, _)| topic.name.as_str());
    for (topic, _) in hash_map_order_with_capacity(listed.len(), listed, |(topic, _)| topic.name.as_str()) {
        items.extend((0..topic.partitions.len()).map(|number| format!("{}-{number}", topic.name)));
    }
    Ok(items)
}

/// Those with an offset in a mirrored topic. One that does not tell its offsets may have one.
async fn groups(flow: &Flow, source: &Admin) -> Result<Vec<String>> {
    let asked = Vec::from_iter(
        checkpoints::chosen_groups(flow, source)
            .await?
            .into_iter()
            .map(|name| (name, None)),
    );
    let mut names = Vec::new();
    for (group, offsets) in source.list_group_offsets(&asked, false).await {
        if offsets.map_or(true, |all| {
            all.into_iter()
                .any(|(partition, _)| flow.names.copies(&partition.topic))
        }) {
            names.push(group);
        }
    }
    names.sort();
    Ok(hash_map_order(names, String::as_str))
}
