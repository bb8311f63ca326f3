//! The cluster changes between planning and applying, for every kind of change that has a state before.

use std::collections::BTreeSet;

use kt::client::admin::*;
use kt_changes::acls::changes::{AddAcls, RemoveAcls};
use kt_changes::configs::changes::AlterConfigs;
use kt_changes::delete_records::changes::DeleteRecords;
use kt_changes::groups::Kind;
use kt_changes::groups::changes::{DeleteGroup, DeleteOffsets, DeleteShareOffsets, SetOffsets};
use kt_changes::plan::Plans;
use kt_changes::plan::features::SetFeature;
use kt_changes::plan::scram::AlterCredentials;
use kt_changes::reassign::replicas::Reassign;
use kt_changes::topics::changes::{AddPartitions, Definition, DeleteTopic};
use kt_formats::TopicPartition;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use super::connect;
use crate::support::user::User;

/// `NAME` stands for the topic, user and group of a trial.
const SETUP: &str = "topics create NAME --replica-assignment 1 --config retention.ms=100000000
    produce NAME --file records
    consumer-groups reset-offsets NAME --topic NAME --to-offset 1 --execute
    share-groups reset-offsets share-NAME --topic NAME --to-earliest --execute
    configs alter --user NAME --add-config producer_byte_rate=1000000
    acls add --topic NAME --allow-principal User:NAME --operation Read";
/// Afterwards all looks as before, but the topic is another.
const RECREATE: &str = "topics delete NAME
    topics create NAME --replica-assignment 1 --config retention.ms=100000000
    produce NAME --file records
    consumer-groups reset-offsets NAME --topic NAME --to-offset 1 --execute
    share-groups reset-offsets share-NAME --topic NAME --to-earliest --execute";
const UNRELATED: &str = "topics create other-NAME
    configs alter --user NAME --add-config request_percentage=50";

const COMMIT: &str = "consumer-groups reset-offsets NAME --topic NAME --to-offset 3 --execute";
const SHARE_COMMIT: &str = "share-groups reset-offsets share-NAME --topic NAME --to-latest --execute";

struct Trial {
    plan: fn(&mut Plans, &str),
    /// What somebody else may do to the very thing.
    others: &'static [&'static str],
}

fn first(topic: &str) -> TopicPartition {
    TopicPartition::new(topic, 0)
}

fn pattern(topic: &str) -> ResourcePattern {
    ResourcePattern {
        resource_type: AclResourceType::Topic,
        name: topic.to_owned(),
        pattern_type: PatternType::Literal,
    }
}

fn quota(user: &str, key: &str) -> QuotaAlteration {
    QuotaAlteration {
        entity: QuotaEntity(vec![("user".to_owned(), Some(user.to_owned()))]),
        ops: vec![(key.to_owned(), Some(5_000_000.0))],
    }
}

fn set_offsets(kind: Kind, group: String, topic: &str) -> SetOffsets {
    let offsets = vec![(first(topic), 2)];
    SetOffsets { kind, group, offsets }
}

const TRIALS: &[Trial] = &[
    Trial {
        plan: |plans, name| plans.push([Definition::default().new_topic(&format!("new-{name}"))]),
        others: &["topics create new-NAME -p 3"],
    },
    Trial {
        plan: |plans, name| {
            let partitions = NewPartitions {
                total_count: 5,
                assignments: None,
            };
            plans.push([AddPartitions {
                topic: name.to_owned(),
                partitions,
            }]);
        },
        others: &["topics alter NAME -p 2", RECREATE, "topics delete NAME"],
    },
    Trial {
        plan: |plans, name| plans.push([DeleteTopic(name.to_owned())]),
        others: &["configs alter --topic NAME --add-config retention.ms=-1", RECREATE],
    },
    Trial {
        plan: |plans, name| {
            plans
                .push([AlterConfigs::new(ConfigResource::new(ResourceType::Topic, name)).set("retention.ms", "60000")]);
        },
        others: &["configs alter --topic NAME --add-config retention.ms=-1", RECREATE],
    },
    Trial {
        plan: |plans, name| {
            plans.push([DeleteRecords {
                partition: first(name),
                before: 1,
            }])
        },
        others: &[RECREATE],
    },
    Trial {
        plan: |plans, name| plans.push([Reassign::to(first(name), vec![2])]),
        others: &["topics alter NAME -r 2", RECREATE],
    },
    Trial {
        plan: |plans, name| plans.push([quota(name, "producer_byte_rate")]),
        others: &[
            "configs alter --user NAME --add-config producer_byte_rate=7",
            "configs alter --user NAME --delete-config producer_byte_rate",
        ],
    },
    Trial {
        plan: |plans, name| {
            plans.push([RemoveAcls(vec![AclBindingFilter {
                pattern: Some(pattern(name)),
                entry: None,
            }])])
        },
        others: &["acls add --topic NAME --allow-principal User:later --operation Write"],
    },
    Trial {
        plan: |plans, name| {
            let entry = |operation| AccessControlEntry {
                principal: format!("User:{name}"),
                host: "*".to_owned(),
                operation,
                permission: AclPermission::Allow,
            };
            let entries = vec![entry(AclOperation::Read), entry(AclOperation::Write)];
            plans.push([AddAcls {
                pattern: pattern(name),
                entries,
            }]);
        },
        others: &["acls remove --force --topic NAME"],
    },
    Trial {
        plan: |plans, name| {
            let (user, mechanism, password) = (name.to_owned(), ScramMechanism::Sha256, "ours".to_owned());
            let upsert = ScramAlteration::Upsert {
                user: user.clone(),
                mechanism,
                iterations: 4096,
                password,
                salt: None,
            };
            plans.push([AlterCredentials {
                user,
                alterations: vec![upsert],
            }]);
        },
        others: &["configs alter --user NAME --add-config 'SCRAM-SHA-256=[password=theirs]'"],
    },
    Trial {
        plan: |plans, name| plans.push([set_offsets(Kind::Consumer, name.to_owned(), name)]),
        others: &[COMMIT, RECREATE],
    },
    Trial {
        plan: |plans, name| plans.push([set_offsets(Kind::Share, format!("share-{name}"), name)]),
        others: &[SHARE_COMMIT, RECREATE],
    },
    Trial {
        plan: |plans, name| {
            plans.push([DeleteOffsets {
                group: name.to_owned(),
                partitions: vec![first(name)],
            }])
        },
        others: &[COMMIT, RECREATE],
    },
    Trial {
        plan: |plans, name| {
            plans.push([DeleteShareOffsets {
                group: format!("share-{name}"),
                topics: vec![name.to_owned()],
            }])
        },
        others: &[SHARE_COMMIT, RECREATE],
    },
    Trial {
        plan: |plans, name| {
            plans.push([DeleteGroup {
                kind: Kind::Consumer,
                group: name.to_owned(),
            }])
        },
        others: &[COMMIT, RECREATE],
    },
];

