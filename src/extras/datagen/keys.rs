//! Makes sure that each of `--keys` occurs. A thousand random draws from a thousand keys would miss a third of them.

/// Each key takes a byte.
const MAX_TRACKED: u64 = 50_000_000;

/// Whether Zipf's law with this exponent gives the last key less than one record on average.
pub fn has_rare_keys(keys: u64, records: u64, skew: f64) -> bool {
    let weight = |rank: u64| (rank as f64).powf(-skew);
    skew > 0.0 && records as f64 * weight(keys) < (1..=keys).map(weight).sum()
}

#[derive(Clone, Debug, Default)]
pub struct Coverage {
    is_drawn: Vec<bool>,
    missing: u64,
    /// All keys before this index have been drawn.
    scanned: usize,
    records_left: u64,
}

impl Coverage {
    /// `None` if there are too few records, or too many keys.
    pub fn new(keys: u64, records: u64) -> Option<Self> {
        (keys <= records.min(MAX_TRACKED)).then(|| Self {
            is_drawn: vec![false; keys as usize],
            missing: keys,
            scanned: 0,
            records_left: records,
        })
    }

    /// Whether each remaining record has to take a new key.
    pub fn is_urgent(&self) -> bool {
        self.missing > 0 && self.missing >= self.records_left
    }

    /// Returns the number of the key to use in place of a drawn one. Both count from 1.
    pub fn take(&mut self, drawn: u64) -> u64 {
        let mut index = drawn as usize - 1;

        while self.is_urgent() && self.is_drawn[index] {
            index = self.scanned;
            self.scanned += 1;
        }

        if self.missing > 0 && !std::mem::replace(&mut self.is_drawn[index], true) {
            self.missing -= 1;
        }
        index as u64 + 1
    }

    pub fn count_record(&mut self) {
        self.records_left = self.records_left.saturating_sub(1);
    }
}
