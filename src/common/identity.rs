//! An [`Identity`] tells whether a cluster and its topics are the same as those that were seen earlier.
//!
//! Names and cluster ids are not enough: a topic can be created again, and all clusters that start from the same
//! container image have the same id. So an identity also has the brokers' addresses and the ids of topics. Topics that
//! are included only to recognize the cluster are called landmarks.
//!
//! Plans and journal entries store an identity. Before they are applied or undone, [`Identity::kinship`] compares it
//! with the cluster's present one.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::{Admin, format_topic_id};
use kt_client::router::{Target, Verdict};
use kt_client::wording::brief;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::{MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// The preferred landmark. Nearly every cluster has this topic, and never deletes it.
const LANDMARK: &str = "__consumer_offsets";
/// How many other topics serve as landmarks in a cluster without [`LANDMARK`].
const OTHER_LANDMARKS: usize = 8;
/// The first version of Metadata with topic ids, which came with Kafka 2.8.
const FIRST_WITH_IDS: i16 = 10;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Identity {
    pub cluster_id: Option<String>,
    /// The addresses that the brokers advertise.
    pub brokers: BTreeSet<String>,
    /// The ids of topics, by their names. Clusters before Kafka 2.8 have none.
    pub topics: BTreeMap<String, String>,
    /// The requested topics that the user is not authorized to describe. They may well exist.
    #[serde(skip)]
    pub hidden: BTreeSet<String>,
}

/// Whether a cluster is the one that was seen earlier. The texts say why not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kinship {
    Same,
    /// It has the same id and address, but may have been set up anew.
    InItsPlace(String),
    /// It has the same id, and nothing else in common.
    SameIdOnly(String),
    /// It has another cluster id.
    Other(String),
}

impl Kinship {
    /// Why it may be another cluster.
    pub fn doubt(&self) -> Option<&str> {
        match self {
            Self::Same => None,
            Self::InItsPlace(why) | Self::SameIdOnly(why) | Self::Other(why) => Some(why),
        }
    }

    /// Whether the cluster has another id or other addresses, as opposed to having been set up anew in the same place.
    pub fn is_elsewhere(&self) -> bool {
        matches!(self, Self::SameIdOnly(_) | Self::Other(_))
    }
}

/// Requests the metadata of these topics, or of all topics. Never causes a topic to be created.
pub async fn metadata(admin: &Admin, names: Option<&BTreeSet<String>>) -> Result<MetadataResponse, ApiError> {
    if let Some(names) = names {
        let names: Vec<&str> = names.iter().map(String::as_str).collect();

        if let Some(known) = admin.known_metadata("metadata", &names).await? {
            return Ok(known);
        }
    }

    let topic = |name: &String| {
        let name = TopicName(StrBytes::from_string(name.clone()));
        MetadataRequestTopic::default().with_name(Some(name))
    };
    let make_request = |version| {
        // Brokers without topic ids create an internal topic when a Metadata request names it.
        let is_safe_to_name = |name: &&String| version >= FIRST_WITH_IDS || *name != LANDMARK;
        let topics = names.map(|names| names.iter().filter(is_safe_to_name).map(topic).collect());

        MetadataRequest::default()
            .with_topics(topics)
            // A request for all topics creates none, whatever this flag says. The flag then keeps its default of true,
            // because versions before 4 cannot express false.
            .with_allow_auto_topic_creation(names.is_none())
    };
    admin
        .request("metadata", Target::Any, make_request, |_| Verdict::Done)
        .await
}

