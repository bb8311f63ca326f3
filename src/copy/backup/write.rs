//! Makes a backup, or adds to one.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

use kt_formats::record::{NO_PRODUCER_EPOCH, NO_PRODUCER_ID, NO_SEQUENCE, batch};

use super::manifest::{Manifest, Partition, Segment};
use crate::error::{Error, Result, about, refused};
use crate::inventory::{Inventory, Topic};
use crate::shape::Piece;
use crate::sink::{Earlier, SourcePartition, Stretch, Written};

const SEGMENT_BYTES: u64 = 1 << 30;
const LOCK: &str = ".lock";

/// A directory that has been checked, but not changed.
#[derive(Debug)]
pub(crate) struct Prepared {
    dir: PathBuf,
    manifest: Manifest,
    /// The names in the backup, in the order of the inventory.
    names: Vec<String>,
    lock: Option<File>,
}

#[derive(Debug)]
pub(crate) struct Writer {
    backup: Prepared,
    /// The files and directories that may not be on disk yet.
    dirty: BTreeSet<PathBuf>,
}

impl Prepared {
    pub fn new(dir: &Path, inventory: &Inventory, names: &[String], settings: &str) -> Result<Self> {
        let refuse = |why: String| Err(refused(format!("{} {why}; choose another directory", dir.display())));
        let lock = dir
            .join(LOCK)
            .exists()
            .then(|| crate::lock(&dir.join(LOCK)))
            .transpose()?;
        let manifest = match Manifest::read(dir)? {
            Some(manifest) => manifest,
            None if fs::read_dir(dir)
                .into_iter()
                .flatten()
                .flatten()
                .any(|file| is_foreign(&file)) =>
            {
                return refuse("is neither empty nor a backup".to_owned());
            }
            None => Manifest {
                origin: inventory.origin.clone(),
                settings: settings.to_owned(),
                ..Manifest::default()
            },
        };
        if manifest.origin != inventory.origin {
            return refuse(format!(
                "is a backup of cluster {}, not of {}",
                manifest.origin, inventory.origin
            ));
        }
        if manifest.settings != settings {
            return refuse(format!("was made with other options: '{}'", manifest.settings));
        }
        for (topic, name) in inventory.topics.iter().zip(names) {
            let Some(stored) = manifest.topics.get(name) else {
                continue;
            };
            if stored.source.name != topic.name {
                return refuse(format!("has topic {} under the name {name}", stored.source.name));
            }
            for (n, partition) in (0..).zip(&stored.partitions) {
                for segment in &partition.segments {
                    let path = segment.path(dir, name, n);
                    if fs::metadata(&path).map_err(about(&path))?.len() < segment.bytes {
                        return Err(Error::Damaged {
                            path: dir.to_owned(),
                            why: format!("{} is too short", path.display()),
                            advice: "choose another directory",
                        });
                    }
                }
            }
        }
        Ok(Self {
            dir: dir.to_owned(),
            manifest,
            names: names.to_vec(),
            lock,
        })
    }

    pub fn earlier(&self, SourcePartition { topic, number: n }: SourcePartition) -> Option<Earlier> {
        let stored = self.manifest.topics.get(&self.names[topic])?;
        Some(Earlier {
            topic_id: stored.source.id,
            next: stored.source.partitions.get(n as usize)?.end,
            goal: stored.partitions.get(n as usize)?.goal,
        })
    }

    pub fn start(mut self, topics: &[Topic], work: &[Stretch], lost: &[Stretch]) -> Result<Writer> {
        if self.lock.is_none() {
            fs::create_dir_all(&self.dir).map_err(about(&self.dir))?;
            self.lock = Some(crate::lock(&self.dir.join(LOCK))?);
        }
        for (topic, name) in topics.iter().zip(&self.names) {
            let stored = self.manifest.topics.entry(name.clone()).or_default();
            let (old, new) = (std::mem::take(&mut stored.source), topic.clone());
            stored.source = Topic {
                partitions: old.partitions,
                configs: new.configs.or(old.configs),
                acls: new.acls.or(old.acls),
                groups: new.groups.or(old.groups),
                schemas: new.schemas.or(old.schemas),
                max_message_bytes: new
                    .max_message_bytes
                    .zip(old.max_message_bytes.or(Some(0)))
                    .map(|(a, b)| a.max(b)),
                ..new
            };
            let count = topic.partitions.len().max(stored.partitions.len());
            stored.source.partitions.resize(count, 0..0);
            stored.partitions.resize(count, Partition::default());
        }
        let mut writer = Writer {
            backup: self,
            dirty: BTreeSet::new(),
        };
        for stretch in work {
            let ((offsets, partition), span) = (writer.partition(stretch.partition), &stretch.offsets);
            *offsets = if partition.segments.is_empty() {
                span.start
            } else {
                offsets.start
            }..span.start;
            partition.goal = span.end;
        }
        for stretch in lost {
            writer.lose(stretch.partition, stretch.offsets.clone());
        }
        writer.backup.manifest.write(&writer.backup.dir)?;
        Ok(writer)
    }
}

