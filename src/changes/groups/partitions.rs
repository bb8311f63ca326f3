//! The partitions that topic arguments name: `topic`, or `topic:0,1`.

use std::collections::{HashMap, HashSet};

use kt_client::ApiError;
use kt_client::admin::{Admin, TopicDescription};
use kt_common::command::Command;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use kt_java::hash::hash_map_order;

use super::Lookups;
use crate::operations::Error;

/// The topics whose offsets change.
#[derive(Clone, Debug)]
pub enum Topics {
    /// Those in which the group has offsets. For a streams group, only its input topics.
    All,
    /// Each is `topic` or `topic:0,1`.
    Named(Vec<String>),
    /// Only a reset from a file or another group can do without topics.
    Unspecified,
}

impl Topics {
    /// The named topics, without their partitions.
    pub fn names(&self) -> Vec<&str> {
        match self {
            Self::Named(arguments) => arguments.iter().filter_map(|topic| topic.split(':').next()).collect(),
            Self::All | Self::Unspecified => Vec::new(),
        }
    }

    /// Tells whether a partition may be among these topics, without a request.
    pub(super) fn to_filter(&self) -> Result<impl Fn(&TopicPartition) -> bool + use<>, TopicArgumentError> {
        let allows_all = !matches!(self, Self::Named(_));
        let (partitions, topics) = match self {
            Self::Named(arguments) => split(arguments)?,
            Self::All | Self::Unspecified => Default::default(),
        };

        let partitions: HashSet<TopicPartition> = partitions.into_iter().collect();
        let topics: HashSet<String> = topics.into_iter().collect();
        Ok(move |partition: &TopicPartition| {
            allows_all || partitions.contains(partition) || topics.contains(&*partition.topic)
        })
    }

    pub(super) fn add_to(&self, command: Command) -> Command {
        match self {
            Self::All => command.flag("all-topics"),
            Self::Named(arguments) => command.options("topic", arguments),
            Self::Unspecified => command,
        }
    }
}

/// These are worded as in Kafka.
#[derive(Debug, thiserror::Error)]
pub enum TopicArgumentError {
    #[error("Invalid topic arg '{0}', expected topic name and partitions")]
    Form(String),
    #[error("Invalid partition '{partition}' specified in topic arg '{argument}''")]
    Partition { argument: String, partition: String },
}

/// Kafka's `parseTopicsWithPartitions`: `topic:0,1`.
pub fn topic_with_partitions(argument: &str) -> Result<Vec<TopicPartition>, TopicArgumentError> {
    // Java's split drops empty strings at the end.
    let parts: Vec<&str> = argument.trim_end_matches(':').split(':').collect();
    let [topic, partitions] = parts.as_slice() else {
        return Err(TopicArgumentError::Form(argument.to_owned()));
    };

    let parse = |text: &str| match text.strip_prefix('+').unwrap_or(text).parse() {
        Ok(number) => Ok(TopicPartition::new(*topic, number)),
        Err(_) => Err(TopicArgumentError::Partition {
            argument: argument.to_owned(),
            partition: text.to_owned(),
        }),
    };
    match partitions.trim_end_matches(',') {
        "" => Ok(Vec::new()),
        numbers => numbers.split(',').map(parse).collect(),
    }
}

/// Returns the partitions that arguments spell out, and the topics that they name as a whole.
pub(super) fn split(arguments: &[String]) -> Result<(Vec<TopicPartition>, Vec<String>), TopicArgumentError> {
    let mut partitions = Vec::new();
    let mut topics = Vec::new();

    for argument in arguments {
        if argument.contains(':') {
            partitions.extend(topic_with_partitions(argument)?);
        } else if !topics.contains(argument) {
            topics.push(argument.clone());
        }
    }
    Ok((partitions, topics))
}

pub(crate) fn partitions_of(topic: &TopicDescription) -> impl Iterator<Item = TopicPartition> {
    let name = topic.name.as_str();

    topic
        .partitions
        .iter()
        .map(move |info| TopicPartition::new(name, info.partition))
}

