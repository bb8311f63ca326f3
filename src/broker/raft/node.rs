//! A node of the quorum: its election state, its copy of the metadata log, and the metadata image made from the
//! committed part (Kafka: `KafkaRaftClient`, `MetadataLoader`).
//!
//! Locks are taken in the order `loader`, `inner`. Neither is held across an await.

#[cfg(test)]
mod inspect;
mod voters;

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::iter::once;
use std::path::Path;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard, RwLock};
use tokio::sync::watch;

use super::state::{Call, Election, LogEnd, Progress, Raft, ReplicaKey, Timeouts, VoteRequest, Voters};
use crate::metadata::builder::ImageBuilder;
use crate::metadata::log::{Continuation, Entry, MetadataLog, MetadataLogConfig};
use crate::metadata::quorum::{ControlRecord, Voter};
use crate::metadata::{Delta, MetadataImage, MetadataRecord, RequestError, bootstrap};
use crate::tasks::clock::Clock;
use crate::tasks::planted::{Bug, is_planted};
use kt_formats::internal_topic::control::ControlType;
use kt_formats::internal_topic::record::control::{LeaderChangeMessage, leader_change_message};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::BrokerId;
use kt_formats::wire::release::Release;
pub use voters::Commit;
use voters::VoterChange;

/// Receives every new image, in order.
pub trait Publisher: Send + Sync {
    /// Sets up what the new image requires, before anybody sees it.
    fn prepare(&self, old: &MetadataImage, new: &Arc<MetadataImage>);

    /// Acts on the new image, which everybody sees now.
    fn publish(&self, old: &MetadataImage, new: &Arc<MetadataImage>);

    /// Like [`Self::prepare`], for publishers that want to know what has changed.
    fn prepare_delta(&self, old: &MetadataImage, new: &Arc<MetadataImage>, _delta: &Delta) {
        self.prepare(old, new);
    }

    /// Like [`Self::publish`], for publishers that want to know what has changed.
    fn publish_delta(&self, old: &MetadataImage, new: &Arc<MetadataImage>, _delta: &Delta) {
        self.publish(old, new);
    }
}

/// What [`RaftNode::open`] needs to know.
#[derive(Debug, Clone)]
pub struct QuorumOptions<'a> {
    pub log_dir: &'a Path,
    /// This node's voter data, even if it is only an observer. Without a controller listener it has no endpoint.
    pub me: Voter,
    pub cluster_id: &'a str,
    /// The voters of a static quorum. A dynamic one has them in its log.
    pub voters: Vec<Voter>,
    pub clean_shutdown: bool,
    pub clock: Clock,
    pub log: MetadataLogConfig,
    pub timeouts: Timeouts,
    /// For random election timeouts.
    pub seed: u64,
}

/// The state of the quorum that tasks can watch for changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Status {
    pub epoch: i32,
    pub leader_id: Option<i32>,
    pub end_offset: i64,
    pub high_watermark: i64,
    /// See [`Raft::high_watermark`].
    pub leader_high_watermark: Option<i64>,
    /// The image includes all records before this offset.
    pub applied: i64,
    /// Counts events that may have changed roles or votes.
    pub role_changes: u64,
}

/// A record's place in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Position {
    end_offset: i64,
    epoch: i32,
}

/// The batches that a follower gets.
#[derive(Debug, Default)]
pub struct Fetched {
    pub records: Bytes,
    /// -1 if the leader has not committed a record of its epoch yet.
    pub high_watermark: i64,
    pub diverging: Option<LogEnd>,
    pub snapshot: Option<LogEnd>,
}

struct Inner {
    raft: Raft,
    log: MetadataLog,
    stored: Election,
    high_watermark: i64,
    /// Batches that are not yet in the image.
    pending: VecDeque<Entry>,
    /// The image with everything in the log, on an active controller.
    latest: Option<Arc<MetadataImage>>,
    /// Whether an earlier controller left a metadata transaction open.
    has_open_transaction: bool,
    /// The change of the voters in progress, on a leader.
    voter_change: Option<VoterChange>,
    /// What the voters of a static quorum have told this leader about themselves.
    reported_voters: BTreeMap<i32, Voter>,
    /// Whether this node has left the quorum because of its disk.
    has_failed: bool,
}

