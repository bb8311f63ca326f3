//! `--ack-pattern`: a cycle of answers, in which a record's offset chooses its place.

use std::ops::RangeInclusive;

use kt_client::share::{AcknowledgeType, ShareBatch, ShareConsumer};
use kt_frame::{CliError, CliResult};
use kt_java::hash::hash_map_order;
use serde_json::{Map, Value};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Done(AcknowledgeType),
    /// The record is consumed again, and then gets the next answer.
    Renew,
}

const NAMES: [(&str, Answer); 4] = [
    ("ACCEPT", Answer::Done(AcknowledgeType::Accept)),
    ("RELEASE", Answer::Done(AcknowledgeType::Release)),
    ("REJECT", Answer::Done(AcknowledgeType::Reject)),
    ("RENEW", Answer::Renew),
];

impl Answer {
    pub fn send(self, member: &ShareConsumer, batch: &ShareBatch, offsets: &RangeInclusive<i64>) {
        match self {
            Self::Done(kind) => member.acknowledge_range(batch, offsets, kind),
            Self::Renew => member.renew_range(batch, offsets),
        }
    }
}

/// An empty one accepts every record.
pub(super) struct Pattern(Vec<Answer>);

impl Pattern {
    pub fn parse(text: &str) -> CliResult<Self> {
        let answer = |word: &str| {
            let word = word.trim().to_uppercase();
            let found = NAMES.iter().find(|(name, _)| *name == word);
            found.map(|(_, answer)| *answer).ok_or_else(|| {
                CliError::illegal_argument(format!(
                    "No enum constant org.apache.kafka.clients.consumer.AcknowledgeType.{word}"
                ))
            })
        };
        let words = text.trim_end_matches(',').split_terminator(',');
        Ok(Self(words.map(answer).collect::<CliResult<_>>()?))
    }

    pub fn is_given(&self) -> bool {
        !self.0.is_empty()
    }

    pub fn only_renews(&self) -> bool {
        self.is_given() && self.0.iter().all(|answer| *answer == Answer::Renew)
    }

    pub fn answer(&self, offset: i64, renewals: u64) -> Answer {
        match (offset.unsigned_abs() + renewals).checked_rem(self.0.len() as u64) {
            Some(place) => self.0[place as usize],
            None => Answer::Done(AcknowledgeType::Accept),
        }
    }
}

/// How often each answer occurs, by its name.
pub(super) fn counts(answers: &[Answer]) -> Value {
    let counts = NAMES.map(|(name, kind)| (name, answers.iter().filter(|answer| **answer == kind).count()));
    let counts = counts.into_iter().filter(|(_, count)| *count > 0).collect();
    let counts = hash_map_order(counts, |(name, _)| *name).into_iter();
    Map::from_iter(counts.map(|(name, count)| (name.to_owned(), count.into()))).into()
}
