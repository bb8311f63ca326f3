//! The change that sets the level of a cluster feature, such as `metadata.version`.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.

use kt_client::ApiError;
use kt_client::admin::{Admin, UpgradeType};
use kt_formats::boxed;

use super::{Change, Each, Edit, Resource, State, pick_from_listing, results_of_request};

#[derive(Clone, Debug)]
pub struct SetFeature {
    pub feature: String,
    /// The new level. 0 disables the feature.
    pub level: i16,
    pub kind: UpgradeType,
}

impl SetFeature {
    /// Has the controller validate the changes, without making them.
    #[boxed]
    pub async fn validate(admin: &Admin, changes: &[Self]) -> Each<()> {
        Self::update(admin, changes, true).await
    }

    async fn update(admin: &Admin, changes: &[Self], validate_only: bool) -> Each<()> {
        let updates: Vec<_> = changes
            .iter()
            .map(|change| (change.feature.clone(), change.level, change.kind))
            .collect();
        results_of_request(admin.update_features(&updates, validate_only).await, changes.len())
    }
}

impl Change for SetFeature {
    /// The finalized level, or 0 if the feature has none.
    type Present = i16;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<i16> {
        pick_from_listing(changes, &admin.describe_features(None).await, |change, features| {
            let found = features.finalized.iter().find(|(name, _)| *name == change.feature);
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
