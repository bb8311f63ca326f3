//! The records fetched from one partition, read in place without copying (Kafka: `CompletedFetch`).
//!
//! A [`Fetched`] keeps the bytes of the response, and parses its batches only when they are visited. "Legacy" batches
//! are those of message formats 0 and 1, from before Kafka 0.11.
//!
//! The consumer's fetch thread creates a [`Fetched`] for each partition of a response, and the caller's thread reads it
//! with [`Fetched::visit`] or [`Fetched::batches`]. Both skip control batches and, with `read_committed`, the batches
//! of aborted transactions. [`TransactionFilter`] decides which batches those are.

use std::collections::HashSet;
use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::OwnedSemaphorePermit;
use uuid::Uuid;

use kt_formats::TopicPartition;
use kt_formats::record::batch::MAGIC_OFFSET;
use kt_formats::record::control::EndTxnMarker;
use kt_formats::record::legacy::LegacyBatch;
use kt_formats::record::{
    Batch, BatchOptions, Compression, Headers, NO_SEQUENCE, Record, RecordBatchBuilder, RecordError, RecordReader,
    TimestampType, batch,
};

/// An unknown leader epoch.
pub(super) const NO_EPOCH: i32 = -1;

/// An aborted transaction: the producer's records from `first_offset` up to the abort marker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Aborted {
    pub producer_id: i64,
    pub first_offset: i64,
}

/// Records of one partition, as the broker sent them. Occupies its share of the fetcher's buffer until dropped.
#[derive(Debug)]
pub struct Fetched {
    pub partition: TopicPartition,
    /// The first requested offset. The first batch may start before it.
    pub from: i64,
    /// Where the next fetch starts.
    pub next_offset: i64,
    pub high_watermark: i64,
    /// Nil before Kafka 2.8.
    pub(super) topic_id: Uuid,
    pub(super) records: Bytes,
    /// `None` for `read_uncommitted`.
    pub(super) aborted: Option<Vec<Aborted>>,
    pub(super) check_crcs: bool,
    /// The bodies of the first batches, if the fetch thread has already decompressed them.
    pub(super) decompressed: Vec<Vec<u8>>,
    /// Returns the space in the fetcher's buffer when it is dropped.
    pub(super) _buffer_permit: Option<Arc<OwnedSemaphorePermit>>,
}

/// A batch that cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Damage {
    /// The first offset of the batch, or [`Fetched::from`] if that is later.
    pub offset: i64,
    pub error: RecordError,
}

/// Called for one record after another, until it breaks.
type RecordVisitor<'a> = dyn FnMut(&Record<'_>) -> ControlFlow<()> + 'a;

/// A batch of a transaction, or the marker that ends one.
#[derive(Clone, Debug)]
pub struct TransactionPart {
    pub offsets: std::ops::Range<i64>,
    pub producer_id: i64,
    /// For a marker, whether the transaction was committed. `None` for a batch of records.
    pub commits: Option<bool>,
    /// Whether compaction has removed records from the batch.
    pub is_thinned: bool,
}

/// Splits off the next batch, of any magic. Returns `None` if no complete one is left.
pub(super) fn next_batch<'a>(rest: &mut &'a [u8]) -> Result<Option<&'a [u8]>, RecordError> {
    let Some(size) = batch::batch_size(rest)? else {
        return Ok(None);
    };
    let Some((whole, tail)) = rest.split_at_checked(size) else {
        return Ok(None);
    };
    *rest = tail;
    Ok(Some(whole))
}

pub(super) fn is_legacy(bytes: &[u8]) -> bool {
    bytes.get(MAGIC_OFFSET).is_some_and(|magic| *magic < 2)
}

/// Where a batch or a log ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct OffsetAndEpoch {
    /// The offset after the last record.
    pub(super) offset: i64,
    /// The leader epoch of the last record; -1 if it has none.
    pub(super) leader_epoch: i32,
}

/// The readable part of a response. A broker may cut off the last batch at the size limit.
#[derive(Debug, Clone, Copy)]
pub(super) struct CompleteBatches {
    pub(super) end: OffsetAndEpoch,
    pub(super) size_in_bytes: usize,
}

/// Finds the complete batches at the start of `records`, or returns `None` if there are none. Stops before a batch
/// whose header is damaged, so that the records before it are still read.
///
/// # Errors
/// The first batch is damaged.
pub(super) fn complete_batches(records: &[u8]) -> Result<Option<CompleteBatches>, RecordError> {
    let mut rest = records;
    let mut complete = None;
    loop {
        match end_of_next_batch(&mut rest) {
            Ok(Some(end)) => {
                let size_in_bytes = records.len() - rest.len();
                complete = Some(CompleteBatches { end, size_in_bytes });
            }
            Err(e) if complete.is_none() => return Err(e),
            Ok(None) | Err(_) => return Ok(complete),
        }
    }
}

