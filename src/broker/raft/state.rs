//! The election state of one node (Kafka: `QuorumState`, `LeaderState`, `FollowerState`, ...). It takes events and the
//! time, and does no I/O. Its owner stores [`Raft::election`] before it acts on a change, and sends what
//! [`Raft::request_for`] asks for.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use uuid::Uuid;

use crate::tasks::planted::{Bug, is_planted};
use kt_formats::wire::ErrorCode;

/// A node, and the id of its metadata directory. The id is nil if unknown, as in static quorums.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReplicaKey {
    pub id: i32,
    pub directory_id: Uuid,
}

/// The end of a log: the epoch of its last record, and the offset after it. Orders logs by how complete they are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct LogEnd {
    pub epoch: i32,
    pub offset: i64,
}

/// What a node must remember across restarts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Election {
    pub epoch: i32,
    pub leader_id: Option<i32>,
    pub voted: Option<ReplicaKey>,
}

/// `controller.quorum.*.ms`
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timeouts {
    pub election_ms: i64,
    pub election_backoff_max_ms: i64,
    pub fetch_ms: i64,
}

/// A request to another voter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Call {
    Vote { pre_vote: bool },
    BeginEpoch,
    EndEpoch,
}

/// A candidate's request for a vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VoteRequest {
    pub epoch: i32,
    pub candidate: ReplicaKey,
    pub log_end: LogEnd,
    /// Asks whether the node would vote, without starting a new epoch (KIP-996).
    pub pre_vote: bool,
}

#[derive(Debug, Clone, Default)]
struct Votes {
    granted: BTreeSet<i32>,
    rejected: BTreeSet<i32>,
}

#[derive(Debug, Clone)]
enum Role {
    /// Knows no leader. Starts an election at the deadline.
    Unattached {
        deadline_ms: i64,
    },
    /// Asks whether it would win an election.
    Prospective {
        votes: Votes,
        deadline_ms: i64,
    },
    Candidate {
        votes: Votes,
        deadline_ms: i64,
    },
    Follower {
        deadline_ms: i64,
        has_fetched: bool,
    },
    Leader(Box<Leader>),
    /// Has stepped down as the leader of this epoch, and tells the other voters.
    Resigned {
        told: BTreeSet<i32>,
        successors: Vec<ReplicaKey>,
        deadline_ms: i64,
    },
}

/// What a leader knows about the nodes that fetch from it.
#[derive(Debug, Clone, Default)]
struct Leader {
    /// The offset of the first record of the epoch. Nothing is committed before it is.
    epoch_start: i64,
    since_ms: i64,
    high_watermark: Option<i64>,
    replicas: BTreeMap<ReplicaKey, Progress>,
}

/// How far another node has copied the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Progress {
    pub end_offset: i64,
    pub last_fetch_ms: i64,
    pub last_caught_up_ms: i64,
    /// The end of the leader's log at the last fetch.
    leader_end_offset: i64,
}

/// Nodes that have not fetched for this long are forgotten, unless they vote (Kafka: `OBSERVER_SESSION_TIMEOUT_MS`).
const OBSERVER_SESSION_MS: i64 = 300_000;

/// A node may become a voter if it has caught up, and fetched within this time (Kafka: `isReplicaCaughtUp`).
const CAUGHT_UP_MS: i64 = 3_600_000;

/// The voters: ids with the ids of their metadata directories, nil in a static quorum.
pub type Voters = BTreeMap<i32, Uuid>;

#[derive(Debug)]
pub struct Raft {
    me: ReplicaKey,
    voters: Voters,
    /// The offset of the record with these voters, -1 if there is none.
    voters_offset: i64,
    timeouts: Timeouts,
    election: Election,
    role: Role,
    rng: StdRng,
}

