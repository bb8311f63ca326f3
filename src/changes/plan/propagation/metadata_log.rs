//! Waits until brokers have caught up with the current high watermark of the KRaft metadata log.
//!
//! These functions have no timeout, so the caller must set one.

use std::collections::BTreeSet;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use kt_client::admin::Admin;
use kt_formats::boxed;

use super::poll;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Progress {
    /// The broker with this id has caught up.
    CaughtUp(i32),
    /// The cluster uses ZooKeeper, or does not offer DescribeQuorum.
    NoMetadataLog,
    /// DescribeQuorum has failed for another reason, or there is no broker to wait for.
    Unknown,
}

/// Waits until the first of the brokers has caught up.
#[boxed]
pub(super) async fn wait_for_any(admin: &Admin, brokers: &BTreeSet<i32>) -> Progress {
    // `tolerates` is true if the error means that the cluster does not support the request.
    let high_watermark = match admin.once().describe_metadata_quorum().await {
        Ok(quorum) => quorum.high_watermark,
        Err(e) if admin.tolerates(&e) => return Progress::NoMetadataLog,
        Err(_) => return Progress::Unknown,
    };

    let mut waits: FuturesUnordered<_> = brokers.iter().map(|id| wait_for(admin, *id, high_watermark)).collect();
    waits.next().await.map_or(Progress::Unknown, Progress::CaughtUp)
}

/// Waits until all brokers have caught up. Returns at once if the quorum cannot be described.
#[boxed]
pub(super) async fn wait_for_all(admin: &Admin, brokers: &BTreeSet<i32>) {
    let Ok(quorum) = admin.once().describe_metadata_quorum().await else {
        return;
    };

    let waits: Vec<_> = brokers
        .iter()
        .map(|id| wait_for(admin, *id, quorum.high_watermark))
        .collect();
    join_all(waits).await;
}

/// Waits until a broker has applied the log up to `high_watermark`, and returns its id.
///
/// A KRaft broker reports the offset of its metadata image as the epoch of its features. DescribeQuorum would not do:
/// it shows only what a broker has fetched, and a broker that is creating many logs applies the records much later.
async fn wait_for(admin: &Admin, broker: i32, high_watermark: i64) -> i32 {
    poll(admin, || async {
        let features = admin.once().describe_features(Some(broker)).await;

        // The last committed record is at `high_watermark - 1`. A missing epoch (`None`) is less than any `Some`.
        features.is_ok_and(|features| features.finalized_epoch >= Some(high_watermark - 1))
    })
    .await;

    broker
}
