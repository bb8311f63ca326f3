//! Sends one record at a time, and reads it back.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_client::acked::{AckedProducer, Reports};
use kt_client::admin::Admin;
use kt_client::consumer::{Assignment, Consumer, Event, Policy, Scope, Settings, Start};
use kt_client::produce::OutgoingRecord;
use kt_client::producer::arrivals::end_offsets;
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig, record_size};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use rand::RngExt;

use crate::{Error, Host, Result};

/// What to send.
#[derive(Debug)]
pub struct Test {
    pub topic: String,
    pub records: u32,
    pub value: usize,
    /// 0: no key.
    pub key: usize,
    pub headers: usize,
    pub header_key: usize,
    /// `None`: null.
    pub header_value: Option<usize>,
    /// One more header, after those.
    pub mark: Option<(String, Vec<u8>)>,
}

/// The ends of a topic's partitions. Waits up to `patience` for a topic that is new.
///
/// # Errors
/// The cluster does not tell them.
#[boxed]
pub async fn starts(admin: &Admin, topic: &str, patience: Duration) -> Result<Vec<Assignment>> {
    let (since, mut backoff) = (Instant::now(), admin.backoff().for_polling());
    loop {
        match assignments_at_end(admin, topic).await {
            // The controller answers before the brokers know a new topic.
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION && since.elapsed() < patience => {
                backoff.wait().await
            }
            found => return found.map_err(|e| Error::failed(e.text())),
        }
    }
}

/// Returns the end offset of each partition of the topic. Waits until each has a leader.
async fn assignments_at_end(admin: &Admin, topic: &str) -> Result<Vec<Assignment>, ApiError> {
    let ends = end_offsets(admin, topic).await?.into_iter();

    Ok(ends
        .map(|(partition, end)| Assignment::new(partition, Start::Offset(end)))
        .collect())
}

/// How long to wait until a record is read back.
const POLL_TIMEOUT_MS: u64 = 60_000;

/// A record that was read back.
#[derive(Debug, PartialEq, Eq)]
struct Received {
    key: Option<Vec<u8>>,
    value: Vec<u8>,
    headers: Vec<(String, Option<Vec<u8>>)>,
}

/// The producer, and the consumer that reads its records back.
#[derive(Debug)]
pub struct Clients {
    host: Arc<dyn Host>,
    producer: AckedProducer,
    reports: Reports,
    consumer: Consumer,
    /// The producer's properties.
    props: Properties,
}

impl Clients {
    /// `props` are the producer's, and `connect` is for the consumer.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn new(
        (producer, reports): (AckedProducer, Reports),
        props: Properties,
        connect: &ConnectConfig,
        starts: Vec<Assignment>,
        host: Arc<dyn Host>,
    ) -> Result<Self> {
        let mut settings = Settings::of(connect).with_policy(Policy::AsKafka);
        settings.fetch.min_bytes = 1;
        settings.fetch.max_wait_ms = 500;
        let consumer =
            Consumer::assigned(settings, starts, Scope::Assigned, &[]).map_err(|e| Error::failed(e.text()))?;
        Ok(Self {
            host,
            producer,
            reports,
            consumer,
            props,
        })
    }

    /// The time that one record takes.
    ///
    /// # Errors
    /// It is not written, or something else is read.
    #[boxed]
    pub async fn measure(&mut self, test: &Test) -> Result<Duration> {
        let sample = Sample::new(test);
        let begin = Instant::now();
        let got = self.round_trip(&test.topic, &sample).await?;
        let elapsed = begin.elapsed();
        sample.validate(&got).map_err(Error::Failed)?;
        Ok(elapsed)
    }

    /// Sends a record, waits for the acknowledgement, then reads the topic until records arrive.
    async fn round_trip(&mut self, topic: &str, sample: &Sample) -> Result<Vec<Received>> {
        let failed = |e: &ApiError| Error::failed(e.to_string());
        let record = OutgoingRecord {
            topic,
            key: sample.key.as_deref(),
            value: Some(&sample.value),
            headers: &sample.headers,
            ..OutgoingRecord::default()
        };
        if let Some(e) = record_size::size_error(
            record_size::upper_bound(&record),
            record_size::max_request_size(&self.props),
        ) {
            return Err(failed(&e));
        }
        self.producer.send(record, 0);
        let limit = self.props.observer().wait_limit().unwrap_or(Duration::MAX);
        let Ok(report) = tokio::time::timeout(limit, self.reports.recv()).await else {
            self.producer.backlog().discard();

            let seconds = limit.as_secs();
            return Err(Error::failed(format!(
                "the cluster has acknowledged no record for {seconds} s"
            )));
        };
        match report {
            Some(report) => report.result.map_err(|e| failed(&e))?,
            None => return Err(Error::failed("the producer stopped unexpectedly")),
        };
        let deadline = tokio::time::Instant::now() + Duration::from_millis(POLL_TIMEOUT_MS);
        let mut got = Vec::new();
        while got.is_empty() {
            let Ok(next) = tokio::time::timeout_at(deadline, self.consumer.next()).await else {
                break;
            };
            let chunk = match next.map_err(|e| Error::failed(e.text()))? {
                Event::Records(chunk) => chunk,
                Event::NewPartition(change)
                | Event::NewTopic(change)
                | Event::Recreated(change)
                | Event::Deleted(change) => {
                    self.host.tell(&change.to_string());
                    continue;
                }
                Event::Gap(gap) => {
                    self.host.tell(&gap.to_string());
                    continue;
                }
                Event::Assigned(_) | Event::End => continue,
            };
            let mut each = |record: &kt_formats::record::Record<'_>| {
                got.push(Received {
                    key: record.key.map(<[u8]>::to_vec),
                    value: record.value.unwrap_or_default().to_vec(),
                    headers: (record.headers)
                        .map(|h| (String::from_utf8_lossy(h.key).into_owned(), h.value.map(<[u8]>::to_vec)))
                        .collect(),
                });
                ControlFlow::Continue(())
            };
            chunk.visit_raw(&mut each).map_err(|e| Error::failed(e.to_string()))?;
        }
        Ok(got)
    }
}

