//! Reads the idle time and the failed authentications of the network threads. Each listener has its own pool of
//! threads.
//!
//! The threads are read one by one, because Kafka's `NetworkProcessorAvgIdlePercent` hides a busy listener among idle
//! ones. On a node that is also a controller, that metric covers only the controller's threads.

use std::collections::BTreeMap;

use kt_jmx::{Client, Error, ObjectName};

use super::readings::{Readings, Request, tag};

const THREADS: &str = "kafka.server:type=socket-server-metrics,listener=*,networkProcessor=*";
const ATTRIBUTES: &[&str] = &[
    "io-wait-ratio",
    "io-wait-time-ns-avg",
    "select-rate",
    "select-total",
    "failed-authentication-rate",
    "failed-authentication-total",
];

/// A listener assigns connections round-robin, so its oldest threads can stand for all.
const SAMPLED_THREADS: usize = 8;

/// The default of `metrics.sample.window.ms`, and a margin.
const WINDOW_SECONDS: f64 = 31.0;

/// The SASL and TLS handshakes that have failed on one listener. Kafka's request metrics do not count them.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct FailedAuthentications {
    pub listener: String,
    pub count: f64,
    pub per_minute: f64,
}

/// The MBeans of the sampled network threads, by listener.
pub struct Listeners {
    threads: BTreeMap<String, Vec<ObjectName>>,
}

impl Listeners {
    pub async fn find(client: &mut Client) -> Result<Self, Error> {
        let mut mbeans = client.query_names(Some(&ObjectName::parse(THREADS)?)).await?;
        mbeans.sort_by_key(|mbean| tag(mbean, "networkProcessor=").parse::<u32>().ok());

        let mut threads: BTreeMap<String, Vec<ObjectName>> = BTreeMap::new();
        for mbean in mbeans {
            let sample = threads.entry(tag(&mbean, "listener=").to_owned()).or_default();
            if sample.len() < SAMPLED_THREADS {
                sample.push(mbean);
            }
        }
        Ok(Self { threads })
    }

    pub fn requests(&self) -> Vec<Request> {
        let threads = self.threads.values().flatten();
        threads
            .map(|thread| Request {
                mbean: thread.to_string(),
                attributes: ATTRIBUTES,
            })
            .collect()
    }

    pub fn failed_authentications(&self, readings: &Readings) -> Vec<FailedAuthentications> {
        let by_listener = self.threads.iter().map(|(listener, threads)| FailedAuthentications {
            listener: listener.clone(),
            count: sum(readings, threads, "failed-authentication-total"),
            per_minute: sum(readings, threads, "failed-authentication-rate") * 60.0,
        });

        by_listener.filter(|failures| failures.per_minute > 0.0).collect()
    }

    /// The idle share of the busiest listener, or `None` if all threads are new.
    pub fn least_idle(&self, readings: &Readings) -> Option<f64> {
        let averages = self.threads.values().filter_map(|threads| {
            let shares: Vec<_> = threads
                .iter()
                .filter_map(|thread| idle(readings, thread.as_str()))
                .collect();
            (!shares.is_empty()).then(|| shares.iter().sum::<f64>() / shares.len() as f64)
        });
        averages.min_by(f64::total_cmp)
    }
}

fn sum(readings: &Readings, threads: &[ObjectName], attribute: &str) -> f64 {
    threads
        .iter()
        .filter_map(|thread| readings.number(thread.as_str(), attribute))
        .sum()
}

/// The share of time that a thread is idle, or `None` if the thread is too new. During a thread's first metrics window,
/// Kafka divides its rates by its age plus a whole window, so the thread looks busy.
fn idle(readings: &Readings, thread: &str) -> Option<f64> {
    let selects = readings.number(thread, "select-total")?;
    let mean_wait_ns = readings.number(thread, "io-wait-time-ns-avg").unwrap_or_default();

    // Kafka does not report a thread's age, so there are two indirect tests. The first recognizes an old thread that is
    // idle: a new thread cannot have waited for longer than a window in total.
    let waited_seconds = selects * mean_wait_ns / 1e9;
    let has_waited_a_window = waited_seconds > WINDOW_SECONDS;

    // The second recognizes an old thread that is busy. For a new thread, a total divided by its rate gives Kafka's
    // divisor, which is the thread's age plus a window, and so less than two windows.
    let divisor_seconds = selects / readings.number(thread, "select-rate")?;
    let is_old = has_waited_a_window || divisor_seconds > 2.0 * WINDOW_SECONDS;

    let share = readings.number(thread, "io-wait-ratio")?;
    is_old.then_some(share.min(1.0))
}
