//! Runs the shards of a coordinator, one for each partition of its topic that this node leads (Kafka:
//! `CoordinatorRuntime`).
//!
//! A shard is loaded on first use after this node becomes the leader of its partition. It is discarded when the node
//! stops leading or an append fails, because the log is the source of truth. Each call of a shard is a turn. Its
//! records are appended under the shard's lock, so the log has the order of the turns. Waiting for the replicas happens
//! outside the lock.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use super::log::{CoordinatorLog, Entry, KeyValue, partition_for};
use super::shard::{CoordinatorShard, Writes};
use crate::replica::TxnMarker;
use kt_formats::wire::ErrorCode;

/// Returns the current time in milliseconds since 1970.
pub type Clock = Arc<dyn Fn() -> i64 + Send + Sync>;

/// Resolves once everything that a turn has written or seen is committed.
pub type Commit = BoxFuture<'static, Result<(), ErrorCode>>;

/// Approximate batch size at which the records of one turn are split. Deleting a group can write very many tombstones.
const MAX_BATCH_BYTES: usize = 512 * 1024;

/// The outcome of a turn.
pub struct TurnOutcome<T> {
    pub result: T,
    /// The leader epoch in which the shard was loaded.
    pub epoch: i32,
    pub committed: Commit,
}

impl<T: fmt::Debug> fmt::Debug for TurnOutcome<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TurnOutcome")
            .field("result", &self.result)
            .field("epoch", &self.epoch)
            .finish_non_exhaustive()
    }
}

impl<T> TurnOutcome<T> {
    /// Waits until the turn is committed, and returns its result.
    ///
    /// # Errors
    /// The node has lost the partition, or the replicas do not answer in time.
    pub async fn committed(self) -> Result<T, ErrorCode> {
        self.committed.await.map(|()| self.result)
    }
}

struct Loaded<S> {
    epoch: i32,
    shard: S,
    /// The offset of the last entry that may still be uncommitted.
    uncommitted: Option<i64>,
}

type Slot<S> = Arc<Mutex<Option<Loaded<S>>>>;

/// The shards of a coordinator.
pub struct Runtime<S> {
    log: Arc<dyn CoordinatorLog>,
    clock: Clock,
    new_shard: Box<dyn Fn() -> S + Send + Sync>,
    slots: Mutex<HashMap<i32, Slot<S>>>,
    is_stopped: AtomicBool,
}

impl<S> fmt::Debug for Runtime<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Runtime").finish_non_exhaustive()
    }
}

impl<S: CoordinatorShard> Runtime<S> {
    pub fn new(log: Arc<dyn CoordinatorLog>, clock: Clock, new_shard: impl Fn() -> S + Send + Sync + 'static) -> Self {
        Self {
            log,
            clock,
            new_shard: Box::new(new_shard),
            slots: Mutex::default(),
            is_stopped: AtomicBool::new(false),
        }
    }

    pub fn now_ms(&self) -> i64 {
        (self.clock)()
    }

    /// Returns the partition that stores `key`.
    pub fn partition_for(&self, key: &str) -> i32 {
        partition_for(key, self.log.partition_count())
    }

    /// Returns the partitions that this node coordinates.
    pub fn led_partitions(&self) -> Vec<i32> {
        (0..self.log.partition_count())
            .filter(|partition| self.log.leader_epoch(*partition).is_some())
            .collect()
    }

    /// Whether this node still leads the partition in this epoch.
    pub fn is_current(&self, partition: i32, epoch: i32) -> bool {
        !self.is_stopped.load(Ordering::SeqCst) && self.log.leader_epoch(partition) == Some(epoch)
    }

    /// Checks whether the log of a partition accepts records at present. A turn that asks before it changes the shard
    /// can fail alone, but a failed append costs the whole shard.
    ///
    /// # Errors
    /// The error that the append would have.
    pub fn check_writable(&self, partition: i32) -> Result<(), ErrorCode> {
        self.log.check_writable(partition).map_err(append_error)
    }

