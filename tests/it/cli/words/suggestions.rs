//! A suggestion is right, or absent.

use crate::support::in_parallel;
use crate::support::user::User;

/// Wrong command lines, each with a text that the suggested line prints.
const GUESSES: &[(&str, &str)] = &[
    ("kt topics alter grown 3 --json", r#""partition_count": 3"#),
    ("kt topics lsit", "orders"),
    ("kt tpoics list", "orders"),
    ("kt topics orders", "Topic: orders"),
    ("kt topics create typo --partitoins 2 --json", r#""partition_count": 2"#),
    ("kt create-topic dashed", "Created topic dashed."),
    ("kt list-topics -o csv", "orders"),
    ("kt describe topic orders", "Topic: orders"),
    ("kt topic consume orders -n 1", "101"),
    ("kt topics purge trimmed -p 0", "low_watermark: 0"),
    ("kt configs descibe orders", "configs for topic orders"),
    ("kt consumer-groups billing", "orders"),
    ("kt group seek billing --to start", "orders"),
    ("kt consumer-groups reset-offsets billing --to-earlyest", "orders"),
    ("kt console-consumer orders --lats 1", "110"),
    ("kt delete-records trimmed --offset 0", "low_watermark: 0"),
    ("kt reassign-partitions lsit", "No partition reassignments"),
    ("kt perf-test prodcuer trimmed2 -n 1", "1 records sent"),
];

fn suggested(stderr: &str) -> Option<&str> {
    let after_mark = |line| {
        ["Did you mean: ", " is a name: "]
            .iter()
            .find_map(|mark| str::split_once(line, mark))
    };

    stderr.lines().find_map(after_mark).map(|(_, command)| command)
}

#[test]
fn every_suggested_command_does_what_was_meant() {
    let (user, _broker) = User::with_broker("--topic orders:1 --topic grown:1 --topic trimmed:1 --topic trimmed2:1");
    user.succeed("seq 101 110 | kt produce orders && kt groups reset billing -t orders --to-offset 3 --execute");

    in_parallel(GUESSES, 4, |(wrong, printed)| {
        let stderr = user.fail(wrong, "");
        let command = suggested(&stderr).unwrap_or_else(|| panic!("{wrong}: {stderr}"));

        let stdout = user.succeed(command);
        assert!(stdout.contains(printed), "{wrong} -> {command}: {stdout}");
    });
}

#[test]
fn an_unknown_word_gets_what_describes_it_and_nothing_that_only_looks_similar() {
    let user = User::of("");

    for (line, hint, wrong) in [
        ("topics create t --retention 7d", "--config KEY=VALUE", "--partitions"),
        (
            "topics describe --all",
            "--all is an option of 'kt configs describe'",
            "--unavailable",
        ),
        ("groups reset g --to-timestamp 5", "--to-datetime TIME", "--to-latest"),
        ("groups reset g --to-oldest", "--to-earliest", "--to-latest"),
        ("topics delete-config t", "no action 'delete-config'", "Did you mean"),
        ("topics rename a b", "kt help tools/topics", "Did you mean"),
        ("topics list --partitoins 3", "no option --partitoins", "Did you mean"),
        (
            "consumer-groups --lag --group g",
            "kt consumer-groups describe",
            "delete:",
        ),
        (
            "perf-test --topic t --record-size 10",
            "kt perf-test producer",
            "perf-test consumer",
        ),
        ("delete-topic t", "kt topics delete t", "delete-records"),
    ] {
        let stderr = user.fail(&format!("kt {line}"), hint);
        assert!(!stderr.contains(wrong), "{line}: {stderr}");
    }
}
