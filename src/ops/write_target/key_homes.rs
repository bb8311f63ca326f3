//! Whether the writer's partitioner puts keys where a compacted topic has them.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::producer::KeyPlacement;

use super::{Outline, Target};
use crate::harm::{Harm, HarmId};
use crate::records::OwnedRecord;

const SAMPLED_RECORDS: usize = 64;
/// A partitioner is not taken for the topic's own if it fits the sample by chance more often than once in so many times.
const CONVINCING_ODDS: usize = 256;

/// A value of the property `partitioner`.
#[derive(Clone, Copy, Debug)]
struct Partitioner {
    name: &'static str,
    placement: KeyPlacement,
}

/// The defaults of Java, librdkafka and Sarama.
const PARTITIONERS: [Partitioner; 3] = [
    Partitioner {
        name: "murmur2_random",
        placement: KeyPlacement::Murmur2Random,
    },
    Partitioner {
        name: "consistent_random",
        placement: KeyPlacement::ConsistentRandom,
    },
    Partitioner {
        name: "fnv1a_random",
        placement: KeyPlacement::Fnv1aRandom,
    },
];

/// The last keys of a compacted topic, of which the writer would put at least one into another partition.
#[derive(Debug)]
pub struct KeyHomes {
    topic: String,
    partitions: usize,
    writer: KeyPlacement,
    /// The partitions in which each key has a value.
    homes: BTreeMap<Vec<u8>, BTreeSet<usize>>,
    /// Whether the topic has no other keys.
    is_complete: bool,
}

impl Target {
    /// `None` if nothing shows that the writer's partitioner splits keys. Only a compacted topic is read.
    pub async fn key_homes(&mut self) -> Option<KeyHomes> {
        let facts = self.facts().await?;
        if !facts.limits.is_compacted || facts.partitions < 2 {
            return None;
        }

        let records = self.read_last(SAMPLED_RECORDS).await?;
        let homes = KeyHomes {
            topic: self.topic.clone(),
            partitions: facts.partitions,
            writer: self.key_placement(),
            homes: homes_of(&records),
            is_complete: records.len() < SAMPLED_RECORDS,
        };

        (homes.missed_keys(homes.writer) > 0).then_some(homes)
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
    /// Checks those of the records that name no partition.
    pub fn check<'a>(&self, records: impl IntoIterator<Item = Outline<'a>>) -> Option<Harm> {
        let mut partitioners = PARTITIONERS.into_iter();
        let fitting = partitioners.find(|partitioner| self.missed_keys(partitioner.placement) == 0);

        // The sample also speaks for other keys if it shows the partitioner of the topic's producers, or if it is a part
        // of a larger topic and has more than a few stray keys.
        let is_foreign = !self.is_complete && self.missed_keys(self.writer) * 4 >= self.homes.len();
        let is_split = |key: &[u8]| match (self.homes.get(key), fitting) {
            (Some(homes), _) => !self.reaches(self.writer, key, homes),
            (None, Some(fitting)) if self.is_convincing() => {
                self.partition(fitting.placement, key) != self.partition(self.writer, key)
            }
            (None, _) => is_foreign,
        };

        let unplaced = records.into_iter().filter(|record| record.partition.is_none());
        let key = unplaced.filter_map(|record| record.key).find(|key| is_split(key))?;

        Some(Harm::new(
            HarmId::SPLIT_KEYS,
            format!(
                "the keys of the compacted topic {} were not placed by this command's partitioner, so a key would go \
                 to another partition, and would not replace its old value",
                self.topic
            ),
            self.safe_way(fitting, key),
        ))
    }

    fn safe_way(&self, fitting: Option<Partitioner>, key: &[u8]) -> String {
        let Some(Partitioner { name, .. }) = fitting else {
            let mut advice =
                "write the records with the topic's own producer, or name each key's partition with -p".to_owned();

            if let Some(home) = self.homes.get(key).and_then(BTreeSet::first) {
                advice += &format!(". The first such key is in partition {home}");
            }
            return advice;
        };

        if self.is_complete || self.is_convincing() {
            format!("use '-X partitioner={name}', which fits the topic's last keys")
        } else {
            format!(
                "find out which partitioner the topic's producers use, and name it with -X. The last keys fit {name}, \
                 but are too few to be sure"
            )
        }
    }

    fn is_convincing(&self) -> bool {
        let keys = u32::try_from(self.homes.len()).unwrap_or(u32::MAX);

        self.partitions.saturating_pow(keys) >= CONVINCING_ODDS
    }

    /// Counts the keys that a partitioner puts into none of their partitions.
    fn missed_keys(&self, placement: KeyPlacement) -> usize {
        let keys = self.homes.iter();

        keys.filter(|(key, homes)| !self.reaches(placement, key, homes)).count()
    }

    fn reaches(&self, placement: KeyPlacement, key: &[u8], homes: &BTreeSet<usize>) -> bool {
        self.partition(placement, key)
            .is_some_and(|partition| homes.contains(&partition))
    }

    fn partition(&self, placement: KeyPlacement, key: &[u8]) -> Option<usize> {
        placement.partition(Some(key), self.partitions)
    }
}
