//! Renders batches and their records as text or JSON lines: a pure function of bytes, run by several workers in
//! parallel.

use std::sync::Arc;

use kt_formats::TopicPartition;
use kt_formats::log::inspect::{FileBatch, Format};
use kt_formats::record::legacy::LegacyBatch;
use kt_formats::record::{Batch, BatchHeader, Compression, Record};
use kt_java::output::Older;
use kt_records::jq::records::Failure;
use kt_records::jq::{Applied, Query};

use super::decoder::{Decoder, Fields};
use super::marks::{Marker, Marks};
use super::salvage::Transactions;
use super::selection::{Selection, received};
use super::shown::Shown;
use super::{json, text};
use crate::{Error, Result};

/// Text is sent on once it exceeds this many bytes.
const PIECE_BYTES: usize = 256 << 10;
/// The lines of a compressed batch are held back until all of it is read, up to this many bytes.
const MAX_HELD_BYTES: usize = 64 << 20;

/// What to print of a log, and how.
#[derive(Debug)]
pub(super) struct View {
    pub(super) is_like_kafka: bool,
    pub(super) deep: bool,
    pub(super) print_data: bool,
    pub(super) skip_record_metadata: bool,
    pub(super) selection: Arc<Selection>,
    pub(super) decoder: Decoder,
    /// Print JSON lines, not text.
    pub(super) json: bool,
    /// Print the results of this expression in place of each record's line.
    pub(super) query: Option<Arc<Query>>,
    /// Pass the records on as those of this partition, and print nothing.
    pub(super) passed_as: Option<TopicPartition>,
    /// Whether the number of records is limited.
    pub(super) notes_record_ends: bool,
    /// The file's name, for JSON and for errors.
    pub(super) file: String,
    /// For `--salvage`, the transactions to leave out.
    pub(super) salvaged: Option<Arc<Transactions>>,
    /// For `--salvage`, the offset below which records have been deleted.
    pub(super) first_offset: i64,
    pub(super) marker: Option<Marker>,
}

impl View {
    fn marks(&self, batch: &BatchHeader, offset: i64) -> Result<Marks> {
        match &self.marker {
            Some(marker) => marker.marks(batch, offset),
            None => Ok(Marks::default()),
        }
    }

    /// Keeps the warning of an expression, or adds the record to its error.
    fn conclude(&self, query: &Query, applied: Result<Applied, Failure>, offset: i64) -> Result {
        let applied = applied.map_err(|failure| Error::Query {
            why: failure.to_string(),
            offset,
            file: self.file.clone(),
        })?;

        query.keep(&applied);
        Ok(())
    }

    fn is_deleted(&self, offset: i64) -> bool {
        self.marker.as_ref().is_some_and(|marker| marker.is_deleted(offset))
    }
}

/// A piece of the output, and what was found in its batches.
#[derive(Debug)]
pub(super) struct Piece {
    pub(super) text: Vec<u8>,
    /// Where each record ends in `text`, if [`View::notes_record_ends`] is set.
    record_ends: Vec<usize>,
    /// These take the place of `text` if they are passed on.
    pub(super) records: Vec<Shown>,
    record_bytes: usize,
    pub(super) offsets: Offsets,
    pub(super) bad_checksums: u64,
    /// Why the output ends here.
    pub(super) failure: Option<Error>,
}

impl Default for Piece {
    fn default() -> Self {
        /// Room for the line that exceeds the limit.
        const LAST_LINE: usize = 16 << 10;
        Piece {
            text: Vec::with_capacity(PIECE_BYTES + LAST_LINE),
            record_ends: Vec::new(),
            records: Vec::new(),
            record_bytes: 0,
            offsets: Offsets::default(),
            bad_checksums: 0,
            failure: None,
        }
    }
}

impl Piece {
    fn size_in_bytes(&self) -> usize {
        self.text.len() + self.record_bytes
    }

    fn push(&mut self, shown: Shown) {
        self.record_bytes += shown.size_in_bytes();
        self.records.push(shown);
    }

    /// Cuts the text after `limit` records, which must not be 0. Returns how many it then has.
    pub(super) fn keep_records(&mut self, limit: u64) -> u64 {
        // The last records of a damaged batch may have been taken back.
        self.record_ends.retain(|end| *end <= self.text.len());

        let count = (self.record_ends.len() as u64).min(limit);
        if count == limit {
            self.text.truncate(self.record_ends[count as usize - 1]);
        }
        count
    }
}

