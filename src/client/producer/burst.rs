//! The interface between a load test and its producer. kt's native producer and librdkafka's both implement
//! [`BurstProducer`], so `kt-perf` has one engine for both.
//!
//! Records go in as a [`Burst`], and their outcomes come back through [`Reports`]. A report covers a [`Run`] of similar
//! records, which keeps measuring cheap.

use super::backlog::Backlog;
use super::statistics::{Obstacles, Statistics};
use crate::error::ApiError;

/// Payloads to send, and how long their memory stays valid.
#[derive(Clone, Copy, Debug)]
pub enum Payloads<'a> {
    /// Valid during the call, which copies them.
    Copied(&'a [&'a [u8]]),
    /// Valid forever, and read in place until acknowledged.
    Static(&'a [&'static [u8]]),
}

impl<'a> Payloads<'a> {
    pub(crate) fn as_slice(&self) -> &'a [&'a [u8]] {
        match *self {
            Self::Copied(payloads) => payloads,
            Self::Static(payloads) => payloads,
        }
    }
}

/// A name and a value.
pub type Header<'a> = (&'a str, Option<&'a [u8]>);

/// Records that are handed to a producer at the same moment.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Burst<'a> {
    /// A value of the caller's choice, which is returned in the reports about these records.
    pub tag: u64,
    pub values: Payloads<'a>,
    /// One key for each value, or no keys at all.
    pub keys: &'a [&'a [u8]],
    /// The headers of the first record, then those of the second, and so on. All records have equally many.
    pub headers: &'a [Header<'a>],
}

pub(crate) struct Record<'a> {
    pub key: Option<&'a [u8]>,
    pub value: &'a [u8],
    pub headers: &'a [Header<'a>],
}

impl<'a> Burst<'a> {
    pub fn new(tag: u64, values: Payloads<'a>) -> Self {
        Self {
            tag,
            values,
            keys: &[],
            headers: &[],
        }
    }

    pub(crate) fn records(&self) -> impl Iterator<Item = Record<'a>> {
        let values = self.values.as_slice();
        let headers_per_record = self.headers.len() / values.len().max(1);

        values.iter().enumerate().map(move |(index, value)| Record {
            key: self.keys.get(index).copied(),
            value,
            headers: &self.headers[index * headers_per_record..][..headers_per_record],
        })
    }
}

/// What the records of one report have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Label {
    pub tag: u64,
    pub key_bytes: usize,
    pub value_bytes: usize,
}

impl Label {
    #[inline]
    pub(crate) fn of(tag: u64, record: &Record<'_>) -> Self {
        Self {
            tag,
            key_bytes: record.key.map_or(0, <[u8]>::len),
            value_bytes: record.value.len(),
        }
    }
}

/// Consecutive records with the same label. Reporting them together is much cheaper than a report for each record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Run {
    pub label: Label,
    pub records: usize,
}

/// Adds a record to the last run, or begins another.
#[inline]
pub(crate) fn extend_runs(runs: &mut Vec<Run>, label: Label) {
    match runs.last_mut() {
        Some(last) if last.label == label => last.records += 1,
        _ => runs.push(Run { label, records: 1 }),
    }
}

/// Receives the outcome of every record, on any thread. An implementation must not call the producer.
pub trait Reports: Send + Sync {
    fn acknowledged(&self, runs: &[Run]);

    fn failed(&self, runs: &[Run], error: &ApiError);

    /// See [`BurstProducer::withdraw_unsent`].
    fn withdrawn(&self, runs: &[Run]);
}

/// A producer for one topic. One thread sends, flushes and commits. Those calls block, so that thread runs no async
/// code.
pub trait BurstProducer: Send + Sync {
    /// Blocks while the buffer is full.
    fn send_burst(&self, burst: &Burst<'_>);

    /// Blocks until every record has been reported.
    fn flush(&self);

    /// # Errors
    /// The producer has been fenced.
    fn begin_transaction(&self) -> Result<(), ApiError>;

    /// # Errors
    /// A record of the transaction has failed, or the coordinator refuses the commit.
    fn commit_transaction(&self) -> Result<(), ApiError>;

    /// Takes the records out of the buffer that no request has carried yet.
    fn withdraw_unsent(&self);

    fn obstacles(&self) -> Obstacles;

    /// Blocks until the statistics and the obstacles cover all records that have been reported.
    fn statistics(&self) -> Statistics;

    fn backlog(&self) -> Backlog;
}
