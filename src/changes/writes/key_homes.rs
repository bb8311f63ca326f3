//! Whether records go to the partitions in which a compacted topic has their keys.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::producer::KeyPlacement;
use kt_common::harm::{Harm, HarmId};
use kt_common::words::count;
use kt_records::OwnedRecord;

use super::Outline;
use super::key_layout::{KeyLayout, Partitioner, is_convincing};
use super::sample::Sampled;
use super::topic::{Lookup, TargetTopic};

/// Where a compacted topic has its last keys.
#[derive(Debug)]
pub(super) struct KeyHomes {
    partitions: usize,
    /// The partitions in which each key has a value.
    homes: BTreeMap<Vec<u8>, BTreeSet<usize>>,
    /// Whether the topic has no other keys.
    is_complete: bool,
    /// The default partitioner that reaches all these keys, if only by chance.
    fitting: Option<Partitioner>,
}

impl TargetTopic {
    /// Checks that none of these records with keys parts a key of a compacted topic from its old values. The topic must
    /// exist, and is read only once, and only if it is compacted.
    pub async fn check_keys(&mut self, keyed: Vec<Outline<'_>>) -> Option<Harm> {
        if keyed.is_empty() {
            return None;
        }

        if keyed.iter().any(|record| record.value.is_empty()) {
            self.expect_tombstones().await;
        }
        if !self.facts().await?.can_split_keys() {
            return None;
        }
        if let Sampled::Failed(why) = self.sample().await {
            let why = why.clone();
            return Some(self.unread_keys(&why));
        }

        let ignores_keys = self.ignores_keys();
        let writer = self.key_placement();
        let homes = self.key_homes.as_ref();
        let missed_keys = homes.map_or(0, |homes| homes.missed_keys(writer));
        let before_growth = homes.and_then(|homes| homes.partitions_before_growth(writer));

        keyed.into_iter().find_map(|record| match record.partition {
            Some(partition) => homes?.check_named(&self.topic, record, partition),
            None if ignores_keys => Some(self.scattered_keys()),
            None if missed_keys == 0 => None,
            None => match before_growth {
                Some(before) => homes?.check_after_growth(&self.topic, record.key?, writer, before),
                None => homes?.check_hashed(&self.topic, record.key?, writer, missed_keys),
            },
        })
    }

    /// Whether [`Self::check_keys`] can object to other keys than those that it has passed. It is then worth showing it
    /// all keys before the first is sent.
    pub fn may_object_to_keys(&self, names_partitions: bool) -> bool {
        let Some(homes) = &self.key_homes else { return false };

        names_partitions || homes.missed_keys(self.key_placement()) > 0
    }

    /// For a user who may not read the cleanup policy, a tombstone is the reason to look where the keys are.
    async fn expect_tombstones(&mut self) {
        let Some(mut facts) = self.facts().await else { return };
        let could_split_keys = facts.can_split_keys();

        facts.gets_tombstones = true;
        self.lookup = Lookup::Done(Some(facts));

        // A sample for other purposes has too few keys.
        if facts.can_split_keys() && !could_split_keys {
            self.sample = None;
        }
    }

    fn unread_keys(&self, why: &str) -> Harm {
        Harm::new(
            HarmId::SPLIT_KEYS,
            format!(
                "kt cannot read the compacted topic {} to see in which partitions its keys are ({why})",
                self.topic
            ),
            "try again when the topic can be read",
        )
    }

    fn scattered_keys(&self) -> Harm {
        Harm::new(
            HarmId::SPLIT_KEYS,
            format!(
                "the partitioner ignores keys, so a key would go to several partitions of the compacted topic {}, and \
                 keep its old values there",
                self.topic
            ),
            "remove the properties partitioner.ignore.keys and partitioner.class, and partitioner=random",
        )
    }

    /// Whether the writer's partitioner may put a key into any partition.
    fn ignores_keys(&self) -> bool {
        // The only class that kt accepts is `RoundRobinPartitioner`.
        let class = self.props.get("partitioner.class");
        let flag = self.props.get("partitioner.ignore.keys");

        class.is_some_and(|class| !class.trim().is_empty())
            || flag.is_some_and(|flag| flag.trim().eq_ignore_ascii_case("true"))
            || self.key_placement() == KeyPlacement::Random
    }

    /// The producer refuses a `partitioner` that does not exist.
    pub(super) fn key_placement(&self) -> KeyPlacement {
        KeyPlacement::of(&self.props).unwrap_or_default()
    }
}

/// `records` begin with the oldest.
fn homes_of(records: &[OwnedRecord]) -> BTreeMap<Vec<u8>, BTreeSet<usize>> {
    let mut homes = BTreeMap::<_, BTreeSet<_>>::new();

    for record in records {
        record.with(|record| {
            let received = &record.received;
            let Ok(partition) = usize::try_from(received.partition) else {
                return;
            };
            // Some partitioners spread an empty key.
            let Some(key) = received.key.filter(|key| !key.is_empty()) else {
                return;
            };

            let partitions = homes.entry(key.to_vec()).or_default();
            if received.value.is_some() {
                partitions.insert(partition);
            } else {
                partitions.remove(&partition);
            }
        });
    }

    homes.retain(|_, partitions| !partitions.is_empty());
    homes
}

impl KeyHomes {
    /// `None` if no key has a value.
    pub fn of(records: &[OwnedRecord], is_complete: bool, partitions: usize) -> Option<Self> {
        let mut homes = Self {
            partitions,
            homes: homes_of(records),
            is_complete,
            fitting: None,
        };

        let mut defaults = Partitioner::DEFAULTS.into_iter();
        homes.fitting = defaults.find(|partitioner| homes.missed_keys(partitioner.placement()) == 0);

        (!homes.homes.is_empty()).then_some(homes)
    }

