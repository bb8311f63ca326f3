//! Adds and removes ACLs.

use kt_client::admin::{AclBinding, AclOperation, AclPermission, AclResourceType, PatternType};
use kt_ops::plan::Plans;
use kt_ops::plan::acls::{AddAcls, RemoveAcls, supported_operations};
use maud::html;
use serde_json::json;

use super::{Form, Proposal, Work};
use crate::command::Command;
use crate::page::Failure;
use crate::parts::form;
use crate::visit::Visit;

/// The first two of each of Kafka's lists are UNKNOWN and ANY, which no ACL has.
fn choices<T: Copy>(all: &[T], name: fn(T) -> &'static str) -> Vec<(&'static str, &'static str)> {
    all.iter().skip(2).map(|one| (name(*one), name(*one))).collect()
}

pub(super) fn form(visit: &Visit) -> Form {
    let fields = html! {
        (form::text(visit, "principal", "Principal", "Such as User:alice. User:* means everybody."))
        (form::select(visit, "permission", "Permission", &[("ALLOW", "ALLOW"), ("DENY", "DENY")]))
        (form::select(visit, "operation", "Operation", &choices(AclOperation::ALL, AclOperation::name)))
        (form::select(visit, "type", "Resource type", &choices(AclResourceType::ALL, AclResourceType::name)))
        (form::text(visit, "name", "Resource name", "* means all. The cluster needs none."))
        (form::check(visit, "prefixed", "The name is a prefix"))
        (form::text(visit, "host", "Host", "The client's IP address. Empty for any."))
    };
    Form {
        title: "Add an ACL".to_owned(),
        fields,
        back: visit.url("acls", &[]),
    }
}

fn proposal(visit: &Visit, (title, name): (&str, &'static str), acl: &AclBinding, plans: Plans) -> Proposal {
    let AclBinding { pattern, entry } = acl;
    let side = if entry.permission == AclPermission::Deny {
        "deny"
    } else {
        "allow"
    };
    let command = Command::new(name)
        .option(&format!("{side}-principal"), &entry.principal)
        .options(&format!("{side}-host"), Some(&entry.host).filter(|host| *host != "*"))
        .option("operation", entry.operation.name().replace('_', "").to_lowercase());
    let command = match pattern.resource_type {
        AclResourceType::Cluster => command.flag("cluster"),
        AclResourceType::User => command.option("user-principal", &pattern.name),
        other => command.option(&other.name().to_lowercase().replace('_', "-"), &pattern.name),
    };
    let is_prefixed = pattern.pattern_type == PatternType::Prefixed;
    Proposal {
        title: title.to_owned(),
        command: visit.here(command.options("resource-pattern-type", is_prefixed.then_some("prefixed"))),
        name,
        work: Work {
            plans: Some(plans),
            ..Work::default()
        },
        back: visit.url("acls", &[]),
        ..Proposal::default()
    }
}

pub(super) fn add(visit: &Visit) -> Result<Proposal, Failure> {
    let params = &visit.params;
    let principal = params.get("principal").filter(|principal| principal.contains(':'));
    let principal =
        principal.ok_or_else(|| Failure::invalid("A principal has a type and a name, such as User:alice."))?;
    let name = params
        .get("name")
        .or((params.get("type") == Some("CLUSTER")).then_some("kafka-cluster"));
    let acl = json!({
        "pattern": {
            "resource_type": params.get("type"),
            "name": name.ok_or_else(|| Failure::invalid("The resource needs a name."))?,
            "pattern_type": if params.get("prefixed").is_some() { PatternType::Prefixed } else { PatternType::Literal },
        },
        "entry": {
            "principal": principal,
            "host": params.get("host").unwrap_or("*"),
            "operation": params.get("operation"),
            "permission": params.get("permission"),
        },
    });
    let (acl, mut plans) = (parse(&acl.to_string())?, Plans::default());
    let (kind, supported) = (
        acl.pattern.resource_type,
        supported_operations(acl.pattern.resource_type),
    );
    if !supported.contains(&acl.entry.operation) {
        let names = Vec::from_iter(supported.iter().map(|operation| operation.name())).join(", ");
        return Err(Failure::invalid(format!(
            "A resource of the type {kind} has only these operations: {names}."
        )));
    }
    plans.push(AddAcls::all([acl.clone()]));
    Ok(proposal(visit, ("Add an ACL", "acls add"), &acl, plans))
}

fn parse(json: &str) -> Result<AclBinding, Failure> {
    serde_json::from_str(json).map_err(|e| Failure::invalid(format!("That is not a valid ACL: {e}")))
}

pub(super) fn remove(visit: &Visit) -> Result<Proposal, Failure> {
    let (acl, mut plans) = (parse(visit.params.required("acl")?)?, Plans::default());
    plans.push(RemoveAcls::exactly([acl.clone()]));
    Ok(proposal(visit, ("Remove an ACL", "acls remove"), &acl, plans))
}