impl Identity {
    /// Reads the identity of the cluster, with the ids of these topics.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn read(admin: &Admin, mut topics: BTreeSet<String>) -> Result<Self, ApiError> {
        topics.insert(LANDMARK.to_owned());
        Self::fetch(admin, Some(&topics)).await
    }

    /// Reads the identity of the cluster, with the ids of all topics.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn read_all(admin: &Admin) -> Result<Self, ApiError> {
        Self::fetch(admin, None).await
    }

    /// Reads the current identity of the cluster, with the same topics as this one.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed]
    pub async fn read_again(&self, admin: &Admin) -> Result<Self, ApiError> {
        Self::read(admin, self.topics.keys().cloned().collect()).await
    }

    async fn fetch(admin: &Admin, names: Option<&BTreeSet<String>>) -> Result<Self, ApiError> {
        if admin.uses_controllers() {
            let cluster_id = admin.cluster().await?.cluster_id.clone();
            return Ok(Self {
                cluster_id,
                ..Self::default()
            });
        }
        Ok(Self::of(&metadata(admin, names).await?))
    }

    pub fn of(response: &MetadataResponse) -> Self {
        let mut identity = Self {
            cluster_id: response.cluster_id.as_ref().map(ToString::to_string),
            brokers: response
                .brokers
                .iter()
                .map(|broker| format!("{}:{}", broker.host, broker.port))
                .collect(),
            ..Self::default()
        };
        for topic in &response.topics {
            let Some(name) = &topic.name else { continue };

            if topic.error_code == ErrorCode::TOPIC_AUTHORIZATION_FAILED.code() {
                identity.hidden.insert(name.to_string());
            }
            identity.add_topic(name, topic.topic_id);
        }
        identity
    }

    pub fn add_topic(&mut self, name: &str, id: Uuid) {
        if !id.is_nil() {
            self.topics.insert(name.to_owned(), format_topic_id(&id));
        }
    }

    /// Adds landmarks, by which the cluster can be recognized later. Use it before an identity is stored.
    #[boxed]
    pub async fn with_landmarks(mut self, admin: &Admin) -> Self {
        if !self.topics.contains_key(LANDMARK)
            && let Ok(everything) = Self::read_all(admin).await
        {
            for (name, id) in everything.topics.into_iter().take(OTHER_LANDMARKS) {
                self.topics.entry(name).or_insert(id);
            }
        }
        self
    }

    /// Keeps only these topics, and the preferred landmark.
    pub fn narrowed(&self, topics: &BTreeSet<String>) -> Self {
        let names = topics.iter().map(String::as_str).chain([LANDMARK]);
        let known = names.filter_map(|name| self.topics.get_key_value(name));
        Self {
            cluster_id: self.cluster_id.clone(),
            brokers: self.brokers.clone(),
            topics: known.map(|(name, id)| (name.clone(), id.clone())).collect(),
            ..Self::default()
        }
    }

    /// Adds what was seen later.
    pub fn update(&mut self, later: Self) {
        self.cluster_id = later.cluster_id.or(self.cluster_id.take());
        self.brokers.extend(later.brokers);
        self.topics.extend(later.topics);
    }

    /// Decides whether `now` is the same cluster. `now` must have been read with the topics of `self`.
    pub fn kinship(&self, now: &Self) -> Kinship {
        if self.cluster_id != now.cluster_id {
            let [then, now] = [self, now].map(|identity| identity.cluster_id.as_deref().unwrap_or("unknown"));
            return Kinship::Other(format!("this is cluster {now}, not {then}"));
        }

        // Topic ids are random, so one shared id proves that this is the same cluster.
        if self.topics.iter().any(|(name, id)| now.topics.get(name) == Some(id)) {
            return Kinship::Same;
        }

        let has_addresses = !self.brokers.is_empty() && !now.brokers.is_empty();
        if has_addresses && self.brokers.is_disjoint(&now.brokers) {
            let [then, now] = [self, now].map(|identity| brief(&identity.brokers.iter().collect::<Vec<_>>()));
            return Kinship::SameIdOnly(format!(
                "this cluster has the same id, but its brokers are at {now}, not at {then}, and no topic is the same"
            ));
        }

        // There are no topic ids to compare if none were recorded, or if `now` was read from the controllers.
        if self.topics.is_empty() || now.brokers.is_empty() {
            return Kinship::Same;
        }

        // A hidden topic is no sign of a new cluster, unless another one shows that by its new id.
        let has_new_id = self.topics.keys().any(|name| self.is_replaced(name, now));
        if !has_new_id && self.is_hidden_in(now) {
            return Kinship::Same;
        }

        let names = brief(&self.topics.keys().collect::<Vec<_>>());
        Kinship::InItsPlace(format!(
            "the cluster may have been recreated: no topic that was seen in it is left ({names})"
        ))
    }

    /// Whether ACLs keep the topics from proving that `now` is the same cluster.
    pub fn is_hidden_in(&self, now: &Self) -> bool {
        let has_proof = self.topics.iter().any(|(name, id)| now.topics.get(name) == Some(id));

        !has_proof && self.topics.keys().any(|name| now.hidden.contains(name))
    }

    /// Whether the topic of this name has another id now.
    pub fn is_replaced(&self, topic: &str, now: &Self) -> bool {
        match (self.topics.get(topic), now.topics.get(topic)) {
            (Some(old_id), Some(new_id)) => old_id != new_id,
            _ => false,
        }
    }

    /// Returns a sentence if the cluster is a different one, and otherwise one for each of `topics` that was replaced.
    pub fn differences(&self, now: &Self, topics: &BTreeSet<String>) -> Vec<String> {
        let kinship = self.kinship(now);
        if kinship.is_elsewhere()
            && let Some(why) = kinship.doubt()
        {
            return vec![why.to_owned()];
        }

        // `__consumer_offsets` is practically never deleted, so a new id means a new cluster.
        if self.is_replaced(LANDMARK, now) {
            return vec!["the cluster has the same id and address, but was recreated".to_owned()];
        }
        let replaced = topics.iter().filter(|topic| self.is_replaced(topic, now));
        replaced
            .map(|topic| {
                let then = &self.topics[topic];
                let now = &now.topics[topic];
                format!("topic {topic} was deleted and created again: its id is {now}, not {then}")
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn identity(cluster: &str, broker: &str, topics: &[(&str, &str)]) -> Identity {
        let pair = |(name, id): &(&str, &str)| ((*name).to_owned(), (*id).to_owned());
        Identity {
            cluster_id: Some(cluster.to_owned()),
            brokers: [broker.to_owned()].into(),
            topics: topics.iter().map(pair).collect(),
            ..Identity::default()
        }
    }

    #[test]
    fn a_cluster_is_known_by_its_topics_and_else_by_its_address() {
        let then = identity("c", "a:1", &[("t", "1"), ("u", "2")]);
        let kinship = |now| then.kinship(&now);
        assert_eq!(kinship(identity("c", "b:1", &[("u", "2")])), Kinship::Same);
        assert!(matches!(
            kinship(identity("d", "a:1", &[("u", "2")])),
            Kinship::Other(_)
        ));
        assert!(matches!(
            kinship(identity("c", "b:1", &[("t", "3")])),
            Kinship::SameIdOnly(_)
        ));
        assert!(matches!(
            kinship(identity("c", "a:1", &[("t", "3")])),
            Kinship::InItsPlace(_)
        ));
        let without_ids = identity("c", "a:1", &[]);
        assert_eq!(without_ids.kinship(&without_ids), Kinship::Same);
    }

    #[test]
    fn only_the_topics_that_matter_make_a_difference() {
        let then = identity("c", "a:1", &[("t", "1"), ("u", "2"), ("gone", "3")]);
        let now = identity("c", "a:1", &[("t", "4"), ("u", "5"), ("new", "6")]);
        let topics = ["t", "gone", "new"].map(String::from).into();
        assert_eq!(
            then.differences(&now, &topics),
            ["topic t was deleted and created again: its id is 4, not 1"]
        );
    }
}
