//! The time series behind the charts of topics and groups. A series gets all its memory with its first sample: one
//! ring of averages for each time range.

use std::collections::HashMap;
use std::sync::Arc;

use kt_health::lag::{Group, Report};

const SLOTS: usize = 120;
/// Each takes 1.5 KiB.
pub const MAX_SERIES: usize = 30_000;
/// A group vanishes while its coordinator is down, so its series outlive it for this long.
const GRACE_MS: i64 = 30 * 60_000;

/// Times in milliseconds, each with its value if that is known.
pub type Points = Vec<(i64, Option<f64>)>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeRange {
    Minutes,
    Hours,
    Day,
}

impl TimeRange {
    pub const ALL: [Self; 3] = [Self::Minutes, Self::Hours, Self::Day];

    pub fn ms(self) -> i64 {
        match self {
            Self::Minutes => 10 * 60_000,
            Self::Hours => 2 * 3_600_000,
            Self::Day => 24 * 3_600_000,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Metric {
    TopicRate(Arc<str>),
    GroupRate(Arc<str>),
    GroupLag(Arc<str>),
    /// Kept for each group, so that a topic's chart can omit the groups that a role cannot see.
    TopicLag {
        topic: Arc<str>,
        group: Arc<str>,
    },
}

/// An unknown value is NaN.
#[derive(Debug)]
struct Series {
    first_ms: i64,
    last_ms: i64,
    latest: f64,
    rings: Box<[[f32; SLOTS]; 3]>,
}

/// The times of one ring, which all series share.
#[derive(Debug, Default)]
struct Axis {
    /// The time of each slot's last sample.
    times: Vec<i64>,
    current: usize,
    /// How much time the samples in the current slot stand for.
    covered_ms: i64,
}

impl Axis {
    /// Returns a new sample's weight in the current slot, or `None` if the sample starts that slot.
    fn advance(&mut self, time_ms: i64, range: TimeRange) -> Option<f32> {
        let step_ms = range.ms() / SLOTS as i64;
        let Some(&previous_ms) = self.times.get(self.current) else {
            self.times = vec![i64::MIN; SLOTS];
            self.times[0] = time_ms;
            return None;
        };

        let is_same_slot = time_ms / step_ms == previous_ms / step_ms;
        if !is_same_slot {
            self.current = (self.current + 1) % SLOTS;
            self.covered_ms = 0;
        }

        let elapsed_ms = (time_ms - previous_ms).clamp(1, step_ms);
        self.times[self.current] = time_ms;
        self.covered_ms += elapsed_ms;
        is_same_slot.then(|| elapsed_ms as f32 / self.covered_ms as f32)
    }
}

#[derive(Debug, Default)]
pub struct History {
    axes: [Axis; 3],
    series: HashMap<Metric, Series>,
    now_ms: i64,
    previous: Option<Arc<Report>>,
    /// Whether the last poll had more metrics than there was room for.
    pub is_truncated: bool,
}

/// How many offsets per second a group's commits have advanced since the previous poll.
///
/// A rewind, a first commit and a jump over deleted records do not count. A reset to a later offset does, because Kafka
/// stores it like the commit of a consumer that assigns its own partitions.
fn consumption_rate(group: &Group, time_ms: i64, previous: &Report) -> Option<f64> {
    let before = previous.group(&group.name)?;
    let elapsed_ms = time_ms - previous.time_ms;
    let has_offsets = |group: &Group| group.lag().is_some() || group.partitions.iter().any(|p| p.committed().is_some());
    if elapsed_ms <= 0 || !has_offsets(before) || !has_offsets(group) {
        return None;
    }

    let advances = group.partitions.iter().filter_map(|now| {
        let index = before
            .partitions
            .binary_search_by(|p| p.partition.cmp(&now.partition))
            .ok()?;
        let log_start = previous.partition(&now.partition).and_then(|p| p.start);
        let from = before.partitions[index].committed()?.max(log_start.unwrap_or(0));

        Some(now.committed()?.saturating_sub(from).max(0) as f64)
    });
    Some(advances.sum::<f64>() * 1000.0 / elapsed_ms as f64)
}

impl History {
    /// `rates` has an entry for each topic of the report, or is empty.
    pub fn add_report(&mut self, report: &Arc<Report>, rates: &[Option<f64>]) {
        let previous = self.previous.replace(report.clone());
        let mut samples = Vec::new();
        let mut topic_lags = Vec::new();

        for group in &report.groups {
            let name: Arc<str> = group.name.as_str().into();
            let rate = previous
                .as_ref()
                .and_then(|previous| consumption_rate(group, report.time_ms, previous));
            samples.push((Metric::GroupLag(name.clone()), group.lag().map(|lag| lag as f64)));
            samples.push((Metric::GroupRate(name.clone()), rate));

            for partitions in group.partitions.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
                let metric = Metric::TopicLag {
                    topic: partitions[0].partition.topic.clone(),
                    group: name.clone(),
                };
                topic_lags.push((metric, partitions.iter().map(|p| Some(p.lag? as f64)).sum()));
            }
        }

        for (n, topic) in report.survey.topics.iter().enumerate() {
            samples.push((Metric::TopicRate(topic.name.clone()), rates.get(n).copied().flatten()));
        }

        // A group whose coordinator is silent lists no topics. Its lag in them is unknown, not gone.
        let is_silent = |name: &str| report.group(name).is_some_and(|group| group.state.is_none());
        let unknown = self
            .series
            .keys()
            .filter(|metric| matches!(metric, Metric::TopicLag { group, .. } if is_silent(group)));
        samples.extend(unknown.map(|metric| (metric.clone(), None)));

        self.add(report.time_ms, samples.into_iter().chain(topic_lags));
    }

    /// Records one poll. A poll without samples leaves a gap in every chart.
    pub fn add(&mut self, time_ms: i64, samples: impl IntoIterator<Item = (Metric, Option<f64>)>) {
        // The system clock can go back.
        let time_ms = time_ms.max(self.now_ms + 1);
        self.now_ms = time_ms;
        self.is_truncated = false;

        for (metric, value) in samples {
            if self.series.len() >= MAX_SERIES && !self.series.contains_key(&metric) {
                self.is_truncated = true;
                continue;
            }

            let series = self.series.entry(metric).or_insert_with(|| Series {
                first_ms: time_ms,
                last_ms: time_ms,
                latest: f64::NAN,
                rings: Box::new([[f32::NAN; SLOTS]; 3]),
            });
            series.last_ms = time_ms;
            series.latest = value.unwrap_or(f64::NAN);
        }

        // An outage of the whole cluster must not erase what led up to it.
        if self.series.values().any(|series| series.last_ms == time_ms) {
            let grace_ms = if self.is_truncated { 0 } else { GRACE_MS };
            self.series.retain(|_, series| time_ms - series.last_ms <= grace_ms);
        }

        for range in TimeRange::ALL {
            self.update_ring(range);
        }
    }

    fn update_ring(&mut self, range: TimeRange) {
        let axis = &mut self.axes[range as usize];
        let weight = axis.advance(self.now_ms, range);

        for series in self.series.values_mut() {
            let value = if series.last_ms == self.now_ms {
                series.latest as f32
            } else {
                f32::NAN
            };
            let average = &mut series.rings[range as usize][axis.current];

            match weight {
                Some(_) if value.is_nan() => {}
                Some(weight) if !average.is_nan() => *average += (value - *average) * weight,
                _ => *average = value,
            }
        }
    }

    /// Adds up the chosen series. A sum is unknown if one of its parts is. The last point is the latest sample.
    pub fn sum(&self, range: TimeRange, is_chosen: impl Fn(&Metric) -> bool) -> Points {
        let axis = &self.axes[range as usize];
        let mut sums = [None; SLOTS];

        for (_, series) in self.series.iter().filter(|(metric, _)| is_chosen(metric)) {
            for (slot, time_ms) in axis.times.iter().enumerate() {
                if (series.first_ms..=series.last_ms).contains(time_ms) {
                    let average = series.rings[range as usize][slot].into();
                    *sums[slot].get_or_insert(0.0) += if slot == axis.current { series.latest } else { average };
                }
            }
        }

        let known = sums.map(|sum| sum.filter(|sum: &f64| !sum.is_nan()));
        let mut points: Points = axis.times.iter().copied().zip(known).collect();
        points.retain(|(time_ms, _)| *time_ms >= self.now_ms - range.ms());
        points.sort_by_key(|(time_ms, _)| *time_ms);
        points
    }
}

#[cfg(test)]
mod tests {
    use kt_formats::TopicPartition;
    use kt_health::lag::{PartitionLag, Verdict};

    use super::*;

    fn lag(group: &str, value: Option<f64>) -> (Metric, Option<f64>) {
        (Metric::GroupLag(group.into()), value)
    }

    #[test]
    fn each_range_keeps_its_averages_after_the_rings_wrap() {
        let mut history = History::default();
        for poll in 1..=80_000 {
            history.add(poll * 2500, [lag("g", Some((poll % 2 * 10) as f64))]);
        }

        for range in TimeRange::ALL {
            let points = history.sum(range, |_| true);
            assert_eq!(points.len(), SLOTS);
            assert_eq!(points[SLOTS - 1], (history.now_ms, Some(0.0)));
            assert!(history.now_ms - points[0].0 > range.ms() * 9 / 10);
            assert!(
                points[..SLOTS - 1]
                    .iter()
                    .all(|(_, value)| (value.unwrap() - 5.0).abs() < 0.01)
            );
        }
    }

    #[test]
    fn an_unknown_part_is_a_gap_but_a_new_or_deleted_one_is_not() {
        let mut history = History::default();
        history.add(5000, [lag("a", Some(1.0))]);
        history.add(10_000, [lag("a", Some(1.0)), lag("b", Some(2.0))]);
        history.add(15_000, [lag("a", Some(1.0)), lag("b", None)]);
        history.add(20_000, []);
        history.add(25_000, [lag("a", Some(4.0))]);

        let values: Vec<_> = history
            .sum(TimeRange::Minutes, |_| true)
            .iter()
            .map(|point| point.1)
            .collect();
        assert_eq!(values, [Some(1.0), Some(3.0), None, None, Some(4.0)]);
    }

    #[test]
    fn a_group_consumes_only_while_its_offsets_advance() {
        let mut history = History::default();

        for (time_ms, offset, rate) in [
            (5000, 0, None),
            (10_000, 50, Some(10.0)),
            (15_000, 50, Some(0.0)),
            (20_000, 5, Some(0.0)),
        ] {
            let partition = PartitionLag {
                partition: TopicPartition::new("t", 0),
                offset,
                lag: None,
                lag_ms: None,
                verdict: Verdict::Ok,
                commits: Arc::default(),
                member: None,
            };
            let group = Group {
                partitions: vec![partition],
                ..Group::default()
            };
            let report = Report {
                time_ms,
                groups: vec![group],
                ..Report::default()
            };
            history.add_report(&Arc::new(report), &[]);

            let points = history.sum(TimeRange::Minutes, |metric| matches!(metric, Metric::GroupRate(_)));
            assert_eq!(points.last(), Some(&(time_ms, rate)));
        }
    }

    #[test]
    fn the_number_of_series_is_bounded() {
        let mut history = History::default();
        history.add(1, (0..=MAX_SERIES).map(|n| lag(&n.to_string(), None)));
        assert!(history.is_truncated);
        assert_eq!(history.series.len(), MAX_SERIES);

        history.add(2 * GRACE_MS, [lag("0", None)]);
        assert!(!history.is_truncated);
        assert_eq!(history.series.len(), 1);
    }
}
