//! Reads a range of offsets.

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

    /// The offsets to read, and the partitions that did not tell theirs.
    ///
    /// # Errors
    /// A leader refuses, or the offset is beyond the end of a partition.
    #[doc(hidden)]
    #[boxed]
    pub async fn spans(self, partitions: &mut Partitions) -> Result<(Vec<Span>, Vec<Gap>), ApiError> {
        let Bounds { starts, ends } = match (self.offset, self.times.from) {
            (Some(offset), _) => Bounds {
                ends: partitions.offsets(OffsetSpec::Latest).await?,
                starts: partitions.all.iter().map(|tp| (tp.clone(), offset)).collect(),
            },
            // The ends come first, so that a record that arrives in between is not skipped.
            (None, Some(ms)) if ms > 0 => Bounds {
                ends: partitions.offsets(OffsetSpec::Latest).await?,
                starts: partitions.offsets(OffsetSpec::Timestamp(ms)).await?,
            },
            (None, _) => partitions.bounds().await?,
        };

        let mut spans = Vec::new();
        for partition in &partitions.all {
            let (start, end) = (starts[partition], ends[partition]);
            if self.offset.is_some() && start > end {
                let text = match partitions.open_transactions() {
                    Some(note) => format!("offset {start} of partition {partition} cannot be read: {note}"),
                    None => format!("there is no offset {start} in partition {partition}; it ends at {end}"),
                };
                return Err(ApiError::with_text(ErrorCode::OFFSET_OUT_OF_RANGE, text));
            }
            spans.push(Span {
                partition: partition.clone(),
                // No record is as new as the requested time.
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

/// Reads partitions side by side, each in the order of its offsets. It is a consumer with the few events that a range can
/// have.
#[derive(Debug)]
pub struct Reader {
    pub(crate) consumer: Consumer,
    gaps: VecDeque<Gap>,
    times: Times,
}

impl Reader {
    #[doc(hidden)]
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

    /// Reads exactly these offsets. With `has_end`, each span needs one.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn of_spans(mut partitions: Partitions, spans: Vec<Span>, has_end: bool) -> Result<Self, ApiError> {
        partitions.set_scope(Scope::Assigned);
        partitions.follow(spans, has_end).map(Self::of)
    }

    /// Waits for what comes next. Cancel safe.
    ///
    /// # Errors
    /// Errors that are fatal to Java's consumer, such as a corrupt batch or missing authorization.
    pub async fn next(&mut self) -> Result<Event, ApiError> {
        use consumer::Event as Followed;
        loop {
            if let Some(gap) = self.gaps.pop_front() {
                return Ok(Event::Missing(gap));
            }
            match self.consumer.next().await? {
                Followed::Records(mut chunk) => {
                    chunk.keep_times(self.times);
                    return Ok(Event::Records(chunk));
                }
                Followed::Gap(gap) => return Ok(Event::Missing(gap)),
                Followed::End => return Ok(Event::End),
                // The others only happen to a reader without an end.
                Followed::Recreated(change) => {
                    let partitions = change.partitions.map(|n| TopicPartition::new(change.topic.clone(), n));
                    self.gaps
                        .extend(partitions.map(|partition| Gap::Recreated { partition, offset: 0 }));
                }
                Followed::NewPartition(_) | Followed::NewTopic(_) | Followed::Deleted(_) | Followed::Assigned(_) => {}
            }
        }
    }

    /// Ends reading, and returns what has not been reported of a range that has an end.
    pub fn give_up(&mut self, why: &str) -> Vec<Gap> {
        self.gaps.drain(..).chain(self.consumer.give_up(why)).collect()
    }
}
