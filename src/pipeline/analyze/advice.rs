//! What to do about the findings, the most harmful first.

use kt_ops::topics::Topic;
use kt_ops::words::count;

use super::report::{Analysis, bytes, percent};

/// Fewer records say nothing about skew or batches.
const TELLING_RECORDS: u64 = 1000;

pub fn about(all: &Analysis, topic: &Topic) -> Vec<String> {
    let config = |name: &str| topic.configs.iter().find(|entry| entry.name == name)?.value.as_deref();
    let mut advice = vec![
        of_flaws(all),
        of_placement(all),
        of_limit(all, config("max.message.bytes")),
    ];
    if all.records >= TELLING_RECORDS {
        advice.extend([
            of_skew(all),
            of_batches(all),
            of_codecs(all),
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

fn of_placement(all: &Analysis) -> Option<String> {
    let records = count(all.misplaced_records as usize, "record");
    (all.misplaced_records > 0).then(|| format!("Java's partitioner would put {records} into another partition, so a key may be in two, and joins may miss it. \
             Either partitions were added, or a producer hashes in another way: give clients on librdkafka \
             partitioner=murmur2_random."))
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
        None => "If partitions were added, this passes. Otherwise look at how the producers choose them.".to_owned(),
    };
    Some(format!(
        "Partition {} has {skew} times its share of the bytes, so its consumer falls behind first. {remedy}",
        largest.partition
    ))
}

fn of_batches(all: &Analysis) -> Option<String> {
    let batches: u64 = all.codecs.iter().map(|codec| codec.batches).sum();
    (all.records < 3 * batches && all.batch_bytes?.p50 < 4096).then(|| {
        "Most batches have one or two records, which costs requests and defeats compression. If the records \
         can wait, raise the producers' linger.ms."
            .to_owned()
    })
}

fn of_codecs(all: &Analysis) -> Option<String> {
    // gzip is seldom smaller than zstd, and much slower.
    let best = all
        .codecs
        .iter()
        .filter(|own| own.codec != "gzip")
        .min_by_key(|own| own.stored_bytes)?;
    let saved = all.stored_bytes.saturating_sub(best.stored_bytes);
    (saved > all.stored_bytes / 4).then(|| {
        format!(
            "compression.type={} in the producers would save about {} on each replica, which is {}.",
            best.codec,
            bytes(saved),
            percent(saved, all.stored_bytes)
        )
    })
}

fn of_compaction(all: &Analysis, policy: Option<&str>) -> Option<String> {
    let remedy = match policy?.contains("compact") {
        true => "Compaction leaves the newest segment alone: lower segment.ms or max.compaction.lag.ms.",
        false => "If readers need only the last one, set cleanup.policy=compact.",
    };
    let share = percent(all.compaction_saves_bytes, all.bytes);
    (all.compaction_saves_bytes > all.bytes / 2 && all.records_without_key == 0)
        .then(|| format!("{share} of the bytes are in records whose key has a later one. {remedy}"))
}
