//! `kt dump-log --salvage`: finds the intact batches of a partition, to print them or to write a repaired copy.

mod copy;
mod holes;
mod log_start;
mod transactions;

use std::collections::HashSet;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kt_formats::TopicPartition;
use kt_formats::log::inspect::LogFile;
use kt_formats::log::log_dir::PartitionDir;
use kt_formats::record::BatchHeader;
use rayon::prelude::*;

pub use copy::{Copy, CopyError};
use holes::Holes;
pub use holes::NewMarker;
pub(crate) use log_start::log_start_offset;
pub use transactions::LeftOut;
pub(crate) use transactions::{Transactions, marker_of};

use crate::listing::{self, Entry, Kind, SegmentFiles, name_of};
use crate::progress::Progress;
use crate::scan::{self, Bounds, DamageKind, Layout, Run};
use crate::verify::{self, OffsetRange, Recorded};
use crate::{Dump, Error, Result, Terminal};

/// What is intact in a partition, or in one of its segments.
#[derive(Debug)]
pub struct Salvage {
    /// The partition's directory.
    dir: PathBuf,
    partition: Option<TopicPartition>,
    is_whole_partition: bool,
    segments: Vec<Segment>,
    transactions: Arc<Transactions>,
    pub losses: Vec<Loss>,
    /// The offset below which records were deleted on purpose, if the segments still have some.
    pub log_start_offset: Option<i64>,
}

/// The records to print in addition to those that a `read_committed` consumer would get.
#[derive(Debug, Clone, Copy)]
pub struct Extras {
    /// Those of aborted and unfinished transactions.
    pub uncommitted: bool,
    /// Those below the log start offset.
    pub deleted: bool,
}

/// Records that cannot be recovered.
#[derive(Debug)]
pub struct Loss {
    pub path: PathBuf,
    /// `None` if the bytes are gone.
    pub damage: Option<(DamageKind, Range<u64>)>,
    /// `None` if the damaged bytes lie between consecutive offsets.
    pub offsets: Option<OffsetRange>,
}

#[derive(Debug)]
struct Segment {
    path: PathBuf,
    base_offset: i64,
    /// A later segment is read only to learn how the transactions of the requested one end.
    is_requested: bool,
    has_transactions: bool,
    runs: Vec<Run>,
}

impl Salvage {
    /// Reads a partition's directory or a segment.
    ///
    /// # Errors
    /// The path is neither, or a file cannot be read.
    pub fn read(path: &Path, terminal: &dyn Terminal) -> Result<Self> {
        Self::read_with(path, Some(terminal))
    }

    /// Without a terminal, it shows no progress.
    pub(crate) fn read_with(path: &Path, terminal: Option<&dyn Terminal>) -> Result<Self> {
        let is_whole_partition = path.is_dir();
        let dir = if is_whole_partition {
            path
        } else {
            path.parent().unwrap_or(Path::new(""))
        };
        let mut entries = listing::list(dir).map_err(Error::at(dir))?;
        entries.retain(|entry| entry.path == path || !listing::is_dispensable_swap(entry));

        let recorded = Recorded::of(dir);
        let snapshots = entries.iter().filter(|entry| entry.kind() == Kind::ProducerSnapshot);
        let known_end = snapshots.filter_map(Entry::offset).chain(recorded.end_offset).max();

        let mut all = listing::segments(&entries);
        if recorded.stopped_cleanly {
            for files in &mut all {
                files.bounds.log_end_offset = known_end;
            }
        }

        let is_outside_log = !is_whole_partition && all.iter().all(|files| files.log.name() != name_of(path));
        if is_outside_log {
            all = Vec::from_iter(lone_segment(&entries, path));
        }

        let requested = match all
            .iter()
            .position(|files| is_whole_partition || files.log.name() == name_of(path))
        {
            Some(index) if is_whole_partition => index..all.len(),
            Some(index) => index..index + 1,
            None => return Err(Error::NoSegments(path.to_owned())),
        };

        let mut salvage = Salvage {
            dir: dir.to_owned(),
            partition: partition_of(dir),
            is_whole_partition,
            segments: Vec::new(),
            transactions: Arc::default(),
            losses: Vec::new(),
            log_start_offset: log_start_offset(dir)
                .filter(|start| !is_outside_log && *start > all[requested.start].bounds.base_offset),
        };

        let mut scanned = scan_all(&all[requested.clone()], terminal)?;
        let has_transactions = scanned.iter().any(|scanned| scanned.has_transactions);

        let mut open_producers = scanned
            .last()
            .map(|last| last.open_producers.clone())
            .unwrap_or_default();
        for files in all[requested.end..].chunks(1) {
            if open_producers.is_empty() {
                break;
            }

            for later in scan_all(files, terminal)? {
                open_producers.retain(|producer_id| !later.producers_with_marker.contains(producer_id));
                scanned.push(later);
            }
        }

        let is_compacted = recorded.was_compacted || scanned.iter().any(|scanned| scanned.layout.has_gaps);
        let mut holes = Holes::default();
        for (index, scanned) in (requested.start..).zip(scanned) {
            let files = &all[index];

            // Compaction leaves gaps between segments, but never shortens the last one.
            let end = scanned.layout.end_offset().unwrap_or(files.bounds.base_offset);
            let limit = match files.bounds.next_base_offset {
                Some(next) if !is_compacted || files.is_indexed_beyond(end) => Some(next),
                None if files.log.kind() == Kind::Log => known_end,
                _ => None,
            };
            let losses = salvage.losses_in(files, &scanned.layout, limit);
            holes.add(files, &losses, &recorded, is_compacted);

            if requested.contains(&index) {
                salvage.losses.extend(losses);
            }
            salvage.push(files, scanned, requested.contains(&index))?;
        }

        if has_transactions {
            salvage.transactions = Arc::new(Transactions::read(&salvage.segments, &entries, holes)?);
        }
        Ok(salvage)
    }

