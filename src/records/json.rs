//! Writes a record as a JSON object on one line.
//!
//! A key or value that a decoder has turned into JSON is embedded as JSON. Other UTF-8 becomes a string, and binary
//! data goes into a field with the suffix `_base64`.
//!
//! Because the suffix depends on the data, the helpers take a field's name without its closing quote, as `name_start`.
//! For example, they get `,"value` and append either `":"text"` or `_base64":"/w=="`.

use std::io::Write;

use base64::engine::general_purpose::STANDARD;
use base64::write::EncoderWriter;
use serde::Serialize;
use serde::de::IgnoredAny;

use super::{Decoded, Received, Record, Timestamp};

/// Appends a record to `out`. `record` is `raw` after decoding.
pub fn write(raw: &Record<'_>, record: &Received<'_>, out: &mut Vec<u8>) {
    put_bytes(out, "{\"topic", Some(record.topic.as_bytes()));
    put_number(out, r#","partition":"#, record.partition);
    put_number(out, r#","offset":"#, record.offset);

    if let Some(ms) = record.timestamp.ms() {
        put_number(out, r#","timestamp":"#, ms);
        out.extend_from_slice(match record.timestamp {
            Timestamp::LogAppend(_) => br#","timestamp_type":"log_append""#,
            _ => br#","timestamp_type":"create""#,
        });
    }
    if let Some(count) = record.delivery_count {
        put_number(out, r#","delivery_count":"#, count);
    }

    put_field(out, ",\"key", record.key, record.key_decoded);
    put_field(out, ",\"value", record.value, record.value_decoded);

    out.extend_from_slice(br#","headers":["#);
    for (i, (_, value)) in record.headers.iter().enumerate() {
        put_bytes(out, if i == 0 { "{\"key" } else { ",{\"key" }, Some(raw.header_name(i)));
        put_bytes(out, ",\"value", *value);
        out.push(b'}');
    }
    out.extend_from_slice(b"]}");
}

/// Whether a value can be embedded as JSON, and comes back as the same JSON in an import. That holds for objects and
/// arrays, except the object that stands for bytes. The text `null` would come back as a tombstone.
pub fn is_embeddable(value: &[u8]) -> bool {
    match value.trim_ascii_start() {
        [b'{', fields @ ..] => !fields.trim_ascii_start().starts_with(b"\"base64\""),
        text => text.starts_with(b"["),
    }
}

/// Appends the field `{part}_{name}` after a comma, such as `,"value_format":"avro"`.
pub fn put_label(out: &mut Vec<u8>, part: &str, name: &str, value: &str) {
    for piece in [",\"", part, "_", name, "\":"] {
        out.extend_from_slice(piece.as_bytes());
    }

    // Writing to a `Vec` cannot fail.
    let _ = serde_json::to_writer(out, value);
}

/// The format of text that cannot be encoded again. An import refuses it.
pub const DISPLAY_FORMAT: &str = "display";

/// Labels a part of the record (`key`, `value` or `headers`) as having the [`DISPLAY_FORMAT`].
pub fn put_display_label(out: &mut Vec<u8>, part: &str) {
    put_label(out, part, "format", DISPLAY_FORMAT);
}

fn put_number(out: &mut Vec<u8>, before: &str, number: impl itoa::Integer) {
    out.extend_from_slice(before.as_bytes());
    out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
}

/// Whether the bytes are ASCII that needs no escaping in JSON. The inner loop has no branch, so that the compiler
/// vectorizes it.
fn is_plain(bytes: &[u8]) -> bool {
    let is_special = |b: &u8| !(b' '..0x80).contains(b) | (*b == b'"') | (*b == b'\\');
    bytes
        .chunks(128)
        .all(|part| !part.iter().fold(false, |any, b| any | is_special(b)))
}

fn put_serialized(out: &mut Vec<u8>, before: &str, value: impl Serialize) {
    out.extend_from_slice(before.as_bytes());
    // Serializing a string or a number into a `Vec` cannot fail.
    let _ = serde_json::to_writer(out, &value);
}

/// Appends text as a JSON string.
#[inline]
pub fn put_string(out: &mut Vec<u8>, text: &str) {
    if !is_plain(text.as_bytes()) {
        return put_serialized(out, "", text);
    }

    out.push(b'"');
    out.extend_from_slice(text.as_bytes());
    out.push(b'"');
}

/// Appends a key or value, and the id of its schema.
fn put_field(out: &mut Vec<u8>, name_start: &str, bytes: Option<&[u8]>, decoded: Decoded<'_>) {
    let text = if decoded.is_json {
        bytes.and_then(|bytes| std::str::from_utf8(bytes).ok())
    } else {
        None
    };
    let valid_json = text.filter(|text| serde_json::from_str::<IgnoredAny>(text).is_ok());

    match valid_json {
        Some(text) => {
            let _ = write!(out, "{name_start}\":");
            put_compact(out, text);
        }
        None => put_bytes(out, name_start, bytes),
    }

    if let Some(id) = decoded.schema {
        out.extend_from_slice(name_start.as_bytes());
        out.extend_from_slice(b"_schema_id\":");
        // The id is a number or a UUID. A UUID needs quotes, but no escaping.
        let start = out.len();
        let _ = write!(out, "{id}");
        if !out[start..].iter().all(u8::is_ascii_digit) {
            out.insert(start, b'"');
            out.push(b'"');
        }
    }
}

/// Appends a field with bytes: as null, as a string, or in Base64.
fn put_bytes(out: &mut Vec<u8>, name_start: &str, bytes: Option<&[u8]>) {
    out.extend_from_slice(name_start.as_bytes());
    let Some(bytes) = bytes else {
        return out.extend_from_slice(b"\":null");
    };

    if is_plain(bytes) {
        out.extend_from_slice(b"\":\"");
        out.extend_from_slice(bytes);
    } else if let Ok(text) = std::str::from_utf8(bytes) {
        return put_serialized(out, "\":", text);
    } else {
        out.extend_from_slice(b"_base64\":\"");
        // Writing to a `Vec` cannot fail, and the encoder finishes when it is dropped.
        let _ = EncoderWriter::new(&mut *out, &STANDARD).write_all(bytes);
    }
    out.push(b'"');
}

/// Copies valid JSON without the blanks between its tokens. Parsing it would round numbers and merge repeated keys.
pub fn put_compact(out: &mut Vec<u8>, json: &str) {
    let mut is_in_string = false;
    let mut is_escaped = false;

    for byte in json.bytes() {
        if is_in_string || !byte.is_ascii_whitespace() {
            out.push(byte);
        }
        if byte == b'"' && !is_escaped {
            is_in_string = !is_in_string;
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(raw: &Record<'_>) -> String {
        let mut out = Vec::new();
        write(raw, &raw.received, &mut out);
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn bytes_that_are_not_text_become_base64() {
        let received = Received {
            topic: "t",
            offset: 7,
            timestamp: Timestamp::LogAppend(5),
            key: Some(b"k\n"),
            value: Some(b"\xff"),
            ..Received::default()
        };
        let headers: [(&[u8], Option<&[u8]>); 2] = [(b"\xff", None), (b"h", Some(b"v"))];
        assert_eq!(
            Record::with_headers(received, headers.into_iter(), |r| line(&r)),
            concat!(
                r#"{"topic":"t","partition":0,"offset":7,"timestamp":5,"timestamp_type":"log_append","key":"k\n","#,
                r#""value_base64":"/w==","headers":[{"key_base64":"/w==","value":null},{"key":"h","value":"v"}]}"#
            )
        );
    }

    #[test]
    fn decoded_json_keeps_its_digits_on_one_line() {
        let decoded = Decoded {
            schema: Some(&3),
            is_json: true,
        };
        let received = Received {
            key: Some(b"{broken"),
            value: Some(b"{ \"a \\\" \\\\\" :\n 0.10000000000000000000001 }"),
            key_decoded: decoded,
            value_decoded: decoded,
            ..Received::default()
        };
        let expected =
            r#""key":"{broken","key_schema_id":3,"value":{"a \" \\":0.10000000000000000000001},"value_schema_id":3"#;
        assert!(line(&received.into()).contains(expected));
    }
}
