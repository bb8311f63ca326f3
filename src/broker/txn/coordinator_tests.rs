//! Tests the coordinator with a log in memory: what a restart completes, and markers that partitions reject at first.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use super::config::TransactionConfig;
use super::coordinator::TransactionCoordinator;
use super::markers::WriteResults;
use super::services::TransactionServices;
use super::shard::{EndRequest, Filter, InitRequest};
use super::state::{ProducerIdAndEpoch, TransactionState};
use crate::coordinator::memory_log::MemoryLog;
use crate::replica::TxnMarker;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// The partitions of transactions, and producer ids.
#[derive(Default)]
struct Partitions {
    markers: Mutex<Vec<(TopicPartition, TxnMarker)>>,
    /// Responses of partitions that do not accept markers. `None` means that the partition does not exist.
    refusals: Mutex<HashMap<i32, Option<ErrorCode>>>,
    last_producer_id: AtomicI64,
    /// How many tasks were started to complete transactions.
    completions: AtomicUsize,
}

impl TransactionServices for Partitions {
    fn transaction_version(&self) -> i16 {
        2
    }

    fn next_producer_id(&self) -> BoxFuture<'static, Result<i64, ErrorCode>> {
        let id = self.last_producer_id.fetch_add(1, Ordering::SeqCst) + 1;
        futures_util::future::ready(Ok(id)).boxed()
    }

    fn send_markers(&self, partitions: Vec<TopicPartition>, marker: TxnMarker) -> BoxFuture<'static, WriteResults> {
        let mut answers = WriteResults::new();
        for tp in partitions {
            let refusal = self.refusals.lock().get(&tp.partition).copied();
            match refusal {
                None => {
                    self.markers.lock().push((tp.clone(), marker));
                    answers.push((tp, Ok(())));
                }
                Some(Some(code)) => answers.push((tp, Err(code))),
                Some(None) => {}
            }
        }
        futures_util::future::ready(answers).boxed()
    }

    fn spawn(&self, task: BoxFuture<'static, ()>) {
        self.completions.fetch_add(1, Ordering::SeqCst);
        tokio::spawn(task);
    }
}

struct World {
    log: Arc<MemoryLog>,
    partitions: Arc<Partitions>,
    now_ms: Arc<AtomicI64>,
}

impl World {
    fn new() -> Self {
        Self {
            log: Arc::default(),
            partitions: Arc::default(),
            now_ms: Arc::new(AtomicI64::new(1_000_000)),
        }
    }

    /// Creates a coordinator that knows only what is in the log.
    fn coordinator(&self) -> Arc<TransactionCoordinator> {
        let now_ms = self.now_ms.clone();
        let clock = Arc::new(move || now_ms.load(Ordering::SeqCst));
        let config = TransactionConfig::default();
        let (log, partitions) = (self.log.clone(), self.partitions.clone());
        Arc::new(TransactionCoordinator::new(config, log, partitions, clock))
    }

    fn refuse(&self, partition: i32, answer: Option<ErrorCode>) {
        self.partitions.refusals.lock().insert(partition, answer);
    }

    fn accept(&self) {
        self.partitions.refusals.lock().clear();
    }

    /// Returns the partitions that got a marker, in order, and whether it was a commit.
    fn markers(&self) -> Vec<(i32, bool)> {
        let markers = self.partitions.markers.lock();
        markers
            .iter()
            .map(|(tp, marker)| (tp.partition, marker.committed))
            .collect()
    }
}

/// Starts a transaction of `id` in two partitions.
async fn begin(coordinator: &Arc<TransactionCoordinator>, id: &str) -> ProducerIdAndEpoch {
    let request = InitRequest {
        timeout_ms: 60_000,
        expected: None,
    };
    let producer = coordinator.init_producer_id(id, request).await.expect("a producer id");
    let partitions = [0, 1].map(|index| TopicPartition::new("t", index));
    let added = coordinator.add_partitions(id, producer, &partitions, 2).await;
    assert_eq!(added, Ok(()));
    producer
}

