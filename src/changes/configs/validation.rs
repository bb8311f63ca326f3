//! Validates config changes without making them, for a dry run.
//!
//! The new values of broker configs are never sent, because some clusters ignore `validate_only` for them. Such a
//! change is sent without its operations, which still checks the permission. Its values are checked locally, against a
//! broker's description of its configs and against Kafka's definitions.

use kt_client::ApiError;
use kt_client::admin::{Admin, AlterConfigOp, ConfigEntry, ConfigSource, OpType, ResourceType};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_java::config_def::{self, ConfigError, ConfigType, Valid};
use kt_java::config_keys;

use super::changes::AlterConfigs;
use crate::plan::Each;
use crate::reassign::throttles;

#[boxed]
pub(super) async fn validate(admin: &Admin, changes: &[AlterConfigs]) -> Each<()> {
    let mut without_broker_ops = changes.to_vec();
    for change in without_broker_ops.iter_mut().filter(|change| is_of_broker(change)) {
        change.ops.clear();
    }

    let validate_only = true;
    let mut results = AlterConfigs::alter(admin, &without_broker_ops, validate_only).await;
    if !changes.iter().any(is_of_broker) {
        return results;
    }

    // If no broker can be described, the list is empty, and `check` accepts every value.
    let described = describe_any_broker(admin).await.unwrap_or_default();
    let has_present_limits = admin.is_older_than("4.0").await == Ok(false);

    for (change, result) in changes.iter().zip(&mut results) {
        if is_of_broker(change) && result.is_ok() {
            *result = change
                .ops
                .iter()
                .try_for_each(|op| check(op, &described, has_present_limits));
        }
    }
    results
}

fn is_of_broker(change: &AlterConfigs) -> bool {
    change.resource.resource_type == ResourceType::Broker
}

pub(crate) async fn describe_any_broker(admin: &Admin) -> Option<Vec<ConfigEntry>> {
    let broker = admin.cluster().await.ok()?.nodes.keys().next()?.to_string();

    crate::configs::configs(&admin.once(), ResourceType::Broker, &[broker])
        .await
        .pop()?
        .ok()
}

/// Checks a new value of a broker config as far as the broker's description allows. Accepts what it cannot check: an
/// operation other than `Set`, and a config that the broker does not list.
fn check(op: &AlterConfigOp, described: &[ConfigEntry], has_present_limits: bool) -> Result<(), ApiError> {
    let name = &op.name;
    let (OpType::Set, Some(value)) = (op.op, &op.value) else {
        return Ok(());
    };
    let Some(entry) = described.iter().find(|entry| entry.name == *name) else {
        return Ok(());
    };

    if needs_restart(entry) {
        let text = format!("Cannot update these configs dynamically: {name}");
        return Err(ApiError::with_text(ErrorCode::INVALID_REQUEST, text));
    }

    // Brokers before Kafka 2.6 do not tell the type.
    let Some(config_type) = ConfigType::from_code(entry.config_type) else {
        return Ok(());
    };

    // Kafka 4.0 has raised the lower limits of some numbers, so only the lists of names also hold for earlier releases.
    let valid = match config_keys::BROKER.get(name).map(|key| key.valid) {
        Some(names @ (Valid::OneOf(_) | Valid::OneOfAnyCase(_) | Valid::ListOf(_))) => names,
        Some(limits) if has_present_limits => limits,
        _ => Valid::Any,
    };
    match config_def::parse(name, config_type, valid, value) {
        Ok(_) => Ok(()),
        Err(ConfigError(text)) => Err(ApiError::with_text(ErrorCode::INVALID_REQUEST, text)),
    }
}

/// Whether a config can only be changed by a restart.
///
/// `is_read_only` alone is not enough: Kafka also describes throttles and the configs of listeners and plugins as
/// read-only, although they are dynamic. The configs of plugins can be recognized by being sensitive.
fn needs_restart(entry: &ConfigEntry) -> bool {
    let is_static = matches!(
        entry.source,
        ConfigSource::DefaultConfig | ConfigSource::StaticBrokerConfig
    );
    let is_exception =
        entry.is_sensitive || entry.name.starts_with("listener.name.") || throttles::is_rate(&entry.name);

    entry.is_read_only && is_static && !is_exception
}
