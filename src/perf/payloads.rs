//! The values of the records that a test writes.

use kt_formats::record::{Header, Record};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::stamp::Stamp;

/// The source of the records.
#[derive(Clone, Debug)]
pub enum Payload {
    /// Random capital letters.
    Random(usize),
    /// One of these, at random.
    Chosen(Vec<Vec<u8>>),
    /// The record's number as text.
    Monotonic,
}

impl Payload {
    /// Whether the values show that a test has written them. If not, only [`TEST_HEADER`] can.
    pub fn is_recognizable(&self) -> bool {
        matches!(self, Self::Random(size) if *size >= UNMISTAKABLE_LETTERS)
    }

    /// `None` if the values grow.
    pub fn mean_bytes(&self) -> Option<f64> {
        match self {
            Self::Random(size) => Some(*size as f64),
            Self::Chosen(all) => Some(all.iter().map(Vec::len).sum::<usize>() as f64 / all.len() as f64),
            Self::Monotonic => None,
        }
    }
}

/// The key of the empty record with which a workload begins each partition.
pub(crate) const READY_KEY: &[u8] = b"ready";
/// The name of the empty header that marks the records of a test.
pub const TEST_HEADER: &str = "kt-perf";
/// Fewer capital letters may be a word, such as the status of an order.
const UNMISTAKABLE_LETTERS: usize = 20;

/// Whether a record shows that a test of kt or of Kafka has written it.
pub fn is_generated(record: &Record<'_>) -> bool {
    let value = record.value.unwrap_or_default();
    let are_letters = |bytes: &[u8]| bytes.iter().all(u8::is_ascii_uppercase);

    let is_random = value.len() >= UNMISTAKABLE_LETTERS && are_letters(value);
    let is_stamped = Stamp::read(value).is_some_and(Stamp::is_plausible) && are_letters(&value[Stamp::BYTES..]);
    let is_first_of_workload = record.key == Some(READY_KEY) && value.is_empty();

    let mut headers = record.headers;
    is_random || is_stamped || is_first_of_workload || headers.any(is_mark)
}

fn is_mark(header: Header<'_>) -> bool {
    // An application may use a name as short as that of the stamp.
    if header.key == Stamp::HEADER.as_bytes() {
        return header.value.and_then(Stamp::read).is_some_and(Stamp::is_plausible);
    }

    header.key == TEST_HEADER.as_bytes()
}

/// How many letters to generate in advance: more than any codec looks back within a batch.
const LETTERS: usize = 8 << 20;
/// Letters skipped between two payloads.
const SHIFT: usize = 7;

/// Values that are made before a test, so that they cost nothing during it. All its clients share them.
///
/// They are never freed, because librdkafka reads them in place, possibly until the process ends.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Pool {
    /// Each value is a slice of the letters.
    Letters {
        letters: &'static [u8],
        size: usize,
    },
    Chosen(&'static [Vec<u8>]),
    Numbers,
}

impl Pool {
    /// `records` is the most that the test sends.
    pub fn new(payload: Payload, records: u64) -> Self {
        match payload {
            Payload::Random(size) => {
                let needed = usize::try_from(records)
                    .unwrap_or(usize::MAX)
                    .saturating_mul(size + SHIFT);
                let mut letters = vec![0; needed.min(LETTERS).max(size.saturating_mul(2) + SHIFT)];
                fill_letters(&mut letters);

                let letters = letters.leak();
                Self::Letters { letters, size }
            }
            Payload::Chosen(all) => Self::Chosen(all.leak()),
            Payload::Monotonic => Self::Numbers,
        }
    }

    pub fn max_bytes(&self) -> usize {
        match self {
            Self::Letters { size, .. } => *size,
            Self::Chosen(all) => all.iter().map(Vec::len).max().unwrap_or(0),
            Self::Numbers => u64::MAX.ilog10() as usize + 1,
        }
    }
}

/// Where one client is in a pool.
#[derive(Debug)]
pub(crate) struct Cursor {
    pub pool: Pool,
    random: SmallRng,
    at: usize,
    /// How many times all letters have been used. Each pass starts one letter later.
    passes: usize,
}

impl Cursor {
    pub fn new(pool: Pool, client: u64) -> Self {
        Self {
            pool,
            random: SmallRng::seed_from_u64(client),
            at: client as usize,
            passes: client as usize,
        }
    }

    /// `None` for numbers, which the caller writes.
    #[inline]
    pub fn next(&mut self) -> Option<&'static [u8]> {
        match self.pool {
            Pool::Letters { letters, size } => {
                if self.at + size > letters.len() {
                    self.passes = (self.passes + 1) % (size + SHIFT);
                    self.at = self.passes;
                }

                let value = &letters[self.at..self.at + size];
                self.at += size + SHIFT;
                Some(value)
            }
            Pool::Chosen(all) => Some(&all[self.random.random_range(0..all.len())]),
            Pool::Numbers => None,
        }
    }
}

/// Fills the buffer with capital letters, like Kafka. One random number gives eight letters.
fn fill_letters(buffer: &mut [u8]) {
    let mut random = SmallRng::seed_from_u64(0);
    let (words, rest) = buffer.as_chunks_mut();

    for word in words {
        *word = letters_of(random.random());
    }
    rest.copy_from_slice(&letters_of(random.random())[..rest.len()]);
}

/// Scales each byte to the range of the letters. Every second one is done at a time, so that the products have room.
fn letters_of(bits: u64) -> [u8; 8] {
    const EVERY_SECOND: u64 = 0x00ff_00ff_00ff_00ff;
    const FIRST_LETTERS: u64 = u64::from_le_bytes([b'A'; 8]);

    let even = (((bits & EVERY_SECOND) * 26) >> 8) & EVERY_SECOND;
    let odd = (((bits >> 8) & EVERY_SECOND) * 26) & !EVERY_SECOND;

    ((even | odd) + FIRST_LETTERS).to_le_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_payloads_have_the_given_size_and_differ() {
        for (size, records) in [(1, 6), (100, 200_000), (5 << 20, 6)] {
            let mut cursor = Cursor::new(Pool::new(Payload::Random(size), records), 999);
            let mut seen = std::collections::HashSet::new();

            for _ in 0..records {
                let payload = cursor.next().unwrap();
                assert_eq!(payload.len(), size);
                assert!(payload.iter().all(u8::is_ascii_uppercase));
                seen.insert(payload);
            }
            assert!(size != 100 || seen.len() > 190_000, "{} differ", seen.len());
        }
    }
}
