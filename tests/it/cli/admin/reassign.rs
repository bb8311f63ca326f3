//! The values and names that `kt reassign-partitions` takes.

use crate::support::user::User;

const PLAN: &str = r#"{"version": 1, "partitions": [{"topic": "orders", "partition": 0, "replicas": [1]}]}"#;
const EXECUTE: &str = "kt reassign-partitions execute --reassignment-json-file plan.json";

#[test]
fn throttles_take_units() {
    let (user, _broker) = User::with_broker("--topic orders:1");
    user.write("plan.json", PLAN);

    let printed = user.succeed(&format!(
        "{EXECUTE} --throttle 50MB --replica-alter-log-dirs-throttle 1KiB/s"
    ));
    assert!(
        printed.contains("inter-broker throttle limit was set to 50000000 B/s"),
        "{printed}"
    );
    assert!(
        printed.contains("replica-alter-dir throttle limit was set to 1024 B/s"),
        "{printed}"
    );

    assert!(!user.succeed(&format!("{EXECUTE} --throttle -1")).contains("throttle"));
    user.fail(&format!("{EXECUTE} --throttle fast"), "such as 1048576 or 50MB");
}

#[test]
fn a_plan_that_moves_nothing_says_so() {
    let (user, _broker) = User::with_broker("--topic orders:1");
    user.write("plan.json", PLAN);

    for wait in ["", "--wait", "--wait 20s", "--wait --wait 20s"] {
        user.warn(&format!("{EXECUTE} {wait}"), "nothing moves");
    }
    user.fail("kt reassign-partitions list --wait", "--wait");
}

#[test]
fn wrong_names_in_a_reassignment_are_reported() {
    let (user, _broker) = User::with_broker("--topic orders:1");
    user.write("typo.json", PLAN.replace("orders", "typo"));
    user.write("topics.json", r#"{"version": 1, "topics": [{"topic": "orders"}]}"#);

    let cancelled = user.run("kt reassign-partitions cancel --reassignment-json-file typo.json");
    assert_eq!(cancelled.exit, 1);
    assert!(cancelled.err().contains("typo"), "{}", cancelled.err());
    assert!(!cancelled.out().contains("Clearing"), "{}", cancelled.out());

    let generate = "kt reassign-partitions generate --topics-to-move-json-file topics.json --broker-list";
    user.warn(&format!("{generate} 1,9"), "broker 9 is down or does not exist");
    user.fail(&format!("{generate} one"), "ids of brokers");
}
