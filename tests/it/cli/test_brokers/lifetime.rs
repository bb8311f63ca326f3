//! A detached broker ends with its job, and says what it has seen.

use super::test_environment::job;
use crate::support::user::User;

#[test]
fn a_killed_job_does_not_block_the_next() {
    let script = r#"sleep 100 > /dev/null & owner=$!
        start a.env --owner $owner --topic old
        old=$KT_BROKER_DIR
        kill -9 $owner
        wait $owner || true
        start a.env --owner $$ --topic new
        test ! -e "$old"
        kt topics list"#;

    assert_eq!(job(&User::of(""), script), "new\n");
}

#[test]
fn stop_reports_that_the_time_limit_has_passed() {
    let script = r#"start a.env --time-limit 1ms
        timeout 60 flock "$KT_BROKER_DIR/.kt-temporary" true || test ! -e "$KT_BROKER_DIR"
        kt broker --stop 2>&1 | grep -o 'after its --time-limit'"#;

    assert_eq!(job(&User::of(""), script), "after its --time-limit\n");
}

#[test]
fn inherited_descriptors_are_closed_after_the_start() {
    let script = r#"echo num.partitions=2 > server.properties
        flock job.lock kt broker --detach --port 0 --dotenv a.env --config /dev/fd/7 7< server.properties >&2
        flock --nonblock job.lock echo free"#;

    assert_eq!(job(&User::of(""), script), "free\n");
}

#[test]
fn an_owner_that_does_not_exist_is_refused() {
    User::of("").fail(
        "kt broker --detach --port 0 --dotenv a.env --owner 2147483647",
        "no such process",
    );
}

#[test]
fn a_second_start_does_not_stop_a_live_broker() {
    let script = r#"start a.env --time-limit 1h --topic old
        kt broker --detach --port 0 --dotenv a.env --time-limit 1h 2> refusal || grep -o 'still running' refusal
        kt topics list"#;

    assert_eq!(job(&User::of(""), script), "still running\nold\n");
}

#[test]
fn stop_keeps_added_lines_and_can_be_repeated() {
    let script = r#"start a.env
        kt broker --stop && kt broker --stop
        start b.env
        echo MODE=test >> b.env
        kt broker --stop
        test ! -e "$KT_BROKER_DIR"
        tail -1 b.env"#;

    assert_eq!(job(&User::of(""), script), "MODE=test\n");
}

/// So many files keep the broker busy with its directory while `--stop` waits.
#[test]
fn stop_returns_when_the_directory_is_gone() {
    let script = r#"start a.env
        (cd "$KT_BROKER_DIR" && seq 5000 | xargs touch)
        kt broker --stop
        ls -A "$TMPDIR""#;

    assert_eq!(job(&User::of(""), script), "");
}
