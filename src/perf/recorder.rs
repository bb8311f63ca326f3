//! Counts records and their latencies, in all and for each second.

use std::time::{Duration, Instant};

use crate::summary::{Latency, Summary, Window};
use crate::tally::Tally;

#[allow(clippy::cast_precision_loss)] // counts far below 2^52
pub fn float(n: u64) -> f64 {
    n as f64
}

/// Kafka's MB: 2^20 bytes.
pub fn megabytes(bytes: u64) -> f64 {
    float(bytes) / (1024.0 * 1024.0)
}

/// A longer test merges its windows in pairs, so that its memory stays bounded. With windows of a second, this is
/// four hours.
const MAX_WINDOWS: usize = 14_400;

/// A window, and what only some recorders keep of it.
#[derive(Clone, Debug)]
pub(crate) struct Interval {
    pub window: Window,
    pub latency: Option<Box<Latency>>,
}

impl Interval {
    /// Percentiles cannot be added. The median is averaged, and the others are those of the worse part.
    fn absorb(&mut self, next: Self) {
        let window = &mut self.window;
        let other = next.window;

        if other.max_ms > window.max_ms {
            self.latency = next.latency;
        }
        window.p50_ms = match window.p50_ms.zip(other.p50_ms) {
            Some((a, b)) => {
                Some((a * float(window.records) + b * float(other.records)) / float(window.records + other.records))
            }
            None => window.p50_ms.or(other.p50_ms),
        };
        window.p99_ms = window.p99_ms.into_iter().chain(other.p99_ms).reduce(f64::max);
        window.max_ms = window.max_ms.into_iter().chain(other.max_ms).reduce(f64::max);

        window.length_ms += other.length_ms;
        window.records += other.records;
        window.bytes += other.bytes;
    }
}

#[derive(Debug)]
pub struct Recorder {
    tool: &'static str,
    started: Instant,
    started_ms: i64,
    /// Records that arrive later add their latency, so that the slowest ones are not left out, but do not count.
    ended: Option<Instant>,
    window_length: Duration,
    keeps_all_percentiles: bool,
    intervals: Vec<Interval>,
    current_start: Instant,
    current: Tally,
    total: Tally,
}

impl Recorder {
    /// Starts measuring now.
    pub fn new(tool: &'static str) -> Self {
        Self::starting_at(tool, Instant::now())
    }

    pub(crate) fn starting_at(tool: &'static str, started: Instant) -> Self {
        Self {
            tool,
            started,
            started_ms: chrono::Utc::now().timestamp_millis() - started.elapsed().as_millis() as i64,
            ended: None,
            window_length: Duration::from_secs(1),
            keeps_all_percentiles: false,
            intervals: Vec::new(),
            current_start: started,
            current: Tally::default(),
            total: Tally::default(),
        }
    }

    /// Makes the windows this long, and keeps all percentiles of each.
    pub(crate) fn with_detailed_windows(self, window_length: Duration) -> Self {
        Self {
            window_length,
            keeps_all_percentiles: true,
            ..self
        }
    }

    /// The number of records so far.
    pub fn records(&self) -> u64 {
        self.total.records
    }

    /// Counts records that were just received.
    pub fn add(&mut self, records: u64, bytes: u64) {
        self.add_at(Instant::now(), records, bytes, None);
    }

    /// Counts a record that was just acknowledged or read back, `micros` microseconds after it was sent.
    pub fn add_latency(&mut self, micros: u64, bytes: u64) {
        self.add_at(Instant::now(), 1, bytes, Some(micros));
    }

    pub(crate) fn add_at(&mut self, now: Instant, records: u64, bytes: u64, latency_us: Option<u64>) {
        if let Some(latency_us) = latency_us {
            self.total.observe(latency_us, records);
        }
        if self.ended.is_some() {
            return;
        }

        self.end_finished_windows(now);
        self.total.count(records, bytes);
        self.current.count(records, bytes);
        if let Some(latency_us) = latency_us {
            self.current.observe(latency_us, records);
        }
    }

    /// Notes how long records have waited that will never be sent. Their latency would have been longer still.
    pub(crate) fn add_abandoned(&mut self, records: u64, waited_us: u64) {
        self.total.observe(waited_us, records);
    }

    fn end_finished_windows(&mut self, now: Instant) {
        while now >= self.current_start + self.window_length {
            self.end_window(self.window_length);

            if self.intervals.len() == MAX_WINDOWS {
                self.merge_pairs();
            }
        }
    }

    fn end_window(&mut self, length: Duration) {
        let tally = std::mem::take(&mut self.current);
        let p50_ms = tally.percentile_ms(50.0);
        let window = Window {
            from_ms: (self.current_start - self.started).as_millis() as u64,
            length_ms: (length.as_millis() as u64).max(1),
            records: tally.records,
            bytes: tally.bytes,
            p50_ms,
            p99_ms: tally.percentile_ms(99.0),
            max_ms: p50_ms.is_some().then(|| tally.max_ms()),
        };

        let latency = if self.keeps_all_percentiles {
            tally.latency().map(Box::new)
        } else {
            None
        };
        self.intervals.push(Interval { window, latency });
        self.current_start += length;
    }

