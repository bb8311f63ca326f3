//! Turns the batches of a source into those that a target takes. A batch is only rebuilt if it must change, or if it is
//! not compressed, so that small ones can be joined.

use std::collections::HashMap;
use std::ops::Range;

use bytes::Bytes;
use kt_client::producer::Part;
use kt_formats::check::Truth;
use kt_formats::record::{Batch, BatchOptions, Compression, Record, RecordBatchBuilder, RecordError, TimestampType};
use kt_ops::records::{self, Selection, Times};

use crate::accounting::ranges::Ranges;
use crate::backup::FILE_MS;
use crate::catalog::{Carrier, Side};
use crate::error::{Error, Result, refused};
use crate::options::{BATCH_BYTES, Options};
use crate::transfer::mask::Mask;
use crate::transfer::source::Load;

/// What a record may take besides its key, value and headers, when it is rebuilt.
const SLACK: usize = 32;
/// The size from which a batch is not worth joining.
const LARGE_BYTES: usize = 128 << 10;
/// With more compressed batches than these in a load, joining them is faster than sending them one by one.
const FEW_BATCHES: usize = 4;

/// The ids in the target's registry by those in the source's. `None` for keys or values without a subject.
#[derive(Clone, Debug, Default)]
pub struct SchemaIds {
    pub key: Option<HashMap<u32, u32>>,
    pub value: Option<HashMap<u32, u32>>,
}

/// What to do to the records of a topic.
#[derive(Debug)]
pub(crate) struct Shaper<'a> {
    pub selection: &'a Selection,
    pub times: Times,
    pub masks: &'a [Mask],
    /// With the index that the topic has for it.
    pub carrier: Option<(&'a dyn Carrier, usize)>,
    /// By partition, the offsets whose records the target has already.
    pub present: HashMap<i32, &'a Ranges>,
    /// The size of the largest batch that the target takes.
    pub limit: usize,
    /// The size up to which records are joined.
    pub goal: usize,
    /// A backup keeps the offsets of the source. A broker wants them without holes.
    pub keeps_offsets: bool,
    /// The codec of all batches. Without one, each keeps its own.
    pub codec: Option<Compression>,
    /// Whether many small batches are joined even if that takes compressing them again.
    pub joins_compressed: bool,
}

/// A batch for the target, or only the news that the source has nothing up to `next`.
#[derive(Debug, Default)]
pub(crate) struct Piece {
    pub batch: Option<Bytes>,
    /// The offsets that its records have in the source.
    pub runs: Vec<Range<i64>>,
    /// Where the source goes on after it.
    pub next: i64,
}

impl Piece {
    pub fn size(&self) -> usize {
        self.batch.as_ref().map_or(0, Bytes::len)
    }

    /// The newest time of its records.
    pub fn timestamp(&self) -> Option<i64> {
        Some(Batch::parse(self.batch.as_ref()?).ok()??.header.max_timestamp).filter(|ms| *ms >= 0)
    }

    /// Whether a part of its batch is the last one.
    pub fn ends_with(&self, part: &Part) -> bool {
        part.records.end as i64 == count(&self.runs)
    }

    /// The piece that a part of its batch stands for.
    pub fn part(&self, part: &Part) -> Self {
        let (mut skipped, mut wanted) = (part.records.start as i64, part.records.len() as i64);
        let mut runs = Vec::new();
        for run in &self.runs {
            let start = run.end.min(run.start + skipped);
            let end = run.end.min(start + wanted);
            skipped -= start - run.start;
            wanted -= end - start;
            runs.extend((start < end).then_some(start..end));
        }
        let last = runs.last().filter(|_| !self.ends_with(part));
        Self {
            batch: Some(part.bytes.clone()),
            next: last.map_or(self.next, |run| run.end),
            runs,
        }
    }
}

pub(crate) fn count(runs: &[Range<i64>]) -> i64 {
    runs.iter().map(|run| run.end - run.start).sum()
}

enum Fate {
    Dropped,
    Kept,
    /// The new key and the new value, where they differ.
    Changed([Option<Vec<u8>>; 2]),
}

struct Open {
    builder: RecordBatchBuilder,
    codec: Compression,
    runs: Vec<Range<i64>>,
    /// That of its first record.
    timestamp: i64,
}

/// The pieces of one load.
struct Rebuild<'a> {
    shaper: &'a Shaper<'a>,
    load: &'a Load,
    /// Whether each mask has found its field.
    hits: &'a mut [bool],
    open: Option<Open>,
    pieces: Vec<Piece>,
}

