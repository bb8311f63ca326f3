//! Shared by the groups whose members send only heartbeats (KIP-848, KIP-932, KIP-1071): validation errors, static
//! members, deadlines.

use std::collections::HashMap;

use uuid::Uuid;

use kt_formats::wire::error::ErrorCode;

/// Why a heartbeat was rejected. Messages that clients may show are Kafka's.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupError {
    pub code: ErrorCode,
    pub message: String,
}

impl GroupError {
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self {
            code,
            message: message.into(),
        }
    }

    pub(super) fn invalid(text: impl Into<String>) -> Self {
        Self::new(ErrorCode::INVALID_REQUEST, text)
    }

    pub(super) fn unknown_member(member_id: &str, group_id: &str) -> Self {
        let text = format!("Member {member_id} is not a member of group {group_id}.");
        Self::new(ErrorCode::UNKNOWN_MEMBER_ID, text)
    }

    pub(super) fn fenced_instance(member_id: &str, instance_id: &str, owner: &str) -> Self {
        let text = format!("Static member {member_id} with instance id {instance_id} was fenced by member {owner}.");
        Self::new(ErrorCode::FENCED_INSTANCE_ID, text)
    }

    /// `kind` is Kafka's name for the group type: `consumer`, `share` or `streams`.
    pub(super) fn full(kind: &str, max_size: usize) -> Self {
        let text = format!("The {kind} group has reached its maximum capacity of {max_size} members.");
        Self::new(ErrorCode::GROUP_MAX_SIZE_REACHED, text)
    }
}

impl From<ErrorCode> for GroupError {
    fn from(code: ErrorCode) -> Self {
        Self::new(code, code.message())
    }
}

/// Rejects fields that are set but blank. Only the first is reported, so `fields` follows Kafka's order of checks.
pub(crate) fn check_not_blank(fields: &[(&str, Option<&str>)]) -> Result<(), GroupError> {
    let is_blank = |text: &Option<&str>| text.is_some_and(|text| text.trim().is_empty());
    match fields.iter().find(|(_, text)| is_blank(text)) {
        Some((name, _)) => Err(GroupError::invalid(format!("{name} can't be empty."))),
        None => Ok(()),
    }
}

/// A member's current and previous epoch.
#[derive(Debug, Clone, Copy)]
pub(super) struct MemberEpochs {
    pub current: i32,
    pub previous: i32,
}

/// Checks the epoch that a member sends. The previous epoch is accepted as well, because the last response may have
/// been lost, but only if the member owns nothing beyond its assignment. `kind` is as in [`GroupError::full`].
///
/// # Errors
/// FENCED_MEMBER_EPOCH
pub(super) fn check_epoch(
    kind: &str,
    theirs: i32,
    ours: MemberEpochs,
    owns_only_assigned: impl FnOnce() -> bool,
) -> Result<(), GroupError> {
    let how = match theirs.cmp(&ours.current) {
        std::cmp::Ordering::Greater => "greater",
        std::cmp::Ordering::Less if theirs != ours.previous || !owns_only_assigned() => "smaller",
        _ => return Ok(()),
    };
    let ours = ours.current;
    Err(GroupError::new(
        ErrorCode::FENCED_MEMBER_EPOCH,
        format!(
            "The {kind} group member has a {how} member epoch ({theirs}) than the one known by the group \
             coordinator ({ours}). The member must abandon all its partitions and rejoin."
        ),
    ))
}

/// Hashes topic ids and partition counts to detect created, deleted and expanded topics. 0 without topics. The hash
/// differs from Kafka's, so a Kafka broker that takes over the log computes one extra assignment.
pub(super) fn hash_of_topics(topics: impl Iterator<Item = (Uuid, i32)>) -> i64 {
    let mut hash = 0u64;
    for (id, partitions) in topics {
        for byte in id.as_bytes().iter().copied().chain(partitions.to_be_bytes()) {
            hash = (hash ^ u64::from(byte))
                .wrapping_mul(0x0100_0000_01b3)
                .wrapping_add(0x9e37_79b9);
        }
    }
    hash as i64
}

/// Member ids by `group.instance.id`.
#[derive(Debug, Default)]
pub(super) struct StaticMembers(HashMap<String, String>);

impl StaticMembers {
    pub(super) fn owner(&self, instance_id: &str) -> Option<&String> {
        self.0.get(instance_id)
    }

    pub(super) fn insert(&mut self, instance_id: &str, member_id: &str) {
        self.0.insert(instance_id.to_owned(), member_id.to_owned());
    }

    /// Removes the instance id of a removed member, unless another member has taken it over.
    pub(super) fn remove(&mut self, instance_id: &str, member_id: &str) {
        if self.0.get(instance_id).is_some_and(|owner| owner == member_id) {
            self.0.remove(instance_id);
        }
    }
}

/// The deadlines of a member's session and of its pending revocation.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Deadlines {
    session_ms: Option<i64>,
    /// The deadline of the revocation, and the member epoch at which it was requested.
    revocation: Option<(i64, i32)>,
}

impl Deadlines {
    pub(super) fn begin_session(&mut self, deadline_ms: i64) {
        self.session_ms = Some(deadline_ms);
    }

    /// Sets or clears the deadline of a revocation, with the member epoch it belongs to. If the same revocation was
    /// already requested at that epoch (`is_same`), the original deadline stands.
    pub(super) fn set_revocation_deadline(&mut self, revoking: Option<(i64, i32)>, is_same: bool) {
        let epoch = revoking.map(|(_, epoch)| epoch);
        let before = self.revocation.filter(|(_, of)| is_same && Some(*of) == epoch);
        self.revocation = before.or(revoking);
    }

    pub(super) fn next_ms(&self) -> Option<i64> {
        let revocation_ms = self.revocation.map(|(deadline_ms, _)| deadline_ms);
        [self.session_ms, revocation_ms].into_iter().flatten().min()
    }

    /// Whether a deadline has passed. The deadline of a revocation counts only at its own epoch.
    pub(super) fn have_passed(&self, now_ms: i64, member_epoch: i32) -> bool {
        let revoking = self.revocation.filter(|(_, epoch)| *epoch == member_epoch);
        let revoking_ms = revoking.map(|(deadline_ms, _)| deadline_ms);
        let deadlines = [self.session_ms, revoking_ms];
        deadlines.into_iter().flatten().any(|deadline_ms| deadline_ms <= now_ms)
    }

    /// Clears the deadline of a revocation from a former epoch once it has passed.
    pub(super) fn clear_expired_revocation(&mut self, now_ms: i64) {
        self.revocation = self.revocation.filter(|(deadline_ms, _)| *deadline_ms > now_ms);
    }
}
