//! An idempotent producer of whole batches, with or without transactions.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::join_all;
use kt_client::ApiError;
use kt_client::admin::{Admin, Delivery, TopicDescription, Transactor};
use kt_formats::TopicPartition;
use kt_formats::record::batch::{self, BatchHeader};
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::lane::Lane;
use super::trouble::{self, about};
use super::{BACKOFF, Result, is_other};

const REQUEST_BYTES: usize = 2 << 20;
const REQUEST_BATCHES: usize = 500;

/// The partition, of so many, that Java's producer chooses for a key.
pub fn partition_of(key: &[u8], count: usize) -> usize {
    (murmur2::murmur2(key, murmur2::KAFKA_SEED) & 0x7fff_ffff) as usize % count
}

/// Whether a broker has refused a batch for what is in it. Then nothing of it was written.
pub fn is_about_the_records(e: &ApiError) -> bool {
    use ErrorCode as E;
    [
        E::MESSAGE_TOO_LARGE,
        E::RECORD_LIST_TOO_LARGE,
        E::INVALID_RECORD,
        E::INVALID_TIMESTAMP,
    ]
    .contains(&e.code)
}

/// After an error, a batch may or may not have been written, so the producer must not be used for that partition again,
/// unless the error [`is_about_the_records`].
#[derive(Debug)]
pub struct Producer {
    lane: Lane,
    id: (i64, i16),
    transactional_id: Option<String>,
    /// The partitions of the open transaction.
    joined: HashSet<TopicPartition>,
    topics: HashMap<Arc<str>, TopicDescription>,
}

impl Producer {
    /// With a transactional id, this fences its earlier producers and aborts what they have left open.
    pub async fn new(admin: Admin, transactional_id: Option<String>) -> Result<Self> {
        let id = match &transactional_id {
            Some(id) => admin.fence_producers(std::slice::from_ref(id)).await.remove(0).1?,
            None => admin.new_producer().await?,
        };
        Ok(Self {
            lane: Lane::with_id(admin, id),
            id,
            transactional_id,
            joined: HashSet::new(),
            topics: HashMap::new(),
        })
    }

    pub fn is_transactional(&self) -> bool {
        self.transactional_id.is_some()
    }