/// Kafka's `parseTopicPartitionsToReset`: explicit partitions first, then all partitions of the other topics.
#[boxed]
pub async fn expand(admin: &Admin, arguments: &[String]) -> Result<Vec<TopicPartition>, Error> {
    let (mut partitions, topics) = split(arguments)?;

    let mut described = Vec::new();
    for (topic, result) in admin.describe_topics(&topics, false).await {
        described.push(result.map_err(|cause| Error::Topic { topic, cause })?);
    }

    for topic in hash_map_order(described, |topic| &topic.name) {
        partitions.extend(partitions_of(&topic));
    }
    Ok(partitions)
}

/// Kafka's `checkAllTopicPartitionsValid`: fails if a partition does not exist or has no leader.
#[boxed]
pub async fn check(admin: &Admin, partitions: &[TopicPartition]) -> Result<(), Error> {
    check_with(&Lookups::new(admin), partitions).await
}

pub(super) async fn check_with(lookups: &Lookups<'_>, partitions: &[TopicPartition]) -> Result<(), Error> {
    let has_leader = check_existence(lookups, partitions).await?;

    check_leaders(partitions, &has_leader)
}

/// Like [`check`], but returns and checks all partitions of these partitions' topics.
pub(super) async fn of_whole_topics(
    lookups: &Lookups<'_>,
    partitions: &[TopicPartition],
) -> Result<Vec<TopicPartition>, Error> {
    let has_leader = check_existence(lookups, partitions).await?;

    let mut all: Vec<_> = has_leader.keys().cloned().collect();
    all.sort();

    check_leaders(&all, &has_leader)?;
    Ok(hash_map_order(all, |partition| partition))
}

fn check_leaders(partitions: &[TopicPartition], has_leader: &HashMap<TopicPartition, bool>) -> Result<(), Error> {
    let leaderless = partitions.iter().filter(|partition| !has_leader[*partition]);
    refuse(leaderless, ErrorCode::LEADER_NOT_AVAILABLE, "have no leader")
}

/// Fails if a partition does not exist. Returns whether each partition of these topics has a leader.
pub(super) async fn check_existence(
    lookups: &Lookups<'_>,
    partitions: &[TopicPartition],
) -> Result<HashMap<TopicPartition, bool>, Error> {
    let mut topics: Vec<String> = partitions.iter().map(|tp| tp.topic.to_string()).collect();
    topics.sort();
    topics.dedup();

    let mut has_leader = HashMap::new();
    for topic in lookups.topics(&topics).await.map_err(Error::Lookup)? {
        has_leader.extend(partitions_of(&topic).zip(topic.partitions.iter().map(|info| info.leader.is_some())));
    }

    let missing = partitions
        .iter()
        .filter(|partition| !has_leader.contains_key(partition));
    refuse(missing, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "do not exist")?;
    Ok(has_leader)
}

fn refuse<'a>(partitions: impl Iterator<Item = &'a TopicPartition>, code: ErrorCode, fault: &str) -> Result<(), Error> {
    let names: Vec<_> = partitions.map(TopicPartition::to_string).collect();
    if names.is_empty() {
        return Ok(());
    }

    let text = format!("The partitions \"{}\" {fault}", names.join(","));
    Err(Error::Invalid(ApiError::with_text(code, text)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_with_partitions_are_parsed() {
        let read = |s: &str| match topic_with_partitions(s) {
            Ok(all) => all.iter().map(TopicPartition::to_string).collect::<Vec<_>>().join(" "),
            Err(e) => e.to_string(),
        };
        assert_eq!(read("t:0,2"), "t-0 t-2");
        assert_eq!(read("t:"), "Invalid topic arg 't:', expected topic name and partitions");
        assert_eq!(
            read("t:0:1"),
            "Invalid topic arg 't:0:1', expected topic name and partitions"
        );
        assert_eq!(read("t:,"), "");
        assert_eq!(read("t:0,x"), "Invalid partition 'x' specified in topic arg 't:0,x''");
    }
}
