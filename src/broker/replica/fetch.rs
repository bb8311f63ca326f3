//! Reads from several partitions, and waits until there is enough data (Kafka: `ReplicaManager.fetchMessages`,
//! `DelayedFetch`).

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::replication::FollowerFetch;
use super::{Partition, ReplicaManager, Waiter};
use crate::metadata::RequestError;
use crate::tasks::shutdown::ShutdownSignal;
use kt_formats::TopicPartition;
use kt_formats::log::{AbortedTxn, FetchData};
use kt_formats::wire::ErrorCode;

/// How far a reader can see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Isolation {
    /// Up to the log end offset: followers, and brokers that read their own topics.
    LogEnd,
    /// Up to the high watermark (`read_uncommitted`).
    HighWatermark,
    /// Up to the last stable offset (`read_committed`).
    Committed,
}

/// What to read from one partition.
#[derive(Debug, Clone)]
pub struct PartitionFetch {
    pub tp: TopicPartition,
    pub fetch_offset: i64,
    pub max_bytes: usize,
    /// -1 if the reader does not know it.
    pub current_leader_epoch: i32,
    /// -1 unless the reader checks for truncation (KIP-595).
    pub last_fetched_epoch: i32,
    /// Where the log of a follower begins, -1 if unknown.
    pub follower_log_start: i64,
}

/// How much to read, and how long to wait for it.
#[derive(Debug, Clone, Copy)]
pub struct FetchParams {
    pub isolation: Isolation,
    pub min_bytes: usize,
    pub max_bytes: usize,
    pub max_wait: Duration,
    /// The reader's broker id and epoch, if it is a follower.
    pub follower: Option<(i32, i64)>,
    /// Whether only the leader may answer. Newer consumers also read from followers (KIP-392).
    pub only_leader: bool,
}

/// The data read from one partition.
#[derive(Debug)]
pub struct PartitionData {
    pub error: ErrorCode,
    pub high_watermark: i64,
    pub last_stable_offset: i64,
    pub log_start_offset: i64,
    /// Only for [`Isolation::Committed`].
    pub aborted: Option<Vec<AbortedTxn>>,
    pub data: Option<FetchData>,
    /// Epoch and end offset at which the reader's log diverges from this one.
    pub diverging: Option<(i32, i64)>,
    /// The broker that the reader should ask instead.
    pub preferred_replica: Option<i32>,
}

impl PartitionData {
    pub fn error(error: ErrorCode) -> Self {
        Self {
            error,
            high_watermark: -1,
            last_stable_offset: -1,
            log_start_offset: -1,
            aborted: None,
            data: None,
            diverging: None,
            preferred_replica: None,
        }
    }

