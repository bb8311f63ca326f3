//! Under a script's name, a tool finds its cluster only where Kafka's does.

use std::io::ErrorKind;
use std::net::TcpListener;

use crate::support::in_parallel;
use crate::support::user::User;

/// A line for each script that connects to brokers. It lacks only the servers.
const LINES: &[&str] = &[
    "kafka-acls --list",
    "kafka-broker-api-versions",
    "kafka-client-metrics --list",
    "kafka-cluster cluster-id",
    "kafka-configs --describe --entity-type topics",
    "kafka-console-consumer --topic t",
    "kafka-console-producer --topic t",
    "kafka-console-share-consumer --topic t",
    "kafka-consumer-groups --list",
    "kafka-consumer-perf-test --topic t --num-records 1",
    "kafka-delegation-tokens --describe --command-config empty",
    "kafka-delete-records --offset-json-file empty",
    "kafka-e2e-latency --topic t --num-records 1 --producer-acks 1 --record-size 1",
    "kafka-features describe",
    "kafka-get-offsets --topic t",
    "kafka-groups --list",
    "kafka-leader-election --election-type preferred --all-topic-partitions",
    "kafka-log-dirs --describe",
    "kafka-metadata-quorum describe --status",
    "kafka-producer-perf-test --topic t --num-records 1 --record-size 1 --throughput -1 --command-config empty",
    "kafka-producer-perf-test --topic t --num-records 1 --record-size 1 --throughput -1 --producer-props bootstrap.server=x:1",
    "kafka-producer-perf-test --topic t --num-records 1 --record-size 1 --throughput -1 \
     --command-property bootstrap.servers=127.0.0.1:1 --command-property acks=1",
    "kafka-reassign-partitions --list",
    "kafka-replica-verification",
    "kafka-share-consumer-perf-test --topic t --num-records 1",
    "kafka-share-groups --list",
    "kafka-streams-groups --list",
    "kafka-topics --list",
    "kafka-transactions list",
    "kafka-verifiable-consumer --topic t --group-id g",
    "kafka-verifiable-producer --topic t",
    "kafka-verifiable-share-consumer --topic t --group-id g",
];

/// These work without brokers, or have Kafka's default of `localhost:9092`, which no test may try.
const OTHERS: &[&str] = &[
    "kafka-dump-log",
    "kafka-jmx",
    "kafka-metadata-shell",
    "kafka-run-class",
    "kafka-server-start",
    "kafka-server-stop",
    "kafka-storage",
    "kafka-streams-application-reset",
];

#[test]
fn no_script_takes_its_cluster_from_kts_variables_or_contexts() {
    for tool in crate::support::scripts().filter(|tool| tool.script.starts_with("kafka-")) {
        let mut known = LINES.iter().chain(OTHERS);
        let is_known = known.any(|line| line.split(' ').next() == Some(tool.script));
        assert!(is_known || tool.script.contains("-console-"), "{}", tool.script);
    }

    let cluster = TcpListener::bind("127.0.0.1:0").unwrap();
    let servers = cluster.local_addr().unwrap().to_string();
    let user = User::of(&servers);
    user.write("empty", "");
    user.write("client.properties", format!("bootstrap.servers={servers}"));
    user.succeed(&format!(
        "kt context add other -b {servers} && kt context use other && kt install-links bin"
    ));

    in_parallel(LINES, super::TOOLS_AT_ONCE, |line| {
        let (script, options) = line.split_once(' ').unwrap_or((line, ""));
        let done = user.run(&format!("KT_CLIENT_CONFIG=client.properties {script}.sh {options}"));

        let printed = done.out() + &done.err();
        assert!(done.exit != 127, "{line}: {printed}");
        assert!(done.exit != 0 || printed.contains("--"), "{line}: {printed}");
    });

    cluster.set_nonblocking(true).unwrap();
    assert_eq!(cluster.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}
