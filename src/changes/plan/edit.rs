//! An [`Edit`] is one [`Resource`] with its [`State`] before and after a change. Example: the config `retention.ms` of
//! the topic `orders` was `Absent`, and is `Is("5000")` afterwards.
//!
//! Dry runs, `kt apply` and `kt log` print edits. The journal and saved plans store them, so their serialized form is a
//! file format and must stay compatible.

use std::fmt;

use kt_client::ApiError;
use kt_client::admin::{AclBinding, ConfigResource, PatternType, QuotaEntity, ResourceType};
use kt_common::words::HIDDEN;
use kt_formats::wire::ErrorCode;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::groups::Kind;

/// The smallest part of a cluster that can change by itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Resource {
    /// A topic as a whole. Its state is a [`crate::topics::changes::Definition`].
    Topic {
        topic: String,
    },
    /// The number of partitions of a topic.
    Partitions {
        topic: String,
    },
    /// The log start offset of a partition. Without a partition, all records of the topic.
    Records {
        topic: String,
        partition: Option<i32>,
    },
    Replicas {
        topic: String,
        partition: i32,
    },
    Config {
        resource: ConfigResource,
        key: String,
    },
    Quota {
        entity: QuotaEntity,
        key: String,
    },
    Acl {
        acl: AclBinding,
    },
    Credential {
        user: String,
        mechanism: String,
    },
    Offset {
        group_kind: Kind,
        group: String,
        topic: String,
        partition: i32,
    },
    Connector {
        /// The URLs of the Connect cluster.
        workers: String,
        connector: String,
        part: ConnectorPart,
    },
    /// A resource whose changes are journaled but cannot be undone. Example: `what` is `feature`, and `name` is
    /// `group.version`.
    Other {
        what: String,
        name: String,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConnectorPart {
    /// The connector as a whole. Its state is its config, with secrets hidden.
    Whole,
    Config(String),
    /// The target state: running, paused or stopped.
    Target,
    /// The offset of one partition. The string is the partition as JSON.
    Offset(String),
    /// The run of a task or of the connector itself, which a restart ends.
    Run(Option<u32>),
}

impl Resource {
    pub fn other(what: &str, name: impl ToString) -> Self {
        Self::Other {
            what: what.to_owned(),
            name: name.to_string(),
        }
    }

    /// The word for this kind of resource, such as `config`.
    pub fn kind(&self) -> &str {
        match self {
            Self::Topic { .. } => "topic",
            Self::Partitions { .. } => "partitions",
            Self::Records { .. } => "records",
            Self::Replicas { .. } => "replicas",
            Self::Config { .. } => "config",
            Self::Quota { .. } => "quota",
            Self::Acl { .. } => "acl",
            Self::Credential { .. } => "password",
            Self::Offset { .. } => "offset",
            Self::Connector { part, .. } => match part {
                ConnectorPart::Whole | ConnectorPart::Run(None) => "connector",
                ConnectorPart::Config(_) => "config",
                ConnectorPart::Target => "state",
                ConnectorPart::Offset(_) => "offset",
                ConnectorPart::Run(Some(_)) => "task",
            },
            Self::Other { what, .. } => what,
        }
    }

    /// The name of what the resource belongs to, such as `topic orders`. A resource that belongs to nothing else, such
    /// as a whole topic or connector, returns its own bare name: `orders`.
    pub fn owner(&self) -> String {
        let words = |name: &str| name.to_lowercase().replace('_', " ");
        match self {
            Self::Topic { topic } => topic.clone(),
            Self::Partitions { topic } | Self::Records { topic, partition: None } => format!("topic {topic}"),
            Self::Replicas { topic, partition }
            | Self::Records {
                topic,
                partition: Some(partition),
            } => {
                format!("{topic}-{partition}")
            }
            Self::Config { resource, .. } => match (words(resource.resource_type.name()), resource.name.as_str()) {
                (kind, "") => format!("default {kind}"),
                (kind, name) => format!("{kind} {name}"),
            },
            Self::Quota { entity, .. } => {
                let parts = entity.0.iter().map(|(kind, name)| match name {
                    Some(name) => format!("{kind} {name}"),
                    None => format!("default {kind}"),
                });
                parts.collect::<Vec<_>>().join(" with ")
            }
            Self::Acl { acl } => {
                let kind = words(acl.pattern.resource_type.name());
                let name = &acl.pattern.name;
                match acl.pattern.pattern_type {
                    PatternType::Prefixed => format!("{kind} prefix {name}"),
                    _ => format!("{kind} {name}"),
                }
            }
            Self::Credential { user, .. } => format!("user {user}"),
            Self::Offset { group, .. } => format!("group {group}"),
            Self::Connector { connector, .. } if self.kind() == "connector" => connector.clone(),
            Self::Connector { connector, .. } => format!("connector {connector}"),
            Self::Other { name, .. } => name.clone(),
        }
    }

    /// The name of the resource within its owner, such as `retention.ms`.
    pub fn key(&self) -> Option<String> {
        match self {
            Self::Config { key, .. } | Self::Quota { key, .. } | Self::Credential { mechanism: key, .. } => {
                Some(key.clone())
            }
            Self::Acl {
                acl: AclBinding { entry, .. },
            } => {
                let from = if entry.host == "*" {
                    String::new()
                } else {
                    format!(" from {}", entry.host)
                };
                Some(format!(
                    "{} {} {}{from}",
                    entry.permission, entry.principal, entry.operation
                ))
            }
            Self::Offset { topic, partition, .. } => Some(format!("{topic}-{partition}")),
            Self::Connector { part, .. } => match part {
                ConnectorPart::Config(key) | ConnectorPart::Offset(key) => Some(key.clone()),
                ConnectorPart::Run(task) => task.map(|task| task.to_string()),
                ConnectorPart::Whole | ConnectorPart::Target => None,
            },
            _ => None,
        }
    }

    /// The topic that the resource is a part of. Deleting that topic deletes the resource, too.
    pub fn within_topic(&self) -> Option<&str> {
        match self {
            Self::Partitions { topic }
            | Self::Records { topic, .. }
            | Self::Replicas { topic, .. }
            | Self::Offset { topic, .. } => Some(topic),
            Self::Config { resource, .. } if resource.resource_type == ResourceType::Topic => Some(&resource.name),
            _ => None,
        }
    }
}

/// `config retention.ms of topic orders`
impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = self.kind();
        let owner = self.owner();
        match (self, self.key()) {
            (_, Some(key)) => write!(f, "{kind} {key} of {owner}"),
            (Self::Topic { .. } | Self::Other { .. }, None) => write!(f, "{kind} {owner}"),
            (Self::Connector { .. }, None) if kind == "connector" => write!(f, "{kind} {owner}"),
            (_, None) => write!(f, "{kind} of {owner}"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// The resource does not exist, or is not set.
    Absent,
    /// The resource has this value. It is `true` for one that merely exists, such as an ACL.
    Is(Value),
    /// The resource exists, but its value is never shown or stored.
    Secret,
    /// The state could not be read, or cannot be predicted.
    Unknown,
}

impl State {
    /// The state of a resource that only exists or does not, such as an ACL.
    pub fn there_if(is_there: bool) -> Self {
        Self::of(is_there.then_some(true))
    }

    pub fn of(value: Option<impl Into<Value>>) -> Self {
        value.map_or(Self::Absent, |value| Self::Is(value.into()))
    }

    /// Whether both are known, and mean the same.
    pub fn equals(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Is(Value::String(a)), Self::Is(Value::String(b))) => crate::configs::changes::mean_the_same(a, b),
            (Self::Secret | Self::Unknown, _) => false,
            _ => self == other,
        }
    }

    /// Like [`State::equals`], but a secret counts as equal to any value, because it cannot be compared.
    pub fn may_equal(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Secret, state) | (state, Self::Secret) => matches!(state, Self::Secret | Self::Is(_)),
            _ => self.equals(other),
        }
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Absent => f.write_str("absent"),
            Self::Is(Value::Bool(true)) => f.write_str("there"),
            Self::Is(Value::String(text)) => f.write_str(text),
            Self::Is(value) => write!(f, "{value}"),
            Self::Secret => f.write_str("(secret)"),
            Self::Unknown => f.write_str("(unknown)"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// The resource that changes.
    pub thing: Resource,
    pub before: State,
    pub after: State,
}

