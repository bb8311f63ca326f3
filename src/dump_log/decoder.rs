//! Decodes keys and values to text or JSON. Kafka: the `MessageParser`s of `DumpLogSegments`,
//! `org.apache.kafka.tools.api`.

use kt_formats::internal_topic::keyed::{KeyedError, schemas, split_version};
use kt_formats::internal_topic::record::{group, share, txn};
use kt_formats::internal_topic::{self as internal, RecordType, java_utf8, metadata};
use kt_formats::record::RecordError;
use kt_formats::wire::protocol::constant_name;
use kt_records::Received;
use serde_json::{Value, json};

use super::text;
use crate::{Error, Result};

mod consumer_protocol;
mod remote_log;

/// How to decode the records of a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decoder {
    /// Any data: one decoder class for keys and one for values.
    Classes {
        key: Plain,
        value: Plain,
    },
    Offsets,
    TransactionLog,
    ClusterMetadata,
    RemoteLogMetadata,
    ShareGroupState,
}

/// One of Kafka's own decoder classes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Plain {
    Text,
    /// `DefaultDecoder`: Java prints the identity of the array, not its content.
    Bytes,
    Integer,
    Long,
}

/// The part of a record that decoders read.
#[derive(Debug, Default)]
pub(super) struct Fields<'a> {
    pub(super) offset: i64,
    pub(super) key: Option<&'a [u8]>,
    pub(super) value: Option<&'a [u8]>,
    /// Whether the key is JSON that was read with a schema.
    pub(super) json_key: bool,
    pub(super) json_value: bool,
}

/// A decoded key or value: text that Kafka prints verbatim, or JSON.
#[derive(Debug)]
pub(super) enum DecodedField {
    Text(String),
    Json(Value),
}

impl DecodedField {
    fn write(&self, out: &mut Vec<u8>) {
        match self {
            DecodedField::Text(text) => out.extend_from_slice(text.as_bytes()),
            DecodedField::Json(value) => internal::json::write(value, out),
        }
    }

    pub(super) fn into_json(self) -> Value {
        match self {
            DecodedField::Text(text) => Value::String(text),
            DecodedField::Json(value) => value,
        }
    }
}

/// The decoded key and value of a record.
pub(super) type Pair = (Option<DecodedField>, Option<DecodedField>);

impl Plain {
    /// Returns `None` if the class is not one of Kafka's.
    pub fn of_class(class: &str) -> Option<Plain> {
        Some(match class.strip_prefix("org.apache.kafka.tools.api.")? {
            "StringDecoder" => Plain::Text,
            "DefaultDecoder" => Plain::Bytes,
            "IntegerDecoder" => Plain::Integer,
            "LongDecoder" => Plain::Long,
            _ => return None,
        })
    }

    fn write(self, out: &mut Vec<u8>, bytes: &[u8]) -> Result {
        match self {
            Plain::Text => java_utf8::append(bytes, out),
            Plain::Bytes => out.extend_from_slice(format!("[B@{:x}", crc32c::crc32c(bytes)).as_bytes()),
            Plain::Integer => text::int(out, i64::from(i32::from_be_bytes(head(bytes)?))),
            Plain::Long => text::int(out, i64::from_be_bytes(head(bytes)?)),
        }
        Ok(())
    }

    fn json(self, bytes: &[u8]) -> Result<Value> {
        Ok(match self {
            Plain::Text => super::json::text_or_base64(bytes),
            Plain::Bytes => super::json::base64(bytes),
            Plain::Integer => i32::from_be_bytes(head(bytes)?).into(),
            Plain::Long => i64::from_be_bytes(head(bytes)?).into(),
        })
    }
}

fn head<const N: usize>(bytes: &[u8]) -> Result<[u8; N]> {
    bytes.first_chunk().copied().ok_or_else(|| {
        Error::failed(format!(
            "the decoder needs {N} bytes but got {} (java.nio.BufferUnderflowException)",
            bytes.len()
        ))
    })
}

impl Decoder {
    pub(super) const TEXT: Self = Self::Classes {
        key: Plain::Text,
        value: Plain::Text,
    };

