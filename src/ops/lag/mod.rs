//! Measures how far consumer groups are behind, and judges whether that is a problem. `kt lag`, the monitor, `kt
//! status` and the console all use this module. An unknown value is never reported as zero: it is `None`, with a
//! reason.
//!
//! A [`Tracker`] polls a cluster in rounds, and keeps a window of recent commits for each partition of each group. If
//! it may read `__consumer_offsets`, the first round already fills the windows. Otherwise each round adds one sample.
//!
//! Read the files in this order:
//!
//! - `report` and `findings` define the result of a round, and `policy` has the user's filters and thresholds.
//! - `tracker` runs a round and gathers the evidence. It gets topics from `survey`, groups from `groups`, past commits
//!   from `commits`, unread records from `ages`, and the effect of ACLs from `visibility`.
//! - `history` and `generations` hold what the tracker remembers between rounds.
//! - `judge` alone turns the evidence into a lag and a verdict, with the rules in `verdict` and `trend`.
//! - `standalone` is separate from the tracker. It detects consumers that commit without joining their group.

mod ages;
mod commits;
mod findings;
mod generations;
mod groups;
mod history;
mod judge;
mod policy;
mod report;
pub mod standalone;
mod survey;
mod tracker;
mod trend;
mod verdict;
mod visibility;

pub use ages::record_ages;
pub use ages::skipped_ages;
pub(crate) use commits::partition_of as offsets_partition;
pub use findings::{Cause, Findings, Generation};
pub use groups::group_facts;
pub use policy::{PerGroup, Policy};
pub use report::{Group, Member, Partition, PartitionLag, Report, Topic};
pub use survey::metadata;
pub use survey::of_topics;
pub(crate) use survey::{offsets_of_topics, why};
pub use tracker::{Options, Tracker};
pub use verdict::{Commit, Rules, Verdict};
pub use visibility::Visibility;
pub(crate) use visibility::{UNLIKELY_NAME, allows, hidden_topics, sees_topics_on};
