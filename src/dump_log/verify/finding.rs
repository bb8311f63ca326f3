//! What is wrong with a file, what Kafka then does, and what the user should do.

use std::fmt;
use std::path::{Path, PathBuf};

use kt_common::words::shell_word;
use kt_formats::TopicPartition;

use super::problem::Problem;
use super::targets;

/// From the least to the most severe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outcome {
    /// Kafka repairs it without loss.
    Repaired,
    /// kt could not look.
    Unknown,
    /// Kafka starts, but drops or hides offsets.
    DropsOffsets,
    /// Kafka starts, but consumers fail at an offset.
    ConsumersFail,
    DoesNotStart,
}

#[derive(Debug)]
pub struct Finding {
    pub path: PathBuf,
    pub problem: Problem,
    pub(super) effect: Effect,
    /// The offsets that the effect is about.
    pub offsets: Vec<OffsetRange>,
    pub next_step: NextStep,
    /// The first offset of a transaction that is open where the intact batches of the file end.
    pub(super) open_transaction: Option<i64>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OffsetRange {
    /// `None` if the directory is not named like a partition.
    pub partition: Option<TopicPartition>,
    pub first: i64,
    /// `None` if nothing tells where the log ended.
    pub last: Option<i64>,
}

/// What Kafka does about a problem.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Effect {
    /// With a sentence that says how.
    Repairs(&'static str),
    Unknown,
    /// Recovery cuts the log at the damage.
    Truncates,
    /// The records are gone already, or fetches pass over them.
    Skips,
    /// Kafka takes the log to end earlier than it did.
    ReusesOffsets,
    /// The directory is renamed to `-stray`.
    SetsAside,
    /// The same, unless the metadata log exists somewhere else.
    SetsAllAside,
    DoesNotServe,
    DeletesByRetention,
    MissesByTime,
    /// An I/O error takes the whole log directory offline. [`super::node`] decides whether the broker survives that.
    FailsDirectory,
    ServesNothing,
    /// The controller elects a replica only if the directory that it knows for it is online.
    LeavesWithoutLeader,
    FailsConsumers,
    /// Before it appends to a segment, Kafka reads the first batch.
    FailsConsumersAndProducers,
    FailsConsumersOfNewRecords,
    ServesWrongOffsets,
    ServesAborted,
    HidesCommitted,
    DoesNotStart,
    /// The broker ends because it has lost its last log directory, or the one with the metadata log.
    HaltsWithDirectory,
    ElectsNoController,
}

/// The safest thing to do. Paths are as the user gave them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NextStep {
    Nothing,
    Advice(&'static str),
    /// The file or directory does not belong where it is.
    MoveOut(PathBuf),
    /// Kafka can do without the file, or writes it again.
    Delete(PathBuf),
    RebuildIndexes {
        offset_index: PathBuf,
    },
    RestorePartition {
        dir: PathBuf,
        replicas: OtherReplicas,
    },
    /// For records that are not on this disk any more.
    RestoreRecords(OtherReplicas),
    RestoreMetadata {
        dir: PathBuf,
        has_other_voters: bool,
    },
    WriteTopicId {
        file: PathBuf,
        topic_id: String,
    },
    WriteDirectoryId {
        file: PathBuf,
        id: String,
    },
}

/// What this node's metadata log says about the other replicas of a partition. It may be out of date.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum OtherReplicas {
    #[default]
    Unknown,
    None,
    InSync(Vec<i32>),
    OutOfSync(Vec<i32>),
}

impl Finding {
    pub(super) fn new(path: &Path, problem: Problem, effect: Effect, next_step: NextStep) -> Self {
        Finding {
            path: path.to_owned(),
            problem,
            effect,
            offsets: Vec::new(),
            open_transaction: None,
            next_step,
        }
    }

    pub(super) fn fatal(path: &Path, problem: Problem, next_step: NextStep) -> Self {
        Finding::new(path, problem, Effect::DoesNotStart, next_step)
    }

