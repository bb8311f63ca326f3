//! Looks up topics and the leaders of their partitions, for the consumer and the producer.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use kt_formats::topic_name;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::metadata_response::MetadataResponseTopic;
use kt_formats::wire::messages::{MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;
use uuid::Uuid;

use super::router::{Target, Verdict};
use crate::admin::Admin;
use crate::error::ApiError;

/// The first Metadata version in which a client can forbid the creation of topics.
pub(crate) const FIRST_WITH_CREATION_FLAG: i16 = 4;
/// The first Metadata version with a topic's authorized operations (KIP-430).
const FIRST_WITH_OPERATIONS: i16 = 8;
/// The first Metadata version with topic ids, which came with Kafka 2.8.
const FIRST_WITH_IDS: i16 = 10;

/// Whether two topic ids prove that the topics differ. A nil id proves nothing: brokers before Kafka 2.8 send no ids.
pub fn is_other_topic(id: Uuid, other_id: Uuid) -> bool {
    id != other_id && !id.is_nil() && !other_id.is_nil()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Leader {
    pub broker: i32,
    /// The leader epoch, or -1 before Kafka 2.1.
    pub epoch: i32,
}

#[derive(Clone, Debug)]
pub(crate) struct Topic {
    pub id: Uuid,
    pub is_internal: bool,
    /// Indexed by partition number. An entry is `None` while the partition has no leader.
    pub leaders: Vec<Option<Leader>>,
}

impl Topic {
    pub fn partitions(&self) -> i32 {
        i32::try_from(self.leaders.len()).unwrap_or(i32::MAX)
    }

    pub fn leader(&self, partition: i32) -> Option<Leader> {
        *self.leaders.get(usize::try_from(partition).ok()?)?
    }
}

/// What a Metadata response says about one topic.
#[derive(Clone, Debug)]
pub(crate) enum Answer {
    Exists(Topic),
    /// The broker does not know the topic. Its metadata may lag behind that of other brokers.
    Absent,
    /// The broker cannot describe the topic yet, for example because the topic is being created.
    Pending,
    /// The error is not retriable, for example a missing permission or an invalid name.
    Refused(ApiError),
}

/// Which topics to look up.
#[derive(Clone, Copy, Debug)]
pub(crate) enum TopicScope<'a> {
    All,
    Named(&'a [Arc<str>]),
    /// Like `Named`, but brokers with `auto.create.topics.enable` create the missing topics.
    NamedOrNew(&'a [Arc<str>]),
}

impl TopicScope<'_> {
    pub fn request(self, version: i16) -> MetadataRequest {
        let topic = |name: &Arc<str>| {
            let name = TopicName(StrBytes::from_string(name.to_string()));
            MetadataRequestTopic::default().with_name(Some(name))
        };
        let topics = match self {
            TopicScope::All => None,
            TopicScope::Named(names) | TopicScope::NamedOrNew(names) => Some(names.iter().map(topic).collect()),
        };

        let forbids_creation = matches!(self, TopicScope::Named(_)) && version >= FIRST_WITH_CREATION_FLAG;
        MetadataRequest::default()
            .with_topics(topics)
            .with_allow_auto_topic_creation(!forbids_creation)
    }
}

/// The topics and groups that a command line names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Named {
    topics: BTreeSet<Arc<str>>,
    pub(super) has_configs: bool,
    has_offsets_topic: bool,
    pub(super) groups: Vec<String>,
}

impl Named {
    /// More names may need several requests, which the command pages itself.
    const MAX_NAMES: usize = 100;

    /// Leaves out patterns, and any other text that cannot be a topic's name.
    pub fn topics(names: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let mut named = Self::default();

        for name in names {
            if named.topics.len() < Self::MAX_NAMES && crate::topic_name::is_legal(name.as_ref()) {
                named.topics.insert(name.as_ref().into());
            }
        }
        named
    }

    /// Only for a command that would read the topics' configs anyway, because a denied request shows up in audit logs.
    #[must_use]
    pub fn with_configs_if(self, has_configs: bool) -> Self {
        Self { has_configs, ..self }
    }

    /// Adds `__consumer_offsets`, by whose id a plan recognizes its cluster.
    #[must_use]
    pub fn with_offsets_topic_if(self, has_offsets_topic: bool) -> Self {
        Self {
            has_offsets_topic,
            ..self
        }
    }

    #[must_use]
    pub fn with_groups(self, groups: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self {
            groups: groups.into_iter().take(Self::MAX_NAMES).map(Into::into).collect(),
            ..self
        }
    }

    pub(super) fn topic_names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.topics.iter()
    }

    fn request(&self, version: i16) -> MetadataRequest {
        // Brokers without topic ids create an internal topic when a request names it.
        if version < FIRST_WITH_IDS {
            return TopicScope::Named(&[]).request(version);
        }

        let mut names = self.topics.clone();
        if self.has_offsets_topic {
            names.insert(topic_name::GROUP_METADATA.into());
        }

        let names: Vec<_> = names.into_iter().collect();
        TopicScope::Named(&names)
            .request(version)
            .with_include_topic_authorized_operations(true)
    }
}

