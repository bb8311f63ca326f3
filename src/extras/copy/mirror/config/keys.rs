//! Looks up and parses the values of an `mm2.properties` file.
//!
//! Every lookup is recorded, so that the keys which were never read can be reported as having no effect.

use std::cell::RefCell;
use std::collections::HashSet;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use kt_client::props::Properties;
use kt_client::{config_def, java_class};
use kt_java::regex::JavaRegex;

use super::{DEFAULT_POLICY, IDENTITY_POLICY, Interval};
use crate::mirror::Result;

const BYTE_CONVERTER: &[&str] = &["org.apache.kafka.connect.converters.ByteArrayConverter"];

/// The keys that name Java classes, each with the classes whose behaviour kt has built in.
#[rustfmt::skip] // one per line
const CLASSES: &[(&str, &[&str])] = &[
    ("replication.policy.class", &[DEFAULT_POLICY, IDENTITY_POLICY]),
    ("topic.filter.class", &["org.apache.kafka.connect.mirror.DefaultTopicFilter"]),
    ("group.filter.class", &["org.apache.kafka.connect.mirror.DefaultGroupFilter"]),
    ("config.property.filter.class", &["org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter"]),
    ("forwarding.admin.class", &["org.apache.kafka.clients.admin.ForwardingAdmin"]),
    ("metric.reporters", &["org.apache.kafka.common.metrics.JmxReporter"]),
    ("key.converter", BYTE_CONVERTER),
    ("value.converter", BYTE_CONVERTER),
    ("header.converter", BYTE_CONVERTER),
    ("interceptor.classes", &[]),
    ("rest.extension.classes", &[]),
];

/// Common keys that only matter to MirrorMaker 2's own workers. kt ignores them without a warning.
const SILENTLY_IGNORED: &[&str] = &[
    "config.storage.replication.factor",
    "config.storage.topic",
    "dedicated.mode.enable.internal.rest",
    "listeners",
    "offset.flush.interval.ms",
    "offset.lag.max",
    "refresh.groups.enabled",
    "refresh.groups.interval.seconds",
    "status.storage.partitions",
    "status.storage.replication.factor",
    "status.storage.topic",
    "tasks.max",
];

/// Whether `key` is `name`, with or without a prefix such as `a->b.`.
fn has_name(key: &str, name: &str) -> bool {
    key.strip_suffix(name)
        .is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
}

/// Whether a key in a connector's config is meant for the worker, not for the connector.
pub(super) fn is_for_workers(key: &str) -> bool {
    let prefixes = [
        "key.converter",
        "value.converter",
        "header.converter",
        "transforms",
        "predicates",
        "config.providers",
    ];
    prefixes.iter().any(|prefix| key.starts_with(prefix)) || key.contains(".override.")
}

/// The entries of the file, and the keys that have been read so far.
pub(super) struct Keys {
    props: Properties,
    looked_up: RefCell<HashSet<String>>,
}

impl Keys {
    pub fn new(props: Properties) -> Self {
        let looked_up = RefCell::default();
        Self { props, looked_up }
    }

    /// Returns the value of a key, and marks the key as used.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.looked_up.borrow_mut().insert(key.to_owned());
        self.props.get(key)
    }

    /// Returns the entries whose keys start with `prefix`, with the prefix removed, and marks them as used. `accepts`
    /// selects among them by the rest of the key.
    pub fn with_prefix(&self, prefix: &str, accepts: impl Fn(&str) -> bool) -> Properties {
        let mut entries = Vec::new();
        for (key, _) in self.props.iter() {
            if let Some(name) = key.strip_prefix(prefix)
                && accepts(name)
                && let Some(value) = self.get(key)
            {
                entries.push((name, value));
            }
        }
        entries.into_iter().collect()
    }

    /// Returns a view that looks up each name under these prefixes. The first prefix that has the name wins.
    pub fn within(&self, prefixes: impl Into<Vec<String>>) -> Scope<'_> {
        Scope {
            keys: self,
            prefixes: prefixes.into(),
        }
    }

    /// The clusters that are named in entries such as `a->b.enabled = true`.
    pub fn clusters_of_flows(&self) -> impl Iterator<Item = &str> {
        let switched_on = self
            .props
            .iter()
            .filter(|(_, value)| value.eq_ignore_ascii_case("true"));
        let flows = switched_on.filter_map(|(key, _)| key.strip_suffix(".enabled")?.split_once("->"));

        // A target with a dot comes from a longer key, such as `a->b.emit.heartbeats.enabled`.
        flows
            .filter(|(_, target)| !target.contains('.'))
            .flat_map(|(source, target)| [source, target])
    }

    /// Fails if the file needs Java code: a transform, or a class that kt does not have built in.
    pub fn refuse_classes(&self) -> Result {
        const ADVICE: &str = "Remove the setting, or use Apache Kafka's own script.";
        for (key, value) in self.props.iter() {
            if has_name(key, "transforms") && !value.is_empty() {
                let why = format!("kt mirrors records as they are, and runs no transforms. {ADVICE}");
                return Err(config_def::invalid(key, value, &why));
            }
            let Some((_, built_in)) = CLASSES.iter().find(|(name, _)| has_name(key, name)) else {
                continue;
            };
            // The lookup marks the key as used.
            self.get(key);

            let is_unsupported = |class: &String| !class.is_empty() && !built_in.contains(&class.as_str());
            if let Some(class) = config_def::list(value).into_iter().find(is_unsupported) {
                return Err(java_class::in_setting(key, &class, ADVICE));
            }
        }
        Ok(())
    }

    /// Returns the keys that were never looked up, and that deserve a warning.
    pub fn ignored(&self) -> Vec<String> {
        let looked_up = self.looked_up.borrow();
        let needs_no_warning = |key: &str| {
            looked_up.contains(key)
                || key.starts_with("config.providers")
                || SILENTLY_IGNORED.iter().any(|name| has_name(key, name))
        };
        let keys = self.props.iter().map(|(key, _)| key);
        keys.filter(|key| !needs_no_warning(key)).map(str::to_owned).collect()
    }
}

