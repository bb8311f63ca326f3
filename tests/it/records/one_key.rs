//! Erasing a key, and the options that give records their keys and times.

use super::with_registry;
use crate::support::user::User;

const COMPACTED: &str = "--topic t:6:1:cleanup.policy=compact";

/// The partitions with a tombstone of the key.
fn tombstones(user: &User, key: &str) -> String {
    user.succeed(&format!(
        r#"kt consume t --jq 'select(.key == "{key}" and .value == null) | .partition' | sort | xargs"#
    ))
}

#[test]
fn a_tombstone_goes_to_each_partition_that_has_its_key() {
    let (user, _broker) = User::with_broker(COMPACTED);
    // The other keys bury the stray one, so that no sample shows it.
    user.succeed(
        "for p in 1 4; do echo ann:secret | kt produce t -K : -p $p --accept split-keys; done && \
         seq -f k%g:v 2000 | kt produce t -K : --accept split-keys",
    );

    user.fail("kt produce t -k ann --tombstone -p 0", "the key is in partitions 1, 4");
    user.warn("kt produce t -k ann --tombstone -p 1", "keeps its value in partition 4");
    assert_eq!(tombstones(&user, "ann"), "1\n");

    user.warn(
        "kt produce t -k ann --tombstone --atomic -H why=request",
        "compaction can remove",
    );
    user.warn("kt console-producer t -k ann --tombstone", "to partitions 1, 4");
    assert_eq!(tombstones(&user, "ann"), "1 1 1 4 4\n");
}

#[test]
fn a_tombstone_is_written_only_if_it_erases_the_key() {
    let (user, _broker) = User::with_broker(&format!("{COMPACTED} --topic plain:6"));
    user.succeed(r#"echo v | kt produce t -k '{"id": 42}' && echo v | kt produce plain -k user42"#);

    user.fail("kt produce t -k user42 --tombstone", "--if-exists");
    user.warn("kt produce t -k user42 --tombstone --if-exists", "no record");
    user.fail("kt produce plain -k user42 --tombstone", "not compacted");
    let said = user.fail(
        r#"kt produce t -k '{"id":42}' --tombstone --if-exists"#,
        "other whitespace",
    );
    assert_eq!(user.succeed("kt consume t && kt consume plain"), "v\nv\n");

    let (_, option) = said.trim().rsplit_once("whitespace: ").unwrap();
    for _repetition in 0..2 {
        user.succeed(&format!("kt produce t {option} --tombstone"));
    }
    assert_eq!(user.succeed("kt consume t --latest"), "");

    user.fail("kt produce t -k '' --tombstone", "is a variable not set?");
    user.fail("kt produce missing -k user42 --tombstone", "there is no topic");
}

#[test]
fn a_key_is_not_erased_blindly() {
    let (user, _broker) = User::with_broker(&format!(
        "{COMPACTED} --override allow.everyone.if.no.acl.found=true --override super.users=User:admin"
    ));
    user.succeed("echo v | kt produce t -k 42 --key-format long");

    user.fail("kt produce t -k 42 --tombstone", "--key-format long");
    user.succeed("kt produce t -k 42 --tombstone --if-exists --accept wrong-format");
    assert_ne!(tombstones(&user, "42").trim(), "");
    user.warn("kt produce t -k 42 --tombstone --key-format long", "wrote a tombstone");

    user.succeed("kt acls add t --allow-principal 'User:*' --operation Write");
    user.fail("kt produce t -k ann --tombstone", "whether topic t is compacted");
    user.fail(
        "kt produce t -k ann --tombstone --accept kept-values",
        "cannot read all of topic t",
    );
    user.warn(
        "kt produce t -k ann --tombstone --accept kept-values,split-keys",
        "cannot tell whether",
    );
}

#[test]
fn a_tombstone_among_lines_is_checked_also_if_the_cleanup_policy_is_hidden() {
    let (user, _broker) = User::with_broker(&format!(
        "{COMPACTED} --override allow.everyone.if.no.acl.found=true --override super.users=User:admin"
    ));
    let crc32 = "-X partitioner=consistent_random";
    user.succeed(&format!(
        "seq -f k%g:v 20 | kt produce t -K : {crc32} && kt acls add t --allow-principal 'User:*' --operation Read,Write"
    ));

    let delete_all = "seq -f k%g: 20 | kt produce t -K : --null ''";
    user.fail(delete_all, crc32);
    user.succeed(&format!("{delete_all} {crc32}"));
    assert_eq!(user.succeed("kt consume t --latest"), "");
}

#[test]
fn a_key_is_erased_in_each_version_of_its_schema() {
    let (user, _broker, registry) = with_registry();
    user.write(
        "1.avsc",
        r#"{"type":"record","name":"K","fields":[{"name":"id","type":"int"}]}"#,
    );
    user.write(
        "2.avsc",
        r#"{"type":"record","name":"K","fields":[{"name":"id","type":"long"}]}"#,
    );
    user.succeed("kt topics create users --config cleanup.policy=compact");
    let produce = format!(r#"kt produce users -k '{{"id":7}}' --schema-registry {registry}"#);
    user.succeed(&format!(
        "for n in 1 2; do echo v | {produce} --key-schema $n.avsc; done"
    ));

    user.fail(&format!("{produce} --tombstone --key-format auto"), "--key-schema-id 1");
    user.succeed(&format!("{produce} --tombstone --key-schema-id 1"));
}

#[test]
fn a_key_comes_from_a_field_in_every_input_format() {
    let (user, _broker) = User::with_broker("--topic t:1");

    for (input, format) in [
        ("{\"id\":\"a\"}\n\n", "lines"),
        ("[{\n\"id\":\"a\"}]", "documents"),
        ("{\n\"id\":\"a\"}", "whole"),
        ("id,n\na,1\n", "csv"),
        (r#"{"partition":5,"key":"old","value":{"id":"a"}}"#, "jsonl"),
    ] {
        user.write("input", input);
        user.succeed(&format!(
            "kt produce t --file input --input-format {format} --key-field id"
        ));
    }
    user.fail(r#"echo '{"n":1}' | kt produce t --key-field id"#, "line 1: --key-field");

    assert_eq!(user.succeed("kt consume t -f %k"), "aaaaa");
}

#[test]
fn a_timestamp_is_stored_or_refused() {
    let (user, _broker) = User::with_broker("--topic week:1 --topic stamped:1:1:message.timestamp.type=LogAppendTime");
    let produce = "seq 2 | kt produce --timestamp 2020-01-01T00:00:00Z";

    user.fail(&format!("{produce} week"), "older than the retention.ms");
    user.fail(&format!("{produce} stamped"), "LogAppendTime");
    user.warn(&format!("{produce} new"), "has retention.ms=-1");

    assert_eq!(
        user.succeed("kt consume new --jq .timestamp"),
        "1577836800000\n".repeat(2)
    );
    assert_eq!(user.succeed("kt consume week; kt consume stamped"), "");
}

#[test]
fn the_manual_says_how_to_erase_a_key() {
    let user = User::of("127.0.0.1:1");

    assert!(user.succeed("kt help erase one key").contains("--tombstone"));
}
