//! The journal and `kt undo`.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::User;

/// A command that may or may not be possible.
pub fn any_change(rng: &mut StdRng) -> String {
    let mut pick = |words: &[&'static str]| *words.choose(rng).expect("a word");
    let (topic, user, group) = (
        pick(&["a", "b", "New_c"]),
        pick(&["alice", "CN=bob", "no"]),
        pick(&["g", "h"]),
    );
    let (config, value) = (pick(&["retention.ms", "segment.ms"]), pick(&["60000", "0070000"]));
    let (quota, operation) = (
        pick(&["producer_byte_rate", "request_percentage"]),
        pick(&["Read", "DescribeConfigs"]),
    );
    let entity = pick(&[
        "--user alice",
        "--user alice --client app",
        "--user-defaults",
        "--client 007",
    ]);
    let (rule, scram) = (
        pick(&[
            "--topic",
            "--group",
            "--resource-pattern-type prefixed --transactional-id",
        ]),
        pick(&["256", "512"]),
    );
    match rng.random_range(0..15) {
        0 => format!("topics create {topic} -p 2 -r 1 --config min.cleanable.dirty.ratio=0.50"),
        1 => "topics delete New_c".to_owned(),
        2 | 3 => format!("configs alter --topic {topic} --add-config {config}={value}"),
        4 => format!("configs alter --topic {topic} --delete-config {config}"),
        5 => format!("configs alter {entity} --add-config {quota}={}", rng.random_range(1..4)),
        6 => format!("configs alter {entity} --delete-config {quota}"),
        7 | 8 => format!("acls add --allow-principal User:{user} --operation {operation} {rule} {topic}"),
        9 => format!("acls remove --force {rule} {topic}"),
        10 => format!(
            "consumer-groups reset-offsets {group} --topic a --to-offset {} --execute",
            rng.random_range(0..4)
        ),
        11 => format!("consumer-groups delete {group}"),
        12 => format!("topics alter {topic} -r {}", rng.random_range(1..3)),
        13 => format!("configs alter --broker-defaults --add-config log.retention.ms={value}"),
        _ => format!(
            "configs alter --user new-{} --add-config 'SCRAM-SHA-{scram}=[password=p]'",
            rng.random::<u16>()
        ),
    }
}

#[test]
fn any_changes_undone_in_reverse_restore_the_cluster() {
    let (user, _broker) = User::with_broker("--nodes 2 --topic a:1:1 --topic b:2:2");
    user.succeed("seq 9 | kt produce a && kt consumer-groups reset-offsets g --topic a --to-latest --execute");
    for seed in 0..if crate::support::is_nightly() { 10 } else { 1 } {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut states = Vec::new();
        let mut known = user.rows("kt log").len();
        let mut before = user.state();
        for _ in 0..12 {
            let change = any_change(&mut rng);
            user.run(&format!("kt {change}"));
            let (entries, after) = (user.rows("kt log").len(), user.state());
            assert_eq!(entries > known, after != before, "seed {seed}: {change}");
            let id = user.rows("kt log").iter().filter_map(|row| row["id"].as_u64()).max();
            states.extend((entries > known).then_some((id, change, before)));
            (known, before) = (entries, after);
        }
        assert!(states.len() > 4, "seed {seed}");
        for (id, change, state) in states.into_iter().rev() {
            let undone = user.run(&format!("kt undo {}", id.unwrap()));
            assert_eq!(
                undone.exit,
                i32::from(undone.err().contains("cannot restore")),
                "{}",
                undone.err()
            );
            assert_eq!(user.state(), state, "seed {seed}: {change}");
        }
    }
}

#[test]
fn an_undo_refuses_what_has_changed_since_and_can_be_undone() {
    let (user, _broker) = User::with_broker("--topic orders");
    let set = |ms| format!("kt configs alter --topic orders --add-config retention.ms={ms}");
    let retention = || user.succeed("kt configs describe --topic orders --jq '.[].value'");
    user.succeed(&set(5000));
    User::of(&user.servers).succeed(&set(6000));
    user.fail(
        "kt undo",
        "config retention.ms of topic orders was 5000 after the change, but is 6000 now",
    );
    assert_eq!(
        user.succeed("kt undo --force --dry-run"),
        "- config retention.ms of topic orders: 6000\n"
    );
    assert_eq!(retention(), "6000\n");
    user.succeed("kt undo --force");
    assert_eq!(retention(), "");
    user.fail("kt undo", "nothing to undo");
    user.fail("kt undo 1", "has already been undone");
    user.succeed("kt undo 2");
    assert_eq!(retention(), "6000\n");
    let log = user.succeed(r#"kt log --jq '.[] | "\(.id) \(.command) \(.status)"'"#);
    assert_eq!(log, "3 undo 2 done\n2 undo 1 undone\n1 configs alter done\n");

    user.succeed("kt topics create fresh && echo record | kt produce fresh");
    user.fail("kt undo", "topic fresh has records now");
    let (other, _broker) = User::with_broker("");
    user.fail(
        &format!("kt undo 4 --bootstrap-server {}", other.servers),
        "but this is cluster",
    );
    // The entry knows its cluster.
    user.succeed("unset KT_BOOTSTRAP_SERVER; kt undo --force");
    assert_eq!(user.succeed("kt topics list"), "orders\n");
}

#[test]
fn what_cannot_come_back_is_said_before() {
    let (user, _broker) = User::with_broker("--topic orders");
    user.succeed("seq 5 | kt produce orders && kt configs alter --topic orders --add-config retention.ms=-1");
    for (change, lost) in [
        (
            "delete-records orders --before-offset 2",
            "the deleted records of orders-0",
        ),
        (
            "topics alter orders -p 2",
            "the smaller number of partitions of topic orders",
        ),
    ] {
        assert!(
            user.run(&format!("kt {change}"))
                .err()
                .contains(&format!("cannot restore {lost}"))
        );
        user.fail("kt undo", lost);
    }
    user.succeed("kt topics delete orders");
    let undone = user.run("kt undo");
    assert!(
        undone
            .err()
            .contains("cannot restore the records and committed offsets of topic orders")
    );
    assert_eq!(
        undone.out(),
        "+ topic orders: 2 partitions, 1 replica, retention.ms=-1\n"
    );
    assert_eq!(user.succeed("kt undo"), "- config retention.ms of topic orders: -1\n");
}

#[test]
fn the_journal_has_no_secrets_and_nothing_of_scripts() {
    let (user, _broker) = User::with_broker("--topic orders");
    user.succeed(
        "kt install-links . && ./kafka-topics.sh --create --topic other --bootstrap-server $KT_BOOTSTRAP_SERVER",
    );
    assert!(!user.path(".local").exists());
    user.succeed("kt configs alter --user alice --add-config 'SCRAM-SHA-256=[password=hunter2]'");
    for key in ["listener.name.plaintext.ssl.key.password", "my.plugin.token"] {
        user.succeed(&format!("kt configs alter --broker 1 --add-config {key}=hunter2"));
    }
    assert_eq!(user.rows("kt log").len(), 3);
    assert_eq!(
        user.succeed("grep -rl hunter2 .local; stat -c %a .local/state/kt/journal/1.jsonl"),
        "600\n"
    );
    user.succeed("kt undo && kt undo && kt undo");
    assert_eq!(user.succeed("kt configs describe --broker 1 --jq length"), "0\n");
}

#[test]
fn parallel_and_killed_commands_are_noted_and_a_journal_is_not_needed() {
    let (user, broker) = User::with_broker("--control 127.0.0.1:0");
    user.succeed("for n in $(seq 12); do kt topics create t$n & done; wait");
    assert_eq!(user.succeed("kt log --jq 'map(.summary) | unique | length'"), "12\n");

    user.succeed("kt broker-ctl delay IncrementalAlterConfigs 60s");
    let mut killed = user.start("kt configs alter --topic t1 --add-config retention.ms=5000");
    let shows = || {
        user.succeed("kt configs describe --topic t1; kt log 13; true")
            .matches("5000")
            .count()
            > 0
    };
    crate::support::wait_until(super::LIMIT, "the change is noted", shows);
    killed.signal(libc::SIGKILL);
    killed.finish();
    user.succeed("kt broker-ctl heal");
    assert_eq!(user.rows("kt log -n 1")[0]["status"], "unconfirmed");
    user.succeed("kt undo");

    for unwritable in ["KT_JOURNAL=/dev/null/journal", "HOME="] {
        let done = user.run(&format!(
            "{unwritable} kt configs alter --topic t2 --add-config segment.ms={}000",
            unwritable.len()
        ));
        assert!(
            done.exit == 0 && done.err().contains("no journal can be created"),
            "{}",
            done.err()
        );
    }
    drop(broker);
}

#[test]
fn log_with_an_action_of_log_dirs_points_there() {
    let (user, _broker) = User::with_broker("--topic orders");
    for line in ["kt log --describe", "kt log describe"] {
        user.fail(line, "Did you mean: kt log-dirs");
    }
}

#[test]
fn a_reassignment_is_listed_as_running_until_it_has_ended() {
    let (user, broker) = User::with_broker(super::moves::THREE_NODES);
    let execute = "kt reassign-partitions execute --reassignment-json-file plan.json --additional --throttle";
    let statuses = r#"kt log --jq 'map(.status) | unique | join(" ")'"#;

    user.create_bulky("t", "1");
    user.write(
        "plan.json",
        r#"{"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [2]}]}"#,
    );
    user.succeed(&format!("{execute} 1k"));
    assert_eq!(user.rows("kt log")[0]["status"], "running");

    user.succeed(&format!("{execute} 1G"));
    crate::support::wait_until(super::LIMIT, "the move has ended", || {
        user.succeed(statuses) == "done\n"
    });

    drop(broker);
    user.warn("kt log", "are still moving");
}
