//! Groups of Kafka's Java clients: members of share groups (tests/kafka/ShareGroups.java) and Kafka Streams with
//! exactly_once_v2 in both group protocols (tests/kafka/WordCount.java).

use crate::support::broker::{AnyBroker, Broker};
use crate::support::tools::java_program;

/// The output of the share consumers on Apache Kafka 4.3.1.
const SHARED: &str = "\
implicit a*1 b*1 c*1
committed 1 []
implicit d*1
explicit a*1 b*1 c*1 d*1
d is not acknowledged
committed 1 []
again b*2
committed 1 []
again b*3
committed 1 []
committed 1 []
limited c*1
committed 1 []
limited b*2
committed 1 []
limited e*1
after a close a*2
";

/// Runs a program of tests/kafka and returns its output.
pub(super) fn run(file: &str, args: &[&str]) -> String {
    let work = tempfile::tempdir().expect("a temp dir");
    let outcome = java_program(work.path(), file, args);
    assert_eq!(outcome.exit, 0, "{file}: {}{}", outcome.out(), outcome.err());
    outcome.out()
}

/// Counts more words with Kafka Streams, which has no local state and restores it from the broker.
pub(super) fn count_words(bootstrap: &str, app: &str, protocol: &str, words: &[&str]) -> String {
    let state = tempfile::tempdir().expect("a temp dir");
    let state = state.path().to_str().expect("a path in UTF-8");
    run("WordCount.java", &[&[bootstrap, app, protocol, state], words].concat())
}

#[kt_needs::java]
#[test]
fn java_share_consumers_acknowledge_release_and_reject() {
    assert_eq!(run("ShareGroups.java", &[AnyBroker::get().bootstrap(), "life"]), SHARED);
}

/// The counts, and the transactions that wrote them, survive a killed broker.
fn words_are_counted_once(protocol: &str) {
    let directory = tempfile::tempdir().expect("a temp dir");
    let data = directory.path().join("data");
    let broker = Broker::on(&data, &[]).expect("a broker");
    let first = count_words(broker.bootstrap(), "words", protocol, &["a", "b", "a", "c", "a", "b"]);
    assert_eq!(first, "{a=3, b=2, c=1} by 6\n");
    broker.kill();

    let broker = Broker::on(&data, &[]).expect("the broker again");
    let second = count_words(broker.bootstrap(), "words", protocol, &["b", "d"]);
    assert_eq!(second, "{a=3, b=3, c=1, d=1} by 8\n");
}

#[kt_needs::java]
#[test]
fn kafka_streams_counts_exactly_once_in_a_classic_group() {
    words_are_counted_once("classic");
}

#[kt_needs::java]
#[test]
fn kafka_streams_counts_exactly_once_in_a_streams_group() {
    words_are_counted_once("streams");
}
