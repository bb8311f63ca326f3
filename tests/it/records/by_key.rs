//! `kt consume --key` and `--latest`.

use super::with_registry;
use crate::support::user::User;

/// Writes lines such as `key:value` to topic `t`. A key alone is a tombstone.
fn write(user: &User, partition: i32, lines: &str) {
    let record = |line: &str| {
        let (key, value) = line
            .split_once(':')
            .map_or((line, None), |(key, value)| (key, Some(value)));

        serde_json::json!({"partition": partition, "key": key, "value": value}).to_string() + "\n"
    };

    user.write("records", lines.split(' ').map(record).collect::<String>());
    user.succeed("kt produce t --input-format jsonl < records");
}

#[test]
fn only_the_current_value_of_a_key_is_filtered_and_printed() {
    let (user, _broker) = User::with_broker("--topic t:2");
    write(&user, 0, "c:old a:old b:old a:new b d d:back");
    write(&user, 1, "e:old");

    for (options, expected) in [
        ("", "a:new c:old d:back e:old"),
        ("--filter value=old", "c:old e:old"),
        ("-n 2", "a:new c:old"),
        ("--key a", "a:new"),
        ("--key b", ""),
        ("-p 0 --until-offset 3", "a:old b:old c:old"),
        ("-p 0 -O 2", "a:new d:back"),
        ("--last 1h", "a:new c:old d:back e:old"),
    ] {
        let printed = user.succeed(&format!("kt consume t --latest -K : {options}"));
        assert_eq!(Vec::from_iter(printed.lines()).join(" "), expected, "{options}");
    }
    assert_eq!(user.rows("kt console-consumer t --latest").len(), 4);

    for options in ["--follow", "-g g", "--last 2", "-O end"] {
        user.fail(&format!("kt consume t --latest {options}"), "--latest");
    }
}

#[test]
fn records_without_a_key_have_no_current_value() {
    let (user, _broker) = User::with_broker("--topic t:1");
    assert_eq!(user.succeed("kt consume t --latest"), "");

    user.succeed("echo x | kt produce t");
    user.fail("kt consume t --latest", "no record has a key");

    write(&user, 0, "a:1");
    user.warn("kt consume t --latest", "left out 1 record without a key");
}

#[test]
fn a_key_is_compared_exactly_and_in_every_way_of_reading() {
    let (user, _broker) = User::with_broker("--topic t:2");
    write(&user, 0, "a:1 ab:2 \"a\":3 a:4");
    write(&user, 1, "null:5 a:6");
    user.succeed("echo 7 | kt produce t");

    for (options, expected) in [
        ("--key a", "1 4 6"),
        ("--key null", "5"),
        ("-k a -p 0 --last 1", "4"),
        ("-k a -g g --stop-at-end", "1 4 6"),
        ("-k a --filter value=4", "4"),
        ("-k 6162 --key-format hex", "2"),
        ("-k absent", ""),
    ] {
        let printed = user.succeed(&format!("kt consume t {options}"));
        let mut values = Vec::from_iter(printed.lines());

        values.sort_unstable();
        assert_eq!(values.join(" "), expected, "{options}");
    }
}

#[test]
fn a_key_that_is_not_text_needs_its_format() {
    let (user, _broker, registry) = with_registry();
    user.write(
        "key.avsc",
        r#"{"type":"record","name":"K","fields":[{"name":"id","type":"int"}]}"#,
    );
    user.succeed(&format!(
        r#"kt topics create t && kt topics create numbers && echo 7=x | kt produce numbers -K = --key-format long &&
           printf '{{"id":1}}=a\n{{"id":2}}=b\n{{"id":1}}=c\n' | kt produce t -K = --key-schema key.avsc --schema-registry {registry}"#
    ));

    let consume = format!(r#"kt consume t --key '{{"id": 1}}' --schema-registry {registry}"#);
    user.fail(&consume, "add --key-format auto");
    assert_eq!(user.succeed(&format!("{consume} --key-format auto")), "a\nc\n");
    assert_eq!(user.succeed(&format!("{consume} --key-format auto --latest")), "c\n");

    user.fail("kt consume numbers --key 7", "not text");
    user.fail("kt consume numbers --key x --key-format long", "not a whole number");
    assert_eq!(user.succeed("kt consume numbers --key 7 --key-format long"), "x\n");
}

#[test]
fn a_key_is_found_in_every_partition_of_a_large_topic() {
    let (user, _broker) = User::with_broker("--topic t:4");
    user.succeed(
        "seq -f 'a%g:old' 30000 | kt produce t -K : &&
         echo a1:new | kt produce t -K : -p $((($(kt consume t --key a1 -f %p) + 1) % 4)) &&
         seq -f 'b%g:x' 30000 | kt produce t -K :",
    );

    assert_eq!(user.succeed("kt consume t --key a1 | sort"), "new\nold\n");
    assert_eq!(user.succeed("kt consume t --key a1 --last 1"), "new\n");
}

#[test]
fn a_key_that_is_compacted_during_the_read_keeps_its_current_value() {
    let (user, _broker) = User::with_broker("--topic t:1:cleanup.policy=compact");
    write(&user, 0, "milk:1 tea:1 wine:1");

    user.succeed("kt broker-ctl hold request Fetch client=reader");
    let mut reader = user.start("kt consume t --latest -K : -X client.id=reader");
    user.succeed("kt broker-ctl wait held Fetch");

    write(&user, 0, "tea:2");
    user.succeed("kt broker-ctl compact t && kt broker-ctl release");

    let (exit, printed) = reader.finish();
    assert_eq!((exit, printed.trim()), (0, "milk:1\ntea:2\nwine:1"));
}
