//! Decodes keys and values to JSON, with schemas from a registry or from a file.
//!
//! The keys and the values each have a [`Source`]. If the user has named a format, a record that does not have it is an
//! error. If the format is detected, such a record is left as it is. These terms are used here:
//!
//! A *side* is either the keys or the values. A *part* is one record's key or value, with what is needed to decode it.
//!
//! A record has a *flaw* if it can be decoded, but no serializer would have written it that way. A flaw distinguishes
//! data that only happens to begin like a schema id from a record that really has one.
//!
//! An Avro record with unions or logical types has two *spellings* in JSON: Avro's own, such as
//! `{"city":{"string":"Oslo"}}`, and a readable one, such as `{"city":"Oslo"}`. A filter may be written for either.
//! The `Dialect` selects the spelling.
//!
//! A *label* is a field with which an export records how data was decoded, such as `"value_format":"avro"`.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt::Display;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use kt_schemas::client::{Client, ClientError};
use kt_schemas::console::Formatter;
use kt_schemas::framing::{self, SchemaId};
use kt_schemas::json::Validator;
use kt_schemas::record::{self, Dialect, Framed};
use kt_schemas::value::{self, Comments};
use kt_schemas::{Schema, SchemaType};
use parking_lot::Mutex;

use super::Primitive;
use super::given::{self, Given, Part};
use super::labels::Labels;
use super::lookup::{Lookup, Missing, Warnings};
use crate::{Decoded, Decoder, DecodingWarning, Fit, Received, Spelling, json, path};

/// Where the schema of a key or value comes from.
#[derive(Debug)]
pub enum Source {
    /// No schema: the data is left as it is.
    AsIs,
    /// The registry, if it knows the record's schema id. Other records are left as they are.
    Auto,
    /// Like `Auto`, but the user has not requested decoding. A registry that cannot be used is therefore only a
    /// warning.
    Detected,
    Primitive(Primitive),
    /// The registry, which must have a schema of this type for the record's id.
    Registry(SchemaType),
    File(Box<Given>),
}

/// How to read the keys, or the values.
#[derive(Debug)]
pub struct Side {
    pub source: Source,
    /// Whether subjects are named after topics.
    pub has_topic_subject: bool,
}

impl Side {
    /// Returns the subject `TOPIC-key` or `TOPIC-value`. It is only built for data that may have a schema id.
    fn subject(&self, names: &SideNames, received: &Received<'_>, data: &[u8]) -> Option<String> {
        // A numeric schema id follows the magic byte 0. A header can also name the schema.
        let may_have_id = data.first() == Some(&0) || !received.headers.is_empty();
        if !may_have_id || !self.has_topic_subject || received.topic.is_empty() {
            return None;
        }
        Some([received.topic, "-", names.part].concat())
    }
}

#[derive(Debug)]
pub struct Settings {
    pub key: Side,
    pub value: Side,
    pub dialect: Dialect,
    /// Whether to word errors like Confluent's deserializers, and to keep the quotes around strings.
    pub is_confluent: bool,
    /// The formatter to imitate, if kt runs as one of Confluent's console scripts.
    pub formatter: Option<Formatter>,
    /// Whether a record that violates its JSON Schema is an error (`json.fail.invalid.schema`). `None` if the user has
    /// not chosen: a violation is then a warning with a schema from a file, and is not checked with one from a
    /// registry.
    pub validates: Option<bool>,
}

/// The names that differ between keys and values.
struct SideNames {
    /// `key` or `value`.
    part: &'static str,
    /// The header that may have the schema's id.
    header: &'static str,
}

const KEY: SideNames = SideNames {
    part: "key",
    header: framing::KEY_HEADER,
};
const VALUE: SideNames = SideNames {
    part: "value",
    header: framing::VALUE_HEADER,
};

#[derive(Debug)]
pub struct SchemaDecoder {
    settings: Settings,
    lookup: Lookup,
    /// The JSON Schema validators, by the address of their schema. The client or a [`Given`] keeps each schema alive.
    /// `None` if the schema cannot be compiled.
    validators: Mutex<HashMap<usize, Option<Validator>>>,
    warnings: Warnings,
    labels: Labels,
    /// Whether any schema so far had Avro's unions or logical types. Until then, `respell` need not decode records
    /// again.
    has_two_spellings: AtomicBool,
    /// Whether a record could not be decoded because the registry failed, and not because of its data.
    has_lost_registry: AtomicBool,
}

