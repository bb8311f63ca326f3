//! Each command on a cluster of three nodes.

use std::time::{Duration, Instant};

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kt_formats::wire::messages::{
    ConsumerGroupHeartbeatRequest, GroupId, MetadataRequest, OffsetCommitRequest, TopicName,
};
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::{Answer, ControlError};
use crate::cluster::Cluster;
use crate::cluster::tests::{client, produce, three_nodes};
use crate::link::{Dialer, Link, LinkError};
use crate::metadata::names;

async fn run(cluster: &Cluster, command: &str) -> Answer {
    let done = cluster.run(command).await;
    done.unwrap_or_else(|e| panic!("{command}: {e}"))
}

fn leader(cluster: &Cluster) -> i32 {
    cluster.node().image().partition("t", 0).unwrap().leader
}

fn end_offsets(cluster: &Cluster) -> Vec<i64> {
    let tp = TopicPartition::new("t", 0);
    let end = |node: std::sync::Arc<crate::Node>| {
        let partition = node.replicas().partition(&tp).unwrap();
        partition.log().unwrap().log_end_offset()
    };
    cluster.nodes().map(end).collect()
}

/// Asks a node for the topic's metadata, and returns the topic's error.
async fn ask(cluster: &Cluster, client: &Link) -> Result<ErrorCode, LinkError> {
    let topic = MetadataRequestTopic::default().with_name(Some(TopicName("t".into())));
    let request = MetadataRequest::default().with_topics(Some(vec![topic]));
    let peer = cluster.node().broker_peer(1).unwrap();
    let answer = client.call(&peer, &request, Duration::from_secs(5)).await?;
    Ok(ErrorCode::from(answer.topics[0].error_code))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_come_back_with_their_ports_and_data() {
    let cluster = three_nodes().await;
    let (client, servers) = (client(), cluster.bootstrap_servers().to_owned());
    produce(&cluster, &client, b"x").await;
    for (how, id) in [("kill", leader(&cluster)), ("stop", 2)] {
        run(&cluster, &format!("{how} {id}")).await;
        run(&cluster, "wait leader t").await;
        produce(&cluster, &client, b"y").await;
        let early = cluster.run("wait in-sync t timeout=50ms").await.unwrap_err();
        let ControlError::TimedOut(why) = early else {
            panic!("{early:?}")
        };
        // On a busy machine, others may be out of sync as well.
        let out_of_sync = why.strip_prefix("after 50ms, t-0 is not in sync on ");
        assert!(out_of_sync.is_some_and(|ids| ids.contains(&id.to_string())), "{why}");
        run(&cluster, "restart").await;
        run(&cluster, "wait in-sync t").await;
        let ends = end_offsets(&cluster);
        assert!(ends.len() == 3 && ends.iter().all(|end| *end == ends[0]), "{ends:?}");
    }
    let again: Vec<_> = cluster
        .nodes()
        .map(|n| format!("127.0.0.1:{}", n.advertised()[0].port))
        .collect();
    assert_eq!(again.join(","), servers);
    // All at once: none of them finds a majority before the others are there.
    run(&cluster, "kill 1 2 3").await;
    run(&cluster, "restart 1 2 3").await;
    run(&cluster, "wait leader").await;
    produce(&cluster, &client, b"z").await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_isolated_leader_is_replaced() {
    let cluster = three_nodes().await;
    let old = leader(&cluster);
    run(&cluster, &format!("isolate {old}")).await;
    assert_eq!(cluster.faults().all().len(), 4);
    run(&cluster, "wait leader t").await;
    let Answer::Partitions(partitions) = run(&cluster, "show partitions t").await else {
        panic!("no partitions")
    };
    assert_ne!(partitions[0].leader, Some(old));
    run(&cluster, "heal").await;
    run(&cluster, "wait in-sync").await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn links_can_be_cut_one_way_and_slowed() {
    let cluster = three_nodes().await;
    run(&cluster, "cut 1 3").await;
    run(&cluster, "slow 1 3 20ms").await;
    run(&cluster, "slow 2 1 1s").await;
    let faults = ["cut 1 3", "slow 1 3 20ms", "slow 2 1 1s"].map(str::to_owned);
    assert_eq!(run(&cluster, "show faults").await, Answer::Faults(faults.to_vec()));
    run(&cluster, "heal 3").await;
    assert_eq!(
        run(&cluster, "show faults").await,
        Answer::Faults(vec!["slow 2 1 1s".to_owned()])
    );
    let unknown = cluster.run("cut 1 7").await.unwrap_err();
    assert_eq!(unknown.to_string(), "there is no node 7 here, only 1, 2, 3");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn apis_fail_as_often_and_for_whom_they_should() {
    let cluster = three_nodes().await;
    let (client, other) = (client(), Link::new(-1, Dialer::new("other"), Default::default()));
    run(&cluster, "fail Metadata LEADER_NOT_AVAILABLE times=2 client=test").await;
    assert_eq!(ask(&cluster, &other).await.unwrap(), ErrorCode::NONE);
    for expected in [
        ErrorCode::LEADER_NOT_AVAILABLE,
        ErrorCode::LEADER_NOT_AVAILABLE,
        ErrorCode::NONE,
    ] {
        assert_eq!(ask(&cluster, &client).await.unwrap(), expected);
    }
    run(&cluster, "drop metadata times=1").await;
    assert!(matches!(ask(&cluster, &client).await, Err(LinkError::Io(_))));
    run(&cluster, "delay Metadata 100ms").await;
    let asked = Instant::now();
    assert_eq!(ask(&cluster, &client).await.unwrap(), ErrorCode::NONE);
    assert!(asked.elapsed() >= Duration::from_millis(100));
    run(&cluster, "heal Metadata").await;
    assert_eq!(run(&cluster, "show faults").await, Answer::Faults(Vec::new()));
    run(&cluster, "fail Metadata LEADER_NOT_AVAILABLE probability=0.5").await;
    let mut failures = 0;
    for _ in 0..200 {
        failures += usize::from(ask(&cluster, &client).await.unwrap() != ErrorCode::NONE);
    }
    // This fails by chance less than once in 10^20 runs.
    assert!((35..=165).contains(&failures), "{failures}");
    let refused = cluster.run("fail ApiVersions NOT_CONTROLLER").await.unwrap_err();
    assert!(matches!(refused, ControlError::Refused(_)));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leaders_and_coordinators_move_where_they_are_sent() {
    let cluster = three_nodes().await;
    for to in [3, 1, 2] {
        run(&cluster, &format!("move leader t-0 {to}")).await;
        assert_eq!(leader(&cluster), to);
        run(&cluster, &format!("move group g {to}")).await;
        run(&cluster, &format!("move transaction x {to}")).await;
        let node = cluster.node();
        let group = TopicPartition::new(names::GROUP_METADATA, node.groups().partition_for("g"));
        let transaction = TopicPartition::new(names::TRANSACTION_STATE, node.transactions().partition_for("x"));
        for tp in [group, transaction] {
            assert_eq!(
                node.image().partition(&tp.topic, tp.partition).unwrap().leader,
                to,
                "{tp}"
            );
        }
    }
    let missing = cluster.run("move leader t-9 1").await.unwrap_err();
    assert_eq!(missing.to_string(), "there is no partition t-9");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retention_empties_a_topic_when_time_passes() {
    let cluster = three_nodes().await;
    produce(&cluster, &client(), b"x").await;
    run(&cluster, "step 6d").await;
    let full = cluster.run("wait empty t timeout=0ms").await.unwrap_err();
    assert_eq!(full.to_string(), "after 0ms, t-0 still has records");
    run(&cluster, "step 2d").await;
    run(&cluster, "wait empty t").await;
    // No node looks dead because of the skipped week.
    run(&cluster, "wait in-sync t timeout=0ms").await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn groups_are_stable_once_they_have_joined_and_done_once_they_have_committed() {
    let cluster = three_nodes().await;
    let client = client();
    for _ in 0..2 {
        produce(&cluster, &client, b"x").await;
    }
    run(&cluster, "move group g 2").await;
    let missing = cluster.run("wait stable g timeout=0ms").await.unwrap_err();
    assert_eq!(missing.to_string(), "after 0ms, there is no group g");
    let coordinator = cluster.node().broker_peer(2).unwrap();
    let group = GroupId("g".into());
    let join = ConsumerGroupHeartbeatRequest::default()
        .with_group_id(group.clone())
        .with_member_id("HZiGhNNgR6if4FyZ_ICfXg".into())
        .with_rebalance_timeout_ms(10_000)
        .with_subscribed_topic_names(Some(vec![TopicName("t".into())]))
        .with_topic_partitions(Some(Vec::new()));
    let joined = client.call(&coordinator, &join, Duration::from_secs(5)).await.unwrap();
    assert_eq!(joined.error_code, 0);
    run(&cluster, "wait stable g members=1").await;
    for (offset, missing) in [
        (1, Some("after 0ms, group g has yet to read 1 records of t-0")),
        (2, None),
    ] {
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
        let topic = OffsetCommitRequestTopic::default()
            .with_name(TopicName("t".into()))
            .with_topic_id(cluster.node().image().topic("t").unwrap().id)
            .with_partitions(vec![partition]);
        let commit = OffsetCommitRequest::default()
            .with_group_id(group.clone())
            .with_member_id("HZiGhNNgR6if4FyZ_ICfXg".into())
            .with_generation_id_or_member_epoch(joined.member_epoch)
            .with_topics(vec![topic]);
        let committed = client
            .call(&coordinator, &commit, Duration::from_secs(5))
            .await
            .unwrap();
        assert_eq!(committed.topics[0].partitions[0].error_code, 0);
        let waited = cluster.run("wait consumed g t timeout=0ms").await;
        assert_eq!(waited.err().map(|e| e.to_string()).as_deref(), missing);
    }
    cluster.stop().await;
}

/// Sends a request and returns status and body.
async fn http(address: std::net::SocketAddr, request: &str) -> (u16, Value) {
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    (status, serde_json::from_str(body).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_work_by_http() {
    let cluster = three_nodes().await;
    let address = cluster.serve_control("127.0.0.1:0").await.unwrap();
    let post = |body: &str| {
        format!(
            "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        )
    };
    assert_eq!(http(address, &post("kill 3")).await.0, 200);
    assert_eq!(http(address, &post("{\"command\": \"wait leader\"}")).await.0, 200);
    let (status, nodes) = http(address, "GET /nodes HTTP/1.1\r\n\r\n").await;
    assert_eq!((status, &nodes["nodes"][2]["running"]), (200, &Value::Bool(false)));
    for (request, expected) in [
        (post("explode"), 400),
        (post("kill 9"), 409),
        (post("wait in-sync timeout=0ms"), 504),
        ("GET /secrets HTTP/1.1\r\n\r\n".to_owned(), 404),
        ("DELETE / HTTP/1.1\r\n\r\n".to_owned(), 405),
        ("POST / HTTP/1.1\r\nOrigin: http://page.example\r\n\r\n".to_owned(), 403),
        ("GET /nodes HTTP/1.1\r\nHost: page.example\r\n\r\n".to_owned(), 403),
        ("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n".to_owned(), 411),
        ("POST / HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n".to_owned(), 413),
        (format!("GET / HTTP/1.1\r\nLong: {}\r\n\r\n", "x".repeat(16 << 10)), 413),
        (format!("GET / HTTP/1.1\r\n{}\r\n", "A: b\r\n".repeat(65)), 400),
    ] {
        let (status, body) = http(address, &request).await;
        assert_eq!(status, expected, "{request}");
        assert!(body["error"].is_string(), "{body}");
    }
    cluster.stop().await;
}
