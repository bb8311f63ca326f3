//! Plans that wait while the cluster changes.

use super::{Console, plan};
use crate::support::user::User;

#[test]
fn a_deletion_says_what_it_costs_and_hits_only_that() {
    let (user, _broker) = User::with_broker("--topic t");
    let console = Console::of(&user, "");
    for (change, why) in [
        (
            "kt topics delete t && kt topics create t",
            "topic t was deleted and created again",
        ),
        ("echo late | kt produce t", "topic t was empty, but has records now"),
    ] {
        let (_, page) = console.post("topic/delete", "topic=t");
        assert!(
            page.contains("topic t loses 0 records, and the cluster lists no group that reads it"),
            "{page}"
        );
        user.succeed(change);
        let (status, answer) = console.post("topic/delete", &plan(&page));
        assert!(status >= 400 && answer.contains(why), "{answer}");
    }
    assert_eq!(user.succeed("kt consume t"), "late\n");
}

#[test]
fn a_plan_that_was_dropped_does_not_pass_for_applied() {
    let (user, _broker) = User::with_broker("");
    let console = Console::of(&user, "");
    let plans = Vec::from_iter((0..17).map(|n| plan(&console.post("topics/create", &format!("topic=t{n}")).1)));
    assert!(console.post("topics/create", &plans[0]).1.contains("no longer kept"));
    assert_eq!(console.post("topics/create", &plans[16]).0, 200);
    assert!(console.post("topics/create", &plans[16]).1.contains("applied already"));
}

#[test]
fn the_nodes_of_a_protected_cluster_are_left_running() {
    let user = User::of("");
    let (console, lines) = Console::start(&user, "kt broker --port 0 --ui=0", "embedded");
    let servers = lines
        .iter()
        .find_map(|line| line.strip_prefix("bootstrap.servers="))
        .unwrap();
    user.succeed(&format!("kt context add prod --bootstrap-server {servers} --protected"));
    let (_, page) = console.post("nodes", "verb=kill&node=1");
    assert!(
        page.contains("is protected") && !page.contains(r#"name="plan""#),
        "{page}"
    );
}

#[test]
fn a_harm_is_refused_until_its_box_is_ticked() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --config retention.ms=-1");
    user.succeed(r#"echo '{"value":"v","timestamp":5}' | kt produce t --input-format jsonl"#);
    user.succeed("kt configs set t retention.ms=1d && kt configs set t retention.ms=-1");
    let console = Console::of(&user, "");

    let (status, page) = console.post("entry/undo", "id=3");
    assert!(
        status == 409 && page.contains(r#"name="accept" value="unnamed-retention""#),
        "{page}"
    );

    let (_, page) = console.post("entry/undo", "id=3&accept=unnamed-retention");
    assert_eq!(console.post("entry/undo", &plan(&page)).0, 200);
    assert_eq!(user.succeed("kt configs get t retention.ms"), "86400000\n");
}

#[test]
fn a_deletion_is_planned_again_if_it_would_lose_far_more() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 5 | kt produce t");
    let console = Console::of(&user, "");

    let (_, page) = console.post("topic/delete", "topic=t");
    user.succeed("seq 10000 | kt produce t");
    let (status, answer) = console.post("topic/delete", &plan(&page));
    assert!(
        status >= 400 && answer.contains("lose 10005 records instead of 5"),
        "{answer}"
    );

    let (_, page) = console.post("topic/delete", "topic=t");
    user.succeed("seq 500 | kt produce t");
    assert_eq!(console.post("topic/delete", &plan(&page)).0, 200);
}

#[test]
fn a_purge_reads_as_a_deletion_and_spares_later_records() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 27 | kt produce t");
    let console = Console::of(&user, "");

    let (_, page) = console.post("topic/purge", "topic=t");
    let expected = [
        "delete",
        "records of t-0",
        "starts at offset 0",
        "starts at offset 27 deletes 27",
    ];
    assert_eq!(super::same::rows(&page, "Plan"), [expected]);

    user.succeed("echo later | kt produce t");
    console.post("topic/purge", &plan(&page));
    assert_eq!(user.succeed("kt consume t"), "later\n");
}
