//! Every tool on older releases: it works, or it names the release that it needs.

use kt::broker::Release;

use super::Cluster;
use crate::support::{Outcome, is_nightly};

/// Tools that work on files or processes.
const WITHOUT_CLUSTER: &[&str] = &[
    // These take their clusters from a file, and have tests of their own.
    "connect-distributed",
    "connect-internal-topics",
    "connect-mirror-maker",
    "connect-plugin-path",
    "connect-standalone",
    "kafka-dump-log",
    "kafka-jmx",
    "kafka-metadata-shell",
    "kafka-server-start",
    "kafka-server-stop",
    "kafka-storage",
];

/// A row of sweep.txt, which explains the columns.
struct Line<'a> {
    needs: &'a str,
    command: &'a str,
    output: &'a str,
}

fn lines(table: &str) -> impl Iterator<Item = Line<'_>> {
    let rows = table.lines().filter(|row| !row.is_empty() && !row.starts_with('#'));
    rows.map(|row| match row.split('|').map(str::trim).collect::<Vec<_>>()[..] {
        [needs, command, output] => Line { needs, command, output },
        _ => panic!("not three columns: {row}"),
    })
}

/// sweep.txt, and the tools for schemas with their registry.
fn table(registry_port: u16) -> String {
    let mut table = include_str!("sweep.txt").to_owned();
    let schemas = [
        ("avro", r#"{"type":"long"}"#, "7"),
        ("json-schema", r#"{"type":"number"}"#, "7"),
        (
            "protobuf",
            r#"syntax="proto3";message/**/M{int32/**/n=1;}"#,
            r#"{"n":7}"#,
        ),
    ];
    for (format, schema, value) in schemas.into_iter().filter(|_| cfg!(feature = "schemas")) {
        let common = format!("--topic {format} --property schema.registry.url=http://127.0.0.1:{registry_port}");
        table += &format!(
            "- | topics create {format} --partitions 1 --replication-factor 1 |\n\
             - | {format}-console-producer {common} --property value.schema={schema} < {value} |\n\
             - | {format}-console-consumer {common} --from-beginning --max-messages 1 --timeout-ms 30000 | {value}\n"
        );
    }
    table
}

impl Line<'_> {
    /// The release that the command asks for on `release`, if that is too old.
    fn asks_for(&self, release: Release) -> Option<&str> {
        let mut steps = self.needs.split(',').filter(|step| *step != "-");
        steps.find(|step| release < step.parse().expect("a release"))
    }

    fn is_met_by(&self, done: &Outcome, release: Release) -> bool {
        let (printed, advice) = (done.out() + &done.err(), "This needs Kafka");
        let as_expected = match (self.asks_for(release), self.output.strip_prefix("! ")) {
            (Some(needed), _) => done.exit == 1 && done.err().contains(&format!("{advice} {needed} or later")),
            (None, Some(error)) => done.exit == 1 && printed.contains(error) && !printed.contains(advice),
            (None, None) => done.exit == 0 && done.out().contains(self.output) && !printed.contains(advice),
        };
        as_expected && !printed.contains("cannot encode")
    }
}

fn sweep(release: &str) {
    let registry_port = crate::support::free_port_range(1);
    // A registry needs Kafka 2.8, so it has a cluster of its own.
    let _registry = cfg!(feature = "schemas").then(|| Cluster::start(&format!("--schema-registry={registry_port}")));
    let cluster = Cluster::start(&format!(
        "--as-version {release} --override super.users=User:ANONYMOUS \
         --override authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    ));
    let table = table(registry_port);
    let failures = lines(&table).filter_map(|line| {
        let done = cluster.run(line.command);
        let is_met = line.is_met_by(&done, release.parse().expect("a release"));
        (!is_met).then(|| {
            format!(
                "$ kt {}\n{}{}exit {}\n",
                line.command,
                done.out(),
                done.err(),
                done.exit
            )
        })
    });
    let failures: Vec<String> = failures.collect();
    assert!(failures.is_empty(), "on {release}:\n{}", failures.join("\n"));
}

#[test]
fn every_tool_that_connects_is_swept() {
    let table = table(0);
    for tool in crate::support::scripts().filter(|tool| !WITHOUT_CLUSTER.contains(&tool.script)) {
        let is_swept = lines(&table).any(|line| {
            line.command
                .split(' ')
                .zip(tool.names[0].split(' '))
                .all(|(a, b)| a == b)
        });
        let is_left_out = !cfg!(feature = "schemas") && tool.names[0].contains("-console-");
        assert!(is_swept || is_left_out, "sweep.txt has no line for {}", tool.names[0]);
    }
}

#[kt_needs::time]
#[test]
fn on_2_1() {
    sweep("2.1");
}

#[kt_needs::time]
#[test]
fn on_2_8() {
    sweep("2.8");
}

#[kt_needs::time]
#[test]
fn on_3_7() {
    sweep("3.7");
}

#[kt_needs::time]
#[test]
fn on_4_0() {
    sweep("4.0");
}

/// Shows that every line works once nothing is missing.
#[test]
fn on_the_newest() {
    sweep(&kt::broker::Release::newest().to_string());
}

#[test]
fn on_all_other_releases_in_nightly_runs() {
    if is_nightly() {
        let others = "2.2 2.3 2.4 2.5 2.6 2.7 3.0 3.1 3.2 3.3 3.4 3.5 3.6 3.8 3.9 4.1 4.2";
        others.split(' ').for_each(sweep);
    }
}

/// Real brokers reject a type of resource that they do not know. Here, a fault does.
#[test]
fn a_rejected_type_of_resource_names_its_release_only_on_older_ones() {
    for (release, is_named) in [("3.6", true), ("4.0", false)] {
        let cluster = Cluster::start(&format!("--as-version {release}"));
        cluster.succeed("broker-ctl fail IncrementalAlterConfigs INVALID_REQUEST");
        for (line, needed) in [
            (
                "configs alter --group g --add-config consumer.session.timeout.ms=50000",
                "4.0",
            ),
            ("client-metrics --alter --name m --interval 5000", "3.7"),
        ] {
            let done = cluster.run(line);
            let names = done.err().contains(&format!("This needs Kafka {needed} or later"));
            assert_eq!((done.exit, names), (1, is_named), "{line} on {release}: {}", done.err());
        }
    }
}
