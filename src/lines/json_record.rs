//! Reads a record from a line of JSON. What could be taken for a null by mistake is an error: in a compacted topic, a
//! null value deletes its key.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chrono::Utc;
use kt_common::time::{parse_time, record_timestamp};
use kt_records::decode::Primitive;
use kt_records::members;
use kt_records::path::Part;
use serde_json::Value;

use crate::json_line::Object;
use crate::producer::Record;

/// Ends the error for a line that is JSON, but no record. It applies only to `kt produce`.
pub const ADVICE_FOR_PLAIN_LINES: &str = ". To send each line as a value, omit --input-format";

/// Names and nullable values. Kafka's protocol lets a name be any bytes.
pub type ByteHeaders = Vec<(Vec<u8>, Option<Vec<u8>>)>;

/// A record with its headers.
#[derive(Debug)]
#[non_exhaustive]
pub struct JsonRecord {
    /// Everything but the headers.
    pub record: Record,
    pub headers: ByteHeaders,
    pub(crate) key_label: Option<Box<Label>>,
    pub(crate) value_label: Option<Box<Label>>,
}

/// How an export has decoded a key or value. Those of kcat and of earlier releases have only the id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Label {
    pub id: Option<String>,
    pub format: Option<String>,
    pub fingerprint: Option<String>,
    pub message: Option<String>,
}

impl Label {
    fn read(o: &Object<'_>, part: Part) -> Result<Option<Box<Self>>, String> {
        let mut label = Self::default();

        for (name, text) in o.iter().filter(|(_, text)| *text != "null") {
            let field = match name.strip_prefix(part.name()) {
                Some("_schema_id") => &mut label.id,
                Some("_format") => &mut label.format,
                Some("_schema_fingerprint") => &mut label.fingerprint,
                Some("_message") => &mut label.message,
                _ => continue,
            };

            let value = o.parse(text)?;
            *field = Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        }
        Ok((label != Self::default()).then(|| Box::new(label)))
    }

    pub fn primitive(&self) -> Option<Primitive> {
        Primitive::named(self.format.as_ref()?)
    }
}

impl From<Record> for JsonRecord {
    fn from(mut record: Record) -> Self {
        let headers = record.headers.drain(..).map(|(name, value)| (name.into_bytes(), value));
        Self {
            headers: headers.collect(),
            record,
            key_label: None,
            value_label: None,
        }
    }
}

impl JsonRecord {
    pub(crate) fn into_record(self) -> Result<Record, String> {
        let header = |(name, value)| Some((String::from_utf8(name).ok()?, value));
        let headers: Option<_> = self.headers.into_iter().map(header).collect();
        let headers = headers.ok_or("headers: a name is not UTF-8")?;
        Ok(Record { headers, ..self.record })
    }
}

/// The fields that `kt consume -o jsonl` prints.
pub const CONSUMER_FIELDS: [&str; 20] = [
    "topic",
    "partition",
    "offset",
    "timestamp",
    "timestamp_type",
    "key",
    "key_base64",
    "value",
    "value_base64",
    "headers",
    "key_schema_id",
    "value_schema_id",
    "delivery_count",
    "key_format",
    "key_schema_fingerprint",
    "key_message",
    "value_format",
    "value_schema_fingerprint",
    "value_message",
    "headers_format",
];
/// The further fields that `kt dump-log -o jsonl` prints.
const DUMP_LOG_FIELDS: [&str; 11] = [
    "file",
    "sequence",
    "producer_id",
    "producer_epoch",
    "partition_leader_epoch",
    "is_transactional",
    "control",
    "is_committed",
    "is_deleted",
    "is_valid",
    "crc",
];
/// The fields of `kcat -J` that kt's own output lacks.
const KCAT_FIELDS: [&str; 4] = ["payload", "ts", "tstype", "broker"];
const HEADER_FIELDS: [&str; 4] = ["key", "value", "key_base64", "value_base64"];

/// The fields that can hold a key or value: as text, or in Base64.
#[derive(Clone, Copy)]
struct Names {
    plain: &'static str,
    coded: &'static str,
}

const KEY: Names = Names {
    plain: "key",
    coded: "key_base64",
};
const VALUE: Names = Names {
    plain: "value",
    coded: "value_base64",
};
const PAYLOAD: Names = Names {
    plain: "payload",
    coded: "payload_base64",
};

/// Parses a record. Keys or values that a schema describes may be any JSON, which becomes text.
///
/// # Errors
/// The line is not a valid record. The message names the field.
pub fn parse(line: &str, takes_json: (bool, bool)) -> Result<Record, String> {
    parse_line(line, takes_json)?.ok_or("not a record")?.into_record()
}

