//! Numbers, bytes and logical types, which the JSON of each format spells in its own way.

use std::fmt::Write;

use base64::prelude::{BASE64_STANDARD, Engine};
use chrono::{DateTime, Datelike, NaiveDate, SecondsFormat};
use kt_schemas::SchemaType::{Avro, Protobuf};
use serde_json::Value as Json;

use super::{Setup, invalid};
use crate::converters::json::node::Node;
use crate::converters::json::write::{scalar, string};
use crate::{Decimal, Error, Kind, Logical, Result, Schema, SchemaRef, Value};

pub(super) fn unexpected(schema: &Schema, found: &str) -> Error {
    invalid(format!("expected a value of {schema}, but found {found}"))
}

pub(super) fn read(schema: &SchemaRef, node: Node, setup: &Setup) -> Result<Value> {
    let (kind, found) = (schema.kind, node.kind());
    let is_float = matches!(kind, Kind::Float32 | Kind::Float64);
    let value = match (schema.logical(), node) {
        (Some(logical), node) if setup.format == Protobuf => read_message(logical, node),
        // Avro has a character for each byte.
        (logical, Node::String(text)) if setup.format == Avro && kind == Kind::Bytes => {
            let bytes: Vec<u8> = text.chars().map(|c| c as u8).collect();
            Some(if logical.is_some() {
                Decimal::from_bytes(&bytes, schema.scale()?)?.into()
            } else {
                Value::Bytes(bytes.into())
            })
        }
        (Some(_), node) => Some(setup.style.value(Some(schema), node)?),
        (None, Node::String(text)) if kind == Kind::Bytes => BASE64_STANDARD
            .decode(text)
            .ok()
            .map(|bytes| Value::Bytes(bytes.into())),
        (None, Node::String(text)) if kind == Kind::String => Some(text.into()),
        // The number of an enum that the schema does not name.
        (None, Node::Integer(number)) if kind == Kind::String && setup.format == Protobuf => {
            Some(number.to_string().into())
        }
        (None, Node::Boolean(flag)) if kind == Kind::Boolean => Some(flag.into()),
        (None, Node::String(text)) if kind == Kind::Boolean => text.parse::<bool>().ok().map(Value::from),
        (None, Node::String(text) | Node::Number(text)) if kind == Kind::Float32 => {
            text.parse().ok().map(Value::Float32)
        }
        (None, Node::String(text) | Node::Number(text)) if kind == Kind::Float64 => {
            text.parse().ok().map(Value::Float64)
        }
        (None, Node::Integer(number)) if is_float => Value::Int64(number).to_number(kind),
        (None, Node::Integer(number)) => integer(number, kind),
        // Protobuf's unsigned longs keep their bits, as in Java.
        (None, Node::String(text) | Node::Number(text)) => {
            let unsigned = || {
                text.parse()
                    .ok()
                    .filter(|_| setup.format == Protobuf)
                    .map(u64::cast_signed)
            };
            Decimal::parse(&text)
                .and_then(|number| number.to_exact_i64())
                .or_else(unsigned)
                .and_then(|number| integer(number, kind))
        }
        _ => None,
    };
    value.ok_or_else(|| unexpected(schema, found))
}

fn integer(number: i64, kind: Kind) -> Option<Value> {
    Value::Int64(number)
        .to_number(kind)
        .filter(|value| value.as_integer() == Some(number))
}

