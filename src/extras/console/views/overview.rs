//! What `kt status` finds, the brokers, and traffic and lag over time.

use kt_common::command::Command;
use kt_health::findings::{self, Ignored, Snapshot};
use kt_health::lag::{Report, Verdict};
use kt_health::status::report::as_json_with;
use kt_health::status::{self, Status};
use maud::{Html, html};

use super::{brokers, charts};
use crate::page::{Failure, Page};
use crate::parts::chart::chart;
use crate::parts::{self, amount, known, number, section};
use crate::team::quotes::redact_connector;
use crate::team::rights::Right;
use crate::visit::Visit;
use crate::watch::{Point, visible_groups};

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let command = visit.here(Command::new("status"));
    if visit.wants_json() {
        visit.need_everywhere(Right::Look)?;
        let status = whole_status(visit).await?;
        let found = findings::find(Snapshot::of(&status), &Ignored::default());

        return Ok(Page::new("Overview", html! {}).json(visit, || as_json_with(&status, &found)));
    }
    let seen = super::seen(visit, |seen| seen.status.is_some() && seen.whole().is_some()).await?;
    let report = seen.report.as_deref();
    let is_whole = visit.rights.allow_everywhere(Right::Look);
    let series = |pick: fn(&Point) -> Option<f64>| Vec::from_iter(seen.history.iter().map(|p| (p.time_ms, pick(p))));
    let partitions = report.map(|r| r.survey.topics.iter().map(|topic| topic.partitions.len()).sum());
    let body = html! {
        (parts::caveats(&seen))
        @match &seen.status { Some(status) => (super::health::section(visit, status, seen.whole())), None => (parts::loading("Loading the brokers")) }
        (parts::figures(&[
            ("Brokers", known(report.map(|r| amount(r.survey.brokers.len())))),
            ("Topics", known(report.map(|r| amount(r.survey.topics.len())))),
            ("Partitions", known(partitions.map(amount))),
            ("Groups", known(seen.whole().and_then(visible_groups).map(|groups| amount(groups.len())))),
        ]))
        @if is_whole { div.charts {
            (chart("Records written", &series(|p| p.traffic), parts::rate))
            (chart("Lag of all groups", &series(|p| p.lag), |lag| number(lag.map(|lag| lag as i64))))
        } } @else { (charts::of_visible_names(visit)) }
        @if let Some((status, report)) = seen.status.as_deref().zip(report) { (section("Brokers", brokers::table(visit, status, report))) }
        @if let Some(report) = seen.whole() { (behind(visit, report)) }
    };
    Ok(Page::new("Overview", body)
        .command(command)
        .json(visit, Default::default)
        .live())
}

async fn whole_status(visit: &Visit) -> Result<Status, Failure> {
    let origin = &visit.cluster.given.origin;
    let connect = visit.cluster.workers()?.map(|workers| {
        let mut health = workers.health();
        for connector in health.connectors.iter_mut().flatten() {
            redact_connector(&visit.rights, &workers, connector);
        }
        health
    });

    Ok(Status {
        connect,
        servers: origin.servers.clone(),
        chosen_by: origin
            .context
            .as_ref()
            .map_or("the command line".to_owned(), |name| format!("context '{name}'")),
        ..status::for_clients(&visit.cluster.admin().await?, &visit.cluster.given.connect, None).await?
    })
}

fn behind(visit: &Visit, report: &Report) -> Html {
    let mut groups = Vec::from_iter(
        report
            .groups
            .iter()
            .filter(|g| g.lag() > Some(0) || g.verdict() != Verdict::Ok),
    );
    groups.sort_by_cached_key(|group| std::cmp::Reverse((group.lag_ms(), group.lag())));
    let rows = html! {
        @for group in groups.iter().take(5) {
            tr {
                th.wrap scope="row" { a href=(visit.group_url(&group.name)) { (group.name) } }
                td { (parts::verdict(group.verdict())) }
                td.number { (number(group.lag())) }
                td.number { (parts::duration(group.lag_ms())) }
            }
        }
    };
    let title = "Groups furthest behind";
    html! { @if !groups.is_empty() { (section(title, parts::table(title, &["Group", "Verdict", "#Lag", "#Lag in time"], rows))) } }
}
