//! Appends to a log, as leader or as follower.

use std::fmt;

use bytes::Bytes;

use super::error::code;
use super::partition_log::PartitionLog;
use super::producer_state::Verdict;
use super::segment::{Incoming, Segment, remove_files};
use super::{AbortedTxn, LogError, VerificationGuard};
use crate::record::control::EndTxnMarker;
use crate::record::validate::{Rules, Validated, validate_within};
use crate::record::{Batch, Batches, RecordError, TimestampType};

/// Source of an append. Determines what is checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AppendOrigin {
    /// A producer: everything is checked.
    Client,
    /// A group or transaction coordinator: no sequences, control batches allowed.
    Coordinator,
    /// The metadata log's leader: offsets and epoch are already set.
    RaftLeader,
    /// A follower, with batches from its leader.
    Replication,
}

/// Source of an append, with details for transactional batches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AppendOptions {
    pub origin: AppendOrigin,
    /// Proof that the coordinator knows the transaction that the batch begins. From
    /// [`PartitionLog::begin_verification`].
    pub guard: Option<VerificationGuard>,
    /// For a marker, the `transaction.version` of its transaction. From 2 on, the marker must bump the producer epoch.
    pub transaction_version: i16,
}

impl From<AppendOrigin> for AppendOptions {
    fn from(origin: AppendOrigin) -> Self {
        Self {
            origin,
            guard: None,
            transaction_version: 0,
        }
    }
}

/// Result of an append.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct AppendInfo {
    pub first_offset: i64,
    pub last_offset: i64,
    /// -1 unless the topic has LogAppendTime.
    pub log_append_time_ms: i64,
    pub log_start_offset: i64,
    /// Number of records appended; 0 for a duplicate.
    pub records: i64,
    /// Bytes written; 0 for a duplicate.
    pub bytes: usize,
    /// Whether the batch had already been appended, at these offsets.
    pub duplicate: bool,
}

impl PartitionLog {
    /// Validates a produced batch, assigns its offsets and leader epoch, and appends it in one write.
    ///
    /// With [`AppendOrigin::RaftLeader`] the batches keep their offsets, and with [`AppendOrigin::Replication`] their
    /// leader epochs too.
    ///
    /// # Errors
    /// [`LogError::Api`] with Kafka's code and text if the batch is rejected.
    pub fn append_as_leader(
        &mut self,
        records: Bytes,
        leader_epoch: i32,
        options: impl Into<AppendOptions>,
        now_ms: i64,
    ) -> Result<AppendInfo, LogError> {
        let options = options.into();
        match options.origin {
            AppendOrigin::Client | AppendOrigin::Coordinator => {
                self.assign_and_append(records, leader_epoch, options, now_ms)
            }
            AppendOrigin::Replication => self.append_as_is(&records, options.origin, None, now_ms),
            AppendOrigin::RaftLeader => self.append_as_is(&records, options.origin, Some(leader_epoch), now_ms),
        }
    }

    /// Appends batches from the leader, keeping their offsets and epochs. A truncated last batch is left out.
    ///
    /// # Errors
    /// As [`PartitionLog::append_as_leader`], and OFFSET_OUT_OF_RANGE if the first batch begins before the log end.
    pub fn append_as_follower(&mut self, records: &Bytes, now_ms: i64) -> Result<AppendInfo, LogError> {
        self.append_as_is(records, AppendOrigin::Replication, None, now_ms)
    }

    fn assign_and_append(
        &mut self,
        records: Bytes,
        leader_epoch: i32,
        options: AppendOptions,
        now_ms: i64,
    ) -> Result<AppendInfo, LogError> {
        self.check_writable()?;
        let config = self.config.clone();
        let valid = validate_within(
            &records,
            config.max_decompressed_message_bytes,
            &Rules {
                topic_partition: &self.topic_partition,
                client: options.origin == AppendOrigin::Client,
                compacted: config.compact,
                timestamp_type: config.message_timestamp_type,
                timestamp_before_max_ms: config.message_timestamp_before_max_ms,
                timestamp_after_max_ms: config.message_timestamp_after_max_ms,
                compression: config.compression_type,
                compression_level: config.compression_level,
                max_message_bytes: config.max_message_bytes,
                first_offset: self.log_end_offset,
                leader_epoch,
                now_ms,
            },
        )?;
        let head = valid.header.write();
        let marker = validated_marker(&valid)?;
        let verdict = self.producers.prepare(&valid.header, marker, options)?;
        if let Verdict::Duplicate {
            first_offset,
            last_offset,
            timestamp,
        } = verdict
        {
            return Ok(AppendInfo {
                first_offset,
                last_offset,
                log_append_time_ms: timestamp,
                log_start_offset: self.log_start_offset,
                records: 0,
                bytes: 0,
                duplicate: true,
            });
        }
        let info = AppendInfo {
            first_offset: valid.header.base_offset,
            last_offset: valid.header.last_offset(),
            log_append_time_ms: match config.message_timestamp_type {
                TimestampType::LogAppendTime => now_ms,
                TimestampType::CreateTime => -1,
            },
            log_start_offset: self.log_start_offset,
            records: valid.records,
            bytes: head.len() + valid.body.len(),
            duplicate: false,
        };
        self.prepare_append()?;
        let assigned = self.epochs.assign(leader_epoch, info.first_offset);
        self.guard_preparation(assigned.map_err(LogError::Io))?;
        self.write((&head, &valid.body), &[valid.header], is_abort(marker), now_ms)?;
        self.commit_producer(verdict)?;
        self.advance_to(info.last_offset + 1, now_ms)?;
        Ok(info)
    }

