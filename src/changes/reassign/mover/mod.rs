//! Executes partition reassignments (*moves*) under a replication throttle, and cleans up however the run ends. The
//! moves are split into batches, called *phases*, which run one after the other.
//!
//! After a stop, the running phase is cancelled where that is safe, because without its throttle it would flood the
//! network. Finished phases stay. Planning again for the same goal finds the remaining moves, so only what has to be
//! cleaned up is saved in a file, the *memo*.
//!
//! Read `step` first: it decides the next step as a pure function, which `simulation` tests with seeded faults.
//! `reconcile` is the loop that reads the cluster and performs those steps. It uses `throttle` to set and restore the
//! throttles, and `progress` to report to the user. `ending` cleans up and reports, and `leaders` elects the
//! preferred leaders.

mod ending;
mod leaders;
mod progress;
mod reconcile;
#[cfg(test)]
mod simulation;
mod step;
mod throttle;

use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;
use std::time::{Duration, Instant};

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::brief;
use kt_common::command::Command;
use kt_common::identity::Identity;
use kt_formats::boxed;

use self::step::{Step, Task};
use super::cordons::Cordons;
use super::memo::{self, Memo, MemoFile, OpenError};
use super::planner::Move;
use super::replicas::Assignment;
use super::state::{ClusterState, Liveness};
use super::{control, phases, survey};
use crate::plan::Gate;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// How fast partitions are moved.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    /// The bytes per second that each broker may send, and receive.
    pub throttle: Option<i64>,
    /// How many partitions a broker sends or receives at once.
    pub phase_size: usize,
}

impl Default for Pace {
    fn default() -> Self {
        Self {
            throttle: None,
            phase_size: 20,
        }
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// The number of the current phase, counted from 1.
    pub phase: usize,
    pub phases: usize,
    pub partitions_done: usize,
    pub partitions: usize,
    pub bytes_left: i64,
    pub bytes: i64,
    /// An estimate from the speed so far.
    pub time_left: Option<Duration>,
}

#[derive(Clone, Debug)]
pub enum Event {
    Progress(Progress),
    /// A sentence for the user.
    Note(String),
}

/// Why not all partitions were moved.
#[derive(Clone, Debug)]
pub enum Stop {
    Interrupted,
    /// These brokers are needed for the moves, but are down.
    BrokersDown(BTreeSet<i32>),
    Failed(String),
}

impl From<ApiError> for Stop {
    fn from(e: ApiError) -> Self {
        Self::Failed(e.text().to_owned())
    }
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Interrupted => f.write_str("interrupted"),
            Self::BrokersDown(ids) => match ids.iter().collect::<Vec<_>>().as_slice() {
                [id] => write!(f, "broker {id} is down"),
                ids => write!(f, "brokers {} are down", brief(ids)),
            },
            Self::Failed(why) => f.write_str(why),
        }
    }
}

#[derive(Debug)]
pub struct Report {
    pub progress: Progress,
    pub stop: Option<Stop>,
    /// One sentence for each thing that could not be cleaned up. The next run tries again.
    pub left_over: Vec<String>,
}

/// How the moves are run, and what else must be true at the end, such as that a decommissioned broker is empty.
#[derive(Default)]
#[non_exhaustive]
pub struct Options<'a> {
    pub pace: Pace,
    /// These brokers must end without replicas.
    pub drained: BTreeSet<i32>,
    /// These brokers must end without leaders.
    pub demoted: BTreeSet<i32>,
    /// Whether each partition must end with its preferred leader.
    pub elects_preferred: bool,
    /// The topics that these three demands apply to, including any created during the run. `None` means all.
    pub topics: Option<&'a (dyn Fn(&str) -> bool + Sync)>,
    /// The replicas that further partitions must have at the end. Some of them may be moving already.
    pub expected: Assignment,
    /// After this time, the current phase is left running under its throttle.
    pub time_limit: Option<Duration>,
}

impl Options<'_> {
    pub fn at(pace: Pace) -> Self {
        Self {
            pace,
            ..Self::default()
        }
    }

    fn covers(&self, topic: &str) -> bool {
        self.topics.is_none_or(|covers| covers(topic))
    }
}

impl fmt::Debug for Options<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("pace", &self.pace)
            .finish_non_exhaustive()
    }
}

/// How the moves of a run have ended, which decides what is cleaned up.
#[derive(Debug)]
enum Ending {
    Completed,
    Stopped(Stop),
    TimedOut,
}

