//! Translates one committed offset of a consumer group from the source cluster to the target.
//!
//! `checkpoints.rs` reads the offset-syncs topic in order, and shows each sync of the partition to a [`Search`]. A sync
//! comes with a [`Trail`], which maps a range of source offsets to target offsets.
//!
//! For example, a group is at offset 27. A trail that maps 5..25 to 0..20 only shows that the translation is at least
//! 20, so the search stays *open*. A later trail that maps 25..30 to 20..25 gives exactly 22, and the result is final.

use super::trail::{TargetOffset, Trail};

#[derive(Debug, Default)]
pub(super) struct Search {
    /// The offset that the group has committed in the source.
    pub source_offset: i64,
    /// The metadata of that commit.
    pub metadata: String,
    /// The best translation so far.
    pub result: Option<TargetOffset>,
    /// Where to resume reading the offset-syncs topic. Earlier syncs add nothing for this source offset or higher ones.
    pub cursor: i64,
    /// Whether later syncs cannot improve the result.
    is_final: bool,
}

impl Search {
    /// Whether a later sync could still improve the result.
    pub fn is_open(&self) -> bool {
        !self.is_final
    }

    /// Follows the group to a new committed offset.
    pub fn move_to(&mut self, source_offset: i64) {
        if source_offset < self.source_offset {
            // The sync for a lower offset may lie before the cursor, so the search starts over.
            *self = Self::default();
        } else if source_offset > self.source_offset {
            // The translation of the previous offset is still a lower bound for the new one.
            self.result = self.result.map(|previous| TargetOffset::AtLeast(previous.offset()));
            self.is_final = false;
        }
        self.source_offset = source_offset;
    }

    /// Updates the result from the trail of the sync that has `sync_offset` in the offset-syncs topic.
    ///
    /// The first exact translation is final. So if a record was copied twice, its first copy counts.
    pub fn consider(&mut self, sync_offset: i64, trail: &Trail) {
        if self.is_final || sync_offset < self.cursor {
            return;
        }

        let translated = trail.translate(self.source_offset);
        self.is_final = match translated {
            Some(TargetOffset::Exact(_)) => true,
            // The trail ends before the offset, so a later sync may cover it.
            Some(TargetOffset::AtLeast(_)) => false,
            // The trail starts after the offset, so the sync that covers it is missing.
            None => true,
        };
        self.result = translated.or(self.result);
        self.cursor = sync_offset;
    }
}

#[cfg(test)]
mod tests {
    use super::TargetOffset::{AtLeast, Exact};
    use super::*;

    fn translate(search: &mut Search, offset: i64, syncs: &[&str]) -> Option<TargetOffset> {
        let nil = uuid::Uuid::nil();
        search.move_to(offset);
        for (at, sync) in (0..).zip(syncs) {
            search.consider(at, &Trail::parse(&format!("1 {nil} {nil} {sync}")).unwrap());
        }
        search.result
    }

    #[test]
    fn a_group_is_followed_forward_and_back() {
        let syncs = ["0 5:0:10", "0 5:0:20", "0 5:0:20 30:21:5"];
        let search = &mut Search::default();
        let translated = [0, 20, 27, 35, 6].map(|offset| translate(search, offset, &syncs).unwrap());
        assert_eq!(translated, [Exact(0), Exact(15), Exact(21), AtLeast(26), Exact(1)]);
    }

    #[test]
    fn where_syncs_are_missing_no_record_is_skipped() {
        let syncs = ["100 100:0:1", "200 200:100:1", "300 300:200:50"];
        let search = &mut Search::default();
        let translated = [50, 100, 150, 299, 310].map(|offset| translate(search, offset, &syncs));
        assert_eq!(
            translated,
            [
                None,
                Some(Exact(0)),
                Some(AtLeast(1)),
                Some(AtLeast(101)),
                Some(Exact(210))
            ]
        );
    }

    #[test]
    fn the_first_of_two_copies_counts() {
        let syncs = ["0 0:0:10", "5 5:10:10"];
        assert_eq!(translate(&mut Search::default(), 7, &syncs), Some(Exact(7)));
        assert_eq!(translate(&mut Search::default(), 12, &syncs), Some(Exact(17)));
    }
}
