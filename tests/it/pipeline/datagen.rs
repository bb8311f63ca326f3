use serde_json::json;

use super::with_registry;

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
    let letters = user.rows("kt dead-letters list orders.dlq");
    assert_eq!(
        json!([letters[0]["count"], letters[1]["count"], letters[0]["state"]]),
        json!([9, 3, "waiting"])
    );
}
