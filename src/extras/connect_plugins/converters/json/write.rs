//! From schemas and values to JSON, byte for byte as Jackson writes it.

use std::fmt::Write;

use base64::prelude::{BASE64_STANDARD, Engine};

use super::{KINDS, Style};
use crate::{Error, Kind, Logical, Map, Result, Schema, Value};

impl Style {
    /// `field` is the name that the schema has in a struct.
    pub(super) fn write_schema(self, out: &mut String, schema: Option<&Schema>, field: Option<&str>) -> Result<()> {
        let Some(schema) = schema else {
            out.push_str("null");
            return Ok(());
        };
        out.extend(["{\"type\":\"", KINDS[schema.kind as usize].1, "\""]);
        match schema.kind {
            Kind::Array => self.write_schema(key(out, "items"), schema.values.as_deref(), None)?,
            Kind::Map => {
                self.write_schema(key(out, "keys"), schema.keys.as_deref(), None)?;
                self.write_schema(key(out, "values"), schema.values.as_deref(), None)?;
            }
            Kind::Struct => {
                key(out, "fields").push('[');
                for field in schema.fields() {
                    self.write_schema(comma(out), Some(&field.schema), Some(&field.name))?;
                }
                out.push(']');
            }
            _ => {}
        }
        let _ = write!(key(out, "optional"), "{}", schema.optional);
        schema.name.iter().for_each(|name| string(key(out, "name"), name));
        schema
            .version
            .iter()
            .for_each(|version| key(out, "version").push_str(&version.to_string()));
        schema.doc.iter().for_each(|doc| string(key(out, "doc"), doc));
        if !schema.parameters.is_empty() {
            key(out, "parameters").push('{');
            schema
                .parameters
                .iter()
                .for_each(|(name, value)| string(key(out, name), value));
            out.push('}');
        }
        if !schema.default.is_null() {
            self.write(key(out, "default"), Some(schema), &schema.default)?;
        }
        field.iter().for_each(|name| string(key(out, "field"), name));
        out.push('}');
        Ok(())
    }

    pub(crate) fn write(self, out: &mut String, schema: Option<&Schema>, value: &Value) -> Result<()> {
        let value = self.or_default(schema, value)?;
        match (value, schema, schema.and_then(Schema::logical)) {
            (Value::Null, ..) => out.push_str("null"),
            (_, Some(schema), Some(logical)) => self.write_logical(out, logical, schema, value)?,
            _ if value.kind().is_none() || schema.is_some_and(|schema| value.kind() != Some(schema.kind)) => {
                return Err(wrong_type(schema, value));
            }
            (Value::Array(items), ..) => {
                out.push('[');
                for item in items {
                    self.write(comma(out), schema.and_then(|schema| schema.values.as_deref()), item)?;
                }
                out.push(']');
            }
            (Value::Map(map), ..) => self.write_map(out, schema, map)?,
            (Value::Struct(all), Some(schema), _) if all.has_schema(schema) => {
                out.push('{');
                for (field, value) in schema.fields().iter().zip(all.values()) {
                    self.write(key(out, &field.name), Some(&field.schema), value)?;
                }
                out.push('}');
            }
            (Value::Struct(_), ..) => return Err(Error::data("Mismatching schema.")),
            _ => scalar(out, value),
        }
        Ok(())
    }

    /// What is written for a value that may be null.
    pub(crate) fn or_default<'a>(self, schema: Option<&'a Schema>, value: &'a Value) -> Result<&'a Value> {
        match schema.filter(|_| value.is_null()) {
            Some(schema) if self.replaces_null && !schema.default.is_null() => Ok(&schema.default),
            Some(schema) if !schema.optional => Err(Error::data(
                "Conversion error: null value for field that is required and has no default value",
            )),
            _ => Ok(value),
        }
    }

