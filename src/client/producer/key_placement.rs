//! The hash functions by which Kafka's clients choose the partition for a key.

use crate::config_def;
use crate::error::ApiError;
use crate::props::Properties;

/// Returns the partition that Java's producer chooses for a key, in a topic with `count` partitions.
#[inline]
pub fn partition_of(key: &[u8], count: usize) -> usize {
    ((murmur2::murmur2(key, murmur2::KAFKA_SEED) & 0x7fff_ffff) % count as u32) as usize
}

/// Like [`partition_of`], for librdkafka's default partitioner.
#[doc(hidden)]
pub fn crc32_partition_of(key: &[u8], count: usize) -> usize {
    crc32fast::hash(key) as usize % count
}

/// Like [`partition_of`], for Sarama's default partitioner.
#[doc(hidden)]
pub fn fnv1a_partition_of(key: &[u8], count: usize) -> usize {
    let mut hash: u32 = 0x811c_9dc5;
    for byte in key {
        hash = (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193);
    }

    hash.cast_signed().unsigned_abs() as usize % count
}

/// A value of librdkafka's property `partitioner`. The variants that end in `Random` spread the records without a key.
/// The others treat a missing key as an empty one.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum KeyPlacement {
    Murmur2,
    /// This is what Java's producer does.
    #[default]
    Murmur2Random,
    Consistent,
    /// It also spreads the records with an empty key.
    ConsistentRandom,
    Fnv1a,
    Fnv1aRandom,
    Random,
}

impl KeyPlacement {
    /// # Errors
    /// librdkafka has no partitioner of that name.
    pub fn of(props: &Properties) -> Result<Self, ApiError> {
        match props.get("partitioner").map(str::trim) {
            None | Some("murmur2_random") => Ok(Self::Murmur2Random),
            Some("murmur2") => Ok(Self::Murmur2),
            Some("consistent") => Ok(Self::Consistent),
            Some("consistent_random") => Ok(Self::ConsistentRandom),
            Some("fnv1a") => Ok(Self::Fnv1a),
            Some("fnv1a_random") => Ok(Self::Fnv1aRandom),
            Some("random") => Ok(Self::Random),
            Some(name) => Err(config_def::invalid(
                "partitioner",
                name,
                "String must be one of: murmur2, murmur2_random, consistent, consistent_random, fnv1a, fnv1a_random, \
                 random",
            )),
        }
    }

    /// Whether the hash decides the partition of a record with this key.
    #[inline]
    pub fn hashes(self, key: Option<&[u8]>) -> bool {
        match self {
            Self::Murmur2 | Self::Consistent | Self::Fnv1a => true,
            Self::Murmur2Random | Self::Fnv1aRandom => key.is_some(),
            Self::ConsistentRandom => key.is_some_and(|key| !key.is_empty()),
            Self::Random => false,
        }
    }

    /// Returns one of `count` partitions, or `None` if the record may go to any.
    #[inline]
    pub fn partition(self, key: Option<&[u8]>, count: usize) -> Option<usize> {
        if !self.hashes(key) {
            return None;
        }

        let key = key.unwrap_or_default();
        match self {
            Self::Murmur2 | Self::Murmur2Random => Some(partition_of(key, count)),
            Self::Consistent | Self::ConsistentRandom => Some(crc32_partition_of(key, count)),
            Self::Fnv1a | Self::Fnv1aRandom => Some(fnv1a_partition_of(key, count)),
            Self::Random => None,
        }
    }
}
