//! Reads what a cluster has: its brokers, its topics with their offsets, and the groups that read them. A [`Survey`] has
//! only facts. Plans count their losses by it, and the lag tracker adds its verdicts.
//!
//! An unknown value is `None`, never 0. A *gap* is a sentence that says what could not be read.

pub mod groups;
mod topics;

use std::collections::BTreeSet;
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::NodeInfo;
use kt_formats::TopicPartition;

pub use self::topics::{add_offsets, metadata, of_topics, offsets_of_topics, why, with_topics};
use crate::visibility::Visibility;

/// Stands for the offset where there is none, as in Kafka's protocol.
pub const NOT_COMMITTED: i64 = -1;
/// The protocol type of share groups.
pub const SHARE: &str = "share";

#[derive(Clone, Debug, Default)]
pub struct Survey {
    pub cluster_id: Option<String>,
    pub controller: Option<i32>,
    pub brokers: Vec<NodeInfo>,
    /// Sorted by name.
    pub topics: Vec<Topic>,
    /// Sorted by name.
    pub groups: Vec<SurveyedGroup>,
    pub gaps: Vec<String>,
    /// The error behind the first gap that is not caused by a missing permission.
    pub failure: Option<ApiError>,
    pub visibility: Visibility,
}

#[derive(Clone, Debug)]
pub struct Topic {
    pub name: Arc<str>,
    /// Indexed by partition number.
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
    pub rack: Option<String>,
    /// Sorted.
    pub assignment: Vec<TopicPartition>,
}

#[derive(Clone, Debug, Default)]
pub struct SurveyedGroup {
    pub name: String,
    /// `None` if the coordinator did not describe the group. `members` and `partitions` are then empty.
    pub state: Option<&'static str>,
    /// Why it did not.
    pub failure: Option<String>,
    pub protocol_type: String,
    pub assignor: String,
    pub coordinator: Option<i32>,
    pub members: Vec<Member>,
    /// The topics that its members subscribe to or are assigned.
    pub subscribed: BTreeSet<String>,
    /// Those of them that are known not to exist.
    pub missing_topics: Vec<String>,
    /// The partitions in which it has an offset or a member, sorted.
    pub partitions: Vec<GroupOffset>,
    /// Those of them whose topics ACLs hide.
    pub hidden_partitions: Vec<TopicPartition>,
}

#[derive(Clone, Debug)]
pub struct GroupOffset {
    pub partition: TopicPartition,
    /// The committed offset, or [`NOT_COMMITTED`].
    pub offset: i64,
    /// The lag of a share group, as the broker reports it.
    pub share_lag: Option<i64>,
    /// The index in [`SurveyedGroup::members`] of the member that is assigned the partition.
    pub member: Option<usize>,
}

impl SurveyedGroup {
    fn is_share(&self) -> bool {
        self.protocol_type == SHARE
    }
}

impl Survey {
    pub fn topic(&self, name: &str) -> Option<&Topic> {
        self.topics
            .binary_search_by(|topic| (*topic.name).cmp(name))
            .ok()
            .map(|index| &self.topics[index])
    }

    pub fn partition(&self, tp: &TopicPartition) -> Option<&Partition> {
        self.topic(&tp.topic)?
            .partitions
            .get(usize::try_from(tp.partition).ok()?)
    }

    fn add_gap(&mut self, gap: String, cause: &ApiError) {
        self.gaps.push(gap);
        if !cause.is_authorization() {
            self.failure.get_or_insert_with(|| cause.clone());
        }
    }

    /// Whether no group is missing from the survey, and every group was described.
    pub fn knows_all_groups(&self) -> bool {
        !self.visibility.lacks_groups && self.failure.is_none() && self.groups.iter().all(|group| group.state.is_some())
    }

    fn partition_mut(&mut self, tp: &TopicPartition) -> Option<&mut Partition> {
        let topic = self.topics.binary_search_by(|topic| topic.name.cmp(&tp.topic)).ok()?;
        self.topics[topic]
            .partitions
            .get_mut(usize::try_from(tp.partition).ok()?)
    }
}

impl Topic {
    pub fn topic_partitions(&self) -> impl Iterator<Item = TopicPartition> {
        let numbers = (0..).take(self.partitions.len());
        numbers.map(|number| TopicPartition::new(self.name.clone(), number))
    }

    /// How far the end offsets have advanced in total. `None` if any of them is unknown.
    pub fn offsets_gained_since(&self, earlier: &Self) -> Option<i64> {
        let mut gained = 0;
        for (now, then) in self.partitions.iter().zip(&earlier.partitions) {
            gained += (now.end? - then.end?).max(0);
        }
        Some(gained)
    }

    /// How many offsets its logs span. Compaction and transactions leave fewer records.
    pub fn offsets(&self) -> Option<i64> {
        self.partitions
            .iter()
            .map(|partition| Some(partition.end? - partition.start?))
            .sum()
    }

    pub fn offline(&self) -> usize {
        self.partitions
            .iter()
            .filter(|partition| partition.leader.is_none())
            .count()
    }

    pub fn under_replicated(&self) -> usize {
        self.partitions
            .iter()
            .filter(|partition| partition.leader.is_some() && partition.in_sync < partition.replicas)
            .count()
    }
}
