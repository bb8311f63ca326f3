//! What to do about the findings, the most harmful first.

use kt_changes::topics::description::Topic;
use kt_common::words::count;

use super::partitioner::Partitioner;
use super::report::{Analysis, bytes, percent};

/// Fewer records say nothing about skew or batches.
const TELLING_RECORDS: u64 = 1000;
/// Records that are further apart would not share a batch with any usual `linger.ms`.
const MAX_LINGER_MS: u64 = 100;

/// Where the keys are.
pub(super) struct Placement {
    pub partitioner: Option<Partitioner>,
    /// How many keys have records in more than one partition.
    pub split_keys: usize,
}

impl Placement {
    /// A consistent placement needs no change, whatever its hash is.
    pub fn note(&self) -> Option<String> {
        let origin = match self.partitioner {
            _ if self.split_keys > 0 => return None,
            Some(Partitioner::Java) => return None,
            Some(Partitioner::Librdkafka) => "librdkafka's default partitioner",
            Some(Partitioner::Sarama) => "Sarama's default partitioner",
            Some(Partitioner::Windowed(_)) => "Kafka Streams, which hashes a key without its window",
            Some(Partitioner::JavaAndLibrdkafka) | None => "another rule than Java's, or before partitions were added",
        };
        Some(format!(
            "the keys were placed by {origin}; keep the partitioner, because changing it would move keys"
        ))
    }

    fn advice(&self) -> Option<String> {
        let remedy = match self.partitioner {
            Some(Partitioner::JavaAndLibrdkafka) => {
                "Their placement fits a mix of Java's and librdkafka's default partitioners. If both kinds of producers still \
                 write, set partitioner=murmur2_random in librdkafka. That moves its keys once, so let consumers catch up first."
            }
            _ => {
                "If partitions were added, this ends when the old records expire. Otherwise, \
                 give all producers the same partitioner."
            }
        };

        let keys = count(self.split_keys, "key");
        (self.split_keys > 0)
            .then(|| format!("The records of {keys} are in more than one partition, so they have no order. {remedy}"))
    }
}

pub(super) fn about(all: &Analysis, topic: &Topic, placement: &Placement) -> Vec<String> {
    let config = |name: &str| topic.configs.iter().find(|entry| entry.name == name)?.value.as_deref();
    let mut advice = vec![
        of_flaws(all),
        placement.advice(),
        of_limit(all, config("max.message.bytes")),
    ];
    if all.records >= TELLING_RECORDS {
        advice.extend([
            of_skew(all),
            of_batches(all),
            of_codecs(all, config("compression.type")),
            of_compaction(all, config("cleanup.policy")),
        ]);
    }
    advice.into_iter().flatten().collect()
}

fn of_flaws(all: &Analysis) -> Option<String> {
    let (flaw, topic) = (all.undecodable_examples.first()?, &all.topic);
    Some(format!(
        "A consumer may stop at records that do not decode. Look at the first, and find its producer: kt consume {topic} -p {} -O {} -n 1 -o json",
        flaw.partition, flaw.offset
    ))
}

fn of_limit(all: &Analysis, limit: Option<&str>) -> Option<String> {
    let (largest, limit) = (
        all.value_bytes?.max.min(all.batch_bytes?.max),
        limit?.parse::<u64>().ok()?,
    );
    (largest > limit / 10 * 8).then(|| {
        format!(
            "The largest record takes {}, and max.message.bytes is {}. Raise it, or keep large payloads elsewhere.",
            bytes(largest),
            bytes(limit)
        )
    })
}

fn of_skew(all: &Analysis) -> Option<String> {
    let partitions = all.partitions.len() as u64;
    let skew = all
        .skew
        .filter(|skew| *skew >= 1.5 && all.records >= 100 * partitions)?;
    let largest = all.partitions.iter().max_by_key(|share| share.bytes)?;
    let remedy = match all.hottest_keys.first().filter(|hot| hot.records > largest.records / 3) {
        Some(hot) => format!(
            "The key {} alone has {} of the records, so more partitions will not help: choose a finer key.",
            hot.key,
            percent(hot.records, all.records)
        ),
        None if all.records_without_key > all.records / 2 => {
            "Most records have no key: see whether producers name a partition.".to_owned()
        }
        None if all.distinct_keys < 20 * partitions => {
            "There are too few keys for so many partitions: choose a finer key.".to_owned()
        }
        None => "If partitions were added recently, this is temporary. Otherwise check how the producers choose them."
            .to_owned(),
    };
    Some(format!(
        "Partition {} has {skew} times its share of the bytes, so its consumer falls behind first. {remedy}",
        largest.partition
    ))
}

fn of_batches(all: &Analysis) -> Option<String> {
    let batches: u64 = all.codecs.iter().map(|codec| codec.batches).sum();
    let busiest = all.partitions.iter().map(|share| share.records).max()?;
    let is_dense = all.last_timestamp?.abs_diff(all.first_timestamp?) < busiest * MAX_LINGER_MS;

    (is_dense && all.records < 3 * batches && all.batch_bytes?.p50 < 4096).then(|| {
        "Most batches have one or two records, which costs requests and defeats compression. If the records \
         can wait, raise the producers' linger.ms."
            .to_owned()
    })
}

fn of_codecs(all: &Analysis, topic_codec: Option<&str>) -> Option<String> {
    let place = match topic_codec {
        Some("producer") => "in the producers",
        Some(_) => "in the topic's config, which overrides the producers,",
        None => "in the producers, unless the topic's config overrides it,",
    };

    // gzip is seldom smaller than zstd, and much slower.
    let best = all
        .codecs
        .iter()
        .filter(|own| own.codec != "gzip")
        .min_by_key(|own| own.stored_bytes)?;
    let saved = all.stored_bytes.saturating_sub(best.stored_bytes);
    (saved > all.stored_bytes / 4).then(|| {
        format!(
            "compression.type={} {place} would save about {} on each replica, which is {}.",
            best.codec,
            bytes(saved),
            percent(saved, all.stored_bytes)
        )
    })
}

fn of_compaction(all: &Analysis, policy: Option<&str>) -> Option<String> {
    let remedy = match policy?.contains("compact") {
        true => "Compaction leaves the newest segment alone: lower segment.ms or max.compaction.lag.ms.",
        false => "If readers need only the last one, set cleanup.policy=compact, which permanently deletes the others.",
    };
    let share = percent(all.compaction_saves_bytes, all.bytes);
    (all.compaction_saves_bytes > all.bytes / 2 && all.records_without_key == 0)
        .then(|| format!("{share} of the bytes are in records whose key has a later one. {remedy}"))
}