/// A run that ended before its first manifest leaves only files of these names.
fn is_foreign(file: &fs::DirEntry) -> bool {
    ![LOCK, ".manifest.new", "lost+found"]
        .iter()
        .any(|name| file.file_name() == *name)
}

impl Writer {
    fn partition(
        &mut self,
        SourcePartition { topic, number: n }: SourcePartition,
    ) -> (&mut Range<i64>, &mut Partition) {
        let stored = self
            .backup
            .manifest
            .topics
            .entry(self.backup.names[topic].clone())
            .or_default();
        (
            &mut stored.source.partitions[n as usize],
            &mut stored.partitions[n as usize],
        )
    }

    /// Notes offsets that will never come, so that a restore can tell.
    pub fn lose(&mut self, from: SourcePartition, mut offsets: Range<i64>) {
        let lost = &mut self.partition(from).1.lost;
        if let Some(last) = lost.pop_if(|last| last.end >= offsets.start) {
            offsets.start = offsets.start.min(last.start);
        }
        lost.push(offsets);
    }

    pub fn append(&mut self, from: SourcePartition, piece: &Piece) -> Result<Written> {
        if let (Some(bytes), Some(first)) = (&piece.batch, piece.runs.first()) {
            // The markers of transactions are not stored.
            let bytes = batch::with_producer(bytes, first.start, NO_PRODUCER_ID, NO_PRODUCER_EPOCH, NO_SEQUENCE);
            let last = self
                .partition(from)
                .1
                .segments
                .last()
                .filter(|last| last.bytes < SEGMENT_BYTES);
            let mut segment = last.cloned().unwrap_or(Segment {
                base_offset: first.start,
                ..Segment::default()
            });
            let path = segment.path(&self.backup.dir, &self.backup.names[from.topic], from.number);
            self.write(&path, segment.bytes, &bytes).map_err(about(&path))?;
            segment.bytes += bytes.len() as u64;
            segment.crc32c = crc32c::crc32c_append(segment.crc32c, &bytes);
            let segments = &mut self.partition(from).1.segments;
            segments.pop_if(|last| last.base_offset == segment.base_offset);
            segments.push(segment);
        }
        self.partition(from).0.end = piece.next;
        Ok(Written::of(from, piece))
    }

    fn write(&mut self, path: &Path, position: u64, bytes: &[u8]) -> std::io::Result<()> {
        if let Some(dir) = path.parent().filter(|_| position == 0) {
            fs::create_dir_all(dir)?;
            self.dirty.insert(dir.to_owned());
        }
        let mut file = File::options()
            .write(true)
            .create(position == 0)
            .truncate(false)
            .open(path)?;
        if self.dirty.insert(path.to_owned()) {
            // What a killed run wrote after its last manifest.
            file.set_len(position)?;
        }
        file.seek(SeekFrom::Start(position))?;
        file.write_all(bytes)
    }

    pub fn checkpoint(&mut self, topics: &[Topic]) -> Result {
        for path in std::mem::take(&mut self.dirty) {
            let synced = match path.is_dir() {
                true => kt_formats::files::sync_dir(&path),
                false => File::options()
                    .write(true)
                    .open(&path)
                    .and_then(|file| file.sync_data()),
            };
            synced.map_err(about(&path))?;
        }
        for (topic, name) in topics
            .iter()
            .zip(&self.backup.names)
            .filter(|(topic, _)| topic.groups.is_some())
        {
            let stored = self.backup.manifest.topics.entry(name.clone()).or_default();
            stored.source.groups.clone_from(&topic.groups);
        }
        self.backup.manifest.write(&self.backup.dir)
    }
}
