//! Each kind of change is made and taken back on a broker.

use std::fmt::Debug;

use kt::broker::Cluster;
use kt::client::admin::*;
use kt::client::props::Properties;
use kt_changes::acls::changes::{AddAcls, RemoveAcls};
use kt_changes::configs::changes::{AlterConfigs, Setting};
use kt_changes::delete_records::changes::DeleteRecords;
use kt_changes::groups::changes::{DeleteGroup, DeleteOffsets, SetOffsets};
use kt_changes::groups::reset::offsets::{Missed, To};
use kt_changes::groups::{Kind, reset};
use kt_changes::plan::scram::AlterCredentials;
use kt_changes::plan::undo::Undo;
use kt_changes::plan::{self, Change, Edit, Plan};
use kt_changes::reassign::replicas::Reassign;
use kt_changes::topics::changes::{AddPartitions, DeleteTopic};
use kt_formats::TopicPartition;

use super::connect;
use crate::support::process::run_kt;

async fn start(nodes: u16) -> (Cluster, Admin) {
    let builder = Cluster::builder().nodes(nodes).topic("orders", 2);
    let builder = builder.config(
        "authorizer.class.name",
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    );
    let cluster = builder.config("super.users", "User:ANONYMOUS").start().await.unwrap();
    let admin = Admin::connect(&connect(cluster.bootstrap_servers(), Properties::new()))
        .await
        .unwrap();
    (cluster, admin)
}

async fn present<C: Change>(admin: &Admin, change: &C) -> C::Present {
    Plan::of([change.clone()]).with_present(admin).await.present()[0]
        .clone()
        .unwrap()
}

/// Reads until the present is as `wanted`: brokers learn of a change one by one.
async fn until<C: Change>(admin: &Admin, change: &C, wanted: impl Fn(&C::Present) -> bool) -> C::Present {
    let seen = async {
        loop {
            let now = present(admin, change).await;
            if wanted(&now) {
                return now;
            }
        }
    };
    let limit = std::time::Duration::from_secs(30);
    tokio::time::timeout(limit, seen)
        .await
        .unwrap_or_else(|_| panic!("{change:?}"))
}

/// Returns what does not come back.
async fn undo<C: Change>(admin: &Admin, plan: &Plan<C>) -> Vec<String> {
    let undo = Undo::plan(admin, plan.edits()).await;
    assert_eq!(undo.conflicts, [""; 0]);
    let done = undo.plans.apply(admin).await;
    assert!(done.iter().all(|outcome| outcome.error.is_none()), "{done:?}");
    let moves = undo
        .moves
        .into_iter()
        .map(|(partition, replicas)| Reassign::to(partition, replicas));
    Plan::of(moves).apply_all(admin).await.unwrap();
    undo.lost
}

fn losses<C: Change>(plan: &Plan<C>) -> Vec<String> {
    plan.edits()
        .iter()
        .filter(|edit| edit.is_change())
        .filter_map(Edit::loss)
        .collect()
}

/// Returns what was there, and what the change made of it.
async fn there_and_back<C: Change<Present: PartialEq + Debug>>(admin: &Admin, change: C) -> (C::Present, C::Present) {
    let plan = Plan::of([change.clone()]).with_present(admin).await;
    let before = plan.present()[0].clone().unwrap();
    plan.apply_all(admin).await.unwrap();
    let after = until(admin, &change, |now| *now != before).await;
    assert_eq!(undo(admin, &plan).await, [""; 0]);
    until(admin, &change, |now| *now == before).await;
    (before, after)
}

fn orders(partition: i32) -> TopicPartition {
    TopicPartition::new("orders", partition)
}

