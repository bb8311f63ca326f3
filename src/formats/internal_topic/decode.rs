//! Decodes a message to JSON according to its schema.
//!
//! The bytes are not trusted: every length is checked against the remaining bytes before anything is allocated. Error
//! messages are those of Kafka's generated readers and of `ByteBufferAccessor`, because the tools print them.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value};

use super::java_utf8;
use super::uuid_text::uuid_text;
use kt_messages::schema::{DefaultValue, Field, Kind, Schema};

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The bytes end inside a number. Kafka's exception has no message here, so its tools print `null`.
    #[error("null")]
    Underflow,
    /// Kafka's message.
    #[error("{0}")]
    Malformed(String),
}

fn malformed<T>(text: String) -> Result<T, DecodeError> {
    Err(DecodeError::Malformed(text))
}

/// Decodes a message to the JSON of Kafka's converters. Trailing bytes are ignored.
pub fn decode(schema: &Schema, version: i16, bytes: &[u8]) -> Result<Value, DecodeError> {
    Ok(decode_message(schema, version, bytes, false)?.0)
}

/// Like [`decode`], but with only the size of each field of bytes.
pub fn outline(schema: &Schema, version: i16, bytes: &[u8]) -> Result<Value, DecodeError> {
    if !schema.versions.contains(version) {
        return decode(schema, version, bytes);
    }
    let format = Format {
        hides_bytes: true,
        ..Format::of(schema, version, false)
    };
    read_struct(&mut Input { left: bytes }, schema.fields, format)
}

/// Like [`decode`], but with all fields of the schema. Those that the version lacks and omitted tagged fields have
/// their defaults. For callers that use the fields, not the JSON text. Also returns the message's length in bytes.
pub(super) fn decode_filled(schema: &Schema, version: i16, bytes: &[u8]) -> Result<(Value, usize), DecodeError> {
    decode_message(schema, version, bytes, true)
}

/// Like [`decode`], but reads a version newer than the schema as the schema's last one. Kafka's generated readers do so
/// as well, unless the message contains structs. Also returns the message's length in bytes.
pub(super) fn decode_newer_version(schema: &Schema, version: i16, bytes: &[u8]) -> Result<(Value, usize), DecodeError> {
    if version <= schema.versions.max {
        return decode_message(schema, version, bytes, false);
    }
    let mut input = Input { left: bytes };
    let format = Format {
        newer: true,
        ..Format::of(schema, schema.versions.max, false)
    };
    let value = read_struct(&mut input, schema.fields, format)?;
    Ok((value, bytes.len() - input.left.len()))
}

fn decode_message(schema: &Schema, version: i16, bytes: &[u8], fill: bool) -> Result<(Value, usize), DecodeError> {
    if !schema.versions.contains(version) {
        return malformed(format!("Can't read version {version} of {}", schema.name));
    }
    let mut input = Input { left: bytes };
    let format = Format::of(schema, version, fill);
    let value = read_struct(&mut input, schema.fields, format)?;
    Ok((value, bytes.len() - input.left.len()))
}

#[derive(Clone, Copy)]
struct Format {
    version: i16,
    flexible: bool,
    fill: bool,
    /// Whether the version is newer than the schema. Nested structs reject it.
    newer: bool,
    hides_bytes: bool,
}

impl Format {
    fn of(schema: &Schema, version: i16, fill: bool) -> Self {
        Format {
            version,
            flexible: schema.is_flexible(version),
            fill,
            newer: false,
            hides_bytes: false,
        }
    }

    /// Returns the format of a struct in `field`, or in an element of it.
    fn nested(self, field: &Field, kind: &Kind) -> Result<Self, DecodeError> {
        if self.newer {
            let name = element_name(field, kind);
            return malformed(format!("Can't read a version above {} of {name}", self.version));
        }
        Ok(self)
    }
}

/// A cursor over untrusted bytes.
#[derive(Debug)]
pub(super) struct Input<'a> {
    pub(super) left: &'a [u8],
}

