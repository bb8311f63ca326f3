//! The fetch thread: one task per broker, and one that looks up leaders.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::needs::Need;
use bytes::Bytes;
use kt_formats::wire::messages::fetch_request::{FetchPartition, FetchTopic};
use kt_formats::wire::messages::fetch_response::PartitionData;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use kt_formats::wire::messages::{FetchRequest, FetchResponse, MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::{StrBytes, VersionRange};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc};
use uuid::Uuid;

use super::data::{Aborted, End, Fetched, NO_EPOCH, end_of};
use super::position::{Start, by_duration, resolve};
use super::{FetchSettings, FetchStatistics, corrupt};
use crate::admin::{Admin, IsolationLevel};
use crate::config::ConnectConfig;
use crate::error::ApiError;
use crate::net::conn::{ApiRange, Conn};
use crate::net::router::{Target, Verdict};
use crate::offset_reset::OffsetReset;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// The first Fetch version that identifies topics by id instead of name.
pub(super) const FIRST_WITH_IDS: i16 = 13;
/// The first Fetch version with the last fetched epoch (KIP-595).
const FIRST_WITH_FETCHED_EPOCH: i16 = 12;
/// Delay before a partition without a leader is looked up again (`retry.backoff.ms`).
const BACKOFF: Duration = Duration::from_millis(100);

/// The first Fetch version with the consumer's rack (KIP-392).
const FIRST_WITH_RACK: i16 = 11;
/// How long to read from a follower before the leader chooses again (`metadata.max.age.ms` by default).
const FOLLOWER_LEASE: Duration = Duration::from_secs(300);

type Out = mpsc::UnboundedSender<Result<Fetched, ApiError>>;

/// State shared by all tasks.
struct Shared {
    settings: FetchSettings,
    /// Where to stop. Partitions that are not in here are read for ever.
    ends: HashMap<TopicPartition, i64>,
    /// The duration of `auto.offset.reset=by_duration`.
    reset_ms: Option<i64>,
    /// `client.rack`
    rack: StrBytes,
    statistics: Arc<Mutex<FetchStatistics>>,
    out: Out,
    /// Partitions whose leader has to be looked up.
    lost: mpsc::UnboundedSender<Vec<Leaderless>>,
    /// Free buffer space, one permit per KiB.
    buffer: Arc<Semaphore>,
    buffer_kib: u32,
}

/// A partition whose leader has to be looked up.
#[derive(Debug, Clone)]
struct Leaderless {
    partition: TopicPartition,
    start: Start,
    /// See [`Cursor::fetched_epoch`].
    fetched_epoch: i32,
    /// The follower that the leader has sent us to.
    follower: Option<i32>,
    /// Whether its offset was out of range.
    is_reset: bool,
}

/// A partition with the broker to read it from, but perhaps no offset yet.
struct Located {
    entry: Leaderless,
    topic_id: Uuid,
    leader_epoch: i32,
}

/// The read position in a partition, kept by its broker's task.
#[derive(Debug, Clone)]
struct Cursor {
    partition: TopicPartition,
    topic_id: Uuid,
    leader_epoch: i32,
    offset: i64,
    /// The leader epoch of the record before `offset`; -1 if unknown. Lets the leader detect a diverging log.
    fetched_epoch: i32,
    /// Since when it is read from a follower. `None` at the leader.
    at_follower: Option<Instant>,
}

impl Cursor {
    /// Gives the partition up for another leader lookup, to be read from `start`.
    fn lost(self, start: Start) -> Leaderless {
        let continues = start == Start::Offset(self.offset);
        Leaderless {
            partition: self.partition,
            start,
            fetched_epoch: if continues { self.fetched_epoch } else { NO_EPOCH },
            follower: None,
            is_reset: false,
        }
    }
}

