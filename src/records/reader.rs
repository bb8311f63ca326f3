//! Turns a [`Range`] into the offsets to read in each partition, and reads them with a [`Reader`].

use std::collections::VecDeque;

use kt_client::ApiError;
use kt_client::admin::OffsetSpec;
use kt_client::consumer::{self, Assignment, Consumer, Scope, Settings, Start};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::partitions::{Bounds, Partitions};
use super::{Chunk, Gap, Times};

/// What to read of each partition.
#[derive(Clone, Copy, Debug)]
pub struct Range {
    /// The offset to start at. `None` starts at the first record within `times`.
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

    /// Returns the offsets to read, and gaps for the partitions whose leaders did not respond.
    ///
    /// # Errors
    /// A leader refuses, or the offset is beyond the end of a partition.
    #[boxed]
    pub async fn spans(self, partitions: &mut Partitions) -> Result<(Vec<Span>, Vec<Gap>), ApiError> {
        let Bounds { starts, ends } = match (self.offset, self.times.from) {
            (Some(offset), _) => Bounds {
                ends: partitions.offsets(OffsetSpec::Latest).await?,
                starts: partitions
                    .included
                    .iter()
                    .map(|partition| (partition.clone(), offset))
                    .collect(),
            },
            // The end offsets are looked up first, so that a record that arrives between the two lookups is not
            // skipped.
            (None, Some(ms)) if ms > 0 => Bounds {
                ends: partitions.offsets(OffsetSpec::Latest).await?,
                starts: partitions.offsets(OffsetSpec::Timestamp(ms)).await?,
            },
            (None, _) => partitions.bounds().await?,
        };

        partitions.lacks_records_since_time = !starts.is_empty() && starts.values().all(|start| *start < 0);

        let mut spans = Vec::new();
        for partition in &partitions.included {
            let start = starts[partition];
            let end = ends[partition];
            if self.offset.is_some() && start > end {
                let text = match partitions.open_transactions() {
                    Some(note) => format!("offset {start} of partition {partition} cannot be read: {note}"),
                    None => format!("there is no offset {start} in partition {partition}; it ends at {end}"),
                };
                return Err(ApiError::with_text(ErrorCode::OFFSET_OUT_OF_RANGE, text));
            }

            spans.push(Span {
                partition: partition.clone(),
                // A start of -1 means that no record is as new as the requested time.
                start: if start < 0 { end } else { start },
                end: self.stop_at_end.then_some(end),
            });
        }
        Ok((spans, partitions.take_gaps()))
    }
}

#[derive(Debug)]
pub enum Event {
    Records(Chunk),
    Missing(Gap),
    /// Nothing is left to read. This only occurs if the range stops at the end offsets.
    End,
}

/// A range of offsets in one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    pub partition: TopicPartition,
    pub start: i64,
    /// Exclusive. `None` reads for ever.
    pub end: Option<i64>,
}

/// Reads several partitions concurrently, each in offset order. It wraps a consumer, and reduces the consumer's events
/// to records, gaps and the end.
#[derive(Debug)]
pub struct Reader {
    pub(crate) consumer: Consumer,
    gaps: VecDeque<Gap>,
    times: Times,
}

impl Reader {
    /// Reads each partition from its start position, and keeps waiting for new records.
    pub fn follow(props: &Properties, starts: Vec<(TopicPartition, Start)>) -> Result<Self, ApiError> {
        let assignments = starts
            .into_iter()
            .map(|(partition, start)| Assignment::new(partition, start));
        Consumer::assigned(Settings::new(props), assignments.collect(), Scope::Assigned, &[]).map(Self::of)
    }

    pub(crate) fn of(consumer: Consumer) -> Self {
        Self {
            consumer,
            gaps: VecDeque::new(),
            times: Times::ALL,
        }
    }

    /// Reads a range.
    ///
    /// # Errors
    /// A leader refuses, or the offset is beyond the end of a partition.
    pub async fn range(mut partitions: Partitions, range: Range) -> Result<Self, ApiError> {
        let (spans, gaps) = range.spans(&mut partitions).await?;
        Ok(Self {
            gaps: gaps.into(),
            times: range.times,
            ..Self::of_spans(partitions, spans, range.stop_at_end)?
        })
    }

    /// Reads exactly these offsets. With `has_end`, each span must have an end.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn of_spans(mut partitions: Partitions, spans: Vec<Span>, has_end: bool) -> Result<Self, ApiError> {
        partitions.set_scope(Scope::Assigned);
        partitions.follow(spans, has_end).map(Self::of)
    }

    /// Waits for the next event. Cancel safe.
    ///
    /// # Errors
    /// Errors that are fatal to Java's consumer, such as a corrupt batch or missing authorization.
    pub async fn next(&mut self) -> Result<Event, ApiError> {
        use consumer::Event as ConsumerEvent;
        loop {
            if let Some(gap) = self.gaps.pop_front() {
                return Ok(Event::Missing(gap));
            }
            match self.consumer.next().await? {
                ConsumerEvent::Records(mut chunk) => {
                    chunk.keep_times(self.times);
                    return Ok(Event::Records(chunk));
                }
                ConsumerEvent::Gap(gap) => return Ok(Event::Missing(gap)),
                ConsumerEvent::End => return Ok(Event::End),
                // This event and the ones below only occur if the reader has no end. A topic that was deleted and
                // created again is reported as one gap for each partition.
                ConsumerEvent::Recreated(change) => {
                    let partitions = change
                        .partitions
                        .map(|number| TopicPartition::new(change.topic.clone(), number));
                    self.gaps
                        .extend(partitions.map(|partition| Gap::Recreated { partition, offset: 0 }));
                }
                ConsumerEvent::NewPartition(_)
                | ConsumerEvent::NewTopic(_)
                | ConsumerEvent::Deleted(_)
                | ConsumerEvent::Assigned(_) => {}
            }
        }
    }

    /// Stops reading. Returns the unreported gaps, including the unread offsets of a range that has an end.
    pub fn give_up(&mut self, why: &str) -> Vec<Gap> {
        self.gaps.drain(..).chain(self.consumer.give_up(why)).collect()
    }
}