fn end_of_next_batch(rest: &mut &[u8]) -> Result<Option<OffsetAndEpoch>, RecordError> {
    let Some(bytes) = next_batch(rest)? else {
        return Ok(None);
    };
    end_of_batch(bytes).map(Some)
}

/// Moves `offset` to the end of a batch. It never moves backwards, and stays if the batch's header is damaged.
fn advance_past_batch(offset: i64, bytes: &[u8]) -> i64 {
    match end_of_batch(bytes) {
        Ok(end) => end.offset.max(offset),
        Err(_) => offset,
    }
}

fn end_of_batch(bytes: &[u8]) -> Result<OffsetAndEpoch, RecordError> {
    let (last, leader_epoch) = if is_legacy(bytes) {
        (LegacyBatch::new(bytes).last_offset(), NO_EPOCH)
    } else {
        let header = parse(bytes)?.header;
        (header.last_offset(), header.partition_leader_epoch)
    };
    Ok(OffsetAndEpoch {
        offset: last.wrapping_add(1),
        leader_epoch,
    })
}

pub(super) fn parse(bytes: &[u8]) -> Result<Batch<'_>, RecordError> {
    Batch::parse(bytes)?.ok_or_else(|| RecordError::Corrupt("a batch is shorter than its header".to_owned()))
}

