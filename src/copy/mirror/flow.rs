//! Runs a flow: keeps its topics up to date, stays in its group, and starts a shift whenever either changes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::fetch::Start;
use kt_client::fetch::membership::{Change, Member};
use kt_formats::wire::ErrorCode;
use tokio::sync::{Notify, oneshot, watch};
use tokio::time::Instant;

use super::Flow;
use super::due::Due;
use super::shift::Shift;
use super::survey::{Mirrored, Survey};
use super::trouble::{self, Warnings, about, describe, passes};
use crate::{Result, error};

/// How often a shift looks whether a rebalance waits for it.
const GLANCE: Duration = Duration::from_millis(50);
/// How long leaving the group may take. Otherwise the others wait for the session to expire.
const FAREWELL: Duration = Duration::from_secs(2);
/// A shift that has lasted so long was no part of a series of failures.
const RECOVERED: Duration = Duration::from_secs(10);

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

pub(super) async fn run(flow: &Flow, stop: watch::Receiver<bool>) -> Result {
    let running = Running {
        flow,
        source: flow.source.admin().await?,
        target: flow.target.admin().await?,
        topics: watch::Sender::new(None),
        survey_now: Notify::new(),
        stop,
    };
    let watching = async {
        tokio::join!(
            trouble::watch(flow, &flow.source.alias, &running.source),
            trouble::watch(flow, &flow.target.alias, &running.target)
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

/// Closing a consumer blocks, for long if the coordinator is away.
async fn leave(member: Option<Member>) {
    let (done, is_done) = oneshot::channel::<()>();
    std::thread::spawn(move || drop((member, done)));
    let _ = tokio::time::timeout(FAREWELL, is_done).await;
}

struct Running<'a> {
    flow: &'a Flow,
    source: Admin,
    target: Admin,
    topics: watch::Sender<Topics>,
    /// Asks for a survey at once.
    survey_now: Notify,
    stop: watch::Receiver<bool>,
}

impl Running<'_> {
    /// Only ends with an error, and only before anything has been copied.
    async fn keep_topics(&self) -> Result {
        let flow = self.flow;
        let [mut refresh, mut configs, mut acls] =
            [flow.refresh_topics, flow.sync_configs, flow.sync_acls].map(Due::new);
        let (mut names, mut is_first) = (None, true);
        let (mut warnings, mut of_acls, mut backoff) = (Warnings::default(), Warnings::default(), trouble::backoff());
        // A flow that cannot store its positions leaves no copies of topics behind.
        self.survey_now.notified().await;
        loop {
            let mut survey = Survey::new(flow, &self.source, &self.target);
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
                    return Err(error(survey.problems.remove(0)));
                }
                Ok(topics) => topics,
                Err(e) if is_first && !passes(&e) => return Err(e),
                Err(e) => {
                    warnings.set(flow, [format!("cannot look for topics: {}", describe(&e))]);
                    backoff.pause().await;
                    continue;
                }
            };
            if topics.iter().all(|topic| flow.names.is_heartbeats(&topic.name)) && survey.problems.is_empty() {
                let alias = &flow.source.alias;
                survey
                    .problems
                    .push(format!("no topic of cluster {alias} matches 'topics' yet"));
            }
            warnings.set(flow, std::mem::take(&mut survey.problems));
            (is_first, backoff) = (false, trouble::backoff());
            let is_new = self.topics.send_if_modified(|current| {
                let is_new = current.as_deref() != Some(&topics);
                *current = Some(topics.into());
                is_new
            });
            if acls.take() || (is_new && flow.sync_acls.is_some()) {
                let failure = survey.sync_acls().await.err();
                let failure = failure.map(|e| format!("cannot copy the ACLs: {}", describe(&e)));
                of_acls.set(flow, failure);
            }
            let chores = [&refresh, &configs, &acls];
            tokio::select! {
                () = Due::first(&chores) => {}
                () = self.survey_now.notified() => {}
            }
        }
    }

    /// A connector creates topics with its own client, and writes with its worker's.
    async fn check_host(&self) -> Result {
        let workers = self.flow.target.producer().await?.cluster().await?;
        if workers.cluster_id != self.target.cluster().await?.cluster_id {
            return Err(error(
                "target.cluster.bootstrap.servers is not the cluster that the worker writes to",
            ));
        }
        Ok(())
    }

    /// Joins the group, and again after errors that pass.
    async fn take_part(&self, member: &mut Option<Member>) -> Result {
        let (flow, mut warnings, mut backoff) = (self.flow, Warnings::default(), trouble::backoff());
        loop {
            let attempt = async {
                let Some(slots) = unless_stopped(&self.stop, flow.offsets.ensure(&self.target))
                    .await
                    .transpose()?
                else {
                    return Ok(());
                };
                if flow.host.is_some() {
                    unless_stopped(&self.stop, self.check_host()).await.transpose()?;
                }
                self.survey_now.notify_one();
                if flow.host.is_some() {
                    let all = (0..).take(slots).collect();
                    return self.shifts(&all, slots, || *self.stop.borrow()).await;
                }
                // Nothing is read through the member, so it does not matter where it would start.
                let joined = Member::join(&flow.member, &[&flow.offsets.name], Some(Start::Offset(0)))?;
                self.work(member.insert(joined), slots).await
            };
            let problem = match attempt.await {
                Err(e) if e.code == ErrorCode::INCONSISTENT_GROUP_PROTOCOL => format!(
                    "waiting for MirrorMaker 2 to stop: its workers are in group {} of cluster {}",
                    flow.group_id, flow.target.alias
                ),
                Err(e) if passes(&e) => describe(&e),
                end => return end,
            };
            warnings.set(flow, [problem]);
            leave(member.take()).await;
            if unless_stopped(&self.stop, backoff.pause()).await.is_none() {
                return Ok(());
            }
        }
    }

    /// Works on each assignment until the mirror is stopped.
    async fn work(&self, member: &mut Member, slot_count: usize) -> Result {
        while let Some(change) = unless_stopped(&self.stop, member.changed()).await {
            let slots = match change {
                Some(Change::Assigned(slots)) => BTreeSet::from_iter(slots.iter().map(|(slot, _)| slot.partition)),
                Some(Change::Failed(e)) => return Err(about(format_args!("group {}", self.flow.group_id), &e)),
                None => return Err(error("the group's thread has stopped")),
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
        let (mut topics, mut warnings, mut backoff) =
            (self.topics.subscribe(), Warnings::default(), trouble::backoff());
        while !is_over() {
            let current = topics.borrow_and_update().clone();
            let end = async { while !is_over() && tokio::time::timeout(GLANCE, topics.changed()).await.is_err() {} };
            let Some(current) = current else {
                end.await;
                continue;
            };
            let began = Instant::now();
            let shift = Shift::new(self.flow, (&self.source, &self.target), &current, slots, slot_count);
            match shift.run(end).await {
                Err(e) if passes(&e) => {
                    if began.elapsed() > RECOVERED {
                        (warnings, backoff) = (Warnings::default(), trouble::backoff());
                    }
                    warnings.set(
                        self.flow,
                        [format!("{}; starting again from the stored positions", describe(&e))],
                    );
                    unless_stopped(&self.stop, backoff.pause()).await;
                    // A topic may be gone on either side.
                    self.topics.send_replace(None);
                    self.survey_now.notify_one();
                }
                end => end?,
            }
        }
        Ok(())
    }
}
