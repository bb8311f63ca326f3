//! Encodes keys and values, given as JSON, with their schemas.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use super::options::{self, Choice, Format, Framing};
use super::properties::{Sources, VALIDATES};
use super::{Target, proto_files, schema_file};
use crate::scripts::console_producer::reader::Record;
use crate::{CliError, CliResult, Parsed};
use kt_ops::records::path;
use kt_schemas::client::{Client, Reference, SchemaText};
use kt_schemas::framing::SchemaId;
use kt_schemas::record::{self, Dialect, Encoder};
use kt_schemas::{Schema, SchemaType};

/// Writes keys and values. Those without a schema are written as they are.
#[derive(Debug, Default)]
pub struct Writer {
    key: Option<Encoder>,
    value: Option<Encoder>,
    dialect: Dialect,
    /// Strings must be in quotes, as in Confluent's tools.
    is_strict: bool,
    warnings: Vec<String>,
}

impl Writer {
    /// Finds the schemas, and registers those that are given in full.
    ///
    /// # Errors
    /// Invalid options, or the registry refuses or does not answer.
    pub fn new(options: &Parsed, target: Target<'_>) -> CliResult<Self> {
        let (choice, framing) = (Choice::parse(options)?, Framing::of(options)?);
        let confluent = options::format_of_line_reader(target.class);
        let sources = Sources {
            options,
            client: target.client,
            own: target.own,
            is_confluent: confluent.is_some(),
        };
        let has_other_input = options.given().any(|(o, _)| matches!(o.name, "file" | "input-format"));
        let dialect = sources.dialect(std::io::stdin().is_terminal() && !has_other_input)?;
        let default_of = |serializer: &str| confluent.filter(|_| !target.own.contains_key(serializer));
        let has_keys = target.own.get("parse.key").is_some_and(is_true);
        let (key_file, key_kind) = sources.key_file(&choice)?.unzip();
        let key = key_kind.map(Format::of).or(choice.key);
        let key = key.or(default_of("key.serializer").filter(|_| has_keys));
        let value = choice.value.or(default_of("value.serializer"));
        if key.is_none() && value.is_none() {
            return Ok(Self::default());
        }
        let lacks_file = key.is_some() && key_file.is_none() || value.is_some() && choice.file.is_none();
        // Without a registry, records have no schema id before their data.
        let registry = match framing {
            Some(Framing::None) if !lacks_file => None,
            None if !lacks_file => sources.known_registry()?,
            _ => Some(sources.registry()?),
        };
        let part = |name: &'static str, format: Format, file: Option<&str>| {
            let part = Part {
                name,
                format,
                target,
                message: choice.message.as_deref().filter(|_| name == "value"),
                proto_path: proto_files::directories(options),
            };
            let is_bare = file.is_some() && framing == Some(Framing::None);
            let encoder = part.encoder(registry.as_ref().filter(|_| !is_bare), file)?;
            match (encoder.with_dialect(dialect), sources.flag(VALIDATES)) {
                (encoder, Some(false)) => Ok(encoder),
                (encoder, _) => encoder.validating().map_err(|e| {
                    CliError::failed(format!(
                        "the schema of the {name}s cannot check records: {e}; '--reader-property {VALIDATES}=false' \
                         writes them unchecked"
                    ))
                }),
            }
        };
        Ok(Self {
            key: key.map(|format| part("key", format, key_file)).transpose()?,
            value: value
                .map(|format| part("value", format, choice.file.as_deref()))
                .transpose()?,
            dialect,
            is_strict: confluent.is_some(),
            warnings: registry
                .iter()
                .flat_map(|registry| sources.warnings(registry))
                .collect(),
        })
    }

    /// The settings that are not obeyed, as sentences for the user.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Of keys, and of values.
    pub(crate) fn into_encoders(self) -> (Option<Encoder>, Option<Encoder>) {
        (self.key, self.value)
    }

    /// Whether keys and values are JSON that a schema describes.
    pub fn takes_json(&self) -> (bool, bool) {
        (self.key.is_some(), self.value.is_some())
    }

    /// Replaces the JSON in a record with its encoded form.
    ///
    /// # Errors
    /// The JSON does not fit the schema.
    pub fn write(&self, record: &mut Record) -> Result<(), String> {
        let parts = [
            ("key", &self.key, &mut record.key),
            ("value", &self.value, &mut record.value),
        ];
        for (name, encoder, bytes) in parts {
            if let (Some(encoder), Some(bytes)) = (encoder, bytes) {
                *bytes = self.encode(encoder, bytes).map_err(|e| format!("{name}: {e}"))?;
            }
        }
        Ok(())
    }

    /// The same for a key or a value, which it appends.
    #[inline]
    pub(crate) fn append(&self, part: path::Part, text: &str, out: &mut Vec<u8>) -> Result<(), String> {
        let (name, encoder) = match part {
            path::Part::Key => ("key", &self.key),
            path::Part::Value => ("value", &self.value),
        };
        match encoder {
            None => out.extend_from_slice(text.as_bytes()),
            Some(encoder) if encoder.encode_directly(text, out) => {}
            Some(encoder) => out.extend(
                self.encode(encoder, text.as_bytes())
                    .map_err(|e| format!("{name}: {e}"))?,
            ),
        }
        Ok(())
    }

    fn encode(&self, encoder: &Encoder, json: &[u8]) -> Result<Vec<u8>, String> {
        if self.is_strict {
            return encoder
                .encode(&String::from_utf8_lossy(json))
                .map_err(|e| e.to_string());
        }
        let json = std::str::from_utf8(json).map_err(|e| format!("it is not UTF-8: {e}"))?;
        encoder.encode_line(json).map_err(|e| match encoder.schema() {
            Schema::Avro(schema)
                if self.dialect == Dialect::Exact && schema.encode(json, Dialect::Readable).is_ok() =>
            {
                format!("{e}; '--avro-json readable' takes it as it is")
            }
            _ => e.to_string(),
        })
    }
}

