//! The partitions on this broker (Kafka: `ReplicaManager`, `LogManager`).

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, AtomicUsize, Ordering};

use parking_lot::{Mutex, RwLock};
use tokio::sync::{Notify, watch};
use uuid::Uuid;

use super::Partition;
use super::dir_health::DirHealth;
use super::partition::Leadership;
use super::placement::{Placement, check_not_foreign, discard, rename_to_stray};
use super::progress::ActiveBrokers;
use super::throttle::Throttles;
use crate::config::topic::TopicConfig;
use crate::config::{BrokerConfig, key};
use crate::metadata::image::{TopicImage, config_resource};
use crate::metadata::{Delta, MetadataImage, PartitionImage, RequestError, names};
use crate::tasks::clock::Clock;
use kt_formats::TopicPartition;
use kt_formats::log::tiered::{self, TierConfig};
use kt_formats::log::{LogConfig, LogError, OpenOptions, PartitionLog, checkpoint, log_dir};
use kt_formats::wire::ErrorCode;

/// One directory of `log.dirs`.
#[derive(Debug, Clone)]
pub struct LogDir {
    pub path: PathBuf,
    /// Nil if the id could not be read.
    pub id: Uuid,
    /// Whether the last broker to use the directory shut down cleanly.
    pub clean_shutdown: bool,
    /// The epoch of that broker, if it did.
    pub previous_epoch: Option<i64>,
    /// Why the directory was unusable at startup.
    pub failure: Option<String>,
}

impl LogDir {
    pub(crate) fn offline(path: &Path, why: String) -> Self {
        Self {
            path: path.to_owned(),
            id: Uuid::nil(),
            clean_shutdown: false,
            previous_epoch: None,
            failure: Some(why),
        }
    }
}

/// The result of closing all partitions.
#[derive(Debug, Default)]
pub struct CloseResult {
    pub problems: Vec<String>,
    /// Directories whose logs the next start need not check.
    pub clean: Vec<LogDir>,
}

/// The checkpoints of a directory at startup.
#[derive(Debug, Default)]
struct Checkpoints {
    recovery: BTreeMap<TopicPartition, i64>,
    log_start: BTreeMap<TopicPartition, i64>,
    cleaner: BTreeMap<TopicPartition, i64>,
    high_watermark: BTreeMap<TopicPartition, i64>,
}

/// Fewer replicas than this are not worth a thread of their own.
const MIN_REPLICAS_PER_THREAD: usize = 8;

/// Broker settings for the producer state of logs.
#[derive(Debug, Clone, Copy, Default)]
struct ProducerRules {
    expiration_ms: i64,
    verify_transactions: bool,
}

impl From<&BrokerConfig> for ProducerRules {
    fn from(config: &BrokerConfig) -> Self {
        Self {
            expiration_ms: config.i64(key!("producer.id.expiration.ms")),
            verify_transactions: config.bool(key!("transaction.partition.verification.enable")),
        }
    }
}

impl ProducerRules {
    fn apply_to(self, log: &mut PartitionLog) {
        log.set_producer_rules(self.expiration_ms, self.verify_transactions);
    }
}

/// A replica to open.
#[derive(Debug)]
struct NewReplica<'a> {
    tp: TopicPartition,
    topic_id: Uuid,
    image: &'a PartitionImage,
    /// Index in the manager's `dirs`.
    dir: usize,
    config: Arc<LogConfig>,
    tier: Option<Arc<TierConfig>>,
    /// `min.insync.replicas`
    min_isr: usize,
}

/// A reader never waits behind a waiting writer, because it may hold a partition's lock that another reader needs.
pub(super) type Partitions = parking_lot::RecursiveRwLock<HashMap<TopicPartition, Arc<Partition>>>;

/// The partitions on this broker.
#[derive(Debug)]
pub struct ReplicaManager {
    node_id: i32,
    dirs: Vec<LogDir>,
    checkpoints: Vec<Checkpoints>,
    /// Held while checkpoint files are written, so that none is replaced by an older one. Lock this before any log.
    pub(super) checkpoint_lock: Mutex<()>,
    /// In the order of `dirs`.
    health: Vec<Arc<DirHealth>>,
    dirs_changed: Arc<Notify>,
    producer_rules: RwLock<ProducerRules>,
    clock: Clock,
    /// `replica.lag.time.max.ms`
    max_lag_ms: AtomicI64,
    pub(super) partitions: Arc<Partitions>,
    /// Partitions whose files could not be opened, with the index of their directory.
    unopened: RwLock<HashMap<TopicPartition, usize>>,
    /// Of all topics, also those without a replica here.
    partition_counts: RwLock<HashMap<Arc<str>, usize>>,
    /// Replicas waiting to move to another directory.
    moves: Mutex<VecDeque<TopicPartition>>,
    /// Notified when `moves` grows.
    move_requested: Notify,
    /// Notified when a replica is in a different directory than the metadata says.
    placement_changed: Notify,
    /// Counts the changes of leaders, replicas and active brokers.
    changes: watch::Sender<u64>,
    /// Counts the times that a partition received records from its leader.
    copies: AtomicU64,
    /// Partitions with a follower that could join the ISR.
    isr_candidates: Mutex<Vec<Arc<Partition>>>,
    /// Notified when `isr_candidates` grows.
    join_requested: Notify,
    active_brokers: RwLock<ActiveBrokers>,
    /// Whether the broker was killed.
    was_killed: AtomicBool,
    throttles: Throttles,
}

