//! Compares where groups would resume in a partition and in its copy.
//!
//! A record usually has different offsets on the two sides, so committed offsets cannot be compared directly. Instead,
//! a group is at the same position if it has read the same number of the records that both sides have. If the same
//! records are at 100..150 in the source and at 0..50 in the target, the commits 110 and 10 agree, while a commit of 12
//! in the target would skip two records.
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
    [source_commits, target_commits]: &[Vec<Commit<'_>>; 2],
    compared: [&Range<i64>; 2],
    alignment: &Alignment,
    source_topic: &Topic,
) -> Vec<String> {
    let [source_offsets, target_offsets] = compared;
    let mut differences = Vec::new();

    for source_commit in source_commits {
        let group = source_commit.group;
        let Some(target_commit) = target_commits
            .iter()
            .find(|target_commit| target_commit.kind == source_commit.kind && target_commit.group == group)
        else {
            differences.push(format!("group '{group}' has no offset in the target"));
            continue;
        };

        let is_beyond_target_end = target_commit.offset > target_offsets.end;
        let is_beyond_source_end = source_commit.offset > source_offsets.end;
        if is_beyond_target_end && !is_beyond_source_end {
            differences.push(format!(
                "group '{group}' has offset {} in the target, beyond the end at {}, so it would skip or repeat records",
                target_commit.offset, target_offsets.end
            ));
            continue;
        }

        let [read_in_source, read_in_target] = records_read(
            alignment,
            source_offsets.start,
            source_commit.offset,
            target_commit.offset,
        );
        if read_in_source != read_in_target {
            let verb = if read_in_target > read_in_source {
                "skip"
            } else {
                "repeat"
            };
            let records = count(read_in_target.abs_diff(read_in_source) as usize, "record");
            differences.push(format!("group '{group}' would {verb} {records} in the target"));
        } else if source_commit.metadata.is_some() && source_commit.metadata != target_commit.metadata {
            differences.push(format!("group '{group}' has different offset metadata in the target"));
        }
    }

    // A copied group must not have advanced in a partition where it has no offset in the source. Groups that exist only
    // in the target are not part of the copy, and are ignored.
    for Commit { group, offset, .. } in target_commits {
        let is_copied = source_topic
            .groups
            .as_ref()
            .is_some_and(|groups| groups.contains_key(*group));
        let skipped = alignment.equal_before(TARGET, *offset);
        let has_offset_in_source = source_commits.iter().any(|source_commit| source_commit.group == *group);

        if is_copied && !has_offset_in_source && skipped > 0 {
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
fn records_read(alignment: &Alignment, source_start: i64, source_offset: i64, target_offset: i64) -> [u64; 2] {
    // Before the first common record, the target may have *older* records, which the source has deleted or compacted,
    // or which the compared range excludes. The group may still have some of them ahead of it on each side. For
    // example, the target has 0..150, and the source only 100..150. A group at 90 in the source has 10 older records
    // ahead of it. At 80 in the target it has 20, so it would repeat 10.
    let common_start = alignment.first_equal.unwrap_or(source_start);
    let older_unread_in_source = u64::try_from(common_start - source_offset).unwrap_or(0);
    // `leading_from` counts, for each committed offset, the target's older records at or after it.
    let older_unread_in_target = alignment.leading_from[&target_offset];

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
        alignment.equal_before(SOURCE, source_offset) + older_repeated,
        alignment.equal_before(TARGET, target_offset) + older_skipped,
    ]
}
