//! Tests of dynamic quorums and of nodes with only one role. Every node is a cluster object of its own, as if it were
//! another process.

use std::time::Duration;

use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::update_features_request::FeatureUpdateKey;
use kt_formats::wire::messages::{DescribeClusterRequest, RemoveRaftVoterRequest, UpdateFeaturesRequest};
use uuid::Uuid;

use super::Cluster;
use super::testing::{TIMEOUT, client, format, peer_of, start, start_first_controller, wait_until};
use crate::metadata::{MetadataImage, MetadataRecord};
use crate::node::Node;

fn voters(node: &Node) -> Vec<i32> {
    node.quorum().voters().into_keys().collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn controllers_join_a_quorum_and_its_leader_leaves_it() {
    let dir = tempfile::tempdir().unwrap();
    let (one, address) = start_first_controller(dir.path(), &[]).await;
    let join = [("controller.quorum.auto.join.enable", "true")];
    let two = start(2, "controller", &address, &join).await;
    let three = start(3, "controller", &address, &join).await;
    for node in [&one, &two, &three].map(Cluster::node) {
        wait_until(&node, "three voters", |node| voters(node) == [1, 2, 3]).await;
        assert_eq!(node.quorum().cluster_id(), "dynamic");
    }
    // The log says where the first controller listens, which its formatted directory did not.
    let known = two.node().quorum().dynamic_voters().unwrap();
    assert_eq!(known[0].endpoints.len(), 1);

    let client = client();
    let request = RemoveRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_voter_id(1)
        .with_voter_directory_id(Uuid::from_u128(7));
    let refused = client.call(&peer_of(&two.node()), &request, TIMEOUT).await.unwrap();
    assert_eq!(refused.error_code, ErrorCode::NOT_LEADER_OR_FOLLOWER.code());
    let removed = client.call(&peer_of(&one.node()), &request, TIMEOUT).await.unwrap();
    assert_eq!(removed.error_code, 0, "{:?}", removed.error_message);
    // The broker on node 1 finds the new leader.
    let leader = |node: &Node| node.quorum().status().leader_id;
    wait_until(&one.node(), "another leader", |node| {
        leader(node).is_some_and(|id| id != 1)
    })
    .await;
    assert_eq!(voters(&two.node()), [2, 3]);
    wait_until(&two.node(), "an active controller", |_| {
        two.node().quorum().is_ready() || three.node().quorum().is_ready()
    })
    .await;
    one.node().auto_create_topic("t").await.unwrap();
    for node in [one, two, three] {
        node.kill();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_and_a_controller_can_be_separate() {
    let dir = tempfile::tempdir().unwrap();
    format(dir.path(), 1);
    let log_dirs = [("log.dirs", dir.path().to_str().unwrap())];
    let controller = start(1, "controller", "", &log_dirs).await;
    let peer = peer_of(&controller.node());
    let address = format!("{}:{}", peer.host, peer.port);
    let broker = start(2, "broker", &address, &[]).await;
    broker.node().auto_create_topic("t").await.unwrap();
    assert_eq!(broker.node().image().partition("t", 0).unwrap().leader, 2);

    let client = client();
    let request = DescribeClusterRequest::default().with_endpoint_type(2);
    let answer = client.call(&peer, &request, TIMEOUT).await.unwrap();
    assert_eq!((answer.cluster_id.as_str(), answer.controller_id.0), ("dynamic", 1));
    assert_eq!(i32::from(peer.port), answer.brokers[0].port);
    broker.stop().await;
    controller.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_static_quorum_becomes_dynamic() {
    let cluster = Cluster::builder().nodes(3).start().await.unwrap();
    let client = client();
    let update = FeatureUpdateKey::default()
        .with_feature("kraft.version".into())
        .with_max_version_level(1)
        .with_upgrade_type(1);
    let request = UpdateFeaturesRequest::default()
        .with_timeout_ms(1000)
        .with_feature_updates(vec![update]);
    let peer = peer_of(&cluster.active_controller());
    // The leader must hear from both followers first.
    let upgraded = async {
        while client.call(&peer, &request, TIMEOUT).await.unwrap().error_code != 0 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, upgraded).await.unwrap();
    for node in cluster.nodes() {
        wait_until(&node, "the upgrade", |node| node.image().kraft_version == 1).await;
        let voters = node.quorum().dynamic_voters().unwrap();
        assert!(voters.len() == 3 && voters.iter().all(|v| !v.directory_id.is_nil()));
    }
    cluster.stop().await;
}

/// Followers dial the leader where its answers say. After a start with new ports, its registration has the old one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_names_the_port_that_it_has_now() {
    let cluster = Cluster::builder().nodes(3).start().await.unwrap();
    let leader = cluster.active_controller();
    let (id, port) = (leader.id(), leader.controller_endpoint().unwrap().port);
    wait_until(&leader, "its registration", |node| {
        node.image().controllers.contains_key(&id)
    })
    .await;
    let outdate = |image: &MetadataImage| {
        let mut earlier = image.controllers[&id].clone();
        earlier.end_points[0].port = 1;
        Ok((vec![MetadataRecord::RegisterController(earlier)], ()))
    };
    leader.controller().change(outdate).await.unwrap();
    assert_eq!(leader.controller_peer(id).unwrap().port, port);
}
