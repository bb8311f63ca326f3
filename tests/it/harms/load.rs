//! The harms of performance tests and of contexts.

use super::Row;
use crate::support::user::User;

const ENDS: &str = "kt get-offsets --topic orders";

pub const ROWS: &[Row] = &[
    // Records with schema ids, whose registry is unknown.
    Row {
        id: "test-on-live-data",
        broker: "--topic orders:1 --topic load:1",
        setup: "echo 00000000070e | kt produce orders --value-format hex; seq 3 | kt produce load",
        harmful: "kt perf-test e2e-latency orders -n 1",
        has_dry_run: false,
        state: ENDS,
        healthy: "kt perf-test producer load -n 5 2>&1",
    },
    // The healthy test has a consumer, and is repeated.
    Row {
        id: "test-on-live-data",
        broker: "--topic orders:1 --topic load:1",
        setup: r#"echo '{"id":1}' | kt produce orders
            kt perf-test producer load -n 5
            for topic in orders load; do kt consume $topic -g billing -n 1; done"#,
        harmful: "kt perf-test producer orders -n 5",
        has_dry_run: false,
        state: ENDS,
        healthy: "kt perf-test producer load -n 5 2>&1",
    },
    // Generated keys would replace live ones. The healthy run is repeated beside the consumer that it tests.
    Row {
        id: "test-on-live-data",
        broker: "",
        setup: r#"kt topics create orders load --config cleanup.policy=compact
            echo '1:{"id":1}' | kt produce orders -K :
            kt datagen load --sample '{"id":1}' -n 3
            for topic in orders load; do kt consume $topic -g billing -n 1; done"#,
        harmful: r#"kt datagen orders --sample '{"id":1}' -n 3"#,
        has_dry_run: false,
        state: ENDS,
        healthy: r#"kt datagen load --sample '{"id":1}' -n 3"#,
    },
    // Compaction. The healthy test is repeated beside an application's group.
    Row {
        id: "test-on-live-data",
        broker: "",
        setup: "kt topics create orders load --config cleanup.policy=compact
            echo 1:paid | kt produce orders -K :
            kt perf-test producer load -n 5 --key-distribution uniform:3
            kt groups reset billing --topic orders --topic load --to-earliest --execute",
        harmful: "kt perf-test producer orders -n 5 --key-distribution uniform:3",
        has_dry_run: false,
        state: ENDS,
        healthy: "kt perf-test producer load -n 5 --key-distribution uniform:3 2>&1",
    },
    // Retention by size. The healthy test evicts only what another test has not read.
    Row {
        id: "test-on-live-data",
        broker: "",
        setup: "kt topics create orders load --config retention.bytes=1 --config segment.bytes=1048576
            seq 3 | kt produce orders
            kt groups reset billing --topic orders --to-earliest --execute
            kt perf-test producer load -n 5
            kt perf-test consumer load -n 1 --group bench",
        harmful: "kt perf-test run --topic orders -n 20 --record-size 100kB --groups 0",
        has_dry_run: false,
        state: ENDS,
        healthy: "kt perf-test producer load -n 20 --record-size 100kB 2>&1",
    },
    Row {
        id: "test-on-live-data",
        broker: "--topic orders:1",
        setup: "seq 9 | kt produce orders
            kt consume orders -g billing -n 1
            kt perf-test consumer orders -n 1 --group bench",
        harmful: "kt perf-test consumer orders --group billing",
        has_dry_run: false,
        state: "kt groups describe billing --jq '.[].current_offset'",
        healthy: "kt perf-test consumer orders -n 1 --group bench 2>&1",
    },
    Row {
        id: "misspelled-name",
        broker: "--topic latency:1",
        setup: "true",
        harmful: "kt perf-test producer latnecy -n 1",
        has_dry_run: false,
        state: "kt topics list",
        healthy: "kt perf-test producer latency-2 -n 1 2>&1",
    },
    Row {
        id: "other-cluster",
        broker: "",
        setup: "kt context add here -b $KT_BOOTSTRAP_SERVER; kt context add away -b 127.0.0.1:1",
        harmful: "kt context use away",
        has_dry_run: false,
        state: "kt context show",
        healthy: "kt context use here",
    },
];

