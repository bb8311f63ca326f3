//! Keeps the clients of a read-only proxy out of the groups of real applications. They could take partitions from the
//! members, fence one by its `group.instance.id`, or remove it.
//!
//! The proxy marks the `client.id` of its members. So it needs no state, and several proxies can share a group.

use kt_client::ApiError;
use kt_client::admin::{Admin, MemberDescription};
use kt_formats::wire::{ErrorCode, frame};
use kt_messages::ApiKey;
use kt_messages::api::{ConsumerGroupHeartbeatRequest, JoinGroupRequest};
use serde_json::Value;

use crate::Result;
use crate::frames::Request;

const CLIENT_ID_PREFIX: &str = "kt-read-only-";
pub const REFUSAL: &str = "kt proxy is read-only, and the group has members outside of it. Use another group.id.";

pub fn is_membership(api: ApiKey) -> bool {
    use ApiKey as K;
    matches!(
        api,
        K::JoinGroup | K::SyncGroup | K::Heartbeat | K::LeaveGroup | K::ConsumerGroupHeartbeat
    )
}

/// Heartbeats are checked too, so that a client gives way to a real member that joins later.
pub async fn objection(admin: &Admin, request: &Request) -> Result<Option<ErrorCode>> {
    let fields = request.outline()?;
    let group = fields["groupId"].as_str().unwrap_or_default();

    let real_members = match real_members(admin, group).await {
        Ok(members) => members,
        Err(e) if e.is_retriable() => return Ok(Some(ErrorCode::COORDINATOR_NOT_AVAILABLE)),
        Err(_) => return Ok(Some(ErrorCode::GROUP_AUTHORIZATION_FAILED)),
    };

    let is_leaving =
        request.call.api == ApiKey::LeaveGroup || fields["memberEpoch"].as_i64().is_some_and(i64::is_negative);
    if real_members
        .iter()
        .any(|member| !is_leaving || names_member(&fields, member))
    {
        tracing::warn!("refused a client in group {group:?}: {REFUSAL}");
        return Ok(Some(ErrorCode::GROUP_AUTHORIZATION_FAILED));
    }
    Ok(None)
}

fn names_member(fields: &Value, member: &MemberDescription) -> bool {
    let names_instance = |id: &String| fields["groupInstanceId"] == *id || fields["instanceId"] == *id;
    let mut listed = fields["members"].as_array().into_iter().flatten();

    fields["memberId"] == member.member_id
        || member.group_instance_id.as_ref().is_some_and(names_instance)
        || listed.any(|entry| names_member(entry, member))
}

async fn real_members(admin: &Admin, group: &str) -> std::result::Result<Vec<MemberDescription>, ApiError> {
    let names = [group.to_owned()];

    let described = match admin.describe_consumer_groups(&names).await.remove(0).1 {
        // Such as that of Connect's workers.
        Err(e) if !e.is_retriable() => admin.describe_classic_groups(&names).await.remove(0).1,
        described => described,
    };
    let mut members = match described {
        Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND => Vec::new(),
        described => described?.members,
    };

    members.retain(|member| !member.client_id.starts_with(CLIENT_ID_PREFIX));
    Ok(members)
}

/// Marks the requests from which a coordinator takes a member's `client.id`.
pub fn mark(request: &mut Request) -> Result {
    let call = &request.call;
    let client_id = format!("{CLIENT_ID_PREFIX}{}", &*call.client_id);

    let marked = match call.api {
        ApiKey::JoinGroup => frame::encode_request(
            &request.decode::<JoinGroupRequest>()?,
            call.version,
            call.id,
            Some(&client_id),
        ),
        ApiKey::ConsumerGroupHeartbeat => frame::encode_request(
            &request.decode::<ConsumerGroupHeartbeatRequest>()?,
            call.version,
            call.id,
            Some(&client_id),
        ),
        _ => return Ok(()),
    };
    *request = Request::parse(marked?.freeze())?;
    Ok(())
}
