//! Observes, breaks and repairs a running cluster. These all use the same commands, [`Command`]:
//!
//! - [`crate::Cluster::run`], in the same process
//! - `kt broker-ctl`, over a socket in each log directory (`socket`)
//! - tests in any language, by HTTP (`http`)

mod answer;
mod command;
mod consumed;
pub(crate) mod http;
mod instruction;
mod local;
mod moves;
mod parse;
mod probe;
mod proxy;
mod run;
mod socket;
mod survey;
#[cfg(test)]
mod tests;

mod wait;
pub(crate) mod words;

use std::io;
use std::sync::Arc;

use kt_formats::boxed;
use serde_json::{Value, json};

pub use answer::{Answer, ClusterState, GroupState, NodeState, PartitionState};
pub use command::{Command, Condition, Healed, Led, OPTIONS, VOCABULARY, View};
pub(crate) use socket::{ControlSocket, StandIn};
pub use socket::{connect, connect_to_stand_in};
#[doc(hidden)]
pub use {
    crate::api::traffic::Traffic, instruction::Instruction, probe::GroupProbe, probe::Probe, proxy::ProxyFaults,
    socket::connect_to_proxy,
};

use self::instruction::Reply;
use crate::api::faults::ApiFaults;
use crate::cluster::Nodes;
use crate::metadata::RequestError;

pub use crate::api::faults::{CLIENT_ID, OBSERVER_CLIENT_ID};

/// Why a command was not carried out.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ControlError {
    /// It is not a valid command.
    #[error("{0}")]
    Malformed(String),
    #[error("{0}")]
    Refused(String),
    /// What it waited for did not happen in time.
    #[error("{0}")]
    TimedOut(String),
}

impl From<!> for ControlError {
    fn from(never: !) -> Self {
        match never {}
    }
}

impl From<io::Error> for ControlError {
    fn from(e: io::Error) -> Self {
        Self::Refused(e.to_string())
    }
}

impl From<RequestError> for ControlError {
    fn from(e: RequestError) -> Self {
        Self::Refused(e.text())
    }
}

/// Runs commands in a cluster, and does not keep it alive. See [`Cluster::controls`](crate::Cluster::controls).
#[derive(Clone, Debug)]
pub struct Controls(pub(crate) std::sync::Weak<Nodes>);

impl Controls {
    /// # Errors
    /// The command is malformed or cannot be carried out, or the cluster has stopped.
    #[boxed]
    pub async fn run(&self, command: &str) -> Result<Answer, ControlError> {
        run_text(&Subject::Cluster(self.0.clone()), command)
            .await
            .map(Reply::into_answer)
    }
}

/// What takes the commands.
#[derive(Clone, Debug)]
enum Subject {
    Cluster(std::sync::Weak<Nodes>),
    Proxy(Arc<ApiFaults>),
}

impl Subject {
    fn has_stopped(&self) -> bool {
        matches!(self, Self::Cluster(nodes) if nodes.strong_count() == 0)
    }

    async fn run(&self, Instruction(operation): &Instruction) -> Result<Reply, ControlError> {
        let stopped = || ControlError::Refused("the cluster has stopped".to_owned());
        match self {
            Self::Cluster(nodes) => nodes.upgrade().ok_or_else(stopped)?.perform(operation).await,
            Self::Proxy(faults) => proxy::run(faults, operation),
        }
    }
}

/// Runs a command that came as text: `kill 2`, or `{"command": "kill 2"}`.
async fn run_text(subject: &Subject, text: &str) -> Result<Reply, ControlError> {
    let text = text.trim();
    let object: Option<Value> = serde_json::from_str(text).ok().filter(Value::is_object);
    let line = match &object {
        Some(object) => object["command"].as_str().unwrap_or_default(),
        None => text,
    };
    subject.run(&line.parse()?).await
}

/// The answer as JSON, or `{"error": "..."}`.
fn to_json(result: &Result<Reply, ControlError>) -> Value {
    match result {
        Ok(answer) => answer.to_json(),
        Err(e) => json!({"error": e.to_string()}),
    }
}
