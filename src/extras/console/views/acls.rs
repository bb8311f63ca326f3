//! Access control lists.

use kt_changes::rows;
use kt_client::admin::{AclBinding, AclPermission, PatternType};
use kt_common::command::Command;
use kt_common::visibility::all_acls;
use kt_formats::wire::ErrorCode;
use maud::{Html, html};

use crate::page::{Failure, Page};
use crate::parts::list::{self, Column};
use crate::parts::{self, Tone, form};
use crate::visit::Visit;

pub const HEADINGS: [&str; 6] = ["Principal", "Permission", "Operation", "Type", "Resource", "Host"];

/// A cell below each of the [`HEADINGS`].
pub fn cells(AclBinding { pattern, entry }: &AclBinding) -> Html {
    html! {
        th.wrap scope="row" { (entry.principal) }
        td { (parts::badge(if entry.permission == AclPermission::Allow { Tone::Good } else { Tone::Bad }, entry.permission.name())) }
        td { (entry.operation) }
        td { (pattern.resource_type) }
        td.wrap { @if pattern.pattern_type == PatternType::Prefixed { span.tag { "prefix" } } code { (pattern.name) } }
        td { code { (entry.host) } }
    }
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let command = visit.here(Command::new("acls list"));
    let all = match all_acls(&visit.cluster.admin().await?).await {
        Err(e) if e.code == ErrorCode::SECURITY_DISABLED && !visit.wants_json() => {
            let advice = html! { "Every client has all permissions until the brokers have an " code { "authorizer.class.name" } "." };
            return Ok(Page::new("ACLs", parts::empty("This cluster has no authorizer", advice)).command(command));
        }
        all => all?,
    };
    let columns: [Column<&AclBinding>; 7] = [
        ("Principal", Some(|a, b| a.entry.cmp(&b.entry))),
        ("Permission", Some(|a, b| a.entry.permission.cmp(&b.entry.permission))),
        (
            "Operation",
            Some(|a, b| a.entry.operation.name().cmp(b.entry.operation.name())),
        ),
        ("Type", Some(|a, b| a.pattern.cmp(&b.pattern))),
        ("Resource", Some(|a, b| a.pattern.name.cmp(&b.pattern.name))),
        ("Host", None),
        ("Action", None),
    ];
    let cells = |acl: &&AclBinding| {
        let AclBinding { pattern, entry } = acl;
        let label =
            html! { "Remove" span.unseen { " " (entry.operation) " of " (entry.principal) " on " (pattern.name) } };
        html! {
            (cells(acl))
            td { (form::button(visit, "acls/remove", &[("acl", &serde_json::json!(acl))], "quiet", label)) }
        }
    };
    let matches = list::matcher(visit);
    let shown = all
        .iter()
        .filter(|acl| matches(&format!("{} {}", acl.entry.principal, acl.pattern.name)))
        .collect();
    let nothing = parts::empty(
        "No ACLs yet",
        "Only super users have access, unless the brokers allow everyone where no ACL is found.",
    );
    let body = html! {
        (list::filter(visit, "Filter by principal or resource", html! {}))
        (list::table(visit, ("ACLs", nothing), &columns, shown, cells))
    };
    Ok(Page::new("ACLs", body)
        .actions(form::link(visit, visit.url("acls/add", &[]), "primary", "Add an ACL"))
        .command(command)
        .json(visit, || all.iter().map(rows::acl).collect()))
}