    /// Runs a turn on the shard of a partition and appends what it writes.
    ///
    /// # Errors
    /// NOT_COORDINATOR if another node leads the partition, or the error of the append.
    pub fn run<T>(
        &self,
        partition: i32,
        turn: impl FnOnce(&mut S) -> (T, Writes<S::Record>),
    ) -> Result<TurnOutcome<T>, ErrorCode> {
        self.run_in_epoch(partition, None, turn)
    }

    /// Like [`Self::run`], but if `epoch` is set, the shard must have been loaded in that epoch.
    ///
    /// # Errors
    /// Those of [`Self::run`], and NOT_COORDINATOR if the shard was loaded in another epoch.
    pub fn run_in_epoch<T>(
        &self,
        partition: i32,
        epoch: Option<i32>,
        turn: impl FnOnce(&mut S) -> (T, Writes<S::Record>),
    ) -> Result<TurnOutcome<T>, ErrorCode> {
        let slot = self.slot(partition);
        let mut slot = slot.lock();
        let loaded = self.load(partition, &mut slot)?;
        if epoch.is_some_and(|epoch| epoch != loaded.epoch) {
            return Err(ErrorCode::NOT_COORDINATOR);
        }
        let (result, writes) = turn(&mut loaded.shard);
        if let Err(error) = self.append(partition, loaded, writes) {
            discard(&mut slot, error);
            return Err(error);
        }
        Ok(TurnOutcome {
            result,
            epoch: loaded.epoch,
            committed: self.committed(partition, loaded),
        })
    }

    /// Reads from the shard of a partition, including what is not committed yet.
    ///
    /// # Errors
    /// Those of [`Self::run`].
    pub fn read<T>(&self, partition: i32, inspect: impl FnOnce(&S) -> T) -> Result<T, ErrorCode> {
        let slot = self.slot(partition);
        let mut slot = slot.lock();
        Ok(inspect(&self.load(partition, &mut slot)?.shard))
    }

    /// Ends a transaction whose records are in the partition: appends its marker, and has the shard replay it.
    ///
    /// # Errors
    /// Those of [`Self::run`]. The marker may also be outdated.
    pub fn end_transaction(&self, partition: i32, marker: &TxnMarker) -> Result<Commit, ErrorCode> {
        let slot = self.slot(partition);
        let mut slot = slot.lock();
        let loaded = self.load(partition, &mut slot)?;
        let offset = self.log.append_marker(partition, marker, self.now_ms());
        loaded.uncommitted = Some(offset.map_err(append_error)?);
        let end = Entry::EndOfTransaction {
            producer_id: marker.producer_id,
            committed: marker.committed,
        };
        // A marker that was just made is not malformed.
        let _ = loaded.shard.replay(end);
        Ok(self.committed(partition, loaded))
    }

    /// Deletes the records of a partition before `offset`.
    ///
    /// # Errors
    /// Another node leads the partition, or the disk fails.
    pub fn delete_before(&self, partition: i32, offset: i64) -> Result<(), ErrorCode> {
        self.log.delete_before(partition, offset)
    }

    /// Returns the partitions whose shards are loaded.
    pub fn loaded(&self) -> Vec<i32> {
        let slots: Vec<_> = self.slots.lock().iter().map(|(p, slot)| (*p, slot.clone())).collect();
        let loaded = slots.into_iter().filter(|(_, slot)| slot.lock().is_some());
        loaded.map(|(partition, _)| partition).collect()
    }

    /// Discards the shards of partitions that this node no longer leads.
    pub fn discard_lost(&self) {
        for partition in self.loaded() {
            if self.log.leader_epoch(partition).is_none() {
                discard(&mut self.slot(partition).lock(), ErrorCode::NOT_COORDINATOR);
            }
        }
    }

    /// Discards all shards, and accepts no more turns.
    pub fn stop(&self) {
        self.is_stopped.store(true, Ordering::SeqCst);
        let slots: Vec<_> = self.slots.lock().drain().collect();
        for (_, slot) in slots {
            discard(&mut slot.lock(), ErrorCode::NOT_COORDINATOR);
        }
    }

    fn slot(&self, partition: i32) -> Slot<S> {
        self.slots.lock().entry(partition).or_default().clone()
    }