    /// Appends batches whose offsets are already set. If `epoch` is given, every batch must have that leader epoch.
    fn append_as_is(
        &mut self,
        records: &Bytes,
        origin: AppendOrigin,
        epoch: Option<i32>,
        now_ms: i64,
    ) -> Result<AppendInfo, LogError> {
        self.check_writable()?;
        let batches = self.check_batches(records, epoch)?;
        let mut info = AppendInfo {
            first_offset: batches.first().map_or(self.log_end_offset, |b| b.header.base_offset),
            last_offset: batches
                .last()
                .map_or(self.log_end_offset - 1, |b| b.header.last_offset()),
            log_append_time_ms: -1,
            log_start_offset: self.log_start_offset,
            records: 0,
            bytes: 0,
            duplicate: false,
        };
        if batches.is_empty() {
            return Ok(info);
        }
        let headers: Vec<_> = batches.iter().map(|b| b.header).collect();
        info.records = headers.iter().map(|h| i64::from(h.record_count)).sum();
        info.bytes = batches.iter().map(|b| b.bytes().len()).sum();
        self.prepare_append()?;
        for header in &headers {
            let assigned = self.epochs.assign(header.partition_leader_epoch, header.base_offset);
            self.guard_preparation(assigned.map_err(LogError::Io))?;
        }
        let markers = batches.iter().map(batch_marker).collect::<Result<Vec<_>, _>>()?;
        let aborts = markers.iter().copied().any(is_abort);
        self.write((&records[..info.bytes], &[]), &headers, aborts, now_ms)?;
        for (header, marker) in headers.iter().zip(markers) {
            let verdict = self.producers.prepare(header, marker, origin.into())?;
            self.commit_producer(verdict)?;
        }
        self.advance_to(info.last_offset + 1, now_ms)?;
        Ok(info)
    }