impl<'a> Input<'a> {
    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        let (head, tail) = self.left.split_first_chunk::<N>().ok_or(DecodeError::Underflow)?;
        self.left = tail;
        Ok(*head)
    }

    pub(super) fn take(&mut self, n: usize) -> Result<&'a [u8], DecodeError> {
        if n > self.left.len() {
            return malformed(format!(
                "Error reading byte array of {n} byte(s): only {} byte(s) available",
                self.left.len()
            ));
        }
        let (head, tail) = self.left.split_at(n);
        self.left = tail;
        Ok(head)
    }

    /// Reads a varint of at most five bytes (Kafka: `ByteUtils.readUnsignedVarint`).
    pub(super) fn unsigned_varint(&mut self) -> Result<u32, DecodeError> {
        let mut value = 0u32;
        for shift in [0, 7, 14, 21, 28] {
            let [byte] = self.array()?;
            value |= u32::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(value);
            }
        }
        malformed(format!(
            "Varint is too long, the most significant bit in the 5th byte is set, converted value: {value:x}"
        ))
    }
}

fn read_struct(input: &mut Input<'_>, fields: &'static [Field], format: Format) -> Result<Value, DecodeError> {
    let mut plain: Vec<Option<Value>> = Vec::with_capacity(fields.len());
    for field in fields {
        let is_plain = field.versions.contains(format.version) && field.tag.is_none();
        plain.push(if is_plain {
            Some(read_field(input, field, format)?)
        } else {
            None
        });
    }
    if format.flexible {
        read_tagged(input, fields, format, &mut plain)?;
    }
    let mut map = Map::with_capacity(fields.len());
    for (field, value) in fields.iter().zip(plain) {
        match value {
            Some(value) => {
                map.insert(field.json_name(), value);
            }
            None if format.fill => {
                map.insert(field.json_name(), default_value(field));
            }
            None => {}
        }
    }
    Ok(Value::Object(map))
}

/// Reads the tagged fields. Known ones are stored in `values` unless they have the default, unknown ones are skipped.
fn read_tagged(
    input: &mut Input<'_>,
    fields: &'static [Field],
    format: Format,
    values: &mut [Option<Value>],
) -> Result<(), DecodeError> {
    let count = input.unsigned_varint()?;
    for _ in 0..count {
        let tag = input.unsigned_varint()?;
        let size = input.unsigned_varint()?;
        match fields
            .iter()
            .position(|f| f.tag.is_some_and(|own| u32::from(own) == tag))
        {
            Some(at) if fields[at].versions.contains(format.version) => {
                let value = read_field(input, &fields[at], format)?;
                values[at] = (format.fill || value != default_value(&fields[at])).then_some(value);
            }
            Some(_) => return malformed(format!("Tag {tag} is not valid for version {}", format.version)),
            None => {
                input.take(size as usize)?;
            }
        }
    }
    Ok(())
}

fn read_field(input: &mut Input<'_>, field: &Field, format: Format) -> Result<Value, DecodeError> {
    if let Kind::Struct(fields) = field.kind {
        let is_null = match (field.nullable, field.tag.is_some()) {
            (false, _) => false,
            // Kafka encodes null differently for tagged and other structs.
            (true, true) => input.unsigned_varint()? == 0,
            (true, false) => i8::from_be_bytes(input.array()?) < 0,
        };
        if is_null {
            return Ok(Value::Null);
        }
        return read_struct(input, fields, format.nested(field, &field.kind)?);
    }
    match read_value(input, field, &field.kind, format)? {
        Value::Null if !field.nullable => malformed(format!(
            "non-nullable field {} was serialized as null",
            field.json_name()
        )),
        value => Ok(value),
    }
}

