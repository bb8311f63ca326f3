//! Healthy jobs that run again, or before their topic exists. None of them is refused.

use crate::support::user::User;

#[test]
fn only_an_inherited_cleanup_stops_a_creation_if_not_exists() {
    let (user, _broker) = User::with_broker("--topic inherits --topic tuned:1:retention.ms=3600000");

    user.succeed("kt topics create tuned retention.ms=30d --if-not-exists");
    user.fail(
        "kt topics create inherits retention.ms=30d --if-not-exists",
        "--accept different-topic",
    );
}

#[test]
fn groups_and_offsets_are_deleted_if_they_exist() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt groups reset a b tmp-1 kept --topic t --to-earliest --execute --accept misspelled-name");

    for line in [
        "groups delete-offsets a t gone 'old-.*'",
        "consumer-groups --delete-offsets --group missing --topic t",
        "groups delete-offsets kept gone",
        "groups delete a missing b",
        "consumer-groups --delete --group a",
        "groups delete 'tmp-.+'",
        "groups delete --regex 'tmp-.*'",
    ] {
        user.succeed(&format!("kt {line} --if-exists && kt {line} --if-exists"));
    }
    assert_eq!(user.succeed("kt groups list --jq '.[].group'"), "kept\n");
    assert!(user.rows("kt groups delete a --if-exists").is_empty());

    let mut member = user.start("kt consume t -g kept -F");
    user.succeed("echo joined | kt produce t");
    member.wait_for("joined");
    user.fail("kt groups delete kept --if-exists", "not empty");
}

#[test]
fn groups_and_topics_have_the_same_patterns() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt groups reset tmp-a tmp-b 'x|y' --topic t --to-earliest --execute --accept misspelled-name");

    for (pattern, groups) in [("tmp-.+", 2), ("tmp-a|tmp-b", 2), ("^tmp-a$", 1), ("x|y", 1)] {
        assert_eq!(user.rows(&format!("kt groups describe '{pattern}'")).len(), groups);
    }
    user.fail("kt groups reset 'no-.+' --topic t --to-earliest --execute", "matches");
}

#[test]
fn a_consumer_with_a_timeout_waits_for_its_topic_and_reads_its_first_record() {
    let (user, _broker) = User::with_broker("");

    let mut consumer = user.start("kt console-consumer t --max-messages 1 --timeout-ms 120000");
    consumer.wait_for("waiting for topic 't'");
    user.succeed("echo hello | kt produce t");
    consumer.wait_for("hello");
    assert_eq!(consumer.finish().0, 0);

    user.fail(
        "kt console-consumer other --timeout-ms 100",
        "there is no topic 'other'",
    );
}

#[test]
fn a_producer_names_the_topic_that_the_brokers_do_not_create() {
    let (user, _broker) = User::with_broker("--override auto.create.topics.enable=false");

    for (topic, tool) in [("a", "produce"), ("b", "console-producer")] {
        let mut producer = user.start(&format!("echo x | kt {tool} {topic}"));
        let before = producer.wait_for(&format!("waiting for topic '{topic}': there is no such topic"));
        assert!(!before.concat().contains("waiting for broker"), "{before:?}");

        user.succeed(&format!("kt topics create {topic}"));
        assert_eq!(producer.finish().0, 0);
    }
}

