//! The state of a job with aggregates: a compacted topic, which it writes in the transactions of its output. Keys and values
//! are JSON. The record `job` has the [`Header`], `start` the offsets to use while there is none, and each other one a [`Group`].

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use kt_client::net::metadata::is_other_topic;
use kt_client::producer::{Destination, Options, Outbox, Outgoing, Producer};
use kt_formats::TopicPartition;
use kt_ops::storage;
use uuid::Uuid;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::aggregate::Aggregate;
use super::checkpoint::DEFINITION_KEY;
use super::feed::Feed;
use super::job::Job;
use super::resume::{Target, Topics};

use crate::error::{Error, Result, refuse};

/// The fields of a group's state are those of DataFusion's accumulators, so a release of it that changes them needs a new
/// version, and a migration.
const VERSION: u32 = 2;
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

/// Returns the offsets to go on from. Earlier writers must have been fenced.
pub async fn load(job: &Job, topics: Topics, aggregate: &mut Aggregate) -> Result<BTreeMap<i32, i64>> {
    let (source, place) = (&job.following.source, partition(job));
    let (mut header, mut start, mut end) = (None, None, Ok(()));
    let ranges = storage::settled_extents(source.cluster.admin().await?, std::slice::from_ref(&place)).await?;
    storage::read_committed(&source.cluster.props, ranges, |record| {
        match record.key.unwrap_or_default() {
            HEADER_KEY => header = record.value.map(<[u8]>::to_vec),
            // Each member and each restart writes one. The first holds.
            START_KEY => start = start.take().or_else(|| record.value.map(<[u8]>::to_vec)),
            DEFINITION_KEY => {
                end = Err(Error::Other(format!(
                    "its state belongs to a query without aggregates\n{}",
                    advice(job)
                )))
            }
            key if end.is_ok() => {
                let group = record.value.map(serde_json::from_slice).transpose().map_err(damaged);
                end = group.and_then(|group| aggregate.set(String::from_utf8_lossy(key).into(), group));
            }
            _ => {}
        }
        ControlFlow::Continue(())
    })
    .await?;
    let start = match start.filter(|_| job.following.starts_at_end) {
        Some(start) => serde_json::from_slice(&start).map_err(damaged)?,
        None => BTreeMap::new(),
    };
    let Some(header) = header else {
        return end.map(|()| start);
    };
    let header: serde_json::Value = serde_json::from_slice(&header).map_err(damaged)?;
    if header["version"] != VERSION && header["version"] != 1 {
        refuse!(
            "topic {} has version {} of a job's state, and this kt reads {VERSION}; use a newer one",
            place.topic,
            header["version"]
        );
    }
    let header: Header = serde_json::from_value(header).map_err(damaged)?;
    let advice = advice(job);
    if is_other_topic(header.source_id, topics.source) {
        return Err(recreated(job));
    }
    if (&header.query, &header.source) != (&job.fingerprint, &source.layout.topic) {
        refuse!("its state belongs to another query: {}\n{advice}", header.query);
    }
    let types = if header.version == 1 {
        aggregate.types_in_version_1()
    } else {
        aggregate.types()
    };
    if header.types != types {
        let (old, new) = (header.types.join(", "), types.join(", "));
        refuse!(
            "its state has the types {old}, but the query now has {new}\nName the earlier types with CREATE STREAM. {advice}"
        );
    }
    end?;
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
    let mut starts_over = source.layout.is_table;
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
    let mut producer = Producer::start(job.admin().await?.clone(), Options::default()).await?;

    let mut outbox = producer.outbox();
    add(&mut outbox, &destination(job, &mut producer).await?, key, Some(&json))?;
    Ok(producer.write_all(outbox).await?)
}

/// Adds what the last step has changed.
pub fn save(
    job: &Job,
    aggregate: &Aggregate,
    feed: &Feed,
    topics: Topics,
    to: &Destination,
    outbox: &mut Outbox,
) -> Result {
    for key in &aggregate.touched {
        let value = aggregate
            .group(key)
            .map(serde_json::to_vec)
            .transpose()
            .map_err(damaged)?;
        add(outbox, to, key.as_bytes(), value.as_deref())?;
    }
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
        version: VERSION,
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
