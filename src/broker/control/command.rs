//! The commands that observe, break and repair a cluster, and their text form: `kill 2`, `slow 1 2 50ms`,
//! `fail Produce NOT_ENOUGH_REPLICAS times=3`, `wait in-sync orders`.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use kt_formats::TopicPartition;
use kt_formats::wire::api::ApiKey;

use super::ControlError;
use super::instruction::{Instruction, Operation};
use super::words::{duration_text, quoted, split};
use crate::api::faults::ApiFault;
use crate::node::maintenance::Maintenance;

/// Every command with what it does.
pub const VOCABULARY: &[(&str, &str)] = &[
    ("show nodes", "Shows each node: whether it runs, and what it leads."),
    (
        "show partitions [TOPIC]",
        "Shows leaders, epochs, in-sync replicas and offsets.",
    ),
    ("show groups", "Shows each group's state, members and lag."),
    (
        "show faults",
        "Shows the faults in force, as the commands that set them.",
    ),
    (
        "show fired",
        "Shows how often each request fault has fired, and what it holds.",
    ),
    ("stop NODE...", "Shuts nodes down cleanly. Their partitions move first."),
    (
        "kill NODE...",
        "Ends nodes like kill -9: nothing is flushed, and no response is sent.",
    ),
    (
        "restart [NODE...]",
        "Starts nodes again with their data; by default all that are down.",
    ),
    (
        "isolate NODE",
        "Cuts a node off from the others. Clients still reach it.",
    ),
    ("cut FROM TO", "Cuts a link one way: what FROM sends to TO is lost."),
    ("slow FROM TO TIME", "Delays everything that FROM sends to TO."),
    (
        "heal [NODE|API]",
        "Ends the faults of a node or an API; by default all faults.",
    ),
    (
        "fail API ERROR",
        "Rejects requests with a Kafka error. They have no effect.",
    ),
    (
        "drop API",
        "Executes requests, but closes the connection instead of responding.",
    ),
    ("delay API TIME", "Delays responses."),
    ("hold request API", "Holds requests before they have any effect."),
    ("hold response API", "Executes requests, and holds their responses."),
    ("release [API]", "Ends a hold. What it has held continues."),
    (
        "discard [API]",
        "Ends a hold, and closes the connections of what it has held.",
    ),
    ("rebalance GROUP", "Makes all members of a group rejoin it."),
    (
        "evict GROUP [MEMBER]",
        "Removes a member, or all, as if the session had timed out.",
    ),
    (
        "move leader TOPIC-PARTITION NODE",
        "Moves a partition's leader, with its replica if necessary.",
    ),
    ("move group GROUP NODE", "Moves the coordinator of a group."),
    (
        "move transaction ID NODE",
        "Moves the coordinator of a transactional id.",
    ),
    (
        "step TIME",
        "Moves the clock forward and runs what is due, such as retention.",
    ),
    (
        "wait leader [TOPIC]",
        "Waits until every partition has a running leader.",
    ),
    (
        "wait in-sync [TOPIC]",
        "Waits until all replicas are running and in sync.",
    ),
    (
        "wait stable GROUP",
        "Waits until a group has members and is not rebalancing.",
    ),
    (
        "wait consumed GROUP [TOPIC]",
        "Waits until a group has committed everything in its topics.",
    ),
    ("wait held API", "Waits until a request or a response is held."),
    ("wait empty TOPIC", "Waits until a topic has no records left."),
    ("compact TOPIC", "Compacts a topic now, with its active segments."),
    ("retain TOPIC", "Applies a topic's retention settings now."),
];

/// The options that some commands accept after their arguments.
pub const OPTIONS: &[(&str, &str)] = &[
    ("times=N", "fail, drop, delay, hold: ends the fault after N requests."),
    (
        "probability=P",
        "fail, drop, delay, hold: affects only this share of requests, 0 to 1.",
    ),
    ("client=ID", "fail, drop, delay, hold: affects only this client.id."),
    (
        "topic=NAME",
        "fail, drop, delay, hold: affects only requests that name this topic.",
    ),
    ("after=N", "fail, drop, delay, hold: lets N requests pass first."),
    ("members=N", "wait stable: waits for exactly this number of members."),
    ("timeout=TIME", "wait: gives up after this time; by default 30s."),
];