async fn end(
    coordinator: &Arc<TransactionCoordinator>,
    id: &str,
    producer: ProducerIdAndEpoch,
) -> Result<ProducerIdAndEpoch, ErrorCode> {
    let request = EndRequest {
        producer,
        committed: true,
        client_version: 2,
    };
    coordinator.end(id, request).await
}

fn state(coordinator: &Arc<TransactionCoordinator>, id: &str) -> TransactionState {
    coordinator.describe(id).expect("the id is known").state
}

async fn wait_until(what: &str, condition: impl Fn() -> bool) {
    for _ in 0..200 {
        if condition() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("timed out waiting until {what}");
}

#[tokio::test]
async fn a_transaction_is_complete_when_end_txn_returns() {
    let world = World::new();
    let coordinator = world.coordinator();
    let producer = begin(&coordinator, "a").await;
    assert_eq!(producer, ProducerIdAndEpoch { id: 1, epoch: 0 });
    let next = end(&coordinator, "a", producer).await;
    assert_eq!(next, Ok(ProducerIdAndEpoch { id: 1, epoch: 1 }));
    assert_eq!(world.markers(), [(0, true), (1, true)]);
    assert_eq!(world.partitions.markers.lock()[0].1.producer_epoch, 1);
    for coordinator in [coordinator, world.coordinator()] {
        assert_eq!(state(&coordinator, "a"), TransactionState::CompleteCommit);
    }
}

#[tokio::test]
async fn a_decided_transaction_is_completed_after_a_restart() {
    let world = World::new();
    let coordinator = world.coordinator();
    let producer = begin(&coordinator, "a").await;
    world.refuse(1, Some(ErrorCode::NOT_LEADER_OR_FOLLOWER));
    assert!(
        end(&coordinator, "a", producer).await.is_ok(),
        "the transaction is decided"
    );
    assert_eq!(state(&coordinator, "a"), TransactionState::PrepareCommit);
    assert_eq!(world.markers(), [(0, true)]);
    drop(coordinator);

    world.accept();
    world.partitions.markers.lock().clear();
    let coordinator = world.coordinator();
    state(&coordinator, "a");
    wait_until("the transaction is complete", || {
        state(&coordinator, "a") == TransactionState::CompleteCommit
    })
    .await;
    assert!(world.markers().contains(&(1, true)), "{:?}", world.markers());
}

#[tokio::test]
async fn markers_are_retried_until_they_are_accepted() {
    let world = World::new();
    let coordinator = world.coordinator();
    let producer = begin(&coordinator, "a").await;
    world.refuse(0, Some(ErrorCode::KAFKA_STORAGE_ERROR));
    let next = end(&coordinator, "a", producer)
        .await
        .expect("the transaction is decided");
    let added = coordinator
        .add_partitions("a", next, &[TopicPartition::new("t", 0)], 2)
        .await;
    assert_eq!(added, Err(ErrorCode::CONCURRENT_TRANSACTIONS));
    world.accept();
    wait_until("the transaction is complete", || {
        state(&coordinator, "a") == TransactionState::CompleteCommit
    })
    .await;
    let mut markers = world.markers();
    markers.sort_unstable();
    assert_eq!(markers, [(0, true), (1, true)], "one marker per partition");
}

#[tokio::test]
async fn a_transaction_is_completed_once_even_if_writes_fail() {
    let world = World::new();
    let coordinator = world.coordinator();
    let producer = begin(&coordinator, "a").await;
    world.refuse(1, Some(ErrorCode::NOT_LEADER_OR_FOLLOWER));
    assert!(end(&coordinator, "a", producer).await.is_ok());

    // Another producer's write fails, so the shard is loaded again.
    world.log.is_broken.store(true, Ordering::SeqCst);
    assert_eq!(coordinator.partition_for("a"), coordinator.partition_for("d"));
    let request = InitRequest {
        timeout_ms: 60_000,
        expected: None,
    };
    let refused = coordinator.init_producer_id("d", request).await;
    assert_eq!(refused, Err(ErrorCode::NOT_COORDINATOR));
    assert_eq!(state(&coordinator, "a"), TransactionState::PrepareCommit);

    world.accept();
    wait_until("all partitions have their marker", || world.markers().len() > 1).await;
    assert_eq!(state(&coordinator, "a"), TransactionState::PrepareCommit);
    world.log.is_broken.store(false, Ordering::SeqCst);
    wait_until("the transaction is complete", || {
        state(&coordinator, "a") == TransactionState::CompleteCommit
    })
    .await;
    assert_eq!(world.markers(), [(0, true), (1, true)]);
    assert_eq!(world.partitions.completions.load(Ordering::SeqCst), 1);
}

#[tokio::test]
async fn deleted_topics_do_not_block_a_transaction() {
    let world = World::new();
    let coordinator = world.coordinator();
    let producer = begin(&coordinator, "a").await;
    world.refuse(0, None);
    assert!(end(&coordinator, "a", producer).await.is_ok());
    assert_eq!(state(&coordinator, "a"), TransactionState::CompleteCommit);
    assert_eq!(world.markers(), [(1, true)]);
}

#[tokio::test]
async fn a_failed_append_changes_nothing() {
    let world = World::new();
    let coordinator = world.coordinator();
    let producer = begin(&coordinator, "a").await;
    world.log.is_broken.store(true, Ordering::SeqCst);
    assert_eq!(end(&coordinator, "a", producer).await, Err(ErrorCode::NOT_COORDINATOR));
    assert_eq!(state(&coordinator, "a"), TransactionState::Ongoing);
    assert_eq!(world.markers(), []);
    world.log.is_broken.store(false, Ordering::SeqCst);
    assert!(end(&coordinator, "a", producer).await.is_ok());
}

#[tokio::test]
async fn only_the_partition_leader_coordinates() {
    let world = World::new();
    let coordinator = world.coordinator();
    let producer = begin(&coordinator, "a").await;
    world.log.epoch.store(-1, Ordering::SeqCst);
    assert_eq!(end(&coordinator, "a", producer).await, Err(ErrorCode::NOT_COORDINATOR));
    assert_eq!(coordinator.list(&Filter::default()), Ok(Vec::new()));
    assert_eq!(coordinator.describe("a").map(drop), Err(ErrorCode::NOT_COORDINATOR));
    world.log.epoch.store(7, Ordering::SeqCst);
    assert!(end(&coordinator, "a", producer).await.is_ok());
    assert_eq!(world.partitions.markers.lock()[0].1.coordinator_epoch, 7);
}

#[tokio::test]
async fn transactions_time_out_and_old_ids_expire() {
    let world = World::new();
    let coordinator = world.coordinator();
    let producer = begin(&coordinator, "a").await;
    world.now_ms.fetch_add(60_001, Ordering::SeqCst);
    coordinator.abort_timed_out().await;
    assert_eq!(state(&coordinator, "a"), TransactionState::CompleteAbort);
    assert_eq!(world.markers(), [(0, false), (1, false)]);
    let added = coordinator
        .add_partitions("a", producer, &[TopicPartition::new("t", 0)], 2)
        .await;
    assert_eq!(added, Err(ErrorCode::PRODUCER_FENCED));
    let expiration_ms = TransactionConfig::default().id_expiration_ms;
    world.now_ms.fetch_add(expiration_ms, Ordering::SeqCst);
    coordinator.expire_ids().await;
    for coordinator in [coordinator, world.coordinator()] {
        assert_eq!(
            coordinator.describe("a").map(drop),
            Err(ErrorCode::TRANSACTIONAL_ID_NOT_FOUND)
        );
    }
}
