//! With `KT_KAFKA_OUTPUT=4.3`, the scripts print what those of Kafka 4.3.1 print on real brokers of these releases.

use super::Cluster;

/// Runs each script, and compares the exit code and a part of stdout or stderr.
fn check(release: &str, expected: &[(&str, i32, &str)]) {
    let cluster = Cluster::start(&format!("--as-version {release} --topic t:1"));
    cluster.succeed("consumer-groups reset-offsets billing --topic t --to-earliest --execute");
    for (line, exit, text) in expected {
        let (script, rest) = line.split_once(' ').expect("a script and its options");
        let done = cluster.run_with_output(
            "4.3",
            &format!("kafka-{script}.sh {}", rest.replace("$S", "--bootstrap-server $B")),
        );
        let printed = done.out() + &done.err();
        let text = text.replace("$B", cluster.broker.bootstrap());
        assert!(
            printed.contains(&text) && !printed.contains("This needs"),
            "{line}: {printed}"
        );
        assert_eq!(done.exit, *exit, "{line}: {printed}");
    }
}

#[test]
fn on_2_1() {
    check(
        "2.1",
        &[
            ("consumer-groups $S --list", 0, "billing\n"),
            (
                "consumer-groups $S --list --state Empty",
                0,
                "The broker only supports ListGroups v2, but we need v4 or newer to request groups by states.",
            ),
            (
                "topics $S --create --topic d",
                1,
                "Error while executing topic command : Creating topics with default partitions/replication factor are \
                 only supported in CreateTopicRequest version 4+. The following topics need values for partitions and \
                 replicas: [d]\n",
            ),
        ],
    );
}

#[test]
fn on_2_8() {
    check(
        "2.8",
        &[
            ("consumer-groups $S --describe --all-groups", 0, "\nbilling "),
            ("groups $S --list --consumer", 0, "\nbilling "),
            (
                "consumer-groups $S --list --type consumer",
                0,
                "UnsupportedVersionException: Error listing groups on $B (id: 1 rack: null isFenced: false): The broker \
                 only supports ListGroups v4, but we need v5 or newer to request groups by type. Requested group types: \
                 [Consumer].",
            ),
            (
                "features $S upgrade --feature metadata.version=7 --dry-run",
                1,
                "Can not upgrade metadata.version to 7. Attempted to write a non-default validateOnly at version 0\n",
            ),
            (
                "features $S disable --feature foo",
                1,
                "Could not disable foo. Attempted to write a non-default upgradeType at version 0\n",
            ),
            (
                "reassign-partitions $S --execute --reassignment-json-file plan.json --disallow-replication-factor-change",
                1,
                "Error reassigning partition(s):\nt-0: The broker does not support the AllowReplicationFactorChange option",
            ),
            (
                "cluster list-endpoints $S --include-fenced-brokers",
                0,
                "Attempted to write a non-default includeFencedBrokers at version 0\n",
            ),
            (
                "cluster cluster-id --bootstrap-controller $B",
                1,
                "Attempted to write a non-default endpointType at version 0",
            ),
            (
                "console-consumer $S --topic t --command-property group.protocol=consumer",
                0,
                "UnsupportedVersionException: The cluster does not support the new CONSUMER group protocol.",
            ),
        ],
    );
}

#[test]
fn on_3_6() {
    check(
        "3.6",
        &[(
            "transactions $S list --duration-filter 1",
            1,
            "Duration filter can be set only when using API version 1 or higher.",
        )],
    );
}

#[test]
fn topics_are_described_by_id_from_3_1_on() {
    for (release, expected) in [
        ("3.0", "MetadataRequest version 11 does not support non-zero topic IDs."),
        ("3.1", "PartitionCount: 1"),
    ] {
        let cluster = Cluster::start(&format!("--as-version {release} --topic t:1"));
        let described = cluster.succeed("topics describe t");
        let id = described.split_whitespace().nth(3).expect("the id");
        let done = cluster.run_with_output(
            "4.3",
            &format!("kafka-topics.sh --bootstrap-server $B --describe --topic-id={id}"),
        );
        assert!(done.out().contains(expected), "{release}: {}", done.out());
    }
}

#[test]
fn client_metrics_are_not_taken_for_groups() {
    let cluster = Cluster::start("--as-version 4.0");
    cluster.succeed("client-metrics --alter --name metrics --interval 5000");
    assert_eq!(cluster.succeed("configs describe --entity-type groups"), "");
}