struct Mover<'a> {
    admin: &'a Admin,
    options: &'a Options<'a>,
    /// The running phase, and those that are still to come.
    task: Task,
    /// Moves of an earlier run that wait for a broker which is down. This run does not wait for them, but keeps their
    /// throttles, and keeps them in the memo. Until `resume` has examined the moves of the earlier run, all of them are
    /// here, so that a run which fails before then does not drop them from the memo.
    blocked_moves: Vec<Move>,
    /// All moves of this run, to compare with the cluster at its end.
    planned: Vec<Move>,
    throttling: throttle::Throttling,
    memo: Memo,
    /// Where `memo` is saved. `None` if there is no writable directory for it.
    file: Option<MemoFile>,
    on_event: &'a (dyn Fn(Event) + Sync),
    meter: progress::Meter,
}

/// Whether a move of this cluster was killed, and has left something to clean up. [`run`] does that.
///
/// # Errors
/// No broker responds.
#[boxed]
pub async fn is_abandoned(admin: &Admin, dir: &Path) -> Result<bool, ApiError> {
    if !memo::has_any(dir) {
        return Ok(false);
    }
    let name = memo::name_for(dir, &Identity::read_all(admin).await?);
    let live = survey::live_brokers(admin).await?.into_keys().collect();
    Ok(MemoFile::is_abandoned(dir, &name, &live))
}

