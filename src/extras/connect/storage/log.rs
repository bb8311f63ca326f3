//! A compacted topic of the worker (Kafka: `KafkaBasedLog`).

use std::ops::ControlFlow;
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::net::backoff::Backoff;
use kt_client::producer::Outgoing;
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_records::storage::{self, Topic};
use serde_json::Value as Json;

use crate::output::Output;

type Result<T = ()> = std::result::Result<T, ApiError>;

/// A key, and its value or nothing to delete it.
pub(crate) type Entry = (Vec<u8>, Option<Vec<u8>>);

/// An entry with a JSON value, of which null deletes.
pub(crate) fn entry(key: String, value: &Json) -> Entry {
    (
        key.into_bytes(),
        (!value.is_null()).then(|| value.to_string().into_bytes()),
    )
}

pub(crate) struct Log {
    name: Arc<str>,
    admin: Admin,
    consumer: Properties,
    producer: Properties,
    transactional_id: Option<String>,
    /// How far each partition has been read.
    positions: Vec<i64>,
    output: Option<Output>,
}

impl Log {
    pub async fn open(topic: &Topic, admin: &Admin, consumer: Properties, producer: Properties) -> Result<Self> {
        if !topic.ensure(admin).await? {
            topic.check_compaction(admin, "the worker's state").await?;
        }
        Ok(Self {
            name: topic.name.as_str().into(),
            admin: admin.clone(),
            consumer,
            producer,
            transactional_id: None,
            positions: vec![0; topic.count_partitions(admin).await?],
            output: None,
        })
    }

    pub fn partitions(&self) -> usize {
        self.positions.len()
    }

    pub fn backoff(&self) -> Backoff {
        self.admin.backoff()
    }

    /// Writes in transactions from now on, and ends one that an earlier writer has left open.
    pub async fn fence(&mut self, transactional_id: String) -> Result {
        self.transactional_id = Some(transactional_id);
        self.write(&[]).await
    }

    /// Visits the entries that have come since the last call.
    pub async fn catch_up(&mut self, mut each: impl FnMut(&[u8], Option<&[u8]>) + Send) -> Result {
        let partitions = (0..)
            .take(self.positions.len())
            .map(|n| TopicPartition::new(self.name.clone(), n));
        let mut extents = storage::settled_extents(&self.admin, &Vec::from_iter(partitions)).await?;
        for (extent, position) in extents.iter_mut().zip(&self.positions) {
            extent.offsets.start = extent.offsets.start.max(*position);
        }
        let ends = extents.iter().map(|extent| extent.offsets.end).collect();
        storage::read_committed(&self.consumer, extents, |record| {
            each(record.key.unwrap_or_default(), record.value);
            ControlFlow::Continue(())
        })
        .await?;
        self.positions = ends;
        Ok(())
    }

    /// May be called again after an error.
    pub async fn write(&mut self, entries: &[Entry]) -> Result {
        let mut output = match self.output.take() {
            Some(output) => output,
            None => Output::new(&self.producer, self.transactional_id.clone(), self.admin.timeout()).await?,
        };
        push(&mut output, &self.name, entries).await?;
        output.commit().await?;
        self.output = Some(output);
        Ok(())
    }
}

pub(crate) async fn push(output: &mut Output, topic: &Arc<str>, entries: &[Entry]) -> Result {
    for (key, value) in entries {
        output.push(topic, Outgoing::new(Some(key), value.as_deref())).await?;
    }
    Ok(())
}
