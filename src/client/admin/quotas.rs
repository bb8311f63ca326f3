//! Describes and alters client quotas (KIP-546).

use kt_formats::boxed;
use kt_formats::wire::messages::alter_client_quotas_request as alter;
use kt_formats::wire::messages::describe_client_quotas_request::ComponentData;
use kt_formats::wire::messages::{
    AlterClientQuotasRequest, AlterClientQuotasResponse, DescribeClientQuotasRequest, DescribeClientQuotasResponse,
};

use super::*;

/// Kafka: `ClientQuotaEntity`. Pairs of type (`user`, `client-id`, `ip`) and name; `None` is the type's default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct QuotaEntity(pub Vec<(String, Option<String>)>);

impl QuotaEntity {
    /// Returns the entity's name for an entity type. `None` means that the entity lacks the type, and `Some(None)`
    /// means that it is the type's default entity.
    pub fn name(&self, entity_type: &str) -> Option<Option<&str>> {
        self.0
            .iter()
            .find(|(candidate, _)| candidate == entity_type)
            .map(|(_, name)| name.as_deref())
    }
}

/// As in Java: `ClientQuotaEntity(entries={user=u})`.
impl std::fmt::Display for QuotaEntity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let entries: Vec<String> = self
            .0
            .iter()
            .map(|(entity_type, name)| format!("{entity_type}={}", name.as_deref().unwrap_or("null")))
            .collect();
        write!(f, "ClientQuotaEntity(entries={{{}}})", entries.join(", "))
    }
}

/// Kafka: `ClientQuotaFilterComponent`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuotaFilter {
    pub entity_type: String,
    pub matches: QuotaMatch,
}

/// The names that a [`QuotaFilter`] matches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuotaMatch {
    Exact(String),
    Default,
    Any,
}

/// Kafka: `ClientQuotaAlteration`.
#[derive(Clone, Debug, PartialEq)]
pub struct QuotaAlteration {
    pub entity: QuotaEntity,
    /// Quota keys and their new values; `None` removes the quota.
    pub ops: Vec<(String, Option<f64>)>,
}

impl Admin {
    /// Kafka: `describeClientQuotas`. `strict` excludes entities with types that no filter names.
    #[boxed]
    pub async fn describe_client_quotas(
        &self,
        filters: &[QuotaFilter],
        strict: bool,
    ) -> Result<Vec<(QuotaEntity, Vec<(String, f64)>)>, AdminError> {
        let component = |filter: &QuotaFilter| {
            // The numbers are the protocol's values for `MatchType`.
            let (match_type, name) = match &filter.matches {
                QuotaMatch::Exact(name) => (0, Some(text(name))),
                QuotaMatch::Default => (1, None),
                QuotaMatch::Any => (2, None),
            };
            ComponentData::default()
                .with_entity_type(text(&filter.entity_type))
                .with_match_type(match_type)
                .with_match(name)
        };
        let make = |_| {
            DescribeClientQuotasRequest::default()
                .with_components(filters.iter().map(component).collect())
                .with_strict(strict)
        };
        let judge = |response: &DescribeClientQuotasResponse| retry_if_not_controller([response.error_code]);
        let response = self
            .request("describeClientQuotas", self.any_or_controller(), make, judge)
            .await?;
        ApiError::check(response.error_code, response.error_message.as_deref())?;

        let mut described = Vec::new();
        for entry in response.entries.unwrap_or_default() {
            let parts = entry.entity.iter().map(|part| {
                let name = part.entity_name.as_ref().map(ToString::to_string);
                (part.entity_type.to_string(), name)
            });
            let quotas = entry.values.iter().map(|quota| (quota.key.to_string(), quota.value));
            described.push((QuotaEntity(parts.collect()), quotas.collect()));
        }
        Ok(described)
    }

    /// Kafka: `alterClientQuotas`.
    #[boxed]
    pub async fn alter_client_quotas(
        &self,
        alterations: &[QuotaAlteration],
        validate_only: bool,
    ) -> Result<Items<QuotaEntity, ()>, AdminError> {
        let make = |_| {
            AlterClientQuotasRequest::default()
                .with_entries(alterations.iter().map(alteration_entry).collect())
                .with_validate_only(validate_only)
        };
        let judge = |response: &AlterClientQuotasResponse| {
            retry_if_not_controller(response.entries.iter().map(|entry| entry.error_code))
        };
        let admin = self.validating_if(validate_only);
        let response = admin
            .request("alterClientQuotas", self.any_or_controller(), make, judge)
            .await?;

        // The broker may return an entity's types in a different order, so results are matched by sorted entities.
        let sorted = |mut entity: QuotaEntity| {
            entity.0.sort();
            entity
        };

        let mut items = Items::new();
        for entry in &response.entries {
            let parts = entry.entity.iter().map(|part| {
                let name = part.entity_name.as_ref().map(ToString::to_string);
                (part.entity_type.to_string(), name)
            });
            let result = ApiError::check(entry.error_code, entry.error_message.as_deref());
            items.push((sorted(QuotaEntity(parts.collect())), result));
        }

        let mut results = ResultsByKey::new(items);
        let item = |alteration: &QuotaAlteration| {
            let (_, result) = results.take(&sorted(alteration.entity.clone()));
            (alteration.entity.clone(), result)
        };
        Ok(alterations.iter().map(item).collect())
    }
}

fn alteration_entry(alteration: &QuotaAlteration) -> alter::EntryData {
    let part = |(entity_type, name): &(String, Option<String>)| {
        alter::EntityData::default()
            .with_entity_type(text(entity_type))
            .with_entity_name(name.as_deref().map(text))
    };
    let op = |(key, value): &(String, Option<f64>)| {
        alter::OpData::default()
            .with_key(text(key))
            .with_value(value.unwrap_or(0.0))
            .with_remove(value.is_none())
    };

    alter::EntryData::default()
        .with_entity(alteration.entity.0.iter().map(part).collect())
        .with_ops(alteration.ops.iter().map(op).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn quotas_can_be_set_and_removed() {
        let Some(admin) = live::admin().await else { return };
        let user = "client-quota-user".to_string();
        let entity = QuotaEntity(vec![("user".into(), Some(user.clone())), ("client-id".into(), None)]);
        let change = |value| QuotaAlteration {
            entity: entity.clone(),
            ops: vec![("producer_byte_rate".into(), value)],
        };
        let items = admin.alter_client_quotas(&[change(Some(1024.0))], false).await.unwrap();
        assert_eq!(items, [(entity.clone(), Ok(()))]);
        let filter = QuotaFilter {
            entity_type: "user".into(),
            matches: QuotaMatch::Exact(user),
        };
        let found = live::eventually(async || {
            let found = admin
                .describe_client_quotas(std::slice::from_ref(&filter), false)
                .await
                .unwrap();
            Some(found).filter(|f| !f.is_empty())
        })
        .await;
        assert_eq!(found[0].1, [("producer_byte_rate".to_string(), 1024.0)]);
        assert_eq!(found[0].0.name("client-id"), Some(None));
        admin
            .alter_client_quotas(&[change(None)], false)
            .await
            .unwrap()
            .remove(0)
            .1
            .unwrap();
    }
}