/// Gives another `kt` on this machine the time to end, after its moves were cancelled.
#[boxed]
pub async fn await_other_mover(admin: &Admin, dir: &Path) -> Result<(), ApiError> {
    const POLL_INTERVAL: Duration = Duration::from_millis(200);

    let name = memo::name_for(dir, &Identity::read_all(admin).await?);
    let deadline = Instant::now() + reconcile::RECHECK_LIMIT + REQUEST_TIMEOUT;

    // This polls, because a blocking wait for the lock could not time out.
    while matches!(MemoFile::open(dir, &name), Err(OpenError::Refused(_))) && Instant::now() < deadline {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Executes the moves, unless `stop` resolves first. It begins by waiting for reassignments that are already running.
/// What has to be cleaned up is saved in `dir`, so that the next call can do it if this process is killed.
pub async fn run(
    admin: &Admin,
    moves: Vec<Move>,
    pace: Pace,
    dir: Option<&Path>,
    on_event: &(dyn Fn(Event) + Sync),
    stop: impl Future<Output = ()>,
) -> Report {
    reach(admin, moves, &Options::at(pace), dir, on_event, stop).await
}

/// Like [`run`], but succeeds only if everything that `options` demands holds as well.
pub async fn reach(
    admin: &Admin,
    moves: Vec<Move>,
    options: &Options<'_>,
    dir: Option<&Path>,
    on_event: &(dyn Fn(Event) + Sync),
    stop: impl Future<Output = ()>,
) -> Report {
    let mut mover = Mover {
        admin,
        options,
        task: Task::default(),
        blocked_moves: Vec::new(),
        planned: moves.clone(),
        throttling: throttle::Throttling::default(),
        memo: Memo::default(),
        file: None,
        on_event,
        meter: progress::Meter::new(moves.len()),
    };

    let limit = options.time_limit.unwrap_or(Duration::MAX);
    let ending = tokio::select! {
        biased;
        () = stop => Ending::Stopped(Stop::Interrupted),
        result = tokio::time::timeout(limit, mover.move_all(moves, dir)) => match result {
            Ok(Ok(())) => Ending::Completed,
            Ok(Err(why)) => Ending::Stopped(why),
            Err(_elapsed) => Ending::TimedOut,
        },
    };

    match ending {
        Ending::Completed => mover.finish(None).await,
        Ending::Stopped(why) => mover.finish(Some(why)).await,
        Ending::TimedOut => mover.leave_running().await,
    }
}

/// Checks that nothing keeps these moves from starting. This is for dry runs, and for callers that start all moves at
/// once.
#[boxed]
pub async fn check(admin: &Admin, moves: &[Move]) -> Result<(), Stop> {
    let topics = moves.iter().map(|planned| planned.topic.clone()).collect();
    let mut state = ClusterState::read(admin, Some(&topics), Liveness::Probed).await?;
    state.cordons = Cordons::read(admin).await?;

    if let Some(obstacle) = step::missing_brokers(moves.iter(), &state) {
        return Err(obstacle.into());
    }

    match step::start(moves, &state) {
        Step::Abort(obstacle) => Err(obstacle.into()),
        _ => Ok(()),
    }
}

impl Mover<'_> {
    fn tell_user(&self, text: String) {
        (self.on_event)(Event::Note(text));
    }

    /// A command for the user, on this cluster. `words` come after `kt`.
    fn suggestion(&self, words: &str) -> Command {
        Gate::consent(self.admin).on_cluster(Command::new(words))
    }

    fn continue_without_file(&mut self, why: &dyn fmt::Display) {
        self.file = None;
        self.tell_user(format!(
            "warning: the state of this move cannot be saved, so a crash would leave its throttles: {why}"
        ));
    }

    fn save_memo(&mut self) {
        self.memo.phase = [&self.task.phase[..], &self.blocked_moves].concat();

        if let Some(Err(e)) = self.file.as_ref().map(|file| file.save(&self.memo)) {
            self.continue_without_file(&e);
        }
    }

    #[boxed]
    async fn move_all(&mut self, mut moves: Vec<Move>, dir: Option<&Path>) -> Result<(), Stop> {
        self.task.identity = Identity::read_all(self.admin).await?;
        self.task.expected.clone_from(&self.options.expected);
        self.open_memo(dir)?;
        self.forget_recreated_topics();
        self.record_identity(&moves);
        self.blocked_moves.clone_from(&self.memo.phase);

        // A move back to a moving partition's original brokers needs no copying. Cancelling the running move does it.
        let done_by_cancelling = control::perform_by_cancelling(self.admin, &mut moves).await?;
        self.resume(&moves).await?;
        self.planned.extend_from_slice(&self.task.phase);
        self.task.pending = phases::split(moves, &self.options.pace).into();
        self.meter.begin(&self.task, done_by_cancelling);

        if !self.task.phase.is_empty() {
            self.tell_user(format!(
                "resuming: {} of an earlier run still moving",
                self.task.phase.len()
            ));
            self.set_throttles(&self.task.phase.clone()).await?;
        }
        self.reconcile().await
    }

    /// Locks the cluster's memo file in `dir`, and loads what an earlier run has left in it.
    fn open_memo(&mut self, dir: Option<&Path>) -> Result<(), Stop> {
        if let Some(dir) = dir {
            match MemoFile::open(dir, &memo::name_for(dir, &self.task.identity)) {
                Ok((file, memo)) => {
                    self.file = Some(file);
                    self.memo = memo;
                }
                Err(OpenError::Refused(why)) => return Err(Stop::Failed(why)),
                Err(OpenError::Unwritable(e)) => self.continue_without_file(&format!("{}: {e}", dir.display())),
            }
        }
        Ok(())
    }

    /// Drops the saved moves and throttles of each topic that has been deleted and created again since the earlier run,
    /// because they do not apply to the new topic.
    fn forget_recreated_topics(&mut self) {
        if let Some(earlier) = self.memo.identity.take() {
            let topics = earlier
                .topics
                .keys()
                .filter(|topic| earlier.is_replaced(topic, &self.task.identity));
            let replaced: BTreeSet<_> = topics.cloned().collect();

            self.memo.phase.retain(|planned| !replaced.contains(&planned.topic));
            self.forget_throttles(&replaced);
        }
    }

    /// Records the ids of the topics that are moved in the memo, so that a later run can detect a recreated topic.
    fn record_identity(&mut self, moves: &[Move]) {
        let topics = moves
            .iter()
            .chain(&self.memo.phase)
            .map(|planned| planned.topic.clone());
        self.memo.identity = Some(self.task.identity.narrowed(&topics.collect()));
    }

    /// Takes over the moves of an earlier run that are still running. If there are new `moves`, any that wait for a
    /// dead broker stay in `blocked_moves`, so that they do not block the new work.
    async fn resume(&mut self, moves: &[Move]) -> Result<(), Stop> {
        if self.blocked_moves.is_empty() {
            return Ok(());
        }

        let topics = self.blocked_moves.iter().map(|planned| planned.topic.clone()).collect();
        let state = ClusterState::read(self.admin, Some(&topics), Liveness::ByMetadata).await?;
        self.blocked_moves
            .retain(|planned| state.is_moving_to(&planned.topic_partition(), &planned.to));

        let resumed = self.blocked_moves.extract_if(.., |planned| {
            moves.is_empty() || !state.is_blocked(&planned.topic_partition())
        });
        self.task.phase = resumed.collect();
        Ok(())
    }
}

fn partition_names(moves: &[Move]) -> String {
    let partitions: Vec<_> = moves.iter().map(Move::topic_partition).collect();
    brief(&partitions)
}

impl Report {
    /// Sentences that say why the run ended early, how far it came, and what it left behind. Empty if all went well.
    pub fn troubles(&self) -> Vec<String> {
        let is_cleaned_up = self.left_over.is_empty();
        if self.stop.is_none() && is_cleaned_up {
            return Vec::new();
        }

        // If the cleanup is incomplete, the other partitions may still be moving.
        let done = self.progress.partitions_done;
        let rest = if is_cleaned_up && done < self.progress.partitions {
            "; the others are where they were"
        } else {
            ""
        };
        let total = kt_common::words::count(self.progress.partitions, "partition");

        let mut sentences: Vec<String> = self.stop.iter().map(ToString::to_string).collect();
        sentences.push(format!("moved {done} of {total}{rest}"));
        sentences.extend(self.left_over.iter().cloned());
        sentences
    }
}