/// A key or value as a schema has decoded it.
struct SchemaOutput {
    read: record::Decoded,
    /// `None` if the schema comes from a file.
    id: Option<SchemaId>,
}

/// A key or value as text.
#[derive(Debug)]
struct Text {
    text: String,
    id: Option<SchemaId>,
    is_json: bool,
}

/// The decoded key and value of a record. `None` if the data is left as it is.
#[derive(Debug, Default)]
pub struct Texts {
    key: Option<Text>,
    value: Option<Text>,
}

impl Texts {
    /// The record with these texts in place of its bytes.
    pub fn replace_in<'a>(&'a self, received: &'a Received<'a>) -> Cow<'a, Received<'a>> {
        if self.key.is_none() && self.value.is_none() {
            return Cow::Borrowed(received);
        }
        let decoded = |text: &'a Text| Decoded {
            schema: text.id.as_ref().map(|id| id as &dyn Display),
            is_json: text.is_json,
        };

        let mut received = received.clone();
        if let Some(key) = &self.key {
            received.key = Some(key.text.as_bytes());
            received.key_decoded = decoded(key);
        }
        if let Some(value) = &self.value {
            received.value = Some(value.text.as_bytes());
            received.value_decoded = decoded(value);
        }
        Cow::Owned(received)
    }
}

impl SchemaDecoder {
    pub fn new(settings: Settings, registry: Result<Client, Missing>) -> Self {
        Self {
            settings,
            lookup: Lookup::new(registry),
            validators: Mutex::default(),
            warnings: Warnings::default(),
            labels: Labels::default(),
            has_two_spellings: AtomicBool::new(false),
            has_lost_registry: AtomicBool::new(false),
        }
    }

    /// Decodes whatever the registry knows, and leaves the rest as it is.
    pub fn automatic(registry: Client, dialect: Dialect) -> Self {
        let side = || Side {
            source: Source::Detected,
            has_topic_subject: true,
        };
        let settings = Settings {
            key: side(),
            value: side(),
            dialect,
            is_confluent: false,
            formatter: None,
            validates: None,
        };
        Self::new(settings, Ok(registry))
    }

    /// Whether records are left as they are.
    pub fn is_passthrough(&self) -> bool {
        matches!(
            (&self.settings.key.source, &self.settings.value.source),
            (Source::AsIs, Source::AsIs)
        )
    }

    /// Reads the key and value of a record.
    ///
    /// # Errors
    /// The record does not have the requested format.
    pub fn read(&self, received: &Received<'_>) -> Result<Texts, String> {
        if self.is_passthrough() {
            return Ok(Texts::default());
        }

        self.read_in_dialect(received, self.settings.dialect)
    }

    fn read_in_dialect(&self, received: &Received<'_>, dialect: Dialect) -> Result<Texts, String> {
        Ok(Texts {
            key: self.decode_side(&self.settings.key, &KEY, received, received.key, dialect)?,
            value: self.decode_side(&self.settings.value, &VALUE, received, received.value, dialect)?,
        })
    }

    /// Decodes a key or value. Returns `None` if it is left as it is.
    fn decode_side(
        &self,
        side: &Side,
        names: &SideNames,
        received: &Received<'_>,
        data: Option<&[u8]>,
        dialect: Dialect,
    ) -> Result<Option<Text>, String> {
        let Some(data) = data else { return Ok(None) };
        if matches!(side.source, Source::AsIs) {
            return Ok(None);
        }

        let location = || location_of(names, received);
        let subject = side.subject(names, received, data);
        let part = Part {
            dialect,
            ..self.part(names, received, data, subject.as_deref())
        };

        let result = match &side.source {
            Source::Primitive(primitive) => {
                let text = primitive.decode(data).map_err(|e| format!("{}: {e}", location()))?;
                return Ok(Some(Text {
                    text,
                    id: None,
                    is_json: primitive.is_number(),
                }));
            }
            Source::File(given) => self.decode_with_file(part, given).map(Some),
            Source::Registry(kind) => self.decode_with_registry(part, *kind).map(Some),
            // This is `Auto` or `Detected`, which differ only in whether the user has requested decoding.
            source => {
                let is_requested = matches!(source, Source::Auto);
                self.decode_if_known(part, is_requested)
            }
        };
        let SchemaOutput { read, id } = match result {
            Ok(Some(found)) => found,
            Ok(None) => return Ok(None),
            Err(why) if self.settings.is_confluent => return Err(why),
            Err(why) => return Err(format!("{}: {why}", location())),
        };

        if let Some(flaw) = read.flaw
            && !self.settings.is_confluent
        {
            let text = || format!("{} is shown, as are others like it, although {flaw}", location());
            self.warnings.add_once("flaw", text);
        }
        Ok(Some(self.text_of_json(read.json, id)))
    }

