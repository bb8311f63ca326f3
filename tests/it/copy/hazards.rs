//! What a copy would destroy, double or skip.

use std::io::Write;
use std::process::Stdio;

use super::Sides;
use crate::support::user::User;

#[test]
fn a_restore_replaces_newer_keys_only_if_asked() {
    let (user, _broker) = User::with_broker("");
    user.succeed(r"printf 'a:old\nb:old\nc:old\n' | kt produce t -K : && kt copy --topic t --to ./b");

    for (action, expected) in [("keep", "a:new c:old"), ("overwrite", "a:old b:old c:old")] {
        user.succeed(&format!("kt topics create {action} --config cleanup.policy=compact"));
        user.succeed(&format!(r"printf 'a:new\nb:\n' | kt produce {action} -K : --null ''"));

        let restore = format!("kt copy --from ./b --rename {action}");
        user.fail(&restore, "newer values or tombstones of 2 keys");
        user.warn(&format!("{restore} --newer-keys {action}"), "2 keys");

        user.succeed(&format!("{restore} && kt broker-ctl compact {action}"));
        assert_eq!(user.values(&format!("{action} -K : --filter 'value!=null'")), expected);
    }
}

#[test]
fn a_missing_ledger_doubles_nothing() {
    let sides = Sides::new("--topic t", "");
    sides.from.succeed("seq 3 | kt produce t");
    sides.copy("--topic t");

    let elsewhere = "KT_JOURNAL=elsewhere kt copy --to there --topic t";
    sides.from.fail(elsewhere, "no ledger");
    sides.from.succeed(&format!("{elsewhere} --restart"));
    assert_eq!(sides.to.values("t"), "1 2 3 1 2 3");
}

#[test]
fn holes_around_a_restore_are_reported() {
    let sides = Sides::new("--topic t", "");
    let user = &sides.from;
    user.succeed("seq 5 | kt produce t && kt copy --topic t --to ./older");
    user.succeed("kt delete-records t --before-offset 2 && kt copy --topic t --to ./newer");
    sides.copy("--from ./newer");

    user.fail("kt copy --from ./older --to there", "has older records");

    user.succeed("seq 5 | kt produce t && kt delete-records t --before-offset 8");
    user.fail(
        "kt copy --topic t --to there",
        "offsets 5 to 7 of partition t-0 were deleted",
    );
}

#[test]
fn pruning_is_announced() {
    let (user, _broker) = User::with_broker("--topic t");
    user.write_aged("old", 7200);
    user.succeed("kt copy --topic t --to ./b");

    for line in [
        "kt copy --topic t --to ./b --keep 30",
        "kt backup prune ./b --older-than 2592000",
    ] {
        user.fail(line, "add a unit");
    }
    user.warn(
        "kt copy --topic t --to ./b --keep 3600000 --dry-run",
        "--keep deletes 1 record in 1 file",
    );
}

#[test]
fn a_restart_from_an_older_backup_replaces_no_keys() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("echo a:old | kt produce t -K : && kt copy --topic t --to ./older");
    user.succeed("echo a:new | kt produce t -K : && kt copy --topic t --to ./newer");
    user.succeed("kt topics create c --config cleanup.policy=compact && kt copy --from ./newer --rename c --accept compacted-target");

    user.fail(
        "kt copy --from ./older --rename c --restart",
        "newer values or tombstones of 1 key",
    );
}

#[test]
fn what_cannot_be_compared_in_the_target_is_refused() {
    let (user, _broker) = User::with_broker(
        "--topic t --override super.users=User:nobody --override allow.everyone.if.no.acl.found=true",
    );
    user.succeed("echo a:old | kt produce t -K : && kt copy --topic t --to ./b");

    user.succeed("echo a:new | kt produce hidden -K :");
    user.succeed("kt acls add --topic hidden --allow-principal User:ANONYMOUS --operation Read --operation Write");
    user.fail(
        "kt copy --from ./b --rename hidden",
        "newer values or tombstones of 1 key",
    );

    user.succeed("echo a:new | kt produce closed -K :");
    user.succeed("kt acls add --topic closed --allow-principal User:ANONYMOUS --operation Write");
    user.fail("kt copy --from ./b --rename closed", "which you cannot read");

    user.succeed("kt topics create open --config cleanup.policy=compact");
    let mut producer = user
        .command("kt produce open -K : --atomic")
        .stdin(Stdio::piped())
        .spawn()
        .unwrap();
    writeln!(producer.stdin.as_ref().unwrap(), "a:new").unwrap();
    user.succeed("kt consume open -F -n 1 --isolation-level read_uncommitted");
    user.fail("kt copy --from ./b --rename open", "behind an open transaction");
    assert!(producer.wait().unwrap().success());

    user.succeed("kt topics create short --config retention.ms=604800");
    user.warn("kt copy --from ./b --rename short", "after only 10m");
}

