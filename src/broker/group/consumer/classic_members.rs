//! Members of a consumer group that use the classic protocol, during online migration (KIP-848; Kafka:
//! `GroupMetadataManager.convertToConsumerGroup`, `classicGroupJoinToConsumerGroup` and related methods,
//! `convertToClassicGroup`).
//!
//! To such a member the group looks like a classic one with another member as the leader. Its generation is its member
//! epoch. Heartbeat tells it to rebalance, JoinGroup moves it towards its target, and SyncGroup returns its assignment.
//! It revokes partitions by rejoining without them.

use std::collections::BTreeSet;

use kt_formats::wire::messages::{JoinGroupResponse, SyncGroupResponse};
use uuid::Uuid;

use super::heartbeat::partitions_of;
use super::records::{ClassicMetadata, ConsumerRecord, GroupEpoch, MemberMetadata, TargetAssignmentEpoch, to_record};
use super::{Assignment, ClusterView, ConsumerGroup, ConsumerMember, Downgrade, MemberState};
use crate::group::classic::{
    CONSUMER_PROTOCOL_TYPE, ClassicGroup, ClassicMember, JoinRequest, Protocol, SyncRequest, join_error, sync_error,
};
use crate::group::subscription::{NamedPartitions, Subscription, assignment, encode_assignment, subscription};
use crate::group::turn::Turn;
use kt_formats::internal_topic::KeyedError;
use kt_formats::wire::error::ErrorCode;

impl ConsumerMember {
    /// Returns the member's classic metadata if it uses the classic protocol.
    pub fn classic(&self) -> Option<&ClassicMetadata> {
        self.metadata.classic.as_ref()
    }
}

/// Decodes the subscription of the first protocol, which is the preferred one.
fn subscription_of(protocols: &[Protocol]) -> Result<Subscription, KeyedError> {
    match protocols.first() {
        Some(protocol) => subscription(&protocol.metadata),
        None => Ok(Subscription::default()),
    }
}

/// Builds the part of a member's metadata that comes from its subscription and protocols.
fn metadata_from(subscription: &Subscription, session_timeout_ms: i32, protocols: &[Protocol]) -> MemberMetadata {
    let names: BTreeSet<String> = subscription.topics.iter().cloned().collect();
    MemberMetadata {
        rack_id: subscription.rack.clone(),
        subscribed_topic_names: names.into_iter().collect(),
        classic: Some(ClassicMetadata {
            session_timeout_ms,
            protocols: protocols.to_vec(),
        }),
        ..MemberMetadata::default()
    }
}

/// Replaces topic names with ids, and skips deleted topics.
fn to_ids(cluster: &dyn ClusterView, partitions: &NamedPartitions) -> Assignment {
    let known = partitions.iter().filter_map(|(topic, partitions)| {
        let (id, _) = cluster.topic(topic)?;
        Some((id, partitions.iter().copied().collect()))
    });
    known.collect()
}

impl ConsumerGroup {
    /// Converts a classic group to a consumer group with the same members and assignments, and writes its records.
    ///
    /// # Errors
    /// A member's subscription or assignment cannot be decoded.
    pub fn from_classic(turn: &mut Turn<'_>, classic: &ClassicGroup) -> Result<Self, KeyedError> {
        let mut group = Self::new(classic.group_id());
        let epoch = classic.generation_id();
        let mut members = Vec::new();
        for member in classic.members() {
            let assigned = to_ids(turn.cluster, &assignment(&member.assignment)?);
            let metadata = MemberMetadata {
                instance_id: member.instance_id.clone(),
                client_id: member.client_id.clone(),
                client_host: member.client_host.clone(),
                rebalance_timeout_ms: member.rebalance_timeout_ms,
                ..metadata_from(
                    &subscription_of(&member.protocols)?,
                    member.session_timeout_ms,
                    &member.protocols,
                )
            };
            members.push((member.member_id.clone(), metadata, assigned));
        }
        let group_epoch = GroupEpoch {
            epoch,
            metadata_hash: 0,
        };
        for (member_id, metadata, _) in &members {
            let (member_id, value) = (member_id.clone(), Some(metadata.clone()));
            group.write(turn, ConsumerRecord::Member { member_id, value });
        }
        group.write(turn, ConsumerRecord::GroupMetadata(Some(group_epoch)));
        for (member_id, _, assigned) in &members {
            let (member_id, value) = (member_id.clone(), Some(to_record(assigned)));
            group.write(turn, ConsumerRecord::TargetAssignmentMember { member_id, value });
        }
        let target = TargetAssignmentEpoch {
            assignment_epoch: epoch,
            timestamp_ms: turn.now_ms,
        };
        group.write(turn, ConsumerRecord::TargetAssignmentMetadata(Some(target)));
        for (member_id, metadata, assigned) in members {
            let at_epoch =
                |(id, partitions): (Uuid, BTreeSet<i32>)| (id, partitions.into_iter().map(|p| (p, epoch)).collect());
            let current = ConsumerMember {
                member_epoch: epoch,
                previous_member_epoch: epoch,
                assigned: assigned.into_iter().map(at_epoch).collect(),
                metadata,
                ..ConsumerMember::default()
            };
            let value = Some(current.current_assignment());
            group.write(
                turn,
                ConsumerRecord::CurrentAssignment {
                    member_id: member_id.clone(),
                    value,
                },
            );
            group.restart_session(turn, &member_id);
        }
        Ok(group)
    }

