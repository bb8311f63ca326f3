//! Opens a backup and reads its records. A damaged file is reported and skipped, so that the rest can be restored.
//!
//! A backup consists of files of record batches (*segments*), and a manifest that lists them. [`Backup`] answers
//! questions from the manifest, and `Backup::read` streams the batches from background threads. They arrive as
//! `FetchedBatches`, like those of a cluster, so a copy treats both kinds of source alike.

use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use kt_client::admin::AclBinding;
use kt_formats::TopicPartition;
use kt_records::Span;
use parking_lot::Mutex;
use tokio::sync::mpsc;

use super::manifest::{Manifest, StoredTopic};
use super::packing::{Keys, Recipient};
use super::segment::Flaw;
use super::store::{Place, Revision, Store, run_blocking};
use crate::accounting::account::Account;
use crate::accounting::ranges::{Ranges, in_words, overlap};
use crate::accounting::shortfall::Shortfall;
use crate::error::{Result, refused};
use crate::inventory::{Inventory, Topic, TopicDetails, With};
use crate::made_with::MadeWith;
use crate::transfer::source::{FetchedBatches, Step};

/// Batches are collected up to about this size before they are passed on.
const FLUSH_BYTES: usize = 1 << 20;
/// How many partitions are read at a time, so that the target can write them concurrently.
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

