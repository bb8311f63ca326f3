//! Compares where groups would resume in a partition and in its copy.
//!
//! A record usually has different offsets on the two sides, so committed offsets cannot be compared directly. Instead,
//! a group is at the same position if it has read the same number of the records that both sides have.
//!
//! An `Alignment` has matched the records of the two sides. Its `equal_before` counts the common records before an
//! offset, and its *leading* records are those that the target has before the first common record.

use std::ops::Range;

use kt_ops::words::count;

use super::align::{Alignment, SOURCE, TARGET};
use crate::cluster::groups::Commit;
use crate::inventory::Topic;

/// Returns a message for each group that differs. `compared` has the offsets that were read on each side.
pub(super) fn differences(
    [in_source, in_target]: &[Vec<Commit<'_>>; 2],
    compared: [&Range<i64>; 2],
    alignment: &Alignment,
    source_topic: &Topic,
) -> Vec<String> {
    let [source_offsets, target_offsets] = compared;
    let mut differences = Vec::new();

    for commit in in_source {
        let group = commit.group;
        let Some(copy) = in_target
            .iter()
            .find(|copy| copy.kind == commit.kind && copy.group == group)
        else {
            differences.push(format!("group '{group}' has no offset in the target"));
            continue;
        };

        if copy.offset > target_offsets.end && commit.offset <= source_offsets.end {
            differences.push(format!(
                "group '{group}' has offset {} in the target, beyond the end at {}, so it would skip or repeat records",
                copy.offset, target_offsets.end
            ));
            continue;
        }

        let [read_in_source, read_in_target] =
            records_read(alignment, source_offsets.start, commit.offset, copy.offset);
        if read_in_source != read_in_target {
            let verb = if read_in_target > read_in_source {
                "skip"
            } else {
                "repeat"
            };
            let records = count(read_in_target.abs_diff(read_in_source) as usize, "record");
            differences.push(format!("group '{group}' would {verb} {records} in the target"));
        } else if commit.metadata.is_some() && commit.metadata != copy.metadata {
            differences.push(format!("group '{group}' has different offset metadata in the target"));
        }
    }

    // A copied group must not have advanced in a partition where it has no offset in the source. Groups that exist only
    // in the target are not part of the copy, and are ignored.
    for Commit { group, offset, .. } in in_target {
        let is_copied = source_topic
            .groups
            .as_ref()
            .is_some_and(|groups| groups.contains_key(*group));
        let skipped = alignment.equal_before(TARGET, *offset);

        if is_copied && skipped > 0 && !in_source.iter().any(|commit| commit.group == *group) {
            let records = count(skipped as usize, "record");
            differences.push(format!(
                "group '{group}' has no offset in the source, and would skip {records} in the target"
            ));
        }
    }
    differences
}

/// Counts the records that a group has read in the source and in the target. Only the difference is meaningful: it is
/// the number of records that the group would skip or repeat after moving to the target.
fn records_read(alignment: &Alignment, source_start: i64, source_commit: i64, target_commit: i64) -> [u64; 2] {
    // Before the first common record, the target may have *older* records, which the source has deleted or compacted,
    // or which the compared range excludes. The group may still have some of them ahead of it on each side.
    let common_start = alignment.first_equal.unwrap_or(source_start);
    let older_unread_in_source = u64::try_from(common_start - source_commit).unwrap_or(0);
    // `leading_from` counts, for each committed offset, the target's older records at or after it.
    let older_unread_in_target = alignment.leading_from[&target_commit];

    let older_repeated = older_unread_in_target.saturating_sub(older_unread_in_source);

    // `older_unread_in_source` counts offsets, not records. It only proves that records would be skipped if the target
    // has a record for each of the older offsets, from 0 up to the first common one.
    let has_all_older = alignment.leading.count == common_start.unsigned_abs();
    let older_skipped = if has_all_older {
        older_unread_in_source.saturating_sub(older_unread_in_target)
    } else {
        0
    };

    // An older record that the group would repeat is added to the source's count. One that it would skip is added to
    // the target's.
    [
        alignment.equal_before(SOURCE, source_commit) + older_repeated,
        alignment.equal_before(TARGET, target_commit) + older_skipped,
    ]
}
