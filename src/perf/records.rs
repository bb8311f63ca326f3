//! The records that one client hands to its producer.

use std::fmt;
use std::io::Write as _;
use std::sync::Arc;

use kt_client::producer::burst::{Burst, BurstProducer, Header, Payloads};
use kt_java::random::SplittableRandom;
use rand::SeedableRng;
use rand::rngs::SmallRng;

use crate::keys::Keys;
use crate::payloads::{Cursor, Pool};
use crate::stamp::{Stamp, Timing};

/// How records get their keys, which are numbers from 0 as text.
#[derive(Clone, Debug)]
pub enum KeyChoice {
    None,
    /// Kafka's `range`: so many keys, one after the other.
    Range(u32),
    /// Kafka's `random`.
    Random(u32),
    /// `uniform:N` or `zipf:N`.
    Drawn(Arc<Keys>),
}

impl fmt::Display for KeyChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.write_str("none"),
            Self::Range(_) => f.write_str("range"),
            Self::Random(_) => f.write_str("random"),
            Self::Drawn(keys) => match &**keys {
                Keys::None => f.write_str("none"),
                Keys::Uniform(count) => write!(f, "uniform:{count}"),
                Keys::Zipf(shares) => write!(f, "zipf:{}", shares.len()),
            },
        }
    }
}

impl KeyChoice {
    /// How many different keys there are. `None` without keys.
    pub fn count(&self) -> Option<u64> {
        match self {
            Self::None => None,
            Self::Range(count) | Self::Random(count) => Some(u64::from(*count)),
            Self::Drawn(keys) => match &**keys {
                Keys::None => None,
                Keys::Uniform(count) => Some(*count),
                Keys::Zipf(shares) => Some(shares.len() as u64),
            },
        }
    }

    /// The value of `--record-key-range`.
    pub fn kafkas_range(&self) -> Option<u32> {
        match self {
            Self::Range(count) | Self::Random(count) => Some(*count),
            Self::None | Self::Drawn(_) => None,
        }
    }
}

/// Where the records of a workload carry their [`Stamp`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StampPlace {
    /// It replaces the first bytes, so that the records have exactly the size that was asked for.
    Value,
    Header,
}

/// What the records of all clients are like.
#[derive(Clone, Debug)]
pub(crate) struct Shape {
    pub pool: Pool,
    pub keys: KeyChoice,
    /// With this, the records are exactly those that Kafka's tool writes. Each further client has the next seed.
    pub seed: Option<i64>,
    pub headers: Vec<(String, Vec<u8>)>,
    pub stamp: Option<StampPlace>,
    /// Mixed into each stamp's producer, so that other records in an existing topic are not taken for the test's.
    pub test_id: u32,
}

/// Many byte strings in one buffer.
#[derive(Debug, Default)]
struct Arena {
    bytes: Vec<u8>,
    ends: Vec<usize>,
}

impl Arena {
    fn clear(&mut self) {
        self.bytes.clear();
        self.ends.clear();
    }

    #[inline]
    fn push(&mut self, write: impl FnOnce(&mut Vec<u8>)) {
        write(&mut self.bytes);
        self.ends.push(self.bytes.len());
    }

    fn push_number(&mut self, number: u64) {
        // Writing to a `Vec` cannot fail.
        self.push(|bytes| drop(write!(bytes, "{number}")));
    }

    fn slices(&self) -> Vec<&[u8]> {
        let starts = std::iter::once(&0).chain(&self.ends);
        starts
            .zip(&self.ends)
            .map(|(start, end)| &self.bytes[*start..*end])
            .collect()
    }
}

#[derive(Debug)]
pub(crate) struct Records {
    shape: Shape,
    cursor: Cursor,
    kafkas_random: SplittableRandom,
    random: SmallRng,
    /// The number of this producer among those of its topic.
    producer: u32,
    /// How many records it has sent.
    sequence: u64,
    /// The values of a burst are all here, or all in `values`.
    pooled: Vec<&'static [u8]>,
    values: Arena,
    keys: Arena,
    stamps: Arena,
}

