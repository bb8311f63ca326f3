//! Changes that have no state to read and cannot be undone.
//!
//! They concern delegation tokens, transactions, group members and nodes. Each implements [`Action`], which is a
//! simpler form of [`Change`].
//!
//! A `Change` must read the current state, predict a dry run and list its effects. An `Action` only sends one request,
//! and names what it affects for the journal and for dry runs. The blanket `impl` below supplies the rest.

use kt_client::ApiError;
use kt_client::admin::{
    AbortTransactionSpec, Admin, CreateDelegationTokenOptions, DelegationToken, MemberDescription, Principal,
    RaftVoterEndpoint,
};
use uuid::Uuid;

use super::{Change, Each, Edit, Resource, State, one_by_one};

/// A change that takes one request.
pub trait Action: Clone + std::fmt::Debug + Send + Sync {
    /// The cluster's response.
    type Answer: Send + Sync;

    /// Sends the request.
    fn act(&self, admin: &Admin) -> impl Future<Output = Result<Self::Answer, ApiError>> + Send;

    /// The response that a dry run returns.
    fn placeholder() -> Self::Answer;

    /// Returns the affected resource, and a word for what happens to it, such as `aborted`.
    fn effect(&self) -> (Resource, &'static str);
}

impl<A: Action> Change for A {
    type Present = ();
    type Done = A::Answer;

    async fn read(_: &Admin, changes: &[Self]) -> Each<()> {
        vec![Ok(()); changes.len()]
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<A::Answer> {
        one_by_one(changes, |change| change.act(admin)).await
    }

    async fn dry_run(_: &Admin, changes: &[Self], _: &[Result<(), ApiError>]) -> Each<A::Answer> {
        changes.iter().map(|_| Ok(A::placeholder())).collect()
    }

    fn edits(&self, _: Option<&()>) -> Vec<Edit> {
        let (resource, effect) = self.effect();
        vec![Edit::new(resource, None, State::Is(effect.into()))]
    }
}

impl Action for CreateDelegationTokenOptions {
    type Answer = DelegationToken;

    async fn act(&self, admin: &Admin) -> Result<DelegationToken, ApiError> {
        admin.create_delegation_token(self).await
    }

    fn placeholder() -> DelegationToken {
        let nobody = Principal {
            principal_type: String::new(),
            name: String::new(),
        };
        DelegationToken {
            token_id: String::new(),
            hmac: Vec::new(),
            owner: nobody.clone(),
            requester: nobody,
            renewers: Vec::new(),
            issue_timestamp: 0,
            expiry_timestamp: 0,
            max_timestamp: 0,
        }
    }

    fn effect(&self) -> (Resource, &'static str) {
        let owner = self
            .owner
            .as_ref()
            .map_or_else(|| "this user".to_owned(), ToString::to_string);
        (Resource::other("token", format!("of {owner}")), "created")
    }
}

/// Sets when a delegation token expires.
#[derive(Clone)]
pub struct SetTokenExpiry {
    pub hmac: Vec<u8>,
    pub period_ms: i64,
    /// Whether to send RenewDelegationToken instead of ExpireDelegationToken.
    pub renews: bool,
}

/// Omits the HMAC, which is a secret.
impl std::fmt::Debug for SetTokenExpiry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SetTokenExpiry").finish_non_exhaustive()
    }
}

impl Action for SetTokenExpiry {
    /// The token's new expiry time.
    type Answer = i64;

    async fn act(&self, admin: &Admin) -> Result<i64, ApiError> {
        if self.renews {
            admin.renew_delegation_token(&self.hmac, self.period_ms).await
        } else {
            admin.expire_delegation_token(&self.hmac, self.period_ms).await
        }
    }

    fn placeholder() -> i64 {
        0
    }

    fn effect(&self) -> (Resource, &'static str) {
        let effect = if self.renews { "renewed" } else { "expired" };
        (Resource::other("token", "with the given HMAC"), effect)
    }
}

/// An action whose response is only success or failure.
#[derive(Clone, Debug)]
pub enum Intervention {
    /// Writes an abort marker to a partition, without the coordinator.
    AbortTransaction(AbortTransactionSpec),
    /// Aborts the transaction of this transactional id.
    FenceProducer(String),
    RemoveMembers {
        group: String,
        reason: String,
    },
    UnregisterBroker(i32),
    AddController {
        id: i32,
        directory: Uuid,
        endpoints: Vec<RaftVoterEndpoint>,
    },
    RemoveController {
        id: i32,
        directory: Uuid,
    },
}

impl Action for Intervention {
    type Answer = ();

    async fn act(&self, admin: &Admin) -> Result<(), ApiError> {
        match self {
            Self::AbortTransaction(transaction) => admin.abort_transaction(transaction).await,
            Self::FenceProducer(id) => {
                let fenced = admin.fence_producers(std::slice::from_ref(id)).await;
                fenced.into_iter().try_for_each(|(_, fenced)| fenced.map(drop))
            }
            Self::RemoveMembers { group, reason } => admin.remove_all_members(group, reason).await,
            Self::UnregisterBroker(id) => admin.unregister_broker(*id).await,
            Self::AddController {
                id,
                directory,
                endpoints,
            } => admin.add_raft_voter(*id, *directory, endpoints).await,
            Self::RemoveController { id, directory } => admin.remove_raft_voter(*id, *directory).await,
        }
    }

    fn placeholder() {}

    fn effect(&self) -> (Resource, &'static str) {
        match self {
            Self::AbortTransaction(transaction) => {
                let name = format!("of producer {} in {}", transaction.producer_id, transaction.partition);
                (Resource::other("transaction", name), "aborted")
            }
            Self::FenceProducer(id) => (Resource::other("transaction", id), "aborted"),
            Self::RemoveMembers { group, .. } => (Resource::other("members of group", group), "removed"),
            Self::UnregisterBroker(id) => (Resource::other("broker", id), "unregistered"),
            Self::AddController { id, .. } => (Resource::other("controller", id), "added"),
            Self::RemoveController { id, .. } => (Resource::other("controller", id), "removed"),
        }
    }
}

/// Removes the registration of a controller that is permanently gone.
#[derive(Clone, Debug)]
pub struct UnregisterController(pub i32);

impl Action for UnregisterController {
    type Answer = ();

    async fn act(&self, admin: &Admin) -> Result<(), ApiError> {
        admin.unregister_controller(self.0).await
    }

    fn placeholder() {}

    fn effect(&self) -> (Resource, &'static str) {
        (Resource::other("controller", self.0), "unregistered")
    }
}

/// Removes one member from a consumer group.
#[derive(Clone, Debug)]
pub struct RemoveMember {
    pub group: String,
    pub member: MemberDescription,
}

impl Action for RemoveMember {
    type Answer = ();

    async fn act(&self, admin: &Admin) -> Result<(), ApiError> {
        admin
            .remove_members(
                &self.group,
                std::slice::from_ref(&self.member),
                "removed by an administrator",
            )
            .await
    }

    fn placeholder() {}

    fn effect(&self) -> (Resource, &'static str) {
        let id = self.member.group_instance_id.as_ref().unwrap_or(&self.member.member_id);

        (
            Resource::other("member", format!("{id} of group {}", self.group)),
            "removed",
        )
    }
}
