//! What `kt delete-records` checks and says beyond Kafka's script.

use crate::support::user::User;

const STARTS: &str = "kt get-offsets --topic t --time earliest";

#[test]
fn an_unknown_topic_or_partition_stops_the_whole_deletion() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("seq 3 | kt produce t");
    user.write(
        "offsets.json",
        r#"{"partitions": [{"topic": "t", "partition": 0, "offset": 2}, {"topic": "typo", "partition": 0, "offset": 2}]}"#,
    );

    user.fail(
        "kt delete-records --offset-json-file offsets.json",
        "Topic 'typo' does not exist",
    );
    user.fail(
        "kt delete-records t --partition 0,7 --before-offset 2",
        "Partition t-7 does not exist",
    );

    assert_eq!(user.succeed(STARTS), "t:0:0\n");
}

#[test]
fn a_deletion_that_deleted_nothing_says_so() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("seq 3 | kt produce t");
    user.write("empty.json", r#"{"partitions": []}"#);

    user.warn(
        "kt delete-records t --before-offset 2",
        "deleted 2 records from 1 partition\n",
    );
    user.warn("kt delete-records t --before-offset 1", "nothing was changed");
    user.warn("kt delete-records --offset-json-file empty.json", "nothing was changed");
}

#[test]
fn an_option_that_would_be_ignored_is_refused() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("seq 3 | kt produce t");
    user.write(
        "offsets.json",
        r#"{"partitions": [{"topic": "t", "partition": 0, "offset": 2}]}"#,
    );

    user.fail(
        "kt delete-records --offset-json-file offsets.json --partition 1",
        "--partition",
    );
    user.fail(
        "kt delete-records --offset-json-file offsets.json --before-offset 1",
        "--before-offset",
    );
    user.fail("kt delete-records t", "--before-offset");
    user.fail("kt delete-records '' --before-offset 1", "empty");

    assert_eq!(user.succeed(STARTS), "t:0:0\n");
}
