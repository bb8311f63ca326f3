//! Each incident gets its finding from `kt status`, and following the finding resolves it.

use std::any::Any;
use std::time::Duration;

use kt::client::admin::Admin;
use kt::client::{Bootstrap, ConnectConfig};
use kt_formats::record::{BatchOptions, RecordBatchBuilder, batch};
use kt_formats::wire::messages::TopicName;
use kt_health::status::{check_new_connections, for_services};
use rdkafka::consumer::{CommitMode, Consumer};
use rdkafka::producer::Producer;
use rdkafka::{Offset, TopicPartitionList};
use serde_json::Value;

use super::{STEADY, commit, member_of, member_with};
use crate::interop::librdkafka_transactions::{consumer, open_transaction, producer, send};
use crate::support::network::Network;
use crate::support::nodes::Nodes;
use crate::support::user::{LIMIT, User};
use crate::support::wire::{Wire, produce};
use crate::support::{in_parallel, wait_until};

/// What must stay alive while the incident lasts.
type Actors = Option<Box<dyn Any>>;

struct Incident {
    /// The root cause, with its consequences in parentheses.
    findings: &'static str,
    exit: i32,
    broker: &'static str,
    shell: &'static str,
    stage: fn(&User) -> Actors,
    /// What the advice asks for in words. It is run after the suggested command.
    repair: &'static str,
}

const ERROR: Incident = Incident {
    findings: "",
    exit: 1,
    broker: "",
    shell: "true",
    stage: |_| None,
    repair: "true",
};

const RISK: Incident = Incident { exit: 0, ..ERROR };

const INCIDENTS: [Incident; 17] = [
    Incident {
        findings: "offsets-topic-missing",
        broker: "--override offsets.topic.replication.factor=3",
        repair: "echo a | kt produce t && kt consume t --group g --from-beginning --max-messages 1",
        ..ERROR
    },
    Incident {
        findings: "broker-down(offsets-topic-missing,below-min-isr,under-replicated)",
        broker: "--nodes 3",
        shell: "kt topics create t --replica-assignment 1:3 --config min.insync.replicas=2 && kt broker-ctl stop 3",
        repair: "kt broker-ctl restart 3",
        ..ERROR
    },
    Incident {
        findings: "broker-down(offsets-topic-missing,offline-partition)",
        broker: "--nodes 3",
        shell: "kt topics create t --replica-assignment 3 && kt broker-ctl stop 3",
        repair: "kt broker-ctl restart 3",
        ..ERROR
    },
    Incident {
        findings: "leftover-throttle",
        broker: "--nodes 2",
        shell: "kt configs alter --broker 1 --broker 2 --add-config leader.replication.throttled.rate=10 && \
                kt topics create t leader.replication.throttled.replicas=0:1",
        ..ERROR
    },
    Incident {
        findings: "leftover-throttle",
        broker: "--nodes 2",
        shell: "kt configs --alter --broker-defaults --add-config follower.replication.throttled.rate=10 && \
                kt topics create t follower.replication.throttled.replicas=0:1",
        ..ERROR
    },
    Incident {
        findings: "hanging-transaction",
        broker: "--topic t --override transaction.partition.verification.enable=false",
        stage: write_after_the_transaction,
        ..ERROR
    },
    Incident {
        findings: "stuck-group",
        broker: "--topic t",
        shell: "seq 5 | kt produce t",
        stage: commit_the_same_offset,
        repair: "kt groups reset g --topic t --to-latest --execute --wait-inactive",
        ..ERROR
    },
    Incident {
        findings: "rebalancing",
        broker: "--topic t",
        shell: "seq 5 | kt produce t && kt groups reset g --topic t --to-offset 1 --execute",
        stage: |user| crash_again_and_again(user, "classic"),
        repair: "kt consume t --group g --max-messages 4",
        ..ERROR
    },
    Incident {
        findings: "rebalancing",
        broker: "--topic t",
        shell: "seq 5 | kt produce t && kt groups reset g --topic t --to-offset 1 --execute",
        stage: |user| crash_again_and_again(user, "consumer"),
        repair: "kt consume t --group g --max-messages 4",
        ..ERROR
    },
    Incident {
        findings: "missing-topic",
        broker: "--override auto.create.topics.enable=false",
        stage: subscribe_to_a_typo,
        repair: "kt topics create typo",
        ..ERROR
    },
    Incident {
        findings: "lost-records",
        broker: "--topic t",
        shell: "seq 5 | kt produce t",
        stage: lose_unread_records,
        repair: "kt groups reset g --topic t --to-earliest --execute --wait-inactive",
        ..ERROR
    },
    Incident {
        findings: "offset-out-of-range",
        broker: "--topic t",
        shell: "seq 5 | kt produce t",
        stage: commit_beyond_the_end,
        repair: "kt groups reset g --topic t --to-earliest --execute --wait-inactive",
        ..ERROR
    },
    Incident {
        findings: "idle-group",
        broker: "--topic t",
        shell: "seq 5 | kt produce t && kt groups reset g --topic t --to-earliest --execute && kt topics purge t --yes",
        repair: "kt groups delete g --yes",
        ..RISK
    },
    Incident {
        findings: "internal-topic-unreplicated",
        broker: "--nodes 3 --topic t --override offsets.topic.replication.factor=1",
        shell: "kt groups reset g --topic t --to-earliest --execute",
        ..RISK
    },
    Incident {
        findings: "min-isr-equals-replicas",
        broker: "--nodes 2",
        shell: "kt topics create t --replication-factor 2 --config min.insync.replicas=2",
        ..RISK
    },
    Incident {
        findings: "skewed-leaders",
        broker: "--nodes 2",
        shell: "kt topics create t --replica-assignment 1:2,1:2,1:2,1:2,1:2,1:2,1:2,1:2",
        ..RISK
    },
    Incident {
        findings: "skewed-leaders",
        broker: "--nodes 3 --topic t:12:3 --override auto.leader.rebalance.enable=false",
        shell: "for id in 2 3; do kt broker-ctl stop $id; kt broker-ctl restart $id; kt broker-ctl wait in-sync; done",
        ..RISK
    },
];

