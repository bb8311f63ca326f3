//! The commands, options, JSON fields and Cargo features of the last release are still there.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use crate::support::process::run_kt;
use crate::support::{root, tests_dir};

/// For each command its options and its fields as `name:type`, and for each package its features.
type Interface = BTreeMap<String, BTreeSet<String>>;

/// What has gone on purpose. The changelog has the upgrade step for each.
const REMOVED: &[&str] = &[
    // These and the options of dump-log are still taken. They have no effect, so no page shows them.
    "kt context add -v",
    "kt context edit -v",
    "kt dead-letters --overwrite-newer",
    "kt dead-letters list --overwrite-newer",
    "kt dead-letters resend --overwrite-newer",
    "kt dump-log --wait",
    "kt dump-log --yes",
    "kt dump-log -y",
    "kt reassign-partitions cancel --of-topic",
    "package kt broker",
    "package kt client",
];

fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap_or_else(|e| panic!("{}: {e}", file.display()))
}

fn entries(dir: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(dir).expect("a directory");
    entries.map(|entry| entry.expect("an entry").path())
}

/// The bold words of a man page's synopsis are the command and its options.
fn add_options(interface: &mut Interface, page: &str) {
    let page = page.replace(r"\-", "-");
    let mut lines = page.lines().skip_while(|line| *line != ".SH SYNOPSIS");
    let bold = lines.nth(1).expect("a synopsis").split(r"\fB").skip(1);
    let mut words = bold.map(|rest| rest.split_once(r"\fR").expect("the end of a word").0.trim().to_owned());
    let command = words.next().expect("a command");
    interface.entry(command).or_default().extend(words);
}

/// docs/output.md has tables of fields for each command, or names an earlier command with the same.
fn add_fields(interface: &mut Interface, page: &str) {
    let mut fields = Interface::new();
    for section in page.split("\n## `").skip(1) {
        let (command, text) = section.split_once('`').expect("a command");
        let mut own = BTreeSet::new();
        for line in text.lines() {
            if let Some(other) = line.strip_prefix("The same as `") {
                own.extend(fields[other.trim_end_matches(['`', '.'])].iter().cloned());
            } else if let Some((name, rest)) = line.strip_prefix("| `").and_then(|row| row.split_once("` | ")) {
                own.insert(format!("{name}:{}", rest.split_once(" |").expect("a type").0));
            }
        }
        interface.entry(command.to_owned()).or_default().extend(own.clone());
        fields.insert(command.to_owned(), own);
    }
}

fn add_features(interface: &mut Interface, manifest: &str) {
    let name = manifest.split('"').nth(1).expect("the name comes first");
    let section = manifest.lines().skip_while(|line| *line != "[features]").skip(1);
    let lines = section.take_while(|line| !line.starts_with('['));
    let features = lines.filter_map(|line| Some(line.split_once(" = [")?.0.to_owned()));
    interface.insert(format!("package {name}"), features.collect());
}

fn current() -> Interface {
    let dir = tempfile::tempdir().expect("a temp dir");
    let done = run_kt(&["generate", dir.path().to_str().expect("a path in UTF-8")], b"");
    assert_eq!(done.exit, 0, "{}", done.err());
    let mut interface = Interface::new();
    entries(&dir.path().join("man")).for_each(|page| add_options(&mut interface, &read(&page)));
    add_fields(&mut interface, &read(&dir.path().join("docs/output.md")));
    for package in [".", "src/broker", "src/client", "src/formats", "src/schemas"] {
        add_features(&mut interface, &read(&root().join(package).join("Cargo.toml")));
    }
    interface
}

/// Returns what a snapshot has and `interface` lacks.
fn gone(snapshot: &str, interface: &Interface) -> Vec<String> {
    let (mut owner, mut gone) = ("", Vec::new());
    for line in snapshot.lines() {
        if !line.starts_with(' ') {
            owner = line;
            gone.extend((!interface.contains_key(owner)).then(|| owner.to_owned()));
        } else if let Some(offered) = interface.get(owner) {
            let words = line.split_whitespace();
            let missing = words.filter(|&old| !offered.contains(old));
            gone.extend(missing.map(|old| format!("{owner} {old}")));
        }
    }
    gone
}

#[test]
#[cfg_attr(not(feature = "schemas"), ignore = "needs the feature schemas")]
fn nothing_of_the_last_release_is_gone() {
    let snapshot = read(&tests_dir("releases/10cb5ab3/interface.txt"));

    assert_eq!(gone(&snapshot, &current()), REMOVED);
}

#[test]
fn a_missing_command_option_or_field_is_noticed() {
    let snapshot = "kt topics\n  --list --lost topic:string topic:number\nkt lost\n  --list\n";
    let lost = ["kt topics --lost", "kt topics topic:number", "kt lost"];
    assert_eq!(gone(snapshot, &current()), lost);
}

#[test]
#[ignore = "writes tests/releases/$KT_RELEASE/interface.txt"]
fn record() {
    let release = std::env::var("KT_RELEASE").expect("KT_RELEASE, the name of a release");
    let mut text = String::new();
    for (owner, words) in current() {
        writeln!(text, "{owner}").expect("a string grows");
        for line in Vec::from_iter(words).chunks(5) {
            writeln!(text, "  {}", line.join(" ")).expect("a string grows");
        }
    }
    let dir = tests_dir("releases").join(release);
    fs::create_dir_all(&dir).expect("a directory");
    fs::write(dir.join("interface.txt"), text).expect("a file");
}
