//! The records fetched from one partition, read in place without copying (Kafka: `CompletedFetch`).
//!
//! A [`Fetched`] keeps the bytes of the response, and parses its batches only when they are visited. "Legacy" batches
//! are those of message formats 0 and 1, from before Kafka 0.11.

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
    /// The decompressed bodies of the first batches.
    pub(super) inflated: Vec<Vec<u8>>,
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

/// The end of a sequence of batches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct End {
    /// The offset after the last complete batch.
    pub(super) offset: i64,
    /// The leader epoch of that batch; -1 if it has none.
    pub(super) leader_epoch: i32,
}

/// Returns where the last complete batch ends, and the size up to there. Stops before a batch whose header is
/// damaged, so that the records before it are still read.
///
/// # Errors
/// The first batch is damaged.
pub(super) fn end_of(records: &[u8]) -> Result<Option<(End, usize)>, RecordError> {
    let mut rest = records;
    let mut found = None;
    loop {
        match next_batch(&mut rest).and_then(|bytes| bytes.map(end_of_batch).transpose()) {
            Ok(Some(end)) => found = Some((end, records.len() - rest.len())),
            Err(e) if found.is_none() => return Err(e),
            Ok(None) | Err(_) => return Ok(found),
        }
    }
}

fn end_of_batch(bytes: &[u8]) -> Result<End, RecordError> {
    let (last, leader_epoch) = if is_legacy(bytes) {
        (LegacyBatch::new(bytes).last_offset(), NO_EPOCH)
    } else {
        let header = parse(bytes)?.header;
        (header.last_offset(), header.partition_leader_epoch)
    };
    Ok(End {
        offset: last.wrapping_add(1),
        leader_epoch,
    })
}

