//! What the golden scenarios cannot show: the output of Kafka 4.3, and the forms that only `kt TOOL` has.

use kt_formats::wire::messages::streams_group_heartbeat_request::{Subtopology, Topology};
use kt_formats::wire::messages::{GroupId, StreamsGroupHeartbeatRequest, TopicName};
use serde_json::json;

use crate::support::user::User;
use crate::support::wire::{group_coordinator, text};

/// Returns the details of the member's status.
fn join_streams_group(user: &User) -> Vec<String> {
    let subtopology = Subtopology::default()
        .with_subtopology_id(text("0"))
        .with_source_topics(vec![TopicName(text("t"))]);
    let request = StreamsGroupHeartbeatRequest::default()
        .with_group_id(GroupId(text("app")))
        .with_member_id(text("m"))
        .with_rebalance_timeout_ms(1000)
        .with_process_id(Some(text("p")))
        .with_active_tasks(Some(Vec::new()))
        .with_topology(Some(Topology::default().with_subtopologies(vec![subtopology])));
    let answer = group_coordinator(&user.servers, "app").call(&request, 1);
    assert_eq!((answer.error_code, answer.acceptable_recovery_lag_v1), (0, 10_000));
    assert!(!answer.topology_description_required);
    answer
        .status
        .iter()
        .flatten()
        .map(|status| status.status_detail.to_string())
        .collect()
}

#[test]
fn the_output_is_that_of_kafka_4_4_unless_another_is_chosen() {
    let (user, broker) = User::with_broker("--topic t");
    user.succeed("kt install-links bin && echo a | kt produce t --atomic");
    join_streams_group(&user);
    let log = format!(
        "$(ls -S {}/__transaction_state-*/*.log | head -1)",
        broker.data_dir().display()
    );
    let dump = format!("dump-log.sh --transaction-log-decoder --files {log}");
    for (line, before, since) in [
        (
            "streams-groups.sh $B --describe --group app --state",
            "(ID)          STATE",
            "(ID)          ASSIGNOR",
        ),
        (&dump, r#""transactionStatus":1"#, r#""transactionStatus":"Ongoing""#),
        (
            "metadata-quorum.sh $B remove-controller -i 3 -d a3QtZGlyLW5vZGUtMDAwMw --dry-run",
            "removing  KRaft",
            "removing KRaft",
        ),
        (
            "share-groups.sh $B --delete --group nope",
            "IllegalArgumentException",
            "GroupIdNotFoundException",
        ),
        (
            "share-groups.sh $B --reset-offsets --group s --topic t --all-topics --to-latest --dry-run 2>&1",
            "NEW-OFFSET",
            "can't be used with",
        ),
        (
            "verifiable-share-consumer.sh $B --topic t --group-id s --max-messages 0 | tail -1",
            "shutdown_complete",
            "shutdown_requested",
        ),
    ] {
        let line = line.replace("$B", &format!("--bootstrap-server {}", user.servers));
        for (output, expected) in [("", since), ("4.3", before), ("4.4", since)] {
            let printed = user.run(&format!("KT_KAFKA_OUTPUT={output} bin/kafka-{line}")).out();
            assert!(printed.contains(expected), "{output} {line}: {printed}");
        }
    }
    // As in a set of Scala.
    let groups = "y g12 orders-2 zeta g1 mail search g11 x orders-1 audit g10 billing";
    let (user, _broker) = User::with_broker("");
    user.succeed(&format!(
        "for g in {groups}; do kt configs alter --group $g --add-config consumer.session.timeout.ms=50000; done"
    ));
    let listed = user.succeed(
        "KT_KAFKA_OUTPUT=4.3 kt configs describe --entity-type groups | awk '/^Dynamic/ { print $5 }' | xargs",
    );
    assert_eq!(listed.trim(), groups);
    user.fail(
        "KT_KAFKA_OUTPUT=new kt topics list",
        "not a release of Kafka from 2.4 to 4.4",
    );

    let (user, _broker) = User::with_broker("--as-version 2.3");
    user.fail(
        "kt consumer-groups list --state stable",
        "does not support [StatesFilter] in LIST_GROUPS API version 2.",
    );
}

#[test]
fn the_cluster_decides_on_what_kt_does_not_know() {
    let (user, _broker) = User::with_broker("--topic t");
    for config in ["of.the.future=1", "compression.type=future"] {
        // Only a broker knows that.
        user.fail(&format!("kt topics create t --config {config}"), "already exists");
    }
    user.fail(
        "kt configs alter --user a --add-config future_rate=1",
        "Invalid configuration key future_rate",
    );
    user.fail(
        "kt configs alter --ip 127.0.0.1 --add-config future_rate=1",
        "Invalid configuration key future_rate",
    );
    assert!(
        user.run("kt features upgrade --feature metadata.version=99")
            .out()
            .contains("Local controller")
    );
    user.fail(
        "kt features upgrade --release-version 9.9",
        "--feature metadata.version=NUMBER",
    );
}

#[test]
fn a_streams_group_says_what_it_lacks() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt configs alter --group app --add-config streams.rack.aware.assignment.tags=zone");
    assert!(join_streams_group(&user)[0].contains("standby assignment: [zone]"));
    user.fail(
        "kt streams-groups describe app --topology",
        "topology.description.plugin.class",
    );
    assert_eq!(
        user.rows("kt streams-groups describe app --state")[0]["assignor"],
        "sticky"
    );
    user.fail(
        "kt dev --override group.streams.assignors=com.example.Mine -- true",
        "cannot load the Java class",
    );
}