impl Raft {
    /// Continues from `election`, the state before the restart.
    pub fn new(me: ReplicaKey, voters: Voters, election: Election, timeouts: Timeouts, seed: u64, now_ms: i64) -> Self {
        let mut election = election;
        if election.leader_id == Some(me.id) {
            // The leader of an epoch does not lead it again, because it may have lost records.
            election.leader_id = None;
            election.voted = Some(me);
        }
        let mut raft = Self {
            me,
            voters,
            voters_offset: -1,
            timeouts,
            election,
            role: Role::Unattached { deadline_ms: 0 },
            rng: StdRng::seed_from_u64(seed),
        };
        raft.role = match election.leader_id {
            Some(_) => raft.follower(now_ms),
            None => raft.unattached(now_ms),
        };
        raft
    }

    /// What must be stored before anything else happens.
    pub fn election(&self) -> Election {
        self.election
    }

    pub fn epoch(&self) -> i32 {
        self.election.epoch
    }

    pub fn leader_id(&self) -> Option<i32> {
        self.election.leader_id
    }

    /// The leader, if this node is in touch with it, or leads a majority itself.
    pub(crate) fn working_leader(&self) -> Option<i32> {
        let is_working =
            matches!(self.role, Role::Follower { has_fetched: true, .. }) || self.high_watermark().is_some();
        self.leader_id().filter(|_| is_working)
    }

    /// The other voters that have not fetched from this leader since `since_ms`.
    pub(crate) fn silent_voters(&self, since_ms: i64) -> Vec<i32> {
        let Role::Leader(leader) = &self.role else {
            return Vec::new();
        };
        let last_ms = |id: i32| {
            let fetches = self.progress().filter(|(key, _)| key.id == id);
            fetches
                .map(|(_, progress)| progress.last_fetch_ms)
                .fold(leader.since_ms, i64::max)
        };
        let others = self.voters.keys().copied().filter(|id| *id != self.me.id);
        others.filter(|id| last_ms(*id) < since_ms).collect()
    }

    pub fn voters(&self) -> &Voters {
        &self.voters
    }

    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Whether this node votes. A voter whose disk was replaced does not.
    pub fn is_voter(&self) -> bool {
        self.is_voter_key(self.me)
    }

    /// Whether this is one of the voters, not just a node with the same id.
    pub fn is_voter_key(&self, key: ReplicaKey) -> bool {
        let known = self.voters.get(&key.id);
        known.is_some_and(|dir| dir.is_nil() || key.directory_id.is_nil() || *dir == key.directory_id)
    }

    /// Replaces the voters, as the record at `offset` says. They count from now on, committed or not (KIP-853).
    pub fn set_voters(&mut self, voters: Voters, offset: i64) {
        self.voters = voters;
        self.voters_offset = offset;
    }

    pub fn voters_offset(&self) -> i64 {
        self.voters_offset
    }

    /// Whether this node leads, but the committed voters do not include it. It must leave the quorum to them.
    pub fn is_removed_leader(&self) -> bool {
        let committed = self.high_watermark();
        !self.is_voter() && committed.is_some_and(|committed| committed > self.voters_offset)
    }

    /// The offset before which this leader knows that everything is committed, once it has committed a record of its
    /// epoch.
    pub fn high_watermark(&self) -> Option<i64> {
        match &self.role {
            Role::Leader(leader) => leader.high_watermark,
            _ => None,
        }
    }

    /// Whether an observer has copied enough of the log to become a voter.
    pub fn is_caught_up(&self, key: ReplicaKey, now_ms: i64) -> bool {
        let Role::Leader(leader) = &self.role else { return false };
        let is_recent = |p: &Progress| p.last_caught_up_ms > 0 && p.last_fetch_ms > now_ms - CAUGHT_UP_MS;
        leader.replicas.get(&key).is_some_and(is_recent)
    }

    fn has_majority(&self, count: usize) -> bool {
        count > self.voters.len() / 2
    }

    fn election_timeout(&mut self) -> i64 {
        let base = self.timeouts.election_ms.max(1);
        base + self.rng.random_range(0..=base)
    }

