//! What a consumer knows about its topics. Every Metadata response that refreshes them is compared with the catalog,
//! and a difference becomes a [`Change`]: the topic has grown, or was created, deleted or created again.
//!
//! Brokers learn of changes at different times, so consecutive responses can contradict each other. The catalog
//! therefore never lowers a partition count, waits before it considers a topic deleted, and ignores the previous id of
//! a recreated topic for a while.
//!
//! An *incarnation* is one life of a topic name, from creation to deletion. A position in a partition is valid only for
//! the incarnation that it was read from. A consumer with a *pattern* reads all topics that match a regular expression.
//!
//! The consumer's background thread updates the catalog with the `note_` methods. The tasks that fetch also store here
//! which partitions they have read.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_formats::TopicPartition;
use uuid::Uuid;

use super::fetch::evidence::Fingerprint;
use crate::net::metadata::{Leader, Topic, is_other_topic};

/// How long a topic must be missing to count as deleted, because one broker's metadata may lag behind.
pub(crate) const DELETION_DELAY: Duration = Duration::from_secs(1);
/// For this long after a topic was recreated, a response with its previous id is attributed to a lagging broker.
const FORMER_ID_IGNORED_FOR: Duration = Duration::from_secs(10);

/// A topic's id and partition count at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownTopic {
    pub name: Arc<str>,
    /// Nil before Kafka 2.8.
    pub id: Uuid,
    pub partitions: i32,
}

