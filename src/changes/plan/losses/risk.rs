//! Classifies edits by what they can do to records, as the first step of predicting what a plan destroys. An [`Edit`]
//! is the effect of a change on one resource (its `thing`), with the state `before` and `after`.
//!
//! No kind of edit is harmless by default. A new [`Resource`] variant does not compile until it is classified here, and
//! a new kind of [`Resource::Other`] counts as an unknown risk.

use kt_client::admin::ResourceType;

use super::settings::{CleanupEdit, KEYS};
use crate::plan::change_set::value;
use crate::plan::{Edit, Resource, State};

pub(super) enum Risk<'a> {
    Nothing,
    WholeTopic(&'a str),
    /// The records of a partition before an offset are deleted. The offset is `None` if it is unknown.
    Before {
        topic: &'a str,
        partition: i32,
        offset: Option<i64>,
    },
    /// A retention or compaction config changes.
    Cleanup(CleanupEdit<'a>),
    MorePartitions(&'a str),
    /// Records may be lost, but kt cannot tell which. The text is the reason, for the user.
    Unknown(&'static str),
}

impl<'a> Risk<'a> {
    pub fn of(edit: &'a Edit) -> Self {
        if !edit.is_change() {
            return Self::Nothing;
        }

        match &edit.thing {
            Resource::Records { topic, partition: None } => Self::WholeTopic(topic),
            Resource::Records {
                topic,
                partition: Some(partition),
            } => Self::Before {
                topic,
                partition: *partition,
                offset: value(&edit.after),
            },
            Resource::Partitions { topic } => {
                // Kafka rejects a lower partition count, so `destroys` reports only an increase, which is irreversible.
                let is_increase = edit.destroys().is_some();
                if is_increase {
                    Self::MorePartitions(topic)
                } else {
                    Self::Nothing
                }
            }
            Resource::Config { resource, key } => {
                let key = match resource.resource_type {
                    ResourceType::Topic => KEYS.iter().find(|known| known.of_topic == key),
                    // Only the first of a config's broker names, such as `log.retention.ms`, can be changed at runtime.
                    ResourceType::Broker => KEYS.iter().find(|known| known.of_broker[0] == key),
                    ResourceType::BrokerLogger | ResourceType::ClientMetrics | ResourceType::Group => None,
                };
                key.map_or(Self::Nothing, |key| {
                    Self::Cleanup(CleanupEdit {
                        resource,
                        key,
                        after: &edit.after,
                    })
                })
            }
            // Deleting a topic comes with a separate `Records` edit. A reassignment drops a replica only when its
            // successor is in sync.
            Resource::Topic { .. }
            | Resource::Replicas { .. }
            | Resource::Quota { .. }
            | Resource::Acl { .. }
            | Resource::Credential { .. }
            | Resource::Offset { .. }
            | Resource::Connector { .. } => Self::Nothing,
            Resource::Other { what, .. } => Self::of_other(what, &edit.after),
        }
    }

    /// Classifies a `Resource::Other` by its kind, `what`.
    fn of_other(what: &str, after: &State) -> Self {
        match what {
            // An unclean election may choose a replica that lacks records. An election whose new leader is unknown
            // is assumed to be one. If the new leader is known, "leader" is among the harmless kinds below.
            "leader" if *after == State::Unknown => {
                Self::Unknown("an unclean election drops what the new leader lacks")
            }
            "transaction" => Self::Unknown("read_committed consumers will never get its records"),
            "acl"
            | "any hidden offsets of group"
            | "broker"
            | "compatibility"
            | "controller"
            | "dead letters"
            | "feature"
            | "group"
            | "leader"
            | "log directory"
            | "member"
            | "members of group"
            | "mode"
            | "offsets of group"
            | "record in"
            | "schema"
            | "subject"
            | "token" => Self::Nothing,
            _ => Self::Unknown("kt cannot predict it"),
        }
    }
}

#[cfg(test)]
mod tests {
    use kt_client::admin::ElectionType;

    use super::*;
    use crate::plan::Change;
    use crate::plan::leaders::ElectLeaders;

    #[test]
    fn only_an_unclean_election_is_a_risk_if_the_leaders_were_not_read() {
        let is_risky = |election| {
            let change = ElectLeaders {
                election,
                partitions: None,
            };
            matches!(Risk::of(&change.edits(None)[0]), Risk::Unknown(_))
        };

        assert!(is_risky(ElectionType::Unclean));
        assert!(!is_risky(ElectionType::Preferred));
    }

    #[test]
    fn removing_a_member_of_a_group_is_no_risk() {
        let edit = Edit::new(Resource::other("member", "a of group g"), None, State::Absent);

        assert!(matches!(Risk::of(&edit), Risk::Nothing));
    }
}
