//! What particular tools do when a part of the cluster fails.

use std::time::Duration;

use serde_json::{Value, json};

use super::Cluster;
use crate::support::wait_until;

#[test]
fn a_call_whose_leader_dies_goes_to_the_new_one() {
    let cluster = Cluster::start(&["--topic", "t:1:3"]);
    cluster.home.succeed("console-producer t < one");
    cluster.control("move leader t-0 3");
    cluster.control("delay ListOffsets 100s client=GetOffsetShell times=1");
    let mut tool = cluster.home.start("get-offsets --topic t");
    let before = tool.wait_for(&format!(
        "waiting for broker 3 ({}): no response to listOffsets",
        cluster.address_of(3)
    ));
    assert!(before.is_empty(), "{before:?}");
    cluster.control("kill 3");
    let (code, printed) = tool.finish();
    assert!(code == 0 && printed.contains("t:0:1"), "{printed}");
}

#[test]
fn consumers_outlive_their_only_bootstrap_server() {
    let mut cluster = Cluster::start(&["--topic", "t:1:3"]);
    let home = &cluster.home;
    home.succeed("console-producer t < one");
    home.succeed("share-groups reset-offsets --group share --topic t --to-earliest --execute");
    for command in ["move leader t-0 3", "move group verifier 3", "move group share 3"] {
        cluster.control(command);
    }
    let only = format!("--bootstrap-server {}", cluster.address_of(3));
    let lines = [
        "verifiable-consumer --topic t --group-id verifier --verbose",
        "console-share-consumer --topic t --group share",
        "console-consumer t --from-beginning",
    ];
    let mut consumers = lines.map(|line| home.start_with(line, &only));
    consumers.iter_mut().for_each(|consumer| drop(consumer.wait_for("one")));
    cluster.control("kill 3");
    cluster.control("wait leader");
    cluster.home.set("KT_BOOTSTRAP_SERVER", &cluster.address_of(1));
    // The share consumer learns of the new partition only from its new coordinator. The other groups rebalance.
    cluster
        .home
        .succeed("topics alter t --partitions 2 --replica-assignment 3:1:2,1:2:3");
    cluster
        .home
        .succeed("console-producer t --input-format jsonl < {\"partition\":0,\"value\":\"two\"}");
    for consumer in &mut consumers {
        let before = consumer.wait_for("two");
        assert!(!before.iter().any(|line| line.contains("no connection")), "{before:?}");
    }
    wait_until(
        Duration::from_secs(50),
        "the share consumer has both partitions",
        || {
            let (_, members) = cluster.home.run("share-groups describe --group share --members");
            members.contains("t:0,1")
        },
    );
}

#[test]
fn ranges_leave_out_an_offline_partition_and_fail() {
    let cluster = Cluster::start(&[]);
    cluster.home.succeed("topics create t --replica-assignment 1,2,3");
    cluster.home.fill("t");
    let offline = cluster.home.succeed("get-offsets --topic-partitions t:1");
    let offline: usize = offline.rsplit(':').next().unwrap().parse().unwrap();
    cluster.control("stop 2");
    for range in ["--last 30", "--stop-at-end", "--from-time 0 --stop-at-end"] {
        let (code, printed) = cluster.home.run(&format!("console-consumer t {range}"));
        assert_eq!(
            (code, printed.matches("value-").count()),
            (1, 30 - offline),
            "{printed}"
        );
        assert!(
            printed.contains("skipping partition t-1: there is no leader"),
            "{printed}"
        );
    }
}

#[test]
fn no_node_names_a_stopped_broker() {
    let cluster = Cluster::start(&[]);
    cluster.control("stop 3");
    for node in [1, 2] {
        let brokers = cluster.home.succeed(&format!(
            "cluster list-endpoints --bootstrap-server {} -o jsonl",
            cluster.address_of(node)
        ));
        assert_eq!(brokers.lines().count(), 2, "{brokers}");
    }
}

#[test]
fn a_list_of_groups_says_if_some_are_offline() {
    let cluster = Cluster::start(&["--topic", "t", "--override", "offsets.topic.replication.factor=1"]);
    cluster
        .home
        .succeed("consumer-groups reset-offsets billing --topic t --to-earliest --execute");
    cluster.control("move group billing 2");
    assert_eq!(cluster.home.succeed("consumer-groups list"), "billing");
    cluster.control("stop 2");
    let (code, printed) = cluster.home.run("consumer-groups list");
    assert!(
        code == 1 && printed.contains("the groups in them are offline"),
        "{printed}"
    );
}

#[test]
fn a_producer_names_a_partition_with_too_few_replicas() {
    let cluster = Cluster::start(&[]);
    cluster
        .home
        .succeed("topics create t --replica-assignment 1:2 --config min.insync.replicas=2");
    cluster.control("stop 2");
    let mut producer = cluster
        .home
        .start("perf-test producer --topic t --num-records 1 --record-size 1 --throughput -1");
    producer.wait_for("waiting for partition t-0: fewer than 2 replicas are in sync");
    cluster.control("restart 2");
    let (code, printed) = producer.finish();
    assert!(code == 0 && printed.contains("1 records sent"), "{printed}");
}

#[test]
fn status_and_ready_notice_a_lost_quorum() {
    let cluster = Cluster::start(&["--topic", "t:3:3"]);
    let healthy: Value = serde_json::from_str(&cluster.home.succeed("status -o json")).unwrap();
    let disks = healthy["disks"].as_array().unwrap();
    assert_eq!(disks.len(), 3);
    assert!(
        disks
            .iter()
            .all(|d| d["usable_bytes"].as_i64() < d["total_bytes"].as_i64()),
        "{healthy}"
    );
    assert!(
        cluster
            .home
            .succeed("ready --brokers 3")
            .starts_with("ready: 3 brokers")
    );

    cluster.control("kill 2 3");
    // The last controller resigns after a moment.
    wait_until(Duration::from_secs(50), "the cluster is not ready", || {
        let (code, printed) = cluster.home.run("ready --timeout 1s");
        code == 1 && printed.contains("the controllers have no quorum; broker 2 (")
    });
    let (code, printed) = cluster.home.run("ready --brokers 3 --timeout 1s");
    assert!(code == 1 && printed.contains("1 of 3 brokers"), "{printed}");
    let (code, printed) = cluster.home.run("status -o jsonl");
    let sick: Value = serde_json::from_str(printed.lines().find(|l| l.starts_with('{')).unwrap()).unwrap();
    assert_eq!(
        (code, &sick["silent_brokers"], &sick["controller"]),
        (1, &json!([2, 3]), &Value::Null)
    );
    assert!(
        sick["problems"][0]["what"].as_str().unwrap().contains("no quorum"),
        "{sick}"
    );
    assert!(!printed.contains("permissions"), "{printed}");
}
