//! Applies the rules of [`super::group`] to all groups, and lists those with the same trouble together.
//!
//! Only a group with running consumers can fail a check of the cluster. A crashed application looks the same as a group
//! that was left behind after debugging, so a group without consumers is only a risk for the cluster. `kt lag` judges
//! the group itself, and gives the same finding the verdict `Stop`.
//!
//! The rules return [`Cause`]s for one group. Each cause maps to the [`Id`] of a finding, and all groups with the same
//! id share one [`StatusFinding`], such as "3 groups stuck".

use std::collections::{BTreeMap, BTreeSet};

use kt_common::words::{argument, count, shell_word};

use super::group::{Cause, Evidence, Progress, diagnose, is_undecided, may_crash_at_start};
use super::{Id, Ignored, Snapshot, StatusFinding, Subjects, coordinator_fault};
use crate::lag::Group;
use crate::status::{HANGING_MS, Status};

/// The groups with the same key share a finding.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct FindingKey {
    id: Id,
    /// The finding about the cluster that explains this one, if any.
    explained_by: Option<Id>,
}

pub(super) fn find(snapshot: Snapshot<'_>, ignored: &Ignored) -> Vec<StatusFinding> {
    let mut groups_by_key: BTreeMap<FindingKey, Vec<&Group>> = BTreeMap::new();

    for group in snapshot.groups.iter().filter(|group| !ignored.has_group(&group.name)) {
        let evidence = Evidence::new(snapshot, group, ignored);
        let causes = diagnose(&evidence, ignored).causes;

        for key in finding_keys(&causes, &evidence, snapshot.status) {
            groups_by_key.entry(key).or_default().push(group);
        }
    }

    let findings = groups_by_key.iter().map(|(key, groups)| StatusFinding {
        explained_by: key.explained_by,
        ..finding(key.id, groups)
    });
    findings.collect()
}

/// Whether a group has no finding only because its history cannot tell yet.
pub(crate) fn may_be_stuck(snapshot: Snapshot<'_>, group: &Group) -> bool {
    if may_crash_at_start(group, snapshot.now_ms) {
        return true;
    }

    let has_undecided_partition = group
        .partitions
        .iter()
        .any(|row| is_undecided(group, row, snapshot.now_ms));
    if !has_undecided_partition {
        return false;
    }

    let nothing_ignored = Ignored::default();
    let evidence = Evidence::new(snapshot, group, &nothing_ignored);
    diagnose(&evidence, &nothing_ignored).causes.is_empty()
}

/// Turns the causes of one group into one key for each finding id, linked to any cluster fault that explains it.
fn finding_keys(causes: &[Cause], evidence: &Evidence<'_>, status: &Status) -> Vec<FindingKey> {
    let ids: BTreeSet<Id> = causes.iter().filter_map(|cause| id_of(cause, evidence)).collect();

    let finding_keys = ids.into_iter().map(|id| {
        let explained_by = match id {
            Id::StuckGroup | Id::Rebalancing => coordinator_fault(status, &evidence.group.name).map(|fault| fault.id()),
            Id::OpenTransaction if causes.iter().any(|cause| is_old_transaction(cause, evidence)) => {
                Some(Id::HangingTransaction)
            }
            _ => None,
        };
        FindingKey { id, explained_by }
    });
    finding_keys.collect()
}

/// The id under which a cause is reported. `None` for a cause that affects no running consumer.
pub(super) fn id_of(cause: &Cause, evidence: &Evidence<'_>) -> Option<Id> {
    let progress = cause.partition().and_then(|partition| evidence.progress_in(partition));
    let has_consumer = progress.is_none_or(|progress| evidence.expects_progress_in(progress));
    if has_consumer {
        return Some(cause.id_in_status());
    }

    // The cause is in a partition that no running consumer reads.
    match cause {
        // Records that were deleted unread only show that an empty group is idle.
        Cause::OffsetDeleted { .. } => evidence.group.members.is_empty().then_some(Id::IdleGroup),
        Cause::OffsetBeyondEnd { .. }
        | Cause::OpenTransaction { .. }
        | Cause::YoungTransaction { .. }
        | Cause::Unassigned { .. } => None,
        _ => Some(cause.id_in_status()),
    }
}

/// Whether the cause is a transaction that is old enough to count as hanging, or whose age is unknown.
fn is_old_transaction(cause: &Cause, evidence: &Evidence<'_>) -> bool {
    let Cause::OpenTransaction { partition, .. } = cause else {
        return false;
    };

    let age_ms = evidence.progress_in(partition).and_then(Progress::transaction_age_ms);
    age_ms.is_none_or(|age_ms| age_ms > HANGING_MS)
}

/// What is wrong with a group that has this finding. The text names no topic, and follows the word "group".
pub(crate) fn state_of_group(id: Id) -> &'static str {
    match id {
        Id::Rebalancing => "rebalancing again and again without progress",
        Id::OpenTransaction => "stuck at an open transaction",
        Id::LongTransaction => "waiting for a transaction that has been open for less than 10 minutes",
        Id::LostRecords => "lost records, which were deleted before they were read",
        Id::OffsetOutOfRange => "with an offset beyond the end of its partition",
        Id::MissingTopic => "subscribed only to topics that do not exist",
        Id::UnassignedPartition => "with unread records in a partition that no member has",
        Id::StarvedPartition => "with a partition that has waited for over 10 minutes behind a backlog",
        Id::IdleGroup => "without consumers, and with unread or deleted records",
        _ => "stuck",
    }
}

fn finding(id: Id, groups: &[&Group]) -> StatusFinding {
    let first = groups[0];
    let option = argument("group", &first.name);
    let lag = format!(
        "lag --partitions {}{}",
        if first.name.starts_with('-') { "-- " } else { "" },
        shell_word(&first.name)
    );
    let explain = format!("groups explain {option}");

    let (advice, command) = match id {
        Id::Rebalancing => (
            "A consumer crashes, or exceeds max.poll.interval.ms. This tells which:",
            explain,
        ),
        Id::OpenTransaction => (
            "Let its producer finish, or abort it. This names the transaction:",
            explain,
        ),
        Id::LongTransaction => (
            "Check that its producer is running. This names the transaction:",
            explain,
        ),
        Id::LostRecords => (
            "Raise the topic's retention, or make the consumers faster. This shows the partitions:",
            lag,
        ),
        Id::OffsetOutOfRange => (
            "Stop the consumers, and reset the offset. This names the partition:",
            explain,
        ),
        Id::MissingTopic => ("Create the topic, or correct the subscription. This names it:", explain),
        Id::UnassignedPartition => (
            "The members may have missed a new partition, or share their group id with another application. This tells which:",
            explain,
        ),
        Id::StarvedPartition => (
            "Add consumers, and check that none has paused a partition. This shows the partitions:",
            lag,
        ),
        Id::IdleGroup => (
            "Start the application, or delete a group that is no longer needed. This shows what it has left:",
            lag,
        ),
        _ => ("This finds the cause:", explain),
    };

    let what = format!("{} {}", count(groups.len(), "group"), state_of_group(id));
    let names = groups.iter().map(|group| group.name.clone()).collect();
    StatusFinding::new(id, what, Subjects::Groups(names))
        .with_advice(advice)
        .with_command(command)
}
