//! Whether records that name their partitions fit the partitions of a topic.

use std::collections::BTreeSet;

use kt_client::producer::{KeyPlacement, crc32_partition_of, partition_of};

use super::{Facts, Outline, Target};
use crate::harm::{Harm, HarmId};
use crate::records::OwnedRecord;

/// So many keys tell which number of partitions they were spread over.
const MAX_SAMPLES: usize = 64;
/// Fewer keys agree with some large number of partitions by chance.
const CONVINCING_SAMPLES: usize = 8;
/// The largest number of partitions that is tried for the topic that the records come from.
const MAX_SOURCE_PARTITIONS: usize = 4096;

/// Returns the partition of a key, among this many.
type Partitioner = fn(&[u8], usize) -> usize;

/// The default partitioners of Java and of librdkafka.
const PARTITIONERS: [Partitioner; 2] = [partition_of, crc32_partition_of];

/// What the target holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    Empty,
    /// A default partitioner has placed its last keys.
    PlacedByKeys,
    /// No default partitioner has placed its last keys.
    PlacedOtherwise,
    /// It has no keys, or cannot be read.
    Other,
}

#[derive(Clone, Debug, Default)]
pub struct Placement {
    /// Whether the partitions are those of another topic. Otherwise the user may have chosen them for this one.
    pub is_export: bool,
    /// The topic that the export names.
    pub source_topic: Option<String>,
    /// The writer looks it up if [`Self::needs_content`] says so.
    pub content: Option<Content>,
    highest: Option<usize>,
    /// Some of the keys, each with its partition.
    samples: BTreeSet<(Vec<u8>, usize)>,
}

/// Places keys in a topic as their own producers would.
#[derive(Clone, Copy, Debug)]
pub struct KeyPartitioner {
    partitioner: Partitioner,
    partitions: usize,
}

impl KeyPartitioner {
    /// Returns the partition for a record that names `partition`. `None` lets the producer choose.
    pub fn place(self, partition: i32, key: Option<&[u8]>) -> Option<i32> {
        match key {
            Some(key) => i32::try_from((self.partitioner)(key, self.partitions)).ok(),
            None => usize::try_from(partition)
                .is_ok_and(|number| number < self.partitions)
                .then_some(partition),
        }
    }
}

#[derive(Debug)]
pub enum Fit {
    /// The records keep their partitions.
    Fits,
    /// The topic lacks this partition.
    Missing(usize),
    /// A default partitioner has spread the keys over another number of partitions.
    ByKeys(KeyPartitioner),
    /// The keys belong elsewhere, and kt cannot tell where.
    Unknown(Harm),
}

impl Placement {
    fn of(records: &[OwnedRecord]) -> Self {
        let mut placement = Self::default();

        for record in records {
            record.with(|record| placement.add(record.received.partition, record.received.key));
        }
        placement
    }

    pub fn add(&mut self, partition: i32, key: Option<&[u8]>) {
        let Ok(partition) = usize::try_from(partition) else {
            return;
        };
        self.highest = self.highest.max(Some(partition));

        if let Some(key) = key.filter(|key| !key.is_empty() && self.samples.len() < MAX_SAMPLES) {
            self.samples.insert((key.to_vec(), partition));
        }
    }

    /// Whether no record names a partition but the first. Any partitioner explains that.
    pub fn has_only_first_partition(&self) -> bool {
        self.highest == Some(0)
    }

    /// Whether [`Self::fit`], or its advice, depends on the records that the target has.
    pub fn needs_content(&self, topic: &str, facts: Facts) -> bool {
        if self.content.is_some() {
            return false;
        }
        let Some(highest) = self.highest else { return false };

        if highest >= facts.partitions {
            return facts.limits.is_compacted;
        }

        let is_table = self.is_export && facts.limits.is_compacted && facts.partitions > 1;
        is_table || (self.is_from(topic) && self.partitioner_for(facts.partitions).is_none())
    }

    /// Whether `--ignore-partitions` cannot part a key from its old values.
    pub fn may_move_keys(&self, facts: Facts) -> bool {
        !facts.limits.is_compacted || self.content == Some(Content::Empty)
    }

    fn is_from(&self, topic: &str) -> bool {
        self.source_topic.as_deref() == Some(topic)
    }

