//! Finds the records that two logs have in the same order, in a single pass and with bounded memory.
//!
//! A record that was read from one side waits until an equal record is read from the other side. When that happens,
//! the two are a match, and all records that have been waiting since before them count as unmatched.
//!
//! For example, the source has `a b c`, and the target has `x a c`. Then `a` and `c` are matches, `b` is unmatched, and
//! `x` is *leading*: the target has it before the first match, perhaps because the source has deleted it since.
//!
//! Records are compared by their hashes ([`Digest`]). To compare the positions of groups, the alignment also counts the
//! matches before each committed offset.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};

use super::digests::Digest;

// The indexes of the two sides.
pub(super) const SOURCE: usize = 0;
pub(super) const TARGET: usize = 1;

/// How many records of each side may wait for a match. Beyond that, the oldest waiting record counts as unmatched.
///
/// When both sides are full, the side with the older timestamp is assumed to be behind, and is read next. If that is
/// wrong, more records are reported than differ, but never fewer.
const MAX_WAITING: usize = 50_000;

/// As a count of records, this stands for all that are waiting.
const ALL_WAITING: usize = usize::MAX;

/// A count of unmatched records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Tally {
    pub count: u64,
    /// The offset of the first record.
    pub first: Option<i64>,
}

impl Tally {
    pub fn followed_by(self, later: Self) -> Self {
        Self {
            count: self.count + later.count,
            first: self.first.or(later.first),
        }
    }
}

#[derive(Default)]
struct Side {
    /// The records that have no match yet, the oldest first.
    waiting: VecDeque<Digest>,
    /// How many of the waiting records have each hash.
    waiting_hashes: HashMap<u64, u32>,
    has_ended: bool,
    /// The committed offsets that no match has reached yet, sorted so that the lowest is last.
    unreached_commits: Vec<i64>,
    /// For each committed offset that a match has reached, the number of matches before that offset.
    equal_before: HashMap<i64, u64>,
}

impl Side {
    fn push(&mut self, digest: Digest) {
        self.waiting.push_back(digest);
        *self.waiting_hashes.entry(digest.record).or_default() += 1;
    }

    fn pop(&mut self) -> Option<Digest> {
        let digest = self.waiting.pop_front()?;
        if let Entry::Occupied(mut count) = self.waiting_hashes.entry(digest.record) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
        Some(digest)
    }

    /// Records a match at `offset`. The committed offsets that it is the first to reach have `earlier_matches` before
    /// them.
    fn record_match(&mut self, offset: i64, earlier_matches: u64) {
        while let Some(reached) = self.unreached_commits.pop_if(|pending| *pending <= offset) {
            self.equal_before.insert(reached, earlier_matches);
        }
    }
}

/// To use it, call [`Alignment::next_side`], read a record from that side, pass it to [`Alignment::add_record`], and
/// repeat.
#[derive(Default)]
pub(super) struct Alignment {
    sides: [Side; 2],
    /// The number of records that both sides have.
    pub equal: u64,
    /// The source offset of the first record that both sides have.
    pub first_equal: Option<i64>,
    /// The *leading* records: those that the target has before the first match.
    pub leading: Tally,
    /// For each committed offset in the target, the number of leading records at or after it.
    pub leading_from: HashMap<i64, u64>,
    /// For each side, the records that only this side has, apart from the leading ones.
    pub unmatched: [Tally; 2],
}

impl Alignment {
    /// `committed_offsets` are the offsets on each side for which [`Alignment::equal_before`] will be called.
    pub fn new(committed_offsets: [Vec<i64>; 2]) -> Self {
        let leading_from = committed_offsets[TARGET].iter().map(|offset| (*offset, 0)).collect();
        let sides = committed_offsets.map(|mut unreached_commits| {
            unreached_commits.sort_by(|a, b| b.cmp(a));
            Side {
                unreached_commits,
                ..Side::default()
            }
        });

        Self {
            sides,
            leading_from,
            ..Self::default()
        }
    }

