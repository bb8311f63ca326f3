//! `auto.offset.reset=by_duration`, which librdkafka lacks. The offsets are looked up before it gets its partitions.

use std::time::Duration;

use kt_java::lang::now_ms;
use rdkafka::consumer::{Consumer, ConsumerContext};
use rdkafka::error::{KafkaError, KafkaResult};
use rdkafka::{Offset, TopicPartitionList};

use crate::error::ApiError;

/// Timeout of each request.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Sets each partition to the group's offset, and then does a [`reset`].
pub(super) fn resume<C: ConsumerContext>(
    consumer: &impl Consumer<C>,
    partitions: &mut TopicPartitionList,
    ms: i64,
) -> Result<(), ApiError> {
    if partitions.count() > 0 {
        let committed = consumer.committed_offsets(partitions.clone(), TIMEOUT);
        *partitions = committed.and_then(without_errors).map_err(failed)?;
    }
    reset(consumer, partitions, ms)
}

/// Replaces each offset that is missing or out of range with that of the first record that is at most `ms` old, or with
/// the partition's end if there is no such record.
pub(super) fn reset<C: ConsumerContext>(
    consumer: &impl Consumer<C>,
    partitions: &mut TopicPartitionList,
    ms: i64,
) -> Result<(), ApiError> {
    if partitions.count() == 0 {
        return Ok(());
    }
    let since = now_ms().saturating_sub(ms);
    // `offsets_for_times` passes `Beginning` and `End` on to ListOffsets, where their numbers mean the same.
    let look_up = |time| {
        let mut times = TopicPartitionList::new();
        for p in partitions.elements() {
            times.add_partition_offset(p.topic(), p.partition(), time)?;
        }
        consumer.offsets_for_times(times, TIMEOUT).and_then(without_errors)
    };
    // The ends come first, so that a record that arrives in between is not skipped.
    let ends = look_up(Offset::End).map_err(failed)?;
    let firsts = look_up(Offset::Beginning).map_err(failed)?;
    let recent = look_up(Offset::Offset(since.max(0))).map_err(failed)?;
    for mut p in partitions.elements() {
        let find = |list: &TopicPartitionList| match list.find_partition(p.topic(), p.partition())?.offset() {
            Offset::Offset(n) => Some(n),
            _ => None,
        };
        let is_valid = match p.offset() {
            Offset::Beginning | Offset::End => true,
            Offset::Offset(n) => (find(&firsts)..=find(&ends)).contains(&Some(n)),
            _ => false,
        };
        if !is_valid {
            let start = find(&recent).or(find(&ends)).map_or(Offset::End, Offset::Offset);
            p.set_offset(start).map_err(failed)?;
        }
    }
    Ok(())
}

fn without_errors(list: TopicPartitionList) -> KafkaResult<TopicPartitionList> {
    list.elements().iter().try_for_each(|p| p.error())?;
    Ok(list)
}

fn failed(e: KafkaError) -> ApiError {
    ApiError::kafka(format!(
        "Cannot find out where to start for auto.offset.reset=by_duration: {e}"
    ))
}
