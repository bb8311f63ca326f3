//! `kt configs`, `acls`, `users`, `quotas` and `cluster diff` obey every word, and say when they have done nothing.

use crate::support::session::Session;
use crate::support::user::User;

const OPEN_TO_ALL: &str = "--override super.users=User:nobody --override allow.everyone.if.no.acl.found=true";

fn configs(user: &User, entity: &str) -> String {
    user.succeed(&format!(
        r#"kt configs describe {entity} --jq 'map("\(.name)=\(.value)") | join(" ")'"#
    ))
}

fn acls(user: &User) -> String {
    user.succeed(r#"kt acls list --jq 'map("\(.resource_name) \(.principal) \(.operation)") | join(", ")'"#)
}

#[test]
fn configs_are_set_with_plain_pairs_and_units() {
    let (user, _broker) = User::with_broker("--topic a --topic b");

    user.succeed("kt configs set --topic a retention.ms=30d && kt configs set a cleanup.policy=compact,delete");
    assert_eq!(
        configs(&user, "a"),
        "cleanup.policy=compact,delete retention.ms=2592000000\n"
    );

    user.succeed("kt configs set b retention.bytes=1GiB,segment.ms=1h");
    assert_eq!(configs(&user, "b"), "retention.bytes=1073741824 segment.ms=3600000\n");

    user.succeed("kt configs set --broker 1 log.cleaner.io.buffer.size=1MiB");
    assert_eq!(configs(&user, "--broker 1"), "log.cleaner.io.buffer.size=1048576\n");

    user.fail("kt configs set retention.ms=1d", "name a topic");
    user.fail("kt configs set --broker '' log.retention.ms=1d", "empty");
}

#[test]
fn a_config_change_that_changes_nothing_says_so() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt configs set t retention.ms=7d && kt configs set --user u producer_byte_rate=1KiB");

    for change in [
        "t retention.ms=7d",
        "t retention.ms=7d --json",
        "t --delete-config segment.ms",
        "--user u producer_byte_rate=1024",
    ] {
        user.warn(&format!("kt configs alter {change}"), "nothing had to be changed");
    }
    assert!(!user.run("kt configs set t retention.ms=8d").err().contains("nothing"));
}

#[test]
fn all_entities_are_checked_before_the_first_is_changed() {
    let (user, _broker) = User::with_broker("--topic t");

    user.fail("kt configs set t typo retention.ms=30d", "nothing was changed");
    assert_eq!(configs(&user, "t"), "\n");

    user.succeed("kt configs set --user a producer_byte_rate=5");
    user.fail(
        "kt configs alter --user a --user typo --delete-config producer_byte_rate",
        "nothing was changed",
    );
    assert_eq!(user.rows("kt quotas list").len(), 1);
}

