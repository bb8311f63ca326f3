//! Watches one group for a while, and gathers the evidence about it for `kt groups explain`.
//!
//! A "round" of the lag tracker reads the group's members, offsets and lag into a [`Report`]. The [`Watcher`] takes one
//! round before the wait and one after it, and compares the two. The more expensive checks run afterwards, and most of
//! them only if the group stands still: records are waiting, and its offsets do not advance.
//!
//! The watcher only fills in the [`Evidence`]. The rules in `findings::group` draw the conclusions.

use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::{ApiError, ConnectConfig};
use kt_common::survey;
use kt_formats::TopicPartition;

use super::membership::Poller;
use super::{Cause, DEFAULT_OBSERVATION, Explanation, next_record, surroundings};
use crate::findings::group::other_causes::{
    add_cluster_faults, large_metadata, missing_topics, node_faults, unchecked_writes,
};
use crate::findings::group::{
    Diagnosis, Evidence, Observation, ObservedPartition, OtherCause, Traffic, diagnose, extra_observation_time,
    possible_acl_faults, possible_quotas,
};
use crate::findings::{Id, Ignored, Snapshot, coordinator_fault};
use crate::lag::{self, Group, Report, Tracker};
use crate::status::{self, Status};

/// Enough commits to see a consumer fall back from the same offset twice.
const COMMIT_WINDOW: usize = 100;

pub(super) struct Watcher<'a> {
    admin: &'a Admin,
    /// The same client with a short timeout.
    quick_admin: Admin,
    connect: &'a ConnectConfig,
    tracker: Tracker,
    name: &'a str,
    ignored: &'a Ignored,
    /// The duration that the user has chosen.
    duration: Option<Duration>,
}

impl<'a> Watcher<'a> {
    pub fn new(
        admin: &'a Admin,
        connect: &'a ConnectConfig,
        name: &'a str,
        duration: Option<Duration>,
        ignored: &'a Ignored,
    ) -> Self {
        let options = lag::Options {
            groups: Some([name.to_owned()].into()),
            rules: lag::Rules {
                window: COMMIT_WINDOW,
                ..lag::Rules::default()
            },
            limit: lag::Options::default().limit + admin.time_to_connect(),
            ..lag::Options::default()
        };

        Self {
            admin,
            quick_admin: admin.with_timeout(options.limit),
            connect,
            tracker: Tracker::new(admin, connect, options).with_burrows_verdicts(),
            name,
            ignored,
            duration,
        }
    }

    /// Explains the group, and watches it first if that is needed. `None` if there is no such group.
    pub async fn explain(mut self) -> Result<Option<Explanation>, ApiError> {
        // This quick check of the cluster covers only what can keep clients from writing.
        let cluster = status::of_writes(&self.quick_admin).await?;

        // Without a coordinator, every request about the group would only time out.
        let fault = coordinator_fault(&cluster, self.name);
        if let Some(Cause::OffsetsTopicMissing { .. } | Cause::CoordinatorOffline { .. }) = fault {
            let unknown_group = Group::default();
            let mut evidence = Evidence::new(Snapshot::of(&cluster), &unknown_group, self.ignored);

            evidence.observation.coordinator_fault = fault;
            return Ok(Some(Explanation::of(&evidence, self.ignored)));
        }

        let before = self.tracker.round().await?;
        let Some(group) = before.group(self.name) else {
            return Ok(None);
        };
        // A group has no state if its coordinator did not describe it.
        if group.state.is_none() {
            self.fail_if_refused().await?;
        }

        // A lag of zero alone is not enough to skip the observation, because a consumer in a retry loop commits the end
        // of its partition now and then.
        let first_evidence = Evidence::new(Snapshot::of(&cluster).with_groups(&before), group, self.ignored);
        let has_caught_up = first_evidence.partitions_standing_still().count() == 0
            && group.lag() == Some(0)
            && matches!(group.state, Some("Stable" | "Empty"));
        let should_watch = self.duration.is_some() || !has_caught_up;
        if should_watch && group.state.is_some() {
            return self.watch(group, &before, &cluster).await;
        }

        // The group is not watched, so the one round serves as both the start and the end.
        let Some(mut evidence) = self.compare(&cluster, &before, &before) else {
            return Ok(None);
        };
        evidence.observation.other_causes = node_faults(&cluster, self.ignored);

        Ok(Some(Explanation::of(&evidence, self.ignored)))
    }

    /// Watches the group and explains it. The default duration is extended once if the group may just be between two
    /// commits.
    async fn watch(
        &mut self,
        group: &Group,
        before: &Report,
        cluster: &Status,
    ) -> Result<Option<Explanation>, ApiError> {
        let mut poller = Poller::start(self.admin, group).await?;
        let mut duration = self.duration.unwrap_or(DEFAULT_OBSERVATION);
        let mut may_extend = self.duration.is_none();

        loop {
            let membership = poller.watch(duration).await?;
            let after = self.tracker.round().await?;
            let Some(mut evidence) = self.compare(cluster, before, &after) else {
                return Ok(None);
            };
            evidence.observation.membership = membership;

            next_record::look_ahead(&self.quick_admin, &after, &mut evidence).await;
            surroundings::add_quotas(&self.quick_admin, &mut evidence).await;
            surroundings::add_pending_offsets(&self.quick_admin, &mut evidence).await;

            if may_extend && let Some(rest) = extra_observation_time(&evidence, &diagnose(&evidence, self.ignored)) {
                duration = rest;
                may_extend = false;
                continue;
            }

            // The ACLs are read only after the wait. A super user makes progress whatever they say, so they must not
            // cut the observation short.
            surroundings::add_acls(&self.quick_admin, &mut evidence).await;

            let diagnosis = diagnose(&evidence, self.ignored);
            self.add_other_causes(cluster, &after, &diagnosis, &mut evidence).await;
            return Ok(Some(Explanation::of(&evidence, self.ignored)));
        }
    }