#[tokio::test(flavor = "multi_thread")]
async fn configs_quotas_credentials_and_acls_come_back() {
    let (_cluster, admin) = start(1).await;
    let topic = || AlterConfigs::new(ConfigResource::new(ResourceType::Topic, "orders"));
    plan::apply(&admin, topic().set("retention.ms", "5")).await.unwrap();
    let (before, after) = there_and_back(&admin, topic().delete("retention.ms").set("flush.ms", "7")).await;
    assert_eq!(before[0].setting, Setting::Own("5".into()));
    assert_eq!(after[0].setting, Setting::Inherited(Some("604800000".into())));
    assert_eq!(after[1].setting, Setting::Own("7".into()));

    let quota = QuotaAlteration {
        entity: QuotaEntity(vec![("user".into(), Some("alice".into()))]),
        ops: vec![("producer_byte_rate".into(), Some(9.0))],
    };
    assert_eq!(
        there_and_back(&admin, quota).await,
        (vec![], vec![("producer_byte_rate".into(), 9.0)])
    );

    let mechanism = ScramMechanism::by_name("SCRAM-SHA-256").unwrap();
    let password = AlterCredentials {
        user: "alice".into(),
        alterations: vec![ScramAlteration::Upsert {
            user: "alice".into(),
            mechanism,
            iterations: 4096,
            password: "secret".into(),
            salt: None,
        }],
    };
    assert_eq!(
        there_and_back(&admin, password.clone()).await,
        (vec![], vec![mechanism])
    );
    plan::apply(&admin, password.clone()).await.unwrap();
    let again = Plan::of([password]).with_present(&admin).await;
    assert_eq!(losses(&again), ["the old password SCRAM-SHA-256 of user alice"]);

    let allow = |operations: &[AclOperation]| AddAcls {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Topic,
            name: "orders".into(),
            pattern_type: PatternType::Literal,
        },
        entries: Vec::from_iter(operations.iter().map(|&operation| AccessControlEntry {
            principal: "User:alice".into(),
            host: "*".into(),
            operation,
            permission: AclPermission::Allow,
        })),
    };
    plan::apply(&admin, allow(&[AclOperation::Read])).await.unwrap();
    let (before, after) = there_and_back(&admin, allow(&[AclOperation::Read, AclOperation::Write])).await;
    assert_eq!((before.len(), after.len()), (1, 2));
    let (before, after) = there_and_back(&admin, RemoveAcls(vec![AclBindingFilter::default()])).await;
    assert_eq!((before.len(), after.len()), (1, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn offsets_come_back_and_records_do_not() {
    let (cluster, admin) = start(1).await;
    let write = [
        "console-producer",
        "orders",
        "--input-format",
        "jsonl",
        "--bootstrap-server",
    ];
    let lines = "{\"partition\":0,\"value\":\"v\"}\n".repeat(5);
    assert_eq!(
        run_kt(&[&write[..], &[cluster.bootstrap_servers()]].concat(), lines.as_bytes()).exit,
        0
    );
    let (kind, group) = (Kind::Consumer, "billing".to_owned());
    let set = |offset| SetOffsets {
        kind,
        group: group.clone(),
        offsets: vec![(orders(0), offset)],
    };
    assert!(there_and_back(&admin, set(1)).await.0.is_empty());
    plan::apply(&admin, set(1)).await.unwrap();

    let committed = present(&admin, &set(0)).await;
    let shifted = reset::offsets::new_offsets(&admin, &[orders(0)], To::Shifted(&committed, 9))
        .await
        .unwrap();
    assert_eq!(
        (shifted[0].offset, shifted[0].instead_of),
        (5, Some(Missed::Offset(10)))
    );
    assert_eq!(there_and_back(&admin, set(5)).await.1[&orders(0)], 5);
    let deletion = DeleteOffsets {
        group: group.clone(),
        partitions: vec![orders(0)],
    };
    assert!(there_and_back(&admin, deletion).await.1.is_empty());
    assert!(
        there_and_back(
            &admin,
            DeleteGroup {
                kind,
                group: group.clone()
            }
        )
        .await
        .1
        .is_empty()
    );

    let records = Plan::of([0, 1].map(|n| DeleteRecords {
        partition: orders(n),
        before: -1,
    }));
    let records = records.with_present(&admin).await;
    assert_eq!(records.apply_all(&admin).await.unwrap(), [5, 0]);
    assert_eq!(losses(&records), ["the deleted records of orders-0"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn topics_come_back_empty_and_replicas_move_back() {
    let (_cluster, admin) = start(1).await;
    let topic = NewTopic {
        name: "returns".into(),
        partitions: Some(3),
        configs: vec![("retention.ms".into(), "5".into())],
        ..NewTopic::default()
    };
    assert_eq!(there_and_back(&admin, topic.clone()).await, (false, true));
    plan::apply(&admin, topic.clone()).await.unwrap();
    let deletion = Plan::of([DeleteTopic("returns".into())]).with_present(&admin).await;
    deletion.apply_all(&admin).await.unwrap();
    until(&admin, &topic, |exists| !exists).await;
    assert_eq!(
        undo(&admin, &deletion).await,
        ["the records and committed offsets of topic returns"]
    );
    let again = until(&admin, &DeleteTopic("returns".into()), Option::is_some)
        .await
        .unwrap();
    assert_eq!(
        (again.replicas.len(), Vec::from_iter(again.configs)),
        (3, topic.configs)
    );

    let partitions = NewPartitions {
        total_count: 4,
        assignments: None,
    };
    let growth = Plan::of([AddPartitions {
        topic: "returns".into(),
        partitions,
    }]);
    assert_eq!(losses(&growth), ["the smaller number of partitions of topic returns"]);

    let (_cluster, admin) = start(2).await;
    let to = |replicas| Reassign {
        partition: orders(0),
        replicas: Some(replicas),
        may_change_factor: true,
    };
    let other = 3 - present(&admin, &to(vec![])).await.target[0];
    assert_eq!(there_and_back(&admin, to(vec![other])).await.1.target, [other]);
}
