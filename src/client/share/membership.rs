//! Keeps a member in its share group (Kafka: `ShareMembershipManager`, `ShareHeartbeatRequestManager`).
//!
//! The member joins, stays and leaves by sending ShareGroupHeartbeat requests to the group's coordinator. A response
//! carries the member's assignment whenever that has changed.

use std::time::Duration;

use base64::Engine as _;
use kt_formats::wire::messages::find_coordinator_response::FindCoordinatorResponse;
use kt_formats::wire::messages::{
    FindCoordinatorRequest, GroupId, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse, TopicName,
};
use kt_formats::wire::protocol::StrBytes;
use tokio::time::Instant;
use uuid::Uuid;

use super::ShareSettings;
use crate::admin::Admin;
use crate::error::ApiError;
use crate::net::router::{Target, Verdict};
use kt_formats::wire::ErrorCode;

/// The member epochs with which a heartbeat joins and leaves the group.
const JOINING: i32 = 0;
const LEAVING: i32 = -1;
/// The heartbeat interval until the coordinator sets one.
const FIRST_INTERVAL: Duration = Duration::from_millis(500);
/// How long leaving waits for a coordinator that does not respond.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// The partitions of one topic that the coordinator has assigned to this member.
pub(super) struct AssignedTopic {
    pub topic_id: Uuid,
    pub partitions: Vec<i32>,
}

pub(super) struct Membership {
    admin: Admin,
    group: StrBytes,
    rack: Option<StrBytes>,
    topics: Vec<TopicName>,
    member_id: StrBytes,
    epoch: i32,
    coordinator: Option<i32>,
    next_heartbeat: Instant,
}

impl Membership {
    pub fn new(admin: Admin, settings: &ShareSettings, topics: &[String]) -> Self {
        let id = base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(Uuid::new_v4().as_bytes());
        let text = |s: &str| StrBytes::from_string(s.to_owned());
        Self {
            admin,
            group: text(&settings.group),
            rack: settings.rack.as_deref().map(text),
            topics: topics.iter().map(|topic| TopicName(text(topic))).collect(),
            member_id: StrBytes::from_string(id),
            epoch: JOINING,
            coordinator: None,
            next_heartbeat: Instant::now(),
        }
    }

    pub fn member_id(&self) -> &StrBytes {
        &self.member_id
    }

    pub fn next_heartbeat(&self) -> Instant {
        self.next_heartbeat
    }

    /// Sends a heartbeat. Returns the assignment if it has changed. Retries until the coordinator responds, like Java's
    /// consumer. Cancel safe.
    ///
    /// # Errors
    /// An error that retrying cannot fix.
    pub async fn heartbeat(&mut self) -> Result<Option<Vec<AssignedTopic>>, ApiError> {
        let mut backoff = self.admin.backoff();
        loop {
            let mut cause = None;
            match self.try_heartbeat().await {
                Ok(response) => match ErrorCode::from(response.error_code) {
                    ErrorCode::NONE => return Ok(self.apply(response)),
                    // Removed from the group: rejoin as a new member with the same id.
                    ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::FENCED_MEMBER_EPOCH => self.epoch = JOINING,
                    code if code.is_retriable() => {}
                    code => return Err(ApiError::new(code, response.error_message.map(|m| m.to_string()))),
                },
                Err(e) if e.code == ErrorCode::UNSUPPORTED_VERSION => return Err(unsupported()),
                Err(e) if e.is_retriable() => cause = Some(e),
                Err(e) => return Err(e),
            }

            // The coordinator may have moved, so the retry looks it up again.
            self.coordinator = None;
            tokio::time::sleep(backoff.next_pause(cause.as_ref())).await;
        }
    }

    /// Stores the epoch and the heartbeat interval of a successful response. Returns its assignment, if it has one.
    fn apply(&mut self, response: ShareGroupHeartbeatResponse) -> Option<Vec<AssignedTopic>> {
        self.epoch = response.member_epoch;

        let interval = match u64::try_from(response.heartbeat_interval_ms) {
            Ok(ms) if ms > 0 => Duration::from_millis(ms),
            _ => FIRST_INTERVAL,
        };
        self.next_heartbeat = Instant::now() + interval;

        let topics = response.assignment?.topic_partitions;
        let assignment = topics.into_iter().map(|topic| AssignedTopic {
            topic_id: topic.topic_id,
            partitions: topic.partitions,
        });
        Some(assignment.collect())
    }

    async fn try_heartbeat(&mut self) -> Result<ShareGroupHeartbeatResponse, ApiError> {
        let coordinator = match self.coordinator {
            Some(node) => node,
            None => self.find_coordinator().await?,
        };
        self.coordinator = Some(coordinator);

        let make_request = |_| {
            let request = ShareGroupHeartbeatRequest::default()
                .with_group_id(GroupId(self.group.clone()))
                .with_member_id(self.member_id.clone())
                .with_member_epoch(self.epoch);

            // The rack and the subscription never change, so they are only sent when joining.
            if self.epoch == JOINING {
                request
                    .with_rack_id(self.rack.clone())
                    .with_subscribed_topic_names(Some(self.topics.clone()))
            } else {
                request.with_rack_id(None).with_subscribed_topic_names(None)
            }
        };

        let target = Target::Node(coordinator);

        // `heartbeat` does the retrying, so the client makes one attempt, and returns any response as it is.
        let admin = self.admin.once();
        admin
            .request("shareGroupHeartbeat", target, make_request, |_| Verdict::Done)
            .await
    }

    async fn find_coordinator(&self) -> Result<i32, ApiError> {
        let make_request = |version: i16| match version {
            4.. => FindCoordinatorRequest::default().with_coordinator_keys(vec![self.group.clone()]),
            _ => FindCoordinatorRequest::default().with_key(self.group.clone()),
        };
        // From version 4 on, the response has a list of coordinators instead of a single one.
        let error_code = |response: &FindCoordinatorResponse| {
            response
                .coordinators
                .first()
                .map_or(response.error_code, |coordinator| coordinator.error_code)
        };
        let retry_verdict = |response: &FindCoordinatorResponse| Verdict::of_code(error_code(response));
        let response = self
            .admin
            .request("findCoordinator", Target::Any, make_request, retry_verdict)
            .await?;
        match ErrorCode::from(error_code(&response)) {
            ErrorCode::NONE => {}
            error @ ErrorCode::GROUP_AUTHORIZATION_FAILED => {
                let text = format!("Not authorized to access group: {}", &*self.group);
                return Err(ApiError::with_text(error, text));
            }
            error => return Err(error.into()),
        }
        Ok(response
            .coordinators
            .first()
            .map_or(response.node_id.0, |coordinator| coordinator.node_id.0))
    }

    /// Leaves the group. If this fails, the session timeout removes the member.
    pub async fn leave(mut self) {
        let has_joined = self.epoch > JOINING;
        // Once the coordinator is known, a heartbeat may have reached it, even if that heartbeat was cancelled.
        let may_have_joined = self.coordinator.is_some();

        if has_joined || may_have_joined {
            self.epoch = LEAVING;
            let _ = tokio::time::timeout(LEAVE_TIMEOUT, self.try_heartbeat()).await;
        }
    }
}

/// The error of Java's consumer for a cluster without share groups.
fn unsupported() -> ApiError {
    ApiError::with_text(
        ErrorCode::UNSUPPORTED_VERSION,
        "The cluster does not support the share group protocol using ShareGroupHeartbeat API version 1 or later. This \
         version of the API was introduced in Apache Kafka v4.1.",
    )
}
