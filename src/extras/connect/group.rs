//! Holds a worker's group, so that no other worker serves it at the same time.
//!
//! A coordinator admits only members that have a protocol in common. This member offers one whose name nobody else has,
//! so it gets in only if the group is empty, and then keeps out all others, be they kt's or Kafka's.

use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::router::{Target, Verdict};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::join_group_request::JoinGroupRequestProtocol;
use kt_formats::wire::messages::leave_group_request::MemberIdentity;
use kt_formats::wire::messages::{
    FindCoordinatorRequest, GroupId, HeartbeatRequest, JoinGroupRequest, LeaveGroupRequest, SyncGroupRequest,
};
use kt_formats::wire::protocol::StrBytes;
use tokio::time::Instant;

type Result<T = ()> = std::result::Result<T, ApiError>;

/// The shortest session that brokers allow by default. A killed worker keeps the next one out for so long.
const SHORT_SESSION: Duration = Duration::from_secs(6);
/// The default of Kafka's workers.
const KAFKAS_SESSION: Duration = Duration::from_secs(10);
const HEARTBEAT: Duration = Duration::from_secs(1);

pub(crate) struct Group {
    admin: Admin,
    id: GroupId,
    protocol: StrBytes,
    session: Duration,
    /// `session.timeout.ms`, for a broker that refuses a short one.
    long_session: Duration,
    coordinator: Option<i32>,
    member: StrBytes,
    pub generation: i32,
}

impl Group {
    /// Waits until the sessions of killed members must have ended.
    pub async fn join(admin: &Admin, id: &str, session: Duration) -> Result<Self> {
        let mut group = Self {
            admin: admin.once(),
            id: GroupId(StrBytes::from_string(id.to_owned())),
            protocol: StrBytes::from_string(format!("kt-{}", uuid::Uuid::new_v4().simple())),
            session: session.min(SHORT_SESSION),
            long_session: session,
            coordinator: None,
            member: StrBytes::default(),
            generation: 0,
        };
        let patience = session.max(KAFKAS_SESSION) + HEARTBEAT;
        let (start, mut backoff) = (Instant::now(), admin.backoff().for_polling());
        let mut is_waiting = false;
        loop {
            match group.enter().await {
                Ok(()) => return Ok(group),
                Err(e) if is_taken(&e) && start.elapsed() > patience => return Err(taken(admin, id).await),
                Err(e) if is_taken(&e) => {
                    if !std::mem::replace(&mut is_waiting, true) {
                        let seconds = patience.as_secs();
                        tracing::info!("group {id} has another member; waiting up to {seconds} s in case it is dead");
                    }
                }
                Err(e) if is_retriable(&e) && start.elapsed() < admin.timeout() => {}
                Err(e) => return Err(e.about(format_args!("cannot join group {id}"))),
            }
            backoff.wait().await;
        }
    }

    /// The coordinator is looked up again unless [`Self::settle`] gets an answer of its.
    async fn coordinator(&mut self) -> Result<i32> {
        if let Some(node) = self.coordinator.take() {
            return Ok(node);
        }
        let make = |version: i16| match version {
            4.. => FindCoordinatorRequest::default().with_coordinator_keys(vec![self.id.0.clone()]),
            _ => FindCoordinatorRequest::default().with_key(self.id.0.clone()),
        };
        let answer = self
            .admin
            .request("findCoordinator", Target::Any, make, |_| Verdict::Done)
            .await?;
        let first = answer.coordinators.first();
        let (code, node) = first.map_or((answer.error_code, answer.node_id), |found| {
            (found.error_code, found.node_id)
        });
        ApiError::check(code, None).map(|()| node.0)
    }

    fn settle(&mut self, node: i32, code: i16) -> Result {
        self.coordinator = (!ErrorCode::from(code).is_retriable()).then_some(node);
        if ErrorCode::from(code) == ErrorCode::UNKNOWN_MEMBER_ID {
            self.member = StrBytes::default();
        }
        ApiError::check(code, None)
    }

