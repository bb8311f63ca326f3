use std::time::Duration;

use rdkafka::consumer::Consumer;

use super::findings;
use crate::interop::librdkafka_transactions::{consumer, open_transaction};
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const EXPLAIN: &str = "kt groups explain g --for 200ms";

#[test]
fn a_poison_pill_is_shown_and_the_advice_skips_it() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed(r"printf 'good\npoison\n' | kt produce t && kt groups reset g --topic t --to-offset 1 --execute");
    assert_eq!(findings(&user, EXPLAIN)[0]["cause"], "no-members");

    let member = consumer(&user.servers, "g", "read_committed", &[]);
    member.subscribe(&["t"]).unwrap();
    wait_until(LIMIT, "it has read the record", || {
        member
            .poll(Duration::from_millis(50))
            .is_some_and(|record| record.is_ok())
    });

    user.succeed("kt context add prod --bootstrap-server $KT_BOOTSTRAP_SERVER");
    let cause = findings(&user, &format!("{EXPLAIN} --context prod -X client.id=me")).remove(0);
    assert_eq!(cause["cause"], "stuck-record");
    assert_eq!(cause["record"]["value"], "poison");

    drop(member);
    let command = cause["command"].as_str().unwrap();
    assert!(command.ends_with("--context prod -X client.id=HIDDEN"), "{command}");
    user.succeed(&format!("{command} --execute --wait-inactive"));
    assert_eq!(user.succeed(EXPLAIN), "group g is not stuck: it has caught up\n");
}

#[test]
fn an_open_transaction_is_named_and_the_advice_ends_it() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("echo a | kt produce t --atomic && kt groups reset g --topic t --to-offset 1 --execute");
    let _producer = open_transaction(&user.servers, "t");

    let cause = findings(&user, EXPLAIN).remove(0);
    assert_eq!(cause["cause"], "open-transaction");

    user.succeed(cause["command"].as_str().unwrap());
    user.succeed("kt broker-ctl wait consumed g");
    assert_eq!(findings(&user, EXPLAIN).len(), 0);
    user.fail("kt groups explain typo", "there is no group 'typo'");
}
