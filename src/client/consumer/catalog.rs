//! What a consumer knows about its topics. Each answer of the cluster is compared with it, whoever has asked.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_formats::TopicPartition;
use uuid::Uuid;

use super::fetch::evidence::Mark;
use crate::net::metadata::{Leader, Topic, is_other_topic};

/// For how long a topic must be missing to count as deleted. One broker may lag behind the others.
pub(crate) const DELETION_DELAY: Duration = Duration::from_secs(1);
/// For how long the former id of a recreated topic is taken for the answer of such a broker.
const FORMER_ID_LIFE: Duration = Duration::from_secs(10);

/// A topic as it was seen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownTopic {
    pub name: Arc<str>,
    /// Nil before Kafka 2.8.
    pub id: Uuid,
    pub partitions: i32,
}

/// One life of a topic, from its creation to its deletion. Unlike a topic's id, it also exists before Kafka 2.8, and
/// before the cluster has answered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Incarnation(u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ChangeKind {
    Grown { from: i32 },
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
    #[default]
    Unknown,
    Present,
    MissingSince(Instant),
    Absent,
}

#[derive(Debug, Default)]
struct Entry {
    incarnation: Incarnation,
    presence: Presence,
    id: Uuid,
    /// 0 if it has never been seen.
    partitions: i32,
    /// How many of them existed when the consumer began.
    old_partitions: i32,
    /// The id before it was recreated, and when that was noticed.
    former: Option<(Uuid, Instant)>,
    /// By partition, as in the last metadata.
    leaders: Vec<Option<Leader>>,
    /// The partitions that a fetch has succeeded in, each with the record by which its log is known again.
    fetched: HashMap<i32, Option<Mark>>,
}

#[derive(Debug, Default)]
pub(crate) struct Catalog {
    topics: BTreeMap<Arc<str>, Entry>,
    /// Whether it has had all topics of a pattern, so that any other is new.
    is_complete: bool,
    last_incarnation: Incarnation,
}

