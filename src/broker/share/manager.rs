//! The share partitions that this broker leads (Kafka: `SharePartitionManager`). Loads them from the share coordinators
//! when they are first needed, stores their changes there, and releases records that members held for too long.

use std::collections::{HashMap, HashSet};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use futures_util::future::join_all;
use kt_formats::TopicPartition;
use parking_lot::Mutex;
use uuid::Uuid;

use super::coordinator::{ShareCoordinator, ShareKey, ShareState};
use super::dead_letters::{self, Backlog};
use super::entry::Entry;
use super::partition::{AckBatch, AckError, Limits, Plan, RecordState, SharePartition};
use super::persister::{Outcomes, Persister};
use super::session::{IdPartition, SessionKey, ShareSessions};
use super::settings::{GroupSettings, OffsetReset};
use crate::coordinator::alarm::Alarm;
use crate::group::share::NamedAssignment;
use crate::metadata::{Delta, MetadataImage, names};
use crate::node::Node;
use crate::replica::{Partition, fetch::Isolation};
use crate::tasks::shutdown::ShutdownSignal;
use kt_formats::wire::ErrorCode;

/// The share partitions that this broker leads.
#[derive(Debug)]
pub struct SharePartitionManager {
    node: Weak<Node>,
    persister: Persister,
    sessions: ShareSessions,
    entries: Mutex<HashMap<ShareKey, Arc<Entry>>>,
    /// Set to the earliest lock timeout.
    alarm: Alarm,
    /// Deleted topics whose states are still to be deleted.
    deleted_topics: Mutex<HashSet<Uuid>>,
    pub(super) dead_letters: Backlog,
}

impl SharePartitionManager {
    pub fn new(node: Weak<Node>, coordinator: ShareCoordinator, max_sessions: usize) -> Self {
        Self {
            persister: Persister::new(node.clone(), coordinator),
            node,
            sessions: ShareSessions::new(max_sessions),
            entries: Mutex::default(),
            alarm: Alarm::default(),
            deleted_topics: Mutex::default(),
            dead_letters: Backlog::default(),
        }
    }

    pub fn sessions(&self) -> &ShareSessions {
        &self.sessions
    }

    /// The share coordinator on this node.
    pub fn coordinator(&self) -> &ShareCoordinator {
        self.persister.coordinator()
    }

    /// For requests to the share coordinators on all nodes.
    pub fn persister(&self) -> &Persister {
        &self.persister
    }

