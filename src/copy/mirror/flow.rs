//! Runs a flow: keeps its topics up to date, stays in its group, and starts a shift whenever either changes.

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
use super::shift::{Shift, Workplace};
use super::survey::{Mirrored, Survey};
use super::trouble::{self, Warnings};
use crate::error::{Error, Result, refused};

/// How often a shift looks whether a rebalance waits for it.
const GLANCE: Duration = Duration::from_millis(50);
/// A shift that has lasted so long was no part of a series of failures.
const RECOVERED: Duration = Duration::from_secs(10);

/// Begins the end of a member's `client.id`, by which the others see its choice of topics.
const CHOICE: &str = "-topics-";

/// The same for its source cluster. It comes before [`CHOICE`].
const SOURCE: &str = "-source-";

fn choice_mark(flow: &Flow) -> String {
    format!("{CHOICE}{:08x}", flow.choice)
}

/// `None` until the next survey is done.
type Topics = Option<Arc<[Mirrored]>>;

pub(super) async fn stopped(mut stop: watch::Receiver<bool>) {
    let _ = stop.wait_for(|is_stopped| *is_stopped).await;
}

/// Returns `None` if the mirror is stopped first.
pub(super) async fn unless_stopped<T>(stop: &watch::Receiver<bool>, work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        () = stopped(stop.clone()) => None,
        done = work => Some(done),
    }
}

#[boxed(?Send)]
pub(super) async fn run(flow: &Flow, stop: watch::Receiver<bool>) -> Result {
    let running = Running {
        place: Workplace {
            flow,
            source: flow.source.admin().await?,
            target: flow.target.admin().await?,
            survey_now: Notify::new(),
            first_topics: OnceCell::new(),
        },
        topics: watch::Sender::new(None),
        stop,
    };
    let watching = async {
        tokio::join!(
            trouble::watch(flow, &flow.source.alias, &running.place.source),
            trouble::watch(flow, &flow.target.alias, &running.place.target),
            running.measure()
        );
        Ok(())
    };
    let mut member = None;
    let end = tokio::select! {
        end = running.take_part(&mut member) => end,
        end = running.keep_topics() => end,
        end = watching => end,
    };
    leave(member).await;
    end
}

async fn leave(member: Option<WorkGroup>) {
    if let Some(member) = member {
        member.leave().await;
    }
}

struct Running<'a> {
    place: Workplace<'a>,
    topics: watch::Sender<Topics>,
    stop: watch::Receiver<bool>,
}

