//! Turns the batches of a source into batches that the target accepts.
//!
//! A batch passes through byte for byte whenever possible. It is rebuilt record by record only if it must change
//! (because of a filter, a mask, a schema id or a size limit, for example), or if joining small batches is worth the
//! work.
//!
//! The input is a *load*: the batches that hold a range of offsets of one partition. The output is a list of `Piece`s.

use std::collections::HashMap;
use std::ops::Range;

use bytes::Bytes;
use kt_client::producer::Part;
use kt_formats::check::Truth;
use kt_formats::record::{Batch, BatchOptions, Compression, Record, RecordBatchBuilder, TimestampType};
use kt_ops::records::{self, Selection, Times};

use crate::accounting::ranges::Ranges;
use crate::backup::FILE_MS;
use crate::catalog::{SchemaTranslator, Side};
use crate::error::{Error, Result, refused};
use crate::options::{BATCH_BYTES, Options};
use crate::transfer::mask::Mask;
use crate::transfer::source::FetchedBatches;

/// The bytes that a rebuilt record may need besides its key, value and headers.
const RECORD_OVERHEAD: usize = 32;
/// The size from which a batch is not worth joining.
const LARGE_BYTES: usize = 128 << 10;
/// If a load has more compressed batches than this, joining them is faster than sending them one by one to a distant
/// target.
const FEW_BATCHES: usize = 4;

/// Maps schema ids of the source's registry to those of the target's. A map is `None` if the keys or values have no
/// subject.
#[derive(Clone, Debug, Default)]
pub struct SchemaIds {
    pub key: Option<HashMap<u32, u32>>,
    pub value: Option<HashMap<u32, u32>>,
}

/// Applies the rules of a copy to the records of one topic.
#[derive(Debug)]
pub(crate) struct Shaper<'a> {
    pub selection: &'a Selection,
    pub times: Times,
    pub masks: &'a [Mask],
    /// Translates schema ids. The number is the topic's index in the inventory.
    pub translator: Option<(&'a dyn SchemaTranslator, usize)>,
    /// By partition, the offsets whose records the target has already.
    pub present: HashMap<i32, &'a Ranges>,
    /// The size of the largest batch that the target takes.
    pub limit: usize,
    /// The size up to which records are joined.
    pub goal: usize,
    /// Whether batches keep the source's offsets, as in a backup. A broker requires consecutive offsets instead.
    pub keeps_offsets: bool,
    /// The codec for all batches. With `None`, each batch keeps its codec.
    pub codec: Option<Compression>,
    /// Whether many small batches are joined even if that takes compressing them again.
    pub joins_compressed: bool,
}

/// A batch for the target. A piece without a batch only says that there is nothing to copy before `next`.
#[derive(Debug, Default)]
pub(crate) struct Piece {
    pub batch: Option<Bytes>,
    /// The offsets that its records have in the source.
    pub runs: Vec<Range<i64>>,
    /// The next offset of the source to copy after this piece.
    pub next: i64,
}

impl Piece {
    pub fn size(&self) -> usize {
        self.batch.as_ref().map_or(0, Bytes::len)
    }

    /// The newest timestamp of its records.
    pub fn timestamp(&self) -> Option<i64> {
        let batch = Batch::parse(self.batch.as_ref()?).ok()??;
        let ms = batch.header.max_timestamp;
        (ms >= 0).then_some(ms)
    }

    /// Whether `part` includes the last record of this piece's batch.
    pub fn ends_with(&self, part: &Part) -> bool {
        part.records.end as i64 == count(&self.runs)
    }

    /// Narrows the piece to a part of its batch. The producer sends a batch in parts if it has to split it.
    pub fn part(&self, part: &Part) -> Self {
        let mut to_skip = part.records.start as i64;
        let mut to_take = part.records.len() as i64;

        let mut runs = Vec::new();
        for run in &self.runs {
            let start = run.end.min(run.start + to_skip);
            let end = run.end.min(start + to_take);
            to_skip -= start - run.start;
            to_take -= end - start;

            if start < end {
                runs.push(start..end);
            }
        }

        let next = match runs.last() {
            Some(last) if !self.ends_with(part) => last.end,
            _ => self.next,
        };
        Self {
            batch: Some(part.bytes.clone()),
            next,
            runs,
        }
    }
}

