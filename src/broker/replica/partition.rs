//! One partition on this broker (Kafka: `Partition`): its log, its leadership, and the requests that wait for it.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, AtomicUsize, Ordering};

use bytes::Bytes;
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard, RwLock, RwLockReadGuard, RwLockWriteGuard};
use uuid::Uuid;

use super::dir_health::DirHealth;
use super::progress::{ActiveBrokers, Progress};
use super::waiters::{Waiter, Waiters};
use crate::metadata::{PartitionImage, RequestError};
use crate::tasks::planted::{Bug, is_planted};
use kt_formats::TopicPartition;
use kt_formats::log::{AppendInfo, AppendOptions, LogError, PartitionLog};
use kt_formats::wire::ErrorCode;

/// The leader and replicas, as last published by the controller.
#[derive(Debug, Clone, Default)]
pub struct Leadership {
    pub leader: i32,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    pub isr: Vec<i32>,
    pub replicas: Vec<i32>,
}

impl From<&PartitionImage> for Leadership {
    fn from(image: &PartitionImage) -> Self {
        Self {
            leader: image.leader,
            leader_epoch: image.leader_epoch,
            partition_epoch: image.partition_epoch,
            isr: image.isr.clone(),
            replicas: image.replicas.clone(),
        }
    }
}

/// One partition on this broker.
#[derive(Debug)]
pub struct Partition {
    pub tp: TopicPartition,
    pub topic_id: Uuid,
    node_id: i32,
    /// `None` once the partition is closed or removed.
    log: Mutex<Option<PartitionLog>>,
    leadership: RwLock<Leadership>,
    /// The followers, if this broker leads. Lock `log` before this.
    pub(super) progress: Mutex<Progress>,
    /// When the log last received records from its leader, by the manager's count of copies.
    pub(super) last_copy: AtomicU64,
    /// `replica.lag.time.max.ms`
    pub(super) max_lag_ms: AtomicI64,
    /// `min.insync.replicas`
    pub(super) min_isr: AtomicUsize,
    waiters: Waiters,
    health: RwLock<Arc<DirHealth>>,
    /// The copy of the log in another directory, while the replica moves there. Lock this before `log`.
    future: Mutex<Option<FutureLog>>,
    /// Held while the log is compacted or replaced. Lock this before `future`.
    maintenance_lock: Mutex<()>,
}

/// How much of a moving log is copied at a time.
pub(super) const COPY_BYTES: usize = 1 << 20;

/// A copy of the log that will replace it.
#[derive(Debug)]
pub struct FutureLog {
    pub log: PartitionLog,
    pub health: Arc<DirHealth>,
}

/// The progress of a [`FutureLog`].
#[derive(Debug, Clone)]
pub struct FutureState {
    /// The log directory.
    pub dir: PathBuf,
    pub size_bytes: u64,
    pub log_end_offset: i64,
}

/// A rejected append: the error code, its message, and the records at fault.
#[derive(Debug, Clone)]
pub struct AppendError {
    pub code: ErrorCode,
    pub message: String,
    /// Index in the batch, and message.
    pub batch_errors: Vec<(i32, String)>,
}

impl From<LogError> for AppendError {
    fn from(e: LogError) -> Self {
        let (code, message) = (ErrorCode::from(e.code()), e.to_string());
        match e {
            LogError::Api { batch_errors, .. } => Self {
                code,
                message,
                batch_errors,
            },
            _ => Self {
                code,
                message,
                batch_errors: Vec::new(),
            },
        }
    }
}

impl From<ErrorCode> for AppendError {
    fn from(code: ErrorCode) -> Self {
        Self {
            code,
            message: code.message().to_owned(),
            batch_errors: Vec::new(),
        }
    }
}

impl From<LogError> for RequestError {
    fn from(e: LogError) -> Self {
        RequestError::new(ErrorCode::from(e.code()), e.to_string())
    }
}