    /// Appends key and payload, with `prefix` before the first and a space before the second.
    pub(super) fn write(self, out: &mut Vec<u8>, fields: &Fields<'_>, prefix: &str) -> Result {
        let mut prefix = prefix;
        if let Decoder::Classes { key, value } = self {
            let mark = out.len();
            if let Some(bytes) = fields.key {
                out.extend_from_slice(prefix.as_bytes());
                out.extend_from_slice(b"key: ");
                key.write(out, bytes).inspect_err(|_| out.truncate(mark))?;
                prefix = " ";
            }
            if let Some(bytes) = fields.value {
                out.extend_from_slice(prefix.as_bytes());
                out.extend_from_slice(b"payload: ");
                // Kafka decodes both before it prints either.
                value.write(out, bytes).inspect_err(|_| out.truncate(mark))?;
            }
            return Ok(());
        }
        let (key, value) = self.decode(fields)?;
        if let Some(key) = key {
            out.extend_from_slice(prefix.as_bytes());
            out.extend_from_slice(b"key: ");
            key.write(out);
            prefix = " ";
        }
        if let Some(value) = value {
            out.extend_from_slice(prefix.as_bytes());
            out.extend_from_slice(b"payload: ");
            value.write(out);
        }
        Ok(())
    }

    /// Whether keys and values read differently than their bytes do as text.
    pub fn changes_text(self) -> bool {
        !matches!(
            self,
            Decoder::Classes {
                key: Plain::Text | Plain::Bytes,
                value: Plain::Text | Plain::Bytes
            }
        )
    }

    /// Whether this decoder reads keys.
    pub(super) fn reads_keys(self) -> bool {
        !matches!(self, Decoder::ClusterMetadata | Decoder::RemoteLogMetadata)
    }

    /// Appends why a key or value could not be read from its record. Returns false if that ends the dump, as with
    /// decoder classes.
    pub(super) fn write_unreadable(self, out: &mut Vec<u8>, offset: i64, why: &RecordError, prefix: &str) -> bool {
        let message = match self {
            Decoder::Classes { .. } => return false,
            Decoder::ClusterMetadata => format!("{prefix}payload: Error at {offset}, skipping. {why}"),
            Decoder::RemoteLogMetadata => format!("{prefix}payload: Error at offset {offset}, skipping. {why}"),
            _ => format!("{prefix}key: Error at offset {offset}, skipping. {why}"),
        };
        out.extend_from_slice(message.as_bytes());
        true
    }

    /// Appends key and value as further fields of a JSON object.
    pub(super) fn write_json(self, out: &mut Vec<u8>, fields: &Fields<'_>) -> Result {
        if self == Decoder::TEXT {
            for (name, bytes, is_json) in [
                (",\"key\":", fields.key, fields.json_key),
                (",\"value\":", fields.value, fields.json_value),
            ] {
                out.extend_from_slice(name.as_bytes());
                match bytes.filter(|_| is_json) {
                    Some(json) => out.extend_from_slice(json),
                    None => super::json::write_text_or_base64(out, bytes),
                }
            }
            return Ok(());
        }
        let (key, value) = self.json(fields)?;
        out.extend_from_slice(b",\"key\":");
        super::json::value(out, &key.into());
        out.extend_from_slice(b",\"value\":");
        super::json::value(out, &value.into());
        Ok(())
    }

    /// Returns key and value for JSON output. Bytes that are not text become base64.
    pub(super) fn json(self, fields: &Fields<'_>) -> Result<(Option<Value>, Option<Value>)> {
        if let Decoder::Classes { key, value } = self {
            let key = fields.key.map(|bytes| key.json(bytes)).transpose()?;
            return Ok((key, fields.value.map(|bytes| value.json(bytes)).transpose()?));
        }
        let (key, value) = self.decode(fields)?;
        Ok((key.map(DecodedField::into_json), value.map(DecodedField::into_json)))
    }

