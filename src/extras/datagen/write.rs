//! Writes a generator's records to a topic, in rounds. The next round is made while one is sent.

use std::sync::Arc;
use std::time::Duration;

use kt_client::producer::{Destination, OnRefusal, Outbox, Outgoing, Producer};
use kt_records::ends::DATAGEN_HEADER;
use tokio::time::Instant;

use crate::{Generator, Result, invalid};

const ROUND_RECORDS: u64 = 20_000;
const ROUND_BYTES: usize = 4 << 20;

/// How many records are due, and when.
#[derive(Debug)]
pub struct Pace {
    count: Option<u64>,
    /// In a second.
    rate: Option<f64>,
    start: Instant,
    pub made: u64,
}

impl Pace {
    pub fn new(count: Option<u64>, rate: Option<f64>) -> Self {
        Self {
            count,
            rate,
            start: Instant::now(),
            made: 0,
        }
    }

    /// Waits until records are due, and returns their number. 0 is the end.
    pub async fn due(&self) -> u64 {
        let left = self
            .count
            .map_or(u64::MAX, |count| count - self.made)
            .min(ROUND_RECORDS);
        let Some(rate) = self.rate.filter(|_| left > 0) else {
            return left;
        };
        tokio::time::sleep_until(self.start + Duration::from_secs_f64(self.made as f64 / rate)).await;
        ((self.start.elapsed().as_secs_f64() * rate) as u64 + 1)
            .saturating_sub(self.made)
            .clamp(1, left)
    }
}

fn fill(generator: &mut Generator, outbox: &mut Outbox, to: &Destination, most: u64) -> Result<u64> {
    let (mut count, mut bytes) = (0, 0);
    while count < most && bytes < ROUND_BYTES {
        let made = generator.make()?;
        let headers = made.headers().chain([(DATAGEN_HEADER, &[][..])]);
        let headers: Vec<_> = headers.map(|(name, value)| (name, Some(value))).collect();
        outbox.add(
            to,
            &Outgoing {
                timestamp: Some(made.timestamp),
                headers: &headers,
                ..Outgoing::new(made.key, made.value)
            },
        )?;
        bytes += made.key.map_or(0, <[u8]>::len) + made.value.map_or(0, <[u8]>::len);
        count += 1;
    }
    Ok(count)
}

/// Tells `written` of all records that the cluster has acknowledged. Returns the generator, which can go on.
///
/// # Errors
/// A record cannot be made or written.
pub async fn write(
    mut generator: Generator,
    producer: &mut Producer,
    topic: &Arc<str>,
    mut pace: Pace,
    written: impl Fn(u64),
) -> Result<Generator> {
    let mut ready = producer.outbox();
    loop {
        let (mut next, to) = (producer.outbox(), producer.destination(topic, None).await?);
        let making = async {
            let due = pace.due().await;
            let make = move || fill(&mut generator, &mut next, &to, due).map(|count| (generator, next, count));
            Ok(tokio::task::spawn_blocking(make).await)
        };
        let sending = async {
            let receipts = producer.write(ready, OnRefusal::Stop, None).await;
            written(
                receipts
                    .iter()
                    .filter(|receipt| receipt.result.is_ok())
                    .map(|receipt| receipt.records.len() as u64)
                    .sum(),
            );
            receipts.into_iter().try_for_each(|receipt| receipt.result.map(drop))
        };
        let (made, ()) = tokio::try_join!(making, sending)?;
        let count;
        (generator, ready, count) = made.map_err(invalid)??;
        if count == 0 {
            return Ok(generator);
        }
        pace.made += count;
    }
}