impl ReplicaManager {
    /// Reads the checkpoints of all directories.
    ///
    /// # Errors
    /// Fails if no directory has readable checkpoint files.
    pub fn new(node_id: i32, dirs: Vec<LogDir>, clock: Clock) -> io::Result<Self> {
        let read = |dir: &LogDir| -> io::Result<Checkpoints> {
            if let Some(why) = &dir.failure {
                return Err(io::Error::other(why.clone()));
            }
            Ok(Checkpoints {
                recovery: read_checkpoint(&dir.path, checkpoint::RECOVERY_POINT_FILE)?,
                log_start: read_checkpoint(&dir.path, checkpoint::LOG_START_OFFSET_FILE)?,
                cleaner: read_checkpoint(&dir.path, checkpoint::CLEANER_OFFSET_FILE)?,
                high_watermark: read_checkpoint(&dir.path, checkpoint::REPLICATION_OFFSET_FILE)?,
            })
        };
        let dirs_changed = Arc::new(Notify::new());
        let partitions = Arc::new(Partitions::default());
        let (mut checkpoints, mut health) = (Vec::new(), Vec::new());
        let mut failure = None;
        for dir in &dirs {
            let state = DirHealth::new(dir.path.clone(), dirs_changed.clone(), &partitions);
            let known = read(dir).unwrap_or_else(|e| {
                state.fail(&e);
                failure = Some(e);
                Checkpoints::default()
            });
            checkpoints.push(known);
            health.push(state);
        }
        if let Some(e) = failure.filter(|_| health.iter().all(|h| h.failure().is_some())) {
            return Err(e);
        }
        Ok(Self {
            node_id,
            health,
            dirs,
            checkpoints,
            checkpoint_lock: Mutex::default(),
            dirs_changed,
            producer_rules: RwLock::default(),
            clock,
            max_lag_ms: AtomicI64::new(0),
            partitions,
            unopened: RwLock::default(),
            partition_counts: RwLock::default(),
            moves: Mutex::default(),
            move_requested: Notify::new(),
            placement_changed: Notify::new(),
            changes: watch::Sender::new(0),
            copies: AtomicU64::new(0),
            isr_candidates: Mutex::default(),
            join_requested: Notify::new(),
            active_brokers: RwLock::default(),
            was_killed: AtomicBool::new(false),
            throttles: Throttles::default(),
        })
    }

    /// The time for measuring how far followers are behind.
    pub(super) fn steady_ms(&self) -> i64 {
        self.clock.steady_ms()
    }

    pub(super) fn was_killed(&self) -> bool {
        self.was_killed.load(Ordering::SeqCst)
    }

    /// Limits the bandwidth of replicas that are not in sync.
    pub fn throttles(&self) -> &Throttles {
        &self.throttles
    }

    /// Returns a receiver that is notified of new leaders and replicas, and of brokers that may have a new address.
    pub(super) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    /// Returns the other brokers that lead partitions with a replica here.
    pub(super) fn leaders(&self) -> BTreeSet<i32> {
        let partitions = self.partitions.read();
        let leaders = partitions.values().map(|p| p.leader());
        leaders.filter(|id| *id >= 0 && *id != self.node_id).collect()
    }

    /// Returns the partitions that follow a leader. Those that received no records for the longest time come first,
    /// because a response has no room for all (Kafka: `PartitionStates.updateAndMoveToEnd`).
    pub(super) fn followed(&self, leader: i32) -> Vec<Arc<Partition>> {
        let partitions = self.partitions.read();

        in_fetch_order(partitions.values(), leader)
    }

    /// Like [`Self::followed`], among these partitions.
    pub(super) fn followed_among(&self, leader: i32, candidates: &[TopicPartition]) -> Vec<Arc<Partition>> {
        let partitions = self.partitions.read();

        in_fetch_order(candidates.iter().filter_map(|tp| partitions.get(tp)), leader)
    }

    /// Notes that a partition received records from its leader.
    pub(super) fn on_copied(&self, partition: &Partition) {
        let copies = self.copies.fetch_add(1, Ordering::Relaxed) + 1;
        partition.last_copy.store(copies, Ordering::Relaxed);
    }

    /// Requests that the controller add a follower to the ISR.
    pub(super) fn request_join(&self, partition: &Arc<Partition>) {
        self.isr_candidates.lock().push(partition.clone());
        self.join_requested.notify_one();
    }

    /// Waits for followers that could join the ISR of their partitions.
    pub(super) async fn next_isr_candidates(&self) -> Vec<Arc<Partition>> {
        loop {
            let isr_candidates = std::mem::take(&mut *self.isr_candidates.lock());
            if !isr_candidates.is_empty() {
                return isr_candidates;
            }
            self.join_requested.notified().await;
        }
    }