/// A file that is missing, truncated or corrupt, and the offsets that this affects.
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
    /// Reads the manifest. `keys` are only needed to read encrypted files.
    ///
    /// # Errors
    /// The place has no manifest, or a damaged one.
    pub async fn open(place: Place, keys: Keys) -> Result<Self> {
        run_blocking(move || Self::open_blocking(place, keys)).await
    }

    fn open_blocking(place: Place, keys: Keys) -> Result<Self> {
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

    /// The keys to which its new files are encrypted.
    pub(crate) fn recipients(&self) -> &[Recipient] {
        &self.manifest.packing.recipients
    }

    /// The ACLs of groups and transactional ids.
    pub(crate) fn client_acls(&self) -> &BTreeSet<AclBinding> {
        &self.manifest.client_acls
    }

    pub fn topics(&self) -> Vec<String> {
        self.manifest.topics.keys().cloned().collect()
    }

    pub(super) fn stored(&self, name: &str) -> Result<&StoredTopic> {
        let list_topics = || kt_client::wording::brief(&self.topics());
        let stored = self.manifest.topics.get(name);
        stored.ok_or_else(|| refused(format!("the backup has no topic '{name}', only {}", list_topics())))
    }

    /// Returns a topic under its name in the backup, with the configs, ACLs, groups and schemas that were stored.
    pub(crate) fn topic(&self, name: &str) -> Result<Topic> {
        Ok(Topic {
            name: name.to_owned(),
            ..self.stored(name)?.source.clone()
        })
    }

    /// The name that a topic had in its cluster.
    pub(crate) fn original_name(&self, name: &str) -> Option<&str> {
        Some(&self.manifest.topics.get(name)?.source.name)
    }

    /// The details that the manifest has stored about a topic, or the defaults if the backup lacks the topic.
    pub(crate) fn facts(&self, name: &str) -> TopicDetails {
        self.manifest
            .topics
            .get(name)
            .map(|stored| stored.details.clone())
            .unwrap_or_default()
    }

    /// What the manifest records about a partition: its lost offsets, and how to recognize the source's log.
    pub(crate) fn account(&self, partition: TopicPartition) -> Account {
        self.manifest
            .view(partition)
            .map(|view| view.account())
            .unwrap_or_default()
    }

    /// Describes the topics as the source of a copy. Fails if the backup lacks a part that `with` requests.
    pub(crate) fn inventory(&self, names: &[String], with: With) -> Result<Inventory> {
        let topic = |name: &String| {
            let mut topic = self.topic(name)?;
            let lacks = |what| {
                refused(format!(
                    "the backup has no {what} of topic {name}; omit them from --with"
                ))
            };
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

    /// Returns the offsets that the backup should have but lacks: the losses at or after `from`, and the offsets that
    /// an interrupted run did not reach.
    pub(crate) fn gaps(&self, partition: &TopicPartition, from: i64) -> Vec<Shortfall> {
        let Some(view) = self.manifest.view(partition.clone()) else {
            return Vec::new();
        };

        let mut gaps = Vec::new();
        for lost in view.account().lost.within(&(from..i64::MAX)).iter() {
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

    /// The options of this backup, and of those that it was copied from.
    pub(crate) fn made_with(&self) -> MadeWith {
        MadeWith::parse(&format!("{} {}", self.manifest.origin, self.manifest.settings))
    }

    /// Returns an offset before which all records are older than `timestamp_ms`. It only looks at the manifest, so the
    /// offset is the end of a file. Returns `None` if not even the first file is known to be older.
    pub(crate) fn offset_at(&self, partition: TopicPartition, timestamp_ms: i64) -> Option<i64> {
        let view = self.manifest.view(partition)?;
        let segments = view.partition.segments.iter();

        // The timestamps of a file in format version 1 are unknown (`contents` is `None`), so the search ends there.
        let last_older_file = segments
            .map_while(|segment| segment.contents)
            .take_while(|contents| contents.newest_ms < timestamp_ms)
            .last()?;
        Some(last_older_file.end)
    }

    /// Starts up to [`READERS`] threads, which take the spans from a shared queue. They stop if the reader is dropped.
    pub(crate) fn read(&self, spans: Vec<Span>) -> Reader {
        kt_client::allocator::return_freed_memory();
        let (sender, receiver) = mpsc::channel(1);
        let thread_count = spans.len().min(READERS);
        let queue = Arc::new(Mutex::new(VecDeque::from(spans)));

        for _ in 0..thread_count {
            let backup = self.clone();
            let queue = queue.clone();
            let sender = sender.clone();

            // Nothing waits for the thread. Dropping its future does not stop it.
            drop(run_blocking(move || {
                if let Err(e) = backup.read_queued_spans(&queue, &sender) {
                    // Sending only fails if the reader is gone.
                    let _ = sender.blocking_send(Err(e));
                }
            }));
        }
        Reader(receiver)
    }

    fn read_queued_spans(&self, queue: &Mutex<VecDeque<Span>>, sender: &mpsc::Sender<Result<Step>>) -> Result {
        loop {
            let next_span = queue.lock().pop_front();
            match next_span {
                Some(span) if !sender.is_closed() => self.read_span(span, sender)?,
                _ => return Ok(()),
            }
        }
    }

    /// Reads a range of one partition, file by file.
    fn read_span(&self, span: Span, sender: &mpsc::Sender<Result<Step>>) -> Result {
        let Some(view) = self.manifest.view(span.partition) else {
            return Ok(());
        };
        let partition = &view.name;
        let requested = span.start..span.end.unwrap_or(view.offsets.end);
        let mut collector = BatchCollector {
            sender,
            partition,
            next_offset: requested.start,
            batches: Vec::new(),
            bytes: 0,
        };

        for (segment, file_offsets) in view.files() {
            let offsets = overlap(&file_offsets, &requested);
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
            // A failure of the store ends the read. A flaw in the file is only reported.
            match segment.open(&*self.store, &view.directory)? {
                Ok(file) => file.visit(&self.keys, |header, bytes| {
                    collector.add(bytes, header.next_offset().min(end));

                    let has_reached_end = header.next_offset() >= end;
                    !has_reached_end && !sender.is_closed()
                })?,
                Err(flaw) => {
                    let path = self.store.path(&segment.name(&view.directory));
                    collector.send(Step::Damaged(Damage {
                        partition: partition.clone(),
                        offsets,
                        path,
                        flaw,
                    }));
                }
            }
            collector.flush(end);
        }

        collector.flush(requested.end);
        Ok(())
    }
}

/// Collects the batches of a partition into `FetchedBatches`, whose offset ranges follow each other without gaps.
struct BatchCollector<'a> {
    sender: &'a mpsc::Sender<Result<Step>>,
    partition: &'a TopicPartition,
    /// The offset at which the next `FetchedBatches` starts.
    next_offset: i64,
    batches: Vec<Bytes>,
    bytes: usize,
}

impl BatchCollector<'_> {
    /// Adds a batch that ends at offset `end`. A batch that ends before the requested offsets is skipped.
    fn add(&mut self, batch: Bytes, end: i64) {
        if end > self.next_offset {
            self.bytes += batch.len();
            self.batches.push(batch);
        }
        if self.bytes >= FLUSH_BYTES {
            self.flush(end);
        }
    }

    /// Sends the collected batches as the range up to offset `end`, even if there are none.
    fn flush(&mut self, end: i64) {
        if end <= self.next_offset {
            return;
        }

        let fetched = FetchedBatches {
            partition: self.partition.clone(),
            topic_id: uuid::Uuid::nil(),
            offsets: self.next_offset..end,
            batches: std::mem::take(&mut self.batches),
            in_transactions: Ranges::default(),
        };
        self.next_offset = end;
        self.bytes = 0;
        self.send(Step::FetchedBatches(fetched));
    }

    fn send(&self, step: Step) {
        // Sending only fails if the reader is gone. `read_span` notices that and stops.
        let _ = self.sender.blocking_send(Ok(step));
    }
}

/// Receives what the threads of [`Backup::read`] have read.
#[derive(Debug)]
pub(crate) struct Reader(mpsc::Receiver<Result<Step>>);

impl Reader {
    /// Returns [`Step::End`] once all threads have finished. Cancel safe.
    pub async fn next(&mut self) -> Result<Step> {
        self.0.recv().await.unwrap_or(Ok(Step::End))
    }
}