    fn decode_with_file(&self, part: Part<'_>, given: &Given) -> Result<SchemaOutput, String> {
        let read = given.read(part)?;
        self.note_schema_used(&given.schema);

        // A schema from a file is checked by default, unlike one from a registry.
        let should_validate = self.settings.validates != Some(false);
        let read = self.validate_json(&given.schema, read, should_validate)?;
        Ok(SchemaOutput { read, id: None })
    }

    fn part<'a>(
        &'a self,
        names: &SideNames,
        received: &Received<'a>,
        data: &'a [u8],
        subject: Option<&'a str>,
    ) -> Part<'a> {
        Part {
            data,
            header: received
                .headers
                .iter()
                .rfind(|(name, _)| *name == names.header)
                .and_then(|(_, value)| *value),
            subject,
            dialect: self.settings.dialect,
            lookup: &self.lookup,
            warnings: &self.warnings,
        }
    }

    /// Decodes data that must have the id of a registered schema of type `kind`.
    fn decode_with_registry(&self, part: Part<'_>, kind: SchemaType) -> Result<SchemaOutput, String> {
        let no_id = if self.settings.is_confluent {
            "Unknown magic byte!"
        } else {
            "it has no Schema Registry schema id; name its schema's file with --avsc, --proto, \
             --json-schema or --key-schema, or show it as it is with the format 'auto'"
        };
        let framed = Framed::read(part.data, part.header).ok_or(no_id)?;

        let registry = self.lookup.client().ok_or("no schema registry is configured")?;
        let schema = self.lookup.cached_or(&framed.id, part.subject, || {
            registry.schema_of(&framed.id, part.subject)
        });

        // An unknown id or an invalid schema comes from a registry that works. Any other error means that it does not.
        let has_registry_failed = schema
            .as_ref()
            .is_err_and(|e| !e.is_not_found() && !matches!(e, ClientError::Schema { .. }));
        if has_registry_failed {
            self.has_lost_registry.store(true, Relaxed);
        }

        let schema = schema.map_err(|e| e.to_string())?;
        if schema.schema_type() != kind {
            return Err(given::wrong_type_error(&framed.id, &schema, kind));
        }

        let decode = |formatter: Option<Formatter>| match formatter {
            Some(formatter) => formatter.decode(&framed, &schema).map_err(|e| e.to_string()),
            None => framed.decode(&schema, part.dialect).map_err(|e| e.to_string()),
        };

        // A schema from a registry is checked only on request. The record is validated without the formatter, because
        // the defaults that a formatter fills in need not be valid.
        let should_validate = kind == SchemaType::Json && self.settings.validates == Some(true);
        if should_validate {
            self.validate_json(&schema, decode(None)?, should_validate)?;
        }

        let read = decode(self.settings.formatter)?;
        self.note_schema_used(&schema);
        Ok(SchemaOutput {
            read,
            id: Some(framed.id),
        })
    }

    /// Decodes data if the registry knows its id, and otherwise returns `None`. Binary data may begin like an id by
    /// chance, so the data must fit that schema to the last byte. `is_requested` makes a failure of the registry an
    /// error.
    fn decode_if_known(&self, part: Part<'_>, is_requested: bool) -> Result<Option<SchemaOutput>, String> {
        let Some(framed) = Framed::read(part.data, part.header) else {
            return Ok(None);
        };
        let id = &framed.id;

        // This warns that the data only seems to begin with a schema id.
        let warn_of_look_alike = |why: &str| {
            self.warnings
                .add_look_alike(|| format!("{} {id} {why}", super::LOOK_ALIKES));
        };

        let schema = match self.lookup.schema(id, part.subject) {
            Ok(schema) => schema,
            Err(Missing::NoRegistry) => return Ok(None),
            Err(Missing::Unknown) => {
                if is_requested {
                    warn_of_look_alike("and the registry has no such schema");
                }
                return Ok(None);
            }
            Err(Missing::Failed(why)) => {
                if is_requested {
                    self.has_lost_registry.store(true, Relaxed);
                    return Err(why);
                }
                self.warnings
                    .add_once("undecoded", || format!("showing records without decoding them: {why}"));
                return Ok(None);
            }
        };

        let read = match given::reject_flaws(framed.decode(&schema, part.dialect)) {
            Ok(read) => read,
            Err(why) => {
                warn_of_look_alike(&format!("and do not fit its schema: {why}"));
                return Ok(None);
            }
        };

        self.note_schema_used(&schema);
        Ok(Some(SchemaOutput {
            read,
            id: Some(framed.id),
        }))
    }

    /// Collects a schema's warnings, and remembers whether its records have two JSON spellings.
    fn note_schema_used(&self, schema: &Schema) {
        self.warnings.collect_from(schema);

        if !self.has_two_spellings.load(Relaxed) && matches!(schema, Schema::Avro(avro) if avro.has_two_spellings()) {
            self.has_two_spellings.store(true, Relaxed);
        }
    }

    fn write_label(&self, side: &Side, names: &SideNames, received: &Received<'_>, data: &[u8], out: &mut Vec<u8>) {
        let subject = side.subject(names, received, data);
        let part = self.part(names, received, data, subject.as_deref());

        if let Source::Primitive(primitive) = &side.source {
            json::put_label(out, names.part, "format", primitive.name());
        } else if let Source::File(given) = &side.source {
            self.labels.write(
                out,
                names.part,
                &given.schema,
                given.message_name(part).as_deref(),
                part.dialect,
            );
        } else if let Some(framed) = Framed::read(data, part.header)
            && let Ok(schema) = self.lookup.schema(&framed.id, part.subject)
        {
            let message = match &*schema {
                Schema::Protobuf(schema) => framed.message_name(schema),
                Schema::Avro(_) | Schema::Json(_) => None,
            };
            self.labels.write(out, names.part, &schema, message, part.dialect);
        }
    }

    /// Validates a record if `should_validate` is set and its schema is a JSON Schema. A violation is an error if the
    /// user has requested validation, and otherwise a flaw.
    fn validate_json(
        &self,
        schema: &Schema,
        mut read: record::Decoded,
        should_validate: bool,
    ) -> Result<record::Decoded, String> {
        let Schema::Json(schema) = schema else {
            return Ok(read);
        };
        if !should_validate {
            return Ok(read);
        }

        let compile = || {
            let warn = |e: &_| {
                self.warnings.add_once("unchecked", || {
                    format!("records are not checked with their schema: {e}")
                })
            };
            Validator::new(schema, self.settings.dialect).inspect_err(warn).ok()
        };

        let json = value::read(&read.json, Comments::Refused).map_err(|e| e.to_string())?;
        let mut validators = self.validators.lock();
        let validator = validators
            .entry(std::ptr::from_ref(schema).addr())
            .or_insert_with(compile);

        if let Some(Err(e)) = validator.as_ref().map(|validator| validator.check(&json)) {
            let why = format!("it violates its schema: {e}");
            if self.settings.validates == Some(true) {
                return Err(format!("{why}; json.fail.invalid.schema=false shows it"));
            }
            read.flaw = Some(why);
        }
        Ok(read)
    }

    /// Checks data that has a schema id against the registry's schema with that id.
    fn fit_registered_schema(
        &self,
        source: &Source,
        framed: &Framed<'_>,
        part: Part<'_>,
        which: path::Part,
        validates: bool,
    ) -> Fit {
        let is_detected_key = which == path::Part::Key && matches!(source, Source::Auto | Source::Detected);
        let schema = match self.lookup.schema(&framed.id, part.subject) {
            Ok(schema) => schema,
            // A key that is a binary number often begins like a schema id.
            Err(Missing::Unknown) if is_detected_key => return Fit::NoSchema,
            Err(Missing::Unknown) => return Fit::No(format!("the registry has no schema {}", framed.id)),
            Err(Missing::NoRegistry) => return Fit::Unknown("no schema registry is known".to_owned()),
            Err(Missing::Failed(why)) => return Fit::Unknown(why),
        };

        if let Source::Registry(kind) = source
            && schema.schema_type() != *kind
        {
            return Fit::No(given::wrong_type_error(&framed.id, &schema, *kind));
        }
        // The arguments are the writer's and the reader's schema. Without a file, the registry's schema is both.
        if validates && framed.has_only_unknown_fields(&schema, &schema) {
            return other_message_type();
        }

        let read = given::reject_flaws(framed.decode(&schema, Dialect::Exact));
        self.fit_of(&schema, read, validates)
    }

    /// Data fits its schema if it could be decoded, has no flaw, and passes the validation that `validates` requests.
    fn fit_of(&self, schema: &Schema, read: Result<record::Decoded, String>, validates: bool) -> Fit {
        match read.and_then(|read| self.validate_json(schema, read, validates)) {
            Ok(read) => read.flaw.map_or(Fit::Yes, Fit::No),
            Err(why) => Fit::No(why),
        }
    }

    /// Removes the quotes if the JSON is a single string, which makes it easier to read and to filter.
    fn text_of_json(&self, json: String, id: Option<SchemaId>) -> Text {
        let string = if json.starts_with('"') && !self.settings.is_confluent {
            serde_json::from_str::<String>(&json).ok()
        } else {
            None
        };

        Text {
            is_json: string.is_none(),
            text: string.unwrap_or(json),
            id,
        }
    }
}