    fn decode(self, fields: &Fields<'_>) -> Result<Pair> {
        match self {
            Decoder::Classes { .. } => Ok((None, None)),
            Decoder::Offsets => coordinator(fields, group::TYPES, |record_type, value| {
                if record_type == group::record_type::GROUP_METADATA {
                    consumer_protocol::expand(value);
                }
            }),
            Decoder::TransactionLog => coordinator(fields, txn::TYPES, |_, value| {
                internal::json::name_transaction_status(value)
            }),
            Decoder::ShareGroupState => coordinator(fields, share::TYPES, |_, _| {}),
            Decoder::ClusterMetadata => Ok((None, Some(cluster_metadata(fields)))),
            Decoder::RemoteLogMetadata => Ok((None, Some(DecodedField::Text(remote_log::describe(fields))))),
        }
    }
}

impl kt_records::Decoder for Decoder {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        let fields = Fields {
            offset: record.offset,
            key: record.key,
            value: record.value,
            ..Fields::default()
        };
        let (key, value) = self
            .json(&fields)
            .map_err(|why| format!("cannot decode the record at offset {}: {why}", record.offset))?;

        let key = key.map(text_of);
        let value = value.map(text_of);
        then(&Received {
            key: key.as_deref().map(str::as_bytes),
            value: value.as_deref().map(str::as_bytes),
            ..record.clone()
        });
        Ok(())
    }
}

fn text_of(json: Value) -> String {
    match json {
        Value::String(text) => text,
        other => other.to_string(),
    }
}

/// `CoordinatorRecordMessageParser`: returns a decoding error in place of the key.
fn coordinator(fields: &Fields<'_>, types: &[RecordType], expand: impl FnOnce(i16, &mut Value)) -> Result<Pair> {
    let offset = fields.offset;
    let Some(key) = fields.key else {
        return Err(Error::failed(format!(
            "Failed to decode message at offset {offset} using the specified decoder (message had a missing key)"
        )));
    };
    let message = |text: String| Ok((Some(DecodedField::Text(text)), None));
    let failed = |why: String| message(format!("Error at offset {offset}, skipping. {why}"));
    let Ok((record_type, rest)) = split_version(key) else {
        return failed("Could not read version from key's buffer.".to_owned());
    };
    let Ok((key_schema, value_schema)) = schemas(types, record_type) else {
        return message(format!(
            "Unknown record type {record_type} at offset {offset}, skipping."
        ));
    };
    let unreadable = |version: i16, what: &str, why: &dyn std::fmt::Display| {
        failed(format!(
            "Could not read record with version {version} from {what}'s buffer due to: {why}."
        ))
    };
    let key = match internal::decode(key_schema, 0, rest) {
        Ok(data) => DecodedField::Json(json!({"type": record_type.to_string(), "data": data})),
        Err(why) => return unreadable(record_type, "key", &why),
    };
    let Some(value) = fields.value else {
        return Ok((Some(key), Some(DecodedField::Text("<DELETE>".to_owned()))));
    };
    let Ok((version, rest)) = split_version(value) else {
        return failed("Could not read version from value's buffer.".to_owned());
    };
    if !value_schema.versions.contains(version) {
        return failed(format!(
            "Found an unknown record version {version} for {record_type} type"
        ));
    }
    match internal::decode(value_schema, version, rest) {
        Ok(mut data) => {
            expand(record_type, &mut data);
            Ok((
                Some(key),
                Some(DecodedField::Json(
                    json!({"version": version.to_string(), "data": data}),
                )),
            ))
        }
        Err(why) => unreadable(version, "value", &why),
    }
}

/// `ClusterMetadataLogMessageParser`.
fn cluster_metadata(fields: &Fields<'_>) -> DecodedField {
    match metadata::decode_value(fields.value.unwrap_or_default()) {
        Ok(record) => DecodedField::Json(json!({
            "type": constant_name(record.schema.name), "version": record.version, "data": record.json,
        })),
        Err(why) => DecodedField::Text(format!("Error at {}, skipping. {}", fields.offset, serde_error(&why))),
    }
}

/// The message of `MetadataParseException`. For an unknown type it includes the class of the cause.
fn serde_error(why: &KeyedError) -> String {
    match why {
        KeyedError::UnknownType(id) => {
            format!("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id {id}")
        }
        other => other.to_string(),
    }
}
