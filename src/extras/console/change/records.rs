//! Writes a new record, or one that is there already once more.

use kt_changes::writes::{NewRecord, Note, SendRecord, WriteGate, Writer};
use kt_common::command::Command;
use maud::{Html, html};
use serde_json::json;

use super::encoding::Encoded;
use super::{Form, Proposal, Work, encoding, pairs};
use crate::page::Failure;
use crate::parts::{self, Tone, bytes, form};
use crate::views::record;
use crate::visit::Visit;

pub(super) fn form(visit: &Visit) -> Result<Form, Failure> {
    let topic = visit.params.required("topic")?;
    let fields = html! {
        (form::hidden(visit, &["topic"]))
        (form::text(visit, "key", "Key", "Empty for none."))
        (encoding::choice(visit, topic, "key"))
        (form::area("value", "Value", "", visit.params.exact("value")))
        (encoding::choice(visit, topic, "value"))
        (form::check(visit, "tombstone", "Send a tombstone in place of the value"))
        (form::area("headers", "Headers", "One NAME=VALUE in each line.", visit.params.exact("headers")))
        (form::text(visit, "partition", "Partition", "Empty to choose it by the key, as Java's producer does."))
    };
    Ok(Form {
        title: format!("Produce to {topic}"),
        fields,
        back: visit.url("records", &[("topic", &topic)]),
    })
}

fn preview(headers: &[(&str, Option<&[u8]>)], key: Option<&[u8]>, value: Option<&[u8]>) -> Html {
    let row =
        |name: &str, bytes| html! { tr { th.wrap scope="row" { (name) } td.wrap { code { (bytes::brief(bytes)) } } } };
    let rows = html! {
        (row("Key", key))
        (row("Value", value))
        @for (name, value) in headers { (row(&format!("Header {name}"), *value)) }
    };
    html! { (parts::table("Record", &["Part", "Content"], rows)) p.hint { "Producing a record cannot be undone." } }
}

/// Passes a record through the gate for writes.
async fn admit(visit: &Visit, topic: &str, record: NewRecord) -> Result<(SendRecord, Html), Failure> {
    let writer = Writer {
        has_found_topic: true,
        ..Writer::default()
    };
    let mut gate = WriteGate::new(&visit.cluster.admin().await?, topic, writer, visit.consent());

    let record = gate.admit_record(record).await?;
    let notes: Vec<Note> = gate.take_notes();
    Ok((
        record,
        html! { @for note in &notes { (parts::notice(Tone::Warn, format!("Note that {note}."))) } },
    ))
}

pub(super) async fn produce(visit: &Visit) -> Result<Proposal, Failure> {
    let (params, topic) = (&visit.params, visit.params.required("topic")?);
    let key = params.exact("key").filter(|key| !key.is_empty());
    // Browsers send every line break as CR LF.
    let value = params
        .get("tombstone")
        .is_none()
        .then(|| params.exact("value").unwrap_or_default().replace("\r\n", "\n"));
    let sent_key = encoding::encode(visit, topic, "key", key).await?;
    let sent_value = encoding::encode(visit, topic, "value", value.as_deref()).await?;
    let sent = [("key", &sent_key), ("value", &sent_value)];

    let headers = pairs(visit, "headers")?;
    let record = NewRecord {
        partition: params.number("partition")?,
        key: sent_key.bytes.clone(),
        value: sent_value.bytes.clone(),
        headers: Vec::from_iter(
            headers
                .iter()
                .map(|(name, value)| (name.clone(), Some(value.clone().into()))),
        ),
        repeated_offset: None,
    };
    let (record, notes) = admit(visit, topic, record).await?;

    let field = |text: Option<&str>, sent: &Encoded| {
        let json = sent.schema.as_ref().and_then(|_| serde_json::from_str(text?).ok());
        json.unwrap_or(json!(text))
    };
    let line = json!({
        "partition": record.partition.partition,
        "key": field(key, &sent_key),
        "value": field(value.as_deref(), &sent_value),
        "headers": Vec::from_iter(headers.iter().map(|(key, value)| json!({"key": key, "value": value}))),
    });

    let mut command = Command::fed(&line.to_string(), "produce --input-format jsonl").word(topic);
    for (part, encoded) in sent {
        command = encoded.add_options(command, topic, part);
    }
    let formats: Vec<_> = sent
        .iter()
        .filter_map(|(_, sent)| Some(sent.schema.as_ref()?.format))
        .collect();
    command = command.options("avro-json", formats.contains(&"avro").then_some("readable"));
    if !formats.is_empty() {
        command = visit.with_registry(command);
    }

    let shown = Vec::from_iter(
        headers
            .iter()
            .map(|(name, value)| (name.as_str(), Some(value.as_bytes()))),
    );
    let details = html! {
        @for (part, encoded) in sent { (encoded.notices(visit, part)) }
        (notes)
        (preview(&shown, key.map(str::as_bytes), value.as_deref().map(str::as_bytes)))
    };
    Ok(Proposal {
        title: format!("Produce to {topic}"),
        command: visit.here(command),
        name: "produce",
        details,
        work: Work::of(record),
        back: visit.url("records", &[("topic", &topic)]),
        onward: None,
        ..Proposal::default()
    })
}

/// The same bytes go to the same partition, with the time of now.
pub(super) async fn send_again(visit: &Visit) -> Result<Proposal, Failure> {
    let ((record, topic, details), _) = record::read(visit, |raw, decoded| {
        let r = &raw.received;
        let is_exact = r
            .headers
            .iter()
            .enumerate()
            .all(|(n, (name, _))| name.as_bytes() == raw.header_name(n));
        let record = NewRecord {
            partition: Some(r.partition),
            repeated_offset: Some(r.offset),
            key: r.key.map(Into::into),
            value: r.value.map(Into::into),
            headers: r
                .headers
                .iter()
                .map(|(name, value)| ((*name).to_owned(), value.map(Into::into)))
                .collect(),
        };
        let details = preview(&decoded.headers, decoded.key, decoded.value);
        (is_exact.then_some(record), r.topic.to_owned(), details)
    })
    .await?;
    let record = record
        .ok_or_else(|| Failure::invalid("The name of a header is not UTF-8. Use kt consume and kt produce for it."))?;
    let (record, notes) = admit(visit, &topic, record).await?;

    let read = visit
        .here(record::query(visit)?.raw_command())
        .option("jq", "del(.timestamp, .timestamp_type)");
    Ok(Proposal {
        title: "Send a record again".to_owned(),
        command: read.then(
            "|",
            &visit.here(Command::new("produce --input-format jsonl").word(&topic)),
        ),
        name: "produce",
        details: html! { (notes) (details) },
        work: Work::of(record),
        back: visit.url("record", &[]) + &visit.params.query(),
        onward: Some(visit.url("records", &[("topic", &topic)])),
        ..Proposal::default()
    })
}