/// The first and last offset of a run of records, and the gaps between them.
#[derive(Debug, Default)]
pub(super) struct Offsets {
    pub(super) first: Option<i64>,
    pub(super) last: Option<i64>,
    pub(super) gaps: Vec<(i64, i64)>,
}

impl Offsets {
    /// Records the next offset.
    pub(super) fn note(&mut self, offset: i64) {
        match self.last.replace(offset) {
            None => self.first = Some(offset),
            Some(last) if last.wrapping_add(1) != offset => self.gaps.push((last, offset)),
            Some(_) => {}
        }
    }

    /// Records the offsets of a batch whose records are not read.
    fn note_batch(&mut self, first: i64, last: i64) {
        self.note(first);
        self.last = Some(last);
    }
}

/// Takes a piece, and returns false once the output has stopped.
pub(super) type Sink<'a> = &'a mut dyn FnMut(Piece) -> bool;

/// A renderer of batches into pieces.
pub(super) struct Renderer<'a> {
    view: &'a View,
    piece: Piece,
    line: text::Line,
    /// The input of [`View::query`].
    json_line: Vec<u8>,
    /// Where the current batch begins in its file.
    position: u64,
    /// Whether the checksum of the current batch matches.
    is_valid: bool,
    to: Sink<'a>,
}

impl<'a> Renderer<'a> {
    pub(super) fn new(view: &'a View, to: Sink<'a>) -> Self {
        Renderer {
            view,
            piece: Piece::default(),
            line: text::Line::default(),
            json_line: Vec::new(),
            position: 0,
            is_valid: true,
            to,
        }
    }

    /// Sends the current piece. Fails if the receiver is gone.
    pub(super) fn flush(&mut self) -> Result {
        if !(self.to)(std::mem::take(&mut self.piece)) {
            return Err(Error::Output(std::io::ErrorKind::BrokenPipe.into()));
        }
        Ok(())
    }

    /// Renders one batch. On an error, sends it in a last piece and returns false.
    pub(super) fn batch(&mut self, batch: &FileBatch<'_>) -> bool {
        let end = self
            .try_batch(batch)
            .and_then(|()| match self.piece.size_in_bytes() > PIECE_BYTES {
                true => self.flush(),
                false => Ok(()),
            });
        match end {
            Ok(()) => true,
            Err(e) => {
                self.piece.failure = Some(with_location(e, &self.view.file, batch.position));
                // A send error means that the output has stopped.
                let _ = self.flush();
                false
            }
        }
    }

    fn try_batch(&mut self, batch: &FileBatch<'_>) -> Result {
        if let Format::Default(header) = batch.format
            && !self.view.selection.is_everything()
            && self.view.selection.excludes_batch(&header)
        {
            self.piece.offsets.note_batch(header.base_offset, header.last_offset());
            return Ok(());
        }
        if let (Format::Default(header), Some(transactions)) = (&batch.format, &self.view.salvaged)
            && (transactions.hides(header) || header.record_count == 0 || header.last_offset() < self.view.first_offset)
        {
            return Ok(());
        }

        self.is_valid = batch.is_valid();
        self.piece.bad_checksums += u64::from(!self.is_valid);
        let start = self.piece.text.len();
        if !self.view.json && self.view.passed_as.is_none() {
            self.position = batch.position;
            text::batch(&mut self.piece.text, batch, self.is_valid)?;
        } else if !self.view.deep {
            json::line(&mut self.piece.text, &self.view.file, json::batch(batch));
        }
        let shown = match batch.format {
            _ if !self.view.deep => return Ok(()),
            Format::Default(_) => self.records(&batch.as_default()?)?,
            Format::Legacy(legacy) => self.legacy_records(&legacy)?,
        };
        // Omit a batch if none of its records is selected. (If its lines were already sent, one was.)
        if !shown && !self.view.selection.is_everything() {
            self.piece.text.truncate(start);
        }
        Ok(())
    }

