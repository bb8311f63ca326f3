//! Guesses whether a file or a document that `kt` cannot read may define Kafka resources.
//!
//! If it may, the result is a [`Doubt`], which keeps `kt apply` from deleting resources of those kinds. Otherwise the
//! file is about something else, and is ignored.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use fancy_regex::Regex;

use super::super::Place;
use super::super::desired_state::{Doubt, Kind};
use super::Document;
use super::yaml::Node;

pub const NAME_THE_FILES: &str = "or name only the files to apply";

/// Returns what a Strimzi or Jikkou kind, such as `KafkaTopic`, defines.
pub fn kind_of(resource: &str) -> Option<Kind> {
    match resource.strip_suffix("List").unwrap_or(resource) {
        "KafkaTopic" => Some(Kind::Topics),
        "KafkaUser" | "KafkaPrincipalAuthorization" | "KafkaClientQuota" => Some(Kind::Users),
        "SchemaRegistrySubject" => Some(Kind::Subjects),
        "KafkaConnector" => Some(Kind::Connectors),
        _ => None,
    }
}

/// Captures `KafkaTopic` in `kind: KafkaTopic` or `kind = "KafkaTopic"`, and in JSON, even with escaped quotes.
static DECLARED: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"\bkind\\?["']?\s*[:=]\s*\\?["']?(\w+)"#).ok());

/// The words after `kind:` in any text.
pub fn declared_kinds(text: &str) -> Vec<&str> {
    let matches = DECLARED.iter().flat_map(|regex| regex.captures_iter(text));
    matches.filter_map(|found| Some(found.ok()?.get(1)?.as_str())).collect()
}

/// Guesses what a text defines, without parsing it.
pub fn kinds_in_text(text: &str) -> BTreeSet<Kind> {
    let mut kinds: BTreeSet<_> = declared_kinds(text).into_iter().filter_map(kind_of).collect();
    let is_topicctl = text.contains("meta:") || text.contains("\"meta\"");

    // Each row has a text to search for, a condition under which it counts, and what the file then defines. The
    // `kafka_` rows find the resources of any Terraform provider, such as `resource "aiven_kafka_topic"`.
    let marks = [
        ("replicationFactor", is_topicctl, Kind::Topics),
        ("patternType", is_topicctl, Kind::Users),
        ("kafka_topic\"", text.contains("resource"), Kind::Topics),
        ("kafka_acl\"", text.contains("resource"), Kind::Users),
        ("kafka_quota\"", text.contains("resource"), Kind::Users),
        ("kafka_user", text.contains("resource \""), Kind::Users),
        ("connector.class", true, Kind::Connectors),
    ];
    let found = marks
        .into_iter()
        .filter(|(mark, applies, _)| *applies && text.contains(mark));
    kinds.extend(found.map(|(.., kind)| kind));
    kinds
}

/// Returns the kind that a word such as `topics`, `KafkaAcl` or `ServiceUser` suggests.
fn kind_by_word(word: &str) -> Option<Kind> {
    let word = word.to_lowercase();
    let endings = [
        ("topic", Kind::Topics),
        ("user", Kind::Users),
        ("acl", Kind::Users),
        ("accesscontrollist", Kind::Users),
        ("quota", Kind::Users),
        ("subject", Kind::Subjects),
        ("schema", Kind::Subjects),
        ("connector", Kind::Connectors),
    ];
    let singular = word.strip_suffix('s').unwrap_or(&word);
    endings
        .into_iter()
        .find(|(ending, _)| singular.ends_with(ending))
        .map(|(_, kind)| kind)
}

/// Guesses from the keys what the values of a Helm chart, or another tool's file, define.
fn kinds_by_keys(nodes: &[Node<'_>]) -> BTreeSet<Kind> {
    let is_kafka = |text: &str| text.to_lowercase().contains("kafka");
    let is_about_kafka = nodes
        .iter()
        .any(|node| is_kafka(node.name()) || node.text().is_ok_and(is_kafka));

    // A definition is a map. A list of plain names only says which topics an application uses.
    let holds_definitions = |node: &&Node<'_>| {
        let inner = node.entries().or_else(|_| node.items()).unwrap_or_default();
        node.name().ends_with('s') && inner.iter().any(|item| item.is_map())
    };
    let hinted = nodes
        .iter()
        .filter(holds_definitions)
        .filter_map(|node| kind_by_word(node.name()));
    hinted.filter(|kind| is_about_kafka || *kind == Kind::Topics).collect()
}

/// Returns the doubt about a document that no reader accepts, if it may define Kafka resources.
pub fn doubt(document: Document<'_>) -> Option<Doubt> {
    let nodes = document.node.descendants();
    let doubt = |kinds: BTreeSet<Kind>, is_sure: bool, advice: String| Doubt {
        place: document.node.place(),
        kinds,
        is_sure,
        advice,
    };
    let unknown_format =
        || format!("kt does not read its format; write them as Strimzi's or Jikkou's, {NAME_THE_FILES}");

    let nested = nested_kinds(&nodes);
    if !nested.is_empty() {
        let advice = match document.kind {
            "Template" => "kt does not fill in templates; use 'oc process -f FILE | kt apply -'".to_owned(),
            _ => format!("inside of something that kt does not read; give them a file of their own, {NAME_THE_FILES}"),
        };
        return Some(doubt(nested, true, advice));
    }

    let is_of_other_operator = ["kafka", "redpanda", "confluent", "aiven"]
        .iter()
        .any(|word| document.group.contains(word));
    if is_of_other_operator && let Some(kind) = kind_by_word(document.kind) {
        return Some(doubt([kind].into(), true, unknown_format()));
    }

    // The values of a chart may define anything. A schema or an API description has similar keys, but defines nothing.
    let has_values = ["HelmRelease", "Application", "ApplicationSet", super::UNKNOWN].contains(&document.kind);
    let is_schema = ["$schema", "type", "openapi", "asyncapi"]
        .iter()
        .any(|key| document.node.get(key).given().is_some());
    if !has_values || is_schema {
        return None;
    }

    let hinted = kinds_by_keys(&nodes);
    (!hinted.is_empty()).then(|| doubt(hinted, false, unknown_format()))
}

/// Finds resources and connector configs that are nested in a document, either as YAML or as embedded text.
fn nested_kinds(nodes: &[Node<'_>]) -> BTreeSet<Kind> {
    let mut kinds = BTreeSet::new();

    for node in nodes {
        let is_resource = node.get("metadata").is_map() || node.get("spec").is_map();
        if is_resource && let Ok(kind) = node.get("kind").text() {
            kinds.extend(kind_of(kind));
        }
        if node.get("connector.class").given().is_some() {
            kinds.insert(Kind::Connectors);
        }
        if let Ok(text) = node.text()
            && text.contains("apiVersion")
        {
            kinds.extend(kinds_in_text(text));
        }
    }
    kinds
}

/// The doubt about a file that may define anything.
pub fn total_doubt(place: Place, advice: String) -> Doubt {
    Doubt {
        place,
        kinds: Kind::ALL.into(),
        is_sure: false,
        advice,
    }
}
