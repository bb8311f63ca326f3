//! Plans, moves and descriptions that must cover every partition and replica.

use std::time::Duration;

use kt::client::admin::Admin;
use kt::client::props::Properties;
use kt::client::{Bootstrap, ConnectConfig};
use serde_json::Value;

use super::Cluster;
use crate::support::wait_until;

fn json(text: &str) -> Vec<Value> {
    serde_json::from_str(text).expect("a list in JSON")
}

#[test]
fn a_generated_plan_gives_each_broker_its_share_of_leaders() {
    let cluster = Cluster::start("--nodes 3 --topic t:12:3");
    let generate = "reassign-partitions generate --topics-to-move-json-file topics.json --broker-list 1,2,3 -o json";
    let plan = json(&cluster.succeed(generate));
    let led = [1, 2, 3].map(|id| plan.iter().filter(|row| row["new_replicas"][0] == id).count());
    assert_eq!(led, [4, 4, 4]);
}

#[test]
fn moves_that_add_or_replace_replicas_are_cancelled() {
    let cluster = Cluster::start("--nodes 2");
    for topic in ["grows", "moves"] {
        cluster.succeed(&format!("topics create {topic} --replica-assignment 1"));
        // With the throttle below, a new replica gets one fetch of 1 MB in ten seconds.
        cluster.succeed(&format!(
            "perf-test producer --topic {topic} --num-records 100 --record-size 100000 --throughput -1"
        ));
    }
    let plan = r#"{"version":1,"partitions":[{"topic":"grows","partition":0,"replicas":[1,2]},
                                             {"topic":"moves","partition":0,"replicas":[2]}]}"#;
    std::fs::write(cluster.dir.path().join("plan.json"), plan).expect("a file");
    cluster.succeed("reassign-partitions execute --reassignment-json-file plan.json --throttle 1024");
    let said = cluster.succeed("reassign-partitions cancel --reassignment-json-file plan.json");
    assert!(
        said.starts_with("Successfully cancelled partition reassignments for: grows-0,moves-0\n"),
        "{said}"
    );
    assert_eq!(
        cluster.succeed("reassign-partitions list"),
        "No partition reassignments found.\n"
    );
    for topic in ["grows", "moves"] {
        wait_until(Duration::from_secs(30), "the old replicas are back", || {
            cluster
                .succeed(&format!("topics describe {topic}"))
                .contains("\tReplicas: 1\t")
        });
    }
}

#[tokio::test]
async fn a_topic_on_several_pages_is_complete_beside_an_unauthorized_one() {
    let cluster = Cluster::start(
        "--topic a:5 --topic b:3 --topic secret:1 --override allow.everyone.if.no.acl.found=true \
         --override authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    );
    cluster.succeed("acls add --allow-principal User:alice --operation All --topic secret");
    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(cluster.broker.bootstrap().to_owned()),
        props: Properties::new(),
    };
    let admin = Admin::connect(&connect).await.expect("valid properties");
    let names = ["a", "b", "secret"].map(String::from);
    let described = admin.describe_topics_limited(&names, false, 2).await.into_iter();
    let partitions: Vec<_> = described
        .map(|(_, topic)| match topic {
            Ok(topic) => Ok(topic.partitions.iter().map(|p| p.partition).collect::<Vec<_>>()),
            Err(e) => Err(e.exception()),
        })
        .collect();
    let expected = [
        Ok(vec![0, 1, 2, 3, 4]),
        Ok(vec![0, 1, 2]),
        Err("TopicAuthorizationException"),
    ];
    assert_eq!(partitions, expected);
}
