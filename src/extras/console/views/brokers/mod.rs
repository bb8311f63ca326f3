//! The list of brokers, and what it shares with the overview and with each broker's page.

pub mod detail;
pub mod load;

use std::collections::BTreeMap;

use kt_client::admin::ConfigEntry;
use kt_common::command::Command;
use kt_common::liveness::Quorum;
use kt_health::broker_load::BrokerLoad;
use kt_health::lag::Report;
use kt_health::status::Status;
use kt_health::status::disks::Disk;
use maud::{Html, html};

use crate::cache::Cache;
use crate::page::{Failure, Page};
use crate::parts::{self, Tone, amount, badge, known, size};
use crate::team::rights::Right;
use crate::visit::Visit;

#[derive(Debug)]
pub struct Caches {
    configs: Cache<Vec<ConfigEntry>>,
    loads: Cache<Vec<BrokerLoad>>,
    topics: Cache<Vec<detail::HostedTopic>>,
}

impl Default for Caches {
    fn default() -> Self {
        Self {
            configs: Cache::default(),
            loads: Cache::default(),
            topics: Cache::on_polling_thread(),
        }
    }
}

pub fn url(visit: &Visit, id: i32) -> String {
    visit.url("broker", &[("id", &id)])
}

pub async fn list(visit: &Visit) -> Result<Page, Failure> {
    let seen = visit
        .cluster
        .watch
        .seen(&visit.rights, |seen| seen.status.is_some())
        .await;

    let down = seen
        .status
        .iter()
        .flat_map(|status| &status.missing_brokers)
        .copied()
        .collect();

    let body = html! {
        (parts::caveats(&seen))
        @match seen.status.as_deref().zip(seen.report.as_deref()) {
            Some((status, report)) => (table(visit, status, report)),
            None => (parts::loading("Loading the brokers")),
        }
        @if let Some(status) = seen.status.as_deref() { (dedicated_controllers(visit, status)) }
        (load::of_all(visit, down).await)
    };
    Ok(Page::new("Brokers", body)
        .command(visit.here(Command::new("brokers list")))
        .live())
}

fn state(status: &Status, id: i32) -> Html {
    html! {
        @if !status.brokers.iter().any(|broker| broker.id == id) { (badge(Tone::Bad, "Down")) }
        @else if status.silent_brokers.iter().any(|(node, _)| node.id == id) { (badge(Tone::Bad, "Silent")) }
        @else { (badge(Tone::Good, "Running")) }
        @if status.controller == Some(id) { " " (badge(Tone::Plain, "Controller")) }
    }
}

/// Whether a node is a controller and, as far as is known, no broker.
fn is_dedicated_controller(status: &Status, id: i32) -> bool {
    let is_broker = status.brokers.iter().any(|broker| broker.id == id) || status.missing_brokers.contains(&id);

    status.evidence.controllers.contains(&id) && !is_broker
}

fn controller_state(status: &Status, id: i32) -> Html {
    match &status.quorum {
        Quorum::Led { silent, .. } if silent.contains(&id) => badge(Tone::Bad, "Down"),
        Quorum::Led { leader, .. } if *leader == id => badge(Tone::Good, "Active"),
        _ => badge(Tone::Good, "Standby"),
    }
}

fn dedicated_controllers(visit: &Visit, status: &Status) -> Html {
    let mut ids = status.evidence.controllers.clone();
    ids.retain(|id| is_dedicated_controller(status, *id));
    ids.sort_unstable();

    let rows = html! {
        @for &id in &ids {
            tr {
                th scope="row" { a.id href=(url(visit, id)) aria-label={ "Controller " (id) } { (id) } }
                td { (controller_state(status, id)) }
            }
        }
    };
    html! { @if !ids.is_empty() { (parts::section("Controllers", parts::table("Controllers", &["Id", "State"], rows))) } }
}

fn disks(status: &Status, id: i32) -> impl Iterator<Item = &Disk> {
    status.disks.all.iter().filter(move |disk| disk.broker == id)
}

fn data_size(status: &Status, id: i32) -> Html {
    size(disks(status, id).map(|disk| disk.used_bytes).reduce(|a, b| a + b))
}

fn disk_usage(disk: &Disk) -> Html {
    html! {
        @match disk.percent_full() {
            _ if disk.is_offline => (badge(Tone::Bad, "Offline")),
            Some(percent) => {
                (parts::meter(percent as f64 / 100.0, if disk.is_nearly_full() { Tone::Bad } else { Tone::Plain }))
                (percent) "% full, " (size(disk.usable_bytes)) " free"
            }
            None => span.dim { "Requires Kafka 3.3 or later" },
        }
    }
}

fn leaders_label(visit: &Visit) -> &'static str {
    if visit.rights.allow_everywhere(Right::Look) {
        "Leaders"
    } else {
        "Leaders in your topics"
    }
}

/// How many partitions each broker leads. Brokers that are down are included.
fn leader_counts(status: &Status, report: &Report) -> BTreeMap<i32, usize> {
    let ids = status
        .brokers
        .iter()
        .map(|broker| &broker.id)
        .chain(&status.missing_brokers);
    let mut counts: BTreeMap<i32, usize> = ids.map(|id| (*id, 0)).collect();

    let partitions = report.survey.topics.iter().flat_map(|topic| &topic.partitions);
    for leader in partitions.filter_map(|p| p.leader) {
        *counts.entry(leader).or_default() += 1;
    }
    counts
}

pub fn table(visit: &Visit, status: &Status, report: &Report) -> Html {
    let rows = html! {
        @for (id, leaders) in leader_counts(status, report) {
            @let broker = status.brokers.iter().find(|broker| broker.id == id);
            tr id={ "broker-" (id) } {
                th scope="row" { a.id href=(url(visit, id)) aria-label={ "Broker " (id) } { (id) } }
                td { (state(status, id)) }
                td { (known(broker.map(|broker| html! { a href=(url(visit, id)) { code { (broker.address()) } } }))) }
                td { (known(broker.and_then(|broker| broker.rack.as_ref()))) }
                td.number { (amount(leaders)) }
                td.number { (data_size(status, id)) }
                td { @for disk in disks(status, id) { div title=(disk.log_dir) { (disk_usage(disk)) } } }
            }
        }
    };
    parts::table(
        "Brokers",
        &[
            "Id",
            "State",
            "Address",
            "Rack",
            &format!("#{}", leaders_label(visit)),
            "#Data",
            "Disks",
        ],
        rows,
    )
}
