//! The format of `manifest.json`, which lists a backup's topics, partitions and files.
//!
//! A [`Manifest`] has a [`StoredTopic`] for each topic, which has a [`Partition`] for each partition, which lists its
//! files of record batches ([`Segment`]s). A *run* is one execution of `kt backup` or `kt copy` that adds to the
//! backup.
//!
//! The serde names and the order of the fields are a stored format, because the checksum covers the serialized form.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::hash::{DefaultHasher, Hasher};
use std::ops::Range;

use bytes::Bytes;
use kt_client::admin::AclBinding;
use kt_formats::TopicPartition;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

use super::packing::Packing;
use super::segment::Segment;
use super::store::{MANIFEST, Revision, Store};
use crate::accounting::account::Account;
use crate::accounting::purges;
use crate::error::{Error, Result, about};
use crate::inventory::{Topic, TopicDetails};

/// The newest format version. The checksum is computed from the parsed types, so an older kt that drops an unknown
/// field would see a mismatch. A new field therefore needs a new version.
const VERSION: u64 = 7;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Manifest {
    /// The id of the source cluster.
    pub origin: String,
    /// The ranges, filters and masks that the backup was made with.
    pub settings: String,
    /// A random number that identifies the run which wrote this manifest.
    #[serde(default)]
    pub run: u32,
    /// How new files are compressed and encrypted.
    #[serde(default)]
    pub packing: Packing,
    /// The topics, by their names in the backup.
    pub topics: BTreeMap<String, StoredTopic>,
    /// The ACLs of groups and transactional ids that concern the topics' clients.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub client_acls: BTreeSet<AclBinding>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct StoredTopic {
    /// The topic under its name in the source cluster. Its partitions have the offsets that have been backed up.
    pub source: Topic,
    /// More about the topic: its cleanup policy, replication factor, share groups, schemas in use, and the metadata of
    /// committed offsets.
    #[serde(default, rename = "facts")]
    pub details: TopicDetails,
    pub partitions: Vec<Partition>,
    /// The topic name in the paths of its files, if that is not its name in the backup. Files never move, but a topic
    /// gives up its name to one that has replaced it in the source.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directory: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Partition {
    /// The end offset that the last run intended to reach.
    pub goal: i64,
    /// For a compacted topic whose records also expire, the last known log start offset of the source. Only records
    /// before it may be pruned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source_start: Option<i64>,
    /// The files, in the order of their offsets.
    pub segments: Vec<Segment>,
    /// The offsets that were lost, and the evidence by which the next run recognizes the source's log.
    #[serde(flatten)]
    pub account: Account,
}

/// The top level of the JSON file. `backup` is the [`Manifest`], and `crc32c` is its checksum.
#[derive(Serialize, Deserialize)]
struct Envelope<T> {
    version: u64,
    crc32c: Option<u32>,
    backup: Option<T>,
}

/// A partition together with its name and its offsets, which the manifest stores with the topic.
pub(super) struct PartitionView<'a> {
    pub name: TopicPartition,
    /// The name of the directory with its files.
    pub directory: TopicPartition,
    pub offsets: Range<i64>,
    pub partition: &'a Partition,
    topic: &'a Topic,
}

/// The checksum of the compact JSON, so that reformatting the file does not invalidate it.
fn checksum(content: &impl Serialize) -> serde_json::Result<u32> {
    let mut crc = crc32c::Crc32cWriter::new(std::io::sink());
    serde_json::to_writer(std::io::BufWriter::new(&mut crc), content)?;
    Ok(crc.crc32c())
}

/// The checksum of format version 1. It sorts the keys, which needs the whole manifest as a JSON tree in memory.
fn sorted_checksum(json: &str) -> serde_json::Result<u32> {
    let mut content: Value = serde_json::from_str(json)?;
    content.sort_all_objects();
    checksum(&content)
}

impl Manifest {
    /// Reads and validates the manifest. Returns `None` if the store has no manifest.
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
        let mut manifest: Self = serde_json::from_str(json).map_err(|e| damaged(&e))?;
        let crc = if file.version == 1 {
            sorted_checksum(json)
        } else {
            checksum(&manifest)
        };
        if file.crc32c != Some(crc.map_err(|e| damaged(&e))?) {
            return Err(damaged(&"its checksum does not match"));
        }

        for (name, stored) in &manifest.topics {
            // Topic names become paths, so an invalid name could lead out of the backup.
            for name in [name.as_str(), stored.directory_name(name)] {
                kt_formats::topic_name::validate(name).map_err(|e| damaged(&e))?;
            }
            if stored.partitions.len() != stored.source.partitions.len() {
                return Err(damaged(&format!("the partitions of {name} are inconsistent")));
            }
        }

