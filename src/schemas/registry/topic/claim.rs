//! Makes sure that only one registry writes at a time, whatever becomes of the others.
//!
//! A registry takes over by writing a NOOP record as the topic's next producer: with the producer id that all registries
//! share, and the next epoch. From then on, the broker refuses batches of earlier epochs. The registry reads up to its own
//! record, so that it has seen everything that others wrote, and plans its changes against that. Nobody has to notice
//! that a writer is dead, and one that only seems dead can do no harm. The record's header tells the others where to send
//! their changes.
//!
//! A copy of the topic has these records, too. So the header names the topic that it was written to, and counts only there.

use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::producer::{self, Identity, Options, Producer, ProducerId, Sequence};
use kt_formats::record::{BatchOptions, Record, RecordBatchBuilder};
use kt_formats::wire::ErrorCode;
use kt_java::lang::now_ms;

use super::{Shared, partition};
use crate::registry::state::{NOOP_KEY, State};

/// The producer id of all registries. Kafka assigns ids from 0 up, and never gets this far. The ids after this one are
/// for when its epochs are used up.
const PRODUCER_ID: i64 = i64::from_be_bytes(*b"\0\0schema");
const PRODUCER_IDS: std::ops::Range<i64> = PRODUCER_ID..PRODUCER_ID + 1000;

/// After this time without a write, a registry takes over again. Kafka forgets a producer that has not written for
/// `producer.id.expiration.ms`, a day by default, and then no longer refuses its earlier epochs.
const IDLE_LIMIT: Duration = Duration::from_secs(3600);

/// The header with the writer's id and URL.
const HEADER: &str = "kt-registry";

/// Why a change is not stored.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error("{}", .0.text())]
    Kafka(#[from] ApiError),
    #[error(transparent)]
    Write(#[from] producer::Error),
    #[error("another registry took over at the same time")]
    Overtaken,
}

impl Error {
    /// Whether a new claim may succeed. Changes are then planned against what others have written.
    pub fn is_retriable(&self) -> bool {
        match self {
            Self::Kafka(e) => e.is_retriable(),
            Self::Write(e) => e.is_retriable(),
            Self::Overtaken => true,
        }
    }

    pub fn is_too_large(&self) -> bool {
        matches!(self, Self::Write(e) if e.is_too_large())
    }
}

/// The registry that writes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Writer {
    /// `UUID@LOG_ID`. The UUID is different each time that a registry takes over.
    id: String,
    /// Where it accepts requests.
    pub url: String,
}

impl Writer {
    pub(super) fn is_claim(key: &[u8]) -> bool {
        key == NOOP_KEY
    }

    /// Returns who took over. `None` if it was not `kt`, or if the record may have been copied from another topic.
    pub(super) fn from_claim(record: &Record<'_>, log_id: &str) -> Option<Self> {
        let mut headers = record.headers;
        let value = headers.find(|header| header.key == HEADER.as_bytes())?.value?;
        let (id, url) = std::str::from_utf8(value).ok()?.split_once(' ')?;

        let (_, claimed_log_id) = id.split_once('@')?;
        if claimed_log_id != log_id {
            return None;
        }
        Some(Self {
            id: id.to_owned(),
            url: url.to_owned(),
        })
    }
}

/// The right to write, and the state that changes are planned against.
pub(super) struct Claim {
    writer: Writer,
    producer: Producer,
    timeout: Duration,
    /// Includes changes that are not durable yet.
    pub state: State,
    /// The offset of the next record.
    end: i64,
    last_write: Instant,
}

