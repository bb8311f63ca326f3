//! Options and classes of earlier releases.

use super::Desk;

#[test]
fn kt_takes_old_names_with_one_meaning_and_scripts_do_not() {
    let desk = Desk::new(&["--topic", "t:1"]);
    for (tool, args, out) in [
        (
            "console-producer",
            "--broker-list $B --topic t --line-reader kafka.tools.ConsoleProducer$LineMessageReader",
            "",
        ),
        ("get-offsets", "--broker-list $B --topic t", "t:0:1\n"),
        (
            "console-consumer",
            "--new-consumer --bootstrap-server $B --whitelist t.* --from-beginning --max-messages 1",
            "a\n",
        ),
        (
            "console-consumer",
            "--bootstrap-server $B --topic t --group g --from-beginning --max-messages 1 \
             --formatter kafka.tools.DefaultMessageFormatter",
            "a\n",
        ),
    ] {
        desk.err(&format!("kafka-{tool}.sh {args}"), "a\n");
        assert_eq!(desk.out(&format!("kt {tool} {args}"), "a\n"), out);
    }
    let formatter = "--formatter kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter";
    let line = format!("kt console-consumer __consumer_offsets --from-beginning --stop-at-end {formatter}");
    let offsets = desk.run(&line, "");
    assert!(offsets.out().contains(r#"{"group":"g","topic":"t","partition":0}"#));
    assert!(offsets.err().contains("OffsetsMessageFormatter, which prints JSON"));
}

#[test]
fn kt_names_what_replaces_the_others() {
    let desk = Desk::new(&[]);
    for (line, replacement) in [
        ("topics --list --zookeeper $B", "--bootstrap-server"),
        ("configs --zookeeper=$B --describe", "--bootstrap-server"),
        (
            "acls --authorizer-properties zookeeper.connect=$B --list",
            "--bootstrap-server",
        ),
        ("console-consumer --blacklist a", "--include"),
    ] {
        let said = desk.err(&format!("kt {line}"), "");
        assert!(said.contains("no longer has") && said.contains(replacement), "{said}");
    }
}
