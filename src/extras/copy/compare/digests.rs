//! Reads a partition as the hashes of its records, so that two logs can be compared without holding their records.

use std::collections::VecDeque;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash, Hasher};

use kt_client::admin::{IsolationLevel, OffsetSpec};
use kt_formats::record::Record;
use kt_records::{Cause, Gap};

use crate::cluster::survey;
use crate::error::{Result, refused};
use crate::inventory::Topic;
use crate::transfer::shape::Shaper;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Scan, Source, Step};

/// What a comparison keeps of one record.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Digest {
    pub offset: i64,
    pub timestamp: i64,
    /// The hash of the key, the value, the headers and the timestamp.
    pub record: u64,
    /// The hash of the key.
    pub key: u64,
    /// The same without the schema id that a copy may translate.
    pub bare_key: u64,
    pub has_key: bool,
    pub has_long_key: bool,
    /// The hash of the key and the value, without the schema ids that a copy may translate.
    pub content: u64,
    pub is_tombstone: bool,
}

/// Splits off the first five bytes if they look like a schema registry's prefix: a zero byte and a schema id.
fn split_schema_id(bytes: Option<&[u8]>) -> (&[u8], Option<&[u8]>) {
    match bytes {
        Some(framed @ [0, _, _, _, _, _, ..]) => (&framed[..5], Some(&framed[5..])),
        other => (&[], other),
    }
}

pub(crate) fn may_have_schema_id(bytes: Option<&[u8]>) -> bool {
    !split_schema_id(bytes).0.is_empty()
}

/// Which keys may get another schema id in the target. The id must then not count when the keys are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeyIds {
    Kept,
    Translated,
    /// Keys of eight bytes are serialized numbers, which may differ only in their first five bytes.
    TranslatedExceptInLongs,
}

impl KeyIds {
    fn may_change(self, is_long: bool) -> bool {
        match self {
            Self::Kept => false,
            Self::Translated => true,
            Self::TranslatedExceptInLongs => !is_long,
        }
    }

    /// Hashes a key so that it can be found in the target.
    pub fn hash(self, key: Option<&[u8]>) -> u64 {
        let key = if self.may_change(is_long(key)) {
            split_schema_id(key).1
        } else {
            key
        };

        BuildHasherDefault::<DefaultHasher>::new().hash_one(key)
    }
}

fn is_long(key: Option<&[u8]>) -> bool {
    key.is_some_and(|key| key.len() == size_of::<i64>())
}

impl Digest {
    /// See [`KeyIds::hash`].
    pub fn key_for(&self, ids: KeyIds) -> u64 {
        if ids.may_change(self.has_long_key) {
            self.bare_key
        } else {
            self.key
        }
    }

    pub fn of(record: &Record<'_>) -> Self {
        let (key_id, bare_key) = split_schema_id(record.key);
        let (value_id, bare_value) = split_schema_id(record.value);
        let key = KeyIds::Kept.hash(record.key);

        let mut hasher = DefaultHasher::new();
        (bare_key, bare_value).hash(&mut hasher);
        let content = hasher.finish();

        // The same hasher continues, so the hash of the record includes the content.
        (key_id, value_id, record.timestamp).hash(&mut hasher);
        for header in record.headers {
            (header.key, header.value).hash(&mut hasher);
        }
        Self {
            offset: record.offset,
            timestamp: record.timestamp,
            record: hasher.finish(),
            content,
            key,
            bare_key: if key_id.is_empty() {
                key
            } else {
                KeyIds::Translated.hash(record.key)
            },
            has_key: record.key.is_some(),
            has_long_key: is_long(record.key),
            is_tombstone: record.value.is_none(),
        }
    }
}

/// A range of offsets in one partition, in either the source or the target of a copy.
pub(crate) struct Log<'a> {
    /// The cluster or the backup to read from.
    pub source: &'a Source,
    pub topics: &'a [Topic],
    pub range: OffsetRange,
    /// If set, the records are filtered and changed as in a copy before they are hashed.
    pub shaper: Option<&'a Shaper<'a>>,
}

/// Reads the digests of a [`Log`] in order.
pub(crate) struct Digests<'a> {
    scan: Scan,
    shaper: Option<&'a Shaper<'a>>,
    ready: VecDeque<Digest>,
    /// A message for each damaged file of a backup that was skipped.
    pub damage: Vec<String>,
    /// Whether records that retention deletes during the scan are skipped. Otherwise they are an error.
    skips_deleted: bool,
}

/// The offsets of each partition that can be read, which excludes those behind an open transaction. Empty partitions
/// are left out.
pub(crate) async fn committed_ranges(
    source: &Source,
    topics: &[Topic],
    partitions: impl Iterator<Item = SourcePartition>,
) -> Result<Vec<OffsetRange>> {
    let mut ranges: Vec<_> = partitions
        .map(|partition| OffsetRange {
            partition,
            offsets: partition.offsets(topics),
        })
        .filter(|range| !range.offsets.is_empty())
        .collect();

    if let Some(admin) = source.admin() {
        let names: Vec<_> = ranges.iter().map(|range| range.partition.named(topics)).collect();
        let ends = survey::offsets(admin, names, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;

        for OffsetRange { partition, offsets } in &mut ranges {
            offsets.end = offsets.end.min(ends[&partition.named(topics)]);
        }
    }
    Ok(ranges)
}

impl<'a> Log<'a> {
    pub fn open(&self) -> Result<Digests<'a>> {
        let scan = self.source.scan(std::slice::from_ref(&self.range), self.topics)?;
        Ok(Digests {
            scan,
            shaper: self.shaper,
            ready: VecDeque::new(),
            damage: Vec::new(),
            skips_deleted: false,
        })
    }

    /// Like [`Self::open`], but records that retention deletes meanwhile are no error.
    pub fn open_tolerantly(&self) -> Result<Digests<'a>> {
        Ok(Digests {
            skips_deleted: true,
            ..self.open()?
        })
    }
}

impl Digests<'_> {
    /// Returns `None` at the end of the range.
    pub async fn next(&mut self) -> Result<Option<Digest>> {
        while self.ready.is_empty() {
            match self.scan.next().await? {
                Step::FetchedBatches(mut fetched) => {
                    if let Some(shaper) = self.shaper
                        && shaper.looks_at_records()
                    {
                        // The shaper notes which masks have applied to a record, which is of no interest here.
                        let mut mask_hits = vec![false; shaper.masks.len()];
                        let pieces = shaper.shape(&fetched, &mut mask_hits)?;
                        fetched.batches = pieces.into_iter().filter_map(|piece| piece.batch).collect();
                    }
                    fetched.visit(|record| self.ready.push_back(Digest::of(record)))?;
                }
                Step::Damaged(damage) => self.damage.push(damage.to_string()),
                Step::Missing(Gap::Offsets {
                    cause: Cause::Deleted, ..
                }) if self.skips_deleted => {}
                Step::Missing(gap) => return Err(refused(format!("cannot compare all records: {gap}"))),
                // Changes of topics are reported only while a source is followed.
                Step::Changed(_) => {}
                Step::End => break,
            }
        }
        Ok(self.ready.pop_front())
    }
}