    /// Loads the shard, unless it was already loaded in the current leader epoch.
    fn load<'a>(&self, partition: i32, slot: &'a mut Option<Loaded<S>>) -> Result<&'a mut Loaded<S>, ErrorCode> {
        if self.is_stopped.load(Ordering::SeqCst) {
            return Err(ErrorCode::COORDINATOR_NOT_AVAILABLE);
        }
        let epoch = self.log.leader_epoch(partition);
        if slot.as_ref().is_some_and(|loaded| Some(loaded.epoch) != epoch) {
            discard(slot, ErrorCode::NOT_COORDINATOR);
        }
        let epoch = epoch.ok_or(ErrorCode::NOT_COORDINATOR)?;
        if slot.is_none() {
            let mut shard = (self.new_shard)();
            let mut malformed = 0usize;
            let end = self.log.load(partition, &mut |entry| {
                malformed += usize::from(shard.replay(entry).is_err());
            })?;
            if malformed > 0 {
                let problem = format!("skipped malformed records: {malformed}");
                self.log.report(partition, &problem);
            }
            let mut loaded = Loaded {
                epoch,
                shard,
                // The last leader may have died before its last records were committed.
                uncommitted: end.checked_sub(1).filter(|last| *last >= 0),
            };
            let writes = loaded.shard.on_loaded();
            self.append(partition, &mut loaded, writes)?;
            *slot = Some(loaded);
        }
        slot.as_mut().ok_or(ErrorCode::NOT_COORDINATOR)
    }

    fn append(&self, partition: i32, loaded: &mut Loaded<S>, writes: Writes<S::Record>) -> Result<(), ErrorCode> {
        let now_ms = self.now_ms();
        let mut rest = &writes.records[..];
        while !rest.is_empty() {
            let mut batch: Vec<KeyValue> = Vec::with_capacity(rest.len());
            let mut batch_bytes = 0;
            for record in rest {
                let (key, value) = S::encode(record).map_err(|_| ErrorCode::UNKNOWN_SERVER_ERROR)?;
                batch_bytes += key.len() + value.as_ref().map_or(0, Bytes::len);
                if batch_bytes > MAX_BATCH_BYTES && !batch.is_empty() {
                    break;
                }
                batch.push((key, value));
            }
            let appended = self.log.append(partition, &batch, writes.producer, now_ms);
            let last = appended.map_err(append_error)?;
            let (written, remaining) = rest.split_at(batch.len());
            for (offset, record) in (last + 1 - written.len() as i64..).zip(written) {
                loaded.shard.on_written(record, offset);
            }
            loaded.uncommitted = Some(last);
            rest = remaining;
        }
        Ok(())
    }

    /// Waits for everything in the log of the shard. Even a turn that writes nothing may depend on records that a new
    /// leader would not have.
    fn committed(&self, partition: i32, loaded: &mut Loaded<S>) -> Commit {
        let Some(last) = loaded.uncommitted else {
            return std::future::ready(Ok(())).boxed();
        };
        let mut committed = self
            .log
            .committed(partition, last)
            .map(|done| done.map_err(append_error));
        match (&mut committed).now_or_never() {
            None => committed.boxed(),
            Some(done) => {
                if done.is_ok() {
                    loaded.uncommitted = None;
                }
                std::future::ready(done).boxed()
            }
        }
    }
}

fn discard<S: CoordinatorShard>(slot: &mut Option<Loaded<S>>, error: ErrorCode) {
    if let Some(loaded) = slot.take() {
        loaded.shard.discard(error);
    }
}

/// Maps an append error to the coordinator error that clients expect.
fn append_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::NOT_ENOUGH_REPLICAS | ErrorCode::REQUEST_TIMED_OUT => {
            ErrorCode::COORDINATOR_NOT_AVAILABLE
        }
        ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::KAFKA_STORAGE_ERROR => ErrorCode::NOT_COORDINATOR,
        ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE | ErrorCode::INVALID_FETCH_SIZE => {
            ErrorCode::UNKNOWN_SERVER_ERROR
        }
        error => error,
    }
}
