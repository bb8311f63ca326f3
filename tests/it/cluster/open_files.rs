//! A broker whose process may have few open files.

use std::net::TcpStream;

use kt::wire::ErrorCode;
use kt_formats::wire::messages::create_topics_request::CreatableTopic;
use kt_formats::wire::messages::create_topics_response::CreatableTopicResult;
use kt_formats::wire::messages::{CreateTopicsRequest, TopicName};

use super::storage_failure::produce_to;
use crate::support::broker::Broker;
use crate::support::rdkafka as client;
use crate::support::wire::Wire;

const LIMIT: u64 = 128;

/// Creates a topic with one partition.
fn create(wire: &mut Wire, topic: &str) -> CreatableTopicResult {
    let topic = CreatableTopic::default()
        .with_name(TopicName(topic.to_owned().into()))
        .with_num_partitions(1)
        .with_replication_factor(1);
    let request = CreateTopicsRequest::default()
        .with_topics(vec![topic])
        .with_timeout_ms(10_000);
    wire.call(&request, 7).topics.remove(0)
}

#[test]
fn more_partitions_than_open_files_can_be_written() {
    let work = tempfile::tempdir().expect("a temp dir");
    let broker = Broker::with_open_files_limit(&work.path().join("data"), LIMIT).expect("a broker");
    let partitions = i32::try_from(LIMIT).expect("a small number") * 2;
    client::create_topic(broker.bootstrap(), "wide", partitions);
    let mut wire = Wire::connect(broker.bootstrap());
    for round in 0..2 {
        for partition in 0..partitions {
            let code = produce_to(&mut wire, "wide", partition, "x");
            assert_eq!(code, 0, "partition {partition} in round {round}");
        }
    }
}

#[test]
fn more_partitions_than_open_files_open_after_a_restart() {
    let work = tempfile::tempdir().expect("a temp dir");
    let start = || Broker::with_open_files_limit(&work.path().join("data"), LIMIT).expect("a broker");
    let broker = start();
    client::create_topic(broker.bootstrap(), "wide", 300);
    assert_eq!(broker.stop(), Some(0));
    let log = start().stop_and_read_stderr();
    assert!(!log.contains("offline"), "{log}");
}

#[test]
fn a_topic_whose_files_could_not_be_opened_is_refused() {
    let work = tempfile::tempdir().expect("a temp dir");
    let broker = Broker::with_open_files_limit(&work.path().join("data"), LIMIT).expect("a broker");
    let mut wire = Wire::connect(broker.bootstrap());
    // Each idle connection uses a file descriptor.
    let mut idle = Vec::new();
    let refused = loop {
        assert!(idle.len() < LIMIT as usize, "no topic was refused");
        idle.push(TcpStream::connect(broker.bootstrap()).expect("a connection"));
        let result = create(&mut wire, &format!("t{}", idle.len()));
        if result.error_code != 0 {
            break result;
        }
    };
    assert_eq!(refused.error_code, ErrorCode::POLICY_VIOLATION.code());
    let message = refused.error_message.expect("a message");
    assert!(message.contains("ulimit -n"), "{message}");
    drop(idle);
    // The broker notices the closed connections one after the other.
    let later = (0..10_000).map(|_| create(&mut wire, &refused.name).error_code);
    let first = later
        .into_iter()
        .find(|code| *code != ErrorCode::POLICY_VIOLATION.code());
    assert_eq!(first, Some(0), "the topic can be created as soon as there are files");
}
