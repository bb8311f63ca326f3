//! Reads what a mirror has left in its target: its positions, and the checkpoints of groups. `kt copy --verify` thereby
//! recognizes a mirrored topic, whether `kt mirror` or MirrorMaker 2 writes it.

use std::collections::HashMap;
use std::ops::ControlFlow;

use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_client::consumer::Received;
use kt_formats::TopicPartition;
use kt_records::storage::{self, Extent};
use serde::Deserialize;

use super::formats::{Checkpoint, Position};
use crate::error::Result;
use crate::transfer::source::Cluster;

/// The offset at which each group would resume in a partition of the target.
pub(crate) type Checkpoints = HashMap<(String, TopicPartition), i64>;

/// The internal topics of the mirrors that write to a cluster.
#[derive(Debug, Default)]
pub(crate) struct Traces {
    /// Each topic comes with the alias of its source.
    position_topics: Vec<(String, String)>,
    checkpoint_topics: Vec<(String, String)>,
}

/// The second part of a position's key.
#[derive(Deserialize)]
struct PositionKey {
    topic: String,
    partition: i32,
}

/// Whether a topic is one of a mirror's own, which no mirror copies.
pub(crate) fn is_internal(topic: &str) -> bool {
    (topic.starts_with("mm2") && topic.ends_with("internal")) || alias_of_checkpoints(topic).is_some()
}

/// Whether a mirror has written the record for itself. Its binary formats can look like those with a schema id.
#[cfg(feature = "schemas")]
pub(crate) fn is_own_record(topic: &str, record: &kt_formats::record::Record<'_>) -> bool {
    let key = record.key.unwrap_or_default();
    let value = record.value.unwrap_or_default();

    is_internal(topic) || (topic.ends_with(super::names::HEARTBEATS) && super::formats::is_heartbeat(key, value))
}

fn alias_of_positions(topic: &str) -> Option<&str> {
    topic.strip_prefix("mm2-offsets.")?.strip_suffix(".internal")
}

/// The separator, as in `a.checkpoints.internal`, may be another character.
fn alias_of_checkpoints(topic: &str) -> Option<&str> {
    let is_separator = |character: char| !character.is_alphanumeric();

    let rest = topic.strip_suffix("internal")?.strip_suffix(is_separator)?;
    rest.strip_suffix("checkpoints")?.strip_suffix(is_separator)
}

impl Traces {
    /// `topics` are all topics of the cluster.
    pub fn among(topics: &[String]) -> Self {
        let find = |alias_of: fn(&str) -> Option<&str>| {
            let with_alias = |topic: &String| Some((topic.clone(), alias_of(topic)?.to_owned()));
            topics.iter().filter_map(with_alias).collect()
        };

        Self {
            position_topics: find(alias_of_positions),
            checkpoint_topics: find(alias_of_checkpoints),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.position_topics.is_empty() && self.checkpoint_topics.is_empty()
    }

    /// Whether `copy` is the name that one of the mirrors gives to `topic` by default, such as `a.orders`.
    pub fn has_prefixed(&self, topic: &str, copy: &str) -> bool {
        let Some(prefix) = copy.strip_suffix(topic) else {
            return false;
        };
        let prefix = prefix.trim_end_matches(|character: char| !character.is_alphanumeric());

        let mut topics = self.position_topics.iter().chain(&self.checkpoint_topics);
        topics.any(|(_, alias)| alias == prefix)
    }

    /// Returns the next offset to mirror, for each partition of a source that has a position.
    pub async fn positions(&self, target: &Cluster) -> HashMap<TopicPartition, i64> {
        let mut positions = HashMap::new();

        read(target, &self.position_topics, |key, value| {
            if let Ok((_connector, key)) = serde_json::from_slice::<(String, PositionKey)>(key)
                && let Ok(position) = serde_json::from_slice::<Position>(value)
            {
                positions.insert(TopicPartition::new(key.topic, key.partition), position.offset + 1);
            }
        })
        .await;
        positions
    }

    pub async fn checkpoints(&self, target: &Cluster) -> Checkpoints {
        let mut checkpoints = HashMap::new();

        read(target, &self.checkpoint_topics, |key, value| {
            if let Some(checkpoint) = Checkpoint::read(key, value) {
                checkpoints.insert((checkpoint.group, checkpoint.partition), checkpoint.downstream);
            }
        })
        .await;
        checkpoints
    }
}

/// Visits the key and the value of each record. A topic that the user cannot read counts as empty, so that what it
/// would have explained remains a difference.
async fn read(cluster: &Cluster, topics: &[(String, String)], mut each: impl FnMut(&[u8], &[u8])) {
    for (topic, _) in topics {
        let _ = read_topic(cluster, topic, |record| {
            if let (Some(key), Some(value)) = (record.key, record.value) {
                each(key, value);
            }
            ControlFlow::Continue(())
        })
        .await;
    }
}

async fn read_topic(cluster: &Cluster, topic: &str, each: impl FnMut(&Received<'_>) -> ControlFlow<()>) -> Result {
    let described = storage::describe_new(&cluster.admin, &[topic.to_owned()]).await?;
    let partitions = described[0]
        .partitions
        .iter()
        .map(|state| TopicPartition::new(topic, state.partition));

    let list_offsets = |spec| storage::offsets(&cluster.admin, partitions.clone(), spec, IsolationLevel::ReadCommitted);
    let (starts, ends) = tokio::try_join!(list_offsets(OffsetSpec::Earliest), list_offsets(OffsetSpec::Latest))?;

    let extents = partitions.map(|partition| Extent {
        offsets: starts[&partition]..ends[&partition],
        partition,
    });
    Ok(storage::read_committed(&cluster.props, extents.collect(), each).await?)
}
