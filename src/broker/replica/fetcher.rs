//! Followers copy their partitions from the leaders: one task per leader, and one request at a time in each of
//! its two `lanes` (Kafka: `ReplicaFetcherManager`, `AbstractFetcherThread`).

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::wire::messages::fetch_request::{FetchPartition, FetchTopic, ReplicaState};
use kt_formats::wire::messages::fetch_response::PartitionData;
use kt_formats::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kt_formats::wire::messages::{BrokerId, FetchRequest, ListOffsetsRequest, TopicName};
use kt_formats::wire::protocol::StrBytes;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::sync::watch::Receiver;
use tokio::sync::watch::error::RecvError;
use tokio::task::JoinHandle;
use tokio::time::Instant;
use uuid::Uuid;

use super::Partition;
use super::lanes::{Lane, Lanes};
use super::replication::LeaderData;
use crate::config::{Key, key};
use crate::link::{LinkError, Peer};
use crate::node::Node;
use kt_formats::wire::ErrorCode;

/// How long to leave a partition alone after an error. News of its leader ends the wait.
const BACKOFF: Duration = Duration::from_millis(50);

/// The longest pause. The limit of a throttled partition may change meanwhile.
const MAX_PAUSE: Duration = Duration::from_secs(1);

/// A fetch runs this long for each of its partitions before news can end it. Each fetch lists them all, so without this,
/// creating or deleting many topics would cost the square of their number.
const MIN_TIME_PER_PARTITION: Duration = Duration::from_micros(500);

/// The same for the search for new leaders, which looks at all partitions.
const PAUSE_PER_PARTITION: Duration = Duration::from_micros(10);

/// A leader that has stopped is replaced within this time, which needs no warning.
const FIRST_WARNING: Duration = Duration::from_secs(5);
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

const LATEST: i64 = -1;
const EARLIEST: i64 = -2;

/// Starts and stops the fetchers as leaders change, until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    let mut shutdown = node.shutdown_signal();
    let mut changes = node.replicas().changes();
    let mut fetchers: BTreeMap<i32, Fetcher> = BTreeMap::new();
    loop {
        changes.borrow_and_update();
        let leaders = node.replicas().leaders();
        fetchers.retain(|leader, _| leaders.contains(leader));
        for leader in leaders {
            fetchers
                .entry(leader)
                .or_insert_with(|| Fetcher::start(node.clone(), leader));
        }
        let count = node.replicas().partitions.read().len();
        tokio::select! {
            changed = next_change(&mut changes, time_for(count, PAUSE_PER_PARTITION)) => if changed.is_err() { return },
            () = shutdown.begun() => return,
        }
    }
}

fn time_for(partitions: usize, each: Duration) -> Duration {
    each.saturating_mul(u32::try_from(partitions).unwrap_or(u32::MAX))
        .min(MAX_PAUSE)
}

/// Waits for a change, but at least this long. Timers cannot wait for less than a millisecond.
async fn next_change(changes: &mut Receiver<u64>, least: Duration) -> Result<(), RecvError> {
    if least > Duration::from_millis(1) {
        tokio::time::sleep(least).await;
    }
    changes.changed().await
}

/// A running fetcher. Dropping it ends it.
struct Fetcher(JoinHandle<()>);

impl Fetcher {
    fn start(node: Arc<Node>, leader: i32) -> Self {
        let source = Source {
            node,
            leader,
            lanes: Mutex::default(),
            has_new_busy_partition: Notify::new(),
        };

        Self(tokio::spawn(async move {
            tokio::join!(source.follow(Lane::Main), source.follow(Lane::Busy));
        }))
    }
}

impl Drop for Fetcher {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// One partition in a request.
struct FetchTarget {
    partition: Arc<Partition>,
    leader_epoch: i32,
    offset: i64,
}

struct Source {
    node: Arc<Node>,
    leader: i32,
    lanes: Mutex<Lanes>,
    has_new_busy_partition: Notify,
}

impl Source {
    async fn follow(&self, lane: Lane) {
        let mut changes = self.node.replicas().changes();
        let mut paused: HashMap<(Uuid, i32), Instant> = HashMap::new();
        let mut next_warning = None;
        loop {
            changes.borrow_and_update();
            paused.retain(|_, until| *until > Instant::now());
            let wanted = self.wanted(lane, &mut paused);
            let next_attempt = paused.values().min().copied();
            if wanted.is_empty() {
                // The main lane must look again in any case, because the busy lane hands its idle partitions back.
                let next_attempt = next_attempt.unwrap_or_else(|| Instant::now() + MAX_PAUSE);
                tokio::select! {
                    () = tokio::time::sleep_until(next_attempt) => {}
                    () = self.has_new_busy_partition.notified(), if lane == Lane::Busy => {}
                    changed = changes.changed() => if changed.is_err() { return },
                }
                continue;
            }
            let (started, least) = (Instant::now(), time_for(wanted.len(), MIN_TIME_PER_PARTITION));
            // A partition that appears during a long poll must not wait for the poll to end.
            let fetched = tokio::select! {
                fetched = self.fetch(&wanted) => fetched,
                changed = next_change(&mut changes, least) => {
                    if changed.is_err() { return } else { continue }
                }
            };
            match fetched {
                Ok(failed) => {
                    next_warning = None;

                    // The leader ends a fetch as soon as one of its partitions is deleted.
                    if !failed.is_empty() && changes.has_changed().unwrap_or(false) {
                        tokio::time::sleep_until(started + least).await;
                    }
                    paused.extend(failed.into_iter().map(|id| (id, Instant::now() + BACKOFF)));
                }
                Err(e) => {
                    // The busy lane's partitions return to the main lane, so one warning is enough.
                    if lane == Lane::Main {
                        self.report(&e, next_warning.get_or_insert(started + FIRST_WARNING));
                    }
                    let _ = tokio::time::timeout(BACKOFF, changes.changed()).await;
                }
            }
        }
    }