/// The metadata that a command will need first. The client requests it together with the list of brokers, which saves a
/// round trip.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Prefetch {
    AllTopics,
    /// For a client of [`Admin::reading_once`].
    Named(Named),
    Topic(Arc<str>),
    /// A topic, and a producer id if the producer is idempotent.
    Producer {
        topic: Arc<str>,
        is_idempotent: bool,
    },
    /// The same, and the topic's configs, which tell whether it is compacted.
    ProducerOfKeys {
        topic: Arc<str>,
        is_idempotent: bool,
    },
}

impl Prefetch {
    /// Whether it is for this topic alone.
    pub(crate) fn is_for(&self, name: &str) -> bool {
        match self {
            Self::Topic(topic) | Self::Producer { topic, .. } | Self::ProducerOfKeys { topic, .. } => **topic == *name,
            Self::AllTopics | Self::Named(_) => false,
        }
    }

    pub(crate) fn is_of_writer(&self) -> bool {
        matches!(self, Self::Producer { .. } | Self::ProducerOfKeys { .. })
    }

    pub(super) fn request(&self, version: i16) -> MetadataRequest {
        let scope = match self {
            Self::Named(named) => return named.request(version),
            Self::AllTopics => TopicScope::All,
            Self::Topic(topic) | Self::Producer { topic, .. } | Self::ProducerOfKeys { topic, .. } => {
                TopicScope::Named(std::slice::from_ref(topic))
            }
        };

        // They tell a writer whether it may read the topic's configs.
        let with_operations = self.is_of_writer() && version >= FIRST_WITH_OPERATIONS;
        scope
            .request(version)
            .with_include_topic_authorized_operations(with_operations)
    }
}

#[derive(Debug, Default)]
pub(crate) struct Metadata {
    pub brokers: HashSet<i32>,
    pub topics: BTreeMap<Arc<str>, Answer>,
}

impl Metadata {
    /// Returns `None` unless the cache has recent metadata for all these topics.
    pub fn cached(admin: &Admin, names: &[Arc<str>]) -> Option<Self> {
        let view = admin.router.cache().view()?;

        let mut topics = BTreeMap::new();
        for name in names {
            let topic = admin.cached_topic(name)?;
            topics.insert(name.clone(), Answer::Exists(Topic::clone(&topic)));
        }

        Some(Self {
            brokers: view.nodes.keys().copied().collect(),
            topics,
        })
    }

    /// Sends a Metadata request to any broker, and updates the cache from the response.
    pub async fn fetch(admin: &Admin, scope: TopicScope<'_>) -> Result<Self, ApiError> {
        let make = |version| scope.request(version);
        let response = admin
            .request("metadata", Target::Any, make, retry_without_brokers)
            .await?;
        admin.update_cache(&response);

        let mut metadata = Self::default();
        metadata
            .brokers
            .extend(response.brokers.iter().map(|broker| broker.node_id.0));
        for topic in &response.topics {
            if let Some(name) = &topic.name {
                metadata.topics.insert(name.as_str().into(), answer(name, topic));
            }
        }
        Ok(metadata)
    }
}

/// Retries a response without brokers. It comes from a broker that has just started, and knows no topics either.
fn retry_without_brokers(response: &MetadataResponse) -> Verdict {
    if response.brokers.is_empty() {
        return Verdict::Retry(ErrorCode::LEADER_NOT_AVAILABLE.into());
    }

    Verdict::Done
}

/// Interprets one topic's entry in a Metadata response.
pub(crate) fn answer(name: &str, topic: &MetadataResponseTopic) -> Answer {
    match ErrorCode::from(topic.error_code) {
        ErrorCode::NONE if !topic.partitions.is_empty() => {}
        ErrorCode::NONE => return Answer::Pending,
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return Answer::Absent,
        code if code.is_retriable() => return Answer::Pending,
        code => return Answer::Refused(refusal(code, name)),
    }

    let mut leaders = vec![None; topic.partitions.len()];
    for partition in &topic.partitions {
        let has_leader = partition.leader_id.0 >= 0 && partition.error_code != ErrorCode::LEADER_NOT_AVAILABLE.code();
        let index = usize::try_from(partition.partition_index).unwrap_or(usize::MAX);
        if has_leader && let Some(leader) = leaders.get_mut(index) {
            *leader = Some(Leader {
                broker: partition.leader_id.0,
                epoch: partition.leader_epoch,
            });
        }
    }

    Answer::Exists(Topic {
        id: topic.topic_id,
        is_internal: topic.is_internal,
        leaders,
    })
}

/// A broker's error about a topic, in the words of Java's clients.
pub(crate) fn refusal(code: ErrorCode, topic: &str) -> ApiError {
    match code {
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
            ApiError::with_text(code, format!("Not authorized to access topics: [{topic}]"))
        }
        ErrorCode::INVALID_TOPIC_EXCEPTION => ApiError::with_text(code, format!("Invalid topics: [{topic}]")),
        _ => code.into(),
    }
}
