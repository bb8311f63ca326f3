//! The simulated quorum in `cargo test`.

use super::schedule;
use crate::sim::{SMOKE, explore, must_find};
use crate::tasks::planted::Bug;

#[test]
fn a_quorum_never_loses_what_it_has_committed() {
    explore(schedule, SMOKE);
}

#[test]
fn bugs_planted_in_a_quorum_show() {
    for bug in [
        Bug::VoteTwice,
        Bug::ElectIncompleteLog,
        Bug::CommitWithoutMajority,
        Bug::SkipTruncation,
        Bug::VoteWithoutDisk,
    ] {
        must_find(bug, schedule);
    }
}
