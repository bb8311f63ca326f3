//! Finds the current value of each key, in one pass over the topic and in bounded memory.
//!
//! Keys are equal if their bytes are, as for log compaction. Within a partition, the record with the highest offset is the
//! current one. Offsets cannot be compared between partitions, so there the newer timestamp decides. As in
//! compaction, a tombstone has no effect on the other partitions.
//!
//! A `table` holds the last record of each key. When it is full, it is sorted and written to a temporary file, a `run`.
//! At the end the runs are merged, so the values come in the order of their keys. Nothing is decoded or filtered before
//! that, because an older value must not take the place of a current one that a filter rejects.

mod entry;
mod runs;
mod table;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::io;
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::ApiError;
use kt_formats::{TopicPartition, boxed};

use self::entry::Entry;
use self::runs::Merge;
use self::table::Table;
use super::key::RawKey;
use super::{Cause, Chunk, Event, Gap, OwnedRecord, Partitions, Range, Reader, Span, Times};

/// How much memory the table may take.
const TABLE_BYTES: usize = 48 << 20;
/// How much [`Values::next_batch`] returns at once.
const BATCH_BYTES: usize = 1 << 20;
const BATCH_RECORDS: usize = 8192;

/// Which records count.
#[derive(Clone, Copy, Debug)]
pub struct Query {
    /// Records from the end of this range on are ignored. Keys that were last written before its start are left out.
    pub times: Times,
    pub until_offset: Option<i64>,
    /// How long to wait for the next records.
    pub timeout: Option<Duration>,
}

/// The current values, by topic and key.
#[derive(Debug)]
pub struct Values {
    /// Sorted. Entries refer to them by index.
    sources: Vec<Source>,
    merge: Merge,
    /// The first entry of the next key.
    next: Option<Entry>,
    times: Times,
    /// How many records had no key, and how many had one.
    pub keyless_records: u64,
    pub keyed_records: u64,
    /// How many of the keys so far have a value in one partition, and another record in a second one.
    pub split_keys: u64,
}

#[derive(Debug)]
struct Source {
    partition: TopicPartition,
    /// Earlier records have been deleted during the read.
    log_start: i64,
}

/// Reads the spans, each of which must have an end. With a `key`, the other keys are ignored.
///
/// # Errors
/// A partition cannot be read completely, so that its keys may have newer values. Or a temporary file cannot be written.
#[boxed(?Send)]
pub async fn find(
    mut partitions: Partitions,
    mut spans: Vec<Span>,
    key: Option<&RawKey>,
    query: Query,
) -> Result<Values, ApiError> {
    let mut collector = Collector::new(&spans, key, query, TABLE_BYTES);

    // A key would be missing if its old record was compacted before the reader got there, and the new one is past the
    // end. That can happen again while the newer records are read, but then it leaves a hole in their offsets.
    collector.read(&partitions, spans.clone()).await?;
    loop {
        let newer = spans_after(&mut spans, &mut partitions, query.until_offset).await?;

        collector.has_met_compaction = false;
        collector.read(&partitions, newer).await?;
        if !collector.has_met_compaction {
            break;
        }
    }

    collector.finish().map_err(file_failed)
}

/// The offsets that have been written since the ends of `spans` were looked up. Moves those ends past them.
async fn spans_after(
    spans: &mut [Span],
    partitions: &mut Partitions,
    until_offset: Option<i64>,
) -> Result<Vec<Span>, ApiError> {
    let mut ends: HashMap<_, _> = spans.iter_mut().map(|span| (&span.partition, &mut span.end)).collect();

    let (mut newer, gaps) = Range::ALL.spans(partitions).await?;
    if let Some(gap) = gaps.first() {
        return Err(incomplete(gap));
    }

    newer.retain_mut(|span| {
        let Some(Some(known_end)) = ends.get_mut(&span.partition) else {
            return false;
        };
        let Some(end) = span.end else { return false };

        let start = *known_end;
        let end = end.min(until_offset.unwrap_or(i64::MAX));

        *known_end = end.max(start);
        span.start = start;
        span.end = Some(end);
        start < end
    });
    Ok(newer)
}

struct Collector<'a> {
    key: Option<&'a RawKey>,
    query: Query,
    sources: Vec<Source>,
    table: Table,
    keyless_records: u64,
    keyed_records: u64,
    /// Whether compaction had removed any of the offsets that were read.
    has_met_compaction: bool,
}

impl<'a> Collector<'a> {
    fn new(spans: &[Span], key: Option<&'a RawKey>, query: Query, table_bytes: usize) -> Self {
        let mut sources: Vec<Source> = spans
            .iter()
            .map(|span| Source {
                partition: span.partition.clone(),
                log_start: 0,
            })
            .collect();
        sources.sort_by(|a, b| a.partition.cmp(&b.partition));

        Self {
            key,
            query,
            table: Table::new(sources.iter().map(|source| &source.partition), table_bytes),
            sources,
            keyless_records: 0,
            keyed_records: 0,
            has_met_compaction: false,
        }
    }

