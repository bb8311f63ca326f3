//! What `kt apply` did not understand is not absent, and some things are never pruned by a pattern.

use super::apply::topic;
use super::{LIMIT, User};
use crate::support::wait_until;

const QUOTA: &str =
    "{apiVersion: kafka.strimzi.io/v1, kind: KafkaUser, metadata: {name: shop}, spec: {quotas: {producerByteRate: 9}}}";

#[test]
fn a_file_that_may_define_topics_stops_their_pruning_and_nothing_else() {
    let (user, _broker) = User::with_broker("--topic kept --topic hidden");
    user.succeed("kt configs alter --user old --add-config producer_byte_rate=5");
    user.write("k/topics.yaml", topic("kept", "") + "---\n" + QUOTA);
    let hidden = "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: hidden}}";
    for (file, text, advice) in [
        (
            "t.yaml",
            format!("{{apiVersion: template.openshift.io/v1, kind: Template, objects: [{hidden}]}}"),
            "oc process",
        ),
        ("t.yaml.j2", hidden.to_owned(), "kt apply -"),
        (
            "main.tf",
            "resource \"kafka_topic\" \"hidden\" {}".to_owned(),
            "kt apply -",
        ),
        (
            "values.yaml",
            "topics: [{name: hidden}]".to_owned(),
            "name only the files",
        ),
    ] {
        user.write(&format!("k/{file}"), text);
        let text = user.fail(
            "kt apply k --prune --topics '.*' --yes",
            &format!("does not understand k/{file}"),
        );
        assert!(text.contains(advice), "{text}");
        assert!(
            user.succeed("kt apply k --prune --users '.*' --dry-run")
                .contains("- quota")
        );
        std::fs::remove_file(user.path(&format!("k/{file}"))).unwrap();
    }
    user.write(
        "k/hidden.json",
        r#"{"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic", "metadata": {"name": "hidden"}}"#,
    );
    user.succeed("kt apply k --prune --topics '.*'");
    user.write("users.yaml", QUOTA);
    user.fail(
        "kt apply users.yaml --prune --topics '.*' --yes",
        "the files define no topics",
    );
    assert_eq!(user.succeed("kt topics list"), "hidden\nkept\n");
    user.succeed("kt apply - --prune --topics hidden < users.yaml");
    assert_eq!(user.succeed("kt topics list"), "kept\n");
}

#[test]
fn configs_stay_where_the_tool_of_a_file_or_the_user_says_so() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --config retention.ms=-1 --config segment.ms=70000");
    user.write(
        "topicctl.yaml",
        "{meta: {name: t}, spec: {partitions: 1, replicationFactor: 1}}",
    );
    user.write("strimzi.yaml", topic("t", "config: {retention.ms: 5}"));
    assert_eq!(user.succeed("kt apply topicctl.yaml --prune --topics t"), "");
    assert_eq!(
        user.succeed("kt apply strimzi.yaml --keep-config 'retention.*' --keep-config segment.ms --check"),
        ""
    );
    assert_eq!(
        user.succeed("kt apply strimzi.yaml --keep-config retention.ms"),
        "- config segment.ms of topic t: 70000\n"
    );
}

#[test]
fn kt_keeps_its_own_way_in() {
    let user = User::of("");
    let mut broker =
        user.start("kt broker --port 0 --acls --sasl scram-sha-512:admin:secret --client-config client.properties");
    broker.wait_for("bootstrap.servers");
    let with = |line: &str| user.run(&format!("export KT_CLIENT_CONFIG=client.properties; {line}"));
    with(
        "kt acls add --cluster --operation Alter --allow-principal User:admin --allow-principal 'User:*' --allow-principal User:old",
    );
    user.write("users.yaml", QUOTA);
    let done = with("kt apply users.yaml --prune --users '.*' --yes");
    let expected = "+ quota producer_byte_rate of user shop: 9\n- acl ALLOW User:old ALTER of cluster kafka-cluster\n";
    assert_eq!(done.out(), expected, "{}", done.err());
    assert!(done.err().contains("users *, admin"), "{}", done.err());
    let named = with("kt apply users.yaml --prune --users 'shop|admin' --dry-run");
    assert!(
        named.out().contains("- password SCRAM-SHA-512 of user admin")
            && named.err().contains("would not be able to restore")
    );
}

#[test]
fn the_state_of_connect_and_streams_goes_only_by_its_name() {
    let (user, _broker) = User::with_broker("--topic kept --topic app-counts-changelog --topic gone-counts-changelog");
    let settings = format!(
        "bootstrap.servers={}\ngroup.id=workers\nlisteners=http://127.0.0.1:0\nconfig.storage.topic=w1\n\
         offset.storage.topic=w2\nstatus.storage.topic=w3\nconfig.storage.replication.factor=1\n\
         offset.storage.replication.factor=1\nstatus.storage.replication.factor=1\n\
         key.converter=org.apache.kafka.connect.storage.StringConverter\nvalue.converter=org.apache.kafka.connect.storage.StringConverter\n",
        user.servers
    );
    user.write("worker.properties", settings);
    let _worker = user.start("kt connect-distributed worker.properties");
    wait_until(LIMIT, "the worker has joined", || {
        user.succeed("kt groups list").contains("workers")
    });
    user.succeed("kt consumer-groups reset-offsets app --topic kept --to-latest --execute");
    user.succeed(
        "kt topics create order-status --config cleanup.policy=compact && echo 17:paid | kt produce order-status -K:",
    );
    user.write("t.yaml", topic("kept", ""));
    let pruned = |scope: &str| {
        user.succeed(&format!(
            r#"kt apply t.yaml --prune --topics '{scope}' --dry-run --jq '.[] | select(.kind == "topic") | .name'"#
        ))
    };
    assert_eq!(pruned(".*"), "gone-counts-changelog\norder-status\n");
    assert_eq!(pruned("w2|app-counts-changelog|w.*"), "app-counts-changelog\nw2\n");
}
