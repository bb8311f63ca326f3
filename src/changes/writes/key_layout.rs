//! Which partitioner has placed the keys of a topic.
//!
//! The answer rests on a sample. It tells where a key belongs, but does not prove that no other partition has it.

use std::collections::BTreeSet;

use kt_client::producer::KeyPlacement;

/// A partitioner is not taken for the topic's own if it fits the sample by chance more often than once in so many times.
const CONVINCING_ODDS: usize = 256;

/// The default partitioner of a family of clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Partitioner {
    name: &'static str,
    placement: KeyPlacement,
}

impl Partitioner {
    /// Those of Java, librdkafka and Sarama.
    pub(super) const DEFAULTS: [Self; 3] = [
        Self {
            name: "murmur2_random",
            placement: KeyPlacement::Murmur2Random,
        },
        Self {
            name: "consistent_random",
            placement: KeyPlacement::ConsistentRandom,
        },
        Self {
            name: "fnv1a_random",
            placement: KeyPlacement::Fnv1aRandom,
        },
    ];

    /// Its value of the property `partitioner`.
    pub fn name(self) -> &'static str {
        self.name
    }

    pub(super) fn placement(self) -> KeyPlacement {
        self.placement
    }

    /// `None` if the key may go to any of the partitions.
    pub(super) fn partition(self, key: &[u8], partitions: usize) -> Option<usize> {
        self.placement.partition(Some(key), partitions)
    }
}

/// How the producers of a topic have spread its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyLayout {
    /// This partitioner explains all sampled keys, and they are too many for that to be chance.
    Hashed {
        partitioner: Partitioner,
        partitions: usize,
    },
    /// No default partitioner explains them all. The producers differ, or have their own rule, or partitions were added.
    Mixed,
    /// The topic has too few keys to tell, or cannot be read.
    Unknown,
}

impl KeyLayout {
    /// `fitting` is the partitioner that explains all of so many sampled keys.
    pub(super) fn of(fitting: Option<Partitioner>, keys: usize, partitions: usize) -> Self {
        match fitting {
            None => Self::Mixed,
            Some(partitioner) if is_convincing(keys, partitions) => Self::Hashed {
                partitioner,
                partitions,
            },
            Some(_) => Self::Unknown,
        }
    }

    /// The partition to which a key belongs. `None` if it may be in any.
    pub fn partition(self, key: &[u8]) -> Option<i32> {
        match self {
            Self::Hashed {
                partitioner,
                partitions,
            } => i32::try_from(partitioner.partition(key, partitions)?).ok(),
            Self::Mixed | Self::Unknown => None,
        }
    }
}

/// Some keys, each with a partition that has it.
#[derive(Clone, Debug, Default)]
pub(super) struct KeySample(BTreeSet<(Vec<u8>, usize)>);

impl KeySample {
    pub fn add(&mut self, partition: i32, key: Option<&[u8]>) {
        // Some partitioners spread an empty key.
        if let Some(key) = key.filter(|key| !key.is_empty())
            && let Ok(partition) = usize::try_from(partition)
        {
            self.0.insert((key.to_vec(), partition));
        }
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the partitioner puts each key where it is, among so many partitions.
    pub fn fits(&self, partitioner: Partitioner, partitions: usize) -> bool {
        let mut keys = self.0.iter();

        keys.all(|(key, partition)| partitioner.partition(key, partitions) == Some(*partition))
    }

    /// The first default partitioner that [fits](Self::fits), if only by chance.
    pub fn partitioner(&self, partitions: usize) -> Option<Partitioner> {
        let mut defaults = Partitioner::DEFAULTS.into_iter();

        defaults.find(|partitioner| self.fits(*partitioner, partitions))
    }
}

/// Whether a partitioner that fits so many keys is unlikely to do so by chance.
pub(super) fn is_convincing(keys: usize, partitions: usize) -> bool {
    partitions.saturating_pow(u32::try_from(keys).unwrap_or(u32::MAX)) >= CONVINCING_ODDS
}

#[cfg(test)]
mod tests {
    use super::*;

    fn placed(partitioner: Partitioner, keys: std::ops::Range<u32>, partitions: usize) -> KeySample {
        let mut sample = KeySample::default();

        for number in keys {
            let key = format!("user{number}").into_bytes();
            let partition = partitioner.partition(&key, partitions).unwrap();
            sample.add(partition.try_into().unwrap(), Some(&key));
        }
        sample
    }

    fn layout(sample: &KeySample, partitions: usize) -> KeyLayout {
        KeyLayout::of(sample.partitioner(partitions), sample.len(), partitions)
    }

    #[test]
    fn each_default_partitioner_is_recognized() {
        for partitioner in Partitioner::DEFAULTS {
            let expected = KeyLayout::Hashed {
                partitioner,
                partitions: 6,
            };

            assert_eq!(layout(&placed(partitioner, 0..20, 6), 6), expected);
        }
    }

    #[test]
    fn few_keys_and_added_partitions_name_no_partitioner() {
        let [java, ..] = Partitioner::DEFAULTS;

        assert_eq!(layout(&placed(java, 0..2, 6), 6), KeyLayout::Unknown);
        assert_eq!(layout(&placed(java, 0..20, 3), 6), KeyLayout::Mixed);
    }
}
