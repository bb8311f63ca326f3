//! Opens and reads a backup. A damaged file is named and passed over.

use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use kt_formats::TopicPartition;
use kt_ops::records::Span;
use parking_lot::Mutex;
use tokio::sync::mpsc;

use super::manifest::{Manifest, Stored};
use super::packing::Keys;
use super::segment::Flaw;
use super::store::{Place, Revision, Store, aside};
use crate::accounting::account::Account;
use crate::accounting::ranges::{in_words, overlap};
use crate::accounting::shortfall::Shortfall;
use crate::error::{Result, refused};
use crate::inventory::{Facts, Inventory, Topic, With};
use crate::transfer::source::{Load, Step};

const LOAD_BYTES: usize = 1 << 20;
/// How many partitions are read at a time, so that the target can write them side by side.
pub(super) const READERS: usize = 3;

/// A backup as it was when it was opened.
#[derive(Clone, Debug)]
pub struct Backup {
    pub(crate) place: Place,
    pub(super) store: Arc<dyn Store>,
    pub(super) manifest: Arc<Manifest>,
    pub(super) revision: Revision,
    pub(super) keys: Keys,
}

/// A file that is not as it was written.
#[derive(Clone, Debug)]
pub struct Damage {
    pub partition: TopicPartition,
    pub offsets: Range<i64>,
    pub(super) path: PathBuf,
    pub(super) flaw: Flaw,
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            partition,
            offsets,
            path,
            flaw,
        } = self;
        write!(
            f,
            "{} is damaged: {flaw}; this affects {} of partition {partition}",
            path.display(),
            in_words(offsets)
        )
    }
}

impl Backup {
    /// # Errors
    /// The place has no manifest, or a damaged one.
    pub async fn open(place: Place, keys: Keys) -> Result<Self> {
        aside(move || Self::open_blocking(place, keys)).await
    }

    pub(crate) fn open_blocking(place: Place, keys: Keys) -> Result<Self> {
        let store = place.open()?;
        let missing = || refused(format!("{place} is not a backup: there is no manifest.json in it"));
        let (manifest, revision) = Manifest::read(&*store)?.ok_or_else(missing)?;
        Ok(Self {
            place,
            store,
            manifest: Arc::new(manifest),
            revision,
            keys,
        })
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        self.manifest.packing.encoding().is_encrypted()
    }

    pub fn topics(&self) -> Vec<String> {
        self.manifest.topics.keys().cloned().collect()
    }

    pub(super) fn stored(&self, name: &str) -> Result<&Stored> {
        let has = || kt_client::wording::brief(&self.topics());
        let stored = self.manifest.topics.get(name);
        stored.ok_or_else(|| refused(format!("the backup has no topic '{name}', only {}", has())))
    }

    /// With all that went along.
    pub(crate) fn topic(&self, name: &str) -> Result<Topic> {
        Ok(Topic {
            name: name.to_owned(),
            ..self.stored(name)?.source.clone()
        })
    }

    /// The name that a topic had in its cluster.
    #[cfg(feature = "schemas")]
    pub(crate) fn original_name(&self, name: &str) -> Option<&str> {
        Some(&self.manifest.topics.get(name)?.source.name)
    }

    pub(crate) fn facts(&self, name: &str) -> Facts {
        self.manifest
            .topics
            .get(name)
            .map(|stored| stored.facts.clone())
            .unwrap_or_default()
    }

    pub(crate) fn account(&self, partition: TopicPartition) -> Account {
        self.manifest
            .view(partition)
            .map(|view| view.partition.account.clone())
            .unwrap_or_default()
    }

    pub(crate) fn inventory(&self, names: &[String], with: With) -> Result<Inventory> {
        let topic = |name: &String| {
            let mut topic = self.topic(name)?;
            let lacks = |what| refused(format!("the backup of {name} was made without '--with {what}'"));
            topic.keep(with).map_err(lacks)?;
            Ok(topic)
        };
        Ok(Inventory {
            origin: format!(
                "{}{} {}",
                Inventory::BACKUP_OF,
                self.manifest.origin,
                self.manifest.settings
            ),
            topics: names.iter().map(topic).collect::<Result<_>>()?,
        })
    }

