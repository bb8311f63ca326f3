//! Transactions of Kafka's Java clients (tests/kafka/Transactions.java).

use crate::support::broker::Broker;
use crate::support::tools::java_program;

/// The program's output on Apache Kafka 4.3.1.
const EXPECTED: &str = "\
committed [0, 2, 3, 5]
all 6
copied [0, 2, 3, 5]
offset 11
Ongoing [from-0]
fenced
epoch 2
committed [0, 2, 3, 5]
{copier=CompleteCommit, source=CompleteCommit, twice=Empty}
";

fn run(bootstrap: &str) {
    let work = tempfile::tempdir().expect("a temp dir");
    let outcome = java_program(work.path(), "Transactions.java", &[bootstrap]);
    assert_eq!(
        (outcome.exit, outcome.out().as_str()),
        (0, EXPECTED),
        "{}",
        outcome.err()
    );
}

#[kt_needs::java]
#[test]
fn a_java_producer_commits_aborts_copies_and_is_fenced() {
    match std::env::var("KT_TEST_BOOTSTRAP") {
        Ok(named) => run(&named),
        Err(_) => run(Broker::start().bootstrap()),
    }
}

/// On a broker that does not raise the epoch with each transaction (KIP-890).
#[kt_needs::java]
#[test]
fn a_java_producer_does_the_same_on_an_older_broker() {
    run(Broker::with_args(&["--as-version", "3.9"]).bootstrap());
}
