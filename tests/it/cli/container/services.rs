//! The other servers of a usual compose file. Hosts and ports are those of this machine.

use serde_json::{Value, json};

use super::kt_in;
use crate::support::broker::Broker;
use crate::support::http::ask;
use crate::support::running::Running;
use crate::support::running::announced;
use crate::support::user::{LIMIT, User};
use crate::support::{root, wait_until};

/// Starts a server as the scripts in `src/support/image` do. `variables` are words of the form `NAME=VALUE`.
fn start(user: &User, name: &str, variables: &str) -> Running {
    let pairs = variables.split_whitespace().filter_map(|word| word.split_once('='));
    let variables: Vec<_> = pairs.map(|(k, v)| (k.to_owned(), v.to_owned())).collect();
    let file = user.path(name).display().to_string();
    let run = |more: &[&str]| {
        let done = kt_in(&variables, &["container-config", &file])
            .args(more)
            .output()
            .expect("kt runs");
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        String::from_utf8(done.stdout).expect("UTF-8")
    };
    run(&[]);
    let command = run(&["--print-command"]);
    let words: Vec<&str> = command
        .strip_prefix("kt ")
        .expect("no broker")
        .split_whitespace()
        .collect();
    Running::start(&mut kt_in(&variables, &words), "")
}

#[test]
fn the_variables_of_confluents_images_start_a_registry_a_worker_and_a_proxy() {
    let broker = Broker::start();
    let (user, servers) = (User::of(broker.bootstrap()), broker.bootstrap());
    let mut registry = start(
        &user,
        "registry",
        &format!(
            "SCHEMA_REGISTRY_HOST_NAME=schema-registry
             SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=PLAINTEXT://{servers}
             SCHEMA_REGISTRY_LISTENERS=http://127.0.0.1:0
             SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL=full
             SCHEMA_REGISTRY_LOG4J_ROOT_LOGLEVEL=WARN"
        ),
    );
    let registry_url = announced(&mut registry, "schema.registry.url");
    let mut proxy = start(
        &user,
        "proxy",
        &format!(
            "KAFKA_REST_HOST_NAME=rest-proxy
             KAFKA_REST_BOOTSTRAP_SERVERS={servers}
             KAFKA_REST_LISTENERS=http://127.0.0.1:0
             KAFKA_REST_SCHEMA_REGISTRY_URL={registry_url}"
        ),
    );
    let proxy_url = announced(&mut proxy, "rest.proxy.url");
    let port = crate::support::free_port_range(1);
    let _worker = start(
        &user,
        "worker",
        &format!(
            "CONNECT_BOOTSTRAP_SERVERS={servers}
             CONNECT_REST_ADVERTISED_HOST_NAME=connect
             CONNECT_REST_HOST_NAME=127.0.0.1
             CONNECT_REST_PORT={port}
             CONNECT_GROUP_ID=compose-connect-group
             CONNECT_CONFIG_STORAGE_TOPIC=docker-connect-configs
             CONNECT_CONFIG_STORAGE_REPLICATION_FACTOR=1
             CONNECT_OFFSET_FLUSH_INTERVAL_MS=10000
             CONNECT_OFFSET_STORAGE_TOPIC=docker-connect-offsets
             CONNECT_OFFSET_STORAGE_REPLICATION_FACTOR=1
             CONNECT_STATUS_STORAGE_TOPIC=docker-connect-status
             CONNECT_STATUS_STORAGE_REPLICATION_FACTOR=1
             CONNECT_KEY_CONVERTER=org.apache.kafka.connect.storage.StringConverter
             CONNECT_VALUE_CONVERTER=io.confluent.connect.avro.AvroConverter
             CONNECT_VALUE_CONVERTER_SCHEMA_REGISTRY_URL={registry_url}
             CONNECT_CONSUMER_INTERCEPTOR_CLASSES=io.confluent.monitoring.clients.interceptor.MonitoringConsumerInterceptor
             CONNECT_PLUGIN_PATH=/usr/share/java,/usr/share/confluent-hub-components
             CONNECT_LOG4J_LOGGERS=org.reflections=ERROR"
        ),
    );
    let (_, config) = ask(&registry_url, "GET /config", &Value::Null).expect("an answer");
    assert_eq!(config["compatibilityLevel"], "FULL");

    // The stand-ins of the image, as health checks and start scripts call them.
    let shell = |line: &str| {
        user.succeed(&format!(
            "PATH={}:$PATH; {line}",
            root().join("src/support/image/root/usr/bin").display()
        ))
    };
    shell(&format!("cub connect-ready 127.0.0.1 {port} 60"));
    let check = format!("curl -fs -o /dev/null -w '%{{http_code}} ' {registry_url}");
    assert_eq!(
        shell(&format!("{check}/subjects && {check}/nothing || echo $?")),
        "200 404 22\n"
    );
    let record = json!({ "value_schema": "\"string\"", "records": [{ "value": "hello" }] });
    shell(&format!(
        "curl -fsS -XPOST -H 'Content-Type: application/vnd.kafka.avro.v2+json' --data '{record}' {proxy_url}/topics/t"
    ));
    let sink = json!({ "connector.class": "FileStreamSink", "topics": "t", "file": user.path("out.txt") });
    let created = ask(&format!("http://127.0.0.1:{port}"), "PUT /connectors/out/config", &sink).expect("an answer");
    assert_eq!(created.0, 201, "{}", created.1);
    wait_until(LIMIT, "the record reaches the file", || {
        std::fs::read_to_string(user.path("out.txt")).is_ok_and(|text| text == "hello\n")
    });
}
