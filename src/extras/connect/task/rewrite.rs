//! Passes the records of a mirror through a task's transforms and converters.

use std::cell::RefCell;

use bytes::Bytes;
use kt_client::ApiError;
use kt_connect_plugins::{Data, Header, Kind, Record, Schema, SchemaRef};
use kt_copy::mirror::{Hooks, Rewritten};
use kt_formats::TopicPartition;
use kt_formats::record;
use kt_records::storage::Topic;
use serde_json::Value as Json;
use tokio::sync::mpsc;

use super::pipeline::{Fault, Pipeline};
use super::topic_creation::Groups;
use super::{Task, Tracker};
use crate::error::summary;

pub(super) struct Rewriter {
    pipeline: RefCell<Pipeline>,
    /// Whether keys and values stay as they are, and whether headers do.
    pub keeps_values: bool,
    keeps_headers: bool,
    bytes: SchemaRef,
    groups: Groups,
    tracker: Tracker,
    /// Takes the source partitions of heartbeats and checkpoints.
    written: mpsc::UnboundedSender<Json>,
}

impl std::fmt::Debug for Rewriter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Rewriter").finish_non_exhaustive()
    }
}

impl Rewriter {
    pub fn new(task: &Task, pipeline: Pipeline, groups: Groups, written: mpsc::UnboundedSender<Json>) -> Self {
        let keeps_bytes = |key: &str| {
            let class = task.config.get(key).or(task.shared.settings.props.get(key));
            let plugin = class.and_then(|class| kt_connect_plugins::catalog::find(class.trim()));
            plugin.is_some_and(|plugin| plugin.class.ends_with(".ByteArrayConverter"))
        };
        Self {
            keeps_values: pipeline.config.list("transforms").is_empty()
                && keeps_bytes("key.converter")
                && keeps_bytes("value.converter"),
            keeps_headers: keeps_bytes("header.converter"),
            pipeline: RefCell::new(pipeline),
            bytes: Schema::optional(Kind::Bytes),
            groups,
            tracker: task.tracker.clone(),
            written,
        }
    }

    fn record(&self, to: &TopicPartition, raw: &record::Record<'_>) -> Record {
        let data = |bytes: Option<&[u8]>| Data::new(self.bytes.clone(), bytes.map(Bytes::copy_from_slice));
        let header = |header: record::Header<'_>| Header {
            key: String::from_utf8_lossy(header.key).into_owned(),
            data: data(header.value),
        };
        Record {
            topic: to.topic.clone(),
            partition: Some(to.partition),
            offset: None,
            timestamp: Some(raw.timestamp),
            key: data(raw.key),
            value: data(raw.value),
            headers: raw.headers.map(header).collect(),
        }
    }
}

impl Hooks for Rewriter {
    fn rewrites(&self) -> bool {
        !(self.keeps_values && self.keeps_headers)
    }

    fn rewrite(&self, to: &TopicPartition, raw: &record::Record<'_>, out: &mut Rewritten) -> Result<(), ApiError> {
        let pipeline = &mut *self.pipeline.borrow_mut();
        let skip = |pipeline: &Pipeline, fault: &Fault| {
            let tolerated = pipeline.tolerate(fault, format_args!("offset {} on its way to {to}", raw.offset));
            tolerated.map_err(|e| ApiError::kafka(summary(&e)))
        };
        let record = match pipeline.transform(self.record(to, raw)) {
            Ok(Some(record)) => record,
            Ok(None) => return Ok(()),
            Err(fault) => return skip(pipeline, &fault),
        };
        let encoded = match pipeline.encode(&record) {
            Ok(encoded) => encoded,
            Err(fault) => return skip(pipeline, &fault),
        };
        let headers = Vec::from_iter(encoded.headers.iter().map(|(key, value)| (*key, value.as_deref())));
        let timestamp = record.timestamp.unwrap_or(raw.timestamp);
        let batch = out.batch_for(&record.topic);
        batch.append_with_headers(timestamp, encoded.key.as_deref(), encoded.value.as_deref(), &headers);
        Ok(())
    }

    fn new_topic(&self, name: &str) -> Result<Option<Topic>, ApiError> {
        self.groups.topic(name).map_err(|e| ApiError::kafka(summary(&e)))
    }

    fn uses(&self, topic: &str) {
        self.tracker.used(topic);
    }

    fn has_written(&self, partition: Json) {
        // Nobody listens once the task is given up.
        let _ = self.written.send(partition);
    }
}