/// Like [`parse`]. Returns `None` for a blank line, and for the transaction markers, uncommitted records and deleted
/// records in the output of `kt dump-log`.
///
/// # Errors
/// As [`parse`].
pub fn parse_line(line: &str, (json_key, json_value): (bool, bool)) -> Result<Option<JsonRecord>, String> {
    parse_labelled(line, |part, _| if part == Part::Key { json_key } else { json_value })
}

/// `is_json` says whether a key or value will be written with a schema.
pub(crate) fn parse_labelled(
    line: &str,
    is_json: impl Fn(Part, Option<&Label>) -> bool,
) -> Result<Option<JsonRecord>, String> {
    if line.trim().is_empty() {
        return Ok(None);
    }
    if !is_json(Part::Key, None)
        && !is_json(Part::Value, None)
        && let Some(record) = super::exported::parse(line)
    {
        return Ok(Some(record));
    }

    let o = &Object::read(line)?;
    check_fields(o)?;

    // A dump has all that is in a file, also the records that no consumer gets.
    if o.text("is_committed") == Some("false") || o.text("is_deleted") == Some("true") {
        return Ok(None);
    }
    if o.text("is_valid") == Some("false") {
        return Err("the record has a bad checksum. kt dump-log --salvage leaves damaged records out".into());
    }
    if o.text("headers_format").is_some_and(|format| format != "null") {
        return Err("headers: they were decoded for display; export them without headers.deserializer".into());
    }
    if o.text("control").is_some_and(|control| control.starts_with('{')) && !o.has("value") {
        return Ok(None);
    }

    let key_label = Label::read(o, Part::Key)?;
    let value_label = Label::read(o, Part::Value)?;
    let data = |names: Names, part, label: Option<&Label>| {
        let has_schema = label.is_some_and(|label| label.primitive().is_none());
        let text = o.text(names.plain);

        if !is_json(part, label) && !text.is_some_and(|text| is_document(text) || (has_schema && text == "null")) {
            return take(names, o.get(names.plain)?, o.get(names.coded)?);
        }
        if o.text(names.coded).is_some_and(|coded| coded != "null") {
            return Err(format!("{}: bytes cannot be written with a schema", names.coded));
        }
        // A null that was read by a schema is data, such as the null of a union in Avro.
        Ok(text.filter(|text| has_schema || *text != "null").map(Vec::from))
    };

    let key = data(KEY, Part::Key, key_label.as_deref())?;
    let value = match (o.has(VALUE.plain) || o.has(VALUE.coded), o.has(PAYLOAD.plain)) {
        (true, false) => data(VALUE, Part::Value, value_label.as_deref())?,
        (false, true) => data(PAYLOAD, Part::Value, value_label.as_deref())?,
        (true, true) => return Err("there is both a value and a payload".into()),
        (false, false) => return Err("the field \"value\" is missing; a tombstone needs \"value\":null".into()),
    };
    let record = Record {
        key,
        value,
        headers: Vec::new(),
        partition: partition(o)?,
        timestamp: timestamp(o)?,
    };
    let headers = headers(o.get("headers")?.unwrap_or_default()).map_err(|e| format!("headers: {e}"))?;
    Ok(Some(JsonRecord {
        record,
        headers,
        key_label,
        value_label,
    }))
}

/// Whether a line is a record as `kt consume`, `kt dump-log` or kcat export it.
pub(crate) fn is_exported(line: &str) -> bool {
    let Some(fields) = members::split(line) else {
        return false;
    };
    let has = |wanted: &str| fields.iter().any(|(name, _)| name.0 == wanted);
    let is_known = |name: &str| known_fields().any(|known| known == name);

    has("offset") && (has("headers") || has("tstype")) && fields.iter().all(|(name, _)| is_known(&name.0))
}

/// Whether a key or value is JSON that is sent as it is written, and not text, null, or bytes in Base64.
fn is_document(text: &str) -> bool {
    let is_bytes =
        || members::split(text).is_some_and(|fields| matches!(&fields[..], [(name, _)] if name.0 == "base64"));

    match text.as_bytes() {
        b"null" | [b'"', ..] => false,
        [b'{', ..] => !is_bytes(),
        _ => true,
    }
}

fn known_fields() -> impl Iterator<Item = &'static str> {
    CONSUMER_FIELDS
        .iter()
        .chain(&DUMP_LOG_FIELDS)
        .chain(&KCAT_FIELDS)
        .copied()
}

