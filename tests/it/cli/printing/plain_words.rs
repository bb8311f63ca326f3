//! In a pipe, `kt TOOL` says what people need, once, and without Java's names.

use crate::support::broker::Broker;
use crate::support::process::run_line;

#[test]
fn an_error_is_one_line_on_stderr() {
    let broker = Broker::with_args(&["--topic", "orders:2"]);
    for line in [
        "topics describe nothing",
        "topics create orders",
        "topics create wide -r 3",
        "topics alter orders -p 1",
        "configs alter --topic orders --add-config retention.ms=soon",
        "configs alter --topic nothing --add-config retention.ms=1",
        "acls list",
        "consumer-groups describe nobody",
        "share-groups describe nobody",
        "streams-groups describe nobody",
        "get-offsets --topic nothing",
        "client-metrics alter --name a --interval 1",
        "transactions describe --transactional-id nobody",
        "delegation-tokens describe -o json",
        "console-producer orders --reader-property parse.key=true",
    ] {
        let done = run_line(broker.bootstrap(), line, "no key\n");
        let err = done.err();
        assert_eq!(
            (done.exit, done.out().as_str(), err.lines().count()),
            (1, "", 1),
            "{line}: {err}"
        );
        assert!(
            !err.contains("Exception") && !err.contains("org.apache"),
            "{line}: {err}"
        );
    }
}

#[test]
fn a_changed_configuration_shows_its_old_value() {
    let broker = Broker::with_args(&["--topic", "orders:1"]);
    let alter = |more: &str| run_line(broker.bootstrap(), &format!("configs alter {more}"), "");
    let first = alter("--topic orders --add-config retention.ms=5");
    assert_eq!(first.out(), "Completed updating config for topic orders.\n");
    assert_eq!(
        first.err_before_receipt(),
        "retention.ms was not set, and 604800000 by default\n"
    );
    assert_eq!(
        alter("--topic orders --add-config retention.ms=6").err_before_receipt(),
        "retention.ms was 5\n"
    );
    assert_eq!(
        alter("--topic orders --delete-config retention.ms --jq .[].old_value").out(),
        "6\n"
    );
    alter("--user alice --add-config producer_byte_rate=7");
    assert_eq!(
        alter("--user alice --add-config producer_byte_rate=8").err_before_receipt(),
        "producer_byte_rate was 7\n"
    );
    assert_eq!(
        alter("--user alice --add-config SCRAM-SHA-256=[password=secret]").err_before_receipt(),
        ""
    );
}

#[test]
fn topics_are_described_in_the_order_of_their_names() {
    let broker = Broker::start();
    let names = ["archive", "billing", "orders", "payments", "returns", "zebra"];
    for name in names {
        assert_eq!(
            run_line(broker.bootstrap(), &format!("topics create {name} -p 2 -r 1"), "").exit,
            0
        );
    }
    let text = run_line(broker.bootstrap(), "topics describe --exclude-internal", "").out();
    let described = text
        .lines()
        .filter_map(|line| line.strip_prefix("Topic: ")?.split('\t').next());
    assert_eq!(described.collect::<Vec<_>>(), names);
    assert_eq!(text.matches("PartitionCount: 2").count(), names.len());
    // Kafka's options give Kafka's order, which is that of a hash map.
    let kafkas = run_line(broker.bootstrap(), "topics --describe --exclude-internal", "").out();
    assert!(kafkas != text && kafkas.len() == text.len(), "{kafkas}");
}
