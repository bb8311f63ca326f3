//! Reads a partition as the hashes of its records.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash, Hasher};

use kt_formats::record::Record;

use crate::error::{Result, refused};
use crate::inventory::Topic;
use crate::shape::Shaper;
use crate::sink::Stretch;
use crate::source::{Scan, Source, Step};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Digest {
    pub offset: i64,
    pub timestamp: i64,
    /// Of key, value, headers and timestamp.
    pub record: u64,
    pub key: u64,
    pub is_tombstone: bool,
}

impl Digest {
    fn of(record: &Record<'_>) -> Self {
        let mut hasher = DefaultHasher::new();
        record.key.hash(&mut hasher);
        let key = hasher.finish();
        (record.value, record.timestamp).hash(&mut hasher);
        for header in record.headers {
            (header.key, header.value).hash(&mut hasher);
        }
        Self {
            offset: record.offset,
            timestamp: record.timestamp,
            record: hasher.finish(),
            key,
            is_tombstone: record.value.is_none(),
        }
    }
}

/// One side of a partition.
pub(super) struct Log<'a> {
    pub source: &'a Source,
    pub topics: &'a [Topic],
    pub stretch: Stretch,
    /// Makes the records what a copy would make of them.
    pub shaper: Option<&'a Shaper<'a>>,
}

pub(super) struct Digests<'a> {
    scan: Scan,
    shaper: Option<&'a Shaper<'a>>,
    ready: VecDeque<Digest>,
    pub damage: Vec<String>,
}

impl<'a> Log<'a> {
    pub fn open(&self) -> Result<Digests<'a>> {
        let scan = self.source.scan(std::slice::from_ref(&self.stretch), self.topics)?;
        Ok(Digests {
            scan,
            shaper: self.shaper,
            ready: VecDeque::new(),
            damage: Vec::new(),
        })
    }
}

impl Digests<'_> {
    pub async fn next(&mut self) -> Result<Option<Digest>> {
        while self.ready.is_empty() {
            match self.scan.next().await? {
                Step::Load(mut load) => {
                    if let Some(shaper) = self.shaper.filter(|shaper| shaper.looks_at_records()) {
                        let pieces = shaper.shape(&load, &mut vec![false; shaper.masks.len()])?;
                        load.batches = pieces.into_iter().filter_map(|piece| piece.batch).collect();
                    }
                    load.visit(|record| self.ready.push_back(Digest::of(record)))?;
                }
                Step::Damaged(damage) => self.damage.push(damage.to_string()),
                Step::Missing(gap) => return Err(refused(format!("cannot compare all records: {gap}"))),
                Step::Changed(_) => {}
                Step::End => break,
            }
        }
        Ok(self.ready.pop_front())
    }
}
