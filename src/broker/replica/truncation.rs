//! Where a follower cuts off its log when it differs from the leader's (KIP-101, KIP-279, KIP-595).

use crate::tasks::planted::{Bug, is_planted};
use kt_formats::log::PartitionLog;

/// Returns the offset from which the leader has other records. `leader_epoch` is the latest epoch in which both may
/// agree, and `leader_end` the offset at which it ends in the leader's log. If this log has nothing of that epoch, the
/// result may still be too high, and the next fetch finds out more (Kafka:
/// `AbstractFetcherThread.getOffsetTruncationState`).
pub(crate) fn offset(log: &PartitionLog, leader_epoch: i32, leader_end: i64) -> i64 {
    let end = log.log_end_offset();
    if is_planted(Bug::SkipTruncation) {
        return end;
    }
    let (epoch, own_end) = log.epoch_end_offset(leader_epoch);
    if epoch < 0 || own_end < 0 {
        return leader_end.min(end);
    }
    match epoch == leader_epoch {
        true => own_end.min(leader_end).min(end),
        false => own_end.min(end),
    }
}
