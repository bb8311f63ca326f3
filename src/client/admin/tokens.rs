//! Creates, renews, expires and describes delegation tokens (KIP-48, KIP-373). Brokers accept these requests only on
//! connections that are authenticated with SASL or mutual TLS.

use std::str::FromStr;

use bytes::Bytes;
use kt_formats::boxed;
use kt_formats::wire::messages::create_delegation_token_request::CreatableRenewers;
use kt_formats::wire::messages::describe_delegation_token_request::DescribeDelegationTokenOwner;
use kt_formats::wire::messages::describe_delegation_token_response::DescribedDelegationToken;
use kt_formats::wire::messages::{
    CreateDelegationTokenRequest, DescribeDelegationTokenRequest, ExpireDelegationTokenRequest,
    RenewDelegationTokenRequest,
};

use super::*;
use kt_java::hash::JavaHash;

/// Kafka: `KafkaPrincipal`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Principal {
    /// `User`
    pub principal_type: String,
    pub name: String,
}

impl JavaHash for Principal {
    fn java_hash(&self) -> i32 {
        let principal_type = self.principal_type.java_hash();
        principal_type.wrapping_mul(31).wrapping_add(self.name.java_hash())
    }
}

/// As in Java: `User:alice`.
impl std::fmt::Display for Principal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.principal_type, self.name)
    }
}

/// Kafka's `SecurityUtils.parseKafkaPrincipal`.
impl FromStr for Principal {
    type Err = ApiError;

    fn from_str(s: &str) -> Result<Self, Self::Err> {
        let (principal_type, name) = s.split_once(':').ok_or_else(|| {
            let text = format!("expected a string in format principalType:principalName but got {s}");
            ApiError::with_class("java.lang.IllegalArgumentException", text)
        })?;
        Ok(Self {
            principal_type: principal_type.to_string(),
            name: name.to_string(),
        })
    }
}

/// Kafka: `DelegationToken` and its `TokenInformation`.
#[derive(Clone, PartialEq, Eq)]
pub struct DelegationToken {
    pub token_id: String,
    /// The secret that clients authenticate with.
    pub hmac: Vec<u8>,
    pub owner: Principal,
    pub requester: Principal,
    pub renewers: Vec<Principal>,
    pub issue_timestamp: i64,
    pub expiry_timestamp: i64,
    /// The token cannot be renewed beyond this time.
    pub max_timestamp: i64,
}

/// Omits the secret.
impl std::fmt::Debug for DelegationToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DelegationToken")
            .field("token_id", &self.token_id)
            .field("owner", &self.owner)
            .finish_non_exhaustive()
    }
}

/// Kafka: `CreateDelegationTokenOptions`.
#[derive(Clone, Debug, Default)]
pub struct CreateDelegationTokenOptions {
    /// Who may renew and expire the token, besides its owner.
    pub renewers: Vec<Principal>,
    /// `None` means the client itself.
    pub owner: Option<Principal>,
    /// Values below 1 mean the broker's `delegation.token.max.lifetime.ms`.
    pub max_lifetime_ms: i64,
}

impl Admin {
    /// Kafka: `createDelegationToken`.
    #[boxed]
    pub async fn create_delegation_token(
        &self,
        options: &CreateDelegationTokenOptions,
    ) -> Result<DelegationToken, AdminError> {
        let renewer = |principal: &Principal| {
            CreatableRenewers::default()
                .with_principal_type(text(&principal.principal_type))
                .with_principal_name(text(&principal.name))
        };
        let make = |_| {
            let request = CreateDelegationTokenRequest::default()
                .with_renewers(options.renewers.iter().map(renewer).collect())
                .with_max_lifetime_ms(options.max_lifetime_ms);
            match &options.owner {
                Some(owner) => request
                    .with_owner_principal_type(Some(text(&owner.principal_type)))
                    .with_owner_principal_name(Some(text(&owner.name))),
                None => request,
            }
        };
        let response = self
            .request("createDelegationToken", Target::Any, make, |_| Verdict::Done)
            .await?;
        ApiError::check(response.error_code, None)?;
        Ok(DelegationToken {
            token_id: response.token_id.to_string(),
            hmac: response.hmac.to_vec(),
            owner: principal(&response.principal_type, &response.principal_name),
            requester: principal(
                &response.token_requester_principal_type,
                &response.token_requester_principal_name,
            ),
            renewers: options.renewers.clone(),
            issue_timestamp: response.issue_timestamp_ms,
            expiry_timestamp: response.expiry_timestamp_ms,
            max_timestamp: response.max_timestamp_ms,
        })
    }