#[test]
fn entity_names_belong_to_their_types_in_order() {
    let (user, _broker) = User::with_broker("--topic a --topic b");

    for names in [
        "--entity-default --entity-name c",
        "--entity-name u --entity-default",
        "--entity-default --entity-default",
        "--entity-name x --entity-name x",
    ] {
        user.succeed(&format!(
            "kt configs --alter --entity-type users --entity-type clients {names} --add-config producer_byte_rate=1"
        ));
    }
    assert_eq!(
        user.succeed(r#"kt quotas list --jq 'map("\(.user)/\(.client_id)") | sort | join(" ")'"#),
        "<default>/<default> <default>/c u/<default> x/x\n"
    );

    let described = user.succeed("kt configs describe --entity-type topics --entity-name a --entity-name b");
    assert_eq!(described.lines().count(), 2, "{described}");
}

#[test]
fn a_topic_that_an_acl_hides_is_not_called_missing() {
    let (user, _broker) = User::with_broker(&format!("--topic secret {OPEN_TO_ALL}"));
    user.succeed("kt acls add secret --allow-principal User:other");

    user.fail("kt configs describe secret", "lacks an ACL on the topic");
    user.fail("kt configs describe typo --json", "doesn't exist");
}

#[test]
fn a_malformed_credential_is_not_repeated() {
    let (user, _broker) = User::with_broker("");

    let done = user.run("kt configs set --user u 'SCRAM-SHA-256=[iterations=x,password=hunter2]' --dry-run");
    assert_eq!(done.exit, 1);
    assert!(done.err().contains("iterations=N") && !done.err().contains("hunter2"));
}

#[test]
fn no_option_of_an_acl_is_passed_over() {
    let (user, _broker) = User::with_broker("--acls");
    user.succeed("kt acls add t --allow-principal User:a --operation Read,Write");

    for (line, reason) in [
        ("delete t --operation Write --force", "--operation needs"),
        ("delete t --producer --force", "--producer needs"),
        ("delete t --allow-host 192.0.2.1 --force", "--allow-principal"),
        (
            "add t --allow-principal User:b --deny-host 192.0.2.1",
            "--deny-principal",
        ),
        (
            "add t --allow-principal User:b --cluster --resource-pattern-type prefixed",
            "--cluster",
        ),
        (
            "add t --allow-principal User:b --operation Read --idempotent",
            "--idempotent",
        ),
        ("add t --allow-principal b", "User:alice"),
    ] {
        user.fail(&format!("kt acls {line}"), reason);
    }
    assert_eq!(acls(&user), "t User:a READ, t User:a WRITE\n");
    assert!(
        user.rows("kt acls list --cluster --resource-pattern-type any")
            .is_empty()
    );

    user.warn(
        "kt acls add t -g g --allow-principal User:b --producer",
        "no effect on group g",
    );
}

#[test]
fn an_acl_change_that_changes_nothing_says_so() {
    let (user, _broker) = User::with_broker("--acls");
    let add = "kt acls add t --allow-principal User:a --operation Read";
    user.succeed(add);

    user.warn(add, "nothing had to be changed");
    user.warn("kt acls remove other --force", "nothing was removed");
}

#[test]
fn acls_are_removed_only_after_a_yes() {
    let (user, _broker) = User::with_broker("--acls");
    user.succeed("kt acls add a b --allow-principal User:u");
    user.fail("kt acls remove a b", "no terminal");

    for (answer, exit) in [("n\n", 1), ("y\n", 0)] {
        let mut session = Session::start(user.command("kt acls remove a"));
        assert!(session.wait_for("[y/N]").contains("User:u ALL of topic a"));
        session.press(answer);
        assert_eq!(session.finish(), Some(exit));
    }
    assert_eq!(acls(&user), "b User:u ALL\n");

    user.succeed("kt acls remove b --yes");
    assert_eq!(acls(&user), "\n");
}

#[test]
fn users_can_be_skipped_without_shifting_their_passwords() {
    let (user, _broker) =
        User::with_broker("--sasl scram-sha-512:admin:first --override allow.everyone.if.no.acl.found=true");
    let login = |name, password| {
        format!(
            "kt -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username={name} \
             -X sasl.password={password}"
        )
    };
    let admin = login("admin", "first");

    user.succeed(&format!(
        r"printf 'one\ntwo\n' | {admin} users create admin ann --if-not-exists"
    ));
    user.succeed(&format!("{} topics list", login("ann", "two")));

    user.fail(&format!("{admin} users delete ann typo"), "'typo'");
    user.warn(&format!("{admin} users delete ann typo --if-exists"), "'typo'");
    user.warn(
        &format!("{admin} users delete ann --if-exists"),
        "nothing had to be changed",
    );
}

#[test]
fn users_that_an_acl_hides_are_not_skipped() {
    let (user, _broker) = User::with_broker(OPEN_TO_ALL);
    user.succeed("kt acls add --cluster --allow-principal User:other");

    user.fail("kt users delete ann --if-exists", "cannot read the SCRAM credentials");
}

#[test]
fn a_quota_without_an_entity_stops_a_batch_before_it_starts() {
    let (user, _broker) = User::with_broker("");
    user.write("commands", "topics create t\nquotas alter producer_byte_rate=1MiB\n");

    user.fail("kt batch commands", "--user");
    assert!(user.rows("kt topics list").is_empty());
}

#[cfg(unix)]
#[test]
fn a_piped_file_applies_to_both_clusters_of_a_diff() {
    let (user, _broker) = User::with_broker("--sasl plain:admin:first --override super.users=User:admin");
    user.write(
        "login",
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=admin\nsasl.password=first\n",
    );

    let servers = &user.servers;
    let diff = format!("cat login | kt cluster diff {servers} {servers} --command-config /dev/stdin");
    assert!(user.succeed(&diff).contains("no differences"));
}
