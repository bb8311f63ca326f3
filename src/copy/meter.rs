//! What a running copy or mirror shows to Prometheus. What is not known has no sample.

use std::collections::BTreeMap;
use std::convert::Infallible;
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

/// How often the source is asked for its ends. What was fetched does not tell them while the target holds up reading.
const INTERVAL: Duration = Duration::from_secs(2);
const ANSWER_LIMIT: Duration = Duration::from_secs(5);

/// The figures of one copy, or of one flow of a mirror.
#[derive(Clone, Debug, Default)]
pub struct Gauge(Arc<Mutex<Figures>>);

#[derive(Debug, Default)]
struct Figures {
    is_shown: bool,
    partitions: BTreeMap<TopicPartition, Lag>,
    counts: BTreeMap<Arc<str>, Count>,
    errors: usize,
    is_source_up: Option<bool>,
    complete_ms: Option<i64>,
}

#[derive(Debug, Default)]
struct Lag {
    next: Option<i64>,
    end: Option<i64>,
    /// That of the last record that was copied.
    timestamp: Option<i64>,
    /// An end that is not reached yet.
    goal: Option<Goal>,
    /// All that the partition had at this time is copied.
    reached_ms: Option<i64>,
}

#[derive(Clone, Copy, Debug)]
struct Goal {
    end: i64,
    seen_ms: i64,
}

impl Lag {
    fn settle(&mut self) {
        if let Some(goal) = self.goal.take_if(|goal| self.next >= Some(goal.end)) {
            self.reached_ms = Some(goal.seen_ms);
        }
    }

    fn records(&self) -> Option<i64> {
        Some((self.end? - self.next?).max(0))
    }

    /// The oldest record that is not copied yet is no older.
    fn ms(&self, now: i64) -> Option<i64> {
        match self.records()? {
            0 => Some(0),
            _ => Some((now - self.timestamp.filter(|ms| *ms <= now).max(self.reached_ms)?).max(0)),
        }
    }
}

impl Gauge {
    pub(crate) fn is_shown(&self) -> bool {
        self.0.lock().is_shown
    }

    /// Sets the partitions, with the offsets that are known to be left. An empty range says only where reading starts.
    pub(crate) fn assign(&self, partitions: impl IntoIterator<Item = (TopicPartition, Option<Range<i64>>)>) {
        let figures = &mut *self.0.lock();
        figures.partitions.clear();
        for (partition, offsets) in partitions {
            let next = offsets.as_ref().map(|offsets| offsets.start);
            let end = offsets.filter(|offsets| !offsets.is_empty()).map(|offsets| offsets.end);
            figures.counts.entry(partition.topic.clone()).or_default();
            figures.partitions.insert(
                partition,
                Lag {
                    next,
                    end,
                    ..Lag::default()
                },
            );
        }
    }

    /// Stops waiting for a topic that was deleted, so that the recovery point of the others moves on.
    pub(crate) fn remove_topic(&self, topic: &str) {
        self.0
            .lock()
            .partitions
            .retain(|partition, _| *partition.topic != *topic);
    }

    pub(crate) fn has_partition(&self, partition: &TopicPartition) -> bool {
        self.0.lock().partitions.contains_key(partition)
    }

    pub(crate) fn advance(&self, partition: &TopicPartition, next: i64, written: Count, timestamp: Option<i64>) {
        let figures = &mut *self.0.lock();
        let count = figures.counts.entry(partition.topic.clone()).or_default();
        count.records += written.records;
        count.bytes += written.bytes;
        if let Some(lag) = figures.partitions.get_mut(partition) {
            (lag.next, lag.timestamp) = (Some(next), timestamp.or(lag.timestamp));
            lag.settle();
        }
    }

    pub fn count_errors(&self, count: usize) {
        self.0.lock().errors += count;
    }

    /// All that the source had at this time has been handed to the target.
    pub(crate) fn reached_ms(&self) -> Option<i64> {
        self.0
            .lock()
            .partitions
            .values()
            .map(|lag| lag.reached_ms)
            .min()
            .flatten()
    }

    /// All that the source had at this time is stored for good.
    pub(crate) fn complete(&self, ms: Option<i64>) {
        let figures = &mut *self.0.lock();
        figures.complete_ms = figures.complete_ms.max(ms);
    }

    /// Asks the source for its ends, and waits until it is time to ask again. Records behind an open transaction are lag.
    pub(crate) async fn sample(&self, source: &Admin) {
        let asked = Vec::from_iter(
            self.0
                .lock()
                .partitions
                .keys()
                .map(|partition| (partition.clone(), OffsetSpec::Latest)),
        );
        let seen_ms = now_ms();
        let ends = source
            .with_timeout(ANSWER_LIMIT)
            .list_offsets(&asked, IsolationLevel::ReadUncommitted)
            .await;

        // A cluster that says that a topic does not exist is up.
        let has_responded = |end: &Result<_, ApiError>| match end {
            Ok(_) => true,
            Err(e) => e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        };
        self.0.lock().is_source_up = (!ends.is_empty()).then(|| ends.iter().all(|(_, end)| has_responded(end)));

        for (partition, end) in ends {
            if let Some(lag) = self.0.lock().partitions.get_mut(&partition) {
                lag.end = end.ok().map(|end| end.offset);
                lag.goal = lag.goal.or(lag.end.map(|end| Goal { end, seen_ms }));
                lag.settle();
            }
        }
        tokio::time::sleep(INTERVAL).await;
    }

    /// The ends of a backup do not move.
    pub(crate) async fn watch(&self, source: Option<&Admin>) -> Infallible {
        let Some(source) = source else {
            return std::future::pending().await;
        };
        loop {
            self.sample(source).await;
        }
    }
}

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
        let (figures, flow) = (gauge.0.lock(), ("flow", Text(name)));
        for (partition, lag) in &figures.partitions {
            let labels = [
                flow,
                ("topic", Text(&partition.topic)),
                ("partition", Number(partition.partition.into())),
            ];
            lag_records.add(&labels, lag.records());
            lag_seconds.add_seconds(&labels, lag.ms(now));
        }
        for (topic, count) in &figures.counts {
            records.add(&[flow, ("topic", Text(topic))], count.records);
            bytes.add(&[flow, ("topic", Text(topic))], i64::try_from(count.bytes).ok());
        }
        errors.add(&[flow], i64::try_from(figures.errors).ok());
        up.add(&[flow], figures.is_source_up.map(i64::from));
        age.add_seconds(&[flow], figures.complete_ms.map(|ms| (now - ms).max(0)));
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
    /// Each gauge comes with the value of its label `flow`.
    ///
    /// # Errors
    /// The address cannot be bound.
    pub async fn start(host: &str, port: u16, flows: Vec<(String, Gauge)>) -> std::io::Result<Self> {
        let listener = TcpListener::bind((host, port)).await?;
        let (address, mut server) = (listener.local_addr()?, JoinSet::new());
        flows.iter().for_each(|(_, gauge)| gauge.0.lock().is_shown = true);
        let page = move || {
            std::future::ready((
                [(CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")],
                render(&flows, now_ms()),
            ))
        };
        let router = axum::Router::new().route("/metrics", axum::routing::get(page));
        server.spawn(kt_http::Server::new(listener, host)?.serve(router, std::future::pending()));
        Ok(Self {
            address,
            _server: server,
        })
    }
}
