//! The harms of changes to topics, configs, ACLs and replicas.

use super::Row;
use crate::support::nodes::Nodes;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const CONFIGS: &str = "kt configs describe t; kt configs describe --broker-defaults";
const REPLICAS: &str = "kt topics describe t --jq 'map(.replicas | length)'";
const ACLS: &str = "kt acls list";

pub const ROWS: &[Row] = &[
    Row {
        id: "internal-topic",
        broker: "--topic t --topic _schemas",
        setup: "true",
        harmful: "kt topics delete _schemas",
        has_dry_run: true,
        state: "kt topics list",
        healthy: "kt topics delete t",
    },
    Row {
        id: "different-topic",
        broker: "--topic t",
        setup: "kt configs set t retention.ms=30d",
        harmful: "kt topics create new t cleanup.policy=compact --if-not-exists",
        has_dry_run: true,
        state: "kt topics list",
        healthy: "kt topics create other t retention.ms=30d --if-not-exists",
    },
    Row {
        id: "ignored-config",
        broker: "--topic t",
        setup: "true",
        harmful: "kt configs set --broker-defaults retention.ms=90d",
        has_dry_run: true,
        state: CONFIGS,
        healthy: "kt configs set --broker-defaults log.retention.ms=30d min.insync.replicas=1 my.plugin.size=1",
    },
    Row {
        id: "no-cleanup",
        broker: "--topic t",
        setup: "kt configs set t cleanup.policy=compact,delete",
        harmful: "kt configs set t cleanup.policy-=delete",
        has_dry_run: true,
        state: CONFIGS,
        healthy: "kt configs set t cleanup.policy-=compact",
    },
    Row {
        id: "fewer-replicas",
        broker: "--nodes 2 --topic t:1:2 --topic named:1:2",
        setup: "true",
        harmful: "kt reassign-partitions plan --replication-factor 1 --execute --wait",
        has_dry_run: true,
        state: REPLICAS,
        healthy: "kt reassign-partitions plan --replication-factor 1 --topics named --execute --wait",
    },
    Row {
        id: "below-min-isr",
        broker: "--nodes 2 --topic t:1:2:min.insync.replicas=2 --topic other:1:2",
        setup: "true",
        harmful: "kt topics alter t --replication-factor 1",
        has_dry_run: true,
        state: REPLICAS,
        healthy: "kt topics alter other --replication-factor 1",
    },
    Row {
        id: "fewer-racks",
        broker: "",
        setup: r#"echo '{"brokers": [{"id": 1, "rack": "a"}, {"id": 2, "rack": "a"}, {"id": 3, "rack": "b"}],
                  "partitions": [{"topic": "t", "partition": 0, "replicas": [1, 3], "size_bytes": 1}]}' > s.json
                  touch plan.json"#,
        harmful: "> plan.json kt reassign-partitions plan --snapshot s.json --drain 3 -o json",
        has_dry_run: true,
        state: "cat plan.json",
        healthy: "kt reassign-partitions plan --snapshot s.json --drain 1",
    },
    Row {
        id: "split-keys",
        broker: "--topic keyed:1 --topic keyless:1 --topic empty:1",
        setup: "echo v | kt produce keyed -k k; echo v | kt produce keyless
                kt broker-ctl fail DescribeConfigs TOPIC_AUTHORIZATION_FAILED",
        harmful: "kt topics alter keyed --partitions 2",
        has_dry_run: true,
        state: "kt get-offsets --topic keyed",
        healthy: "kt topics alter keyless empty --partitions 2",
    },
    Row {
        id: "unfinished-moves",
        broker: "--nodes 2 --topic t:1:1 --topic other:1:1",
        setup: "true",
        harmful: "kt reassign-partitions plan --replication-factor 2 --execute --wait 30m",
        has_dry_run: true,
        state: REPLICAS,
        healthy: "kt reassign-partitions plan --replication-factor 2 --topics other --execute --wait-timeout 30m",
    },
    Row {
        id: "useless-acl",
        broker: "",
        setup: "true",
        harmful: "kt acls --add --deny-principal User:bob --topic 'pii.*'",
        has_dry_run: true,
        state: ACLS,
        healthy: "kt acls add --deny-principal User:future --topic pii. --resource-pattern-type prefixed",
    },
    Row {
        id: "remaining-acls",
        broker: "",
        setup: "kt acls add t --allow-principal User:bob --operation All,Read,Write",
        harmful: "kt acls --remove --allow-principal User:bob --topic t --force",
        has_dry_run: true,
        state: ACLS,
        healthy: "kt acls remove t --allow-principal User:ann --force",
    },
    Row {
        id: "unnamed-deny",
        broker: "",
        setup: "kt acls add t other --allow-principal User:ann; kt acls add t --deny-principal User:bob",
        harmful: "kt acls remove t --force",
        has_dry_run: true,
        state: ACLS,
        healthy: "kt acls remove other --force",
    },
];

#[test]
fn each_harm_is_refused_unless_accepted() {
    super::walk(ROWS);
}

