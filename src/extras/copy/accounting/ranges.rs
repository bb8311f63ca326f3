//! A set of offsets, stored as ranges.

use std::ops::Range;

use serde::{Deserialize, Serialize};

/// The ranges are sorted and not empty, and neither overlap nor touch each other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Ranges(Vec<Range<i64>>);

impl Ranges {
    pub fn of_offsets(mut offsets: Vec<i64>) -> Self {
        offsets.sort_unstable();

        // A run continues while the next offset is one higher, or a duplicate.
        let consecutive = offsets.chunk_by(|a, b| a + 1 >= *b);
        Self(consecutive.map(|run| run[0]..run[run.len() - 1] + 1).collect())
    }

    pub fn iter(&self) -> impl Iterator<Item = Range<i64>> + use<'_> {
        self.0.iter().cloned()
    }

    pub fn insert(&mut self, mut new: Range<i64>) {
        if new.is_empty() {
            return;
        }

        // The ranges at `first..after` overlap or touch the new range, and are merged with it.
        let first = self.0.partition_point(|range| range.end < new.start);
        let after = self.0.partition_point(|range| range.start <= new.end);
        if first < after {
            new = new.start.min(self.0[first].start)..new.end.max(self.0[after - 1].end);
        }
        self.0.splice(first..after, [new]);
    }

    pub fn contains(&self, offset: i64) -> bool {
        self.first_absent(offset) != offset
    }

    /// Returns the first offset at or after `offset` that is not in the set.
    pub fn first_absent(&self, offset: i64) -> i64 {
        let index = self.0.partition_point(|range| range.end <= offset);
        match self.0.get(index) {
            Some(range) if range.start <= offset => range.end,
            _ => offset,
        }
    }

    /// Returns the offsets in `bounds` that are in the set.
    pub fn within(&self, bounds: &Range<i64>) -> Self {
        let parts = self.0.iter().map(|range| overlap(range, bounds));
        Self(parts.filter(|part| !part.is_empty()).collect())
    }

    /// Returns the offsets in `bounds` that are not in the set.
    pub fn absent(&self, bounds: &Range<i64>) -> Self {
        let mut absent = Self::default();
        let mut next = bounds.start;

        for range in self.within(bounds).0 {
            absent.insert(next..range.start);
            next = range.end;
        }
        absent.insert(next..bounds.end);
        absent
    }
}

/// Returns the intersection of two ranges, which may be empty.
pub(crate) fn overlap(a: &Range<i64>, b: &Range<i64>) -> Range<i64> {
    a.start.max(b.start)..a.end.min(b.end)
}

/// Formats `3..8` as `offsets 3 to 7`.
pub(crate) fn in_words(offsets: &Range<i64>) -> String {
    format!("offsets {} to {}", offsets.start, offsets.end - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_three_ranges_are_the_set_of_their_offsets() {
        let all = Vec::from_iter((0..7).flat_map(|start| (start..7).map(move |end| start..end)));
        for (a, b) in all.iter().flat_map(|a| all.iter().map(move |b| (a, b))) {
            for c in &all {
                let mut set = Ranges::default();
                [a, b, c].into_iter().for_each(|range| set.insert(range.clone()));
                assert!(set.0.is_sorted_by(|a, b| a.end < b.start), "{set:?}");
                for offset in 0..7 {
                    let is_in = [a, b, c].iter().any(|range| range.contains(&offset));
                    assert_eq!(set.contains(offset), is_in);
                    assert_eq!(set.absent(&(1..5)).contains(offset), !is_in && (1..5).contains(&offset));
                }
            }
        }
    }
}
