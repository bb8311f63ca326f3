//! Watches a group, and gathers what it did meanwhile.

use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;

use super::{Cause, Explanation, access, membership, next_record, surroundings};
use crate::findings::group::{Evidence, Observation, Sample, Traffic};
use crate::findings::{Ignored, Snapshot, coordinator_fault};
use crate::lag::{self, Group, Report, Tracker};
use crate::status::{self, Status};

/// Enough commits to see a consumer fall back from the same offset twice.
const COMMIT_WINDOW: usize = 100;

pub(super) struct Watcher<'a> {
    admin: &'a Admin,
    /// The same client with a short timeout.
    prompt: Admin,
    tracker: Tracker,
    name: &'a str,
    ignored: &'a Ignored,
    /// The first report. An extended observation is compared with it, too.
    first: Option<Report>,
    pub exceeds_commit_interval: bool,
}

impl<'a> Watcher<'a> {
    pub fn new(admin: &'a Admin, connect: &ConnectConfig, name: &'a str, ignored: &'a Ignored) -> Self {
        let options = lag::Options {
            groups: Some([name.to_owned()].into()),
            rules: lag::Rules {
                window: COMMIT_WINDOW,
                ..lag::Rules::default()
            },
            limit: lag::Options::default().limit + crate::health::time_to_connect(admin),
            ..lag::Options::default()
        };

        Self {
            admin,
            prompt: admin.with_timeout(options.limit),
            tracker: Tracker::new(admin, connect, options),
            name,
            ignored,
            first: None,
            exceeds_commit_interval: false,
        }
    }

    /// `None` if there is no such group.
    pub async fn watch(&mut self, duration: Duration) -> Result<Option<Explanation>, ApiError> {
        let cluster = status::of_writes(&self.prompt).await?;

        // Without a coordinator, every request about the group would only time out.
        let fault = coordinator_fault(&cluster, self.name);
        if let Some(Cause::OffsetsTopicMissing { .. } | Cause::CoordinatorOffline { .. }) = fault {
            let unknown_group = Group::default();
            let mut evidence = Evidence::new(Snapshot::of(&cluster), &unknown_group, self.ignored);

            evidence.observation.coordinator_fault = fault;
            return Ok(Some(Explanation::of(&evidence, self.ignored)));
        }

        let before = match self.first.take() {
            Some(first) => first,
            None => self.tracker.round().await?,
        };
        let explanation = self.watch_from(&before, &cluster, duration).await;

        self.first = Some(before);
        explanation
    }

    async fn watch_from(
        &mut self,
        before: &Report,
        cluster: &Status,
        duration: Duration,
    ) -> Result<Option<Explanation>, ApiError> {
        let Some(group) = before.group(self.name) else {
            return Ok(None);
        };
        if group.state.is_none() {
            self.fail_if_refused().await?;
        }

        // A consumer in a retry loop commits the end of its partition now and then.
        let history = Evidence::new(Snapshot::of(cluster).with_groups(before), group, self.ignored);
        let has_caught_up = history.standing().count() == 0
            && group.lag() == Some(0)
            && matches!(group.state, Some("Stable" | "Empty"));
        if has_caught_up || group.state.is_none() {
            let evidence = self.compare(cluster, before, before);
            return Ok(evidence.map(|evidence| Explanation::of(&evidence, self.ignored)));
        }

        let membership = membership::watch(self.admin, group, duration).await?;
        let after = self.tracker.round().await?;
        let Some(mut evidence) = self.compare(cluster, before, &after) else {
            return Ok(None);
        };
        evidence.observation.membership = membership;

        next_record::look_ahead(&self.prompt, &after, &mut evidence).await;
        surroundings::add_quotas(&self.prompt, &mut evidence).await;
        evidence.observation.pending_offsets = surroundings::pending_offsets(&self.prompt, &evidence).await;
        surroundings::add_write_failures(cluster, self.ignored, &mut evidence);

        let acl_doubt = access::doubt(&self.prompt, &evidence).await;
        evidence.observation.unchecked_causes.extend(acl_doubt);
        if after.is_sampled {
            let gap = "cannot check for earlier rebalances, which needs Read on __consumer_offsets";
            evidence.observation.unchecked_causes.push(gap.to_owned());
        }

        Ok(Some(Explanation::of(&evidence, self.ignored)))
    }

    /// A report has a refusal only as a sentence. A timeout stays among its gaps.
    async fn fail_if_refused(&self) -> Result<(), ApiError> {
        let names = [self.name.to_owned()];
        let (_, described) = self.prompt.once().describe_consumer_groups(&names).await.remove(0);

        match described {
            Err(e) if !e.is_retriable() => Err(e),
            Ok(_) | Err(_) => Ok(()),
        }
    }

    fn compare<'r>(&self, cluster: &Status, before: &Report, after: &'r Report) -> Option<Evidence<'r>> {
        let earlier = before.group(self.name)?;
        let group = after.group(self.name)?;

        let mut evidence = Evidence::new(Snapshot::of(cluster).with_groups(after), group, self.ignored);
        let mut observation = Observation {
            duration_ms: after.time_ms - before.time_ms,
            exceeds_commit_interval: self.exceeds_commit_interval,
            gaps: after.gaps.clone(),
            coordinator_fault: coordinator_fault(cluster, self.name),
            unchecked_causes: surroundings::outages(cluster, self.ignored),
            ..Observation::default()
        };

        for progress in &mut evidence.partitions {
            let partition = &progress.row.partition;
            let found = earlier
                .partitions
                .binary_search_by(|other| other.partition.cmp(partition));
            let first = found.ok().map(|index| &earlier.partitions[index]);
            let log = after.partition(partition);
            let is_uncommitted = [earlier, group]
                .iter()
                .all(|group| group.findings.causes.get(partition) == Some(&lag::Cause::NeverCommitted));

            progress.sample = Some(Sample {
                duration_ms: observation.duration_ms,
                first_offset: first.and_then(|row| row.committed()),
                first_lag: first.and_then(|row| row.lag),
                is_offline: log.is_some_and(|log| log.leader.is_none()),
                uncommitted_from: if is_uncommitted {
                    log.and_then(|log| log.start)
                } else {
                    None
                },
            });

            // A record is blamed only once it has been looked up.
            progress.next = None;

            if let Some(leader) = log.and_then(|log| log.leader) {
                observation.leaders.insert(partition.clone(), leader);
            }
        }

        for partition in after.topics.iter().flat_map(lag::Topic::topic_partitions) {
            if let Some(traffic) = traffic(before, after, &partition) {
                observation.traffic.insert(partition, traffic);
            }
        }

        if after.sight.lacks_topics && group.members.is_empty() {
            let gap = "the group may have offsets in topics that this user is not allowed to describe";
            observation.gaps.push(gap.to_owned());
        }

        evidence.observation = observation;
        Some(evidence)
    }
}

fn traffic(before: &Report, after: &Report, partition: &TopicPartition) -> Option<Traffic> {
    let log = after.partition(partition)?;

    Some(Traffic {
        received: log.end? - before.partition(partition)?.end?,
        retained: log.end? - log.start?,
    })
}
