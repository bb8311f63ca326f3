//! `kt groups` and `kt consumer-groups` check a whole command line before they change anything.

use serde_json::Value;

use crate::support::broker::Broker;
use crate::support::user::User;

/// A cluster in which the group `billing` has read one of five records in `orders`.
fn with_billing() -> (User, Broker) {
    let (user, broker) = User::with_broker("--topic orders:1 --topic other:1");
    user.succeed("seq 5 | kt produce orders && kt groups reset billing -t orders --to-offset 1 --execute");

    (user, broker)
}

fn offset(user: &User) -> Value {
    user.rows("kt groups describe billing")[0]["current_offset"].clone()
}

#[test]
fn a_wrong_name_stops_the_change_of_all_groups() {
    let (user, _broker) = with_billing();

    for line in [
        "kt groups reset billing orders --to-latest --execute",
        "kt consumer-groups reset-offsets billing orders --all-topics --to-latest --execute",
        "kt groups delete billing orders",
        "kt consumer-groups --delete --group billing --group orders",
    ] {
        user.fail(line, "group 'orders' does not exist");
    }
    user.fail(
        "kt groups reset billing new -t orders --shift-by 1 --execute",
        "Cannot shift",
    );
    user.fail("kt groups delete-offsets billing -t orders -t typo", "topic 'typo'");
    user.fail("kt groups delete-offsets billing -t orders:0,7", "orders-7");

    assert_eq!(offset(&user), 1);
}

#[test]
fn a_reset_never_covers_more_than_the_named_topics() {
    let (user, _broker) = with_billing();
    user.write("plan.csv", "orders,0,4\n");

    user.fail(
        "kt groups reset billing -t other --all-topics --to-latest --execute",
        "--all-topics",
    );
    user.fail(
        "kt groups reset billing -t other --from-file plan.csv --execute",
        "orders-0",
    );
    assert_eq!(offset(&user), 1);

    user.succeed("kt groups reset billing -t orders --from-file plan.csv --execute");
    assert_eq!(offset(&user), 4);
}

#[cfg(unix)]
#[test]
fn piped_properties_choose_the_cluster_of_a_reset() {
    let (prod, _prod) = with_billing();
    let (staging, _staging) = with_billing();

    prod.succeed(&format!(
        "echo bootstrap.servers={} | kt groups reset billing --to-latest --execute --command-config /dev/stdin",
        staging.servers
    ));

    assert_eq!(offset(&staging), 5);
    assert_eq!(offset(&prod), 1);
}

#[test]
fn a_change_of_groups_that_did_nothing_says_so() {
    let (user, _broker) = with_billing();

    user.warn(
        "kt groups reset billing --to-offset 1 --execute",
        "no offset had to be changed",
    );
    user.warn("kt groups delete-offsets billing -t other", "nothing was changed");
    user.warn("kt share-groups delete --all-groups", "nothing was deleted");
    user.warn(
        "kt consumer-groups reset-offsets billing --all-topics --to-latest",
        "add --execute",
    );
}

#[test]
fn an_incomplete_reset_gets_only_its_error() {
    let (user, _broker) = User::with_broker("");
    let done = user.run("kt consumer-groups --reset-offsets --to-earliest");

    assert_eq!(done.exit, 1);
    assert!(done.err().contains("--all-topics"), "{}", done.err());
    assert!(!done.err().contains("WARN"), "{}", done.err());
}

#[test]
fn a_list_by_state_has_groups_of_every_type() {
    let (user, _broker) = with_billing();
    user.succeed("kt share-groups reset-offsets packing --topic orders --to-earliest --execute");

    let names = |filter: &str| {
        user.succeed(&format!(
            "kt groups list {filter} --jq 'map(.group) | sort | join(\" \")'"
        ))
    };
    assert_eq!(names("--state empty").trim(), "billing packing");
    assert_eq!(names("--state empty --share").trim(), "packing");
    assert_eq!(names("--state stable").trim(), "");

    assert_eq!(
        user.succeed("kt groups list --state --consumer"),
        user.succeed("kt consumer-groups list --state")
    );
}