/// Reads until a fatal error.
///
/// # Errors
/// Errors that are fatal to Java's consumer.
pub(super) async fn read(
    connect: &ConnectConfig,
    (settings, statistics): (FetchSettings, Arc<Mutex<FetchStatistics>>),
    (partitions, ends): (Vec<(TopicPartition, Start)>, HashMap<TopicPartition, i64>),
    out: &Out,
) -> Result<(), ApiError> {
    connect.props.observer().need(
        partitions
            .iter()
            .map(|(partition, _)| Need::Partition(partition.clone())),
    );
    let admin = Admin::connect(connect).await?;
    let (lost, mut found_lost) = mpsc::unbounded_channel();
    let buffer_kib = u32::try_from(settings.buffer_bytes / 1024)
        .unwrap_or(u32::MAX >> 4)
        .max(1);
    let shared = Arc::new(Shared {
        settings,
        ends,
        reset_ms: match admin.property("auto.offset.reset").and_then(OffsetReset::parse) {
            Some(OffsetReset::ByDuration { ms }) => Some(ms),
            _ => None,
        },
        rack: StrBytes::from_string(admin.property("client.rack").unwrap_or_default().trim().to_owned()),
        statistics,
        out: out.clone(),
        lost,
        buffer: Arc::new(Semaphore::new(buffer_kib as usize)),
        buffer_kib,
    });
    let mut tasks = tokio::task::JoinSet::new();
    let leaderless = |(partition, start)| Leaderless {
        partition,
        start,
        fetched_epoch: NO_EPOCH,
        follower: None,
        is_reset: false,
    };
    let mut next: Vec<Leaderless> = partitions.into_iter().map(leaderless).collect();
    let mut first = true;
    loop {
        if !next.is_empty() {
            if !first {
                tokio::time::sleep(BACKOFF).await;
            }
            first = false;
            next.extend(std::iter::from_fn(|| found_lost.try_recv().ok()).flatten());
            for (broker, partitions) in by_broker(&admin, &shared, next).await? {
                tasks.spawn(fetch_from(admin.clone(), shared.clone(), broker, partitions));
            }
        }
        next = tokio::select! {
            Some(lost) = found_lost.recv() => lost,
            Some(end) = tasks.join_next() => match end {
                Ok(Err(e)) => return Err(e),
                Ok(Ok(())) => Vec::new(),
                Err(e) => return Err(ApiError::kafka(format!("A fetch task ended unexpectedly: {e}"))),
            },
            // Nothing to read. Never returns, as with an empty assignment.
            else => std::future::pending().await,
        };
    }
}

/// Looks up the brokers to read from. Partitions that still have no leader are queued for another lookup.
async fn by_broker(
    admin: &Admin,
    shared: &Shared,
    lost: Vec<Leaderless>,
) -> Result<HashMap<i32, Vec<Located>>, ApiError> {
    let found = match metadata(admin, &lost).await {
        // Like Java's consumer, waits for the cluster however long it is away.
        Err(e) if e.is_retriable() => MetadataResponse::default(),
        found => found?,
    };
    let leaders = Leaders::of(&found);
    let mut waiting = Vec::new();
    let mut brokers: HashMap<i32, Vec<Located>> = HashMap::new();
    for mut entry in lost {
        let Some((leader, leader_epoch, topic_id)) = leaders.find(&entry.partition)? else {
            waiting.push(entry);
            continue;
        };
        let is_up = |id: &i32| *id != leader && found.brokers.iter().any(|b| b.node_id.0 == *id);
        entry.follower = entry.follower.filter(is_up);
        brokers
            .entry(entry.follower.unwrap_or(leader))
            .or_default()
            .push(Located {
                entry,
                topic_id,
                leader_epoch,
            });
    }
    shared.look_up(waiting);
    Ok(brokers)
}

