//! The search for records. The page has the form, and its script gets the rows as events.

pub mod decoders;
pub mod export;
mod filters;
pub mod histogram;
pub mod query;
pub mod stream;
mod tail;

use std::cell::Cell;

use kt_records::search::{Found, Order};
use kt_records::{Gap, Received, Record, Selection};
use maud::{Html, html};
use query::Query;
use tokio::sync::OwnedSemaphorePermit;

use crate::cluster::QUESTION_LIMIT;
use crate::page::{Failure, Page};
use crate::parts::{self, Tone, form};
use crate::visit::Visit;

/// Searches, exports and analyses at a time. Each has a thread and buffers.
pub const MAX_SEARCHES: usize = 8;
/// Their buffers are smaller.
pub const MAX_TAILS: usize = 100;
/// The JSON of a page is made in memory. Matches that wait to be merged count, too.
const MAX_JSON_BYTES: usize = 32 << 20;

/// The right to read records. It ends when this is dropped.
pub async fn turn(visit: &Visit) -> Result<OwnedSemaphorePermit, Failure> {
    let turn = tokio::time::timeout(QUESTION_LIMIT, visit.shared.searches.clone().acquire_owned()).await;
    let busy = || {
        Failure::away(
            "The console is busy",
            format!("{MAX_SEARCHES} searches are running. Stop one of them."),
        )
    };
    turn.ok().and_then(Result::ok).ok_or_else(busy)
}

fn turn_to_tail(visit: &Visit) -> Result<OwnedSemaphorePermit, Failure> {
    let busy = |_| {
        Failure::away(
            "The console is busy",
            format!("{MAX_TAILS} live searches are running. Stop one of them."),
        )
    };
    visit.shared.tails.clone().try_acquire_owned().map_err(busy)
}

/// The fields that are folded away, each with what its chip says. Those without a field of their own come last.
const NARROWING: [(&str, &str); 11] = [
    ("key", "key"),
    ("from", "from"),
    ("until", "until"),
    ("partition", "partition"),
    ("offset", "from offset"),
    ("limit", "limit"),
    ("key_as", "keys as"),
    ("value_as", "values as"),
    ("aborted", "aborted:"),
    ("where", "only"),
    ("column", "column"),
];

fn search_form(visit: &Visit, is_open: bool) -> Html {
    let orders = [("newest", "Newest first"), ("oldest", "Oldest first"), ("live", "Live")];
    let formats = decoders::FORMATS.map(|(name, text, _)| (name, text));
    html! {
        form.finder role="search" aria-label="Records" {
            div.bar {
                input name="filter" value=[visit.params.exact("filter")] aria-label="Filter" list="fields" autocomplete="off"
                    placeholder="Search for a word, or filter: value.total>=10" spellcheck="false" aria-keyshortcuts="/";
                datalist #fields {}
                (form::select(visit, "order", "Order", &orders))
                button.primary { "Search" }
            }
            (form::hidden(visit, &["topic", "where", "column"]))
            details open[is_open] {
                summary { "Key, time, partition and decoders" }
                div.more {
                    (form::short(visit, "key", "Key", "any"))
                    (form::short(visit, "from", "From time", "e.g. 2h ago"))
                    (form::short(visit, "until", "Until time", "now"))
                    (form::short(visit, "partition", "Partition", "all"))
                    (form::short(visit, "offset", "From offset", "first"))
                    (form::short(visit, "limit", "Limit", "50"))
                    (form::select(visit, "key_as", "Read keys as", &formats))
                    (form::select(visit, "value_as", "Read values as", &formats))
                    (form::select(visit, "aborted", "Aborted records", &[("", "Mark"), ("hide", "Hide")]))
                }
            }
            div.chips {
                @for (field, label) in NARROWING {
                    @for value in visit.params.all(field).filter(|value| !value.is_empty()) {
                        a.chip.removable href=(visit.params.keeping(|name, own| (name, own) != (field, value)).query()) {
                            span.unseen { "Remove " } (label) " " code { (value) }
                        }
                    }
                }
            }
        }
    }
}

