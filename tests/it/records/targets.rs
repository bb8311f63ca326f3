//! Every writer of users' records checks its topic, and says nothing about one that is in order.

use super::with_registry;
use crate::support::user::User;

const OLD_RECORD: &str = r#"echo '{"key":"k","value":"v","timestamp":1600000000000}'"#;

#[track_caller]
fn assert_silent(user: &User, line: &str) {
    let done = user.run(line);

    assert_eq!((done.exit, done.err()), (0, String::new()), "{line}");
}

#[test]
fn records_that_retention_would_delete_are_refused_or_kept() {
    let (user, _broker) = User::with_broker("--topic week:1");
    user.succeed(
        "kt topics create archive --config retention.ms=-1 && \
         kt topics create stamped --config message.timestamp.type=LogAppendTime",
    );

    let writers = [
        format!("{OLD_RECORD} | kt produce TOPIC --input-format jsonl"),
        format!("{OLD_RECORD} | kt console-producer TOPIC --input-format jsonl"),
        r#"kt datagen TOPIC --sample '{"a":1}' -n 3 --start-time 2020-01-01T00:00:00Z"#.to_owned(),
    ];
    for (index, line) in writers.iter().enumerate() {
        user.fail(&line.replace("TOPIC", "week"), "retention.ms of topic week");
        user.warn(&line.replace("TOPIC", &format!("new{index}")), "has retention.ms=-1");

        assert_silent(&user, &line.replace("TOPIC", "archive"));
        assert_silent(&user, &line.replace("TOPIC", "stamped"));
    }

    assert_eq!(user.succeed("kt consume week"), "");
    assert_eq!(
        user.succeed("kt broker-ctl retain new0 > /dev/null && kt consume new0"),
        "v\n"
    );
}

#[test]
fn the_topic_that_an_import_creates_or_changes_is_in_the_journal() {
    let (user, _broker) = User::with_broker("--override log.retention.bytes=1 --override log.segment.bytes=1048576");

    user.warn(
        &format!("{OLD_RECORD} | kt produce old --input-format jsonl"),
        "recorded as change 1",
    );
    assert!(user.succeed("kt log 1").contains("topic old"));

    user.write("large", format!("{}\n", "x".repeat(1000)).repeat(3000));
    user.warn("kt produce large --file large", "has retention.bytes=-1");
    assert!(user.succeed("kt log 2").contains("retention.bytes"));
}

#[test]
fn a_file_is_refused_before_its_first_record() {
    let (user, _broker) = User::with_broker("--topic t:2");
    let fresh = format!("{{\"partition\":0,\"value\":\"{}\"}}\n", "x".repeat(1000));
    let old = r#"{"partition":1,"value":"v","timestamp":"2020-01-01"}"#;
    user.write("export", fresh.repeat(600) + old);

    for input in ["--file export", "< export"] {
        user.fail(&format!("kt produce t --input-format jsonl {input}"), "retention.ms");
    }
    assert_eq!(user.succeed("kt consume t"), "");
}

#[test]
fn a_file_that_is_more_than_a_topic_keeps_is_refused() {
    let (user, _broker) = User::with_broker("--topic roomy:1");
    let small = "--config retention.bytes=500000";
    user.succeed(&format!(
        "kt topics create small --partitions 4 {small} --config segment.bytes=1MiB && \
         kt topics create one-segment --partitions 1 {small}"
    ));
    user.write("input", ("x".repeat(999) + "\n").repeat(2000));

    for options in ["-p 0", "-k same", "-K x"] {
        let line = format!("kt produce small --file input {options}");
        user.fail(&line, "exceed the retention.bytes of topic small");
    }
    assert_eq!(user.succeed("kt consume small"), "");

    for healthy in ["roomy", "one-segment", "small", "small -p 1 -z zstd"] {
        assert_silent(&user, &format!("kt produce {healthy} --file input"));
    }
}

