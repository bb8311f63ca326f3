//! The group coordinator's methods for the streams APIs.

use super::{StreamsGroup, StreamsHeartbeat, StreamsHeartbeatReply};
use crate::group::GroupError;
use crate::group::consumer::JOIN_EPOCH;
use crate::group::coordinator::GroupCoordinator;
use crate::group::shard::{Group, Shard};
use crate::group::turn::Turn;
use kt_formats::wire::error::ErrorCode;
use kt_formats::wire::messages::StreamsGroupTopologyDescriptionUpdateRequest;

impl GroupCoordinator {
    /// Handles StreamsGroupHeartbeat.
    pub async fn streams_group_heartbeat(
        &self,
        group_id: &str,
        request: &StreamsHeartbeat,
    ) -> Result<StreamsHeartbeatReply, GroupError> {
        self.event(group_id, |shard, turn| shard.streams_heartbeat(turn, group_id, request))
            .await?
    }

    pub(crate) async fn describe_topology(
        &self,
        update: &StreamsGroupTopologyDescriptionUpdateRequest,
    ) -> Result<(), GroupError> {
        let group_id = update.group_id.as_str();
        let not_found = |why: String| Err(GroupError::new(ErrorCode::GROUP_ID_NOT_FOUND, why));
        self.event(group_id, |shard, _| match shard.group_mut(group_id) {
            Some(Group::Streams(group)) => group.describe(update),
            Some(_) => not_found(format!("Group {group_id} is not a streams group.")),
            None => not_found(format!("Group {group_id} not found.")),
        })
        .await?
    }
}

impl Shard {
    /// Handles StreamsGroupHeartbeat. The first member creates the group, or turns an empty classic group into a
    /// streams group that keeps its offsets.
    fn streams_heartbeat(
        &mut self,
        turn: &mut Turn<'_>,
        group_id: &str,
        request: &StreamsHeartbeat,
    ) -> Result<StreamsHeartbeatReply, GroupError> {
        let is_joining = request.member_epoch == JOIN_EPOCH;
        match self.group_mut(group_id) {
            Some(Group::Streams(group)) => return group.heartbeat(turn, request),
            Some(Group::Classic(group)) if group.is_empty() && is_joining => {}
            Some(_) => {
                let text = format!("Group {group_id} is not a streams group.");
                return Err(GroupError::new(ErrorCode::GROUP_ID_NOT_FOUND, text));
            }
            None if !is_joining => {
                let text = format!("Streams group {group_id} not found.");
                return Err(GroupError::new(ErrorCode::GROUP_ID_NOT_FOUND, text));
            }
            None => {}
        }
        let mut group = StreamsGroup::new(group_id);
        let mut inner = Turn::new(turn.now_ms, turn.config, turn.cluster);
        let answer = group.heartbeat(&mut inner, request)?;
        turn.writable?;
        self.write_group_tombstones(turn, group_id);
        turn.records.append(&mut inner.records);
        self.insert_group(group_id, Group::Streams(group));
        Ok(answer)
    }
}