    /// Without `may_move`, the user has accepted that keys are split.
    pub fn fit(&self, topic: &str, facts: Facts, may_move: bool) -> Fit {
        let Facts { partitions, limits } = facts;
        let Some(highest) = self.highest else { return Fit::Fits };

        let meets_other_placement = self.content == Some(Content::PlacedOtherwise) && !self.is_from(topic);
        if may_move
            && meets_other_placement
            && limits.is_compacted
            && self.is_export
            && self.samples.len() >= CONVINCING_SAMPLES
            && self.source_partitioner(highest, partitions).is_some()
        {
            return Fit::Unknown(Harm::new(
                HarmId::SPLIT_KEYS,
                format!(
                    "no default partitioner has placed the keys of the compacted topic {topic}, so the same keys of \
                     the export would go to other partitions"
                ),
                "import into a new topic, or write the records with the topic's own producer",
            ));
        }

        let lacks_partition = highest >= partitions;
        if !lacks_partition && (!may_move || self.partitioner_for(partitions).is_some()) {
            return Fit::Fits;
        }

        // A topic takes back its own records. A namesake in another cluster is empty, or shows where its keys belong.
        let is_own = self.is_from(topic) && !lacks_partition;
        if is_own && !matches!(self.content, Some(Content::Empty | Content::PlacedByKeys)) {
            return Fit::Fits;
        }

        // A few lines that the user has written are placed on purpose, such as the tombstone for a stray key.
        let keys = self.samples.len();
        let follows_keys = if limits.is_compacted {
            keys >= CONVINCING_SAMPLES || (self.is_export && keys > 0)
        } else {
            self.is_export && keys > 1 && !lacks_partition
        };
        if may_move
            && follows_keys
            && let Some(partitioner) = self.source_partitioner(highest, partitions)
        {
            return Fit::ByKeys(KeyPartitioner {
                partitioner,
                partitions,
            });
        }

        if lacks_partition {
            return Fit::Missing(highest);
        }

        // A custom partitioner puts a key into the same partition again only if the topic has as many as before.
        let is_wider = highest + 1 < partitions;
        if limits.is_compacted && self.is_export && !is_own && is_wider && keys >= CONVINCING_SAMPLES {
            let alternative = if self.may_move_keys(facts) {
                ", or add --ignore-partitions to place the keys as Java's producer does"
            } else {
                ""
            };

            return Fit::Unknown(Harm::new(
                HarmId::SPLIT_KEYS,
                format!(
                    "no default partitioner has placed the keys of the export, and its source may have fewer partitions \
                     than the compacted topic {topic}, so their later records may go to other partitions"
                ),
                format!("make sure that the topic has as many partitions as the source{alternative}"),
            ));
        }
        Fit::Fits
    }

    /// The default partitioner that explains the keys for any number of partitions.
    fn source_partitioner(&self, highest: usize, partitions: usize) -> Option<Partitioner> {
        let most = if self.samples.len() < CONVINCING_SAMPLES {
            partitions.max(highest + 1)
        } else {
            MAX_SOURCE_PARTITIONS
        };

        (highest + 1..=most).find_map(|count| self.partitioner_for(count))
    }

    fn partitioner_for(&self, partitions: usize) -> Option<Partitioner> {
        PARTITIONERS.into_iter().find(|partitioner| {
            let mut samples = self.samples.iter();
            samples.all(|(key, partition)| partitioner(key, partitions) == *partition)
        })
    }
}

impl Target {
    pub async fn content(&mut self, facts: Facts) -> Content {
        let placement = match self.last_records().await {
            None => return Content::Other,
            Some([]) => return Content::Empty,
            Some(records) => Placement::of(records),
        };

        match placement.partitioner_for(facts.partitions) {
            Some(_) if placement.samples.is_empty() => Content::Other,
            Some(_) => Content::PlacedByKeys,
            None => Content::PlacedOtherwise,
        }
    }

    /// Checks records for which the user has chosen one `partition`, against where a compacted topic has their keys.
    pub async fn check_chosen_partition<'a>(
        &mut self,
        partition: i32,
        records: impl IntoIterator<Item = Outline<'a>>,
    ) -> Option<Harm> {
        let facts = self.facts().await?;
        let chosen = usize::try_from(partition).ok()?;
        if !facts.limits.is_compacted || facts.partitions < 2 || chosen >= facts.partitions {
            return None;
        }

        let present = Placement::of(self.last_records().await?);
        let mut partitioner = None;
        if present.samples.len() >= CONVINCING_SAMPLES {
            partitioner = present.partitioner_for(facts.partitions);
        }

        let other_home = |key: &[u8]| {
            let seen = present.samples.iter().filter(|(sampled, _)| sampled == key);
            let mut homes: Vec<_> = seen.map(|(_, partition)| *partition).collect();
            homes.extend(partitioner.map(|partitioner| partitioner(key, facts.partitions)));

            if homes.contains(&chosen) { None } else { homes.pop() }
        };

        // A tombstone in another partition is the way to remove a stray key.
        let mut with_values = records.into_iter().filter(|record| !record.value.is_empty());
        let home = with_values.find_map(|record| other_home(record.key?))?;

        Some(Harm::new(
            HarmId::SPLIT_KEYS,
            format!(
                "a key belongs to partition {home} of the compacted topic {}, and would not replace its old value \
                 from partition {chosen}",
                self.topic
            ),
            "name no partition, so that the keys place the records",
        ))
    }

    /// Whether the writer's partitioner may put a key into any partition.
    pub fn ignores_keys(&self) -> bool {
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

    /// Checks records with keys that a partitioner places which [ignores them](Self::ignores_keys).
    pub async fn check_ignored_keys(&mut self) -> Option<Harm> {
        let facts = self.facts().await?;
        let topic = &self.topic;

        (facts.limits.is_compacted && facts.partitions > 1).then(|| {
            Harm::new(
                HarmId::SPLIT_KEYS,
                format!(
                    "the partitioner ignores keys, so a key would go to several partitions of the compacted topic \
                     {topic}, and keep its old values there"
                ),
                "remove the properties partitioner.ignore.keys and partitioner.class, and partitioner=random",
            )
        })
    }
}