#[test]
fn a_removal_of_acls_is_refused_only_if_its_goal_would_not_hold() {
    let (user, _broker) = User::with_broker("");
    let bob = "--allow-principal User:bob";
    user.succeed(&format!(
        "set -e; kt acls add all narrowed {bob}; kt acls add narrowed plain {bob} --operation Read,Write
         kt acls add pay {bob} --operation Read --resource-pattern-type prefixed
         kt acls add hosted {bob} --operation Read --allow-host 127.0.0.2
         kt acls add denied --deny-principal User:bob --operation Read"
    ));

    for removal in [
        format!("all {bob} --operation Read"),
        format!("plain {bob} --operation All"),
        format!("pay {bob} --operation Read"),
        format!("payroll {bob}"),
        format!("hosted {bob} --operation Read"),
        "plain --allow-principal user:bob --operation Read".to_owned(),
        "denied --deny-principal User:bob".to_owned(),
        "payroll --principal User:bob".to_owned(),
    ] {
        user.fail(&format!("kt acls remove {removal} --yes"), "--accept remaining-acls");
    }

    for removal in [
        format!("narrowed {bob} --operation All"),
        format!("plain {bob} --operation Write"),
        format!("plain {bob} --operation Write"),
        format!("all {bob}"),
        format!("all {bob}"),
        format!("denied {bob}"),
    ] {
        user.succeed(&format!("kt acls remove {removal} --yes"));
    }
    assert_eq!(user.rows(ACLS).len(), 6);
}

#[test]
fn configs_that_would_be_ignored_or_lose_state_are_refused() {
    let (user, _broker) = User::with_broker("--topic t --topic _schemas:1:1:cleanup.policy=compact");

    for (line, reason) in [
        ("configs set --broker 1 log.retension.ms=5", "mean log.retention.ms?"),
        (
            "configs set --broker-defaults max.message.bytes=5",
            "mean message.max.bytes?",
        ),
        ("configs set --broker-defaults log.retention.days=5", "ignored-config"),
        ("configs alter t --delete-config retention.sm", "mean retention.ms?"),
        ("topics alter t --delete-config retention.sm", "mean retention.ms?"),
        ("topics alter t -p 9 --delete-config retention.ms", "kt configs unset"),
        ("configs set t cleanup.policy=", "no-cleanup"),
        ("configs set _schemas cleanup.policy+=delete", "internal-topic"),
        ("topics create t retention.ms=-1 --if-not-exists", "different-topic"),
        ("topics create a.b a_b", "collides"),
        (
            "configs unset t _schemas segment.ms",
            "unset --topic t --topic _schemas segment.ms",
        ),
        (
            "acls add t --deny-principal User:bob --deny-host ::1",
            "Write 0:0:0:0:0:0:0:1.",
        ),
        (
            "acls add t --deny-principal 'User:CN=bob, O=shop'",
            "Write 'User:CN=bob,O=shop'.",
        ),
    ] {
        user.fail(&format!("kt {line}"), reason);
    }

    user.succeed("kt topics alter '.*' cleanup.policy=delete");
    assert_eq!(user.succeed("kt configs get _schemas cleanup.policy"), "compact\n");
}

#[test]
fn a_request_for_too_many_default_partitions_is_split() {
    let (user, _broker) = User::with_broker("--override num.partitions=4000");

    let created = user.succeed("kt topics create a b c --dry-run -v 2>&1");

    assert_eq!(created.matches("+ topic").count(), 3, "{created}");
    assert_eq!(
        created.matches("> CreateTopics").count(),
        3,
        "one refused, then its halves: {created}"
    );
}

#[test]
fn no_move_puts_a_partition_into_fewer_racks() {
    let mut nodes = Nodes::in_racks(&["a", "a", "b"]);
    let user = User::of(&nodes.bootstrap());
    user.succeed("kt topics create t --replica-assignment 1:3");
    user.write(
        "plan.json",
        r#"{"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [1, 2]}]}"#,
    );

    for line in [
        "plan --drain 3 --execute --wait",
        "move t:0 --replicas 1,2",
        "execute --reassignment-json-file plan.json",
    ] {
        user.fail(&format!("kt reassign-partitions {line}"), "from the racks a,b to a,a");
    }
    assert_eq!(user.succeed("kt topics describe t --jq '.[].replicas'"), "[1,3]\n");

    user.succeed("kt reassign-partitions plan --drain 1");
    user.succeed("kt reassign-partitions plan --drain 3 --disable-rack-aware");

    // The cluster still knows the rack of a broker that is down.
    nodes.kill_node(3);
    wait_until(LIMIT, "broker 3 is no longer listed", || {
        user.run("kt brokers list --jq length").out() == "2\n"
    });
    user.fail("kt reassign-partitions plan --replace 3:2", "--accept fewer-racks");
}

#[test]
fn a_snapshot_has_the_cordons() {
    let (user, _broker) = User::with_broker("--nodes 3");
    user.succeed("kt topics create t --replica-assignment 1,1,1,1");
    user.succeed("kt configs set --broker 2 'cordoned.log.dirs=*'");
    user.succeed("kt reassign-partitions plan --save-snapshot s.json");

    let plan = "kt reassign-partitions plan --snapshot s.json";
    let targets = user.succeed(&format!("{plan} --drain 1 -o jsonl --jq .new_replicas"));

    assert_eq!(targets, "[3]\n".repeat(4));
    user.fail(&format!("{plan} --replace 1:2"), "broker 2 is cordoned");
}

#[test]
fn a_running_broker_is_not_unregistered() {
    let (user, _broker) = User::with_broker("--nodes 3");

    user.fail("kt cluster unregister --id 2 --yes", "--accept running-broker");
    assert_eq!(user.rows("kt brokers list").len(), 3);

    user.succeed("kt broker-ctl stop 3");
    wait_until(LIMIT, "the stopped broker's removal", || {
        user.run("kt cluster unregister --id 3").exit == 0
    });
}
