//! Tests of clusters with several nodes.

use std::time::{Duration, Instant};

use kt_formats::record::{BatchOptions, RecordBatchBuilder};
use kt_formats::wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use kt_formats::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kt_formats::wire::messages::update_features_request::FeatureUpdateKey;
use kt_formats::wire::messages::{DeleteRecordsRequest, ProduceRequest, TopicName, UpdateFeaturesRequest};

use super::Cluster;
use super::testing::PATIENT;
use crate::NewTopic;
use crate::controller::brokers::Heartbeat;
use crate::link::faults::Condition;
use crate::link::{Dialer, Link};
use crate::metadata::MetadataRecord;
use crate::metadata::image::config_resource;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

pub(crate) async fn three_nodes() -> Cluster {
    let started = Instant::now();
    let topic = NewTopic {
        name: "t".into(),
        partitions: 1,
        replication_factor: 3,
        configs: [("min.insync.replicas".to_owned(), "2".to_owned())].into(),
        ..NewTopic::default()
    };
    let cluster = Cluster::builder()
        .nodes(3)
        .configs(PATIENT.map(|(k, v)| (k.to_owned(), v.to_owned())))
        .topic_with(topic)
        .verbose()
        .start()
        .await
        .unwrap();
    eprintln!("up after {:?}", started.elapsed());
    cluster
}

