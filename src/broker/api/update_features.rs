//! UpdateFeatures (57), v0-2. Upgrades and downgrades features (KIP-584, KIP-1022; Kafka: `FeatureControlManager`).

use kt_formats::wire::messages::update_features_request::FeatureUpdateKey;
use kt_formats::wire::messages::update_features_response::UpdatableFeatureResult;
use kt_formats::wire::messages::{UpdateFeaturesRequest, UpdateFeaturesResponse};

use super::shared::error_fields;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::config::{Props, key};
use crate::metadata::bootstrap::{FEATURES, KRAFT_VERSION};
use crate::metadata::configs::prepare_elr;
use crate::metadata::{MetadataImage, MetadataRecord, RequestError};
use crate::node::Node;
use crate::raft::membership;
use kt_formats::features::{ELR_VERSION, Feature, METADATA_VERSION};
use kt_formats::wire::ErrorCode;

/// How a feature's level may change (KIP-584).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum UpgradeType {
    Upgrade,
    SafeDowngrade,
    UnsafeDowngrade,
    Unknown,
}

pub async fn handle(cx: &RequestContext, req: UpdateFeaturesRequest) -> UpdateFeaturesResponse {
    let updated = update(cx, &req).await;
    let (code, message) = error_fields(updated.as_ref().err());
    let mut response = UpdateFeaturesResponse::default()
        .with_error_code(code)
        .with_error_message(message);
    if updated.is_ok() && cx.api_version < 2 {
        let row = |update: &FeatureUpdateKey| UpdatableFeatureResult::default().with_feature(update.feature.clone());
        response.results = req.feature_updates.iter().map(row).collect();
    }
    response
}

async fn update(cx: &RequestContext, req: &UpdateFeaturesRequest) -> Result<(), RequestError> {
    cx.authorize(Operation::Alter, Resource::Cluster)?;
    let upgrade = cx.node.quorum().check_upgrade(KRAFT_VERSION.2);
    let upgrades_quorum = cx
        .node
        .controller()
        .change(|image| {
            let records = plan(image, cx, req, &upgrade)?;
            let upgrades_quorum = req.feature_updates.iter().any(|u| raises_kraft_version(image, u));
            match req.validate_only {
                true => Ok((Vec::new(), false)),
                false => Ok((records, upgrades_quorum)),
            }
        })
        .await?;
    match upgrades_quorum {
        true => membership::upgrade(&cx.node, KRAFT_VERSION.2).await,
        false => Ok(()),
    }
}

/// Plans all updates. The first error fails them all. `upgrade` says whether the quorum can become dynamic.
fn plan(
    image: &MetadataImage,
    cx: &RequestContext,
    req: &UpdateFeaturesRequest,
    upgrade: &Result<(), RequestError>,
) -> Result<Vec<MetadataRecord>, RequestError> {
    let updated = req
        .feature_updates
        .iter()
        .find(|u| u.feature.as_str() == METADATA_VERSION);
    let current = || image.features.get(METADATA_VERSION).copied().unwrap_or(0);
    let metadata_version = updated.map_or_else(current, |u| u.max_version_level);
    let mut records = Vec::new();
    for update in &req.feature_updates {
        let kind = upgrade_type(update, cx.api_version);
        let change = change(image, &cx.node, update, kind, metadata_version);
        let change = match &change {
            Ok(None) if raises_kraft_version(image, update) => upgrade.clone().map(|()| None),
            _ => change,
        };
        let change = change.map_err(|e| {
            let why = format!(
                "The update failed for all features since the following feature had an error: {}",
                e.text()
            );
            RequestError::new(e.code, why)
        })?;
        records.extend(change);
    }
    let enables_elr =
        |update: &FeatureUpdateKey| update.feature.as_str() == ELR_VERSION && update.max_version_level > 0;
    if req.feature_updates.iter().any(enables_elr) {
        let from_file = cx.node.config().with_dynamic(&Props::new(), &Props::new());
        records.extend(prepare_elr(image, from_file.i64(key!("min.insync.replicas"))));
    }
    Ok(records)
}

/// The quorum itself keeps the level of `kraft.version`, so its upgrade needs no feature record.
fn raises_kraft_version(image: &MetadataImage, update: &FeatureUpdateKey) -> bool {
    update.feature.as_str() == KRAFT_VERSION.0 && update.max_version_level > image.kraft_version
}

