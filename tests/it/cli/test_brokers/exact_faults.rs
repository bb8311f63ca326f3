//! Faults that hit one chosen request or member.

use crate::support::user::User;

#[test]
fn a_fault_counts_only_the_applications_requests_for_its_topic() {
    let (user, _broker) = User::with_broker("--topic a --topic b");
    user.succeed("kt broker-ctl fail Produce TOPIC_AUTHORIZATION_FAILED topic=a after=1 times=1");

    user.succeed("echo 1 | kt produce b && echo 1 | kt produce a && echo 2 | kt produce b");
    user.fail("echo 2 | kt produce a", "uthoriz");
    user.succeed("echo 3 | kt produce a");

    user.succeed("kt broker-ctl drop Metadata times=1 && kt broker-ctl drop Fetch times=1");
    user.succeed("kt expect a --count 2 && kt lag && kt status && kt ready");
    user.succeed("kt topics describe a && kt groups describe && kt get-offsets a && kt analyze a && kt brokers list");
    assert_eq!(user.succeed("kt broker-ctl show fired --jq '.[].fired'"), "1\n0\n0\n");

    user.fail("kt broker-ctl drop EndTxn topic=a", "applies only to Produce");
}

#[test]
fn a_held_request_has_no_effect_until_it_is_released() {
    let (user, _broker) = User::with_broker("--topic t");
    user.write("input", "v\n");

    for (phase, end, while_held, afterwards) in [
        ("request", "discard", 0, 0),
        ("request", "release", 0, 1),
        ("response", "discard", 2, 2),
    ] {
        user.succeed(&format!("kt broker-ctl hold {phase} Produce"));
        let mut producer = user.start("kt produce t --file input");
        user.succeed("kt broker-ctl wait held Produce");
        assert_eq!(user.succeed("kt consume t").lines().count(), while_held);

        producer.signal(libc::SIGKILL);
        producer.finish();
        user.succeed(&format!("kt broker-ctl {end} && kt expect t --count {afterwards}"));
    }
}

#[test]
fn members_of_both_protocols_can_be_rebalanced_and_evicted() {
    let (user, _broker) = User::with_broker("--topic t");

    for protocol in ["classic", "consumer"] {
        let mut consumer = user.start(&format!(
            "kt verifiable-consumer --topic t --group-id {protocol} --group-protocol {protocol}"
        ));
        consumer.wait_for("partitions_assigned");
        user.succeed(&format!("kt broker-ctl rebalance {protocol}"));
        consumer.wait_for("partitions_assigned");

        consumer.signal(libc::SIGKILL);
        consumer.finish();
        user.fail(&format!("kt broker-ctl evict {protocol} typo"), "no member typo");
        user.succeed(&format!("kt broker-ctl evict {protocol}"));
        user.fail(&format!("kt broker-ctl rebalance {protocol}"), "no members");
    }
}

#[test]
fn a_step_ages_only_the_records_before_it() {
    let (user, _broker) = User::with_broker("--topic t");

    user.succeed("echo old | kt produce t && kt broker-ctl step 8d && echo new | kt produce t");
    assert_eq!(user.succeed("kt broker-ctl step 6d && kt consume t"), "new\n");
    assert_eq!(user.succeed("kt broker-ctl step 2d && kt consume t"), "");
}

#[test]
fn a_permanent_delay_does_not_hide_a_later_fault() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt broker-ctl delay Produce 1ms && kt broker-ctl fail Produce TOPIC_AUTHORIZATION_FAILED times=1");

    user.fail("echo 1 | kt produce t", "uthoriz");
    user.succeed("echo 2 | kt produce t");
    assert_eq!(user.succeed("kt broker-ctl show fired --jq '.[].fired'"), "1\n1\n");
}