/// Looks up the offsets to start at. Partitions whose leader does not answer are queued for another lookup.
async fn cursors(admin: &Admin, shared: &Shared, partitions: Vec<Located>) -> Result<Vec<Cursor>, ApiError> {
    let (admin, isolation) = (admin.once(), shared.settings.isolation);
    let entries = partitions.iter().map(|p| &p.entry);
    let (timed, others): (Vec<_>, Vec<_>) = entries.partition(|entry| entry.is_reset && shared.reset_ms.is_some());
    let starts = others.iter().map(|entry| (entry.partition.clone(), entry.start));
    let mut offsets = resolve(&admin, isolation, starts.collect()).await?;
    if let Some(ms) = shared.reset_ms.filter(|_| !timed.is_empty()) {
        let timed = timed.iter().map(|entry| entry.partition.clone());
        offsets.extend(by_duration(&admin, isolation, timed.collect(), ms).await?);
    }
    let (mut cursors, mut waiting) = (Vec::new(), Vec::new());
    for located in partitions {
        let entry = located.entry;
        let Some(&offset) = offsets.get(&entry.partition) else {
            waiting.push(entry);
            continue;
        };
        let cursor = Cursor {
            offset,
            partition: entry.partition,
            topic_id: located.topic_id,
            leader_epoch: located.leader_epoch,
            fetched_epoch: entry.fetched_epoch,
            at_follower: entry.follower.map(|_| Instant::now()),
        };
        if entry.start != Start::Offset(offset) {
            shared.tell_position(&cursor);
        }
        cursors.extend(shared.unfinished(cursor));
    }
    shared.look_up(waiting);
    Ok(cursors)
}

async fn metadata(admin: &Admin, lost: &[Leaderless]) -> Result<MetadataResponse, ApiError> {
    let mut names: Vec<Arc<str>> = lost.iter().map(|entry| entry.partition.topic.clone()).collect();
    names.sort();
    names.dedup();
    let make = |_| {
        let topic = |name: &Arc<str>| {
            MetadataRequestTopic::default().with_name(Some(TopicName(StrBytes::from_string(name.to_string()))))
        };
        MetadataRequest::default()
            .with_topics(Some(names.iter().map(topic).collect()))
            .with_allow_auto_topic_creation(false)
    };
    admin
        .request("fetch(api=METADATA)", Target::Any, make, |_| Verdict::Done)
        .await
}

/// A Metadata response, by topic and partition.
struct Leaders<'a> {
    topics: HashMap<&'a str, &'a MetadataResponseTopic>,
    partitions: HashMap<(&'a str, i32), &'a MetadataResponsePartition>,
}

impl<'a> Leaders<'a> {
    fn of(found: &'a MetadataResponse) -> Self {
        let named = |topic: &'a MetadataResponseTopic| Some((topic.name.as_ref()?.as_str(), topic));
        let topics: HashMap<_, _> = found.topics.iter().filter_map(named).collect();
        let partitions = (topics.iter())
            .flat_map(|(name, topic)| topic.partitions.iter().map(|p| ((*name, p.partition_index), p)))
            .collect();
        Self { topics, partitions }
    }

    /// Returns the leader, its epoch and the topic id, or `None` if the partition currently has no leader.
    fn find(&self, of: &TopicPartition) -> Result<Option<(i32, i32, Uuid)>, ApiError> {
        let Some(topic) = self.topics.get(&*of.topic) else {
            return Ok(None);
        };
        match ErrorCode::from(topic.error_code) {
            ErrorCode::NONE => {}
            code if code.is_retriable() => return Ok(None),
            code => return Err(unreadable(code, of)),
        }
        Ok((self.partitions.get(&(&*of.topic, of.partition)))
            .filter(|p| p.leader_id.0 >= 0 && p.error_code != ErrorCode::LEADER_NOT_AVAILABLE.code())
            .map(|p| (p.leader_id.0, p.leader_epoch, topic.topic_id)))
    }
}

fn unreadable(code: ErrorCode, partition: &TopicPartition) -> ApiError {
    let topic = &partition.topic;
    match code {
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
            ApiError::with_text(code, format!("Not authorized to access topics: [{topic}]"))
        }
        ErrorCode::INVALID_TOPIC_EXCEPTION => ApiError::with_text(code, format!("Invalid topics: [{topic}]")),
        _ => ApiError::new(code, None),
    }
}