    fn write_logical(self, out: &mut String, logical: Logical, schema: &Schema, value: &Value) -> Result<()> {
        let wanted = match (logical, value) {
            (Logical::Decimal, Value::Decimal(_)) if self.has_numeric_decimals => Ok(value.clone()),
            (Logical::Decimal, Value::Decimal(decimal)) => Ok(Value::Bytes(schema.decimal_bytes(decimal)?.into())),
            (Logical::Decimal, _) => Err("BigDecimal"),
            (_, Value::Date(millis)) => Ok(logical.number_of(*millis)?.into()),
            _ => Err("Date"),
        };
        wanted.map(|plain| scalar(out, &plain)).map_err(|wanted| {
            Error::data(format!(
                "Invalid type for {logical:?}, expected {wanted} but was class {}",
                value.class()
            ))
        })
    }

    /// An object if the keys are strings, or else a list of pairs.
    fn write_map(self, out: &mut String, schema: Option<&Schema>, map: &Map) -> Result<()> {
        let (keys, values) = schema.map_or((None, None), |schema| {
            (schema.keys.as_deref(), schema.values.as_deref())
        });
        let is_object = match keys {
            Some(keys) => keys.kind == Kind::String,
            None if schema.is_some() => return Err(Error::null_result("Schema.type()", "Schema.keySchema()")),
            None => map.unordered().all(|(key, _)| key.as_str().is_some()),
        };
        out.push(if is_object { '{' } else { '[' });
        for (name, value) in map.iter() {
            if is_object {
                self.write(
                    key(out, self.or_default(keys, name)?.as_str().unwrap_or("null")),
                    values,
                    value,
                )?;
            } else {
                comma(out).push('[');
                self.write(out, keys, name)?;
                self.write(comma(out), values, value)?;
                out.push(']');
            }
        }
        out.push(if is_object { '}' } else { ']' });
        Ok(())
    }
}

pub(crate) fn wrong_type(schema: Option<&Schema>, value: &Value) -> Error {
    let class = value.class();
    Error::data(match schema.map(|schema| schema.kind) {
        None => format!("Java class class {class} does not have corresponding schema type."),
        Some(Kind::Bytes) => format!("Invalid type for bytes type: class {class}"),
        Some(kind) => format!("Invalid type for {kind}: class {class}"),
    })
}

/// Adds a comma, unless a list or object has just begun.
pub(crate) fn comma(out: &mut String) -> &mut String {
    if !out.ends_with(['[', '{']) {
        out.push(',');
    }
    out
}

/// Starts an entry of an object.
pub(crate) fn key<'a>(out: &'a mut String, name: &str) -> &'a mut String {
    string(comma(out), name);
    out.push(':');
    out
}

pub(crate) fn scalar(out: &mut String, value: &Value) {
    match value {
        Value::String(text) => string(out, text),
        Value::Bytes(bytes) => string(out, &BASE64_STANDARD.encode(bytes)),
        Value::Float32(number) if !number.is_finite() => string(out, &value.to_string()),
        Value::Float64(number) if !number.is_finite() => string(out, &value.to_string()),
        _ => write!(out, "{value}").unwrap_or_default(),
    }
}

/// Characters beyond 16 bits become escaped surrogates.
pub(crate) fn string(out: &mut String, mut text: &str) {
    let is_special = |byte: &u8| !(b' '..0xf0).contains(byte) | (*byte == b'"') | (*byte == b'\\');
    out.push('"');
    // Without an early exit the compiler checks many bytes at once, and most strings need no escapes.
    let has_special = text
        .as_bytes()
        .iter()
        .fold(false, |found, byte| found | is_special(byte));
    while has_special && let Some(at) = text.as_bytes().iter().position(is_special) {
        out.push_str(&text[..at]);
        let mut rest = text[at..].chars();
        match rest.next().unwrap_or_default() {
            c @ ('"' | '\\') => out.extend(['\\', c]),
            '\u{8}' => out.push_str("\\b"),
            '\t' => out.push_str("\\t"),
            '\n' => out.push_str("\\n"),
            '\u{c}' => out.push_str("\\f"),
            '\r' => out.push_str("\\r"),
            c => out.extend(c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04X}"))),
        }
        text = rest.as_str();
    }
    out.push_str(text);
    out.push('"');
}