impl Claim {
    /// Takes over from whoever wrote before.
    ///
    /// # Errors
    /// Kafka does not answer, or another registry took over at the same time.
    pub async fn take(shared: &Shared, admin: &Admin, url: &str) -> Result<Self, Error> {
        let (mut producer, timeout) = (start(admin, next_epoch(admin).await?).await?, admin.timeout());
        let writer = Writer {
            id: format!("{}@{}", uuid::Uuid::new_v4(), shared.loaded.read().log_id),
            url: url.to_owned(),
        };
        let end = write(&mut producer, noop(Some(&writer))).await? + 1;
        shared.wait_for(end, timeout).await?;
        let loaded = shared.loaded.read();
        if loaded.writer.as_ref() != Some(&writer) {
            return Err(Error::Overtaken);
        }
        Ok(Self {
            writer,
            producer,
            timeout,
            state: loaded.state.clone(),
            end: loaded.end,
            last_write: Instant::now(),
        })
    }

    /// Whether the claim still holds: nobody else has written since, and the last write is recent.
    pub fn is_valid(&self, shared: &Shared) -> bool {
        let loaded = shared.loaded.read();
        loaded.writer.as_ref() == Some(&self.writer) && loaded.end == self.end && self.last_write.elapsed() < IDLE_LIMIT
    }

    /// Writes a batch, and waits until the reader has applied its records.
    ///
    /// # Errors
    /// The broker refuses the batch, or does not answer in time. The claim is void then.
    pub async fn write(&mut self, shared: &Shared, batch: RecordBatchBuilder) -> Result<(), Error> {
        let count = i64::from(batch.record_count());
        let offset = write(&mut self.producer, batch.build()).await?;
        self.end += count;
        self.last_write = Instant::now();
        Ok(shared.wait_for(offset + count, self.timeout).await?)
    }
}

/// Finds the first epoch that nobody has used. The last epoch of a producer id only fences the others, before the next
/// id is used.
async fn next_epoch(admin: &Admin) -> Result<ProducerId, Error> {
    let described = admin.describe_producers(&[partition()], None).await;
    let missing = || ApiError::kafka("The broker did not report the topic's producers");
    // The error goes to a client of the registry, not to the command line.
    let with_release = |e: ApiError| match admin.observer().advice() {
        Some(advice) if e.code == ErrorCode::UNSUPPORTED_VERSION => ApiError::with_text(e.code, advice),
        _ => e,
    };
    let known = described
        .into_iter()
        .next()
        .ok_or_else(missing)?
        .1
        .map_err(with_release)?;
    let registries = known.iter().filter(|known| PRODUCER_IDS.contains(&known.producer_id));
    let latest = registries.map(|known| (known.producer_id, known.producer_epoch)).max();
    let Some((id, epoch)) = latest else {
        return Ok(ProducerId {
            id: PRODUCER_ID,
            epoch: 0,
        });
    };
    match i16::try_from(epoch + 1) {
        Ok(epoch) if epoch < i16::MAX => Ok(ProducerId { id, epoch }),
        _ => {
            let mut last = start(admin, ProducerId { id, epoch: i16::MAX }).await?;
            write(&mut last, noop(None)).await?;
            Ok(ProducerId { id: id + 1, epoch: 0 })
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "it writes the registry's own topic")]
async fn start(admin: &Admin, id: ProducerId) -> Result<Producer, producer::Error> {
    let options = Options {
        identity: Identity::Given,
        timeout: Some(admin.timeout()),
        // The records of a change count together or not at all.
        keeps_batches_whole: true,
        ..Options::default()
    };
    let mut producer = Producer::start(admin.clone(), options).await?;
    producer.resume(
        &partition(),
        Sequence {
            producer: id,
            number: 0,
        },
    );
    Ok(producer)
}

/// Returns the offset of a batch once all in-sync replicas have it.
async fn write(producer: &mut Producer, batch: Bytes) -> Result<i64, producer::Error> {
    producer.push(&partition(), batch);
    Ok(producer.flush().await.remove(0).result?.offset)
}

fn noop(writer: Option<&Writer>) -> Bytes {
    let mut batch = RecordBatchBuilder::new(BatchOptions::default());
    let value = writer.map(|writer| format!("{} {}", writer.id, writer.url));
    let header = value.as_ref().map(|value| (HEADER, Some(value.as_bytes())));
    batch.append_with_headers(now_ms(), Some(NOOP_KEY), None, header.as_slice());
    batch.build()
}
