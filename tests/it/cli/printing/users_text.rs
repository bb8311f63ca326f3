//! Names that any client can choose stay text: on a terminal, in completions and in CSV.

use std::path::Path;
use std::process::Command;

use crate::support::broker::Broker;
use crate::support::kt;
use crate::support::process::kt_with;
use crate::support::terminal::{StartedBy, screen};

/// A broker with these groups, each of which has a record to read.
fn with_groups(home: &Path, groups: &[&str]) -> Broker {
    let broker = Broker::with_args(&["--topic", "t"]);
    let run = |words: &[&str], stdin: &[u8]| {
        let done = kt_with(home, Some(broker.bootstrap()), words, stdin);
        assert_eq!(done.exit, 0, "{}", done.err());
    };
    run(&["console-producer", "t"], b"1\n");
    for group in groups {
        // A name with a star is a pattern until a group has it.
        if group.contains('*') {
            run(&["consume", "t", "--group", group, "-n", "1"], b"");
        }

        run(
            &[
                "consumer-groups",
                "--reset-offsets",
                "--group",
                group,
                "--topic",
                "t",
                "--to-earliest",
                "--execute",
            ],
            b"",
        );
    }
    broker
}

/// A script for bash, in which `kt` reaches the broker.
fn bash(home: &Path, broker: &Broker, script: &str) -> Command {
    let mut command = Command::new("bash");
    command
        .args(["-c", &format!(r#"kt() {{ "$KT" "$@"; }}; {script}"#)])
        .current_dir(home)
        .env("KT", kt())
        .env("KT_CONFIG", home.join("config.toml"))
        .env("XDG_CACHE_HOME", home)
        .env("NO_COLOR", "1")
        .env("KT_BOOTSTRAP_SERVER", broker.bootstrap());
    command
}

#[test]
fn no_message_passes_control_characters_to_a_terminal() {
    const GROUP: &str = "billing\x1b]0;x\x07\u{9b}2J\r";
    let home = tempfile::tempdir().unwrap();
    let broker = with_groups(home.path(), &[GROUP]);
    for words in [
        "status",
        "status -o json",
        "consumer-groups --list",
        "consumer-groups --list -o kafka",
        "consumer-groups --list -o csv",
        r#"consumer-groups --describe --group "$GROUP""#,
        r#"consumer-groups --delete --group "no $GROUP""#,
        r#"topics --create --topic "$GROUP""#,
        r#"dump-log --files "$GROUP.log""#,
    ] {
        let mut command = bash(home.path(), &broker, &format!("kt {words} 2>&1"));
        command.env("GROUP", GROUP);
        let seen = screen(command, (200, 100), StartedBy::Script);
        assert!(seen.contains("billing"), "{words}: {seen:?}");
        assert!(
            !seen.replace(['\n', '\t'], "").contains(char::is_control),
            "{words}: {seen:?}"
        );
    }
    let piped = kt_with(
        home.path(),
        Some(broker.bootstrap()),
        &["consumer-groups", "--list"],
        b"",
    );
    assert_eq!(piped.out(), format!("{GROUP}\n"));
}

#[test]
fn bash_gets_a_completed_name_as_one_word() {
    let home = tempfile::tempdir().unwrap();
    let name = "x:$(touch made) `id`;*";
    let broker = with_groups(home.path(), &[name, "x:\ntouch made"]);
    // What is typed, the end of it that bash replaces, and the quote that bash closes.
    for (typed, word, quote) in [
        ("x", "x", ""),
        ("x:", "", ""),
        (r"x:\$\(t", r"\$\(t", ""),
        ("'x", "x", "'"),
        ("\"x", "x", "\""),
    ] {
        let script = r#"eval "$(kt completions bash)"
            COMP_LINE="kt consumer-groups --group $TYPED"; COMP_POINT=${#COMP_LINE}
            # A busy machine may miss the time that a completion has.
            for _ in {1..100}; do _kt_complete kt "$WORD"; [[ $COMPREPLY ]] && break; done
            for reply in "${COMPREPLY[@]}"; do eval "printf '[%s]' ${TYPED%"$WORD"}$reply$QUOTE"; done"#;
        let mut command = bash(home.path(), &broker, script);
        let output = command
            .envs([("TYPED", typed), ("WORD", word), ("QUOTE", quote)])
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), format!("[{name}]"), "{typed}");
    }
    assert!(!home.path().join("made").exists());
}

#[test]
fn a_csv_cell_is_no_formula() {
    let home = tempfile::tempdir().unwrap();
    let broker = with_groups(home.path(), &["=SUM(1+1)"]);
    let listed = kt_with(
        home.path(),
        Some(broker.bootstrap()),
        &["consumer-groups", "--list", "-o", "csv"],
        b"",
    );
    let listed = listed.out();
    assert!(
        listed.lines().any(|row| row.split(',').next() == Some("'=SUM(1+1)")),
        "{listed}"
    );
}
