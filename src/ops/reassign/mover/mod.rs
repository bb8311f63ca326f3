//! Makes moves in phases, under a throttle, and cleans up however that ends.
//!
//! `reconcile` reads the cluster, asks `step` what to do, and does it, until the goal holds. After a stop, the phase that
//! was running is cancelled where that is safe: without its throttle, it would flood the network. The phases before it
//! stay. So planning again for the same goal finds what is left, and only the cleaning up needs a file.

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
use kt_formats::boxed;

use self::step::{Step, Task};
use super::memo::{self, Memo, MemoFile, Unopened};
use super::planner::Move;
use super::state::{ClusterState, Liveness};
use super::{control, phases, survey};
use crate::identity::Identity;
use crate::plan::replicas::Assignment;

const CALL_LIMIT: Duration = Duration::from_secs(10);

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
    /// From 1.
    pub phase: usize,
    pub phases: usize,
    pub partitions_done: usize,
    pub partitions: usize,
    pub bytes_left: i64,
    pub bytes: i64,
    /// At the speed so far.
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
    /// Brokers that the moves need.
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
            Self::BrokersDown(ids) => match Vec::from_iter(ids).as_slice() {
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
    /// What could not be cleaned up, in a sentence each. The next move does it.
    pub left_over: Vec<String>,
}

/// What a goal demands besides its moves.
#[doc(hidden)]
#[derive(Default)]
#[non_exhaustive]
pub struct Options<'a> {
    pub pace: Pace,
    /// These brokers must end without replicas.
    pub drained: BTreeSet<i32>,
    /// These brokers must end without leaders.
    pub demoted: BTreeSet<i32>,
    /// The topics that those two apply to, including any that are created meanwhile. `None` means all.
    pub topics: Option<&'a (dyn Fn(&str) -> bool + Sync)>,
    /// Where further partitions must end. Some may be on their way already.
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

struct Mover<'a> {
    admin: &'a Admin,
    options: &'a Options<'a>,
    task: Task,
    /// Moves of an earlier run that wait for a broker. They keep their throttles, and their place in the file.
    parked: Vec<Move>,
    throttling: throttle::Throttling,
    memo: Memo,
    file: Option<MemoFile>,
    tell: &'a (dyn Fn(Event) + Sync),
    meter: progress::Meter,
}