/// Reads the value of `field`, or of an element of it.
fn read_value(input: &mut Input<'_>, field: &Field, kind: &Kind, format: Format) -> Result<Value, DecodeError> {
    Ok(match kind {
        Kind::Bool => Value::Bool(input.array::<1>()? != [0]),
        Kind::Int8 => i8::from_be_bytes(input.array()?).into(),
        Kind::Int16 => i16::from_be_bytes(input.array()?).into(),
        Kind::UInt16 => u16::from_be_bytes(input.array()?).into(),
        Kind::Int32 => i32::from_be_bytes(input.array()?).into(),
        Kind::UInt32 => u32::from_be_bytes(input.array()?).into(),
        Kind::Int64 => i64::from_be_bytes(input.array()?).into(),
        // JSON has no NaN or infinity, so Jackson writes them as strings.
        Kind::Float64 => match f64::from_be_bytes(input.array()?) {
            x if x.is_finite() => x.into(),
            x if x.is_nan() => "NaN".into(),
            x => if x > 0.0 { "Infinity" } else { "-Infinity" }.into(),
        },
        Kind::Uuid => uuid_text(&input.array()?).into(),
        Kind::Text => match text_length(input, format.flexible)? {
            None => Value::Null,
            Some(n) if n > 0x7fff => {
                let name = element_name(field, kind);
                return malformed(format!("string field {name} had invalid length {n}"));
            }
            Some(n) => java_utf8::decode(input.take(n)?).into_owned().into(),
        },
        Kind::Bytes => match length(input, format.flexible)? {
            None => Value::Null,
            Some(n) if format.hides_bytes => format!("<{} bytes>", input.take(n)?.len()).into(),
            Some(n) => STANDARD.encode(input.take(n)?).into(),
        },
        Kind::Struct(fields) => read_struct(input, fields, format.nested(field, kind)?)?,
        Kind::Array(of) => match length(input, format.flexible)? {
            None => Value::Null,
            Some(n) => read_array(input, field, of, n, format)?,
        },
    })
}

fn read_array(
    input: &mut Input<'_>,
    field: &Field,
    of: &'static Kind,
    n: usize,
    format: Format,
) -> Result<Value, DecodeError> {
    if n > input.left.len() {
        return malformed(format!(
            "Tried to allocate a collection of size {n}, but there are only {} bytes remaining.",
            input.left.len()
        ));
    }
    // The length cannot be trusted, so the list grows as elements are read.
    let mut items = Vec::with_capacity(n.min(1024));
    for _ in 0..n {
        let value = read_value(input, field, of, format)?;
        if value.is_null() {
            let name = element_name(field, of);
            return malformed(format!("non-nullable field {name} was serialized as null"));
        }
        items.push(value);
    }
    Ok(Value::Array(items))
}

/// Returns what Kafka's errors call the value of a field, or an element of it.
fn element_name(field: &Field, kind: &Kind) -> String {
    let name = field.json_name();
    if *kind == field.kind { name } else { name + " element" }
}

/// Reads the length of bytes or of an array, `None` for null.
fn length(input: &mut Input<'_>, flexible: bool) -> Result<Option<usize>, DecodeError> {
    if flexible {
        let n = input.unsigned_varint()?;
        return Ok((n != 0).then(|| n as usize - 1));
    }
    Ok(usize::try_from(i32::from_be_bytes(input.array()?)).ok())
}

fn text_length(input: &mut Input<'_>, flexible: bool) -> Result<Option<usize>, DecodeError> {
    if flexible {
        return length(input, true);
    }
    Ok(usize::try_from(i16::from_be_bytes(input.array()?)).ok())
}

/// Returns a field's default as JSON.
fn default_value(field: &Field) -> Value {
    match field.default {
        DefaultValue::Null => Value::Null,
        DefaultValue::Int(n) if field.kind == Kind::Float64 => (n as f64).into(),
        DefaultValue::Int(n) => n.into(),
        DefaultValue::Bool(b) => b.into(),
        DefaultValue::Zero => match field.kind {
            Kind::Bool => false.into(),
            Kind::Float64 => 0.0.into(),
            Kind::Int8 | Kind::Int16 | Kind::UInt16 | Kind::Int32 | Kind::UInt32 | Kind::Int64 => 0.into(),
            Kind::Uuid => uuid_text(&[0; 16]).into(),
            Kind::Text | Kind::Bytes => "".into(),
            Kind::Array(_) => Value::Array(Vec::new()),
            Kind::Struct(fields) => fields.iter().map(|f| (f.json_name(), default_value(f))).collect(),
        },
    }
}
