//! The Mirror connectors.

use super::*;

const BYTES: &str = "org.apache.kafka.connect.converters.ByteArrayConverter";

fn config(class: &str, from: &User, to: &User, more: &Value) -> Value {
    let mut config = json!({
        "connector.class": class, "key.converter": BYTES, "value.converter": BYTES, "header.converter": BYTES,
        "source.cluster.alias": "a", "source.cluster.bootstrap.servers": from.servers,
        "target.cluster.alias": "b", "target.cluster.bootstrap.servers": to.servers,
        "topics": "t", "replication.factor": "1", "offset-syncs.topic.replication.factor": "1",
        "checkpoints.topic.replication.factor": "1", "heartbeats.topic.replication.factor": "1",
        "sync.group.offsets.enabled": "true", "sync.group.offsets.interval.seconds": "1",
    });
    config
        .as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());
    config
}

fn wait_for_output(user: &User, line: &str, text: &str) {
    wait_until(LIMIT, &format!("'{line}' prints '{text}'"), || {
        user.run(line).out() == text
    });
}

#[test]
fn the_three_connectors_mirror_records_groups_and_heartbeats() {
    let (from, _source) = User::with_broker("--topic t:1");
    let (to, _target) = set_up("", "exactly.once.source.support=enabled\n");
    from.succeed(
        "seq 6 | kt produce t && kt delete-records t --before-offset 2 && \
         kt consumer-groups reset-offsets g --topic t --to-offset 5 --execute",
    );
    let worker = Worker::start(&to);
    for class in ["MirrorSource", "MirrorCheckpoint", "MirrorHeartbeat"] {
        worker.create(class, &config(class, &from, &to, &json!({})));
    }
    let records = "kt consume a.t --isolation-level read_committed";
    wait_for_output(&to, records, "3\n4\n5\n6\n");
    worker.wait_for(
        "/connectors/MirrorSource/offsets",
        "/offsets/0/offset",
        json!({"offset": 5}),
    );
    wait_for_output(&to, "kt consumer-groups describe g --jq '.[].current_offset'", "3\n");
    wait_for_output(&to, "kt consume heartbeats -n 1 -f '%o'", "0");

    worker.stop();
    from.succeed("echo 7 | kt produce t");
    let _worker = Worker::start(&to);
    wait_for_output(&to, records, "3\n4\n5\n6\n7\n");
}

#[test]
fn transforms_and_converters_apply() {
    let (from, _source) = User::with_broker("--topic t:1");
    let (to, _target) = set_up("", "");
    let lines = r#"{"value":"one","headers":[{"key":"h","value":"1"}]} {"value":null} {"value":"two"}"#;
    from.write("lines", lines.replace("} {", "}\n{"));
    from.succeed("kt console-producer t --input-format jsonl < lines");
    let worker = Worker::start(&to);
    let filter = json!({
        "header.converter": "org.apache.kafka.connect.storage.SimpleHeaderConverter",
        "transforms": "drop", "transforms.drop.type": "org.apache.kafka.connect.transforms.Filter",
        "transforms.drop.predicate": "null", "predicates": "null",
        "predicates.null.type": "org.apache.kafka.connect.transforms.predicates.RecordIsTombstone",
    });
    worker.create("filter", &config("MirrorSource", &from, &to, &filter));
    wait_for_output(
        &to,
        r#"kt consume a.t --jq '"\(.value) \(.headers[0].value)"'"#,
        "one MQ==\ntwo null\n",
    );
}

#[test]
fn routed_records_of_two_topics_arrive_once_despite_a_kill() {
    let (from, _source) = User::with_broker("--topic t:1 --topic u:1");
    let (to, _target) = set_up(
        "",
        "exactly.once.source.support=enabled\nsession.timeout.ms=2000\nheartbeat.interval.ms=200\n",
    );
    from.succeed("seq 1 2 | kt produce t && seq 3 4 | kt produce u");
    let worker = Worker::start(&to);
    let route = json!({
        "topics": "t,u",
        "transforms": "route", "transforms.route.type": "org.apache.kafka.connect.transforms.RegexRouter",
        "transforms.route.regex": "a[.].*", "transforms.route.replacement": "all",
    });
    worker.create("route", &config("MirrorSource", &from, &to, &route));
    let records = "kt consume all --isolation-level read_committed | sort";
    wait_for_output(&to, records, "1\n2\n3\n4\n");
    worker.wait_for("/connectors/route/topics", "/route/topics", json!(["all"]));

    from.succeed("echo 5 | kt produce t");
    worker.process.signal(libc::SIGKILL);
    drop(worker);
    from.succeed("echo 6 | kt produce u");
    let _worker = Worker::start(&to);
    wait_for_output(&to, records, "1\n2\n3\n4\n5\n6\n");
    assert_eq!(committed_values(&to, "a.t"), "");
}
