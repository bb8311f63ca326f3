//! The list of topics.

use std::collections::HashMap;

use kt_changes::topics::details;
use kt_common::command::Command;
use kt_common::survey::Topic;
use maud::{Html, html};

use crate::page::{Failure, Page};
use crate::parts::list::{self, Column};
use crate::parts::{self, Tone, amount, badge, form, known};
use crate::visit::Visit;

struct Row<'a> {
    topic: &'a Topic,
    offsets: Option<i64>,
    bytes: Option<i64>,
    rate: Option<f64>,
    groups: Option<usize>,
}

impl Row<'_> {
    fn trouble(&self) -> (usize, usize) {
        (self.topic.offline(), self.topic.under_replicated())
    }

    fn replicas(&self) -> Option<usize> {
        self.topic.partitions.first().map(|p| p.replicas)
    }
}

pub const ABOUT_RECORDS: &str = "Records are counted by their offsets: compacted and transactional topics hold fewer. The size \
                                 is that of all replicas on running brokers.";

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let seen = super::seen(visit, |seen| seen.report.is_some()).await?;
    let topics = seen.report.as_ref().map_or(&[][..], |report| &report.survey.topics);
    let mut readers: HashMap<&str, usize> = HashMap::new();
    for group in seen.whole().iter().flat_map(|report| &report.groups) {
        for own in group.partitions.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
            *readers.entry(&own[0].partition.topic).or_default() += 1;
        }
    }
    let (matches, with_internal) = (list::matcher(visit), visit.params.get("internal").is_some());
    let shown = topics
        .iter()
        .enumerate()
        .filter(|(_, t)| (with_internal || !t.name.starts_with("__")) && matches(&t.name));
    let mut rows = Vec::from_iter(shown.map(|(n, topic)| Row {
        topic,
        offsets: topic.offsets(),
        bytes: seen.sizes.get(&*topic.name).copied(),
        rate: seen.rates.get(n).copied().flatten(),
        groups: seen.round.map(|_| readers.get(&*topic.name).copied().unwrap_or(0)),
    }));
    rows.sort_by_key(|row| row.topic.name.starts_with('_'));
    let columns: [Column<Row<'_>>; 8] = [
        ("Name", Some(|a, b| a.topic.name.cmp(&b.topic.name))),
        ("Health", Some(|a, b| b.trouble().cmp(&a.trouble()))),
        (
            "#Partitions",
            Some(|a, b| a.topic.partitions.len().cmp(&b.topic.partitions.len())),
        ),
        ("#Replicas", Some(|a, b| a.replicas().cmp(&b.replicas()))),
        ("#Records", Some(|a, b| a.offsets.cmp(&b.offsets))),
        ("#Size", Some(|a, b| a.bytes.cmp(&b.bytes))),
        (
            "#Rate",
            Some(|a, b| a.rate.unwrap_or(-1.0).total_cmp(&b.rate.unwrap_or(-1.0))),
        ),
        ("#Groups", Some(|a, b| a.groups.cmp(&b.groups))),
    ];
    let nothing = match seen.report {
        Some(_) => parts::empty("No topics yet", "Create one, or let a producer do it."),
        None => parts::loading("Listing the topics"),
    };
    let body = html! {
        (parts::caveats(&seen))
        (list::filter(visit, "Filter topics", form::check(visit, "internal", "Kafka's own topics")))
        (list::table(visit, ("Topics", nothing), &columns, rows, |row| cells(visit, row)))
        p.hint { (ABOUT_RECORDS) }
    };
    let actions = html! {
        @if visit.may_open("topics/unused") { a.button href=(visit.url("topics/unused", &[])) { "Unused topics" } }
        (form::link(visit, visit.url("topics/create", &[]), "primary", "Create a topic"))
    };

    let mut listing = Vec::new();
    if visit.wants_json() && !topics.is_empty() {
        let names: Vec<_> = topics.iter().map(|topic| topic.name.to_string()).collect();
        listing = details::listing(&visit.cluster.admin().await?, &names).await;
    }

    Ok(Page::new("Topics", body)
        .actions(actions)
        .command(visit.here(Command::new("topics list")))
        .json(visit, || listing.into())
        .every(if seen.status.is_some() { 2000 } else { 500 }))
}

fn cells(visit: &Visit, row: &Row<'_>) -> Html {
    html! {
        th.wrap scope="row" { a href=(visit.topic_url(&row.topic.name)) { (&*row.topic.name) } }
        td {
            @match row.trouble() {
                (0, 0) => (badge(Tone::Good, "In sync")),
                (0, behind) => (badge(Tone::Warn, format!("{behind} under-replicated"))),
                (offline, _) => (badge(Tone::Bad, format!("{offline} offline"))),
            }
        }
        td.number { (amount(row.topic.partitions.len())) }
        td.number { (known(row.replicas())) }
        td.number { (parts::number(row.offsets)) }
        td.number { (parts::size(row.bytes)) }
        td.number { (parts::rate(row.rate)) }
        td.number { (known(row.groups.map(amount))) }
    }
}
