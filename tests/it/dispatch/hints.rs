//! What a guessed option or verb gets.

use crate::support::user::User;

#[test]
fn an_unknown_option_gets_the_one_that_fits() {
    let user = User::of("127.0.0.1:1");

    for (line, hint) in [
        ("console-consumer t --exit", "--stop-at-end: "),
        ("console-consumer t --show-keys", "--key-separator TEXT: "),
        ("topics create t --validate-only", "--dry-run: "),
        ("topics create t --rf 3", "--replication-factor N: "),
        (
            "topics create t --min-insync-replicas 2",
            "--config min.insync.replicas=VALUE",
        ),
        ("topics list --filter a", "The argument TOPIC: "),
        ("perf-test producer t --batch-size 100", "-X batch.size=VALUE"),
        ("perf-test producer t --payload-size 100", "--record-size SIZE: "),
        ("console-consumer t --group-id g", "--group GROUP: "),
        (
            "reassign-partitions generate --exclude-broker 3",
            "--exclude-brokers is an option of",
        ),
        (
            "consumer-groups members billing",
            "kt consumer-groups describe --members: ",
        ),
        ("reassign-partitions list --to 1", "there is no option --to"),
        ("topics delete t --delete-config a.b", "it is for 'alter'"),
        ("topics list --follow", "--follow is an option of 'kt console-consumer'"),
        ("topics create t --part 3", "did you mean --partitions?"),
        (
            "topics create t --repl 3",
            "--replication-factor or --replica-assignment?",
        ),
        ("features describe --node 1", "did you mean --node-id?"),
        ("consume t -e", "there is no option -e; omit it"),
        ("share-groups delete g --topic t", "cannot be used with 'delete'"),
        ("get-offsets --topic=", "--topic is empty"),
    ] {
        user.fail(&format!("kt {line}"), hint);
    }
}

#[test]
fn the_same_idea_has_the_same_option() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("echo k:v | kt produce t --property parse.key=true --property key.separator=:");
    assert_eq!(user.succeed("kt consume t --property print.key=true"), "k\tv\n");

    for (option, offset) in [
        ("--since 1h", "0"),
        ("--last 1h", "0"),
        ("--from-beginning", "0"),
        ("--from-time now", "1"),
    ] {
        let line = format!("kt groups reset g -t t {option} --jq '.[].new_offset'");
        assert_eq!(user.succeed(&line).trim(), offset, "{option}");
    }
    for (time, records) in [("1h", "0"), ("now", "1")] {
        let line = format!("kt delete-records t --until {time} --dry-run --jq '.[].records'");
        assert_eq!(user.succeed(&line).trim(), records, "{time}");
    }

    user.succeed("kt reassign-partitions move t:0 --to 1");
    user.fail(
        "kt reassign-partitions move t:0 -p 1 --to 1",
        "cannot be used with --partition",
    );
}
