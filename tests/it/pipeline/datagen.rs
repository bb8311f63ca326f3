use serde_json::json;

use super::with_registry;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

#[test]
fn a_seed_gives_the_same_records_printed_or_written() {
    let (user, _broker, registry) = with_registry("--topic t:1");
    let options = "-n 200 --seed 7 --keys 20 --tombstones 10%";
    let printed = user.succeed(&format!("kt datagen --avsc person.avsc {options}"));
    assert_ne!(
        printed,
        user.succeed(&format!("kt datagen --avsc person.avsc {}", options.replace('7', "8")))
    );
    assert_eq!(
        user.succeed(&format!("kt datagen t --avsc person.avsc {options} {registry}")),
        "wrote 200 records to t\n"
    );
    assert_eq!(
        user.succeed(&format!(
            "kt consume t --value-format avro {registry} --jq '{{key, value}}'"
        )),
        printed
    );
    assert_eq!(
        user.succeed(&format!("kt datagen t --print {options} {registry}")),
        printed
    );
    user.fail(&format!("kt datagen t --sample '{{}}' {registry}"), "have a schema");
}

#[test]
fn joins_match_and_bad_input_leaves_nothing() {
    let (user, _broker, registry) = with_registry("--topic people:1");
    user.succeed(r"printf '5:a\n8:b\n5:\n' | kt produce people -K : --null ''");
    assert_eq!(
        user.succeed("kt datagen --avsc person.avsc --set id=keys:people -n 3 --jq .value.id"),
        "8\n8\n8\n"
    );
    user.fail(
        &format!("kt datagen new --avsc person.avsc --set id=x {registry}"),
        "'x' does not fit",
    );
    assert_eq!(user.succeed(&format!("kt schema list {registry} -o jsonl")), "");
    assert!(!user.succeed("kt topics list").contains("new"));
}

#[test]
fn the_demo_has_something_for_each_tool() {
    let (user, _broker, registry) = with_registry("--demo");
    user.succeed(&format!(
        "kt expect customers products orders payments --valid --at-least 15000 {registry}"
    ));
    user.succeed("kt expect orders --within 1m -- true");
    assert!(user.run("kt lag billing --jq '.[].lag > 1000'").out().contains("true"));
    wait_until(LIMIT, "each group has a member", || {
        user.succeed("kt consumer-groups list --state Stable -o jsonl")
            .lines()
            .count()
            == 3
    });

    let letters = user.rows("kt dead-letters list orders.dlq");
    assert_eq!(
        json!([letters[0]["count"], letters[1]["count"], letters[0]["state"]]),
        json!([9, 3, "waiting"])
    );
}

#[kt_needs::time]
#[test]
fn there_are_as_many_keys_as_asked_or_a_note_says_why_not() {
    let (user, _broker, _) = with_registry("");
    user.write(
        "short.json",
        r#"{"$schema":"http://json-schema.org/draft-07/schema#","type":"string","minLength":8,"maxLength":12}"#,
    );
    user.write("few.avsc", r#"{"type":"enum","name":"E","symbols":["A","B"]}"#);

    for options in ["", "--duplicates 20%", "--key-schema short.json"] {
        let line = format!("kt datagen --avsc person.avsc -n 6000 --keys 5000 {options} --jq .key | sort -u | wc -l");
        assert_eq!(user.succeed(&line).trim(), "5000", "{options}");
    }

    for (options, note) in [
        ("--keys 50", "fewer than 50 distinct keys"),
        ("--keys 10 --skew 2", "may not occur"),
        ("--keys 5 --key-schema few.avsc", "keys repeat"),
    ] {
        let printed = user.succeed(&format!("kt datagen --avsc person.avsc {options} 2>&1"));
        assert!(printed.contains(note), "{printed}");
    }
}

#[test]
fn dates_exist() {
    let user = User::of("");
    user.write(
        "a.proto",
        r#"syntax = "proto3"; import "google/type/date.proto"; message A { google.type.Date birth_date = 1; }"#,
    );

    let times = user.succeed(r#"kt datagen --sample '{"x":"2026-03-01T10:15:00+0000"}' -n 200 --jq .value.x"#);
    let is_time = |text: &&str| chrono::DateTime::parse_from_str(text, "%FT%T%z").is_ok();
    assert_eq!(times.lines().filter(is_time).count(), 200, "{times}");

    let dates = user.succeed(r#"kt datagen --proto a.proto -n 200 --jq '.value[] | "\(.year)-\(.month)-\(.day)"'"#);
    let are_dates = dates
        .lines()
        .all(|text| chrono::NaiveDate::parse_from_str(text, "%F").is_ok());
    assert!(are_dates && !dates.is_empty(), "{dates}");
}

#[test]
fn headers_are_set_and_the_key_comes_from_a_field() {
    let (user, _broker, registry) = with_registry("--topic t");
    user.succeed(&format!(
        "kt datagen t --avsc person.avsc -n 50 --key-field email -H n=seq -H app=web -H of=key {registry}"
    ));

    let last = user.succeed(&format!(r"kt consume t --last 1 -f '%k %h' {registry}"));
    let (key, headers) = last.split_once(' ').unwrap();
    assert_eq!(headers, format!("n=50,app=web,of={key},kt-datagen="));

    let compare = format!("kt consume t --value-format avro {registry} --jq '.key == .value.email.string' | uniq");
    assert_eq!(user.succeed(&compare), "true\n");
    user.fail("kt datagen --avsc person.avsc --key-field mail", "--key-field mail");
}

#[test]
fn hints_for_another_generator_are_reported() {
    let user = User::of("");
    user.write("a.avsc", r#"{"type":"record","name":"A","fields":[{"name":"n","type":{"type":"int","arg.properties":{"options":[1]}}}]}"#);

    assert!(
        user.succeed("kt datagen --avsc a.avsc 2>&1")
            .contains("arg.properties in the schema of the value are ignored")
    );
}
