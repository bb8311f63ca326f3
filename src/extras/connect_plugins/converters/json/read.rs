//! From JSON to schemas and values.

use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::{GeneralPurpose, PAD};

use super::node::Node;
use super::{KINDS, Style};
use crate::{Decimal, Error, Kind, Logical, Map, Result, Schema, SchemaRef, Struct, Value, class};

/// How deep a schema may nest. Kafka's limit is that of JSON, which would take more stack than a thread has.
const MAX_SCHEMA_DEPTH: usize = 200;
const MAX_FILLED_IN: usize = 128 << 20;

impl Style {
    pub(super) fn schema(self, node: Node) -> Result<Option<SchemaRef>> {
        self.inner_schema(node, 0)
    }

    fn inner_schema(self, mut node: Node, depth: usize) -> Result<Option<SchemaRef>> {
        if matches!(node, Node::Null) {
            return Ok(None);
        }
        if depth > MAX_SCHEMA_DEPTH {
            return Err(Error::data(format!(
                "The schema is nested more than {MAX_SCHEMA_DEPTH} levels deep"
            )));
        }
        let name = node
            .take_text("type")
            .ok_or_else(|| Error::data("Schema must contain 'type' field"))?;
        let kind = KINDS.iter().find(|kind| kind.1 == name);
        let mut schema = Schema::new(
            kind.ok_or_else(|| Error::data(format!("Unknown schema type: {name}")))?
                .0,
        );
        match schema.kind {
            Kind::Array => {
                schema.values = self.inner_schema(node.take("items").unwrap_or(Node::Null), depth + 1)?;
                if schema.values.is_none() {
                    return Err(Error::data("Array schema did not specify the element type"));
                }
            }
            Kind::Map => {
                let missing = |part| Error::data(format!("Map schema did not specify the {part} type"));
                let keys = node.take("keys").ok_or_else(|| missing("key"))?;
                let values = node.take("values").ok_or_else(|| missing("value"))?;
                let (keys, values) = (
                    self.inner_schema(keys, depth + 1)?,
                    self.inner_schema(values, depth + 1)?,
                );
                let null = |part| Error::new(class::SCHEMA_BUILDER, format!("{part}Schema cannot be null."));
                schema.keys = Some(keys.ok_or_else(|| null("key"))?);
                schema.values = Some(values.ok_or_else(|| null("value"))?);
            }
            Kind::Struct => {
                let Some(Node::Array(fields)) = node.take("fields") else {
                    return Err(Error::data("Struct schema's \"fields\" argument is not an array."));
                };
                for mut field in fields {
                    let name = field.take_text("field");
                    let name = name.ok_or_else(|| Error::data("Struct schema's field name not specified properly"))?;
                    if let Some(inner) = self.inner_schema(field, depth + 1)? {
                        schema.add_field(&name, inner)?;
                    }
                }
            }
            _ => {}
        }
        self.described(schema, node).map(Some)
    }

    /// Adds what a schema of any type can have.
    fn described(self, mut schema: Schema, mut node: Node) -> Result<SchemaRef> {
        schema.optional = matches!(node.take("optional"), Some(Node::Boolean(true)));
        schema.name = node.take_text("name");
        schema.version = node
            .take("version")
            .filter(Node::is_integer)
            .map(|version| version.long() as i32);
        schema.doc = node.take_text("doc");
        if let Some(Node::Object(parameters)) = node.take("parameters") {
            for (name, value) in parameters {
                let Node::String(value) = value else {
                    return Err(Error::data("Schema parameters must have string values."));
                };
                schema.parameters.insert(name, value);
            }
        }
        if let Some(default) = node.take("default") {
            schema.set_default(self.value(Some(&schema.clone().into()), default)?)?;
        }
        Ok(schema.into())
    }

    /// As in Kafka, a number, boolean or string of the wrong type is 0, false or null, and no error.
    pub(crate) fn value(self, schema: Option<&SchemaRef>, node: Node) -> Result<Value> {
        Reader {
            style: self,
            filled_in: 0,
        }
        .value(schema, node)
    }
}

struct Reader {
    style: Style,
    /// The bytes of fields and defaults so far. A schema can add many to each item of a list.
    filled_in: usize,
}