    /// The ids of the usable directories.
    pub(crate) fn online_dir_ids(&self) -> Vec<Uuid> {
        self.online_dirs().map(|(_, dir)| dir.id).collect()
    }

    /// The ids of the directories that get no new partitions.
    pub(crate) fn cordoned_dir_ids(&self, config: &BrokerConfig) -> Vec<Uuid> {
        let cordoned = self.online_dirs().filter(|(_, dir)| config.is_cordoned(&dir.path));
        cordoned.map(|(_, dir)| dir.id).collect()
    }

    /// Wakes the requests that wait for partitions in failed directories.
    pub(crate) fn wake_offline(&self) {
        let partitions = self.partitions();
        let offline = partitions.iter().filter(|p| p.health().failure().is_some());
        offline.for_each(|p| p.wake());
    }

    /// Whether all directories have failed.
    pub(crate) fn is_offline(&self) -> bool {
        self.online_dirs().next().is_none()
    }

    /// The ids of the directories that failed, unless all have.
    pub(crate) fn offline_dir_ids(&self) -> Vec<Uuid> {
        let online = self.online_dir_ids();
        if online.is_empty() {
            return Vec::new();
        }
        let ids = self.dirs.iter().map(|dir| dir.id);
        ids.filter(|id| !id.is_nil() && !online.contains(id)).collect()
    }

    /// Waits for the next replica to move.
    pub(super) async fn next_move(&self) -> TopicPartition {
        loop {
            if let Some(tp) = self.moves.lock().pop_front() {
                return tp;
            }
            self.move_requested.notified().await;
        }
    }

    pub(super) fn request_move(&self, tp: &TopicPartition) {
        self.moves.lock().push_back(tp.clone());
        self.move_requested.notify_one();
    }

    /// Waits until a replica is in a different directory than the metadata says. Changes between calls are not missed.
    pub async fn placement_changed(&self) {
        self.placement_changed.notified().await;
    }

    pub(crate) fn notify_placement_changed(&self) {
        self.placement_changed.notify_one();
    }

    /// The health of each directory, in the order of [`Self::dirs`].
    pub fn health(&self) -> &[Arc<DirHealth>] {
        &self.health
    }

    /// Waits until a directory goes offline, or may have been cordoned. Changes between calls are not missed.
    pub async fn dirs_changed(&self) {
        self.dirs_changed.notified().await;
    }

    pub(crate) fn notify_dirs_changed(&self) {
        self.dirs_changed.notify_one();
    }

    /// Returns the partitions in the directory at `dir` that could not be opened, with their recovery points and log
    /// start offsets at startup.
    pub(super) fn unopened_in(&self, dir: usize) -> Vec<(TopicPartition, i64, i64)> {
        let known = &self.checkpoints[dir];
        let at = |map: &BTreeMap<TopicPartition, i64>, tp| map.get(tp).copied().unwrap_or(0);
        let unopened = self.unopened.read();
        let here = unopened.iter().filter(|(_, at)| **at == dir);
        here.map(|(tp, _)| (tp.clone(), at(&known.recovery, tp), at(&known.log_start, tp)))
            .collect()
    }

    pub fn dirs(&self) -> &[LogDir] {
        &self.dirs
    }

    /// Whether the directory at this index of [`Self::dirs`] is usable.
    pub(super) fn is_online(&self, at: usize) -> bool {
        self.health[at].failure().is_none()
    }

    /// Returns the usable directories with their indexes in [`Self::dirs`].
    pub(crate) fn online_dirs(&self) -> impl Iterator<Item = (usize, &LogDir)> {
        let all = self.dirs.iter().enumerate();
        all.filter(|(at, _)| self.is_online(*at))
    }

    /// Returns the index of the directory with this id. An unknown id may be that of a directory that was unreadable at
    /// startup.
    fn dir_index_by_id(&self, id: Uuid) -> Option<usize> {
        if id.is_nil() {
            return None;
        }
        let place = |id: Uuid| self.dirs.iter().position(|dir| dir.id == id);
        place(id).or_else(|| place(Uuid::nil()))
    }

    /// Returns a partition that has a replica here.
    ///
    /// # Errors
    /// [`ErrorCode::UNKNOWN_TOPIC_OR_PARTITION`]; [`ErrorCode::NOT_LEADER_OR_FOLLOWER`] if it has replicas only elsewhere,
    /// which makes clients look for its leader; [`ErrorCode::KAFKA_STORAGE_ERROR`] if its files cannot be used.
    pub fn partition(&self, tp: &TopicPartition) -> Result<Arc<Partition>, ErrorCode> {
        match self.partitions.read().get(tp) {
            Some(partition) if partition.health().failure().is_some() => Err(ErrorCode::KAFKA_STORAGE_ERROR),
            Some(partition) => Ok(partition.clone()),
            None if self.unopened.read().contains_key(tp) => Err(ErrorCode::KAFKA_STORAGE_ERROR),
            None if self.exists(tp) => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER),
            None => Err(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
        }
    }