fn upgrade_type(update: &FeatureUpdateKey, version: i16) -> UpgradeType {
    match (version, update.upgrade_type) {
        (0, _) if update.allow_downgrade => UpgradeType::SafeDowngrade,
        (0, _) | (_, 1) => UpgradeType::Upgrade,
        (_, 2) => UpgradeType::SafeDowngrade,
        (_, 3) => UpgradeType::UnsafeDowngrade,
        _ => UpgradeType::Unknown,
    }
}

/// Plans one update. `metadata_version` is the level after all of them.
fn change(
    image: &MetadataImage,
    node: &Node,
    update: &FeatureUpdateKey,
    kind: UpgradeType,
    metadata_version: i16,
) -> Result<Option<MetadataRecord>, RequestError> {
    let (feature, level) = (update.feature.as_str(), update.max_version_level);
    let invalid = |why: &str| {
        let text = format!("Invalid update version {level} for feature {feature}. {why}");
        Err(RequestError::new(ErrorCode::INVALID_UPDATE_VERSION, text))
    };
    if kind == UpgradeType::Unknown {
        return invalid("The controller does not support the given upgrade type.");
    }
    if level < 0 {
        return invalid("A feature version cannot be less than 0.");
    }
    let controller_id = node.id();
    let known = FEATURES.iter().map(|(name, min, max, _)| (*name, *min, *max));
    let Some((name, min, max)) = known.chain([KRAFT_VERSION]).find(|(name, ..)| *name == feature) else {
        return invalid(&format!(
            "Local controller {controller_id} does not support this feature."
        ));
    };
    let max = node.config().limit_level(name, max);
    if !(min..=max).contains(&level) {
        return invalid(&format!(
            "Local controller {controller_id} only supports versions {min}-{max}"
        ));
    }
    if name != KRAFT_VERSION.0
        && let Some(why) = objection(image, name, level)
    {
        return invalid(&why);
    }
    let current = match name == KRAFT_VERSION.0 {
        true => image.kraft_version,
        false => image.features.get(name).copied().unwrap_or(0),
    };
    if level < current && kind == UpgradeType::Upgrade {
        return invalid(
            "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe \
             downgrade.",
        );
    }
    if level > current && kind != UpgradeType::Upgrade {
        return invalid("Can't downgrade to a newer version.");
    }
    if level == current {
        return Ok(None);
    }
    if name == KRAFT_VERSION.0 {
        return match level < current {
            true => invalid("Can't downgrade the version of this feature."),
            false => Ok(None),
        };
    }
    if name == METADATA_VERSION && level < current {
        return Err(metadata_downgrade(current, level, kind));
    }
    let required = Feature::by_name(name).and_then(|f| f.requirement(level).ok()?);
    if let Some(required) = required.filter(|required| metadata_version < required.level()) {
        return invalid(&format!(
            "{name} could not be set to {level} because it depends on {METADATA_VERSION} level {}",
            required.level()
        ));
    }
    Ok(Some(MetadataRecord::FeatureLevel {
        name: name.to_owned(),
        level,
    }))
}

/// Names a registered node that does not support a level, and would stop at its record.
fn objection(image: &MetadataImage, feature: &str, level: i16) -> Option<String> {
    let brokers = image
        .brokers
        .iter()
        .map(|(id, broker)| ("Broker", id, &broker.features));
    let controllers = image
        .controllers
        .iter()
        .map(|(id, controller)| ("Controller", id, &controller.features));
    brokers.chain(controllers).find_map(|(role, id, features)| {
        match features.iter().find(|(name, ..)| name == feature) {
            Some((_, min, max)) if (*min..=*max).contains(&level) => None,
            Some((_, min, max)) => Some(format!("{role} {id} only supports versions {min}-{max}")),
            None if level == 0 => None,
            None => Some(format!("{role} {id} does not support this feature.")),
        }
    })
}

/// The error for any downgrade: the metadata log is only written in the newest format.
fn metadata_downgrade(from: i16, to: i16, kind: UpgradeType) -> RequestError {
    let why = match kind {
        UpgradeType::UnsafeDowngrade => "Unsafe metadata downgrade is not supported in this version.",
        _ => "Refusing to perform the requested downgrade because it might delete metadata information.",
    };
    RequestError::new(
        ErrorCode::INVALID_UPDATE_VERSION,
        format!("Unsupported metadata.version downgrade from {from} to {to}. {why}"),
    )
}
