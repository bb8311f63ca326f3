//! How far consumer groups are behind, and whether that is a problem.
//!
//! A [`Tracker`] asks a cluster in rounds, and keeps a window of commits for each partition of each group. Where it may
//! read `__consumer_offsets`, the first round has the windows already. Elsewhere, each round adds one sample.

mod ages;
mod commits;
mod history;
mod report;
mod survey;
mod tracker;
mod verdict;

pub use ages::record_ages;
pub use report::{Group, Member, Partition, PartitionLag, Report, Topic};
pub use survey::metadata;
pub use tracker::{Options, Tracker};
pub use verdict::{Commit, Rules, Verdict};
