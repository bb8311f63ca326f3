//! Describes and alters the SCRAM credentials of users (KIP-554). The client salts passwords itself, and never sends
//! them in the clear.

use bytes::Bytes;
use kt_formats::boxed;
use kt_formats::wire::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use kt_formats::wire::messages::describe_user_scram_credentials_request::UserName;
use kt_formats::wire::messages::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, DescribeUserScramCredentialsRequest,
    DescribeUserScramCredentialsResponse,
};

use super::*;
pub use kt_formats::wire::sasl::ScramMechanism;
use kt_formats::wire::sasl::random_text;

/// Kafka: `UserScramCredentialAlteration`.
#[derive(Clone)]
pub enum ScramAlteration {
    /// Sets a password. Without a `salt`, a random one is generated.
    Upsert {
        user: String,
        mechanism: ScramMechanism,
        iterations: i32,
        password: String,
        salt: Option<Vec<u8>>,
    },
    Delete {
        user: String,
        mechanism: ScramMechanism,
    },
}

impl ScramAlteration {
    pub fn user(&self) -> &str {
        match self {
            Self::Upsert { user, .. } | Self::Delete { user, .. } => user,
        }
    }
}

/// Omits the password.
impl std::fmt::Debug for ScramAlteration {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Upsert { user, mechanism, .. } => write!(f, "Upsert({user}, {})", mechanism.name()),
            Self::Delete { user, mechanism } => write!(f, "Delete({user}, {})", mechanism.name()),
        }
    }
}

impl Admin {
    /// Kafka: `describeUserScramCredentials`, for the given users or all. Returns each user's mechanisms and iteration
    /// counts, or `RESOURCE_NOT_FOUND` for a user without credentials.
    #[boxed]
    pub async fn describe_user_scram_credentials(
        &self,
        users: Option<&[String]>,
    ) -> Result<Items<String, Vec<(ScramMechanism, i32)>>, AdminError> {
        // An empty list means all users. So does a null list, but a broker that refuses such a request throws while it
        // builds the error response, and never responds.
        let names = users.unwrap_or_default();
        let make = |_| {
            let names = names.iter().map(|name| UserName::default().with_name(text(name)));
            DescribeUserScramCredentialsRequest::default().with_users(Some(names.collect()))
        };
        let judge = |response: &DescribeUserScramCredentialsResponse| retry_if_not_controller([response.error_code]);
        let response = self
            .request("describeUserScramCredentials", self.any_or_controller(), make, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())?;

        let mut items = Items::new();
        for result in &response.results {
            let credentials = result
                .credential_infos
                .iter()
                .filter_map(|info| Some((ScramMechanism::by_code(info.mechanism)?, info.iterations)))
                .collect();
            let checked = ApiError::check(result.error_code, result.error_message.as_deref());
            items.push((result.user.to_string(), checked.map(|()| credentials)));
        }
        Ok(items)
    }

    /// Kafka: `alterUserScramCredentials`. Returns one result per user, in order of first appearance.
    #[boxed]
    pub async fn alter_user_scram_credentials(
        &self,
        alterations: &[ScramAlteration],
    ) -> Result<Items<String, ()>, AdminError> {
        // If one alteration of a user is invalid, none of that user's alterations is sent.
        let rejected: Vec<(String, ApiError)> = alterations.iter().filter_map(validation_error).collect();
        let rejection = |user: &str| rejected.iter().find(|(name, _)| name == user).map(|(_, e)| e.clone());

        let mut deletions = Vec::new();
        let mut upsertions = Vec::new();
        for alteration in alterations {
            if rejection(alteration.user()).is_some() {
                continue;
            }
            match alteration {
                ScramAlteration::Delete { user, mechanism } => {
                    let deletion = ScramCredentialDeletion::default();
                    deletions.push(deletion.with_name(text(user)).with_mechanism(mechanism.code()));
                }
                ScramAlteration::Upsert {
                    user,
                    mechanism,
                    iterations,
                    password,
                    salt,
                } => upsertions.push(upsertion(user, mechanism, *iterations, password, salt.clone())),
            }
        }

        let mut results: Items<String, ()> = Items::new();
        if !deletions.is_empty() || !upsertions.is_empty() {
            let make = |_| {
                AlterUserScramCredentialsRequest::default()
                    .with_deletions(deletions.clone())
                    .with_upsertions(upsertions.clone())
            };
            let judge = |response: &AlterUserScramCredentialsResponse| {
                retry_if_not_controller(response.results.iter().map(|result| result.error_code))
            };
            let response = self
                .request("alterUserScramCredentials", Target::Controller, make, judge)
                .await?;

            for result in &response.results {
                let checked = ApiError::check(result.error_code, result.error_message.as_deref());
                results.push((result.user.to_string(), checked));
            }
        }

        let users: indexmap::IndexSet<String> = alterations
            .iter()
            .map(|alteration| alteration.user().to_string())
            .collect();
        let mut results = ResultsByKey::new(results);
        Ok(users
            .into_iter()
            .map(|user| match rejection(&user) {
                Some(e) => (user, Err(e)),
                None => results.take(&user),
            })
            .collect())
    }
}

