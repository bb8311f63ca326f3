//! Reads records with a schema that the user gave in a file.
//!
//! Such a record may begin with a registry's schema id (it is *framed*), or may not (it is *bare*). Only in Avro can
//! bare data look like an id. An Avro record is therefore tried both ways, and read in the way that uses all its bytes.
//! If both ways do, the user must choose with `--framing`.
//!
//! The *writer's schema* is the one that a framed record's id names in the registry. It may differ from the given one.

use std::collections::HashMap;
use std::sync::Arc;

use kt_schemas::avro::Resolution;
use kt_schemas::framing::SchemaId;
use kt_schemas::record::{self, Decoded, Dialect, Framed};
use kt_schemas::{InvalidData, Schema, SchemaType};
use parking_lot::Mutex;

use super::lookup::{Lookup, Missing, Warnings};

/// After this many failed lookups, the registry is no longer queried for records that can be read without an id.
const MAX_FAILED_LOOKUPS: usize = 100;

/// Whether records begin with the id of a schema in a registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framing {
    /// All records are framed.
    Registry,
    /// All records are bare.
    None,
}

/// A schema from a file.
#[derive(Debug)]
pub struct Given {
    path: String,
    pub(super) schema: Schema,
    /// The Protobuf message type of records without an id, as the indexes that lead to it in the schema.
    message: Vec<usize>,
    /// The value of `--framing`. Without that option, the framing is detected for each record. That differs from
    /// `Some(Framing::None)`, with which all records are bare.
    framing: Option<Framing>,
    /// A cache of Avro's schema resolutions, which convert a writer's data to the given schema.
    resolutions: Mutex<HashMap<ResolutionKey, Arc<Resolution>>>,
}

/// Identifies the conversion from one writer's schema to the given schema.
#[derive(Debug, PartialEq, Eq, Hash)]
struct ResolutionKey {
    /// The address of the writer's schema, which the registry client keeps alive.
    writer_address: usize,
    /// Whether the dialect is [`Dialect::Readable`].
    is_readable: bool,
}

/// A key or value, with the context that is needed to decode it.
#[derive(Clone, Copy)]
pub(super) struct Part<'a> {
    pub data: &'a [u8],
    /// The value of the record header that holds the schema id, if there is one.
    pub header: Option<&'a [u8]>,
    pub subject: Option<&'a str>,
    /// The form of the JSON to produce, such as Avro's own encoding or a readable one.
    pub dialect: Dialect,
    /// The cached access to the schema registry.
    pub lookup: &'a Lookup,
    pub warnings: &'a Warnings,
}

impl Given {
    /// `message` is the name of a Protobuf type.
    ///
    /// # Errors
    /// The schema has no such message.
    pub fn new(path: &str, schema: Schema, message: Option<&str>, framing: Option<Framing>) -> Result<Self, String> {
        Ok(Self {
            path: path.to_owned(),
            message: record::message(&schema, message).map_err(|e| format!("{path}: {e}"))?,
            schema,
            framing,
            resolutions: Mutex::default(),
        })
    }

    /// Whether the writer's schema is looked up in the registry. JSON Schema does not need it, because JSON decodes the
    /// same with any schema.
    pub fn uses_registry(&self) -> bool {
        self.framing != Some(Framing::None) && !matches!(self.schema, Schema::Json(_))
    }

    /// Decodes a key or value to JSON.
    pub(super) fn read(&self, part: Part<'_>) -> Result<Decoded, String> {
        let framed = match self.framing {
            Some(Framing::None) => None,
            Some(Framing::Registry) | None => Framed::read(part.data, part.header),
        };
        let Some(framed) = framed else {
            return match self.framing {
                Some(Framing::Registry) => Err("it has no schema id; '--framing none' reads such records".to_owned()),
                _ => self.read_bare(part).map_err(|why| self.mismatch_error(&why)),
            };
        };

        if !self.uses_registry() {
            return framed.decode(&self.schema, part.dialect).map_err(|e| e.to_string());
        }

        // An id in a header is certain, but the first bytes of bare Avro data can look like one.
        let may_be_bare = !framed.is_in_header() && matches!(self.schema, Schema::Avro(_));
        let detects_framing = self.framing.is_none();
        if detects_framing && may_be_bare {
            return self.read_either_way(&framed, part);
        }

        let writer = part.lookup.schema(&framed.id, part.subject);
        self.read_framed(&framed, &writer, part)
    }

    /// Whether a Protobuf record has none of the fields of the given schema, and so is probably another message type.
    pub(super) fn has_only_unknown_fields(&self, part: Part<'_>) -> bool {
        let Schema::Protobuf(schema) = &self.schema else {
            return false;
        };
        let framed = match Framed::read(part.data, part.header) {
            Some(framed) if self.uses_registry() => framed,
            _ => return schema.has_only_unknown_fields(&self.message, part.data),
        };

        let writer = part.lookup.schema(&framed.id, part.subject);
        framed.has_only_unknown_fields(writer.as_deref().unwrap_or(&self.schema), &self.schema)
    }

    /// The full name of a Protobuf record's message.
    pub(super) fn message_name(&self, part: Part<'_>) -> Option<String> {
        let Schema::Protobuf(given) = &self.schema else {
            return None;
        };
        let Some(framed) = Framed::read(part.data, part.header).filter(|_| self.uses_registry()) else {
            return given.message_name(&self.message).map(str::to_owned);
        };

        match part.lookup.schema(&framed.id, part.subject).as_deref() {
            Ok(Schema::Protobuf(writer)) => framed.message_name(writer).map(str::to_owned),
            _ => framed.message_name(given).map(str::to_owned),
        }
    }