#[test]
fn a_newer_record_keeps_the_expired_ones_of_its_segment() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create followed joined alone --partitions 1 --config retention.ms=1h");

    let now_ms = chrono::Utc::now().timestamp_millis();
    let record = |time_ms| format!("{{\"value\": \"v\", \"timestamp\": {time_ms}}}\n");
    user.write("old", record(now_ms - 7_200_000));
    user.write("ancient", record(1_600_000_000_000));
    user.write("new", record(now_ms));

    assert_silent(&user, "cat old new | kt produce followed --input-format jsonl");
    assert_silent(
        &user,
        "echo v | kt produce joined && kt produce joined --input-format jsonl < old",
    );

    // After `segment.ms`, the newer record begins a segment of its own.
    for files in ["old", "ancient new"] {
        let line = format!("cat {files} | kt produce alone --input-format jsonl");
        user.fail(&line, "older than the retention.ms");
    }

    // This one keeps nothing beyond Kafka's next check.
    user.write("expiring", record(now_ms - 3_600_000 + 240_000));
    let both = "cat expiring old | kt produce alone --input-format jsonl";
    user.fail(both, "older than the retention.ms");
    assert_silent(&user, "kt produce alone --input-format jsonl < expiring");
    user.fail(
        "kt produce alone --input-format jsonl < old",
        "older than the retention.ms",
    );
}

#[test]
fn a_created_topic_is_named_or_not_created() {
    let (user, _broker) = User::with_broker("");

    let writers = [
        "echo x | kt produce",
        "echo x | kt console-producer",
        r#"kt datagen --sample '{"a":1}' -n 1"#,
    ];
    for (index, writer) in writers.into_iter().enumerate() {
        let careful = format!("{writer} t{index} -X allow.auto.create.topics=false");

        user.fail(&careful, "there is no topic");
        user.warn(&format!("{writer} t{index}"), "did not exist, and was created");
        assert_silent(&user, &careful);
    }
}

