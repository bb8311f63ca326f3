//! The result of `--alter` as rows, one for each configuration.

use std::collections::HashMap;

use serde_json::{Value, json};

use super::changes::Changes;
use super::describe::{CLIENT_ID, ENTITY, ENTITY_TYPE, IP, USER};
use super::options::{EntityType, Request};
use crate::ui::table::{self, Column, Shape, Sheet};
use crate::{CliError, CliResult, Ui};
use kt_client::config_def;
use kt_java::lang::parse_double;
use kt_ops::plan::configs::Setting;

/// The values before the change by name, as far as they could be read.
pub type Old = HashMap<String, Setting>;

const CHANGE: Column = table::text("change", "set or deleted");

pub static CONFIGS: Shape = Shape {
    action: "--alter",
    columns: &[
        ENTITY_TYPE,
        ENTITY,
        table::text("name", "name of the configuration"),
        CHANGE,
        table::text("value", "its new value, null for passwords"),
        table::text(
            "old_value",
            "the value in effect before, null for passwords or if it cannot be read",
        )
        .headed("WAS"),
        table::ERROR,
    ],
};

pub static QUOTAS: Shape = Shape {
    action: "--alter of users, clients and ips",
    columns: &[
        USER,
        CLIENT_ID,
        IP,
        table::text("name", "name of the quota or SCRAM mechanism"),
        CHANGE,
        table::number("value", "the new quota"),
        table::number("old_value", "the quota before").headed("WAS"),
        table::ERROR,
    ],
};

/// Prints the requested changes with their result, `end`. Prints no rows if the request was not sent.
///
/// # Errors
/// Those of `end`.
pub fn print(ui: &mut Ui, request: &Request, changes: &Changes, old: &Old, end: CliResult) -> CliResult {
    let error = match &end {
        Ok(()) => Value::Null,
        Err(CliError::Request(e)) => json!(e.text()),
        Err(_) => return end,
    };
    let set = changes.added.iter().map(|(name, value)| (name, "set", Some(value)));
    let deleted = changes.deleted.iter().map(|name| (name, "deleted", None));
    let is_quota = matches!(
        request.primary_type(),
        EntityType::Users | EntityType::Clients | EntityType::Ips
    );
    let mut sheet = Sheet::new(if is_quota { &QUOTAS } else { &CONFIGS });
    for (name, change, value) in set.chain(deleted) {
        let mut row = match is_quota {
            true => [EntityType::Users, EntityType::Clients, EntityType::Ips]
                .map(|t| entity(request, t))
                .to_vec(),
            false => vec![
                json!(request.primary_type().singular()),
                json!(request.names.first().filter(|name| !name.is_empty())),
            ],
        };
        let shown = |value: Option<&str>| match is_quota {
            true => json!(value.and_then(parse_double)),
            false => json!(value.filter(|_| !config_def::is_password(name))),
        };
        let (value, old) = (value.map(String::as_str), old.get(name).and_then(Setting::value));
        row.extend([json!(name), json!(change), shown(value), shown(old), error.clone()]);
        sheet.push(row);
    }
    sheet.print_and_end(ui, end)
}

/// Says what the values were, beside Kafka's text.
pub fn note(ui: &mut Ui, changes: &Changes, old: &Old) -> CliResult {
    for name in changes.added_names().chain(changes.deleted.iter().map(String::as_str)) {
        let was = match old.get(name).filter(|_| !config_def::is_password(name)) {
            Some(Setting::Own(value)) => format!("was {value}"),
            Some(Setting::Inherited(Some(value))) if !value.is_empty() => {
                format!("was not set, and {value} by default")
            }
            Some(Setting::Inherited(_)) => "was not set".to_owned(),
            Some(Setting::Secret) | None => continue,
        };
        ui.note(&format!("{name} {was}"))?;
    }
    Ok(())
}

/// The name of the entity of this type, if the request has one.
fn entity(request: &Request, wanted: EntityType) -> Value {
    let mut all = request.types.iter().zip(&request.names);
    match all.find(|(t, _)| **t == wanted) {
        Some((_, name)) if name.is_empty() => json!("<default>"),
        Some((_, name)) => json!(name),
        None => Value::Null,
    }
}