    pub(super) fn repaired(path: &Path, problem: Problem, how: &'static str) -> Self {
        Finding::new(path, problem, Effect::Repairs(how), NextStep::Nothing)
    }

    pub(super) fn unreadable(path: &Path, error: &dyn fmt::Display) -> Self {
        let advice = "Run kt as the broker's user. If that cannot read it either, check its permissions and the disk.";

        Finding::new(
            path,
            Problem::Unreadable(error.to_string()),
            Effect::Unknown,
            NextStep::Advice(advice),
        )
    }

    pub(super) fn broken_link(path: &Path) -> Self {
        let advice = "Mount or restore what the link points to. Removing the link loses its records.";

        Finding::new(
            path,
            Problem::BrokenLink,
            Effect::FailsDirectory,
            NextStep::Advice(advice),
        )
    }

    pub(super) fn about(mut self, offsets: OffsetRange) -> Self {
        self.offsets.push(offsets);
        self
    }

    /// Whether two looks at a file that is being written to found the same.
    pub(super) fn is_same_fault(&self, other: &Finding) -> bool {
        let is_same_problem = match (&self.problem, &other.problem) {
            (Problem::Damaged { position, .. }, Problem::Damaged { position: other, .. }) => position == other,
            (problem, other) => problem == other,
        };

        self.path == other.path && is_same_problem
    }

    pub fn outcome(&self) -> Outcome {
        match self.effect {
            Effect::Repairs(_) => Outcome::Repaired,
            Effect::Unknown => Outcome::Unknown,
            Effect::Truncates
            | Effect::Skips
            | Effect::HidesCommitted
            | Effect::ReusesOffsets
            | Effect::SetsAside
            | Effect::SetsAllAside
            | Effect::DoesNotServe
            | Effect::DeletesByRetention
            | Effect::MissesByTime
            | Effect::FailsDirectory
            | Effect::ServesNothing
            | Effect::LeavesWithoutLeader => Outcome::DropsOffsets,
            Effect::FailsConsumers
            | Effect::FailsConsumersAndProducers
            | Effect::FailsConsumersOfNewRecords
            | Effect::ServesWrongOffsets
            | Effect::ServesAborted => Outcome::ConsumersFail,
            Effect::DoesNotStart | Effect::HaltsWithDirectory | Effect::ElectsNoController => Outcome::DoesNotStart,
        }
    }

    /// Says what Kafka does.
    pub fn effect(&self) -> String {
        let direct = self.direct_effect();

        // A coordinator does not write a marker twice, so the producer's next one ends that transaction.
        match (&self.effect, self.open_transaction) {
            (Effect::Truncates | Effect::Skips | Effect::ReusesOffsets, Some(offset)) => format!(
                "{direct} That can include the markers of transactions from offset {offset} on. Consumers with \
                 read_committed then stop there until you run kt transactions abort, or they receive aborted records."
            ),
            _ => direct,
        }
    }

