//! Encodes one key or value.

use std::collections::HashSet;

use kt_common::harm::Harm;
use kt_records::decode::Primitive;
use kt_records::path::Part;
use kt_schemas::client::{Client, Rule};
use kt_schemas::framing::{self, SchemaId};
use kt_schemas::record::{Dialect, Encoder};
use kt_schemas::{Schema, console};
use parking_lot::Mutex;

use super::properties::VALIDATES;
use super::{Error, Result, Setup};

/// JSON with more than so many times `max.request.size` is not parsed: its tree would take gigabytes, and its record
/// would be too large anyway.
const MAX_JSON_EXPANSION: usize = 8;
const DEFAULT_REQUEST_BYTES: usize = 1 << 20;

/// What keys and values share.
#[derive(Debug, Default)]
pub(super) struct Serializer {
    pub registry: Option<Client>,
    pub may_skip_encryption: bool,
    /// Whether the user has said if records begin with a schema id.
    pub has_chosen_framing: bool,
    validates: bool,
    /// Strings must be in quotes.
    is_confluent: bool,
    is_confluents_script: bool,
    warned_of: Mutex<HashSet<String>>,
    warnings: Mutex<Vec<String>>,
    harms: Mutex<Vec<Harm>>,
    /// `max.request.size`, or 0 if it is not set.
    max_request_bytes: usize,
}

/// A schema, and what a registry calls it.
#[derive(Clone, Debug)]
pub(super) struct Target {
    pub schema: Schema,
    pub id: Option<u32>,
    pub guid: Option<String>,
}

/// How records are written with a [`Target`].
#[derive(Clone, Debug, Default)]
pub(super) struct Style {
    pub message: Option<String>,
    pub dialect: Dialect,
    pub has_id_in_header: bool,
}

#[derive(Debug, Default)]
pub(super) enum Codec {
    #[default]
    Text,
    Primitive(Primitive),
    Schema {
        encoder: Box<Encoder>,
        dialect: Dialect,
        /// It takes the place of the encoder's prefix.
        id_header: Option<Vec<u8>>,
    },
}

impl Serializer {
    pub fn new(setup: Setup<'_>, registry: Option<Client>) -> Self {
        let max_request_size = setup.client.get("max.request.size");

        Self {
            registry,
            max_request_bytes: max_request_size.and_then(|size| size.trim().parse().ok()).unwrap_or(0),
            may_skip_encryption: Rule::is_encryption_disabled(&setup.registry_props()),
            has_chosen_framing: setup.formats.framing.is_some(),
            validates: setup.flag(VALIDATES) != Some(false),
            is_confluent: setup.confluent.is_some(),
            is_confluents_script: setup.is_confluents_script(),
            ..Self::default()
        }
    }

    pub fn warn_once(&self, subject: &str, text: impl FnOnce() -> String) {
        if self.warned_of.lock().insert(subject.to_owned()) {
            self.warnings.lock().push(text());
        }
    }

    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut self.warnings.lock())
    }

    pub fn add_harm(&self, harm: Harm) {
        self.harms.lock().push(harm);
    }

    pub fn harms(&self) -> Vec<Harm> {
        self.harms.lock().clone()
    }

    fn max_json_bytes(&self) -> usize {
        let record_bytes = self.max_request_bytes.max(DEFAULT_REQUEST_BYTES);

        record_bytes.saturating_mul(MAX_JSON_EXPANSION)
    }

    pub fn codec(&self, part: Part, target: Target, style: &Style) -> Result<Codec> {
        let name = part.name();

        // A header replaces the prefix, but the data is laid out as after any id.
        let id = target.id.or(style.has_id_in_header.then_some(0));
        let mut encoder = Encoder::new(target.schema, id, style.message.as_deref())
            .map_err(|e| Error::Schema(format!("the schema of the {name}s: {e}")))?
            .with_dialect(style.dialect);

        if self.validates {
            encoder = encoder.validating().map_err(|e| {
                Error::Schema(format!(
                    "the schema of the {name}s cannot check records: {e}; '--reader-property {VALIDATES}=false' writes them \
                     unchecked"
                ))
            })?;
        }

        let id_header = style
            .has_id_in_header
            .then(|| id_header(&encoder, target.guid))
            .transpose()?;
        Ok(Codec::Schema {
            encoder: Box::new(encoder),
            dialect: style.dialect,
            id_header,
        })
    }

    #[inline]
    pub fn append(&self, codec: &Codec, text: &str, out: &mut Vec<u8>) -> Result<(), String> {
        match codec {
            Codec::Text => out.extend_from_slice(text.as_bytes()),
            Codec::Primitive(primitive) => out.extend(primitive.encode(text).map_err(|e| e.to_string())?),
            Codec::Schema { .. } if text.len() > self.max_json_bytes() => {
                return Err(format!(
                    "its JSON has {} bytes, which is too large for a record; raise max.request.size for such records",
                    text.len()
                ));
            }
            Codec::Schema {
                encoder,
                id_header: None,
                ..
            } if encoder.encode_directly(text, out) => {}
            Codec::Schema {
                encoder,
                dialect,
                id_header,
            } => {
                let skipped = id_header.as_ref().map_or(0, |_| encoder.prefix().len());
                out.extend_from_slice(&self.encode(encoder, *dialect, text)?[skipped..]);
            }
        }
        Ok(())
    }

    fn encode(&self, encoder: &Encoder, dialect: Dialect, json: &str) -> Result<Vec<u8>, String> {
        if self.is_confluents_script {
            let (data, mistake) = console::encode(encoder, json).map_err(|e| e.to_string())?;
            if let Some(mistake) = mistake {
                self.warn_once("overlooked mistakes", || {
                    format!("warning: like Confluent's tool, kt overlooks mistakes such as this one: {mistake}")
                });
            }
            return Ok(data);
        }
        if self.is_confluent {
            return encoder.encode(json).map_err(|e| e.to_string());
        }

        encoder.encode_line(json).map_err(|e| match encoder.schema() {
            Schema::Avro(schema) if dialect == Dialect::Exact && schema.encode(json, Dialect::Readable).is_ok() => {
                format!("{e}; '--avro-json readable' takes it as it is")
            }
            _ => e.to_string(),
        })
    }
}

fn id_header(encoder: &Encoder, guid: Option<String>) -> Result<Vec<u8>> {
    let Some(mut header) = guid.and_then(|guid| SchemaId::Guid(guid).write()) else {
        return Err(Error::Setting(
            "HeaderSchemaIdSerializer needs a registry that gives its schemas GUIDs".to_owned(),
        ));
    };

    if let Schema::Protobuf(_) = encoder.schema() {
        header.extend(framing::write_indexes(encoder.message()));
    }
    Ok(header)
}