#[test]
fn a_mask_is_checked_on_the_first_records_whenever_they_come() {
    let sides = Sides::new("--topic t", "");
    let user = &sides.from;
    let mistyped = "kt copy --to there --topic t --mask value.address";
    user.succeed(mistyped);

    let mut following = user.start(&format!("{mistyped} --follow"));
    following.wait_for("resuming");
    user.succeed(r#"echo '{"email":"secret"}' | kt produce t"#);
    assert_eq!(following.finish().0, 1);
    user.fail(mistyped, "--accept unmatched-guard");
    assert_eq!(sides.to.values("t"), "");

    // Later records may lack the field, but must not have it under another name.
    let copy = "kt copy --to there --topic t --mask value.email";
    user.succeed(&format!("{copy} && echo '{{}}' | kt produce t && {copy}"));
    user.succeed(r#"echo '{"eMail":"secret"}' | kt produce t"#);
    user.fail(copy, "the field 'eMail'");
}

#[test]
fn an_exclusion_that_matches_only_a_part_of_a_name_is_refused() {
    let (user, _broker) = User::with_broker("--topic pii.users --topic orders --topic orders.dlq");
    let backup = |pattern: &str| format!("kt backup create b --dry-run --exclude '{pattern}'");

    for (pattern, advice) in [
        ("^pii", "^pii.*"),
        ("pii", "pii.*"),
        ("/pii.*/", "pii.*"),
        ("user", ".*user.*"),
    ] {
        user.fail(&backup(pattern), &format!("write --exclude '{advice}'"));
        assert!(!user.succeed(&backup(advice)).contains("pii.users"));
    }
    user.succeed(&backup("orders"));
}

#[test]
fn a_filter_brings_no_deleted_key_back() {
    let (user, _broker) = User::with_broker("--topic t:1:1:cleanup.policy=compact");
    user.succeed(r#"printf 'x:{"a":1}\ny:{"a":2}\nz:{"a":3}\ny:\n' | kt produce t -K : --null ''"#);
    let copy = |name: &str| format!("kt copy --to {} t --rename {name}", user.servers);

    user.fail(&format!("{} --filter '.a > 1'", copy("new")), "--accept revived-keys");
    user.fail("kt backup create b --filter 'value.a>1'", "--accept revived-keys");
    user.succeed(&format!("{} --filter '.a > 2'", copy("few")));

    user.succeed(&format!("{} --filter '. == null or (.a > 1)'", copy("new")));
    assert_eq!(user.succeed("kt consume new --latest -f %k"), "z");

    user.succeed(&format!("{} --filter key=x", copy("one")));
    user.succeed("kt produce t -k z --tombstone");
    user.succeed(&format!("{} --filter key=x", copy("one")));
    user.fail(&format!("{} --filter '.a > 2'", copy("few")), "--accept revived-keys");
    user.fail(
        &format!("{} --filter '.a > 9' --follow", copy("live")),
        "--accept revived-keys",
    );

    user.succeed("kt consume t --latest --filter '.a > 0' -o jsonl | kt produce current --input-format jsonl");
    assert_eq!(user.succeed("kt consume current -f %k"), "x");
}

#[test]
fn a_topic_that_is_new_to_a_filtered_copy_needs_no_earlier_tombstones() {
    let sides = Sides::new(
        "--topic t1:3:1:cleanup.policy=compact --topic t2:3:1:cleanup.policy=compact",
        "",
    );
    let user = &sides.from;
    user.succeed(r#"echo 'x:{"a":3}' | kt produce t1 -K : -p 2"#);
    sides.copy("--topic t1 --filter '.a > 2'");

    let both = "--topic t1 --topic t2 --filter '.a > 2'";
    user.succeed(r#"printf 'x:{"a":1}\nx:\ny:{"a":4}\n' | kt produce t2 -K : --null ''"#);
    assert_eq!(sides.copy(both), 1);

    user.succeed("kt produce t1 -k x --tombstone");
    user.fail(&format!("kt copy --to there {both}"), "tombstones of partition t1-2");
}

#[test]
fn a_filter_drops_no_tombstone_of_a_key_that_another_copy_has_brought() {
    let sides = Sides::new("--topic t:1:1:cleanup.policy=compact", "");
    let user = &sides.from;
    user.succeed("echo x:apple | kt produce t -K :");
    sides.copy("--topic t");

    user.succeed("kt produce t -k x --tombstone");
    user.fail("kt copy --to there --topic t --filter value~^app", "keys instead");
    assert_eq!(sides.copy("--topic t --filter key=x"), 1);
}

#[test]
fn a_dropped_tombstone_matters_only_if_the_target_has_its_key() {
    let sides = Sides::new("--topic t:1:1:cleanup.policy=compact", "");
    let user = &sides.from;
    let copy = "kt copy --to there --topic t --filter value=eu";
    let nightly = format!("{copy} && kt backup create b --filter value=eu");
    user.succeed(&format!(r"printf 'x:eu\ny:us\n' | kt produce t -K : && {nightly}"));

    user.succeed(&format!("kt produce t -k y --tombstone && {nightly}"));

    user.succeed("kt produce t -k x --tombstone");
    user.fail(
        &format!("KT_JOURNAL=elsewhere {copy} --partition 0 --offset 3"),
        "--accept revived-keys",
    );
    user.fail("kt backup create b --filter value=eu", "--accept revived-keys");
}

#[test]
fn a_copy_with_other_options_notices_a_tombstone_that_compaction_has_removed() {
    let sides = Sides::new("", "");
    let user = &sides.from;
    user.succeed(
        "kt topics create t --config cleanup.policy=compact --config delete.retention.ms=0 && \
         printf 'gone:1\\nkept:1\\n' | kt produce t -K : && kt copy --to there --topic t",
    );

    user.succeed(
        "kt produce t -k gone --tombstone && kt broker-ctl compact t && \
         echo new:1 | kt produce t -K : && kt broker-ctl compact t",
    );
    user.fail("kt copy --to there --topic t --filter key~.", "keeps 1 key");
    user.fail("kt copy --to there --topic t --partition 0 --offset 3", "keeps 1 key");
}

#[test]
fn a_following_copy_stops_before_a_tombstone_that_its_filter_drops() {
    let sides = Sides::new("--topic t:1:1:cleanup.policy=compact", "");
    let user = &sides.from;
    user.succeed("echo x:1 | kt produce t -K :");
    let copy = "kt copy --to there --topic t --filter 'header.op!=delete'";
    user.succeed(copy);

    let mut following = user.start(&format!("{copy} --follow"));
    following.wait_for("resuming");
    user.succeed("kt produce t -k x --tombstone -H op=delete");

    assert_eq!(following.finish().0, 1);
    user.fail(copy, "filter 'header.op!=delete' would drop tombstones");
}

#[test]
fn a_topic_whose_policy_is_hidden_may_be_compacted() {
    let (user, _broker) = User::with_broker(
        "--topic t:1:1:cleanup.policy=compact --override super.users=User:nobody \
         --override allow.everyone.if.no.acl.found=true",
    );
    user.succeed(r#"printf 'x:{"a":1}\ny:{"a":2}\nx:\n' | kt produce t -K : --null ''"#);
    user.succeed("kt acls add --topic t --allow-principal User:ANONYMOUS --operation Read");
    let copy = format!("kt copy --to {} t --rename new --accept open-topic", user.servers);

    user.fail("kt backup create b --filter value.a=1", "--accept revived-keys");
    user.fail(&format!("{copy} --filter value.a=1"), "--accept revived-keys");
    user.succeed("kt backup create b --filter value.a=2");
}

#[test]
fn a_backup_notices_compaction_although_the_policy_is_hidden() {
    let (user, _broker) =
        User::with_broker("--override super.users=User:nobody --override allow.everyone.if.no.acl.found=true");
    user.succeed(
        "kt topics create t --config cleanup.policy=compact --config delete.retention.ms=0 && \
         printf 'gone:1\\nkept:1\\n' | kt produce t -K : && \
         kt acls add --topic t --allow-principal User:ANONYMOUS --operation Read --operation Write && \
         kt backup create b",
    );

    user.succeed(
        "echo gone: | kt produce t -K : --null '' -p 0 && kt broker-ctl compact t && \
         echo new:1 | kt produce t -K : && kt broker-ctl compact t",
    );
    user.warn("kt backup create b", "tombstones of 1 key");
}
