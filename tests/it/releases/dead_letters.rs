//! Dead letters of share groups when things go wrong. The golden scenario `dead-letters` has Kafka's ordinary ones.

use crate::support::broker::Broker;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const OPEN: &str = "--config errors.deadletterqueue.group.enable=true";

fn configure(user: &User, group: &str, topic: &str) {
    user.succeed(&format!(
        "kt configs alter --group {group} --add-config share.auto.offset.reset=earliest,\
         errors.deadletterqueue.topic.name={topic},errors.deadletterqueue.copy.record.enable=true"
    ));
}

fn reject(user: &User, group: &str, count: usize) {
    user.succeed(&format!(
        "kt console-share-consumer --topic jobs --group {group} --reject --max-messages {count}"
    ));
}

fn wait_until_archived(user: &User, group: &str) {
    wait_until(LIMIT, "the group has no lag", || {
        user.run(&format!("kt share-groups describe {group} --jq '.[].lag'"))
            .out()
            == "0\n"
    });
}

#[test]
fn each_record_gets_one_in_order_also_on_another_broker_and_in_small_batches() {
    let (user, broker) = User::with_broker("--as-version 4.4 --nodes 2");
    configure(&user, "g", "dlq.g");
    user.succeed(&format!(
        "kt topics create dlq.g --replica-assignment 2 {OPEN} --config max.message.bytes=9000"
    ));
    user.succeed("kt topics create jobs --replica-assignment 1");
    // A marker and a record that is too large lie in between.
    user.succeed("seq 3000 | kt produce jobs --atomic && printf '%010000d\\n' 0 | kt produce jobs && echo last | kt produce jobs");
    reject(&user, "g", 3002);
    wait_until_archived(&user, "g");
    assert_eq!(
        user.succeed("kt consume dlq.g"),
        user.succeed("seq 3000; echo null; echo last")
    );
    assert!(
        broker
            .stop_and_read_stderr()
            .contains("of jobs-0 has no copy of the record: it exceeds max.message.bytes")
    );
}

#[test]
fn those_that_a_killed_broker_owed_are_written_after_its_restart() {
    let data = tempfile::tempdir().unwrap();
    let start = || {
        let broker = Broker::newest(data.path(), 3, &[]).unwrap();
        (User::of(broker.bootstrap()), broker)
    };
    let (user, broker) = start();
    configure(&user, "g", "dlq.g");
    user.succeed(&format!("kt topics create dlq.g --replica-assignment 3 {OPEN}"));
    user.succeed("kt topics create jobs --replica-assignment 1 && seq 3 | kt produce jobs");
    user.succeed("kt share-groups reset-offsets g --topic jobs --to-earliest --execute && kt broker-ctl stop 3");
    reject(&user, "g", 3);
    broker.kill();

    let (user, _broker) = start();
    user.succeed("echo 4 | kt produce jobs");
    let _member = user.start("kt console-share-consumer --topic jobs --group g");
    wait_until_archived(&user, "g");
    assert_eq!(user.succeed("kt consume dlq.g"), "1\n2\n3\n");
}

#[test]
fn the_log_says_why_a_record_gets_none() {
    let (user, broker) = User::with_broker("--topic jobs --topic dlq.closed");
    user.succeed("seq 2 | kt produce jobs");
    let cases = [
        (
            "early",
            "dlq.g",
            "group early cannot write dead-letter records until you run 'kt features upgrade",
        ),
        ("a", "dlq.gone", "offsets 0-1 of jobs-0: topic dlq.gone does not exist"),
        (
            "b",
            "dlq.closed",
            "topic dlq.closed needs errors.deadletterqueue.group.enable=true",
        ),
        ("c", "jobs", "does not start with dlq."),
    ];
    for (group, topic, _) in cases {
        configure(&user, group, topic);
        reject(&user, group, 2);
        wait_until_archived(&user, group);
        user.succeed("kt features upgrade --feature share.version=2");
    }
    let log = broker.stop_and_read_stderr();
    for (.., why) in cases {
        assert!(log.contains(why), "{why}: {log}");
    }
}
