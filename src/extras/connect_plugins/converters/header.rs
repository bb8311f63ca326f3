//! `SimpleHeaderConverter`: values as text that looks like JSON, and types guessed from such text (Kafka: `Values`).

use std::fmt::Write;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use kt_java::lang::trim;

use super::charset::Charset;
use crate::{Converter, Data, Decimal, Kind, Logical, Map, Result, Schema, SchemaRef, Value, date};

/// How deep lists and maps may nest. Anything deeper stays a string.
const MAX_DEPTH: usize = 200;

#[derive(Debug)]
pub(super) struct Simple;

impl Converter for Simple {
    fn encode(&mut self, _: &str, data: &Data) -> Result<Option<Bytes>> {
        Ok((!data.value.is_null()).then(|| to_text(&data.value).into()))
    }

    fn decode(&mut self, _: &str, bytes: Option<&Bytes>) -> Result<Data> {
        Ok(bytes.map_or(Data::NULL, |bytes| parse(&Charset::Utf8.decode(bytes))))
    }
}

/// Bytes become base64, and dates ISO 8601.
pub(crate) fn to_text(value: &Value) -> String {
    let mut out = String::new();
    match value {
        Value::String(text) => out.push_str(text),
        Value::Bytes(bytes) => BASE64_STANDARD.encode_string(bytes, &mut out),
        other => push(&mut out, other),
    }
    out
}

fn push(out: &mut String, value: &Value) {
    match value {
        Value::String(text) => push_quoted(out, text),
        Value::Bytes(bytes) => push_quoted(out, &BASE64_STANDARD.encode(bytes)),
        Value::Date(millis) => out.push_str(&date::to_iso(*millis)),
        Value::Array(items) => push_all(out, ['[', ']'], items, push),
        Value::Map(map) => push_all(out, ['{', '}'], map.iter(), |out, (key, value)| {
            push(out, key);
            out.push(':');
            push(out, value);
        }),
        Value::Struct(inner) => push_all(
            out,
            ['{', '}'],
            inner.schema().fields().iter().zip(0..),
            |out, (field, at)| {
                push_quoted(out, &field.name);
                out.push(':');
                push(out, inner.get(at, true));
            },
        ),
        other => write!(out, "{other}").unwrap_or_default(),
    }
}

fn push_quoted(out: &mut String, text: &str) {
    out.extend(["\"", &text.replace('\\', "\\\\").replace('"', "\\\""), "\""]);
}

fn push_all<T>(out: &mut String, ends: [char; 2], items: impl IntoIterator<Item = T>, push: impl Fn(&mut String, T)) {
    out.push(ends[0]);
    for (at, item) in items.into_iter().enumerate() {
        out.extend((at > 0).then_some(','));
        push(out, item);
    }
    out.push(ends[1]);
}

fn string(text: &str) -> Data {
    Data::new(Schema::of(Kind::String), text)
}

/// Guesses a value and its schema. As in Kafka, whatever follows a number, list or map is lost: `1,2` is 1.
pub(crate) fn parse(text: &str) -> Data {
    let mut tokens = Tokens(text);
    if let Some(literal) = tokens.literal() {
        return if tokens.0.is_empty() { literal } else { string(text) };
    }
    let first = Tokens(text).next();
    let is_collection = matches!(tokens.peek(), "[" | "{");
    if trim(tokens.peek()).is_empty() {
        return string(text);
    }
    // After a list or map that is broken, Kafka starts over, and takes leading blanks for the whole value.
    let fallback = if is_collection && trim(first).is_empty() {
        first
    } else {
        text
    };
    tokens.unquoted(0).unwrap_or_else(|| string(fallback))
}

/// The rest of a text, which is split before and after each delimiter that no backslash escapes.
#[derive(Clone, Copy)]
struct Tokens<'a>(&'a str);