pub(super) fn parse(bytes: &[u8]) -> Result<Batch<'_>, RecordError> {
    Batch::parse(bytes)?.ok_or_else(|| RecordError::Corrupt("a batch is shorter than its header".to_owned()))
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
            inflated: Vec::new(),
            _buffer_permit: None,
        }
    }

    /// Returns an empty value that only tells the consumer that reading resumes at `offset`.
    pub(super) fn position(partition: TopicPartition, topic_id: Uuid, offset: i64) -> Self {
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

    /// The size as received, before decompression.
    pub fn size_in_bytes(&self) -> usize {
        self.records.len()
    }

    /// Decompresses the first batches on the fetch thread, so that the caller's thread does not have to. Returns their
    /// decompressed size. Batches that exceed `limit` or are damaged are left to the caller's thread, which
    /// decompresses them as a stream and reports the damage.
    pub(super) fn inflate(&mut self, limit: usize) -> usize {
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
            self.inflated.push(body);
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
        let mut inflated = self.inflated.iter();
        // The offset to report if the next batch is corrupt.
        let mut offset = self.from;
        while let Some(bytes) = next_batch(&mut rest).map_err(|error| Damage { offset, error })? {
            let flow = if is_legacy(bytes) {
                self.visit_legacy_batch(bytes, each)
            } else {
                parse(bytes).and_then(|batch| {
                    offset = offset.max(batch.header.base_offset);
                    self.visit_batch(&batch, inflated.next(), &mut filter, each)
                })
            };
            if let ControlFlow::Break(next) = flow.map_err(|error| Damage { offset, error })? {
                return Ok(next);
            }
            offset = end_of_batch(bytes).map_or(offset, |end| end.offset.max(offset));
        }
        Ok(self.next_offset)
    }

    /// Wraps the records of a Fetch request that the caller sent itself. `aborted` is `None` for `read_uncommitted`.
    pub(crate) fn of(partition: TopicPartition, from: i64, records: Bytes, aborted: Option<Vec<Aborted>>) -> Self {
        let mut rest = &records[..];
        let mut next_offset = from;
        while let Ok(Some(bytes)) = next_batch(&mut rest) {
            next_offset = end_of_batch(bytes).map_or(next_offset, |end| end.offset.max(next_offset));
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
            inflated: Vec::new(),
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
            if !is_legacy(bytes)
                && let Ok(batch) = parse(bytes)
                && filter.accepts(&batch) == Ok(false)
                && !batch.header.is_control()
            {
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
                parse(bytes).and_then(|batch| {
                    batch.ensure_valid()?;
                    let is_visible = filter.accepts(&batch)? && batch.header.record_count > 0;
                    Ok(is_visible.then(|| self.records.slice_ref(bytes)))
                })
            };

            batches.extend(visible.map_err(|error| Damage { offset, error })?);
            offset = end_of_batch(bytes).map_or(offset, |end| end.offset.max(offset));
        }
        Ok(batches)
    }

    /// Rebuilds a legacy batch in the current format. Returns `None` if all its records are before [`Fetched::from`].
    fn convert_legacy_batch(&self, bytes: &[u8]) -> Result<Option<Bytes>, RecordError> {
        let compression = LegacyBatch::new(bytes).compression()?;
        let mut builder: Option<RecordBatchBuilder> = None;
        // Offsets must increase, and the current format stores them as 32-bit deltas from the first offset. So each
        // record raises the start of this range, and the first record fixes its end.
        let mut allowed = i64::MIN..i64::MAX;
        let flow = self.visit_legacy_batch(bytes, &mut |record| {
            if !allowed.contains(&record.offset) {
                return ControlFlow::Break(());
            }
            allowed = record.offset + 1..allowed.end.min(record.offset.saturating_add(i32::MAX.into()));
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

    /// Visits the visible records of one batch. `inflated` is its body, if that is already decompressed. If `each`
    /// breaks, the result is `Break` with the next offset to read.
    fn visit_batch(
        &self,
        batch: &Batch<'_>,
        inflated: Option<&Vec<u8>>,
        filter: &mut TransactionFilter,
        each: &mut RecordVisitor<'_>,
    ) -> Result<ControlFlow<i64>, RecordError> {
        if self.check_crcs {
            batch.ensure_valid()?;
        }
        if !filter.accepts(batch)? || batch.header.record_count == 0 {
            return Ok(ControlFlow::Continue(()));
        }
        let records = match inflated {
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
        let timestamp_type = batch.timestamp_type().unwrap_or(TimestampType::CreateTime);
        batch.records()?.for_each(|record| {
            let record = Record {
                offset: record.offset,
                timestamp: record.timestamp,
                timestamp_type,
                sequence: NO_SEQUENCE,
                attributes: 0,
                key: record.key()?,
                value: record.value()?,
                headers: Headers::default(),
                size_in_bytes: 0,
            };
            // `for_each` only stops at an error, so the records after a break are skipped here.
            if flow.is_continue() && record.offset >= self.from && each(&record).is_break() {
                flow = ControlFlow::Break(record.offset.wrapping_add(1));
            }
            Ok::<(), RecordError>(())
        })?;
        Ok(flow)
    }
}

/// Skips control batches and aborted transactions.
struct TransactionFilter {
    /// Aborted transactions not reached yet, the next one last. `None` keeps aborted transactions.
    upcoming: Option<Vec<Aborted>>,
    /// Producers whose current transaction was aborted.
    aborting: HashSet<i64>,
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
            aborting: HashSet::new(),
        }
    }

    /// Whether the records of a batch are visible. Must be called for each batch in the order of the log.
    fn accepts(&mut self, batch: &Batch<'_>) -> Result<bool, RecordError> {
        let header = &batch.header;
        let Some(upcoming) = &mut self.upcoming else {
            return Ok(!header.is_control());
        };
        if !header.has_producer_id() {
            return Ok(!header.is_control());
        }
        // An aborted transaction hides its producer's batches from its first offset up to its abort marker.
        while let Some(txn) = upcoming.pop_if(|txn| txn.first_offset <= header.last_offset()) {
            self.aborting.insert(txn.producer_id);
        }
        if header.is_control() {
            // Compaction can leave an empty control batch in place of a marker.
            if header.record_count > 0
                && let Some(record) = batch.records()?.next()
                && EndTxnMarker::parse(&record?)?.is_some_and(|marker| !marker.committed)
            {
                self.aborting.remove(&header.producer_id);
            }
            return Ok(false);
        }
        Ok(!(header.is_transactional() && self.aborting.contains(&header.producer_id)))
    }
}
