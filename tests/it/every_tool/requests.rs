//! No verb asks a question twice before its change. On a distant cluster, each repetition would cost a round trip.

use std::collections::BTreeMap;

use kt_client::changes::is_change;
use kt_formats::wire::api::ApiKey;

use crate::support::user::User;

/// How often each API may be used, if more than once.
type Repetitions = &'static [(&'static str, usize)];

/// A partition's start and its end take a request each.
const EXTENTS: (&str, usize) = ("ListOffsets", 2);
/// A list of groups confirms its brokers in the same round trip.
const CONFIRMED_BROKERS: (&str, usize) = ("Metadata", 2);
/// Only an older version of the request has the permissions on a group of any type.
const GROUP_PERMISSIONS: (&str, usize) = ("DescribeGroups", 2);
/// The extent of the group's commit log, and the new offsets.
const OFFSETS_OF_RESET: (&str, usize) = ("ListOffsets", 3);
/// The brokers, whether ACLs hide topics, and the ids of the topics in which the group has offsets.
const TOPICS_OF_GROUP: (&str, usize) = ("Metadata", 3);
/// The start, the end and the last stable offset.
const RANGE: (&str, usize) = ("ListOffsets", 3);
/// The state of the destinations' directories, and the directory of each replica for the rollback plan.
const LOG_DIRS: (&str, usize) = ("DescribeLogDirs", 2);

const ROWS: &[(&str, Repetitions)] = &[
    ("kt topics list", &[]),
    ("kt topics --describe --topic t", &[]),
    ("kt topics create new", &[]),
    ("kt topics create t --if-not-exists", &[]),
    ("kt topics alter new --partitions 3", &[]),
    ("kt topics purge new", &[EXTENTS]),
    ("kt topics --delete --topic new", &[CONFIRMED_BROKERS]),
    ("kt configs describe t", &[]),
    ("kt configs get t retention.ms", &[]),
    ("kt configs set t segment.ms=7200000", &[]),
    ("kt configs unset t segment.ms", &[]),
    ("kt consumer-groups --list", &[CONFIRMED_BROKERS]),
    ("kt consumer-groups --describe --group g", &[]),
    (
        "kt groups reset g --topic t --to-earliest --execute",
        &[GROUP_PERMISSIONS, OFFSETS_OF_RESET],
    ),
    ("kt groups delete-offsets g --topic t", &[EXTENTS]),
    ("kt groups delete h", &[EXTENTS, TOPICS_OF_GROUP]),
    ("kt delete-records --topic t --before-offset 1", &[EXTENTS]),
    ("kt acls add --allow-principal User:a --operation Read --topic t", &[]),
    ("kt reassign-partitions --list", &[]),
    (
        "kt reassign-partitions --execute --reassignment-json-file plan",
        &[LOG_DIRS],
    ),
    ("echo k:v | kt produce t -K :", &[]),
    ("kt consume t -n 1", &[RANGE]),
];

/// Counts the requests that `-v` has logged before the first change.
fn count_reads(log: &str) -> BTreeMap<&str, usize> {
    let changes: Vec<_> = (0..i16::from(i8::MAX))
        .filter(|key| is_change(*key))
        .filter_map(|key| Some(format!("{:?}", ApiKey::try_from(key).ok()?)))
        .collect();

    let requests = log
        .lines()
        .filter_map(|line| line.split_once(" > ")?.1.split(' ').next());
    let mut counts = BTreeMap::new();
    for api in requests.take_while(|api| !changes.iter().any(|change| change == api)) {
        *counts.entry(api).or_default() += 1;
    }
    counts
}

#[test]
fn no_verb_asks_twice() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 9 | kt produce t && kt consume t -g g -n 9 && kt consume t -g h -n 9");
    user.write(
        "plan",
        r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}"#,
    );

    let mut faults = Vec::new();
    for (line, repetitions) in ROWS {
        let outcome = user.run(&format!("{line} -v"));
        let log = outcome.err();
        assert_eq!(outcome.exit, 0, "{line}: {log}");

        let counts = count_reads(&log);
        assert!(counts.contains_key("Metadata"), "{line}: {log}");

        for (api, count) in counts {
            let allowed = repetitions.iter().find(|(repeated, _)| *repeated == api);
            if count > allowed.map_or(1, |(_, limit)| *limit) {
                faults.push(format!("{line}: {api} was sent {count} times"));
            }
        }
    }
    assert_eq!(faults, [""; 0]);
}
