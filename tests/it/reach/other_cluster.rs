//! A port forward leads to another cluster while a command runs.

use std::io::Write;

use crate::records::start_with_input;
use crate::support::broker::Broker;
use crate::support::network::Network;
use crate::support::running::Running;
use crate::support::user::User;

const STATE: &str =
    "kt topics list; kt consume t; kt configs describe t; kt groups describe g --jq '.[].current_offset'";

/// Two clusters with the same topic and group. The forward leads to the first.
struct Clusters {
    first: User,
    other: User,
    forward: Network,
    _brokers: [Broker; 2],
}

impl Clusters {
    fn start() -> Self {
        let (first, first_broker) = User::with_broker("--topic t:1");
        let (other, other_broker) = User::with_broker("--topic t:1");

        for user in [&first, &other] {
            user.succeed("seq 5 | kt produce t && kt groups reset g --topic t --to-offset 2 --execute");
        }
        Self {
            forward: Network::to(&first.servers),
            first,
            other,
            _brokers: [first_broker, other_broker],
        }
    }

    fn through_forward(&self, line: &str) -> String {
        format!("kt {line} --map {}", self.forward.map)
    }

    fn lead_to(&self, user: &User) {
        self.forward.state().targets[0].clone_from(&user.servers);
        self.forward.cut();
    }

    #[track_caller]
    fn expect_refusal(&self, mut command: Running) -> String {
        let id = |user: &User| user.succeed("kt cluster cluster-id --jq '.[0].cluster_id'");
        let both_ids = format!("({}, not {})", id(&self.other).trim(), id(&self.first).trim());

        let (exit, said) = command.finish();
        assert!(exit == 1 && said.contains(&both_ids), "{exit}: {said}");
        said
    }
}

#[test]
fn a_lost_change_is_not_repeated_in_another_cluster() {
    let clusters = Clusters::start();
    let before = clusters.other.succeed(STATE);

    for (line, api) in [
        ("topics delete t", "DeleteTopics"),
        ("delete-records t --before-offset 3", "DeleteRecords"),
        ("configs set t max.message.bytes=5000", "IncrementalAlterConfigs"),
        ("groups reset g --topic t --to-latest --execute", "OffsetCommit"),
        ("groups delete g", "DeleteGroups"),
    ] {
        clusters.lead_to(&clusters.first);
        clusters.first.succeed(&format!("kt broker-ctl hold request {api}"));

        let command = clusters.first.start(&clusters.through_forward(line));
        clusters.first.succeed(&format!("kt broker-ctl wait held {api}"));
        clusters.lead_to(&clusters.other);

        clusters.expect_refusal(command);
        assert_eq!(clusters.other.succeed(STATE), before, "{line}");
    }
}

#[test]
fn librdkafka_neither_writes_nor_commits_in_another_cluster() {
    let clusters = Clusters::start();
    let before = clusters.other.succeed(STATE);

    let mut member = clusters.first.start(&clusters.through_forward("consume t -g g -F"));
    let (producer, mut input) = start_with_input(&clusters.first, &clusters.through_forward("console-producer t"));
    writeln!(input, "early").unwrap();
    member.wait_for("early");

    clusters.lead_to(&clusters.other);
    writeln!(input, "late").unwrap();

    clusters.expect_refusal(member);
    let said = clusters.expect_refusal(producer);
    assert!(said.contains("gave up: the cluster has acknowledged"), "{said}");
    assert_eq!(clusters.other.succeed(STATE), before);
}

#[test]
fn the_monitor_follows_its_address_and_says_so() {
    let clusters = Clusters::start();
    let mut monitor = clusters
        .first
        .start(&clusters.through_forward("monitor --port 0 --interval 1s"));

    crate::support::wait_until(crate::support::user::LIMIT, "a round of the monitor", || {
        clusters.forward.count(kt_formats::wire::api::ApiKey::ListGroups) > 0
    });
    clusters.lead_to(&clusters.other);

    monitor.wait_for("watching the new one");
}