fn write_after_the_transaction(user: &User) -> Actors {
    let mut records = RecordBatchBuilder::new(BatchOptions::default());
    records.append(chrono::Utc::now().timestamp_millis() - 3_600_000, None, Some(b"late"));
    let late_write = batch::in_transaction(&records.build(), 0, 77, 0, 0);

    let topic = TopicName("t".into());
    let response = produce(
        &mut Wire::connect(&user.servers),
        &topic,
        Some("gone"),
        late_write.into(),
    );
    assert_eq!(response.error_code, 0);

    let listed = user.run("kt status --jq '.hanging_transactions[]'");
    assert_eq!(listed.out(), "producer 77 in t-0\n");
    None
}

fn commit_the_same_offset(user: &User) -> Actors {
    let member = member_of(user, "g");

    for _ in 0..12 {
        commit(&member, 1);
    }
    Some(Box::new(member))
}

fn commit_beyond_the_end(user: &User) -> Actors {
    let member = member_of(user, "g");
    commit(&member, 99);

    Some(Box::new(member))
}

fn crash_again_and_again(user: &User, protocol: &str) -> Actors {
    for _ in 0..4 {
        let member = member_with(user, "g", &[("group.protocol", protocol)]);
        member.unsubscribe();
        member.poll(Duration::ZERO);
    }
    None
}

/// With the classic protocol, librdkafka does not even join.
fn subscribe_to_a_typo(user: &User) -> Actors {
    let member = consumer(&user.servers, "g", "read_committed", &[("group.protocol", "consumer")]);
    member.subscribe(&["typo"]).unwrap();

    Some(Box::new(member))
}

fn lose_unread_records(user: &User) -> Actors {
    let member = member_of(user, "g");
    commit(&member, 1);

    user.succeed("kt delete-records t --before-offset 3");
    Some(Box::new(member))
}

/// Returns the exit code and the findings.
fn status(user: &User) -> (i32, Vec<Value>) {
    let done = user.run("kt status --json");
    let status: Value = serde_json::from_str(&done.out()).unwrap_or_else(|_| panic!("{}", done.err()));

    (done.exit, status["findings"].as_array().expect("a list").clone())
}

fn ids(finding: &Value) -> String {
    let id = finding["id"].as_str().expect("an id");
    let mut consequences: Vec<String> = finding["consequences"]
        .as_array()
        .expect("a list")
        .iter()
        .map(ids)
        .collect();

    // The quorum notices a stopped voter only after a while.
    consequences.retain(|id| id != "controller-down");
    if consequences.is_empty() {
        return id.to_owned();
    }
    format!("{id}({})", consequences.join(","))
}

fn resolve(incident: &Incident) {
    let (user, _broker) = User::with_broker(&format!("{} {STEADY}", incident.broker));

    resolve_as(&user, incident);
}

fn resolve_as(user: &User, incident: &Incident) {
    let name = incident.findings;
    user.succeed(incident.shell);
    let actors = (incident.stage)(user);

    let mut seen = (0, Vec::new());
    wait_until(LIMIT, name, || {
        seen = status(user);
        seen.1.first().is_some_and(|finding| ids(finding) == name)
    });
    let (exit, findings) = seen;
    assert_eq!(exit, incident.exit, "{findings:?}");

    // A command that looks for the cause fails if it finds one.
    let command = findings[0]["command"].as_str().expect("a command");
    let done = user.run(&command.replace("groups explain", "groups explain --for 200ms"));
    assert!(done.exit == 0 || !done.out().is_empty(), "{command}: {}", done.err());

    drop(actors);
    user.succeed(incident.repair);
    wait_until(LIMIT, &format!("{name} is resolved"), || {
        let (exit, remaining) = status(user);
        exit == 0 && remaining.iter().all(|finding| finding["id"] != findings[0]["id"])
    });
}

