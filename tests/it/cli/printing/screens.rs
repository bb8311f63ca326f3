//! The screens of the main tools in a terminal of 80 columns. `KT_MANUAL_REFRESH=1` writes them to the snapshot.

use std::fs;

use fancy_regex::Regex;

use crate::support::terminal::{StartedBy, screen};
use crate::support::tests_dir;
use crate::support::user::User;

fn on_terminal(user: &User, line: &str) -> String {
    let command = user.command(&format!("{{ {line}; }} 2>&1"));

    screen(command, (80, 1000), StartedBy::Script)
}

#[test]
fn the_screens_are_as_in_the_snapshot() {
    let (user, _broker) = User::with_broker("--topic orders:1 --topic empty:1");
    user.succeed("seq 1583 | kt produce orders && kt groups reset billing -t orders --to-offset 3 --execute");

    let path = tests_dir("fixtures/screens.txt");
    let snapshot = fs::read_to_string(&path).unwrap();
    let topic_id = Regex::new(r"(?<![\w-])[\w-]{21}[AQgw](?![\w-])").unwrap();

    let mut screens = String::new();
    for line in snapshot.lines().filter_map(|line| line.strip_prefix("$ ")) {
        let shown = on_terminal(&user, &format!("NO_COLOR=1 {line}"));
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
