//! Reads from a cluster where its replicas are, how large they are, and how far running moves have copied them.
//!
//! A *move* is the reassignment of one partition. `snapshot` reads the input of the planner, and `moves_to` prepares a
//! plan whose targets the user has given. `moving` and `progress` report on the moves that are running.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use kt_client::admin::{Admin, DescribeClusterOptions, LogDirDescription, NodeInfo, PartitionReassignment};
use kt_client::{ApiError, wording};
use kt_common::liveness::answer_limit;
use kt_common::words::count;
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::cordons::Cordons;
use super::planner::Move;
use super::replicas::{Assignment, Placement};
use super::snapshot::{Broker, Partition, Snapshot, VERSION};

/// How long a broker may take to list its replicas for a snapshot.
const SIZES_LIMIT: Duration = Duration::from_secs(15);
pub const MIN_ISR: &str = "min.insync.replicas";

/// What a broker has on its disks.
#[derive(Debug, Default)]
pub(super) struct Disks {
    pub sizes: HashMap<TopicPartition, i64>,
    /// `None` from brokers before Kafka 3.3.
    pub free_bytes: Option<i64>,
    /// An offline log directory does not list its replicas, so `sizes` may be incomplete.
    pub has_offline_dir: bool,
}

impl Disks {
    fn of(dirs: Vec<LogDirDescription>) -> Self {
        // Directories on one volume must count only once. Kafka does not name the volume, so they are recognized by the
        // same total size, and by free space that differs by less than 1 MiB.
        let mut volumes: Vec<(i64, i64)> = dirs
            .iter()
            .filter_map(|dir| dir.total_bytes.zip(dir.usable_bytes))
            .collect();
        volumes.sort_unstable();
        volumes
            .dedup_by(|(total_a, free_a), (total_b, free_b)| total_a == total_b && free_a.abs_diff(*free_b) < 1 << 20);

        let has_offline_dir = dirs.iter().any(|dir| dir.error.is_some());
        let replicas = dirs.into_iter().flat_map(|dir| dir.replicas);
        Self {
            has_offline_dir,
            sizes: replicas
                .filter(|(_, replica)| !replica.is_future)
                .map(|(tp, replica)| (tp, replica.size.max(0)))
                .collect(),
            free_bytes: volumes.iter().map(|(_, free)| *free).reduce(i64::saturating_add),
        }
    }

    /// The space for replicas: what they take up now, plus the free space.
    fn capacity_bytes(&self) -> Option<i64> {
        Some(self.free_bytes?.saturating_add(self.sizes.values().sum()))
    }
}

pub(crate) async fn live_brokers(admin: &Admin) -> Result<BTreeMap<i32, NodeInfo>, ApiError> {
    let nodes = admin.describe_cluster(DescribeClusterOptions::default()).await?.nodes;
    Ok(nodes.into_iter().map(|node| (node.id, node)).collect())
}

/// Describes the log directories of these brokers. A broker that does not respond promptly is omitted.
pub(super) async fn disks(admin: &Admin, brokers: BTreeSet<i32>) -> HashMap<i32, Disks> {
    let admin = admin.with_timeout(answer_limit(admin)).once();
    let brokers: Vec<i32> = brokers.into_iter().collect();

    let described = admin.describe_log_dirs(&brokers).await.into_iter();
    described
        .filter_map(|(id, dirs)| Some((id, Disks::of(dirs.ok()?))))
        .collect()
}

/// The topics on the disks of these brokers that the user may not describe. No plan can include them.
#[boxed]
pub async fn hidden_on(admin: &Admin, brokers: &BTreeSet<i32>) -> Result<BTreeSet<String>, ApiError> {
    let disks = disks(admin, brokers.clone()).await;
    let stored = disks.values().flat_map(|disks| disks.sizes.keys());

    let mut topics: BTreeSet<_> = stored.map(|partition| partition.topic.to_string()).collect();
    topics.remove(kt_formats::topic_name::CLUSTER_METADATA);
    kt_common::visibility::hidden_topics(admin, &topics).await
}

/// Takes a snapshot for the planner, without the cordons. A moving partition is recorded with its target replicas. The
/// brokers in `may_be_silent` need not report their log directories.
///
/// # Errors
/// The cluster, or a broker that counts as running, does not respond or refuses.
#[boxed]
pub async fn snapshot(admin: &Admin, may_be_silent: &BTreeSet<i32>) -> Result<Snapshot, ApiError> {
    // The moves are read before the metadata. In the other order, a move that ends in between would leave both its old
    // and its new replicas looking like the assignment.
    let moving: HashMap<_, _> = admin.list_partition_reassignments(None).await?.into_iter().collect();
    let (nodes, topics) = tokio::try_join!(live_brokers(admin), admin.list_topics(true))?;
    let names: Vec<String> = topics.into_iter().map(|topic| topic.name).collect();

    let (optional, needed): (BTreeSet<i32>, BTreeSet<i32>) = nodes.keys().partition(|id| may_be_silent.contains(id));
    let needed: Vec<i32> = needed.into_iter().collect();
    let sizes_admin = admin.with_timeout(SIZES_LIMIT.min(admin.timeout()));

    let (topics, mut all_disks, log_dirs) = tokio::join!(
        admin.describe_topics(&names, false),
        disks(admin, optional),
        sizes_admin.describe_log_dirs(&needed)
    );
    for (id, dirs) in log_dirs {
        let dirs = dirs.map_err(|e| sizes_error(id, &e))?;
        all_disks.insert(id, Disks::of(dirs));
    }

    let mut partitions = Vec::new();
    for (topic, described) in topics {
        let described = match described {
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => continue,
            described => described?,
        };

        // All partitions of the topic share this allocation of its name.
        let first = TopicPartition::new(topic.as_str(), 0);
        for partition in described.partitions {
            let tp = TopicPartition::new(first.topic.clone(), partition.partition);
            let replicas: Vec<i32> = partition.replicas.iter().map(|node| node.id).collect();
            partitions.push(Partition {
                topic: topic.clone(),
                partition: partition.partition,
                size_bytes: largest_replica(&all_disks, &tp, &replicas).unwrap_or(0),
                replicas: moving
                    .get(&tp)
                    .map_or(replicas, |running| Placement::during(running).target),
            });
        }
    }
    partitions.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));

    let brokers = nodes.into_values().map(|node| Broker {
        id: node.id,
        rack: node.rack,
        capacity_bytes: all_disks.get(&node.id).and_then(Disks::capacity_bytes),
    });
    Ok(Snapshot {
        version: Some(VERSION),
        brokers: brokers.collect(),
        cordons: Cordons::default(),
        partitions,
    })
}