impl Records {
    pub fn new(shape: Shape, producer: u32) -> Self {
        let seed = shape.seed.unwrap_or(0).wrapping_add(producer.into());

        Self {
            cursor: Cursor::new(shape.pool, producer.into()),
            kafkas_random: SplittableRandom::new(seed),
            random: match shape.seed {
                Some(_) => SmallRng::seed_from_u64(seed.cast_unsigned()),
                None => rand::make_rng(),
            },
            shape,
            producer,
            sequence: 0,
            pooled: Vec::new(),
            values: Arena::default(),
            keys: Arena::default(),
            stamps: Arena::default(),
        }
    }

    pub fn max_value_bytes(&self) -> usize {
        self.shape.pool.max_bytes()
    }

    /// Sends the next records as one burst.
    pub fn send(&mut self, producer: &dyn BurstProducer, count: u64, timing: Timing) {
        self.pooled.clear();
        self.values.clear();
        self.keys.clear();
        self.stamps.clear();

        // Kafka's tool draws each value before its key.
        for _ in 0..count {
            self.add_value(self.sequence);
            self.add_key(self.sequence);
            self.add_stamp(timing);
            self.sequence += 1;
        }

        let copied = self.values.slices();
        let values = match copied.is_empty() {
            true => Payloads::Static(&self.pooled),
            false => Payloads::Copied(&copied),
        };
        let keys = self.keys.slices();
        let headers = self.headers(self.pooled.len() + copied.len());

        let mut burst = Burst::new(timing.to_tag(), values);
        burst.keys = &keys;
        burst.headers = &headers;
        producer.send_burst(&burst);
    }

    #[inline]
    fn add_value(&mut self, number: u64) {
        if self.shape.seed.is_some() {
            return self.draw_value(number);
        }

        match self.cursor.next() {
            Some(value) if self.shape.stamp == Some(StampPlace::Value) => {
                self.values.push(|bytes| bytes.extend_from_slice(value));
            }
            Some(value) => self.pooled.push(value),
            None => self.values.push_number(number),
        }
    }

    fn draw_value(&mut self, number: u64) {
        let random = &mut self.kafkas_random;

        match self.cursor.pool {
            Pool::Letters { size, .. } => {
                let letters = (0..size).map(|_| b'A' + random.below(26) as u8);
                self.values.push(|bytes| bytes.extend(letters));
            }
            Pool::Chosen(all) => self.pooled.push(&all[random.below(all.len() as u32) as usize]),
            Pool::Numbers => self.values.push_number(number),
        }
    }

    #[inline]
    fn add_key(&mut self, number: u64) {
        let key = match &self.shape.keys {
            KeyChoice::None => return,
            KeyChoice::Range(count) => number % u64::from(*count),
            KeyChoice::Random(count) => self.kafkas_random.below(*count).into(),
            KeyChoice::Drawn(keys) => keys.next(&mut self.random),
        };

        self.keys.push_number(key);
    }

    #[inline]
    fn add_stamp(&mut self, timing: Timing) {
        let Some(place) = self.shape.stamp else { return };
        let stamp = Stamp {
            producer: self.producer ^ self.shape.test_id,
            sequence: self.sequence,
            timing,
        };

        match place {
            StampPlace::Header => self.stamps.push(|bytes| bytes.extend(stamp.to_bytes())),
            StampPlace::Value => {
                let start = self.values.ends.iter().rev().nth(1).copied().unwrap_or(0);
                self.values.bytes[start..start + Stamp::BYTES].copy_from_slice(&stamp.to_bytes());
            }
        }
    }

    fn headers(&self, records: usize) -> Vec<Header<'_>> {
        let stamps = self.stamps.slices();
        let mut headers = Vec::new();
        if stamps.is_empty() && self.shape.headers.is_empty() {
            return headers;
        }

        for index in 0..records {
            let given = self.shape.headers.iter();
            headers.extend(given.map(|(name, value)| (name.as_str(), Some(value.as_slice()))));
            headers.extend(stamps.get(index).map(|stamp| (Stamp::HEADER, Some(*stamp))));
        }
        headers
    }
}
