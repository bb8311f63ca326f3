//! What is known about the batches of one partition, and whether librdkafka may send another.

use super::log::MsgIds;
use crate::error::ApiError;
use crate::producer::Sequence;

/// librdkafka means to limit a partition to five requests in flight, but it counts their records. So it sends nothing
/// behind a batch with at least so many.
const RECORDS_THAT_BLOCK: u64 = 5;

/// A request with one batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    pub ids: MsgIds,
    pub sequence: Sequence,
}

/// Whether librdkafka may send a batch in doubt again.
#[derive(Clone, Debug)]
pub(super) enum Retry {
    /// The broker would recognize it, or does not have the batch.
    Allowed,
    AwaitsInquiry,
    /// The log has the batch at this offset.
    Needless(i64),
    /// The inquiry has failed for this reason.
    Unsafe(ApiError),
}

#[derive(Debug)]
pub(super) struct Doubt {
    /// The last attempt that the broker may have stored.
    pub attempt: Attempt,
    pub retry: Retry,
}

#[derive(Debug, Default)]
pub(super) struct PartitionState {
    pub last_attempt: Option<Attempt>,
    pub is_in_flight: bool,
    /// Counts the attempts, so that an inquiry notices one that was made meanwhile.
    pub attempts: u64,
    /// It ends when the batch is acknowledged, or when all its records have had their delivery reports.
    pub doubt: Option<Doubt>,
    /// How many records have had their delivery report.
    pub reported: u64,
    /// The MsgId of the last record that has ever been in doubt.
    pub last_in_doubt: u64,
    /// The MsgId of the last record that was sent with a new epoch while it was in doubt.
    pub last_renumbered: u64,
    /// The offset after the last record that is known to be written once.
    pub end_offset: i64,
}

impl PartitionState {
    pub fn note_sending(&mut self, attempt: Attempt) {
        if let Some(doubt) = &self.doubt
            && doubt.attempt.sequence.producer != attempt.sequence.producer
        {
            self.last_renumbered = doubt.attempt.ids.last();
        }

        self.last_attempt = Some(attempt);
        self.is_in_flight = true;
        self.attempts += 1;
    }

    pub fn note_delivered(&mut self, ids: MsgIds) {
        self.is_in_flight = false;
        self.doubt.take_if(|doubt| doubt.attempt.ids == ids);
    }

    /// Makes a retry of the batch in doubt wait for an inquiry.
    pub fn require_inquiry(&mut self) {
        if let Some(doubt) = &mut self.doubt
            && matches!(doubt.retry, Retry::Allowed)
        {
            doubt.retry = Retry::AwaitsInquiry;
        }
    }

    pub fn must_pause(&self) -> bool {
        let is_small = |attempt: Attempt| attempt.ids.count < RECORDS_THAT_BLOCK;
        let could_be_overtaken = self.is_in_flight && self.last_attempt.is_some_and(is_small);
        let is_held = |doubt: &Doubt| !matches!(doubt.retry, Retry::Allowed);

        could_be_overtaken || self.doubt.as_ref().is_some_and(is_held)
    }
}