    /// Returns the side to read next: the one with fewer waiting records, or on a tie the one with the older record.
    ///
    /// Once both sides have ended, it counts the records that still wait as unmatched, and returns `None`.
    pub fn next_side(&mut self) -> Option<usize> {
        let next = [SOURCE, TARGET]
            .into_iter()
            .filter(|side| !self.sides[*side].has_ended)
            .min_by_key(|side| {
                let waiting = &self.sides[*side].waiting;
                (waiting.len(), waiting.front().map(|digest| digest.timestamp))
            });

        if next.is_none() {
            self.mark_unmatched(SOURCE, ALL_WAITING);
            self.mark_unmatched(TARGET, ALL_WAITING);
        }
        next
    }

    /// Processes the next record of a side. `None` means that the side has ended.
    pub fn add_record(&mut self, side: usize, digest: Option<Digest>) {
        let Some(digest) = digest else {
            self.sides[side].has_ended = true;
            return;
        };

        let other = if side == SOURCE { TARGET } else { SOURCE };
        if !self.sides[other].waiting_hashes.contains_key(&digest.record) {
            if self.sides[side].waiting.len() == MAX_WAITING {
                self.mark_unmatched(side, 1);
            }
            self.sides[side].push(digest);
            return;
        }

        // The other side has an equal record. Records before the two can no longer be matched in order.
        let count_before_match = self.sides[other]
            .waiting
            .iter()
            .take_while(|waiting| waiting.record != digest.record)
            .count();
        self.mark_unmatched(other, count_before_match);
        self.mark_unmatched(side, ALL_WAITING);

        if let Some(matched) = self.sides[other].pop() {
            self.sides[other].record_match(matched.offset, self.equal);
            let source_offset = if side == SOURCE { digest.offset } else { matched.offset };
            self.first_equal.get_or_insert(source_offset);
        }
        self.sides[side].record_match(digest.offset, self.equal);
        self.equal += 1;
    }

    /// Gives up on the oldest waiting records of a side, at most `count` of them.
    fn mark_unmatched(&mut self, side: usize, count: usize) {
        let is_leading = side == TARGET && self.equal == 0;
        let tally = if is_leading {
            &mut self.leading
        } else {
            &mut self.unmatched[side]
        };

        for _ in 0..count {
            let Some(digest) = self.sides[side].pop() else { break };
            tally.count += 1;
            tally.first.get_or_insert(digest.offset);

            if is_leading {
                for (committed_offset, records) in &mut self.leading_from {
                    if *committed_offset <= digest.offset {
                        *records += 1;
                    }
                }
            }
        }
    }

    /// The number of matched records before a committed offset. If no match has reached the offset, all matches are
    /// before it.
    pub fn equal_before(&self, side: usize, offset: i64) -> u64 {
        self.sides[side]
            .equal_before
            .get(&offset)
            .copied()
            .unwrap_or(self.equal)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the numbers of equal, missing, leading and other extra records.
    fn align(source: &[u64], target: &[u64]) -> [u64; 4] {
        let digest = |(offset, n): (i64, &u64)| Digest {
            offset,
            timestamp: *n as i64,
            record: *n,
            ..Digest::default()
        };
        let mut logs = [source, target].map(|log| (0..).zip(log).map(digest));
        let mut alignment = Alignment::default();
        while let Some(side) = alignment.next_side() {
            alignment.add_record(side, logs[side].next());
        }
        let [missing, extra] = alignment.unmatched;
        [alignment.equal, missing.count, alignment.leading.count, extra.count]
    }

    #[test]
    fn each_kind_of_difference_costs_only_its_records() {
        assert_eq!(align(&[1, 1, 2], &[1, 1, 2]), [3, 0, 0, 0]);
        assert_eq!(align(&[1, 2, 3, 4], &[1, 4]), [2, 2, 0, 0]);
        assert_eq!(align(&[1, 2, 3], &[1, 9, 3]), [2, 1, 0, 1]);
        assert_eq!(align(&[1, 2, 3], &[1, 2, 1, 2, 3]), [3, 0, 0, 2]);
        assert_eq!(align(&[1, 2, 3, 4], &[1, 3, 2, 4]), [3, 1, 0, 1]);
        assert_eq!(align(&[3], &[1, 2, 3]), [1, 0, 2, 0]);
    }

    #[test]
    fn a_difference_longer_than_the_window_is_passed_by_the_timestamps() {
        let all = Vec::from_iter(0..200_000);
        assert_eq!(align(&all[120_000..], &all), [80_000, 0, 120_000, 0]);
        assert_eq!(align(&all, &all[120_000..]), [80_000, 120_000, 0, 0]);
    }
}
