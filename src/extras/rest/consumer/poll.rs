//! A request for records. It first waits and moves no position, so a client that hangs up meanwhile loses nothing.

use std::fmt::Write as _;
use std::ops::ControlFlow;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kt_client::consumer::{Chunk, Start};
use kt_formats::TopicPartition;
use kt_formats::record::{Header, Record};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep_until};

use super::{Held, Instance};
use crate::Proxy;
use crate::failure::{Failure, Result, WRONG_STATE, blocking};
use crate::format::{Format, Part};
use crate::schemas::Schemas;

/// With this much at hand, waiting for more gains nothing.
const PLENTY_BYTES: usize = 1 << 20;
/// Records without keys and values count for nothing, so their number is limited, too.
const MAX_RECORDS: usize = 100_000;

/// Returns a JSON array of the next records, once `time` has passed or there are enough of them.
pub async fn poll(proxy: &Proxy, mut held: Held, time: Duration, max_bytes: usize) -> Result<String> {
    let deadline = Instant::now() + time;
    if !held.has_source() {
        let why = "The instance has neither a subscription nor an assignment.";
        return Err(Failure::new(WRONG_STATE, why));
    }
    let enough = held
        .settings
        .min_bytes
        .unwrap_or(usize::MAX)
        .min(max_bytes)
        .clamp(1, PLENTY_BYTES);
    let closing = held.closing();
    let wait = async {
        held.catch_up().await?;
        held.commit_if_due().await;
        while held.buffer.iter().map(Chunk::size_in_bytes).sum::<usize>() < enough {
            tokio::select! {
                biased;
                received = held.receive() => received?,
                () = sleep_until(deadline) => break,
            }
        }
        Ok::<_, Failure>(())
    };
    tokio::select! {
        waited = wait => waited?,
        () = closing => return Ok("[]".to_owned()),
        () = proxy.stopping() => return Ok("[]".to_owned()),
    }
    let mut answer = Answer {
        format: held.settings.format,
        key_format: held.settings.key_format,
        has_headers: held.settings.has_headers,
        schemas: proxy.schemas.clone(),
        json: "[".to_owned(),
        records: 0,
        bytes_left: max_bytes,
    };
    // The registry's client blocks.
    blocking(move || match answer.fill(&mut held) {
        // After other records, a failure has to wait for the next request.
        Err(failure) if answer.records == 0 => Err(failure),
        _ => Ok(answer.json + "]"),
    })
    .await
}

struct Answer {
    format: Format,
    key_format: Format,
    has_headers: bool,
    schemas: Schemas,
    json: String,
    records: usize,
    bytes_left: usize,
}

impl Answer {
    /// Takes records from the buffer, and moves the positions past them. Stops before a record that cannot be read.
    fn fill(&mut self, instance: &mut Instance) -> Result<()> {
        // Without a turn, the records may belong to another member by now.
        let Some((consumer, turn)) = instance.consumer.as_ref().and_then(|own| Some((own, own.turn()?))) else {
            return Ok(());
        };
        while let Some(chunk) = instance.buffer.front_mut() {
            let (mut next, mut stop) = (chunk.offsets().start, None);
            let read = chunk.visit_raw(&mut |record| {
                match self.add(chunk.partition(), record) {
                    Ok(true) => next = record.offset.saturating_add(1),
                    other => stop = Some(other.map(drop)),
                }
                match stop {
                    Some(_) => ControlFlow::Break(()),
                    None => ControlFlow::Continue(()),
                }
            });
            match read {
                Ok(end) if stop.is_none() => next = end,
                Ok(_) => {}
                Err(e) => stop = Some(Err(e.into())),
            }
            chunk.skip_to(next);
            turn.advance(chunk, next);
            if consumer.is_current(chunk) {
                instance
                    .positions
                    .insert(chunk.partition().clone(), Some(Start::Offset(next)));
            }
            match stop {
                Some(result) => return result,
                None => drop(instance.buffer.pop_front()),
            }
        }
        Ok(())
    }

    /// Returns whether there was room for the record. There is always room for one.
    fn add(&mut self, partition: &TopicPartition, record: &Record<'_>) -> Result<bool> {
        let headers = record
            .headers
            .filter(|_| self.has_headers)
            .flat_map(|header| [Some(header.key), header.value]);
        let bytes = headers
            .chain([record.key, record.value])
            .flatten()
            .map(<[u8]>::len)
            .sum();
        if self.records > 0 && (bytes > self.bytes_left || self.records == MAX_RECORDS) {
            return Ok(false);
        }
        let start = self.json.len();
        self.print(partition, record)
            .inspect_err(|_| self.json.truncate(start))?;
        self.records += 1;
        self.bytes_left = self.bytes_left.saturating_sub(bytes);
        Ok(true)
    }

    fn print(&mut self, partition: &TopicPartition, record: &Record<'_>) -> Result<()> {
        let (topic, number, offset) = (&partition.topic, partition.partition, record.offset);
        // Names of topics need no escapes, and writing to a string cannot fail.
        let comma = if self.records == 0 { "" } else { "," };
        let _ = write!(self.json, r#"{comma}{{"topic":"{topic}""#);
        for (part, format, data) in [
            (Part::Key, self.key_format, record.key),
            (Part::Value, self.format, record.value),
        ] {
            let _ = write!(self.json, r#","{part}":"#);
            let printed = match data {
                None => {
                    self.json.push_str("null");
                    Ok(())
                }
                Some(_) if format.has_schema() => {
                    let json = self.schemas.json(topic, part, record);
                    json.map(|json| self.json.push_str(&json))
                }
                Some(data) => format.print(data, &mut self.json),
            };
            printed.map_err(|failure| {
                let format = format.name();
                failure.at(format!(
                    "{part} deserialization error for format {format} in {partition} at offset {offset} (seek to \
                     {} to skip the record)",
                    offset.saturating_add(1)
                ))
            })?;
        }
        // As v3 takes them.
        let header = |Header { key, value }| json!({"name": String::from_utf8_lossy(key), "value": value.map(|bytes| STANDARD.encode(bytes))});
        if self.has_headers {
            let _ = write!(
                self.json,
                r#","headers":{}"#,
                Value::from_iter(record.headers.map(header))
            );
        }
        let timestamp = record.timestamp;
        let _ = write!(
            self.json,
            r#","partition":{number},"offset":{offset},"timestamp":{timestamp}}}"#
        );
        Ok(())
    }
}
