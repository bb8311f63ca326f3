//! Scripts that were written for Kafka 2 and 3. The expected text is what the tools of those releases print.

use crate::support::broker::Broker;
use crate::support::user::User;

const SERVERS: &str = "--bootstrap-server $KT_BOOTSTRAP_SERVER";

fn with_links(options: &str) -> (User, Broker) {
    let (user, broker) = User::with_broker("--topic t");
    user.succeed(&format!("kt install-links bin {options}"));

    (user, broker)
}

#[test]
fn removed_options_work_with_a_note_on_stderr() {
    let (user, _broker) = with_links("");

    user.warn(
        "echo a | kafka-console-producer.sh --broker-list $KT_BOOTSTRAP_SERVER --topic t",
        "--broker-list is now called --bootstrap-server",
    );
    let consume = "kafka-console-consumer.sh --new-consumer --whitelist 't.*' --from-beginning --max-messages 1";
    assert_eq!(user.succeed(&format!("{consume} {SERVERS} | tail -1")), "a\n");

    let retention = || user.rows("kt topics describe t")[0]["configs"]["retention.ms"].clone();
    user.succeed(&format!(
        "kafka-topics.sh --alter --topic t --config retention.ms=9000000 {SERVERS}"
    ));
    assert_eq!(retention(), "9000000");

    user.succeed(&format!(
        "kafka-topics.sh --alter --topic t --delete-config retention.ms {SERVERS}"
    ));
    assert!(retention().is_null());
}

#[test]
fn links_print_as_their_release_did() {
    let (user, _broker) = with_links("--as-version 2.7");
    let describe = || user.succeed(&format!("kafka-topics.sh --describe --topic t {SERVERS}"));

    assert!(describe().starts_with("Topic: t\tPartitionCount: 1\t"));
    assert!(describe().ends_with("\tReplicas: 1\tIsr: 1\n"));

    let produce = "echo k:v | kafka-console-producer.sh --topic t --property parse.key=true --property key.separator=:";
    assert_eq!(user.succeed(&format!("{produce} {SERVERS}")), "");

    let consume = "kafka-console-consumer.sh --topic t --from-beginning --max-messages 1 --property print.key=true";
    assert_eq!(user.succeed(&format!("{consume} {SERVERS}")), "k\tv\n");

    // Links of `kt` are replaced without `--force`.
    user.succeed("kt install-links bin");
    assert!(describe().contains("\tTopicId: ") && describe().contains("\tElr: "));
}

#[test]
fn an_unknown_release_is_refused() {
    User::of("").fail("kt install-links bin --as-version 2.3", "from 2.4 to 4.4");
}

#[test]
fn links_run_in_any_shell_and_earlier_links_still_work() {
    let (user, _broker) = with_links("");
    user.succeed("mkdir old && ln -s $(type -P kt) old/kafka-topics.sh");

    for start in ["bash bin", "sh bin", "bin", "old"] {
        assert_eq!(
            user.succeed(&format!("{start}/kafka-topics.sh --list {SERVERS}")),
            "t\n"
        );
    }

    user.succeed("kt install-links old && sh old/kafka-topics.sh --version");
    user.succeed("cub kafka-ready -b $KT_BOOTSTRAP_SERVER 1 20");
    user.succeed("cub kafka-ready 1 20 --bootstrap_broker_list=$KT_BOOTSTRAP_SERVER");
    user.fail("cub kafka-ready 1 20", "needs an address");
}
