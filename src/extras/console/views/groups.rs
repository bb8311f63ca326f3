//! Consumer groups, with their lag and verdicts.

use kt_client::wording::brief;
use kt_common::command::Command;
use kt_health::lag::{self, Group, PartitionLag, Report, Verdict};
use maud::{Html, html};

use crate::cluster::QUESTION_LIMIT;
use crate::page::{Failure, Page};
use crate::parts::list::{self, Column};
use crate::parts::{self, amount, duration, form, known, number, rate, section};
use crate::team::rights::Right;
use crate::visit::Visit;

struct Row<'a> {
    group: &'a Group,
    verdict: Verdict,
    lag: Option<i64>,
    lag_ms: Option<i64>,
}

pub async fn list(visit: &Visit) -> Result<Page, Failure> {
    let seen = super::seen(visit, |seen| seen.round.is_some()).await?;
    let (all, now_ms) = seen
        .whole()
        .map(|report| (report.by_urgency(), report.time_ms))
        .unwrap_or_default();
    let matches = list::matcher(visit);
    let shown = all.iter().filter(|group| matches(&group.name));
    let rows = shown.map(|group| Row {
        group,
        verdict: group.verdict(),
        lag: group.lag(),
        lag_ms: group.lag_ms(),
    });
    let columns: [Column<Row<'_>>; 7] = [
        ("Name", Some(|a, b| a.group.name.cmp(&b.group.name))),
        ("Verdict", Some(|a, b| b.verdict.cmp(&a.verdict))),
        ("State", Some(|a, b| a.group.state.cmp(&b.group.state))),
        (
            "#Members",
            Some(|a, b| a.group.members.len().cmp(&b.group.members.len())),
        ),
        ("#Lag", Some(|a, b| a.lag.cmp(&b.lag))),
        ("#Lag in time", Some(|a, b| a.lag_ms.cmp(&b.lag_ms))),
        ("#Rate", None),
    ];
    let cells = |Row {
                     group,
                     verdict,
                     lag,
                     lag_ms,
                 }: &Row<'_>| {
        html! {
            th.wrap scope="row" { a href=(visit.group_url(&group.name)) { (title(&group.name)) } }
            td title=[group.reason()] { (parts::verdict(*verdict)) }
            td { (known(group.state)) }
            td.number { (known(group.state.map(|_| amount(group.members.len())))) }
            td.number { (number(*lag)) }
            td.number { (duration(*lag_ms)) }
            td.number { (rate(group.rate(now_ms))) }
        }
    };
    let nothing = match seen.whole() {
        Some(report) if report.survey.visibility.lacks_groups => parts::empty(
            "No visible groups",
            "The console's Kafka principal needs the Describe permission on a group to list it.",
        ),
        Some(_) if !visit.rights.allow_everywhere(Right::Look) => {
            parts::empty("No visible groups", "No group matches the names of your roles.")
        }
        Some(_) => parts::empty(
            "No groups yet",
            "A group appears when a consumer joins it or commits an offset.",
        ),
        None => parts::loading("Loading the groups and their offsets"),
    };
    let body = html! {
        (parts::caveats(&seen))
        (list::filter(visit, "Filter groups", html! {}))
        (list::table(visit, ("Groups", nothing), &columns, rows.collect(), cells))
    };
    Ok(Page::new("Groups", body)
        .command(visit.here(Command::new("lag")))
        .json(visit, || {
            all.iter().map(|group| lag::rows::group_lag(group, now_ms)).collect()
        })
        .every(if seen.round.is_some() { 2000 } else { 200 }))
}

/// Old clients may leave the name empty.
fn title(name: &str) -> &str {
    if name.trim().is_empty() { "(no name)" } else { name }
}

