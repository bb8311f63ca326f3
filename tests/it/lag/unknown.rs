//! Groups with members whose lag is not known, groups of other kinds, and the user's filters and thresholds.

use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const QUICK: &str = "--override group.initial.rebalance.delay.ms=0";

fn lag(user: &User, options: &str) -> String {
    let each = r#"'sort_by(.group) | .[] | "\(.group) \(.verdict) \(.lag) \(.reason)"'"#;
    user.run(&format!("kt lag --interval 100ms {options} --jq {each}"))
        .out()
}

#[test]
fn a_member_that_has_never_committed_is_not_known_to_be_well() {
    let (user, _broker) = User::with_broker(&format!("--topic t:2 {QUICK}"));
    let _member = user.start("kt console-consumer t --group g --command-property enable.auto.commit=false");
    user.succeed("kt broker-ctl wait stable g");
    assert_eq!(lag(&user, ""), "g OK 0 null\n");
    user.succeed("seq 5 | kt produce t -p 1");
    assert_eq!(
        lag(&user, ""),
        "g UNKNOWN null UNKNOWN: nothing has been committed in t-1\n"
    );
    user.fail("kt lag", "not known: g");
    assert_eq!(
        user.run("kt lag --partitions --jq '.[] | [.partition, .offset, .lag]'")
            .out(),
        "[0,null,0]\n[1,null,null]\n"
    );
    let status = user.succeed("kt status");
    assert!(
        status.contains("the lag of group g: nothing has been committed") && !status.contains("All is well"),
        "{status}"
    );
}

#[test]
fn scripts_get_the_lag_of_the_partitions_with_a_commit() {
    let (user, _broker) = User::with_broker("--topic t:2");
    user.succeed("seq 5 | kt produce t -p 0 && kt groups reset g --topic t:0 --to-earliest --execute");
    let totals = || user.run("kt lag --jq '.[] | [.lag, .known_lag]'").out();
    let is_shown = || user.run("kt lag -o table").out().contains("KNOWN-LAG");

    assert_eq!(totals(), "[5,5]\n");
    assert!(!is_shown());

    user.succeed("seq 3 | kt produce t -p 1");
    assert_eq!(totals(), "[null,5]\n");
    assert!(is_shown());
}

#[test]
fn a_group_whose_offsets_cannot_be_fetched_does_not_vanish() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt consumer-groups reset-offsets g --topic t --to-latest --execute && kt status");
    user.succeed("kt broker-ctl fail OffsetFetch UNKNOWN_SERVER_ERROR");
    user.fail("kt lag", "cannot describe group g");
    assert_eq!(
        user.run("kt status --jq '[.ok, .groups[0].group, .groups[0].lag]'")
            .out(),
        "[false,\"g\",null]\n"
    );
}

#[test]
fn a_user_with_half_the_rights_is_told_what_does_not_show() {
    let (user, _broker) = User::with_broker(
        "--topic t --override super.users=User:nobody --override allow.everyone.if.no.acl.found=true",
    );
    user.succeed("seq 5 | kt produce t && kt consumer-groups reset-offsets g --topic t --to-earliest --execute");
    user.succeed("kt acls add --topic '*' --cluster --allow-principal User:other --operation All");
    wait_until(LIMIT, "the rights are gone", || {
        lag(&user, "").starts_with("g UNKNOWN null")
    });
    user.fail("kt lag", "that this user is allowed to describe");
    assert!(user.succeed("kt status").contains("reassignments: "));
}

#[test]
fn a_topic_that_a_live_group_has_left_is_no_error() {
    let (user, _broker) = User::with_broker(&format!("--topic old --topic new {QUICK}"));
    user.succeed("seq 5 | kt produce old && kt consumer-groups reset-offsets g --topic old --to-earliest --execute");
    assert!(lag(&user, "").starts_with("g ERR 5"));
    let _member = user.start("kt console-consumer new --group g");
    user.succeed("kt broker-ctl wait stable g && kt lag --max-lag 1 --max-lag-time 1ms");
    assert!(lag(&user, "").starts_with("g WARN 5 WARN: no member reads the topic any more"));
    assert_eq!(lag(&user, "--exclude-topics old"), "g OK 0 null\n");
}

#[test]
fn share_groups_have_a_lag() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("seq 5 | kt produce t && kt share-groups reset-offsets workers --topic t --to-earliest --execute");
    for options in ["", "workers"] {
        assert_eq!(
            user.run(&format!("kt lag {options} --jq '.[] | [.type, .verdict, .lag]'"))
                .out(),
            "[\"share\",\"ERR\",5]\n"
        );
    }
    user.succeed("kt console-share-consumer --topic t --group workers --max-messages 5");
    wait_until(LIMIT, "all is acknowledged", || lag(&user, "") == "workers OK 0 null\n");
}

#[test]
fn filters_choose_groups_and_thresholds_differ_by_group() {
    let (user, _broker) = User::with_broker("--topic t --topic u");
    let hour_ago_ms = chrono::Utc::now().timestamp_millis() - 3_600_000;
    user.succeed(&format!(r#"for n in 1 2 3; do echo '{{"value": "v", "timestamp": {hour_ago_ms}}}'; done | kt produce t --input-format jsonl"#));
    for (group, topic) in [("batch-1", "t"), ("shop", "t"), ("idle", "u")] {
        user.succeed(&format!(
            "kt consumer-groups reset-offsets {group} --topic {topic} --to-earliest --execute"
        ));
    }
    let verdicts = |options: &str| {
        user.run(&format!(
            r#"kt lag {options} --jq 'sort_by(.group) | map("\(.group) \(.verdict)") | join(", ")'"#
        ))
        .out()
    };
    for (options, expected) in [
        ("--groups 'batch-.*|idle' --exclude-groups idle", "batch-1 ERR"),
        ("--topics u", "idle OK"),
        ("--topics t --allowed-lag 'batch-.*=3'", "batch-1 OK, shop ERR"),
        (
            "--topics t --allowed-lag-time 2h --allowed-lag-time shop=10m",
            "batch-1 OK, shop ERR",
        ),
        (
            "--topics t --allowed-lag 9 --max-lag 2 --max-lag 'batch-.*=3'",
            "batch-1 OK, shop ERR",
        ),
        (
            "--topics t --allowed-lag 9 --max-lag-time shop=10m",
            "batch-1 OK, shop ERR",
        ),
    ] {
        assert_eq!(verdicts(options).trim(), expected, "{options}");
    }
    user.fail("kt lag --groups shpo", "no group matches");
    user.fail("kt lag --max-lag shop=many", "'many' is not a number");
}
