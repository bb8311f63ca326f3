//! What the producers refuse to write.

use super::Row;
use crate::support::user::User;

const END_OFFSETS: &str = "kt get-offsets --topic t";

pub const ROWS: &[Row] = &[
    Row {
        id: "expired-records",
        broker: "--topic t:1",
        setup: r#"echo '{"value":"v","timestamp":1600000000000}' > old"#,
        harmful: "kt produce t --input-format jsonl < old",
        has_dry_run: false,
        state: END_OFFSETS,
        healthy: "kt produce created --input-format jsonl < old",
    },
    Row {
        id: "over-retention",
        broker: "",
        setup: "kt topics create t --partitions 1 --config retention.bytes=1000 --config segment.bytes=1MiB
                seq -f %0999g 2000 > large",
        harmful: "kt produce t --file large",
        has_dry_run: false,
        state: END_OFFSETS,
        healthy: "head -100 large | kt produce t",
    },
    // No default partitioner puts these keys into partitions 0 and 1 by turns.
    Row {
        id: "split-keys",
        broker: "",
        setup: r#"kt topics create t --partitions 3 --config cleanup.policy=compact
                  kt topics create same --partitions 2 --config cleanup.policy=compact
                  for n in $(seq 40); do
                      echo "{\"partition\":$((n % 2)),\"offset\":$n,\"key\":\"$((n * n / 3))-$n\",\"value\":\"v\"}"
                  done > export"#,
        harmful: "kt produce t --input-format jsonl --file export",
        has_dry_run: false,
        state: END_OFFSETS,
        healthy: "kt produce same --input-format jsonl --file export",
    },
    Row {
        id: "kept-values",
        broker: "--topic t:1 --topic compacted:1:1:cleanup.policy=compact",
        setup: "for topic in t compacted; do echo v | kt produce $topic -k ann; done",
        harmful: "kt produce t -k ann --tombstone",
        has_dry_run: false,
        state: END_OFFSETS,
        healthy: "kt produce compacted -k ann --tombstone",
    },
    Row {
        id: "missing-schema",
        broker: "--topic t:1",
        setup: "true",
        harmful: "echo 1 | kt produce t --reader-property value.schema.id=1",
        has_dry_run: false,
        state: END_OFFSETS,
        healthy: "echo 1 | kt produce t",
    },
    // `kt dev` only provides the registry.
    Row {
        id: "wrong-schema-id",
        broker: "--topic t:1",
        setup: r#"echo '"int"' > n.avsc; echo '{"value":1,"value_format":"avro"}' > export"#,
        harmful: r#"kt dev --schema-registry -- sh -c '"$@" --schema-registry $SCHEMA_REGISTRY_URL' sh \
                    kt produce t -b $KT_BOOTSTRAP_SERVER --input-format jsonl --file export --avsc n.avsc"#,
        has_dry_run: false,
        state: END_OFFSETS,
        healthy: "kt produce t --input-format jsonl --file export --avsc n.avsc",
    },
    Row {
        id: "ambiguous-union",
        broker: "--topic t:1",
        setup: r#"echo '["null","int","long"]' > twins.avsc; echo '["null","long","string"]' > distinct.avsc
                  echo '{"value":5,"value_format":"avro-readable"}' > export"#,
        harmful: "kt produce t --input-format jsonl --file export --avsc twins.avsc",
        has_dry_run: false,
        state: END_OFFSETS,
        healthy: "kt produce t --input-format jsonl --file export --avsc distinct.avsc",
    },
    Row {
        id: "wrong-format",
        broker: "--topic t:1",
        setup: "echo v | kt produce t; kt consume t -o jsonl > export",
        harmful: "kt produce t --file export",
        has_dry_run: false,
        state: END_OFFSETS,
        healthy: "kt produce t --file export --input-format jsonl",
    },
    Row {
        id: "misspelled-name",
        broker: "--topic payments:1",
        setup: "true",
        harmful: "echo v | kt produce paymnets",
        has_dry_run: false,
        state: "kt topics list",
        healthy: "echo v | kt produce payments-2",
    },
];

#[test]
fn each_harm_is_refused_unless_accepted() {
    super::walk(ROWS);
}

