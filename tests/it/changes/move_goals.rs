//! A plan succeeds only if its goal holds.

use super::moves::THREE_NODES;
use super::{LIMIT, User};
use crate::support::wait_until;

const PLAN: &str = "kt reassign-partitions plan";

#[test]
fn a_drain_keeps_a_new_throttle_and_names_a_new_topic() {
    let (user, _broker) = User::with_broker(THREE_NODES);
    user.create_bulky("t", "3,3");
    let line = format!("{PLAN} --drain 3 --execute --wait --phase-size 1 --throttle 1k");

    let mut drain = user.start(&line);
    drain.wait_for("phase 1 of 2");
    user.succeed("kt topics create fresh --replica-assignment 3 && kt reassign-partitions throttle 50MB");

    let (code, printed) = drain.finish();
    assert!(
        code == 1 && printed.contains("broker 3 is not empty: it has fresh-0"),
        "{printed}"
    );
    assert_eq!(user.throttles(&[1, 2, 3]), "");

    user.succeed(&line);
    assert!(!user.replicas().contains('3'));
}

#[test]
fn cordoned_and_excluded_brokers_get_nothing() {
    let (user, _broker) = User::with_broker(THREE_NODES);
    user.succeed("kt topics create t --replica-assignment 3,3");
    let targets =
        |options: &str| user.succeed(&format!("{PLAN} --drain 3 {options} -o csv | tail -n +2 | cut -d, -f4"));

    assert_eq!(targets("--exclude-brokers 1"), "2\n2\n");
    user.fail(&format!("{PLAN} --drain 3 --exclude-brokers 9"), "broker 9");

    user.succeed("kt configs alter --broker 2 'cordoned.log.dirs=*'");
    assert_eq!(targets(""), "1\n1\n");
    user.fail(&format!("{PLAN} --replace 3:2"), "cordoned");
    user.fail(
        "kt reassign-partitions move t -p 0 --replicas 2",
        "broker 2 is cordoned",
    );
}

#[test]
fn a_broker_is_replaced_and_demoted() {
    let (user, _broker) = User::with_broker(THREE_NODES);
    user.succeed("kt topics create t --replica-assignment 1:2,2:1");

    user.succeed(&format!("{PLAN} --replace 2:3 --execute --wait-timeout 1m"));
    assert_eq!(user.replicas(), "1,3\n3,1\n");

    user.succeed(&format!("{PLAN} --demote 1 --execute"));
    assert_eq!(user.succeed("kt topics describe --jq '.[].leader'"), "3\n3\n");

    user.fail("kt reassign-partitions move t -p 0 --replicas 2", "from 2 to 1");
    user.succeed("kt reassign-partitions move t -p 0 --replicas 2,1");
    assert_eq!(user.replicas(), "2,1\n3,1\n");
}

#[test]
fn a_cordon_is_obeyed_as_kafka_does() {
    let (user, _broker) = User::with_broker(&format!("{THREE_NODES} --as-version 4.4"));
    user.create_bulky("bulky", "3:1");
    user.succeed("kt topics create wide --replica-assignment 3:1:2,1:3:2");
    user.succeed("kt topics create gone --replica-assignment 3,1 && kt topics delete gone");
    let deletion = user.succeed("kt log -n 1 --jq '.[0].id'");

    user.warn(
        "kt configs set --broker 3 'cordoned.log.dirs=*'",
        "no topic with more than 2 replicas",
    );
    wait_until(LIMIT, "the controller knows the cordon", || {
        user.run("kt topics create probe --replica-assignment 3 --dry-run").exit == 1
    });

    user.fail(&format!("{PLAN} --demote 3"), "cordoned.log.dirs of broker 3");
    user.fail(&format!("kt undo {deletion}"), "the brokers of topic gone");
    user.succeed(&format!("{PLAN} --replication-factor 2 --topics wide --execute --wait"));

    let mut drain = user.drain_slowly(3);
    drain.signal(libc::SIGINT);
    let (code, printed) = drain.finish();
    assert!(code == 130 && printed.contains("moved 0 of 1"), "{printed}");
    assert_eq!(user.throttles(&[1, 2, 3]), "");

    // The controller learns of this only with the next heartbeat.
    user.succeed("kt configs unset --broker 3 cordoned.log.dirs");
    user.succeed("kt reassign-partitions move bulky -p 0 --replicas 3,1");
}

#[test]
fn balancing_leaders_elects_the_preferred_ones() {
    let (user, _broker) = User::with_broker(THREE_NODES);
    user.succeed("kt topics create t --replica-assignment 1:2,1:2");
    user.write(
        "plan.json",
        r#"{"partitions": [{"topic": "t", "partition": 1, "replicas": [2, 1]}]}"#,
    );
    user.succeed("kt reassign-partitions execute --reassignment-json-file plan.json");

    let preview = user.succeed(&format!("{PLAN} --balance leaders 2>&1"));
    assert!(
        preview.contains("2 -> 1") && preview.contains("an election gives 1 partition"),
        "{preview}"
    );

    user.warn(
        &format!("{PLAN} --balance leaders --execute"),
        "elected the preferred leaders of 1 partition",
    );
    wait_until(LIMIT, "each broker leads one", || {
        user.succeed("kt topics describe t --jq '.[].leader'") == "1\n2\n"
    });
}
