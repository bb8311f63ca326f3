//! Producing with v2: many records of one format in a request.

use std::borrow::Cow;
use std::sync::Arc;

use axum::body::Body;
use axum::http::StatusCode;
use axum::response::Response;
use kt_client::producer::Destination;
use kt_java::lang::now_ms;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::Call;
use super::json::{List, Loose};
use crate::failure::{
    Failure, INVALID, KAFKA_RETRIABLE, MALFORMED, NO_KEY_SCHEMA, NO_VALUE_SCHEMA, NOT_AUTHORIZED, Result,
};
use crate::format::{Format, Part, RequestedSchema, Source, Subject};
use crate::producer::{Outcome, Outgoing};
use crate::schemas::Writer;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with records")]
struct Request<'a> {
    #[serde(borrow)]
    records: Option<List<Record<'a>>>,
    key_schema: Option<String>,
    key_schema_id: Option<Loose<u32>>,
    value_schema: Option<String>,
    value_schema_id: Option<Loose<u32>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with a key, a value or a partition")]
struct Record<'a> {
    #[serde(borrow)]
    key: Option<&'a RawValue>,
    #[serde(borrow)]
    value: Option<&'a RawValue>,
    partition: Option<Loose<i32>>,
}

#[derive(Serialize)]
struct Answer<'a> {
    offsets: Vec<Offset<'a>>,
    key_schema_id: Option<u32>,
    value_schema_id: Option<u32>,
}

#[derive(Default, Serialize)]
struct Offset<'a> {
    partition: Option<i32>,
    offset: Option<i64>,
    /// 2 if sending the record again may help, and otherwise 1.
    error_code: Option<u8>,
    error: Option<&'a str>,
}

impl<'a> From<&'a Outcome> for Offset<'a> {
    fn from(outcome: &'a Outcome) -> Self {
        match outcome {
            Ok((partition, offset)) => Self {
                partition: Some(*partition),
                offset: Some(*offset),
                ..Self::default()
            },
            Err(failure) => Self {
                error_code: Some(if failure.code == KAFKA_RETRIABLE { 2 } else { 1 }),
                error: Some(&failure.message),
                ..Self::default()
            },
        }
    }
}

/// Writes nothing unless every record can be converted.
pub async fn produce(call: Call<'_>, topic: &str, partition: Option<i32>, body: Body) -> Result<Response> {
    let (proxy, format) = (call.proxy, call.format()?);
    let body = proxy.bodies.read(body).await?;
    let request: Request<'_> = serde_json::from_slice(&body.bytes).map_err(|e| {
        let is_understood = e.to_string().starts_with("unknown field");
        Failure::new(if is_understood { INVALID } else { MALFORMED }, e)
    })?;
    let given = request.records.map(|list| list.0).filter(|all| !all.is_empty());
    let given = given.ok_or_else(|| Failure::new(INVALID, "The request has no records."))?;
    let has_keys = given.iter().any(|record| record.key.is_some());
    let has_values = given.iter().any(|record| record.value.is_some());
    let key_schema = schema(format, Part::Key, has_keys, request.key_schema_id, request.key_schema)?;
    let value_schema = schema(
        format,
        Part::Value,
        has_values,
        request.value_schema_id,
        request.value_schema,
    )?;

    let named = Vec::from_iter(
        given
            .iter()
            .filter_map(|record| partition.or(record.partition.map(|n| n.0))),
    );
    let mut found = proxy.producers.destination(topic, partition).await?;
    for number in named {
        let is_missing = |found: &Destination| found.choose(Some(number), None).is_err();
        // It may be new.
        if is_missing(&found) {
            found = proxy.producers.destination(topic, Some(number)).await?;
        }
        if is_missing(&found) {
            return Err(Failure::no_partition(topic, number));
        }
    }
    let writer = async |part: Part, schema: Option<Source>| {
        let Some(schema) = schema else { return Ok(None) };
        // The registry knows the format of an id.
        let format = matches!(schema, Source::Text(_)).then_some(format);
        let subject = Subject::Named(format!("{topic}-{part}"));
        proxy
            .schemas
            .writer(RequestedSchema {
                format,
                subject,
                schema,
            })
            .await
            .map(Some)
    };
    let keys = writer(Part::Key, key_schema).await?;
    let values = writer(Part::Value, value_schema).await?;

    let timestamp = now_ms();
    let mut records = Vec::with_capacity(given.len());
    for (index, record) in given.iter().enumerate() {
        let convert = |part: Part, data, writer: &Option<Arc<Writer>>| {
            bytes_of(format, writer.as_deref(), data).map_err(|e| e.at(format_args!("records[{index}].{part}")))
        };
        records.push(Outgoing {
            partition: partition.or(record.partition.map(|n| n.0)),
            key: convert(Part::Key, record.key, &keys)?,
            value: convert(Part::Value, record.value, &values)?,
            headers: Vec::new(),
            timestamp,
        });
    }
    let outcomes = proxy.producers.write(&found, &records).await;
    let mut response = call.json(&Answer {
        offsets: outcomes.iter().map(Offset::from).collect(),
        key_schema_id: keys.map(|writer| writer.registered.id),
        value_schema_id: values.map(|writer| writer.registered.id),
    })?;
    if outcomes
        .iter()
        .all(|outcome| outcome.as_ref().is_err_and(|e| e.code == NOT_AUTHORIZED))
    {
        *response.status_mut() = StatusCode::FORBIDDEN;
    }
    Ok(response)
}

/// The schema of the keys or the values, if they need one.
fn schema(
    format: Format,
    part: Part,
    has_data: bool,
    id: Option<Loose<u32>>,
    text: Option<String>,
) -> Result<Option<Source>> {
    match id.map(|id| Source::Id(id.0)).or(text.map(Source::Text)) {
        Some(_) if !format.has_schema() => Err(Failure::new(
            INVALID,
            format!(
                "The format {} has no schemas: name avro, protobuf or jsonschema in the Content-Type.",
                format.name()
            ),
        )),
        None if format.has_schema() && has_data => Err(Failure::new(
            if part == Part::Key {
                NO_KEY_SCHEMA
            } else {
                NO_VALUE_SCHEMA
            },
            format!("The request has {part}s, but neither {part}_schema nor {part}_schema_id."),
        )),
        source => Ok(source),
    }
}

/// The bytes of a key or value. JSON's null stands for none, in every format.
pub fn bytes_of<'a>(
    format: Format,
    writer: Option<&Writer>,
    data: Option<&'a RawValue>,
) -> Result<Option<Cow<'a, [u8]>>> {
    let convert = |data: &'a RawValue| match writer {
        Some(writer) => writer.encode(data.get()).map(Cow::Owned),
        None => format.bytes_of(data),
    };
    data.map(convert).transpose()
}