/// Fetches from one broker until it has no partitions left to read.
async fn fetch_from(admin: Admin, shared: Arc<Shared>, broker: i32, partitions: Vec<Located>) -> Result<(), ApiError> {
    let mut cursors = cursors(&admin, &shared, partitions).await?;
    if cursors.is_empty() {
        return Ok(());
    }
    let conn = match admin.dedicated_connection(broker).await {
        Ok(conn) => conn,
        Err(e) if e.is_retriable() => {
            admin.invalidate_metadata();
            shared.request_lookup(cursors);
            return Ok(());
        }
        Err(e) => return Err(e),
    };
    while !cursors.is_empty() {
        let with_ids = cursors.iter().all(|cursor| !cursor.topic_id.is_nil());
        let max = if with_ids { i16::MAX } else { FIRST_WITH_IDS - 1 };
        let version = conn.newest_version(ApiRange::of::<FetchRequest>().within(VersionRange { min: 0, max }))?;
        let sent_at = Instant::now();
        let response = fetch(&admin, &conn, &shared, version, &cursors).await;
        if let Ok(response) = &response {
            shared.count(response, sent_at.elapsed());
        }
        match response {
            Ok(response) => cursors = shared.process(response, version, cursors).await?,
            Err(e) if e.is_retriable() => {
                admin.invalidate_metadata();
                shared.request_lookup(std::mem::take(&mut cursors));
            }
            Err(e) => return Err(e),
        }
    }
    Ok(())
}

async fn fetch(
    admin: &Admin,
    conn: &Conn,
    shared: &Shared,
    version: i16,
    cursors: &[Cursor],
) -> Result<FetchResponse, ApiError> {
    let settings = &shared.settings;
    let mut topics: Vec<FetchTopic> = Vec::new();
    let mut at: HashMap<&str, usize> = HashMap::new();
    for cursor in cursors {
        let index = *at.entry(&cursor.partition.topic).or_insert_with(|| {
            let topic = FetchTopic::default();
            topics.push(if version >= FIRST_WITH_IDS {
                topic.with_topic_id(cursor.topic_id)
            } else {
                topic.with_topic(TopicName(StrBytes::from_string(cursor.partition.topic.to_string())))
            });
            topics.len() - 1
        });
        // A follower that is merely behind would report that the logs diverge.
        let is_compared = version >= FIRST_WITH_FETCHED_EPOCH && cursor.at_follower.is_none();
        topics[index].partitions.push(
            FetchPartition::default()
                .with_partition(cursor.partition.partition)
                .with_current_leader_epoch(cursor.leader_epoch)
                .with_fetch_offset(cursor.offset)
                .with_last_fetched_epoch(if is_compared { cursor.fetched_epoch } else { NO_EPOCH })
                .with_partition_max_bytes(settings.partition_bytes),
        );
    }
    let request = FetchRequest::default()
        .with_max_wait_ms(settings.max_wait_ms)
        .with_min_bytes(settings.min_bytes)
        .with_max_bytes(settings.response_bytes)
        .with_isolation_level(i8::from(settings.isolation == IsolationLevel::ReadCommitted))
        .with_rack_id(if version >= FIRST_WITH_RACK {
            shared.rack.clone()
        } else {
            StrBytes::default()
        })
        .with_topics(topics);
    let wait = Duration::from_millis(u64::try_from(settings.max_wait_ms).unwrap_or(0));
    conn.call(&request, version, admin.request_timeout() + wait).await
}

/// The result for one partition in a response.
enum Outcome {
    /// Records, and the leader epoch of the last one.
    Data(Fetched, i32),
    Nothing,
    /// Records already read were truncated. The log diverges from this offset on.
    Truncated(End),
    /// The leader has to be looked up again.
    Lost(Start),
    /// The offset is out of range, so reading starts anew.
    Reset(Start),
    /// The leader has a follower in our rack.
    Redirected(i32),
}

impl Shared {
    fn count(&self, response: &FetchResponse, took: Duration) {
        let mut statistics = self.statistics.lock();
        statistics.latency_ms.add(took.as_secs_f64() * 1000.0);
        statistics.throttle_ms.add(f64::from(response.throttle_time_ms));
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let bytes: usize = partitions.filter_map(|p| p.records.as_ref()).map(Bytes::len).sum();
        if bytes > 0 {
            #[allow(clippy::cast_precision_loss)] // a response is smaller than 2^31
            statistics.response_bytes.add(bytes as f64);
        }
    }

    fn request_lookup(&self, cursors: Vec<Cursor>) {
        let lost = cursors.into_iter().map(|cursor| {
            let start = Start::Offset(cursor.offset);
            cursor.lost(start)
        });
        self.look_up(lost.collect());
    }