    /// Whether the metadata has the partition.
    fn exists(&self, tp: &TopicPartition) -> bool {
        let count = self.partition_counts.read().get(&tp.topic).copied();
        usize::try_from(tp.partition).is_ok_and(|index| index < count.unwrap_or(0))
    }

    /// Like [`Self::partition`], but this broker must be the leader.
    ///
    /// # Errors
    /// Also [`ErrorCode::NOT_LEADER_OR_FOLLOWER`].
    pub fn leader(&self, tp: &TopicPartition) -> Result<Arc<Partition>, ErrorCode> {
        let partition = self.partition(tp)?;
        if partition.is_leader() {
            Ok(partition)
        } else {
            Err(ErrorCode::NOT_LEADER_OR_FOLLOWER)
        }
    }

    /// Returns all partitions here, in no particular order.
    pub fn partitions(&self) -> Vec<Arc<Partition>> {
        self.partitions.read().values().cloned().collect()
    }

    /// Applies a metadata change: opens, updates and removes replicas. Returns the problems with individual partitions,
    /// which do not affect the others.
    pub fn apply(&self, config: &BrokerConfig, old: &MetadataImage, new: &MetadataImage, now_ms: i64) -> Vec<String> {
        self.apply_delta(config, (old, new), &Delta::between(old, new), now_ms)
    }

    /// Like [`Self::apply`], but looks only at the topics in `delta`.
    pub(crate) fn apply_delta(
        &self,
        config: &BrokerConfig,
        (old, new): (&MetadataImage, &MetadataImage),
        delta: &Delta,
        now_ms: i64,
    ) -> Vec<String> {
        let (mut problems, mut new_replicas) = (Vec::new(), Vec::new());
        *self.producer_rules.write() = ProducerRules::from(config);
        // Each change ends the running fetches, so one that does not concern them must not count.
        let mut has_changed = self.update_active_brokers(new);
        let mut placement = Placement::new(self, config);
        for name in &delta.topics {
            let (before, after) = (old.topic(name), new.topic(name));
            match after {
                Some(topic) => self
                    .partition_counts
                    .write()
                    .insert(topic.name.clone(), topic.partitions.len()),
                None => self.partition_counts.write().remove(&**name),
            };
            has_changed |= !self.leaders_in(before).eq(self.leaders_in(after));
            if let Some(deleted) = before.filter(|before| after.is_none_or(|after| after.id != before.id)) {
                partitions_of(deleted).for_each(|tp| self.remove(&tp, &mut problems));
                if let Some(dir) = config.tier_dir() {
                    let deleted = deleted.clone();
                    std::thread::spawn(move || tiered::remove_topic(&dir, &deleted.name, deleted.id));
                }
            }
            let Some(topic) = after else { continue };
            let topic_config = topic_config(config, new, topic);
            new_replicas.extend(self.apply_topic(topic, topic_config, &mut placement, &mut problems));
        }
        let threads = usize::try_from(config.i64(key!("num.recovery.threads.per.data.dir"))).unwrap_or(1);
        problems.extend(self.open_replicas(&new_replicas, threads.max(1) * self.dirs.len(), now_ms));
        self.max_lag_ms.store(max_lag_ms(config), Ordering::Relaxed);
        for topic in delta.topics.iter().filter_map(|name| new.topic(name)) {
            self.update_isr_rules(config, new, topic);
        }
        // A replica may open at the second attempt, under the same leader.
        if has_changed || new_replicas.iter().any(|replica| replica.image.replicas.len() > 1) {
            self.changes.send_modify(|count| *count += 1);
        }
        problems
    }

    /// Returns the partitions of a topic that have replicas here and elsewhere: topic id, index, leader and leader epoch.
    fn leaders_in(&self, topic: Option<&Arc<TopicImage>>) -> impl Iterator<Item = (Uuid, usize, i32, i32)> {
        let partitions = topic
            .into_iter()
            .flat_map(|t| t.partitions.iter().enumerate().map(|p| (t.id, p)));
        let here = partitions.filter(|(_, (_, p))| p.replicas.len() > 1 && p.replicas.contains(&self.node_id));
        here.map(|(id, (index, p))| (id, index, p.leader, p.leader_epoch))
    }

    /// Returns whether they have changed. A broker that restarts has a new epoch.
    fn update_active_brokers(&self, image: &MetadataImage) -> bool {
        let active = image.brokers.values().filter(|b| b.is_active());
        let active: ActiveBrokers = Arc::new(active.map(|b| (b.id, b.epoch)).collect());
        if active == *self.active_brokers.read() {
            return false;
        }
        self.active_brokers.write().clone_from(&active);
        for partition in self.partitions() {
            partition.set_active_brokers(active.clone());
            // Records may have waited for a broker that is gone.
            partition.recheck(self.steady_ms());
        }
        true
    }

