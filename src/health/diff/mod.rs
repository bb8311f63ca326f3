//! Compares the settings of two clusters, for `kt cluster diff`.
//!
//! Each cluster is read into a map from [`Subject`] to [`Setting`], and the two maps are compared. `topics` reads the
//! topics, and `settings` everything else. What cannot be read is reported as unknown, never as equal or missing.

mod settings;
mod topics;

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::configs::changes::mean_the_same;
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::boxed;
use kt_formats::check::Truth;
pub use topics::Topics;

/// What no comparison covers.
pub const NOT_COMPARED: &str =
    "passwords, the brokers' ids, listeners, directories, TLS and SASL settings, records, and groups";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Kind {
    Topic,
    Partitions,
    Replicas,
    Config,
    Broker,
    Acl,
    Quota,
    User,
    Feature,
}

impl Kind {
    const ALL: [Self; 9] = [
        Self::Topic,
        Self::Partitions,
        Self::Replicas,
        Self::Config,
        Self::Broker,
        Self::Acl,
        Self::Quota,
        Self::User,
        Self::Feature,
    ];

    /// Whether a word names this kind, in the singular or the plural.
    fn is_named(self, word: &str) -> bool {
        word.trim_end_matches('s') == self.name().trim_end_matches('s')
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Topic => "topic",
            Self::Partitions => "partitions",
            Self::Replicas => "replicas",
            Self::Config => "config",
            Self::Broker => "broker",
            Self::Acl => "acl",
            Self::Quota => "quota",
            Self::User => "user",
            Self::Feature => "feature",
        }
    }
}

/// Identifies one setting, such as the config `retention.ms` of the resource `orders`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Subject {
    pub kind: Kind,
    pub resource: String,
    /// The name of the config, quota or feature. Empty if the kind and the resource identify the setting.
    pub name: String,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Setting {
    pub value: String,
    /// Whether the value is inherited: by a topic from the broker, or by a broker from Kafka's defaults.
    pub is_default: bool,
}

/// Some of one cluster's settings, such as its ACLs or the settings of one topic.
#[derive(Default)]
struct Settings(BTreeMap<Subject, Setting>);

impl Settings {
    /// Adds a setting that is not a default, and returns it. If the subject has a setting already, that one stays.
    fn add(&mut self, kind: Kind, resource: &str, name: &str, value: impl ToString) -> &mut Setting {
        let subject = Subject {
            kind,
            resource: resource.to_owned(),
            name: name.to_owned(),
        };
        self.0.entry(subject).or_insert(Setting {
            value: value.to_string(),
            is_default: false,
        })
    }
}

#[derive(Debug)]
pub struct Cluster {
    pub name: String,
    pub admin: Admin,
}

#[derive(Debug, Default)]
pub struct Comparison {
    /// The value in each cluster, if it has one.
    pub differences: BTreeMap<Subject, [Option<Setting>; 2]>,
    /// What could not be compared, and why.
    pub unknown: Vec<String>,
    pub topics_compared: usize,
    /// The names to skip that match no setting in either cluster.
    pub unmatched: BTreeSet<String>,
    /// What the user wants to ignore: kinds, and names of configs, quotas and features.
    skipped: Vec<String>,
}

impl Comparison {
    pub fn are_equal(&self) -> Truth {
        Truth::nothing_found(&self.differences, self.unknown.iter().cloned())
    }

    fn skips(&self, kind: Kind) -> bool {
        self.skipped.iter().any(|word| kind.is_named(word))
    }

    /// Returns the results of both clusters. If either has failed, records `what` as unknown and returns `None`.
    fn both<T>(&mut self, clusters: &[Cluster; 2], what: &str, results: [Result<T, ApiError>; 2]) -> Option<[T; 2]> {
        for (cluster, result) in clusters.iter().zip(&results) {
            if let Err(e) = result {
                self.unknown.push(format!(
                    "{}: cannot read {what}: {}",
                    cluster.name,
                    kt_common::survey::why(e)
                ));
            }
        }

        let [a, b] = results;
        Some([a.ok()?, b.ok()?])
    }

    /// Compares one part of the settings of both clusters, and records the differences.
    fn add(&mut self, [a, b]: [Settings; 2]) {
        for subject in a.0.keys().chain(b.0.keys()) {
            // If this name is one of those to skip, it has now matched a setting.
            self.unmatched.remove(&subject.name);

            let values = [a.0.get(subject), b.0.get(subject)];
            let is_equal = match values {
                [Some(a), Some(b)] if subject.name.ends_with("cleanup.policy") => policies(a) == policies(b),
                [Some(a), Some(b)] => mean_the_same(&a.value, &b.value),
                // A default that only one cluster has is not a difference, because Kafka releases add and remove
                // configs.
                _ => values.iter().flatten().all(|setting| setting.is_default),
            };

            if !is_equal && !self.skips(subject.kind) && !self.skipped.contains(&subject.name) {
                self.differences
                    .insert(subject.clone(), values.map(Option::<&Setting>::cloned));
            }
        }
    }
}

/// Splits a `cleanup.policy` into a set, so that `compact,delete` equals `delete,compact`.
fn policies(setting: &Setting) -> BTreeSet<&str> {
    setting.value.split(',').map(str::trim).collect()
}

/// Joins the distinct values that brokers or partitions have for a setting, as in `2 or 3`.
fn distinct(values: impl IntoIterator<Item = impl ToString>) -> String {
    let values: BTreeSet<_> = values.into_iter().map(|value| value.to_string()).collect();
    values.into_iter().collect::<Vec<_>>().join(" or ")
}

/// Compares two clusters. `skipped` lists what to ignore: kinds, and names of configs, quotas and features.
#[boxed]
pub async fn compare(clusters: &[Cluster; 2], topics: &Topics, skipped: Vec<String>) -> Comparison {
    // Each skipped word that is not a kind is a name. It counts as unmatched until a setting with that name is found.
    let skipped_names = skipped
        .iter()
        .filter(|word| !Kind::ALL.iter().any(|kind| kind.is_named(word)));
    let mut comparison = Comparison {
        unmatched: skipped_names.cloned().collect(),
        skipped,
        ..Comparison::default()
    };
    let [a, b] = clusters;

    if !comparison.skips(Kind::Topic) {
        topics::compare(clusters, topics, &mut comparison).await;
    }

    for part in settings::PARTS {
        if comparison.skips(part.kind) {
            continue;
        }

        let results = tokio::join!((part.read)(&a.admin), (part.read)(&b.admin));
        if let Some(settings) = comparison.both(clusters, part.title, results.into()) {
            comparison.add(settings);
        }
    }
    comparison
}