    pub fn intact_batches(&self) -> u64 {
        self.requested()
            .flat_map(|segment| &segment.runs)
            .map(|run| run.batches)
            .sum()
    }

    /// The records of intact batches that consumers with `read_committed` would not get.
    pub fn left_out(&self) -> LeftOut {
        self.transactions.left_out
    }

    pub(crate) fn hides(&self, batch: &BatchHeader) -> bool {
        self.transactions.hides(batch)
    }

    /// The number of records whose marker may be lost, and that no transaction index lists as aborted.
    pub fn presumed_committed(&self) -> u64 {
        self.transactions.presumed_committed
    }

    /// The offset at which the first segment begins.
    pub fn base_offset(&self) -> i64 {
        self.segments.first().map_or(0, |segment| segment.base_offset)
    }

    /// The markers that a copy gets in place of lost ones.
    pub fn new_markers(&self) -> &[NewMarker] {
        &self.transactions.new_markers
    }

    fn requested(&self) -> impl Iterator<Item = &Segment> {
        self.segments.iter().filter(|segment| segment.is_requested)
    }

    fn end_offset(&self) -> Option<i64> {
        self.segments
            .iter()
            .rev()
            .find_map(|segment| segment.runs.last())
            .map(|run| run.offsets.end)
    }

    /// `limit` is the offset that the segment is known to have reached.
    fn losses_in(&self, files: &SegmentFiles<'_>, layout: &Layout, limit: Option<i64>) -> Vec<Loss> {
        let partition = self.partition.as_ref();
        let path = &files.log.path;
        let mut losses = Vec::new();

        for damage in &layout.damage {
            let end = damage.resumes_at.or(damage.claimed_end_offset.max(limit));
            let has_offsets = end.is_some_and(|end| end > damage.first_offset);
            if damage.kind == DamageKind::Zeros && !has_offsets {
                continue;
            }

            losses.push(Loss {
                path: path.clone(),
                damage: Some((damage.kind, damage.bytes.clone())),
                offsets: (has_offsets || end.is_none()).then(|| OffsetRange::new(partition, damage.first_offset, end)),
            });
        }

        // The previous segment can reach beyond the name of an empty one.
        let own_end = layout.end_offset().unwrap_or(files.bounds.base_offset);
        let end = self.end_offset().map_or(own_end, |previous| previous.max(own_end));
        let ends_with_damage = layout
            .damage
            .last()
            .is_some_and(|damage| damage.bytes.end == layout.size);
        if !ends_with_damage && limit.is_some_and(|limit| limit > end) {
            losses.push(Loss {
                path: path.clone(),
                damage: None,
                offsets: Some(OffsetRange::new(partition, end, limit)),
            });
        }
        losses
    }