#[test]
fn text_for_a_topic_with_a_schema_is_refused() {
    let (user, _broker, registry) = with_registry();
    user.write("s.avsc", r#""int""#);
    user.succeed(&format!(
        "kt topics create plain && echo 1 | kt produce documented && export SCHEMA_REGISTRY_URL={registry} && \
         kt schema register documented-value s.avsc && echo 1 | kt produce t --avsc s.avsc"
    ));
    let produce = format!("echo 2 | kt produce --schema-registry {registry}");

    user.fail(&format!("{produce} t"), "--value-format auto");
    user.fail(&format!("{produce}/nowhere t"), "carry schema ids");
    user.fail(&format!("{produce}/nowhere plain"), "cannot tell whether");
    assert_eq!(user.succeed("kt get-offsets --topic t"), "t:0:1\n");

    for harmless in [
        "t --value-format auto",
        "t --value-format string",
        "plain",
        "documented",
    ] {
        assert_silent(&user, &format!("{produce} {harmless}"));
    }
}

#[test]
fn a_retention_that_cannot_be_read_counts_as_the_default() {
    let (user, _broker) = User::with_broker(
        "--topic t:1 --override super.users=User:admin --override allow.everyone.if.no.acl.found=true",
    );
    user.succeed(
        "kt acls add --allow-principal User:ANONYMOUS --producer --topic t --topic new && \
         kt acls add --allow-principal User:ANONYMOUS --operation Alter --cluster",
    );
    let import = |topic: &str| format!("{OLD_RECORD} | kt produce {topic} --input-format jsonl");

    let now_ms = chrono::Utc::now().timestamp_millis();
    user.write("fresh", format!(r#"{{"value":"v","timestamp":{now_ms}}}"#));
    assert_silent(&user, "kt produce t --input-format jsonl --file fresh");
    user.fail(&import("t"), "the retention.ms of topic t cannot be read");

    user.warn(&import("new"), "has retention.ms=-1");
    user.succeed("kt acls add --allow-principal User:ANONYMOUS --operation All --topic new");
    assert!(user.succeed("kt topics describe new").contains("retention.ms=-1"));
}

#[test]
fn an_import_creates_its_topic_as_its_records_need_it() {
    let (user, _broker) = User::with_broker("");
    user.write("old", r#"{"partition":1,"value":"v","timestamp":"2020-01-01"}"#);

    for (topic, line) in [("a", "kt produce a --file old"), ("b", "cat old | kt produce b")] {
        user.warn(&format!("{line} --input-format jsonl"), "has retention.ms=-1");
        assert_eq!(user.succeed(&format!(r"kt consume {topic} -f '%p %s\n'")), "1 v\n");
    }

    let (user, _broker) = User::with_broker("--override auto.create.topics.enable=false");
    user.fail(
        &format!("{OLD_RECORD} | kt produce t --input-format jsonl -X max.block.ms=300"),
        "not written",
    );
    assert_eq!(user.succeed("kt topics list").trim(), "");
}

#[test]
fn a_piped_import_stops_before_retention_deletes_its_first_records() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --partitions 1 --config retention.bytes=1000000 --config segment.bytes=1MiB");

    user.fail(
        r#"seq -f '{"value":"%01000g"}' 4000 | kt produce t --input-format jsonl"#,
        "exceed the retention.bytes",
    );

    let sent = user.succeed("kt consume t").lines().count();
    assert!(sent * 1000 < 1_000_000 + (1 << 19), "{sent}");
}

#[test]
fn the_keys_of_a_compacted_topic_stay_in_their_partitions() {
    let (user, _broker) = User::with_broker("--topic plain:2");
    user.succeed("kt topics create first fourth other --partitions 6 --config cleanup.policy=compact");
    let keys = "seq -f 'key%g:v' 20 | kt produce -K :";

    for (topic, partition) in [("first", 0), ("fourth", 3)] {
        user.succeed(&format!(
            "{keys} {topic} -p {partition} && kt consume {topic} -o jsonl > export"
        ));
        assert_silent(&user, &format!("kt produce {topic} --input-format jsonl --file export"));

        let partitions = user.succeed(&format!(r"kt consume {topic} -f '%p\n'"));
        assert_eq!(partitions, format!("{partition}\n").repeat(40));
    }

    let import = |topic: &str| format!("kt produce {topic} --input-format jsonl --file export");
    user.fail(&import("other"), "--ignore-partitions");
    assert!(
        !user
            .fail(&import("first"), "split-keys")
            .contains("--ignore-partitions")
    );

    let round_robin = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner";
    for property in ["partitioner.ignore.keys=true", round_robin] {
        user.fail(&format!("{keys} other -X {property}"), "split-keys");
        assert_silent(
            &user,
            &format!("{keys} fourth -X {property} -p 3 && {keys} plain -X {property}"),
        );
    }
}

#[test]
fn an_export_follows_its_keys_into_a_wider_namesake() {
    let (user, _broker) = User::with_broker("--topic t:2");
    let keys = "seq -f 'key%g:v' 20 | kt produce t -K :";
    user.succeed(&format!(
        "{keys} && kt consume t -o jsonl > export && kt topics delete t --yes && \
         kt topics create t --partitions 5 --config cleanup.policy=compact && {keys}"
    ));

    user.warn(
        "kt produce t --input-format jsonl --file export",
        "their keys place them",
    );
}

#[test]
fn text_for_records_with_schema_ids_is_refused_without_a_subject() {
    let (user, _broker, registry) = with_registry();
    user.write("s.avsc", r#""int""#);
    user.succeed(&format!(
        "kt schema register shop.Order s.avsc --schema-registry {registry} && \
         echo 000000000102 | kt produce typed --value-format hex && \
         echo 0000018f00000001 | kt produce binary --value-format hex"
    ));
    let produce = format!("echo 2 | kt produce --schema-registry {registry}");

    user.fail(&format!("{produce} typed"), "--schema-id 1");
    assert_silent(&user, &format!("{produce} typed --schema-id 1 && {produce} binary"));
}
