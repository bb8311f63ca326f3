//! Waits for the transactions that keep committed records out of a copy.
//!
//! A copy ends at the last stable offset of each partition. The offsets of groups, which were read before, may count on
//! records beyond it, in two cases:
//!
//! - A transaction is committed, and its marker has reached the group's offsets, but not yet this partition.
//! - Another producer's open transaction began earlier, and holds back everything after its first record.
//!
//! The first case passes in a moment. An open transaction that holds back only its own records does no harm, however
//! long it takes, as with Flink between two checkpoints.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::consumer::Event;
use kt_client::wording;
use kt_formats::TopicPartition;
use kt_records::open_transactions::CommitFinder;
use kt_records::{Span, storage};

use crate::error::Result;
use crate::transfer::source::Cluster;

/// How long the markers of a committed transaction may take.
const MARKER_TIMEOUT: Duration = Duration::from_secs(2);

type Offsets = HashMap<TopicPartition, i64>;

/// The partitions whose last stable offset is before their high watermark, sorted.
pub(super) fn blocked(high_watermarks: &Offsets, stable_ends: &Offsets) -> Vec<TopicPartition> {
    let mut blocked: Vec<_> = stable_ends
        .iter()
        .filter(|(partition, end)| **end < high_watermarks[*partition])
        .map(|(partition, _)| partition.clone())
        .collect();

    blocked.sort();
    blocked
}

/// Moves `stable_ends` past all committed records before `high_watermarks`. Returns the partitions in which that was
/// not possible within the client's timeout.
pub(super) async fn wait(
    cluster: &Cluster,
    high_watermarks: &Offsets,
    stable_ends: &mut Offsets,
    notify: &dyn Fn(&str),
) -> Result<Vec<TopicPartition>> {
    let admin = &cluster.admin;
    advance(
        admin,
        &blocked(high_watermarks, stable_ends),
        MARKER_TIMEOUT,
        stable_ends,
    )
    .await?;

    let mut holding_back = with_committed_records(cluster, high_watermarks, stable_ends).await?;
    if !holding_back.is_empty() {
        notify(&format!(
            "waiting for an open transaction that holds back committed records in {}",
            wording::list("partition", &holding_back)
        ));
        advance(admin, &holding_back, admin.timeout(), stable_ends).await?;
    }

    holding_back.retain(|partition| stable_ends[partition] < high_watermarks[partition]);
    Ok(holding_back)
}

/// Waits up to `limit` for the open transactions of some partitions, and reads their last stable offsets again.
async fn advance(admin: &Admin, partitions: &[TopicPartition], limit: Duration, stable_ends: &mut Offsets) -> Result {
    if partitions.is_empty() {
        return Ok(());
    }

    // The offsets below show whether the transactions have ended, and their request reports any other failure.
    let _ = storage::settled_extents(&admin.with_timeout(limit), partitions).await;

    let partitions = partitions.iter().cloned();
    stable_ends.extend(storage::offsets(admin, partitions, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?);
    Ok(())
}

/// Reads what is beyond the last stable offsets, and returns the partitions that have committed records there.
async fn with_committed_records(
    cluster: &Cluster,
    high_watermarks: &Offsets,
    stable_ends: &Offsets,
) -> Result<Vec<TopicPartition>> {
    let blocked = blocked(high_watermarks, stable_ends);
    if blocked.is_empty() {
        return Ok(blocked);
    }

    // The marker of a record may have arrived after the high watermark was read.
    let log_ends = storage::offsets(
        &cluster.admin,
        blocked,
        OffsetSpec::Latest,
        IsolationLevel::ReadUncommitted,
    )
    .await?;
    let spans = log_ends
        .into_iter()
        .map(|(partition, end)| Span {
            start: stable_ends[&partition],
            end: Some(end),
            partition,
        })
        .collect();
    let mut consumer = cluster.consumer(spans, &[], None, "read_uncommitted")?;

    let mut found = BTreeSet::new();
    let mut finder = CommitFinder::default();
    loop {
        let chunk = match consumer.next().await? {
            Event::Records(chunk) => chunk,
            Event::End => return Ok(found.into_iter().collect()),
            _ => continue,
        };
        let partition = chunk.partition();

        if finder.find(&chunk, high_watermarks[partition])?.is_some() {
            found.insert(partition.clone());
        }
    }
}