    /// Renders the selected records. Returns whether there were any.
    ///
    /// Kafka reads a whole compressed batch before it prints any of its records. It checks for bytes after the last
    /// record before it prints that record.
    fn records(&mut self, batch: &Batch<'_>) -> Result<bool> {
        let mut records = batch.records()?;
        // Kafka does not look at the record bytes of a batch that claims to have no records.
        if batch.header.record_count == 0 {
            return Ok(false);
        }
        let compressed = batch.header.compression()? != Compression::None;
        let flush_above = if compressed { MAX_HELD_BYTES } else { PIECE_BYTES };
        let start = self.piece.text.len();
        let (mut mark, mut count, mut shown) = (start, 0, false);
        while let Some(record) = records.next() {
            let record = match record {
                Ok(record) => record,
                Err(e) => {
                    if compressed {
                        self.piece.text.truncate(start);
                    } else if count == batch.header.record_count {
                        self.piece.text.truncate(mark);
                    }
                    return Err(e.into());
                }
            };
            let is_selected = record.offset >= self.view.first_offset
                && self
                    .view
                    .selection
                    .includes_record(&batch.header, &record, self.view.decoder)?;
            if is_selected && self.piece.size_in_bytes() > flush_above {
                self.flush()?;
            }
            mark = self.piece.text.len();
            count += 1;
            self.piece.offsets.note(record.offset);
            if is_selected {
                shown = true;
                let Err(e) = self.record(batch, &record) else {
                    self.end_record(mark);
                    continue;
                };
                // Kafka has read ahead by now: all of a compressed batch, otherwise the bytes after the last record. An
                // error there comes first.
                while (compressed || count == batch.header.record_count)
                    && let Some(next) = records.next()
                {
                    if let Err(earlier) = next {
                        self.piece.text.truncate(if compressed { start } else { mark });
                        return Err(earlier.into());
                    }
                }
                return Err(e);
            }
        }
        Ok(shown)
    }

    /// A record counts if it has added text after `start`.
    fn end_record(&mut self, start: usize) {
        if self.view.notes_record_ends && self.piece.text.len() > start {
            self.piece.record_ends.push(self.piece.text.len());
        }
    }

    fn record(&mut self, batch: &Batch<'_>, record: &Record<'_>) -> Result {
        if let Some(partition) = &self.view.passed_as {
            let marks = self.view.marks(&batch.header, record.offset)?;

            self.piece
                .push(Shown::of(partition, &batch.header, record, self.is_valid, marks)?);
            return Ok(());
        }

        let fields = Fields {
            offset: record.offset,
            key: record.key,
            value: record.value,
            ..Fields::default()
        };
        let view = self.view;
        let Some(schemas) = view.selection.schemas.as_ref().filter(|_| !batch.header.is_control()) else {
            return self.fields(batch, record, &fields);
        };
        let mut printed = Ok(());
        let decoded = schemas.decode(&received(record), &mut |read| {
            let fields = Fields {
                key: read.key,
                value: read.value,
                json_key: read.key_decoded.is_json,
                json_value: read.value_decoded.is_json,
                ..fields
            };
            printed = self.fields(batch, record, &fields);
        });
        decoded.map_err(Error::Failed).and(printed)
    }

    fn fields(&mut self, batch: &Batch<'_>, record: &Record<'_>, fields: &Fields<'_>) -> Result {
        let header = &batch.header;
        let prefix = self.prefix();
        let out = &mut self.piece.text;
        reserve(out, self.view, record.offset, record.size_in_bytes)?;
        if self.view.json {
            return self.json_fields(header, record, fields);
        }
        if !self.view.skip_record_metadata {
            if Older::BatchFieldsInRecords.applies() {
                text::record_with_batch(out, record, header, self.position);
            } else {
                text::record(out, record, header.timestamp_type(), &mut self.line);
            }
            if header.is_control() {
                text::control(out, record)?;
            }
        }
        if self.view.print_data && !header.is_control() {
            self.view.decoder.write(out, fields, prefix)?;
        }
        self.piece.text.push(b'\n');
        Ok(())
    }

    fn json_fields(&mut self, header: &BatchHeader, record: &Record<'_>, fields: &Fields<'_>) -> Result {
        let view = self.view;
        let out = &mut self.piece.text;
        let start = out.len();
        let marks = view.marks(header, record.offset)?;

        let has_text_value = view.decoder == Decoder::TEXT && !fields.json_value && !header.is_control();
        if let Some(query) = &view.query
            && let Some(value) = fields.value.filter(|_| has_text_value)
            && let Some(applied) = query.apply_to_value(value, out)
        {
            return view.conclude(query, applied, record.offset);
        }

        json::record_line(out, view, header, record, fields, self.is_valid, marks)
            .inspect_err(|_| out.truncate(start))?;
        self.apply_query(start, record.offset)
    }

