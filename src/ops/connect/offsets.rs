//! Where a connector has got to.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::secrets::{HIDDEN, hide_embedded};
use super::{Error, Workers, if_found, path};

/// Both are objects. For a sink they have Kafka's topic, partition and offset, and for a source what its plugin likes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Offset {
    pub partition: Value,
    /// Null removes it.
    #[serde(deserialize_with = "Value::deserialize")]
    pub offset: Value,
}

#[derive(Deserialize)]
struct Offsets {
    offsets: Vec<Offset>,
}

impl Offset {
    /// Reads the REST API's `{"offsets": [...]}`, or only the list.
    ///
    /// # Errors
    /// The text is something else.
    pub fn parse_all(text: &str) -> Result<Vec<Self>, String> {
        let all = match text.trim_start().starts_with('[') {
            true => kt_formats::text::json::parse_as(text),
            false => kt_formats::text::json::parse_as(text).map(|all: Offsets| all.offsets),
        };
        let all: Vec<Self> = all.map_err(|e| e.to_string())?;
        let is_bad = |one: &Self| !one.partition.is_object() || !(one.offset.is_object() || one.offset.is_null());
        match all.iter().position(is_bad) {
            Some(n) => Err(format!(
                "entry {}: partition must be an object, and offset an object or null",
                n + 1
            )),
            None if all.is_empty() => Err("it has no offsets".to_owned()),
            None if text.contains(HIDDEN) => Err(format!("it has {HIDDEN} in place of a secret")),
            None => Ok(all),
        }
    }

    /// The partition as text, the same whatever the order of its keys.
    pub(super) fn key(&self) -> String {
        let mut partition = self.partition.clone();
        partition.sort_all_objects();
        partition.to_string()
    }

    /// Without the secrets that a source may have in them, such as the password in a URL.
    #[must_use]
    pub fn shown(&self) -> Self {
        Self {
            partition: shown(&self.partition),
            offset: shown(&self.offset),
        }
    }
}

fn shown(value: &Value) -> Value {
    match value {
        Value::String(text) => hide_embedded(text).into(),
        Value::Object(fields) => fields.iter().map(|(key, value)| (key.clone(), shown(value))).collect(),
        other => other.clone(),
    }
}

impl Workers {
    /// See [`Offset::shown`].
    ///
    /// # Errors
    /// There is no such connector, or the workers do not answer or are older than 3.5.
    pub fn offsets(&self, name: &str) -> Result<Vec<Offset>, Error> {
        Ok(self.raw_offsets(name)?.iter().map(Offset::shown).collect())
    }

    pub(super) fn raw_offsets(&self, name: &str) -> Result<Vec<Offset>, Error> {
        self.existing(name)?;
        let found: Option<Offsets> = if_found(self.get(&path(name, "/offsets")))?;
        let mut all = found.ok_or_else(|| self.missing(name))?.offsets;
        all.sort_by_cached_key(|one| {
            let partition = &one.partition;
            (
                partition["kafka_topic"].to_string(),
                partition["kafka_partition"].as_i64(),
                one.key(),
            )
        });
        Ok(all)
    }
}
