//! Validates the offsets at which cursors start against the leader's log (KIP-320).
//!
//! An unclean election can truncate a log below a committed offset, and new records then reuse the lost offsets. A
//! fetch at the committed offset would succeed and skip those records, so the start offset is checked with
//! OffsetForLeaderEpoch first. Once a cursor has read records, its Fetch requests detect a truncation themselves.
//!
//! For example, a group has committed offset 100 in epoch 3. The new leader reports that epoch 3 ends at offset 80, so
//! the consumer starts at 80.
//!
//! The task that fetches from a broker calls [`validate`] for the cursors that it receives. A cursor is the fetch state
//! of one partition.

use std::collections::HashMap;

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::cursor::Cursor;
use super::data::OffsetAndEpoch;
use super::reading::Context;
use crate::error::ApiError;

/// Moves cursors back to where their logs diverge, and returns those that are ready to fetch. Cursors whose leader does
/// not respond are retried later.
pub(super) async fn validate(context: &Context, cursors: Vec<Cursor>) -> Result<Vec<Cursor>, ApiError> {
    let epochs: Vec<_> = cursors.iter().filter_map(epoch_to_validate).collect();
    if epochs.is_empty() {
        return Ok(cursors);
    }

    let admin = context.admin.once();
    let mut epoch_ends: HashMap<_, _> = admin.epoch_ends(&epochs).await.into_iter().collect();

    let mut validated = Vec::new();
    let mut waiting = Vec::new();
    let mut retriable_error = None;
    for mut cursor in cursors {
        match epoch_ends.remove(&cursor.partition) {
            Some(Ok(Some(end))) if end.offset < cursor.offset => {
                let divergence = OffsetAndEpoch {
                    offset: end.offset,
                    leader_epoch: end.epoch,
                };
                rewind(context, &mut cursor, &divergence)?;
                validated.push(cursor);
            }
            Some(Err(e)) if e.is_retriable() || e.code == ErrorCode::UNKNOWN_SERVER_ERROR => {
                retriable_error = Some(e);
                waiting.push(cursor);
            }
            // Before Kafka 2.3, the request needs a broker's permissions, and Java's consumer skips the validation too.
            // If access to the topic itself is denied, the fetch reports that. `tolerates` is true if the broker is
            // too old for the request.
            Some(Err(e)) if e.is_authorization() || admin.tolerates(&e) => validated.push(cursor),
            Some(Err(e)) => return Err(e.about(format!("cannot validate the offset of {}", cursor.partition))),
            // The offset is still in the log, the leader does not know the epoch, or no validation was needed.
            Some(Ok(_)) | None => validated.push(cursor),
        }
    }

    if let Some(cause) = retriable_error {
        context.note_failure(&mut waiting, std::time::Instant::now(), &cause);
        context.retry_later(waiting, Some(&cause));
    }

    Ok(validated)
}

/// Only a later leader can have truncated the log, so no request is needed while the leader epoch is unchanged.
fn epoch_to_validate(cursor: &Cursor) -> Option<(TopicPartition, i32)> {
    let epoch = cursor.start_epoch?;
    (epoch < cursor.leader_epoch).then(|| (cursor.partition.clone(), epoch))
}

/// Moves a cursor back to where the log diverges. With `auto.offset.reset=none`, it fails instead.
fn rewind(context: &Context, cursor: &mut Cursor, divergence: &OffsetAndEpoch) -> Result<(), ApiError> {
    if context.shared.settings.fetch.reset.is_none() {
        return Err(log_truncation(&cursor.partition, divergence));
    }

    cursor.offset = divergence.offset;
    cursor.start_epoch = Some(divergence.leader_epoch);

    context.shared.catalog().forget_fingerprint(&cursor.partition);
    context.report_position(cursor);
    Ok(())
}

/// Java's error for a truncated log if `auto.offset.reset` is `none`.
pub(super) fn log_truncation(partition: &TopicPartition, divergence: &OffsetAndEpoch) -> ApiError {
    let text = format!(
        "Truncated partitions detected with divergent offsets {{{partition}=OffsetAndMetadata{{offset={}, leaderEpoch={}, \
         metadata=''}}}}",
        divergence.offset, divergence.leader_epoch
    );
    ApiError::with_class("org.apache.kafka.clients.consumer.LogTruncationException", text)
}
