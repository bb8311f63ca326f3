//! What `kt` does not read: whether it is about something else, or may define what `kt` would take for absent.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use fancy_regex::Regex;

use super::super::Place;
use super::super::desired_state::{Doubt, Kind};
use super::Document;
use super::yaml::Node;

pub const NAME_THE_FILES: &str = "or name only the files to apply";

/// The kind of thing that a resource of Strimzi or Jikkou defines.
pub fn kind_of(resource: &str) -> Option<Kind> {
    match resource.strip_suffix("List").unwrap_or(resource) {
        "KafkaTopic" => Some(Kind::Topics),
        "KafkaUser" | "KafkaPrincipalAuthorization" | "KafkaClientQuota" => Some(Kind::Users),
        "SchemaRegistrySubject" => Some(Kind::Subjects),
        "KafkaConnector" => Some(Kind::Connectors),
        _ => None,
    }
}

static DECLARED: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"\bkind\\?["']?\s*[:=]\s*\\?["']?(\w+)"#).ok());

/// The words after `kind:` in any text.
pub fn declared_kinds(text: &str) -> Vec<&str> {
    let all = DECLARED.iter().flat_map(|regex| regex.captures_iter(text));
    all.filter_map(|found| Some(found.ok()?.get(1)?.as_str())).collect()
}

/// What a text defines by all appearances, though it cannot be parsed.
pub fn kinds_in_text(text: &str) -> BTreeSet<Kind> {
    let mut kinds = BTreeSet::from_iter(declared_kinds(text).into_iter().filter_map(kind_of));
    let is_topicctl = text.contains("meta:") || text.contains("\"meta\"");
    // Terraform's providers end their names alike.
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
        .filter(|(mark, counts, _)| *counts && text.contains(mark));
    kinds.extend(found.map(|(.., kind)| kind));
    kinds
}

/// The kind of thing that a word such as `topics`, `KafkaAcl` or `ServiceUser` is about.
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

/// What the keys of a chart's values, or of another tool's file, hint at.
fn kinds_by_keys(all: &[Node<'_>]) -> BTreeSet<Kind> {
    let is_kafka = |text: &str| text.to_lowercase().contains("kafka");
    let is_about_kafka = all
        .iter()
        .any(|node| is_kafka(node.name()) || node.text().is_ok_and(is_kafka));
    // A list of mere names says what an application reads.
    let holds_definitions = |node: &&Node<'_>| {
        let inner = node.entries().or_else(|_| node.items()).unwrap_or_default();
        node.name().ends_with('s') && inner.iter().any(|one| one.is_map())
    };
    let hinted = all
        .iter()
        .filter(holds_definitions)
        .filter_map(|node| kind_by_word(node.name()));
    hinted.filter(|kind| is_about_kafka || *kind == Kind::Topics).collect()
}

/// The doubt about a document that no reader takes, if there is any.
pub fn doubt(document: Document<'_>) -> Option<Doubt> {
    let (node, all) = (document.node, document.node.descendants());
    let with = |kinds: BTreeSet<Kind>, is_sure: bool, advice: String| {
        (!kinds.is_empty()).then(|| Doubt {
            place: node.place(),
            kinds,
            is_sure,
            advice,
        })
    };
    let mut inner = BTreeSet::new();
    for one in &all {
        let is_resource = one.get("metadata").is_map() || one.get("spec").is_map();
        inner.extend(one.get("kind").text().ok().filter(|_| is_resource).and_then(kind_of));
        inner.extend(one.get("connector.class").given().map(|_| Kind::Connectors));
        let embedded = one.text().ok().filter(|text| text.contains("apiVersion"));
        inner.extend(embedded.map(kinds_in_text).unwrap_or_default());
    }
    let advice = match document.kind {
        "Template" => "kt does not fill in templates; use 'oc process -f FILE | kt apply -'".to_owned(),
        _ => format!("inside of something that kt does not read; give them a file of their own, {NAME_THE_FILES}"),
    };
    let is_operators = ["kafka", "redpanda", "confluent", "aiven"]
        .iter()
        .any(|word| document.group.contains(word));
    let of_operator = kind_by_word(document.kind).filter(|_| is_operators);
    let is_schema = ["$schema", "type", "openapi", "asyncapi"]
        .iter()
        .any(|key| node.get(key).given().is_some());
    let has_values = ["HelmRelease", "Application", "ApplicationSet", super::UNKNOWN].contains(&document.kind);
    let hinted = if has_values && !is_schema {
        kinds_by_keys(&all)
    } else {
        BTreeSet::new()
    };
    let unread = || format!("kt does not read its format; write them as Strimzi's or Jikkou's, {NAME_THE_FILES}");
    with(inner, true, advice)
        .or_else(|| with(of_operator.into_iter().collect(), true, unread()))
        .or_else(|| with(hinted, false, unread()))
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