/// Whether a move of this cluster was killed, and has left something to clean up. [`run`] does that.
///
/// # Errors
/// No broker answers.
#[doc(hidden)]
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
#[doc(hidden)]
#[boxed]
pub async fn await_other_mover(admin: &Admin, dir: &Path) -> Result<(), ApiError> {
    const POLL_INTERVAL: Duration = Duration::from_millis(200);

    let name = memo::name_for(dir, &Identity::read_all(admin).await?);
    let deadline = Instant::now() + reconcile::RECHECK_LIMIT + CALL_LIMIT;

    // A wait for the lock itself could not be given up.
    while matches!(MemoFile::open(dir, &name), Err(Unopened::Refused(_))) && Instant::now() < deadline {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Makes the moves, until `stop` resolves. First it waits for those that are running. `dir` keeps what has to be cleaned
/// up, also for the next call if this one never returns.
pub async fn run(
    admin: &Admin,
    moves: Vec<Move>,
    pace: Pace,
    dir: Option<&Path>,
    tell: &(dyn Fn(Event) + Sync),
    stop: impl Future<Output = ()>,
) -> Report {
    reach(admin, moves, &Options::at(pace), dir, tell, stop).await
}

/// Like [`run`], and succeeds only if the whole goal holds.
#[doc(hidden)]
pub async fn reach(
    admin: &Admin,
    moves: Vec<Move>,
    options: &Options<'_>,
    dir: Option<&Path>,
    tell: &(dyn Fn(Event) + Sync),
    stop: impl Future<Output = ()>,
) -> Report {
    let mut mover = Mover {
        admin,
        options,
        task: Task::default(),
        parked: Vec::new(),
        throttling: throttle::Throttling::default(),
        memo: Memo::default(),
        file: None,
        tell,
        meter: progress::Meter::new(moves.len()),
    };

    let limit = options.time_limit.unwrap_or(Duration::MAX);
    let end = tokio::select! {
        biased;
        () = stop => Ok(Err(Stop::Interrupted)),
        end = tokio::time::timeout(limit, mover.move_all(moves, dir)) => end,
    };

    match end {
        Ok(end) => mover.finish(end.err()).await,
        Err(_) => Report {
            progress: mover.meter.progress,
            stop: Some(Stop::Failed("the time limit is over".to_owned())),
            left_over: vec!["the moves that have started continue, with their throttles".to_owned()],
        },
    }
}

/// Finds what would keep these moves from starting, for a dry run, and for a caller that starts them all at once.
#[doc(hidden)]
#[boxed]
pub async fn check(admin: &Admin, moves: &[Move]) -> Result<(), Stop> {
    let topics = moves.iter().map(|m| m.topic.clone()).collect();
    let mut state = ClusterState::read(admin, Some(&topics), Liveness::Probed).await?;
    state.cordoned = survey::cordoned(admin).await?;

    match (step::missing_brokers(moves.iter(), &state), step::start(moves, &state)) {
        (Some(obstacle), _) | (None, Step::Abort(obstacle)) => Err(obstacle.into()),
        _ => Ok(()),
    }
}

impl Mover<'_> {
    fn note(&self, text: String) {
        (self.tell)(Event::Note(text));
    }

    fn without_file(&mut self, why: &dyn fmt::Display) {
        self.file = None;
        self.note(format!(
            "warning: the state of this move cannot be saved, so a crash would leave its throttles: {why}"
        ));
    }

    fn save(&mut self) {
        self.memo.phase = [&self.task.phase[..], &self.parked].concat();

        if let Some(Err(e)) = self.file.as_ref().map(|file| file.save(&self.memo)) {
            self.without_file(&e);
        }
    }

    #[boxed]
    async fn move_all(&mut self, mut moves: Vec<Move>, dir: Option<&Path>) -> Result<(), Stop> {
        self.task.identity = Identity::read_all(self.admin).await?;
        self.task.expected.clone_from(&self.options.expected);
        self.open_memo(dir, &moves)?;

        let cancelled = control::turn_back(self.admin, &mut moves).await?;
        self.resume(&moves).await?;
        self.task.pending = phases::split(moves, &self.options.pace).into();
        self.meter.begin(&self.task, cancelled);

        if !self.task.phase.is_empty() {
            self.note(format!(
                "resuming: {} of an earlier run still moving",
                self.task.phase.len()
            ));
            self.set_throttles(&self.task.phase.clone()).await?;
        }
        self.reconcile().await
    }

    fn open_memo(&mut self, dir: Option<&Path>, moves: &[Move]) -> Result<(), Stop> {
        if let Some(dir) = dir {
            match MemoFile::open(dir, &memo::name_for(dir, &self.task.identity)) {
                Ok((file, memo)) => (self.file, self.memo) = (Some(file), memo),
                Err(Unopened::Refused(why)) => return Err(Stop::Failed(why)),
                Err(Unopened::Unwritable(e)) => self.without_file(&format!("{}: {e}", dir.display())),
            }
        }

        // What an earlier run has noted of a topic does not apply to a new one of that name.
        if let Some(earlier) = self.memo.identity.take() {
            let topics = earlier
                .topics
                .keys()
                .filter(|topic| earlier.is_replaced(topic, &self.task.identity));
            let replaced: BTreeSet<_> = topics.cloned().collect();

            self.memo.phase.retain(|m| !replaced.contains(&m.topic));
            self.forget_throttles(&replaced);
        }

        let topics = moves.iter().chain(&self.memo.phase).map(|m| m.topic.clone());
        self.memo.identity = Some(self.task.identity.narrowed(&topics.collect()));
        self.parked.clone_from(&self.memo.phase);
        Ok(())
    }

    /// Takes over the phase of an earlier run. Its moves that wait for a dead broker must not block other work.
    async fn resume(&mut self, moves: &[Move]) -> Result<(), Stop> {
        if self.parked.is_empty() {
            return Ok(());
        }

        let topics = self.parked.iter().map(|m| m.topic.clone()).collect();
        let state = ClusterState::read(self.admin, Some(&topics), Liveness::ByMetadata).await?;
        self.parked.retain(|m| state.is_moving_to(&m.topic_partition(), &m.to));

        let resumed = self
            .parked
            .extract_if(.., |m| moves.is_empty() || !state.is_blocked(&m.topic_partition()));
        self.task.phase = resumed.collect();
        Ok(())
    }

    /// Cancels what may be cancelled, and cleans up.
    #[boxed]
    async fn finish(&mut self, mut stop: Option<Stop>) -> Report {
        let has_moved_all =
            self.task.current().is_none() && self.meter.has_begun && !matches!(stop, Some(Stop::Interrupted));
        let mut left_over = Vec::new();

        self.task.is_stopping = true;
        if !self.task.phase.is_empty() {
            match self.reconcile().await {
                Err(why) => left_over.push(format!("partitions may still be moving, with their throttles: {why}")),
                Ok(()) if self.task.phase.is_empty() => {}
                Ok(()) => left_over.push(format!(
                    "the move of {} continues, with its throttle: {}",
                    names(&self.task.phase),
                    control::LAST_COPY
                )),
            }
        }
        if !self.parked.is_empty() {
            self.note(format!(
                "warning: an earlier move of {} has not finished, so the throttles stay",
                names(&self.parked)
            ));
        }

        left_over.extend(self.restore_throttles(|_| true).await);
        if has_moved_all {
            left_over.extend(self.elect_leaders().await.err());
            stop = stop.or(self.demote().await.err());
        }
        self.save();

        Report {
            progress: self.meter.progress,
            stop,
            left_over,
        }
    }
}

fn names(moves: &[Move]) -> String {
    brief(&Vec::from_iter(moves.iter().map(Move::topic_partition)))
}

impl Report {
    /// Why it has ended early, how far it has come, and what it has left behind. Empty if all went well.
    pub fn troubles(&self) -> Vec<String> {
        let rest = match (&self.stop, self.left_over.is_empty()) {
            (None, true) => return Vec::new(),
            (_, true) if self.progress.partitions_done < self.progress.partitions => "; the others are where they were",
            _ => "",
        };
        let (done, all) = (
            self.progress.partitions_done,
            crate::words::count(self.progress.partitions, "partition"),
        );
        let why = self.stop.iter().map(ToString::to_string);
        why.chain([format!("moved {done} of {all}{rest}")])
            .chain(self.left_over.iter().cloned())
            .collect()
    }
}
