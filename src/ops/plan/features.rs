//! The levels of a cluster's features.

use kt_client::ApiError;
use kt_client::admin::{Admin, UpgradeType};
use kt_formats::boxed;

use super::{Change, Each, Edit, Resource, State, from_all, results_of_request};

#[derive(Clone, Debug)]
pub struct SetFeature {
    pub feature: String,
    /// 0 turns it off.
    pub level: i16,
    pub kind: UpgradeType,
}

impl SetFeature {
    /// Asks the controller whether it would make the changes.
    #[boxed]
    pub async fn validate(admin: &Admin, changes: &[Self]) -> Each<()> {
        Self::update(admin, changes, true).await
    }

    async fn update(admin: &Admin, changes: &[Self], validate_only: bool) -> Each<()> {
        let updates = Vec::from_iter(changes.iter().map(|c| (c.feature.clone(), c.level, c.kind)));
        results_of_request(admin.update_features(&updates, validate_only).await, changes.len())
    }
}

impl Change for SetFeature {
    /// The level.
    type Present = i16;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<i16> {
        from_all(changes, &admin.describe_features(None).await, |change, all| {
            let found = all.finalized.iter().find(|(name, _)| *name == change.feature);
            found.map_or(0, |(_, level)| *level)
        })
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        Self::update(admin, changes, false).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<i16, ApiError>]) -> Each<()> {
        Self::validate(admin, changes).await
    }

    fn edits(&self, level: Option<&i16>) -> Vec<Edit> {
        let state = |level: &i16| State::Is((*level).into());
        vec![Edit::new(
            Resource::other("feature", &self.feature),
            level.map(state),
            state(&self.level),
        )]
    }
}
