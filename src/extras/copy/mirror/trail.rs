//! A *trail* maps the offsets of copied records in the source to their offsets in the target.
//!
//! An offset sync of MirrorMaker 2 maps only one record, so a group whose offset lies between two syncs is translated
//! to the earlier one, and reads records again. kt adds a trail to each sync, which maps every record since the
//! previous sync.
//!
//! The text form is `1 SOURCE_TOPIC_ID TARGET_TOPIC_ID FROM SOURCE:TARGET:COUNT ...`, where 1 is the format's version.
//! For example, the runs `10:0:5 20:5:2` say that the source offsets 10 to 14 were copied to 0 to 4, and 20 and 21 to 5
//! and 6. The source had no records to copy in between, perhaps because of compaction.

use std::fmt;
use std::ops::Range;

use kt_client::net::metadata::is_other_topic;
use uuid::Uuid;

const VERSION: &str = "1";

/// `count` records with consecutive offsets on both sides, starting at the offsets `source` and `target`.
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
pub(super) struct TopicIds {
    pub source: Uuid,
    pub target: Uuid,
}

impl TopicIds {
    /// Whether both may describe the same two topics. A nil id matches any id.
    pub fn matches(self, other: Self) -> bool {
        !is_other_topic(self.source, other.source) && !is_other_topic(self.target, other.target)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Trail {
    pub ids: TopicIds,
    /// The source offset at which the trail starts. From there to the end of the last run, the runs list every record
    /// that was copied.
    pub from: i64,
    pub runs: Vec<Run>,
}

/// The offset at which a group resumes in the target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TargetOffset {
    /// The offset of the copy of the record that the group would read next.
    Exact(i64),
    /// A lower bound: the group has read all records before this offset, and maybe more.
    AtLeast(i64),
}

impl TargetOffset {
    pub fn offset(self) -> i64 {
        let (Self::Exact(offset) | Self::AtLeast(offset)) = self;
        offset
    }
}

impl Trail {
    pub fn new(ids: TopicIds, from: i64) -> Self {
        let runs = Vec::new();
        Self { ids, from, runs }
    }

    /// Adds a batch whose records have the offsets `sources` in the source, and start at `target` in the target.
    pub fn extend(&mut self, sources: &[Range<i64>], mut target: i64) {
        for source in sources {
            let count = source.end - source.start;
            match self.runs.last_mut() {
                Some(last) if last.source_end() == source.start && last.target_end() == target => last.count += count,
                _ => self.runs.push(Run {
                    source: source.start,
                    target,
                    count,
                }),
            }
            target += count;
        }
    }

    /// Returns the trail of the runs with these indexes. It starts where the preceding run ends.
    pub fn part(&self, indexes: Range<usize>) -> Self {
        let from = match indexes.start {
            0 => self.from,
            first => self.runs[first - 1].source_end(),
        };
        Self {
            ids: self.ids,
            from,
            runs: self.runs[indexes].to_vec(),
        }
    }

    /// Returns the trail of the last `count` runs.
    pub fn tail(&self, count: usize) -> Self {
        self.part(self.runs.len().saturating_sub(count)..self.runs.len())
    }

    /// Translates a source offset. Returns `None` if it lies before the trail, or if the trail has no runs.
    pub fn translate(&self, offset: i64) -> Option<TargetOffset> {
        if offset < self.from {
            return None;
        }

        // An offset in a gap between two runs is translated to the start of the later run.
        let index = self.runs.partition_point(|run| run.source_end() <= offset);
        match self.runs.get(index) {
            Some(run) => Some(TargetOffset::Exact(run.target + (offset - run.source).max(0))),
            None => Some(TargetOffset::AtLeast(self.runs.last()?.target_end())),
        }
    }

    /// Parses the text form. Returns `None` for invalid text, and for another version of the format.
    pub fn parse(text: &str) -> Option<Self> {
        let mut words = text.split(' ');
        if words.next()? != VERSION {
            return None;
        }

        Some(Self {
            ids: TopicIds {
                source: words.next()?.parse().ok()?,
                target: words.next()?.parse().ok()?,
            },
            from: parse_number(words.next()?)?,
            runs: words.map(parse_run).collect::<Option<_>>()?,
        })
    }
}

fn parse_run(word: &str) -> Option<Run> {
    let mut numbers = word.split(':');
    Some(Run {
        source: parse_number(numbers.next()?)?,
        target: parse_number(numbers.next()?)?,
        count: parse_number(numbers.next()?)?,
    })
}

/// Accepts only numbers so small that the sum of two cannot overflow.
fn parse_number(word: &str) -> Option<i64> {
    word.parse().ok().filter(|number| (0..i64::MAX / 2).contains(number))
}

impl fmt::Display for Trail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let source = self.ids.source.simple();
        let target = self.ids.target.simple();
        write!(f, "{VERSION} {source} {target} {}", self.from)?;

        for run in &self.runs {
            write!(f, " {}:{}:{}", run.source, run.target, run.count)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::TargetOffset::{AtLeast, Exact};
    use super::*;

    const TEXT: &str = "1 00000000000000000000000000000001 00000000000000000000000000000002 5 10:0:5 20:5:2 22:8:1";

    #[test]
    fn records_that_follow_each_other_make_one_run() {
        let (source, target) = (Uuid::from_u128(1), Uuid::from_u128(2));
        let mut trail = Trail::new(TopicIds { source, target }, 5);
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
