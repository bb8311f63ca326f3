//! Writes a partition's intact batches to a new directory that a broker can serve.
//!
//! Every record keeps its offset. An empty batch takes the place of lost offsets, as after compaction, so that
//! consumers pass over them, and so that the broker does not assign them again.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, BufWriter, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kt_formats::log::checkpoint::{self, LEADER_EPOCH_FILE};
use kt_formats::log::log_dir::{self, META_PROPERTIES_FILE};
use kt_formats::log::{EpochEntry, LogError, OpenOptions, PartitionLog, offset_file};
use kt_formats::record::control::EndTxnMarker;
use kt_formats::record::{BatchOptions, NO_TIMESTAMP, RecordBatchBuilder};
use kt_formats::{TopicPartition, topic_name};
use uuid::Uuid;

use super::{NewMarker, Salvage, Segment};
use crate::scan::Run;
use crate::{Terminal, verify};

#[derive(Debug, thiserror::Error)]
pub enum CopyError {
    #[error("--copy-to takes the directory of a partition, such as data/orders-0, and not a single segment")]
    NotAPartition,
    #[error("{}: the directory must be named TOPIC-PARTITION, such as orders-0", .0.display())]
    NoName(PathBuf),
    #[error("the metadata log cannot have gaps. kt dump-log --verify tells how to restore it")]
    MetadataLog,
    #[error("{} exists already. Choose another directory for --copy-to", .0.display())]
    Exists(PathBuf),
    #[error(
        "the copy would be inside a log directory, in {}, where it can keep Kafka from starting. Choose a directory \
         outside for --copy-to, and move the copy into place afterwards",
        .0.display()
    )]
    InsideLogDir(PathBuf),
    #[error("cannot write the copy to {}: {source}", .dir.display())]
    Write { dir: PathBuf, source: LogError },
}

/// A repaired copy.
#[derive(Debug)]
pub struct Copy {
    pub dir: PathBuf,
    /// A KRaft broker sets a directory without the topic's id aside.
    pub has_topic_id: bool,
}

impl Salvage {
    /// Returns the directory that [`Salvage::copy_to`] creates.
    ///
    /// # Errors
    /// It would refuse.
    pub fn destination(&self, parent: &Path) -> Result<PathBuf, CopyError> {
        let dir = parent.join(self.partition_to_copy()?.to_string());
        if dir.exists() {
            return Err(CopyError::Exists(dir));
        }

        // Kafka does not start if a node has a partition twice, or if a log directory has a directory of another name.
        if parent.join(META_PROPERTIES_FILE).exists() || verify::log_dir_above(parent).is_some() {
            return Err(CopyError::InsideLogDir(parent.to_owned()));
        }
        Ok(dir)
    }

    /// Writes the copy into `parent`. It appears complete, or not at all.
    ///
    /// # Errors
    /// The copy exists already, or cannot be written.
    pub fn copy_to(&self, parent: &Path, terminal: &dyn Terminal) -> Result<Copy, CopyError> {
        let dir = self.destination(parent)?;
        let partition = self.partition_to_copy()?;
        let topic_id = log_dir::read_partition_metadata(&self.dir).ok().flatten();

        match self.write(parent, partition, topic_id, terminal) {
            Ok(()) => Ok(Copy {
                dir,
                has_topic_id: topic_id.is_some(),
            }),
            Err(source) => Err(CopyError::Write { dir, source }),
        }
    }

    fn partition_to_copy(&self) -> Result<&TopicPartition, CopyError> {
        match &self.partition {
            _ if !self.is_whole_partition => Err(CopyError::NotAPartition),
            Some(partition) if &*partition.topic == topic_name::CLUSTER_METADATA => Err(CopyError::MetadataLog),
            Some(partition) => Ok(partition),
            None => Err(CopyError::NoName(self.dir.clone())),
        }
    }

    fn write(
        &self,
        parent: &Path,
        partition: &TopicPartition,
        topic_id: Option<Uuid>,
        terminal: &dyn Terminal,
    ) -> Result<(), LogError> {
        fs::create_dir_all(parent)?;
        let scratch = tempfile::Builder::new().prefix("incomplete.").tempdir_in(parent)?;
        let dir = scratch.path().join(partition.to_string());
        fs::create_dir(&dir)?;

        // The batches do not show the epochs in which nothing was written.
        let epochs = checkpoint::read_epochs(&self.dir.join(LEADER_EPOCH_FILE)).unwrap_or_default();
        checkpoint::write_epochs(&dir.join(LEADER_EPOCH_FILE), &epochs)?;
        let end_offset = self.write_segments(&dir, epochs, terminal)?;

        // Recovery builds the indexes and the producers' state.
        let options = OpenOptions {
            clean_shutdown: false,
            now_ms: kt_java::lang::now_ms(),
            ..OpenOptions::default()
        };
        let log = PartitionLog::open(
            &dir,
            partition.clone(),
            topic_id.unwrap_or_default(),
            Arc::default(),
            options,
        )?;
        if log.log_end_offset() < end_offset {
            let message = format!("its offsets are out of order at {}", log.log_end_offset());
            return Err(io::Error::other(message).into());
        }
        log.close(true)?;

        fs::rename(&dir, parent.join(partition.to_string()))?;
        Ok(kt_formats::files::sync_dir(parent)?)
    }