#[test]
fn an_input_in_another_format_is_refused_and_its_look_alikes_are_not() {
    let (user, _broker) = User::with_broker("--topic t:1");
    let kcat = r#"{"topic":"t","partition":0,"offset":7,"tstype":"create","ts":1,"key":null,"payload":"v"}"#;
    let hash = "A".repeat(64) + "\n";

    for (input, options, advice) in [
        (kcat, "", "--input-format jsonl"),
        ("{\"a\": 1,\n \"b\": 2}\n", "", "--input-format documents"),
        ("a\r\n--\r\nb\r\n", r"-D '\n--\n'", r"\r\n"),
        ("k:v\n", "--reader-property parse.keys=true", "mean parse.key?"),
        ("k:v\n", "--reader-property key.separator=:", "parse.key=true"),
        ("k\tv\n", "-X parse.key=true", "--reader-property parse.key=true"),
        ("Report,March\n\nsku,count\n1,2\n", "--input-format csv", "or a title"),
        (
            "Report,March\n\nname,city\nann,oslo\n",
            "--input-format csv",
            "or a title",
        ),
        (
            "Exported:,2024-03-01\nsku,count\n1,2\n",
            "--input-format csv",
            "remove a title",
        ),
    ] {
        user.write("input", input);
        user.fail(&format!("kt produce t --file input {options}"), advice);
    }
    assert_eq!(user.succeed(END_OFFSETS), "t:0:0\n");

    for (input, options) in [
        ("{\"a\": 1\n{\"a\": 2}\n", ""),
        ("{\"offset\":7,\"headers\":[],\"page\":2}\n", ""),
        ("{\n}\n", "--input-format lines"),
        ("sku,count\n\na,2\n", "--input-format csv"),
        ("name,city\n\nann,oslo\nbob,rome\n", "--input-format csv"),
        (&hash.repeat(3), "--value-format base64"),
    ] {
        user.write("input", input);
        let done = user.run(&format!("kt produce t --file input {options}"));

        assert_eq!((done.exit, done.err()), (0, String::new()), "{input}");
    }
}

#[test]
fn a_line_that_is_too_large_for_its_schema_is_not_parsed() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.write("list.avsc", r#"{"type": "array", "items": "int"}"#);
    user.write("input", format!("[{}0]\n", "0,".repeat(5 << 20)));

    user.fail("kt produce t --file input --avsc list.avsc", "too large for a record");
}

#[test]
fn an_import_does_not_split_keys_that_were_placed_by_hand() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create source plain pinned --partitions 3 --config cleanup.policy=compact");
    user.succeed("seq -f k%g:v 30 > keys && kt produce source -K : < keys && kt produce plain -K : < keys");
    user.succeed("kt produce pinned -K : -p 1 < keys && kt consume source -o jsonl > export");

    user.succeed("kt produce plain --input-format jsonl --file export");
    user.fail(
        "kt produce pinned --input-format jsonl --file export",
        "--accept split-keys",
    );
}

#[test]
fn a_title_with_a_comma_does_not_name_the_columns() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.write("sheet", "Report, January\nsku,n\n1,2\n");

    user.fail("kt produce t --input-format csv --file sheet", "or a title");
    assert_eq!(user.succeed(END_OFFSETS), "t:0:0\n");
}

#[test]
fn a_chosen_partition_does_not_split_a_key() {
    let (user, _broker) = User::with_broker("--topic t:2:1:cleanup.policy=compact");
    user.succeed("echo k:1 | kt produce t -K : -p 0");

    user.fail("echo k:2 | kt produce t -K : -p 1", "--accept split-keys");

    user.succeed("echo k:2 | kt produce t -K : -p 0 && echo other:1 | kt produce t -K : -p 1");
    user.succeed("echo k:NULL | kt produce t -K : --null NULL -p 1");
}

#[test]
fn a_partitioner_that_would_split_keys_is_refused_with_the_one_that_fits() {
    let (user, _broker) = User::with_broker("");
    user.succeed("seq -f k%g:v 100 > keys && seq -f new%g:v 20 > new");

    for (topic, other) in [
        ("consistent_random", ""),
        ("fnv1a_random", ""),
        ("murmur2_random", "-X partitioner=consistent_random"),
    ] {
        let fitting = format!("-X partitioner={topic}");
        let produce = format!("kt produce {topic} -K :");
        user.succeed(&format!(
            "kt topics create {topic} --partitions 3 --config cleanup.policy=compact && {produce} {fitting} < keys"
        ));

        user.fail(&format!("{produce} {other} < keys"), &fitting);
        user.fail(&format!("cat new | {produce} {other}"), &fitting);
        user.succeed(&format!("{produce} {fitting} < keys"));

        let homes = user.succeed(&format!(r"kt consume {topic} -f '%k %p\n' | sort -u"));
        assert_eq!(homes.lines().count(), 100);
    }
}

#[test]
fn keys_that_were_placed_by_hand_are_not_split_by_the_partitioner() {
    let (user, _broker) = User::with_broker(
        "--topic t:2:1:cleanup.policy=compact --topic plain:2 --override allow.everyone.if.no.acl.found=true \
         --override super.users=User:admin",
    );

    // Java puts `a` into partition 0.
    user.succeed("for topic in t plain; do echo a:1 | kt produce $topic -K : -p 1; done");
    user.fail("echo a:2 | kt produce t -K :", "--accept split-keys");
    user.fail("echo a:NULL | kt produce t -K : --null NULL", "--accept split-keys");
    user.succeed("echo other:1 | kt produce t -K : && echo a:2 | kt produce plain -K :");

    user.succeed("kt acls add t --allow-principal 'User:*' --operation Write,DescribeConfigs");
    user.succeed("echo a:2 | kt produce t -K :");
}

