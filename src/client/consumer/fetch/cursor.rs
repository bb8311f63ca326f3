//! A [`Cursor`] is the fetch state of one partition. One task owns it at a time: either the task that looks up leaders
//! ([`super::reading`]), or the task that fetches from its broker ([`super::source`]).

use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_formats::TopicPartition;
use uuid::Uuid;

use super::data::NO_EPOCH;
use super::position::Start;
use crate::consumer::catalog::Incarnation;
use crate::consumer::ledger::Position;
use crate::diagnostics::pending_calls::Wait;
use crate::error::ApiError;
use crate::net::backoff::Backoff;
use crate::wording;

/// An offset that has to be looked up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reset {
    To(Start),
    /// To where `auto.offset.reset=by_duration` says.
    ByDuration {
        ms: i64,
    },
}

/// Whether the partition's log is still the one that the cursor's offset belongs to. Before Kafka 3.1, a fetch names
/// its topic without an id, so it also succeeds if the topic was deleted and created again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LogIdentity {
    /// The fetches have not been interrupted, so the log is assumed to be the same.
    Assumed,
    /// The log must be checked before the next fetch.
    Unverified,
    /// The log has just been checked.
    Verified,
    /// The log has other records now. Either a later leader has truncated it, or the topic was created again.
    Replaced { has_later_leader: bool },
}

/// A replica that the leader has named to read from (KIP-392).
#[derive(Clone, Copy, Debug)]
pub(super) struct PreferredReplica {
    pub broker: i32,
    pub since: Instant,
}

#[derive(Clone, Debug)]
pub(super) struct Cursor {
    pub partition: TopicPartition,
    /// Distinguishes the topic from an earlier or later topic of the same name.
    pub incarnation: Incarnation,
    /// The next offset to fetch.
    pub offset: i64,
    /// A pending lookup of the offset. While this is set, `offset` is meaningless.
    pub reset: Option<Reset>,
    /// The offset at which reading stops, exclusive. `None` reads for ever.
    pub end: Option<i64>,
    /// The leader epoch of the record before `offset`; -1 if unknown. Lets the leader detect a diverging log.
    pub last_fetched_epoch: i32,
    /// The leader epoch of the record before the start offset, until records arrive. It is used to check before the
    /// first fetch that the log has not been truncated below that offset (KIP-320).
    pub start_epoch: Option<i32>,
    pub topic_id: Uuid,
    /// The partition's current leader epoch, from the metadata.
    pub leader_epoch: i32,
    pub preferred_replica: Option<PreferredReplica>,
    pub log_identity: LogIdentity,
    /// Whether a successful fetch has been recorded in the catalog, where the consumer keeps the state of its topics.
    pub is_noted_in_catalog: bool,
    pub backoff: Backoff,
    /// Warns the user if fetches keep failing. Partitions that fail together share one warning.
    pub failure_warning: Option<Arc<Wait>>,
    /// Set from a failed attempt until the next successful fetch.
    pub stall: Option<Stall>,
}

/// A series of failed attempts to fetch a partition.
#[derive(Clone, Debug)]
pub(super) struct Stall {
    pub since: Instant,
    pub attempts: u32,
    /// The latest cause that is known, in words for the user.
    pub why: Option<String>,
}

impl Cursor {
    pub fn new(partition: TopicPartition, position: Position, backoff: Backoff) -> Self {
        // A start such as `Earliest` has no offset yet, and has to be looked up.
        let (offset, reset) = match position.next.offset() {
            Some(offset) => (offset, None),
            None => (0, Some(Reset::To(position.next))),
        };

        Self {
            partition,
            incarnation: position.incarnation,
            offset,
            reset,
            end: position.end,
            last_fetched_epoch: NO_EPOCH,
            start_epoch: position.leader_epoch,
            topic_id: Uuid::nil(),
            leader_epoch: NO_EPOCH,
            preferred_replica: None,
            log_identity: LogIdentity::Unverified,
            is_noted_in_catalog: false,
            backoff,
            failure_warning: None,
            stall: None,
        }
    }

    pub fn is_finished(&self) -> bool {
        self.end.is_some_and(|end| self.offset >= end)
    }

    /// Notes a failure in an attempt that began at `started`.
    pub fn note_failure(&mut self, started: Instant, cause: Option<&ApiError>) -> &mut Stall {
        let stall = self.stall.get_or_insert(Stall {
            since: started,
            attempts: 0,
            why: None,
        });

        if let Some(cause) = cause {
            stall.why = Some(wording::obstacle(cause));
        }
        stall
    }

    pub fn reset_to(&mut self, reset: Reset) {
        self.reset = Some(reset);
        self.last_fetched_epoch = NO_EPOCH;
        self.start_epoch = None;
    }
}

impl Stall {
    /// One attempt proves little, because its connection may have been half-open, or this process suspended.
    pub fn exceeds(&self, limit: Duration) -> bool {
        self.attempts > 1 && self.since.elapsed() >= limit
    }
}
