//! Checks a connector's config, with a verdict for each key (Kafka: `AbstractHerder.validateConnectorConfig`).

pub(crate) mod definition;
pub(crate) mod overrides;
mod plugins;
pub(crate) mod rules;
#[cfg(test)]
mod tests;

use kt_client::config_def::{self, Client};
use kt_connect_plugins::config::{Key, Validated};
use kt_connect_plugins::{ConfigDef, Error, Props, Result};
use kt_java::hash::hash_map_order_with_capacity;
use kt_java::regex::JavaRegex;

use crate::connectors::{self, Connector};
use crate::error::{Answer, Refused};
use crate::settings::{Clients, Settings};
pub(crate) use crate::storage::configs::Given;
use rules::BadVersion;

const DEAD_LETTERS: &str = "errors.deadletterqueue.topic.name";
const NO_PREFLIGHT: &str = "The connector does not implement the API required for preflight validation of exactly-once \
    source support. Please consult the documentation for the connector to determine whether it supports exactly-once \
    semantics, and then consider reconfiguring the connector to use the value \"requested\" for this property (which \
    will disable this preflight check and allow the connector to be created).";

#[derive(Debug)]
pub(crate) struct Verdict {
    pub key: Option<Key>,
    pub name: String,
    pub value: Option<String>,
    pub errors: Vec<String>,
    pub is_visible: bool,
}

impl Verdict {
    fn undefined(name: &str, value: Option<String>) -> Self {
        Self {
            key: None,
            name: name.to_owned(),
            value,
            errors: Vec::new(),
            is_visible: true,
        }
    }

    /// A key that is null is neither missing, nor has it its default.
    fn all(definition: ConfigDef, props: &Props, nulls: &[String]) -> Vec<Self> {
        let mut applied = definition.clone();
        for key in applied.keys.iter_mut().filter(|key| nulls.contains(&key.name)) {
            (key.default, key.required) = (None, false);
        }
        let verdict = |(Validated { name, value, errors }, key)| Self {
            key: Some(key),
            name,
            value,
            errors,
            is_visible: true,
        };
        applied
            .validate(props)
            .into_iter()
            .zip(definition.keys)
            .map(verdict)
            .collect()
    }

    fn with_prefix(mut self, prefix: &str) -> Self {
        self.name.insert_str(0, prefix);
        self.key.iter_mut().for_each(|key| key.name.insert_str(0, prefix));
        self
    }
}

/// In the order of the REST API.
#[derive(Debug)]
pub(crate) struct Report(pub Vec<Verdict>);

impl Report {
    /// The verdict on a key. One that nobody defines comes first.
    fn on(&mut self, name: &str) -> &mut Verdict {
        let place = self
            .0
            .iter()
            .position(|verdict| verdict.name == name)
            .unwrap_or_else(|| {
                self.0.insert(0, Verdict::undefined(name, None));
                0
            });
        &mut self.0[place]
    }

    fn blame(&mut self, name: &str, why: impl Into<String>) {
        self.on(name).errors.push(why.into());
    }

    fn text(&mut self, name: &str) -> String {
        self.on(name).value.clone().unwrap_or_default()
    }

    pub fn errors(&self) -> Vec<&str> {
        self.0
            .iter()
            .flat_map(|verdict| &verdict.errors)
            .map(String::as_str)
            .collect()
    }

    fn check_group(&mut self, config: &Props, workers: &str) {
        let (key, name) = ("consumer.override.group.id", self.text("name"));
        let conflict = format!("conflicts with Connect worker group {workers}");
        if let Some(group) = config.get(key) {
            let verdict = self.on(key);
            verdict.value = Some(group.clone());
            verdict
                .errors
                .extend((group == workers).then(|| format!("Consumer group {group} {conflict}")));
        } else if workers.strip_prefix("connect-") == Some(&name) {
            self.blame(
                "name",
                format!("Consumer group for sink connector named {name} {conflict}"),
            );
        }
    }

    fn check_sink(&mut self, config: &Props, settings: &Settings) {
        if let Some(cluster) = settings.cluster() {
            self.check_group(config, &cluster.group);
        }
        let (topics, regex, queue) = (self.text("topics"), self.text("topics.regex"), self.text(DEAD_LETTERS));
        let conflict = match (topics.is_empty(), regex.is_empty()) {
            (true, true) => Some("Must configure one of topics or topics.regex"),
            (false, false) => Some("topics and topics.regex are mutually exclusive options, but both are set."),
            _ => None,
        };
        if let Some(why) = conflict {
            self.blame("topics", why);
            self.blame("topics.regex", why);
        }
        if queue.is_empty() {
            return;
        }
        let start = format!("The DLQ topic '{queue}' may not be");
        if topics.split(',').any(|topic| topic == queue) {
            let list = topics.replace(',', ", ");
            let why = format!("{start} included in the list of topics ('topics=[{list}]') consumed by the connector");
            self.blame("topics", why);
        }
        if JavaRegex::new(&regex).and_then(|regex| regex.try_matches(&queue)) == Ok(true) {
            let why = format!(
                "{start} matched by the regex for the topics ('topics.regex={regex}') consumed by the connector"
            );
            self.blame("topics.regex", why);
        }
    }

    fn check_source(&mut self, connector: &Connector, config: &Props, settings: &Settings) {
        let key = "exactly.once.support";
        if self.text(key).eq_ignore_ascii_case("required") {
            if !settings.is_exactly_once {
                self.blame(key, "This worker does not have exactly-once source support enabled.");
            }
            match (connector.is_exact)(config) {
                Some(true) => {}
                Some(false) => self.blame(
                    key,
                    "The connector does not support exactly-once semantics with the provided configuration.",
                ),
                None => self.blame(key, NO_PREFLIGHT),
            }
        }
        if self.text("transaction.boundary").eq_ignore_ascii_case("connector") {
            self.blame(
                "transaction.boundary",
                "The connector does not support connector-defined transaction boundaries with the given configuration. \
                 Please reconfigure it to use a different transaction boundary definition.",
            );
        }
    }
}