    /// Returns the offset after the last batch.
    fn write_segments(&self, dir: &Path, epochs: Vec<EpochEntry>, terminal: &dyn Terminal) -> io::Result<i64> {
        let runs = self.segments.iter().flat_map(|segment| &segment.runs);
        let show_progress = terminal.progress(runs.map(|run| run.bytes.end - run.bytes.start).sum(), false);

        let lost = self.losses.iter().filter_map(|loss| loss.offsets.as_ref());
        let placed = self.new_markers().iter().filter(|marker| marker.offset.is_some());
        let mut writer = Writer {
            lost: lost.filter_map(|range| Some(range.first..range.last? + 1)).collect(),
            markers: placed.copied().collect(),
            epochs,
            leader_epoch: 0,
            next_offset: 0,
            copied_bytes: 0,
        };

        for (index, segment) in self.segments.iter().enumerate() {
            let limit = self.segments.get(index + 1).map_or(i64::MAX, |next| next.base_offset);
            writer.segment(dir, segment, limit)?;
            show_progress(writer.copied_bytes);
        }
        Ok(writer.next_offset)
    }
}

#[derive(Debug)]
struct Writer {
    /// The lost offsets and markers that are still ahead.
    lost: VecDeque<Range<i64>>,
    markers: VecDeque<NewMarker>,
    epochs: Vec<EpochEntry>,
    /// That of the previous batch.
    leader_epoch: i32,
    next_offset: i64,
    copied_bytes: u64,
}

impl Writer {
    /// `limit` is the base offset of the next segment.
    fn segment(&mut self, dir: &Path, segment: &Segment, limit: i64) -> io::Result<()> {
        // The name changes only if it did not fit the batches.
        let first_offset = segment.runs.first().map_or(i64::MAX, |run| run.offsets.start);
        let base_offset = segment.base_offset.min(first_offset).max(self.next_offset);
        self.next_offset = base_offset;

        let mut source = File::open(&segment.path)?;
        let mut out = BufWriter::new(File::create(offset_file(dir, base_offset, "log"))?);
        for run in &segment.runs {
            self.fill_below(run.offsets.start, &mut out)?;
            self.run(run, &mut source, &mut out)?;
        }
        self.fill_below(limit.min(base_offset.saturating_add(i32::MAX.into())), &mut out)?;

        // Retention goes by the file's time if the records have none.
        let file = out.into_inner()?;
        file.set_modified(source.metadata()?.modified()?)?;
        file.sync_all()
    }

    fn run(&mut self, run: &Run, source: &mut File, out: &mut BufWriter<File>) -> io::Result<()> {
        let length = run.bytes.end - run.bytes.start;
        source.seek(SeekFrom::Start(run.bytes.start))?;
        if io::copy(&mut source.take(length), out)? < length {
            return Err(io::Error::other("the original became shorter. Stop its broker first"));
        }

        self.copied_bytes += length;
        self.next_offset = run.offsets.end;
        self.leader_epoch = run.leader_epoch.unwrap_or(0).max(0);
        Ok(())
    }

    /// Fills the lost offsets below `limit`, with the markers that are due, and then with an empty batch.
    fn fill_below(&mut self, limit: i64, out: &mut impl Write) -> io::Result<()> {
        while let Some(lost) = self.lost.front().filter(|lost| lost.start < limit).cloned() {
            self.lost.pop_front();
            self.next_offset = self.next_offset.max(lost.start);
            let end = lost.end.min(limit);

            while self.next_offset < end
                && let Some(&marker) = self
                    .markers
                    .front()
                    .filter(|marker| marker.offset <= Some(self.next_offset))
            {
                self.markers.pop_front();
                self.marker(marker, out)?;
            }

            if self.next_offset < end {
                self.empty_batch(end, out)?;
            }
        }
        Ok(())
    }

    fn marker(&mut self, lost: NewMarker, out: &mut impl Write) -> io::Result<()> {
        let marker = EndTxnMarker {
            committed: lost.is_commit,
            coordinator_epoch: 0,
        };

        // The checksum covers neither the offset nor the leader epoch.
        let mut bytes = marker
            .to_batch(lost.producer_id, lost.producer_epoch, NO_TIMESTAMP)
            .to_vec();
        bytes[..8].copy_from_slice(&self.next_offset.to_be_bytes());
        bytes[12..16].copy_from_slice(&self.current_epoch().to_be_bytes());

        self.next_offset += 1;
        out.write_all(&bytes)
    }

    fn empty_batch(&mut self, end_offset: i64, out: &mut impl Write) -> io::Result<()> {
        let builder = RecordBatchBuilder::new(BatchOptions {
            base_offset: self.next_offset,
            partition_leader_epoch: self.current_epoch(),
            ..BatchOptions::default()
        });
        let last_offset_delta = i32::try_from(end_offset - 1 - self.next_offset).unwrap_or(i32::MAX);

        self.next_offset = end_offset;
        out.write_all(&builder.build_ending_at(last_offset_delta))
    }

    fn current_epoch(&self) -> i32 {
        let recorded = self.epochs.iter().rfind(|entry| entry.start_offset <= self.next_offset);

        recorded.map_or(0, |entry| entry.epoch).max(self.leader_epoch)
    }
}
