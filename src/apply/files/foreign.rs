//! Guesses whether a file or a document that `kt apply` cannot read may define Kafka resources, as a Helm chart, a
//! Terraform file or another operator's resource might.
//!
//! If it may, the result is an [`UnreadInput`], which keeps `kt apply` from deleting resources of those kinds.
//! Otherwise the file is about something else, and is ignored. A [`Kind`] is topics, users, subjects or connectors,
//! whereas a document's `kind` is Kubernetes' field, such as `KafkaTopic`.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use fancy_regex::Regex;

use super::super::Place;
use super::super::desired_state::{Kind, UnreadInput};
use super::Document;
use super::yaml::Node;

/// The way out that ends most pieces of advice. It works because `kt apply` only looks at the paths that it is given.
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
    let Some(regex) = &*DECLARED else { return Vec::new() };

    let mut kinds = Vec::new();
    for captures in regex.captures_iter(text).flatten() {
        if let Some(kind) = captures.get(1) {
            kinds.push(kind.as_str());
        }
    }
    kinds
}

/// Guesses what a text defines, without parsing it.
pub fn kinds_in_text(text: &str) -> BTreeSet<Kind> {
    let mut kinds: BTreeSet<_> = declared_kinds(text).into_iter().filter_map(kind_of).collect();

    // Files of the tool topicctl have a `meta` section, whether they define topics or ACLs.
    let is_topicctl = text.contains("meta:") || text.contains("\"meta\"");
    if is_topicctl && text.contains("replicationFactor") {
        kinds.insert(Kind::Topics);
    }
    if is_topicctl && text.contains("patternType") {
        kinds.insert(Kind::Users);
    }

    // These find the resources of any Terraform provider, such as `resource "aiven_kafka_topic"`.
    let may_be_terraform = text.contains("resource");
    if may_be_terraform && text.contains("kafka_topic\"") {
        kinds.insert(Kind::Topics);
    }
    let has_acl_or_quota = text.contains("kafka_acl\"") || text.contains("kafka_quota\"");
    let has_user = text.contains("resource \"") && text.contains("kafka_user");
    if may_be_terraform && (has_acl_or_quota || has_user) {
        kinds.insert(Kind::Users);
    }

    if text.contains("connector.class") {
        kinds.insert(Kind::Connectors);
    }
    kinds
}

/// Guesses the kind from the ending of a word such as `topics`, `KafkaAcl` or `ServiceUser`. Unlike [`kind_of`], it
/// also covers names from formats that kt does not read.
fn guess_kind_by_ending(word: &str) -> Option<Kind> {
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

    let mut kinds = BTreeSet::new();
    for node in nodes {
        // A definition is a map. A list of plain names only says which topics an application uses.
        let children = node.entries().or_else(|_| node.items()).unwrap_or_default();
        let is_plural = node.name().ends_with('s');
        let holds_definitions = is_plural && children.iter().any(|child| child.is_map());

        // Keys such as `users` and `schemas` are common elsewhere, so they count only in a file that mentions Kafka.
        if holds_definitions
            && let Some(kind) = guess_kind_by_ending(node.name())
            && (is_about_kafka || kind == Kind::Topics)
        {
            kinds.insert(kind);
        }
    }
    kinds
}

/// Checks a document that no reader accepts. Returns `None` if it does not seem to define Kafka resources.
pub fn inspect_document(document: Document<'_>) -> Option<UnreadInput> {
    let nodes = document.node.descendants();

    let nested = nested_kinds(&nodes);
    if !nested.is_empty() {
        let advice = match document.kind {
            "Template" => "kt does not fill in templates; use 'oc process -f FILE | kt apply -'".to_owned(),
            _ => format!("inside of something that kt does not read; give them a file of their own, {NAME_THE_FILES}"),
        };
        return Some(UnreadInput {
            place: document.node.place(),
            kinds: nested,
            is_certain: true,
            advice,
        });
    }

    // `group` is the API group of a Kubernetes resource, such as `cluster.redpanda.com`.
    let is_of_other_operator = ["kafka", "redpanda", "confluent", "aiven"]
        .iter()
        .any(|word| document.group.contains(word));
    if is_of_other_operator && let Some(kind) = guess_kind_by_ending(document.kind) {
        return Some(UnreadInput {
            place: document.node.place(),
            kinds: BTreeSet::from([kind]),
            is_certain: true,
            advice: unknown_format_advice(),
        });
    }

    // The values of a chart may define anything. A schema or an API description has similar keys, but defines nothing.
    let may_have_helm_values =
        ["HelmRelease", "Application", "ApplicationSet", super::UNKNOWN].contains(&document.kind);
    let is_schema = ["$schema", "type", "openapi", "asyncapi"]
        .iter()
        .any(|key| document.node.get(key).is_present());
    if !may_have_helm_values || is_schema {
        return None;
    }

    let hinted = kinds_by_keys(&nodes);
    if hinted.is_empty() {
        return None;
    }
    Some(UnreadInput {
        place: document.node.place(),
        kinds: hinted,
        is_certain: false,
        advice: unknown_format_advice(),
    })
}

fn unknown_format_advice() -> String {
    format!("kt does not read its format; write them as Strimzi's or Jikkou's, {NAME_THE_FILES}")
}

/// Finds resources and connector configs that are nested in a document, either as YAML or as embedded text.
fn nested_kinds(nodes: &[Node<'_>]) -> BTreeSet<Kind> {
    let mut kinds = BTreeSet::new();

    for node in nodes {
        let is_resource = node.get("metadata").is_map() || node.get("spec").is_map();
        if is_resource && let Ok(kind) = node.get("kind").text() {
            kinds.extend(kind_of(kind));
        }
        if node.get("connector.class").is_present() {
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

/// Describes an input that may define resources of any kind.
pub fn may_define_anything(place: Place, advice: String) -> UnreadInput {
    UnreadInput {
        place,
        kinds: Kind::ALL.into(),
        is_certain: false,
        advice,
    }
}