#[test]
fn a_benchmark_runs_after_a_reset_and_beside_another_test() {
    let (user, _broker) = User::with_broker("--topic t:2");
    user.succeed(r#"seq -f '{"id":%g}' 5 > payloads && kt perf-test producer t -n 50 --payload-file payloads"#);
    let test = |group: &str| format!("kt perf-test consumer t --group {group} -X client.id=mine");

    for _ in 0..2 {
        user.succeed("kt groups reset bench --topic t --to-earliest --execute");
        user.succeed(&test("bench"));
    }

    let _first = user.start(&format!("{} --duration 3m --timeout 3m", test("shared")));
    crate::support::wait_until(crate::support::user::LIMIT, "the first test's member", || {
        user.run("kt groups describe shared --members").out().contains("mine")
    });
    let second = user.run(&format!("{} --duration 100ms", test("shared")));
    assert!(!second.err().contains("test-on-live-data"), "{}", second.err());

    user.succeed("kt produce t < payloads");
    user.succeed("kt consume t -g app -n 1 && kt groups reset app --topic t --to-earliest --execute");
    user.fail(&test("app"), "--accept test-on-live-data");
}

#[test]
fn a_test_knows_its_records_by_their_mark_and_not_by_its_payload() {
    let (user, _broker) = User::with_broker("--topic orders:1 --topic load:1");
    user.succeed(
        "printf 'DISPATCHED\\n%.0s' 1 2 3 4 5 | tee dump | kt produce orders && kt consume orders -g billing -n 1",
    );
    user.succeed("kt perf-test producer load -n 5 --payload-file dump && kt consume load -g billing -n 1");

    for values in ["--payload-file dump", "--record-size 10"] {
        user.fail(&format!("kt perf-test producer orders -n 5 {values}"), "group billing");
    }
    assert_eq!(user.succeed("kt get-offsets --topic orders").trim(), "orders:0:5");

    for test in [
        "producer load -n 5 --payload-monotonic",
        "producer load -n 5 --record-size 2",
        "e2e-latency load -n 2 --record-size 2",
        "run --topic load -n 5 --groups 0 --payload-file dump",
        "producer load -n 5",
    ] {
        user.succeed(&format!("kt perf-test {test}"));
    }
}

#[test]
fn an_earlier_test_does_not_vouch_for_the_values_of_a_payload() {
    let (user, _broker) = User::with_broker("--topic orders:1 --topic load:1");
    user.succeed(r#"seq -f '{"id":%g}' 50 > dump && kt perf-test producer orders -n 1 --payload-file dump"#);
    user.succeed("kt produce orders < dump && kt consume orders -g billing -n 1");

    let test = "kt perf-test producer orders -n 20 --payload-file dump";
    user.fail(test, "group billing");
    user.succeed(&format!("{test} --accept test-on-live-data"));
    user.fail(test, "group billing");
    assert_eq!(user.succeed("kt get-offsets --topic orders").trim(), "orders:0:71");

    // Each record of a long test has the mark, so any other test may follow it.
    user.succeed("kt perf-test producer load -n 11000 --payload-file dump && kt consume load -g billing -n 1");
    user.succeed("kt perf-test producer load -n 5");
}

#[test]
fn no_test_replaces_the_values_that_earlier_tests_have_buried() {
    let (user, _broker) = User::with_broker("");
    let test = "kt perf-test producer table -n 20 --key-distribution range --record-key-range 20";
    user.succeed(&format!(
        "kt topics create table -p 1 -c cleanup.policy=compact && {test}"
    ));
    user.succeed(&format!("kt perf-test consumer table --group shipping && {test}"));

    user.succeed(&format!(
        "echo 7:paid | kt produce table -K : && {test} --accept test-on-live-data"
    ));
    user.fail(test, "group shipping");
    user.fail(
        r#"kt datagen table --sample '{"id":1}' --keys 5 -n 5"#,
        "group shipping",
    );
    assert_eq!(user.succeed("kt get-offsets --topic table").trim(), "table:0:61");
}

#[test]
fn a_header_of_an_application_is_no_stamp() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("echo paid | kt produce t -H kt=5 && kt consume t -g billing -n 1");

    user.fail("kt perf-test producer t -n 1", "group billing");
}

#[test]
fn generated_data_and_performance_tests_share_a_topic_beside_a_consumer() {
    let (user, _broker) = User::with_broker("--topic t");
    let generate = r#"kt datagen t --sample '{"a":1}' -n 5"#;
    user.succeed(&format!("{generate} && kt consume t -g app -n 1"));

    user.succeed("kt perf-test consumer t -n 1 --group app");
    user.succeed("kt consume t -g other -n 1 && kt perf-test producer t -n 5");
    user.succeed(generate);
}

#[test]
fn advice_reaches_the_cluster_of_the_command() {
    let (tested, _tested) = User::with_broker("--topic orders");
    let (user, _usual) = User::with_broker("");
    let servers = format!("bootstrap.servers={}", tested.servers);

    user.fail(
        &format!("kt perf-test producer --topic order --num-records 1 --producer-props {servers} acks=1"),
        &format!("kt topics create order --bootstrap-server {}\n", tested.servers),
    );
}

#[test]
fn an_empty_variable_names_no_cluster() {
    let (user, _broker) = User::with_broker("");

    user.fail("KT_BOOTSTRAP_SERVER= kt topics list", "KT_BOOTSTRAP_SERVER is empty");
    user.succeed(&format!("KT_BOOTSTRAP_SERVER= kt topics list -b {}", user.servers));
}

#[test]
fn a_topic_with_fewer_replicas_than_its_min_isr_is_not_below_it() {
    let (user, _broker) = User::with_broker("--topic t:1:min.insync.replicas=2");

    assert!(user.rows("kt topics describe --under-min-isr-partitions").is_empty());
    assert_eq!(user.rows("kt topics describe --at-min-isr-partitions").len(), 1);
}

#[test]
fn a_user_who_may_only_write_cannot_tell_whose_the_records_are() {
    let (user, _broker) = User::with_broker(
        "--topic orders:1 --topic empty:1 --override allow.everyone.if.no.acl.found=true \
         --override super.users=User:admin",
    );
    user.succeed("echo paid | kt produce orders && kt consume orders -g billing -n 1");
    user.succeed("kt acls add --allow-principal User:ANONYMOUS --operation Write --topic '*'");
    user.succeed("kt acls add --allow-principal User:admin --operation All --group '*'");
    user.succeed("kt acls add --allow-principal User:admin --operation All --cluster");

    user.fail("kt perf-test producer orders -n 5", "a user with Read on this one");
    assert_eq!(user.succeed("kt get-offsets --topic orders").trim(), "orders:0:1");

    user.succeed("kt perf-test producer empty -n 5");
    user.succeed("kt perf-test producer empty -n 5 --accept test-on-live-data");
}
