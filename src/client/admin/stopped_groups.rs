//! Describes stopped consumer groups on hosted services that forget them.
//!
//! Some services report a group as missing once its last member has left, although they keep its committed offsets.
//! Apache Kafka reports such a group as `Empty`, and kt does the same everywhere.

use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::GroupId;
use kt_formats::wire::messages::describe_groups_response::DescribedGroup;

use super::groups::classic_description;
use super::{Admin, GroupDescription, GroupState, Items, text};
use crate::error::ApiError;
use crate::net::router::View;

impl Admin {
    /// Replaces each missing or dead group in `described` with an empty group, if it has committed offsets.
    pub(super) async fn add_stopped_groups(&self, described: &mut Items<String, GroupDescription>) {
        // `None` requests the offsets of all partitions.
        let missing = described.iter().filter(|(_, group)| is_missing(group));
        let requests: Vec<_> = missing.map(|(name, _)| (name.clone(), None)).collect();
        if requests.is_empty() {
            return;
        }

        let mut stopped = Vec::new();
        let require_stable = false;
        for (name, offsets) in self.once().list_group_offsets(&requests, require_stable).await {
            // A group whose offsets cannot be listed stays missing.
            let Ok(offsets) = offsets else { continue };
            if offsets.iter().any(|(_, committed)| committed.is_some()) {
                stopped.push(name);
            }
        }

        // A streams group also has committed offsets without being a consumer group, so it must not count as stopped.
        for (name, streams_group) in self.describe_streams_groups(&stopped).await {
            // Only two errors rule a streams group out: the group is unknown, or the broker is too old to have streams
            // groups, which is what `tolerates` checks.
            let may_be_streams_group = match streams_group {
                Ok(_) => true,
                Err(e) => e.code != ErrorCode::GROUP_ID_NOT_FOUND && !self.tolerates(&e),
            };
            if may_be_streams_group {
                stopped.retain(|other| *other != name);
            }
        }

        for (name, group) in described.iter_mut().filter(|(name, _)| stopped.contains(name)) {
            match group {
                Ok(dead) => dead.state = GroupState::Empty,
                Err(_) => *group = Ok(empty_group(name)),
            }
        }
    }
}

fn is_missing(group: &Result<GroupDescription, ApiError>) -> bool {
    match group {
        Ok(group) => group.state == GroupState::Dead,
        Err(e) => e.code == ErrorCode::GROUP_ID_NOT_FOUND,
    }
}

fn empty_group(name: &str) -> GroupDescription {
    let group = DescribedGroup::default()
        .with_group_id(GroupId(text(name)))
        .with_group_state(text(GroupState::Empty.name()));

    let unknown_coordinator = View::default().node_or_placeholder(-1);
    classic_description(&group, unknown_coordinator)
}