/// An image under construction. Records of a metadata transaction (KIP-868) apply when it ends. Without an end they are
/// dropped.
struct Loader {
    builder: ImageBuilder,
    open_transaction: Option<Vec<MetadataRecord>>,
    applied: LogEnd,
}

impl Loader {
    fn apply(&mut self, record: &MetadataRecord) {
        match (record, &mut self.open_transaction) {
            (MetadataRecord::BeginTransaction { .. }, open) => *open = Some(Vec::new()),
            (MetadataRecord::AbortTransaction, open) => *open = None,
            (MetadataRecord::EndTransaction, open) => {
                let records = open.take().unwrap_or_default();
                records.iter().for_each(|r| self.builder.apply(r));
            }
            (record, Some(open)) => open.push(record.clone()),
            (record, None) => self.builder.apply(record),
        }
    }
}

pub struct RaftNode {
    me: ReplicaKey,
    local_voter: Voter,
    cluster_id: Arc<str>,
    static_voters: Vec<Voter>,
    timeouts: Timeouts,
    /// `None` once closed.
    inner: Mutex<Option<Inner>>,
    loader: Mutex<Loader>,
    image: RwLock<Arc<MetadataImage>>,
    publishers: RwLock<Vec<Weak<dyn Publisher>>>,
    status: watch::Sender<Status>,
    /// Where the controllers listen, as far as known.
    addresses: RwLock<BTreeMap<i32, (String, u16)>>,
    /// Whether the addresses of `static_voters` count before all that the log and other nodes say.
    has_pinned_addresses: bool,
    clock: Clock,
}

impl std::fmt::Debug for RaftNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "RaftNode({}, {:?})", self.me.id, self.status())
    }
}

fn closed() -> ErrorCode {
    ErrorCode::BROKER_NOT_AVAILABLE
}

impl Status {
    /// Whether this node has applied everything it knows to be committed.
    pub fn has_caught_up(&self) -> bool {
        self.applied > 0 && self.applied >= self.high_watermark
    }
}

impl RaftNode {
    /// Opens the metadata log below `log_dir`, creating it if it is missing.
    ///
    /// # Errors
    /// Fails if the log cannot be read or written, or contains invalid records.
    pub fn open(options: &QuorumOptions<'_>) -> io::Result<Self> {
        let now_ms = options.clock.steady_ms();
        let (log, contents) = MetadataLog::open(options.log_dir, options.log, options.clean_shutdown, now_ms)?;
        let mut loader = Loader {
            builder: ImageBuilder::new(MetadataImage {
                cluster_id: options.cluster_id.into(),
                controller_id: options.me.id,
                kraft_version: log.quorum().version(),
                ..MetadataImage::default()
            }),
            open_transaction: None,
            applied: LogEnd::default(),
        };
        contents.snapshot.iter().for_each(|r| loader.apply(r));
        let applied = contents.snapshot_end;
        loader.applied = applied;
        let mut raft = Raft::new(
            options.me.key(),
            voters(&log, &options.voters),
            contents.election,
            options.timeouts,
            options.seed,
            now_ms,
        );
        raft.set_voters(voters(&log, &options.voters), log.quorum_offset());
        let (image, _) = loader.builder.build();
        let node = Self {
            me: options.me.key(),
            local_voter: options.me.clone(),
            cluster_id: options.cluster_id.into(),
            static_voters: options.voters.clone(),
            timeouts: options.timeouts,
            loader: Mutex::new(loader),
            image: RwLock::new(image),
            publishers: RwLock::default(),
            status: watch::Sender::new(Status {
                end_offset: log.end().offset,
                high_watermark: applied.offset,
                leader_high_watermark: raft.high_watermark(),
                applied: applied.offset,
                epoch: raft.epoch(),
                leader_id: raft.leader_id(),
                role_changes: 0,
            }),
            addresses: RwLock::default(),
            has_pinned_addresses: false,
            clock: options.clock.clone(),
            inner: Mutex::new(Some(Inner {
                stored: contents.election,
                raft,
                log,
                high_watermark: applied.offset,
                pending: contents.entries.into(),
                latest: None,
                has_open_transaction: false,
                voter_change: None,
                reported_voters: BTreeMap::new(),
                has_failed: false,
            })),
        };
        node.learn_addresses();
        Ok(node)
    }