    fn look_up(&self, partitions: Vec<Leaderless>) {
        if !partitions.is_empty() {
            // Fails only if the fetcher is being dropped.
            let _ = self.lost.send(partitions);
        }
    }

    /// Passes data to the caller and advances the positions. Returns those that need no leader lookup.
    async fn process(
        &self,
        response: FetchResponse,
        version: i16,
        cursors: Vec<Cursor>,
    ) -> Result<Vec<Cursor>, ApiError> {
        match ErrorCode::from(response.error_code) {
            ErrorCode::NONE => {}
            code if code.is_retriable() => {
                self.request_lookup(cursors);
                return Ok(Vec::new());
            }
            code => return Err(ApiError::new(code, None)),
        }
        let mut answers = HashMap::new();
        for topic in response.responses {
            let name: Arc<str> = topic.topic.as_str().into();
            for data in topic.partitions {
                answers.insert((topic.topic_id, name.clone(), data.partition_index), data);
            }
        }
        let no_name: Arc<str> = "".into();
        let (mut idle, mut served, mut lost) = (Vec::new(), Vec::new(), Vec::new());
        for mut cursor in cursors {
            let key = match version >= FIRST_WITH_IDS {
                true => (cursor.topic_id, no_name.clone(), cursor.partition.partition),
                false => (Uuid::nil(), cursor.partition.topic.clone(), cursor.partition.partition),
            };
            let outcome = answers.remove(&key).map(|data| self.classify(data, &cursor));
            match outcome.transpose()?.unwrap_or(Outcome::Nothing) {
                Outcome::Nothing => idle.push(cursor),
                Outcome::Lost(start) => lost.push(cursor.lost(start)),
                Outcome::Reset(start) => lost.push(Leaderless {
                    is_reset: true,
                    ..cursor.lost(start)
                }),
                Outcome::Redirected(follower) => {
                    let stay = Start::Offset(cursor.offset);
                    lost.push(Leaderless {
                        follower: Some(follower),
                        ..cursor.lost(stay)
                    });
                }
                Outcome::Truncated(end) => {
                    (cursor.offset, cursor.fetched_epoch) = (end.offset, end.leader_epoch);
                    self.tell_position(&cursor);
                    idle.push(cursor);
                }
                Outcome::Data(fetched, epoch) => {
                    (cursor.offset, cursor.fetched_epoch) = (fetched.next_offset, epoch);
                    served.extend(self.unfinished(cursor));
                    self.deliver(fetched).await?;
                }
            }
        }
        self.look_up(lost);
        // Partitions with data move to the end, so that the others come first next time.
        idle.append(&mut served);
        Ok(idle)
    }

    fn unfinished(&self, cursor: Cursor) -> Option<Cursor> {
        let end = self.ends.get(&cursor.partition);
        end.is_none_or(|end| cursor.offset < *end).then_some(cursor)
    }

    fn tell_position(&self, cursor: &Cursor) {
        let position = Fetched::position(cursor.partition.clone(), cursor.topic_id, cursor.offset);
        // Fails only if the fetcher is being dropped.
        let _ = self.out.send(Ok(position));
    }

    async fn deliver(&self, mut fetched: Fetched) -> Result<(), ApiError> {
        // Both threads decompress: this one while the other is busy, and within half of the buffer.
        let is_waited_for = self.buffer.available_permits() == self.buffer_kib as usize;
        let inflated = if is_waited_for {
            0
        } else {
            fetched.inflate(self.settings.buffer_bytes / 2)
        };
        let kib = u32::try_from((fetched.records.len() + inflated) / 1024 + 1).unwrap_or(u32::MAX);
        let permit = self.buffer.clone().acquire_many_owned(kib.min(self.buffer_kib)).await;
        fetched._buffer_permit = permit.ok().map(Arc::new);
        // Fails only if the fetcher is being dropped.
        let _ = self.out.send(Ok(fetched));
        Ok(())
    }

