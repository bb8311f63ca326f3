//! Follows moves to their end. Kafka has no event for that, so this asks again and again.

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::waits::{brief, obstacle};
use kt_formats::wire::ErrorCode;
use tokio::time::{Instant, sleep};

use super::{Event, Mover, Stop};
use crate::plan::Change;
use crate::plan::replicas::Reassign;
use crate::reassign::planner::Move;
use crate::reassign::survey::{self, live_brokers};

pub const CALL_LIMIT: Duration = Duration::from_secs(10);
/// How long the cluster may be without an answer, as during the election of a controller.
const OUTAGE_LIMIT: Duration = Duration::from_secs(60);
/// How long a phase may be without progress until the user is told.
const STALL: Duration = Duration::from_secs(60);

/// Small partitions arrive at once, and large clusters must not be asked often.
async fn pause(since: Instant) {
    sleep((since.elapsed() / 4).clamp(Duration::from_millis(20), Duration::from_secs(1))).await;
}

/// Moves need all of their new replicas' brokers, and one of the old ones.
pub async fn check_brokers(admin: &Admin, moves: &[Move]) -> Result<(), Stop> {
    check(moves.iter(), &live_brokers(admin).await?.into_keys().collect())
}

fn check<'a>(moves: impl Iterator<Item = &'a Move>, live: &BTreeSet<i32>) -> Result<(), Stop> {
    let (mut down, mut stranded) = (BTreeSet::new(), Vec::new());
    for m in moves {
        // A new order of the same replicas takes effect at once.
        if m.gaining().next().is_some() || m.to.len() != m.from.len() {
            down.extend(m.to.iter().filter(|id| !live.contains(id)));
            stranded.extend((!m.from.iter().any(|id| live.contains(id))).then(|| m.topic_partition()));
        }
    }
    if !stranded.is_empty() {
        return Err(Stop::Failed(format!(
            "no broker that has {} is running, so there is nothing to copy from; start one, \
             or exclude the topic with --topics",
            brief(&stranded)
        )));
    }
    if down.is_empty() {
        Ok(())
    } else {
        Err(Stop::BrokersDown(down))
    }
}

/// Passes over a cluster that is away for a while.
struct Outage(Instant);

impl Outage {
    fn answer<T>(&mut self, answer: Result<T, ApiError>) -> Result<Option<T>, Stop> {
        match answer {
            Ok(answer) => {
                self.0 = Instant::now();
                Ok(Some(answer))
            }
            Err(e) if !e.is_retriable() => Err(e.into()),
            Err(_) if self.0.elapsed() < OUTAGE_LIMIT => Ok(None),
            Err(e) => Err(Stop::Failed(format!("the cluster does not respond: {}", obstacle(&e)))),
        }
    }
}

impl Mover<'_> {
    pub(super) async fn wait_for_others(&self) -> Result<(), Stop> {
        let (admin, since) = (self.admin.with_timeout(CALL_LIMIT), Instant::now());
        let mut outage = Outage(since);
        while !outage
            .answer(admin.list_partition_reassignments(None).await)?
            .is_some_and(|all| all.is_empty())
        {
            pause(since).await;
        }
        Ok(())
    }

    pub(super) async fn wait_for_phase(&mut self) -> Result<(), Stop> {
        let (admin, since, phase) = (
            self.admin.with_timeout(CALL_LIMIT),
            Instant::now(),
            self.memo.phase.clone(),
        );
        let later = self.progress.bytes_left - phase.iter().map(Move::bytes_to_copy).sum::<i64>();
        let (done_before, mut outage) = (self.progress.partitions_done, Outage(since));
        let mut stalls_at = Some(since + STALL);
        loop {
            self.report();
            pause(since).await;
            let both = tokio::try_join!(admin.list_partition_reassignments(None), live_brokers(&admin));
            let Some((mut moving, live)) = outage.answer(both)? else {
                continue;
            };
            let ours: HashSet<_> = phase.iter().map(Move::topic_partition).collect();
            moving.retain(|(tp, _)| ours.contains(tp));
            self.progress.partitions_done = done_before + phase.len() - moving.len();
            if moving.is_empty() {
                self.confirm(&admin, phase.clone(), done_before).await?;
                self.progress.bytes_left = later;
                self.report();
                return Ok(());
            }
            let is_moving: HashSet<_> = moving.iter().map(|(tp, _)| tp).collect();
            let running = || phase.iter().filter(|m| is_moving.contains(&m.topic_partition()));
            check(running(), &live.into_keys().collect())?;
            let copied = survey::progress(&admin, &moving).await;
            // Partitions grow while they move. The bar must not.
            let left = |m: &Move| Some(copied.get(&m.topic_partition())?.bytes_left.min(m.bytes_to_copy()));
            let left = running().map(left).sum::<Option<i64>>().map(|left| later + left);
            if let Some(left) = left.filter(|left| *left < self.progress.bytes_left) {
                (self.progress.bytes_left, stalls_at) = (left, Some(Instant::now() + STALL));
            } else if stalls_at.take_if(|at| Instant::now() >= *at).is_some() {
                self.note(format!(
                    "no progress for a minute in {}; the throttle may be lower than what is produced, or see kt status",
                    brief(&Vec::from_iter(moving.iter().map(|(tp, _)| tp)))
                ));
            }
        }
    }

    fn report(&mut self) {
        let (progress, seconds) = (&mut self.progress, self.began.elapsed().as_secs_f64());
        let speed = (progress.bytes - progress.bytes_left) as f64 / seconds;
        let speed = self
            .pace
            .throttle
            .filter(|_| speed == 0.0)
            .map_or(speed, |rate| rate as f64);
        progress.time_left = Duration::try_from_secs_f64(progress.bytes_left as f64 / speed).ok();
        (self.tell)(Event::Progress(*progress));
    }

    /// A move also ends when somebody cancels it, or deletes its topic.
    async fn confirm(&mut self, admin: &Admin, mut phase: Vec<Move>, done_before: usize) -> Result<(), Stop> {
        let since = Instant::now();
        loop {
            self.leave_out_gone(&mut phase).await?;
            self.progress.partitions_done = done_before + phase.len();
            if phase.is_empty() {
                return Ok(());
            }

            let now = Reassign::read(admin, &Vec::from_iter(phase.iter().map(Move::change))).await;
            let mut elsewhere = Vec::new();
            for (m, now) in phase.iter().zip(&now) {
                match now {
                    Ok(now) if now.target == m.to => {}
                    Err(e) if e.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return Err(e.clone().into()),
                    _ => elsewhere.push(m.topic_partition()),
                }
            }
            if elsewhere.is_empty() {
                return Ok(());
            }
            // Brokers hear of the end later than the controller.
            if since.elapsed() > CALL_LIMIT {
                return Err(Stop::Failed(format!(
                    "another client has cancelled or changed the move of {}",
                    brief(&elsewhere)
                )));
            }
            pause(since).await;
        }
    }
}
