//! The transaction coordinator of a node (Kafka: `TransactionCoordinator`, `TransactionStateManager`). It passes events
//! to the shard of a transactional id, and runs the timers. After loading a shard, it completes the transactions that
//! were decided but not completed.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;

use super::config::TransactionConfig;
use super::records::Record;
use super::services::TransactionServices;
use super::shard::{DecidedTransaction, EndRequest, Filter, InitRequest, Shard, Turn};
use super::state::{ProducerIdAndEpoch, TransactionMetadata, TransactionState, TxnError};
use crate::coordinator::{
    Clock, CoordinatorLog, CoordinatorShard, Entry, KeyValue, Malformed, Runtime, TurnOutcome, Writes,
};
use crate::tasks::planted::{Bug, is_planted};
use crate::tasks::shutdown::ShutdownSignal;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::protocol::MessageError;

/// The transaction coordinator of a node.
pub struct TransactionCoordinator {
    config: TransactionConfig,
    pub(super) services: Arc<dyn TransactionServices>,
    pub(super) runtime: Runtime<TransactionShard>,
    /// The leader epoch in which [`Self::resume`] last completed the decided transactions of each partition.
    resumed: Mutex<HashMap<i32, i32>>,
    /// Notified when leadership changes.
    wake: Notify,
}

/// A shard, as the runtime runs it.
#[derive(Default)]
pub(super) struct TransactionShard {
    pub(super) shard: Shard,
}

impl CoordinatorShard for TransactionShard {
    /// A record, and the cluster's `transaction.version` when it was made.
    type Record = (Record, i16);

    fn replay(&mut self, entry: Entry<'_>) -> Result<(), Malformed> {
        if let Entry::Record { key, value, .. } = entry
            && let Some(record) = Record::decode(key, value).map_err(|_| Malformed)?
        {
            self.shard.replay(record);
        }
        Ok(())
    }

    fn encode((record, transaction_version): &Self::Record) -> Result<KeyValue, MessageError> {
        record.encode(*transaction_version)
    }
}

/// The outcome of an event: its result with the transactions that it has decided, and its records.
pub(super) type Outcome<T> = ((T, Vec<DecidedTransaction>), Writes<(Record, i16)>);

/// How long EndTxn waits for markers, and the timers wait for replicas. A decided transaction is completed anyway.
const TIMEOUT: Duration = Duration::from_secs(1);

impl fmt::Debug for TransactionCoordinator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TransactionCoordinator")
            .field("config", &self.config)
            .finish_non_exhaustive()
    }
}

impl TransactionCoordinator {
    pub fn new(
        config: TransactionConfig,
        log: Arc<dyn CoordinatorLog>,
        services: Arc<dyn TransactionServices>,
        clock: Clock,
    ) -> Self {
        Self {
            config,
            services,
            runtime: Runtime::new(log, clock, TransactionShard::default),
            resumed: Mutex::default(),
            wake: Notify::new(),
        }
    }

    /// Returns the partition of `__transaction_state` that stores a transactional id.
    pub fn partition_for(&self, transactional_id: &str) -> i32 {
        self.runtime.partition_for(transactional_id)
    }

    /// Handles InitProducerId with a transactional id.
    pub async fn init_producer_id(
        self: &Arc<Self>,
        transactional_id: &str,
        request: InitRequest,
    ) -> Result<ProducerIdAndEpoch, ErrorCode> {
        self.event(transactional_id, |shard, turn| {
            shard.init_producer_id(turn, transactional_id, request)
        })
        .await
    }

    /// Handles AddPartitionsToTxn and AddOffsetsToTxn.
    pub async fn add_partitions(
        self: &Arc<Self>,
        transactional_id: &str,
        producer: ProducerIdAndEpoch,
        partitions: &[TopicPartition],
        client_version: i16,
    ) -> Result<(), ErrorCode> {
        self.event(transactional_id, |shard, turn| {
            let added = shard.add_partitions(turn, transactional_id, producer, partitions, client_version);
            added.map_err(TxnError::Api)
        })
        .await
    }

    /// Checks for each partition whether it belongs to the producer's transaction.
    pub async fn verify_partitions(
        self: &Arc<Self>,
        transactional_id: &str,
        producer: ProducerIdAndEpoch,
        partitions: &[TopicPartition],
    ) -> Result<Vec<Result<(), ErrorCode>>, ErrorCode> {
        self.event(transactional_id, |shard, _| {
            let verified = shard.verify_partitions(transactional_id, producer, partitions);
            verified.map_err(TxnError::Api)
        })
        .await
    }

