//! The proxy and the worker inside `kt dev`, and who may use a proxy.

use crate::support::user::User;

#[test]
fn the_servers_of_kt_dev_have_its_certificate_and_its_users() {
    let user = User::of("");
    user.write("lines.txt", "hello\n");
    user.write(
        "test.sh",
        r#"set -e
        ask() { curl -sS --cacert data/tls-ca.pem -H 'Content-Type: application/json' "$@"; echo; }
        ask $REST_PROXY_URL/topics/t -d '{"records": [{"value": "aGk="}]}'
        ask $REST_PROXY_URL/topics/t -d '{"records": [{"value": "aGk="}]}' -u alice:secret
        ask $KAFKA_CONNECT_URL/connectors -o /dev/null -w '%{http_code}'
        ask $KAFKA_CONNECT_URL/connectors -u alice:secret -f -o /dev/null -d '{"name": "lines", "config": {"file": "lines.txt", "topic": "t",
          "connector.class": "FileStreamSource", "value.converter": "org.apache.kafka.connect.storage.StringConverter"}}'
        kt console-consumer t --from-beginning --max-messages 2"#,
    );
    let printed = user.succeed(
        "kt dev --data-dir data --tls --sasl plain:alice:secret --topic t --rest-proxy --connect -- bash test.sh",
    );
    let lines: Vec<&str> = printed.lines().collect();
    assert!(lines[0].starts_with(r#"{"error_code":401,"#), "{printed}");
    assert!(
        lines[1].starts_with(r#"{"offsets":[{"partition":0,"offset":0,"#),
        "{printed}"
    );
    assert_eq!(lines[2..], ["401", "", "hi", "hello"]);
}

#[test]
fn a_protected_cluster_gets_a_proxy_only_on_request() {
    let (user, _broker) = User::with_broker("");
    user.succeed(&format!(
        "kt context add prod --bootstrap-server {} --protected",
        user.servers
    ));
    user.fail("kt rest-proxy --port 0 --context prod", "is protected");
    let mut proxy = user.start("kt rest-proxy --port 0 --context prod --yes");
    proxy.wait_for("rest.proxy.url=http://127.0.0.1:");
}