    fn unattached(&mut self, now_ms: i64) -> Role {
        Role::Unattached {
            deadline_ms: now_ms + self.election_timeout(),
        }
    }

    fn follower(&self, now_ms: i64) -> Role {
        Role::Follower {
            deadline_ms: now_ms + self.timeouts.fetch_ms,
            has_fetched: false,
        }
    }

    /// When [`Self::tick`] has something to do.
    pub fn deadline_ms(&self) -> i64 {
        match &self.role {
            Role::Leader(_) if self.is_removed_leader() => i64::MIN,
            Role::Leader(leader) => self.quorum_deadline(leader),
            _ if !self.is_voter() => i64::MAX,
            Role::Unattached { deadline_ms }
            | Role::Prospective { deadline_ms, .. }
            | Role::Candidate { deadline_ms, .. }
            | Role::Follower { deadline_ms, .. }
            | Role::Resigned { deadline_ms, .. } => *deadline_ms,
        }
    }

    /// When a leader must step down because it has not heard from a majority.
    fn quorum_deadline(&self, leader: &Leader) -> i64 {
        if self.voters.len() == 1 && self.is_voter() {
            return i64::MAX;
        }
        let fetched = |(id, _): (&i32, &Uuid)| match *id == self.me.id {
            true => i64::MAX,
            false => self
                .progress_of(leader, *id)
                .map_or(leader.since_ms, |p| p.last_fetch_ms),
        };
        let mut times: Vec<i64> = self.voters.iter().map(fetched).collect();
        times.sort_unstable_by(|a, b| b.cmp(a));
        let oldest_of_majority = times.get(self.voters.len() / 2).copied().unwrap_or(leader.since_ms);
        oldest_of_majority.saturating_add(self.timeouts.fetch_ms * 3 / 2)
    }