/// The size of the largest replica that these brokers report. It stands for the size of the partition.
fn largest_replica(disks: &HashMap<i32, Disks>, partition: &TopicPartition, brokers: &[i32]) -> Option<i64> {
    let sizes = brokers.iter().filter_map(|id| disks.get(id)?.sizes.get(partition));
    sizes.max().copied()
}

fn sizes_error(id: i32, e: &ApiError) -> ApiError {
    let why = if e.is_retriable() {
        wording::obstacle(e)
    } else {
        e.text().to_owned()
    };
    ApiError::with_text(
        e.code,
        format!("broker {id} does not report the sizes of its replicas: {why}"),
    )
}

/// The moves that bring partitions to these replicas.
///
/// # Errors
/// See [`snapshot`].
#[boxed]
pub async fn moves_to(admin: &Admin, targets: &Assignment) -> Result<Vec<Move>, ApiError> {
    if targets.is_empty() {
        return Ok(Vec::new());
    }

    // A broker that is in no target need not respond.
    let mut may_be_silent: BTreeSet<i32> = live_brokers(admin).await?.into_keys().collect();
    may_be_silent.retain(|id| !targets.values().any(|replicas| replicas.contains(id)));

    // The source broker of a running move may just have died, so it need not respond here. The mover decides whether
    // the move can still be reversed.
    for (partition, running) in moving(admin).await? {
        if targets.contains_key(&partition) {
            may_be_silent.extend(running.replicas);
        }
    }

    let mut moves = Vec::new();
    for current in snapshot(admin, &may_be_silent).await?.partitions {
        let partition = TopicPartition::new(current.topic.as_str(), current.partition);
        if let Some(target) = targets.get(&partition)
            && *target != current.replicas
        {
            moves.push(Move {
                topic: current.topic,
                partition: current.partition,
                from: current.replicas,
                to: target.clone(),
                size_bytes: current.size_bytes,
            });
        }
    }
    Ok(moves)
}

pub fn too_few_replicas(topic: &str, factor: usize, min_isr: usize) -> String {
    format!(
        "topic {topic} would have {}, but {MIN_ISR} is {min_isr}, so producers with acks=all may fail; set it to {factor} \
         or less, or keep more replicas",
        count(factor, "replica")
    )
}

/// How far the new replicas of a partition have been copied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Copied {
    pub bytes_left: i64,
    pub bytes_total: i64,
}

impl Copied {
    /// The percentage that has been copied. It is rounded down, so it is 100 only if nothing is left.
    pub fn percent(&self) -> i64 {
        100 - (self.bytes_left as f64 * 100.0 / self.bytes_total.max(1) as f64).ceil() as i64
    }
}

/// The running reassignments, sorted by partition.
///
/// # Errors
/// The controller does not respond, or refuses the request.
#[boxed]
pub async fn moving(admin: &Admin) -> Result<Vec<(TopicPartition, PartitionReassignment)>, ApiError> {
    let mut running = admin.list_partition_reassignments(None).await?;
    running.sort_by(|a, b| a.0.cmp(&b.0));
    Ok(running)
}

/// The progress of running moves. A move is omitted if its brokers do not promptly report their replica sizes.
#[boxed]
pub async fn progress(
    admin: &Admin,
    moving: &[(TopicPartition, PartitionReassignment)],
) -> HashMap<TopicPartition, Copied> {
    if moving.is_empty() {
        return HashMap::new();
    }

    let mut brokers = BTreeSet::new();
    for (_, running) in moving {
        brokers.extend(running.replicas.iter().copied());
    }
    let disks = disks(admin, brokers).await;

    let mut by_partition = HashMap::new();
    for (partition, running) in moving {
        if let Some(copied) = progress_of(&disks, partition, running) {
            by_partition.insert(partition.clone(), copied);
        }
    }
    by_partition
}

/// Returns `None` if no broker reports the partition's size, or if the broker of a new replica has not responded.
fn progress_of(
    disks: &HashMap<i32, Disks>,
    partition: &TopicPartition,
    running: &PartitionReassignment,
) -> Option<Copied> {
    let size = largest_replica(disks, partition, &running.replicas)?;

    // Each new replica has to reach the size of the largest one.
    let mut copied = Copied::default();
    for id in &running.adding_replicas {
        let bytes_so_far = disks.get(id)?.sizes.get(partition).copied().unwrap_or(0);
        copied.bytes_left += size - bytes_so_far;
        copied.bytes_total += size;
    }
    Some(copied)
}
