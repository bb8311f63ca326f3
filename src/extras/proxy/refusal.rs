//! The answer to a request of any API that fails as a whole (Kafka: `getErrorResponse`).
//!
//! Kafka's responses mirror their requests: a list of results has an entry for each topic, partition or group that was named. So this
//! walks the response's field table beside the request, repeats what identifies each entry, and sets every error.

use bytes::{BufMut, Bytes, BytesMut};
use kt_formats::internal_topic::parse_uuid;
use kt_formats::record::varint;
use kt_formats::wire::ErrorCode;
use kt_messages::schema::{DefaultValue, Field, Kind};
use kt_messages::{ApiKey, Encodable, MessageError};
use serde_json::{Value, json};

use crate::Result;
use crate::frames::Request;

/// The spellings of an entry's name, and of a partition's number. An entry of a request may also be just one of these.
const NAMES: [&str; 9] = [
    "name",
    "topic",
    "topicName",
    "resourceName",
    "groupId",
    "transactionalId",
    "user",
    "key",
    "feature",
];
const NUMBERS: [&str; 4] = ["index", "partition", "partitionIndex", "partitionId"];
/// What else identifies an entry.
const REPEATED: [&str; 8] = [
    "topicId",
    "resourceType",
    "entity",
    "entityType",
    "entityName",
    "memberId",
    "groupInstanceId",
    "producerId",
];

struct Writer<'a> {
    out: Vec<u8>,
    version: i16,
    is_flexible: bool,
    code: ErrorCode,
    why: &'a str,
}

impl Encodable for Writer<'_> {
    fn encode(&self, out: &mut BytesMut, _: i16) -> std::result::Result<(), MessageError> {
        out.put_slice(&self.out);
        Ok(())
    }
}

pub fn answer(request: &Request, code: ErrorCode, why: &str) -> Result<Bytes> {
    let (call, mut asked) = (&request.call, request.outline()?);
    let ([_, schema], version) = (call.api.schemas(), call.version);
    let mut top = code;
    match call.api {
        // Its answer has no level for the directories.
        ApiKey::AlterReplicaLogDirs => asked = json!({"topics": Vec::from_iter(entries(&asked).flat_map(entries))}),
        // Clients take an error at the top for one of the session, and would not look at the partitions.
        ApiKey::Fetch if entries(&asked).next().is_some() && !code.name().contains("FETCH_SESSION") => {
            top = ErrorCode::NONE
        }
        _ => {}
    }
    let mut writer = Writer {
        out: Vec::new(),
        version,
        is_flexible: schema.is_flexible(version),
        code,
        why,
    };
    writer.fields(schema.fields, &asked, top);
    call.answer(&writer)
}

/// What a part of a request names.
fn entries(asked: &Value) -> impl Iterator<Item = &Value> {
    let fields = asked
        .as_object()
        .into_iter()
        .flatten()
        .filter(|(name, _)| !name.starts_with("forgotten"));
    fields.filter_map(|(_, value)| value.as_array()).flatten()
}

fn is_error(field: &Field) -> bool {
    matches!(field.name, "error_code" | "partition_error_code")
}

fn has_errors(kind: &Kind) -> bool {
    matches!(kind, Kind::Array(Kind::Struct(fields)) if fields.iter().any(|field| is_error(field) || has_errors(&field.kind)))
}

fn repeated<'a>(name: &str, asked: &'a Value) -> Option<&'a Value> {
    match [&NAMES[..], &NUMBERS[..]]
        .into_iter()
        .find(|spellings| spellings.contains(&name))
    {
        Some(_) if !asked.is_object() => Some(asked),
        Some(spellings) => asked
            .get(name)
            .or_else(|| spellings.iter().find_map(|other| asked.get(other))),
        None => asked.get(name).filter(|_| REPEATED.contains(&name)),
    }
}