    fn progress_of<'a>(&self, leader: &'a Leader, id: i32) -> Option<&'a Progress> {
        let mut voting = leader
            .replicas
            .iter()
            .filter(|(key, _)| key.id == id && self.is_voter_key(**key));
        voting.next().map(|(_, progress)| progress)
    }

    /// Acts on a deadline that has passed.
    pub fn tick(&mut self, log_end: LogEnd, now_ms: i64) {
        if now_ms < self.deadline_ms() {
            return;
        }
        match &self.role {
            Role::Leader(_) => self.resign(now_ms),
            Role::Unattached { .. } | Role::Follower { .. } | Role::Resigned { .. } => {
                self.become_prospective(log_end, now_ms);
            }
            Role::Prospective { .. } | Role::Candidate { .. } => {
                // Others may be in the same situation: wait for a random time before the next attempt.
                let backoff = self.rng.random_range(1..=self.timeouts.election_backoff_max_ms.max(1));
                self.role = Role::Unattached {
                    deadline_ms: now_ms + backoff,
                };
            }
        }
    }

    /// Starts an election now, instead of at the deadline.
    pub fn campaign(&mut self, log_end: LogEnd, now_ms: i64) {
        if self.is_voter() && !self.is_leader() {
            self.become_prospective(log_end, now_ms);
        }
    }

    fn become_prospective(&mut self, log_end: LogEnd, now_ms: i64) {
        let mut votes = Votes::default();
        votes.granted.insert(self.me.id);
        let is_elected = self.has_majority(votes.granted.len());
        self.role = Role::Prospective {
            votes,
            deadline_ms: now_ms + self.election_timeout(),
        };
        if is_elected {
            self.become_candidate(log_end, now_ms);
        }
    }

    fn become_candidate(&mut self, log_end: LogEnd, now_ms: i64) {
        self.election = Election {
            epoch: self.election.epoch + 1,
            leader_id: None,
            voted: Some(self.me),
        };
        let mut votes = Votes::default();
        votes.granted.insert(self.me.id);
        let is_elected = self.has_majority(votes.granted.len());
        self.role = Role::Candidate {
            votes,
            deadline_ms: now_ms + self.election_timeout(),
        };
        if is_elected {
            self.become_leader(log_end, now_ms);
        }
    }

    fn become_leader(&mut self, log_end: LogEnd, now_ms: i64) {
        self.election.leader_id = Some(self.me.id);
        self.role = Role::Leader(Box::new(Leader {
            epoch_start: log_end.offset,
            since_ms: now_ms,
            ..Leader::default()
        }));
    }

    /// Steps down as leader. The other voters hear of it and need not wait for their timeouts.
    pub fn resign(&mut self, now_ms: i64) {
        if self.is_leader() {
            let successors = self.successors();
            self.election.leader_id = None;
            self.role = Role::Resigned {
                told: BTreeSet::new(),
                successors,
                deadline_ms: now_ms + self.election_timeout(),
            };
        }
    }

    /// The order in which the other voters should try to succeed this leader: those with the longest log first.
    pub fn successors(&self) -> Vec<ReplicaKey> {
        if let Role::Resigned { successors, .. } = &self.role {
            return successors.clone();
        }
        let mut known: Vec<(ReplicaKey, Progress)> = self.progress().collect();
        known.retain(|(key, _)| self.is_voter_key(*key));
        known.sort_by_key(|(_, progress)| std::cmp::Reverse(progress.end_offset));
        known.into_iter().map(|(key, _)| key).collect()
    }

    /// Learns of an epoch, and of its leader if that is known.
    pub fn observe(&mut self, epoch: i32, leader_id: Option<i32>, now_ms: i64) {
        let leader_id = leader_id.filter(|id| *id != self.me.id);
        let is_new = epoch > self.election.epoch
            || epoch == self.election.epoch
                && self.election.leader_id.is_none()
                && leader_id.is_some()
                && !matches!(self.role, Role::Resigned { .. });
        if !is_new {
            return;
        }
        let voted = self.election.voted.filter(|_| epoch == self.election.epoch);
        self.election = Election {
            epoch,
            leader_id,
            voted,
        };
        self.role = match leader_id {
            Some(_) => self.follower(now_ms),
            None => self.unattached(now_ms),
        };
    }

    /// Decides whether to grant a vote.
    pub fn on_vote_request(&mut self, request: &VoteRequest, log_end: LogEnd, now_ms: i64) -> Result<bool, ErrorCode> {
        if request.epoch < self.election.epoch {
            return Err(ErrorCode::FENCED_LEADER_EPOCH);
        }
        let is_own_epoch = request.log_end.epoch == request.epoch && !request.pre_vote;
        let bad_end = request.log_end.offset < 0 || request.log_end.epoch < 0 || request.log_end.epoch > request.epoch;
        if bad_end || is_own_epoch || request.candidate.id < 0 {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        self.observe(request.epoch, None, now_ms);
        let is_complete = request.log_end >= log_end || is_planted(Bug::ElectIncompleteLog);
        if request.pre_vote {
            return Ok(match self.role {
                Role::Leader(_) => false,
                Role::Follower { has_fetched, .. } => is_complete && !has_fetched,
                _ => is_complete,
            });
        }
        let granted = match self.role {
            Role::Unattached { .. } | Role::Prospective { .. } => match self.election.voted {
                Some(voted) => voted.id == request.candidate.id || is_planted(Bug::VoteTwice),
                None => is_complete && self.election.leader_id.is_none(),
            },
            _ => false,
        };
        if granted {
            self.election.voted = Some(request.candidate);
            self.role = self.unattached(now_ms);
        }
        Ok(granted)
    }

    /// Counts the answer to [`Call::Vote`].
    pub fn on_vote_response(&mut self, from: i32, pre_vote: bool, granted: bool, log_end: LogEnd, now_ms: i64) {
        let majority = self.voters.len() / 2;
        let (Role::Prospective { votes, .. } | Role::Candidate { votes, .. }) = &mut self.role else {
            return;
        };
        if !self.voters.contains_key(&from) {
            return;
        }
        match granted {
            true => votes.granted.insert(from),
            false => votes.rejected.insert(from),
        };
        let (has_won, has_lost) = (votes.granted.len() > majority, votes.rejected.len() > majority);
        match (&self.role, pre_vote) {
            (Role::Prospective { .. }, true) if has_won => self.become_candidate(log_end, now_ms),
            (Role::Candidate { .. }, false) if has_won => self.become_leader(log_end, now_ms),
            (Role::Prospective { .. }, true) if has_lost && self.election.leader_id.is_some() => {
                self.role = self.follower(now_ms);
            }
            (Role::Prospective { .. }, true) | (Role::Candidate { .. }, false) if has_lost => {
                self.role = self.unattached(now_ms);
            }
            _ => {}
        }
    }

    /// Accepts a new leader.
    ///
    /// # Errors
    /// FENCED_LEADER_EPOCH if there is a later epoch.
    pub fn on_begin_epoch(&mut self, epoch: i32, leader_id: i32, now_ms: i64) -> Result<(), ErrorCode> {
        if epoch < self.election.epoch {
            return Err(ErrorCode::FENCED_LEADER_EPOCH);
        }
        self.observe(epoch, Some(leader_id), now_ms);
        if let Role::Follower { deadline_ms, .. } = &mut self.role {
            *deadline_ms = now_ms + self.timeouts.fetch_ms;
        }
        Ok(())
    }

    /// Learns that the leader has resigned. The first of its preferred successors starts an election immediately.
    ///
    /// # Errors
    /// FENCED_LEADER_EPOCH if there is a later epoch.
    pub fn on_end_epoch(
        &mut self,
        epoch: i32,
        leader_id: i32,
        successors: &[i32],
        now_ms: i64,
    ) -> Result<(), ErrorCode> {
        if epoch < self.election.epoch {
            return Err(ErrorCode::FENCED_LEADER_EPOCH);
        }
        self.observe(epoch, Some(leader_id), now_ms);
        let place = successors
            .iter()
            .position(|id| *id == self.me.id)
            .unwrap_or(successors.len());
        let wait_ms = match i64::try_from(place) {
            Ok(0) => 0,
            place => self.timeouts.election_backoff_max_ms.min(50 * place.unwrap_or(1)) + self.rng.random_range(0..=20),
        };
        if self.election.leader_id == Some(leader_id) {
            self.role = Role::Follower {
                deadline_ms: now_ms + wait_ms,
                has_fetched: false,
            };
        }
        Ok(())
    }

    /// Notes that the leader has answered a fetch. A prospective candidate then follows it again.
    pub fn on_fetched(&mut self, now_ms: i64) {
        if self.election.leader_id.is_some() && !matches!(self.role, Role::Leader(_) | Role::Candidate { .. }) {
            self.role = Role::Follower {
                deadline_ms: now_ms + self.timeouts.fetch_ms,
                has_fetched: true,
            };
        }
    }

    /// Notes that the leader's process is gone. Its followers need not wait for their timeouts.
    pub fn on_leader_unreachable(&mut self, now_ms: i64) {
        if let Role::Follower {
            deadline_ms,
            has_fetched,
        } = &mut self.role
            && *has_fetched
        {
            let wait_ms = self.rng.random_range(0..=self.timeouts.election_backoff_max_ms.max(1));
            *deadline_ms = (*deadline_ms).min(now_ms + wait_ms);
            *has_fetched = false;
        }
    }

    /// Checks that this node leads `epoch`.
    ///
    /// # Errors
    /// FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, NOT_LEADER_OR_FOLLOWER.
    pub fn check_leader(&self, epoch: i32) -> Result<(), ErrorCode> {
        match epoch.cmp(&self.election.epoch) {
            std::cmp::Ordering::Less => Err(ErrorCode::FENCED_LEADER_EPOCH),
            std::cmp::Ordering::Greater => Err(ErrorCode::UNKNOWN_LEADER_EPOCH),
            std::cmp::Ordering::Equal if self.is_leader() => Ok(()),
            std::cmp::Ordering::Equal => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER),
        }
    }

    /// Notes how far another node has copied the log: everything before `offset`.
    pub fn on_fetch(&mut self, replica: ReplicaKey, offset: i64, log_end_offset: i64, now_ms: i64) {
        let Role::Leader(leader) = &mut self.role else { return };
        if replica.id < 0 || replica.id == self.me.id {
            return;
        }
        let voters = &self.voters;
        leader
            .replicas
            .retain(|key, p| voters.contains_key(&key.id) || now_ms - p.last_fetch_ms < OBSERVER_SESSION_MS);
        let progress = leader.replicas.entry(replica).or_default();
        if offset >= log_end_offset {
            progress.last_caught_up_ms = now_ms;
        } else if offset >= progress.leader_end_offset && progress.last_fetch_ms > 0 {
            progress.last_caught_up_ms = progress.last_caught_up_ms.max(progress.last_fetch_ms);
        }
        progress.end_offset = offset;
        progress.last_fetch_ms = now_ms;
        progress.leader_end_offset = log_end_offset;
    }

    /// Returns the offset before which a majority has everything, if it has advanced. It never moves back.
    pub fn advance_high_watermark(&mut self, log_end_offset: i64) -> Option<i64> {
        let Role::Leader(leader) = &self.role else { return None };
        let end_of = |id: &i32| match *id == self.me.id {
            true => log_end_offset,
            false => self.progress_of(leader, *id).map_or(0, |p| p.end_offset),
        };
        let mut ends: Vec<i64> = self.voters.keys().map(end_of).collect();
        ends.sort_unstable_by(|a, b| b.cmp(a));
        let others = (self.voters.len() / 2).saturating_sub(usize::from(is_planted(Bug::CommitWithoutMajority)));
        let committed = ends.get(others).copied()?.min(log_end_offset);
        let Role::Leader(leader) = &mut self.role else {
            return None;
        };
        let is_new = committed > leader.epoch_start && leader.high_watermark.is_none_or(|old| committed > old);
        is_new.then(|| {
            leader.high_watermark = Some(committed);
            committed
        })
    }

    /// The other nodes that have fetched from this leader.
    pub fn progress(&self) -> impl Iterator<Item = (ReplicaKey, Progress)> {
        let replicas = match &self.role {
            Role::Leader(leader) => Some(&leader.replicas),
            _ => None,
        };
        replicas.into_iter().flatten().map(|(key, progress)| (*key, *progress))
    }

    /// What to send to another voter now.
    pub fn request_for(&self, voter: i32, now_ms: i64) -> Option<Call> {
        if voter == self.me.id || !self.voters.contains_key(&voter) {
            return None;
        }
        let is_open = |votes: &Votes| !votes.granted.contains(&voter) && !votes.rejected.contains(&voter);
        match &self.role {
            Role::Prospective { votes, .. } => is_open(votes).then_some(Call::Vote { pre_vote: true }),
            Role::Candidate { votes, .. } => is_open(votes).then_some(Call::Vote { pre_vote: false }),
            Role::Leader(leader) => {
                let last_fetch_ms = self.progress_of(leader, voter).map(|p| p.last_fetch_ms);
                let is_silent = last_fetch_ms.is_none_or(|at| now_ms - at >= self.timeouts.fetch_ms / 2);
                is_silent.then_some(Call::BeginEpoch)
            }
            Role::Resigned { told, .. } => (!told.contains(&voter)).then_some(Call::EndEpoch),
            Role::Unattached { .. } | Role::Follower { .. } => None,
        }
    }

    /// Notes that a voter knows of the resignation.
    pub fn on_end_epoch_response(&mut self, from: i32) {
        if let Role::Resigned { told, .. } = &mut self.role {
            told.insert(from);
        }
    }
}