    async fn enter(&mut self) -> Result {
        let node = self.coordinator().await?;
        let joined = loop {
            let session_ms = i32::try_from(self.session.as_millis()).unwrap_or(i32::MAX);
            let join = JoinGroupRequest::default()
                .with_group_id(self.id.clone())
                .with_member_id(self.member.clone())
                .with_session_timeout_ms(session_ms)
                .with_rebalance_timeout_ms(session_ms)
                .with_protocol_type(StrBytes::from_static_str("connect"))
                .with_protocols(vec![
                    JoinGroupRequestProtocol::default().with_name(self.protocol.clone()),
                ]);
            let joined = self
                .admin
                .request("joinGroup", Target::Node(node), |_| join.clone(), |_| Verdict::Done)
                .await?;
            match ErrorCode::from(joined.error_code) {
                ErrorCode::MEMBER_ID_REQUIRED => self.member = joined.member_id,
                ErrorCode::INVALID_SESSION_TIMEOUT if self.session < self.long_session => {
                    self.session = self.long_session
                }
                _ => break joined,
            }
        };
        self.settle(node, joined.error_code)?;
        self.member = joined.member_id;
        let sync = |version: i16| {
            SyncGroupRequest::default()
                .with_group_id(self.id.clone())
                .with_member_id(self.member.clone())
                .with_generation_id(joined.generation_id)
                .with_protocol_type((version >= 5).then(|| StrBytes::from_static_str("connect")))
                .with_protocol_name((version >= 5).then(|| self.protocol.clone()))
        };
        let synced = self
            .admin
            .request("syncGroup", Target::Node(node), sync, |_| Verdict::Done)
            .await?;
        self.settle(node, synced.error_code)?;
        self.generation = joined.generation_id;
        Ok(())
    }

    async fn beat(&mut self) -> Result {
        let node = self.coordinator().await?;
        let request = HeartbeatRequest::default()
            .with_group_id(self.id.clone())
            .with_member_id(self.member.clone())
            .with_generation_id(self.generation);
        let answer = self
            .admin
            .request("heartbeat", Target::Node(node), |_| request.clone(), |_| Verdict::Done)
            .await?;
        self.settle(node, answer.error_code)
    }

    /// Sends heartbeats until the group is lost. Waits for a cluster that is away, however long it takes.
    pub async fn hold(&mut self) -> ApiError {
        let id = self.id.0.to_string();
        let mut is_away = false;
        loop {
            tokio::time::sleep(HEARTBEAT.min(self.session / 3)).await;
            let before = self.generation;
            let result = match self.beat().await {
                Err(e) if is_stale(&e) => self.enter().await,
                result => result,
            };
            // One generation began when this member was removed, and one when it came back.
            let was_replaced = result.as_ref().is_err_and(is_taken) || self.generation > before.saturating_add(2);
            match result {
                _ if was_replaced => {
                    return ApiError::kafka(format!(
                        "another worker took over group {id} while this one was cut off"
                    ));
                }
                Err(e) if !is_retriable(&e) => return e.about(format_args!("lost group {id}")),
                Err(ref e) if !is_away => tracing::warn!("group {id}: {}; trying again", e.full_text()),
                Ok(()) if is_away => tracing::info!("group {id}: the cluster responds again"),
                _ => {}
            }
            is_away = result.is_err();
        }
    }

    /// If this fails, the session ends by itself.
    pub async fn leave(mut self) {
        let Ok(node) = self.coordinator().await else { return };
        let make = |version: i16| {
            let request = LeaveGroupRequest::default().with_group_id(self.id.clone());
            match version {
                ..3 => request.with_member_id(self.member.clone()),
                _ => request.with_members(vec![MemberIdentity::default().with_member_id(self.member.clone())]),
            }
        };
        let _ = self
            .admin
            .request("leaveGroup", Target::Node(node), make, |_| Verdict::Done)
            .await;
    }
}

fn is_taken(e: &ApiError) -> bool {
    e.code == ErrorCode::INCONSISTENT_GROUP_PROTOCOL
}

/// Whether the member has to join again.
fn is_stale(e: &ApiError) -> bool {
    [
        ErrorCode::UNKNOWN_MEMBER_ID,
        ErrorCode::ILLEGAL_GENERATION,
        ErrorCode::REBALANCE_IN_PROGRESS,
    ]
    .contains(&e.code)
}

fn is_retriable(e: &ApiError) -> bool {
    e.is_retriable() || is_stale(e)
}

async fn taken(admin: &Admin, id: &str) -> ApiError {
    let described = admin.describe_classic_groups(&[id.to_owned()]).await.remove(0).1;
    let members = described.iter().flat_map(|group| &group.members);
    let members =
        Vec::from_iter(members.map(|member| format!("{} at {}", member.client_id, member.host.trim_matches('/'))));
    let who = if members.is_empty() {
        String::new()
    } else {
        format!(" ({})", members.join(", "))
    };
    ApiError::kafka(format!(
        "group {id} has other members{who}, and kt's worker serves a group alone. Stop them first, or choose another \
         group.id and other topics. For several workers in a group, run Apache Kafka's."
    ))
}
