//! Start positions.

use std::collections::HashMap;

use crate::admin::{Admin, IsolationLevel, OffsetSpec};
use crate::error::ApiError;
use kt_formats::TopicPartition;

/// Where to start reading a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    Earliest,
    /// The end of the log (`read_uncommitted`) or the last stable offset.
    Latest,
    Offset(i64),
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
