//! Keeps a change of offsets from being overwritten by a standalone consumer, which commits without being a member.
//!
//! A consumer that shows beforehand is a harm. Where `__consumer_offsets` cannot be read, an idle one shows only
//! afterwards, so the offsets of such [`Suspects`] are read again a little later.

use std::collections::HashMap;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{Admin, GroupDescription};
use kt_client::wording::brief;
use kt_common::harm::{Harm, HarmId};
use kt_formats::{TopicPartition, boxed};
use tokio::time::{Instant, sleep};

use crate::groups::Committed;
use crate::groups::standalone::{self, IsChanged, Until};
use crate::operations::{Error, Front, Progress, Warning};
use crate::plan::Gate;

/// The groups that may have an idle consumer, each with the time in which that would commit again.
#[derive(Clone, Debug, Default)]
pub(super) struct Suspects(Vec<(String, Duration)>);

/// Refuses a reset that a consumer would overwrite. With a deadline, waits for the consumers to stop instead.
pub(super) async fn check_reset(
    admin: &Admin,
    groups: &[&GroupDescription],
    is_changed: IsChanged<'_>,
    deadline: Option<Instant>,
    front: &mut dyn Front,
) -> Result<Suspects, Error> {
    if deadline.is_none() && !front.consent().checks(HarmId::RUNNING_CONSUMER) {
        return Ok(Suspects::default());
    }

    front.progress(Progress::WaitingForCommits);
    let until = deadline.map_or(Until::Evident, Until::Stopped);
    let watched = standalone::watch(admin, groups, is_changed, until).await;

    if deadline.is_some()
        && let Some(group) = watched.found.first().cloned()
    {
        return Err(Error::StillCommitting { group });
    }
    permit(&watched.found, "overwrite the reset", front)?;

    if !watched.unchecked.is_empty() {
        front.warn(Warning::ConsumersNotChecked(watched.unchecked));
    }
    Ok(Suspects(watched.suspects))
}

/// Refuses a deletion of offsets that a consumer would commit again. `wait` is how long it may take to stop.
pub(super) async fn check_deletion(
    admin: &Admin,
    groups: &[String],
    is_changed: IsChanged<'_>,
    wait: Option<Duration>,
    front: &mut dyn Front,
) -> Result<Suspects, Error> {
    if !front.consent().checks(HarmId::RUNNING_CONSUMER) {
        return Ok(Suspects::default());
    }

    let described = admin.describe_consumer_groups(groups).await;
    let mut existing = Vec::new();
    for (_, group) in &described {
        match group {
            Ok(group) => existing.push(group),
            // The deletion itself reports that.
            Err(e) => drop(admin.tolerates(e)),
        }
    }

    front.progress(Progress::WaitingForCommits);
    let mut watched = standalone::watch(admin, &existing, is_changed, Until::Evident).await;
    if let Some(wait) = wait
        && !watched.found.is_empty()
    {
        let until = Until::Stopped(Instant::now() + wait);
        watched = standalone::watch(admin, &existing, is_changed, until).await;
    }

    permit(&watched.found, "bring the deleted offsets back", front)?;
    Ok(Suspects(watched.suspects))
}

fn permit(found: &[String], consequence: &str, front: &mut dyn Front) -> Result<(), Error> {
    if found.is_empty() {
        return Ok(());
    }

    let consumers: Vec<_> = found.iter().map(|group| describe_standalone(group)).collect();
    let harm = Harm::new(
        HarmId::RUNNING_CONSUMER,
        format!("{}, and would {consequence}", brief(&consumers)),
        "Stop the consumer first. --wait-inactive waits until its commits have ended",
    );

    Ok(front.consent().permit(harm)?)
}

pub(crate) fn describe_standalone(group: &str) -> String {
    format!("group '{group}' has no members, but a consumer with assign() is still committing")
}

impl Suspects {
    /// Gives the consumers of the `changed` groups time to commit again, and returns the offsets of these groups. It
    /// omits those that are no suspects or cannot be read.
    #[boxed]
    pub async fn later_offsets(&self, admin: &Admin, changed: &[&str]) -> HashMap<String, Committed> {
        let is_dry_run = admin.attachment::<Gate>().is_some_and(|gate| gate.is_dry_run());

        let mut suspects = self.0.clone();
        suspects.retain(|(group, _)| !is_dry_run && changed.contains(&group.as_str()));
        let Some(longest) = suspects.iter().map(|(_, time)| *time).max() else {
            return HashMap::new();
        };
        sleep(longest).await;

        let requests: Vec<_> = suspects.into_iter().map(|(group, _)| (group, None)).collect();
        let mut by_group = HashMap::new();
        for (group, offsets) in admin.list_group_offsets(&requests, false).await {
            let Ok(offsets) = offsets else { continue };

            let committed = offsets
                .into_iter()
                .filter_map(|(partition, commit)| Some((partition, commit?.offset)));
            by_group.insert(group, committed.collect());
        }
        by_group
    }
}

/// The error of a change after which a consumer has committed in `partition`.
pub(super) fn overwritten(partition: &TopicPartition) -> ApiError {
    ApiError::kafka(format!(
        "the cluster accepted the change, but it does not hold: a consumer with assign() has committed in {partition} \
         again; stop it first"
    ))
}