impl Edit {
    /// Whether even a first attempt would be rejected, because the cluster is already in the requested state.
    pub(super) fn is_bound_to_fail(&self) -> bool {
        let creates_existing_topic = matches!(
            (&self.thing, &self.before, &self.after),
            (Resource::Topic { .. }, State::Is(_), State::Is(_))
        );

        creates_existing_topic || !self.is_change()
    }

    /// `before` is `None` if it could not be read.
    pub fn new(thing: Resource, before: Option<State>, after: State) -> Self {
        let before = before.unwrap_or(State::Unknown);
        Self { thing, before, after }
    }

    /// Whether anything may be different afterwards.
    pub fn is_change(&self) -> bool {
        match (&self.thing, &self.before, &self.after) {
            // Connector values are compared exactly, because only the plugin knows whether `1.0` means `1`.
            (Resource::Connector { .. }, State::Is(before), State::Is(after)) => before != after,
            _ => !self.before.equals(&self.after),
        }
    }

    /// Describes what the edit destroys permanently, if anything: records, a secret, or a topic's earlier number of
    /// partitions. An example is `the deleted records of orders-0`.
    pub fn destroys(&self) -> Option<String> {
        let owner = self.thing.owner();
        if !self.is_change() {
            return None;
        }

        let number = |state: &State| match state {
            State::Is(value) => value.as_i64(),
            _ => None,
        };
        match &self.thing {
            Resource::Records { partition: None, .. } => Some(format!("the records and committed offsets of {owner}")),
            Resource::Records { .. } => Some(format!("the deleted records of {owner}")),
            // Kafka rejects a decrease, so nothing is lost. An increase can never be reverted.
            Resource::Partitions { .. } if number(&self.before) > number(&self.after) => None,
            Resource::Partitions { .. } => Some(format!("the smaller number of partitions of {owner}")),
            thing @ Resource::Connector { part, .. } if self.has_hidden_connector_secret() => Some(match part {
                ConnectorPart::Whole => format!("{thing}, whose config has secrets"),
                _ => format!("the old {thing}"),
            }),
            thing if self.before == State::Secret => Some(format!("the old {thing}")),
            _ => None,
        }
    }

