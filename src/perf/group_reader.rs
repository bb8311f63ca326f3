//! The client of `perf-test consumer`: a member of a consumer group.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use chrono::Local;
use kt_client::ApiError;
use kt_client::consumer::{Chunk, Event, Follower, GroupSettings, Policy, Settings, Start, Topics};
use kt_client::fetch::FetchSettings;
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use parking_lot::Mutex;

use super::metrics::{Consumed, Fetches};
use super::reading::{Client, Interval, Progress, Read};
use super::recorder::{float, megabytes};
use super::stats::java_fixed;

use crate::{Error, Result};

/// What the members of the group share.
#[derive(Debug)]
pub struct Group {
    pub topics: Vec<String>,
    /// Only if there are several members.
    pub counted: Option<Mutex<Counted>>,
    /// If the test reads to the end of the topics: the end offsets that have not been reached yet.
    pub ends: Option<Mutex<BTreeMap<TopicPartition, i64>>>,
}

impl Group {
    /// Takes note that a partition has been read up to `next`.
    fn reach(&self, partition: &TopicPartition, next: i64, progress: &Progress) {
        let Some(mut ends) = self.ends.as_ref().map(Mutex::lock) else {
            return;
        };
        if ends.get(partition).is_some_and(|end| next >= *end) {
            ends.remove(partition);
        }
        if ends.is_empty() {
            progress.complete();
        }
    }
}

/// The end of what has been counted in each partition. After a rebalance, uncommitted records are read again.
#[derive(Debug, Default)]
pub struct Counted(BTreeMap<TopicPartition, i64>);

impl Counted {
    /// Counts the records from `from` to `next`. Returns the first offset that was not counted before.
    fn claim(&mut self, partition: &TopicPartition, from: i64, next: i64) -> i64 {
        let end = self.0.entry(partition.clone()).or_default();
        let first = from.max(*end);
        *end = next.max(*end);
        first
    }
}

/// A member of the group.
#[derive(Debug)]
pub struct Reader {
    follower: Follower,
    fetches: Fetches,
    joining: Instant,
    /// From the start of the test to the first assignment of partitions.
    join: Option<Duration>,
    group: Arc<Group>,
}

impl Reader {
    /// Joins the group in `props` and subscribes to topics.
    pub fn join(props: &Properties, group: Arc<Group>) -> Result<Self, ApiError> {
        let topics = Vec::from_iter(group.topics.iter().cloned().map(Topics::Named));
        // It measures Kafka's consumer, with its sizes.
        let settings = Settings {
            fetch: FetchSettings::from_props(props),
            ..Settings::new(props).with_policy(Policy::AsKafka)
        };
        Ok(Self {
            follower: Follower::in_group(settings, &topics, GroupSettings::default())?,
            fetches: Fetches::default(),
            joining: Instant::now(),
            join: None,
            group,
        })
    }

    /// Updates the statistics with records read from a partition.
    fn note(&mut self, chunk: &Chunk, next: i64, read: Consumed) {
        let topic = &*chunk.partition().topic;
        let fetches = &mut self.fetches;
        match fetches.by_topic.get_mut(topic) {
            Some(before) => {
                before.records += read.records;
                before.bytes += read.bytes;
            }
            None => drop(fetches.by_topic.insert(topic.to_owned(), read)),
        }
        let lag = u64::try_from(chunk.high_watermark().saturating_sub(next)).unwrap_or(0);
        let (now, most) = fetches
            .lag
            .entry((topic.to_owned(), chunk.partition().partition))
            .or_default();
        (*now, *most) = (lag, lag.max(*most));
    }

