//! SCRAM credentials. Brokers never show one, so only a new one can be taken back.

use kt_client::admin::{Admin, ScramAlteration, ScramMechanism};
use kt_formats::wire::ErrorCode;

use super::{Change, Each, WayBack, one_by_one, results};

#[derive(Clone, Debug)]
pub struct AlterCredentials {
    pub user: String,
    pub alterations: Vec<ScramAlteration>,
}

impl Change for AlterCredentials {
    /// The mechanisms for which the user has a password.
    type Present = Vec<ScramMechanism>;
    type Done = ();
    type Back = Self;

    fn subject(&self) -> String {
        format!("the credentials of user '{}'", self.user)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        one_by_one(changes, |change| async {
            let users = Some(std::slice::from_ref(&change.user));
            match results(admin.describe_user_scram_credentials(users).await?).pop() {
                Some(Err(e)) if e.code != ErrorCode::RESOURCE_NOT_FOUND => Err(e),
                Some(Ok(found)) => Ok(found.into_iter().map(|(mechanism, _)| mechanism).collect()),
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

    fn add_way_back(&self, present: &Self::Present, back: &mut WayBack<Self>) {
        for alteration in &self.alterations {
            let (ScramAlteration::Upsert { mechanism, .. } | ScramAlteration::Delete { mechanism, .. }) = *alteration;
            let user = self.user.clone();
            if present.contains(&mechanism) {
                back.lost
                    .push(format!("the {} password of user '{user}'", mechanism.name()));
            } else if matches!(alteration, ScramAlteration::Upsert { .. }) {
                back.add(Self {
                    user: user.clone(),
                    alterations: vec![ScramAlteration::Delete { user, mechanism }],
                });
            }
        }
    }
}
