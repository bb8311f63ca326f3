//! `kt dump-log --verify`: predicts what Kafka does when it starts on a log directory.
//!
//! `targets` tells what the paths are. `node` checks the directories of one node together, `partition` one
//! partition, and `segment` reads one segment. `loader` has Kafka's rules for damaged segments. The rules are those
//! of Kafka 4.3, and `tests/fixtures/log-directory` has its recorded behaviour.
//!
//! The facts that are read first do not depend on how the broker stopped. `kt broker` has a loader of its own, which is
//! more lenient. A new rule needs a case in `damage.txt` of those fixtures, with what real Kafka did.

mod aborts;
mod checkpoint;
mod finding;
mod identity;
mod indexes;
mod loader;
mod log_dir;
mod metadata;
mod node;
mod partition;
mod permissions;
mod placement;
mod problem;
mod segment;
mod settings;
mod targets;
mod topic_ids;
mod volume;

use std::path::{Path, PathBuf};

pub use finding::{Finding, OffsetRange, OtherReplicas, Outcome};
pub(crate) use log_dir::Recorded;
use node::Node;
pub use settings::Settings;
use targets::Target;
pub(crate) use targets::{log_dir_above, named};

use crate::listing::{Entry, Kind};
use crate::progress::Progress;
use crate::{Result, Terminal};

/// The kind of a file that Kafka does not read.
const OTHER: &str = "other";

#[derive(Debug, Default)]
pub struct Report {
    /// Empty if only partitions or files were given.
    pub nodes: Vec<NodeSummary>,
    pub partitions: usize,
    pub files: Vec<File>,
    /// The most severe come first.
    pub findings: Vec<Finding>,
}

#[derive(Debug)]
pub struct NodeSummary {
    pub node_id: Option<i32>,
    pub cluster_id: Option<String>,
    pub log_dirs: usize,
    /// Other directories of the node that lie beside the given ones.
    pub unchecked_dirs: Vec<PathBuf>,
    pub shutdown: Shutdown,
    pub is_read_only: bool,
    /// Whether the node id was compared with that in `server.properties`.
    pub is_id_checked: bool,
}

/// How the broker of a log directory stopped, which decides whether Kafka recovers its logs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shutdown {
    /// For a partition outside a log directory.
    Unknown,
    Clean,
    Unclean,
    Running,
}

#[derive(Debug)]
pub struct File {
    pub path: PathBuf,
    pub bytes: u64,
    pub kind: &'static str,
    pub first_offset: Option<i64>,
    pub last_offset: Option<i64>,
    /// Batches in a log, entries in an index or checkpoint, producers in a snapshot.
    pub entries: Option<u64>,
}

impl File {
    /// A row for a directory, or for a file that does not exist.
    pub fn unlisted(path: &Path) -> Self {
        File {
            path: path.to_owned(),
            bytes: 0,
            kind: if path.is_dir() { "directory" } else { "missing" },
            first_offset: None,
            last_offset: None,
            entries: None,
        }
    }

    fn new(entry: &Entry) -> Self {
        let kind = match entry.kind() {
            Kind::Log => "log",
            Kind::OffsetIndex => "offset index",
            Kind::TimeIndex => "time index",
            Kind::TransactionIndex => "transaction index",
            Kind::ProducerSnapshot => "producers",
            Kind::Snapshot => "snapshot",
            Kind::LeaderEpochs => "leader epochs",
            Kind::OffsetCheckpoint => "offsets",
            Kind::PartitionMetadata => "topic id",
            Kind::MetaProperties => "directory id",
            Kind::QuorumState | Kind::Swap | Kind::Cleaned | Kind::BrokenLink | Kind::Other => OTHER,
        };

        File {
            path: entry.path.clone(),
            bytes: entry.bytes,
            kind,
            first_offset: None,
            last_offset: None,
            entries: None,
        }
    }
}

impl Report {
    /// The most severe outcome. `None` if there are no findings.
    pub fn outcome(&self) -> Option<Outcome> {
        self.findings.first().map(Finding::outcome)
    }

    /// Whether none of the files was one of Kafka's, so that the report says nothing.
    pub fn has_checked_nothing(&self) -> bool {
        let is_unchecked = |file: &File| file.kind == OTHER && !file.path.ends_with("quorum-state");

        self.findings.is_empty() && self.files.iter().all(is_unchecked)
    }
}

/// Reads log directories, partitions or files on all cores. It changes nothing. Without `paths`, it reads the
/// directories of `settings`.
///
/// # Errors
/// One of the paths cannot be listed.
pub fn verify(paths: &[PathBuf], settings: Option<&Settings>, terminal: &dyn Terminal) -> Result<Report> {
    let targets = match settings {
        Some(settings) if paths.is_empty() => vec![Target::Node(settings.dirs.clone())],
        _ => targets::of(paths)?,
    };
    let nodes: Vec<Node> = targets.into_iter().map(Node::list).collect();
    let show = terminal.progress(nodes.iter().map(Node::bytes).sum(), false);
    let progress = Progress::new(&*show);

    let mut report = Report::default();
    for mut node in nodes {
        node.settings = settings.cloned();
        node.check(&progress, &mut report);
    }

    report
        .findings
        .sort_by_key(|finding| std::cmp::Reverse(finding.outcome()));
    Ok(report)
}

/// What the log directory around a partition or a segment says about it.
#[derive(Debug, Default)]
pub struct Surroundings {
    pub replicas: OtherReplicas,
    pub is_broker_running: bool,
}

impl Surroundings {
    pub fn of(path: &Path) -> Self {
        let Some(target) = targets::of(&[path.to_owned()]).unwrap_or_default().pop() else {
            return Self::default();
        };
        let node = Node::list(target);

        Self {
            replicas: node.other_replicas().unwrap_or_default(),
            is_broker_running: node.is_running(),
        }
    }
}
