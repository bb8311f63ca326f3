//! The options of a copy: which records to take, what to do to them, and how to treat earlier runs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use kt_changes::plan::Reviewer;
use kt_common::harm::{Harm, HarmId};
use kt_formats::TopicPartition;
use kt_records::Selection;

use crate::cluster::configs::Rejection;
use crate::error::Result;
use crate::inventory::With;
use crate::meter::Gauge;
use crate::transfer::mask::Mask;

/// The size up to which records are joined into a batch.
pub(crate) const BATCH_BYTES: usize = 512 << 10;

/// Where the first run of a copy starts in each partition.
#[derive(Clone, Copy, Debug)]
pub enum Start {
    First,
    Offset(i64),
    /// At this timestamp, in ms since 1970.
    Time(i64),
    /// So many of the newest records of each topic.
    Last(usize),
}

impl Start {
    pub(crate) fn time(self) -> Option<i64> {
        if let Self::Time(ms) = self { Some(ms) } else { None }
    }
}

/// Everything that a job is told to do.
#[derive(Debug)]
pub struct Options {
    /// The name in the target for each topic of the inventory.
    pub names: Vec<String>,
    /// The patterns by which the user has excluded topics, as they were typed.
    pub exclusions: Vec<String>,
    pub with: With,
    /// Knows the harms that the user accepts, and whom to ask before a loss.
    pub reviewer: Reviewer,
    /// Restricts the copy to this partition of each topic.
    pub partition: Option<i32>,
    pub start: Start,
    /// The timestamp to end at, in ms since 1970, exclusive.
    pub until: Option<i64>,
    pub selection: Selection,
    pub masks: Vec<Mask>,
    /// Describes the range, the filters and the masks. A copy resumes where a copy with the same text has stopped.
    pub settings: String,
    /// Whether to ignore earlier runs.
    pub restarts: bool,
    /// The rate limit, in bytes per second.
    pub rate: Option<u64>,
    /// Whether to keep copying new records after the end of the source is reached.
    pub follows: bool,
    pub is_dry_run: bool,
    /// Set if this job takes over from another job. It then resumes exactly where that job stopped, reads new topics
    /// and partitions from their beginning, and adds missing partitions to the target.
    pub handover: Option<Handover>,
    /// Whether the start time is relative to the present, and so differs in each run.
    pub start_moves: bool,
    /// Whether the end time is relative to the present.
    pub until_moves: bool,
    /// Whether records get the schema ids of the target's registry.
    pub translates: bool,
    /// Receives the metrics of the copy.
    pub gauge: Gauge,
    pub newer_keys: NewerKeys,
    /// The partitions that a backup skips, because they have no leader.
    pub offline: BTreeSet<TopicPartition>,
    /// The replication factor of the topics that the copy creates, in place of the source's.
    pub replication_factor: Option<i16>,
    /// Configs for all topics of the target, which take precedence over the source's.
    pub configs: BTreeMap<String, String>,
}

impl Options {
    /// Whether it is worth looking for a harm. It is not if the user has accepted it.
    pub(crate) fn checks(&self, id: HarmId) -> bool {
        self.reviewer.consent.checks(id)
    }

    pub(crate) fn permit(&self, harm: Harm) -> Result {
        Ok(self.reviewer.consent.permit(harm)?)
    }

    /// Whether a filter depends on values or headers, and so may select only some of the records of a key.
    pub(crate) fn filters_values(&self) -> bool {
        self.selection.filters.iter().any(|filter| !filter.is_about_key())
    }

    pub(crate) fn masks_keys(&self) -> bool {
        self.masks.iter().any(|mask| mask.is_key)
    }

    /// The end time, if it is relative to the present.
    pub(crate) fn moving_until(&self) -> Option<i64> {
        if self.until_moves { self.until } else { None }
    }
}

/// The handover between two jobs. A job ends and a new one takes over if the plan no longer fits: the followed source
/// has gained a topic or a partition, a topic was recreated or can no longer be read, the target needs other configs,
/// compaction has got ahead of the copy, or the offsets of groups have to be read again.
#[derive(Clone, Debug, Default)]
pub struct Handover {
    /// The topics that were deleted or recreated in the source, so that their stored offsets no longer apply.
    pub(crate) recreated: BTreeSet<String>,
    /// What topics of the target have rejected, and when that happened first.
    pub(crate) rejections: BTreeMap<(String, Rejection), Instant>,
    /// The topics that the target does not accept, each with the reason. The next job copies only the others.
    pub abandoned: BTreeMap<String, String>,
    /// How many jobs have ended because an application had purged records that its offsets still needed.
    pub(crate) overtaken_rounds: u32,
    /// How many jobs have ended because compaction may have got ahead of them.
    pub(crate) catch_up_rounds: u32,
}

impl Handover {
    pub(crate) fn is_recreated(&self, topic: &str) -> bool {
        self.recreated.contains(topic)
    }

    pub(crate) fn has_rejected(&self, target_topic: &str, rejection: Rejection) -> bool {
        self.rejections.contains_key(&(target_topic.to_owned(), rejection))
    }
}

/// What to do with a record whose key has a newer value in a compacted target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum NewerKeys {
    /// Treat it as a harm.
    Refuse,
    /// Skip the record, so that the target keeps its newer value.
    Keep,
    /// Copy the record anyway.
    Overwrite,
}
