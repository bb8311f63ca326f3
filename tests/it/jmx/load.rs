//! The commands that show the load of a cluster's brokers.

use super::mock::{BYTES_IN, Jvm, Options};
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

#[test]
fn each_broker_has_its_own_load() {
    let (user, _cluster) = User::with_broker("--nodes 2");
    let calm = Jvm::start(Options {
        broker: 1,
        ..Options::default()
    });
    let busy = Jvm::start(Options {
        broker: 2,
        is_saturated: true,
        ..Options::default()
    });
    let ports = format!("-X kt.jmx.port={},2={}", calm.port, busy.port);
    user.succeed("kt ready --brokers 2");

    assert!(user.rows("kt brokers list")[0].get("handler_idle").is_none());
    let rows = user.rows(&format!("kt brokers describe {ports} --wait 3m"));
    assert_eq!([&rows[0]["handler_idle"], &rows[1]["handler_idle"]], [0.9, 0.04]);
    assert_eq!(
        rows[0]["network_idle"], 0.5,
        "the busiest listener, without its new thread"
    );
    assert!(rows[0]["bytes_out_per_sec"].is_null());

    let table = user.succeed(&format!("kt brokers list {ports} --wait 3m"));
    for cell in ["2.0 KiB/s", "12 ms", "90%", "50%", "1.0 KiB of 4.0 KiB"] {
        assert!(table.contains(cell), "{table}");
    }

    let status = user.run(&format!("kt status {ports} --wait 3m"));
    assert_eq!(status.exit, 1);
    assert!(
        status
            .out()
            .contains("! broker 2 is saturated: its request handler threads are 4% idle"),
        "{}",
        status.out()
    );
    assert!(!status.out().contains("broker 1 is saturated"));

    let rows = user.rows(&format!("kt jmx {BYTES_IN} --attributes RateUnit {ports}"));
    assert_eq!([&rows[0]["broker"], &rows[1]["broker"]], [1, 2]);

    let only_on_one = user.rows(&format!("kt jmx kafka.server:type=app-info,id=2 --list {ports} --wait"));
    assert_eq!(only_on_one[0]["broker"], 2);

    let partial = user.run(&format!("kt jmx {BYTES_IN} -X kt.jmx.port=1={}", calm.port));
    assert!(partial.exit == 1 && partial.out().contains("SECONDS"));
    assert!(partial.err().contains("no port for broker 2"));

    user.succeed(&format!("kt context add a -b {} {ports}", user.servers));
    let mut console = user.start("kt ui --port 0 --no-open --context a");
    let address = console.value_of("ui.url");
    let (base, token) = address.split_once("/?token=").unwrap();
    wait_until(LIMIT, "the console reports the saturation", || {
        let request = ureq::get(format!("{base}/c/a/overview")).header("Authorization", format!("Bearer {token}"));
        request
            .call()
            .is_ok_and(|mut page| page.body_mut().read_to_string().unwrap().contains("2 is saturated"))
    });

    let mut monitor = user.start(&format!("kt monitor --port 0 --interval 1s {ports}"));
    let url = monitor.value_of("metrics");
    let samples = [
        r#"kt_broker_jmx_up{broker="1"} 1"#,
        r#"kt_broker_request_handler_idle_ratio{broker="2"} 0.04"#,
        r#"kt_broker_produce_p99_seconds{broker="1"} 0.012"#,
        r#"kt_problems{kind="saturated_brokers"} 1"#,
    ];
    wait_until(LIMIT, "the load is exported", || {
        let text = ureq::get(&url).call().unwrap().body_mut().read_to_string().unwrap();
        samples.iter().all(|sample| text.lines().any(|line| line == *sample))
    });
}

#[test]
fn the_load_of_another_jvm_is_not_shown() {
    let (user, _cluster) = User::with_broker("");
    let other = Jvm::start(Options {
        broker: 7,
        is_saturated: true,
        ..Options::default()
    });
    let port = format!("-X kt.jmx.port={} --wait 3m", other.port);

    user.warn(&format!("kt brokers list {port}"), "is not this broker");
    assert!(
        user.succeed(&format!("kt status {port}"))
            .contains("some checks could not run")
    );
    user.fail(&format!("kt status --strict {port}"), "load: broker 1");
}