    async fn read(&mut self, partitions: &Partitions, spans: Vec<Span>) -> Result<(), ApiError> {
        if spans.is_empty() {
            return Ok(());
        }

        let has_end = true;
        let mut reader = Reader::of_spans(partitions.clone(), spans, has_end)?;

        loop {
            let limit = self.query.timeout.unwrap_or(Duration::MAX);
            let Ok(event) = tokio::time::timeout(limit, reader.next()).await else {
                return Err(incomplete(&"no record came within --timeout-ms"));
            };

            match event? {
                Event::Records(chunk) => self.add(chunk)?,
                Event::Missing(Gap::Offsets {
                    partition,
                    offsets,
                    cause: Cause::Deleted,
                }) => {
                    if let Some(index) = self.index_of(&partition) {
                        self.sources[index].log_start = offsets.end;
                    }
                }
                Event::Missing(gap) => return Err(incomplete(&gap)),
                Event::End => return Ok(()),
            }
        }
    }

    fn index_of(&self, partition: &TopicPartition) -> Option<usize> {
        self.sources
            .binary_search_by(|source| source.partition.cmp(partition))
            .ok()
    }

    fn add(&mut self, mut chunk: Chunk) -> Result<(), ApiError> {
        let Some(source) = self.index_of(chunk.partition()) else {
            return Ok(());
        };

        self.has_met_compaction = self.has_met_compaction || chunk.has_holes();

        // A record with an early timestamp still replaces those before it, so the start of the range applies later.
        chunk.keep_times(Times {
            from: None,
            until: self.query.times.until,
        });

        let mut stored = Ok(());
        chunk.visit(&mut |record| {
            let Some(key) = record.received.key else {
                self.keyless_records += 1;
                return ControlFlow::Continue(());
            };

            self.keyed_records += 1;
            if self.key.is_none_or(|wanted| wanted.matches(&record.received)) {
                stored = self.table.insert(source, key, record);
            }

            if stored.is_ok() {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        })?;

        stored.map_err(file_failed)
    }

    fn finish(self) -> io::Result<Values> {
        let mut merge = self.table.finish()?;

        Ok(Values {
            sources: self.sources,
            next: merge.next_entry()?,
            merge,
            times: self.query.times,
            keyless_records: self.keyless_records,
            keyed_records: self.keyed_records,
            split_keys: 0,
        })
    }
}

impl Values {
    /// Returns the next records, which are not decoded. There are none at the end.
    ///
    /// # Errors
    /// A temporary file cannot be read.
    pub fn next_batch(&mut self) -> Result<Vec<OwnedRecord>, ApiError> {
        let mut batch = Vec::new();
        let mut bytes = 0;

        while self.next.is_some() && bytes < BATCH_BYTES && batch.len() < BATCH_RECORDS {
            let Some(entry) = self.next_key().map_err(file_failed)? else {
                continue;
            };

            if self.times.contains(entry.timestamp_ms()) {
                let record = entry.to_record(&self.sources[entry.source as usize].partition);

                bytes += record.size_in_bytes();
                batch.push(record);
            }
        }
        Ok(batch)
    }

    /// Takes the entries that the partitions have for the next key, and returns the newest value that still exists.
    fn next_key(&mut self) -> io::Result<Option<Entry>> {
        let mut newest: Option<Entry> = None;
        let mut partitions = 0;

        while let Some(entry) = self.next.take() {
            self.next = self.merge.next_entry()?;
            let is_last = self.next.as_ref().is_none_or(|next| !next.has_same_key(&entry));

            if entry.offset >= self.sources[entry.source as usize].log_start {
                partitions += 1;

                let is_newer = |known: &Entry| entry.timestamp_ms() >= known.timestamp_ms();
                if !entry.is_tombstone() && newest.as_ref().is_none_or(is_newer) {
                    newest = Some(entry);
                }
            }
            if is_last {
                break;
            }
        }

        if partitions > 1 && newest.is_some() {
            self.split_keys += 1;
        }
        Ok(newest)
    }
}

fn incomplete(why: &dyn std::fmt::Display) -> ApiError {
    ApiError::kafka(format!(
        "the current values are unknown, because not all records can be read: {why}"
    ))
}

fn file_failed(e: io::Error) -> ApiError {
    ApiError::kafka(format!(
        "the current values need a temporary file in {}: {e}; set TMPDIR to another directory",
        std::env::temp_dir().display()
    ))
}