/// Counts the offsets in `runs`.
pub(crate) fn count(runs: &[Range<i64>]) -> i64 {
    runs.iter().map(|run| run.end - run.start).sum()
}

/// What the rules of a copy do to one record.
enum Fate {
    Dropped,
    Kept,
    /// The new key and the new value, where they differ.
    Changed([Option<Vec<u8>>; 2]),
}

/// The batch that records are being appended to.
struct OpenBatch {
    builder: RecordBatchBuilder,
    codec: Compression,
    runs: Vec<Range<i64>>,
    /// The timestamp of its first record.
    timestamp: i64,
}

/// The state while one load is turned into pieces.
struct Rebuild<'a> {
    shaper: &'a Shaper<'a>,
    load: &'a FetchedBatches,
    /// Whether each mask has found its field.
    mask_hits: &'a mut [bool],
    open: Option<OpenBatch>,
    pieces: Vec<Piece>,
}

impl<'a> Shaper<'a> {
    /// Creates the shaper for one topic, with the settings for a backup: it keeps offsets, and has no size limit.
    pub fn of(options: &'a Options, topic: usize, translator: Option<&'a dyn SchemaTranslator>) -> Self {
        // Under a rate limit, records are joined only up to what may be sent in a tenth of a second.
        let bytes_per_100_ms = options.rate.and_then(|rate| usize::try_from(rate / 10).ok());

        Self {
            selection: &options.selection,
            times: Times {
                from: options.start.time(),
                until: options.until,
            },
            masks: &options.masks,
            translator: translator.map(|translator| (translator, topic)),
            present: HashMap::new(),
            limit: usize::MAX,
            goal: bytes_per_100_ms.unwrap_or(BATCH_BYTES).min(BATCH_BYTES),
            keeps_offsets: true,
            codec: None,
            joins_compressed: false,
        }
    }

    /// Makes batches larger. A partition has at most five batches in flight, so with long round trips, the batch size
    /// limits the throughput more than the CPU does.
    pub fn suit_distant_target(&mut self) {
        self.joins_compressed = true;

        // A smaller goal comes from a rate limit.
        if self.goal == BATCH_BYTES {
            self.goal = 2 * BATCH_BYTES;
        }
    }

    /// Turns a load into at least one piece. Sets the entry in `mask_hits` of each mask that finds its field.
    ///
    /// Fails if a record cannot be read, filtered, masked or translated, or is too large.
    pub fn shape(&self, load: &FetchedBatches, mask_hits: &mut [bool]) -> Result<Vec<Piece>> {
        let mut rebuild = Rebuild {
            shaper: self,
            load,
            mask_hits,
            open: None,
            pieces: Vec::new(),
        };
        for bytes in &load.batches {
            rebuild.add_batch(bytes)?;
        }
        rebuild.close_batch()?;

        // The last piece advances the position to the end of the load, past any skipped records and transaction
        // markers.
        match rebuild.pieces.last_mut() {
            Some(last) => last.next = load.offsets.end,
            None => rebuild.pieces.push(Piece {
                next: load.offsets.end,
                ..Piece::default()
            }),
        }
        Ok(rebuild.pieces)
    }

    /// Whether any rule depends on single records, so that batches have to be decompressed.
    pub fn looks_at_records(&self) -> bool {
        self.translator.is_some()
            || !self.present.is_empty()
            || !self.masks.is_empty()
            || !self.selection.filters.is_empty()
            || self.times != Times::ALL
    }
}