    /// Whether the group can become a classic one: it has members, all of them are classic, the settings allow it, and
    /// its record is not too large.
    pub(super) fn may_become_classic(&self, turn: &Turn<'_>) -> bool {
        let is_classic = |member: &ConsumerMember| member.classic().is_some();
        turn.config.consumer_downgrade
            && !self.is_empty()
            && self.members.len() <= turn.config.max_size
            && self.members.values().all(is_classic)
            && turn.fits(&self.as_classic(turn).record())
    }

    /// Returns how the group must become a classic one, if the last event requires it.
    pub fn downgrade(&self) -> Option<Downgrade> {
        self.downgrade
    }

    /// Converts the group to a classic one, and writes the records that replace it.
    pub fn to_classic(&self, turn: &mut Turn<'_>) -> ClassicGroup {
        let group = self.as_classic(turn);
        turn.records.extend(self.tombstones());
        turn.records.push(group.record());
        group
    }

    fn as_classic(&self, turn: &Turn<'_>) -> ClassicGroup {
        let members = self.members.iter().filter_map(|(member_id, member)| {
            let classic = member.classic()?;
            let version = subscription_of(&classic.protocols).map_or(0, |subscription| subscription.version);
            let target = self
                .target(member_id)
                .map(|target| self.to_names(turn.cluster, member, target));
            Some(ClassicMember {
                member_id: member_id.clone(),
                instance_id: member.metadata.instance_id.clone(),
                client_id: member.metadata.client_id.clone(),
                client_host: member.metadata.client_host.clone(),
                rebalance_timeout_ms: member.metadata.rebalance_timeout_ms,
                session_timeout_ms: classic.session_timeout_ms,
                protocol_type: CONSUMER_PROTOCOL_TYPE.to_owned(),
                protocols: classic.protocols.clone(),
                assignment: encode_assignment(version, &target.unwrap_or_default()),
                ..ClassicMember::default()
            })
        });
        ClassicGroup::stable(turn, &self.group_id, self.epoch, members.collect())
    }

    /// Restarts the session of a classic member.
    fn restart_session(&mut self, turn: &Turn<'_>, member_id: &str) {
        if let Some(member) = self.members.get_mut(member_id)
            && let Some(classic) = &member.metadata.classic
        {
            let deadline_ms = turn.after_ms(classic.session_timeout_ms);
            member.deadlines.begin_session(deadline_ms);
        }
    }

    /// Gives a classic member its rebalance timeout to rejoin, unless it already has a deadline.
    fn set_rejoin_deadline(&mut self, turn: &Turn<'_>, member_id: &str) {
        if let Some(member) = self.members.get_mut(member_id) {
            let deadline_ms = turn.after_ms(member.metadata.rebalance_timeout_ms);
            member.classic_deadline_ms.get_or_insert(deadline_ms);
        }
    }

    /// Handles JoinGroup of a new or existing classic member. The response does not wait for other members.
    pub fn join_classic(&mut self, turn: &mut Turn<'_>, request: &JoinRequest) -> JoinGroupResponse {
        self.try_join_classic(turn, request)
            .unwrap_or_else(|(member_id, error)| join_error(&member_id, error))
    }

