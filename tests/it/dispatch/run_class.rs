//! `kafka-run-class.sh`

use kt_frame::dispatch::registry::find_script;
use kt_frame::dispatch::run_class::{MAIN_CLASSES, RUN_CLASS, resolve};

fn resolved(line: &str) -> String {
    let words = line.split(' ').map(str::to_owned).collect();
    let (tool, words) = resolve(find_script(RUN_CLASS).unwrap(), words);
    format!("{} {}", tool.script, words.join(" "))
}

#[test]
fn a_class_stands_for_its_script() {
    crate::support::install_parts();

    assert_eq!(
        resolved("org.apache.kafka.tools.GetOffsetShell --topic t"),
        "kafka-get-offsets --topic t"
    );
    assert_eq!(
        resolved("-loggc kafka.admin.TopicCommand --list"),
        "kafka-topics --list"
    );
    assert_eq!(
        resolved("-name kafkaServer -daemon kafka.Kafka server.properties"),
        "kafka-server-start -daemon server.properties"
    );
    assert_eq!(resolved("com.example.Tool x"), "kafka-run-class com.example.Tool x");
}

#[test]
fn the_preferred_election_is_of_all_partitions_unless_a_file_names_some() {
    crate::support::install_parts();

    let class = "kafka.admin.PreferredReplicaLeaderElectionCommand";

    assert_eq!(
        resolved(&format!("{class} --zookeeper z")),
        "kafka-leader-election --election-type=preferred --all-topic-partitions --zookeeper z"
    );
    assert_eq!(
        resolved(&format!("{class} --path-to-json-file=f")),
        "kafka-leader-election --election-type=preferred --path-to-json-file=f"
    );
}

#[test]
fn every_class_has_a_script() {
    crate::support::install_parts();

    for (class, script) in MAIN_CLASSES {
        assert!(find_script(script).is_some(), "{class}");
    }
}
