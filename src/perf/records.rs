//! The records that a test hands to its producer.

use kt_client::ApiError;
use kt_client::bulk::{self, BulkProducer};
use kt_java::random::SplittableRandom;

use super::payloads::{Payload, PayloadBatch, Payloads};

/// Kafka's values of `--key-distribution`, with `--record-key-range`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KafkaKeys {
    None,
    /// One after the other.
    Range(u32),
    Random(u32),
}

/// Asks for the very records that Kafka's tool writes with this seed.
#[derive(Clone, Copy, Debug)]
pub struct Seeded {
    pub seed: i64,
    pub keys: KafkaKeys,
}

pub(super) enum Records<'a> {
    /// Letters that were drawn in advance, which costs nothing during the test.
    Prepared(Payloads<'a>),
    Drawn(Drawn<'a>),
}

pub(super) struct Drawn<'a> {
    payload: &'a Payload,
    keys: KafkaKeys,
    random: SplittableRandom,
}

impl<'a> Records<'a> {
    pub fn new(payload: &'a Payload, seeded: Option<Seeded>) -> Self {
        match seeded {
            None => Self::Prepared(Payloads::new(payload, 0)),
            Some(Seeded { seed, keys }) => Self::Drawn(Drawn {
                payload,
                keys,
                random: SplittableRandom::new(seed),
            }),
        }
    }

    /// Sends `count` records, starting with record number `first`.
    pub fn send(&mut self, producer: &BulkProducer, first: u64, count: u64, tag: usize, failed: impl FnMut(ApiError)) {
        match self {
            Self::Prepared(payloads) => match payloads.next(first, count) {
                PayloadBatch::Static(values) => producer.send(None, bulk::Payloads::Static(&values), tag, failed),
                PayloadBatch::Borrowed(values) => producer.send(None, bulk::Payloads::Copied(&values), tag, failed),
            },
            Self::Drawn(drawn) => {
                // Each value is drawn before its key.
                let records =
                    Vec::from_iter((first..first + count).map(|number| (drawn.value(number), drawn.key(number))));
                if drawn.keys == KafkaKeys::None {
                    let values = Vec::from_iter(records.iter().map(|(value, _)| value.as_slice()));
                    producer.send(None, bulk::Payloads::Copied(&values), tag, failed);
                } else {
                    let pairs = Vec::from_iter(records.iter().map(|(value, key)| (key.as_bytes(), value.as_slice())));
                    producer.send_keyed(&pairs, tag, failed);
                }
            }
        }
    }
}

impl Drawn<'_> {
    fn value(&mut self, number: u64) -> Vec<u8> {
        match self.payload {
            Payload::Random(size) => (0..*size).map(|_| b'A' + self.random.below(26) as u8).collect(),
            Payload::Chosen(all) => all[self.random.below(all.len() as u32) as usize].clone(),
            Payload::Monotonic => number.to_string().into_bytes(),
        }
    }

    fn key(&mut self, number: u64) -> String {
        match self.keys {
            KafkaKeys::None => String::new(),
            KafkaKeys::Range(count) => (number % u64::from(count)).to_string(),
            KafkaKeys::Random(count) => self.random.below(count).to_string(),
        }
    }
}
