//! Versions as JSON.

use serde_json::{Map, Value, json};

use super::Version;

/// A field of a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    Subject,
    Version,
    Id,
    Guid,
    SchemaType,
    References,
    Metadata,
    Schema,
    Ts,
    Deleted,
}

use Field::{Deleted, Guid, Id, Metadata, References, Schema, SchemaType, Subject, Ts};

/// The fields of a stored version, in their order.
pub const STORED: &[Field] = &[
    Subject,
    Field::Version,
    Id,
    Guid,
    SchemaType,
    References,
    Metadata,
    Schema,
    Ts,
    Deleted,
];

/// The fields of a version that was looked up by its text.
pub const LOOKED_UP: &[Field] = &[
    Subject,
    Field::Version,
    Id,
    Guid,
    SchemaType,
    References,
    Metadata,
    Schema,
];

/// The fields of a version that was registered.
pub const REGISTERED: &[Field] = &[Id, Field::Version, Guid, SchemaType, References, Metadata, Schema];

/// The fields of a schema that was asked for by its id.
pub const BY_ID: &[Field] = &[
    Subject,
    Field::Version,
    Guid,
    SchemaType,
    Schema,
    References,
    Metadata,
    Ts,
    Deleted,
];

/// The fields of a schema that was asked for by its GUID, which belongs to no subject.
pub const BY_GUID: &[Field] = &[Guid, SchemaType, Schema, References, Metadata, Ts, Deleted];

/// Returns these fields of a version. `text` is the schema in the format that was asked for.
pub fn describe(version: &Version, fields: &[Field], text: &str) -> Value {
    let content = &version.content;
    let mut all = Map::with_capacity(fields.len());
    for field in fields {
        let (name, value) = match field {
            Subject => ("subject", json!(&*version.subject)),
            Field::Version => ("version", json!(version.version)),
            Id => ("id", json!(version.id)),
            Guid => ("guid", json!(content.guid.to_string())),
            SchemaType => ("schemaType", json!(content.kind.to_string())),
            References if content.references.is_empty() => continue,
            References => ("references", json!(content.references)),
            Metadata if content.metadata.is_none() => continue,
            Metadata => ("metadata", json!(content.metadata)),
            Schema => ("schema", json!(text)),
            Ts => ("ts", json!(version.timestamp_ms)),
            Deleted => ("deleted", json!(version.is_deleted)),
        };
        all.insert(name.to_owned(), value);
    }
    Value::Object(all)
}
