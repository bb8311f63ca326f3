//! A topic, in tabs: its figures and consumers, its partitions, its configs and schemas, and its other clients.

mod acls;
mod connectors;
mod producers;
#[cfg(feature = "schemas")]
mod schemas;

use std::collections::BTreeSet;

use kt_changes::rows;
use kt_changes::topics::description::Topic;
use kt_changes::topics::details;
use kt_client::admin::{AclBinding, NodeInfo};
use kt_common::command::Command;
use kt_common::survey;
use kt_health::lag::{self, Report};
use maud::{Html, html};

use crate::cache::Cache;
use crate::page::{Failure, Page, reason};
use crate::parts::replicas::{self, Replicas};
use crate::parts::{self, Tone, amount, configs, form, known, list, number, section};
use crate::team::rights::Right;
use crate::visit::Visit;
use crate::watch::Seen;

#[derive(Debug, Default)]
pub struct Caches {
    acls: Cache<Option<Vec<AclBinding>>>,
    connectors: Cache<Vec<connectors::Usage>>,
    producers: Cache<producers::Producers>,
    #[cfg(feature = "schemas")]
    schemas: Cache<Vec<kt_schemas::client::Version>>,
}

/// Links between a topic's own pages.
pub fn tabs(visit: &Visit, topic: &str, current: &str) -> Html {
    let all = [
        ("topic", "Details"),
        ("records", "Records"),
        ("topic/partitions", "Partitions"),
        ("topic/configs", "Configs"),
        ("topic/clients", "Clients"),
        ("topic/analysis", "Analysis"),
        ("topic/dead-letters", "Dead letters"),
    ];
    html! {
        nav.tabs aria-label="This topic" {
            @for (page, text) in all {
                @let url = visit.url(page, &[("topic", &topic)]);
                @if visit.may_open(&url) { a href=(url) aria-current=[(page == current).then_some("page")] { (text) } }
            }
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub enum Tab {
    Details,
    Partitions,
    Configs,
    Clients,
}

pub async fn page(visit: &Visit, tab: Tab) -> Result<Page, Failure> {
    let name = visit.params.required("topic")?;
    let (topic, errors) = Topic::describe(&visit.cluster.admin().await?, name).await?;
    if let Some(e) = errors.first().filter(|_| visit.wants_json()) {
        return Err(e.clone().into());
    }

    let watch = &visit.cluster.watch;
    let seen = watch.seen(&visit.rights, |seen| seen.round.is_some()).await;
    let (page, content) = match tab {
        _ if visit.wants_json() => ("topic", Html::default()),
        Tab::Details => ("topic", details(visit, &topic, &seen)),
        Tab::Partitions => {
            let watched = seen.whole().and_then(|report| report.topic(name));
            (
                "topic/partitions",
                section("Partitions", partitions(visit, &topic, watched)),
            )
        }
        #[cfg(feature = "schemas")]
        Tab::Configs => (
            "topic/configs",
            html! { (schemas::section(visit, name).await) (config_table(&topic)) },
        ),
        #[cfg(not(feature = "schemas"))]
        Tab::Configs => ("topic/configs", config_table(&topic)),
        Tab::Clients => ("topic/clients", clients(visit, name).await),
    };

    let body = html! {
        (tabs(visit, name, page))
        (parts::caveats(&seen))
        div.notices {
            @for e in &errors { (parts::notice(Tone::Warn, format!("The topic's configs or reassignments are unavailable: {}", reason(e)))) }
        }
        (content)
    };
    let link = |page, class, text| form::link(visit, visit.url(page, &[("topic", &name)]), class, text);
    let actions = html! {
        (link("records/produce", "", "Produce"))
        (link("topic/change", "", "Change"))
        (form::button(visit, "topic/purge", &[("topic", &name)], "danger", html! { "Purge" }))
        (form::button(visit, "topic/delete", &[("topic", &name)], "danger", html! { "Delete" }))
    };

    let mut partitions = Vec::new();
    if visit.wants_json() {
        let all = topic.description.partitions.iter();
        partitions.extend(all.map(|partition| rows::partition(&topic, partition)));
        details::add_to_partitions(&visit.cluster.admin().await?, &mut partitions).await;
    }

    Ok(Page::new(name, body)
        .below("Topics", visit.url("topics", &[]))
        .actions(actions)
        .command(visit.here(Command::new("topics describe").word(name)))
        .json(visit, || partitions.into())
        .live())
}

fn details(visit: &Visit, topic: &Topic, seen: &Seen) -> Html {
    let name = &topic.description.name;
    let all = &topic.description.partitions;

    let place = seen
        .whole()
        .and_then(|report| report.survey.topics.iter().position(|topic| *topic.name == **name));
    let watched = seen.whole().zip(place).map(|(report, n)| &report.survey.topics[n]);

    let offline = all.iter().filter(|p| p.leader.is_none()).count();
    let lagging = all.iter().filter(|p| p.isr.len() < p.replicas.len()).count();

    html! {
        (parts::figures(&[
            ("Partitions", html! {
                (amount(all.len()))
                @if offline > 0 { small { (amount(offline)) " without a leader" } }
                @else if lagging > 0 { small { (amount(lagging)) " not in sync" } }
            }),
            ("Replicas", known(all.first().map(|first| topic.replication_factor(first)))),
            ("Records", number(watched.and_then(survey::Topic::offsets))),
            ("Size", parts::size(seen.sizes.get(name).copied())),
            ("Rate", parts::rate(place.and_then(|n| *seen.rates.get(n)?))),
            ("Retention", known(retention(topic))),
        ]))
        (super::charts::of_topic(visit, name))
        (section("Consumers", seen.whole().map_or_else(|| parts::loading("Loading the groups"), |r| consumers(visit, r, name))))
        p.hint { (super::topics::ABOUT_RECORDS) }
    }
}

fn partitions(visit: &Visit, topic: &Topic, watched: Option<&survey::Topic>) -> Html {
    let (name, all) = (&topic.description.name, &topic.description.partitions);
    let ids = |nodes: &[NodeInfo]| Vec::from_iter(nodes.iter().map(|node| node.id));
    let brokers = Vec::from_iter(BTreeSet::from_iter(all.iter().flat_map(|p| ids(&p.replicas))));
    let (shown, links) = list::paged(visit, "partitions", all);
    let headings = html! {
        th scope="col" { "Partition" }
        (replicas::headings("Broker", &brokers))
        @for text in ["First offset", "End offset"] { th.number scope="col" { (text) } }
    };
    let rows = html! {
        @for p in shown {
            @let offsets = watched.and_then(|topic| topic.partitions.get(usize::try_from(p.partition).ok()?));
            @let (all, in_sync) = (ids(&p.replicas), ids(&p.isr));
            tr {
                th scope="row" {
                    a href=(visit.url("records", &[("topic", name), ("partition", &p.partition)])) { (p.partition) }
                    @if p.leader.is_none() { " " (parts::badge(Tone::Bad, "No leader")) }
                    @if topic.reassignments.contains_key(&p.partition) { " " (parts::badge(Tone::Warn, "Moving")) }
                }
                (Replicas { leader: p.leader.as_ref().map(|node| node.id), all: &all, in_sync: &in_sync, down: &p.offline_replicas }.cells(&brokers))
                td.number { (number(offsets.and_then(|p| p.start))) }
                td.number { (number(offsets.and_then(|p| p.end))) }
            }
        }
    };
    html! { (parts::table_with("Partitions", headings, rows)) (links) }
}

fn config_table(topic: &Topic) -> Html {
    html! { @if !topic.configs.is_empty() { (section("Configs", configs::table("Configs", &topic.configs))) } }
}

async fn clients(visit: &Visit, topic: &str) -> Html {
    let (producers, connectors, acls) = tokio::join!(
        producers::section(visit, topic),
        connectors::section(visit, topic),
        acls::section(visit, topic)
    );

    html! { (producers) (connectors) (acls) }
}

fn retention(topic: &Topic) -> Option<Html> {
    let value = |name| kt_changes::configs::setting(&topic.configs, name);

    // The limits apply only with the policy `delete`.
    let policy = value("cleanup.policy")?;
    if !policy.contains("delete") {
        return Some(html! { @if policy.contains("compact") { "compacted" } @else { "unlimited" } });
    }

    let ms = value("retention.ms")?;
    let max_bytes = value("retention.bytes")?.parse().ok().filter(|bytes| *bytes >= 0);
    Some(html! {
        (configs::readable("retention.ms", ms).as_deref().unwrap_or(ms))
        @if max_bytes.is_some() { small { "up to " (parts::size(max_bytes)) " per partition" } }
        @if policy.contains("compact") { small { " and compacted" } }
    })
}

fn consumers(visit: &Visit, report: &Report, topic: &str) -> Html {
    const MAX_GROUPS: usize = 100;
    let reads = |group: &&lag::Group| {
        let assigned = group.members.iter().flat_map(|member| &member.assignment);
        group
            .partitions
            .iter()
            .map(|p| &p.partition)
            .chain(assigned)
            .any(|tp| *tp.topic == *topic)
    };
    let groups = Vec::from_iter(report.groups.iter().filter(reads));
    if groups.is_empty() && !(report.knows_all_groups() && visit.rights.allow_everywhere(Right::Look)) {
        return parts::note("No visible group reads this topic.");
    }
    if groups.is_empty() {
        return parts::note("No group reads this topic or has offsets in it.");
    }
    let rows = html! {
        @for group in groups.iter().take(MAX_GROUPS) {
            @let own = Vec::from_iter(group.partitions.iter().filter(|p| *p.partition.topic == *topic));
            tr {
                th.wrap scope="row" { a href=(visit.group_url(&group.name)) { (group.name) } }
                td { (parts::verdict(lag::Verdict::of_all(own.iter().map(|p| p.verdict)))) }
                td.number { (number(own.iter().map(|p| p.lag).sum::<Option<i64>>().filter(|_| !own.is_empty()))) }
            }
        }
    };
    html! {
        (parts::table("Consumers", &["Group", "Verdict", "#Lag here"], rows))
        @if groups.len() > MAX_GROUPS { p.hint { "And " (amount(groups.len() - MAX_GROUPS)) " more." } }
    }
}
