//! The functions of [`crate::storage`] with the signatures of earlier releases, which return an `ApiError`.

use std::ops::{ControlFlow, Range};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_formats::TopicPartition;

use crate::records::Received;
use crate::storage::{Extent, read_committed, settled_extents};

/// A pause between retries. kt does not use it, but it is part of the released API.
pub const BACKOFF: Duration = Duration::from_millis(100);

/// Like `settled_extents`, but returns each extent as a partition and its offsets.
pub async fn settled(
    admin: &Admin,
    partitions: &[TopicPartition],
) -> Result<Vec<(TopicPartition, Range<i64>)>, ApiError> {
    let extents = settled_extents(admin, partitions).await?.into_iter();
    Ok(extents.map(|extent| (extent.partition, extent.offsets)).collect())
}

/// Like `read_committed`, but takes each extent as a partition and its offsets.
pub async fn read(
    consumer: &Properties,
    ranges: Vec<(TopicPartition, Range<i64>)>,
    each: impl FnMut(&Received<'_>) -> ControlFlow<()>,
) -> Result<(), ApiError> {
    let extents = ranges
        .into_iter()
        .map(|(partition, offsets)| Extent { partition, offsets });
    Ok(read_committed(consumer, extents.collect(), each).await?)
}