/// A config as Java prints it, without what looks secret.
fn printed(given: &Given) -> String {
    let is_secret = |name: &str| {
        ["password", "secret", "jaas", "token", "user.info"]
            .iter()
            .any(|word| name.contains(word))
    };
    let values = given
        .props
        .iter()
        .map(|(name, value)| (name, if is_secret(name) { "[hidden]" } else { value }));
    let mut all = Vec::from_iter(values.chain(given.nulls.iter().map(|name| (name, "null"))));
    // Keys in the same bucket stay in this order, and a request usually starts with the name.
    all.sort_by_key(|(name, _)| *name != "name");
    let all = hash_map_order_with_capacity(all.len() * 4 / 3 + 1, all, |(name, _)| name.as_str());
    Vec::from_iter(all.iter().map(|(name, value)| format!("{name}={value}"))).join(", ")
}

/// # Errors
/// What keeps the config from being checked at all.
pub(crate) fn validate(given: &Given, settings: &Settings) -> Answer<Report> {
    let config = settings.resolve(&given.props)?;
    if !config.contains_key("connector.class") {
        return Err(Refused::bad(format!(
            "Connector config {{{}}} contains no connector type",
            printed(given)
        )));
    }
    let connector = settings.connector(&config).map_err(|e| Refused {
        status: 400,
        message: e.message,
    })?;
    let (definition, slots) = definition::enriched(connector, &config, &settings.props);
    let mut report = Report(Verdict::all(definition, &config, &given.nulls));
    match rules::version(
        connector.class,
        1,
        config.get("connector.plugin.version").map(String::as_str),
    ) {
        Ok(()) => {}
        Err(BadVersion::Malformed(why)) => return Err(Refused::bad(why)),
        Err(BadVersion::Missing(why)) => {
            report.blame("connector.class", &why);
            report.blame("connector.plugin.version", why);
        }
    }
    let converters = Vec::from_iter(slots.iter().flat_map(|slot| plugins::check(&mut report, slot, &config)));
    match connector.is_sink() {
        true => report.check_sink(&config, settings),
        false => report.check_source(connector, &config, settings),
    }
    for name in &given.nulls {
        report.blame(name, "Null value can not be supplied as the configuration value.");
    }
    for mut verdict in Verdict::all((connector.definition)(), &config, &given.nulls) {
        plugins::check_class(&mut verdict);
        if let Some(key) = verdict.name.strip_suffix(".plugin.version") {
            verdict.is_visible = !key.ends_with(".converter") || config.contains_key(key);
        }
        // A connector's own word on a key counts, but must not hide what the worker has found.
        if let Some(place) = report.0.iter().position(|earlier| earlier.name == verdict.name) {
            let earlier = &mut report.0[place];
            if earlier.key.is_some() {
                verdict.errors = if verdict.errors.is_empty() {
                    earlier.errors.clone()
                } else {
                    verdict.errors
                };
                *earlier = verdict;
                continue;
            }
            report.0.remove(place);
        }
        report.0.push(verdict);
    }
    for (name, why) in (connector.faults)(&config) {
        report.blame(&name, why);
    }
    for client in clients_of(connector, &config, settings) {
        report.0.extend(settings.policy.judge(client, &config)?);
    }
    report.0.extend(converters);
    Ok(report)
}

/// The clients whose overrides matter.
fn clients_of(connector: &Connector, config: &Props, settings: &Settings) -> Vec<&'static str> {
    let has_queue = config.get(DEAD_LETTERS).is_some_and(|name| !name.trim().is_empty());
    let reads_offsets = settings.is_exactly_once || config.contains_key("offsets.storage.topic");
    let creates_topics = settings.creates_topics && config.keys().any(|key| key.starts_with("topic.creation."));
    let uses = match connector.is_sink() {
        true => [has_queue, true, has_queue],
        false => [true, reads_offsets, reads_offsets || creates_topics],
    };
    ["producer", "consumer", "admin"]
        .into_iter()
        .zip(uses)
        .filter_map(|(client, is_used)| is_used.then_some(client))
        .collect()
}

/// Checks the clients of a task that starts. Its config may have been stored under another policy.
pub(crate) fn check_clients(config: &Props, clients: &Clients, settings: &Settings) -> Result<()> {
    for client in clients_of(connectors::of(config)?, config, settings) {
        let (props, kind) = match client {
            "producer" => (&clients.producer, Client::PRODUCER),
            "consumer" => (&clients.consumer, Client::CONSUMER),
            _ => (&clients.admin, Client::ADMIN),
        };
        config_def::validate(props, kind).map_err(|e| Error::config(e.text()))?;
        let verdicts = settings.policy.judge(client, config)?;
        verdicts
            .into_iter()
            .flat_map(|verdict| verdict.errors)
            .next()
            .map_or(Ok(()), |why| Err(Error::config(why)))?;
    }
    Ok(())
}

/// Returns the config to store, if it is valid.
pub(crate) fn accept(given: Given, settings: &Settings) -> Answer<Given> {
    let report = validate(&given, settings)?;
    let errors = report.errors();
    if errors.is_empty() {
        return Ok(given);
    }
    Err(Refused::bad(format!(
        "Connector configuration is invalid and contains the following {} error(s):\n{}\nYou can also find the above \
         list of errors at the endpoint `/connector-plugins/{{connectorType}}/config/validate`",
        errors.len(),
        errors.join("\n")
    )))
}
