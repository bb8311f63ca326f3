//! Reads partitions from given offsets, or a range of them.

use std::collections::{HashMap, VecDeque};
use std::time::Duration;

use kt_client::admin::OffsetSpec;
use kt_client::fetch::{FetchSettings, Fetcher, Start};
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use uuid::Uuid;

use super::chunk::{Chunk, Times};
use super::gap::{Cause, Gap};
use super::ledger::{Ledger, NO_END, Progress};
use super::partitions::Partitions;

/// How long a range waits for records before it asks whether they can still come.
const SILENCE: Duration = Duration::from_secs(1);

/// The size of a response without `fetch.max.bytes`. Java's is 50 MiB, but a reader holds about three.
const RESPONSE_BYTES: i32 = 8 << 20;

/// What to read of each partition.
#[derive(Clone, Copy, Debug)]
pub struct Range {
    /// `None` for the first record within `times`.
    pub offset: Option<i64>,
    pub times: Times,
    /// Whether to stop at the end offsets that the partitions have when reading begins.
    pub stop_at_end: bool,
}

impl Range {
    /// All records that exist now.
    pub const ALL: Self = Self {
        offset: None,
        times: Times::ALL,
        stop_at_end: true,
    };
}

#[derive(Debug)]
pub enum Event {
    Records(Chunk),
    Missing(Gap),
    /// Nothing is left to read. Only a range that stops at the end has one.
    End,
}

/// Offsets to read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    pub partition: TopicPartition,
    pub start: i64,
    /// Exclusive. `None` reads for ever.
    pub end: Option<i64>,
}

/// Reads partitions side by side, each in the order of its offsets.
#[derive(Debug)]
pub struct Reader {
    fetcher: Option<Fetcher>,
    ledger: Ledger,
    times: Times,
    /// To check on the partitions of a range that has an end.
    watched: Option<Partitions>,
}

/// The fetch settings of a consumer with these properties.
pub(super) fn settings(props: &Properties) -> FetchSettings {
    let mut settings = FetchSettings::from_props(props);
    if !props.contains_key("fetch.max.bytes") {
        settings.response_bytes = RESPONSE_BYTES;
    }
    settings.buffer_bytes = usize::try_from(settings.response_bytes).unwrap_or(0).max(1 << 20);
    settings
}

