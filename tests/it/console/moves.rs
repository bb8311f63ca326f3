//! Changes that go on after the page has answered.

use super::same::rows;
use super::{Console, plan};
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

#[test]
fn ctrl_c_says_what_has_become_of_a_reassignment() {
    let (user, _broker) = User::with_broker("--nodes 2 --topic t:1:1");
    user.succeed("head -c 9000000 /dev/urandom | base64 -w 100000 | kt produce t");
    let mut console = Console::of(&user, "");
    let (_, page) = console.post("reassignments/start", "goal=factor&factor=2&topic=t&throttle=1kB");
    assert_eq!(console.post("reassignments/start", &plan(&page)).0, 303, "{page}");
    wait_until(LIMIT, "the move", || {
        !user.rows("kt reassign-partitions list").is_empty()
    });
    assert_eq!(rows(&console.page("journal"), "Changes")[0][4], "running");

    console.process.signal(libc::SIGINT);
    let (exit, said) = console.process.finish();
    assert!(
        exit == 1 && said.contains("moved 0 of 1 partition; the others are where they were"),
        "{exit}: {said}"
    );
    assert!(user.rows("kt reassign-partitions list").is_empty());
    assert_eq!(user.succeed("kt log --jq '.[0].status'"), "undone\n");
}

#[test]
fn a_move_from_the_command_line_can_be_stopped() {
    let (user, _broker) = User::with_broker("--nodes 2");
    user.succeed("kt topics create t --replica-assignment 1");
    user.succeed("head -c 9000000 /dev/urandom | base64 -w 100000 | kt produce t");
    user.write(
        "plan",
        r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}"#,
    );
    user.succeed("kt reassign-partitions --execute --reassignment-json-file plan --throttle 1000");

    let console = Console::of(&user, "");
    assert!(console.page("reassignments").contains("reassignments/cancel"));
    console.change("reassignments/cancel", "");

    assert_eq!(user.succeed("kt topics describe t --jq '.[].replicas'"), "[1]\n");
    let configs = user.succeed("kt configs describe --topic t && kt configs describe --broker 1");
    assert!(!configs.contains("throttled"), "{configs}");
}

#[test]
fn a_node_is_restarted_with_as_many_others_as_a_quorum_needs() {
    let user = User::of("127.0.0.1:1");
    let (console, _) = Console::start(&user, "kt broker --port 0 --nodes 3 --ui=0", "embedded");
    for node in 1..=3 {
        console.change("nodes", &format!("verb=kill&node={node}"));
    }

    let planned = console.change("nodes", "verb=restart&node=3");
    assert!(planned.contains("this also starts node 1"), "{planned}");

    let nodes = console.json("nodes");
    assert_eq!(
        [0, 1, 2].map(|index| nodes[index]["running"] == true),
        [true, false, true]
    );
}

#[test]
fn the_only_node_is_killed_and_comes_back_through_plans_and_the_journal() {
    let user = User::of("127.0.0.1:1");
    let (console, _) = Console::start(&user, "kt broker --port 0 --ui=0", "embedded");
    for (verb, was_running) in [("kill", true), ("restart", false)] {
        let (_, page) = console.post("nodes", &format!("verb={verb}&node=1"));
        assert_eq!(console.json("nodes")[0]["running"], was_running, "{page}");
        assert_eq!(console.post("nodes", &plan(&page)).0, 303);
        assert_eq!(console.json("nodes")[0]["running"], !was_running);
    }
    assert_eq!(
        user.succeed("kt log --jq '.[].command'"),
        "broker-ctl restart\nbroker-ctl kill\n"
    );
}
