//! Dead letters that Apache Kafka's Connect worker and Spring Kafka write.

use serde_json::json;

use crate::support::kafka;
use crate::support::running::Running;
use crate::support::user::User;

/// The application fails on every record of `t`, so its letter comes back until its attempts are used up.
fn goes_round(user: &User, writer: &str, exception: &str) {
    user.write(
        "in",
        r#"{"partition":1,"key":"k","value_base64":"e/8A","headers":[{"key":"trace","value":"7"}]}"#,
    );
    user.succeed("kt produce t --input-format jsonl --file in && kt expect dlq --within 150s");
    let found = user.rows("kt dead-letters list dlq").remove(0);
    assert_eq!(
        json!([found["origin"], found["writer"], found["exception"]]),
        json!(["t", writer, exception])
    );
    user.succeed("kt dead-letters resend dlq && kt expect dlq --count 2 --within 1m");
    let back = user.rows("kt consume t -p 1 -O 1").remove(0);
    let names = Vec::from_iter(back["headers"].as_array().unwrap().iter().map(|header| &header["key"]));
    assert_eq!(
        json!([back["key"], back["value_base64"], names]),
        json!(["k", "e/8A", ["trace", "kt-resend-attempts", "kt-resend-source"]])
    );
    assert_eq!(
        super::dead_letters::states(user, "dlq --max-attempts 1"),
        json!([[1, "exhausted"], [1, "resent"]])
    );
}

#[kt_needs::java]
#[test]
fn of_kafka_connect() {
    let (user, _broker) = User::with_broker("--topic t:3 --topic dlq:3");
    let worker = "key.converter=org.apache.kafka.connect.storage.StringConverter\nvalue.converter=org.apache.kafka.connect.json.JsonConverter\n\
                  offset.storage.file.filename=offsets\nlisteners=http://127.0.0.1:0\nplugin.discovery=service_load\n";
    user.write("worker", format!("{worker}bootstrap.servers={}", user.servers));
    let sink = "name=sink\nconnector.class=FileStreamSink\ntopics=t\nfile=out\nerrors.tolerance=all\n\
                errors.deadletterqueue.topic.name=dlq\nerrors.deadletterqueue.context.headers.enable=true";
    user.write("sink", sink);
    let _worker = Running::start(
        kafka::of_connect()
            .args([
                "run",
                "org.apache.kafka.connect.cli.ConnectStandalone",
                "worker",
                "sink",
            ])
            .current_dir(user.path("")),
        "",
    );
    goes_round(&user, "Kafka Connect", "org.apache.kafka.connect.errors.DataException");
}

#[kt_needs::java]
#[test]
fn of_spring_kafka() {
    let (user, _broker) = User::with_broker("--topic t:3 --topic dlq:3");
    assert!(kafka::command().arg("spring").status().unwrap().success());
    let _application = Running::start(
        kafka::command().args(["spring", "FailingListener.java", &user.servers]),
        "",
    );
    goes_round(&user, "Spring Kafka", "java.lang.IllegalStateException");
}