/// Identifies a topic from its creation to its deletion. Later incarnations compare as greater. Unlike a topic id, an
/// incarnation also exists before Kafka 2.8, and before the first Metadata response.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Incarnation(u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ChangeKind {
    /// Partitions were added. `from` is the previous count.
    Grown {
        from: i32,
    },
    Created,
    Recreated,
    Deleted,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Change {
    pub kind: ChangeKind,
    pub topic: KnownTopic,
    pub incarnation: Incarnation,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Presence {
    /// No response has mentioned the topic yet.
    #[default]
    Unknown,
    Present,
    /// The topic is missing, but not for long enough to count as deleted.
    MissingSince(Instant),
    Absent,
}

#[derive(Clone, Copy, Debug)]
struct Recreation {
    /// The topic's id before it was deleted and created again.
    former_id: Uuid,
    noticed_at: Instant,
}

/// What is known about the current incarnation of one topic.
#[derive(Debug, Default)]
struct Entry {
    incarnation: Incarnation,
    presence: Presence,
    id: Uuid,
    /// 0 if the topic has never been seen.
    partitions: i32,
    /// How many partitions this incarnation had when the consumer started.
    initial_partitions: i32,
    last_recreation: Option<Recreation>,
    /// The leader of each partition in the last Metadata response.
    leaders: Vec<Option<Leader>>,
    /// The partitions in which a fetch has succeeded, each with the fingerprint of its log if one was taken. A
    /// fingerprint identifies one record, and reveals a recreated topic on clusters that fetch by topic name.
    fetched: HashMap<i32, Option<Fingerprint>>,
}

impl Entry {
    /// Whether `id` is the topic's id from before a recent recreation, which a lagging broker may still report.
    fn is_stale_id(&self, id: Uuid, now: Instant) -> bool {
        let Some(recreation) = self.last_recreation else {
            return false;
        };
        let is_former_id = !id.is_nil() && id == recreation.former_id;

        is_former_id && now < recreation.noticed_at + FORMER_ID_IGNORED_FOR
    }
}

#[derive(Debug, Default)]
pub(crate) struct Catalog {
    topics: BTreeMap<Arc<str>, Entry>,
    /// Whether all topics that match the consumer's pattern have been listed once. Any topic that appears afterwards is
    /// new. Always false for a consumer without a pattern.
    has_listed_pattern: bool,
    last_incarnation: Incarnation,
}

impl Catalog {
    /// Starts from the topics as the caller saw them, so that changes before the consumer's first refresh are reported.
    pub(super) fn new(known: &[KnownTopic], has_listed_pattern: bool) -> Self {
        let mut catalog = Self::default();
        for topic in known {
            catalog.note_present(topic, Instant::now());
        }
        catalog.has_listed_pattern = has_listed_pattern;
        catalog
    }

    fn next_incarnation(&mut self) -> Incarnation {
        self.last_incarnation.0 += 1;
        self.last_incarnation
    }

    fn entry(&mut self, name: &Arc<str>) -> &mut Entry {
        self.topics.entry(name.clone()).or_insert_with(|| {
            self.last_incarnation.0 += 1;
            Entry {
                incarnation: self.last_incarnation,
                ..Entry::default()
            }
        })
    }

    /// The topic's current incarnation. Adds the topic to the catalog if needed, so that its metadata is refreshed.
    pub fn incarnation(&mut self, name: &Arc<str>) -> Incarnation {
        self.entry(name).incarnation
    }

    /// Whether this incarnation of a topic still exists, as far as the catalog knows.
    pub fn is_alive(&self, name: &str, incarnation: Incarnation) -> bool {
        let entry = self.topics.get(name);
        entry.is_some_and(|entry| entry.incarnation == incarnation && entry.presence != Presence::Absent)
    }

    /// The id of a topic, or `None` if `incarnation` is no longer the current one.
    pub(super) fn id(&self, name: &str, incarnation: Incarnation) -> Option<Uuid> {
        let entry = self.topics.get(name)?;
        (entry.incarnation == incarnation).then_some(entry.id)
    }

    /// Whether a partition was created after the consumer started.
    #[cfg(feature = "librdkafka")]
    pub fn is_new(&self, partition: &TopicPartition) -> bool {
        let Some(entry) = self.topics.get(&partition.topic) else {
            return false;
        };
        entry.presence != Presence::Unknown && partition.partition >= entry.initial_partitions
    }

    pub(super) fn names(&self) -> Vec<Arc<str>> {
        self.topics.keys().cloned().collect()
    }

    pub(super) fn note_pattern_listed(&mut self) {
        self.has_listed_pattern = true;
    }

    /// Notes that a Metadata response lists a topic. Returns what has changed, if anything.
    pub(super) fn note_present(&mut self, topic: &KnownTopic, now: Instant) -> Option<Change> {
        let has_listed_pattern = self.has_listed_pattern;
        let entry = self.entry(&topic.name);

        if entry.is_stale_id(topic.id, now) {
            return None;
        }

        let previous = std::mem::replace(&mut entry.presence, Presence::Present);
        // Without topic ids, the only sign of a recreation in the metadata is that the topic was absent in between.
        let has_returned_without_id = previous == Presence::Absent && topic.id.is_nil();
        // The first response about a topic is no change, unless the topic has appeared after the pattern was listed.
        let is_baseline = previous == Presence::Unknown && !has_listed_pattern;

        let kind = if is_baseline {
            entry.initial_partitions = topic.partitions;
            None
        } else if entry.partitions == 0 {
            // No earlier response has listed the topic.
            Some(ChangeKind::Created)
        } else if is_other_topic(entry.id, topic.id) || has_returned_without_id {
            return Some(self.note_recreated(topic, now));
        } else if topic.partitions > entry.partitions {
            Some(ChangeKind::Grown { from: entry.partitions })
        } else {
            None
        };

        entry.partitions = entry.partitions.max(topic.partitions);
        if !topic.id.is_nil() {
            entry.id = topic.id;
        }

        kind.map(|kind| Change {
            kind,
            topic: topic.clone(),
            incarnation: entry.incarnation,
        })
    }

    /// Starts the next incarnation of a topic.
    pub(super) fn note_recreated(&mut self, topic: &KnownTopic, now: Instant) -> Change {
        let incarnation = self.next_incarnation();
        let entry = self.entry(&topic.name);
        *entry = Entry {
            incarnation,
            presence: Presence::Present,
            id: topic.id,
            partitions: topic.partitions,
            last_recreation: Some(Recreation {
                former_id: entry.id,
                noticed_at: now,
            }),
            ..Entry::default()
        };
        Change {
            kind: ChangeKind::Recreated,
            topic: topic.clone(),
            incarnation,
        }
    }

    /// Notes that a Metadata response lacks a topic. Returns a change once it has been missing for [`DELETION_DELAY`].
    pub(super) fn note_missing(&mut self, name: &Arc<str>, now: Instant) -> Option<Change> {
        let entry = self.topics.get_mut(name)?;

        let mut change = None;
        match entry.presence {
            Presence::Present => entry.presence = Presence::MissingSince(now),
            Presence::MissingSince(since) if now < since + DELETION_DELAY => {}
            Presence::MissingSince(_) => {
                entry.presence = Presence::Absent;
                change = Some(Change {
                    kind: ChangeKind::Deleted,
                    topic: KnownTopic {
                        name: name.clone(),
                        id: entry.id,
                        partitions: entry.partitions,
                    },
                    incarnation: entry.incarnation,
                });
            }
            Presence::Unknown | Presence::Absent => entry.presence = Presence::Absent,
        }

        // With a pattern, any number of topics may come and go, so deleted ones are forgotten.
        if self.has_listed_pattern && entry.presence == Presence::Absent {
            self.topics.remove(name);
        }
        change
    }

    pub(super) fn note_leaders(&mut self, name: &str, topic: &Topic) {
        if let Some(entry) = self.topics.get_mut(name)
            && !is_other_topic(entry.id, topic.id)
        {
            entry.leaders.clone_from(&topic.leaders);
        }
    }

    pub(super) fn leader(&self, partition: &TopicPartition) -> Option<Leader> {
        let leaders = &self.topics.get(&partition.topic)?.leaders;
        let index = usize::try_from(partition.partition).ok()?;

        leaders.get(index).copied().flatten()
    }

    /// Notes that a fetch has succeeded. Without a new fingerprint, the previous one is kept.
    pub(super) fn note_fetch(
        &mut self,
        partition: &TopicPartition,
        incarnation: Incarnation,
        fingerprint: Option<Fingerprint>,
    ) {
        if let Some(entry) = self.topics.get_mut(&partition.topic)
            && entry.incarnation == incarnation
        {
            let known = entry.fetched.entry(partition.partition).or_default();
            *known = fingerprint.or(*known);
        }
    }

    pub(super) fn was_fetched(&self, partition: &TopicPartition) -> bool {
        let entry = self.topics.get(&partition.topic);
        entry.is_some_and(|entry| entry.fetched.contains_key(&partition.partition))
    }

    pub(super) fn fingerprint(&self, partition: &TopicPartition) -> Option<Fingerprint> {
        let entry = self.topics.get(&partition.topic)?;
        entry.fetched.get(&partition.partition).copied().flatten()
    }

    /// Drops a partition's fingerprint, and marks the partition as fetched. Called when its log was truncated.
    pub(super) fn forget_fingerprint(&mut self, partition: &TopicPartition) {
        if let Some(entry) = self.topics.get_mut(&partition.topic) {
            entry.fetched.entry(partition.partition).insert_entry(None);
        }
    }

    /// Forgets that a partition was fetched, and its fingerprint. Called when the position jumps, as after a seek.
    pub(super) fn forget_fetches(&mut self, partition: &TopicPartition) {
        if let Some(entry) = self.topics.get_mut(&partition.topic) {
            entry.fetched.remove(&partition.partition);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn topic(id: u128, partitions: i32) -> KnownTopic {
        KnownTopic {
            name: "t".into(),
            id: Uuid::from_u128(id),
            partitions,
        }
    }

    fn kind(change: Option<Change>) -> Option<ChangeKind> {
        change.map(|change| change.kind)
    }

    #[test]
    fn the_first_response_is_not_a_change() {
        let mut catalog = Catalog::default();
        let now = Instant::now();
        let incarnation = catalog.incarnation(&"t".into());
        assert_eq!(kind(catalog.note_present(&topic(1, 2), now)), None);
        assert_eq!(
            kind(catalog.note_present(&topic(1, 3), now)),
            Some(ChangeKind::Grown { from: 2 })
        );
        assert!(catalog.is_alive("t", incarnation));
    }

    #[test]
    fn a_broker_that_lags_behind_changes_nothing() {
        let mut catalog = Catalog::new(&[topic(1, 2)], false);
        let now = Instant::now();
        let first = catalog.incarnation(&"t".into());
        assert_eq!(kind(catalog.note_present(&topic(1, 1), now)), None);
        assert_eq!(kind(catalog.note_missing(&"t".into(), now)), None);
        assert_eq!(kind(catalog.note_present(&topic(1, 2), now + DELETION_DELAY)), None);

        assert_eq!(
            kind(catalog.note_present(&topic(2, 1), now)),
            Some(ChangeKind::Recreated)
        );
        assert_eq!(kind(catalog.note_present(&topic(1, 2), now)), None);
        assert!(!catalog.is_alive("t", first));
    }

    #[test]
    fn without_ids_a_topic_that_returns_counts_as_recreated() {
        let mut catalog = Catalog::new(&[topic(0, 1)], false);
        let now = Instant::now();
        let later = now + DELETION_DELAY;
        assert_eq!(kind(catalog.note_missing(&"t".into(), now)), None);
        assert_eq!(
            kind(catalog.note_missing(&"t".into(), later)),
            Some(ChangeKind::Deleted)
        );
        assert_eq!(kind(catalog.note_missing(&"t".into(), later)), None);
        assert_eq!(
            kind(catalog.note_present(&topic(0, 1), later)),
            Some(ChangeKind::Recreated)
        );
    }

    #[test]
    fn the_topics_of_a_pattern_come_and_go() {
        let mut catalog = Catalog::new(&[], true);
        let now = Instant::now();
        assert_eq!(kind(catalog.note_present(&topic(1, 1), now)), Some(ChangeKind::Created));
        catalog.note_missing(&"t".into(), now);
        catalog.note_missing(&"t".into(), now + DELETION_DELAY);
        assert!(catalog.names().is_empty());
    }
}
