//! Reads what librdkafka does with each batch from its debug log, which is the only place that tells of attempts.
//!
//! The log names a record by its *MsgId*, which counts the records of a partition from 1. A producer without
//! idempotence logs the MsgId 0, and its lines are skipped.

use crate::producer::{ProducerId, Sequence};

/// The records of a partition that one request carries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct MsgIds {
    pub first: u64,
    pub count: u64,
}

impl MsgIds {
    pub fn last(self) -> u64 {
        self.first + self.count - 1
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Line<'a> {
    pub topic: &'a str,
    pub partition: i32,
    pub ids: MsgIds,
    pub event: Event,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// librdkafka has built a request, and is about to send it.
    Sending(Sequence),
    Delivered,
    Failed(FailedAttempt),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FailedAttempt {
    pub may_be_written: bool,
    /// Whether librdkafka takes a new epoch for all partitions because of this error.
    pub ends_epoch: bool,
    /// Whether the thread of another broker has taken the partition over since the request was sent.
    pub has_moved: bool,
}

impl<'a> Line<'a> {
    /// Returns `None` for a line that is not about an attempt.
    pub fn parse(text: &'a str) -> Option<Self> {
        let (place, batch) = text.split_once(" MessageSet with ")?;
        let (before, after) = place.rsplit_once(" [")?;
        let (partition, verb) = after.split_once("]:")?;

        let ids = MsgIds {
            first: number_after(batch, "MsgId ")?,
            count: number_after(batch, "")?,
        };
        if ids.first == 0 {
            return None;
        }

        let event = if verb == " Produce" {
            Event::Sending(Sequence {
                producer: ProducerId {
                    id: number_after(batch, "PID{Id:")?,
                    epoch: number_after(batch, "Epoch:")?,
                },
                number: number_after(batch, "BaseSeq ")?,
            })
        } else if batch.ends_with(") delivered") {
            Event::Delivered
        } else {
            let (_, failure) = batch.split_once(" encountered error: ")?;
            parse_failure(failure)?
        };

        Some(Self {
            topic: before.rsplit(' ').next()?,
            partition: partition.parse().ok()?,
            ids,
            event,
        })
    }
}

fn number_after<T: std::str::FromStr>(text: &str, label: &str) -> Option<T> {
    let (_, rest) = text.split_once(label)?;

    rest.split([' ', ',', ')', '}']).next()?.parse().ok()
}

/// Reads `TEXT (actions Refresh,Retry)`.
fn parse_failure(failure: &str) -> Option<Event> {
    let (error, actions) = failure.rsplit_once(" (actions ")?;

    let may_be_written = match error {
        // librdkafka goes on to treat this error as a success.
        "Broker: Broker received a duplicate sequence number" => return Some(Event::Delivered),
        "Broker: Unknown topic or partition" | "Broker: Broker received an out of order sequence number" => false,
        "Unknown broker error" => true,
        // `Refresh` stands for the errors of a leader that has moved or failed.
        _ => actions.contains("MsgPossiblyPersisted") || actions.contains("Refresh"),
    };

    Some(Event::Failed(FailedAttempt {
        may_be_written,
        ends_epoch: actions.contains("Permanent"),
        has_moved: actions.ends_with("[NOT LEADER]"),
    }))
}