    fn report(&self, error: &LinkError, next_warning: &mut Instant) {
        let text = || format!("cannot fetch from broker {}: {error}", self.leader);
        if Instant::now() < *next_warning {
            return self.node.debug(text);
        }

        self.node.log(&format!(
            "{}. Its replicas here fall behind; check its advertised.listeners",
            text()
        ));
        *next_warning = Instant::now() + WARNING_INTERVAL;
    }

    fn partitions_of(&self, lane: Lane) -> Vec<Arc<Partition>> {
        let replicas = self.node.replicas();
        let mut lanes = self.lanes.lock();

        if lane == Lane::Busy {
            return replicas.followed_among(self.leader, &lanes.for_busy(Instant::now()));
        }

        let mut followed = replicas.followed(self.leader);
        followed.retain(|partition| lanes.is_for_main(&partition.tp));
        followed
    }

    /// Chooses the partitions of a lane's next fetch.
    fn wanted(&self, lane: Lane, paused: &mut HashMap<(Uuid, i32), Instant>) -> Vec<FetchTarget> {
        let now_ms = self.node.now_ms();
        let limits = &self.node.replicas().throttles().follower;
        let wanted = |partition: Arc<Partition>| {
            let id = (partition.topic_id, partition.tp.partition);
            if paused.contains_key(&id) {
                return None;
            }
            if let Some(pause) = limits.pause(&partition.tp, now_ms)
                && !partition.leadership_ref().isr.contains(&self.node.id())
            {
                paused.insert(id, Instant::now() + pause.min(MAX_PAUSE));
                return None;
            }
            let leader_epoch = partition.leader_epoch();
            let (offset, _) = partition.fetch_position().ok()?;
            Some(FetchTarget {
                partition,
                leader_epoch,
                offset,
            })
        };
        let targets: Vec<_> = self.partitions_of(lane).into_iter().filter_map(wanted).collect();

        let partitions = targets.iter().map(|target| target.partition.tp.clone());
        self.lanes.lock().begin_fetch(lane, partitions.collect());
        targets
    }

    fn peer(&self) -> io::Result<Peer> {
        let peer = self.node.broker_peer(self.leader);
        peer.ok_or_else(|| io::Error::other(format!("broker {} is not in service", self.leader)))
    }

    /// Fetches once. Returns the partitions that failed.
    async fn fetch(&self, wanted: &[FetchTarget]) -> Result<Vec<(Uuid, i32)>, LinkError> {
        let config = self.node.config();
        let int = |key: Key| config.i32(key);
        let partition_max_bytes = int(key!("replica.fetch.max.bytes"));
        let mut topics: Vec<FetchTopic> = Vec::new();
        for w in wanted {
            let Ok((_, last_epoch)) = w.partition.fetch_position() else {
                continue;
            };
            let partition = FetchPartition::default()
                .with_partition(w.partition.tp.partition)
                .with_current_leader_epoch(w.leader_epoch)
                .with_fetch_offset(w.offset)
                .with_last_fetched_epoch(last_epoch)
                .with_log_start_offset(w.partition.log().map_or(-1, |log| log.log_start_offset()))
                .with_partition_max_bytes(partition_max_bytes);
            match topics.last_mut().filter(|t| t.topic_id == w.partition.topic_id) {
                Some(topic) => topic.partitions.push(partition),
                None => topics.push(
                    FetchTopic::default()
                        .with_topic(TopicName(StrBytes::from_string(w.partition.tp.topic.to_string())))
                        .with_topic_id(w.partition.topic_id)
                        .with_partitions(vec![partition]),
                ),
            }
        }
        let state = ReplicaState::default()
            .with_replica_id(BrokerId(self.node.id()))
            .with_replica_epoch(self.node.registration().epoch());
        let wait_ms = int(key!("replica.fetch.wait.max.ms"));
        let request = FetchRequest::default()
            .with_replica_state(state)
            .with_max_wait_ms(wait_ms)
            .with_min_bytes(int(key!("replica.fetch.min.bytes")))
            .with_max_bytes(int(key!("replica.fetch.response.max.bytes")))
            // No session: every request lists all partitions.
            .with_session_epoch(-1)
            .with_topics(topics);
        let timeout = Duration::from_millis(u64::try_from(wait_ms).unwrap_or(0)) + socket_timeout(&self.node);
        let response = self.node.link().call(&self.peer()?, &request, timeout).await?;
        ErrorCode::from(response.error_code)
            .into_result()
            .map_err(|code| io::Error::other(code.message()))?;
        let by_id: HashMap<(Uuid, i32), &FetchTarget> = wanted
            .iter()
            .map(|w| ((w.partition.topic_id, w.partition.tp.partition), w))
            .collect();
        let mut failed = Vec::new();
        for topic in response.responses {
            for data in topic.partitions {
                let id = (topic.topic_id, data.partition_index);
                if let Some(wanted) = by_id.get(&id)
                    && !self.apply(wanted, data).await
                {
                    failed.push(id);
                }
            }
        }
        Ok(failed)
    }

