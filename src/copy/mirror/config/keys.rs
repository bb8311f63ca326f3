//! Looks up and parses the values of a file, and remembers which keys were asked for.

use std::cell::RefCell;
use std::collections::HashSet;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use kt_client::props::Properties;
use kt_client::{config_def, java_class};
use kt_java::regex::JavaRegex;

use super::{DEFAULT_POLICY, Every, IDENTITY_POLICY};
use crate::Result;

const BYTES: &[&str] = &["org.apache.kafka.connect.converters.ByteArrayConverter"];

/// The keys that name Java code, with the values that are built in.
#[rustfmt::skip] // one per line
const CLASSES: &[(&str, &[&str])] = &[
    ("replication.policy.class", &[DEFAULT_POLICY, IDENTITY_POLICY]),
    ("topic.filter.class", &["org.apache.kafka.connect.mirror.DefaultTopicFilter"]),
    ("group.filter.class", &["org.apache.kafka.connect.mirror.DefaultGroupFilter"]),
    ("config.property.filter.class", &["org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter"]),
    ("forwarding.admin.class", &["org.apache.kafka.clients.admin.ForwardingAdmin"]),
    ("metric.reporters", &["org.apache.kafka.common.metrics.JmxReporter"]),
    ("key.converter", BYTES),
    ("value.converter", BYTES),
    ("header.converter", BYTES),
    ("interceptor.classes", &[]),
    ("rest.extension.classes", &[]),
];

/// Keys of most files that only size or serve MirrorMaker 2's own workers. They are not worth a warning.
const NEEDLESS: &[&str] = &[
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

/// Whether `key` is `name`, with or without a prefix.
fn is(key: &str, name: &str) -> bool {
    key.strip_suffix(name)
        .is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
}

/// Whether a key of a connector is one that its worker acts on.
pub(super) fn is_for_workers(key: &str) -> bool {
    let starts = [
        "key.converter",
        "value.converter",
        "header.converter",
        "transforms",
        "predicates",
        "config.providers",
    ];
    starts.iter().any(|start| key.starts_with(start)) || key.contains(".override.")
}

pub(super) struct Keys {
    props: Properties,
    asked: RefCell<HashSet<String>>,
}

impl Keys {
    pub fn new(props: Properties) -> Self {
        let asked = RefCell::default();
        Self { props, asked }
    }

    pub fn get(&self, key: &str) -> Option<&str> {
        self.asked.borrow_mut().insert(key.to_owned());
        self.props.get(key)
    }

    /// The keys that have a prefix, without it, as far as they pass a test.
    pub fn all(&self, prefix: &str, test: impl Fn(&str) -> bool) -> Properties {
        let names = self.props.iter().filter_map(|(key, _)| key.strip_prefix(prefix));
        let entry = |name| Some((name, self.get(&format!("{prefix}{name}"))?));
        names.filter(|name| test(name)).filter_map(entry).collect()
    }

    /// The first prefix wins.
    pub fn within(&self, prefixes: impl Into<Vec<String>>) -> Scope<'_> {
        Scope {
            keys: self,
            prefixes: prefixes.into(),
        }
    }

    /// The names in keys such as `a->b.enabled`.
    pub fn clusters_of_flows(&self) -> impl Iterator<Item = &str> {
        let switched_on = self
            .props
            .iter()
            .filter(|(_, value)| value.eq_ignore_ascii_case("true"));
        let flows = switched_on.filter_map(|(key, _)| key.strip_suffix(".enabled")?.split_once("->"));
        flows
            .filter(|(_, target)| !target.contains('.'))
            .flat_map(<[&str; 2]>::from)
    }

    pub fn refuse_classes(&self) -> Result {
        const ADVICE: &str = "Remove the setting, or use Apache Kafka's own script.";
        for (key, value) in self.props.iter() {
            if is(key, "transforms") && !value.is_empty() {
                let why = format!("kt mirrors records as they are, and runs no transforms. {ADVICE}");
                return Err(config_def::invalid(key, value, &why));
            }
            let Some((_, built_in)) = CLASSES.iter().find(|(name, _)| is(key, name)) else {
                continue;
            };
            self.get(key);
            let is_foreign = |class: &String| !class.is_empty() && !built_in.contains(&class.as_str());
            if let Some(class) = config_def::list(value).into_iter().find(is_foreign) {
                return Err(java_class::in_setting(key, &class, ADVICE));
            }
        }
        Ok(())
    }

    pub fn ignored(&self) -> Vec<String> {
        let asked = self.asked.borrow();
        let is_fine = |key: &str| {
            asked.contains(key) || key.starts_with("config.providers") || NEEDLESS.iter().any(|name| is(key, name))
        };
        let keys = self.props.iter().map(|(key, _)| key);
        keys.filter(|key| !is_fine(key)).map(str::to_owned).collect()
    }
}

pub(super) fn patterns(key: &str, list: &str) -> Result<Arc<[JavaRegex]>> {
    let compile = |text: String| JavaRegex::new(&text).map_err(|why| config_def::invalid(key, &text, &why));
    config_def::list(list).into_iter().map(compile).collect()
}

pub(super) struct Scope<'a> {
    keys: &'a Keys,
    prefixes: Vec<String>,
}

impl Scope<'_> {
    /// The key as the file has it, and its value.
    fn find(&self, name: &str) -> Option<(String, &str)> {
        let entry = |prefix| {
            let key = format!("{prefix}{name}");
            self.keys.get(&key).map(|value| (key, value))
        };
        // All are asked for, since a key that another overrides is no mistake.
        Vec::from_iter(self.prefixes.iter().filter_map(entry))
            .into_iter()
            .next()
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

    pub fn switch(&self, name: &str, default: bool) -> Result<bool> {
        let parse = |value: &str| value.to_ascii_lowercase().parse().ok();
        self.parse(name, default, "Expected value to be either true or false", parse)
    }

    /// The first choice is the default.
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

    /// A number of partitions or replicas.
    pub fn count<T: FromStr + Into<i32> + Copy>(&self, name: &str, default: T) -> Result<T> {
        let parse = |value: &str| value.parse().ok().filter(|n: &T| matches!((*n).into(), -1 | 1..));
        self.parse(
            name,
            default,
            "Expected a positive number, or -1 for the broker's default",
            parse,
        )
    }

    /// Reads `NAME.enabled` and `NAME.interval.seconds`. A negative interval switches it off, too.
    pub fn every(&self, name: &str, is_on: bool, seconds: i64) -> Result<Every> {
        let parse = |value: &str| value.parse().ok().filter(|seconds| *seconds != 0);
        let expected = "Expected a number of seconds other than 0";
        let seconds = self.parse(&format!("{name}.interval.seconds"), seconds, expected, parse)?;
        let is_on = self.switch(&format!("{name}.enabled"), is_on)?;
        // Clocks overflow at some point, and nobody waits for a century.
        let seconds = u64::try_from(seconds.min(u32::MAX.into())).ok();
        Ok(seconds.filter(|_| is_on).map(Duration::from_secs))
    }

    pub fn patterns(&self, name: &str, default: &str) -> Result<Arc<[JavaRegex]>> {
        let (key, list) = self.find(name).unwrap_or((name.to_owned(), default));
        patterns(&key, list)
    }
}
