//! `kt` and Apache Kafka in one cluster, each node a broker and a voter. Under load, every node is killed in turn and comes
//! back: no acknowledged record is lost or duplicated, and the replicas are equal in the end.
//!
//! One mix, all mixes with `KT_NIGHTLY=1`.

use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::{Duration, Instant};

use crate::support::load::Load;
use crate::support::nodes::Kind::{self, Kafka, Kt};
use crate::support::nodes::Nodes;
use crate::support::{SetOnDrop, is_nightly, rdkafka as client};

const TOPIC: &str = "mixed";
const PARTITIONS: i32 = 6;
const DEFAULT_MIX: [Kind; 3] = [Kt, Kafka, Kt];

/// The cluster notices a killed node after three seconds, not nine. The nodes must agree on the partitions of Kafka's
/// own topics.
const SETTINGS: &[(&str, &str)] = &[
    ("broker.heartbeat.interval.ms", "500"),
    ("broker.session.timeout.ms", "3000"),
    ("offsets.topic.num.partitions", "5"),
    ("transaction.state.log.num.partitions", "5"),
];

/// All mixes of three nodes, including those of only one kind, which show that the test is fair.
fn mixes() -> Vec<[Kind; 3]> {
    if !is_nightly() {
        return vec![DEFAULT_MIX];
    }
    let kinds = [Kt, Kafka];
    let pairs = kinds.iter().flat_map(|a| kinds.map(|b| (*a, b)));
    pairs.flat_map(|(a, b)| kinds.map(|c| [a, b, c])).collect()
}

fn assert_survives(mix: &[Kind]) {
    let begun = Instant::now();
    let mut nodes = Nodes::start(mix, SETTINGS);
    let bootstrap = nodes.bootstrap();
    client::create_replicated_topic(&bootstrap, TOPIC, PARTITIONS);
    nodes.wait_until_in_sync(TOPIC);
    let load = Load {
        bootstrap: &bootstrap,
        topic: TOPIC,
        partitions: PARTITIONS,
        pace: Duration::from_millis(5),
    };
    let stop = AtomicBool::new(false);
    let mut times = Vec::new();
    let sent = thread::scope(|scope| {
        let sender = scope.spawn(|| load.write(&stop));
        let end = SetOnDrop(&stop);
        for id in nodes.ids() {
            times.push(nodes.fail_over(id, TOPIC));
            nodes.start_node(id);
            nodes.wait_until_in_sync(TOPIC);
        }
        drop(end);
        sender.join().expect("the producer")
    });
    load.check(sent);
    nodes.wait_until_in_sync(TOPIC);
    nodes.kill();
    nodes.assert_equal_replicas(TOPIC, PARTITIONS);
    println!(
        "{mix:?}: {} records through 3 kills, new leaders after {times:.1?}, {:.0?} in all",
        sent * PARTITIONS as usize,
        begun.elapsed()
    );
}

#[kt_needs::java]
#[test]
fn kt_and_kafka_replicate_and_replace_each_other() {
    mixes().iter().for_each(|mix| assert_survives(mix));
}
