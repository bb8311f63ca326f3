//! The format of `manifest.json`.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::hash::{DefaultHasher, Hasher};
use std::ops::Range;

use bytes::Bytes;
use kt_formats::TopicPartition;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

use super::packing::Packing;
use super::segment::Segment;
use super::store::{MANIFEST, Revision, Store};
use crate::accounting::account::Account;
use crate::error::{Error, Result, about};
use crate::inventory::{Facts, Topic};

/// The checksum covers the fields of these types, so a new field takes a new version.
const VERSION: u64 = 3;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Manifest {
    /// The id of the cluster that it comes from.
    pub origin: String,
    /// The ranges, filters and masks that it was made with.
    pub settings: String,
    /// A random number of the run that has written it.
    #[serde(default)]
    pub run: u32,
    #[serde(default)]
    pub packing: Packing,
    /// By their names in the backup.
    pub topics: BTreeMap<String, Stored>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Stored {
    /// With its name in the cluster, and the offsets that have been read.
    pub source: Topic,
    #[serde(default)]
    pub facts: Facts,
    pub partitions: Vec<Partition>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Partition {
    /// The end that the last run set out for.
    pub goal: i64,
    pub segments: Vec<Segment>,
    #[serde(flatten)]
    pub account: Account,
}

#[derive(Serialize, Deserialize)]
struct Envelope<T> {
    version: u64,
    crc32c: Option<u32>,
    backup: Option<T>,
}

/// A partition, with what its topic says about it.
pub(super) struct View<'a> {
    pub name: TopicPartition,
    pub offsets: Range<i64>,
    pub partition: &'a Partition,
}

/// Independent of white space.
fn checksum(content: &impl Serialize) -> serde_json::Result<u32> {
    let mut sum = crc32c::Crc32cWriter::new(std::io::sink());
    serde_json::to_writer(std::io::BufWriter::new(&mut sum), content)?;
    Ok(sum.crc32c())
}

/// Version 1 sorts the keys, for which the whole manifest has to be a tree in memory.
fn sorted_checksum(json: &str) -> serde_json::Result<u32> {
    let mut content: Value = serde_json::from_str(json)?;
    content.sort_all_objects();
    checksum(&content)
}

impl Manifest {
    /// `None` if the store has none.
    pub fn read(store: &dyn Store) -> Result<Option<(Self, Revision)>> {
        let Some((bytes, revision)) = store.manifest()? else {
            return Ok(None);
        };
        let path = store.path(MANIFEST);
        let damaged = |why: &dyn Display| Error::Damaged {
            path: path.clone(),
            why: why.to_string(),
            advice: "use another copy of it",
        };
        let text = kt_formats::text::decode_keeping_line_ends(&bytes).map_err(|e| damaged(&e))?;
        drop(bytes);
        let file: Envelope<&RawValue> = serde_json::from_str(&text).map_err(|e| damaged(&e))?;
        if file.version > VERSION {
            return Err(about(&path)(format!(
                "it has version {}, which needs a newer kt",
                file.version
            )));
        }
        let json = file.backup.map_or("null", RawValue::get);
        let manifest: Self = serde_json::from_str(json).map_err(|e| damaged(&e))?;
        let sum = if file.version == 1 {
            sorted_checksum(json)
        } else {
            checksum(&manifest)
        };
        if file.crc32c != Some(sum.map_err(|e| damaged(&e))?) {
            return Err(damaged(&"its checksum does not match"));
        }
        for (name, stored) in &manifest.topics {
            // Names become paths.
            kt_formats::topic_name::validate(name).map_err(|e| damaged(&e))?;
            if stored.partitions.len() != stored.source.partitions.len() {
                return Err(damaged(&format!("the partitions of {name} are inconsistent")));
            }
        }
        Ok(Some((manifest, revision)))
    }

    /// The oldest version that has all fields in use, so that earlier releases can restore most backups.
    fn version(&self) -> u64 {
        let has_offset_metadata = self
            .topics
            .values()
            .any(|stored| !stored.facts.offset_metadata.is_empty());
        if has_offset_metadata { VERSION } else { 2 }
    }

    /// A hash of all but the times of completeness, which advance even if nothing happens.
    pub fn content_hash(&self) -> serde_json::Result<u64> {
        let mut hasher = DefaultHasher::new();

        for mut stored in self.topics.values().cloned() {
            for partition in &mut stored.partitions {
                partition.account.complete_ms = partition.account.complete_ms.and(Some(0));
            }
            hasher.write(&serde_json::to_vec(&stored)?);
        }
        Ok(hasher.finish())
    }

    pub fn to_bytes(&self) -> serde_json::Result<Bytes> {
        let file = Envelope {
            version: self.version(),
            crc32c: Some(checksum(self)?),
            backup: Some(self),
        };
        let mut bytes = Vec::new();
        // Tabs make it a quarter smaller than spaces.
        let tabs = serde_json::ser::PrettyFormatter::with_indent(b"\t");
        file.serialize(&mut serde_json::Serializer::with_formatter(&mut bytes, tabs))?;
        bytes.push(b'\n');
        Ok(bytes.into())
    }

    pub fn view(&self, name: TopicPartition) -> Option<View<'_>> {
        let (stored, n) = (self.topics.get(&*name.topic)?, name.partition as usize);
        Some(View {
            offsets: stored.source.partitions.get(n)?.clone(),
            partition: stored.partitions.get(n)?,
            name,
        })
    }

    /// The partitions of a topic.
    pub fn views<'a>(&'a self, topic: &'a str) -> impl Iterator<Item = View<'a>> {
        (0..).map_while(move |n| self.view(TopicPartition::new(topic, n)))
    }
}

impl View<'_> {
    /// Each file, with the offsets that it may have.
    pub fn files(&self) -> impl Iterator<Item = (&Segment, Range<i64>)> {
        let segments = &self.partition.segments;
        let bounds = segments
            .iter()
            .skip(1)
            .map(|next| next.base_offset)
            .chain([self.offsets.end]);
        segments.iter().zip(bounds).map(|(segment, bound)| {
            let end = segment.contents.map_or(bound, |contents| contents.end);
            (segment, segment.base_offset..end)
        })
    }

    /// What a run that was cut short has not reached.
    pub fn unreached(&self) -> Option<Range<i64>> {
        (self.offsets.end < self.partition.goal).then_some(self.offsets.end..self.partition.goal)
    }
}
