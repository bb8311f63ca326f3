//! Records on their way to the browser, as server-sent events.

use std::collections::{BTreeSet, VecDeque};
use std::convert::Infallible;
use std::ops::ControlFlow;
use std::time::Duration;

use axum::response::{IntoResponse, Response, Sse, sse};
use futures_util::{Stream, StreamExt};
use kt_client::consumer::Event as Followed;
use kt_formats::TopicPartition;
use kt_ops::records::Filter;
use kt_ops::records::search::Found;
use kt_ops::records::{Chunk, Received, Record, Span, scan};
use maud::html;
use serde::Serialize;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use super::decoders::FieldNames;
use super::query::{Opened, Query, cursor};
use crate::page::Failure;
use crate::parts::{self, bytes};
use crate::views::record;
use crate::visit::Visit;

/// The time between two events.
const INTERVAL: Duration = Duration::from_millis(200);
/// The rows in an event of a tail. Of a faster topic, it shows the newest.
const MAX_TAIL_ROWS: usize = 50;

/// An event. Its rows and its `rest` belong together, so a search that is stopped goes on without a gap or a repeat.
#[derive(Debug, Default, Serialize)]
struct Update {
    rows: VecDeque<String>,
    /// Offsets that were looked at since the last event, and that are left.
    read: i64,
    left: i64,
    /// Matches of a tail that are not among the rows.
    skipped: usize,
    /// Empty if nothing is left.
    rest: Option<String>,
    notes: Vec<String>,
    /// Paths for the search box.
    fields: BTreeSet<String>,
    error: Option<String>,
    done: bool,
}

pub(super) fn received<T: Send>(mut channel: mpsc::Receiver<T>) -> impl Stream<Item = T> + Send {
    futures_util::stream::poll_fn(move |context| channel.poll_recv(context))
}

fn row(visit: &Visit, query: &Query, raw: &Record<'_>, r: &Received<'_>) -> String {
    let row = html! {
        tr.aborted[raw.is_aborted()] {
            td.time { button.opener type="button" aria-expanded="false" { (parts::time(r.timestamp.ms())) } }
            td.number { (r.partition) }
            th.number scope="row" { a href=(record::address(visit, "record", raw)) { (r.offset) } }
            td.key { code { (bytes::coloured(r.key)) } }
            @for column in &query.columns {
                @let found = column.found(r);
                td.key { code { (bytes::brief((!found.is_empty()).then_some(found.join(", ").as_bytes()))) } }
            }
            td.value {
                (record::marks(raw))
                code { @if let Some(id) = r.value_decoded.schema { span.tag { "schema " (id.to_string()) } } (bytes::coloured(r.value)) }
            }
        }
    };
    row.into_string()
}

async fn open(visit: &Visit, query: &Query) -> Result<(Opened, FieldNames), Failure> {
    let (mut opened, names) = (query.open(visit).await?, FieldNames::default());
    opened.selection.decoders.push(Box::new(names.clone()));
    Ok((opened, names))
}

/// Reads until the limit is reached, or the browser leaves.
pub fn events(visit: &Visit) -> Response {
    let ((out, updates), own) = (mpsc::channel(2), visit.clone());
    visit.shared.jobs.spawn(async move || {
        let mut update = Update::default();
        let read = async {
            match Query::of(&own)? {
                query if query.is_live => tail(&own, &query, &mut update, &out).await,
                query => search(&own, &query, &mut update, &out).await,
            }
        };
        let end = tokio::select! {
            end = read => end,
            () = out.closed() => return,
        };
        (update.error, update.done) = (end.err().map(|failure| failure.text), true);
        send(&out, &mut update).await;
    });
    let event = |update: Update| Ok::<_, Infallible>(sse::Event::default().data(serde_json::json!(update).to_string()));
    Sse::new(received(updates).map(event)).into_response()
}

async fn send(out: &mpsc::Sender<Update>, update: &mut Update) {
    // If the browser has left, the job ends by itself.
    let _ = out.send(std::mem::take(update)).await;
}