impl Catalog {
    /// Starts with what the caller has seen, so that nothing between its look and the consumer's first is missed.
    pub(super) fn new(known: &[KnownTopic], is_complete: bool) -> Self {
        let mut catalog = Self::default();
        for topic in known {
            catalog.found(topic, Instant::now());
        }
        catalog.is_complete = is_complete;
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

    /// The topic's present life. From now on, the topic is looked at.
    pub fn incarnation(&mut self, name: &Arc<str>) -> Incarnation {
        self.entry(name).incarnation
    }

    /// Whether nothing says that this life of a topic is over.
    pub fn is_alive(&self, name: &str, incarnation: Incarnation) -> bool {
        let entry = self.topics.get(name);
        entry.is_some_and(|entry| entry.incarnation == incarnation && entry.presence != Presence::Absent)
    }

    /// The id of a topic, unless it has another life by now.
    pub(super) fn id(&self, name: &str, incarnation: Incarnation) -> Option<Uuid> {
        let entry = self.topics.get(name)?;
        (entry.incarnation == incarnation).then_some(entry.id)
    }

    /// Whether a partition has come about since the consumer began.
    #[cfg(feature = "librdkafka")]
    pub fn is_new(&self, partition: &TopicPartition) -> bool {
        let entry = self.topics.get(&partition.topic);
        entry.is_some_and(|entry| entry.presence != Presence::Unknown && partition.partition >= entry.old_partitions)
    }

    pub(super) fn names(&self) -> Vec<Arc<str>> {
        self.topics.keys().cloned().collect()
    }

    pub(super) fn complete(&mut self) {
        self.is_complete = true;
    }

    /// Takes a broker's word that a topic exists.
    pub(super) fn found(&mut self, topic: &KnownTopic, now: Instant) -> Option<Change> {
        let is_complete = self.is_complete;
        let entry = self.entry(&topic.name);
        let is_former = |(id, at): (Uuid, Instant)| !id.is_nil() && id == topic.id && now < at + FORMER_ID_LIFE;
        if entry.former.is_some_and(is_former) {
            return None;
        }
        let before = std::mem::replace(&mut entry.presence, Presence::Present);
        let kind = if before == Presence::Unknown && !is_complete {
            entry.old_partitions = topic.partitions;
            None
        } else if entry.partitions == 0 {
            Some(ChangeKind::Created)
        } else if is_other_topic(entry.id, topic.id) || (before == Presence::Absent && topic.id.is_nil()) {
            return Some(self.recreated(topic, now));
        } else {
            let from = entry.partitions;
            (topic.partitions > from).then_some(ChangeKind::Grown { from })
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

    /// Begins the next life of a topic.
    pub(super) fn recreated(&mut self, topic: &KnownTopic, now: Instant) -> Change {
        let incarnation = self.next_incarnation();
        let entry = self.entry(&topic.name);
        *entry = Entry {
            incarnation,
            presence: Presence::Present,
            id: topic.id,
            partitions: topic.partitions,
            former: Some((entry.id, now)),
            ..Entry::default()
        };
        Change {
            kind: ChangeKind::Recreated,
            topic: topic.clone(),
            incarnation,
        }
    }

    /// Takes a broker's word that a topic does not exist.
    pub(super) fn missed(&mut self, name: &Arc<str>, now: Instant) -> Option<Change> {
        let entry = self.topics.get_mut(name)?;
        let is_deleted = matches!(entry.presence, Presence::MissingSince(since) if now >= since + DELETION_DELAY);
        entry.presence = match entry.presence {
            Presence::Present => Presence::MissingSince(now),
            missing @ Presence::MissingSince(_) if !is_deleted => missing,
            _ => Presence::Absent,
        };
        let change = is_deleted.then(|| Change {
            kind: ChangeKind::Deleted,
            topic: KnownTopic {
                name: name.clone(),
                id: entry.id,
                partitions: entry.partitions,
            },
            incarnation: entry.incarnation,
        });
        // The topics of a pattern come and go, and must not add up.
        if self.is_complete && entry.presence == Presence::Absent {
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
        *leaders.get(usize::try_from(partition.partition).ok()?)?
    }

    /// Notes that a fetch has succeeded. Without a mark, the last one stays.
    pub(super) fn note_fetch(&mut self, partition: &TopicPartition, incarnation: Incarnation, mark: Option<Mark>) {
        let entry = self.topics.get_mut(&partition.topic);
        if let Some(entry) = entry.filter(|entry| entry.incarnation == incarnation) {
            let known = entry.fetched.entry(partition.partition).or_default();
            *known = mark.or(*known);
        }
    }

    pub(super) fn was_fetched(&self, partition: &TopicPartition) -> bool {
        let entry = self.topics.get(&partition.topic);
        entry.is_some_and(|entry| entry.fetched.contains_key(&partition.partition))
    }

    pub(super) fn mark(&self, partition: &TopicPartition) -> Option<Mark> {
        *self.topics.get(&partition.topic)?.fetched.get(&partition.partition)?
    }

    pub(super) fn forget_mark(&mut self, partition: &TopicPartition) {
        if let Some(entry) = self.topics.get_mut(&partition.topic) {
            entry.fetched.entry(partition.partition).insert_entry(None);
        }
    }

    /// For a partition whose position no longer follows from what was fetched.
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
    fn the_first_answer_is_no_news() {
        let (mut catalog, now) = (Catalog::default(), Instant::now());
        let life = catalog.incarnation(&"t".into());
        assert_eq!(kind(catalog.found(&topic(1, 2), now)), None);
        assert_eq!(
            kind(catalog.found(&topic(1, 3), now)),
            Some(ChangeKind::Grown { from: 2 })
        );
        assert!(catalog.is_alive("t", life));
    }

    #[test]
    fn a_broker_that_lags_behind_changes_nothing() {
        let (mut catalog, now) = (Catalog::new(&[topic(1, 2)], false), Instant::now());
        let first = catalog.incarnation(&"t".into());
        assert_eq!(kind(catalog.found(&topic(1, 1), now)), None);
        assert_eq!(kind(catalog.missed(&"t".into(), now)), None);
        assert_eq!(kind(catalog.found(&topic(1, 2), now + DELETION_DELAY)), None);

        assert_eq!(kind(catalog.found(&topic(2, 1), now)), Some(ChangeKind::Recreated));
        assert_eq!(kind(catalog.found(&topic(1, 2), now)), None);
        assert!(!catalog.is_alive("t", first));
    }

    #[test]
    fn without_ids_a_topic_that_was_gone_is_another() {
        let (mut catalog, now) = (Catalog::new(&[topic(0, 1)], false), Instant::now());
        let later = now + DELETION_DELAY;
        assert_eq!(kind(catalog.missed(&"t".into(), now)), None);
        assert_eq!(kind(catalog.missed(&"t".into(), later)), Some(ChangeKind::Deleted));
        assert_eq!(kind(catalog.missed(&"t".into(), later)), None);
        assert_eq!(kind(catalog.found(&topic(0, 1), later)), Some(ChangeKind::Recreated));
    }

    #[test]
    fn the_topics_of_a_pattern_come_and_go() {
        let (mut catalog, now) = (Catalog::new(&[], true), Instant::now());
        assert_eq!(kind(catalog.found(&topic(1, 1), now)), Some(ChangeKind::Created));
        catalog.missed(&"t".into(), now);
        catalog.missed(&"t".into(), now + DELETION_DELAY);
        assert!(catalog.names().is_empty());
    }
}
