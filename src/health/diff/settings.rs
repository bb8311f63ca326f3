//! Reads the cluster-wide settings for a comparison: broker configs, ACLs, quotas, SCRAM users and feature levels.

use std::collections::BTreeMap;

use futures_util::future::BoxFuture;
use kt_changes::configs::{configs, setting};
use kt_changes::plan::Resource;
use kt_changes::plan::quotas::all_quotas;
use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigEntry, ResourceType};
use kt_common::visibility::all_acls;
use kt_formats::wire::ErrorCode;

use super::{Kind, Settings, distinct};

/// One kind of settings, which is read from both clusters and compared by itself.
pub struct Part {
    pub kind: Kind,
    /// What messages call these settings.
    pub title: &'static str,
    pub read: fn(&Admin) -> BoxFuture<'_, Result<Settings, ApiError>>,
}

pub const PARTS: [Part; 5] = [
    Part {
        kind: Kind::Broker,
        title: "the broker configs",
        read: |admin| Box::pin(brokers(admin)),
    },
    Part {
        kind: Kind::Acl,
        title: "the ACLs",
        read: |admin| Box::pin(acls(admin)),
    },
    Part {
        kind: Kind::Quota,
        title: "the quotas",
        read: |admin| Box::pin(quotas(admin)),
    },
    Part {
        kind: Kind::User,
        title: "the SCRAM users",
        read: |admin| Box::pin(users(admin)),
    },
    Part {
        kind: Kind::Feature,
        title: "the feature levels",
        read: |admin| Box::pin(features(admin)),
    },
];

/// The prefixes of broker configs that describe a machine or its role. They differ between any two clusters, so they
/// are not compared.
const LOCAL_PREFIXES: &[&str] = &[
    "advertised.",
    "broker.id",
    "broker.rack",
    "control.plane.",
    "controller.",
    "cordoned.",
    "early.start.listeners",
    "host.name",
    "inter.broker.listener.",
    "listener",
    "log.dir",
    "metadata.log.dir",
    "node.id",
    "port",
    "process.roles",
    "sasl.",
    "security.inter.broker.",
    "ssl.",
    "zookeeper.",
];

/// Settings that can be given in several units. Each is compared once, in milliseconds.
///
/// An entry has the stem of the names, and each unit with its length in milliseconds, in order of precedence. The stem
/// `log.roll` and the unit `hours` stand for `log.roll.hours`.
const TIMES: [(&str, &[(&str, i64)]); 3] = [
    ("log.retention", &[("ms", 1), ("minutes", 60_000), ("hours", 3_600_000)]),
    ("log.roll", &[("ms", 1), ("hours", 3_600_000)]),
    ("log.roll.jitter", &[("ms", 1), ("hours", 3_600_000)]),
];

/// Whether a config is compared under its own name. The [`TIMES`] are not, because they are converted first.
fn is_compared_as_is(entry: &ConfigEntry) -> bool {
    let is_local = LOCAL_PREFIXES.iter().any(|prefix| entry.name.starts_with(prefix));
    let stem = entry.name.rsplit_once('.').map_or("", |(stem, _)| stem);
    let is_time = TIMES
        .iter()
        .any(|(time, units)| *time == stem && units.iter().any(|(unit, _)| entry.name.ends_with(unit)));

    !is_local && !is_time && !entry.is_sensitive
}

async fn brokers(admin: &Admin) -> Result<Settings, ApiError> {
    let ids: Vec<_> = admin.cluster().await?.nodes.keys().map(i32::to_string).collect();
    let brokers: Vec<_> = configs(admin, ResourceType::Broker, &ids)
        .await
        .into_iter()
        .collect::<Result<_, _>>()?;

    let mut by_name = BTreeMap::<&str, Vec<&ConfigEntry>>::new();
    for entry in brokers.iter().flatten() {
        if is_compared_as_is(entry) {
            by_name.entry(&entry.name).or_default().push(entry);
        }
    }

    let mut settings = Settings::default();
    for (name, entries) in by_name {
        let values = distinct(entries.iter().map(|entry| entry.value.as_deref().unwrap_or_default()));
        let added = settings.add(Kind::Broker, "cluster", name, values);
        added.is_default = entries.iter().all(|entry| entry.is_default());
    }

    for (stem, units) in TIMES {
        let values = brokers.iter().filter_map(|entries| milliseconds(entries, stem, units));
        settings.add(Kind::Broker, "cluster", &format!("{stem}.ms"), distinct(values));
    }
    Ok(settings)
}

/// Returns a time setting in milliseconds. Of its variants in different units, the first one that is set takes effect.
fn milliseconds(entries: &[ConfigEntry], stem: &str, units: &[(&str, i64)]) -> Option<i64> {
    units.iter().find_map(|(unit, ms)| {
        let amount: i64 = setting(entries, &format!("{stem}.{unit}"))?.trim().parse().ok()?;

        // A negative retention means "no limit" in every unit, so -1 hours must equal -1 ms.
        Some(amount.saturating_mul(*ms).max(-1))
    })
}

/// Kafka does not reveal passwords, so only the mechanisms and their iterations can be compared.
async fn users(admin: &Admin) -> Result<Settings, ApiError> {
    let mut settings = Settings::default();

    for (user, credentials) in admin.describe_user_scram_credentials(None).await? {
        for (mechanism, iterations) in credentials? {
            settings.add(Kind::User, &user, mechanism.name(), format!("{iterations} iterations"));
        }
    }
    Ok(settings)
}

async fn acls(admin: &Admin) -> Result<Settings, ApiError> {
    let acls = match all_acls(admin).await {
        Err(e) if e.code == ErrorCode::SECURITY_DISABLED => None,
        result => Some(result?),
    };

    let mut settings = Settings::default();
    settings.add(
        Kind::Acl,
        "cluster",
        "authorizer",
        if acls.is_some() { "enabled" } else { "disabled" },
    );
    for acl in acls.into_iter().flatten() {
        let resource = Resource::Acl { acl };
        settings.add(
            Kind::Acl,
            &resource.owner(),
            &resource.key().unwrap_or_default(),
            "exists",
        );
    }
    Ok(settings)
}

async fn quotas(admin: &Admin) -> Result<Settings, ApiError> {
    let mut settings = Settings::default();

    for (mut entity, values) in all_quotas(admin).await? {
        // An entity such as "user a with client-id b" must get the same name in both clusters.
        entity.0.sort();
        for (key, value) in values {
            let resource = Resource::Quota {
                entity: entity.clone(),
                key: key.clone(),
            };
            settings.add(Kind::Quota, &resource.owner(), &key, value);
        }
    }
    Ok(settings)
}

async fn features(admin: &Admin) -> Result<Settings, ApiError> {
    let mut settings = Settings::default();

    for (name, level) in admin.describe_features(None).await?.finalized {
        // Level 0 means that the feature is off.
        if level > 0 {
            settings.add(Kind::Feature, "cluster", &name, level);
        }
    }
    Ok(settings)
}
