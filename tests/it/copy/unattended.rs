//! Backups that nobody watches.

use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

fn records(user: &User) -> String {
    user.run("kt backup list ./b --jq 'map(.records)'")
        .out()
        .trim()
        .to_owned()
}

#[test]
fn a_recreated_topic_does_not_stop_the_others() {
    let (user, _broker) = User::with_broker("--topic t --topic u");
    let backup = "kt copy --topic t,u --to ./b";
    user.succeed(&format!("echo 1 | kt produce t && {backup} && kt topics delete t"));

    user.fail(&format!("echo 1 | kt produce u && {backup}"), "no topic 't'");
    user.fail(
        &format!("kt topics create t && echo 2 | kt produce u && {backup}"),
        "created again",
    );
    assert_eq!(records(&user), "[1,2]");
}

#[kt_needs::time]
#[test]
fn a_partition_without_a_leader_is_backed_up_later() {
    let (user, _broker) = User::with_broker("--nodes 3");
    user.succeed("kt topics create t --replica-assignment 1,3");
    user.succeed("echo a | kt produce t -p 0 && echo b | kt produce t -p 1 && kt broker-ctl stop 3");

    user.fail("kt copy --topic t --to ./b", "partition t-1 was skipped");
    assert_eq!(records(&user), "[1,0]");
    user.fail("kt backup verify ./b", "t-1");

    let mut following = user.start("kt copy --topic t --to ./b --follow");
    following.wait_for("partition t-1 was skipped");
    user.succeed("kt broker-ctl restart 3");
    wait_until(LIMIT, "the partition is backed up", || records(&user) == "[1,1]");
}

#[test]
fn a_topic_that_becomes_compacted_is_not_pruned() {
    let (user, _broker) = User::with_broker("--topic t");
    let _following = user.start("kt copy --topic t --to ./b --follow --with configs --keep 1h");
    wait_until(LIMIT, "it has started", || records(&user) == "[0]");

    user.succeed("kt configs alter --topic t --add-config cleanup.policy=compact");
    user.succeed(r#"echo '{"key":"k","value":"v","timestamp":1700000000000}' | kt produce t --input-format jsonl"#);

    wait_until(LIMIT, "the old record stays", || records(&user) == "[1]");
    user.succeed("grep -q compact b/manifest.json");
}

#[test]
fn an_older_manifest_costs_no_files() {
    let (user, _broker) = User::with_broker("--topic t");
    let backup = "kt copy --topic t --to ./b";
    user.succeed(&format!(
        "echo monday | kt produce t && {backup} && cp b/manifest.json ."
    ));
    user.succeed(&format!(
        "echo tuesday | kt produce t && {backup} && cp manifest.json b"
    ));

    user.succeed("kt delete-records t --before-offset 2 && kt backup prune ./b --older-than 1d");
    user.fail(backup, "so they were kept");
    user.succeed(&format!("{backup} && grep -rq tuesday b/unlisted"));
}

#[test]
fn a_deleted_group_can_be_restored_alone() {
    let (user, _broker) = User::with_broker("--topic t --topic unrelated");
    let backup = "kt copy --topic t --to ./b --with groups";
    user.succeed("seq 5 | kt produce t");
    user.commit(3);
    user.succeed(&format!("{backup} && kt consumer-groups delete g && {backup}"));

    user.fail("kt copy --from ./b --groups-only typo", "no offsets of group 'typo'");
    user.fail("kt copy --from ./b --groups-only --rename unrelated", "do not apply");
    user.warn(
        "kt copy --from ./b --groups-only g",
        "group g to offset 3 of partition t-0",
    );

    assert_eq!(user.committed(), [3]);
    assert_eq!(user.values("t"), "1 2 3 4 5");
}

#[test]
fn the_files_of_a_topic_that_an_older_manifest_lacks_are_kept() {
    let (user, _broker) = User::with_broker("--topic t --topic u");
    let backup = "kt copy --topic t --topic u --to ./b";
    user.succeed("kt copy --topic t --to ./b && cp b/manifest.json .");
    user.succeed(&format!("echo monday | kt produce u && {backup} && cp manifest.json b"));

    user.succeed("kt topics delete u && kt topics create u && echo tuesday | kt produce u");
    user.warn(backup, "so they were kept");
    user.succeed("grep -rq monday b/unlisted");
}
