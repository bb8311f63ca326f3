//! Recognizes how producers have assigned keys to partitions.

use kt_client::producer::{crc32_partition_of, fnv1a_partition_of, partition_of};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Partitioner {
    Java,
    Librdkafka,
    Sarama,
    /// Kafka Streams appends a window of so many bytes to a key, and hashes the key without it.
    Windowed(usize),
    /// Some producers use Java's default, and others librdkafka's.
    JavaAndLibrdkafka,
}

impl Partitioner {
    fn explains(self, key: &[u8], partition: usize, partitions: usize) -> bool {
        match self {
            Self::Java => partition_of(key, partitions) == partition,
            // An empty key goes to a random partition.
            Self::Librdkafka => key.is_empty() || crc32_partition_of(key, partitions) == partition,
            Self::Sarama => fnv1a_partition_of(key, partitions) == partition,
            Self::Windowed(bytes) => {
                key.len() >= bytes && Self::Java.explains(&key[..key.len() - bytes], partition, partitions)
            }
            Self::JavaAndLibrdkafka => [Self::Java, Self::Librdkafka]
                .iter()
                .any(|one| one.explains(key, partition, partitions)),
        }
    }
}

/// The partitioners that explain every record so far, the most likely first. Wrong ones drop out after a few keys.
#[derive(Debug)]
pub(super) struct Candidates(Vec<Partitioner>);

impl Default for Candidates {
    fn default() -> Self {
        use Partitioner::{Java, JavaAndLibrdkafka, Librdkafka, Sarama, Windowed};

        // A time window, the same in a changelog with its sequence number, and a session.
        Self(vec![
            Java,
            Librdkafka,
            Sarama,
            Windowed(8),
            Windowed(12),
            Windowed(16),
            JavaAndLibrdkafka,
        ])
    }
}

impl Candidates {
    pub fn add(&mut self, key: &[u8], partition: usize, partitions: usize) {
        if partitions > 1 {
            self.0
                .retain(|candidate| candidate.explains(key, partition, partitions));
        }
    }

    pub fn best(&self) -> Option<Partitioner> {
        self.0.first().copied()
    }
}
