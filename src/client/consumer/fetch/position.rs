//! Start positions.

use std::collections::HashMap;

use crate::admin::{Admin, IsolationLevel, OffsetSpec};
use crate::error::ApiError;
use kt_formats::TopicPartition;
use kt_java::lang::now_ms;

/// Where to start reading a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    Earliest,
    /// The end of the log (`read_uncommitted`) or the last stable offset.
    Latest,
    Offset(i64),
}

/// Returns where `auto.offset.reset=by_duration` starts: at the first record that is at most `ms` old, or at the end if
/// there is none. Leaves out the partitions whose lookup may succeed later.
///
/// # Errors
/// An offset cannot be looked up.
pub(super) async fn by_duration(
    admin: &Admin,
    isolation: IsolationLevel,
    partitions: Vec<TopicPartition>,
    ms: i64,
) -> Result<HashMap<TopicPartition, i64>, ApiError> {
    // The ends come first, so that a record that arrives in between is not skipped.
    let ends = partitions.into_iter().map(|partition| (partition, Start::Latest));
    let mut starts = resolve(admin, isolation, ends.collect()).await?;
    let since = now_ms().saturating_sub(ms);
    let recent = |partition: &TopicPartition| (partition.clone(), OffsetSpec::Timestamp(since.max(0)));
    let requested: Vec<_> = starts.keys().map(recent).collect();
    for (partition, found) in admin.list_offsets(&requested, isolation).await {
        match found {
            Ok(found) if found.offset < 0 => {}
            Err(e) if e.is_retriable() => drop(starts.remove(&partition)),
            found => drop(starts.insert(partition, found?.offset)),
        }
    }
    Ok(starts)
}

/// Resolves start positions to offsets. Leaves out the partitions whose lookup may succeed later.
///
/// # Errors
/// An offset cannot be looked up.
pub(super) async fn resolve(
    admin: &Admin,
    isolation: IsolationLevel,
    partitions: Vec<(TopicPartition, Start)>,
) -> Result<HashMap<TopicPartition, i64>, ApiError> {
    let mut known = HashMap::with_capacity(partitions.len());
    let mut requested = Vec::new();
    for (partition, start) in partitions {
        match start {
            Start::Offset(offset) => drop(known.insert(partition, offset)),
            Start::Earliest => requested.push((partition, OffsetSpec::Earliest)),
            Start::Latest => requested.push((partition, OffsetSpec::Latest)),
        }
    }
    if !requested.is_empty() {
        for (partition, found) in admin.list_offsets(&requested, isolation).await {
            match found {
                Err(e) if e.is_retriable() => {}
                found => drop(known.insert(partition, found?.offset)),
            }
        }
    }
    Ok(known)
}
