//! Workers that are killed, or that meet another one.

use std::collections::BTreeSet;

use super::*;

/// Kills a worker twice while it copies lines from a file to a topic and back. Returns the lines, and the user.
fn survive(more: &str) -> (String, User, Broker) {
    let sessions = "session.timeout.ms=2000\nconsumer.session.timeout.ms=2000\nconsumer.heartbeat.interval.ms=300\n";
    let (user, broker) = set_up(
        "",
        &format!("{sessions}consumer.isolation.level=read_committed\n{more}"),
    );
    user.succeed("kt topics create t");
    let mut worker = Worker::start(&user);
    let mut config = source(&user);
    config["batch.size"] = json!(20);
    worker.create("writer", &sink(&user));
    worker.create("reader", &config);
    for first in [0, 2000] {
        append(
            &user,
            "in",
            &String::from_iter((first..first + 2000).map(|n| format!("ä{n}\n"))),
        );
        let line = format!("ä{}\n", first + 100);
        wait_until(LIMIT, "the new lines begin to arrive", || {
            read(&user, "out").contains(&line)
        });
        drop(worker);
        worker = Worker::start(&user);
    }
    let lines = read(&user, "in");
    worker.wait_for("/connectors/reader/offsets", "/offsets/0/offset/position", lines.len());
    // A kill may cut the sink's last line short. It is written again, but then behind its beginning.
    let numbers = || {
        BTreeSet::from_iter(
            read(&user, "out")
                .lines()
                .filter_map(|line| line.rsplit('ä').next()?.parse::<u32>().ok()),
        )
    };
    wait_until(LIMIT, "the sink has every line", || numbers().len() == 4000);
    (lines, user, broker)
}

#[test]
fn a_killed_worker_loses_no_line() {
    let (lines, user, _broker) = survive("");
    let written = committed_values(&user, "t");
    assert!(BTreeSet::from_iter(written.lines()) == BTreeSet::from_iter(lines.lines()));
}

#[kt_needs::time]
#[test]
fn with_exactly_once_it_doubles_none() {
    let (lines, user, _broker) = survive("exactly.once.source.support=enabled");
    let written = committed_values(&user, "t");
    assert!(written == lines, "{} lines", written.lines().count());
}

#[test]
fn a_group_has_one_worker_at_a_time() {
    let (user, _broker) = set_up("", "");
    let first = Worker::start(&user);
    user.fail(
        "kt connect-distributed worker.properties",
        "group workers has other members",
    );
    first.create("c", &source(&user));

    // One that was cut off for longer than its session does not go on beside its successor.
    let mut first = first.process;
    first.signal(libc::SIGSTOP);
    let second = Worker::start(&user);
    first.signal(libc::SIGCONT);
    let (exit, output) = first.finish();
    assert!(
        exit == 1 && output.contains("another worker took over group workers"),
        "{output}"
    );
    second.wait_for("/connectors/c/status", "/tasks/0/state", "RUNNING");
}

#[kt_needs::time]
#[test]
fn no_line_is_lost_to_a_rotation_while_the_worker_is_down() {
    for settings in ["", "exactly.once.source.support=enabled\n"] {
        let (user, _broker) = set_up("--topic t:1", settings);
        for (change, all) in [
            ("seq 2 > in", 2),
            ("echo 3 >> in && mv in in.1 && seq 4 9 > in", 9),
            (
                "mv in in.3 && seq 10 12 > in.2 && seq 13 14 > in.1 && seq 15 20 > in",
                20,
            ),
            ("seq 21 30 > in", 30),
            ("cp in same && mv same in && echo 31 >> in", 31),
            ("seq 32 40000 >> in && printf half >> in", 40_000),
            ("seq 21 40001 > in", 40_001),
        ] {
            user.succeed(change);
            let worker = Worker::start(&user);
            worker.ask("PUT /connectors/in/config", &source(&user));
            worker.wait_for(
                "/connectors/in/offsets",
                "/offsets/0/offset/position",
                read(&user, "in").trim_end_matches("half").len(),
            );
            worker.stop();
            assert_eq!(
                committed_values(&user, "t"),
                user.succeed(&format!("seq {all}")),
                "{change}"
            );
        }
    }
}
