//! Brokers that are down or frozen.

use std::sync::atomic::Ordering::SeqCst;

use super::mock::{BYTES_IN, Jvm, Options};
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

fn jvm_of(broker: i32) -> Jvm {
    Jvm::start(Options {
        broker,
        ..Options::default()
    })
}

#[test]
fn a_broker_that_is_down_is_reported_until_it_returns() {
    let (user, _cluster) = User::with_broker("--nodes 3");
    let jvms = [1, 2, 3].map(jvm_of);
    let ports = format!(
        "-X kt.jmx.port=1={},2={},3={}",
        jvms[0].port, jvms[1].port, jvms[2].port
    );
    let jmx = format!("kt jmx {BYTES_IN} {ports}");

    user.succeed("kt ready --brokers 3 && kt broker-ctl stop 3");
    jvms[2].state.is_down.store(true, SeqCst);
    wait_until(LIMIT, "the broker is reported as down", || {
        let outcome = user.run(&jmx);
        outcome.exit == 1 && outcome.out().contains("SECONDS") && outcome.err().contains("broker 3 (down): ")
    });

    let mut monitor = user.start(&format!("kt monitor --port 0 --interval 1s {ports}"));
    let url = monitor.value_of("metrics");
    wait_until(LIMIT, "the broker is exported as down", || {
        let text = ureq::get(&url).call().unwrap().body_mut().read_to_string().unwrap();
        text.contains(r#"kt_broker_jmx_up{broker="3"} 0"#)
    });

    let mut watch = user.start(&format!("{jmx} --watch 20ms -o jsonl"));
    watch.wait_for("broker 3 (down): ");
    jvms[2].state.is_down.store(false, SeqCst);
    watch.wait_for(r#""broker":3"#);
}

#[test]
fn a_frozen_broker_does_not_stall_the_others() {
    let (user, _cluster) = User::with_broker("--nodes 2");
    let jvms = [1, 2].map(jvm_of);
    let ports = format!("-X kt.jmx.port=1={},2={}", jvms[0].port, jvms[1].port);
    user.succeed("kt ready --brokers 2");

    let frozen = jvms[1].state.freeze.lock().unwrap();
    let mut watch = user.start(&format!(
        "kt jmx {BYTES_IN} {ports} -X kt.jmx.timeout.ms=3600000 --watch 20ms -o jsonl"
    ));
    user.warn(
        &format!("kt brokers list {ports} -X kt.jmx.timeout.ms=50"),
        "within 50ms; allow more time with kt.jmx.timeout.ms, or with --wait",
    );
    watch.wait_for("broker 2: no response yet");
    watch.wait_for(r#""broker":1"#);

    drop(frozen);
    watch.wait_for(r#""broker":2"#);
}
