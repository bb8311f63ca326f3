//! What a copy knows about a partition of its source. Ledgers and manifests store these types.
//!
//! Each offset before the copy's position was copied once, or was left out by the user's rules, or is among the lost.

use kt_formats::record::{Batch, Record};
use serde::{Deserialize, Serialize};

use crate::accounting::ranges::Ranges;
use crate::transfer::source::Load;

/// How many leaders back a truncation can be traced.
const EPOCHS: usize = 16;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Account {
    /// What could not be read when its turn came.
    pub lost: Ranges,
    /// A record of the last batch that was read.
    pub mark: Option<Mark>,
    /// Those of the batches that were read, the oldest first.
    pub epochs: Vec<Epoch>,
    /// The first run's bound on timestamps. It holds for all runs, since one that moved on would leave holes.
    pub from_ms: Option<i64>,
    /// When the first run began. Version 1 of the formats does not tell.
    pub began_ms: Option<i64>,
    /// All that the source had at this time is accounted for.
    pub complete_ms: Option<i64>,
    pub may_lack_tombstones: bool,
    /// `None` while that has made no difference.
    pub ids: Option<Ids>,
    /// The first offset that `--newer-keys keep` has skipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_skipped: Option<i64>,
}

/// What has become of the schema ids in records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Ids {
    Kept,
    Translated,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Epoch {
    pub number: i32,
    /// The offset after the last record that was read of it.
    pub end: i64,
}

impl Epoch {
    /// Batches of a backup, and of formats before Kafka 0.11, have none.
    pub fn of(load: &Load) -> Vec<Self> {
        let mut all = Vec::<Self>::new();
        for header in load
            .parsed()
            .map(|batch| batch.header)
            .filter(|header| header.partition_leader_epoch >= 0)
        {
            let number = header.partition_leader_epoch;
            all.pop_if(|last| last.number == number);
            all.push(Self {
                number,
                end: header.next_offset().min(load.offsets.end),
            });
        }
        all
    }
}

/// A record by which a log is known again. It is no batch, because compaction rebuilds those.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Mark {
    pub offset: i64,
    timestamp: i64,
    /// An encrypted backup has none: a short record could be guessed from it.
    pub checksum: Option<u32>,
}

fn checksum(record: &Record<'_>) -> u32 {
    let key = crc32c::crc32c(record.key.unwrap_or_default());
    crc32c::crc32c_append(key, record.value.unwrap_or_default())
}

impl Mark {
    /// Takes the first record of a batch, which needs little decompression. Logs are truncated by whole batches.
    pub fn of(batch: &[u8]) -> Option<Self> {
        let mut records = Batch::parse(batch).ok()??.records().ok()?;
        let record = records.next()?.ok()?;
        Some(Self {
            offset: record.offset,
            timestamp: record.timestamp,
            checksum: Some(checksum(&record)),
        })
    }

    pub fn is(&self, record: &Record<'_>) -> bool {
        self.timestamp == record.timestamp && self.checksum.is_none_or(|own| own == checksum(record))
    }
}

impl Account {
    /// One that only serves to know a log again.
    pub fn of_mark(mark: Option<Mark>) -> Self {
        Self {
            mark,
            ..Self::default()
        }
    }

    /// Notes what has been read.
    pub fn observe(&mut self, load: &Load) {
        for epoch in Epoch::of(load) {
            self.epochs.retain(|earlier| earlier.number < epoch.number);
            self.epochs.push(epoch);
        }
        self.epochs.drain(..self.epochs.len().saturating_sub(EPOCHS));
        self.mark = load
            .parsed()
            .last()
            .and_then(|last| Mark::of(last.bytes()))
            .or(self.mark);
    }

    /// The offset after the last record that was read.
    pub fn end(&self) -> Option<i64> {
        self.epochs.last().map(|epoch| epoch.end)
    }

    /// Forgets all from an offset on, where the source now has other records.
    pub fn rewind(&mut self, offset: i64) {
        self.epochs
            .truncate(self.epochs.partition_point(|epoch| epoch.end < offset) + 1);
        if let Some(last) = self.epochs.last_mut() {
            last.end = last.end.min(offset);
        }
        self.mark.take_if(|mark| mark.offset >= offset);
        self.lost = self.lost.within(&(0..offset));
    }
}
