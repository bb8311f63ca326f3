//! ACLs in words, and as commands.

use kt_client::admin::{AccessControlEntry, AclPermission, AclResourceType, PatternType, ResourcePattern};
use kt_common::command::Command;

use super::rules::Rules;

/// `transactional id`
pub fn type_in_words(resource_type: AclResourceType) -> String {
    resource_type.name().to_lowercase().replace('_', " ")
}

/// `topic orders`, or `topic prefix pay`.
pub fn resource_in_words(pattern: &ResourcePattern) -> String {
    let kind = type_in_words(pattern.resource_type);
    let name = &pattern.name;

    match pattern.pattern_type {
        _ if pattern.resource_type == AclResourceType::Cluster => "the cluster".to_owned(),
        PatternType::Prefixed => format!("{kind} prefix {name}"),
        PatternType::Any => format!("{kind} {name} and {kind} prefix {name}"),
        PatternType::Match => format!("{kind} {name} and of every prefix and wildcard that matches it"),
        _ => format!("{kind} {name}"),
    }
}

/// `ALLOW User:alice READ`, with the host if it has one.
pub fn entry_in_words(entry: &AccessControlEntry) -> String {
    let words = format!("{} {} {}", entry.permission, entry.principal, entry.operation);

    match entry.host.as_str() {
        "*" => words,
        host => format!("{words} from {host}"),
    }
}

/// A command for each entry, or for a resource without entries.
pub(super) fn commands(verb: &str, rules: &Rules) -> Vec<Command> {
    let command = Command::new(&format!("acls {verb}"));
    let mut commands = Vec::new();

    for (pattern, entries) in rules {
        if entries.is_empty() {
            commands.push(with_resource(command.clone(), pattern));
        }
        for entry in entries {
            commands.push(with_resource(with_entry(command.clone(), entry), pattern));
        }
    }
    commands
}

fn with_entry(command: Command, entry: &AccessControlEntry) -> Command {
    let side = if entry.permission == AclPermission::Deny {
        "deny"
    } else {
        "allow"
    };
    let host = Some(&entry.host).filter(|host| *host != "*");

    command
        .option(&format!("{side}-principal"), &entry.principal)
        .options(&format!("{side}-host"), host)
        .option("operation", entry.operation.name().replace('_', "").to_lowercase())
}

fn with_resource(command: Command, pattern: &ResourcePattern) -> Command {
    let command = match pattern.resource_type {
        AclResourceType::Cluster => command.flag("cluster"),
        AclResourceType::User => command.option("user-principal", &pattern.name),
        other => command.option(&type_in_words(other).replace(' ', "-"), &pattern.name),
    };

    match pattern.pattern_type {
        PatternType::Literal => command,
        other => command.option("resource-pattern-type", other.name().to_lowercase()),
    }
}
