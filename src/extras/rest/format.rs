//! How keys and values are embedded in JSON.

use std::borrow::Cow;
use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use serde_json::value::RawValue;

use crate::failure::{Failure, MALFORMED, Result, UNFIT_DATA};

/// An embedded format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Format {
    Binary,
    Json,
    /// UTF-8 without quotes. Only v3 and `key.format` have it.
    String,
    Avro,
    JsonSchema,
    Protobuf,
}

impl Format {
    const OF_V2: [Self; 5] = [Self::Binary, Self::Json, Self::Avro, Self::JsonSchema, Self::Protobuf];

    pub fn name(self) -> &'static str {
        match self {
            Self::Binary => "binary",
            Self::Json => "json",
            Self::String => "string",
            Self::Avro => "avro",
            Self::JsonSchema => "jsonschema",
            Self::Protobuf => "protobuf",
        }
    }

    pub fn of_v2(name: &str) -> Option<Self> {
        Self::OF_V2
            .into_iter()
            .find(|format| format.name().eq_ignore_ascii_case(name))
    }

    pub fn of_v3(name: &str) -> Option<Self> {
        Self::of_v2(name).or(name.eq_ignore_ascii_case("string").then_some(Self::String))
    }

    pub fn has_schema(self) -> bool {
        matches!(self, Self::Avro | Self::JsonSchema | Self::Protobuf)
    }

    /// The bytes of a key or value without a schema.
    pub fn bytes_of(self, data: &RawValue) -> Result<Cow<'_, [u8]>> {
        match self {
            Self::Binary => base64(&string(data)?).map(Cow::Owned),
            Self::String => Ok(Cow::Owned(string(data)?.into_owned().into_bytes())),
            _ => Ok(compact(data.get())),
        }
    }

    /// Appends the JSON of a key or value without a schema.
    pub fn print(self, bytes: &[u8], out: &mut String) -> Result<()> {
        if self == Self::Binary {
            out.push('"');
            STANDARD.encode_string(bytes, out);
            out.push('"');
            return Ok(());
        }
        if self == Self::String {
            let text = std::str::from_utf8(bytes).map_err(|_| Failure::new(UNFIT_DATA, "it is not UTF-8"))?;
            out.push_str(&serde_json::Value::from(text).to_string());
            return Ok(());
        }
        let json = serde_json::from_slice::<&RawValue>(bytes);
        out.push_str(
            json.map_err(|e| Failure::new(UNFIT_DATA, format!("it is not JSON: {e}")))?
                .get(),
        );
        Ok(())
    }
}

/// The key or the value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    Key,
    Value,
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Key { "key" } else { "value" })
    }
}

/// Which schema to write with.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct RequestedSchema {
    /// `None` leaves that to the registry.
    pub format: Option<Format>,
    pub subject: Subject,
    pub schema: Source,
}

/// The subject of a schema.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Subject {
    Named(String),
    /// This prefix, and the name that the schema gives its records.
    OfRecord(String),
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Source {
    Id(u32),
    /// It is registered, unless the subject has it already.
    Text(String),
    Version(u32),
    Latest,
}

/// Where the registry keeps a schema.
#[derive(Debug, Clone)]
pub struct Registered {
    pub format: Format,
    pub subject: String,
    pub id: u32,
    pub version: Option<i64>,
}

pub fn base64(text: &str) -> Result<Vec<u8>> {
    let bytes = STANDARD_NO_PAD.decode(text.trim_end_matches('='));
    bytes.map_err(|e| Failure::new(MALFORMED, format!("binary data must be in base64: {e}")))
}

fn string(data: &RawValue) -> Result<Cow<'_, str>> {
    let inside = data.get().strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    match inside {
        Some(text) if !text.contains('\\') => Ok(Cow::Borrowed(text)),
        Some(_) => serde_json::from_str(data.get()).map_err(|e| Failure::new(MALFORMED, e)),
        None => Err(Failure::new(
            MALFORMED,
            "this format needs a string; for other JSON, use the format json",
        )),
    }
}

/// Follows JSON byte by byte, to know what is inside a string.
#[derive(Debug, Default)]
pub struct Quotes {
    is_inside: bool,
    is_escaped: bool,
}

impl Quotes {
    /// Whether the next byte belongs to a string.
    pub fn cover(&mut self, byte: u8) -> bool {
        let was_inside = self.is_inside;
        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'\\' => self.is_escaped = was_inside,
            b'"' => self.is_inside = !was_inside,
            _ => {}
        }
        was_inside || self.is_inside
    }
}

/// Drops whitespace and needless escapes, so that a key gets its partition however it was written. Numbers keep all their digits.
fn compact(json: &str) -> Cow<'_, [u8]> {
    // Without an early exit, this is vectorized.
    if !json
        .bytes()
        .fold(false, |found, byte| found | (byte <= b' ') | (byte == b'\\'))
    {
        return Cow::Borrowed(json.as_bytes());
    }
    let (mut bytes, mut quotes, mut start) = (Vec::with_capacity(json.len()), Quotes::default(), 0);
    for byte in json.bytes() {
        if quotes.cover(byte) || byte > b' ' {
            bytes.push(byte);
        }
        if quotes.is_inside {
            continue;
        }
        // Half of a surrogate pair is no text, and stays as it is.
        if bytes[start..].contains(&b'\\')
            && let Ok(text) = serde_json::from_slice::<String>(&bytes[start..])
        {
            bytes.splice(start.., serde_json::Value::from(text).to_string().into_bytes());
        }
        start = bytes.len();
    }
    Cow::Owned(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(format: Format, json: &str) -> Result<String> {
        let raw: &RawValue = serde_json::from_str(json).unwrap();
        Ok(String::from_utf8(format.bytes_of(raw)?.into_owned()).unwrap())
    }

    #[test]
    fn json_loses_nothing_but_its_whitespace() {
        let json = "{ \"a b\\\" \\\\\" :\r\n [ 1.10, 123456789012345678901234567890 ] }";
        let expected = r#"{"a b\" \\":[1.10,123456789012345678901234567890]}"#;
        assert_eq!(bytes(Format::Json, json).unwrap(), expected);
    }

    #[test]
    fn strings_are_unescaped_and_base64_may_lack_its_padding() {
        assert_eq!(bytes(Format::String, r#""a\n\u00e4""#).unwrap(), "a\nä");
        assert_eq!(bytes(Format::Binary, r#""Pz8\/""#).unwrap(), "???");
        for padded in [r#""YQ==""#, r#""YQ""#] {
            assert_eq!(bytes(Format::Binary, padded).unwrap(), "a");
        }
        for wrong in [r#""not base64""#, "1", "{}"] {
            assert_eq!(bytes(Format::Binary, wrong).unwrap_err().code, MALFORMED);
        }
    }

    #[test]
    fn only_json_is_printed_as_json() {
        for wrong in [&b"1,2"[..], b"", b"\"\xff\"", b"{\"a\":1}}"] {
            assert!(Format::Json.print(wrong, &mut String::new()).is_err());
        }
    }

    #[test]
    fn equal_json_has_equal_bytes() {
        assert_eq!(
            bytes(
                Format::Json,
                r#"{"caf\u00E9":["\/\u000a\u0022","\ud83d\ude00","\ud83d"]}"#
            )
            .unwrap(),
            r#"{"café":["/\n\"","😀","\ud83d"]}"#
        );
    }
}
