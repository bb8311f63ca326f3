//! Finds a client's login module, in `sasl.jaas.config` or else in the JAAS file (Kafka: `JaasContext`).

use std::path::{Path, PathBuf};

use kt_formats::wire::jaas::file::{self, ControlFlag};
use kt_formats::wire::jaas::{JaasEntry, JaasError};
use kt_formats::wire::system_properties::SystemProperties;

use super::classes::{self, simple_name};
use crate::error::ApiError;
use crate::props::Properties;

const SECTION: &str = "KafkaClient";

/// The login modules, without their packages, and the mechanisms that they give credentials to. An error suggests the
/// first one. The PLAIN and SCRAM modules can replace each other, because both have a user name and a password.
const MODULES: [(&str, &[&str]); 5] = [
    ("PlainLoginModule", &["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]),
    ("ScramLoginModule", &["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"]),
    ("OAuthBearerLoginModule", &["OAUTHBEARER"]),
    ("Krb5LoginModule", &["GSSAPI"]),
    ("IAMLoginModule", &["AWS_MSK_IAM"]),
];

/// Returns the login modules that serve `mechanism`, of which there is at least one.
pub(super) fn find(
    props: &Properties,
    mechanism: &str,
    system: &SystemProperties,
) -> Result<Vec<(ControlFlag, JaasEntry)>, ApiError> {
    let entries = match props.get("sasl.jaas.config") {
        // A single module has to succeed, whatever its flag.
        Some(config) => vec![(ControlFlag::Required, JaasEntry::parse(config)?)],
        // A command that prints tokens needs no JAAS configuration, so the module is implied.
        None if props.contains_key(crate::oauth::TOKEN_COMMAND) => {
            vec![(
                ControlFlag::Required,
                JaasEntry::parse("OAuthBearerLoginModule required;")?,
            )]
        }
        None => read_jaas_file(system)?,
    };

    let mut serving = entries.clone();
    serving.retain(|(_, entry)| mechanisms_of(entry).is_some_and(|served| served.contains(&mechanism)));
    if !serving.is_empty() {
        return Ok(serving);
    }

    // No module serves the mechanism. The rest only finds the most helpful error.
    if !MODULES.iter().any(|(_, mechanisms)| mechanisms.contains(&mechanism)) {
        return Err(ApiError::kafka(format!(
            "SASL mechanism {mechanism} is not supported. Set sasl.mechanism to PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, \
             OAUTHBEARER, GSSAPI or AWS_MSK_IAM"
        )));
    }
    let (_, first) = &entries[0];
    let module = &first.login_module;
    Err(match mechanisms_of(first) {
        Some(served) => {
            let default = if props.contains_key("sasl.mechanism") {
                ""
            } else {
                " by default"
            };
            ApiError::kafka(format!(
                "sasl.mechanism is {mechanism}{default}, but the login module is {module}. Set sasl.mechanism={}",
                served[0]
            ))
        }
        None => classes::cannot_run(&format!("Login module {module}"), classes::advice(mechanism)),
    })
}

/// Returns the mechanisms that a login module serves, or `None` if kt does not know the module.
fn mechanisms_of(entry: &JaasEntry) -> Option<&'static [&'static str]> {
    let known = MODULES
        .iter()
        .find(|(name, _)| *name == simple_name(&entry.login_module));
    known.map(|(_, mechanisms)| *mechanisms)
}

/// Returns the JAAS file that Java uses if no system property names one, provided that it exists.
fn file_in_home(system: &SystemProperties) -> Option<PathBuf> {
    let path = Path::new(system.get("user.home")?).join(".java.login.config");
    path.exists().then_some(path)
}

/// Whether a client without `sasl.jaas.config` would read its login modules from a file.
pub fn has_jaas_file() -> bool {
    let system = SystemProperties::from_env();

    system.get(file::PROPERTY).is_some() || file_in_home(&system).is_some()
}

/// Reads the `KafkaClient` section of the JAAS file. Returns at least one module.
fn read_jaas_file(system: &SystemProperties) -> Result<Vec<(ControlFlag, JaasEntry)>, ApiError> {
    let unusable = |e: JaasError| ApiError::with_class("java.lang.SecurityException", format!("JAAS file {e}"));
    let path = file::path(system).map_err(unusable)?.or_else(|| file_in_home(system));

    let entries = match path {
        Some(path) => file::modules(&path, SECTION, system).map_err(unusable)?,
        None => Vec::new(),
    };
    if entries.is_empty() {
        let property = file::PROPERTY;
        let value = system.get(property).unwrap_or("not set");
        return Err(ApiError::with_class(
            "java.lang.IllegalArgumentException",
            format!(
                "Could not find a '{SECTION}' entry in the JAAS configuration. System property '{property}' is {value}"
            ),
        ));
    }
    Ok(entries)
}
