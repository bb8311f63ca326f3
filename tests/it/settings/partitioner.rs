//! Which partitions records go to.

use rdkafka::producer::{BaseProducer, BaseRecord, Producer};

use super::Desk;
use crate::support::in_parallel;
use crate::support::user::{LIMIT, User};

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

#[test]
fn keys_go_where_librdkafkas_partitioner_puts_them() {
    let (user, _broker) = User::with_broker("");
    let keys: Vec<String> = (0..40).map(|number| format!("key-{number}")).collect();
    user.write("input", keys.iter().map(|key| format!("{key}:v\n")).collect::<String>());

    let names = [
        "murmur2",
        "murmur2_random",
        "consistent",
        "consistent_random",
        "fnv1a",
        "fnv1a_random",
    ];
    in_parallel(&names, 3, |name| {
        user.succeed(&format!(
            "kt topics create {name}-peer {name}-own {name}-console --partitions 7"
        ));

        let peer: BaseProducer = rdkafka::ClientConfig::new()
            .set("bootstrap.servers", user.servers.as_str())
            .set("partitioner", *name)
            .create()
            .unwrap();
        let topic = format!("{name}-peer");
        for key in &keys {
            let record = BaseRecord::to(&topic).key(key.as_str()).payload("v");
            peer.send(record).map_err(|(error, _)| error).unwrap();
        }
        peer.flush(LIMIT).unwrap();

        user.succeed(&format!(
            "kt produce {name}-own -K : -X partitioner={name} < input && \
             echo topic.partitioner={name} > {name}.conf && \
             kt console-producer {name}-console -K : --command-config {name}.conf < input"
        ));

        let placed = |writer: &str| user.succeed(&format!("kt consume {name}-{writer} -f '%k %p\\n' | sort"));
        assert_eq!(placed("peer").lines().count(), keys.len());
        assert_eq!(placed("own"), placed("peer"), "{name}");
        assert_eq!(placed("console"), placed("peer"), "{name}");
    });
}

#[test]
fn only_the_random_partitioners_spread_records() {
    let (user, _broker) = User::with_broker("--topic fixed:4 --topic spread:4");

    user.succeed("seq 40 | kt produce fixed --batch-size 1 -X partitioner=consistent");
    user.succeed("seq 40 | kt console-producer fixed --batch-size 1 -X partitioner=consistent");
    assert_eq!(user.succeed("kt consume fixed -f '%p\\n' | sort -u"), "0\n");

    user.succeed("seq 40 | kt produce spread -k same --batch-size 1 -X partitioner=random");
    assert_eq!(user.succeed("kt consume spread -f '%p\\n' | sort -u"), "0\n1\n2\n3\n");
}
