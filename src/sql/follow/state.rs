//! The state of a job with aggregates: a compacted topic, which it writes in the transactions of its output. Keys and values
//! are JSON. The record `job` has the [`Header`], `start` the offsets to use while there is none, and each other one a [`Group`].

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use kt_formats::TopicPartition;
use kt_ops::storage;
use kt_ops::storage::producer::Producer;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::aggregate::Aggregate;
use super::job::Job;
use super::sink::{Message, Outbox};
use crate::error::{Error, Result, refuse};

/// The fields of a group's state are those of DataFusion's accumulators, so a release of it that changes them needs a new
/// version, and a migration.
const VERSION: u32 = 1;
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
    types: Vec<String>,
    watermark: Option<i64>,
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

fn damaged(e: serde_json::Error) -> Error {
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

fn partition(job: &Job) -> TopicPartition {
    TopicPartition::new(topic(&job.group), 0)
}

/// Returns the offsets to go on from. Earlier writers must have been fenced.
pub async fn load(job: &Job, aggregate: &mut Aggregate) -> Result<BTreeMap<i32, i64>> {
    let (source, place) = (&job.following.source, partition(job));
    let (mut header, mut start, mut end) = (None, None, Ok(()));
    let ranges = storage::settled(source.cluster.admin().await?, std::slice::from_ref(&place)).await?;
    storage::read(&source.cluster.props, ranges, |record| {
        match record.key.unwrap_or_default() {
            HEADER_KEY => header = record.value.map(<[u8]>::to_vec),
            // Each member and each restart writes one. The first holds.
            START_KEY => start = start.take().or_else(|| record.value.map(<[u8]>::to_vec)),
            key if end.is_ok() => {
                let group = record.value.map(serde_json::from_slice).transpose().map_err(damaged);
                end = group.and_then(|group| aggregate.set(String::from_utf8_lossy(key).into(), group));
            }
            _ => {}
        }
        ControlFlow::Continue(())
    })
    .await?;
    let Some(header) = header else {
        end?;
        return match start.filter(|_| job.following.starts_at_end()) {
            Some(start) => serde_json::from_slice(&start).map_err(damaged),
            None => Ok(BTreeMap::new()),
        };
    };
    let header: serde_json::Value = serde_json::from_slice(&header).map_err(damaged)?;
    if header["version"] != VERSION {
        refuse!(
            "topic {} has version {} of a job's state, and this kt reads {VERSION}; use a newer one",
            place.topic,
            header["version"]
        );
    }
    let header: Header = serde_json::from_value(header).map_err(damaged)?;
    let advice = format!(
        "To start over, delete topic {}, or give the job another QUERY_ID",
        place.topic
    );
    if (&header.query, &header.source) != (&job.fingerprint, &source.layout.topic) {
        refuse!("its state is that of another query: {}\n{advice}", header.query);
    }
    if header.types != aggregate.types() {
        let (old, new) = (header.types.join(", "), aggregate.types().join(", "));
        refuse!(
            "its state has the types {old}, but the query now has {new}\nName the earlier types with CREATE STREAM. {advice}"
        );
    }
    aggregate.watermark = header.watermark;
    end.map(|()| header.offsets)
}

/// Stores where to begin if there is no state yet. It needs no transaction, because it changes no state.
pub async fn save_start(job: &Job, offsets: &BTreeMap<i32, i64>) -> Result {
    let (mut outbox, value) = (Outbox::default(), serde_json::to_vec(offsets).map_err(damaged)?);
    outbox.add(&partition(job), &Message::new(Some(START_KEY), Some(&value)));
    let admin = job.following.source.cluster.admin().await?;
    outbox.send(&mut Producer::new(admin.clone(), None).await?).await
}

/// Adds what the last step has changed.
pub fn save(job: &Job, aggregate: &Aggregate, offsets: BTreeMap<i32, i64>, outbox: &mut Outbox) -> Result {
    let place = partition(job);
    for key in &aggregate.touched {
        let value = aggregate
            .group(key)
            .map(serde_json::to_vec)
            .transpose()
            .map_err(damaged)?;
        outbox.add(&place, &Message::new(Some(key.as_bytes()), value.as_deref()));
    }
    let header = Header {
        version: VERSION,
        query: job.fingerprint.clone(),
        source: job.following.source.layout.topic.clone(),
        types: aggregate.types(),
        watermark: aggregate.watermark,
        offsets,
    };
    outbox.add(
        &place,
        &Message::new(Some(HEADER_KEY), Some(&serde_json::to_vec(&header).map_err(damaged)?)),
    );
    Ok(())
}
