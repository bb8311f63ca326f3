//! Downloads all matches as JSON Lines. An export that fails must never look complete.
//!
//! With HTTP/1.1, a failed export lacks its final chunk. HTTP/1.0, which nginx uses by default, has no chunks, and a closed
//! connection is its normal end. There, a first pass measures the export, so that the response can have a `Content-Length`.
//!
//! A browser shows no reason for a download that has failed. So the page names its export with an `attempt`, and asks
//! for the [`outcome`].

use std::collections::VecDeque;
use std::io;
use std::ops::ControlFlow;
use std::time::Duration;

use axum::body::Body;
use axum::http::{StatusCode, Version, header};
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt, stream};
use kt_records::open_transactions::Hidden;
use kt_records::{Chunk, Event, Filter, LeaderTimeouts, Reader, Selection, SelectionError, Spelling, scan};
use parking_lot::Mutex;
use serde::Serialize;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use super::decoders;
use super::query::{Opened, Query, decoding_failure};
use super::stream::received;
use crate::page::Failure;
use crate::visit::Visit;

/// Below the minute after which proxies give up.
const MEASURING_LIMIT: Duration = Duration::from_secs(40);
/// The response begins after this time or this many bytes. A failure before then is an error response with its reason.
const HOLD_TIME: Duration = Duration::from_secs(2);
const HOLD_BYTES: usize = 1 << 20;
/// How many outcomes a cluster keeps.
const MAX_OUTCOMES: usize = 64;
const MAX_ATTEMPT_BYTES: usize = 64;

#[derive(Clone, Debug, Serialize)]
#[serde(tag = "state", rename_all = "snake_case")]
enum Outcome {
    Running,
    Done,
    Failed { reason: String },
}

/// The latest exports, the newest first, each by the random name that its page has chosen.
#[derive(Debug, Default)]
pub struct Outcomes(Mutex<VecDeque<(String, Outcome)>>);

fn record(visit: &Visit, outcome: Outcome) {
    let Some(attempt) = visit
        .params
        .get("attempt")
        .filter(|name| name.len() <= MAX_ATTEMPT_BYTES)
    else {
        return;
    };

    let mut outcomes = visit.cluster.exports.0.lock();
    outcomes.retain(|(other, _)| other != attempt);
    outcomes.truncate(MAX_OUTCOMES - 1);
    outcomes.push_front((attempt.to_owned(), outcome));
}

fn record_failure(visit: &Visit, failure: &Failure) {
    let reason = failure.text.clone();

    record(visit, Outcome::Failed { reason });
}

/// What has become of an export, as JSON. It is null if the export is not known.
pub fn outcome(visit: &Visit) -> Result<Response, Failure> {
    let attempt = visit.params.required("attempt")?;
    let outcomes = visit.cluster.exports.0.lock();
    let outcome = outcomes.iter().find(|(other, _)| other == attempt);

    let json = serde_json::json!(outcome.map(|(_, outcome)| outcome));
    Ok(([(header::CONTENT_TYPE, "application/json")], json.to_string()).into_response())
}

struct Export {
    query: Query,
    /// Its selection finds the records as the page does.
    opened: Opened,
    /// Decodes them in Avro's standard encoding, because only that names the branch of every union.
    writing: Selection,
}

type Pieces = mpsc::Receiver<Result<Vec<u8>, Failure>>;

impl Export {
    fn reader(&self) -> Result<Reader, Failure> {
        Ok(Reader::of_spans(
            self.opened.partitions.clone(),
            self.opened.spans.clone(),
            true,
        )?)
    }

    async fn next_lines(&self, reader: &mut Reader) -> Result<Option<Vec<u8>>, Failure> {
        let chunk = match reader.next().await? {
            Event::Records(chunk) => chunk,
            Event::Missing(gap) => return Err(Failure::away("Records are missing", gap.to_string())),
            Event::End => {
                return match Filter::ensure_judged(&self.opened.selection.filters) {
                    Ok(()) => Ok(None),
                    Err(e) => Err(Failure::away("Records cannot be filtered", e.to_string())),
                };
            }
        };

        let lines = self.lines_of(&chunk)?;
        match decoding_failure(&self.writing).or_else(|| decoding_failure(&self.opened.selection)) {
            Some(reason) => Err(Failure::away("Records cannot be decoded", reason)),
            None => Ok(Some(lines)),
        }
    }

    fn lines_of(&self, chunk: &Chunk) -> Result<Vec<u8>, Failure> {
        let mut lines = Vec::new();
        let mut failure = None;

        scan::matches(chunk, (&self.opened.selection, self.query.times), &mut |raw, _| {
            let written = self.writing.apply(&raw.received, &mut |decoded| {
                self.writing.export(raw, decoded, &mut lines);
                lines.push(b'\n');
            });

            match written {
                Ok(()) => ControlFlow::Continue(()),
                Err(SelectionError::Undecodable(why) | SelectionError::Undecided(why)) => {
                    failure = Some(Failure::away("Records cannot be decoded", why));
                    ControlFlow::Break(())
                }
            }
        })?;
        failure.map_or(Ok(lines), Err)
    }