/// Writes a record to `t-0` with acks=all, wherever its leader is.
pub(crate) async fn produce(cluster: &Cluster, client: &Link, value: &[u8]) -> i64 {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let mut batch = RecordBatchBuilder::new(BatchOptions::default());
        batch.append(chrono::Utc::now().timestamp_millis(), None, Some(value));
        let data = PartitionProduceData::default()
            .with_index(0)
            .with_records(Some(batch.build()));
        let image = cluster.node().image();
        let topic = TopicProduceData::default()
            .with_name(TopicName("t".into()))
            .with_topic_id(image.topic("t").unwrap().id)
            .with_partition_data(vec![data]);
        let request = ProduceRequest::default()
            .with_acks(-1)
            .with_timeout_ms(2000)
            .with_topic_data(vec![topic]);
        let leader = image.partition("t", 0).unwrap().leader;
        if let Some(peer) = cluster.node().broker_peer(leader)
            && let Ok(response) = client.call(&peer, &request, Duration::from_secs(5)).await
        {
            let result = &response.responses[0].partition_responses[0];
            if result.error_code == 0 {
                return result.base_offset;
            }
            eprintln!("{}", ErrorCode::from(result.error_code).name());
        }
        assert!(Instant::now() < deadline, "nobody accepts the record");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

pub(crate) fn client() -> Link {
    Link::new(-1, Dialer::new("test"), Default::default())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_records_are_on_all_replicas() {
    let cluster = three_nodes().await;
    let client = client();
    for n in 0..10 {
        assert_eq!(produce(&cluster, &client, b"x").await, n);
    }
    let tp = TopicPartition::new("t", 0);
    for node in cluster.nodes() {
        let partition = node.replicas().partition(&tp).unwrap();
        assert_eq!(partition.log().unwrap().log_end_offset(), 10, "node {}", node.id());
    }
    let started = Instant::now();
    cluster.stop().await;
    eprintln!("stopped after {:?}", started.elapsed());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_continue_after_the_leader_is_killed() {
    let cluster = three_nodes().await;
    let client = client();
    for n in 0..5 {
        assert_eq!(produce(&cluster, &client, b"x").await, n);
    }
    let leader = cluster.node().image().partition("t", 0).unwrap().leader;
    cluster.kill_node(leader);
    let killed = Instant::now();
    // The producer is not idempotent: an attempt may have been written although it failed.
    assert!(produce(&cluster, &client, b"y").await >= 5);
    eprintln!("a new leader after {:?}", killed.elapsed());
    assert_ne!(cluster.node().image().partition("t", 0).unwrap().leader, leader);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_keeps_min_insync_replicas_of_its_file() {
    let cluster = Cluster::builder()
        .config("min.insync.replicas", "2")
        .start()
        .await
        .unwrap();
    let node = cluster.node();
    let image = node.image();
    let default = image.config(config_resource::BROKER, "").unwrap();
    assert_eq!(default["min.insync.replicas"], "2");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn eligible_leader_replicas_replace_min_insync_replicas_of_single_brokers() {
    let cluster = Cluster::builder()
        .config("min.insync.replicas", "2")
        .start()
        .await
        .unwrap();
    let node = cluster.node();
    let set = |broker: &str, value: Option<&str>| MetadataRecord::Config {
        resource_type: config_resource::BROKER,
        resource_name: broker.to_owned(),
        name: "min.insync.replicas".to_owned(),
        value: value.map(str::to_owned),
    };
    let set_level = async |level, upgrade_type| {
        let update = FeatureUpdateKey::default()
            .with_feature("eligible.leader.replicas.version".into())
            .with_max_version_level(level)
            .with_upgrade_type(upgrade_type);
        let request = UpdateFeaturesRequest::default().with_feature_updates(vec![update]);
        let response = node.call_controller(&request).await.unwrap();
        assert_eq!(response.error_code, 0, "{:?}", response.error_message);
    };
    set_level(0, 2).await;
    let records = vec![set("", None), set("1", Some("3"))];
    node.controller().change(|_| Ok((records, ()))).await.unwrap();
    set_level(1, 1).await;
    let image = node.image();
    assert_eq!(image.config(config_resource::BROKER, "1"), None);
    let default = image.config(config_resource::BROKER, "").unwrap();
    assert_eq!(default["min.insync.replicas"], "2");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_that_stopped_cleanly_can_return_at_once() {
    let cluster = Cluster::builder()
        .nodes(3)
        .config("broker.session.timeout.ms", "60000")
        .config("initial.broker.registration.timeout.ms", "15000")
        .start()
        .await
        .unwrap();
    let active = cluster.active_controller();
    let id = cluster.nodes().map(|node| node.id()).find(|id| *id != active.id());
    let id = id.unwrap();
    // It leads nothing yet.
    cluster.stop_node(id).await;
    cluster.restart_node(id).await.unwrap();
    let topic = NewTopic {
        name: "t".into(),
        assignments: vec![(0, vec![id, active.id()])],
        partitions: -1,
        replication_factor: -1,
        ..NewTopic::default()
    };
    active.create_topic(&topic).await.unwrap();
    cluster.stop_node(id).await;
    cluster.restart_node(id).await.unwrap();
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_are_deleted_on_all_replicas() {
    let topic = NewTopic {
        name: "t".into(),
        partitions: 1,
        replication_factor: 3,
        ..NewTopic::default()
    };
    // Nothing but the deletion ends a follower's fetch in time.
    let builder = Cluster::builder().nodes(3).config("replica.fetch.wait.max.ms", "60000");
    let cluster = builder.topic_with(topic).start().await.unwrap();
    let client = client();
    for _ in 0..3 {
        produce(&cluster, &client, b"x").await;
    }
    let leader = cluster.node().image().partition("t", 0).unwrap().leader;
    let follower = cluster.nodes().map(|node| node.id()).find(|id| *id != leader).unwrap();
    let peer = cluster.node().broker_peer(leader).unwrap();
    let delete = async |offset: i64, timeout_ms: i32| {
        let partition = DeleteRecordsPartition::default().with_offset(offset);
        let topic = DeleteRecordsTopic::default()
            .with_name(TopicName("t".into()))
            .with_partitions(vec![partition]);
        let request = DeleteRecordsRequest::default()
            .with_topics(vec![topic])
            .with_timeout_ms(timeout_ms);
        let response = client.call(&peer, &request, Duration::from_secs(20)).await.unwrap();
        let result = &response.topics[0].partitions[0];
        (ErrorCode::from(result.error_code), result.low_watermark)
    };
    assert_eq!(delete(2, 10_000).await, (ErrorCode::NONE, 2));
    let tp = TopicPartition::new("t", 0);
    for node in cluster.nodes() {
        let partition = node.replicas().partition(&tp).unwrap();
        assert_eq!(partition.log().unwrap().log_start_offset(), 2, "node {}", node.id());
    }
    let cut = Condition {
        is_cut: true,
        ..Condition::default()
    };
    cluster.faults().set(follower, leader, cut);
    assert_eq!(delete(3, 50).await.0, ErrorCode::REQUEST_TIMED_OUT);
    cluster.faults().heal();
    assert_eq!(delete(3, 10_000).await, (ErrorCode::NONE, 3));
    cluster.stop().await;
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_stopped_node_refuses_connections_and_keeps_its_port() {
    use std::io::ErrorKind;
    use tokio::net::{TcpSocket, TcpStream};

    let cluster = Cluster::builder().start().await.unwrap();
    let address: std::net::SocketAddr = cluster.bootstrap_servers().parse().unwrap();

    cluster.stop_node(1).await;
    let other_program = TcpSocket::new_v4().unwrap().bind(address);
    assert_eq!(other_program.unwrap_err().kind(), ErrorKind::AddrInUse);

    let client = TcpStream::connect(address).await;
    assert_eq!(client.unwrap_err().kind(), ErrorKind::ConnectionRefused);

    cluster.restart_node(1).await.unwrap();
    TcpStream::connect(address).await.unwrap();
}

#[tokio::test]
async fn a_late_heartbeat_does_not_unfence_a_broker_after_its_controlled_shutdown() {
    let cluster = Cluster::builder().start().await.unwrap();
    let node = cluster.node();
    let late = Heartbeat {
        broker_id: node.id(),
        broker_epoch: node.registration().epoch(),
        metadata_offset: node.registration().epoch(),
        ..Heartbeat::default()
    };

    crate::node::lifecycle::leave(&node).await.unwrap();

    let state = node.controller().heartbeat(&late).await.unwrap();
    assert!(state.is_caught_up && state.is_fenced, "{state:?}");
}