    fn merge_pairs(&mut self) {
        let mut halves = std::mem::take(&mut self.intervals).into_iter();

        while let Some((mut first, second)) = halves.next().zip(halves.next()) {
            first.absorb(second);
            self.intervals.push(first);
        }
        self.window_length *= 2;
    }

    /// The last window that is complete.
    pub(crate) fn last_window(&mut self, now: Instant) -> Option<&Window> {
        if self.ended.is_none() {
            self.end_finished_windows(now);
        }
        self.intervals.last().map(|interval| &interval.window)
    }

    /// Stops the clock, unless that has happened.
    pub(crate) fn stop_at(&mut self, end: Instant) {
        if self.ended.is_some() {
            return;
        }
        self.ended = Some(end);

        self.end_finished_windows(end);
        let rest = end.saturating_duration_since(self.current_start);
        self.end_window(rest);

        // A few milliseconds have too many records or too few, and would be a false last point in a chart.
        if rest < self.window_length / 2
            && self.intervals.len() > 1
            && let Some(last) = self.intervals.pop()
            && let Some(previous) = self.intervals.last_mut()
        {
            previous.absorb(last);
        }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        let end = self.ended.unwrap_or_else(Instant::now);
        end.saturating_duration_since(self.started)
            .max(Duration::from_micros(1))
    }

    pub(crate) fn total(&self) -> &Tally {
        &self.total
    }

    pub(crate) fn intervals(&self) -> &[Interval] {
        &self.intervals
    }

    /// Returns the result for this number of parallel clients. The record count does not include `failed` records.
    pub fn finish(mut self, clients: u64, failed: u64) -> Summary {
        self.stop_at(Instant::now());
        let elapsed = self.elapsed();

        Summary {
            tool: self.tool.to_owned(),
            started_ms: self.started_ms,
            duration_ms: (elapsed.as_millis() as u64).max(1),
            clients,
            records: self.total.records,
            bytes: self.total.bytes,
            failed,
            records_per_sec: float(self.total.records) / elapsed.as_secs_f64(),
            mb_per_sec: megabytes(self.total.bytes) / elapsed.as_secs_f64(),
            latency_from: None,
            rebalance_ms: None,
            latency: self.total.latency(),
            windows: self.intervals.into_iter().map(|interval| interval.window).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_match_the_recorded_latencies() {
        let mut recorder = Recorder::new("producer");
        for ms in 1..=1000 {
            recorder.add_latency(ms * 1000, 10);
        }
        let summary = recorder.finish(1, 2);
        assert_eq!((summary.records, summary.bytes, summary.failed), (1000, 10_000, 2));
        assert_eq!(summary.windows.iter().map(|w| w.records).sum::<u64>(), 1000);
        let latency = summary.latency.expect("latencies");

        // As in Kafka, the median of 1,000 is the one after the first 500.
        for (reported, real) in [
            (latency.p50_ms, 501.0),
            (latency.p99_ms, 991.0),
            (latency.p999_ms, 1000.0),
            (latency.max_ms, 1000.0),
        ] {
            assert!((reported - real).abs() / real < 0.002, "{reported} for {real}");
        }
    }

    /// A recorder with one record in each of so many intervals.
    fn recorded(interval: Duration, count: u32) -> (Recorder, Instant) {
        let start = Instant::now();
        let mut recorder = Recorder::starting_at("producer", start);

        for index in 0..count {
            recorder.add_at(start + interval * index, 1, 10, None);
        }
        (recorder, start + interval * count)
    }

    #[test]
    fn a_short_last_window_joins_the_one_before() {
        let (mut recorder, end) = recorded(Duration::from_millis(10), 203);
        recorder.stop_at(end);

        let windows = recorder.finish(1, 0).windows;
        let shapes = Vec::from_iter(windows.iter().map(|window| (window.length_ms, window.records)));
        assert_eq!(shapes, [(1000, 100), (1030, 103)]);
    }

    #[test]
    fn a_long_test_has_longer_windows_instead_of_more() {
        let (mut recorder, end) = recorded(Duration::from_secs(1), 40_000);
        recorder.stop_at(end);

        let windows = recorder.finish(1, 0).windows;
        assert_eq!(windows.len(), 10_000);
        assert!(windows.iter().all(|window| window.records == 4));
        assert_eq!(windows[9999].from_ms, 39_996_000);
    }

    #[test]
    fn a_record_after_the_end_adds_only_its_latency() {
        let (mut recorder, end) = recorded(Duration::from_millis(10), 5);
        recorder.stop_at(end);
        recorder.add_at(end + Duration::from_secs(9), 1, 10, Some(9_000_000));

        let summary = recorder.finish(1, 0);
        assert_eq!(summary.records, 5);
        assert_eq!(summary.duration_ms, 50);
        assert_eq!(summary.latency.unwrap().max_ms, 9000.0);
    }
}