    pub(super) fn node(&self) -> Result<Arc<Node>, ErrorCode> {
        self.node.upgrade().ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)
    }

    /// Creates the topic of the state if it does not exist.
    ///
    /// # Errors
    /// COORDINATOR_NOT_AVAILABLE if it cannot be created.
    pub async fn ensure_state_topic(&self) -> Result<(), ErrorCode> {
        let unavailable = ErrorCode::COORDINATOR_NOT_AVAILABLE;
        let node = self.node().map_err(|_| unavailable)?;
        if node.image().topic(names::SHARE_GROUP_STATE).is_none() {
            node.auto_create_topic(names::SHARE_GROUP_STATE)
                .await
                .map_err(|_| unavailable)?;
        }
        Ok(())
    }

    /// Returns the partition that a share partition reads from, if this broker leads it.
    pub(super) fn partition(&self, (topic_id, partition): IdPartition) -> Result<Arc<Partition>, ErrorCode> {
        let node = self.node()?;
        let image = node.image();
        let topic = image
            .topic_by_id(topic_id)
            .ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?;
        let tp = TopicPartition {
            topic: topic.name.clone(),
            partition,
        };
        node.replicas().leader(&tp)
    }

    /// Returns a share partition, and whether it had to be loaded.
    ///
    /// # Errors
    /// UNKNOWN_TOPIC_OR_PARTITION if the partition was never assigned to the group, or the error of reading its state.
    pub(super) async fn entry(&self, group_id: &str, partition: &Partition) -> Result<(Arc<Entry>, bool), ErrorCode> {
        let key = ShareKey {
            group_id: group_id.to_owned(),
            topic_id: partition.topic_id,
            partition: partition.tp.partition,
        };
        let leader_epoch = partition.leader_epoch();
        let entry = {
            let mut entries = self.entries.lock();
            match entries.get(&key).filter(|entry| entry.leader_epoch == leader_epoch) {
                Some(entry) => entry.clone(),
                None => {
                    let entry = Arc::new(Entry::new(key.clone(), leader_epoch));
                    if let Some(old) = entries.insert(key, entry.clone()) {
                        old.fence();
                    }
                    entry
                }
            }
        };
        let (mut is_new, mut was_archiving) = (false, false);
        let load = async || {
            is_new = true;
            let state = self.persister.read(&entry.key, leader_epoch).await?;
            was_archiving = state
                .batches
                .iter()
                .any(|batch| batch.state == RecordState::Archiving as i8);
            let start_offset = self.start_offset(group_id, &state, partition)?;
            let loaded = SharePartition::new(&state, start_offset, leader_epoch);
            Ok::<_, ErrorCode>(tokio::sync::Mutex::new(loaded))
        };
        entry.state.get_or_try_init(load).await?;
        if was_archiving {
            self.dead_letters.add(&entry);
        }
        Ok((entry, is_new))
    }

    /// Returns the offset at which a group starts or continues.
    fn start_offset(&self, group_id: &str, state: &ShareState, partition: &Partition) -> Result<i64, ErrorCode> {
        let node = self.node()?;
        let settings = GroupSettings::of(&node, group_id);
        let log = partition.log()?;
        let log_start = log.log_start_offset();
        if state.start_offset >= 0 {
            return Ok(state.start_offset.max(log_start));
        }
        let end = match settings.isolation {
            Isolation::Committed => log.last_stable_offset(),
            _ => log.high_watermark(),
        };
        match settings.offset_reset {
            OffsetReset::Earliest => Ok(log_start),
            OffsetReset::Latest => Ok(end),
            OffsetReset::ByDuration(ms) => {
                let found = log.offset_for_timestamp(node.now_ms().saturating_sub(ms), end);
                let found = found.map_err(|error| ErrorCode::from(error.code()))?;
                Ok(found.map_or(end, |found| found.offset))
            }
        }
    }

    fn loaded(&self, group_id: &str, (topic_id, partition): IdPartition) -> Option<Arc<Entry>> {
        let key = ShareKey {
            group_id: group_id.to_owned(),
            topic_id,
            partition,
        };
        self.entries.lock().get(&key).cloned()
    }

    /// Applies a member's acknowledgements.
    ///
    /// # Errors
    /// Those of [`SharePartition::acknowledge`], those of the write, and UNKNOWN_TOPIC_OR_PARTITION if the share
    /// partition is not loaded, because then the member cannot hold any of its records.
    pub async fn acknowledge(
        &self,
        session: &SessionKey,
        partition: IdPartition,
        batches: &[AckBatch],
        settings: &GroupSettings,
    ) -> Result<(), AckError> {
        let ack_error = |code: ErrorCode| AckError {
            code,
            message: code.message(),
        };
        AckBatch::validate_all(batches, settings.may_renew)?;
        let node = self.node().map_err(ack_error)?;
        // Tells a member that looks for the partition on its former leader to look elsewhere.
        self.partition(partition).map_err(ack_error)?;
        let unknown = || ack_error(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
        let entry = self.loaded(&session.group_id, partition).ok_or_else(unknown)?;
        let mut state = entry.lock().await.ok_or_else(unknown)?;
        let plan = state.acknowledge(&session.member_id, batches, node.now_ms(), &settings.limits)?;
        self.store_and_apply(&entry, &mut state, plan).await.map_err(ack_error)
    }

    /// Stores a plan, applies it, and wakes waiting fetches.
    pub(super) async fn store_and_apply(
        &self,
        entry: &Arc<Entry>,
        state: &mut SharePartition,
        mut plan: Plan,
    ) -> Result<(), ErrorCode> {
        if plan.is_empty() {
            return Ok(());
        }
        let has_dead_letters = plan.gives_up() && dead_letters::are_wanted(&*self.node()?, &entry.key.group_id);
        if has_dead_letters {
            plan.hold_for_dead_letters();
        }
        if let Some(write) = state.write_for(&plan)
            && let Err(error) = self.persister.write(&entry.key, &write).await
        {
            // The state has another owner now, or none. Reload it before doing anything else.
            self.unload(&entry.key);
            return Err(write_error(error));
        }
        state.apply(plan);
        if has_dead_letters {
            self.dead_letters.add(entry);
        }
        entry.waiters.wake_all();
        Ok(())
    }

    /// Releases the records that a member holds in these partitions, because its session has ended.
    pub async fn release(&self, session: &SessionKey, partitions: &[IdPartition]) {
        let Ok(node) = self.node() else { return };
        let limits = GroupSettings::of(&node, &session.group_id).limits;
        let mut releases = Vec::with_capacity(partitions.len());
        for partition in partitions {
            if let Some(entry) = self.loaded(&session.group_id, *partition) {
                releases.push(self.release_from(entry, &session.member_id, limits));
            }
        }
        join_all(releases).await;
    }

    async fn release_from(&self, entry: Arc<Entry>, member_id: &str, limits: Limits) {
        if let Some(mut state) = entry.lock().await {
            let plan = state.release(member_id, &limits);
            // If this cannot be stored, the locks time out.
            let _ = self.store_and_apply(&entry, &mut state, plan).await;
        }
    }

    /// Ends a member's session and releases its records.
    pub async fn close_session(&self, session: &SessionKey) {
        let partitions = self.sessions.close(session);
        self.on_session_ended(session, &partitions).await;
    }

    /// Releases a member's records. After the group's last session, also unloads its share partitions.
    async fn on_session_ended(&self, session: &SessionKey, partitions: &[IdPartition]) {
        self.release(session, partitions).await;
        self.unload_if_idle(&session.group_id);
    }

    pub(super) fn unload_if_idle(&self, group_id: &str) {
        if !self.sessions.has_group(group_id) {
            self.unload_where(|entry| entry.key.group_id == group_id && !entry.is_archiving.load(Ordering::SeqCst));
        }
    }

    /// Ends the sessions of a closed connection.
    pub async fn on_connection_closed(&self, connection: u64) {
        for (session, partitions) in self.sessions.close_connection(connection) {
            self.on_session_ended(&session, &partitions).await;
        }
    }

    /// Deletes the states of a group's partitions.
    ///
    /// # Errors
    /// Fails if a deletion cannot be written.
    pub async fn delete_states(&self, group_id: &str, partitions: &NamedAssignment) -> Result<(), ErrorCode> {
        let deleted = self
            .persister
            .delete(group_id, id_partitions(partitions).collect())
            .await;
        self.unload_changed(group_id, &deleted);
        deleted.into_values().collect()
    }

    /// Creates or resets the states of share partitions, each with its start offset.
    pub async fn reset_states(
        &self,
        group_id: &str,
        state_epoch: i32,
        partitions: Vec<(IdPartition, i64)>,
    ) -> Outcomes<()> {
        let reset = self.persister.initialize(group_id, state_epoch, partitions).await;
        self.unload_changed(group_id, &reset);
        reset
    }

    fn unload_changed(&self, group_id: &str, changed: &Outcomes<()>) {
        for (topic_id, partition) in changed.keys() {
            self.unload(&ShareKey {
                group_id: group_id.to_owned(),
                topic_id: *topic_id,
                partition: *partition,
            });
        }
    }

    /// Unloads a share partition. It is reloaded when next needed.
    pub fn unload(&self, key: &ShareKey) {
        if let Some(entry) = self.entries.lock().remove(key) {
            entry.fence();
        }
    }

    fn unload_where(&self, is_outdated: impl Fn(&Entry) -> bool) {
        self.entries.lock().retain(|_, entry| {
            let is_outdated = is_outdated(entry);
            if is_outdated {
                entry.fence();
            }
            !is_outdated
        });
    }

    /// Unloads the share partitions that this broker no longer leads. The states of deleted topics are deleted soon
    /// after.
    pub fn on_metadata_changed(&self, old: &MetadataImage, new: &MetadataImage) {
        self.on_delta(old, new, &Delta::between(old, new));
    }

    pub(crate) fn on_delta(&self, old: &MetadataImage, new: &MetadataImage, delta: &Delta) {
        // New topics have no share partitions yet.
        let is_new = |name: &Arc<str>| old.topic(name).is_none() && name.as_ref() != names::SHARE_GROUP_STATE;
        if delta.topics.iter().all(is_new) {
            return;
        }
        let deleted: Vec<Uuid> = delta.deleted(old, new).map(|topic| topic.id).collect();
        if !deleted.is_empty() {
            self.deleted_topics.lock().extend(deleted);
            self.alarm.wake();
        }
        if old.topic(names::SHARE_GROUP_STATE) != new.topic(names::SHARE_GROUP_STATE) {
            self.coordinator().on_leadership_changed();
        }
        let leader_epoch = |key: &ShareKey| {
            let topic = new.topic_by_id(key.topic_id)?;
            let partition = topic.partitions.get(usize::try_from(key.partition).ok()?)?;
            Some(partition.leader_epoch)
        };
        self.unload_where(|entry| leader_epoch(&entry.key).is_none_or(|epoch| epoch > entry.leader_epoch));
    }

    /// Makes sure that locks ending at `deadline_ms` are noticed.
    pub(super) fn schedule(&self, deadline_ms: i64) {
        self.alarm.set(deadline_ms);
    }

    /// Releases records that have been held for too long, and writes dead letters, until `shutdown` becomes true.
    pub async fn run(self: Arc<Self>, mut shutdown: ShutdownSignal) {
        tokio::select! {
            () = self.run_timers() => {}
            () = self.write_dead_letters() => {}
            () = shutdown.begun() => {}
        }
    }

    /// Makes the timers look at the clock again.
    pub(crate) fn wake_timers(&self) {
        self.alarm.wake();
    }

    async fn run_timers(&self) {
        loop {
            let Ok(now_ms) = self.node().map(|node| node.now_ms()) else {
                return;
            };
            self.alarm.clear();
            let deleted = std::mem::take(&mut *self.deleted_topics.lock());
            if !deleted.is_empty() {
                self.coordinator().delete_topics(&deleted);
            }
            let entries: Vec<Arc<Entry>> = self.entries.lock().values().cloned().collect();
            let mut expiries = Vec::with_capacity(entries.len());
            for entry in entries {
                expiries.push(self.expire(entry, now_ms));
            }
            let next_ms = join_all(expiries).await.into_iter().flatten().min();
            self.alarm.wait(now_ms, next_ms.unwrap_or(i64::MAX)).await;
        }
    }

    /// Releases the records whose locks have timed out. Returns when the next lock does.
    async fn expire(&self, entry: Arc<Entry>, now_ms: i64) -> Option<i64> {
        let node = self.node().ok()?;
        let mut state = entry.lock().await?;
        if state.next_deadline_ms()? <= now_ms {
            let settings = GroupSettings::of(&node, &entry.key.group_id);
            let plan = state.expire(now_ms, &settings.limits);
            // If the release cannot be stored, the share partition is unloaded, with all of its locks.
            self.store_and_apply(&entry, &mut state, plan).await.ok()?;
        }
        state.next_deadline_ms()
    }
}

/// Returns the partitions of an assignment one by one.
pub fn id_partitions(partitions: &NamedAssignment) -> impl Iterator<Item = IdPartition> + '_ {
    partitions
        .iter()
        .flat_map(|(topic_id, (_, partitions))| partitions.iter().map(move |partition| (*topic_id, *partition)))
}

/// Returns the error for a client whose acknowledgement cannot be stored (Kafka: `SharePartition.fetchPersisterError`).
fn write_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NOT_COORDINATOR | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => ErrorCode::COORDINATOR_NOT_AVAILABLE,
        ErrorCode::FENCED_LEADER_EPOCH => ErrorCode::NOT_LEADER_OR_FOLLOWER,
        error => error,
    }
}
