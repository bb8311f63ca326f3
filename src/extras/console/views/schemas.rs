//! The subjects of a schema registry, and how their versions differ.

use kt_common::command::Command;
use kt_records::subjects::{self, Subject};
use kt_schemas::client::{Client, Version};
use maud::html;

use crate::page::{Failure, Page};
use crate::parts::diff::diff;
use crate::parts::list::{self, Column};
use crate::parts::{self, bytes, form, known, section};
use crate::team::rights::Right;
use crate::visit::Visit;

pub fn command(visit: &Visit, registry: &Client, command: Command) -> Command {
    command.at_service(&visit.cluster.given.origin, "schema-registry", registry.url())
}

pub fn list(visit: &Visit) -> Result<Page, Failure> {
    let Some(registry) = visit.cluster.registry()? else {
        let advice = html! { "Name one with the property " code { "schema.registry.url" } ", or start " code { "kt broker --schema-registry" } "." };
        return Ok(Page::new(
            "Schemas",
            parts::empty("This cluster has no schema registry", advice),
        ));
    };
    let (mut all, matches) = (subjects::list(&registry)?, list::matcher(visit));
    all.retain(|latest| visit.rights.allow_subject(Right::Look, &latest.subject));
    let columns: [Column<&Version>; 4] = [
        ("Subject", Some(|a, b| a.subject.cmp(&b.subject))),
        ("Type", None),
        ("#Latest version", Some(|a, b| a.version.cmp(&b.version))),
        ("#Id", Some(|a, b| a.id.cmp(&b.id))),
    ];
    let cells = |latest: &&Version| {
        html! {
            th.wrap scope="row" { a href=(visit.url("subject", &[("subject", &latest.subject)])) { (latest.subject) } }
            td { (latest.schema.kind) }
            td.number { (latest.version) }
            td.number { (latest.id) }
        }
    };
    let nothing = parts::empty(
        "No schemas yet",
        html! { "Producers register them, and so does " code { "kt schema register" } "." },
    );
    let shown = all.iter().filter(|latest| matches(&latest.subject)).collect();
    let body = html! {
        (list::filter(visit, "Filter subjects", html! {}))
        (list::table(visit, ("Subjects", nothing), &columns, shown, cells))
    };
    Ok(Page::new("Schemas", body)
        .actions(form::link(
            visit,
            visit.url("schemas/register", &[]),
            "primary",
            "Register a schema",
        ))
        .command(command(visit, &registry, Command::new("schema list")))
        .json(visit, || all.iter().map(subjects::subject_row).collect()))
}

pub fn one(visit: &Visit) -> Result<Page, Failure> {
    let registry = visit
        .cluster
        .registry()?
        .ok_or_else(|| Failure::missing("This cluster has no schema registry."))?;
    let subject = visit.params.required("subject")?;
    let (version, against) = (
        visit.params.get("version").unwrap_or("latest"),
        visit.params.number("against")?,
    );
    let Subject {
        shown,
        other,
        numbers,
        compatibility,
    } = Subject::describe(&registry, subject, version, against)?;
    let choice = |name: &str, label: &str, chosen: i64| {
        html! {
            div.field {
                label for=(name) { (label) }
                select id=(name) name=(name) { @for number in numbers.iter().rev() { option selected[*number == chosen] { (number) } } }
            }
        }
    };
    let equal = || parts::empty("The texts are equal", "Only references or metadata may differ.");
    let references = html! {
        @for r in &shown.schema.references {
            tr {
                th.wrap scope="row" { code { (r.name) } }
                td.wrap { a href=(visit.url("subject", &[("subject", &r.subject), ("version", &r.version)])) { (r.subject) } }
                td.number { (r.version) }
            }
        }
    };
    let body = html! {
        (parts::figures(&[
            ("Version", html! { (shown.version) }),
            ("Id", html! { (shown.id) }),
            ("Type", html! { (shown.schema.kind) }),
            ("Compatibility", known(compatibility)),
        ]))
        @if numbers.len() > 1 {
            form.inline {
                (form::hidden(visit, &["subject"]))
                (choice("version", "Show version", shown.version))
                (choice("against", "Compare with", other.as_ref().unwrap_or(&shown).version))
                button { "Compare" }
            }
        }
        @if let Some(other) = &other { (section(&format!("Changes from version {} to {}", other.version, shown.version), diff("Changes", &other.schema.text, &shown.schema.text).unwrap_or_else(equal))) }
        (section("Schema", html! { pre.block tabindex="0" role="group" aria-label="Schema" { code { (bytes::spread(&shown.schema.text)) } } }))
        @if !shown.schema.references.is_empty() {
            (section("References", parts::table("References", &["Name", "Subject", "#Version"], references)))
        }
    };
    Ok(Page::new(subject, body)
        .actions(form::link(
            visit,
            visit.url("schemas/register", &[("subject", &subject)]),
            "",
            "New version",
        ))
        .below("Schemas", visit.url("schemas", &[]))
        .command(command(
            visit,
            &registry,
            Command::new("schema get")
                .word(subject)
                .option("version", shown.version),
        ))
        .json(visit, || {
            vec![subjects::schema_row(Some(&shown), shown.id, &shown.schema)].into()
        }))
}