impl Reader {
    fn fill_in(&mut self, bytes: usize) -> Result<()> {
        self.filled_in += bytes;
        if self.filled_in > MAX_FILLED_IN {
            return Err(Error::data(format!(
                "The fields and defaults of the record take more than {} MiB",
                MAX_FILLED_IN >> 20
            )));
        }
        Ok(())
    }

    fn value(&mut self, schema: Option<&SchemaRef>, node: Node) -> Result<Value> {
        let Some(schema) = schema else {
            return Ok(schemaless(node));
        };
        if matches!(node, Node::Null) {
            return match schema.default.is_null() {
                false if self.style.replaces_null => {
                    self.fill_in(size(&schema.default)).map(|()| schema.default.clone())
                }
                _ if schema.optional => Ok(Value::Null),
                _ => Err(Error::data(format!(
                    "Invalid null value for required {} field",
                    schema.kind
                ))),
            };
        }
        if let Some(logical) = schema.logical() {
            return logical_value(logical, schema, &node);
        }
        match schema.kind {
            Kind::Array => {
                let items = match node {
                    Node::Array(items) => items,
                    Node::Object(entries) => entries.into_iter().map(|entry| entry.1).collect(),
                    _ => Vec::new(),
                };
                let mut values = Vec::with_capacity(items.len());
                for item in items {
                    values.push(self.value(schema.values.as_ref(), item)?);
                }
                Ok(values.into())
            }
            Kind::Map => self.map(schema, node),
            Kind::Struct => self.fields(schema, node),
            kind => scalar(kind, node),
        }
    }

    fn map(&mut self, schema: &Schema, node: Node) -> Result<Value> {
        let (keys, values, mut map) = (schema.keys.as_ref(), schema.values.as_ref(), Map::default());
        match (node, keys.is_none_or(|keys| keys.kind == Kind::String)) {
            (Node::Object(entries), true) => {
                for (key, value) in entries {
                    map.insert(key, self.value(values, value)?);
                }
            }
            (Node::Array(entries), false) => {
                for entry in entries {
                    let Node::Array(pair) = entry else {
                        return Err(found("Found invalid map entry instead of array tuple:", &entry));
                    };
                    let [key, value] = pair.try_into().map_err(|pair: Vec<_>| {
                        Error::data(format!(
                            "Found invalid map entry, expected length 2 but found :{}",
                            pair.len()
                        ))
                    })?;
                    map.insert(self.value(keys, key)?, self.value(values, value)?);
                }
            }
            (node, true) => {
                return Err(found(
                    "Maps with string fields should be encoded as JSON objects, but found",
                    &node,
                ));
            }
            (node, false) => {
                return Err(found(
                    "Maps with non-string fields should be encoded as JSON array of tuples, but found",
                    &node,
                ));
            }
        }
        Ok(map.into())
    }

    fn fields(&mut self, schema: &SchemaRef, node: Node) -> Result<Value> {
        let Node::Object(entries) = node else {
            return Err(found("Structs should be encoded as JSON objects, but found", &node));
        };
        let fields = schema.fields();
        self.fill_in(fields.len() * size_of::<Value>())?;
        let mut nodes = vec![Node::Null; fields.len()];
        for (at, (name, node)) in entries.into_iter().enumerate() {
            let in_order = fields.get(at).filter(|field| field.name == name).map(|_| at);
            if let Some(at) = in_order.or_else(|| schema.position(&name)) {
                nodes[at] = node;
            }
        }
        let mut all = Struct::new(schema.clone());
        for (at, node) in nodes.into_iter().enumerate() {
            all.set(at, self.value(Some(&fields[at].schema), node)?)?;
        }
        Ok(all.into())
    }
}

/// Roughly the bytes that a copy takes.
fn size(value: &Value) -> usize {
    size_of::<Value>()
        + match value {
            Value::String(text) => text.len(),
            Value::Decimal(decimal) => decimal.to_bytes().len(),
            Value::Array(items) => items.iter().map(size).sum(),
            Value::Struct(all) => all.values().iter().map(size).sum(),
            Value::Map(map) => map.unordered().map(|(key, value)| size(key) + size(value)).sum(),
            _ => 0,
        }
}