    /// Updates and removes replicas of a topic. Returns those to open.
    fn apply_topic<'a>(
        &self,
        topic: &'a TopicImage,
        settings: TopicConfig<'_>,
        placement: &mut Placement<'_>,
        problems: &mut Vec<String>,
    ) -> Vec<NewReplica<'a>> {
        let config = settings.log_config();
        let tier = settings.tier_config().map(Arc::new);
        let min_isr = settings.min_insync_replicas();

        let mut new_replicas = Vec::new();
        for (index, image) in (0..).zip(&topic.partitions) {
            let tp = TopicPartition::new(topic.name.clone(), index);
            let present = self.partitions.read().get(&tp).cloned();
            match (present, image.replicas.iter().position(|id| *id == self.node_id)) {
                (Some(partition), Some(_)) => {
                    let old_epoch = partition.leader_epoch();
                    partition.set_leadership(image.into(), self.steady_ms());
                    if partition.is_leader()
                        && partition.leader_epoch() > old_epoch
                        && let Err(e) = become_leader(&partition, self.steady_ms())
                    {
                        problems.push(format!("{tp}: {}", e.text()));
                    }
                    partition.recheck(self.steady_ms());
                }
                (Some(_), None) => self.remove(&tp, problems),
                (None, Some(replica)) => {
                    let assigned = image.directories.get(replica);
                    let assigned = assigned.and_then(|id| self.dir_index_by_id(*id));
                    let dir = placement.choose_dir(&tp, topic.id, assigned);
                    if assigned != Some(dir) {
                        self.notify_placement_changed();
                    }
                    new_replicas.push(NewReplica {
                        tp,
                        topic_id: topic.id,
                        image,
                        dir,
                        config: config.clone(),
                        tier: tier.clone(),
                        min_isr,
                    });
                }
                (None, None) => {}
            }
        }
        new_replicas
    }

    /// Opens replicas. Like Kafka at startup, uses several threads if there are many.
    fn open_replicas(&self, new_replicas: &[NewReplica<'_>], threads: usize, now_ms: i64) -> Vec<String> {
        let threads = threads.min(new_replicas.len() / MIN_REPLICAS_PER_THREAD);
        if threads <= 1 {
            return new_replicas
                .iter()
                .filter_map(|c| self.open_replica(c, now_ms))
                .collect();
        }
        let next = AtomicUsize::new(0);
        let work = || {
            let take_next = || new_replicas.get(next.fetch_add(1, Ordering::Relaxed));
            std::iter::from_fn(take_next)
                .filter_map(|c| self.open_replica(c, now_ms))
                .collect()
        };
        let mut problems: Vec<String> = std::thread::scope(|scope| {
            let running: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
            let results = running.into_iter().map(|thread| thread.join());
            results
                .flat_map(|found: std::thread::Result<Vec<String>>| match found {
                    Ok(problems) => problems,
                    Err(panic) => std::panic::resume_unwind(panic),
                })
                .collect()
        });
        problems.sort_unstable();
        problems
    }

    /// Opens a replica and starts to serve it. Returns the problem, if any.
    fn open_replica(&self, new_replica: &NewReplica<'_>, now_ms: i64) -> Option<String> {
        let NewReplica { tp, image, dir, .. } = new_replica;
        let log = match self.open(new_replica, now_ms) {
            Ok(log) => log,
            Err(e) => {
                self.unopened.write().insert(tp.clone(), *dir);
                return Some(format!("{tp} is offline: {}", e.text()));
            }
        };
        let partition = Partition::new(
            log,
            self.node_id,
            Leadership::from(*image),
            self.health[*dir].clone(),
            self.steady_ms(),
        );
        partition.set_rules(self.max_lag_ms.load(Ordering::Relaxed), new_replica.min_isr);
        partition.set_active_brokers(self.active_brokers.read().clone());
        let led = become_leader(&partition, self.steady_ms());
        self.partitions.write().insert(tp.clone(), Arc::new(partition));
        self.health[*dir].on_partition_added();
        // An earlier attempt may have failed.
        self.unopened.write().remove(tp);
        led.err().map(|e| format!("{tp}: {}", e.text()))
    }

    fn open(&self, new_replica: &NewReplica<'_>, now_ms: i64) -> Result<PartitionLog, RequestError> {
        let NewReplica { tp, topic_id, dir, .. } = new_replica;
        let (topic_id, dir) = (*topic_id, *dir);
        if let Some(why) = self.health[dir].failure() {
            return Err(RequestError::new(ErrorCode::KAFKA_STORAGE_ERROR, why));
        }
        let (dir, checkpoints) = (&self.dirs[dir], &self.checkpoints[dir]);
        let path = dir.path.join(tp.to_string());
        let health = &self.health[new_replica.dir];
        super::placement::check_spelling(&path)?;
        health.retry_after_closing_files(|| rename_if_stray(&path, tp, topic_id))?;
        check_not_foreign(&path, ErrorCode::KAFKA_STORAGE_ERROR)?;
        // A deleted topic of the same name leaves checkpoint entries behind, but no directory.
        let is_known = path.exists();
        let at = |map: &BTreeMap<TopicPartition, i64>| map.get(tp).copied().filter(|_| is_known).unwrap_or(0);
        let options = OpenOptions {
            clean_shutdown: dir.clean_shutdown,
            recovery_point: at(&checkpoints.recovery),
            log_start_offset: at(&checkpoints.log_start),
            now_ms,
            producer_id_expiration_ms: self.producer_rules.read().expiration_ms,
        };
        let open = || PartitionLog::open(&path, tp.clone(), topic_id, new_replica.config.clone(), options);
        let opened = health.retry_after_closing_files(open);
        // If the files of one old partition are damaged, the others in the directory may still be fine.
        let mut log = if is_known { opened? } else { health.check(opened)? };
        log.set_cleaner_offset(at(&checkpoints.cleaner));
        let high_watermark = at(&checkpoints.high_watermark).min(log.log_end_offset());
        log.set_high_watermark(high_watermark.max(log.log_start_offset()));
        self.producer_rules.read().apply_to(&mut log);

        // Without the remote tier, the local records are still served. `tiering` reports that, and tries again.
        log.set_tier(new_replica.tier.as_deref())?;
        log.refresh_tier().ok();
        Ok(log)
    }

    /// Removes a partition. Its directory is renamed immediately, which frees the name for a new topic, and deleted in
    /// the background.
    fn remove(&self, tp: &TopicPartition, problems: &mut Vec<String>) {
        self.unopened.write().remove(tp);
        let Some(removed) = self.partitions.write().remove(tp) else {
            return;
        };
        // No move can begin without the log.
        let log = removed.take_log();
        removed.health().on_partition_removed();
        if let Some(future) = removed.future().take() {
            discard(future.log);
        }
        let Some(log) = log else { return };
        match log.mark_deleted() {
            Ok(dir) => {
                std::thread::spawn(move || std::fs::remove_dir_all(dir));
            }
            Err(e) => problems.push(format!("{tp}: {e}")),
        }
    }

    /// Renames the directories of partitions that have no replica here according to the metadata, as Kafka does at
    /// startup. They belong to topics that were deleted while the broker was down. Directories that no broker has
    /// made are left alone. Returns messages for the log.
    pub fn rename_stray_dirs(&self) -> Vec<String> {
        let mut messages = Vec::new();
        let partitions = self.partitions();
        let live: HashMap<Uuid, &str> = partitions.iter().map(|p| (p.topic_id, p.tp.topic.as_ref())).collect();
        for (_, dir) in self.online_dirs() {
            let found = log_dir::partition_dirs(&dir.path).unwrap_or_default();
            for (kind, path) in found {
                let log_dir::PartitionDir::Live(tp) = kind else {
                    continue;
                };
                if self.may_contain(&tp, &path) || tp.topic.as_ref() == names::CLUSTER_METADATA {
                    continue;
                }
                // The id of a topic with another name means that somebody has copied a partition.
                let id = log_dir::read_partition_metadata(&path).ok().flatten();
                let is_copy = id
                    .and_then(|id| live.get(&id))
                    .is_some_and(|name| *name != tp.topic.as_ref());
                let is_empty = std::fs::read_dir(&path).is_ok_and(|mut entries| entries.next().is_none());
                if is_copy || is_empty || log_dir::is_foreign(&path) {
                    continue;
                }
                messages.push(match rename_to_stray(&path, &tp) {
                    Ok(aside) => format!(
                        "{} belongs to a deleted topic, renamed to {}",
                        path.display(),
                        aside.display()
                    ),
                    Err(e) => format!(
                        "{} belongs to a deleted topic, but cannot be renamed: {e}",
                        path.display()
                    ),
                });
            }
        }
        messages
    }

    /// Whether a partition's directory may hold that partition, and not one of a deleted topic with the same name.
    fn may_contain(&self, tp: &TopicPartition, path: &Path) -> bool {
        let Some(partition) = self.partitions.read().get(tp).cloned() else {
            return self.unopened.read().contains_key(tp);
        };
        !matches!(log_dir::read_partition_metadata(path), Ok(Some(id)) if id != partition.topic_id)
    }

    /// Applies the current settings to the logs of all topics that `is_touched` selects.
    pub fn update_configs(&self, config: &BrokerConfig, image: &MetadataImage, is_touched: impl Fn(&str) -> bool) {
        self.max_lag_ms.store(max_lag_ms(config), Ordering::Relaxed);
        for topic in image.topics.values().filter(|topic| is_touched(&topic.name)) {
            self.update_topic_config(config, image, topic);
        }
    }

    /// Applies the current settings to the logs of a topic.
    pub(crate) fn update_topic_config(&self, config: &BrokerConfig, image: &MetadataImage, topic: &TopicImage) {
        let settings = topic_config(config, image, topic);
        let log_config = settings.log_config();
        let tier = settings.tier_config();

        for partition in self.open_partitions_of(topic) {
            if let Ok(mut log) = partition.log() {
                log.set_config(log_config.clone());
                // It fails only for a log that could not have been opened.
                log.set_tier(tier.as_ref()).ok();
                ProducerRules::from(config).apply_to(&mut log);
            }
        }
        self.update_isr_rules(config, image, topic);
    }

    /// Applies the settings that decide who is in sync, and how many have to be.
    fn update_isr_rules(&self, config: &BrokerConfig, image: &MetadataImage, topic: &TopicImage) {
        let (max_lag_ms, min_isr) = (
            max_lag_ms(config),
            topic_config(config, image, topic).min_insync_replicas(),
        );
        for partition in self.open_partitions_of(topic) {
            partition.set_rules(max_lag_ms, min_isr);
        }
    }

    fn open_partitions_of(&self, topic: &TopicImage) -> Vec<Arc<Partition>> {
        let partitions = self.partitions.read();
        partitions_of(topic)
            .filter_map(|tp| partitions.get(&tp).cloned())
            .collect()
    }

    /// Closes all partitions. `clean` means that the next start need not check the logs.
    pub fn close(&self, clean: bool) -> CloseResult {
        self.was_killed.store(!clean, Ordering::SeqCst);
        let mut problems: Vec<String> = Vec::new();
        let mut is_clean = vec![clean; self.dirs.len()];
        if clean {
            super::checkpoints::write(self, super::checkpoints::CheckpointKind::AllFlushed);
            for (at, health) in self.health.iter().enumerate() {
                if let Some(why) = health.failure() {
                    is_clean[at] = false;
                    problems.push(format!("{} is offline: {why}", health.path().display()));
                }
            }
            for (tp, at) in self.unopened.read().iter() {
                is_clean[*at] = false;
                problems.push(format!("{tp} is offline"));
            }
        }
        let partitions: Vec<_> = self.partitions.write().drain().collect();
        for (tp, partition) in partitions {
            // The next start repeats the copy.
            drop(partition.future().take());
            let is_online = partition.health().failure().is_none();
            let place = self.dir_index(&partition);
            if let Some(Err(e)) = partition.take_log().map(|log| log.close(clean && is_online)) {
                place.into_iter().for_each(|at| is_clean[at] = false);
                problems.push(format!("{tp}: {e}"));
            }
        }
        let dirs = self.dirs.iter().zip(is_clean).filter(|(_, is_clean)| *is_clean);
        CloseResult {
            problems,
            clean: dirs.map(|(dir, _)| dir.clone()).collect(),
        }
    }
}

