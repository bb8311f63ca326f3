//! The client of `perf-test consumer`: a member of a consumer group.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use chrono::Local;
use kt_client::consumer::Settings;
use kt_client::fetch::FetchSettings;
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use parking_lot::Mutex;

use crate::Result;
use crate::library::Library;
use crate::member::{Listener, Member, Slice};
use crate::metrics::{Consumed, Fetches};
use crate::reading::{Client, Interval, Progress, Read};
use crate::recorder::{float, megabytes};
use crate::stats::java_fixed;

/// What the members of the group share.
#[derive(Debug)]
pub struct Group {
    pub library: Library,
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
    member: Member,
    history: History,
}

/// What a member has done so far.
#[derive(Debug)]
struct History {
    fetches: Fetches,
    joining: Instant,
    /// From the start of the test to the first assignment of partitions.
    join: Option<Duration>,
    group: Arc<Group>,
}

impl Reader {
    /// Joins the group in `props` and subscribes to topics.
    ///
    /// # Errors
    /// The properties are not valid for a consumer.
    pub fn join(props: &Properties, group: Arc<Group>) -> Result<Self> {
        // It measures Kafka's consumer, with its sizes.
        let settings = Settings {
            fetch: FetchSettings::from_props(props),
            ..Settings::new(props)
        };

        Ok(Self {
            member: Member::subscribe(group.library, settings, &group.topics)?,
            history: History {
                fetches: Fetches::default(),
                joining: Instant::now(),
                join: None,
                group,
            },
        })
    }
}

/// Counts what a member reads.
struct Counter<'a> {
    history: &'a mut History,
    progress: &'a mut Progress,
}

impl Listener for Counter<'_> {
    fn wanted(&self) -> u64 {
        self.progress.remaining()
    }

    fn awaits_ends(&self) -> bool {
        self.history.group.ends.is_some()
    }

    /// Counts as many of the records as are wanted. The next consumer of the group continues after them.
    fn records(&mut self, slice: &Slice<'_>) -> Result<i64> {
        let before = self.progress.read();
        let limit = before.records.saturating_add(self.wanted());
        if limit == before.records {
            return Ok(slice.offsets.start);
        }

        let first = match &self.history.group.counted {
            Some(counted) => counted
                .lock()
                .claim(slice.partition, slice.offsets.start, slice.offsets.end),
            None => slice.offsets.start,
        };

        let mut read = before;
        let next = slice.visit(None, |record| {
            if record.offset >= first {
                read.records += 1;
                read.bytes += record.bytes();
            }
            if read.records < limit {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        })?;

        self.history.note(slice, next, read.since(before));
        self.progress.set_read(read);
        if let Some(interval) = self.progress.finished_interval() {
            let line = self.history.line(self.progress, &interval);
            self.progress.print_interval(line, read);
        }
        Ok(next)
    }

    fn assigned(&mut self, at: Instant, partitions: usize) {
        let history = &mut *self.history;
        history.fetches.assigned = partitions;
        history
            .fetches
            .rebalances
            .add((at - history.joining).as_secs_f64() * 1000.0);

        history
            .join
            .get_or_insert(self.progress.elapsed().saturating_sub(at.elapsed()));
        self.progress.start_clock(at);
    }

    fn reached(&mut self, partition: &TopicPartition, offset: i64) {
        self.history.group.reach(partition, offset, self.progress);
    }

    fn tell(&self, line: &str) {
        self.progress.tell(line);
    }
}

impl History {
    /// Updates the statistics with records read from a partition.
    fn note(&mut self, slice: &Slice<'_>, next: i64, read: Read) {
        let topic = slice.partition.topic.to_string();

        if let Some(high_watermark) = slice.high_watermark {
            let lag = u64::try_from(high_watermark.saturating_sub(next)).unwrap_or(0);
            let (current, highest) = self
                .fetches
                .lag
                .entry((topic.clone(), slice.partition.partition))
                .or_default();
            *current = lag;
            *highest = lag.max(*highest);
        }

        let consumed: &mut Consumed = self.fetches.by_topic.entry(topic).or_default();
        consumed.records += read.records;
        consumed.bytes += read.bytes;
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
        let history = &mut self.history;
        self.member.poll(&mut Counter { history, progress }).await
    }

    async fn close(self) -> Result<Closed> {
        let fetches = Fetches {
            statistics: self.member.close().await,
            ..self.history.fetches
        };

        Ok(Closed {
            join: self.history.join.unwrap_or_default(),
            fetches,
        })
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
