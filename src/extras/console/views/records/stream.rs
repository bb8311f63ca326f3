//! Records on their way to the browser, as server-sent events.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::response::{IntoResponse, Response, Sse, sse};
use futures_util::{Stream, StreamExt};
use kt_records::search::Found;
use kt_records::{Filter, Received, Record};
use maud::html;
use serde::Serialize;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use super::decoders::FieldNames;
use super::query::{Opened, Query, cursor};
use super::tail::tail;
use crate::page::Failure;
use crate::parts::{self, bytes};
use crate::views::record;
use crate::visit::Visit;

/// The time between two events.
pub(super) const INTERVAL: Duration = Duration::from_millis(200);

/// An event. Its rows and its `rest` belong together, so a search that is stopped goes on without a gap or a repeat.
#[derive(Debug, Default, Serialize)]
pub(super) struct Update {
    pub rows: Vec<String>,
    /// Offsets that were looked at since the last event, and that are left.
    read: i64,
    left: i64,
    /// Matches of a tail that are not among the rows.
    pub skipped: usize,
    /// Why a tail gets no records from some partitions.
    pub outage: Option<String>,
    /// Empty if nothing is left.
    pub rest: Option<String>,
    pub notes: Vec<String>,
    /// Paths for the search box.
    pub fields: BTreeSet<String>,
    error: Option<String>,
    done: bool,
}

pub(super) fn received<T: Send>(mut channel: mpsc::Receiver<T>) -> impl Stream<Item = T> + Send {
    futures_util::stream::poll_fn(move |context| channel.poll_recv(context))
}

pub(super) fn row(visit: &Visit, query: &Query, raw: &Record<'_>, r: &Received<'_>) -> String {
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

pub(super) async fn open(visit: &Visit, query: &Query) -> Result<(Opened, FieldNames), Failure> {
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
    let event = |update: Update| Ok::<_, !>(sse::Event::default().data(serde_json::json!(update).to_string()));
    Sse::new(received(updates).map(event)).into_response()
}

pub(super) async fn send(out: &mpsc::Sender<Update>, update: &mut Update) {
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
                update.rows.push(row);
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
