//! The nodes of an embedded cluster: break them, and watch leaders and in-sync replicas change.

use kt_common::command::Command;
use maud::{Html, html};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::page::{Failure, Page};
use crate::parts::replicas::{self, Replicas};
use crate::parts::{self, Tone, badge, form, list, section};
use crate::visit::Visit;

#[derive(Debug, Deserialize)]
pub struct Node {
    pub node: i32,
    pub running: bool,
    pub controller: bool,
    pub leaders: usize,
    #[serde(skip)]
    is_isolated: bool,
}

impl Node {
    pub fn state(&self) -> &'static str {
        match (self.running, self.is_isolated) {
            (false, _) => "down",
            (true, true) => "isolated",
            (true, false) => "running",
        }
    }
}

#[derive(Debug, Deserialize)]
struct Partition {
    topic: String,
    partition: i32,
    leader: Option<i32>,
    leader_epoch: i32,
    replicas: Vec<i32>,
    isr: Vec<i32>,
    high_watermark: Option<i64>,
}

#[derive(Debug, Deserialize)]
struct Fault {
    command: String,
}

pub async fn run(visit: &Visit, command: &str) -> Result<Value, Failure> {
    let nodes = visit.cluster.given.nodes.as_ref();
    let nodes = nodes.ok_or_else(|| Failure::missing("Only the cluster of kt broker --ui has this page."))?;
    nodes.run(command).await.map_err(Failure::invalid)
}

async fn show<T: DeserializeOwned>(visit: &Visit, what: &str) -> Result<T, Failure> {
    serde_json::from_value(run(visit, &format!("show {what}")).await?[what].take())
        .map_err(|e| Failure::invalid(e.to_string()))
}

pub async fn all(visit: &Visit) -> Result<Vec<Node>, Failure> {
    let (mut nodes, faults): (Vec<Node>, Vec<Fault>) = (show(visit, "nodes").await?, show(visit, "faults").await?);
    let others = nodes.len().saturating_sub(1);
    for node in &mut nodes {
        let (isolate, cut) = (format!("isolate {}", node.node), format!("cut {} ", node.node));
        node.is_isolated = faults.iter().any(|fault| fault.command == isolate)
            || (others > 0 && faults.iter().filter(|fault| fault.command.starts_with(&cut)).count() >= others);
    }
    Ok(nodes)
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let nodes = all(visit).await?;
    // Only a running node knows them.
    let mut partitions: Vec<Partition> = show(visit, "partitions").await.unwrap_or_default();
    partitions.retain(|p| !p.topic.starts_with('_'));
    let body = html! {
        p.lead { "Inject a fault into a node, and watch the failover. The controller notices a silent node after a few seconds." }
        ul.nodes { @for node in &nodes { (card(visit, node, nodes.len())) } }
        (section("Partitions", picture(visit, &nodes, &partitions)))
    };
    let json: Value = if visit.wants_json() {
        show(visit, "nodes").await?
    } else {
        Value::Null
    };
    Ok(Page::new("Nodes", body)
        .command(visit.here(Command::new("broker-ctl show nodes")))
        .json(visit, || json)
        .every(500))
}

fn card(visit: &Visit, node: &Node, count: usize) -> Html {
    let (id, is_isolated) = (node.node, node.is_isolated);
    let button = |verb: &str, class: &str, text: &str| {
        form::button(
            visit,
            "nodes",
            &[("verb", &verb), ("node", &id)],
            class,
            html! { (text) span.unseen { " node " (id) } },
        )
    };
    html! {
        li.node.down[!node.running].isolated[is_isolated] {
            h2 { "Node " (id) }
            p {
                @if !node.running { (badge(Tone::Bad, "Down")) }
                @else if is_isolated { (badge(Tone::Warn, "Isolated")) }
                @else { (badge(Tone::Good, "Running")) }
                @if node.controller { " " (badge(Tone::Plain, "Controller")) }
            }
            p.hint { "Leads " (kt_common::words::count(node.leaders, "partition")) }
            div.actions {
                @if node.running { (button("kill", "danger", "Kill")) } @else { (button("restart", "primary", "Restart")) }
                @if is_isolated { (button("heal", "", "Reconnect")) } @else if count > 1 { (button("isolate", "", "Isolate")) }
            }
        }
    }
}

fn picture(visit: &Visit, nodes: &[Node], partitions: &[Partition]) -> Html {
    if partitions.is_empty() {
        return parts::empty(
            "No partitions",
            "Create a topic with several replicas, on nodes that run.",
        );
    }
    let ids = Vec::from_iter(nodes.iter().map(|node| node.node));
    let down = Vec::from_iter(nodes.iter().filter(|node| !node.running).map(|node| node.node));
    let (shown, links) = list::paged(visit, "partitions", partitions);
    let headings = html! {
        th scope="col" { "Partition" }
        (replicas::headings("Node", &ids))
        @for text in ["Leader epoch", "High watermark"] { th.number scope="col" { (text) } }
    };
    let rows = html! {
        @for p in shown {
            tr {
                th.wrap scope="row" {
                    a href=(visit.topic_url(&p.topic)) { (p.topic) "-" (p.partition) }
                    @if p.leader.is_none() { " " (badge(Tone::Bad, "No leader")) }
                }
                (Replicas { leader: p.leader, all: &p.replicas, in_sync: &p.isr, down: &down }.cells(&ids))
                td.number { (p.leader_epoch) }
                td.number { (parts::number(p.high_watermark)) }
            }
        }
    };
    html! { (parts::table_with("Partitions", headings, rows)) (links) }
}
