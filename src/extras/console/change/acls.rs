//! Adds and removes ACLs.

use kt_changes::acls::rules::group_by_resource;
use kt_changes::acls::{AddRules, RemoveRules};
use kt_client::admin::{AclBinding, AclOperation, AclResourceType, PatternType};
use maud::html;
use serde_json::json;

use super::{Form, Proposal};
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

pub(super) async fn add(visit: &Visit) -> Result<Proposal, Failure> {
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

    let request = AddRules {
        rules: group_by_resource([parse(&acl.to_string())?]),
        skips_existing: true,
    };
    Ok(Proposal {
        title: "Add an ACL".to_owned(),
        name: "acls add",
        back: visit.url("acls", &[]),
        ..Proposal::of(visit, &request).await?
    })
}

fn parse(json: &str) -> Result<AclBinding, Failure> {
    serde_json::from_str(json).map_err(|e| Failure::invalid(format!("That is not a valid ACL: {e}")))
}

pub(super) async fn remove(visit: &Visit) -> Result<Proposal, Failure> {
    let request = RemoveRules {
        rules: group_by_resource([parse(visit.params.required("acl")?)?]),
        names_operations: true,
    };

    Ok(Proposal {
        title: "Remove an ACL".to_owned(),
        name: "acls remove",
        back: visit.url("acls", &[]),
        ..Proposal::of(visit, &request).await?
    })
}
