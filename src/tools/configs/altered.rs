//! Prints the result of a change: Kafka's line, or a row for each configuration.

use std::collections::HashMap;

use kt_changes::configs::changes::{Setting, mean_the_same};
use kt_client::config_def;
use kt_frame::args::configs::entity::{Entity, EntityType};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Column, Receipt, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::lang::parse_double;
use kt_java::output::Older;
use serde_json::{Value, json};

use super::changes::Changes;
use super::describe::{CLIENT_ID, ENTITY, ENTITY_TYPE, IP, USER};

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
        table::CONFIRMED,
        table::CHANGE_ID,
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
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

/// Prints the changes of one entity with their result, `end`.
///
/// # Errors
/// Those of `end`.
pub(super) fn print(
    ui: &mut Ui,
    entity: &Entity,
    changes: &Changes,
    old: &Old,
    end: CliResult,
    receipt: Receipt,
) -> CliResult {
    if ui.format() == Format::Kafka {
        end?;
        note_old_values(ui, changes, old)?;
        print_completion(ui, entity)?;
    } else {
        print_rows(ui, entity, changes, old, end, receipt)?;
    }

    if was_already_so(entity, changes, old) {
        ui.note(&format!("nothing had to be changed for {}", entity.in_words()))?;
    }
    Ok(())
}

fn print_completion(ui: &mut Ui, entity: &Entity) -> CliResult {
    if ui.prints_as_with_zookeeper() {
        return super::older::print_completion(ui, entity);
    }

    let entity_type = entity.primary_type();
    let is_first_wording = Older::FirstConfigsWording.applies();
    let subject = match entity.names[0].as_str() {
        "" if is_first_wording => format!("default config for {} in the cluster,", entity_type.name()),
        "" => format!("default config for {} in the cluster.", entity_type.name()),
        name if is_first_wording => format!("config for {}: {name}.", entity_type.singular()),
        name => format!("config for {} {name}.", entity_type.singular()),
    };

    Ok(writeln!(ui.out(), "Completed updating {subject}")?)
}

/// Prints no rows if the request was not sent.
fn print_rows(
    ui: &mut Ui,
    entity: &Entity,
    changes: &Changes,
    old: &Old,
    end: CliResult,
    receipt: Receipt,
) -> CliResult {
    let error = match &end {
        Ok(()) => Value::Null,
        Err(CliError::Request(e)) => json!(e.text()),
        Err(_) => return end,
    };

    let has_quotas = entity.primary_type().has_quotas();
    let set = changes
        .added
        .iter()
        .map(|(name, value)| (name, "set", Some(value.as_str())));
    let deleted = changes.deleted.iter().map(|name| (name, "deleted", None));

    let mut sheet = Sheet::new(if has_quotas { &QUOTAS } else { &CONFIGS });
    for (name, change, value) in set.chain(deleted) {
        let mut row = entity_cells(entity);
        row.extend([
            json!(name),
            json!(change),
            value_cell(entity, name, value),
            value_cell(entity, name, old.get(name).and_then(Setting::value)),
            error.clone(),
        ]);
        sheet.push_change(row, receipt);
    }
    sheet.print_and_end(ui, end)
}

fn entity_cells(entity: &Entity) -> Vec<Value> {
    if entity.primary_type().has_quotas() {
        let types = [EntityType::Users, EntityType::Clients, EntityType::Ips];
        return types.map(|entity_type| name_cell(entity, entity_type)).to_vec();
    }

    vec![
        json!(entity.primary_type().singular()),
        json!(entity.names.first().filter(|name| !name.is_empty())),
    ]
}

/// The name of this type, if the entity has one.
fn name_cell(entity: &Entity, wanted: EntityType) -> Value {
    let mut all = entity.types.iter().zip(&entity.names);
    match all.find(|(t, _)| **t == wanted) {
        Some((_, name)) if name.is_empty() => json!("<default>"),
        Some((_, name)) => json!(name),
        None => Value::Null,
    }
}

fn value_cell(entity: &Entity, name: &str, value: Option<&str>) -> Value {
    if entity.primary_type().has_quotas() {
        json!(value.and_then(parse_double))
    } else {
        json!(value.filter(|_| !config_def::is_password(name)))
    }
}

/// Says what the values were, beside Kafka's text.
fn note_old_values(ui: &mut Ui, changes: &Changes, old: &Old) -> CliResult {
    for name in changes.names() {
        let was = match old.get(name).filter(|_| !config_def::is_password(name)) {
            Some(Setting::Own(value)) => format!("was {value}"),
            Some(Setting::Inherited(Some(value))) if !value.is_empty() => {
                format!("was not set, and {value} by default")
            }
            Some(Setting::Inherited(_)) => "was not set before".to_owned(),
            Some(Setting::Secret) | None => continue,
        };
        ui.note(&format!("{name} {was}"))?;
    }
    Ok(())
}

/// False if an old value is not known, as for passwords.
fn was_already_so(entity: &Entity, changes: &Changes, old: &Old) -> bool {
    // A broker loads a key store anew when its path is set again, which is how certificates are rotated.
    let reloads_store =
        entity.has(EntityType::Brokers) && changes.added_names().any(|name| name.ends_with("store.location"));

    let were_set = changes
        .added
        .iter()
        .all(|(name, value)| matches!(old.get(name), Some(Setting::Own(before)) if mean_the_same(before, value)));
    let were_absent = changes
        .deleted_names()
        .all(|name| matches!(old.get(name), Some(Setting::Inherited(_))));

    were_set && were_absent && !reloads_store
}
