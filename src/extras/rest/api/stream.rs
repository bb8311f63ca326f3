//! Producing with v3: a body is any number of JSON objects, a record each, and the answer has a report for each. The
//! records that have arrived together are written together.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::Arc;

use axum::body::Body;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use chrono::{DateTime, SecondsFormat, Utc};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::body::Incoming;
use super::json::{List, Loose};
use super::produce::bytes_of;
use super::{Call, media};
use crate::Proxy;
use crate::failure::{Failure, MALFORMED, Result};
use crate::format::{Format, Part, Quotes, RequestedSchema, Source, Subject, base64};
use crate::producer::Outgoing;

/// The most records that are written together.
const MAX_RECORDS: usize = 5000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Record<'a> {
    partition_id: Option<Loose<i32>>,
    headers: Option<List<Header>>,
    #[serde(borrow)]
    key: Option<Data<'a>>,
    #[serde(borrow)]
    value: Option<Data<'a>>,
    timestamp: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with a name and a value")]
struct Header {
    name: String,
    value: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with a type and data")]
struct Data<'a> {
    #[serde(rename = "type")]
    format: Option<String>,
    subject: Option<String>,
    subject_name_strategy: Option<String>,
    schema_id: Option<Loose<u32>>,
    schema_version: Option<Loose<u32>>,
    schema: Option<String>,
    #[serde(borrow)]
    data: Option<&'a RawValue>,
}

fn malformed(why: impl std::fmt::Display) -> Failure {
    Failure::new(MALFORMED, why)
}

pub async fn produce(call: Call<'_>, topic: &str, body: Body) -> Result<Response> {
    call.format()
        .map_err(|e| Failure::new(e.code, "The Content-Type must be application/json."))?;
    let proxy = call.proxy.clone();
    let mut incoming = proxy.bodies.open(body);
    // Before the answer begins, or a client that expects 100 Continue would not get it.
    if !incoming.receive().await? {
        return Err(malformed("The request has no records."));
    }
    proxy.producers.destination(topic, None).await?;
    let stream = Stream {
        cluster_id: proxy.admin.cluster().await?.cluster_id.clone().unwrap_or_default(),
        topic: topic.to_owned(),
        objects: Objects::default(),
        incoming,
        proxy,
    };
    let reports = futures_util::stream::unfold(Some(stream), |stream| async move {
        let mut stream = stream?;
        Some(match stream.next().await.transpose()? {
            Ok(reports) => (Ok::<_, !>(reports), Some(stream)),
            Err(failure) => (Ok(format!("{}\r\n", json!(failure))), None),
        })
    });
    Ok(([(CONTENT_TYPE, media::JSON)], Body::from_stream(reports)).into_response())
}

struct Stream {
    proxy: Arc<Proxy>,
    cluster_id: String,
    topic: String,
    incoming: Incoming,
    objects: Objects,
}

impl Stream {
    /// Writes the next records, and returns their reports. A failure ends the stream.
    async fn next(&mut self) -> Result<Option<String>> {
        loop {
            let (found, used) = self.objects.find(&self.incoming.bytes)?;
            let reports = self.write(&found).await;
            if used > 0 {
                self.incoming.consume(used);
            }
            if !found.is_empty() {
                return Ok(Some(reports));
            }
            self.incoming.check_size(self.incoming.bytes.len())?;
            let has_more = tokio::select! {
                has_more = self.incoming.receive() => has_more?,
                () = self.proxy.stopping() => return Err(Failure::new(503, "The proxy is stopping.")),
            };
            match has_more {
                true => {}
                false if self.incoming.bytes.is_empty() => return Ok(None),
                false => return Err(malformed("The request ends inside a record.")),
            }
        }
    }

    fn write<'a>(&'a self, found: &'a [Range<usize>]) -> impl Future<Output = String> + Send + use<'a> {
        // The body itself cannot be shared between threads.
        let check = |range: &Range<usize>| self.incoming.check_size(range.len());
        let texts: Vec<_> = found
            .iter()
            .map(|range| check(range).map(|()| &self.incoming.bytes[range.clone()]))
            .collect();
        write(&self.proxy, &self.cluster_id, &self.topic, texts)
    }
}