/// Starts the leader epoch, if this broker leads.
fn become_leader(partition: &Partition, now_ms: i64) -> Result<(), RequestError> {
    if partition.is_leader() {
        let begun = partition.log()?.begin_epoch(partition.leader_epoch());
        partition.health().check(begun)?;
        partition.recheck(now_ms);
    }
    Ok(())
}

fn partitions_of(topic: &TopicImage) -> impl Iterator<Item = TopicPartition> {
    let indexes = (0..).take(topic.partitions.len());
    indexes.map(|index| TopicPartition::new(topic.name.clone(), index))
}

fn topic_config<'a>(broker: &'a BrokerConfig, image: &'a MetadataImage, topic: &TopicImage) -> TopicConfig<'a> {
    let topic = image.config(config_resource::TOPIC, &topic.name);
    TopicConfig { broker, topic }
}

fn max_lag_ms(config: &BrokerConfig) -> i64 {
    config.i64(key!("replica.lag.time.max.ms"))
}

/// Renames a directory that belongs to a deleted topic of the same name (Kafka: stray partitions).
fn rename_if_stray(path: &Path, tp: &TopicPartition, topic_id: Uuid) -> Result<(), LogError> {
    match log_dir::read_partition_metadata(path)? {
        Some(other) if other != topic_id => {
            rename_to_stray(path, tp)?;
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Reads a checkpoint. A damaged one counts as empty, as in Kafka. That only means that more of the logs is checked.
fn read_checkpoint(dir: &Path, name: &str) -> io::Result<BTreeMap<TopicPartition, i64>> {
    match checkpoint::read_offsets(&dir.join(name)) {
        Ok(offsets) => Ok(offsets),
        Err(LogError::Io(e)) => Err(e),
        Err(_) => Ok(BTreeMap::new()),
    }
}

fn in_fetch_order<'a>(partitions: impl Iterator<Item = &'a Arc<Partition>>, leader: i32) -> Vec<Arc<Partition>> {
    let follows = |p: &&Arc<Partition>| p.leader() == leader && p.health().failure().is_none();
    let mut followed: Vec<_> = partitions.filter(follows).cloned().collect();

    followed.sort_by_cached_key(|p| (p.last_copy.load(Ordering::Relaxed), p.topic_id, p.tp.partition));
    followed
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::config::Props;
    use crate::metadata::MetadataRecord;
    use crate::metadata::record::{PartitionChange, PartitionRecord, RegisterBroker};

    /// Broker 1 with one log directory.
    pub(crate) fn manager(dir: &Path) -> ReplicaManager {
        let dir = LogDir {
            path: dir.to_owned(),
            id: Uuid::from_u128(1),
            clean_shutdown: true,
            previous_epoch: None,
            failure: None,
        };
        ReplicaManager::new(1, vec![dir], Clock::default()).unwrap()
    }

    /// The partition `t-0`, led by broker 1, with these replicas in sync.
    pub(crate) fn image(replicas: &[i32], leader_epoch: i32) -> MetadataImage {
        let topic_id = Uuid::from_u128(2);
        let topic = MetadataRecord::Topic {
            name: "t".into(),
            topic_id,
        };
        let partition = MetadataRecord::Partition(PartitionRecord {
            topic_id,
            replicas: replicas.to_vec(),
            isr: replicas.to_vec(),
            directories: vec![Uuid::nil(); replicas.len()],
            leader: 1,
            leader_epoch,
            partition_epoch: leader_epoch,
            ..PartitionRecord::default()
        });
        let mut image = MetadataImage::default();
        [topic, partition].iter().for_each(|record| image.apply(record));
        image
    }

    #[test]
    fn a_partition_that_has_moved_away_is_not_unknown() {
        let dir = tempfile::tempdir().unwrap();
        let manager = manager(dir.path());
        let config = BrokerConfig::new(Props::new()).unwrap();
        let error = |index| manager.leader(&TopicPartition::new("t", index)).err();
        let empty = MetadataImage::default();
        let here = image(&[1], 0);
        let elsewhere = image(&[2], 1);

        manager.apply(&config, &empty, &here, 0);
        manager.apply(&config, &here, &elsewhere, 0);
        assert_eq!(error(0), Some(ErrorCode::NOT_LEADER_OR_FOLLOWER));
        assert_eq!(error(1), Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));

        manager.apply(&config, &elsewhere, &empty, 0);
        assert_eq!(error(0), Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
    }

    #[test]
    fn a_partition_that_opens_at_the_second_attempt_can_be_closed_cleanly() {
        let dir = tempfile::tempdir().unwrap();
        let manager = manager(dir.path());
        let config = BrokerConfig::new(Props::new()).unwrap();
        let obstacle = dir.path().join("t-0");
        std::fs::write(&obstacle, "").unwrap();
        let (first, second) = (image(&[1], 0), image(&[1], 1));
        let problems = manager.apply(&config, &MetadataImage::default(), &first, 0);
        assert_eq!(problems.len(), 1, "{problems:?}");
        std::fs::remove_file(&obstacle).unwrap();
        let problems = manager.apply(&config, &first, &second, 0);
        assert!(problems.is_empty(), "{problems:?}");
        let closed = manager.close(true);
        assert_eq!(closed.clean.len(), 1, "{:?}", closed.problems);
    }

    #[test]
    fn a_partition_that_received_records_lets_the_others_go_first() {
        let dir = tempfile::tempdir().unwrap();
        let manager = manager(dir.path());
        let mut image = image(&[1, 2], 0);
        for partition_id in 0..3 {
            image.apply(&MetadataRecord::Partition(PartitionRecord {
                partition_id,
                topic_id: Uuid::from_u128(2),
                replicas: vec![1, 2],
                directories: vec![Uuid::nil(); 2],
                leader: 2,
                ..PartitionRecord::default()
            }));
        }
        let config = BrokerConfig::new(Props::new()).unwrap();
        manager.apply(&config, &MetadataImage::default(), &image, 0);
        let order = || manager.followed(2).iter().map(|p| p.tp.partition).collect::<Vec<_>>();
        assert_eq!(order(), [0, 1, 2]);
        for (copied, expected) in [(0, [1, 2, 0]), (1, [2, 0, 1]), (0, [2, 1, 0])] {
            manager.on_copied(&manager.partition(&TopicPartition::new("t", copied)).unwrap());
            assert_eq!(order(), expected);
        }
    }

    #[test]
    fn only_news_for_followers_ends_their_fetches() {
        let dir = tempfile::tempdir().unwrap();
        let manager = manager(dir.path());
        let config = BrokerConfig::new(Props::new()).unwrap();
        let mut changes = manager.changes();
        let mut current = MetadataImage::default();
        let mut ends_fetches = |next: MetadataImage| {
            let problems = manager.apply(&config, &current, &next, 0);
            assert!(problems.is_empty(), "{problems:?}");
            current = next;
            let has_changed = changes.has_changed().unwrap();
            changes.mark_unchanged();
            has_changed
        };
        let mut next = image(&[1, 2], 0);
        assert!(ends_fetches(next.clone()), "a new replica");
        assert!(!ends_fetches(next.clone()), "a record without effect");
        let topic_id = Uuid::from_u128(2);
        let change = PartitionChange {
            topic_id,
            isr: Some(vec![1]),
            ..PartitionChange::default()
        };
        next.apply(&MetadataRecord::PartitionChange(change.clone()));
        assert!(!ends_fetches(next.clone()), "another ISR");
        next.apply(&MetadataRecord::PartitionChange(PartitionChange {
            leader: Some(2),
            ..change
        }));
        assert!(ends_fetches(next.clone()), "another leader");
        for broker_epoch in [5, 6] {
            next.apply(&MetadataRecord::RegisterBroker(RegisterBroker {
                broker_id: 2,
                broker_epoch,
                ..RegisterBroker::default()
            }));
            assert!(ends_fetches(next.clone()), "a broker that may have another address");
        }
        next.apply(&MetadataRecord::RemoveTopic { topic_id });
        assert!(ends_fetches(next), "a deleted topic");
    }
}