    /// What the backup set out to store of a partition from an offset on, and lacks.
    pub(crate) fn gaps(&self, partition: &TopicPartition, from: i64) -> Vec<Shortfall> {
        let Some(view) = self.manifest.view(partition.clone()) else {
            return Vec::new();
        };
        let mut gaps = Vec::new();
        for lost in view.partition.account.lost.within(&(from..i64::MAX)).iter() {
            gaps.push(Shortfall::NeverBackedUp {
                partition: partition.clone(),
                offsets: lost,
            });
        }
        if let Some(offsets) = view.unreached() {
            gaps.push(Shortfall::BackupCutShort {
                partition: partition.clone(),
                offsets,
            });
        }
        gaps
    }

    /// An offset before which the partition has no record of this time or a later one.
    pub(crate) fn offset_at(&self, partition: TopicPartition, ms: i64) -> Option<i64> {
        let view = self.manifest.view(partition)?;
        let is_older = view
            .partition
            .segments
            .iter()
            .map_while(|file| file.contents.filter(|own| own.newest_ms < ms));
        is_older.last().map(|contents| contents.end)
    }

    pub(crate) fn read(&self, spans: Vec<Span>) -> Reader {
        kt_client::allocator::return_freed_memory();
        let (sender, steps) = mpsc::channel(1);
        let (count, waiting) = (spans.len().min(READERS), Arc::new(Mutex::new(VecDeque::from(spans))));
        for _ in 0..count {
            let (backup, waiting, sender) = (self.clone(), waiting.clone(), sender.clone());
            drop(aside(move || {
                let next = || waiting.lock().pop_front().filter(|_| !sender.is_closed());
                if let Err(e) = std::iter::from_fn(next).try_for_each(|span| backup.read_span(span, &sender)) {
                    // Nobody may be listening any more.
                    let _ = sender.blocking_send(Err(e));
                }
            }));
        }
        Reader(steps)
    }

    fn read_span(&self, span: Span, sender: &mpsc::Sender<Result<Step>>) -> Result {
        let Some(view) = self.manifest.view(span.partition) else {
            return Ok(());
        };
        let (partition, wanted) = (&view.name, span.start..span.end.unwrap_or(view.offsets.end));
        let mut loader = Loader {
            sender,
            partition,
            next: wanted.start,
            batches: Vec::new(),
            bytes: 0,
        };
        for (segment, offsets) in view.files() {
            let offsets = overlap(&offsets, &wanted);
            if offsets.is_empty() || sender.is_closed() {
                continue;
            }
            if segment.encoding.is_encrypted() && self.keys.is_empty() {
                return Err(refused(format!(
                    "{} is encrypted; pass the file with its secret key to --identity",
                    self.place
                )));
            }
            let end = offsets.end;
            match segment.open(&*self.store, partition)? {
                Ok(file) => file.visit(&self.keys, |header, bytes| {
                    loader.add(bytes, header.next_offset().min(end));
                    header.next_offset() < end && !sender.is_closed()
                })?,
                Err(flaw) => {
                    let path = self.store.path(&segment.name(partition));
                    loader.send(Step::Damaged(Damage {
                        partition: partition.clone(),
                        offsets,
                        path,
                        flaw,
                    }));
                }
            }
            loader.pass_on(end);
        }
        loader.pass_on(wanted.end);
        Ok(())
    }
}

/// Gathers the batches of a partition into loads.
struct Loader<'a> {
    sender: &'a mpsc::Sender<Result<Step>>,
    partition: &'a TopicPartition,
    /// Where the next load starts.
    next: i64,
    batches: Vec<Bytes>,
    bytes: usize,
}

impl Loader<'_> {
    fn add(&mut self, batch: Bytes, end: i64) {
        if end > self.next {
            self.bytes += batch.len();
            self.batches.push(batch);
        }
        if self.bytes >= LOAD_BYTES {
            self.pass_on(end);
        }
    }

    fn pass_on(&mut self, end: i64) {
        if end > self.next {
            let load = Load {
                partition: self.partition.clone(),
                topic_id: uuid::Uuid::nil(),
                offsets: self.next..end,
                batches: std::mem::take(&mut self.batches),
            };
            (self.next, self.bytes) = (end, 0);
            self.send(Step::Load(load));
        }
    }

    fn send(&self, step: Step) {
        // Reading ends soon if nobody listens.
        let _ = self.sender.blocking_send(Ok(step));
    }
}

#[derive(Debug)]
pub(crate) struct Reader(mpsc::Receiver<Result<Step>>);

impl Reader {
    /// Cancel safe.
    pub async fn next(&mut self) -> Result<Step> {
        self.0.recv().await.unwrap_or(Ok(Step::End))
    }
}
