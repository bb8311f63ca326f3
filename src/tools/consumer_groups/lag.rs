//! Lag in time of committed offsets.

use std::collections::HashMap;

use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_health::lag::record_ages;

/// A committed offset, and how many records follow it.
#[derive(Clone, Debug)]
pub struct Position {
    pub tp: TopicPartition,
    pub offset: i64,
    pub lag: i64,
}

/// The lag in milliseconds by partition and committed offset: 0 if nothing is left to read. Omits partitions whose
/// lookup fails.
pub async fn time_lags(
    admin: &Admin,
    positions: impl IntoIterator<Item = Position>,
) -> HashMap<(TopicPartition, i64), i64> {
    let (behind, done): (Vec<_>, Vec<_>) = positions.into_iter().partition(|p| p.lag > 0);
    let mut lags = record_ages(admin, behind.into_iter().map(|p| (p.tp, p.offset))).await;
    lags.extend(done.into_iter().map(|p| ((p.tp, p.offset), 0)));
    lags
}
