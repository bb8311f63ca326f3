//! Gathers batches into parts, stores those side by side, and replaces the manifest when all are stored.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use kt_formats::TopicPartition;
use kt_formats::record::{Batch, NO_PRODUCER_EPOCH, NO_PRODUCER_ID, NO_SEQUENCE, batch};

use super::care::Pruned;
use super::claim::Claim;
use super::manifest::{Manifest, Partition, Stored};
use super::segment::{Contents, Segment};
use super::store::{MANIFEST, aside};
use crate::accounting::account::Account;
use crate::catalog::Catalog;
use crate::error::{Error, Result, about};
use crate::inventory::{Facts, Topic};
use crate::transfer::shape::Piece;
use crate::transfer::sink::{SourcePartition, Written};

const PART_BYTES: usize = 8 << 20;
/// Of the parts that still grow. Beyond it, the largest is stored as it is.
const OPEN_BYTES: usize = 20 << 20;
/// Of all parts, also those on their way.
const HELD_BYTES: usize = 40 << 20;
const UPLOADS: usize = 8;
/// How often a manifest is written in which only the time of completeness has changed.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);
/// Pruning removes whole files, so a file ends when its records have moved on by a day.
pub(crate) const FILE_MS: i64 = 86_400_000;

/// Batches of one partition that are stored together.
struct Part {
    from: SourcePartition,
    base_offset: i64,
    /// The newest time in its first batch.
    first_ms: i64,
    contents: Contents,
    batches: Vec<Bytes>,
    bytes: usize,
}

struct Uploaded {
    from: SourcePartition,
    /// The size of the part in memory.
    bytes: usize,
    segment: Segment,
}

pub(crate) struct Writer {
    claim: Arc<Claim>,
    /// Its offsets are ahead of its files while there are parts.
    manifest: Manifest,
    names: Vec<String>,
    keep: Option<Duration>,
    open: HashMap<SourcePartition, Part>,
    open_bytes: usize,
    held_bytes: usize,
    ready: VecDeque<Part>,
    uploads: FuturesUnordered<BoxFuture<'static, Result<Uploaded>>>,
    uploading: HashSet<SourcePartition>,
    /// For each partition whose last file is of this run, the `first_ms` of that file.
    tails: HashMap<SourcePartition, i64>,
    commit: Option<BoxFuture<'static, Result>>,
    /// No manifest is written after it, since that would have a hole.
    failure: Option<Error>,
    /// When the manifest was last written, and its [`Manifest::content_hash`].
    last_commit: Option<(Instant, u64)>,
}

fn is_a_day_later(first_ms: i64, contents: Contents) -> bool {
    contents.newest_ms.saturating_sub(first_ms) > FILE_MS
}

impl Writer {
    pub(super) fn new(claim: Claim, manifest: Manifest, names: Vec<String>, keep: Option<Duration>) -> Self {
        Self {
            claim: Arc::new(claim),
            manifest,
            names,
            keep,
            open: HashMap::new(),
            open_bytes: 0,
            held_bytes: 0,
            ready: VecDeque::new(),
            uploads: FuturesUnordered::new(),
            uploading: HashSet::new(),
            tails: HashMap::new(),
            commit: None,
            failure: None,
            last_commit: None,
        }
    }

    fn stored(&mut self, topic: usize) -> &mut Stored {
        self.manifest.topics.entry(self.names[topic].clone()).or_default()
    }

    fn partition(&mut self, own: SourcePartition) -> &mut Partition {
        &mut self.stored(own.topic).partitions[own.number as usize]
    }

    pub fn has_room(&self) -> bool {
        self.held_bytes < HELD_BYTES
    }

    pub fn is_busy(&self) -> bool {
        !self.uploads.is_empty()
    }

    pub fn note(&mut self, from: SourcePartition, mut account: Account) {
        if let Some(mark) = account
            .mark
            .as_mut()
            .filter(|_| self.manifest.packing.encoding().is_encrypted())
        {
            mark.checksum = None;
        }
        self.partition(from).account = account;
    }

    pub fn note_schemas(&mut self, topic: usize, catalog: Catalog) -> Result {
        let added = self.stored(topic).add_schemas(catalog);
        added.inspect_err(|e| self.failure = Some(e.clone()))
    }

    pub fn note_configs(&mut self, topics: &[Topic], facts: &[Facts]) {
        for (index, (topic, facts)) in topics.iter().zip(facts).enumerate() {
            let stored = self.stored(index);
            stored.facts.cleanup = facts.cleanup.or(stored.facts.cleanup);
            stored.source.max_message_bytes = stored.source.max_message_bytes.max(topic.max_message_bytes);

            if topic.configs.is_some() {
                stored.source.configs.clone_from(&topic.configs);
            }
        }
    }

    pub fn note_groups(&mut self, topics: &[Topic], facts: &[Facts]) {
        for (index, (topic, facts)) in topics.iter().zip(facts).enumerate() {
            self.stored(index).set_groups(topic, facts);
        }
    }

    pub fn append(&mut self, from: SourcePartition, piece: &Piece) -> Result<Written> {
        if let (Some(bytes), Some(first)) = (&piece.batch, piece.runs.first()) {
            // The markers of transactions are not stored.
            let bytes = batch::with_producer(bytes, first.start, NO_PRODUCER_ID, NO_PRODUCER_EPOCH, NO_SEQUENCE);
            let contents = Contents::of(&Batch::parse(&bytes)?.expect("a piece has a whole batch"));
            self.gather(from, first.start, contents, bytes.into());
            self.start_uploads();
        }
        self.stored(from.topic).source.partitions[from.number as usize].end = piece.next;
        Ok(Written::of(from, piece))
    }

