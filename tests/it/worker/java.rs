//! Taking turns with Apache Kafka's worker.

use super::*;
use crate::support::{free_ports, kafka};

#[kt_needs::java]
#[test]
fn each_goes_on_where_the_other_has_stopped() {
    let mut command = kafka::of_connect();
    let (user, _broker) = set_up(
        "",
        "exactly.once.source.support=enabled\nplugin.discovery=service_load\n",
    );
    user.succeed("kt topics create t");
    append(&user, "in", "one\n");
    let worker = Worker::start(&user);
    worker.create("reader", &source(&user));
    worker.create("writer", &sink(&user));
    expect_file(&user, "out", "one\n");
    worker.stop();

    let url = format!("http://127.0.0.1:{}", free_ports(1)[0]);
    user.write(
        "java.properties",
        format!("{}listeners={url}\n", read(&user, "worker.properties")),
    );
    command
        .args(["run", "org.apache.kafka.connect.cli.ConnectDistributed"])
        .arg(user.path("java.properties"));
    let java = Worker {
        process: Running::start(&mut command, ""),
        url,
    };
    append(&user, "in", "two\n");
    expect_file(&user, "out", "one\ntwo\n");
    java.wait_for("/connectors/reader/offsets", "/offsets/0/offset/position", 8);
    let mut second = sink(&user);
    second["file"] = json!(user.path("second"));
    // It refuses while it rebalances.
    wait_until(LIMIT, "Kafka's worker takes a connector", || {
        java.ask("PUT /connectors/second/config", &second).0 < 300
    });
    expect_file(&user, "second", "one\ntwo\n");
    java.stop();

    append(&user, "in", "three\n");
    let _worker = Worker::start(&user);
    for file in ["out", "second"] {
        expect_file(&user, file, "one\ntwo\nthree\n");
    }
}