    async fn length(&self) -> Result<u64, Failure> {
        let mut reader = self.reader()?;
        let mut length = 0;

        while let Some(lines) = self.next_lines(&mut reader).await? {
            length += lines.len() as u64;
        }
        Ok(length)
    }

    async fn send(&self, body: &mpsc::Sender<Result<Vec<u8>, Failure>>) -> Result<(), Failure> {
        let mut reader = self.reader()?;

        while let Some(lines) = self.next_lines(&mut reader).await? {
            let has_disconnected = body.send(Ok(lines)).await.is_err();
            if has_disconnected {
                break;
            }
        }
        Ok(())
    }
}

pub async fn download(visit: &Visit) -> Result<Response, Failure> {
    record(visit, Outcome::Running);

    respond(visit)
        .await
        .inspect_err(|failure| record_failure(visit, failure))
}

async fn open(visit: &Visit) -> Result<Export, Failure> {
    let mut query = Query::of(visit)?;
    query.is_live = false;

    let mut opened = query.open(visit).await?;
    if let Some(gap) = opened.gaps.first() {
        return Err(Failure::away("Records are missing", gap.to_string()));
    }

    // The rest of an earlier search keeps the ends that it had.
    if let Some(hidden) = Hidden::of(&opened.partitions, query.times, None).filter(|_| query.rest.is_none()) {
        let released = hidden.wait(LeaderTimeouts::default().silent).await?;
        if let Some(held_back) = &released.held_back {
            return Err(Failure::away("Records are missing", held_back.to_string()));
        }
        released.extend(&mut opened.spans);
    }

    // Without a filter, no record has to be decoded twice.
    if opened.selection.filters.is_empty() {
        opened.selection.decoders.clear();
    }

    let writing = Selection {
        decoders: decoders::in_spelling(visit, Spelling::Standard)?,
        filters: Vec::new(),
    };
    Ok(Export { query, opened, writing })
}

async fn respond(visit: &Visit) -> Result<Response, Failure> {
    let export = open(visit).await?;
    let headers = [
        (header::CONTENT_TYPE, "application/jsonl".to_owned()),
        (
            header::CONTENT_DISPOSITION,
            format!("attachment; filename=\"{}.jsonl\"", export.query.topic),
        ),
    ];

    let has_chunks = visit.http_version >= Version::HTTP_11;
    let mut length = None;
    if !has_chunks {
        let measured = tokio::time::timeout(MEASURING_LIMIT, export.length()).await;
        length = measured.ok().transpose()?;
    }

    let mut pieces = start(visit, export);
    let beginning = hold_back(&mut pieces).await?;

    let is_abort_visible = has_chunks || length.is_some();
    let rest = received(pieces).map(move |piece| match piece {
        Ok(lines) => Ok(lines),
        Err(failure) if is_abort_visible => Err(io::Error::other(failure.text)),
        // This line is not JSON, so programs that read the file fail on it.
        Err(failure) => Ok(format!("EXPORT INCOMPLETE: {}\n", failure.title).into_bytes()),
    });

    let body = Body::from_stream(stream::iter([Ok(beginning)]).chain(rest));
    let mut response = (headers, body).into_response();
    if let Some(length) = length {
        response.headers_mut().insert(header::CONTENT_LENGTH, length.into());
    }
    Ok(response)
}

fn start(visit: &Visit, export: Export) -> Pieces {
    let (body, pieces) = mpsc::channel(1);
    let stopping = visit.shared.jobs.stopping();
    let visitor = visit.clone();

    visit.shared.jobs.spawn_to_the_end(async move || {
        let outcome = tokio::select! {
            outcome = export.send(&body) => outcome,
            () = stopping => Err(Failure::stopping()),
        };

        match outcome {
            Ok(()) => record(&visitor, Outcome::Done),
            Err(failure) => {
                record_failure(&visitor, &failure);
                // The server closes the connection when it stops, so this ends.
                let _ = body.send(Err(failure)).await;
            }
        }
    });
    pieces
}

/// Collects the beginning of an export.
async fn hold_back(pieces: &mut Pieces) -> Result<Vec<u8>, Failure> {
    let deadline = Instant::now() + HOLD_TIME;
    let mut beginning = Vec::new();

    while beginning.len() < HOLD_BYTES
        && let Ok(Some(piece)) = timeout_at(deadline, pieces.recv()).await
    {
        // The page for a cluster that is away would repeat the export each second.
        let lines = piece.map_err(|failure| Failure {
            status: StatusCode::BAD_GATEWAY,
            ..failure
        })?;
        beginning.extend(lines);
    }
    Ok(beginning)
}
