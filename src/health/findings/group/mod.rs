//! The rules that diagnose one consumer group. [`diagnose`] is the entry point.
//!
//! `kt status`, the monitor and the console apply them to the history of every group's commits. `kt groups explain`
//! also watches one group for a while. With that [`Observation`], the same rules find more, and sooner.
//!
//! Some causes stop a whole group, such as a quota or a rebalance loop (`stops_whole_group`). Others only say that the
//! group is slow or stuck, and not why (`is_symptom`). Beside a cause of the first kind, those symptoms are not
//! reported.
//!
//! Read the files in this order:
//!
//! - `evidence` and `progress` are the input, for the group and for one partition. `cause` is the output.
//! - `partition` finds the cause in one partition, and `pace` why an advancing group is too slow.
//! - `members`, `rebalances` and `eviction` find problems with the members.
//! - `acls`, `quotas` and `other_causes` look outside the group.
//! - `schedule`, `undecided` and `skip` delay conclusions that may be premature, and `doubts` lists what is open.
//! - `description` and `remedy` word the causes, and `verdicts` applies the rules to the verdicts of `kt lag`.

mod acls;
mod cause;
mod description;
mod doubts;
mod eviction;
mod evidence;
mod members;
pub(crate) mod other_causes;
mod pace;
mod partition;
mod progress;
mod quotas;
mod rebalances;
mod remedy;
mod schedule;
mod skip;
#[cfg(test)]
mod tests;
mod undecided;
mod verdicts;

use std::collections::BTreeSet;

pub(crate) use acls::{Authorizer, possible_acl_faults};
pub use cause::Cause;
pub(crate) use doubts::{doubts, extra_observation_time};
pub use evidence::Quota;
pub(crate) use evidence::{Evidence, Membership, Observation, Traffic};
pub(crate) use other_causes::OtherCause;
pub(crate) use progress::{Next, ObservedPartition, Progress};
pub(crate) use quotas::{CONSUMER_RATE, PRODUCER_RATE, is_low, possible_quotas};
pub use remedy::Remedy;
pub(super) use remedy::create_offsets_topic;
pub(crate) use undecided::{is_undecided, may_crash_at_start};
pub use verdicts::{Sampling, revise_verdicts};

use super::{Id, Ignored};

#[derive(Debug)]
pub(crate) struct Diagnosis {
    /// The causes, in the order in which to fix them.
    pub causes: Vec<Cause>,
    /// The causes that the user has chosen to ignore.
    pub ignored: Vec<Cause>,
}

impl Diagnosis {
    pub fn has(&self, id: Id) -> bool {
        self.causes.iter().any(|cause| cause.id() == id)
    }

    /// Whether running consumers make no progress, which a fault elsewhere in the cluster could explain.
    pub fn has_standstill(&self) -> bool {
        self.causes.iter().any(|cause| {
            matches!(
                cause.id(),
                Id::StuckRecord | Id::NeverCommitted | Id::Rebalancing | Id::OpenTransaction
            )
        })
    }
}

/// Finds the causes of a group's trouble, and drops any that are only symptoms of another.
pub(crate) fn diagnose(evidence: &Evidence<'_>, ignored: &Ignored) -> Diagnosis {
    let mut found = all_causes(evidence, ignored);
    found.sort();

    forbid_skips_if_explained_otherwise(&mut found);

    // The symptoms of an ignored cause stay, because the group is stuck all the same.
    let (ignored_causes, mut causes): (Vec<_>, Vec<_>) = found.into_iter().partition(|cause| ignored.has_cause(cause));
    if causes.iter().any(Cause::stops_whole_group) {
        causes.retain(|cause| !cause.is_symptom());
    }

    // An ACL fault explains the causes that can follow from it. `NoMembers` stays, because an application that has
    // exited must still be restarted.
    if causes.iter().any(|cause| cause.id() == Id::NotAuthorized) {
        causes.retain(|cause| !cause.may_follow_from_acls() || matches!(cause, Cause::NoMembers { .. }));
    }

    Diagnosis {
        causes,
        ignored: ignored_causes,
    }
}

/// The remedy for some causes is to skip a record, which loses it. That remedy is not offered if another cause stops
/// the whole group, even one that the user ignores, because the record may then not be at fault.
fn forbid_skips_if_explained_otherwise(causes: &mut [Cause]) {
    let explanations = causes.iter().filter(|cause| cause.stops_whole_group()).count();

    for cause in causes {
        // A cause does not count against itself: a crash loop keeps its skip if nothing else stops the group.
        let other_explanations = explanations - usize::from(cause.stops_whole_group());
        if other_explanations > 0 {
            cause.forbid_skip();
        }
    }
}

fn all_causes(evidence: &Evidence<'_>, ignored: &Ignored) -> Vec<Cause> {
    let group = evidence.group;
    let mut causes: Vec<_> = evidence
        .unignored_partitions()
        .filter_map(|progress| partition::cause(evidence, progress))
        .collect();

    causes.extend(members::causes(evidence, ignored));

    // Any other problem slows the group down too, so its pace is judged only if there is none to report.
    let has_problem = causes
        .iter()
        .any(|cause| cause.is_problem() && !ignored.has_cause(cause));
    if !has_problem {
        causes.extend(pace::too_slow(evidence));
    }

    // A quota or a pending offset commit may be behind a symptom. It may also be behind a crash loop, because a
    // liveness probe restarts a consumer that is held up.
    let may_be_held_up = causes
        .iter()
        .any(|cause| cause.is_symptom() || matches!(cause, Cause::CrashLoop { .. }));
    if may_be_held_up {
        causes.extend(quotas::throttled(evidence));
        causes.extend(pending_offsets(evidence));
    }
    causes.extend(evidence.observation.coordinator_fault.clone());

    let missing = &group.findings.missing_topics;
    if group.reads_only_missing_topics() && !missing.iter().all(|name| ignored.has_topic(name)) {
        causes.push(Cause::MissingTopics { names: missing.clone() });
    }

    merge_unassigned_topics(evidence, &mut causes);
    if causes.iter().any(Cause::may_follow_from_acls) {
        causes.extend(acls::not_authorized(evidence));
    }
    causes
}

/// The cause for an offset commit that is part of an open transaction. Consumers cannot start in that partition.
fn pending_offsets(evidence: &Evidence<'_>) -> Option<Cause> {
    let partition = evidence.observation.pending_offsets.clone()?;

    Some(match evidence.observation.pending_transaction.clone() {
        Some(transactional_id) => Cause::PendingTransaction {
            partition,
            transactional_id,
        },
        None => Cause::PendingOffsets { partition },
    })
}

/// Replaces the `Unassigned` causes in subscribed topics with one `UnassignedTopics`. The remedy for `Unassigned`
/// deletes the offset as a leftover, which is wrong while members still subscribe to the topic.
fn merge_unassigned_topics(evidence: &Evidence<'_>, causes: &mut Vec<Cause>) {
    let subscribed = &evidence.group.findings.subscribed;

    let mut names = BTreeSet::new();
    causes.retain(|cause| match cause {
        Cause::Unassigned { partition } if subscribed.contains(&*partition.topic) => {
            names.insert(partition.topic.to_string());
            false
        }
        _ => true,
    });

    if !names.is_empty() {
        let names = names.into_iter().collect();
        causes.push(Cause::UnassignedTopics { names });
    }
}
