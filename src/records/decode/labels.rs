//! Writes *labels*: the JSON fields with which an export says how a key or value was decoded, so that an import can
//! encode it again. For a value, they are `value_format`, `value_schema_fingerprint` and, for Protobuf,
//! `value_message`.

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use kt_schemas::record::Dialect;
use kt_schemas::{Schema, SchemaType};
use parking_lot::Mutex;
use ring::digest::{SHA256, digest};

use crate::json::put_label;

/// Identifies a schema in any registry, unlike its id. Exports store it, so it must not change.
pub fn fingerprint(schema: &Schema) -> String {
    let hash = digest(&SHA256, schema.normalized().as_bytes());

    HEXLOWER.encode(&hash.as_ref()[..8])
}

pub fn format_name(schema_type: SchemaType, dialect: Dialect) -> &'static str {
    match schema_type {
        SchemaType::Avro if dialect == Dialect::Readable => "avro-readable",
        SchemaType::Avro => "avro",
        SchemaType::Protobuf => "protobuf",
        SchemaType::Json => "json-schema",
    }
}

#[derive(Debug, Default)]
pub(super) struct Labels {
    /// The fingerprints, by the address of their schema. The decoder keeps each schema alive.
    fingerprints: Mutex<BTreeMap<usize, String>>,
}

impl Labels {
    /// Appends the labels to a JSON object. `part` is `key` or `value`, and `message` names a Protobuf type.
    pub fn write(&self, out: &mut Vec<u8>, part: &str, schema: &Schema, message: Option<&str>, dialect: Dialect) {
        put_label(out, part, "format", format_name(schema.schema_type(), dialect));

        let mut fingerprints = self.fingerprints.lock();
        let known = fingerprints.entry(std::ptr::from_ref(schema).addr());
        put_label(
            out,
            part,
            "schema_fingerprint",
            known.or_insert_with(|| fingerprint(schema)),
        );

        if let Some(message) = message {
            put_label(out, part, "message", message);
        }
    }
}