async fn search(visit: &Visit, query: &Query, update: &mut Update, out: &mpsc::Sender<Update>) -> Result<(), Failure> {
    let (opened, names) = open(visit, query).await?;
    update.notes.extend(opened.gaps.iter().map(ToString::to_string));
    update.notes.extend(opened.partitions.open_transactions());
    let (mut search, keep) = (opened.search(query), |raw: &Record<'_>, decoded: &Received<'_>| {
        row(visit, query, raw, decoded)
    });
    let (mut count, mut left, mut due) = (0, search.unread(), Instant::now() + INTERVAL);
    loop {
        let found = timeout_at(due, search.next(&opened.selection, &keep))
            .await
            .unwrap_or(Ok(Found::Progress));
        let end = match found {
            Ok(Found::Match(row)) => {
                update.rows.push_back(row);
                count += 1;
                (count == query.limit).then_some(Ok(()))
            }
            Ok(Found::Missing(gap)) => {
                update.notes.push(gap.to_string());
                None
            }
            Ok(Found::Progress) => None,
            Ok(Found::End) => {
                // A search that goes on has not seen the earlier records.
                let unseen = Filter::notes(&opened.selection.filters);
                update.notes.extend(unseen.filter(|_| query.rest.is_none()));
                Some(Ok(()))
            }
            Err(e) => Some(Err(e.into())),
        };
        if end.is_some() || Instant::now() >= due {
            (update.left, update.rest) = (search.unread(), Some(cursor(&search.rest())));
            update.read = std::mem::replace(&mut left, update.left) - update.left;
            update.notes.extend(opened.warnings());
            update.fields = names.take();
            match end {
                Some(end) => return end,
                None => send(out, update).await,
            }
            due = Instant::now() + INTERVAL;
        }
    }
}

async fn tail(visit: &Visit, query: &Query, update: &mut Update, out: &mpsc::Sender<Update>) -> Result<(), Failure> {
    let (mut opened, names) = open(visit, query).await?;
    update.notes.extend(opened.gaps.iter().map(ToString::to_string));
    opened.spans.iter_mut().for_each(|span| span.end = None);
    update.notes.extend(opened.note.take());
    let mut consumer = opened.partitions.follow(opened.spans.clone(), false)?;
    let mut topic_id = opened.partitions.topic_id();
    let mut due = Instant::now();
    loop {
        if Instant::now() >= due {
            if visit.caller.has_left(&visit.shared.login) {
                return Err(Failure::forbidden("Your session has ended."));
            }
            update.rest = Some(format!("{topic_id}@{}", cursor(&opened.spans)));
            update.notes.extend(opened.warnings());
            update.fields = names.take();
            send(out, update).await;
            due = Instant::now() + INTERVAL;
        }
        let Ok(event) = timeout_at(due, consumer.next()).await else {
            continue;
        };
        match event? {
            Followed::Records(mut chunk) => {
                add_newest(visit, query, &opened, &mut chunk, update)?;
                advance(&mut opened.spans, chunk.partition(), chunk.offsets().end);
            }
            Followed::Recreated(change) => {
                update.notes.push(change.to_string());
                topic_id = change.topic_id;
                opened.spans.clear();
            }
            Followed::NewPartition(change) | Followed::NewTopic(change) | Followed::Deleted(change) => {
                update.notes.push(change.to_string());
            }
            Followed::Gap(gap) => update.notes.push(gap.to_string()),
            Followed::Assigned(_) | Followed::End => {}
        }
    }
}

/// Only the rows that can be shown are made.
fn add_newest(
    visit: &Visit,
    query: &Query,
    opened: &Opened,
    chunk: &mut Chunk,
    update: &mut Update,
) -> Result<(), Failure> {
    if query.has_aborted {
        chunk.reveal_aborted();
    }
    let (undecoded, mut offsets) = (kt_ops::records::Selection::default(), Vec::new());
    let counting = if opened.selection.filters.is_empty() {
        &undecoded
    } else {
        &opened.selection
    };
    scan::matches(chunk, (counting, query.times), &mut |_, r| {
        offsets.push(r.offset);
        ControlFlow::Continue(())
    })?;
    let passed = offsets.len().saturating_sub(MAX_TAIL_ROWS);
    let Some(first) = offsets.get(passed) else {
        return Ok(());
    };
    chunk.skip_to(*first);
    scan::matches(chunk, (&opened.selection, query.times), &mut |raw, r| {
        update.rows.push_back(row(visit, query, raw, r));
        ControlFlow::Continue(())
    })?;
    update.skipped += passed
        + update
            .rows
            .drain(..update.rows.len().saturating_sub(MAX_TAIL_ROWS))
            .count();
    Ok(())
}

/// Notes where a tail goes on in a partition, which may be new.
fn advance(spans: &mut Vec<Span>, partition: &TopicPartition, start: i64) {
    match spans.iter_mut().find(|span| span.partition == *partition) {
        Some(span) => span.start = start,
        None => spans.push(Span {
            partition: partition.clone(),
            start,
            end: None,
        }),
    }
}
