//! The live search. It skips a record only if newer ones would push it off the page at once.

use std::cell::RefCell;
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::consumer::Event;
use kt_client::wording::brief;
use kt_formats::TopicPartition;
use kt_records::{Chunk, Selection, Span, scan};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout_at};

use super::query::{Opened, Query, cursor};
use super::stream::{INTERVAL, Update, open, row, send};
use crate::page::Failure;
use crate::visit::Visit;

/// How many rows the page keeps.
pub const MAX_ROWS: usize = 500;
/// After an event with more rows than this, the browser gets `BUSY_INTERVAL` to draw them.
const BUSY_ROWS: usize = 100;
const BUSY_INTERVAL: Duration = Duration::from_secs(1);
/// How often a tail checks that the leaders of its partitions respond.
const PROBE_INTERVAL: Duration = Duration::from_secs(2);

/// The newest matches since the last event.
#[derive(Default)]
struct Newest {
    /// Each with its timestamp, the oldest first.
    rows: Vec<(Option<i64>, String)>,
    skipped: usize,
}

/// What the reading of a tail and its probe tell each other.
#[derive(Default)]
struct Leaders {
    partitions: Vec<TopicPartition>,
    outage: Option<String>,
}

pub(super) async fn tail(
    visit: &Visit,
    query: &Query,
    update: &mut Update,
    out: &mpsc::Sender<Update>,
) -> Result<(), Failure> {
    let admin = visit.cluster.admin().await?;
    let leaders = RefCell::default();

    tokio::select! {
        end = follow(visit, query, &leaders, update, out) => end,
        never = probe(&admin, &leaders) => match never {},
    }
}

/// A consumer retries a broker that is down without a word, which looks the same as a quiet topic.
async fn probe(admin: &Admin, leaders: &RefCell<Leaders>) -> ! {
    loop {
        sleep(PROBE_INTERVAL).await;

        let partitions = leaders.borrow().partitions.clone();
        let lookups: Vec<_> = partitions.into_iter().map(|tp| (tp, OffsetSpec::Latest)).collect();
        let ends = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;

        let failed = ends.into_iter().filter(|(_, end)| end.is_err());
        let silent: Vec<_> = failed.map(|(partition, _)| partition).collect();
        leaders.borrow_mut().outage =
            (!silent.is_empty()).then(|| format!("No broker responds for {}", brief(&silent)));
    }
}

async fn follow(
    visit: &Visit,
    query: &Query,
    leaders: &RefCell<Leaders>,
    update: &mut Update,
    out: &mpsc::Sender<Update>,
) -> Result<(), Failure> {
    let (mut opened, names) = open(visit, query).await?;
    update.notes.extend(opened.gaps.iter().map(ToString::to_string));
    update.notes.extend(opened.note.take());
    opened.spans.iter_mut().for_each(|span| span.end = None);

    let mut consumer = opened.partitions.follow(opened.spans.clone(), false)?;
    let mut topic_id = opened.partitions.topic_id();
    let mut newest = Newest::default();
    let mut due = Instant::now();

    loop {
        if Instant::now() >= due {
            if visit.caller.has_left(&visit.shared.login) {
                return Err(Failure::forbidden("Your session has ended."));
            }
            let is_busy = newest.rows.len() > BUSY_ROWS;

            update.rows = newest.rows.drain(..).map(|(_, row)| row).collect();
            update.skipped = std::mem::take(&mut newest.skipped);
            update.rest = Some(format!("{topic_id}@{}", cursor(&opened.spans)));
            update.notes.extend(opened.warnings());
            update.fields = names.take();
            update.outage = leaders.borrow().outage.clone();
            send(out, update).await;

            leaders.borrow_mut().partitions = opened.spans.iter().map(|span| span.partition.clone()).collect();
            due = Instant::now() + if is_busy { BUSY_INTERVAL } else { INTERVAL };
        }

        let Ok(event) = timeout_at(due, consumer.next()).await else {
            continue;
        };
        match event? {
            Event::Records(mut chunk) => {
                newest.add(visit, query, &opened, &mut chunk)?;
                advance(&mut opened.spans, chunk.partition(), chunk.offsets().end);
            }
            Event::Recreated(change) => {
                update.notes.push(change.to_string());
                topic_id = change.topic_id;
                opened.spans.clear();
            }
            Event::NewPartition(change) | Event::NewTopic(change) | Event::Deleted(change) => {
                update.notes.push(change.to_string());
            }
            Event::Gap(gap) => update.notes.push(gap.to_string()),
            Event::Assigned(_) | Event::End => {}
        }
    }
}

impl Newest {
    /// Only the rows that can be shown are made.
    fn add(&mut self, visit: &Visit, query: &Query, opened: &Opened, chunk: &mut Chunk) -> Result<(), Failure> {
        if query.has_aborted {
            chunk.reveal_aborted();
        }

        let undecoded = Selection::default();
        let counting = if opened.selection.filters.is_empty() {
            &undecoded
        } else {
            &opened.selection
        };
        let mut offsets = Vec::new();
        scan::matches(chunk, (counting, query.times), &mut |_, r| {
            offsets.push(r.offset);
            ControlFlow::Continue(())
        })?;

        let passed = offsets.len().saturating_sub(MAX_ROWS);
        let Some(first) = offsets.get(passed) else {
            return Ok(());
        };
        chunk.skip_to(*first);
        scan::matches(chunk, (&opened.selection, query.times), &mut |raw, r| {
            self.rows.push((r.timestamp.ms(), row(visit, query, raw, r)));
            ControlFlow::Continue(())
        })?;

        // After a pause, the partitions arrive one after the other, each with its whole backlog.
        self.rows.sort_by_key(|(time_ms, _)| *time_ms);
        let excess = self.rows.len().saturating_sub(MAX_ROWS);
        self.rows.drain(..excess);
        self.skipped += passed + excess;
        Ok(())
    }
}

/// Notes where a tail resumes in a partition, which may be new.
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
