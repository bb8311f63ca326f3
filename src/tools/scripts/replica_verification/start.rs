//! Finds the replicas to compare, and the offsets to start at.

use std::collections::BTreeSet;

use kt_client::admin::{Admin, DescribeClusterOptions, IsolationLevel, OffsetSpec, TopicDescription};
use kt_client::fetch::replica::ReplicaPosition;
use kt_formats::TopicPartition;
use kt_java::hash::hash_map_order;

use super::{Error, Partition};

/// Where the comparison starts.
#[derive(Clone, Copy, Debug)]
pub struct Start {
    pub offset: OffsetSpec,
    /// Whether a partition without a record at or after a start time is an error, as it is for Kafka's tool. Otherwise,
    /// such a partition starts at its end.
    pub needs_record: bool,
}

/// The partitions to compare, and the brokers that have their replicas.
#[derive(Debug)]
pub struct Replicas {
    /// In the order of Kafka's `HashMap`, which decides among partitions with the same lag.
    pub(crate) partitions: Vec<Partition>,
    pub(crate) brokers: Vec<i32>,
}

impl Replicas {
    /// # Errors
    /// The offsets cannot be looked up, or a broker with replicas is down.
    pub async fn find(admin: &Admin, topics: &[TopicDescription], start: Start) -> Result<Self, Error> {
        let mut partitions = partitions_of(topics);
        check_time(&partitions, start.offset)?;

        let starts = offsets(admin, &partitions, start.offset).await?;
        let ends = offsets(admin, &partitions, OffsetSpec::Latest).await?;

        for ((partition, first), end) in partitions.iter_mut().zip(starts).zip(ends) {
            // The broker responds with -1 if there is no record at or after the time.
            let has_record = first >= 0;
            if start.needs_record && !has_record {
                return Err(Error::NoRecordAtTime);
            }

            partition.position.offset = if has_record { first } else { end };
            partition.high_watermark = end;
            partition.end = end;
        }

        Ok(Self {
            brokers: running_brokers(admin, &partitions).await?,
            partitions: hash_map_order(partitions, |partition| &partition.position.partition),
        })
    }
}

/// All partitions, still without their offsets.
fn partitions_of(topics: &[TopicDescription]) -> Vec<Partition> {
    let mut partitions = Vec::new();

    for topic in topics {
        for described in &topic.partitions {
            let mut replicas: Vec<i32> = described.replicas.iter().map(|node| node.id).collect();
            replicas.sort_unstable();

            partitions.push(Partition {
                position: ReplicaPosition {
                    partition: TopicPartition::new(topic.name.as_str(), described.partition),
                    topic_id: topic.topic_id,
                    offset: 0,
                },
                replicas,
                high_watermark: 0,
                end: 0,
                error: None,
                is_broken: false,
            });
        }
    }
    partitions
}

/// Refuses a negative time. The error names the partition that Java's consumer would name.
fn check_time(partitions: &[Partition], start: OffsetSpec) -> Result<(), Error> {
    let OffsetSpec::Timestamp(ms @ ..0) = start else {
        return Ok(());
    };

    let names: Vec<_> = partitions.iter().map(|p| p.position.partition.clone()).collect();
    match hash_map_order(names, |name| name).into_iter().next() {
        Some(partition) => Err(Error::NegativeTime { partition, ms }),
        None => Ok(()),
    }
}

async fn offsets(admin: &Admin, partitions: &[Partition], spec: OffsetSpec) -> Result<Vec<i64>, Error> {
    let lookups: Vec<_> = partitions
        .iter()
        .map(|p| (p.position.partition.clone(), spec))
        .collect();

    let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    found.into_iter().map(|(_, info)| Ok(info?.offset)).collect()
}

/// The brokers with replicas. All of them must be up at the start.
async fn running_brokers(admin: &Admin, partitions: &[Partition]) -> Result<Vec<i32>, Error> {
    let brokers: BTreeSet<i32> = partitions.iter().flat_map(|p| p.replicas.iter().copied()).collect();
    let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;

    for &id in &brokers {
        if !cluster.nodes.iter().any(|node| node.id == id) {
            return Err(Error::BrokerDown(id));
        }
    }
    Ok(brokers.into_iter().collect())
}