    pub fn me(&self) -> ReplicaKey {
        self.me
    }

    pub fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    pub fn image(&self) -> Arc<MetadataImage> {
        self.image.read().clone()
    }

    pub fn status(&self) -> Status {
        *self.status.borrow()
    }

    /// Returns a receiver that is notified when the status changes.
    pub fn watch(&self) -> watch::Receiver<Status> {
        self.status.subscribe()
    }

    pub fn is_active(&self) -> bool {
        self.status().leader_id == Some(self.me.id)
    }

    /// Publishes the current image to `publisher`, as a change from an empty one, and then every later one.
    pub fn subscribe(&self, publisher: &Arc<dyn Publisher>) {
        // No other image can be published meanwhile.
        let _loader = self.loader.lock();
        let (nothing, image) = (MetadataImage::default(), self.image());
        publisher.prepare(&nothing, &image);
        publisher.publish(&nothing, &image);
        self.publishers.write().push(Arc::downgrade(publisher));
    }

    /// Where a controller listens, if known.
    pub fn address(&self, id: i32) -> Option<(String, u16)> {
        let pinned = self
            .static_voters
            .iter()
            .find(|voter| self.has_pinned_addresses && voter.id == id);
        match pinned.and_then(|voter| voter.endpoint(self.listener())) {
            Some(endpoint) => Some((endpoint.host.clone(), endpoint.port)),
            None => self.addresses.read().get(&id).cloned(),
        }
    }

    /// For the nodes of one process, whose ports may be new at each start. A dynamic quorum has the old ones in its log.
    pub(crate) fn pin_addresses(&mut self) {
        self.has_pinned_addresses = true;
    }

    /// Notes where a controller listens.
    pub fn learn_address(&self, id: i32, host: &str, port: u16) {
        if !host.is_empty() && id != self.me.id {
            self.addresses.write().insert(id, (host.to_owned(), port));
        }
    }

    fn learn_addresses(&self) {
        let in_log = self.dynamic_voters().unwrap_or_default();
        for voter in in_log.iter().chain(&self.static_voters) {
            if let Some(endpoint) = voter.endpoint(self.listener())
                && self.address(voter.id).is_none()
            {
                self.learn_address(voter.id, &endpoint.host, endpoint.port);
            }
        }
    }

    fn now_ms(&self) -> i64 {
        self.clock.steady_ms()
    }

    /// `controller.quorum.*.ms`
    pub fn timeouts(&self) -> Timeouts {
        self.timeouts
    }

    /// The voters as of the last record.
    pub fn voters(&self) -> Voters {
        self.inner()
            .map_or_else(|_| Voters::new(), |inner| inner.raft.voters().clone())
    }

    /// Checks that this node leads the quorum in `epoch`.
    ///
    /// # Errors
    /// See [`Raft::check_leader`].
    pub fn check_epoch(&self, epoch: i32) -> Result<(), ErrorCode> {
        self.inner()?.raft.check_leader(epoch)
    }

    /// The level of `kraft.version` as of the last record.
    pub fn kraft_version(&self) -> i16 {
        self.inner().map_or(0, |inner| inner.log.quorum().version())
    }

    /// See [`Raft::is_voter_key`].
    pub fn is_voter_key(&self, key: ReplicaKey) -> bool {
        self.inner().is_ok_and(|inner| inner.raft.is_voter_key(key))
    }

    /// The voters of a dynamic quorum.
    pub fn dynamic_voters(&self) -> Option<Vec<Voter>> {
        self.inner().ok()?.log.quorum().voters().map(<[Voter]>::to_vec)
    }

