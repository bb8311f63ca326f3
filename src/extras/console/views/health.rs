//! The findings of `kt status`, as far as the user's roles show them.

use kt_common::command::Command;
use kt_common::words::count;
use kt_health::findings::{self, Id, Ignored, Snapshot, StatusFinding, Subjects};
use kt_health::lag::Report;
use kt_health::status::Status;
use kt_health::status::report::unchecked_in;
use maud::{Html, html};

use super::brokers;
use crate::parts::amount;
use crate::team::quotes::{HIDDEN_CAUSE, may_see_traces};
use crate::team::rights::Right;
use crate::visit::Visit;

const MAX_LINKS: usize = 8;
const MAX_UNCHECKED: usize = 20;

struct Link {
    name: String,
    url: String,
}

pub fn section(visit: &Visit, status: &Status, report: Option<&Report>) -> Html {
    let loads = brokers::load::known_so_far(visit);
    let mut snapshot = Snapshot::of(status);
    if let Some(report) = report {
        snapshot = snapshot.with_groups(report);
    }
    if let Some(Ok(loads)) = loads.as_deref() {
        snapshot.loads = loads;
    }

    // These texts can name groups and topics.
    let unchecked = if sees_everything(visit) {
        unchecked_in(snapshot)
    } else {
        Vec::new()
    };

    let mut found = findings::find(snapshot, &Ignored::default());
    found.retain(|finding| is_shown(visit, finding));
    let (problems, risks): (Vec<_>, Vec<_>) = found.iter().partition(|finding| finding.is_problem());
    let has_stopped_group = risks.iter().any(|finding| finding.id == Id::IdleGroup);

    html! {
        section.health.sick[!problems.is_empty()] aria-label="Health" {
            @if !problems.is_empty() {
                p.title { (count(problems.len(), "problem")) }
                ul { @for finding in &problems { (item(visit, finding)) } }
            } @else if report.is_none() {
                p.title { "No problems found so far" }
                p { "The groups have not been read yet." }
            } @else if !unchecked.is_empty() {
                p.title { "No problems found, but some checks could not run" }
            } @else if has_stopped_group {
                p.title { "The cluster is well, but not every group is consuming" }
            } @else if sees_everything(visit) {
                p.title { "All is well" }
                p { "Every partition has a leader and takes writes, every replica is in sync, and no group is stuck." }
            } @else {
                p.title { "No problems found" }
                p { "This covers the brokers and the resources that your roles can see." }
            }
            @if !unchecked.is_empty() {
                details.fold {
                    summary { "Not known" }
                    ul { @for line in unchecked.iter().take(MAX_UNCHECKED) { li { (line) } } }
                    @if unchecked.len() > MAX_UNCHECKED { p.hint { "and " (amount(unchecked.len() - MAX_UNCHECKED)) " more" } }
                }
            }
            @if !risks.is_empty() {
                details.fold open[has_stopped_group] {
                    summary { (count(risks.len(), "risk")) }
                    ul { @for finding in &risks { (item(visit, finding)) } }
                }
            }
        }
    }
}

fn sees_everything(visit: &Visit) -> bool {
    visit.rights.allow_everywhere(Right::Look)
}

fn is_shown(visit: &Visit, finding: &StatusFinding) -> bool {
    sees_everything(visit) || !links(visit, finding).is_empty()
}

fn item(visit: &Visit, finding: &StatusFinding) -> Html {
    let consequences: Vec<&StatusFinding> = finding.consequences.iter().filter(|one| is_shown(visit, one)).collect();

    // A command names the first of its subjects, which the user may not see.
    let is_about_visible = matches!(finding.subjects, Subjects::Nodes(_) | Subjects::Connector(_));
    let command = finding
        .command
        .as_ref()
        .filter(|_| is_about_visible || sees_everything(visit));

    html! {
        li {
            (evidence(visit, finding))
            @if consequences.is_empty() || !finding.is_effect_implied() { p.dim { (finding.effect) } }
            @if !consequences.is_empty() {
                ul { @for one in consequences { li { (evidence(visit, one)) p.dim { (one.effect) } } } }
            }
            @match command {
                Some(line) => p.hint { (finding.advice) " " code { (visit.here(Command::of(line.clone()))) } },
                None if finding.command.is_none() => p.hint { (finding.advice) },
                None => {},
            }
        }
    }
}

fn evidence(visit: &Visit, finding: &StatusFinding) -> Html {
    let text = match &finding.subjects {
        Subjects::Connector(name) if !may_see_cause(visit, name) => {
            format!("connector {name} has failed: {HIDDEN_CAUSE}")
        }
        Subjects::Partitions(_) | Subjects::Transactions(_) if sees_everything(visit) => finding.evidence(),
        _ => finding.what.clone(),
    };
    let links = links(visit, finding);

    html! {
        p { (text) }
        div.chips {
            @for link in links.iter().take(MAX_LINKS) { a.chip href=(link.url) { (link.name) } }
            @if links.len() > MAX_LINKS { span.hint { "and " (amount(links.len() - MAX_LINKS)) " more" } }
        }
    }
}

fn may_see_cause(visit: &Visit, connector: &str) -> bool {
    let workers = visit.cluster.workers().ok().flatten();

    workers.is_some_and(|workers| may_see_traces(&visit.rights, &workers, connector))
}

/// Links to those of its subjects that the user may see.
fn links(visit: &Visit, finding: &StatusFinding) -> Vec<Link> {
    let (mut names, page): (Vec<&str>, _) = match &finding.subjects {
        Subjects::Nodes(ids) if finding.id == Id::ControllerDown => return node_links(visit, "Controller", ids),
        Subjects::Nodes(ids) => return node_links(visit, "Broker", ids),
        Subjects::Partitions(partitions) => (partitions.iter().map(|partition| &*partition.topic).collect(), "topic"),
        Subjects::Topics(names) => (names.iter().map(String::as_str).collect(), "topic"),
        Subjects::Groups(names) => (names.iter().map(String::as_str).collect(), "group"),
        Subjects::Connector(name) => (vec![name], "connector"),
        _ => return Vec::new(),
    };
    names.dedup();
    names.retain(|name| visit.rights.allow(Right::Look, name));

    let links = names.into_iter().map(|name| Link {
        name: name.to_owned(),
        url: visit.url(page, &[(page, &name)]),
    });
    links.collect()
}

fn node_links(visit: &Visit, role: &str, ids: &[i32]) -> Vec<Link> {
    let mut ids = ids.to_vec();
    ids.dedup();

    let links = ids.into_iter().map(|id| Link {
        name: format!("{role} {id}"),
        url: brokers::url(visit, id),
    });
    links.collect()
}