    fn direct_effect(&self) -> String {
        let range = self.offsets.first();
        let offsets = range.map_or("its records".to_owned(), OffsetRange::to_string);
        let first = range.map_or("there".to_owned(), |range| format!("at {}", range.first_only()));

        let partition = range.and_then(|range| range.partition.as_ref());
        let is_internal = partition.is_some_and(|partition| kt_formats::topic_name::is_internal(&partition.topic));

        match self.effect {
            Effect::Repairs(how) => how.to_owned(),
            Effect::Unknown => "kt cannot tell what Kafka does with it.".to_owned(),
            Effect::Truncates => format!("Kafka truncates the log when it starts, and deletes {offsets}."),
            Effect::Skips => format!("Consumers skip {offsets} without an error."),
            Effect::ReusesOffsets => format!("Kafka does not serve {offsets}, and assigns them to new records."),
            Effect::SetsAside => format!("Kafka renames the directory to *-stray, which hides {offsets}."),
            Effect::SetsAllAside => "If this node is the only controller, Kafka starts without any topic, and renames \
                                     the directories of all partitions to *-stray."
                .to_owned(),
            Effect::DoesNotServe => format!("Kafka does not serve {offsets} from this directory."),
            Effect::DeletesByRetention => {
                format!("Kafka dates the segment to 1970, so retention by time deletes {offsets} early.")
            }
            Effect::MissesByTime => format!("Lookups by time can miss {offsets}, and retention can delete them early."),
            Effect::FailsDirectory => "Kafka takes the log directory offline, with all its partitions.".to_owned(),
            Effect::ServesNothing => "Kafka starts, but serves no partition of the log directory.".to_owned(),
            Effect::LeavesWithoutLeader => {
                "Kafka starts, but none of the directory's replicas can lead until the broker restarts again."
                    .to_owned()
            }
            Effect::ElectsNoController => "The quorum elects no leader, so no broker starts.".to_owned(),
            Effect::FailsConsumers if is_internal => format!(
                "The coordinator can fail to load {first}, which stops all groups or transactions of that partition."
            ),
            Effect::FailsConsumers => format!("Consumers fail {first}."),
            Effect::FailsConsumersAndProducers => format!("Consumers fail {first}, and Kafka refuses new records."),
            Effect::FailsConsumersOfNewRecords => {
                format!("Kafka appends new records after the damage, so consumers fail {first}.")
            }
            Effect::ServesWrongOffsets => {
                format!("Consumers get a wrong offset or leader epoch {first}, and can fail.")
            }
            Effect::ServesAborted => format!("Consumers with read_committed receive aborted records {first}."),
            Effect::HidesCommitted => {
                format!("Consumers with read_committed skip a producer's committed records in {offsets}.")
            }
            Effect::DoesNotStart => "Kafka does not start.".to_owned(),
            Effect::HaltsWithDirectory => {
                "Kafka takes the log directory offline. It cannot run without it, and exits.".to_owned()
            }
        }
    }
}

impl OffsetRange {
    /// `end` is the offset after the last one.
    pub(crate) fn new(partition: Option<&TopicPartition>, first: i64, end: Option<i64>) -> Self {
        OffsetRange {
            partition: partition.cloned(),
            first,
            last: end.filter(|end| *end > first).map(|end| end - 1),
        }
    }

    fn first_only(&self) -> Self {
        OffsetRange {
            last: Some(self.first),
            ..self.clone()
        }
    }
}

impl fmt::Display for OffsetRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.last {
            Some(last) if last == self.first => write!(f, "offset {last}")?,
            Some(last) => write!(f, "offsets {} to {last}", self.first)?,
            None => write!(f, "any offsets from {} on", self.first)?,
        }

        match &self.partition {
            Some(partition) => write!(f, " of {partition}"),
            None => Ok(()),
        }
    }
}

impl NextStep {
    /// The command that the advice ends with, for a shell.
    pub fn command(&self) -> Option<String> {
        match self {
            // Kafka can give the lead to a repaired copy, which hides the records that other replicas still have.
            NextStep::RestorePartition {
                dir,
                replicas: OtherReplicas::None,
            } => {
                let copy = quoted(&place_for_copy());
                Some(format!("kt dump-log --salvage {} --copy-to {copy}", quoted(dir)))
            }
            NextStep::WriteDirectoryId { file, id } => {
                Some(format!("printf '\\ndirectory.id={id}\\n' >> {}", quoted(file)))
            }
            NextStep::WriteTopicId { file, topic_id } => {
                Some(format!("printf 'version: 0\\ntopic_id: {topic_id}' > {}", quoted(file)))
            }
            _ => None,
        }
    }
}

