//! Turns the batches that a copy has fetched into batches that the target accepts. This is called *shaping*.
//!
//! [`Shaper::shape`] takes the [`FetchedBatches`] of one partition, and returns [`Piece`]s. A piece is one batch for
//! the target, together with the offsets that its records have in the source.
//!
//! A batch passes through byte for byte whenever possible. It is rebuilt record by record only if it must change, or if
//! joining small batches is worth the work. It must change if it is too large, or if one of the copy's *rules* affects
//! a record: a time range, a filter, a `--mask` that hides a field, or the translation of schema ids.

use std::collections::HashMap;
use std::ops::Range;

use bytes::Bytes;
use kt_client::producer::Part;
use kt_formats::check::Truth;
use kt_formats::record::{Batch, BatchOptions, Compression, Record, RecordBatchBuilder, TimestampType};
use kt_records::{Selection, Times};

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
/// If one fetch has more compressed batches than this, joining them is faster than sending them one by one to a distant
/// target.
const MAX_UNJOINED_BATCHES: usize = 4;

/// Applies the rules of a copy to the records of one topic.
#[derive(Debug)]
pub(crate) struct Shaper<'a> {
    pub selection: &'a Selection,
    pub times: Times,
    pub masks: &'a [Mask],
    /// Translates schema ids. The number is the topic's index in the inventory.
    pub translator: Option<(&'a dyn SchemaTranslator, usize)>,
    /// By partition, the offsets whose records the target has already.
    pub already_in_target: HashMap<i32, &'a Ranges>,
    /// By partition, the offsets of the tombstones that are copied although the filters drop them.
    pub needed_tombstones: HashMap<i32, &'a Ranges>,
    /// The size of the largest batch that the target takes.
    pub limit: usize,
    /// The size up to which records are joined.
    pub preferred_batch_bytes: usize,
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
    /// The offsets that its records have in the source, such as `[10..13, 15..16]` if 13 and 14 were dropped.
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
        let bytes = self.batch.as_ref()?;
        let batch = Batch::parse(bytes).ok().flatten()?;

        let ms = batch.header.max_timestamp;
        (ms >= 0).then_some(ms)
    }

    /// Whether `part` includes the last record of this piece's batch.
    pub fn ends_with(&self, part: &Part) -> bool {
        part.records.end as i64 == count(&self.runs)
    }

    /// Narrows the piece to a part of its batch. The producer sends a batch in parts if it has to split it.
    ///
    /// For example, the records `2..4` of a piece with the runs `[10..13, 15..17]` have the runs `[12..13, 15..16]`.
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

        // Only the last part inherits `next`, which may lie beyond dropped records and transaction markers.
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
enum RuleOutcome {
    Dropped,
    Kept,
    /// The new key and the new value, where they differ.
    Changed {
        new_key: Option<Vec<u8>>,
        new_value: Option<Vec<u8>>,
    },
}

/// The batch that records are being appended to.
struct OpenBatch {
    builder: RecordBatchBuilder,
    codec: Compression,
    runs: Vec<Range<i64>>,
    first_timestamp: i64,
}

/// The state while the batches of one fetch are turned into pieces.
struct PieceBuilder<'a> {
    shaper: &'a Shaper<'a>,
    fetched: &'a FetchedBatches,
    /// The offsets of the records that are selected whatever the rules say.
    added: &'a Ranges,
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
            already_in_target: HashMap::new(),
            needed_tombstones: HashMap::new(),
            limit: usize::MAX,
            preferred_batch_bytes: bytes_per_100_ms.unwrap_or(BATCH_BYTES).min(BATCH_BYTES),
            keeps_offsets: true,
            codec: None,
            joins_compressed: false,
        }
    }

    /// Makes batches larger. A partition has at most five batches in flight, so with long round trips, the batch size
    /// limits the throughput more than the CPU does.
    pub fn tune_for_high_latency(&mut self) {
        self.joins_compressed = true;

        // A smaller size comes from a rate limit, and must stay.
        if self.preferred_batch_bytes == BATCH_BYTES {
            self.preferred_batch_bytes = 2 * BATCH_BYTES;
        }
    }

    /// Turns the batches into at least one piece. Sets the entry in `mask_hits` of each mask that finds its field.
    ///
    /// Fails if a record cannot be read, filtered, masked or translated, or is too large.
    pub fn shape(&self, fetched: &FetchedBatches, mask_hits: &mut [bool]) -> Result<Vec<Piece>> {
        self.shape_with_added(fetched, &Ranges::default(), mask_hits)
    }

    /// Like [`Self::shape`], but keeps the records at the offsets `added`. Those are tombstones for keys that the target
    /// already has, so no filter may drop them.
    pub fn shape_with_added(
        &self,
        fetched: &FetchedBatches,
        added: &Ranges,
        mask_hits: &mut [bool],
    ) -> Result<Vec<Piece>> {
        let mut builder = PieceBuilder {
            shaper: self,
            fetched,
            added,
            mask_hits,
            open: None,
            pieces: Vec::new(),
        };
        for bytes in &fetched.batches {
            builder.add_batch(bytes)?;
        }
        builder.close_batch()?;

        // The last piece advances the position to the end of the fetched range, past any skipped records and
        // transaction markers.
        match builder.pieces.last_mut() {
            Some(last) => last.next = fetched.offsets.end,
            None => builder.pieces.push(Piece {
                next: fetched.offsets.end,
                ..Piece::default()
            }),
        }
        Ok(builder.pieces)
    }

    /// Whether another copy has brought the record at this offset to the target.
    pub fn is_in_target(&self, partition: i32, offset: i64) -> bool {
        let present = self.already_in_target.get(&partition);
        present.is_some_and(|present| present.contains(offset))
    }

    /// Whether any rule depends on single records, so that batches have to be decompressed.
    pub fn looks_at_records(&self) -> bool {
        self.translator.is_some()
            || !self.already_in_target.is_empty()
            || !self.masks.is_empty()
            || !self.selection.filters.is_empty()
            || self.times != Times::ALL
    }
}