    fn gather(&mut self, from: SourcePartition, base_offset: i64, contents: Contents, batch: Bytes) {
        let is_full = |part: &Part| part.bytes + batch.len() > PART_BYTES || is_a_day_later(part.first_ms, contents);
        if self.open.get(&from).is_some_and(is_full) {
            self.seal(from);
        }
        let part = self
            .open
            .entry(from)
            .and_modify(|part| part.contents = part.contents.and(contents));
        let part = part.or_insert(Part {
            from,
            base_offset,
            first_ms: contents.newest_ms,
            contents,
            batches: Vec::new(),
            bytes: 0,
        });
        for total in [&mut part.bytes, &mut self.open_bytes, &mut self.held_bytes] {
            *total += batch.len();
        }
        part.batches.push(batch);
        while self.open_bytes > OPEN_BYTES
            && let Some(largest) = self.open.values().max_by_key(|part| part.bytes)
        {
            self.seal(largest.from);
        }
    }

    fn seal(&mut self, from: SourcePartition) {
        if let Some(part) = self.open.remove(&from) {
            self.open_bytes -= part.bytes;
            self.ready.push_back(part);
        }
    }

    /// Each partition has one under way at most, since the next may add to its file.
    fn start_uploads(&mut self) {
        while self.failure.is_none()
            && self.uploads.len() < UPLOADS
            && let Some(index) = self.ready.iter().position(|part| !self.uploading.contains(&part.from))
            && let Some(part) = self.ready.remove(index)
        {
            self.upload(part);
        }
    }

    /// The file that a part goes to, as it is so far.
    fn file_for(&mut self, part: &Part) -> Segment {
        let limit = self.claim.store.append_limit();
        if self
            .tails
            .get(&part.from)
            .is_some_and(|ms| !is_a_day_later(*ms, part.contents))
            && let Some(tail) = self.partition(part.from).segments.last()
            && tail.bytes + part.bytes as u64 <= limit
        {
            return tail.clone();
        }
        self.tails.insert(part.from, part.first_ms);
        Segment {
            base_offset: part.base_offset,
            encoding: self.manifest.packing.encoding(),
            run: (!self.claim.is_exclusive()).then_some(self.manifest.run),
            ..Segment::default()
        }
    }

    fn upload(&mut self, part: Part) {
        let mut segment = self.file_for(&part);
        let Part {
            from,
            contents,
            batches,
            bytes,
            ..
        } = part;
        let name = segment.name(&TopicPartition::new(self.names[from.topic].as_str(), from.number));
        let (claim, packing) = (self.claim.clone(), self.manifest.packing.clone());
        self.uploading.insert(from);
        self.uploads.push(aside(move || {
            let (position, chunks) = (
                segment.bytes,
                packing.pack(batches).map_err(about(&claim.store.path(&name)))?,
            );
            for chunk in &chunks {
                segment.bytes += chunk.len() as u64;
                segment.crc32c = crc32c::crc32c_append(segment.crc32c, chunk);
            }
            segment.contents = Some(segment.contents.map_or(contents, |earlier| earlier.and(contents)));
            claim.store.append(&name, position, chunks)?;
            Ok(Uploaded { from, bytes, segment })
        }));
    }

    /// Waits for a part. Cancel safe.
    pub async fn step(&mut self) -> Result {
        let Some(done) = self.uploads.next().await else {
            return Ok(());
        };
        let Uploaded { from, bytes, segment } = done.inspect_err(|e| self.failure = Some(e.clone()))?;
        let segments = &mut self.partition(from).segments;
        segments.pop_if(|last| last.base_offset == segment.base_offset);
        segments.push(segment);
        self.held_bytes -= bytes;
        self.uploading.remove(&from);
        self.start_uploads();
        Ok(())
    }

    async fn finish_commit(&mut self) -> Result {
        if let Some(commit) = &mut self.commit {
            if let Err(e) = commit.await {
                self.failure = Some(e);
            }
            self.commit = None;
        }
        self.failure.clone().map_or(Ok(()), Err)
    }

    /// Takes what is too old out of the manifest.
    fn expire(&mut self) -> Vec<Pruned> {
        let Some(keep) = self.keep else { return Vec::new() };
        let topics = &mut self.manifest.topics;

        self.names
            .iter()
            .filter_map(|name| Some(topics.get_mut(name)?.expire(name, keep)))
            .flatten()
            .collect()
    }

    /// Stores all that was appended, and returns what it has pruned. Cancel safe.
    pub async fn checkpoint(&mut self, may_prune: bool, is_last: bool) -> Result<Vec<Pruned>> {
        self.finish_commit().await?;
        self.ready.extend(std::mem::take(&mut self.open).into_values());
        self.open_bytes = 0;
        self.start_uploads();
        while self.is_busy() {
            self.step().await?;
        }

        let pruned = if may_prune { self.expire() } else { Vec::new() };
        let expired: Vec<String> = pruned.iter().flat_map(|partition| partition.files.clone()).collect();

        let claim = self.claim.clone();
        let hash = self
            .manifest
            .content_hash()
            .map_err(about(&claim.store.path(MANIFEST)))?;
        if !is_last
            && self
                .last_commit
                .is_some_and(|(at, last_hash)| last_hash == hash && at.elapsed() < IDLE_INTERVAL)
        {
            return Ok(pruned);
        }
        self.last_commit = Some((Instant::now(), hash));

        let manifest = self.manifest.to_bytes().map_err(about(&claim.store.path(MANIFEST)))?;
        self.commit = Some(aside(move || {
            claim.commit(manifest).and_then(|()| claim.delete(&expired))
        }));
        self.finish_commit().await?;
        Ok(pruned)
    }
}