    /// Kafka: `renewDelegationToken`. Returns the new expiry timestamp. A negative period means the broker's
    /// `delegation.token.expiry.time.ms`.
    #[boxed]
    pub async fn renew_delegation_token(&self, hmac: &[u8], renew_period_ms: i64) -> Result<i64, AdminError> {
        let make = |_| {
            RenewDelegationTokenRequest::default()
                .with_hmac(Bytes::copy_from_slice(hmac))
                .with_renew_period_ms(renew_period_ms)
        };
        let response = self
            .request("renewDelegationToken", Target::Any, make, |_| Verdict::Done)
            .await?;
        ApiError::check(response.error_code, None)?;
        Ok(response.expiry_timestamp_ms)
    }

    /// Kafka: `expireDelegationToken`. Returns the new expiry timestamp. A negative period expires the token now.
    #[boxed]
    pub async fn expire_delegation_token(&self, hmac: &[u8], expiry_period_ms: i64) -> Result<i64, AdminError> {
        let make = |_| {
            ExpireDelegationTokenRequest::default()
                .with_hmac(Bytes::copy_from_slice(hmac))
                .with_expiry_time_period_ms(expiry_period_ms)
        };
        let response = self
            .request("expireDelegationToken", Target::Any, make, |_| Verdict::Done)
            .await?;
        ApiError::check(response.error_code, None)?;
        Ok(response.expiry_timestamp_ms)
    }

    /// Kafka: `describeDelegationToken`. Returns the tokens of these owners that the client may see, or with `None` all
    /// that it may see.
    #[boxed]
    pub async fn describe_delegation_tokens(
        &self,
        owners: Option<&[Principal]>,
    ) -> Result<Vec<DelegationToken>, AdminError> {
        let owner = |principal: &Principal| {
            DescribeDelegationTokenOwner::default()
                .with_principal_type(text(&principal.principal_type))
                .with_principal_name(text(&principal.name))
        };
        let make = |_| {
            DescribeDelegationTokenRequest::default()
                .with_owners(owners.map(|owners| owners.iter().map(owner).collect()))
        };
        let response = self
            .request("describeDelegationToken", Target::Any, make, |_| Verdict::Done)
            .await?;
        ApiError::check(response.error_code, None)?;
        Ok(response.tokens.iter().map(described).collect())
    }
}

fn principal(principal_type: &str, name: &str) -> Principal {
    Principal {
        principal_type: principal_type.to_string(),
        name: name.to_string(),
    }
}

fn described(token: &DescribedDelegationToken) -> DelegationToken {
    let renewers = token.renewers.iter();
    DelegationToken {
        token_id: token.token_id.to_string(),
        hmac: token.hmac.to_vec(),
        owner: principal(&token.principal_type, &token.principal_name),
        requester: principal(
            &token.token_requester_principal_type,
            &token.token_requester_principal_name,
        ),
        renewers: renewers
            .map(|renewer| principal(&renewer.principal_type, &renewer.principal_name))
            .collect(),
        issue_timestamp: token.issue_timestamp,
        expiry_timestamp: token.expiry_timestamp,
        max_timestamp: token.max_timestamp,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_principal_is_split_at_the_first_colon() {
        let parsed: Principal = "User:CN=a:b".parse().unwrap();
        assert_eq!(
            (parsed.principal_type.as_str(), parsed.name.as_str()),
            ("User", "CN=a:b")
        );
        let e = "alice".parse::<Principal>().unwrap_err();
        assert_eq!(
            e.text(),
            "expected a string in format principalType:principalName but got alice"
        );
    }

    #[tokio::test]
    async fn tokens_need_an_authenticated_connection() {
        let Some(admin) = live::admin().await else { return };
        let e = admin.describe_delegation_tokens(None).await.unwrap_err();
        assert_eq!(e.code, ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    }
}
