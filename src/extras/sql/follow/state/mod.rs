//! The state of a job with aggregates: a compacted topic, which it writes in the transactions of its output. Keys and values
//! are JSON. The record `job` has the [`Header`], `start` the offsets to use while there is none, and each other one a [`Group`],
//! or one of its [`parts`].

pub mod parts;

use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;

use kt_client::net::metadata::is_other_topic;
use kt_client::producer::{Destination, Options, Outbox, Outgoing, Producer};
use kt_formats::TopicPartition;
use kt_records::storage;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use uuid::Uuid;

use self::parts::{SavedParts, Split};
use super::aggregate::Aggregate;
use super::checkpoint::DEFINITION_KEY;
use super::feed::Feed;
use super::job::Job;
use super::resume::{Target, Topics};
use crate::error::{Error, Result, refuse};

/// The fields of a group's state are those of DataFusion's accumulators, so a release of it that changes them needs a new
/// version, and a migration.
const VERSION: u32 = 3;
/// State without parts keeps this version, so that a standby which has not been upgraded can take over.
const VERSION_WITHOUT_PARTS: u32 = 2;
const HEADER_KEY: &[u8] = b"job";
const START_KEY: &[u8] = b"start";

pub fn topic(group: &str) -> String {
    format!("_{group}-state")
}

#[derive(Debug, Serialize, Deserialize)]
struct Header {
    version: u32,
    query: String,
    source: String,
    /// Nil if it is not known: before Kafka 2.8, and in the state of c29ec881.
    #[serde(default)]
    source_id: Uuid,
    #[serde(default)]
    target_id: Uuid,
    /// See [`Target`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    target_length: Option<u64>,
    types: Vec<String>,
    /// See [`Clocks`].
    watermark: Option<i64>,
    reached: Option<i64>,
    #[serde(default)]
    times: BTreeMap<i32, i64>,
    /// What the state includes. The group's offsets may expire or be reset, and records would then count twice.
    offsets: BTreeMap<i32, i64>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Group {
    pub state: Box<RawValue>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window_end: Option<i64>,
    /// Whether the output has a row for it.
    pub is_shown: bool,
}

/// How far time has come for the windows of a job.
#[derive(Debug, Default)]
pub struct Clocks {
    /// Windows that close up to here are no longer in the state.
    pub watermark: Option<i64>,
    /// Up to here, `EMIT FINAL` has written them.
    pub reached: Option<i64>,
    /// The latest in each partition.
    pub times: BTreeMap<i32, i64>,
}

pub fn damaged(e: serde_json::Error) -> Error {
    Error::Other(format!("the state of the job is damaged: {e}"))
}

impl Group {
    pub fn new(state: String, window_end: Option<i64>, is_shown: bool) -> Result<Self> {
        Ok(Self {
            state: RawValue::from_string(state).map_err(damaged)?,
            window_end,
            is_shown,
        })
    }
}

pub(super) fn partition(job: &Job) -> TopicPartition {
    TopicPartition::new(topic(&job.group), 0)
}

pub(super) fn advice(job: &Job) -> String {
    format!(
        "To start over, delete topic {}, or give the job another QUERY_ID",
        topic(&job.group)
    )
}

/// The aggregates include records that are gone, so they would be no answer to the query.
pub fn recreated(job: &Job) -> Error {
    let (source, advice) = (&job.following.source.layout.topic, advice(job));
    Error::Other(format!(
        "topic {source} was deleted and created again, and the job's state belongs to the old one\n{advice}"
    ))
}

pub async fn destination(job: &Job, producer: &mut Producer) -> Result<Destination> {
    Ok(producer.destination(&partition(job).topic, None).await?)
}

pub(super) fn add(outbox: &mut Outbox, to: &Destination, key: &[u8], value: Option<&[u8]>) -> Result {
    let record = Outgoing {
        partition: Some(0),
        ..Outgoing::new(Some(key), value)
    };
    Ok(outbox.add(to, &record).map(drop)?)
}

/// What the topic has, apart from the groups that fit into one record.
#[derive(Default)]
struct Stored {
    header: Option<Vec<u8>>,
    start: Option<Vec<u8>>,
    split_groups: HashMap<Arc<str>, Split>,
    parts: HashMap<Vec<u8>, Vec<u8>>,
    /// The header may have a better explanation, so this is reported after it has been checked.
    failure: Option<Error>,
}

impl Stored {
    async fn read(job: &Job, aggregate: &mut Aggregate) -> Result<Self> {
        let mut stored = Self::default();
        let extents = storage::settled_extents(job.admin().await?, &[partition(job)]).await?;

        storage::read_committed(&job.following.source.cluster.props, extents, |record| {
            let value = || record.value.map(<[u8]>::to_vec);

            match record.key.unwrap_or_default() {
                HEADER_KEY => stored.header = value(),
                // Each member and each restart writes one. The first holds.
                START_KEY => stored.start = stored.start.take().or_else(value),
                DEFINITION_KEY => {
                    let text = format!("its state belongs to a query without aggregates\n{}", advice(job));
                    stored.failure = Some(Error::Other(text));
                }
                _ if stored.failure.is_some() => {}
                key if key.starts_with(parts::KEY_PREFIX) => match value() {
                    Some(part) => drop(stored.parts.insert(key.to_vec(), part)),
                    None => drop(stored.parts.remove(key)),
                },
                key => stored.failure = stored.set_group(key, record.value, aggregate).err(),
            }
            ControlFlow::Continue(())
        })
        .await?;

        Ok(stored)
    }