impl<'a> Shaper<'a> {
    /// For a topic of a copy, as a backup takes it.
    pub fn of(options: &'a Options, topic: usize, carrier: Option<&'a dyn Carrier>) -> Self {
        let tenth = options.rate.and_then(|rate| usize::try_from(rate / 10).ok());
        Self {
            selection: &options.selection,
            times: Times {
                from: options.start.time(),
                until: options.until,
            },
            masks: &options.masks,
            carrier: carrier.map(|carrier| (carrier, topic)),
            present: HashMap::new(),
            limit: usize::MAX,
            goal: tenth.unwrap_or(BATCH_BYTES).min(BATCH_BYTES),
            keeps_offsets: true,
            codec: None,
            joins_compressed: false,
        }
    }

    /// A partition takes five batches per round trip, so at a distance their size limits the speed more than the CPU does.
    pub fn suit_distant_target(&mut self) {
        self.joins_compressed = true;

        // A smaller goal comes from a rate limit.
        if self.goal == BATCH_BYTES {
            self.goal = 2 * BATCH_BYTES;
        }
    }

    /// Fails if a record cannot be read, filtered, masked or translated, or is too large.
    pub fn shape(&self, load: &Load, hits: &mut [bool]) -> Result<Vec<Piece>> {
        let mut work = Rebuild {
            shaper: self,
            load,
            hits,
            open: None,
            pieces: Vec::new(),
        };
        load.batches.iter().try_for_each(|bytes| work.take(bytes))?;
        work.close()?;
        match work.pieces.last_mut() {
            Some(last) => last.next = load.offsets.end,
            None => work.pieces.push(Piece {
                next: load.offsets.end,
                ..Piece::default()
            }),
        }
        Ok(work.pieces)
    }

    pub fn looks_at_records(&self) -> bool {
        self.carrier.is_some()
            || !self.present.is_empty()
            || !self.masks.is_empty()
            || !self.selection.filters.is_empty()
            || self.times != Times::ALL
    }
}

