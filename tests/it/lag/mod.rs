//! `kt lag` and `kt monitor`, with groups that are alive.

mod histories;
#[cfg(feature = "extra-tests")]
mod monitor;
mod status;
mod unknown;

use std::process::Command;

use crate::support::running::Running;
use crate::support::session::Session;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const VERDICTS: &str = "behind WARN WARN\nkeeping OK OK\nrewinding ERR REWIND\nstalled ERR STALL\nstopped ERR STOP\n";

/// Starts groups that keep up, fall behind, stall, rewind and have stopped. They go on until the result is dropped.
/// `options` are those of the resets that stand in for their commits.
fn start_groups(user: &User, options: &str) -> Running {
    let reset =
        |group: &str, to: &str| format!("consumer-groups reset-offsets {group} --topic t {to} --execute {options}\n");
    let first = [("behind", 1), ("rewinding", 9000), ("stopped", 5)]
        .map(|(group, at)| reset(group, &format!("--to-offset {at}")));
    let moves = [
        ("keeping", "--to-latest"),
        ("behind", "--shift-by 1"),
        ("stalled", "--to-offset 3"),
        ("rewinding", "--shift-by -1"),
    ];
    user.write("first", first.concat());
    user.write("next", moves.map(|(group, to)| reset(group, to)).concat());
    user.succeed("seq 10000 | kt produce t && kt batch first");
    user.start("export KT_JOURNAL=off; while seq 50 | kt produce t && kt batch next > /dev/null; do :; done")
}

fn verdicts(user: &User, options: &str) -> String {
    let each = r#"'sort_by(.group) | .[] | "\(.group) \(.verdict) \(.reason // "OK" | split(":")[0])"'"#;
    user.run(&format!("kt lag {options} --jq {each}")).out()
}

#[test]
fn live_groups_get_their_verdicts_without_a_warm_up() {
    for release in ["", "--as-version 2.8"] {
        let (user, _broker) = User::with_broker(&format!("--topic t {release}"));
        let _groups = start_groups(&user, "");
        wait_until(LIMIT, "each group has its verdict", || verdicts(&user, "") == VERDICTS);

        // If a busy machine holds up the committing loop for two seconds, its groups rightly count as stopped for a moment.
        wait_until(LIMIT, "exactly the failing groups are named", || {
            let problems = user.fail("kt lag", "in error: ");
            assert!(!problems.contains("polls again"), "{problems}");
            problems.contains("in error: rewinding, stalled, stopped")
        });
        let mut behind = serde_json::Value::Null;
        wait_until(LIMIT, "the moving groups pass", || {
            let done = user.run("kt lag behind keeping --jq '.[0]'");
            behind = serde_json::from_str(&done.out()).unwrap();
            done.exit == 0
        });
        assert!(
            behind["lag"].as_i64() > Some(9000)
                && behind["lag_ms"].as_i64() > Some(0)
                && behind["rate"].as_f64() > Some(0.0),
            "{behind}"
        );
        user.succeed("kt lag --allowed-lag 100000000");
        user.fail("kt lag keeping nope", "no such group: nope");
    }
}

#[test]
fn without_the_right_to_read_commits_it_samples_twice() {
    let (user, _broker) =
        User::with_broker("--topic t --override super.users= --override allow.everyone.if.no.acl.found=true");
    // Without that right, each reset would wait to see whether it is overwritten.
    let _groups = start_groups(&user, "--accept running-consumer");
    user.succeed("kt acls add --topic __consumer_offsets --allow-principal User:ANONYMOUS --operation Describe");
    user.fail("kt lag stopped --interval 100ms", "cannot be read, so kt polls again");
    // Without members, commits of the same offset do not show.
    let expected = [
        "behind WARN WARN",
        "rewinding ERR REWIND",
        "stalled ERR STOP",
        "stopped ERR STOP",
    ];
    let found = || verdicts(&user, "behind rewinding stalled stopped --interval 1s");
    wait_until(LIMIT, "each group has its verdict", || found().lines().eq(expected));
}

#[test]
fn a_consumer_that_has_been_idle_has_not_stopped() {
    let (user, _broker) = User::with_broker("--topic t");
    let mut consumer =
        user.start("kt console-consumer t --group g --from-beginning --command-property auto.commit.interval.ms=100");
    user.succeed("echo first | kt produce t");
    consumer.wait_for("first");
    wait_until(LIMIT, "it has committed", || {
        user.run("kt lag g --partitions --jq '.[].offset'").out() == "1\n"
    });
    consumer.signal(libc::SIGSTOP);
    user.succeed("echo second | kt produce t");
    assert_eq!(
        user.succeed("kt lag --jq '.[] | [.verdict, .members, .lag]'"),
        "[\"OK\",1,1]\n"
    );
}

#[test]
fn a_partition_without_a_leader_never_shows_as_no_lag() {
    let (user, _broker) = User::with_broker("--nodes 3");
    user.succeed("kt topics create t --replica-assignment 1,3 && kt consumer-groups reset-offsets g --topic t --to-latest --execute");
    user.succeed("kt lag && kt broker-ctl kill 3");
    let is_unknown = || user.run("kt lag --jq '.[] | [.verdict, .lag]'").out() == "[\"UNKNOWN\",null]\n";
    wait_until(LIMIT, "the lag is not known", is_unknown);
    wait_until(LIMIT, "the partition is named", || {
        user.fail("kt lag", "").contains("t-1")
    });
}

#[test]
fn the_live_screen_shows_sparklines() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("seq 5 | kt produce t && kt consumer-groups reset-offsets billing --topic t --to-earliest --execute");
    let mut command = Command::new(crate::support::kt());
    command.args([
        "lag",
        "--watch",
        "--interval",
        "100ms",
        "--bootstrap-server",
        &user.servers,
    ]);
    let mut session = Session::start(command);
    session.wait_for("billing");
    session.wait_for("██");
    session.press("q");
    session.wait_for("\x1b[?1049l");
    assert_eq!((session.finish(), session.is_cooked()), (Some(0), true));
}
