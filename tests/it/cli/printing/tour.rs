//! `kt tour` on a terminal.

use std::path::Path;
use std::process::Command;

use crate::support::kt;
use crate::support::session::Session;

fn tour(words: &[&str], temp: &Path) -> Session {
    let mut command = Command::new(kt());
    command
        .arg("tour")
        .args(words)
        .env("TMPDIR", temp)
        .env("KT_CONFIG", temp.join("none.toml"));
    Session::start(command)
}

#[test]
fn the_tour_shows_tables_and_records() {
    let temp = tempfile::tempdir().expect("a temp dir");
    let mut session = tour(&["--all"], temp.path());
    let seen = session.wait_for("# Ran ");
    assert_eq!(session.finish(), Some(0));
    for shown in ["LEADER", "OFFSET", "cheese"] {
        assert!(seen.contains(shown), "{shown}: {seen}");
    }
    for tool in [
        "topics",
        "configs",
        "console-producer",
        "console-consumer",
        "consumer-groups",
        "reassign-partitions",
        "delete-records",
        "dump-log",
        "perf-test",
    ] {
        assert!(seen.contains(&format!("$ kt {tool} ")), "{tool}: {seen}");
    }
    for left_out in ["PartitionCount:", "usable:"] {
        assert!(!seen.contains(left_out), "{left_out}: {seen}");
    }
}

#[test]
fn ctrl_c_leaves_no_data_behind() {
    for (words, moment) in [(&[][..], "Press Enter"), (&["--all"], "$ kt perf-test producer")] {
        let temp = tempfile::tempdir().expect("a temp dir");
        let has_data = || {
            let mut entries = temp.path().read_dir().expect("a directory").flatten();
            entries.any(|entry| entry.file_name().to_string_lossy().starts_with("kt-tour-"))
        };
        let mut session = tour(words, temp.path());
        session.wait_for(moment);
        assert!(has_data());
        session.press("\x03");
        assert_eq!(session.finish(), Some(130), "{moment}");
        assert!(!has_data(), "{moment}");
    }
}