pub async fn one(visit: &Visit) -> Result<Page, Failure> {
    let name = visit.params.required("group")?;
    let mut seen = super::seen(visit, |seen| seen.round.is_some()).await?;
    if seen.whole().is_some_and(|report| report.group(name).is_none()) {
        // It may be newer than the last round.
        visit.cluster.watch.refresh(QUESTION_LIMIT).await;
        seen = visit.cluster.watch.seen(&visit.rights, |_| true).await;
    }
    let page = |body| {
        Page::new(title(name), body)
            .below("Groups", visit.url("groups", &[]))
            .live()
    };
    let Some(report) = seen.whole() else {
        return Ok(page(parts::loading("Loading the group and its offsets")));
    };
    let group = report
        .group(name)
        .ok_or_else(|| Failure::missing(format!("There is no group '{name}'.")))?;
    let body = html! {
        (parts::caveats(&seen))
        (parts::figures(&[
            ("State", known(group.state)),
            ("Lag", number(group.lag())),
            ("Lost", number(group.lost())),
            ("Lag in time", duration(group.lag_ms())),
            ("Rate", rate(group.rate(report.time_ms))),
            ("Catches up in", duration(group.catch_up_ms(report.time_ms))),
        ]))
        @if !visit.wants_json() { (super::explanation::section(visit, group).await) }
        (super::charts::of_group(visit, name))
        (section("Offsets", offsets(visit, report, group)))
        (section("Members", members(group)))
    };
    let actions = html! {
        @if group.kind() != Some("share") {
            (form::link(visit, visit.url("group/reset", &[("group", &name)]), "", "Reset offsets"))
            (form::link(visit, visit.url("group/delete-offsets", &[("group", &name)]), "", "Delete offsets"))
            (form::button(visit, "group/delete", &[("group", &name)], "danger", html! { "Delete" }))
        }
    };
    Ok(page(body)
        .actions(actions)
        .command(visit.here(Command::new("lag --partitions").word(name)))
        .json(visit, || lag::rows::partition_lags(group, report.time_ms).collect()))
}

fn offsets(visit: &Visit, report: &Report, group: &Group) -> Html {
    let columns: [Column<&PartitionLag>; 8] = [
        ("Topic", Some(|a, b| a.partition.cmp(&b.partition))),
        ("#Partition", None),
        ("Verdict", Some(|a, b| b.verdict.cmp(&a.verdict))),
        ("#Offset", None),
        ("#End offset", None),
        ("#Lag", Some(|a, b| a.lag.cmp(&b.lag))),
        ("#Lag in time", Some(|a, b| a.lag_ms.cmp(&b.lag_ms))),
        ("Member", None),
    ];
    let cells = |p: &&PartitionLag| {
        let (topic, partition) = (&*p.partition.topic, p.partition.partition);
        let unread = visit.url(
            "records",
            &[("topic", &topic), ("partition", &partition), ("offset", &p.offset)],
        );
        html! {
            th.wrap scope="row" { a href=(visit.topic_url(topic)) { (topic) } }
            td.number { (partition) }
            td title=[group.reason_in(p)] { (parts::verdict(p.verdict)) }
            td.number {
                @match p.committed() {
                    Some(offset) => a href=(unread) title="The records from here on" { (parts::digits(offset)) },
                    None => (number(None)),
                }
            }
            td.number { (number(report.partition(&p.partition).and_then(|partition| partition.end))) }
            td.number { (number(p.lag)) }
            td.number { (duration(p.lag_ms)) }
            td.wrap { @match p.member.and_then(|n| group.members.get(n)) { Some(member) => (member.client_id), None => span.dim { "none" } } }
        }
    };
    let nothing = parts::empty(
        "No offsets",
        "The group has committed nothing, or its coordinator did not respond.",
    );
    list::table(
        visit,
        ("Offsets", nothing),
        &columns,
        group.partitions.iter().collect(),
        cells,
    )
}

fn members(group: &Group) -> Html {
    if group.members.is_empty() {
        return match group.state {
            Some(_) if group.findings.has_standalone_consumer => parts::empty(
                "No members",
                "A consumer commits offsets without joining the group, as one that uses assign() does.",
            ),
            Some(_) => parts::empty(
                "No members",
                "No consumer has joined the group. One that uses assign() would not be listed here.",
            ),
            None => parts::empty("Unknown", "Its coordinator did not respond."),
        };
    }
    let rows = html! {
        @for member in &group.members {
            tr {
                th.wrap scope="row" { (title(&member.client_id)) }
                td { code { (member.host) } }
                td.number { (amount(member.assignment.len())) }
                td.wrap { (brief(&member.assignment)) }
            }
        }
    };
    parts::table("Members", &["Client", "Host", "#Partitions", "Assignment"], rows)
}
