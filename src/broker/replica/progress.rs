//! What the leader of a partition knows about its followers, and the ISR that follows from it (Kafka: `Replica`,
//! `PartitionState`; KIP-16, KIP-497). Does no I/O.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::partition::Leadership;
use crate::tasks::planted::{Bug, is_planted};

/// How far a follower has copied the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Follower {
    pub end_offset: i64,
    /// The start of the follower's log, or -1 if it did not say.
    log_start_offset: i64,
    pub broker_epoch: i64,
    last_fetch_ms: i64,
    /// When the follower last had everything.
    last_caught_up_ms: i64,
    /// The end of the leader's log at the last fetch.
    leader_end_offset: i64,
    /// Whether it has fetched since it was last proposed for the ISR. A replica on a failed disk does not, and the
    /// controller refuses every ISR with it.
    may_be_proposed: bool,
}

impl Follower {
    /// Whether the follower can serve a reader that continues at `offset`.
    pub fn covers(&self, offset: i64) -> bool {
        (self.log_start_offset..=self.end_offset).contains(&offset)
    }

    fn is_caught_up(&self, leader_end_offset: i64, now_ms: i64, max_lag_ms: i64) -> bool {
        self.end_offset == leader_end_offset || now_ms - self.last_caught_up_ms <= max_lag_ms
    }
}

/// The end of the leader's log, the time, and how long a follower may lag (`replica.lag.time.max.ms`).
#[derive(Debug, Clone, Copy)]
pub struct LagContext {
    pub leader_end_offset: i64,
    pub now_ms: i64,
    pub max_lag_ms: i64,
}

/// The brokers in service that are not about to stop, with their epochs. Only they may join an ISR (KIP-841, KIP-903).
pub type ActiveBrokers = Arc<BTreeMap<i32, i64>>;

#[derive(Debug, Default)]
pub struct Progress {
    followers: BTreeMap<i32, Follower>,
    /// `None` until the metadata is known.
    active: Option<ActiveBrokers>,
    /// The ISR that the controller was asked for, and may have accepted.
    proposed: Option<Vec<i32>>,
    /// Whether the controller has yet to answer.
    is_waiting: bool,
}

impl Progress {
    /// Begins a leader epoch. Followers have some time to appear.
    pub fn restart(&mut self, leadership: &Leadership, now_ms: i64) {
        self.clear_proposal();
        let others = leadership.replicas.iter().filter(|id| **id != leadership.leader);
        let follower = |id: &i32| {
            let follower = Follower {
                end_offset: -1,
                broker_epoch: -1,
                last_caught_up_ms: match leadership.isr.contains(id) {
                    true => now_ms,
                    false => i64::MIN / 2,
                },
                ..Follower::default()
            };
            (*id, follower)
        };
        self.followers = others.map(follower).collect();
    }

    /// Adds and removes followers during an epoch.
    pub fn set_replicas(&mut self, leadership: &Leadership) {
        let is_follower = |id: &i32| *id != leadership.leader && leadership.replicas.contains(id);
        self.followers.retain(|id, _| is_follower(id));
        for id in leadership.replicas.iter().copied().filter(is_follower) {
            self.followers.entry(id).or_insert(Follower {
                end_offset: -1,
                broker_epoch: -1,
                last_caught_up_ms: i64::MIN / 2,
                ..Follower::default()
            });
        }
    }

    pub fn set_active_brokers(&mut self, active: ActiveBrokers) {
        self.active = Some(active);
    }

    /// Whether the controller would let a follower join the ISR.
    fn is_eligible(&self, id: i32, follower: &Follower) -> bool {
        let Some(active) = &self.active else { return true };
        let epoch = active.get(&id);
        epoch.is_some_and(|epoch| follower.broker_epoch == -1 || follower.broker_epoch == *epoch)
    }

    pub fn follower(&self, id: i32) -> Option<&Follower> {
        self.followers.get(&id)
    }

    /// Notes where a follower's log begins. Returns whether that has changed.
    pub fn set_log_start(&mut self, id: i32, offset: i64) -> bool {
        let follower = self.followers.get_mut(&id);
        follower.is_some_and(|f| std::mem::replace(&mut f.log_start_offset, offset) != offset)
    }

    /// The lowest start of the logs of followers in service.
    pub fn lowest_log_start(&self) -> Option<i64> {
        let is_active = |id: &i32| self.active.as_ref().is_none_or(|active| active.contains_key(id));
        let active = self.followers.iter().filter(|(id, _)| is_active(id));
        active.map(|(_, follower)| follower.log_start_offset).min()
    }

