//! Decodes keys and values to JSON, with their schemas.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt::Display;

use super::given::{self, Given, Part};
use super::lookup::{Lookup, Missing, Warnings};
use super::options::{self, Choice, Format, Framing};
use super::properties::{Sources, VALIDATES};
use super::proto_files;
use crate::scripts::console_consumer::formatter::{Decoded, FormatError, Received};
use crate::{CliResult, Parsed, Ui};
use kt_client::props::Properties;
use kt_schemas::framing::{self, SchemaId};
use kt_schemas::json::Validator;
use kt_schemas::record::{self, Dialect, Framed};
use kt_schemas::value::{self, Comments};
use kt_schemas::{Schema, SchemaType};
use parking_lot::Mutex;

/// Where the schema of a key or value comes from.
#[derive(Debug)]
enum Source {
    /// No schema: the data is left as it is.
    AsIs,
    /// The registry, if it knows the id in the record.
    Auto,
    /// The registry, which must know it.
    Registry(SchemaType),
    File(Box<Given>),
}

/// The keys or the values.
#[derive(Debug)]
struct Side {
    /// `key` or `value`
    name: &'static str,
    /// The header that may have the schema's id.
    header: &'static str,
    source: Source,
    /// Whether subjects are named after topics.
    has_topic_subject: bool,
}

/// Reads keys and values.
#[derive(Debug)]
pub struct Reader {
    key: Side,
    value: Side,
    lookup: Lookup,
    dialect: Dialect,
    /// Whether to word errors like Confluent's deserializers, and to keep the quotes around strings.
    is_confluent: bool,
    /// Whether a record that breaks its JSON Schema is an error. `None` if nobody has said.
    validates: Option<bool>,
    /// By the address of their schema, which the client or a [`Given`] keeps. `None` if it cannot be compiled.
    validators: Mutex<HashMap<usize, Option<Validator>>>,
    warnings: Warnings,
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
    pub fn replace_in<'a>(&'a self, r: &'a Received<'a>) -> Cow<'a, Received<'a>> {
        if self.key.is_none() && self.value.is_none() {
            return Cow::Borrowed(r);
        }
        let decoded = |text: &'a Text| Decoded {
            schema: text.id.as_ref().map(|id| id as &dyn Display),
            is_json: text.is_json,
        };
        let mut r = r.clone();
        if let Some(key) = &self.key {
            r.key = Some(key.text.as_bytes());
            r.key_decoded = decoded(key);
        }
        if let Some(value) = &self.value {
            r.value = Some(value.text.as_bytes());
            r.value_decoded = decoded(value);
        }
        Cow::Owned(r)
    }
}

