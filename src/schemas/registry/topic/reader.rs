//! Follows the topic, and applies its records to the state.

use std::ops::ControlFlow;
use std::sync::Arc;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::consumer::{Assignment, Chunk, Consumer, Event, Scope, Settings, Start};
use kt_client::fetch::FetchSettings;
use kt_client::{ApiError, ConnectConfig};

use super::claim::Writer;
use super::setup::first;
use super::{Loaded, Shared, TOPIC, partition};
use crate::registry::state::{Record, State};

/// Reads the topic forever. It starts over after an error, and if the topic no longer has what was read. Until it has been
/// read again, everybody sees the old state.
pub(super) async fn follow(shared: Arc<Shared>, connect: ConnectConfig, admin: Admin) {
    let mut backoff = admin.backoff();
    loop {
        // Whatever the error is, what was read stays valid, and writers have their own timeouts.
        match read(&shared, &connect, &admin).await {
            Ok(()) => backoff.reset(),
            Err(e) => {
                tracing::debug!("cannot read the topic {TOPIC}: {}", e.text());
                backoff.wait_after(&e).await;
            }
        }
    }
}

/// Reads the topic from its start, for as long as it is the same.
async fn read(shared: &Shared, connect: &ConnectConfig, admin: &Admin) -> Result<(), ApiError> {
    let settings = Settings {
        fetch: FetchSettings {
            reset: None,
            ..FetchSettings::default()
        },
        ..Settings::of(connect)
    };
    let start = vec![Assignment::new(partition(), Start::Earliest)];
    let mut consumer = Consumer::assigned(settings, start, Scope::Assigned, &[])?;
    let mut fresh = Loaded {
        state: State::new(shared.initial_level, shared.cache.clone()),
        log_id: log_id(admin).await?,
        ..Loaded::default()
    };
    let end = end_offset(admin).await?;
    while fresh.end < end {
        let Some(chunk) = next(&mut consumer).await? else {
            return Ok(());
        };
        fresh.apply(&chunk)?;
    }
    let end = fresh.end;
    *shared.loaded.write() = fresh;
    shared.end.send_replace(end);
    while let Some(chunk) = next(&mut consumer).await? {
        let end = {
            let mut loaded = shared.loaded.write();
            loaded.apply(&chunk)?;
            loaded.end
        };
        shared.end.send_replace(end);
    }
    Ok(())
}

/// `None` if the topic has to be read again.
async fn next(consumer: &mut Consumer) -> Result<Option<Chunk>, ApiError> {
    loop {
        match consumer.next().await? {
            Event::Records(chunk) => return Ok(Some(chunk)),
            Event::Recreated(_) => {
                tracing::warn!("topic {TOPIC} was deleted and created again; the registry has only what is in it now");
                return Ok(None);
            }
            Event::Gap(gap) => {
                tracing::warn!("{gap}");
                return Ok(None);
            }
            Event::NewPartition(change) | Event::Deleted(change) => tracing::warn!("{change}"),
            Event::NewTopic(_) | Event::Assigned(_) | Event::End => {}
        }
    }
}

async fn log_id(admin: &Admin) -> Result<String, ApiError> {
    let cluster_id = admin.cluster().await?.cluster_id.clone().unwrap_or_default();
    let topic = first(admin.describe_topics(&[TOPIC.to_owned()], false).await)?;

    // A cluster id may be any text, but this becomes one word of a header.
    let cluster_id = cluster_id.replace(|c: char| !c.is_ascii_graphic(), "_");
    Ok(format!("{cluster_id}/{}", topic.topic_id))
}

async fn end_offset(admin: &Admin) -> Result<i64, ApiError> {
    let asked = [(partition(), OffsetSpec::Latest)];
    let found = admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await;
    let missing = || ApiError::kafka("The cluster did not report the end offset of the topic");
    Ok(found.into_iter().next().ok_or_else(missing)?.1?.offset)
}

impl Loaded {
    fn apply(&mut self, chunk: &Chunk) -> Result<(), ApiError> {
        self.end = chunk.visit_raw(&mut |record| {
            let key = record.key.unwrap_or_default();
            if let Some(change) = Record::decode(key, record.value) {
                self.state.apply(change, record.timestamp);
            } else if Writer::is_claim(key) {
                self.writer = Writer::from_claim(record, &self.log_id);
            }
            ControlFlow::Continue(())
        })?;
        Ok(())
    }
}
