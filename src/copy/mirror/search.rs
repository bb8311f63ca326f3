//! The search for one offset of a group among the offset syncs of its partition.

use super::trail::{Place, Trail};

#[derive(Debug, Default)]
pub(super) struct Search {
    /// The one that the group has committed in the source.
    pub offset: i64,
    pub metadata: String,
    pub place: Option<Place>,
    /// The syncs before this one have nothing more to say about the offset, nor about higher ones.
    pub cursor: i64,
    /// Whether later syncs cannot improve the place.
    is_settled: bool,
}

impl Search {
    pub fn is_open(&self) -> bool {
        !self.is_settled
    }

    pub fn move_to(&mut self, offset: i64) {
        if offset < self.offset {
            *self = Self::default();
        } else if offset > self.offset {
            self.place = self.place.map(|place| Place::AtLeast(place.offset()));
            self.is_settled = false;
        }
        self.offset = offset;
    }

    /// Takes in the trail of the sync at offset `at`. Of a record that was copied twice, the first copy counts.
    pub fn consider(&mut self, at: i64, trail: &Trail) {
        if self.is_settled || at < self.cursor {
            return;
        }
        // Without a place, the trail starts after the offset: the syncs in between are missing.
        let place = trail.translate(self.offset);
        self.is_settled = !matches!(place, Some(Place::AtLeast(_)));
        (self.place, self.cursor) = (place.or(self.place), at);
    }
}

#[cfg(test)]
mod tests {
    use super::Place::{AtLeast, Exact};
    use super::*;

    fn place(search: &mut Search, offset: i64, syncs: &[&str]) -> Option<Place> {
        let nil = uuid::Uuid::nil();
        search.move_to(offset);
        for (at, sync) in (0..).zip(syncs) {
            search.consider(at, &Trail::parse(&format!("1 {nil} {nil} {sync}")).unwrap());
        }
        search.place
    }

    #[test]
    fn a_group_is_followed_forward_and_back() {
        let syncs = ["0 5:0:10", "0 5:0:20", "0 5:0:20 30:21:5"];
        let search = &mut Search::default();
        let places = [0, 20, 27, 35, 6].map(|offset| place(search, offset, &syncs).unwrap());
        assert_eq!(places, [Exact(0), Exact(15), Exact(21), AtLeast(26), Exact(1)]);
    }

    #[test]
    fn where_syncs_are_missing_no_record_is_skipped() {
        let syncs = ["100 100:0:1", "200 200:100:1", "300 300:200:50"];
        let search = &mut Search::default();
        let places = [50, 100, 150, 299, 310].map(|offset| place(search, offset, &syncs));
        assert_eq!(
            places,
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
        assert_eq!(place(&mut Search::default(), 7, &syncs), Some(Exact(7)));
        assert_eq!(place(&mut Search::default(), 12, &syncs), Some(Exact(17)));
    }
}