/// Protobuf skips unknown fields, so it decodes a message of another type without an error. Such a message is
/// recognized by having no known field at all.
fn other_message_type() -> Fit {
    Fit::No("none of its fields fits the Protobuf message".to_owned())
}

/// Names a key or value in a message.
fn location_of(names: &SideNames, received: &Received<'_>) -> String {
    let name = names.part;

    // `kt dump-log` does not know the topic, and names the file instead.
    if received.topic.is_empty() {
        format!("the {name} at offset {}", received.offset)
    } else {
        format!(
            "the {name} at offset {} of {}-{}",
            received.offset, received.topic, received.partition
        )
    }
}

impl Decoder for SchemaDecoder {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        then(&self.read(record)?.replace_in(record));
        Ok(())
    }

    /// Decodes a record again, in the spelling that is not printed.
    fn respell(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>, Spelling)) {
        let (dialect, spelling) = match self.settings.dialect {
            Dialect::Readable => (Dialect::Exact, Spelling::Standard),
            _ => (Dialect::Readable, Spelling::Logical),
        };

        if self.has_two_spellings.load(Relaxed)
            && let Ok(texts) = self.read_in_dialect(record, dialect)
        {
            then(&texts.replace_in(record), spelling);
        }
    }

    fn write_labels(&self, raw: &Received<'_>, decoded: &Received<'_>, out: &mut Vec<u8>) {
        let parts = [
            (&self.settings.key, &KEY, raw.key, decoded.key_decoded),
            (&self.settings.value, &VALUE, raw.value, decoded.value_decoded),
        ];

        for (side, names, data, decoded) in parts {
            let is_decoded = decoded.schema.is_some() || matches!(side.source, Source::File(_) | Source::Primitive(_));
            if is_decoded && let Some(data) = data {
                self.write_label(side, names, raw, data, out);
            }
        }
    }

    fn has_lost_registry(&self) -> bool {
        self.has_lost_registry.load(Relaxed)
    }

    /// Checks whether a key or value conforms to its schema. `validates` also applies the rules of a JSON Schema.
    fn fit(&self, received: &Received<'_>, which: path::Part, validates: bool) -> Fit {
        let (side, names, data) = match which {
            path::Part::Key => (&self.settings.key, &KEY, received.key),
            path::Part::Value => (&self.settings.value, &VALUE, received.value),
        };

        let Some(data) = data else { return Fit::NoSchema };
        let subject = side.subject(names, received, data);
        let part = self.part(names, received, data, subject.as_deref());

        match (&side.source, Framed::read(data, part.header)) {
            (Source::AsIs | Source::Primitive(_), _) | (Source::Auto | Source::Detected, None) => Fit::NoSchema,
            (Source::File(given), _) => {
                if validates && given.has_only_unknown_fields(part) {
                    return other_message_type();
                }
                self.fit_of(&given.schema, given.read(part), validates)
            }
            (Source::Registry(_), None) => Fit::No("it names no schema".to_owned()),
            (source, Some(framed)) => self.fit_registered_schema(source, &framed, part, which, validates),
        }
    }

    fn is_other_message(&self, received: &Received<'_>) -> bool {
        let side = &self.settings.value;
        let (Source::File(given), Some(data)) = (&side.source, received.value) else {
            return false;
        };

        let subject = side.subject(&VALUE, received, data);
        given.has_only_unknown_fields(self.part(&VALUE, received, data, subject.as_deref()))
    }

    fn take_warning(&self) -> Option<String> {
        self.warnings.take().map(|warning| warning.text)
    }

    fn take_decoding_warning(&self) -> Option<DecodingWarning> {
        self.warnings.take()
    }
}
