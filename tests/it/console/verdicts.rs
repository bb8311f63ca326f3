//! The console, `kt lag` and `kt status` agree on a group.

use super::Console;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const QUICK: &str = "--topic t:1 --override group.initial.rebalance.delay.ms=0";
const FINDINGS: &str = "kt status --jq '.findings[].id'";

#[test]
fn a_reset_leaves_a_stopped_group_in_error() {
    let (user, _broker) = User::with_broker(QUICK);
    user.succeed("seq 30 | kt produce t && kt consume t -g billing --from-beginning -n 5");
    user.succeed("kt groups reset billing --shift-by 1 --execute");

    user.fail("kt lag", "groups in error: billing");
    assert_eq!(user.succeed(FINDINGS), "idle-group\n");

    let console = Console::of(&user, "");
    wait_until(LIMIT, "the overview names the group", || {
        console.page("overview").contains("1 group without consumers")
    });
    let group = &console.json("groups")[0];
    assert!(group["verdict"] == "ERR" && group["catch_up_ms"].is_null(), "{group}");
    assert!(!console.page("overview").contains("All is well"));
}

#[test]
fn a_group_in_a_crash_loop_is_in_error_everywhere() {
    let (user, _broker) = User::with_broker(QUICK);
    user.succeed("seq 30 | kt produce t && kt consume t -g billing --from-beginning -n 5");
    let crash = "kt console-consumer t -g billing -n 1 -X enable.auto.commit=false";
    user.succeed(&format!("for n in 1 2 3 4; do {crash}; done"));

    assert_eq!(user.run(FINDINGS).out(), "rebalancing\n");
    let reason = "ERR: rebalancing again and again without progress";
    assert_eq!(user.run("kt lag --jq '.[].reason'").out().trim(), reason);

    let console = Console::of(&user, "");
    wait_until(LIMIT, "the console has the same reason", || {
        console.json("groups")[0]["reason"] == reason
    });
}

#[test]
fn a_consumer_that_has_not_joined_its_group_is_not_denied() {
    let (user, _broker) = User::with_broker(QUICK);
    user.succeed("seq 30 | kt produce t");
    let commit = "kt groups reset job --topic t --to-latest --execute --accept running-consumer";
    let _consumer = user.start(&format!(
        "export KT_JOURNAL=off; while {commit} > /dev/null; do sleep 0.1; done"
    ));
    wait_until(LIMIT, "the group exists", || user.run("kt lag job").exit == 0);

    let console = Console::of(&user, "");
    wait_until(LIMIT, "the page names the consumer", || {
        console
            .page("group?group=job")
            .contains("commits offsets without joining")
    });
}

#[kt_needs::time]
#[test]
fn a_diagnosis_does_not_outlast_a_reset() {
    let (user, _broker) = User::with_broker(QUICK);
    user.succeed("seq 30 | kt produce t && kt consume t -g billing --from-beginning -n 5");
    let console = Console::of(&user, "");
    let page = || console.page("group?group=billing");
    wait_until(LIMIT, "the diagnosis", || page().contains("The record at offset 5"));

    console.change("group/reset", "group=billing&to=shift&at=-2");
    wait_until(LIMIT, "the new offset", || {
        console.json("group?group=billing")[0]["offset"] == 3
    });
    assert!(!page().contains("The record at offset 5"));
    wait_until(LIMIT, "the new diagnosis", || page().contains("The record at offset 3"));
}
