//! Makes moves in phases, under a throttle, and cleans up however that ends.
//!
//! After a stop, the phase that was running is cancelled: without its throttle, it would flood the network. The phases
//! before it stay. So planning again for the same goal finds what is left, and only the cleaning up needs a file.

mod throttle;
mod topics;
mod waiting;

use std::collections::{BTreeSet, HashSet};
use std::fmt;
use std::path::Path;
use std::time::Duration;

use bytesize::ByteSize;
use kt_client::ApiError;
use kt_client::admin::{Admin, ElectionType};
use kt_client::waits::brief;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::memo::{self, Memo, MemoFile, Unopened};
use super::phases::{self, Side};
use super::planner::Move;
use super::survey;
use crate::identity::Identity;
use crate::plan::leaders::ElectLeaders;
use crate::plan::replicas::Reassign;
use crate::plan::{self, Gate, Plan};

/// How long a new replica may take to become electable.
const ELECTION_LIMIT: Duration = Duration::from_secs(10);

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

struct Mover<'a> {
    admin: &'a Admin,
    pace: Pace,
    memo: Memo,
    file: Option<MemoFile>,
    tell: &'a (dyn Fn(Event) + Sync),
    progress: Progress,
    began: Instant,
    /// The cluster and its topics when the moves began.
    identity: Identity,
    /// The topics that have been created again since. They are not moved.
    replaced: BTreeSet<String>,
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
    Ok(MemoFile::is_abandoned(dir, &name))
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
    let (memo, progress, began) = (Memo::default(), Progress::default(), Instant::now());
    let mut mover = Mover {
        admin,
        pace,
        memo,
        file: None,
        tell,
        progress,
        began,
        identity: Identity::default(),
        replaced: BTreeSet::new(),
    };
    mover.progress.partitions = moves.len();
    let end = tokio::select! {
        biased;
        () = stop => Err(Stop::Interrupted),
        end = mover.move_all(moves, dir) => end,
    };
    let mut left_over = Vec::new();
    match mover.cancel_phase().await {
        Ok(()) => left_over.extend(mover.restore_throttles(|_| true).await),
        // The throttles stay, because something may be moving under them.
        Err(e) => left_over.push(format!(
            "partitions may still be moving, with their throttles: {}",
            e.text()
        )),
    }
    if end.is_ok() {
        left_over.extend(mover.elect_leaders().await.err());
    }
    mover.save();
    Report {
        progress: mover.progress,
        stop: end.err(),
        left_over,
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
        if let Some(Err(e)) = self.file.as_ref().map(|file| file.save(&self.memo)) {
            self.without_file(&e);
        }
    }

    #[boxed]
    async fn move_all(&mut self, moves: Vec<Move>, dir: Option<&Path>) -> Result<(), Stop> {
        self.identity = Identity::read_all(self.admin).await?;
        match dir.map(|dir| (dir, MemoFile::open(dir, &memo::name_for(dir, &self.identity)))) {
            Some((_, Ok((file, memo)))) => (self.file, self.memo) = (Some(file), memo),
            Some((_, Err(Unopened::Refused(why)))) => return Err(Stop::Failed(why)),
            Some((dir, Err(Unopened::Unwritable(e)))) => self.without_file(&format!("{}: {e}", dir.display())),
            None => {}
        }
        self.adopt_memo(&moves);
        let mut resumed = std::mem::take(&mut self.memo.phase);
        let moving = self.admin.list_partition_reassignments(None).await;
        if let Ok(moving) = &moving {
            let moving: HashSet<_> = moving.iter().map(|(tp, _)| tp).collect();
            resumed.retain(|m| moving.contains(&m.topic_partition()));
        }
        self.memo.phase.clone_from(&resumed);
        let others = moving?.len() - resumed.len();
        let all = || resumed.iter().chain(&moves);
        let bytes = all().map(Move::bytes_to_copy).sum();
        (self.progress.partitions, self.progress.bytes, self.progress.bytes_left) = (all().count(), bytes, bytes);
        waiting::check_brokers(self.admin, &moves).await?;
        let phases = phases::split(moves, &self.pace);
        self.progress.phases = phases.len() + usize::from(!resumed.is_empty());
        if !resumed.is_empty() {
            self.note(format!("resuming: {} of an earlier run still moving", resumed.len()));
            self.set_throttles(&resumed).await?;
            self.finish_phase().await?;
        }
        if others > 0 {
            self.note(format!(
                "waiting for moves that were started elsewhere ({others}); see kt reassign-partitions list"
            ));
            self.wait_for_others().await?;
        }
        for mut phase in phases {
            self.leave_out_gone(&mut phase).await?;
            while let Err(stop) = self.start_phase(phase.clone()).await {
                // A topic may have gone just now. Nothing else is a reason to try again.
                if !self.leave_out_gone(&mut phase).await.unwrap_or(false) {
                    return Err(stop);
                }
            }
            self.finish_phase().await?;
        }
        self.check_replaced()
    }

    async fn start_phase(&mut self, phase: Vec<Move>) -> Result<(), Stop> {
        waiting::check_brokers(self.admin, &phase).await?;
        self.check_room(&phase).await?;
        let plan = Plan::of(phase.iter().map(Move::change)).with_present(self.admin).await;
        for (m, now) in phase.iter().zip(plan.present()) {
            let target = &now.as_ref().map_err(Clone::clone)?.target;
            if *target != m.from && *target != m.to {
                return Err(Stop::Failed(format!(
                    "{} was moved since the plan was made",
                    m.topic_partition()
                )));
            }
        }
        self.set_throttles(&phase).await?;
        self.memo
            .moved
            .extend(phase.iter().map(|m| (m.topic.clone(), m.partition)));
        self.memo.phase = phase;
        self.save();
        match plan
            .apply(self.admin)
            .await
            .into_iter()
            .find_map(|(change, done)| Some((change, done.err()?)))
        {
            Some((change, e)) => Err(Stop::Failed(format!(
                "{} cannot be moved: {}",
                change.partition,
                e.text()
            ))),
            None => Ok(()),
        }
    }

    async fn finish_phase(&mut self) -> Result<(), Stop> {
        self.progress.phase += 1;
        self.wait_for_phase().await?;
        self.memo.phase.clear();
        // What is not restored now is tried again at the end.
        self.restore_throttles(|saved| plan::throttles::is_mark(&saved.key))
            .await;
        Ok(())
    }

    /// The plan fits the disks as they were, but they may have filled, and old replicas go only after new ones are there.
    async fn check_room(&self, phase: &[Move]) -> Result<(), Stop> {
        let traffic = phases::traffic(phase);
        for (id, disks) in survey::disks(self.admin, phase.iter().flat_map(Move::gaining).collect()).await {
            let needed = traffic.get(&Side::Receives(id)).copied().unwrap_or(0);
            if let Some(free) = disks.free_bytes.filter(|free| *free < needed) {
                let [needed, free] = [needed, free].map(|bytes| ByteSize(bytes.unsigned_abs()));
                return Err(Stop::Failed(format!(
                    "broker {id} would get {needed}, but has only {free} free"
                )));
            }
        }
        Ok(())
    }

    #[boxed]
    async fn cancel_phase(&mut self) -> Result<(), ApiError> {
        if self.memo.phase.is_empty() {
            return Ok(());
        }
        let admin = self.admin.with_timeout(waiting::CALL_LIMIT);
        let moving: HashSet<_> = admin
            .list_partition_reassignments(None)
            .await?
            .into_iter()
            .map(|(tp, _)| tp)
            .collect();
        let running = Vec::from_iter(self.memo.phase.iter().filter(|m| moving.contains(&m.topic_partition())));
        let cancel = |m: &&Move| Reassign {
            replicas: None,
            ..m.change()
        };
        let mut back = Vec::new();
        for (m, (_, done)) in running
            .iter()
            .zip(Plan::of(running.iter().map(cancel)).apply(&admin).await)
        {
            match done {
                Ok(()) => back.push(Reassign::to(m.topic_partition(), m.from.clone())),
                Err(e) if e.code == ErrorCode::NO_REASSIGNMENT_IN_PROGRESS => {}
                Err(e) => return Err(e),
            }
        }
        self.memo.phase.clear();
        // A cancellation leaves the replicas in the order of the move, which may have another preferred leader.
        let reordered = Plan::of(back).apply(&admin).await.into_iter();
        let unordered = Vec::from_iter(
            reordered
                .filter(|(_, done)| done.is_err())
                .map(|(change, _)| change.partition),
        );
        if !unordered.is_empty() {
            self.note(format!(
                "the replicas of {} are back, but may be in another order",
                brief(&unordered)
            ));
        }
        Ok(())
    }

    #[boxed]
    async fn elect_leaders(&mut self) -> Result<(), String> {
        let (admin, deadline) = (Gate::bypass(self.admin), Instant::now() + ELECTION_LIMIT);
        let moved = std::mem::take(&mut self.memo.moved).into_iter();
        let mut open = Vec::from_iter(moved.map(|(topic, partition)| TopicPartition::new(topic, partition)));
        while !open.is_empty() {
            let election = |some: &[TopicPartition]| ElectLeaders {
                election: ElectionType::Preferred,
                partitions: Some(some.to_vec()),
            };
            let failed = |e: ApiError| format!("the preferred leaders were not elected: {}", e.text());
            let done = Plan::of(open.chunks(1000).map(election))
                .apply_all(&admin)
                .await
                .map_err(failed)?;
            let is_settled = |e: &ApiError| {
                matches!(
                    e.code,
                    ErrorCode::ELECTION_NOT_NEEDED | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
                )
            };
            let unsettled = done
                .into_iter()
                .flatten()
                .filter(|(_, done)| done.as_ref().is_err_and(|e| !is_settled(e)));
            open = unsettled.map(|(tp, _)| tp).collect();
            if Instant::now() >= deadline {
                self.note(format!(
                    "the preferred leaders of {} are not in sync, so others lead",
                    brief(&open)
                ));
                break;
            } else if !open.is_empty() {
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
        }
        Ok(())
    }
}

impl Report {
    /// Why it has ended early, how far it has come, and what it has left behind. Empty if all went well.
    pub fn troubles(&self) -> Vec<String> {
        let rest = match (&self.stop, self.left_over.is_empty()) {
            (None, true) => return Vec::new(),
            (_, true) => "; the others are where they were, and the throttles are as before",
            (_, false) => "",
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
