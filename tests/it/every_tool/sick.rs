//! Every tool on every kind of sick cluster: it does its work, or it says which broker or partition it waits for.

use std::net::TcpListener;
use std::time::Duration;

use super::{Cluster, Home, Line, WITH_ACLS, for_all_lines_after};
use crate::support::broker::Broker;
use crate::support::free_port_range;
use crate::support::running::Event;

/// Far more than a tool needs, but less than Kafka's timeouts for a call, after which a stuck one would speak, too.
const LIMIT: Duration = Duration::from_secs(50);

/// How tools name what they are missing.
const NAMINGS: &[&str] = &[
    "waiting for broker ",
    "waiting for partition",
    "waiting for the coordinator of ",
    "skipping partition",
    "missing in partition",
    // status and ready
    " down: ",
    " does not respond: ",
    " is offline",
    "have no quorum",
    // lag, whose rounds must not wait
    "there is no leader for ",
    " is not known: ",
    "cannot describe group",
    "a broker did not list its own",
    // replica-verification
    " is not running",
    // Where Kafka's tools do not wait either: reset-offsets, broker-api-versions, describe-producers, log-dirs and
    // verifiable-producer.
    "have no leader",
    "isFenced: false) -> ERROR",
    "Failed to describe producers for partition",
    "errors.KafkaStorageException",
];

fn names_what_is_missing(line: &str) -> bool {
    NAMINGS.iter().any(|naming| line.contains(naming))
}

/// Runs all lines right after a `fault`. Those that `must_work` may wait, but have to do their work in the end.
fn run_all(home: &Home, fault: impl FnOnce(), must_work: impl Fn(&Line) -> bool + Sync) {
    for_all_lines_after(fault, |line| {
        let may_wait = !must_work(line);
        let (event, printed) = home
            .start(line.command)
            .until(LIMIT, |l| may_wait && names_what_is_missing(l));
        let printed = printed.join("\n");
        match event {
            Event::Line => None,
            Event::Exit(code) if line.is_done(code, &printed) => None,
            _ => Some(format!("{printed}\n{event:?}")),
        }
    });
}

/// Whether a line needs no particular broker.
fn can_do_without_a_broker(line: &Line) -> bool {
    let asks_all = [
        "status",
        "lag",
        "configs describe --entity-type brokers",
        "log-dirs",
        "broker-api-versions",
        "replica-verification",
        "reassign-partitions cancel",
    ];
    !asks_all.iter().any(|start| line.command.starts_with(start))
}

/// The cluster needs 4 to 6 s to notice a dead broker, so the tools are sent to it first. A reader waits for 10 s.
///
/// A hundred tools that start at once can hold up the nodes for a second. With the default timeouts, the cluster would
/// then fence a healthy broker, or elect another controller, which counts the dead broker's silence from zero.
fn slow_to_notice() -> Cluster {
    Cluster::start(&[
        "--override",
        "broker.session.timeout.ms=16000",
        "--override",
        "controller.quorum.fetch.timeout.ms=60000",
    ])
}

/// A node whose loss needs no election.
fn not_the_controller(cluster: &Cluster) -> i64 {
    let shown = cluster.control("show nodes");
    let nodes = shown["nodes"].as_array().expect("a list of nodes");
    let node = nodes.iter().rfind(|node| node["controller"] == false);

    node.expect("one of three")["node"].as_i64().expect("an id")
}

#[test]
fn a_dead_leader() {
    let cluster = slow_to_notice();
    let _registry = cluster.home.prepare(3);
    let node = not_the_controller(&cluster);
    for partition in ["t-0", "t-1", "w-0", "w-1", "echo-0"] {
        cluster.control(&format!("move leader {partition} {node}"));
    }
    run_all(
        &cluster.home,
        || drop(cluster.control(&format!("kill {node}"))),
        can_do_without_a_broker,
    );
}

#[test]
fn a_dead_coordinator() {
    let cluster = slow_to_notice();
    let _registry = cluster.home.prepare(3);
    let node = not_the_controller(&cluster);
    for group in [
        "billing",
        "reader",
        "fresh",
        "nope",
        "app",
        "share",
        "share-perf",
        "verifier",
    ] {
        cluster.control(&format!("move group {group} {node}"));
    }
    cluster.control(&format!("move transaction tx {node}"));
    run_all(
        &cluster.home,
        || drop(cluster.control(&format!("kill {node}"))),
        can_do_without_a_broker,
    );
}

fn with_first_server(first: &str) {
    let (broker, mut home) = (Broker::with_args(&WITH_ACLS), Home::new());
    home.set("KT_BOOTSTRAP_SERVER", broker.bootstrap());
    let _registry = home.prepare(1);
    home.set("KT_BOOTSTRAP_SERVER", &format!("{first},{}", broker.bootstrap()));
    run_all(&home, || (), |_| true);
}

#[test]
fn a_dead_first_bootstrap_server() {
    with_first_server(&format!("127.0.0.1:{}", free_port_range(1)));
}

#[test]
fn a_silent_first_bootstrap_server() {
    let silent = TcpListener::bind("127.0.0.1:0").expect("a port");
    with_first_server(&silent.local_addr().expect("an address").to_string());
}

#[test]
fn an_offline_partition() {
    let cluster = slow_to_notice();
    let _registry = cluster.home.prepare(1);
    let node = not_the_controller(&cluster);
    run_all(
        &cluster.home,
        || drop(cluster.control(&format!("stop {node}"))),
        |line| line.command.starts_with("topics"),
    );
}

#[test]
fn a_full_disk() {
    const MAX_FILE_BYTES: u64 = 1 << 20;
    let mut home = Home::new();
    let settings: Vec<_> = WITH_ACLS.iter().filter_map(|word| word.split_once('=')).collect();
    let data = home.dir.path().join("data");
    let broker = Broker::with_file_limit(&data, &settings, MAX_FILE_BYTES).expect("a broker");
    home.set("KT_BOOTSTRAP_SERVER", broker.bootstrap());
    let _registry = home.prepare(1);
    let mut filler = home.start("perf-test producer --topic w --num-records 9000 --record-size 1000 --throughput -1");
    filler.wait_for("its log directory is offline");
    drop(filler);
    run_all(&home, || (), |_| false);
    let (code, printed) = home.run("status");
    let problem = format!("! log directory {} of broker 1 is offline", data.display());
    assert!(code == 1 && printed.contains(&problem), "{printed}");
}

#[test]
fn a_lost_quorum() {
    let cluster = Cluster::start(&[]);
    let _registry = cluster.home.prepare(3);
    run_all(&cluster.home, || drop(cluster.control("kill 2 3")), |_| false);
}
