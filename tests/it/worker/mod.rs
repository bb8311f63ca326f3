//! The Connect worker, through its scripts and its REST API.

mod crashes;
mod exposure;
mod java;
mod mirror;
mod progress;
mod rest_api;
mod standalone;

use std::time::Duration;

use serde_json::{Value, json};

use crate::support::broker::Broker;
use crate::support::running::{Event, Running};
use crate::support::user::User;
use crate::support::{http, wait_until};

const LIMIT: Duration = Duration::from_secs(120);

const WORKER: &str = "\
listeners=http://127.0.0.1:0
group.id=workers
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
config.storage.topic=configs
offset.storage.topic=offsets
status.storage.topic=status
config.storage.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
offset.storage.partitions=2
offset.flush.interval.ms=100
";

/// A broker, and a user with a `worker.properties` for it.
fn set_up(broker_options: &str, more: &str) -> (User, Broker) {
    let quick = "--override group.initial.rebalance.delay.ms=0 --override group.min.session.timeout.ms=100";
    let (user, broker) = User::with_broker(&format!("{quick} {broker_options}"));
    user.write(
        "worker.properties",
        format!("bootstrap.servers={}\n{WORKER}{more}", user.servers),
    );
    (user, broker)
}

struct Worker {
    process: Running,
    url: String,
}

impl Worker {
    fn start(user: &User) -> Self {
        Self::of(user.start("kt connect-distributed worker.properties"))
    }

    fn of(mut process: Running) -> Self {
        const STARTED: &str = "Kafka Connect started at ";
        let (event, lines) = process.until(LIMIT, |line| line.contains(STARTED));
        assert_eq!(event, Event::Line, "{lines:?}");
        let url = lines[lines.len() - 1]
            .split_once(STARTED)
            .expect("the line")
            .1
            .to_owned();
        Self { process, url }
    }

    fn ask(&self, request: &str, body: &Value) -> (u16, Value) {
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        let answer = http::ask_with(&self.url, request, "", &body).expect("an answer");
        (answer.status, serde_json::from_slice(&answer.body).unwrap_or_default())
    }

    fn create(&self, name: &str, config: &Value) {
        let (status, answer) = self.ask("POST /connectors", &json!({"name": name, "config": config}));
        assert_eq!(status, 201, "{answer}");
    }

    /// Waits until the answer to a GET has a value at a JSON pointer.
    fn wait_for(&self, path: &str, pointer: &str, expected: impl Into<Value>) {
        let expected = expected.into();
        wait_until(LIMIT, &format!("{path} has {expected} at {pointer}"), || {
            let answer = http::ask_with(&self.url, &format!("GET {path}"), "", "");
            let body = answer
                .ok()
                .and_then(|answer| serde_json::from_slice::<Value>(&answer.body).ok());
            body.is_some_and(|body| body.pointer(pointer) == Some(&expected))
        });
    }

    fn stop(mut self) {
        self.process.signal(libc::SIGTERM);
        let (exit, log) = self.process.finish();
        assert_eq!(exit, 128 + libc::SIGTERM, "{log}");
    }
}

/// From the file `in` to the topic `t`.
fn source(user: &User) -> Value {
    json!({"connector.class": "FileStreamSource", "file": user.path("in"), "topic": "t"})
}

/// From the topic `t` to the file `out`.
fn sink(user: &User) -> Value {
    json!({"connector.class": "FileStreamSink", "file": user.path("out"), "topics": "t"})
}

fn append(user: &User, file: &str, text: &str) {
    let mut file = std::fs::File::options()
        .create(true)
        .append(true)
        .open(user.path(file))
        .expect("a file");
    std::io::Write::write_all(&mut file, text.as_bytes()).expect("room on the disk");
}

fn read(user: &User, file: &str) -> String {
    String::from_utf8_lossy(&std::fs::read(user.path(file)).unwrap_or_default()).into_owned()
}

/// Waits until a file ends as `expected` does, and then compares all of it.
fn expect_file(user: &User, file: &str, expected: &str) {
    let last = expected.split_inclusive('\n').next_back().unwrap_or_default();
    wait_until(LIMIT, &format!("{file} ends with {last:?}"), || {
        read(user, file).ends_with(last)
    });
    assert_eq!(read(user, file), expected);
}

fn committed_values(user: &User, topic: &str) -> String {
    user.succeed(&format!(
        "kt console-consumer {topic} --from-beginning --stop-at-end --isolation-level read_committed"
    ))
}