impl Reader {
    /// `client` are the client's properties, `own` the formatter's, and `formatter` its class.
    ///
    /// # Errors
    /// Invalid options, or a schema file that cannot be read.
    pub fn new(ui: &Ui, options: &Parsed, client: &Properties, own: &Properties, formatter: &str) -> CliResult<Self> {
        let confluent = options::format_of_formatter(formatter);
        let sources = Sources {
            options,
            client,
            own,
            is_confluent: confluent.is_some(),
        };
        let (choice, framing) = (Choice::parse(options)?, Framing::of(options)?);
        let is_on_terminal = ui.out_is_for_people();
        let dialect = sources.dialect(is_on_terminal && !ui.wants_data())?;
        let is_automatic = is_on_terminal && formatter == crate::scripts::console_consumer::options::DEFAULT_FORMATTER;
        let mut registry = if is_automatic { sources.known_registry()? } else { None };
        let default = confluent.or(registry.is_some().then_some(Format::Auto));
        let proto_path = proto_files::directories(options);
        let side =
            |name, header, format: Option<Format>, file: Option<(&str, SchemaType)>, message| -> CliResult<Side> {
                let format = format.or(default.filter(|_| !own.contains_key(&format!("{name}.deserializer"))));
                let strategy = sources.get(&format!("{name}.subject.name.strategy"));
                Ok(Side {
                    name,
                    header,
                    source: match (file, format) {
                        (Some((path, kind)), _) => Source::File(Box::new(Given::new(
                            path,
                            kind,
                            &proto_path,
                            message,
                            framing,
                            dialect,
                        )?)),
                        (None, Some(format)) => format.schema_type().map_or(Source::Auto, Source::Registry),
                        (None, None) => Source::AsIs,
                    },
                    has_topic_subject: strategy.is_none_or(|class| !class.trim().ends_with("RecordNameStrategy")),
                })
            };
        let value_file = choice.file.as_deref().zip(choice.value.and_then(Format::schema_type));
        let key = side("key", framing::KEY_HEADER, choice.key, sources.key_file(&choice)?, None)?;
        let message = choice.message.as_deref();
        let value = side("value", framing::VALUE_HEADER, choice.value, value_file, message)?;
        let any = |test: fn(&Source) -> bool| test(&key.source) || test(&value.source);
        if registry.is_none() && any(|source| matches!(source, Source::Auto | Source::Registry(_))) {
            registry = Some(sources.registry()?);
        }
        let mut registry = registry.ok_or(Missing::NoRegistry);
        if registry.is_err() && any(|source| matches!(source, Source::File(given) if given.uses_registry())) {
            // Records without an id need no registry, so its settings may be wrong.
            let known = sources.known_registry().map_err(|e| Missing::Failed(e.to_string()));
            registry = known.and_then(|known| known.ok_or(Missing::NoRegistry));
        }
        for warning in registry.iter().flat_map(|registry| sources.warnings(registry)) {
            ui.warn(&warning)?;
        }
        Ok(Self {
            key,
            value,
            lookup: Lookup::new(registry),
            dialect,
            is_confluent: sources.is_confluent,
            validates: sources.flag(VALIDATES).or(sources.is_confluent.then_some(true)),
            validators: Mutex::default(),
            warnings: Warnings::default(),
        })
    }

    /// Decodes for people whatever the registry knows, and leaves the rest as it is.
    pub fn automatic(registry: kt_schemas::client::Client) -> Self {
        let side = |name, header| Side {
            name,
            header,
            source: Source::Auto,
            has_topic_subject: true,
        };
        Self {
            key: side("key", framing::KEY_HEADER),
            value: side("value", framing::VALUE_HEADER),
            lookup: Lookup::new(Ok(registry)),
            dialect: Dialect::Readable,
            is_confluent: false,
            validates: None,
            validators: Mutex::default(),
            warnings: Warnings::default(),
        }
    }

    /// Whether records are left as they are.
    pub fn is_passthrough(&self) -> bool {
        matches!((&self.key.source, &self.value.source), (Source::AsIs, Source::AsIs))
    }

    /// Reads the key and value of a record.
    ///
    /// # Errors
    /// The record does not have the requested format.
    pub fn read(&self, r: &Received<'_>) -> Result<Texts, FormatError> {
        if self.is_passthrough() {
            return Ok(Texts::default());
        }
        Ok(Texts {
            key: self.side(&self.key, r, r.key)?,
            value: self.side(&self.value, r, r.value)?,
        })
    }

    fn side(&self, side: &Side, r: &Received<'_>, data: Option<&[u8]>) -> Result<Option<Text>, FormatError> {
        let Some(data) = data.filter(|_| !matches!(side.source, Source::AsIs)) else {
            return Ok(None);
        };
        let name = side.name;
        // dump-log knows no topic, and names the file instead.
        let place = || match r.topic.is_empty() {
            true => format!("the {name} at offset {}", r.offset),
            false => format!("the {name} at offset {} of {}-{}", r.offset, r.topic, r.partition),
        };
        let subject = (side.has_topic_subject && !r.topic.is_empty()).then(|| format!("{}-{name}", r.topic));
        let part = Part {
            data,
            header: r
                .headers
                .iter()
                .rfind(|(name, _)| *name == side.header)
                .and_then(|(_, v)| *v),
            subject: subject.as_deref(),
            lookup: &self.lookup,
            warnings: &self.warnings,
        };
        let read = match &side.source {
            Source::File(given) => given.read(part).and_then(|read| {
                self.warnings.pass_on(&given.schema);
                let checked = self.check(&given.schema, read, self.validates != Some(false))?;
                Ok(Some((checked, None)))
            }),
            Source::Registry(kind) => self.by_registry(part, *kind).map(Some),
            _ => Ok(self.if_known(part)),
        };
        let read = read.map_err(|why| match self.is_confluent {
            true => FormatError::Data(why),
            false => FormatError::Data(format!("{}: {why}", place())),
        })?;
        Ok(read.map(|(read, id)| {
            if let Some(flaw) = read.flaw.filter(|_| !self.is_confluent) {
                let text = || format!("{} is shown, as are others like it, although {flaw}", place());
                self.warnings.add("flaw", text);
            }
            self.text(read.json, id)
        }))
    }

