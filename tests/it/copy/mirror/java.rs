//! Beside Apache Kafka's MirrorMaker 2, and its classes for clients.

use super::*;
use crate::support::kafka::{self, Kafka};
use crate::support::tests_dir;

fn mirror_maker(sides: &Sides) -> Running {
    let mut command = kafka::of_connect();
    command.args(["run", "org.apache.kafka.connect.mirror.MirrorMaker"]);
    Running::start(command.arg(sides.from.path("mm2.properties")), "")
}

/// What `RemoteClusterUtils` finds in the target.
fn remote_view(to: &User) -> String {
    let mut command = kafka::of_connect();
    command.arg("run").arg(tests_dir("kafka").join("RemoteView.java"));
    let done = command.args([&to.servers, "a", "g"]).output().expect("Java runs");
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    String::from_utf8_lossy(&done.stdout).into_owned()
}

#[kt_needs::java]
#[test]
fn each_goes_on_where_the_other_has_stopped() {
    let sides = Sides::new(&source(), KEEPING);
    sides.configure("emit.heartbeats.enabled = false\ntopics = t");
    sides.from.fill(0..300, "");
    sides.from.succeed("kt delete-records t --before-offset 20");
    let first = sides.mirror();
    sides.wait_until_mirrored();
    stop(first);

    sides.from.fill(300..600, "");
    let mut java = mirror_maker(&sides);
    sides.wait_until_mirrored();
    let mut second = sides.mirror();
    second.wait_for("waiting for MirrorMaker 2 to stop");
    java.signal(libc::SIGTERM);
    java.finish();

    sides.from.fill(600..900, "");
    sides.wait_until_mirrored();
    for offset in [50, 250] {
        sides.move_group(offset);
        sides.wait_until_translated();
    }
}

#[kt_needs::java]
#[test]
fn kafka_takes_the_transactions_and_its_clients_read_the_checkpoints() {
    let one = |key: &str| format!("{key}=1");
    let factors = [
        "offsets.topic.replication.factor",
        "transaction.state.log.replication.factor",
    ];
    let mut settings = Vec::from_iter(factors.into_iter().chain(["transaction.state.log.min.isr"]).map(one));
    settings.extend(["log.retention.ms=-1", "group.initial.rebalance.delay.ms=0"].map(str::to_owned));
    let target = Kafka::start(1, &settings);
    let (from, broker) = User::with_broker(&source());
    let sides = Sides {
        from,
        to: User::of(&target.brokers[0]),
        _brokers: vec![broker],
    };
    sides.from.make_history();
    sides.configure(EXACTLY_ONCE);
    let _mirror = sides.mirror();
    sides.wait_until_mirrored();
    sides.wait_until_translated();
    sides.to.wait_for_output("kt consume a.heartbeats -f '%o\\n'", "0");
    wait_until(LIMIT, "it has checkpoints", || {
        sides.to.count("a.checkpoints.internal") >= 3
    });
    let offsets = r#"kt consumer-groups describe g --jq '.[] | "\(.topic)-\(.partition) \(.current_offset)"' | sort"#;
    assert_eq!(remote_view(&sides.to), format!("[a] 1\n{}", sides.to.succeed(offsets)));
}