impl Writer<'_> {
    fn fields(&mut self, fields: &[Field], asked: &Value, code: ErrorCode) {
        let version = self.version;
        for field in fields
            .iter()
            .filter(|field| field.tag.is_none() && field.versions.contains(version))
        {
            let value = match (repeated(&field.json_name(), asked), field.default) {
                _ if is_error(field) => json!(code.code()),
                _ if field.name == "error_message" => json!(self.why),
                _ if has_errors(&field.kind) => entries(asked).cloned().collect(),
                (Some(value), _) => value.clone(),
                (None, DefaultValue::Null) => Value::Null,
                (None, DefaultValue::Int(number)) => json!(number),
                (None, DefaultValue::Bool(flag)) => json!(u8::from(flag)),
                // 0 would be a real offset, or a real broker.
                (None, DefaultValue::Zero) if field.kind == Kind::Int64 || matches!(field.name, "node_id" | "port") => {
                    json!(-1)
                }
                (None, DefaultValue::Zero) => json!(0),
            };
            self.value(&field.kind, &value, field.nullable && value.is_null());
        }
        if self.is_flexible {
            self.out.push(0);
        }
    }

    /// A value of another type stands for an empty one.
    fn value(&mut self, kind: &Kind, value: &Value, is_null: bool) {
        let (number, text) = (value.as_i64().unwrap_or(0), value.as_str().unwrap_or_default());
        match kind {
            Kind::Bool | Kind::Int8 => self.out.put_int(number, 1),
            Kind::Int16 | Kind::UInt16 => self.out.put_int(number, 2),
            Kind::Int32 | Kind::UInt32 => self.out.put_int(number, 4),
            Kind::Int64 | Kind::Float64 => self.out.put_int(number, 8),
            Kind::Uuid => self.out.put_slice(parse_uuid(text).unwrap_or_default().as_ref()),
            Kind::Struct(_) if is_null => self.out.put_i8(-1),
            Kind::Text if is_null => self.length(-1, 2),
            _ if is_null => self.length(-1, 4),
            Kind::Struct(fields) => self.fields(fields, value, self.code),
            Kind::Bytes => self.length(0, 4),
            Kind::Text => {
                self.length(text.len() as i64, 2);
                self.out.put_slice(text.as_bytes());
            }
            Kind::Array(of) => {
                let items = value.as_array().map_or(&[][..], Vec::as_slice);
                self.length(items.len() as i64, 4);
                items.iter().for_each(|item| self.value(of, item, false));
            }
        }
    }

    fn length(&mut self, length: i64, bytes: usize) {
        match self.is_flexible {
            true => varint::write_unsigned(&mut self.out, (length + 1).cast_unsigned()),
            false => self.out.put_int(length, bytes),
        }
    }
}

#[cfg(test)]
mod tests {
    use kt_formats::internal_topic::outline;

    use super::*;

    /// Every list has one entry, every text is `x`, and every number 7.
    fn sample(w: &mut Writer<'_>, kind: &Kind) {
        match kind {
            Kind::Array(of) => {
                w.length(1, 4);
                sample(w, of);
            }
            Kind::Struct(fields) => {
                let version = w.version;
                for field in fields
                    .iter()
                    .filter(|field| field.tag.is_none() && field.versions.contains(version))
                {
                    w.out
                        .extend((field.nullable && matches!(field.kind, Kind::Struct(_))).then_some(1));
                    sample(w, &field.kind);
                }
                w.out.extend(w.is_flexible.then_some(0));
            }
            Kind::Text => w.value(kind, &json!("x"), false),
            _ => w.value(kind, &json!(7), false),
        }
    }

    #[test]
    fn every_version_of_every_api_gets_the_error_under_the_names_of_its_request() {
        let code = ErrorCode::POLICY_VIOLATION;
        for api in (0..1000).flat_map(ApiKey::try_from) {
            let [request, response] = api.schemas();
            for version in api.versions().min..=api.versions().max {
                let mut w = Writer {
                    out: vec![0; 4],
                    version,
                    is_flexible: request.is_flexible(version),
                    code,
                    why: "",
                };
                [api as i16, version, 0, 1, 0]
                    .into_iter()
                    .for_each(|part| w.out.put_i16(part));
                w.out.extend(w.is_flexible.then_some(0));
                sample(&mut w, &Kind::Struct(request.fields));
                let request = Request::parse(w.out.into()).unwrap();
                let body = request.call.body_of(&answer(&request, code, "no").unwrap()).unwrap();
                let text = outline(&response, version, &body).unwrap().to_string();
                assert!(text.contains("rrorCode\":44"), "{api:?} {version}: {text}");
                let unnamed = NAMES.map(|name| format!("\"{name}\":\"\"")).into_iter();
                let mut lost = unnamed.chain(NUMBERS.map(|name| format!("\"{name}\":0")));
                assert!(!lost.any(|part| text.contains(&part)), "{api:?} {version}: {text}");
            }
        }
    }
}