    /// Replaces the line at `start` by its results, if there is an expression.
    fn apply_query(&mut self, start: usize, offset: i64) -> Result {
        let Some(query) = &self.view.query else { return Ok(()) };

        self.json_line.clear();
        self.json_line.extend_from_slice(&self.piece.text[start..]);
        self.piece.text.truncate(start);

        let applied = query.apply(&self.json_line, &mut self.piece.text);
        self.view.conclude(query, applied, offset)
    }

    /// The separator before a key. It includes the indent if no metadata comes first.
    fn prefix(&self) -> &'static str {
        if self.view.skip_record_metadata { "| " } else { " " }
    }

    fn legacy_records(&mut self, batch: &LegacyBatch<'_>) -> Result<bool> {
        let mut shown = false;
        let kind = batch.timestamp_type();
        batch.records()?.for_each(|record| -> Result {
            self.piece.offsets.note(record.offset);
            if record.offset < self.view.first_offset
                || !self.view.selection.includes_legacy_record(&record, self.view.decoder)?
            {
                return Ok(());
            }
            if self.piece.size_in_bytes() > PIECE_BYTES {
                self.flush()?;
            }
            shown = true;

            if let Some(partition) = &self.view.passed_as {
                let marks = Marks {
                    is_deleted: self.view.is_deleted(record.offset),
                    ..Marks::default()
                };

                self.piece
                    .push(Shown::of_legacy(partition, kind, &record, self.is_valid, marks)?);
                return Ok(());
            }

            let prefix = self.prefix();
            let out = &mut self.piece.text;
            let start = out.len();
            let size = |field: Result<Option<&[u8]>, _>| field.ok().flatten().map_or(0, <[u8]>::len);
            reserve(out, self.view, record.offset, size(record.key()) + size(record.value()))?;
            if self.view.json {
                let mut object = json::legacy_record(batch, &record, self.is_valid, self.view.decoder)?;
                if self.view.is_deleted(record.offset) {
                    object["is_deleted"] = true.into();
                }

                json::line(out, &self.view.file, object);
                self.apply_query(start, record.offset)?;
                self.end_record(start);
                return Ok(());
            }
            if !self.view.skip_record_metadata {
                text::legacy_record(out, &record, kind);
            }
            if self.view.print_data {
                let decoder = self.view.decoder;
                let key = if decoder.reads_keys() { record.key() } else { Ok(None) };
                match key.and_then(|key| Ok((key, record.value()?))) {
                    Ok((key, value)) => {
                        let offset = record.offset;
                        let fields = Fields {
                            offset,
                            key,
                            value,
                            ..Fields::default()
                        };
                        decoder.write(out, &fields, prefix)?;
                    }
                    Err(why) if decoder.write_unreadable(out, record.offset, &why, prefix) => {}
                    Err(why) => return Err(why.into()),
                }
            }
            out.push(b'\n');
            self.end_record(start);
            Ok(())
        })?;
        Ok(shown)
    }
}

/// Appends the location of the damage to Kafka's message.
fn with_location(e: Error, file: &str, position: u64) -> Error {
    match e {
        Error::Output(_) | Error::Query { .. } => e,
        _ => Error::Failed(format!("{e} ({file}, batch at position {position})")),
    }
}

/// Makes room for the text of a large record, so that a lack of memory is an error and not the end of the process.
fn reserve(out: &mut Vec<u8>, view: &View, offset: i64, record_bytes: usize) -> Result {
    // JSON has six bytes for a control character, and is copied once more. Text has three for a byte that is not UTF-8.
    let (text, with_copies) = match (view.json, view.print_data) {
        (true, _) => (6, 15),
        (false, true) => (3, 3),
        (false, false) => (0, 0),
    };
    let has_memory = || {
        std::hint::black_box(&mut Vec::<u8>::new())
            .try_reserve_exact(record_bytes * with_copies)
            .is_ok()
    };
    if record_bytes <= PIECE_BYTES || has_memory() && out.try_reserve_exact(record_bytes * text + PIECE_BYTES).is_ok() {
        return Ok(());
    }
    Err(Error::failed(format!(
        "the record at offset {offset} has {record_bytes} bytes, which is too large to print with the memory there is"
    )))
}
