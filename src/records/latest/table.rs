//! Keeps the last record of each key and partition, and moves them to temporary files when its memory is used up.

use std::collections::HashMap;
use std::io;

use kt_formats::TopicPartition;

use super::entry::{Entry, encode_fields};
use super::runs::{Merge, Run};
use crate::{Record, Timestamp};

/// What a key takes beside its bytes: its slot in a map that may be half empty, its [`Entry`], and two allocations.
const OVERHEAD_BYTES: usize = 200;
/// So many files of one size are merged into a larger one. That removes replaced records, and limits the open files.
const RUNS_PER_LEVEL: usize = 16;

#[derive(Debug)]
pub(super) struct Table {
    partitions: Vec<Keys>,
    used_bytes: usize,
    max_bytes: usize,
    /// The files, by how often their entries have been merged.
    levels: Vec<Vec<Run>>,
}

#[derive(Debug)]
struct Keys {
    /// See [`Entry::topic`].
    topic: u32,
    last: HashMap<Box<[u8]>, LastRecord>,
}

#[derive(Debug, Default)]
struct LastRecord {
    offset: i64,
    timestamp: Timestamp,
    fields: Vec<u8>,
}

impl LastRecord {
    /// Returns by how many bytes it has grown.
    fn set(&mut self, record: &Record<'_>) -> usize {
        let old_capacity = self.fields.capacity();

        self.offset = record.received.offset;
        self.timestamp = record.received.timestamp;
        encode_fields(record, &mut self.fields);

        self.fields.capacity() - old_capacity
    }
}

impl Table {
    /// The partitions must be sorted.
    pub fn new<'a>(partitions: impl Iterator<Item = &'a TopicPartition>, max_bytes: usize) -> Self {
        let mut topics = HashMap::new();
        let mut all = Vec::new();

        for partition in partitions {
            let next_index = topics.len() as u32;
            all.push(Keys {
                topic: *topics.entry(&partition.topic).or_insert(next_index),
                last: HashMap::new(),
            });
        }

        Self {
            partitions: all,
            used_bytes: 0,
            max_bytes,
            levels: Vec::new(),
        }
    }

    /// `source` is the index of the record's partition, whose records must come in the order of their offsets.
    pub fn insert(&mut self, source: usize, key: &[u8], record: &Record<'_>) -> io::Result<()> {
        let keys = &mut self.partitions[source].last;

        if let Some(last) = keys.get_mut(key) {
            self.used_bytes += last.set(record);
        } else {
            let mut last = LastRecord::default();
            self.used_bytes += last.set(record) + key.len() + OVERHEAD_BYTES;
            keys.insert(key.into(), last);
        }

        if self.used_bytes > self.max_bytes {
            self.spill()?;
        }
        Ok(())
    }

    pub fn finish(mut self) -> io::Result<Merge> {
        let mut runs = vec![self.take_sorted()];
        runs.extend(self.levels.into_iter().flatten());

        Merge::of(runs)
    }

    fn spill(&mut self) -> io::Result<()> {
        let mut run = Merge::of(vec![self.take_sorted()])?.into_file()?;

        for level in &mut self.levels {
            level.push(run);
            if level.len() < RUNS_PER_LEVEL {
                return Ok(());
            }
            run = Merge::of(std::mem::take(level))?.into_file()?;
        }

        self.levels.push(vec![run]);
        Ok(())
    }

    fn take_sorted(&mut self) -> Run {
        let count = self.partitions.iter().map(|keys| keys.last.len()).sum();
        let mut entries = Vec::with_capacity(count);

        for (source, keys) in (0..).zip(&mut self.partitions) {
            for (key, last) in std::mem::take(&mut keys.last) {
                entries.push(Entry {
                    topic: keys.topic,
                    source,
                    key,
                    offset: last.offset,
                    timestamp: last.timestamp,
                    fields: last.fields,
                });
            }
        }
        self.used_bytes = 0;

        entries.sort_unstable();
        Run::Memory(entries.into_iter())
    }
}
