//! One record.

use std::ops::ControlFlow;

use axum::http::header;
use axum::response::{IntoResponse, Response};
use kt_apply::connect::stored::HideSecrets;
use kt_records::path::Part;
use kt_records::{Event, Reader, Received, Record, scan};
use maud::{Html, html};

use super::records::json_line;
use super::records::query::Query;
use crate::page::{Failure, Page};
use crate::parts::json::{self, Node};
use crate::parts::{self, Tone, bytes, form};
use crate::team::quotes::HideTraces;
use crate::visit::Visit;

/// A larger key or value is shown as text.
const MAX_TREE_BYTES: usize = 256 << 10;

/// Reads the record that the visit names, and calls `then` with it as it is and decoded. Also returns what the decoders
/// have to say.
pub async fn read<T>(
    visit: &Visit,
    then: impl Fn(&Record<'_>, &Received<'_>) -> T,
) -> Result<(T, Vec<String>), Failure> {
    read_with_selection(visit, |_, raw, decoded| then(raw, decoded)).await
}

async fn read_with_selection<T>(
    visit: &Visit,
    then: impl Fn(&kt_records::Selection, &Record<'_>, &Received<'_>) -> T,
) -> Result<(T, Vec<String>), Failure> {
    let query = Query::of(visit)?;
    let (partition, offset) = query
        .partition
        .zip(query.offset)
        .ok_or_else(|| Failure::invalid("A record has a partition and an offset."))?;
    // In a topic that was created again, the offset is that of another record.
    let time_ms = visit.params.number::<i64>("at")?;
    let mut opened = query.open(visit).await?;
    opened
        .spans
        .retain(|span| span.start == offset && span.end > Some(offset));
    opened.spans.iter_mut().for_each(|span| span.end = Some(offset + 1));
    let (mut reader, mut found) = (
        Reader::of_spans(opened.partitions.clone(), opened.spans.clone(), true)?,
        None,
    );
    while found.is_none() {
        let event = match opened.gaps.pop() {
            Some(gap) => Event::Missing(gap),
            None => reader.next().await?,
        };
        match event {
            Event::Records(mut chunk) => {
                if query.has_aborted {
                    chunk.reveal_aborted();
                }
                scan::matches(&chunk, (&opened.selection, query.times), &mut |raw, decoded| {
                    found = time_ms
                        .is_none_or(|ms| raw.received.timestamp.ms() == Some(ms))
                        .then(|| then(&opened.selection, raw, decoded));
                    ControlFlow::Break(())
                })?;
            }
            Event::Missing(gap) => return Err(Failure::away("The record cannot be read", gap.to_string())),
            Event::End => break,
        }
    }
    let missing = format!(
        "Partition {}-{partition} has no such record at offset {offset}. It may have been deleted or compacted \
         away, or be of a transaction that is not committed.",
        query.topic
    );
    Ok((
        found.ok_or_else(|| Failure::missing(missing))?,
        opened.warnings().collect(),
    ))
}

/// The address of a page about a record, with the decoders of this one.
pub fn address(visit: &Visit, page: &str, raw: &Record<'_>) -> String {
    let r = &raw.received;
    let mut params = visit
        .params
        .keeping(|name, _| name.ends_with("_as"))
        .with("topic", r.topic)
        .with("partition", r.partition)
        .with("offset", r.offset);
    if let Some(ms) = r.timestamp.ms() {
        params = params.with("at", ms);
    }
    if raw.is_aborted() {
        params = params.with("aborted", "show");
    }
    visit.url(page, &[]) + &params.query()
}

pub fn marks(raw: &Record<'_>) -> Html {
    html! {
        @if raw.is_aborted() { (parts::badge(Tone::Bad, "Aborted")) " " }
        @if raw.received.value.is_none() { (parts::badge(Tone::Warn, "Tombstone")) " " }
    }
}

pub fn is_masked(visit: &Visit, topic: &str, part: Part) -> bool {
    visit
        .rights
        .masks(topic)
        .iter()
        .any(|field| field.path_in(part).is_some())
}

/// The query for just this record.
pub fn query(visit: &Visit) -> Result<Query, Failure> {
    let mut query = Query::of(visit)?;
    query.limit = 1;
    Ok(query)
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let (page, warnings) = read_with_selection(visit, |selection, raw, r| {
        let place: [(&str, &dyn std::fmt::Display); 3] =
            [("topic", &r.topic), ("partition", &r.partition), ("offset", &r.offset)];
        let json = || format!("[{}]", String::from_utf8_lossy(&json_line(selection, raw, r)));
        let page = Page::new(
            format!("Offset {} of partition {}", r.offset, r.partition),
            body(visit, raw, r),
        )
        .below("Topics", visit.url("topics", &[]))
        .below(r.topic, visit.url("records", &place[..1]))
        .actions(html! { @if !raw.is_aborted() { (form::button(visit, "record/send", &place, "", html! { "Send again" })) } });
        Page {
            json: visit.wants_json().then(json),
            has_json: true,
            ..page
        }
    })
    .await?;
    let body = html! { @for warning in &warnings { (parts::notice(Tone::Warn, warning)) } (page.body) };
    Ok(Page { body, ..page }.command(query(visit)?.command(visit)?))
}