impl Partition {
    pub fn new(log: PartitionLog, node_id: i32, leadership: Leadership, health: Arc<DirHealth>, now_ms: i64) -> Self {
        let mut progress = Progress::default();
        progress.restart(&leadership, now_ms);
        Self {
            progress: Mutex::new(progress),
            last_copy: AtomicU64::new(0),
            max_lag_ms: AtomicI64::new(0),
            min_isr: AtomicUsize::new(1),
            tp: log.topic_partition().clone(),
            topic_id: log.topic_id(),
            node_id,
            log: Mutex::new(Some(log)),
            leadership: RwLock::new(leadership),
            waiters: Waiters::default(),
            health: RwLock::new(health),
            future: Mutex::new(None),
            maintenance_lock: Mutex::new(()),
        }
    }

    /// The health of the log's directory.
    pub fn health(&self) -> Arc<DirHealth> {
        self.health.read().clone()
    }

    /// Prevents the log from being compacted or replaced while the guard is held.
    pub fn maintenance_lock(&self) -> MutexGuard<'_, ()> {
        self.maintenance_lock.lock()
    }

    /// Locks the log's copy in another directory, if it is moving. Never lock the log before this.
    pub fn future(&self) -> MutexGuard<'_, Option<FutureLog>> {
        self.future.lock()
    }

    /// Returns the progress of a move.
    pub fn future_state(&self) -> Option<FutureState> {
        let future = self.future();
        let log = &future.as_ref()?.log;
        Some(FutureState {
            dir: log.dir().parent()?.to_owned(),
            size_bytes: log.size_bytes(),
            log_end_offset: log.log_end_offset(),
        })
    }

    /// Copies the rest of the log to `future`, replaces the log with it, and returns the old log. Readers and writers
    /// continue with the new one.
    ///
    /// # Errors
    /// Those of [`PartitionLog::copy_batches`] and [`PartitionLog::replace_with`]. The log is unchanged then.
    pub fn promote(&self, mut future: FutureLog, now_ms: i64) -> Result<PartitionLog, LogError> {
        let mut slot = self.log.lock();
        let Some(log) = slot.as_mut() else {
            return Ok(future.log);
        };
        while future.log.copy_batches(log, COPY_BYTES, now_ms)? > 0 {}
        let replaced = log.replace_with(future.log, now_ms)?;
        future.health.on_partition_added();
        std::mem::replace(&mut *self.health.write(), future.health).on_partition_removed();
        Ok(replaced)
    }

    pub fn leadership(&self) -> Leadership {
        self.leadership.read().clone()
    }

    pub(super) fn leadership_ref(&self) -> RwLockReadGuard<'_, Leadership> {
        self.leadership.read()
    }

    pub(super) fn leadership_mut(&self) -> RwLockWriteGuard<'_, Leadership> {
        self.leadership.write()
    }

    /// Sets the leadership that the controller decided, and wakes waiting fetches. Ignores metadata that is older than
    /// the controller's last answer.
    pub fn set_leadership(&self, leadership: Leadership, now_ms: i64) {
        {
            let mut current = self.leadership.write();
            if leadership.partition_epoch < current.partition_epoch && leadership.leader_epoch <= current.leader_epoch {
                return;
            }
            let mut progress = self.progress.lock();
            match leadership.leader_epoch == current.leader_epoch {
                true => progress.set_replicas(&leadership),
                false => progress.restart(&leadership, now_ms),
            }
            if leadership.partition_epoch > current.partition_epoch {
                progress.on_partition_changed();
            }
            *current = leadership;
        }
        self.waiters.wake_all();
    }

    /// Sets `replica.lag.time.max.ms` and `min.insync.replicas`.
    pub fn set_rules(&self, max_lag_ms: i64, min_isr: usize) {
        self.max_lag_ms.store(max_lag_ms, Ordering::Relaxed);
        self.min_isr.store(min_isr, Ordering::Relaxed);
    }

    /// Sets the brokers that may join the ISR.
    pub(super) fn set_active_brokers(&self, active: ActiveBrokers) {
        self.progress.lock().set_active_brokers(active);
    }

    /// The leader's id, -1 if there is none.
    pub fn leader(&self) -> i32 {
        self.leadership.read().leader
    }

    /// Whether records must reach other replicas before they are committed.
    pub fn is_replicated(&self) -> bool {
        self.leadership.read().replicas.len() > 1
    }

    pub fn leader_epoch(&self) -> i32 {
        self.leadership.read().leader_epoch
    }

    pub fn is_leader(&self) -> bool {
        self.leadership.read().leader == self.node_id
    }

    /// Fences requests from another leader epoch (KIP-320). An epoch of -1 is not checked.
    pub fn check_leader_epoch(&self, epoch: i32) -> Result<(), ErrorCode> {
        let current = self.leader_epoch();
        match epoch {
            -1 => Ok(()),
            e if e < current => Err(ErrorCode::FENCED_LEADER_EPOCH),
            e if e > current => Err(ErrorCode::UNKNOWN_LEADER_EPOCH),
            _ => Ok(()),
        }
    }

    /// Locks the log. Never hold the lock across an await.
    ///
    /// # Errors
    /// [`ErrorCode::KAFKA_STORAGE_ERROR`] while the directory is offline, [`ErrorCode::NOT_LEADER_OR_FOLLOWER`] once
    /// the partition is closed or removed.
    pub fn log(&self) -> Result<MappedMutexGuard<'_, PartitionLog>, ErrorCode> {
        if self.health.read().failure().is_some() {
            return Err(ErrorCode::KAFKA_STORAGE_ERROR);
        }
        MutexGuard::try_map(self.log.lock(), Option::as_mut).map_err(|_| ErrorCode::NOT_LEADER_OR_FOLLOWER)
    }

    /// Appends a batch as leader and wakes the waiters. The batch is in the page cache when this returns.
    pub fn append(
        &self,
        records: Bytes,
        options: impl Into<AppendOptions>,
        now_ms: i64,
    ) -> Result<AppendInfo, AppendError> {
        let options = options.into();
        let (leader_epoch, is_replicated, alone) = {
            let leadership = self.leadership.read();
            if leadership.leader != self.node_id {
                return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER.into());
            }
            let alone = leadership.isr == [self.node_id] && leadership.replicas.len() > 1;
            (
                leadership.leader_epoch,
                leadership.replicas.len() > 1,
                alone.then(|| leadership.clone()),
            )
        };
        let info = {
            let mut log = self.log()?;
            if log.latest_epoch().is_some_and(|latest| latest > leader_epoch) {
                // A new epoch has begun since.
                return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER.into());
            }
            let health = self.health();
            let append = || log.append_as_leader(records.clone(), leader_epoch, options, now_ms);
            let appended = health.retry_after_closing_files(append);
            if is_planted(Bug::AcceptFailedWrite) && matches!(appended, Err(LogError::Io(_))) {
                return Ok(AppendInfo {
                    last_offset: log.high_watermark() - 1,
                    ..AppendInfo::default()
                });
            }
            let info = health.check(appended)?;
            if let Some(leadership) = alone {
                self.advance_high_watermark(&leadership, &mut log, now_ms);
            } else if !is_replicated {
                let end = log.log_end_offset();
                log.set_high_watermark(end);
            }
            info
        };
        self.waiters.wake_all();
        Ok(info)
    }

    /// Closes the log's files, unless it is in use. They reopen on demand.
    pub(super) fn try_close_files(&self) {
        if let Some(mut log) = self.log.try_lock()
            && let Some(log) = log.as_mut()
        {
            log.close_files();
        }
    }

    /// Wakes `waiter` at the next change.
    pub fn watch(&self, waiter: &Arc<Waiter>) {
        self.waiters.add(waiter);
    }

    /// Wakes the waiters after a change other than [`Self::append`].
    pub fn wake(&self) {
        self.waiters.wake_all();
    }

    /// Takes the log out of service. The partition serves no more requests.
    pub fn take_log(&self) -> Option<PartitionLog> {
        let log = self.log.lock().take();
        self.waiters.wake_all();
        log
    }
}
