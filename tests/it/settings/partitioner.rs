//! Where records without a key go.

use super::Desk;

const ROUND_ROBIN: &str = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner";

/// Sends 20 records with each producer.
fn send_with_every_producer(desk: &Desk, settings: &str) {
    desk.write("c", settings);
    let perf = "perf-test producer --library native --num-records 20 --record-size 10 --throughput -1";
    for line in ["console-producer", perf, "verifiable-producer --max-messages 20"] {
        desk.out(&format!("kt {line} --topic t --command-config c"), &"a\n".repeat(20));
    }
}

#[test]
fn no_producer_chooses_a_partition_without_a_leader() {
    let desk = Desk::new(&["--nodes", "3"]);
    desk.out("kt topics create t --replica-assignment 3,3,3,3,3,3,3,1", "");
    desk.out("kt broker-ctl stop 3", "");
    for settings in ["", "batch.size=0", "partitioner.ignore.keys=true", ROUND_ROBIN] {
        let soon = "linger.ms=0\nrequest.timeout.ms=10000\ndelivery.timeout.ms=10000";
        send_with_every_producer(&desk, &format!("{soon}\n{settings}"));
    }
    assert_eq!(desk.ends("t:7"), [240]);
}

#[test]
fn round_robin_takes_the_partitions_in_turn() {
    let desk = Desk::new(&["--topic", "t:4"]);
    send_with_every_producer(&desk, ROUND_ROBIN);
    assert_eq!(desk.ends("t"), [15; 4]);

    desk.out(
        "kt perf-test producer --topic t --num-records 20 --command-config c",
        "",
    );
    assert_eq!(desk.ends("t"), [20; 4]);
}

#[test]
fn a_partition_is_kept_until_its_batch_is_full() {
    let desk = Desk::new(&["--topic", "few:4", "--topic", "many:4", "--topic", "perf:4"]);
    desk.out("kt console-producer few --sync --timeout 0", &"a\n".repeat(50));
    assert!(desk.ends("few").contains(&50));
    desk.out("kt console-producer many --batch-size 20", &"a\n".repeat(600));
    let perf = "--num-records 50000 --record-size 10 --throughput -1 --command-property batch.size=1000";
    desk.out(
        &format!("kt perf-test producer --library native --topic perf {perf}"),
        "",
    );
    for topic in ["many", "perf"] {
        assert!(!desk.ends(topic).contains(&0), "{topic}");
    }
}
