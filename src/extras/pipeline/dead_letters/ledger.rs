//! The compacted topic that knows which letters have been sent back.
//!
//! A round is noted before it is sent, and again with its outcome. Two runs at once see each other's notes before they
//! send, since the topic's one partition puts all notes in an order.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::{ControlFlow, Range};

use indexmap::IndexMap;
use kt_client::ApiError;
use kt_client::admin::format_topic_id;
use kt_client::producer::{OnRefusal, Outgoing, Producer};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_records::Received;
use kt_records::storage::{self, Extent};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{Error, Result, Source};

pub const TOPIC: &str = "_kt_dead_letters";
const VERSION: u32 = 1;

/// Partition, offset and timestamp. Before Kafka 2.8, only the last tells the letters of a recreated topic apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LetterId(pub i32, pub i64, pub i64);

impl LetterId {
    pub fn of(r: &Received<'_>) -> Self {
        Self(r.partition, r.offset, r.timestamp.ms().unwrap_or(-1))
    }
}

/// The record that has failed, and the topic that it is replayed to. Several dead letters can stand for one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Original {
    pub partition: i32,
    pub offset: i64,
    /// Of both topics, the key and the value. The content distinguishes the records of a recreated topic.
    pub checksum: u32,
}

/// One batch.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entry {
    pub topic: String,
    pub topic_id: String,
    pub partition: i32,
    /// That of its first record if it `is_sent`. Until then, the end of the partition before.
    pub offset: i64,
    pub is_sent: bool,
    /// Each with the number of its attempt.
    pub letters: Vec<(LetterId, u32)>,
    /// Release 3639e71f has not stored them.
    pub originals: Option<Vec<Original>>,
}

/// Batches for different partitions, each the first of its producer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Round {
    version: u32,
    pub producer_id: i64,
    pub producer_epoch: i16,
    pub entries: Vec<Entry>,
}

impl Round {
    pub fn new(producer_id: i64, producer_epoch: i16, entries: Vec<Entry>) -> Self {
        Self {
            version: VERSION,
            producer_id,
            producer_epoch,
            entries,
        }
    }
}

#[derive(Debug)]
pub struct Ledger {
    /// Of the keys for this topic of dead letters.
    prefix: String,
    pub sent: HashSet<LetterId>,
    pub replayed: BTreeSet<Original>,
    pub lacks_originals: bool,
    /// The rounds without an outcome, the oldest first.
    pub open: Vec<Round>,
    pub unconfirmed: HashSet<LetterId>,
    /// For writers that drop headers: the attempts of what was sent, by topic and its id, then by partition and offset.
    attempts: HashMap<(String, String), HashMap<(i32, i64), u32>>,
    /// Up to where its topic is known.
    end: i64,
}

fn partition() -> TopicPartition {
    TopicPartition::new(TOPIC, 0)
}

impl Ledger {
    pub fn empty(topic: &str, topic_id: Uuid) -> Self {
        Self {
            prefix: format!("{topic}/{}/", format_topic_id(&topic_id)),
            sent: HashSet::new(),
            replayed: BTreeSet::new(),
            lacks_originals: false,
            open: Vec::new(),
            unconfirmed: HashSet::new(),
            attempts: HashMap::new(),
            end: 0,
        }
    }

    pub async fn load(source: &Source, topic_id: Uuid) -> Result<Self> {
        let mut ledger = Self::empty(&source.topic, topic_id);
        match source
            .admin
            .once()
            .describe_topics(&[TOPIC.to_owned()], false)
            .await
            .remove(0)
            .1
        {
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return Ok(ledger),
            Err(e) if !e.is_retriable() => {
                return Err(e
                    .about(format_args!("topic {TOPIC}, which tracks what has been replayed"))
                    .into());
            }
            _ => {}
        }
        let offsets = storage::settled_extents(&source.admin, &[partition()])
            .await?
            .remove(0)
            .offsets;
        ledger.end = offsets.end;
        for round in ledger.read(source, offsets).await? {
            ledger.remember(&round);
            let open = Vec::from_iter(round.entries.iter().filter(|entry| !entry.is_sent));
            ledger
                .unconfirmed
                .extend(open.iter().flat_map(|entry| &entry.letters).map(|(id, _)| id));
            if !open.is_empty() {
                ledger.open.push(round);
            }
        }
        Ok(ledger)
    }

