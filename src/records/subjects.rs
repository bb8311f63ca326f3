//! Lists and describes the subjects of a schema registry. All calls block.

use kt_common::harm::{Harm, HarmId};
use kt_common::spelling::near_miss_of;
use kt_schemas::client::{Client, ClientError, Rule, SchemaText, Setting, Version};
use kt_schemas::framing::SchemaId;
use kt_schemas::record::{Dialect, Encoder};
use serde_json::{Value, json};

/// The latest version of each subject.
///
/// # Errors
/// The registry does not respond.
pub fn list(registry: &Client) -> Result<Vec<Version>, ClientError> {
    let includes_deleted = false;
    registry.latest(includes_deleted)
}

/// The harm of a check or a compatibility level for a subject that does not exist, if its name looks like a mistake for
/// another's. Any other name is that of a new subject.
///
/// # Errors
/// The registry does not respond.
pub fn misspelled(registry: &Client, subject: &str) -> Result<Option<Harm>, ClientError> {
    if ClientError::if_found(registry.version(subject, "latest"))?.is_some() {
        return Ok(None);
    }

    let existing = list(registry)?;
    let names = || existing.iter().map(|version| version.subject.as_str());

    // The most common mistake is the name of the topic.
    let readings = ["", "-value", "-key"].map(|suffix| format!("{subject}{suffix}"));
    let meant = readings.iter().find_map(|reading| {
        let exact = names().find(|name| name == reading);
        exact.or_else(|| near_miss_of(reading, names()))
    });

    Ok(meant.map(|meant| {
        Harm::new(
            HarmId::UNMATCHED_GUARD,
            format!("there is no subject {subject}, so this would not protect the schemas of {meant}"),
            format!("did you mean {meant}?"),
        )
    }))
}

/// One version of a subject, with the subject's other version numbers and its compatibility level.
#[derive(Clone, Debug)]
pub struct Subject {
    /// The version that was asked for.
    pub shown: Version,
    /// The version to compare `shown` with.
    pub other: Option<Version>,
    /// The numbers of the subject's versions.
    pub numbers: Vec<i64>,
    /// `None` if the registry does not report it.
    pub compatibility: Option<String>,
}

impl Subject {
    /// Describes a version, which is a number or `latest`. It is compared with `against`, or else with its predecessor.
    ///
    /// # Errors
    /// There is no such version, or the registry does not respond.
    pub fn describe(registry: &Client, name: &str, version: &str, against: Option<i64>) -> Result<Self, ClientError> {
        let shown = registry.version(name, version)?;
        let numbers = registry.versions(name)?;
        let previous = numbers.iter().copied().rfind(|number| *number < shown.version);
        let against = against.or(previous).filter(|number| *number != shown.version);
        Ok(Self {
            other: against
                .map(|number| registry.version(name, &number.to_string()))
                .transpose()?,
            compatibility: registry.setting(Setting::Compatibility, Some(name)).ok(),
            shown,
            numbers,
        })
    }
}

/// Returns an encoder from readable JSON to the latest schema of a subject. It rejects values that do not match.
///
/// # Errors
/// There is no such subject, its schema is invalid or has an encryption rule, or the registry does not respond.
pub fn encoder(registry: &Client, subject: &str) -> Result<Encoder, ClientError> {
    latest_writer(registry, subject, None).map(|writer| writer.encoder)
}

/// An encoder for the latest schema of a subject.
#[derive(Debug)]
#[non_exhaustive]
pub struct LatestWriter {
    pub encoder: Encoder,
    pub id: u32,
    /// The rules that are not applied.
    pub rules: Vec<Rule>,
}

/// Like [`encoder`], for any message of a Protobuf schema.
pub fn latest_writer(registry: &Client, subject: &str, message: Option<&str>) -> Result<LatestWriter, ClientError> {
    let latest = registry.version(subject, "latest")?;
    let schema = registry.parse(subject, &latest.schema)?;
    let (encoder, rules) = registry.encoder(schema, latest.id, subject, message)?;

    let validating = encoder.with_dialect(Dialect::Readable).validating();
    let encoder = validating.map_err(|e| ClientError::Schema {
        url: registry.url().to_owned(),
        schema: subject.to_owned(),
        why: e.0,
    })?;

    Ok(LatestWriter {
        encoder,
        id: latest.id,
        rules,
    })
}

/// The version of a subject that has the schema with this id or GUID, if the registry tells.
pub fn version_of(registry: &Client, subject: &str, id: &str) -> Option<Version> {
    let id = id.parse().map_or_else(|_| SchemaId::Guid(id.to_owned()), SchemaId::Id);
    let schema = registry.text_of(&id, Some(subject)).ok()?;

    let normalize = false;
    registry.look_up(subject, &schema, normalize).ok()
}

pub fn subject_row(latest: &Version) -> Value {
    json!({
        "subject": latest.subject,
        "version": latest.version,
        "id": latest.id,
        "type": latest.schema.kind.to_string(),
    })
}

/// `version` is `None` if the schema was looked up by its id.
pub fn schema_row(version: Option<&Version>, id: u32, schema: &SchemaText) -> Value {
    let references: Vec<_> = schema
        .references
        .iter()
        .map(|reference| json!({"name": reference.name, "subject": reference.subject, "version": reference.version}))
        .collect();
    json!({
        "subject": version.map(|found| &found.subject),
        "version": version.map(|found| found.version),
        "id": id,
        "type": schema.kind.to_string(),
        "schema": schema.text,
        "references": references,
    })
}
