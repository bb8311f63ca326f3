//! No change destroys records without saying so first.

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use crate::support::in_parallel;
use crate::support::session::Session;
use crate::support::user::User;

/// Writes a record for each age in days. There are three keys.
fn write_aged(user: &User, ages: &[i64]) {
    let now_ms = chrono::Utc::now().timestamp_millis();
    let line = |(index, days): (usize, &i64)| {
        format!(
            "{{\"key\":\"{}\",\"value\":\"v\",\"timestamp\":{}}}\n",
            index % 3,
            now_ms - days * 86_400_000
        )
    };

    user.write("aged", ages.iter().enumerate().map(line).collect::<String>());
    user.succeed("kt produce t --input-format jsonl --accept expired-records < aged");
}

fn records_after_cleanup(user: &User) -> usize {
    // One of the two may not apply to the topic's policy.
    user.succeed("kt broker-ctl compact t >&2; kt broker-ctl retain t >&2; kt consume t")
        .lines()
        .count()
}

#[test]
fn whatever_vanishes_was_announced() {
    const CHANGES: [&str; 13] = [
        "--topic t --add-config retention.ms=604800",
        "--topic t --add-config retention.ms=216000000",
        "--topic t --add-config retention.ms=-1",
        "--topic t --add-config retention.bytes=10",
        "--topic t --add-config retention.bytes=-1",
        "--topic t --add-config cleanup.policy=compact",
        "--topic t --add-config cleanup.policy=delete",
        "--topic t --add-config 'cleanup.policy=[compact,delete]'",
        "--topic t --delete-config retention.ms",
        "--topic t --delete-config cleanup.policy,retention.bytes",
        "--broker-defaults --add-config log.retention.ms=-1",
        "--broker-defaults --add-config log.cleanup.policy=compact",
        "--broker-defaults --delete-config log.retention.ms,log.cleanup.policy",
    ];

    let vanished = in_parallel(&[1, 2, 3], 3, |seed| {
        let mut random = rand::rngs::StdRng::seed_from_u64(*seed);
        let (user, _broker) = User::with_broker("");
        user.succeed("kt topics create t --partitions 2 --config retention.ms=-1");
        let mut vanished = 0;

        for _ in 0..15 {
            let days = [1, 3, 10, 30][random.random_range(0..4)];
            write_aged(&user, &[days; 6]);
            let before = records_after_cleanup(&user);

            let change = CHANGES.choose(&mut random).unwrap();
            let line = format!("kt configs alter {change} --accept unnamed-retention");
            let said = ["--dry-run", ""].map(|mode| user.run(&format!("{line} {mode}")).err());
            let gone = before - records_after_cleanup(&user);

            for text in said {
                let counts = text
                    .split(" loses ")
                    .skip(1)
                    .map(|rest| rest.split(' ').find_map(|word| word.parse::<usize>().ok()).unwrap());
                assert!(
                    counts.sum::<usize>() >= gone,
                    "seed {seed}: {change} has destroyed {gone} records: {text}"
                );
            }
            vanished += gone;
        }
        vanished
    });
    assert!(vanished.iter().sum::<usize>() > 0);
}

#[test]
fn plans_and_undo_show_the_loss_and_who_has_not_read_it() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt configs alter --topic t --add-config retention.ms=-1");
    write_aged(&user, &[30, 30, 1]);
    for (group, offset) in [("behind", 1), ("done", 2)] {
        user.succeed(&format!(
            "KT_JOURNAL=off kt consumer-groups reset-offsets {group} --topic t --to-offset {offset} --execute"
        ));
    }
    user.write("t.yaml", super::apply::topic("t", ""));

    for line in [
        "kt undo --dry-run --accept unnamed-retention 2>&1",
        "kt apply t.yaml --plan p.md --accept unnamed-retention && cat p.md",
        "kt apply --from-plan p.md --accept unnamed-retention 2>&1",
    ] {
        let printed = user.succeed(line);
        assert_eq!(
            printed.matches("topic t loses 2 records to a retention of 7d").count(),
            1,
            "{printed}"
        );
        assert!(printed.contains("not yet consumed by group behind"), "{printed}");
    }
}

#[test]
fn a_terminal_asks_and_a_harmless_change_is_quiet() {
    let (user, _broker) = User::with_broker("--topic t");
    write_aged(&user, &[1]);
    assert_eq!(
        user.run("kt configs alter --topic t --add-config retention.ms=216000000")
            .err_before_receipt(),
        "retention.ms was not set, and 604800000 by default\n"
    );

    for (answer, exit, left) in [("n\n", 1, 1), ("y\n", 0, 0)] {
        let mut session = Session::start(
            user.command("KT_JOURNAL=off exec kt configs alter --topic t --add-config retention.ms=604800"),
        );
        assert!(session.wait_for("[y/N]").contains("loses 1 record"));
        session.press(answer);

        assert_eq!((session.finish(), records_after_cleanup(&user)), (Some(exit), left));
    }
}

#[test]
fn a_change_whose_response_is_lost_is_journaled() {
    let (user, _broker) = User::with_broker("");
    user.succeed("kt topics create first");

    // The records of a deleted topic do not come back.
    for (api, change, exit) in [
        ("CreateTopics", "create second", 0),
        ("DeleteTopics", "delete first", 1),
    ] {
        user.succeed(&format!("kt broker-ctl drop {api} times=1 && kt topics {change}"));
        assert_eq!(user.run("kt undo").exit, exit);
        assert_eq!(user.succeed("kt topics list"), "first\n");
    }
}

#[test]
fn a_deletion_whose_response_is_lost_is_reported_as_made() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("kt groups reset g --topic t --to-earliest --execute");
    user.succeed("kt acls add t --allow-principal User:ann --operation Read");
    user.succeed("kt broker-ctl drop DeleteGroups times=1 && kt broker-ctl drop DeleteAcls times=1");

    assert_eq!(user.succeed("kt groups delete g --jq '.[].error'"), "null\n");
    assert_eq!(
        user.succeed("kt acls remove t --yes --jq '.[].principal'"),
        "User:ann\n"
    );

    user.succeed("kt broker-ctl drop DeleteGroups times=1");
    user.fail("kt groups delete typo", "this command may have deleted it");
}

#[test]
fn an_empty_submodule_does_not_stand_for_deleted_topics() {
    let (user, _broker) = User::with_broker("--topic t --topic of-team");
    user.write("repo/t.yaml", super::apply::topic("t", ""));
    user.succeed("mkdir repo/team");

    user.fail("kt apply repo --prune --topics '.*'", "git submodule");
    assert_eq!(user.succeed("kt topics list"), "of-team\nt\n");
}

#[test]
fn a_short_retention_counts_fresh_records_and_a_longer_default_is_harmless() {
    let (user, _broker) = User::with_broker("--topic t");
    write_aged(&user, &[2, 0, 0]);
    user.warn(
        "kt configs alter --topic t --add-config retention.ms=604800 --dry-run",
        "and the other 2 within that time",
    );

    let longer = user.run("kt configs alter --broker-defaults --add-config log.retention.ms=99999999999");
    assert!(
        longer.exit == 0 && !longer.err().contains("warning"),
        "{}",
        longer.err()
    );
}