    fn push(&mut self, files: &SegmentFiles<'_>, scanned: Scanned, is_requested: bool) -> Result {
        let mut runs = scanned.layout.runs;

        // After an interrupted compaction, the new segment overlaps the old ones that it replaces.
        if let Some(end) = self.end_offset() {
            runs.retain(|run| run.offsets.end > end);
            if let Some(run) = runs.first_mut().filter(|run| run.offsets.start < end) {
                skip_below(&files.log.path, run, end)?;
            }
        }

        self.segments.push(Segment {
            path: files.log.path.clone(),
            base_offset: files.bounds.base_offset,
            is_requested,
            has_transactions: scanned.has_transactions,
            runs,
        });
        Ok(())
    }
}

/// A segment that is not a part of its directory's log, such as one that retention has renamed to `*.log.deleted`.
fn lone_segment<'a>(entries: &'a [Entry], path: &Path) -> Option<SegmentFiles<'a>> {
    let log = entries.iter().find(|entry| entry.name() == name_of(path))?;
    if !log.name().trim_end_matches(".deleted").ends_with(".log") {
        return None;
    }

    Some(SegmentFiles {
        bounds: Bounds {
            base_offset: log.offset()?,
            next_base_offset: None,
            log_end_offset: None,
        },
        log,
        offset_index: None,
        time_index: None,
        transaction_index: None,
    })
}

struct Scanned {
    layout: Layout,
    has_transactions: bool,
    /// Those whose last batch in the segment is a part of a transaction, and not its marker.
    open_producers: HashSet<i64>,
    producers_with_marker: HashSet<i64>,
}

fn scan_all(segments: &[SegmentFiles<'_>], terminal: Option<&dyn Terminal>) -> Result<Vec<Scanned>> {
    let show = match terminal {
        Some(terminal) => terminal.progress(segments.iter().map(|files| files.log.bytes).sum(), false),
        None => Box::new(|_: u64| {}),
    };
    let progress = Progress::new(&*show);

    let scanned = segments.par_iter().map(|files| {
        let mut open_producers = HashSet::new();
        let mut producers_with_marker = HashSet::new();

        let layout = scan::scan(&files.log.path, files.bounds, |batch| {
            let header = batch.header;

            if header.is_transactional() && header.is_control() {
                open_producers.remove(&header.producer_id);
                producers_with_marker.insert(header.producer_id);
            } else if header.is_transactional() {
                open_producers.insert(header.producer_id);
            }
        });
        progress.advance(files.log.bytes);

        Ok(Scanned {
            layout: layout.map_err(Error::at(&files.log.path))?,
            has_transactions: !open_producers.is_empty() || !producers_with_marker.is_empty(),
            open_producers,
            producers_with_marker,
        })
    });
    scanned.collect()
}

/// Removes the batches that end below an offset from the start of a run.
fn skip_below(path: &Path, run: &mut Run, offset: i64) -> Result {
    let log = LogFile::open(path)?;
    let mut batches = log.batches(run.bytes.start, run.bytes.end);

    while let Some(head) = batches.next_head()?.filter(|head| head.last_offset < offset) {
        run.bytes.start += head.size as u64;
        run.offsets.start = head.last_offset + 1;
        run.batches -= 1;
    }
    Ok(())
}

/// Also understands the names of directories that were set aside, such as `orders-0.bak`.
pub(crate) fn partition_of(dir: &Path) -> Option<TopicPartition> {
    let named = verify::named(dir);
    let name = name_of(&named);

    match PartitionDir::parse(name).or_else(|| PartitionDir::parse(name.rsplit_once('.')?.0))? {
        PartitionDir::Live(partition)
        | PartitionDir::Delete(partition)
        | PartitionDir::Stray(partition)
        | PartitionDir::Future(partition) => Some(partition),
    }
}

impl Dump<'_> {
    /// Prints the intact records that a `read_committed` consumer would get, and the `extras`.
    ///
    /// # Errors
    /// A record cannot be decoded, or the output cannot be written.
    pub fn print_salvaged(mut self, salvages: &[Salvage], extras: Extras) -> Result {
        let end = salvages.iter().try_for_each(|salvage| {
            let transactions = if extras.uncommitted {
                Arc::default()
            } else {
                salvage.transactions.clone()
            };
            let first_offset = salvage.log_start_offset.filter(|_| !extras.deleted).unwrap_or(i64::MIN);

            salvage
                .requested()
                .try_for_each(|segment| self.runs(&segment.path, &segment.runs, &transactions, first_offset))
        });

        self.finish(end)
    }
}
