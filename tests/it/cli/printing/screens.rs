//! The screens of the main tools in a terminal of 80 columns. `KT_MANUAL_REFRESH=1` writes them to the snapshot.

use std::collections::BTreeSet;
use std::fs;

use chrono::{TimeDelta, Utc};
use fancy_regex::Regex;
use serde_json::json;

use crate::support::broker::Broker;
use crate::support::session::Session;
use crate::support::terminal::{StartedBy, screen};
use crate::support::user::{LIMIT, User};
use crate::support::{tests_dir, wait_until};

fn on_terminal(user: &User, line: &str) -> String {
    let command = user.command(&format!("{{ {line}; }} 2>&1"));

    screen(command, (80, 1000), StartedBy::Script)
}

#[test]
fn the_screens_are_as_in_the_snapshot() {
    let (user, _broker) = User::with_broker("--topic orders:1 --topic empty:1");
    user.succeed("seq 1583 | kt produce orders && kt groups reset billing -t orders --to-offset 3 --execute");

    compare_with_snapshot(&user, "fixtures/screens.txt");
}

#[test]
fn real_names_and_large_offsets_are_as_in_the_snapshot() {
    const CARDS: &str = "com.example.payments.card-authorized.events.v1";
    const PAYMENTS: &str = "com.example.payments.authorized.v1";

    // The name of a segment is its first offset.
    let files = User::of("");
    files.succeed(&format!(
        r#"kt dev --data-dir data --topic {CARDS}:50 --topic {PAYMENTS}:3 -- true &&
           for file in data/com.*/0*; do mv "$file" "${{file%/*}}/00000000009876543210.${{file##*.}}"; done"#
    ));
    let broker = Broker::on(&files.path("data"), &[]).unwrap();
    let user = User::of(broker.bootstrap());

    let timestamp = (Utc::now() - TimeDelta::minutes(50 * 60 + 10)).timestamp_millis();
    let records = (0..1200).map(|n| json!({"value": "v", "partition": n % 2, "timestamp": timestamp}));
    user.write(
        "records",
        records.map(|record| record.to_string()).collect::<Vec<_>>().join("\n"),
    );
    user.succeed(&format!("kt produce {PAYMENTS} --input-format jsonl < records"));
    user.succeed(&format!(
        "kt groups reset com.example.billing.invoice-writer.prod -t {PAYMENTS} --to-earliest --execute &&
         kt groups reset zeta-fraud-detection -t {CARDS} --to-earliest --execute &&
         kt groups reset audit -t {PAYMENTS} --to-latest --execute"
    ));

    compare_with_snapshot(&user, "fixtures/screens-real-names.txt");
}

#[test]
fn scripts_get_the_figures_of_the_screen() {
    let (user, _broker) = User::with_broker("--topic orders:13");
    user.succeed("seq 4711 | kt produce orders -p 0 && kt groups reset billing -t orders --to-offset 3 --execute");

    let words = |text: &str| -> BTreeSet<String> {
        let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-');
        words.map(str::to_owned).collect()
    };
    // Sizes and times have units on the screen.
    let with_unit = Regex::new(r"[\d.]+ [KM]?i?B|total lag: \d+").unwrap();

    for line in [
        "topics list orders",
        "topics describe orders",
        "topics describe orders --topics-with-overrides",
        "configs describe --entity-type topics",
        "groups list",
        "groups describe billing",
        "groups describe billing --state",
        "groups reset billing --to-latest",
        "delete-records orders --before-offset -1 --dry-run",
        "brokers list",
    ] {
        let shown = screen(
            user.command(&format!("NO_COLOR=1 kt {line} 2> /dev/null")),
            (200, 1000),
            StartedBy::Script,
        );
        let shown = words(&with_unit.replace_all(&shown, ""));

        for format in ["table", "json", "csv"] {
            let printed = words(&user.succeed(&format!("kt {line} -o {format}")));

            for word in shown.difference(&printed) {
                let is_figure = word.parse::<i64>().is_ok();
                let is_heading =
                    word.len() > 2 && word.chars().all(|letter| letter.is_ascii_uppercase() || letter == '-');
                let is_required = is_figure || (is_heading && format == "table");

                assert!(!is_required, "{line} -o {format}: {word}");
            }
        }
    }
}

