//! What ACLs hide or refuse does not pass for absent, and a dry run knows what the change would meet.

use crate::support::broker::Broker;
use crate::support::user::User;

/// The user may do everything to what has no ACL. An ACL for somebody else closes its resource.
fn open_cluster(options: &str) -> (User, Broker) {
    User::with_broker(&format!(
        "--topic t:1 --topic secret:1 --override allow.everyone.if.no.acl.found=true --override super.users=User:admin {options}"
    ))
}

#[test]
fn the_undo_of_a_deleted_group_reports_hidden_offsets() {
    let (user, _broker) = open_cluster("");
    user.succeed("kt groups reset g -t t -t secret --to-earliest --execute");

    let all_visible = user.run("kt groups delete g && kt undo").err();
    assert!(!all_visible.contains("hidden"), "{all_visible}");

    user.succeed("kt acls add secret --allow-principal User:other");
    user.warn("kt groups delete g", "not allowed to describe secret");
    user.fail("kt undo", "cannot restore any hidden offsets of group g");
}

#[test]
fn an_undo_lifts_a_lock_out() {
    let (user, _broker) = open_cluster("");

    user.succeed("kt acls add --topic '*' --deny-principal 'User:*'");
    user.warn("kt undo", "ACLs hide the topics");
    assert_eq!(user.succeed("kt topics list"), "secret\nt\n");
}

#[test]
fn a_forbidden_group_stops_a_reset_but_no_description() {
    let (user, _broker) = open_cluster("");
    user.succeed(
        "set -e; seq 3 | kt produce t; kt groups reset a b c -t t --to-earliest --execute
         kt acls add --group b --allow-principal 'User:*' --operation Describe; kt acls add --group c --allow-principal User:other",
    );

    user.fail(
        "kt groups reset b --to-latest",
        "needs the Read permission on the group",
    );
    user.succeed("kt groups reset b --to-latest --export");
    user.fail("kt groups reset a b --to-latest --execute", "no group was reset");
    user.fail(
        "kt groups delete b --dry-run",
        "needs the Delete permission on the group",
    );

    let described = user.run("kt groups describe --all-groups --jq '.[] | [.group, .current_offset]'");
    assert_eq!(described.out(), "[\"a\",0]\n[\"b\",0]\n");
    assert!(
        described.exit == 1 && described.err().contains("group 'c'"),
        "{}",
        described.err()
    );
}

#[test]
fn dry_runs_fail_where_the_change_would() {
    let (user, _broker) = open_cluster("");
    user.succeed(
        "kt acls add secret --allow-principal 'User:*' --operation Read && kt topics create c cleanup.policy=compact",
    );

    user.succeed(
        "kt delete-records t --before-offset 0 --dry-run && kt configs set --broker 1 compression.type=zstd --dry-run",
    );
    user.fail(
        "kt delete-records secret --before-offset 0 --dry-run",
        "Delete permission",
    );
    user.fail("kt delete-records c --before-offset 0 --dry-run", "cleanup.policy");
    user.fail("kt configs set --broker 1 compression.type=zsdt --dry-run", "zstd");
    user.fail(
        "kt configs set --broker 7 compression.type=zstd --wait 100ms",
        "does not list broker 7",
    );
}

#[test]
fn acls_that_apply_or_cannot_are_reported() {
    let (user, _broker) = User::with_broker("");

    user.fail(
        "kt acls add --topic 'shop.*' --allow-principal User:a",
        "Use shop. with the pattern type prefixed",
    );
    user.fail("kt acls add orders --allow-principal user:a", "Write User:a");
    user.succeed("kt acls add shop. --resource-pattern-type prefixed --allow-principal User:b --operation Read");

    user.warn("kt acls list shop.orders", "ALLOW User:b READ on topic prefix shop.");
    assert_eq!(user.run("kt acls list orders").err(), "");
}

#[test]
fn a_list_changes_from_its_inherited_value() {
    let (user, _broker) = User::with_broker("--topic t:1 --override log.cleanup.policy=compact");
    let policy = || user.succeed("kt configs get t cleanup.policy");

    user.succeed("kt configs set t cleanup.policy+=delete");
    assert_eq!(policy(), "compact,delete\n");
    user.succeed("kt configs set t --subtract cleanup.policy=compact");
    assert_eq!(policy(), "delete\n");
    user.succeed("kt undo");
    assert_eq!(policy(), "compact,delete\n");

    user.fail("kt configs set t retention.ms+=1", "is not a list");
}

#[test]
fn a_template_that_may_be_moving_has_no_known_factor() {
    let (user, _broker) = open_cluster("--nodes 2");
    user.succeed(
        "set -e; kt topics create old --replica-assignment 1
         kt perf-test producer --topic old -n 400 --record-size 10000 --throughput -1
         echo '{\"partitions\": [{\"topic\": \"old\", \"partition\": 0, \"replicas\": [2]}]}' > plan.json
         kt reassign-partitions execute --reassignment-json-file plan.json --throttle 1KB
         kt topics create first --like old
         kt acls add --cluster --allow-principal 'User:*' --operation ClusterAction",
    );
    assert_eq!(
        user.rows("kt topics describe first")[0]["replicas"]
            .as_array()
            .unwrap()
            .len(),
        1
    );

    user.warn("kt topics describe old", "may include those of a move");
    user.fail("kt topics create second --like old", "may be moving");
    user.succeed("kt topics create second --like old --replication-factor 1");
}

#[test]
fn deleting_all_groups_fails_for_a_user_who_can_see_none() {
    let (user, _broker) = open_cluster("");
    user.succeed("kt groups delete --all-groups");

    user.succeed("kt groups reset g -t t --to-earliest --execute");
    user.succeed("kt acls add --group '*' --cluster --allow-principal User:other");

    user.fail("kt groups delete --all-groups", "not authorized to describe any group");
}

#[test]
fn records_show_what_hidden_configs_would() {
    let (user, _broker) = open_cluster("--topic table:1:1:cleanup.policy=compact");
    user.succeed(r"seq 3 | kt produce t && printf 'a:1\nb:NULL\n' | kt produce table -K : --null NULL");
    user.succeed("kt acls add t table --allow-principal 'User:*' --operation Read,Alter");

    user.fail("kt topics alter table --partitions 2", "--accept split-keys");

    for healthy in [
        "kt topics alter t --partitions 2",
        "kt configs set --broker-defaults log.retention.ms=-1",
    ] {
        let done = user.run(healthy);
        assert!(done.exit == 0 && !done.err().contains("may lose"), "{}", done.err());
    }
}

#[test]
fn more_partitions_with_hidden_configs_are_refused_and_lose_nothing() {
    let (user, _broker) = open_cluster("");
    user.succeed("echo k:v | kt produce t -K : && kt acls add t --allow-principal 'User:*' --operation Read,Alter");

    user.fail("kt topics alter t --partitions 2", "DescribeConfigs");

    let done = user.run("kt topics alter t --partitions 2 --accept split-keys");
    assert_eq!(done.exit, 0, "{}", done.err());
    assert!(!done.err().contains("lose"), "{}", done.err());
}