impl fmt::Display for NextStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NextStep::Nothing => write!(f, "Nothing needs to be done."),
            NextStep::Advice(advice) => write!(f, "{advice}"),
            NextStep::MoveOut(path) => write!(f, "Move {} out of the log directory.", quoted(path)),
            NextStep::Delete(path) => write!(f, "With the broker stopped, delete {}.", quoted(path)),
            NextStep::RebuildIndexes { offset_index } => write!(
                f,
                "With the broker stopped, delete {}. Kafka then rebuilds all indexes of the segment.",
                quoted(offset_index)
            ),
            NextStep::RestorePartition { dir, replicas } => write_restore_partition(f, &quoted(dir), replicas),
            NextStep::RestoreRecords(OtherReplicas::None) => write!(
                f,
                "There is no other replica. Restore the files from a backup before you start the broker, or accept the loss."
            ),
            NextStep::RestoreRecords(replicas) => write_restore_from_replica(f, "the partition's directory", replicas),
            NextStep::RestoreMetadata { dir, has_other_voters } if *has_other_voters => write!(
                f,
                "Make sure that the other controllers have a leader (kt metadata-quorum describe --status). Then move {} \
                 out of the log directory, and start the node. It copies the metadata from the leader.",
                quoted(dir)
            ),
            NextStep::RestoreMetadata { dir, .. } => write!(
                f,
                "No other controller is known to have the metadata. Copy the log directories before you start the \
                 node, and restore {} from a backup if you have one.",
                quoted(dir)
            ),
            NextStep::WriteTopicId { .. } => write!(
                f,
                "If the records belong to the current topic of this name, stop the broker, and write the topic's id:"
            ),
            NextStep::WriteDirectoryId { .. } => write!(f, "With the node stopped, give the directory its former id:"),
        }
    }
}

/// A directory in the working directory, unless that is in a log directory.
fn place_for_copy() -> PathBuf {
    const NAME: &str = "repaired";

    match targets::log_dir_above(Path::new(NAME)) {
        Some(_) => std::env::temp_dir().join(NAME),
        None => PathBuf::from(NAME),
    }
}

fn write_restore_partition(f: &mut fmt::Formatter<'_>, dir: &str, replicas: &OtherReplicas) -> fmt::Result {
    if *replicas == OtherReplicas::None {
        return write!(
            f,
            "{replicas} Without a backup, the last resort is to stop the broker, and replace the directory with a copy \
             of its intact records:"
        );
    }

    write_restore_from_replica(f, dir, replicas)?;
    write!(
        f,
        " If there is none, back up all replicas, and use --salvage with --copy-to as the last resort."
    )
}

/// The advice is the same whether the others were in sync or not, because this node's metadata may be out of date. A broker
/// that starts with a shorter log can become the leader, and the other replicas then truncate theirs.
fn write_restore_from_replica(f: &mut fmt::Formatter<'_>, dir: &str, replicas: &OtherReplicas) -> fmt::Result {
    write!(
        f,
        "{replicas} Start no broker before you have verified the other replicas too. Stop this broker. If kt topics \
         describe then shows an intact replica as the leader, move {dir} out of the log directory, and Kafka copies \
         it at the next start. Otherwise, or if the cluster is down, replace {dir} with a copy of a stopped, intact \
         replica that is not behind it. The last record that --salvage prints shows where each one ends."
    )
}

impl fmt::Display for OtherReplicas {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OtherReplicas::Unknown => write!(f, "Look for other replicas with kt topics describe."),
            OtherReplicas::None => write!(f, "There is no other replica."),
            OtherReplicas::InSync(ids) => write!(f, "Other replicas were in sync, on {}.", brokers(ids)),
            OtherReplicas::OutOfSync(ids) => write!(f, "The other replicas, on {}, were not in sync.", brokers(ids)),
        }
    }
}

fn brokers(ids: &[i32]) -> String {
    let names: Vec<String> = ids.iter().map(|id| format!("broker {id}")).collect();

    names.join(" and ")
}

fn quoted(path: &Path) -> String {
    let path = if path.as_os_str().is_empty() {
        Path::new(".")
    } else {
        path
    };

    shell_word(&path.to_string_lossy()).into_owned()
}
