//! What a test measured: the cluster, the topic and the settings. It is part of the result, so that `compare` can tell
//! whether two runs are alike.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_client::{ConnectConfig, config_def};
use kt_formats::boxed;
use serde::{Deserialize, Serialize};

use crate::library::Library;

/// A result must not wait long for a cluster that has gone away during its test.
const ASK_TIMEOUT: Duration = Duration::from_secs(10);

/// The fields are null if the cluster did not tell, and missing in the results of earlier releases.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Setup {
    pub cluster_id: Option<String>,
    pub bootstrap_servers: Option<String>,
    pub brokers: Option<usize>,
    /// Several are separated by commas.
    pub topic: Option<String>,
    /// Of all topics.
    pub partitions: Option<usize>,
    /// The most replicas that a partition has.
    pub replication_factor: Option<usize>,
    /// `native` or `librdkafka`.
    pub library: Option<String>,
    pub library_version: Option<String>,
    /// Options, without dashes in front, and the client's properties.
    pub settings: BTreeMap<String, String>,
}

/// Whether a property is reported. Secrets cannot be among them: of the keys that Kafka's clients define, all are left
/// out that say who the client is, and so are all other keys.
fn is_reported(key: &str) -> bool {
    const WHO: [&str; 5] = ["sasl.", "ssl.", "security.", "config.providers", "bootstrap."];
    const HOW: [&str; 3] = ["security.protocol", "sasl.mechanism", "ssl.protocol"];
    let says_who = WHO.iter().any(|start| key.starts_with(start)) || key.ends_with(".id");
    let is_librdkafkas = Library::Librdkafka.has_own_property(key);

    HOW.contains(&key) || is_librdkafkas || (config_def::is_defined(key) && !says_who && !config_def::is_password(key))
}

impl Setup {
    /// Describes a test with these properties. Asks the cluster only if the result `is_saved`.
    #[boxed]
    pub async fn find(is_saved: bool, library: Library, props: &Properties, topics: &[String]) -> Self {
        let mut setup = Self::of(props, topics);
        setup.library = Some(library.to_string());
        setup.library_version = Some(library.version());

        if is_saved {
            // The test itself reports what is wrong with the cluster.
            let _ = setup.ask(props, topics).await;
        }
        setup
    }

    fn of(props: &Properties, topics: &[String]) -> Self {
        let topics: BTreeSet<&str> = topics.iter().map(String::as_str).collect();
        let mut setup = Self {
            bootstrap_servers: props.get("bootstrap.servers").map(str::to_owned),
            topic: Some(Vec::from_iter(topics).join(",")),
            ..Self::default()
        };

        setup.add_properties("", props);
        setup
    }

    /// Adds the properties that may be reported, each under its key behind `prefix`.
    pub(crate) fn add_properties(&mut self, prefix: &str, props: &Properties) {
        for (key, value) in props.iter().filter(|(key, _)| is_reported(key)) {
            self.settings.insert(format!("{prefix}{key}"), value.trim().to_owned());
        }
    }

    async fn ask(&mut self, props: &Properties, topics: &[String]) -> Option<()> {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await.ok()?;
        let admin = admin.with_timeout(ASK_TIMEOUT);

        let cluster = admin.cluster().await.ok()?;
        (self.cluster_id, self.brokers) = (cluster.cluster_id.clone(), Some(cluster.nodes.len()));
        let mut partitions = Vec::new();
        for (_, topic) in admin.describe_topics(topics, false).await {
            partitions.extend(topic.ok()?.partitions);
        }
        self.partitions = Some(partitions.len());
        self.replication_factor = partitions.iter().map(|partition| partition.replicas.len()).max();
        Some(())
    }

    /// Adds an option to the settings, if it has a value.
    pub fn set_option(&mut self, option: impl Display, value: Option<impl Display>) {
        self.settings
            .extend(value.map(|value| (option.to_string(), value.to_string())));
    }

    /// What is known of the cluster and the topic, by name.
    pub fn facts(&self) -> impl Iterator<Item = (&'static str, String)> {
        let number = |n: Option<usize>| n.map(|n| n.to_string());
        let all = [
            ("cluster", self.cluster_id.clone()),
            ("servers", self.bootstrap_servers.clone()),
            ("brokers", number(self.brokers)),
            ("topic", self.topic.clone()),
            ("partitions", number(self.partitions)),
            ("replication factor", number(self.replication_factor)),
            ("library", self.library.clone()),
            ("library version", self.library_version.clone()),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?)))
    }

    /// What differs between two runs: its name, and the two values.
    pub fn differences(&self, other: &Self) -> Vec<(String, String, String)> {
        // One cluster has many addresses.
        let has_ids = self.cluster_id.is_some() && other.cluster_id.is_some();
        let theirs: BTreeMap<_, _> = other.facts().collect();
        let facts = self.facts().filter(|(name, _)| !(has_ids && *name == "servers"));
        let facts = facts.filter_map(|(name, a)| Some((name.to_owned(), a, theirs.get(name)?.clone())));
        let keys: BTreeSet<&String> = self.settings.keys().chain(other.settings.keys()).collect();
        let value = |of: &Self, key| of.settings.get(key).map_or("no value", String::as_str).to_owned();
        let settings = keys
            .into_iter()
            .map(|key| (key.clone(), value(self, key), value(other, key)));
        facts.chain(settings).filter(|(_, a, b)| a != b).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn setup(pairs: &[(&str, &str)]) -> Setup {
        Setup::of(&pairs.iter().copied().collect(), &["t".to_owned()])
    }

    #[test]
    fn secrets_and_identities_are_left_out() {
        let keys = [
            "sasl.jaas.config",
            "ssl.key.password",
            "sasl.oauthbearer.token.endpoint.url",
            "basic.auth.user.info",
            "config.providers.vault.param.token",
            "client.id",
            "group.id",
            "transactional.id",
            "linger.ms",
            "security.protocol",
        ];
        let settings = setup(&keys.map(|key| (key, "x"))).settings;
        assert_eq!(Vec::from_iter(settings.keys()), ["linger.ms", "security.protocol"]);
    }

    #[test]
    fn servers_count_only_if_the_cluster_is_not_known() {
        let mut a = setup(&[("bootstrap.servers", "a:1"), ("acks", "1")]);
        let mut b = setup(&[("bootstrap.servers", "b:1")]);
        let names = |a: &Setup, b: &Setup| Vec::from_iter(a.differences(b).into_iter().map(|(name, ..)| name));
        a.cluster_id = Some("c".to_owned());
        assert_eq!(names(&a, &b), ["servers", "acks"]);
        b.cluster_id = a.cluster_id.clone();
        assert_eq!(a.differences(&b), [("acks".into(), "1".into(), "no value".into())]);
    }
}
