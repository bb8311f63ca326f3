//! Registries and the cluster that keeps their schemas.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::{Registry, record};
use crate::support::broker::Broker;
use crate::support::free_ports;
use crate::support::process::run_kt;
use crate::support::user::User;

/// A request must not wait longer than this for a broker that is down.
const CHANGE_LIMIT: Duration = Duration::from_secs(18);

#[test]
fn several_registries_give_the_same_answers() {
    let broker = Broker::start();
    let (one, other) = (
        Registry::start(broker.bootstrap(), 0),
        Registry::start(broker.bootstrap(), 0),
    );
    assert_eq!(one.register("a", &record("A", &[])), Ok(1));
    // The second registry forwards what it cannot answer itself to the first.
    assert_eq!(other.register("b", &record("B", &[])), Ok(2));
    assert_eq!(
        other.get("/subjects"),
        (200, json!(["a", "b"])),
        "it knows what it has answered"
    );
    assert_eq!(
        one.register("a", &record("A", &[("x", "int")])).unwrap_err()["error_code"],
        40901
    );
    drop(one);
    assert_eq!(other.register("c", &record("C", &[])), Ok(3));
    let late = Registry::start(broker.bootstrap(), 0);
    assert_eq!(late.get("/subjects"), (200, json!(["a", "b", "c"])));
    assert_eq!(late.register("d", &record("D", &[])), Ok(4));
}

#[test]
fn a_topic_that_would_lose_schemas_is_refused_with_a_command_to_fix_it() {
    let broker = Broker::start();
    let servers = ["--bootstrap-server", broker.bootstrap()];
    let create = ["topics", "--create", "--topic", "_schemas", "--partitions", "1"];
    assert_eq!(run_kt(&[&create[..], &servers].concat(), b"").exit, 0);
    let start = ["schema-registry", "--port", "0", servers[0], servers[1]];
    let refused = run_kt(&start, b"");
    assert_eq!(refused.exit, 1);
    let error = refused.err();
    let (_, cure) = error.split_once("Keep them with: kt ").expect("a command");
    let words: Vec<&str> = cure.split_whitespace().collect();
    assert_eq!(run_kt(&words, b"").exit, 0, "{cure}");
    assert_eq!(
        Registry::start(broker.bootstrap(), 0).get("/subjects"),
        (200, json!([]))
    );
}

#[test]
fn a_registry_survives_its_broker() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let listener = format!("PLAINTEXT://127.0.0.1:{}", free_ports(1)[0]);
    let start = || Broker::on(dir.path(), &[("listeners", &listener)]).expect("a broker");
    let broker = start();
    let registry = Registry::start(broker.bootstrap(), 0);
    assert_eq!(registry.register("a", &record("A", &[])), Ok(1));
    broker.kill();
    assert_eq!(registry.get("/subjects"), (200, json!(["a"])));
    let asked = Instant::now();
    let refused = registry
        .register("b", &record("B", &[]))
        .expect_err("nobody can store it");
    assert!(
        matches!(refused["error_code"].as_i64(), Some(50001..50100)),
        "{refused}"
    );
    assert!(asked.elapsed() < CHANGE_LIMIT, "{:?}", asked.elapsed());
    let _broker = start();
    // The first requests may still use old connections.
    let registered = (0..5).find_map(|_| registry.register("b", &record("B", &[])).ok());
    assert_eq!(registered, Some(2));
    let (_, all): (_, Value) = registry.get("/subjects");
    assert_eq!(all, json!(["a", "b"]));
}

#[test]
fn a_registry_never_forwards_to_one_of_another_cluster() {
    let (source, target) = (Broker::start(), Broker::start());
    let original = Registry::start(source.bootstrap(), 0);
    assert_eq!(original.register("a", &record("A", &[])), Ok(1));

    let (user, _broker) = User::with_broker("");
    user.succeed(&format!(
        "kt backup create b -b {} && kt backup restore b -b {}",
        source.bootstrap(),
        target.bootstrap()
    ));

    let port = free_ports(1)[0];
    let restored = Registry::start(target.bootstrap(), port);
    assert_eq!(restored.register("b", &record("B", &[])), Ok(2));
    assert_eq!(original.get("/subjects"), (200, json!(["a"])));

    // A registry of the source takes the address of the target's writer.
    drop(restored);
    let _stranger = Registry::start(source.bootstrap(), port);
    let successor = Registry::start(target.bootstrap(), 0);
    assert_eq!(successor.register("c", &record("C", &[])), Ok(3));
    assert_eq!(original.get("/subjects"), (200, json!(["a"])));
}