#[test]
fn topics_have_their_records_and_their_last_write() {
    let (user, _broker) = User::with_broker("--topic orders:2:1:retention.ms=-1 --topic unused:1");
    let records = [
        (0, 1_700_000_000_000_i64),
        (1, 1_700_000_009_000),
        (1, 1_700_000_005_000),
    ];
    let lines =
        records.map(|(partition, time)| json!({"value": "v", "partition": partition, "timestamp": time}).to_string());
    user.write("records", lines.join("\n"));
    user.succeed(
        "kt produce orders --input-format jsonl < records && kt groups reset g -t orders --to-latest --execute",
    );

    assert_eq!(
        user.succeed(
            "kt topics list orders unused --jq '.[] | [.partition_count, .records, .last_write_ms, .retention_ms]'"
        ),
        "[2,3,1700000009000,-1]\n[1,0,null,604800000]\n"
    );
    assert_eq!(
        user.succeed(
            "kt topics describe orders --jq '.[] | [.end_offset, .topic_records, .topic_last_write_ms, .groups]'"
        ),
        "[1,3,1700000009000,[\"g\"]]\n[2,3,1700000009000,[\"g\"]]\n"
    );
}

#[test]
fn a_group_has_a_total_lag_although_a_partition_lacks_a_commit() {
    const CLIENT_ID: &str = "invoice-writer-in-eu-west-1";

    let (user, _broker) = User::with_broker("--topic orders:2");
    user.succeed("seq 7 | kt produce orders -p 0 && kt groups reset g -t orders:0 --to-offset 2 --execute");
    let stopped = on_terminal(&user, "NO_COLOR=1 kt groups describe g");
    assert!(stopped.contains("total lag: 5, without 1 partition"), "{stopped}");

    let mut consumer = user.start(&format!(
        "kt console-consumer orders -g g -X enable.auto.commit=false -X client.id={CLIENT_ID} >&2"
    ));
    consumer.wait_for("7");

    let shown = on_terminal(&user, "NO_COLOR=1 kt groups describe g");
    assert_eq!(shown.matches(CLIENT_ID).count(), 2, "{shown}");
    assert!(
        shown.ends_with("total lag: 5, without 1 partition whose lag is unknown\n"),
        "{shown}"
    );
}

#[test]
fn a_group_without_commits_has_its_columns() {
    let (user, _broker) = User::with_broker("--topic orders:1");
    user.succeed("echo first | kt produce orders");
    let mut consumer = user.start("kt console-consumer orders -g new --from-beginning -X enable.auto.commit=false >&2");
    consumer.wait_for("first");

    let shown = on_terminal(&user, "NO_COLOR=1 kt groups describe new");
    assert!(shown.contains("PARTITION  OFFSET  END  LAG  MEMBER  "), "{shown}");
}

#[test]
fn a_running_group_has_one_row_for_each_partition_in_order() {
    let (user, _broker) = User::with_broker("--topic orders:5");
    let _members = ["a", "b"].map(|name| user.start(&format!("kt consume orders -g billing -X client.id={name}")));
    wait_until(LIMIT, "both members have partitions", || {
        let owners = user.run("kt groups describe billing --jq 'map(.client_id) | unique | join(\"\")'");
        owners.out() == "ab\n"
    });

    let shown = on_terminal(&user, "NO_COLOR=1 kt groups describe billing");
    let (title, table) = shown.split_once('\n').unwrap();
    let rows: Vec<Vec<_>> = table
        .lines()
        .skip(1)
        .take_while(|row| !row.starts_with("total lag"))
        .map(|row| row.split_whitespace().collect())
        .collect();

    assert_eq!(title, "group: billing  topic: orders");
    assert_eq!(rows.iter().map(|row| row[0]).collect::<String>(), "01234", "{shown}");
    assert!(
        rows.iter().all(|row| row.contains(&"a") || row.contains(&"b")),
        "{shown}"
    );
}

#[test]
fn a_consumer_that_waits_says_why_it_has_printed_nothing() {
    let (user, _broker) = User::with_broker("--topic orders:1");
    user.succeed("seq 3 | kt produce orders && kt groups reset billing -t orders --to-latest --execute");

    for (options, reason) in [
        (
            "-g billing --from-beginning",
            "kt groups reset billing --topic orders --to-earliest --execute",
        ),
        (
            "--from-time 2100-01-01T00:00:00Z",
            "No record is as new as 2100-01-01T00:00:00Z",
        ),
    ] {
        Session::start(user.command(&format!("kt console-consumer orders {options}"))).wait_for(reason);
    }
}

