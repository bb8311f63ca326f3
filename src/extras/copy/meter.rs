//! The Prometheus metrics of a running copy or mirror.
//!
//! The copy reports its progress to a [`Gauge`], which also polls the source's end offsets to compute the lag. A
//! [`Meter`] serves the gauges over HTTP. A value that is unknown has no sample, rather than a sample of zero.
//!
//! The lag in time comes from end offsets. If a poll at 12:00:00 finds the end at 500, and the copy later passes 500,
//! then everything that the partition had at 12:00:00 has been copied.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use axum::http::header::CONTENT_TYPE;
use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_http::exposition::Family;
use kt_http::exposition::Label::{Number, Text};
use kt_java::lang::now_ms;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::transfer::read_loop::Count;

/// How often the source's end offsets are polled. Fetch responses cannot supply them, because fetching pauses while the
/// target is slow.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
const POLL_TIMEOUT: Duration = Duration::from_secs(5);

/// The metrics of one copy, or of one flow of a mirror. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Gauge(Arc<Mutex<Metrics>>);

#[derive(Debug, Default)]
struct Metrics {
    /// Whether a [`Meter`] serves these metrics.
    is_shown: bool,
    partitions: BTreeMap<TopicPartition, PartitionProgress>,
    counts: BTreeMap<Arc<str>, Count>,
    errors: usize,
    is_source_up: Option<bool>,
    /// Every record that the source had at this time is stored durably.
    complete_ms: Option<i64>,
}

/// The progress in one partition.
#[derive(Debug, Default)]
struct PartitionProgress {
    /// The next offset of the source to copy.
    next: Option<i64>,
    /// The source's end offset at the last poll.
    end: Option<i64>,
    /// The timestamp of the last record that was copied.
    timestamp: Option<i64>,
    /// An end offset from an earlier poll that the copy has not reached yet.
    pending_end: Option<PolledEnd>,
    /// Every record that the partition had at this time has been copied.
    reached_ms: Option<i64>,
}

/// An end offset, and when it was polled. Reaching that offset proves that the copy is complete up to that time.
#[derive(Clone, Copy, Debug)]
struct PolledEnd {
    end: i64,
    polled_ms: i64,
}

impl PartitionProgress {
    /// Advances `reached_ms` if the copy has reached the pending end, which makes room for the next one.
    fn settle_pending_end(&mut self) {
        // `None` is less than any `Some`, so no end is reached while `next` is unknown.
        let reached = self.pending_end.take_if(|polled| self.next >= Some(polled.end));
        if let Some(pending_end) = reached {
            self.reached_ms = Some(pending_end.polled_ms);
        }
    }

    fn lag_records(&self) -> Option<i64> {
        Some((self.end? - self.next?).max(0))
    }

    /// An upper bound for the age of the oldest record that is not copied yet.
    fn lag_ms(&self, now: i64) -> Option<i64> {
        if self.lag_records()? == 0 {
            return Some(0);
        }

        // A timestamp in the future says nothing about the lag.
        let last_timestamp = self.timestamp.filter(|ms| *ms <= now);
        // The later of the two times counts. If one of them is `None`, `max` returns the other.
        let copied_until = last_timestamp.max(self.reached_ms)?;
        Some((now - copied_until).max(0))
    }
}

impl Gauge {
    pub(crate) fn is_shown(&self) -> bool {
        self.0.lock().is_shown
    }

    /// Replaces the partitions. Each comes with the offsets that are left to copy, if they are known. An empty range
    /// only says where reading starts.
    pub(crate) fn assign(&self, partitions: impl IntoIterator<Item = (TopicPartition, Option<Range<i64>>)>) {
        let metrics = &mut *self.0.lock();
        metrics.partitions.clear();
        for (partition, offsets) in partitions {
            let next = offsets.as_ref().map(|offsets| offsets.start);
            let end = offsets.filter(|offsets| !offsets.is_empty()).map(|offsets| offsets.end);
            metrics.counts.entry(partition.topic.clone()).or_default();
            metrics.partitions.insert(
                partition,
                PartitionProgress {
                    next,
                    end,
                    ..PartitionProgress::default()
                },
            );
        }
    }

    /// Stops waiting for a topic that was deleted, so that the time up to which the copy is complete can advance.
    pub(crate) fn remove_topic(&self, topic: &str) {
        self.0
            .lock()
            .partitions
            .retain(|partition, _| *partition.topic != *topic);
    }

    pub(crate) fn has_partition(&self, partition: &TopicPartition) -> bool {
        self.0.lock().partitions.contains_key(partition)
    }

    /// Records that a partition has been copied up to the offset `next`.
    pub(crate) fn advance(&self, partition: &TopicPartition, next: i64, written: Count, timestamp: Option<i64>) {
        let metrics = &mut *self.0.lock();
        let count = metrics.counts.entry(partition.topic.clone()).or_default();
        count.records += written.records;
        count.bytes += written.bytes;

        if let Some(progress) = metrics.partitions.get_mut(partition) {
            progress.next = Some(next);
            progress.timestamp = timestamp.or(progress.timestamp);
            progress.settle_pending_end();
        }
    }

    pub fn count_errors(&self, count: usize) {
        self.0.lock().errors += count;
    }

