//! One broker: its load, log directories, topics and configs.

use std::cmp::Reverse;
use std::sync::Arc;

use kt_client::admin::{ConfigEntry, ResourceType};
use kt_common::command::Command;
use kt_health::lag::Report;
use kt_health::status::Status;
use maud::{Html, html};

use crate::cluster::Opened;
use crate::page::{Failure, Page};
use crate::parts::list::{self, Column};
use crate::parts::{self, amount, configs, known, section};
use crate::team::rights::Right;
use crate::visit::Visit;

/// A topic's replicas on one broker.
#[derive(Debug)]
pub struct HostedTopic {
    name: Arc<str>,
    replicas: usize,
    bytes: i64,
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let id: i32 = visit
        .params
        .number("id")?
        .ok_or_else(|| Failure::invalid("The address lacks the field 'id'."))?;
    let page = |body| {
        Page::new(format!("Broker {id}"), body)
            .below("Brokers", visit.url("brokers", &[]))
            .command(visit.here(Command::new("brokers describe").word(id)))
            .live()
    };

    let seen = visit
        .cluster
        .watch
        .seen(&visit.rights, |seen| seen.status.is_some())
        .await;
    let Some((status, report)) = seen.status.as_deref().zip(seen.report.as_deref()) else {
        return Ok(page(
            html! { (parts::caveats(&seen)) (parts::loading("Loading the brokers")) },
        ));
    };

    if super::is_dedicated_controller(status, id) {
        return Ok(controller_page(visit, status, id));
    }

    let Some(leaders) = super::leader_counts(status, report).remove(&id) else {
        return Err(Failure::missing(format!("There is no broker {id}.")));
    };
    let Some(broker) = status.brokers.iter().find(|broker| broker.id == id) else {
        return Ok(page(parts::empty(
            "This broker is down",
            "Replicas are assigned to it, but the cluster does not list it as live.",
        )));
    };

    let (load, topics, configs) = tokio::join!(
        super::load::of_broker(visit, id),
        topics(visit, report, id),
        configs(visit, id)
    );
    Ok(page(html! {
        (parts::caveats(&seen))
        p.lead { "Advertised as " code { (broker.address()) } }
        (parts::figures(&[
            ("State", super::state(status, id)),
            ("Rack", known(broker.rack.as_ref())),
            (super::leaders_label(visit), html! { (amount(leaders)) }),
            ("Data", super::data_size(status, id)),
        ]))
        (load)
        (section("Log directories", log_dirs(status, id)))
        (section("Topics", topics))
        (configs)
    }))
}

fn controller_page(visit: &Visit, status: &Status, id: i32) -> Page {
    let body = html! {
        p.lead { "This node is a voter of the controller quorum. It has no partitions, and clients do not connect to it." }
        (parts::figures(&[
            ("State", super::controller_state(status, id)),
            ("Voters", html! { (parts::ids(&status.evidence.controllers)) }),
        ]))
    };

    Page::new(format!("Controller {id}"), body)
        .below("Brokers", visit.url("brokers", &[]))
        .command(visit.here(Command::new("metadata-quorum describe --replication")))
        .live()
}

fn log_dirs(status: &Status, id: i32) -> Html {
    if super::disks(status, id).next().is_none() {
        return parts::note("The broker did not report its log directories.");
    }

    let rows = html! {
        @for disk in super::disks(status, id) {
            tr {
                th.wrap scope="row" { code { (disk.log_dir) } }
                td { (super::disk_usage(disk)) }
                td.number { (parts::size((!disk.is_offline).then_some(disk.used_bytes))) }
            }
        }
    };
    parts::table("Log directories", &["Path", "Disk", "#Data"], rows)
}

/// The largest topics come first.
async fn load_topics(cluster: &Opened, id: i32) -> Result<Vec<HostedTopic>, Failure> {
    let dirs = cluster.admin().await?.describe_log_dirs(&[id]).await.remove(0).1?;
    let mut replicas: Vec<_> = dirs.iter().flat_map(|dir| &dir.replicas).collect();
    replicas.sort_by_key(|(partition, _)| &partition.topic);

    let mut topics: Vec<_> = replicas
        .chunk_by(|a, b| a.0.topic == b.0.topic)
        .map(|replicas| HostedTopic {
            name: replicas[0].0.topic.clone(),
            replicas: replicas.iter().filter(|(_, replica)| !replica.is_future).count(),
            bytes: replicas.iter().map(|(_, replica)| replica.size).sum(),
        })
        .collect();

    topics.sort_by_key(|topic| Reverse(topic.bytes));
    Ok(topics)
}

async fn topics(visit: &Visit, report: &Report, id: i32) -> Html {
    let load = async move |cluster: &Opened, _: &str| load_topics(cluster, id).await;
    let topics = visit
        .cluster
        .broker_parts
        .topics
        .get(visit, &id.to_string(), load)
        .await;

    let leaders = |name: &str| {
        Some(
            report
                .topic(name)?
                .partitions
                .iter()
                .filter(|p| p.leader == Some(id))
                .count(),
        )
    };
    let cells = |topic: &&HostedTopic| {
        html! {
            th.wrap scope="row" { a href=(visit.topic_url(&topic.name)) { (&*topic.name) } }
            td.number { (known(leaders(&topic.name).map(amount))) }
            td.number { (amount(topic.replicas)) }
            td.number { (parts::size(Some(topic.bytes))) }
        }
    };

    parts::loaded(&topics, |topics| {
        let columns: [Column<&HostedTopic>; 4] = [
            ("Name", Some(|a, b| a.name.cmp(&b.name))),
            ("#Leaders", None),
            ("#Replicas", Some(|a, b| a.replicas.cmp(&b.replicas))),
            ("#Size", Some(|a, b| a.bytes.cmp(&b.bytes))),
        ];
        let visible = topics
            .iter()
            .filter(|topic| visit.rights.allow(Right::Look, &topic.name));
        let nothing = parts::note("No visible topic has a replica on this broker.");

        list::table(visit, ("Topics", nothing), &columns, visible.collect(), cells)
    })
}

async fn load_configs(cluster: &Opened, id: &str) -> Result<Vec<ConfigEntry>, Failure> {
    let admin = cluster.admin().await?;
    let mut results = kt_changes::configs::configs(&admin, ResourceType::Broker, &[id.to_owned()]).await;

    Ok(results.remove(0)?)
}

/// A broker's configs can name any topic or principal, so roles that are limited by name do not see them.
async fn configs(visit: &Visit, id: i32) -> Html {
    if !visit.rights.allow_everywhere(Right::Look) {
        return Html::default();
    }

    let entries = visit
        .cluster
        .broker_parts
        .configs
        .get(visit, &id.to_string(), load_configs)
        .await;
    let body = parts::loaded(&entries, |entries| {
        let (defaults, overrides): (Vec<_>, Vec<_>) = entries.iter().partition(|config| config.is_default());
        html! {
            (configs::table("Configs", overrides))
            details.fold {
                summary { (defaults.len()) " configs with default values" }
                (configs::table("Default configs", defaults))
            }
        }
    });
    section("Configs", body)
}
