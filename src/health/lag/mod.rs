//! Measures how far consumer groups are behind, and judges whether that is a problem. `kt lag`, the monitor, `kt
//! status` and the console all use this module. An unknown value is never reported as zero: it is `None`, with a
//! reason.
//!
//! A [`Tracker`] polls a cluster in rounds, and keeps a window of recent commits for each partition of each group. If
//! it may read `__consumer_offsets`, the first round already fills the windows. Otherwise each round adds one sample.
//!
//! Read the files in this order:
//!
//! - `report` and `details` define the result of a round.
//! - `tracker` runs a round and gathers the evidence. It starts from a survey, whose groups `groups` turns into rows. Past
//!   commits come from `__consumer_offsets`, and unread records from `ages`.
//! - `history` and `generations` hold what the tracker remembers between rounds.
//! - `judge` alone turns the evidence into a lag and a verdict, with the rules in `verdict` and `trend`.

mod ages;
mod details;
mod generations;
mod groups;
mod history;
mod judge;
mod report;
pub mod rows;
mod tracker;
mod trend;
mod verdict;

pub use ages::{record_ages, skipped_ages};
pub use details::{Cause, VerdictDetails};
pub use report::{Group, PartitionLag, Report};
pub use tracker::{Options, Tracker};
pub use verdict::{Commit, Rules, Verdict};
