//! ACLs as Kafka's text, as rows, and in plain words.

use kt_changes::rows;
use kt_client::ApiError;
use kt_client::admin::{AccessControlEntry, AclBinding, ResourcePattern};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Column, Shape, Sheet, values};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::output::Older;

use super::rules::Rules;

const RESOURCE_TYPE: Column = table::text("resource_type", "TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, ...");
const RESOURCE_NAME: Column = table::text("resource_name", "name or prefix of the resource; '*' means all");
const PATTERN_TYPE: Column = table::text("pattern_type", "LITERAL or PREFIXED");
const PRINCIPAL: Column = table::text("principal", "who it is for, such as User:alice");
const HOST: Column = table::text("host", "where they connect from; '*' means anywhere");
const OPERATION: Column = table::text("operation", "READ, WRITE, ALL, ...");
const PERMISSION: Column = table::text("permission", "ALLOW or DENY");

pub(crate) static ACLS: Shape = Shape {
    action: "--list",
    columns: &[
        RESOURCE_TYPE,
        RESOURCE_NAME,
        PATTERN_TYPE,
        PRINCIPAL,
        HOST,
        OPERATION,
        PERMISSION,
    ],
};

pub(crate) static CHANGES: Shape = Shape {
    action: "--add, --remove",
    columns: &[
        RESOURCE_TYPE,
        RESOURCE_NAME,
        PATTERN_TYPE,
        PRINCIPAL,
        HOST,
        OPERATION,
        PERMISSION,
        table::ERROR,
        table::CONFIRMED,
        table::CHANGE_ID,
    ],
};

/// Prints the ACLs of these principals, or all if there are none.
pub(super) fn print_list(ui: &mut Ui, found: &Rules, principals: &[String]) -> CliResult {
    if ui.format() != Format::Kafka {
        return print_rows(ui, found, principals);
    }
    if principals.is_empty() {
        return print_text(ui, found, |_| true);
    }

    for principal in principals {
        writeln!(ui.out(), "ACLs for principal `{principal}`")?;
        print_text(ui, found, |entry| entry.principal == *principal)?;
    }
    Ok(())
}

fn print_rows(ui: &mut Ui, found: &Rules, principals: &[String]) -> CliResult {
    let mut sheet = Sheet::new(&ACLS);

    for (pattern, entries) in found {
        for entry in entries {
            if principals.is_empty() || principals.contains(&entry.principal) {
                sheet.push(values(rows::acl(&AclBinding {
                    pattern: pattern.clone(),
                    entry: entry.clone(),
                })));
            }
        }
    }
    sheet.print(ui)
}

fn print_text(ui: &mut Ui, found: &Rules, is_shown: impl Fn(&AccessControlEntry) -> bool) -> CliResult {
    for (pattern, entries) in found {
        let shown: Vec<_> = entries.iter().filter(|entry| is_shown(entry)).collect();
        if shown.is_empty() {
            continue;
        }

        if Older::AclsInWords.applies() && ui.prints_as_with_zookeeper() {
            print_as_sentences(ui, pattern, &shown)?;
        } else if Older::SpacesAroundAcls.applies() {
            writeln!(
                ui.out(),
                "Current ACLs for resource `{pattern}`: \n {} \n",
                entry_lines(shown)
            )?;
        } else {
            writeln!(
                ui.out(),
                "Current ACLs for resource `{pattern}`:\n{}\n",
                entry_lines(shown)
            )?;
        }
    }
    Ok(())
}

fn print_as_sentences(ui: &mut Ui, pattern: &ResourcePattern, entries: &[&AccessControlEntry]) -> CliResult {
    let mut lines = Vec::new();
    for entry in entries {
        lines.push(format!(
            "\t{} has {} permission for operations: {} from hosts: {}",
            entry.principal,
            camel_case(entry.permission.name()),
            camel_case(entry.operation.name()),
            entry.host
        ));
    }

    let kind = camel_case(pattern.resource_type.name());
    let resource = format!("{kind}:{}:{}", pattern.pattern_type.name(), pattern.name);
    Ok(writeln!(
        ui.out(),
        "Current ACLs for resource `{resource}`: \n {} \n",
        lines.join("\n")
    )?)
}

/// `DescribeConfigs` from `DESCRIBE_CONFIGS`.
fn camel_case(name: &str) -> String {
    let words = name.split('_').filter_map(|word| word.split_at_checked(1));

    words
        .map(|(first, rest)| first.to_owned() + &rest.to_lowercase())
        .collect()
}

/// An ACL that a command has tried to add or remove.
pub(super) struct Changed {
    pub acl: AclBinding,
    pub outcome: Result<(), ApiError>,
    pub receipt: table::Receipt,
}

/// Prints a row for each ACL that was added or removed, and fails if one has an error. Kafka's text has no rows.
pub(super) fn print_changes(ui: &mut Ui, changes: &[Changed]) -> CliResult {
    if ui.format() == Format::Kafka {
        return Ok(());
    }

    let mut sheet = Sheet::new(&CHANGES);
    for Changed { acl, outcome, receipt } in changes {
        let mut row = values(rows::acl(acl));
        row.push(outcome.as_ref().err().map(ApiError::text).into());
        sheet.push_change(row, *receipt);
    }
    sheet.print(ui)?;

    if changes.iter().any(|changed| changed.outcome.is_err()) {
        return Err(CliError::reported());
    }
    Ok(())
}

/// One indented line per entry, as Kafka prints them.
pub(crate) fn entry_lines<'a>(entries: impl IntoIterator<Item = &'a AccessControlEntry>) -> String {
    entries
        .into_iter()
        .map(|entry| format!("\t{entry}"))
        .collect::<Vec<_>>()
        .join("\n")
}