    /// Keeps the originals, some of which may have been learned from the dead letters.
    pub async fn reload(&mut self, source: &Source, topic_id: Uuid) -> Result {
        let mut replayed = std::mem::replace(self, Self::empty(&source.topic, topic_id)).replayed;

        *self = Self::load(source, topic_id).await?;
        self.replayed.append(&mut replayed);
        Ok(())
    }

    async fn read(&self, source: &Source, offsets: Range<i64>) -> Result<Vec<Round>> {
        let (mut rounds, mut unreadable) = (IndexMap::new(), None);
        let reading = storage::read_committed(
            &source.props,
            vec![Extent {
                partition: partition(),
                offsets,
            }],
            |r| {
                if let Some(key) = r.key.filter(|key| key.starts_with(self.prefix.as_bytes())) {
                    match r.value.map(serde_json::from_slice::<Round>) {
                        Some(Ok(round)) if round.version == VERSION => drop(rounds.insert(key.to_vec(), round)),
                        Some(_) => unreadable = Some(r.offset),
                        None => drop(rounds.shift_remove(key)),
                    }
                }
                ControlFlow::Continue(())
            },
        );
        reading.await?;
        match unreadable {
            Some(offset) => Err(Error::Unread(format!(
                "offset {offset} of {TOPIC} is not in version {VERSION} of its format; use the kt that wrote it"
            ))),
            None => Ok(rounds.into_values().collect()),
        }
    }

    fn remember(&mut self, round: &Round) {
        for entry in round.entries.iter().filter(|entry| entry.is_sent) {
            self.replayed.extend(entry.originals.iter().flatten());
            self.lacks_originals |= entry.originals.is_none();

            let attempts = self
                .attempts
                .entry((entry.topic.clone(), entry.topic_id.clone()))
                .or_default();
            for (offset, (id, attempt)) in (entry.offset..).zip(&entry.letters) {
                self.sent.insert(*id);
                attempts.insert((entry.partition, offset), *attempt);
            }
        }
    }

    /// How often the record at a place had been sent back when it was put there.
    pub fn attempts_at(&self, topic: &str, topic_id: Uuid, place: (i32, i64)) -> Option<u32> {
        self.attempts
            .get(&(topic.to_owned(), format_topic_id(&topic_id)))?
            .get(&place)
            .copied()
    }

    pub async fn create(source: &Source) -> Result {
        let topic = storage::Topic {
            name: TOPIC.to_owned(),
            partitions: 1,
            replication_factor: kt_common::survey::metadata(&source.admin).await?.brokers.len().min(3) as i16,
            factor_key: "it, by creating the topic with cleanup.policy=compact".to_owned(),
            configs: vec![("cleanup.policy".to_owned(), "compact".to_owned())],
        };
        topic.ensure(&source.admin).await?;
        Ok(topic.check_compaction(&source.admin, "what has been replayed").await?)
    }

    /// Notes a round, or forgets one without entries. Returns false if another run has made a note since the last one.
    pub async fn note(&mut self, source: &Source, producer: &mut Producer, round: &Round) -> Result<bool> {
        let key = format!("{}{}", self.prefix, round.producer_id);
        let value = serde_json::to_vec(round).map_err(|e| ApiError::kafka(e.to_string()))?;
        let (mut outbox, to) = (producer.outbox(), producer.destination(&TOPIC.into(), Some(0)).await?);
        outbox.add(
            &to,
            &Outgoing {
                partition: Some(0),
                ..Outgoing::new(Some(key.as_bytes()), (!round.entries.is_empty()).then_some(&value))
            },
        )?;
        let offset = producer
            .write(outbox, OnRefusal::Stop, None)
            .await
            .remove(0)
            .result?
            .offset;
        self.remember(round);
        let between = std::mem::replace(&mut self.end, offset + 1)..offset;
        Ok(self.read(source, between).await?.is_empty())
    }
}