    fn set_group(&mut self, key: &[u8], json: Option<&[u8]>, aggregate: &mut Aggregate) -> Result {
        let key = Arc::from(String::from_utf8_lossy(key));
        self.split_groups.remove(&key);

        match json.map(|json| (json, serde_json::from_slice(json))) {
            None => aggregate.set(key, None),
            Some((_, Ok(group))) => aggregate.set(key, Some(group)),
            Some((json, Err(e))) => {
                let split = serde_json::from_slice(json).map_err(|_| damaged(e))?;
                self.split_groups.insert(key, split);
                Ok(())
            }
        }
    }

    fn finish(mut self, aggregate: &mut Aggregate, saved_parts: &mut SavedParts) -> Result {
        if let Some(e) = self.failure {
            return Err(e);
        }

        for (key, split) in self.split_groups {
            let json = saved_parts.join(&key, &split, &mut self.parts)?;
            aggregate.set(key, Some(serde_json::from_slice(&json).map_err(damaged)?))?;
        }
        Ok(())
    }
}

/// Refuses the state of another query, or of another source.
fn checked_header(json: &[u8], job: &Job, topics: Topics, aggregate: &Aggregate) -> Result<Header> {
    let header: serde_json::Value = serde_json::from_slice(json).map_err(damaged)?;
    if !(1..=VERSION).any(|known| header["version"] == known) {
        refuse!(
            "topic {} has version {} of a job's state, and this kt reads {VERSION}; use a newer one",
            topic(&job.group),
            header["version"]
        );
    }

    let header: Header = serde_json::from_value(header).map_err(damaged)?;
    let advice = advice(job);
    if is_other_topic(header.source_id, topics.source) {
        return Err(recreated(job));
    }
    if header.query != job.fingerprint || header.source != job.following.source.layout.topic {
        refuse!("its state belongs to another query: {}\n{advice}", header.query);
    }

    let types = match header.version {
        1 => aggregate.types_in_version_1(),
        _ => aggregate.types(),
    };
    if header.types != types {
        refuse!(
            "its state has the types {}, but the query now has {}\nName the earlier types with CREATE STREAM. {advice}",
            header.types.join(", "),
            types.join(", ")
        );
    }
    Ok(header)
}

/// Returns the offsets to resume from. Earlier writers must have been fenced.
pub async fn load(
    job: &Job,
    topics: Topics,
    aggregate: &mut Aggregate,
    saved_parts: &mut SavedParts,
) -> Result<BTreeMap<i32, i64>> {
    let stored = Stored::read(job, aggregate).await?;
    let start = match &stored.start {
        Some(start) if job.following.starts_at_end => serde_json::from_slice(start).map_err(damaged)?,
        _ => BTreeMap::new(),
    };
    let header = match &stored.header {
        Some(json) => Some(checked_header(json, job, topics, aggregate)?),
        None => None,
    };

    stored.finish(aggregate, saved_parts)?;
    let Some(header) = header else {
        return Ok(start);
    };

    if header.version == 1 {
        aggregate.migrate(job.sink.marks_null())?;
    }
    if let Some(windows) = &mut aggregate.windows {
        windows.restore(Clocks {
            watermark: header.watermark,
            reached: header.reached,
            times: header.times,
        });
    }

    let mut starts_over = job.following.source.layout.is_table;
    let written = Target {
        id: header.target_id,
        length: header.target_length,
    };
    if job.has_lost_target(written, topics) {
        job.tell_of_new_target();
        starts_over |= !aggregate.show_again()?;
    }
    Ok(if starts_over { start } else { header.offsets })
}

/// Stores where to begin if there is no state yet. It needs no transaction, because it changes no state.
pub async fn save_start(job: &Job, offsets: &BTreeMap<i32, i64>) -> Result {
    save_at_once(job, START_KEY, offsets).await
}

/// Writes a record outside of the job's transactions.
pub(super) async fn save_at_once(job: &Job, key: &[u8], value: &impl Serialize) -> Result {
    let json = serde_json::to_vec(value).map_err(damaged)?;
    let mut producer = job
        .admission
        .start_producer(job.admin().await?, Options::default())
        .await?;

    let mut outbox = producer.outbox();
    add(&mut outbox, &destination(job, &mut producer).await?, key, Some(&json))?;
    Ok(producer.write_all(outbox).await?)
}

/// Adds the groups that the last step has changed.
pub fn save_groups(aggregate: &Aggregate, parts: &mut SavedParts, to: &Destination, outbox: &mut Outbox) -> Result {
    for key in &aggregate.touched {
        let json = aggregate.group(key).map(serde_json::to_vec);
        parts.save(key, json.transpose().map_err(damaged)?.as_deref(), to, outbox)?;
    }
    Ok(())
}

pub fn save_header(
    job: &Job,
    aggregate: &Aggregate,
    feed: &Feed,
    topics: Topics,
    parts: &SavedParts,
    to: &Destination,
    outbox: &mut Outbox,
) -> Result {
    let Clocks {
        watermark,
        reached,
        times,
    } = aggregate
        .windows
        .as_ref()
        .map(|windows| windows.clocks())
        .unwrap_or_default();
    let header = Header {
        version: if parts.is_empty() {
            VERSION_WITHOUT_PARTS
        } else {
            VERSION
        },
        query: job.fingerprint.clone(),
        source: job.following.source.layout.topic.clone(),
        source_id: topics.source,
        target_id: topics.target.id,
        target_length: topics.target.length,
        types: aggregate.types(),
        watermark,
        reached,
        times,
        offsets: feed.positions(),
    };
    add(
        outbox,
        to,
        HEADER_KEY,
        Some(&serde_json::to_vec(&header).map_err(damaged)?),
    )
}