    fn by_registry(&self, part: Part<'_>, kind: SchemaType) -> Result<(record::Decoded, Option<SchemaId>), String> {
        let framed = Framed::read(part.data, part.header).ok_or(match self.is_confluent {
            true => "Unknown magic byte!",
            false => {
                "it was not written with a schema of a registry; name its schema's file with --avsc, --proto, \
                 --json-schema or --key-schema, or show it as it is with the format 'auto'"
            }
        })?;
        let registry = self.lookup.client().ok_or("no schema registry is configured")?;
        let schema = registry.schema_of(&framed.id, part.subject);
        let schema = schema.map_err(|e| e.to_string())?;
        if schema.schema_type() != kind {
            return Err(given::other_type(&framed.id, &schema, kind));
        }
        let read = framed.decode(&schema, self.dialect).map_err(|e| e.to_string())?;
        self.warnings.pass_on(&schema);
        Ok((
            self.check(&schema, read, self.validates == Some(true))?,
            Some(framed.id),
        ))
    }

    /// Binary data may begin like an id by chance, so it must fit that schema to the last byte.
    fn if_known(&self, part: Part<'_>) -> Option<(record::Decoded, Option<SchemaId>)> {
        let framed = Framed::read(part.data, part.header)?;
        let id = &framed.id;
        let read = match self.lookup.schema(id, part.subject) {
            Ok(schema) => {
                given::whole(framed.decode(&schema, self.dialect)).inspect(|_| self.warnings.pass_on(&schema))
            }
            Err(Missing::Failed(why)) => {
                let text = || format!("showing records without decoding them: {why}");
                self.warnings.add("undecoded", text);
                return None;
            }
            Err(_) => return None,
        };
        let warn = |why: &String| {
            let text =
                || format!("showing records as they are that begin with id {id} and do not fit its schema: {why}");
            self.warnings.add("misfit", text);
        };
        Some((read.inspect_err(warn).ok()?, Some(framed.id)))
    }

    /// Compares a record with its JSON Schema, if that `is_wanted`. A broken rule is an error or a flaw.
    fn check(&self, schema: &Schema, mut read: record::Decoded, is_wanted: bool) -> Result<record::Decoded, String> {
        let (Schema::Json(schema), true) = (schema, is_wanted) else {
            return Ok(read);
        };
        let compile = || {
            let warn = |e: &_| {
                self.warnings.add("unchecked", || {
                    format!("records are not checked with their schema: {e}")
                })
            };
            Validator::new(schema, self.dialect).inspect_err(warn).ok()
        };
        let json = value::read(&read.json, Comments::Refused).map_err(|e| e.to_string())?;
        let mut validators = self.validators.lock();
        let validator = validators
            .entry(std::ptr::from_ref(schema).addr())
            .or_insert_with(compile);
        if let Some(Err(e)) = validator.as_ref().map(|validator| validator.check(&json)) {
            let why = format!("it breaks its schema: {e}");
            if self.validates == Some(true) {
                return Err(format!("{why}; {VALIDATES}=false shows it"));
            }
            read.flaw = Some(why);
        }
        Ok(read)
    }

    /// Strings are easier to read, and to filter, without quotes.
    fn text(&self, json: String, id: Option<SchemaId>) -> Text {
        let string = match json.starts_with('"') && !self.is_confluent {
            true => serde_json::from_str::<String>(&json).ok(),
            false => None,
        };
        Text {
            is_json: string.is_none(),
            text: string.unwrap_or(json),
            id,
        }
    }

    /// What to tell the user, once.
    pub fn take_warning(&self) -> Option<String> {
        self.warnings.take()
    }
}
