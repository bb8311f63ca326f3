//! The partitions and offsets to read with `--last`, `--stop-at-end`, `--from-time` or `--until-time`, which Kafka's
//! script lacks.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use chrono::Utc;

use super::options::{Start, opt};
use crate::compat::java_regex::JavaRegex;
use crate::compat::time::parse_time;
use crate::spelling::closest;
use crate::{CliError, CliResult, Opt, Parsed, Ui};
use kt_cli_base::patience;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::consume::Position;
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig, waits};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// How long to wait without `--wait` for a partition that had no leader to begin with.
const OFFLINE_LIMIT: Duration = Duration::from_secs(2);

/// The bounds given on the command line.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bounds {
    pub from_time: Option<i64>,
    pub until_time: Option<i64>,
    pub stop_at_end: bool,
}

impl Bounds {
    /// # Errors
    /// An invalid time.
    pub fn parse(options: &Parsed) -> CliResult<Self> {
        let now = Utc::now();
        let time = |option: &Opt| match options.value(option)? {
            Some(t) => parse_time(t, now)
                .map(Some)
                .map_err(|e| CliError::usage(format!("--{option}: {e}"))),
            None => Ok(None),
        };
        let (from_time, until_time) = (time(opt::FROM_TIME)?, time(opt::UNTIL_TIME)?);
        Ok(Self {
            from_time,
            until_time,
            stop_at_end: options.has(opt::STOP_AT_END) || until_time.is_some(),
        })
    }

    pub fn any(&self) -> bool {
        self.from_time.is_some() || self.stop_at_end
    }
}

async fn connect(props: &Properties) -> CliResult<Admin> {
    Ok(Admin::connect(&ConnectConfig::of_client(props)).await?)
}

/// Fails if there is no such topic or partition. Does not create the topic.
///
/// # Errors
/// See above, or the cluster does not answer.
pub async fn ensure_exists(props: &Properties, topic: &str, partition: Option<i32>) -> CliResult {
    let admin = connect(props).await?;
    let described = admin.describe_topics(&[topic.to_owned()], false).await;
    match (described.into_iter().next(), partition) {
        (Some((_, Ok(found))), Some(n)) if found.partitions.iter().all(|p| p.partition != n) => {
            let last = found.partitions.len().saturating_sub(1);
            Err(CliError::failed(format!(
                "there is no partition {n} in topic '{topic}'; the last one is {last}"
            )))
        }
        (Some((_, Err(e))), _) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
            // The list is only for the hint.
            let all = admin.list_topics(true).await.unwrap_or_default();
            let hint = closest(topic, all.iter().map(|t| t.name.as_str()));
            let hint = hint.map(|name| format!("; did you mean '{name}'?"));
            Err(CliError::failed(format!(
                "there is no topic '{topic}'{}",
                hint.unwrap_or_default()
            )))
        }
        (Some((_, Err(e))), _) => Err(e.into()),
        _ => Ok(()),
    }
}

/// The partitions to read, and a client to look up their offsets.
#[derive(Debug)]
pub struct Partitions {
    all: Vec<TopicPartition>,
    /// Those that had no leader at the start.
    offline: HashSet<TopicPartition>,
    /// Those that were taken out of `all`, by the reason.
    left_out: BTreeMap<String, Vec<TopicPartition>>,
    admin: Admin,
    isolation: IsolationLevel,
    /// How long to wait for leaders, and for those of offline partitions.
    limit: Duration,
    offline_limit: Duration,
}

impl Partitions {
    /// Finds the partitions that the options select.
    ///
    /// # Errors
    /// An unknown topic or partition, or the cluster does not answer.
    pub async fn find(props: &Properties, options: &Parsed) -> CliResult<Self> {
        let failed = |e: ApiError| CliError::failed(e.text());
        let admin = connect(props).await?;
        let topics: Vec<String> = match (options.value(opt::TOPIC)?, options.value(opt::INCLUDE)?) {
            (Some(t), _) => vec![t.to_string()],
            (None, pattern) => {
                let regex = JavaRegex::new(pattern.unwrap_or_default()).map_err(CliError::usage)?;
                let excludes = props.get("exclude.internal.topics");
                let with_internal = excludes.is_some_and(|v| v.eq_ignore_ascii_case("false"));
                let all = admin.list_topics(with_internal).await.map_err(failed)?;
                all.into_iter().map(|t| t.name).filter(|n| regex.matches(n)).collect()
            }
        };
        let only: Option<i32> = options.parsed(opt::PARTITION)?;
        let (mut all, mut offline) = (Vec::new(), HashSet::new());
        for (name, description) in admin.describe_topics(&topics, false).await {
            for p in description.map_err(failed)?.partitions {
                if only.is_none_or(|n| n == p.partition) {
                    let partition = TopicPartition::new(name.as_str(), p.partition);
                    offline.extend(p.leader.is_none().then(|| partition.clone()));
                    all.push(partition);
                }
            }
        }
        let isolation = match props.get("isolation.level") {
            Some("read_committed") => IsolationLevel::ReadCommitted,
            _ => IsolationLevel::ReadUncommitted,
        };
        Ok(Self {
            all,
            offline,
            left_out: BTreeMap::new(),
            admin,
            isolation,
            limit: patience::limit(options, props)?,
            offline_limit: patience::given(options)?.unwrap_or(OFFLINE_LIMIT),
        })
    }

