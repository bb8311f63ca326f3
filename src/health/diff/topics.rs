//! Compares the topics of two clusters, with their effective configs.

use std::collections::BTreeSet;
use std::fmt;

use kt_changes::configs::{TOPICS_AT_ONCE, configs};
use kt_changes::reassign::throttles;
use kt_changes::topics::changes::{Definition, visible_definitions};
use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigEntry, ConfigSource, ResourceType};
use kt_common::visible::Visible;
use kt_common::{Names, survey, visibility};
use kt_formats::check::Truth;

use super::{Cluster, Comparison, Kind, Settings, distinct};

#[non_exhaustive]
pub enum Topics {
    /// All topics except those that begin with `_`, which belong to Kafka and its services. `kt export` does the same.
    All,
    Matching(Names),
    Named(BTreeSet<String>),
}

impl fmt::Debug for Topics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Topics").finish_non_exhaustive()
    }
}

impl Topics {
    fn contains(&self, name: &str) -> bool {
        match self {
            Self::All => !name.starts_with('_'),
            Self::Matching(matches) => matches(name),
            Self::Named(names) => names.contains(name),
        }
    }

    /// Lists the selected topics, and returns whether the list is complete. ACLs can hide a topic from the metadata, so
    /// the brokers' log directories are checked for other topics.
    async fn list(&self, admin: &Admin) -> Result<(BTreeSet<String>, Truth), ApiError> {
        if let Self::Named(names) = self {
            return Ok((names.clone(), Truth::Yes));
        }

        let cluster = survey::metadata(admin).await?;
        let brokers: Vec<_> = cluster.brokers.iter().map(|broker| broker.id).collect();
        let names: BTreeSet<_> = cluster
            .topics
            .iter()
            .map(|topic| topic.name.to_string())
            .filter(|name| self.contains(name))
            .collect();

        let is_complete =
            visibility::sees_topics_on(admin, &brokers, |name| self.contains(name) && !names.contains(name)).await;
        Ok((names, is_complete))
    }
}

pub async fn compare(clusters: &[Cluster; 2], topics: &Topics, comparison: &mut Comparison) {
    let [a, b] = clusters;
    let names = names_in_either(clusters, topics, comparison).await;

    for chunk in names.chunks(TOPICS_AT_ONCE) {
        let (in_a, in_b) = tokio::join!(read(&a.admin, chunk), read(&b.admin, chunk));

        for (name, results) in chunk.iter().zip(in_a.into_iter().zip(in_b)) {
            match comparison.both(clusters, &format!("topic {name}"), results.into()) {
                // A cluster could not be read, and `both` has recorded the topic as unknown.
                None => {}
                Some([Some(a), Some(b)]) => {
                    comparison.topics_compared += 1;
                    comparison.add([a, b]);
                }
                Some([None, None]) => comparison.unknown.push(format!("neither cluster has the topic {name}")),
                // Only one of the clusters has the topic.
                Some(sides) => comparison.add(sides.map(|side| presence(name, side.is_some()))),
            }
        }
    }
}

async fn names_in_either(clusters: &[Cluster; 2], topics: &Topics, comparison: &mut Comparison) -> Vec<String> {
    let results = tokio::join!(topics.list(&clusters[0].admin), topics.list(&clusters[1].admin));
    let Some(lists) = comparison.both(clusters, "the topics", results.into()) else {
        return Vec::new();
    };

    let mut in_either = BTreeSet::new();
    for (cluster, (names, is_complete)) in clusters.iter().zip(lists) {
        in_either.extend(names);
        if let Truth::Unknown(why) = is_complete {
            comparison
                .unknown
                .push(format!("{}: {why}; choose topics with --topic", cluster.name));
        }
    }

    if in_either.is_empty() && matches!(topics, Topics::Matching(_)) {
        comparison
            .unknown
            .push("no topic in either cluster matches the pattern".to_owned());
    }
    in_either.into_iter().collect()
}

/// Reads the settings of topics. The result is `None` for a topic that does not exist.
async fn read(admin: &Admin, names: &[String]) -> Vec<Result<Option<Settings>, ApiError>> {
    let (definitions, entries) = tokio::join!(
        visible_definitions(admin, names),
        configs(admin, ResourceType::Topic, names)
    );

    let described = names.iter().zip(definitions).zip(entries);
    described
        .map(|((name, definition), entries)| match definition? {
            Some(Visible::All(definition)) => Ok(Some(settings(name, &definition, entries?))),
            Some(Visible::Part(_, reason)) => Err(ApiError::kafka(format!("it may be moving: {reason}"))),
            None => Ok(None),
        })
        .collect()
}

/// Returns settings that only say whether a topic exists. They are compared if just one cluster has the topic.
fn presence(topic: &str, exists: bool) -> Settings {
    let mut settings = Settings::default();
    if exists {
        settings.add(Kind::Topic, topic, "", "exists");
    }
    settings
}

fn settings(topic: &str, definition: &Definition, entries: Vec<ConfigEntry>) -> Settings {
    let mut settings = Settings::default();
    settings.add(Kind::Partitions, topic, "", definition.partition_count());
    settings.add(
        Kind::Replicas,
        topic,
        "",
        distinct(definition.replicas.iter().map(Vec::len)),
    );

    // The lists of throttled replicas belong to a reassignment in one cluster, so they are not compared.
    for entry in entries.into_iter().filter(|entry| !throttles::is_mark(&entry.name)) {
        let setting = settings.add(Kind::Config, topic, &entry.name, entry.value.unwrap_or_default());
        setting.is_default = entry.source != ConfigSource::DynamicTopicConfig;
    }
    settings
}
