//! The script against the JDK's own JMX server, with a password and mutual TLS.

use std::process::Command;

use super::{once, user_with_script};
use crate::support::running::Running;
use crate::support::{free_ports, kafka, root, tests_dir};

#[kt_needs::java]
#[test]
fn every_type_is_printed_as_by_kafkas_tool() {
    let user = user_with_script();
    user.succeed("umask 077; echo al secret > passwords; echo al readonly > access");

    let mut stores = Vec::new();
    for (kind, file) in [("key", "client.p12"), ("trust", "trust.p12")] {
        stores.push(format!(
            "-Djavax.net.ssl.{kind}Store={}",
            tests_dir("fixtures/tls").join(file).display()
        ));
        stores.push(format!("-Djavax.net.ssl.{kind}StorePassword=secret"));
    }

    let port = free_ports(1)[0];
    let agent = format!(
        "host=127.0.0.1 port={port} password.file=passwords access.file=access registry.ssl=true ssl.need.client.auth=true"
    );
    let mut java = Command::new("java");
    java.current_dir(user.path(""))
        .args(
            agent
                .split(' ')
                .map(|setting| format!("-Dcom.sun.management.jmxremote.{setting}")),
        )
        .args(&stores)
        .args(["-Djava.rmi.server.hostname=127.0.0.1", "-cp"])
        .arg(kafka::classes("JmxValues.java"))
        .arg("JmxValues");
    let mut jvm = Running::start(&mut java, "");
    jvm.wait_for("ready");

    let script = format!(
        "KAFKA_OPTS='{}' ./kafka-jmx.sh {} --jmx-ssl-enable true --jmx-auth-prop al=secret --report-format properties",
        stores.join(" "),
        once(port)
    );
    let printed = user.succeed(&format!("{script} --object-name test:type=Values"));
    let expected = std::fs::read_to_string(root().join("src/jmx/recorded/values.txt")).unwrap();
    assert_eq!(
        printed.replace("test:type=Values:", ""),
        format!("time=now\n{expected}")
    );

    user.succeed(&format!("{script} --object-name 'java.lang:*'"));
    user.fail(
        &format!("{script} --object-name test:type=NotSerializable"),
        "attribute Plain of",
    );
}