    /// Asks the partition leaders for offsets. Partitions whose leader does not answer are left out from now on.
    ///
    /// # Errors
    /// A leader refuses.
    pub async fn offsets(&mut self, spec: OffsetSpec) -> CliResult<Vec<(TopicPartition, i64)>> {
        let specs = self.all.iter().map(|tp| (tp.clone(), spec));
        let (offline, led): (Vec<_>, Vec<_>) = specs.partition(|(tp, _)| self.offline.contains(tp));
        let ask = async |specs, limit| self.admin.with_timeout(limit).list_offsets(specs, self.isolation).await;
        let (led, offline) = tokio::join!(ask(&led, self.limit), ask(&offline, self.offline_limit));
        let mut offsets = Vec::new();
        for (partition, found) in led.into_iter().chain(offline) {
            match found {
                Ok(info) => offsets.push((partition, info.offset)),
                Err(e) if e.code == ErrorCode::REQUEST_TIMED_OUT => {
                    self.left_out.entry(waits::obstacle(&e)).or_default().push(partition);
                }
                Err(e) => return Err(CliError::failed(e.text())),
            }
        }
        self.all = offsets.iter().map(|(partition, _)| partition.clone()).collect();
        Ok(offsets)
    }

    /// Names the partitions that were left out, and returns their number.
    ///
    /// # Errors
    /// Stderr cannot be written.
    pub fn report_left_out(&self, ui: &mut Ui) -> CliResult<usize> {
        for (why, partitions) in &self.left_out {
            ui.print_err(&format!("leaving out {}: {why}", waits::list("partition", partitions)))?;
        }
        Ok(self.left_out.values().map(Vec::len).sum())
    }
}

/// What to read of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    pub partition: TopicPartition,
    pub start: i64,
    /// Exclusive.
    pub end: i64,
}

/// Resolves the bounds to offsets.
///
/// # Errors
/// A leader refuses.
pub async fn resolve(partitions: &mut Partitions, bounds: Bounds, start: Start) -> CliResult<Vec<Span>> {
    let ends: HashMap<_, _> = partitions.offsets(OffsetSpec::Latest).await?.into_iter().collect();
    let starts = match (bounds.from_time, start) {
        (Some(ms), _) => partitions.offsets(OffsetSpec::Timestamp(ms)).await?,
        (None, Start::Offset(n)) => partitions.all.iter().map(|tp| (tp.clone(), n)).collect(),
        // Starting at the end would print nothing, so without a start, read everything.
        (None, _) => partitions.offsets(OffsetSpec::Earliest).await?,
    };
    let span = |(partition, start): (TopicPartition, i64)| {
        let end = ends.get(&partition).copied().unwrap_or(0);
        // No record is as new as the requested time.
        let start = if start < 0 { end } else { start };
        Span { partition, start, end }
    };
    Ok(starts.into_iter().map(span).collect())
}

/// The spans that are left to read. librdkafka reports the end of a partition without its topic, so topics are read one
/// after the other.
#[derive(Debug, Default)]
pub struct Range {
    waiting: Vec<Span>,
    /// The end offsets of the current topic's unfinished partitions.
    ends: HashMap<i32, i64>,
    until_time: Option<i64>,
}

impl Range {
    pub fn new(mut spans: Vec<Span>, until_time: Option<i64>) -> Self {
        spans.retain(|span| span.start < span.end);
        Self {
            waiting: spans,
            ends: HashMap::new(),
            until_time,
        }
    }

    pub fn is_topic_finished(&self) -> bool {
        self.ends.is_empty()
    }

    /// Goes on to the next topic and returns where to start in its partitions. Returns none after the last topic.
    pub fn next_topic(&mut self) -> Vec<(TopicPartition, Position)> {
        let Some(topic) = self.waiting.first().map(|span| span.partition.topic.clone()) else {
            return Vec::new();
        };
        let is_next = |span: &Span| span.partition.topic == topic;
        let (next, later): (Vec<_>, Vec<_>) = std::mem::take(&mut self.waiting).into_iter().partition(is_next);
        self.waiting = later;
        self.ends = next.iter().map(|span| (span.partition.partition, span.end)).collect();
        next.into_iter()
            .map(|span| (span.partition, Position::Offset(span.start)))
            .collect()
    }

    /// Notes that there is nothing left to read in a partition.
    pub fn finish(&mut self, partition: i32) {
        self.ends.remove(&partition);
    }

    /// Whether a record is in range. Also notes when its partition is finished.
    pub fn includes(&mut self, partition: i32, offset: i64, time: Option<i64>) -> bool {
        let Some(end) = self.ends.get(&partition).copied() else {
            return false;
        };
        let is_late = matches!((time, self.until_time), (Some(t), Some(until)) if t >= until);
        if offset + 1 >= end || is_late {
            self.finish(partition);
        }
        offset < end && !is_late
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_are_read_one_after_the_other() {
        let span = |topic: &str, partition, start, end| Span {
            partition: TopicPartition::new(topic, partition),
            start,
            end,
        };
        let spans = vec![
            span("a", 0, 0, 2),
            span("b", 0, 5, 6),
            span("a", 1, 3, 3),
            span("a", 2, 0, 9),
        ];
        let mut range = Range::new(spans, Some(1000));
        let names = |starts: Vec<(TopicPartition, Position)>| -> Vec<String> {
            starts.iter().map(|(tp, _)| tp.to_string()).collect()
        };
        assert_eq!(names(range.next_topic()), ["a-0", "a-2"]);
        assert!(range.includes(0, 1, None));
        assert!(!range.includes(0, 2, None), "past the end");
        assert!(!range.includes(2, 0, Some(1000)), "too new");
        assert!(range.is_topic_finished());
        assert_eq!(names(range.next_topic()), ["b-0"]);
        range.finish(0);
        assert!(range.is_topic_finished() && range.next_topic().is_empty());
    }
}