impl Rebuild<'_> {
    fn at(&self, offset: i64, why: impl std::fmt::Display) -> Error {
        Error::Record {
            partition: self.load.partition.clone(),
            offset,
            why: why.to_string(),
        }
    }

    fn take(&mut self, bytes: &Bytes) -> Result {
        let start = self.load.offsets.start;
        let batch = Batch::parse(bytes).map_err(|e| self.at(start, e))?;
        let batch = batch.ok_or_else(|| self.at(start, "a batch is truncated"))?;
        let header = &batch.header;
        let own = header.compression().map_err(|e| self.at(header.base_offset, e))?;
        let codec = self.shaper.codec.unwrap_or(own);
        let is_whole = header.base_offset >= start && header.next_offset() <= self.load.offsets.end;
        let is_plain = header.record_count == header.last_offset_delta + 1
            && header.timestamp_type() == TimestampType::CreateTime
            && header.delete_horizon_ms().is_none();
        let joins_compressed = self.shaper.joins_compressed && self.load.batches.len() > FEW_BATCHES;
        let is_joined = bytes.len() < LARGE_BYTES && (own == Compression::None || joins_compressed);
        let is_worth_it = codec == own && !is_joined;
        if is_whole && is_plain && is_worth_it && bytes.len() <= self.shaper.limit && self.stays(&batch)? {
            self.close()?;
            self.pieces.push(Piece {
                batch: Some(bytes.clone()),
                runs: Vec::from_iter(std::iter::once(header.base_offset..header.next_offset())),
                next: header.next_offset(),
            });
            return Ok(());
        }
        self.each(&batch, |work, record| {
            let (key, value) = (record.key, record.value);
            match work.fate(record)? {
                Fate::Dropped => {}
                Fate::Kept => work.append(record, codec)?,
                Fate::Changed([new_key, new_value]) => {
                    let (key, value) = (new_key.as_deref().or(key), new_value.as_deref().or(value));
                    work.append(&Record { key, value, ..*record }, codec)?;
                }
            }
            Ok(true)
        })
        .map(drop)
    }

    /// Whether `test` holds for all records. Stops at the first for which it does not.
    fn each(&mut self, batch: &Batch<'_>, test: impl Fn(&mut Self, &Record<'_>) -> Result<bool>) -> Result<bool> {
        let damaged = |work: &Self, e: RecordError| work.at(batch.header.base_offset, e);
        let mut records = batch.records().map_err(|e| damaged(self, e))?;
        while let Some(record) = records.next() {
            let record = record.map_err(|e| damaged(self, e))?;
            if !test(self, &record)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn stays(&mut self, batch: &Batch<'_>) -> Result<bool> {
        let is_kept = |work: &mut Self, record: &Record<'_>| Ok(matches!(work.fate(record)?, Fate::Kept));
        Ok(!self.shaper.looks_at_records() || self.each(batch, is_kept)?)
    }

    fn fate(&mut self, record: &Record<'_>) -> Result<Fate> {
        let shaper = self.shaper;
        if !self.load.offsets.contains(&record.offset)
            || !shaper.times.contains(record.timestamp)
            || shaper
                .present
                .get(&self.load.partition.partition)
                .is_some_and(|present| present.contains(record.offset))
            || !self.matches_filters(record)?
        {
            return Ok(Fate::Dropped);
        }
        let mut changed = [None, None];
        for (side, changed) in Side::BOTH.into_iter().zip(&mut changed) {
            let Some(bytes) = side.of(record) else { continue };
            if let Some((carrier, topic)) = shaper.carrier {
                let new = carrier
                    .new_id(topic, side, record)
                    .map_err(|why| self.at(record.offset, why))?;
                *changed = new.map(|id| [&[0][..], &id.to_be_bytes(), &bytes[5..]].concat());
            }
            for (n, mask) in shaper
                .masks
                .iter()
                .enumerate()
                .filter(|(_, mask)| mask.is_key == (side == Side::Key))
            {
                let no_json = |e| {
                    self.at(
                        record.offset,
                        format!("{mask} cannot be masked, because the {side} is not JSON: {e}"),
                    )
                };
                if let Some(masked) = mask.apply(changed.as_deref().unwrap_or(bytes)).map_err(no_json)? {
                    (*changed, self.hits[n]) = (Some(masked), true);
                }
            }
        }
        Ok(if changed == [None, None] {
            Fate::Kept
        } else {
            Fate::Changed(changed)
        })
    }

    fn matches_filters(&self, record: &Record<'_>) -> Result<bool> {
        let selection = self.shaper.selection;
        if selection.filters.is_empty() {
            return Ok(true);
        }

        match records::Record::of(&self.load.partition, record, |record| {
            selection.evaluate(&record.received)
        }) {
            Truth::Yes => Ok(true),
            Truth::No => Ok(false),
            Truth::Unknown(reason) => Err(refused(reason)),
        }
    }

    fn append(&mut self, record: &Record<'_>, codec: Compression) -> Result {
        let size = record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
        // No codec adds an eighth to what it cannot compress.
        let room = self.shaper.goal.min(self.shaper.limit / 8 * 7);
        let fits = |open: &Open| {
            let is_near = open
                .runs
                .first()
                .is_some_and(|run| record.offset - run.start < i64::from(i32::MAX));
            let is_in_next_file =
                self.shaper.keeps_offsets && record.timestamp.saturating_sub(open.timestamp) > FILE_MS;
            is_near
                && !is_in_next_file
                && open.codec == codec
                && open.builder.estimated_size() + size.max(record.size_in_bytes) + SLACK <= room
        };
        if !self.open.as_ref().is_some_and(fits) {
            self.close()?;
        }
        let open = self.open.get_or_insert_with(|| Open {
            builder: RecordBatchBuilder::new(BatchOptions {
                base_offset: record.offset,
                compression: codec,
                ..BatchOptions::default()
            }),
            codec,
            runs: Vec::new(),
            timestamp: record.timestamp,
        });
        match open.runs.last_mut() {
            Some(run) if run.end == record.offset => run.end += 1,
            Some(run) if run.end > record.offset => {
                return Err(self.at(record.offset, "the offsets are not increasing"));
            }
            _ => open.runs.push(record.offset..record.offset + 1),
        }
        match self.shaper.keeps_offsets {
            true => open.builder.append_record_with_offset(record),
            false => open.builder.append_record(record),
        }
        Ok(())
    }

    fn close(&mut self) -> Result {
        let Some(Open { builder, runs, .. }) = self.open.take() else {
            return Ok(());
        };
        let (batch, limit) = (builder.build(), self.shaper.limit);
        let next = runs.last().map_or(self.load.offsets.start, |run| run.end);
        if batch.len() > limit {
            let why = format!(
                "it takes {} bytes, but the target allows {limit}; raise the topic's max.message.bytes there",
                batch.len()
            );
            return Err(self.at(next - 1, why));
        }
        self.pieces.push(Piece {
            batch: Some(batch),
            runs,
            next,
        });
        Ok(())
    }
}
