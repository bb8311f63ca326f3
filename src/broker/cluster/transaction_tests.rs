//! Transactions whose partitions, groups and coordinator are on different brokers.

use kt_formats::record::BatchOptions;
use kt_formats::wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use kt_formats::wire::messages::{
    EndTxnRequest, GroupId, InitProducerIdRequest, ProducerId, TopicName, TransactionalId, TxnOffsetCommitRequest,
};

use super::Cluster;
use super::client::{Client, eventually, group_coordinator, leader, text, three_leaders, transaction_coordinator};
use super::group_tests::committed_offset;
use crate::txn::state::{ProducerIdAndEpoch, TransactionState};
use kt_formats::TopicPartition;

const ID: &str = "id";

fn coordinator(cluster: &Cluster) -> Option<i32> {
    transaction_coordinator(cluster, ID)
}

async fn init(cluster: &Cluster, client: &Client) -> ProducerIdAndEpoch {
    let request = InitProducerIdRequest::default()
        .with_transactional_id(Some(TransactionalId(text(ID))))
        .with_transaction_timeout_ms(60_000)
        .with_producer_id(ProducerId(-1))
        .with_producer_epoch(-1);
    let accept = |response: kt_formats::wire::messages::InitProducerIdResponse| match response.error_code {
        0 => Ok(ProducerIdAndEpoch {
            id: response.producer_id.0,
            epoch: response.producer_epoch,
        }),
        code => Err(code),
    };
    client.ask(cluster, coordinator, &request, accept).await
}

fn end_request(producer: ProducerIdAndEpoch, committed: bool) -> EndTxnRequest {
    EndTxnRequest::default()
        .with_transactional_id(TransactionalId(text(ID)))
        .with_producer_id(ProducerId(producer.id))
        .with_producer_epoch(producer.epoch)
        .with_committed(committed)
}

/// Ends the transaction, and returns the id and epoch with which the producer continues.
async fn end(cluster: &Cluster, client: &Client, producer: ProducerIdAndEpoch, committed: bool) -> ProducerIdAndEpoch {
    let accept = |response: kt_formats::wire::messages::EndTxnResponse| match response.error_code {
        0 => Ok(ProducerIdAndEpoch {
            id: response.producer_id.0,
            epoch: response.producer_epoch,
        }),
        code => Err(code),
    };
    let request = end_request(producer, committed);
    client.ask(cluster, coordinator, &request, accept).await
}

async fn write(cluster: &Cluster, client: &Client, producer: ProducerIdAndEpoch) {
    let options = BatchOptions {
        producer_id: producer.id,
        producer_epoch: producer.epoch,
        base_sequence: 0,
        transactional: true,
        ..BatchOptions::default()
    };
    for partition in 0..3 {
        client.write(cluster, partition, options.clone(), Some(ID)).await;
    }
}

/// The number of aborted transactions in a partition, once all have ended.
fn aborted(cluster: &Cluster, partition: i32) -> Option<usize> {
    let leader = leader(cluster, "t", partition)?;
    let node = cluster.nodes().find(|node| node.id() == leader)?;
    let partition = node.replicas().leader(&TopicPartition::new("t", partition)).ok()?;
    let log = partition.log().ok()?;
    let end = log.log_end_offset();
    (log.last_stable_offset() == end).then(|| log.aborted_transactions(0, end).len())
}

/// Ends a transaction while its coordinator dies, then writes and ends another one.
async fn outlives_its_coordinator(committed: bool) {
    let (cluster, client) = (three_leaders().await, Client::new());
    let producer = init(&cluster, &client).await;
    write(&cluster, &client, producer).await;

    let victim = coordinator(&cluster).unwrap();
    let node = cluster.nodes().find(|node| node.id() == victim).unwrap().clone();
    let peer = node.broker_peer(victim).unwrap();
    let request = tokio::spawn(async move {
        let link = crate::link::Link::new(-1, crate::link::Dialer::new("test"), Default::default());
        // Whether it answers or not, the producer asks again.
        let _ = link
            .call(
                &peer,
                &end_request(producer, committed),
                std::time::Duration::from_secs(5),
            )
            .await;
    });
    eventually("the coordinator does not end the transaction", || {
        let state = node.transactions().describe(ID).ok()?.state;
        (state != TransactionState::Ongoing).then_some(())
    })
    .await;
    cluster.kill_node(victim);
    drop(node);
    request.await.unwrap();

    let next = end(&cluster, &client, producer, committed).await;
    assert_eq!((next.id, next.epoch), (producer.id, producer.epoch + 1));
    let expected = usize::from(!committed);
    for partition in 0..3 {
        let aborted = eventually("the transaction stays open", || aborted(&cluster, partition)).await;
        assert_eq!(aborted, expected, "partition {partition}");
    }
    write(&cluster, &client, next).await;
    end(&cluster, &client, next, !committed).await;
    for partition in 0..3 {
        let aborted = eventually("the next transaction stays open", || aborted(&cluster, partition)).await;
        assert_eq!(aborted, 1, "partition {partition}");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_outlives_its_coordinator() {
    outlives_its_coordinator(true).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_abort_outlives_its_coordinator() {
    outlives_its_coordinator(false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offsets_are_committed_with_the_transaction() {
    let (cluster, client) = (three_leaders().await, Client::new());
    let groups = (0..100).map(|n| format!("g{n}"));
    let mut elsewhere = groups.filter(|group| group_coordinator(&cluster, group) != coordinator(&cluster));
    let group = elsewhere.next().expect("a group with another coordinator");
    let mut producer = init(&cluster, &client).await;
    for (offset, committed) in [(7, true), (9, false)] {
        let partition = TxnOffsetCommitRequestPartition::default()
            .with_partition_index(0)
            .with_committed_offset(offset);
        let topic = TxnOffsetCommitRequestTopic::default()
            .with_topic_id(cluster.node().image().topic("t").unwrap().id)
            .with_name(TopicName(text("t")))
            .with_partitions(vec![partition]);
        let request = TxnOffsetCommitRequest::default()
            .with_transactional_id(TransactionalId(text(ID)))
            .with_group_id(GroupId(text(&group)))
            .with_producer_id(ProducerId(producer.id))
            .with_producer_epoch(producer.epoch)
            .with_generation_id(-1)
            .with_topics(vec![topic]);
        let target = |cluster: &Cluster| group_coordinator(cluster, &group);
        let accept = |response: kt_formats::wire::messages::TxnOffsetCommitResponse| match response.topics[0].partitions
            [0]
        .error_code
        {
            0 => Ok(()),
            code => Err(code),
        };
        client.ask(&cluster, target, &request, accept).await;
        producer = end(&cluster, &client, producer, committed).await;
        assert_eq!(committed_offset(&cluster, &client, &group).await, 7);
    }
    cluster.stop().await;
}
