//! `connect-standalone.sh` and `connect-plugin-path.sh`.

use super::*;

#[test]
fn the_quick_start_runs_and_goes_on_after_a_restart() {
    let (user, _broker) = User::with_broker("--override group.initial.rebalance.delay.ms=0");
    let json = "org.apache.kafka.connect.json.JsonConverter";
    let settings = format!(
        "bootstrap.servers={}\nkey.converter={json}\nvalue.converter={json}\nvalue.converter.schemas.enable=true\n\
         offset.storage.file.filename=connect.offsets\noffset.flush.interval.ms=10000\n\
         plugin.path=libs/connect-file-4.3.1.jar\nlisteners=http://127.0.0.1:0\n",
        user.servers
    );
    user.write("worker", settings);
    user.write(
        "source",
        "name=in\r\nconnector.class=FileStreamSource\r\nfile=test.txt\r\ntopic=connect-test\r\n",
    );
    let sink = json!({"connector.class": "FileStreamSink", "file": "test.sink.txt", "topics": "connect-test"});
    user.write("sink", json!({"name": "out", "config": sink}).to_string());
    let mut expected = String::new();
    for lines in ["foo\nbar\n", "Another line\n"] {
        append(&user, "test.txt", lines);
        let worker = Worker::of(user.start("kt connect-standalone worker source sink"));
        expected += lines;
        expect_file(&user, "test.sink.txt", &expected);
        worker.stop();
    }
    let first = r#"{"schema":{"type":"string","optional":false},"payload":"foo"}"#;
    assert_eq!(committed_values(&user, "connect-test").lines().next(), Some(first));

    user.write("bad", "name=bad\nconnector.class=FileStreamSink\n");
    user.fail(
        "kt connect-standalone worker bad",
        "Must configure one of topics or topics.regex",
    );
    user.write("connect.offsets", "text");
    user.fail(
        "kt connect-standalone worker",
        "cannot read the offsets in connect.offsets",
    );
}

#[test]
fn plugins_are_listed_with_whether_they_are_built_in() {
    let user = User::of("");
    let classes = "# Sinks\norg.apache.kafka.connect.file.FileStreamSinkConnector\ncom.example.JdbcConnector\n";
    user.write(
        "plugins/one/META-INF/services/org.apache.kafka.connect.sink.SinkConnector",
        classes,
    );
    let rows = user.rows("kt connect-plugin-path list --plugin-path plugins");
    let found = Vec::from_iter(rows.iter().map(|row| (row["type"].as_str(), row["built_in"].as_str())));
    assert_eq!(found, [(Some("sink"), Some("4.3.1")), (Some("sink"), None)]);
    user.fail(
        "kt connect-plugin-path sync-manifests --plugin-path plugins",
        "kt cannot load",
    );
    user.write("plugins/broken.jar", "text");
    user.fail("kt connect-plugin-path list --plugin-path plugins", "broken.jar");
}
