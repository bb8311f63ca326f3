//! Whether records that name their partitions fit the partitions of a topic.

use kt_common::harm::{Harm, HarmId};
use kt_records::OwnedRecord;

use super::key_homes::KeyHomes;
use super::key_layout::{KeyLayout, KeySample, Partitioner};
use super::topic::{Facts, TargetTopic};

/// So many keys tell which number of partitions they were spread over.
const MAX_SAMPLES: usize = 64;
/// Fewer keys agree with some large number of partitions by chance.
const CONVINCING_SAMPLES: usize = 8;
/// The largest number of partitions that is tried for the topic that the records come from.
const MAX_SOURCE_PARTITIONS: usize = 4096;

/// What the target holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    Empty,
    /// A default partitioner fits its last keys. It is named if the topic is compacted, and has enough keys to be sure.
    PlacedByKeys(Option<Partitioner>),
    /// No default partitioner has placed its last keys.
    PlacedOtherwise,
    /// It has no keys, or cannot be read.
    Other,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Placement {
    /// Whether the partitions are those of another topic. Otherwise the user may have chosen them for this one.
    pub is_export: bool,
    /// The topic that the export names.
    pub source_topic: Option<String>,
    /// The writer looks it up if [`Self::needs_content`] says so.
    pub content: Option<Content>,
    highest: Option<usize>,
    /// Some of the keys, each with its partition.
    samples: KeySample,
}

/// Places keys in a topic as their own producers would.
#[derive(Clone, Copy, Debug)]
pub(super) struct KeyPartitioner {
    partitioner: Partitioner,
    partitions: usize,
}

impl KeyPartitioner {
    /// Returns the partition for a record that names `partition`. `None` lets the producer choose.
    pub fn place(self, partition: i32, key: Option<&[u8]>) -> Option<i32> {
        match key {
            Some(key) => i32::try_from(self.partitioner.partition(key, self.partitions)?).ok(),
            None => usize::try_from(partition)
                .is_ok_and(|number| number < self.partitions)
                .then_some(partition),
        }
    }
}

#[derive(Debug)]
pub(super) enum Fit {
    /// The records keep their partitions.
    Fits,
    /// The topic lacks this partition.
    Missing(usize),
    /// A default partitioner has spread the keys over another number of partitions.
    ByKeys(KeyPartitioner),
    /// The topic's producers have another default partitioner than those of the export.
    LikeTopic(KeyPartitioner),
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
        self.highest = self.highest.max(usize::try_from(partition).ok());

        if self.samples.len() < MAX_SAMPLES {
            self.samples.add(partition, key);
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

    /// Whether the records are an export of this very topic, and so go back to where their keys are, even stray ones.
    pub fn returns_to_source(&self, topic: &str) -> bool {
        self.is_export && self.is_from(topic)
    }

    fn is_from(&self, topic: &str) -> bool {
        self.source_topic.as_deref() == Some(topic)
    }

    /// Without `may_move`, the user has accepted that keys are split.
    pub fn fit(&self, topic: &str, facts: Facts, may_move: bool) -> Fit {
        let Facts { partitions, limits, .. } = facts;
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

        // An export that no default partitioner explains may be the topic's own, from before it got more partitions.
        if may_move
            && self.is_export
            && let Some(Content::PlacedByKeys(Some(partitioner))) = self.content
            && !self.samples.fits(partitioner, partitions)
            && self
                .source_partitioner(highest, partitions)
                .is_some_and(|source| source != partitioner)
        {
            return Fit::LikeTopic(KeyPartitioner {
                partitioner,
                partitions,
            });
        }

        let lacks_partition = highest >= partitions;
        if !lacks_partition && (!may_move || self.partitioner_for(partitions).is_some()) {
            return Fit::Fits;
        }

        // A topic takes back its own records. A namesake in another cluster is empty, or shows where its keys belong.
        let is_own = self.is_from(topic) && !lacks_partition;
        if is_own && !matches!(self.content, Some(Content::Empty | Content::PlacedByKeys(_))) {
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
        self.samples.partitioner(partitions)
    }
}

impl TargetTopic {
    pub async fn content(&mut self, facts: Facts) -> Content {
        let placement = match self.last_records().await {
            None => return Content::Other,
            Some([]) => return Content::Empty,
            Some(records) => Placement::of(records),
        };

        if let Some(KeyLayout::Hashed { partitioner, .. }) = self.key_homes.as_ref().map(KeyHomes::layout) {
            return Content::PlacedByKeys(Some(partitioner));
        }

        match placement.partitioner_for(facts.partitions) {
            Some(_) if placement.samples.len() == 0 => Content::Other,
            Some(_) => Content::PlacedByKeys(None),
            None => Content::PlacedOtherwise,
        }
    }
}
