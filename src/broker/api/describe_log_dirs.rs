//! DescribeLogDirs (35), v1-5. Returns the replicas in each log directory (KIP-113), the size of its volume (KIP-827)
//! and whether it is cordoned, that is, gets no new partitions (KIP-1066).

use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};

use kt_formats::wire::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use kt_formats::wire::messages::{DescribeLogDirsRequest, DescribeLogDirsResponse};
use kt_formats::wire::protocol::StrBytes;

use super::shared::{text, topic_name};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::replica::Partition;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, files};

type Rows = BTreeMap<String, Vec<DescribeLogDirsPartition>>;

pub async fn handle(cx: &RequestContext, req: DescribeLogDirsRequest) -> DescribeLogDirsResponse {
    if let Err(e) = cx.authorize(Operation::Describe, Resource::Cluster) {
        // Before version 3 there is no error code, only the empty list.
        return DescribeLogDirsResponse {
            error_code: if cx.api_version >= 3 { e.code.code() } else { 0 },
            ..DescribeLogDirsResponse::default()
        };
    }
    let named = req.topics.iter().flatten();
    let named: HashSet<_> = named
        .flat_map(|t| t.partitions.iter().map(|p| (t.topic.as_str(), *p)))
        .collect();
    let is_wanted = |tp: &TopicPartition| req.topics.is_none() || named.contains(&(tp.topic.as_ref(), tp.partition));
    let dirs = cx.replicas().dirs();
    let mut rows: Vec<Rows> = vec![Rows::new(); dirs.len()];
    for partition in cx.replicas().partitions().iter().filter(|p| is_wanted(&p.tp)) {
        for (path, row) in describe(partition) {
            if let Some(at) = dirs.iter().position(|dir| dir.path == path) {
                rows[at].entry(partition.tp.topic.to_string()).or_default().push(row);
            }
        }
    }
    let (config, health) = (cx.node.config(), cx.replicas().health());
    let results = dirs.iter().zip(health).zip(rows).map(|((dir, health), rows)| {
        if health.failure().is_some() {
            return DescribeLogDirsResult {
                error_code: ErrorCode::KAFKA_STORAGE_ERROR.code(),
                log_dir: log_dir_name(&dir.path),
                ..DescribeLogDirsResult::default()
            };
        }
        let (total_bytes, usable_bytes) = volume(&dir.path);
        let topic = |(name, mut partitions): (String, Vec<DescribeLogDirsPartition>)| {
            partitions.sort_by_key(|p| p.partition_index);
            DescribeLogDirsTopic::default()
                .with_name(topic_name(&name))
                .with_partitions(partitions)
        };
        DescribeLogDirsResult {
            log_dir: log_dir_name(&dir.path),
            topics: rows.into_iter().map(topic).collect(),
            total_bytes,
            usable_bytes,
            is_cordoned: config.is_cordoned(&dir.path),
            ..DescribeLogDirsResult::default()
        }
    });
    DescribeLogDirsResponse {
        results: results.collect(),
        ..DescribeLogDirsResponse::default()
    }
}

fn log_dir_name(path: &Path) -> StrBytes {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    text(&path.to_string_lossy())
}

/// Describes a partition's log and, if the partition is moving, its future log, each with the log directory it is in.
fn describe(partition: &Partition) -> Vec<(PathBuf, DescribeLogDirsPartition)> {
    let row = |size_bytes: u64, lag: i64| {
        DescribeLogDirsPartition::default()
            .with_partition_index(partition.tp.partition)
            .with_partition_size(i64::try_from(size_bytes).unwrap_or(i64::MAX))
            .with_offset_lag(lag.max(0))
    };
    let future = partition.future_state();
    let Ok(log) = partition.log() else {
        return Vec::new();
    };
    let lag = log.high_watermark() - log.log_end_offset();
    let current = log
        .dir()
        .parent()
        .map(|dir| (dir.to_owned(), row(log.size_bytes(), lag)));
    let future = future.map(|future| {
        let lag = log.log_end_offset() - future.log_end_offset;
        (future.dir, row(future.size_bytes, lag).with_is_future_key(true))
    });
    current.into_iter().chain(future).collect()
}

/// Returns the total and usable bytes of the volume that contains `path`, or -1 for both if they are unknown.
fn volume(path: &Path) -> (i64, i64) {
    let signed = |bytes| i64::try_from(bytes).unwrap_or(i64::MAX);
    files::volume_bytes(path).map_or((-1, -1), |(total, usable)| (signed(total), signed(usable)))
}