        if file.version < 4 {
            manifest.give_names_to_live_topics();
        }
        Ok(Some((manifest, revision)))
    }

    /// The oldest format version that has all the fields in use, so that earlier releases can restore most backups.
    fn version(&self) -> u64 {
        if !self.client_acls.is_empty() {
            return VERSION;
        }

        self.topics.values().map(StoredTopic::version).max().unwrap_or(2)
    }

    /// A hash that shows whether the topics have changed. It ignores the value of `complete_ms`, which advances even if
    /// no records arrive.
    pub fn content_hash(&self) -> serde_json::Result<u64> {
        let mut hasher = DefaultHasher::new();

        for mut stored in self.topics.values().cloned() {
            for partition in &mut stored.partitions {
                if let Some(complete_ms) = &mut partition.account.complete_ms {
                    *complete_ms = 0;
                }
            }
            hasher.write(&serde_json::to_vec(&stored)?);
        }

        hasher.write(&serde_json::to_vec(&self.client_acls)?);
        Ok(hasher.finish())
    }

    pub fn to_bytes(&self) -> serde_json::Result<Bytes> {
        let file = Envelope {
            version: self.version(),
            crc32c: Some(checksum(self)?),
            backup: Some(self),
        };

        let mut bytes = Vec::new();
        // Indenting with tabs makes the file a quarter smaller than with spaces.
        let tabs = serde_json::ser::PrettyFormatter::with_indent(b"\t");
        file.serialize(&mut serde_json::Serializer::with_formatter(&mut bytes, tabs))?;
        bytes.push(b'\n');
        Ok(bytes.into())
    }

    pub fn view(&self, name: TopicPartition) -> Option<PartitionView<'_>> {
        let stored = self.topics.get(&*name.topic)?;
        let index = name.partition as usize;
        Some(PartitionView {
            offsets: stored.source.partitions.get(index)?.clone(),
            partition: stored.partitions.get(index)?,
            directory: TopicPartition::new(stored.directory_name(&name.topic), name.partition),
            topic: &stored.source,
            name,
        })
    }

    /// The partitions of a topic.
    pub fn views<'a>(&'a self, topic: &'a str) -> impl Iterator<Item = PartitionView<'a>> {
        (0..).map_while(move |number| self.view(TopicPartition::new(topic, number)))
    }
}

impl StoredTopic {
    /// The topic name in the paths of its files. `name` is its name in the backup.
    pub fn directory_name<'a>(&'a self, name: &'a str) -> &'a str {
        self.directory.as_deref().unwrap_or(name)
    }

    /// The oldest format version that has all the fields which this topic uses.
    fn version(&self) -> u64 {
        let details = &self.details;
        let needs_version_5 = !details.cleanup_configs.is_empty()
            || details.access.is_some()
            || details.may_lack_groups
            || !details.usage.levels.is_empty();
        let needs_version_4 = details.replication_factor.is_some()
            || !details.inherited_configs.is_empty()
            || self.directory.is_some()
            || self.partitions.iter().any(|partition| partition.source_start.is_some());

        if !details.usage.doubtful_schemas.is_empty() {
            6
        } else if needs_version_5 {
            5
        } else if needs_version_4 {
            4
        } else if !details.offset_metadata.is_empty() {
            3
        } else {
            2
        }
    }
}

impl PartitionView<'_> {
    /// The partition's account, without the losses that are purges of Kafka Streams. Releases up to version 3 of the
    /// manifest have recorded those, too.
    pub fn account(&self) -> Account {
        let mut account = self.partition.account.clone();
        if let Some(end) = purges::consumed_end(self.topic, self.name.partition) {
            account.forget_losses_before(end);
        }
        account
    }

    /// Returns each file with the range of offsets that it covers.
    pub fn files(&self) -> impl Iterator<Item = (&Segment, Range<i64>)> {
        let segments = &self.partition.segments;
        let partition_end = self.offsets.end;

        segments.iter().enumerate().map(move |(index, segment)| {
            let end = match segment.contents {
                Some(contents) => contents.end,
                // Format version 1 does not store the end of a file, so there a file reaches up to the next one.
                None => segments.get(index + 1).map_or(partition_end, |next| next.base_offset),
            };
            (segment, segment.base_offset..end)
        })
    }

    /// The offsets that the last run did not reach, if it was interrupted.
    pub fn unreached(&self) -> Option<Range<i64>> {
        (self.offsets.end < self.partition.goal).then_some(self.offsets.end..self.partition.goal)
    }
}