impl Reader {
    /// Reads for ever, as Java's consumer does after `assign`: it waits for partitions that are unknown or offline, and
    /// applies `auto.offset.reset`.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn follow(props: &Properties, starts: Vec<(TopicPartition, Start)>) -> Result<Self, ApiError> {
        let fetcher = Fetcher::start(&ConnectConfig::of_client(props), settings(props), starts.clone())?;
        Ok(Self::of(Some(fetcher), starts))
    }

    pub(super) fn of(fetcher: Option<Fetcher>, starts: Vec<(TopicPartition, Start)>) -> Self {
        let progress = |(partition, start)| {
            let next = match start {
                Start::Offset(offset) => Some(offset),
                Start::Earliest | Start::Latest => None,
            };
            (
                partition,
                Progress {
                    next,
                    end: NO_END,
                    topic_id: Uuid::nil(),
                },
            )
        };
        Self {
            fetcher,
            ledger: Ledger {
                unfinished: starts.into_iter().map(progress).collect(),
                gaps: VecDeque::new(),
            },
            times: Times::ALL,
            watched: None,
        }
    }

    /// Reads a range.
    ///
    /// # Errors
    /// A leader refuses, or the offset is beyond the end of a partition.
    pub async fn range(mut partitions: Partitions, range: Range) -> Result<Self, ApiError> {
        // The ends come first, so that a record that arrives in between is not skipped.
        let ends = partitions.offsets(OffsetSpec::Latest).await?;
        let starts = match (range.offset, range.times.from) {
            (Some(offset), _) => partitions.all.iter().map(|tp| (tp.clone(), offset)).collect(),
            (None, Some(ms)) if ms > 0 => partitions.offsets(OffsetSpec::Timestamp(ms)).await?,
            (None, _) => partitions.offsets(OffsetSpec::Earliest).await?,
        };
        let mut spans = Vec::new();
        for partition in &partitions.all {
            let (start, end) = (starts[partition], ends[partition]);
            if range.offset.is_some() && start > end {
                let text = format!("there is no offset {start} in partition {partition}; it ends at {end}");
                return Err(ApiError::with_text(ErrorCode::OFFSET_OUT_OF_RANGE, text));
            }
            spans.push(Span {
                partition: partition.clone(),
                // No record is as new as the requested time.
                start: if start < 0 { end } else { start },
                end: range.stop_at_end.then_some(end),
            });
        }
        let gaps = partitions.take_gaps();
        let mut reader = Self::of_spans(partitions, spans, range.stop_at_end)?;
        reader.times = range.times;
        reader.ledger.gaps = gaps.into();
        Ok(reader)
    }

    /// Reads exactly these offsets. With `has_end`, each span needs one.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn of_spans(partitions: Partitions, mut spans: Vec<Span>, has_end: bool) -> Result<Self, ApiError> {
        spans.retain(|span| span.end.is_none_or(|end| span.start < end));
        // Whatever `auto.offset.reset` says: the records that still exist are wanted.
        let mut props = partitions.props.clone();
        props.set("auto.offset.reset", "earliest");
        let starts: Vec<_> = (spans.iter())
            .map(|span| (span.partition.clone(), Start::Offset(span.start)))
            .collect();
        let ends: HashMap<_, _> = (spans.iter())
            .filter_map(|span| Some((span.partition.clone(), span.end?)))
            .collect();
        let connect = ConnectConfig::of_client(&props);
        let fetch = || Fetcher::until(&connect, settings(&props), starts.clone(), ends.clone());
        let fetcher = (!spans.is_empty()).then(fetch).transpose()?;
        let mut reader = Self::of(fetcher, starts);
        for (partition, progress) in &mut reader.ledger.unfinished {
            progress.end = ends.get(partition).copied().unwrap_or(NO_END);
            progress.topic_id = partitions.topic_id(partition);
        }
        reader.watched = has_end.then_some(partitions);
        Ok(reader)
    }

    /// Waits for what comes next. Cancel safe.
    ///
    /// # Errors
    /// Errors that are fatal to Java's consumer, such as a corrupt batch or missing authorization.
    pub async fn next(&mut self) -> Result<Event, ApiError> {
        loop {
            if let Some(gap) = self.ledger.gaps.pop_front() {
                return Ok(Event::Missing(gap));
            }
            if self.watched.is_some() && self.ledger.unfinished.is_empty() {
                return Ok(Event::End);
            }
            let Some(fetcher) = &mut self.fetcher else {
                return std::future::pending().await;
            };
            let check = async {
                let Some(partitions) = &self.watched else {
                    return std::future::pending().await;
                };
                tokio::time::sleep(SILENCE).await;
                partitions.ask(self.ledger.unfinished.keys(), OffsetSpec::Latest).await
            };
            tokio::select! {
                biased;
                step = fetcher.next_step() => {
                    let fetched = step.unwrap_or_else(|| Err(ApiError::kafka("The fetch thread has stopped.")))?;
                    if let Some(end) = self.ledger.enter(&fetched.partition, fetched.from..fetched.next_offset, fetched.topic_id()) {
                        return Ok(Event::Records(Chunk { fetched, end, times: self.times }));
                    }
                }
                ends = check => ends.into_iter().for_each(|(partition, end)| self.ledger.check(&partition, end)),
            }
        }
    }

    /// Ends reading, and returns what has not been reported of a range that has an end.
    pub fn give_up(&mut self, why: &str) -> Vec<Gap> {
        if self.watched.is_some() {
            for partition in self.ledger.unfinished.keys().cloned().collect::<Vec<_>>() {
                self.ledger
                    .cut(&partition, i64::MIN, Cause::Unavailable(why.to_owned()));
            }
        }
        self.ledger.gaps.drain(..).collect()
    }
}