#[test]
fn each_incident_is_named_and_following_the_finding_resolves_it() {
    in_parallel(&INCIDENTS, 4, resolve);
}

#[test]
fn replicas_in_one_rack_are_a_risk() {
    let nodes = Nodes::in_racks(&["a", "a", "b"]);
    let incident = Incident {
        findings: "single-rack",
        shell: "kt topics create t --replica-assignment 1:2",
        ..RISK
    };

    resolve_as(&User::of(&nodes.bootstrap()), &incident);
}

#[test]
fn bootstrap_servers_of_two_clusters_are_an_error() {
    let (user, _first) = User::with_broker("");
    let (other, _second) = User::with_broker("");

    let line = format!("kt status -b {},{} >&2", user.servers, other.servers);
    user.fail(&line, "[split-cluster]");
}

#[test]
fn findings_are_ignored_by_id_topic_or_group() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("seq 5 | kt produce t");
    let _member = lose_unread_records(&user);

    user.fail(
        "kt status --ignore-topics other --ignore-groups other >&2",
        "[lost-records]",
    );
    for option in ["--ignore lost-records", "--ignore-topics t", "--ignore-groups 'g.*'"] {
        assert!(user.succeed(&format!("kt status {option}")).contains("All is well"));
    }
    user.fail("kt status --ignore typo", "lost-records");
}

#[tokio::test]
async fn a_service_notices_a_broker_that_takes_no_more_connections() {
    let (user, _broker) = User::with_broker("");
    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(user.servers.clone()),
        props: Default::default(),
    };
    let admin = Admin::connect(&connect).await.unwrap();
    let mut seen = for_services(&admin, &connect).await.unwrap();

    check_new_connections(&admin, &mut seen).await;
    assert_eq!(seen.silent_brokers, []);

    user.succeed("kt configs --alter --broker 1 --add-config max.connections.per.ip=1");
    check_new_connections(&admin, &mut seen).await;
    assert_eq!(seen.silent_brokers.len(), 1);
}

#[test]
fn all_is_not_well_if_the_commits_take_too_long_to_read() {
    let (user, _broker) = User::with_broker("--topic t");
    user.succeed("seq 500 | kt produce t");
    let member = member_of(&user, "g");

    for offset in 0..200 {
        let mut offsets = TopicPartitionList::new();
        let mut position = offsets.add_partition("t", 0);
        position.set_offset(Offset::Offset(offset)).unwrap();
        position.set_metadata("x".repeat(4000));

        member.commit(&offsets, CommitMode::Sync).unwrap();
    }
    assert!(user.succeed("kt status").contains("All is well"));

    // The commits take 16 seconds.
    let network = Network::to(&user.servers);
    network.state().bytes_per_second = Some(50_000);

    user.fail(
        &format!("kt status --strict --map {} >&2", network.map),
        "the progress of group g: reading __consumer_offsets timed out",
    );
}

#[test]
fn a_group_is_unknown_if_its_next_record_takes_too_long_to_read() {
    let (user, _broker) = User::with_broker("--topic t");

    let writer = producer(&user.servers, "undone", &[]);
    writer.begin_transaction().unwrap();
    send(&writer, "t", 0, &"x".repeat(800_000));
    writer.flush(LIMIT).unwrap();
    writer.abort_transaction(LIMIT).unwrap();
    wait_until(LIMIT, "the marker is written", || {
        user.succeed("kt get-offsets --topic t") == "t:0:2\n"
    });

    // The group looks stalled until the batch shows that it is aborted.
    let member = member_of(&user, "g");
    for _ in 0..10 {
        commit(&member, 0);
    }
    user.succeed("kt lag && kt status --strict");

    let network = Network::to(&user.servers);
    network.state().bytes_per_second = Some(50_000);

    let mut lag = user.start(&format!("kt lag --map {} >&2", network.map));
    let status = user.succeed(&format!("kt status --map {}", network.map));

    assert!(
        status.contains("group g: the next record could not be read"),
        "{status}"
    );
    lag.wait_for("reading the next record timed out");
}

#[test]
fn a_partition_that_cannot_be_checked_hides_no_hanging_transaction_in_another() {
    let (user, _broker) = User::with_broker(
        "--topic t --topic secret --override transaction.partition.verification.enable=false \
         --override super.users= --override allow.everyone.if.no.acl.found=true",
    );
    write_after_the_transaction(&user);
    let _writer = open_transaction(&user.servers, "secret");
    user.succeed("kt acls add --topic secret --allow-principal 'User:*' --operation Describe");

    let status = user.fail("kt status >&2", "producer 77 in t-0 [hanging-transaction]");

    assert!(status.contains("secret-0 due to authorization failure"), "{status}");
}