    /// Notes that a follower has everything before `offset`. Returns false if it has no replica.
    pub fn on_fetch(&mut self, id: i32, broker_epoch: i64, offset: i64, at: LagContext) -> bool {
        let Some(follower) = self.followers.get_mut(&id) else {
            return false;
        };
        if offset >= at.leader_end_offset {
            follower.last_caught_up_ms = follower.last_caught_up_ms.max(at.now_ms);
        } else if offset >= follower.leader_end_offset && follower.last_fetch_ms > 0 {
            follower.last_caught_up_ms = follower.last_caught_up_ms.max(follower.last_fetch_ms);
        }
        follower.end_offset = match is_planted(Bug::CountUnacknowledged) {
            true => at.leader_end_offset,
            false => offset,
        };
        follower.broker_epoch = broker_epoch;
        follower.last_fetch_ms = at.now_ms;
        follower.leader_end_offset = at.leader_end_offset;
        follower.may_be_proposed = true;
        true
    }

    /// Returns the offset before which every replica that counts has everything. Replicas count if they are in the ISR,
    /// are about to join it, or could join it.
    pub fn committed(&self, leadership: &Leadership, at: LagContext) -> i64 {
        let counts = |(id, follower): &(&i32, &Follower)| {
            leadership.isr.contains(id) || !is_planted(Bug::IgnoreProposedIsr) && self.may_join(**id, follower, at)
        };
        let ends = self
            .followers
            .iter()
            .filter(counts)
            .map(|(_, follower)| follower.end_offset);
        ends.min().unwrap_or(i64::MAX).min(at.leader_end_offset)
    }

    /// Whether a follower is about to join the ISR, or could.
    fn may_join(&self, id: i32, follower: &Follower, at: LagContext) -> bool {
        self.proposed.as_ref().is_some_and(|isr| isr.contains(&id))
            || follower.end_offset >= 0
                && follower.is_caught_up(at.leader_end_offset, at.now_ms, at.max_lag_ms)
                && self.is_eligible(id, follower)
    }

    /// Notes what became of the proposal.
    pub fn clear_proposal(&mut self) {
        (self.proposed, self.is_waiting) = (None, false);
    }

    /// Notes that the controller did not answer, or did not say what became of the proposal.
    pub fn on_outcome_unknown(&mut self) {
        self.is_waiting = false;
    }

    /// Notes a change of the partition. Any earlier proposal has already taken effect, or never will.
    pub fn on_partition_changed(&mut self) {
        self.proposed = None;
    }

    /// Repeats a proposal whose fate is unknown.
    pub fn retry_proposal(&mut self) -> Option<Vec<i32>> {
        let proposed = self.proposed.clone().filter(|_| !self.is_waiting)?;
        self.is_waiting = true;
        Some(proposed)
    }

    fn propose(&mut self, isr: Vec<i32>) -> Option<Vec<i32>> {
        (self.proposed, self.is_waiting) = (Some(isr.clone()), true);
        Some(isr)
    }

    fn may_propose(&self) -> bool {
        self.proposed.is_none() && !self.is_waiting
    }

    /// Proposes an ISR with the followers that have everything up to `high_watermark` and into this leader epoch.
    pub fn expand(&mut self, leadership: &Leadership, high_watermark: i64, epoch_start: i64) -> Option<Vec<i32>> {
        let joins = |id: &i32| {
            let is_candidate = |f: &&Follower| f.may_be_proposed && self.is_eligible(*id, f);
            let follower = self.followers.get(id).filter(is_candidate);
            let end_offset = follower.map_or(-1, |f| f.end_offset);
            !leadership.isr.contains(id) && end_offset >= high_watermark.max(epoch_start)
        };
        let joining: Vec<i32> = leadership.replicas.iter().copied().filter(joins).collect();
        if joining.is_empty() || !self.may_propose() {
            return None;
        }
        for id in &joining {
            if let Some(follower) = self.followers.get_mut(id) {
                follower.may_be_proposed = false;
            }
        }
        let isr: Vec<i32> = leadership.isr.iter().copied().chain(joining).collect();
        self.propose(isr)
    }

