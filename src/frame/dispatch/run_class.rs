//! `kafka-run-class.sh CLASS ARGS`: runs the script whose main class is CLASS.

use super::registry::find_script;
use crate::args::tool::Tool;

/// Runs the main classes of Kafka's scripts.
pub const RUN_CLASS: &str = "kafka-run-class";

/// Under this name it runs as its successor.
pub const PREFERRED_ELECTION: &str = "kafka-preferred-replica-election";

/// The main classes of Kafka's scripts, without their packages, which differ between releases.
pub const MAIN_CLASSES: &[(&str, &str)] = &[
    ("AclCommand", "kafka-acls"),
    ("BrokerApiVersionsCommand", "kafka-broker-api-versions"),
    ("ClientMetricsCommand", "kafka-client-metrics"),
    ("ClusterTool", "kafka-cluster"),
    ("ConfigCommand", "kafka-configs"),
    ("ConnectDistributed", "connect-distributed"),
    ("ConnectInternalTopics", "connect-internal-topics"),
    ("ConnectPluginPath", "connect-plugin-path"),
    ("ConnectStandalone", "connect-standalone"),
    ("ConsoleConsumer", "kafka-console-consumer"),
    ("ConsoleProducer", "kafka-console-producer"),
    ("ConsoleShareConsumer", "kafka-console-share-consumer"),
    ("ConsumerGroupCommand", "kafka-consumer-groups"),
    ("ConsumerPerformance", "kafka-consumer-perf-test"),
    ("DelegationTokenCommand", "kafka-delegation-tokens"),
    ("DeleteRecordsCommand", "kafka-delete-records"),
    ("DumpLogSegments", "kafka-dump-log"),
    ("EndToEndLatency", "kafka-e2e-latency"),
    ("FeatureCommand", "kafka-features"),
    ("GetOffsetShell", "kafka-get-offsets"),
    ("GroupsCommand", "kafka-groups"),
    ("JmxTool", "kafka-jmx"),
    ("Kafka", "kafka-server-start"),
    ("LeaderElectionCommand", "kafka-leader-election"),
    ("LogDirsCommand", "kafka-log-dirs"),
    ("MetadataQuorumCommand", "kafka-metadata-quorum"),
    ("MetadataShell", "kafka-metadata-shell"),
    ("MirrorMaker", "connect-mirror-maker"),
    ("PreferredReplicaLeaderElectionCommand", PREFERRED_ELECTION),
    ("ProducerPerformance", "kafka-producer-perf-test"),
    ("ReassignPartitionsCommand", "kafka-reassign-partitions"),
    ("ReplicaVerificationTool", "kafka-replica-verification"),
    ("ShareConsumerPerformance", "kafka-share-consumer-perf-test"),
    ("ShareGroupCommand", "kafka-share-groups"),
    ("StorageTool", "kafka-storage"),
    ("StreamsGroupCommand", "kafka-streams-groups"),
    ("StreamsResetter", "kafka-streams-application-reset"),
    ("TopicCommand", "kafka-topics"),
    ("TransactionsCommand", "kafka-transactions"),
    ("VerifiableConsumer", "kafka-verifiable-consumer"),
    ("VerifiableProducer", "kafka-verifiable-producer"),
    ("VerifiableShareConsumer", "kafka-verifiable-share-consumer"),
];

/// Replaces `kafka-run-class.sh` with the script for its class, if there is one, and
/// `kafka-preferred-replica-election.sh` with its successor. Leaves other tools as they are.
pub fn resolve(tool: &'static Tool, words: Vec<String>) -> (&'static Tool, Vec<String>) {
    match tool.script {
        RUN_CLASS => match find(&words) {
            Some((tool, rest)) => resolve(tool, rest),
            None => (tool, words),
        },
        PREFERRED_ELECTION => match find_script("kafka-leader-election") {
            Some(successor) => (successor, as_preferred_election(words)),
            None => (tool, words),
        },
        _ => (tool, words),
    }
}

fn as_preferred_election(mut words: Vec<String>) -> Vec<String> {
    // Without words, the successor prints its help.
    if words.is_empty() {
        return words;
    }

    let has_file = words
        .iter()
        .any(|word| word.trim_start_matches('-').starts_with("path"));
    if !has_file {
        words.insert(0, "--all-topic-partitions".to_owned());
    }

    words.insert(0, "--election-type=preferred".to_owned());
    words
}

/// Skips the options for the JVM: `[-daemon] [-name NAME] [-loggc] CLASS ARGS`.
fn find(words: &[String]) -> Option<(&'static Tool, Vec<String>)> {
    let mut words = words.iter();
    let mut daemon = None;
    let class = loop {
        match words.next()?.as_str() {
            "-name" => drop(words.next()?),
            "-loggc" => {}
            "-daemon" => daemon = Some("-daemon".to_owned()),
            class => break class.rsplit('.').next()?,
        }
    };
    let (_, script) = MAIN_CLASSES.iter().find(|(name, _)| *name == class)?;
    let tool = find_script(script)?;
    let daemon = daemon.filter(|_| ["Kafka", "ConnectDistributed", "ConnectStandalone"].contains(&class));
    Some((tool, daemon.into_iter().chain(words.cloned()).collect()))
}
