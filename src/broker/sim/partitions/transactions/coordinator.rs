//! The transaction coordinator of a simulated broker: the real one, with the broker's replicas and the simulated network.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};

use super::STATE_PARTITIONS;
use super::world::World;
use crate::coordinator::topic::{self, CoordinatorLog, EntryCallback, KeyValue};
use crate::metadata::names::TRANSACTION_STATE;
use crate::replica::{Partition, ReplicaManager, TxnMarker, TxnProducer};
use crate::sim::Run;
use crate::sim::tasks::Task;
use crate::txn::markers::{WriteResults, fail_all};
use crate::txn::{TransactionConfig, TransactionCoordinator, TransactionServices};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

const LOAD_BYTES: usize = 1 << 20;

pub(super) fn coordinator(world: &Arc<World>, run: Run, replicas: &Arc<ReplicaManager>) -> Arc<TransactionCoordinator> {
    let config = TransactionConfig {
        abort_interval_ms: 50,
        ..TransactionConfig::default()
    };
    let services = Services {
        world: Arc::downgrade(world),
        run,
    };
    let weak = Arc::downgrade(world);
    let clock = Arc::new(move || weak.upgrade().map_or(0, |world| world.now_ms()));
    let log = StateLog(replicas.clone());
    Arc::new(TransactionCoordinator::new(
        config,
        Arc::new(log),
        Arc::new(services),
        clock,
    ))
}

/// `__transaction_state` on a broker.
struct StateLog(Arc<ReplicaManager>);

impl StateLog {
    fn leader(&self, partition: i32) -> Result<Arc<Partition>, ErrorCode> {
        self.0.leader(&TopicPartition::new(TRANSACTION_STATE, partition))
    }
}

impl CoordinatorLog for StateLog {
    fn partition_count(&self) -> i32 {
        STATE_PARTITIONS
    }

    fn leader_epoch(&self, partition: i32) -> Option<i32> {
        self.leader(partition).ok().map(|partition| partition.leader_epoch())
    }

    fn check_writable(&self, partition: i32) -> Result<(), ErrorCode> {
        self.leader(partition)?.check_isr()
    }

    fn append(
        &self,
        partition: i32,
        records: &[KeyValue],
        producer: Option<TxnProducer>,
        now_ms: i64,
    ) -> Result<i64, ErrorCode> {
        topic::append(&*self.leader(partition)?, records, producer, now_ms)
    }

    fn append_marker(&self, _: i32, _: &TxnMarker, _: i64) -> Result<i64, ErrorCode> {
        unreachable!("no transaction writes to {TRANSACTION_STATE}")
    }

    fn committed(&self, partition: i32, offset: i64) -> BoxFuture<'static, Result<(), ErrorCode>> {
        let leader = self.leader(partition);
        async move { leader?.committed(offset).await }.boxed()
    }

    fn load(&self, partition: i32, each: &mut EntryCallback<'_>) -> Result<i64, ErrorCode> {
        topic::load(&*self.leader(partition)?, LOAD_BYTES, each)
    }

    fn delete_before(&self, _: i32, _: i64) -> Result<(), ErrorCode> {
        unreachable!("transaction coordinators delete no records")
    }

    fn report(&self, partition: i32, problem: &str) {
        panic!("{TRANSACTION_STATE}-{partition}: {problem}");
    }
}

struct Services {
    /// Weak because the world owns the coordinators.
    world: Weak<World>,
    run: Run,
}

impl Services {
    fn world(&self) -> Arc<World> {
        self.world.upgrade().expect("the schedule is running")
    }
}

impl TransactionServices for Services {
    fn transaction_version(&self) -> i16 {
        self.world().transaction_version
    }

    fn next_producer_id(&self) -> BoxFuture<'static, Result<i64, ErrorCode>> {
        std::future::ready(Ok(self.world().next_producer_id())).boxed()
    }

    fn send_markers(&self, partitions: Vec<TopicPartition>, marker: TxnMarker) -> BoxFuture<'static, WriteResults> {
        let (world, run) = (self.world(), self.run);
        async move {
            // Remaining tasks of a crashed broker send nothing.
            if !world.is_running(run) {
                return fail_all(partitions, ErrorCode::NOT_COORDINATOR);
            }
            let send = |tp: TopicPartition| {
                let world = world.clone();
                async move {
                    let (to, now_ms, target) = (world.leader(&tp), world.now_ms(), tp.clone());
                    let written = world.call((run.id, to), move |host| async move {
                        host.replicas.leader(&target)?.write_marker(&marker, now_ms).await
                    });
                    (tp, written.await)
                }
            };
            join_all(partitions.into_iter().map(send)).await
        }
        .boxed()
    }

    fn spawn(&self, task: Task) {
        self.world().spawn(task);
    }

    fn sleep(&self, time: Duration) -> BoxFuture<'static, ()> {
        self.world().sleep(i64::try_from(time.as_millis()).unwrap_or(i64::MAX))
    }
}
