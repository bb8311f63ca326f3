//! Kills, restarts, isolates and reconnects a node of an embedded cluster.

use std::time::Duration;

use kt_changes::plan::{Edit, Gate, Outcome, Resource, State};
use kt_client::wording::list;
use kt_common::command::Command;
use kt_common::words::count;
use maud::html;

use super::{Proposal, Work};
use crate::page::Failure;
use crate::views::nodes::{self, Node};
use crate::visit::Visit;

/// How long the journal waits for the cluster's id. A node must be able to come back while none answers.
const ID_LIMIT: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub struct Fault {
    /// For `kt broker-ctl`.
    command: String,
    pub edit: Edit,
}

impl Fault {
    pub async fn apply(&self, visit: &Visit, gate: Option<&Gate>) -> Result<Outcome, Failure> {
        let run = nodes::run(visit, &self.command);
        match gate {
            Some(gate) => {
                gate.identify(&visit.cluster.admin().await?.with_timeout(ID_LIMIT))
                    .await;
                gate.around_async(self.edit.clone(), run).await?;
            }
            None => drop(run.await?),
        }
        Ok(Outcome {
            edit: self.edit.clone(),
            error: None,
        })
    }
}

/// The nodes that are down, and must start together with node `id` for the controllers to have a majority.
fn needed_for_quorum(all: &[Node], id: i32) -> Vec<i32> {
    let others = all.iter().filter(|node| node.node != id);
    let down: Vec<i32> = others.filter(|node| !node.running).map(|node| node.node).collect();

    let majority = all.len() / 2 + 1;
    let missing = majority.saturating_sub(all.len() - down.len());
    down.into_iter().take(missing).collect()
}

pub(super) async fn propose(visit: &Visit) -> Result<Proposal, Failure> {
    let (verb, id) = (visit.params.required("verb")?, visit.params.number::<i32>("node")?);
    let (title, name, after) = match verb {
        "kill" => ("Kill", "broker-ctl kill", "down"),
        "restart" => ("Restart", "broker-ctl restart", "started again"),
        "isolate" => ("Isolate", "broker-ctl isolate", "isolated"),
        "heal" => ("Reconnect", "broker-ctl heal", "connected"),
        other => return Err(Failure::invalid(format!("'{other}' is not an action for a node."))),
    };
    let all = nodes::all(visit).await?;
    let node = all.iter().find(|node| Some(node.node) == id);
    let node = node.ok_or_else(|| Failure::missing("There is no such node."))?;

    let mut ids = vec![node.node];
    if verb == "restart" {
        ids.extend(needed_for_quorum(&all, node.node));
    }
    let words: Vec<String> = ids.iter().map(i32::to_string).collect();

    let command = format!("{verb} {}", words.join(" "));
    let edit = Edit::new(
        Resource::other("node", words.join(", ")),
        Some(State::of(Some(node.state()))),
        State::of(Some(after)),
    );
    let id = node.node;
    Ok(Proposal {
        title: format!("{title} {}", list("node", &ids)),
        command: visit.here(
            words
                .iter()
                .fold(Command::new("broker-ctl").word(verb), |line, id| line.word(id)),
        ),
        name,
        details: html! {
            p { "Node " (id) " leads " (count(node.leaders, "partition")) @if node.controller { ", and is the active controller" } "." }
            @if ids.len() > 1 { p { "A node can start only if a majority of the nodes is running, so this also starts " (list("node", &ids[1..])) "." } }
        },
        work: Work {
            fault: Some(Fault { command, edit }),
            ..Work::default()
        },
        back: visit.url("nodes", &[]),
        onward: None,
        ..Proposal::default()
    })
}
