//! Quotas of users, clients and IP addresses.

use kt_client::admin::{Admin, QuotaAlteration, QuotaEntity, QuotaFilter, QuotaMatch};

use super::{Change, Each, WayBack, one_by_one, results_of_request};

fn filters(entity: &QuotaEntity) -> Vec<QuotaFilter> {
    let filter = |(entity_type, name): &(String, Option<String>)| QuotaFilter {
        entity_type: entity_type.clone(),
        matches: name.clone().map_or(QuotaMatch::Default, QuotaMatch::Exact),
    };
    entity.0.iter().map(filter).collect()
}

impl Change for QuotaAlteration {
    /// All quotas of the entity.
    type Present = Vec<(String, f64)>;
    type Done = ();
    type Back = Self;

    fn subject(&self) -> String {
        let part = |(kind, name): &(String, Option<String>)| match name {
            Some(name) => format!("{kind} '{name}'"),
            None => format!("the default {kind}"),
        };
        let parts: Vec<String> = self.entity.0.iter().map(part).collect();
        format!("the quotas of {}", parts.join(" with "))
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Self::Present> {
        one_by_one(changes, |change| async {
            let mut found = admin.describe_client_quotas(&filters(&change.entity), true).await?;
            Ok(found.pop().map(|(_, quotas)| quotas).unwrap_or_default())
        })
        .await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        results_of_request(admin.alter_client_quotas(changes, false).await, changes.len())
    }

    fn add_way_back(&self, present: &Self::Present, back: &mut WayBack<Self>) {
        let old = |name: &String| present.iter().find(|(key, _)| key == name).map(|(_, value)| *value);
        back.add(Self {
            entity: self.entity.clone(),
            ops: self.ops.iter().map(|(name, _)| (name.clone(), old(name))).collect(),
        });
    }
}
