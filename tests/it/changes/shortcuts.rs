//! Changes and queries that take several commands with Kafka's scripts.

use crate::support::user::User;

#[test]
fn a_topic_is_created_like_another_and_grown_repeatedly() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create old -p 3 retention.ms=1d segment.ms=9000 leader.replication.throttled.replicas=0:1");

    assert_eq!(
        user.rows("kt topics create new --like old segment.ms=8000")[0]["partition_count"],
        3
    );
    assert_eq!(
        user.succeed("kt configs describe new --jq '.[].value'"),
        "86400000\n8000\n"
    );
    user.fail("kt topics create third --like typo", "does not exist");

    user.succeed("kt topics alter new -p 4 && kt topics alter new -p 4 retention.ms=1d");
    user.fail("kt topics alter new -p 2", "4 partition");
    user.warn(
        "kt topics create new --like old --if-not-exists",
        "partitions: 4, not 3; segment.ms: 8000, not 9000",
    );
}

#[test]
fn one_config_is_read_and_unset() {
    let (user, _broker) = User::with_broker("--topic t:1 --topic a.b:1");
    user.succeed("kt configs set t retention.ms=30d");

    user.fail("kt configs unset t retention.sm", "did you mean retention.ms?");
    user.fail("kt configs unset t a.b retention.ms", "no config 'a.b'");
    assert_eq!(user.succeed("kt configs get t retention.ms"), "2592000000\n");
    assert_eq!(
        user.succeed("kt configs get t a.b"),
        user.succeed("kt configs describe t a.b")
    );

    user.succeed("kt configs unset --topic t retention.ms");
    assert_eq!(user.succeed("kt configs get t retention.ms"), "604800000\n");
    user.fail("kt configs get --broker 1 ssl.key.password", "sensitive");
    user.warn("kt configs get --broker 1 log.retention.ms", "log.retention.hours=168");
}

#[test]
fn all_acls_of_a_principal_are_listed_and_removed() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt acls add -t t -g g --consumer --allow-principal User:alice --allow-principal User:bob");
    user.succeed(
        "kt acls add -t pay --resource-pattern-type prefixed --deny-principal User:alice --deny-host 127.0.0.2",
    );

    user.fail(
        "kt acls remove --user alice --topic t --yes",
        "kt acls remove --principal User:alice --topic t --yes",
    );
    user.fail("kt acls remove --principal User:bob", "no terminal");
    user.fail(
        "kt acls remove --principal User:alice --operation Read --yes",
        "cannot be used with",
    );
    assert_eq!(user.rows("kt acls list --user alice").len(), 4);

    assert_eq!(user.rows("kt acls remove --principal User:alice -g g --yes").len(), 1);
    user.fail("kt acls remove --principal User:alice --yes", "remove DENY User:alice");
    user.succeed("kt acls remove --principal User:alice --yes --accept unnamed-deny");
    assert_eq!(
        user.succeed("kt acls list --jq '.[].principal'"),
        "User:bob\n".repeat(3)
    );
}
