//! Runs one *flow* of `kt mirror`, which copies topics from one source cluster to one target cluster.
//!
//! Two loops run concurrently:
//!
//! - `survey_topics` repeats a *survey*: it lists the source's topics, and creates their copies in the target. It
//!   passes the topics that are ready to the other loop.
//! - `copy_with_retries` joins the flow's consumer group, and copies records. A [`Shift`] is one period of copying with
//!   a fixed set of partitions, so a new shift starts whenever the topics or the group's assignment change.
//!
//! The group does not subscribe to the mirrored topics, but to the target's *offsets topic*, which stores the
//! *position* of each source partition: how far it has been copied. A partition of the offsets topic is called a
//! *slot*. The member that is assigned a slot copies all source partitions whose positions are stored in it.
//!
//! A flow that runs as a Kafka Connect connector joins no group, because its worker assigns the work.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use kt_client::consumer::WorkGroup;
use kt_client::wording;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use super::Flow;
use super::due::Due;
use super::share::Share;
use super::shift::{FlowContext, Shift};
use super::survey::{MirroredTopic, TopicSurvey};
use super::trouble::{self, Warnings};
use crate::error::{Error, Result, refused};

/// How often a shift checks whether it must end, for example because a rebalance is waiting for it.
const END_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// If a shift fails after running for this long, the failure counts as a new one, and the backoff starts over.
const HEALTHY_SHIFT_DURATION: Duration = Duration::from_secs(10);

// A member's `client.id` ends in `-source-HASH-topics-HASH`. From these two tags, the members of a group can see
// whether they all mirror the same source cluster and select the same topics.
const SOURCE_TAG_PREFIX: &str = "-source-";
const TOPICS_TAG_PREFIX: &str = "-topics-";

fn topics_tag(flow: &Flow) -> String {
    format!("{TOPICS_TAG_PREFIX}{:08x}", flow.topics_hash)
}

/// The topics that are ready to be copied, or `None` until the next survey has finished.
type Topics = Option<Arc<[MirroredTopic]>>;

/// Waits until the mirror is told to stop.
pub(super) async fn stopped(mut stop: watch::Receiver<bool>) {
    let _ = stop.wait_for(|is_stopped| *is_stopped).await;
}

/// Runs `work`, but cancels it and returns `None` if the mirror is stopped first.
pub(super) async fn unless_stopped<T>(stop: &watch::Receiver<bool>, work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        () = stopped(stop.clone()) => None,
        done = work => Some(done),
    }
}

/// Runs a flow until it is stopped, or hits an error that is not retriable.
#[boxed(?Send)]
pub(super) async fn run(flow: &Flow, stop: watch::Receiver<bool>) -> Result {
    let running = RunningFlow {
        context: FlowContext {
            flow,
            source: flow.source.admin().await?,
            target: flow.target.admin().await?,
            survey_now: Notify::new(),
            first_topics: OnceCell::new(),
        },
        topics: watch::Sender::new(None),
        stop,
    };
    let monitoring = async {
        tokio::join!(
            trouble::log_outages(flow, &flow.source.alias, &running.context.source),
            trouble::log_outages(flow, &flow.target.alias, &running.context.target),
            running.update_lag_metrics()
        );
        Ok(())
    };

    // The group membership is kept outside the loops, so that the flow can leave the group whichever of them ends.
    let mut member = None;
    let result = tokio::select! {
        result = running.copy_with_retries(&mut member) => result,
        result = running.survey_topics() => result,
        result = monitoring => result,
    };
    leave_group(member).await;
    result
}

async fn leave_group(member: Option<WorkGroup>) {
    if let Some(member) = member {
        member.leave().await;
    }
}

struct RunningFlow<'a> {
    context: FlowContext<'a>,
    /// Passes the result of each survey to the loop that runs the shifts.
    topics: watch::Sender<Topics>,
    stop: watch::Receiver<bool>,
}