    /// Proposes an ISR without the followers that lag behind.
    pub fn shrink(&mut self, leadership: &Leadership, at: LagContext) -> Option<Vec<i32>> {
        let stays = |id: &i32| match self.followers.get(id) {
            Some(follower) => follower.is_caught_up(at.leader_end_offset, at.now_ms, at.max_lag_ms),
            None => *id == leadership.leader,
        };
        if !self.may_propose() || leadership.isr.iter().all(stays) {
            return None;
        }
        let isr: Vec<i32> = leadership.isr.iter().copied().filter(stays).collect();
        self.propose(isr)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn leadership(isr: &[i32]) -> Leadership {
        Leadership {
            leader: 1,
            isr: isr.to_vec(),
            replicas: vec![1, 2, 3],
            ..Leadership::default()
        }
    }

    fn at(leader_end_offset: i64, now_ms: i64) -> LagContext {
        LagContext {
            leader_end_offset,
            now_ms,
            max_lag_ms: 100,
        }
    }

    #[test]
    fn records_are_committed_once_the_slowest_member_of_the_isr_has_them() {
        let mut progress = Progress::default();
        let all = leadership(&[1, 2, 3]);
        progress.restart(&all, 0);
        assert!(progress.on_fetch(2, 7, 10, at(10, 1)) && progress.on_fetch(3, 8, 4, at(10, 1)));
        assert_eq!(progress.committed(&all, at(10, 1)), 4);
        progress.on_fetch(3, 8, 10, at(12, 2));
        assert_eq!(progress.committed(&all, at(12, 2)), 10);
        assert!(!progress.on_fetch(4, 1, 10, at(10, 1)), "no replica there");
    }

    #[test]
    fn a_lagging_follower_leaves_the_isr_and_returns() {
        let mut progress = Progress::default();
        let all = leadership(&[1, 2, 3]);
        progress.restart(&all, 0);
        progress.on_fetch(2, 7, 10, at(10, 90));
        assert_eq!(progress.shrink(&all, at(12, 100)), None, "there is time left");
        assert_eq!(progress.shrink(&all, at(12, 101)), Some(vec![1, 2]));
        assert_eq!(
            progress.committed(&all, at(12, 101)),
            -1,
            "the controller may not have agreed yet"
        );
        assert_eq!(progress.shrink(&all, at(12, 400)), None, "one proposal at a time");
        progress.clear_proposal();
        let two = leadership(&[1, 2]);
        assert_eq!(progress.committed(&two, at(12, 101)), 10);
        progress.on_fetch(3, 8, 9, at(12, 102));
        assert_eq!(progress.expand(&two, 10, 0), None);
        progress.on_fetch(3, 8, 10, at(12, 103));
        assert_eq!(progress.expand(&two, 10, 11), None, "it has nothing of this epoch yet");
        assert_eq!(progress.expand(&two, 10, 10), Some(vec![1, 2, 3]));
        progress.on_fetch(2, 7, 12, at(12, 104));
        assert_eq!(progress.committed(&two, at(12, 300)), 10, "who is about to join counts");
    }

    #[test]
    fn a_follower_counts_while_it_may_be_in_the_isr() {
        let mut progress = Progress::default();
        let two = leadership(&[1, 2]);
        progress.restart(&two, 0);
        progress.on_fetch(2, 7, 12, at(12, 1));
        progress.on_fetch(3, 8, 10, at(12, 1));
        assert_eq!(progress.expand(&two, 10, 0), Some(vec![1, 2, 3]));
        progress.on_outcome_unknown();
        assert_eq!(
            progress.committed(&two, at(12, 500)),
            10,
            "the controller may have agreed"
        );
        assert_eq!(progress.shrink(&two, at(13, 500)), None);
        assert_eq!(progress.retry_proposal(), Some(vec![1, 2, 3]));
        assert_eq!(progress.retry_proposal(), None, "one request at a time");
        progress.on_partition_changed();
        assert_eq!(progress.committed(&two, at(12, 500)), 12);
    }

    #[test]
    fn a_refused_follower_that_fetches_no_more_keeps_nobody_out() {
        let mut progress = Progress::default();
        let one = leadership(&[1]);
        progress.restart(&one, 0);
        progress.on_fetch(2, 7, 10, at(10, 1));
        progress.on_fetch(3, 8, 10, at(10, 1));
        assert_eq!(progress.expand(&one, 10, 0), Some(vec![1, 2, 3]));
        progress.clear_proposal();
        assert_eq!(progress.expand(&one, 10, 0), None);
        progress.on_fetch(2, 7, 10, at(10, 2));
        assert_eq!(progress.expand(&one, 10, 0), Some(vec![1, 2]));
    }

    #[test]
    fn a_follower_that_stops_holds_nobody_up() {
        let mut progress = Progress::default();
        progress.set_active_brokers(Arc::new([(1, 5), (2, 7), (3, 8)].into()));
        let two = leadership(&[1, 2]);
        progress.restart(&two, 0);
        progress.on_fetch(3, 8, 10, at(10, 1));
        progress.on_fetch(2, 7, 12, at(12, 2));
        assert_eq!(progress.committed(&two, at(12, 3)), 10, "it could still join");
        progress.set_active_brokers(Arc::new([(1, 5), (2, 7)].into()));
        assert_eq!(progress.committed(&two, at(12, 3)), 12);
        assert_eq!(progress.expand(&two, 10, 0), None);
        progress.set_active_brokers(Arc::new([(1, 5), (2, 7), (3, 9)].into()));
        assert_eq!(progress.expand(&two, 10, 0), None, "this run of it has not fetched yet");
        progress.on_fetch(3, 9, 10, at(12, 4));
        assert_eq!(progress.expand(&two, 10, 0), Some(vec![1, 2, 3]));
    }
}
