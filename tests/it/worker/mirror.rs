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
        "emit.checkpoints.interval.seconds": "1",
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
    let beat = json!({"partition": {"sourceClusterAlias": "a", "targetClusterAlias": "b"}, "offset": {"offset": 0}});
    worker.wait_for("/connectors/MirrorHeartbeat/offsets", "/offsets/0", beat);
    worker.wait_for(
        "/connectors/MirrorCheckpoint/offsets",
        "/offsets/0/partition",
        json!({"partition": 0, "topic": "a.t", "group": "g"}),
    );
    worker.wait_for(
        "/connectors/MirrorCheckpoint/tasks",
        "/0/config/task.assigned.groups",
        "g",
    );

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

#[kt_needs::time]
#[test]
fn tasks_divide_the_partitions_anew_and_copy_each_record_once() {
    let (from, _source) = User::with_broker("--topic t:2");
    let (to, _target) = set_up(
        "",
        "exactly.once.source.support=enabled\nsession.timeout.ms=2000\nheartbeat.interval.ms=200\n",
    );
    let write = |first: u32| {
        from.succeed(&format!(
            "seq {first} {} | sed 's/.*/&:&/' | kt produce t -K :",
            first + 49
        ))
    };
    let expect = |last: u32| {
        let all = String::from_iter((1..=last).map(|n| format!("{n}\n")));
        wait_for_output(&to, "kt consume a.t --isolation-level read_committed | sort -n", &all);
    };
    let expect_share = |worker: &Worker, task: usize, list: &str| {
        worker.wait_for(
            "/connectors/m/tasks",
            &format!("/{task}/config/task.assigned.partitions"),
            list,
        )
    };
    write(1);
    let worker = Worker::start(&to);
    worker.create("m", &config("MirrorSource", &from, &to, &json!({"tasks.max": "3"})));
    expect_share(&worker, 1, "t-1");
    expect(50);

    from.succeed("kt topics --alter --topic t --partitions 5");
    write(51);
    expect_share(&worker, 1, "t-1,t-4");
    expect(100);

    write(101);
    worker.process.signal(libc::SIGKILL);
    drop(worker);
    let worker = Worker::start(&to);
    assert_eq!(
        worker.ask("PATCH /connectors/m/config", &json!({"tasks.max": "1"})).0,
        200
    );
    expect_share(&worker, 0, "t-0,t-1,t-2,t-3,t-4");
    write(151);
    expect(200);
}

#[test]
fn a_source_that_is_created_again_is_copied_from_its_start() {
    let (from, _source) = User::with_broker("--topic t:1");
    let (to, _target) = set_up("", "");
    from.succeed("seq 2 | kt produce t");
    let worker = Worker::start(&to);
    worker.create("m", &config("MirrorSource", &from, &to, &json!({})));
    worker.wait_for("/connectors/m/offsets", "/offsets/0/offset", json!({"offset": 1}));
    // An offset that a user sets does not tell its topic, until the task has seen it.
    let (_, offsets) = worker.ask("GET /connectors/m/offsets", &Value::Null);
    worker.ask("PUT /connectors/m/stop", &Value::Null);
    assert_eq!(worker.ask("PATCH /connectors/m/offsets", &offsets).0, 200);
    worker.ask("PUT /connectors/m/resume", &Value::Null);
    wait_for_output(&to, "kt consume offsets --jq '.headers[0].key' | tail -1", "kt.trail\n");
    worker.stop();
    from.succeed("kt topics delete t --yes && kt topics create t && seq 3 5 | kt produce t");
    let _worker = Worker::start(&to);
    wait_for_output(&to, "kt consume a.t", "1\n2\n3\n4\n5\n");
}

#[test]
fn a_topic_that_comes_later_is_copied_whole_despite_latest() {
    let (from, _source) = User::with_broker("--topic t:1");
    let (to, _target) = set_up("", "");
    let worker = Worker::start(&to);
    let more = json!({"topics": "t,u", "refresh.topics.interval.seconds": "1", "consumer.auto.offset.reset": "latest"});
    worker.create("m", &config("MirrorSource", &from, &to, &more));
    worker.wait_for("/connectors/m/status", "/tasks/0/state", "RUNNING");
    from.succeed("seq 2 | kt produce u");
    wait_for_output(&to, "kt consume a.u", "1\n2\n");
}

#[test]
fn a_source_that_is_away_holds_up_no_request() {
    let (from, source) = User::with_broker("--topic t:1");
    let (to, _target) = set_up("", "");
    drop(source);
    let mut worker = Worker::start(&to);
    worker.create("m", &config("MirrorSource", &from, &to, &json!({})));
    let (event, lines) = worker
        .process
        .until(LIMIT, |line| line.contains("waiting for cluster a"));
    assert_eq!(event, Event::Line, "{lines:?}");
    assert_eq!(worker.ask("PATCH /connectors/m/config", &json!({"topics": "("})).0, 200);
    worker.wait_for("/connectors/m/status", "/connector/state", "FAILED");
}