#[test]
fn kafkas_keys_go_with_the_options_of_kt() {
    let (user, _broker) = User::with_broker("--topic range:3 --topic zipf --topic again");
    let keys = |topic: &str, options: &str| {
        user.succeed(&format!(
            "kt perf-test producer {topic} --num-records 12 --key-distribution {options}"
        ));
        user.succeed(&format!("kt consume {topic} --jq .key | sort | tr -d '\"\\n'"))
    };
    assert_eq!(
        keys("range", "range --record-key-range 3 --clients 2 --transactional-id x"),
        "000011112222"
    );
    assert_eq!(
        keys("zipf", "zipf:1000 --random-seed 5"),
        keys("again", "zipf:1000 --random-seed 5")
    );
}

#[test]
fn the_topics_of_connect_are_rehearsed_created_and_never_taken_for_granted() {
    let (user, _broker) = User::with_broker("--topic status");
    let keys = ["offset", "config", "status"]
        .map(|kind| format!("{kind}.storage.topic={kind}\r\n{kind}.storage.replication.factor=1\r\n"));
    let write = |user: &User| {
        user.write(
            "w.properties",
            format!("\u{feff}bootstrap.servers={}\r\n{}", user.servers, keys.concat()),
        )
    };
    write(&user);
    let create = "kt connect-internal-topics create --worker-config w.properties";
    assert!(user.succeed(&format!("{create} --dry-run")).contains("offset"));
    let created = Vec::from_iter(user.rows(create).iter().map(|row| row["created"].clone()));
    assert_eq!(created, [json!(true), json!(true), json!(false)]);
    user.succeed("kt undo --yes");
    assert_eq!(user.succeed("kt topics list"), "status\n");

    let (user, _broker) = User::with_broker("--override super.users=User:somebody");
    write(&user);
    user.fail(create, "Unable to create topic(s) 'offset'");
}

#[test]
fn the_verbs_of_groups_apply_to_a_streams_group() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("seq 3 | kt produce t && kt groups reset app --topic t --to-latest --execute");
    join_streams_group(&user);
    assert_eq!(user.rows("kt groups describe app --state")[0]["assignor"], "sticky");
    assert_eq!(user.run("kt groups delete app").exit, 1);

    let leave = StreamsGroupHeartbeatRequest::default()
        .with_group_id(GroupId(text("app")))
        .with_member_id(text("m"))
        .with_member_epoch(-1);
    assert_eq!(group_coordinator(&user.servers, "app").call(&leave, 1).error_code, 0);

    user.succeed("kt groups reset app --topic t --to-offset 2 --execute");
    assert_eq!(user.rows("kt groups describe app")[0]["lag"], 1);
    user.succeed("kt groups reset app --to-earliest --execute");
    assert_eq!(user.rows("kt groups describe app")[0]["lag"], 3);

    user.succeed("kt groups delete app");
    assert_eq!(user.rows("kt groups list").len(), 0);
}