/// The field that looks most like `name`, if one is close enough to be a typo.
fn closest_field(name: &str) -> Option<&'static str> {
    let fields = known_fields().map(|field| (strsim::jaro_winkler(name, field), field));
    let (likeness, field) = fields.max_by(|a, b| a.0.total_cmp(&b.0))?;

    (likeness > 0.8).then_some(field)
}

fn check_fields(o: &Object<'_>) -> Result<(), String> {
    let Some((name, _)) = o.iter().find(|(name, _)| !known_fields().any(|known| known == *name)) else {
        return Ok(());
    };
    let name: String = name.chars().take(80).collect();
    Err(match closest_field(&name.to_lowercase()) {
        Some(meant) => format!("unknown field {name:?}; did you mean {meant:?}?"),
        None => format!(
            "unknown field {name:?}; a record has key, value, headers, partition and timestamp{ADVICE_FOR_PLAIN_LINES}"
        ),
    })
}

fn partition(o: &Object<'_>) -> Result<Option<i32>, String> {
    let Some(given) = o.get("partition")?.filter(|given| !given.is_null()) else {
        return Ok(None);
    };
    let n = given.as_i64().ok_or("partition: not an integer")?;
    let partition = i32::try_from(n).ok().filter(|p| *p >= 0);
    partition
        .map(Some)
        .ok_or_else(|| format!("partition: {n} is out of range"))
}

fn timestamp(o: &Object<'_>) -> Result<Option<i64>, String> {
    let (name, given) = match (o.get("timestamp")?, o.get("ts")?) {
        (Some(_), Some(_)) => return Err("there is both a timestamp and a ts".into()),
        (Some(Value::Null), _) | (_, Some(Value::Null)) | (None, None) => return Ok(None),
        (Some(given), None) => ("timestamp", given),
        (None, Some(given)) => ("ts", given),
    };
    // Tools print the type with it, and then it is the record's own count of milliseconds, however odd.
    let is_exact = o.has("timestamp_type") || o.has("tstype");
    let ms = match (&given, given.as_i64()) {
        (_, Some(ms)) if is_exact || ms == -1 => Ok(ms),
        (_, Some(..0)) => Err("it is negative".to_owned()),
        (_, Some(number)) => record_timestamp(number.cast_unsigned(), Utc::now()),
        (Value::String(text), _) => parse_time(text, Utc::now()),
        (Value::Number(number), _) => parse_time(&number.as_f64().unwrap_or(f64::NAN).to_string(), Utc::now()),
        _ => Err("neither a number nor a string".to_owned()),
    };
    ms.map(Some).map_err(|e| format!("{name}: {e}"))
}

/// Reads a list of objects, an object of names and values, or kcat's list in which names and values alternate.
fn headers(given: Value) -> Result<ByteHeaders, String> {
    let pair = |name: &str, value: Value| bytes(name, value).map(|value| (Vec::from(name), value));
    match given {
        Value::Null => Ok(Vec::new()),
        Value::Object(all) => all.into_iter().map(|(name, value)| pair(&name, value)).collect(),
        Value::Array(mut all) if all.first().is_some_and(Value::is_string) => {
            let header = |two: &mut [Value]| match two {
                [Value::String(name), value] => pair(name, value.take()),
                _ => Err("names and values must alternate".to_owned()),
            };
            all.chunks_mut(2).map(header).collect()
        }
        Value::Array(all) => all.into_iter().map(header).collect(),
        _ => Err("not an array".into()),
    }
}

fn header(item: Value) -> Result<(Vec<u8>, Option<Vec<u8>>), String> {
    let Value::Object(mut o) = item else {
        return Err("not an object".into());
    };
    if let Some(name) = o.keys().find(|name| !HEADER_FIELDS.contains(&name.as_str())) {
        return Err(format!("unknown field {name:?}; a header has key and value"));
    }

    let mut data = |names: Names| take(names, o.remove(names.plain), o.remove(names.coded));
    Ok((data(KEY)?.ok_or("a header without a key")?, data(VALUE)?))
}

fn take(names: Names, plain: Option<Value>, coded: Option<Value>) -> Result<Option<Vec<u8>>, String> {
    match (plain.unwrap_or_default(), coded.filter(|coded| !coded.is_null())) {
        (value, None) => bytes(names.plain, value),
        (Value::Null, Some(value)) => base64(names.coded, &value),
        _ => Err(format!("there is both a {} and a {}", names.plain, names.coded)),
    }
}