/// Returns the user and the error, if an alteration has an empty user name or password.
fn validation_error(alteration: &ScramAlteration) -> Option<(String, ApiError)> {
    let message = match alteration {
        _ if alteration.user().is_empty() => "Username must not be empty",
        ScramAlteration::Upsert { password, .. } if password.is_empty() => "Password must not be empty",
        _ => return None,
    };

    let error = ApiError::with_text(ErrorCode::UNACCEPTABLE_CREDENTIAL, message);
    Some((alteration.user().to_string(), error))
}

/// Salts a password, with a random salt if there is none.
fn upsertion(
    user: &str,
    mechanism: &ScramMechanism,
    iterations: i32,
    password: &str,
    salt: Option<Vec<u8>>,
) -> ScramCredentialUpsertion {
    let salt = salt.unwrap_or_else(|| random_text().into_bytes());

    // The broker validates the iteration count, so the request carries it unchanged. Salting uses a clamped count,
    // because a count outside Kafka's limits would only waste time.
    let rounds = u32::try_from(iterations)
        .unwrap_or(1)
        .clamp(1, kt_formats::wire::sasl::MAX_ITERATIONS);
    let salted = mechanism.salted_password(password, &salt, rounds);

    ScramCredentialUpsertion::default()
        .with_name(text(user))
        .with_mechanism(mechanism.code())
        .with_iterations(iterations)
        .with_salt(Bytes::from(salt))
        .with_salted_password(Bytes::from(salted))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn credentials_can_be_set_and_deleted() {
        let Some(admin) = live::admin().await else { return };
        let user = "client-scram-user".to_string();
        let upsert = |user: &str, iterations, password: &str| ScramAlteration::Upsert {
            user: user.into(),
            mechanism: ScramMechanism::Sha256,
            iterations,
            password: password.into(),
            salt: None,
        };
        let items = admin
            .alter_user_scram_credentials(&[upsert(&user, 5000, "secret"), upsert("e", 4096, "")])
            .await
            .unwrap();
        assert_eq!(items[0], (user.clone(), Ok(())));
        assert_eq!(items[1].1.as_ref().unwrap_err().text(), "Password must not be empty");
        let weak = admin
            .alter_user_scram_credentials(&[upsert(&user, 1, "secret")])
            .await
            .unwrap();
        assert_eq!(weak[0].1.as_ref().unwrap_err().code, ErrorCode::UNACCEPTABLE_CREDENTIAL);
        let delete = ScramAlteration::Delete {
            user: user.clone(),
            mechanism: ScramMechanism::Sha256,
        };
        admin
            .alter_user_scram_credentials(&[delete])
            .await
            .unwrap()
            .remove(0)
            .1
            .unwrap();
        let described = admin
            .describe_user_scram_credentials(Some(&["client-nobody".into()]))
            .await
            .unwrap();
        assert_eq!(described[0].1.as_ref().unwrap_err().code, ErrorCode::RESOURCE_NOT_FOUND);
    }
}