impl Running<'_> {
    async fn measure(&self) {
        let gauge = &self.place.flow.gauge;
        while gauge.is_shown() {
            gauge.sample(&self.place.source).await;
            gauge.complete(gauge.reached_ms());
        }
    }

    async fn source_mark(&self) -> Result<String> {
        let id = self
            .place
            .source
            .cluster()
            .await?
            .cluster_id
            .clone()
            .unwrap_or_default();
        Ok(format!("{SOURCE}{:08x}", crc32c::crc32c(id.as_bytes())))
    }

    /// Each process copies only its own topics in its slots, so with different ones, some partitions are nobody's.
    async fn check_fellows(&self, source_mark: &str) {
        let (flow, own) = (self.place.flow, choice_mark(self.place.flow));
        let described = self
            .place
            .target
            .describe_consumer_groups(std::slice::from_ref(&flow.group_id))
            .await;
        let mut members = described
            .iter()
            .flat_map(|(_, group)| group)
            .flat_map(|group| &group.members);

        if let Some(other) = members
            .clone()
            .find(|member| member.client_id.contains(SOURCE) && !member.client_id.contains(source_mark))
        {
            flow.gauge.count_errors(1);
            tracing::error!(
                "{flow}: a process on {} mirrors another source cluster under the same alias, so partitions of both wait \
                 until it stops; give each source its own alias",
                other.host.trim_start_matches('/')
            );
        } else if let Some(other) =
            members.find(|member| member.client_id.contains(CHOICE) && !member.client_id.ends_with(&own))
        {
            let (host, group, target) = (other.host.trim_start_matches('/'), &flow.group_id, &flow.target.alias);
            flow.gauge.count_errors(1);
            tracing::error!(
                "{flow}: a process on {host} shares group {group}, but has other topics in its file, so partitions of both wait \
                 until it stops; give all the same file, or each file its own {target}.group.id"
            );
        }
    }

    /// Only ends with an error, and only before anything has been copied.
    async fn keep_topics(&self) -> Result {
        let flow = self.place.flow;
        let [mut refresh, mut configs, mut acls] =
            [flow.refresh_topics, flow.sync_configs, flow.sync_acls].map(Due::new);
        // One task of several cannot tell that nothing at all can be copied.
        let (mut names, mut is_first) = (None, flow.own_partitions.as_ref().is_none_or(Share::is_whole));
        let (mut warnings, mut of_acls, mut backoff) =
            (Warnings::default(), Warnings::default(), self.place.target.backoff());
        // A flow that cannot store its positions leaves no copies of topics behind.
        self.place.survey_now.notified().await;
        loop {
            let mut survey = Survey::new(flow, &self.place.source, &self.place.target);
            let known = self.topics.borrow().clone();
            refresh.take();
            let syncs_configs = configs.take();
            let round = async {
                if names.is_none() || flow.refresh_topics.is_some() {
                    names = Some(survey.names().await?);
                }
                let unchanged = known.as_deref().filter(|_| !syncs_configs);
                survey
                    .prepare(names.as_deref().unwrap_or_default(), unchanged.unwrap_or_default())
                    .await
            };
            let topics = match round.await {
                Ok(topics) if is_first && topics.is_empty() && !survey.problems.is_empty() => {
                    return Err(refused(survey.problems.remove(0)));
                }
                Ok(topics) => topics,
                Err(e) if is_first && !e.is_retriable() => return Err(e),
                Err(e) => {
                    warnings.set(flow, [format!("cannot discover topics: {e}")]);
                    backoff.wait().await;
                    continue;
                }
            };
            let has_none = topics.iter().all(|topic| flow.names.is_heartbeats(&topic.name));
            if has_none && survey.problems.is_empty() && flow.own_partitions.is_none() {
                survey.note_no_match();
            }
            warnings.set(flow, std::mem::take(&mut survey.problems));
            (is_first, backoff) = (false, self.place.target.backoff());
            let is_new = self.topics.send_if_modified(|current| {
                let is_new = current.as_deref() != Some(&topics);
                let topics = Arc::<[Mirrored]>::from(topics);
                self.place.first_topics.get_or_init(|| topics.clone());
                *current = Some(topics);
                is_new
            });
            if acls.take() || (is_new && flow.sync_acls.is_some()) {
                let failure = survey.sync_acls().await.err();
                let failure = failure.map(|e| format!("cannot copy the ACLs: {e}"));
                of_acls.set(flow, failure);
            }
            let chores = [&refresh, &configs, &acls];
            tokio::select! {
                () = Due::first(&chores) => {}
                () = self.place.survey_now.notified() => {}
            }
        }
    }

    /// A connector creates topics with its own client, and writes with its worker's.
    async fn check_host(&self) -> Result {
        let workers = self.place.flow.target.producer().await?.cluster().await?;
        if workers.cluster_id != self.place.target.cluster().await?.cluster_id {
            return Err(refused(
                "target.cluster.bootstrap.servers is not the cluster that the worker writes to",
            ));
        }
        Ok(())
    }

    /// Joins the group, and again after retriable errors.
    async fn take_part(&self, member: &mut Option<WorkGroup>) -> Result {
        let (flow, mut warnings, mut backoff) = (self.place.flow, Warnings::default(), self.place.target.backoff());
        loop {
            let attempt = async {
                let Some(slots) = unless_stopped(&self.stop, flow.offsets.ensure(&self.place.target))
                    .await
                    .transpose()?
                else {
                    return Ok(());
                };
                unless_stopped(&self.stop, flow.offsets.check_compaction(&self.place.target))
                    .await
                    .transpose()?;
                if flow.host.is_some() {
                    unless_stopped(&self.stop, self.check_host()).await.transpose()?;
                }
                self.place.survey_now.notify_one();
                if flow.host.is_some() {
                    let all = (0..).take(slots).collect();
                    return self.shifts(&all, slots, || *self.stop.borrow()).await;
                }
                let Some(source_mark) = unless_stopped(&self.stop, self.source_mark()).await.transpose()? else {
                    return Ok(());
                };

                let mut props = flow.target.consumer.clone();
                props.set(
                    "client.id",
                    props.get("client.id").unwrap_or_default().to_owned() + &source_mark + &choice_mark(flow),
                );
                let joined = WorkGroup::join(&props, &flow.group_id, &flow.offsets.name)?;
                self.work(member.insert(joined), &source_mark).await
            };
            let problem = match attempt.await {
                Err(Error::Kafka(e)) if e.code == ErrorCode::INCONSISTENT_GROUP_PROTOCOL => format!(
                    "waiting for MirrorMaker 2 to stop: its workers are in group {} of cluster {}",
                    flow.group_id, flow.target.alias
                ),
                Err(e) if e.is_retriable() => e.to_string(),
                end => return end,
            };
            warnings.set(flow, [problem]);
            leave(member.take()).await;
            if unless_stopped(&self.stop, backoff.wait()).await.is_none() {
                return Ok(());
            }
        }
    }

    /// Works on each assignment until the mirror is stopped.
    async fn work(&self, member: &mut WorkGroup, source_mark: &str) -> Result {
        while let Some(slots) = unless_stopped(&self.stop, member.next_assignment()).await {
            let slots = slots.map_err(|e| e.about(format_args!("group {}", self.place.flow.group_id)))?;
            self.place.flow.gauge.assign([]);
            // The topic may have got more partitions.
            let asked = async {
                tokio::join!(
                    self.place.flow.offsets.ensure(&self.place.target),
                    self.check_fellows(source_mark)
                )
                .0
            };
            let Some(slot_count) = unless_stopped(&self.stop, asked).await.transpose()? else {
                break;
            };
            // A rebalance waits for the turn, so the next owner finds the positions stored.
            let Some(turn) = member.turn().filter(|_| !slots.is_empty()) else {
                continue;
            };
            let is_over = || turn.is_over() || member.has_news() || *self.stop.borrow();
            self.shifts(&slots, slot_count, is_over).await?;
        }
        Ok(())
    }

    async fn shifts(&self, slots: &BTreeSet<i32>, slot_count: usize, is_over: impl Fn() -> bool) -> Result {
        let (mut topics, mut warnings, mut backoff) = (
            self.topics.subscribe(),
            Warnings::default(),
            self.place.target.backoff(),
        );
        let mut counts = HashMap::new();
        while !is_over() {
            let current = topics.borrow_and_update().clone();
            let end = async { while !is_over() && tokio::time::timeout(GLANCE, topics.changed()).await.is_err() {} };
            let Some(current) = current else {
                end.await;
                continue;
            };
            for Mirrored { name, partitions, .. } in current.iter() {
                if let Some(before) = counts
                    .insert(name.clone(), *partitions)
                    .filter(|before| before < partitions)
                {
                    let new = Vec::from_iter((before..*partitions).map(|n| TopicPartition::new(name.clone(), n)));
                    tracing::info!(
                        "{}: topic {name} has the new {}",
                        self.place.flow,
                        wording::list("partition", &new)
                    );
                }
            }
            let began = Instant::now();
            let shift = Shift::new(&self.place, &current, slots, slot_count);
            match shift.run(end).await {
                Err(e) if e.is_retriable() => {
                    if began.elapsed() > RECOVERED {
                        (warnings, backoff) = (Warnings::default(), self.place.target.backoff());
                    }
                    warnings.set(
                        self.place.flow,
                        [format!("{e}; starting again from the stored positions")],
                    );
                    unless_stopped(&self.stop, backoff.wait()).await;
                    // A topic may be gone on either side.
                    self.topics.send_replace(None);
                    self.place.survey_now.notify_one();
                }
                end => end?,
            }
        }
        Ok(())
    }
}
