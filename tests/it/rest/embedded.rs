//! The proxy and the worker inside `kt dev`, and who may use a proxy.

use serde_json::json;

use crate::support::http::HttpsClient;
use crate::support::user::User;

#[test]
fn the_servers_of_kt_dev_have_its_certificate_and_its_users() {
    let user = User::of("");
    user.write("lines.txt", "hello\n");
    user.write(
        "test.sh",
        "echo proxy=$REST_PROXY_URL
         echo worker=$KAFKA_CONNECT_URL
         kt console-consumer t --from-beginning --max-messages 2 --timeout-ms 60000 > consumed",
    );
    let mut dev = user.start(
        "kt dev --data-dir data --tls --sasl plain:alice:secret --topic t --rest-proxy --connect -- bash test.sh",
    );
    let topic_url = dev.value_of("proxy") + "/topics/t";
    let connectors_url = dev.value_of("worker") + "/connectors";
    let client = HttpsClient::trusting(&user.path("data/tls-ca.pem"));
    let alice = Some("alice:secret");

    let records = r#"{"records": [{"value": "aGk="}]}"#;
    let (_, refused) = client.send("POST", &topic_url, None, records);
    assert!(refused.starts_with(r#"{"error_code":401,"#), "{refused}");
    let (_, written) = client.send("POST", &topic_url, alice, records);
    assert!(
        written.starts_with(r#"{"offsets":[{"partition":0,"offset":0,"#),
        "{written}"
    );

    let connector = json!({"name": "lines", "config": {
        "connector.class": "FileStreamSource",
        "file": "lines.txt",
        "topic": "t",
        "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    }});
    assert_eq!(client.send("GET", &connectors_url, None, "").0, 401);
    assert_eq!(
        client.send("POST", &connectors_url, alice, &connector.to_string()).0,
        201
    );

    let (code, printed) = dev.finish();
    assert_eq!(code, 0, "{printed}");
    assert_eq!(user.succeed("cat consumed"), "hi\nhello\n");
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