#[test]
fn each_harm_is_refused_unless_accepted() {
    super::walk(ROWS);
}

#[cfg(feature = "schemas")]
#[test]
fn a_test_does_not_write_to_an_empty_topic_with_a_subject() {
    let port = crate::support::free_ports(1)[0];
    let (user, _broker) = User::with_broker(&format!("--schema-registry={port}"));
    user.write("t.avsc", r#""long""#);
    let export = format!("export SCHEMA_REGISTRY_URL=http://127.0.0.1:{port};");
    user.succeed(&format!("{export} kt schema register orders-value t.avsc"));

    user.fail(
        &format!("{export} kt perf-test producer orders -n 1"),
        "subject orders-value",
    );
    user.succeed(&format!("{export} kt perf-test producer load -n 1"));
}

#[test]
fn a_file_overrides_a_context_only_with_addresses_of_its_cluster() {
    let (user, staging) = User::with_broker("--topic a --topic b");
    let (live, _live) = User::with_broker("--topic a");
    user.succeed("kt context add staging -b $KT_BOOTSTRAP_SERVER && kt context add down -b 127.0.0.1:1");
    user.write("live", format!("bootstrap.servers={}", live.servers));

    let delete = "kt topics delete a --command-config live";
    user.fail(&format!("{delete} --context staging"), "not that of context 'staging'");
    user.fail(&format!("{delete} --context down"), "--accept other-cluster");
    assert_eq!(live.succeed("kt topics list"), "a\n");

    user.succeed(&format!("{delete} --context staging --accept other-cluster"));
    assert_eq!(live.succeed("kt topics list").trim(), "");

    let servers = staging.bootstrap();
    user.write(
        "alias",
        format!("bootstrap.servers=127.0.0.1:2\nkt.map=127.0.0.1:2={servers}"),
    );
    user.succeed("kt topics delete a --command-config alias --context staging");
    assert_eq!(user.succeed("kt topics list"), "b\n");
}

#[test]
fn only_the_command_line_lends_an_application_s_identity() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.write(
        "app",
        "group.id=billing\ngroup.instance.id=pod\ntransactional.id=billing\n",
    );
    user.succeed("kt context add shop -b $KT_BOOTSTRAP_SERVER --command-config app");

    user.succeed("kt perf-test producer t -n 2 --command-config app");
    assert_eq!(user.rows("kt transactions list").len(), 0);

    let consume = "kt console-consumer t --from-beginning --max-messages 1";
    user.succeed(&format!("{consume} --context shop && KT_CLIENT_CONFIG=app {consume}"));
    assert!(!user.succeed("kt groups list").contains("billing"));

    user.succeed(&format!("{consume} --context shop --group own"));
    assert!(user.succeed("kt groups list").contains("own"));
}

#[test]
fn a_context_is_shown_without_its_tokens() {
    let user = User::of("");
    user.succeed(
        "kt context add c -b 127.0.0.1:1 -X request.header.X-Key=sesame -X schema.registry.request.header.A=sesame \
         -X 'kt.token.command=echo sesame' -X schema.registry.url=https://sesame@127.0.0.1:1 -X client.id=shown",
    );

    let shown = user.succeed("kt context show c && kt context show c -o json");
    assert!(shown.contains("shown") && !shown.contains("sesame"), "{shown}");
}

#[test]
fn records_that_cannot_be_sent_are_not_generated() {
    let (user, _broker) = User::with_broker("--topic t:1");

    for test in [
        "producer t --record-size 2GB",
        "e2e-latency t --record-key-size 2GB",
        "e2e-latency t --num-headers 2000000000",
    ] {
        user.fail(&format!("kt perf-test {test}"), "larger than max.request.size");
    }

    user.write("lines", "\n".repeat(10_000_001));
    user.fail(
        "kt perf-test producer t --payload-file lines",
        "more than 10000000 payloads",
    );
}
