//! The keys that the worker defines for every connector (Kafka: `ConnectorConfig` and its subclasses).

use kt_connect_plugins::catalog::{self, Plugin, Role, VERSION};
use kt_connect_plugins::config::Importance::{High, Low, Medium};
use kt_connect_plugins::config::Type::{Boolean, Class, Int, List, Long, Short, String as Text};
use kt_connect_plugins::config::{Key, Valid, Width};
use kt_connect_plugins::{Config, ConfigDef, Props, Result};

use super::rules;
use crate::connectors::Connector;
use crate::settings::CONVERTERS;

const COMMON: &str = "Common";
const ERRORS: &str = "Error Handling";
const EXACTLY_ONCE: &str = "Exactly Once Support";

#[rustfmt::skip] // a table
pub(crate) fn common() -> Vec<Key> {
    let converter = |part: &str, title: &str, order| [
        Key::new(&format!("{part}.converter"), Class, Low, "The converter, if not the worker's.")
            .group(COMMON, order, Width::Short, &format!("{title} converter class")),
        Key::new(&format!("{part}.converter.plugin.version"), Text, Low, "The converter's version.")
            .group(COMMON, order + 1, Width::Short, &format!("{title} converter version")),
    ];
    let mut keys = vec![
        Key::new("name", Text, High, "The connector's name, which no other may have.")
            .group(COMMON, 1, Width::Medium, "Connector name").required().check(rules::connector_name),
        Key::new("connector.class", Text, High, "The class, with or without its package and the ending Connector.")
            .group(COMMON, 2, Width::Long, "Connector class").required(),
        Key::new("connector.plugin.version", Text, Medium, "The connector's version.")
            .group(COMMON, 3, Width::Medium, "Connector version").default(VERSION).recommend([VERSION]),
        Key::new("tasks.max", Int, High, "How many tasks it may have.")
            .group(COMMON, 4, Width::Short, "Tasks max").default("1").valid(Valid::AtLeast(1)),
        Key::new("tasks.max.enforce", Boolean, Low, "Has no effect: no built-in connector exceeds tasks.max.")
            .group(COMMON, 5, Width::Short, "Enforce tasks max").default("true"),
    ];
    keys.extend([converter("key", "Key", 6), converter("value", "Value", 8), converter("header", "Header", 10)].concat());
    keys.extend([
        Key::new("transforms", List, Low, "Names for the transforms, in the order in which they apply.")
            .group("Transforms", 12, Width::Long, "Transforms").default("").check(rules::aliases),
        Key::new("predicates", List, Low, "Names for the predicates that transforms use.")
            .group("Predicates", 13, Width::Long, "Predicates").default("").check(rules::aliases),
        Key::new("config.action.reload", Text, Low, "Has no effect: no value of a built-in provider expires.")
            .group(COMMON, 14, Width::Medium, "Reload Action").default("restart").valid(Valid::OneOf(&["none", "restart"])),
        Key::new("errors.retry.timeout", Long, Medium, "For how many milliseconds a conversion is retried; -1 is for ever.")
            .group(ERRORS, 1, Width::Medium, "Retry Timeout for Errors").default("0"),
        Key::new("errors.retry.delay.max.ms", Long, Medium, "The longest pause between two tries.")
            .group(ERRORS, 2, Width::Medium, "Maximum Delay Between Retries for Errors").default("60000"),
        Key::new("errors.tolerance", Text, Medium, "With none, a bad record fails the task. With all, it is skipped.")
            .group(ERRORS, 3, Width::Short, "Error Tolerance").default("none").valid(Valid::OneOf(&["none", "all"])),
        Key::new("errors.log.enable", Boolean, Medium, "Whether each bad record is logged.")
            .group(ERRORS, 4, Width::Short, "Log Errors").default("false"),
        Key::new("errors.log.include.messages", Boolean, Medium, "Whether the log reports where the record is.")
            .group(ERRORS, 5, Width::Short, "Log Error Details").default("false"),
    ]);
    keys
}

#[rustfmt::skip] // a table
fn of_sinks() -> [Key; 5] {
    [
        Key::new("topics", List, High, "The topics to read.")
            .group(COMMON, 4, Width::Long, "Topics").default("").distinct().check(rules::list),
        Key::new("topics.regex", Text, High, "A regular expression for the topics to read, in place of topics.")
            .group(COMMON, 4, Width::Long, "Topics regex").default("").check(rules::regex),
        Key::new("errors.deadletterqueue.topic.name", Text, Medium, "The topic that gets bad records.")
            .group(ERRORS, 6, Width::Medium, "Dead Letter Queue Topic Name").default(""),
        Key::new("errors.deadletterqueue.topic.replication.factor", Short, Medium, "For creating that topic.")
            .group(ERRORS, 7, Width::Medium, "Dead Letter Queue Topic Replication Factor").default("3"),
        Key::new("errors.deadletterqueue.context.headers.enable", Boolean, Medium, "Whether headers describe what failed.")
            .group(ERRORS, 8, Width::Medium, "Enable Error Context Headers").default("false"),
    ]
}

