//! Implements `auto.offset.reset=by_duration`, which librdkafka lacks. kt looks up the start offsets, and passes them
//! to librdkafka with the assignment.

use std::time::Duration;

use kt_java::lang::now_ms;
use rdkafka::consumer::{Consumer, ConsumerContext};
use rdkafka::error::{KafkaError, KafkaResult};
use rdkafka::topic_partition_list::TopicPartitionListElem;
use rdkafka::{Offset, TopicPartitionList};

use crate::error::ApiError;

/// Timeout of each request.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Sets each partition to the group's committed offset, and then applies [`reset`].
pub(super) fn resume<C: ConsumerContext>(
    consumer: &impl Consumer<C>,
    partitions: &mut TopicPartitionList,
    max_age_ms: i64,
) -> Result<(), ApiError> {
    if partitions.count() > 0 {
        let committed = consumer.committed_offsets(partitions.clone(), TIMEOUT);
        *partitions = committed.and_then(without_errors).map_err(lookup_failed)?;
    }
    reset(consumer, partitions, max_age_ms)
}

/// Replaces each offset that is missing or out of range with that of the first record that is at most `max_age_ms` old,
/// or with the partition's end if there is no such record.
pub(super) fn reset<C: ConsumerContext>(
    consumer: &impl Consumer<C>,
    partitions: &mut TopicPartitionList,
    max_age_ms: i64,
) -> Result<(), ApiError> {
    if partitions.count() == 0 {
        return Ok(());
    }

    let since = now_ms().saturating_sub(max_age_ms);
    // `offsets_for_times` sends `Beginning` and `End` as ListOffsets' special timestamps for earliest and latest.
    let look_up = |time| {
        let mut times = TopicPartitionList::new();
        for element in partitions.elements() {
            times.add_partition_offset(element.topic(), element.partition(), time)?;
        }
        consumer.offsets_for_times(times, TIMEOUT).and_then(without_errors)
    };

    // The end offsets are requested first, so that a record that arrives between the requests is not skipped.
    let ends = look_up(Offset::End).map_err(lookup_failed)?;
    let log_starts = look_up(Offset::Beginning).map_err(lookup_failed)?;
    let recent = look_up(Offset::Offset(since.max(0))).map_err(lookup_failed)?;

    for mut element in partitions.elements() {
        let log_start = offset_in(&log_starts, &element);
        let end = offset_in(&ends, &element);
        let is_valid = match element.offset() {
            // The caller has chosen this position explicitly.
            Offset::Beginning | Offset::End => true,
            Offset::Offset(offset) => {
                let is_deleted = log_start.is_some_and(|log_start| offset < log_start);
                let is_within_end = end.is_some_and(|end| offset <= end);
                !is_deleted && is_within_end
            }
            // The partition has no offset yet, for example because the group has not committed one.
            _ => false,
        };

        if !is_valid {
            let first_recent = offset_in(&recent, &element);
            let start = match first_recent.or(end) {
                Some(offset) => Offset::Offset(offset),
                None => Offset::End,
            };
            element.set_offset(start).map_err(lookup_failed)?;
        }
    }
    Ok(())
}

/// The absolute offset that `list` has for the partition of `element`.
fn offset_in(list: &TopicPartitionList, element: &TopicPartitionListElem<'_>) -> Option<i64> {
    match list.find_partition(element.topic(), element.partition())?.offset() {
        Offset::Offset(offset) => Some(offset),
        _ => None,
    }
}

fn without_errors(list: TopicPartitionList) -> KafkaResult<TopicPartitionList> {
    list.elements().iter().try_for_each(|element| element.error())?;
    Ok(list)
}

fn lookup_failed(e: KafkaError) -> ApiError {
    ApiError::kafka(format!(
        "Cannot find out where to start for auto.offset.reset=by_duration: {e}"
    ))
}
