//! Explains why a consumer group makes no progress, for `kt groups explain` and a group's page in the console.
//!
//! This module watches the group and gathers the evidence. The rules that interpret it are in
//! [findings](crate::findings).
//!
//! Start with `observation`, which compares two rounds of the lag tracker. Between them, `membership` counts
//! rebalances. Afterwards `next_record` inspects the offsets at which the group stands still, and `surroundings` looks
//! for causes outside the group.

mod membership;
mod next_record;
mod observation;
mod surroundings;

use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::wording::brief;
use kt_client::{ApiError, ConnectConfig};
use kt_common::time::rough_duration;
use kt_formats::boxed;
use kt_formats::check::Truth;

use self::observation::Watcher;
use crate::findings::Ignored;
pub use crate::findings::group::{Cause, Quota, Remedy};
use crate::findings::group::{Evidence, Progress, diagnose, doubts};

/// Twice the default `auto.commit.interval.ms`.
pub const DEFAULT_OBSERVATION: Duration = Duration::from_secs(10);

/// The result of explaining a group. It names topics, clients and transactional ids, but contains no record data.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Explanation {
    /// The lag and the progress, in a sentence.
    pub summary: String,
    /// The causes, in the order in which to fix them.
    pub causes: Vec<Cause>,
    /// What could not be checked, and why.
    pub unknown: Vec<String>,
    /// Whether the user's ignore options have hidden a cause or a partition.
    pub is_partial: bool,
}

impl Explanation {
    fn of(evidence: &Evidence<'_>, ignored: &Ignored) -> Self {
        let diagnosis = diagnose(evidence, ignored);
        let has_ignored_cause = !diagnosis.ignored.is_empty();
        let has_ignored_partition = evidence.unignored_partitions().count() < evidence.partitions.len();

        Self {
            summary: summary(evidence, &diagnosis.causes),
            unknown: doubts(evidence, &diagnosis),
            is_partial: has_ignored_cause || has_ignored_partition,
            causes: diagnosis.causes,
        }
    }

    pub fn is_healthy(&self) -> Truth {
        let problems: Vec<&Cause> = self.causes.iter().filter(|cause| cause.is_problem()).collect();

        Truth::nothing_found(&problems, self.unknown.iter().cloned())
    }
}

/// Watches a group for `observation`. `None` if there is no such group.
///
/// # Errors
/// No broker responds.
#[boxed]
pub async fn explain(
    admin: &Admin,
    connect: &ConnectConfig,
    group: &str,
    observation: Duration,
) -> Result<Option<Explanation>, ApiError> {
    explain_with(admin, connect, group, Some(observation), &Ignored::default()).await
}

/// Like [`explain`], but the duration is optional. Without one, a group that has caught up is not watched at all, and
/// the default duration is extended if the group may just be between two commits.
///
/// # Errors
/// No broker responds.
#[boxed]
pub async fn explain_with(
    admin: &Admin,
    connect: &ConnectConfig,
    group: &str,
    duration: Option<Duration>,
    ignored: &Ignored,
) -> Result<Option<Explanation>, ApiError> {
    Watcher::new(admin, connect, group, duration, ignored).explain().await
}

fn summary(evidence: &Evidence<'_>, causes: &[Cause]) -> String {
    if evidence.group.state.is_none() {
        return "its state is not known".to_owned();
    }

    let lag = match evidence.group.lag() {
        Some(0) => return "it has caught up".to_owned(),
        Some(lag) => lag.to_string(),
        None => "not known".to_owned(),
    };
    let consumed: i64 = evidence.partitions.iter().map(Progress::consumed).sum();
    let mut text = format!(
        "its lag is {lag}, and its offsets advanced by {consumed} in {}",
        rough_duration(evidence.observation.duration_ms)
    );

    let has_no_members = causes.iter().any(|cause| matches!(cause, Cause::NoMembers { .. }));
    if has_no_members && evidence.may_have_standalone_consumers() && !evidence.observation.has_explicit_duration {
        text += "; its last commit came from a reset, or from a consumer with manual assignment that may commit again";
    }

    if let Some(schedule) = evidence.schedule {
        let period = rough_duration(schedule.period_ms);
        text += &format!("; it runs about every {period}, and its last run caught up");
    }

    let waiting = evidence
        .partitions_standing_still()
        .filter(|progress| evidence.is_queued_behind_backlog(progress));
    let waiting: Vec<_> = waiting.map(|progress| &progress.row.partition).collect();
    if !waiting.is_empty() {
        text += &format!(
            "; {} did not advance, while the same consumer worked on another backlog",
            brief(&waiting)
        );
    }
    text
}
