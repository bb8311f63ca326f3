//! What a copy is asked to do.

use std::collections::BTreeSet;

use kt_formats::TopicPartition;
use kt_ops::records::Selection;

use crate::meter::Gauge;
use crate::transfer::mask::Mask;

/// The size up to which records are joined into a batch.
pub(crate) const BATCH_BYTES: usize = 512 << 10;

#[derive(Clone, Copy, Debug)]
pub enum Start {
    First,
    Offset(i64),
    /// In ms since 1970.
    Time(i64),
    /// So many of the newest records of each topic.
    Last(usize),
}

impl Start {
    pub(crate) fn time(self) -> Option<i64> {
        if let Self::Time(ms) = self { Some(ms) } else { None }
    }
}

#[derive(Debug)]
pub struct Options {
    /// The name in the target for each topic of the inventory.
    pub names: Vec<String>,
    pub partition: Option<i32>,
    pub start: Start,
    /// In ms since 1970, exclusive.
    pub until: Option<i64>,
    pub selection: Selection,
    pub masks: Vec<Mask>,
    /// Describes the range, the filters and the masks. A copy goes on where one with the same text has stopped.
    pub settings: String,
    /// Whether to ignore earlier runs.
    pub restarts: bool,
    /// In bytes per second.
    pub rate: Option<u64>,
    pub follows: bool,
    pub is_dry_run: bool,
}

/// [`Options`], whose fields are released, and the rest of what a job is told.
#[derive(Debug)]
pub struct Order {
    pub options: Options,
    /// With one, the job goes on exactly where the one before it has stopped, reads what is new from its start, and gives the
    /// target the partitions that it lacks.
    pub sequel: Option<Sequel>,
    /// Whether the time to start at is relative to the present, and so another one in each run.
    pub start_moves: bool,
    /// The same for the time to end at.
    pub until_moves: bool,
    /// Whether records get the schema ids of the target's registry.
    pub translates: bool,
    pub gauge: Gauge,
    pub newer_keys: NewerKeys,
    /// The partitions that a backup skips, because they have no leader.
    pub offline: BTreeSet<TopicPartition>,
}

/// What a job that follows its source passes on to the next one, which takes over because the source has changed.
#[derive(Clone, Debug, Default)]
pub struct Sequel {
    /// The topics whose offsets in the ledger are those of a topic that was deleted.
    pub(crate) recreated: BTreeSet<String>,
}

impl Sequel {
    pub(crate) fn is_recreated(&self, topic: &str) -> bool {
        self.recreated.contains(topic)
    }
}

/// What to do with a record whose key has a newer value in a compacted target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum NewerKeys {
    Refuse,
    Keep,
    Overwrite,
}
