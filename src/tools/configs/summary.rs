//! What a terminal shows of one topic or broker: its overrides, and the main values that it inherits.

use kt_changes::configs::changes::own_source;
use kt_client::admin::{ConfigEntry, ConfigSource};
use kt_frame::args::configs::EntityType;
use kt_frame::ui::count;
use kt_frame::ui::table::{self, Sheet};
use kt_frame::{CliResult, Ui};

use super::describe::{CONFIGS, entry_row};
use super::resource;

const MAIN_OF_TOPIC: &[&str] = &[
    "cleanup.policy",
    "compression.type",
    "max.message.bytes",
    "min.insync.replicas",
    "retention.bytes",
    "retention.ms",
    "segment.bytes",
    "segment.ms",
];

/// The retention is in the first of `log.retention.ms`, `.minutes` and `.hours` that has a value.
const MAIN_OF_BROKER: &[&str] = &[
    "auto.create.topics.enable",
    "default.replication.factor",
    "log.cleanup.policy",
    "log.retention.bytes",
    "log.retention.hours",
    "log.retention.minutes",
    "log.retention.ms",
    "message.max.bytes",
    "min.insync.replicas",
    "num.partitions",
];

/// An empty name stands for the defaults of all brokers, which inherit nothing that brokers would report.
pub(super) fn covers(entity_type: EntityType, name: &str) -> bool {
    matches!(entity_type, EntityType::Topics | EntityType::Brokers) && !name.is_empty()
}

/// `entries` include the defaults.
pub(super) fn print(ui: &mut Ui, entity_type: EntityType, name: &str, entries: Vec<ConfigEntry>) -> CliResult {
    let main = if entity_type == EntityType::Topics {
        MAIN_OF_TOPIC
    } else {
        MAIN_OF_BROKER
    };
    let override_source = own_source(&resource(entity_type, name)?);

    let (overrides, mut inherited): (Vec<_>, Vec<_>) =
        entries.into_iter().partition(|entry| entry.source == override_source);
    inherited.retain(|entry| main.contains(&entry.name.as_str()) && entry.value.is_some());

    let mut sheet = Sheet::new(&CONFIGS);
    for entry in overrides.iter().chain(&inherited) {
        sheet.push(entry_row(entity_type, name, entry));
    }

    // The heading has the entity, and the other columns are for `--all`.
    for column in ["entity_type", "entity", "source", "sensitive", "read_only", "synonyms"] {
        sheet.remove_column(column);
    }
    sheet.add_column(table::text("source", ""), |row| {
        let entry = inherited.iter().find(|entry| row["name"] == *entry.name);
        entry.map_or("override", origin).into()
    });

    let amount = match overrides.len() {
        0 => "no overrides".to_owned(),
        number => count(number, "override"),
    };
    writeln!(ui.out(), "{} {name} has {amount}", entity_type.singular())?;

    sheet.print(ui)?;
    Ok(writeln!(ui.out(), "--all shows the other values in effect.")?)
}

/// Where an inherited value comes from.
fn origin(entry: &ConfigEntry) -> &'static str {
    match entry.source {
        ConfigSource::DynamicBrokerConfig => "the broker's override",
        ConfigSource::DynamicDefaultBrokerConfig => "cluster-wide default",
        ConfigSource::StaticBrokerConfig => "server.properties",
        _ => "default",
    }
}