#[rustfmt::skip] // a table
fn of_sources() -> [Key; 5] {
    [
        Key::new("topic.creation.groups", List, Low, "Names for groups of topics that are created alike.")
            .group("Topic Creation", 1, Width::Long, "Topic Creation Groups").default("").check(rules::aliases),
        Key::new("exactly.once.support", Text, Medium, "With required, a config that could double records is refused.")
            .group(EXACTLY_ONCE, 2, Width::Short, "Exactly once support").default("requested")
            .valid(Valid::OneOfAnyCase(&["REQUIRED", "REQUESTED"])),
        Key::new("transaction.boundary", Text, Medium, "Whether a transaction ends after each poll or each interval.")
            .group(EXACTLY_ONCE, 3, Width::Short, "Transaction Boundary").default("poll")
            .valid(Valid::OneOfAnyCase(&["INTERVAL", "POLL", "CONNECTOR"])),
        Key::new("transaction.boundary.interval.ms", Long, Low, "That interval, if not offset.flush.interval.ms.")
            .group(EXACTLY_ONCE, 4, Width::Short, "Transaction boundary interval").check(rules::unsigned),
        Key::new("offsets.storage.topic", Text, Low, "A topic for this connector's offsets, if not the worker's.")
            .group("offsets.topic", 1, Width::Long, "Offsets topic").valid(Valid::NonEmpty),
    ]
}

/// The worker's keys for a kind of connector, whatever its config.
pub(crate) fn base(connector: &Connector) -> ConfigDef {
    ConfigDef::new(
        common()
            .into_iter()
            .chain(if connector.is_sink() { of_sinks() } else { of_sources() }),
    )
}

pub(crate) fn parse(connector: &Connector, config: &Props) -> Result<Config> {
    Ok(base(connector).parse(config)?)
}

/// A key that names a plugin.
pub(super) struct Slot {
    pub key: String,
    pub version_key: String,
    pub role: Role,
}

pub(super) fn plugin_in(props: &Props, key: &str, role: Role) -> Option<&'static Plugin> {
    catalog::find(props.get(key)?.trim()).filter(|plugin| plugin.is(role))
}

fn classes(role: Role) -> impl Iterator<Item = &'static str> {
    catalog::list(role).map(|plugin| plugin.class)
}

fn with_version(key: &mut Key) {
    (key.default, key.recommended) = (Some(VERSION.into()), vec![VERSION.into()]);
}

/// [`base`] with the worker's converters as defaults, and with the keys of the config's transforms and predicates.
pub(super) fn enriched(connector: &Connector, config: &Props, worker: &Props) -> (ConfigDef, Vec<Slot>) {
    let (mut definition, mut slots) = (base(connector), Vec::new());
    for (name, role) in CONVERTERS {
        let version_key = format!("{name}.plugin.version");
        let chosen = plugin_in(if config.contains_key(name) { config } else { worker }, name, role);
        for key in &mut definition.keys {
            if key.name == name {
                key.default = plugin_in(worker, name, role).map(|plugin| plugin.class.to_owned());
                key.recommended = classes(role).map(str::to_owned).collect();
            } else if key.name == version_key && chosen.is_some() {
                with_version(key);
            }
        }
        slots.push(Slot {
            key: name.to_owned(),
            version_key,
            role,
        });
    }
    let chains = [
        ("transforms", "Transforms", "Transformation", Role::Transformation),
        ("predicates", "Predicates", "Predicate", Role::Predicate),
    ];
    for (list, title, kind, role) in chains {
        let aliases = config.get(list).map(|all| all.trim()).filter(|all| !all.is_empty());
        for alias in aliases.into_iter().flat_map(|all| all.split(',')).map(str::trim) {
            let (prefix, group) = (format!("{list}.{alias}."), format!("{title}: {alias}"));
            let slot = Slot {
                key: format!("{prefix}type"),
                version_key: format!("{prefix}plugin.version"),
                role,
            };
            if definition.get(&slot.key).is_some() {
                continue;
            }
            let class = Key::new(&slot.key, Class, High, "Its class.")
                .required()
                .recommend(classes(role));
            let mut version = Key::new(&slot.version_key, Text, High, "Its version.");
            let plugin = plugin_in(config, &slot.key, role);
            plugin.inspect(|_| with_version(&mut version));
            definition
                .keys
                .push(class.group(&group, 0, Width::Long, &format!("{kind} type for {alias}")));
            definition
                .keys
                .push(version.group(&group, 1, Width::Long, &format!("{kind} version for {alias}")));
            let wanted = config.get(&slot.version_key).map(String::as_str);
            let plugin = plugin.filter(|plugin| rules::version(plugin.class, 1, wanted).is_ok());
            if let Some(mut own) = plugin.map(Plugin::config_def) {
                if role == Role::Transformation {
                    own.keys.push(Key::new(
                        "predicate",
                        Text,
                        Medium,
                        "The predicate that chooses its records.",
                    ));
                    own.keys
                        .push(Key::new("negate", Boolean, Medium, "Whether it gets the others.").default("false"));
                }
                definition.embed(&prefix, &group, 2, &own);
            }
            slots.push(slot);
        }
    }
    (definition, slots)
}
