//! Where the source's schemas are read: from its registry, or from the topic in which that registry stores them.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::sync::Arc;

use kt_formats::boxed;
use kt_schemas::client::{Client, ClientError, Reference, SchemaText, Setting, Version};
use kt_schemas::framing::SchemaId;
use serde::Deserialize;
use serde_json::Value;

use super::register::parse;
use crate::SCHEMAS_TOPIC;
use crate::catalog::Catalog;
use crate::error::{Error, Result, refused};
use crate::inventory::With;
use crate::transfer::sink::{OffsetRange, SourcePartition};
use crate::transfer::source::{Kind, Source};

#[derive(Clone, Debug)]
pub enum Origin<'a> {
    Registry(&'a Client),
    Topic(Rc<SchemasTopic>),
}

/// What the records of a `_schemas` topic say.
#[derive(Debug, Default)]
pub struct SchemasTopic {
    /// By subject and version number.
    versions: BTreeMap<(String, i64), StoredVersion>,
    /// Every schema that the topic has had, because records may outlive its versions.
    by_id: HashMap<u32, SchemaText>,
    /// The compatibility level of each subject. `None` stands for all others.
    levels: HashMap<Option<String>, String>,
    parsed: RefCell<HashMap<u32, Option<Arc<kt_schemas::Schema>>>>,
}

#[derive(Debug)]
struct StoredVersion {
    version: Version,
    is_deleted: bool,
}

/// The fields of all keys in the topic.
#[derive(Deserialize)]
struct Key {
    keytype: String,
    subject: Option<String>,
    version: Option<i64>,
}

impl SchemasTopic {
    /// Returns `None` if the cluster or the backup lacks the topic, or if the user cannot read it.
    ///
    /// # Errors
    /// The cluster does not respond, or the backup cannot be read.
    #[boxed(?Send)]
    pub async fn read(source: &Source) -> Result<Option<Self>> {
        if matches!(&source.0, Kind::Backup(backup) if backup.topic(SCHEMAS_TOPIC).is_err()) {
            return Ok(None);
        }

        match Self::replay(source).await {
            Err(Error::Topics(_)) => Ok(None),
            Err(Error::Kafka(e)) if e.is_authorization() => Ok(None),
            result => result.map(Some),
        }
    }

    async fn replay(source: &Source) -> Result<Self> {
        let names = [SCHEMAS_TOPIC.to_owned()];
        let topics = source.survey(&names, With::default(), &|_| {}).await?.topics;
        let ranges: Vec<_> = SourcePartition::all(&topics)
            .map(|partition| OffsetRange {
                partition,
                offsets: partition.offsets(&topics),
            })
            .collect();

        let mut state = Self::default();
        let mut scan = source.scan(&ranges, &topics)?;
        while let Some(fetched) = scan.next_load().await? {
            fetched.visit(|record| {
                let key = record.key.and_then(|key| serde_json::from_slice(key).ok());
                let value = record.value.and_then(|value| serde_json::from_slice(value).ok());

                if let Some(key) = key {
                    state.apply(key, &value.unwrap_or(Value::Null));
                }
            })?;
        }
        Ok(state)
    }

    /// `value` is null for a tombstone.
    fn apply(&mut self, key: Key, value: &Value) {
        match (key.keytype.as_str(), key.subject) {
            ("CONFIG", subject) => {
                self.levels.remove(&subject);
                if let Some(level) = value["compatibilityLevel"].as_str() {
                    self.levels.insert(subject, level.to_owned());
                }
            }
            ("SCHEMA", Some(subject)) => self.set_version(subject, key.version.unwrap_or(0), value),
            ("DELETE_SUBJECT", Some(subject)) => {
                let last = value["version"].as_i64().unwrap_or(0).max(0);
                for (_, stored) in self.versions.range_mut((subject.clone(), 0)..=(subject, last)) {
                    stored.is_deleted = true;
                }
            }
            _ => {}
        }
    }

    fn set_version(&mut self, subject: String, number: i64, value: &Value) {
        let key = (subject.clone(), number);
        let id = value["id"].as_u64().and_then(|id| u32::try_from(id).ok());

        // A version that was deleted permanently stays known, because other schemas may have referred to it.
        let (Some(id), Some(schema)) = (id, text_in(value)) else {
            self.versions.entry(key).and_modify(|stored| stored.is_deleted = true);
            return;
        };

        self.by_id.insert(id, schema.clone());
        let stored = StoredVersion {
            version: Version {
                subject,
                version: number,
                id,
                schema,
            },
            is_deleted: value["deleted"] == true,
        };
        self.versions.insert(key, stored);
    }