/// Calls `found` with the record at an offset, and with whether it is in a control batch. It does not call it if the
/// batches lack that offset, or are damaged there.
pub(crate) fn visit_offset(mut batches: &[u8], offset: i64, found: &mut dyn FnMut(&Record<'_>, bool)) {
    while let Ok(Some(bytes)) = next_batch(&mut batches) {
        if advance_past_batch(offset, bytes) == offset {
            continue;
        }

        let is_control = !is_legacy(bytes) && parse(bytes).is_ok_and(|batch| batch.header.is_control());
        let _ = visit_all_records(bytes, &mut |record| {
            if record.offset == offset {
                found(record, is_control);
            }
        });
        return;
    }
}

/// Calls `each` for the records of one batch of any format, even if it is a control batch.
fn visit_all_records(bytes: &[u8], each: &mut dyn FnMut(&Record<'_>)) -> Result<(), RecordError> {
    if is_legacy(bytes) {
        return visit_legacy_records(&LegacyBatch::new(bytes), each);
    }

    let mut records = parse(bytes)?.records()?;
    while let Some(record) = records.next().transpose()? {
        each(&record);
    }
    Ok(())
}

fn visit_legacy_records(batch: &LegacyBatch<'_>, each: &mut dyn FnMut(&Record<'_>)) -> Result<(), RecordError> {
    let timestamp_type = batch.timestamp_type().unwrap_or(TimestampType::CreateTime);

    batch.records()?.for_each(|record| {
        each(&Record {
            offset: record.offset,
            timestamp: record.timestamp,
            timestamp_type,
            sequence: NO_SEQUENCE,
            attributes: 0,
            key: record.key()?,
            value: record.value()?,
            headers: Headers::default(),
            size_in_bytes: 0,
        });
        Ok(())
    })
}

/// The commit or abort marker in a batch, if it is a control batch with a readable marker.
fn transaction_marker(batch: &Batch<'_>) -> Option<EndTxnMarker> {
    if !batch.header.is_control() {
        return None;
    }

    let mut records = batch.records().ok()?;
    let record = records.next()?.ok()?;
    EndTxnMarker::parse(&record).ok()?
}

impl Fetched {
    /// Wraps records that did not come from a Fetch. Records of aborted transactions are not skipped.
    pub(crate) fn from_records(partition: TopicPartition, records: Bytes, check_crcs: bool) -> Self {
        Self {
            partition,
            from: 0,
            next_offset: 0,
            high_watermark: -1,
            topic_id: Uuid::nil(),
            records,
            aborted: None,
            check_crcs,
            decompressed: Vec::new(),
            _buffer_permit: None,
        }
    }

    /// Returns an empty value that only tells the consumer that reading resumes at `offset`.
    pub(super) fn position_only(partition: TopicPartition, topic_id: Uuid, offset: i64) -> Self {
        Self {
            from: offset,
            next_offset: offset,
            topic_id,
            ..Self::from_records(partition, Bytes::new(), false)
        }
    }

    /// The id of the topic that the records come from. Nil before Kafka 2.8.
    pub fn topic_id(&self) -> Uuid {
        self.topic_id
    }

    /// The leader epoch of the batch that holds an offset, which a commit should carry.
    pub fn leader_epoch_at(&self, offset: i64) -> Option<i32> {
        let mut rest = &self.records[..];

        while let Ok(Some(bytes)) = next_batch(&mut rest) {
            let end = end_of_batch(bytes).ok()?;
            if end.offset > offset {
                return (end.leader_epoch != NO_EPOCH).then_some(end.leader_epoch);
            }
        }
        None
    }

    /// The batches as the broker sent them, with markers and aborted records.
    pub(crate) fn as_stored(&self) -> &[u8] {
        &self.records
    }

    /// The size as received, before decompression.
    pub fn size_in_bytes(&self) -> usize {
        self.records.len()
    }

    /// Decompresses the first batches on the fetch thread, so that the caller's thread does not have to. Returns their
    /// decompressed size. Batches that exceed `limit` or are damaged are left to the caller's thread, which
    /// decompresses them as a stream and reports the damage.
    pub(super) fn decompress_ahead(&mut self, limit: usize) -> usize {
        let mut rest = &self.records[..];
        let mut size = 0;
        while let Ok(Some(bytes)) = next_batch(&mut rest)
            && !is_legacy(bytes)
            && let Ok(batch) = parse(bytes)
            && let Ok(codec) = batch.header.compression()
        {
            // Stop at half of the limit, because a batch that turns out not to fit would be decompressed twice.
            if codec == Compression::None || size > limit / 2 {
                break;
            }
            let Ok(body) = codec.decompress(batch.body(), limit - size) else {
                break;
            };
            size += body.capacity().min(limit - size);
            self.decompressed.push(body);
        }
        size
    }

    /// Calls `each` for every record until it breaks. Skips control records, records before [`Fetched::from`] and, with
    /// `read_committed`, those of aborted transactions. Returns the next offset to read.
    ///
    /// # Errors
    /// A batch is corrupt. The records before it have been visited.
    pub fn visit(&self, mut each: impl FnMut(&Record<'_>) -> ControlFlow<()>) -> Result<i64, RecordError> {
        self.read(&mut each).map_err(|damage| damage.error)
    }

    /// Like [`Fetched::visit`], but the error includes the offset of the corrupt batch.
    ///
    /// # Errors
    /// A batch is corrupt. The records before it have been visited.
    pub fn read(&self, each: &mut dyn FnMut(&Record<'_>) -> ControlFlow<()>) -> Result<i64, Damage> {
        let mut filter = TransactionFilter::new(self.aborted.as_deref());
        let mut rest = &self.records[..];
        let mut decompressed = self.decompressed.iter();
        // The offset to report if the next batch is corrupt.
        let mut offset = self.from;

        while let Some(bytes) = next_batch(&mut rest).map_err(|error| Damage { offset, error })? {
            let flow = if is_legacy(bytes) {
                self.visit_legacy_batch(bytes, each)
            } else {
                parse(bytes).and_then(|batch| {
                    offset = offset.max(batch.header.base_offset);
                    // `decompress_ahead` stops at the first batch that it leaves alone, so its bodies are in step.
                    self.visit_batch(&batch, decompressed.next(), &mut filter, each)
                })
            };
            if let ControlFlow::Break(next) = flow.map_err(|error| Damage { offset, error })? {
                return Ok(next);
            }
            offset = advance_past_batch(offset, bytes);
        }
        Ok(self.next_offset)
    }

    /// Wraps the records of a Fetch request that the caller sent itself. `aborted` is `None` for `read_uncommitted`.
    pub(crate) fn from_response(
        partition: TopicPartition,
        from: i64,
        records: Bytes,
        aborted: Option<Vec<Aborted>>,
    ) -> Self {
        let mut rest = &records[..];
        let mut next_offset = from;
        while let Ok(Some(bytes)) = next_batch(&mut rest) {
            next_offset = advance_past_batch(next_offset, bytes);
        }
        Self {
            partition,
            from,
            next_offset,
            high_watermark: -1,
            topic_id: Uuid::nil(),
            records,
            aborted,
            check_crcs: true,
            decompressed: Vec::new(),
            _buffer_permit: None,
        }
    }

    /// From now on, the records of aborted transactions are visited, too. Returns their offsets.
    pub(crate) fn reveal_aborted(&mut self) -> Vec<std::ops::Range<i64>> {
        let mut filter = TransactionFilter::new(self.aborted.take().as_deref());
        let mut rest = &self.records[..];
        let mut aborted_offsets = Vec::new();

        // The filter rejects control batches and aborted batches. It must also see the control batches, because they
        // end the transactions.
        while let Ok(Some(bytes)) = next_batch(&mut rest) {
            if is_legacy(bytes) {
                continue;
            }
            let Ok(batch) = parse(bytes) else { continue };

            let is_hidden = filter.accepts(&batch) == Ok(false);
            if is_hidden && !batch.header.is_control() {
                aborted_offsets.push(batch.header.base_offset..batch.header.next_offset());
            }
        }
        aborted_offsets
    }

    /// The batches that belong to transactions, up to the first that is damaged.
    pub(crate) fn transaction_parts(&self) -> Vec<TransactionPart> {
        let mut rest = &self.records[..];
        let mut parts = Vec::new();

        while let Ok(Some(bytes)) = next_batch(&mut rest) {
            if !is_legacy(bytes)
                && let Ok(batch) = parse(bytes)
                && batch.header.is_transactional()
            {
                parts.push(TransactionPart {
                    offsets: batch.header.base_offset..batch.header.next_offset(),
                    producer_id: batch.header.producer_id,
                    commits: transaction_marker(&batch).map(|marker| marker.committed),
                    is_thinned: batch.header.record_count <= batch.header.last_offset_delta,
                });
            }
        }
        parts
    }

    /// The unchanged batches that have records to visit. The first may begin before [`Fetched::from`]. Batches in the
    /// formats before Kafka 0.11 are converted to the current format.
    ///
    /// # Errors
    /// A batch is corrupt.
    pub fn batches(&self) -> Result<Vec<Bytes>, Damage> {
        let mut filter = TransactionFilter::new(self.aborted.as_deref());
        let mut rest = &self.records[..];
        let mut batches = Vec::new();
        // The offset to report if the next batch is corrupt.
        let mut offset = self.from;

        while let Some(bytes) = next_batch(&mut rest).map_err(|error| Damage { offset, error })? {
            let visible = if is_legacy(bytes) {
                self.convert_legacy_batch(bytes)
            } else {
                self.batch_if_visible(bytes, &mut filter)
            };

            batches.extend(visible.map_err(|error| Damage { offset, error })?);
            offset = advance_past_batch(offset, bytes);
        }
        Ok(batches)
    }

    /// Only the headers of the batches are read. Those before Kafka 0.11 do not tell.
    pub(in crate::consumer) fn has_holes(&self) -> bool {
        let mut rest = &self.records[..];
        let mut expected = self.from;

        while let Ok(Some(bytes)) = next_batch(&mut rest) {
            if !is_legacy(bytes)
                && let Ok(Batch { header, .. }) = parse(bytes)
                && (header.base_offset > expected || header.record_count <= header.last_offset_delta)
            {
                return true;
            }
            expected = advance_past_batch(expected, bytes);
        }
        false
    }

    /// Returns a batch without copying it, or `None` if it is empty, aborted or a control batch.
    fn batch_if_visible(&self, bytes: &[u8], filter: &mut TransactionFilter) -> Result<Option<Bytes>, RecordError> {
        let batch = parse(bytes)?;
        batch.ensure_valid()?;

        let is_visible = filter.accepts(&batch)? && batch.header.record_count > 0;
        Ok(is_visible.then(|| self.records.slice_ref(bytes)))
    }

    /// Rebuilds a legacy batch in the current format. Returns `None` if all its records are before [`Fetched::from`].
    fn convert_legacy_batch(&self, bytes: &[u8]) -> Result<Option<Bytes>, RecordError> {
        let compression = LegacyBatch::new(bytes).compression()?;
        let mut builder: Option<RecordBatchBuilder> = None;

        // Offsets must increase, and the current format stores them as 32-bit deltas from the first offset. After a
        // first record at offset 100, the valid offsets are 101..100 + i32::MAX. Later records only raise the start.
        let mut valid_offsets = i64::MIN..i64::MAX;

        let flow = self.visit_legacy_batch(bytes, &mut |record| {
            if !valid_offsets.contains(&record.offset) {
                return ControlFlow::Break(());
            }
            let delta_limit = record.offset.saturating_add(i32::MAX.into());
            valid_offsets.start = record.offset + 1;
            valid_offsets.end = valid_offsets.end.min(delta_limit);

            let options = || BatchOptions {
                base_offset: record.offset,
                compression,
                ..BatchOptions::default()
            };
            builder
                .get_or_insert_with(|| RecordBatchBuilder::new(options()))
                .append_record_with_offset(record);
            ControlFlow::Continue(())
        })?;

        match flow {
            ControlFlow::Break(_) => Err(RecordError::Corrupt(
                "the offsets in a batch are not increasing".to_owned(),
            )),
            ControlFlow::Continue(()) => Ok(builder.map(RecordBatchBuilder::build)),
        }
    }

    /// Visits the visible records of one batch. `decompressed` is its body, if that is already decompressed. If `each`
    /// breaks, the result is `Break` with the next offset to read.
    fn visit_batch(
        &self,
        batch: &Batch<'_>,
        decompressed: Option<&Vec<u8>>,
        filter: &mut TransactionFilter,
        each: &mut RecordVisitor<'_>,
    ) -> Result<ControlFlow<i64>, RecordError> {
        if self.check_crcs {
            batch.ensure_valid()?;
        }
        if !filter.accepts(batch)? || batch.header.record_count == 0 {
            return Ok(ControlFlow::Continue(()));
        }
        let records = match decompressed {
            Some(body) => RecordReader::decompressed(&batch.header, body),
            None => batch.records(),
        };
        records?.visit(self.from, each)
    }

    fn visit_legacy_batch(&self, bytes: &[u8], each: &mut RecordVisitor<'_>) -> Result<ControlFlow<i64>, RecordError> {
        let mut flow = ControlFlow::Continue(());
        let batch = LegacyBatch::new(bytes);
        if self.check_crcs && !batch.is_valid() {
            let text = format!("Record is corrupt (stored crc = {})", batch.crc());
            return Err(RecordError::Corrupt(text));
        }

        // Only an error stops the visit, so the records after a break are skipped here.
        visit_legacy_records(&batch, &mut |record| {
            if flow.is_continue() && record.offset >= self.from && each(record).is_break() {
                flow = ControlFlow::Break(record.offset.wrapping_add(1));
            }
        })?;
        Ok(flow)
    }
}

/// Skips control batches and aborted transactions.
///
/// A Fetch response lists each aborted transaction by its producer and first offset. If it lists producer 7 at offset
/// 10, and that producer's abort marker is at offset 15, then its batches from 10 to 15 are skipped. The batches of
/// other producers in that range stay visible.
struct TransactionFilter {
    /// Aborted transactions not reached yet, the next one last. `None` keeps aborted transactions.
    upcoming: Option<Vec<Aborted>>,
    /// Producers whose current transaction was aborted.
    aborted_producers: HashSet<i64>,
}

impl TransactionFilter {
    fn new(aborted: Option<&[Aborted]>) -> Self {
        let upcoming = aborted.map(|aborted| {
            let mut list = aborted.to_vec();
            list.sort_by_key(|txn| std::cmp::Reverse(txn.first_offset));
            list
        });
        TransactionFilter {
            upcoming,
            aborted_producers: HashSet::new(),
        }
    }

    /// Whether the records of a batch are visible. Must be called for each batch in the order of the log.
    fn accepts(&mut self, batch: &Batch<'_>) -> Result<bool, RecordError> {
        let header = &batch.header;
        // With `read_uncommitted`, and for a batch that cannot be in a transaction, only control batches are hidden.
        let Some(upcoming) = &mut self.upcoming else {
            return Ok(!header.is_control());
        };
        if !header.has_producer_id() {
            return Ok(!header.is_control());
        }

        // An aborted transaction hides its producer's batches from its first offset up to its abort marker.
        while let Some(txn) = upcoming.pop_if(|txn| txn.first_offset <= header.last_offset()) {
            self.aborted_producers.insert(txn.producer_id);
        }

        if header.is_control() {
            if is_abort_marker(batch)? {
                self.aborted_producers.remove(&header.producer_id);
            }
            return Ok(false);
        }

        let is_aborted = header.is_transactional() && self.aborted_producers.contains(&header.producer_id);
        Ok(!is_aborted)
    }
}

/// Whether a control batch holds an abort marker.
fn is_abort_marker(batch: &Batch<'_>) -> Result<bool, RecordError> {
    // Compaction can leave an empty control batch in place of a marker.
    if batch.header.record_count <= 0 {
        return Ok(false);
    }

    let mut records = batch.records()?;
    let Some(record) = records.next() else {
        return Ok(false);
    };
    let marker = EndTxnMarker::parse(&record?)?;
    Ok(marker.is_some_and(|marker| !marker.committed))
}
