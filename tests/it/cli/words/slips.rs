//! Spellings that people expect: they work, or get a hint.

use crate::support::user::User;

#[test]
fn a_dash_is_standard_input_for_each_option_that_reads_a_file() {
    let (user, _broker) = User::with_broker("--topic t:1 --topic u:1");
    user.succeed("seq 9 | kt produce t --file -");

    for (input, line, output) in [
        ("t,0,3", "groups reset g --from-file - --export", "t,0,3"),
        (
            r#"{"partitions":[{"topic":"t","partition":0,"offset":2}]}"#,
            "delete-records --offset-json-file - --dry-run",
            "low_watermark: 2",
        ),
        (
            r#"{"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}"#,
            "reassign-partitions --verify --reassignment-json-file -",
            "t-0 is completed",
        ),
        ("client.id=c", "topics list --command-config -", "t\n"),
        (
            "retention.ms=9999999",
            "configs alter t --add-config-file -",
            "Completed",
        ),
        ("print.offset=true", "consume t -n 1 --formatter-config -", "Offset:0"),
        (
            "num.partitions=7",
            "dev --config - -- kt configs get --broker 1 num.partitions",
            "7",
        ),
        ("whole", "produce u --files - -o jsonl", "\"offset\":0"),
        ("x", "perf-test producer u -n 1 --payload-file -", "1 records sent"),
    ] {
        let printed = user.succeed(&format!("echo '{input}' | kt {line}"));
        assert!(printed.contains(output), "{line}: {printed}");
    }
}

#[test]
fn standard_input_is_read_once_and_never_by_a_script() {
    let (user, _broker) = User::with_broker("--topic t:1");

    user.fail(
        "echo acks=all | kt produce t --command-config -",
        "has been read already",
    );

    user.succeed("kt install-links bin");
    let script = "echo client.id=c | kafka-topics.sh --bootstrap-server $KT_BOOTSTRAP_SERVER --list --command-config -";
    assert_eq!(user.run(script).exit, 1);
    user.succeed(&format!("touch ./- && {script}"));
}

#[test]
fn partitions_follow_their_topic_and_topics_their_group() {
    let (user, _broker) = User::with_broker("--topic t:2 --topic u:1");
    user.succeed("seq 5 | kt produce t -p 0 && seq 5 | kt produce t -p 1");
    user.succeed("kt groups reset g -t t -t u --to-latest --execute");

    user.succeed("kt delete-records t:1 --before-offset 2");
    user.fail("kt delete-records t:1 -p 0 --before-offset 3", "omit --partition");
    assert_eq!(user.succeed("kt get-offsets t --time earliest"), "t:0:0\nt:1:2\n");

    user.succeed("kt groups delete-offsets g t:0 u");
    assert_eq!(user.succeed("kt groups reset g --to-current --export"), "t,1,5\n\n");
}

#[test]
fn a_type_before_a_name_and_a_plus_before_a_total_get_hints() {
    let (user, _broker) = User::with_broker("--topic orders:1");

    user.fail(
        "kt configs describe topic orders",
        "Did you mean: kt configs describe --topic orders",
    );
    user.fail("kt configs describe broker 1", "kt configs describe --broker 1");

    user.fail("kt topics alter orders --partitions +2", "a total of 2, not 2 more");
    assert_eq!(user.rows("kt topics describe orders").len(), 1);
}

#[test]
fn a_flag_that_would_count_as_false_is_refused() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("kt install-links bin");

    for property in ["parse.key=1", "parse.key=true,key.separator=:"] {
        user.fail(
            &format!("echo a:b | kt produce t --reader-property {property}"),
            property,
        );
    }
    user.fail("kt consume t --formatter-property print.key=yes", "counts as false");

    let script = "kafka-console-producer.sh --bootstrap-server $KT_BOOTSTRAP_SERVER --topic t";
    user.warn(
        &format!("echo a:b | {script} --reader-property parse.key=1"),
        "counts as false",
    );
    assert_eq!(user.succeed("kt consume t"), "a:b\n");

    user.warn(
        "kt consume t -X client.id=a,fetch.max.wait.ms=5",
        "fetch.max.wait.ms is a part of the value of client.id",
    );
}

#[test]
fn a_typed_setting_is_obeyed_or_reported() {
    let (user, _broker) = User::with_broker("");
    user.warn("kt perf-test producer new -n 10", "the test has created topic new");

    user.succeed("kt perf-test consumer new -n 10 -X group.id=shop");
    assert_eq!(user.succeed("kt consumer-groups list"), "shop\n");
    user.warn(
        "kt perf-test consumer new -n 10 -g other -X group.id=shop",
        "group.id=shop has no effect",
    );
}

#[test]
fn a_dash_is_never_the_name_of_a_written_file() {
    let (user, _broker) = User::with_broker("--topic t --topic load");
    user.succeed("echo a | kt produce t && kt export --topics t > t.yaml");

    for (line, start) in [
        ("kt expect t --junit -", "<?xml"),
        ("kt expect t -n 1 --like - --update", "{"),
        ("kt perf-test producer load -n 5 --junit -", "<?xml"),
        ("kt perf-test producer load -n 5 --markdown -", "### kt perf-test"),
        ("kt perf-test producer load -n 5 --report -", "<!"),
        ("kt reassign-partitions plan --save-snapshot -", "{"),
    ] {
        let printed = user.succeed(line);
        assert!(printed.starts_with(start), "{line}: {printed}");
        assert!(
            printed.matches("<?xml").count() <= 1 && !printed.contains("records sent"),
            "{printed}"
        );
    }

    assert_eq!(user.succeed("kt export - --topics t"), user.succeed("cat t.yaml"));
    user.succeed("sed 's/partitions: 1/partitions: 2/' t.yaml | kt apply - --plan - > plan.json");
    user.succeed("kt apply --from-plan plan.json");

    user.fail("kt expect t --junit - --json", "would both write to standard output");
    user.fail("kt perf-test producer load --junit - --report -", "would both write");
    for line in [
        "kt install-links -",
        "kt backup create -",
        "kt dev --data-dir - -- true",
        "kt produce t --failed-lines - < /dev/null",
        "kt groups reset g --topic t --to-earliest --execute --undo-file -",
    ] {
        user.fail(line, "./-");
    }
    assert!(!user.path("-").exists());
}
