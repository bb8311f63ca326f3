//! `JsonConverter`: plain JSON, or an envelope with a `schema` and a `payload`.

pub(crate) mod node;
pub(crate) mod read;
pub(crate) mod write;

use bytes::Bytes;

use crate::catalog::Part;
use crate::config::{Importance, Key, Type, Valid, Width};
use crate::memo::Memo;
use crate::{Config, ConfigDef, Converter, Data, Error, Kind, Props, Result, SchemaRef};
use node::Node;

const BEFORE_SCHEMA: &str = "{\"schema\":";
const BEFORE_PAYLOAD: &str = ",\"payload\":";
/// How many starts of envelopes are remembered.
const MOST_STARTS: usize = 16;

const KINDS: [(Kind, &str); 12] = [
    (Kind::Int8, "int8"),
    (Kind::Int16, "int16"),
    (Kind::Int32, "int32"),
    (Kind::Int64, "int64"),
    (Kind::Float32, "float"),
    (Kind::Float64, "double"),
    (Kind::Boolean, "boolean"),
    (Kind::String, "string"),
    (Kind::Bytes, "bytes"),
    (Kind::Array, "array"),
    (Kind::Map, "map"),
    (Kind::Struct, "struct"),
];

/// The settings that decide how values are read and written.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Style {
    pub(crate) has_numeric_decimals: bool,
    pub(crate) replaces_null: bool,
}

impl Style {
    pub(crate) fn keys() -> [Key; 2] {
        [
            Key::new(
                "decimal.format",
                Type::String,
                Importance::Low,
                "How decimals are written: BASE64 or NUMERIC.",
            )
            .default("BASE64")
            .valid(Valid::OneOfAnyCase(&["NUMERIC", "BASE64"]))
            .group("Serialization", 0, Width::Medium, "Decimal Format"),
            Key {
                importance: Importance::Low,
                ..crate::transforms::replace_null()
            }
            .group("Serialization", 1, Width::Medium, "Replace null with default"),
        ]
    }

    pub(crate) fn of(config: &Config) -> Self {
        Self {
            has_numeric_decimals: config
                .text("decimal.format")
                .is_some_and(|word| word.eq_ignore_ascii_case("numeric")),
            replaces_null: config.flag(crate::transforms::REPLACE_NULL),
        }
    }
}

pub(super) fn definition() -> ConfigDef {
    let key = |name, kind, about, order, title| {
        Key::new(name, kind, Importance::High, about).group("Schemas", order, Width::Medium, title)
    };
    let own = [
        key(
            "schemas.enable",
            Type::Boolean,
            "Whether each record carries its schema.",
            0,
            "Enable Schemas",
        )
        .default("true"),
        key(
            "schemas.cache.size",
            Type::Int,
            "Has no effect in kt.",
            1,
            "Schema Cache Size",
        )
        .default("1000"),
        key(
            "schema.content",
            Type::String,
            "The schema of all records that are read, as JSON.",
            2,
            "Schema Content",
        ),
    ];
    ConfigDef::new(super::basic().keys.into_iter().chain(own).chain(Style::keys()))
}

pub(super) fn build(props: &Props, _: Part) -> Result<Box<dyn Converter>> {
    let config = super::configure(definition(), props)?;
    let (style, has_envelope) = (Style::of(&config), config.flag("schemas.enable"));
    let unreadable =
        |cause| Error::data("Failed to parse schema in converter config due to serialization error: ").caused_by(cause);
    let fixed = match config.text("schema.content").filter(|text| !text.is_empty()) {
        Some(text) => style.schema(Node::parse(text.as_bytes()).map_err(unreadable)?)?,
        None => None,
    };
    let fixed = fixed.filter(|_| has_envelope);
    Ok(Box::new(Json {
        style,
        has_envelope,
        fixed,
        written: Memo::default(),
        read: Vec::new(),
        buffer: String::new(),
    }))
}