    /// Reads Avro data that begins like a schema id, but may also be bare. Fails if both readings are valid.
    fn read_either_way(&self, framed: &Framed<'_>, part: Part<'_>) -> Result<Decoded, String> {
        let id = &framed.id;
        let path = &self.path;

        let bare = self.read_bare(part);

        // The first bytes of bare records can yield ever new ids, and each would cost a request to the registry. So
        // after many failed lookups, a record that reads as bare is handled as if there were no registry.
        let skips_lookup = bare.is_ok() && part.lookup.failures() >= MAX_FAILED_LOOKUPS;
        let writer = if skips_lookup {
            Err(Missing::NoRegistry)
        } else {
            part.lookup.schema(id, part.subject)
        };

        let bare = match (bare, &writer) {
            (Ok(bare), _) => bare,
            (Err(why), Err(Missing::Unknown)) => {
                return Err(format!(
                    "{}; it begins like a record of schema {id}, which the registry does not know: name the right \
                     one with --schema-registry, or add '--framing registry' if it was written with {path}",
                    self.mismatch_error(&why)
                ));
            }
            // The record cannot be read as bare, so it must be framed.
            (Err(_), _) => return self.read_framed(framed, &writer, part),
        };

        // The bare reading is valid. If the registry does not know the id, the record cannot be framed.
        if matches!(writer, Err(Missing::Unknown)) {
            return Ok(bare);
        }

        // Otherwise the record is ambiguous if the framed reading is valid too.
        let framed_schema = writer.as_deref().unwrap_or(&self.schema);
        if reject_flaws(framed.decode(framed_schema, Dialect::Exact)).is_ok() {
            return Err(format!(
                "it can be read both with and without a schema id in its first 5 bytes: add '--framing registry' if it \
                 was written with schema {id} of a registry, or '--framing none' if it was written with {path} alone"
            ));
        }

        if let Err(Missing::Failed(why)) = &writer {
            let text = || format!("reading records that fit {path} as having no schema id, without asking: {why}");
            part.warnings.add_once("bare", text);
        }
        Ok(bare)
    }

    fn read_bare(&self, part: Part<'_>) -> Result<Decoded, String> {
        reject_flaws(record::decode(&self.schema, &self.message, part.data, part.dialect))
    }

    fn mismatch_error(&self, why: &str) -> String {
        format!("it does not fit {}: {why}", self.path)
    }

    /// Reads a record that begins with a schema id. If the writer's schema is not available, assumes that it equals the
    /// given schema, and warns.
    fn read_framed(
        &self,
        framed: &Framed<'_>,
        writer: &Result<Arc<Schema>, Missing>,
        part: Part<'_>,
    ) -> Result<Decoded, String> {
        let id = &framed.id;
        let path = &self.path;

        let missing = match writer {
            Ok(writer) => {
                return self
                    .resolve(framed, writer, part)
                    .inspect(|_| part.warnings.collect_from(writer));
            }
            Err(missing) => missing,
        };

        let why_missing = || match missing {
            Missing::NoRegistry => "no registry is named with --schema-registry",
            Missing::Unknown => "the registry does not know it",
            Missing::Failed(why) => why.as_str(),
        };
        let read = reject_flaws(framed.decode(&self.schema, part.dialect)).map_err(|mismatch| {
            let mismatch = self.mismatch_error(&mismatch);
            format!(
                "{mismatch}; it begins like a record of schema {id}, which is unavailable: {}",
                why_missing()
            )
        })?;

        let text = || {
            format!(
                "assuming that {path} is schema {id}, which records name: {}",
                why_missing()
            )
        };
        part.warnings.add_once("assumed", text);
        Ok(read)
    }

    /// Decodes a record that was written with `writer`, and converts it to the given schema.
    fn resolve(&self, framed: &Framed<'_>, writer: &Arc<Schema>, part: Part<'_>) -> Result<Decoded, String> {
        let read = match (&**writer, &self.schema) {
            (Schema::Avro(written), Schema::Avro(given)) => {
                let key = ResolutionKey {
                    writer_address: Arc::as_ptr(writer).addr(),
                    is_readable: part.dialect == Dialect::Readable,
                };
                let build = || Arc::new(Resolution::new(written, given, part.dialect));
                let resolution = Arc::clone(self.resolutions.lock().entry(key).or_insert_with(build));

                framed.resolve(&resolution)
            }
            (Schema::Protobuf(written), Schema::Protobuf(given)) => {
                framed.to_json_as(written, given).map(Decoded::from)
            }
            _ => return Err(wrong_type_error(&framed.id, writer, self.schema.schema_type())),
        };
        let id = &framed.id;
        let path = &self.path;
        read.map_err(|e| format!("schema {id} cannot be read as {path}: {e}"))
    }
}

pub(super) fn wrong_type_error(id: &SchemaId, schema: &Schema, expected: SchemaType) -> String {
    format!("schema {id} is of type {}, not {expected}", schema.schema_type())
}

/// Turns a flaw into an error. Data has a flaw if it can be decoded, but no serializer would have written it that way.
/// Callers use this where they only guess the schema, because a flaw then shows that the guess is wrong.
pub(super) fn reject_flaws(read: Result<Decoded, InvalidData>) -> Result<Decoded, String> {
    let mut read = read.map_err(|e| e.to_string())?;
    read.flaw.take().map_or(Ok(read), Err)
}