    fn try_join_classic(
        &mut self,
        turn: &mut Turn<'_>,
        request: &JoinRequest,
    ) -> Result<JoinGroupResponse, (String, ErrorCode)> {
        let rejected = |error| (request.member_id.clone(), error);
        if request.protocol_type != CONSUMER_PROTOCOL_TYPE || !self.shares_protocol(&request.protocols) {
            return Err(rejected(ErrorCode::INCONSISTENT_GROUP_PROTOCOL));
        }
        let subscription =
            subscription_of(&request.protocols).map_err(|_| rejected(ErrorCode::INCONSISTENT_GROUP_PROTOCOL))?;
        let is_full = self.members.len() >= turn.config.consumer_max_size;
        if is_full && !self.members.contains_key(&request.member_id) {
            return Err(rejected(ErrorCode::GROUP_MAX_SIZE_REACHED));
        }
        let instance_id = request.instance_id.as_ref();
        let is_return = instance_id.is_some_and(|id| self.static_members.owner(id).is_some());
        let member_id = self.admit_classic(turn, request)?;
        let changed = self.update_classic(turn, request, &member_id, &subscription);
        let (cluster, epoch) = (turn.cluster, self.epoch);
        self.update_epochs(turn, cluster, changed);
        self.reconcile(turn, &member_id, Some(&to_ids(cluster, &subscription.owned)));
        self.restart_session(turn, &member_id);
        let Some(member) = self.members.get_mut(&member_id) else {
            return Err((member_id, ErrorCode::UNKNOWN_MEMBER_ID));
        };
        // The deadline for its SyncGroup.
        member.classic_deadline_ms = Some(turn.after_ms(member.metadata.rebalance_timeout_ms));
        let generation_id = member.member_epoch;
        if is_return && self.may_become_classic(turn) {
            let is_unchanged = self.epoch == epoch;
            self.downgrade = Some(if is_unchanged {
                Downgrade::WithoutRebalance
            } else {
                Downgrade::Rebalance
            });
        }
        let protocol = request.protocols.first().map(|p| p.name.clone());
        Ok(JoinGroupResponse::default()
            .with_generation_id(generation_id)
            .with_protocol_type(Some(CONSUMER_PROTOCOL_TYPE.into()))
            .with_protocol_name(protocol.map(Into::into))
            .with_member_id(member_id.into()))
    }

    /// Whether all classic members have one of these protocols in common.
    fn shares_protocol(&self, protocols: &[Protocol]) -> bool {
        let others = || self.members.values().filter_map(ConsumerMember::classic);
        protocols.iter().any(|protocol| {
            let is_same = |other: &Protocol| other.name == protocol.name;
            others().all(|member| member.protocols.iter().any(is_same))
        })
    }

    /// Checks that the member may join. Returns its member id, which is generated if it has none.
    fn admit_classic(&mut self, turn: &mut Turn<'_>, request: &JoinRequest) -> Result<String, (String, ErrorCode)> {
        let has_no_id = request.member_id.is_empty();
        let Some(instance_id) = &request.instance_id else {
            return match has_no_id {
                true if request.requires_known_member_id => {
                    Err((request.new_member_id(), ErrorCode::MEMBER_ID_REQUIRED))
                }
                true => Ok(request.new_member_id()),
                false => Ok(request.member_id.clone()),
            };
        };
        match self.static_members.owner(instance_id).cloned() {
            None if has_no_id => Ok(request.new_member_id()),
            None => Err((request.member_id.clone(), ErrorCode::UNKNOWN_MEMBER_ID)),
            Some(owner) if has_no_id => {
                let member_id = request.new_member_id();
                self.replace_static(turn, &owner, &member_id);
                Ok(member_id)
            }
            Some(owner) if owner == request.member_id => Ok(owner),
            Some(_) => Err((request.member_id.clone(), ErrorCode::FENCED_INSTANCE_ID)),
        }
    }

    /// Stores the member's metadata. Returns true if the change requires a new assignment.
    fn update_classic(
        &mut self,
        turn: &mut Turn<'_>,
        request: &JoinRequest,
        member_id: &str,
        subscription: &Subscription,
    ) -> bool {
        let new = MemberMetadata {
            instance_id: request.instance_id.clone(),
            client_id: request.client_id.clone(),
            client_host: request.client_host.clone(),
            rebalance_timeout_ms: request.rebalance_timeout_ms,
            ..metadata_from(subscription, request.session_timeout_ms, &request.protocols)
        };
        let old = self.members.get(member_id).map(|member| &member.metadata);
        let needs_assignment = old.is_none_or(|old| old.subscribed_topic_names != new.subscribed_topic_names);
        if old != Some(&new) {
            let (member_id, value) = (member_id.to_owned(), Some(new));
            self.write(turn, ConsumerRecord::Member { member_id, value });
        }
        needs_assignment
    }

    /// Returns the member if its member id and instance id match.
    fn known_member(&self, member_id: &str, instance_id: Option<&str>) -> Result<&ConsumerMember, ErrorCode> {
        if let Some(instance_id) = instance_id {
            match self.static_members.owner(instance_id) {
                None => return Err(ErrorCode::UNKNOWN_MEMBER_ID),
                Some(owner) if owner != member_id => return Err(ErrorCode::FENCED_INSTANCE_ID),
                Some(_) => {}
            }
        }
        self.members.get(member_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)
    }