impl RunningFlow<'_> {
    /// Keeps the lag metrics current, if the flow's metrics are served.
    async fn update_lag_metrics(&self) {
        let gauge = &self.context.flow.gauge;
        while gauge.is_shown() {
            // `sample` polls the source's end offsets, and then sleeps until the next poll is due.
            gauge.sample(&self.context.source).await;
            gauge.complete(gauge.reached_ms());
        }
    }

    /// Surveys the topics periodically and on request, and publishes those that are ready.
    ///
    /// This only returns with an error, and only before anything has been copied. Later errors become warnings.
    async fn survey_topics(&self) -> Result {
        let flow = self.context.flow;
        let mut refresh_timer = Due::new(flow.refresh_topics);
        let mut configs_timer = Due::new(flow.sync_configs);
        let mut acls_timer = Due::new(flow.sync_acls);
        let mut cached_names = None;

        // Until a survey has succeeded, the flow fails if no topic can be copied. A connector's task that has only some
        // of the partitions cannot know whether the other tasks can copy theirs, so it never fails here.
        let mut errors_are_fatal = flow.task_partitions.as_ref().is_none_or(Share::is_whole);
        let mut topic_warnings = Warnings::default();
        let mut acl_warnings = Warnings::default();
        let mut backoff = self.context.target.backoff();

        // The first request comes once the offsets topic has passed its checks. Waiting for it ensures that a flow
        // which cannot store its positions creates no topics in the target.
        self.context.survey_now.notified().await;

        loop {
            let mut survey = TopicSurvey::new(flow, &self.context.source, &self.context.target);
            survey.is_first = errors_are_fatal;
            let previous_topics = self.topics.borrow().clone();

            // `take` returns whether a timer is due, and restarts it if so. The refresh timer only wakes this loop, so
            // its result is not needed: every survey refreshes the topics.
            refresh_timer.take();
            let syncs_configs = configs_timer.take();

            // When the configs are due, no topic counts as synced, so that all of them get their configs again.
            let already_synced: &[MirroredTopic] = match &previous_topics {
                Some(topics) if !syncs_configs => topics,
                _ => &[],
            };

            let result = list_and_prepare(&mut survey, &mut cached_names, already_synced).await;
            let topics = match result {
                Ok(topics) if errors_are_fatal && topics.is_empty() && !survey.problems.is_empty() => {
                    return Err(refused(survey.problems.remove(0)));
                }
                Ok(topics) => topics,
                Err(e) if errors_are_fatal && !e.is_retriable() => return Err(e),
                Err(e) => {
                    topic_warnings.set(flow, [format!("cannot discover topics: {e}")]);
                    backoff.wait().await;
                    continue;
                }
            };

            let has_only_heartbeats = topics.iter().all(|topic| flow.names.is_heartbeats(&topic.name));
            let is_connector_task = flow.task_partitions.is_some();
            if has_only_heartbeats && survey.problems.is_empty() && !is_connector_task {
                survey.note_no_match();
            }
            topic_warnings.set(flow, std::mem::take(&mut survey.problems));
            errors_are_fatal = false;
            backoff = self.context.target.backoff();

            let have_topics_changed = self.publish_topics(topics);
            let new_topics_need_acls = have_topics_changed && flow.sync_acls.is_some();
            if acls_timer.take() || new_topics_need_acls {
                let failure = survey.sync_acls().await.err();
                acl_warnings.set(flow, failure.map(|e| format!("cannot copy the ACLs: {e}")));
            }

            let timers = [&refresh_timer, &configs_timer, &acls_timer];
            tokio::select! {
                () = Due::first(&timers) => {}
                () = self.context.survey_now.notified() => {}
            }
        }
    }

    /// Returns whether the topics have changed. A change ends the current shift.
    fn publish_topics(&self, topics: Vec<MirroredTopic>) -> bool {
        self.topics.send_if_modified(|current| {
            let has_changed = current.as_deref() != Some(&topics);
            let topics = Arc::<[MirroredTopic]>::from(topics);
            self.context.first_topics.get_or_init(|| topics.clone());
            *current = Some(topics);
            has_changed
        })
    }

    /// Copies records until the mirror is stopped. After a retriable error, it leaves the group and starts over.
    async fn copy_with_retries(&self, member: &mut Option<WorkGroup>) -> Result {
        let flow = self.context.flow;
        let mut warnings = Warnings::default();
        let mut backoff = self.context.target.backoff();

        loop {
            let problem = match self.join_and_copy(member).await {
                Err(Error::Kafka(e)) if e.code == ErrorCode::INCONSISTENT_GROUP_PROTOCOL => format!(
                    "waiting for MirrorMaker 2 to stop: its workers are in group {} of cluster {}",
                    flow.group_id, flow.target.alias
                ),
                Err(e) if e.is_retriable() => e.to_string(),
                result => return result,
            };

            warnings.set(flow, [problem]);
            leave_group(member.take()).await;
            if unless_stopped(&self.stop, backoff.wait()).await.is_none() {
                return Ok(());
            }
        }
    }

    /// Prepares the offsets topic, joins the group and copies. The caller gets the `member`, so that it can leave.
    async fn join_and_copy(&self, member: &mut Option<WorkGroup>) -> Result {
        let flow = self.context.flow;
        let target = &self.context.target;
        let runs_as_connector = flow.host.is_some();

        let Some(slot_count) = self.try_unless_stopped(flow.offsets.ensure(target)).await? else {
            return Ok(());
        };
        self.try_unless_stopped(flow.offsets.check_compaction(target)).await?;
        if runs_as_connector {
            self.try_unless_stopped(self.check_worker_cluster()).await?;
        }

        // The positions can be stored, so `survey_topics` may begin to create topics in the target.
        self.context.survey_now.notify_one();

        // A connector joins no group, because its worker assigns the work.
        if runs_as_connector {
            let all_slots = (0..).take(slot_count).collect();
            return self.run_shifts(&all_slots, slot_count, || *self.stop.borrow()).await;
        }

        let Some(source_tag) = self.try_unless_stopped(self.source_tag()).await? else {
            return Ok(());
        };
        let mut props = flow.target.consumer.clone();
        let client_id = props.get("client.id").unwrap_or_default().to_owned() + &source_tag + &topics_tag(flow);
        props.set("client.id", client_id);

        let joined = WorkGroup::join(&props, &flow.group_id, &flow.offsets.name)?;
        self.copy_assignments(member.insert(joined), &source_tag).await
    }

    /// Like [`unless_stopped`], for work that can fail. `Ok(None)` means that the mirror was stopped.
    async fn try_unless_stopped<T>(&self, work: impl Future<Output = Result<T>>) -> Result<Option<T>> {
        unless_stopped(&self.stop, work).await.transpose()
    }

    /// A connector creates topics with its own client, but writes with its worker's. Both must reach the same cluster.
    async fn check_worker_cluster(&self) -> Result {
        let worker_cluster = self.context.flow.target.producer().await?.cluster().await?;
        if worker_cluster.cluster_id != self.context.target.cluster().await?.cluster_id {
            return Err(refused(
                "target.cluster.bootstrap.servers is not the cluster that the worker writes to",
            ));
        }
        Ok(())
    }

    async fn source_tag(&self) -> Result<String> {
        let cluster = self.context.source.cluster().await?;
        let cluster_id = cluster.cluster_id.clone().unwrap_or_default();
        Ok(format!(
            "{SOURCE_TAG_PREFIX}{:08x}",
            crc32c::crc32c(cluster_id.as_bytes())
        ))
    }

    /// Copies the slots of each assignment that the group hands out, until the mirror is stopped.
    async fn copy_assignments(&self, member: &mut WorkGroup, source_tag: &str) -> Result {
        let flow = self.context.flow;

        while let Some(assignment) = unless_stopped(&self.stop, member.next_assignment()).await {
            let slots = assignment.map_err(|e| e.about(format_args!("group {}", flow.group_id)))?;

            // The metrics forget the partitions of the previous assignment.
            flow.gauge.assign([]);

            // The slots are counted again, because the offsets topic may have gained partitions.
            let count_slots = async {
                let (slot_count, ()) = tokio::join!(
                    flow.offsets.ensure(&self.context.target),
                    self.log_mismatched_members(source_tag)
                );
                slot_count
            };
            let Some(slot_count) = self.try_unless_stopped(count_slots).await? else {
                break;
            };

            // A rebalance waits until this guard is dropped, so the next owner of a slot finds its positions stored.
            // There is no guard if the assignment is already outdated.
            let Some(rebalance_guard) = member.turn() else { continue };
            if slots.is_empty() {
                continue;
            }

            // The shifts end if a rebalance is waiting, if the group has a new assignment or an error, or on a stop.
            let must_end = || rebalance_guard.is_over() || member.has_news() || *self.stop.borrow();
            self.run_shifts(&slots, slot_count, must_end).await?;
        }
        Ok(())
    }

    /// Logs an error if another member of the group mirrors a different source cluster or different topics.
    ///
    /// A process copies only the topics that it selects, and only in its slots. If the members disagree about the
    /// topics, nobody copies some of the partitions.
    async fn log_mismatched_members(&self, source_tag: &str) {
        let flow = self.context.flow;
        let topics_tag = topics_tag(flow);

        let group_ids = std::slice::from_ref(&flow.group_id);
        let described = self.context.target.describe_consumer_groups(group_ids).await;

        // If the group cannot be described, there are no members to check.
        let mut members = described
            .iter()
            .flat_map(|(_, group)| group)
            .flat_map(|group| &group.members);

        let has_other_source = |id: &str| id.contains(SOURCE_TAG_PREFIX) && !id.contains(source_tag);
        let has_other_topics = |id: &str| id.contains(TOPICS_TAG_PREFIX) && !id.ends_with(&topics_tag);

        if let Some(other) = members.clone().find(|member| has_other_source(&member.client_id)) {
            flow.gauge.count_errors(1);
            tracing::error!(
                "{flow}: a process on {} mirrors another source cluster under the same alias, so partitions of both \
                 wait until it stops; give each source its own alias",
                other.host.trim_start_matches('/')
            );
        } else if let Some(other) = members.find(|member| has_other_topics(&member.client_id)) {
            let host = other.host.trim_start_matches('/');
            let group = &flow.group_id;
            let target = &flow.target.alias;

            flow.gauge.count_errors(1);
            tracing::error!(
                "{flow}: a process on {host} shares group {group}, but has other topics in its file, so partitions of \
                 both wait until it stops; give all the same file, or each file its own {target}.group.id"
            );
        }
    }

    /// Runs one shift after another for the same slots, until `must_end` returns true.
    async fn run_shifts(&self, slots: &BTreeSet<i32>, slot_count: usize, must_end: impl Fn() -> bool) -> Result {
        let flow = self.context.flow;
        let mut topic_updates = self.topics.subscribe();
        let mut warnings = Warnings::default();
        let mut backoff = self.context.target.backoff();
        let mut partition_counts = HashMap::new();

        while !must_end() {
            let topics = topic_updates.borrow_and_update().clone();
            let shift_end = wait_for_shift_end(&mut topic_updates, &must_end);
            let Some(topics) = topics else {
                // There is nothing to copy until a survey has finished, which also completes `shift_end`.
                shift_end.await;
                continue;
            };
            log_new_partitions(flow, &topics, &mut partition_counts);

            let began = Instant::now();
            let shift = Shift::new(&self.context, &topics, slots, slot_count);
            match shift.run(shift_end).await {
                Err(e) if e.is_retriable() => {
                    if began.elapsed() > HEALTHY_SHIFT_DURATION {
                        warnings = Warnings::default();
                        backoff = self.context.target.backoff();
                    }
                    warnings.set(flow, [format!("{e}; starting again from the stored positions")]);
                    unless_stopped(&self.stop, backoff.wait()).await;

                    // A topic may have been deleted on either side, so the next shift waits for a new survey.
                    self.topics.send_replace(None);
                    self.context.survey_now.notify_one();
                }
                result => result?,
            }
        }
        Ok(())
    }
}

