//! Every command that has a text form. Programs match on all variants of [`Command`], so newer ones are only here.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::wire::api::ApiKey;
use serde_json::{Value, json};

use super::parse::{Words, operation};
use super::words::{duration_text, quoted, split};
use super::{Answer, Command, ControlError};
use crate::api::fault_rule::HoldEnd;
use crate::api::faults::FaultCount;
use crate::cluster::Nodes;
use crate::group::disruption::Disruption;

#[derive(Clone, Debug, PartialEq)]
pub struct Instruction(pub(super) Operation);

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Operation {
    Command(Command),
    EndHolds(Option<ApiKey>, HoldEnd),
    WaitHeld(ApiKey, Duration),
    Disrupt(String, Disruption),
    ShowFired,
}

#[derive(Debug)]
pub(super) enum Reply {
    Answer(Answer),
    Counts(Vec<FaultCount>),
}

impl Instruction {
    pub fn from_words(words: impl IntoIterator<Item = String>) -> Result<Self, ControlError> {
        let mut words = Words::new(words);
        let operation = operation(&mut words)?;
        words.finish()?;
        Ok(Self(operation))
    }

    pub fn is_wait(&self) -> bool {
        matches!(self.0, Operation::WaitHeld(..) | Operation::Command(Command::Wait(..)))
    }

    pub fn is_change(&self) -> bool {
        !self.is_wait() && !matches!(self.0, Operation::ShowFired | Operation::Command(Command::Show(_)))
    }

    /// The topic of `compact` and `retain`.
    pub fn maintained_topic(&self) -> Option<&str> {
        match &self.0 {
            Operation::Command(Command::Maintain(_, topic)) => Some(topic),
            _ => None,
        }
    }
}

impl FromStr for Instruction {
    type Err = ControlError;

    fn from_str(line: &str) -> Result<Self, ControlError> {
        Self::from_words(split(line))
    }
}

impl fmt::Display for Instruction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Operation::Command(command) => command.fmt(f),
            Operation::EndHolds(api, how) => {
                f.write_str(if *how == HoldEnd::Release { "release" } else { "discard" })?;
                api.map_or(Ok(()), |api| write!(f, " {api:?}"))
            }
            Operation::WaitHeld(api, timeout) => write!(f, "wait held {api:?} timeout={}", duration_text(*timeout)),
            Operation::Disrupt(group, Disruption::Rebalance) => write!(f, "rebalance {}", quoted(group)),
            Operation::Disrupt(group, Disruption::Evict(None)) => write!(f, "evict {}", quoted(group)),
            Operation::Disrupt(group, Disruption::Evict(Some(member))) => {
                write!(f, "evict {} {}", quoted(group), quoted(member))
            }
            Operation::ShowFired => f.write_str("show fired"),
        }
    }
}

impl Reply {
    pub fn to_json(&self) -> Value {
        let row = |count: &FaultCount| json!({"command": count.command, "fired": count.fired, "held": count.held});
        match self {
            Self::Answer(answer) => answer.to_json(),
            Self::Counts(counts) => json!({"fired": counts.iter().map(row).collect::<Value>()}),
        }
    }

    pub fn into_answer(self) -> Answer {
        let line = |count: &FaultCount| format!("{} fired={} held={}", count.command, count.fired, count.held);
        match self {
            Self::Answer(answer) => answer,
            Self::Counts(counts) => Answer::Faults(counts.iter().map(line).collect()),
        }
    }
}

impl Nodes {
    pub(super) async fn perform(self: &Arc<Self>, operation: &Operation) -> Result<Reply, ControlError> {
        let faults = self.api_faults();

        match operation {
            Operation::Command(command) => return self.run(command).await.map(Reply::Answer),
            Operation::ShowFired => return Ok(Reply::Counts(faults.counts())),
            Operation::EndHolds(api, how) => faults.end_holds(*api, *how),
            Operation::WaitHeld(api, timeout) => {
                let check = || {
                    faults
                        .holds(*api)
                        .then_some(())
                        .ok_or_else(|| format!("no {api:?} request is held"))
                };
                self.wait_until(*timeout, check).await?;
            }
            Operation::Disrupt(group, disruption) => self.disrupt(group, disruption).await?,
        }
        Ok(Reply::Answer(Answer::Done))
    }

    async fn disrupt(&self, group: &str, disruption: &Disruption) -> Result<(), ControlError> {
        // All nodes but the coordinator refuse.
        for node in self.running() {
            if let Ok(1..) = node.groups().disrupt(group, disruption).await {
                return Ok(());
            }
        }

        Err(ControlError::Refused(match disruption {
            Disruption::Evict(Some(member)) => {
                format!("group {group} has no member {member}; 'kt groups describe --members' shows their ids")
            }
            _ => format!("group {group} has no members, or no running coordinator in this process"),
        }))
    }
}
