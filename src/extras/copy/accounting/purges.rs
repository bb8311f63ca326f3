//! Kafka Streams deletes the records of its repartition topics once it has committed their offsets, by default every
//! 30 seconds. Such a *purge* is no loss, because the results of those records are in the application's other topics.
//!
//! That holds only up to the offsets that are copied with those topics. If the application purges later records before
//! the copy has read them, the copy has neither the records nor their results, and needs newer offsets.

use std::collections::HashMap;

use kt_changes::groups::internal_topics;
use kt_client::admin::Admin;
use kt_records::{Cause, Gap};

use crate::cluster::survey;
use crate::error::Result;
use crate::inventory::{Groups, Topic, TopicDetails};
use crate::transfer::sink::SourcePartition;

/// For each partition of a repartition topic, the offset before which its application has processed all records.
pub(crate) type Consumed = HashMap<SourcePartition, i64>;

/// Returns the offset before which the application of a repartition topic has processed a partition. It is `None` for
/// other topics, and if the topic's groups are unknown.
pub(crate) fn consumed_end(topic: &Topic, partition: i32) -> Option<i64> {
    if !internal_topics::is_repartition(&topic.name) {
        return None;
    }

    topic
        .groups
        .iter()
        .flatten()
        .filter(|(group, _)| internal_topics::is_inferred(&topic.name, group))
        .filter_map(|(_, offsets)| offsets.get(&partition).copied())
        .min()
}

/// Whether the gap is of records that were deleted from a repartition topic.
pub(crate) fn may_be_purge(gap: &Gap) -> bool {
    match gap {
        Gap::Offsets {
            partition,
            cause: Cause::Deleted,
            ..
        } => internal_topics::is_repartition(&partition.topic),
        _ => false,
    }
}

/// Goes by the offsets of groups that `topics` have.
pub(crate) fn consumed(topics: &[Topic]) -> Consumed {
    SourcePartition::all(topics)
        .filter_map(|partition| Some((partition, consumed_end(&topics[partition.topic], partition.number)?)))
        .collect()
}

/// Goes by the offsets that the applications have committed by now.
pub(crate) async fn read_consumed(admin: &Admin, topics: &[Topic]) -> Result<Consumed> {
    let mut topics = topics.to_vec();
    for topic in &mut topics {
        topic.groups = internal_topics::is_repartition(&topic.name).then(Groups::new);
    }

    let mut details = vec![TopicDetails::default(); topics.len()];
    survey::read_groups(admin, &mut topics, &mut details).await?;
    Ok(consumed(&topics))
}
