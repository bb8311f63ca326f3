//! The simulated transactions in `cargo test`.

use super::schedule;
use crate::sim::{SMOKE, explore, must_find};
use crate::tasks::planted::Bug;

#[test]
fn readers_see_all_of_a_transaction_or_nothing() {
    // These take longer than others.
    explore(schedule, SMOKE / 3);
}

#[test]
fn bugs_planted_in_transaction_coordinators_show() {
    for bug in [Bug::SendMarkerOnce, Bug::ForgetDecision, Bug::AnswerBeforeReplication] {
        must_find(bug, schedule);
    }
}
