//! Formatters for Kafka's internal topics. They print one JSON object per record, without separators (Kafka:
//! `CoordinatorRecordMessageFormatter` and its subclasses).

use std::io::Write;

use kt_formats::internal_topic::keyed::{decode_key, decode_value};
use kt_formats::internal_topic::record::{group, share, txn};
use kt_formats::internal_topic::{KeyedError, RecordType, json as java_json};
use kt_records::Decoder;
use kt_records::json::put_display_label;
use serde_json::{Value, json};

use super::formatter::{Decoded, FormatError, Received};

/// A formatter, named after the records it prints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coordinator {
    /// `OffsetsMessageFormatter`: committed offsets.
    Offsets,
    /// `GroupMetadataMessageFormatter`: classic groups.
    GroupMetadata,
    /// `ShareGroupMessageFormatter`.
    ShareGroup,
    /// `TransactionLogMessageFormatter`.
    TransactionLog,
    /// `ShareGroupStateMessageFormatter`.
    ShareGroupState,
}

impl Coordinator {
    /// Finds a formatter by its full Java class name.
    pub fn by_class(class: &str) -> Option<Self> {
        Some(match class.strip_prefix("org.apache.kafka.tools.consumer.")? {
            "OffsetsMessageFormatter" => Self::Offsets,
            "GroupMetadataMessageFormatter" => Self::GroupMetadata,
            "ShareGroupMessageFormatter" => Self::ShareGroup,
            "TransactionLogMessageFormatter" => Self::TransactionLog,
            "group.share.ShareGroupStateMessageFormatter" => Self::ShareGroupState,
            _ => return None,
        })
    }

    /// The record types of the topic.
    fn types(self) -> &'static [RecordType] {
        match self {
            Self::TransactionLog => txn::TYPES,
            Self::ShareGroupState => share::TYPES,
            _ => group::TYPES,
        }
    }

    fn shows(self, record_type: i16) -> bool {
        match self {
            Self::Offsets => matches!(record_type, 0 | 1),
            Self::GroupMetadata => record_type == 2,
            Self::ShareGroup => (10..=15).contains(&record_type),
            Self::TransactionLog => record_type == 0,
            Self::ShareGroupState => matches!(record_type, 0 | 1),
        }
    }

    /// Writes a record as JSON. Skips records of other types.
    ///
    /// # Errors
    /// A malformed record, or a failed write.
    pub fn write(self, r: &Received<'_>, out: &mut dyn Write) -> Result<(), FormatError> {
        if let Some((key, value)) = self.read(r).map_err(FormatError::Data)? {
            let object = json!({"key": key, "value": value});
            out.write_all(java_json::to_text(&object).as_bytes())?;
        }
        Ok(())
    }

    /// Returns the key and the value, or `None` for a record of another type.
    fn read(self, r: &Received<'_>) -> Result<Option<(Value, Value)>, String> {
        let Some(key) = r.key else { return Ok(None) };
        let malformed = |e: KeyedError| format!("Could not read record at offset {} due to: {e}", r.offset);
        let (record_type, key) = match decode_key(self.types(), key) {
            Ok((record_type, _)) if !self.shows(record_type) => return Ok(None),
            Ok(key) => key,
            Err(KeyedError::UnknownType(_)) => return Ok(None),
            Err(e) => return Err(malformed(e)),
        };
        let value = match r.value {
            None => Value::Null,
            Some(bytes) => {
                let (version, mut data) = decode_value(self.types(), record_type, bytes).map_err(malformed)?;
                java_json::name_transaction_status(&mut data);
                json!({"version": version, "data": data})
            }
        };
        Ok(Some((json!({"type": record_type, "data": key}), value)))
    }
}

impl Decoder for Coordinator {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        if let Some((key, value)) = self.read(record)? {
            let (key, value) = (java_json::to_text(&key), java_json::to_text(&value));
            let decoded = Decoded {
                schema: None,
                is_json: true,
            };
            then(&Received {
                key: Some(key.as_bytes()),
                value: record.value.map(|_| value.as_bytes()),
                key_decoded: decoded,
                value_decoded: decoded,
                ..record.clone()
            });
        }
        Ok(())
    }

    fn write_labels(&self, raw: &Received<'_>, _: &Received<'_>, out: &mut Vec<u8>) {
        put_display_label(out, "key");

        if raw.value.is_some() {
            put_display_label(out, "value");
        }
    }
}