/// What the plans would replace now.
async fn present(admin: &Admin, trial: &Trial, name: &str) -> BTreeSet<String> {
    let plans = planned(admin, trial, name).await;
    plans
        .edits()
        .iter()
        .map(|edit| format!("{} {}", edit.thing, edit.before))
        .collect()
}

/// The trial's change after one that nobody disturbs.
async fn planned(admin: &Admin, trial: &Trial, name: &str) -> Plans {
    let mut plans = Plans::default();
    plans.push([quota(name, "consumer_byte_rate")]);
    (trial.plan)(&mut plans, name);
    plans.read(admin).await;
    plans
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plan_is_made_whole_or_not_at_all() {
    let (user, _broker) = User::with_broker("--nodes 2");
    let admin = Admin::connect(&connect(&user.servers, Default::default()))
        .await
        .unwrap();
    user.write("records", "a\nb\nc\n");
    let mut rng = StdRng::seed_from_u64(1);
    let mut all = Vec::from_iter(
        TRIALS
            .iter()
            .flat_map(|trial| trial.others.iter().map(move |other| (trial, Some(*other)))),
    );
    all.extend(TRIALS.iter().map(|trial| (trial, None)));
    all.shuffle(&mut rng);
    for (n, (trial, other)) in all.into_iter().enumerate() {
        let name = format!("t{n}");
        let run = |lines: &str| {
            user.write("commands", lines.replace("NAME", &name));
            user.succeed("kt batch commands");
        };
        run(SETUP);
        let plans = planned(&admin, trial, &name).await;
        if other.is_none() || rng.random() {
            run(UNRELATED);
        }
        other.inspect(|other| run(other));
        let before = present(&admin, trial, &name).await;
        let outcomes = plans.apply(&admin).await;
        let errors = BTreeSet::from_iter(outcomes.iter().map(|o| o.error.as_ref().map(|e| e.text().to_owned())));
        let what = format!("{:?} after {other:?}: {errors:?}", plans.edits());
        assert!(outcomes.len() >= 2, "{what}");
        let Some(other) = other else {
            assert_eq!(errors, [None].into(), "{what}");
            continue;
        };
        let expected = if other == RECREATE {
            "was deleted and created again"
        } else {
            "out of date"
        };
        let is_explained = |error: &Option<String>| {
            error
                .as_ref()
                .is_some_and(|text| text.contains(expected) && text.contains(&name))
        };
        assert!(errors.iter().all(is_explained), "{what}");
        assert_eq!(present(&admin, trial, &name).await, before, "{what}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_feature_that_somebody_else_has_set_is_left_alone() {
    let (user, _broker) = User::with_broker("");
    let admin = Admin::connect(&connect(&user.servers, Default::default()))
        .await
        .unwrap();
    let mut plans = Plans::default();
    let (feature, kind) = ("transaction.version".to_owned(), UpgradeType::SafeDowngrade);
    plans.push([SetFeature {
        feature,
        level: 0,
        kind,
    }]);
    plans.read(&admin).await;
    user.succeed("kt features downgrade --feature transaction.version=1");
    let error = plans.apply(&admin).await.remove(0).error.unwrap();
    assert!(
        error
            .text()
            .ends_with("feature transaction.version was 2, but is 1 now"),
        "{error:?}"
    );
}
