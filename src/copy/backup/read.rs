//! Verifies and reads a backup.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Take};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use kt_formats::record::batch::RECORD_BATCH_OVERHEAD;
use kt_formats::record::{Batch, BatchHeader, batch};
use kt_ops::records::Span;

use super::manifest::{Manifest, Segment};
use crate::error::{Error, Result, about, refused};
use crate::inventory::{Inventory, Topic, With};
use crate::source::Load;

const LOAD_BYTES: usize = 1 << 20;

#[derive(Debug)]
pub(crate) struct Backup {
    dir: PathBuf,
    manifest: Manifest,
}

type SegmentFile = BufReader<Take<File>>;

/// A segment may be longer than the manifest says, if the backup was cut short.
fn open(path: &Path, bytes: u64) -> io::Result<SegmentFile> {
    Ok(BufReader::with_capacity(256 << 10, File::open(path)?.take(bytes)))
}

pub(super) async fn verify(path: &Path, segment: &Segment) -> Result {
    let mut file = open(path, segment.bytes).map_err(about(path))?;
    let (mut crc, mut size) = (0, 0);
    while let block @ [_, ..] = file.fill_buf().map_err(about(path))? {
        let length = block.len();
        (crc, size) = (crc32c::crc32c_append(crc, block), size + length as u64);
        file.consume(length);
        tokio::task::yield_now().await;
    }
    let why = match () {
        () if size < segment.bytes => format!("it has {size} of {} bytes", segment.bytes),
        () if crc != segment.crc32c => "its checksum does not match".to_owned(),
        () => return Ok(()),
    };
    Err(Error::Damaged {
        path: path.to_owned(),
        why,
        advice: "use another copy of it, or leave its topic out",
    })
}

impl Backup {
    pub fn open(dir: &Path) -> Result<Self> {
        let missing = || {
            refused(format!(
                "{} is no backup: there is no manifest.json in it",
                dir.display()
            ))
        };
        let manifest = Manifest::read(dir)?.ok_or_else(missing)?;
        Ok(Self {
            dir: dir.to_owned(),
            manifest,
        })
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    pub fn topics(&self) -> Vec<String> {
        self.manifest.topics.keys().cloned().collect()
    }

    pub fn inventory(&self, names: &[String], with: With) -> Result<Inventory> {
        let topic = |name: &String| {
            let has = || kt_client::waits::brief(&self.topics());
            let stored = self.manifest.topics.get(name);
            let stored = stored.ok_or_else(|| refused(format!("the backup has no topic '{name}', only {}", has())))?;
            let mut topic = Topic {
                name: name.clone(),
                ..stored.source.clone()
            };
            let lacks = |what| refused(format!("the backup of {name} was made without '--with {what}'"));
            topic.keep(with).map_err(lacks)?;
            Ok(topic)
        };
        Ok(Inventory {
            origin: format!("backup of {} {}", self.manifest.origin, self.manifest.settings),
            topics: names.iter().map(topic).collect::<Result<_>>()?,
        })
    }

    /// Checks every segment of these topics. Returns what the backup set out to store and lacks.
    pub async fn verify(&self, topics: &[Topic]) -> Result<Vec<String>> {
        let mut gaps = Vec::new();
        for Topic { name, partitions, .. } in topics {
            for ((n, partition), offsets) in (0..).zip(&self.manifest.topics[name].partitions).zip(partitions) {
                for segment in &partition.segments {
                    verify(&segment.path(&self.dir, name, n), segment).await?;
                }
                gaps.extend(partition.lost.iter().map(|lost| {
                    let (first, last) = (lost.start, lost.end - 1);
                    format!("the backup lacks offsets {first} to {last} of partition {name}-{n}, which were deleted before they were copied")
                }));
                if offsets.end < partition.goal {
                    let (first, last) = (offsets.end, partition.goal - 1);
                    gaps.push(format!(
                        "the backup was cut short, and lacks offsets {first} to {last} of partition {name}-{n}"
                    ));
                }
            }
        }
        Ok(gaps)
    }

    pub fn read(&self, spans: Vec<Span>) -> Reader {
        let with_files = |span: Span| {
            let (topic, n) = (&*span.partition.topic, span.partition.partition);
            let stored = &self.manifest.topics[topic];
            let segments = &stored.partitions[n as usize].segments;
            let first = segments
                .partition_point(|s| s.base_offset <= span.start)
                .saturating_sub(1);
            Part {
                files: segments[first..]
                    .iter()
                    .map(|s| (s.path(&self.dir, topic, n), s.bytes))
                    .collect(),
                position: 0,
                end: span.end.unwrap_or(stored.source.partitions[n as usize].end),
                span,
            }
        };
        Reader(
            spans
                .into_iter()
                .map(with_files)
                .filter(|part| part.span.start < part.end)
                .collect(),
        )
    }
}

/// What is left to read of a partition.
#[derive(Debug)]
struct Part {
    span: Span,
    end: i64,
    /// With their sizes.
    files: VecDeque<(PathBuf, u64)>,
    /// In the first file.
    position: u64,
}

/// Reads the partitions in turn, so that the target can write them side by side.
#[derive(Debug)]
pub(crate) struct Reader(VecDeque<Part>);

fn read_batch(file: &mut SegmentFile) -> io::Result<(BatchHeader, Bytes)> {
    let mut bytes = vec![0; RECORD_BATCH_OVERHEAD];
    file.read_exact(&mut bytes)?;
    let size = batch::batch_size(&bytes).map_err(io::Error::other)?;
    file.take(
        size.unwrap_or(RECORD_BATCH_OVERHEAD)
            .saturating_sub(RECORD_BATCH_OVERHEAD) as u64,
    )
    .read_to_end(&mut bytes)?;
    let batch = Batch::parse(&bytes)
        .map_err(io::Error::other)?
        .ok_or(io::ErrorKind::UnexpectedEof)?;
    batch.ensure_valid().map_err(io::Error::other)?;
    Ok((batch.header, bytes.into()))
}

impl Part {
    /// Returns the next batches, and the offset after them.
    fn read(&mut self) -> Result<(Vec<Bytes>, i64)> {
        let (mut batches, mut size, mut next) = (Vec::new(), 0, self.span.start);
        let Some((path, length)) = self.files.front() else {
            return Ok((batches, self.end));
        };
        let mut file = open(path, length - self.position).map_err(about(path))?;
        io::Seek::seek(file.get_mut().get_mut(), io::SeekFrom::Start(self.position)).map_err(about(path))?;
        while self.position < *length && size < LOAD_BYTES {
            let (header, bytes) = read_batch(&mut file).map_err(about(path))?;
            (self.position, size) = (self.position + bytes.len() as u64, size + bytes.len());
            if header.next_offset() > next {
                next = header.next_offset();
                batches.push(bytes);
            }
        }
        if self.position >= *length {
            self.files.pop_front();
            self.position = 0;
        }
        Ok((batches, next.min(self.end)))
    }
}

impl Reader {
    pub fn next(&mut self) -> Result<Option<Load>> {
        let Some(mut part) = self.0.pop_front() else {
            return Ok(None);
        };
        let (batches, next) = part.read()?;
        let load = Load {
            partition: part.span.partition.clone(),
            topic_id: uuid::Uuid::nil(),
            offsets: std::mem::replace(&mut part.span.start, next)..next,
            batches,
        };
        if next < part.end {
            self.0.push_back(part);
        }
        Ok(Some(load))
    }
}
