//! The values of the records that a test writes.

use std::io::Write as _;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

/// The source of the records.
#[derive(Debug)]
pub enum Payload {
    /// Random capital letters.
    Random(usize),
    /// One of these, at random.
    Chosen(Vec<Vec<u8>>),
    /// The record's number as text.
    Monotonic,
}

/// Payloads that are valid forever (`Static`), or until the next call (`Borrowed`).
pub(super) enum PayloadBatch<'a> {
    Static(Vec<&'static [u8]>),
    Borrowed(Vec<&'a [u8]>),
}

/// A source of payloads that does not allocate each one.
pub(super) struct Payloads<'a> {
    kind: &'a Payload,
    random: SmallRng,
    /// Random letters. Each payload is a slice of them.
    letters: &'static [u8],
    /// Numbers as text.
    numbers: Vec<u8>,
    at: usize,
    /// How many times all letters have been used. Each pass starts one letter later.
    passes: usize,
}

/// How many letters to generate in advance: more than any codec looks back within a batch.
const LETTERS: usize = 8 << 20;
/// Letters skipped between two payloads.
const SHIFT: usize = 7;

impl<'a> Payloads<'a> {
    pub(super) fn new(kind: &'a Payload, seed: u64) -> Self {
        let mut random = SmallRng::seed_from_u64(seed);
        let mut letters = Vec::new();
        if let Payload::Random(size) = kind {
            letters = vec![0; LETTERS.max(size.saturating_mul(2).saturating_add(SHIFT))];
            fill_letters(&mut random, &mut letters);
        }
        Payloads {
            kind,
            random,
            // librdkafka reads them in place, possibly until the process ends.
            letters: letters.leak(),
            numbers: Vec::new(),
            at: 0,
            passes: 0,
        }
    }

    /// Returns the payloads of `count` records, starting with record number `first`.
    pub(super) fn next(&mut self, first: u64, count: u64) -> PayloadBatch<'_> {
        match self.kind {
            Payload::Random(size) => {
                let mut made = Vec::with_capacity(usize::try_from(count).unwrap_or(0));
                for _ in 0..count {
                    if self.at + size > self.letters.len() {
                        self.passes = (self.passes + 1) % (size.min(&LETTERS) + SHIFT);
                        self.at = self.passes;
                    }
                    made.push(&self.letters[self.at..self.at + size]);
                    self.at += size + SHIFT;
                }
                PayloadBatch::Static(made)
            }
            Payload::Chosen(all) => PayloadBatch::Borrowed(
                (0..count)
                    .map(|_| all[self.random.random_range(0..all.len())].as_slice())
                    .collect(),
            ),
            Payload::Monotonic => {
                self.numbers.clear();
                let mut ends = Vec::new();
                for n in first..first + count {
                    // Writing to a `Vec` cannot fail.
                    let _ = write!(self.numbers, "{n}");
                    ends.push(self.numbers.len());
                }
                let starts = std::iter::once(0).chain(ends.iter().copied());
                let ranges = starts.zip(ends.iter().copied());
                PayloadBatch::Borrowed(ranges.map(|(from, to)| &self.numbers[from..to]).collect())
            }
        }
    }
}

/// Fills the buffer with capital letters, like Kafka. One random number gives eight letters.
fn fill_letters(random: &mut SmallRng, buffer: &mut [u8]) {
    for chunk in buffer.chunks_mut(8) {
        let bits = random.random::<u64>().to_le_bytes();
        for (to, from) in chunk.iter_mut().zip(bits) {
            *to = b'A' + from % 26;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn slices(payloads: PayloadBatch<'_>) -> Vec<&[u8]> {
        match payloads {
            PayloadBatch::Static(payloads) => payloads,
            PayloadBatch::Borrowed(payloads) => payloads,
        }
    }

    #[test]
    fn random_payloads_have_the_given_size_and_differ() {
        for size in [1, 100, 5 << 20] {
            let kind = Payload::Random(size);
            let mut payloads = Payloads::new(&kind, 0);
            let mut seen = std::collections::HashSet::new();
            let total = if size == 100 { 200_000 } else { 6 };
            for first in (0..total).step_by(3) {
                for payload in slices(payloads.next(first, 3)) {
                    assert_eq!(payload.len(), size);
                    assert!(payload.iter().all(u8::is_ascii_uppercase));
                    seen.insert(payload.to_vec());
                }
            }
            assert!(size != 100 || seen.len() > 190_000, "{} differ", seen.len());
        }
    }

    #[test]
    fn monotonic_payloads_count_up() {
        let mut payloads = Payloads::new(&Payload::Monotonic, 0);
        assert_eq!(slices(payloads.next(0, 2)), [b"0", b"1"]);
        assert_eq!(slices(payloads.next(9, 3)), [&b"9"[..], b"10", b"11"]);
    }
}
