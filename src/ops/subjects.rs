//! The subjects of a schema registry. Calls block.

use kt_schemas::client::{Client, ClientError, Setting, Version};
use kt_schemas::framing::SchemaId;
use kt_schemas::record::{Dialect, Encoder};

/// The latest version of each subject.
///
/// # Errors
/// The registry does not answer.
pub fn list(registry: &Client) -> Result<Vec<Version>, ClientError> {
    registry.latest(false)
}

/// A version, with what surrounds it.
#[derive(Clone, Debug)]
pub struct Subject {
    pub shown: Version,
    /// The one to compare it with.
    pub other: Option<Version>,
    pub numbers: Vec<i64>,
    /// `None` if the registry does not tell.
    pub compatibility: Option<String>,
}

impl Subject {
    /// `version` is a number or `latest`. Without `against`, it is compared with the one before.
    ///
    /// # Errors
    /// There is no such version, or the registry does not answer.
    pub fn describe(registry: &Client, name: &str, version: &str, against: Option<i64>) -> Result<Self, ClientError> {
        let (shown, numbers) = (registry.version(name, version)?, registry.versions(name)?);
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

/// Writes readable JSON with the latest schema of a subject, and refuses what does not fit it.
///
/// # Errors
/// There is no such subject, its schema is invalid, or the registry does not answer.
pub fn encoder(registry: &Client, subject: &str) -> Result<Encoder, ClientError> {
    let latest = registry.version(subject, "latest")?;
    let invalid = |why: String| ClientError::Schema {
        url: registry.url().to_owned(),
        schema: subject.to_owned(),
        why,
    };
    let encoder =
        Encoder::new(registry.parse(subject, &latest.schema)?, Some(latest.id), None).map_err(|e| invalid(e.0))?;
    encoder
        .with_dialect(Dialect::Readable)
        .validating()
        .map_err(|e| invalid(e.0))
}

/// The version of a subject that has the schema with this id or GUID, if the registry tells.
#[doc(hidden)]
pub fn version_of(registry: &Client, subject: &str, id: &str) -> Option<Version> {
    let id = id.parse().map_or_else(|_| SchemaId::Guid(id.to_owned()), SchemaId::Id);
    registry
        .look_up(subject, &registry.text_of(&id, Some(subject)).ok()?, false)
        .ok()
}
