//! What a topic holds, from one pass in bounded memory, and which topics nobody uses.

mod advice;
mod batches;
mod contents;
mod keys;
mod partitioner;
mod report;
pub mod unused;

use std::ops::ControlFlow;

use hdrhistogram::Histogram;
use kt_changes::topics::description::Topic;
use kt_client::producer::partition_of;
use kt_formats::record::Record;
use kt_records::{Chunk, Selection};
pub use report::{Analysis, Percentiles};

use self::batches::Batches;
use self::contents::Contents;
use self::keys::Keys;
use self::report::PartitionShare;
use crate::{Pass, Progress, Result, Source};

/// From this size on, a chunk is decoded on a second thread.
const LARGE_CHUNK_BYTES: usize = 128 << 10;

/// Exact up to 2,047, and within 0.1 % above.
#[derive(Debug)]
struct Sizes {
    all: Histogram<u64>,
    max: u64,
}

impl Default for Sizes {
    fn default() -> Self {
        Self {
            all: Histogram::new_with_max(u32::MAX.into(), 3).expect("valid bounds"),
            max: 0,
        }
    }
}

impl Sizes {
    fn add(&mut self, size: usize) {
        self.all.saturating_record(size as u64);
        self.max = self.max.max(size as u64);
    }

    fn percentiles(&self) -> Option<Percentiles> {
        let at = |quantile| self.all.value_at_quantile(quantile).min(self.max);
        (!self.all.is_empty()).then(|| Percentiles {
            min: self.all.min(),
            p50: at(0.5),
            p90: at(0.9),
            p99: at(0.99),
            max: self.max,
        })
    }
}

#[derive(Debug, Default)]
struct Tally {
    /// Only its counts are filled in.
    counts: Analysis,
    key_sizes: Sizes,
    value_sizes: Sizes,
    keys: Keys,
    partitioners: partitioner::Candidates,
    batches: Batches,
}

impl Tally {
    fn add(&mut self, chunk: &Chunk) -> Result {
        let partition = chunk.partition().partition as usize;
        chunk.visit_raw(&mut |record| {
            self.add_record(partition, record);
            ControlFlow::Continue(())
        })?;
        chunk.batches()?.iter().for_each(|batch| self.batches.add(batch));
        Ok(())
    }

    fn add_record(&mut self, partition: usize, record: &Record<'_>) {
        let counts = &mut self.counts;
        let length = |bytes: Option<&[u8]>| bytes.map_or(0, <[u8]>::len);
        let bytes = (length(record.key)
            + length(record.value)
            + record
                .headers
                .map(|header| header.key.len() + length(header.value))
                .sum::<usize>()) as u64;
        counts.partitions[partition].records += 1;
        counts.partitions[partition].bytes += bytes;
        if record.timestamp >= 0 {
            counts.first_timestamp = Some(
                counts
                    .first_timestamp
                    .map_or(record.timestamp, |first| first.min(record.timestamp)),
            );
            counts.last_timestamp = counts.last_timestamp.max(Some(record.timestamp));
        }
        match record.value {
            Some(value) => self.value_sizes.add(value.len()),
            None => counts.tombstones += 1,
        }
        let Some(key) = record.key else {
            counts.records_without_key += 1;
            return;
        };
        self.key_sizes.add(key.len());
        self.keys.add(key, partition as i32, bytes, record.value.is_none());
        self.partitioners.add(key, partition, counts.partitions.len());
        counts.misplaced_records += u64::from(partition_of(key, counts.partitions.len()) != partition);
    }
}

/// The decoders of `selection` judge the records, and show the hottest keys.
///
/// # Errors
/// The topic cannot be read.
pub async fn topic(source: &Source, mut pass: Pass, selection: &Selection, progress: Progress<'_>) -> Result<Analysis> {
    let (topic, _) = Topic::describe(&source.admin, &source.topic).await?;
    let (mut tally, mut contents) = (Tally::default(), Contents::default());
    let count = pass
        .spans
        .iter()
        .map(|span| span.partition.partition + 1)
        .fold(topic.description.partitions.len() as i32, i32::max);
    tally.counts.partitions = (0..count)
        .map(|partition| PartitionShare {
            partition,
            ..PartitionShare::default()
        })
        .collect();
    let reading = pass.read(progress, |chunk| {
        if chunk.size_in_bytes() < LARGE_CHUNK_BYTES {
            return tally.add(chunk).and(contents.add(chunk, selection));
        }
        std::thread::scope(|scope| {
            let decoding = scope.spawn(|| contents.add(chunk, selection));
            tally
                .add(chunk)
                .and(decoding.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
        })
    });
    reading.await?;
    let mut all = tally.counts;
    all.topic.clone_from(&source.topic);
    all.partitions
        .retain(|share| source.partition.is_none_or(|only| only == share.partition));
    for share in &mut all.partitions {
        share.is_complete = !pass.incomplete.contains(&share.partition);
    }
    all.sum_up();
    (all.key_bytes, all.value_bytes) = (tally.key_sizes.percentiles(), tally.value_sizes.percentiles());
    tally.keys.report(&mut all, selection);
    tally.batches.report(&mut all);
    all.notes.extend(pass.open_transactions());
    contents.report(&mut all);
    all.gaps = pass.gaps;

    let placement = advice::Placement {
        partitioner: tally.partitioners.best(),
        split_keys: tally.keys.in_several_partitions(),
    };
    all.notes.extend(placement.note());
    all.advice = advice::about(&all, &topic, &placement);
    Ok(all)
}
