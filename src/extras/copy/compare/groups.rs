//! Compares where groups would resume in a partition and in its copy.
//!
//! A record usually has different offsets on the two sides, so committed offsets cannot be compared directly. Instead,
//! a group is at the same position if it has read the same number of the records that both sides have. If the same
//! records are at 100..150 in the source and at 0..50 in the target, the commits 110 and 10 agree, while a commit of 12
//! in the target would skip two records.
//!
//! An `Alignment` has matched the records of the two sides. Its `equal_before` counts the common records before an
//! offset. Before the first common record, the target may also have *older* records, which the source has deleted or
//! compacted, or which the compared range excludes. The alignment calls those `leading`.

use std::ops::Range;

use kt_common::words::count;

use super::align::{Alignment, SOURCE, TARGET};
use crate::cluster::groups::Commit;
use crate::inventory::Topic;

pub(super) struct Difference {
    pub text: String,
    /// Whether a healthy mirror has such a difference. A group never skips records because of one.
    pub is_usual_in_mirror: bool,
}

/// Returns a message for each group that differs. `compared` has the offsets that were read on each side.
pub(super) fn differences(
    [source_commits, target_commits]: &[Vec<Commit<'_>>; 2],
    compared: [&Range<i64>; 2],
    alignment: &Alignment,
    source_topic: &Topic,
    are_groups_named: bool,
) -> Vec<Difference> {
    let mut differences = Vec::new();

    for source_commit in source_commits {
        let group = source_commit.group;
        let target_commit = target_commits
            .iter()
            .find(|target_commit| target_commit.kind == source_commit.kind && target_commit.group == group);

        match target_commit {
            Some(target_commit) => {
                differences.extend(compare_commits(source_commit, target_commit, compared, alignment));
            }
            None => {
                differences.push(Difference {
                    text: format!("group '{group}' has no offset in the target"),
                    // A mirror skips some groups, and writes the first checkpoint of others only after a minute.
                    is_usual_in_mirror: !are_groups_named || alignment.equal_before(SOURCE, source_commit.offset) == 0,
                });
            }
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
            differences.push(Difference {
                text: format!("group '{group}' has no offset in the source, and would skip {records} in the target"),
                is_usual_in_mirror: false,
            });
        }
    }
    differences
}

/// Returns a message if the two commits of one group differ in their position or in their metadata.
fn compare_commits(
    source_commit: &Commit<'_>,
    target_commit: &Commit<'_>,
    [source_offsets, target_offsets]: [&Range<i64>; 2],
    alignment: &Alignment,
) -> Option<Difference> {
    let group = source_commit.group;

    let is_beyond_target_end = target_commit.offset > target_offsets.end;
    let is_beyond_source_end = source_commit.offset > source_offsets.end;
    if is_beyond_target_end && !is_beyond_source_end {
        return Some(Difference {
            text: format!(
                "group '{group}' has offset {} in the target, beyond the end at {}, so it would skip or repeat records",
                target_commit.offset, target_offsets.end
            ),
            is_usual_in_mirror: false,
        });
    }

    // The *lead* is the number of records by which the group is further in the target than in the source. After moving
    // to the target, the group would skip that many records, or repeat them if the lead is negative.
    let common_read_in_source = alignment.equal_before(SOURCE, source_commit.offset) as i64;
    let common_read_in_target = alignment.equal_before(TARGET, target_commit.offset) as i64;
    let older_lead = lead_in_older_records(
        alignment,
        source_offsets.start,
        source_commit.offset,
        target_commit.offset,
    );
    let lead = common_read_in_target - common_read_in_source + older_lead;

    if lead != 0 {
        let verb = if lead > 0 { "skip" } else { "repeat" };
        let records = count(lead.unsigned_abs() as usize, "record");
        return Some(Difference {
            text: format!("group '{group}' would {verb} {records} in the target"),
            is_usual_in_mirror: lead < 0,
        });
    }

    if source_commit.metadata.is_some() && source_commit.metadata != target_commit.metadata {
        return Some(Difference {
            text: format!("group '{group}' has different offset metadata in the target"),
            is_usual_in_mirror: true,
        });
    }
    None
}

/// Returns how many older records a group would skip in the target. A negative number counts those it would repeat.
///
/// For example, the target has 0..150, and the source only 100..150. A group at 90 in the source has 10 older records
/// ahead of it. At 80 in the target it has 20, so it would repeat 10, and the result is -10.
fn lead_in_older_records(alignment: &Alignment, source_start: i64, source_offset: i64, target_offset: i64) -> i64 {
    let common_start = alignment.first_equal.unwrap_or(source_start);
    let unread_in_source = (common_start - source_offset).max(0);
    // `leading_from` counts, for each committed offset, the target's older records at or after it.
    let unread_in_target = alignment.leading_from[&target_offset] as i64;
    let lead = unread_in_source - unread_in_target;

    // `unread_in_source` counts offsets, and some of them may never have held a record. So it only proves that records
    // would be skipped if the target has a record for each older offset, from 0 up to the first common one.
    let has_all_older = alignment.leading.count == common_start.unsigned_abs();
    if lead > 0 && !has_all_older { 0 } else { lead }
}