    pub fn len(&self) -> usize {
        self.data.as_ref().map_or(0, FetchData::len)
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// Reads until there are `min_bytes`, something fails, or time runs out. The first batch found is returned even if it
/// exceeds the limits, so that the reader always makes progress.
pub async fn fetch(
    replicas: &ReplicaManager,
    params: FetchParams,
    requests: &[PartitionFetch],
    shutdown: &mut ShutdownSignal,
) -> Vec<PartitionData> {
    let deadline = Instant::now() + params.max_wait;
    let find = |request: &PartitionFetch| match params.only_leader {
        true => replicas.leader(&request.tp),
        false => replicas.partition(&request.tp),
    };
    let partitions: Vec<_> = requests.iter().map(find).collect();
    let waiter = Waiter::new();
    let mut follower = params.follower;
    loop {
        let may_wait = !params.max_wait.is_zero() && Instant::now() < deadline;
        if may_wait {
            partitions.iter().flatten().for_each(|p| p.watch(&waiter));
        }
        let mut results = read_all(replicas, &partitions, params, requests);
        if let Some(follower) = follower.take() {
            update_follower_progress(replicas, follower, &partitions, requests, &mut results);
        }
        let total: usize = results.iter().map(PartitionData::len).sum();
        let must_respond = |(request, r): (&PartitionFetch, &PartitionData)| {
            // DeleteRecords waits until the followers have deleted the records, too.
            let has_deleted = (0..r.log_start_offset).contains(&request.follower_log_start);
            r.error != ErrorCode::NONE || r.diverging.is_some() || params.follower.is_some() && has_deleted
        };
        let is_urgent = requests.iter().zip(&results).any(must_respond);
        if !may_wait || total >= params.min_bytes || requests.is_empty() || is_urgent {
            if params.follower.is_some() {
                for (request, result) in requests.iter().zip(&results) {
                    replicas
                        .throttles()
                        .leader
                        .record(&request.tp, result.len(), replicas.steady_ms());
                }
            }
            return results;
        }
        tokio::select! {
            () = waiter.changed() => {}
            () = tokio::time::sleep_until(deadline) => {}
            () = shutdown.begun() => return results,
        }
    }
}

/// Whether a follower gets no records, because it is not in sync and the limit is exceeded.
fn is_throttled(replicas: &ReplicaManager, follower: i32, partition: &Partition) -> bool {
    let limits = &replicas.throttles().leader;
    limits.pause(&partition.tp, replicas.steady_ms()).is_some() && !partition.leadership_ref().isr.contains(&follower)
}

/// Tells the partitions how far a follower has copied them: up to the offsets it asks for.
fn update_follower_progress(
    replicas: &ReplicaManager,
    (replica_id, broker_epoch): (i32, i64),
    partitions: &[Result<Arc<Partition>, ErrorCode>],
    requests: &[PartitionFetch],
    results: &mut [PartitionData],
) {
    let now_ms = replicas.steady_ms();
    for ((partition, request), result) in partitions.iter().zip(requests).zip(results) {
        let Ok(partition) = partition else { continue };
        if result.error != ErrorCode::NONE || result.diverging.is_some() {
            continue;
        }
        let fetch = FollowerFetch {
            replica_id,
            broker_epoch,
            offset: request.fetch_offset,
            log_start_offset: request.follower_log_start,
        };
        if partition.on_follower_fetch(fetch, now_ms) {
            replicas.request_join(partition);
        }
        if let Ok(log) = partition.log() {
            result.high_watermark = log.high_watermark();
        }
    }
}

fn read_all(
    replicas: &ReplicaManager,
    partitions: &[Result<Arc<Partition>, ErrorCode>],
    params: FetchParams,
    requests: &[PartitionFetch],
) -> Vec<PartitionData> {
    let mut left = params.max_bytes;
    let mut min_one = true;
    let read = |(partition, request): (&Result<Arc<Partition>, ErrorCode>, &PartitionFetch)| {
        let partition = match partition {
            Ok(partition) => partition,
            Err(error) => return PartitionData::error(*error),
        };
        let limit = Limit {
            max_bytes: request.max_bytes.min(left),
            min_one,
            isolation: params.isolation,
        };
        let mut result = read_one(partition, request, limit).unwrap_or_else(PartitionData::error);
        // What is withheld must leave its room to the next partitions.
        if params
            .follower
            .is_some_and(|(id, _)| is_throttled(replicas, id, partition))
        {
            result.data = None;
        }
        left = left.saturating_sub(result.len());
        min_one &= result.is_empty();
        result
    };
    partitions.iter().zip(requests).map(read).collect()
}

#[derive(Clone, Copy)]
struct Limit {
    max_bytes: usize,
    min_one: bool,
    isolation: Isolation,
}

fn read_one(partition: &Partition, request: &PartitionFetch, limit: Limit) -> Result<PartitionData, ErrorCode> {
    partition.check_leader_epoch(request.current_leader_epoch)?;
    let log = partition.log()?;
    let mut result = PartitionData {
        error: ErrorCode::NONE,
        high_watermark: log.high_watermark(),
        last_stable_offset: log.last_stable_offset(),
        log_start_offset: log.log_start_offset(),
        aborted: None,
        data: None,
        diverging: None,
        preferred_replica: None,
    };
    if request.last_fetched_epoch >= 0 {
        let (epoch, end) = log.epoch_end_offset(request.last_fetched_epoch);
        if epoch < 0 || end < 0 {
            return Err(ErrorCode::OFFSET_OUT_OF_RANGE);
        }
        if epoch < request.last_fetched_epoch || end < request.fetch_offset {
            result.diverging = Some((epoch, end));
            return Ok(result);
        }
    }
    let upper = match limit.isolation {
        Isolation::LogEnd => log.log_end_offset(),
        Isolation::HighWatermark => log.high_watermark(),
        Isolation::Committed => log.last_stable_offset(),
    };
    let health = partition.health();
    let read = || log.read(request.fetch_offset, limit.max_bytes, upper, limit.min_one);
    let data = match health.check(health.retry_after_closing_files(read)) {
        Ok(data) => data,
        Err(e) => {
            result.error = RequestError::from(e).code;
            if result.error == ErrorCode::OFFSET_OUT_OF_RANGE {
                result.high_watermark = -1;
                result.last_stable_offset = -1;
                result.log_start_offset = -1;
            }
            return Ok(result);
        }
    };
    // Drop an incomplete batch, which is useless to the reader.
    let mut data = data;
    if data.first_entry_incomplete {
        data.slice = None;
    }
    if limit.isolation == Isolation::Committed {
        let aborted = log.aborted_in(&data);
        result.aborted = Some(
            partition
                .health()
                .check(aborted)
                .map_err(|e| RequestError::from(e).code)?,
        );
    }
    result.data = Some(data);
    Ok(result)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{BrokerConfig, Props};
    use crate::metadata::image::config_resource;
    use crate::metadata::record::PartitionRecord;
    use crate::metadata::{MetadataImage, MetadataRecord};
    use crate::replica::manager::tests::{image, manager};
    use crate::tasks::shutdown::Shutdown;
    use kt_formats::log::AppendOrigin;
    use kt_formats::record::{BatchOptions, RecordBatchBuilder};
    use uuid::Uuid;

    #[tokio::test]
    async fn a_throttled_partition_takes_no_room_from_others() {
        let dir = tempfile::tempdir().unwrap();
        let manager = manager(dir.path());
        let mut image = image(&[1], 0);
        image.apply(&MetadataRecord::Partition(PartitionRecord {
            partition_id: 1,
            topic_id: Uuid::from_u128(2),
            replicas: vec![1],
            isr: vec![1],
            directories: vec![Uuid::nil()],
            leader: 1,
            ..PartitionRecord::default()
        }));
        image.apply(&MetadataRecord::Config {
            resource_type: config_resource::TOPIC,
            resource_name: "t".into(),
            name: "leader.replication.throttled.replicas".into(),
            value: Some("0:1".into()),
        });
        let rate = Props::from([("leader.replication.throttled.rate".to_owned(), "1".to_owned())]);
        let config = BrokerConfig::new(Props::new())
            .unwrap()
            .with_dynamic(&rate, &Props::new());
        manager.apply(&config, &MetadataImage::default(), &image, 0);
        manager.throttles().configure(&config, &image, 1);
        let tps = [0, 1].map(|partition| TopicPartition::new("t", partition));
        manager
            .throttles()
            .leader
            .record(&tps[0], 1_000_000, manager.steady_ms());
        let requests = tps.map(|tp| {
            let mut batch = RecordBatchBuilder::new(BatchOptions::default());
            batch.append(7, None, Some(b"x"));
            let leader = manager.leader(&tp).unwrap();
            leader.append(batch.build(), AppendOrigin::Client, 7).unwrap();
            PartitionFetch {
                tp,
                fetch_offset: 0,
                max_bytes: 1000,
                current_leader_epoch: -1,
                last_fetched_epoch: -1,
                follower_log_start: -1,
            }
        });
        let params = FetchParams {
            isolation: Isolation::LogEnd,
            min_bytes: 1,
            max_bytes: 1,
            max_wait: Duration::ZERO,
            follower: Some((2, 0)),
            only_leader: true,
        };
        let results = fetch(&manager, params, &requests, &mut Shutdown::default().signal()).await;
        let has_records: Vec<bool> = results.iter().map(|r| !r.is_empty()).collect();
        assert_eq!(has_records, [false, true]);
    }
}
