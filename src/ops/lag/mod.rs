//! How far groups are behind, and whether that is a problem. `kt lag`, the monitor, `kt status` and the console all ask
//! here. A value is known, or unknown with a reason.
//!
//! A [`Tracker`] asks a cluster in rounds, and keeps a window of commits for each partition of each group. Where it may
//! read `__consumer_offsets`, the first round has the windows already. Elsewhere, each round adds one sample.

mod ages;
mod commits;
mod findings;
mod generations;
mod groups;
mod history;
mod judge;
mod policy;
mod report;
#[doc(hidden)]
pub mod standalone;
mod survey;
mod tracker;
mod trend;
mod verdict;
mod visibility;

pub use ages::record_ages;
#[doc(hidden)]
pub use ages::skipped_ages;
pub(crate) use commits::partition_of as offsets_partition;
#[doc(hidden)]
pub use findings::{Cause, Findings, Generation};
#[doc(hidden)]
pub use groups::group_facts;
#[doc(hidden)]
pub use policy::{PerGroup, Policy};
pub use report::{Group, Member, Partition, PartitionLag, Report, Topic};
pub use survey::metadata;
#[doc(hidden)]
pub use survey::of_topics;
pub(crate) use survey::why;
pub use tracker::{Options, Tracker};
pub use verdict::{Commit, Rules, Verdict};
pub(crate) use visibility::{UNLIKELY_NAME, allows, hidden_topics, sees_topics_on};
#[doc(hidden)]
pub use visibility::{Visibility, Visibility as Sight};