/// Protobuf's logical types are messages.
fn read_message(logical: Logical, mut node: Node) -> Option<Value> {
    if let Node::String(text) = &node {
        return DateTime::parse_from_rfc3339(text)
            .ok()
            .map(|time| Value::Date(time.timestamp_millis()));
    }
    let bytes = node.take_text("value");
    let mut part = |name| node.take(name).map_or(0, |number| number.long());
    match logical {
        Logical::Decimal => {
            let bytes = BASE64_STANDARD.decode(bytes?).ok()?;
            Decimal::from_bytes(if bytes.is_empty() { &[0] } else { &bytes }, part("scale") as i32)
                .ok()
                .map(Value::from)
        }
        Logical::Date => {
            let date = NaiveDate::from_ymd_opt(part("year") as i32, part("month") as u32, part("day") as u32)?;
            Some(Value::Date(date.and_hms_opt(0, 0, 0)?.and_utc().timestamp_millis()))
        }
        _ => Some(Value::Date(
            ((part("hours") * 60 + part("minutes")) * 60 + part("seconds")) * 1000 + part("nanos") / 1_000_000,
        )),
    }
}

pub(super) fn write(out: &mut String, schema: &Schema, value: &Value, setup: &Setup) -> Result<()> {
    let as_chars = |bytes: &[u8]| bytes.iter().copied().map(char::from).collect::<String>();
    match (schema.logical(), value) {
        (Some(Logical::Decimal), Value::Decimal(decimal)) if setup.format == Protobuf => {
            let bytes = BASE64_STANDARD.encode(decimal.to_bytes());
            let _ = write!(out, r#"{{"value":"{bytes}","scale":{}}}"#, decimal.scale());
        }
        (Some(logical), Value::Date(millis)) if setup.format == Protobuf && logical != Logical::Decimal => {
            logical.number_of(*millis)?;
            let time = DateTime::from_timestamp_millis(*millis).ok_or_else(|| invalid("the time is out of range"))?;
            let (seconds, nanos) = (millis / 1000, time.timestamp_subsec_nanos());
            let (hours, minutes, seconds) = (seconds / 3600, seconds / 60 % 60, seconds % 60);
            let _ = match logical {
                Logical::Date => write!(
                    out,
                    r#"{{"year":{},"month":{},"day":{}}}"#,
                    time.year(),
                    time.month(),
                    time.day()
                ),
                Logical::Time => write!(
                    out,
                    r#"{{"hours":{hours},"minutes":{minutes},"seconds":{seconds},"nanos":{nanos}}}"#
                ),
                _ => write!(out, "\"{}\"", time.to_rfc3339_opts(SecondsFormat::Millis, true)),
            };
        }
        (Some(Logical::Decimal), Value::Decimal(decimal)) if setup.format == Avro => {
            string(out, &as_chars(&schema.decimal_bytes(decimal)?))
        }
        (Some(_), _) => setup.style.write(out, Some(schema), value)?,
        (None, Value::Bytes(bytes)) if setup.format == Avro && schema.kind == Kind::Bytes => {
            string(out, &as_chars(bytes))
        }
        (None, _)
            if value
                .kind()
                .is_some_and(|kind| kind == schema.kind || kind.is_number() && schema.kind.is_number()) =>
        {
            scalar(out, value);
        }
        (None, _) => return Err(unexpected(schema, value.class())),
    }
    Ok(())
}

/// The default of a scalar, as a schema spells it.
pub(super) fn default(schema: &Schema, setup: &Setup) -> Option<Json> {
    let mut text = String::new();
    let is_scalar = schema.kind as u8 <= Kind::Bytes as u8 && !schema.default.is_null();
    is_scalar
        .then(|| write(&mut text, schema, &schema.default, setup))?
        .ok()?;
    serde_json::from_str(&text).ok()
}

/// Leaves the version and parameters in a schema of the registry.
pub(super) fn annotate(json: &mut Json, schema: &Schema) {
    if let Some(version) = schema.version {
        json["connect.version"] = version.into();
    }
    if !schema.parameters.is_empty() {
        json["connect.parameters"] = schema
            .parameters
            .iter()
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect();
    }
}

/// The items of an array, or the keys or values of a map.
pub(super) fn part(schema: &Option<SchemaRef>) -> Result<&Schema> {
    schema
        .as_deref()
        .ok_or_else(|| invalid("a list or map has values of different types"))
}
