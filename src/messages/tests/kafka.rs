//! Bytes from the classes of Apache Kafka 4.3.1.

use std::fmt::Debug;

use bytes::{Bytes, BytesMut};
use uuid::Uuid;

use crate::api::fetch_request::{FetchPartition, FetchTopic, ReplicaState};
use crate::api::streams_group_heartbeat_request::{Endpoint, TaskIds};
use crate::api::{FetchRequest, RequestHeader, StreamsGroupHeartbeatRequest};
use crate::record::group::ConsumerGroupMemberMetadataValue;
use crate::record::txn::TransactionLogValue;
use crate::{BrokerId, Decodable, Encodable, GroupId, TopicName};

#[track_caller]
fn check<T: Decodable + Encodable + PartialEq + Debug>(message: &T, version: i16, hex: &str) {
    let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
    let kafkas: Bytes = (0..hex.len()).step_by(2).map(byte).collect();
    let mut ours = BytesMut::new();
    message.encode(&mut ours, version).unwrap();
    assert_eq!(ours, kafkas);
    assert_eq!(T::decode(&mut ours.freeze(), version).as_ref(), Ok(message));
}

#[test]
fn a_follower_fetches() {
    let partition = FetchPartition::default()
        .with_partition(3)
        .with_current_leader_epoch(5)
        .with_fetch_offset(258)
        .with_partition_max_bytes(1024)
        .with_replica_directory_id(Uuid::from_u128(7));
    let topic = FetchTopic::default()
        .with_topic_id(Uuid::from_u128(7))
        .with_partitions(vec![partition]);
    let state = ReplicaState::default()
        .with_replica_id(BrokerId(2))
        .with_replica_epoch(9);
    let request = FetchRequest::default()
        .with_cluster_id(Some("c".into()))
        .with_replica_state(state)
        .with_max_wait_ms(500)
        .with_min_bytes(1)
        .with_topics(vec![topic])
        .with_rack_id("r".into());
    check(
        &request,
        17,
        "000001f4000000017fffffff0000000000ffffffff02000000000000000000000000000000070200000003000000050000000000000102\
         ffffffffffffffffffffffff0000040001001000000000000000000000000000000007000102720200020263010d00000002000000000000\
         000900",
    );
}

#[test]
fn an_old_consumer_fetches() {
    let partition = FetchPartition::default()
        .with_partition(3)
        .with_fetch_offset(258)
        .with_partition_max_bytes(1024);
    let topic = FetchTopic::default()
        .with_topic(TopicName("t".into()))
        .with_partitions(vec![partition]);
    let request = FetchRequest::default()
        .with_max_wait_ms(500)
        .with_min_bytes(1)
        .with_topics(vec![topic]);
    check(
        &request,
        4,
        "ffffffff000001f4000000017fffffff00000000010001740000000100000003000000000000010200000400",
    );
}

#[test]
fn structs_can_be_null() {
    let tasks = TaskIds::default()
        .with_subtopology_id("0".into())
        .with_partitions(vec![0, 1]);
    let request = StreamsGroupHeartbeatRequest::default()
        .with_group_id(GroupId("g".into()))
        .with_member_id("m".into())
        .with_member_epoch(1)
        .with_rebalance_timeout_ms(60_000)
        .with_user_endpoint(Some(Endpoint::default().with_host("h".into()).with_port(65_535)))
        .with_active_tasks(Some(vec![tasks]));
    check(
        &request,
        0,
        "0267026d000000010000000000000000ea60ff02023003000000000000000100000000010268ffff000000000000",
    );
}

#[test]
fn a_struct_in_a_tagged_field_can_be_null() {
    let member = ConsumerGroupMemberMetadataValue::default()
        .with_instance_id(None)
        .with_rack_id(None)
        .with_server_assignor(None)
        .with_client_id("c".into())
        .with_client_host("/h".into())
        .with_subscribed_topic_names(vec!["t".into()])
        .with_rebalance_timeout_ms(5)
        .with_classic_member_metadata(None);
    check(&member, 0, "00000263032f6802027401000000050001000100");
}

#[test]
fn tagged_fields_are_written_by_tag() {
    let transaction = TransactionLogValue::default()
        .with_producer_id(7)
        .with_previous_producer_id(6)
        .with_next_producer_id(8)
        .with_producer_epoch(2)
        .with_next_producer_epoch(3)
        .with_transaction_timeout_ms(60_000)
        .with_transaction_status(1)
        .with_transaction_partitions(None)
        .with_client_transaction_version(2);
    check(
        &transaction,
        1,
        "000000000000000700020000ea600100000000000000000000000000000000000400080000000000000006010800000000000000080202\
         000203020003",
    );
}

#[test]
fn the_client_id_is_never_compact() {
    let header = RequestHeader::default()
        .with_request_api_key(18)
        .with_request_api_version(4)
        .with_correlation_id(1)
        .with_client_id(Some("id".into()));
    check(&header, 2, "00120004000000010002696400");
    check(&header, 1, "001200040000000100026964");
}