async fn write(proxy: &Proxy, cluster_id: &str, topic: &str, texts: Vec<Result<&[u8]>>) -> String {
    let (mut records, mut drafts) = (Vec::new(), Vec::new());
    for text in texts {
        let converted = async { convert(proxy, topic, text?).await }.await;
        drafts.push(converted.map(|(record, parts)| {
            let timestamp = record.timestamp;
            records.push(record);
            (timestamp, parts)
        }));
    }
    let outcomes = match records.is_empty() {
        true => Vec::new(),
        false => match proxy
            .producers
            .destination(topic, records.iter().filter_map(|r| r.partition).max())
            .await
        {
            Ok(found) => proxy.producers.write(&found, &records).await,
            Err(failure) => vec![Err(Arc::new(failure)); records.len()],
        },
    };
    let mut outcomes = outcomes.into_iter();
    let mut report = |(timestamp, parts): (i64, Parts)| {
        let (partition, offset) = match outcomes.next()? {
            Ok(written) => written,
            Err(failure) => return Some(json!(*failure)),
        };
        let timestamp = DateTime::from_timestamp_millis(timestamp)?.to_rfc3339_opts(SecondsFormat::Millis, true);
        let mut report = json!({
            "error_code": 200,
            "cluster_id": cluster_id,
            "topic_name": topic,
            "partition_id": partition,
            "offset": offset,
            "timestamp": timestamp,
        });
        for (name, part) in ["key", "value"].into_iter().zip(parts) {
            part.into_iter().for_each(|part| report[name] = part);
        }
        Some(report)
    };
    let lines = drafts.into_iter().map(|draft| match draft {
        Ok(draft) => report(draft).unwrap_or_default(),
        Err(failure) => json!(failure),
    });
    lines.map(|line| format!("{line}\r\n")).collect()
}

/// What a report says about the key and the value.
type Parts = [Option<Value>; 2];

async fn convert<'a>(proxy: &Proxy, topic: &str, text: &'a [u8]) -> Result<(Outgoing<'a>, Parts)> {
    let record: Record<'a> = serde_json::from_slice(text).map_err(malformed)?;
    let time = match &record.timestamp {
        None => Utc::now().timestamp_millis(),
        Some(text) => match DateTime::parse_from_rfc3339(text).map(|time| time.timestamp_millis()) {
            Ok(ms @ 0..) => ms,
            _ => {
                return Err(malformed(
                    "timestamp must be like 2025-01-31T12:00:00Z, and not before 1970",
                ));
            }
        },
    };
    let header = |header: Header| {
        let value = header.value.as_deref().map(base64).transpose();
        Ok((header.name, value.map_err(|e| e.at("headers"))?))
    };
    let headers = record
        .headers
        .into_iter()
        .flat_map(|list| list.0)
        .map(header)
        .collect::<Result<_>>()?;
    let (key, of_key) = data(proxy, topic, Part::Key, record.key)
        .await
        .map_err(|e| e.at("key"))?;
    let (value, of_value) = data(proxy, topic, Part::Value, record.value)
        .await
        .map_err(|e| e.at("value"))?;
    let outgoing = Outgoing {
        partition: record.partition_id.map(|n| n.0),
        key,
        value,
        headers,
        timestamp: time,
    };
    Ok((outgoing, [of_key, of_value]))
}

/// The bytes of a key or value, and what the report says about them.
async fn data<'a>(
    proxy: &Proxy,
    topic: &str,
    part: Part,
    given: Option<Data<'a>>,
) -> Result<(Option<Cow<'a, [u8]>>, Option<Value>)> {
    let Some(given) = given else { return Ok((None, None)) };
    let unknown = || malformed("type must be BINARY, JSON, STRING, AVRO, JSONSCHEMA or PROTOBUF");
    let format = given
        .format
        .as_deref()
        .map(|name| Format::of_v3(name).ok_or_else(unknown))
        .transpose()?;
    let data = given.data;
    let writer = match wanted(format, topic, part, given)? {
        Some(wanted) if data.is_some() => Some(proxy.schemas.writer(wanted).await?),
        _ => None,
    };
    let registered = writer.as_ref().map(|writer| &writer.registered);
    let Some(format) = registered.map(|found| found.format).or(format) else {
        return Ok((None, None));
    };
    let bytes = bytes_of(format, writer.as_deref(), data)?;
    let mut report = json!({ "type": format.name().to_uppercase(), "size": bytes.as_ref().map_or(0, |b| b.len()) });
    if let Some(registered) = registered {
        report["subject"] = json!(registered.subject);
        report["schema_id"] = json!(registered.id);
        registered
            .version
            .into_iter()
            .for_each(|version| report["schema_version"] = json!(version));
    }
    Ok((bytes, Some(report)))
}