/// A record to send.
struct Sample {
    key: Option<Vec<u8>>,
    value: Vec<u8>,
    headers: Vec<(String, Option<Vec<u8>>)>,
}

impl Sample {
    /// Fills each part with one repeated letter, like Kafka.
    fn new(test: &Test) -> Self {
        let mut random = rand::rng();
        let mut bytes = |size: usize| vec![b'A' + random.random_range(0..26u8); size];
        let key = (test.key > 0).then(|| bytes(test.key));
        let value = bytes(test.value);
        let mut header = || {
            let name = String::from_utf8_lossy(&bytes(test.header_key)).into_owned();
            (name, test.header_value.map(&mut bytes))
        };

        let mut headers: Vec<_> = (0..test.headers).map(|_| header()).collect();
        headers.extend(test.mark.clone().map(|(name, value)| (name, Some(value))));

        Self { key, value, headers }
    }

    /// Checks that this record was read back, and no other.
    fn validate(&self, got: &[Received]) -> Result<(), String> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let Some(first) = got.first() else {
            return Err(format!(
                "poll() timed out before finding a result (timeout:[{POLL_TIMEOUT_MS}ms])"
            ));
        };
        if first.value != self.value {
            return Err(format!(
                "The message value read [{}] did not match the message value sent [{}]",
                text(&first.value),
                text(&self.value)
            ));
        }
        match (&self.key, &first.key) {
            (Some(_), None) => return Err("Expected message key but received null".to_owned()),
            (Some(sent), Some(read)) if sent != read => {
                return Err(format!(
                    "The message key read [{}] did not match the message key sent [{}]",
                    text(read),
                    text(sent)
                ));
            }
            (None, Some(read)) => return Err(format!("Expected null message key but received [{}]", text(read))),
            _ => {}
        }
        if !self.headers.is_empty() {
            if first.headers.is_empty() {
                return Err("Expected message headers but received none".to_owned());
            }
            for (sent, read) in self.headers.iter().zip(&first.headers) {
                if sent != read {
                    return Err(format!(
                        "The message header read [{}:{}] did not match the message header sent [{}:{}]",
                        read.0,
                        java_bytes(read.1.as_deref()),
                        sent.0,
                        java_bytes(sent.1.as_deref())
                    ));
                }
            }
            if self.headers.len() != first.headers.len() {
                return Err("Header count mismatch between sent and received messages".to_owned());
            }
        }
        if got.len() != 1 {
            return Err(format!(
                "Only one result was expected during this test. We found [{}]",
                got.len()
            ));
        }
        Ok(())
    }
}

/// Formats bytes like Java's `Arrays.toString`, where they are signed.
fn java_bytes(bytes: Option<&[u8]>) -> String {
    match bytes {
        None => "null".to_owned(),
        Some(bytes) => {
            let all: Vec<String> = bytes.iter().map(|b| b.cast_signed().to_string()).collect();
            format!("[{}]", all.join(", "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample() -> (Sample, Received) {
        let headers = vec![("H".to_owned(), Some(vec![200]))];
        let sample = Sample {
            key: Some(b"K".to_vec()),
            value: b"V".to_vec(),
            headers: headers.clone(),
        };
        let got = Received {
            key: Some(b"K".to_vec()),
            value: b"V".to_vec(),
            headers,
        };
        (sample, got)
    }

    #[test]
    fn a_changed_record_is_an_error() {
        let error = |change: fn(&mut Received)| {
            let (sample, mut got) = sample();
            change(&mut got);
            sample.validate(&[got]).unwrap_err()
        };
        assert!(error(|g| g.value = vec![]).starts_with("The message value read [] did not match"));
        assert_eq!(error(|g| g.key = None), "Expected message key but received null");
        assert_eq!(
            error(|g| g.headers.clear()),
            "Expected message headers but received none"
        );
        assert_eq!(
            error(|g| g.headers[0].1 = None),
            "The message header read [H:null] did not match the message header sent [H:[-56]]"
        );
        let (sample, got) = sample();
        assert_eq!(
            sample.validate(&[]).unwrap_err(),
            "poll() timed out before finding a result (timeout:[60000ms])"
        );
        assert_eq!(sample.validate(&[got]), Ok(()));
    }
}
