//! The change that sets and deletes SCRAM credentials.
//!
//! Brokers never reveal a credential. So an undo can delete a new credential, but cannot restore an old one.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.

use std::collections::BTreeMap;

use kt_client::ApiError;
use kt_client::admin::{Admin, ScramAlteration, ScramMechanism};
use kt_formats::wire::ErrorCode;

use super::{Change, Each, Edit, MANY, Resource, State, one_by_one, pick_from_listing, predict_from_present, results};

#[derive(Clone, Debug)]
pub struct AlterCredentials {
    pub user: String,
    pub alterations: Vec<ScramAlteration>,
}

/// The mechanisms and iterations of all users that have a password.
///
/// # Errors
/// The cluster does not describe them.
pub async fn all_credentials(admin: &Admin) -> Result<BTreeMap<String, Vec<(ScramMechanism, i32)>>, ApiError> {
    let users = admin.describe_user_scram_credentials(None).await?.into_iter();
    users.map(|(user, found)| Ok((user, found?))).collect()
}

impl Change for AlterCredentials {
    /// The mechanisms for which the user has a password.
    type Present = Vec<ScramMechanism>;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        if changes.len() >= MANY {
            return pick_from_listing(changes, &all_credentials(admin).await, |change, users| {
                users
                    .get(&change.user)
                    .into_iter()
                    .flatten()
                    .map(|(mechanism, _)| *mechanism)
                    .collect()
            });
        }
        one_by_one(changes, |change| async {
            let users = Some(std::slice::from_ref(&change.user));
            match results(admin.describe_user_scram_credentials(users).await?).pop() {
                Some(Err(e)) if e.code != ErrorCode::RESOURCE_NOT_FOUND => Err(e),
                Some(Ok(found)) => Ok(found.into_iter().map(|(mechanism, _)| mechanism).collect()),
                // Kafka reports a user without credentials as not found.
                _ => Ok(Vec::new()),
            }
        })
        .await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        one_by_one(changes, |change| async {
            let items = admin.alter_user_scram_credentials(&change.alterations).await?;
            results(items).into_iter().collect()
        })
        .await
    }

    async fn dry_run(_: &Admin, changes: &[Self], present: &[Result<Self::Present, ApiError>]) -> Each<()> {
        predict_from_present(changes, present, |change, present| {
            for alteration in &change.alterations {
                if let ScramAlteration::Delete { mechanism, .. } = alteration
                    && !present.contains(mechanism)
                {
                    return Err(ErrorCode::RESOURCE_NOT_FOUND.into());
                }
            }
            Ok(())
        })
    }

    /// If a single deletion finds no credential, an earlier attempt has deleted it.
    async fn made_already(&self, _: &Admin, error: &ApiError) -> Option<()> {
        let is_single_deletion = matches!(self.alterations[..], [ScramAlteration::Delete { .. }]);
        (is_single_deletion && error.code == ErrorCode::RESOURCE_NOT_FOUND).then_some(())
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let state = |is_set| if is_set { State::Secret } else { State::Absent };
        let edit = |alteration: &ScramAlteration| {
            let (ScramAlteration::Upsert { mechanism, .. } | ScramAlteration::Delete { mechanism, .. }) = alteration;
            let credential = Resource::Credential {
                user: self.user.clone(),
                mechanism: mechanism.name().to_owned(),
            };
            let before = present.map(|present| state(present.contains(mechanism)));
            let after = state(matches!(alteration, ScramAlteration::Upsert { .. }));
            Edit::new(credential, before, after)
        };
        self.alterations.iter().map(edit).collect()
    }
}