#[test]
fn a_group_that_starts_at_the_first_record_gets_no_note() {
    let (user, _broker) = User::with_broker("--topic orders:1 --topic other:1");
    user.succeed("seq 5 | kt produce orders && kt delete-records orders --before-offset 2");

    for group in ["", "-g fresh"] {
        let line = format!("kt console-consumer orders {group} --from-beginning -n 3");
        let shown = on_terminal(&user, &line);
        assert!(!shown.contains("resumes"), "{shown}");
    }

    // The advice must not rewind the group in other topics.
    user.succeed("kt groups reset billing -t orders -t other --to-latest --execute");
    let consumer = user.command("kt console-consumer --include 'ord.*' -g billing --from-beginning");
    Session::start(consumer).wait_for("kt groups reset billing --topic orders --to-earliest");
}

#[test]
fn a_cordon_is_shown() {
    let (user, _broker) = User::with_broker("--nodes 2");
    assert!(!on_terminal(&user, "kt brokers list; kt status").contains("cordon"));

    user.succeed("kt configs set --broker 2 'cordoned.log.dirs=*'");
    wait_until(LIMIT, "the status has the cordon", || {
        user.succeed("kt status").contains("Broker 2 is cordoned")
    });

    let shown = on_terminal(&user, "NO_COLOR=1 kt brokers list");
    let marks: Vec<_> = shown.lines().map(|row| row.ends_with("cordoned")).collect();
    assert_eq!(marks, [false, false, true], "{shown}");
}

#[test]
fn a_deletion_that_has_asked_does_not_warn_again() {
    let (user, _broker) = User::with_broker("--topic orders:2");
    user.succeed("seq 3 | kt produce orders");

    let mut session = Session::start(user.command("kt topics purge orders"));
    session.wait_for("This cannot be undone. Continue?");
    session.press("y\n");

    let rest = session.wait_for("'kt log 1'\r\n");
    assert!(!rest.contains("undo"), "{rest}");
}

fn compare_with_snapshot(user: &User, file: &str) {
    let path = tests_dir(file);
    let snapshot = fs::read_to_string(&path).unwrap();
    let topic_id = Regex::new(r"(?<![\w-])[\w-]{21}[AQgw](?![\w-])").unwrap();
    // It depends on how the producer has filled its batches.
    let size = Regex::new(r"\d\d\.\d KiB").unwrap();

    let mut screens = String::new();
    for line in snapshot.lines().filter_map(|line| line.strip_prefix("$ ")) {
        let shown = on_terminal(user, &format!("NO_COLOR=1 {line}"));
        let shown = size.replace_all(&shown, "(a size)");
        screens += &format!("$ {line}\n{}\n", topic_id.replace_all(&shown, "(the id of the topic) "));
    }

    if std::env::var_os("KT_MANUAL_REFRESH").is_some() {
        return fs::write(path, screens).unwrap();
    }
    for (shown, expected) in screens.split("\n$ ").zip(snapshot.split("\n$ ")) {
        assert_eq!(shown, expected);
    }
}

#[test]
fn only_a_terminal_gets_labels_and_they_obey_no_color() {
    let user = User::of("");
    let line = "kt topics list --frobnicate";

    assert_eq!(
        on_terminal(&user, line),
        "\x1b[1;31merror:\x1b[0m there is no option --frobnicate\n\x1b[1;36mhint:\x1b[0m Try 'kt topics list --help'.\n"
    );
    assert_eq!(
        on_terminal(&user, &format!("NO_COLOR=1 {line}")),
        "error: there is no option --frobnicate\nhint: Try 'kt topics list --help'.\n"
    );
    assert_eq!(
        user.run(line).err(),
        "there is no option --frobnicate\nTry 'kt topics list --help'.\n"
    );
}

#[test]
fn a_script_has_no_labels_on_a_terminal() {
    let user = User::of("");
    user.succeed("kt install-links bin");

    let shown = on_terminal(&user, "kafka-topics.sh --frobnicate");
    assert!(shown.starts_with("frobnicate is not a recognized option\n"), "{shown}");
}