#[derive(Debug)]
struct Json {
    style: Style,
    has_envelope: bool,
    /// The schema of all records that are read; they have no envelope then.
    fixed: Option<SchemaRef>,
    /// Envelopes up to their payloads.
    written: Memo<String>,
    /// The same of envelopes that were read, the latest first.
    read: Vec<(String, Option<SchemaRef>)>,
    buffer: String,
}

impl Json {
    /// Opens an envelope that starts with its schema, without parsing a schema twice. `None` leaves the rest,
    /// and all errors, to [`Self::open`].
    fn open_quickly(&mut self, bytes: &[u8]) -> Option<(Option<SchemaRef>, Node)> {
        let text = std::str::from_utf8(bytes).ok()?;
        match self.read.iter().position(|(start, _)| text.starts_with(start)) {
            Some(at) => self.read[..=at].rotate_right(1),
            None => {
                let (schema, rest) = Node::parse_start(after(text, &["{", "\"schema\"", ":"])?)?;
                let start = &text[..text.len() - after(rest, &[",", "\"payload\"", ":"])?.len()];
                self.read.insert(0, (start.to_owned(), self.style.schema(schema).ok()?));
                self.read.truncate(MOST_STARTS);
            }
        }
        let (start, schema) = &self.read[0];
        let (payload, rest) = Node::parse_start(&text[start.len()..])?;
        after(rest, &["}"]).map(|_| (schema.clone(), payload))
    }

    fn open(&self, bytes: &[u8]) -> Result<(Option<SchemaRef>, Node)> {
        let mut envelope = parse(bytes)?;
        let has_two = matches!(&envelope, Node::Object(entries) if entries.len() == 2);
        match (envelope.take("schema"), envelope.take("payload")) {
            (Some(schema), Some(payload)) if has_two => Ok((self.style.schema(schema)?, payload)),
            _ => Err(Error::data(
                "JsonConverter with schemas.enable requires \"schema\" and \"payload\" fields and may not contain \
                 additional fields. If you are trying to deserialize plain JSON data, set schemas.enable=false in your \
                 converter configuration.",
            )),
        }
    }
}

/// The text after these tokens.
fn after<'a>(text: &'a str, tokens: &[&str]) -> Option<&'a str> {
    tokens.iter().try_fold(text, |text, token| {
        text.trim_start_matches([' ', '\t', '\r', '\n']).strip_prefix(token)
    })
}

fn parse(bytes: &[u8]) -> Result<Node> {
    Node::parse(bytes).map_err(|cause| {
        Error::data("Converting byte[] to Kafka Connect data failed due to serialization error: ").caused_by(cause)
    })
}

impl Converter for Json {
    fn encode(&mut self, _: &str, data: &Data) -> Result<Option<Bytes>> {
        if data.schema.is_none() && data.value.is_null() {
            return Ok(None);
        }
        let (style, out) = (self.style, &mut self.buffer);
        out.clear();
        match &data.schema {
            _ if !self.has_envelope => {}
            None => out.extend([BEFORE_SCHEMA, "null", BEFORE_PAYLOAD]),
            Some(schema) => out.push_str(self.written.get(schema, || {
                let mut start = BEFORE_SCHEMA.to_owned();
                style.write_schema(&mut start, Some(schema), None)?;
                Ok(start + BEFORE_PAYLOAD)
            })?),
        }
        style.write(out, data.schema.as_deref(), &data.value)?;
        out.extend(self.has_envelope.then_some('}'));
        Ok(Some(Bytes::copy_from_slice(out.as_bytes())))
    }

    fn decode(&mut self, _: &str, bytes: Option<&Bytes>) -> Result<Data> {
        let Some(bytes) = bytes else { return Ok(Data::NULL) };
        let (schema, payload) = if self.has_envelope && self.fixed.is_none() {
            self.open_quickly(bytes).map_or_else(|| self.open(bytes), Ok)?
        } else {
            (self.fixed.clone(), parse(bytes)?)
        };
        Ok(Data {
            value: self.style.value(schema.as_ref(), payload)?,
            schema,
        })
    }
}
