//! `kt batch`.

use super::User;

#[test]
fn a_batch_stops_at_the_first_failure_and_is_one_change() {
    let (user, _broker) = User::with_broker("");
    let text = "\u{feff}# Saved by Notepad\r\nkt topics create a\r\ntopics create b \\\r\n -p 2\r\ntopics list --jq length\r\n\
                topics create a\r\ntopics create c\r\n";
    user.write("commands", text);
    let done = user.run(&format!(
        "KT_BOOTSTRAP_SERVER= kt batch commands --bootstrap-server {}",
        user.servers
    ));
    assert_eq!(
        (done.exit, done.out().as_str()),
        (1, "Created topic a.\nCreated topic b.\n2\n"),
        "{}",
        done.err()
    );
    assert!(
        done.err()
            .contains("commands, line 6: the command failed; 3 before it succeeded, and 1 after it did not run")
    );
    user.succeed("kt undo");
    user.fail("printf 'topics create a\\ntopics create $B' | kt batch -", "line 2");
    assert_eq!(user.succeed("kt topics list"), "\n");
}

#[test]
fn a_batch_logs_in_once() {
    let (user, broker) = User::with_broker("-vv");
    user.succeed("for n in $(seq 30); do echo topics create t$n; done | kt batch -");
    assert_eq!(user.rows("kt log")[0]["changes"], 30);
    let log = broker.stop_and_read_stderr();
    let (connections, requests) = (log.matches("ApiVersions").count(), log.matches("CreateTopics").count());
    assert!(requests >= 30 && connections <= 6, "{log}");
}

#[test]
fn a_closed_pipe_never_passes_for_success() {
    let (user, _broker) = User::with_broker("");
    user.write("commands", "topics create a\ntopics create b\n");
    user.write(
        "t.yaml",
        "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: c}}",
    );
    let closed = "mkfifo pipe; exec 3<>pipe 4>pipe 3<&-; rm pipe;";
    user.fail(&format!("{closed} kt batch commands >&4"), "stdout was closed");
    user.succeed(&format!("{closed} kt apply t.yaml >&4"));
    assert_eq!(user.succeed("kt topics list"), "a\nc\n");
}