    /// Parses and checks the batches of an append whose offsets are already set.
    fn check_batches<'a>(&self, records: &'a [u8], epoch: Option<i32>) -> Result<Vec<Batch<'a>>, LogError> {
        let mut batches: Vec<Batch<'a>> = Vec::new();
        let mut next = self.log_end_offset;
        for batch in Batches::new(records) {
            let batch = batch?;
            let header = &batch.header;
            if let Some(expected) = epoch
                && header.partition_leader_epoch != expected
            {
                return Err(LogError::api(
                    code::INVALID_RECORD,
                    format!(
                        "Append from Raft leader did not set the batch epoch correctly, expected {expected} but the batch has {}",
                        header.partition_leader_epoch
                    ),
                ));
            }
            batch.ensure_valid()?;
            // An unreadable marker must not get into the log, because it would fail the next startup.
            batch_marker(&batch)?;
            if header.base_offset < next || header.last_offset() < header.base_offset {
                return Err(LogError::api(
                    code::OFFSET_OUT_OF_RANGE,
                    format!(
                        "Unexpected offset in append to {}. First offset {} is less than the next offset {next}. \
                         Log start offset = {}",
                        self.topic_partition, header.base_offset, self.log_start_offset
                    ),
                ));
            }
            next = header.next_offset();
            batches.push(batch);
        }
        Ok(batches)
    }

    fn prepare_append(&mut self) -> Result<(), LogError> {
        let opened = self.active().open_for_append();
        self.guard_preparation(opened)
    }

    fn check_writable(&self) -> Result<(), LogError> {
        match &self.failed {
            None => Ok(()),
            Some(why) => Err(LogError::api(
                code::KAFKA_STORAGE_ERROR,
                format!("The log directory of {} is offline: {why}", self.topic_partition),
            )),
        }
    }

    /// Writes the batches, rolling the active segment first if necessary. `aborts` tells whether they abort a
    /// transaction.
    fn write(
        &mut self,
        bytes: (&[u8], &[u8]),
        headers: &[crate::record::BatchHeader],
        aborts: bool,
        now_ms: i64,
    ) -> Result<(), LogError> {
        let size = (bytes.0.len() + bytes.1.len()) as u64;
        if size > self.config.segment_bytes {
            return Err(LogError::api(
                code::RECORD_LIST_TOO_LARGE,
                format!(
                    "Message batch size is {size} bytes in append to partition {}, which exceeds the maximum configured \
                     segment size of {}.",
                    self.topic_partition, self.config.segment_bytes
                ),
            ));
        }
        let (Some(first), Some(last)) = (headers.first(), headers.last()) else {
            return Ok(());
        };
        let incoming = Incoming {
            bytes: size,
            last_offset: last.last_offset(),
            max_timestamp: headers.iter().map(|h| h.max_timestamp).max().unwrap_or(-1),
            jitter_ms: self.roll_jitter_ms(),
            now_ms,
        };
        let config = self.config.clone();
        if self.active().should_roll(&config, &incoming)? {
            let rolled = self.roll(first.base_offset.max(self.log_end_offset), now_ms);
            self.guard_preparation(rolled)?;
            self.prepare_append()?;
        }
        if aborts {
            // After the marker is written, it would be too late to run out of open files.
            let opened = self.active().txn_index.file().map(drop);
            self.guard_preparation(opened.map_err(LogError::Io))?;
        }
        let written = self.active().append(bytes, headers, config.index_interval_bytes);
        self.guard(written)
    }

    /// Returns the roll jitter of the active segment. It is constant per segment, but varies by segment and partition.
    fn roll_jitter_ms(&self) -> i64 {
        if self.config.segment_jitter_ms <= 0 {
            return 0;
        }
        let seed = crc32c::crc32c(format!("{} {}", self.topic_partition, self.active_base_offset()).as_bytes());
        i64::from(seed) % self.config.segment_jitter_ms.min(self.config.segment_ms.max(1))
    }

    fn commit_producer(&mut self, verdict: Verdict) -> Result<(), LogError> {
        let Verdict::Append(update) = verdict else {
            return Ok(());
        };
        let Some((txn, last_stable_offset)) = self.producers.commit(update) else {
            return Ok(());
        };
        if txn.aborted {
            let (producer_id, first_offset, last_offset) = (txn.producer_id, txn.first_offset, txn.last_offset);
            let entry = AbortedTxn {
                producer_id,
                first_offset,
                last_offset,
                last_stable_offset,
            };
            let appended = self.active().txn_index.append(entry);
            self.guard(appended)?;
        }
        Ok(())
    }

    fn advance_to(&mut self, next_offset: i64, now_ms: i64) -> Result<(), LogError> {
        self.log_end_offset = next_offset;
        self.producers.set_map_end_offset(next_offset);
        if next_offset - self.recovery_point >= self.config.flush_messages {
            // The records are in the log, so the append must not be repeated, whatever the reason.
            let flushed = self.flush(now_ms);
            self.guard(flushed)?;
        }
        Ok(())
    }

    /// Rolls the active segment, unless it is empty.
    ///
    /// # Errors
    /// After an I/O error the log accepts no more writes.
    pub fn roll_active(&mut self, now_ms: i64) -> Result<(), LogError> {
        self.check_writable()?;
        if self.active().size() == 0 {
            return Ok(());
        }
        let rolled = self.roll(self.log_end_offset, now_ms);
        self.guard_preparation(rolled)
    }

    /// Closes the active segment and starts a new one at `base_offset`, which must not be before the log end.
    pub(super) fn roll(&mut self, base_offset: i64, now_ms: i64) -> Result<(), LogError> {
        self.active().seal()?;
        self.producers.set_map_end_offset(base_offset);
        self.producers.take_snapshot(false)?;
        Segment::reset_indexes(&self.dir, base_offset)?;
        let opened = Segment::open(&self.dir, base_offset, now_ms).and_then(|segment| {
            if self.config.preallocate {
                segment.preallocate(self.config.segment_bytes)?;
            }
            Ok(segment)
        });
        if opened.is_err() {
            // The old segment may get more records. The next start would end the log at the new file and hide them.
            remove_files(Segment::file_names(&self.dir, base_offset, ""))?;
        }
        self.segments.insert(base_offset, opened?);
        Ok(())
    }
}

fn batch_marker(batch: &Batch<'_>) -> Result<Option<EndTxnMarker>, RecordError> {
    if !batch.header.is_control() || !batch.header.has_producer_id() {
        return Ok(None);
    }
    match batch.records()?.next() {
        Some(record) => EndTxnMarker::parse(&record?),
        None => Ok(None),
    }
}

fn is_abort(marker: Option<EndTxnMarker>) -> bool {
    marker.is_some_and(|marker| !marker.committed)
}

fn validated_marker(valid: &Validated) -> Result<Option<EndTxnMarker>, RecordError> {
    if !valid.header.is_control() || !valid.header.has_producer_id() {
        return Ok(None);
    }
    match crate::record::RecordReader::new(&valid.header, &valid.body)?.next() {
        Some(record) => EndTxnMarker::parse(&record?),
        None => Ok(None),
    }
}

impl fmt::Display for AppendOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            AppendOrigin::Client => "CLIENT",
            AppendOrigin::Coordinator => "COORDINATOR",
            AppendOrigin::RaftLeader => "RAFT_LEADER",
            AppendOrigin::Replication => "REPLICATION",
        })
    }
}
