//! Lets clients with the same settings share one source of credentials, for as long as any of them lives (Kafka:
//! `LoginManager`). A tool may have several clients, and an issuer may accept an assertion or a refresh token only
//! once.

use std::any::Any;
use std::sync::{Arc, Weak};

use kt_formats::wire::jaas::JaasEntry;
use parking_lot::Mutex;

use crate::error::ApiError;
use crate::props::Properties;

#[derive(PartialEq)]
struct Settings {
    entry: JaasEntry,
    props: Vec<(String, String)>,
}

static LOGINS: Mutex<Vec<(Settings, Weak<dyn Any + Send + Sync>)>> = Mutex::new(Vec::new());

/// Returns the existing source of credentials for these settings, or calls `create`. `create` runs under a global lock,
/// so it must not wait for a server.
pub(crate) fn login<T: Any + Send + Sync>(
    entry: &JaasEntry,
    props: &Properties,
    create: impl FnOnce() -> Result<T, ApiError>,
) -> Result<Arc<T>, ApiError> {
    let relevant = props.iter().filter(|(key, _)| {
        ["sasl.", "bootstrap.", "azure.", "kt.token."]
            .iter()
            .any(|start| key.starts_with(start))
    });
    let mut settings = Settings {
        entry: entry.clone(),
        props: relevant
            .map(|(key, value)| (key.to_string(), value.to_string()))
            .collect(),
    };
    settings.props.sort();

    let mut logins = LOGINS.lock();
    logins.retain(|(_, login)| login.strong_count() > 0);

    let mut same = logins.iter().filter(|(existing, _)| *existing == settings);
    if let Some(login) = same.find_map(|(_, login)| login.upgrade()?.downcast().ok()) {
        return Ok(login);
    }

    let login = Arc::new(create()?);
    logins.push((settings, Arc::downgrade(&login) as _));
    Ok(login)
}
