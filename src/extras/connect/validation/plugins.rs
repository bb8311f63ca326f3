//! Checks the keys that name a converter, a transform or a predicate.

use kt_client::java_class;
use kt_connect_plugins::Props;
use kt_connect_plugins::catalog::{self, Role};
use kt_connect_plugins::config::{Type, with_prefix};
use kt_java::hash::hash_map_order;

use super::definition::{Slot, plugin_in};
use super::rules::{self, BadVersion};
use super::{Report, Verdict};
use crate::connectors::{self, USE_KAFKAS};

fn interface(role: Role) -> &'static str {
    match role {
        Role::Transformation => "org.apache.kafka.connect.transforms.Transformation",
        Role::Predicate => "org.apache.kafka.connect.transforms.predicates.Predicate",
        Role::Converter => "org.apache.kafka.connect.storage.Converter",
        Role::HeaderConverter => "org.apache.kafka.connect.storage.HeaderConverter",
    }
}

/// For a name that is no plugin of the role: the class if there is one, and what is wrong.
fn misfit(slot: &Slot, name: &str) -> (Option<String>, String) {
    const ABSTRACT: &str = "This class is abstract and cannot be created.";
    let nested = catalog::list(slot.role)
        .map(|plugin| plugin.class)
        .filter(|class| class.starts_with(&format!("{name}$")));
    let nested = Vec::from_iter(nested).join(", ");
    let other = catalog::find(name)
        .map(|plugin| plugin.class)
        .or(connectors::find(name).ok().map(|found| found.class));
    if let Some(class) = other {
        let interface = interface(slot.role).rsplit('.').next().unwrap_or_default();
        (
            Some(class.to_owned()),
            format!("Class class {class} does not implement the {interface} interface"),
        )
    } else if name == interface(slot.role) {
        (Some(name.to_owned()), ABSTRACT.to_owned())
    } else if !nested.is_empty() {
        (Some(name.to_owned()), format!("{ABSTRACT} Did you mean {nested}?"))
    } else {
        (None, not_found(&slot.key, name))
    }
}

fn not_found(key: &str, class: &str) -> String {
    let why = format!("Invalid value {class} for configuration {key}: Class {class} could not be found.");
    match is_of_a_vendor(class) {
        true => format!("{why} {}", java_class::cannot_run(class, USE_KAFKAS)),
        false => why,
    }
}

/// Refuses a class that is not Kafka's, in a key of a connector. Those for logins are left to the clients, which know some.
pub(super) fn check_class(verdict: &mut Verdict) {
    let is_class = verdict.name.ends_with(".class") && verdict.key.as_ref().is_some_and(|key| key.kind == Type::Class);
    if !is_class || verdict.name.starts_with("sasl.") || verdict.name.starts_with("ssl.") {
        return;
    }
    if let Some(class) = verdict
        .value
        .take_if(|class| !class.is_empty() && !class.starts_with("org.apache.kafka."))
    {
        verdict.errors.push(not_found(&verdict.name, &class));
    }
}

/// Whether a jar may well have this class, so that Kafka's worker would find it. Any other name is a mistake there too.
fn is_of_a_vendor(class: &str) -> bool {
    let is_made_up = class.split('.').any(|part| ["example", "such"].contains(&part));
    let has_domain = matches!(Vec::from_iter(class.split('.'))[..], [top, _, _, ..] if (2..=3).contains(&top.len()));
    has_domain && !is_made_up && !class.starts_with("org.apache.kafka.")
}

/// Returns the verdicts on a converter's own keys.
pub(super) fn check(report: &mut Report, slot: &Slot, config: &Props) -> Vec<Verdict> {
    let Some(name) = config.get(&slot.key).map(|name| name.trim()) else {
        return Vec::new();
    };
    let is_converter = matches!(slot.role, Role::Converter | Role::HeaderConverter);
    let Some(plugin) = plugin_in(config, &slot.key, slot.role) else {
        let (class, why) = misfit(slot, name);
        report.on(&slot.version_key).is_visible = class.is_some() || !is_converter;
        let verdict = report.on(&slot.key);
        (verdict.value, verdict.errors) = (class, vec![why]);
        return Vec::new();
    };
    report.on(&slot.key).value = Some(plugin.class.to_owned());
    match rules::version(
        plugin.class,
        plugin.roles.len(),
        config.get(&slot.version_key).map(String::as_str),
    ) {
        Ok(()) => {}
        Err(BadVersion::Malformed(why)) => report.blame(&slot.version_key, why),
        Err(BadVersion::Missing(why)) => {
            report.blame(&slot.key, &why);
            report.blame(&slot.version_key, why);
            return Vec::new();
        }
    }
    if !is_converter {
        let [negate, predicate] =
            ["negate", "predicate"].map(|key| format!("{}{key}", slot.key.trim_end_matches("type")));
        if slot.role == Role::Transformation && config.contains_key(&negate) && !config.contains_key(&predicate) {
            let why = format!(
                "Config '{negate}' was provided but there is no config '{predicate}' defining a predicate to be negated."
            );
            report.blame(&slot.key, why);
        }
        return Vec::new();
    }
    let prefix = format!("{}.", slot.key);
    let mut own = with_prefix(config, &prefix);
    own.entry("converter.type".into())
        .or_insert_with(|| slot.key.trim_end_matches(".converter").to_owned());
    let verdicts = hash_map_order(Verdict::all(plugin.config_def(), &own, &[]), |verdict| {
        verdict.name.as_str()
    });
    verdicts
        .into_iter()
        .map(|verdict| verdict.with_prefix(&prefix))
        .collect()
}