    fn classify(&self, data: PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        let stay = Start::Offset(cursor.offset);
        match ErrorCode::from(data.error_code) {
            _ if cursor.at_follower.is_some_and(|since| since.elapsed() > FOLLOWER_LEASE) => Ok(Outcome::Lost(stay)),
            // Only the leader knows whether the offset is really out of range.
            ErrorCode::OFFSET_OUT_OF_RANGE if cursor.at_follower.is_some() => Ok(Outcome::Lost(stay)),
            ErrorCode::NONE if data.preferred_read_replica.0 >= 0 => {
                Ok(Outcome::Redirected(data.preferred_read_replica.0))
            }
            ErrorCode::NONE if data.diverging_epoch.end_offset >= 0 => self.truncated(&data, cursor),
            ErrorCode::NONE => self.records(data, cursor),
            ErrorCode::OFFSET_OUT_OF_RANGE => match self.settings.reset {
                Some(start) => Ok(Outcome::Reset(start)),
                None => Err(ApiError::with_class(
                    "org.apache.kafka.clients.consumer.OffsetOutOfRangeException",
                    format!(
                        "Fetch position {} is out of range for partition {}, raising error to the application since no reset policy is configured.",
                        cursor.offset, cursor.partition
                    ),
                )),
            },
            ErrorCode::CORRUPT_MESSAGE => Err(corrupt(&cursor.partition, cursor.offset, "the broker finds it corrupt")),
            // Java's consumer asks again and again. A reader with an end has to reach it or fail.
            code @ ErrorCode::UNKNOWN_SERVER_ERROR if self.ends.contains_key(&cursor.partition) => {
                let (offset, partition) = (cursor.offset, &cursor.partition);
                let text = format!("The broker cannot read {partition} at offset {offset}. See its log.");
                Err(ApiError::with_text(code, text))
            }
            code if code.is_retriable()
                || matches!(code, ErrorCode::UNKNOWN_SERVER_ERROR | ErrorCode::INCONSISTENT_TOPIC_ID) =>
            {
                Ok(Outcome::Lost(stay))
            }
            code => Err(unreadable(code, &cursor.partition)),
        }
    }

    /// Like `FetchCollector`, continues where the logs diverge, or fails if `auto.offset.reset` is `none`.
    fn truncated(&self, data: &PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        let end = End {
            offset: data.diverging_epoch.end_offset.min(cursor.offset),
            leader_epoch: data.diverging_epoch.epoch,
        };
        match self.settings.reset {
            Some(_) => Ok(Outcome::Truncated(end)),
            None => Err(ApiError::with_class(
                "org.apache.kafka.clients.consumer.LogTruncationException",
                format!(
                    "Truncated partitions detected with divergent offsets {{{}=OffsetAndMetadata{{offset={}, leaderEpoch={}, metadata=''}}}}",
                    cursor.partition, end.offset, end.leader_epoch
                ),
            )),
        }
    }

    fn records(&self, data: PartitionData, cursor: &Cursor) -> Result<Outcome, ApiError> {
        let records: Bytes = data.records.unwrap_or_default();
        if records.is_empty() {
            return Ok(Outcome::Nothing);
        }
        let damaged = |why: String| corrupt(&cursor.partition, cursor.offset, why);
        let found = end_of(&records).map_err(|e| damaged(e.to_string()))?;
        let (end, size) = found.ok_or_else(|| damaged(format!("no complete batch in {} bytes", records.len())))?;
        // A fetch starts with the batch that contains the offset. The same request would get the same answer for ever.
        if end.offset <= cursor.offset {
            return Err(damaged(format!("its batches end before offset {}", end.offset)));
        }
        let aborted = (self.settings.isolation == IsolationLevel::ReadCommitted).then(|| {
            let list = data.aborted_transactions.unwrap_or_default();
            let one = |txn: kt_formats::wire::messages::fetch_response::AbortedTransaction| Aborted {
                producer_id: txn.producer_id.0,
                first_offset: txn.first_offset,
            };
            list.into_iter().map(one).collect()
        });
        let fetched = Fetched {
            partition: cursor.partition.clone(),
            from: cursor.offset,
            next_offset: end.offset,
            high_watermark: data.high_watermark,
            topic_id: cursor.topic_id,
            records: records.slice(..size),
            aborted,
            check_crcs: self.settings.check_crcs,
            inflated: Vec::new(),
            _buffer_permit: None,
        };
        Ok(Outcome::Data(fetched, end.leader_epoch))
    }
}