impl PieceBuilder<'_> {
    fn error_at(&self, offset: i64, why: impl std::fmt::Display) -> Error {
        Error::Record {
            partition: self.fetched.partition.clone(),
            offset,
            why: why.to_string(),
        }
    }

    /// Passes a batch through as it is if possible, and otherwise rebuilds it.
    fn add_batch(&mut self, bytes: &Bytes) -> Result {
        let start = self.fetched.offsets.start;
        let batch = Batch::parse(bytes).map_err(|e| self.error_at(start, e))?;
        let batch = batch.ok_or_else(|| self.error_at(start, "a batch is truncated"))?;
        let header = &batch.header;

        let source_codec = header.compression().map_err(|e| self.error_at(header.base_offset, e))?;
        let codec = self.shaper.codec.unwrap_or(source_codec);

        let passes_through = codec == source_codec
            && !self.is_worth_joining(bytes.len(), source_codec)
            && bytes.len() <= self.shaper.limit
            && self.is_as_produced(&batch)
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

    /// Small uncompressed batches are always joined, because that is cheap. Compressed ones must be compressed again.
    fn is_worth_joining(&self, size: usize, codec: Compression) -> bool {
        let joins_compressed = self.shaper.joins_compressed && self.fetched.batches.len() > MAX_UNJOINED_BATCHES;
        size < LARGE_BYTES && (codec == Compression::None || joins_compressed)
    }

    /// Whether a batch lies within the fetched range, and looks as a producer has sent it: compaction has left no holes
    /// and no delete horizon, and the broker has not replaced its timestamps.
    fn is_as_produced(&self, batch: &Batch<'_>) -> bool {
        let header = &batch.header;
        header.base_offset >= self.fetched.offsets.start
            && header.next_offset() <= self.fetched.offsets.end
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
            if !matches!(self.apply_rules(&record)?, RuleOutcome::Kept) {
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
            match self.apply_rules(&record)? {
                RuleOutcome::Dropped => {}
                RuleOutcome::Kept => self.append(&record, codec)?,
                RuleOutcome::Changed { new_key, new_value } => {
                    let key = new_key.as_deref().or(record.key);
                    let value = new_value.as_deref().or(record.value);
                    self.append(&Record { key, value, ..record }, codec)?;
                }
            }
        }
        Ok(())
    }

    fn apply_rules(&mut self, record: &Record<'_>) -> Result<RuleOutcome> {
        if !self.is_selected(record)? {
            return Ok(RuleOutcome::Dropped);
        }

        let new_key = self.rewrite(record, Side::Key)?;
        let new_value = self.rewrite(record, Side::Value)?;
        if new_key.is_none() && new_value.is_none() {
            return Ok(RuleOutcome::Kept);
        }
        Ok(RuleOutcome::Changed { new_key, new_value })
    }

    fn is_selected(&self, record: &Record<'_>) -> Result<bool> {
        if self.added.contains(record.offset) {
            return Ok(true);
        }

        let partition = self.fetched.partition.partition;
        let is_due = self.fetched.offsets.contains(&record.offset)
            && self.shaper.times.contains(record.timestamp)
            && !self.shaper.is_in_target(partition, record.offset);

        Ok(is_due && (self.is_needed_tombstone(record.offset) || self.matches_filters(record)?))
    }

    fn is_needed_tombstone(&self, offset: i64) -> bool {
        let needed = self.shaper.needed_tombstones.get(&self.fetched.partition.partition);
        needed.is_some_and(|needed| needed.contains(offset))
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

        let matches = kt_records::Record::of(&self.fetched.partition, record, |record| {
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
            self.shaper.keeps_offsets && record.timestamp.saturating_sub(open.first_timestamp) > FILE_MS;

        // An eighth of the limit is kept free, which is more than any codec adds to data that it cannot compress.
        let room = self.shaper.preferred_batch_bytes.min(self.shaper.limit / 8 * 7);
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
            first_timestamp: record.timestamp,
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
        let next = runs.last().map_or(self.fetched.offsets.start, |run| run.end);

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
