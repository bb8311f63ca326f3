//! Implements [`Change`] for the quotas of users, clients and IP addresses.
//!
//! A [`Change`] reads the current state of what it touches (`Present`), sends its request or predicts the response
//! (`Done`), and describes its effect as [`Edit`]s. Each edit is one resource with its state before and after. [`Each`]
//! is a list with one `Result` per change.

use std::collections::BTreeMap;

use kt_client::ApiError;
use kt_client::admin::{Admin, QuotaAlteration, QuotaEntity, QuotaFilter, QuotaMatch};
use serde_json::Value;

use super::{
    Change, Each, Edit, MANY, Resource, State, one_by_one, pick_from_listing, results_of_request, split_into_requests,
};

fn filters_matching(entity: &QuotaEntity) -> Vec<QuotaFilter> {
    let filter = |(entity_type, name): &(String, Option<String>)| QuotaFilter {
        entity_type: entity_type.clone(),
        matches: name.clone().map_or(QuotaMatch::Default, QuotaMatch::Exact),
    };
    entity.0.iter().map(filter).collect()
}

/// Puts the parts of an entity into a fixed order, so that entities can be compared.
pub fn sorted(mut entity: QuotaEntity) -> QuotaEntity {
    // The types are in descending order, so that `user` comes before `client-id`.
    entity.0.sort_by(|(type_a, _), (type_b, _)| type_b.cmp(type_a));
    entity
}

/// All quotas of a cluster, by their [`sorted`] entities.
///
/// # Errors
/// The cluster does not describe them.
pub async fn all_quotas(admin: &Admin) -> Result<BTreeMap<QuotaEntity, Vec<(String, f64)>>, ApiError> {
    let quotas = admin.describe_client_quotas(&[], false).await?.into_iter();
    Ok(quotas.map(|(entity, quotas)| (sorted(entity), quotas)).collect())
}

/// Converts a quota to JSON. A whole number has no `.0`.
pub fn number(quota: f64) -> Value {
    if quota.fract() == 0.0 && quota.abs() < 1e15 {
        Value::from(quota as i64)
    } else {
        Value::from(quota)
    }
}

fn state(quota: Option<f64>) -> State {
    State::of(quota.map(number))
}

async fn alter(admin: &Admin, changes: &[QuotaAlteration], validate_only: bool) -> Each<()> {
    let mut done = Vec::new();
    for request in split_into_requests(changes, |change| change.ops.len()) {
        let response = admin.alter_client_quotas(request, validate_only).await;
        done.extend(results_of_request(response, request.len()));
    }
    done
}

impl Change for QuotaAlteration {
    /// All quotas of the entity.
    type Present = Vec<(String, f64)>;
    type Done = ();

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        // For many entities, one request that lists all quotas is faster than a request for each.
        if changes.len() >= MANY {
            return pick_from_listing(changes, &all_quotas(admin).await, |change, quotas| {
                quotas.get(&sorted(change.entity.clone())).cloned().unwrap_or_default()
            });
        }
        one_by_one(changes, |change| async {
            let strict = true;
            let mut found = admin
                .describe_client_quotas(&filters_matching(&change.entity), strict)
                .await?;
            Ok(found.pop().map(|(_, quotas)| quotas).unwrap_or_default())
        })
        .await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let validate_only = false;
        alter(admin, changes, validate_only).await
    }

    async fn dry_run(admin: &Admin, changes: &[Self], _: &[Result<Self::Present, ApiError>]) -> Each<()> {
        let validate_only = true;
        alter(admin, changes, validate_only).await
    }

    fn edits(&self, present: Option<&Self::Present>) -> Vec<Edit> {
        let edit = |(key, quota): &(String, Option<f64>)| {
            let before = present.map(|quotas| {
                let old = quotas.iter().find(|(name, _)| name == key);
                state(old.map(|(_, value)| *value))
            });
            let entity = sorted(self.entity.clone());
            let key = key.clone();
            Edit::new(Resource::Quota { entity, key }, before, state(*quota))
        };
        self.ops.iter().map(edit).collect()
    }
}
