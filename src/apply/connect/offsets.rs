//! Reads and parses the offsets of a connector, in the format of the REST API.

use kt_common::words::HIDDEN;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::secrets::hide_embedded;
use super::{Error, Workers, if_found, path};

/// The offset of one partition. Both fields are JSON objects. For a sink connector, they have the Kafka topic,
/// partition and offset. For a source connector, the plugin defines them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Offset {
    pub partition: Value,
    /// Null removes the offset.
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
        let parsed = if text.trim_start().starts_with('[') {
            kt_formats::text::json::parse_as(text)
        } else {
            kt_formats::text::json::parse_as(text).map(|wrapper: Offsets| wrapper.offsets)
        };
        let offsets: Vec<Self> = parsed.map_err(|e| e.to_string())?;

        let is_bad =
            |entry: &Self| !entry.partition.is_object() || !(entry.offset.is_object() || entry.offset.is_null());
        match offsets.iter().position(is_bad) {
            Some(index) => Err(format!(
                "entry {}: partition must be an object, and offset an object or null",
                index + 1
            )),
            None if offsets.is_empty() => Err("it has no offsets".to_owned()),
            None if text.contains(HIDDEN) => Err(format!("it has {HIDDEN} in place of a secret")),
            None => Ok(offsets),
        }
    }

    /// The partition as text, the same whatever the order of its keys.
    pub(super) fn key(&self) -> String {
        let mut partition = self.partition.clone();
        partition.sort_all_objects();
        partition.to_string()
    }

    /// Returns a copy with embedded secrets hidden. The offsets of a source may contain a URL with a password, for
    /// example.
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
        Value::Array(items) => items.iter().map(shown).collect(),
        other => other.clone(),
    }
}

impl Workers {
    /// Reads the offsets of a connector, with their secrets hidden.
    ///
    /// # Errors
    /// There is no such connector, or the workers do not respond or are older than 3.5.
    pub fn offsets(&self, name: &str) -> Result<Vec<Offset>, Error> {
        Ok(self.raw_offsets(name)?.iter().map(Offset::shown).collect())
    }

    /// Reads the offsets of a connector with their secrets, sorted by partition.
    pub(super) fn raw_offsets(&self, name: &str) -> Result<Vec<Offset>, Error> {
        self.existing(name)?;
        let found: Option<Offsets> = if_found(self.get(&path(name, "/offsets")))?;
        let mut offsets = found.ok_or_else(|| self.not_found_error(name))?.offsets;
        offsets.sort_by_cached_key(|entry| {
            let partition = &entry.partition;
            (
                partition["kafka_topic"].to_string(),
                partition["kafka_partition"].as_i64(),
                entry.key(),
            )
        });
        Ok(offsets)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_hidden_inside_an_array() {
        let offset = serde_json::json!({"servers": [{"url": "postgres://shop:s3cret@db/orders"}]});

        let text = shown(&offset).to_string();

        assert!(text.contains("db/orders") && !text.contains("s3cret"), "{text}");
    }
}
