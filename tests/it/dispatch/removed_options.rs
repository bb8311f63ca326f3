//! The options that only earlier releases of Kafka had.

use kt_frame::dispatch::registry::find_script;
use kt_frame::dispatch::removed::Fate::Renamed;
use kt_frame::dispatch::removed::*;
use kt_frame::dispatch::tokens;

fn today(line: &str) -> String {
    let mut words = line.split(' ').map(str::to_owned);
    let tool = find_script(&words.next().unwrap()).unwrap();
    let updated = update(tool, &words.collect::<Vec<_>>());
    updated.map_or_else(|e| e.to_string(), |updated| updated.arguments.join(" "))
}

#[test]
fn options_with_one_meaning_are_replaced() {
    crate::support::install_parts();

    for (old, new) in [
        ("kafka-console-producer --broker-list=a:1", "--bootstrap-server a:1"),
        ("kafka-verifiable-producer --broker-list a:1", "--bootstrap-server a:1"),
        ("kafka-console-consumer --new-consumer -whitelist a.*", "--include a.*"),
        (
            "kafka-topics --zookeeper z/a --list",
            "--bootstrap-server zookeeper://z/a --list",
        ),
        (
            "kafka-reassign-partitions --zookeeper z --bootstrap-server b",
            "--bootstrap-server b",
        ),
        (
            "kafka-acls --authorizer-properties zookeeper.set.acl=true --authorizer-properties zookeeper.connect=z",
            "--bootstrap-server zookeeper://z",
        ),
        ("kafka-consumer-perf-test --threads 4 --topic t", "--topic t"),
        (
            r"kafka-console-consumer --formatter kafka.coordinator.group.GroupMetadataManager\$OffsetsMessageFormatter",
            "--formatter org.apache.kafka.tools.consumer.OffsetsMessageFormatter",
        ),
    ] {
        assert_eq!(today(old), new);
    }
}

#[test]
fn todays_options_and_all_values_stay() {
    crate::support::install_parts();

    for line in [
        "kafka-log-dirs --broker-list 1,2",
        "kafka-reassign-partitions --broker-list 1,2",
        "kafka-console-consumer --group --zookeeper --topic kafka.tools.NoOpMessageFormatter -- --whitelist -",
        "kafka-dump-log --zookeeper",
    ] {
        assert_eq!(today(line), line.split_once(' ').unwrap().1);
    }
}

#[test]
fn the_addresses_of_two_clusters_are_refused() {
    crate::support::install_parts();

    let said = today("kafka-topics --zookeeper z --bootstrap-server b --delete --topic t");
    assert!(said.contains("only without --bootstrap-server"), "{said}");
}

#[test]
fn a_class_that_the_shell_cut_short_is_not_guessed() {
    crate::support::install_parts();

    let said = today("kafka-console-consumer --formatter kafka.coordinator.group.GroupMetadataManager");
    assert!(
        said.ends_with(".OffsetsMessageFormatter or org.apache.kafka.tools.consumer.GroupMetadataMessageFormatter.")
    );
}

#[test]
fn every_entry_applies_and_names_an_option_that_exists() {
    crate::support::install_parts();

    for (old, tools, _) in OPTIONS {
        for name in *tools {
            let line = super::read(&format!("{name} --help"));

            match fate(&line, old) {
                Some(Renamed(new)) => assert!(tokens::find(&line.levels(), &format!("--{new}")).is_some(), "{new}"),
                other => assert!(other.is_some(), "{name} still has --{old}"),
            }
        }
    }
}
