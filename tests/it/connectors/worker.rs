//! Against Apache Kafka's worker.

use serde_json::{Value, json};

use crate::support::broker::Broker;
use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::{free_port_range, kafka, wait_until};

/// Starts a worker, and gives the user a context `c` for it.
fn start_worker(user: &User) -> Running {
    let url = format!("http://127.0.0.1:{}", free_port_range(1));
    let mut settings = format!(
        "bootstrap.servers={}\nlisteners={url}\ngroup.id=workers\nplugin.discovery=service_load\n\
         offset.flush.interval.ms=100\noffset.storage.partitions=1\nstatus.storage.partitions=1\n",
        user.servers
    );
    for topic in ["config", "offset", "status"] {
        settings += &format!("{topic}.storage.topic=_{topic}\n{topic}.storage.replication.factor=1\n");
    }
    for part in ["key", "value"] {
        settings += &format!("{part}.converter=org.apache.kafka.connect.storage.StringConverter\n");
    }
    user.write("worker.properties", settings);
    let mut command = kafka::of_connect();
    command.args(["run", "org.apache.kafka.connect.cli.ConnectDistributed"]);
    let worker = Running::start(command.arg(user.path("worker.properties")), "");
    user.succeed(&format!(
        "kt context add c --bootstrap-server {} --property connect.url={url}",
        user.servers
    ));
    assert_eq!(user.rows("kt connect list --context c --wait 170s"), [] as [Value; 0]);
    worker
}

#[kt_needs::java]
#[test]
fn connectors_are_applied_repaired_rewound_and_taken_back() {
    let broker = Broker::with(&[("group.initial.rebalance.delay.ms", "0")]);
    let user = User::of(broker.bootstrap());
    let _worker = start_worker(&user);
    let line = |words: &str| format!("kt {words} --context c");
    let kt = |words: &str| user.succeed(&line(words));
    let (input, output) = (user.path("in.txt"), user.path("hunter2/out.txt"));
    user.write("in.txt", "a\nb\n");
    user.write(
        "files/source.yaml",
        format!(
            "{{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {{name: lines}}}}\n---\n\
             {{apiVersion: kafka.strimzi.io/v1, kind: KafkaConnector, metadata: {{name: source}},\n\
             spec: {{class: FileStreamSource, config: {{file: '{}', topic: lines}}}}}}",
            input.display()
        ),
    );
    // The directory is missing, so its task fails with the password in its trace.
    let sink =
        json!({"connector.class": "FileStreamSink", "topics": "lines", "file": output, "db.password": "hunter2"});
    user.write("files/sink.json", json!({"name": "sink", "config": sink}).to_string());

    assert!(kt("connect plugins --jq '.[].class'").contains("FileStreamSinkConnector"));
    user.fail(
        &line("connect create files/sink.json --config tasks.max=0"),
        "tasks.max: Invalid value 0",
    );
    user.fail(
        &line("connect validate --config connector.class=Nope"),
        "the config has 1 error",
    );
    user.fail(&line("apply files --check"), "differs from the files by 3 changes");
    let failure = user.fail(
        &line("apply files --wait-running=170s"),
        "connector sink has failed: task 0: ",
    );
    assert!(
        failure.contains("NoSuchFileException") && !failure.contains("connector source"),
        "{failure}"
    );
    assert_eq!(kt("apply files --check"), "");

    let status = user.run(&line("status -o json"));
    let report: Value = serde_json::from_slice(&status.stdout).unwrap();
    assert_eq!(
        (status.exit, &report["failed_tasks"][0]["connector"]),
        (1, &json!("sink"))
    );
    let shown = [
        kt("connect list"),
        kt("connect describe sink --trace"),
        kt("connect describe sink -o json"),
    ];
    for text in shown.into_iter().chain([failure, status.out()]) {
        // The setting `file` is no secret.
        let leak = text
            .lines()
            .find(|line| line.contains("hunter2") && !line.trim_start_matches([' ', '"']).starts_with("file"));
        assert!(text.contains("[hidden]/out.txt") && leak.is_none(), "{text}");
    }

    user.write("hunter2/out.txt", "");
    let restarted = kt("connect restart --all --failed --wait-running=170s");
    assert_eq!(restarted, "~ task 0 of connector sink: FAILED -> restarted\n");
    user.fail(&line("undo"), "cannot be undone");

    let position = || kt("connect offsets source --jq '.[].offset.position'");
    wait_until(LIMIT, "the source has committed", || position() == "4\n");
    user.fail(&line("connect offsets source --reset"), "use 'kt connect stop' first");
    let stopped = "~ state of connector source: running -> stopped\n";
    assert_eq!(
        [kt("connect stop source --dry-run"), kt("connect stop source")],
        [stopped; 2]
    );
    kt("connect offsets source --reset");
    assert_eq!(position(), "");
    kt("undo");
    assert_eq!(position(), "4\n");

    kt("connect delete source");
    kt("undo");
    assert_eq!(kt("connect describe source --jq '.[].state'"), "STOPPED\n");
    assert_eq!(kt("apply files"), "~ state of connector source: stopped -> running\n");
    kt("connect delete sink");
    user.fail(&line("undo"), "connector sink, whose config has secrets");
    user.fail("grep -rq '\"hunter2' .local/state/kt/journal", "");
}