    /// Like [`Self::known_member`], for a member that must use the classic protocol.
    fn classic_member(&self, member_id: &str, instance_id: Option<&str>) -> Result<&ConsumerMember, ErrorCode> {
        let member = self.known_member(member_id, instance_id)?;
        member.classic().map(|_| member).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)
    }

    /// Handles SyncGroup of a classic member.
    pub fn sync_classic(&mut self, turn: &mut Turn<'_>, request: &SyncRequest) -> SyncGroupResponse {
        self.try_sync_classic(turn, request).unwrap_or_else(sync_error)
    }

    fn try_sync_classic(&mut self, turn: &mut Turn<'_>, request: &SyncRequest) -> Result<SyncGroupResponse, ErrorCode> {
        let member = self.classic_member(&request.member_id, request.instance_id.as_deref())?;
        if request.generation_id != member.member_epoch {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }
        let protocols = member.classic().map_or(&[][..], |classic| &classic.protocols);
        let protocol = protocols.first().map(|protocol| protocol.name.clone());
        let differs = |theirs: &Option<String>, ours: Option<&str>| theirs.is_some() && theirs.as_deref() != ours;
        if differs(&request.protocol_type, Some(CONSUMER_PROTOCOL_TYPE))
            || differs(&request.protocol_name, protocol.as_deref())
        {
            return Err(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
        }
        if self.epoch > member.member_epoch && member.state != MemberState::UnrevokedPartitions {
            self.set_rejoin_deadline(turn, &request.member_id);
            return Err(ErrorCode::REBALANCE_IN_PROGRESS);
        }
        let version = subscription_of(protocols).map_or(0, |subscription| subscription.version);
        let assigned = partitions_of(member);
        let assignment = encode_assignment(version, &self.to_names(turn.cluster, member, &assigned));
        if let Some(member) = self.members.get_mut(&request.member_id) {
            member.classic_deadline_ms = None;
        }
        self.restart_session(turn, &request.member_id);
        Ok(SyncGroupResponse::default()
            .with_protocol_type(Some(CONSUMER_PROTOCOL_TYPE.into()))
            .with_protocol_name(protocol.map(Into::into))
            .with_assignment(assignment))
    }

    /// Replaces topic ids with names in a member's assignment. The member subscribes to all these topics.
    fn to_names(&self, cluster: &dyn ClusterView, member: &ConsumerMember, assigned: &Assignment) -> NamedPartitions {
        let topics = self.topics_of(member).filter_map(|name| {
            let (id, _) = cluster.topic(name)?;
            let partitions = assigned.get(&id)?;
            Some((name.to_owned(), partitions.iter().copied().collect()))
        });
        topics.collect()
    }

    /// Handles Heartbeat of a classic member. REBALANCE_IN_PROGRESS tells it to rejoin.
    pub fn heartbeat_classic(
        &mut self,
        turn: &Turn<'_>,
        (member_id, instance_id): (&str, Option<&str>),
        generation_id: i32,
    ) -> Result<(), ErrorCode> {
        let member = self.classic_member(member_id, instance_id)?;
        if generation_id != member.member_epoch {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }
        let is_behind = member.member_epoch < self.epoch
            || match member.state {
                MemberState::Stable => false,
                MemberState::UnrevokedPartitions => true,
                MemberState::UnreleasedPartitions => !self.waits_for_others(member_id, member),
            };
        self.restart_session(turn, member_id);
        if is_behind {
            self.set_rejoin_deadline(turn, member_id);
            return Err(ErrorCode::REBALANCE_IN_PROGRESS);
        }
        Ok(())
    }

    /// Handles LeaveGroup. Returns one result per member. Administrators may remove members of either protocol.
    pub fn leave_classic(
        &mut self,
        turn: &mut Turn<'_>,
        members: &[(String, Option<String>)],
    ) -> Vec<Result<(), ErrorCode>> {
        let found: Vec<_> = members
            .iter()
            .map(|(member_id, instance_id)| self.find_leaving(member_id, instance_id.as_deref()))
            .collect();
        let leaving: BTreeSet<&str> = found.iter().flatten().map(String::as_str).collect();
        if !leaving.is_empty() {
            let cluster = turn.cluster;
            self.fence(turn, cluster, &leaving.into_iter().collect::<Vec<_>>());
        }
        found.into_iter().map(|member_id| member_id.map(drop)).collect()
    }

    /// Returns the id of a member that is to leave. Administrators name static members by instance id alone.
    fn find_leaving(&self, member_id: &str, instance_id: Option<&str>) -> Result<String, ErrorCode> {
        match instance_id.and_then(|id| self.static_members.owner(id)) {
            Some(owner) if member_id.is_empty() => Ok(owner.clone()),
            _ => self.known_member(member_id, instance_id).map(|_| member_id.to_owned()),
        }
    }
}
