//! What a job reads, once that has been decided.

use std::collections::{BTreeMap, HashMap};

use crate::accounting::account::Account;
use crate::accounting::ranges::Ranges;
use crate::accounting::shortfall::Shortfall;
use crate::catalog::Carrier;
use crate::inventory::{Facts, Topic};
use crate::options::Order;
use crate::transfer::shape::Shaper;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::Source;

/// What a job reads, and how it shapes that.
#[derive(Debug)]
pub(crate) struct ReadPlan {
    pub source: Source,
    pub topics: Vec<Topic>,
    pub facts: Vec<Facts>,
    pub order: Order,
    pub to_read: OffsetsToRead,
    /// For each topic, the largest batch that a cluster takes. `None` for a backup.
    pub limits: Option<Vec<usize>>,
    pub began_ms: i64,
}

impl ReadPlan {
    /// One for each topic.
    pub fn shapers<'a>(&'a self, carrier: Option<&'a dyn Carrier>) -> Vec<Shaper<'a>> {
        let mut shapers: Vec<_> = (0..self.topics.len())
            .map(|topic| Shaper::of(&self.order.options, topic, carrier))
            .collect();
        for (shaper, limit) in shapers.iter_mut().zip(self.limits.iter().flatten()) {
            (shaper.limit, shaper.keeps_offsets) = (*limit, false);
        }
        for (own, account) in &self.to_read.accounts {
            shapers[own.topic].times.from = account.from_ms;
        }
        for (own, present) in &self.to_read.present {
            shapers[own.topic].present.insert(own.number, &present.offsets);
        }
        shapers
    }
}

#[derive(Debug, Default)]
pub(crate) struct OffsetsToRead {
    pub ranges: Vec<OffsetRange>,
    pub accounts: BTreeMap<SourcePartition, Account>,
    /// What other copies have brought to the target, or taken from it.
    pub present: HashMap<SourcePartition, Present>,
    /// What should be copied and cannot.
    pub gaps: Vec<Shortfall>,
    pub is_resumed: bool,
}

/// The records of a partition that the target has through relatives.
#[derive(Debug, Default)]
pub(crate) struct Present {
    /// In the source.
    pub offsets: Ranges,
    /// The end of those that were copied there, and have not come from there.
    pub copied_end: i64,
    /// How far those copies have read.
    pub read_end: Option<i64>,
}
