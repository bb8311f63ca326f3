//! The partitions that topic arguments name: `topic`, or `topic:0,1`.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;

use super::{first_error, future_failed};

/// Kafka's `parseTopicsWithPartitions`: `topic:0,1`.
///
/// # Errors
/// Kafka's message, followed by the help.
pub fn topic_with_partitions(arg: &str) -> CliResult<Vec<TopicPartition>> {
    // Java's split drops empty strings at the end.
    let parts: Vec<&str> = arg.trim_end_matches(':').split(':').collect();
    let [topic, partitions] = parts.as_slice() else {
        return Err(CliError::usage_with_help(format!(
            "Invalid topic arg '{arg}', expected topic name and partitions"
        )));
    };
    let number = |text: &str| match text.strip_prefix('+').unwrap_or(text).parse() {
        Ok(n) => Ok(TopicPartition::new(*topic, n)),
        Err(_) => Err(CliError::usage_with_help(format!(
            "Invalid partition '{text}' specified in topic arg '{arg}''"
        ))),
    };
    match partitions.trim_end_matches(',') {
        "" => Ok(Vec::new()),
        numbers => numbers.split(',').map(number).collect(),
    }
}

/// Kafka's `parseTopicPartitionsToReset`: explicit partitions first, then all partitions of the other topics.
///
/// # Errors
/// An argument is invalid, or a topic cannot be described.
pub async fn partitions_of_topics(admin: &Admin, args: impl Iterator<Item = &str>) -> CliResult<Vec<TopicPartition>> {
    expand_topics(admin, args, |_, e| e.clone()).await
}

/// Like [`partitions_of_topics`]. As `kt TOOL`, an error also names its topic.
pub(crate) async fn partitions_to_reset(ui: &Ui, admin: &Admin, args: &[String]) -> CliResult<Vec<TopicPartition>> {
    let word_error =
        |topic: &str, e: &ApiError| ui.worded(e.clone(), e.about(format!("cannot describe topic '{topic}'")));
    expand_topics(admin, args.iter().map(String::as_str), word_error).await
}

async fn expand_topics(
    admin: &Admin,
    args: impl Iterator<Item = &str>,
    word_error: impl Fn(&str, &ApiError) -> ApiError,
) -> CliResult<Vec<TopicPartition>> {
    let mut partitions = Vec::new();
    let mut topics: Vec<String> = Vec::new();
    for topic in args {
        if topic.contains(':') {
            partitions.extend(topic_with_partitions(topic)?);
        } else if !topics.iter().any(|t| t == topic) {
            topics.push(topic.to_string());
        }
    }
    let described = admin.describe_topics(&topics, false).await;
    if let Some(e) = first_error(&described)
        && let Some((topic, _)) = described.iter().find(|(_, result)| result.as_ref().err() == Some(e))
    {
        return Err(word_error(topic, e).into());
    }
    for (topic, described) in hash_map_order(described, |(t, _)| t) {
        if let Ok(d) = described {
            partitions.extend(
                d.partitions
                    .iter()
                    .map(|p| TopicPartition::new(topic.as_str(), p.partition)),
            );
        }
    }
    Ok(partitions)
}

/// Kafka's `checkAllTopicPartitionsValid`.
///
/// # Errors
/// Partitions that do not exist or have no leader.
pub async fn check_partitions(admin: &Admin, partitions: &[TopicPartition]) -> CliResult {
    let has_leader = check_existence(admin, partitions).await?;

    let leaderless = names(partitions.iter().filter(|tp| !has_leader[*tp]));
    if !leaderless.is_empty() {
        let text = format!("The partitions \"{leaderless}\" have no leader");
        return Err(CliError::Exception(ApiError::with_text(
            ErrorCode::LEADER_NOT_AVAILABLE,
            text,
        )));
    }
    Ok(())
}

/// Fails if a partition does not exist. Returns whether each partition of these topics has a leader.
pub(super) async fn check_existence(
    admin: &Admin,
    partitions: &[TopicPartition],
) -> CliResult<HashMap<TopicPartition, bool>> {
    let mut topics: Vec<String> = partitions.iter().map(|tp| tp.topic.to_string()).collect();
    topics.sort();
    topics.dedup();
    let described = admin.describe_topics(&topics, false).await;
    if let Some(e) = first_error(&described) {
        return Err(future_failed(e));
    }
    let mut leaders: HashMap<TopicPartition, bool> = HashMap::new();
    for topic in described.iter().filter_map(|(_, r)| r.as_ref().ok()) {
        for p in &topic.partitions {
            leaders.insert(
                TopicPartition::new(topic.name.as_str(), p.partition),
                p.leader.is_some(),
            );
        }
    }

    let missing = names(partitions.iter().filter(|tp| !leaders.contains_key(tp)));
    if !missing.is_empty() {
        let text = format!("The partitions \"{missing}\" do not exist");
        return Err(CliError::Exception(ApiError::with_text(
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
            text,
        )));
    }
    Ok(leaders)
}

fn names<'a>(partitions: impl Iterator<Item = &'a TopicPartition>) -> String {
    Vec::from_iter(partitions.map(TopicPartition::to_string)).join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_with_partitions_are_parsed() {
        let read = |s: &str| match topic_with_partitions(s) {
            Ok(all) => all.iter().map(TopicPartition::to_string).collect::<Vec<_>>().join(" "),
            Err(CliError::Usage { message, .. }) => message,
            Err(other) => panic!("{other:?}"),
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
