//! Turns symbolic start positions (earliest, latest, by duration) into offsets, with ListOffsets requests.
//!
//! The task that fetches from a broker calls [`resolve`] for the cursors that it receives. A cursor is the fetch state
//! of one partition. Its `reset` is set if it has no offset yet, or if its offset was out of range.

use std::collections::HashMap;

use super::cursor::{Cursor, Reset};
use super::reading::Context;
use crate::admin::{Admin, IsolationLevel, OffsetSpec};
use crate::error::ApiError;
use kt_formats::TopicPartition;
use kt_java::lang::now_ms;

/// Where to start reading a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    Earliest,
    /// The end of the log (`read_uncommitted`) or the last stable offset.
    Latest,
    Offset(i64),
}

impl Start {
    /// The offset, or `None` if it has to be looked up.
    #[doc(hidden)]
    pub fn offset(self) -> Option<i64> {
        match self {
            Self::Offset(offset) => Some(offset),
            Self::Earliest | Self::Latest => None,
        }
    }
}

/// Looks up the offsets of cursors that need one, and returns the cursors that have something to read. Cursors whose
/// leader does not respond are retried later.
pub(super) async fn resolve(context: &Context, cursors: Vec<Cursor>) -> Result<Vec<Cursor>, ApiError> {
    let offsets = reset_offsets(context, &cursors).await?;

    let mut ready = Vec::new();
    let mut waiting = Vec::new();
    for mut cursor in cursors {
        if let Some(offset) = offsets.get(&cursor.partition) {
            cursor.offset = *offset;
            cursor.reset = None;
            context.report_position(&cursor);
        }

        if cursor.reset.is_some() {
            waiting.push(cursor);
        } else if !cursor.is_finished() {
            ready.push(cursor);
        }
    }

    context.retry_later(waiting, None);
    Ok(ready)
}

/// Returns the new offsets of the cursors that are to be reset. Omits partitions whose lookup failed retriably.
async fn reset_offsets(context: &Context, cursors: &[Cursor]) -> Result<HashMap<TopicPartition, i64>, ApiError> {
    let admin = context.admin.once();
    let isolation = context.shared.settings.fetch.isolation;

    let mut starts = Vec::new();
    let mut by_age = Vec::new();
    // The duration comes from `auto.offset.reset`, so it is the same for all cursors.
    let mut age_ms = 0;
    for cursor in cursors {
        match cursor.reset {
            Some(Reset::To(start)) => starts.push((cursor.partition.clone(), start)),
            Some(Reset::ByDuration { ms }) => {
                by_age.push(cursor.partition.clone());
                age_ms = ms;
            }
            None => {}
        }
    }

    let mut offsets = look_up(&admin, isolation, starts).await?;
    if !by_age.is_empty() {
        offsets.extend(by_duration(&admin, isolation, by_age, age_ms).await?);
    }
    Ok(offsets)
}

/// Returns where `auto.offset.reset=by_duration` starts: at the first record that is at most `ms` old, or at the end if
/// there is none. Omits partitions whose lookup failed retriably.
///
/// # Errors
/// An offset cannot be looked up.
async fn by_duration(
    admin: &Admin,
    isolation: IsolationLevel,
    partitions: Vec<TopicPartition>,
    ms: i64,
) -> Result<HashMap<TopicPartition, i64>, ApiError> {
    // The end offsets are requested first, so that a record that arrives between the two requests is not skipped.
    let ends = partitions.into_iter().map(|partition| (partition, Start::Latest));
    let mut starts = look_up(admin, isolation, ends.collect()).await?;

    let since = now_ms().saturating_sub(ms);
    let recent = |partition: &TopicPartition| (partition.clone(), OffsetSpec::Timestamp(since.max(0)));
    let requested: Vec<_> = starts.keys().map(recent).collect();
    for (partition, found) in admin.list_offsets(&requested, isolation).await {
        match found {
            // No record is recent enough, so the partition starts at its end.
            Ok(found) if found.offset < 0 => {}
            Ok(found) => {
                starts.insert(partition, found.offset);
            }
            Err(e) if e.is_retriable() => {
                starts.remove(&partition);
            }
            Err(e) => return Err(e),
        }
    }
    Ok(starts)
}

/// Resolves start positions to offsets. Omits partitions whose lookup failed retriably.
///
/// # Errors
/// An offset cannot be looked up.
async fn look_up(
    admin: &Admin,
    isolation: IsolationLevel,
    partitions: Vec<(TopicPartition, Start)>,
) -> Result<HashMap<TopicPartition, i64>, ApiError> {
    let mut known = HashMap::with_capacity(partitions.len());
    let mut requested = Vec::new();
    for (partition, start) in partitions {
        match start {
            Start::Offset(offset) => {
                known.insert(partition, offset);
            }
            Start::Earliest => requested.push((partition, OffsetSpec::Earliest)),
            Start::Latest => requested.push((partition, OffsetSpec::Latest)),
        }
    }

    if !requested.is_empty() {
        for (partition, found) in admin.list_offsets(&requested, isolation).await {
            match found {
                Ok(found) => {
                    known.insert(partition, found.offset);
                }
                Err(e) if e.is_retriable() => {}
                Err(e) => return Err(e),
            }
        }
    }
    Ok(known)
}