fn bytes(name: &str, value: Value) -> Result<Option<Vec<u8>>, String> {
    match value {
        Value::Null => Ok(None),
        Value::String(text) => Ok(Some(text.into_bytes())),
        // As `kt dump-log` prints bytes.
        Value::Object(o) if o.len() == 1 && o.contains_key("base64") => base64(name, &o["base64"]),
        _ => Err(format!("{name}: neither a string nor null; put it into a string")),
    }
}

fn base64(name: &str, coded: &Value) -> Result<Option<Vec<u8>>, String> {
    let text = coded.as_str().ok_or_else(|| format!("{name}: not a string"))?;
    STANDARD.decode(text).map(Some).map_err(|e| format!("{name}: {e}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(line: &str) -> Result<Record, String> {
        parse(line, (false, false))
    }

    #[test]
    fn records_of_kcat_can_be_read() {
        let line = r#"{"topic":"t","partition":1,"offset":7,"tstype":"create","ts":1700000000,"broker":1,
            "headers":["a","1","a",null],"key":"k","payload":"v"}"#;
        let want = Record {
            key: Some(b"k".into()),
            value: Some(b"v".into()),
            headers: vec![("a".into(), Some(b"1".into())), ("a".into(), None)],
            partition: Some(1),
            timestamp: Some(1_700_000_000),
        };
        assert_eq!(read(line), Ok(want));
        let named = read(r#"{"headers":{"a":"1"},"payload":null}"#).unwrap();
        assert_eq!(
            (named.headers, named.value),
            (vec![("a".into(), Some(b"1".into()))], None)
        );
    }

    #[test]
    fn nothing_becomes_a_tombstone_by_mistake() {
        for (line, start) in [
            ("{}", "the field \"value\" is missing"),
            (r#"{"key":"k"}"#, "the field \"value\" is missing"),
            (r#"{"Value":"v"}"#, "unknown field \"Value\"; did you mean \"value\"?"),
            (r#"{"id":1,"value":"v"}"#, "unknown field \"id\""),
            (
                r#"{"payload":null,"payload_error":"no schema"}"#,
                "unknown field \"payload_error\"",
            ),
            (
                r#"{"value":"v","value":null}"#,
                "not JSON: column 20: the key \"value\" appears twice",
            ),
            (r#"{"value":null,"payload":"v"}"#, "there is both a value and a payload"),
            (
                r#"{"value":"v","value_base64":""}"#,
                "there is both a value and a value_base64",
            ),
            (r#"{"value":{"base64":1}}"#, "value: not a string"),
            (
                r#"{"value":"a"}{"value":"b"}"#,
                "not JSON: column 14: a second document",
            ),
            (
                r#"{"value":"","headers":[{"key":"h","Value":"v"}]}"#,
                "headers: unknown field \"Value\"",
            ),
            (
                r#"{"value":"","headers":["h"]}"#,
                "headers: names and values must alternate",
            ),
        ] {
            let error = read(line).unwrap_err();
            assert!(error.starts_with(start), "{line}: {error}");
        }
        for line in [" \t", r#"{"offset":3,"headers":[],"control":{"type":"COMMIT"}}"#] {
            assert!(parse_line(line, (false, false)).unwrap().is_none());
        }
        let value = |line| parse(line, (false, true)).unwrap().value;
        assert_eq!(value(r#"{"value":null,"value_schema_id":1}"#), Some(b"null".into()));
        assert_eq!(value(r#"{"value":null}"#), None);
    }

    #[test]
    fn json_for_a_schema_keeps_its_digits() {
        let line = r#" { "offset":1,"key" : 12345678901234567890123, "value":{"value":0.10000000000000000001} }"#;
        let record = parse(line, (true, true)).unwrap();
        assert_eq!(record.key.unwrap(), b"12345678901234567890123");
        assert_eq!(record.value.unwrap(), br#"{"value":0.10000000000000000001}"#);
    }

    #[test]
    fn timestamps_are_told_apart() {
        let at = |time: &str| read(&format!(r#"{{"value":"v","timestamp":{time}}}"#)).map(|r| r.timestamp);
        for same in
            "1700000000 1700000000000 1700000000000000 1.7e12 20231114221320 \"2023-11-14T22:13:20Z\"".split(' ')
        {
            assert_eq!(at(same), Ok(Some(1_700_000_000_000)), "{same}");
        }
        assert_eq!(at("1700000000.25"), Ok(Some(1_700_000_000_250)));
        assert_eq!(at("1000"), Ok(Some(1000)));
        for bad in ["-5", "true", "\"01/02/2023\"", "1.5"] {
            assert!(at(bad).unwrap_err().starts_with("timestamp: "), "{bad}");
        }
    }
}