    /// Returns the time up to which all records of the source have been handed to the target. That is the minimum over
    /// the partitions, and `None` as long as any of them has not reached a polled end offset.
    pub(crate) fn reached_ms(&self) -> Option<i64> {
        self.0
            .lock()
            .partitions
            .values()
            .map(|progress| progress.reached_ms)
            .min()
            .flatten()
    }

    /// Records that every record that the source had at this time is stored durably. An earlier time, or `None`,
    /// changes nothing.
    pub(crate) fn complete(&self, ms: Option<i64>) {
        let metrics = &mut *self.0.lock();
        metrics.complete_ms = metrics.complete_ms.max(ms);
    }

    /// Polls the source's end offsets once, and then sleeps until the next poll is due. It reads high watermarks, so
    /// records behind an open transaction count as lag.
    pub(crate) async fn sample(&self, source: &Admin) {
        let requests: Vec<_> = self
            .0
            .lock()
            .partitions
            .keys()
            .map(|partition| (partition.clone(), OffsetSpec::Latest))
            .collect();
        let polled_ms = now_ms();
        let ends = source
            .with_timeout(POLL_TIMEOUT)
            .list_offsets(&requests, IsolationLevel::ReadUncommitted)
            .await;

        // A cluster that says that a topic does not exist is up.
        let has_responded = |end: &Result<_, ApiError>| match end {
            Ok(_) => true,
            Err(e) => e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        };
        let is_up = ends.iter().all(|(_, end)| has_responded(end));
        self.0.lock().is_source_up = if ends.is_empty() { None } else { Some(is_up) };

        for (partition, end) in ends {
            if let Some(progress) = self.0.lock().partitions.get_mut(&partition) {
                progress.end = end.ok().map(|end| end.offset);
                // A pending end stays until it is reached. If every poll replaced it, a copy that always lags a little
                // would never reach one.
                if progress.pending_end.is_none() {
                    progress.pending_end = progress.end.map(|end| PolledEnd { end, polled_ms });
                }
                progress.settle_pending_end();
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }

    /// Polls the source forever. A backup has no `Admin`, and needs no polling, because its end offsets do not move.
    pub(crate) async fn watch(&self, source: Option<&Admin>) -> ! {
        let Some(source) = source else {
            std::future::pending::<!>().await;
        };
        loop {
            self.sample(source).await;
        }
    }
}

/// Formats the metrics of all flows in the Prometheus text format.
fn render(flows: &[(String, Gauge)], now: i64) -> String {
    let mut families = [
        Family::new("kt_copy_lag_records", "Offsets of the source that are not copied yet."),
        Family::new(
            "kt_copy_lag_seconds",
            "How long the oldest of them has waited, at most.",
        ),
        Family::counter("kt_copy_records_total", "Records that were written."),
        Family::counter("kt_copy_bytes_total", "The size of their batches."),
        Family::counter(
            "kt_copy_errors_total",
            "Losses, and work that has failed. The log names them.",
        ),
        Family::new("kt_copy_source_up", "Whether all leaders of the source respond."),
        Family::new(
            "kt_copy_last_complete_age_seconds",
            "Every source record older than this has been copied, or reported as lost.",
        ),
    ];
    let [lag_records, lag_seconds, records, bytes, errors, up, age] = &mut families;

    for (name, gauge) in flows {
        let metrics = gauge.0.lock();
        let flow = ("flow", Text(name));

        for (partition, progress) in &metrics.partitions {
            let labels = [
                flow,
                ("topic", Text(&partition.topic)),
                ("partition", Number(partition.partition.into())),
            ];
            lag_records.add(&labels, progress.lag_records());
            lag_seconds.add_seconds(&labels, progress.lag_ms(now));
        }

        for (topic, count) in &metrics.counts {
            records.add(&[flow, ("topic", Text(topic))], count.records);
            bytes.add(&[flow, ("topic", Text(topic))], i64::try_from(count.bytes).ok());
        }

        errors.add(&[flow], i64::try_from(metrics.errors).ok());
        up.add(&[flow], metrics.is_source_up.map(i64::from));
        age.add_seconds(&[flow], metrics.complete_ms.map(|ms| (now - ms).max(0)));
    }
    families.map(Family::into_text).concat()
}

/// Serves `/metrics` until it is dropped.
#[derive(Debug)]
pub struct Meter {
    pub address: SocketAddr,
    _server: JoinSet<()>,
}

impl Meter {
    /// Starts the HTTP server. Each gauge comes with the value for its `flow` label.
    ///
    /// # Errors
    /// The address cannot be bound.
    pub async fn start(host: &str, port: u16, flows: Vec<(String, Gauge)>) -> std::io::Result<Self> {
        let listener = TcpListener::bind((host, port)).await?;
        let address = listener.local_addr()?;

        for (_, gauge) in &flows {
            gauge.0.lock().is_shown = true;
        }

        let page = move || {
            std::future::ready((
                [(CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")],
                render(&flows, now_ms()),
            ))
        };
        let router = axum::Router::new().route("/metrics", axum::routing::get(page));

        let mut server = JoinSet::new();
        server.spawn(kt_http::Server::new(listener, host)?.serve(router, std::future::pending()));
        Ok(Self {
            address,
            _server: server,
        })
    }
}