    fn live_versions(&self) -> impl Iterator<Item = &Version> {
        let live = self.versions.values().filter(|stored| !stored.is_deleted);

        live.map(|stored| &stored.version)
    }

    pub(super) fn text(&self, id: u32) -> Option<&SchemaText> {
        self.by_id.get(&id)
    }
}

fn text_in(value: &Value) -> Option<SchemaText> {
    Some(SchemaText {
        kind: value["schemaType"].as_str().unwrap_or("AVRO").parse().ok()?,
        text: value["schema"].as_str()?.to_owned(),
        references: Reference::read_all(&value["references"]).unwrap_or_default(),
    })
}

impl Origin<'_> {
    /// The versions of a subject that are not deleted. A missing subject has none.
    pub(super) fn versions(&self, subject: &str) -> Result<Vec<Version>> {
        match self {
            Self::Registry(registry) => {
                let mut versions = Vec::new();
                for number in ClientError::if_found(registry.versions(subject))?.unwrap_or_default() {
                    versions.extend(ClientError::if_found(registry.version(subject, &number.to_string()))?);
                }
                Ok(versions)
            }
            Self::Topic(topic) => {
                let versions = topic.live_versions().filter(|version| version.subject == subject);
                Ok(versions.cloned().collect())
            }
        }
    }

    /// A version of a subject, even if it is deleted.
    pub(super) fn any_version(&self, subject: &str, number: i64) -> Result<Version> {
        match self {
            Self::Registry(registry) => Ok(registry.any_version(subject, number)?),
            Self::Topic(topic) => match topic.versions.get(&(subject.to_owned(), number)) {
                Some(stored) => Ok(stored.version.clone()),
                None => Err(refused(format!(
                    "topic {SCHEMAS_TOPIC} of the source lacks version {number} of subject {subject}"
                ))),
            },
        }
    }

    /// `subject` is that of the record in which the id was found.
    pub(super) fn text(&self, id: u32, subject: &str) -> Result<Option<SchemaText>> {
        match self {
            Self::Registry(registry) => Ok(ClientError::if_found(
                registry.text_of(&SchemaId::Id(id), Some(subject)),
            )?),
            Self::Topic(topic) => Ok(topic.text(id).cloned()),
        }
    }

    /// Like [`Self::text`], but parsed with its references.
    pub(super) fn schema(&self, id: u32, subject: &str) -> Result<Option<Arc<kt_schemas::Schema>>> {
        let topic = match self {
            Self::Registry(registry) => {
                return Ok(ClientError::if_found(
                    registry.schema_of(&SchemaId::Id(id), Some(subject)),
                )?);
            }
            Self::Topic(topic) => topic,
        };
        if let Some(parsed) = topic.parsed.borrow().get(&id) {
            return Ok(parsed.clone());
        }

        let mut catalog = Catalog::default();
        catalog.add_id(self, id, subject)?;

        let index = catalog.schemas.iter().position(|schema| schema.id == id);
        let parsed = index.and_then(|index| parse(&catalog.schemas, index)).map(Arc::new);
        topic.parsed.borrow_mut().insert(id, parsed.clone());
        Ok(parsed)
    }

    pub(super) fn subjects_of(&self, id: u32) -> Vec<String> {
        match self {
            // Some registries do not support this request, and some users lack the permission.
            Self::Registry(registry) => registry.subjects_of(id).unwrap_or_default(),
            Self::Topic(topic) => {
                let versions = topic.live_versions().filter(|version| version.id == id);
                versions.map(|version| version.subject.clone()).collect()
            }
        }
    }

    /// The compatibility level that applies to a subject, if it can be read.
    pub(super) fn level(&self, subject: &str) -> Option<String> {
        match self {
            Self::Registry(registry) => registry.setting(Setting::Compatibility, Some(subject)).ok(),
            Self::Topic(topic) => {
                let level = topic.levels.get(&Some(subject.to_owned()));
                level.or(topic.levels.get(&None)).cloned()
            }
        }
    }
}