/// Compiles a comma-separated list of regular expressions. `key` is for the error message.
pub(super) fn patterns(key: &str, list: &str) -> Result<Arc<[JavaRegex]>> {
    let compile = |text: String| JavaRegex::new(&text).map_err(|why| config_def::invalid(key, &text, &why));
    config_def::list(list).into_iter().map(compile).collect()
}

/// Typed access to the keys under some prefixes. See [`Keys::within`].
pub(super) struct Scope<'a> {
    keys: &'a Keys,
    prefixes: Vec<String>,
}

impl Scope<'_> {
    /// Returns the full key, with the prefix that it has in the file, and its value.
    fn find(&self, name: &str) -> Option<(String, &str)> {
        let entry = |prefix| {
            let key = format!("{prefix}{name}");
            self.keys.get(&key).map(|value| (key, value))
        };

        // Every prefix is looked up, so that a key which another key overrides is not reported as ignored.
        let entries: Vec<_> = self.prefixes.iter().filter_map(entry).collect();
        entries.into_iter().next()
    }

    fn parse<T>(&self, name: &str, default: T, expected: &str, parse: impl Fn(&str) -> Option<T>) -> Result<T> {
        match self.find(name) {
            Some((key, value)) => parse(value).ok_or_else(|| config_def::invalid(&key, value, expected)),
            None => Ok(default),
        }
    }

    pub fn text(&self, name: &str, default: &str) -> String {
        self.find(name).map_or(default, |(_, value)| value).to_owned()
    }

    pub fn boolean(&self, name: &str, default: bool) -> Result<bool> {
        let parse = |value: &str| value.to_ascii_lowercase().parse().ok();
        self.parse(name, default, "Expected value to be either true or false", parse)
    }

    /// Parses one of `choices`, ignoring case. The first choice is the default.
    pub fn choice(&self, name: &str, choices: &[&'static str]) -> Result<&'static str> {
        let parse = |value: &str| {
            choices
                .iter()
                .copied()
                .find(|choice| choice.eq_ignore_ascii_case(value))
        };
        let expected = format!("String must be one of: {}", choices.join(", "));
        self.parse(name, choices[0], &expected, parse)
    }

    /// Parses a number of partitions or replicas.
    pub fn count<T: FromStr + Into<i32> + Copy>(&self, name: &str, default: T) -> Result<T> {
        let parse = |value: &str| -> Option<T> {
            let count: T = value.parse().ok()?;
            let number: i32 = count.into();
            (number > 0 || number == -1).then_some(count)
        };

        let expected = "Expected a positive number, or -1 for the broker's default";
        self.parse(name, default, expected, parse)
    }

    /// Reads `NAME.enabled` and `NAME.interval.seconds`. A negative interval also disables the work.
    pub fn interval_seconds(&self, name: &str, enabled_by_default: bool, default_seconds: i64) -> Result<Interval> {
        let parse = |value: &str| value.parse().ok().filter(|seconds| *seconds != 0);
        let expected = "Expected a number of seconds other than 0";
        let seconds = self.parse(&format!("{name}.interval.seconds"), default_seconds, expected, parse)?;

        if !self.boolean(&format!("{name}.enabled"), enabled_by_default)? {
            return Ok(None);
        }

        // The cap of over a century keeps an `Instant` from overflowing when the interval is added to it.
        let capped_seconds = seconds.min(u32::MAX.into());
        let unless_negative = u64::try_from(capped_seconds).ok();
        Ok(unless_negative.map(Duration::from_secs))
    }

    pub fn patterns(&self, name: &str, default: &str) -> Result<Arc<[JavaRegex]>> {
        let (key, list) = self.find(name).unwrap_or((name.to_owned(), default));
        patterns(&key, list)
    }
}
