//! `--dry-run` of every tool that changes a cluster.

use super::User;

#[test]
fn every_change_can_be_rehearsed() {
    let (user, _broker) = User::with_broker("--nodes 2 --override delegation.token.secret.key=key");
    user.write(
        "plan.json",
        r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}"#,
    );
    user.succeed(
        "kt topics create t --replica-assignment 1 && seq 3 | kt produce t && kt acls add t --allow-principal User:a --operation Read && \
         kt consumer-groups reset-offsets g --topic t --to-latest --execute && \
         kt share-groups reset-offsets s --topic t --to-latest --execute",
    );
    let (state, entries) = (user.state(), user.rows("kt log").len());
    for (line, shown) in [
        (
            "topics create u -p 3 -c retention.ms=5",
            "+ topic u: 3 partitions, retention.ms=5",
        ),
        ("topics create t --if-not-exists", ""),
        ("topics alter t -p 2", "~ partitions of topic t: 1 -> 2"),
        ("topics alter t -r 2", "~ replicas of t-0: [1] -> [1,2]"),
        (
            "topics delete 't.*'",
            "- topic t: 1 partition, 1 replica\n- records of topic t",
        ),
        (
            "configs alter --topic t --add-config flush.ms=5",
            "+ config flush.ms of topic t: 5",
        ),
        (
            "configs alter --user a --add-config producer_byte_rate=9",
            "+ quota producer_byte_rate of user a: 9",
        ),
        (
            "configs alter --user a --add-config 'SCRAM-SHA-256=[password=p]'",
            "+ password SCRAM-SHA-256 of user a: (secret)",
        ),
        (
            "client-metrics alter m --interval 5000",
            "+ config interval.ms of client metrics m: 5000",
        ),
        (
            "acls add t --allow-principal User:b --operation Read",
            "+ acl ALLOW User:b READ of topic t",
        ),
        ("acls remove t", "- acl ALLOW User:a READ of topic t"),
        ("consumer-groups delete g", "- offset t-0 of group g: 3"),
        (
            "consumer-groups delete-offsets g --topic t",
            "- offset t-0 of group g: 3",
        ),
        ("share-groups delete s", "- offset t-0 of group s: 3"),
        ("share-groups delete-offsets s --topic t", "- offset t-0 of group s: 3"),
        (
            "reassign-partitions execute --reassignment-json-file plan.json",
            "~ replicas of t-0: [1] -> [2]",
        ),
        (
            "reassign-partitions execute --reassignment-json-file plan.json --wait",
            "~ replicas of t-0: [1] -> [2]",
        ),
        ("reassign-partitions cancel --reassignment-json-file plan.json", ""),
        ("leader-election --election-type preferred --all-topic-partitions", ""),
        (
            "cluster unregister --id 2 --accept running-broker",
            "~ broker 2: unregistered",
        ),
        (
            "transactions forceTerminateTransaction --transactionalId x",
            "~ transaction x: aborted",
        ),
        (
            "delegation-tokens create --max-life-time-period -1 --command-config /dev/null",
            "~ token of this user: created",
        ),
    ] {
        assert_eq!(
            user.succeed(&format!("kt {line} --dry-run")).trim_end(),
            shown,
            "{line}"
        );
    }
    for (line, refusal) in [
        ("topics create t", "already exists"),
        ("topics create u -r 3", "eplication factor"),
        ("configs alter --topic t --add-config flush.ms=soon", "soon"),
        ("consumer-groups delete nope", "does not exist"),
    ] {
        user.fail(&format!("kt {line} --dry-run"), refusal);
    }
    let row = user.rows("kt topics alter t -p 2 --dry-run").remove(0);
    assert_eq!(
        (&row["kind"], &row["before"], &row["after"]),
        (&"partitions".into(), &1.into(), &2.into())
    );
    assert_eq!((user.state(), user.rows("kt log").len()), (state, entries));
}

#[cfg(feature = "schemas")]
#[test]
fn changes_of_schemas_are_rehearsed_and_noted() {
    let port = crate::support::free_port_range(1);
    let (user, _broker) = User::with_broker(&format!("--schema-registry={port}"));
    let schema = |line: &str| format!("kt schema {line} --schema-registry http://127.0.0.1:{port}");
    user.write("int.avsc", "\"int\"");
    user.write("string.avsc", "\"string\"");
    assert_eq!(
        user.succeed(&schema("register s int.avsc --dry-run")),
        "+ schema s: a first version\n"
    );
    user.succeed(&schema("register s int.avsc"));
    user.fail(&schema("register s string.avsc --dry-run"), "not compatible");
    assert_eq!(
        user.succeed(&schema("delete s --dry-run")),
        "- schema s: version 1, id 1\n"
    );
    assert_eq!(
        user.succeed(&schema("config s --set none --dry-run")),
        "~ compatibility s: BACKWARD -> NONE\n"
    );
    assert_eq!(user.succeed(&schema("list --jq '.[].version'")), "1\n");
    assert_eq!(user.succeed("kt log --jq '.[].command'"), "schema register\n");
    user.fail("kt undo", "kt cannot restore schema s");
}
