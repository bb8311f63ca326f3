//! A replay of dead letters neither doubles nor destroys records.

use serde_json::json;

use super::dead_letters::states;
use crate::support::user::User;

/// `record` is `KEY:VALUE`. An empty value is null.
fn fail(user: &User, topic: &str, offset: i64, record: &str) {
    let headers = format!("-H dead-letter-topic={topic} -H dead-letter-partition=0 -H dead-letter-offset={offset}");
    user.succeed(&format!("echo {record} | kt produce dlq -K : --null '' {headers}"));
}

#[test]
fn a_record_is_replayed_once_to_each_topic() {
    let (user, _broker) = User::with_broker("--topic t --topic retry --topic dlq");
    fail(&user, "t", 7, "k:v");
    fail(&user, "t", 7, "k:v");
    assert_eq!(states(&user, "dlq"), json!([[1, "waiting"], [1, "duplicate"]]));

    user.succeed("kt dead-letters resend dlq && kt delete-records dlq --before-offset 1");
    user.succeed("kt dead-letters resend dlq && kt expect t --count 1");

    user.succeed("echo no-headers | kt produce dlq");
    user.fail("kt dead-letters resend dlq --to typo", "no topic 'typo'");
    user.succeed("kt dead-letters resend dlq --to retry && kt expect retry --count 2");
}

#[test]
fn a_replay_does_not_split_the_keys_of_another_partitioner() {
    let (user, _broker) = User::with_broker("--topic dlq");
    user.succeed("kt topics create java other --partitions 6 --config cleanup.policy=compact");
    user.succeed("seq -f 'k%g:v' 40 | kt produce java -K :");
    user.succeed("seq -f 'k%g:v' 40 | kt produce other -K : -X partitioner=consistent_random");
    user.succeed("seq -f 'new%g:v' 10 | kt produce dlq -K :");

    for option in ["--dry-run", ""] {
        user.fail(
            &format!("kt dead-letters resend dlq --to other {option}"),
            "-X partitioner=consistent_random",
        );
    }
    user.succeed("kt expect other --count 40");

    let advised = user.run("kt dead-letters resend dlq --to other -X partitioner=consistent_random");
    assert!(
        advised.exit == 0 && !advised.err().contains("no effect"),
        "{}",
        advised.err()
    );
    user.succeed("seq -f 'new%g:w' 10 | kt produce other -K : -X partitioner=consistent_random");
    assert_eq!(user.succeed(r"kt consume other -f '%k %p\n' | sort -u | wc -l"), "50\n");

    user.succeed("kt consume dlq -o jsonl | kt produce second --input-format jsonl");
    user.succeed("kt dead-letters resend second --to java && kt expect java --count 50");
}

#[test]
fn newer_values_stay_and_only_real_tombstones_are_sent() {
    let (user, _broker) = User::with_broker("--topic dlq");
    user.succeed("kt topics create t --config cleanup.policy=compact");
    user.succeed(r"printf 'a:old\nb:old\nc:current\na:new\nb:\n' | kt produce t -K : --null ''");

    for (offset, record) in [(0, "a:old"), (1, "b:old"), (2, "c:current"), (3, "a:"), (4, "b:")] {
        fail(&user, "t", offset, record);
    }
    assert_eq!(
        states(&user, "dlq"),
        json!([[2, "superseded"], [2, "waiting"], [1, "no-copy"]])
    );

    user.fail("kt dead-letters resend dlq", "--accept overwritten-values");
    user.succeed("kt dead-letters resend dlq --accept overwritten-values --filter key=a --filter value=old");
    assert_eq!(
        user.succeed("kt consume t -p 0 -O 5 --jq .value"),
        "current\nnull\nold\n"
    );
}

#[test]
fn status_codes_are_causes_and_smallrye_has_the_newest_first() {
    let (user, _broker) = User::with_broker("--topic t --topic dlq");
    for reason in ["Order 401: HTTP 400", "Order 402: HTTP 400", "Order 403: HTTP 503"] {
        user.succeed(&format!("echo x | kt produce dlq -H dead-letter-topic=t -H 'dead-letter-reason={reason}' -H dead-letter-reason=older"));
    }

    assert_eq!(states(&user, "dlq"), json!([[2, "waiting"], [1, "waiting"]]));
}

#[test]
fn a_forbidden_origin_blocks_no_other_and_a_large_record_is_compressed() {
    let (user, _broker) = User::with_broker(
        "--topic closed --topic dlq --override super.users=User:nobody --override allow.everyone.if.no.acl.found=true",
    );
    user.succeed("kt topics create small --config max.message.bytes=2000");
    user.succeed(
        "kt acls add --topic closed --allow-principal User:ANONYMOUS --operation Describe --operation DescribeConfigs",
    );
    fail(&user, "closed", 0, "k:v");
    fail(&user, "small", 0, &format!("k:{}", "x".repeat(9000)));

    user.fail(
        "kt dead-letters resend dlq",
        "the dead letters for topic closed were not replayed",
    );
    user.succeed("kt expect small --count 1");
}

#[test]
fn a_restored_origin_keeps_its_values_and_a_retry_topic_takes_newer_ones() {
    let (user, _broker) = User::with_broker("--topic dlq");
    user.succeed("for name in t retry; do kt topics create $name --config cleanup.policy=compact; done");
    user.succeed("echo a:new | kt produce t -K :");

    fail(&user, "t", 57, "a:1");
    assert_eq!(states(&user, "dlq"), json!([[1, "superseded"]]));

    user.succeed("kt dead-letters resend dlq --to retry");
    fail(&user, "t", 58, "a:2");
    user.succeed("kt dead-letters resend dlq --to retry && kt expect retry --count 2");
}

#[test]
fn an_offline_origin_blocks_no_other() {
    let (user, _broker) = User::with_broker("--nodes 3 --topic dlq:1:3 --topic t:1:3");
    user.succeed("kt topics create offline --replica-assignment 3 --config cleanup.policy=compact");
    fail(&user, "offline", 0, "k:v");
    fail(&user, "t", 0, "k:v");
    user.succeed("kt broker-ctl stop 3");

    user.fail("kt dead-letters resend dlq", "cannot be checked for newer values");
    user.succeed("kt expect t --count 1");
}

#[test]
fn a_newer_value_in_another_partition_counts() {
    let (user, _broker) = User::with_broker("--topic dlq");
    user.succeed("kt topics create t --partitions 2 --config cleanup.policy=compact");
    user.succeed("echo b:older | kt produce t -K : -p 1");
    user.succeed(r"printf 'a:failed\nb:failed\n' | kt produce t -K : -p 0 --accept split-keys");
    user.succeed("echo a:newer | kt produce t -K : -p 1 --accept split-keys");

    fail(&user, "t", 0, "a:failed");
    fail(&user, "t", 1, "b:failed");
    assert_eq!(states(&user, "dlq --filter key=a"), json!([[1, "superseded"]]));
    assert_eq!(states(&user, "dlq --filter key=b"), json!([[1, "waiting"]]));
}