    /// Adds the causes outside the group that cannot be ruled out.
    async fn add_other_causes(
        &self,
        cluster: &Status,
        report: &Report,
        diagnosis: &Diagnosis,
        evidence: &mut Evidence<'_>,
    ) {
        if diagnosis.has_standstill() {
            self.check_cluster_again(cluster, report, evidence).await;
        } else {
            // The cluster is not checked again, so its first status serves as both the start and the end.
            add_cluster_faults(evidence, cluster, cluster, self.ignored);
        }

        if evidence.observation.pending_offsets.is_some() {
            let name = surroundings::pending_transaction(&self.quick_admin, cluster, self.name).await;
            evidence.observation.pending_transaction = name;
        }

        let mut found = possible_acl_faults(evidence, diagnosis, self.ignored);
        found.extend(missing_topics(evidence.group, report, self.ignored));
        found.extend(large_metadata(evidence.group));

        if diagnosis.causes.iter().any(Cause::may_follow_from_errors)
            && !self.ignored.ids.contains(&Id::RefusedRequests)
        {
            found.extend(surroundings::refused_requests(&self.connect.props, report).await);
        }
        if diagnosis.has_standstill() && !self.ignored.ids.contains(&Id::Throttled) {
            found.extend(possible_quotas(evidence));
        }
        if report.is_sampled {
            found.push(OtherCause::NoHistory);
        }
        evidence.observation.other_causes.extend(found);
    }

    /// Checks the cluster in full. A fault may have begun during the observation, and the first check skipped the steps
    /// that are slow on a large cluster.
    async fn check_cluster_again(&self, at_start: &Status, report: &Report, evidence: &mut Evidence<'_>) {
        let at_end = match status::without_groups(&self.quick_admin, None).await {
            Ok(status) => status,
            Err(e) => {
                add_cluster_faults(evidence, at_start, at_start, self.ignored);
                evidence
                    .observation
                    .other_causes
                    .push(OtherCause::NoStatus(survey::why(&e)));
                return;
            }
        };
        add_cluster_faults(evidence, at_start, &at_end, self.ignored);

        let observation = &mut evidence.observation;
        observation
            .other_causes
            .extend(unchecked_writes(&at_end, report.survey.visibility, self.ignored));

        if let Some(fault) = coordinator_fault(&at_end, self.name) {
            observation.coordinator_fault = Some(fault);
        }
    }

    /// Describes the group again to get the error if the coordinator refuses, because a report has that only as text. A
    /// timeout is not an error here, and stays among the report's gaps.
    async fn fail_if_refused(&self) -> Result<(), ApiError> {
        let names = [self.name.to_owned()];
        let (_, described) = self.quick_admin.once().describe_consumer_groups(&names).await.remove(0);

        match described {
            Err(e) if !e.is_retriable() => Err(e),
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// Builds the evidence from two rounds. `None` if either round lacks the group.
    fn compare<'r>(&self, cluster: &Status, before: &Report, after: &'r Report) -> Option<Evidence<'r>> {
        let earlier = before.group(self.name)?;
        let group = after.group(self.name)?;

        let mut evidence = Evidence::new(Snapshot::of(cluster).with_groups(after), group, self.ignored);
        let mut observation = Observation {
            duration_ms: after.time_ms - before.time_ms,
            has_explicit_duration: self.duration.is_some(),
            failed_checks: after.survey.gaps.clone(),
            coordinator_fault: coordinator_fault(cluster, self.name),
            ..Observation::default()
        };

        for progress in &mut evidence.partitions {
            let partition = &progress.row.partition;
            let log = after.partition(partition);

            let earlier_row = match earlier.partitions.binary_search_by(|row| row.partition.cmp(partition)) {
                Ok(index) => Some(&earlier.partitions[index]),
                Err(_) => None,
            };
            let start_if_never_committed = if has_no_commit(earlier, partition) && has_no_commit(group, partition) {
                log.and_then(|log| log.start)
            } else {
                None
            };

            progress.observed = Some(ObservedPartition {
                duration_ms: observation.duration_ms,
                first_offset: earlier_row.and_then(|row| row.committed()),
                first_lag: earlier_row.and_then(|row| row.lag),
                is_offline: log.is_some_and(|log| log.leader.is_none()),
                start_if_never_committed,
            });

            // `Evidence::new` has guessed the next record from the offsets alone. That guess is dropped, so that a
            // record is blamed only after `next_record` has looked it up.
            progress.next = None;

            if let Some(leader) = log.and_then(|log| log.leader) {
                observation.leaders.insert(partition.clone(), leader);
            }
        }

        for partition in after.survey.topics.iter().flat_map(survey::Topic::topic_partitions) {
            if let Some(traffic) = traffic(before, after, &partition) {
                observation.traffic.insert(partition, traffic);
            }
        }

        if after.survey.visibility.lacks_topics && group.members.is_empty() {
            let gap = "the group may have offsets in topics that this user is not allowed to describe";
            observation.failed_checks.push(gap.to_owned());
        }

        evidence.observation = observation;
        Some(evidence)
    }
}

/// Whether the partition has records, but the group has never committed in it.
fn has_no_commit(group: &Group, partition: &TopicPartition) -> bool {
    group.findings.causes.get(partition) == Some(&lag::Cause::NeverCommitted)
}

fn traffic(before: &Report, after: &Report, partition: &TopicPartition) -> Option<Traffic> {
    let log = after.partition(partition)?;

    Some(Traffic {
        received: log.end? - before.partition(partition)?.end?,
        retained: log.end? - log.start?,
    })
}