/// Makes the source's topics ready to be copied. If refreshing is disabled, their names are listed only once.
async fn list_and_prepare(
    survey: &mut TopicSurvey<'_>,
    cached_names: &mut Option<Vec<String>>,
    already_synced: &[MirroredTopic],
) -> Result<Vec<MirroredTopic>> {
    if cached_names.is_none() || survey.flow.refresh_topics.is_some() {
        *cached_names = Some(survey.list_names().await?);
    }

    let names = cached_names.as_deref().unwrap_or_default();
    survey.prepare(names, already_synced).await
}

/// Waits until the topics change, or until `must_end` returns true.
async fn wait_for_shift_end(topics: &mut watch::Receiver<Topics>, must_end: impl Fn() -> bool) {
    while !must_end() {
        if tokio::time::timeout(END_POLL_INTERVAL, topics.changed()).await.is_ok() {
            return;
        }
    }
}

/// Logs the partitions that topics have gained since `partition_counts` was last updated, and updates it.
fn log_new_partitions(flow: &Flow, topics: &[MirroredTopic], partition_counts: &mut HashMap<Arc<str>, i32>) {
    for MirroredTopic { name, partitions, .. } in topics {
        if let Some(previous_count) = partition_counts.insert(name.clone(), *partitions)
            && previous_count < *partitions
        {
            let added: Vec<_> = (previous_count..*partitions)
                .map(|number| TopicPartition::new(name.clone(), number))
                .collect();
            tracing::info!(
                "{flow}: topic {name} has the new {}",
                wording::list("partition", &added)
            );
        }
    }
}