    /// Counts as many of the records as are wanted. The next consumer of the group continues after them.
    fn count(&mut self, mut chunk: Chunk, progress: &mut Progress) -> Result {
        let (before, wanted) = (progress.read(), progress.remaining());
        if wanted == 0 {
            return Ok(());
        }
        if let Some(counted) = &self.group.counted {
            let offsets = chunk.offsets();
            let first = counted.lock().claim(chunk.partition(), offsets.start, offsets.end);
            chunk.skip_to(first);
        }
        let (mut read, limit) = (before, before.records.saturating_add(wanted));
        let next = chunk.visit_raw(&mut |record| {
            read.count(record);
            if read.records < limit {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        });
        let next = next.map_err(|e| Error::failed(e.to_string()))?;
        if let Some(turn) = self.follower.turn() {
            turn.advance(&chunk, next);
        }
        let Read { records, bytes } = read.since(before);
        self.note(&chunk, next, Consumed { records, bytes });
        progress.set_read(read);
        if let Some(interval) = progress.finished_interval() {
            progress.print_interval(self.line(progress, &interval), read);
        }
        self.group.reach(chunk.partition(), next, progress);
        Ok(())
    }

    /// The line of `--show-detailed-stats`.
    fn line(&self, progress: &Progress, interval: &Interval) -> String {
        let (read, elapsed) = (progress.read(), interval.started.elapsed());
        let join = self.join.filter(|_| interval.before.records == 0).unwrap_or_default();
        let time = progress.test().format.format(&Local::now());
        let columns = columns(read, read.since(interval.before), elapsed, join);
        format!("{time}, {}, {columns}", progress.index)
    }
}

/// Kafka's columns after the first two. Its rates are those of `part`, which was read in `elapsed`.
pub fn columns(read: Read, part: Read, elapsed: Duration, join: Duration) -> String {
    let (mb, records, fetch) = (megabytes(part.bytes), float(part.records), elapsed.saturating_sub(join));
    let rate = |x: f64, time: Duration| java_fixed(if time.is_zero() { 0.0 } else { x / time.as_secs_f64() }, 4);
    format!(
        "{}, {}, {}, {}, {}, {}, {}, {}",
        java_fixed(megabytes(read.bytes), 4),
        rate(mb, elapsed),
        read.records,
        rate(records, elapsed),
        join.as_millis(),
        fetch.as_millis(),
        rate(mb, fetch),
        rate(records, fetch)
    )
}

/// What a [`Reader`] leaves behind.
#[derive(Debug)]
pub struct Closed {
    pub join: Duration,
    pub fetches: Fetches,
}

impl Client for Reader {
    type Closed = Closed;

    async fn poll(&mut self, progress: &mut Progress) -> Result {
        match self.follower.next().await.map_err(|e| Error::failed(e.text()))? {
            Event::Records(chunk) if chunk.is_empty() => {}
            Event::Records(chunk) => self.count(chunk, progress)?,
            Event::Assigned(assignments) => {
                self.fetches.assigned = assignments.len();
                self.fetches
                    .rebalances
                    .add(self.joining.elapsed().as_secs_f64() * 1000.0);
                self.join.get_or_insert(progress.elapsed());
                for own in assignments {
                    if let Start::Offset(committed) = own.start {
                        self.group.reach(&own.partition, committed, progress);
                    }
                }
            }
            Event::NewPartition(change)
            | Event::NewTopic(change)
            | Event::Recreated(change)
            | Event::Deleted(change) => {
                progress.tell(&change.to_string());
            }
            Event::Gap(gap) => progress.tell(&gap.to_string()),
            Event::End => {}
        }
        Ok(())
    }

    async fn close(mut self) -> Result<Closed> {
        // Closing blocks the calling thread.
        let closed = tokio::task::spawn_blocking(move || {
            self.fetches.statistics = self.follower.statistics();
            // As in Java, a commit that fails on close is at most logged.
            let _ = self.follower.close();
            Closed {
                join: self.join.unwrap_or_default(),
                fetches: self.fetches,
            }
        });
        closed.await.map_err(|e| Error::failed(e.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_that_are_read_again_count_once() {
        let (mut counted, partition) = (Counted::default(), TopicPartition::new("t", 0));
        let fetches = [(0, 500), (0, 300), (300, 700), (700, 800)];
        let claimed = fetches.map(|(from, next)| counted.claim(&partition, from, next));
        assert_eq!(claimed, [0, 500, 500, 700]);
    }
}
