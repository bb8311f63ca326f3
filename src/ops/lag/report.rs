//! What a round has found. What is not known is `None`, never 0.

use std::sync::Arc;

use kt_client::admin::NodeInfo;
use kt_formats::TopicPartition;

use super::{Commit, Verdict};

#[derive(Clone, Debug, Default)]
pub struct Report {
    pub time_ms: i64,
    pub cluster_id: Option<String>,
    pub controller: Option<i32>,
    pub brokers: Vec<NodeInfo>,
    /// Sorted by name.
    pub topics: Vec<Topic>,
    /// Sorted by name.
    pub groups: Vec<Group>,
    /// Whether the commits are samples, because `__consumer_offsets` cannot be read.
    pub is_sampled: bool,
    /// What the cluster did not tell, in a sentence each.
    pub gaps: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct Topic {
    pub name: Arc<str>,
    /// By their number.
    pub partitions: Vec<Partition>,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Partition {
    pub leader: Option<i32>,
    pub is_led_by_preferred: bool,
    pub replicas: usize,
    pub in_sync: usize,
    pub start: Option<i64>,
    pub end: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub host: String,
    pub client_id: String,
    /// Sorted.
    pub assignment: Vec<TopicPartition>,
}

#[derive(Clone, Debug, Default)]
pub struct Group {
    pub name: String,
    /// `None` if its coordinator did not answer. It then has no members or partitions here.
    pub state: Option<&'static str>,
    pub protocol_type: String,
    pub assignor: String,
    pub coordinator: Option<i32>,
    pub members: Vec<Member>,
    /// How many commits the tracker has seen.
    pub commits: u64,
    /// Those with a committed offset, sorted.
    pub partitions: Vec<PartitionLag>,
}

#[derive(Clone, Debug)]
pub struct PartitionLag {
    pub partition: TopicPartition,
    pub offset: i64,
    pub lag: Option<i64>,
    /// The age of the oldest unread record.
    pub lag_ms: Option<i64>,
    pub verdict: Verdict,
    /// The oldest first.
    pub commits: Arc<Vec<Commit>>,
    /// Its place among the group's members.
    pub member: Option<usize>,
}

impl Report {
    pub fn topic(&self, name: &str) -> Option<&Topic> {
        self.topics
            .binary_search_by(|topic| (*topic.name).cmp(name))
            .ok()
            .map(|n| &self.topics[n])
    }

    pub fn partition(&self, tp: &TopicPartition) -> Option<&Partition> {
        self.topic(&tp.topic)?
            .partitions
            .get(usize::try_from(tp.partition).ok()?)
    }

    pub(super) fn partition_mut(&mut self, tp: &TopicPartition) -> Option<&mut Partition> {
        let topic = self.topics.binary_search_by(|topic| topic.name.cmp(&tp.topic)).ok()?;
        self.topics[topic]
            .partitions
            .get_mut(usize::try_from(tp.partition).ok()?)
    }

    pub fn group(&self, name: &str) -> Option<&Group> {
        self.groups
            .binary_search_by(|group| group.name.as_str().cmp(name))
            .ok()
            .map(|n| &self.groups[n])
    }
}

impl Report {
    /// The groups, the worst first.
    pub fn by_urgency(&self) -> Vec<&Group> {
        let mut groups = Vec::from_iter(&self.groups);
        groups.sort_by_cached_key(|group| std::cmp::Reverse(group.verdict()));
        groups
    }

    /// For each topic, the offsets that it has gained in a second since an earlier report.
    pub fn rates_since(&self, earlier: &Self) -> Vec<Option<f64>> {
        let span_ms = self.time_ms - earlier.time_ms;
        let rate = |topic: &Topic| {
            let before = &earlier.topic(&topic.name).filter(|_| span_ms > 0)?.partitions;
            let gains = topic
                .partitions
                .iter()
                .zip(before)
                .map(|(now, then)| Some((now.end? - then.end?).max(0)));
            Some(gains.sum::<Option<i64>>()? as f64 * 1000.0 / span_ms as f64)
        };
        self.topics.iter().map(rate).collect()
    }
}

impl Topic {
    /// How many offsets its logs span. Compaction and transactions leave fewer records.
    pub fn offsets(&self) -> Option<i64> {
        self.partitions.iter().map(|p| Some(p.end? - p.start?)).sum()
    }

    pub fn offline(&self) -> usize {
        self.partitions.iter().filter(|p| p.leader.is_none()).count()
    }

    pub fn under_replicated(&self) -> usize {
        self.partitions
            .iter()
            .filter(|p| p.leader.is_some() && p.in_sync < p.replicas)
            .count()
    }
}

impl Group {
    pub fn verdict(&self) -> Verdict {
        match self.state {
            Some(_) => Verdict::of_all(self.partitions.iter().map(|p| p.verdict)),
            None => Verdict::Unknown,
        }
    }

    /// `None` unless that of every partition is known.
    pub fn lag(&self) -> Option<i64> {
        self.state.and(self.partitions.iter().map(|p| p.lag).sum())
    }

    /// The greatest that is known, if the lag in records is.
    pub fn lag_ms(&self) -> Option<i64> {
        match self.lag()? {
            0 => Some(0),
            _ => self
                .partitions
                .iter()
                .filter(|p| p.lag > Some(0))
                .filter_map(|p| p.lag_ms)
                .max(),
        }
    }

    /// The records that it reads in a second.
    pub fn rate(&self, now_ms: i64) -> Option<f64> {
        self.partitions
            .iter()
            .filter_map(|p| p.rate(now_ms))
            .reduce(|a, b| a + b)
    }

    /// When its last partition will have caught up. `None` if one does not.
    pub fn catch_up_ms(&self, now_ms: i64) -> Option<i64> {
        self.state?;
        self.partitions
            .iter()
            .try_fold(0, |longest, p| Some(p.catch_up_ms(now_ms)?.max(longest)))
    }

    /// What is wrong with a group's worst partition.
    pub fn reason(&self) -> Option<String> {
        if self.state.is_none() {
            return Some("its coordinator did not tell".to_owned());
        }
        let worst = self.worst()?;
        let what = match worst.verdict {
            Verdict::Ok | Verdict::Err => return None,
            Verdict::Warn => "the lag does not fall",
            Verdict::Unknown => "the end is not known",
            Verdict::Stop => "commits have stopped",
            Verdict::Stall => "the offset stands still",
            Verdict::Rewind => "the offset has gone back",
        };
        Some(format!("{}: {what} in {}", worst.verdict.name(), worst.partition))
    }

    /// The partition with the worst verdict, and of those the greatest lag.
    pub fn worst(&self) -> Option<&PartitionLag> {
        self.partitions.iter().max_by_key(|p| (p.verdict, p.lag))
    }
}

impl PartitionLag {
    /// The commits since the group last went back.
    fn run(&self) -> &[Commit] {
        let fall = self
            .commits
            .windows(2)
            .rposition(|pair| pair[1].offset < pair[0].offset);
        &self.commits[fall.map_or(0, |n| n + 1)..]
    }

    /// The records that are read in a second.
    pub fn rate(&self, now_ms: i64) -> Option<f64> {
        let (first, last) = (self.run().first()?, self.run().last()?);
        let (span, silence) = (last.time_ms - first.time_ms, now_ms - last.time_ms);
        match span {
            _ if self.verdict == Verdict::Stop => Some(0.0),
            ..=0 => None,
            // The time since the last commit counts only once the next one is overdue.
            _ => Some((last.offset - first.offset) as f64 * 1000.0 / span.max(silence) as f64),
        }
    }

    /// How long the lag takes to vanish if it goes on falling as it has. `None` if it does not fall.
    pub fn catch_up_ms(&self, now_ms: i64) -> Option<i64> {
        let lag = self.lag?;
        if lag == 0 {
            return Some(0);
        }
        let known = || {
            self.run()
                .iter()
                .filter_map(|commit| Some((commit.time_ms, commit.lag?)))
        };
        let ((began, first), (ended, last)) = (known().next()?, known().next_back()?);
        let span = (ended - began).max(now_ms - ended);
        (last < first && self.verdict < Verdict::Err).then(|| (lag as f64 * span as f64 / (first - last) as f64) as i64)
    }
}