/// A row of the list opens to this, too.
fn body(visit: &Visit, raw: &Record<'_>, r: &Received<'_>) -> Html {
    let headers = html! {
        @for (n, (name, value)) in r.headers.iter().enumerate() {
            @let text = value.and_then(|value| bytes::text(value, usize::MAX)).filter(|text| !text.is_empty());
            @let quoted = text.map(|text| serde_json::json!(text).to_string());
            tr {
                th.wrap scope="row" { (json::field(&format!("header.{name}"), quoted.as_deref(), bytes::brief(Some(raw.header_name(n))))) }
                td.wrap {
                    @match (text, value) {
                        (Some(text), _) => code.lines { (kt_formats::printable::text(text)) },
                        (None, Some(data @ [_, ..])) => code { span.tag { "hex" } (bytes::hex(data)) },
                        (None, _) => code { (bytes::brief(*value)) },
                    }
                }
            }
        }
    };
    html! {
        div.record data-list=(visit.url("records", &[("topic", &r.topic)])) {
            div.about {
                p.lead { (marks(raw)) "Written at " (parts::time(r.timestamp.ms())) span.utc { " UTC" } }
                @if r.key.is_some() && !is_masked(visit, r.topic, Part::Key) { a.button href=(address(visit, "record/history", raw)) { "History of this key" } }
            }
            (part(visit, raw, r, Part::Key))
            (part(visit, raw, r, Part::Value))
            @if !r.headers.is_empty() { (parts::section("Headers", parts::table("Headers", &["Name", "Value"], headers))) }
        }
    }
}

fn part(visit: &Visit, raw: &Record<'_>, r: &Received<'_>, which: Part) -> Html {
    let (title, name, sent, shown, decoded) = match which {
        Part::Key => ("Key", "key", raw.received.key, r.key, r.key_decoded),
        Part::Value => ("Value", "value", raw.received.value, r.value, r.value_decoded),
    };
    let Some((sent, shown)) = sent.zip(shown) else {
        return parts::section(title, html! { p.dim { "null" } });
    };
    let whole = bytes::text(shown, MAX_TREE_BYTES).filter(|text| text.len() == shown.len());
    html! {
        section {
            div.about {
                h2 { (title) }
                @if let Some(id) = decoded.schema { span.hint { (schema(visit, &format!("{}-{name}", r.topic), &id.to_string())) } }
                @if is_masked(visit, r.topic, which) { span.hint { "Masked for your roles" } } @else {
                    a.hint href={ (address(visit, "record/download", raw)) "&part=" (name) } download { "Download the " (name) " (" (bytes::length(sent)) ")" }
                }
                @if let Some(text) = whole { button.quiet type="button" data-copy=(serde_json::json!(text).to_string()) { "Copy the " (name) } }
            }
            @match whole.and(Node::of_container(&shown[..shown.len().min(MAX_TREE_BYTES)])) {
                Some(json) => div.block.tree tabindex="0" role="group" aria-label=(title) { (json.tree(name, None)) },
                None => (bytes::whole(title, shown)),
            }
        }
    }
}

/// With its version, if it is one of the topic's subject.
#[cfg_attr(not(feature = "schemas"), allow(unused_variables))]
fn schema(visit: &Visit, subject: &str, id: &str) -> Html {
    #[cfg(feature = "schemas")]
    if let Ok(Some(registry)) = visit.cluster.registry()
        && let Some(found) = kt_records::subjects::version_of(&registry, subject, id)
    {
        let url = visit.url("subject", &[("subject", &subject), ("version", &found.version)]);
        return html! { a href=(url) { (subject) ", version " (found.version) } ", " (found.schema.kind) " schema " (id) };
    }
    html! { "Decoded with schema " (id) }
}

/// The bytes as they are in the log.
pub async fn download(visit: &Visit) -> Result<Response, Failure> {
    let part = if visit.params.get("part") == Some("key") {
        "key"
    } else {
        "value"
    };
    let (response, _) = read(visit, |raw, _| {
        let r = &raw.received;
        if is_masked(visit, r.topic, if part == "key" { Part::Key } else { Part::Value }) {
            return Err(Failure::forbidden(
                "These bytes have fields that are masked for your roles.",
            ));
        }
        if part == "value" && HideSecrets::value(r).is_some() {
            return Err(Failure::forbidden(
                "This is the config of a connector, and it has secrets.",
            ));
        }
        if part == "value" && HideTraces(visit.rights.clone()).value(r).is_some() {
            return Err(Failure::forbidden(
                "This is the status of a connector, and its stack trace can quote records.",
            ));
        }

        let name = format!(
            "attachment; filename=\"{}-{}-{}.{part}\"",
            r.topic, r.partition, r.offset
        );
        let headers = [
            (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
            (header::CONTENT_DISPOSITION, name),
        ];
        Ok((
            headers,
            if part == "key" { r.key } else { r.value }.unwrap_or_default().to_vec(),
        )
            .into_response())
    })
    .await?;
    response
}