/// The keys or the values.
struct Part<'a> {
    /// `key` or `value`
    name: &'static str,
    format: Format,
    target: Target<'a>,
    message: Option<&'a str>,
    proto_path: Vec<PathBuf>,
}

impl Part<'_> {
    /// `key.schema` for `schema`.
    fn property(&self, name: &str) -> Option<&str> {
        self.target.own.get(&format!("{}.{name}", self.name))
    }

    fn encoder(&self, registry: Option<&Client>, path: Option<&str>) -> CliResult<Encoder> {
        let (schema, id) = match (registry, path) {
            (Some(registry), _) => {
                let (id, text) = self.find(registry, path)?;
                (registry.parse(&id.to_string(), &text)?, Some(id))
            }
            (None, path) => {
                let kind = self.format.schema_type().unwrap_or_default();
                (
                    schema_file::parse(Path::new(path.unwrap_or_default()), kind, &self.proto_path)?,
                    None,
                )
            }
        };
        Encoder::new(schema, id, self.message)
            .map_err(|e| CliError::failed(format!("the schema of the {}s: {e}", self.name)))
    }

    /// The schema and its id in the registry.
    fn find(&self, registry: &Client, path: Option<&str>) -> CliResult<(u32, SchemaText)> {
        if let Some(id) = self.property("schema.id") {
            let wrong = || CliError::failed(format!("{}.schema.id={id} is not a number", self.name));
            let id: u32 = id.trim().parse().map_err(|_| wrong())?;
            let subject = self.subject(registry, None).ok();
            return Ok((id, registry.text_of(&SchemaId::Id(id), subject.as_deref())?));
        }
        let flag = |names: [&str; 2], default: bool| {
            let given = names.iter().find_map(|name| self.target.own.get(name));
            given.map_or(default, is_true)
        };
        let may_register = flag(["auto.register", "auto.register.schemas"], true);
        let wants_latest = flag(["use.latest.version", "latest"], false);
        // A file in Confluent's property goes to the registry as it is.
        let is_proto_file = path.is_some() && self.format == Format::Protobuf;
        let path = path.or(self.property("schema.file")).map(Path::new);
        let mut given = self.text(path)?;
        if let (Some(schema), Some(path), false) = (&mut given, path, wants_latest)
            && schema.kind == SchemaType::Json
            && schema.references.is_empty()
        {
            schema.references = schema_file::references(registry, path, &schema.text, may_register)?;
        }
        if let (Some(schema), Some(path), true) = (&mut given, path, is_proto_file && !wants_latest) {
            *schema = proto_files::for_registry(registry, path, &self.proto_path, &schema.references, may_register)?;
        }
        let subject = self.subject(registry, given.as_ref())?;
        let Some(schema) = given.filter(|_| !wants_latest) else {
            let latest = registry.version(&subject, "latest")?;
            if self.format.schema_type().is_some_and(|kind| kind != latest.schema.kind) {
                let kind = latest.schema.kind;
                return Err(CliError::failed(format!(
                    "the latest schema of {subject} is of type {kind}, not of the requested type"
                )));
            }
            return Ok((latest.id, latest.schema));
        };
        let normalize = flag(["normalize", "normalize.schemas"], false);
        let id = match may_register {
            true => registry.register(&subject, &schema, normalize)?,
            false => registry.look_up(&subject, &schema, normalize)?.id,
        };
        Ok((id, schema))
    }

    /// The schema given on the command line, as a file or in full.
    fn text(&self, path: Option<&Path>) -> CliResult<Option<SchemaText>> {
        let kind = self.format.schema_type().unwrap_or_default();
        let text = match (path, self.property("schema")) {
            (Some(path), _) => schema_file::read(path, kind)?,
            (None, Some(text)) => text.to_owned(),
            (None, None) => return Ok(None),
        };
        let references = match self.property("refs").filter(|refs| !refs.trim().is_empty()) {
            Some(refs) => {
                let read = serde_json::from_str(refs)
                    .ok()
                    .and_then(|json| Reference::read_all(&json));
                read.ok_or_else(|| {
                    CliError::failed(format!(
                        "{}.refs must look like [{{\"name\":\"a.proto\",\"subject\":\"a\",\"version\":1}}]",
                        self.name
                    ))
                })?
            }
            None => Vec::new(),
        };
        Ok(Some(SchemaText { kind, text, references }))
    }

    fn subject(&self, registry: &Client, schema: Option<&SchemaText>) -> CliResult<String> {
        let topic = self.target.topic;
        let strategy = self.property("subject.name.strategy").unwrap_or("TopicNameStrategy");
        let name = || -> CliResult<String> {
            let needs = || CliError::failed(format!("{strategy} needs a schema with a name in {}.schema", self.name));
            let schema = registry.parse("given", schema.ok_or_else(needs)?)?;
            let message = record::message(&schema, self.message).unwrap_or_default();
            record::name(&schema, &message).ok_or_else(needs)
        };
        match strategy.rsplit('.').next() {
            Some("TopicNameStrategy") => Ok(format!("{topic}-{}", self.name)),
            Some("RecordNameStrategy") => name(),
            Some("TopicRecordNameStrategy") => Ok(format!("{topic}-{}", name()?)),
            _ => Err(CliError::failed(format!(
                "{}.subject.name.strategy={strategy} is not supported: use TopicNameStrategy, RecordNameStrategy or \
                 TopicRecordNameStrategy",
                self.name
            ))),
        }
    }
}

fn is_true(text: &str) -> bool {
    text.trim().eq_ignore_ascii_case("true")
}