impl<'a> Tokens<'a> {
    /// Empty at the end.
    fn next(&mut self) -> &'a str {
        let mut is_escaped = false;
        let end = self.0.bytes().position(|byte| {
            let ends = !is_escaped && b":,{}[]\"".contains(&byte);
            is_escaped = !is_escaped && byte == b'\\';
            ends
        });
        let (token, rest) = self.0.split_at(end.map_or(self.0.len(), |at| at.max(1)));
        self.0 = rest;
        token
    }

    /// Skips a blank token, unless it is the last, and shows the next.
    fn peek(&mut self) -> &'a str {
        let mut ahead = *self;
        match ahead.next() {
            token if trim(token).is_empty() && !ahead.0.is_empty() => {
                *self = ahead;
                ahead.next()
            }
            token => token,
        }
    }

    fn take(&mut self, wanted: &str) -> bool {
        trim(self.peek()) == wanted && !self.next().is_empty()
    }

    fn literal(&mut self) -> Option<Data> {
        let flag = ["true", "false"].into_iter().find(|word| self.take(word));
        let flag = flag.map(|word| Data::new(Schema::of(Kind::Boolean), word == "true"));
        flag.or_else(|| self.take("null").then_some(Data::NULL))
    }

    /// A value inside a list or map.
    fn inner(&mut self, depth: usize) -> Option<Data> {
        if !self.take("\"") {
            return self.literal().or_else(|| self.unquoted(depth + 1));
        }
        let mut text = String::new();
        while !self.0.is_empty() && !self.take("\"") {
            text.push_str(self.next());
        }
        Some(temporal(&text).unwrap_or_else(|| string(&text)))
    }

    fn unquoted(&mut self, depth: usize) -> Option<Data> {
        match trim(self.next()) {
            _ if depth > MAX_DEPTH => None,
            "[" => self.list(depth),
            "{" => self.map(depth),
            token if token.starts_with(|c: char| c.is_ascii_digit()) => {
                // The colons of a time split it into five tokens.
                let mut ahead = *self;
                let rest = [(); 4].map(|()| ahead.next());
                let whole = (!rest[3].is_empty())
                    .then(|| temporal(&(token.to_owned() + &rest.concat())))
                    .flatten();
                whole
                    .inspect(|_| *self = ahead)
                    .or_else(|| temporal(token))
                    .or_else(|| number(token))
            }
            token if token.starts_with(['+', '-']) => number(token),
            _ => None,
        }
    }

    fn list(&mut self, depth: usize) -> Option<Data> {
        let mut items = Vec::new();
        while !self.take("]") {
            items.push(self.inner(depth)?);
            if self.peek() != "]" && !self.take(",") {
                return None;
            }
        }
        let schema = common(&items);
        let values = items
            .into_iter()
            .map(|item| align(item.value, schema.as_deref()))
            .collect::<Option<Vec<_>>>()?;
        Some(Data::new(Schema::collection(Kind::Array, None, schema).into(), values))
    }

    fn map(&mut self, depth: usize) -> Option<Data> {
        let (mut keys, mut values) = (Vec::new(), Vec::new());
        while !self.take("}") {
            keys.push(self.inner(depth).filter(|key| !key.value.is_null() && self.take(":"))?);
            values.push(self.inner(depth)?);
            self.take(",");
        }
        let of_keys = common(&keys);
        let of_values = of_keys.as_ref().and_then(|_| common(&values));
        let (mut found, mut map) = (Map::linked(), Map::linked());
        keys.into_iter()
            .zip(values)
            .for_each(|(key, value)| found.insert(key.value, value.value));
        for (key, value) in found.into_entries() {
            map.insert(align(key, of_keys.as_deref())?, align(value, of_values.as_deref())?);
        }
        Some(Data::new(Schema::collection(Kind::Map, of_keys, of_values).into(), map))
    }
}

/// The widest of numbers, or else the last of schemas that have one type.
fn common(items: &[Data]) -> Option<SchemaRef> {
    let mut schemas = items.iter().filter_map(|item| item.schema.as_ref());
    let first = schemas.next()?;
    let merged = schemas.try_fold(first, |known, next| match (known.kind, next.kind) {
        (a, b) if a == b => Some(next),
        (a, b) if a.is_number() && b.is_number() => Some(if a as u8 > b as u8 { known } else { next }),
        _ => None,
    });
    merged.cloned()
}

/// A value as one of the schema that it has in common with its neighbours.
fn align(value: Value, schema: Option<&Schema>) -> Option<Value> {
    let Some(schema) = schema else { return Some(value) };
    match (&value, schema.logical()) {
        (Value::Null, _) => None,
        (Value::Date(_) | Value::Decimal(_), Some(_)) => Some(value),
        (_, Some(logical)) => logical.date_of(value.to_number(schema.kind)?.as_integer()?).ok(),
        (_, None) if schema.kind.is_number() => value.to_number(schema.kind),
        (_, None) => Some(value),
    }
}

fn temporal(text: &str) -> Option<Data> {
    let text = text.replace("\\:", ":");
    let [date, time, timestamp] = &*date::ISO;
    let (format, logical) = match text.encode_utf16().count() {
        10 => (date, Logical::Date),
        13 => (time, Logical::Time),
        24 => (timestamp, Logical::Timestamp),
        _ => return None,
    };
    format
        .parse_utc(&text)
        .map(|millis| Data::new(logical.schema().into(), Value::Date(millis)))
}

/// The narrowest type that holds a number, though a fraction is rounded to 32 bits if that leaves it finite.
fn number(text: &str) -> Option<Data> {
    let decimal = Decimal::parse(text)?;
    let value = match decimal.to_exact_i64() {
        Some(n) => (n.try_into().map(Value::Int8))
            .or_else(|_| n.try_into().map(Value::Int16))
            .or_else(|_| n.try_into().map(Value::Int32))
            .unwrap_or(Value::Int64(n)),
        None if decimal.scale() != 0 && decimal.to_float::<f32>().is_finite() => Value::Float32(decimal.to_float()),
        None if decimal.scale() != 0 && decimal.to_float::<f64>().is_finite() => Value::Float64(decimal.to_float()),
        None => return Some(Data::new(Schema::decimal(decimal.scale()).into(), decimal)),
    };
    Some(Data {
        schema: value.kind().map(Schema::of),
        value,
    })
}