/// The schema that a key or value names. Without a type, that is the latest of its subject.
fn wanted(format: Option<Format>, topic: &str, part: Part, given: Data<'_>) -> Result<Option<RequestedSchema>> {
    let schema = match (given.schema_id, given.schema_version, given.schema) {
        (None, None, None) => Source::Latest,
        (Some(id), None, None) => Source::Id(id.0),
        (None, Some(version), None) => Source::Version(version.0),
        (None, None, Some(_)) if format.is_none() => return Err(malformed("a schema needs a type")),
        (None, None, Some(text)) => Source::Text(text),
        _ => return Err(malformed("give only one of schema, schema_id and schema_version")),
    };
    if format.is_some_and(|format| !format.has_schema()) {
        return match schema == Source::Latest && given.subject.is_none() && given.subject_name_strategy.is_none() {
            true => Ok(None),
            false => Err(malformed(
                "only AVRO, JSONSCHEMA and PROTOBUF have schemas and subjects",
            )),
        };
    }
    let subject = match (given.subject, given.subject_name_strategy.as_deref()) {
        (Some(name), _) => Subject::Named(name),
        (None, None | Some("TOPIC_NAME")) => Subject::Named(format!("{topic}-{part}")),
        (None, Some("RECORD_NAME")) => Subject::OfRecord(String::new()),
        (None, Some("TOPIC_RECORD_NAME")) => Subject::OfRecord(format!("{topic}-")),
        _ => {
            return Err(malformed(
                "subject_name_strategy must be TOPIC_NAME, RECORD_NAME or TOPIC_RECORD_NAME",
            ));
        }
    };
    Ok(Some(RequestedSchema {
        format,
        subject,
        schema,
    }))
}

/// Finds where JSON objects end, and looks at each byte once, however they arrive.
#[derive(Default)]
struct Objects {
    /// How many bytes of the next object have been seen.
    seen: usize,
    depth: usize,
    quotes: Quotes,
}

impl Objects {
    /// Returns the complete objects, and how many bytes the caller has to drop before it calls again.
    fn find(&mut self, bytes: &[u8]) -> Result<(Vec<Range<usize>>, usize)> {
        let (mut found, mut used, mut at) = (Vec::new(), 0, self.seen);
        while let Some(&byte) = bytes.get(at).filter(|_| found.len() < MAX_RECORDS) {
            match byte {
                _ if self.depth == 0 && byte.is_ascii_whitespace() => used = at + 1,
                // The records before it come first.
                _ if self.depth == 0 && byte != b'{' && !found.is_empty() => break,
                _ if self.depth == 0 && byte != b'{' => return Err(malformed("Each record must be a JSON object.")),
                _ if self.quotes.cover(byte) => {}
                b'{' => self.depth += 1,
                b'}' => {
                    self.depth -= 1;
                    if self.depth == 0 {
                        found.push(std::mem::replace(&mut used, at + 1)..at + 1);
                    }
                }
                _ => {}
            }
            at += 1;
        }
        self.seen = at - used;
        Ok((found, used))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_are_found_however_the_body_is_cut() {
        let expected = [r#"{"a":{"b":"}\"{"}}"#, "{}", r#"{"c":"\\"}"#];
        let body = format!(" {}\r\n{}{}\n", expected[0], expected[1], expected[2]);
        for size in 1..=body.len() {
            let (mut objects, mut bytes, mut all) = (Objects::default(), Vec::new(), Vec::new());
            for piece in body.as_bytes().chunks(size) {
                bytes.extend(piece);
                let (found, used) = objects.find(&bytes).unwrap();
                all.extend(
                    found
                        .into_iter()
                        .map(|range| String::from_utf8(bytes[range].to_vec()).unwrap()),
                );
                bytes.drain(..used);
            }
            assert_eq!(all, expected, "{size}");
            assert!(bytes.is_empty());
        }
    }

    #[test]
    fn what_is_no_object_fails_after_the_objects_before_it() {
        let mut objects = Objects::default();
        let (found, used) = objects.find(b"{} }").unwrap();
        assert_eq!((found.len(), used), (1, 3));
        assert!(objects.find(b"}").is_err());
    }
}
