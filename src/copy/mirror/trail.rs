//! Which offset each record of the source has got in the target.
//!
//! An offset sync of MirrorMaker 2 tells that for one record, so a group between two syncs goes back to the earlier one.
//! A trail tells it for all records since the last sync.
//!
//! As text: `1 SOURCE_TOPIC_ID TARGET_TOPIC_ID FROM SOURCE:TARGET:COUNT ...`. The 1 is the version of the format.

use std::fmt;
use std::ops::Range;

pub(super) use kt_ops::storage::is_other;
use uuid::Uuid;

const VERSION: &str = "1";

/// Records that follow each other on both sides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Run {
    pub source: i64,
    pub target: i64,
    pub count: i64,
}

impl Run {
    pub fn source_end(&self) -> i64 {
        self.source + self.count
    }

    pub fn target_end(&self) -> i64 {
        self.target + self.count
    }
}

/// The ids of the topic in the source and in the target. They are nil before Kafka 2.8.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Ids {
    pub source: Uuid,
    pub target: Uuid,
}

impl Ids {
    pub fn fit(self, other: Self) -> bool {
        !is_other(self.source, other.source) && !is_other(self.target, other.target)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Trail {
    pub ids: Ids,
    /// From this offset of the source to the end of the last run, no other record was copied.
    pub from: i64,
    pub runs: Vec<Run>,
}

/// Where a group goes on in the target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    /// The copy of the very record that it would read next.
    Exact(i64),
    /// It has read all records before this one, and maybe more.
    AtLeast(i64),
}

impl Place {
    pub fn offset(self) -> i64 {
        let (Self::Exact(offset) | Self::AtLeast(offset)) = self;
        offset
    }
}

impl Trail {
    pub fn new(ids: Ids, from: i64) -> Self {
        let runs = Vec::new();
        Self { ids, from, runs }
    }

    /// Notes that the records of a batch have arrived at `target`.
    pub fn extend(&mut self, sources: &[Range<i64>], mut target: i64) {
        for source in sources {
            let count = source.end - source.start;
            match self.runs.last_mut() {
                Some(last) if (last.source_end(), last.target_end()) == (source.start, target) => last.count += count,
                _ => self.runs.push(Run {
                    source: source.start,
                    target,
                    count,
                }),
            }
            target += count;
        }
    }

    /// The part with these runs.
    pub fn part(&self, runs: Range<usize>) -> Self {
        let before = runs.start.checked_sub(1).map(|n| self.runs[n].source_end());
        Self {
            ids: self.ids,
            from: before.unwrap_or(self.from),
            runs: self.runs[runs].to_vec(),
        }
    }

    /// The part with the last runs.
    pub fn tail(&self, count: usize) -> Self {
        self.part(self.runs.len().saturating_sub(count)..self.runs.len())
    }

    /// Returns `None` for an offset before the trail.
    pub fn translate(&self, offset: i64) -> Option<Place> {
        if offset < self.from {
            return None;
        }
        match self
            .runs
            .get(self.runs.partition_point(|run| run.source_end() <= offset))
        {
            Some(run) => Some(Place::Exact(run.target + (offset - run.source).max(0))),
            None => Some(Place::AtLeast(self.runs.last()?.target_end())),
        }
    }

    /// Returns `None` for another version, or for text that is no trail.
    pub fn parse(text: &str) -> Option<Self> {
        // Sums of such numbers do not overflow.
        let number = |word: &str| word.parse().ok().filter(|n| (0..i64::MAX / 2).contains(n));
        let run = |word: &str| {
            let mut numbers = word.split(':').map(number);
            Some(Run {
                source: numbers.next()??,
                target: numbers.next()??,
                count: numbers.next()??,
            })
        };
        let mut words = text.split(' ');
        words.next().filter(|version| *version == VERSION)?;
        Some(Self {
            ids: Ids {
                source: words.next()?.parse().ok()?,
                target: words.next()?.parse().ok()?,
            },
            from: number(words.next()?)?,
            runs: words.map(run).collect::<Option<_>>()?,
        })
    }
}

impl fmt::Display for Trail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (source, target) = (self.ids.source.simple(), self.ids.target.simple());
        write!(f, "{VERSION} {source} {target} {}", self.from)?;
        let mut runs = self.runs.iter();
        runs.try_for_each(|run| write!(f, " {}:{}:{}", run.source, run.target, run.count))
    }
}

#[cfg(test)]
mod tests {
    use super::Place::{AtLeast, Exact};
    use super::*;

    const TEXT: &str = "1 00000000000000000000000000000001 00000000000000000000000000000002 5 10:0:5 20:5:2 22:8:1";

    #[test]
    fn records_that_follow_each_other_make_one_run() {
        let (source, target) = (Uuid::from_u128(1), Uuid::from_u128(2));
        let mut trail = Trail::new(Ids { source, target }, 5);
        trail.extend(&[10..12, 12..13], 0);
        trail.extend(&[13..15, 20..22], 3);
        trail.extend(std::slice::from_ref(&(22..23)), 8);
        assert_eq!(trail.to_string(), TEXT);
        assert_eq!(Trail::parse(TEXT), Some(trail));
    }

    #[test]
    fn a_group_goes_on_with_the_next_record_that_was_copied() {
        let trail = Trail::parse(TEXT).unwrap();
        assert_eq!(trail.translate(4), None);
        let places = [5, 10, 14, 15, 21, 22, 23, 99].map(|offset| trail.translate(offset).unwrap());
        assert_eq!(
            places,
            [
                Exact(0),
                Exact(0),
                Exact(4),
                Exact(5),
                Exact(6),
                Exact(8),
                AtLeast(9),
                AtLeast(9)
            ]
        );
        let tail = trail.tail(2);
        assert_eq!((tail.translate(14), tail.translate(15)), (None, Some(Exact(5))));
    }

    #[test]
    fn other_text_is_no_trail() {
        for text in [
            "",
            "1",
            &TEXT.replacen('1', "2", 1),
            &format!("{TEXT}x"),
            &format!("{TEXT} 1:-1:1"),
        ] {
            assert_eq!(Trail::parse(text), None, "{text}");
        }
    }
}
