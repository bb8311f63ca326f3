//! The config fields of the forms that create and change a topic.

use std::collections::BTreeMap;
use std::time::Duration;

use kt_client::admin::{ConfigEntry, ConfigResource, ConfigSource, DescribeConfigsOptions, ResourceType};
use kt_common::time::parse_duration;
use kt_common::words::parse_rate;
use maud::{Html, html};

use super::properties;
use crate::page::Failure;
use crate::parts::configs::{self, FIELD_PREFIX, Field, Unit};
use crate::parts::form;
use crate::visit::Visit;

/// The form also works without the cluster's descriptions and defaults.
const DESCRIBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Each config's name, the broker configs that it falls back to, and a description. A cluster without topics describes
/// no topic configs, so these are all that it offers.
#[rustfmt::skip] // a table
const COMMON: [(&str, &[&str], &str); 7] = [
    ("cleanup.policy", &["log.cleanup.policy"], "Whether old records are deleted, compacted to the latest one per key, or both."),
    ("retention.ms", &["log.retention.ms", "log.retention.minutes", "log.retention.hours"], "How long records are kept. -1 keeps them forever."),
    ("retention.bytes", &["log.retention.bytes"], "The size of a partition above which old segments are deleted. -1 sets no limit."),
    ("min.insync.replicas", &["min.insync.replicas"], "How many replicas must be in sync for a write with acks=all."),
    ("max.message.bytes", &["message.max.bytes"], "The largest record batch that the topic accepts, after compression."),
    ("compression.type", &["compression.type"], "The codec of stored batches. The value producer keeps each producer's codec."),
    ("segment.bytes", &["log.segment.bytes"], "The size at which a new log segment starts. Retention deletes whole segments."),
];

fn choices(field: &Field) -> &'static [&'static str] {
    match (field.name.as_str(), field.default.as_deref()) {
        ("cleanup.policy", _) => &["delete", "compact", "compact,delete"],
        ("compression.type", _) => &["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"],
        ("message.timestamp.type", _) => &["CreateTime", "LogAppendTime"],
        (_, Some("true" | "false")) => &["true", "false"],
        _ => &[],
    }
}

async fn describe(visit: &Visit, kind: ResourceType, name: Option<&str>) -> Option<Vec<ConfigEntry>> {
    let resources = [ConfigResource::new(kind, name?)];
    let options = DescribeConfigsOptions {
        include_synonyms: kind == ResourceType::Topic,
        include_documentation: kind == ResourceType::Topic,
    };

    let admin = visit.cluster.admin().await.ok()?.with_timeout(DESCRIBE_TIMEOUT);
    admin.describe_configs(&resources, options).await.pop()?.1.ok()
}

/// Some broker configs count hours or minutes where a topic's count milliseconds.
fn in_topic_unit(broker_config: &str, value: &str) -> Option<String> {
    let factor = match broker_config.rsplit('.').next() {
        Some("hours") => 3_600_000,
        Some("minutes") => 60_000,
        _ => return Some(value.to_owned()),
    };

    Some(value.parse::<i64>().ok()?.saturating_mul(factor).max(-1).to_string())
}

/// The value that applies without the topic's override.
fn inherited(config: &ConfigEntry) -> Option<String> {
    if config.source != ConfigSource::DynamicTopicConfig {
        return config.value.clone();
    }

    let fallback = config.synonyms.iter().find(|synonym| synonym.source != config.source)?;
    in_topic_unit(&fallback.name, fallback.value.as_ref()?)
}