/// Something to do with a cluster. See [`VOCABULARY`].
#[derive(Debug, Clone, PartialEq)]
pub enum Command {
    Show(View),
    Stop(Vec<i32>),
    Kill(Vec<i32>),
    /// An empty list means all nodes that are down.
    Restart(Vec<i32>),
    Isolate(i32),
    Cut {
        from: i32,
        to: i32,
    },
    Slow {
        from: i32,
        to: i32,
        delay: Duration,
    },
    Heal(Healed),
    /// `fail`, `drop`, `delay` and `hold`.
    Break(ApiFault),
    Move(Led, i32),
    Step(Duration),
    Wait(Condition, Duration),
    Maintain(Maintenance, String),
}

/// What to show.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum View {
    Nodes,
    Partitions(Option<String>),
    Groups,
    Faults,
}

/// Whose faults end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Healed {
    All,
    Node(i32),
    Api(ApiKey),
}

/// What a node can lead.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Led {
    Partition(TopicPartition),
    Group(String),
    Transaction(String),
}

/// What to wait for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Condition {
    Leader(Option<String>),
    InSync(Option<String>),
    Stable { group: String, members: Option<usize> },
    Consumed { group: String, topic: Option<String> },
    Empty(String),
}

impl FromStr for Command {
    type Err = ControlError;

    fn from_str(line: &str) -> Result<Self, ControlError> {
        Self::from_words(split(line))
    }
}

impl TryFrom<&str> for Command {
    type Error = ControlError;

    fn try_from(line: &str) -> Result<Self, ControlError> {
        line.parse()
    }
}

impl Command {
    /// Parses a command that is already split into words.
    ///
    /// # Errors
    /// Says what is wrong with it.
    pub fn from_words(words: impl IntoIterator<Item = String>) -> Result<Self, ControlError> {
        let instruction = Instruction::from_words(words)?;
        let Operation::Command(command) = instruction.0 else {
            return Err(ControlError::Malformed(format!(
                "pass '{instruction}' to cluster.controls().run()"
            )));
        };

        Ok(command)
    }
}

/// Writes the command as [`Command::from_str`] reads it.
impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |nodes: &[i32]| nodes.iter().map(|id| format!(" {id}")).collect::<String>();
        match self {
            Self::Show(View::Nodes) => write!(f, "show nodes"),
            Self::Show(View::Partitions(topic)) => write!(f, "show partitions{}", optional(topic.as_deref())),
            Self::Show(View::Groups) => write!(f, "show groups"),
            Self::Show(View::Faults) => write!(f, "show faults"),
            Self::Stop(nodes) => write!(f, "stop{}", list(nodes)),
            Self::Kill(nodes) => write!(f, "kill{}", list(nodes)),
            Self::Restart(nodes) => write!(f, "restart{}", list(nodes)),
            Self::Isolate(node) => write!(f, "isolate {node}"),
            Self::Cut { from, to } => write!(f, "cut {from} {to}"),
            Self::Slow { from, to, delay } => write!(f, "slow {from} {to} {}", duration_text(*delay)),
            Self::Heal(Healed::All) => write!(f, "heal"),
            Self::Heal(Healed::Node(node)) => write!(f, "heal {node}"),
            Self::Heal(Healed::Api(api)) => write!(f, "heal {api:?}"),
            Self::Break(fault) => fault.fmt(f),
            Self::Move(Led::Partition(partition), to) => write!(f, "move leader {partition} {to}"),
            Self::Move(Led::Group(group), to) => write!(f, "move group {} {to}", quoted(group)),
            Self::Move(Led::Transaction(id), to) => write!(f, "move transaction {} {to}", quoted(id)),
            Self::Step(time) => write!(f, "step {}", duration_text(*time)),
            Self::Wait(condition, timeout) => write!(f, "wait {condition} timeout={}", duration_text(*timeout)),
            Self::Maintain(Maintenance::Compact, topic) => write!(f, "compact {}", quoted(topic)),
            Self::Maintain(Maintenance::Retain, topic) => write!(f, "retain {}", quoted(topic)),
        }
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader(topic) => write!(f, "leader{}", optional(topic.as_deref())),
            Self::InSync(topic) => write!(f, "in-sync{}", optional(topic.as_deref())),
            Self::Stable { group, members } => {
                write!(f, "stable {}", quoted(group))?;
                members.map_or(Ok(()), |members| write!(f, " members={members}"))
            }
            Self::Consumed { group, topic } => {
                write!(f, "consumed {}{}", quoted(group), optional(topic.as_deref()))
            }
            Self::Empty(topic) => write!(f, "empty {}", quoted(topic)),
        }
    }
}

fn optional(word: Option<&str>) -> String {
    word.map_or_else(String::new, |word| format!(" {}", quoted(word)))
}