impl Rebuild<'_> {
    fn error_at(&self, offset: i64, why: impl std::fmt::Display) -> Error {
        Error::Record {
            partition: self.load.partition.clone(),
            offset,
            why: why.to_string(),
        }
    }

    /// Passes a batch through as it is if possible, and otherwise rebuilds it.
    fn add_batch(&mut self, bytes: &Bytes) -> Result {
        let start = self.load.offsets.start;
        let batch = Batch::parse(bytes).map_err(|e| self.error_at(start, e))?;
        let batch = batch.ok_or_else(|| self.error_at(start, "a batch is truncated"))?;
        let header = &batch.header;

        let source_codec = header.compression().map_err(|e| self.error_at(header.base_offset, e))?;
        let codec = self.shaper.codec.unwrap_or(source_codec);

        let passes_through = codec == source_codec
            && !self.is_worth_joining(bytes.len(), source_codec)
            && bytes.len() <= self.shaper.limit
            && self.is_whole_and_plain(&batch)
            && self.keeps_all_records(&batch)?;
        if !passes_through {
            return self.append_records(&batch, codec);
        }

        self.close_batch()?;
        let offsets = header.base_offset..header.next_offset();
        self.pieces.push(Piece {
            batch: Some(bytes.clone()),
            next: offsets.end,
            runs: vec![offsets],
        });
        Ok(())
    }

    fn is_worth_joining(&self, size: usize, codec: Compression) -> bool {
        let joins_compressed = self.shaper.joins_compressed && self.load.batches.len() > FEW_BATCHES;
        size < LARGE_BYTES && (codec == Compression::None || joins_compressed)
    }

    /// Whether a batch lies within the load, and looks as a producer has sent it: compaction has left no holes and no
    /// delete horizon, and the broker has not replaced its timestamps.
    fn is_whole_and_plain(&self, batch: &Batch<'_>) -> bool {
        let header = &batch.header;
        header.base_offset >= self.load.offsets.start
            && header.next_offset() <= self.load.offsets.end
            && header.record_count == header.last_offset_delta + 1
            && header.timestamp_type() == TimestampType::CreateTime
            && header.delete_horizon_ms().is_none()
    }

    /// Whether the rules leave every record of a batch as it is.
    fn keeps_all_records(&mut self, batch: &Batch<'_>) -> Result<bool> {
        if !self.shaper.looks_at_records() {
            return Ok(true);
        }

        let base_offset = batch.header.base_offset;
        let mut records = batch.records().map_err(|e| self.error_at(base_offset, e))?;
        while let Some(record) = records.next() {
            let record = record.map_err(|e| self.error_at(base_offset, e))?;
            if !matches!(self.fate(&record)?, Fate::Kept) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Applies the rules to each record of a batch, and appends the results.
    fn append_records(&mut self, batch: &Batch<'_>, codec: Compression) -> Result {
        let base_offset = batch.header.base_offset;
        let mut records = batch.records().map_err(|e| self.error_at(base_offset, e))?;

        while let Some(record) = records.next() {
            let record = record.map_err(|e| self.error_at(base_offset, e))?;
            match self.fate(&record)? {
                Fate::Dropped => {}
                Fate::Kept => self.append(&record, codec)?,
                Fate::Changed([new_key, new_value]) => {
                    let key = new_key.as_deref().or(record.key);
                    let value = new_value.as_deref().or(record.value);
                    self.append(&Record { key, value, ..record }, codec)?;
                }
            }
        }
        Ok(())
    }

    fn fate(&mut self, record: &Record<'_>) -> Result<Fate> {
        let is_selected = self.load.offsets.contains(&record.offset)
            && self.shaper.times.contains(record.timestamp)
            && !self.is_in_target(record.offset)
            && self.matches_filters(record)?;
        if !is_selected {
            return Ok(Fate::Dropped);
        }

        let mut changed = [None, None];
        for (side, changed) in Side::BOTH.into_iter().zip(&mut changed) {
            *changed = self.rewrite(record, side)?;
        }

        match changed {
            [None, None] => Ok(Fate::Kept),
            changed => Ok(Fate::Changed(changed)),
        }
    }

    fn is_in_target(&self, offset: i64) -> bool {
        let present = self.shaper.present.get(&self.load.partition.partition);
        present.is_some_and(|present| present.contains(offset))
    }

    /// Translates the schema id of a key or a value, and applies the masks. Returns `None` if nothing changes.
    fn rewrite(&mut self, record: &Record<'_>, side: Side) -> Result<Option<Vec<u8>>> {
        let Some(bytes) = side.of(record) else {
            return Ok(None);
        };
        let mut changed = None;

        if let Some((translator, topic)) = self.shaper.translator {
            let new_id = translator
                .new_id(topic, side, record)
                .map_err(|why| self.error_at(record.offset, why))?;

            // The payload follows a zero byte and the four bytes of the schema id.
            changed = new_id.map(|id| [&[0][..], &id.to_be_bytes(), &bytes[5..]].concat());
        }

        for (index, mask) in self.shaper.masks.iter().enumerate() {
            let is_for_this_side = mask.is_key == (side == Side::Key);
            if !is_for_this_side {
                continue;
            }

            let masked = mask.apply(changed.as_deref().unwrap_or(bytes)).map_err(|e| {
                let why = format!("{mask} cannot be masked, because the {side} is not JSON: {e}");
                self.error_at(record.offset, why)
            })?;
            if masked.is_some() {
                changed = masked;
                self.mask_hits[index] = true;
            }
        }
        Ok(changed)
    }

    fn matches_filters(&self, record: &Record<'_>) -> Result<bool> {
        let selection = self.shaper.selection;
        if selection.filters.is_empty() {
            return Ok(true);
        }

        let matches = records::Record::of(&self.load.partition, record, |record| {
            selection.evaluate(&record.received)
        });
        match matches {
            Truth::Yes => Ok(true),
            Truth::No => Ok(false),
            Truth::Unknown(reason) => Err(refused(reason)),
        }
    }

    /// Whether a record can be appended to the open batch.
    fn fits(&self, open: &OpenBatch, record: &Record<'_>, codec: Compression) -> bool {
        // A batch stores offsets as 32-bit deltas.
        let is_delta_in_range = open
            .runs
            .first()
            .is_some_and(|run| record.offset - run.start < i64::from(i32::MAX));

        // A backup begins a new file when the timestamps have advanced by `FILE_MS`, and a batch cannot span two files.
        let is_in_next_backup_file =
            self.shaper.keeps_offsets && record.timestamp.saturating_sub(open.timestamp) > FILE_MS;

        // An eighth of the limit is kept free, which is more than any codec adds to data that it cannot compress.
        let room = self.shaper.goal.min(self.shaper.limit / 8 * 7);
        // A mask may have made the key or the value larger than the record was in the source.
        let payload = record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
        let size = payload.max(record.size_in_bytes) + RECORD_OVERHEAD;

        is_delta_in_range
            && !is_in_next_backup_file
            && open.codec == codec
            && open.builder.estimated_size() + size <= room
    }

    /// Appends a record to the open batch, or to a new batch if it does not fit.
    fn append(&mut self, record: &Record<'_>, codec: Compression) -> Result {
        if let Some(open) = &self.open
            && !self.fits(open, record, codec)
        {
            self.close_batch()?;
        }
        let open = self.open.get_or_insert_with(|| OpenBatch {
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
                return Err(self.error_at(record.offset, "the offsets are not increasing"));
            }
            _ => open.runs.push(record.offset..record.offset + 1),
        }

        if self.shaper.keeps_offsets {
            open.builder.append_record_with_offset(record);
        } else {
            open.builder.append_record(record);
        }
        Ok(())
    }

    /// Turns the open batch, if there is one, into a piece.
    fn close_batch(&mut self) -> Result {
        let Some(OpenBatch { builder, runs, .. }) = self.open.take() else {
            return Ok(());
        };
        let batch = builder.build();
        let next = runs.last().map_or(self.load.offsets.start, |run| run.end);

        let limit = self.shaper.limit;
        if batch.len() > limit {
            let why = format!(
                "it takes {} bytes, but the target allows {limit}; raise the topic's max.message.bytes there",
                batch.len()
            );
            return Err(self.error_at(next - 1, why));
        }

        self.pieces.push(Piece {
            batch: Some(batch),
            runs,
            next,
        });
        Ok(())
    }
}
