//! The schemas that the records of a topic need.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};

use kt_formats::record::Record;
use serde::{Deserialize, Serialize};

use crate::error::{Result, refused};
use crate::inventory::{Facts, Schema, Topic};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Side {
    Key,
    Value,
}

impl Side {
    pub(crate) const BOTH: [Self; 2] = [Self::Key, Self::Value];

    pub(crate) fn of<'a>(self, record: &Record<'a>) -> Option<&'a [u8]> {
        match self {
            Self::Key => record.key,
            Self::Value => record.value,
        }
    }
}

impl fmt::Display for Side {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Key { "key" } else { "value" })
    }
}

/// The schema id that a key or a value seems to begin with.
pub(crate) fn id_of(bytes: &[u8]) -> Option<u32> {
    Some(u32::from_be_bytes(*bytes.strip_prefix(&[0])?.first_chunk()?))
}

/// Takes schemas along with the records that name them. Topics have their index in the inventory.
pub trait Carrier: Debug {
    /// The schema id that a key or a value gets in the target, if that is another one.
    ///
    /// # Errors
    /// Why the record cannot be copied.
    fn new_id(&self, topic: usize, side: Side, record: &Record<'_>) -> Result<Option<u32>, String>;

    /// Whether a record of the topic has got another id.
    fn has_translated(&self, _topic: usize) -> bool {
        false
    }

    /// In a dry run, the ids of the schemas that the target's registry lacks.
    fn lacking(&self, _topic: usize) -> Vec<u32> {
        Vec::new()
    }

    /// What is known so far.
    fn catalog(&self, _topic: usize) -> Option<Catalog> {
        None
    }
}

/// What the subjects of the schemas do not tell.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Usage {
    /// The ids that were found in records, other than those of the topic's own subjects.
    pub ids: BTreeSet<(Side, u32)>,
    /// By subject and id, the schemas that records need, but that must not become versions of their subject.
    pub retired: BTreeSet<(String, u32)>,
}

#[derive(Clone, Debug, Default)]
pub struct Catalog {
    /// Each after those that it refers to.
    pub(crate) schemas: Vec<Schema>,
    pub(crate) usage: Usage,
}

impl Schema {
    pub(crate) fn key(&self) -> (String, u32) {
        (self.subject.clone(), self.id)
    }
}

impl Catalog {
    pub(crate) fn of(topic: &Topic, facts: &Facts) -> Self {
        Self {
            schemas: topic.schemas.clone().unwrap_or_default(),
            usage: facts.usage.clone(),
        }
    }

    pub(crate) fn is_retired(&self, schema: &Schema) -> bool {
        self.usage.retired.contains(&schema.key())
    }

    /// Adds what the registry has now. Nothing is dropped, since stored records need it. A subject that is gone as a whole
    /// stays as it was, so that a restore brings it back.
    pub(crate) fn merge(&mut self, now: Self) -> Result {
        for schema in &now.schemas {
            if self
                .schemas
                .iter()
                .any(|old| old.id == schema.id && old.text != schema.text)
            {
                return Err(refused(format!(
                    "schema id {} of subject {} is not the schema that the records in the backup were written \
                     with: this is a different registry, or it was recreated; check --from-registry, or choose another directory",
                    schema.id, schema.subject
                )));
            }
            let is_known = if now.is_retired(schema) {
                self.has(schema)
            } else {
                self.schemas.contains(schema)
            };
            if !is_known {
                self.usage.retired.extend(now.is_retired(schema).then(|| schema.key()));
                self.schemas.push(schema.clone());
            }
        }
        let current = Vec::from_iter(now.schemas.iter().filter(|schema| !now.is_retired(schema)));
        for schema in &self.schemas {
            let mut versions = current.iter().filter(|own| own.subject == schema.subject).peekable();
            match (versions.peek().is_some(), versions.any(|own| own.id == schema.id)) {
                (true, true) => self.usage.retired.remove(&schema.key()),
                (true, false) => self.usage.retired.insert(schema.key()),
                (false, _) => continue,
            };
        }
        self.usage.ids.extend(now.usage.ids);
        Ok(())
    }

    fn has(&self, schema: &Schema) -> bool {
        self.schemas
            .iter()
            .any(|own| own.id == schema.id && own.subject == schema.subject)
    }
}