    /// Handles EndTxn. When this returns, the transaction is decided and, unless a broker is slow to answer, its
    /// markers have been sent once to every partition.
    pub async fn end(
        self: &Arc<Self>,
        transactional_id: &str,
        request: EndRequest,
    ) -> Result<ProducerIdAndEpoch, ErrorCode> {
        self.event(transactional_id, |shard, turn| {
            shard.end(turn, transactional_id, request)
        })
        .await
    }

    /// Handles DescribeTransactions for one id.
    ///
    /// # Errors
    /// TRANSACTIONAL_ID_NOT_FOUND, NOT_COORDINATOR, INVALID_REQUEST.
    pub fn describe(self: &Arc<Self>, transactional_id: &str) -> Result<TransactionMetadata, ErrorCode> {
        if transactional_id.is_empty() {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        let partition = self.partition_for(transactional_id);
        let found = self.read(partition, |shard| shard.get(transactional_id).cloned())?;
        found.ok_or(ErrorCode::TRANSACTIONAL_ID_NOT_FOUND)
    }

    /// Handles ListTransactions for all partitions that this node coordinates. The result is sorted by id.
    pub fn list(self: &Arc<Self>, filter: &Filter) -> Result<Vec<(String, i64, TransactionState)>, ErrorCode> {
        let now_ms = self.runtime.now_ms();
        let mut listed = Vec::new();
        for partition in self.runtime.led_partitions() {
            match self.read(partition, |shard| shard.list(now_ms, filter)) {
                Ok(rows) => listed.extend(rows),
                Err(ErrorCode::NOT_COORDINATOR) => {}
                Err(error) => return Err(error),
            }
        }
        listed.sort_unstable_by(|a, b| a.0.cmp(&b.0));
        Ok(listed)
    }

    /// Runs an event on the shard of an id. Returns the result once the event's records are committed and its markers
    /// have been sent. An event may run twice, the second time with a new producer id.
    async fn event<T>(
        self: &Arc<Self>,
        transactional_id: &str,
        event: impl Fn(&mut Shard, &mut Turn<'_>) -> Result<T, TxnError>,
    ) -> Result<T, ErrorCode> {
        let partition = self.partition_for(transactional_id);
        self.event_in(partition, event).await
    }

    async fn event_in<T>(
        self: &Arc<Self>,
        partition: i32,
        event: impl Fn(&mut Shard, &mut Turn<'_>) -> Result<T, TxnError>,
    ) -> Result<T, ErrorCode> {
        let mut outcome = self.turn(partition, None, &event)?;
        if matches!(outcome.result, (Err(TxnError::NeedsProducerId), _)) {
            // Allocate the id while no shard is locked, because the controller may be about to notify this coordinator.
            let fresh = self.services.next_producer_id().await?;
            outcome = self.turn(partition, Some(fresh), &event)?;
        }
        let TurnOutcome {
            result: (result, decided),
            epoch,
            committed,
        } = outcome;
        if decided.is_empty() {
            committed.await?;
        } else {
            let sent = self.complete_all((partition, epoch), committed, decided);
            if !is_planted(Bug::AnswerBeforeReplication) {
                sent.await.unwrap_or(Err(ErrorCode::COORDINATOR_NOT_AVAILABLE))?;
            }
        }
        result.map_err(|error| match error {
            TxnError::Api(code) => code,
            TxnError::NeedsProducerId => ErrorCode::UNKNOWN_SERVER_ERROR,
        })
    }

    /// Runs an event on a shard. Returns its result, and the transactions that it has decided.
    fn turn<T>(
        self: &Arc<Self>,
        partition: i32,
        fresh_producer_id: Option<i64>,
        event: impl FnOnce(&mut Shard, &mut Turn<'_>) -> T,
    ) -> Result<TurnOutcome<(T, Vec<DecidedTransaction>)>, ErrorCode> {
        let epoch = self.resume(partition)?;
        self.runtime.run_in_epoch(partition, Some(epoch), |slot| {
            self.run_event(&mut slot.shard, |shard, turn| {
                turn.fresh_producer_id = fresh_producer_id;
                event(shard, turn)
            })
        })
    }

    /// Completes the transactions that earlier coordinators have decided, and returns the leader epoch. Does this only
    /// once per epoch, even if the shard is loaded again: a transaction that is completed twice gets a second marker,
    /// which could end the producer's next transaction.
    fn resume(self: &Arc<Self>, partition: i32) -> Result<i32, ErrorCode> {
        let resumed = self.resumed.lock().get(&partition).copied();
        if let Some(epoch) = resumed.filter(|epoch| self.runtime.is_current(partition, *epoch)) {
            return Ok(epoch);
        }
        let loaded = self.runtime.run(partition, |slot| {
            self.run_event(&mut slot.shard, |shard, turn| shard.on_loaded(turn))
        })?;
        let (epoch, ((), decided)) = (loaded.epoch, loaded.result);
        let is_first = self.resumed.lock().insert(partition, epoch) != Some(epoch);
        if is_first && !decided.is_empty() && !is_planted(Bug::ForgetDecision) {
            drop(self.complete_all((partition, epoch), loaded.committed, decided));
        }
        Ok(epoch)
    }

    pub(super) fn run_event<T>(
        &self,
        shard: &mut Shard,
        event: impl FnOnce(&mut Shard, &mut Turn<'_>) -> T,
    ) -> Outcome<T> {
        let version = self.services.transaction_version();
        let mut turn = Turn::new(self.runtime.now_ms(), &self.config, version);
        let result = event(shard, &mut turn);
        let records = turn.records.into_iter().map(|record| (record, version));
        ((result, turn.decided), Writes::from(records.collect::<Vec<_>>()))
    }

    fn read<T>(self: &Arc<Self>, partition: i32, inspect: impl FnOnce(&Shard) -> T) -> Result<T, ErrorCode> {
        let outcome = self.turn(partition, None, |shard, _| inspect(shard))?;
        Ok(outcome.result.0)
    }

    /// Loads the shards of partitions that this node now leads, so that their decided transactions are completed, and
    /// drops the others.
    pub fn on_leadership_changed(&self) {
        self.runtime.discard_lost();
        self.wake.notify_one();
    }

    /// Runs the coordinator's timers until `shutdown` becomes true. They abort transactions that take too long and
    /// remove unused ids.
    pub async fn run(self: Arc<Self>, mut shutdown: ShutdownSignal) {
        tokio::select! {
            biased;
            () = shutdown.begun() => {}
            () = self.run_timers() => {}
        }
        self.runtime.stop();
    }

    async fn run_timers(self: &Arc<Self>) {
        let after = |interval_ms: i64| {
            let interval = Duration::from_millis(u64::try_from(interval_ms).unwrap_or(0).max(1));
            self.services.sleep(interval)
        };
        let mut abort = after(self.config.abort_interval_ms);
        let mut expire = after(self.config.expire_interval_ms);
        loop {
            for partition in self.runtime.led_partitions() {
                // If loading fails, the next request for the shard tries again.
                let _ = self.read(partition, |_| ());
                tokio::task::yield_now().await;
            }
            tokio::select! {
                biased;
                () = self.wake.notified() => {}
                () = &mut abort => {
                    self.abort_timed_out().await;
                    abort = after(self.config.abort_interval_ms);
                }
                () = &mut expire => {
                    self.expire_ids().await;
                    expire = after(self.config.expire_interval_ms);
                }
            }
        }
    }

    /// Aborts open transactions that have exceeded their timeouts.
    pub async fn abort_timed_out(self: &Arc<Self>) {
        for partition in self.runtime.led_partitions() {
            let now_ms = self.runtime.now_ms();
            let timed_out = self.read(partition, |shard| shard.timed_out(now_ms));
            for id in timed_out.unwrap_or_default() {
                // If the abort cannot be written, the next run tries again.
                let aborted = self.event_in(partition, |shard, turn| shard.abort_timed_out(turn, &id));
                let _ = self.with_timeout(aborted).await;
            }
        }
    }

    /// Removes transactional ids that have been unused for a long time.
    pub async fn expire_ids(self: &Arc<Self>) {
        for partition in self.runtime.led_partitions() {
            let expired = self.event_in(partition, |shard, turn| {
                shard.expire(turn);
                Ok(())
            });
            let _ = self.with_timeout(expired).await;
        }
    }

    /// Waits for a result, but not longer than [`TIMEOUT`].
    pub(super) async fn with_timeout<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            done = work => Some(done),
            () = self.services.sleep(TIMEOUT) => None,
        }
    }
}
