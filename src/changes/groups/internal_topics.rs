//! The topics that Kafka Streams creates for an application: changelogs, and topics to repartition and join records.

use kt_client::ApiError;
use kt_client::admin::{Admin, StreamsGroupDescription};

use crate::operations::Warning;
use crate::plan::Plan;
use crate::topics::changes::DeleteTopic;

/// The application's input topics.
pub fn source_topics(group: &StreamsGroupDescription) -> Vec<String> {
    group
        .subtopologies
        .iter()
        .flat_map(|s| s.source_topics.clone())
        .collect()
}

/// All topics for which the application commits offsets: its input topics and its repartition topics.
pub fn consumed_topics(group: &StreamsGroupDescription) -> Vec<String> {
    let repartition = group.subtopologies.iter().flat_map(|s| s.repartition_topics.clone());
    source_topics(group).into_iter().chain(repartition).collect()
}

/// Whether Kafka Streams may have created the topic for this application (Kafka: `isInferredInternalTopic`).
pub fn is_inferred(topic: &str, application_id: &str) -> bool {
    let rest = topic.strip_prefix(application_id);
    rest.is_some_and(|rest| rest.starts_with('-')) && has_internal_name(topic)
}

/// Whether the name is that of an internal topic from which Kafka Streams deletes the records that it has processed.
pub fn is_repartition(topic: &str) -> bool {
    has_internal_name(topic) && !topic.ends_with("-changelog")
}

/// Kafka: `matchesInternalTopicFormat`.
fn has_internal_name(topic: &str) -> bool {
    const SUFFIXES: [&str; 4] = [
        "-changelog",
        "-repartition",
        "-subscription-registration-topic",
        "-subscription-response-topic",
    ];
    SUFFIXES.iter().any(|end| topic.ends_with(end)) || is_foreign_key_join(topic)
}

/// `X-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-12-topic`, or the same with `RESPONSE`.
fn is_foreign_key_join(topic: &str) -> bool {
    let Some(numbered) = topic.strip_suffix("-topic") else {
        return false;
    };
    let name = numbered.trim_end_matches(|c: char| c.is_ascii_digit());
    let kinds = ["REGISTRATION", "RESPONSE"].map(|kind| format!("-KTABLE-FK-JOIN-SUBSCRIPTION-{kind}-"));
    let known = |kind: &String| name.len() > kind.len() && name.ends_with(kind.as_str());
    name.len() < numbered.len() && kinds.iter().any(known)
}

/// The application's internal topics (Kafka: `retrieveInternalTopics`). Leaves out those with unusual names.
pub(super) fn of(group: &StreamsGroupDescription, warnings: &mut Vec<Warning>) -> Vec<String> {
    let sources = source_topics(group);
    let mut internal = Vec::new();

    for subtopology in &group.subtopologies {
        for topic in subtopology
            .repartition_topics
            .iter()
            .chain(&subtopology.changelog_topics)
        {
            if sources.contains(topic) || internal.contains(topic) {
                continue;
            }

            if is_inferred(topic, &group.group_id) {
                internal.push(topic.clone());
            } else {
                warnings.push(Warning::UnusualInternalTopic {
                    group: group.group_id.clone(),
                    topic: topic.clone(),
                });
            }
        }
    }
    internal
}

pub(super) fn deletion(topics: impl IntoIterator<Item = String>) -> Plan<DeleteTopic> {
    Plan::of(topics.into_iter().map(DeleteTopic))
}

/// Deletes topics, and returns those that could not be deleted.
pub(super) async fn delete(admin: &Admin, topics: &[String]) -> Vec<(String, ApiError)> {
    let deleted = deletion(topics.to_vec()).apply(admin).await.into_iter();

    deleted
        .filter_map(|(topic, result)| Some((topic.0, result.err()?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn internal_topics_are_known_by_their_names() {
        for topic in [
            "app-counts-changelog",
            "app-by-word-repartition",
            "app-x-subscription-response-topic",
            "app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000012-topic",
        ] {
            assert!(is_inferred(topic, "app"), "{topic}");
        }
        for topic in [
            "app",
            "apples-changelog",
            "app-changelogs",
            "other-app-changelog",
            "app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION--topic",
            "-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-1-topic",
        ] {
            assert!(!is_inferred(topic, "app"), "{topic}");
        }
    }
}