/// The configs that the cluster supports, without values. For a new topic, any existing one supplies them.
async fn catalog(visit: &Visit, topic: Option<&str>) -> BTreeMap<String, Field> {
    let seen = visit
        .cluster
        .watch
        .seen(&visit.rights, |seen| seen.report.is_some())
        .await;
    let report = seen.report.unwrap_or_default();
    let topic = topic.or(report.survey.topics.last().map(|topic| &*topic.name));
    let broker = report.survey.brokers.first().map(|broker| broker.id.to_string());

    let (of_topic, of_broker) = tokio::join!(
        describe(visit, ResourceType::Topic, topic),
        describe(visit, ResourceType::Broker, broker.as_deref())
    );
    let broker_value = |name: &&str| in_topic_unit(name, kt_changes::configs::setting(of_broker.as_ref()?, name)?);

    let mut fields = BTreeMap::<String, Field>::new();
    for config in of_topic.into_iter().flatten().filter(|config| !config.is_sensitive) {
        let field = fields.entry(config.name.clone()).or_default();
        field.default = inherited(&config);
        field.description = config.documentation.unwrap_or_default();
    }

    for (name, broker_configs, description) in COMMON {
        let field = fields.entry(name.to_owned()).or_default();
        field.default = field
            .default
            .take()
            .or_else(|| broker_configs.iter().find_map(broker_value));
        field.description = description.to_owned();
        field.is_common = true;
    }
    fields
}

pub async fn fields(visit: &Visit, topic: Option<&str>) -> Html {
    let mut catalog = catalog(visit, topic).await;
    for (name, value) in visit.params.with_prefix(FIELD_PREFIX) {
        catalog.entry(name.to_owned()).or_default().value = value.to_owned();
    }

    let mut fields: Vec<_> = catalog
        .into_iter()
        .map(|(name, field)| Field { name, ..field })
        .collect();
    fields.sort_by_key(|field| {
        COMMON
            .iter()
            .position(|(name, ..)| *name == field.name)
            .unwrap_or(usize::MAX)
    });
    for field in &mut fields {
        field.choices = choices(field);
    }

    let hint = "An empty field uses the cluster's default. Durations and sizes can have a unit, such as 7d or 1GiB.";
    let lines = visit.params.get("configs");
    let others = form::area("configs", "Other configs", "One NAME=VALUE in each line.", lines);

    match lines {
        Some(_) => html! { (configs::fieldset(hint, &fields, None)) (others) },
        None => configs::fieldset(hint, &fields, Some(others)),
    }
}

/// Converts `7d`, `1GiB` or `unlimited` to the number that Kafka expects. The cluster validates any other value.
fn without_unit(name: &str, value: &str) -> Result<String, Failure> {
    if value.eq_ignore_ascii_case("unlimited") {
        let is_retention = name.trim_start_matches("local.").starts_with("retention.");
        return Ok(if is_retention { -1 } else { i64::MAX }.to_string());
    }

    let has_unit = value.ends_with(char::is_alphabetic);
    match Unit::of(name) {
        Some(Unit::Milliseconds) if has_unit => parse_duration(value)
            .map(|duration| duration.as_millis().to_string())
            .map_err(|why| Failure::invalid(format!("{name}: {why}."))),
        Some(Unit::Bytes) if has_unit => parse_rate(value).map(|bytes| bytes.to_string()).map_err(|_| {
            Failure::invalid(format!(
                "{name}: '{value}' is not a size: use '500MB', '1GiB', or bytes."
            ))
        }),
        _ => Ok(value.to_owned()),
    }
}

/// The overrides that the submitted form asks for.
pub fn entered(visit: &Visit) -> Result<Vec<(String, String)>, Failure> {
    let mut configs = properties(visit, "configs")?;

    for (name, value) in visit.params.with_prefix(FIELD_PREFIX) {
        let value = value.trim();
        if value.is_empty() {
            continue;
        }

        if configs.iter().any(|(listed, _)| listed == name) {
            return Err(Failure::invalid(format!(
                "{name} is set both in its field and under Other configs. Remove one of them."
            )));
        }
        configs.push((name.to_owned(), value.to_owned()));
    }

    for (name, value) in &mut configs {
        *value = without_unit(name, value)?;
    }
    Ok(configs)
}