fn found(message: &str, node: &Node) -> Error {
    Error::data(format!("{message} {}", node.kind()))
}

pub(crate) fn schemaless(node: Node) -> Value {
    match node {
        Node::Missing | Node::Null => Value::Null,
        Node::Boolean(flag) => flag.into(),
        Node::String(text) => text.into(),
        Node::Number(ref text) if !node.is_integer() => Value::Float64(float(text)),
        Node::Integer(_) | Node::Number(_) => node.long().into(),
        Node::Array(items) => {
            let mut values = Vec::with_capacity(items.len());
            for item in items {
                values.push(schemaless(item));
            }
            values.into()
        }
        Node::Object(entries) => {
            let mut map = Box::<Map>::default();
            map.reserve(entries.len());
            for (key, value) in entries {
                map.insert(key, schemaless(value));
            }
            Value::Map(map)
        }
    }
}

/// Jackson reads a decimal first, which has no negative zero.
fn float<F: FromStr + Default>(text: &str) -> F {
    let is_zero = text
        .bytes()
        .find(|byte| !b"-0.".contains(byte))
        .is_none_or(|byte| !byte.is_ascii_digit());
    if is_zero {
        F::default()
    } else {
        text.parse().unwrap_or_default()
    }
}

fn scalar(kind: Kind, node: Node) -> Result<Value> {
    Ok(match (kind, node) {
        (Kind::Boolean, node) => matches!(node, Node::Boolean(true)).into(),
        (Kind::String, Node::String(text)) => text.into(),
        (Kind::Bytes, Node::String(text)) => Value::Bytes(
            base64(&text)
                .map_err(|cause| Error::data("Invalid bytes field").caused_by(cause))?
                .into(),
        ),
        (Kind::Float32, Node::Number(text)) => Value::Float32(float(&text)),
        (Kind::Float64, Node::Number(text)) => Value::Float64(float(&text)),
        (kind, node) => Value::Int64(node.long()).to_number(kind).into(),
    })
}

fn logical_value(logical: Logical, schema: &Schema, node: &Node) -> Result<Value> {
    let wanted = match (logical, node) {
        (Logical::Decimal, Node::Integer(number)) => return Ok(Decimal::parse(&number.to_string()).into()),
        (Logical::Decimal, Node::Number(text)) => return Ok(Decimal::parse(text).into()),
        (Logical::Decimal, Node::String(text)) => {
            let decimal = base64(text).and_then(|bytes| Decimal::from_bytes(&bytes, schema.scale()?));
            return decimal
                .map(Value::from)
                .map_err(|cause| Error::data("Invalid bytes for Decimal field").caused_by(cause));
        }
        (Logical::Decimal, _) => "numeric or bytes",
        (Logical::Timestamp, _) if node.is_integer() => return logical.date_of(node.long()),
        (Logical::Timestamp, _) => "integral",
        (_, Node::Integer(number)) if i32::try_from(*number).is_ok() => return logical.date_of(*number),
        _ => "integer",
    };
    Err(found(
        &format!("Invalid type for {logical:?}, underlying representation should be {wanted} but was"),
        node,
    ))
}

/// Jackson takes blanks between groups of four characters, and more groups after padding.
fn base64(text: &str) -> Result<Vec<u8>> {
    const LENIENT: GeneralPurpose =
        GeneralPurpose::new(&base64::alphabet::STANDARD, PAD.with_decode_allow_trailing_bits(true));
    LENIENT.decode(text).or_else(|_| {
        let mut bytes = Vec::new();
        let mut groups = text
            .as_bytes()
            .split(|byte| *byte <= b' ')
            .flat_map(|word| word.chunks(4));
        groups
            .try_for_each(|group| LENIENT.decode_vec(group, &mut bytes))
            .map(|()| bytes)
            .map_err(|why| {
                let message =
                    format!("Cannot access contents of TextNode as binary due to broken Base64 encoding: {why}");
                Error::new("com.fasterxml.jackson.databind.exc.InvalidFormatException", message)
            })
    })
}