fn results(visit: &Visit, query: &Query) -> Html {
    let mut headings = vec!["Time (UTC)", "#Partition", "#Offset", "Key"];
    headings.extend(visit.params.all("column").chain(["Value"]));
    let events = visit
        .params
        .clone()
        .with("aborted", visit.params.get("aborted").unwrap_or("show"));
    html! {
        @if let Some(doubt) = filters::doubt(visit) { (parts::notice(Tone::Warn, doubt)) }
        @if !query.is_live { div #histogram data-source={ (visit.url("records/histogram", &[])) (visit.params.query()) } {} }
        div #results data-events={ (visit.url("records/events", &[])) (events.query()) } data-live=[query.is_live.then_some(tail::MAX_ROWS)]
            data-oldest-first[query.order == Order::OldestFirst] {
            div.progress {
                progress aria-label="Searched" {}
                p role="status" {
                    "Reading"
                    span.late { ", but the script has not started. Behind a proxy, name its address in public_url or KT_ALLOWED_HOSTS." }
                }
                button type="button" { "Stop" }
            }
            div.notices {}
            (parts::table("Records", &headings, html! {}))
            div.nothing hidden { (parts::empty("No records", "The topic has no records that match this search.")) }
            noscript { (parts::notice(Tone::Warn, "The search needs JavaScript.")) }
        }
    }
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let (topic, query) = (visit.params.required("topic")?, Query::of(visit));
    if visit.wants_json() {
        return Ok(Page {
            json: Some(as_json(visit, &query?).await?),
            ..Page::new(topic, html! {})
        });
    }
    let address = |page: &str| visit.url(page, &[]) + &visit.params.query();
    let body = html! {
        (super::topic::tabs(visit, topic, "records"))
        (search_form(visit, query.is_err()))
        @match &query {
            Err(failure) => (parts::notice(Tone::Bad, &failure.text)),
            Ok(query) => (results(visit, query)),
        }
    };
    let actions = html! {
        @if query.is_ok() {
            a.button href=(address("records/export")) download data-outcome=(visit.url("records/export/outcome", &[("topic", &topic)])) { "Export" }
        }
        (form::link(visit, visit.url("records/produce", &[("topic", &topic)]), "primary", "Produce"))
    };
    let page = Page::new(topic, body)
        .below("Topics", visit.url("topics", &[]))
        .actions(actions);
    Ok(match query {
        Ok(query) => page.command(query.command(visit)?).json(visit, Default::default),
        Err(failure) => Page {
            status: failure.status,
            ..page
        },
    })
}

pub fn json_line(selection: &Selection, raw: &Record<'_>, decoded: &Received<'_>) -> Vec<u8> {
    let mut line = Vec::new();
    selection.export(raw, decoded, &mut line);
    line
}

/// The matches up to the limit, the oldest first.
async fn as_json(visit: &Visit, query: &Query) -> Result<String, Failure> {
    let mut opened = query.open(visit).await?;
    let missing = |gap: Gap| Failure::away("Records are missing", gap.to_string());
    opened.gaps.pop().map_or(Ok(()), |gap| Err(missing(gap)))?;
    let (mut search, mut lines, bytes) = (opened.search(query).with_aborted(false), Vec::new(), Cell::new(0));
    let keep = |raw: &Record<'_>, decoded: &Received<'_>| {
        let line = (bytes.get() <= MAX_JSON_BYTES).then(|| json_line(&opened.selection, raw, decoded))?;
        bytes.set(bytes.get() + line.len());
        Some(line)
    };
    let too_much = || Failure::invalid("these records are too large for one response; lower the limit, or export them");
    while lines.len() < query.limit {
        match search.next(&opened.selection, &keep).await? {
            Found::Match(line) => lines.push(line.ok_or_else(too_much)?),
            Found::Missing(gap) => return Err(missing(gap)),
            Found::Progress => {}
            Found::End => break,
        }
    }
    if let Some(warning) = query::decoding_failure(&opened.selection) {
        return Err(Failure::away("Records cannot be decoded", warning));
    }
    if query.order == Order::NewestFirst {
        lines.reverse();
    }
    Ok(format!("[{}]", String::from_utf8_lossy(&lines.join(&b','))))
}