#[test]
fn a_file_is_refused_if_it_would_be_deleted_with_a_segment_that_is_nearly_full() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t empty --partitions 1 --config retention.bytes=1MiB --config segment.bytes=4MiB");
    user.succeed("seq -f %0999g 3500 | kt produce t && seq -f %0999g 2000 > file");

    user.succeed("kt produce empty --file file");
    user.fail("kt produce t --file file", "--accept over-retention");
}

#[test]
fn a_pipe_that_overflows_its_topic_gets_a_note() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create t --partitions 1 --config retention.bytes=1MiB --config segment.bytes=1MiB");
    let load = "seq -f %0999g 3000 | kt produce t";

    for silent in ["--accept over-retention", "-z zstd"] {
        assert_eq!(user.succeed(&format!("{load} {silent} 2>&1")), "");
    }
    user.warn(&load.replace("produce", "console-producer"), "drops its oldest records");
    user.warn(load, "drops its oldest records");
}

#[test]
fn a_refusal_names_the_growth_of_a_compacted_topic() {
    let (user, _broker) = User::with_broker("--topic t:1:1:cleanup.policy=compact");
    user.succeed("seq -f k%g:old 200 | kt produce t -K : && kt topics alter t --partitions 3 --accept split-keys");

    let said = user.fail("seq -f k%g:new 20 | kt produce t -K :", "partitions were added");
    assert!(said.contains("'-p 0'"), "{said}");
    user.succeed("seq -f k%g:new 20 | kt produce t -K : -p 0");

    user.succeed(
        "kt topics create moved -p 3 --config cleanup.policy=compact && \
         kt consume t -o jsonl | kt produce moved --input-format jsonl --ignore-partitions && \
         seq -f k%g:newer 200 | kt produce moved -K :",
    );
    assert_eq!(
        user.succeed("kt consume moved --latest | uniq -c | xargs"),
        "200 newer\n"
    );
}

#[test]
fn records_that_name_their_partitions_do_not_split_keys() {
    let (user, _broker) = User::with_broker("");
    user.succeed(
        "kt topics create source t --partitions 3 --config cleanup.policy=compact && seq -f k%g:v 30 > keys && \
         kt produce source -K : < keys && kt produce t -K : -X partitioner=fnv1a < keys",
    );

    user.succeed("kt consume source --jq '{partition, key, value}' > lines");
    user.fail("kt produce t --input-format jsonl < lines", "--accept split-keys");
    user.warn(
        "kt consume source -o jsonl | kt produce t --input-format jsonl",
        "another partitioner",
    );

    assert_eq!(user.succeed("kt consume t").lines().count(), 60);
    assert_eq!(user.succeed(r"kt consume t -f '%k %p\n' | sort -u").lines().count(), 30);
}

#[test]
fn generated_keys_are_not_split() {
    let (user, _broker) = User::with_broker("--topic t:3:1:cleanup.policy=compact");
    let generate = r#"kt datagen t --sample '{"a":1}' --keys 30 -n 100"#;

    user.succeed(&format!("{generate} -X partitioner=consistent_random"));

    user.fail(generate, "-X partitioner=consistent_random");
    user.succeed(&format!("{generate} -X partitioner=consistent_random"));
}

#[test]
fn json_among_schema_ids_is_refused_without_a_registry() {
    let (user, _broker) = User::with_broker("--topic typed:1 --topic plain:1");
    user.succeed("echo 000000000102 | kt produce typed --value-format hex");
    let json = r#"echo '{"a":1}' | kt produce"#;

    user.fail(&format!("{json} typed"), "--accept missing-schema");
    user.fail(r#"kt datagen typed --sample '{"a":1}' -n 1"#, "--accept missing-schema");
    assert_eq!(user.succeed("kt get-offsets --topic typed"), "typed:0:1\n");

    user.succeed(&format!(
        "{json} typed --value-format string && {json} plain && {json} plain"
    ));
}

#[test]
fn a_topic_that_the_brokers_do_not_create_gets_advice_that_works() {
    let (user, _broker) = User::with_broker("--override auto.create.topics.enable=false");

    let error = user.fail("echo v | kt produce t -X max.block.ms=200", "Create it first: ");
    let advice = error.lines().find_map(|line| line.split_once("Create it first: "));

    user.succeed(advice.unwrap().1);
    user.succeed("echo v | kt produce t");
}

#[test]
fn generated_history_gets_a_topic_that_keeps_it() {
    let (user, _broker) = User::with_broker("--override log.retention.hours=1");
    user.write("n.avsc", r#""int""#);

    user.succeed("kt datagen t --avsc n.avsc -n 3 --start-time '5h ago'");

    assert_eq!(user.succeed("kt configs get t retention.ms"), "-1\n");
}
