//! One record.

use std::ops::ControlFlow;

use axum::http::header;
use axum::response::{IntoResponse, Response};
use kt_ops::connect::stored::HideSecrets;
use kt_ops::records::{Decoded, Event, Reader, Received, Record, scan};
use maud::{Markup, html};

use super::records::json_line;
use super::records::query::Query;
use crate::command::Command;
use crate::page::{Failure, Page};
use crate::parts::{self, Tone, bytes, form, section};
use crate::visit::Visit;

/// Reads the record that the visit names, and calls `then` with it as it is and decoded. Also returns what the decoders
/// have to say.
pub async fn read<T>(
    visit: &Visit,
    then: impl Fn(&Record<'_>, &Received<'_>) -> T,
) -> Result<(T, Vec<String>), Failure> {
    let query = Query::of(visit)?;
    let (partition, offset) = query
        .partition
        .zip(query.offset)
        .ok_or_else(|| Failure::invalid("A record has a partition and an offset."))?;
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
            Event::Records(chunk) => scan::matches(&chunk, (&opened.selection, query.times), &mut |raw, decoded| {
                found = Some(then(raw, decoded));
                ControlFlow::Break(())
            })?,
            Event::Missing(gap) => return Err(Failure::away("The record cannot be read", gap.to_string())),
            Event::End => break,
        }
    }
    let missing = format!(
        "Partition {}-{partition} has no record at offset {offset}. It may have been deleted or compacted \
         away, or be of a transaction that is not committed.",
        query.topic
    );
    Ok((
        found.ok_or_else(|| Failure::missing(missing))?,
        opened.warnings().collect(),
    ))
}

/// The command that prints the record.
pub fn command(visit: &Visit) -> Result<Command, Failure> {
    let mut query = Query::of(visit)?;
    query.limit = 1;
    Ok(visit.here(query.command()))
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let (page, warnings) = read(visit, |raw, r| {
        let place: [(&str, &dyn std::fmt::Display); 3] =
            [("topic", &r.topic), ("partition", &r.partition), ("offset", &r.offset)];
        let json = || format!("[{}]", String::from_utf8_lossy(&json_line(raw, r)));
        let page = Page::new(
            format!("Offset {} of partition {}", r.offset, r.partition),
            body(visit, raw, r),
        )
        .below("Topics", visit.url("topics", &[]))
        .below(r.topic, visit.url("records", &place[..1]))
        .actions(form::button(visit, "record/send", &place, "", html! { "Send again" }));
        Page {
            json: visit.wants_json().then(json),
            has_json: true,
            ..page
        }
    })
    .await?;
    let body = html! { @for warning in &warnings { (parts::notice(Tone::Warn, warning)) } (page.body) };
    Ok(Page { body, ..page }.command(command(visit)?))
}

fn body(visit: &Visit, raw: &Record<'_>, r: &Received<'_>) -> Markup {
    let part = |title: &str, sent: Option<&[u8]>, shown: Option<&[u8]>, decoded: Decoded<'_>| {
        let name = title.to_lowercase();
        let url = visit.url("record/download", &[]) + &visit.params.clone().with("part", &name).query();
        let body = html! {
            @match sent.zip(shown) {
                None => p.dim { "null" },
                Some((sent, shown)) => {
                    (bytes::whole(title, shown))
                    p.hint {
                        @if let Some(id) = decoded.schema { "Decoded with schema " (id.to_string()) ". " }
                        a href=(url) download { "Download the " (name) " (" (bytes::length(sent)) ")" }
                    }
                }
            }
        };
        section(title, body)
    };
    let headers = html! {
        @for (n, (_, value)) in r.headers.iter().enumerate() {
            tr { th.wrap scope="row" { code { (bytes::brief(Some(raw.header_name(n)))) } } td.wrap { code { (bytes::brief(*value)) } } }
        }
    };
    html! {
        p.lead { "Written at " (parts::time(r.timestamp.ms())) " UTC" }
        (part("Key", raw.received.key, r.key, r.key_decoded))
        (part("Value", raw.received.value, r.value, r.value_decoded))
        @if !r.headers.is_empty() { (section("Headers", parts::table("Headers", &["Name", "Value"], headers))) }
    }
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
        if part == "value" && HideSecrets::value(r).is_some() {
            return Err(Failure::forbidden(
                "This is the config of a connector, and it has secrets.",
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