    fn inner(&self) -> Result<MappedMutexGuard<'_, Inner>, ErrorCode> {
        let inner = MutexGuard::try_map(self.inner.lock(), |inner| {
            inner.as_mut().filter(|inner| !inner.has_failed)
        });
        inner.map_err(|_| closed())
    }

    /// Whether this node has left the quorum because of its disk.
    pub fn has_failed(&self) -> bool {
        self.inner.lock().as_ref().is_some_and(|inner| inner.has_failed)
    }

    /// Passes on the result of a write. After a disk failure this node no longer takes part in the quorum, because what
    /// it promises must be on its disk. Kafka's controller exits instead. A sole voter stays, because nobody could take
    /// over, and it can still answer.
    fn check_write<T>(&self, inner: &mut Inner, written: io::Result<T>) -> io::Result<T> {
        let others = inner.raft.voters().keys().any(|id| *id != self.me.id);
        if written.is_err() && inner.log.has_failed() && others && !is_planted(Bug::VoteWithoutDisk) {
            inner.has_failed = true;
            self.status.send_modify(|status| {
                status.leader_id = None;
                status.role_changes += 1;
            });
        }
        written
    }

    /// Runs an event on the election state, stores its result, and does what follows from it.
    fn event<T>(&self, event: impl FnOnce(&mut Raft, LogEnd, i64) -> T) -> Result<T, ErrorCode> {
        let now_ms = self.now_ms();
        let result = {
            let mut inner = self.inner()?;
            let was_leader = inner.raft.is_leader();
            let log_end = inner.log.end();
            let result = event(&mut inner.raft, log_end, now_ms);
            self.finish_event(&mut inner, was_leader, now_ms)?;
            result
        };
        self.apply_committed();
        Ok(result)
    }

    /// Stores a changed election state, and begins the epoch if this node was elected.
    fn finish_event(&self, inner: &mut Inner, was_leader: bool, now_ms: i64) -> Result<(), ErrorCode> {
        let election = inner.raft.election();
        if election != inner.stored {
            let voters: Vec<i32> = inner.raft.voters().keys().copied().collect();
            let stored = inner.log.store_election(&election, &voters);
            self.check_write(inner, stored)
                .map_err(|_| ErrorCode::KAFKA_STORAGE_ERROR)?;
            inner.stored = election;
        }
        if inner.raft.is_leader() && !was_leader {
            let voter = |id: &i32| leader_change_message::Voter::default().with_voter_id(*id);
            let voters: Vec<_> = inner.raft.voters().keys().map(voter).collect();
            let change = LeaderChangeMessage::default()
                .with_leader_id(BrokerId(self.me.id))
                .with_voters(voters.clone())
                .with_granting_voters(voters);
            let mut records: Vec<ControlRecord> = vec![(ControlType::LeaderChange, Box::new(change))];
            records.extend(self.renewed_quorum(inner));
            inner.reported_voters = once((self.me.id, self.local_voter.clone())).collect();
            self.append_control(inner, &records, now_ms)
                .map_err(|_| ErrorCode::KAFKA_STORAGE_ERROR)?;
        }
        if !inner.raft.is_leader() {
            inner.latest = None;
            inner.voter_change = None;
        }
        self.advance_high_watermark(inner);
        self.publish_status(inner, true);
        Ok(())
    }

    /// Moves a leader's high watermark.
    fn advance_high_watermark(&self, inner: &mut Inner) {
        let end_offset = inner.log.end().offset;
        if let Some(committed) = inner.raft.advance_high_watermark(end_offset) {
            inner.high_watermark = committed;
            inner.log.set_high_watermark(committed);
            inner.finish_voter_change();
        }
    }

    fn publish_status(&self, inner: &Inner, is_role_change: bool) {
        let is_role_change = is_role_change || inner.raft.is_removed_leader();
        self.status.send_modify(|status| {
            *status = Status {
                epoch: inner.raft.epoch(),
                leader_id: inner.raft.leader_id(),
                end_offset: inner.log.end().offset,
                high_watermark: inner.high_watermark,
                leader_high_watermark: inner.raft.high_watermark(),
                applied: status.applied,
                role_changes: status.role_changes + u64::from(is_role_change),
            };
        });
    }

    /// Puts the committed batches into the image, and tells the subscribers.
    fn apply_committed(&self) {
        let mut loader = self.loader.lock();
        loop {
            let mut entries = Vec::new();
            let (kraft_version, high_watermark) = {
                let Ok(mut inner) = self.inner() else { return };
                let high_watermark = inner.high_watermark;
                let committed = inner
                    .pending
                    .iter()
                    .take_while(|e| e.end_offset <= high_watermark)
                    .count();
                entries.extend(inner.pending.drain(..committed));
                (inner.log.quorum().version(), high_watermark)
            };
            let Some(last) = entries.last() else {
                self.activate(&loader, high_watermark);
                return;
            };
            let applied = LogEnd {
                epoch: last.epoch,
                offset: last.end_offset,
            };
            let has_records = entries.iter().any(|e| !e.records.is_empty());
            for record in entries.iter().flat_map(|e| &e.records) {
                loader.apply(record);
            }
            loader.applied = applied;
            if has_records || loader.builder.image().kraft_version != kraft_version {
                loader.builder.set_kraft_version(kraft_version);
                let (next, delta) = loader.builder.build();
                self.publish(&next, &delta);
            }
            self.status.send_modify(|status| status.applied = applied.offset);
            self.maybe_snapshot(&loader);
        }
    }

    fn publish(&self, next: &Arc<MetadataImage>, delta: &Delta) {
        let publishers: Vec<_> = self.publishers.read().iter().filter_map(Weak::upgrade).collect();
        let old = self.image();
        for publisher in &publishers {
            publisher.prepare_delta(&old, next, delta);
        }
        *self.image.write() = next.clone();
        for publisher in publishers {
            publisher.publish_delta(&old, next, delta);
        }
    }

    fn maybe_snapshot(&self, loader: &Loader) {
        let Ok(mut inner) = self.inner() else { return };
        if inner.log.is_snapshot_due() && loader.open_transaction.is_none() {
            // If the disk fails here, the next change fails too and reports it.
            let _ = inner
                .log
                .snapshot(loader.builder.image(), loader.applied, self.now_ms());
        }
    }

    /// Makes a new leader the active controller, once everything before its epoch is committed and in the image.
    fn activate(&self, loader: &Loader, high_watermark: i64) {
        let Ok(mut inner) = self.inner() else { return };
        let is_ready = inner.raft.is_leader()
            && inner.latest.is_none()
            && loader.applied.epoch == inner.raft.epoch()
            && loader.applied.offset == high_watermark
            && inner.log.end().offset == high_watermark;
        if is_ready {
            inner.latest = Some(Arc::new(loader.builder.image().clone()));
            inner.has_open_transaction = loader.open_transaction.is_some();
            self.publish_status(&inner, true);
        }
    }

    /// Whether this node accepts changes.
    pub fn is_ready(&self) -> bool {
        self.inner().is_ok_and(|inner| inner.latest.is_some())
    }

    /// Changes the metadata. `plan` gets the latest image, which may include changes that are not committed yet, and the
    /// offset of the first new record. It returns the records to append and the result of this call. An empty list
    /// changes nothing. No other change runs at the same time. The returned future resolves once the change is
    /// committed and in this node's image.
    ///
    /// # Errors
    /// Any error of `plan`; NOT_CONTROLLER if this node is not the active controller, or ceases to be. A failed write is
    /// KAFKA_STORAGE_ERROR and changes nothing.
    pub async fn change<T>(
        &self,
        plan: impl FnOnce(&MetadataImage, i64) -> Result<(Vec<MetadataRecord>, T), RequestError>,
    ) -> Result<T, RequestError> {
        let (result, position) = self.append(plan)?;
        if let Some(position) = position {
            self.wait_until_applied(position).await?;
        }
        Ok(result)
    }

    fn append<T>(
        &self,
        plan: impl FnOnce(&MetadataImage, i64) -> Result<(Vec<MetadataRecord>, T), RequestError>,
    ) -> Result<(T, Option<Position>), RequestError> {
        let (result, position) = {
            let mut inner = self.inner()?;
            let Some(latest) = &inner.latest else {
                return Err(ErrorCode::NOT_CONTROLLER.into());
            };
            let (records, result) = plan(latest, inner.log.end().offset)?;
            if records.is_empty() {
                return Ok((result, None));
            }
            (result, self.append_records(&mut inner, records)?)
        };
        self.apply_committed();
        Ok((result, Some(position)))
    }

    fn append_records(&self, inner: &mut Inner, records: Vec<MetadataRecord>) -> Result<Position, RequestError> {
        let epoch = inner.raft.epoch();
        let appended = inner.log.append(&records, epoch, self.now_ms());
        self.check_write(inner, appended)?;
        if let Some(latest) = &mut inner.latest {
            // Nobody else reads this image, so its maps are copied only at their first change.
            let latest = Arc::make_mut(latest);
            records.iter().for_each(|record| latest.apply(record));
        }
        let position = Position {
            end_offset: inner.log.end().offset,
            epoch,
        };
        inner.pending.push_back(Entry {
            end_offset: position.end_offset,
            epoch,
            records,
        });
        self.advance_high_watermark(inner);
        self.publish_status(inner, false);
        Ok(position)
    }

    async fn wait_until_applied(&self, position: Position) -> Result<(), ErrorCode> {
        let is_applied = |s: &Status| s.applied >= position.end_offset && s.epoch == position.epoch;
        if is_applied(&self.status()) {
            return Ok(());
        }
        let mut status = self.watch();
        let done = status.wait_for(|s| is_applied(s) || s.epoch != position.epoch || s.leader_id != Some(self.me.id));
        let last = *done.await.map_err(|_| closed())?;
        if is_applied(&last) {
            Ok(())
        } else {
            Err(ErrorCode::NOT_CONTROLLER)
        }
    }

    /// Writes what a new cluster starts with, or ends what an earlier controller left unfinished. The leader calls this
    /// before any other change. `min_isr` is its own `min.insync.replicas`.
    pub async fn prepare_metadata(&self, log_dir: &Path, min_isr: i64) -> Result<(), RequestError> {
        self.prepare_metadata_as(Release::newest(), log_dir, min_isr).await
    }

    /// Like [`Self::prepare_metadata`]. A directory that was not formatted gets the feature levels of `release`.
    pub(crate) async fn prepare_metadata_as(
        &self,
        release: Release,
        log_dir: &Path,
        min_isr: i64,
    ) -> Result<(), RequestError> {
        let now_ms = self.now_ms();
        if std::mem::take(&mut self.inner()?.has_open_transaction) {
            self.change(|_, _| Ok((vec![MetadataRecord::AbortTransaction], ())))
                .await?;
        }
        self.change(|image, _| {
            if !image.features.is_empty() {
                return Ok((Vec::new(), ()));
            }
            let first = bootstrap::load_or_create(log_dir, release, now_ms)?;
            Ok((bootstrap::records(first, min_isr), ()))
        })
        .await
    }

    /// Acts on deadlines. Returns the next one.
    pub fn tick(&self) -> i64 {
        let _ = self.event(Raft::tick);
        self.inner().map_or(i64::MAX, |inner| inner.raft.deadline_ms())
    }

    /// Starts an election without waiting for a timeout.
    pub fn campaign(&self) {
        let _ = self.event(Raft::campaign);
    }

    /// Steps down if this node leads.
    pub fn resign(&self) {
        let _ = self.event(|raft, _, now_ms| raft.resign(now_ms));
    }

    /// What to send to another voter now.
    pub fn request_for(&self, voter: i32) -> Option<Call> {
        self.inner().ok()?.raft.request_for(voter, self.now_ms())
    }

    /// Learns of an epoch and its leader from a response.
    pub fn observe(&self, epoch: i32, leader_id: Option<i32>) {
        let status = self.status();
        if epoch > status.epoch || epoch == status.epoch && status.leader_id.is_none() && leader_id.is_some() {
            let _ = self.event(|raft, _, now_ms| raft.observe(epoch, leader_id, now_ms));
        }
    }

    /// This node's own request for a vote.
    pub fn vote_request(&self, pre_vote: bool) -> Option<VoteRequest> {
        let inner = self.inner().ok()?;
        Some(VoteRequest {
            epoch: inner.raft.epoch(),
            candidate: self.me,
            log_end: inner.log.end(),
            pre_vote,
        })
    }

    /// Decides on another node's request for a vote.
    ///
    /// # Errors
    /// See [`Raft::on_vote_request`].
    pub fn on_vote_request(&self, request: &VoteRequest) -> Result<bool, ErrorCode> {
        self.event(|raft, log_end, now_ms| raft.on_vote_request(request, log_end, now_ms))?
    }

    pub fn on_vote_response(&self, from: i32, request: &VoteRequest, granted: bool) {
        let _ = self.event(|raft, log_end, now_ms| {
            if raft.epoch() == request.epoch {
                raft.on_vote_response(from, request.pre_vote, granted, log_end, now_ms);
            }
        });
    }

    /// # Errors
    /// See [`Raft::on_begin_epoch`].
    pub fn on_begin_epoch(&self, epoch: i32, leader_id: i32) -> Result<(), ErrorCode> {
        self.event(|raft, _, now_ms| raft.on_begin_epoch(epoch, leader_id, now_ms))?
    }

    /// # Errors
    /// See [`Raft::on_end_epoch`].
    pub fn on_end_epoch(&self, epoch: i32, leader_id: i32, successors: &[i32]) -> Result<(), ErrorCode> {
        self.event(|raft, _, now_ms| raft.on_end_epoch(epoch, leader_id, successors, now_ms))?
    }

    pub fn on_end_epoch_response(&self, from: i32) {
        let _ = self.event(|raft, _, _| raft.on_end_epoch_response(from));
    }

    /// See [`Raft::successors`].
    pub fn successors(&self) -> Vec<ReplicaKey> {
        self.inner()
            .map_or_else(|_| Vec::new(), |inner| inner.raft.successors())
    }

    /// The other nodes that fetch from this leader.
    pub fn progress(&self) -> Vec<(ReplicaKey, Progress)> {
        self.inner()
            .map_or_else(|_| Vec::new(), |inner| inner.raft.progress().collect())
    }

    /// See [`Raft::working_leader`].
    pub(crate) fn working_leader(&self) -> Option<i32> {
        self.inner().ok()?.raft.working_leader()
    }

    /// The other voters that have not fetched from this leader for so long.
    pub(crate) fn silent_voters(&self, for_ms: i64) -> Vec<i32> {
        let since_ms = self.now_ms().saturating_sub(for_ms);
        self.inner()
            .map_or_else(|_| Vec::new(), |inner| inner.raft.silent_voters(since_ms))
    }

    /// The end of the log, from where a follower continues.
    pub fn log_end(&self) -> LogEnd {
        self.inner().map_or_else(|_| LogEnd::default(), |inner| inner.log.end())
    }

    /// Reads for another node, and notes how far it has copied the log.
    ///
    /// # Errors
    /// This node does not lead `epoch`, or the disk fails.
    pub fn serve_fetch(
        &self,
        replica: ReplicaKey,
        epoch: i32,
        from: LogEnd,
        max_bytes: usize,
    ) -> Result<Fetched, ErrorCode> {
        let now_ms = self.now_ms();
        let (fetched, has_advanced) = {
            let mut inner = self.inner()?;
            inner.raft.check_leader(epoch)?;
            let mut fetched = Fetched::default();
            let before = inner.high_watermark;
            match inner.log.continuation(from) {
                Continuation::Valid => {
                    let end_offset = inner.log.end().offset;
                    inner.raft.on_fetch(replica, from.offset, end_offset, now_ms);
                    self.advance_high_watermark(&mut inner);
                    let read = inner.log.read(from.offset, max_bytes);
                    fetched.records = read.map_err(|_| ErrorCode::KAFKA_STORAGE_ERROR)?;
                }
                Continuation::Diverging(end) => fetched.diverging = Some(end),
                Continuation::Snapshot(id) => fetched.snapshot = Some(id),
            }
            // The followers may know of more committed records than a new leader.
            fetched.high_watermark = inner.raft.high_watermark().unwrap_or(-1);
            let has_advanced = inner.high_watermark > before;
            if has_advanced {
                self.publish_status(&inner, false);
            }
            (fetched, has_advanced)
        };
        if has_advanced {
            self.apply_committed();
        }
        Ok(fetched)
    }

    /// Applies what the leader of `epoch` sent.
    ///
    /// # Errors
    /// There is a later epoch, or the disk fails.
    pub fn on_fetched(&self, epoch: i32, fetched: &Fetched) -> io::Result<()> {
        let now_ms = self.now_ms();
        {
            let mut inner = self.inner().map_err(|e| io::Error::other(e.message()))?;
            if inner.raft.epoch() != epoch || inner.raft.is_leader() {
                return Ok(());
            }
            inner.raft.on_fetched(now_ms);
            if let Some(leader_end) = fetched.diverging {
                let truncated = inner.log.truncate(leader_end, now_ms);
                let offset = self.check_write(&mut inner, truncated)?;
                inner.pending.retain(|entry| entry.end_offset <= offset);
            }
            if !fetched.records.is_empty() {
                let appended = inner.log.append_as_follower(&fetched.records, now_ms);
                let entries = self.check_write(&mut inner, appended)?;
                inner.pending.extend(entries);
            }
            self.adopt_voters(&mut inner);
            let committed = fetched.high_watermark.min(inner.log.end().offset);
            // After a truncation, this log may still differ from the leader's.
            if fetched.diverging.is_none() && committed > inner.high_watermark {
                inner.high_watermark = committed;
                inner.log.set_high_watermark(committed);
            }
            self.publish_status(&inner, false);
        }
        self.apply_committed();
        Ok(())
    }

    /// Returns a part of a snapshot for another node, and the snapshot's size.
    ///
    /// # Errors
    /// This node does not lead `epoch`; SNAPSHOT_NOT_FOUND; POSITION_OUT_OF_RANGE.
    pub fn serve_snapshot(
        &self,
        epoch: i32,
        id: LogEnd,
        position: i64,
        max_bytes: usize,
    ) -> Result<(Bytes, i64), ErrorCode> {
        let inner = self.inner()?;
        inner.raft.check_leader(epoch)?;
        let position = u64::try_from(position).map_err(|_| ErrorCode::POSITION_OUT_OF_RANGE)?;
        let part = inner.log.read_snapshot(id, position, max_bytes);
        let part = part.map_err(|_| ErrorCode::KAFKA_STORAGE_ERROR)?;
        let (bytes, size) = part.ok_or(ErrorCode::SNAPSHOT_NOT_FOUND)?;
        if position >= size {
            return Err(ErrorCode::POSITION_OUT_OF_RANGE);
        }
        Ok((bytes, i64::try_from(size).unwrap_or(i64::MAX)))
    }

    /// Notes that nobody listens where the leader did.
    pub fn on_leader_unreachable(&self) {
        let _ = self.event(|raft, _, now_ms| raft.on_leader_unreachable(now_ms));
    }

    /// Notes that the leader is still sending a snapshot.
    pub fn on_snapshot_part(&self) {
        let _ = self.event(|raft, _, now_ms| raft.on_fetched(now_ms));
    }

    /// Replaces the log and the image with a snapshot from the leader.
    ///
    /// # Errors
    /// The snapshot is damaged, or the disk fails.
    pub fn install_snapshot(&self, id: LogEnd, bytes: &[u8]) -> io::Result<()> {
        let now_ms = self.now_ms();
        let mut loader = self.loader.lock();
        let kraft_version = {
            let mut inner = self.inner().map_err(|e| io::Error::other(e.message()))?;
            let installed = inner.log.install_snapshot(id, bytes, now_ms);
            let records = self.check_write(&mut inner, installed)?;
            loader.builder = ImageBuilder::new(MetadataImage {
                cluster_id: self.cluster_id.clone(),
                controller_id: self.me.id,
                ..MetadataImage::default()
            });
            loader.open_transaction = None;
            records.iter().for_each(|record| loader.apply(record));
            inner.pending.clear();
            inner.high_watermark = id.offset;
            inner.log.set_high_watermark(id.offset);
            self.adopt_voters(&mut inner);
            inner.raft.on_fetched(now_ms);
            self.publish_status(&inner, false);
            inner.log.quorum().version()
        };
        loader.applied = id;
        loader.builder.set_kraft_version(kraft_version);
        let (next, _) = loader.builder.build();
        self.publish(&next, &Delta::between(&self.image(), &next));
        self.status.send_modify(|status| status.applied = id.offset);
        drop(loader);
        Ok(())
    }

    /// Flushes and closes the log for a clean shutdown. Later changes are refused.
    pub fn close(&self) -> io::Result<()> {
        self.inner.lock().take().map_or(Ok(()), |inner| inner.log.close())
    }

    /// Stops using the log, as if the process had ended.
    pub(crate) fn kill(&self) {
        drop(self.inner.lock().take());
    }
}

/// The voters in the log, or else the configured ones.
fn voters(log: &MetadataLog, configured: &[Voter]) -> Voters {
    let in_log = log.quorum().voters();
    let voters = in_log.unwrap_or(configured);
    voters.iter().map(|v| (v.id, v.directory_id)).collect()
}
