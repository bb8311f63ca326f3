//! The requests under `/connector-plugins`.

use kt_connect_plugins::catalog::{self, Role, VERSION};
use kt_connect_plugins::config::{Key, rest_name};
use serde_json::{Value as Json, json};

use super::body;
use crate::connectors;
use crate::error::{Answer, Refused};
use crate::settings::Settings;
use crate::validation::rules::{self, BadVersion};
use crate::validation::{self, Verdict, definition};

pub(super) fn list(is_only_connectors: bool, settings: &Settings) -> Json {
    let connectors = connectors::ALL
        .iter()
        .filter(|connector| settings.offers(connector))
        .map(|connector| (connector.class, connector.type_name()));
    let roles = [
        Role::Transformation,
        Role::Predicate,
        Role::Converter,
        Role::HeaderConverter,
    ];
    let others = roles
        .into_iter()
        .flat_map(|role| catalog::list(role).map(move |plugin| (plugin.class, role.name())));
    let all = connectors.chain(others.filter(|_| !is_only_connectors));
    all.map(|(class, kind)| json!({"class": class, "type": kind, "version": VERSION}))
        .collect()
}

fn show_key(key: &Key) -> Json {
    json!({
        "name": key.name,
        "type": rest_name(key.kind),
        "required": key.required,
        "default_value": key.default,
        "importance": rest_name(key.importance),
        "documentation": key.documentation,
        "group": key.group,
        "order_in_group": key.order_in_group,
        "width": rest_name(key.width),
        "display_name": key.display_name,
        "dependents": key.dependents,
    })
}

pub(super) fn definition(name: &str, version: Option<&str>) -> Answer<Json> {
    let (class, copies, keys) = match (connectors::find(name), catalog::find(name)) {
        (Ok(connector), _) => {
            let (mut own, mut common) = ((connector.definition)(), definition::base(connector).keys);
            common.retain(|key| own.get(&key.name).is_none());
            own.keys.extend(common);
            (connector.class, 1, own.keys)
        }
        (_, Some(plugin)) => (plugin.class, plugin.roles.len(), plugin.config_def().keys),
        _ => return Err(Refused::not_found(format!("Unknown plugin {name}."))),
    };
    match rules::version(class, copies, version) {
        Ok(()) => Ok(keys.iter().map(show_key).collect()),
        Err(BadVersion::Missing(why)) => Err(Refused::bad(why)),
        Err(BadVersion::Malformed(_)) => Err(Refused::bad(format!(
            "Invalid version specification: {}",
            version.unwrap_or_default()
        ))),
    }
}

fn show_verdict(verdict: &Verdict) -> Json {
    let value = json!({
        "name": verdict.name,
        "value": verdict.value,
        "recommended_values": verdict.key.as_ref().map_or(&[][..], |key| &key.recommended),
        "errors": verdict.errors,
        "visible": verdict.is_visible,
    });
    json!({"definition": verdict.key.as_ref().map(show_key), "value": value})
}

pub(super) fn validate(name: &str, body: &[u8], settings: &Settings) -> Answer<Json> {
    let given = body::config(body)?.ok_or_else(body::no_body)?;
    let class = given.props.get("connector.class");
    let short = |name: &'_ str| name.strip_suffix("Connector").unwrap_or(name).to_owned();
    if let Some(class) = class.filter(|class| !short(class).ends_with(&short(name))) {
        return Err(Refused::bad(format!(
            "Included connector type {class} does not match request type {name}"
        )));
    }
    // Here Kafka does not unwrap its exceptions.
    let report = validation::validate(&given, settings).map_err(|Refused { status, message }| {
        let class = match status {
            400 => "org.apache.kafka.connect.runtime.rest.errors.BadRequestException",
            _ => kt_connect_plugins::class::CONFIG,
        };
        Refused::new(500, format!("{class}: {}", message.unwrap_or_default()))
    })?;
    let mut groups = Vec::new();
    for group in report
        .0
        .iter()
        .filter_map(|verdict| verdict.key.as_ref()?.group.as_ref())
    {
        groups.extend((!groups.contains(&group)).then_some(group));
    }
    let configs = Vec::from_iter(report.0.iter().map(show_verdict));
    Ok(json!({"name": class, "error_count": report.errors().len(), "groups": groups, "configs": configs}))
}
