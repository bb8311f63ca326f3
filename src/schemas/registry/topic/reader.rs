//! Follows the topic, and applies its records to the state.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::fetch::{FetchSettings, Fetched, Fetcher, Start};
use kt_client::{ApiError, ConnectConfig};

use super::claim::Writer;
use super::{Loaded, Shared, TOPIC, partition};
use crate::registry::state::{Record, State};

/// How long to wait before the topic is read again after an error.
const BACKOFF: Duration = Duration::from_millis(200);

/// Reads the topic forever. After an error that the fetcher cannot handle, it starts over: the topic may have been
/// recreated. Until it has been read again, everybody sees the old state.
pub(super) async fn follow(shared: Arc<Shared>, connect: ConnectConfig, admin: Admin) {
    loop {
        // Whatever the error is, what was read stays valid, and writers have their own timeouts.
        if let Err(e) = read(&shared, &connect, &admin).await {
            tracing::debug!("cannot read the topic {TOPIC}: {}", e.text());
        }
        tokio::time::sleep(BACKOFF).await;
    }
}

/// Reads the topic from its start until an error.
async fn read(shared: &Shared, connect: &ConnectConfig, admin: &Admin) -> Result<(), ApiError> {
    let settings = FetchSettings {
        reset: None,
        ..FetchSettings::default()
    };
    let mut fetcher = Fetcher::start(connect, settings, vec![(partition(), Start::Earliest)])?;
    let mut fresh = Loaded {
        state: State::new(shared.initial_level, shared.cache.clone()),
        ..Loaded::default()
    };
    let end = end_offset(admin).await?;
    while fresh.end < end {
        fresh.apply(&next(&mut fetcher).await?)?;
    }
    *shared.loaded.write() = fresh;
    shared.end.send_replace(end);
    loop {
        let fetched = next(&mut fetcher).await?;
        let end = {
            let mut loaded = shared.loaded.write();
            loaded.apply(&fetched)?;
            loaded.end
        };
        shared.end.send_replace(end);
    }
}

async fn next(fetcher: &mut Fetcher) -> Result<Fetched, ApiError> {
    let ended = || ApiError::kafka("The fetcher has ended");
    fetcher.next().await.ok_or_else(ended)?
}

async fn end_offset(admin: &Admin) -> Result<i64, ApiError> {
    let asked = [(partition(), OffsetSpec::Latest)];
    let found = admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await;
    let missing = || ApiError::kafka("The cluster did not report the end offset of the topic");
    Ok(found.into_iter().next().ok_or_else(missing)?.1?.offset)
}

impl Loaded {
    fn apply(&mut self, fetched: &Fetched) -> Result<(), ApiError> {
        self.end = fetched.visit(|record| {
            let key = record.key.unwrap_or_default();
            if let Some(change) = Record::decode(key, record.value) {
                self.state.apply(change, record.timestamp);
            } else if Writer::is_claim(key) {
                self.writer = Writer::from_claim(record);
            }
            ControlFlow::Continue(())
        })?;
        Ok(())
    }
}
