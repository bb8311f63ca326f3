//! The history of a group's members, from the records in `__consumer_offsets`.
//!
//! A classic group writes one record for each rebalance, which becomes a [`Generation`]. In the consumer protocol, each
//! member has its own records, so joins or leaves that are close in time are merged. Example: members that join at 0 s
//! and at 1 s make one generation, at 1 s and with two members.

use std::collections::HashMap;

use kt_records::commit_log::{Generation, MemberChange};

const MAX_GENERATIONS: usize = 32;

/// The members of an application start, or stop, within this time of each other.
const WAVE_MS: i64 = 10_000;

/// The recent rebalances of one group.
#[derive(Debug, Default)]
pub struct Generations {
    /// The oldest first.
    pub latest: Vec<Generation>,
    /// The subscription of one of the latest members.
    pub topics: Vec<String>,
    /// The `max.poll.interval.ms` of each member. Those that joined before the first record that was read are missing.
    members: HashMap<String, i64>,
    /// Whether the last change of membership was a join. `None` before the first change.
    was_join: Option<bool>,
}

impl Generations {
    pub fn add(&mut self, generation: Generation, topics: &[String]) {
        if !topics.is_empty() {
            self.topics = topics.to_vec();
        }

        if self.latest.len() == MAX_GENERATIONS {
            self.latest.remove(0);
        }
        self.latest.push(generation);
    }

    /// Records a join or a leave as a generation, so that both group protocols have the same kind of history.
    pub fn add_member_change(&mut self, change: &MemberChange) {
        let members_before = self.members.len();
        match change.max_poll_interval_ms {
            Some(interval_ms) => self.members.insert(change.member_id.clone(), interval_ms),
            None => self.members.remove(&change.member_id),
        };
        if self.members.len() == members_before {
            // A known member has only been updated, or an unknown one has left.
            return;
        }

        // The classic protocol would have had one rebalance for a whole wave of joins, or of leaves.
        let is_join = self.members.len() > members_before;
        let is_like_previous_change = self.was_join == Some(is_join);
        self.was_join = Some(is_join);
        if is_like_previous_change {
            self.latest.pop_if(|last| change.time_ms - last.time_ms < WAVE_MS);
        }

        let generation = Generation {
            time_ms: change.time_ms,
            members: self.members.len(),
            max_poll_interval_ms: self.members.values().copied().max().filter(|ms| *ms > 0),
            is_first: false,
        };
        self.add(generation, &change.topics);
    }
}

#[test]
fn members_that_come_or_go_together_make_one_generation() {
    let mut generations = Generations::default();

    for (seconds, member, is_there) in [
        (0, "a", true),
        (1, "b", true),
        (30, "b", true),
        (40, "unknown", false),
        (60, "a", false),
        (61, "b", false),
        (62, "a", true),
    ] {
        generations.add_member_change(&MemberChange {
            time_ms: seconds * 1000,
            member_id: member.to_owned(),
            topics: Vec::new(),
            max_poll_interval_ms: is_there.then_some(5000),
        });
    }

    let seen: Vec<_> = generations
        .latest
        .iter()
        .map(|one| (one.time_ms, one.members))
        .collect();
    assert_eq!(seen, [(1000, 2), (61_000, 0), (62_000, 1)]);
}