    pub fn layout(&self) -> KeyLayout {
        KeyLayout::of(self.fitting, self.homes.len(), self.partitions)
    }

    /// Checks a key that the `writer` places, which misses so many of the sampled keys.
    fn check_hashed(&self, topic: &str, key: &[u8], writer: KeyPlacement, missed_keys: usize) -> Option<Harm> {
        // The sample also speaks for other keys if it shows the partitioner of the topic's producers, or if it is a part
        // of a larger topic and has more than a few stray keys.
        let is_split = match (self.homes.get(key), self.layout()) {
            (Some(homes), _) => !self.reaches(writer, key, homes),
            (None, KeyLayout::Hashed { partitioner, .. }) => {
                partitioner.partition(key, self.partitions) != writer.partition(Some(key), self.partitions)
            }
            (None, KeyLayout::Mixed | KeyLayout::Unknown) => !self.is_complete && missed_keys * 4 >= self.homes.len(),
        };
        if !is_split {
            return None;
        }

        Some(Harm::new(
            HarmId::SPLIT_KEYS,
            format!(
                "the keys of the compacted topic {topic} were not placed by this command's partitioner, so a key would \
                 go to another partition, and would not replace its old value"
            ),
            self.safe_way(key),
        ))
    }

    /// The lower number of partitions for which the writer's own partitioner explains the keys that it misses now.
    fn partitions_before_growth(&self, writer: KeyPlacement) -> Option<usize> {
        if self.fitting.is_some() {
            return None;
        }

        let missed: Vec<_> = self
            .homes
            .iter()
            .filter(|(key, homes)| !self.reaches(writer, key, homes))
            .collect();
        let explains = |partitions: &usize| {
            missed.iter().all(|(key, homes)| {
                let home = writer.partition(Some(key), *partitions);
                home.is_some_and(|home| homes.contains(&home))
            })
        };

        (1..self.partitions).find(explains)
    }

    fn check_after_growth(&self, topic: &str, key: &[u8], writer: KeyPlacement, before: usize) -> Option<Harm> {
        let old_home = match self.homes.get(key) {
            Some(homes) if self.reaches(writer, key, homes) => return None,
            Some(homes) => *homes.first()?,
            None if self.is_complete => return None,
            None => writer.partition(Some(key), before)?,
        };
        if writer.partition(Some(key), self.partitions) == Some(old_home) {
            return None;
        }

        Some(Harm::new(
            HarmId::SPLIT_KEYS,
            format!(
                "the keys of the compacted topic {topic} are placed as for {}, but it has {} now. Since partitions \
                 were added, a key goes to another partition, and does not replace an old value",
                count(before, "partition"),
                self.partitions
            ),
            format!(
                "export the topic with 'kt consume -o jsonl', create a new one with cleanup.policy=compact, and \
                 import with 'kt produce --input-format jsonl --ignore-partitions'. Or send each key by itself to its \
                 old partition, which is '-p {old_home}' for the first that was refused"
            ),
        ))
    }

    /// Checks a record that names its partition.
    fn check_named(&self, topic: &str, record: Outline<'_>, partition: i32) -> Option<Harm> {
        let key = record.key?;
        // The producer reports a partition that the topic lacks.
        let named = usize::try_from(partition)
            .ok()
            .filter(|named| *named < self.partitions)?;

        // A tombstone in another partition is the way to remove a stray key.
        if record.value.is_empty() {
            return None;
        }

        let by_hash = self.layout().partition(key).and_then(|home| usize::try_from(home).ok());
        let seen = self.homes.get(key).into_iter().flatten().copied();
        let mut homes = seen.chain(by_hash);
        let home = homes.next()?;
        if home == named || homes.any(|home| home == named) {
            return None;
        }

        Some(Harm::new(
            HarmId::SPLIT_KEYS,
            format!(
                "a key belongs to partition {home} of the compacted topic {topic}, and would not replace its old value \
                 from partition {named}"
            ),
            format!("write that key to partition {home}, or name no partition, so that the keys place the records"),
        ))
    }

    fn safe_way(&self, key: &[u8]) -> String {
        let Some(name) = self.fitting.map(Partitioner::name) else {
            let mut advice =
                "write the records with the topic's own producer, or name each key's partition with 'kt produce -p'"
                    .to_owned();

            if let Some(home) = self.homes.get(key).and_then(BTreeSet::first) {
                advice += &format!(". The first such key is in partition {home}");
            }
            return advice;
        };

        if self.is_complete || is_convincing(self.homes.len(), self.partitions) {
            format!("use '-X partitioner={name}', which fits the topic's last keys")
        } else {
            format!(
                "find out which partitioner the topic's producers use, and name it with -X. The last keys fit {name}, \
                 but are too few to be sure"
            )
        }
    }

    /// Counts the keys that a partitioner puts into none of their partitions.
    fn missed_keys(&self, placement: KeyPlacement) -> usize {
        let keys = self.homes.iter();

        keys.filter(|(key, homes)| !self.reaches(placement, key, homes)).count()
    }

    fn reaches(&self, placement: KeyPlacement, key: &[u8], homes: &BTreeSet<usize>) -> bool {
        let partition = placement.partition(Some(key), self.partitions);

        partition.is_some_and(|partition| homes.contains(&partition))
    }
}
