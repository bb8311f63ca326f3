//! Keeps a new consumer or writer from staying out of the table.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::table::ROWS;
use crate::support::root;

/// How code begins to follow a topic, or to write to one.
const STARTS: [&str; 7] = [
    "Consumer::assigned(",
    "Consumer::in_group(",
    "Consumer::with_admin(",
    "WorkGroup::join(",
    "partitions.follow(",
    "Producer::start(",
    ".start_producer(",
];

/// What the releases have offered besides. These know no events, and retry nothing.
const DETOURS: [&str; 6] = [
    "Fetcher::start",
    "Member::join",
    "Reader::follow",
    "Subscription::join",
    "admin.produce(",
    ".produce_as(",
];

/// Those that no numbered records can pass through, and why.
const WITHOUT_A_ROW: [(&str, &str); 16] = [
    (
        "extras/chaos/client.rs",
        "it writes only to clusters of its own; see cli::chaos",
    ),
    (
        "extras/commands/datagen/mod.rs",
        "it takes no input, and makes its records up",
    ),
    ("extras/datagen/demo/mod.rs", "it makes its records up"),
    ("extras/datagen/demo/consumers.rs", "it makes its dead letters up"),
    (
        "extras/console/team/audit.rs",
        "it writes only its own events; see console::team",
    ),
    (
        "extras/pipeline/expect/watch.rs",
        "it prints a verdict, and no records; see pipeline::expect",
    ),
    (
        "extras/pipeline/dead_letters/resend.rs",
        "it ends with the letters of its plan; see pipeline::dead_letters",
    ),
    ("perf/round_trip.rs", "it reads only what it has just written"),
    ("perf/member.rs", "it prints no records"),
    (
        "perf/workload/resources.rs",
        "it writes only markers, to topics of its own; see cli::perf::workloads",
    ),
    (
        "records/commit_log.rs",
        "it reads __consumer_offsets, which only brokers write",
    ),
    ("changes/writes/admission.rs", "it hands its producers to a writer"),
    ("changes/writes/gate.rs", "its producer only creates the topic"),
    ("records/reader.rs", "it is a release's wrapper of the consumer"),
    (
        "schemas/registry/topic/claim.rs",
        "there is one _schemas in a cluster; see registry::cluster",
    ),
    (
        "schemas/registry/topic/reader.rs",
        "there is one _schemas in a cluster; see registry::cluster",
    ),
];

fn sources(dir: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(dir).expect("a directory");
    let paths = entries.map(|entry| entry.expect("an entry").path());
    let below = |path: PathBuf| if path.is_dir() { sources(&path) } else { vec![path] };
    let is_rust = |path: &PathBuf| path.extension().is_some_and(|extension| extension == "rs");
    paths.flat_map(below).filter(is_rust).collect()
}

/// The files above the client that have one of these texts.
pub fn files_with(texts: &[&str]) -> BTreeSet<String> {
    let src = root().join("src");
    let mut found = BTreeSet::new();
    for path in sources(&src) {
        let name = path.strip_prefix(&src).expect("a path below src").to_string_lossy();
        let is_exempt = ["client/", "broker/", "testing/"]
            .iter()
            .any(|dir| name.starts_with(dir));
        let code = std::fs::read_to_string(&path).expect("a text");
        if !is_exempt && texts.iter().any(|text| code.contains(text)) {
            found.insert(name.into_owned());
        }
    }
    found
}

#[test]
fn every_consumer_and_writer_has_a_row() {
    let in_rows = ROWS.iter().flat_map(|row| row.files);
    let listed = in_rows.chain(WITHOUT_A_ROW.iter().map(|(file, _)| file));
    assert_eq!(files_with(&STARTS), listed.map(ToString::to_string).collect());
}

#[test]
fn nothing_goes_around_the_consumer_and_the_producer() {
    assert_eq!(files_with(&DETOURS), BTreeSet::new());
}
