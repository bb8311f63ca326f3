//! Makes sure that only one registry writes at a time, whatever becomes of the others.
//!
//! A registry takes over by writing a NOOP record as the topic's next producer: with the producer id that all registries
//! share, and the next epoch. From then on, the broker refuses batches of earlier epochs. The registry reads up to its own
//! record, so that it has seen everything that others wrote, and plans its changes against that. Nobody has to notice
//! that a writer is dead, and one that only seems dead can do no harm. The record's header tells the others where to send
//! their changes.

use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_client::ApiError;
use kt_formats::record::{BatchOptions, Record, RecordBatchBuilder};
use kt_formats::wire::ErrorCode;
use kt_java::lang::now_ms;

use super::producer::Producer;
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

/// The registry that writes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Writer {
    /// Different each time that a registry takes over.
    id: String,
    /// Where it accepts requests.
    pub url: String,
}

impl Writer {
    pub(super) fn is_claim(key: &[u8]) -> bool {
        key == NOOP_KEY
    }

    /// Returns who took over. `None` if it was not `kt`.
    pub(super) fn from_claim(record: &Record<'_>) -> Option<Self> {
        let mut headers = record.headers;
        let value = headers.find(|header| header.key == HEADER.as_bytes())?.value?;
        let (id, url) = std::str::from_utf8(value).ok()?.split_once(' ')?;
        Some(Self {
            id: id.to_owned(),
            url: url.to_owned(),
        })
    }
}

/// The right to write, and the state that changes are planned against.
pub(super) struct Claim {
    writer: Writer,
    producer_id: i64,
    epoch: i16,
    sequence: i32,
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
    pub async fn take(shared: &Shared, producer: &mut Producer, url: &str) -> Result<Self, ApiError> {
        let (producer_id, epoch) = next_epoch(producer).await?;
        let writer = Writer {
            id: uuid::Uuid::new_v4().to_string(),
            url: url.to_owned(),
        };
        let end = producer.write(&noop(producer_id, epoch, Some(&writer))).await? + 1;
        shared.wait_for(end, producer.admin.timeout()).await?;
        let loaded = shared.loaded.read();
        if loaded.writer.as_ref() != Some(&writer) {
            let text = "Another registry took over at the same time";
            return Err(ApiError::with_text(ErrorCode::CONCURRENT_TRANSACTIONS, text));
        }
        Ok(Self {
            writer,
            producer_id,
            epoch,
            sequence: 1,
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

    /// Starts the next batch.
    pub fn batch(&self) -> RecordBatchBuilder {
        batch(self.producer_id, self.epoch, self.sequence)
    }

    /// Writes a batch, and waits until the reader has applied its records.
    ///
    /// # Errors
    /// See [`Producer::write`]. The claim is void then.
    pub async fn write(
        &mut self,
        shared: &Shared,
        producer: &mut Producer,
        batch: RecordBatchBuilder,
    ) -> Result<(), ApiError> {
        let count = batch.record_count();
        let offset = producer.write(&batch.build()).await?;
        self.sequence = kt_formats::record::batch::increment_sequence(self.sequence, count);
        self.end += i64::from(count);
        self.last_write = Instant::now();
        shared
            .wait_for(offset + i64::from(count), producer.admin.timeout())
            .await
    }
}

/// Finds the first epoch that nobody has used. The last epoch of a producer id only fences the others, before the next
/// id is used.
async fn next_epoch(producer: &mut Producer) -> Result<(i64, i16), ApiError> {
    let described = producer.admin.describe_producers(&[partition()], None).await;
    let missing = || ApiError::kafka("The broker did not report the topic's producers");
    // The error goes to a client of the registry, not to the command line.
    let with_release = |e: ApiError| match producer.admin.observer().advice() {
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
        return Ok((PRODUCER_ID, 0));
    };
    match i16::try_from(epoch + 1) {
        Ok(next) if next < i16::MAX => Ok((id, next)),
        _ => {
            producer.write(&noop(id, i16::MAX, None)).await?;
            Ok((id + 1, 0))
        }
    }
}

fn batch(producer_id: i64, producer_epoch: i16, base_sequence: i32) -> RecordBatchBuilder {
    RecordBatchBuilder::new(BatchOptions {
        producer_id,
        producer_epoch,
        base_sequence,
        ..BatchOptions::default()
    })
}

fn noop(producer_id: i64, epoch: i16, writer: Option<&Writer>) -> Bytes {
    let mut batch = batch(producer_id, epoch, 0);
    let value = writer.map(|writer| format!("{} {}", writer.id, writer.url));
    let header = value.as_ref().map(|value| (HEADER, Some(value.as_bytes())));
    batch.append_with_headers(now_ms(), Some(NOOP_KEY), None, header.as_slice());
    batch.build()
}
