//! The topics that Kafka Streams creates for an application: changelogs, and topics to repartition and join records.

use kt_client::ApiError;
use kt_client::admin::{Admin, StreamsGroupDescription};
use kt_frame::{CliResult, Ui};
use kt_ops::plan::{Plan, topics::DeleteTopic};

use super::source_topics;
use crate::requests::groups::print_error;

/// Whether Kafka Streams may have created the topic for this application (Kafka: `isInferredInternalTopic`).
pub fn is_inferred(topic: &str, application_id: &str) -> bool {
    let rest = topic.strip_prefix(application_id);
    rest.is_some_and(|rest| rest.starts_with('-')) && has_internal_name(topic)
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
///
/// # Errors
/// Stdout cannot be written.
pub(super) fn internal_topics(ui: &mut Ui, g: &StreamsGroupDescription) -> CliResult<Vec<String>> {
    let sources = source_topics(g);
    let mut internal = Vec::new();
    for s in &g.subtopologies {
        for topic in s.repartition_topics.iter().chain(&s.changelog_topics) {
            if sources.contains(topic) || internal.contains(topic) {
                continue;
            }
            if is_inferred(topic, &g.group_id) {
                internal.push(topic.clone());
            } else {
                let text = format!(
                    "The internal topic '{topic}' is not inferred as internal and thus will not be deleted with the \
                     group '{}'.",
                    g.group_id
                );
                print_error(ui, &text)?;
            }
        }
    }
    Ok(internal)
}

/// The topics that could not be deleted.
pub(super) async fn delete_topics(admin: &Admin, topics: &[String]) -> Vec<(String, ApiError)> {
    let plan = Plan::of(topics.iter().cloned().map(DeleteTopic));
    let deleted = plan.apply(admin).await.into_iter();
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
