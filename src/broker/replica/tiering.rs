//! Keeps the partitions of this broker in step with the remote tier (Kafka: `RemoteLogManager`).
//!
//! Leaders copy closed segments to a shared directory, whose listing is the only record of what is tiered. A replica
//! uses a remote segment only if its own log has the same leader epoch at the segment's last offset.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::TopicPartition;
use kt_formats::log::{LogError, PartitionLog};

use super::Partition;
use crate::config::key;
use crate::node::Node;

/// Runs until the node stops. It has a task of its own, because a copy can take long.
pub(crate) async fn run(node: Arc<Node>) {
    if node.config().tier_dir().is_none() {
        return;
    }

    let interval = Duration::from_millis(
        node.config()
            .i64(key!("remote.log.manager.task.interval.ms"))
            .unsigned_abs(),
    );
    let mut shutdown = node.shutdown_signal();
    let mut reported = HashMap::new();

    loop {
        tokio::select! {
            () = tokio::time::sleep(interval) => {}
            () = shutdown.begun() => return,
        }

        let working = node.clone();
        let failures = tokio::task::spawn_blocking(move || synchronize_all(&working)).await;
        let failures = failures.unwrap_or_default();
        for (partition, why) in &failures {
            if reported.get(partition) != Some(why) {
                node.log(&format!("{partition}: {why}"));
            }
        }
        reported = failures;
    }
}

/// Returns why partitions have failed.
pub(crate) fn synchronize_all(node: &Node) -> HashMap<TopicPartition, String> {
    let partitions = node.replicas().partitions();
    let failures = partitions.iter().filter_map(|partition| {
        let error = synchronize(partition, node.now_ms()).err()?;
        Some((partition.tp.clone(), error.to_string()))
    });

    failures.collect()
}

/// A follower learns what is tiered. A leader also removes what has expired, and copies its closed segments.
pub(crate) fn synchronize(partition: &Partition, now_ms: i64) -> Result<(), LogError> {
    let _one_at_a_time = partition.maintenance_lock();

    with_log(partition, PartitionLog::refresh_tier)?;
    if partition.is_leader() {
        with_log(partition, PartitionLog::clean_tier)?;
    }

    while partition.is_leader()
        && let Some(upload) = with_log(partition, |log| log.next_upload(now_ms))?
    {
        upload.run()?;
        with_log(partition, PartitionLog::refresh_tier)?;
    }
    Ok(())
}

/// A partition that is closed or offline has nothing to do.
fn with_log<T: Default>(
    partition: &Partition,
    work: impl FnOnce(&mut PartitionLog) -> Result<T, LogError>,
) -> Result<T, LogError> {
    match partition.log() {
        Ok(mut log) => partition.health().check(work(&mut log)),
        Err(_) => Ok(T::default()),
    }
}