    /// Applies the data of one partition. Returns whether the next fetch may follow immediately.
    async fn apply(&self, wanted: &FetchTarget, data: PartitionData) -> bool {
        let now_ms = self.node.now_ms();
        let (partition, error) = (&wanted.partition, ErrorCode::from(data.error_code));
        let bytes = data.records.as_ref().map_or(0, bytes::Bytes::len);
        let replicas = self.node.replicas();
        replicas.throttles().follower.record(&partition.tp, bytes, now_ms);
        if bytes > 0 {
            replicas.on_copied(partition);

            if self.lanes.lock().note_records(&partition.tp, Instant::now()) {
                self.has_new_busy_partition.notify_one();
            }
        }
        let applied = match error {
            ErrorCode::NONE => {
                let diverging = data.diverging_epoch;
                let replicated = LeaderData {
                    records: data.records.unwrap_or_default(),
                    high_watermark: data.high_watermark,
                    log_start_offset: data.log_start_offset,
                    diverging: (diverging.epoch >= 0 && diverging.end_offset >= 0)
                        .then_some((diverging.epoch, diverging.end_offset)),
                };
                partition.replicate(wanted.leader_epoch, wanted.offset, &replicated, now_ms)
            }
            ErrorCode::OFFSET_OUT_OF_RANGE => match self.leader_range(partition, wanted.leader_epoch).await {
                Ok((start, end)) => partition.restart_at(start, end, now_ms),
                Err(e) => {
                    self.node
                        .debug(|| format!("{}: the leader's offsets are unknown: {e}", partition.tp));
                    return false;
                }
            },
            error => {
                self.node
                    .debug(|| format!("{}: the leader responded with {}", partition.tp, error.name()));
                return false;
            }
        };
        match applied {
            Ok(()) => true,
            Err(e) => {
                self.node.log(&format!(
                    "{}: cannot replicate from broker {}: {e}",
                    partition.tp, self.leader
                ));
                false
            }
        }
    }

    /// Asks the leader for the first and last offset of its log.
    async fn leader_range(&self, partition: &Partition, leader_epoch: i32) -> Result<(i64, i64), LinkError> {
        let mut offsets = [0; 2];
        for (offset, timestamp) in offsets.iter_mut().zip([EARLIEST, LATEST]) {
            let asked = ListOffsetsPartition::default()
                .with_partition_index(partition.tp.partition)
                .with_current_leader_epoch(leader_epoch)
                .with_timestamp(timestamp);
            let topic = ListOffsetsTopic::default()
                .with_name(TopicName(StrBytes::from_string(partition.tp.topic.to_string())))
                .with_partitions(vec![asked]);
            let request = ListOffsetsRequest::default()
                .with_replica_id(BrokerId(self.node.id()))
                .with_topics(vec![topic]);
            let response = self
                .node
                .link()
                .call(&self.peer()?, &request, socket_timeout(&self.node))
                .await?;
            let found = response.topics.first().and_then(|t| t.partitions.first());
            let found = found.ok_or_else(|| io::Error::other("the response lacks the partition"))?;
            ErrorCode::from(found.error_code)
                .into_result()
                .map_err(|code| io::Error::other(code.message()))?;
            *offset = found.offset;
        }
        Ok((offsets[0], offsets[1]))
    }
}

fn socket_timeout(node: &Node) -> Duration {
    Duration::from_millis(u64::try_from(node.config().i64(key!("replica.socket.timeout.ms"))).unwrap_or(0))
}