    fn transactor(&self) -> Option<Transactor<'_>> {
        Some(Transactor {
            transactional_id: self.transactional_id.as_deref()?,
            producer_id: self.id.0,
            epoch: self.id.1,
        })
    }

    /// Writes one batch to each of some partitions, and returns their offsets. Retries for as long as a call may take.
    pub async fn send(&mut self, batches: &[(TopicPartition, Bytes)]) -> Vec<Result<i64>> {
        let numbered = match self.number(batches).await {
            Ok(numbered) => numbered,
            Err(e) => return vec![Err(e); batches.len()],
        };
        let mut results = vec![Err(ErrorCode::LEADER_NOT_AVAILABLE.into()); batches.len()];
        let deadline = Instant::now() + self.lane.admin.timeout();
        let mut open = Vec::from_iter(0..batches.len());
        let mut stale = BTreeSet::from_iter(
            batches
                .iter()
                .map(|(tp, _)| &tp.topic)
                .filter(|t| !self.topics.contains_key(*t)),
        );
        loop {
            if let Err(e) = self.look_up(stale).await {
                open.iter().for_each(|n| results[*n] = Err(e.clone()));
                break;
            }
            for (n, result) in self.attempt(open.iter().map(|n| (*n, &numbered[*n]))).await {
                results[n] = result;
            }
            let is_worth_it = |e: &ApiError| e.is_retriable() && e.code != ErrorCode::CORRUPT_MESSAGE;
            open.retain(|n| results[*n].as_ref().is_err_and(is_worth_it));
            if open.is_empty() || Instant::now() > deadline {
                break;
            }
            tokio::time::sleep(BACKOFF).await;
            stale = open.iter().map(|n| &batches[*n].0.topic).collect();
        }
        for (result, (partition, bytes)) in results.iter().zip(&numbered) {
            if let (Err(e), Some(header)) = (result, bytes.first_chunk())
                && is_about_the_records(e)
            {
                let first = BatchHeader::parse(header).base_sequence;
                self.lane.rewind(partition, first);
            }
        }
        let explain = |(result, (partition, _)): (Result<i64>, &(TopicPartition, Bytes))| {
            result.map_err(|e| about(format_args!("cannot write to partition {partition}"), &e))
        };
        results.into_iter().zip(batches).map(explain).collect()
    }

    /// Commits the open transaction, if there is one.
    pub async fn commit(&mut self) -> Result {
        if let Some(transactor) = self.transactor().filter(|_| !self.joined.is_empty()) {
            self.end(transactor).await?;
        }
        self.joined.clear();
        Ok(())
    }

    async fn end(&self, transactor: Transactor<'_>) -> Result {
        let ended = self.lane.admin.commit_transaction(transactor).await;
        ended.map_err(|e| about("cannot commit a transaction", &e))
    }

    /// Commits the open transaction together with offsets of a group.
    pub async fn commit_with_offsets(&mut self, group: &str, offsets: &[(TopicPartition, i64)]) -> Result {
        let transactor = self
            .transactor()
            .ok_or_else(|| ApiError::config("offsets need a transactional id"))?;
        let added = self
            .lane
            .admin
            .add_offsets_to_transaction(transactor, group, offsets)
            .await;
        added.map_err(|e| about(format_args!("cannot commit offsets of group {group}"), &e))?;
        self.end(transactor).await?;
        self.joined.clear();
        Ok(())
    }

    async fn join(&mut self, batches: &[(TopicPartition, Bytes)]) -> Result {
        let Some(transactor) = self.transactor() else {
            return Ok(());
        };
        let new = Vec::from_iter(
            batches
                .iter()
                .map(|(tp, _)| tp)
                .filter(|tp| !self.joined.contains(*tp))
                .cloned(),
        );
        if !new.is_empty() {
            let added = self.lane.admin.add_to_transaction(transactor, &new).await;
            added.map_err(|e| about(format_args!("cannot write as {}", transactor.transactional_id), &e))?;
            self.joined.extend(new);
        }
        Ok(())
    }

    /// Makes batches part of the transaction, if there is one, and gives them their numbers.
    async fn number(&mut self, batches: &[(TopicPartition, Bytes)]) -> Result<Vec<(TopicPartition, Bytes)>> {
        self.join(batches).await?;
        let stamp = match self.is_transactional() {
            true => batch::in_transaction,
            false => batch::with_producer,
        };
        let mut numbered = Vec::with_capacity(batches.len());
        for (partition, bytes) in batches {
            let next = self.lane.number(partition).await?;
            let count = bytes
                .first_chunk()
                .map_or(0, |header| BatchHeader::parse(header).record_count);
            self.lane.advance(partition, usize::try_from(count).unwrap_or(0));
            let bytes = stamp(bytes, 0, next.producer_id, next.producer_epoch, next.base_sequence);
            numbered.push((partition.clone(), bytes.into()));
        }
        Ok(numbered)
    }

    async fn look_up(&mut self, topics: BTreeSet<&Arc<str>>) -> Result {
        if topics.is_empty() {
            return Ok(());
        }
        let names = Vec::from_iter(topics.into_iter().map(|name| name.to_string()));
        for (name, found) in self.lane.admin.describe_topics(&names, false).await {
            let known = self.topics.get(name.as_str()).map(|topic| topic.topic_id);
            match (found, known) {
                (Ok(topic), Some(id)) if is_other(id, topic.topic_id) => {
                    return Err(trouble::passing(format!("topic {name} was deleted and created again")));
                }
                (Ok(topic), _) => drop(self.topics.insert(name.into(), topic)),
                (Err(e), Some(_)) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return Err(e),
                // A new topic takes a moment to reach all brokers.
                (Err(e), _) if e.is_retriable() => {}
                (Err(e), _) => return Err(e),
            }
        }
        Ok(())
    }

    /// Leaves out the batches without a leader.
    async fn attempt(
        &self,
        batches: impl Iterator<Item = (usize, &(TopicPartition, Bytes))>,
    ) -> Vec<(usize, Result<i64>)> {
        let routed = batches.filter_map(|(n, (partition, bytes))| {
            let topic = self.topics.get(&partition.topic)?;
            let delivery: Delivery = (partition.clone(), topic.topic_id, bytes.clone());
            Some((leader(topic, partition.partition)?, n, delivery))
        });
        let (admin, id) = (self.lane.admin.once(), self.transactional_id.as_deref());
        let calls = requests(routed).into_iter().map(async |(leader, numbers, deliveries)| {
            numbers.into_iter().zip(admin.produce_as(id, leader, &deliveries).await)
        });
        join_all(calls).await.into_iter().flatten().collect()
    }
}

pub fn leader(topic: &TopicDescription, partition: i32) -> Option<i32> {
    Some(
        topic
            .partitions
            .get(usize::try_from(partition).ok()?)?
            .leader
            .as_ref()?
            .id,
    )
}

/// Puts batches, each with its leader and a label, into requests of a bounded size.
pub fn requests<T>(routed: impl IntoIterator<Item = (i32, T, Delivery)>) -> Vec<(i32, Vec<T>, Vec<Delivery>)> {
    let mut all: Vec<(i32, Vec<T>, Vec<Delivery>)> = Vec::new();
    // The last request of each leader, and its size.
    let mut open: HashMap<i32, (usize, usize)> = HashMap::new();
    for (leader, label, batch) in routed {
        let has_room = |(n, bytes): &(usize, usize)| *bytes < REQUEST_BYTES && all[*n].2.len() < REQUEST_BATCHES;
        let (n, bytes) = open.get(&leader).copied().filter(has_room).unwrap_or((all.len(), 0));
        if n == all.len() {
            all.push((leader, Vec::new(), Vec::new()));
        }
        open.insert(leader, (n, bytes + batch.2.len()));
        all[n].1.push(label);
        all[n].2.push(batch);
    }
    all
}