    /// A connector's secrets are replaced with `HIDDEN` before they are stored. If that text is in the name or in the
    /// old state of the resource, the original is gone.
    fn has_hidden_connector_secret(&self) -> bool {
        format!("{} {}", self.thing, self.before).contains(HIDDEN)
    }

    /// Describes what an undo cannot restore, if anything. That includes whatever the edit [destroys](Edit::destroys).
    pub fn loss(&self) -> Option<String> {
        let thing = &self.thing;
        if let Some(destroyed) = self.destroys() {
            return Some(destroyed);
        }

        match (thing, &self.before, &self.after) {
            (Resource::Other { .. }, ..) => Some(thing.to_string()),
            (
                Resource::Connector {
                    part: ConnectorPart::Run(_),
                    ..
                },
                ..,
            ) => Some(format!("{thing} as it was before the restart")),
            (_, State::Unknown, _) | (.., State::Unknown) => Some(format!("{thing}, which could not be read")),
            // The topic exists before and after, as when it was deleted and then created again.
            (Resource::Topic { .. }, State::Is(_), State::Is(_)) => Some(format!("the earlier {thing}")),
            // The offsets of a share group can be deleted only for a whole topic, not for one partition.
            (
                Resource::Offset {
                    group_kind: Kind::Share,
                    ..
                },
                State::Absent,
                _,
            ) => Some(format!("that there was no {thing}")),
            _ => None,
        }
    }
}

/// The result of an edit that was sent, or predicted in a dry run.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub edit: Edit,
    pub error: Option<ApiError>,
}

impl Outcome {
    /// Whether the edit was certainly not made. After a timeout, it may have been.
    pub fn is_refused(&self) -> bool {
        let is_ambiguous = |e: &ApiError| matches!(e.code, ErrorCode::REQUEST_TIMED_OUT | ErrorCode::NETWORK_EXCEPTION);
        self.error.as_ref().is_some_and(|e| !is_ambiguous(e))
    }
}
